//! `petanotify check`: checks the cluster once and sends mails about new problems. In the code, one
//! such run is called a pass.

use std::time::{Duration, Instant};

use anyhow::anyhow;
use serde_json::{Value, json};

use super::{nagios, silence};
use crate::cli;
use crate::config::CheckName;
use crate::ha::election::Role;
use crate::ha::replica;
use crate::mail::summary::summarize_check;
use crate::monitor::Category;
use crate::monitor::cluster::CheckState;
use crate::notify::plan::recipient_name;
use crate::pass::deliver::{DeliveryCounts, deliver};
use crate::pass::evaluate::{Alert, PassEvaluation, catch_up_history, evaluate};
use crate::pass::identify::{describe_doubt, identify, identify_as_follower};
use crate::pass::import::CacheUse;
use crate::pass::log_lines::{log_findings, log_former_recipients, log_undelivered, mail_subject};
use crate::pass::observe::{Mode, Observation, PendingAnswers, ask_ceph, observe};
use crate::pass::probe::probe_channels;
use crate::pass::time_budget::{MIN_MAIL_TIME, PASS_TIME, mail_time_budget};
use crate::pass::{obstacles, self_monitoring, weekly_report};
use crate::report::waits;
use crate::runtime::context::{Context, print, print_json};
use crate::runtime::exit::{CommandError, Completion};
use crate::runtime::locked_state::{self, LockedState};
use crate::state::identity::Doubt;
use crate::state::{LastPass, State};
use crate::terminal::stdout_is_terminal;
use crate::text::count;

pub(crate) fn check(context: &Context, options: cli::Check) -> Result<Completion, CommandError> {
    if options.dry_run {
        return dry_run(context, options.format);
    }
    let output = if options.format.json {
        PassOutput::Json
    } else if stdout_is_terminal() {
        PassOutput::Summary
    } else {
        PassOutput::Nothing
    };
    run_pass(context, output)
}

/// What a pass prints on standard output.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PassOutput {
    Json,
    Summary,
    Nothing,
}

pub(super) fn run_pass(context: &Context, output: PassOutput) -> Result<Completion, CommandError> {
    let begin = Instant::now();
    // Only the node that checks the cluster for all nodes sends the heartbeat.
    let ended = match load_and_elect(context) {
        Ok((mut locked, Some(ceph))) => {
            let seen = observe(context, ceph, &locked.state.cluster, Mode::Real, begin);
            locked.state.has_library_hung = seen.has_library_hung;
            if let Some(doubt) = identify(context, &mut locked.state, seen.fsid.as_deref())? {
                return ignore_answers(context, locked, &seen, &doubt, output);
            }
            run_as_leader(context, locked, seen, output, begin)
        }
        Ok((locked, None)) => return run_as_follower(context, locked, output, begin),
        Err(error) => {
            if matches!(error, CommandError::State(_)) {
                nagios::publish_unusable_state(context);
            }
            Err(error)
        }
    };
    let are_all_ways_open = ended.as_ref().is_ok_and(|end| end.are_all_channels_up);
    let completion = ended.map(|end| end.completion);
    self_monitoring::send_heartbeat(
        context,
        &completion,
        PASS_TIME.saturating_sub(begin.elapsed()),
    );
    let is_complete = matches!(completion?, Completion::Complete);
    Ok(Completion::complete_if(is_complete && are_all_ways_open))
}

/// How a pass ended on the node that sends the mails.
struct PassEnd {
    /// Decides about the heartbeat, whose absence means that an alert would not get out.
    completion: Completion,
    /// A mail server or webhook that is down while another one works changes only the exit status.
    /// The recipients learn of it through the one that works.
    are_all_channels_up: bool,
}

/// Loads the state, and starts to ask Ceph without waiting for the answers. If another node sends
/// the mails for all nodes, this node does not need the answers, and the second value is `None`.
fn load_and_elect(
    context: &Context,
) -> Result<(LockedState<'_>, Option<PendingAnswers>), CommandError> {
    let mut locked = LockedState::for_pass(context)?;
    // If this node sent the mails in the last run, it will probably do so again. To save time,
    // start to ask Ceph now, before Consul has confirmed this.
    let ceph = replica::was_leader(&locked.state).then(|| ask_ceph(context, &locked.state));
    let role = locked.with_peers(|others, state| replica::elect(others, state, context.now));
    if !matches!(role, None | Some(Role::Leader)) {
        return Ok((locked, None));
    }
    let replica = &locked.state.replica;
    if let Some((_, before)) = &replica.claim
        && replica.is_leader_overdue()
    {
        context.log.warning(format_args!(
            "{before} led, but has made no pass for a while: this node takes over; look there with: systemctl status petanotify.timer"
        ));
    }
    let ceph = ceph.unwrap_or_else(|| ask_ceph(context, &locked.state));
    Ok((locked, Some(ceph)))
}

