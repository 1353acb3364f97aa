//! Records who has got the latest weekly report, so that the cluster sends each of them one.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use super::retry::Retry;
use crate::monitor::age;

const WEEK: SignedDuration = SignedDuration::from_hours(7 * 24);

/// After missed reports, the next one covers the time since the last, but at most this.
const LONGEST_PERIOD: SignedDuration = SignedDuration::from_hours(31 * 24);

/// No report is due this soon after the last one. Otherwise, setting the clock back would repeat
/// it.
const CLOCK_MARGIN: Duration = Duration::from_hours(1);

const RETRY_PAUSE: Duration = Duration::from_hours(1);

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ReportLog {
    /// Increases with each report. Of two copies, the one with the higher number counts.
    pub number: u32,
    /// When the latest report was begun, or reports were turned on. `None` if they never were on,
    /// or have been off for [`LONGEST_PERIOD`].
    begun: Option<Timestamp>,
    /// Set if `begun` is the time of a report.
    was_due: bool,
    /// `None` once everybody has the latest report.
    #[serde(skip_serializing_if = "Option::is_none")]
    pending: Option<PendingReport>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct PendingReport {
    previous: Timestamp,
    reached: BTreeSet<String>,
    last_failure: Retry,
}

impl ReportLog {
    /// Begins a report if one has become due. `due` is the last time that the schedule names, or
    /// `None` if reports are off.
    pub(crate) fn advance(&mut self, due: Option<Timestamp>, now: Timestamp) {
        let margin = if self.was_due {
            CLOCK_MARGIN
        } else {
            Duration::ZERO
        };
        let previous = match (due, self.begun) {
            (Some(due), Some(begun)) if age(begun, due) > margin => Some(begun),
            (Some(_), None) => None,
            // Perhaps only this node lacks the setting, and another one will lead again.
            (None, Some(begun)) if now.duration_since(begun) > LONGEST_PERIOD => None,
            _ => return,
        };
        *self = ReportLog {
            number: self.number.saturating_add(1),
            begun: due.map(|_| now),
            was_due: previous.is_some(),
            pending: previous.map(|previous| PendingReport {
                previous,
                reached: BTreeSet::new(),
                last_failure: Retry::default(),
            }),
        };
    }

    /// Returns whether somebody still lacks the latest report, and it is time for an attempt.
    pub(crate) fn is_due(&self, now: Timestamp) -> bool {
        let pending = self.pending.as_ref();
        pending.is_some_and(|it| it.last_failure.is_due(RETRY_PAUSE, now))
    }

    pub(crate) fn has_reached(&self, to: &str) -> bool {
        let pending = self.pending.as_ref();
        pending.is_none_or(|it| it.reached.contains(to))
    }

    pub(crate) fn record_delivery(&mut self, to: String) {
        if let Some(pending) = &mut self.pending {
            pending.reached.insert(to);
        }
    }

    pub(crate) fn record_failure(&mut self, now: Timestamp) {
        if let Some(pending) = &mut self.pending {
            pending.last_failure = Retry::after_failure(now);
        }
    }

    pub(crate) fn finish(&mut self) {
        self.pending = None;
    }

    /// Returns from when a report would cover the time until `now`.
    pub(crate) fn period_start(&self, now: Timestamp) -> Timestamp {
        let [week, longest] = [WEEK, LONGEST_PERIOD].map(|it| now.checked_sub(it).unwrap_or(now));
        let last = self.pending.as_ref().map(|it| it.previous).or(self.begun);
        last.map_or(week, |last| last.clamp(longest, week))
    }

    pub(super) fn join(&mut self, other: ReportLog) {
        if other.number > self.number {
            *self = other;
        } else if other.number == self.number {
            self.begun = other.begun.or(self.begun);
            self.pending = self
                .pending
                .take()
                .zip(other.pending)
                .map(|(mut ours, theirs)| {
                    ours.reached.extend(theirs.reached);
                    ours.last_failure = ours.last_failure.max(theirs.last_failure);
                    ours
                });
        }
    }

    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        let pending = self.pending.iter_mut();
        let times = pending.flat_map(|it| it.last_failure.times_mut().chain([&mut it.previous]));
        times.chain(&mut self.begun)
    }
}
