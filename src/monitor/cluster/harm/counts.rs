//! The counts from which the [`Extent`] of a harm is taken. Ceph's figures wobble, so a passing
//! state, such as peering, counts only if two passes in a row have seen it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::monitor::harm::{Extent, Measure};

/// Lacks what the last pass could not count.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HarmCounts(BTreeMap<Measure, Count>);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Count {
    seen: u64,
    lasting: u64,
}

/// What one pass has counted.
pub(crate) struct Sighting {
    pub measure: Measure,
    pub seen: u64,
    /// The part of `seen` that is no passing state.
    pub certain: u64,
}

impl HarmCounts {
    pub(crate) fn after(&self, sightings: Vec<Sighting>) -> HarmCounts {
        let counts = sightings.into_iter().map(
            |Sighting {
                 measure,
                 seen,
                 certain,
             }| {
                let twice = self.0.get(&measure).map_or(seen, |it| it.seen.min(seen));
                let lasting = twice.max(certain);
                (measure, Count { seen, lasting })
            },
        );
        HarmCounts(counts.collect())
    }

    /// Requests for a blocked placement group wait at its primary. If more daemons hang, they may
    /// have another reason.
    pub(crate) fn is_hang_wider_than_blocked_data(&self) -> bool {
        let counts = self
            .0
            .get(&Measure::InactiveGroups)
            .zip(self.0.get(&Measure::HangingDaemons));
        // A group with unfound objects stays active, but blocks requests too.
        let unfound = self.0.get(&Measure::UnfoundObjects);
        let least = u64::from(unfound.is_some_and(|objects| objects.seen > 0));
        counts
            .is_some_and(|(groups, daemons)| (1..daemons.lasting).contains(&groups.seen.max(least)))
    }

    pub(crate) fn extent(&self, measures: &[Measure]) -> Extent {
        let known = measures
            .iter()
            .filter_map(|it| Some((*it, self.0.get(it)?.lasting)));
        known.collect()
    }
}
