//! What the stages know of one recipient and one topic, and which problems concern that recipient.

use jiff::Timestamp;

use super::compare::Comparison;
use super::compare::diff::{ProblemRef, Subscription};
use super::news::escalation::Escalation;
use super::round::Round;
use super::wait::WaitReason;
use crate::config::{Notify, Recipient, Severity};
use crate::monitor::assessment::Reason;
use crate::monitor::problems::problem::Suppression;

pub(crate) struct Case<'a> {
    pub comparison: Comparison<'a>,
    pub recipient: &'a Recipient,
    /// Set if a mail to the recipient was already waiting before this pass.
    pub has_queued_mail: bool,
    /// When the last mail was sent, if no server has confirmed it. It may or may not have arrived.
    pub unconfirmed_at: Option<Timestamp>,
    pub notify: &'a Notify,
    pub escalation: Escalation<'a>,
}

impl<'a> Case<'a> {
    pub(super) fn new(
        round: Round<'a>,
        recipient: &'a Recipient,
        comparison: Comparison<'a>,
        escalation: Escalation<'a>,
    ) -> Self {
        Case {
            comparison,
            recipient,
            has_queued_mail: round.needed_since(recipient).is_some(),
            unconfirmed_at: round.unconfirmed(recipient).map(|sent| sent.at),
            notify: round.rules.notify,
            escalation,
        }
    }

    pub(super) fn subscription(&self) -> Subscription {
        Subscription::for_recipient(self.recipient)
    }

    /// Returns the problems whose end is news to the recipient.
    pub(super) fn ended(&self) -> impl Iterator<Item = ProblemRef<'a>> {
        self.comparison.diff.resolved.iter().copied()
    }

    /// Returns the problems that still last, are new to the recipient, and may be reported now.
    pub(super) fn reportable(&self) -> impl Iterator<Item = ProblemRef<'a>> {
        self.comparison.diff.new.iter().copied().filter(move |it| {
            it.1.is_active() && self.suppression(it).is_none() && self.can_hear_of(it.0)
        })
    }

    /// Returns the lasting problems that the recipient wants to hear of, even if acknowledged.
    pub(super) fn wanted(&self) -> impl Iterator<Item = ProblemRef<'a>> {
        let active = self.comparison.diff.active();
        active.filter(|it| {
            matches!(
                self.suppression(it),
                None | Some(WaitReason::Acknowledged(_))
            )
        })
    }

    /// Returns the lasting problems that no administrator has taken care of.
    pub(super) fn unsuppressed(&self) -> impl Iterator<Item = ProblemRef<'a>> {
        self.comparison
            .diff
            .active()
            .filter(|it| self.suppression(it).is_none())
    }

    /// If a harm can wait, a reader of critical alerts does not get it through an acknowledged problem:
    /// its new cause is a warning, which their mail would leave out.
    pub(super) fn wants(&self, harm: &Reason) -> bool {
        let is_theirs = harm.is_urgent() || self.recipient.severity == Severity::Warning;
        self.wanted()
            .filter(|problem| is_theirs || self.suppression(problem).is_none())
            .any(|problem| self.comparison.cluster.carries(problem, harm))
    }

    /// Returns why mails to this recipient must not report the problem, if there is a reason.
    pub(super) fn suppression(&self, (entity, problem): &ProblemRef<'_>) -> Option<WaitReason> {
        let Comparison { told, now, .. } = self.comparison;
        let entity = || (*entity).clone();
        let is_dropped = told
            .recent_drop(now)
            .is_some_and(|it| problem.changed <= it.revision);
        // The recipients of a standby have had their alerts from its primary. In a rota, the
        // colleague who has acknowledged a problem has had them.
        let was_alerted = told.has_open_alert()
            || self.escalation.primary.is_some()
            || self.escalation.shift.is_some();
        match problem.suppressed {
            Some(Suppression::Silenced) => Some(WaitReason::Silenced(entity())),
            Some(Suppression::Early) => Some(WaitReason::Early(entity(), problem.since)),
            None if was_alerted && problem.is_acknowledged() => {
                Some(WaitReason::Acknowledged(entity()))
            }
            None => is_dropped.then(|| WaitReason::Dropped(entity())),
        }
    }
}
