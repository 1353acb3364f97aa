//! Asks Ceph and Consul at the same time, so that a pass takes little longer than the slowest
//! answer.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::thread::{self, JoinHandle, ScopedJoinHandle};
use std::time::{Duration, Instant};

use super::calls::call_services;
use super::errands::{self, Errand, Found};
use super::import;
use super::liveness::find_dead_osds;
use super::settle::settle;
use super::time_budget::second_round_budget;
use crate::clients::ceph::{self, Answers, Session, Wanted, evidence, quotas};
use crate::clients::consul::{self, Agent, Members, NodeKeys, iscsi, replication};
use crate::clients::process::join_or_panic;
use crate::config::HaMode;
use crate::config::petasan::{self, FreshImport};
use crate::error::from_anyhow;
use crate::facts::kv::KvEntry;
use crate::facts::{
    CheckError, CheckErrorKind, Evidence, FailedReplication, Iscsi, Membership, Part, Quota,
    Survey, SurveyGap,
};
use crate::monitor::checks::health::replication::REPLICATION;

use crate::monitor::cluster::Cluster;
use crate::monitor::diagnosis::questions::{FirstAnswers, Inquiry};
use crate::monitor::evaluation::{Observations, answered};

use crate::monitor::timing::STARTUP_GRACE;
use crate::runtime::context::Context;
use crate::state::State;

#[derive(Debug, Default)]
pub(crate) struct PassInput {
    pub observed: Observations,
    pub cluster_name: Option<String>,
    pub fsid: Option<String>,
    pub has_library_hung: bool,
    /// PetaSAN's mail settings, or why they can't be read. `None` if petanotify does not need them.
    pub import: Option<Result<FreshImport, String>>,
    /// Set if this pass has looked for risks; `Some(None)` if it got no answers.
    pub survey: Option<Option<Box<Survey>>>,
}

impl PassInput {
    pub(super) fn has_lost_monitors(&self) -> bool {
        let mut errors = self.observed.check_errors();
        errors.any(|it| *it.kind() == CheckErrorKind::NoMonitor)
    }
}

/// Whether a pass may change anything. A dry run looks for no risks, and deletes nothing from
/// Consul.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    Real,
    DryRun,
}

/// The questions to Ceph that are on their way.
pub(crate) struct PendingAnswers {
    session: Arc<Session>,
    answers: JoinHandle<Answers>,
}

impl PendingAnswers {
    /// Waits for the answers, and returns only which cluster has given them.
    pub(crate) fn into_fsid(self, context: &Context) -> Option<String> {
        let answers = self.answers.join().ok()?;
        find_fsid(&self.session, &answers, context.settings.ceph.timeout)
    }
}

/// Returns which cluster has answered. Only the status says that, so it is asked for now if no
/// check has needed it.
fn find_fsid(session: &Session, answers: &Answers, limit: Duration) -> Option<String> {
    if let Some(status) = &answers.status {
        return status.as_ref().ok()?.fsid.clone();
    }
    answers.osd_tree.as_ref()?.as_ref().ok()?;
    let wanted = Wanted {
        status: true,
        ..Wanted::default()
    };
    ceph::ask(session, wanted, limit).status?.ok()?.fsid
}

/// Returns whether this node can ask the monitors, or has no check that needs them.
pub(super) fn reaches_monitors(context: &Context, state: &State) -> bool {
    let settings = &context.settings;
    let needed = Wanted::for_checks(&settings.checks);
    let wanted = Wanted {
        status: needed.status || needed.osd_tree,
        ..Wanted::default()
    };
    let session = context.ceph().after(state.has_library_hung);
    let status = ceph::ask(&session, wanted, settings.ceph.timeout).status;
    let error = status.and_then(Result::err);
    if let Some(error) = &error {
        let log = &context.log;
        log.warning(format_args!("this node does not take the lead: {error:#}"));
    }
    error.is_none()
}

/// Starts to ask Ceph, and returns without waiting for the answers.
pub(crate) fn ask_ceph(context: &Context, state: &State) -> PendingAnswers {
    let settings = &context.settings;
    let wanted = Wanted::for_checks(&settings.checks);
    let limit = settings.ceph.timeout;
    let session = Arc::new(context.ceph().after(state.has_library_hung));
    let shared = Arc::clone(&session);
    let answers = thread::spawn(move || ceph::ask(&shared, wanted, limit));
    PendingAnswers { session, answers }
}

