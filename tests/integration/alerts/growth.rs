//! The usage of the storage, of each device class and of each pool, and how fast it grows.

use std::sync::atomic::{AtomicU64, Ordering};

use jiff::SignedDuration;
use serde_json::{Value, json};

use super::site::Site;
use crate::support::ceph::{Behaviour, Query, status_used};
use crate::support::cluster::Cluster;
use crate::support::in_process::end_to_end;
use crate::support::usage_history::record_ten_days_of_usage;

#[test]
fn growing_storage_is_reported_with_rate_and_forecast() {
    let cluster = Cluster::for_story();
    record_ten_days_of_usage(&cluster, |day| 55.0 + day / 2.0);
    assert!(cluster.relay.take_mails().is_empty());
    let document = cluster.run(&["status", "--json"]).exits(0).json();
    // Half a percent of 1.08 GB.
    let bytes = document["growth"]["bytes_per_day"].as_f64().unwrap();
    assert!((5.3e6..5.5e6).contains(&bytes), "{document:#}");

    cluster.ceph.capacity(status_used(60.2));
    let mails = cluster.pass(0);
    let pace = "36.0 MiB a week";
    let ahead = "over 85 % in about 7 weeks, writes stop at 95 % (Ceph's default) in about 9 weeks or sooner";
    let screen = cluster.run(&["status"]).exits(0).stdout.clone();
    for text in [mails[0].text(), screen] {
        let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(line.contains(pace) && line.contains(ahead), "{line}");
    }
}

#[test]
fn growing_storage_is_reported_with_rate_and_forecast_end_to_end() {
    end_to_end(growing_storage_is_reported_with_rate_and_forecast);
}

#[test]
fn flat_or_short_history_gives_no_forecast() {
    let cluster = Cluster::for_story();
    cluster.ceph.capacity(status_used(61.0));
    let young = cluster.pass(0)[0].text();
    assert!(!young.contains("grows"), "{young}");
    let growth = || cluster.run(&["status", "--json"]).exits(0).json()["growth"].clone();
    assert_eq!(growth(), Value::Null);

    record_ten_days_of_usage(&cluster, |_| 61.0);
    assert_eq!(growth(), Value::Null);
    cluster.ceph.capacity(status_used(86.0));
    let critical = cluster.pass(0)[0].text();
    assert!(!critical.contains("grows"), "{critical}");
    let screen = cluster.run(&["status"]);
    assert!(!screen.exits(0).stdout.contains("grows"));
}

#[test]
fn pass_adds_no_sample_soon_after_the_last() {
    let cluster = Cluster::for_story();
    let looks = || cluster.state()["cluster"]["space"]["samples"].clone();
    cluster.check().exits(0);
    let first = looks();
    assert_eq!(first.as_array().unwrap().len(), 1);
    cluster.check().exits(0);
    let second = looks();
    // There are two samples if a new hour began between the passes.
    assert!(second == first || second.as_array().unwrap().len() == 2);
    cluster.advance_time(SignedDuration::from_hours(4));
    cluster.check().exits(0);
    assert!(looks().as_array().unwrap().len() >= 2);
}

/// Returns the `stats_by_class` of `ceph df` for this usage in percent.
fn classes(hdd: u64, ssd: u64) -> Value {
    let class = |used: u64, total: u64| json!({"total_used_raw_bytes": used * total / 100, "total_bytes": total});
    json!({"hdd": class(hdd, 100_000_000), "ssd": class(ssd, 10_000_000)})
}

fn pools(vms: f64, backup: f64) -> Value {
    let pool =
        |name: &str, used: f64| json!({"name": name, "stats": {"percent_used": used / 100.0}});
    json!([pool("vms", vms), pool("backup", backup)])
}

#[test]
fn each_class_of_disks_is_reported_by_its_name() {
    let cluster = Cluster::for_story();
    cluster.ceph.capacity(status_used(30.0));
    assert!(cluster.pass(0).is_empty());
    for (hdd, ssd, expected) in [
        (30, 55, None),
        (
            30,
            62,
            Some("[prod] ssd storage 62 % full (warning threshold 60 %)"),
        ),
        (
            30,
            87,
            Some("[prod] Today: ssd storage 87 % full (critical threshold 85 %)"),
        ),
        // A second class is reported after ten minutes over its limit.
        (
            69,
            87,
            Some("[prod] Today: hdd storage 69 % full (warning threshold 60 %)"),
        ),
        (56, 40, Some("[prod] hdd storage back to 56 % (below 60 %)")),
    ] {
        cluster.ceph.space(classes(hdd, ssd), json!([]));
        let told = cluster.run_minutes(12);
        assert_eq!(told, expected.as_slice(), "{hdd}, {ssd}");
    }
    let status = cluster.run(&["status", "--json"]).exits(0).json();
    assert_eq!(status["capacity"]["class"], "hdd");
}

#[test]
fn each_pool_is_reported_from_85_percent() {
    let cluster = Cluster::for_story();
    cluster.ceph.capacity(status_used(30.0));
    assert!(cluster.pass(0).is_empty());
    for (vms, backup, expected) in [
        (84.9, 10.0, None),
        (85.0, 10.0, Some("pool vms 85 % full")),
        (86.0, 10.0, None),
        // The same level on a further pool waits until a day after the last mail.
        (86.0, 91.0, None),
        (86.0, 91.0, None),
        (86.0, 91.0, None),
        (86.0, 91.0, None),
        (86.5, 91.0, Some("still: pool backup 91 % full")),
        // This is too close to the limit for an all-clear.
        (84.0, 20.0, None),
        (40.0, 20.0, Some("OSDs and pools have room again")),
    ] {
        if vms == 86.5 {
            cluster.advance_time(SignedDuration::from_hours(23));
        }
        cluster.ceph.space(json!({}), pools(vms, backup));
        let subject = expected.map(|subject| format!("[prod] {subject}"));
        assert_eq!(
            cluster.run_minutes(12),
            subject.as_slice(),
            "{vms}, {backup}"
        );
    }
}

#[test]
fn status_without_class_and_pool_figures_is_no_all_clear() {
    let cluster = Cluster::for_story();
    cluster.ceph.capacity(status_used(30.0));
    cluster.ceph.space(classes(30, 62), json!([]));
    assert_eq!(cluster.subjects().len(), 1);
    let failure = Behaviour::Signal(9);
    cluster.ceph.set_behaviour(Query::Space, &failure);
    cluster
        .check()
        .exits(1)
        .logs(&["check capacity: ceph df detail: "]);
    assert!(cluster.relay.take_mails().is_empty());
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
