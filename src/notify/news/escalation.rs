//! The news for those who are on call: that nobody has acknowledged what is urgent, or that
//! somebody has.

use std::time::Duration;

use jiff::Timestamp;

use super::today;
use crate::config::{Recipient, Shift, Turn, Wake};
use crate::monitor::cluster::Cluster;
use crate::monitor::problems::ack::Ack;
use crate::monitor::standby::Primary;
use crate::monitor::{Category, Topic};
use crate::notify::compare::Comparison;
use crate::notify::compare::diff::Subscription;
use crate::notify::deadlines::{News, SendReason, later};
use crate::notify::queue::QueuedMail;
use crate::notify::told::LastNotified;
use crate::text::short_hash;
use crate::timing::PASS_JITTER;

/// Whether a topic needs somebody now, and whether it has them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum EscalationState<'a> {
    #[default]
    Calm,
    /// Since this time, it has been urgent in a way that nobody has acknowledged.
    Open(Timestamp),
    Acknowledged(&'a Ack),
    /// Nothing is urgent, and each cause of the latest failure is acknowledged or silenced.
    Suppressed(&'a Ack),
}

impl<'a> EscalationState<'a> {
    pub(crate) fn of(cluster: &'a Cluster, topic: Topic) -> Self {
        let Some((state, incident)) = cluster
            .topic(topic)
            .and_then(|it| Some((it, it.incident.as_ref()?)))
        else {
            return EscalationState::Calm;
        };
        if cluster.assessment().wakes_for(topic) {
            return incident
                .called
                .map_or(EscalationState::Calm, EscalationState::Open);
        }

        let acknowledged = state.announced().filter(|(_, it)| it.is_acknowledged());
        let newest = acknowledged.map(|(_, it)| it.since).max();
        let is_suppressed = |began| {
            state.active().all(|(_, it)| {
                !it.is_unsuppressed() || it.detail.is_symptom() || it.predates(began)
            })
        };
        match cluster.last_ack(topic).map(|record| &record.ack) {
            Some(ack) if cluster.assessment().is_suppressed(topic) => {
                EscalationState::Acknowledged(ack)
            }
            Some(ack) if newest.is_some_and(is_suppressed) => EscalationState::Suppressed(ack),
            _ => EscalationState::Calm,
        }
    }

    /// Adds what calls only a recipient with `wake = "today"`.
    pub(crate) fn for_reader(
        self,
        cluster: &'a Cluster,
        topic: Topic,
        subscription: &Subscription,
    ) -> Self {
        let incident = cluster.topic(topic).and_then(|it| it.incident.as_ref());
        let last_ack = cluster.last_ack(topic).map(|record| &record.ack);
        if today::is_needed(cluster, topic, subscription) {
            let clocks = [self.open_since(), incident.and_then(|it| it.called_today)];
            return clocks
                .into_iter()
                .flatten()
                .min()
                .map_or(EscalationState::Calm, EscalationState::Open);
        }
        let state = cluster.topic(topic).filter(|it| {
            subscription.wake == Wake::Today
                && self.open_since().is_none()
                && it.active().any(|(_, problem)| {
                    problem.pressing_since.is_some() && problem.is_acknowledged()
                })
        });
        state
            .and(last_ack)
            .map_or(self, EscalationState::Acknowledged)
    }

    pub(crate) fn open_since(self) -> Option<Timestamp> {
        match self {
            EscalationState::Open(since) => Some(since),
            EscalationState::Calm
            | EscalationState::Acknowledged(_)
            | EscalationState::Suppressed(_) => None,
        }
    }

    fn ack(self) -> Option<&'a Ack> {
        match self {
            EscalationState::Acknowledged(ack) | EscalationState::Suppressed(ack) => Some(ack),
            EscalationState::Calm | EscalationState::Open(_) => None,
        }
    }

    /// Returns a hash of who has taken over and why. The same words twice are no news.
    pub(crate) fn taker(self) -> Option<u64> {
        self.ack()
            .map(|it| short_hash(format!("{:?} {:?}", it.by, it.why).as_bytes()))
    }
}

/// What a recipient's news depends on beside their own last mail.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Escalation<'a> {
    pub call: EscalationState<'a>,
    pub wake: Wake,
    pub shift: Option<Shift>,
    /// Set on a standby.
    pub primary: Option<Primary>,
    /// Set if several recipients were told that it is urgent.
    pub are_several_awake: bool,
    /// Set if a message to somebody who comes before this recipient cannot be delivered, nor to any
    /// other of them. For a recipient who is off duty, only those on duty count.
    pub is_first_unreached: bool,
    /// Set if the recipient gets even what can wait out of their turn, because it reaches nobody
    /// who comes before them.
    pub stands_in: bool,
    /// Set if the recipient believes that the other topic needs somebody now.
    pub is_awake_elsewhere: bool,
}

/// Returns the time from which the next repeat is counted. If no pass ran when the `last` mail was
/// due, its delay would push back every later repeat. So up to a tenth of `every` is made up for.
pub(crate) fn on_schedule(
    last: Timestamp,
    previous: Option<Timestamp>,
    every: Duration,
) -> Timestamp {
    let due = previous.map(|it| later(it, every));
    due.filter(|due| later(*due, PASS_JITTER) < last && last <= later(*due, every / 10))
        .unwrap_or(last)
}

