//! Writes the message for a webhook, as plain text without headers, HTML and signature.

use jiff::Timestamp;
use serde::Serialize;

use super::blocks::{Block, Content};
use super::text;
use crate::config::Severity;
use crate::i18n::Catalog;
use crate::monitor::Category;
use crate::monitor::harm::Urgency;
use crate::notify::queue::MailKind;
use crate::notify::receivers::check_events::CheckEvent;
use crate::triage::affected::Affected;
use crate::webhook::taps::ButtonText;
use crate::webhook::{Alert, Priority};

#[derive(Debug, Clone, Serialize)]
pub struct WebhookMessage {
    pub cluster: String,
    /// The check that found the problems; `None` for a test message.
    pub check: Option<Category>,
    /// The id of the incident, as in the log.
    pub incident: String,
    /// Whether the message reports new problems, repeats known ones or gives the all-clear; `None`
    /// for a test message.
    pub kind: Option<MailKind>,
    pub severity: Severity,
    pub subject: String,
    /// The subject of an alert without its mark of urgency.
    #[serde(skip)]
    pub unmarked_subject: Option<String>,
    /// The message as plain text, wrapped at 72 columns.
    pub text: String,
    #[serde(skip)]
    pub flowing_text: String,
    /// `mail.link`. It is not in the texts, because services cut those at their end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
    #[serde(skip)]
    pub(crate) button: Option<ButtonText>,
    /// The same in each attempt to send this message.
    #[serde(skip)]
    pub id: String,
    #[serde(skip)]
    pub urgency: Urgency,
    #[serde(skip)]
    pub rings: bool,
    /// Set if the message reports new problems, and not only recoveries.
    #[serde(skip)]
    pub is_alarm: bool,
    #[serde(skip)]
    pub is_report: bool,
    /// Set if the message only says who has taken over.
    #[serde(skip)]
    pub is_takeover: bool,
    /// Set if the message resolves its `pages`, although the incident goes on.
    #[serde(skip)]
    pub ends_pages: bool,
    /// Set if the recipient was woken, and nothing unacknowledged is urgent any more.
    #[serde(skip)]
    pub ends_ringing: bool,
    /// Keys of the alerts that this message opens or closes in a pager such as PagerDuty.
    #[serde(skip)]
    pub pages: Vec<String>,
    /// What the message means for each check. The format `json` posts one document for each.
    #[serde(skip)]
    pub(crate) events: Vec<(CheckEvent, Affected)>,
}

impl WebhookMessage {
    pub(crate) fn to_alert(&self, now: Timestamp) -> Alert<'_> {
        let priority = match (self.kind, self.urgency) {
            _ if self.is_report => Priority::Report,
            _ if self.is_takeover => Priority::TakenOver,
            _ if self.ends_pages => Priority::Solved,

            (Some(MailKind::Cleared), _) => Priority::Solved,
            _ if self.rings => Priority::Now,
            (None, _) => Priority::Test,
            (_, Urgency::Now | Urgency::Today) => Priority::Today,
            (_, Urgency::No) => Priority::CanWait,
        };
        Alert {
            id: &self.id,
            cluster: &self.cluster,
            incident: &self.incident,
            subject: &self.subject,
            subject_beside_priority: (self.unmarked_subject.as_ref())
                .filter(|_| self.urgency == Urgency::Now && priority != Priority::Today)
                .unwrap_or(&self.subject),
            text: &self.text,
            flowing_text: &self.flowing_text,
            kind: match self.kind {
                Some(kind) => kind.as_str(),
                None if self.is_report => "report",
                None => "test",
            },
            is_critical: self.severity == Severity::Critical,
            priority,
            rings_for_today: self.rings && self.urgency < Urgency::Now,
            link: self.link.as_deref(),
            button: self.button.as_ref(),
            pages: &self.pages,
            documents: self.documents(now),
            now,
        }
    }
}

/// Returns the text without its link and signature: wrapped, and flowing.
pub(crate) fn to_plain_texts(mut content: Content, catalog: &Catalog) -> [String; 2] {
    content.retain(|block| !matches!(block, Block::Link(_) | Block::Footer(_)));
    [text::render_text, text::render_flowing_text].map(|render| render(&content, catalog))
}
