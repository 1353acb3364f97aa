#![allow(clippy::unwrap_used)]

use flate2::read::GzDecoder;

use super::*;

/// The id, state, `up`, `acting`, primary and count of recovered objects.
type Row = (String, String, Vec<OsdId>, Vec<OsdId>, OsdId, u64);

const HUNG: &str = "active+undersized+degraded+remapped+backfilling";
const WAITING: &str = "active+undersized+degraded+remapped+backfill_wait";
const MOVING: &str = "active+remapped+backfilling";
const FROM_ITS_LOG: &str = "active+recovering+degraded";
const LOG_WAIT: &str = "active+recovery_wait+degraded";
const CLEAN: &str = "active+clean";

/// The samples of an hour.
const HOUR: i64 = 10;

fn look(
    watch: Option<RecoveryWatch>,
    rows: Option<&[Row]>,
    count: u64,
    step: i64,
) -> Option<RecoveryWatch> {
    let group = |(id, state, up, acting, primary, _): Row| PlacementGroup {
        id,
        pool: 1,
        state,
        up,
        acting,
        primary: Some(primary),
    };
    let evidence = Evidence {
        groups: rows.map(|it| it.iter().cloned().map(group).collect()),
        recovered: rows.map(|it| it.iter().map(|row| (row.0.clone(), row.5)).collect()),
        ..Evidence::default()
    };
    let now = Timestamp::constant(1_000_000 + step * 3600 / HOUR, 0);
    let missing = MissingCopies {
        at: now,
        count,
        idle_groups: 0,
    };
    Some(RecoveryWatch::next(watch, &evidence, missing, now))
}

fn stands(watch: Option<&RecoveryWatch>) -> bool {
    watch.is_some_and(|it| it.standstill().is_some())
}

/// Groups on the same OSDs, with these states and counts.
fn rows<const N: usize>(groups: [(&str, u64); N]) -> Vec<Row> {
    let osds = || vec![OsdId(0), OsdId(1)];
    let row = |(number, (state, count)): (usize, (&str, u64))| {
        let id = format!("1.{number}");
        (id, state.to_owned(), osds(), osds(), OsdId(0), count)
    };
    groups.into_iter().enumerate().map(row).collect()
}

/// Returns the steps, of the first 30, after which the recovery stands still.
fn standing_steps(sample: impl Fn(u64) -> Option<Vec<Row>>) -> Vec<u64> {
    standing_steps_with(|_| 9000, sample)
}

/// The same with a number of missing copies for each step.
fn standing_steps_with(
    missing: impl Fn(u64) -> u64,
    sample: impl Fn(u64) -> Option<Vec<Row>>,
) -> Vec<u64> {
    let mut watch = None;
    let is_standing = |step: &u64| {
        watch = look(
            watch.take(),
            sample(*step).as_deref(),
            missing(*step),
            step.cast_signed(),
        );
        stands(watch.as_ref())
    };
    (0..30).filter(is_standing).collect()
}

#[test]
fn queue_behind_a_rebalance_stands_still_only_if_that_does() {
    let behind = |last| standing_steps(|it| Some(rows([(WAITING, 0), (MOVING, it.min(last))])));
    assert_eq!(behind(30), [0; 0]);
    assert_eq!(behind(5), (15..30).collect::<Vec<_>>());
}

#[test]
fn hung_group_stands_still_once_the_others_have_stopped() {
    let steps = standing_steps(|it| Some(rows([(HUNG, 0), (HUNG, it.min(15))])));
    assert_eq!(steps, (25..30).collect::<Vec<_>>());
}

#[test]
fn clear_fall_of_the_missing_copies_is_progress() {
    let falling =
        |each: u64| standing_steps_with(|it| 9000 - each * it, |_| Some(rows([(HUNG, 17)])));
    assert_eq!(falling(10), [0; 0]);
    assert_eq!(falling(9), (10..30).collect::<Vec<_>>());
}

#[test]
fn deletions_hide_a_hung_group_for_only_some_hours() {
    let (mut watch, hung) = (None, rows([(HUNG, 17)]));
    let first = (0..6 * HOUR).find(|step| {
        let missing = 20_000 - 30 * step.cast_unsigned();
        watch = look(watch.take(), Some(&hung), missing, *step);
        stands(watch.as_ref())
    });
    assert!(first.is_some_and(|it| it > 4 * HOUR), "{first:?}");
}

