//! Ceph's health checks, disks that expect to fail, and failed replication jobs.

use jiff::SignedDuration;
use serde_json::{Value, json};

use crate::support::ceph::{Status, status, status_used, status_with, tree_of};
use crate::support::cluster::Cluster;
use crate::support::in_process::end_to_end;
use crate::support::relay::{Fault, Stage};

const DAMAGED: (&str, &str, &str, bool) = (
    "PG_DAMAGED",
    "HEALTH_ERR",
    "Possible data damage: 1 pg inconsistent",
    false,
);
const SCRUB: (&str, &str, &str, bool) = ("OSD_SCRUB_ERRORS", "HEALTH_ERR", "3 scrub errors", false);
const POOL: (&str, &str, &str, bool) = (
    "POOL_APP_NOT_ENABLED",
    "HEALTH_WARN",
    "1 pool(s) do not have an application enabled",
    false,
);

/// Returns a cluster that reports health checks from this level on, in the first pass that sees
/// them.
fn asked(level: &str) -> Cluster {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.health.enabled", "true");
    cluster.set("checks.health.level", &format!("\"{level}\""));
    cluster.set("checks.health.hold_passes", "1");
    cluster
}

#[test]
fn damaged_data_are_reported_until_all_is_well_again() {
    let cluster = end_to_end(|| asked("error"));
    cluster.ceph.capacity(status_with(&[POOL]));
    assert!(cluster.pass(0).is_empty(), "a warning is no error");

    cluster.ceph.capacity(status_with(&[POOL, DAMAGED]));
    let calls = cluster.ceph.calls().len();
    let raised = cluster.pass(0);
    let asked = cluster.ceph.calls().len() - calls;
    assert_eq!(asked, 3, "those for the storage and the OSDs are enough");
    assert_eq!(
        raised[0].subject(),
        "[prod] Today: data may be damaged: 1 pg inconsistent"
    );
    let text = raised[0].text();
    for words in [
        "Urgent:  not now, but today",
        "PG_DAMAGED",
        "ceph pg repair",
    ] {
        assert!(text.contains(words), "{text}");
    }

    let more = (
        "PG_DAMAGED",
        "HEALTH_ERR",
        "Possible data damage: 2 pgs inconsistent",
        false,
    );
    cluster.ceph.capacity(status_with(&[POOL, more]));
    assert!(
        cluster.run_minutes(2).is_empty(),
        "another number is no news"
    );
    cluster.ceph.capacity(status_with(&[POOL, more, SCRUB]));
    let news = "[prod] Today: data may be damaged: 2 pgs inconsistent";
    assert_eq!(cluster.run_minutes(2), [news]);

    let status = cluster.run(&["status", "--json"]).exits(0).json();
    let known = &status["down"]["health"]["PG_DAMAGED"]["what"]["health"];
    assert_eq!(known["summary"], "Possible data damage: 2 pgs inconsistent");
    assert_eq!(known["severity"], "error");

    cluster.ceph.capacity(status_with(&[POOL]));
    assert_eq!(cluster.run_minutes(4).len(), 1);
    let pass = cluster.run(&["check", "--json"]).exits(0).json();
    assert_eq!(
        pass["checks"][3]["summary"],
        "Ceph's warnings without an alert of their own: POOL_APP_NOT_ENABLED"
    );
}

#[test]
fn errors_and_client_outages_are_reported_by_default() {
    let cluster = Cluster::for_story();
    let paused = (
        "OSDMAP_FLAGS",
        "HEALTH_WARN",
        "pauserd,pausewr flag(s) set",
        false,
    );
    // Many healthy clusters report these.
    let noout = ("OSDMAP_FLAGS", "HEALTH_WARN", "noout flag(s) set", false);
    let clocks = (
        "MON_CLOCK_SKEW",
        "HEALTH_WARN",
        "clock skew detected",
        false,
    );
    cluster.ceph.capacity(status_with(&[POOL, noout, clocks]));
    assert!(cluster.pass(0).is_empty());
    assert!(cluster.run_minutes(4).is_empty());
    cluster.ceph.capacity(status_with(&[POOL, DAMAGED, paused]));
    let subject = "[prod] URGENT: the cluster is paused; also data may be damaged";
    assert_eq!(cluster.run_minutes(5), [subject]);
}

