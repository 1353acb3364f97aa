//! Alice and Bob take turns by the day, and hand over at 02:00. Alice has the first turn.

use jiff::tz::TimeZone;
use serde_json::json;

use super::crew::{Crew, DAY, Recipient};
use super::site::{World, assert_says, take_file_system_offline};
use crate::support::cluster::Cluster;

const HANDOVER: i64 = 120;

const ALICE: Recipient = ("alice", "name = \"Alice\"");
const BOB: Recipient = ("bob", "name = \"Bob\"");

fn team_with(recipients: &[Recipient], people: &str) -> Crew {
    let mut crew = Crew::of(recipients);
    let cluster = &mut crew.site.cluster;
    let yesterday = TimeZone::UTC
        .to_datetime(cluster.now())
        .date()
        .yesterday()
        .unwrap();
    cluster.set("rota.people", people);
    cluster.set("rota.start", &format!("\"{yesterday} 02:00\""));
    cluster.set("rota.every", "\"1d\"");
    crew
}

fn team() -> Crew {
    team_with(&[ALICE, BOB], r#"["Alice", "bob"]"#)
}

fn repair(world: &mut World) {
    world.warnings.clear();
}

#[test]
fn people_take_turns_and_a_handover_rings_the_next() {
    let mut crew = team();
    crew.play(
        [100, 101, 119, HANDOVER, DAY + 119, DAY + HANDOVER],
        take_file_system_offline,
    );
    assert_eq!(crew.rung(ALICE, ..), [101, DAY + HANDOVER]);
    assert_eq!(crew.rung(BOB, ..), [HANDOVER]);
}

#[test]
fn cover_replaces_the_person_on_duty_and_both_are_told_once() {
    let mut crew = team();
    crew.run("duty cover bob --for 1h");
    crew.wait([1, 2]);
    for who in [ALICE, BOB] {
        assert_eq!((crew.told(who, ..), crew.rung(who, ..)), (vec![1], vec![]));
        assert_says(&crew.text(who, ..), &["Bob covers the duty until"], &[]);
    }
    crew.play([10, 11, 59, 61], take_file_system_offline);
    assert_eq!(
        (crew.rung(BOB, ..), crew.rung(ALICE, ..)),
        (vec![11], vec![61])
    );
}

#[test]
fn ended_cover_gives_the_duty_back() {
    let mut crew = team();
    crew.run("duty cover Bob --for 1h");
    crew.wait([1]);
    crew.run("duty end Bob");
    crew.play([2, 3, 4], take_file_system_offline);
    assert_eq!(
        (crew.rung(ALICE, ..), crew.rung(BOB, ..)),
        (vec![3], vec![])
    );
    for who in [ALICE, BOB] {
        assert_says(&crew.text(who, 2..), &["Bob no longer covers"], &[]);
    }
    crew.site.cluster.run(&["duty", "end"]).exits(1);
}

#[test]
fn cover_works_with_duty_and_by_a_backup() {
    let alice = ("alice", "duty = \"00:00-12:00\"");
    let carol = ("carol", "name = \"Carol\"\nafter = \"20m\"");
    let mut crew = Crew::of(&[alice, carol]);
    crew.run("duty cover Carol --from 00:30 --until 01:00");
    crew.play([31, 32, 33, 36, 37], take_file_system_offline);
    crew.play([38, 39, 42, 43], repair);
    crew.play([300, 301, 302], take_file_system_offline);
    assert_eq!(
        (crew.rung(carol, ..), crew.rung(alice, ..)),
        (vec![32], vec![301])
    );
}

#[test]
fn duty_shows_the_next_handovers() {
    let crew = team();
    crew.run("duty cover Bob --from 00:30 --for 30m");
    let cluster = &crew.site.cluster;
    let document = cluster.run(&["duty", "--json"]).json();
    assert_eq!(document["on_duty"], json!(["Alice"]));
    let next = document["handovers"].as_array().unwrap().iter();
    let next: Vec<_> = next
        .map(|it| {
            (
                &it["at"].as_str().unwrap()[11..16],
                it["on_duty"][0].as_str().unwrap(),
            )
        })
        .collect();
    assert_eq!(
        next,
        [
            ("00:30", "Bob"),
            ("01:00", "Alice"),
            ("02:00", "Bob"),
            ("02:00", "Alice")
        ]
    );
    assert_says(
        &cluster.run(&["duty"]).stdout,
        &["On duty: Alice, until", "Bob (cover)"],
        &[],
    );
    let unknown = cluster.run(&["duty", "cover", "Bop", "--for", "1h"]);
    unknown.exits(2).logs(&["the nearest is Bob"]);
}

#[test]
fn mistake_in_the_rota_is_refused_and_puts_all_its_people_on_duty() {
    let start = ("rota.start", r#""2027-01-04 09:00""#);
    let people = ("rota.people", r#"["Alice", "Bob"]"#);
    for (settings, of_bob, error) in [
        (
            &[("rota.people", r#"["Alise", "Bob"]"#), start][..],
            "",
            "the nearest is \"Alice\"",
        ),
        (&[people], "", "rota.start: is missing"),
        (&[start], "", "rota.people: is missing"),
        (&[people, ("rota.start", "\"monday\"")], "", "is no date"),
        (&[people, start, ("rota.every", "\"1m\"")], "", "at least"),
        (&[people, start], "duty = \"mon\"", "also has duty"),
    ] {
        let mut cluster = Cluster::for_story();
        cluster.recipients(&[]);
        cluster.recipient_with("alice@example.org", "name = \"Alice\"\nafter = \"20m\"");
        cluster.recipient_with(
            "bob@example.org",
            &format!("name = \"Bob\"\nafter = \"20m\"\n{of_bob}"),
        );
        settings
            .iter()
            .for_each(|(key, value)| cluster.set(key, value));
        cluster.ceph.situation("18.2.7", "one-osd-down");
        cluster.check().logs(&[error]);
        let mails = cluster.relay.take_mails();
        let alerts = mails.iter().filter(|it| it.subject().contains("OSD down"));
        assert_eq!(alerts.count(), 2, "{error}");
    }
}
