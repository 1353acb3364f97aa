#![allow(clippy::unwrap_used)]

mod room;
mod sites;
mod stopping;

use jiff::Timestamp;

use super::risks::{Findings, sort_worst_first};
use super::stopping::StopVerdict;
use super::*;
use crate::config::Language;
use crate::facts::{
    Bucket, Choice, Gateway, GatewayKind, Iscsi, IscsiDisk, IscsiPath, MappedOsd, Membership,
    NodeDownReason, Part, Presence, Rank, Selection, Space, SurveyGap,
};
use crate::i18n::Catalog;
use crate::monitor::cluster::services::gateways;
use crate::report::stopping::describe;
use crate::wording::risks::RiskGroup;

const NOW: Timestamp = Timestamp::constant(1_800_000_000, 0);
const BY_HOST: i64 = 0;
const BY_OSD: i64 = 1;
const FIRST_ROOM: i64 = -100;

/// A healthy cluster, with monitors on the first three hosts and managers on the first two.
struct Built {
    survey: Survey,
    cluster: Cluster,
    /// The OSDs of node1, node2 and so on, numbered host by host.
    hosts: Vec<Vec<OsdId>>,
}

impl Built {
    fn new(osds_of_hosts: &[i64]) -> Self {
        let mut survey = Survey {
            groups: Some(Vec::new()),
            places: Some(BTreeMap::new()),
            ..Survey::default()
        };
        let bucket = |name: String, kind: &str, items| Bucket {
            name,
            kind: kind.to_owned(),
            items,
            weightless: Vec::new(),
        };
        let (mut hosts, mut next) = (Vec::new(), 0);
        for (number, osds) in (1..).zip(osds_of_hosts) {
            let ids: Vec<i64> = (next..next + osds).collect();
            next += osds;
            hosts.push(ids.iter().copied().map(OsdId).collect::<Vec<_>>());
            survey
                .crush_map
                .buckets
                .insert(-1 - number, bucket(format!("node{number}"), "host", ids));
        }
        let items = survey.crush_map.buckets.keys().copied().collect();
        survey
            .crush_map
            .buckets
            .insert(-1, bucket("default".to_owned(), "root", items));
        for (rule, kind) in [(BY_HOST, "host"), (BY_OSD, "osd")] {
            let choices = vec![Choice {
                number: 0,
                kind: kind.to_owned(),
            }];
            survey.crush_map.rules.insert(
                rule,
                vec![Selection {
                    root: -1,
                    choices,
                    ..Selection::default()
                }],
            );
        }
        let up = MappedOsd {
            is_up: true,
            is_in: true,
            ..MappedOsd::default()
        };
        survey.osd_map.osds = (0..next).map(|id| (OsdId(id), up)).collect();
        let mut built = Built {
            survey,
            cluster: Cluster::default(),
            hosts: hosts.clone(),
        };
        for (number, osds) in (1..).zip(hosts) {
            for id in osds {
                built.place(&id.to_string(), &format!("node{number}"));
            }
        }
        built.place("mgr.x", "node1");
        built.place("mgr.y", "node2");
        built.survey.managers = Some(["x", "y"].map(str::to_owned).into());
        built.monitors(&["node1", "node2", "node3"]).filled(10)
    }

    fn sound() -> Self {
        Built::new(&[2, 2, 2]).pool("vms", (3, 2), BY_HOST)
    }

    fn place(&mut self, daemon: &str, machine: &str) {
        let places = self.survey.places.as_mut().unwrap();
        places.insert(daemon.to_owned(), machine.to_owned());
    }

    fn with(mut self, change: impl FnOnce(&mut Survey)) -> Self {
        change(&mut self.survey);
        self
    }

    /// The monitors are called a, b, c and so on.
    fn monitors(mut self, machines: &[&str]) -> Self {
        let names = ('a'..).map(String::from).zip(machines);
        self.survey.health.quorum = names.clone().map(|(name, _)| name).collect();
        self.survey.monitors = Some(self.survey.health.quorum.clone());
        for (name, machine) in names {
            self.place(&format!("mon.{name}"), machine);
        }
        self
    }

    fn filled(mut self, percent: u64) -> Self {
        let space = Space {
            used: percent << 30,
            overhead: 0,
            total: 100 << 30,
        };
        let ids = self.survey.osd_map.osds.keys();
        self.survey.osd_space = Some(ids.map(|id| (*id, space)).collect());
        self
    }