#[test]
fn full_osds_are_reported_however_full_the_storage_is() {
    let full = ("OSD_FULL", "HEALTH_ERR", "1 full osd(s)", false);
    let pools = ("POOL_FULL", "HEALTH_WARN", "2 pool(s) full", false);
    let nearly = ("OSD_NEARFULL", "HEALTH_WARN", "1 nearfull osd(s)", false);
    let cluster = Cluster::for_story();
    cluster.ceph.capacity(status_with(&[nearly]));
    assert_eq!(cluster.subjects(), ["[prod] 1 OSD is nearfull"]);
    cluster.ceph.capacity(status_with(&[full, pools]));
    let refuses = "[prod] URGENT: Ceph refuses writes: 1 OSD is full";
    assert_eq!(cluster.run_minutes(5), [refuses]);
    cluster.ceph.capacity(status_used(30.0));
    let room = "[prod] OSDs and pools have room again";
    assert_eq!(cluster.run_minutes(4), [room]);
}

#[test]
fn health_checks_that_are_muted_ignored_or_covered_are_left_out() {
    let mut cluster = asked("warn");
    cluster.set("checks.health.ignore", "[\"POOL_APP_NOT_ENABLED\"]");
    let monitor = |muted| ("MON_DOWN", "HEALTH_WARN", "1/3 mons down", muted);
    let covered = (
        "OSD_HOST_DOWN",
        "HEALTH_WARN",
        "1 host (2 osds) down",
        false,
    );
    let reported = |muted| {
        let checks = status_with(&[POOL, monitor(muted), covered]);
        cluster.ceph.capacity(checks);
    };
    reported(true);
    assert!(cluster.pass(0).is_empty());
    reported(false);
    let told = cluster.run_minutes(2);
    assert_eq!(told.len(), 1, "{told:?}");
    assert_eq!(told[0], "[prod] Today: 1 of 3 monitors down");
    reported(true);
    assert_eq!(cluster.run_minutes(4).len(), 1, "it is over");

    // Ceph's warnings about OSDs count only if petanotify does not check them itself.
    cluster.set("checks.osds.enabled", "false");
    let subject = "[prod] OSDs are down: 1 host (2 osds) down";
    assert_eq!(cluster.run_minutes(1), [subject]);
}

#[test]
fn health_is_checked_without_a_manager_and_without_the_capacity() {
    let mut cluster = asked("error");
    let mut stale: Value = serde_json::from_slice(&status_with(&[DAMAGED])).unwrap();
    stale["mgrmap"]["available"] = json!(false);
    cluster.ceph.capacity(stale.to_string().into_bytes());
    let mails = cluster.pass(1);
    assert_eq!(
        mails[0].subject(),
        "[prod] Today: data may be damaged: 1 pg inconsistent"
    );

    cluster.set("checks.capacity.enabled", "false");
    cluster.ceph.capacity(status_with(&[]));
    assert_eq!(cluster.run_minutes(4).len(), 1, "it is over");
    cluster.ceph.fails(1, "timed out");
    let run = cluster.run(&["check", "--json"]);
    run.exits(1)
        .logs(&["check health: ceph status: exit 1: timed out"]);
    assert_eq!(run.json()["checks"][2]["state"], "unknown");
}

#[test]
fn health_problem_shorter_than_two_passes_is_not_reported_by_default() {
    let mut cluster = asked("warn");
    cluster.unset("checks.health.hold_passes");
    let peering = (
        "PG_AVAILABILITY",
        "HEALTH_WARN",
        "Reduced data availability: 3 pgs peering",
        false,
    );
    cluster.ceph.capacity(status_with(&[peering]));
    let run = cluster.run(&["check", "--dry-run"]);
    let would = "(1 not reported yet): PG_AVAILABILITY";
    assert!(run.exits(0).stdout.contains(would), "{}", run.stdout);
    assert!(cluster.pass(0).is_empty());
    cluster.ceph.capacity(status_used(30.0));
    assert!(cluster.pass(0).is_empty());
    cluster.ceph.capacity(status_with(&[peering]));
    assert!(cluster.pass(0).is_empty());
    assert_eq!(
        cluster.subjects(),
        ["[prod] URGENT: clients cannot reach part of the data: 3 pgs peering"]
    );
}

#[test]
fn recipient_gets_health_alerts_only_if_subscribed() {
    let mut cluster = asked("error");
    cluster.recipients(&["all@example.org"]);
    cluster.recipient_for("health@example.org", "[\"health\"]");
    cluster.recipient_for("disks@example.org", "[\"osds\"]");
    cluster.ceph.capacity(status_with(&[DAMAGED]));
    let mut told: Vec<String> = cluster
        .pass(0)
        .into_iter()
        .flat_map(|mail| mail.to)
        .collect();
    told.sort();
    assert_eq!(told, ["all@example.org", "health@example.org"]);
}

