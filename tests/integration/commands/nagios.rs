//! `petanotify status --nagios`, and the verdict file.

use std::fs;

use jiff::SignedDuration;
use serde_json::json;

use super::history::{assert_in_order, osd_fails};
use crate::support::ceph::Status;
use crate::support::cluster::{Cluster, mode};
use crate::support::relay::{Fault, Stage};

#[track_caller]
fn assert_plugin(cluster: &Cluster, options: &[&str], code: i32, start: &str) -> String {
    let run = cluster.run(&[&["status", "--nagios"], options].concat());
    assert!(run.stdout.starts_with(start), "{}", run.stdout);
    assert_eq!(run.exits(code).stdout.lines().count(), 1, "{}", run.stdout);
    run.stdout
}

#[test]
fn plugin_exits_with_the_urgency_or_with_unknown() {
    let mut cluster = Cluster::new();
    let verdict = |node: &Cluster| {
        let status = node.run(&["status", "--json"]).json();
        json!([status["urgency"], status["stale"]])
    };
    assert_plugin(&cluster, &[], 3, "CEPH UNKNOWN - no run is saved");
    cluster.check().exits(0);
    let line = assert_plugin(&cluster, &[], 0, "CEPH OK - prod: all is well | used=");
    assert_in_order(
        &line,
        &[
            "%;60;85;0;100 nodes_down=0;;;0;5 osds_down=0;;;0;4",
            "check_age=",
        ],
    );
    osd_fails(&cluster);
    cluster.check().exits(0);
    assert_plugin(&cluster, &[], 1, "CEPH WARNING - prod: 1 OSD down on node2");
    cluster
        .ceph
        .capacity(Status::healthy().error("OSD_FULL", "1 full osd(s)").into());
    cluster.run_minutes(3);
    assert_plugin(&cluster, &[], 2, "CEPH CRITICAL - prod: ");
    assert_eq!(verdict(&cluster), json!(["now", false]));
    cluster.advance_time(SignedDuration::from_mins(4));
    assert_plugin(&cluster, &[], 3, "CEPH UNKNOWN - no run for 4 min");
    assert_eq!(verdict(&cluster), json!(["now", true]));
    assert_plugin(&cluster, &["--no-such-option"], 3, "CEPH UNKNOWN - ");
    cluster.set("smtp.port", "\"none\"");
    assert_plugin(&cluster, &[], 3, "CEPH UNKNOWN - no run for");
    for name in cluster.state_names() {
        fs::write(cluster.state_folder().join(name), "{").unwrap();
    }
    assert_plugin(&cluster, &[], 3, "CEPH UNKNOWN - ");
}

#[test]
fn verdict_for_everybody_has_no_address() {
    let mut cluster = Cluster::new();
    let folder = cluster.folder().to_owned();
    cluster.env("RUNTIME_DIRECTORY", folder.to_str().unwrap());
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.ceph.fails(1, "cannot connect to 192.0.2.7:6789");
    for _ in 0..3 {
        cluster.check().exits(1);
        cluster.advance_time(SignedDuration::from_mins(20));
    }
    let file = folder.join("petanotify.verdict.json");
    assert_eq!(mode(&file), 0o644);
    let options = ["--verdict", file.to_str().unwrap()];
    let line = assert_plugin(&cluster, &options, 2, "CEPH CRITICAL - prod: ");
    assert!(line.contains("alerts may not arrive"), "{line}");
    let text = fs::read_to_string(&file).unwrap();
    assert!(
        ["@", "127.0.0.1", "192.0.2.7"]
            .iter()
            .all(|it| !text.contains(it)),
        "{text}"
    );
}
