//! Services that notify phones. Their priorities decide whether a phone makes a sound.

use serde_json::json;

use super::answer::{if_confirmed, unless_web_page};
use super::chats::slack_text;
use super::markup::Limit;
use super::taps::{TapSource, ntfy_action, pushover_api, pushover_token};
use super::{Acceptance, Alert, BASIC, Mood, Priority, Request, Service, Target};
use crate::text::{short_hash, truncate};

pub(super) const NTFY: Service = Service {
    names: "ntfy",
    is_personal: true,
    recognizes: |url| url.has(".ntfy."),
    hosts: &["ntfy.*"],
    takes_key: true,
    is_key_the_secret: true,
    requests: ntfy_message,
    taps: |_| Some(TapSource::Topic),
    read: unless_web_page,
    ..BASIC
};

fn ntfy_message(alert: &Alert<'_>, target: &Target<'_>) -> Vec<Request> {
    let priority = match alert.priority {
        Priority::Now => "urgent",
        Priority::Test => "default",
        Priority::Today
        | Priority::CanWait
        | Priority::TakenOver
        | Priority::Solved
        | Priority::Report => "low",
    };
    let tag = match alert.mood() {
        Mood::Neutral => "loudspeaker",
        Mood::Good => "white_check_mark",
        Mood::Critical => "rotating_light",
        Mood::Warning => "warning",
    };
    // ntfy turns a longer text into an attachment.
    let mut request = Request::post(
        target.url,
        alert.fit_with_link(alert.flowing_text, Limit::Bytes(4095)),
    )
    .with_header("Title", alert.subject_beside_priority)
    // ntfy also reads `Priority`, but some proxies set that with another meaning (RFC 9218).
    .with_header("X-Priority", priority)
    .with_header("Tags", tag);
    if let Some(button) = alert.button {
        request = request.with_header("X-Actions", ntfy_action(button, target.url));
    }
    vec![request.with_bearer(target.key)]
}

pub(super) const GOTIFY: Service = Service {
    names: "gotify",
    is_personal: true,
    recognizes: |url| {
        url.ends_with("/message") && (url.parameter("token").is_some() || url.has("gotify"))
    },
    takes_key: true,
    is_key_the_secret: true,
    requests: gotify_message,
    read: |answer| if_confirmed(answer, answer.json["id"].is_number()),
    ..BASIC
};

fn gotify_message(alert: &Alert<'_>, target: &Target<'_>) -> Vec<Request> {
    // On Android, 1 to 3 are silent, 4 to 7 make a sound, and 8 to 10 also vibrate.
    let priority = match alert.priority {
        Priority::Now => 8,
        Priority::Test => 5,
        Priority::Today => 3,
        Priority::CanWait | Priority::TakenOver | Priority::Solved | Priority::Report => 2,
    };
    let message = json!({
        "title": alert.subject,
        // With MySQL, a message has at most 65,535 bytes.
        "message": alert.fit_with_link(alert.flowing_text, Limit::Bytes(60_000)),
        // Gotify ignores this. Other receivers with such a URL may read the format of Slack.
        "text": slack_text(alert),
        "priority": priority,
        "extras": {"client::display": {"contentType": "text/plain"}},
    });
    let request = Request::json(target.url, &message);
    vec![match target.key {
        Some(token) => request.with_header("X-Gotify-Key", token),
        None => request,
    }]
}

/// The URL names the `user`. The token of the application is the key, or also in the URL.
pub(super) const PUSHOVER: Service = Service {
    names: "pushover",
    is_personal: true,
    recognizes: |url| url.ends_with("/1/messages.json"),
    hosts: &["api.pushover.net"],
    takes_key: true,
    lacks: |target| {
        if target.url.parameter("user").is_none() {
            Some("Pushover needs a URL that ends with ?user=USER_KEY")
        } else if target.key.is_none() && target.url.parameter("token").is_none() {
            Some("Pushover needs key_file, a file with the token of the application")
        } else {
            None
        }
    },
    requests: pushover_message,
    cancellation: pushover_cancellation,
    taps: |target| rings_until_cancelled(target).then_some(TapSource::Receipt),
    read: |answer| match if_confirmed(answer, answer.json["status"] == 1) {
        Acceptance::Unconfirmed if answer.json["status"] == 0 => Acceptance::Refused,
        acceptance => acceptance,
    },
    ..BASIC
};

fn pushover_message(alert: &Alert<'_>, target: &Target<'_>) -> Vec<Request> {
    // 1 rings even during the user's quiet hours, and -1 never does.
    let priority = match alert.priority {
        Priority::Now => 1,
        Priority::Test => 0,
        Priority::Today
        | Priority::CanWait
        | Priority::TakenOver
        | Priority::Solved
        | Priority::Report => -1,
    };
    let url = target.url;
    let mut message = json!({
        "token": pushover_token(target),
        "title": truncate(alert.subject, 250),
        "message": Limit::Chars(1024).cut(alert.flowing_text),
        "priority": priority,
    });
    if let Some(link) = alert.link {
        message["url"] = json!(link);
    }
    for name in ["user", "device", "sound"] {
        if let Some(value) = url.parameter(name) {
            message[name] = json!(value);
        }
    }
    // An emergency rings again until it is confirmed on the phone. Pushover refuses one without
    // these two times in seconds, or with a `retry` below 30 (Pushover's Message API).
    if rings_until_cancelled(target) && alert.priority == Priority::Now {
        let seconds = |name, usual: u32| {
            url.parameter(name)
                .and_then(|it| it.parse().ok())
                .unwrap_or(usual)
                .clamp(30, 10_800)
        };
        message["priority"] = json!(2);
        message["tags"] = json!(emergency_tag(alert.cluster));
        message["retry"] = json!(seconds("retry", 60));
        message["expire"] = json!(seconds("expire", 3600));
    }
    vec![Request::json(url.without_query(), &message)]
}

fn rings_until_cancelled(target: &Target<'_>) -> bool {
    target
        .url
        .parameter("priority")
        .is_some_and(|it| it == "2" || it == "emergency")
}

/// A tag needs no stored receipt, so any node can cancel. Clusters may share an application.
fn emergency_tag(cluster: &str) -> String {
    format!("petanotify-{:x}", short_hash(cluster.as_bytes()))
}

/// See "Canceling Emergency-Priority Retries" in Pushover's Receipts API.
fn pushover_cancellation(cluster: &str, target: &Target<'_>) -> Option<Request> {
    let api = pushover_api(target)?;
    let url = format!(
        "{api}/receipts/cancel_by_tag/{}.json",
        emergency_tag(cluster)
    );
    rings_until_cancelled(target)
        .then(|| Request::json(url, &json!({"token": pushover_token(target)})))
}
