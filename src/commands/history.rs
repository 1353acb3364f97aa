//! `petanotify history`: lists past incidents, or prints the timeline of one.

use serde_json::{Value, json};

use crate::cli;
use crate::history::RETENTION;
use crate::history::entry::Entry;
use crate::history::event::{Event, EventKind, MailOutcome};
use crate::report::timeline::Timeline;
use crate::runtime::context::Context;
use crate::runtime::exit::{CommandError, Completion};
use crate::runtime::locked_state;
use crate::text::sanitize_name;

pub(crate) fn history(
    context: &Context,
    options: &cli::History,
) -> Result<Completion, CommandError> {
    let history = locked_state::read_state(context)?.history;
    let now = context.now;
    let from = now
        .checked_sub(options.since.unwrap_or(RETENTION))
        .unwrap_or(now);
    let mut entries = history.entries_since(from);
    if let Some(wanted) = &options.incident {
        entries = match wanted.as_str() {
            "last" => Vec::from_iter(entries.last().copied()),
            id => entries.into_iter().filter(|it| it.has_id(id)).collect(),
        };
        if entries.is_empty() {
            let period = if options.since.is_some() {
                " within --since"
            } else {
                ""
            };
            context.log.error(match wanted.as_str() {
                "last" => format!("no incident is recorded{period}"),
                id => format!(
                    "no incident with the id \"{}\" is recorded{period}; list the ids with: petanotify history",
                    sanitize_name(id)
                ),
            });
            return Ok(Completion::Incomplete);
        }
    }
    let timeline = Timeline {
        catalog: &context.english,
        settings: &context.settings,
        style: context.style,
        zone: &context.zone,
        now,
    };
    if options.format.json {
        let incidents: Value = entries
            .iter()
            .map(|it| entry_to_json(context, it))
            .collect();
        context.print_json(
            &json!({"version": 1, "recorded_since": history.since, "last_check": history.observed,
                "incidents": incidents}),
        )?;
    } else if options.incident.is_some() {
        let texts: Vec<String> = entries.iter().map(|it| timeline.render_entry(it)).collect();
        context.print(&texts.join("\n"))?;
    } else {
        context.print(&timeline.render_list(&entries, &history, from))?;
    }
    Ok(Completion::Complete)
}

/// Other programs read this, so add fields, but never change or remove any.
fn entry_to_json(context: &Context, entry: &Entry) -> Value {
    json!({
        "id": entry.id,
        "began": entry.began,
        "ended": entry.ended,
        // Set if the incident ended during a long time without a check. `seconds` ends here then.
        "last_seen": entry.last_seen,
        "seconds": entry.length(context.now).as_secs(),
        "cause": entry.cause,
        "worst": {"clients": entry.worst.clients, "data": entry.worst.data},
        "clients_affected_seconds": entry.affected_seconds,
        "silenced": entry.is_silenced,
        "mails": entry.mails,
        "timeline_complete": !entry.is_shortened && !entry.lacks_mails,
        "timeline": entry.events.iter().map(event_to_json).collect::<Value>(),
    })
}

fn event_to_json(event: &Event) -> Value {
    let mut document = match &event.what {
        EventKind::Found { text, effect } => {
            json!({"event": "found", "problems": text, "clients": effect.clients, "data": effect.data})
        }
        EventKind::Mail {
            subject,
            to,
            more,
            outcome,
            reason,
        } => {
            let (outcome, through, error) = match outcome {
                MailOutcome::Accepted(through) => ("accepted", Some(through), None),
                MailOutcome::Failed(error) => ("failed", None, Some(error)),
                MailOutcome::Held => ("held", None, None),
                MailOutcome::Unaddressed => ("no_recipient", None, None),
                MailOutcome::Dropped => ("dropped", None, None),
                MailOutcome::Withdrawn => ("withdrawn", None, None),
            };
            json!({
                "event": "mail", "subject": subject, "reason": reason, "to": to, "further_recipients": more,
                "fate": outcome, "through": through, "error": error,
            })
        }
        EventKind::Silenced {
            covers,
            seconds,
            why,
            by,
        } => {
            json!({"event": "silence", "covers": covers, "seconds": seconds, "why": why, "by": by})
        }
        EventKind::SilenceEnded { covers } => json!({"event": "silence_ended", "covers": covers}),
        EventKind::Acknowledged {
            covers, why, by, ..
        } => {
            let until = event.ack_end();
            json!({"event": "ack", "covers": covers, "why": why, "by": by, "until": until})
        }
        EventKind::AcknowledgementExpired { by } => json!({"event": "ack_expired", "by": by}),
        EventKind::AcknowledgementWithdrawn => json!({"event": "ack_withdrawn"}),
        EventKind::Forgotten { gateways, by } => {
            json!({"event": "forgotten", "gateways": gateways, "by": by})
        }
        EventKind::Reinstalled => json!({"event": "reinstalled"}),
        EventKind::Ended => json!({"event": "ended"}),
    };
    document["at"] = json!(event.at);
    document
}
