//! What shows that administrators are at work: Ceph's flags, maintenance mode and silences.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::work::maintenance_mode::MaintenanceMode;
use crate::facts::{ClusterFlags, Flag};
use crate::monitor::problems::silence::{Holder, Silence, serialize_unplanned};
use crate::stored::is_default;
use crate::timing::jump::ClockJump;

pub(crate) mod maintenance_mode;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Work {
    pub maintenance: ClusterFlags,
    pub noout_since: Option<Timestamp>,
    /// Since when some OSDs, hosts or device classes have had flags of their own.
    pub flagged_since: Option<Timestamp>,
    pub maintenance_mode: MaintenanceMode,
    #[serde(serialize_with = "serialize_unplanned")]
    pub silences: Vec<Silence>,
    /// The silences that `Problem::held_by` names.
    pub holders: Vec<Holder>,
}

impl Work {
    /// Records the flags from Ceph's status. If Ceph was asked but did not return its status, keeps
    /// the last known flags, but holds no OSD back for an upgrade: harm would go unseen.
    pub(in crate::monitor) fn observe_flags(
        &mut self,
        seen: Option<ClusterFlags>,
        is_asked: bool,
        now: Timestamp,
    ) {
        if seen.is_none() && is_asked {
            self.maintenance.is_upgrading = false;
            return;
        }
        let had_own_flags = self.maintenance.flagged > 0;
        self.maintenance = seen.unwrap_or_default();
        let noout = self.maintenance.flags.contains(&Flag::Noout);
        self.noout_since = noout.then(|| self.noout_since.unwrap_or(now));
        let since = if had_own_flags {
            self.flagged_since
        } else {
            Some(now)
        };
        self.flagged_since = since.filter(|_| self.maintenance.flagged > 0);
    }

    pub(super) fn shift_times(&mut self, jump: ClockJump) {
        jump.shift_past(&mut self.noout_since);
        jump.shift_past(&mut self.flagged_since);
        jump.shift_past(self.maintenance_mode.times_mut());
        for silence in &mut self.silences {
            silence.shift_times(jump);
        }
    }
}
