//! Simulated failures. `tests/golden` contains the mail that is due at the end of each.

use std::time::Duration;

use super::suspects::{with_monitors, without_monitor_of_node2};
use crate::config::CheckName::{self, Capacity, Health, Osds};
use crate::config::Checks;
use crate::facts::HealthSeverity::{Error, Warning};
use crate::facts::{
    Application, ClusterFlags, Disk, DiskLocation, DiskRole, Disks, Domain, FailedReplication,
    Flag, Gateway, GatewayKind, HealthCheck, IscsiDisk, IscsiPath, NO_MANAGER, NodeDownReason,
    OsdId, PoolSpace, Presence, Quota, Stop,
};
use crate::monitor::Category;
use crate::monitor::harm::Urgency;
use crate::monitor::problems::entity::Entity;
use crate::notify::queue::MailKind;
use crate::tests::play::{Play, at};

pub(crate) type Story = (&'static str, fn() -> Play);

/// A terabyte as disk makers count it, in powers of ten. Ceph counts in powers of two.
const TB: u64 = 1_000_000_000_000;

const CEPH: &[CheckName] = &[Capacity, Osds, Health];

const TIMEOUT: &str = "ceph status: timed out: no monitor answers; are the mon hosts reachable?";

const UNREADABLE: &str = "ceph status: exit 13: RADOS permission denied";

pub(crate) const STORIES: &[Story] = &[
    // osd.24 to osd.35 are on node3.
    ("osds-raised", || {
        Play::small().down("osd.24 osd.27").pass("02:14")
    }),
    ("osds-updated", || {
        Play::of(nodes(9), 24)
            .out("osd.52 osd.163")
            .are("osd.53", Presence::Alive, "destroyed", true)
            .down("osd.7 osd.150")
            .used(612)
            .told("02:14")
            .told("02:15")
            .up("osd.7")
            .down("osd.58 osd.61")
            .told("02:31")
            .pass("02:41")
    }),
    ("osds-cleared", || {
        Play::small()
            .down("osd.24 osd.27")
            .told("02:14")
            .up("osd.24 osd.27")
            .calm("02:31")
    }),
    ("osds-removed", || {
        Play::small()
            .down("osd.24 osd.27")
            .told("02:14")
            .up("osd.24")
            .removed("osd.27")
            .calm("02:31")
    }),
    ("osds-back", || {
        Play::small()
            .down("osd.24 osd.27 osd.40")
            .told("02:14")
            .up("osd.24")
            .told("02:31")
            .pass("03:31")
    }),
    ("osds-never-told", || {
        Play::small()
            .down("osd.24 osd.27")
            .failed("02:14")
            .up("osd.24 osd.27")
            .failed("02:28")
            .pass("02:31")
    }),
    ("osds-flapping", || {
        let twice = Play::small()
            .down("osd.24 osd.27")
            .told("02:14")
            .up("osd.24 osd.27")
            .told("02:20")
            .down("osd.24 osd.27")
            .told("02:22")
            .up("osd.24 osd.27")
            .told("02:25");
        twice
            .down("osd.24 osd.27")
            .told("02:28")
            .up("osd.24")
            .down("osd.2")
            .pass("02:30")
    }),
    ("osds-late", || {
        Play::small()
            .down("osd.24 osd.27")
            .failed("02:14")
            .failed("02:24")
            .failed("02:25")
            .pass("05:26")
    }),
    ("osds-late-and-unseen", || {
        let down = Play::small()
            .down("osd.24 osd.27")
            .failed("02:14")
            .failed("02:24");
        down.blind(CEPH, UNREADABLE).failed("02:26").pass("02:28")
    }),
    ("osds-at-work", || at_work().down("osd.40").pass("02:31")),
    ("osds-cleared-others-held-back", || {
        let silenced = at_work().with(|play| {
            play.checks.hold_while_noout = Some(Duration::from_hours(4));
        });
        // osd.26 is down, so copies are missing. The all-clear for osd.24 is therefore sent only
        // after an hour.
        let up = silenced.up("osd.24").down("osd.26").told("02:31");
        up.told("02:34").pass("03:14")
    }),
    // Ceph says why OSDs are down, and what is left.
    ("osd-stopped", || {
        Play::small().stopped("osd.24", Stop::Orderly).pass("02:14")
    }),
    ("osd-ended", || ended().pass("02:14")),
    ("osd-silent", || {
        Play::small().stopped("osd.24", Stop::Silent).pass("02:14")
    }),
    ("osd-crashed-under-cephadm", || {
        ended()
            .with(|play| play.health.has_cephadm = true)
            .crashed("osd.24", "02:13", None)
            .pass("02:14")
    }),
    ("disk-error", || {
        let error = Some(DiskRole::Data);
        ended().crashed("osd.24", "02:14", error).pass("02:14")
    }),
    ("disk-error-learnt-later", || {
        let error = Some(DiskRole::Data);
        let reported = ended().told("02:14");
        reported.crashed("osd.24", "02:13", error).pass("02:22")
    }),
    ("shared-device", || shared_device().pass("02:14")),
    ("osds-of-many-causes", || {
        Play::small()
            .stopped("osd.24-29", Stop::Ended)
            .stopped("osd.33-34", Stop::Orderly)
            .crashed("osd.24", "02:13", Some(DiskRole::Data))
            .crashed("osd.25-27", "02:13", None)
            .pass("02:14")
    }),
    ("equal-crashes", || {
        let osds = "osd.1 osd.3 osd.14 osd.15 osd.26 osd.40 osd.41";
        Play::small()
            .stopped(osds, Stop::Ended)
            .crashed(osds, "02:13", None)
            .failing_at(osds, "BlueFS.cc: 2352: FAILED ceph_assert(r == 0)")
            .pass("02:14")
    }),
    ("slow-osd", || {
        let figures = [(3, 9), (17, 260), (30, 12), (41, 7)];
        let summary = "31 slow ops, oldest one blocked for 140 sec, osd.3 has slow ops";
        let slow = Play::small()
            .with(|play| play.evidence.latencies = figures.map(|(id, it)| (OsdId(id), it)).into())
            .reports(Warning, "SLOW_OPS", summary);
        slow.pass("02:13").pass("02:14")
    }),
    ("late-client", || {
        let late =
            "mds.a(mds.0): Client web7 failing to respond to capability release client_id: 4711";
        let slow = Play::small()
            .reports(Warning, "MDS_SLOW_REQUEST", "1 MDSs report slow requests")
            .detailed(
                "MDS_SLOW_REQUEST",
                "mds.a(mds.0): 5 slow requests are blocked > 30 secs",
            )
            .detailed("MDS_CLIENT_LATE_RELEASE", late)
            .with(|play| {
                let summary = "1 clients failing to respond to capability release".to_owned();
                let check = HealthCheck {
                    severity: Warning,
                    summary,
                };
                play.health
                    .checks
                    .insert("MDS_CLIENT_LATE_RELEASE".to_owned(), check);
                play.checks.health = Checks::default().health;
            });
        slow.pass("02:12").pass("02:13").pass("02:14")
    }),
    ("pool-blocked", || {
        ended().stopped("osd.40", Stop::Silent).pass("02:14")
    }),
    ("erasure-coded", || {
        let coded = |play: &mut Play| {
            (play.pool.size, play.pool.min_size) = (7, 5);
            (play.pool.is_erasure_coded, play.pool.data_chunks) = (true, Some(4));
        };
        let play = Play::of(nodes(9), 12).with(coded);
        play.stopped("osd.24", Stop::Ended).pass("02:14")
    }),
    ("repair-time", || {
        let reminded = |play: &mut Play| play.notify.remind_every = Some(Duration::from_hours(1));
        let failed = ended().with(reminded).told("02:14");
        let restoring = (25..60).fold(failed, |play, minute| {
            play.with(|play| play.health.degraded_objects = 30_000 - 100 * minute)
                .told(&format!("02:{minute}"))
        });
        restoring
            .with(|play| play.health.degraded_objects = 22_600)
            .pass("03:14")
    }),
    ("host-dark", || {
        Play::small().down("osd.24-35").pass("02:14")
    }),
    ("host-without-consul", || {
        let healthy = with_monitors(3).with(|it| it.checks.nodes = None);
        let silent = healthy.told("02:00").stopped("osd.12-23", Stop::Silent);
        without_monitor_of_node2(silent).pass("02:14")
    }),
    ("copies-missing", || {
        let summary =
            "Degraded data redundancy: 512/8106 objects degraded (6.316%), 61 pgs undersized";
        let lacking = Play::small().with(|play| {
            let severity = Warning;
            let summary = summary.to_owned();
            let degraded = HealthCheck { severity, summary };
            play.health.checks.insert("PG_DEGRADED".into(), degraded);
            play.health.pg_states.insert("undersized".into(), 1);
            play.maintenance.flags.insert(Flag::Nobackfill);
        });
        lacking
            .pass("02:14")
            .pass("03:14")
            .pass("03:15")
            .pass("03:16")
    }),
    ("quiet-hours", || {
        let asleep =
            Play::small().with(|play| play.recipient.quiet_hours = "22:00-06:00".parse().ok());
        asleep
            .down("osd.24 osd.27")
            .told("02:14")
            .up("osd.27")
            .down("osd.30")
            .told("04:00")
            .pass("05:59")
            .pass("06:00")
    }),
    ("many-osds-raised", || {
        Play::of(storage(500), 20)
            .down(&many(0..3000))
            .pass("02:12")
            .pass("02:14")
    }),
    ("many-osds-updated", || {
        Play::of(storage(500), 20)
            .down(&many(0..2940))
            .pass("02:12")
            .told("02:14")
            .down(&many(0..3000))
            .pass("02:31")
    }),
    ("many-osds-cleared", || {
        Play::of(storage(500), 20)
            .down(&many(0..3000))
            .pass("02:12")
            .told("02:14")
            .up(&many(0..3000))
            .calm("02:31")
    }),
    ("nodes-raised", || {
        Play::of(nodes(12), 12).down("node5").pass("02:14")
    }),
    // node3 also runs a monitor. Ceph's warning about the monitor must not count as a separate
    // problem.
    ("node-with-monitor", || {
        mons_down().down("node3").pass("02:14")
    }),
    ("nodes-raised-osds-unseen", || {
        let down = Play::small().down("osd.40").told("02:00");
        let blind = down.blind(CEPH, UNREADABLE).told("02:09").told("02:14");
        blind.down("node5").pass("02:31")
    }),
    ("nodes-with-osds-updated", || {
        let down = in_racks()
            .down("node3 node5")
            .told("02:14")
            .up("node5")
            .down("osd.48-49");
        down.down("node4 node9").pass("02:31")
    }),
    ("nodes-cleared", || {
        Play::small()
            .down("node5")
            .told("02:14")
            .up("node5")
            .calm("02:31")
    }),
    ("nodes-back", || {
        Play::small()
            .down("node4 node5")
            .told("02:14")
            .up("node5")
            .told("02:31")
            .pass("03:31")
    }),
    ("node-back-without-osds", || {
        Play::small()
            .down("node3")
            .told("02:14")
            .up("node3")
            .down("osd.24-26")
            .told("02:31")
            .pass("03:31")
    }),
    ("nodes-never-told", || {
        Play::small()
            .down("node5")
            .failed("02:14")
            .up("node5")
            .failed("02:28")
            .pass("02:31")
    }),
    ("nodes-reminder", || {
        let reminded =
            Play::small().with(|play| play.notify.remind_every = Some(Duration::from_hours(24)));
        let down = reminded.are("node4", Presence::Down(NodeDownReason::Left), "", false);
        down.are("node5", Presence::Down(NodeDownReason::Missing), "", false)
            .told("02:14")
            .told("02:25")
            .pass("2026-11-24T02:14:00Z")
    }),
    ("nodes-one-after-another", || {
        let first = Play::small()
            .down("node1")
            .told("02:14")
            .up("node1")
            .told("02:18")
            .told("02:21")
            .pass("02:22");
        let second = first
            .down("node2")
            .told("02:24")
            .up("node2")
            .told("02:28")
            .told("02:31")
            .pass("02:32");
        second.down("node3").pass("02:34")
    }),
    ("rack-down", || in_racks().down("node3 node4").pass("02:14")),
    ("room-without-osds", || {
        let play = in_racks().with(|play| {
            for (node, domains) in &mut play.domains {
                let name = if **node <= *"node4" { "west" } else { "east" };
                let kind = "room".to_owned();
                let name = name.to_owned();
                domains.push(Domain { kind, name });
            }
            play.checks.nodes = None;
        });
        play.down("osd.48-95").pass("02:14")
    }),
    ("rack-down-without-ceph", || {
        let play = in_racks().down("osd.100").told("02:00");
        let dark = play.blind(CEPH, TIMEOUT).down("node3 node4");
        dark.pass("02:14").pass("02:15")
    }),
    ("majority-down", || {
        let down: Vec<String> = (10..=20).map(|number| format!("node{number}")).collect();
        Play::of(nodes(20), 12).down(&down.join(" ")).pass("02:14")
    }),
    ("cut-off", || {
        let alone = Play::small().with(|play| play.is_leaderless = true);
        alone
            .blind(CEPH, TIMEOUT)
            .down("node1 node2 node4 node5")
            .pass("02:14")
    }),
    ("many-nodes-raised", || {
        let down: Vec<String> = storage(1000).skip(850).collect();
        Play::of(storage(1000), 1)
            .down(&down.join(" "))
            .pass("02:14")
    }),
    ("odd-names", || {
        let names = ["a\"b", "x\r\nBcc: evil@example.org 💾"].map(str::to_owned);
        let down = names
            .clone()
            .map(|name| (name, Presence::Down(NodeDownReason::Failed)));
        Play::of(nodes(5).chain(names), 0)
            .with(|play| play.nodes.extend(down))
            .pass("02:14")
    }),
    ("any-script", || {
        let gone = ["节点五".to_owned(), "n".repeat(64)];
        let new = ["אחסון-4", "<b>&\"'"].map(str::to_owned);
        let up = ["größe-1", "узел-2", "مخزن-3", "node4", "node5"].map(str::to_owned);
        let all = gone.iter().chain(&new).chain(&up).cloned();
        let play = Play::of(all, 0).with(|play| {
            play.state.name = Some("存储 אחסון".to_owned());
            play.osds = Play::of(["node4".to_owned()], 1).osds;
        });
        play.down(&gone.join(" "))
            .told("02:14")
            .down(&new.join(" "))
            .pass("02:31")
    }),
    ("capacity-raised", || Play::small().used(612).pass("02:14")),
    ("capacity-growing", || growing(612).pass("02:14")),
    ("capacity-critical", || {
        growing(840).told("02:14").used(860).pass("02:31")
    }),
    ("capacity-cleared", || {
        Play::small()
            .used(612)
            .told("02:14")
            .used(579)
            .calm("02:31")
    }),
    ("capacity-never-told", || {
        Play::small()
            .used(612)
            .failed("02:14")
            .used(579)
            .failed("02:28")
            .pass("02:31")
    }),
    ("ssds-raised", || {
        let classes = [
            ("hdd", (30 * TB, 90 * TB)),
            ("ssd", (62 * TB / 10, 10 * TB)),
        ]
        .map(|(name, bytes)| (name.to_owned(), bytes));
        Play::small()
            .with(|play| play.space.classes.extend(classes))
            .pass("02:14")
    }),
    ("pool-nearly-full", || {
        Play::small()
            .with(|play| _ = play.space.pools.insert("vms".to_owned(), 87.3))
            .pass("02:14")
    }),
    ("pool-grows-fast", || {
        let steps = (0..19).fold(Play::small(), |play, step| {
            let time = at("00:39") + Duration::from_secs(300 * step);
            filled(play, step).told(&time.to_string())
        });
        filled(steps, 19).pass("02:14")
    }),
    ("osds-full", || {
        Play::small()
            .detailed("OSD_FULL", "osd.17 is full")
            .reports(Error, "OSD_FULL", "1 full osd(s)")
            .pass("02:14")
    }),
    // Failing disks and failed replication jobs. No example shows a job that recovers, because a
    // failed job never counts as recovered.
    ("disk-failing", || failing_disk().pass("02:14")),
    ("disk-replaced", || {
        let replaced = |play: &mut Play| {
            play.disks = Disks::default();
            let other = ("other".to_owned(), DiskLocation::default());
            play.disks.known.extend([other]);
        };
        failing_disk().told("02:14").with(replaced).calm("09:31")
    }),
    ("job-failed", || failed_job(Play::small(), 7).pass("02:14")),
    ("job-failed-again", || {
        failed_job(failed_job(Play::small(), 7).told("02:14").told("02:15"), 9).pass("03:14")
    }),
    // Problems that Ceph itself reports.
    ("health-raised", || {
        let line = "pg 2.1f is active+clean+inconsistent, acting [3,14,27]";
        let scrub = Play::small().detailed("PG_DAMAGED", line).reports(
            Error,
            "OSD_SCRUB_ERRORS",
            "3 scrub errors",
        );
        let damaged = "Possible data damage: 1 pg inconsistent";
        scrub.reports(Error, "PG_DAMAGED", damaged).pass("02:14")
    }),
    ("no-place", || {
        Play::of(nodes(3), 2)
            .told("02:13")
            .down("node3")
            .pass("02:14")
            .pass("02:15")
    }),
    ("quota", || {
        let quota = Quota {
            used: 90 << 30,
            limit: 100 << 30,
            is_of_objects: false,
            is_exact: true,
        };
        let near = |play: &mut Play| _ = play.space.quotas.insert("vms".to_owned(), quota);
        Play::small().with(near).pass("02:14")
    }),
    ("paused", || {
        Play::small()
            .reports(Warning, "OSDMAP_FLAGS", "pauserd,pausewr flag(s) set")
            .pass("02:14")
    }),
    ("file-system-offline", || {
        let line = "fs home is offline because no MDS is active for it.";
        Play::small()
            .with(|play| play.health.has_cephadm = true)
            .detailed("MDS_ALL_DOWN", line)
            .reports(Error, "MDS_ALL_DOWN", "1 filesystem is offline")
            .pass("02:14")
    }),
    ("gateway-gone", || {
        let gateway = Gateway {
            host: Some("node2".to_owned()),
            id: Some("s3.a".to_owned()),
            zone: None,
        };
        let running = [(GatewayKind::Rgw, [gateway].into())].into();
        monitors(&["node1", "node2", "node3"])
            .with(|play| play.health.gateways = Some(running))
            .told("02:11")
            .with(|play| play.health.gateways = Some(Default::default()))
            .told("02:13")
            .pass("02:14")
    }),
    ("monitor-down", || mons_down().pass("02:14")),
    ("data-unreachable", || {
        let inactive = "Reduced data availability: 12 pgs inactive, 12 pgs incomplete";
        Play::small()
            .detailed("PG_AVAILABILITY", "pg 2.1f is incomplete, acting [3,14,27]")
            .reports(Warning, "PG_AVAILABILITY", inactive)
            .pass("02:14")
    }),
    ("health-updated", || {
        let damaged = "Possible data damage: 1 pg inconsistent";
        let first = mons_down().told("02:14");
        first.reports(Error, "PG_DAMAGED", damaged).pass("02:31")
    }),
    ("health-cleared", || {
        with_third_monitor(mons_down().told("02:14")).calm("02:31")
    }),
    ("health-never-told", || {
        with_third_monitor(mons_down().failed("02:14"))
            .failed("02:28")
            .pass("02:31")
    }),
    // Checks that cannot run, for example because no monitor answers.
    ("no-monitor", || {
        monitors(&["node1", "node2", "node3"])
            .told("02:08")
            .blind(CEPH, TIMEOUT)
            .pass("02:09")
            .pass("02:14")
    }),
    ("no-manager", || {
        monitors(&["node1", "node2", "node3"])
            .told("02:08")
            .with(|play| play.health.is_stale = true)
            .blind(&[Capacity], &format!("ceph df: {NO_MANAGER}"))
            .pass("02:09")
            .pass("02:14")
    }),
    ("no-manager-while-requests-wait", || {
        let slow = "280 slow ops, oldest one blocked for 540 sec, osd.7 has slow ops";
        let waiting = Play::small()
            .reports(Warning, "SLOW_OPS", slow)
            .told("02:02")
            .told("02:08");
        waiting
            .with(|play| play.health.is_stale = true)
            .blind(&[Capacity], &format!("ceph df: {NO_MANAGER}"))
            .pass("02:09")
            .pass("02:19")
    }),
    ("blind-raised", || {
        Play::small()
            .told("02:08")
            .blind(CEPH, UNREADABLE)
            .pass("02:09")
            .pass("02:14")
    }),
    ("blind-cleared", || {
        let blind = Play::small()
            .blind(CEPH, UNREADABLE)
            .told("02:09")
            .told("02:14");
        blind.with(|play| play.unseen.clear()).calm("02:31")
    }),
    ("blind-never-told", || {
        let blind = Play::small()
            .blind(CEPH, UNREADABLE)
            .pass("02:09")
            .failed("02:14");
        blind
            .with(|play| play.unseen.clear())
            .failed("02:28")
            .pass("02:31")
    }),
    ("node-lost-by-consul", || {
        let lost = Play::small().told("02:08").are(
            "node4",
            Presence::Down(NodeDownReason::Left),
            "",
            false,
        );
        lost.up("osd.36-47").pass("02:09").pass("02:14")
    }),
    ("no-leader-raised", || {
        no_leader(Play::small()).pass("02:09").pass("02:14")
    }),
    ("no-leader-cleared", || {
        let lost = no_leader(Play::small()).told("02:09").told("02:14");
        lost.up("node2 node3")
            .with(|play| play.is_leaderless = false)
            .calm("02:31")
    }),
    // Problems with PetaSAN's iSCSI disks, such as a disk that no node serves.
    ("iscsi-unserved", || {
        let served = iscsi(Play::small(), true).told("02:10");
        let gone = iscsi(served, false);
        gone.pass("02:12").pass("02:13").pass("02:14")
    }),
    ("iscsi-forgotten", || {
        let served = iscsi(Play::small(), true).told("02:10");
        let started = served.with(|play| {
            play.iscsi.disks.clear();
            let uptimes = ["node1", "node2"].map(|node| (node.to_owned(), 0));
            play.iscsi.uptimes.extend(uptimes);
        });
        started.pass("02:12").pass("02:13").pass("02:14")
    }),
    ("iscsi-served", || iscsi(unserved(), true).calm("02:31")),
    ("iscsi-stopped", || {
        let gone = unserved();
        gone.with(|play| play.iscsi.disks.clear())
            .told("02:25")
            .calm("02:31")
    }),
];

fn nodes(number: usize) -> impl Iterator<Item = String> {
    (1..=number).map(|number| format!("node{number}"))
}

fn storage(number: usize) -> impl Iterator<Item = String> {
    (1..=number).map(|number| format!("storage-{number:04}"))
}

/// Returns the names of OSDs that fail together in a large cluster with 20 OSDs on each host: all
/// OSDs of the first 52 hosts, and some on every other host. `these` selects a part of the names,
/// for example `0..100` the first 100.
fn many(these: std::ops::Range<usize>) -> String {
    let of_host = |host: usize| {
        let (number, step) = match host {
            0..52 => (20, 1),
            52..88 => (13, 1),
            _ => (1 + host % 7, 3),
        };
        (0..number).map(move |place| format!("osd.{}", host * 20 + place * step))
    };
    (0..500)
        .flat_map(of_host)
        .take(these.end)
        .skip(these.start)
        .collect::<Vec<_>>()
        .join(" ")
}

/// Returns a cluster with two nodes in each rack. The ninth node is in no rack.
fn in_racks() -> Play {
    Play::of(nodes(9), 12).with(|play| {
        let racks = (1..=8).map(|number| {
            let rack = Domain {
                kind: "rack".to_owned(),
                name: format!("r{}", (number + 1) / 2),
            };
            (format!("node{number}"), vec![rack])
        });
        play.domains = racks.collect();
    })
}

/// Returns a cluster whose usage has grown by two percent a day for ten days. `permille` is the
/// usage at the end, in tenths of a percent.
fn growing(permille: u64) -> Play {
    let growing = (13..23)
        .flat_map(|day| [0, 4, 8, 12, 16, 20].map(|hour| (day, hour)))
        .fold(Play::small(), |play, (day, hour)| {
            let ago = (23 - day) * 24 - hour;
            play.used(permille - 13 - ago * 20 / 24)
                .told(&format!("2026-11-{day}T{hour:02}:00:00Z"))
        });
    growing.used(permille)
}

/// Returns a cluster with silences, an acknowledged OSD, and maintenance flags in Ceph.
fn at_work() -> Play {
    let play = Play::small().down("osd.24").told("02:14").acknowledged(
        Category::Osds,
        Some("the disk is ordered\r\nand comes on Thursday"),
    );
    let why = "the new rack is on its way, and until it is there nobody can do anything";
    let play = play
        .silence("node5 osd.30-33", "06:00", Some("more memory"))
        .silence("capacity", "2026-12-01T08:00:00Z", Some(why))
        .down("osd.30 osd.33");
    play.with(|play| {
        play.maintenance = ClusterFlags {
            flags: [Flag::Noout, Flag::Nodown, Flag::Norebalance].into(),
            flagged: 3,
            is_upgrading: false,
            mutes: ["OSD_DOWN", "OSDMAP_FLAGS"].map(str::to_owned).into(),
        };
    })
    .told("02:20")
}

fn monitors(names: &[&str]) -> Play {
    let names = names.iter().map(|name| (*name).to_owned());
    Play::small().with(|play| play.health.quorum.extend(names))
}

fn with_third_monitor(play: Play) -> Play {
    fine_again(play.with(|it| _ = it.health.quorum.insert("node3".to_owned())))
}

/// Returns a cluster in which a monitor has failed, while its machine is still up.
fn mons_down() -> Play {
    monitors(&["node1", "node2", "node3"])
        .told("02:00")
        .with(|play| _ = play.health.quorum.remove("node3"))
        .reports(Warning, "MON_DOWN", "1/3 mons down, quorum node1,node2")
}

fn fine_again(play: Play) -> Play {
    play.with(|play| _ = play.health.checks.remove("MON_DOWN"))
}

/// Stops two of Consul's three servers. Their machines stay up.
pub(super) fn no_leader(play: Play) -> Play {
    let gone = Presence::Down(NodeDownReason::Failed);
    let lost = play.are("node2 node3", gone, "", false).up("osd.12-35");
    lost.with(|it| it.is_leaderless = true)
}

fn ended() -> Play {
    Play::small().stopped("osd.24", Stop::Ended)
}

/// Returns a cluster in which the six OSDs on one DB device have ended.
fn shared_device() -> Play {
    let device = Disk {
        role: DiskRole::Db,
        id: Some("INTEL_SSDPE2KX010T8_PHLJ9150021X".to_owned()),
        device: Some("nvme0n1".to_owned()),
        ..Disk::default()
    };
    Play::small()
        .stopped("osd.24-29", Stop::Ended)
        .with(|play| {
            for metadata in play.evidence.metadata.values_mut() {
                metadata.disks.push(device.clone());
            }
            play.evidence.disks = Some(vec![(device, (24..=29).map(OsdId).collect())]);
        })
}

fn failing_disk() -> Play {
    let place = DiskLocation {
        places: vec!["sdb on node3".to_owned()],
        slot: Some("pci-0000:00:1f.2-ata-2".to_owned()),
        bytes: Some(960_197_124_096),
        daemons: vec!["osd.7".to_owned()],
    };
    let disk = "SAMSUNG_MZ7LH960_S45NNA0M312345".to_owned();
    Play::small().with(|play| {
        play.disks.known.insert(disk.clone(), place);
        play.disks.failing.insert(disk, true);
    })
}

fn failed_job(play: Play, failure: u64) -> Play {
    let job = FailedReplication {
        name: "nightly (00012)".to_owned(),
        source_and_target: "node2 to dr-site".to_owned(),
        modify_index: failure,
    };
    play.with(|play| _ = play.jobs.insert("00012".to_owned(), job))
}

#[test]
fn mail_is_the_all_clear_if_its_last_event_expires_in_the_same_pass() {
    let told = failed_job(Play::small().down("osd.1"), 1).told("02:14");
    let next_day = told.up("osd.1").pass("02:15").pass("2026-11-24T02:14:00Z");
    let kinds: Vec<_> = next_day.due().iter().map(|it| it.kind).collect();
    assert_eq!(kinds, [MailKind::Cleared]);
}

/// Adds two iSCSI disks with two paths each. If `is_served` is false, no node serves them.
pub(crate) fn iscsi(play: Play, is_served: bool) -> Play {
    let paths = ["node1", "node2"].map(|node| IscsiPath {
        node: Some(node.to_owned()),
        is_served,
    });
    let disk = IscsiDisk {
        created: Some(10),
        is_stopping: false,
        paths: paths.into(),
    };
    play.with(|play| {
        play.iscsi.is_fencing_on = Some(true);
        let disks = ["00001", "00002"].map(|id| (id.to_owned(), disk.clone()));
        play.iscsi.disks.extend(disks);
    })
}

/// Returns a cluster with two iSCSI disks that no node serves any longer. The mail about them has
/// been sent.
fn unserved() -> Play {
    let served = iscsi(Play::small(), true).told("02:10");
    let gone = iscsi(served, false);
    gone.told("02:12").told("02:13").told("02:14")
}

#[test]
fn clients_are_not_called_served_after_the_check_of_their_disks_is_turned_off() {
    let off = unserved().with(|play| play.checks.nodes = None);
    let text = super::order::mail(&off.pass("02:15").pass("02:19").pass("03:30"));
    assert!(text.contains("iSCSI disks are not checked"), "{text}");
}

#[test]
fn disk_that_is_started_again_still_has_its_problem() {
    let stopped = unserved()
        .with(|play| play.iscsi.disks.clear())
        .told("02:20");
    let started = iscsi(stopped, false).pass("02:21");
    let disk = Entity::IscsiDisk("00001".into());
    let problem = started.state.cluster.problem(&disk).unwrap();
    assert!(problem.is_active() && problem.is_announced());
}

/// Returns the cluster after a client has written to `vms` for this many times five minutes.
fn filled(mut play: Play, steps: u64) -> Play {
    let written = steps * 32 * TB / 100;
    let space = PoolSpace {
        stored: 17 * TB + written,
        room: 1376 * TB / 100 - written,
        objects: 0,
    };
    play.space.pool_space.insert("vms".to_owned(), space);
    play.usage.used_bytes = 3 * space.stored;
    play.pool.application = Some(Application::Rbd);
    play
}

#[test]
fn pool_without_room_stays_urgent_until_ceph_refuses_writes() {
    let mut play = Play::small();
    for step in 0..50 {
        let time = format!("{:02}:{:02}", step / 12, step % 12 * 5);
        // No room is left after 43 steps.
        play = filled(play, step.min(43)).told(&time);
        let urgency = play.state.cluster.assessment().urgency();
        assert!(step < 40 || urgency == Urgency::Now, "{time}: {urgency:?}");
    }
    let other = super::order::mail(&play.clone().down("osd.1").pass("04:06"));
    assert!(other.contains("pool vms has no room left"), "{other}");
    let full = play.reports(Error, "OSD_FULL", "1 full osd(s)");
    let text = super::order::mail(&full.pass("04:06"));
    super::order::assert_in_order(
        &text,
        &["1 OSD is full", "Cause:", "Pool vms has grown", "Clients:"],
    );
}
