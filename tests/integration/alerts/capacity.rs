//! The thresholds for the usage of the storage, of pools and of OSDs.

use jiff::SignedDuration;
use serde_json::{Value, json};

use super::crew::{Crew, DAY, OPS};
use super::known_facts;
use super::site::{Site, World, assert_says, warn};
use crate::support::ceph::{recorded, status, status_used};
use crate::support::cluster::Cluster;

#[test]
fn capacity_has_two_levels_and_a_margin_below_each() {
    let cluster = Cluster::for_story();
    for (percent, subject) in [
        (59.9, None),
        (60.0, None),
        (
            61.0,
            Some("[prod] storage 61 % full (warning threshold 60 %)"),
        ),
        (60.0, None),
        (58.1, None),
        (61.0, None),
        (85.0, None),
        (
            86.0,
            Some("[prod] Today: storage 86 % full (critical threshold 85 %)"),
        ),
        (84.0, None),
        (86.0, None),
        (82.9, None),
        (
            86.0,
            Some("[prod] Today: storage 86 % full (critical threshold 85 %)"),
        ),
        (57.0, Some("[prod] storage back to 57 % (below 60 %)")),
        (59.0, None),
        (
            90.0,
            Some("[prod] Today: storage 90 % full (critical threshold 85 %)"),
        ),
        (40.0, Some("[prod] storage back to 40 % (below 60 %)")),
    ] {
        cluster.ceph.capacity(status_used(percent));
        let mut subjects = cluster.subjects();
        cluster.advance_time(SignedDuration::from_mins(61));
        subjects.extend(cluster.subjects());
        assert_eq!(subjects, Vec::from_iter(subject), "at {percent} %");
    }
}

#[test]
fn thresholds_and_margin_are_as_configured() {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.capacity.warn_percent", "30.0");
    cluster.set("checks.capacity.critical_percent", "50");
    cluster.set("checks.capacity.clear_margin_percent", "5.0");
    cluster.ceph.capacity(recorded("18.2.7/status.used-30"));
    assert_eq!(
        cluster.subjects(),
        ["[prod] storage 34 % full (warning threshold 30 %)"]
    );
    cluster.ceph.capacity(recorded("18.2.7/status.used-50"));
    assert_eq!(
        cluster.subjects(),
        ["[prod] Today: storage 53 % full (critical threshold 50 %)"]
    );
    cluster.ceph.capacity(status_used(25.1));
    cluster.calms_down();
    assert!(cluster.subjects().is_empty());
    cluster.ceph.capacity(status_used(24.9));
    cluster.calms_down();
    assert_eq!(
        cluster.subjects(),
        ["[prod] storage back to 24 % (below 30 %)"]
    );
}

#[test]
fn threshold_is_exceeded_only_above_it_whatever_its_figures() {
    // 0.55 * 100.0 is 55.00000000000001 in binary floating point, 0.57 * 100.0 is
    // 56.99999999999999.
    let mut cluster = Cluster::new();
    for percent in [55, 57_u64] {
        cluster.set("checks.capacity.warn_percent", &format!("{percent}.0"));
        cluster.set("checks.capacity.critical_percent", "100");
        cluster.set("checks.capacity.clear_margin_percent", "0");
        for (used, alerts) in [(percent * 10_000_000, 0), (percent * 10_000_000 + 1, 1)] {
            cluster.ceph.capacity(status(used, 1_000_000_000, true));
            let run = cluster.run(&["check", "--dry-run", "--json"]);
            let found = run.exits(0).json()["alerts"].as_array().unwrap().len();
            assert_eq!(
                found, alerts,
                "{used} of 1000000000 bytes, threshold {percent} %"
            );
        }
    }
}

#[test]
fn meaningless_figures_leave_capacity_unknown() {
    for (answer, words) in [
        (status(0, 0, true), ["capacity", "bytes_total"]),
        (status(900, 1000, false), ["capacity", "manager"]),
        (recorded("16.2.15/status.mgr-down"), ["capacity", "manager"]),
    ] {
        let cluster = Cluster::for_story();
        cluster.ceph.capacity(status_used(61.0));
        assert_eq!(cluster.pass(0).len(), 1);
        cluster.ceph.capacity(answer);
        for _ in 0..3 {
            let run = cluster.run(&["check", "--json"]);
            run.exits(1).logs(&words);
            assert_eq!(check_named(&run.json(), "capacity")["state"], "unknown");
        }
        assert_eq!(cluster.relay.take_mails().len(), 0);
        cluster.ceph.capacity(status_used(61.0));
        assert!(cluster.pass(0).is_empty(), "it has been told before");
        cluster.ceph.capacity(status_used(50.0));
        cluster.calms_down();
        assert_eq!(
            cluster.subjects(),
            ["[prod] storage back to 50 % (below 60 %)"]
        );
    }
}

fn check_named(document: &serde_json::Value, name: &str) -> serde_json::Value {
    let checks = document["checks"].as_array().expect("checks");
    checks
        .iter()
        .find(|check| check["name"] == name)
        .unwrap_or_else(|| panic!("no {name} in {document}"))
        .clone()
}

