//! `petanotify check`: runs one [`pass`], and prints what it has found.

use std::collections::BTreeSet;
use std::time::Instant;

use serde_json::{Value, json};

use super::silence;
use crate::mail::{Subjects, certificate_end, damage, mistakes};
use crate::monitor::Category;
use crate::monitor::cluster::CheckState;
use crate::notify::deadlines::SendReason;
use crate::notify::queue::recipient_name;
use crate::pass::Summary;
use crate::pass::conclude::{have_all_checks_run, whole_milliseconds};
use crate::pass::evaluate::evaluate;
use crate::pass::identify::identify;
use crate::pass::import::CacheUse;
use crate::pass::log_lines::{log_findings, mail_subject};
use crate::pass::observe::{Mode, ask_ceph, observe};
use crate::report::{json, waits};
use crate::runtime::context::Context;
use crate::runtime::exit::{CommandError, Completion};
use crate::runtime::locked_state;
use crate::state::State;
use crate::text::count;
use crate::wording::summary::summarize_check;
use crate::{cli, pass};

pub(crate) fn check(context: &Context, options: cli::Check) -> Result<Completion, CommandError> {
    if options.dry_run {
        return dry_run(context, options.format);
    }
    let is_terminal = context.console().is_stdout_a_terminal();
    pass::run(context, &|summary| {
        if options.format.json {
            context.print_json(&to_json(context, summary))
        } else if is_terminal {
            context.print(&format_summary(context, summary))
        } else {
            Ok(())
        }
    })
}

fn format_summary(context: &Context, summary: &Summary<'_>) -> String {
    match summary.skipped {
        Some(reason) => format!("{reason}\n"),
        None => {
            let (sent, queued) = (summary.sent, summary.state.queue.len());
            let checks = format_checks(context, summary.state);
            format!("{checks}mail: {sent} sent, {queued} queued\n")
        }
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
        &state,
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
    let mut reasons = BTreeSet::new();
    let mut subjects = Subjects::default();
    for mail in state.queue.due(context.now) {
        let to = recipient_name(mail.address());
        let subject = mail_subject(context, &state, mail, &mut subjects);
        lines.push(format!(
            "would mail {}: {subject}",
            context.settings.label(&to)
        ));
        mails.push(
            json!({"to": to, "subject": subject, "reason": mail.send_reason.map(SendReason::name)}),
        );
        reasons.extend(mail.send_reason);
    }
    let others = state.queue.len() - mails.len();
    let (catalog, cluster) = (&context.catalog, context.mail_source(&state).name);
    let (routing, found) = (&evaluation.routing, &evaluation.mistakes);
    let of_mistakes = pass::mistakes::due(context, &state, routing, found).into_iter();
    let of_damage = pass::damage::due(context, &state, routing).into_iter();
    let of_certificate = pass::certificate_end::due(context, &state, routing).into_iter();
    let of_certificate = of_certificate.flat_map(|it| it.lacking);
    let bulletins = of_mistakes
        .map(|to| {
            (
                to,
                mistakes::subject(catalog, cluster, &context.node_name(), found),
            )
        })
        .chain(of_certificate.map(|to| (to, certificate_end::subject(catalog, cluster))))
        .chain(of_damage.map(|(to, news)| (to, damage::subject(catalog, cluster, &news))));
    for (recipient, subject) in bulletins {
        let to = recipient_name(Some(&recipient.address));
        lines.push(format!(
            "would mail {}: {subject}",
            context.settings.label(&to)
        ));
        mails.push(json!({"to": to, "subject": subject, "reason": null}));
    }
    lines.extend(
        reasons
            .into_iter()
            .map(|it| format!("reason: {}", it.name())),
    );
    if format.json {
        let summary = Summary {
            duration_ms: whole_milliseconds(begin.elapsed()),
            alerts: &evaluation.alerts,
            ..Summary::of(&state)
        };
        let mut document = to_json(context, &summary);
        document["dry_run"] = json!(true);
        document["would_mail"] = json!(mails);
        context.print_json(&document)?;
    } else {
        if others > 0 {
            let others = count(others, "mail");
            lines.push(format!(
                "{others} would wait: for a recipient, for the end of quiet hours or for another attempt"
            ));
        }
        let waits = &evaluation.plan.waits;
        lines.extend(waits::describe_waits(
            waits,
            &state.cluster,
            &context.settings,
            context.now,
            &context.zone,
        ));
        if lines.is_empty() {
            lines.push("nothing to mail".to_owned());
        }
        context.print(&format!(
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
fn to_json(context: &Context, summary: &Summary<'_>) -> Value {
    let Summary {
        state,
        duration_ms,
        alerts,
        sent,
        dropped,
        ..
    } = summary;
    let cluster = &state.cluster;
    let queue = &state.queue;
    let checks = cluster.checks.iter().map(|(name, outcome)| {
        let found = summarize_check(&context.english, cluster, Category::from_check(*name));
        json!({"name": name, "state": outcome.state, "summary": found, "error": outcome.error})
    });
    let mut document = json!({
        "version": 1,
        "dry_run": false,
        "started": context.now,
        "duration_ms": duration_ms,
        "checks": checks.collect::<Value>(),
        "impact": cluster.assessment().impact().map(json::impact),
        "alerts": alerts,
        "mail": {"sent": sent, "queued": queue.len(), "dropped": dropped},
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
