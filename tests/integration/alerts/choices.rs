//! The settings in which teams differ.

use std::sync::atomic::{AtomicU64, Ordering};

use jiff::SignedDuration;
use petanotify::facts::OsdId;
use petanotify::simulator::FailureCause;
use serde_json::json;

use super::site::{Site, World, assert_says};
use crate::support::cluster::Cluster;
use crate::support::relay::{Fault, Stage};

fn stop_osd(world: &mut World) {
    world.cluster.stop_osd(OsdId(5), FailureCause::Silence);
}

#[test]
fn each_pool_has_its_own_threshold() {
    let mut site = Site::new();
    site.cluster.set("checks.capacity.pool_percent", "50");
    site.cluster.set(
        "checks.capacity.pools",
        r#"{ "Zone-A.rgw" = 30, scratch = 99, images = "many" }"#,
    );
    let mails = site.play(1, |it| it.edit = |question, answer| if question == "df detail" {
        let pool = |(name, used)| json!({"name": name, "stats": {"stored": 9, "objects": 9, "max_avail": 9, "percent_used": used}});
        *answer.get_mut("pools").unwrap() = json!([("Zone-A.rgw", 0.35), ("scratch", 0.9), ("images", 0.55)].map(pool));
    });
    assert_says(
        &mails,
        &["Zone-A.rgw 35 %", "images 55 %"],
        &["scratch 90 % full"],
    );
    site.cluster
        .check()
        .logs(&["for \"images\", \"many\" cannot be used"]);
}

#[test]
fn recipient_without_recovery_gets_each_alert_and_no_all_clear() {
    let mut site = Site::new();
    site.cluster
        .recipient_with("desk@example.org", "recovery = false");
    assert_eq!(site.play(1, stop_osd).matches("Urgent:").count(), 2);
    let end = site.play(6, |it| {
        it.cluster
            .osds
            .values_mut()
            .for_each(|osd| osd.failure = None)
    });
    assert_eq!(end.matches("Urgent:").count(), 1);
    assert_eq!(site.play(1, stop_osd).matches("Urgent:").count(), 2);
}

#[test]
fn name_is_shown_and_repeats_no_alert() {
    let mut site = Site::new();
    site.cluster.recipients(&["desk@example.org"]);
    assert_ne!(site.play(1, stop_osd), "");
    site.cluster.recipients(&[]);
    site.cluster
        .recipient_with("desk@example.org", "name = \"helpdesk\"");
    assert_eq!(site.play(2, |_| {}), "");
    for command in [&["history", "last"][..], &["status"]] {
        assert_says(&site.cluster.run(command).stdout, &["helpdesk"], &[]);
    }
}

#[test]
fn mail_has_the_link_and_survives_a_bad_one() {
    for (link, is_valid) in [
        ("https://wiki.example.org/?a=1&b=2#ceph", true),
        ("javascript:alert(1)", false),
    ] {
        let mut site = Site::new();
        site.cluster.set("mail.link", &format!("{link:?}"));
        let mails = site.play(1, stop_osd);
        assert_eq!(
            (
                mails.contains(link),
                mails.contains("configuration has an error")
            ),
            (is_valid, !is_valid),
            "{mails}"
        );
    }
}

#[test]
fn dry_run_says_which_setting_keeps_an_alert_from_a_recipient() {
    let mut site = Site::new();
    site.cluster
        .recipient_with("boss@example.org", "severity = \"critical\"");
    site.cluster
        .recipient_with("buyer@example.org", "checks = [\"capacity\"]");
    site.play(1, stop_osd);
    let wanted = [
        "boss@example.org: gets only critical alerts",
        "buyer@example.org: gets no alerts of the check osds",
    ];
    for command in [&["check", "--dry-run"][..], &["status"]] {
        assert_says(&site.cluster.run(command).stdout, &wanted, &[]);
    }
}

#[test]
fn status_names_the_setting_beside_another_warning_that_is_held_back() {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&["desk@example.org"]);
    cluster.recipient_with("boss@example.org", "severity = \"critical\"");
    cluster.relay.refuse("desk@example.org", "451 later");
    cluster.run(&["check"]);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.run(&["check"]);
    cluster.run(&["check"]);
    assert_says(
        &cluster.run(&["status"]).stdout,
        &["boss@example.org: gets only critical alerts"],
        &[],
    );
}

#[test]
fn columns_of_the_queue_fit_hours_and_minutes() {
    let mut site = Site::new();
    site.cluster.recipients(&["desk@example.org"]);
    site.cluster.relay.fault(Stage::Greeting, Fault::Drop);
    site.play(1, stop_osd);
    site.cluster
        .advance_time(SignedDuration::from_mins(23 * 60 + 14));
    let table = site.cluster.run(&["queue", "list"]).stdout;
    let column = |word| table.lines().find_map(|it| it.find(word)).unwrap();
    assert_eq!(column("TO,"), column("desk@"), "{table}");
}

#[test]
fn misplaced_key_is_sent_to_its_section() {
    let mut cluster = Cluster::new();
    cluster.recipient_with(
        "desk@example.org",
        "heartbeat.url = \"https://example.org/1\"\ncommand = \"notify\"",
    );
    let run = cluster.run(&["config", "check", "--offline", "--json"]);
    assert_says(
        &run.stdout,
        &["below the heading [heartbeat]"],
        &["you mean"],
    );
}

#[test]
fn growth_alert_is_at_most_as_urgent_as_configured() {
    static WRITTEN: AtomicU64 = AtomicU64::new(0);
    for (growth, urgency) in [("now", "now"), ("today", "today"), ("off", "no")] {
        let mut site = Site::new();
        site.cluster
            .set("checks.capacity.growth", &format!("{growth:?}"));
        site.play(0, |it| it.edit = |question, answer| if question == "df detail" {
            let stored = WRITTEN.load(Ordering::Relaxed);
            let stats = json!({"stored": stored, "objects": stored >> 22, "max_avail": 1_u64 << 45, "percent_used": 0.1, "quota_bytes": 1_u64 << 40});
            answer["pools"] = json!([{"name": "vms", "stats": stats}]);
        });
        for minute in 1..45 {
            site.play(1, |_| WRITTEN.store(minute << 34, Ordering::Relaxed));
        }
        assert_eq!(
            site.cluster.run(&["status", "--json"]).json()["urgency"],
            urgency
        );
    }
}

#[test]
fn second_person_hears_that_a_host_is_back_with_a_dead_osd() {
    let mut site = Site::new();
    site.cluster.recipients(&[]);
    site.cluster
        .recipient_with("second@example.org", "after = \"2m\"\nwake = \"today\"");

    let alert = site.play(4, |it| {
        for id in [6, 7] {
            it.cluster.stop_osd(OsdId(id), FailureCause::Silence);
        }
    });
    assert_says(&alert, &["but today"], &[]);
    let end = site.play(5, |it| {
        it.cluster.osds.get_mut(&OsdId(6)).unwrap().failure = None
    });
    assert_says(
        &end,
        &["nobody has to get up", "osd.7"],
        &["all OSDs are up"],
    );
}

#[test]
fn config_check_warns_if_a_dead_host_wakes_only_the_second_person() {
    let mut cluster = Cluster::new();
    cluster.recipient_with("second@example.org", "after = \"2m\"\nwake = \"today\"");
    let check = cluster.run(&["config", "check", "--offline"]);
    assert_says(&check.exits(0).stdout, &["only recipients with after"], &[]);
}
