//! What clients and data have suffered, since when, and what of that is acknowledged.

use serde::{Deserialize, Serialize};

use super::harm::ack_limits::AckLimit;
use super::harm::acknowledged::AcknowledgedHarms;
use super::harm::counts::HarmCounts;
use super::harm::spells::Spells;
use crate::monitor::assessment::consequences::Consequences;
use crate::monitor::assessment::impact::Impact;
use crate::monitor::harm::{HarmHold, HarmLevel};
use crate::stored::is_default;
use crate::timing::jump::ClockJump;

pub(crate) mod ack_limits;
pub(crate) mod acknowledged;
pub(crate) mod blocks;
pub(crate) mod counts;
pub(crate) mod spells;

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
    pub(crate) acknowledged: AcknowledgedHarms,
    pub(crate) ack_limits: Vec<AckLimit>,
}

impl HarmRecord {
    pub(super) fn shift_times(&mut self, jump: ClockJump) {
        jump.shift_past(&mut self.hold.seen);
        jump.shift_past(self.spells.times_mut());
        jump.shift_past(self.acknowledged.times_mut());
        for limit in &mut self.ack_limits {
            jump.shift_planned([&mut limit.until]);
            jump.shift_past(limit.past_times_mut());
        }
    }
}