impl Escalation<'_> {
    pub(crate) fn stands_by(self) -> bool {
        self.primary == Some(Primary::Up)
    }

    fn is_off(self) -> bool {
        self.shift.is_some_and(|it| !it.is_on)
    }

    /// Returns since when the call has been open. A handover begins it anew for those with `duty`.
    fn open_in_shift_since(self) -> Option<Timestamp> {
        let handover = self.shift.and_then(|it| it.since);
        self.call
            .open_since()
            .map(|it| handover.map_or(it, |time| time.max(it)))
    }

    /// Returns news if the call is older than the recipient's duty, or the end of an acknowledgement
    /// has begun it, and they have had no mail since.
    pub(super) fn called_again(self, found: Comparison<'_>) -> Option<News> {
        let (called, since) = self.call.open_since().zip(self.open_in_shift_since())?;
        let is_handover = since > called && !self.is_off();
        let has_ack_ended = found
            .cluster
            .harm
            .acks
            .expired_at(found.topic, called)
            .is_some();
        ((is_handover || has_ack_ended) && found.told.mails.last() < Some(&since))
            .then(|| SendReason::CalledAgain.since(since))
    }

    pub(crate) fn repeat(self, last_mail: Timestamp, every: Duration) -> Option<News> {
        let last = self.call.open_since()?.max(last_mail);
        Some(SendReason::Repeat.since(later(last, every)))
    }

    /// Returns when a second person is woken. Whoever is up anyway reads in each mail that this topic
    /// is urgent too, and hears its end only in its own thread.
    pub(crate) fn second_person(
        self,
        told: &LastNotified,
        turn: Turn,
        now: Timestamp,
    ) -> Option<News> {
        let since = self.open_in_shift_since()?;
        let in_turn = match turn {
            Turn::After(after) => Some(later(since, after)),
            Turn::First | Turn::LastResort => None,
        };
        let is_up = self.is_awake_elsewhere && !told.was_urgent() && !self.is_off();
        let early = (is_up || self.is_first_unreached).then_some(now);
        let due = in_turn.into_iter().chain(early).min()?;
        Some(SendReason::SecondPerson.since(due))
    }

    /// Returns whether the last mail was about the call that is open now.
    pub(crate) fn has_reached(self, told: &LastNotified) -> bool {
        let is_awake = told.has_open_alert()
            && !(told.said.answers.wakefulness.is_calm() && self.wake == Wake::Now)
            && told.said.answers.taker.is_none();
        is_awake
            && self
                .open_in_shift_since()
                .is_some_and(|since| told.mails.last() >= Some(&since))
    }

    /// A pager keeps ringing until it is told, so it hears even of what is not urgent.
    pub(crate) fn takeover(self, found: Comparison<'_>, recipient: &Recipient) -> Option<News> {
        let Comparison { told, now, .. } = found;
        let ack = self.call.ack()?;
        // It covers no later alert. One of the pass that was running may have left just after it.
        let covers_last_alert =
            told.alerted.or(told.mails.last().copied()) <= Some(later(ack.at, PASS_JITTER));
        let was_woken = matches!(self.call, EscalationState::Acknowledged(_))
            && (self.are_several_awake || recipient.rings_until_cancelled())
            && told.was_woken(found.cluster, self.wake);
        // A further cause of an acknowledged harm has paged, and is mended.
        let is_acknowledged_again =
            recipient.is_pager() && told.is_awake() && found.is_alarm_suppressed();
        let is_wanted =
            is_acknowledged_again || (covers_last_alert && (recipient.is_pager() || was_woken));
        let is_told = told.said.answers.taker == self.call.taker();
        (is_wanted && !is_told).then(|| SendReason::TakenOver.since(now))
    }
}

/// Returns whether the topic needs this recipient, and nobody has acknowledged that.
pub(crate) fn is_open_for(cluster: &Cluster, topic: Topic, subscription: &Subscription) -> bool {
    let call = EscalationState::of(cluster, topic).for_reader(cluster, topic, subscription);
    matches!(call, EscalationState::Open(_))
}

/// Returns whether the mail is sent because nobody has acknowledged what is urgent.
pub(crate) fn is_escalation(cluster: &Cluster, mail: &QueuedMail) -> bool {
    matches!(
        mail.send_reason,
        Some(SendReason::Repeat | SendReason::SecondPerson | SendReason::CalledAgain)
    ) && is_open_for(cluster, mail.topic(), &mail.subscription)
}

/// Returns whether an acknowledgement in this topic would stop a repeat, an escalation or a ringing
/// phone, or tell somebody else.
pub(crate) fn is_ack_of_use(recipients: &[Recipient], topic: Topic) -> bool {
    let subscribers = || recipients.iter().filter(|it| is_subscribed(it, topic));
    let is_called_again = |it: &Recipient| {
        it.repeat.is_some() || it.after.is_some() || it.has_ack_button || it.rings_until_cancelled()
    };
    subscribers().filter(|it| !it.is_program()).count() > 1 || subscribers().any(is_called_again)
}

pub(crate) fn is_subscribed(recipient: &Recipient, topic: Topic) -> bool {
    let mut checks = recipient.checks.iter();
    checks.any(|it| Category::from_check(*it).topic() == topic)
}
