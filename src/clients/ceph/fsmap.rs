//! Finds what Ceph's health does not report: dead metadata servers, and file systems that are set
//! down.
//!
//! Ceph fails a silent metadata server only if another one can take its rank. Otherwise it counts
//! as up, and the health can stay `HEALTH_OK` while the clients of the file system hang.

use std::collections::BTreeSet;
use std::fmt;

use serde::Deserialize;
use serde::de::{Deserializer, MapAccess, Visitor};
use serde_json::Value;

use crate::facts::{Health, HealthCheck, HealthSeverity};
use crate::monitor::codes::{self, laggy, leading_number};

/// An entry of `fsmap.by_rank` in `ceph status`.
#[derive(Deserialize)]
struct Server<'a> {
    filesystem_id: i64,
    name: &'a str,
    /// For example, `up:active(laggy or crashed)`.
    status: &'a str,
}

/// Counts the file systems that have a metadata server.
pub(super) fn count_served(fsmap: &Value) -> usize {
    let entries = fsmap["by_rank"].as_array().into_iter().flatten();
    let ids = entries.filter_map(|entry| entry["filesystem_id"].as_u64());
    ids.collect::<BTreeSet<_>>().len()
}

pub(super) fn active_servers(fsmap: &Value) -> BTreeSet<String> {
    let entries = fsmap["by_rank"].as_array().into_iter().flatten();
    let servers = entries.filter_map(|it| Server::deserialize(it).ok());
    let active = servers.filter(|it| it.status.starts_with("up:active"));
    active.map(|it| it.name.to_owned()).collect()
}

/// Adds the health checks that Ceph would raise if it had failed its laggy metadata servers.
/// As in Ceph, only a sticky mute covers a check that appears or grows.
pub(super) fn add_laggy_servers(
    health: &mut Health,
    fsmap: &Value,
    has_sticky_mute: impl Fn(&str) -> bool,
) {
    let entries = fsmap["by_rank"].as_array().into_iter().flatten();
    let (silent, alive): (Vec<_>, Vec<_>) = entries
        .filter_map(|it| Server::deserialize(it).ok())
        .filter(|it| !it.status.starts_with("up:standby"))
        .partition(|it| it.status.contains("laggy"));
    let served: BTreeSet<i64> = alive.iter().map(|it| it.filesystem_id).collect();
    let (of_degraded, of_offline): (Vec<_>, Vec<_>) = silent
        .into_iter()
        .partition(|it| served.contains(&it.filesystem_id));
    for (code, severity, servers) in [
        (codes::MDS_ALL_DOWN, HealthSeverity::Error, of_offline),
        (
            codes::FS_WITH_FAILED_MDS,
            HealthSeverity::Warning,
            of_degraded,
        ),
    ] {
        let affected: BTreeSet<i64> = servers.iter().map(|it| it.filesystem_id).collect();
        if affected.is_empty() {
            continue;
        }
        let number = counted(health, code).saturating_add(affected.len() as u64);
        let summary = laggy::summary(number, servers.iter().map(|it| it.name));
        raise(
            health,
            code,
            HealthCheck { severity, summary },
            has_sticky_mute(code),
        );
        let names = servers.iter().map(|it| it.name.to_owned()).collect();
        health.laggy_servers.insert(code.to_owned(), names);
    }
}

/// Ceph's summary has no names, so a file system with failed and laggy ranks counts twice.
fn counted(health: &Health, code: &str) -> u64 {
    health
        .checks
        .get(code)
        .and_then(|it| leading_number(&it.summary))
        .unwrap_or(0)
}

fn raise(health: &mut Health, code: &str, check: HealthCheck, is_muted: bool) {
    health.checks.insert(code.to_owned(), check);
    if is_muted {
        health.muted.insert(code.to_owned());
    } else {
        health.muted.remove(code);
    }
}

/// The `max_mds` of each file system in `ceph status`. Ceph repeats the key `max` in one object, so
/// a [`Value`] would keep only the last.
#[derive(Deserialize)]
pub(super) struct RankLimits {
    #[serde(deserialize_with = "each_max")]
    fsmap: Vec<u64>,
}

