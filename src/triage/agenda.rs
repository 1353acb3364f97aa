//! Puts the problems of a mail into the order in which they must be mended. The subject, the
//! answers "Cause" and "Also", and the steps all follow this order.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use jiff::Timestamp;

use super::groups::{CauseGroup, partition_active};
use super::reader::Reader;
use super::stages;
use crate::facts::Deployment;
use crate::monitor::assessment::impact::ClientAccess;
use crate::monitor::assessment::statement::{Clients, Data};
use crate::monitor::cluster::Cluster;
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::harm::{HarmKind, Urgency};
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::filling::Filling;
use crate::monitor::problems::iscsi_fault::IscsiFault;
use crate::monitor::problems::osd_cause::common_crash_error;
use crate::monitor::problems::problem::Problem;
use crate::monitor::problems::topic_state::TopicState;
use crate::monitor::{Category, codes};
use crate::notify::compare::diff::ProblemRef;

/// What the steps against a cause achieve, in the order in which a mail lists them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Purpose {
    /// Without monitors, no daemon starts and no `ceph` command ends.
    RegainQuorum,
    /// A flag or a limit blocks clients, so nothing else helps before it is changed.
    Unblock,
    /// Brings clients back.
    Restore,
    /// Deals with any other reason to get up.
    Avert,
    /// Brings back copies, monitors, the manager or Consul's leader, which other repairs may need.
    Safeguard,
    Repair,
    CanWait,
}

#[derive(Debug, Clone)]
pub(crate) struct Item<'a> {
    pub cause: CauseGroup<'a>,
    pub purpose: Purpose,
    /// Set if the recipient's last mail lacks one of these problems.
    pub is_news: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct Agenda<'a> {
    /// Everything that gets steps.
    pub items: Vec<Item<'a>>,
    /// The causes to name, in the same order. Leaves out those that only follow from another.
    /// Ends with those that get no step.
    pub faults: Vec<CauseGroup<'a>>,
    /// The first news, or else the first fault of the mail's own thread.
    pub main: Option<CauseGroup<'a>>,
}

impl<'a> Agenda<'a> {
    pub(super) fn of(cluster: &'a Cluster, reader: &Reader<'a>) -> Self {
        Agenda::among(cluster, reader, problems_to_mend(cluster, reader))
    }

    pub(super) fn among(
        cluster: &'a Cluster,
        reader: &Reader<'a>,
        problems: Vec<ProblemRef<'a>>,
    ) -> Self {
        let new = reader.new_problems(cluster).into_iter();
        let new: BTreeSet<&Entity> = new.map(|(it, _)| it).collect();
        let items = in_order(cluster, group_for_steps(cluster, problems), &new);

        let (mut own, _) = partition_active(&reader.lasting_problems(cluster));
        own.retain(|(_, it)| !reader.gets_all_clear() && !is_outdated(cluster, it));
        let entities: BTreeSet<&Entity> = own.iter().map(|(it, _)| *it).collect();
        let is_own = |item: &Item<'_>| item.cause.entities.iter().any(|it| entities.contains(it.0));
        // A mail names what it is sent for, and dead nodes, even if no step can help.
        let mut stepless = in_order(cluster, CauseGroup::group(&own), &new);
        stepless.retain(|item| {
            let is_dead_node =
                item.cause.entity.node().is_some() && !item.cause.problem.is_acknowledged();
            (item.is_new_fault() || is_dead_node || !items.iter().any(is_own))
                && !items.iter().any(|it| it.cause.overlaps(&item.cause))
        });

        let all = || items.iter().chain(&stepless);
        let named = || all().filter(|item| !all().any(|it| it.accounts_for(&item.cause, cluster)));
        let main = (named().find(|it| it.is_news))
            .or_else(|| all().find(|it| it.is_new_fault()))
            .or_else(|| named().find(|it| is_own(it)));
        Agenda {
            faults: named().map(|it| it.narrowed_to(&new)).collect(),
            main: main.map(|it| it.narrowed_to(&new)),
            items,
        }
    }

    /// Returns whether the mail is sent for this fault. If no fault is new, that is the main one.
    pub(crate) fn is_news(&self, fault: &CauseGroup<'_>) -> bool {
        let is_new = |cause: &CauseGroup<'_>| {
            self.items
                .iter()
                .any(|it| it.is_news && it.cause.overlaps(cause))
        };
        is_new(fault) || (self.is_main(fault) && !self.faults.iter().any(is_new))
    }

    pub(crate) fn is_main(&self, cause: &CauseGroup<'_>) -> bool {
        self.main.as_ref().is_some_and(|it| it.overlaps(cause))
    }
}

