//! Commands that change something during a pass. They do not wait for it, and it does not undo
//! them.

use std::fs::File;

use fs2::FileExt;
use jiff::SignedDuration;
use serde_json::Value;

use crate::support::ceph::{Behaviour, Query, recorded, status_with};
use crate::support::cluster::{Cluster, Run, Running};
use crate::support::consul;
use crate::support::relay::{Fault, Stage};
use crate::support::waiting::wait_until;

/// Returns a cluster in which no timeout ends a pass that a test holds.
fn patient_cluster() -> Cluster {
    let mut cluster = Cluster::new();
    for key in ["ceph.timeout", "consul.timeout", "smtp.timeout"] {
        cluster.set(key, "\"1h\"");
    }
    cluster
}

/// Runs a command that must succeed while `pass` is still held.
#[track_caller]
fn during(pass: &mut Running, cluster: &Cluster, arguments: &[&str]) -> Run {
    let run = cluster.run(arguments);
    run.exits(0);
    assert!(pass.is_running(), "{arguments:?} waited for the pass");
    run
}

/// Starts a pass that waits for Ceph until `ceph.release()`.
fn pass_without_answer(cluster: &Cluster) -> Running {
    let down = recorded("18.2.7/osd-tree.one-osd-down");
    cluster
        .ceph
        .set_behaviour(Query::OsdTree, &Behaviour::Wait(down));
    let pass = cluster.start(&["check"]);
    cluster.ceph.wait_for_waiting(Query::OsdTree);
    pass
}

/// Starts a pass whose first mail has reached the server, which answers after `relay.heal()`.
fn pass_with_a_mail_on_its_way(cluster: &Cluster) -> Running {
    cluster.relay.take_mails();
    cluster.relay.fault(Stage::End, Fault::Hold);
    let pass = cluster.start(&["check"]);
    cluster.relay.wait_for(|_, mails| !mails.is_empty());
    pass
}

fn recipients(cluster: &Cluster) -> Vec<String> {
    cluster
        .relay
        .take_mails()
        .into_iter()
        .flat_map(|mail| mail.to)
        .collect()
}

fn silences(cluster: &Cluster) -> Vec<Value> {
    let list = cluster.run(&["silence", "list", "--json"]).exits(0).json();
    list["silences"].as_array().unwrap().clone()
}

fn two_people() -> Cluster {
    let mut cluster = patient_cluster();
    cluster.recipients(&["a@example.org", "b@example.org"]);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster
}

#[test]
fn silences_can_be_added_and_removed_while_ceph_hangs() {
    let cluster = patient_cluster();
    cluster
        .run(&["silence", "add", "--osd", "2", "--for", "1h"])
        .exits(0);
    let mut pass = pass_without_answer(&cluster);
    during(
        &mut pass,
        &cluster,
        &["silence", "add", "--osd", "1", "--for", "1h"],
    );
    during(&mut pass, &cluster, &["silence", "end", "1"]);
    cluster.ceph.release();
    pass.wait().exits(0);
    assert_eq!(recipients(&cluster), [""; 0], "osd.1 is silenced");
    let left = silences(&cluster);
    assert_eq!(left.len(), 1, "{left:?}");
    assert_eq!(left[0]["covers"], "osd.1");
    assert!(cluster.pass(0).is_empty());
    cluster.run(&["silence", "end", "--all"]).exits(0);
    assert_eq!(cluster.pass(0).len(), 1);
}

#[test]
fn new_silence_holds_back_unsent_mails() {
    let cluster = two_people();
    let mut pass = pass_with_a_mail_on_its_way(&cluster);
    during(
        &mut pass,
        &cluster,
        &["silence", "add", "--node", "node2", "--for", "1h"],
    );
    cluster.relay.heal();
    pass.wait().exits(0).logs(&["was not sent", "silenced"]);
    assert_eq!(recipients(&cluster).len(), 1);
    assert_eq!(silences(&cluster).len(), 1);
    assert!(cluster.pass(0).is_empty());
}

#[test]
fn dropped_mail_is_not_sent() {
    let cluster = two_people();
    let mut pass = pass_with_a_mail_on_its_way(&cluster);
    let on_its_way = cluster.relay.seen()[0].to.clone();
    let id = cluster
        .queue()
        .into_iter()
        .find(|mail| mail["to"] != on_its_way[0])
        .unwrap()["id"]
        .as_str()
        .unwrap()
        .to_owned();
    let run = during(&mut pass, &cluster, &["queue", "drop", &id]);
    assert!(run.stdout.starts_with("dropped "), "{}", run.stdout);
    run.logs(&["a run is at work"]);
    cluster.relay.heal();
    pass.wait().exits(0);
    assert_eq!(recipients(&cluster), on_its_way);
    assert!(cluster.queue().is_empty());
    assert!(cluster.pass(0).is_empty(), "it does not come back");
}

#[test]
fn mail_dropped_during_flush_is_not_reported_as_sent() {
    let cluster = two_people();
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.check().exits(1);
    cluster.relay.heal();
    cluster.relay.fault(Stage::End, Fault::Hold);
    let mut flush = cluster.start(&["queue", "flush"]);
    cluster.relay.wait_for(|_, mails| !mails.is_empty());
    during(&mut flush, &cluster, &["queue", "drop", "--all", "--yes"]);
    cluster.relay.heal();
    let said = flush.wait().exits(0).stdout.clone();
    let with = |word| said.lines().filter(|line| line.starts_with(word)).count();
    assert_eq!((with("sent "), with("not tried ")), (1, 1), "{said}");
    assert_eq!(recipients(&cluster).len(), 1);
}

