//! Two clusters that are watched from one machine, and a cluster that is installed anew.

use std::fs;

use jiff::SignedDuration;
use serde_json::json;

use super::sharing::nodes;
use crate::support::ceph::{Behaviour, Query, Status, tree_of};
use crate::support::cluster::{Cluster, Run};
use crate::support::consul::{self, Consul};
use crate::support::relay::{Fault, Mail, Stage};

fn answer_as(cluster: &Cluster, fsid: &str, down: &[u32]) {
    cluster
        .ceph
        .capacity(Status::healthy().with("fsid", json!(fsid)).into());
    cluster
        .ceph
        .osds(tree_of(&["node1", "node2", "node3"], 2, down));
}

fn subjects(cluster: &Cluster) -> Vec<String> {
    cluster
        .relay
        .take_mails()
        .iter()
        .map(Mail::subject)
        .collect()
}

#[test]
fn second_configuration_gets_a_state_of_its_own() {
    let mut cluster = Cluster::new();
    // Even if no check needs the status, which has the fsid.
    cluster.set("checks.capacity.enabled", "false");
    cluster.set("checks.health.enabled", "false");
    let text = fs::read_to_string(cluster.config_file()).unwrap();
    let staging = cluster.file(
        "staging.toml",
        &text.replace("\"prod\"", "\"staging\""),
        0o600,
    );
    let configs = [cluster.config_file(), staging].map(|it| it.display().to_string());
    let state = cluster.state_file().display().to_string();
    cluster.without_flags();
    let run = |config: usize, command| {
        cluster.run(&["--config", &configs[config], "--state", &state, command])
    };
    for round in 0..3 {
        answer_as(&cluster, "first", &[1]);
        run(0, "check").exits(0);
        answer_as(&cluster, "second", &[4]);
        let second = run(1, "check");
        let warning = second
            .exits(0)
            .line_with(&["is the state of another cluster"]);
        assert_eq!(warning.is_some(), round == 0);
    }
    assert_eq!(
        subjects(&cluster),
        [
            "[prod] 1 OSD down on node1: osd.1",
            "[staging] 1 OSD down on node3: osd.4"
        ]
    );
    for (config, headline) in [
        (0, "prod: 1 OSD down on node1"),
        (1, "staging: 1 OSD down on node3"),
    ] {
        assert!(run(config, "status").stdout.contains(headline));
    }
}

#[test]
fn problems_of_a_replaced_cluster_are_neither_lost_nor_solved() {
    let cluster = Cluster::new();
    answer_as(&cluster, "old", &[]);
    cluster.check().exits(0);
    answer_as(&cluster, "old", &[1]);
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.check().exits(1);
    answer_as(&cluster, "new", &[]);
    cluster.check().logs(&["fsid new", "changes nothing"]);
    cluster.check().logs(&["fsid has changed from old to new"]);
    cluster.relay.heal();
    let mail = cluster.only_mail_within(10);
    assert!(
        mail.contains("osd.1") && mail.contains("a new cluster has replaced"),
        "{mail}"
    );
    assert!(!mail.contains("up again"), "{mail}");
    answer_as(&cluster, "new", &[1]);
    assert_eq!(
        cluster.run_minutes(1),
        ["[prod] 1 OSD down on node1: osd.1"]
    );
}

#[test]
fn clusters_that_take_turns_under_one_configuration_are_kept_apart() {
    let cluster = Cluster::new();
    for (fsid, down) in [("first", &[][..]), ("second", &[]), ("first", &[1])] {
        answer_as(&cluster, fsid, down);
        cluster.check().exits(0);
    }
    for (fsid, down) in [("second", &[][..]), ("first", &[1])].repeat(3) {
        answer_as(&cluster, fsid, down);
        cluster.check().exits(0);
    }
    assert_eq!(subjects(&cluster), ["[prod] 1 OSD down on node1: osd.1"]);
    // The second was a mistake in the configuration, which somebody has corrected.
    cluster.run_minutes(5);
    assert!(cluster.run(&["status"]).stdout.contains("prod: 1 OSD down"));
}

#[test]
fn one_answer_of_another_cluster_changes_nothing() {
    let cluster = Cluster::new();
    answer_as(&cluster, "ours", &[1]);
    assert_eq!(cluster.subjects().len(), 1);
    let before = cluster.state();
    answer_as(&cluster, "theirs", &[4]);
    let dry_run = cluster.run(&["check", "--dry-run"]);
    assert!(dry_run.stdout.contains("osd.4"), "{}", dry_run.stdout);
    assert_eq!(cluster.subjects(), [""; 0]);
    for part in ["cluster", "notified", "queue", "history", "last_pass"] {
        assert_eq!(cluster.state()[part], before[part], "{part}");
    }
    answer_as(&cluster, "ours", &[1]);
    assert_eq!(cluster.run_minutes(5), [""; 0]);
}

