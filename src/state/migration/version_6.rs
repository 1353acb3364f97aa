//! Converts version 6, which the releases from 1.1 to 1.12 wrote, each with fields of its own.
//!
//! All of them kept the forms and names that 1.0 could read. What only [`inherit`](super::inherit)
//! needs stays in the document, where the model ignores it.

mod mails;
mod problems;

use std::collections::BTreeMap;

use serde_json::{Value, json};

pub(super) use self::mails::{is_webhook, keys_by_severity};
use super::json::{Object, group, members, objects_at, put, take, text, time, values_at, walk};
use crate::monitor::age;
use crate::text::short_hash;
use crate::timing::STANDSTILL;

/// The path of an object, and the old and new names of its fields.
#[rustfmt::skip]
const RENAMED_FIELDS: &[(&str, &[(&str, &str)])] = &[
    ("changes/*", &[("deed", "action")]),
    ("clock_gap/incidents/*/events/*/what/mail", &[("fate", "outcome")]),
    ("cluster", &[
        ("explains", "explanatory"), ("felt", "hold"), ("harm_counts", "counts"),
        ("last_known_harm", "last_seen"), ("looked", "last_evaluated"), ("shrunk", "shrinkage"),
        ("unmailed_warnings", "unmailed"), ("warnings_announced", "announced"),
        ("were_fine", "clients_were_fine"),
    ]),
    ("contacts/*", &[("fault", "failure")]),
    ("contacts/*/failure/cause", &[("words", "message")]),
    ("history/entries/*/events/*/what/mail", &[("fate", "outcome")]),
    ("identity", &[("former", "others")]),
    ("queue/*", &[("audience", "subscription"), ("row", "send_reason"), ("topic", "category")]),
    ("queue/*/unconfirmed/alarm", &[("answered", "attended")]),
    ("replica", &[
        ("alone", "unshared_passes"), ("met", "last_quorum"), ("pace", "interval"),
        ("still", "stale_beats"), ("useless", "failed_passes"),
    ]),
    ("told/*/*", &[("given_up", "dropped")]),
    ("told/*/*/alarm", &[("answered", "attended")]),
];

/// The path of a value, and the old and new names of its variants.
#[rustfmt::skip]
const RENAMED_VARIANTS: &[(&str, &[(&str, &str)])] = &[
    ("cluster/leaderless/*/down", &[("renamed", "missing")]),
    ("cluster/spells/*/*/end", &[("exact", "unseen")]),
    ("cluster/topics/*/problems/*/what/*", &[("renamed", "missing")]),
    ("cluster/topics/*/problems/*/what/health/severity", &[("warn", "warning")]),
    ("queue/*/send_reason", &[
        ("back_again", "more_of_the_same"), ("critical_problem", "worse"), ("finding", "worse"),
        ("further_limit", "further_problem"), ("relief_after_relapses", "relief"),
        ("relief_before_all_clear", "relief"), ("returning_harm", "stays_down"),
        ("spread", "more_of_the_same"), ("storm", "further_problem"),
    ]),
];

/// The parts of the cluster, and their fields.
#[rustfmt::skip]
const PARTS: &[(&str, &str)] = &[
    ("space", "storage class classes size shrinkage samples rises fullest_pools missing_pools unplaced"),
    ("machines", "topology leaderless osd_reports outdated_slow_osds smart worn_disks"),
    ("services", "gateways nfs s3_ingresses iscsi failed_jobs"),
    ("warnings", "unmailed announced explanatory quoted_since crashes"),
    ("copies", "lacks_copies_since repair recovery"),
    ("harm", "impact consequences clients_were_fine last_seen hold counts spells acknowledged ack_limits"),
    ("work", "maintenance noout_since flagged_since maintenance_mode silences holders"),
];

