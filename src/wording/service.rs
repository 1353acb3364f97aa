//! Words why systemd cannot start petanotify's own service.

use super::selector::Selector as _;
use crate::facts::StartFailure;
use crate::i18n::Catalog;
use crate::tr;

pub(crate) fn describe_start_failure(catalog: &Catalog, failure: StartFailure) -> String {
    tr!(catalog, "start-failure", failure = failure.selector())
}

/// Gives the reason, and says that alerts still leave.
pub(crate) fn describe_rescue(catalog: &Catalog, failure: StartFailure) -> String {
    let reason = describe_start_failure(catalog, failure);
    tr!(catalog, "rescue-reason", reason)
}