    /// Each OSD is the first of one group.
    fn pool(mut self, name: &str, (size, min_size): (usize, usize), crush_rule: i64) -> Self {
        let pools = &mut self.survey.osd_map.pools;
        let pool = i64::try_from(pools.len()).unwrap();
        pools.insert(
            pool,
            Pool {
                name: name.to_owned(),
                size,
                min_size,
                crush_rule,
                ..Pool::default()
            },
        );
        let all = self.hosts.concat();
        for (first, id) in all.iter().enumerate() {
            let home = self.hosts.iter().position(|it| it.contains(id)).unwrap();
            let hosts = self
                .hosts
                .iter()
                .cycle()
                .skip(home)
                .take(size.min(self.hosts.len()));
            let acting = match crush_rule {
                BY_HOST => hosts.map(|it| it[first % it.len()]).collect(),
                _ => all.iter().cycle().skip(first).take(size).copied().collect(),
            };
            let state = "active+clean".to_owned();
            self.survey.groups.as_mut().unwrap().push(PlacementGroup {
                pool,
                state,
                acting,
                ..PlacementGroup::default()
            });
        }
        self
    }

    /// Puts the hosts, in turn, into rooms of these sizes, which are called room1, room2 and so on.
    fn rooms(self, sizes: &[usize]) -> Self {
        let mut hosts = (2..).map(|it: i64| -it);
        self.with(|it| {
            let ids: Vec<i64> = (0..).map(|n| FIRST_ROOM - n).take(sizes.len()).collect();
            for (number, (id, size)) in (1..).zip(ids.iter().zip(sizes)) {
                let room = Bucket {
                    name: format!("room{number}"),
                    kind: "room".to_owned(),
                    items: hosts.by_ref().take(*size).collect(),
                    weightless: Vec::new(),
                };
                it.crush_map.buckets.insert(*id, room);
            }
            it.crush_map.buckets.get_mut(&-1).unwrap().items = ids;
        })
    }

    /// Replaces the rule `BY_HOST`. Each part is the bucket that is taken, and the steps in it.
    fn rule(self, parts: &[(i64, &[(i64, &str)])]) -> Self {
        let choice = |(number, kind): &(i64, &str)| Choice {
            number: *number,
            kind: (*kind).to_owned(),
        };
        let selections = parts.iter().map(|(root, steps)| Selection {
            root: *root,
            choices: steps.iter().map(choice).collect(),
            ..Selection::default()
        });
        self.with(|it| _ = it.crush_map.rules.insert(BY_HOST, selections.collect()))
    }

    /// Puts the groups on these OSDs, in turn.
    fn acting(self, sets: &[&[i64]]) -> Self {
        self.with(|it| {
            for (group, set) in it.groups.iter_mut().flatten().zip(sets.iter().cycle()) {
                group.acting = set.iter().copied().map(OsdId).collect();
            }
        })
    }

    fn last_pool(self, change: impl FnOnce(&mut Pool)) -> Self {
        self.with(|it| change(it.osd_map.pools.values_mut().last().unwrap()))
    }

    fn coded(self, data_chunks: usize) -> Self {
        self.last_pool(|it| (it.is_erasure_coded, it.data_chunks) = (true, Some(data_chunks)))
    }

    /// The groups have not noticed it yet.
    fn osd_down(self, id: i64) -> Self {
        self.with(|it| it.osd_map.osds.get_mut(&OsdId(id)).unwrap().is_up = false)
    }

    fn groups_in(self, state: &str) -> Self {
        self.with(|it| {
            it.groups
                .iter_mut()
                .flatten()
                .for_each(|group| state.clone_into(&mut group.state))
        })
    }

    fn consul(self, servers: &[&str], dead: &[&str]) -> Self {
        let presence = |name: &&str| {
            let is_dead = dead
                .contains(name)
                .then_some(Presence::Down(NodeDownReason::Failed));
            ((*name).to_owned(), is_dead.unwrap_or(Presence::Alive))
        };
        let servers: BTreeMap<_, _> = servers.iter().map(presence).collect();
        let nodes = servers.clone();
        self.with(|it| {
            it.membership = Some(Membership {
                nodes,
                servers,
                ..Membership::default()
            })
        })
    }

