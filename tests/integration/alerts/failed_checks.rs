//! Checks that get no answer.

use jiff::SignedDuration;

use super::capacity::fill_pool;
use super::site::{Site, World, assert_says};
use crate::support::ceph::{Behaviour, Query, status_used};
use crate::support::cluster::Cluster;
use crate::support::consul::Fault;
use crate::support::relay::Mail;

#[test]
fn blind_passes_repeat_nothing_and_forget_nothing() {
    let mut cluster = Cluster::for_story();
    cluster.set("notify.blind_after", "\"10m\"");
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.pass(0).len(), 1);
    cluster.ceph.fails(1, "timed out");
    cluster
        .consul
        .fault_everywhere(&Fault::Status(500, "rpc error making call: EOF".to_owned()));
    for _ in 0..3 {
        assert!(cluster.pass(1).is_empty(), "this node may have no network");
    }
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.consul.heal();
    assert!(cluster.pass(0).is_empty(), "they know");
    cluster.ceph.fails(1, "timed out");
    assert!(cluster.pass(1).is_empty());
    cluster.ceph.healthy();
    cluster.calms_down();
    assert_eq!(cluster.subjects(), ["[prod] all OSDs are up again"]);
}

#[test]
fn one_check_that_fails_does_not_stop_the_others() {
    let cluster = Cluster::for_story();
    cluster.ceph.capacity(status_used(61.0));
    cluster.ceph.set_behaviour(
        Query::OsdTree,
        &Behaviour::Fail {
            stdout: Vec::new(),
            stderr: "[errno 13] RADOS permission denied".to_owned(),
            exit: 13,
        },
    );
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    let mut subjects: Vec<String> = cluster.pass(1).iter().map(Mail::subject).collect();
    subjects.sort();
    assert_eq!(
        subjects,
        [
            "[prod] Today: node down: node5",
            "[prod] Today: storage 61 % full (warning threshold 60 %); also node5 down"
        ]
    );
    cluster
        .check()
        .exits(1)
        .logs(&["osds", "[errno 13] RADOS permission denied"]);
}

#[test]
fn no_monitor_is_reported_by_the_second_pass_and_other_errors_after_five_minutes() {
    for (error, minutes) in [("timed out", 1), ("internal error", 5)] {
        let cluster = Cluster::for_story();
        assert!(cluster.pass(0).is_empty());
        cluster.ceph.fails(1, error);
        for _ in 0..minutes {
            assert!(cluster.pass(1).is_empty(), "{error}");
            cluster.advance_time(SignedDuration::from_mins(1));
        }
        assert_eq!(cluster.pass(1).len(), 1, "{error}");
    }
}

#[test]
fn blindness_is_itself_an_alert_after_blind_after() {
    let mut cluster = Cluster::for_story();
    cluster.set("notify.blind_after", "\"6m\"");
    assert!(cluster.pass(0).is_empty());
    cluster.ceph.fails(1, "timed out");
    assert!(cluster.pass(1).is_empty());
    cluster.advance_time(SignedDuration::from_mins(4));
    assert!(cluster.pass(1).is_empty());
    cluster.advance_time(SignedDuration::from_mins(2));
    let raised = cluster.pass(1);
    assert_eq!(raised.len(), 1);
    let subject = raised[0].subject();
    assert!(subject.contains("no monitor of Ceph answers"), "{subject}");
    cluster.advance_time(SignedDuration::from_mins(10));
    assert!(cluster.pass(1).is_empty());
    cluster.ceph.healthy();
    cluster.calms_down();
    assert_eq!(cluster.pass(0).len(), 1, "the all-clear");
    assert!(cluster.pass(0).is_empty());
}

fn fail_df(world: &mut World) {
    world.edit = |question, answer| {
        if question.starts_with("df") {
            answer.take();
        }
    };
}

#[test]
fn df_that_keeps_failing_is_reported_without_a_ring() {
    let site = Site::new();
    assert_says(&site.play(15, fail_df), &["cannot check capacity"], &[]);
    assert_says(&site.play(5, |it| it.edit = fill_pool), &["pool vms"], &[]);
    assert_eq!(site.rings(), 0);
}

#[test]
fn df_that_fails_now_and_then_is_not_reported() {
    let site = Site::new();
    for _ in 0..3 {
        assert_eq!(site.play(3, fail_df), "");
        assert_eq!(site.play(2, |it| it.edit = |_, _| {}), "");
    }
}
