//! Finds typing mistakes in `checks.health.ignore`, which would otherwise have no visible effect.

use strsim::damerau_levenshtein;

use super::diagnostic::{Diagnostic, Subject};
use crate::config::Checks;
use crate::monitor::checks::health::replication::REPLICATION;
use crate::monitor::checks::health::smart::SMART;
use crate::monitor::codes;
use crate::monitor::memory::gateways::GATEWAYS;
use crate::text::sanitize_name;

/// A code that differs by more letters from all known ones may be one of a later Ceph.
const MAX_SLIPS: usize = 2;

pub(super) fn diagnose(checks: &Checks) -> Vec<Diagnostic> {
    let written = checks.health.iter().flat_map(|it| &it.scope.ignore);
    let judge = |code: &String| {
        let message = format!(
            "checks.health.ignore: no known health code is called {}",
            sanitize_name(code)
        );
        let advice = format!("The nearest is {}.", intended(code)?);
        Some(Subject("config", "ignore").warning(message, &advice))
    };
    written.filter_map(judge).collect()
}

fn intended(code: &str) -> Option<&'static str> {
    let known = codes::named().chain([SMART, GATEWAYS, REPLICATION]);
    let (slips, nearest) = known.map(|it| (damerau_levenshtein(code, it), it)).min()?;
    (1..=MAX_SLIPS).contains(&slips).then_some(nearest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_code_that_is_nearly_known_is_a_typo() {
        assert_eq!(intended("MON_DISK_LO"), Some("MON_DISK_LOW"));
        assert_eq!(intended("GATEWAY"), Some(GATEWAYS));
        for code in codes::named().chain([SMART, "OSD_ROW_DOWN", "OF_A_LATER_CEPH"]) {
            assert_eq!(intended(code), None, "{code}");
        }
    }
}
