//! `ok-to-stop`, and the warning of `silence add`.

use petanotify::facts::OsdId;
use petanotify::simulator::FailureCause;
use serde_json::json;

use super::risks::{answer_as, cluster_of, sound_cluster, three_hosts, with_scans};
use crate::support::ceph::{Behaviour, Query};
use crate::support::cluster::Cluster;
use crate::support::pauses::skip_pauses;

fn hurried_cluster() -> Cluster {
    let mut cluster = sound_cluster();
    skip_pauses(&mut cluster);
    cluster
}

#[test]
fn yes_shows_its_progress_on_standard_error() {
    let run = hurried_cluster().run(&["ok-to-stop", "osd.4", "--json"]);
    run.exits(0).logs(&["no obstacle so far; watching for"]);
    assert_eq!(run.json()["cautions"], json!([]));
}

#[test]
fn election_between_two_looks_spoils_the_yes() {
    let cluster = hurried_cluster();
    let mons = ["node1", "node2", "node3"].map(|name| json!({"name": name}));
    let [old, new] = [8, 10].map(|it| json!({"election_epoch": it, "monmap": {"mons": mons}}));
    let seen = cluster.folder().join("seen").display().to_string();
    let script =
        format!("if [ -e '{seen}' ]; then echo '{new}'; else : >'{seen}'; echo '{old}'; fi");
    cluster.ceph.further_script("quorum_status", &script);
    let answer = cluster
        .run(&["ok-to-stop", "node1"])
        .exits(1)
        .stdout
        .clone();
    assert!(answer.contains("have just held an election"), "{answer}");
}

#[test]
fn unknown_error_is_a_no_unless_it_is_ignored() {
    let mut cluster = hurried_cluster();
    let mut status = three_hosts().ask_ceph("status").unwrap();
    status["health"]["checks"]["NOVEL"] =
        json!({"severity": "HEALTH_ERR", "summary": {"message": "odd"}});
    let answer = Behaviour::Answer(status.to_string().into_bytes());
    cluster.ceph.set_behaviour(Query::Status, &answer);
    let refusal = cluster
        .run(&["ok-to-stop", "node1", "--json"])
        .exits(1)
        .json();
    assert_eq!(refusal["reasons"][0]["kind"], "cannot-tell");
    cluster.set("checks.health.ignore", r#"["NOVEL"]"#);
    cluster.run(&["ok-to-stop", "node1"]).exits(0).prints(
        "ok to stop node1: all copies and services that clients need will be left.\n\
         But the cluster is not well, and clients may notice that:\n  odd (NOVEL)\n",
    );
}

#[test]
fn node_may_stop_once_the_cluster_has_healed() {
    let mut ceph = three_hosts();
    ceph.has_noout = true;
    let healed = ceph.clone();
    ceph.stop_osd(OsdId(0), FailureCause::Silence);
    let mut cluster = cluster_of(&ceph);
    skip_pauses(&mut cluster);
    let refusal = cluster
        .run(&["ok-to-stop", "node2", "--json"])
        .exits(1)
        .json();
    assert_eq!(
        (&refusal["ok"], &refusal["waiting_may_help"]),
        (&json!(false), &json!(true))
    );
    assert_eq!(refusal["reasons"][0]["kind"], "pool-stops");

    // The first look gets the old map, and all later ones the new.
    answer_as(&cluster, &healed);
    let [old, new] = [&ceph, &healed].map(|it| it.ask_ceph("osd dump").unwrap());
    let seen = cluster.folder().join("seen").display().to_string();
    let script =
        format!("if [ -e '{seen}' ]; then echo '{new}'; else : >'{seen}'; echo '{old}'; fi");
    cluster.ceph.further_script("osd dump", &script);
    cluster
        .run(&["ok-to-stop", "node2", "--wait", "1m"])
        .exits(0)
        .logs(&["waiting (", "1 OSD down: osd.0"])
        .prints("ok to stop node2: the cluster has healed, and clients will go on.\n");
}

#[test]
fn waiting_ends_at_once_where_it_cannot_help() {
    let cluster = cluster_of(&with_scans());
    let run = cluster.run(&["ok-to-stop", "node1", "nod3", "--wait", "1h"]);
    assert_eq!(
        run.exits(1).stdout,
        "not ok to stop node1, nod3:\n  no node is called nod3; the nearest is node3\n  \
         the clients of pool scans would stop: 1 of 2 copies would be left, and min_size is 2\n\
         Waiting cannot help. For remedies: petanotify risks\n",
    );
}

#[test]
fn cluster_that_does_not_answer_is_never_a_yes() {
    let mut cluster = sound_cluster();
    cluster.unset("checks.nodes.enabled");
    cluster
        .consul
        .fault_everywhere(&crate::support::consul::Fault::Status(
            500,
            "broken".to_owned(),
        ));
    let run = cluster.run(&["ok-to-stop", "node1"]);
    assert!(
        run.exits(1).stdout.contains("cannot judge Consul"),
        "{}",
        run.stdout
    );
    cluster.ceph.fails(1, "timed out");
    assert!(
        cluster
            .run(&["ok-to-stop", "node1"])
            .exits(1)
            .stdout
            .contains("cannot tell: ")
    );
}

#[test]
fn silence_warns_of_a_node_that_may_not_stop() {
    let cluster = cluster_of(&with_scans());
    let silence = || cluster.run(&["silence", "add", "--node", "node2", "--for", "1h"]);
    silence()
        .exits(0)
        .logs(&["not ok to stop node2: the clients of pool scans would stop"]);
    answer_as(&cluster, &three_hosts());
    cluster.check().exits(0);
    assert_eq!(silence().exits(0).stderr, "");
    cluster.ceph.fails(1, "timed out");
    silence()
        .exits(0)
        .logs(&["not ok to stop node2: cannot tell"]);
}
