//! The news that nothing in the cluster causes: a queued mail, a takeover, a repeat or a reminder.

use super::escalation::on_schedule;
use crate::notify::case::Case;
use crate::notify::compare::Comparison;
use crate::notify::compare::diff::ProblemRef;
use crate::notify::deadlines::{News, SendReason, later};
use crate::notify::wait::WaitReason;
use crate::timing::MAX_REMINDER_PAUSE;

impl Case<'_> {
    /// Returns news if a mail that is already in the queue still has something to report.
    pub(super) fn undelivered(&self) -> Option<News> {
        let Comparison {
            cluster,
            topic,
            told,
            diff,
            now,
            ..
        } = self.comparison;
        // A mail that was not confirmed may have been lost, so the next one repeats its contents.
        let may_be_lost = self.unconfirmed_at.is_some() || told.may_be_lost;
        let lacks_outage = self.needs_acknowledged_outage();
        let lacks_harm = (cluster.assessment().harms()).any(|(kind, reason)| {
            reason.topic == topic && reason.is_urgent() && !told.said.harms.contains(&kind)
        });
        let has_returned_unheard = |(_, problem): &&ProblemRef<'_>| {
            lacks_outage && lacks_harm && problem.last_onset() > self.comparison.last_mail()
        };
        let to_repeat =
            (diff.unchanged.iter()).filter(|problem| may_be_lost || has_returned_unheard(problem));
        let mut contents = diff.new.iter().chain(&diff.resolved).chain(to_repeat);
        let is_needed = (self.has_queued_mail || told.may_be_lost)
            && !diff.is_all_clear()
            && contents.any(|it| match self.suppression(it) {
                None => true,
                Some(WaitReason::Acknowledged(_)) => lacks_outage,
                Some(_) => false,
            });
        is_needed.then(|| SendReason::Undelivered.since(now))
    }

    pub(crate) fn takeover(&self) -> Option<News> {
        let news = self.escalation.takeover(self.comparison, self.recipient);
        news.filter(|_| !self.recipient.is_program() && self.wanted().next().is_some())
    }

    pub(crate) fn repeat(&self) -> Option<News> {
        // A mail that may be lost has called nobody.
        let mails = self.comparison.told.mails.iter().rev().copied();
        let mut mails = mails.filter(|it| Some(*it) != self.unconfirmed_at);
        let (last, called) = (mails.next()?, self.escalation.call.open_since()?);
        // No repeat is due before the call has lasted for one interval.
        let previous = mails.next().map(|it| it.max(called));
        let every = self.recipient.repeat?;
        let news = self
            .escalation
            .repeat(on_schedule(last, previous, every), every);
        news.filter(|_| self.wanted().next().is_some())
    }

    /// The first reminder follows `notify.remind_every` after the last mail. After that, each pause
    /// is twice as long as the one before.
    pub(super) fn reminder(&self) -> Option<News> {
        let Comparison { told, now, .. } = self.comparison;
        let every = self.notify.remind_every?;
        let doubled = every.saturating_mul(2_u32.saturating_pow(told.reminders));
        let pause = doubled.min(MAX_REMINDER_PAUSE.max(every));
        let is_open = self
            .unsuppressed()
            .any(|(it, _)| told.said.listed.contains(it) && !it.is_event());
        let last = told
            .mails
            .last()
            .filter(|_| is_open && told.recent_drop(now).is_none())?;
        Some(SendReason::Reminder.since(later(*last, pause)))
    }
}
