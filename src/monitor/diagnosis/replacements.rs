//! Tells which OSDs were replaced. A new OSD usually gets the id of the old one, and Ceph goes
//! on listing the old crashes under that id.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::facts::{DownOsd, OsdId, OsdMetadata};
use crate::monitor::age;
use crate::monitor::problems::problem::Problem;
use crate::timing::DAY;

/// By default, Ceph calls a crash recent for this long.
const RETENTION: Duration = DAY.saturating_mul(14);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Replacements {
    /// What has happened up to this time has happened to a former OSD.
    times: BTreeMap<OsdId, Timestamp>,
}

impl Replacements {
    pub(crate) fn observe<'a>(
        &mut self,
        problems: impl Iterator<Item = (OsdId, &'a Problem)>,
        metadata: &BTreeMap<OsdId, OsdMetadata>,
        now: Timestamp,
    ) {
        // An OSD that was made anew on its faulty disk is no replacement. Ceph keeps the old metadata
        // until the new OSD starts, so only later metadata shows that.
        let (kept, problems): (Vec<_>, Vec<_>) = problems.partition(|(osd, problem)| {
            metadata.get(osd).is_some_and(|new| {
                new.created_at > Some(problem.last_onset())
                    && problem.cause.is_faulty_disk_kept(&new.disks)
            })
        });
        let created = metadata
            .iter()
            .filter_map(|(osd, it)| Some((*osd, it.created_at?)));
        let replaced = problems.into_iter().filter_map(|(osd, problem)| {
            let is_destroyed = problem.detail.osd().is_some_and(DownOsd::is_destroyed);
            let has_new_disk = metadata
                .get(&osd)
                .is_some_and(|it| problem.cause.is_disk_gone(&it.disks));
            (is_destroyed || has_new_disk || problem.is_removed())
                .then(|| (osd, problem.recovered_at().unwrap_or(now)))
        });
        // A time from a clock that is ahead would hide the crashes of the new OSD.
        for (osd, time) in created.chain(replaced).filter(|(_, it)| *it <= now) {
            let known = self.times.entry(osd).or_insert(time);
            *known = time.max(*known);
        }
        for (osd, _) in kept {
            self.times.remove(&osd);
        }
        self.times.retain(|_, time| age(*time, now) <= RETENTION);
    }

    pub(crate) fn is_replaced_since(&self, osd: OsdId, time: Timestamp) -> bool {
        self.times.get(&osd).is_some_and(|it| *it >= time)
    }

    /// Returns whether the crash of this problem, or else its failure, was that of a former OSD.
    pub(crate) fn is_of_former_osd(&self, osd: OsdId, problem: &Problem) -> bool {
        self.is_replaced_since(
            osd,
            problem.cause.crashed_at.unwrap_or(problem.last_onset()),
        )
    }

    /// Returns whether the problem began with a former OSD, and the new one has failed only once.
    pub(crate) fn is_first_failure(&self, osd: OsdId, problem: &Problem) -> bool {
        let mut earlier = problem.onsets.iter().rev().skip(1);
        self.is_replaced_since(osd, problem.since)
            && earlier.all(|onset| self.is_replaced_since(osd, *onset))
    }

    /// Returns all stored times, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.times.values_mut()
    }
}
