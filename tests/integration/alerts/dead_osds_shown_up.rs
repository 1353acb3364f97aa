//! OSDs that have died, while Ceph shows them as up.

use petanotify::facts::OsdId;
use petanotify::simulator::FailureCause;
use serde_json::Value;

use super::site::{Site, assert_says, warn};

fn refuse_counters(question: &str, answer: &mut Value) {
    if question.contains("last-stat-seq") {
        answer.take();
    }
}

#[test]
fn death_of_all_osds_is_urgent_by_the_third_pass() {
    let site = Site::new();
    assert_eq!(site.ceph.0.lock().unwrap().counters_read, 2);
    let alert = site.play(3, |it| it.dead = (0..8).collect::<Vec<_>>());
    assert_says(
        &alert,
        &[
            "8 OSDs down",
            "yes, now",
            "stopped reporting and answering",
            "1. Try a client",
            "ceph osd down 0 1 2",
        ],
        &["hears of no OSD", "other copies"],
    );
    site.cluster.run(&["status", "--nagios"]).exits(2);
    assert_eq!(site.play(5, |it| it.edit = refuse_counters), "");
    site.play(0, |it| it.edit = |_, _| {});
    assert_says(
        &site.play(5, |it| it.dead.clear()),
        &["all OSDs are up again"],
        &["yes, now"],
    );
}

#[test]
fn osd_that_dies_under_nodown_is_named() {
    let alert = Site::new().play(2, |it| {
        it.edit =
            |question, answer| warn(question, answer, "OSDMAP_FLAGS", "nodown flag(s) set", &[]);
        it.dead = vec![5];
    });
    assert_says(
        &alert,
        &[
            "1 OSD down on node3",
            "yes, now",
            "in pool vms",
            "ceph osd down 5",
            "ceph osd unset nodown",
        ],
        &["manager"],
    );
}

#[test]
fn osd_that_greets_causes_no_alert() {
    let site = Site::new();
    assert_eq!(site.ceph.0.lock().unwrap().greetings_asked, 4);
    assert_eq!(site.play(20, |it| it.unheard = vec![0, 5]), "");
    assert_says(
        &site.play(1, |it| it.dead = vec![5]),
        &["1 OSD down on node3", "yes, now"],
        &["osd.0"],
    );
}

#[test]
fn manager_that_hangs_is_not_taken_for_dead_osds() {
    let site = Site::new();
    assert_eq!(site.play(5, |it| it.unheard = (0..8).collect()), "");
    assert_says(
        &site.play(1, |_| {}),
        &["manager hears of no OSD", "ceph mgr fail"],
        &[
            "OSDs down",
            "yes, now",
            "can read and write everything",
            "ports either",
        ],
    );
    assert_eq!(site.play(6, |it| it.edit = refuse_counters), "");
    let end = site.play(5, |it| {
        it.edit = |_, _| {};
        it.unheard.clear();
    });
    assert_says(&end, &["manager works again"], &[]);
}

#[test]
fn cluster_is_watched_as_before_if_the_counters_are_refused() {
    let alert = Site::new().play(4, |it| {
        it.edit = refuse_counters;
        it.cluster.stop_osd(OsdId(5), FailureCause::Silence);
    });
    assert_says(
        &alert,
        &["1 OSD down on node3", "Data: nothing is lost"],
        &["yes, now"],
    );
}
