//! What administrators ask between failures: the history, the weekly report and the verdict.

use std::fs;

use jiff::SignedDuration;
use serde_json::{Value, json};

use crate::support::ceph::Status;
use crate::support::cluster::{Cluster, mode};
use crate::support::in_process::end_to_end;
use crate::support::relay::{Fault, Mail, Stage};
use crate::support::terminal::Terminal;
use crate::support::usage_history::record_ten_days_of_usage;

fn flat(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Asserts that the text has these parts in this order.
#[track_caller]
fn assert_in_order(text: &str, parts: &[&str]) {
    let line = flat(text);
    let mut rest = line.as_str();
    for part in parts {
        let (_, behind) = rest
            .split_once(part)
            .unwrap_or_else(|| panic!("no {part} in:\n{text}"));
        rest = behind;
    }
}

fn osd_fails(cluster: &Cluster) {
    cluster.ceph.situation("18.2.7", "one-osd-down");
}

fn recovers(cluster: &Cluster) {
    cluster.ceph.healthy();
    cluster.run_minutes(6);
}

fn incidents(cluster: &Cluster, options: &[&str]) -> Vec<Value> {
    let run = cluster.run(&[&["history", "--json"], options].concat());
    run.exits(0).json()["incidents"].as_array().unwrap().clone()
}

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
fn timeline_has_each_mail_with_its_fate_and_each_step_of_an_administrator() {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&["ann@example.org", "gone@example.org"]);
    cluster.relay.refuse("gone@example.org", "550 no such user");
    osd_fails(&cluster);
    cluster.check().exits(1);
    for command in [
        &["queue", "drop", "--all", "--yes"][..],
        &["ack", "--why", "disk ordered"],
        &[
            "silence", "add", "--osd", "1", "--for", "2h", "--why", "swap",
        ],
        &["silence", "end", "--all"],
    ] {
        cluster.advance_time(SignedDuration::from_mins(5));
        cluster.run(command).exits(0);
    }
    cluster.relay.heal();
    recovers(&cluster);
    let [incident] = &incidents(&cluster, &[])[..] else {
        panic!("{:#?}", incidents(&cluster, &[]));
    };
    assert_eq!(incident["cause"], "1 OSD down on node2: osd.1");
    assert_eq!(incident["seconds"].as_u64().unwrap() / 60, 21);
    let id = incident["id"].as_str().unwrap();
    for name in [id, &id.replace("outage", "osds"), "last"] {
        assert_in_order(
            &cluster.run(&["history", name]).exits(0).stdout,
            &[
                "found: 1 OSD down on node2: osd.1",
                "osd.1\" to ann@example.org: accepted by ",
                "to gone@example.org: failed, and was queued: ",
                "no such user",
                "to gone@example.org: dropped",
                "acknowledged",
                "disk ordered",
                "silence of osd.1 for 2 h",
                "the silence of osd.1 was ended",
                "found: no problem is left",
                "all OSDs are up again\" to ann@example.org",
            ],
        );
    }
    cluster
        .run(&["history", "outage-1"])
        .exits(1)
        .logs(&["no incident outage-1"]);
}

#[test]
fn timeline_has_each_mail_with_its_fate_and_each_step_of_an_administrator_end_to_end() {
    end_to_end(timeline_has_each_mail_with_its_fate_and_each_step_of_an_administrator);
}

