//! Decides whether a node with `ha.standby_for` sends, from what its last pass has seen.

use crate::config::{CheckName, Hosts};
use crate::monitor::cluster::Cluster;
use crate::monitor::problems::entity::Entity;
use crate::text::name::Name;
use crate::text::{is_same_machine, without_device_class};

/// What Ceph shows of the node that a standby stands in for. The standby sends unless it is `Up`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Primary {
    Up,
    /// Its monitor is out of the quorum, or all its OSDs are down.
    Down,
    /// Ceph has not answered, or knows no monitor or CRUSH host of that name.
    Unknown,
}

/// Returns whether a monitor or a CRUSH host belongs to `node`.
pub(crate) fn is_on_node(name: &str, node: &str, hosts: &Hosts) -> bool {
    let [name, node] = [name, node].map(|it| hosts.node_of(it));
    is_same_machine(name, node) || is_same_machine(&without_device_class(name), node)
}

impl Cluster {
    pub(crate) fn primary(&self, node: &str, hosts: &Hosts) -> Primary {
        let (topology, monitors) = (&self.machines.topology, self.situation().monitors());
        let is_its = |name: &Name| is_on_node(&name.0, node, hosts);
        let crush_hosts = topology.hosts.iter().filter(|(name, _)| is_its(name));
        // A CRUSH host may be empty.
        let has_lost_osds = crush_hosts.map(|(_, it)| it.up).max() == Some(0)
            && self.situation().nodes_and_osds_down().any(|(_, it)| {
                it.detail
                    .host()
                    .is_some_and(|host| is_on_node(host, node, hosts))
            });
        // One timeout is no takeover: the last answer holds until the failed check is itself an alert.
        let is_blind = [CheckName::Osds, CheckName::Health]
            .into_iter()
            .filter_map(|it| self.problem(&Entity::Check(it)))
            .any(|it| it.is_active() && it.has_lasted());
        let holds =
            |check| self.is_current(check) || (!is_blind && self.checks.contains_key(&check));
        let is_seen = (holds(CheckName::Osds) && topology.host_names.iter().any(is_its))
            || (holds(CheckName::Health) && monitors.members.iter().any(is_its));
        if has_lost_osds || monitors.missing.iter().any(is_its) {
            Primary::Down
        } else if is_seen {
            Primary::Up
        } else {
            Primary::Unknown
        }
    }
}