#[test]
fn new_cluster_inherits_no_silence() {
    let cluster = Cluster::new();
    answer_as(&cluster, "old", &[]);
    cluster.check().exits(0);
    let silence = ["silence", "add", "--for", "2d", "--osd", "1"];
    cluster.run(&silence).exits(0);
    answer_as(&cluster, "new", &[1]);
    assert_eq!(cluster.run_minutes(2), [DOWN]);
}

const DOWN: &str = "[prod] 1 OSD down on node1: osd.1";

/// Runs a pass with a copy of the configuration, in which the cluster is called like that file.
fn check_as(cluster: &Cluster, name: &str) -> Run {
    let text = fs::read_to_string(cluster.config_file()).unwrap();
    let text = text.replace("\"prod\"", &format!("{name:?}"));
    let config = cluster.file(&format!("{name}.toml"), &text, 0o600);
    let [config, state] = [config, cluster.state_file()].map(|it| it.display().to_string());
    cluster.run(&["--config", &config, "--state", &state, "check"])
}

fn fall_silent(cluster: &Cluster) {
    let refusal = Behaviour::Fail {
        stdout: Vec::new(),
        stderr: "[errno 13] RADOS permission denied".to_owned(),
        exit: 1,
    };
    for query in [Query::Status, Query::OsdTree] {
        cluster.ceph.set_behaviour(query, &refusal);
    }
}

fn separate_states(cluster: &Cluster) -> Vec<String> {
    let mut names = cluster.state_names();
    names.retain(|it| it.starts_with("state-") && it.ends_with(".json"));
    names
}

#[test]
fn new_configuration_keeps_the_state_while_ceph_is_silent() {
    for silent_passes in [1, 3] {
        let mut cluster = Cluster::new();
        answer_as(&cluster, "ours", &[1]);
        assert_eq!(cluster.subjects(), [DOWN]);
        cluster.without_flags();
        fall_silent(&cluster);
        for _ in 0..silent_passes {
            cluster.advance_time(SignedDuration::from_mins(1));
            check_as(&cluster, "main")
                .exits(1)
                .logs(&["permission denied"]);
        }
        answer_as(&cluster, "ours", &[]);
        for _ in 0..2 {
            check_as(&cluster, "main").exits(0);
            cluster.advance_time(SignedDuration::from_mins(4));
        }
        assert_eq!(subjects(&cluster), ["[main] all OSDs are up again"]);
        assert_eq!(separate_states(&cluster), [""; 0]);
    }
}

#[test]
fn second_cluster_that_does_not_answer_leaves_the_state_of_the_first_alone() {
    let mut cluster = Cluster::new();
    cluster.without_flags();
    let config = cluster.folder().join("staging.toml").display().to_string();
    let state = cluster.state_file().display().to_string();
    let run = |arguments: &[&str]| {
        cluster.run(&[&["--config", &config, "--state", &state], arguments].concat())
    };
    for round in 0..2 {
        answer_as(&cluster, "first", &[1]);
        check_as(&cluster, "prod").exits(0);
        fall_silent(&cluster);
        check_as(&cluster, "staging")
            .exits(1)
            .logs(&["set state.file"]);
        check_as(&cluster, "staging").exits(1);
        assert_eq!(cluster.state()["name"], "prod");
        run(&["status", "--nagios"]).exits([3, 1][round]);
        run(&["silence", "add", "--for", "1h"]).exits([74, 0][round]);
        assert_eq!(separate_states(&cluster).len(), round);
    }
    assert_eq!(cluster.state()["cluster"]["work"]["silences"], json!(null));
    assert_eq!(subjects(&cluster), [DOWN]);
}

#[test]
fn nodes_share_again_after_a_trial_has_taken_the_state() {
    let mut all: [Cluster; 3] = nodes();
    all.iter_mut().for_each(Cluster::without_flags);
    answer_as(&all[0], "other", &[]);
    check_as(&all[0], "trial").exits(0);
    for down in [&[][..], &[], &[1], &[1]] {
        for node in &all {
            answer_as(node, "ours", down);
            check_as(node, "prod").exits(0);
        }
    }
    assert_eq!(all.iter().flat_map(subjects).collect::<Vec<_>>(), [DOWN]);
    assert_eq!(all.iter().flat_map(separate_states).count(), 0);
}

#[test]
fn separate_state_of_the_same_cluster_is_merged() {
    let mut cluster = Cluster::new();
    answer_as(&cluster, "ours", &[1]);
    assert_eq!(cluster.subjects(), [DOWN]);
    let silence = ["silence", "add", "--for", "7d", "--osd", "5"];
    cluster.run(&silence).exits(0);
    cluster.advance_time(SignedDuration::from_hours(48));
    cluster.without_flags();
    answer_as(&cluster, "mistaken", &[1, 2]);
    check_as(&cluster, "main").exits(0);
    assert_eq!(subjects(&cluster).len(), 1);
    let [config, state] = [cluster.folder().join("main.toml"), cluster.state_file()]
        .map(|it| it.display().to_string());
    let status = || cluster.run(&["--config", &config, "--state", &state, "status"]);
    assert!(status().stdout.contains("this node does not share"));
    let separate = cluster.state_folder().join(&separate_states(&cluster)[0]);
    let text = fs::read_to_string(&separate).unwrap();
    fs::write(separate, text.replace("mistaken", "ours")).unwrap();

    answer_as(&cluster, "ours", &[1, 2, 5]);
    check_as(&cluster, "main")
        .exits(0)
        .logs(&["is merged into"]);
    assert_eq!(
        subjects(&cluster),
        [""; 0],
        "osd.2 is known, osd.5 silenced"
    );
    assert_eq!(separate_states(&cluster), [""; 0]);
    assert!(!status().stdout.contains("does not share"));
}

