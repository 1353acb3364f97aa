//! The subject says whether to get up, and what has failed.

use std::collections::BTreeSet;

use super::mixtures::play_mixture;
use super::order::{assert_in_order, mail};
use super::overlaps::{with_gateway, without_file_system};
use super::subjects;
use super::suspects::{OF_CEPH, with_monitors, without_monitor_of_node2};
use crate::config::Language;
use crate::facts::{HealthSeverity, NO_MONITOR, Stop};
use crate::i18n::Catalog;
use crate::mail::render::webhook_message::WebhookMessage;
use crate::monitor::harm::Urgency;
use crate::tests::play::{Play, sender};
use crate::triage::headline::Headline;
use crate::triage::reader::Occasion;
use crate::wording::headline::describe_headline;
use crate::wording::subjects::Subject;

const MARKS: [(Language, [&str; 2]); 3] = [
    (Language::English, ["URGENT: ", "Today: "]),
    (Language::German, ["DRINGEND: ", "Heute: "]),
    (Language::Chinese, ["紧急：", "今天处理："]),
];

#[test]
fn mark_and_leading_fault_do_not_depend_on_the_name_of_the_cluster() {
    let languages = MARKS.map(|(language, marks)| (Catalog::builtin(language), marks));
    let (mut seen, mut has_seen_several) = (BTreeSet::new(), false);
    for play in (0..20).flat_map(play_mixture) {
        let due = play.due();
        let outline = play.notice(&due[0]).outline();
        if outline.reader.occasion != Occasion::News {
            continue;
        }
        let whole = Headline::of_mail(&outline).unwrap();
        seen.insert(outline.urgency());
        has_seen_several |= whole.omitted > 0;
        let lead = Headline {
            next: None,
            omitted: 0,
            ..whole
        };
        for (catalog, [now, today]) in &languages {
            let mark = match outline.urgency() {
                Urgency::Now => now,
                Urgency::Today => today,
                Urgency::No => "",
            };
            let titles = describe_headline(catalog, outline.cluster, &lead);
            for length in 3..=40 {
                let subject = Subject::new(&"x".repeat(length), &outline, catalog).with_mark();
                let rest = subject.split_once(&format!("] {mark}")).expect(&subject).1;
                let leads = |title: &String| {
                    rest.starts_with(title)
                        || rest
                            .strip_suffix("...")
                            .is_some_and(|cut| title.starts_with(cut))
                };
                assert!(titles.iter().any(leads), "{subject}: {titles:?}");
                assert!(subject.chars().count() <= 78, "{subject}");
            }
        }
    }
    assert!(seen.len() == 3 && has_seen_several, "{seen:?}");
}

#[test]
fn long_name_leaves_room_for_the_harm() {
    let named = with_monitors(3).with(|it| it.state.name = Some("x".repeat(30)));
    let subject = first_subject(without_file_system(named.down("node5 osd.48-59")));
    assert_in_order(
        &subject,
        &["] URGENT: node5 down, a file system is offline"],
    );
}

fn offline() -> Play {
    without_file_system(with_monitors(3))
        .pass("02:01")
        .pass("02:02")
}

#[test]
fn mark_can_be_changed_or_emptied() {
    let play = offline();
    for (own, expected) in [("P1", "P1 "), ("{ \"\" }", "")] {
        let written = move || format!("subject-mark-now = {own}\n");
        let catalog = Catalog::with_overrides(Language::English, written, |it| {
            assert!(it.is_empty(), "{it:?}")
        });
        let subject = play.notice(&play.due()[0]).subject(&catalog);
        assert_eq!(
            subject,
            format!("[prod] {expected}a file system is offline")
        );
    }
}

#[test]
fn priority_of_a_service_replaces_only_the_urgent_mark() {
    let title = |play: Play| {
        let message = WebhookMessage::new(&play.notice(&play.due()[0]), &sender(Language::English));
        message
            .to_alert(play.now)
            .subject_beside_priority
            .to_owned()
    };
    assert_eq!(title(offline()), "[prod] a file system is offline");
    let node = Play::small().down("node5").pass("02:14");
    assert_eq!(title(node), "[prod] Today: node down: node5");
}

#[test]
fn relief_with_a_new_failure_begins_with_no_longer_urgent() {
    let mended = offline().told("02:03").with(|it| it.health.checks.clear());
    let play = mended.down("node5").pass("02:10").pass("02:25");
    assert_eq!(
        subjects(&play),
        ["[prod] no longer urgent, but node down: node5"]
    );
}

fn without_consul() -> Play {
    with_monitors(3)
        .with(|it| it.checks.nodes = None)
        .told("02:00")
}

fn first_subject(play: Play) -> String {
    subjects(&play.pass("03:01").pass("03:02")).concat()
}

