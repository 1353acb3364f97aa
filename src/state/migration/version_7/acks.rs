//! Makes the table of harms, and the records of acknowledgements. Version 7 kept one author and reason
//! for each check, a mark in each problem, one list of harms, and a limit for each `ack --for`.

use std::collections::HashMap;

use serde::Deserialize;
use serde_json::{Value, json};

use crate::monitor::harm::{HarmKind, Objects};
use crate::monitor::problems::entity::Entity;
use crate::state::migration::json::{Object, items, members, objects_at, put, text, time};

pub(super) fn upgrade(document: &mut Value) {
    let (table, acks) = (table(document), records(&document["cluster"]));
    for harm in objects_at(document, "cluster/harm") {
        put(harm, "table", table.clone().into());
        put(harm, "acks", acks.clone().into());
    }
}

/// Returns the objects of this kind in a list of harms, or null.
fn objects_of<'a>(harms: &'a Value, kind: &Value) -> &'a Value {
    items(harms)
        .find(|harm| harm[0] == *kind)
        .map_or(&Value::Null, |harm| &harm[1])
}

fn table(document: &Value) -> Vec<Value> {
    let old = &document["cluster"]["harm"];
    let mut table: Vec<Value> = items(&old["spells"]["harms"]).cloned().collect();
    for entry in items(&old["acknowledged"]) {
        if table.iter().all(|harm| harm["kind"] != entry["kind"]) {
            table.push(
                json!({"kind": entry["kind"], "since": document["cluster"]["last_evaluated"]}),
            );
        }
    }
    for harm in table.iter_mut().filter_map(Value::as_object_mut) {
        let spell = Value::Object(harm.clone());
        let mailed = members(&document["notified"])
            .flat_map(|(_, topics)| members(topics))
            .map(|(_, told)| objects_of(&told["said"]["alarm"]["objects"], &spell["kind"]));
        let episode = match items(&old["acknowledged"]).find(|entry| entry["kind"] == spell["kind"])
        {
            Some(entry) => {
                put(harm, "unknown_since", entry["unseen_since"].clone());
                let larger = mailed.filter(|_| entry["has_spread"] == true);
                let level = union(larger.chain([&entry["objects"]]));
                match (&entry["easing"]["since"], &entry["easing"]["left"]) {
                    (since, Value::Null) => json!({"level": level, "absent_since": since}),
                    (since, left) => {
                        json!({"level": level, "fall": {"since": since, "peak": left, "last": left}})
                    }
                }
            }
            None if spell["was_stated"] == true => {
                json!({"level": union(mailed), "absent_since": spell["ended"]})
            }
            None => Value::Null,
        };
        put(harm, "episode", episode);
    }
    table
}

fn union<'a>(all: impl Iterator<Item = &'a Value>) -> Objects {
    let readable = all.filter_map(|objects| serde_json::from_value(objects.clone()).ok());
    readable.fold(Objects::default(), |sum, more| sum.union(&more))
}

/// The records that are being made, each as its topic, author and end, with its entries.
#[derive(Default)]
struct Records(Vec<Value>);

impl Records {
    fn add(&mut self, topic: &str, ack: &Value, until: &Value, list: &str, entry: Value) {
        let is_same = |record: &Value| {
            record["topic"] == topic && record["ack"] == *ack && record["until"] == *until
        };
        let record = match self.0.iter().position(is_same) {
            Some(place) => &mut self.0[place],
            None => self.0.push_mut(
                json!({"topic": topic, "ack": ack, "until": until, "problems": [], "harms": []}),
            ),
        };
        if let Some(entries) = record[list]
            .as_array_mut()
            .filter(|entries| list == "problems" || !entries.contains(&entry))
        {
            entries.push(entry);
        }
    }
}

/// The acknowledgements of one topic in version 7.
struct OldAcks<'a> {
    cluster: &'a Value,
    topic: &'a str,
    /// Those that have not run out.
    limits: Vec<&'a Value>,
}