    fn iscsi(self, paths: &[(&str, bool)]) -> Self {
        let path = |(node, is_served): &(&str, bool)| IscsiPath {
            node: Some((*node).to_owned()),
            is_served: *is_served,
        };
        let disk = IscsiDisk {
            paths: paths.iter().map(path).collect(),
            ..IscsiDisk::default()
        };
        let disks = [("00001".to_owned(), disk)].into();
        self.with(|it| {
            it.iscsi = Some(Iscsi {
                disks,
                ..Iscsi::default()
            })
        })
    }

    /// The check has seen all `expected` gateways.
    fn gateways(mut self, expected: &[&str], running: usize) -> Self {
        let on = |hosts: &[&str]| {
            let gateway = |host: &&str| Gateway {
                host: Some((*host).to_owned()),
                id: Some(format!("s3.{host}")),
                zone: None,
            };
            BTreeMap::from([(GatewayKind::Rgw, hosts.iter().map(gateway).collect())])
        };
        gateways::observe(&mut self.cluster.services.gateways, on(expected), NOW);
        self.with(|it| it.health.gateways = Some(on(&expected[..running])))
    }

    /// Each daemon has the name of its machine. A rank is a file system, a daemon and its follower.
    fn file_systems(self, ranks: &[(&str, &str, Option<&str>)], standbys: &[&str]) -> Self {
        let rank = |(name, daemon, follower): &(&str, &str, Option<&str>)| Rank {
            file_system: (*name).to_owned(),
            daemon: Some((*daemon).to_owned()),
            is_active: true,
            follower: follower.map(str::to_owned),
            standbys: standbys.iter().map(ToString::to_string).collect(),
        };
        self.with(|it| it.ranks = Some(ranks.iter().map(rank).collect()))
    }

    fn layout(&self) -> Layout<'_> {
        Layout::new(&self.survey, &self.cluster, &Hosts::default())
    }

    fn findings(&self) -> Findings {
        self.layout().risks(&BTreeMap::new())
    }

    fn ids(&self) -> Vec<String> {
        let findings = self.findings();
        let mut risks = Vec::from_iter(&findings.risks);
        sort_worst_first(&mut risks);
        risks.into_iter().map(risks::Risk::id).collect()
    }

    /// Returns the only group of risks and its remedy in English, and checks the other languages.
    #[track_caller]
    fn risk(&self) -> String {
        let findings = self.findings();
        let groups = RiskGroup::all(&Vec::from_iter(&findings.risks));
        assert_eq!(groups.len(), 1, "{:?}", findings.risks);
        let say = |language| {
            let catalog = Catalog::builtin(language);
            let remedy = groups[0].remedy(&catalog);
            assert!(!groups[0].topic(&catalog).is_empty());
            [
                vec![groups[0].describe(&catalog), remedy.text],
                remedy.commands,
            ]
            .concat()
            .join(" | ")
        };
        let english = say(Language::English);
        for language in [Language::German, Language::Chinese] {
            assert_ne!(say(language), english);
        }
        english
    }

    fn verdict(&self, nodes: &[&str]) -> StopVerdict {
        let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
        self.layout().may_stop(&nodes, |_| false, NOW)
    }

    /// Returns `yes`, or `never` or `wait` with the first reason.
    fn answer(&self, nodes: &[&str]) -> String {
        let verdict = self.verdict(nodes);
        let word = if verdict.lasting.is_empty() {
            "wait"
        } else {
            "never"
        };
        let first = verdict.obstacles().next();
        first.map_or("yes".to_owned(), |it| {
            format!(
                "{word}: {}",
                describe(it, &Catalog::builtin(Language::English))
            )
        })
    }
}

#[test]
fn three_hosts_with_three_copies_are_no_risk() {
    let sound = Built::sound().pool(".mgr", (1, 1), BY_OSD).filled(44);
    assert_eq!(sound.findings().risks, []);
    assert_eq!(sound.findings().unjudged, BTreeMap::new());
    for node in ["node1", "NODE2.example.org", "node3"] {
        assert_eq!(sound.answer(&[node]), "yes");
    }
}

