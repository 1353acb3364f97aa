//! Ceph's warnings and crash reports, as far as no problem holds them.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::warnings::crashes::CrashCount;
use crate::config::CheckName;
use crate::facts::HealthStatus;
use crate::monitor::problems::problem::scope::AnnouncedWarnings;
use crate::stored::is_default;
use crate::text::name::Name;
use crate::timing::jump::ClockJump;

pub(crate) mod crashes;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Warnings {
    /// Ceph's own verdict in its last answer.
    pub status: Option<HealthStatus>,
    /// The codes of the health checks that petanotify's other checks report.
    pub covered: BTreeSet<String>,
    /// Ceph's words for the health checks that get no mail of their own. The key is the code.
    pub unmailed: BTreeMap<String, String>,
    pub announced: AnnouncedWarnings,
    /// Ceph's warnings that may explain other problems. The key is a code such as `MON_CLOCK_SKEW`,
    /// and the value is Ceph's message.
    pub explanatory: BTreeMap<String, String>,
    /// Since when each of these warnings has been there, while it is no problem of its own.
    pub quoted_since: BTreeMap<Name, Timestamp>,
    pub crashes: CrashCount,
}

impl Warnings {
    pub(super) fn shift_times(&mut self, jump: ClockJump) {
        let announcements = self.announced.values_mut().flatten();
        jump.shift_past(announcements.map(|it| &mut it.at));
        jump.shift_past(self.quoted_since.values_mut());
        jump.shift_past(self.crashes.replacements.times_mut());
        jump.shift_past(&mut self.crashes.reported_at);
        jump.shift_past(self.crashes.of_osds.iter_mut().map(|(_, at)| at));
        jump.shift_past(&mut self.crashes.unreported_since);
    }

    pub(super) fn forget(&mut self, check: CheckName) {
        if check == CheckName::Health {
            self.status = None;
            self.covered.clear();
            self.unmailed.clear();
            self.quoted_since.clear();
        }
    }
}
