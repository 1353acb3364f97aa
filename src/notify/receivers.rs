//! The special cases of pagers and programs, which keep an alert open until a message closes it.
//!
//! - [`pages`] follows which alerts of a pager are acknowledged or over.
//! - [`check_events`] raises and clears each check for a program.
//! - [`open_alerts`] stores what is open for either.

use super::case::Case;
use super::compare::Comparison;
use super::deadlines::SendReason;
use crate::monitor::problems::entity::Entity;

pub(crate) mod check_events;
pub(crate) mod open_alerts;
pub(crate) mod pages;

impl<'a> Case<'a> {
    pub(super) fn is_for_recipient(&self, send_reason: SendReason) -> bool {
        let is_pager = self.recipient.is_pager();
        // A pager must not be left without a page while the next one waits.
        let ends_page = || {
            !pages::ended(self.comparison).is_empty()
                && (self.escalation.stands_by()
                    || self
                        .comparison
                        .of_new_problems(self.reportable(), self.notify.flapping)
                        .next()
                        .is_none())
        };
        send_reason.is_for(
            self.recipient,
            self.wants_all_clear() && (!is_pager || ends_page()),
        )
    }

    /// Nothing else closes the alert of a pager, or ends an emergency on a phone.
    pub(super) fn wants_all_clear(&self) -> bool {
        let Comparison { cluster, told, .. } = self.comparison;
        self.recipient.recovery.unwrap_or(self.notify.recovery)
            || self.recipient.is_pager()
            || (self.recipient.rings_until_cancelled()
                && told.was_woken(cluster, self.recipient.wake))
    }

    /// The all-clear has closed the alerts of pagers and programs, so they wait for nothing.
    pub(super) fn awaits_end_of_silenced_harm(&self) -> bool {
        self.comparison.told.awaits_end_of_silenced_harm()
            && self.recipient.is_person()
            && self.wants_all_clear()
    }

    /// An event has no end that people would want to hear of, but a program keeps its alert open.
    pub(super) fn has_event_expired(&self) -> bool {
        let Comparison { told, cluster, .. } = self.comparison;
        let mut listed = told.said.listed.iter();
        self.recipient.is_program()
            && listed.any(|(it, _)| it.is_event() && cluster.problem(it).is_none())
    }

    /// An event, such as a failed replication job, has no end that would close a page.
    pub(super) fn can_hear_of(&self, entity: &Entity) -> bool {
        !(self.recipient.is_pager() && entity.is_event())
    }

    /// A page cannot also acknowledge the earlier ones, so it follows that.
    pub(super) fn goes_first(&self, send_reason: SendReason) -> bool {
        self.recipient.is_pager() && send_reason == SendReason::TakenOver
    }

    /// Somebody else may have acknowledged. All but a pager must still hear of the outage.
    pub(super) fn needs_acknowledged_outage(&self) -> bool {
        let Comparison { cluster, topic, .. } = self.comparison;
        cluster.assessment().is_suppressed(topic) && !self.recipient.is_pager()
    }
}
