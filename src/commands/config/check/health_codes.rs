//! Finds the codes in `checks.health.report` and `checks.health.ignore` that have no effect, which
//! nothing else would show.

use super::diagnostic::{Diagnostic, Subject};
use crate::config::Checks;
use crate::monitor::names::{describe_unknown_code, intended_code};
use crate::text::sanitize_name;

pub(super) fn diagnose(checks: &Checks) -> Vec<Diagnostic> {
    let Some(scope) = checks.health.as_ref().map(|it| &it.scope) else {
        return Vec::new();
    };
    let misspelt = scope.listed_codes().filter_map(|(list, code)| {
        let advice = format!("The nearest is {}.", intended_code(code)?);
        Some(Subject("config", list).warning(describe_unknown_code(list, code), &advice))
    });
    let overruled = scope.report.intersection(&scope.ignore).map(|code| {
        let message = format!(
            "checks.health.report: {} is not reported, because it is also in checks.health.ignore",
            sanitize_name(code)
        );
        Subject("config", "report").warning(message, "Remove it from one of the two lists.")
    });
    misspelt.chain(overruled).collect()
}
