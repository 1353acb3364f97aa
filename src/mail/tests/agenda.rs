//! The subject, the causes and the steps name the same faults in the same order.

use super::order::{assert_in_order, mail};
use super::overlaps::{
    with_blocked_data, with_damage, with_gateway, without_file_system, without_gateway,
    without_node5,
};
use super::stories::no_leader;
use super::suspects::{
    OF_CEPH, assert_lacks, mail_after, with_full_monitor_disk, with_monitors,
    without_monitor_of_node2,
};
use crate::facts::HealthSeverity::{Error, Warning};
use crate::facts::{DiskRole, NO_MONITOR, Rank, Stop};
use crate::tests::play::Play;

/// How a fault happens, and the words that name it in the subject, the causes and the steps.
type Fault = (fn(Play) -> Play, [&'static str; 3]);

const FAULTS: [Fault; 8] = [
    (without_node5, ["node5", "node5", "Check node5"]),
    (
        without_monitor_of_node2,
        ["monitors down", "monitor node2", "Start monitor"],
    ),
    (
        without_file_system,
        ["file system", "file system", "Start the metadata"],
    ),
    (without_gateway, ["gateway", "gateway", "Start the gateway"]),
    (without_manager, ["manager", "manager", "ceph-mgr"]),
    (
        with_full_monitor_disk,
        ["monitor's disk", "almost full", "Make room"],
    ),
    (with_damage, ["damaged", "damaged", "pg repair"]),
    (paused, ["paused", "paused", "unpause"]),
];

/// The second fault causes no mail. Without a manager, Ceph learns nothing about scrubs and
/// gateways, and the mail about a pause has said that all clients are blocked.
const NO_NEWS: [(&str, &str); 3] = [
    ("manager", "damaged"),
    ("manager", "gateway"),
    ("paused", "file system"),
];

fn without_manager(play: Play) -> Play {
    play.with(|it| it.usage.mgr_available = false)
}

fn paused(play: Play) -> Play {
    play.reports(Warning, "OSDMAP_FLAGS", "pauserd,pausewr flag(s) set")
}

#[test]
fn any_two_faults_have_one_order() {
    for (earlier, of_earlier) in FAULTS {
        for (later, of_later) in FAULTS.into_iter().filter(|(_, it)| *it != of_earlier) {
            if NO_NEWS.contains(&(of_earlier[0], of_later[0])) {
                continue;
            }
            let text = mail_after(|it| earlier(with_gateway(it).told("02:00")), later);
            let parts = [
                ("]", "Urgent:"),
                ("Urgent:", "Clients:"),
                ("First:", "Down:"),
            ];
            let orders = [0, 1, 2].map(|index| {
                let (begin, end) = parts[index];
                let part = text.split_once(begin).unwrap().1.split(end).next().unwrap();
                let place = |words: &str| {
                    part.find(words)
                        .unwrap_or_else(|| panic!("no {words:?} in {part:?} of {text}"))
                };
                place(of_earlier[index]) < place(of_later[index])
            });
            assert_eq!(orders, [orders[0]; 3], "{text}");
        }
    }
}

#[test]
fn three_faults_are_named_above_the_steps() {
    let before =
        |it: Play| without_monitor_of_node2(without_node5(it.silence("node5", "04:00", None)));
    let crashed = |it: Play| {
        with_blocked_data(it.stopped("osd.4", Stop::Ended).crashed(
            "osd.4",
            "02:19",
            Some(DiskRole::Data),
        ))
    };
    let expected = [
        "] URGENT: node5 and osd.4 down",
        "Cause: node5 is down",
        "osd.4",
        "monitor node2",
        "Do not wipe",
        "1. Clients need node5",
        "osd.4",
        "Start monitor node2",
    ];
    assert_in_order(&mail_after(before, crashed), &expected);
}

#[test]
fn manager_is_started_before_the_commands_that_need_it() {
    assert_in_order(
        &mail_after(with_damage, without_manager),
        &["restart --all 'ceph-mgr@*'", "ceph pg repair"],
    );
}

#[test]
fn gateway_is_not_started_on_a_node_that_is_off() {
    let at_work = |it: Play| {
        with_gateway(it)
            .silence("node2", "04:00", None)
            .down("node2 osd.12-23")
    };
    let text = mail_after(at_work, without_gateway);
    assert_in_order(
        &text,
        &[
            "1. Clients need node2",
            "2. When node2 is up again",
            "journalctl",
        ],
    );
}

#[test]
fn node_without_a_monitor_is_not_blamed_for_the_lost_quorum() {
    let text = mail_after(without_node5, |it| it.blind(&OF_CEPH, NO_MONITOR));
    assert_in_order(
        &text,
        &[
            "] URGENT: no monitor",
            "Also: node5",
            "1. On each monitor host",
            "Check node5",
        ],
    );
}

#[test]
fn first_timeout_is_no_election_if_most_monitors_are_on_dead_nodes() {
    let text = mail(
        &with_monitors(3)
            .down("node2 node3")
            .blind(&OF_CEPH, NO_MONITOR)
            .pass("02:01"),
    );
    assert_in_order(&text, &["Clients: may be blocked", "1. Check node2, node3"]);
    assert_lacks(
        &text,
        &["for some seconds", "ceph status", "would stop Ceph"],
    );
}

fn with_two_file_systems() -> Play {
    let ranks = [("home", "a"), ("projects", "b")].map(|(name, daemon)| Rank {
        file_system: name.to_owned(),
        daemon: Some(daemon.to_owned()),
        ..Rank::default()
    });
    with_monitors(3).with(|it| it.evidence.ranks = Some(ranks.into()))
}

#[test]
fn laggy_server_names_its_file_system_and_where_ceph_shows_it() {
    let play = with_two_file_systems().laggy(Warning, "FS_WITH_FAILED_MDS", &["b"]);
    let text = mail(&play.pass("02:01").pass("02:02"));
    assert_in_order(
        &text,
        &[
            "] URGENT: file system projects is degraded",
            "yes, now",
            "1. Start",
            "ceph mds stat",
        ],
    );
    assert_lacks(&text, &["home"]);
}

#[test]
fn second_laggy_file_system_is_news_but_cephs_own_check_for_the_first_is_not() {
    let told = || {
        with_two_file_systems()
            .with(|it| it.health.has_cephadm = true)
            .laggy(Error, "MDS_ALL_DOWN", &["a"])
            .told("02:01")
            .told("02:02")
    };
    let both = told().laggy(Error, "MDS_ALL_DOWN", &["a", "b"]);
    let text = mail(&both.pass("02:20").pass("02:21"));
    assert_in_order(
        &text,
        &[
            "home, projects are offline",
            "ceph orch ps",
            "systemctl start --all 'ceph-*@mds.*'",
        ],
    );

    let failed = told()
        .reports(Error, "MDS_ALL_DOWN", "1 filesystem is offline")
        .detailed(
            "MDS_ALL_DOWN",
            "fs home is offline because no MDS is active for it.",
        );
    assert!(failed.pass("02:20").pass("02:21").due().is_empty());
}

#[test]
fn read_only_file_system_has_the_name_that_its_server_serves() {
    let play = with_two_file_systems()
        .reports(Warning, "MDS_READ_ONLY", "1 MDSs are read only")
        .detailed("MDS_READ_ONLY", "mds.b(mds.0): MDS in read-only mode");
    let text = mail(&play.pass("02:01").pass("02:02"));
    assert_in_order(
        &text,
        &[
            "] URGENT: file system projects is read-only",
            "cannot write to file system projects",
        ],
    );
    assert_lacks(&text, &["home"]);
}

#[test]
fn agent_is_a_suspect_while_ceph_counts_the_osds_of_its_node_as_up() {
    let two_hosts = Play::of((1..=2).map(|it| format!("node{it}")), 1).told("02:00");
    let text = |play: Play| mail(&play.pass("02:01").pass("02:02"));
    let dead = two_hosts.down("node2 osd.1");
    assert_in_order(
        &text(dead.clone().up("osd.1")),
        &["Check node2", "restart the Consul agent"],
    );
    assert_lacks(&text(dead), &["Consul agent"]);
}

#[test]
fn crash_is_looked_up_before_its_osd_is_started_also_beside_another_failure() {
    let looping = |it: Play| {
        let times = ["01:58", "01:59", "02:00"].into_iter();
        let crashed = times.fold(it.stopped("osd.4", Stop::Ended), |play, time| {
            play.crashed("osd.4", time, None)
        });
        crashed.failing_at("osd.4", "A.cc: 1: FAILED")
    };
    let text = mail_after(looping, |it| it.stopped("osd.5", Stop::Silent));
    let expected = [
        "Cause: osd.5",
        "Also: osd.4 crashed 3 times",
        "Restart osd.5",
        "search tracker",
        "When that error is fixed",
    ];
    assert_in_order(&text, &expected);
}

#[test]
fn dead_host_precedes_its_gateway_also_without_consul() {
    let text = mail_after(
        |it| with_gateway(it.with(|it| it.checks.nodes = None)),
        |it| {
            without_gateway(without_monitor_of_node2(
                it.stopped("osd.12-23", Stop::Silent),
            ))
        },
    );
    assert_in_order(&text, &["1. Check node2", "2. When node2 is up again"]);
}

#[test]
fn gateway_that_ceph_still_lists_gives_no_comfort_if_its_node_is_down() {
    let text = mail_after(with_gateway, |it| it.down("node2 osd.12-23"));
    assert_in_order(&text, &["unless they use the S3 gateway on node2"]);
    assert_in_order(
        &mail_after(with_gateway, without_node5),
        &["can read and write everything"],
    );
}

#[test]
fn monitor_of_a_dead_node_is_no_second_answer_beside_the_cause() {
    let text = mail_after(
        |it| it,
        |it| without_monitor_of_node2(it.down("node2 osd.12-23")),
    );
    assert_in_order(
        &text,
        &[
            "but today. Cause: node2 is down",
            "Also: monitor node2 is down, so Ceph has no spare monitor",
        ],
    );
}

#[test]
fn own_network_is_no_suspect_while_the_monitors_answer() {
    let text = mail_after(without_manager, no_leader);
    assert_in_order(&text, &["Restart Consul on node2, node3"]);
    assert_lacks(&text, &["Check the network"]);
}

#[test]
fn subject_names_the_newest_of_three_harms() {
    let before = |it: Play| {
        without_gateway(with_gateway(it).told("02:00")).reports(Error, "OSD_FULL", "1 full osd(s)")
    };
    let hang = |it: Play| {
        it.reports(
            Warning,
            "SLOW_OPS",
            "31 slow ops, oldest one blocked for 140 sec",
        )
    };
    assert_in_order(
        &mail_after(before, hang),
        &[
            "] URGENT: clients cannot write",
            "also clients wait",
            "Urgent:",
        ],
    );
}

#[test]
fn known_fault_with_a_long_title_does_not_push_the_news_out_of_the_subject() {
    let very_full = |it: Play| it.reports(Warning, "OSD_BACKFILLFULL", "1 backfillfull osd(s)");
    assert_in_order(
        &mail_after(with_full_monitor_disk, very_full),
        &["] URGENT: a monitor's disk", "is backfillfull", "Urgent:"],
    );
}

#[test]
fn damage_is_the_cause_of_a_file_system_that_is_offline() {
    let damaged =
        |it: Play| without_file_system(it).reports(Error, "MDS_DAMAGE", "1 mds daemon damaged");
    assert_in_order(
        &mail_after(|it| it, damaged),
        &[
            "] URGENT: CephFS metadata is damaged",
            "Cause: CephFS metadata is damaged",
        ],
    );
}

#[test]
fn node_lives_while_ceph_could_not_answer_without_its_monitor() {
    let names = || (1..=3).map(|it| format!("node{it}"));
    let healthy = Play::of(names(), 1)
        .with(|it| it.health.quorum = names().collect())
        .told("02:00");
    let one_down = without_monitor_of_node2(healthy.down("node2 osd.1"))
        .told("02:01")
        .told("02:05");
    let lost = one_down.down("node3").up("osd.2").pass("02:06");
    let text = mail(&lost.clone().pass("02:12").pass("02:20"));
    assert_in_order(&text, &["Restart the Consul agent on node3"]);
    assert_lacks(&text, &["nodes down"]);
    // It may just have been dying.
    let later = mail(&lost.blind(&OF_CEPH, NO_MONITOR).pass("02:07"));
    assert_in_order(
        &later,
        &[
            "] URGENT: 2 of 3 nodes down",
            "yes, now",
            "1. Check node3, node2",
        ],
    );
}

#[test]
fn silence_stays_above_the_steps_and_accounts_for_its_monitor() {
    let at_work = |it: Play| {
        without_monitor_of_node2(it.silence("node2", "04:00", None).down("node2 osd.12-23"))
    };
    let of_space = mail_after(at_work, |it| {
        it.reports(Warning, "OSD_NEARFULL", "1 nearfull osd(s)")
    });
    assert_in_order(
        &of_space,
        &["Note: node2 is down", "no spare monitor", "First:"],
    );
    assert_lacks(&of_space, &["Reason:", "Also:"]);
    let of_three = mail_after(at_work, |it| paused(it.stopped("osd.4", Stop::Ended)));
    assert_in_order(&of_three, &["silenced until 04:00", "First:"]);
}
