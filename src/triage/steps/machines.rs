//! Arranges the steps for nodes and OSDs that are down, machine by machine. Nobody is told to power
//! a machine on without asking those who may be working on it.

use std::cmp::Reverse;

use super::consul;
use super::list::{Context, StepList};
use super::osds::{self, RecurringCrash, Start};
use super::suspects;
use crate::facts::{DownOsd, Stop};
use crate::monitor::harm::Urgency;
use crate::monitor::situation::{HostCondition, OsdHost};
use crate::notify::compare::diff::ProblemRef;
use crate::text::name::Name;
use crate::triage::action::{Action, Consent, ConsulCase, ExitCase, Step};
use crate::triage::agenda::{Item, Purpose};
use crate::triage::groups::{CauseGroup, osd_ids};
use crate::triage::shell::Command;
use crate::triage::silences::is_under_maintenance;
use crate::triage::suspects::monitors_lost_with;
use crate::triage::suspects::{Suspect, can_do_without, may_have_lost_network, of_osds};

/// If more machines than this fail together, they probably share the cause.
const MAX_UNRELATED: usize = 3;

pub(super) fn add_steps_for_nodes(context: Context<'_>, item: &Item<'_>, steps: &mut StepList) {
    let (cluster, fault) = (context.cluster, &item.cause);
    let consent_for = |(node, problem): &ProblemRef<'_>| {
        if !is_under_maintenance(problem) {
            return Consent::NotNeeded;
        }
        let mut own_osds = fault.osds.clone();
        own_osds.retain(|(_, osd)| osd.machine.as_ref() == node.node());
        let is_needed = item.purpose <= Purpose::Restore
            && (!cluster.assessment().are_pools_blocked() || osds::are_awaited(cluster, &own_osds));
        if is_needed {
            Consent::CallNow
        } else {
            Consent::AskFirst
        }
    };
    // What failed last comes first, because it has the newest copies.
    let mut down = fault.entities.clone();
    down.sort_by_key(|(_, it)| Reverse(it.last_onset()));
    let nodes_with = |consent: Consent| -> Vec<Name> {
        down.iter()
            .filter(|it| consent_for(it) == consent)
            .filter_map(|(it, _)| it.node().cloned())
            .collect()
    };
    let power_on = |consent| {
        Some(nodes_with(consent))
            .filter(|it| !it.is_empty())
            .map(|nodes| Action::PowerOn(nodes, consent))
    };
    // If the OSDs of a node count as up, perhaps only its Consul agent has failed.
    let mut in_doubt = nodes_with(Consent::NotNeeded);
    in_doubt.retain(|it| cluster.situation().machine(it).has_osds_counted_as_up());

    steps.extend(osds::correct_map(context, &fault.osds));
    steps.extend(check_shared_cause(context, fault, down.len()));
    steps.extend(power_on(Consent::NotNeeded));
    steps.extend(consul::start(
        context,
        in_doubt,
        ConsulCase::AgentsIfRunning,
    ));
    steps.extend(power_on(Consent::CallNow));
    steps.extend(power_on(Consent::AskFirst));
    steps.extend(osds::unset_noup(&cluster.work, &fault.osds));
    steps.extend(osds::check_disks(cluster, &fault.osds));
}

pub(super) fn exit_maintenance_mode(context: Context<'_>, host: &Name) -> Step {
    let case = if may_have_lost_network(context.cluster) {
        ExitCase::NoMonitor
    } else if context.outline.urgency() == Urgency::Now {
        ExitCase::Urgent
    } else {
        ExitCase::WhenDone
    };
    Action::ExitMaintenanceMode(host.clone(), case)
        .running([Command::ExitMaintenanceMode(host.into())])
}

pub(super) fn add_steps_for_osds<'a>(
    context: Context<'a>,
    fault: &CauseGroup<'a>,
    steps: &mut StepList,
) {
    let cluster = context.cluster;
    let (destroyed, mut down): (Vec<ProblemRef<'_>>, Vec<_>) = fault
        .entities
        .iter()
        .partition(|(_, it)| it.detail.osd().is_some_and(DownOsd::is_destroyed));
    steps.extend(osds::correct_map(context, &down));
    if let Some(suspect) = of_osds(&cluster.clues, &down) {
        steps.push(suspects::step(context, &Suspect::Common(suspect)));
        if can_do_without(cluster, &suspect.host) {
            steps.push(osds::keep_stopped(&cluster.machines, &suspect.host));
            down.retain(|it| of_osds(&cluster.clues, &[*it]).is_none());
        }
    }
    steps.extend(osds::unset_noup(&cluster.work, &down));
    let check_disks = osds::check_disks(cluster, &down);
    down.retain(|(_, it)| !it.cause.blames_disk());

    let crash = RecurringCrash::among(&down);
    let mut look_up_crash = crash.look_up(context, &down);
    if down.iter().filter(|it| crash.has_hit(it)).count() * 2 > down.len() {
        steps.extend(look_up_crash.take());
    }

    let (lost, running): (Vec<_>, Vec<_>) = cluster
        .situation()
        .hosts_of(down)
        .into_iter()
        .partition(|it| it.condition == HostCondition::Lost);
    let unexplained = unexplained_hosts(&lost, &running, &crash);
    let mut check_shared = check_shared_cause(context, fault, unexplained.len());
    if !lost.is_empty() {
        steps.extend(check_shared.take());
    }
    let check_running = check_running_machines(&unexplained);
    // The step for a machine that runs already names its disks and its network.
    let watch_hung = osds::watch_hung_osds(&running).filter(|_| check_running.is_none());
    let checks = [check_shared, check_running, check_disks]
        .into_iter()
        .flatten();

    // Silent OSDs show that their machine is at fault. Any other machine may run.
    let may_run = |host: &&OsdHost<'_>| {
        (host.osds.iter()).any(|(_, it)| it.cause.effective_stop() != Some(Stop::Silent))
    };
    let hosts = running.iter().chain(lost.iter().filter(may_run));
    let start_monitors = start_monitors_of(context, hosts.filter_map(|it| it.name));
    let mut starts = power_on_hosts(context, lost);
    starts.extend(osds::start(
        context,
        running.iter().flat_map(|it| &it.osds).copied(),
    ));
    // While clients wait, an OSD that can be started helps sooner than the search for a cause.
    if cluster.assessment().are_pools_blocked() && !starts.is_empty() {
        starts.sort_by_key(|(latest, _)| Reverse(*latest));
        steps.extend(starts.into_iter().map(|(_, step)| step));
        steps.extend(start_monitors);
        steps.follow_up(watch_hung.into_iter().chain(checks).chain(look_up_crash));
    } else {
        steps.extend(checks.chain(starts.into_iter().map(|(_, step)| step)));
        steps.extend(start_monitors);
        steps.extend(watch_hung.into_iter().chain(look_up_crash));
    }
    if !destroyed.is_empty() {
        steps.push(Action::ReplaceDestroyedOsds(osd_ids(&destroyed)));
    }
}

