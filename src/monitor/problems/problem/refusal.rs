//! Follows since when Ceph refuses writes. A silence of `capacity` covers only an earlier refusal.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::Problem;
use crate::monitor::codes::leading_number;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::finding::Fullness;

/// It outlasts a dip just below a quota, and begins anew if more writes are refused than ever before.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Refusal {
    pub since: Timestamp,
    /// The highest number of full pools.
    pools: u64,
    has_full_osd: bool,
}

impl Refusal {
    /// Returns `None` if Ceph accepts writes.
    fn of(fullness: &Fullness, since: Timestamp) -> Option<Self> {
        let is_at_quota = fullness.quota.is_some_and(|it| it.used >= it.limit);
        // The message about pools, such as `2 pool(s) full`, follows the one about OSDs.
        let pools = (fullness.ceph_messages.last()).and_then(|it| leading_number(it));
        (fullness.is_read_only || is_at_quota).then_some(Refusal {
            since,
            pools: pools.unwrap_or(1),
            has_full_osd: !fullness.is_quota,
        })
    }

    fn followed_by(self, next: Self) -> Self {
        let is_wider = next.pools > self.pools || (next.has_full_osd && !self.has_full_osd);
        if is_wider { next } else { self }
    }
}

impl Problem {
    /// Returns `None` unless this problem is about refused writes.
    pub(crate) fn refusal(&self) -> Option<Refusal> {
        (self.refusal).or_else(|| Refusal::of(self.detail.fullness()?, self.since))
    }

    /// Returns the refusal after a pass that has `found` this.
    pub(super) fn next_refusal(&self, found: &ProblemDetail, now: Timestamp) -> Option<Refusal> {
        let fullness = found.fullness()?;
        let goes_on = !self.is_resolved() && fullness.is_pressing;
        let earlier = self.refusal().filter(|_| goes_on);
        let both = earlier.into_iter().chain(Refusal::of(fullness, now));
        both.reduce(Refusal::followed_by)
    }
}
