//! Seeded stories in which random faults, silences and repairs overlap.

use rand_xoshiro::Xoshiro256PlusPlus;
use rand_xoshiro::rand_core::{Rng as _, SeedableRng as _};

use super::overlaps::{
    with_blocked_data, with_damage, with_gateway, without_file_system, without_gateway,
};
use super::stories::{iscsi, no_leader};
use super::suspects::{OF_CEPH, with_full_monitor_disk, without_monitor_of_node2};
use crate::facts::HealthSeverity::{Error, Warning};
use crate::facts::{Balancer, DiskRole, Flag, NO_MONITOR, OsdId, Stop};
use crate::monitor::{Category, Topic};
use crate::tests::play::Play;

struct Dice(Xoshiro256PlusPlus);

impl Dice {
    fn below(&mut self, limit: usize) -> usize {
        self.0.next_u32() as usize % limit
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }
}

/// Returns the cluster after each pass in which a mail is due.
pub(crate) fn play_mixture(seed: u64) -> Vec<Play> {
    let dice = &mut Dice(Xoshiro256PlusPlus::seed_from_u64(seed));
    let mut play = healthy_cluster(dice).told("01:00");
    let mut with_mail = Vec::new();
    for hour in 2..5 {
        for _ in 0..=dice.below(3) {
            play = change(play, dice, &format!("0{hour}:00"));
        }
        for minute in ["01", "02", "07", "40"] {
            let time = format!("0{hour}:{minute}");
            play = play.pass(&time);
            if !play.due().is_empty() {
                with_mail.push(play.clone());
                play = play.told(&time);
            }
        }
    }
    with_mail
}

fn healthy_cluster(dice: &mut Dice) -> Play {
    let mut play = with_gateway(Play::small());
    play.health.quorum = (1..=dice.pick(&[2, 3, 3, 3, 5]))
        .map(|it| format!("node{it}"))
        .collect();
    play.health.has_cephadm = dice.below(4) == 0;
    play.health.is_nautilus = !play.health.has_cephadm && dice.below(4) == 0;
    play.evidence.balancer = (dice.below(3) > 0).then(|| Balancer {
        is_on: dice.below(2) == 0,
        has_mode: dice.below(3) > 0,
    });
    let places = [("mds.b", "node5"), ("mgr.x", "node2"), ("mds.a", "node2")];
    let known = places[..dice.below(4)]
        .iter()
        .map(|&(daemon, host)| (daemon.to_owned(), host.to_owned()));
    play.state
        .cluster
        .machines
        .topology
        .update_daemons(&known.collect(), true);
    match dice.below(3) {
        0 => play.with(|it| it.checks.nodes = None),
        1 => iscsi(play, true),
        _ => play,
    }
}

fn change(mut play: Play, dice: &mut Dice, time: &str) -> Play {
    let osds = dice.pick(&[
        "osd.4",
        "osd.50",
        "osd.13 osd.14",
        "osd.12-23",
        "osd.24-35",
        "osd.48-59",
        "osd.1 osd.13 osd.25 osd.37",
        "osd.12-59",
    ]);
    let node = dice.pick(&["node2", "node3", "node5"]);
    let stop = dice.pick(&[Stop::Orderly, Stop::Ended, Stop::Silent]);
    match dice.below(32) {
        0..=3 => play.stopped(osds, stop),
        4 => play.down(osds),
        5 => play
            .stopped(osds, Stop::Ended)
            .crashed(osds, time, Some(DiskRole::Data)),
        6 => {
            let twice = play
                .stopped(osds, Stop::Ended)
                .crashed(osds, time, None)
                .crashed(osds, time, None);
            twice.failing_at(osds, "assertion failed in BlueStore")
        }
        7 | 8 => play.down(node),
        9 | 10 => play.silence(node, "09:00", None).down(node),
        11 => play.silence(dice.pick(&[node, osds, "node1"]), "09:00", None),
        12 => play
            .up("node2 node3 node5 osd.0-59")
            .with(|it| it.is_leaderless = false),
        13 => play
            .with(|it| it.health.checks.clear())
            .with(|it| it.unseen.clear()),
        14 => play.blind(&OF_CEPH, NO_MONITOR),
        15 => play.with(|it| it.usage.mgr_available = false),
        16 => play.used(dice.pick(&[410, 612, 860])),
        17 => {
            play.maintenance.flags.insert(dice.pick(&[
                Flag::Noout,
                Flag::Noup,
                Flag::Norecover,
                Flag::Pauserd,
            ]));
            play
        }
        18 if play.state.cluster.topic(Topic::Outage).is_some() => play.acknowledged(
            dice.pick(&[Category::Osds, Category::Nodes, Category::Health]),
            None,
        ),
        19 => {
            let slow = dice.pick::<&[i64]>(&[&[], &[17], &[17, 18], &[5, 17]]);
            play.evidence.latencies = (0..60)
                .map(|id| (OsdId(id), if slow.contains(&id) { 900 } else { 9 }))
                .collect();
            play.reports(
                Warning,
                "SLOW_OPS",
                "9 slow ops, oldest one blocked for 300 sec, osd.3 has slow ops",
            )
        }
        20 => with_damage(play)
            .with(|it| it.evidence.read_errors = [("2.1f".into(), OsdId(14))].into()),
        21 => {
            let (code, summary) = dice.pick(&[
                ("OSD_FULL", "1 full osd(s)"),
                ("OSD_BACKFILLFULL", "1 backfillfull osd(s)"),
                ("OSD_NEARFULL", "1 nearfull osd(s)"),
            ]);
            play.reports(Warning, code, summary)
        }
        22..=27 => {
            let faults = [
                no_leader,
                with_blocked_data,
                with_damage,
                with_full_monitor_disk,
                without_file_system,
                without_gateway,
                without_monitor_of_node2,
            ];
            dice.pick(&faults)(play)
        }
        _ => {
            let forms: Vec<&str> = include_str!("../../../tests/fixtures/health-codes.tsv")
                .lines()
                .skip(1)
                .collect();
            let fields: Vec<&str> = dice.pick(&forms).split('\t').collect();
            let severity = if fields[1] == "HEALTH_ERR" {
                Error
            } else {
                Warning
            };
            play.reports(severity, fields[0], fields[2])
        }
    }
}
