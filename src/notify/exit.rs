//! Takes a mail out of the queue, and records what its recipient knows then.

use jiff::Timestamp;

use super::compare::Knowledge;
use super::deadlines::SendReason;
use super::plan::Planner;
use super::queue::{MailId, QueuedMail};
use super::told::{Claims, DroppedMail, LastNotified, Report, SentMail, recipient_key};
use crate::monitor::Topic;
use crate::monitor::cluster::Cluster;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum QueueExit {
    /// A mail server, webhook or command has accepted the mail.
    Delivered(Box<SentMail>),
    /// An administrator has dropped the mail. The number is the revision of the state that they
    /// saw. Later changes are still reported.
    Dropped(u64),
}

impl Planner<'_> {
    /// Removes a mail from the queue after it was sent or dropped. Records what its recipient knows
    /// now.
    pub(crate) fn finish(
        &mut self,
        cluster: &Cluster,
        id: &MailId,
        ending: QueueExit,
        now: Timestamp,
    ) {
        let Some(mail) = self.queue.take(id) else {
            return;
        };
        let topic = mail.topic();
        let Some(topic_state) = cluster.topic(topic) else {
            return;
        };
        let to = mail.address().map(recipient_key).unwrap_or_default();
        let known = self
            .log
            .get(&to, topic)
            .filter(|told| told.closed.is_none())
            .cloned();
        let last_notified = known.unwrap_or_else(|| match (&ending, &mail.unconfirmed) {
            (QueueExit::Dropped(_), None) => {
                LastNotified::before_dropped_mail(cluster.assessment())
            }
            _ => LastNotified::default(),
        });
        if let QueueExit::Delivered(sent) = &ending {
            // A relief that is still queued must find the "now" that it takes back.
            let is_relief = |it: &QueuedMail| {
                it.send_reason.is_some_and(SendReason::is_relief) && it.address() == mail.address()
            };
            let calms =
                sent.said.answers.wakefulness.is_calm() && !self.queue.iter().any(is_relief);
            // The answers of this mail replace those of the other topic.
            for other in Topic::all().filter(|it| *it != topic) {
                if let Some(mut told) = self.log.get(&to, other).cloned() {
                    told.keep_harms(sent);
                    if calms && !mail.is_to_pager() && told.is_alarm_over(cluster.assessment()) {
                        told.calm_down();
                    }
                    self.log.set(&to, other, told);
                }
            }
        }
        let last_notified = match ending {
            QueueExit::Delivered(sent) => last_notified.after_mail(&SentMail { at: now, ..*sent }),
            QueueExit::Dropped(revision) => {
                let (wanted, since) = (&mail.subscription, mail.since);
                let knowledge = Knowledge::new(cluster, topic, &last_notified, wanted, since, now)
                    .with_unconfirmed(mail.unconfirmed.as_ref());
                let read = knowledge.read().clone();
                LastNotified {
                    dropped: Some(DroppedMail { at: now, revision }),
                    said: Report {
                        // While `severity` is set, the recipient still gets an all-clear. If all
                        // problems are over, the dropped mail was the all-clear, so set `None`.
                        severity: read.said.severity.min(topic_state.severity()),
                        // The dropped mail may be the one that corrects them.
                        answers: Claims::default(),
                        ..read.said
                    },
                    ..read
                }
            }
        };
        self.log.set(&to, topic, last_notified);
    }
}