/// Asks Consul, and waits for all answers, including Ceph's. If a question fails, the error takes
/// the place of the answer. `state` contains the results of the last pass, and `begin` is when
/// this one began.
pub(crate) fn observe(
    context: &Context,
    ceph: PendingAnswers,
    state: &State,
    mode: Mode,
    begin: Instant,
) -> PassInput {
    if context.console().is_stderr_a_terminal() {
        context.log.hint("asking Ceph and Consul ...");
    }
    let before = &state.cluster;
    let saved = (mode == Mode::Real).then_some(before);
    let mut seen = ask_consul(context, saved);
    let mut answers = ceph.answers.join().unwrap_or_else(|_| {
        let panicked = "internal error: the thread that asked panicked";
        Answers::all_failed(Wanted::for_checks(&context.settings.checks), panicked)
    });
    let session = &*ceph.session;
    let limit = second_round_budget(begin.elapsed()).min(context.settings.ceph.timeout);
    seen.fsid = find_fsid(session, &answers, limit);
    let left = second_round_budget(begin.elapsed());
    let has_manager = matches!(&answers.status, Some(Ok(status)) if status.usage.mgr_available);
    let observed = &mut seen.observed;
    thread::scope(|scope| {
        let due = match mode {
            Mode::Real => Errand::due(context, state, answered(&answers.health)),
            Mode::DryRun => Errand::of_dry_run(context),
        };
        let time = if has_manager { left } else { Duration::ZERO };
        let errands = (!due.is_empty())
            .then(|| scope.spawn(move || errands::run_all(&due, context, session, state, time)));
        let pools = pools_with_quota(&answers);
        let quotas = (!pools.is_empty())
            .then(|| scope.spawn(move || ask_quotas(context, session, pools, time)));
        let patience = context.settings.ceph.settle_timeout.unwrap_or_default();
        let patience = patience.min(left);
        // While the pass waited, Consul may have missed the node of the OSDs that are down.
        if settle(context, session, before, observed, &mut answers, patience)
            && answered(&observed.nodes).is_some()
            && let Ok(nodes) = context.consul().and_then(|it| ask_nodes(&it, context))
        {
            observed.nodes = Some(Ok(nodes));
        }
        observed.osd_reports = find_dead_osds(
            context,
            session,
            before,
            &mut answers,
            second_round_budget(begin.elapsed()),
        );
        (observed.inquiry, observed.evidence) = inquire(context, session, before, &answers, begin);
        let budget = second_round_budget(begin.elapsed());
        if let Some((calls, errors)) = call_services(context, session, &answers, before, budget) {
            for (_, error) in errors {
                context.log.info(format_args!("{error:#}"));
            }
            observed.calls = Some(calls);
        }
        for found in errands.and_then(|it| it.join().ok()).unwrap_or_default() {
            match found {
                Found::Disks(cursor, disks) => {
                    (observed.smart, observed.disks) = (Some(cursor), disks)
                }
                Found::Risks(mut survey) => {
                    if let Some(survey) = &mut survey {
                        add_consul(
                            survey,
                            observed.nodes.clone(),
                            observed.iscsi.clone(),
                            context,
                        );
                    }
                    seen.survey = Some(survey);
                }
            }
        }
        if let Some(Ok(exact)) = quotas.map(ScopedJoinHandle::join)
            && let Some(Ok(space)) = &mut answers.space
        {
            space.quotas.extend(exact);
        }
    });
    seen.has_library_hung = session.has_library_hung();
    observed.capacity = answers.status.map(|status| {
        let status = status.map_err(check_error)?;
        observed.maintenance = Some(status.maintenance);
        Ok(status.usage)
    });
    observed.osds = answers.osd_tree.map(|tree| tree.map_err(check_error));
    observed.health = answers.health.map(|health| health.map_err(check_error));
    observed.space = answers.space.map(|space| space.map_err(check_error));
    let uptime = Duration::from_millis(context.clock.uptime_ms.unsigned_abs());
    observed.has_just_started = uptime < STARTUP_GRACE;
    seen
}

/// Asks the further questions that the first `answers` raise, if the pass has time left for them.
fn inquire(
    context: &Context,
    session: &Session,
    before: &Cluster,
    answers: &Answers,
    begin: Instant,
) -> (Inquiry, Evidence) {
    let first = FirstAnswers {
        health: answered(&answers.health),
        tree: answered(&answers.osd_tree),
        usage: answered(&answers.status).map(|status| status.usage),
        space: answered(&answers.space),
    };
    let settings = &context.settings;
    let inquiry = Inquiry::plan(first, &settings.checks, before, context.now);
    let limit = evidence::TIME_LIMIT
        .min(settings.ceph.timeout)
        .min(second_round_budget(begin.elapsed()));
    if inquiry.questions.is_empty() || limit.is_zero() {
        return (inquiry, Evidence::default());
    }
    let found = evidence::ask(session, &inquiry.questions, limit, &context.log);
    (inquiry, found)
}

