//! Finds dead metadata servers that Ceph's health does not report.
//!
//! Ceph fails a silent metadata server only if another one can take its rank. Otherwise it counts
//! as up, and the health can stay `HEALTH_OK` while the clients of the file system hang.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde_json::Value;

use crate::facts::{Health, HealthCheck, HealthSeverity};
use crate::monitor::codes::laggy;

/// An entry of `fsmap.by_rank` in `ceph status`.
#[derive(Deserialize)]
struct Server<'a> {
    filesystem_id: i64,
    name: &'a str,
    /// For example, `up:active(laggy or crashed)`.
    status: &'a str,
}

/// Adds the health checks that Ceph would raise if it had failed its laggy metadata servers.
pub(super) fn add_laggy_servers(health: &mut Health, fsmap: &Value) {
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
        ("MDS_ALL_DOWN", HealthSeverity::Error, of_offline),
        ("FS_WITH_FAILED_MDS", HealthSeverity::Warning, of_degraded),
    ] {
        if let Some(summary) = laggy::summary(servers.iter().map(|it| it.name)) {
            let check = health.checks.entry(code.to_owned());
            check
                .and_modify(|it| it.summary = format!("{}; {summary}", it.summary))
                .or_insert(HealthCheck { severity, summary });
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use serde_json::{Value, json};

    use crate::clients::ceph::answer::parse_health;

    const ACTIVE: &str = "up:active";
    const LAGGY: &str = "up:active(laggy or crashed)";

    fn checks(of_ceph: &Value, servers: &[(i64, &str, &str)]) -> Vec<String> {
        let entry =
            |&(id, name, state)| json!({"filesystem_id": id, "name": name, "status": state});
        let by_rank: Vec<Value> = servers
            .iter()
            .map(entry)
            .chain([json!("invalid")])
            .collect();
        let status = json!({"health": {"checks": of_ceph}, "fsmap": {"by_rank": by_rank}});
        let health = parse_health(status.to_string().as_bytes()).unwrap();
        let found = health.checks.iter();
        found
            .map(|(code, it)| format!("{code} {}", it.summary))
            .collect()
    }

    #[test]
    fn file_system_is_offline_without_any_rank_and_degraded_without_one() {
        let servers = [
            (1, "a", LAGGY),
            (1, "b", "up:replay(laggy or crashed)"),
            (2, "c", LAGGY),
            (2, "d", ACTIVE),
        ];
        let expected = [
            "FS_WITH_FAILED_MDS laggy or crashed: mds.c",
            "MDS_ALL_DOWN laggy or crashed: mds.a, mds.b",
        ];
        assert_eq!(checks(&json!({}), &servers), expected);
    }

    #[test]
    fn laggy_standby_stops_no_client() {
        let servers = [
            (1, "a", ACTIVE),
            (1, "b", "up:standby-replay(laggy or crashed)"),
        ];
        assert_eq!(checks(&json!({}), &servers), [""; 0]);
    }

    #[test]
    fn check_about_another_file_system_keeps_its_summary() {
        let summary = json!({"message": "1 filesystem is offline"});
        let of_ceph = json!({"MDS_ALL_DOWN": {"severity": "HEALTH_ERR", "summary": summary}});
        let expected = ["MDS_ALL_DOWN 1 filesystem is offline; laggy or crashed: mds.a"];
        assert_eq!(checks(&of_ceph, &[(2, "a", LAGGY)]), expected);
    }
}
