//! Words why systemd cannot start petanotify's own service.

use std::time::Duration;

use super::selector::Selector as _;
use crate::facts::StartFailure;
use crate::i18n::Catalog;
use crate::text::format_duration;
use crate::tr;

pub(crate) fn describe_start_failure(catalog: &Catalog, failure: StartFailure) -> String {
    tr!(catalog, "start-failure", failure = failure.selector())
}

/// For screens, which are in English.
pub(crate) fn describe_rescue(catalog: &Catalog, failure: StartFailure, age: Duration) -> String {
    format!(
        "the run {} ago had a smaller sandbox, because the service could not start: {}",
        format_duration(age),
        describe_start_failure(catalog, failure)
    )
}