#[test]
fn health_can_be_acknowledged_by_its_name() {
    let cluster = asked("error");
    cluster.ceph.capacity(status_with(&[DAMAGED]));
    assert_eq!(cluster.pass(0).len(), 1);
    let run = cluster.run(&["ack", "health", "--why", "repair runs"]);
    assert!(run.exits(0).stdout.contains("PG_DAMAGED"), "{}", run.stdout);
    let status = cluster.run(&["status"]).exits(0).stdout.clone();
    assert!(status.contains("repair runs"), "{status}");
    cluster.ceph.capacity(status_with(&[]));
    assert_eq!(cluster.run_minutes(4).len(), 1, "its end is reported");
}

#[test]
fn missing_manager_suppresses_stale_figures_but_not_full_osds() {
    let inactive = (
        "PG_AVAILABILITY",
        "HEALTH_WARN",
        "Reduced data availability: 12 pgs inactive, 12 pgs peering",
        false,
    );
    let full = ("OSD_FULL", "HEALTH_ERR", "1 full osd(s)", false);
    let without_manager = |checks: &[(&str, &str, &str, bool)]| {
        let mut status: Value = serde_json::from_slice(&status_with(checks)).unwrap();
        status["mgrmap"]["available"] = json!(false);
        status.to_string().into_bytes()
    };
    let cluster = Cluster::for_story();
    assert!(cluster.pass(0).is_empty());
    // The manager fails a minute after an OSD. Its last figures are outdated.
    cluster.ceph.capacity(status_with(&[inactive]));
    assert!(cluster.run_minutes(1).is_empty());
    cluster.ceph.capacity(without_manager(&[inactive]));
    assert!(cluster.run_minutes(4).is_empty());
    cluster.ceph.capacity(without_manager(&[inactive, full]));
    let mails = cluster.pass(1);
    let subject = "[prod] URGENT: Ceph refuses writes: 1 OSD is full";
    assert_eq!(mails[0].subject(), subject);
    assert_eq!(mails.len(), 1);
    let text = mails[0].text();
    assert!(text.contains("Clients: cannot write"), "{text}");
}

#[test]
fn manager_that_has_just_taken_over_knows_only_some_of_the_storage() {
    let cluster = Cluster::for_story();
    cluster
        .ceph
        .capacity(status(61_000_000_000, 100_000_000_000, true));
    assert_eq!(
        cluster.subjects(),
        ["[prod] storage 61 % full (warning threshold 60 %)"]
    );
    // The manager knows only a tenth of the storage, so the change of the percentage means nothing.
    for used in [9_000_000_000, 2_000_000_000] {
        cluster.ceph.capacity(status(used, 10_000_000_000, true));
        assert!(cluster.pass(0).is_empty());
    }
    cluster
        .ceph
        .capacity(status(61_000_000_000, 100_000_000_000, true));
    assert!(cluster.pass(0).is_empty());
    // OSDs have been removed.
    cluster
        .ceph
        .capacity(status(45_000_000_000, 50_000_000_000, true));
    assert!(cluster.pass(0).is_empty());
    cluster.advance_time(SignedDuration::from_mins(2));
    assert_eq!(
        cluster.subjects(),
        ["[prod] Today: storage 90 % full (critical threshold 85 %)"]
    );
}

#[test]
fn copies_that_are_not_restored_are_reported_after_an_hour() {
    let cluster = Cluster::for_story();
    let lacking = (
        "PG_DEGRADED",
        "HEALTH_WARN",
        "Degraded data redundancy: 40/120 objects degraded (33.333%), 15 pgs degraded",
        false,
    );
    cluster.ceph.capacity(status_with(&[lacking]));
    assert!(cluster.pass(0).is_empty());
    assert!(cluster.run_minutes(3).is_empty());
    cluster.advance_time(SignedDuration::from_mins(55));
    let mails = cluster.run_minutes(5);
    assert_eq!(mails.len(), 1, "{mails:?}");
    assert!(mails[0].contains("missing copies"), "{mails:?}");
    // A pass without an answer changes nothing.
    cluster.ceph.fails(1, "timed out");
    assert!(cluster.run_minutes(1).is_empty());
    cluster.ceph.healthy();
    cluster.ceph.capacity(status_with(&[lacking]));
    assert!(cluster.run_minutes(5).is_empty());
    cluster.ceph.capacity(status_with(&[]));
    assert_eq!(cluster.run_minutes(4).len(), 1, "it is over");
}

