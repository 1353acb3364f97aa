//! `petanotify history`.

use jiff::SignedDuration;
use serde_json::{Value, json};

use crate::support::cluster::Cluster;
use crate::support::in_process::end_to_end;

pub(super) fn flat(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Asserts that the text has these parts in this order.
#[track_caller]
pub(super) fn assert_in_order(text: &str, parts: &[&str]) {
    let line = flat(text);
    let mut rest = line.as_str();
    for part in parts {
        let (_, behind) = rest
            .split_once(part)
            .unwrap_or_else(|| panic!("no {part} in:\n{text}"));
        rest = behind;
    }
}

pub(super) fn osd_fails(cluster: &Cluster) {
    cluster.ceph.situation("18.2.7", "one-osd-down");
}

fn recovers(cluster: &Cluster) {
    cluster.ceph.healthy();
    cluster.run_minutes(6);
}

pub(super) fn incidents(cluster: &Cluster, options: &[&str]) -> Vec<Value> {
    let run = cluster.run(&[&["history", "--json"], options].concat());
    run.exits(0).json()["incidents"].as_array().unwrap().clone()
}

#[test]
fn timeline_has_each_mail_with_its_fate_and_each_step_of_an_administrator() {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&["ann@example.org", "gone@example.org"]);
    cluster.relay.refuse("gone@example.org", "550 no such user");
    osd_fails(&cluster);
    cluster.check().exits(1);
    for command in [
        &["queue", "drop", "--all", "--yes"][..],
        &["ack", "--why", "disk ordered"],
        &[
            "silence", "add", "--osd", "1", "--for", "2h", "--why", "swap",
        ],
        &["silence", "end", "--all"],
    ] {
        cluster.advance_time(SignedDuration::from_mins(5));
        cluster.run(command).exits(0);
    }
    cluster.relay.heal();
    recovers(&cluster);
    let [incident] = &incidents(&cluster, &[])[..] else {
        panic!("{:#?}", incidents(&cluster, &[]));
    };
    assert_eq!(incident["cause"], "1 OSD down on node2: osd.1");
    assert_eq!(incident["seconds"].as_u64().unwrap() / 60, 21);
    let id = incident["id"].as_str().unwrap();
    for name in [id, &id.replace("outage", "osds"), "last"] {
        assert_in_order(
            &cluster.run(&["history", name]).exits(0).stdout,
            &[
                "found: 1 OSD down on node2: osd.1",
                "osd.1\" to ann@example.org: accepted by ",
                "to gone@example.org: failed, and was queued: ",
                "no such user",
                "to gone@example.org: dropped",
                "acknowledged",
                "disk ordered",
                "silence of osd.1 for 2 h",
                "the silence of osd.1 was ended",
                "found: no problem is left",
                "all OSDs are up again\" to ann@example.org",
            ],
        );
    }
    cluster
        .run(&["history", "outage-1"])
        .exits(1)
        .logs(&["no incident with the id \"outage-1\""]);
}

#[test]
fn timeline_has_each_mail_with_its_fate_and_each_step_of_an_administrator_end_to_end() {
    end_to_end(timeline_has_each_mail_with_its_fate_and_each_step_of_an_administrator);
}

#[test]
fn silenced_outage_leaves_a_trace_and_becomes_an_incident_if_it_lasts() {
    let cluster = Cluster::for_story();
    for is_back_in_time in [true, false] {
        cluster
            .run(&["silence", "add", "--osd", "1", "--for", "10m"])
            .exits(0);
        osd_fails(&cluster);
        let mails = cluster.run_minutes(if is_back_in_time { 3 } else { 12 });
        assert_eq!(mails.is_empty(), is_back_in_time);
        recovers(&cluster);
        cluster.advance_time(SignedDuration::from_hours(48));
    }
    cluster.check().exits(0);
    let found = incidents(&cluster, &[]);
    let facts = |it: &Value| {
        json!([
            it["silenced"],
            it["mails"],
            it["seconds"].as_u64().unwrap() / 60
        ])
    };
    assert_eq!(
        found.iter().map(facts).collect::<Value>(),
        json!([[true, 0, 3], [false, 2, 12]])
    );
    assert_eq!(incidents(&cluster, &["--since", "3d"]).len(), 1);
    cluster.advance_time(SignedDuration::from_hours(87 * 24));
    let stale = cluster.run(&["history", "--since", "1d"]).stdout;
    assert!(stale.contains("nothing later is known"), "{stale}");
    cluster.check().exits(0);
    assert_eq!(incidents(&cluster, &["--since", "365d"]).len(), 1);
}