#[test]
fn mails_without_consul_speak_of_osds_and_monitors() {
    let quorum = without_consul().health.quorum;
    let dead =
        without_monitor_of_node2(without_consul().stopped("osd.12-23", Stop::Silent)).pass("02:01");
    assert_eq!(
        subjects(&dead),
        ["[prod] Today: all 12 OSDs down on node2; 1 of 3 monitors down"]
    );
    let dead = dead.told("02:02").told("02:10");
    let further = first_subject(dead.clone().down("osd.50"));
    assert_in_order(&further, &["13 OSDs down on node2, node5"]);

    let blind = dead.clone().blind(&OF_CEPH, NO_MONITOR);
    let blind = mail(&blind.pass("03:01").pass("03:02"));
    assert_in_order(&blind, &["no monitor", "node2"]);

    // The monitor returns first, and then the OSDs, one after the other.
    let booting = dead
        .with(|it| it.health.checks.clear())
        .with(|it| it.health.quorum = quorum)
        .told("02:20");
    let stuck = first_subject(booting.clone().down("osd.50"));
    assert_in_order(&stuck, &["13 OSDs down"]);
    let back = booting
        .up("osd.12-17")
        .told("02:21")
        .up("osd.18-23")
        .calm("02:22");
    assert_in_order(
        &mail(&back),
        &["] all OSDs are up again", "monitor node2 is back"],
    );
}

#[test]
fn all_osds_of_a_host_include_its_old_dead_disk() {
    let old = without_consul()
        .stopped("osd.48", Stop::Ended)
        .told("02:01");
    let subject = first_subject(old.stopped("osd.49-59", Stop::Silent));
    assert_in_order(&subject, &["] Today: all 12 OSDs down on node5"]);
}

#[test]
fn host_is_not_called_down_without_consul() {
    let with_daemon = |name: &str| {
        let places = [(name.to_owned(), "node5".to_owned())].into();
        without_consul().with(|it| {
            it.state
                .cluster
                .machines
                .topology
                .update_daemons(&places, true)
        })
    };
    let gateway = with_gateway(Play::small().with(|it| it.checks.nodes = None)).told("02:00");
    let one_left = without_consul()
        .stopped("osd.49-59", Stop::Silent)
        .told("02:01");
    for (sign, play, osds, stop) in [
        ("its monitor", without_consul(), "osd.12-23", Stop::Silent),
        (
            "a monitor with another name",
            with_daemon("mon.node1"),
            "osd.48-59",
            Stop::Silent,
        ),
        (
            "its manager",
            with_daemon("mgr.x"),
            "osd.48-59",
            Stop::Silent,
        ),
        ("its gateway", gateway, "osd.12-23", Stop::Silent),
        (
            "its gateway after a clean stop",
            without_monitor_of_node2(with_gateway(without_consul())),
            "osd.12-23",
            Stop::Orderly,
        ),
        ("an OSD", without_consul(), "osd.48-58", Stop::Silent),
        (
            "refused connections",
            without_consul(),
            "osd.48-59",
            Stop::Ended,
        ),
        (
            "an hour between the failures",
            one_left,
            "osd.48",
            Stop::Silent,
        ),
    ] {
        let subject = first_subject(play.stopped(osds, stop));
        assert!(subject.contains("OSDs down"), "{sign}: {subject}");
        assert_eq!(subject.contains("all 12"), sign != "an OSD", "{subject}");
    }
}

/// Returns a cluster whose storage was critical, and has been lower since 02:20.
fn eased() -> Play {
    let critical = Play::small().used(860).told("02:14");
    critical.used(700).told("02:20").told("02:24")
}

#[test]
fn no_longer_critical_is_not_said_of_a_dead_host() {
    let dead = eased().down("node5").told("02:30").told("02:45");
    assert_eq!(
        subjects(&dead.pass("04:00")),
        ["[prod] no longer critical: storage 70 % full (warning threshold 60 %)"]
    );
}

#[test]
fn no_longer_critical_waits_for_the_end_of_an_outage() {
    let blocked = eased().with(|play| _ = play.health.pg_states.insert("down".into(), 1));
    let told = blocked.down("node5 osd.1").told("03:40").told("03:41");
    let during = told.pass("04:00");
    assert_eq!(subjects(&during), [""; 0]);
    let served = during.with(|play| play.health.pg_states.clear());
    let paused = served.up("node5 osd.1").pass("04:01");
    assert_eq!(subjects(&paused), [""; 0]);
    let later = subjects(&paused.told("04:05").pass("05:02")).concat();
    assert!(
        later.contains("no longer critical: storage 70 %"),
        "{later}"
    );
}

#[test]
fn full_osd_is_not_solved_by_turning_its_check_off() {
    let full = Play::small().detailed("OSD_FULL", "osd.17 is full");
    let full = full.reports(HealthSeverity::Error, "OSD_FULL", "1 full osd(s)");
    let off = full
        .told("02:14")
        .told("02:15")
        .with(|play| play.checks.capacity = None);
    let subject = subjects(&off.pass("02:16")).concat();
    assert!(subject.to_lowercase().contains("no longer"), "{subject}");
    assert!(!subject.contains("Solved"), "{subject}");
}
