#![allow(clippy::unwrap_used)]

use jiff::SignedDuration;

use super::*;
use crate::facts::HealthSeverity;
use crate::tests::play::Play;

/// Records `number` incidents of ten minutes, this many hours apart.
fn history_of(number: i64, hours: i64) -> History {
    let mut down = Play::small().down("osd.1").pass("02:14").state.cluster;
    let mut well = Play::small().pass("02:14").state.cluster;
    let start = down.last_evaluated.unwrap();
    let mut history = History::default();
    let mut earlier = Vec::new();
    for index in 0..number {
        // Each pass serializes all entries, which is slow. So only the last incidents see them all.
        if index + 10 < number {
            earlier.append(&mut history.entries);
        } else {
            history.entries.splice(..0, earlier.drain(..));
        }
        let began = start + SignedDuration::from_hours(index * hours);
        let topic_state = down.topics.get_mut(&Topic::Outage).unwrap();
        topic_state
            .problems
            .values_mut()
            .for_each(|it| it.since = began);
        for (cluster, minutes) in [(&mut down, 0), (&mut well, 10)] {
            let now = began + SignedDuration::from_mins(minutes);
            cluster.last_evaluated = Some(now);
            cluster.next_revision(now);
            history.observe(cluster, &|_| "cause ".repeat(10));
        }
    }
    history
}

fn size(history: &History) -> usize {
    serde_json::to_vec(history).unwrap().len()
}

#[test]
fn four_incidents_a_day_stay_for_90_days_although_their_timelines_go() {
    let history = history_of(400, 6);
    assert_eq!(history.entries.len(), 90 * 4 + 1);
    assert!(history.entries[0].is_shortened && history.entries[0].events.is_empty());
    assert_eq!(history.entries.last().unwrap().events.len(), 2);
    assert!(size(&history) < MAX_BYTES + 8000, "{}", size(&history));
}

#[test]
fn history_that_must_drop_incidents_says_since_when_it_is_complete() {
    let history = history_of(500, 1);
    let first = &history.entries[0];
    assert!(history.entries.len() < 500);
    assert!(age(history.since.unwrap(), first.began) < Duration::from_hours(1));
    assert!(size(&history) < MAX_BYTES + 8000, "{}", size(&history));
}

#[test]
fn joined_copies_lose_nothing_and_repeat_nothing() {
    let [earlier, later] = [history_of(2, 6), history_of(5, 6)];
    for (mut own, other) in [
        (earlier.clone(), later.clone()),
        (later.clone(), earlier),
        (later.clone(), later.clone()),
        // The shared state was broken.
        (later.clone(), History::default()),
    ] {
        own.join(other);
        assert_eq!(own, later);
    }
}

#[test]
fn minutes_before_a_pause_of_the_harm_count_once() {
    let summary = "Reduced data availability: 12 pgs incomplete";
    let mut play = Play::small().down("osd.1 osd.13");
    play = play.reports(HealthSeverity::Warning, "PG_AVAILABILITY", summary);
    let mut history = History::default();
    for minute in 10..=30 {
        play = play.pass(&format!("02:{minute}"));
        let mut cluster = play.state.cluster.clone();
        if minute == 20 {
            let mut stored = serde_json::json!(cluster);
            stored["harm"]["impact"]["clients"] = "pausing".into();
            let problems = stored["topics"]["outage"]["problems"]
                .as_array_mut()
                .unwrap();
            let symptom = problems
                .iter_mut()
                .find(|it| it[0]["health"] == "PG_AVAILABILITY");
            symptom.unwrap()[1]["state"] = "pending".into();
            cluster = serde_json::from_value(stored).unwrap();
            cluster.reassess();
        }
        history.observe(&cluster, &|_| String::new());
    }
    // The minute before the pass that finds the pause does not count.
    assert_eq!(history.entries[0].affected_seconds, 19 * 60);
}
