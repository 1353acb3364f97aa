//! The machines of the cluster, their daemons and their disks.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::machines::osd_reports::OsdReports;
use super::machines::smart::SmartCursor;
use super::machines::topology::Topology;
use super::machines::wear::WornDisks;
use crate::config::CheckName;
use crate::facts::{Disks, OsdId, Presence};
use crate::stored::is_default;
use crate::text::name::Name;
use crate::timing::jump::ClockJump;

pub(crate) mod osd_ports;
pub(crate) mod osd_reports;
pub(crate) mod smart;
pub(crate) mod topology;
pub(crate) mod twins;
pub(crate) mod wear;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Machines {
    pub topology: Topology,
    /// Consul's servers, and whether each of them is alive. Set only while Consul has no leader.
    pub leaderless: Option<BTreeMap<Name, Presence>>,
    pub osd_reports: OsdReports,
    /// OSDs that are down, and whose last slow requests Ceph still shows.
    pub outdated_slow_osds: Vec<OsdId>,
    pub smart: SmartCursor,
    /// Since when Ceph has listed disks, and none of them has reported its health.
    pub smart_silent_since: Option<Timestamp>,
    pub worn_disks: WornDisks,
}

impl Machines {
    pub(super) fn shift_times(&mut self, jump: ClockJump) {
        jump.shift_past(self.topology.monitors_down.values_mut());
        jump.shift_past(&mut self.smart_silent_since);
    }

    pub(crate) fn observe_disks(&mut self, disks: &Disks, now: Timestamp) {
        wear::observe(&mut self.worn_disks, disks);
        let is_silent = !disks.known.is_empty() && disks.failing.is_empty();
        self.smart_silent_since = is_silent.then(|| self.smart_silent_since.unwrap_or(now));
    }

    pub(super) fn forget(&mut self, check: CheckName) {
        match check {
            CheckName::Nodes => {
                self.leaderless = None;
                self.topology.nodes_up.clear();
            }
            CheckName::Osds => self.topology.host_names.clear(),
            CheckName::Capacity | CheckName::Health => {}
        }
    }

    /// Returns what is known from Consul.
    pub(super) fn without_ceph(self) -> Self {
        Machines {
            topology: Topology {
                nodes_up: self.topology.nodes_up,
                ..Topology::default()
            },
            leaderless: self.leaderless,
            ..Machines::default()
        }
    }
}
