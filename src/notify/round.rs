//! What the stages may read while the mails of one topic are planned.

use jiff::Timestamp;

use super::queue::{QueuedByRecipient, QueuedMail};
use super::told::{LastNotified, NotificationLog, SentMail, recipient_key};
use crate::config::{Notify, Recipient};
use crate::monitor::Topic;
use crate::monitor::cluster::Cluster;
use crate::monitor::standby::Primary;

#[derive(Clone, Copy)]
pub struct MailRules<'a> {
    pub notify: &'a Notify,
    /// Each address occurs only once.
    pub recipients: &'a [Recipient],
    /// False if some recipients may be missing from the list, for example because PetaSAN's
    /// settings can't be read.
    pub is_complete: bool,
    /// Set on a standby. While the primary is up, it only finishes the threads that it has begun.
    pub primary: Option<Primary>,
    /// Returns when the recipient's quiet hours end, or `None` if there are none now.
    pub quiet_until: &'a dyn Fn(&Recipient) -> Option<Timestamp>,
}

impl MailRules<'_> {
    /// An empty list of recipients may be a mistake in the configuration, so it does not mean that
    /// the previous ones were removed.
    pub(super) fn knows_everybody(&self) -> bool {
        self.is_complete && !self.recipients.is_empty()
    }
}

#[derive(Clone, Copy)]
pub(super) struct Round<'a> {
    pub cluster: &'a Cluster,
    pub topic: Topic,
    pub log: &'a NotificationLog,
    pub queued: &'a QueuedByRecipient<'a>,
    pub rules: &'a MailRules<'a>,
    pub now: Timestamp,
}

impl<'a> Round<'a> {
    pub(super) fn told(self, to: &Recipient) -> Option<&'a LastNotified> {
        self.log.get(&recipient_key(&to.address), self.topic)
    }

    pub(super) fn queued_for(self, to: &Recipient) -> Option<&'a QueuedMail> {
        let key = (Some(recipient_key(&to.address)), self.topic);
        self.queued.get(&key).copied()
    }

    /// Returns the recipient's last mail, if no server has confirmed it.
    pub(super) fn unconfirmed(self, to: &Recipient) -> Option<&'a SentMail> {
        self.queued_for(to)?.unconfirmed.as_ref()
    }

    /// Returns the mail that was queued while no recipient was configured.
    pub(super) fn unaddressed(self) -> Option<&'a QueuedMail> {
        self.queued.get(&(None, self.topic)).copied()
    }

    /// Returns since when the recipient has needed a mail, if one is queued. An unaddressed mail was
    /// needed by everybody.
    pub(super) fn needed_since(self, to: &Recipient) -> Option<Timestamp> {
        Some(self.queued_for(to).or(self.unaddressed())?.since)
    }
}
