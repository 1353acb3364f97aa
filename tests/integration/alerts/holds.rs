//! How long a problem must last before a mail reports it.

use jiff::SignedDuration;
use petanotify::facts::OsdId;
use petanotify::simulator::FailureCause;

use super::site::{Edit, Site, assert_says, warn};
use crate::support::cluster::Cluster;

#[test]
fn problem_fires_only_after_enough_consecutive_passes() {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.osds.hold_passes", "3");
    cluster.set("checks.nodes.hold_passes", "2");
    let down = || cluster.ceph.situation("18.2.7", "one-osd-down");
    let up = || cluster.ceph.healthy();
    down();
    assert!(cluster.pass(0).is_empty());
    assert!(cluster.pass(0).is_empty());
    up();
    assert!(
        cluster.pass(0).is_empty(),
        "nobody was told of it, so nobody is told that it is over"
    );
    down();
    assert!(cluster.pass(0).is_empty());
    assert!(cluster.pass(0).is_empty());
    assert_eq!(cluster.subjects(), ["[prod] 1 OSD down on node2: osd.1"]);
    assert!(cluster.pass(0).is_empty());

    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    assert!(cluster.pass(0).is_empty());
    cluster.advance_time(SignedDuration::from_mins(10));
    assert!(cluster.subjects()[0].starts_with("[prod] Today: node down: node5"));
}

#[test]
fn blind_pass_does_not_count_as_consecutive() {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.osds.hold_passes", "2");
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert!(cluster.pass(0).is_empty());
    cluster.ceph.fails(1, "internal error");
    assert!(cluster.pass(1).is_empty());
    assert!(cluster.pass(1).is_empty());
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.subjects(), ["[prod] 1 OSD down on node2: osd.1"]);
}

#[test]
fn lasting_warnings_are_mailed_after_12_hours_and_hold_no_all_clear_back() {
    let site = Site::new();
    let warn_of_both: Edit = |question, answer| {
        let line = "all OSDs are running squid or later but require_osd_release < squid";
        warn(question, answer, "OSD_UPGRADE_FINISHED", line, &[line]);
        let pool = "1 large objects found in pool 'index'";
        warn(
            question,
            answer,
            "LARGE_OMAP_OBJECTS",
            "1 large omap objects",
            &[pool],
        );
    };
    assert_eq!(site.play(3, |it| it.edit = warn_of_both), "");
    site.cluster.advance_time(SignedDuration::from_mins(712));
    assert_eq!(site.play(3, |_| {}), "");
    assert_says(
        &site.play(3, |_| {}),
        &[
            "Urgent: no,",
            "ceph osd require-osd-release squid",
            "reshard",
            "pool 'index'",
        ],
        &[],
    );
    site.play(12, |it| {
        it.cluster.stop_osd(OsdId(5), FailureCause::Silence)
    });
    assert_says(
        &site.play(5, |it| it.cluster.start_osd(OsdId(5))),
        &["up again"],
        &[],
    );
}
