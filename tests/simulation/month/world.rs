//! The cluster of the month: 20 hosts with 12 OSDs each, in 2 rooms of 2 racks. It is played by the
//! simulator of `petanotify demo`, whose answers go through the real parsers.

use std::ops::RangeInclusive;

use jiff::{SignedDuration, Timestamp};
use petanotify::clients::ceph::answer::{parse_health, parse_osd_tree, parse_status};
use petanotify::clients::consul::{NodeKeys, membership};
use petanotify::facts::{
    CheckError, CheckErrorKind, Domain, HealthCheck, HealthSeverity, Membership, NodeDownReason,
    OsdId, OsdTree, Presence,
};
use petanotify::monitor::Category;
use petanotify::monitor::evaluation::Observations;
use petanotify::simulator::{FailureCause, Machine, OUT_AFTER, Osd, SimulatedCluster};

use crate::support::random::Random;

/// 2026-11-01, 00:00 UTC.
pub(crate) const BEGIN: Timestamp = Timestamp::constant(1_793_491_200, 0);

const NODES_PREFIX: &str = "PetaSAN/Nodes/";

pub(crate) const NODES: usize = 20;
pub(crate) const NODES_IN_RACK: usize = 5;
const RACKS_IN_ROOM: usize = 2;
pub(crate) const OSDS_OF_NODE: usize = 12;

/// The nodes with a Consul server and a monitor of Ceph.
pub(crate) const SERVERS: [usize; 3] = [0, 6, 12];

/// Returns the name of a node in Consul.
pub(crate) fn node_name(node: usize) -> String {
    match node {
        // One node has its full name.
        17 => "node18.storage.example.org".to_owned(),
        _ => format!("node{:02}", node + 1),
    }
}

/// Returns the name of a node in the CRUSH map.
fn host_name(node: usize) -> String {
    match node {
        13 => "NODE14".to_owned(),
        _ => format!("node{:02}", node + 1),
    }
}

/// Returns the node of an OSD, even if the CRUSH map does not know it.
pub(crate) fn node_of(osd: i64) -> usize {
    usize::try_from(osd).unwrap() / OSDS_OF_NODE
}

fn rack_name(node: usize) -> String {
    format!("rack{}", node / NODES_IN_RACK + 1)
}

/// Returns the nodes of a rack. Racks are numbered from 0 to 3.
pub(crate) fn rack(rack: usize) -> Vec<usize> {
    (rack * NODES_IN_RACK..(rack + 1) * NODES_IN_RACK).collect()
}

fn room_name(node: usize) -> String {
    format!("room{}", node / NODES_IN_RACK / RACKS_IN_ROOM + 1)
}

/// Returns all racks in the same room.
pub(crate) fn room(rack: usize) -> RangeInclusive<usize> {
    let first = rack / RACKS_IN_ROOM * RACKS_IN_ROOM;
    first..=first + RACKS_IN_ROOM - 1
}

pub(crate) fn osds_of(node: usize) -> Vec<i64> {
    let first = node * OSDS_OF_NODE;
    (first..first + OSDS_OF_NODE)
        .map(|id| i64::try_from(id).unwrap())
        .collect()
}

