//! The steps for what Ceph, a disk or PetaSAN reports. The table of health codes names a step for
//! each code, and the rules here refine it by what else is known.

use super::list::{Context, StepList};
use super::{daemons, repair, suspects};
use crate::config::CheckName;
use crate::facts::{Flag, OsdId, StartFailure};
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::work::Work;
use crate::monitor::codes::details::Names;
use crate::monitor::codes::{CodeStep, leading_number, subjects};
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::finding::Finding;
use crate::monitor::{Category, codes};
use crate::text::name::Name;
use crate::triage::action::{Action, Consent, FaultyDisks, Step};
use crate::triage::groups::CauseGroup;
use crate::triage::services::{hosts_to_power_on, may_start_daemons_on};
use crate::triage::shell;
use crate::triage::shell::{Command, PoolSetting, Word};
use crate::triage::suspects::{
    Suspect, are_all_osds_up, of_damage, of_slow_requests, of_stranded_data, of_symptoms,
    osds_with_read_errors, pool_below_min_size,
};

pub(super) fn add_steps(
    context: Context<'_>,
    fault: &CauseGroup<'_>,
    finding: &Finding,
    steps: &mut StepList,
) {
    let prescribed = fault.row().and_then(|row| row.step);
    if prescribed.is_some_and(|it| is_needless(context.cluster, it, finding)) {
        return;
    }
    steps.extend(
        hosts_to_power_on(context.outline, fault)
            .map(|hosts| Action::PowerOn(hosts, Consent::CallNow)),
    );
    if let Some((osd, crash)) = finding.disk_error.as_deref() {
        return steps.push(Action::CheckDisks(FaultyDisks {
            osds: vec![*osd],
            count: 1,
            role: crash.disk_error.unwrap_or_default(),
            host: None,
            may_hold_last_copy: false,
        }));
    }
    if let Some(node) = fault.entity.service_node() {
        steps.push(Action::ReadServiceLog(node.clone()).quoting(Command::ServiceLog));
        if finding.start_failure == Some(StartFailure::CredentialUnderSelinux) {
            steps.push(Action::RestoreLabels(node).quoting(Command::RestoreLabels));
        }
        return;
    }
    let mut failed = finding.failed_daemons();
    failed.retain(|it| may_start_daemons_on(&context.cluster.work, it.host));
    match (fault.entity, prescribed) {
        _ if !failed.is_empty() => {
            let starts = shell::start_failed_daemons(&failed);
            steps.push(Action::StartFailedDaemons(failed.len()).running(starts));
        }
        (Entity::Gateways(kind), _) => match kind.protocol() {
            Some(protocol) => super::probed::add_steps(context, protocol, steps),
            None => daemons::add_steps_for_gateways(context, *kind, steps),
        },
        (Entity::Disk(_), _) => {
            let osds = finding.disk_osds.clone();
            let command = Command::ok_to_stop(&osds);
            steps.push(Action::ReplaceFailingDisk(osds).quoting(command));
        }
        (Entity::Job(_), _) => steps.push(Action::RerunReplicationJob),
        (Entity::Contact(_) | Entity::OwnFault(_), _) => {
            if fault.entity.is_client_secret() {
                steps.push(Action::RenewClientSecret);
            }
            steps.push(check_configuration(context));
        }
        (Entity::Health(code), Some(CodeStep::CrushRule)) => {
            steps.push(CodeStep::CrushRule);
            steps.extend(
                context
                    .cluster
                    .space
                    .unplaced
                    .with_code(&code.0)
                    .first()
                    .map(|it| change_rule(&it.name)),
            );
        }
        (_, Some(step)) => add_refined(context, step, finding, steps),
        (_, None) => steps.push(Action::ReadHealthDetail.quoting(Command::HealthDetail)),
    }
}

pub(super) fn check_configuration(context: Context<'_>) -> Step {
    Action::CheckConfiguration(context.own_node.into()).quoting(Command::CheckConfiguration)
}

