//! Writes the documents of the webhook format `json`, which petanotify.toml(5) describes.

use jiff::Timestamp;
use serde::Serialize;
use serde_json::{Value, json};

use super::webhook_message::WebhookMessage;
use crate::mail::Notification;
use crate::monitor::harm::Urgency;
use crate::notify::receivers::check_events::CheckEvent;
use crate::text::sanitize_name;
use crate::triage::affected::Affected;

#[derive(Serialize)]
struct Document<'a> {
    version: u32,
    time: Timestamp,
    #[serde(flatten)]
    message: &'a WebhookMessage,
    urgency: Urgency,
    thread: &'a str,
    #[serde(flatten)]
    affected: &'a Affected,
}

impl Notification<'_> {
    pub(in crate::mail) fn document_events(&self) -> Vec<(CheckEvent, Affected)> {
        let with_affected = |event: CheckEvent| {
            let affected = Affected::of(&event, self.comparison(), &self.queued.subscription);
            (event, affected)
        };
        self.check_events().into_iter().map(with_affected).collect()
    }
}

impl WebhookMessage {
    pub(super) fn documents(&self, now: Timestamp) -> Vec<Value> {
        // A test or a report belongs to no incident, so it has no id that `ack` would accept.
        if self.events.is_empty() {
            return vec![self.document("", &Affected::default(), now)];
        }
        let documents = self.events.iter().map(|(event, affected)| {
            let mut document = self.document(&self.incident, affected, now);
            document["check"] = json!(event.check);
            document["incident"] = json!(sanitize_name(&event.incident));
            document["kind"] = json!(event.kind);
            document
        });
        documents.collect()
    }

    fn document(&self, thread: &str, affected: &Affected, now: Timestamp) -> Value {
        json!(Document {
            version: 1,
            time: Timestamp::from_second(now.as_second()).unwrap_or(now),
            message: self,
            urgency: self.urgency,
            thread,
            affected,
        })
    }
}
