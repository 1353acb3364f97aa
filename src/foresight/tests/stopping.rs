use std::time::Duration;

use super::{BY_HOST, Built, NOW};
use crate::facts::{Bucket, CallReply, HealthCheck, HealthSeverity, OsdId, Part};
use crate::foresight::stopping::StopObstacle;
use crate::foresight::stopping::watch::{Outcome, Watch};

const SERVERS: [&str; 3] = ["node1", "node2", "node3"];

impl Built {
    fn complaining(self, code: &str, severity: HealthSeverity, summary: &str) -> Self {
        let summary = summary.to_owned();
        let check = HealthCheck { severity, summary };
        self.with(|it| _ = it.health.checks.insert(code.to_owned(), check))
    }

    /// Puts node1 into rack1, and so on.
    fn one_rack_for_each_host(self) -> Self {
        let hosts = i64::try_from(self.hosts.len()).unwrap();
        self.with(|it| {
            for number in 1..=hosts {
                let rack = Bucket {
                    name: format!("rack{number}"),
                    kind: "rack".to_owned(),
                    items: vec![-1 - number],
                    ..it.crush_map.buckets[&-1].clone()
                };
                it.crush_map.buckets.insert(-100 - number, rack);
            }
        })
    }
}

/// Adds a look at node3 from the second `begin` to `end`.
fn look(watch: &mut Watch, built: &Built, begin: u64, end: u64) -> Outcome {
    let time = Duration::from_secs(begin)..Duration::from_secs(end);
    watch.add(built.verdict(&["node3"]), time)
}

#[track_caller]
fn obstacles(outcome: Outcome) -> Vec<StopObstacle> {
    match outcome {
        Outcome::Decided(verdict) => verdict.obstacles().cloned().collect(),
        Outcome::Unconfirmed(left) => panic!("{left:?} are left"),
    }
}

fn unconfirmed(seconds: u64) -> Outcome {
    Outcome::Unconfirmed(Duration::from_secs(seconds))
}

#[test]
fn yes_needs_a_look_that_begins_half_a_minute_after_the_first() {
    let (mut watch, sound) = (Watch::default(), Built::sound());
    assert_eq!(look(&mut watch, &sound, 0, 1), unconfirmed(32));
    assert_eq!(look(&mut watch, &sound, 32, 34), unconfirmed(0));
    assert_eq!(obstacles(look(&mut watch, &sound, 34, 35)), []);
}

#[test]
fn yes_takes_longer_after_an_election_if_there_is_a_file_system() {
    let elected =
        |ago| Built::sound().with(|it| it.health.quorum_age = Some(Duration::from_secs(ago)));
    let serving = |ago| elected(ago).file_systems(&[("home", "node1", None)], &["node2"]);
    for (built, seconds) in [(serving(10), 60), (serving(600), 33), (elected(10), 33)] {
        let mut watch = Watch::default();
        assert_eq!(look(&mut watch, &built, 0, 0), unconfirmed(seconds));
        assert_eq!(obstacles(look(&mut watch, &built, seconds, seconds)), []);
    }
}

#[test]
fn obstacle_is_a_no_at_once_and_starts_the_time_anew() {
    let (mut watch, sound) = (Watch::default(), Built::sound());
    look(&mut watch, &sound, 0, 0);
    assert_ne!(
        obstacles(look(&mut watch, &Built::sound().osd_down(0), 24, 24)),
        []
    );
    assert_eq!(look(&mut watch, &sound, 33, 33), unconfirmed(33));
}

#[test]
fn any_change_between_two_looks_spoils_the_yes() {
    let with_standbys = |standbys: &[&str]| {
        let built = Built::sound().consul(&SERVERS, &[]);
        built.file_systems(&[("home", "node1", None)], standbys)
    };
    let before = || with_standbys(&["node2", "node3"]).gateways(&SERVERS, 3);
    for (after, part) in [
        (
            before().with(|it| it.osd_map.osds.get_mut(&OsdId(3)).unwrap().up_from = 9),
            Part::Placement,
        ),
        (
            before().with(|it| _ = it.incarnations.insert((Part::Monitors, 10))),
            Part::Monitors,
        ),
        (
            before().with(|it| it.managers = Some(["x".to_owned()].into())),
            Part::Managers,
        ),
        (
            with_standbys(&["node2"]).gateways(&SERVERS, 3),
            Part::MetadataServers,
        ),
        (
            with_standbys(&["node2", "node3"]).gateways(&SERVERS[..2], 2),
            Part::Gateways,
        ),
        (
            before().consul(&["node1", "node2", "node3", "edge"], &[]),
            Part::Consul,
        ),
    ] {
        let mut watch = Watch::default();
        look(&mut watch, &before(), 0, 0);
        assert_eq!(
            obstacles(look(&mut watch, &after, 33, 33)),
            [StopObstacle::Changed(part)]
        );
        assert_eq!(look(&mut watch, &after, 36, 36), unconfirmed(33));
    }
}

#[test]
fn slow_look_spoils_the_yes_unless_all_are_slow() {
    let slow = [StopObstacle::SlowLook(Duration::from_secs(9))];
    for (first, second, expected) in [(1, 9, &slow[..]), (9, 1, &slow), (9, 14, &[])] {
        let (mut watch, sound) = (Watch::default(), Built::sound());
        look(&mut watch, &sound, 0, first);
        assert_eq!(
            obstacles(look(&mut watch, &sound, 33, 33 + second)),
            expected
        );
    }
}