#[test]
fn fall_of_many_missing_copies_must_be_a_thousandth_in_an_hour() {
    let falling =
        |each: u64| standing_steps_with(|it| 900_000 - each * it, |_| Some(rows([(HUNG, 17)])));
    assert_eq!(falling(90), [0; 0]);
    assert_eq!(falling(18), (10..30).collect::<Vec<_>>());
}

#[test]
fn fall_after_a_rise_is_progress_only_after_a_further_failure() {
    let hung = |_| Some(rows([(HUNG, 0)]));
    let beside_clients = standing_steps_with(|it| 9000 + 500 * (it % 2), hung);
    assert_eq!(beside_clients, (10..30).collect::<Vec<_>>());
    let second = |it| if it < 3 { CLEAN } else { WAITING };
    let missing = |it| if it < 3 { 9000 } else { 90_000 - 50 * it };
    let steps = standing_steps_with(missing, |it| Some(rows([(HUNG, 0), (second(it), 0)])));
    assert_eq!(steps, [0; 0]);
}

#[test]
fn deleted_image_ends_no_standstill_that_the_groups_show() {
    let missing = |it: u64| 9000 - 400 * it.saturating_sub(12);
    let steps = standing_steps_with(missing, |_| Some(rows([(HUNG, 0)])));
    assert_eq!(steps, (10..30).collect::<Vec<_>>());
}

#[test]
fn recovery_from_the_log_ends_a_standstill_with_a_clear_rise() {
    let last_step = |each: u64| {
        let restored = |it: u64| each * it.saturating_sub(12);
        standing_steps_with(
            |it| 9000 - restored(it),
            |it| Some(rows([(FROM_ITS_LOG, restored(it)), (LOG_WAIT, 0)])),
        )
        .pop()
    };
    assert_eq!([500, 25, 9].map(last_step), [13, 19, 29].map(Some));
}

#[test]
fn recovery_from_the_log_that_only_catches_up_after_a_restart_still_stands() {
    let caught_up = |it: u64| 500 * (it.clamp(12, 16) - 12);
    let missing = |it| {
        if it < 12 {
            9000
        } else {
            11_000 - caught_up(it)
        }
    };
    let steps = standing_steps_with(missing, |it| Some(rows([(FROM_ITS_LOG, caught_up(it))])));
    assert_eq!(steps, (10..30).collect::<Vec<_>>());
}

#[test]
fn stalled_backfill_that_catches_up_from_its_log_still_stands() {
    let group = |it| match it {
        ..13 => (HUNG, 0),
        13..16 => (FROM_ITS_LOG, 500 * (it - 12)),
        _ => (HUNG, 1500),
    };
    let after_a_deletion = |it| if it < 12 { 9000 } else { 5000 };
    let steps = standing_steps_with(after_a_deletion, |it| Some(rows([group(it)])));
    assert_eq!(steps, (10..30).collect::<Vec<_>>());
}

#[test]
fn queue_that_moves_under_an_hourly_timer_ends_a_standstill() {
    let mut watch = None;
    let standing = [0, 0, 0, 0, 1, 2]
        .into_iter()
        .zip(0..)
        .map(|(restored, hour)| {
            let groups = rows([(HUNG, restored), (WAITING, 0)]);
            watch = look(watch.take(), Some(&groups), 9000, hour * HOUR);
            stands(watch.as_ref())
        });
    assert_eq!(
        Vec::from_iter(standing),
        [false, false, true, true, true, false]
    );
}

#[test]
fn fall_of_the_count_is_no_progress_while_groups_are_left_out() {
    let seen = |count, idle_groups| MissingCopies {
        at: Timestamp::UNIX_EPOCH,
        count,
        idle_groups,
    };
    assert!(seen(500, 1).is_clearly_below(seen(900, 1)));
    assert!(!seen(500, 2).is_clearly_below(seen(900, 1)));
}

#[test]
fn standstill_lasts_while_a_hung_group_is_left() {
    let healed_at = |step, at| (if step < at { HUNG } else { CLEAN }, 0);
    let steps = standing_steps(|it| Some(rows([12, 13, 14, 25].map(|at| healed_at(it, at)))));
    assert_eq!(steps, (10..25).collect::<Vec<_>>());
}

