//! Converts the queue of version 6, and what recipients knew, which was stored for each category.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Value, json};

use super::problems::{entity, topic_of};
use crate::state::migration::json::{Object, group, items, objects_at, put, take, text, values_at};
use crate::webhook::Service;

/// The lists of problems by their keys. Each has a category, and the names for each severity.
type Lists = BTreeMap<String, (String, BTreeMap<String, Vec<String>>)>;

/// What each recipient knew about each category.
type Told = BTreeMap<String, BTreeMap<String, Object>>;

const REPORT: &str =
    "revision listed severity harm harms alarm answers extent backstop open_alerts";

pub(super) fn upgrade(document: &mut Value) -> serde_json::Result<()> {
    let Some(fields) = document.as_object_mut() else {
        return Ok(());
    };
    let lists = Option::<Lists>::deserialize(take(fields, "lists"))?.unwrap_or_default();
    let told = Option::<Told>::deserialize(take(fields, "told"))?.unwrap_or_default();
    // An unconfirmed mail about several categories had a key that stood for theirs.
    let joined = take(fields, "joined_lists");
    let notified = told
        .into_iter()
        .map(|(to, it)| (to, join_categories(it, &lists)));
    put(fields, "notified", notified.collect());
    put(fields, "lists", with_entities(&lists));
    for sent in objects_at(document, "queue/*/unconfirmed") {
        let key = take(sent, "listed");
        let parts = items(&joined[key.to_string()]).chain([&key]);
        put(sent, "listed", by_category(parts, &lists));
        sent.retain(|_, value| !value.is_null());
    }
    for path in [
        "notified/*/*/open_alerts",
        "queue/*/unconfirmed/open_alerts",
    ] {
        for alerts in objects_at(document, path) {
            let incidents = take(alerts, "paged_by_severity");
            let keys = items(&incidents).flat_map(|id| keys_by_severity(text(id)));
            put(alerts, "unnumbered_pages", keys.collect());
        }
    }
    for path in ["notified/*/*/answers", "queue/*/unconfirmed/answers"] {
        for answers in objects_at(document, path) {
            let wakefulness = match ["is_urgent", "is_calm"].map(|it| take(answers, it) == true) {
                [false, false] => "unsaid",
                [true, false] => "awake",
                [true, true] => "owed_the_end",
                [false, true] => "calm",
            };
            put(answers, "wakefulness", json!(wakefulness));
        }
    }
    for path in ["notified/*/*", "queue/*/unconfirmed"] {
        objects_at(document, path).for_each(|it| group(it, "said", REPORT));
    }
    for to in values_at(document, "queue/*/to")
        .into_iter()
        .filter(|it| it.is_string())
    {
        let kind = if is_webhook(text(to)) {
            "webhook"
        } else {
            "mail"
        };
        *to = json!({kind: to.take()});
    }
    Ok(())
}

/// 1.0 and 1.1 ended the key of a page with its severity.
pub(in crate::state::migration) fn keys_by_severity(incident: &str) -> [String; 2] {
    ["warning", "critical"].map(|severity| format!("{incident}/{severity}"))
}

/// Only its form, such as `slack-3f2a91c0@hooks.slack.com`, told a webhook from a mailbox.
pub(in crate::state::migration) fn is_webhook(address: &str) -> bool {
    let (user, _) = address.rsplit_once('@').unwrap_or_default();
    let (service, hash) = user.split_once('-').unwrap_or_default();
    let is_hash = hash.len() == 8 && hash.chars().all(|c| c.is_ascii_hexdigit());
    Service::named(service).is_some() && is_hash
}

fn with_entities(lists: &Lists) -> Value {
    let each = lists.iter().map(|(key, (category, by_severity))| {
        let entities = |names: &[String]| {
            names
                .iter()
                .map(|it| entity(category, it))
                .collect::<Value>()
        };
        let list = by_severity
            .iter()
            .map(|(severity, names)| (severity, entities(names)));
        (key, list.collect::<Value>())
    });
    each.collect()
}

fn by_category<'a>(keys: impl Iterator<Item = &'a Value>, lists: &Lists) -> Value {
    let category = |key: &Value| Some(&lists.get(&key.to_string())?.0);
    keys.filter_map(|key| Some((category(key)?, key.clone())))
        .collect()
}

fn join_categories(stored: BTreeMap<String, Object>, lists: &Lists) -> Value {
    let mut topics: BTreeMap<&str, Vec<Object>> = BTreeMap::new();
    // The first category names the thread.
    let mut stored = Vec::from_iter(stored);
    stored.sort_by_key(|(it, _)| ["blind", "health", "osds", "nodes"].map(|name| it == name));
    for (category, part) in stored {
        topics.entry(topic_of(&category)).or_default().push(part);
    }
    let each = topics.into_iter();
    each.map(|(topic, parts)| (topic, join_parts(&parts, lists)))
        .collect()
}

/// From 1.2 on, the parts differ only in their lists. Before, each category had mails of its own.
fn join_parts(parts: &[Object], lists: &Lists) -> Value {
    let all = |name| parts.iter().filter_map(move |it| it.get(name));
    let fields = parts.iter().rev().flatten().filter(|(_, it)| !it.is_null());
    let mut whole: Object = fields
        .map(|(name, it)| (name.clone(), it.clone()))
        .collect();
    for name in ["revision", "reminders", "number"] {
        put(
            &mut whole,
            name,
            json!(all(name).filter_map(Value::as_u64).max()),
        );
    }
    let severity = all("severity").find(|it| *it == "critical");
    put(&mut whole, "severity", json!(severity));
    put(
        &mut whole,
        "mails",
        all("mails").flat_map(items).cloned().collect(),
    );
    put(&mut whole, "listed", by_category(all("listed"), lists));
    Value::Object(whole)
}
