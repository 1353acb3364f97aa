//! Sends the weekly report when it is due.

use std::time::Instant;

use jiff::Timestamp;

use super::bulletins::{Round, may_be_sent_twice, readers};
use super::channel::Channel;
use super::routing::Routing;

use crate::config::Recipient;
use crate::mail::SenderSettings;
use crate::mail::weekly::{RouteKind, RouteStatus, WeeklyReport};
use crate::notify::told::recipient_key;

use crate::runtime::context::Context;
use crate::runtime::locked_state::LockedState;
use crate::state::State;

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
        let status = way(kind, channel.name());
        match channel {
            // The beginning of the URL is the same for all webhooks of a service.
            Channel::Webhook(id, _) => RouteStatus {
                name: context.settings.label(id.as_ref()),
                ..status
            },
            Channel::Server(_) | Channel::Fallback(_) => status,
        }
    });
    let people = routing.recipients.iter();
    let people = people.map(|to| way(RouteKind::Recipient, recipient_key(&to.address)));
    WeeklyReport {
        source: context.mail_source(state),
        history: &state.history,
        ways: channels.chain(people).collect(),
        names_risks: context.settings.reports_risks,
        sender,
        due,
    }
}

/// Begins the report whose time has come. Returns when the schedule wanted it.
pub(crate) fn advance(context: &Context, state: &mut State) -> Option<Timestamp> {
    let schedule = context.settings.report;
    let due = schedule.and_then(|it| it.last(context.now, &context.zone));
    if !may_be_sent_twice(state) {
        state.history.report.advance(due, context.now);
    }
    due
}

/// Returns those who still lack the report, or `None` if none is due.
pub(crate) fn lacking<'a>(
    context: &Context,
    state: &State,
    routing: &'a Routing,
) -> Option<Vec<&'a Recipient>> {
    let log = &state.history.report;
    (log.is_due(context.now) && !may_be_sent_twice(state)).then(|| {
        let mut all = readers(context, state, routing);
        all.retain(|to| !log.has_reached(&recipient_key(&to.address)));
        all
    })
}

/// Sends the report to those who still lack it, until `until`.
pub(crate) fn send_if_due(
    context: &Context,
    locked: &mut LockedState<'_>,
    routing: &Routing,
    until: Instant,
) {
    let due = advance(context, &mut locked.state);
    let Some(lacking) = lacking(context, &locked.state, routing).filter(|_| Instant::now() < until)
    else {
        return;
    };
    let round = Round {
        context,
        routing,
        what: "the weekly report",
        write: &|known, sender, _| write_report(context, known, routing, sender, due).to_bulletin(),
        record: &|known, to| {
            known
                .history
                .report
                .record_delivery(recipient_key(&to.address))
        },
        until,
    };
    let outcome = round.send(locked, lacking);
    let log = &mut locked.state.history.report;
    if outcome.is_complete && !routing.recipients.is_empty() {
        log.finish();
    } else if outcome.has_failed {
        log.record_failure(context.now);
    }
}
