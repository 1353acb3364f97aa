//! The ids of a mail and of its thread.

use std::fmt::Write as _;
use std::sync::{Arc, LazyLock};

use jiff::tz::TimeZone;
use lettre::Address;
use lettre::message::Mailbox;

use super::SenderSettings;
use super::alert::Alert;
use super::notification::Notification;
use super::render::text::render_flowing_text;
use crate::config::Language;
use crate::i18n::Catalog;
use crate::notify::queue::{AckAdvice, QueuedMail};
use crate::text::fnv1a;
use crate::wording::subjects;

/// The settings for the text from which an id is derived. They are the same for each node and
/// recipient, so that a mail keeps its id if another node repeats it.
static NEUTRAL_SENDER: LazyLock<SenderSettings> = LazyLock::new(|| SenderSettings {
    from: Mailbox::new(None, Address::new_dangerous("petanotify", "localhost")),
    zone: TimeZone::UTC,
    node: String::new(),
    html: false,
    link: None,
    standby_for: None,
    config_file: None,
    is_misconfigured: false,
    is_on_petasan: false,
    is_without_login: false,
    catalog: Arc::new(Catalog::builtin(Language::English)),
});

/// Returns the words of a text without its times, durations and measurements. These change with
/// each minute, as in Ceph's `oldest one blocked for 305 sec`. Names such as `osd.4` stay.
fn lasting_words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split_whitespace();
    words
        .map(|it| it.trim_matches(|c: char| !c.is_alphanumeric()))
        .filter(|it| it.starts_with(char::is_alphabetic) && !["s", "min", "h", "d"].contains(it))
}

impl Notification<'_> {
    /// Returns an id that depends on what the mail states and on whether it rings, but not on the
    /// recipient, the attempt or the node. Many mailboxes drop a mail with a known id.
    ///
    /// If a recipient also gets the mail through a mailing list, the mailbox then shows only one
    /// copy. For this, Exchange also needs the same `Date` ("Configure Duplicate Message
    /// Detection").
    pub fn message_id(&self) -> String {
        (self.id.clone()).unwrap_or_else(|| {
            let of = self.describe_for_id();
            self.make_id(&self.incident.id, self.topic_state.incidents, &of)
        })
    }

    fn describe_for_id(&self) -> String {
        let first_attempt = QueuedMail {
            to: None,
            attempts: 0,
            released: None,
            unconfirmed: None,
            ack_advice: (self.queued.ack_advice.as_ref()).map(|_| AckAdvice { by: None }),
            ..self.queued.clone()
        };
        let neutral = Notification {
            queued: &first_attempt,
            ..self.clone()
        };
        let Alert { subject, content } = Alert::new(&neutral, &NEUTRAL_SENDER);
        let mut stated = subject.with_mark();
        let text = render_flowing_text(&content, &NEUTRAL_SENDER.catalog);
        stated.extend(lasting_words(&text).flat_map(|it| [" ", it]));
        // The words lack the problems beyond the end of a list, and the size of each harm.
        let harms = self.cluster.assessment().harms();
        let harms: Vec<_> = harms.map(|(kind, it)| (kind, &it.objects)).collect();
        let (number, problems) = (self.last_notified.number, self.diff.digest());
        let tone = (self.rings(), self.has_only_recoveries());
        let _ = write!(stated, "/{number}/{problems}/{harms:?}/{tone:?}");
        stated
    }

    /// Returns an id that all mails of the thread refer to, so that mail programs show them
    /// together. This is not the id of the first mail, because servers may replace that id. Amazon
    /// SES always does ("Amazon SES header fields").
    pub(super) fn thread_id(&self) -> String {
        let thread = self
            .last_notified
            .next_thread(self.topic_state, self.incident);
        self.make_id(&thread.incident, thread.number, "thread")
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
