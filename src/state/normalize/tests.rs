#![allow(clippy::unwrap_used)]

use jiff::SignedDuration;
use serde_json::{Value, json};

use crate::ha::merge::{adopt, merge};
use crate::mail::tests::PLAYED;
use crate::monitor::Topic;
use crate::state::{Clock, State, parse, serialize};
use crate::tests::play::{Play, at};

/// Asserts that saving and loading return the same state.
#[track_caller]
fn assert_sound(state: &State) {
    assert_eq!(&parse(&serialize(state).unwrap()).unwrap(), state);
}

/// Returns a state in which a node and an OSD have been reported.
fn told() -> State {
    let play = Play::small().down("node5").told("02:14");
    play.down("osd.1").told("02:40").state
}

fn edited(state: &State, edit: impl FnOnce(&mut Value)) -> State {
    let mut document = serde_json::from_slice(&serialize(state).unwrap()).unwrap();
    edit(&mut document);
    parse(document.to_string().as_bytes()).unwrap()
}

#[test]
fn sound_state_stays_as_it_is() {
    for (name, play, _) in PLAYED.iter() {
        let mut state = play.state.clone();
        state.normalize();
        assert_eq!(state, play.state, "{name}");
    }
}

#[test]
fn times_that_the_clock_correction_makes_equal_are_kept_once() {
    let future = json!(["4052-01-01T00:00:00Z", "4053-01-01T00:00:00Z"]);
    let mut state = edited(&told(), |document| {
        document["cluster"]["topics"]["outage"]["begun"] = future.clone();
        document["notified"]["ops@example.org"]["outage"]["mails"] = future;
    });
    let wall = at("02:41");
    state.correct_clock_jump(Clock { wall, uptime_ms: 0 });
    let begun = &state.cluster.topic(Topic::Outage).unwrap().begun;
    assert_eq!(begun.iter().filter(|it| **it == wall).count(), 1);
    assert_sound(&state);
}

#[test]
fn revision_of_an_unconfirmed_mail_hides_no_later_problem() {
    let play = Play::small().down("osd.1").pass("02:14").in_flight();
    let state = edited(&play.state, |document| {
        document["queue"][0]["unconfirmed"]["said"]["revision"] = json!(u64::MAX);
    });
    let sent = state.queue.0[0].unconfirmed.as_ref().unwrap();
    assert_eq!(sent.said.revision, state.cluster.revision);
}

#[test]
fn unconfirmed_mail_lists_no_problem_of_another_topic() {
    let play = Play::small().down("osd.1").pass("02:14").in_flight();
    let listed = |state: &State| {
        let sent = state.queue.0[0].unconfirmed.as_ref().unwrap();
        sent.said.listed.iter().count()
    };
    let state = edited(&play.state, |document| {
        document["queue"][0]["category"] = json!("capacity");
    });
    assert_eq!([&play.state, &state].map(listed), [1, 0]);
}

#[test]
fn shared_state_is_sound_once_it_is_adopted_or_merged() {
    let mut shared = told();
    let outage = shared.cluster.topics.get_mut(&Topic::Outage).unwrap();
    outage.begun = vec![at("02:14"); 3];
    for take in [adopt, merge] {
        let mut own = State::default();
        take(&mut own, shared.clone());
        assert!(
            !own.cluster
                .topic(Topic::Outage)
                .unwrap()
                .is_flapping(at("02:41"))
        );
        assert_sound(&own);
    }
}

#[test]
fn next_leader_sets_the_shared_times_back_to_its_own_clock() {
    for (behind, shift) in [(50, 50), (4, 0), (-50, 0)] {
        let mut state = told();
        let now = at("02:40") - SignedDuration::from_mins(behind);
        state.replica.last_quorum = Some(now);
        state.correct_times_of_last_leader(now);
        let told = state.notified.get("ops@example.org", Topic::Outage);
        let expected = at("02:40") - SignedDuration::from_mins(shift);
        assert_eq!(told.unwrap().mails.last(), Some(&expected), "{behind}");
        assert_eq!(state.replica.last_quorum, Some(now), "{behind}");
    }
}
