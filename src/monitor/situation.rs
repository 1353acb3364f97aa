//! Answers questions about machines and quorums, from what the last pass has seen.
//!
//! A [`Machine`] offers signs and no single verdict, because the advice depends on the sign: a
//! machine whose OSDs are down may need power, or only a start of these OSDs.
//!
//! Nothing is cached and the assessment is not read, so checks may ask in the middle of a pass.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashSet};

use jiff::Timestamp;

use super::cluster::Cluster;
use super::cluster::machines::Machines;
use super::cluster::machines::topology::Topology;
use super::cluster::services::gateways::GatewayService;
use super::codes::details;
use super::effect::majority;
use super::problems::entity::Entity;
use super::problems::problem::Problem;
use super::{Category, age, codes};
use crate::config::CheckName;
use crate::facts::{Gateway, GatewayKind, Presence, Stop};
use crate::text::is_same_machine;
use crate::text::name::Name;
use crate::timing::{MONITOR_MISSED_AFTER, SAME_FAILURE_WINDOW};

#[derive(Clone, Copy)]
pub(crate) struct Situation<'a> {
    cluster: &'a Cluster,
}

#[derive(Clone, Copy)]
pub(crate) struct Machine<'a> {
    cluster: &'a Cluster,
    name: &'a Name,
}

/// Ceph's monitors or Consul's servers. They work while more than half of them are up.
#[derive(Debug, Clone, Default)]
pub(crate) struct Quorum {
    /// Empty if no pass has seen them.
    pub members: BTreeSet<Name>,
    pub missing: BTreeSet<Name>,
}

/// What is up and down on one machine.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct AffectedMachine {
    pub osds_down: usize,
    pub osds_up: usize,
    pub is_node_down: bool,
}

/// Some OSDs that are down on one machine.
pub(crate) struct OsdHost<'a> {
    /// `None` for OSDs outside of any CRUSH host.
    pub name: Option<&'a Name>,
    pub osds: Vec<(&'a Entity, &'a Problem)>,
    /// See [`Machine::answers`].
    pub answers: bool,
    pub condition: HostCondition,
}

/// What the OSDs of a machine show about the machine itself.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum HostCondition {
    Unsuspected,
    /// All its OSDs have failed, and the machine runs, or still ran at that moment.
    RunsWithoutOsds,
    /// None of its OSDs is up, and nothing shows that it runs.
    Lost,
}

impl OsdHost<'_> {
    pub(crate) fn last_failure(&self) -> Option<Timestamp> {
        self.osds.iter().map(|(_, it)| it.last_onset()).max()
    }
}

impl Cluster {
    pub(crate) fn situation(&self) -> Situation<'_> {
        Situation { cluster: self }
    }
}

impl Quorum {
    pub(crate) fn needed(&self) -> usize {
        majority(self.members.len())
    }

    pub(crate) fn survives_loss_of(&self, members: usize) -> bool {
        self.members.len().saturating_sub(members) >= self.needed()
    }

    pub(crate) fn is_lost(&self) -> bool {
        !self.members.is_empty() && !self.survives_loss_of(self.missing.len())
    }

    pub(crate) fn remaining(&self) -> impl Iterator<Item = &Name> {
        self.members.difference(&self.missing)
    }
}

impl<'a> Machine<'a> {
    /// Returns whether Consul reports the node as down.
    pub(crate) fn is_node_down(self) -> bool {
        self.cluster.is_active(&Entity::Node(self.name.clone()))
    }

    /// Returns whether its Consul agent, its monitor or one of its OSDs has answered in the last pass.
    pub(crate) fn answers(self) -> bool {
        let Machine { cluster, name } = self;
        let Topology {
            nodes_up,
            monitors,
            monitors_down,
            ..
        } = &cluster.machines.topology;
        let has_agent = nodes_up.contains(name) && cluster.is_current(CheckName::Nodes);
        let has_monitor = cluster.is_current(CheckName::Health)
            && monitors
                .iter()
                .any(|it| self.is_called(it) && !monitors_down.contains_key(it));
        has_agent || (!self.is_node_down() && (self.has_osds_counted_as_up() || has_monitor))
    }

