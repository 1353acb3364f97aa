//! Compares this pass with what a recipient knows from their last mail.
//!
//! [`diff`] compares the problems, and [`extent`] measures whether the outage has grown.

use jiff::Timestamp;

use super::compare::diff::{ProblemDiff, Subscription};
use super::told::unconfirmed::{assume_delivered, is_outdated};
use super::told::{LastNotified, SentMail};
use crate::monitor::Topic;
use crate::monitor::cluster::Cluster;

pub mod diff;
pub(crate) mod extent;

/// What a recipient knows of a topic, and how this pass differs from that.
pub(crate) struct Knowledge<'a> {
    cluster: &'a Cluster,
    topic: Topic,
    subscription: &'a Subscription,
    /// When the recipient first needed the mail.
    needed_since: Timestamp,
    now: Timestamp,
    told: &'a LastNotified,
    diff: ProblemDiff<'a>,
    /// What they know if the last mail has arrived, although no server has confirmed it.
    if_read: Option<LastNotified>,
    /// The difference from that. Set if the unconfirmed mail is outdated, and cannot be sent again.
    diff_if_read: Option<ProblemDiff<'a>>,
}

impl<'a> Knowledge<'a> {
    pub(crate) fn new(
        cluster: &'a Cluster,
        topic: Topic,
        told: &'a LastNotified,
        subscription: &'a Subscription,
        needed_since: Timestamp,
        now: Timestamp,
    ) -> Self {
        let mut knowledge = Knowledge {
            cluster,
            topic,
            subscription,
            needed_since,
            now,
            told,
            diff: ProblemDiff::default(),
            if_read: None,
            diff_if_read: None,
        };
        knowledge.diff = knowledge.diff_from(told);
        knowledge
    }

    /// Adds the last mail, if no server has confirmed it. It may or may not have arrived.
    pub(super) fn with_unconfirmed(mut self, sent: Option<&SentMail>) -> Self {
        if let Some((sent, topic_state)) = sent.zip(self.cluster.topic(self.topic)) {
            let if_read = assume_delivered(self.told, sent, topic_state, &self.diff);
            self.diff_if_read = is_outdated(sent, &self.diff).then(|| self.diff_from(&if_read));
            self.if_read = Some(if_read);
        }
        self
    }

    fn diff_from(&self, told: &LastNotified) -> ProblemDiff<'a> {
        let diff = |it| ProblemDiff::new(it, self.subscription, told, self.needed_since);
        self.cluster.topic(self.topic).map(diff).unwrap_or_default()
    }

    /// Compares with the last mail that a server has confirmed.
    pub(crate) fn confirmed(&self) -> Comparison<'_> {
        Comparison {
            cluster: self.cluster,
            topic: self.topic,
            told: self.told,
            diff: &self.diff,
            now: self.now,
        }
    }

    /// Returns the comparison that decides. An outdated mail counts as read, so that the next one
    /// reports the changes.
    pub(super) fn comparison(&self) -> Comparison<'_> {
        match &self.diff_if_read {
            Some(diff) => Comparison {
                told: self.read(),
                diff,
                ..self.confirmed()
            },
            None => self.confirmed(),
        }
    }

    /// Returns what the recipient knows if each mail has arrived.
    pub(super) fn read(&self) -> &LastNotified {
        self.if_read.as_ref().unwrap_or(self.told)
    }

    pub(super) fn is_unconfirmed_outdated(&self) -> bool {
        self.diff_if_read.is_some()
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Comparison<'a> {
    pub cluster: &'a Cluster,
    pub topic: Topic,
    pub told: &'a LastNotified,
    pub diff: &'a ProblemDiff<'a>,
    pub now: Timestamp,
}

impl Comparison<'_> {
    pub(super) fn last_mail(self) -> Timestamp {
        self.told.mails.last().copied().unwrap_or(self.now)
    }

    pub(super) fn last_alert(self) -> Timestamp {
        self.told.alerted.unwrap_or(self.last_mail()).min(self.now)
    }
}
