//! Ranks what may be to blame for a trouble that Ceph names without its cause. It draws on all that
//! is known: Ceph's answers, Consul, silences, and the [clues](crate::monitor::cluster::clues) of the
//! incident. The answer "Cause" names the first suspect, and the steps follow this order.

use std::collections::BTreeSet;

use crate::config::CheckName;
use crate::facts::{OsdId, Stop};
use crate::monitor::assessment::impact::ClientAccess;
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::clues::{Clues, ReadError};
use crate::monitor::codes::{CodeStep, details};
use crate::monitor::diagnosis::latency::SlowOsd;
use crate::monitor::diagnosis::margins::PoolMargin;
use crate::monitor::diagnosis::symptoms::{CommonSuspect, Sign};
use crate::monitor::problems::finding::Finding;
use crate::monitor::{Category, codes};
use crate::notify::compare::diff::ProblemRef;
use crate::text::is_same_machine;
use crate::text::name::Name;

#[derive(Debug, Clone, PartialEq)]
pub(super) enum Suspect<'a> {
    /// OSDs that were removed while they may have had the last copies.
    RemovedOsds(&'a [(OsdId, Option<Name>)]),
    /// Monitors on machines that administrators were working on.
    SilencedMonitors(Vec<&'a Name>),
    /// Monitors that were already down when Ceph last answered.
    MissingMonitors(Vec<&'a Name>),
    AnyMonitor,
    /// The network of the node that runs petanotify.
    OwnNetwork,
    /// The network between the OSDs.
    Network,
    Common(&'a CommonSuspect),
    SlowDisks(&'a [SlowOsd]),
    UnreadableCopies(Vec<&'a ReadError>),
}

/// Returns whether the other nodes may only seem to be down, because this node has lost its
/// network.
pub(crate) fn may_be_isolated(cluster: &Cluster) -> bool {
    cluster.machines.leaderless.is_some() && may_have_lost_network(cluster)
}

/// Returns whether this node may have lost its network. The signs are that it reaches no monitor,
/// or that neither Ceph nor a leader of Consul answers.
pub(crate) fn may_have_lost_network(cluster: &Cluster) -> bool {
    match cluster.assessment().pool_access() {
        ClientAccess::NoMonitor => true,
        // Only a monitor can have said that there is no manager.
        ClientAccess::Unknown => {
            cluster.machines.leaderless.is_some() && !cluster.situation().has_no_manager()
        }
        _ => false,
    }
}

/// Returns no suspect unless this node may be cut off from Ceph's monitors.
pub(super) fn of_silent_monitors(cluster: &Cluster) -> Vec<Suspect<'_>> {
    if !may_have_lost_network(cluster) {
        return Vec::new();
    }
    let (topology, silenced) = (&cluster.machines.topology, &cluster.clues.silenced_monitors);
    // Nodes that are down have their own step, unless they are silenced. Other machines need one here.
    let mut dead = cluster.situation().monitors_on_dead_machines();
    dead.retain(|it| cluster.situation().failed_nodes_of(it).next().is_some());
    let missing = topology.monitors_down.keys();
    let missing: Vec<&Name> = missing
        .filter(|it| !silenced.contains(it) && !dead.contains(it))
        .collect();
    let gone: BTreeSet<&Name> = silenced
        .iter()
        .chain(missing.iter().chain(&dead).copied())
        .collect();
    let has_no_majority =
        !gone.is_empty() && !cluster.situation().monitors().survives_loss_of(gone.len());
    let reaches_others = cluster.is_current(CheckName::Nodes)
        && cluster.machines.leaderless.is_none()
        && topology.nodes_up.len() > 1;
    let mut ranked = Vec::new();
    ranked.extend(
        (!silenced.is_empty()).then(|| Suspect::SilencedMonitors(silenced.iter().collect())),
    );
    ranked.extend((!missing.is_empty()).then_some(Suspect::MissingMonitors(missing)));
    let is_unplanned = dead.iter().any(|it| !silenced.contains(it));
    // If a monitor was already away, the failure of one more is likelier than a cut cable here.
    let was_complete = silenced.is_empty() && topology.monitors_down.is_empty();
    let is_explained = has_no_majority && !(is_unplanned && was_complete);
    if may_be_isolated(cluster) && !is_explained {
        ranked.insert(0, Suspect::OwnNetwork);
        ranked.push(Suspect::AnyMonitor);
    } else if has_no_majority {
        ranked.extend(is_unplanned.then_some(Suspect::AnyMonitor));
        ranked.extend((is_unplanned && may_be_isolated(cluster)).then_some(Suspect::OwnNetwork));
    } else if !silenced.is_empty() {
        // The maintenance is not enough to explain it, and need not end if the new failure is mended.
        ranked.push(Suspect::AnyMonitor);
        ranked.rotate_left(1);
        ranked.push(Suspect::OwnNetwork);
    } else if reaches_others {
        ranked.extend([Suspect::AnyMonitor, Suspect::OwnNetwork]);
    } else {
        ranked.extend([Suspect::OwnNetwork, Suspect::AnyMonitor]);
    }
    ranked
}

/// Returns what the symptoms have in common, unless slow requests are the only one.
pub(super) fn of_symptoms(cluster: &Cluster) -> Option<Suspect<'_>> {
    let common = cluster.clues.suspect.as_ref()?;
    match (common.sign, common.osd) {
        (Sign::SlowRequests, _) => None,
        (Sign::SlowWrites, Some(_)) => cluster.diagnosis.slowest.as_deref().map(Suspect::SlowDisks),
        _ => Some(Suspect::Common(common)),
    }
}

/// Without a common suspect, returns that of each kind of symptom.
pub(super) fn of_slow_requests(cluster: &Cluster) -> Vec<Suspect<'_>> {
    if let Some(common) = of_symptoms(cluster) {
        return vec![common];
    }
    let mut warnings = cluster.warnings.explanatory.keys();
    let network = warnings
        .any(|it| codes::prescribes(it, CodeStep::SlowNetwork))
        .then_some(Suspect::Network);
    let disks = cluster.diagnosis.slowest.as_deref().map(Suspect::SlowDisks);
    network
        .into_iter()
        .chain(
            cluster
                .clues
                .suspect
                .as_ref()
                .map(Suspect::Common)
                .or(disks),
        )
        .collect()
}

/// Returns the host whose network explains that one of these OSDs is down. No network ends a process,
/// and a host whose monitor is down too may be off.
pub(super) fn of_osds<'a>(clues: &'a Clues, osds: &[ProblemRef<'_>]) -> Option<&'a CommonSuspect> {
    let suspect = clues
        .suspect
        .as_ref()
        .filter(|it| it.is_network_of_host())?;
    osds.iter()
        .any(|(_, it)| {
            it.detail.host() == Some(&suspect.host.0)
                && it.cause.effective_stop() != Some(Stop::Ended)
                && it.lost_monitor.is_none()
        })
        .then_some(suspect)
}

/// Returns whether no pool needs the OSDs of this host that are down, and no other host has failed.
pub(super) fn can_do_without(cluster: &Cluster, host: &Name) -> bool {
    let (assessment, mut down) = (cluster.assessment(), cluster.active(Category::Osds));
    let pools = &assessment.consequences.pools;
    let has_enough = pools
        .worst
        .as_ref()
        .is_some_and(|it| it.spare_for_clients().is_some())
        || assessment.are_clients_served() == Some(true);
    has_enough
        && pools.awaited.is_empty()
        && down.all(|(_, it)| it.detail.host() == Some(&host.0) || it.is_background())
}

impl Suspect<'_> {
    /// Returns whether each damaged placement group has a copy that could not be read. Other damage
    /// must be looked at before a repair, which may prefer the wrong copy.
    pub(super) fn explains_all(&self, finding: &Finding) -> bool {
        let Suspect::UnreadableCopies(errors) = self else {
            return false;
        };
        let groups = damaged_groups(finding);
        !groups.is_empty()
            && groups
                .iter()
                .all(|group| errors.iter().any(|it| *it.group == **group))
    }
}

fn damaged_groups(finding: &Finding) -> Vec<&str> {
    finding
        .details
        .iter()
        .filter_map(|it| details::placement_group(it))
        .collect()
}

pub(super) fn of_damage<'a>(clues: &'a Clues, finding: &Finding) -> Option<Suspect<'a>> {
    let groups = damaged_groups(finding);
    let errors = clues.read_errors.iter();
    let errors: Vec<&ReadError> = errors
        .filter(|it| groups.is_empty() || groups.contains(&&*it.group))
        .collect();
    (!errors.is_empty()).then_some(Suspect::UnreadableCopies(errors))
}

