//! Finds the answer "Clients": whether they reach their data, through Ceph itself, file systems,
//! gateways and iSCSI disks. It reassures only if every one of these ways is known to be good.

use crate::config::Severity;
use crate::monitor::Category;
use crate::monitor::assessment::statement::Clients;
use crate::monitor::cluster::Cluster;
use crate::monitor::codes::{self, Source};
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::harm::{Harm, Urgency};
use crate::monitor::memory::impact::{ClientAccess, DataRedundancy};
use crate::monitor::problems::entity::{Entity, Name};
use crate::monitor::problems::problem::Problem;

/// Returns nothing if Ceph is not asked, and no iSCSI disk is in trouble.
pub(super) fn statements(cluster: &Cluster) -> Vec<Clients> {
    let access = pool_access(cluster);
    let mut services = services_out_of_reach(cluster, access);
    let of_pools = cluster
        .impact
        .filter(|_| !is_only_of_file_system(cluster, access))
        .map(|_| of_pools(cluster, access));
    let is_urgent = of_pools.as_ref().is_some_and(Clients::is_urgent);
    let is_ending = cluster.leaderless.is_some() && !cluster.iscsi.running.is_empty();
    if is_ending && !is_urgent && services.is_empty() {
        services.push(Clients::IscsiEnding);
    }
    // Good news about the pools must not distract from a service that is out of reach.
    let of_pools = of_pools.filter(|_| is_urgent || services.is_empty());
    of_pools.into_iter().chain(services).collect()
}

/// Returns whether clients can read and write, according to Ceph alone.
pub(super) fn pool_access(cluster: &Cluster) -> ClientAccess {
    let shown = cluster
        .impact
        .map_or(ClientAccess::Unknown, |it| it.clients);
    // A symptom that has lasted is no passing state, and only its problem shows that a file system
    // hangs. Both values for "unknown" compare higher.
    let has_figures = cluster
        .impact
        .is_some_and(|it| it.data != DataRedundancy::Unknown);
    let is_current = |code: &str| has_figures || codes::source(code) != Source::OsdReports;
    let lasting = ClientAccess::from_harm(announced_harm(cluster, is_current));
    lasting.map_or(shown, |it| it.max(shown))
}

/// Returns the worst harm among the health checks that mails report.
fn announced_harm(cluster: &Cluster, counts: impl Fn(&str) -> bool) -> Harm {
    let announced = cluster
        .active(Category::Health)
        .filter(|(entity, it)| it.is_announced() && entity.health_code().is_some_and(&counts));
    let harms = announced.filter_map(|(_, it)| it.detail.effect().map(Effect::harm));
    harms.max().unwrap_or_default()
}

fn is_only_of_file_system(cluster: &Cluster, access: ClientAccess) -> bool {
    use Restriction::{Everything, Full, Paused, Pools, WritesPaused};
    let found = &cluster.consequences;
    let others = [Paused, WritesPaused, Everything, Pools, Full];
    matches!(access, ClientAccess::Unreachable | ClientAccess::ReadOnly)
        && found.file_system().is_some()
        && !others.into_iter().any(|it| found.has(it))
}

fn of_pools(cluster: &Cluster, access: ClientAccess) -> Clients {
    let found = &cluster.consequences;
    match access {
        ClientAccess::Fine => of_working_pools(cluster),
        // A manager has just taken over, and hears nothing of some groups.
        ClientAccess::WereFine | ClientAccess::Pausing if found.pools.in_doubt.count > 0 => {
            Clients::InDoubt(found.pools.in_doubt.clone())
        }
        ClientAccess::WereFine => Clients::Lagging,
        ClientAccess::Pausing => Clients::Pausing,
        ClientAccess::Waiting => Clients::Waiting,
        ClientAccess::ReadOnly if found.has(Restriction::WritesPaused) => Clients::WritesPaused,
        ClientAccess::ReadOnly => Clients::PoolsFull,
        ClientAccess::Unreachable if found.has(Restriction::Paused) => Clients::Paused,
        ClientAccess::Unreachable if found.has(Restriction::Everything) => Clients::ReachNothing,
        ClientAccess::Unreachable => Clients::Blocked(found.pools.blocked.clone()),
        ClientAccess::NoMonitor => Clients::NoMonitor {
            is_confirmed: is_monitor_outage_confirmed(cluster)
                || last_known_harm(cluster).is_some(),
        },
        ClientAccess::Unknown => of_unknown_pools(cluster),
    }
}

