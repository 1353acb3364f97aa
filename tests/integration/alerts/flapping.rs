//! A failure that comes and goes is one alert, which ends after it stayed away for a while.

use super::warning_story::{Look, Story, minutes_of, times};
use crate::support::ceph::tree_of;
use crate::support::cluster::{Cluster, matches_wildcard};
use crate::support::in_process::end_to_end;
use crate::support::lab::{lab_for_story, osds};

const DOWN: &str = "[prod] 1 OSD down on node1: osd.1";
const UP: &str = "[prod] all OSDs are up again";

/// Lets these of 24 OSDs be down for some minutes, and returns the subjects of the mails.
fn minutes(cluster: &Cluster, down: &[u32], number: usize) -> Vec<String> {
    cluster
        .ceph
        .osds(tree_of(&["node1", "node2", "node3"], 8, down));
    cluster.run_minutes(number)
}
fn healthy() -> Cluster {
    let cluster = Cluster::for_story();
    cluster.check().exits(0);
    assert!(minutes(&cluster, &[], 1).is_empty());
    cluster
}

#[test]
fn short_breaks_do_not_end_an_alert() {
    let mut cluster = healthy();
    let metrics = cluster.folder().join("petanotify.prom");
    cluster.set("metrics.textfile", &format!("\"{}\"", metrics.display()));
    let mut told = Vec::new();
    for _ in 0..10 {
        told.extend(minutes(&cluster, &[1], 2));
        told.extend(minutes(&cluster, &[], 2));
    }
    assert_eq!(told, [DOWN]);
    let page = std::fs::read_to_string(&metrics).unwrap();
    for line in ["petanotify_osds_down 0", "petanotify_osds_flapping 1"] {
        assert!(page.contains(&format!("\n{line}\n")), "{page}");
    }
    // After that many failures, the alert ends after an hour without one.
    cluster.advance_time(jiff::SignedDuration::from_mins(55));
    assert!(minutes(&cluster, &[], 2).is_empty());
    assert_eq!(minutes(&cluster, &[], 3), [UP]);
}

#[test]
fn outage_that_has_come_back_ends_after_an_hour_of_calm() {
    for (is_enabled, expected) in [
        ("true", &[DOWN, UP, DOWN][..]),
        ("false", &[DOWN, UP, DOWN, UP, DOWN, UP, DOWN, UP]),
    ] {
        let mut cluster = healthy();
        cluster.set("notify.flapping.enabled", is_enabled);
        let mut told = Vec::new();
        for _ in 0..4 {
            told.extend(minutes(&cluster, &[1], 2));
            told.extend(minutes(&cluster, &[], 5));
        }
        assert_eq!(told, expected, "{is_enabled}");
    }
}

/// An upgrade restarts one OSD after another, and one of them does not come up again.
#[test]
fn upgrade_is_one_alert_and_an_osd_that_stays_down_is_reported() {
    let cluster = healthy();
    let mut told = Vec::new();
    for osd in 0..8 {
        told.extend(minutes(&cluster, &[osd], 1));
    }
    assert_eq!(told, ["[prod] 1 OSD down on node1: osd.0"]);
    for osd in 8..16 {
        assert!(minutes(&cluster, &[12, osd], 1).is_empty(), "osd.{osd}");
    }
    let stays_down = minutes(&cluster, &[12], 10);
    assert_eq!(stays_down, ["[prod] 1 OSD down on node2: osd.12"]);
    assert!(minutes(&cluster, &[], 5).is_empty());
    cluster.advance_time(jiff::SignedDuration::from_mins(55));
    assert_eq!(minutes(&cluster, &[], 3), [UP]);
}

#[test]
fn upgrade_is_one_alert_and_an_osd_that_stays_down_is_reported_end_to_end() {
    end_to_end(upgrade_is_one_alert_and_an_osd_that_stays_down_is_reported);
}