fn in_order<'a>(
    cluster: &Cluster,
    causes: Vec<CauseGroup<'a>>,
    new: &BTreeSet<&Entity>,
) -> Vec<Item<'a>> {
    let mut items: Vec<Item<'a>> = (causes.into_iter())
        .map(|cause| {
            let is_news = cause.entities.iter().any(|(it, _)| new.contains(it));
            Item {
                purpose: Purpose::of(&cause, is_news, cluster),
                cause,
                is_news,
            }
        })
        .collect();
    // The steps for a new failure begin as they would without the old problems.
    let is_old = |it: &Item<'_>| !it.is_news && it.cause.is_background();
    if !items.iter().all(is_old) {
        for old in items.iter_mut().filter(|it| is_old(it)) {
            old.purpose = Purpose::CanWait;
        }
    }
    items.sort_by_cached_key(|it| it.place(cluster));
    items
}

/// Once no monitor answers, Ceph's last count of the missing ones is out of date.
fn is_outdated(cluster: &Cluster, problem: &Problem) -> bool {
    problem.detail.is_of_missing_monitors() && cluster.assessment().has_no_monitor()
}

impl<'a> Item<'a> {
    fn is_new_fault(&self) -> bool {
        self.is_news && !self.cause.is_symptom()
    }

    /// Of several limits of the storage, keeps the new ones. Nodes and OSDs stay together, or the
    /// others would seem to be up again.
    fn narrowed_to(&self, new: &BTreeSet<&Entity>) -> CauseGroup<'a> {
        let may_narrow = self.purpose > Purpose::Restore && !self.cause.entity.is_node_or_osd();
        let problems = self.cause.entities.iter().copied();
        let news: Vec<_> = problems
            .filter(|it| may_narrow && new.contains(it.0))
            .collect();
        CauseGroup::group(&news)
            .pop()
            .unwrap_or_else(|| self.cause.clone())
    }

    fn place(&self, cluster: &Cluster) -> impl Ord + use<> {
        let is_news = self.is_new_fault();
        (
            self.purpose,
            // What failed last has the newest copies.
            Reverse(self.last_awaited_failure()),
            // What the reader knows must not push the news aside. Recent damage may.
            self.purpose >= Purpose::Repair
                && !is_news
                && (self.cause.is_background() || !self.cause.is_of_damage()),
            self.cause.is_silenced(),
            !self.cause.gives_the_urgency(cluster),
            self.purpose == Purpose::Safeguard && self.cause.entity.osd().is_some() && !is_news,
        )
    }

    fn last_awaited_failure(&self) -> Option<Timestamp> {
        let is_awaited = self.cause.entity.is_node_or_osd() && self.purpose <= Purpose::Restore;
        let problems = self.cause.entities.iter().map(|(_, it)| it);
        let startable = problems.filter(|it| is_awaited && !it.cause.blames_disk());
        startable.map(|it| it.last_onset()).max()
    }

    /// Returns whether the words for this item make it needless to name `other`.
    fn accounts_for(&self, other: &CauseGroup<'_>, cluster: &Cluster) -> bool {
        let own = &self.cause;
        if other.is_of_silent_monitors() {
            return own.entity.node().is_some() && self.purpose == Purpose::RegainQuorum;
        }
        match &own.problem.detail {
            ProblemDetail::Node(_) | ProblemDetail::Osd(_) => {
                other.is_explained_by(std::slice::from_ref(own))
                    && !other.has_cause_of_its_own()
                    && !other.has_slow_osds(&cluster.diagnosis)
            }
            ProblemDetail::Iscsi(IscsiFault::Leaderless) => *other.entity == Entity::ConsulLeader,
            detail @ ProblemDetail::Filling(filling) if !filling.has_stopped_writes() => {
                let mut limits = other.entities.iter();
                other.entity.filling_pool().is_none()
                    && other.full_osds().is_none()
                    && limits.all(|(entity, it)| {
                        stages::covers(cluster, (own.entity, detail), (entity, &it.detail))
                    })
            }
            _ => {
                let filling = other.problem.detail.filling();
                own.full_osds().is_some() && filling.is_some_and(Filling::has_stopped_writes)
            }
        }
    }
}

