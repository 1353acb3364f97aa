//! The first step follows from all that is known, and a mail says each thing once.

use super::order::{assert_in_order, mail};
use super::{PLAYED, render_parts};
use crate::config::{CheckName, Language};
use crate::facts::HealthSeverity::{Error, Warning};
use crate::facts::{Balancer, DiskRole, NO_MONITOR, OsdId, Stop};
use crate::tests::play::Play;

pub(crate) const OF_CEPH: [CheckName; 3] =
    [CheckName::Capacity, CheckName::Osds, CheckName::Health];

#[track_caller]
pub(super) fn assert_lacks(text: &str, words: &[&str]) {
    assert!(!words.iter().any(|it| text.contains(it)), "{text}");
}

pub(crate) fn with_monitors(number: usize) -> Play {
    let names = (1..=number).map(|it| format!("node{it}"));
    Play::small()
        .with(|it| it.health.quorum = names.collect())
        .told("02:00")
}

fn without_monitors(play: Play) -> String {
    let blind = play.blind(&OF_CEPH, NO_MONITOR);
    mail(&blind.pass("02:12").pass("02:13").pass("02:14"))
}

#[test]
fn removed_osds_stay_the_suspects_after_the_manager_has_forgotten_their_groups() {
    let in_state = |state: &'static str| {
        move |it: &mut Play| it.health.pg_states = [(state.to_owned(), 4)].into()
    };
    let stranded = Play::small()
        .told("01:00")
        .stopped("osd.1 osd.13 osd.25", Stop::Orderly)
        .with(in_state("down"))
        .failed("02:00")
        .failed("02:01");
    let purged = stranded
        .removed("osd.1 osd.13 osd.25")
        .with(in_state("stale+peered"));
    let purged = purged.reports(
        Warning,
        "PG_AVAILABILITY",
        "Reduced data availability: 4 pgs inactive",
    );
    let play = purged.with(|it| it.pool.min_size = 4).failed("02:05");
    let text = mail(&play.with(in_state("unknown")).failed("02:10").pass("04:00"));
    assert_in_order(
        &text,
        &[
            "Do not wipe",
            "Do not wipe or reuse the disks of osd.1, osd.13, osd.25 in node1, node2, node3",
        ],
    );
    assert_lacks(&text, &["Check the network", "All OSDs are up"]);
}

#[test]
fn silenced_monitor_is_started_first_even_after_its_silence() {
    let text = without_monitors(with_monitors(2).silence("node2", "03:00", None));
    assert_in_order(
        &text,
        &[
            "node2 are silenced until 03:00",
            "If it is off, power it on",
            "start ceph-mon@node2",
        ],
    );
    assert_lacks(&text, &["Check the network"]);
    let ended = without_monitors(with_monitors(2).silence("node2", "02:13", None));
    assert_in_order(
        &ended,
        &["Ceph needs both monitors", "If it is off, power it on"],
    );
    // One of three explains only half of it.
    let three = without_monitors(with_monitors(3).silence("node2", "03:00", None));
    assert_in_order(
        &three,
        &[
            "Cause: monitors node1, node3 do not answer, and monitor node2 is under maintenance",
            "1. On each monitor host (node1, node3)",
            "2. Call anyone who is working on node2. If it is off, power it on",
            "Check the network of host node1",
        ],
    );
}

#[test]
fn missing_monitor_is_named_and_the_subject_does_not_frighten() {
    let down = with_monitors(3)
        .with(|it| _ = it.health.quorum.remove("node2"))
        .reports(Warning, "MON_DOWN", "1/3 mons down, quorum node1,node3");
    let down = down.pass("02:05").pass("02:06").pass("02:07");
    let expected = [
        "] Today: 1 of 3 monitors down (node2) Urgent: not now",
        "monitor node2 is down. Ceph still runs with 2 monitors, which is the minimum",
        "Do not reboot node1 or node3",
    ];
    assert_in_order(&mail(&down), &expected);
    assert_in_order(
        &without_monitors(down.told("02:08")),
        &["First: 1. Start monitor node2"],
    );
}