#[test]
fn intermittent_ceph_is_one_alert() {
    let cluster = healthy();
    let mut told = Vec::new();
    for _ in 0..5 {
        cluster.ceph.fails(1, "timed out");
        told.extend(cluster.run_minutes(8));
        cluster.ceph.healthy();
        told.extend(cluster.run_minutes(2));
    }
    assert_eq!(told.len(), 1, "{told:?}");
    assert!(told[0].starts_with("[prod] URGENT: no monitor of Ceph answers"));
}

#[test]
fn each_step_of_a_growing_outage_is_mailed_by_the_pass_that_finds_it() {
    let cluster = lab_for_story();
    let steps: [(&[u32], &[u32], &str); 4] = [
        (&[], &[4], "1 OSD down on node2: osd.4"),
        (&[], &[4, 9], "2 OSDs down on *: osd.4, osd.9"),
        (&[5], &[4, 9, 12, 13, 14], "Today: node down: node5*"),
        (
            &[1, 3, 5],
            &[0, 1, 2, 4, 6, 7, 8, 9, 12, 13, 14],
            "Today: 3 of 5 nodes down*",
        ),
    ];
    for (nodes, down, subject) in steps {
        cluster.consul.nodes(5, nodes);
        cluster.ceph.osds(osds(down));
        let subjects = cluster.subjects();
        let is_expected = |found: &String| matches_wildcard(found, &format!("[lab] {subject}"));
        assert!(
            matches!(&subjects[..], [found] if is_expected(found)),
            "{subjects:?}"
        );
        assert_eq!(cluster.run_minutes(1), [""; 0]);
    }
}

#[test]
fn silencing_a_reported_disk_does_not_delay_the_next_host() {
    let cluster = lab_for_story();
    cluster.ceph.osds(osds(&[4]));
    assert_eq!(cluster.subjects().len(), 1);
    let silence = ["silence", "add", "--osd", "4", "--for", "1h"];
    cluster.run(&silence).exits(0);
    cluster.ceph.osds(osds(&[4, 7]));
    let subjects = cluster.run_minutes(1);
    assert!(subjects.concat().contains("osd.7"), "{subjects:?}");
}

#[test]
fn flapping_problem_stays_open_until_it_is_stable() {
    let flaps = [times(30, &["4", ""]), times(99, &[""])].concat();
    let told = Story::of(&["ops"]).play(1, &flaps);
    assert_eq!(told, ["1 ops raised +4", "120 ops cleared -4"]);

    // This holds even if each failure is shorter than the hold.
    let mut story = Story::of(&["ops"]);
    story.hold = 6;
    assert_eq!(story.play(1, &times(30, &["4", ""])), ["5 ops raised +4"]);
}

/// This happens in an upgrade that restarts one host after the other.
#[test]
fn failures_that_follow_each_other_are_few_mails() {
    let looks = (1..=20).flat_map(|number| {
        let down: Look = number.to_string().leak();
        [vec![down; 3], vec![""; 5]].concat()
    });
    let looks = [looks.collect(), times(60, &[""])].concat();
    let told = Story::of(&["ops"]).play(1, &looks);
    // The first two failures are reported one by one, and of the others the first after each hour.
    assert_eq!(
        minutes_of(&told),
        ["1", "7", "9", "15", "17", "81", "145", "216"],
        "{told:?}"
    );
}

#[test]
fn storm_is_a_few_mails_an_hour() {
    let mut story = Story::of(&["ops"]);
    let mut wrong = String::new();
    let told: Vec<i64> = (1..300_i64)
        .filter(|minute| {
            wrong += &format!("{minute} ");
            !story.minute(*minute, wrong.clone().leak()).is_empty()
        })
        .collect();
    // Promise 2 leaves no room for fewer.
    assert!(told.windows(2).all(|it| it[1] - it[0] <= 15), "{told:?}");
    assert!(told.windows(13).all(|it| it[12] - it[0] >= 60), "{told:?}");
    assert!(told.len() < 35, "{told:?}");
}