pub(super) fn fill_pool(question: &str, answer: &mut Value) {
    if question == "df detail" {
        let stats = json!({"stored": 885, "objects": 1, "max_avail": 115, "percent_used": 0.885});
        answer["pools"] = json!([{"name": "vms", "id": 1, "stats": stats}]);
    }
}

#[test]
fn raised_threshold_ends_its_alert_at_once() {
    let raise = |begin: fn(&mut World), key: &str, percent: &str| {
        let mut site = Site::new();
        assert_says(
            &site.play(2, begin),
            &["Delete data or add OSDs"],
            &["balancer"],
        );
        site.cluster.set(&format!("checks.capacity.{key}"), percent);
        site.play(1, |_| {})
    };
    assert_says(
        &raise(|it| it.edit = fill_pool, "pool_percent", "90"),
        &["pool vms at 88 %, below its new threshold of 90 %"],
        &["room again"],
    );
    assert_says(
        &raise(|it| it.cluster.used_percent = 61.5, "warn_percent", "62"),
        &["storage at 61 %, below its new threshold of 62 %"],
        &["back to"],
    );
}

#[test]
fn fullest_osd_is_named_with_its_figure_and_gets_the_balancer() {
    let alert = Site::new().play(1, |it| {
        it.cluster.used_percent = 70.0;
        it.edit = |question, answer| {
            warn(
                question,
                answer,
                "OSD_BACKFILLFULL",
                "1 backfillfull osd(s)",
                &["osd.5 is backfill full"],
            );
            if question == "osd df" {
                let osd =
                    |id| json!({"id": id, "kb": 1000, "kb_used": if id == 5 { 912 } else { 670 }});
                *answer = json!({"nodes": (0..8).map(osd).collect::<Value>()});
            }
        };
    });
    assert_says(
        &alert,
        &[
            "osd.5 on node3 is 91 % full (backfillfull)",
            "ceph balancer on",
        ],
        &[],
    );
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
fn critical_level_is_taken_back_once_it_has_stayed_lower() {
    let cluster = Cluster::for_story();
    // Returns the subjects of a pass with this use, and of another so many hours later.
    let stay = |percent, hours| {
        cluster.ceph.capacity(status_used(percent));
        let first = cluster.run_minutes(2);
        cluster.advance_time(SignedDuration::from_hours(hours));
        [first, cluster.run_minutes(1)].concat()
    };
    assert_eq!(stay(86.0, 1).len(), 1);
    let eased = stay(70.0, 2);
    assert!(
        matches!(&eased[..], [it] if it.starts_with("[prod] no longer critical: storage 70 %")),
        "{eased:?}"
    );
    // A nightly job sends only the mail for its rise.
    for _ in 0..2 {
        assert_eq!(stay(86.0, 1).len(), 1);
        assert_eq!(stay(70.0, 23), [""; 0]);
    }
    assert_eq!(stay(70.0, 2).len(), 1);
}

fn fill(percent: f64) -> impl Fn(&mut World) {
    move |world| world.cluster.used_percent = percent
}

#[test]
fn acknowledged_critical_level_rings_again_a_week_after_its_fall() {
    let mut crew = Crew::of(&[("ops", "wake = \"today\"")]);
    crew.play([300, 301, 302], fill(86.0));
    crew.run("ack");
    crew.play([320, 321, 325, 415, 420, 1500], fill(75.0));
    for (day, percent) in (2..).zip([77.0, 79.0, 81.0, 83.0, 84.5, 86.5]) {
        crew.play([day * DAY, day * DAY + 1], fill(percent));
    }
    assert_eq!(crew.rung(OPS, 303..), [7 * DAY]);
    assert_says(&crew.text(OPS, 7 * DAY..), &["86 % full"], &["Urgent: no,"]);
}

#[test]
fn acknowledged_level_that_a_nightly_job_reaches_does_not_ring_again() {
    let mut crew = Crew::of(&[("ops", "wake = \"today\"")]);
    crew.play([1, 2], fill(86.0));
    crew.run("ack");
    for night in [DAY, 2 * DAY] {
        crew.play([60, 61, 155, 600].map(|it| night - DAY + it), fill(80.0));
        crew.play([night, night + 1, night + 16], fill(86.0));
    }
    assert_eq!(crew.rung(OPS, ..), [1]);
}

#[test]
fn storage_is_not_called_no_longer_critical_while_an_osd_needs_somebody_today() {
    let fill_unevenly = |percent, fullest: u32| {
        move |world: &mut World| {
            fill(percent)(world);
            let details = ["osd.5 is backfill full".to_owned()];
            known_facts::warn(world, "OSD_BACKFILLFULL", "1 backfillfull osd(s)", details);
            let osd =
                |id| json!({"id": id, "kb": 1000, "kb_used": if id == 5 { fullest } else { 810 }});
            world.answers.insert(
                "osd df",
                json!({"nodes": (0..8).map(osd).collect::<Value>()}),
            );
        }
    };
    let mut crew = Crew::of(&[OPS]);
    crew.play([1, 2, 16], fill_unevenly(86.0, 940));
    crew.play([20, 21, 25, 115, 120, 200, 1600], fill_unevenly(82.0, 905));
    assert_says(&crew.text(OPS, ..), &["Today: "], &["no longer critical"]);
}
