//! Puts an alert together as the message for a webhook.

use super::alert::Alert;
use super::render::webhook_message::{WebhookMessage, to_plain_texts};
use super::{Notification, SenderSettings};
use crate::monitor::Topic;
use crate::notify::news::escalation;
use crate::notify::queue::MailKind;
use crate::text::sanitize_name;

impl WebhookMessage {
    pub fn new(notification: &Notification<'_>, sender: &SenderSettings) -> WebhookMessage {
        let catalog = &*sender.catalog;
        let alert = Alert::new(notification, sender);
        let [text, flowing_text] = to_plain_texts(alert.content, catalog);
        WebhookMessage {
            cluster: sanitize_name(notification.name),
            check: Some(notification.queued.category),
            incident: sanitize_name(notification.incident_id()),
            kind: Some(notification.queued.kind),
            severity: notification.severity(),
            subject: alert.subject.with_mark(),
            unmarked_subject: Some(alert.subject.without_mark()),
            text,
            flowing_text,
            id: notification.message_id(),
            urgency: notification.urgency(),
            rings: notification.rings(),
            link: sender.link.clone(),
            button: None,
            is_alarm: matches!(
                notification.queued.kind,
                MailKind::Raised | MailKind::Updated
            ) && notification.asks_for_attention(),
            is_report: false,
            is_takeover: notification.takeover().is_some(),
            ends_pages: notification.queued.ends_pages(),
            ends_ringing: notification.was_woken
                && !notification.cluster.assessment().wakes()
                && !Topic::all().any(|it| {
                    escalation::is_open_for(
                        notification.cluster,
                        it,
                        &notification.queued.subscription,
                    )
                }),
            pages: notification.pager_keys(),
            events: notification.document_events(),
        }
    }
}