#[test]
fn silenced_outage_leaves_a_trace_and_becomes_an_incident_if_it_lasts() {
    let cluster = Cluster::for_story();
    for is_back_in_time in [true, false] {
        cluster
            .run(&["silence", "add", "--osd", "1", "--for", "10m"])
            .exits(0);
        osd_fails(&cluster);
        let mails = cluster.run_minutes(if is_back_in_time { 3 } else { 12 });
        assert_eq!(mails.is_empty(), is_back_in_time);
        recovers(&cluster);
        cluster.advance_time(SignedDuration::from_hours(48));
    }
    cluster.check().exits(0);
    let found = incidents(&cluster, &[]);
    let facts = |it: &Value| {
        json!([
            it["silenced"],
            it["mails"],
            it["seconds"].as_u64().unwrap() / 60
        ])
    };
    assert_eq!(
        found.iter().map(facts).collect::<Value>(),
        json!([[true, 0, 3], [false, 2, 12]])
    );
    assert_eq!(incidents(&cluster, &["--since", "3d"]).len(), 1);
    cluster.advance_time(SignedDuration::from_hours(87 * 24));
    let stale = cluster.run(&["history", "--since", "1d"]).stdout;
    assert!(stale.contains("nothing later is known"), "{stale}");
    cluster.check().exits(0);
    assert_eq!(incidents(&cluster, &["--since", "365d"]).len(), 1);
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
            "Clients were affected for about 10 min",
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

#[track_caller]
fn assert_plugin(cluster: &Cluster, options: &[&str], code: i32, start: &str) -> String {
    let run = cluster.run(&[&["status", "--nagios"], options].concat());
    assert!(run.stdout.starts_with(start), "{}", run.stdout);
    assert_eq!(run.exits(code).stdout.lines().count(), 1, "{}", run.stdout);
    run.stdout
}

#[test]
fn plugin_exits_with_the_urgency_or_with_unknown() {
    let mut cluster = Cluster::new();
    let verdict = |node: &Cluster| {
        let status = node.run(&["status", "--json"]).json();
        json!([status["urgency"], status["stale"]])
    };
    assert_plugin(&cluster, &[], 3, "CEPH UNKNOWN - no run is saved");
    cluster.check().exits(0);
    let line = assert_plugin(&cluster, &[], 0, "CEPH OK - prod: all is well | used=");
    assert_in_order(
        &line,
        &[
            "%;60;85;0;100 nodes_down=0;;;0;5 osds_down=0;;;0;4",
            "check_age=",
        ],
    );
    osd_fails(&cluster);
    cluster.check().exits(0);
    assert_plugin(&cluster, &[], 1, "CEPH WARNING - prod: 1 OSD down on node2");
    cluster
        .ceph
        .capacity(Status::healthy().error("OSD_FULL", "1 full osd(s)").into());
    cluster.run_minutes(3);
    assert_plugin(&cluster, &[], 2, "CEPH CRITICAL - prod: ");
    assert_eq!(verdict(&cluster), json!(["now", false]));
    cluster.advance_time(SignedDuration::from_mins(4));
    assert_plugin(&cluster, &[], 3, "CEPH UNKNOWN - no run for 4 min");
    assert_eq!(verdict(&cluster), json!(["now", true]));
    assert_plugin(&cluster, &["--no-such-option"], 3, "CEPH UNKNOWN - ");
    cluster.set("smtp.port", "\"none\"");
    assert_plugin(&cluster, &[], 3, "CEPH UNKNOWN - no run for");
    for name in cluster.state_names() {
        fs::write(cluster.state_folder().join(name), "{").unwrap();
    }
    assert_plugin(&cluster, &[], 3, "CEPH UNKNOWN - ");
}

#[test]
fn verdict_for_everybody_has_no_address() {
    let mut cluster = Cluster::new();
    let folder = cluster.folder().to_owned();
    cluster.env("RUNTIME_DIRECTORY", folder.to_str().unwrap());
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.ceph.fails(1, "cannot connect to 192.0.2.7:6789");
    for _ in 0..3 {
        cluster.check().exits(1);
        cluster.advance_time(SignedDuration::from_mins(20));
    }
    let file = folder.join("petanotify.verdict.json");
    assert_eq!(mode(&file), 0o644);
    let options = ["--verdict", file.to_str().unwrap()];
    let line = assert_plugin(&cluster, &options, 2, "CEPH CRITICAL - prod: ");
    assert!(line.contains("alerts may not arrive"), "{line}");
    let text = fs::read_to_string(&file).unwrap();
    assert!(
        ["@", "127.0.0.1", "192.0.2.7"]
            .iter()
            .all(|it| !text.contains(it)),
        "{text}"
    );
}

#[test]
fn screens_fit_into_80_columns() {
    let cluster = Cluster::new();
    let why = "the reason is long enough to need more than the rest of the line";
    osd_fails(&cluster);
    cluster.check().exits(0);
    cluster
        .run(&[
            "silence", "add", "--node", "node3", "--for", "1h", "--why", why,
        ])
        .exits(0);
    for command in [
        "status",
        "history",
        "history last",
        "report",
        "config show",
        "config check",
        "silence list",
    ] {
        let terminal = Terminal::new(80, 24);
        let words: Vec<&str> = command.split(' ').chain(["--color", "never"]).collect();
        terminal.start(&cluster, &words).wait();
        for line in terminal.seen().lines() {
            let is_one_word = !line.trim().contains(' ');
            assert!(
                line.chars().count() <= 80 || is_one_word,
                "{command}: {line}"
            );
        }
    }
}

#[test]
fn rows_of_the_status_agree_with_themselves() {
    let cluster = Cluster::for_story();
    let status = || cluster.run(&["status"]).stdout;
    osd_fails(&cluster);
    cluster.check().exits(0);
    assert_in_order(
        &status(),
        &[
            "too few days for a forecast",
            "osds alert since",
            "about the outage",
        ],
    );
    cluster.ceph.healthy();
    cluster.run_minutes(1);
    assert_in_order(
        &status(),
        &["osds recovering, all-clear at ", "all 4 OSDs are up"],
    );
    cluster.run_minutes(5);
    cluster
        .run(&["silence", "add", "--osd", "1", "--for", "1h"])
        .exits(0);
    osd_fails(&cluster);
    cluster.run_minutes(1);
    assert_in_order(&status(), &["osds silenced since", "1 of 4 OSDs down"]);
}