#[test]
fn pools_that_need_every_host_are_named_with_their_remedy() {
    let three = || Built::new(&[2, 2, 2]);
    for (built, expected) in [
        (
            three().pool("scans", (2, 2), BY_HOST),
            "If any one host fails, the clients of pool scans stop: it has 2 copies and needs both. | \
             Keep three copies, if there is room for them: | ceph osd pool set scans size 3",
        ),
        (
            three()
                .pool("vms", (3, 3), BY_HOST)
                .pool("my pool", (3, 3), BY_HOST),
            "If any one host fails, the clients of pools my pool, vms stop: each has 3 copies and needs all. | \
             Set min_size to 2: | ceph osd pool set 'my pool' min_size 2 | ceph osd pool set vms min_size 2",
        ),
        (
            three().pool("vms", (3, 2), BY_OSD),
            "If any one host fails, the clients of pool vms stop: one host has 2 of 3 copies, and min_size is 2. | \
             Use a CRUSH rule that puts each copy on a different host. Ceph then moves data. | \
             ceph osd crush rule create-replicated default-host default host | ceph osd pool set vms crush_rule default-host",
        ),
        (
            Built::new(&[2, 1, 1])
                .pool("vms", (3, 2), BY_OSD)
                .with(|it| it.osd_space = None),
            "If node1 fails, the clients of pool vms stop: one host has 2 of 3 copies, and min_size is 2. | \
             Use a CRUSH rule that puts each copy on a different host. Ceph then moves data. | \
             ceph osd crush rule create-replicated default-host default host | ceph osd pool set vms crush_rule default-host",
        ),
        (
            Built::new(&[2, 2]).pool("tmp", (1, 1), BY_HOST),
            "If any one host fails, data of pool tmp is unreachable, and lost if its disks do not come back: it has only one copy. | \
             Add a host, and then keep three copies, if there is room for them. Run both commands at once: clients wait between the two. \
             Raise min_size only when all placement groups are active+clean again. | \
             ceph osd pool set tmp size 3 | ceph osd pool set tmp min_size 1",
        ),
        (
            three().pool("vms", (3, 1), BY_HOST),
            "After 2 failures, new data in pool vms has no spare copy: min_size is 1. | \
             When all placement groups are active+clean, set min_size to 2: | ceph osd pool set vms min_size 2",
        ),
        (
            three().pool("archive", (3, 2), BY_HOST).coded(2),
            "After one failure, new data in pool archive has no spare chunk: min_size is 2. | \
             Move the data to a pool with two or more coding chunks (m), on at least 4 hosts.",
        ),
    ] {
        assert_eq!(built.risk(), expected);
    }
}

#[test]
fn min_size_is_not_raised_before_the_copies_are_apart() {
    let risk = Built::new(&[2; 3]).pool("vms", (3, 1), BY_OSD).risk();
    assert!(
        risk.starts_with("After one failure") && risk.contains("Use a CRUSH rule"),
        "{risk}"
    );
}

#[test]
fn services_need_members_on_other_machines() {
    let sound = Built::sound;
    for (built, node, risk) in [
        (
            sound().monitors(&["node1", "node2"]),
            "node2",
            "If node1 or node2 fails, all clients stop: 1 of 2 monitors",
        ),
        (
            sound().monitors(&["node3"; 3]),
            "node3",
            "If node3 fails, all clients stop: 0 of 3 monitors",
        ),
        (
            sound().consul(&["node1"], &[]),
            "node1",
            "If node1 fails, Consul stops: 0 of 1 servers",
        ),
        (
            sound().iscsi(&[("node2", true); 2]),
            "node2",
            "If node2 fails, the clients of iSCSI disk 00001 stop",
        ),
        (
            sound().gateways(&["edge"], 1),
            "edge",
            "If edge fails, no S3 gateway is left",
        ),
        (
            sound().file_systems(&[("home", "node1", None)], &["node1"]),
            "node1",
            "If node1 fails, the clients of file system home stop",
        ),
        (
            sound().file_systems(
                &[("home", "node1", None), ("work", "node1", None)],
                &["node2"],
            ),
            "node1",
            "If node1 fails, the clients of file systems home, work stop",
        ),
        (
            sound().file_systems(
                &[("home", "node1", Some("node3")), ("home", "node2", None)],
                &[],
            ),
            "node2",
            "If node2 fails, the clients of file system home stop",
        ),
        (
            sound().file_systems(
                &[
                    ("home", "node1", Some("node3")),
                    ("tmp", "node2", None),
                    ("work", "node2", None),
                ],
                &["node1"],
            ),
            "node2",
            "If node2 fails, the clients of file systems tmp, work stop",
        ),
    ] {
        assert!(built.risk().starts_with(risk), "{}", built.risk());
        assert!(built.answer(&[node]).starts_with("never: "), "{risk}");
    }
    let redundant = sound()
        .consul(&["node1", "node2", "node3"], &[])
        .iscsi(&[("node1", true), ("node2", true)])
        .gateways(&["node1", "edge"], 2)
        .file_systems(
            &[("home", "node1", None), ("work", "node2", None)],
            &["node3"],
        );
    assert_eq!(redundant.ids(), [""; 0]);
    for node in ["node1", "node2", "node3", "edge"] {
        assert_eq!(redundant.answer(&[node]), "yes");
    }
}

