//! Finds the answer "Clients": whether they reach their data, through Ceph itself, file systems,
//! gateways and iSCSI disks. It reassures only if every one of these ways is known to be good.

use std::collections::BTreeMap;

use crate::config::Severity;
use crate::monitor::Category;
use crate::monitor::assessment::impact::{ClientAccess, DataRedundancy};
use crate::monitor::assessment::statement::{Clients, LostZone};
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::services::probed::ProbeStatus;
use crate::monitor::codes::{self, Source};
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::harm::{HarmKind, HarmLevel, Urgency, Witness};
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::Problem;
use crate::text::is_same_machine;
use crate::text::name::Name;

/// Returns nothing if Ceph is not asked, and no iSCSI disk is in trouble.
pub(super) fn statements(cluster: &Cluster) -> Vec<Clients> {
    let access = pool_access(cluster);
    let mut services = services_out_of_reach(cluster, access);
    let of_pools = cluster
        .harm
        .impact
        .map(|_| of_pools(cluster, access))
        .unwrap_or_default();
    let is_urgent = of_pools.iter().any(Clients::is_urgent);
    let is_ending =
        cluster.machines.leaderless.is_some() && !cluster.services.iscsi.running.is_empty();
    let is_said = |it: &Clients| {
        it.harm() == HarmLevel::Unreachable
            && !matches!(it, Clients::FileSystem(_) | Clients::NoGateway { .. })
    };
    if is_ending && !of_pools.iter().chain(&services).any(is_said) {
        services.push(Clients::IscsiEnding);
    }
    // Good news about the pools must not distract from a service that is out of reach.
    let is_shown = is_urgent || services.is_empty();
    of_pools
        .into_iter()
        .filter(|_| is_shown)
        .chain(services)
        .collect()
}

/// Returns whether clients can read and write, according to Ceph alone.
pub(super) fn pool_access(cluster: &Cluster) -> ClientAccess {
    let shown = cluster
        .harm
        .impact
        .map_or(ClientAccess::Unknown, |it| it.clients);
    // A first timeout may be due to an election, unless too few monitors are left for one.
    if shown == ClientAccess::Pausing
        && cluster.situation().are_monitors_silent()
        && cluster.situation().monitors().is_lost()
    {
        return ClientAccess::NoMonitor;
    }
    // A symptom that has lasted is no passing state, and only its problem shows that a file system
    // hangs. Both values for "unknown" compare higher.
    let lasting = current_harms(cluster).filter_map(ClientAccess::from_harm);
    lasting.fold(shown, Ord::max)
}

/// Returns the harm of each health check that has lasted, with its code.
fn lasting_harms(cluster: &Cluster) -> impl Iterator<Item = (&str, HarmLevel)> {
    let lasting = cluster
        .active(Category::Health)
        .filter(|(_, it)| it.has_lasted());
    lasting.filter_map(|(entity, it)| Some((entity.health_code()?, it.detail.effect()?.harm())))
}

/// Leaves out the checks that Ceph no longer updates.
fn current_harms(cluster: &Cluster) -> impl Iterator<Item = HarmLevel> {
    let has_figures = cluster
        .harm
        .impact
        .is_some_and(|it| it.data != DataRedundancy::Unknown);
    lasting_harms(cluster)
        .filter(move |(code, _)| has_figures || codes::source(code) != Source::OsdReports)
        .map(|(_, harm)| harm)
}

