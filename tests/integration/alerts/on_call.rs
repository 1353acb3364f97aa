//! `repeat`, `after`, and the message about an acknowledgement.

use jiff::SignedDuration;
use petanotify::facts::OsdId;
use petanotify::simulator::FailureCause;
use serde_json::{Value, json};

use super::site::{Site, assert_says};
use crate::support::ceph::{Status, status_with};
use crate::support::cluster::Cluster;
use crate::support::in_process::end_to_end;
use crate::support::lab::{lab_for_story, osds};
use crate::support::relay::Mail;
use crate::support::time_of_day::{NIGHT, set_local_hour};

pub(super) type Harm = (&'static str, &'static str);

pub(super) const OFFLINE: Harm = ("MDS_ALL_DOWN", "1 filesystem is offline");
pub(super) const HANG: Harm = (
    "SLOW_OPS",
    "412 slow ops, oldest one blocked for 305 sec, osd.7 has slow ops",
);

pub(super) fn suffer(cluster: &Cluster, harms: &[Harm]) {
    let checks: Vec<_> = harms
        .iter()
        .map(|it| (it.0, "HEALTH_WARN", it.1, false))
        .collect();
    cluster.ceph.capacity(status_with(&checks));
}

/// Each recipient is a name and further keys.
fn team(recipients: &[(&str, &str)]) -> Cluster {
    let mut cluster = lab_for_story();
    cluster.recipients(&[]);
    for (name, keys) in recipients {
        cluster.recipient_with(&format!("{name}@example.org"), keys);
    }
    set_local_hour(&mut cluster, NIGHT);
    suffer(&cluster, &[]);
    assert!(cluster.pass(0).is_empty());
    cluster
}

/// Returns, for example, `3 ops` for each mail in so many minutes.
fn calls(cluster: &Cluster, minutes: usize) -> Vec<String> {
    let of_minute = |minute| {
        let mails = cluster.mails_of_minutes(1);
        let mut names: Vec<String> = mails
            .iter()
            .map(|it| format!("{minute} {}", it.to[0].replace("@example.org", "")))
            .collect();
        names.sort();
        names
    };
    (1..=minutes).flat_map(of_minute).collect()
}

