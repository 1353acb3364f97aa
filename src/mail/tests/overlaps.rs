//! With two faults, the one that matters more leads, and each step fits the other fault too.

use super::order::{assert_in_order, mail};
use super::stories::{iscsi, no_leader};
use super::suspects::{
    OF_CEPH, assert_lacks, mail_after, with_full_monitor_disk, with_monitors,
    without_monitor_of_node2,
};
use crate::facts::HealthSeverity::{Error, Warning};
use crate::facts::{DiskRole, Gateway, GatewayKind, NO_MONITOR, OsdId, Stop};
use crate::tests::play::Play;

pub(super) fn without_file_system(play: Play) -> Play {
    play.reports(Error, "MDS_ALL_DOWN", "1 filesystem is offline")
}

pub(super) fn without_node5(play: Play) -> Play {
    play.down("node5 osd.48-59")
}

#[test]
fn node_is_blamed_for_a_file_system_only_if_that_did_not_fail_earlier() {
    let expected = [
        "] URGENT: a file system is offline; also node down: node5",
        "Also: node5 is down",
        "1. Start the metadata",
        "2. Check node5",
    ];
    assert_in_order(&mail_after(without_file_system, without_node5), &expected);
    let together = mail_after(|it| it, |it| without_file_system(without_node5(it)));
    assert_in_order(
        &together,
        &[
            "] URGENT: node down: node5; a file system",
            "1. Check node5",
        ],
    );
    assert_lacks(&together, &["; also", "more problem"]);
}

#[test]
fn reason_for_the_urgency_leads_the_subject_and_the_cause() {
    let osd = |it: Play| it.stopped("osd.50", Stop::Ended);
    let expected = [
        "] URGENT: a monitor's disk is almost full: node1; also osd.50 down",
        "Cause: monitor node1 may stop",
    ];
    assert_in_order(&mail_after(with_full_monitor_disk, osd), &expected);
    let text = mail_after(without_monitor_of_node2, osd);
    assert_in_order(
        &text,
        &[
            "(node2); also 1 OSD down",
            "Cause: monitor node2 is down",
            "1. Start monitor",
        ],
    );
    assert_lacks(&text, &["Reason:"]);
}

#[test]
fn step_for_the_other_topic_is_there_and_making_room_comes_last() {
    let of_space = mail_after(without_monitor_of_node2, |it| it.used(612));
    assert_in_order(&of_space, &["1. Start monitor node2", "2. Delete data"]);
    let of_osd = mail_after(|it| it.used(860), |it| it.stopped("osd.50", Stop::Ended));
    assert_in_order(
        &of_osd,
        &[
            "] Today: 1 OSD down",
            "Also: storage 86 % full",
            "1. Start osd.50",
            "2. Delete data",
        ],
    );
}

#[test]
fn whoever_works_on_a_needed_node_is_called_before_it_gets_power() {
    let at_work = |it: Play| without_node5(it.silence("node5", "04:00", None));
    let blocked = |it: Play| with_blocked_data(it.down("node4 osd.36-47"));
    let expected = [
        "Also: node5 is down; its alerts are silenced",
        "Check node4: power",
        "Clients need node5",
        "Call anyone",
        "If it is off, power it on",
    ];
    assert_in_order(&mail_after(at_work, blocked), &expected);
}

#[test]
fn faulty_disk_is_kept_while_pools_are_blocked() {
    let play = (with_monitors(3).stopped("osd.4", Stop::Ended))
        .crashed("osd.4", "02:01", Some(DiskRole::Data))
        .with(|it| it.pool.min_size = 4)
        .with(|it| it.health.pg_states = [("peering".to_owned(), 4)].into())
        .reports(
            Warning,
            "PG_AVAILABILITY",
            "Reduced data availability: 4 pgs inactive",
        );
    let text = mail(&play.pass("02:02").pass("02:06"));
    assert_in_order(
        &text,
        &["cannot reach part of the data", "do not throw it away"],
    );
}

#[test]
fn consul_is_not_restarted_on_a_node_that_is_off() {
    let at_work = |it: Play| it.silence("node3", "04:00", None).down("node3 osd.24-35");
    let text = mail_after(at_work, |it| no_leader(it).down("osd.24-35"));
    assert_in_order(&text, &["Restart Consul on node2.", "Consul needs node3"]);
}

#[test]
fn consul_is_blamed_for_stopped_disks_and_for_nothing_in_ceph() {
    let text = mail_after(|it| without_file_system(iscsi(it, true)), no_leader);
    assert_in_order(
        &text,
        &[
            "Cause: Consul is down on node2, node3",
            "Also: no metadata server (MDS) is active",
        ],
    );
}

