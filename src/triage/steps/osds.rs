//! The single steps for OSDs that are down: start them, or look at their disks and crashes. Each
//! follows from why the OSDs are down, and none can destroy data.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use jiff::Timestamp;

use super::list::Context;
use crate::facts::{DiskRole, Flag, OsdId, Stop};
use crate::monitor::assessment::statement::Data;
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::machines::Machines;
use crate::monitor::cluster::work::Work;
use crate::monitor::problems::osd_cause::common_crash_error;
use crate::monitor::situation::{HostCondition, OsdHost};
use crate::notify::compare::diff::ProblemRef;
use crate::text::name::Name;
use crate::triage::action::{Action, FaultyDisks, StartCase, Step};
use crate::triage::disks::{by_own_disk, shared_disks};
use crate::triage::groups::osd_ids;
use crate::triage::shell;
use crate::triage::shell::Command;

/// Up to this many machines get a step each. More share one.
const MAX_OWN_STEPS: usize = 2;

/// A step without commands names at most this many OSDs.
const MAX_NAMED: usize = 40;

/// A step, and the latest failure among the OSDs that it may bring back.
pub(super) type Start = (Option<Timestamp>, Step);

/// Returns whether blocked data may wait for one of these OSDs.
pub(super) fn are_awaited(cluster: &Cluster, osds: &[ProblemRef<'_>]) -> bool {
    let awaited = &cluster.assessment().consequences.pools.awaited;
    cluster.assessment().are_pools_blocked()
        && (awaited.is_empty() || osd_ids(osds).iter().any(|it| awaited.contains(it)))
}

pub(super) fn unset_noup(work: &Work, down: &[ProblemRef<'_>]) -> Option<Step> {
    (!down.is_empty() && work.maintenance.flags.contains(&Flag::Noup))
        .then(|| Action::UnsetNoup.quoting(Command::unset(Flag::Noup)))
}

/// Returns the step for those of the OSDs whose disk is to blame.
pub(super) fn check_disks(cluster: &Cluster, osds: &[ProblemRef<'_>]) -> Option<Step> {
    let faulty: Vec<_> = osds
        .iter()
        .copied()
        .filter(|(_, it)| it.cause.blames_disk())
        .collect();
    let own = by_own_disk(faulty.iter().copied())
        .into_iter()
        .filter_map(|group| group.first()?.1.cause.disk_error);
    let shared = shared_disks(&faulty).into_iter().map(|(disk, _)| disk.role);
    let roles: Vec<DiskRole> = own.chain(shared).collect();
    let assessment = cluster.assessment();
    // Ceph may count no missing copies in a placement group that is blocked.
    let has_all_copies = assessment.data().eq([&Data::Complete]) && !assessment.are_pools_blocked();
    let hosts = || faulty.iter().filter_map(|(_, it)| it.machine.as_ref());
    let disks = FaultyDisks {
        osds: osd_ids(&faulty),
        count: roles.len(),
        role: *roles.first()?,
        host: hosts().next().filter(|_| roles.len() == 1).cloned(),
        may_hold_last_copy: assessment.consequences.is_data_stranded()
            || !(assessment.pool_access().seems_fine() || has_all_copies),
    };
    Some(Action::CheckDisks(disks).running(shell::kernel_logs(hosts())))
}

/// An error with which several OSDs have crashed, or one OSD again and again. A start hardly helps.
pub(super) struct RecurringCrash<'a>(Option<&'a str>);

impl<'a> RecurringCrash<'a> {
    pub(super) fn among(osds: &[ProblemRef<'a>]) -> Self {
        let mut looping = osds
            .iter()
            .filter(|(_, it)| it.flap_count().is_some() || it.cause.equal_crashes.is_some());
        let common = common_crash_error(osds.iter().map(|(_, it)| &it.cause));
        RecurringCrash(
            common.or_else(|| looping.find_map(|(_, it)| it.cause.crash_error.as_deref())),
        )
    }

    pub(super) fn has_hit(&self, (_, osd): &ProblemRef<'_>) -> bool {
        self.0.is_some() && osd.cause.crash_error.as_deref() == self.0
    }

    pub(super) fn look_up(&self, context: Context<'_>, osds: &[ProblemRef<'_>]) -> Option<Step> {
        let (entity, problem) = osds.iter().find(|it| self.has_hit(it))?;
        let osd = entity.osd()?;
        Some(
            Action::LookUpCrash(osd)
                .running([context.platform.show_crash(osd, problem.machine.as_ref())]),
        )
    }
}

/// Returns the step for OSDs that have stopped answering although their machines answer.
pub(super) fn watch_hung_osds(hosts: &[OsdHost<'_>]) -> Option<Step> {
    let mut hung: Vec<_> = hosts
        .iter()
        .filter(|it| it.answers)
        .flat_map(|it| &it.osds)
        .copied()
        .collect();
    hung.retain(|(_, it)| it.cause.effective_stop() == Some(Stop::Silent));
    hung.sort_by_key(|(entity, _)| *entity);
    let logs = shell::kernel_logs(hung.iter().filter_map(|(_, it)| it.machine.as_ref()));
    (!hung.is_empty()).then(|| Action::WatchHungOsds(osd_ids(&hung)).running(logs))
}

/// What failed last comes first, because it has the newest copies. OSDs that somebody may have
/// stopped on purpose come last.
pub(super) fn start<'a>(
    context: Context<'a>,
    osds: impl Iterator<Item = ProblemRef<'a>>,
) -> Vec<Start> {
    let mut by_stop: BTreeMap<Option<Stop>, Vec<ProblemRef<'a>>> = BTreeMap::new();
    for osd in osds {
        by_stop
            .entry(osd.1.cause.effective_stop())
            .or_default()
            .push(osd);
    }
    let mut groups: Vec<_> = by_stop
        .into_iter()
        .rev()
        .map(|(stop, alike)| (stop, context.cluster.situation().hosts_of(alike)))
        .collect();
    groups.sort_by_key(|(stop, hosts)| {
        (
            *stop == Some(Stop::Orderly),
            Reverse(hosts.first().and_then(OsdHost::last_failure)),
        )
    });
    let number: usize = groups.iter().map(|(_, hosts)| hosts.len()).sum();
    let hosts_per_step = if number <= MAX_OWN_STEPS { 1 } else { number };
    let mut steps = Vec::new();
    let mut others: Vec<ProblemRef<'a>> = Vec::new();
    for (stop, all_hosts) in &groups {
        for hosts in all_hosts.chunks(hosts_per_step) {
            match start_with_commands(context, hosts, *stop) {
                Some(step) => steps.push((hosts[0].last_failure(), step)),
                None => others.extend(hosts.iter().flat_map(|it| &it.osds)),
            }
        }
    }
    if let Some(latest) = others.iter().map(|(_, it)| it.last_onset()).max() {
        steps.push((Some(latest), start_without_commands(context, others)));
    }
    steps
}

/// Returns `None` unless the commands are certain, and fit into the mail.
fn start_with_commands(
    context: Context<'_>,
    hosts: &[OsdHost<'_>],
    stop: Option<Stop>,
) -> Option<Step> {
    let on: Vec<(Name, Vec<OsdId>)> = hosts
        .iter()
        .map(|it| Some((it.name?.clone(), osd_ids(&it.osds))))
        .collect::<Option<_>>()?;
    let starts = context.platform.start_osds(&on, stop)?;
    let case = start_case(context.cluster, hosts, stop);
    let log = match (&on[..], case) {
        ([(host, osds)], StartCase::Ended) => osds
            .first()
            .and_then(|it| context.platform.log_after_start(*it, host)),
        _ => None,
    };
    Some(Action::StartOsds { on, case }.running(starts).running(log))
}

fn start_case(cluster: &Cluster, hosts: &[OsdHost<'_>], stop: Option<Stop>) -> StartCase {
    let is_awaited = hosts.iter().any(|it| are_awaited(cluster, &it.osds));
    let may_be_off = matches!(hosts, [only] if only.condition == HostCondition::Lost);
    let is_looping = hosts
        .iter()
        .flat_map(|it| &it.osds)
        .all(|(_, it)| it.cause.equal_crashes.is_some());
    match stop {
        Some(Stop::Orderly) => match (may_be_off, is_awaited) {
            (true, true) => StartCase::Off,
            (true, false) => StartCase::OffByPlan,
            (false, true) => StartCase::Needed,
            (false, false) => StartCase::Orderly,
        },
        Some(Stop::Silent) if hosts.iter().all(|it| it.answers) => StartCase::Hangs,
        Some(Stop::Silent) => StartCase::Silent,
        // While clients wait, any start is worth a try.
        Some(Stop::Ended) if is_looping && !cluster.assessment().are_pools_blocked() => {
            StartCase::Looping
        }
        Some(Stop::Ended) => StartCase::Ended,
        None => StartCase::Unknown,
    }
}

fn start_without_commands(context: Context<'_>, mut osds: Vec<ProblemRef<'_>>) -> Step {
    if osds.len() <= MAX_NAMED {
        osds.sort_by_key(|(entity, it)| (Reverse(it.last_onset()), *entity));
        return Action::StartOsdsByHand(osd_ids(&osds)).into();
    }
    // A start of all units restarts no OSD that hangs, and would undo a planned stop.
    let have_ended = osds
        .iter()
        .all(|(_, it)| matches!(it.cause.effective_stop(), None | Some(Stop::Ended)));
    let lines = context.platform.start_all_osds();
    let except = context
        .cluster
        .work
        .maintenance_mode
        .hosts()
        .cloned()
        .collect();
    if have_ended && !lines.is_empty() {
        Action::StartAllOsds { except }
            .quoting(Command::OsdsDown)
            .running(lines)
    } else {
        Action::StartRemainingOsds { except }.quoting(Command::OsdsDown)
    }
}

/// Returns the steps for those OSDs that are dead, but count as up in Ceph.
pub(super) fn correct_map(context: Context<'_>, osds: &[ProblemRef<'_>]) -> Vec<Step> {
    let cluster = context.cluster;
    let dead = osds.iter().filter(|(_, it)| it.cause.is_unresponsive);
    let ids: Vec<OsdId> = dead.filter_map(|(it, _)| it.osd()).collect();
    if ids.is_empty() {
        return Vec::new();
    }
    let has_nodown = cluster.work.maintenance.flags.contains(&Flag::Nodown);
    let lines = shell::mark_down(&ids);
    // Marking the OSDs of a working cluster down, or restarting them, would cause the outage.
    let rule_out_manager = (!cluster.machines.osd_reports.does_any_counter_move()).then(|| {
        let is_missing = cluster.situation().has_no_manager();
        let restart = context.platform.restart_manager().filter(|_| !is_missing);
        Action::RuleOutManager { is_missing }.running(restart)
    });
    rule_out_manager
        .into_iter()
        .chain([Action::MarkDown(ids).running(lines)])
        .chain(has_nodown.then(|| Action::UnsetNodown.quoting(Command::unset(Flag::Nodown))))
        .collect()
}

/// OSDs behind a bad link hold up clients each time they come up.
pub(super) fn keep_stopped(machines: &Machines, host: &Name) -> Action {
    if machines
        .topology
        .hosts
        .get(host)
        .is_some_and(|it| it.up == 0)
    {
        Action::KeepOsdsStopped(host.clone())
    } else {
        Action::StopFlappingOsds(host.clone())
    }
}