/// Returns whether a step cannot help, or other steps do the same better.
fn is_needless(cluster: &Cluster, step: CodeStep, finding: &Finding) -> bool {
    match step {
        // No metadata server takes a rank that is marked as damaged.
        CodeStep::StartMds | CodeStep::FsDegraded => {
            cluster.active(Category::Health).any(|(entity, problem)| {
                let check = entity.health_code().zip(problem.detail.finding());
                check.is_some_and(|(code, it)| codes::has_damaged_rank(code, &it.check))
            })
        }
        CodeStep::Crashes => are_crashes_explained(cluster, finding),
        CodeStep::NotRestored => repair::has_own_steps(cluster),
        _ => false,
    }
}

/// Returns whether all crashes are those of OSDs that are down, and have a step of their own.
fn are_crashes_explained(cluster: &Cluster, finding: &Finding) -> bool {
    let reported = cluster
        .active(Category::Osds)
        .filter(|(_, it)| it.is_announced() && !it.is_acknowledged());
    let explained: usize = reported.filter_map(|(_, it)| it.cause.equal_crashes).sum();
    leading_number(&finding.check.summary).is_some_and(|it| explained > 0 && it <= explained as u64)
}

fn add_refined(context: Context<'_>, step: CodeStep, finding: &Finding, steps: &mut StepList) {
    let cluster = context.cluster;
    let plain = || as_prescribed(context, step, finding);
    match step {
        CodeStep::StartMonitor => steps.push(daemons::start_monitors(context)),
        CodeStep::StartMds => {
            if daemons::open_file_systems(cluster, finding, steps) {
                return daemons::start_metadata_servers_if_none(context, finding, steps);
            }
            steps.push(daemons::start_metadata_servers(context, finding));
            if !finding.laggy_servers.is_empty() {
                steps.push(Action::CheckLaggyMetadataServer.quoting(Command::MetadataServerStatus));
            }
        }
        CodeStep::FsDegraded => {
            daemons::add_steps_for_degraded_file_system(context, finding, steps)
        }
        CodeStep::FsReadOnly => {
            let log = context
                .platform
                .metadata_server_log(&Names::read(&finding.details));
            steps.extend(plain().into_iter().map(|it| it.action.quoting(log.clone())));
            steps.push(daemons::restart_metadata_server(context, finding));
        }
        CodeStep::MdsRequests => {
            let clients: Vec<Name> = cluster
                .diagnosis
                .late_clients()
                .into_iter()
                .map(Name::from)
                .collect();
            steps.extend((!clients.is_empty()).then_some(Action::CheckLateClients(clients)));
            steps.extend(plain());
        }
        CodeStep::SlowOsds => {
            steps.extend(
                of_slow_requests(cluster)
                    .iter()
                    .map(|it| suspects::step(context, it)),
            );
            if cluster.diagnosis.slowest.is_none() && of_symptoms(cluster).is_none() {
                steps.extend(plain());
            }
        }
        CodeStep::SlowNetwork => steps.push(suspects::step(
            context,
            &of_symptoms(cluster).unwrap_or(Suspect::Network),
        )),
        CodeStep::Unpause => {
            steps.extend(plain());
            steps.extend(unset_other_flags(&cluster.work));
        }
        // Ceph's "all OSDs are running" counts only those that are up.
        CodeStep::RequireOsdRelease
            if !cluster.is_current(CheckName::Osds)
                || cluster.active(Category::Osds).next().is_some() =>
        {
            steps.push(Action::CheckOsdsBeforeUpgradeEnds.quoting(Command::OsdsDown))
        }
        CodeStep::CheckDisk if finding.few_osds().len() > 1 => {
            steps.extend(
                finding
                    .few_osds()
                    .into_iter()
                    .map(|osd| Step::of_code(step, Names::read(&[osd.to_string()]))),
            );
        }
        CodeStep::Repair => add_steps_for_damage(context, finding, steps),
        CodeStep::MissingOsds if are_all_osds_up(cluster) => {
            add_steps_for_blocked_groups(context, finding, steps)
        }
        _ => steps.extend(plain()),
    }
}

