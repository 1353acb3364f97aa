//! Whose turn it is: the first and the second person, the rota, and the standby.

use std::cell::LazyCell;

use self::cover::Cover;
use self::stand_in::Readers;
use super::case::Case;
use super::compare::Comparison;
use super::compare::diff::Subscription;
use super::deadlines::{News, SendReason};
use super::news::escalation::{Escalation, EscalationState, is_subscribed};
use super::queue::QueuedMail;
use super::round::Round;
use super::told::{LastNotified, recipient_key};
use crate::config::{Recipient, Turn};
use crate::monitor::Topic;
use crate::timing::UNDELIVERABLE_AFTER;

mod cover;
mod stand_in;

/// Returns the news that reaches this recipient in their turn, or in spite of it.
pub(super) fn in_turn(case: &Case<'_>, mut news: Vec<News>) -> Vec<News> {
    if !case.is_in_turn() {
        news.retain(|it| case.is_heard_out_of_turn(it.send_reason));
        news.extend(case.second_person());
    }
    // No relief follows an update, so a stand-in who was never woken would be left with "still urgent".
    if case.escalation.stands_in && !case.comparison.told.was_urgent() {
        news.retain(|it| it.send_reason != SendReason::Update);
    }
    news.retain(|it| !case.escalation.stands_by() || case.is_sent_by_standby(it.send_reason));
    news
}

impl Case<'_> {
    /// Returns whether the recipient gets all news: they come first, stand in, or the open call has
    /// reached them.
    fn is_in_turn(&self) -> bool {
        let Comparison { told, now, .. } = self.comparison;
        // Off duty, the last mail may only have reported an end.
        let was_called = || self.second_person().is_some_and(|it| it.is_due(now));
        self.recipient.turn() == Turn::First
            || (self.escalation.stands_in && self.escalation.call.open_since().is_none())
            || (self.escalation.has_reached(told)
                && (!self.recipient.is_off_duty() || was_called()))
    }

    fn second_person(&self) -> Option<News> {
        let Comparison { told, now, .. } = self.comparison;
        let call = self
            .escalation
            .second_person(told, self.recipient.turn(), now);
        let earliest = call.into_iter().chain(self.end_of_own_ack()).min();
        earliest.filter(|_| self.wanted().next().is_some())
    }

    /// Whoever has taken over is called once when that runs out, even out of their turn.
    fn end_of_own_ack(&self) -> Option<News> {
        let Comparison {
            cluster,
            topic,
            told,
            ..
        } = self.comparison;
        let since = self.escalation.call.open_since()?;
        let author = cluster
            .harm
            .acks
            .expired_at(topic, since)?
            .ack
            .by
            .as_ref()?;
        let is_own = self.recipient.is_author(author);
        (is_own && told.mails.last() < Some(&since)).then(|| SendReason::CalledAgain.since(since))
    }

    /// Out of their turn, a recipient hears only of the end of what they were told.
    fn is_heard_out_of_turn(&self, send_reason: SendReason) -> bool {
        let Comparison { cluster, told, .. } = self.comparison;
        if !self.recipient.is_off_duty() {
            let was_woken = told.has_open_alert() || self.end_of_silenced_harm().is_some();
            return was_woken && send_reason.is_release();
        }
        // Good news waits while its mail could ring for something else. The all-clear never rings,
        // and its incident would be closed without it.
        match send_reason {
            SendReason::AllClear => true,
            _ if cluster.assessment().wakes() => false,
            _ if send_reason.is_release() => true,
            _ if self.escalation.call.open_since().is_some() => false,
            // The next person does not hear of what began and ended while this mail waited.
            SendReason::Undelivered => {
                let mut ended = self.comparison.diff.resolved.iter();
                ended.any(|(entity, _)| !told.said.listed.contains(entity))
            }
            _ => send_reason.is_good_news(),
        }
    }

    /// Beside an urgent harm that is news, as after the end of an acknowledgement, even good news
    /// would ring. The primary does that.
    fn is_sent_by_standby(&self, send_reason: SendReason) -> bool {
        let would_ring = || self.comparison.harms().any(|(_, it)| it.is_urgent());
        send_reason.finishes_thread() && !(send_reason.is_good_news() && would_ring())
    }
}

/// Returns what each recipient needs to know about the others, and about their own other topic.
pub(super) fn escalations<'a>(round: Round<'a>) -> impl Fn(&Recipient) -> Escalation<'a> {
    let Round {
        cluster,
        topic,
        rules,
        now,
        ..
    } = round;
    let (call, primary) = (EscalationState::of(cluster, topic), rules.primary);
    let own = move |to: &Recipient| Escalation {
        call: call.for_reader(cluster, topic, &Subscription::for_recipient(to)),
        wake: to.wake,
        shift: to.shift,
        primary,
        ..Escalation::default()
    };
    let (mut awake, mut reachable, mut failed) = (0, Vec::new(), Vec::new());
    let (mut reached, mut subscribed) = (Cover::default(), Cover::default());
    for recipient in rules.recipients {
        let escalation = own(recipient);
        if escalation.call == EscalationState::Calm && escalation.shift.is_none() {
            continue;
        }
        let (told, mail) = (round.told(recipient), round.queued_for(recipient));
        let is_stuck = |it: &QueuedMail| {
            it.held_until.is_none() && (it.attempts > 0 || it.has_waited(UNDELIVERABLE_AFTER, now))
        };
        let has_failed =
            mail.is_some_and(is_stuck) && !told.is_some_and(|it| escalation.has_reached(it));
        let is_reachable = is_subscribed(recipient, topic) && !has_failed;
        if escalation.shift.is_some_and(|it| it.is_on) {
            subscribed.add(recipient);
            if !has_failed {
                reached.add(recipient);
            }
        }
        if escalation.call == EscalationState::Calm {
            continue;
        }
        failed.extend(has_failed.then_some(recipient.turn()));
        if !recipient.is_program() {
            awake += usize::from(told.is_some_and(|it| it.was_woken(cluster, recipient.wake)));
            reachable.extend(is_reachable.then_some(recipient.turn()));
        }
    }
    let [reachable, failed] = [reachable, failed].map(|it| it.into_iter().min());
    let readers = LazyCell::new(move || Readers::new(round));
    move |recipient| {
        let is_before = |turn: Turn| turn < recipient.turn();
        Escalation {
            are_several_awake: awake > 1,
            is_first_unreached: if recipient.is_off_duty() {
                !reached.relieves(recipient, cluster, topic)
            } else {
                failed.is_some_and(is_before) && !reachable.is_some_and(is_before)
            },
            stands_in: (recipient.is_off_duty() && !subscribed.relieves(recipient, cluster, topic))
                || (stand_in::can_stand_in(recipient) && readers.leave_a_problem_to(recipient)),
            is_awake_elsewhere: is_awake_elsewhere(round, recipient),
            ..own(recipient)
        }
    }
}

fn is_awake_elsewhere(round: Round<'_>, recipient: &Recipient) -> bool {
    let to = recipient_key(&recipient.address);
    Topic::all().filter(|it| *it != round.topic).any(|it| {
        round.log.get(&to, it).is_some_and(LastNotified::is_awake)
            && !round.cluster.assessment().is_suppressed(it)
    })
}