    /// Returns whether the node or OSDs on the machine are down, and nothing there answers.
    pub(crate) fn seems_switched_off(self) -> bool {
        let situation = self.cluster.situation();
        let mut affected = situation
            .nodes_and_osds_down()
            .filter_map(|(_, it)| it.machine.as_ref());
        affected
            .find(|it| self.is_called(it))
            .is_some_and(|it| !situation.machine(it).answers())
    }

    /// With few hosts left, Ceph is slow to notice a dead host, so this does not prove that it runs.
    pub(crate) fn has_osds_counted_as_up(self) -> bool {
        let mut hosts = self.cluster.machines.topology.hosts.iter();
        self.cluster.is_current(CheckName::Osds)
            && hosts
                .any(|(name, host)| host.up > 0 && host.node.as_ref().unwrap_or(name) == self.name)
    }

    /// Returns whether the CRUSH map is known, and has no host for this node.
    pub(crate) fn is_without_osds(self) -> bool {
        let hosts = &self.cluster.machines.topology.hosts;
        !hosts.is_empty() && hosts.values().all(|it| it.node.as_ref() != Some(self.name))
    }

    /// Returns the monitor that has gone down together with this machine.
    pub(crate) fn lost_monitor(self) -> Option<&'a Name> {
        let monitors = self.cluster.situation().monitors_on_dead_machines();
        monitors.into_iter().find(|it| self.is_called(it))
    }

    fn is_called(self, name: &Name) -> bool {
        is_same_machine(&name.0, &self.name.0)
    }
}

impl<'a> Situation<'a> {
    pub(crate) fn machine(self, name: &'a Name) -> Machine<'a> {
        Machine {
            cluster: self.cluster,
            name,
        }
    }

    /// Returns the machine of a node or an OSD that is down.
    pub(crate) fn machine_of(self, problem: &'a Problem) -> Option<Machine<'a>> {
        problem.machine.as_ref().map(|it| self.machine(it))
    }

    pub(crate) fn nodes_and_osds_down(self) -> impl Iterator<Item = (&'a Entity, &'a Problem)> {
        self.cluster
            .active(Category::Nodes)
            .chain(self.cluster.active(Category::Osds))
    }

    /// Returns the OSDs that are down and not destroyed.
    pub(crate) fn startable_osds(self) -> Vec<(&'a Entity, &'a Problem)> {
        let osds = self.cluster.active(Category::Osds);
        osds.filter(|(_, it)| it.detail.osd().is_some_and(|osd| !osd.is_destroyed()))
            .collect()
    }

    pub(crate) fn machines_without_osds_up(self) -> HashSet<&'a Name> {
        self.cluster.machines.topology.machines_without_osds_up()
    }

    /// Returns the machines that are known to be down as a whole. Without Consul, that takes the
    /// loss of all OSDs and of the monitor.
    pub(crate) fn dead_machines(self) -> Vec<&'a Name> {
        let nodes = self
            .cluster
            .active(Category::Nodes)
            .filter_map(|(it, _)| it.node());
        let others = self.machines_without_osds_up().into_iter().filter(|name| {
            let machine = self.machine(name);
            self.cluster
                .machines
                .topology
                .monitors_down
                .keys()
                .any(|it| machine.is_called(it))
                && !machine.answers()
        });
        nodes.chain(others).collect()
    }

