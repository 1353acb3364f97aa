//! Finds the hosts that are down as a whole, in a cluster without Consul.
//!
//! Titles call such a host down, so this asks for more evidence than [`HostCondition::Lost`], which
//! only sends the reader to check the host.

use std::collections::{BTreeSet, HashSet};

use crate::config::CheckName;
use crate::facts::Stop;
use crate::monitor::age;
use crate::monitor::cluster::Cluster;
use crate::monitor::memory::gateways::GatewayService;
use crate::monitor::problems::entity::Name;
use crate::monitor::problems::problem::HostOutage;
use crate::monitor::situation::{HostCondition, OsdHost};
use crate::monitor::timing::SAME_FAILURE_WINDOW;
use crate::text::is_same_machine;

impl Cluster {
    /// The all-clear is written when the host is back, so each OSD keeps what was found.
    pub(super) fn record_host_outages(&mut self) {
        let has_consul = self
            .checks
            .get(&CheckName::Nodes)
            .is_some_and(|it| it.total > 0);
        if has_consul || !self.is_current(CheckName::Osds) || !self.is_current(CheckName::Health) {
            return;
        }
        let situation = self.situation();
        let hosts = situation.hosts_of(situation.startable_osds());
        let down = hosts.iter().filter(|it| self.is_down_as_a_whole(it));
        let down: HashSet<Name> = down.filter_map(|it| it.name.cloned()).collect();
        let without_osds_up: HashSet<Name> = situation
            .machines_without_osds_up()
            .into_iter()
            .cloned()
            .collect();
        for (_, osd) in self.osds_down_mut() {
            osd.host_outage = match &osd.machine {
                Some(host) if down.contains(host) => Some(HostOutage::Down),
                Some(host) if without_osds_up.contains(host) && osd.passes > 1 => {
                    osd.host_outage.and(Some(HostOutage::Returning))
                }
                _ => None,
            };
        }
    }

    /// Returns whether nothing on the host answers, and at least two daemons have gone together. One
    /// OSD alone may have only a dead disk.
    fn is_down_as_a_whole(&self, host: &OsdHost<'_>) -> bool {
        let (Some(name), Some(last), HostCondition::Lost) =
            (host.name, host.last_failure(), host.condition)
        else {
            return false;
        };
        let topology = &self.topology;
        let is_here = |other: &str| is_same_machine(other, &name.0);
        let daemons = |kind| {
            topology
                .daemons_of(kind)
                .filter(|(_, it)| is_here(&it.host.0))
        };
        let placed: BTreeSet<&str> = daemons("mon").map(|(id, _)| id).collect();
        let mut monitors = topology.monitors.iter();
        let monitor = monitors.find(|it| is_here(&it.0) || placed.contains(&*it.0));
        let is_together = |time| age(time, last) < SAME_FAILURE_WINDOW;
        // Only a host that runs refuses connections to a process that has ended.
        let osds = host.osds.iter().filter(|(_, it)| {
            is_together(it.last_onset()) && it.cause.effective_stop() != Some(Stop::Ended)
        });
        let mut signs = osds.count();
        let has_gateway = self
            .gateways
            .values()
            .flat_map(GatewayService::hosts)
            .any(is_here);
        let mut causes = host.osds.iter().map(|(_, it)| &it.cause);
        let may_run = match monitor.map(|it| topology.monitors_down.get(it)) {
            // Ceph lists other daemons for a while after their death, so a sudden loss outweighs them.
            Some(Some(since)) => {
                signs += usize::from(is_together(*since));
                has_gateway && causes.all(|it| it.stop == Some(Stop::Orderly))
            }
            Some(None) => true,
            // Ceph still shows an unresponsive OSD as up, so the fault may be in this node's network.
            None => {
                has_gateway
                    || causes.any(|it| it.is_unresponsive)
                    || daemons("mgr")
                        .chain(daemons("mds"))
                        .any(|(_, it)| !it.is_missing)
            }
        };
        signs > 1 && !may_run
    }
}
