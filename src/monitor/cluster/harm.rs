//! What clients and data have suffered, since when, and what of that is acknowledged.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::harm::acks::Acks;
use super::harm::counts::HarmCounts;
use super::harm::spells::Spells;
use super::harm::table::{HarmTable, Readings};
use crate::monitor::assessment::consequences::Consequences;
use crate::monitor::assessment::impact::Impact;
use crate::monitor::harm::{HarmHold, HarmLevel, Harms};
use crate::stored::is_default;
use crate::timing::jump::ClockJump;

pub(crate) mod acks;
pub(crate) mod blocks;
pub(crate) mod counts;
pub(crate) mod spells;
pub(crate) mod table;
#[cfg(test)]
mod tests;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct HarmRecord {
    /// What Ceph's figures showed in the last pass. `None` if petanotify does not ask Ceph.
    pub(in crate::monitor) impact: Option<Impact>,
    pub(in crate::monitor) consequences: Consequences,
    /// Set if clients could read and write when petanotify last knew, but it cannot find out
    /// whether they still can. Mails then say so.
    pub(in crate::monitor) clients_were_fine: bool,
    /// What clients suffered when petanotify last knew, while it cannot find out.
    pub(in crate::monitor) last_seen: Option<HarmLevel>,
    pub hold: HarmHold,
    pub(in crate::monitor) counts: HarmCounts,
    pub spells: Spells,
    pub(crate) table: HarmTable,
    pub(crate) acks: Acks,
}

/// What has just happened to nodes and OSDs.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct MachineChanges {
    /// Set if one has failed in this pass, and is not acknowledged.
    pub has_new_failure: bool,
    /// Set if neither a hold nor a silence keeps that failure out of mails.
    pub is_failure_reported: bool,
    /// Set if one has just returned.
    pub has_repair: bool,
}

impl HarmRecord {
    /// Records the readings of a pass in the table, and lets the acknowledgements follow it. `stated` are
    /// the present harms that have a statement.
    pub(crate) fn follow(
        &mut self,
        readings: &Readings<'_>,
        stated: &Harms,
        changes: MachineChanges,
        revision: u64,
        now: Timestamp,
    ) {
        let HarmRecord { table, acks, .. } = self;
        table.settle(changes.has_new_failure, now);
        // The entries must see each end and each low before a return in this pass hides it.
        acks.follow_levels(table);
        if changes.has_new_failure {
            acks.drop_uncounted_blocks();
        }
        table.observe(readings, revision, now);
        // A harm that ends just as a failure is reported has that failure as its cause if it returns.
        if changes.is_failure_reported {
            table.end_breaks();
            acks.follow_levels(table);
        }
        acks.follow_growth(stated, table, changes.has_repair, now);
    }

    pub(super) fn shift_times(&mut self, jump: ClockJump) {
        jump.shift_past(&mut self.hold.seen);
        jump.shift_past(self.spells.times_mut());
        jump.shift_past(self.table.times_mut());
        self.acks.shift_times(jump);
    }
}
