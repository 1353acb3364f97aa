//! Notices that Ceph reports a smaller cluster than before, and whether that lasts.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::monitor::age;
use crate::timing::SHRINK_CONFIRMATION;

/// A smaller size that Ceph suddenly reports for the cluster. It may be wrong, because a manager
/// that has just taken over counts only the OSDs that have already reported to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shrinkage {
    pub total_bytes: u64,
    pub since: Timestamp,
}

impl Shrinkage {
    /// Returns `Some` if the cluster now seems more than 1 % smaller than `certain_bytes`, the last
    /// size that was certain. `before` is what this function returned in the previous pass.
    pub(crate) fn detect(
        total_bytes: u64,
        certain_bytes: Option<u64>,
        before: Option<Shrinkage>,
        now: Timestamp,
    ) -> Option<Self> {
        let is_smaller = certain_bytes.is_some_and(|last| total_bytes < last / 100 * 99);
        let before = before.filter(|before| before.total_bytes == total_bytes);
        let since = before.map_or(now, |before| before.since);
        is_smaller.then_some(Shrinkage { total_bytes, since })
    }

    /// Returns whether Ceph has reported a smaller cluster than before for so long that it must
    /// really have shrunk.
    pub(crate) fn is_confirmed(&self, now: Timestamp) -> bool {
        age(self.since, now) >= SHRINK_CONFIRMATION
    }
}
