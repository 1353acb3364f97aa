//! A cluster that exists only in memory, for `petanotify demo` and the tests. It answers questions
//! with the documents of Ceph and Consul, so that the answers go through the real parsers.
//!
//! It imitates what follows from a failure: Ceph marks an OSD out after ten minutes, restores its
//! copies on other hosts, and blocks a placement group that has too few copies.

mod ceph;
mod consul;
mod groups;
mod health;
mod maps;

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};

use crate::facts::{Domain, HealthCheck, NodeDownReason, OsdId, Presence};

/// Ceph marks an OSD out when it has been down for this long (`mon_osd_down_out_interval`).
pub const OUT_AFTER: SignedDuration = SignedDuration::from_mins(10);

const DISK_BYTES: u64 = 8_001_563_222_016;

#[derive(Debug, Clone)]
pub struct SimulatedCluster {
    pub now: Timestamp,
    pub machines: Vec<Machine>,
    pub osds: BTreeMap<OsdId, Osd>,
    pub pools: Vec<Pool>,
    pub used_percent: f64,
    pub has_manager: bool,
    /// A manager that has just started does not know yet how full the storage is.
    pub knows_usage: bool,
    pub has_noout: bool,
    /// Health checks besides those that follow from the machines, OSDs and flags, by code.
    pub health_checks: BTreeMap<String, HealthCheck>,
    /// The raw size, which stays the same when OSDs fail or are added.
    total_bytes: u64,
}

#[derive(Debug, Clone)]
pub struct Machine {
    /// The name in Consul.
    pub node: String,
    /// The name in the CRUSH map, and that of the monitor.
    pub host: String,
    /// The CRUSH buckets above the host. The nearest comes first.
    pub domains: Vec<Domain>,
    /// What Consul knows of the machine.
    pub presence: Presence,
    /// Set if the machine has a monitor and a Consul server.
    pub is_server: bool,
    /// Set if the monitor has failed on its own.
    pub has_monitor_failed: bool,
}

impl Machine {
    pub fn named(name: &str) -> Self {
        Machine {
            node: name.to_owned(),
            host: name.to_owned(),
            domains: Vec::new(),
            presence: Presence::Alive,
            is_server: false,
            has_monitor_failed: false,
        }
    }
}

#[derive(Debug, Clone)]
pub struct Osd {
    /// An index into [`SimulatedCluster::machines`]; `None` if the CRUSH map lacks the OSD.
    pub machine: Option<usize>,
    pub failure: Option<Failure>,
    /// Set after `ceph osd destroy`.
    pub is_destroyed: bool,
}

impl Osd {
    pub fn on(machine: usize) -> Self {
        Osd {
            machine: Some(machine),
            failure: None,
            is_destroyed: false,
        }
    }

    fn is_up(&self) -> bool {
        self.failure.is_none()
    }
}

#[derive(Debug, Clone, Copy)]
pub struct Failure {
    pub at: Timestamp,
    pub cause: FailureCause,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureCause {
    /// The OSD has crashed with an I/O error, and has left a crash report.
    DiskError,
    /// The OSD has stopped answering, as when its machine loses power.
    Silence,
}

/// A replicated pool that keeps each copy on another host.
#[derive(Debug, Clone)]
pub struct Pool {
    pub name: String,
    pub size: usize,
    pub min_size: usize,
    pub groups: u32,
}

impl Pool {
    /// Returns a pool with Ceph's default settings.
    pub fn with_three_copies(name: &str, groups: u32) -> Self {
        Pool {
            name: name.to_owned(),
            size: 3,
            min_size: 2,
            groups,
        }
    }
}

impl SimulatedCluster {
    /// Returns a healthy cluster without pools. OSDs are numbered from 0, machine by machine.
    pub fn new(machines: Vec<Machine>, osds_per_machine: usize, now: Timestamp) -> Self {
        let osds = (0..machines.len())
            .flat_map(|machine| std::iter::repeat_n(Osd::on(machine), osds_per_machine));
        let osds: BTreeMap<OsdId, Osd> = (0..).map(OsdId).zip(osds).collect();
        SimulatedCluster {
            now,
            total_bytes: osds.len() as u64 * DISK_BYTES,
            machines,
            osds,
            pools: Vec::new(),
            used_percent: 50.0,
            has_manager: true,
            knows_usage: true,
            has_noout: false,
            health_checks: BTreeMap::new(),
        }
    }

    /// Lets an OSD fail now, unless it is already down.
    pub fn stop_osd(&mut self, id: OsdId, cause: FailureCause) {
        if let Some(osd) = self.osds.get_mut(&id) {
            osd.failure.get_or_insert(Failure {
                at: self.now,
                cause,
            });
        }
    }

    pub fn start_osd(&mut self, id: OsdId) {
        if let Some(osd) = self.osds.get_mut(&id) {
            osd.failure = None;
        }
    }

    /// Lets a machine die with all that runs on it. Ceph and Consul notice that at once.
    pub(crate) fn power_off(&mut self, machine: usize) {
        self.machines[machine].presence = Presence::Down(NodeDownReason::Failed);
        for id in self.osds_on(Some(machine)) {
            self.stop_osd(id, FailureCause::Silence);
        }
    }

    pub(crate) fn power_on(&mut self, machine: usize) {
        self.machines[machine].presence = Presence::Alive;
        for id in self.osds_on(Some(machine)) {
            self.start_osd(id);
        }
    }

    fn osds_on(&self, machine: Option<usize>) -> Vec<OsdId> {
        let osds = self.osds.iter().filter(|(_, osd)| osd.machine == machine);
        osds.map(|(id, _)| *id).collect()
    }

    fn host_of(&self, osd: &Osd) -> Option<&str> {
        Some(&self.machines.get(osd.machine?)?.host)
    }

    /// Returns when Ceph has marked the OSD out; `None` if it is in.
    fn out_since(&self, osd: &Osd) -> Option<Timestamp> {
        let failed = osd.failure?.at;
        if osd.is_destroyed {
            return Some(failed);
        }
        Some(failed + OUT_AFTER).filter(|out| !self.has_noout && *out <= self.now)
    }

    fn failed_osds(&self) -> impl Iterator<Item = (OsdId, &Osd, Failure)> {
        let osds = self.osds.iter();
        osds.filter_map(|(id, osd)| Some((*id, osd, osd.failure?)))
    }

    fn monitors(&self) -> impl Iterator<Item = &Machine> {
        self.machines.iter().filter(|it| it.is_server)
    }

    fn quorum(&self) -> Vec<&str> {
        self.monitors()
            .filter(|it| it.presence == Presence::Alive && !it.has_monitor_failed)
            .map(|it| it.host.as_str())
            .collect()
    }
}