#[test]
fn group_that_began_to_hang_later_is_part_of_the_standstill() {
    let hung_from =
        |step: u64, from, until| (HUNG, if step < until { step.min(from) } else { step });
    let steps = standing_steps(|it| Some(rows([hung_from(it, 0, 15), hung_from(it, 3, 20)])));
    assert_eq!(steps, (13..20).collect::<Vec<_>>());
}

#[test]
fn queue_must_move_twice_within_an_hour() {
    let healed_at = |step, at| (if step < at { WAITING } else { CLEAN }, 0);
    let steps = standing_steps(|it| Some(rows([12, 24, 26, 99].map(|at| healed_at(it, at)))));
    assert_eq!(steps, (10..26).collect::<Vec<_>>());
}

#[test]
fn time_without_answers_neither_makes_nor_ends_a_standstill() {
    let without = |gap: std::ops::Range<u64>| {
        standing_steps(|it| (!gap.contains(&it)).then(|| rows([(HUNG, 0)])))
    };
    assert_eq!(without(2..15), (25..30).collect::<Vec<_>>());
    assert_eq!(without(11..25), (10..30).collect::<Vec<_>>());
}

#[derive(Deserialize)]
struct Sample {
    phase: String,
    truth: String,
    missing: u64,
    groups: Option<Vec<Row>>,
}

impl Sample {
    fn shown_to(&self, watch: Option<RecoveryWatch>, step: i64) -> Option<RecoveryWatch> {
        look(watch, self.groups.as_deref(), self.missing, step)
    }
}

/// For each kind of fault, whether it happened in each phase in which it could.
type Score = BTreeMap<&'static str, Vec<bool>>;

/// Judges the beginning of a standstill in each phase alone. To judge its end, it is forced in each
/// phase in which the recovery is stuck, by showing one sample for an hour.
fn judge(samples: &[Sample], score: &mut Score) {
    let mut count = |kind, is_fault| score.entry(kind).or_default().push(is_fault);
    let steps: Vec<(i64, &Sample)> = (0..).zip(samples).collect();
    let ever = |mut watch: Option<RecoveryWatch>, part: &[(i64, &Sample)], wanted: bool| {
        part.iter().any(|(step, sample)| {
            watch = sample.shown_to(watch.take(), *step);
            stands(watch.as_ref()) == wanted
        })
    };
    let mut watch = None;
    let phases = steps.chunk_by(|(_, a), (_, b)| (&a.phase, &a.truth) == (&b.phase, &b.truth));
    for phase in phases {
        let truth = phase[0].1.truth.as_str();
        match (truth, phase.len() > 11) {
            ("runs" | "queued", true) => count("false stalls", ever(None, phase, true)),
            ("stuck", true) => count("stalls missed", !ever(None, phase, true)),
            _ => {}
        }
        if truth == "stuck" {
            let mut has_ended = false;
            for (step, sample) in phase {
                if stands(watch.as_ref()) {
                    watch = sample.shown_to(watch, *step);
                    has_ended |= !stands(watch.as_ref());
                }
                if !stands(watch.as_ref()) {
                    watch = (step - HOUR..=*step).fold(None, |it, then| sample.shown_to(it, then));
                }
            }
            count("false ends", has_ended);
        }
    }
    let cure = samples.iter().position(|it| it.phase == "cure").unwrap();
    count("cures missed", !ever(watch, &steps[cure..], false));
}

#[test]
fn recordings_of_real_recoveries_are_judged_as_well_as_ever() {
    let packed = include_bytes!("../../../../tests/fixtures/standstill/recordings.json.gz");
    let text = std::io::read_to_string(GzDecoder::new(&packed[..])).unwrap();
    let recordings: BTreeMap<String, Vec<Sample>> = serde_json::from_str(&text).unwrap();
    let mut score = Score::new();
    for samples in recordings.values() {
        judge(samples, &mut score);
    }
    let line = |(kind, faults): (&str, Vec<bool>)| {
        let number = faults.iter().filter(|it| **it).count();
        format!("{kind}: {number} of {}", faults.len())
    };
    let expected = [
        "cures missed: 1 of 11",
        "false ends: 0 of 25",
        "false stalls: 0 of 7",
        "stalls missed: 6 of 21",
    ];
    assert_eq!(score.into_iter().map(line).collect::<Vec<_>>(), expected);
}
