//! Estimates how fast the storage fills up.
//!
//! petanotify fits a line through the samples of two weeks, with the Theil-Sen estimator: the slope
//! of the line is the median of the slopes between all pairs of samples. So one large deletion or
//! import hardly changes the result.
//!
//! Only samples that are whole days apart are compared, because data that comes and goes every day,
//! such as snapshots, is no growth. Hirsch, Slack and Smith treat seasons in the same way (Water
//! Resources Research 18(1), 1982).
//!
//! The storage counts as growing only if Sen's confidence interval for the slope is above 0
//! (Journal of the American Statistical Association 63, 1968).

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::monitor::problems::usage::{UsageReading, used_percent};

const HOUR: i64 = 3600;
const DAY: i64 = 24 * HOUR;

/// Keep one sample for every 4 hours. Six samples a day are enough to show what changes during a
/// day.
const SLOT: i64 = 4 * HOUR;
const SLOTS_PER_DAY: i64 = DAY / SLOT;

/// Use the samples of two weeks. They contain every weekly event twice, and older data says little
/// about the future.
const WINDOW: i64 = 14 * DAY;

/// Keep at most this many samples: six for each day of two weeks, and one more because both ends
/// count. They take about 5 kB in the state file.
const MAX_SAMPLES: usize = 85;

/// Estimate nothing from less than a week. Otherwise, a normal rise from Monday to Friday would
/// look like growth.
const MIN_SPAN: i64 = 7 * DAY;

/// Estimate nothing if there are samples from fewer days than this, because long gaps can hide any
/// change.
const MIN_DAYS: i64 = 7;

/// Estimate nothing from fewer pairs of samples than this. Seven days with one sample each form 21
/// pairs.
const MIN_SLOPES: usize = 21;

const FRESH: i64 = DAY;

/// Estimate nothing if the size of the cluster has changed by more than this share within
/// [`SETTLED`].
///
/// Ceph is then moving data. The data on an OSD that was taken out no longer counts, so restoring
/// it elsewhere would look like growth.
const SAME_SIZE: f64 = 0.01;
const SETTLED: i64 = DAY;

/// Half the width of the confidence interval for the growth, in standard deviations. With this
/// value, the interval contains the true growth with a probability of 99 %.
///
/// With 95 %, a third of all clusters whose usage only fluctuates would seem to grow. The reason is
/// that the formula assumes independent days, but the usage of each day depends on the day before.
const Z_SCORE_99: f64 = 2.576;

const MAX_FORECAST_DAYS: f64 = 365.0;

/// How full the storage was at one time. The state stores this as one string with the time, the
/// used bytes and the total bytes: `2026-11-23T02:14:00Z 5398000000000 8796093022208`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
struct Sample {
    /// When the sample was taken, in whole seconds.
    at: Timestamp,
    used_bytes: u64,
    total_bytes: u64,
}

impl Sample {
    fn slot(&self) -> i64 {
        self.at.as_second().div_euclid(SLOT)
    }

    fn parse(text: &str) -> Option<Self> {
        let words: Vec<&str> = text.split(' ').collect();
        let [at, used, total] = words[..] else {
            return None;
        };
        Some(Sample {
            at: at.parse().ok()?,
            used_bytes: used.parse().ok()?,
            total_bytes: total.parse().ok()?,
        })
    }
}

impl TryFrom<String> for Sample {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let broken = || format!("\"{text}\" is no time with the used and the total bytes");
        Sample::parse(&text).ok_or_else(broken)
    }
}

impl From<Sample> for String {
    fn from(sample: Sample) -> String {
        format!("{} {} {}", sample.at, sample.used_bytes, sample.total_bytes)
    }
}

/// Samples of how full the storage was, oldest first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct UsageHistory(Vec<Sample>);

