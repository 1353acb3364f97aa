//! `petanotify report`, and its weekly mail.

use jiff::SignedDuration;
use serde_json::json;

use super::history::{assert_in_order, flat, osd_fails};
use crate::support::ceph::Status;
use crate::support::cluster::Cluster;
use crate::support::relay::Mail;
use crate::support::usage_history::record_ten_days_of_usage;

/// Makes the report due three days from now.
fn schedule_report(cluster: &mut Cluster) {
    let due = cluster.now() + SignedDuration::from_hours(3 * 24);
    cluster.set("mail.time_zone", "\"UTC\"");
    cluster.set("notify.report", &due.strftime("\"%a %H:%M\"").to_string());
}

/// Each call passes the time of a report.
fn week_passes(cluster: &Cluster) {
    cluster.advance_time(SignedDuration::from_hours(7 * 24));
}

fn reports(mails: Vec<Mail>) -> Vec<Mail> {
    let is_report = |mail: &Mail| mail.subject().contains("weekly report");
    mails.into_iter().filter(is_report).collect()
}

#[test]
fn report_sums_up_a_week_with_three_incidents() {
    let mut cluster = Cluster::for_story();
    let pool = json!([{"name": "vms", "stats": {"percent_used": 0.57}}]);
    cluster.ceph.space(json!({}), pool.clone());
    record_ten_days_of_usage(&cluster, |day| 40.0 + day);
    schedule_report(&mut cluster);
    let later = |hours| cluster.advance_time(SignedDuration::from_hours(hours));
    // The time of day decides which passes take a sample for the forecast, so all need the usage.
    let lasts = |status: Status, minutes| {
        cluster.ceph.capacity(status.used(50.2).into());
        cluster.ceph.space(json!({}), pool.clone());
        cluster.run_minutes(minutes);
    };
    osd_fails(&cluster);
    lasts(Status::recorded("one-osd-down"), 20);
    cluster.ceph.healthy();
    lasts(Status::healthy(), 6);
    later(2);
    let stuck = Status::healthy()
        .groups(&[("active+clean", 30), ("down", 2)])
        .warning(
            "PG_AVAILABILITY",
            "Reduced data availability: 2 pgs inactive",
        );
    lasts(stuck, 10);
    lasts(Status::healthy(), 6);
    later(2);
    cluster
        .run(&[
            "silence", "add", "--node", "node2", "--for", "30d", "--why", "memory",
        ])
        .exits(0);
    osd_fails(&cluster);
    let overdue =
        Status::healthy().warning("PG_NOT_DEEP_SCRUBBED", "3 pgs not deep-scrubbed in time");
    lasts(overdue, 5);
    let printed = cluster.run(&["report"]).exits(0).stdout.clone();
    let html = cluster.run(&["report", "--html"]).exits(0).stdout.clone();
    assert_in_order(
        &printed,
        &[
            "[prod] weekly report: 3 incidents, 1 still open, storage 50 % full",
            "a week: over 60 % in about",
            "fullest pools: vms 57 %",
            "1 OSD down on node2: osd.1 (20 min",
            "clients could not reach data",
            "so far; silenced",
            "Clients were affected for about 9 min",
            "Silenced: until",
            "(memory)",
            "PG_NOT_DEEP_SCRUBBED: 3 pgs not deep-scrubbed in time",
            "petanotify ran",
            "The longest time without a run was 12 h",
            "takes mail",
        ],
    );
    assert!(printed.lines().count() <= 40, "{printed}");
    assert!(flat(&html).contains("forecast for the next 6 weeks"));
    assert!(html.len() < 30_000 && !html.contains("src=") && !html.contains("url("));
}

#[test]
fn report_is_sent_once_a_week_and_to_no_pager() {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&["ann@example.org", "bob@example.org"]);
    cluster.recipient_with("sms@example.org", "severity = \"critical\"");
    cluster.check().exits(0);
    week_passes(&cluster);
    assert!(cluster.pass(0).is_empty(), "it is off by default");
    schedule_report(&mut cluster);
    assert!(cluster.pass(0).is_empty(), "turning it on sends none");
    for weeks in [1, 3] {
        (0..weeks).for_each(|_| week_passes(&cluster));
        let mails = reports(cluster.pass(0));
        let to: Vec<String> = mails.iter().filter_map(|it| it.header("To")).collect();
        assert_eq!(to, ["ann@example.org", "bob@example.org"]);
        assert_in_order(
            &mails[0].text(),
            &["This report is late", "too few days for a forecast"],
        );
        assert!(flat(&mails[0].html()).contains("writes stop at 95 %"));
        assert_eq!(cluster.run_minutes(3), [""; 0]);
    }
}

#[test]
fn report_that_fails_is_tried_again_only_for_those_who_lack_it() {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&["ann@example.org", "bob@example.org"]);
    schedule_report(&mut cluster);
    cluster.check().exits(0);
    week_passes(&cluster);
    cluster.relay.refuse("bob@example.org", "451 try later");
    assert_eq!(reports(cluster.pass(0)).len(), 1);
    cluster.relay.heal();
    assert_eq!(cluster.run_minutes(2), [""; 0]);
    cluster.advance_time(SignedDuration::from_hours(1));
    let mails = reports(cluster.pass(0));
    let to: Vec<String> = mails.iter().filter_map(|it| it.header("To")).collect();
    assert_eq!(to, ["bob@example.org"]);
}

#[test]
fn full_mailbox_holds_up_neither_the_report_nor_the_daily_test() {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&["ann@example.org", "full@example.org"]);
    cluster.recipient_with("gone@example.org", "severity = \"critical\"");
    schedule_report(&mut cluster);
    cluster.check().exits(0);
    cluster
        .relay
        .refuse("full@example.org", "452 4.2.2 mailbox full");
    osd_fails(&cluster);
    assert_eq!(cluster.pass(1).len(), 1);
    cluster.relay.refuse("gone@example.org", "550 no such user");
    week_passes(&cluster);
    let run = cluster.check();
    run.exits(1).logs(&["no alert reaches gone@example.org"]);
    let mails = reports(cluster.relay.take_mails());
    let to: Vec<String> = mails.iter().filter_map(|it| it.header("To")).collect();
    assert_eq!(to, ["ann@example.org"]);
}
