//! Many passes at once.

use std::collections::BTreeSet;
use std::sync::mpsc;
use std::thread;

use crate::support::ceph::{Behaviour, Query, recorded};
use crate::support::cluster::{Cluster, Running};
use crate::support::consul::MEMBERS;
use crate::support::relay::{Fault, Mail, Stage};

const PASSES: usize = 50;

const RECIPIENTS: usize = 20;

/// Returns a cluster with a failed OSD, in which Ceph answers only after `ceph.release()`.
fn waiting_cluster() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.many_recipients(RECIPIENTS);
    let down = recorded("18.2.7/osd-tree.one-osd-down");
    cluster
        .ceph
        .set_behaviour(Query::OsdTree, &Behaviour::Wait(down));
    cluster
}

#[test]
fn concurrent_passes_send_nothing_twice() {
    let cluster = waiting_cluster();
    // The first one holds the lock until all the others have been started.
    let passes: Vec<Running> = (0..PASSES).map(|_| cluster.start(&["check"])).collect();
    cluster.ceph.release();
    let runs: Vec<_> = passes.into_iter().map(Running::wait).collect();

    let mails = cluster.relay.take_mails();
    let ids: BTreeSet<_> = mails.iter().map(Mail::duplicate_key).collect();
    let ended = |code| runs.iter().filter(|run| run.code == Some(code)).count();
    println!(
        "{PASSES} passes at once: {} ended with 0, {} with 75; {} mails to {RECIPIENTS} recipients, {} repeats",
        ended(0),
        ended(75),
        mails.len(),
        mails.len() - ids.len()
    );
    for run in &runs {
        assert!(matches!(run.code, Some(0 | 75)), "{run:?}");
    }
    assert!(ended(0) > 0);
    assert_eq!((mails.len(), ids.len()), (RECIPIENTS, RECIPIENTS));
    assert!(cluster.pass(0).is_empty(), "all is told");
    assert_eq!(cluster.state_names(), Cluster::STATE_NAMES);
}

#[test]
fn concurrent_passes_give_up_except_one() {
    let mut cluster = waiting_cluster();
    // This is longer than the other passes wait for the lock.
    cluster.set("ceph.timeout", "\"60s\"");
    let (ended, runs) = mpsc::channel();
    for _ in 0..PASSES {
        let pass = cluster.start(&["check"]);
        let ended = ended.clone();
        thread::spawn(move || ended.send(pass.wait()));
    }
    let others: Vec<_> = runs.iter().take(PASSES - 1).collect();
    assert!(cluster.relay.take_mails().is_empty());
    cluster.ceph.release();
    let one = runs.recv().unwrap();

    for run in &others {
        run.exits(75).logs(&["another run"]);
    }
    one.exits(0);
    let mails = cluster.relay.take_mails();
    let ids: BTreeSet<_> = mails.iter().map(Mail::duplicate_key).collect();
    println!(
        "{PASSES} passes at once, one of them slow: {} ended with 75; {} mails to {RECIPIENTS} recipients, {} repeats",
        others.len(),
        mails.len(),
        mails.len() - ids.len()
    );
    assert_eq!((mails.len(), ids.len()), (RECIPIENTS, RECIPIENTS));
}

#[test]
fn second_pass_waits_10_s_and_gives_up() {
    let mut cluster = Cluster::new();
    cluster.ceph.set_behaviour(
        Query::Status,
        &Behaviour::Wait(recorded("18.2.7/status.healthy")),
    );
    cluster.ceph.osds(recorded("18.2.7/osd-tree.one-osd-down"));
    // The first pass must outlast the second one.
    cluster.set("ceph.timeout", "\"40s\"");
    let first = cluster.start(&["check"]);
    cluster.consul.wait_for_request(MEMBERS);
    let begun = std::time::Instant::now();
    let second = cluster.start(&["check"]);
    let dry = cluster.start(&["check", "--dry-run"]);

    // Only passes wait for the lock. The dry run waits for Ceph, like the first pass.
    cluster.run(&["status"]).exits(0);
    cluster.run(&["queue", "list"]).exits(0);
    let second = second.wait();
    second.exits(75).logs(&["error", "10 s"]);
    assert!(begun.elapsed().as_secs_f64() > 9.0, "it waited");
    cluster.ceph.release();
    first.wait().exits(0);
    dry.wait().exits(0);
    assert_eq!(
        cluster.relay.take_mails().len(),
        1,
        "the first one did its work"
    );
}

#[test]
fn running_pass_blocks_flush_but_not_show_drop_or_test_mail() {
    let mut cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.check().exits(1);
    cluster.relay.heal();
    cluster.set("ceph.timeout", "\"60s\"");
    let id = cluster.queue()[0]["id"].as_str().unwrap().to_owned();
    let healthy = recorded("18.2.7/status.healthy");
    cluster
        .ceph
        .set_behaviour(Query::Status, &Behaviour::Wait(healthy));
    let pass = cluster.start(&["check"]);
    cluster.ceph.wait_for_waiting(Query::Status);
    let flush = cluster.start(&["queue", "flush"]);
    cluster.run(&["queue", "show", &id]).exits(0);
    cluster.run(&["test-mail"]).exits(0);
    assert_eq!(cluster.relay.take_mails().len(), 1);
    cluster.run(&["queue", "drop", &id]).exits(0);
    flush.wait().exits(75).logs(&["another run", "10 s"]);
    cluster.ceph.release();
    pass.wait().exits(0);
    assert!(cluster.relay.take_mails().is_empty());
}