fn each_max<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u64>, D::Error> {
    struct Entries;
    impl<'de> Visitor<'de> for Entries {
        type Value = Vec<u64>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a map")
        }

        fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Vec<u64>, A::Error> {
            let mut limits = Vec::new();
            while let Some((key, value)) = map.next_entry::<String, Value>()? {
                limits.extend(value.as_u64().filter(|_| key == "max"));
            }
            Ok(limits)
        }
    }
    deserializer.deserialize_map(Entries)
}

/// `ceph fs set NAME down true` sets `max_mds` to 0, and the health stays `HEALTH_OK`.
pub(super) fn add_stopped_file_systems(
    health: &mut Health,
    limits: &RankLimits,
    has_sticky_mute: impl Fn(&str) -> bool,
) {
    let code = codes::MDS_ALL_DOWN;
    if let stopped @ 1.. = limits.fsmap.iter().filter(|it| **it == 0).count() {
        health.file_systems_set_down = stopped as u64;
        let number = counted(health, code).saturating_add(stopped as u64);
        let summary = format!("{number} filesystem(s) offline; {stopped} set down");
        raise(
            health,
            code,
            HealthCheck {
                severity: HealthSeverity::Error,
                summary,
            },
            has_sticky_mute(code),
        );
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use serde_json::{Value, json};

    use crate::clients::ceph::answer::parse_health;

    const ACTIVE: &str = "up:active";
    const LAGGY: &str = "up:active(laggy or crashed)";

    /// Returns the checks that are not muted.
    fn checks(of_ceph: &Value, servers: &[(i64, &str, &str)]) -> Vec<String> {
        let entry =
            |&(id, name, state)| json!({"filesystem_id": id, "name": name, "status": state});
        let by_rank: Vec<Value> = servers
            .iter()
            .map(entry)
            .chain([json!("invalid")])
            .collect();
        let status = json!({"health": of_ceph, "fsmap": {"by_rank": by_rank}});
        let health = parse_health(status.to_string().as_bytes()).unwrap();
        let found = health
            .checks
            .iter()
            .filter(|(code, _)| !health.muted.contains(*code));
        found
            .map(|(code, it)| format!("{code} {}", it.summary))
            .collect()
    }

    #[test]
    fn file_system_is_offline_only_if_all_its_ranks_are_laggy() {
        let servers = [
            (1, "a", LAGGY),
            (1, "b", "up:replay(laggy or crashed)"),
            (2, "c", LAGGY),
            (2, "d", ACTIVE),
        ];
        let expected = [
            "FS_WITH_FAILED_MDS 1 filesystem affected; MDS laggy or crashed: c",
            "MDS_ALL_DOWN 1 filesystem affected; MDS laggy or crashed: a, b",
        ];
        assert_eq!(checks(&json!({"checks": {}}), &servers), expected);
    }

    #[test]
    fn first_of_two_file_systems_is_set_down() {
        let status =
            br#"{"health": {"checks": {}}, "fsmap": {"id": 1, "max": 0, "id": 2, "max": 1}}"#;
        assert_eq!(
            parse_health(status).unwrap().checks["MDS_ALL_DOWN"].summary,
            "1 filesystem(s) offline; 1 set down"
        );
    }

    #[test]
    fn laggy_standby_stops_no_client() {
        let servers = [
            (1, "a", ACTIVE),
            (1, "b", "up:standby-replay(laggy or crashed)"),
        ];
        assert_eq!(checks(&json!({"checks": {}}), &servers), [""; 0]);
    }

    #[test]
    fn another_file_system_is_counted_and_its_mute_hides_nothing() {
        let summary = json!({"message": "1 filesystem is offline"});
        let check = json!({"severity": "HEALTH_ERR", "summary": summary, "muted": true});
        let of_ceph =
            json!({"checks": {"MDS_ALL_DOWN": check}, "mutes": [{"code": "MDS_ALL_DOWN"}]});
        let expected = ["MDS_ALL_DOWN 2 filesystems affected; MDS laggy or crashed: a"];
        assert_eq!(checks(&of_ceph, &[(2, "a", LAGGY)]), expected);
    }

    #[test]
    fn sticky_mute_covers_a_laggy_server() {
        let of_ceph = json!({"checks": {}, "mutes": [{"code": "MDS_ALL_DOWN", "sticky": true}]});
        assert_eq!(checks(&of_ceph, &[(1, "a", LAGGY)]), [""; 0]);
    }
}
