//! Converts version 7, which 1.13 wrote.

use serde_json::{Value, json};

use super::json::{Object, members, objects_at, put, take, values_at};

mod acks;

pub(super) fn upgrade(mut document: Value) -> Value {
    acks::upgrade(&mut document);
    upgrade_threads(&mut document);
    for history in objects_at(&mut document, "certificates") {
        let Some(keys) = history.get_mut("keys") else {
            continue;
        };
        let ends: Object = members(keys)
            .map(|(server, known)| (server.clone(), known["key"]["expires"].clone()))
            .filter(|(_, end)| !end.is_null())
            .collect();
        upgrade_keys(keys);
        put(history, "ends", ends.into());
    }
    document
}

/// A thread belonged to its topic, and `thread` in the log was the id of a recipient's first mail.
fn upgrade_threads(document: &mut Value) {
    for topic in ["capacity", "outage"] {
        let state = &document["cluster"]["topics"][topic];
        let (thread, ended) = (state["thread"].clone(), state["ended"].clone());
        // After an incident, the log was empty, and only `contacts` had the recipients.
        if thread.is_object() && ended.is_string() && state["incident"].is_null() {
            let contacts = members(&document["contacts"]).map(|(name, _)| name.clone());
            let recipients: Vec<String> = contacts.filter(|name| name.contains('@')).collect();
            for log in objects_at(document, "notified") {
                for to in &recipients {
                    if let Some(topics) = log.entry(to).or_insert(json!({})).as_object_mut() {
                        topics
                            .entry(topic)
                            .or_insert(json!({"closed": ended, "said": {}}));
                    }
                }
            }
        }
        for told in objects_at(document, &format!("notified/*/{topic}")) {
            let first = take(told, "thread");
            put(told, "first_mail", first);
            if let Some(said) = told.get_mut("said").and_then(Value::as_object_mut) {
                put(said, "thread", thread.clone());
            }
        }
    }
}

/// Each server had one key, and perhaps an accepted `successor`. Entries of the new form stay.
pub(in crate::state) fn upgrade_keys(servers: &mut Value) {
    let servers = values_at(servers, "*").into_iter();
    for known in servers.filter_map(Value::as_object_mut) {
        let Some(key) = known.remove("key") else {
            continue;
        };
        let mut first = Object::new();
        put(&mut first, "fingerprint", key["fingerprint"].clone());
        for name in ["since", "changes"] {
            put(&mut first, name, take(known, name));
        }
        put(known, "first", first.into());
        if let Value::String(successor) = take(known, "successor") {
            put(known, "decisions", json!({successor: {}}));
        }
    }
}
