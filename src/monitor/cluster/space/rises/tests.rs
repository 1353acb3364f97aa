#![allow(clippy::unwrap_used)]

use super::*;
use crate::facts::{PoolSpace, Quota};

/// One percent of the storage, in bytes.
const POINT: f64 = 1e12;

const DAY: i64 = 24 * 60;

fn time(minute: i64) -> Timestamp {
    Timestamp::constant(1_800_000_000 + 60 * minute, 0)
}

/// A pool that holds this many points, and is full at 92.
#[expect(clippy::cast_possible_truncation, reason = "whole bytes are enough")]
fn pool(points: f64) -> PoolSpace {
    let bytes = |it: f64| (it * POINT) as u64;
    PoolSpace {
        stored: bytes(points),
        room: bytes(92.0 - points),
        objects: bytes(points) >> 22,
    }
}

fn alone(pool: PoolSpace) -> SpaceUsage {
    SpaceUsage {
        pool_space: [("vms".to_owned(), pool)].into(),
        ..SpaceUsage::default()
    }
}

/// Returns the points that a writer has added, which works from `from` for `minutes`.
fn written(minute: i64, from: i64, minutes: i64, per_hour: f64) -> f64 {
    (minute - from).clamp(0, minutes) as f64 * per_hour / 60.0
}

/// Makes a pass in each of these minutes, and returns each change of the urgency of the pool `vms`.
fn changes(
    minutes: impl Iterator<Item = i64>,
    is_data_moving: bool,
    space: impl Fn(i64) -> SpaceUsage,
) -> Vec<(i64, Urgency)> {
    let (mut rises, mut urgency, mut found) = (Rises::default(), Urgency::No, Vec::new());
    for minute in minutes {
        let activity = Activity {
            is_data_moving,
            data_bytes: None,
        };
        rises.observe(&space(minute), activity, |_| urgency, time(minute));
        let filling = rises.fillings.get(&Name::from("vms"));
        let new = filling.map_or(Urgency::No, |it| it.urgency);
        if std::mem::replace(&mut urgency, new) != new {
            found.push((minute, new));
        }
    }
    found
}

fn first_now(changes: &[(i64, Urgency)]) -> Option<i64> {
    let now = changes.iter().find(|(_, it)| *it == Urgency::Now);
    now.map(|(minute, _)| *minute)
}

#[test]
fn runaway_writer_is_urgent_in_time_at_any_speed_and_with_any_timer() {
    for (minutes, least) in [(74, 45), (185, 100), (740, 170), (2220, 170)] {
        let speed = 37.0 * 60.0 / minutes as f64;
        for (timer, is_data_moving) in [(1, false), (1, true), (5, false)] {
            let story = |it| alone(pool(55.0 + written(it, 32, minutes, speed)));
            let found = changes((0..32 + minutes).step_by(timer), is_data_moving, story);
            let left = 32 + minutes - first_now(&found).unwrap();
            assert!((least..=180).contains(&left), "{speed}: {left}");
            assert!(found.is_sorted_by_key(|(_, it)| *it), "{found:?}");
        }
    }
}

#[test]
fn job_that_adds_much_every_hour_is_a_runaway_too() {
    let hourly = |it: i64| (it / 60) as f64 * 3.0 + written(it % 60, 12, 4, 45.0);
    let found = changes(0..730, false, |it| alone(pool(55.0 + hourly(it))));
    assert!(
        (480..=620).contains(&first_now(&found).unwrap()),
        "{found:?}"
    );
    assert!(found.is_sorted_by_key(|(_, it)| *it), "{found:?}");
}

#[test]
fn end_of_a_rise_is_seen_within_a_quarter_of_an_hour() {
    let found = changes(0..300, false, |it| {
        alone(pool(55.0 + written(it, 10, 120, 12.0)))
    });
    let (end, urgency) = found.last().unwrap();
    assert!(
        (130..=145).contains(end) && *urgency == Urgency::No,
        "{found:?}"
    );
}

#[test]
fn import_that_leaves_most_of_the_room_is_no_problem() {
    for (minutes, speed) in [(60, 10.0), (15, 30.0), (240, 1.5), (3, 200.0)] {
        let story = |it| alone(pool(55.0 + written(it, 12, minutes, speed)));
        let found = changes(0..600, false, story);
        assert_eq!(first_now(&found), None, "{speed}");
    }
}