#[test]
fn effect_on_clients_is_reported_as_soon_as_ceph_knows_it() {
    let cluster = Cluster::for_story();
    let osds = |down: &[u32], groups: &str, checks: &[(&str, &str, &str, bool)]| {
        let mut status: Value = serde_json::from_slice(&status_with(checks)).unwrap();
        status["pgmap"]["pgs_by_state"] = json!([{"state_name": groups, "count": 97}]);
        status["osdmap"]["num_in_osds"] = json!(3);
        cluster.ceph.capacity(status.to_string().into_bytes());
        cluster.ceph.osds(tree_of(&["a", "b", "c"], 1, down));
    };
    let inactive = ("PG_AVAILABILITY", "HEALTH_WARN", "97 pgs inactive", false);
    osds(&[1], "active+undersized+degraded", &[]);
    assert_eq!(cluster.subjects(), ["[prod] Today: 1 OSD down on b: osd.1"]);
    // Ceph's figures are some seconds old.
    osds(&[1, 2], "active+undersized+degraded", &[]);
    let grown = "[prod] Today: 2 OSDs down on b, c: osd.1, osd.2";
    assert_eq!(cluster.run_minutes(1), [grown]);
    osds(&[1, 2], "undersized+degraded+peered", &[inactive]);
    let told = cluster.run_minutes(2);
    assert_eq!(told.len(), 1, "{told:?}");
    assert!(told[0].ends_with("; clients cannot reach any data"));
    osds(&[], "undersized+degraded+peered", &[inactive]);
    assert!(cluster.run_minutes(1).is_empty());
    osds(&[], "active+clean", &[]);
    assert_eq!(cluster.run_minutes(4), ["[prod] all OSDs are up again"]);
}

/// PetaSAN's own mail service, which petanotify replaces, would delete the key.
#[test]
fn replication_job_failure_is_reported_once_without_an_all_clear() {
    const KEY: &str = "PetaSAN/Replication/Failed_Jobs/00012";
    let told = "[prod] a replication job failed: nightly (00012), node2 to dr-site";
    let cluster = Cluster::for_story();
    let fail = || {
        let job = json!({"job_id": "00012", "job_name": "nightly", "node_name": "node2",
            "source_disk_id": "00003", "destination_cluster_name": "dr-site", "destination_disk_id": "00007"});
        cluster.consul.put(KEY, &job);
    };
    fail();
    // The mail server is down for longer than `status` shows the failure.
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.check().exits(1);
    cluster.advance_time(SignedDuration::from_hours(30));
    cluster.relay.heal();
    assert_eq!(cluster.subjects(), [told]);
    assert!(cluster.subjects().is_empty());
    let summary = || {
        let document = cluster.run(&["status", "--json"]).exits(0).json();
        document["down"]["health"].to_string()
    };
    assert_eq!(summary(), "{}");

    fail();
    assert_eq!(cluster.subjects(), [told]);
    assert!(summary().contains("nightly"), "{}", summary());
    assert!(cluster.subjects().is_empty());
    // After a mail, the next failure waits for ten minutes.
    fail();
    assert_eq!(cluster.run_minutes(12), [told], "it has failed again");
    assert!(cluster.consul.servers().below(KEY).is_empty());
    cluster.advance_time(SignedDuration::from_hours(25));
    assert!(cluster.subjects().is_empty());
    assert_eq!(summary(), "{}");
}

/// Some of the disks are asked every ten minutes.
#[test]
fn predicted_disk_failure_is_reported_once_with_its_location() {
    let cluster = Cluster::for_story();
    let said =
        |passed: bool| json!({"device": {"name": "/dev/sdb"}, "smart_status": {"passed": passed}});
    let told = "[prod] a disk may fail soon: sdb on node2 (osd.1)";
    cluster.ceph.disk(said(true));
    assert!(cluster.subjects().is_empty());
    let later = || cluster.advance_time(SignedDuration::from_mins(11));

    cluster.ceph.disk(said(false));
    later();
    assert_eq!(cluster.subjects(), [told]);
    // First the disk is not asked again, then it is, then `smartctl` fails.
    assert!(cluster.subjects().is_empty());
    later();
    assert!(cluster.subjects().is_empty());
    cluster
        .ceph
        .disk(json!({"error": "smartctl failed", "dev": "/dev/sdb"}));
    later();
    assert!(cluster.subjects().is_empty());

    cluster.ceph.disk(said(true));
    later();
    assert!(cluster.subjects().is_empty());
    later();
    assert_eq!(cluster.subjects().len(), 1, "it is over");
}

