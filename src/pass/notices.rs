//! Plans and sends the silent notices to people on call: the result of a tap, the near end of an
//! acknowledgement, and covers.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::bulletins::{Round, is_outside_quiet_hours, may_be_sent_twice};
use super::routing::Routing;
use crate::config::rota::{Cover, Schedule};
use crate::config::{Recipient, Wake};
use crate::mail::notice::{self, NoticeText};
use crate::monitor::cluster::harm::acks::AckRecord;
use crate::monitor::{Topic, age};
use crate::notify::compare::diff::Subscription;
use crate::notify::deadlines::{SendReason, later};
use crate::notify::news::escalation::is_open_for;
use crate::notify::told::recipient_key;
use crate::runtime::context::Context;
use crate::runtime::locked_state::LockedState;
use crate::state::State;
use crate::state::on_call::{Notice, NoticeKind, TapResult};
use crate::timing::{ACK_REMINDER_LEAD, PASS_JITTER, TIMER_JITTER};

/// The answer to a tap is of no use later than this.
const TAP_ANSWER_TIME: Duration = Duration::from_mins(30);

/// A cover may be weeks away, so its notice is not tried in each pass.
const COVER_RETRY: Duration = Duration::from_mins(30);

/// How long the news of a cancelled cover waits for a server, or for the end of quiet hours.
const CANCELLATION_TIME: Duration = Duration::from_hours(72);

/// Adds the notices that are due. Call this after the mails are planned.
pub(super) fn plan(
    context: &Context,
    state: &mut State,
    routing: &Routing,
    taps: BTreeMap<String, TapResult>,
) {
    for (to, result) in taps {
        let says_takeover = state.queue.iter().any(|mail| {
            mail.send_reason == Some(SendReason::TakenOver)
                && mail.address().map(recipient_key).as_ref() == Some(&to)
        });
        if !(says_takeover && result == TapResult::Accepted) {
            state.on_call.add_notice(
                to,
                NoticeKind::Tap(result),
                later(context.now, TAP_ANSWER_TIME),
            );
        }
    }
    let mut due = Vec::new();
    for record in ending_acks(context, state) {
        let authors = routing
            .recipients
            .iter()
            .filter(|to| is_reminded(to, record, state));
        due.extend(authors.map(|to| (to, NoticeKind::AckEnds, record.end())));
    }
    for cover in &state.on_call.covers {
        let (recipients, kind, expires) = match cover.cancelled {
            Some(time) => (
                told_of(routing, state, cover),
                NoticeKind::CoverCancelled(cover.key),
                later(time, CANCELLATION_TIME),
            ),
            None if cover.until > context.now => (
                concerned(context, routing, state, cover),
                NoticeKind::Cover(cover.key),
                cover.until,
            ),
            None => continue,
        };
        let current = recipients.into_iter().filter(|_| expires > context.now);
        due.extend(current.map(|to| (to, kind, expires)));
    }
    for (to, kind, expires) in due {
        state
            .on_call
            .add_notice(recipient_key(&to.address), kind, expires);
    }
}

/// Leaves out an acknowledgement that was so short that its author still remembers its end.
fn ending_acks<'a>(context: &Context, state: &'a State) -> impl Iterator<Item = &'a AckRecord> {
    let now = context.now;
    let records = Topic::all().flat_map(|topic| state.cluster.harm.acks.of_topic(topic));
    records.filter(move |it| {
        age(now, it.end()) <= ACK_REMINDER_LEAD + TIMER_JITTER
            && age(it.ack.at, it.end()) > ACK_REMINDER_LEAD * 2
    })
}

/// Returns whether this is the author, and the end of the acknowledgement would ring them.
fn is_reminded(to: &Recipient, record: &AckRecord, state: &State) -> bool {
    let cluster = &state.cluster;
    let is_its = |other: &AckRecord| (&other.ack, other.until) == (&record.ack, record.until);
    let reasons = cluster.assessment().reasons().into_iter();
    let holds_harm = reasons
        .filter(|it| it.topic == record.topic && it.is_urgent() && it.is_suppressed)
        .filter_map(|it| cluster.ack_of(it))
        .any(is_its);
    let mut problems = record
        .problems
        .iter()
        .filter_map(|it| cluster.problem(&it.entity));
    let would_ring = holds_harm
        || (to.wake == Wake::Today
            && problems.any(|it| it.is_active() && it.pressing_since.is_some()));
    would_ring && to.is_person() && record.ack.by.as_deref().is_some_and(|by| to.is_author(by))
}

fn told_of<'a>(routing: &'a Routing, state: &State, cover: &Cover) -> Vec<&'a Recipient> {
    let sent = (state.on_call.notices.iter())
        .filter(|it| it.kind == NoticeKind::Cover(cover.key) && it.is_sent);
    sent.filter_map(|it| recipient_of(routing, it)).collect()
}

fn recipient_of<'a>(routing: &'a Routing, notice: &Notice) -> Option<&'a Recipient> {
    routing
        .recipients
        .iter()
        .find(|it| recipient_key(&it.address) == notice.to)
}

