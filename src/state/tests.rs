#![allow(clippy::unwrap_used)]

use super::*;
use crate::config::Destination;
use crate::monitor::problems::silence::{Silence, SilenceScope};
use crate::notify::compare::diff::Subscription;
use crate::notify::queue::{MailKind, QueuedMail};
use crate::notify::told::LastNotified;

const MINUTE: i64 = 60;
const DAY: i64 = 24 * 3600;
/// 2026-11-23T02:14:00Z
const TODAY: i64 = 1_795_400_040;

fn at(second: i64) -> Timestamp {
    Timestamp::from_second(second).unwrap()
}

fn clock(wall: i64, uptime: i64) -> Clock {
    Clock {
        wall: at(wall),
        uptime_ms: uptime * 1000,
    }
}

/// Returns a state in which one recipient was notified ten minutes before `wall`. A mail to
/// another recipient has been waiting since then. A silence ends 50 minutes after `wall`.
fn ten_minutes_old(last: Option<Clock>, wall: i64) -> State {
    let then = at(wall - 10 * MINUTE);
    let mut state = State {
        clock: last,
        ..State::default()
    };
    let told = LastNotified {
        mails: vec![then],
        ..LastNotified::default()
    };
    state.notified.set("ops@example.org", Topic::Outage, told);
    let to = "boss@example.org".parse().ok().map(Destination::Mail);
    let pending = QueuedMail::new(
        to,
        Topic::Outage,
        Subscription {
            reader: "boss@example.org".into(),
            ..Subscription::default()
        },
        MailKind::Raised,
        then,
    );
    state.queue.0.push_back(pending);
    let until = at(wall + 50 * MINUTE);
    let silence = Silence::new(&[], SilenceScope::default(), then, until);
    state.cluster.work.silences.push(silence);
    state
}

#[test]
fn stored_times_age_by_the_elapsed_time() {
    let year = 365 * DAY;
    for (what, last, now, age) in [
        ("a minute", (TODAY, 500), (TODAY + MINUTE, 560), 11 * MINUTE),
        (
            "a time server corrects 3 s",
            (TODAY, 500),
            (TODAY + MINUTE + 3, 560),
            11 * MINUTE + 3,
        ),
        (
            "an hour ahead",
            (TODAY, 500),
            (TODAY + 61 * MINUTE, 560),
            11 * MINUTE,
        ),
        (
            "an hour back",
            (TODAY, 500),
            (TODAY - 59 * MINUTE, 560),
            11 * MINUTE,
        ),
        (
            "70 years back",
            (TODAY, 500),
            (TODAY - 70 * year + MINUTE, 560),
            11 * MINUTE,
        ),
        ("set at last", (100, 100), (TODAY, 160), 11 * MINUTE),
        ("not set yet", (1000, 1000), (1060, 1060), 11 * MINUTE),
        // The machine was restarted, so the uptime is lower than before.
        (
            "off for a day",
            (TODAY, 500),
            (TODAY + DAY, 30),
            DAY + 10 * MINUTE,
        ),
        (
            "off, and a year back",
            (TODAY, 500),
            (TODAY - year, 30),
            10 * MINUTE,
        ),
    ] {
        let mut state = ten_minutes_old(Some(clock(last.0, last.1)), last.0);
        state.correct_clock_jump(clock(now.0, now.1));
        let told = state
            .notified
            .get("ops@example.org", Topic::Outage)
            .unwrap();
        let times = [told.mails[0], state.queue.0[0].since];
        let ages = times.map(|time| now.0 - time.as_second());
        assert_eq!(ages, [age, age], "{what}");
        let silence = &state.cluster.work.silences[0];
        let ahead = silence.until.as_second() - now.0;
        assert_eq!(ahead, 60 * MINUTE - age, "{what}");
        assert_eq!(state.clock, Some(clock(now.0, now.1)), "{what}");
    }
}

#[test]
fn uptime_of_another_machine_ages_nothing() {
    for (shown, age) in [(5 * MINUTE, 15 * MINUTE), (-MINUTE, 10 * MINUTE)] {
        let mut state = ten_minutes_old(Some(clock(TODAY, 500)), TODAY);
        state.correct_clock_jump(clock(TODAY + shown, 100 * DAY));
        let silence = &state.cluster.work.silences[0];
        assert_eq!(TODAY + shown - silence.since.as_second(), age);
    }
}

#[test]
fn one_boot_with_a_wrong_clock_loses_nothing() {
    let year = 365 * DAY;
    let entry =
        serde_json::json!({"entries": [{"began": at(TODAY - DAY), "ended": at(TODAY - DAY)}]});
    for error in [2 * 60 * MINUTE, year, -year, -TODAY] {
        // The clock is corrected in the same boot, or by the next one.
        for uptime in [150, 20] {
            let mut state = ten_minutes_old(Some(clock(TODAY, 500)), TODAY);
            state.history = serde_json::from_value(entry.clone()).unwrap();
            let before = state.clone();
            for (wall, up) in [(TODAY + error, 30), (TODAY + error + MINUTE, 90)] {
                state.correct_clock_jump(clock(wall, up));
                let silences = &mut state.cluster.work.silences;
                silences.retain(|it| !it.has_expired(at(wall)));
                state.history.take_expired(at(wall));
                state = parse(&serialize(&state).unwrap()).unwrap();
            }
            state.correct_clock_jump(clock(TODAY + 2 * MINUTE, uptime));
            let what = format!("{error} s, uptime {uptime} s");
            assert_eq!(state.cluster, before.cluster, "{what}");
            assert_eq!(state.history, before.history, "{what}");
            assert_eq!(state.queue, before.queue, "{what}");
            assert_eq!(state.clock_gap, None, "{what}");
        }
    }
}

#[test]
fn corrected_jump_brings_back_no_silence_that_ended_while_the_machine_was_off() {
    let mut state = ten_minutes_old(Some(clock(TODAY, 500)), TODAY);
    let start = TODAY + 180 * MINUTE;
    for (wall, uptime) in [(start, 30), (start + DAY + 60, 90), (start + 120, 150)] {
        state.correct_clock_jump(clock(wall, uptime));
        assert!(state.cluster.work.silences[0].has_expired(at(wall)));
    }
}

#[test]
fn stored_times_are_not_in_the_future_without_a_saved_clock() {
    for (wall, age) in [(TODAY + MINUTE, 11 * MINUTE), (TODAY - DAY, 0)] {
        let mut state = ten_minutes_old(None, TODAY);
        state.correct_clock_jump(clock(wall, 500));
        assert_eq!(wall - state.queue.0[0].since.as_second(), age);
    }
}

#[test]
fn state_round_trips_and_missing_fields_get_defaults() {
    let state = ten_minutes_old(Some(clock(TODAY, 500)), TODAY);
    assert_eq!(parse(&serialize(&state).unwrap()), Ok(state));
    assert_eq!(parse(b"{}"), Ok(State::default()));
}