fn pools_with_quota(answers: &Answers) -> Vec<String> {
    let space = answers.space.iter().flatten();
    space.flat_map(|it| it.quotas.keys().cloned()).collect()
}

fn ask_quotas(
    context: &Context,
    session: &Session,
    pools: Vec<String>,
    time: Duration,
) -> BTreeMap<String, Quota> {
    let limit = quotas::TIME_LIMIT
        .min(context.settings.ceph.timeout)
        .min(time);
    quotas::ask(session, pools, limit, &context.log)
}

fn check_error(error: anyhow::Error) -> CheckError {
    let kind = if from_anyhow(&error).are_monitors_silent {
        CheckErrorKind::NoMonitor
    } else {
        CheckErrorKind::Other
    };
    CheckError::new(kind, format!("{error:#}"))
}

fn ask_nodes(agent: &Agent, context: &Context) -> anyhow::Result<Membership> {
    let log = &context.log;
    let keys = agent.nodes(&context.settings.consul.nodes_prefix, log)?;
    Ok(membership(agent, &agent.members(log)?, &keys, context))
}

/// Asks Ceph and Consul how the cluster is built, outside a pass. `limit` is for Ceph.
pub(crate) fn survey_now(
    context: &Context,
    session: &Session,
    limit: Duration,
) -> anyhow::Result<Survey> {
    let settings = &context.settings;
    // The agent of the context has one time limit for the whole command.
    let ask = || {
        let mut consul = settings.consul.clone();
        consul.timeout = consul.timeout.min(limit);
        let agent = Agent::new(&consul)?;
        let nodes = ask_nodes(&agent, context)?;
        let disks = has_petasan_keys(context).then(|| ask_iscsi(&agent, None, context));
        anyhow::Ok((nodes, disks.flatten(), agent.voters(&context.log)))
    };
    thread::scope(|scope| {
        // PetaSAN's clients need Consul even if petanotify's checks do not.
        let has_consul = settings.checks.nodes.is_some()
            || settings.ha.mode == HaMode::Consul
            || context.is_on_petasan();
        let of_consul = has_consul.then(|| scope.spawn(ask));
        let mut survey = errands::survey_ceph(context, session, limit)?;
        match of_consul.map(join_or_panic) {
            Some(Ok((nodes, disks, voters))) => {
                add_consul(&mut survey, Some(Ok(nodes)), disks, context);
                survey.consul_voters = voters;
            }
            Some(Err(error)) => {
                add_consul(&mut survey, Some(Err(check_error(error))), None, context)
            }
            None => {}
        }
        Ok(survey)
    })
}

fn add_consul(
    survey: &mut Survey,
    nodes: Option<Result<Membership, CheckError>>,
    disks: Option<Result<Iscsi, CheckError>>,
    context: &Context,
) {
    let Some(nodes) = nodes else { return };
    let mut note = |part, gap| _ = survey.errors.insert(part, gap);
    let membership = nodes
        .map_err(|it| note(Part::Consul, SurveyGap::Failed(it.into())))
        .ok();
    let disks = has_petasan_keys(context).then(|| match disks {
        Some(listed) => listed.map_err(|it| SurveyGap::UnknownFormat(it.into())),
        None => Err(SurveyGap::Failed(format!(
            "Consul has not listed {}",
            iscsi::DISKS
        ))),
    });
    let iscsi = disks.and_then(|it| it.map_err(|gap| note(Part::Iscsi, gap)).ok());
    (survey.membership, survey.iscsi) = (membership, iscsi);
}

fn has_petasan_keys(context: &Context) -> bool {
    context.settings.consul.nodes_prefix.starts_with("PetaSAN/")
}

