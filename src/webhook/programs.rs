//! Receivers that keep track of which alerts are open.

use serde_json::json;

use super::{Alert, BASIC, Mood, Priority, Request, Service, Target};

/// petanotify's own format, which petanotify.toml(5) describes.
pub(super) const JSON: Service = Service {
    names: "json",
    takes_key: true,
    is_key_the_secret: true,
    is_for_people: false,
    requests: |alert, target| {
        let request = |document| Request::json(target.url, document).with_bearer(target.key);
        alert.documents.iter().map(request).collect()
    },
    ..BASIC
};

/// The Events API v2.
pub(super) const PAGERDUTY: Service = Service {
    names: "pagerduty",
    recognizes: |url| url.has("/v2/enqueue"),
    hosts: &["pagerduty.com"],
    takes_key: true,
    is_key_the_secret: true,
    is_for_people: false,
    lacks: |target| {
        let lack = "PagerDuty needs key_file, a file with the routing key";
        target.key.is_none().then_some(lack)
    },
    requests: |alert, target| {
        // Nothing else would close the alert of a test.
        let actions: &[&str] = match alert.priority {
            Priority::Test => &["trigger", "resolve"],
            Priority::TakenOver => &["acknowledge"],
            Priority::Solved => &["resolve"],
            Priority::Now | Priority::Today | Priority::CanWait | Priority::Report => &["trigger"],
        };
        let events = alert.pages.iter().flat_map(|page| {
            actions
                .iter()
                .map(move |action| pagerduty_event(alert, target, page, action))
        });
        events.collect()
    },
    drops_duplicates: true,
    is_pager: true,
    ..BASIC
};

/// PagerDuty notifies people only once of all events with the same `dedup_key`.
fn pagerduty_event(alert: &Alert<'_>, target: &Target<'_>, page: &str, action: &str) -> Request {
    let severity = match alert.mood() {
        Mood::Neutral | Mood::Good => "info",
        Mood::Critical => "critical",
        // The severity decides whether a page rings.
        Mood::Warning if alert.rings_for_today => "critical",
        Mood::Warning => "warning",
    };
    let mut event = json!({
        "routing_key": target.key,
        "event_action": action,
        "dedup_key": page,
        "client": "petanotify",
        "payload": {
            "summary": alert.subject_beside_priority,
            "source": alert.cluster,
            "severity": severity,
            "custom_details": {"text": alert.text},
        },
    });
    if let Some(link) = alert.link {
        event["links"] = json!([{"href": link}]);
    }
    Request::json(target.url, &event)
}
