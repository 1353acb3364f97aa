//! Tells people in time that a renewal of the mail server's certificate may need `petanotify trust`.

use std::time::Instant;

use jiff::Timestamp;

use super::bulletins::{Round, is_outside_quiet_hours, may_be_sent_twice, readers};
use super::routing::Routing;
use crate::config::Recipient;
use crate::mail::certificate_end;
use crate::notify::told::recipient_key;
use crate::runtime::context::Context;
use crate::runtime::locked_state::LockedState;
use crate::state::State;

pub(crate) struct Due<'a> {
    server: String,
    end: Timestamp,
    pub lacking: Vec<&'a Recipient>,
}

/// Returns who would get the mail now. Only the first pass of an hour sends it, so that a refused
/// mail is not tried every minute for two months.
pub(crate) fn due<'a>(context: &Context, state: &State, routing: &'a Routing) -> Option<Due<'a>> {
    let hour = |time: Timestamp| time.as_second().div_euclid(3600);
    let last = state.last_pass.as_ref().map(|it| hour(it.started));
    if last == Some(hour(context.now)) || may_be_sent_twice(state) {
        return None;
    }
    let history = &state.certificates;
    let (server, end) =
        routing.transports.relays.iter().find_map(|relay| {
            Some((relay.host_and_port(), history.near_end(relay, context.now)?))
        })?;
    let mut lacking = readers(context, state, routing);
    lacking.retain(|to| {
        !history.has_announced(&recipient_key(&to.address), end)
            && is_outside_quiet_hours(context, to)
    });
    Some(Due {
        server,
        end,
        lacking,
    })
}

/// Sends the mails that are [`due`], until `until`.
pub(super) fn send_if_due(
    context: &Context,
    locked: &mut LockedState<'_>,
    routing: &Routing,
    until: Instant,
) {
    let Some(Due {
        server,
        end,
        lacking,
    }) = due(context, &locked.state, routing)
    else {
        return;
    };
    let round = Round {
        context,
        routing,
        what: "the mail about the mail server's certificate",
        write: &|known, sender, _| {
            certificate_end::write(&context.mail_source(known), &server, end, sender)
        },
        record: &|known, to| {
            let key = recipient_key(&to.address);
            known.certificates.record_announcement(key, end);
        },
        until,
    };
    round.send(locked, lacking);
}
