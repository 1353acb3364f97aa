//! Counts the checks of each hour, for the weekly report.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::monitor::age;

const HOUR: Duration = Duration::from_hours(1);

/// Oldest first.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Tally(Vec<Hour>);

/// The beginning of an hour and its counts. Tuples keep the state small.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Hour(Timestamp, Counts);

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "[u64; 4]", into = "[u64; 4]")]
pub(crate) struct Counts {
    pub checks: u64,
    /// Checks in which Ceph or Consul left a question unanswered.
    pub failed: u64,
    pub affected_seconds: u64,
    pub longest_gap_seconds: u64,
}

impl From<[u64; 4]> for Counts {
    fn from([checks, failed, affected_seconds, longest_gap_seconds]: [u64; 4]) -> Self {
        Counts {
            checks,
            failed,
            affected_seconds,
            longest_gap_seconds,
        }
    }
}

impl From<Counts> for [u64; 4] {
    fn from(it: Counts) -> Self {
        [
            it.checks,
            it.failed,
            it.affected_seconds,
            it.longest_gap_seconds,
        ]
    }
}

impl Counts {
    fn plus(self, other: Counts) -> Counts {
        Counts {
            checks: self.checks.saturating_add(other.checks),
            failed: self.failed.saturating_add(other.failed),
            affected_seconds: self.affected_seconds.saturating_add(other.affected_seconds),
            longest_gap_seconds: self.longest_gap_seconds.max(other.longest_gap_seconds),
        }
    }
}

impl Tally {
    /// Counts a check. `gap` is the time since the last one, and `affected` how much of it clients
    /// were affected.
    pub(super) fn record(
        &mut self,
        has_failed: bool,
        affected: Duration,
        gap: Duration,
        now: Timestamp,
    ) {
        let counts = Counts {
            checks: 1,
            failed: u64::from(has_failed),
            affected_seconds: affected.as_secs(),
            longest_gap_seconds: gap.as_secs(),
        };
        match self.0.last_mut().filter(|it| age(it.0, now) < HOUR) {
            Some(Hour(_, known)) => *known = known.plus(counts),
            None => {
                let full_hour = Timestamp::from_second(now.as_second() / 3600 * 3600);
                self.0.push(Hour(full_hour.unwrap_or(now), counts));
            }
        }
    }

    pub(super) fn forget_before(&mut self, from: Timestamp) {
        self.0.retain(|hour| age(hour.0, from) < HOUR);
    }

    /// Returns the sum of the hours that end after `from`.
    pub(crate) fn since(&self, from: Timestamp) -> Counts {
        let hours = self.0.iter().filter(|hour| age(hour.0, from) < HOUR);
        hours.fold(Counts::default(), |sum, hour| sum.plus(hour.1))
    }

    /// Takes each hour from the copy that has counted more checks in it. If the hours of the copies
    /// begin at other times, because one has corrected its clock, the later copy counts.
    pub(super) fn join(&mut self, mut other: Tally, is_later: bool) {
        if is_later {
            std::mem::swap(self, &mut other);
        }
        for hour in other.0 {
            let place = self.0.partition_point(|it| age(it.0, hour.0) >= HOUR);
            match self.0.get_mut(place).filter(|it| age(hour.0, it.0) < HOUR) {
                Some(known) if known.0 == hour.0 && known.1.checks < hour.1.checks => *known = hour,
                Some(_) => {}
                None => self.0.insert(place, hour),
            }
        }
    }

    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.0.iter_mut().map(|hour| &mut hour.0)
    }
}
