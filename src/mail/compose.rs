//! Puts an alert together: its headers, its text and its HTML part.

use std::collections::HashMap;

use anyhow::Context as _;
use jiff::Timestamp;
use lettre::Address;

use super::alert::Alert;
use super::notification::Notification;
use super::render::html::Banner;
use super::render::html::look::Tone;
use super::render::mime::{Body, Headers};
use super::{SenderSettings, render_content};
use crate::i18n::Catalog;
use crate::monitor::harm::Urgency;
use crate::notify::compare::diff::ProblemRef;
use crate::notify::news::escalation;
use crate::notify::queue::MailKind;
use crate::text::sanitize_name;
use crate::triage::groups::pending_problems;

#[derive(Debug, Clone)]
pub struct Message {
    pub id: String,
    /// The complete mail. The SMTP client later doubles dots at the beginning of lines.
    pub bytes: Vec<u8>,
}

/// Writes one mail after another. Reuses the text if the next recipient gets the same one.
#[derive(Debug)]
pub struct Composer<'a> {
    sender: &'a SenderSettings,
    last_rendered: Option<RenderedMail>,
}

#[derive(Debug)]
struct RenderedMail {
    key: String,
    subject: String,
    body: Body,
}

impl<'a> Composer<'a> {
    pub fn new(sender: &'a SenderSettings) -> Self {
        Composer {
            sender,
            last_rendered: None,
        }
    }

    pub fn compose(
        &mut self,
        notification: &Notification<'_>,
        to: &Address,
    ) -> anyhow::Result<Message> {
        let key = notification.text_key();
        let drawn = self.last_rendered.take().filter(|drawn| drawn.key == key);
        let drawn = self.last_rendered.insert(drawn.unwrap_or_else(|| {
            let alert = Alert::new(notification, self.sender);
            let (plain, html) = render_alert(&alert, notification, self.sender);
            RenderedMail {
                key,
                subject: alert.subject.with_mark(),
                body: Body::new(plain, html),
            }
        }));
        let id = notification.message_id();
        let headers = Headers {
            from: &self.sender.from,
            to,
            subject: &drawn.subject,
            date: notification.date(),
            id: &id,
            thread: &notification.thread_id(),
            first: notification.last_notified.first_mail.as_deref(),
            delay: notification.delay(),
            is_urgent: notification.rings(),
        };
        let bytes = headers.format_message(&drawn.body)?;
        Ok(Message { id, bytes })
    }
}

/// Remembers subjects, because in a large outage each takes milliseconds, and most recipients get the
/// same one. Like a [`Composer`], it is good for one pass or command.
#[derive(Debug, Default)]
pub(crate) struct Subjects(HashMap<String, String>);

impl Subjects {
    pub(crate) fn of(&mut self, notification: &Notification<'_>, catalog: &Catalog) -> &str {
        let known = self.0.entry(notification.text_key());
        known.or_insert_with(|| notification.subject(catalog))
    }
}

/// Remembers ids, as [`Subjects`] does subjects.
#[derive(Debug, Default)]
pub(crate) struct MessageIds(HashMap<String, String>);

impl MessageIds {
    pub(crate) fn of(&mut self, notification: &Notification<'_>) -> &str {
        let known = self.0.entry(notification.text_key());
        known.or_insert_with(|| notification.message_id())
    }
}

/// Returns a mail for reading on a terminal: the headers and the plain text, without encoding.
pub(crate) fn format_for_terminal(
    notification: &Notification<'_>,
    to: &Address,
    sender: &SenderSettings,
) -> anyhow::Result<String> {
    let mail = Composer::new(sender).compose(notification, to)?;
    let mail = String::from_utf8(mail.bytes).context("the composed mail is not UTF-8")?;
    let (head, _) = mail.split_once("\r\n\r\n").unwrap_or((&mail, ""));
    let (text, _) = render_parts(notification, sender);
    Ok(format!("{}\n\n{text}", head.replace("\r\n", "\n")))
}

pub(super) fn render_parts(
    notification: &Notification<'_>,
    sender: &SenderSettings,
) -> (String, Option<String>) {
    render_alert(&Alert::new(notification, sender), notification, sender)
}

fn render_alert(
    alert: &Alert,
    notification: &Notification<'_>,
    sender: &SenderSettings,
) -> (String, Option<String>) {
    let head = Banner {
        subject: &alert.subject.with_mark(),
        headline: &alert.subject.headline,
        cluster: &sanitize_name(notification.name),
        tone: notification.tone(),
    };
    render_content(&head, &alert.content, sender)
}

impl Notification<'_> {
    /// Returns the colour and the word of the HTML part. They agree with the answer "Urgent".
    pub(super) fn tone(&self) -> Tone {
        match self.urgency() {
            Urgency::Now if self.is_all_clear_beside_unheard() => return Tone::Neutral,
            Urgency::Now => return Tone::Now,
            Urgency::Today => return Tone::Today,
            Urgency::No => {}
        }
        let is_anything_left = self.queued.kind != MailKind::Cleared
            || !self.diff.eased.is_empty()
            || !pending_problems(self.cluster).is_empty()
            || self.cluster.assessment().urgency() > Urgency::No;
        // What was removed, muted or is no longer watched may still be broken.
        let is_solved = |(_, it): &ProblemRef<'_>| !it.is_removed() && !it.is_abandoned;
        if is_anything_left {
            Tone::CanWait
        } else if self.diff.resolved.iter().all(is_solved) {
            Tone::Solved
        } else {
            Tone::Neutral
        }
    }

    /// Returns the date of the mail: when it could first be delivered, or when the last change in
    /// it happened, whichever is later. The date is the same at every attempt, so that mailboxes
    /// recognize a second copy.
    fn date(&self) -> Timestamp {
        let date = self
            .diff
            .all()
            .map(|(_, it)| it.recovered_at().unwrap_or(it.last_onset()))
            .fold(self.queued.deliverable_since(), Timestamp::max);
        date.min(self.now)
    }

    /// Returns a key by which [`Composer`] finds out whether the next mail has the same text as the
    /// previous one. Keys can be compared only within one pass, because the text also depends on
    /// the state of the cluster.
    fn text_key(&self) -> String {
        let (kind, released) = (self.queued.kind, self.queued.awaited_morning());
        let (number, severity) = (self.last_notified.number, self.last_notified.said.severity);
        let topic = self.queued.topic();
        let delay = (self.delay(), self.missed_harm());
        let is_good = self.has_only_recoveries();
        let digest = self.diff.digest();
        let ends = self.diff.resolved.iter();
        let unreported_ends = ends.filter(|(_, it)| self.is_end_unreported(it)).count();
        let thread = (
            self.incident_id(),
            (
                self.is_relief(),
                self.comparison().is_repair_unstuck(),
                self.comparison().has_level_fallen(),
            ),
            self.last_notified.was_relieved,
            (
                self.queued.attempts == 0,
                unreported_ends,
                self.updated_ends().count(),
            ),
            (
                escalation::is_escalation(self.cluster, self.queued),
                self.takeover().is_some(),
                self.queued.is_update(),
                self.rings(),
                self.unheard_topic,
                Some(self.incidents_to_take_over())
                    .filter(|ids| !ids.is_empty())
                    .map(|ids| (ids, &self.queued.ack_advice)),
            ),
        );
        format!(
            "{topic} {kind:?} {released:?} {number} {severity:?} {delay:?} {is_good} {digest} {thread:?}"
        )
    }
}