impl OldAcks<'_> {
    /// Returns the acknowledgement without an end of this check, or else the last one of the topic.
    fn endless(&self, check: Option<&str>) -> Value {
        let acks = &self.cluster["topics"][self.topic]["incident"]["acks"];
        let all = members(acks).map(|(name, ack)| {
            let limit = self
                .limits
                .iter()
                .find(|limit| limit["category"] == *name && limit["ack"] == *ack);
            let earlier = limit
                .map(|limit| &limit["earlier_ack"])
                .filter(|earlier| !earlier.is_null());
            (Some(name.as_str()) == check, earlier.unwrap_or(ack))
        });
        let best = all.max_by_key(|(is_own, ack)| (*is_own, time(&ack["at"])));
        best.map_or_else(
            || json!({"at": self.cluster["last_evaluated"]}),
            |(_, ack)| ack.clone(),
        )
    }

    fn add_problems(&self, records: &mut Records) {
        let limits: HashMap<(&str, &str), &Value> = (self.limits.iter())
            .flat_map(|limit| {
                items(&limit["problems"]).map(|key| ((text(&limit["category"]), text(key)), *limit))
            })
            .collect();
        for item in items(&self.cluster["topics"][self.topic]["problems"]) {
            let Ok(entity) = serde_json::from_value::<Entity>(item[0].clone()) else {
                continue;
            };
            let (check, key, problem) = (json!(entity.category()), entity.key(), &item[1]);
            let limit = limits.get(&(text(&check), key.0.as_str()));
            let roles = [
                (!problem["acknowledged"].is_null())
                    .then(|| json!({"named": problem["acknowledged"]})),
                (problem["is_acknowledged_cause"] == true).then(|| json!("cause")),
                (problem["is_muted"] == true).then(|| json!("muted")),
            ];
            for role in roles.into_iter().flatten() {
                let (ack, until) = match limit {
                    Some(limit) => (limit["ack"].clone(), &limit["until"]),
                    None => (self.endless(check.as_str()), &Value::Null),
                };
                records.add(
                    self.topic,
                    &ack,
                    until,
                    "problems",
                    json!({"entity": item[0], "role": role}),
                );
            }
        }
    }

    fn add_harm(&self, entry: &Value, records: &mut Records) {
        let kind = &entry["kind"];
        let mut add = |ack: &Value, until: &Value, baseline: Value| {
            let mut covered = Object::new();
            for name in ["kind", "outgrown", "is_provisional"] {
                put(&mut covered, name, entry[name].clone());
            }
            put(&mut covered, "baseline", baseline);
            records.add(self.topic, ack, until, "harms", covered.into());
        };
        let limits = self
            .limits
            .iter()
            .filter(|limit| !objects_of(&limit["harms"], kind).is_null());
        let endless = match limits.clone().next() {
            Some(first) => still_covered(objects_of(&first["earlier_harms"], kind), entry),
            None => Some(entry["objects"].clone()),
        };
        if let Some(baseline) = endless {
            add(&self.endless(None), &Value::Null, baseline);
        }
        for limit in limits {
            if let Some(baseline) = still_covered(objects_of(&limit["harms"], kind), entry) {
                add(&limit["ack"], &limit["until"], baseline);
            }
        }
    }
}

/// Returns the part of these objects that an acknowledged harm still has.
fn still_covered(objects: &Value, entry: &Value) -> Option<Value> {
    let [own, all] = [objects, &entry["objects"]].map(|value| Objects::deserialize(value).ok());
    let (own, all) = own.zip(all)?;
    let shared = if own.includes(&all) {
        all
    } else {
        all.intersection(&own)?
    };
    Some(json!(shared))
}

fn records(cluster: &Value) -> Vec<Value> {
    let topic_of = |limit: &Value| {
        if limit["category"] == "capacity" {
            "capacity"
        } else {
            "outage"
        }
    };
    let (limits, ended): (Vec<_>, Vec<_>) =
        items(&cluster["harm"]["ack_limits"]).partition(|limit| limit["ended"].is_null());
    let [capacity, outage] = ["capacity", "outage"].map(|topic| OldAcks {
        cluster,
        topic,
        limits: limits
            .iter()
            .copied()
            .filter(|limit| topic_of(limit) == topic)
            .collect(),
    });
    let mut records = Records::default();
    capacity.add_problems(&mut records);
    outage.add_problems(&mut records);
    for entry in items(&cluster["harm"]["acknowledged"]) {
        // Without an incident about capacity, the outage reports full pools.
        let kind = serde_json::from_value::<HarmKind>(entry["kind"].clone());
        let is_of_capacity = matches!(kind, Ok(HarmKind::PoolsFull | HarmKind::Space))
            && cluster["topics"]["capacity"]["incident"].is_object();
        let old = if is_of_capacity { &capacity } else { &outage };
        old.add_harm(entry, &mut records);
    }
    let expired = ended.into_iter().map(|limit| {
        json!({"topic": topic_of(limit), "ack": limit["ack"], "until": limit["until"], "expired": limit["ended"]})
    });
    records.0.into_iter().chain(expired).collect()
}
