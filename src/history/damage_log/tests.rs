use super::*;
use crate::facts::Counter::{Pending, Reallocated};
use crate::facts::DiskLocation;

/// Returns a pass in which Ceph lists `known`, and `readings` are the answers.
fn pass(known: &[&str], readings: &[(&str, &[(Counter, u32)])]) -> Disks {
    let places = known
        .iter()
        .map(|it| (it.to_string(), DiskLocation::default()));
    let damage = readings
        .iter()
        .map(|(id, it)| (id.to_string(), it.iter().copied().collect()));
    Disks {
        known: places.collect(),
        damage: damage.collect(),
        ..Disks::default()
    }
}

fn only(counter: Counter, count: u32) -> Disks {
    pass(&["a"], &[("a", &[(counter, count)])])
}

/// Stores and loads the log as well.
fn observe(log: &mut DamageLog, seen: &Disks) {
    log.observe(seen, log.revision + 1);
    *log = serde_json::from_value(serde_json::to_value(&*log).unwrap()).unwrap();
}

/// Returns the rises of which Ann hears after this pass.
fn hear(log: &mut DamageLog, seen: &Disks) -> Vec<(u32, u32)> {
    observe(log, seen);
    let news = log.news_for("ann");
    log.record_delivery("ann", &news, &["ann".to_owned()]);
    let rises = news.into_iter().flat_map(|it| it.rises);
    rises.map(|(_, from, to)| (from, to)).collect()
}

#[test]
fn only_first_growth_and_much_more_of_it_are_news() {
    let stories: [(&[u32], &[_]); 6] = [
        (&[8, 8, 8], &[]),
        (&[0, 8, 8], &[(0, 8)]),
        (&[0, 8, 9, 27, 28, 55, 56], &[(0, 8), (8, 28), (28, 56)]),
        (&[304, 305, 400, 610], &[(304, 305), (305, 610)]),
        (&[0, 8, 0, 8, 0, 16], &[(0, 8)]),
        (&[8, 0, 8, 0, 9], &[(8, 9)]),
    ];
    for (counts, expected) in stories {
        let mut log = DamageLog::default();
        let heard = counts
            .iter()
            .flat_map(|it| hear(&mut log, &only(Pending, *it)));
        assert_eq!(heard.collect::<Vec<_>>(), expected, "{counts:?}");
    }
}

#[test]
fn sectors_that_move_to_another_count_are_no_news() {
    let mut log = DamageLog::default();
    let both = |pending, moved| {
        pass(
            &["a"],
            &[("a", &[(Pending, pending), (Reallocated, moved)])],
        )
    };
    hear(&mut log, &both(0, 0));
    assert_eq!(hear(&mut log, &both(8, 0)), [(0, 8)]);
    assert_eq!(hear(&mut log, &both(0, 8)), []);
}

#[test]
fn count_that_was_never_read_has_not_grown() {
    let mut log = DamageLog::default();
    hear(&mut log, &only(Pending, 0));
    assert_eq!(hear(&mut log, &only(Reallocated, 260)), []);
    assert_eq!(hear(&mut log, &only(Pending, 0)), []);
    assert_eq!(log.risks().count(), 1);
    assert_eq!(hear(&mut log, &only(Reallocated, 261)), [(260, 261)]);
}

#[test]
fn disk_that_is_silent_or_unlisted_keeps_its_counts() {
    for (first, gap) in [
        (0, pass(&["a"], &[])),
        (0, pass(&[], &[])),
        (3, pass(&[], &[])),
    ] {
        let mut log = DamageLog::default();
        hear(&mut log, &only(Pending, first));
        assert_eq!(hear(&mut log, &gap), []);
        assert_eq!(hear(&mut log, &only(Pending, 8)), [(first, 8)]);
    }
}

#[test]
fn replaced_disk_is_forgotten_with_its_news() {
    let mut log = DamageLog::default();
    observe(&mut log, &only(Pending, 0));
    observe(&mut log, &only(Pending, 8));
    assert_eq!(
        hear(&mut log, &pass(&["b"], &[("b", &[(Pending, 30)])])),
        []
    );
    assert_eq!(log.disks.keys().collect::<Vec<_>>(), ["b"]);
    assert!(!log.read.contains("a"));
}

#[test]
fn failing_disk_is_left_to_its_alert() {
    let mut log = DamageLog::default();
    observe(&mut log, &only(Pending, 0));
    observe(&mut log, &only(Pending, 8));
    let mut failing = only(Pending, 900);
    failing.failing.insert("a".to_owned(), true);
    assert_eq!(hear(&mut log, &failing), []);
    assert_eq!(log.risks().count(), 0);
    assert_eq!(hear(&mut log, &only(Pending, 900)), []);
}

#[test]
fn mail_that_has_waited_names_the_whole_growth() {
    let mut log = DamageLog::default();
    observe(&mut log, &only(Pending, 0));
    observe(&mut log, &only(Pending, 8));
    assert_eq!(hear(&mut log, &only(Pending, 90)), [(0, 90)]);
}

#[test]
fn copies_agree_on_who_has_heard() {
    let everybody = ["ann", "bob"].map(str::to_owned);
    let mut before = DamageLog::default();
    observe(&mut before, &only(Pending, 3));
    let mut found = before.clone();
    observe(&mut found, &only(Pending, 8));
    let mut half = found.clone();
    half.record_delivery("ann", &found.news_for("ann"), &everybody);
    let mut done = half.clone();
    done.record_delivery("bob", &found.news_for("bob"), &everybody);
    let mut later = found.clone();
    observe(&mut later, &only(Pending, 8));
    // A node has begun with an empty state.
    let dropped = DamageLog::default();
    for (one, other, expected) in [
        (&found, &before, [1, 1]),
        (&half, &dropped, [0, 1]),
        (&half, &later, [0, 1]),
        (&done, &later, [0, 0]),
        (&done, &half, [0, 0]),
    ] {
        for [first, second] in [[one, other], [other, one]] {
            let mut joined = first.clone();
            joined.join(second.clone());
            assert_eq!(["ann", "bob"].map(|to| joined.news_for(to).len()), expected);
        }
    }
}

#[test]
fn log_of_thousands_of_disks_stays_small() {
    let ids: Vec<String> = (0..3600)
        .map(|it| format!("SEAGATE_ST8000NM_ZA{it:06}"))
        .collect();
    let ids: Vec<&str> = ids.iter().map(String::as_str).collect();
    for (count, most_bytes) in [(0, 20_000), (1, 50_000)] {
        let mut log = DamageLog::default();
        let reading = [(Reallocated, count)];
        let readings: Vec<_> = ids.iter().map(|id| (*id, &reading[..])).collect();
        for _ in 0..2 {
            assert_eq!(hear(&mut log, &pass(&ids, &readings)), []);
        }
        assert!(serde_json::to_vec(&log).unwrap().len() < most_bytes);
    }
}
