//! Writes the mail that `petanotify test-mail` sends. The mail says which alerts its recipient
//! gets.

#[cfg(test)]
mod tests;

use jiff::Timestamp;
use lettre::Address;

use super::render::blocks::{Block, Content};
use super::render::html::Banner;
use super::render::html::look::Tone;
use super::render::mime::{Body, Headers};
use super::render::webhook_message::{WebhookMessage, to_plain_texts};
use super::{SenderSettings, footer, render_content};
use crate::config::{CheckName, Checks, Recipient, Severity};
use crate::monitor::harm::Urgency;
use crate::notify::told::recipient_key;
use crate::text::{fnv1a, format_time, sanitize_name};
use crate::tr;
use crate::wording::phrases;
use crate::wording::subjects::{fit_subject, format_subject, mark};

/// A test mail. Each mail server, sendmail command and webhook is tested with its own mail.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TestMail<'a> {
    pub cluster: &'a str,
    /// The position of this server, command or webhook among those that are tested, counted from 1.
    pub number: u32,
    /// The number of servers, commands and webhooks that are tested.
    pub transports: usize,
    pub sender: &'a SenderSettings,
    pub checks: &'a Checks,
    pub recipients: &'a [Recipient],
    pub made: Timestamp,
    /// Set if it rings and mentions like an urgent alert.
    pub is_urgent: bool,
}

impl TestMail<'_> {
    /// An urgent test must pass the same mail filters as an alert.
    pub(crate) fn subject(&self) -> String {
        let urgent = self
            .is_urgent
            .then(|| mark(&self.sender.catalog, Urgency::Now));
        self.subject_with(&urgent.unwrap_or_default())
    }

    fn subject_with(&self, mark: &str) -> String {
        let catalog = &self.sender.catalog;
        let number = self.number;
        let title = match self.transports {
            _ if self.is_urgent => tr!(catalog, "test-urgent-title"),
            1 => tr!(catalog, "test-title"),
            transports => tr!(catalog, "test-one-of-ways-title", number, transports),
        };
        let (cluster, title) = fit_subject(self.cluster, [format!("{mark}{title}")]);
        format_subject(&cluster, &title)
    }

    pub(crate) fn webhook_message(&self, to: &Address) -> WebhookMessage {
        let [text, flowing_text] = to_plain_texts(self.content(to), &self.sender.catalog);
        let (severity, urgency) = if self.is_urgent {
            (Severity::Critical, Urgency::Now)
        } else {
            (Severity::Warning, Urgency::No)
        };
        WebhookMessage {
            cluster: sanitize_name(self.cluster),
            check: None,
            incident: self.id(),
            kind: None,
            severity,
            subject: self.subject(),
            unmarked_subject: Some(self.subject_with("")),
            text,
            flowing_text,
            id: self.id(),
            urgency,
            rings: self.is_urgent,
            link: self.sender.link.clone(),
            button: None,
            is_alarm: true,
            is_report: false,
            is_takeover: false,
            ends_pages: false,
            ends_ringing: false,
            pages: vec![format!("{}/{}", sanitize_name(self.cluster), self.id())],
            events: Vec::new(),
        }
    }

    /// Returns a different id for each test, because a mailbox may drop a mail if it already has
    /// one with the same id.
    fn id(&self) -> String {
        format!("test-{}", self.made.strftime("%Y%m%dT%H%M%S%.3fZ"))
    }

    pub(crate) fn compose(&self, to: &Address) -> anyhow::Result<Vec<u8>> {
        let test = self.id();
        let id = |of: &str| {
            let digest = fnv1a(format!("{test}/{}/{of}", self.number).as_bytes());
            format!("<{test}.{digest:016x}@petanotify.test>")
        };
        let headers = Headers {
            from: &self.sender.from,
            to,
            subject: &self.subject(),
            date: self.made,
            id: &id(&recipient_key(to)),
            thread: &id("thread"),
            first: None,
            delay: None,
            is_urgent: self.is_urgent,
        };
        headers.format_message(&self.body(to))
    }

    fn body(&self, to: &Address) -> Body {
        let head = Banner {
            subject: &self.subject(),
            cluster: &sanitize_name(self.cluster),
            headline: &tr!(self.sender.catalog, "test-title"),
            tone: Tone::Neutral,
        };
        let (plain, html) = render_content(&head, &self.content(to), self.sender);
        Body::new(plain, html)
    }

    fn content(&self, to: &Address) -> Content {
        let catalog = &self.sender.catalog;
        let is_webhook = self.recipient(to).is_some_and(|it| it.webhook.is_some());
        let way = if is_webhook { "webhook" } else { "mail" };
        let cluster = sanitize_name(self.cluster);
        let node = sanitize_name(&self.sender.node);
        let time = format_time(self.made, &self.sender.zone);
        let sentence = tr!(catalog, "test-sentence", way, cluster, node, time);
        let lines = [sentence, self.describe_subscription(to)];
        let mut content = Content::from(lines.map(|line| Block::Lines(vec![line])));
        content.extend(footer(self.sender, tr!(catalog, "test-mail")));
        content
    }

    fn describe_subscription(&self, to: &Address) -> String {
        let catalog = &self.sender.catalog;
        if self.recipient(to).is_none() {
            return tr!(catalog, "test-nothing");
        }
        let checks: Vec<String> = self
            .checks_for(to)
            .into_iter()
            .map(|check| phrases::check_name(catalog, check))
            .collect();
        tr!(
            catalog,
            "test-checks",
            checks = phrases::list(catalog, &checks)
        )
    }

    pub(crate) fn checks_for(&self, to: &Address) -> Vec<CheckName> {
        let recipient = self.recipient(to);
        let is_wanted = |check: &CheckName| recipient.is_some_and(|it| it.checks.contains(check));
        CheckName::ALL
            .into_iter()
            .filter(is_wanted)
            .filter(|check| self.checks.is_enabled(*check))
            .collect()
    }

    fn recipient(&self, to: &Address) -> Option<&Recipient> {
        self.recipients
            .iter()
            .find(|recipient| recipient_key(&recipient.address) == recipient_key(to))
    }
}