/// Returns a step with the names from the health check filled in. If the step needs a placement
/// group and none is known, a step that finds one comes first.
fn as_prescribed(context: Context<'_>, step: CodeStep, finding: &Finding) -> Vec<Step> {
    let step = context.platform.adapt(step);
    let mut names = Names::read(
        &[
            finding.details.clone(),
            subjects::names(&finding.check.summary),
        ]
        .concat(),
    );
    let servers: Vec<&str> = context
        .cluster
        .machines
        .topology
        .daemons_of("mds")
        .map(|(id, _)| id)
        .collect();
    let any_server = match servers[..] {
        [only] => Some(only),
        // `ceph tell` takes a star for all of them.
        _ => matches!(step, CodeStep::MdsRequests | CodeStep::MetadataDamage).then_some("*"),
    };
    names.metadata_server = names.metadata_server.or(any_server.map(str::to_owned));
    let is_group_known = names.group.is_some();
    let cannot_be_asked = names.is_stale
        && !names.acting.is_empty()
        && matches!(step, CodeStep::MissingOsds | CodeStep::QueryGroups);
    let step = Step::of_code(
        if cannot_be_asked {
            CodeStep::StaleGroup
        } else {
            step
        },
        names,
    );
    if is_group_known || !step.quoted.iter().any(Command::names_placement_group) {
        return vec![step];
    }
    vec![Action::FindGroups.quoting(Command::HealthDetail), step]
}

fn add_steps_for_damage(context: Context<'_>, finding: &Finding, steps: &mut StepList) {
    let suspect = of_damage(&context.cluster.clues, finding);
    steps.extend(suspect.iter().map(|it| suspects::step(context, it)));
    if let Some(Suspect::UnreadableCopies(errors)) = &suspect {
        let osds: Vec<OsdId> = osds_with_read_errors(errors)
            .into_iter()
            .map(|(osd, _)| osd)
            .collect();
        let command = Command::ok_to_stop(osds.first().copied().as_slice());
        // The disk still serves copies, which may be the last ones while another OSD is down.
        steps.defer([Action::ReplaceUnreadableDisks(osds).quoting(command)]);
    }
    let repair: &[CodeStep] = if suspect.is_some_and(|it| it.explains_all(finding)) {
        &[CodeStep::RewriteCopy]
    } else {
        &[CodeStep::Repair, CodeStep::RepairCopy]
    };
    steps.extend(
        repair
            .iter()
            .flat_map(|it| as_prescribed(context, *it, finding)),
    );
}

/// Adds the steps for placement groups that are blocked although all OSDs are up.
fn add_steps_for_blocked_groups(context: Context<'_>, finding: &Finding, steps: &mut StepList) {
    let cluster = context.cluster;
    if let Some(suspect) = of_stranded_data(&cluster.clues) {
        steps.push(suspects::step(context, &suspect));
    } else if cluster.assessment().consequences.is_data_stranded() {
        steps.extend(as_prescribed(context, CodeStep::QueryGroups, finding));
    } else if let Some(margin) = pool_below_min_size(cluster) {
        let set = |it| {
            [Command::SetPool(
                (&margin.pool).into(),
                PoolSetting::MinSize,
                Word::new(it),
            )]
        };
        steps.push(Action::LowerMinSize(margin.pool.clone()).running(set(margin.left)));
        steps.defer([Action::RestoreMinSize(margin.pool.clone()).running(set(margin.min_size))]);
    } else if let Some(suspect) = of_symptoms(cluster) {
        steps.push(suspects::step(context, &suspect));
    } else {
        steps.push(Action::CheckNetworkThenManager.quoting(Command::BlockingOsds));
    }
}

/// Ceph's manual sets further flags with a pause. With `nodown`, clients wait for a dead OSD.
fn unset_other_flags(work: &Work) -> Option<Step> {
    let others = work
        .maintenance
        .flags
        .iter()
        .filter(|it| ![Flag::Pauserd, Flag::Pausewr].contains(it));
    let commands: Vec<Command> = others.copied().map(Command::unset).collect();
    (!commands.is_empty()).then(|| Action::UnsetOtherFlags.running(commands))
}

fn change_rule(pool: &Name) -> Step {
    Action::ChangeRule(pool.clone()).running([
        Command::CrushRules,
        Command::SetPool(pool.into(), PoolSetting::CrushRule, Word::new("RULE")),
    ])
}