/// Runs the check on the node that sends the mails for all nodes.
fn run_as_leader(
    context: &Context,
    mut locked: LockedState<'_>,
    seen: Observation,
    output: PassOutput,
    begin: Instant,
) -> Result<PassEnd, CommandError> {
    let evaluation = evaluate(context, &mut locked.state, seen, CacheUse::Write);
    log_evaluation(context, &locked.state, &evaluation);
    let sent = send_due_mails(context, &mut locked, &evaluation, begin);
    let counts = sent.as_ref().cloned().unwrap_or_default();
    // If no mail was sent, test the mail servers and webhooks, so that a failure is noticed before
    // the next alert.
    if sent.is_ok() && counts.is_idle() {
        let until = begin + PASS_TIME - MIN_MAIL_TIME;
        probe_channels(context, &mut locked.state, &evaluation.routing, until);
        weekly_report::send_if_due(context, &mut locked, &evaluation.routing, until);
    }
    let relays = &evaluation.routing.transports.relays;
    locked.state.certificates.retain(relays);
    let queue = &locked.state.queue;
    // If another node has taken over during this run, that node sends the remaining mails. They do
    // not make this run incomplete.
    let is_all_sent = locked.state.replica.is_overtaken || queue.held_count() == queue.len();
    let mut last_pass = LastPass {
        started: context.now,
        duration_ms: whole_milliseconds(begin.elapsed()),
        complete: sent.is_ok()
            && context.settings.errors.is_empty()
            && have_all_checks_run(&locked.state)
            && is_all_sent
            && !evaluation
                .routing
                .is_down(&locked.state.contacts, context.now),
        obstacles: obstacles::of_leader(context, &evaluation.routing, &locked.state),
    };
    locked.state.own_obstacles.clear();
    locked.state.last_pass = Some(last_pass.clone());
    let is_useless = should_step_down(&locked.state, context.settings.smtp.max_attempts, &counts);
    replica::record_pass_result(&mut locked.state, is_useless, context.now);
    let saved = obstacles::save_as_leader(&mut locked);
    let LockedState {
        state,
        fallback_reason: away,
        ..
    } = &locked;
    last_pass.complete &= saved.is_ok() && away.is_none();
    self_monitoring::write_metrics(context, state, &last_pass, &counts);
    self_monitoring::write_verdict(context, state);
    sent?;
    let duration = last_pass.duration_ms;
    context.log.info(format!("the pass took {duration} ms"));
    if output == PassOutput::Json {
        let alerts = &evaluation.alerts;
        print_json(&to_json(context, state, duration, &counts, alerts))?;
    } else if output == PassOutput::Summary {
        let left = counts.sent.len();
        let queued = state.queue.len();
        let mail = format!("mail: {left} sent, {queued} queued\n");
        print(&(format_checks(context, state) + &mail))?;
    }
    saved?;
    Ok(PassEnd {
        completion: completion(last_pass.complete, away.as_ref())?,
        are_all_channels_up: state.contacts.are_all_channels_up(context.now),
    })
}

/// Returns the result of this run.
///
/// If the state file could not be written, `away` contains the reason. petanotify has then saved
/// the state in a second file, usually in `/run`. This counts as an error, because a restart of the
/// machine deletes that file.
fn completion(is_complete: bool, away: Option<&String>) -> Result<Completion, CommandError> {
    match away {
        Some(cause) => Err(CommandError::State(anyhow!(cause.clone()))),
        None => Ok(Completion::complete_if(is_complete)),
    }
}

