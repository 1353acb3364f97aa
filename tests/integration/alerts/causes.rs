//! A mail about OSDs has already asked Ceph why they are down, which disks and pools that concerns,
//! and how long the repair takes. The answers are those in `tests/fixtures/causes`.

use std::path::Path;
use std::time::{Duration, Instant};

use jiff::SignedDuration;
use serde_json::{Value, json};

use super::answers::{assert_says, degraded, running};
use crate::support::ceph::{Status, tree, tree_of};
use crate::support::cluster::Cluster;
use crate::support::in_process::end_to_end;

const RELEASES: [&str; 4] = ["14.2.21", "16.2.15", "18.2.7", "20.2.4"];
const PACIFIC: &str = "16.2.15";

const STOPPED: &str = "shut down cleanly";
const ENDED: &str = "ended";
const SILENT: &str = "stopped answering";

const QUESTIONS: [&str; 8] = [
    "health detail",
    "log last",
    "osd dump",
    "osd crush dump",
    "osd metadata",
    "pg dump",
    "crash ls-new",
    "device ls",
];

fn recorded(release: &str, name: &str) -> Value {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/causes");
    let text = std::fs::read_to_string(folder.join(release).join(format!("{name}.json"))).unwrap();
    // The program connects to the addresses of OSDs, and no test may leave this machine.
    serde_json::from_str(&text.replace("192.0.2.", "127.0.2.")).unwrap()
}

fn set_down(cluster: &Cluster, down: &[u32]) {
    cluster.ceph.osds(tree_with(down));
}

/// Lets these OSDs of the recorded cluster be down. Each host has a further OSD that stays up.
fn tree_with(down: &[u32]) -> Vec<u8> {
    let hosts = [&[0, 10][..], &[1, 11], &[2, 12], &[3, 13], &[4, 5, 14]];
    let status = |osd: &u32| (*osd, if down.contains(osd) { "down" } else { "up" });
    let osds = hosts.map(|ids| ids.iter().map(status).collect::<Vec<_>>());
    let names = ["node1", "node2", "node3", "node4", "node5"];
    let layout = names
        .iter()
        .zip(&osds)
        .map(|(name, osds)| (*name, &osds[..]));
    tree(&layout.collect::<Vec<_>>())
}

/// Returns a cluster in which these OSDs have failed since its last pass.
fn failed(down: &[u32]) -> Cluster {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.nodes.enabled", "false");
    set_down(&cluster, &[]);
    assert!(cluster.pass(0).is_empty());
    set_down(&cluster, down);
    cluster.ceph.capacity(degraded().into());
    cluster
}

fn answer(cluster: &Cluster, question: &str, release: &str, name: &str) {
    cluster.ceph.further(question, &recorded(release, name));
}

/// Gives the recorded reports as if the OSDs had crashed this many minutes ago.
fn post_crashes(cluster: &Cluster, name: &str, minutes_ago: i64) {
    let mut reports = recorded(PACIFIC, name);
    for report in reports.as_array_mut().unwrap() {
        report["timestamp"] = json!(cluster.now() - SignedDuration::from_mins(minutes_ago));
    }
    cluster.ceph.further("crash ls-new", &reports);
}

