//! Converts version 7, which 1.13 wrote.

use serde_json::{Value, json};

use super::json::{Object, members, objects_at, put, take, values_at};

pub(super) fn upgrade(mut document: Value) -> Value {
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