/// Returns the hosts that may be at fault themselves. A clean stop, or a crash that several running
/// hosts share, is no such fault.
fn unexplained_hosts<'h, 'a>(
    lost: &'h [OsdHost<'a>],
    running: &'h [OsdHost<'a>],
    crash: &RecurringCrash<'_>,
) -> Vec<&'h OsdHost<'a>> {
    let is_widespread = running
        .iter()
        .filter(|host| host.osds.iter().any(|it| crash.has_hit(it)))
        .count()
        > 1;
    let is_explained = |osd: &ProblemRef<'_>| {
        osd.1.cause.effective_stop() == Some(Stop::Orderly) || (is_widespread && crash.has_hit(osd))
    };
    lost.iter()
        .chain(running)
        .filter(|host| !host.osds.iter().all(is_explained))
        .collect()
}

fn check_running_machines(hosts: &[&OsdHost<'_>]) -> Option<Step> {
    let running = hosts
        .iter()
        .filter(|it| it.condition == HostCondition::RunsWithoutOsds);
    let action = if running.clone().all(|it| it.answers) {
        Action::CheckRunningMachines
    } else {
        Action::CheckSilentMachines
    };
    let names: Vec<Name> = running.filter_map(|it| it.name.cloned()).collect();
    (!names.is_empty()).then(|| action(names).running([Command::KernelLog]))
}

/// Sends the reader to the power supply or switch that this number of failed `machines` share.
fn check_shared_cause(
    context: Context<'_>,
    fault: &CauseGroup<'_>,
    machines: usize,
) -> Option<Step> {
    if machines == 0 {
        return None;
    }
    // A rack is down as a whole even if one of its machines is silenced, or has a faulty disk.
    let all = context
        .outline
        .agenda
        .items
        .iter()
        .flat_map(|it| &it.cause.entities);
    let alike = all.filter(|(it, _)| it.category() == fault.entity.category());
    let whole = CauseGroup {
        entities: alike.copied().collect(),
        ..fault.clone()
    };
    match whole
        .whole_domains(context.cluster)
        .or_else(|| fault.whole_domains(context.cluster))
    {
        Some(domains) => {
            Some(Action::CheckFailureDomains(domains.into_iter().cloned().collect()).into())
        }
        None => (machines > MAX_UNRELATED).then(|| Action::CheckSharedCause.into()),
    }
}

/// Hosts that have failed come before those that somebody may have switched off.
fn power_on_hosts<'a>(context: Context<'a>, lost: Vec<OsdHost<'a>>) -> Vec<Start> {
    let may_be_planned = |(_, osd): &ProblemRef<'_>| {
        osd.cause.effective_stop() == Some(Stop::Orderly) || is_under_maintenance(osd)
    };
    let (planned, failed): (Vec<_>, Vec<_>) = lost
        .into_iter()
        .partition(|host| host.osds.iter().all(may_be_planned));
    let is_awaited = planned
        .iter()
        .any(|host| osds::are_awaited(context.cluster, &host.osds));
    let of_planned = if is_awaited {
        Consent::CallNow
    } else {
        Consent::UnlessPlanned
    };
    let mut starts = Vec::new();
    for (hosts, consent) in [(failed, Consent::NotNeeded), (planned, of_planned)] {
        let Some(latest) = hosts.first() else {
            continue;
        };
        let names = hosts.iter().filter_map(|it| it.name.cloned()).collect();
        starts.push((
            latest.last_failure(),
            Action::PowerOn(names, consent).into(),
        ));
        // If several OSDs of a host have fallen silent, the machine is at fault, and starting them
        // cannot help. If the host has only one, that OSD may merely hang.
        let startable = hosts.iter().flat_map(|host| {
            host.osds.iter().filter(|(_, osd)| {
                host.osds.len() == 1 || osd.cause.effective_stop() != Some(Stop::Silent)
            })
        });
        starts.extend(osds::start(context, startable.copied()));
    }
    starts
}

/// A monitor that fails with all OSDs of its machine has no alert of its own. If the machine runs,
/// starting the OSDs does not bring the monitor back.
fn start_monitors_of<'a>(
    context: Context<'_>,
    machines: impl Iterator<Item = &'a Name>,
) -> Option<Step> {
    let monitors = monitors_lost_with(context.cluster, &machines.collect::<Vec<_>>());
    let lines = context.platform.start_monitors(&monitors);
    (!monitors.is_empty()).then(|| Action::StartMonitors(monitors).running(lines))
}