fn ask_consul(context: &Context, saved: Option<&Cluster>) -> PassInput {
    let settings = &context.settings;
    let log = &context.log;
    let wants_nodes = settings.checks.nodes.is_some();
    let mut seen = PassInput::default();
    if !settings.uses_consul() {
        return seen;
    }
    let agent = match context.consul().map_err(check_error) {
        Ok(agent) => agent,
        Err(cause) => {
            seen.observed.nodes = wants_nodes.then(|| Err(cause.clone()));
            seen.import = settings.needs_import().then(|| Err(cause.into()));
            return seen;
        }
    };
    // Ask for the nodes that PetaSAN has stored in Consul (`keys`) before the members of the Consul
    // cluster. An agent that has just started answers the first question only when it has found the
    // other nodes. After that, it knows all members.
    let keys = wants_nodes.then(|| agent.nodes(&settings.consul.nodes_prefix, log));
    let is_unnamed = settings.cluster_name.is_none();
    let members = (wants_nodes || is_unnamed).then(|| agent.members(log));
    if is_unnamed && let Some(Ok(members)) = &members {
        seen.cluster_name = ask_cluster_name(&agent, members, context);
    }
    let answer = members
        .zip(keys)
        .map(|(members, keys)| anyhow::Ok(membership(&agent, &members?, &keys?, context)));
    seen.observed.nodes = answer.map(|found| found.map_err(check_error));
    if matches!(&seen.observed.nodes, Some(Ok(nodes)) if nodes.leaderless.is_some()) {
        log.warning(
            "Consul has no leader (too few servers are alive): the list of nodes is the last one this agent knows, \
             and may be stale; look with: consul members",
        );
    }
    if has_petasan_keys(context) {
        if let Some(Ok(_)) = &seen.observed.nodes {
            seen.observed.iscsi = ask_iscsi(&agent, saved, context);
        }
        let saved = saved.map(|saved| &saved.failed_jobs);
        seen.observed.jobs = ask_failed_jobs(&agent, saved, context);
    }
    seen.import = settings
        .needs_import()
        .then(|| import::read_from_consul(&agent, context));
    seen
}

fn membership(agent: &Agent, members: &Members, keys: &NodeKeys, context: &Context) -> Membership {
    let prefix = &context.settings.consul.nodes_prefix;
    let mut found = consul::membership(prefix, keys, members);
    agent.mark_nodes_hidden_by_acl(prefix, &mut found, &context.log);
    found
}

/// Returns PetaSAN's iSCSI disks, or `None` if Consul does not answer. An error means that their keys
/// have an unknown format.
fn ask_iscsi(
    agent: &Agent,
    saved: Option<&Cluster>,
    context: &Context,
) -> Option<Result<Iscsi, CheckError>> {
    let log = &context.log;
    let note = |error: &anyhow::Error| log.info(format_args!("{error:#}"));
    let keys = |folder| agent.list_prefix(folder, log).inspect_err(note).ok();
    let mut found = match iscsi::parse_disks(&keys(iscsi::DISKS)?) {
        Ok(found) => found,
        Err(invalid) => {
            log.info(&invalid);
            return Some(Err(invalid.into()));
        }
    };
    let were_running = saved.is_some_and(|saved| !saved.iscsi.running.is_empty());
    if were_running || (saved.is_some() && !found.disks.is_empty()) {
        found.uptimes = iscsi::parse_uptimes(&keys(iscsi::UPTIMES)?);
        let switches = agent
            .get_value(iscsi::MAINTENANCE, log)
            .inspect_err(note)
            .ok();
        found.is_fencing_on = switches.map(|value| iscsi::is_fencing_on(value.as_deref()));
    }
    Some(Ok(found))
}

/// Returns PetaSAN's failed replication jobs from Consul. Deletes the keys of those that the saved
/// state already contains, so that PetaSAN can record the next failure.
fn ask_failed_jobs(
    agent: &Agent,
    saved: Option<&BTreeMap<String, u64>>,
    context: &Context,
) -> Option<BTreeMap<String, FailedReplication>> {
    let log = &context.log;
    let rules = context.settings.checks.health.as_ref()?;
    if rules.scope.ignore.contains(REPLICATION) {
        return None;
    }
    let keys = agent
        .list_prefix(replication::FAILED_JOBS_PREFIX, log)
        .inspect_err(|error| log.info(format_args!("{error:#}")))
        .ok()?;
    let is_saved = |key: &&KvEntry| {
        let saved = saved.and_then(|saved| saved.get(replication::last_segment(&key.key)));
        saved == Some(&key.modify_index)
    };
    for key in keys.iter().filter(is_saved) {
        if let Err(error) = agent.delete(key, log) {
            // PetaSAN can't record the next failure of this job while the key exists, so warn
            // administrators.
            let key = &key.key;
            log.warning(format!(
                "{key}: it is reported and can't be deleted: {error:#}"
            ));
        }
    }
    Some(replication::failed_jobs(&keys))
}

/// Returns the name that administrators gave the PetaSAN cluster. If there is none, returns the
/// name of Consul's datacenter, which is the same in all PetaSAN clusters.
fn ask_cluster_name(agent: &Agent, members: &Members, context: &Context) -> Option<String> {
    let info = agent.get_value(petasan::CLUSTER_KEY, &context.log);
    // After an error, return no name, so that the last known one stays.
    let info = info.inspect_err(|error| context.log.info(format_args!("{error:#}")));
    let name = info.ok()?.and_then(|info| petasan::cluster_name(&info));
    name.or_else(|| members.datacenter.clone())
}
