//! The cluster `lab`, in which the state files of earlier releases were recorded.

use std::fs;
use std::path::PathBuf;

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::support::ceph::{status_used, tree_of};
use crate::support::cluster::Cluster;

pub(crate) fn lab() -> Cluster {
    as_lab(Cluster::new())
}

pub(crate) fn lab_for_story() -> Cluster {
    as_lab(Cluster::for_story())
}

fn as_lab(mut cluster: Cluster) -> Cluster {
    cluster.set("cluster.name", "\"lab\"");
    cluster.set("ha.mode", "\"off\"");
    make_healthy(&cluster);
    cluster
}

/// Returns a tree with three OSDs on each of five nodes.
pub(crate) fn osds(down: &[u32]) -> Vec<u8> {
    tree_of(&["node1", "node2", "node3", "node4", "node5"], 3, down)
}

/// Returns a `ceph status` with this usage and this error.
pub(crate) fn status(percent: f64, error: Option<&str>) -> Vec<u8> {
    let mut document: Value = serde_json::from_slice(&status_used(percent)).unwrap();
    document["health"]["checks"] = json!({});
    if let Some(code) = error {
        document["health"]["checks"][code] = json!({"severity": "HEALTH_ERR", "summary": {"message": "1 wrong", "count": 1}, "muted": false});
    }
    document.to_string().into_bytes()
}

pub(crate) fn make_healthy(cluster: &Cluster) {
    cluster.ceph.capacity(status(30.0, None));
    cluster.ceph.osds(osds(&[]));
    cluster.consul.nodes(5, &[]);
}

pub(crate) fn recorded(name: &str) -> PathBuf {
    let fixtures = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/state");
    fixtures.join(name)
}

/// Installs the recorded state of an earlier release, as if its last pass was a minute ago.
pub(crate) fn install_recorded_state(cluster: &Cluster, name: &str) {
    cluster.require_built_program();
    for entry in fs::read_dir(recorded(name)).unwrap() {
        let file = entry.unwrap();
        fs::copy(file.path(), cluster.state_folder().join(file.file_name())).unwrap();
    }
    let last: Timestamp = cluster.state()["last_pass"]["started"]
        .as_str()
        .and_then(|last| last.parse().ok())
        .unwrap();
    let now = last + SignedDuration::from_mins(1);
    cluster.set_clock_ahead(now.duration_since(Timestamp::now()));
    let uptime_ms = rustix::system::sysinfo().uptime * 1000 - 60_000;
    cluster.change_state(|value| {
        if let Some(uptime) = value.get_mut("uptime_ms") {
            *uptime = uptime_ms.into();
        }
    });
    let backup = cluster.state_folder().join("state.json.bak");
    fs::copy(cluster.state_file(), backup).unwrap();
}