impl UsageHistory {
    /// Returns all stored times, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.0.iter_mut().map(|sample| &mut sample.at)
    }

    pub(crate) fn record(&mut self, used_bytes: u64, total_bytes: u64, now: Timestamp) {
        let sample = Sample {
            at: Timestamp::from_second(now.as_second()).unwrap_or(now),
            used_bytes,
            total_bytes,
        };
        // Drop samples from the future. They were taken before the clock was set back.
        self.0.retain(|known| known.at <= sample.at);
        if self.0.last().map(Sample::slot) == Some(sample.slot()) {
            return;
        }
        // Drop old samples by their number, not by their age. Otherwise, a clock that is a year
        // ahead for one pass would delete all samples.
        let too_many = (self.0.len() + 1).saturating_sub(MAX_SAMPLES);
        self.0.drain(..too_many);
        self.0.push(sample);
    }

    /// Returns how full the storage was some days ago; `None` without a sample within half a day of
    /// that time.
    pub(crate) fn percent_before(&self, days: i64, now: Timestamp) -> Option<f64> {
        let distance = |it: &&Sample| (now.as_second() - days * DAY - it.at.as_second()).abs();
        let nearest = self.0.iter().min_by_key(distance);
        let sample = nearest.filter(|it| distance(it) <= DAY / 2)?;
        Some(used_percent(sample.used_bytes, sample.total_bytes))
    }

    /// Returns how many more days of samples a forecast needs; 0 if there are enough.
    pub(crate) fn missing_days(&self, now: Timestamp) -> i64 {
        let first = now.as_second() - WINDOW;
        let times = self.0.iter().map(|it| it.at.as_second());
        let times: Vec<i64> = times.filter(|it| *it >= first).collect();
        let days: BTreeSet<i64> = times.iter().map(|it| it.div_euclid(DAY)).collect();
        let span = times
            .last()
            .zip(times.first())
            .map_or(0, |(to, from)| to - from);
        let counted = i64::try_from(days.len()).unwrap_or(MIN_DAYS);
        (MIN_SPAN - span + DAY - 1)
            .div_euclid(DAY)
            .max(MIN_DAYS - counted)
            .max(0)
    }

    /// Returns how fast the storage grows; `None` if growth is not certain. `total_bytes` is the
    /// current size of the storage.
    pub(crate) fn growth(&self, total_bytes: u64, now: Timestamp) -> Option<UsageGrowth> {
        let since = |age: i64| {
            let first = now.as_second() - age;
            self.0.iter().filter(move |s| s.at.as_second() >= first)
        };
        let resized = |sample: &Sample| {
            let total = total_bytes as f64;
            (sample.total_bytes as f64 - total).abs() > SAME_SIZE * total
        };
        if since(FRESH).next().is_none() || since(SETTLED).any(resized) {
            return None;
        }
        let samples: Vec<&Sample> = since(WINDOW).collect();
        let first = samples.first()?;
        let last = samples.last()?;
        let days: BTreeSet<i64> = samples
            .iter()
            .map(|sample| sample.slot().div_euclid(SLOTS_PER_DAY))
            .collect();
        let days = i64::try_from(days.len()).ok()?;
        let span = last.at.as_second() - first.at.as_second();
        if span < MIN_SPAN || days < MIN_DAYS {
            return None;
        }
        UsageGrowth::from_slopes(slopes(&samples), days)
    }
}

