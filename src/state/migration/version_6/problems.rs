//! Converts the problems of version 6, which had an incident for each category, as 1.0 did.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::Deserialize;
use serde_json::{Value, json};

use super::rename_fields;
use crate::monitor::codes::subjects;
use crate::state::migration::json::{Object, items, objects_at, put, take, text};

/// What was stored under the name of a category. Each part repeated the fields of its topic.
#[derive(Deserialize)]
struct Part {
    incident: Option<Incident>,
    #[serde(default)]
    incidents: u32,
    problems: Object,
    /// The problems of kinds that 1.1 did not know.
    #[serde(default)]
    more: Object,
    #[serde(default)]
    unrest: Value,
    ended: Option<Timestamp>,
    thread: Option<Value>,
}

#[derive(Deserialize)]
struct Incident {
    id: String,
    began: Timestamp,
    ack: Option<Value>,
    called: Option<Timestamp>,
    called_today: Option<Timestamp>,
}

pub(super) fn topic_of(category: &str) -> &'static str {
    match category {
        "capacity" => "capacity",
        _ => "outage",
    }
}

pub(super) fn join_categories(stored: Value) -> serde_json::Result<Value> {
    let mut topics: BTreeMap<&str, Vec<(String, Part)>> = BTreeMap::new();
    for (category, mut part) in BTreeMap::<String, Part>::deserialize(stored)? {
        part.problems.append(&mut part.more);
        topics
            .entry(topic_of(&category))
            .or_default()
            .push((category, part));
    }
    let join = |(topic, parts): (&'static str, Vec<(String, Part)>)| {
        let each = || parts.iter().map(|(_, part)| part);
        let problems = parts.iter().flat_map(|(category, part)| {
            let problems = part.problems.iter();
            problems.map(|(key, it)| json!([entity(category, key), problem(key, it.clone())]))
        });
        let joined = json!({
            "incident": join_incidents(topic, &parts),
            "incidents": each().map(|it| it.incidents).max(),
            "problems": problems.collect::<Value>(),
            "begun": each().flat_map(|it| items(&it.unrest["times"])).collect::<Vec<_>>(),
            "ended": each().filter_map(|it| it.ended).max(),
            "thread": each().find_map(|it| it.thread.as_ref()),
        });
        (topic, joined)
    };
    Ok(topics.into_iter().map(join).collect())
}

/// The incident is named after the part that began first. Up to 1.1, each part had a time of its
/// own in its id, which pagers and scripts know.
fn join_incidents(topic: &str, parts: &[(String, Part)]) -> Option<Value> {
    let open = parts
        .iter()
        .filter_map(|(category, it)| Some((category, it.incident.as_ref()?, it)));
    let each = || open.clone().map(|(category, it, _)| (category, it));
    let (_, first, _) = (open.clone())
        .min_by_key(|(_, it, part)| (part.problems.is_empty(), time_in_id(&it.id)))?;
    let time = time_in_id(&first.id);
    let own_ids = each().filter(|(category, it)| it.id != format!("{category}-{time}"));
    let acks = each().filter_map(|(category, it)| Some((category, it.ack.clone()?)));
    Some(json!({
        "id": format!("{topic}-{time}"),
        "began": each().map(|(_, it)| it.began).min(),
        "acks": acks.collect::<Value>(),
        "called": each().find_map(|(_, it)| it.called),
        "called_today": each().find_map(|(_, it)| it.called_today),
        "inherited_ids": own_ids.map(|(category, it)| (category, &*it.id)).collect::<Value>(),
    }))
}

fn time_in_id(id: &str) -> &str {
    id.split_once('-').map_or(id, |(_, time)| time)
}

/// Each entity was stored under a key such as `pool rbd`. These are its category, the beginning of
/// that key, and its variant. The rest of the key is its name, if it has one.
const ENTITIES: [(&str, &str, &str); 23] = [
    ("capacity", "storage of ", "class"),
    ("capacity", "storage", "storage"),
    ("capacity", "full", "full"),
    ("capacity", "too full for backfill", "backfill_full"),
    ("capacity", "nearly full", "nearly_full"),
    ("capacity", "pool ", "pool"),
    ("capacity", "quota of pool ", "quota"),
    ("capacity", "growth of pool ", "filling"),
    ("nodes", "", "node"),
    ("osds", "osd.", "osd"),
    ("health", "disk ", "disk"),
    ("health", "replication job ", "job"),
    ("health", "gateways ", "gateways"),
    ("health", "crashes", "crashes"),
    ("health", "", "health"),
    ("blind", "leader", "consul_leader"),
    ("blind", "writes to Consul", "consul_writes"),
    ("blind", "agent of ", "consul_agent"),
    ("blind", "iSCSI disk ", "iscsi_disk"),
    ("blind", "iSCSI paths", "iscsi_paths"),
    ("blind", "fencing", "fencing"),
    ("blind", "contact ", "contact"),
    ("blind", "", "check"),
];