#[test]
fn acknowledgement_during_a_pass_stops_further_mails() {
    let cluster = two_people();
    assert_eq!(cluster.pass(0).len(), 2);
    let two = recorded("18.2.7/osd-tree.two-osds-down");
    cluster
        .ceph
        .set_behaviour(Query::OsdTree, &Behaviour::Answer(two));
    let mut pass = pass_with_a_mail_on_its_way(&cluster);
    let run = during(
        &mut pass,
        &cluster,
        &["ack", "osds", "--why", "disks ordered"],
    );
    assert!(run.stdout.contains("2 of 4 OSDs down"), "{}", run.stdout);
    cluster.relay.heal();
    pass.wait().exits(0);
    assert_eq!(recipients(&cluster).len(), 1);
    assert!(cluster.pass(0).is_empty());
    let status = cluster.run(&["status", "--json"]).exits(0).json();
    assert_eq!(status["incidents"][0]["ack"]["why"], "disks ordered");
}

#[test]
fn acknowledgement_during_the_last_mail_does_not_fail_the_pass() {
    let mut cluster = patient_cluster();
    cluster.recipients(&[]);
    for name in ["a", "b", "c"] {
        cluster.recipient_with(&format!("{name}@example.org"), "repeat = \"15m\"");
    }
    let full = ("OSD_FULL", "HEALTH_ERR", "1 full osd(s)", false);
    cluster.ceph.capacity(status_with(&[full]));
    cluster.relay.fault_after(2, Stage::End, Fault::Hold);
    let mut pass = cluster.start(&["check"]);
    cluster.relay.wait_for(|_, mails| mails.len() == 3);
    during(&mut pass, &cluster, &["ack", "--by", "alice"]);
    cluster.relay.heal();
    pass.wait().exits(0);
    let mails = cluster.pass(0);
    assert!(!mails.is_empty());
    assert!(mails.iter().all(|it| it.text().contains("alice")));
}

/// An acknowledgement does not cover what the running pass finds.
#[test]
fn acknowledgement_does_not_cover_a_newer_problem() {
    for command in [&["ack"][..], &["queue", "drop", "--all", "--yes"]] {
        let cluster = two_people();
        assert_eq!(cluster.pass(0).len(), 2);
        cluster.ceph.healthy();
        cluster.calms_down();
        cluster.relay.fault(Stage::Greeting, Fault::Drop);
        cluster.check().exits(1);
        cluster.relay.heal();
        let mut pass = pass_without_answer(&cluster);
        during(&mut pass, &cluster, command);
        cluster.ceph.release();
        pass.wait().exits(0);
        let mut notified = recipients(&cluster);
        cluster.advance_time(SignedDuration::from_mins(10));
        cluster.check().exits(0);
        notified.extend(recipients(&cluster));
        assert_eq!(notified.len(), 2, "{command:?}");
    }
}

#[test]
fn concurrent_commands_lose_no_change() {
    let cluster = patient_cluster();
    let pass = pass_without_answer(&cluster);
    let add = ["silence", "add", "--osd", "3", "--for", "1h"];
    let running: Vec<Running> = (0..20).map(|_| cluster.start(&add)).collect();
    let runs: Vec<Run> = running.into_iter().map(Running::wait).collect();
    assert!(runs.iter().filter(|run| run.code == Some(0)).count() >= 3);
    for run in runs.iter().filter(|run| run.code != Some(0)) {
        // On a busy machine, the others may keep the lock for longer than a command waits.
        run.exits(75).logs(&["change.lock for more than 5 s"]);
        cluster.run(&add).exits(0);
    }
    cluster.ceph.release();
    pass.wait().exits(0);
    let mut ids: Vec<u64> = silences(&cluster)
        .iter()
        .map(|silence| silence["id"].as_u64().unwrap())
        .collect();
    ids.sort_unstable();
    assert_eq!(ids, (1..=20).collect::<Vec<_>>());
}

#[test]
fn commands_do_not_wait_for_consul() {
    let cluster = patient_cluster();
    cluster.pass(0);
    cluster.consul.fault_everywhere(&consul::Fault::Hang);
    let before = cluster.consul.requests().len();
    let run = cluster.run(&["silence", "add", "--osd", "1", "--for", "1h"]);
    let (_, waited) = run.stderr.split_once("no answer within ").unwrap();
    let seconds: f64 = waited.split_once(" s").unwrap().0.parse().unwrap();
    // At most one request each for the leader, any server and the agent.
    assert!(cluster.consul.requests().len() <= before + 3);
    assert!(seconds <= 2.0, "{}", run.stderr);
    run.exits(0)
        .logs(&["nothing can be shared with other nodes"]);
    assert_eq!(silences(&cluster).len(), 1);
}

#[test]
fn saved_and_shared_change_succeeds_although_the_lock_is_taken() {
    let cluster = patient_cluster();
    cluster.pass(0);
    let lock = File::open(cluster.state_folder().join("state.json.change.lock")).unwrap();
    // Consul answers only after this process has taken over the lock from the command.
    let servers = cluster.consul.servers();
    let command = cluster.start(&[
        "silence", "add", "--osd", "1", "--for", "1h", "--why", "new disk",
    ]);
    wait_until("the change is saved", || {
        cluster.all_state().contains("new disk")
    });
    FileExt::lock_exclusive(&lock).unwrap();
    drop(servers);
    command.wait().exits(0);
    drop(lock);
    cluster.pass(0);
    assert_eq!(silences(&cluster).len(), 1);
}

#[test]
fn confirmed_change_survives_a_killed_pass() {
    let cluster = two_people();
    let mut pass = pass_with_a_mail_on_its_way(&cluster);
    during(&mut pass, &cluster, &["silence", "add", "--for", "1h"]);
    pass.kill();
    cluster.relay.heal();
    assert!(cluster.pass(0).is_empty());
    assert_eq!(silences(&cluster).len(), 1);
}