/// Perhaps only this node has lost its network for a moment, unless other nodes are down as well or
/// the alert is due.
fn is_monitor_outage_confirmed(cluster: &Cluster) -> bool {
    let mut blind = cluster.unresolved(Category::Other);
    cluster.active(Category::Nodes).next().is_some()
        || blind.any(|(_, problem)| problem.is_announced() && problem.detail.is_symptom())
}

fn last_known_harm(cluster: &Cluster) -> Option<Harm> {
    let harm = cluster.last_known_harm.unwrap_or_default();
    Some(harm.max(announced_harm(cluster, |_| true))).filter(|it| *it >= Harm::Waiting)
}

/// Not knowing never lowers an urgency that was known.
fn of_unknown_pools(cluster: &Cluster) -> Clients {
    let found = &cluster.consequences;
    if let Some(harm) = last_known_harm(cluster) {
        Clients::WereBlocked(harm)
    } else if found.pools.in_doubt.count > 0 {
        Clients::InDoubt(found.pools.in_doubt.clone())
    } else if cluster.has_no_manager() {
        Clients::NoManager
    } else if found.has(Restriction::Unverified) {
        Clients::Unverified
    } else {
        let were_fine = cluster.clients_were_fine;
        Clients::Unknown { were_fine }
    }
}

/// Says that Ceph serves the pools, and what that does not cover.
fn of_working_pools(cluster: &Cluster) -> Clients {
    let found = &cluster.consequences;
    let mut gateways = cluster.gateways.iter();
    let thinned =
        gateways.find(|(kind, it)| kind.serves_clients() && it.missing().next().is_some());
    let has_failed_daemon = cluster.active(Category::Health).any(|(entity, problem)| {
        entity.health_code().is_some() && problem.detail.effect() == Some(Effect::Daemon)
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
    } else if found.has(Restriction::SlowRequests) {
        Clients::Slow
    } else if let Some((kind, _)) = thinned {
        Clients::FewerGateways(*kind)
    } else if has_failed_daemon {
        Clients::FailedDaemon
    } else if cluster.iscsi.is_unknown {
        Clients::IscsiUnknown
    } else {
        let again_since = cluster.spells.clients_back;
        Clients::Fine { again_since }
    }
}

/// Returns the file systems, kinds of gateways and iSCSI disks that clients cannot use.
fn services_out_of_reach(cluster: &Cluster, access: ClientAccess) -> Vec<Clients> {
    let found = &cluster.consequences;
    let is_all_said = found.has(Restriction::Paused) || found.has(Restriction::Everything);
    // Another metadata server usually takes over within seconds.
    let file_system = found
        .file_system()
        .filter(|_| access != ClientAccess::Pausing && !is_all_said);
    let lost = cluster
        .gateways
        .iter()
        .filter(|(kind, it)| it.is_lost(**kind));
    let gateways = lost.map(|(kind, _)| {
        let problem = cluster.problem(&Entity::Gateways(*kind));
        let announced = problem.and_then(Problem::announced_severity);
        Clients::NoGateway {
            kind: *kind,
            is_confirmed: announced == Some(Severity::Critical),
        }
    });
    let disks = Some(unserved_disks(cluster, true)).filter(|it| !it.is_empty());
    (file_system.map(Clients::FileSystem).into_iter())
        .chain(gateways)
        .chain(disks.map(Clients::IscsiUnreachable))
        .collect()
}

fn unserved_disks(cluster: &Cluster, are_announced: bool) -> Vec<Name> {
    let problems = cluster.active(Category::Other);
    let disks = problems.filter_map(|(entity, problem)| match entity {
        Entity::IscsiDisk(id) if problem.is_announced() == are_announced => Some(id.clone()),
        _ => None,
    });
    disks.collect()
}