#[derive(Clone, Debug)]
pub(crate) enum Change {
    OsdDown(i64),
    /// Adds the OSD if it is new.
    OsdUp(i64),
    /// `ceph osd new`: the OSD has not started yet.
    OsdRegistered(i64),
    /// `ceph osd destroy`: the id is kept for a new disk.
    OsdDestroyed(i64),
    /// `ceph osd purge`
    OsdPurged(i64),
    /// `ceph osd crush rm`: the OSD has no host.
    OsdStray(i64),
    Node(usize, Presence),
    Leader(bool),
    Ceph(Answer),
    Manager(bool),
    /// Changes whether the manager knows the usage of the storage.
    Figures(bool),
    Fill(Fill),
    NoOut(bool),
    Mail(bool),
    Running(bool),
    /// Sets the clock of petanotify's node this many seconds ahead.
    Clock(i64),
    /// Begins the health check with this code, or ends it with `None`.
    Health(&'static str, Option<HealthSeverity>),
    /// Adds the monitor of this node to the quorum, or removes it.
    Monitor(usize, bool),
    Admin(Admin),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Admin {
    /// `petanotify silence add --node`, with a duration in seconds.
    Silence(usize, i64),
    /// `petanotify ack`
    Acknowledge(Category),
    /// `notify.remind_every`, in seconds.
    RemindEvery(Option<u64>),
    /// `checks.osds.hold_while_noout`, in seconds.
    HoldWhileNoOut(Option<u64>),
    /// Turns quiet hours on or off.
    QuietHours(bool),
    /// Adds a recipient or removes it.
    Newcomer(bool),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    Given,
    TimedOut,
    Hung,
}

/// The usage of the storage in percent, which changes evenly from `start` to `end`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Fill {
    pub(crate) start: i64,
    pub(crate) end: i64,
    pub(crate) from: f64,
    pub(crate) to: f64,
    /// A random deviation of up to this much in each pass.
    pub(crate) noise: f64,
}

impl Fill {
    fn at(&self, second: i64, random: &mut Random) -> f64 {
        let length = (self.end - self.start).max(1) as f64;
        let part = ((second - self.start) as f64 / length).clamp(0.0, 1.0);
        let noise = self.noise * (2.0 * random.fraction() - 1.0);
        self.from + (self.to - self.from) * part + noise
    }
}

pub(crate) struct World {
    pub(crate) cluster: SimulatedCluster,
    leader: bool,
    ceph: Answer,
    fill: Fill,
    /// The parsed answers that stay the same until the next change, and when the last one was.
    settled: Option<(OsdTree, Membership)>,
    changed: Timestamp,
    pub(crate) mail: bool,
    pub(crate) running: bool,
    /// The second of the last start.
    pub(crate) booted: i64,
    pub(crate) clock: i64,
}

pub(crate) struct View {
    pub(crate) observed: Observations,
    pub(crate) leader: bool,
}

fn machine(node: usize) -> Machine {
    let domain = |(kind, name): (&str, String)| Domain {
        kind: kind.to_owned(),
        name,
    };
    let domains = [("rack", rack_name(node)), ("room", room_name(node))];
    Machine {
        host: host_name(node),
        domains: domains.map(domain).into(),
        is_server: SERVERS.contains(&node),
        ..Machine::named(&node_name(node))
    }
}

impl World {
    pub(crate) fn new() -> Self {
        World {
            cluster: SimulatedCluster::new((0..NODES).map(machine).collect(), OSDS_OF_NODE, BEGIN),
            leader: true,
            ceph: Answer::Given,
            fill: Fill {
                start: 0,
                end: 1,
                from: 50.0,
                to: 50.0,
                noise: 0.05,
            },
            settled: None,
            changed: BEGIN,
            mail: true,
            running: true,
            booted: 0,
            clock: 0,
        }
    }

    pub(crate) fn change(&mut self, at: i64, change: &Change) {
        let cluster = &mut self.cluster;
        cluster.now = BEGIN + SignedDuration::from_secs(at);
        (self.settled, self.changed) = (None, cluster.now);
        match *change {
            Change::OsdDown(id) => cluster.stop_osd(OsdId(id), FailureCause::Silence),
            Change::OsdUp(id) => _ = cluster.osds.insert(OsdId(id), Osd::on(node_of(id))),
            Change::OsdRegistered(id) => {
                cluster.osds.insert(OsdId(id), Osd::on(node_of(id)));
                cluster.stop_osd(OsdId(id), FailureCause::Silence);
            }
            Change::OsdDestroyed(id) => {
                let osd = cluster.osds.entry(OsdId(id));
                osd.and_modify(|it| it.is_destroyed = true);
            }
            Change::OsdPurged(id) => _ = cluster.osds.remove(&OsdId(id)),
            Change::OsdStray(id) => {
                let osd = cluster.osds.entry(OsdId(id));
                osd.and_modify(|it| it.machine = None);
            }
            Change::Node(node, presence) => cluster.machines[node].presence = presence,
            Change::Leader(leader) => self.leader = leader,
            Change::Ceph(answer) => self.ceph = answer,
            Change::Manager(active) => cluster.has_manager = active,
            Change::Figures(known) => cluster.knows_usage = known,
            Change::Fill(fill) => self.fill = fill,
            Change::NoOut(set) => cluster.has_noout = set,
            Change::Mail(takes) => self.mail = takes,
            Change::Running(running) => (self.running, self.booted) = (running, at),
            Change::Clock(ahead) => self.clock = ahead,
            Change::Health(code, Some(severity)) => {
                let summary = format!("{code} in words");
                let check = HealthCheck { severity, summary };
                cluster.health_checks.insert(code.to_owned(), check);
            }
            Change::Health(code, None) => _ = cluster.health_checks.remove(code),
            Change::Monitor(node, is_in) => cluster.machines[node].has_monitor_failed = !is_in,
            Change::Admin(_) => {}
        }
    }