#[test]
fn last_manager_is_a_risk_but_stops_no_client() {
    let built = Built::sound().with(|it| it.managers = Some(["x".to_owned()].into()));
    assert!(
        built
            .risk()
            .starts_with("If node1 fails, no manager is left")
    );
    let verdict = built.verdict(&["node1"]);
    assert!(verdict.is_yes() && verdict.stops_last_manager);
}

#[test]
fn outage_is_no_bad_layout_and_no_yes() {
    let sound = Built::sound;
    let servers = ["node1", "node2", "node3"];
    for (built, reason) in [
        (
            sound().osd_down(0),
            "the clients of pool vms would stop: 1 of 3 copies",
        ),
        (sound().osd_down(4), "1 OSD down: osd.4"),
        (
            sound().groups_in("active+recovering+degraded"),
            "6 placement groups not active with all copies",
        ),
        (
            sound().groups_in("stale+active+clean"),
            "6 placement groups not active",
        ),
        (
            sound().groups_in("unknown"),
            "6 placement groups not active",
        ),
        (
            sound().groups_in("active+clean+inconsistent"),
            "6 placement groups with a damaged copy",
        ),
        (
            sound().with(|it| _ = it.health.quorum.remove("a")),
            "all clients stop: 1 of 3 monitors",
        ),
        (
            sound().consul(&servers, &["node1"]),
            "Consul stops: 1 of 3 servers",
        ),
        (
            sound()
                .consul(&servers, &[])
                .with(|it| it.consul_voters = Some(2)),
            "Consul has no leader, or",
        ),
        (
            sound().iscsi(&[("node3", true), ("node1", false)]),
            "the clients of iSCSI disk 00001 stop",
        ),
        (
            sound().gateways(&["node3", "node1"], 1),
            "no S3 gateway is left",
        ),
        (
            sound().gateways(&["node2", "node1"], 1),
            "gateways missing: s3.node1",
        ),
        (
            sound()
                .osd_down(0)
                .osd_down(1)
                .file_systems(&[("home", "node3", None)], &[]),
            "the clients of file system home stop",
        ),
    ] {
        let risks = built.findings().risks;
        assert!(risks.iter().all(|it| it.trigger.is_passing), "{risks:?}");
        let answer = built.answer(&["node3"]);
        assert!(answer.starts_with(&format!("wait: {reason}")), "{answer}");
    }
}

#[test]
fn rule_by_host_is_not_blamed_for_copies_that_share_a_host_while_they_move() {
    let moving = "active+remapped+backfill_wait";
    for (rule, state, remedy) in [
        (BY_HOST, moving, "Only data that is moving"),
        (BY_HOST, "active+clean", "Use a CRUSH rule"),
        (BY_OSD, moving, "Use a CRUSH rule"),
    ] {
        let built = Built::new(&[2, 2, 2]).pool("vms", (3, 2), rule);
        let text = built.acting(&[&[0, 1, 2]]).groups_in(state).risk();
        assert!(text.contains(remedy), "{text}");
    }
}

#[test]
fn data_that_only_moves_is_no_obstacle() {
    for state in [
        "active+remapped+backfilling",
        "active+clean+scrubbing+deep",
        "active+clean+snaptrim",
    ] {
        assert_eq!(
            Built::sound().groups_in(state).answer(&["node1"]),
            "yes",
            "{state}"
        );
    }
}

