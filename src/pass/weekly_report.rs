//! Sends the weekly report when it is due.
//!
//! The report does not go through the queue: releases up to 1.2 share the queue, and know only
//! mails about incidents. Nor does a report that cannot be sent make a pass incomplete.

use std::time::Instant;

use jiff::Timestamp;

use super::channel::Channel;
use super::routing::{Routing, mail_sender};
use crate::config::{Recipient, Severity};
use crate::mail::SenderSettings;
use crate::mail::weekly::{RouteKind, RouteStatus, WeeklyReport};
use crate::notify::log::recipient_key;
use crate::notify::outcome::DeliveryOutcome;
use crate::runtime::context::Context;
use crate::runtime::locked_state::LockedState;
use crate::state::State;
use crate::transport::Message;

/// Whoever wants only critical alerts is a pager, even behind a mail address.
fn wants_report(recipient: &Recipient) -> bool {
    let webhook = recipient.webhook.as_ref();
    recipient.severity != Severity::Critical && webhook.is_none_or(|it| it.service.is_for_people)
}

/// Returns the report as of now. `due` is when the schedule wanted it.
pub(crate) fn write_report<'a>(
    context: &Context,
    state: &'a State,
    routing: &Routing,
    sender: &'a SenderSettings,
    due: Option<Timestamp>,
) -> WeeklyReport<'a> {
    let contacts = &state.contacts;
    let way = |kind, name: String| RouteStatus {
        kind,
        worked: contacts.last_success(&name),
        error: contacts.failure(&name).map(|it| it.describe(&name)),
        name,
    };
    let channels = routing.channels().map(|channel| {
        let kind = match channel {
            Channel::Server(_) => RouteKind::Server,
            Channel::Webhook(..) => RouteKind::Webhook,
            Channel::Fallback(_) => RouteKind::Command,
        };
        way(kind, channel.name())
    });
    let people = routing.recipients.iter();
    let people = people.map(|to| way(RouteKind::Recipient, recipient_key(&to.address)));
    WeeklyReport {
        source: context.mail_source(state),
        history: &state.history,
        ways: channels.chain(people).collect(),
        sender,
        due,
    }
}

/// Sends the report to those who still lack it, until `until`.
pub(crate) fn send_if_due(
    context: &Context,
    locked: &mut LockedState<'_>,
    routing: &Routing,
    until: Instant,
) {
    let now = context.now;
    let schedule = context.settings.report;
    let due = schedule.and_then(|it| it.last(now, &context.zone));
    let state = &mut locked.state;
    // Without the shared state, nobody knows whether another node sends the report, too.
    if state.replica.unshared_passes > 0 && state.members.len() > 1 {
        return;
    }
    state.history.report.advance(due, now);
    if !state.history.report.is_due(now) || Instant::now() >= until {
        return;
    }
    let report_log = &state.history.report;
    let mut lacking: Vec<&Recipient> = routing.recipients.iter().collect();
    lacking.retain(|to| wants_report(to) && !report_log.has_reached(&recipient_key(&to.address)));
    let is_awake = |to: &&Recipient| {
        let hours = to.quiet_hours.as_ref();
        hours.is_none_or(|it| it.current_end(now, &context.zone).is_none())
    };
    let (mut awake, asleep): (Vec<_>, Vec<_>) = lacking.into_iter().partition(is_awake);
    // Saving shows whether another node has taken over, and whether deliveries can be remembered.
    if !awake.is_empty() && (locked.save().is_err() || locked.state.replica.is_overtaken) {
        return;
    }
    for channel in routing.channels() {
        send_through(
            context,
            &mut locked.state,
            routing,
            channel,
            &mut awake,
            due,
            until,
        );
    }
    let log = &mut locked.state.history.report;
    if awake.is_empty() && asleep.is_empty() && !routing.recipients.is_empty() {
        log.finish();
    } else if !awake.is_empty() && Instant::now() < until {
        log.record_failure(now);
    }
}

/// Sends the report to those of `lacking` whom the channel serves, and removes those who have it.
fn send_through(
    context: &Context,
    state: &mut State,
    routing: &Routing,
    channel: Channel<'_>,
    lacking: &mut Vec<&Recipient>,
    due: Option<Timestamp>,
    until: Instant,
) {
    let name = channel.name();
    let served = lacking
        .iter()
        .filter(|to| channel.serves(&to.destination()));
    let served: Vec<&Recipient> = served.copied().collect();
    // A server that has just hung would use up the time for the others.
    let failure = state.contacts.failure(&name);
    let is_down = failure.is_some_and(|it| it.last == context.now && it.refused.is_none());
    let is_paused = state.contacts.requested_pause(&name, context.now).is_some();
    if served.is_empty() || is_down || is_paused {
        return;
    }
    let sender = mail_sender(context, channel.sender());
    let report = write_report(context, state, routing, &sender, due);
    let mut transport = channel.open(context, &state.certificates, &context.log);
    let mut reached = Vec::new();
    for to in served.iter().map(|it| &it.address) {
        if Instant::now() >= until {
            break;
        }
        let message = Message {
            to,
            mail: &mut || report.compose(to),
            webhook_message: &|| report.webhook_message(),
            attempts: 0,
            answer_by: until,
        };
        let outcome = transport.send(message, until);
        let line = format!(
            "the weekly report to {to} through {name}: {}: {}",
            outcome.as_str(),
            outcome.message()
        );
        match outcome {
            // A report that has probably arrived is not worth a second copy.
            DeliveryOutcome::Sent(_) | DeliveryOutcome::Unconfirmed(_) => {
                context.log.notice(line);
                reached.push(recipient_key(to));
            }
            DeliveryOutcome::Deferred(_) | DeliveryOutcome::Refused(_) => context.log.warning(line),
            DeliveryOutcome::TransportDown(_) => {
                context.log.warning(line);
                break;
            }
        }
    }
    channel.record_certificate(transport.as_ref(), &mut state.certificates);
    let log = &mut state.history.report;
    reached.into_iter().for_each(|to| log.record_delivery(to));
    lacking.retain(|to| !log.has_reached(&recipient_key(&to.address)));
}