/// A backup of `points` that takes two hours of each night, and is deleted in the morning.
fn backup(minute: i64, points: f64) -> f64 {
    if minute % DAY < 480 {
        written(minute % DAY, 60, 120, points / 2.0)
    } else {
        0.0
    }
}

#[test]
fn nightly_backup_is_known_from_the_second_night_on() {
    let size = |minute: i64| [12.0, 13.0, 11.0, 14.0][usize::try_from(minute / DAY).unwrap()];
    let found = changes(0..4 * DAY, false, |it| {
        alone(pool(72.0 + backup(it, size(it))))
    });
    assert!(found.iter().all(|(minute, _)| *minute < DAY), "{found:?}");
}

#[test]
fn large_backup_of_two_nights_may_start_late() {
    let delay = |minute: i64| if minute >= 2 * DAY { 240 } else { 0 };
    let found = changes(0..3 * DAY, false, |it| {
        alone(pool(72.0 + backup(it - delay(it), 14.0)))
    });
    assert!(found.iter().all(|(minute, _)| *minute < DAY), "{found:?}");
}

#[test]
fn runaway_is_no_model_for_one_at_another_hour() {
    let run = |minute: i64, start: i64| {
        let is_deleted = minute >= start + 300;
        if is_deleted {
            0.0
        } else {
            written(minute, start, 240, 10.0)
        }
    };
    let again = 2 * DAY + 720;
    let found = changes(0..again + 240, false, |it| {
        alone(pool(40.0 + run(it, 10) + run(it, again)))
    });
    let (first, second): (Vec<_>, Vec<_>) =
        found.into_iter().partition(|(minute, _)| *minute < again);
    let delays = [
        first_now(&first).unwrap() - 10,
        first_now(&second).unwrap() - again,
    ];
    assert!(delays[1] <= delays[0] + 5, "{delays:?}");
}

#[test]
fn known_backup_is_urgent_if_it_no_longer_fits_or_does_not_end() {
    let nights = |it: i64| backup(it.min(2 * DAY), 8.0);
    let does_not_fit = |it: i64| {
        let base = 60.0 + written(it, DAY + 600, 1, 25.0 * 60.0);
        alone(pool(base + backup(it, 8.0)))
    };
    let does_not_end = |it| {
        alone(pool(
            72.0 + nights(it) + written(it, 2 * DAY + 60, 300, 4.0),
        ))
    };
    for (found, stop) in [
        (changes(0..2 * DAY + 165, false, does_not_fit), 165),
        (changes(0..2 * DAY + 360, false, does_not_end), 360),
    ] {
        let left = 2 * DAY + stop - first_now(&found).unwrap();
        assert!((45..=180).contains(&left), "{found:?}");
    }
}

#[test]
fn large_import_does_not_make_the_nightly_backup_unusual() {
    let story = |it: i64| {
        let import = written(it, DAY + 60, 250, 6.0);
        alone(pool(
            47.0 + import + if it / DAY == 1 { 0.0 } else { backup(it, 12.0) },
        ))
    };
    let found = changes(0..4 * DAY, false, story);
    assert!(
        found.iter().all(|(minute, _)| *minute < 2 * DAY),
        "{found:?}"
    );
}

#[test]
fn backup_that_has_only_just_fitted_is_urgent_half_an_hour_before_it_does_not() {
    let story = |it: i64| alone(pool(79.0 + backup(it, if it < DAY { 12.0 } else { 14.0 })));
    let mut found = changes(0..DAY + 171, false, story);
    found.retain(|(minute, _)| *minute > DAY);
    assert!(first_now(&found).unwrap() <= DAY + 171 - 28, "{found:?}");
}

#[test]
fn large_objects_in_a_pool_of_small_ones_count_while_data_moves() {
    let mut rises = Rises::default();
    for minute in 0..120 {
        let mut figures = pool(55.0 + written(minute, 0, 120, 12.0));
        figures.objects += 2_000_000_000;
        let activity = Activity {
            is_data_moving: true,
            data_bytes: Some(figures.stored),
        };
        rises.observe(&alone(figures), activity, |_| Urgency::No, time(minute));
    }
    assert_eq!(rises.fillings[&Name::from("vms")].urgency, Urgency::Now);
}

#[test]
fn nothing_is_known_of_a_pool_just_after_a_long_gap() {
    let mut rises = Rises::default();
    let unsure = (0..30).chain(100..130).filter(|minute| {
        let space = alone(pool(55.0));
        rises.observe(&space, Activity::default(), |_| Urgency::No, time(*minute));
        rises.is_unsure_of(&Name::from("vms"))
    });
    assert_eq!(
        unsure.collect::<Vec<_>>(),
        (0..15).chain(100..115).collect::<Vec<_>>()
    );
}