#[test]
fn osd_that_crashes_alike_again_and_again_is_not_simply_started() {
    let mut play = Play::small().stopped("osd.4", Stop::Ended);
    for time in ["02:11", "02:12", "02:13"] {
        play = play.crashed("osd.4", time, None);
    }
    let play = (play.failing_at("osd.4", "A.cc: 1: FAILED")).reports(
        Warning,
        "RECENT_CRASH",
        "3 daemons have recently crashed",
    );
    let text = mail(&play.pass("02:14").pass("02:40"));
    let expected = [
        "crashed 3 times with the same error",
        "1. Read why osd.4 crashed, and search tracker.ceph.com",
        "journalctl",
        "When that error is fixed",
    ];
    assert_in_order(&text, &expected);
    assert_lacks(&text, &["archive"]);
}

#[test]
fn network_is_not_blamed_first_if_the_machine_answers() {
    let one_each = with_monitors(3)
        .with(|it| it.checks.nodes = None)
        .told("02:01");
    for osds in ["osd.12", "osd.12-23"] {
        let text = mail(&one_each.clone().stopped(osds, Stop::Silent).pass("02:14"));
        assert_in_order(&text, &["although", "Restart osd.12"]);
        assert_lacks(&text, &["Check the network", "power"]);
    }
    let dark = mail(&one_each.stopped("osd.48-59", Stop::Silent).pass("02:14"));
    assert_in_order(&dark, &["Check node5: power, console, network"]);
}

#[test]
fn slow_osds_of_one_host_point_to_its_controller() {
    for (third, step) in [
        (14, "Check the disk controller of node2"),
        (30, "Check the disks of osd."),
    ] {
        let figures = (0..60).map(|id| {
            (
                OsdId(id),
                if [12, 13, third].contains(&id) {
                    300
                } else {
                    8
                },
            )
        });
        let play = Play::small()
            .with(|it| it.evidence.latencies = figures.collect())
            .reports(
                Warning,
                "SLOW_OPS",
                "31 slow ops, oldest one blocked for 140 sec",
            );
        assert_in_order(
            &mail(&play.pass("02:13").pass("02:14")),
            &[&format!("First: {step}")],
        );
    }
}

#[test]
fn disk_that_could_not_read_is_named_after_the_log_has_dropped_its_line() {
    let play = Play::small()
        .reports(
            Error,
            "PG_DAMAGED",
            "Possible data damage: 1 pg inconsistent",
        )
        .detailed(
            "PG_DAMAGED",
            "pg 2.1f is active+clean+inconsistent, acting [3,14,27]",
        )
        .with(|it| {
            it.evidence.read_errors = [("2.1f".into(), OsdId(14)), ("2.9".into(), OsdId(3))].into()
        })
        .pass("02:12")
        .with(|it| it.evidence.read_errors.clear());
    let text = mail(&play.pass("02:13").pass("02:14"));
    assert_in_order(
        &text,
        &[
            "1. Check the disk of osd.14 on node2.",
            "ceph pg repair 2.1f",
            "Replace a faulty disk only after the repair",
            "ok-to-stop osd.14",
        ],
    );
    assert_lacks(&text, &["osd.3", "osd.27"]);
}

#[test]
fn metadata_servers_are_started_where_they_ran() {
    let mut play = Play::small();
    let places = [("mds.a", "node2"), ("mds.b", "node4"), ("osd.1", "node1")];
    let places = places.map(|(name, host)| (name.to_owned(), host.to_owned()));
    play.state
        .cluster
        .machines
        .topology
        .update_daemons(&places.into(), true);
    let play = play.with(|it| it.evidence.places = Some([].into()));
    let offline = play.reports(Error, "MDS_ALL_DOWN", "1 filesystem is offline");
    assert_in_order(
        &mail(&offline.pass("02:13").pass("02:14")),
        &["metadata servers on node2, node4"],
    );
}

