//! Recipients who share the duty. Alice has it until 02:00, and Bob for the rest of the day.

use petanotify::facts::Stop;
use serde_json::json;

use super::crew::{Crew, MORNING, OPS, Recipient};
use super::site::{World, assert_says, start_osds, stop_osds, take_file_system_offline};
use crate::support::cluster::Cluster;

const HANDOVER: i64 = 120;

const ALICE: Recipient = ("alice", "duty = \"00:00-02:00\"\nrepeat = \"15m\"");
const BOB: Recipient = ("bob", "duty = \"02:00-24:00\"\nrepeat = \"15m\"");

fn repair(world: &mut World) {
    world.warnings.clear();
}

#[test]
fn outage_rings_only_the_person_on_duty() {
    let mut crew = Crew::of(&[ALICE, BOB]);
    crew.play([1, 2, 3, 18, 40], take_file_system_offline);
    crew.play([41, 42, 45, 46], repair);
    assert_eq!(crew.rung(ALICE, ..), [2, 18, 40]);
    assert!(crew.told(BOB, ..).is_empty());
}

#[test]
fn person_off_duty_with_after_is_the_backup() {
    let alice = ("alice", "duty = \"00:00-02:00\"\nafter = \"20m\"");
    let bob = ("bob", "duty = \"02:00-24:00\"\nafter = \"20m\"");
    let mut crew = Crew::of(&[alice, bob]);
    crew.play([1, 2, 3, 21, 23], take_file_system_offline);
    assert_eq!(
        (crew.rung(alice, ..), crew.rung(bob, ..)),
        (vec![2], vec![23])
    );
}

#[test]
fn handover_rings_the_next_person_and_both_hear_of_the_end() {
    let mut crew = Crew::of(&[ALICE, BOB]);
    crew.play([100, 101, 119], take_file_system_offline);
    crew.wait([HANDOVER, HANDOVER + 1, HANDOVER + 16, HANDOVER + 20]);
    crew.play([141, 142, 145, 146], repair);
    assert_eq!(crew.rung(BOB, ..), [HANDOVER, HANDOVER + 16]);
    assert!(crew.rung(ALICE, HANDOVER..).is_empty());
    for who in [ALICE, BOB] {
        assert_says(&crew.text(who, 141..), &["Solved:"], &[]);
    }
}

#[test]
fn handover_of_an_acknowledged_outage_rings_only_when_that_runs_out() {
    let mut crew = Crew::of(&[ALICE, BOB]);
    crew.play([100, 101, 102], take_file_system_offline);
    crew.run("ack --for 1h");
    crew.wait([103, HANDOVER, HANDOVER + 20, 161, 163, 164]);
    assert_eq!(crew.told(BOB, ..), [163]);
    assert_eq!(crew.rung(BOB, ..), [163]);
    assert!(crew.rung(ALICE, 103..).is_empty());
}

#[test]
fn author_of_an_acknowledgement_is_rung_at_its_end_even_off_duty() {
    let bob = (
        "bob",
        "name = \"Bob\"\nduty = \"02:00-24:00\"\nrepeat = \"15m\"",
    );
    for (author, rings) in [("bob", &[34][..]), ("Bobby", &[])] {
        let mut crew = Crew::of(&[ALICE, bob]);
        crew.play(1..=3, take_file_system_offline);
        crew.run(&format!("ack --for 30m --by {author}"));
        crew.wait([4, 32, 34, 35, 50]);
        assert_eq!(crew.rung(ALICE, 4..), [34, 50]);
        assert_eq!(crew.rung(bob, ..), rings);
    }
}

#[test]
fn person_off_duty_hears_of_her_disk_but_not_of_the_next_failure() {
    let mut crew = Crew::of(&[ALICE, BOB]);
    crew.play([100, 101], stop_osds(&[4], Stop::Ended));
    crew.play([130, 141], stop_osds(&[5], Stop::Ended));
    assert!(crew.told(ALICE, HANDOVER..).is_empty());
    crew.play([150, 154, 211, 215], start_osds(&[4]));
    assert_says(&crew.text(ALICE, HANDOVER..), &["osd.4 is up again"], &[]);
    assert!(crew.rung(ALICE, ..).is_empty());
}

#[test]
fn good_news_off_duty_does_not_bring_the_repeats_for_today_back() {
    let alice = (
        "alice",
        "duty = \"00:00-02:00\"\nrepeat = \"15m\"\nwake = \"today\"",
    );
    let bob = ("bob", "duty = \"02:00-24:00\"\nwake = \"today\"");
    let mut crew = Crew::of(&[alice, bob]);
    crew.play([100, 101, 102, HANDOVER], |world| {
        stop_osds(&[6, 7], Stop::Silent)(world);
        take_file_system_offline(world);
    });
    crew.play([125, 126, 129, 130, 150, 170], repair);
    assert_says(&crew.text(alice, HANDOVER..), &["no longer urgent"], &[]);
    assert!(crew.rung(alice, HANDOVER..).is_empty());
}