#[test]
fn recovery_is_no_writer_although_the_bytes_of_a_pool_grow() {
    let recovery = |it| {
        alone(PoolSpace {
            objects: pool(75.0).objects,
            ..pool(75.0 + written(it, 10, 90, 10.0))
        })
    };
    assert_eq!(changes(0..200, true, recovery), []);
}

#[test]
fn room_that_shrinks_without_writes_is_no_writer() {
    let rebalancing = |it| {
        alone(PoolSpace {
            room: pool(75.0 + written(it, 10, 90, 10.0)).room,
            ..pool(75.0 + written(it, 0, 200, 0.01))
        })
    };
    assert_eq!(changes(0..200, false, rebalancing), []);
}

#[test]
fn wrong_figures_of_a_pass_and_a_gap_are_no_rise() {
    for wrong in 10..20 {
        let restart = |it| {
            alone(pool(if (wrong..wrong + 2).contains(&it) {
                20.0
            } else {
                80.0
            }))
        };
        assert_eq!(changes(0..90, false, restart), []);
    }
    for gap in [20, 55, 200] {
        let minutes = (0..30).chain(30 + gap..300);
        let story = |it| alone(pool(if it < 30 { 60.0 } else { 85.0 }));
        assert_eq!(changes(minutes, false, story), []);
    }
}

#[test]
fn only_the_pool_that_grows_is_named() {
    let mut rises = Rises::default();
    for minute in 0..120 {
        let backup = pool(55.0 + written(minute, 0, 120, 12.0));
        let room = backup.room;
        let vms = pool(5.0 + written(minute, 0, 120, 0.05));
        let mut space = alone(PoolSpace { room, ..vms });
        space.pool_space.insert("backup".to_owned(), backup);
        rises.observe(&space, Activity::default(), |_| Urgency::No, time(minute));
    }
    assert_eq!(
        rises.fillings.keys().collect::<Vec<_>>(),
        [&Name::from("backup")]
    );
    let stop = rises.fillings.values().next().unwrap().stop.unwrap();
    assert!((time(184)..=time(186)).contains(&stop), "{stop}");
}

#[test]
fn quota_is_a_limit_even_if_its_exact_figure_is_sometimes_missing() {
    let story = |minute: i64| {
        let is_exact = minute % 3 != 1;
        let used = if is_exact { 500 + 2 * minute } else { 50 };
        let quota = Quota {
            used: used.unsigned_abs() << 30,
            limit: 1000 << 30,
            is_of_objects: false,
            is_exact,
        };
        SpaceUsage {
            quotas: [("vms".to_owned(), quota)].into(),
            ..alone(pool(10.0))
        }
    };
    let found = changes(0..250, false, story);
    assert!(
        (70..=140).contains(&first_now(&found).unwrap()),
        "{found:?}"
    );
    assert!(found.is_sorted_by_key(|(_, it)| *it), "{found:?}");
}

#[test]
fn state_stays_small_with_many_pools_and_round_trips() {
    let mut rises = Rises::default();
    for minute in (0..3 * DAY).step_by(5) {
        let pools = (0..300).map(|number| {
            let points = 40.0 + backup(minute + 7 * number, 10.0);
            (format!("pool-{number}"), pool(points))
        });
        let space = SpaceUsage {
            pool_space: pools.collect(),
            ..SpaceUsage::default()
        };
        rises.observe(&space, Activity::default(), |_| Urgency::No, time(minute));
    }
    let text = serde_json::to_string(&rises).unwrap();
    assert!(text.len() < 40_000, "{}", text.len());
    assert_eq!(serde_json::from_str::<Rises>(&text).unwrap(), rises);
}

#[test]
fn small_objects_are_urgent_as_early_as_large_ones() {
    let [large, small] = [1, 16].map(|factor| {
        let story = |minute| {
            let figures = pool(35.0 + written(minute, 20, 340, 10.0));
            SpaceUsage {
                pool_bytes: [("vms".to_owned(), 3 * figures.stored)].into(),
                ..alone(PoolSpace {
                    stored: figures.stored / factor,
                    ..figures
                })
            }
        };
        first_now(&changes(0..360, false, story)).unwrap()
    });
    assert_eq!(small, large);
}
