//! Notifies people of disks whose damage grows.

use std::time::Instant;

use super::bulletins::{Round, is_outside_quiet_hours, may_be_sent_twice, readers};
use super::errands::is_smart_wanted;
use super::routing::Routing;
use crate::config::{CheckName, Recipient};
use crate::foresight::risks::is_disk_silenced;
use crate::history::damage_log::Growth;
use crate::mail;
use crate::notify::told::recipient_key;
use crate::runtime::context::Context;
use crate::runtime::locked_state::LockedState;
use crate::state::State;

fn subscribers<'a>(
    context: &Context,
    state: &State,
    routing: &'a Routing,
) -> impl Iterator<Item = &'a Recipient> + use<'a> {
    let all = readers(context, state, routing).into_iter();
    all.filter(|to| to.checks.contains(&CheckName::Health))
}

fn news_for(context: &Context, state: &State, to: &Recipient) -> Vec<Growth> {
    let (silences, hosts) = (&state.cluster.work.silences, &context.settings.checks.hosts);
    let mut news = state.history.damage.news_for(&recipient_key(&to.address));
    news.retain(|it| !is_disk_silenced(&it.place, silences, hosts));
    news
}

/// Returns who would get a mail now, and about what.
pub(crate) fn due<'a>(
    context: &Context,
    state: &State,
    routing: &'a Routing,
) -> Vec<(&'a Recipient, Vec<Growth>)> {
    // The mail says that nobody has to get up. It does not wait for lesser problems, because an OSD
    // may be down for weeks, and another failing disk then matters most.
    let is_due = is_smart_wanted(context)
        && state.history.damage.is_mail_due(context.now)
        && !state.cluster.assessment().wakes()
        && !may_be_sent_twice(state);
    if !is_due {
        return Vec::new();
    }
    subscribers(context, state, routing)
        .filter(|to| is_outside_quiet_hours(context, to))
        .map(|to| (to, news_for(context, state, to)))
        .filter(|(_, news)| !news.is_empty())
        .collect()
}

/// Sends the mails that are [`due`], until `until`.
pub(super) fn send_if_due(
    context: &Context,
    locked: &mut LockedState<'_>,
    routing: &Routing,
    until: Instant,
) {
    let lacking = due(context, &locked.state, routing);
    if lacking.is_empty() || Instant::now() >= until {
        return;
    }
    let everybody = subscribers(context, &locked.state, routing);
    let everybody: Vec<_> = everybody.map(|to| recipient_key(&to.address)).collect();
    // Not from the state, so that the mail has exactly what is recorded.
    let news_for = |to: &Recipient| {
        let own = lacking.iter().find(|(it, _)| it.address == to.address);
        own.map_or(&[][..], |(_, it)| it)
    };
    let round = Round {
        context,
        routing,
        what: "the mail about growing damage",
        write: &|known, sender, to| {
            mail::damage::write(&context.mail_source(known), news_for(to), sender)
        },
        record: &|known, to| {
            let key = recipient_key(&to.address);
            known
                .history
                .damage
                .record_delivery(&key, news_for(to), &everybody);
        },
        until,
    };
    let outcome = round.send(locked, lacking.iter().map(|(to, _)| *to).collect());
    if outcome.has_failed {
        locked.state.history.damage.record_failed_mail(context.now);
    }
}
