//! Finds typing mistakes in `checks.health.ignore`, which would otherwise have no visible effect.

use super::diagnostic::{Diagnostic, Subject};
use crate::config::Checks;
use crate::monitor::names::intended_code;
use crate::text::sanitize_name;

pub(super) fn diagnose(checks: &Checks) -> Vec<Diagnostic> {
    let written = checks.health.iter().flat_map(|it| &it.scope.ignore);
    let judge = |code: &String| {
        let message = format!(
            "checks.health.ignore: no known health code is called {}",
            sanitize_name(code)
        );
        let advice = format!("The nearest is {}.", intended_code(code)?);
        Some(Subject("config", "ignore").warning(message, &advice))
    };
    written.filter_map(judge).collect()
}
