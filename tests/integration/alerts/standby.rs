//! A node with `ha.standby_for` sends only while its primary cannot.

use petanotify::facts::OsdId;
use petanotify::simulator::FailureCause;
use serde_json::json;

use super::site::{Site, World, assert_says};

/// petanotify runs on node1. node4 has no monitor.
fn standby_for(primary: &str) -> Site {
    let mut site = Site::new();
    site.cluster.set("ha.standby_for", &format!("{primary:?}"));
    site
}

fn stop<const N: usize>(osds: [i64; N]) -> impl FnOnce(&mut World) {
    move |it| {
        for id in osds {
            it.cluster.stop_osd(OsdId(id), FailureCause::Silence);
        }
    }
}

fn start<const N: usize>(osds: [i64; N]) -> impl FnOnce(&mut World) {
    move |it| {
        for id in osds {
            it.cluster.osds.get_mut(&OsdId(id)).unwrap().failure = None;
        }
    }
}

#[test]
fn standby_reports_the_loss_of_all_osds_of_its_primary_and_its_end() {
    let site = standby_for("Node4.example.org");
    assert_eq!(site.play(3, stop([6])), "");
    assert_says(
        &site.cluster.run(&["check", "--dry-run"]).stdout,
        &["because its primary is up"],
        &["would mail"],
    );
    assert_says(
        &site.play(1, stop([7])),
        &[
            "all 2 OSDs down on node4",
            "but today",
            "node1, the standby for Node4",
        ],
        &[],
    );
    assert_says(
        &site.play(5, start([6, 7])),
        &["all OSDs are up again"],
        &["nodes are up again", "node4 is up again"],
    );
    assert_eq!(site.play(3, stop([2, 4])), "");
}

#[test]
fn standby_reports_the_loss_of_the_monitor_of_its_primary() {
    let site = standby_for("node2");
    assert_says(
        &site.play(3, |it| it.cluster.machines[1].has_monitor_failed = true),
        &["monitor", "the standby for node2"],
        &[],
    );
}

#[test]
fn standby_sends_while_ceph_does_not_answer() {
    let mails = standby_for("node2").play(7, |it| it.edit = |_, answer| _ = answer.take());
    assert_says(&mails, &["the standby for node2"], &[]);
}

#[test]
fn open_thread_gets_no_news_once_the_primary_is_back() {
    let site = standby_for("node4");
    assert_ne!(site.play(1, stop([6, 7])), "");
    assert_eq!(
        site.play(5, start([6])) + &site.play(3, stop([0, 2, 3])),
        ""
    );
}

#[test]
fn wrong_name_of_the_primary_stops_no_alert() {
    for name in ["node1", "nod2"] {
        assert_says(&standby_for(name).play(1, stop([5])), &["1 OSD down"], &[]);
    }
}

#[test]
fn standby_sends_no_report_and_no_heartbeat_while_its_primary_is_up() {
    let mut site = standby_for("node4");
    let closed = std::net::TcpListener::bind("127.0.0.1:0")
        .unwrap()
        .local_addr()
        .unwrap();
    site.cluster
        .set("heartbeat.url", &format!("\"http://{closed}/ping\""));
    site.cluster.set("mail.time_zone", "\"UTC\"");
    site.cluster.set("notify.report", "\"wed 12:05\"");
    assert_eq!(site.play(5, |_| {}), "");
    assert_says(&site.cluster.check().stderr, &[], &["heartbeat"]);
    assert_says(
        &site.play(3, stop([6, 7])),
        &["all 2 OSDs down on node4"],
        &["weekly"],
    );
    site.cluster.check().logs(&["no heartbeat was sent"]);
}

#[test]
fn silence_on_a_standby_reminds_of_the_primary() {
    standby_for("node2")
        .cluster
        .run(&["silence", "add", "--for", "1h"])
        .exits(0)
        .logs(&["if node2 is up, run the same command there"]);
}

#[test]
fn one_failed_pass_is_no_takeover() {
    let site = standby_for("node4");
    assert_eq!(site.play(3, stop([2])), "");
    assert_eq!(
        site.play(1, |it| it.edit = |_, answer| _ = answer.take()),
        ""
    );
    assert_eq!(site.play(2, |it| it.edit = |_, _| {}), "");
}

#[test]
fn silenced_reboot_of_the_primary_repeats_no_acknowledged_problem() {
    let site = standby_for("node3");
    assert_eq!(site.play(3, stop([2])), "");
    site.cluster.run(&["ack", "osd.2"]).exits(0);
    site.cluster
        .run(&["silence", "add", "--node", "node3", "--for", "1h"])
        .exits(0);
    assert_eq!(
        site.play(4, |it| it.cluster.machines[2].has_monitor_failed = true),
        ""
    );
}

#[test]
fn escalation_counts_from_the_takeover() {
    let mut site = standby_for("node4");
    site.cluster.recipients(&[]);
    site.cluster
        .recipient_with("second@example.org", "after = \"5m\"");
    assert_eq!(site.play(8, stop([0, 2, 4])), "");
    assert_eq!(site.play(3, stop([6, 7])), "");
    assert_says(&site.play(4, |_| {}), &["yes, now"], &[]);
}

#[test]
fn host_is_dead_before_ceph_warns_of_its_monitor() {
    let mails = standby_for("node2").play(1, |it| {
        stop([2, 3])(it);
        it.edit = |question, answer| {
            if question == "status" {
                answer["quorum_names"] = json!(["node1", "node3"]);
                answer["monmap"]["num_mons"] = json!(3);
            }
        };
    });
    assert_says(&mails, &["but today", "monitor"], &[]);
}

#[test]
fn silence_for_this_node_reminds_of_a_standby() {
    let site = Site::new();
    for (node, reminds) in [("NODE1", true), ("node2", false)] {
        let run = site
            .cluster
            .run(&["silence", "add", "--node", node, "--for", "1h"]);
        assert_eq!(run.exits(0).stderr.contains("has a standby"), reminds);
    }
}

#[test]
fn standby_does_not_claim_that_its_primary_sends() {
    assert_says(
        &standby_for("node2").cluster.run(&["status"]).stdout,
        &["Ceph shows"],
        &["sends the mail"],
    );
}
