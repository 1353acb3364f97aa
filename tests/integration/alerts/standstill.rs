//! Ceph shows a recovery, but its placement groups make no progress.

use jiff::civil::Time;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use serde_json::json;

use super::answers::{assert_says, running};
use crate::support::ceph::{Status, tree_of};
use crate::support::cluster::Cluster;

const HOSTS: [&str; 4] = ["node1", "node2", "node3", "node4"];
const RECOVERING: &str = "active+degraded+remapped+backfilling";

fn status(state: &str, missing: u64) -> Status {
    let summary = format!("Degraded data redundancy: {missing}/90000 objects degraded (0.1%)");
    Status::healthy()
        .groups(&[("active+clean", 29), (state, 3)])
        .missing_objects(missing)
        .warning("PG_DEGRADED", &summary)
}

/// Plays a pass for each count of missing copies, while the groups restore nothing.
fn play(cluster: &Cluster, counts: impl IntoIterator<Item = u64>) -> Vec<String> {
    play_restoring(cluster, counts.into_iter().map(|missing| (missing, 0)))
}

/// Plays a pass every five minutes, with these counts of missing copies and of restored objects.
/// Returns the mails in one line each.
fn play_restoring(cluster: &Cluster, counts: impl IntoIterator<Item = (u64, u64)>) -> Vec<String> {
    let each = counts.into_iter().flat_map(|(missing, restored)| {
        cluster.ceph.capacity(status(RECOVERING, missing).into());
        cluster.ceph.recovering_groups(RECOVERING, restored);
        cluster.advance_time(SignedDuration::from_mins(4));
        cluster.mails_of_minutes(1)
    });
    each.map(|it| one_line(&format!("{} {}", it.subject(), it.text())))
        .collect()
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn screen(cluster: &Cluster) -> String {
    one_line(&cluster.run(&["status"]).stdout)
}

/// The time of day in the mail depends on the clock, which is the machine's for the built program.
fn minutes_of_standstill(mail: &str, now: Timestamp) -> i64 {
    let (_, rest) = mail.split_once("have made no progress since").unwrap();
    let (time, _) = rest.split_once(" UTC").unwrap();
    let since: Time = time[time.len() - "12:00".len()..].parse().unwrap();
    let lasted = TimeZone::UTC.to_datetime(now).time().duration_since(since);
    lasted.as_mins().rem_euclid(24 * 60)
}

#[test]
fn standstill_is_reported_once_and_then_cleared_whatever_clients_do_to_the_count() {
    for rise in [0, 3] {
        let cluster = running(&HOSTS);
        let counts = |passes: std::ops::Range<u64>| passes.map(move |it| 111 + rise * (it % 4));
        assert_eq!(play(&cluster, counts(0..12)), [""; 0]);
        assert_says(&screen(&cluster), &["Ceph is restoring"], &[]);
        let mails = play(&cluster, counts(12..28));
        assert_eq!(mails.len(), 1, "{mails:?}");
        let minutes = minutes_of_standstill(&mails[0], cluster.now());
        assert!((125..=145).contains(&minutes), "{minutes}");
        assert_eq!(play(&cluster, counts(28..60)), [""; 0]);
        let said = ["Today: ", "ceph pg ls degraded", "ceph config dump"];
        assert_says(&mails[0], &said, &["Add OSDs", "flags", "is restoring"]);
        assert_says(&screen(&cluster), &["stands still"], &["is restoring"]);
        cluster.ceph.capacity(Status::healthy().into());
        assert_says(&cluster.only_mail_within(6), &["all copies"], &[]);
    }
}

#[test]
fn any_restored_object_is_progress() {
    let beside_writers = (0..80).map(|it| (111 + 2 * it, it / 10));
    assert_eq!(play_restoring(&running(&HOSTS), beside_writers), [""; 0]);
}

#[test]
fn standstill_beside_a_dead_osd_has_its_own_steps() {
    let cluster = running(&HOSTS);
    cluster.ceph.osds(tree_of(&HOSTS, 2, &[0]));
    let mails = play(&cluster, [111; 40]);
    let last = mails.last().unwrap();
    assert_says(
        last,
        &["stands still", "ceph pg ls degraded"],
        &["Add OSDs"],
    );
}

#[test]
fn standstill_beside_a_dead_osd_is_named_and_its_end_is_told_to_whoever_it_woke() {
    for (keys, mails_at_the_end) in [("wake = \"today\"", 1), ("", 0)] {
        let mut cluster = running(&HOSTS);
        cluster.recipients(&[]);
        cluster.recipient_with("ops@example.org", keys);
        cluster.ceph.osds(tree_of(&HOSTS, 2, &[0]));
        let mails = play(&cluster, [111; 30]);
        let subject = "Today: 1 OSD down on node1: osd.0; the recovery stands still";
        assert_says(mails.last().unwrap(), &[subject], &[]);
        cluster.ceph.capacity(Status::healthy().into());
        let end = "[prod] recovery no longer stuck; still: 1 OSD down on node1: osd.0";
        assert_eq!(cluster.run_minutes(90), vec![end; mails_at_the_end]);
    }
}

#[test]
fn pass_without_a_count_ends_no_standstill() {
    let cluster = running(&HOSTS);
    assert_eq!(play(&cluster, [111; 30]).len(), 1);
    let of_new_manager = Status::healthy().groups(&[("unknown", 32)]);
    let partly_reported = status(RECOVERING, 74).groups(&[("unknown", 30), (RECOVERING, 2)]);
    let peering = status("peering+degraded", 111);
    for blind in [of_new_manager, partly_reported, peering] {
        cluster.ceph.capacity(blind.into());
        assert_eq!(cluster.run_minutes(1), [""; 0]);
        assert_eq!(play(&cluster, [111; 4]), [""; 0]);
        assert_says(&screen(&cluster), &["stands still"], &[]);
    }
}

#[test]
fn time_without_a_pass_makes_no_standstill() {
    let cluster = running(&HOSTS);
    play(&cluster, [111; 3]);
    cluster.advance_time(SignedDuration::from_mins(52));
    play(&cluster, [111]);
    assert_says(&screen(&cluster), &["is restoring"], &["stands still"]);
}

#[test]
fn progress_ends_a_standstill_while_a_group_stays_unknown() {
    let cluster = running(&HOSTS);
    play(&cluster, [111; 14]);
    assert_says(&screen(&cluster), &["stands still"], &[]);
    let groups = [("active+clean", 28), ("unknown", 1), (RECOVERING, 3)];
    let falling = status(RECOVERING, 100).groups(&groups);
    cluster.ceph.capacity(falling.into());
    cluster.ceph.recovering_groups(RECOVERING, 4);
    cluster.run_minutes(5);
    assert_says(&screen(&cluster), &["is restoring"], &["stands still"]);
}

#[test]
fn standstill_ends_with_progress_and_not_with_deletions() {
    let cluster = running(&HOSTS);
    assert_eq!(play(&cluster, [111; 30]).len(), 1);
    assert_eq!(play(&cluster, [112, 111, 900, 500, 100, 90]), [""; 0]);
    assert_says(&screen(&cluster), &["stands still"], &[]);
    let mails = play_restoring(&cluster, [(90, 1), (95, 2), (99, 3)]);
    assert_eq!(mails.len(), 1);
    assert_says(&screen(&cluster), &["is restoring"], &["stands still"]);
}

#[test]
fn groups_are_asked_for_every_five_minutes_and_only_during_a_recovery() {
    let mut cluster = Cluster::new();
    cluster.set("checks.nodes.enabled", "false");
    cluster.ceph.osds(tree_of(&HOSTS, 2, &[]));
    let looks = || {
        let calls = cluster.ceph.calls();
        let is_look = |it: &&String| it.contains("pg ls backfilling recovering");
        calls.iter().filter(is_look).count()
    };
    cluster.run_minutes(2);
    assert_eq!(looks(), 0);
    cluster.ceph.capacity(status(RECOVERING, 111).into());
    cluster.run_minutes(8);
    assert_eq!(looks(), 2);
}

#[test]
fn groups_that_report_one_by_one_end_no_standstill() {
    let cluster = running(&HOSTS);
    assert_eq!(play(&cluster, [111; 30]).len(), 1);
    for unknown in [16, 4] {
        let groups = [
            ("active+clean", 30 - unknown),
            ("unknown", unknown),
            (RECOVERING, 2),
        ];
        cluster
            .ceph
            .capacity(status(RECOVERING, 74).groups(&groups).into());
        assert_eq!(cluster.run_minutes(1), [""; 0]);
    }
    assert_eq!(play(&cluster, [111; 4]), [""; 0]);
    assert_says(&screen(&cluster), &["stands still"], &[]);
}

#[test]
fn standstill_outlasts_an_hour_without_a_manager_in_which_clients_write() {
    let cluster = running(&HOSTS);
    assert_eq!(play(&cluster, [111; 30]).len(), 1);
    let outdated = status(RECOVERING, 111)
        .with("mgrmap", json!({"available": false}))
        .warning("MGR_DOWN", "no active mgr");
    cluster.ceph.capacity(outdated.into());
    for _ in 0..3 {
        cluster.advance_time(SignedDuration::from_mins(19));
        cluster.run_minutes(1);
    }
    let mails = play(&cluster, [141; 4]).concat();
    assert_says(&mails, &[], &["is restoring", "no longer stuck"]);
    assert_says(&screen(&cluster), &["stands still"], &["is restoring"]);
}

#[test]
fn standstill_that_is_cured_in_a_gap_gets_its_all_clear() {
    let cluster = running(&HOSTS);
    assert_eq!(play(&cluster, [111; 30]).len(), 1);
    cluster.advance_time(SignedDuration::from_hours(2));
    cluster.ceph.capacity(Status::healthy().into());
    assert_says(&cluster.only_mail_within(6), &["all copies"], &[]);
}

#[test]
fn count_shows_a_standstill_while_ceph_refuses_to_list_the_groups() {
    for (fall, mails) in [(0, 1), (1, 0)] {
        let cluster = running(&HOSTS);
        let of_pass = |number: u64| {
            let missing = 111 - fall * number;
            cluster.ceph.capacity(status(RECOVERING, missing).into());
            cluster.advance_time(SignedDuration::from_mins(4));
            cluster.run_minutes(1)
        };
        let subjects: Vec<String> = (0..40).flat_map(of_pass).collect();
        assert_eq!(subjects.len(), mails, "{subjects:?}");
        assert_eq!(screen(&cluster).contains("stands still"), mails == 1);
    }
}

#[test]
fn hourly_timer_notices_a_standstill() {
    for (speed, mails) in [(0, 1), (1, 0)] {
        let cluster = running(&HOSTS);
        let of_pass = |hour: u64| {
            cluster.advance_time(SignedDuration::from_mins(55));
            play_restoring(&cluster, [(111, speed * hour)])
        };
        assert_eq!((0..7).flat_map(of_pass).count(), mails);
    }
}

#[test]
fn backfill_that_finds_its_objects_in_place_is_no_standstill() {
    let falling = (0..40).map(|it| 90_000 - 50 * it);
    assert_eq!(play(&running(&HOSTS), falling), [""; 0]);
}

#[test]
fn only_a_clear_fall_ends_a_standstill_while_ceph_refuses_to_list_the_groups() {
    let cluster = running(&HOSTS);
    let mails = |counts: &[u64]| {
        let of_pass = |missing: &u64| {
            cluster.ceph.capacity(status(RECOVERING, *missing).into());
            cluster.advance_time(SignedDuration::from_mins(4));
            cluster.run_minutes(1)
        };
        counts.iter().flat_map(of_pass).count()
    };
    assert_eq!(mails(&[900; 40]), 1);
    // A client's temporary object, the restart of an OSD, a dip while groups peer, and deletions.
    assert_eq!(mails(&[901, 900, 1800, 1800, 900, 900, 300, 900, 900]), 0);
    assert_eq!(mails(&Vec::from_iter((0..40).map(|it| 900 - 3 * it))), 0);
    assert_says(&screen(&cluster), &["stands still"], &["is restoring"]);
    assert_eq!(mails(&[700, 600, 500, 400, 300]), 1);
    assert_says(&screen(&cluster), &["is restoring"], &["stands still"]);
}

#[test]
fn standstill_is_found_without_the_tree() {
    for is_check_off in [true, false] {
        let mut cluster = running(&HOSTS);
        if is_check_off {
            cluster.set("checks.osds.enabled", "false");
        } else {
            cluster.ceph.osds(b"{}".to_vec());
        }
        assert_says(&play(&cluster, [111; 30]).concat(), &["stands still"], &[]);
    }
}