/// Returns the growth in bytes per day for each pair of samples that are whole days apart, in
/// ascending order.
fn slopes(samples: &[&Sample]) -> Vec<f64> {
    let mut slopes = Vec::new();
    for (place, later) in samples.iter().enumerate() {
        for earlier in &samples[..place] {
            let slots = later.slot() - earlier.slot();
            if slots > 0 && slots % SLOTS_PER_DAY == 0 {
                let seconds = (later.at.as_second() - earlier.at.as_second()) as f64;
                let bytes = later.used_bytes as f64 - earlier.used_bytes as f64;
                slopes.push(bytes / seconds * DAY as f64);
            }
        }
    }
    slopes.sort_by(f64::total_cmp);
    slopes
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub(crate) struct UsageGrowth {
    /// How much the used space grows in a day, including every copy of the data. Always above 0.
    pub bytes_per_day: i64,
}

impl UsageGrowth {
    /// Returns how fast the storage grows; `None` if growth is not certain. Growth is certain if
    /// its whole confidence interval is above 0 (Sen, 1968). The width of the interval follows from
    /// the variance of Kendall's S.
    ///
    /// `slopes` contains the growth between pairs of samples, in ascending order. `days` is the
    /// number of days with samples. The samples of one day count only once, because they are nearly
    /// the same.
    fn from_slopes(slopes: Vec<f64>, days: i64) -> Option<UsageGrowth> {
        if slopes.len() < MIN_SLOPES {
            return None;
        }
        let n = days as f64;
        let deviation = (n * (n - 1.0) * (2.0 * n + 5.0) / 18.0).sqrt();
        let pairs = n * (n - 1.0) / 2.0;
        let aside = (Z_SCORE_99 * deviation / pairs).min(1.0) / 2.0;
        let last = slopes.len() - 1;
        #[expect(
            clippy::cast_possible_truncation,
            reason = "a share of a place in the list; and `as` stops at the ends of i64"
        )]
        let at = |share: f64| slopes[((share * last as f64).round() as usize).min(last)] as i64;
        let bytes_per_day = at(0.5);
        (at(0.5 - aside) > 0).then_some(UsageGrowth { bytes_per_day })
    }

    /// Returns the limits that the storage will reach next, and in how many days. These are the
    /// next limit for a warning or a critical alert, and `full_percent`. Leaves out limits that
    /// are more than a year away. Writes stop when the `fullest_osd` reaches `full_percent`, and that
    /// OSD keeps its share of the data.
    pub(crate) fn days_until_limits(
        &self,
        reading: &UsageReading,
        full_percent: f64,
        fullest_osd: Option<f64>,
    ) -> Vec<(f64, f64)> {
        let fullest = fullest_osd.filter(|it| *it > reading.percent);
        let average_at_stop =
            fullest.map_or(full_percent, |it| full_percent * reading.percent / it);
        let mut levels = [reading.warn_percent, reading.critical_percent]
            .into_iter()
            .filter(|it| *it > reading.percent && *it < average_at_stop);
        let full = (reading.percent < average_at_stop).then_some(full_percent);
        levels
            .next()
            .into_iter()
            .chain(full)
            .map(|limit| {
                let missing = (limit.min(average_at_stop) - reading.percent) / 100.0
                    * reading.total_bytes as f64;
                (limit, missing / self.bytes_per_day as f64)
            })
            .filter(|(_, days)| *days <= MAX_FORECAST_DAYS)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::cast_possible_truncation)]

    use rand_xoshiro::SplitMix64;
    use rand_xoshiro::rand_core::{Rng as _, SeedableRng as _};

    use super::*;
    use crate::monitor::problems::usage::UsageLevel;

    const TIB: f64 = (1_u64 << 40) as f64;
    const TOTAL: u64 = 1000 << 40;

    fn at(days: f64) -> Timestamp {
        let first: Timestamp = "2026-11-02T12:00:00Z".parse().unwrap();
        Timestamp::from_millisecond(first.as_millisecond() + (days * 86_400_000.0) as i64).unwrap()
    }

    /// Simulates samples that are taken every 20 minutes for `days` days. `used` returns the TiB in
    /// use on a day, or `None` if petanotify does not run.
    fn watched(days: f64, used: impl FnMut(f64) -> Option<f64>) -> UsageHistory {
        sized(days, used, |_| TOTAL)
    }

    fn sized(
        days: f64,
        mut used: impl FnMut(f64) -> Option<f64>,
        total: impl Fn(f64) -> u64,
    ) -> UsageHistory {
        let mut history = UsageHistory::default();
        let passes = (days * 72.0) as i32;
        for pass in 0..=passes {
            let day = f64::from(pass) / 72.0;
            let now = at(day);
            if let Some(used) = used(day) {
                history.record((used * TIB) as u64, total(day), now);
            }
        }
        history
    }

    fn in_tib(growth: Option<UsageGrowth>) -> Option<f64> {
        growth.map(|growth| growth.bytes_per_day as f64 / TIB)
    }

    /// Seeded random numbers. `bell` adds up twelve of them, which nearly gives a normal
    /// distribution.
    struct Noise(SplitMix64);

    impl Noise {
        fn uniform(&mut self) -> f64 {
            (self.0.next_u64() >> 11) as f64 / (1_u64 << 53) as f64
        }

        fn bell(&mut self) -> f64 {
            (0..12).map(|_| self.uniform()).sum::<f64>() - 6.0
        }
    }

    #[test]
    fn growth_is_reported_if_the_samples_support_it() {
        type Used = fn(f64) -> Option<f64>;
        /// The expected growth in TiB per day. The test accepts results that differ by up to a
        /// tenth.
        const GROWS: Option<f64> = Some(1.0);
        let cases: &[(&str, f64, Used, Option<f64>)] = &[
            ("one look", 0.1, |_| Some(500.0), None),
            ("too short", 6.9, |d| Some(500.0 + d), None),
            ("a week", 7.2, |d| Some(500.0 + d), GROWS),
            ("two weeks", 14.0, |d| Some(500.0 + d), GROWS),
            (
                "forty days: the last two weeks count",
                40.0,
                |d| {
                    Some(if d < 20.0 {
                        900.0 - 20.0 * d
                    } else {
                        500.0 + d
                    })
                },
                GROWS,
            ),
            ("constant", 14.0, |_| Some(500.0), None),
            ("empty", 14.0, |_| Some(0.0), None),
            ("shrinking", 14.0, |d| Some(500.0 - d), None),
            (
                "saw-tooth of each day, growing",
                14.0,
                |d| Some(500.0 + d.floor() + 30.0 * d.fract()),
                GROWS,
            ),
            (
                "saw-tooth of each day",
                14.0,
                |d| Some(500.0 + 30.0 * d.fract()),
                None,
            ),
            (
                "saw-tooth of each week",
                14.0,
                |d| Some(500.0 + 7.0 * (d / 7.0).fract()),
                None,
            ),
            (
                "half is deleted in the middle",
                14.0,
                |d| Some(if d < 7.0 { 500.0 + d } else { 250.0 + d }),
                None,
            ),
            (
                "half is deleted yesterday",
                14.0,
                |d| Some(if d < 13.0 { 500.0 + d } else { 250.0 + d }),
                GROWS,
            ),
            (
                "half is deleted for a day, and comes back",
                14.0,
                |d| {
                    Some(if (9.0..10.0).contains(&d) {
                        250.0
                    } else {
                        500.0 + d
                    })
                },
                GROWS,
            ),
            (
                "an import of one day",
                14.0,
                |d| Some(if d < 4.0 { 500.0 } else { 600.0 }),
                None,
            ),
            (
                "no pass for five days",
                14.0,
                |d| (!(5.0..10.0).contains(&d)).then_some(500.0 + d),
                GROWS,
            ),
            (
                "no pass for ten days",
                14.0,
                |d| (!(2.0..12.0).contains(&d)).then_some(500.0 + d),
                None,
            ),
            (
                "no pass since the day before yesterday",
                14.0,
                |d| (d < 12.5).then_some(500.0 + d),
                None,
            ),
        ];
        for (name, days, used, told) in cases {
            let growth = watched(*days, used).growth(TOTAL, at(*days));
            match (in_tib(growth), told) {
                (None, None) => {}
                (Some(got), Some(told)) if (got - told).abs() < 0.1 * told => {}
                (got, told) => panic!("{name}: {got:?} instead of {told:?}"),
            }
        }
    }

    /// The usage fluctuates by as much as it grows in a day, and a tenth of the samples are far too
    /// high or too low. The estimate must still be within 25 % of the real growth.
    #[test]
    fn known_slope_is_found_below_noise_and_outliers() {
        let mut chance = Noise(SplitMix64::seed_from_u64(0x5eed));
        let mut worst = 0.0_f64;
        for _ in 0..200 {
            let slope = 0.05 + 5.0 * chance.uniform();
            let history = watched(14.0, |day| {
                let noise = slope * chance.bell();
                let outlier = if chance.uniform() < 0.1 {
                    100.0 * (chance.uniform() - 0.5)
                } else {
                    0.0
                };
                Some(500.0 + slope * day + noise + outlier)
            });
            let found = in_tib(history.growth(TOTAL, at(14.0))).unwrap();
            worst = worst.max((found / slope - 1.0).abs());
        }
        assert!(worst < 0.25, "off by {worst}");
    }

    #[test]
    fn noise_alone_is_no_growth() {
        let mut chance = Noise(SplitMix64::seed_from_u64(0xacc1de47));
        let sure = |history: UsageHistory| usize::from(history.growth(TOTAL, at(14.0)).is_some());
        let mut noise = 0;
        let mut wandering = 0;
        for _ in 0..200 {
            noise += sure(watched(14.0, |_| Some(500.0 + 20.0 * chance.bell())));
            let mut used = 500.0;
            wandering += sure(watched(14.0, |_| {
                used += chance.bell();
                Some(used)
            }));
        }
        assert_eq!(noise, 0);
        // The usage of these clusters is a random walk. Some of them really grow for two weeks, so
        // they may count as growing.
        assert!(wandering < 70, "{wandering}");
    }

    #[test]
    fn cluster_that_was_resized_is_judged_by_its_size_of_today_once_its_data_have_settled() {
        let grown = |day: f64| if day < 12.0 { TOTAL } else { 2 * TOTAL };
        let steady = |d: f64| Some(500.0 + d);
        for (days, total, told) in [
            (11.9, TOTAL, true),
            // The cluster has just doubled in size, but no sample shows the new size yet. So the
            // growth must count as unknown.
            (11.9, 2 * TOTAL, false),
            (12.5, 2 * TOTAL, false),
            (13.2, 2 * TOTAL, true),
            (13.2, 2 * TOTAL + TOTAL / 100, true),
            (13.2, TOTAL, false),
        ] {
            let growth = sized(days, steady, grown).growth(total, at(days));
            assert_eq!(growth.is_some(), told, "{days} days, {total}");
        }
    }

    #[test]
    fn clock_that_is_wrong_for_a_while_costs_little() {
        let grows = |d: f64| Some(500.0 + d);
        for jump in [-400.0, -30.0, -1.0, 1.0, 20.0, 4000.0] {
            let mut history = watched(14.0, grows);
            for pass in 1..4 {
                let now = at(14.0 + jump + f64::from(pass) / 1440.0);
                history.record((514.0 * TIB) as u64, TOTAL, now);
            }
            let mut right = history.clone();
            let now = at(14.01);
            right.record((514.0 * TIB) as u64, TOTAL, now);
            let growth = in_tib(right.growth(TOTAL, now));
            // If the clock is set back by weeks, all samples lie in the future, and are dropped.
            let kept = jump > -2.0;
            assert_eq!(growth.is_some(), kept, "{jump} days");
            assert!(
                growth.is_none_or(|found| (0.9..1.1).contains(&found)),
                "{jump}"
            );
        }
    }

    #[test]
    fn history_is_bounded_and_readable() {
        let history = watched(100.0, |d| Some(500.0 + d));
        assert_eq!(history.0.len(), MAX_SAMPLES);
        let text = serde_json::to_string(&history).unwrap();
        assert!(text.len() < 5000, "{}", text.len());
        assert_eq!(
            serde_json::from_str::<UsageHistory>(&text).unwrap(),
            history
        );
        let one = r#"["2026-11-23T02:14:00Z 5398000000000 8796093022208"]"#;
        let read: UsageHistory = serde_json::from_str(one).unwrap();
        assert_eq!(serde_json::to_string(&read).unwrap(), one);
        for broken in [
            "",
            "2026-11-23T02:14:00Z",
            "x 1 2",
            "2026-11-23T02:14:00Z 1 2 3",
            "2026-11-23T02:14:00Z -1 2",
        ] {
            let broken = serde_json::json!([broken]);
            assert!(
                serde_json::from_value::<UsageHistory>(broken.clone()).is_err(),
                "{broken}"
            );
        }
    }

    #[test]
    fn limits_ahead_are_reported_for_a_year() {
        let reading = |percent: f64| UsageReading {
            level: UsageLevel::Ok,
            percent,
            used_bytes: (percent * 10.0) as u64,
            total_bytes: 1000,
            warn_percent: 60.0,
            critical_percent: 85.0,
        };
        let ahead = |bytes_per_day, percent| {
            let ahead =
                UsageGrowth { bytes_per_day }.days_until_limits(&reading(percent), 95.0, None);
            ahead
                .into_iter()
                .map(|(limit, days)| (limit, days.round()))
                .collect::<Vec<_>>()
        };
        let of_fullest =
            UsageGrowth { bytes_per_day: 10 }.days_until_limits(&reading(72.0), 95.0, Some(90.0));
        assert_eq!(of_fullest, [(95.0, 4.0)]);
        let warn = 60.0;
        let critical = 85.0;
        assert_eq!(ahead(10, 50.0), [(warn, 10.0), (95.0, 45.0)]);
        assert_eq!(ahead(10, 60.0), [(critical, 25.0), (95.0, 35.0)]);
        assert_eq!(ahead(10, 90.0), [(95.0, 5.0)]);
        assert_eq!(ahead(10, 95.0), []);
        assert_eq!(ahead(2, 10.0), [(warn, 250.0)]);
        assert_eq!(ahead(1, 10.0), []);
    }
}