fn whole_milliseconds(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

fn log_evaluation(context: &Context, state: &State, evaluation: &PassEvaluation) {
    log_findings(context, state);
    evaluation.routing.log_gaps(context);
    for alert in &evaluation.alerts {
        let kind = alert.kind;
        let subject = &alert.subject;
        let details = &alert.details;
        context.log.notice(format!("{kind}: {subject}; {details}"));
    }
    log_former_recipients(context, &evaluation.plan.to_former);
    if context.log.is_verbose() {
        let waits = waits::describe_waits(&evaluation.plan.waits, context.now, &context.zone);
        waits.iter().for_each(|line| context.log.info(line));
    }
}

fn send_due_mails(
    context: &Context,
    locked: &mut LockedState<'_>,
    evaluation: &PassEvaluation,
    begin: Instant,
) -> Result<DeliveryCounts, CommandError> {
    let routing = &evaluation.routing;
    let mut counts = DeliveryCounts::default();
    if routing.has_no_channel() {
        return Ok(counts);
    }
    if !locked.state.queue.due(context.now).is_empty() {
        locked.save()?;
        let time = mail_time_budget(begin.elapsed());
        counts = deliver(context, &context.log, locked, routing, time)?;
    }
    if !locked.state.replica.is_overtaken {
        log_undelivered(&context.log, &locked.state.queue);
    }
    Ok(counts)
}

/// Returns whether another node should take over, because this node got no answers from Ceph or
/// could not send mails.
fn should_step_down(state: &State, max_attempts: u32, counts: &DeliveryCounts) -> bool {
    let states: Vec<CheckState> = state
        .cluster
        .checks
        .iter()
        .filter(|(name, _)| **name != CheckName::Nodes)
        .map(|(_, outcome)| outcome.state)
        .collect();
    let is_blind = !states.is_empty() && states.iter().all(|it| *it == CheckState::Unknown);
    // Ignore mails that have already failed `max_attempts` times. Other nodes have tried to send
    // them as well, so it would not help if another node took over again.
    let is_any_young = state
        .queue
        .iter()
        .filter(|mail| mail.held_until.is_none())
        .any(|mail| mail.attempts < max_attempts);
    // After a failed attempt, petanotify skips some runs before it tries to send the mail again. In
    // a skipped run, the mail still counts as stuck if the last attempt failed. That is so if
    // `useless` is above 0.
    let is_stuck = counts.failed > 0 || state.replica.failed_runs > 0;
    is_blind || (counts.sent.is_empty() && is_any_young && is_stuck)
}

fn have_all_checks_run(state: &State) -> bool {
    state
        .cluster
        .checks
        .values()
        .all(|outcome| outcome.error.is_none())
        && !state.replica.is_leader_overdue()
}

/// Ends a pass whose answers may be about another cluster.
fn ignore_answers(
    context: &Context,
    mut locked: LockedState<'_>,
    seen: &Observation,
    doubt: &Doubt,
    output: PassOutput,
) -> Result<Completion, CommandError> {
    let errors = seen.observed.errors();
    errors.iter().for_each(|error| context.log.error(error));
    let message = describe_doubt(context, &locked.state, doubt);
    context.log.warning(message);
    locked.save()?;
    print_without_check(context, &locked.state, "nothing is mailed", output)?;
    Ok(Completion::complete_if(errors.is_empty()))
}

/// Runs the pass on a node that leaves the mails to another.
fn run_as_follower(
    context: &Context,
    mut locked: LockedState<'_>,
    output: PassOutput,
    begin: Instant,
) -> Result<Completion, CommandError> {
    identify_as_follower(context, &mut locked.state)?;
    catch_up_history(context, &mut locked.state);
    if !replica::unshared_alerts(&locked.state).is_empty() {
        send_own_all_clears(context, &mut locked, begin)?;
    }
    let saved = obstacles::save_as_follower(context, &mut locked);
    let state = &locked.state;
    self_monitoring::write_verdict(context, state);
    saved?;
    if let Some(last_pass) = &state.last_pass {
        self_monitoring::write_metrics(context, state, last_pass, &DeliveryCounts::default());
    }
    let message = "another node sends the mail; what this one knows: petanotify status";
    context.log.info(message);
    print_without_check(context, state, message, output)?;
    completion(true, locked.fallback_reason.as_ref())
}

/// Checks the cluster only to finish what this node began while it led. The new leader does not
/// know of that until the nodes can share the state again.
fn send_own_all_clears(
    context: &Context,
    locked: &mut LockedState<'_>,
    begin: Instant,
) -> Result<(), CommandError> {
    let state = &mut locked.state;
    let seen = observe(
        context,
        ask_ceph(context, state),
        &state.cluster,
        Mode::DryRun,
        begin,
    );
    if identify(context, state, seen.fsid.as_deref())?.is_some() {
        return Ok(());
    }
    state.only_all_clears = Some(replica::unshared_alerts(state));
    let evaluation = evaluate(context, state, seen, CacheUse::Read);
    send_due_mails(context, locked, &evaluation, begin).map(drop)
}

fn print_without_check(
    context: &Context,
    state: &State,
    message: &str,
    output: PassOutput,
) -> Result<(), CommandError> {
    match output {
        PassOutput::Json => {
            print_json(&to_json(context, state, 0, &DeliveryCounts::default(), &[]))
        }
        PassOutput::Summary => print(&format!("{message}\n")),
        PassOutput::Nothing => Ok(()),
    }
}

/// Prints which mails would be sent now (`--dry-run`). Does not lock or change the state, so that a
/// real check can run at the same time.
fn dry_run(context: &Context, format: cli::OutputFormat) -> Result<Completion, CommandError> {
    let begin = Instant::now();
    let mut state = locked_state::read_state(context)?;
    let seen = observe(
        context,
        ask_ceph(context, &state),
        &state.cluster,
        Mode::DryRun,
        begin,
    );
    if identify(context, &mut state, seen.fsid.as_deref())?.is_some() {
        context.log.warning(format_args!(
            "{} may be the state of another cluster, so this is what would be mailed if nobody had been notified yet",
            context.store.file().display()
        ));
        state = State::default();
    }
    let evaluation = evaluate(context, &mut state, seen, CacheUse::Read);
    log_findings(context, &state);
    evaluation.routing.log_gaps(context);
    let mut lines = Vec::new();
    let mut mails = Vec::new();
    for mail in state.queue.due(context.now) {
        let to = recipient_name(mail.address());
        let subject = mail_subject(context, &state, mail);
        lines.push(format!("would mail {to}: {subject}"));
        mails.push(json!({"to": to, "subject": subject}));
    }
    if format.json {
        let duration = whole_milliseconds(begin.elapsed());
        let counts = DeliveryCounts::default();
        let mut document = to_json(context, &state, duration, &counts, &evaluation.alerts);
        document["dry_run"] = json!(true);
        document["would_mail"] = json!(mails);
        print_json(&document)?;
    } else {
        let others = state.queue.len() - mails.len();
        if others > 0 {
            let others = count(others, "mail");
            lines.push(format!(
                "{others} would wait: for a recipient, for the end of quiet hours or for another attempt"
            ));
        }
        let waits = &evaluation.plan.waits;
        lines.extend(waits::describe_waits(waits, context.now, &context.zone));
        if lines.is_empty() {
            lines.push("nothing to mail".to_owned());
        }
        print(&format!(
            "{}{}\n",
            format_checks(context, &state),
            lines.join("\n")
        ))?;
    }
    let is_complete = context.settings.errors.is_empty() && have_all_checks_run(&state);
    Ok(Completion::complete_if(is_complete))
}

fn format_checks(context: &Context, state: &State) -> String {
    let style = &context.style;
    let mut text = String::new();
    for (name, outcome) in &state.cluster.checks {
        let word = format!("{:<7}", outcome.state.as_str());
        let word = match outcome.state {
            CheckState::Ok => style.green(&word),
            CheckState::Alert => style.red(&word),
            CheckState::Unknown => style.yellow(&word),
        };
        let found = summarize_check(
            &context.english,
            &state.cluster,
            Category::from_check(*name),
        );
        text += &format!("{name:<8}  {word}  {found}\n");
    }
    text
}

/// Returns the JSON document that `petanotify check --json` prints.
fn to_json(
    context: &Context,
    state: &State,
    duration_ms: u64,
    counts: &DeliveryCounts,
    alerts: &[Alert],
) -> Value {
    let cluster = &state.cluster;
    let queue = &state.queue;
    let checks = cluster.checks.iter().map(|(name, outcome)| {
        let summary = summarize_check(&context.english, cluster, Category::from_check(*name));
        json!({"name": name, "state": outcome.state, "summary": summary, "error": outcome.error})
    });
    let mut document = json!({
        "version": 1,
        "dry_run": false,
        "started": context.now,
        "duration_ms": duration_ms,
        "checks": checks.collect::<Value>(),
        "impact": cluster.overall_impact(),
        "alerts": alerts,
        // `dropped` is always 0, because petanotify never gives up on a mail. Keep the field,
        // because programs may read it.
        "mail": {"sent": counts.sent.len(), "queued": queue.len(), "dropped": 0},
    });
    let silences = silence::silences_to_json(cluster, context.now);
    if !silences.is_empty() {
        document["silences"] = json!(silences);
    }
    if queue.held_count() > 0 {
        document["mail"]["held"] = json!(queue.held_count());
    }
    document
}
