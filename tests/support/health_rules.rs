//! Rules for Ceph's health, for tests that play passes without a configuration file.

use petanotify::config::{HealthRules, Hold};
use petanotify::facts::HealthSeverity;

/// Returns rules that report Ceph's warnings, too.
pub(crate) fn warnings(hold: Hold) -> HealthRules {
    let mut health = HealthRules {
        hold,
        ..HealthRules::default()
    };
    health.scope.level = HealthSeverity::Warning;
    health
}