fn status_screen(cluster: &Cluster) -> String {
    let screen = cluster.run(&["status"]).stdout;
    screen.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_reason(mail: &str, reason: Option<&str>) {
    let (said, unsaid): (Vec<&str>, Vec<&str>) = [STOPPED, ENDED, SILENT, "crashed"]
        .into_iter()
        .partition(|it| Some(*it) == reason);
    assert_says(mail, &said, &unsaid);
}

#[test]
fn log_says_why_an_osd_is_down() {
    for release in RELEASES {
        // Ceph 14 ends without telling the monitors.
        let of_clean_stop = if release == "14.2.21" { ENDED } else { STOPPED };
        for (osd, name, reason) in [
            (0, "log-last.stopped", of_clean_stop),
            (1, "log-last.killed", ENDED),
            (2, "log-last.frozen", SILENT),
        ] {
            let cluster = failed(&[osd]);
            answer(&cluster, "log last", release, name);
            assert_reason(&cluster.only_mail_within(1), Some(reason));
        }
    }
}

#[test]
fn log_says_why_an_osd_is_down_end_to_end() {
    end_to_end(log_says_why_an_osd_is_down);
}

#[test]
fn map_says_what_is_certain_once_the_line_of_the_log_is_gone() {
    for (release, reasons) in [
        ("14.2.21", [None; 3]),
        // The map of an OSD that was killed looks like that of one which runs but is cut off.
        ("16.2.15", [Some(STOPPED), None, Some(SILENT)]),
        ("18.2.7", [Some(STOPPED), None, Some(SILENT)]),
        ("20.2.4", [None, None, Some(SILENT)]),
    ] {
        for ((osd, name), reason) in (0..).zip(["stopped", "killed", "frozen"]).zip(reasons) {
            let cluster = failed(&[osd]);
            answer(&cluster, "osd dump", release, &format!("osd-dump.{name}"));
            assert_reason(&cluster.only_mail_within(1), reason);
        }
    }
}

#[test]
fn reason_outlasts_its_evidence_but_not_the_failure() {
    let cluster = failed(&[0]);
    answer(&cluster, "log last", PACIFIC, "log-last.stopped");
    cluster.only_mail_within(1);
    cluster.ceph.further("log last", &json!([]));
    cluster.run_minutes(3);
    assert_reason(&status_screen(&cluster), Some(STOPPED));
    set_down(&cluster, &[]);
    cluster.run_minutes(1);
    set_down(&cluster, &[0]);
    cluster.run_minutes(1);
    assert_reason(&status_screen(&cluster), None);
}

#[test]
fn disk_error_that_is_learnt_later_is_worth_one_more_mail() {
    let cluster = failed(&[4]);
    answer(&cluster, "osd metadata", PACIFIC, "osd-metadata.down");
    let disk = "SEAGATE_ST8000NM0075_ZA1EXMP1 (2 GB, last seen as /dev/loop0)";
    assert_says(&cluster.only_mail_within(1), &[disk], &["error", "INTEL"]);
    assert!(cluster.run_minutes(8).is_empty());
    post_crashes(&cluster, "crash-ls-new.io-error", 10);
    let said = [
        "1 OSD down on node5: osd.4, disk error",
        "with an I/O error on its data disk",
        disk,
        "Replace the part that is faulty",
    ];
    assert_says(&cluster.only_mail_within(12), &said, &["systemctl"]);
    let status = cluster.run(&["status", "--json"]).json().to_string();
    assert_says(&status, &[r#""disk_error":"data""#, "ZA1EXMP1"], &[]);
}

fn with_crash(status: Status) -> Vec<u8> {
    let summary = "1 daemons have recently crashed";
    status.warning("RECENT_CRASH", summary).into()
}

#[test]
fn disk_error_is_reported_once_although_the_osd_was_faster_than_its_report() {
    let cluster = failed(&[4]);
    answer(&cluster, "osd metadata", PACIFIC, "osd-metadata.down");
    cluster.only_mail_within(1);
    set_down(&cluster, &[]);
    cluster.ceph.capacity(Status::healthy().into());
    assert_says(&cluster.only_mail_within(6), &["up again"], &["error"]);
    post_crashes(&cluster, "crash-ls-new.io-error", 7);
    cluster.ceph.capacity(with_crash(Status::healthy()));
    let said = [
        "[prod] osd.4 crashed with a disk error, and runs again",
        "ZA1EXMP1",
        "Check the data disk of osd.4",
    ];
    assert_says(&cluster.only_mail_within(15), &said, &[]);
}

#[test]
fn all_clear_remembers_the_disk_error() {
    let cluster = failed(&[4]);
    answer(&cluster, "osd metadata", PACIFIC, "osd-metadata.down");
    post_crashes(&cluster, "crash-ls-new.io-error", 1);
    cluster.ceph.capacity(with_crash(degraded()));
    assert_says(
        &cluster.only_mail_within(1),
        &["disk error"],
        &["recently crashed"],
    );
    set_down(&cluster, &[]);
    cluster.ceph.capacity(with_crash(Status::healthy()));
    let said = [
        "up again",
        "I/O error",
        "ZA1EXMP1",
        "Check the data disk of osd.4",
    ];
    assert_says(&cluster.only_mail_within(15), &said, &["archive-all"]);
}

#[test]
fn device_with_the_errors_of_two_osds_is_named_once() {
    let cluster = failed(&[4, 5, 14]);
    answer(&cluster, "osd metadata", PACIFIC, "osd-metadata.down");
    post_crashes(&cluster, "crash-ls-new.db-io-error", 1);
    let said = [
        "osd.4, osd.5; DB device: INTEL",
        "Check the DB device of osd.4, osd.5",
    ];
    assert_says(&cluster.only_mail_within(1), &said, &[]);
}

#[test]
fn crash_without_a_disk_error_is_no_news() {
    let cluster = failed(&[3]);
    cluster.only_mail_within(1);
    post_crashes(&cluster, "crash-ls-new.io-error", 2);
    assert!(cluster.run_minutes(3).is_empty());
    assert_says(&status_screen(&cluster), &["osd.3 crashed at"], &["I/O"]);
}

#[test]
fn report_of_an_earlier_crash_explains_nothing() {
    let cluster = failed(&[4]);
    post_crashes(&cluster, "crash-ls-new.io-error", 3 * 24 * 60);
    assert_says(&cluster.only_mail_within(1), &[], &["crashed", "error"]);
}

#[test]
fn shared_device_is_blamed_only_if_all_its_osds_are_down_and_others_are_up() {
    for (down, is_blamed) in [(&[4, 5][..], true), (&[0, 4], false), (&[4, 5, 14], false)] {
        let cluster = failed(down);
        answer(&cluster, "osd metadata", PACIFIC, "osd-metadata.down");
        answer(&cluster, "device ls", PACIFIC, "device-ls-by-daemon.down");
        let mail = cluster.only_mail_within(1);
        assert_eq!(mail.contains("share one DB device"), is_blamed, "{mail}");
        assert_eq!(mail.contains("PHLJEXMP03"), is_blamed, "{mail}");
    }
}

#[test]
fn shared_device_is_acquitted_once_one_of_its_osds_is_up() {
    let cluster = failed(&[4, 5]);
    answer(&cluster, "device ls", PACIFIC, "device-ls-by-daemon.down");
    assert_says(&cluster.only_mail_within(1), &["share one"], &[]);
    set_down(&cluster, &[4]);
    cluster.run_minutes(1);
    assert_says(&status_screen(&cluster), &[], &["share one"]);
}

#[test]
fn error_of_a_data_disk_outranks_a_shared_device() {
    let cluster = failed(&[4, 5]);
    answer(&cluster, "osd metadata", PACIFIC, "osd-metadata.down");
    answer(&cluster, "device ls", PACIFIC, "device-ls-by-daemon.down");
    post_crashes(&cluster, "crash-ls-new.io-error", 1);
    assert_says(
        &cluster.only_mail_within(1),
        &["Check the data disk of osd.4"],
        &["share one"],
    );
}

#[test]
fn start_that_fails_after_a_clean_stop_is_reported() {
    let cluster = failed(&[4]);
    let line = json!({"message": "osd.4 marked itself down"});
    cluster.ceph.further("log last", &json!([line]));
    assert_reason(&cluster.only_mail_within(1), Some(STOPPED));
    cluster.run_minutes(5);
    post_crashes(&cluster, "crash-ls-new.io-error", 1);
    cluster.ceph.capacity(with_crash(degraded()));
    assert_says(&cluster.only_mail_within(2), &["disk error"], &[STOPPED]);
}

fn blocked() -> Status {
    degraded()
        .groups(&[
            ("active+undersized+degraded", 20),
            ("undersized+degraded+peered", 12),
        ])
        .warning(
            "PG_AVAILABILITY",
            "Reduced data availability: 12 pgs inactive",
        )
}

/// Returns the first mail about OSDs that are down in this recorded situation.
fn mail_about_pools(release: &str, down: &[u32], map: &str, groups: &str) -> String {
    let cluster = failed(down);
    if down.len() > 1 {
        cluster.ceph.capacity(blocked().into());
    }
    answer(&cluster, "osd dump", release, &format!("osd-dump.{map}"));
    answer(
        &cluster,
        "pg dump",
        release,
        &format!("pg-dump-pgs_brief.{groups}"),
    );
    cluster.only_mail_within(1)
}

#[test]
fn mail_says_what_the_worst_pool_has_left() {
    for release in RELEASES {
        let mail = mail_about_pools(release, &[0], "stopped", "one-down");
        let said = [
            " left; one more failure can stop its clients",
            "nobody has to get up",
        ];
        assert_says(&mail, &said, &["waits for"]);
    }
}

#[test]
fn mail_names_the_blocked_pools_and_what_they_wait_for() {
    for release in RELEASES {
        let mail = mail_about_pools(release, &[0, 4, 5], "below-min-size", "below-min-size");
        let said = [
            "cannot reach part of the data in pool",
            "archive",
            "one more failure can lose data",
            "blocked data needs some or all of these OSDs",
        ];
        assert_says(&mail, &said, &[]);
    }
}

#[test]
fn data_without_a_copy_is_not_called_lost() {
    for release in RELEASES {
        let mail = mail_about_pools(release, &[0, 1, 2, 4, 5], "no-copy-left", "no-copy-left");
        assert_says(
            &mail,
            &["is only on OSDs that are down", "Do not wipe"],
            &["lost"],
        );
    }
}

#[test]
fn manager_that_has_just_started_gives_no_figures() {
    for release in RELEASES {
        let mail = mail_about_pools(release, &[0, 1, 2, 4, 5], "no-copy-left", "new-manager");
        assert_says(
            &mail,
            &[],
            &["copies left", "chunks left", "vms", "archive"],
        );
    }
}

#[test]
fn osds_down_on_too_many_hosts_are_urgent_without_a_manager() {
    let hosts = ["node1", "node2", "node3", "node4"];
    for (down, is_in_doubt) in [([0, 1], false), ([0, 2], true)] {
        let cluster = running(&hosts);
        cluster.ceph.osds(tree_of(&hosts, 2, &down));
        cluster.ceph.maps(&hosts, 2, &down);
        let no_manager = Status::healthy().with("mgrmap", json!({"available": false}));
        cluster.ceph.capacity(no_manager.into());
        let mail = cluster.only_mail_within(1);
        for words in ["yes, now", "may not reach part of the data in pool vms"] {
            assert_eq!(mail.contains(words), is_in_doubt, "{mail}");
        }
    }
}

/// Gives the answers about a pool of `size` copies whose only group is on these OSDs.
fn set_group(cluster: &Cluster, size: u32, state: &str, acting: &[u32]) {
    let pool = json!({"pool": 1, "pool_name": "vms", "size": size, "min_size": 1});
    cluster.ceph.further("osd dump", &json!({"pools": [pool]}));
    let group = json!({"pgid": "1.0", "state": state, "acting": acting});
    let groups = json!({"pg_ready": true, "pg_stats": [group]});
    cluster.ceph.further("pg dump", &groups);
}

#[test]
fn data_on_its_last_copy_cannot_wait_for_days_even_if_that_is_learnt_late() {
    for is_late in [false, true] {
        let cluster = failed(&[0]);
        if is_late {
            assert_says(&cluster.only_mail_within(1), &["nobody has to get up"], &[]);
        }
        set_group(&cluster, 2, "active+undersized+degraded", &[1]);
        let said = [
            "but today",
            "1 of 2 copies left; one more failure can lose data",
        ];
        assert_says(&cluster.only_mail_within(5), &said, &[]);
    }
}

#[test]
fn copy_that_is_out_of_date_is_not_counted_on() {
    let cluster = failed(&[0]);
    set_group(
        &cluster,
        3,
        "active+recovering+undersized+degraded",
        &[1, 2],
    );
    assert_says(&cluster.only_mail_within(1), &[], &["2 of 3"]);
}

#[test]
fn time_of_the_repair_is_given_after_ten_minutes_of_progress() {
    let cluster = failed(&[0]);
    cluster.only_mail_within(1);
    // Ceph restores only the copies of an OSD that is out.
    let mut out: Value = serde_json::from_slice(&tree_with(&[0])).unwrap();
    out["nodes"][2]["reweight"] = json!(0);
    cluster.ceph.osds(out.to_string().into_bytes());
    assert!(cluster.run_minutes(1).is_empty());
    for minute in 0..=10 {
        assert_says(&status_screen(&cluster), &[], &["in about"]);
        let healing = degraded().groups(&[("active+degraded+remapped+backfilling", 32)]);
        let missing = healing.missing_objects(23_500 - 100 * minute);
        cluster.ceph.capacity(missing.into());
        assert!(cluster.run_minutes(1).is_empty());
    }
    assert_says(&status_screen(&cluster), &["in about 2 to 8 h"], &[]);
}

#[test]
fn command_is_given_only_where_it_is_certain() {
    let cephadm = json!({"available": true, "modules": ["cephadm"]});
    for (image, manager, step) in [
        (
            "",
            None,
            "on node1: systemctl reset-failed ceph-osd@0 systemctl start ceph-osd@0",
        ),
        (
            "ceph:v18",
            Some(cephadm),
            "systemctl start --all 'ceph-*@osd.'0.service",
        ),
        // Rook, for example.
        ("ceph:v18", None, "Start osd.0. If that fails"),
    ] {
        let cluster = failed(&[0]);
        if let Some(manager) = manager {
            cluster
                .ceph
                .capacity(degraded().with("mgrmap", manager).into());
        }
        answer(&cluster, "log last", PACIFIC, "log-last.stopped");
        let metadata = json!({"container_image": image});
        cluster.ceph.further("osd metadata", &metadata);
        assert_says(&cluster.only_mail_within(1), &[step], &[]);
    }
}

#[test]
fn mail_leaves_whatever_becomes_of_the_further_questions() {
    for script in [
        "echo 'Error EACCES: access denied' >&2; exit 13",
        "echo '[{\"message\": 7}, null]'",
        "exec yes '[{}, '",
        "exec sleep 60",
    ] {
        let cluster = end_to_end(|| failed(&[0, 4]));
        for question in QUESTIONS {
            cluster.ceph.further_script(question, script);
        }
        let begin = Instant::now();
        let mails = cluster.pass(0);
        assert!(begin.elapsed() < Duration::from_secs(40), "{script}");
        assert_eq!(mails.len(), 1, "{script}");
        assert_says(&mails[0].subject(), &["2 OSDs down"], &[]);
    }
}

#[test]
fn healthy_pass_asks_no_further_question() {
    let mut cluster = end_to_end(|| failed(&[]));
    // The daily look for risks asks some of the same questions, on its own schedule.
    cluster.set("notify.risks", "false");
    cluster.ceph.capacity(Status::healthy().into());
    let asked = cluster.folder().join("asked");
    // The check of the disks has its own schedule for `device ls`.
    for question in QUESTIONS.into_iter().filter(|it| *it != "device ls") {
        let script = format!("echo {question} >>'{}'", asked.display());
        cluster.ceph.further_script(question, &script);
    }
    assert!(cluster.run_minutes(3).is_empty());
    assert!(!asked.exists());
    set_down(&cluster, &[0]);
    cluster.only_mail_within(1);
    assert!(asked.exists());
}

#[test]
fn name_of_a_disk_stays_text() {
    let cluster = failed(&[4]);
    let ids = "sdf=<script>x\r\nBcc: evil@example.org\u{1b}[31m";
    let metadata = json!({"devices": "sdf", "device_ids": ids});
    cluster.ceph.further("osd metadata", &metadata);
    let mails = cluster.pass(0);
    assert_says(&mails[0].text(), &["<script>x"], &["\nBcc", "\u{1b}"]);
    assert_says(&mails[0].html(), &["&lt;script&gt;x"], &["<script>"]);
    let screen = cluster.run(&["status", "--all"]).stdout;
    assert_says(&screen, &["<script>x"], &["\u{1b}[31m"]);
}
