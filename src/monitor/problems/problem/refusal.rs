//! Follows since when Ceph refuses writes. A silence of `capacity` covers only an earlier refusal.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::Problem;
use crate::monitor::age;
use crate::monitor::codes::leading_number;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::finding::Fullness;
use crate::timing::DAY;

/// It outlasts a dip just below a quota for a day, and begins anew if more writes are refused than
/// before.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Refusal {
    pub since: Timestamp,
    /// The number of full pools, including those in a dip.
    pools: u64,
    has_full_osd: bool,
    /// Since when Ceph accepts writes again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dipped: Option<Timestamp>,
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
            dipped: None,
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
        let current = Refusal::of(fullness, now);
        let earlier = (self.refusal())
            .filter(|it| goes_on && it.dipped.is_none_or(|time| age(time, now) < DAY))
            .map(|it| Refusal {
                dipped: current.is_none().then(|| it.dipped.unwrap_or(now)),
                ..it
            });
        let both = earlier.into_iter().chain(current);
        both.reduce(Refusal::followed_by)
    }
}

/// Gives [`Entity::Full`] the time of the latest quota that was reached, if only quotas are full. Its
/// own time is wrong after a dip, and after one of several pools has been repaired.
pub(in crate::monitor::problems) fn date_by_quotas(problems: &mut BTreeMap<Entity, Problem>) {
    let Some(full) = problems.get(&Entity::Full).filter(|it| it.is_active()) else {
        return;
    };
    let quotas = (problems.iter())
        .filter(|(entity, it)| matches!(entity, Entity::Quota(_)) && it.is_active())
        .filter_map(|(_, it)| it.refusal());
    let (reached, dipping): (Vec<_>, Vec<_>) = quotas.partition(|it| it.dipped.is_none());
    let current = (full.detail.fullness())
        .and_then(|it| Refusal::of(it, full.since))
        .filter(|it| !it.has_full_osd && it.pools == reached.len() as u64);
    if let Some((refusal, since)) = current.zip(reached.iter().map(|it| it.since).max())
        && let Some(problem) = problems.get_mut(&Entity::Full)
    {
        let pools = refusal.pools + dipping.len() as u64;
        problem.refusal = Some(Refusal {
            since,
            pools,
            ..refusal
        });
    }
}