#[test]
fn metadata_server_is_restarted_on_its_host_and_not_started_on_a_dead_one() {
    let with_servers = |mut play: Play| {
        let places = [("mds.a", "node2"), ("mds.b", "node5")]
            .map(|(it, host)| (it.to_owned(), host.to_owned()));
        play.state
            .cluster
            .machines
            .topology
            .update_daemons(&places.into(), true);
        play
    };
    let read_only = mail_after(with_servers, |it| {
        it.reports(Warning, "MDS_READ_ONLY", "1 MDSs are read only")
            .detailed("MDS_READ_ONLY", "mds.a(mds.0): MDS in read-only mode")
    });
    assert_in_order(
        &read_only,
        &[
            "journalctl -n 100 -u ceph-mds@a",
            "systemctl restart ceph-mds@a # node2",
        ],
    );
    let offline = mail_after(with_servers, |it| without_file_system(without_node5(it)));
    assert_in_order(&offline, &["Start the metadata server on node2."]);
    let both_off = mail_after(with_servers, |it| {
        without_file_system(it.down("node2 node5"))
    });
    assert_in_order(
        &both_off,
        &["When node2, node5 are up again, start the metadata"],
    );
}

#[test]
fn mail_about_space_names_the_urgent_one_of_two_other_problems() {
    let text = mail_after(
        |it| without_node5(with_full_monitor_disk(it)),
        |it| it.used(612),
    );
    assert_in_order(
        &text,
        &["] URGENT: a monitor's disk is almost full: node1; also storage"],
    );
}

#[test]
fn all_clients_are_brought_back_before_room_is_made() {
    let text = mail_after(
        |it| it.reports(Error, "OSD_FULL", "1 full osd(s)"),
        without_file_system,
    );
    assert_in_order(
        &text,
        &[
            "1. Raise the limit",
            "2. Start the metadata",
            "add OSDs",
            "set the limit back",
        ],
    );
}

#[test]
fn lost_leader_that_will_stop_iscsi_leads_from_its_first_mail() {
    let one = iscsi(with_monitors(3), true)
        .stopped("osd.50", Stop::Ended)
        .told("02:01");
    let text = mail(&no_leader(one).pass("02:05"));
    assert_in_order(
        &text,
        &[
            "] URGENT: Consul has no leader; also 1 OSD down",
            "1. Restart Consul",
        ],
    );
}

#[test]
fn dead_nodes_stay_the_cause_when_consul_loses_its_leader_too() {
    let dead = |it: Play| it.down("node2 node3 osd.12-35").blind(&OF_CEPH, NO_MONITOR);
    let text = mail_after(dead, |play| play.with(|it| it.is_leaderless = true));
    assert_in_order(&text, &["] URGENT: 2 nodes down"]);
    assert_lacks(&text, &["Cause: Consul", "Call anyone"]);
}

pub(super) fn with_blocked_data(play: Play) -> Play {
    let summary = "Reduced data availability: 4 pgs inactive";
    play.reports(Warning, "PG_AVAILABILITY", summary)
}

#[test]
fn machine_at_work_and_one_that_failed_get_a_step_each_without_consul() {
    let at_work = |it: Play| {
        let without_consul = it.with(|it| it.checks.nodes = None);
        without_consul
            .silence("node5", "04:00", None)
            .stopped("osd.48-59", Stop::Orderly)
    };
    let text = mail_after(at_work, |it| {
        with_blocked_data(it.stopped("osd.36-47", Stop::Silent))
    });
    let expected = [
        "all OSDs of node5 are down; their alerts are silenced",
        "Check node4: power",
        "Clients need node5",
    ];
    assert_in_order(&text, &expected);
    assert_in_order(&text, &["Perhaps node4 is off"]);
    let of_space = mail_after(at_work, |it| it.used(860));
    assert_in_order(
        &of_space,
        &["Note: all OSDs of node5 are down; their alerts"],
    );
    let of_node = |it: Play| without_node5(it.silence("node5", "04:00", None));
    assert_in_order(
        &mail_after(of_node, |it| it.used(860)),
        &["Note: node5 is down; its alerts"],
    );
}

#[test]
fn cause_names_the_host_of_the_new_failure_if_the_subject_cannot() {
    let ended = |it: Play| it.stopped("osd.4", Stop::Ended);
    let text = mail_after(|it| it.stopped("osd.50", Stop::Silent), ended);
    assert_in_order(&text, &["Cause: The process of osd.4 ended on node1."]);
    assert_in_order(
        &mail_after(|it| it, ended),
        &["Cause: The process of osd.4 ended."],
    );
}

