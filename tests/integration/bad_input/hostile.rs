//! Odd names, control characters and endless input, from any source.

use serde_json::json;

use crate::support::bad_input::osd_down;
use crate::support::ceph::{Behaviour, Query};
use crate::support::cluster::Cluster;
use crate::support::consul::{self, MEMBERS};
use crate::support::odd_names::{prints_safely, steers_a_terminal, try_odd_names};
use crate::support::relay::{Fault, Stage};

/// Tries each name in one of the four places. The target `faults` tries all pairs.
#[test]
fn odd_names_are_handled_safely() {
    try_odd_names(4);
}

#[test]
fn endless_input_is_cut_off() {
    let mut cluster = Cluster::new();
    cluster.recipients(&["ops@example.org"]);
    osd_down(&cluster);
    cluster.relay.fault(Stage::Ehlo, Fault::Flood);
    cluster.check().exits(1);
    cluster
        .ceph
        .set_behaviour(Query::Status, &Behaviour::Endless);
    cluster
        .ceph
        .set_behaviour(Query::OsdTree, &Behaviour::EndlessComplaint);
    cluster.consul.fault(MEMBERS, consul::Fault::Flood);
    // In KiB: enough for four answers of 16 MiB, even while their buffers grow. The stand-ins would
    // send gigabytes before the timeout.
    let run = cluster.check_after("ulimit -d 400000");
    run.exits(1);
    for check in [
        "check capacity",
        "check osds",
        "check nodes",
        "stays queued",
    ] {
        run.logs(&["error", check]);
    }
}

#[test]
fn log_lines_are_bounded_for_any_input() {
    let mut cluster = Cluster::petasan();
    // The stand-in for Consul is slow with this much data.
    cluster.set("consul.timeout", "\"1m\"");
    let long = "größe ".repeat(50_000);
    for user in 0..10 {
        cluster.consul.put_user(&format!("user{user}"), &long, true);
    }
    cluster
        .consul
        .put(&format!("PetaSAN/Nodes/{long}"), &json!(5));
    let run = cluster.check();
    let lines: Vec<usize> = run
        .stderr
        .lines()
        .map(|line| line.chars().count())
        .collect();
    assert!(lines.len() >= 10, "{lines:?}");
    assert!(lines.iter().all(|length| *length <= 4000), "{lines:?}");
    run.logs(&["warning", "user9", "is no mail address"]);
}

#[test]
fn control_characters_are_removed_from_output_and_escaped_in_json() {
    let cluster = Cluster::new();
    osd_down(&cluster);
    let words = "a\u{9b}2J\u{7f}\u{2028}\u{202e}\u{2066}b";
    cluster
        .relay
        .refuse("ops@example.org", &format!("450 {words}"));
    let run = cluster.check();
    assert!(!run.exits(1).stderr.contains(steers_a_terminal), "{run:?}");
    for (command, code) in [("status", 0), ("queue list", 0), ("queue flush", 1)] {
        prints_safely(&cluster, &command.split(' ').collect::<Vec<_>>(), code);
    }
    // JSON documents escape such characters, so that programs read the original text.
    cluster.change_state(|value| {
        if let Some(error) = value.get_mut("last_error") {
            *error = json!(words);
        }
    });
    prints_safely(&cluster, &["queue", "list"], 0);
    assert_eq!(cluster.queue()[0]["last_error"], words);
}
