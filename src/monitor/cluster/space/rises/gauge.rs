//! Follows one pool towards one limit, and tells a runaway writer from work that ends by itself.
//!
//! Nobody can see when an import will end. But what has already taken much room will probably take
//! as much again, so a rise is urgent once that would be too much. A rise is usual if one as large
//! has ended by itself in the last days, and that much still fits.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::difference;
use crate::monitor::age;
use crate::monitor::harm::Urgency;
use crate::monitor::problems::filling::{Filling, Limit};
use crate::stored::is_default;
use crate::timing::{
    DAY, LAST_WARNING, MAX_RISE_PAUSE, RISE_END, RISE_HORIZON, RISE_MEMORY, SCHEDULE_SPREAD,
    STOP_FAR, STOP_SOON, STOP_TODAY,
};

/// The speed is the median of this many steps, so one jump of Ceph's figures does not count.
const STEPS: usize = 3;

/// A writer that is this many times faster than a rise has been begins a new one, and is not like
/// an earlier one.
const FASTER: f64 = 4.0;

/// What is this many times slower than a rise has been does not continue it.
const SLOWER: f64 = 8.0;

/// A rise needs somebody today once it would be too much if it took this many times as much again.
const TODAY_FACTOR: f64 = 4.0;

/// A backup may be this many times as large as the largest one before.
const USUAL_FACTOR: f64 = 1.25;

/// An urgency ends when this many times as much time is left as when it began, so that an uneven
/// writer does not start and end it again and again.
const RELIEF_FACTOR: u32 = 2;

/// A nightly job for a week, and a few more. The smallest rise is forgotten first.
const MAX_EARLIER_RISES: usize = 10;

/// A rise that has taken less than this share of the room is not remembered.
const MIN_REMEMBERED_SHARE: f64 = 0.02;

/// The figures of a pool, in the unit of its [`Limit`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Level {
    pub at: Timestamp,
    pub used: u64,
    /// What can still be written.
    pub room: u64,
    #[serde(default, skip_serializing_if = "is_default")]
    pub objects: u64,
    /// The bytes on disk, with all copies. 0 if they are not known.
    #[serde(default, skip_serializing_if = "is_default")]
    pub allocated: u64,
}

/// A change between two levels, or the same for an hour.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Change {
    /// What was written to this pool.
    pub written: i64,
    /// The room that was lost, also to other pools and to an uneven distribution.
    pub taken: i64,
}

impl Change {
    #[expect(clippy::cast_possible_truncation, reason = "whole bytes are enough")]
    fn per_hour(self, time: Duration) -> Change {
        let scale = |it: i64| (it as f64 / in_hours(time).max(f64::EPSILON)) as i64;
        Change {
            written: scale(self.written),
            taken: scale(self.taken),
        }
    }

