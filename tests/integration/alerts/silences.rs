//! Silences, acknowledgements and Ceph's `noout`, and which mails are still sent.

use std::fs;

use jiff::SignedDuration;
use serde_json::{Value, json};

use super::warning_story::{Story, times};
use crate::support::ceph::{Behaviour, Query, Status, recorded, status_used, tree, tree_of};
use crate::support::cluster::{Cluster, chmod};
use crate::support::consul::{Consul, Member};
use crate::support::in_process::end_to_end;
use crate::support::relay::{Fault, Mail, Stage};

const DOWN: &str = "[prod] 1 OSD down on node2: osd.1";
const UP: &str = "[prod] all OSDs are up again";

fn one_down(cluster: &Cluster) {
    cluster.ceph.situation("18.2.7", "one-osd-down");
}

fn two_down(cluster: &Cluster) {
    cluster.ceph.situation("18.2.7", "two-osds-down");
}

/// Runs a pass that must send one mail, and returns its subject and text.
#[track_caller]
fn mail(cluster: &Cluster) -> (String, String) {
    let mails = cluster.pass(0);
    let subjects: Vec<String> = mails.iter().map(Mail::subject).collect();
    assert_eq!(subjects.len(), 1, "{subjects:?}");
    (mails[0].subject(), mails[0].text().replace("\r\n", "\n"))
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn silence(cluster: &Cluster, options: &[&str]) -> String {
    let words = [&["silence", "add"], options].concat();
    let run = cluster.run(&words);
    // The stand-in for Ceph cannot tell whether a node may stop.
    let said = &run.exits(0).stderr;
    assert!(
        said.lines().all(|it| it.contains(": cannot tell: ")),
        "{said}"
    );
    run.stdout
}

fn silences(cluster: &Cluster) -> Vec<Value> {
    let document = cluster.run(&["silence", "list", "--json"]).exits(0).json();
    document["silences"].as_array().unwrap().clone()
}

#[test]
fn silenced_problem_is_reported_when_the_silence_ends() {
    for ends in ["by hand", "by its time"] {
        let cluster = Cluster::for_story();
        let said = silence(
            &cluster,
            &["--osd", "osd.1", "--for", "2h", "--why", "disk swap"],
        );
        assert!(said.starts_with("silence 1: osd.1 until "), "{said}");
        assert!(said.ends_with("(2 h)\n"), "{said}");
        one_down(&cluster);
        assert_eq!(cluster.subjects(), Vec::<String>::new());
        assert_eq!(cluster.subjects(), Vec::<String>::new());
        let check = cluster.run(&["check", "--json"]).exits(0).json();
        assert_eq!(check["silences"][0]["covers"], "osd.1");
        assert_eq!(check["checks"][2]["state"], "ok");
        assert_eq!(
            check["checks"][2]["summary"],
            "1 of 4 OSDs down (1 silenced): osd.1/node2"
        );
        if ends == "by hand" {
            let run = cluster.run(&["silence", "end", "1"]);
            run.prints("ended silence 1: osd.1\n");
        } else {
            cluster.advance_time(SignedDuration::from_mins(119));
            assert_eq!(cluster.subjects(), Vec::<String>::new(), "a minute is left");
            cluster.advance_time(SignedDuration::from_mins(1));
        }
        assert_eq!(silences(&cluster), Vec::<Value>::new(), "{ends}");
        let (subject, text) = mail(&cluster);
        assert_eq!(subject, DOWN, "{ends}");
        assert!(!text.contains("Silenced"), "{text}");
        assert_eq!(cluster.state()["cluster"]["work"]["silences"], Value::Null);
        cluster.ceph.healthy();
        cluster.calms_down();
        assert_eq!(cluster.subjects(), [UP]);
    }
}

#[test]
fn silenced_problem_is_reported_when_the_silence_ends_end_to_end() {
    end_to_end(silenced_problem_is_reported_when_the_silence_ends);
}

#[test]
fn unsilenced_problem_is_reported_and_the_mail_names_the_silences() {
    let cluster = Cluster::for_story();
    cluster.check().exits(0);
    let node2 = ["--node", "NODE2.example.org"];
    let why = ["--for", "1h", "--why", "disk swap"];
    silence(&cluster, &[&node2[..], &why].concat());
    silence(&cluster, &["--check", "capacity", "--for", "30d"]);
    two_down(&cluster);
    cluster.ceph.capacity(status_used(61.0));
    let (subject, text) = mail(&cluster);
    assert_eq!(subject, "[prod] 1 OSD down on node1: osd.2");
    let (_, silences) = text.split_once("\nSilenced:\n").unwrap();
    assert!(
        one_line(silences).contains(": alerts about capacity --"),
        "{text}"
    );
    for part in [
        "Note: alerts about NODE2.example.org are silenced until ",
        "(comment: \"disk swap\")",
    ] {
        assert!(one_line(&text).contains(part), "{text}");
    }

    let screen = cluster.run(&["status"]).exits(0).stdout.clone();
    let line = screen
        .lines()
        .find(|line| line.starts_with("silenced    until "));
    assert!(
        line.unwrap().contains("NODE2.example.org with its OSDs"),
        "{screen}"
    );
    let status = cluster.run(&["status", "--json"]).exits(0).json();
    assert_eq!(status["silences"].as_array().unwrap().len(), 2);
    assert_eq!(status["silences"][0]["nodes"], json!(["NODE2.example.org"]));

    let table = cluster.run(&["silence", "list"]).exits(0).stdout.clone();
    let lines: Vec<&str> = table.lines().collect();
    assert!(lines[0].starts_with("ID  UNTIL "), "{table}");
    assert!(lines[1].starts_with("1   "), "{table}");
    assert!(lines[1].contains("(disk swap"), "{table}");
    assert!(lines[2].ends_with("  capacity"), "{table}");

    // osd.1 and the full storage are still silenced.
    cluster.ceph.osds(recorded("18.2.7/osd-tree.one-osd-down"));
    cluster.calms_down();
    let (recovery, text_of_recovery) = mail(&cluster);
    assert!(recovery.ends_with("; 2 problems left"), "{recovery}");
    assert!(text_of_recovery.contains("silenced"), "{text_of_recovery}");
    let end_all = cluster.run(&["silence", "end", "--all", "--json"]);
    let ended = end_all.exits(0).json()["ended"].clone();
    assert_eq!(ended.as_array().unwrap().len(), 2);
    assert_eq!(
        cluster.subjects(),
        [DOWN, "[prod] storage 61 % full (warning threshold 60 %)"]
    );
    for command in [&["silence", "end", "--all"][..], &["silence", "list"]] {
        cluster.run(command).prints("Nothing is silenced.\n");
    }
}

#[test]
fn problem_reported_before_a_silence_gets_its_all_clear() {
    let mut cluster = Cluster::for_story();
    cluster.set("notify.remind_every", "\"10m\"");
    one_down(&cluster);
    assert_eq!(cluster.subjects(), [DOWN]);
    let said = silence(&cluster, &["--node", "node2", "--for", "1h"]);
    assert!(said.ends_with("; down now: osd.1\n"), "{said}");
    cluster.advance_time(SignedDuration::from_mins(30));
    assert_eq!(cluster.subjects(), Vec::<String>::new(), "no reminder");
    cluster.ceph.healthy();
    cluster.calms_down();
    assert_eq!(cluster.subjects(), [UP]);
    one_down(&cluster);
    assert_eq!(cluster.subjects(), Vec::<String>::new());
}

#[test]
fn global_silence_is_named_and_covers_nodes_and_blindness() {
    let cluster = Cluster::for_story();
    let said = silence(&cluster, &["--for", "1h"]);
    assert!(said.starts_with("silence 1: everything until "), "{said}");
    cluster
        .consul
        .members(&[("node1", Member::Alive), ("node2", Member::Failed)]);
    cluster.ceph.fails(1, "timed out");
    cluster.check().exits(1);
    cluster.advance_time(SignedDuration::from_mins(10));
    cluster.check().exits(1);
    assert!(cluster.relay.take_mails().is_empty());
    cluster.run(&["silence", "end", "1"]).exits(0);
    cluster.check().exits(1);
    let subjects: Vec<String> = cluster
        .relay
        .take_mails()
        .iter()
        .map(Mail::subject)
        .collect();
    assert_eq!(subjects.len(), 1, "{subjects:?}");
    assert!(subjects[0].contains("4 of 5 nodes down"), "{subjects:?}");
}

#[test]
fn acknowledged_incident_is_not_repeated_but_new_problems_are_reported() {
    let mut cluster = Cluster::for_story();
    cluster.set("notify.remind_every", "\"10m\"");
    cluster.run(&["ack"]).prints("No incident is open.\n");
    one_down(&cluster);
    assert_eq!(cluster.subjects(), [DOWN]);
    let ack = cluster.run(&["ack", "--why", "disk ordered"]);
    let said = ack.exits(0).stdout.clone();
    assert!(said.starts_with("acknowledged: osds"), "{said}");
    assert!(said.contains("1 of 4 OSDs down: osd.1/node2"), "{said}");
    cluster.advance_time(SignedDuration::from_mins(30));
    assert_eq!(cluster.subjects(), Vec::<String>::new(), "no reminder");
    let screen = cluster.run(&["status"]).exits(0).stdout.clone();
    let why = "\n            acknowledged: disk ordered\n";
    assert!(screen.contains(why), "{screen}");
    let status = cluster.run(&["status", "--json"]).exits(0).json();
    assert_eq!(status["incidents"][0]["ack"]["why"], "disk ordered");

    two_down(&cluster);
    let (subject, text) = mail(&cluster);
    assert!(subject.contains("osd.2"), "{subject}");
    assert!(text.contains("\nAcknowledged:\n  "), "{text}");
    cluster.run(&["ack", "osds"]).exits(0);
    one_down(&cluster);
    cluster.calms_down();
    assert_eq!(cluster.subjects(), Vec::<String>::new());
    two_down(&cluster);
    assert_eq!(
        cluster.subjects(),
        Vec::<String>::new(),
        "known, though it was up meanwhile"
    );

    let undone = cluster.run(&["ack", "--undo", "osds", "--json"]);
    let incident = &undone.exits(0).json()["incidents"][0];
    assert_eq!(incident["ack"], Value::Null);
    cluster.advance_time(SignedDuration::from_mins(30));
    let subjects = cluster.subjects();
    assert!(subjects[0].contains("osd.2"), "{subjects:?}");
    let id = incident["id"].as_str().unwrap();
    cluster.run(&["ack", id]).exits(0);
    cluster.ceph.healthy();
    cluster.calms_down();
    // osd.2 has come back once.
    cluster.advance_time(SignedDuration::from_hours(1));
    assert_eq!(cluster.subjects(), [UP]);
    cluster.advance_time(SignedDuration::from_hours(3));
    one_down(&cluster);
    assert_eq!(
        cluster.subjects(),
        [DOWN],
        "the next incident is another one"
    );
}

#[test]
fn unknown_silence_or_incident_cannot_be_ended_or_acknowledged() {
    let cluster = Cluster::new();
    one_down(&cluster);
    cluster.pass(0);
    silence(&cluster, &["--osd", "3", "--for", "1h"]);
    let before = cluster.all_state();
    let end = cluster.run(&["silence", "end", "1", "7"]);
    end.exits(1).logs(&[
        "nothing was ended",
        "no silence 7",
        "petanotify silence list",
    ]);
    assert_eq!(end.stdout, "");
    cluster
        .run(&["ack", "osds", "nodes"])
        .exits(1)
        .logs(&[
            "nothing was acknowledged",
            "\"nodes\" matches no open incident",
        ])
        .logs(&["open: osds"]);
    cluster.run(&["ack", "osd"]).exits(1);
    for wrong in [
        &["silence", "add"][..],
        &["silence", "add", "--osd", "1"],
        &["silence", "add", "--for", "31d"],
        &["silence", "add", "--for", "0s"],
        &["silence", "add", "--for", "90"],
        &["silence", "add", "--for", "1h", "--until", "14:00"],
        &["silence", "add", "--until", "2020-01-01 12:00"],
        &["silence", "add", "--until", "soon"],
        &["silence", "add", "--for", "1h", "--osd", "9-4"],
        &["silence", "add", "--for", "1h", "--check", "disks"],
        &[
            "silence", "add", "--for", "1h", "--check", "nodes", "--osd", "4",
        ],
        &[
            "silence", "add", "--for", "1h", "--check", "capacity", "--node", "node1",
        ],
        &["silence", "add", "--for", "1h", "--why", ""],
        &["silence", "add", "--for", "1h", "--why", "a\nb"],
        &["silence", "add", "--for", "1h", "--why", &"x".repeat(201)],
        &["silence", "add", "--for", "1h", "--node", ""],
        &["silence", "end"],
        &["silence", "end", "osd.1"],
        &["silence", "end", "1", "--all"],
        &["ack", "--undo", "--why", "x"],
    ] {
        let run = cluster.run(wrong);
        assert_eq!(run.code, Some(2), "{wrong:?}: {}", run.stderr);
        assert_eq!(run.stdout, "");
    }
    similar_asserts::assert_eq!(cluster.all_state(), before, "nothing was changed");
}

#[test]
fn silence_for_an_unknown_entity_causes_a_warning() {
    let cluster = Cluster::for_story();
    let add = |named: &[&str]| {
        let arguments = [&["silence", "add", "--for", "1h"], named].concat();
        let run = cluster.run(&arguments);
        assert!(run.exits(0).stdout.starts_with("silence "), "{run:?}");
        run
    };
    let nothing_known = add(&["--node", "nod3", "--osd", "99"]);
    assert_eq!(nothing_known.line_with(&["is called"]), None);
    cluster.pass(0);
    let run = add(&["--osd", "2-5", "--osd", "99"]);
    run.logs(&["warning", "the cluster has no osd.4-5, osd.99"]);
    assert_eq!(run.stderr.lines().count(), 1, "{}", run.stderr);
    for known in [["--node", "node5"], ["--osd", "0-3"]] {
        let said = add(&known).stderr;
        assert!(
            said.lines().all(|it| it.contains("cannot tell")),
            "{known:?}: {said}"
        );
    }
    assert_eq!(silences(&cluster).len(), 4);
}

#[test]
fn number_of_silences_is_limited() {
    let cluster = Cluster::for_story();
    for _ in 0..50 {
        silence(&cluster, &["--osd", "1", "--for", "1h"]);
    }
    let run = cluster.run(&["silence", "add", "--for", "1h"]);
    run.exits(2)
        .logs(&["50 silences last already", "petanotify silence end"]);
    assert_eq!(silences(&cluster).len(), 50);
    cluster.run(&["silence", "end", "7"]).exits(0);
    let said = silence(&cluster, &["--osd", "1", "--for", "1h"]);
    assert!(said.starts_with("silence 51: "), "{said}");
}

#[test]
fn change_that_cannot_be_saved_is_an_error() {
    let mut cluster = Cluster::new();
    cluster.as_nobody();
    chmod(cluster.state_folder(), 0o777);
    one_down(&cluster);
    cluster.pass(0);
    let before = cluster.state();
    chmod(cluster.state_folder(), 0o555);
    for command in [&["silence", "add", "--for", "1h"][..], &["ack"]] {
        let run = cluster.run(command);
        assert_eq!(run.exits(74).stdout, "");
        run.logs(&["cannot save the state"]);
    }
    chmod(cluster.state_folder(), 0o777);
    assert_eq!(cluster.state(), before);
}

#[test]
fn silence_that_cannot_be_saved_to_disk_is_kept_in_the_runtime_folder() {
    let mut cluster = Cluster::new();
    cluster.as_nobody();
    let run = cluster.folder().join("run");
    fs::create_dir(&run).unwrap();
    chmod(&run, 0o777);
    chmod(cluster.state_folder(), 0o777);
    cluster.env("RUNTIME_DIRECTORY", run.to_str().unwrap());
    cluster.pass(0);
    // This folder takes the place of the new file, so the state can be read but not written.
    let in_the_way = cluster.state_folder().join("state.json.new");
    fs::create_dir(&in_the_way).unwrap();
    cluster
        .run(&["silence", "add", "--osd", "1", "--for", "1h"])
        .exits(0)
        .logs(&["until the next start of this machine"]);
    one_down(&cluster);
    cluster.check().exits(74);
    fs::remove_dir(&in_the_way).unwrap();
    cluster.check().exits(0);
    assert!(cluster.relay.take_mails().is_empty());
    assert_eq!(cluster.state()["cluster"]["work"]["silences"][0]["id"], 1);
}

#[test]
fn silence_records_its_author() {
    let mut cluster = Cluster::new();
    for (variables, by) in [
        (&[][..], Value::Null),
        (&[("LOGNAME", "root")], json!("root")),
        (&[("SUDO_USER", "ann\u{202e}")], json!("ann?")),
    ] {
        for (name, value) in variables {
            cluster.env(name, value);
        }
        let added = cluster.run(&["silence", "add", "--for", "1h", "--json"]);
        assert_eq!(added.exits(0).json()["silence"]["by"], by);
    }
}

#[test]
fn flags_and_mutes_of_ceph_are_named_in_every_mail() {
    let cluster = Cluster::for_story();
    cluster.ceph.situation("18.2.7", "noout");
    let (subject, text) = mail(&cluster);
    assert_eq!(
        subject, DOWN,
        "a flag keeps nothing back unless that is set"
    );
    let maintenance = |body: &str| one_line(body.split_once("\nMaintenance:\n").unwrap().1);
    assert!(maintenance(&text).contains("noout since "), "{text}");
    two_down(&cluster);
    cluster
        .ceph
        .capacity(recorded("16.2.15/status.maintenance"));
    let flags = maintenance(&mail(&cluster).1);
    for flag in [
        "nodown",
        "norebalance",
        "2 single OSDs",
        "OSDMAP_FLAGS, OSD_DOWN",
    ] {
        assert!(flags.contains(flag), "no {flag} in {flags}");
    }
    let status = cluster.run(&["status", "--json"]).exits(0).json();
    assert_eq!(status["maintenance"]["flagged"], 2);
    assert_eq!(status["maintenance"]["flags"][0], "noout");
    assert!(status["maintenance"]["noout_since"].is_string());
    cluster.ceph.healthy();
    cluster.calms_down();
    let (_, recovery) = mail(&cluster);
    assert!(!recovery.contains("Maintenance"), "{recovery}");
}

#[test]
fn noout_delays_osd_alerts_as_configured() {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.osds.hold_while_noout", "\"4h\"");
    cluster.ceph.situation("18.2.7", "noout");
    assert_eq!(cluster.subjects(), Vec::<String>::new());
    let failed = include_str!("../../fixtures/consul/members.node5-failed.json");
    cluster.consul.recorded_members(failed);
    assert_eq!(
        cluster.subjects(),
        ["[prod] Today: node down: node5"],
        "nodes do not wait"
    );
    let check = cluster.run(&["check", "--json"]).exits(0).json();
    let summary = check["checks"][2]["summary"].as_str().unwrap();
    assert!(summary.contains("1 under maintenance"), "{summary}");
    cluster.advance_time(SignedDuration::from_mins(239));
    assert_eq!(cluster.subjects(), Vec::<String>::new());
    cluster.advance_time(SignedDuration::from_mins(1));
    let (subject, text) = mail(&cluster);
    assert!(
        subject.starts_with("[prod] Today: 1 OSD down on node2: osd.1"),
        "{subject}"
    );
    assert!(text.contains("noout since "), "{text}");

    // Now the flag is removed before the four hours are over.
    cluster.ceph.healthy();
    cluster.consul.five_nodes();
    cluster.calms_down();
    assert_eq!(cluster.pass(0).len(), 1);
    cluster.ceph.situation("18.2.7", "noout");
    assert_eq!(cluster.subjects(), Vec::<String>::new());
    one_down(&cluster);
    assert_eq!(
        cluster.subjects(),
        [format!("{DOWN}, not back after maintenance")]
    );
}

