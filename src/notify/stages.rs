//! The way from a problem to a mail, for one recipient and one topic. No stage changes anything.

use jiff::Timestamp;

use super::case::Case;
use super::compare::diff::Subscription;
use super::compare::{Comparison, Knowledge};
use super::deadlines::{SendReason, later};
use super::decide::{Decision, Due};
use super::news::escalation::Escalation;
use super::queue::{MailKind, QueuedMail};
use super::round::Round;
use super::told::LastNotified;
use super::wait::Wait;
use super::{backstop, decide, duty, news, quiet};
use crate::config::Recipient;
use crate::monitor::problems::topic_state::TopicState;
use crate::timing::PASS_JITTER;

/// What one recipient needs to get about one topic.
pub(super) enum Planned {
    Mail(Box<QueuedMail>),
    Nothing(Wait),
}

/// Returns what the recipient needs, and their new entry in the log if that changes without a mail.
pub(super) fn plan_for(
    round: Round<'_>,
    recipient: &Recipient,
    escalation: Escalation<'_>,
) -> (Planned, Option<LastNotified>) {
    let Round {
        cluster,
        topic,
        rules,
        now,
        ..
    } = round;
    let (nothing, wanted) = (
        LastNotified::default(),
        Subscription::for_recipient(recipient),
    );
    let told = round.told(recipient).unwrap_or(&nothing);
    let since = round.needed_since(recipient).unwrap_or(now);

    // Compare this pass with the recipient's last mail.
    let knowledge = Knowledge::new(cluster, topic, told, &wanted, since, now)
        .with_unconfirmed(round.unconfirmed(recipient));
    let case = Case::new(round, recipient, knowledge.comparison(), escalation);
    // Each difference is news, with a deadline.
    let mut news = news::find(&case);
    news.extend(backstop::update(&case));
    let news = duty::in_turn(&case, news);
    // A mail is due at the earliest deadline.
    let decision = decide::at_deadline(&case, news);
    let entry = decide::log_entry(&case, &knowledge, &decision);
    let due = match decision {
        Decision::Send(due) => due,
        Decision::Wait(wait) => return (Planned::Nothing(wait), entry),
    };
    let (due, held_until) = quiet::screen(&case, &knowledge, due, rules);
    let mail = queue(round, &case, due, held_until);
    (Planned::Mail(Box::new(mail)), entry)
}

/// Returns the mail for the queue. One that is already there keeps its id and its attempts.
pub(super) fn queue(
    round: Round<'_>,
    case: &Case<'_>,
    due: Due,
    held_until: Option<Timestamp>,
) -> QueuedMail {
    let Round {
        cluster,
        topic,
        now,
        ..
    } = round;
    let to = case.recipient;
    let new = QueuedMail {
        since: round.needed_since(to).unwrap_or(now),
        category: case.comparison.diff.main_category(topic),
        send_reason: Some(due.send_reason),
        ..QueuedMail::new(
            Some(to.destination()),
            topic,
            case.subscription(),
            due.kind,
            now,
        )
    };
    let last_change = cluster.topic(topic).map_or(0, TopicState::last_change);
    let mail = refresh_queued(round.queued_for(to).cloned(), new, last_change);
    let mut mail = quiet::hold(case, mail, held_until, round.rules);
    if case.would_comfort_blindly(due.kind) || case.would_precede_all_clear() {
        mail.next_attempt = mail.next_attempt.max(Some(later(now, PASS_JITTER)));
    }
    mail
}

/// Returns the queued mail with the contents of `new`, or `new` itself if no mail is queued. After
/// a change in the cluster, the mail is tried at once, even if an earlier attempt failed.
fn refresh_queued(queued: Option<QueuedMail>, new: QueuedMail, last_change: u64) -> QueuedMail {
    let Some(mut mail) = queued else {
        return new;
    };
    (mail.kind, mail.since, mail.category) = (new.kind, new.since, new.category);
    mail.subscription = new.subscription;
    mail.send_reason = new
        .send_reason
        .filter(|it| *it != SendReason::Undelivered)
        .or(mail.send_reason.filter(|it| *it != SendReason::TakenOver))
        .or(new.send_reason);
    if last_change > mail.tried {
        mail.next_attempt = None;
    }
    mail
}

impl Case<'_> {
    /// The first pass without a monitor is not urgent, because an election may be the reason. Whoever
    /// was woken would take its mail for the end of "now" (promise 3).
    fn would_comfort_blindly(&self, kind: MailKind) -> bool {
        let Comparison { cluster, told, .. } = self.comparison;
        let knows_of_block = told.was_urgent()
            || self.escalation.is_awake_elsewhere
            || (told.said.alarm.attended.iter())
                .any(|harm| harm.stops_clients() && told.said.harms.contains(harm));
        (kind == MailKind::Cleared || knows_of_block) && cluster.assessment().awaits_monitors()
    }

    /// Returns whether a first mail could only say that checks run again for now, as after this node
    /// has lost its network. Their all-clear says the same a few minutes later.
    fn would_precede_all_clear(&self) -> bool {
        let Comparison { told, diff, .. } = self.comparison;
        let mut problems = diff.all().filter(|(entity, _)| !entity.is_contact());
        !told.has_open_alert()
            && self.unconfirmed_at.is_none()
            && diff.new.iter().any(|(entity, _)| entity.is_check())
            && problems.all(|(entity, it)| entity.is_check() && !it.is_active())
    }
}
