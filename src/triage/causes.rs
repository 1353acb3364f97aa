//! Decides the answers "Cause" and "Also": the most telling thing that is known about each fault.

use std::collections::BTreeSet;

use strum::{IntoStaticStr, VariantNames};

use super::disks::{SuspectDisk, by_reason, shared_disks};
use super::groups::{CauseGroup, Kind, osd_ids};
use super::maintenance_mode::AffectedHosts;
use super::outline::Outline;
use super::reader::Watcher;
use super::services::closed_file_systems;
use super::services::hosts_to_power_on;
use super::silences::SilencedFailure;
use super::suspects::{self, Suspect};
use crate::facts::Closure;
use crate::facts::{CheckError, CheckErrorKind, Domain, GatewayKind, OsdId, Quota, Stop};
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::space::unplaced::UnplacedPool;
use crate::monitor::codes::CodeStep;
use crate::monitor::diagnosis::margins::PoolMargin;
use crate::monitor::diagnosis::symptoms::CommonSuspect;
use crate::monitor::effect::Restriction;
use crate::monitor::harm::HarmLevel;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::filling::Filling;
use crate::monitor::problems::finding::Finding;
use crate::monitor::problems::iscsi_fault::IscsiFault;
use crate::monitor::problems::osd_cause::DownReason;
use crate::monitor::situation::Quorum;
use crate::notify::compare::diff::ProblemRef;
use crate::text::name::Name;

/// The answers name at most this many faults, and count the others.
const MAX_FAULTS: usize = 3;

#[derive(Debug)]
pub(crate) struct Explanation<'a> {
    /// Why no monitor answers. It precedes the faults, because the steps begin with these monitors.
    pub lost_quorum: Option<Culprit<'a>>,
    pub faults: Vec<Fault<'a>>,
    /// The number of further faults.
    pub omitted: usize,
    /// The monitors that went down with their machines, if Ceph now has no spare monitor.
    pub thin_quorum: Option<BTreeSet<Name>>,
    /// Set if the causes show why the mail is as urgent as it is.
    pub gives_the_urgency: bool,
    /// What the answer "Urgent" says if they do not, or if the subject makes them needless.
    pub urgency_note: Option<UrgencyNote>,
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum UrgencyNote {
    /// What follows if the storage fills up further.
    StorageOutlook,
    /// The reason belongs to the other incident, and gets no step in this mail.
    OtherIncident,
}

#[derive(Debug)]
pub(crate) struct Fault<'a> {
    pub group: CauseGroup<'a>,
    pub cause: Cause<'a>,
    /// Set if the mail is about nothing else, so that its subject has the title of this fault.
    pub is_sole: bool,
    /// Set if this is a service whose hosts are all off and have no alert of their own.
    pub lacks_hosts: bool,
}

