//! Says who has taken an outage over and until when, or how to take it over.

use crate::config::Destination;
use crate::mail::render::blocks::Block;
use crate::mail::{Notification, SenderSettings};
use crate::notify::news::escalation::is_escalation;
use crate::text::{format_clock_time, one_line, sanitize_name};
use crate::tr;
use crate::triage::shell::{Command, TakeOver, Word};
use crate::wording::steps::StepText;
use crate::wording::subjects::name_taker;

/// Returns the first lines of a mail: who has taken over, or whose acknowledgement has run out.
pub(super) fn notice(notification: &Notification<'_>, sender: &SenderSettings) -> Block {
    let line = describe_takeover(notification, sender);
    let line = line.or_else(|| describe_expiry(notification, sender));
    Block::Lines(Vec::from_iter(line))
}

fn describe_takeover(notification: &Notification<'_>, sender: &SenderSettings) -> Option<String> {
    let (catalog, ack) = (&*sender.catalog, notification.takeover()?);
    let clock_time = |time| format_clock_time(time, notification.now, &sender.zone);
    let (who, time) = (name_taker(catalog, ack), clock_time(ack.at));
    let text = match ack.why.as_deref().map(one_line) {
        Some(why) => tr!(catalog, "taken-over-because", who, time, why),
        None => tr!(catalog, "taken-over", who, time),
    };
    let end = notification
        .cluster
        .last_ack(notification.queued.topic())?
        .until;
    Some(match end.map(clock_time) {
        Some(until) => tr!(catalog, "taken-over-until", text, until),
        None => text,
    })
}

fn describe_expiry(notification: &Notification<'_>, sender: &SenderSettings) -> Option<String> {
    let Notification {
        cluster,
        incident,
        queued,
        now,
        ..
    } = notification;
    let mut calls = [incident.called, incident.called_today]
        .into_iter()
        .flatten();
    let record = calls.find_map(|it| cluster.harm.acks.expired_at(queued.topic(), it))?;
    let who = name_taker(&sender.catalog, &record.ack);
    let time = format_clock_time(record.end(), *now, &sender.zone);
    (notification.rings()).then(|| tr!(sender.catalog, "ack-ran-out", who, time))
}

/// Returns the advice for a chat or a push message. It is short, and stands before the steps,
/// because these services cut a message at its end.
pub(super) fn advice_line(
    notification: &Notification<'_>,
    sender: &SenderSettings,
) -> Option<Block> {
    let command = command(notification, sender).filter(|_| is_to_webhook(notification))?;
    let node = sanitize_name(&sender.node);
    let text = tr!(sender.catalog, "take-over-briefly", node);
    Some(Block::Unwrapped(format!("{text} {command}")))
}

/// Returns the advice for a mail.
pub(super) fn advice_step(
    notification: &Notification<'_>,
    sender: &SenderSettings,
) -> Option<Block> {
    let catalog = &*sender.catalog;
    let command = command(notification, sender).filter(|_| !is_to_webhook(notification))?;
    let heading = if is_escalation(notification.cluster, notification.queued) {
        tr!(catalog, "heading-unanswered")
    } else {
        tr!(catalog, "heading-take-over")
    };
    let text = tr!(
        catalog,
        "step-take-over",
        node = sanitize_name(&sender.node)
    );
    Some(Block::Steps(
        heading,
        vec![StepText::with_command(&text, command)],
    ))
}

fn is_to_webhook(notification: &Notification<'_>) -> bool {
    (notification.queued.to.as_ref()).is_some_and(Destination::is_webhook)
}

fn command(notification: &Notification<'_>, sender: &SenderSettings) -> Option<Command> {
    let advice = notification.queued.ack_advice.as_ref()?;
    let incidents = notification.incidents_to_take_over();
    let command = Command::TakeOver(TakeOver {
        incidents: incidents.iter().map(Word::new).collect(),
        by: advice.by.as_ref().map(Word::new),
    });
    (!incidents.is_empty()).then(|| command.with_config(sender.config_file.as_deref()))
}
