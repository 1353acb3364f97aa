//! Passes a problem on to the next person once it has reached nobody for [`STAND_IN_AFTER`].
//!
//! Either no message to its readers can be delivered, or their `checks` and `severity` leave it
//! without a reader. A message that quiet hours hold back is no such failure.

use std::collections::BTreeSet;

use crate::config::{Recipient, Turn};
use crate::monitor::age;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::own_fault::OwnFault;
use crate::monitor::problems::problem::Problem;
use crate::monitor::problems::topic_state::TopicState;
use crate::notify::compare::diff::{ProblemDiff, ProblemRef, Subscription};
use crate::notify::round::Round;
use crate::notify::told::LastNotified;
use crate::timing::STAND_IN_AFTER;

/// A pager or a program with `after` takes only escalations, because it may ring for any message.
pub(super) fn can_stand_in(recipient: &Recipient) -> bool {
    recipient.is_off_duty() || (recipient.turn() != Turn::First && recipient.is_person())
}

/// The recipients who can get a problem that is not urgent.
pub(super) struct Readers<'a> {
    round: Round<'a>,
    all: Vec<Reader<'a>>,
}

struct Reader<'a> {
    recipient: &'a Recipient,
    subscription: Subscription,
    /// The new problems in a message that has been undeliverable for too long.
    undelivered: BTreeSet<&'a Entity>,
}

impl<'a> Readers<'a> {
    pub(super) fn new(round: Round<'a>) -> Self {
        let recipients = round.rules.recipients.iter();
        let all = recipients
            .filter(|it| it.turn() == Turn::First || can_stand_in(it))
            .map(|it| Reader::new(round, it))
            .collect();
        Readers { round, all }
    }

    /// Returns whether `next` wants a problem that reaches nobody who comes before them.
    pub(super) fn leave_a_problem_to(&self, next: &Recipient) -> bool {
        let Round { cluster, topic, .. } = self.round;
        let earlier: Vec<&Reader<'_>> = self.all.iter().filter(|it| it.precedes(next)).collect();
        let subscription = Subscription::for_recipient(next);
        let problems = cluster
            .topic(topic)
            .into_iter()
            .flat_map(TopicState::active);
        problems
            .filter(|(_, it)| it.is_unsuppressed() && !it.is_acknowledged())
            .filter(|(entity, it)| subscription.wants(entity, it))
            .any(|it| self.reaches_none_of(&earlier, it))
    }

    fn reaches_none_of(&self, earlier: &[&Reader<'_>], (entity, problem): ProblemRef<'_>) -> bool {
        let Round { cluster, now, .. } = self.round;
        let readers = || earlier.iter().filter(|it| it.can_hear_of(entity, problem));
        if readers().next().is_none() {
            // Beside an urgent alert of the other topic, the message would ring.
            return age(problem.since, now) >= STAND_IN_AFTER && !cluster.assessment().wakes();
        }
        // A program may only keep a log, so it does not replace a person who should have heard.
        let has_person = readers().any(|it| !it.recipient.is_program());
        readers()
            .filter(|it| !(has_person && it.recipient.is_program()))
            .all(|it| it.undelivered.contains(entity))
    }
}

impl<'a> Reader<'a> {
    fn new(round: Round<'a>, recipient: &'a Recipient) -> Self {
        let subscription = Subscription::for_recipient(recipient);
        let overdue = round.queued_for(recipient).filter(|mail| {
            // Under hourly cron, a second attempt that was planned soon is only now to come.
            let awaits_second_attempt = mail.attempts == 1 && mail.last_pause() < STAND_IN_AFTER;
            mail.held_until.is_none()
                && mail.has_waited(STAND_IN_AFTER, round.now)
                && !awaits_second_attempt
        });
        let nothing = LastNotified::default();
        let told = round.told(recipient).unwrap_or(&nothing);
        let diff = (overdue.zip(round.cluster.topic(round.topic)))
            .map(|(mail, state)| ProblemDiff::new(state, &subscription, told, mail.since));
        let undelivered = diff.into_iter().flat_map(|it| it.new);
        Reader {
            recipient,
            undelivered: undelivered.map(|(entity, _)| entity).collect(),
            subscription,
        }
    }

    /// The mail about a server's new key may have gone to an impostor with that key.
    fn can_hear_of(&self, entity: &Entity, problem: &Problem) -> bool {
        let is_new_key = matches!(entity, Entity::OwnFault(OwnFault::NewKey(_)));
        self.subscription.wants(entity, problem)
            && (!is_new_key || self.recipient.webhook.is_some())
    }

    /// For somebody who is off duty, only those on duty count, and not the team's mailbox.
    fn precedes(&self, next: &Recipient) -> bool {
        if next.is_off_duty() {
            self.recipient.shift.is_some_and(|it| it.is_on)
        } else {
            self.recipient.turn() < next.turn()
        }
    }
}