#[test]
fn metadata_server_has_its_name_in_a_command() {
    for (detail, name) in [("mdsa(mds.0): 5 slow requests", "a"), ("", "'*'")] {
        let play = Play::small()
            .reports(Warning, "MDS_SLOW_REQUEST", "1 MDSs report slow requests")
            .detailed("MDS_SLOW_REQUEST", detail);
        assert_in_order(
            &mail(&play.pass("02:13").pass("02:14")),
            &[&format!("ceph tell mds.{name} dump")],
        );
    }
}

#[test]
fn balancer_without_a_mode_gets_one() {
    for (is_on, has_mode) in [(true, false), (false, false), (false, true)] {
        let play = Play::small()
            .with(|it| it.evidence.balancer = Some(Balancer { is_on, has_mode }))
            .reports(Warning, "OSD_NEARFULL", "2 nearfull osd(s)");
        let text = mail(&play.pass("02:00").pass("02:14").pass("03:14"));
        assert!(text.contains("ceph balancer on"), "{text}");
        assert_eq!(
            text.contains("mode crush-compat ceph balancer on"),
            !has_mode,
            "{text}"
        );
    }
}

#[test]
fn good_news_reads_as_good_news() {
    let degraded = Play::small().reports(Warning, "FS_DEGRADED", "1 filesystem is degraded");
    let told = degraded.told("02:00").told("02:01").told("02:02");
    let text = mail(&told.with(|it| it.health.checks.clear()).calm("02:30"));
    assert_in_order(&text, &["Solved:", "the file system works again"]);
    assert_lacks(&text, &["is degraded"]);
}

#[test]
fn new_incident_does_not_say_when_the_last_one_ended() {
    let blocked = Play::small()
        .down("osd.1 osd.13")
        .told("02:00")
        .told("02:01");
    let over = blocked.up("osd.1 osd.13").told("02:05").pass("02:09");
    assert_in_order(&mail(&over), &["again since 02:05"]);
    assert_lacks(
        &mail(&over.told("02:10").down("osd.30").pass("02:15")),
        &["again since"],
    );
}

#[test]
fn reason_and_cause_never_say_the_same() {
    for (name, play, pending) in PLAYED.iter() {
        let (text, _) = render_parts(&play.notice(pending), &play.sender(Language::English));
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        let reason = text
            .split_once("Reason: ")
            .and_then(|(_, it)| it.split_once(". Cause: "));
        if let Some((reason, rest)) = reason {
            assert!(!rest.starts_with(reason), "{name}: {text}");
        }
    }
}

#[test]
fn cause_says_more_than_the_subject() {
    let very_full = Play::small().reports(Warning, "OSD_BACKFILLFULL", "1 backfillfull osd(s)");
    let nearly_full = Play::small().reports(Warning, "OSD_NEARFULL", "2 nearfull osd(s)");
    let plays = [
        very_full,
        nearly_full,
        with_full_monitor_disk(Play::small()),
    ];
    let plays = plays.map(|it| it.pass("02:00").pass("02:14").pass("03:14"));
    for play in plays.iter().chain(PLAYED.iter().map(|(_, it, _)| it)) {
        let text = mail(play);
        let (subject, answers) = text.split_once(" Urgent: ").unwrap();
        let (_, title) = subject.split_once("] ").unwrap();
        let repeats = [
            format!("Cause: {title}, since"),
            format!("Reason: {title}."),
        ];
        assert_lacks(answers, &repeats.each_ref().map(String::as_str));
    }
}

pub(super) fn with_full_monitor_disk(play: Play) -> Play {
    play.reports(
        Error,
        "MON_DISK_CRIT",
        "mon node1 is very low on available space",
    )
}

pub(super) fn without_monitor_of_node2(play: Play) -> Play {
    play.with(|it| _ = it.health.quorum.remove("node2"))
        .reports(Warning, "MON_DOWN", "1/3 mons down, quorum node1,node3")
}

/// Returns the mail about the second fault, after the first has been reported.
pub(super) fn mail_after(first: impl Fn(Play) -> Play, second: impl Fn(Play) -> Play) -> String {
    let told = first(with_monitors(3))
        .told("02:01")
        .told("02:05")
        .told("02:15");
    mail(&second(told).pass("02:20").pass("02:25").pass("02:40"))
}

