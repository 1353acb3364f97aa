//! Decides which disks are asked for their health (SMART), so that each is asked once a day however
//! many there are and however slowly they answer.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// Some disks become due at the start of each slot. `smartctl` keeps a disk busy for a moment, so
/// they are not all asked together.
const SLOT_SECONDS: i64 = 600;

/// All disks become due within this many slots, 23 hours. The last hour of the day is a reserve.
const SLOTS_PER_ROUND: usize = 138;

/// How many disks are asked at once. This many become due in each slot even in a small cluster.
const BATCH: usize = 5;

/// The position in the list of all disks, which is sorted by name and begins again at its end.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SmartCursor {
    /// The disk whose turn came last.
    last: String,
    /// How many further disks are due. If a pass has no time for them, the next one goes on.
    due: usize,
    /// Disks that have had their turn, but the time of the pass ran out before they answered.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    interrupted: Vec<String>,
    /// Set if nothing is asked before the next slot.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_postponed: bool,
}

/// Returns how many slots have begun since the last pass.
pub(crate) fn slots_since(last_pass: Option<Timestamp>, now: Timestamp) -> usize {
    let slot = |time: Timestamp| time.as_second().div_euclid(SLOT_SECONDS);
    let begun = last_pass.map_or(1, |last| slot(now).abs_diff(slot(last)));
    usize::try_from(begun).unwrap_or(usize::MAX)
}

impl SmartCursor {
    /// Returns a cursor for which the first `due` disks are due.
    pub(crate) fn with_due(due: usize) -> Self {
        SmartCursor {
            due,
            ..SmartCursor::default()
        }
    }

    pub(crate) fn has_work(&self) -> bool {
        !self.is_postponed && (self.due > 0 || !self.interrupted.is_empty())
    }

    pub(crate) fn begin_slots(&mut self, slots: usize, disks: usize) {
        self.is_postponed = false;
        let per_slot = BATCH.max(disks.div_ceil(SLOTS_PER_ROUND));
        let added = per_slot.saturating_mul(slots);
        self.due = self.due.saturating_add(added).min(disks);
    }

    /// Leaves the remaining disks to the next slot, because Ceph can't list them now.
    pub(crate) fn postpone(&mut self) {
        self.is_postponed = true;
    }

    /// Returns the disks to ask next, or none if no more are due.
    pub(crate) fn next_batch(&mut self, disks: &BTreeSet<&str>) -> Vec<String> {
        let mut batch = std::mem::take(&mut self.interrupted);
        batch.retain(|disk| disks.contains(disk.as_str()));
        if !batch.is_empty() {
            return batch;
        }
        let later = disks.iter().filter(|disk| **disk > self.last.as_str());
        let number = self.due.min(BATCH).min(disks.len());
        batch.extend(later.chain(disks).take(number).map(ToString::to_string));
        self.due = self.due.min(disks.len()) - number;
        self.last = batch.last().unwrap_or(&self.last).clone();
        batch
    }

    /// Lets the next pass begin with these disks.
    pub(crate) fn interrupt(&mut self, disks: Vec<String>) {
        self.interrupted = disks;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn postponed_disks_keep_their_turn() {
        let disks = BTreeSet::from(["a", "b", "c", "d", "e", "f", "g"]);
        let mut cursor = SmartCursor::default();
        cursor.begin_slots(1, disks.len());
        let batch = cursor.next_batch(&disks);
        cursor.interrupt(batch.clone());
        cursor.postpone();
        assert!(!cursor.has_work());
        cursor.begin_slots(1, disks.len());
        assert_eq!(cursor.next_batch(&disks), batch);
    }
}