#[test]
fn noout_holds_nothing_back_if_no_check_reads_the_status() {
    let mut cluster = Cluster::new();
    cluster.set("checks.osds.hold_while_noout", "\"4h\"");
    cluster.set("checks.capacity.enabled", "false");
    cluster.set("checks.health.enabled", "false");
    cluster.ceph.situation("18.2.7", "noout");
    cluster.check().exits(0);
    let mails = cluster.relay.take_mails();
    assert_eq!(mails[0].subject(), DOWN);
    assert!(!mails[0].text().contains("Maintenance"));
    let calls = cluster.ceph.calls();
    let asked = calls.iter().filter(|call| call.contains("status")).count();
    assert_eq!(asked, 1, "only for the fsid");
}

#[test]
fn noout_is_detected_if_only_the_health_check_reads_the_status() {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.osds.hold_while_noout", "\"4h\"");
    cluster.set("checks.capacity.enabled", "false");
    cluster.set("checks.health.enabled", "true");
    cluster.ceph.situation("18.2.7", "noout");
    let check = cluster.run(&["check", "--json"]);
    assert_eq!(check.exits(0).stderr, "");
    let osds = &check.json()["checks"][1];
    let summary = osds["summary"].as_str().unwrap();
    assert!(summary.contains("1 under maintenance"), "{summary}");
    let status = cluster.run(&["status"]).exits(0).stdout.clone();
    assert!(status.contains("noout since "), "{status}");

    // While Ceph does not answer, the flag still counts as set, and the four hours go on.
    cluster.advance_time(SignedDuration::from_mins(238));
    cluster.ceph.set_behaviour(
        Query::Status,
        &Behaviour::Fail {
            stdout: Vec::new(),
            stderr: "timed out".to_owned(),
            exit: 1,
        },
    );
    cluster.check().exits(1).logs(&["health", "timed out"]);
    cluster.advance_time(SignedDuration::from_mins(1));
    cluster.ceph.situation("18.2.7", "noout");
    cluster.check().exits(0);
    assert_eq!(cluster.relay.take_mails().len(), 0);
    cluster.advance_time(SignedDuration::from_mins(1));
    let (subject, text) = mail(&cluster);
    assert_eq!(subject, DOWN);
    assert!(text.contains("noout since "), "{text}");
}

