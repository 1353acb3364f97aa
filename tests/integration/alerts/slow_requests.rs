//! Which OSD or link is blamed for slow requests and heartbeats.

use petanotify::facts::OsdId;
use petanotify::simulator::FailureCause;
use serde_json::Value;

use super::site::{Site, assert_says, warn};

#[test]
fn stuck_osd_is_restarted() {
    let alert = Site::new().play(2, |it| {
        it.edit = |question, answer| {
            let lines = [
                "pg 1.3 is stuck peering, last acting [5,0,2]",
                "pg 1.9 is stuck peering, last acting [5,3,6]",
            ];
            warn(question, answer, "PG_AVAILABILITY", "2 pgs peering", &lines);
        }
    });
    assert_says(
        &alert,
        &[
            "Cause: probably osd.5 on node3",
            "systemctl restart ceph-osd@5",
        ],
        &["network"],
    );
}

#[test]
fn osd_that_may_only_be_waiting_is_not_restarted() {
    let alert = Site::new().play(2, |it| {
        it.edit = |question, answer| {
            let lines = ["pg 1.3 is stuck peering, last acting [5,0,2]"];
            warn(question, answer, "PG_AVAILABILITY", "1 pg peering", &lines);
            let summary = "9 slow ops, oldest one blocked for 200 sec, osd.5 has slow ops";
            warn(question, answer, "SLOW_OPS", summary, &[]);
        }
    });
    assert_says(&alert, &["yes, now"], &["probably osd.5", "systemctl"]);
}

#[test]
fn scattered_symptoms_blame_nobody() {
    let alert = Site::new().play(2, |it| {
        it.edit = |question, answer| {
            let lines = [
                "pg 1.3 is stuck peering, last acting [0,2]",
                "pg 1.9 is stuck peering, last acting [4,6]",
            ];
            warn(question, answer, "PG_AVAILABILITY", "2 pgs peering", &lines);
        }
    });
    assert_says(&alert, &["no single OSD or host"], &["systemctl"]);
}

fn slow_down_link_of_node4(question: &str, answer: &mut Value) {
    let lines = ["from osd.0 [] to osd.6 []", "from osd.7 [] to osd.3 []"];
    warn(
        question,
        answer,
        "OSD_SLOW_PING_TIME_BACK",
        "Slow OSD heartbeats",
        &lines,
    );
}

#[test]
fn host_that_dies_after_slow_heartbeats_may_be_off() {
    let site = Site::new();
    site.play(1, |it| it.edit = slow_down_link_of_node4);
    let alert = site.play(1, |it| {
        for id in [6, 7] {
            it.cluster.stop_osd(OsdId(id), FailureCause::Silence);
        }
    });
    assert_says(&alert, &["Check node4: power"], &["Leave the OSDs"]);
}

#[test]
fn osds_behind_a_bad_link_are_not_restarted() {
    let alert = Site::new().play(1, |it| {
        it.edit = slow_down_link_of_node4;
        it.cluster.stop_osd(OsdId(6), FailureCause::Silence);
    });
    assert_says(
        &alert,
        &[
            "probably the network of node4",
            "1. Check the network of node4",
        ],
        &["systemctl"],
    );
}