    fn plus(self, other: Change) -> Change {
        Change {
            written: self.written.saturating_add(other.written),
            taken: self.taken.saturating_add(other.taken),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Rise {
    since: Timestamp,
    /// The end of its last step.
    until: Timestamp,
    total: Change,
    /// Peak loss of room in one step, per hour.
    top_speed: i64,
    /// After this long, it has gone on.
    longest_pause: Duration,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct EarlierRise {
    since: Timestamp,
    taken: i64,
    top_speed: i64,
    /// Set if it took more room than it left.
    #[serde(default, skip_serializing_if = "is_default")]
    is_excessive: bool,
}

impl EarlierRise {
    /// An excessive rise may have been a runaway writer that somebody stopped. Only its return at the
    /// same time of day, now or earlier, shows that it was planned.
    fn is_model_for(&self, rise: &Rise, earlier: &[EarlierRise]) -> bool {
        let repeats = earlier
            .iter()
            .filter(|it| it.is_excessive && age(self.since, it.since) > SCHEDULE_SPREAD);
        let is_on_schedule = repeats.map(|it| it.since).chain([rise.since]).any(|start| {
            (age(self.since, start) + SCHEDULE_SPREAD).as_secs() % DAY.as_secs()
                <= 2 * SCHEDULE_SPREAD.as_secs()
        });
        age(self.since, rise.since) <= RISE_MEMORY && (!self.is_excessive || is_on_schedule)
    }
}

#[serde_with::apply(_ => #[serde(default, skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Gauge {
    #[serde_with(skip_apply)]
    pub limit: Limit,
    /// Set if the figures are those on which Ceph enforces a quota.
    pub is_exact: bool,
    #[serde_with(skip_apply)]
    pub last: Level,
    /// Of the last steps, oldest first. Zero if the pool has not grown noticeably.
    speeds: [Change; STEPS],
    /// The steps that are still needed for a speed.
    missing_steps: usize,
    rise: Option<Rise>,
    earlier: Vec<EarlierRise>,
}

fn in_hours(time: Duration) -> f64 {
    time.as_secs_f64() / 3600.0
}

fn time_to_fill(room: u64, speed: i64) -> Duration {
    Duration::try_from_secs_f64(room as f64 / speed as f64 * 3600.0).unwrap_or(Duration::MAX)
}

impl Gauge {
    pub(super) fn new(limit: Limit, is_exact: bool, last: Level) -> Self {
        Gauge {
            limit,
            is_exact,
            last,
            speeds: Default::default(),
            missing_steps: STEPS,
            rise: None,
            earlier: Vec::new(),
        }
    }

    /// Begins anew, because nobody knows what has happened since the last level.
    pub(super) fn restart(&mut self, level: Level) {
        (self.last, self.speeds, self.rise) = (level, Default::default(), None);
        self.missing_steps = STEPS;
    }

    /// Returns whether it is too early to say that the pool does not grow.
    pub(super) fn is_new(&self) -> bool {
        self.missing_steps > 0
    }

    pub(super) fn is_rising(&self) -> bool {
        self.rise.is_some_and(|it| self.speed(&it).is_some())
    }

    /// Ends the rise of a pool that is no longer followed. Returns whether the gauge still knows of
    /// an earlier one.
    pub(super) fn rest(&mut self, now: Timestamp) -> bool {
        self.end_rise(self.last.room, now);
        (self.speeds, self.missing_steps) = (Default::default(), 0);
        !self.earlier.is_empty()
    }

    pub(super) fn record(&mut self, level: Level, step: Change) {
        let before = std::mem::replace(&mut self.last, level);
        let mut speed = step.per_hour(age(before.at, level.at));
        if speed.written <= 0 || time_to_fill(level.room, speed.taken) > RISE_HORIZON {
            speed = Change::default();
        }
        self.missing_steps = self.missing_steps.saturating_sub(1);
        self.speeds.rotate_left(1);
        self.speeds[STEPS - 1] = speed;
        if level.room == 0 {
            // A rise that Ceph has ended is no model for later ones.
            self.rise = None;
            return;
        }
        if self.rise.is_some_and(|it| self.has_ended(&it, step)) {
            self.end_rise(before.room.min(level.room), level.at);
        }
        let speed = speed.taken;
        match &mut self.rise {
            Some(rise) if speed > 0 && speed as f64 * SLOWER >= rise.top_speed as f64 => {
                rise.longest_pause = rise.longest_pause.max(age(rise.until, before.at));
                rise.top_speed = rise.top_speed.max(speed);
                (rise.until, rise.total) = (level.at, rise.total.plus(step));
            }
            // What is deleted between two bursts has not been taken.
            Some(rise) if step.taken < 0 => rise.total = rise.total.plus(step),
            Some(_) => {}
            None => {
                self.rise = (speed > 0).then_some(Rise {
                    since: before.at,
                    until: level.at,
                    total: step,
                    top_speed: speed,
                    longest_pause: Duration::ZERO,
                });
            }
        }
    }

    /// Returns whether the last step shows that the rise is over, or that another writer is at work.
    fn has_ended(&self, rise: &Rise, step: Change) -> bool {
        let top_speed = rise.top_speed as f64;
        let is_slower = |it: &Change| it.taken > 0 && it.taken as f64 * SLOWER < top_speed;
        age(rise.until, self.last.at) > MAX_RISE_PAUSE
            || step.taken <= -rise.total.taken / 2
            || self.speeds[STEPS - 1].taken as f64 > FASTER * top_speed
            || self.speeds.iter().all(is_slower)
    }

    /// `room_left` is the room before any of the data was deleted again.
    fn end_rise(&mut self, room_left: u64, now: Timestamp) {
        let room = self.last.room;
        self.earlier.retain(|it| age(it.since, now) <= RISE_MEMORY);
        let ended = self.rise.take().map(|it| EarlierRise {
            since: it.since,
            taken: it.total.taken,
            top_speed: it.top_speed,
            is_excessive: it.total.taken as f64 > room_left as f64,
        });
        let is_large = |it: &EarlierRise| it.taken as f64 >= MIN_REMEMBERED_SHARE * room as f64;
        self.earlier.extend(ended.filter(is_large));
        self.earlier.sort_by_key(|it| std::cmp::Reverse(it.taken));
        self.earlier.truncate(MAX_EARLIER_RISES);
    }

    /// Returns `None` if the pool does not grow, or has grown for only one step.
    fn speed(&self, rise: &Rise) -> Option<Change> {
        let mut speeds = self.speeds;
        speeds.sort_by_key(|it| it.taken);
        let speed = if rise.longest_pause.is_zero() || speeds[0].taken > 0 {
            speeds[STEPS / 2]
        } else if age(rise.until, self.last.at) < rise.longest_pause + RISE_END {
            // A job that runs again and again has a pause for each burst.
            let time = age(rise.since, rise.until) + rise.longest_pause;
            rise.total.per_hour(time)
        } else {
            return None;
        };
        (speed.taken > 0 && speed.written > 0).then_some(speed)
    }

    fn is_usual(&self, rise: &Rise, room: u64, left: Duration) -> bool {
        let (taken, room) = (rise.total.taken as f64, room as f64);
        let mut models = self
            .earlier
            .iter()
            .filter(|it| it.is_model_for(rise, &self.earlier));
        models.any(|earlier| {
            let (usual, most) = (earlier.taken as f64, USUAL_FACTOR * earlier.taken as f64);
            let has_margin = most - taken < room || left > LAST_WARNING;
            let is_as_slow = rise.top_speed as f64 <= FASTER * earlier.top_speed as f64;
            is_as_slow && taken <= most && usual - taken < room && has_margin
        })
    }

    /// Returns whether a mail may soon have to say who writes, and which OSD fills up. Ceph is asked
    /// before the next sample is known, so this expects the worst of it.
    #[expect(clippy::cast_possible_truncation, reason = "whole bytes are enough")]
    pub(super) fn is_suspect(&self) -> bool {
        self.rise.is_some_and(|mut rise| {
            let is_growing = self.speeds[STEPS - 1].taken > 0 || self.speed(&rise).is_some();
            let is_large = TODAY_FACTOR * rise.total.taken as f64 >= self.last.room as f64;
            let next = (rise.top_speed as f64 * in_hours(RISE_END)) as i64;
            rise.total.taken = rise.total.taken.saturating_add(next);
            let room = self.last.room.saturating_sub(next.unsigned_abs());
            let left = time_to_fill(room, rise.top_speed);
            (is_growing || is_large) && left <= STOP_FAR && !self.is_usual(&rise, room, left)
        })
    }

    /// Returns how the pool fills up, unless it does not, or only as it usually does. `level` is
    /// that of this pass. The urgency stays at `least` for as long as that can be justified.
    pub(super) fn filling(&self, level: Level, least: Urgency) -> Option<Filling> {
        let rise = self.rise?;
        let speed = self.speed_to_keep(least, self.speed(&rise)?, level.room);
        let left = time_to_fill(level.room, speed.taken);
        let is_usual = self.is_usual(&rise, level.room, left);
        let is_at_work = self.is_at_work(level, speed);
        let would_overflow = |factor: f64| {
            let expected = factor * rise.total.taken as f64;
            let margin = speed.taken as f64 * in_hours(LAST_WARNING);
            !is_usual && is_at_work && expected + margin >= level.room as f64
        };
        let stays =
            |urgency, horizon: Duration| least >= urgency && left <= horizon * RELIEF_FACTOR;
        // With only hours left, "today" would be too late. A rise that is too short for "now" waits.
        let is_further_ahead = left > STOP_SOON && left <= STOP_TODAY;
        let urgency =
            if (left <= STOP_SOON && would_overflow(1.0)) || stays(Urgency::Now, STOP_SOON) {
                Urgency::Now
            } else if (is_further_ahead && would_overflow(TODAY_FACTOR))
                || stays(Urgency::Today, STOP_TODAY)
            {
                Urgency::Today
            } else if is_usual {
                return None;
            } else {
                Urgency::No
            };
        let (grown, per_hour) = self.present_figures(&rise, speed, level);
        Some(Filling {
            limit: self.limit,
            since: rise.since,
            grown: grown.max(0).unsigned_abs(),
            per_hour: per_hour.unsigned_abs(),
            stop: Some(level.at.checked_add(left).ok()?),
            urgency,
        })
    }

    /// Returns what mails say: how much was written up to this pass, and how much in an hour. The median
    /// `speed` lags behind a writer that has become faster, so the average of the rise counts then.
    fn present_figures(&self, rise: &Rise, speed: Change, level: Level) -> (i64, i64) {
        let time = age(self.last.at, level.at);
        // While data moves, the bytes of a pool can jump. Only writes also take room.
        let unsampled = Change {
            written: difference(self.last.used, level.used).max(0),
            taken: difference(level.room, self.last.room),
        };
        let (total, latest) = if time.is_zero() || unsampled.taken <= 0 {
            (rise.total, self.speeds[STEPS - 1])
        } else {
            (rise.total.plus(unsampled), unsampled.per_hour(time))
        };
        let average = total.per_hour(age(rise.since, level.at));
        (
            total.written,
            speed.written.max(average.written.min(latest.written)),
        )
    }

    /// An urgency lasts while one of the last steps justifies it. Otherwise noise, or the step in
    /// which a writer ends, would pass for a slower writer.
    fn speed_to_keep(&self, urgency: Urgency, speed: Change, room: u64) -> Change {
        let horizon = match urgency {
            Urgency::No => return speed,
            Urgency::Today => STOP_TODAY,
            Urgency::Now => STOP_SOON,
        };
        let is_enough = |it: &Change| time_to_fill(room, it.taken) <= horizon * RELIEF_FACTOR;
        let mut speeds = [speed].into_iter().chain(self.speeds);
        speeds.find(is_enough).unwrap_or(speed)
    }

    /// The speed still shows a writer for some minutes after its end, which must wake nobody.
    fn is_at_work(&self, level: Level, speed: Change) -> bool {
        let time = age(self.last.at, level.at);
        if time.is_zero() {
            return self.speeds[STEPS - 1].written >= speed.written / 2;
        }
        let written = level.used.saturating_sub(self.last.used) as f64;
        written >= speed.written as f64 * in_hours(time) / 2.0
    }

    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        let rise = self.rise.iter_mut();
        let earlier = self.earlier.iter_mut().map(|it| &mut it.since);
        [&mut self.last.at]
            .into_iter()
            .chain(rise.flat_map(|it| [&mut it.since, &mut it.until]))
            .chain(earlier)
    }
}
