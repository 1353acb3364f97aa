//! Converts version 1 of the state file, which petanotify 1.0 wrote.
//!
//! That version stored a revision for each recipient, and assumed that they knew all changes up to
//! this revision. Version 6 stores the problems that the recipient's last mail listed.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Map, Value, json};

#[derive(Deserialize)]
struct Problem {
    lasts: bool,
    /// The revision in which the problem last got worse, or ended.
    news: u64,
    /// The revision in which the problem was first announced; 0 if it never was.
    #[serde(default)]
    first_news: u64,
    reported: Option<String>,
}

impl Problem {
    /// Returns the severity that the problem had in the recipient's last mail. `revision` is the
    /// last revision whose changes the recipient knows. Returns `None` if they do not know about
    /// the problem.
    fn reported_severity(&self, revision: u64) -> Option<&str> {
        let has_changed = self.news > revision;
        let has_heard = match self.first_news {
            0 => self.news > 0 && !has_changed,
            first => first <= revision,
        };
        let is_reported = self.lasts && self.reported.is_some();
        // If the problem has changed since this revision, the state does not contain the severity
        // that the recipient knows. So assume a warning.
        let severity = self.reported.as_deref().filter(|_| !has_changed);
        (has_heard && (is_reported || has_changed)).then(|| severity.unwrap_or("warning"))
    }
}

pub(super) fn upgrade(mut document: Value) -> serde_json::Result<Value> {
    let mut problems: BTreeMap<String, BTreeMap<String, Problem>> = BTreeMap::new();
    if let Some(topics) = document["cluster"]["topics"].as_object() {
        for (topic, topic_state) in topics {
            problems.insert(
                topic.clone(),
                Deserialize::deserialize(&topic_state["problems"])?,
            );
        }
    }
    let mut lists = Map::new();
    let people = document["told"].as_object_mut().into_iter();
    let topics = people.flat_map(|people| people.values_mut().filter_map(Value::as_object_mut));
    for (topic, known) in topics.flatten().filter(|(_, known)| known.is_object()) {
        let revision = known["revision"].as_u64().unwrap_or(0);
        let believed = problems
            .get(topic)
            .into_iter()
            .flatten()
            .filter_map(|(name, p)| Some((name, p.reported_severity(revision)?)));
        let mut list = json!([topic, {"warning": [], "critical": []}]);
        for (name, severity) in believed.filter(|_| !known["severity"].is_null()) {
            if let Some(names) = list[1][severity].as_array_mut() {
                names.push(name.as_str().into());
            }
        }
        let key = lists.len();
        known["listed"] = key.into();
        lists.insert(key.to_string(), list);
    }
    document["lists"] = Value::Object(lists);
    Ok(document)
}
