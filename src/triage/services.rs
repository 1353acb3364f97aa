//! Finds where the missing metadata servers and gateways run, and whether they can be started there.

use std::collections::BTreeSet;

use super::groups::CauseGroup;
use super::outline::Outline;
use super::suspects::may_have_lost_network;
use crate::facts::{Closure, Gateway, GatewayKind};
use crate::monitor::Category;
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::machines::topology::KnownDaemon;
use crate::monitor::cluster::work::Work;
use crate::monitor::codes::{CodeStep, details};
use crate::monitor::diagnosis::Diagnosis;
use crate::monitor::effect::Restriction;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::finding::Finding;
use crate::text::is_same_machine;
use crate::text::name::Name;

/// Takes the name of a node, a CRUSH host or a monitor.
pub(super) fn may_start_daemons_on(work: &Work, host: &str) -> bool {
    !work.maintenance_mode.covers(host)
}

/// The hosts on which to start a service. One that runs is quicker than one that must boot.
pub(super) struct StartHosts {
    pub names: Vec<Name>,
    /// Set if no host runs. `names` then has all of them.
    pub are_off: bool,
}

impl StartHosts {
    /// Leaves out the hosts in maintenance mode.
    pub(super) fn among(cluster: &Cluster, mut hosts: BTreeSet<Name>) -> Self {
        hosts.retain(|it| may_start_daemons_on(&cluster.work, &it.0));
        let (off, running): (Vec<_>, Vec<_>) = hosts
            .into_iter()
            .partition(|it| cluster.situation().machine(it).seems_switched_off());
        let are_off = running.is_empty();
        StartHosts {
            names: if are_off { off } else { running },
            are_off,
        }
    }

    pub(super) fn of_metadata_servers(cluster: &Cluster) -> Self {
        StartHosts::among(cluster, needed_metadata_hosts(cluster))
    }
}

/// While the file systems work, only the servers count that Ceph no longer lists. One that serves a
/// file system needs no start.
pub(super) fn needed_metadata_servers(
    cluster: &Cluster,
) -> impl Iterator<Item = (&str, &KnownDaemon)> {
    let topology = &cluster.machines.topology;
    let are_all_needed = cluster.assessment().consequences.file_system().is_some()
        || !topology
            .daemons_of("mds")
            .any(|(_, server)| server.is_missing);
    let is_serving = |id: &str, server: &KnownDaemon| {
        let mut findings =
            (cluster.active(Category::Health)).filter_map(|(_, it)| it.detail.finding());
        topology.active_metadata_servers.contains(&Name::from(id))
            && !findings.any(|finding| finding.laggy_servers.iter().any(|laggy| laggy == id))
            && !cluster
                .situation()
                .machine(&server.host)
                .seems_switched_off()
    };
    (topology.daemons_of("mds")).filter(move |(id, server)| {
        (are_all_needed || server.is_missing) && !is_serving(id, server)
    })
}

pub(super) fn needed_metadata_hosts(cluster: &Cluster) -> BTreeSet<Name> {
    let servers = needed_metadata_servers(cluster);
    servers.map(|(_, server)| server.host.clone()).collect()
}

/// The missing gateways, except those on hosts in maintenance mode.
pub(super) struct MissingGateways<'a> {
    pub startable: Vec<&'a Gateway>,
    /// The hosts of the other missing gateways.
    pub hosts_off: BTreeSet<Name>,
}

impl<'a> MissingGateways<'a> {
    pub(super) fn of(cluster: &'a Cluster, kind: GatewayKind) -> Self {
        let situation = cluster.situation();
        let host_of = |gateway: &Gateway| gateway.host.as_deref().map(Name::from);
        let (off, startable): (Vec<_>, _) = situation
            .missing_gateways(kind)
            .into_iter()
            .filter(|it| {
                host_of(it).is_none_or(|host| may_start_daemons_on(&cluster.work, &host.0))
            })
            .partition(|gateway| {
                host_of(gateway).is_some_and(|host| situation.machine(&host).seems_switched_off())
            });
        MissingGateways {
            startable,
            hosts_off: off.into_iter().filter_map(host_of).collect(),
        }
    }
}

/// If all hosts of a service that clients need are off, returns those that no other step powers on,
/// for example because they are silenced.
pub(super) fn hosts_to_power_on(
    outline: &Outline<'_>,
    fault: &CauseGroup<'_>,
) -> Option<Vec<Name>> {
    let cluster = outline.cluster;
    let finding = fault
        .problem
        .detail
        .finding()
        .filter(|it| it.blocks_clients())?;
    let mut hosts = match fault.entity {
        Entity::Gateways(kind) => {
            let gateways = MissingGateways::of(cluster, *kind);
            gateways
                .startable
                .is_empty()
                .then(|| Vec::from_iter(gateways.hosts_off))?
        }
        entity if finding.row(entity)?.step == Some(CodeStep::StartMds) => {
            let hosts = StartHosts::of_metadata_servers(cluster);
            hosts.are_off.then_some(hosts.names)?
        }
        _ => return None,
    };
    let problems = outline
        .agenda
        .items
        .iter()
        .flat_map(|it| &it.cause.entities);
    let mut with_step: BTreeSet<&Name> = problems
        .filter(|(it, _)| it.is_node_or_osd())
        .filter_map(|(_, it)| it.machine.as_ref())
        .collect();
    if may_have_lost_network(cluster) {
        with_step.extend(&cluster.clues.silenced_monitors);
    }
    hosts.retain(|host| !with_step.iter().any(|it| is_same_machine(&it.0, &host.0)));
    (!hosts.is_empty()).then_some(hosts)
}

/// Returns the file systems that a finding names, and those whose metadata servers it names.
pub(crate) fn file_systems_of(diagnosis: &Diagnosis, finding: &Finding) -> BTreeSet<Name> {
    let lines = || finding.details.iter().map(String::as_str);
    let served = lines()
        .filter_map(details::metadata_server)
        .chain(finding.laggy_servers.iter().map(String::as_str))
        .filter_map(|it| diagnosis.file_systems.get(&Name::from(it)));
    let named = lines().filter_map(details::file_system).map(Name::from);
    named.chain(served.cloned()).collect()
}

pub(crate) fn file_systems_in(cluster: &Cluster, state: Restriction) -> BTreeSet<Name> {
    let findings = cluster
        .active(Category::Health)
        .filter_map(|(entity, problem)| {
            let finding = problem.detail.finding()?;
            (finding.row(entity)?.restriction == Some(state)).then_some(finding)
        });
    findings
        .flat_map(|it| file_systems_of(&cluster.diagnosis, it))
        .collect()
}

/// Returns those file systems of a finding that an administrator has taken out of service.
pub(super) fn closed_file_systems(cluster: &Cluster, finding: &Finding) -> Vec<(Name, Closure)> {
    let names = file_systems_of(&cluster.diagnosis, finding).into_iter();
    let closed: Vec<_> = names
        .filter_map(|name| cluster.diagnosis.closures.get(&name).map(|it| (name, *it)))
        .collect();
    // The status shows that a file system is set down, but only `ceph fs dump` shows which.
    if closed.is_empty() && finding.is_set_down {
        return vec![("NAME".into(), Closure::Down)];
    }
    closed
}
