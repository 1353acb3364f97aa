//! Plays a shorter story with the built program and the stand-ins. It must send the same mails as
//! the simulation.

use std::collections::BTreeSet;

use jiff::SignedDuration;
use serde_json::json;

use super::product::{Product, RECIPIENTS};
use super::story::{MINUTE, Scenario, Story};
use super::whole::clock;
use super::world::{NODES, View, World, node_name};
use crate::support::cluster::Cluster;
use crate::support::consul::Consul;
use crate::support::random::Random;
use crate::support::relay::{Fault, Stage};

/// The number of passes after each change, one a minute. The longest delay is that of a check that
/// does not work, with five minutes.
const PASSES_AFTER_CHANGE: i64 = 7;

/// The scenarios and their length in hours.
const STORY: [(Scenario, i64); 7] = [
    (Scenario::DiskDies, 24),
    (Scenario::HostReboots, 12),
    (Scenario::RackLosesPower, 24),
    (Scenario::NoConsulLeader, 12),
    (Scenario::HostDiesUnseen, 12),
    (Scenario::MailServerOut, 24),
    (Scenario::OsdReplaced, 24),
];

/// The time of the pass, the recipient and the subject.
type Told = (i64, String, String);

/// Returns the minutes of all passes.
fn minutes(story: &Story) -> BTreeSet<i64> {
    let after = |at: i64| {
        let first = at.div_euclid(MINUTE);
        first..=first + PASSES_AFTER_CHANGE
    };
    story
        .changes
        .iter()
        .flat_map(|(at, _)| after(*at))
        .collect()
}

/// Plays the story, and calls `pass` with the second of each pass, the seconds since the last one,
/// and the cluster.
fn happen(story: &Story, seed: u64, mut pass: impl FnMut(i64, i64, &World, View)) {
    let mut random = Random::new(seed);
    let mut world = World::new();
    let mut changes = story.changes.iter().peekable();
    let mut last = 0;
    for minute in minutes(story) {
        let now = minute * MINUTE;
        while let Some((at, change)) = changes.next_if(|(at, _)| *at <= now) {
            world.change(*at, change);
        }
        let view = world.view(now, &mut random);
        pass(now, now - last, &world, view);
        last = now;
    }
}

fn simulated(story: &Story, seed: u64) -> Vec<Told> {
    let mut product = Product::new();
    let mut told = Vec::new();
    happen(story, seed, |now, _, world, view| {
        for mail in product.pass(clock(world, now), view.observed, world.mail) {
            told.push((now, mail.to, mail.subject));
        }
    });
    told
}

/// Makes the stand-ins show this world.
fn set(cluster: &Cluster, world: &World, view: &View) {
    match view.observed.capacity.as_ref().unwrap() {
        Ok(_) => {
            cluster.ceph.capacity(world.ask_ceph("status"));
            cluster.ceph.osds(world.ask_ceph("osd tree"));
        }
        Err(error) => cluster.ceph.fails(1, error.message()),
    }
    let members = world.cluster.ask_consul("/v1/agent/members").unwrap();
    cluster.consul.recorded_members(&members.to_string());
    cluster.consul.heal();
    if !view.leader {
        cluster.consul.lose_leader();
    }
    cluster.relay.heal();
    if !world.mail {
        let refuses = Fault::Reply("421 closed".to_owned());
        cluster.relay.fault(Stage::Greeting, refuses);
    }
}

fn by_the_program(story: &Story, seed: u64) -> Vec<Told> {
    let consul = Consul::start();
    for node in 0..NODES {
        let name = node_name(node);
        consul.put(&format!("PetaSAN/Nodes/{name}"), &json!({"name": name}));
    }
    let mut cluster = Cluster::with_consul(consul);
    cluster.recipients(&[]);
    for (address, checks) in RECIPIENTS {
        let names: Vec<&str> = checks.iter().map(|check| check.as_str()).collect();
        cluster.recipient_for(address, &json!(names).to_string());
    }
    let mut told = Vec::new();
    let mut first = true;
    happen(story, seed, |now, elapsed, world, view| {
        set(&cluster, world, &view);
        if !first {
            cluster.advance_time(SignedDuration::from_secs(elapsed));
        }
        first = false;
        cluster.relay.take_mails();
        let run = cluster.check();
        assert!(matches!(run.code, Some(0 | 1)), "{}", run.stderr);
        for mail in cluster.relay.take_mails() {
            let subject = mail.subject();
            told.extend(mail.to.iter().map(|to| (now, to.clone(), subject.clone())));
        }
    });
    told
}

#[test]
fn binary_sends_the_same_mails_as_the_simulation() {
    let seed = 20_261_101;
    let story = Story::of(&STORY, &mut Random::new(seed));
    let mut expected = simulated(&story, seed);
    let mut told = by_the_program(&story, seed);
    println!(
        "the built program: {} passes, {} mails, {} in the simulation",
        minutes(&story).len(),
        told.len(),
        expected.len()
    );
    expected.sort();
    told.sort();
    similar_asserts::assert_eq!(told, expected);
    assert!(!told.is_empty());
}