#[derive(Debug)]
pub(crate) enum Cause<'a> {
    /// The subject or another answer says all that is known.
    Evident,
    /// Nothing is known beyond the title of the fault.
    Title,
    /// The description of the problem includes its cause.
    Description,
    /// What a health check means.
    Meaning(&'a Finding),
    Culprit(Culprit<'a>),
    LastMonitors,
    Silence(SilencedFailure<'a>),
    SilencedOsds,
    /// These hosts are in cephadm's maintenance mode.
    MaintenanceMode(BTreeSet<&'a Name>),
    Nodes(NodesDown<'a>),
    Osds(OsdsDown<'a>),
    SlowOsds,
    BelowMinSize(&'a PoolMargin),
    CrushRule(&'a UnplacedPool),
    /// The symptoms have no OSD or host in common.
    Scattered,
    ClosedFileSystem(Name, Closure),
    NoMetadataServer,
    ReadOnlyMetadataServer,
    Gateways(GatewayKind),
    FullOsds {
        full: ProblemRef<'a>,
        /// The pools whose growth has filled the OSDs.
        writers: Vec<ProblemRef<'a>>,
    },
    BackfillFull,
    NearlyFull,
    PoolNearlyFull(&'a Name),
    Quota(&'a Name, Quota),
    ForgottenIscsiDisks,
    ConsulServers {
        /// The problem that Consul has no leader.
        leader: CauseGroup<'a>,
        servers: Quorum,
        /// Set if the subject names other faults, and so may lack the count of these servers.
        needs_count: bool,
    },
    NoConsulWrites,
    NoMonitor(Culprit<'a>),
    NoManager,
    /// The manager hears of no OSD, and this number of OSDs are silent on their ports, too.
    SilentPorts(usize),
    /// A check fails, probably for a fault of petanotify's own configuration or machine.
    CheckError(&'a CheckError),
}

/// A [`Suspect`] about which there is more to say than its step does.
#[derive(Debug)]
pub(crate) enum Culprit<'a> {
    RemovedOsds(Vec<OsdId>),
    Monitors {
        names: Vec<&'a Name>,
        are_silenced: bool,
        quorum: Quorum,
        shortfall: Shortfall,
    },
    /// The silenced monitors alone do not explain the loss of the quorum.
    OtherMonitors {
        others: Vec<Name>,
        silenced: &'a BTreeSet<Name>,
    },
    /// Either the monitors are down, or this node cannot reach them.
    MonitorsOrNetwork(Name),
    ReadErrors(Vec<(OsdId, Option<Name>)>),
    Common(&'a CommonSuspect),
}

/// Why there is no quorum without certain monitors.
#[derive(Debug, Clone, Copy, IntoStaticStr, VariantNames)]
pub(crate) enum Shortfall {
    #[strum(serialize = "more")]
    OthersFailedToo,
    #[strum(serialize = "both")]
    NeedsBoth,
    #[strum(serialize = "most")]
    NeedsMajority,
}

#[derive(Debug)]
pub(crate) struct NodesDown<'a> {
    /// The racks or other failure domains that consist of exactly these nodes.
    pub domains: Option<Vec<&'a Domain>>,
    pub may_be_isolated: bool,
    /// The number of monitors on these nodes.
    pub monitors: usize,
    pub was_shutdown_clean: bool,
}

#[derive(Debug)]
pub(crate) struct OsdsDown<'a> {
    /// The OSDs with the most telling reason.
    pub osds: Vec<ProblemRef<'a>>,
    pub reason: OsdReason<'a>,
    pub others: Vec<OsdId>,
}

#[derive(Debug)]
pub(crate) enum OsdReason<'a> {
    SharedDisk(SuspectDisk<'a>),
    /// The [`DownReason`] that each of the OSDs has.
    Recorded,
    Unknown,
}

impl<'a> Explanation<'a> {
    pub(super) fn of(outline: &Outline<'a>, watcher: Watcher<'_>) -> Self {
        let Outline {
            cluster,
            agenda,
            reader,
            ..
        } = outline;
        let assessment = outline.assessment();
        let mut named: Vec<_> = agenda.faults.iter().take(MAX_FAULTS).collect();
        // The fault for which the mail is sent is always named.
        if let Some(place @ MAX_FAULTS..) = agenda.faults.iter().position(|it| agenda.is_news(it)) {
            named[MAX_FAULTS - 1] = &agenda.faults[place];
        }
        let silence = SilencedFailure::find(cluster);
        let faults = named.iter().map(|&group| Fault {
            group: group.clone(),
            cause: of_maintenance_mode(cluster, group)
                .or_else(|| of_silenced(group, silence?))
                .unwrap_or_else(|| cause_of(outline, group, watcher)),
            is_sole: agenda.faults.len() == 1 && agenda.is_main(group),
            lacks_hosts: hosts_to_power_on(outline, group).is_some(),
        });
        let urgent = named.iter().find(|it| it.gives_the_urgency(cluster));
        let is_urgent_elsewhere = assessment.urgency_from(reader.topic) < assessment.urgency()
            && named.iter().all(|it| it.entity.topic() == reader.topic);
        let names_monitors = agenda
            .faults
            .iter()
            .any(|it| it.problem.detail.is_of_missing_monitors());
        Explanation {
            lost_quorum: of_lost_quorum(cluster).filter(|_| !named.is_empty()),
            faults: faults.collect(),
            omitted: agenda.faults.len() - named.len(),
            thin_quorum: (assessment.is_quorum_thin() && !names_monitors)
                .then(|| cluster.situation().monitors().missing)
                .filter(|it| !it.is_empty()),
            gives_the_urgency: urgent.is_some() || silence.is_some_and(|it| it.takes_spare_monitor),
            urgency_note: match urgent.map(|it| &it.problem.detail) {
                Some(ProblemDetail::Storage(_)) => Some(UrgencyNote::StorageOutlook),
                _ => is_urgent_elsewhere.then_some(UrgencyNote::OtherIncident),
            },
        }
    }
}

fn of_maintenance_mode<'a>(cluster: &'a Cluster, fault: &CauseGroup<'_>) -> Option<Cause<'a>> {
    let AffectedHosts {
        hosts,
        is_sole_cause,
    } = AffectedHosts::of(cluster, fault);
    is_sole_cause.then_some(Cause::MaintenanceMode(hosts))
}

fn of_silenced<'a>(fault: &CauseGroup<'_>, failure: SilencedFailure<'a>) -> Option<Cause<'a>> {
    if !fault.entity.is_node_or_osd() || !fault.is_silenced() {
        return None;
    }
    let is_named = |(_, problem): &ProblemRef<'_>| {
        problem
            .machine
            .as_ref()
            .is_some_and(|it| failure.silence.scope.names_host(&it.0))
    };
    if failure.outage.is_some() && fault.entities.iter().all(is_named) {
        return Some(Cause::Silence(failure));
    }
    let is_planned = |(entity, osd): &ProblemRef<'_>| entity.osd().is_some() && !osd.is_announced();
    fault
        .entities
        .iter()
        .all(is_planned)
        .then_some(Cause::SilencedOsds)
}

fn cause_of<'a>(outline: &Outline<'a>, fault: &CauseGroup<'a>, watcher: Watcher<'_>) -> Cause<'a> {
    let cluster = outline.cluster;
    match fault.kind() {
        Kind::Nodes => of_nodes(cluster, fault),
        Kind::Osds => of_osds(outline, fault),
        Kind::Space => of_space(outline, fault),
        Kind::Finding(finding) => match fault.entity {
            Entity::Gateways(kind) => Cause::Gateways(*kind),
            _ if fault.is_quoted() => of_health_check(cluster, fault, finding),
            _ => Cause::Description,
        },
        Kind::FailedCheck(error) => match error.kind() {
            CheckErrorKind::NoMonitor => Cause::NoMonitor(
                of_lost_quorum(cluster)
                    .unwrap_or_else(|| Culprit::MonitorsOrNetwork(watcher.node.into())),
            ),
            CheckErrorKind::NoManager => Cause::NoManager,
            CheckErrorKind::Other => Cause::CheckError(error),
            // These errors are long, and the title has their gist.
            CheckErrorKind::DeafManager => {
                match cluster.machines.osd_reports.ports.count_silent() {
                    0 => Cause::Title,
                    number => Cause::SilentPorts(number),
                }
            }
            CheckErrorKind::NoOsdUp | CheckErrorKind::LostKeys(_) => Cause::Title,
        },
        Kind::NoConsulLeader => of_lost_leader(outline, fault),
        // The subject and "Clients" name the disks, so the cause is about Consul.
        Kind::Iscsi(IscsiFault::Leaderless) => {
            let leader = outline
                .agenda
                .items
                .iter()
                .find(|it| *it.cause.entity == Entity::ConsulLeader);
            leader.map_or(Cause::Title, |it| of_lost_leader(outline, &it.cause))
        }
        Kind::Iscsi(IscsiFault::Forgotten) => Cause::ForgottenIscsiDisks,
        Kind::NoConsulWrites(_) => Cause::NoConsulWrites,
        Kind::Growth(_) | Kind::ConsulAgents | Kind::Iscsi(_) => Cause::Description,
    }
}

fn of_nodes<'a>(cluster: &'a Cluster, fault: &CauseGroup<'_>) -> Cause<'a> {
    let nodes = fault.entities.iter().filter_map(|(it, _)| it.node());
    let is_clean =
        |(_, osd): &ProblemRef<'_>| osd.cause.reason() == DownReason::Stopped(Stop::Orderly);
    Cause::Nodes(NodesDown {
        domains: fault.whole_domains(cluster),
        may_be_isolated: suspects::may_be_isolated(cluster),
        monitors: suspects::monitors_lost_with(cluster, &nodes.collect::<Vec<_>>()).len(),
        was_shutdown_clean: !fault.osds.is_empty() && fault.osds.iter().all(is_clean),
    })
}

fn of_osds<'a>(outline: &Outline<'a>, fault: &CauseGroup<'a>) -> Cause<'a> {
    let new: BTreeSet<&Entity> = outline.new.iter().map(|(it, _)| *it).collect();
    let has_news = |osds: &[ProblemRef<'_>]| osds.iter().any(|(it, _)| new.contains(it));
    let most_telling =
        |osds: &[ProblemRef<'a>]| by_reason(osds).into_iter().next().unwrap_or_default();
    let mut candidates = fault.entities.clone();
    // An old failure is not the cause of a new one.
    if has_news(&candidates) && !has_news(&most_telling(&candidates)) {
        candidates.retain(|(it, _)| new.contains(it));
    }
    let of_host: Option<Vec<_>> = candidates
        .iter()
        .map(|it| suspects::of_osds(&outline.cluster.clues, &[*it]))
        .collect();
    if let Some([suspect, ..]) = of_host.as_deref() {
        return Cause::Culprit(Culprit::Common(suspect));
    }
    let with_reason = most_telling(&candidates);
    let has_disk_error = with_reason
        .iter()
        .any(|(_, it)| it.cause.disk_error.is_some());
    let explained = match shared_disks(&candidates).into_iter().next() {
        Some((_, users)) if !has_disk_error => SuspectDisk::among(outline.cluster, &users)
            .into_iter()
            .next()
            .map(|disk| (users, OsdReason::SharedDisk(disk))),
        _ => (!with_reason.is_empty()).then_some((with_reason, OsdReason::Recorded)),
    };
    let (osds, reason) = explained.unwrap_or((candidates, OsdReason::Unknown));
    let named = BTreeSet::from_iter(osd_ids(&osds));
    let mut others = osd_ids(&fault.entities);
    others.retain(|it| !named.contains(it));
    Cause::Osds(OsdsDown {
        osds,
        reason,
        others,
    })
}

fn of_space<'a>(outline: &Outline<'a>, fault: &CauseGroup<'a>) -> Cause<'a> {
    if let Some(full) = fault.full_osds() {
        let mut writers = outline.active();
        writers.retain(|(_, it)| it.detail.filling().is_some_and(Filling::has_stopped_writes));
        return Cause::FullOsds { full, writers };
    }
    let limits_of_ceph = fault
        .entities
        .iter()
        .filter_map(|(_, it)| it.detail.fullness())
        .count();
    match (limits_of_ceph, fault.problem.detail.fullness()) {
        // The subject and the section "Space" say how full the storage is.
        (0, _) => Cause::Evident,
        (1, Some(fullness)) => match (fault.entity, fullness.quota) {
            (Entity::BackfillFull, _) => Cause::BackfillFull,
            (Entity::NearlyFull, _) if !fullness.is_quota => Cause::NearlyFull,
            (Entity::Pool(pool), _) => Cause::PoolNearlyFull(pool),
            (Entity::Quota(pool), Some(quota)) => Cause::Quota(pool, quota),
            _ => Cause::Description,
        },
        _ => Cause::Title,
    }
}

fn of_health_check<'a>(
    cluster: &'a Cluster,
    fault: &CauseGroup<'_>,
    finding: &'a Finding,
) -> Cause<'a> {
    if finding
        .effect
        .is_some_and(|it| it.harm() == HarmLevel::LastMonitor)
    {
        return Cause::LastMonitors;
    }
    if let Some(pool) = cluster
        .space
        .unplaced
        .with_code(&fault.entity.key().0)
        .first()
    {
        return Cause::CrushRule(pool);
    }
    if let Some((name, closure)) = closed_file_systems(cluster, finding).pop() {
        return Cause::ClosedFileSystem(name, closure);
    }
    let is_unexplained = (fault.is_of_pools()
        && suspects::are_all_osds_up(cluster)
        && suspects::pool_below_min_size(cluster).is_none())
        || fault
            .row()
            .is_some_and(|it| it.step == Some(CodeStep::SlowNetwork));
    let suspect = if fault.is_of_pools() || is_unexplained {
        suspects::of_stranded_data(&cluster.clues)
            .filter(|_| fault.is_of_pools())
            .or(suspects::of_symptoms(cluster).filter(|_| is_unexplained))
    } else if fault.is_found_by_scrub() {
        suspects::of_damage(&cluster.clues, finding)
    } else if fault.is_of_slow_requests() {
        suspects::of_slow_requests(cluster).into_iter().next()
    } else {
        None
    };
    if let Some(Suspect::SlowDisks([_, ..])) = suspect {
        return Cause::SlowOsds;
    }
    if let Some(culprit) = suspect.and_then(|it| Culprit::of(cluster, it)) {
        return Cause::Culprit(culprit);
    }
    match fault.restriction() {
        _ if cluster.clues.are_symptoms_scattered
            && (is_unexplained || fault.is_of_slow_requests()) =>
        {
            Cause::Scattered
        }
        Some(Restriction::FileSystemOffline) => Cause::NoMetadataServer,
        Some(Restriction::FileSystemReadOnly) => Cause::ReadOnlyMetadataServer,
        Some(Restriction::Pools) => {
            suspects::pool_below_min_size(cluster).map_or(Cause::Evident, Cause::BelowMinSize)
        }
        _ if finding
            .effect
            .is_some_and(|it| it.traits().is_in_impact_lines) =>
        {
            Cause::Evident
        }
        _ => Cause::Meaning(finding),
    }
}

fn of_lost_leader<'a>(outline: &Outline<'_>, leader: &CauseGroup<'a>) -> Cause<'a> {
    Cause::ConsulServers {
        leader: leader.clone(),
        servers: outline.cluster.situation().consul_servers(),
        needs_count: outline.agenda.faults.len() > 1,
    }
}

fn of_lost_quorum(cluster: &Cluster) -> Option<Culprit<'_>> {
    Culprit::of(
        cluster,
        suspects::of_silent_monitors(cluster).into_iter().next()?,
    )
}

impl<'a> Culprit<'a> {
    fn of(cluster: &'a Cluster, suspect: Suspect<'a>) -> Option<Self> {
        let silenced = &cluster.clues.silenced_monitors;
        let are_silenced = matches!(suspect, Suspect::SilencedMonitors(_));
        Some(match suspect {
            Suspect::RemovedOsds(osds) => {
                Culprit::RemovedOsds(osds.iter().map(|(id, _)| *id).collect())
            }
            Suspect::SilencedMonitors(names) | Suspect::MissingMonitors(names) => {
                let mut quorum = cluster.situation().monitors();
                quorum.missing.extend(names.iter().copied().cloned());
                let shortfall = match quorum.members.len() {
                    _ if quorum.survives_loss_of(quorum.missing.len()) => {
                        Shortfall::OthersFailedToo
                    }
                    2 => Shortfall::NeedsBoth,
                    _ => Shortfall::NeedsMajority,
                };
                Culprit::Monitors {
                    names,
                    are_silenced,
                    quorum,
                    shortfall,
                }
            }
            Suspect::UnreadableCopies(errors) => {
                Culprit::ReadErrors(suspects::osds_with_read_errors(&errors))
            }
            Suspect::Common(common) => Culprit::Common(common),
            Suspect::AnyMonitor if !silenced.is_empty() => Culprit::OtherMonitors {
                others: suspects::unsilenced_monitors(cluster),
                silenced,
            },
            Suspect::AnyMonitor
            | Suspect::OwnNetwork
            | Suspect::Network
            | Suspect::SlowDisks(_) => return None,
        })
    }
}