pub(super) fn upgrade(mut document: Value) -> serde_json::Result<Value> {
    for (path, names) in RENAMED_FIELDS {
        objects_at(&mut document, path).for_each(|it| rename_fields(it, names));
    }
    for (path, names) in RENAMED_VARIANTS {
        for value in values_at(&mut document, path) {
            if let Some((_, new)) = names.iter().find(|(old, _)| value == old) {
                *value = json!(new);
            }
        }
    }
    for topics in values_at(&mut document, "cluster/topics") {
        *topics = problems::join_categories(topics.take())?;
    }
    mails::upgrade(&mut document)?;
    for warnings in values_at(&mut document, "cluster/announced") {
        *warnings = group_announcements(warnings);
    }
    for path in [
        "cluster/nfs/services/*/endpoints/*",
        "cluster/s3_ingresses/services/*/endpoints/*",
    ] {
        for endpoint in objects_at(&mut document, path) {
            let role = match take(endpoint, "host") {
                Value::Null => json!("ingress"),
                host => json!({"server": {"host": host}}),
            };
            put(endpoint, "role", role);
        }
    }
    for risks in objects_at(&mut document, "history/risks") {
        let parts = ["known", "further"].map(|it| take(risks, it));
        let all = parts
            .iter()
            .flat_map(members)
            .map(|(id, it)| (id, it.clone()));
        put(risks, "known", all.collect());
    }
    // Silences of 1.0 have no key. `inherit` computes it.
    for path in [
        "cluster/silences/*",
        "changes/*/action/silence",
        "changes/*/action/end_silence",
    ] {
        for silence in objects_at(&mut document, path) {
            silence.entry("key").or_insert(json!(0));
        }
    }
    name_harms_of_nfs(&mut document);
    for cluster in objects_at(&mut document, "cluster") {
        keep_standstill(cluster);
        for (part, fields) in PARTS {
            group(cluster, part, fields);
        }
    }
    Ok(document)
}

fn rename_fields(object: &mut Object, names: &[(&str, &str)]) {
    for (old, new) in names {
        let value = take(object, old);
        put(object, new, value);
    }
}

/// Each warning had the time under its key, and one under each measure, such as
/// `MON_DISK_LOW: mon.a=1`.
fn group_announcements(stored: &Value) -> Value {
    let mut warnings: BTreeMap<&str, BTreeMap<&str, BTreeMap<&str, u64>>> = BTreeMap::new();
    for (entry, at) in members(stored) {
        let (key, measure) = entry.split_once(": ").unwrap_or((entry, ""));
        let measures = warnings
            .entry(key)
            .or_default()
            .entry(text(at))
            .or_default();
        let measure = measure.rsplit_once('=');
        measures.extend(measure.and_then(|(name, value)| Some((name, value.parse::<u64>().ok()?))));
    }
    let announcement = |(at, measures)| json!({"at": at, "measures": measures});
    let each = warnings.into_iter();
    each.map(|(key, times)| (key, times.into_iter().map(announcement).collect::<Value>()))
        .collect()
}

/// The loss of one of cephadm's NFS services was stored as a harm of `rgw-nfs`. Only its zone tells
/// it from the loss of a server in the service map.
fn name_harms_of_nfs(document: &mut Value) {
    let services = members(&document["cluster"]["nfs"]["services"]);
    let zones = services.map(|(name, _)| short_hash(format!("nfs.{name}").as_bytes()));
    let harms: Vec<Value> = zones
        .map(|zone| json!({"kind": "rgw-nfs", "zone": zone}))
        .collect();
    walk(document, &|value| {
        if let Some(harm) = value.get_mut("gateways").filter(|it| harms.contains(it)) {
            harm["kind"] = json!("nfs");
        }
        // An open page names its harms in text.
        let is_key = |harm: &Value| *value == format!("harm.{}", json!({"gateways": harm}));
        if harms.iter().any(is_key) {
            *value = json!(text(value).replace("rgw-nfs", "nfs"));
        }
    });
}

/// A recovery stood still if the number of missing copies had not fallen for an hour when it was last
/// `counted`. That lasts until the placement groups show progress.
fn keep_standstill(cluster: &mut Object) {
    let repair = cluster.get("repair").unwrap_or(&Value::Null);
    if let Some((fell, counted)) = time(&repair["fell"]).zip(time(&repair["counted"]))
        && age(fell, counted) >= STANDSTILL
    {
        let watch = json!({"asked": counted, "answered": counted, "moved": fell, "groups": {}});
        cluster.entry("recovery").or_insert(watch);
    }
}
