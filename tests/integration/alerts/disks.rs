//! Disks that count damage, although their overall verdict (SMART) is still good.

use jiff::SignedDuration;
use serde_json::{Value, json};

use crate::commands::risks::sound_cluster;
use crate::support::ceph::Status;
use crate::support::cluster::Cluster;
use crate::support::in_process::end_to_end;
use crate::support::relay::Mail;

const GROWS: &str = "[prod] damage grows on a disk: sdb on node2 (osd.1)";
const FAILS: &str = "[prod] a disk may fail soon: sdb on node2 (osd.1)";

fn sata(pending: u32) -> Value {
    let raw = json!({"value": pending, "string": pending.to_string()});
    let table = json!([{"id": 197, "name": "Current_Pending_Sector", "raw": raw}]);
    json!({"smart_status": {"passed": true}, "ata_smart_attributes": {"table": table}})
}

fn failing(pending: u32) -> Value {
    let mut report = sata(pending);
    report["smart_status"]["passed"] = json!(false);
    report
}

/// Runs the check that next asks the disk.
fn after(cluster: &Cluster, report: Value) -> Vec<Mail> {
    cluster.ceph.disk(report);
    cluster.advance_time(SignedDuration::from_mins(11));
    cluster.pass(0)
}

fn subjects_after(cluster: &Cluster, report: Value) -> Vec<String> {
    let mails = after(cluster, report);
    mails.iter().map(Mail::subject).collect()
}

/// Has run one check, which has read the disk.
fn cluster_with(report: Value) -> Cluster {
    let cluster = sound_cluster();
    cluster.ceph.disk(report);
    assert_eq!(cluster.subjects(), [""; 0]);
    cluster
}

fn assert_says(text: &str, parts: &[&str]) {
    let flat = text.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in parts {
        assert!(flat.contains(part), "{part}\n{text}");
    }
}

#[test]
fn growing_damage_gets_one_calm_mail_and_no_all_clear() {
    let mut cluster = cluster_with(sata(0));
    cluster.recipient_with("pager@example.org", "severity = \"critical\"");
    cluster.recipient_with("space@example.org", "checks = [\"capacity\"]");
    cluster.set("notify.risks", "false");
    let [mail] = &after(&cluster, sata(8))[..] else {
        panic!("{}", cluster.relay.report());
    };
    assert_eq!(mail.subject(), GROWS);
    let parts = [
        "Urgent: no, nobody has to get up.",
        "SAMSUNG_MZ7LH960_S45NNA0M312345: pending sectors from 0 to 8",
        "ceph device query-daemon-health-metrics osd.1",
    ];
    assert_says(&mail.text(), &parts);
    cluster.run(&["status", "--nagios"]).exits(0);
    let silent = json!({"error": "smartctl failed"});
    for report in [sata(9), sata(0), silent, sata(16)] {
        assert_eq!(subjects_after(&cluster, report), [""; 0]);
    }
    assert_says(&after(&cluster, sata(200))[0].text(), &["from 8 to 200"]);
    assert_eq!(subjects_after(&cluster, failing(900))[0], FAILS);
    assert_eq!(subjects_after(&cluster, failing(9000)), [""; 0]);
}

#[test]
fn growing_damage_gets_one_calm_mail_and_no_all_clear_end_to_end() {
    end_to_end(growing_damage_gets_one_calm_mail_and_no_all_clear);
}

#[test]
fn old_damage_is_listed_and_can_be_accepted_but_its_growth_is_mailed() {
    let cluster = cluster_with(sata(8));
    let id = "old-damage:SAMSUNG_MZ7LH960_S45NNA0M312345";
    let risks = || cluster.run(&["risks"]).stdout;
    assert_says(
        &risks(),
        &[
            "A disk has old damage: sdb on node2",
            "pending sectors 8",
            id,
        ],
    );
    cluster.advance_time(SignedDuration::from_hours(25));
    assert_eq!(cluster.subjects(), [""; 0]);
    let accepted = format!("accepted: {id}\n");
    cluster
        .run(&["risks", "accept", "old-damage"])
        .exits(0)
        .prints(&accepted);
    assert_says(&risks(), &["Accepted", "No other risk"]);
    assert_eq!(subjects_after(&cluster, sata(9)), [GROWS]);
    assert_says(&risks(), &["accept new-damage:SAMSUNG", "1 risk."]);
}

#[test]
fn growth_waits_for_the_end_of_a_silence() {
    let cluster = cluster_with(sata(0));
    cluster
        .run(&["silence", "add", "--osd", "1", "--for", "1h"])
        .exits(0);
    assert_eq!(subjects_after(&cluster, sata(8)), [""; 0]);
    cluster.advance_time(SignedDuration::from_hours(1));
    assert_eq!(cluster.subjects(), [GROWS]);
}

#[test]
fn growth_is_mailed_beside_a_problem_for_today() {
    let cluster = Cluster::for_story();
    let status = Status::healthy().groups(&[("active+clean+inconsistent", 32)]);
    let status = status.error("PG_DAMAGED", "Possible data damage: 32 pgs inconsistent");
    cluster.ceph.capacity(status.into());
    cluster.ceph.disk(sata(0));
    assert_eq!(
        [cluster.subjects(), cluster.run_minutes(4)].concat().len(),
        1
    );
    let mut mails = after(&cluster, sata(8));
    mails.extend(cluster.mails_of_minutes(2));
    mails.retain(|it| it.subject() == GROWS);
    assert_eq!(mails.len(), 1, "{}", cluster.relay.report());
    assert_says(&mails[0].text(), &["get up. Other problems need attention"]);
}

#[test]
fn ssd_without_a_figure_of_wear_is_not_judged() {
    for (rotation, is_named) in [(0, true), (7200, false)] {
        let cluster =
            cluster_with(json!({"smart_status": {"passed": true}, "rotation_rate": rotation}));
        let text = cluster.run(&["risks"]).stdout;
        let line = "Not judged: the wear of SSDs (no figure of wear from sdb on node2 (osd.1))";
        assert_eq!(text.contains(line), is_named, "{text}");
    }
}

#[test]
fn dry_run_asks_the_disks_that_are_next() {
    for (report, subject) in [(sata(8), GROWS), (failing(8), FAILS)] {
        let cluster = cluster_with(sata(0));
        cluster.ceph.disk(report.clone());
        let line = format!("would mail ann@example.org: {subject}");
        assert_says(&cluster.run(&["check", "--dry-run"]).stdout, &[&line]);
        assert_eq!(subjects_after(&cluster, report), [subject]);
    }
}

#[test]
fn failing_disk_is_acknowledged_by_the_name_of_its_osd() {
    let cluster = cluster_with(sata(0));
    assert_eq!(subjects_after(&cluster, failing(0)), [FAILS]);
    cluster.run(&["ack", "osd.2"]).exits(1);
    assert_says(
        &cluster.run(&["ack", "osd.1"]).exits(0).stdout,
        &["acknowledged: disk SAMSUNG"],
    );
}