#[test]
fn person_off_duty_rings_if_the_one_on_duty_cannot_be_reached() {
    let mut crew = Crew::of(&[ALICE, BOB, OPS]);
    let relay = &crew.site.cluster.relay;
    relay.refuse("alice@example.org", "550 5.1.1 no such user");
    crew.play(1..=4, take_file_system_offline);
    assert_eq!(crew.rung(BOB, ..).len(), 1);
}

#[test]
fn person_off_duty_gets_what_can_wait_only_if_it_stays_undeliverable() {
    let mut crew = Crew::of(&[ALICE, BOB]);
    let relay = &crew.site.cluster.relay;
    relay.refuse("alice@example.org", "550 5.1.1 no such user");
    crew.play([1, 2, 3, 10, 29, 33, 34], stop_osds(&[4], Stop::Ended));
    assert!(crew.told(BOB, ..33).is_empty());
    assert_says(&crew.text(BOB, 33..), &["osd.4"], &[]);
    assert!(crew.rung(BOB, ..).is_empty());
}

#[test]
fn person_off_duty_rings_only_for_a_check_that_nobody_on_duty_has() {
    let alice = ("alice", "duty = \"00:00-02:00\"\nchecks = [\"osds\"]");
    let mut crew = Crew::of(&[alice, BOB]);
    crew.play([1, 2, 3], stop_osds(&[4], Stop::Ended));
    crew.play([30, 31, 32], take_file_system_offline);
    assert_eq!(crew.told(BOB, ..), [31]);
    assert_eq!(crew.rung(BOB, ..), [31]);
}

#[test]
fn handover_keeps_the_mail_of_the_morning_about_what_is_over() {
    let alice = (
        "alice",
        "duty = \"00:00-02:00\"\nquiet_hours = \"01:00-07:00\"",
    );
    let mut crew = Crew::of(&[alice, BOB]);
    crew.play([1, 2], stop_osds(&[0], Stop::Ended));
    crew.run("ack osd.0");
    crew.play([70, 71, 85], stop_osds(&[1], Stop::Ended));
    crew.play([90, 95, 110], start_osds(&[1]));
    crew.wait([HANDOVER, HANDOVER + 1, MORNING, MORNING + 1, MORNING + 70]);
    assert_eq!(crew.told(alice, 60..), [MORNING]);
    assert_says(&crew.text(alice, 60..), &["osd.1"], &[]);
}

#[test]
fn everybody_is_on_duty_in_a_gap() {
    let early = ("alice", "duty = \"mon-wed\"");
    let late = ("bob", "duty = \"fri-sun\"");
    let mut crew = Crew::of(&[early, late]);
    crew.play(1..=3, take_file_system_offline);
    assert_eq!(
        (crew.rung(early, ..), crew.rung(late, ..)),
        (vec![2], vec![2])
    );
}

#[test]
fn config_check_warns_of_a_gap_and_accepts_a_full_rota() {
    for (hours, has_gap) in [("fri-sun", true), ("thu-sun", false)] {
        let mut cluster = Cluster::new();
        cluster.recipients(&[]);
        for (name, duty) in [("alice", "mon-wed"), ("bob", hours)] {
            let keys = format!("duty = \"{duty}\"\nafter = \"20m\"");
            cluster.recipient_with(&format!("{name}@example.org"), &keys);
        }
        let printed = cluster.run(&["config", "check", "--offline"]).stdout;
        let text = printed.split_whitespace().collect::<Vec<_>>().join(" ");
        let warning = "nobody is on duty from Thursday 00:00 UTC to Friday 00:00 UTC";
        assert_eq!(text.contains(warning), has_gap, "{text}");
        let said = ["at once on duty (mon-wed), otherwise after 20 min"];
        assert_says(&text, &said, &["every recipient has after"]);
    }
}

#[test]
fn mistyped_duty_leaves_the_recipient_first_at_all_times() {
    let alice = ("alice", "duty = \"mon-wde\"\nafter = \"20m\"");
    let mut crew = Crew::of(&[alice]);
    crew.play(1..=3, take_file_system_offline);
    assert_eq!(crew.rung(alice, ..), [2]);
}

#[test]
fn address_that_is_listed_twice_has_both_duties() {
    let noon = ("alice", "duty = \"12:00-13:00\"");
    let mut crew = Crew::of(&[ALICE, noon, BOB]);
    crew.play([200, 201, 202, 720], take_file_system_offline);
    assert_eq!(crew.rung(ALICE, ..), [720]);
}

#[test]
fn status_and_the_urgent_test_show_who_is_on_duty() {
    let crew = Crew::of(&[ALICE, BOB]);
    let cluster = &crew.site.cluster;
    for command in [&["status"][..], &["test-mail", "--urgent"]] {
        let run = cluster.run(command);
        let line = run.stdout.lines().rfind(|it| it.contains("n duty"));
        let shown = ["alice@example.org until 02:00 UTC"];
        assert_says(line.unwrap_or_default(), &shown, &["bob"]);
        let document = cluster.run(&[command, &["--json"]].concat()).json();
        let shift = json!({"name": "alice@example.org", "until": "2026-11-05T02:00:00Z"});
        assert_eq!(document["on_duty"], json!([shift]));
    }
}
