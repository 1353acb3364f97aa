//! Plans the section "First" of an alert: a step for everything that is broken, beginning with the
//! one that brings clients back. This file has the order; the rules for each kind of fault are in
//! the modules below.

mod consul;
mod daemons;
mod findings;
mod list;
mod machines;
mod osds;
mod probed;
mod repair;
mod space;
mod suspects;

use self::list::{Context, StepList};
use super::action::{Action, Step};
use super::agenda::{Item, Purpose};
use super::evidence::explanatory_warnings;
use super::groups::Kind;
use super::maintenance_mode::AffectedHosts;
use super::outline::Outline;
use super::reader::Watcher;
use super::shell::{Command, Needs, Platform, Word};
use super::suspects::{Suspect, may_have_lost_network, of_silent_monitors, of_stranded_data};
use crate::config::CheckName;
use crate::facts::{CheckError, CheckErrorKind, Stop};
use crate::monitor::Category;
use crate::monitor::codes::CodeStep;
use crate::monitor::harm::{HarmKind, Urgency};
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::osd_cause::DownReason;
use crate::notify::compare::diff::ProblemRef;

pub(super) fn plan(outline: &Outline<'_>, watcher: Watcher<'_>) -> Vec<Step> {
    let cluster = outline.cluster;
    let context = Context {
        outline,
        cluster,
        platform: Platform::of(cluster, watcher),
        own_node: watcher.node,
    };
    let items = &outline.agenda.items;
    let (pressing, can_wait) =
        items.split_at(items.partition_point(|it| it.purpose < Purpose::CanWait));
    let mut steps = StepList::default();

    // Bring back what has failed.
    add_pressing_faults(context, pressing, &mut steps);
    steps.extend(of_stranded_data(&cluster.clues).map(|it| suspects::step(context, &it)));
    steps.extend(probed::check_hosts_after_boot(cluster, &steps));
    if !outline.is_all_clear() && cluster.situation().has_no_manager() {
        steps.insert_before_need_of(Needs::Manager, daemons::start_manager(context));
    }
    steps.extend(osds::check_disks(
        cluster,
        &osds_without_step(outline, pressing),
    ));
    steps.extend(osds::check_disks(
        cluster,
        &outline.osds_back_after_disk_errors(),
    ));

    // Let Ceph recover, and then clean up.
    repair::add_steps(cluster, &mut steps);
    steps.append_deferred();
    steps.extend(read_crash_reports(outline));
    for item in can_wait {
        add_fault(context, item, &mut steps);
    }
    steps.append_deferred();

    let needs_action = outline.urgency() == Urgency::Now
        || outline.assessment().urgency_from(outline.reader.topic) > Urgency::No;
    if steps.is_empty()
        && needs_action
        && !outline.reader.gets_all_clear_beside_known_alert(cluster)
    {
        steps.push(Action::ReadHealthDetail.quoting(Command::HealthDetail));
    }
    if may_have_lost_network(cluster) {
        steps.remove_those_that_need(Needs::Monitors);
        // An earlier step starts these monitors, because the exit needs a quorum.
        let monitors = cluster.machines.topology.monitors.iter();
        let hosts = monitors.filter_map(|it| cluster.work.maintenance_mode.host_of(&it.0));
        steps.extend(hosts.map(|it| machines::exit_maintenance_mode(context, it)));
    } else if cluster.assessment().has_harm(HarmKind::LastMonitor) && !outline.is_all_clear() {
        steps.push(daemons::keep_monitors_up(cluster));
    }
    if !cluster.services.iscsi.running.is_empty() {
        steps.stagger_starts();
    }
    let planned = steps.finish().into_iter();
    planned
        .map(|step| step.with_config(watcher.config_file))
        .collect()
}

fn add_pressing_faults(context: Context<'_>, items: &[Item<'_>], steps: &mut StepList) {
    let Context {
        outline, cluster, ..
    } = context;
    let ranked = if outline.is_all_clear() {
        Vec::new()
    } else {
        of_silent_monitors(cluster)
    };
    // The failed check has the step for `AnyMonitor`. The other suspects come before and after it.
    let mut parts = ranked.split(|it| *it == Suspect::AnyMonitor);
    let (likely, unlikely) = (
        parts.next().unwrap_or_default(),
        parts.next().unwrap_or_default(),
    );
    let (for_quorum, others) =
        items.split_at(items.partition_point(|it| it.purpose == Purpose::RegainQuorum));
    let (before, after) = if for_quorum.is_empty() {
        (others, for_quorum)
    } else {
        (for_quorum, others)
    };

    steps.extend(likely.iter().map(|it| suspects::step(context, it)));
    if !outline.is_all_clear() && cluster.is_active(&Entity::Check(CheckName::Health)) {
        steps.push(Action::AskCeph.quoting(Command::Status));
    }
    add_by_purpose(context, before, steps);
    steps.extend(unlikely.iter().map(|it| suspects::step(context, it)));
    add_by_purpose(context, after, steps);
}