#[test]
fn balancer_is_not_advised_while_copies_are_missing() {
    let full = |it: Play| it.reports(Warning, "OSD_BACKFILLFULL", "1 backfillfull osd(s)");
    let text = mail_after(without_node5, full);
    assert_in_order(
        &text,
        &["Make room on the fullest OSDs", "ceph osd df tree"],
    );
    assert_lacks(&text, &["balancer"]);
}

#[test]
fn cause_names_the_problem_that_has_the_first_step() {
    let lost_agent = |it: Play| it.down("node4").up("osd.36-47");
    let text = mail_after(without_node5, lost_agent);
    assert_in_order(
        &text,
        &[
            "Cause: node5 is down",
            "Also: No answer from Consul on node4",
            "1. Check node5",
        ],
    );
}

pub(super) fn with_damage(play: Play) -> Play {
    play.reports(
        Error,
        "PG_DAMAGED",
        "Possible data damage: 1 pg inconsistent",
    )
}

#[test]
fn osd_is_started_before_damage_is_repaired() {
    let osd = |it: Play| it.stopped("osd.50", Stop::Ended);
    for text in [mail_after(with_damage, osd), mail_after(osd, with_damage)] {
        assert_in_order(
            &text,
            &[
                "] Today: 1 OSD down",
                "Cause: The process of osd.50",
                "1. Start osd.50",
                "ceph pg repair",
            ],
        );
    }
}

#[test]
fn osd_is_not_the_only_cause_of_blocked_data_while_a_node_is_down() {
    let text = mail_after(without_node5, |it| {
        with_blocked_data(it.stopped("osd.4", Stop::Ended))
    });
    assert_in_order(
        &text,
        &["osd.4 ended on node1", "Also: node5 is down", "First:"],
    );
}

#[test]
fn consul_comes_before_a_node_that_is_none_of_its_servers() {
    let text = mail_after(
        |it| no_leader(iscsi(it, true)),
        |it| no_leader(without_node5(it)),
    );
    assert_in_order(&text, &["1. Restart Consul on node2, node3", "Check node5"]);
}

#[test]
fn dark_machine_of_a_monitor_is_the_first_suspect_without_consul() {
    let dark = |it: Play| {
        without_monitor_of_node2(
            it.with(|it| it.checks.nodes = None)
                .stopped("osd.12-23", Stop::Silent),
        )
    };
    let text = mail_after(dark, |it| it.blind(&OF_CEPH, NO_MONITOR));
    assert_in_order(&text, &["First: 1. If node2 is off, power it on"]);
}

#[test]
fn monitor_is_started_too_if_it_fails_with_the_osds_of_a_machine_that_runs() {
    let both = |it: Play| without_monitor_of_node2(it.stopped("osd.12-23", Stop::Ended));
    let text = mail_after(|it| it, both);
    assert_in_order(
        &text,
        &[
            "Start osd.12-23",
            "Start monitor node2",
            "start ceph-mon@node2",
        ],
    );
}

#[test]
fn most_monitors_are_not_called_down_while_ceph_answers() {
    let play = with_monitors(3)
        .down("node1 node2")
        .pass("02:01")
        .pass("02:02");
    let text = mail(&play);
    assert_in_order(&text, &["] URGENT: node1, node2 down"]);
    assert_lacks(&text, &["monitors down", "2 monitors"]);
}

pub(super) fn with_gateway(play: Play) -> Play {
    let gateway = Gateway {
        host: Some("node2".to_owned()),
        id: Some("s3.a".to_owned()),
        zone: None,
    };
    let running = [(GatewayKind::Rgw, [gateway].into())].into();
    play.with(|it| it.health.gateways = Some(running))
}

pub(super) fn without_gateway(play: Play) -> Play {
    play.with(|it| it.health.gateways = Some(Default::default()))
}

#[test]
fn subject_names_a_lost_gateway_and_does_not_call_it_unreachable_data() {
    let before = with_gateway(with_monitors(3)).told("02:01");
    let lost = without_gateway(before).told("02:03").told("02:05");
    let text = mail(
        &lost
            .stopped("osd.50", Stop::Ended)
            .pass("02:20")
            .pass("02:25"),
    );
    assert_in_order(
        &text,
        &["] URGENT: no S3 gateway is running; also 1 OSD down"],
    );
    assert_lacks(&text, &["part of the data", "more problem"]);
    let elsewhere = mail_after(|it| without_node5(with_gateway(it)), without_gateway);
    assert_in_order(&elsewhere, &["1. Start the gateway", "Check node5"]);
}

