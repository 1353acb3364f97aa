//! The ids of a mail and of its thread.

use super::notification::Notification;
use crate::monitor::Topic;
use crate::monitor::harm::HarmLevel;
use crate::text::fnv1a;
use crate::wording::selector::Selector as _;
use crate::wording::subjects;

impl Notification<'_> {
    /// Returns an id that depends only on what the mail reports, and not on the recipient, the
    /// attempt or the node.
    ///
    /// If a recipient also gets the mail through a mailing list, the mailbox then shows only one
    /// copy. For this, Exchange also needs the same `Date` ("Configure Duplicate Message
    /// Detection").
    pub fn message_id(&self) -> String {
        let mut of = format!("{}/{:x}", self.last_notified.number, self.diff.digest());
        // Include how badly clients and data are affected. Otherwise, a mail that only reports that
        // this has become worse would have the id of the previous mail, and mailboxes would drop
        // it.
        let harm = self.cluster.assessment().harm();
        if self.queued.topic() == Topic::Outage && harm > HarmLevel::None {
            of.push_str(&format!("/{}", harm.selector()));
        }
        // The same goes for a second kind of harm. The first adds nothing, because the usual
        // mail must keep its id if it is repeated after an upgrade.
        let urgent = self
            .cluster
            .assessment()
            .clients()
            .filter(|it| it.is_urgent());
        of.extend(urgent.skip(1).map(|_| '+'));
        // Another recipient's repeat may have the same number.
        of.extend(self.takeover().map(|_| '!'));
        of.extend(self.queued.is_update().then_some('~'));
        self.make_id(&self.incident.id, self.topic_state.incidents, &of)
    }

    /// Returns an id that all mails of the thread refer to, so that mail programs show them
    /// together. This is not the id of the first mail, because servers may replace that id. Amazon
    /// SES always does ("Amazon SES header fields").
    pub(super) fn thread_id(&self) -> String {
        match &self.topic_state.thread {
            Some(earlier) => self.make_id(&earlier.incident, earlier.number, "thread"),
            None => self.make_id(&self.incident.id, self.topic_state.incidents, "thread"),
        }
    }

    fn make_id(&self, incident: &str, begun: u32, of: &str) -> String {
        let name = self.name;
        // Include the full name of the cluster, because two names can give the same `domain`. For
        // example, `domain` returns `a-b` for `a b` and for `a_b`.
        let digest = fnv1a(format!("{name}/{begun}/{of}").as_bytes());
        let domain = subjects::message_id_domain(name);
        format!("<{incident}.{digest:016x}@petanotify.{domain}>")
    }
}