impl Purpose {
    fn of(cause: &CauseGroup<'_>, is_news: bool, cluster: &Cluster) -> Purpose {
        let (assessment, detail) = (cause.assessment(cluster), &cause.problem.detail);
        let is_urgent = assessment.urgency() == Urgency::Now;
        let is_setting = matches!(
            cause.restriction(),
            Some(Restriction::Paused | Restriction::WritesPaused | Restriction::Full)
        );
        let is_full = cause.refuses_writes();
        let averts = cause.gives_the_urgency(cluster)
            || detail
                .finding()
                .is_some_and(|it| it.urgency() == Urgency::Now);
        let safeguards = if cause.entity.is_node_or_osd() {
            let is_missed = !cluster.assessment().data().eq([&Data::Complete])
                || (assessment.has_harm(HarmKind::LastMonitor)
                    && cause.may_have_monitor(&cluster.machines));
            (is_news || is_missed) && !cause.is_silenced()
        } else {
            detail.is_of_missing_monitors()
                || detail.is_of_missing_manager()
                || *cause.entity == Entity::ConsulLeader
        };
        let is_of_quorum = cause.is_of_silent_monitors()
            || (cause.entity.node().is_some() && cause.may_have_monitor(&cluster.machines));
        let is_silent = assessment.has_no_monitor();
        let purposes = [
            (Purpose::RegainQuorum, is_silent && is_of_quorum),
            // Data that nobody can read comes before data that nobody can write.
            (
                Purpose::Unblock,
                is_setting || (is_full && !assessment.are_pools_blocked()),
            ),
            (Purpose::Restore, do_clients_wait_for(cause, cluster)),
            (Purpose::Avert, is_urgent && averts),
            (Purpose::Safeguard, safeguards),
            (Purpose::Repair, !detail.is_side_issue()),
        ];
        let first = purposes.into_iter().find(|(_, applies)| *applies);
        first.map_or(Purpose::CanWait, |(it, _)| it)
    }
}

fn do_clients_wait_for(cause: &CauseGroup<'_>, cluster: &Cluster) -> bool {
    let assessment = cause.assessment(cluster);
    let is_urgent = assessment.urgency() == Urgency::Now;
    let is_to_blame = || {
        is_urgent
            && assessment.are_clients_served() != Some(true)
            && !assessment.clients().eq([&Clients::DamagedData])
            && !cause.is_beside_the_harm(cluster)
    };
    match &cause.problem.detail {
        ProblemDetail::Node(_) => is_to_blame(),
        ProblemDetail::Osd(_) => {
            // Without Consul, only its OSDs show that the host of a service is down.
            let is_service_lost = (assessment.clients())
                .any(|it| matches!(it, Clients::NoGateway { .. } | Clients::FileSystem(_)));
            assessment.are_pools_blocked()
                || assessment.data().any(|it| matches!(it, Data::Unfound(_)))
                || (is_service_lost && is_to_blame())
        }
        ProblemDetail::Health(finding) => {
            let is_of_file_system = cause
                .entity
                .health_code()
                .is_some_and(codes::is_of_file_systems);
            finding.blocks_clients() || (is_of_file_system && cause.is_of_damage())
        }
        ProblemDetail::Iscsi(fault) => fault.is_outage(),
        // Only the manager knows which OSDs are slow, and cephadm starts daemons through it.
        detail if detail.is_of_missing_manager() => {
            let is_needed = assessment.pool_access() == ClientAccess::Waiting
                || (is_urgent && cluster.diagnosis.deployment == Some(Deployment::Cephadm));
            is_needed && cluster.active(Category::Osds).next().is_none()
        }
        ProblemDetail::CheckFailed(_) => {
            cause.is_of_silent_monitors() || ends_iscsi(cluster, cause.entity)
        }
        ProblemDetail::Storage(_) | ProblemDetail::Full(_) => cause.refuses_writes(),
        ProblemDetail::Filling(filling) => filling.urgency == Urgency::Now,
        ProblemDetail::Lost(_) => false,
    }
}

/// Returns whether PetaSAN is about to stop its disks because of this problem.
fn ends_iscsi(cluster: &Cluster, entity: &Entity) -> bool {
    *entity == Entity::ConsulLeader && cluster.assessment().has_harm(HarmKind::IscsiEnding)
}

/// Returns the problems of this mail, and the others that its reader must deal with.
fn problems_to_mend<'a>(cluster: &'a Cluster, reader: &Reader<'a>) -> Vec<ProblemRef<'a>> {
    if reader.gets_all_clear_beside_known_alert(cluster) {
        return Vec::new();
    }
    let is_all_clear = reader.gets_all_clear();
    let (mut problems, _) = partition_active(&reader.lasting_problems(cluster));
    problems.retain(|(_, it)| !it.is_acknowledged() && !is_all_clear);
    let own: BTreeSet<&Entity> = problems.iter().map(|(it, _)| *it).collect();
    let all = cluster.topics.values().flat_map(TopicState::active);
    problems.extend(all.filter(|(entity, it)| {
        !own.contains(entity) && concerns_reader(cluster, reader, entity, it)
    }));
    problems.sort_by_key(|(entity, _)| *entity);
    problems
}