    pub(crate) fn affected_machines(self) -> BTreeMap<&'a Name, AffectedMachine> {
        let cluster = self.cluster;
        let mut machines: BTreeMap<&Name, AffectedMachine> = BTreeMap::new();
        for machine in cluster
            .active(Category::Osds)
            .filter_map(|(_, it)| it.machine.as_ref())
        {
            machines.entry(machine).or_default().osds_down += 1;
        }
        for node in cluster
            .active(Category::Nodes)
            .filter_map(|(it, _)| it.node())
        {
            machines.entry(node).or_default().is_node_down = true;
        }
        for (name, host) in &cluster.machines.topology.hosts {
            if let Some(machine) = machines.get_mut(&cluster.machines.topology.machine_of(&name.0))
            {
                machine.osds_up += host.up as usize;
            }
        }
        machines
    }

    /// Groups OSDs that are down by their machine, beginning with the latest failure.
    pub(crate) fn hosts_of(self, down: Vec<(&'a Entity, &'a Problem)>) -> Vec<OsdHost<'a>> {
        let mut by_machine: BTreeMap<Option<&Name>, Vec<_>> = BTreeMap::new();
        for osd in down {
            by_machine
                .entry(osd.1.machine.as_ref())
                .or_default()
                .push(osd);
        }
        let without_osds_up = self.machines_without_osds_up();
        let hosts = by_machine.into_iter().map(|(name, osds)| {
            let answers = name.is_some_and(|it| self.machine(it).answers());
            let are_all = |stop| {
                osds.iter()
                    .all(|(_, it)| it.cause.effective_stop() == Some(stop))
            };
            let condition = if name.is_none_or(|it| !without_osds_up.contains(it)) {
                HostCondition::Unsuspected
            } else if !answers && !are_all(Stop::Ended) {
                // Only a machine that runs refuses connections to a process that has ended.
                HostCondition::Lost
            } else if osds.len() > 1 && !are_all(Stop::Orderly) {
                HostCondition::RunsWithoutOsds
            } else {
                HostCondition::Unsuspected
            };
            OsdHost {
                name,
                osds,
                answers,
                condition,
            }
        });
        let mut hosts: Vec<_> = hosts.collect();
        hosts.sort_by_key(|it| Reverse(it.last_failure()));
        hosts
    }

    pub(crate) fn has_no_manager(self) -> bool {
        self.cluster
            .active(Category::Other)
            .any(|(_, it)| it.detail.is_of_missing_manager())
    }

    /// Returns whether a check of the last pass has reached no monitor, even for the first time.
    pub(crate) fn are_monitors_silent(self) -> bool {
        self.cluster
            .active(Category::Other)
            .any(|(_, it)| it.detail.is_of_silent_monitors())
    }

    /// A monitor is missing if Ceph says so, or if its machine is down.
    pub(crate) fn monitors(self) -> Quorum {
        let Cluster {
            machines: Machines { topology, .. },
            diagnosis,
            ..
        } = self.cluster;
        let mut missing: BTreeSet<Name> = topology.monitors_down.keys().cloned().collect();
        // The topology lacks a monitor that no pass has seen in the quorum.
        if missing.is_empty() {
            let lines = diagnosis.details.get(codes::MON_DOWN).into_iter().flatten();
            missing.extend(
                lines
                    .filter_map(|it| details::missing_monitor(it))
                    .map(Name::from),
            );
        }
        missing.extend(self.monitors_on_dead_machines().into_iter().cloned());
        Quorum {
            members: topology.monitors.clone(),
            missing,
        }
    }

    /// Consul's servers are known only while they have no leader.
    pub(crate) fn consul_servers(self) -> Quorum {
        let servers = || self.cluster.machines.leaderless.iter().flatten();
        let down = servers().filter(|(_, presence)| **presence != Presence::Alive);
        Quorum {
            members: servers().map(|(name, _)| name.clone()).collect(),
            missing: down.map(|(name, _)| name.clone()).collect(),
        }
    }

    pub(crate) fn monitors_on_dead_machines(self) -> Vec<&'a Name> {
        let monitors = self.cluster.machines.topology.monitors.iter();
        monitors
            .filter(|it| self.is_monitor_machine_down(it))
            .collect()
    }

    /// Returns whether the whole machine of a monitor is down, and not only the monitor.
    ///
    /// The machine counts as down if its node is down, or if all its OSDs failed at about the same
    /// time as the monitor. Consul alone is not enough to judge this: its agent needs no disk, and
    /// may still run on a broken machine.
    pub(super) fn is_monitor_machine_down(self, monitor: &Name) -> bool {
        let topology = &self.cluster.machines.topology;
        let Some(since) = topology.monitors_down.get(monitor) else {
            return self.monitors_presumed_gone().contains(&monitor);
        };
        let has_failed_with_all_osds = |osd: &Problem| {
            let host = osd
                .detail
                .host()
                .filter(|host| is_same_machine(host, &monitor.0));
            let host = host.and_then(|host| topology.hosts.get(&Name::from(host)));
            host.is_some_and(|host| host.up == 0)
                && !osd.is_silenced()
                && age(osd.last_onset(), *since) < SAME_FAILURE_WINDOW
        };
        self.failed_nodes_of(monitor).next().is_some()
            || self
                .cluster
                .active(Category::Osds)
                .any(|(_, osd)| has_failed_with_all_osds(osd))
    }

    /// Returns the nodes that are down and have the name of this monitor, with or without a domain.
    pub(crate) fn failed_nodes_of(self, monitor: &Name) -> impl Iterator<Item = &'a Problem> {
        let nodes = self.cluster.active(Category::Nodes);
        nodes
            .filter(|(node, _)| is_same_machine(&node.key().0, &monitor.0))
            .map(|(_, problem)| problem)
    }

    /// Returns the monitors that Ceph does not report as down, but whose nodes failed only minutes
    /// ago: the other monitors may not have noticed yet. Returns none if Ceph has answered, and could
    /// not have done so without them.
    fn monitors_presumed_gone(self) -> Vec<&'a Name> {
        let Topology {
            monitors,
            monitors_down,
            ..
        } = &self.cluster.machines.topology;
        let now = self.cluster.last_evaluated.unwrap_or_default();
        let has_just_failed = |monitor: &&Name| {
            self.failed_nodes_of(monitor)
                .any(|node| age(node.last_onset(), now) < MONITOR_MISSED_AFTER)
        };
        let listed = monitors.iter().filter(|it| !monitors_down.contains_key(it));
        let (gone, left): (Vec<_>, Vec<_>) = listed.partition(has_just_failed);
        let is_refuted =
            self.cluster.is_current(CheckName::Health) && left.len() < majority(monitors.len());
        if is_refuted { Vec::new() } else { gone }
    }

    /// Returns each missing gateway, and since when it is missing if that is known.
    pub(crate) fn all_missing_gateways(
        self,
        kind: GatewayKind,
    ) -> Vec<(&'a Gateway, Option<jiff::Timestamp>)> {
        if let Some(protocol) = kind.protocol() {
            let missing = self.cluster.services.called(protocol).missing();
            return missing
                .map(|it| (&it.gateway, Some(it.silent_since())))
                .collect();
        }
        let services = self.cluster.services.gateways.get(&kind).into_iter();
        services
            .flat_map(|service| service.missing().map(|it| (it, service.missing_since(it))))
            .collect()
    }

    /// While some zones have no gateway at all, returns only the gateways of these zones.
    pub(crate) fn missing_gateways(self, kind: GatewayKind) -> Vec<&'a Gateway> {
        if let Some(protocol) = kind.protocol() {
            let services = self.cluster.services.called(protocol).leading_problems();
            return services
                .flat_map(|(_, it)| &it.missing)
                .map(|it| &it.gateway)
                .collect();
        }
        let service = self.cluster.services.gateways.get(&kind);
        let lost = service.map(GatewayService::lost_zones).unwrap_or_default();
        if lost.is_empty() {
            service
                .into_iter()
                .flat_map(GatewayService::missing)
                .collect()
        } else {
            lost.into_iter().flat_map(|it| it.missing).collect()
        }
    }
}