#[test]
fn queued_mail_is_held_while_its_problem_is_silenced() {
    let cluster = Cluster::for_story();
    cluster
        .ceph
        .osds(tree(&[("node2", &[(1, "down"), (3, "up")])]));
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.check().exits(1);
    cluster.relay.heal();
    silence(&cluster, &["--for", "1h"]);
    assert!(cluster.pass(0).is_empty());
    cluster.advance_time(SignedDuration::from_mins(61));
    let mails = cluster.pass(0);
    assert_eq!(mails.len(), 1);
    assert_eq!(mails[0].subject(), "[prod] 1 OSD down on node2: osd.1");
}

/// Lets a cluster of three monitors lose those that are not in `quorum`.
fn monitors(cluster: &Cluster, quorum: &[&str], change: impl Fn(Status) -> Status) {
    let mut status = Status::healthy().with("quorum_names", json!(quorum));
    if quorum.len() < 3 {
        let summary = format!("1/3 mons down, quorum {}", quorum.join(","));
        status = status.warning("MON_DOWN", &summary);
    }
    cluster.ceph.capacity(change(status).into());
}

#[test]
fn silence_of_a_node_covers_its_daemons_but_no_harm_to_clients() {
    let without_standby = |it: Status| {
        it.warning(
            "MDS_INSUFFICIENT_STANDBY",
            "insufficient standby MDS daemons available",
        )
    };
    let unreachable = |it: Status| {
        it.groups(&[("down", 32)]).warning(
            "PG_AVAILABILITY",
            "Reduced data availability: 32 pgs inactive",
        )
    };
    type Change<'a> = &'a dyn Fn(Status) -> Status;
    let cases: [(&[&str], Change<'_>, usize); 4] = [
        (&["node1", "node3"], &|it| it, 0),
        (&["node1", "node3"], &without_standby, 0),
        (&["node1", "node2"], &|it| it, 1),
        (&["node1", "node3"], &unreachable, 1),
    ];
    for (quorum, change, mails) in cases {
        let mut cluster = Cluster::for_story();
        cluster.set("checks.nodes.enabled", "false");
        monitors(&cluster, &["node1", "node2", "node3"], |it| it);
        cluster.check().exits(0);
        silence(&cluster, &["--node", "node2", "--for", "2h"]);
        one_down(&cluster);
        monitors(&cluster, quorum, change);
        let mut subjects = cluster.run_minutes(3);
        cluster.advance_time(SignedDuration::from_mins(30));
        subjects.extend(cluster.run_minutes(1));
        assert_eq!(subjects.len(), mails, "{quorum:?}: {subjects:?}");
    }
}

#[test]
fn mistyped_node_is_refused_where_the_machines_are_known() {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.nodes.enabled", "false");
    let add = |more: &[&str]| cluster.run(&[&["silence", "add", "--for", "1h"], more].concat());
    cluster.check().exits(0);
    add(&["--node", "nod2"])
        .exits(1)
        .logs(&["no node is called nod2; the nearest is node2"]);
    assert_eq!(silences(&cluster), Vec::<Value>::new());
    add(&["--node", "NODE2.example.org"]).exits(0);
    add(&["--node", "node9", "--force"]).exits(0);
}

#[test]
fn reboot_script_silences_a_machine_that_is_not_known() {
    let cluster = Cluster::for_story();
    cluster.check().exits(0);
    for node in ["mds1", "node16"] {
        cluster
            .run(&["silence", "add", "--for", "1h", "--node", node])
            .exits(0)
            .logs(&["warning: no node is called", "silenced all the same"]);
        assert_eq!(silences(&cluster).len(), 1);
        // The second time is like the end of a reboot that outlasted its silence.
        for _ in 0..2 {
            cluster.run(&["silence", "end", "--node", node]).exits(0);
        }
    }
}

#[test]
fn commas_separate_nodes() {
    let cluster = Cluster::for_story();
    cluster.check().exits(0);
    silence(&cluster, &["--node", "node2, node3", "--for", "1h"]);
    assert_eq!(silences(&cluster)[0]["nodes"], json!(["node2", "node3"]));
    let add = |nodes| cluster.run(&["silence", "add", "--node", nodes, "--for", "1h"]);
    add("node1,nod2").exits(1).logs(&["the nearest is node2"]);
    let end = ["silence", "end", "--node", "node2,node3"];
    cluster.run(&end).exits(0);
    assert!(silences(&cluster).is_empty());
    let stop = |nodes: &[&str]| cluster.run(&[&["ok-to-stop"], nodes].concat()).stdout;
    assert_eq!(stop(&["node2,node3"]), stop(&["node2", "node3"]));
}

#[test]
fn silence_ends_for_one_node_and_goes_on_for_the_rest() {
    let cluster = Cluster::for_story();
    cluster.check().exits(0);
    silence(
        &cluster,
        &["--node", "node2", "--node", "node3", "--for", "1h"],
    );
    silence(&cluster, &["--check", "capacity", "--for", "2h"]);
    let end = |node| cluster.run(&["silence", "end", "--node", node]);
    let covered = || {
        silences(&cluster)
            .iter()
            .map(|it| it["covers"].clone())
            .collect::<Value>()
    };
    end("nod2").exits(1).logs(&["the nearest is node2"]);
    end("node2").exits(0);
    assert_eq!(covered(), json!(["node3 with its OSDs", "capacity"]));
    end("node2").prints("No silence names node2.\n");
    end("node3").exits(0);
    assert_eq!(covered(), json!(["capacity"]));
}

#[test]
fn machine_with_another_domain_in_consul_than_in_crush_is_one() {
    let hosts = ["node1", "node2", "node3", "node4"].map(|it| format!("{it}.example.org"));
    let hosts = hosts.each_ref().map(String::as_str);
    let nodes = hosts.map(|it| it.replace("example", "mgmt.example"));
    let show = |cluster: &Cluster, last: Member, down: &[u32]| {
        let members = nodes
            .iter()
            .zip([Member::Alive, Member::Alive, Member::Alive, last]);
        let members: Vec<_> = members.map(|(name, it)| (name.as_str(), it)).collect();
        cluster.consul.members(&members);
        cluster.ceph.osds(tree_of(&hosts, 1, down));
    };
    for is_silenced in [false, true] {
        let cluster = Cluster::with_consul(Consul::start());
        for name in &nodes {
            cluster
                .consul
                .put(&format!("PetaSAN/Nodes/{name}"), &json!({"name": name}));
        }
        show(&cluster, Member::Alive, &[]);
        assert!(cluster.pass(0).is_empty());
        if is_silenced {
            silence(&cluster, &["--node", hosts[3], "--for", "1h"]);
        }
        show(&cluster, Member::Failed, &[3]);
        let expected = Vec::from_iter(
            (!is_silenced).then_some("[prod] Today: node down: node4.mgmt.example.org"),
        );
        assert_eq!(cluster.run_minutes(5), expected);
    }
}

#[test]
fn silence_applies_to_all_recipients_and_ends_with_a_mail() {
    let mut story = Story::of(&["ops", "boss"]);
    story.silent = 1..9;
    let looks = [vec!["4", "4 7"], times(9, &["4!"])].concat();
    let told = story.play(1, &looks);
    assert_eq!(told, ["9 ops raised +4", "9 boss raised +4"]);
}

#[test]
fn silenced_problem_that_was_resolved_neither_lasts_nor_returns() {
    let mut story = Story::of(&["ops"]);
    let told = story.play(1, &["4 9", "9"]);
    assert_eq!(told, ["1 ops raised +4 +9"]);
    assert_eq!(
        story.play(3, &times(70, &["9"])),
        ["62 ops updated =9 -4"],
        "a part is back"
    );
    story.silent = 80..90;
    let looks = [vec!["4 9"], times(4, &["4"])].concat();
    assert_eq!(story.play(80, &looks), ["84 ops cleared -9"]);
    assert!(story.play(85, &times(100, &[""])).is_empty());
}
