//! When and how Ceph is asked, and which answers count.

use std::time::{Duration, Instant};

use serde_json::json;

use crate::support::ceph::{Behaviour, Query, recorded, status_used, tree};
use crate::support::cluster::Cluster;
use crate::support::consul::{Fault, MEMBERS, NODES};

#[test]
fn unknown_field_breaks_no_check() {
    let cluster = Cluster::for_story();
    for question in ["status", "osd-tree"] {
        let mut answer: serde_json::Value =
            serde_json::from_slice(&recorded(&format!("18.2.7/{question}.one-osd-down"))).unwrap();
        answer["new_in_tentacle"] = json!({"nodes": [1, {"a": null}], "status": "up"});
        answer["osdmap"] = json!({"osdmap": {"num_osds": "many"}});
        let behaviour = Behaviour::Answer(answer.to_string().into_bytes());
        cluster.ceph.set_behaviour(
            if question == "status" {
                Query::Status
            } else {
                Query::OsdTree
            },
            &behaviour,
        );
    }
    assert_eq!(cluster.subjects(), ["[prod] 1 OSD down on node2: osd.1"]);
}

#[test]
fn disabled_check_makes_no_query() {
    let mut cluster = Cluster::new();
    cluster.set("checks.nodes.enabled", "false");
    cluster.set("checks.osds.enabled", "false");
    cluster
        .ceph
        .set_behaviour(Query::OsdTree, &Behaviour::Signal(9));
    cluster.consul.fault(NODES, Fault::Close);
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    cluster.ceph.capacity(status_used(61.0));
    assert_eq!(
        cluster.subjects(),
        ["[prod] storage 61 % full (warning threshold 60 %)"]
    );
    assert!(
        cluster
            .ceph
            .calls()
            .iter()
            .all(|call| !call.contains("osd tree"))
    );
}

#[test]
fn ceph_answer_counts_if_the_process_hangs_afterwards() {
    let mut cluster = Cluster::new();
    cluster.set("ceph.timeout", "\"30s\"");
    // Consul has lost node5. Only Ceph's answer shows that it is up.
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    let status = recorded("18.2.7/status.healthy");
    let tree = tree(&[
        ("node1", &[(0, "up")]),
        ("node2", &[(1, "up")]),
        ("node3", &[(2, "up")]),
        ("node5", &[(3, "up")]),
    ]);
    cluster
        .ceph
        .set_behaviour(Query::Status, &Behaviour::AnswerAndHang(status.clone()));
    cluster
        .ceph
        .set_behaviour(Query::OsdTree, &Behaviour::AnswerAndHang(tree.clone()));
    let begun = Instant::now();
    let hanging = cluster.check();
    let took = begun.elapsed();
    assert!(took < Duration::from_secs(30), "it waited for the timeout");
    for words in ["node down", "ceph"] {
        assert!(hanging.line_with(&[words]).is_none(), "{hanging:?}");
    }
    assert_eq!(cluster.ceph.processes(), [""; 0], "nothing is left behind");

    // At the timeout, a complete answer counts and half of one does not.
    cluster.set("ceph.timeout", "\"2s\"");
    let ended = cluster.check();
    assert!(ended.line_with(&["ceph"]).is_none(), "{ended:?}");
    let half = tree[..tree.len() / 2].to_vec();
    cluster
        .ceph
        .set_behaviour(Query::OsdTree, &Behaviour::AnswerAndHang(half));
    cluster
        .check()
        .exits(1)
        .logs(&["ceph osd tree", "no answer within 2 s"]);
}

#[test]
fn ceph_answer_is_discarded_if_the_process_fails_afterwards() {
    let cluster = Cluster::new();
    let status = recorded("18.2.7/status.healthy");
    let soon = Duration::from_millis(500);
    let fails = Behaviour::AnswerAndFail(status, soon);
    cluster.ceph.set_behaviour(Query::Status, &fails);
    cluster.check().exits(1).logs(&["ceph status", "exit 1"]);
}

#[test]
fn ceph_and_consul_are_queried_concurrently() {
    let cluster = Cluster::new();
    // Each command answers only after the other one has started.
    cluster.ceph.set_behaviour(
        Query::Status,
        &Behaviour::Meet(recorded("18.2.7/status.healthy")),
    );
    cluster.ceph.set_behaviour(
        Query::OsdTree,
        &Behaviour::Meet(recorded("18.2.7/osd-tree.healthy")),
    );
    cluster.check().exits(0).is_silent();

    cluster.ceph.set_behaviour(
        Query::Status,
        &Behaviour::Wait(recorded("18.2.7/status.healthy")),
    );
    let running = cluster.start(&["check"]);
    cluster.consul.wait_for_request(MEMBERS);
    cluster.ceph.release();
    running.wait().exits(0).is_silent();
}

#[test]
fn previous_leader_queries_ceph_before_consul_confirms_the_role() {
    let mut cluster = Cluster::new();
    cluster.set("consul.timeout", "\"30s\"");
    cluster.check().exits(0);
    let before = cluster.consul.requests().len();
    cluster.consul.fault("/v1/agent/self", Fault::Hang);
    cluster.ceph.set_behaviour(
        Query::Status,
        &Behaviour::Wait(recorded("18.2.7/status.healthy")),
    );
    let running = cluster.start(&["check"]);
    cluster.ceph.wait_for_waiting(Query::Status);
    assert!(cluster.consul.requests().len() <= before + 1);
    running.kill();
    cluster.ceph.release();
}

#[test]
fn cli_is_called_as_configured() {
    let mut cluster = Cluster::new();
    cluster.set("ceph.conf", "\"/etc/ceph/other.conf\"");
    cluster.set("ceph.name", "\"client.petanotify\"");
    cluster.set("ceph.keyring", "\"/etc/ceph/other.keyring\"");
    cluster.set(
        "ceph.command",
        &format!(
            "[\"{}\", \"--setuser\", \"ceph\"]",
            cluster.ceph.command().display()
        ),
    );
    cluster.check().exits(0);
    let calls = cluster.ceph.calls();
    assert_eq!(calls.len(), 3);
    for call in calls {
        assert!(call.starts_with("--setuser ceph "), "{call}");
        for part in [
            "/etc/ceph/other.conf",
            "client.petanotify",
            "/etc/ceph/other.keyring",
            "--connect-timeout",
            "json",
        ] {
            assert!(call.contains(part), "no {part} in {call}");
        }
    }
}