pub(super) fn of_stranded_data(clues: &Clues) -> Option<Suspect<'_>> {
    let stranded = &clues.stranded;
    stranded
        .waits_for_removed_osds()
        .then_some(Suspect::RemovedOsds(&stranded.removed))
}

pub(super) fn unsilenced_monitors(cluster: &Cluster) -> Vec<Name> {
    cluster
        .machines
        .topology
        .monitors
        .difference(&cluster.clues.silenced_monitors)
        .cloned()
        .collect()
}

/// Returns the monitors that have gone down together with these machines, or with all their OSDs.
pub(super) fn monitors_lost_with(cluster: &Cluster, machines: &[&Name]) -> Vec<Name> {
    let monitors = cluster.situation().monitors_on_dead_machines().into_iter();
    monitors
        .filter(|monitor| machines.iter().any(|it| is_same_machine(&it.0, &monitor.0)))
        .cloned()
        .collect()
}

/// Returns each OSD once, with its host.
pub(super) fn osds_with_read_errors(errors: &[&ReadError]) -> Vec<(OsdId, Option<Name>)> {
    let osds: BTreeSet<_> = errors.iter().map(|it| (it.osd, it.host.clone())).collect();
    Vec::from_iter(osds)
}

/// Returns a pool that only its own `min_size` blocks, because no OSD is missing.
pub(super) fn pool_below_min_size(cluster: &Cluster) -> Option<&PoolMargin> {
    let found = &cluster.assessment().consequences;
    found
        .pools
        .below_min_size
        .as_ref()
        .filter(|_| are_all_osds_up(cluster) && !found.is_data_stranded())
}

pub(super) fn are_all_osds_up(cluster: &Cluster) -> bool {
    cluster
        .assessment()
        .figures
        .is_some_and(|it| it.awaited_osds == 0)
        && cluster.situation().startable_osds().is_empty()
}