fn of_pools(cluster: &Cluster, access: ClientAccess) -> Vec<Clients> {
    let found = &cluster.harm.consequences;
    vec![match access {
        ClientAccess::Fine => of_working_pools(cluster),
        // A manager has just taken over, and hears nothing of some groups.
        ClientAccess::WereFine | ClientAccess::Pausing if found.pools.in_doubt.count > 0 => {
            Clients::InDoubt(found.pools.in_doubt.clone())
        }
        ClientAccess::WereFine => Clients::Lagging,
        ClientAccess::Pausing => Clients::Pausing,
        ClientAccess::Unreachable if found.has(Restriction::Paused) => Clients::Paused,
        ClientAccess::Unreachable if found.has(Restriction::Everything) => Clients::ReachNothing,
        ClientAccess::Waiting | ClientAccess::ReadOnly | ClientAccess::Unreachable => {
            return of_harmed_pools(cluster, access);
        }
        ClientAccess::NoMonitor => Clients::NoMonitor {
            is_confirmed: is_monitor_outage_confirmed(cluster),
            were_harmed: last_seen_harm(cluster).is_some(),
        },
        ClientAccess::Unknown => return of_unknown_pools(cluster),
    }]
}

/// Names each way in which clients suffer, and not only the worst, which is `access`. Returns
/// nothing if that is only due to a file system.
fn of_harmed_pools(cluster: &Cluster, access: ClientAccess) -> Vec<Clients> {
    let found = &cluster.harm.consequences;
    let is_worst = |it: ClientAccess| access == it && found.file_system().is_none();
    let is_blocked = is_worst(ClientAccess::Unreachable)
        || (access == ClientAccess::Unreachable && found.has(Restriction::Pools));
    // The monitors know of a file system by themselves, but only repeat a manager's last figures.
    let is_outdated = found.file_system().is_some()
        && cluster.situation().has_no_manager()
        && lasting_harms(cluster).any(|(code, _)| code == codes::PG_AVAILABILITY);
    let in_doubt = (!is_blocked || is_outdated) && found.pools.in_doubt.count > 0;
    let are_writes_paused = found.has(Restriction::WritesPaused);
    let is_full =
        found.has(Restriction::Full) || (is_worst(ClientAccess::ReadOnly) && !are_writes_paused);
    let do_requests_hang = access == ClientAccess::Waiting
        || found.do_requests_hang
        || current_harms(cluster).any(|it| it == HarmLevel::Waiting);
    // The acknowledged OSDs behind an outage explain a hang anywhere, because their recovery loads
    // the others.
    let is_hang_unexplained = cluster.harm.counts.is_hang_wider_than_blocked_data()
        && !cluster
            .active(Category::Osds)
            .any(|(_, it)| it.coverage.is_cause);
    // Without a manager, full pools must not hide what clients suffered before.
    let last_seen = [
        (HarmKind::Pools, HarmLevel::Unreachable),
        (HarmKind::Waiting, HarmLevel::Waiting),
    ]
    .into_iter()
    .find(|(kind, _)| cluster.harm.table.was_present(*kind))
    .filter(|_| cluster.witness() < Witness::Manager && !is_blocked && !do_requests_hang);
    [
        last_seen.map(|(_, harm)| Clients::WereBlocked(harm)),
        is_blocked.then(|| {
            if is_outdated {
                Clients::WereBlocked(HarmLevel::Unreachable)
            } else {
                Clients::Blocked(found.pools.blocked.clone())
            }
        }),
        in_doubt.then(|| Clients::InDoubt(found.pools.in_doubt.clone())),
        are_writes_paused.then_some(Clients::WritesPaused),
        is_full.then_some(Clients::PoolsFull),
        (do_requests_hang && (!is_blocked || is_hang_unexplained)).then_some(Clients::Waiting),
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// Perhaps only this node has lost its network for a moment, unless other nodes are down as well or
/// it has lasted.
fn is_monitor_outage_confirmed(cluster: &Cluster) -> bool {
    let mut blind = cluster.unresolved(Category::Other);
    let are_nodes_down = cluster.active(Category::Nodes).next().is_some();
    (are_nodes_down && last_seen_harm(cluster).is_none())
        || blind.any(|(_, problem)| problem.has_lasted() && problem.detail.is_of_silent_monitors())
}

fn last_seen_harm(cluster: &Cluster) -> Option<HarmLevel> {
    let harms = lasting_harms(cluster).map(|(_, harm)| harm);
    harms
        .chain(cluster.harm.last_seen)
        .max()
        .filter(|it| *it >= HarmLevel::Waiting)
}

/// Not knowing never lowers an urgency that was known. That old harm must not hide what the maps show.
fn of_unknown_pools(cluster: &Cluster) -> Vec<Clients> {
    let found = &cluster.harm.consequences;
    let in_doubt = &found.pools.in_doubt;
    let mut harms = Vec::from_iter(last_seen_harm(cluster).map(Clients::WereBlocked));
    harms.extend((in_doubt.count > 0).then(|| Clients::InDoubt(in_doubt.clone())));
    if !harms.is_empty() {
        return harms;
    }
    vec![if cluster.situation().has_no_manager() {
        Clients::NoManager
    } else if found.has(Restriction::Unverified) {
        Clients::Unverified
    } else {
        let were_fine = cluster.harm.clients_were_fine;
        Clients::Unknown { were_fine }
    }]
}

/// Says that Ceph serves the pools, and what that does not cover.
fn of_working_pools(cluster: &Cluster) -> Clients {
    let found = &cluster.harm.consequences;
    let mut gateways = cluster.services.gateways.iter();
    let thinned = gateways
        .find(|(kind, it)| kind.serves_clients() && it.missing().next().is_some())
        .map(|(kind, _)| *kind)
        .or_else(|| {
            let mut called = cluster.services.all_probed();
            called.find_map(|(protocol, it)| it.worst_status().map(|_| protocol.gateway_kind()))
        });
    let in_doubt = cluster
        .services
        .all_probed()
        .find_map(|(protocol, services)| {
            let silent = services.with_status(ProbeStatus::InDoubt);
            let names: Vec<Name> = silent.into_iter().cloned().collect();
            (!names.is_empty()).then_some(Clients::ServicesInDoubt(protocol, names))
        });
    let has_failed_daemon = cluster.active(Category::Health).any(|(entity, problem)| {
        entity.health_code().is_some()
            && problem.detail.effect() == Some(Effect::Daemon)
            && !problem.detail.is_side_issue()
    });
    let has_lost_data = cluster.active(Category::Health).any(|(_, problem)| {
        let finding = problem.detail.finding();
        finding.is_some_and(|it| it.effect == Some(Effect::Damaged) && it.urgency() == Urgency::Now)
    });
    let moving = unserved_disks(cluster, false);
    if has_lost_data {
        Clients::DamagedData
    } else if found.is_only_own_pool_blocked {
        Clients::OwnPoolBlocked(found.pools.blocked.clone())
    } else if found.is_harm_muted {
        Clients::Muted
    } else if !moving.is_empty() {
        Clients::IscsiMoving(moving)
    } else if let Some(statement) = in_doubt {
        statement
    } else if found.has(Restriction::SlowRequests) {
        Clients::Slow
    } else if let Some(kind) = thinned {
        Clients::FewerGateways(kind)
    } else if has_failed_daemon {
        Clients::FailedDaemon
    } else if let Some(statement) = of_gateway_on_dead_node(cluster) {
        statement
    } else if let Some(machine) = failed_host_of_metadata_server(cluster) {
        Clients::MetadataServerInDoubt(machine.clone())
    } else if cluster.services.iscsi.is_unknown {
        Clients::IscsiUnknown
    } else {
        let again_since = cluster.harm.spells.clients_back;
        Clients::Fine { again_since }
    }
}

/// Ceph lists a gateway for another minute after it has died (`mgr_service_beacon_grace`).
fn of_gateway_on_dead_node(cluster: &Cluster) -> Option<Clients> {
    let mut nodes = cluster
        .active(Category::Nodes)
        .filter_map(|(it, _)| it.node());
    nodes.find_map(|node| {
        let (kind, _) = cluster.services.gateways.iter().find(|(kind, service)| {
            kind.serves_clients() && service.hosts().any(|it| is_same_machine(it, &node.0))
        })?;
        Some(Clients::GatewayOnDeadNode(*kind, node.clone()))
    })
}

/// Returns a machine on which nothing answers, and on which an active metadata server may be. After
/// a power failure, Ceph 16 lists such a server as active for another 80 s.
fn failed_host_of_metadata_server(cluster: &Cluster) -> Option<&Name> {
    let topology = &cluster.machines.topology;
    let hosts: BTreeMap<_, _> = topology.daemons_of("mds").collect();
    let mut machines = cluster.situation().affected_machines();
    machines.retain(|name, it| {
        it.osds_down > 0 && it.osds_up == 0 && !cluster.situation().machine(name).answers()
    });
    machines.into_keys().find(|machine| {
        topology.active_metadata_servers.iter().any(|server| {
            let known = hosts.get(server.0.as_str());
            known.is_none_or(|it| is_same_machine(&it.host.0, &machine.0))
        })
    })
}

/// Returns the file systems, kinds of gateways, zones and iSCSI disks that clients cannot use.
fn services_out_of_reach(cluster: &Cluster, access: ClientAccess) -> Vec<Clients> {
    let found = &cluster.harm.consequences;
    let is_all_said = found.has(Restriction::Paused) || found.has(Restriction::Everything);
    // Another metadata server usually takes over within seconds.
    let may_be_takeover = access == ClientAccess::Pausing
        || (found.may_be_takeover && access != ClientAccess::Unreachable);
    let file_system = found
        .file_system()
        .filter(|_| !may_be_takeover && !is_all_said);
    // One file system may be read-only while another has a worse fault, so both are stated.
    let read_only = Some(Restriction::FileSystemReadOnly)
        .filter(|it| found.has(*it) && file_system.is_some_and(|worst| worst != *it));
    let lost = cluster
        .services
        .gateways
        .iter()
        .filter(|(kind, it)| it.is_lost(**kind));
    let gateways = lost.flat_map(|(kind, service)| {
        let problem = cluster.problem(&Entity::Gateways(*kind));
        let is_lost = |it: &Problem| it.has_lasted() && it.detail.severity() == Severity::Critical;
        let is_confirmed = problem.is_some_and(is_lost);
        let named = service.lost_zones().into_iter().map(|zone| {
            let (id, name) = (zone.id?.to_owned(), zone.name?);
            Some(LostZone { id, name })
        });
        let mut zones: Vec<Option<LostZone>> = named.collect();
        if zones.is_empty() {
            zones.push(None);
        }
        zones.into_iter().map(move |zone| Clients::NoGateway {
            kind: *kind,
            zone,
            is_confirmed,
        })
    });
    let called = cluster
        .services
        .all_probed()
        .flat_map(|(protocol, services)| {
            let silent = services.with_status(ProbeStatus::Lost).into_iter();
            silent.map(move |name| Clients::NoGateway {
                kind: protocol.gateway_kind(),
                zone: Some(LostZone {
                    id: [protocol.prefix(), &name.0].concat(),
                    name: name.clone(),
                }),
                is_confirmed: true,
            })
        });
    let disks = Some(unserved_disks(cluster, true)).filter(|it| !it.is_empty());
    (file_system
        .into_iter()
        .chain(read_only)
        .map(Clients::FileSystem))
    .chain(gateways)
    .chain(called)
    .chain(disks.map(Clients::IscsiUnreachable))
    .collect()
}

fn unserved_disks(cluster: &Cluster, have_lasted: bool) -> Vec<Name> {
    let problems = cluster.active(Category::Other);
    let disks = problems.filter_map(|(entity, problem)| match entity {
        Entity::IscsiDisk(id) if problem.has_lasted() == have_lasted => Some(id.clone()),
        _ => None,
    });
    disks.collect()
}