fn add_by_purpose(context: Context<'_>, items: &[Item<'_>], steps: &mut StepList) {
    for alike in items.chunk_by(|one, other| one.purpose == other.purpose) {
        for item in alike {
            add_fault(context, item, steps);
        }
        steps.append_follow_ups();
    }
}

fn add_fault(context: Context<'_>, item: &Item<'_>, steps: &mut StepList) {
    let AffectedHosts {
        hosts,
        is_sole_cause,
    } = AffectedHosts::of(context.cluster, &item.cause);
    if !is_sole_cause {
        add_by_kind(context, item, steps);
    }
    steps.extend(
        hosts
            .iter()
            .map(|it| machines::exit_maintenance_mode(context, it)),
    );
}

fn add_by_kind(context: Context<'_>, item: &Item<'_>, steps: &mut StepList) {
    let fault = &item.cause;
    match fault.kind() {
        Kind::Nodes => machines::add_steps_for_nodes(context, item, steps),
        Kind::Osds => machines::add_steps_for_osds(context, fault, steps),
        Kind::Space => space::add_steps(context.cluster, fault, steps),
        Kind::Growth(_) => {
            steps.extend(space::stop_writer(&context.cluster.diagnosis, fault.entity))
        }
        Kind::Finding(finding) => findings::add_steps(context, fault, finding, steps),
        Kind::FailedCheck(error) => steps.extend(for_failed_check(context, error)),
        Kind::NoConsulLeader => steps.extend(consul::start_servers(context)),
        Kind::NoConsulWrites(_) => {
            steps.push(Action::CheckConsulLeader.quoting(Command::ConsulPeers))
        }
        Kind::ConsulAgents => steps.extend(consul::start_agents(context, fault)),
        Kind::Iscsi(kind) => steps.extend(consul::serve_iscsi_disks(context, fault, kind)),
    }
}

/// Returns the step against the fault of the cluster that keeps a check from running, or else the
/// step that finds petanotify's own fault.
fn for_failed_check(context: Context<'_>, error: &CheckError) -> Option<Step> {
    match error.kind() {
        CheckErrorKind::NoMonitor => {
            let ranked = of_silent_monitors(context.cluster);
            let is_unexplained = ranked.is_empty() || ranked.contains(&Suspect::AnyMonitor);
            is_unexplained.then(|| suspects::step(context, &Suspect::AnyMonitor))
        }
        CheckErrorKind::NoManager => Some(daemons::start_manager(context)),
        CheckErrorKind::DeafManager => {
            Some(Action::RestartDeafManager.running(context.platform.restart_manager()))
        }
        // The check of the OSDs has the steps, unless it is off.
        CheckErrorKind::NoOsdUp => context
            .cluster
            .active(Category::Osds)
            .next()
            .is_none()
            .then(|| CodeStep::StartOsds.into()),
        CheckErrorKind::LostKeys(prefix) => {
            Some(Action::CheckConsulKeys.running([Command::ConsulKeys(Word::new(prefix))]))
        }
        CheckErrorKind::Other => Some(findings::check_configuration(context)),
    }
}

/// Without monitors no OSD can start, so the agenda leaves OSDs out. Their disks still need a step.
fn osds_without_step<'a>(outline: &Outline<'a>, pressing: &[Item<'_>]) -> Vec<ProblemRef<'a>> {
    let has_osds = outline
        .agenda
        .items
        .iter()
        .any(|it| it.cause.entity.osd().is_some());
    if has_osds || !outline.cluster.assessment().has_no_monitor() {
        return Vec::new();
    }
    let is_with_node = |osd: &Entity| {
        pressing
            .iter()
            .flat_map(|item| &item.cause.osds)
            .any(|(it, _)| *it == osd)
    };
    let mut osds = outline.active();
    osds.retain(|(osd, it)| it.cause.blames_disk() && !it.is_acknowledged() && !is_with_node(osd));
    osds
}

fn read_crash_reports(outline: &Outline<'_>) -> Option<CodeStep> {
    // Ceph keeps reports for two weeks, so they may be of other failures.
    let is_explained = |(_, osd): ProblemRef<'_>| {
        osd.cause.crash_error.is_some()
            || matches!(
                osd.cause.reason(),
                DownReason::DiskError(_) | DownReason::Stopped(Stop::Orderly)
            )
    };
    let mut osds = outline.cluster.active(Category::Osds).peekable();
    let is_cause_known = (osds.peek().is_some() && osds.all(is_explained))
        || !outline.osds_back_after_disk_errors().is_empty();
    (!is_cause_known
        && explanatory_warnings(outline)
            .iter()
            .any(|it| it.is_of_crashes))
    .then_some(CodeStep::Crashes)
}