#[test]
fn waiting_cannot_help_against_the_layout() {
    let sound = Built::sound;
    let stretched = || {
        Built::new(&[1; 4])
            .pool("vms", (4, 2), BY_HOST)
            .last_pool(|it| it.is_count_unsafe = true)
    };
    let denied = "ceph pg dump pgs_brief: Error EACCES: access denied".to_owned();
    for (built, nodes, reason) in [
        (
            sound(),
            &["node1", "node2"][..],
            "the clients of pool vms would stop: 1 of 3 copies would be left, and min_size is 2",
        ),
        (
            sound(),
            &["nod2"],
            "no node is called nod2; the nearest is node2",
        ),
        (sound(), &["osd.6"], "there is no osd.6"),
        (
            sound().pool("scans", (2, 2), BY_HOST).osd_down(0),
            &["node2"],
            "the clients of pool scans would stop",
        ),
        (
            sound().pool("wide", (4, 1), BY_HOST),
            &["node1"],
            "pool wide cannot heal: its CRUSH rule has places for 3 of 4 copies",
        ),
        (
            sound().with(|it| it.osd_map.has_nodown = true),
            &["node1"],
            "the flag nodown is set",
        ),
        (
            stretched(),
            &["node3", "node4"],
            "cannot judge pool vms: 2 of 4 copies",
        ),
        (
            sound().with(|it| _ = it.errors.insert(Part::Placement, SurveyGap::Failed(denied))),
            &["node1"],
            "cannot judge where the copies are",
        ),
    ] {
        let answer = built.answer(nodes);
        assert!(answer.starts_with(&format!("never: {reason}")), "{answer}");
    }
    assert_eq!(stretched().answer(&["node4"]), "yes");
}

#[test]
fn settings_are_judged_without_a_manager() {
    let built = Built::sound().pool("scans", (2, 2), BY_HOST).with(|it| {
        (it.groups, it.osd_space) = (None, None);
        it.errors
            .insert(Part::Placement, SurveyGap::Failed("no manager".to_owned()));
    });
    assert_eq!(built.ids(), ["pool-stops:scans"]);
    assert!(built.findings().unjudged.contains_key(&Part::Placement));
}

#[test]
fn machine_is_found_under_each_of_its_names() {
    let rename = |survey: &mut Survey, id: i64, name: &str| {
        name.clone_into(&mut survey.crush_map.buckets.get_mut(&id).unwrap().name)
    };
    // Two CRUSH hosts are one machine, and so have two copies.
    let mut split = Built::sound().with(|it| rename(it, -3, "node1-fast"));
    split.place("osd.2", "node1");
    split.place("osd.3", "node1");
    assert_eq!(split.ids(), ["pool-stops:vms"]);
    assert!(
        split
            .answer(&["node1-fast"])
            .starts_with("never: the clients of pool vms")
    );

    // The CRUSH host has another name than its machine, on which two monitors run.
    let renamed = Built::sound()
        .monitors(&["node1", "node1", "node2"])
        .with(|it| rename(it, -2, "left"));
    for name in ["left", "node1"] {
        assert!(
            renamed
                .answer(&[name])
                .starts_with("never: all clients stop"),
            "{name}"
        );
    }

    let mut on_one = Built::sound();
    (0..6).for_each(|id| on_one.place(&format!("osd.{id}"), "lab"));
    assert_eq!(on_one.ids(), [""; 0]);
    assert!(on_one.findings().unjudged[&Part::Machines].contains("all report the host name lab"));
    assert_eq!(on_one.answer(&["node1"]), "yes");
    assert!(on_one.answer(&["lab"]).starts_with("never: "));
}

#[test]
fn osd_that_is_being_drained_still_counts() {
    let built = Built::new(&[2, 2, 2])
        .pool("vms", (3, 2), BY_OSD)
        .with(|it| {
            let host = it.crush_map.buckets.get_mut(&-2).unwrap();
            host.weightless = host.items.split_off(1);
            it.places
                .as_mut()
                .unwrap()
                .retain(|name, _| !name.starts_with("osd."));
        });
    assert!(
        built
            .answer(&["node1"])
            .starts_with("never: the clients of pool vms")
    );
}

#[test]
fn daemon_without_a_known_machine_is_never_a_yes() {
    let built = Built::sound().with(|it| _ = it.places.as_mut().unwrap().remove("mon.b"));
    assert_eq!(
        built.answer(&["node1"]),
        "never: cannot judge monitors: Ceph does not tell on which machine b runs"
    );
}