#[test]
fn scrub_error_is_not_blamed_for_a_file_system() {
    let text = mail_after(without_file_system, with_damage);
    assert_in_order(
        &text,
        &[
            "] URGENT: a file system is offline; also data may be damaged",
            "Also: data may be damaged",
        ],
    );
}

#[test]
fn mail_about_something_else_says_why_the_data_suffers() {
    let nearly_full = |it: Play| it.reports(Warning, "OSD_NEARFULL", "1 nearfull osd(s)");
    let of_space = mail_after(with_damage, nearly_full);
    assert_in_order(
        &of_space,
        &["Note: there is a separate alert, \"data may be damaged"],
    );
    assert_lacks(&of_space, &["missing copies"]);
    let of_monitor = mail_after(without_node5, without_monitor_of_node2);
    assert_in_order(&of_monitor, &["Also: node5 is down"]);
}

#[test]
fn node_that_was_silenced_after_its_failure_is_not_simply_powered_on() {
    let failed = without_node5(with_monitors(3)).told("02:01").told("02:05");
    let at_work = failed.silence("node5", "04:00", None).told("02:15");
    let text = mail(
        &with_blocked_data(at_work.down("node4"))
            .pass("02:20")
            .pass("02:25"),
    );
    assert_in_order(
        &text,
        &[
            "node5 is down; its alerts are silenced",
            "Check node4: power",
            "Clients need node5",
            "Call anyone",
        ],
    );
}

#[test]
fn faulty_disk_keeps_its_step_when_the_monitors_fail_too() {
    let crashed = |it: Play| {
        it.stopped("osd.50", Stop::Ended)
            .crashed("osd.50", "02:01", Some(DiskRole::Data))
    };
    let text = mail_after(crashed, |it| it.blind(&OF_CEPH, NO_MONITOR));
    assert_in_order(
        &text,
        &[
            "start ceph-mon",
            "disk of osd.50 on node5",
            "do not throw it away",
        ],
    );
}

#[test]
fn nobody_is_told_that_a_reboot_would_stop_a_ceph_that_has_stopped() {
    let one = with_monitors(3).down("node2").told("02:01").told("02:05");
    let two = one
        .down("node3")
        .blind(&OF_CEPH, NO_MONITOR)
        .pass("02:08")
        .pass("02:09");
    let text = mail(&two);
    assert_in_order(&text, &["no monitor of Ceph answers"]);
    assert_lacks(&text, &["would stop Ceph"]);
}

#[test]
fn silenced_node_that_no_client_needs_is_named_once_and_asked_about() {
    let failed = without_node5(with_monitors(3)).told("02:01").told("02:05");
    let at_work = failed.silence("node5", "04:00", None).told("02:15");
    let text = mail(
        &without_monitor_of_node2(at_work)
            .pass("02:20")
            .pass("02:25"),
    );
    assert_in_order(
        &text,
        &[
            "node5 is down; its alerts",
            "Ask whether somebody is working on node5",
        ],
    );
    assert_lacks(&text, &["also down"]);
}

#[test]
fn mail_about_a_full_osd_names_the_slow_one_that_has_a_step() {
    let figures = (0..60).map(|id| (OsdId(id), if id == 14 { 300 } else { 8 }));
    let slow = |it: Play| {
        let measured = it.with(|it| it.evidence.latencies = figures.clone().collect());
        measured.reports(
            Warning,
            "SLOW_OPS",
            "31 slow ops, oldest one blocked for 140 sec",
        )
    };
    let text = mail_after(slow, |it| it.reports(Error, "OSD_FULL", "1 full osd(s)"));
    assert_in_order(
        &text,
        &["Also: osd.14 on node2", "Check the disk of osd.14"],
    );
}

#[test]
fn silenced_node_is_named_once_beside_a_faulty_disk() {
    let at_work = |it: Play| without_node5(it.silence("node5", "04:00", None));
    let crashed = |it: Play| {
        with_blocked_data(it.stopped("osd.4", Stop::Ended).crashed(
            "osd.4",
            "02:19",
            Some(DiskRole::Data),
        ))
    };
    let text = mail_after(at_work, crashed);
    assert_in_order(
        &text,
        &["Cause: node5 is down", "Also: osd.4 on node1 crashed"],
    );
    assert_eq!(text.matches("node5 is down").count(), 1, "{text}");
}
