//! All rules for alerts in quiet hours. A mail that is due waits for their end, unless one of these
//! holds:
//!
//! - It is urgent, or ends what was: `is_urgent`.
//! - The recipient is called, by a repeat, in their turn, or for `wake = "today"`: `is_called`.
//! - It makes no sound, as a takeover or an update: `silent_mail`.
//!
//! `queue flush` and `test-mail` ignore quiet hours. Reports are no alerts, see `pass/bulletins.rs`.

use jiff::Timestamp;

use super::case::Case;
use super::compare::{Comparison, Knowledge};
use super::deadlines::SendReason;
use super::decide::Due;
use super::queue::{MailKind, QueuedMail};
use super::round::MailRules;
use super::told::LastNotified;
use crate::config::{Severity, Turn};
use crate::monitor::Topic;
use crate::monitor::harm::Urgency;

/// Returns the mail that is due in place of `due`, and until when quiet hours hold it.
pub(super) fn screen(
    case: &Case<'_>,
    knowledge: &Knowledge<'_>,
    due: Due,
    rules: &MailRules<'_>,
) -> (Due, Option<Timestamp>) {
    let may_wait = case.recipient.quiet_hours.is_some()
        && !is_urgent(knowledge.confirmed(), knowledge.read())
        && !case.is_called(due.send_reason);
    let held_until = may_wait
        .then(|| (rules.quiet_until)(case.recipient))
        .flatten();
    match held_until.and_then(|_| case.silent_mail()) {
        Some(silent) => (silent, None),
        None => (due, held_until),
    }
}

/// Returns the mail with the result of [`screen`].
pub(super) fn hold(
    case: &Case<'_>,
    mut mail: QueuedMail,
    held_until: Option<Timestamp>,
    rules: &MailRules<'_>,
) -> QueuedMail {
    if mail.held_until.is_some() {
        mail.is_released_early =
            held_until.is_none() && (rules.quiet_until)(case.recipient).is_some();
    }
    mail.hold_until(held_until, case.comparison.now);
    mail
}

/// Returns whether to send a mail despite quiet hours. `read` is what the recipient knows if the
/// last, unconfirmed mail has arrived.
fn is_urgent(found: Comparison<'_>, read: &LastNotified) -> bool {
    let Comparison {
        cluster,
        topic,
        diff,
        ..
    } = found;
    // Clients may suffer in a new way, although no check has found a new problem.
    let mut harms = found.harms();
    if diff.active().next().is_some()
        && harms.any(|(news, it)| news.is_due(found.now) && it.statement.urgency() == Urgency::Now)
    {
        return true;
    }
    // Whoever was woken must learn that they may go back to bed (promise 4).
    if (Comparison {
        told: read,
        ..found
    })
    .is_relief()
    {
        return true;
    }
    // So must whoever got another critical mail, unless that was about space.
    if diff.is_all_clear() && topic == Topic::Outage {
        return read.awaits_critical_all_clear();
    }
    diff.severity() == Severity::Critical && cluster.assessment().wakes()
}

impl Case<'_> {
    /// Returns whether the recipient is called, which passes quiet hours even if another reason
    /// names the mail.
    pub(crate) fn is_called(&self, send_reason: SendReason) -> bool {
        let Comparison { told, now, .. } = self.comparison;
        let is_open =
            self.escalation.call.open_since().is_some() || self.escalation.is_awake_elsewhere;
        let repeat = self
            .repeat()
            .filter(|it| it.is_due(now) && self.is_for_recipient(it.send_reason));
        (self.recipient.turn() != Turn::First && is_open)
            || send_reason == SendReason::CalledAgain
            || (told.has_open_alert() && repeat.is_some())
            || self
                .comparison
                .rings_for_today(&self.subscription(), send_reason)
            || self.hears_end_of_call()
    }

    /// A repair that runs again resolves no problem. Whoever gets no such good news, as a pager, must
    /// not have other news pass the quiet hours in its place.
    fn hears_end_of_call(&self) -> bool {
        let has_resolved = !self.comparison.diff.resolved.is_empty();
        self.comparison.ends_call_for_today(self.recipient.wake)
            && (has_resolved || self.is_for_recipient(SendReason::FailureOver))
    }

    /// A takeover or an update passes quiet hours because it makes no sound, so no louder reason
    /// may name its mail.
    fn silent_mail(&self) -> Option<Due> {
        let told = self.comparison.told;
        let (kind, send_reason) = if told.has_open_alert() && self.takeover().is_some() {
            (MailKind::Reminder, SendReason::TakenOver)
        } else if self.has_update() && told.was_urgent() {
            (MailKind::Updated, SendReason::Update)
        } else {
            return None;
        };
        Some(Due { kind, send_reason })
    }
}
