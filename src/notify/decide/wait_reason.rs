//! Chooses the reason that best explains why no mail leaves.

use crate::config::Turn;
use crate::notify::case::Case;
use crate::notify::compare::Comparison;
use crate::notify::deadlines::SendReason;
use crate::notify::wait::WaitReason;

impl Case<'_> {
    pub(super) fn wait_reason(&self) -> WaitReason {
        let Comparison { told, diff, .. } = self.comparison;
        if told.has_open_alert() && diff.is_all_clear() && self.has_ended() {
            return if self.wants_all_clear() {
                WaitReason::Unsettled
            } else {
                WaitReason::NoRecovery
            };
        }
        if diff.is_all_clear() && self.awaits_end_of_silenced_harm() {
            return WaitReason::Unsettled;
        }
        if self.escalation.stands_by() && self.reportable().next().is_some() {
            return WaitReason::Standby;
        }
        if self.recipient.is_off_duty() && !diff.is_all_clear() {
            return WaitReason::OffDuty;
        }
        if self.recipient.turn() != Turn::First && !told.has_open_alert() && !diff.is_all_clear() {
            return WaitReason::SecondPerson;
        }
        let mut waiting = self
            .comparison
            .of_new_problems(self.reportable(), self.notify.flapping);
        let early = waiting.find(|(news, _)| news.send_reason != SendReason::MoreOfTheSame);
        let early = early.map(|(_, (entity, it))| WaitReason::Early(entity.clone(), it.since));
        let last = told
            .mails
            .last()
            .filter(|_| told.has_open_alert() && !diff.is_all_clear());
        let unwanted = match last {
            Some(_) => None,
            None => self.unwanted(),
        };
        let subscription = self.subscription();
        // The recipient's `severity` or `checks` explains a missing mail better than a suppressed
        // problem that they would not get anyway.
        let suppressed = diff
            .suppressed
            .iter()
            .filter(|(entity, it)| unwanted.is_none() || subscription.wants(entity, it))
            .find_map(|it| match it.1.recovered_at() {
                Some(since) => Some(WaitReason::Recovering(it.0.clone(), since)),
                None => self.suppression(it),
            });
        (early.or_else(|| self.reason_for_long_rest()).or(suppressed))
            .or(last.map(|it| WaitReason::Notified(*it)))
            .or(unwanted)
            .unwrap_or(WaitReason::AllWell)
    }

    fn reason_for_long_rest(&self) -> Option<WaitReason> {
        let Comparison {
            cluster,
            topic,
            now,
            ..
        } = self.comparison;
        let awaits_all_clear = self.expected_end()?.send_reason == SendReason::AllClear;
        let (entity, risk) = cluster.topic(topic)?.relapse_risk(now)?;
        (awaits_all_clear && self.notify.flapping)
            .then(|| WaitReason::MayReturn(entity.clone(), risk))
    }

    /// Returns which setting keeps a reported problem from the recipient.
    fn unwanted(&self) -> Option<WaitReason> {
        let Comparison { cluster, topic, .. } = self.comparison;
        let subscription = self.subscription();
        let (entity, _) = cluster.topic(topic)?.active().find(|(entity, it)| {
            it.is_reported() && !entity.is_contact() && !subscription.wants(entity, it)
        })?;
        Some(if subscription.checks.contains(&entity.check()) {
            WaitReason::NotCritical(entity.clone())
        } else {
            WaitReason::OtherCheck(entity.clone())
        })
    }
}