#[test]
fn second_cluster_sends_no_heartbeat_for_the_first() {
    let mut cluster = Cluster::new();
    let switch = Consul::start();
    switch.fault_everywhere(&consul::Fault::Status(200, "OK".to_owned()));
    let url = format!("http://{}/first", switch.address());
    cluster.file("heartbeat-url", &url, 0o600);
    let [folder, states] =
        [cluster.folder(), &cluster.state_folder()].map(|it| it.display().to_string());
    cluster.env("CREDENTIALS_DIRECTORY", &folder);
    cluster.env("CONFIGURATION_DIRECTORY", &folder);
    cluster.env("STATE_DIRECTORY", &states);
    cluster.without_flags();
    answer_as(&cluster, "first", &[]);
    cluster.check().exits(0);
    assert_eq!(switch.requests().len(), 1);
    // The service's only cluster may have its configuration anywhere.
    check_as(&cluster, "moved").exits(0);
    assert_eq!(switch.requests().len(), 2);
    answer_as(&cluster, "second", &[]);
    check_as(&cluster, "staging").exits(0);
    cluster.set("state.file", "\"staging.json\"");
    check_as(&cluster, "staging").exits(0);
    assert_eq!(switch.requests().len(), 2);
}

#[test]
fn pause_in_the_checks_of_the_first_cluster_does_not_cost_its_state() {
    let mut cluster = Cluster::new();
    answer_as(&cluster, "first", &[1]);
    cluster.check().exits(0);
    cluster.advance_time(SignedDuration::from_hours(24));
    cluster.check().exits(0);
    cluster.advance_time(SignedDuration::from_hours(1));
    cluster.without_flags();
    answer_as(&cluster, "second", &[]);
    for _ in 0..3 {
        check_as(&cluster, "staging").exits(0);
    }
    assert_eq!(cluster.state()["identity"]["fsid"], "first");
    assert_eq!(subjects(&cluster), [DOWN]);
}

#[test]
fn cluster_that_replaces_a_trial_inherits_no_silence() {
    let mut cluster = Cluster::new();
    answer_as(&cluster, "trial", &[]);
    cluster.check().exits(0);
    let silence = ["silence", "add", "--for", "2d", "--osd", "1"];
    cluster.run(&silence).exits(0);
    cluster.without_flags();
    for down in [&[][..], &[], &[1]] {
        answer_as(&cluster, "ours", down);
        check_as(&cluster, "prod").exits(0);
    }
    assert_eq!(cluster.state()["identity"]["fsid"], "ours");
    assert_eq!(subjects(&cluster), [DOWN]);
}

#[test]
fn silence_of_ceph_does_not_prove_that_two_clusters_exist() {
    let cluster = Cluster::new();
    for fsid in ["old", "new", "", "new", "new"] {
        match fsid {
            "" => fall_silent(&cluster),
            _ => answer_as(&cluster, fsid, &[]),
        }
        cluster.check();
    }
    assert_eq!(cluster.state()["identity"]["fsid"], "new");
    assert_eq!(separate_states(&cluster), [""; 0]);
}

#[test]
fn new_configuration_that_first_reaches_another_cluster_returns_at_once() {
    let mut cluster = Cluster::new();
    answer_as(&cluster, "ours", &[]);
    cluster.check().exits(0);
    cluster.run_minutes(1);
    cluster.without_flags();
    for (fsid, down) in [("theirs", &[][..]), ("ours", &[1])] {
        answer_as(&cluster, fsid, down);
        check_as(&cluster, "prod").exits(0);
    }
    assert_eq!(subjects(&cluster), [DOWN]);
    assert_eq!(separate_states(&cluster), [""; 0]);
}

#[test]
fn clusters_that_take_turns_at_any_interval_are_both_checked() {
    // The minutes from the check of the first cluster to that of the second, and back.
    for (there, back) in [(4, 1), (1, 4), (59, 1), (720, 720)] {
        let cluster = Cluster::new();
        for _ in 0..2 {
            for (fsid, down, pause) in [("first", &[][..], there), ("second", &[1], back)] {
                answer_as(&cluster, fsid, down);
                cluster.check().exits(0);
                cluster.advance_time(SignedDuration::from_mins(pause));
            }
        }
        assert_eq!(subjects(&cluster), [DOWN], "{there}, {back}");
        assert_eq!(cluster.state()["identity"]["fsid"], "first");
    }
}