/// An unknown key stays as it is, so that the reader of the state names it.
pub(super) fn entity(category: &str, key: &str) -> Value {
    let mut kinds = ENTITIES.iter().filter(|(it, ..)| *it == category);
    let found = kinds.find_map(|(_, start, kind)| Some((*start, *kind, key.strip_prefix(start)?)));
    match found {
        None => json!(key),
        Some((_, "osd", number)) => json!({"osd": number.parse::<i64>().ok()}),
        Some((_, "contact", name)) => contact(name),
        Some((start, kind, "")) if start.ends_with(char::is_alphabetic) => json!(kind),
        Some((_, kind, name)) => json!({kind: name}),
    }
}

/// Only their names told petanotify's own faults from servers.
fn contact(name: &str) -> Value {
    let faults = [
        ("service", name.strip_prefix("petanotify.service on ")),
        ("secret", name.strip_suffix(", client secret")),
        (
            "secret_in_last_week",
            name.strip_suffix(", client secret, last week"),
        ),
    ];
    match faults.into_iter().find(|(_, subject)| subject.is_some()) {
        Some((kind, subject)) => json!({"own_fault": {kind: subject}}),
        None => json!({"contact": name}),
    }
}

fn problem(key: &str, mut stored: Value) -> Value {
    for finding in objects_at(&mut stored, "what/health") {
        rename_fields(finding, &[("means", "effect")]);
        read_summary(key, finding);
    }
    for fullness in objects_at(&mut stored, "what/full") {
        rename_fields(fullness, &[("said", "ceph_messages")]);
    }
    let Some(fields) = stored.as_object_mut() else {
        return stored;
    };
    let names = [
        ("is_known_cause", "is_acknowledged_cause"),
        ("news", "changed"),
        ("went_wrong", "onsets"),
        ("what", "detail"),
    ];
    rename_fields(fields, &names);
    // 1.1 held back the OSDs of a dead node. Each pass decides anew what is held back.
    fields.retain(|name, it| name != "suppressed" || it.get("with_node").is_none());
    let state = state(fields);
    put(fields, "state", state);
    let kind = fields.remove("error_kind");
    if let Some(message) = fields.get("detail").and_then(|it| it.get("unseen")) {
        let kind = kind.unwrap_or_else(|| error_kind(text(message)));
        let detail = json!({"check_failed": {"kind": kind, "message": message}});
        put(fields, "detail", detail);
    }
    if let Some(earlier) = fields.get_mut("earlier") {
        *earlier = problem(key, earlier.take());
    }
    stored
}

/// Up to 1.5, only the message of an error was stored.
fn error_kind(message: &str) -> Value {
    let lost_keys = (message.strip_prefix("Consul holds no key below"))
        .and_then(|it| it.split_once(" any more, where "));
    let has_no_size = message.starts_with("ceph status: the cluster has no size");
    match lost_keys {
        _ if message.contains("no monitor answers") => json!("no_monitor"),
        _ if message.contains("no manager is active") => json!("no_manager"),
        _ if has_no_size && message.contains("hears of no OSD") => json!("deaf_manager"),
        _ if has_no_size && message.contains("no OSD is up") => json!("no_osd_up"),
        Some((prefix, _)) => json!({"lost_keys": prefix.trim_start()}),
        None => json!("other"),
    }
}

fn state(problem: &mut Object) -> Value {
    let fields = ["well_since", "reported", "lasts", "removed"];
    let [since, reported, lasts, removed] = fields.map(|it| take(problem, it));
    match (since.is_null(), reported.is_null()) {
        (true, true) => json!("pending"),
        (true, false) => json!({"firing": reported}),
        (false, _) if removed == true => json!({"removed": since}),
        (false, false) if lasts == true => json!({"recovering": since}),
        (false, _) => json!({"resolved": since}),
    }
}

/// The numbers of gateways were stored only in the summary, such as `1 of 3 rgw daemons run`. So were
/// the OSDs of a disk in the older releases.
fn read_summary(key: &str, finding: &mut Object) {
    let summary = finding.get("summary").map_or("", text).to_owned();
    if let Some(kind) = key.strip_prefix("gateways ") {
        let numbers = summary.split(' ').filter_map(|it| it.parse().ok());
        let count = match numbers.collect::<Vec<u64>>()[..] {
            [running, expected] => {
                json!({"in_service_map": {"kind": kind, "running": running, "expected": expected}})
            }
            [number] => json!({"silent": [kind, number]}),
            _ => Value::Null,
        };
        put(finding, "gateways", count);
    } else if key.starts_with("disk ") {
        let osds = json!(subjects::osds(&[summary]));
        finding.entry("disk_osds").or_insert(osds);
    }
}