/// Returns whether a problem that the mail does not report needs a step in it. It does if it stops
/// clients, makes the mail urgent, or leaves the answers unknown.
fn concerns_reader(
    cluster: &Cluster,
    reader: &Reader<'_>,
    entity: &Entity,
    problem: &Problem,
) -> bool {
    let (assessment, topic) = (reader.assessment(cluster), reader.topic);
    let is_alert = !reader.gets_all_clear();
    let is_urgent = assessment.urgency() == Urgency::Now;
    let is_open = is_alert && !problem.is_acknowledged() && !problem.is_silenced();
    let is_elsewhere = entity.topic() != topic;
    if entity.is_node_or_osd() {
        let may_give_urgency = is_elsewhere
            && !is_urgent
            && assessment.urgency_from(topic) < assessment.urgency()
            && assessment.urgent_problem().is_none();
        return assessment.are_pools_blocked()
            || (may_give_urgency && is_open && problem.is_announced());
    }
    if problem.detail.is_of_silent_monitors() {
        return is_urgent && is_alert;
    }
    // Checks usually fail together.
    let is_alike = |it: &Entity| it == entity || (it.is_check() && entity.is_check());
    let is_reason = assessment.urgent_problem().is_some_and(is_alike)
        || ends_iscsi(cluster, entity)
        || problem.detail.is_of_missing_manager();
    // Only this problem knows which pool has reached its quota.
    let is_at_quota = match &problem.detail {
        ProblemDetail::Full(it) => it.quota.is_some_and(|quota| quota.percent() >= 100.0),
        _ => false,
    };
    let cannot_wait = || {
        let mut alone = CauseGroup::group(&[(entity, problem)]).into_iter();
        problem.is_announced() && alone.any(|it| Purpose::of(&it, false, cluster) <= Purpose::Avert)
    };
    let is_suppressed =
        problem.is_acknowledged() || assessment.urgency_from(entity.topic()) < Urgency::Now;
    (is_reason && is_open) || (!is_suppressed && is_elsewhere && (is_at_quota || cannot_wait()))
}

/// What brings a node or an OSD back. This order holds unless [`Item::place`] decides.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Remedy {
    CheckDisk,
    Start,
    FixCrash,
    EndMaintenance,
    ExitMaintenanceMode,
}

/// Makes separate faults of nodes or OSDs that are old, or need different remedies.
fn split_by_remedy<'a>(cluster: &Cluster, cause: CauseGroup<'a>) -> Vec<CauseGroup<'a>> {
    if !cause.entity.is_node_or_osd() {
        return vec![cause];
    }
    // While clients wait, any start is worth a try. OSDs that have crashed alike are one fault.
    let are_loops_apart = !cluster.assessment().are_pools_blocked()
        && common_crash_error(cause.entities.iter().map(|(_, it)| &it.cause)).is_none();
    cause.split_by(|it| {
        let machine = it.machine.as_ref().filter(|_| !it.needs_new_disk());
        let remedy = if it.cause.blames_disk() {
            Remedy::CheckDisk
        } else if machine.is_some_and(|name| cluster.work.maintenance_mode.covers(&name.0)) {
            Remedy::ExitMaintenanceMode
        } else if it.is_silenced() {
            Remedy::EndMaintenance
        } else if are_loops_apart && it.cause.equal_crashes.is_some() {
            Remedy::FixCrash
        } else {
            Remedy::Start
        };
        (it.is_background(), remedy)
    })
}

/// Groups these problems, and leaves out those whose steps cannot help.
fn group_for_steps<'a>(
    cluster: &Cluster,
    mut problems: Vec<ProblemRef<'a>>,
) -> Vec<CauseGroup<'a>> {
    problems.retain(|(_, it)| !is_outdated(cluster, it));
    let groups = CauseGroup::group(&problems).into_iter();
    let mut causes: Vec<_> = groups.flat_map(|it| split_by_remedy(cluster, it)).collect();
    // A failure stands for its symptoms, unless these have a better step.
    let is_any_down = causes
        .iter()
        .any(|it| it.entity.is_node_or_osd() && !it.is_background());
    problems.retain(|(_, it)| it.detail.is_symptom());
    let mut symptoms = CauseGroup::group(&problems);
    let are_groups_blocked = symptoms.iter().any(CauseGroup::is_of_pools);
    symptoms.retain(|it| {
        let has_better_step = it.entity.is_check()
            || it.has_slow_osds(&cluster.diagnosis)
            || (it.is_of_pools() && it.row().is_some_and(|row| !row.is_transient));
        (!is_any_down || has_better_step) && !causes.iter().any(|known| known.entity == it.entity)
    });
    causes.extend(symptoms);
    // Requests wait for such groups, however fast the OSDs are.
    if are_groups_blocked && !cluster.diagnosis.has_slow_osds() {
        causes.retain(|it| it.problem.detail.effect() != Some(Effect::Waiting));
    }
    // No OSD can start without the monitors.
    if causes
        .iter()
        .any(|it| it.is_of_silent_monitors() && it.problem.has_lasted())
    {
        causes.retain(|it| it.entity.osd().is_none());
    }
    causes
}
