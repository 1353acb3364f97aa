//! The clock jumps between two passes, back or ahead. No mail is sent early, late or twice because
//! of that.

use jiff::{SignedDuration, Timestamp};
use serde_json::Value;

use crate::support::ceph::{Behaviour, Query};
use crate::support::cluster::Cluster;
use crate::support::in_process::end_to_end;

fn jumps() -> Vec<(SignedDuration, String)> {
    let day = SignedDuration::from_hours(24);
    let to_1970 = Cluster::for_story()
        .now()
        .duration_since(Timestamp::UNIX_EPOCH);
    [
        (SignedDuration::from_hours(1), "an hour"),
        (day * 30, "a month"),
        (day * 365, "a year"),
        (to_1970, "all the time since 1970"),
        (day * 365 * 70, "70 years"),
    ]
    .into_iter()
    .flat_map(|(jump, name)| {
        [
            (jump, format!("{name} ahead")),
            (-jump, format!("{name} back")),
        ]
    })
    .collect()
}

/// Returns a cluster with a failed OSD, a daily reminder, a deferred mail to `busy` and a refused
/// one to `gone`.
fn troubled() -> Cluster {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&["ops@example.org", "busy@example.org", "gone@example.org"]);
    cluster
        .relay
        .refuse("busy@example.org", "451 try again later");
    cluster.relay.refuse("gone@example.org", "550 no such user");
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.pass(1).len(), 1);
    cluster.set("notify.remind_every", "\"24h\"");
    assert!(cluster.pass(1).is_empty());
    cluster
}

fn tried(cluster: &Cluster, who: &str) -> usize {
    let connections = cluster.relay.connections();
    let commands = connections.iter().flat_map(|c| &c.commands);
    let rcpt = format!("RCPT TO:<{who}@example.org>");
    commands.filter(|command| **command == rcpt).count()
}

/// Collects all times in a document, each with its key.
fn times<'a>(key: &'a str, value: &'a Value, found: &mut Vec<(&'a str, Timestamp)>) {
    match value {
        Value::String(text) => found.extend(text.parse().ok().map(|time| (key, time))),
        Value::Array(items) => items.iter().for_each(|item| times(key, item, found)),
        Value::Object(members) => members
            .iter()
            .for_each(|(name, member)| times(name, member, found)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

#[test]
fn clock_jump_changes_neither_recipients_nor_timing() {
    for (jump, name) in jumps() {
        let cluster = troubled();
        let tries = || ["busy", "gone"].map(|who| tried(&cluster, who));
        let [busy, gone] = tries();
        cluster.set_clock_ahead(jump);
        for look in [&["status"][..], &["queue", "list"]] {
            let screen = cluster.run(look).exits(0).stdout.clone();
            assert!(!screen.contains(" -"), "{name}: a negative age:\n{screen}");
        }
        for _ in 0..3 {
            assert!(cluster.pass(1).is_empty(), "{name}: no reminder is due");
        }
        assert_eq!(tries(), [busy + 3, gone], "{name}: in every pass, hourly");
        let state = cluster.state();
        let now = cluster.now();
        let mut found = Vec::new();
        times("", &state, &mut found);
        for (key, time) in found {
            let latest = match key {
                "next_attempt" => now + SignedDuration::from_hours(1),
                _ => now,
            };
            assert!(time <= latest, "{name}: {key} is {time}, now is {now}");
            // The history counts checks from the full hour.
            let earliest = now - SignedDuration::from_mins(if key == "tally" { 65 } else { 5 });
            assert!(time > earliest, "{name}: {key} is {time}, now is {now}");
        }

        cluster.advance_time(SignedDuration::from_mins(61));
        assert!(cluster.pass(1).is_empty(), "{name}: no reminder is due");
        assert_eq!(tries(), [busy + 4, gone + 1], "{name}: an hour is over");
        cluster.advance_time(SignedDuration::from_hours(23));
        let reminders = cluster.pass(1);
        assert_eq!(reminders.len(), 1, "{name}");
        let delayed = reminders[0].header("X-Petanotify-Delayed");
        assert_eq!(delayed, None, "{name}: it has just become due");
        cluster.relay.heal();
        cluster.advance_time(SignedDuration::from_hours(1));
        let mails = cluster.pass(0);
        assert_eq!(mails.len(), 2, "{name}: nothing is stuck");
        for mail in mails {
            let header = mail.header("Date").unwrap();
            let date = jiff::fmt::rfc2822::parse(&header).unwrap().timestamp();
            let age = cluster.now().duration_since(date);
            let since = SignedDuration::from_hours(25);
            assert!(age >= since, "{name}: dated {date}");
            assert!(age < since + SignedDuration::from_mins(5), "{name}: {date}");
        }
    }
}

#[test]
fn blind_alert_keeps_its_delay_across_a_clock_jump() {
    for (jump, name) in jumps() {
        let cluster = Cluster::for_story();
        cluster.check().exits(0);
        cluster.ceph.situation("18.2.7", "one-osd-down");
        cluster.ceph.set_behaviour(
            Query::OsdTree,
            &Behaviour::Fail {
                stdout: Vec::new(),
                stderr: "no monitor".to_owned(),
                exit: 1,
            },
        );
        assert!(cluster.pass(1).is_empty());
        cluster.set_clock_ahead(jump);
        assert!(cluster.pass(1).is_empty(), "{name}: at once");
        cluster.advance_time(SignedDuration::from_mins(5));
        let subjects = cluster.run_minutes(1);
        assert_eq!(
            subjects,
            ["[prod] Today: petanotify cannot check OSDs"],
            "{name}"
        );
        assert!(cluster.pass(1).is_empty(), "{name}: once");
        cluster.ceph.healthy();
        assert_eq!(cluster.run_minutes(4).len(), 1, "{name}: it is over");
    }
}

#[test]
fn reason_that_begins_with_a_time_is_not_shifted() {
    let why = "2026-09-21T16:00:00Z swap the disk";
    let cluster = Cluster::for_story();
    cluster.check().exits(0);
    let add = ["silence", "add", "--for", "2h", "--why", why];
    cluster.run(&add).exits(0);
    // The last run now seems to be an hour ahead. `set_clock_ahead` would change the reason itself.
    cluster.change_state(|value| {
        if let Some(wall) = value.get_mut("wall") {
            let ahead = cluster.now() + SignedDuration::from_hours(1);
            *wall = ahead.to_string().into();
        }
    });
    let listed = cluster.run(&["silence", "list", "--json"]).json();
    let silence = &listed["silences"][0];
    let since: Timestamp = silence["since"].as_str().unwrap().parse().unwrap();
    assert!(since < cluster.now() - SignedDuration::from_mins(50));
    assert_eq!(silence["why"], why);
}

#[test]
fn reason_that_begins_with_a_time_is_not_shifted_end_to_end() {
    end_to_end(reason_that_begins_with_a_time_is_not_shifted);
}
