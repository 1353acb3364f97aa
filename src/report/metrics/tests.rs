#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;

use super::*;
use crate::mail::tests::assert_golden;
use crate::monitor::cluster::CheckResult;
use crate::tests::play::{Play, at};

fn outcome(state: CheckState) -> CheckResult {
    CheckResult {
        state,
        since: at("02:14"),
        total: 0,
        left_out: Vec::new(),
        error: None,
    }
}

fn pass(complete: bool) -> LastPass {
    LastPass {
        started: at("2026-11-23T02:54:00.125Z"),
        duration_ms: 712,
        complete,
        obstacles: Default::default(),
        unsendable: None,
        dropped_mails: 0,
    }
}

/// Returns a cluster with several problems: two OSDs are down, the nodes cannot be checked, and a
/// mail is waiting. The storage also fills up.
fn error() -> Play {
    let growing = (0..60_u64).rev().fold(Play::small(), |play, slot| {
        let play =
            play.with(|play| play.usage.used_bytes = (59_000 - slot * 200 / 6) * 1_000_000_000);
        let ago = std::time::Duration::from_secs(slot * 4 * 3600);
        play.told(&(at("02:13") - ago).to_string())
    });
    let blind = growing.blind(&[CheckName::Nodes], "connection refused");
    blind.down("osd.24 osd.27").failed("02:14").failed("02:16")
}

#[test]
fn metrics_match_the_golden_file() {
    let carried = Counters {
        last_success: 1_795_399_980.5,
        sent: 12,
        failed: 3,
    };
    let mut state = error().state;
    state.dropped_mails = 1;
    let page = render(&state, &pass(false), &carried, &Labels::new());
    assert_golden([("metrics.prom".to_owned(), page)]);
}

#[test]
fn counters_round_trip() {
    let mut carried = Counters {
        last_success: 1_795_399_980.5,
        sent: u64::MAX,
        failed: 3,
    };
    for complete in [false, true] {
        carried.add_pass(&pass(complete));
        let page = render(&error().state, &pass(complete), &carried, &Labels::new());
        assert_eq!(Counters::read(&page), carried);
    }
    assert_eq!(carried.last_success, 1_795_402_440.125);
}

#[test]
fn unreadable_counters_start_at_zero() {
    for page in [
        "",
        "petanotify_mails_sent_total",
        "petanotify_mails_sent_total -1\npetanotify_last_success_timestamp_seconds NaN\n",
        "# petanotify_mails_sent_total 5\nxpetanotify_mails_sent_total 5\n",
        "petanotify_mails_sent_total_of_another 5\n\u{0}\u{fffd}",
    ] {
        assert_eq!(Counters::read(page), Counters::default(), "{page}");
    }
}

#[test]
fn unknown_values_have_no_sample() {
    let mut state = State::default();
    let silent = render(&state, &pass(true), &Counters::default(), &Labels::new());
    for name in ["check_state", "_down", "capacity", "oldest"] {
        assert!(!silent.contains(name), "{name}:\n{silent}");
    }
    let unknown = outcome(CheckState::Unknown);
    state.cluster.checks = BTreeMap::from([(CheckName::Osds, unknown)]);
    let blind = render(&state, &pass(true), &Counters::default(), &Labels::new());
    assert!(!blind.contains("petanotify_osds_down"), "{blind}");
    let fine = outcome(CheckState::Ok);
    state.cluster.checks = BTreeMap::from([(CheckName::Osds, fine)]);
    let seen = render(&state, &pass(true), &Counters::default(), &Labels::new());
    assert!(seen.contains("\npetanotify_osds_down 0\n"), "{seen}");
    assert!(!seen.contains("petanotify_nodes_down"), "{seen}");
}

#[test]
fn labels_are_on_every_series_and_the_counters_go_on() {
    let labels = Labels::from([("cluster".to_owned(), r#"a "b" \ c"#.to_owned())]);
    let carried = Counters {
        sent: 7,
        ..Counters::default()
    };
    let page = render(&error().state, &pass(true), &carried, &labels);
    for line in page.lines().filter(|it| !it.starts_with('#')) {
        assert!(line.contains(r#"{cluster="a \"b\" \\ c""#), "{line}");
    }
    assert_eq!(Counters::read(&page), carried);
    assert!(has_same_series(&page, &labels));
    assert!(!has_same_series(&page, &Labels::new()));
}
