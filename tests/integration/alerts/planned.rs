//! `silence add --from` and `[[maintenance]]`.

use jiff::SignedDuration;
use serde_json::json;

use super::on_call::{OFFLINE, suffer};
use crate::support::cluster::Cluster;
use crate::support::in_process::end_to_end;
use crate::support::lab::{lab_for_story, osds};
use crate::support::time_of_day::{DAY, NIGHT, set_local_hour};

/// Plans a silence of two hours that begins in a day.
fn planned(options: &[&str]) -> Cluster {
    let cluster = lab_for_story();
    assert!(cluster.pass(0).is_empty());
    let from = (cluster.now() + SignedDuration::from_hours(24)).to_string();
    let words = [
        &[
            "silence", "add", "--from", &from, "--for", "2h", "--why", "updates",
        ],
        options,
    ];
    let run = cluster.run(&words.concat());
    assert!(
        run.exits(0).stdout.starts_with("silence 1 is planned: "),
        "{}",
        run.stdout
    );
    cluster
}

fn with_maintenance(keys: &str) -> Cluster {
    let mut cluster = lab_for_story();
    set_local_hour(&mut cluster, NIGHT);
    cluster.write_config_around("", &format!("[[maintenance]]\nhours = \"0-4\"\n{keys}\n"));
    cluster
}

#[test]
fn planned_silence_holds_nothing_back_before_its_time() {
    let cluster = planned(&["--node", "node2"]);
    let listed = cluster.run(&["silence", "list", "--json"]).json();
    assert_eq!(
        (&listed["silences"], &listed["planned"][0]["nodes"]),
        (&json!([]), &json!(["node2"]))
    );
    assert!(cluster.run(&["status"]).stdout.contains("silence 1, "));
    cluster
        .run(&["silence", "end", "--node", "node2"])
        .prints("No silence names node2.\n");
    cluster.ceph.osds(osds(&[4]));
    assert_eq!(cluster.run_minutes(1).len(), 1);
}

#[test]
fn what_is_still_wrong_at_the_end_is_reported_with_the_silence_that_held_it() {
    let cluster = planned(&[]);
    cluster.advance_time(SignedDuration::from_hours(24));
    cluster.ceph.osds(osds(&[4]));
    assert_eq!(cluster.run_minutes(3), [""; 0]);
    cluster.advance_time(SignedDuration::from_hours(2));
    let mail = cluster.only_mail_within(2);
    assert!(
        mail.contains(
            "Silence 1 held this back, and has ended: all nodes with their OSDs (updates)"
        ),
        "{mail}"
    );
}

#[test]
fn what_is_still_wrong_at_the_end_is_reported_with_the_silence_that_held_it_end_to_end() {
    end_to_end(what_is_still_wrong_at_the_end_is_reported_with_the_silence_that_held_it);
}

#[test]
fn planned_silence_hides_no_harm_to_clients() {
    for options in [&[][..], &["--check", "health"], &["--node", "node2"]] {
        let cluster = planned(options);
        cluster.advance_time(SignedDuration::from_hours(24));
        suffer(&cluster, &[OFFLINE]);
        assert!(
            cluster.only_mail_within(3).contains("Urgent: yes"),
            "{options:?}"
        );
    }
}

#[test]
fn planned_silence_can_be_cancelled() {
    let cluster = planned(&[]);
    cluster.run(&["silence", "end", "1"]).exits(0);
    cluster.advance_time(SignedDuration::from_hours(24));
    cluster.ceph.osds(osds(&[4]));
    assert_eq!(cluster.run_minutes(1).len(), 1);
}

#[test]
fn maintenance_silences_its_nodes_in_its_hours_until_somebody_ends_it() {
    let cluster = with_maintenance("nodes = [\"node2\"]\nwhy = \"updates\"");
    cluster.ceph.osds(osds(&[4]));
    assert_eq!(cluster.subjects(), [""; 0]);
    let listed = cluster.run(&["silence", "list"]).stdout;
    assert!(
        listed.contains("node2 with its OSDs (updates)")
            && listed.contains("planned: maintenance, "),
        "{listed}"
    );
    cluster.run(&["silence", "end", "1"]).exits(0);
    assert_eq!(cluster.subjects().len(), 1);
}

#[test]
fn maintenance_silences_nothing_at_other_hours_or_with_a_mistake() {
    for (keys, hour) in [
        ("", DAY),
        ("nodes = []", NIGHT),
        ("node = \"node1\"", NIGHT),
        ("time_zone = \"Mars\"", NIGHT),
    ] {
        let mut cluster = with_maintenance(keys);
        set_local_hour(&mut cluster, hour);
        cluster.ceph.osds(osds(&[4]));
        cluster.check();
        assert_eq!(cluster.relay.take_mails().len(), 1, "{keys}");
    }
}

#[test]
fn silence_of_everything_says_that_it_hides_blocked_clients() {
    let run = lab_for_story().run(&["silence", "add", "--for", "1h"]);
    assert!(
        run.exits(0).stdout.contains("also hides blocked clients"),
        "{}",
        run.stdout
    );
}

#[test]
fn cancelled_plan_can_be_made_again() {
    let cluster = lab_for_story();
    for length in ["2h", "3h"] {
        cluster
            .run(&["silence", "add", "--from", "sat 02:00", "--for", length])
            .exits(0);
        let ended = cluster.run(&["silence", "end", "--all"]);
        ended.prints("cancelled the planned silence 1: all nodes with their OSDs\n");
    }
}

#[test]
fn maintenance_ends_when_its_section_is_removed() {
    let cluster = with_maintenance("");
    cluster.ceph.osds(osds(&[4]));
    assert_eq!(cluster.subjects(), [""; 0]);
    cluster.write_config_around("", "");
    assert_eq!(cluster.subjects().len(), 1);
}

#[test]
fn recipient_of_only_osds_hears_of_harm_in_a_planned_silence() {
    let mut cluster = planned(&[]);
    cluster.recipients(&[]);
    cluster.recipient_for("disks@example.org", r#"["osds"]"#);
    cluster.advance_time(SignedDuration::from_hours(24));
    cluster.ceph.osds(osds(&[4]));
    assert_eq!(cluster.run_minutes(2), [""; 0]);
    suffer(&cluster, &[OFFLINE]);
    assert!(cluster.only_mail_within(3).contains("Urgent: yes"));
}
