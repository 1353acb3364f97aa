//! How Consul is asked.

use serde_json::json;

use crate::support::ceph::status_used;
use crate::support::cluster::Cluster;
use crate::support::consul::{Fault, NODES, Reads};

#[test]
fn consul_is_read_stale_without_a_leader() {
    let cluster = Cluster::for_story();
    cluster.consul.lose_leader();
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    cluster.check().exits(0).logs(&["leader"]);
    assert_eq!(
        cluster.relay.take_mails()[0].subject(),
        "[prod] Today: node down: node5"
    );
    let requests = cluster.consul.requests();
    let stale: Vec<bool> = requests
        .iter()
        .filter(|request| request.path == NODES)
        .map(crate::support::consul::Request::is_stale)
        .collect();
    assert_eq!(
        stale,
        [true],
        "another question has shown that there is none"
    );
}

#[test]
fn other_500_errors_cause_no_stale_read() {
    let cluster = Cluster::for_story();
    cluster.consul.fault_for(
        NODES,
        Reads::Default,
        Fault::Status(500, "internal error".to_owned()),
    );
    cluster
        .check()
        .exits(1)
        .logs(&["nodes", "500", "internal error"]);
}

#[test]
fn cluster_name_defaults_to_petasan_name_or_datacenter() {
    let mut named = Cluster::for_story();
    named.unset("cluster.name");
    let info = json!({"name": "backup", "storage_engine": "bluestore"});
    named.consul.put("PetaSAN/Cluster_info", &info);
    named.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(named.subjects(), ["[backup] 1 OSD down on node2: osd.1"]);

    let mut cluster = Cluster::for_story();
    cluster.unset("cluster.name");
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.subjects(), ["[petasan] 1 OSD down on node2: osd.1"]);
    cluster.consul.fault_everywhere(&Fault::Close);
    cluster.ceph.capacity(status_used(61.0));
    let mails = cluster.pass(1);
    assert!(
        mails[0].subject().starts_with("[petasan] "),
        "the last name known"
    );

    let mut unnamed = Cluster::for_story();
    unnamed.unset("cluster.name");
    unnamed.consul.fault_everywhere(&Fault::Close);
    unnamed.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(
        unnamed.pass(1)[0].subject(),
        "[ceph] 1 OSD down on node2: osd.1"
    );
}

#[test]
fn consul_is_asked_with_the_token() {
    let mut cluster = Cluster::for_story();
    cluster.consul.require_token("t0ken-of-the-day");
    cluster.check().exits(1).logs(&["403", "Permission denied"]);
    let file = cluster.file("token", "t0ken-of-the-day\n", 0o600);
    cluster.set("consul.token_file", &format!("\"{}\"", file.display()));
    cluster.check().exits(0).is_silent();
    let shown = cluster.run(&["-vv", "check", "--json"]);
    assert!(!shown.exits(0).stderr.contains("t0ken-of-the-day"));
}