/// A health check: its code, its summary and its details.
type Check<'a> = (&'a str, &'a str, &'a [&'a str]);

const LOW_A: Check<'_> = ("MON_DISK_LOW", "mon a is low on available space", &[]);
const LOW_B: Check<'_> = ("MON_DISK_LOW", "mon b is low on available space", &[]);
const LOW_BOTH: Check<'_> = ("MON_DISK_LOW", "mons a,b are low on available space", &[]);
const FULL_1: Check<'_> = ("OSD_NEARFULL", "1 nearfull osd(s)", &["osd.1 is near full"]);
const FULL_2: Check<'_> = ("OSD_NEARFULL", "1 nearfull osd(s)", &["osd.2 is near full"]);
const FULL_ONE: Check<'_> = ("OSD_NEARFULL", "1 nearfull osd(s)", &[]);
const FULL_TWO: Check<'_> = ("OSD_NEARFULL", "2 nearfull osd(s)", &[]);
const DASHBOARD: Check<'_> = ("MGR_MODULE_ERROR", "Module 'dashboard' has failed", &[]);
const CEPHADM: Check<'_> = ("MGR_MODULE_ERROR", "Module 'cephadm' has failed", &[]);

fn show(cluster: &Cluster, (code, summary, details): Check<'_>) {
    let status = match code {
        "MGR_MODULE_ERROR" => Status::healthy().error(code, summary),
        _ => Status::healthy().warning(code, summary),
    };
    cluster.ceph.capacity(status.into());
    cluster.ceph.details(code, details);
}

/// Returns a cluster that has mailed about this check.
fn after_mail_about(check: Check<'_>) -> Cluster {
    let cluster = asked("error");
    show(&cluster, check);
    assert_eq!(cluster.subjects().len(), 1, "{check:?}");
    cluster
}

fn mails_after(cluster: &Cluster, minutes: i64) -> usize {
    cluster.advance_time(SignedDuration::from_mins(minutes));
    cluster.run_minutes(2).len()
}

#[test]
fn warning_that_returns_is_held_back_only_if_it_is_a_repetition() {
    for (first, second, mails) in [
        (LOW_A, LOW_A, 0),
        (LOW_BOTH, LOW_B, 0),
        (LOW_A, LOW_B, 1),
        (LOW_A, LOW_BOTH, 1),
        (FULL_1, FULL_1, 0),
        (FULL_1, FULL_2, 1),
        (FULL_1, FULL_ONE, 1),
        (FULL_ONE, FULL_TWO, 1),
        (DASHBOARD, CEPHADM, 1),
        (DASHBOARD, DASHBOARD, 1),
    ] {
        let cluster = after_mail_about(first);
        cluster.ceph.capacity(Status::healthy().into());
        assert_eq!(cluster.run_minutes(4).len(), 1, "it is over");
        show(&cluster, second);
        assert_eq!(mails_after(&cluster, 2880), mails, "{first:?} {second:?}");
        cluster.run(&["status", "--nagios"]).exits(1);
    }
}

#[test]
fn warning_about_two_daemons_at_once_is_news_after_one_about_each() {
    let cluster = after_mail_about(LOW_A);
    for check in [LOW_B, LOW_BOTH] {
        cluster.ceph.capacity(Status::healthy().into());
        assert_eq!(cluster.run_minutes(4).len(), 1, "it is over");
        show(&cluster, check);
        assert_eq!(mails_after(&cluster, 1440), 1, "{check:?}");
    }
}

#[test]
fn crash_loop_is_held_back_beyond_what_ceph_lists() {
    let cluster = asked("error");
    assert!(cluster.subjects().is_empty());
    let lines = ["osd.1 crashed on host node2 at 2026-11-23T02:14:00Z"; 30];
    for (count, mails) in [(31, 1), (32, 0), (41, 1)] {
        let summary = format!("{count} daemons have recently crashed");
        show(&cluster, ("RECENT_CRASH", &summary, &lines));
        let sent = mails_after(&cluster, 180) + mails_after(&cluster, 1440);
        assert_eq!(sent, mails, "{summary}");
    }
}

#[test]
fn crash_of_another_daemon_is_reported_behind_a_full_list() {
    let cluster = asked("error");
    assert!(cluster.subjects().is_empty());
    let lines = ["osd.1 crashed on host node2 at 2026-11-23T02:14:00Z"; 30];
    let mut reports = vec![serde_json::json!({"entity_name": "osd.1"}); 30];
    for (daemon, mails) in [("osd.1", 1), ("osd.1", 0), ("mon.a", 1), ("mon.a", 0)] {
        reports.push(serde_json::json!({"entity_name": daemon}));
        let summary = format!("{} daemons have recently crashed", reports.len());
        show(&cluster, ("RECENT_CRASH", &summary, &lines));
        cluster
            .ceph
            .further("crash ls-new", &reports.clone().into());
        let sent = mails_after(&cluster, 180) + mails_after(&cluster, 1440);
        assert_eq!(sent, mails, "{summary}");
    }
}

#[test]
fn open_warning_is_reported_again_once_when_it_spreads() {
    let code = "OSD_TOO_MANY_REPAIRS";
    let one = (code, "Too many repaired reads on 1 OSDs", &[][..]);
    let two = (code, "Too many repaired reads on 2 OSDs", &[][..]);
    for (first, second, mails) in [
        (LOW_A, LOW_BOTH, 1),
        (LOW_A, LOW_B, 1),
        (LOW_BOTH, LOW_A, 0),
        (FULL_1, FULL_2, 1),
        (FULL_ONE, FULL_TWO, 1),
        // Only the details are new.
        (FULL_ONE, FULL_1, 0),
        (DASHBOARD, CEPHADM, 1),
        (one, two, 1),
    ] {
        let cluster = after_mail_about(first);
        cluster.run(&["ack"]).exits(0);
        for (check, expected) in [(second, mails), (first, 0), (second, 0)] {
            show(&cluster, check);
            let sent = [30, 35, 24 * 60].map(|minutes| mails_after(&cluster, minutes));
            assert_eq!(sent, [0, 0, expected], "{first:?} {check:?}");
        }
    }
}

#[test]
fn further_daemon_waits_as_long_as_the_first_one() {
    let cluster = asked("error");
    assert!(cluster.subjects().is_empty());
    for summary in [
        "clock skew detected on mon.b",
        "clock skew detected on mon.b, mon.c",
    ] {
        show(&cluster, ("MON_CLOCK_SKEW", summary, &[]));
        assert_eq!(mails_after(&cluster, 0), 0);
        assert_eq!(mails_after(&cluster, 60), 1);
        assert_eq!(mails_after(&cluster, 24 * 60), 0);
    }
}

#[test]
fn crash_is_held_back_only_if_the_same_daemon_has_crashed_before() {
    let cluster = asked("error");
    assert!(cluster.subjects().is_empty());
    let mut lines = Vec::new();
    for (daemon, mails) in [("osd.1", 1), ("osd.1", 0), ("mon.a", 1)] {
        lines.push(format!(
            "{daemon} crashed on host node2 at 2026-11-23T02:14:00Z"
        ));
        let summary = format!("{} daemons have recently crashed", lines.len());
        let lines: Vec<&str> = lines.iter().map(String::as_str).collect();
        show(&cluster, ("RECENT_CRASH", &summary, &lines));
        let sent = mails_after(&cluster, 180) + mails_after(&cluster, 1440);
        assert_eq!(sent, mails, "{summary}");
        if mails == 0 {
            cluster.run(&["status", "--nagios"]).exits(1);
        }
    }
}

#[test]
fn file_system_that_stays_slow_becomes_critical_whatever_ceph_prints() {
    let fixed = ["mds.a(mds.0): 412 slow requests are blocked > 30 secs"];
    for check in [
        (
            "MDS_SLOW_REQUEST",
            "1 MDSs report slow requests",
            &fixed[..],
        ),
        (
            "MDS_SLOW_METADATA_IO",
            "1 MDSs report slow metadata IOs",
            &[],
        ),
    ] {
        let mut cluster = Cluster::for_story();
        cluster.recipient_with("boss@example.org", "severity = \"critical\"");
        show(&cluster, check);
        assert!(cluster.subjects().is_empty());
        assert!(cluster.only_mail_within(4).contains("not now, but today"));
        assert_eq!(cluster.run_minutes(1).len(), 2, "{check:?}");
        cluster.run(&["status", "--nagios"]).exits(2);
        // A good minute does not end it.
        cluster.ceph.capacity(Status::healthy().into());
        assert!(cluster.run_minutes(1).is_empty());
        show(&cluster, check);
        assert!(cluster.run_minutes(6).is_empty());
    }
}