    /// Returns whether nothing is left of any scenario.
    pub(crate) fn is_well(&self) -> bool {
        let cluster = &self.cluster;
        let works = |it: &Machine| it.presence == Presence::Alive && !it.has_monitor_failed;
        cluster.machines.iter().all(works)
            && cluster.osds.len() == NODES * OSDS_OF_NODE
            && cluster.osds.values().all(|osd| osd.failure.is_none())
            && cluster.has_manager
            && cluster.knows_usage
            && !cluster.has_noout
            && cluster.health_checks.is_empty()
            && self.leader
            && self.ceph == Answer::Given
            && self.fill.to < 58.0
            && self.mail
            && self.running
            && self.clock == 0
    }

    pub(crate) fn view(&mut self, at: i64, random: &mut Random) -> View {
        self.cluster.now = BEGIN + SignedDuration::from_secs(at);
        self.cluster.used_percent = self.fill.at(at, random);
        let (tree, nodes) = self.settled.clone().unwrap_or_else(|| {
            let tree = parse_osd_tree(&self.ask_ceph("osd tree")).unwrap();
            (tree, self.membership())
        });
        if self.settled.is_none() && self.cluster.now >= self.changed + OUT_AFTER {
            self.settled = Some((tree.clone(), nodes.clone()));
        }
        let answer = self.ask_ceph("status");
        let status = parse_status(&answer).unwrap();
        let ceph = match self.ceph {
            Answer::Given => Ok(()),
            Answer::TimedOut => Err(CheckError::new(
                CheckErrorKind::NoMonitor,
                "ceph: exit 1: timed out",
            )),
            Answer::Hung => Err(CheckError::from("ceph did not answer within 20 s")),
        };
        View {
            observed: Observations {
                capacity: Some(ceph.clone().map(|()| status.usage)),
                nodes: Some(Ok(nodes)),
                osds: Some(ceph.clone().map(|()| tree)),
                maintenance: ceph.clone().ok().map(|()| status.maintenance),
                health: Some(ceph.map(|()| parse_health(&answer).unwrap())),
                ..Observations::default()
            },
            leader: self.leader,
        }
    }

    pub(crate) fn ask_ceph(&self, command: &str) -> Vec<u8> {
        let answer = self.cluster.ask_ceph(command).unwrap();
        answer.to_string().into_bytes()
    }

    fn membership(&self) -> Membership {
        let ask = |path: &str| self.cluster.ask_consul(path).unwrap();
        let keys = NodeKeys {
            entries: serde_json::from_value(ask(&format!("/v1/kv/{NODES_PREFIX}"))).unwrap(),
            leaderless: !self.leader,
            ..NodeKeys::default()
        };
        let members = serde_json::from_value(ask("/v1/agent/members")).unwrap();
        membership(NODES_PREFIX, &keys, &members)
    }
}

/// After 72 h, Consul forgets a failed node.
pub(crate) const REAPED: Presence = Presence::Down(NodeDownReason::Missing);