#[test]
fn health_checks_count_as_the_table_says() {
    use HealthSeverity::{Error, Warning};
    for (code, severity, summary, answer, cautions) in [
        (
            "OSDMAP_FLAGS",
            Warning,
            "pauserd,pausewr flag(s) set",
            "never: clients are",
            0,
        ),
        ("OSDMAP_FLAGS", Warning, "noout flag(s) set", "yes", 0),
        (
            "POOL_FULL",
            Warning,
            "1 pool(s) full",
            "wait: clients are",
            0,
        ),
        (
            "MDS_READ_ONLY",
            Warning,
            "1 MDSs are read only",
            "wait: clients are",
            0,
        ),
        (
            "MON_DISK_CRIT",
            Error,
            "mon a is very low on space",
            "wait: clients are",
            0,
        ),
        (
            "MDS_DAMAGE",
            Error,
            "1 MDSs report damaged metadata",
            "yes",
            1,
        ),
        (
            "OSD_UNREACHABLE",
            Error,
            "1 osds(s) are not reachable",
            "yes",
            1,
        ),
        ("NOVEL", Error, "odd", "wait: cannot tell", 0),
        ("PG_NOVEL", Error, "odd", "wait: cannot tell", 0),
        ("NOVEL", Warning, "odd", "yes", 0),
    ] {
        let built = Built::sound().complaining(code, severity, summary);
        let built = built.with(|it| _ = it.health.muted.insert(code.to_owned()));
        assert!(built.answer(&["node1"]).starts_with(answer), "{code}");
        assert_eq!(built.verdict(&["node1"]).cautions.len(), cautions, "{code}");
        let ignoring = built
            .layout()
            .may_stop(&["node1".to_owned()], |_| true, NOW);
        assert!(ignoring.is_yes(), "{code}");
        assert!(answer == "yes" || ignoring.cautions.len() == 1, "{code}");
    }
}

#[test]
fn figures_count_what_is_down_now() {
    let built = Built::new(&[1; 3]).pool("vms", (3, 3), BY_HOST).osd_down(0);
    let answer = built.answer(&["node2"]);
    assert!(
        answer.starts_with("never: ") && answer.contains("1 of 3 copies"),
        "{answer}"
    );
}

#[test]
fn osd_stops_without_its_machine() {
    let built = Built::sound().monitors(&["node1"]);
    assert_eq!(built.answer(&["osd.0", "osd.1"]), "yes");
    assert!(
        built
            .answer(&["osd.0", "node2"])
            .contains("pool vms would stop")
    );
}

#[test]
fn osd_without_a_known_machine_is_never_a_yes() {
    let built = Built::sound().with(|it| {
        it.crush_map.buckets.get_mut(&-2).unwrap().items.pop();
        it.places.as_mut().unwrap().remove("osd.1");
    });
    assert!(
        built
            .answer(&["node2"])
            .contains("on which machine osd.1 runs")
    );
}

#[test]
fn site_stops_with_its_machines() {
    let built = Built::sound().one_rack_for_each_host();
    assert_eq!(built.answer(&["rack1"]), "yes");
    assert!(
        built
            .answer(&["rack1", "node2"])
            .contains("pool vms would stop")
    );
    assert!(built.answer(&["rak2"]).ends_with("the nearest is rack2"));
}

#[test]
fn machine_without_a_site_may_be_in_any() {
    let built = || {
        let racks = Built::sound().one_rack_for_each_host();
        racks.monitors(&["node1", "node2", "arbiter"])
    };
    assert_eq!(built().answer(&["rack3"]), "yes");
    assert_eq!(
        built().answer(&["rack1"]),
        "never: cannot tell: clients may depend on arbiter, which CRUSH has in no rack"
    );
    for (rack, answer) in [("rack1", "never: all clients stop"), ("rack9", "yes")] {
        let location = [("rack".to_owned(), rack.to_owned())].into();
        let placed = built().with(|it| _ = it.monitor_sites.insert("c".to_owned(), location));
        assert!(placed.answer(&["rack1"]).starts_with(answer), "{rack}");
    }
}

#[test]
fn nfs_server_that_refuses_is_down_even_if_its_ingress_answers() {
    let endpoints = serde_json::json!([
        {"role": {"server": {"host": "node2"}}, "address": "127.0.0.2:1"},
        {"role": {"server": {"host": "node3"}}, "address": "127.0.0.3:1"},
        {"role": "ingress", "address": "127.0.0.9:1"},
    ]);
    let replies = [
        ("127.0.0.2:1", CallReply::Silent),
        ("127.0.0.9:1", CallReply::Answered),
    ];
    let mut built = Built::sound().with(|it| {
        let homes = it.calls.nfs.entry("homes".to_owned()).or_default();
        homes.endpoints = serde_json::from_value(endpoints).unwrap();
        it.calls.replies = replies
            .map(|(to, reply)| (to.parse().unwrap(), reply))
            .into();
    });
    let known = serde_json::json!({"services": {"homes": {"answered": ["127.0.0.2:1"]}}});
    built.cluster.services.nfs = serde_json::from_value(known).unwrap();
    assert!(built.verdict(&["node2"]).is_yes());
    assert!(!built.verdict(&["node3"]).is_yes());
}