#[test]
fn failure_that_blocks_no_client_is_not_blamed_for_a_harm() {
    let slow = "31 slow ops, oldest one blocked for 140 sec";
    for bystander in [with_full_monitor_disk, without_monitor_of_node2] {
        for (code, summary, title) in [
            (
                "MDS_READ_ONLY",
                "1 MDSs are read only",
                "a file system is read-only",
            ),
            ("SLOW_OPS", slow, "clients wait for I/O"),
        ] {
            let harm = |play: Play| play.reports(Warning, code, summary);
            let text = mail_after(bystander, harm);
            assert!(
                text.starts_with(&format!("[prod] URGENT: {title}")),
                "{text}"
            );
            assert_lacks(&text, &["Cause: a monitor", "Cause: monitor"]);
            let reverse = mail_after(harm, bystander);
            assert_in_order(
                &reverse,
                &[&format!("] URGENT: {title}; "), "monitor", "Urgent: yes"],
            );
            assert_lacks(&reverse, &["Cause: a monitor", "Cause: monitor"]);
        }
    }
}

#[test]
fn monitor_is_not_started_on_a_machine_that_is_down() {
    let one = with_monitors(5)
        .with(|it| _ = it.health.quorum.remove("node4"))
        .reports(
            Warning,
            "MON_DOWN",
            "1/5 mons down, quorum node1,node2,node3,node5",
        );
    let two = (one.told("02:01").told("02:15").down("node2 osd.12-23"))
        .with(|it| _ = it.health.quorum.remove("node2"))
        .reports(
            Warning,
            "MON_DOWN",
            "2/5 mons down, quorum node1,node3,node5",
        );
    let text = mail(&two.pass("02:20").pass("02:25"));
    assert_in_order(&text, &["start ceph-mon@node4", "Check node2: power"]);
    assert_lacks(&text, &["ceph-mon@node2"]);
}

#[test]
fn first_step_is_for_the_reason_to_get_up() {
    let text = mail_after(with_full_monitor_disk, |it| it.down("node5 osd.48-59"));
    assert_in_order(&text, &["1. Make room for monitor", "2. Check node5"]);
}

#[test]
fn monitor_is_not_started_on_a_host_under_maintenance() {
    let work = (with_monitors(5).with(|it| it.checks.nodes = None))
        .silence("node5", "04:00", None)
        .stopped("osd.48-59", Stop::Orderly)
        .with(|it| _ = it.health.quorum.remove("node5"));
    let two = (work
        .told("02:01")
        .with(|it| _ = it.health.quorum.remove("node4")))
    .reports(
        Warning,
        "MON_DOWN",
        "2/5 mons down, quorum node1,node2,node3",
    );
    let text = mail(&two.pass("02:20").pass("02:25"));
    assert_in_order(&text, &["1. Start monitor node4."]);
    assert_lacks(&text, &["ceph-mon@node5"]);
}

#[test]
fn all_clear_names_the_harm_before_a_failure_that_blocked_no_client() {
    let both = with_full_monitor_disk(with_monitors(3)).reports(
        Error,
        "MDS_ALL_DOWN",
        "1 filesystem is offline",
    );
    let told = both.told("02:01").told("02:05");
    let text = mail(&told.with(|it| it.health.checks.clear()).calm("02:30"));
    assert_in_order(&text, &["solved: the file system works again Urgent"]);
}

#[test]
fn disk_to_replace_is_named_beside_that_of_a_later_failure() {
    let first =
        Play::small()
            .stopped("osd.4", Stop::Ended)
            .crashed("osd.4", "02:00", Some(DiskRole::Data));
    let second = first.told("02:01").stopped("osd.5", Stop::Ended);
    let text = mail(&second.pass("02:20").pass("02:31"));
    assert_in_order(
        &text,
        &["Also: osd.4 crashed", "disk of osd.4 on node1", "Down:"],
    );
    assert_eq!(text.matches("data disk: ").count(), 2, "{text}");
}
