//! One failure is one mail, even if a machine takes its OSDs and its monitor with it, or Consul and
//! Ceph disagree.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use jiff::SignedDuration;
use serde_json::{Value, json};

use crate::support::ceph::{status_used, status_with, tree, tree_of};
use crate::support::cluster::Cluster;
use crate::support::consul::{Fault, Member, NODES, Reads};
use crate::support::in_process::end_to_end;
use crate::support::relay::Mail;
use crate::support::short_timeout::with_short_timeout;

/// Lets these nodes fail for Consul and these OSDs for Ceph. The first host has OSDs 0 and 1, the
/// second 2 and 3, and so on.
fn down(cluster: &Cluster, hosts: &[&str], nodes: &[u32], osds: &[u32]) {
    cluster.ceph.osds(tree_of(hosts, 2, osds));
    cluster.consul.nodes(5, nodes);
}

const HOSTS: &[&str] = &["node1", "node2", "node3"];

#[track_caller]
fn only(mails: Vec<Mail>) -> Mail {
    let subjects: Vec<String> = mails.iter().map(Mail::subject).collect();
    let [mail] = mails.try_into().unwrap_or_else(|_| panic!("{subjects:?}"));
    mail
}

fn in_one_line(mail: &Mail) -> String {
    let text = mail.text();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn node_alert_mentions_that_the_node_has_no_osds() {
    let cluster = Cluster::for_story();
    down(&cluster, HOSTS, &[], &[]);
    assert!(cluster.pass(0).is_empty());
    down(&cluster, HOSTS, &[5], &[]);
    cluster.advance_time(SignedDuration::from_mins(1));
    let text = in_one_line(&only(cluster.pass(0)));
    assert!(text.contains("the whole node; no OSD is on it"), "{text}");
}

#[test]
fn dead_machine_is_one_mail_and_one_more_when_it_is_back() {
    let cluster = Cluster::for_story();
    down(&cluster, HOSTS, &[3], &[4, 5]);
    let mail = only(cluster.pass(0));
    assert_eq!(mail.subject(), "[prod] Today: node down: node3");
    let text = in_one_line(&mail);
    assert!(
        text.contains("the whole node, including osd.4, osd.5"),
        "{text}"
    );
    assert!(cluster.run_minutes(3).is_empty());
    down(&cluster, HOSTS, &[], &[]);
    assert!(cluster.run_minutes(3).is_empty());
    assert_eq!(cluster.run_minutes(1), ["[prod] all nodes are up again"]);
}

#[test]
fn dead_machine_is_one_mail_and_one_more_when_it_is_back_end_to_end() {
    end_to_end(dead_machine_is_one_mail_and_one_more_when_it_is_back);
}

#[test]
fn node_that_is_reported_after_its_osds_is_the_same_failure() {
    let cluster = Cluster::for_story();
    down(&cluster, HOSTS, &[], &[4, 5]);
    let two_osds = "[prod] 2 OSDs down on node3: osd.4, osd.5";
    assert_eq!(cluster.subjects(), [two_osds]);
    down(&cluster, HOSTS, &[3], &[4, 5]);
    assert!(cluster.run_minutes(15).is_empty());
    // An OSD of another machine makes the outage larger.
    down(&cluster, HOSTS, &[3], &[1, 4, 5]);
    let one_more = "[prod] Today: node down: node3; 1 OSD down on node1: osd.1";
    assert_eq!(cluster.run_minutes(1), [one_more]);
}

#[test]
fn osd_only_recipients_get_the_osds_of_a_dead_machine() {
    let mut cluster = Cluster::for_story();
    cluster.recipient_for("osds@example.org", r#"["osds"]"#);
    down(&cluster, HOSTS, &[3], &[4, 5]);
    let mut told: Vec<(String, String)> = cluster
        .pass(0)
        .iter()
        .map(|mail| (mail.to[0].clone(), mail.subject()))
        .collect();
    told.sort();
    let expected = [
        ("ops@example.org", "[prod] Today: node down: node3"),
        (
            "osds@example.org",
            "[prod] Today: 2 OSDs down on node3: osd.4, osd.5",
        ),
    ];
    assert_eq!(
        told,
        expected.map(|(to, subject)| (to.to_owned(), subject.to_owned()))
    );
}

#[test]
fn monitor_that_dies_with_its_machine_is_in_the_same_mail() {
    let cluster = Cluster::for_story();
    let mut status: Value = serde_json::from_slice(&status_used(30.0)).unwrap();
    status["quorum_names"] = json!(["node1", "node2", "node3"]);
    cluster.ceph.capacity(status.to_string().into_bytes());
    down(&cluster, HOSTS, &[], &[]);
    assert!(cluster.pass(0).is_empty());
    status["quorum_names"] = json!(["node1", "node2"]);
    status["health"]["checks"]["MON_DOWN"] = json!({
        "severity": "HEALTH_WARN",
        "summary": {"message": "1/3 mons down, quorum node1,node2", "count": 1},
    });
    cluster.ceph.capacity(status.to_string().into_bytes());
    down(&cluster, HOSTS, &[3], &[4, 5]);
    let subject = "[prod] Today: node down: node3; 1 of 3 monitors down";
    assert_eq!(cluster.run_minutes(20), [subject]);
}

#[test]
fn osds_that_stay_down_when_their_node_is_back_are_reported_after_an_hour() {
    let cluster = Cluster::for_story();
    down(&cluster, HOSTS, &[3], &[4, 5]);
    assert_eq!(cluster.pass(0).len(), 1);
    down(&cluster, HOSTS, &[], &[5]);
    assert!(cluster.run_minutes(5).is_empty());
    let screen = cluster.run(&["status"]).exits(0).stdout.clone();
    assert!(screen.contains("osd.5"), "{screen}");
    assert!(!screen.contains("all is well"), "{screen}");
    cluster.advance_time(SignedDuration::from_mins(60));
    let subjects = cluster.subjects();
    assert_eq!(
        subjects,
        ["[prod] still: 1 OSD down on node3: osd.5; node3 up again"]
    );
    down(&cluster, HOSTS, &[], &[]);
    assert_eq!(cluster.run_minutes(4), ["[prod] all OSDs are up again"]);
}

#[test]
fn ceph_hosts_map_to_nodes_as_configured() {
    let hosts = ["node1", "NODE2.example.org", "ceph-c"];
    for (names, subject) in [
        (
            "{}",
            "[prod] Today: 2 nodes down: node2, node3; 2 OSDs down on ceph-c: osd.4, osd.5",
        ),
        (
            "{ ceph-c = \"node3\" }",
            "[prod] Today: 2 nodes down: node2, node3",
        ),
    ] {
        let mut cluster = Cluster::for_story();
        cluster.set("checks.osds.hosts", names);
        down(&cluster, &hosts, &[2, 3], &[2, 3, 4, 5]);
        assert_eq!(cluster.subjects(), [subject]);
    }
}

#[test]
fn failure_of_most_nodes_is_named_as_such() {
    let cluster = Cluster::for_story();
    down(&cluster, HOSTS, &[1, 2, 3], &[0, 1, 2, 3, 4, 5]);
    let subject = "[prod] Today: 3 of 5 nodes down: node1, node2, node3";
    assert_eq!(cluster.subjects(), [subject]);
}

#[test]
fn consul_without_a_leader_is_reported() {
    let cluster = Cluster::for_story();
    cluster.consul.lose_leader();
    let members = [
        ("node1", Member::Alive),
        ("node2", Member::Failed),
        ("node3", Member::Left),
        ("node4", Member::Alive),
        ("node5", Member::Alive),
    ];
    cluster.consul.members(&members);
    assert_eq!(
        cluster.subjects(),
        ["[prod] Today: 2 nodes down: node2, node3"]
    );
    assert!(cluster.run_minutes(4).is_empty());
    cluster.advance_time(SignedDuration::from_mins(1));
    let mail = only(cluster.pass(0));
    let subject = "[prod] Today: Consul has no leader; also 2 nodes down: node2, node3";
    assert_eq!(mail.subject(), subject);
    let text = in_one_line(&mail);
    assert!(text.contains("node2, node3"), "{text}");
    cluster.consul.heal();
    cluster.consul.five_nodes();
    assert_eq!(cluster.run_minutes(4), ["[prod] all nodes are up again"]);
}

#[test]
fn leader_that_does_not_answer_is_not_missing() {
    let failed = |words: &str| Fault::Status(500, words.to_owned());
    let dead = "rpc error getting client: failed to get conn: dial tcp 10.0.0.2:8300: connect: connection refused";
    for fault in [
        Fault::Hang,
        Fault::Close,
        failed(dead),
        failed("rpc error making call: EOF"),
        failed("No known Consul servers"),
    ] {
        with_short_timeout([2, 8], |seconds| {
            let mut cluster = Cluster::for_story();
            cluster.set("consul.timeout", &format!("\"{seconds}s\""));
            cluster
                .consul
                .fault_for(NODES, Reads::Default, fault.clone());
            let unknown = failed("rpc error making call: EOF");
            cluster.consul.fault("/v1/status/leader", unknown);
            let mut told = cluster.run(&["check"]).stderr;
            cluster.advance_time(SignedDuration::from_mins(6));
            told += &cluster.run(&["check"]).stderr;
            for mail in cluster.relay.take_mails() {
                told += &mail.subject();
            }
            assert!(!told.contains("leader"), "{fault:?}: {told}");
        });
    }
}

#[test]
fn one_pass_without_an_answer_of_ceph_is_no_outage() {
    let cluster = Cluster::for_story();
    down(&cluster, HOSTS, &[3], &[4, 5]);
    assert_eq!(cluster.pass(0).len(), 1);
    cluster.ceph.fails(1, "timed out");
    assert!(cluster.run_minutes(1).is_empty());
    let subject = "[prod] URGENT: node down: node3; no monitor of Ceph answers";
    assert_eq!(cluster.run_minutes(10), [subject]);
}

/// Consul can lose a running machine: its agent is stuck while leaving, was cut off for a while, or
/// got a longer name.
#[test]
fn node_that_consul_alone_has_lost_is_not_down() {
    let lost = |members: &[(&str, Member)], osds: &[u32]| {
        let cluster = Cluster::for_story();
        assert!(cluster.pass(0).is_empty());
        down(&cluster, HOSTS, &[], osds);
        let others = ["node1", "node2", "node4", "node5"].map(|name| (name, Member::Alive));
        cluster.consul.members(&[&others, members].concat());
        cluster.run_minutes(7)
    };
    for members in [
        &[("node3", Member::Leaving)][..],
        &[],
        &[
            ("node3", Member::Left),
            ("node3.example.org", Member::Alive),
        ],
    ] {
        let lives = "[prod] the Consul agent on node3 does not answer";
        assert_eq!(lost(members, &[]), [lives]);
        assert_eq!(lost(members, &[4, 5]), ["[prod] Today: node down: node3"]);
    }
}

#[test]
fn node_unknown_to_ceph_is_down_by_consul_alone() {
    let flagged = Cluster::for_story();
    let nodown = ("OSDMAP_FLAGS", "HEALTH_WARN", "nodown flag(s) set", false);
    down(&flagged, HOSTS, &[3], &[]);
    flagged.ceph.capacity(status_with(&[nodown]));
    assert_eq!(flagged.subjects(), ["[prod] Today: node down: node3"]);
    // Ceph marks an OSD down when OSDs on two other hosts report it. Here is only one other host.
    let small = Cluster::for_story();
    down(&small, &HOSTS[..2], &[2], &[]);
    assert_eq!(small.subjects(), ["[prod] Today: node down: node2"]);
}

#[test]
fn osd_that_has_yet_to_start_is_no_failure_for_ten_minutes() {
    let cluster = Cluster::for_story();
    let osds = |osds: &[(u32, &str)], third| {
        let third = [(3, third)];
        cluster.ceph.osds(tree(&[
            ("node1", osds),
            ("node2", &[(2, "up")]),
            ("node3", &third),
        ]));
    };
    osds(&[(0, "up"), (1, "up")], "up");
    assert!(cluster.pass(0).is_empty());
    osds(&[(0, "up"), (1, "up"), (4, "down"), (5, "down")], "up");
    assert!(cluster.run_minutes(8).is_empty());
    // An old OSD that fails meanwhile is reported at once.
    osds(&[(0, "up"), (1, "up"), (4, "down"), (5, "up")], "down");
    assert_eq!(
        cluster.run_minutes(2),
        ["[prod] 1 OSD down on node3: osd.3"]
    );
    let both = "[prod] 2 OSDs down on node1, node3: osd.3, osd.4";
    assert_eq!(cluster.run_minutes(5), [both]);
}

#[test]
fn osd_that_replaces_another_is_no_failure() {
    let cluster = Cluster::for_story();
    let osds = |osds: &[(u32, &str)]| cluster.ceph.osds(tree(&[("node1", osds)]));
    osds(&[(0, "up"), (1, "up")]);
    assert!(cluster.pass(0).is_empty());
    osds(&[(1, "up"), (8, "down")]);
    assert!(cluster.run_minutes(3).is_empty());
}

/// With two of three hosts down, Ceph can no longer say whether a node is up, so what it said
/// before counts.
#[test]
fn live_node_is_not_down_because_another_one_dies() {
    let cluster = Cluster::for_story();
    down(&cluster, HOSTS, &[], &[]);
    cluster.consul.nodes(5, &[3]);
    assert!(cluster.pass(0).is_empty());
    let lost = "[prod] the Consul agent on node3 does not answer";
    assert_eq!(cluster.run_minutes(6), [lost]);
    down(&cluster, HOSTS, &[2], &[2, 3]);
    cluster.consul.nodes(5, &[2, 3]);
    let subject = "[prod] Today: node down: node2; also the Consul agent on node3 does not answer";
    assert_eq!(cluster.run_minutes(12), [subject]);
    // Now node3 really fails.
    down(&cluster, HOSTS, &[2, 3], &[2, 3, 4, 5]);
    assert_eq!(
        cluster.run_minutes(12),
        ["[prod] Today: 2 nodes down: node2, node3"]
    );
}

#[test]
fn iscsi_disk_that_no_node_serves_is_an_outage() {
    let cluster = Cluster::for_story();
    let put = |key: &str, value: &str| {
        let key = format!("PetaSAN/Disks/00001{key}");
        cluster.consul.put_base64(&key, &STANDARD.encode(value));
        key
    };
    put("", "disk");
    let paths = [("/1", "node1"), ("/2", "node2")].map(|(path, node)| {
        let path = put(path, node);
        cluster.consul.servers().give_lock(&path, node);
        path
    });
    assert!(cluster.pass(0).is_empty());
    assert!(cluster.run_minutes(5).is_empty());
    for path in &paths {
        cluster.consul.servers().free(path);
    }
    assert_eq!(
        cluster.run_minutes(5),
        ["[prod] URGENT: iSCSI disk 00001 is offline"]
    );
    for path in &paths {
        cluster.consul.servers().give_lock(path, "node3");
    }
    let subject = "[prod] iSCSI disk 00001 is served again";
    assert_eq!(cluster.run_minutes(4), [subject]);
}

#[test]
fn second_disk_of_a_host_is_reported_once_it_has_lasted() {
    let cluster = Cluster::for_story();
    let osds = |down: &[u32]| cluster.ceph.osds(tree_of(&["node1", "node2"], 3, down));
    osds(&[]);
    assert!(cluster.pass(0).is_empty());
    osds(&[0]);
    assert_eq!(
        cluster.run_minutes(5),
        ["[prod] 1 OSD down on node1: osd.0"]
    );
    osds(&[0, 1]);
    assert_eq!(
        cluster.run_minutes(15),
        ["[prod] 2 OSDs down on node1: osd.0, osd.1"]
    );
}

#[test]
fn lost_node_list_alert_names_the_cause_before_the_advice() {
    let cluster = Cluster::for_story();
    assert!(cluster.pass(0).is_empty());
    for number in 1..=5 {
        cluster
            .consul
            .delete(&format!("PetaSAN/Nodes/node{number}"));
    }
    cluster.pass(1);
    cluster.advance_time(SignedDuration::from_hours(1));
    let text = in_one_line(&only(cluster.pass(1)));
    let reason = "Reason: Consul holds no key below PetaSAN/Nodes/ any more";
    assert!(text.contains(reason) && text.contains("token"), "{text}");
}

#[test]
fn host_grace_lets_osds_wait_for_their_node() {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.osds.host_grace", "\"3m\"");
    down(&cluster, HOSTS, &[], &[4, 5]);
    assert!(cluster.subjects().is_empty());
    assert!(cluster.run_minutes(2).is_empty());
    let two_osds = "[prod] 2 OSDs down on node3: osd.4, osd.5";
    assert_eq!(cluster.run_minutes(1), [two_osds]);
}

#[test]
fn return_grace_lets_a_node_start_its_osds() {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.nodes.hold_passes", "3");
    cluster.set("checks.osds.return_grace", "\"5m\"");
    down(&cluster, HOSTS, &[3], &[4, 5]);
    assert!(cluster.subjects().is_empty());
    down(&cluster, HOSTS, &[], &[4]);
    assert!(cluster.run_minutes(5).is_empty());
    assert_eq!(
        cluster.run_minutes(1),
        ["[prod] 1 OSD down on node3: osd.4"]
    );
}
