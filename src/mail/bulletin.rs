//! A mail that is about no incident, and can wait: the weekly report, new risks, disks whose
//! damage grows, or petanotify's own faults.

use jiff::Timestamp;
use lettre::Address;

use super::render::blocks::Content;
use super::render::html::Banner;
use super::render::html::look::Tone;
use super::render::mime::{Body, Headers};
use super::render::webhook_message::{WebhookMessage, to_plain_texts};
use super::{SenderSettings, render_content};
use crate::config::Severity;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::Urgency;
use crate::text::sanitize_name;
use crate::tr;
use crate::wording::answers::AnswerWriter;
use crate::wording::selector::Selector as _;
use crate::wording::subjects::format_subject;

pub(crate) struct Bulletin<'a> {
    pub(super) cluster: &'a str,
    /// The cluster's name as it fits into the subject, and the headline.
    pub(super) title: (String, String),
    pub(super) content: Content,
    /// The ids of the mail and of its thread. Every node and every attempt gives a bulletin the same
    /// ones, so that mailboxes drop a second copy.
    pub(super) ids: [String; 2],
    pub(super) sender: &'a SenderSettings,
    pub(super) now: Timestamp,
}

impl Bulletin<'_> {
    pub(crate) fn subject(&self) -> String {
        format_subject(&self.title.0, &self.title.1)
    }

    /// Returns the plain text, and the HTML part unless that is turned off.
    pub(crate) fn render(&self) -> (String, Option<String>) {
        let banner = Banner {
            subject: &self.subject(),
            cluster: &sanitize_name(self.cluster),
            headline: &self.title.1,
            tone: Tone::Neutral,
        };
        render_content(&banner, &self.content, self.sender)
    }

    pub(crate) fn compose(&self, to: &Address) -> anyhow::Result<Vec<u8>> {
        let [id, thread] = &self.ids;
        let headers = Headers {
            from: &self.sender.from,
            to,
            subject: &self.subject(),
            date: self.now,
            id,
            thread,
            first: None,
            delay: None,
            is_urgent: false,
        };
        let (plain, html) = self.render();
        headers.format_message(&Body::new(plain, html))
    }

    pub(crate) fn webhook_message(&self) -> WebhookMessage {
        let [text, flowing_text] = to_plain_texts(self.content.clone(), &self.sender.catalog);
        WebhookMessage {
            cluster: sanitize_name(self.cluster),
            check: None,
            incident: String::new(),
            kind: None,
            severity: Severity::Warning,
            subject: self.subject(),
            unmarked_subject: None,
            text,
            flowing_text,
            id: self.ids[0].clone(),
            urgency: Urgency::No,
            rings: false,
            link: self.sender.link.clone(),
            button: None,
            is_alarm: false,
            is_report: true,
            is_takeover: false,
            ends_pages: false,
            ends_ringing: false,
            pages: Vec::new(),
            events: Vec::new(),
        }
    }
}

/// Returns the answer "Urgent" of a mail that is about no incident.
pub(super) fn calm_answer(cluster: &Cluster, sender: &SenderSettings) -> String {
    let writer = AnswerWriter {
        unheard_topic: None,
        cluster,
        counted: cluster.assessment().unsuppressed(),
        catalog: &sender.catalog,
        zone: &sender.zone,
    };
    writer.calm()
}

/// Like [`calm_answer`], for a mail about something that should be mended soon.
pub(super) fn answer_beside_task(cluster: &Cluster, sender: &SenderSettings) -> String {
    let urgent = calm_answer(cluster, sender);
    let is_calm = cluster.assessment().unsuppressed().urgency() == Urgency::No;
    tr!(
        &sender.catalog,
        "damage-urgent",
        urgent,
        calm = is_calm.selector()
    )
}