/// Returns the person who covers, and those whose place they take.
fn concerned<'a>(
    context: &Context,
    routing: &'a Routing,
    state: &State,
    cover: &Cover,
) -> Vec<&'a Recipient> {
    let earlier: Vec<Cover> = state
        .on_call
        .covers
        .iter()
        .take_while(|it| it.key != cover.key)
        .cloned()
        .collect();
    let schedule = Schedule::new(&routing.recipients, &earlier, cover.from, &context.zone);
    let handovers = schedule
        .changes_after(cover.from)
        .iter()
        .copied()
        .take_while(|it| *it < cover.until);
    let replaced: Vec<&Recipient> = handovers
        .chain([cover.from])
        .flat_map(|at| schedule.on_duty(at))
        .collect();
    let is_concerned = |to: &&Recipient| {
        to.is_named(&cover.person) || replaced.iter().any(|it| it.address == to.address)
    };
    routing
        .recipients
        .iter()
        .filter(|to| to.is_person())
        .filter(is_concerned)
        .collect()
}

/// Returns the topics whose state the notice tells, and which its command and its button acknowledge.
fn topics(notice: &Notice, to: &Recipient, state: &State) -> Vec<Topic> {
    let cluster = &state.cluster;
    let is_told = |topic: &Topic| match notice.kind {
        NoticeKind::Tap(TapResult::Accepted | TapResult::Stale) => {
            is_open_for(cluster, *topic, &Subscription::for_recipient(to))
        }
        NoticeKind::AckEnds => (cluster.harm.acks.of_topic(*topic))
            .any(|it| it.until == Some(notice.expires) && is_reminded(to, it, state)),
        NoticeKind::Tap(TapResult::Rehearsed)
        | NoticeKind::Cover(_)
        | NoticeKind::CoverCancelled(_) => false,
    };
    Topic::all().filter(is_told).collect()
}

/// Returns `None` if the notice has nothing to say any more.
fn text<'a>(notice: &Notice, to: &Recipient, state: &'a State) -> Option<NoticeText<'a>> {
    let cover = |key| state.on_call.covers.iter().find(|it| it.key == key);
    let is_open = !topics(notice, to, state).is_empty();
    Some(match notice.kind {
        NoticeKind::Tap(TapResult::Rehearsed) => NoticeText::Rehearsed,
        NoticeKind::Tap(TapResult::Stale) => NoticeText::StaleTap,
        NoticeKind::Tap(TapResult::Accepted) if is_open => NoticeText::Outgrown,
        NoticeKind::Tap(TapResult::Accepted) => {
            let records = Topic::all().flat_map(|topic| state.cluster.harm.acks.of_topic(topic));
            let own = records.filter(|it| it.ack.by.as_deref().is_some_and(|by| to.is_author(by)));
            match own.max_by_key(|it| it.ack.at).and_then(|it| it.until) {
                Some(until) => NoticeText::TakenOver(until),
                None => NoticeText::StaleTap,
            }
        }
        NoticeKind::AckEnds => is_open.then_some(NoticeText::AckEnds(notice.expires))?,
        NoticeKind::Cover(key) => {
            NoticeText::Cover(cover(key).filter(|it| it.cancelled.is_none())?)
        }
        NoticeKind::CoverCancelled(key) => NoticeText::CoverCancelled(cover(key)?),
    })
}

pub(super) fn send(
    context: &Context,
    locked: &mut LockedState<'_>,
    routing: &Routing,
    until: Instant,
) {
    let is_due = |it: &&Notice| !it.is_sent && it.retry_at <= Some(context.now);
    let mut due = Vec::from_iter(locked.state.on_call.notices.iter().filter(is_due).cloned());
    // Somebody is waiting for the answer to a tap.
    due.sort_by_key(|it| it.kind.is_of_cover());
    for notice in due {
        let Some(to) = recipient_of(routing, &notice) else {
            continue;
        };
        let waits = notice.kind.is_of_cover()
            && (!is_outside_quiet_hours(context, to)
                || context.stands_by(&locked.state)
                || may_be_sent_twice(&locked.state));
        if waits || text(&notice, to, &locked.state).is_none() {
            continue;
        }
        let told = topics(&notice, to, &locked.state);
        let round = Round {
            context,
            routing,
            what: "notice",
            write: &|state, sender, _| {
                let said = text(&notice, to, state).unwrap_or(NoticeText::StaleTap);
                notice::write(context.mail_source(state), said, &told, to, sender)
            },
            record: &|state, _| {
                for known in state.on_call.notices.iter_mut().filter(|it| **it == notice) {
                    known.is_sent = true;
                }
            },
            until,
        };
        // A reminder's button must work before the alert rings again.
        let kept_until =
            (notice.kind == NoticeKind::AckEnds).then(|| later(notice.expires, PASS_JITTER));
        round.send_with_button(locked, to, &told, kept_until);
        let mut unsent = locked.state.on_call.notices.iter_mut();
        if let Some(failed) = unsent.find(|it| **it == notice && it.kind.is_of_cover()) {
            failed.retry_at = Some(later(context.now, COVER_RETRY));
        }
    }
}
