//! The pause after a failed attempt, such as to send the weekly report.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// When the last attempt has failed, if one has. Of two copies, the greater one counts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct Retry {
    failed: Option<Timestamp>,
}

impl Retry {
    pub(super) fn after_failure(now: Timestamp) -> Retry {
        Retry { failed: Some(now) }
    }

    pub(super) fn is_due(self, pause: Duration, now: Timestamp) -> bool {
        has_passed(pause, self.failed, now)
    }

    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.failed.iter_mut()
    }
}

/// `since` may be from a node whose clock is ahead.
pub(super) fn has_passed(pause: Duration, since: Option<Timestamp>, now: Timestamp) -> bool {
    since.is_none_or(|it| now.duration_since(it).unsigned_abs() >= pause)
}
