#![allow(clippy::unwrap_used)]

use flate2::read::GzDecoder;

use super::*;

/// The id, state, `up`, `acting`, primary and count of recovered objects.
type Row = (String, String, Vec<OsdId>, Vec<OsdId>, OsdId, u64);

const HUNG: &str = "active+undersized+degraded+remapped+backfilling";
const WAITING: &str = "active+undersized+degraded+remapped+backfill_wait";
const MOVING: &str = "active+remapped+backfilling";
const CLEAN: &str = "active+clean";

/// The samples of an hour.
const HOUR: i64 = 10;

fn look(watch: Option<RecoveryWatch>, rows: Option<&[Row]>, step: i64) -> Option<RecoveryWatch> {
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
    Some(RecoveryWatch::next(watch, &evidence, now, now))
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
    let mut watch = None;
    let is_standing = |step: &u64| {
        watch = look(watch.take(), sample(*step).as_deref(), step.cast_signed());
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
fn hung_group_stands_still_beside_one_that_is_repaired() {
    let steps = standing_steps(|it| Some(rows([(HUNG, it.max(20)), (HUNG, it)])));
    assert_eq!(steps, (10..=20).collect::<Vec<_>>());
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
    let groups = |it| rows([hung_from(it, 0, 15), hung_from(it, 3, 20), (HUNG, it)]);
    let steps = standing_steps(|it| Some(groups(it)));
    assert_eq!(steps, (10..20).collect::<Vec<_>>());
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
    groups: Option<Vec<Row>>,
}

impl Sample {
    fn shown_to(&self, watch: Option<RecoveryWatch>, step: i64) -> Option<RecoveryWatch> {
        look(watch, self.groups.as_deref(), step)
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
        "stalls missed: 3 of 21",
    ];
    assert_eq!(score.into_iter().map(line).collect::<Vec<_>>(), expected);
}