fn words(mail: &Mail) -> String {
    mail.text().split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn urgent_alert_is_repeated_at_night_until_it_is_acknowledged() {
    let cluster = team(&[("ops", "repeat = \"3m\"\nquiet_hours = \"22-7\"")]);
    suffer(&cluster, &[OFFLINE]);
    assert_eq!(calls(&cluster, 10), ["2 ops", "5 ops", "8 ops"]);
    let repeat = cluster.mails_of_minutes(1).remove(0);
    assert_eq!(repeat.subject(), "[lab] URGENT: a file system is offline");
    let text = repeat.text();
    let command = text
        .lines()
        .find_map(|it| it.trim().strip_prefix("petanotify ack "))
        .unwrap();
    cluster
        .run(&["ack", command.split(' ').next().unwrap()])
        .exits(0);
    assert_eq!(calls(&cluster, 5), [""; 0]);
    // An old acknowledgement covers no new harm.
    suffer(&cluster, &[OFFLINE, HANG]);
    assert_eq!(calls(&cluster, 6), ["1 ops", "4 ops"]);
}

#[test]
fn repeat_that_missed_its_pass_does_not_delay_the_next() {
    let cluster = team(&[("ops", "repeat = \"15m\"")]);
    suffer(&cluster, &[OFFLINE]);
    assert_eq!(calls(&cluster, 16), ["2 ops"]);
    cluster.advance_time(SignedDuration::from_mins(1));
    assert_eq!(calls(&cluster, 30), ["1 ops", "15 ops", "30 ops"]);
}

#[test]
fn what_can_wait_is_not_repeated_and_wakes_no_second_person() {
    let cluster = team(&[("ops", "repeat = \"2m\""), ("second", "after = \"2m\"")]);
    cluster.ceph.osds(osds(&[4]));
    assert_eq!(calls(&cluster, 6), ["1 ops"]);
    let status = cluster.run(&["status"]).stdout;
    assert!(
        status.contains("second@example.org: woken only if"),
        "{status}"
    );
    cluster.ceph.osds(osds(&[]));
    assert_eq!(calls(&cluster, 6), ["4 ops"]);
}

#[test]
fn repeats_do_not_lengthen_the_pauses_of_reminders() {
    let mut cluster = team(&[("ops", "repeat = \"1m\"")]);
    cluster.set("notify.remind_every", "\"1h\"");
    cluster.ceph.osds(osds(&[4]));
    suffer(&cluster, &[OFFLINE]);
    assert!(calls(&cluster, 6).len() >= 5);
    set_local_hour(&mut cluster, 12);
    cluster.run(&["ack", "health"]).exits(0);
    cluster.advance_time(SignedDuration::from_hours(1));
    assert_eq!(calls(&cluster, 1), ["1 ops"]);
}

#[test]
fn second_person_is_woken_takes_over_and_both_hear_the_end() {
    let cluster = team(&[
        ("ops", "quiet_hours = \"22-7\""),
        ("second", "after = \"5m\"\nquiet_hours = \"22-7\""),
    ]);
    suffer(&cluster, &[OFFLINE]);
    let woken = calls(&cluster, 9);
    assert!(
        matches!(&woken[..], [first, second] if first == "2 ops" && ["6 second", "7 second"].contains(&&**second)),
        "{woken:?}"
    );
    for (why, expected) in [("on my way", 2), ("on my way", 0)] {
        cluster.run(&["ack", "--why", why]).exits(0);
        let mails = cluster.mails_of_minutes(2);
        assert_eq!(mails.len(), expected);
        for mail in mails {
            assert!(
                mail.subject().contains(" has taken over: "),
                "{}",
                mail.subject()
            );
            assert!(
                words(&mail).contains("has taken over: \"on my way\""),
                "{}",
                mail.text()
            );
            assert_eq!(mail.header("Importance"), None);
        }
    }
    suffer(&cluster, &[]);
    assert_eq!(calls(&cluster, 8), ["4 ops", "4 second"]);
}

#[test]
fn second_person_is_woken_takes_over_and_both_hear_the_end_end_to_end() {
    end_to_end(second_person_is_woken_takes_over_and_both_hear_the_end);
}

#[test]
fn acknowledgement_lets_the_second_person_sleep_until_there_is_new_harm() {
    let cluster = team(&[("ops", ""), ("second", "after = \"4m\"")]);
    suffer(&cluster, &[OFFLINE]);
    assert_eq!(calls(&cluster, 2), ["2 ops"]);
    cluster.run(&["ack"]).exits(0);
    assert_eq!(calls(&cluster, 6), [""; 0]);
    suffer(&cluster, &[OFFLINE, HANG]);
    assert_eq!(calls(&cluster, 6), ["1 ops", "5 second"]);
}

#[test]
fn second_person_does_not_wait_for_a_first_who_cannot_be_reached() {
    let cluster = team(&[("ops", ""), ("second", "after = \"20m\"")]);
    cluster
        .relay
        .refuse("ops@example.org", "550 5.1.1 no such user");
    suffer(&cluster, &[OFFLINE]);
    assert_eq!(calls(&cluster, 5), ["3 second"]);
}

#[test]
fn each_recipient_has_a_language_and_a_time_zone() {
    let cluster = team(&[
        ("ops", ""),
        ("second", "language = \"de\"\ntime_zone = \"Asia/Kolkata\""),
    ]);
    cluster.ceph.osds(osds(&[4]));
    let mails = cluster.mails_of_minutes(1);
    let text_to = |name: &str| words(mails.iter().find(|it| it.to[0].starts_with(name)).unwrap());
    assert!(text_to("ops").starts_with("Urgent:") && !text_to("ops").contains(" IST"));
    assert!(text_to("second").starts_with("Dringend:") && text_to("second").contains(" IST"));
}

#[test]
fn config_check_says_schedules_back_and_misses_a_first_person() {
    let cluster = end_to_end(|| {
        team(&[(
            "second",
            "after = \"20m\"\nquiet_hours = \"Sat-Sun\"\ntime_zone = \"Asia/Kolkata\"",
        )])
    });
    let said = cluster.run(&["config", "check"]).stdout;
    let said = said.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in [
        "Saturday and Sunday all day",
        "next from Saturday",
        "00:00 IST",
        "woken after 20 min",
        "every recipient has after",
    ] {
        assert!(said.contains(part), "{part}: {said}");
    }
}

#[test]
fn stale_address_beside_a_first_person_wakes_no_second() {
    let cluster = team(&[("ops", ""), ("gone", ""), ("second", "after = \"20m\"")]);
    cluster
        .relay
        .refuse("gone@example.org", "550 5.1.1 no such user");
    cluster.ceph.osds(osds(&[4]));
    assert_eq!(calls(&cluster, 2), ["1 ops"]);
    suffer(&cluster, &[OFFLINE]);
    let later = calls(&cluster, 5);
    assert!(
        matches!(&later[..], [only] if only.ends_with("ops")),
        "{later:?}"
    );
}

#[test]
fn second_person_hears_that_a_host_is_back_with_a_dead_osd() {
    let mut site = Site::new();
    site.cluster.recipients(&[]);
    site.cluster
        .recipient_with("second@example.org", "after = \"2m\"\nwake = \"today\"");

    let alert = site.play(4, |it| {
        for id in [6, 7] {
            it.cluster.stop_osd(OsdId(id), FailureCause::Silence);
        }
    });
    assert_says(&alert, &["but today"], &[]);
    let end = site.play(5, |it| {
        it.cluster.osds.get_mut(&OsdId(6)).unwrap().failure = None
    });
    assert_says(
        &end,
        &["nobody has to get up", "osd.7"],
        &["all OSDs are up"],
    );
}

#[test]
fn config_check_warns_if_a_dead_host_wakes_only_the_second_person() {
    let mut cluster = Cluster::new();
    cluster.recipient_with("second@example.org", "after = \"2m\"\nwake = \"today\"");
    let check = cluster.run(&["config", "check", "--offline"]);
    assert_says(&check.exits(0).stdout, &["only recipients with after"], &[]);
}

#[test]
fn repeat_rings_beside_a_recovery() {
    let cluster = team(&[("ops", "repeat = \"15m\"")]);
    let list = |services: Value| {
        let status = Status::healthy().with("servicemap", json!({"services": services}));
        cluster.ceph.capacity(status.into());
    };
    list(json!({"rgw": {"daemons": {"1": {"metadata": {"id": "a", "hostname": "node1"}}}}}));
    cluster.ceph.osds(osds(&[4]));
    cluster.mails_of_minutes(10);
    list(json!({}));
    cluster.mails_of_minutes(3);
    cluster.ceph.osds(osds(&[]));
    let mails = cluster.mails_of_minutes(31);
    let rings = |it: &&Mail| it.header("X-Priority").as_deref() == Some("1");
    assert_eq!(mails.iter().filter(rings).count(), 2);
}
