//! Whether a problem keeps coming back, and how long its all-clear must then wait.

use std::time::Duration;

use jiff::Timestamp;

use super::Problem;
use crate::facts::Stop;
use crate::monitor::age;
use crate::monitor::problems::osd_cause::DownReason;
use crate::timing::{AUTOMATIC_RESTART, FLAP_WINDOW, LONG_REST, REST, RETURNING_FOR};

/// A problem that appears this often within [`FLAP_WINDOW`] will probably return, so it ends only
/// after [`LONG_REST`]. An upgrade with its reboot causes only one or two failures.
pub(crate) const FLAP_THRESHOLD: usize = 3;

/// Why a problem that has disappeared ends only after [`LONG_REST`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RelapseRisk {
    /// Its process ended, and was back at once.
    Restarted,
    FailedBefore,
    /// Failures in its topic follow each other closely.
    SeveralFailures,
}

impl Problem {
    /// Returns how often the problem has appeared since it began, and whether that number is exact.
    /// Older times are forgotten, so it may be too low.
    pub(crate) fn appearances(&self) -> (usize, bool) {
        let later = |times: &[Timestamp]| times.iter().filter(|it| **it > self.since).count();
        let is_exact = self.onsets.first().is_none_or(|it| *it <= self.since);
        (
            (1 + later(&self.onsets)).max(later(&self.recoveries)),
            is_exact,
        )
    }

    /// Returns how often the problem appeared within two hours ([`FLAP_WINDOW`]); `None` if that
    /// was less than [`FLAP_THRESHOLD`] times.
    ///
    /// Counts back from the time at which the problem last disappeared. If it still exists, counts
    /// back from the time at which it last appeared.
    pub(crate) fn flap_count(&self) -> Option<usize> {
        let end = self.recovered_at().unwrap_or(self.last_onset());
        let recent = |then: &&Timestamp| age(**then, end) <= FLAP_WINDOW;
        let times = self.onsets.iter().filter(recent).count();
        (times >= FLAP_THRESHOLD).then_some(times)
    }

    /// Returns whether the problem began at most `within` after it had been solved.
    pub(crate) fn has_come_back(&self, within: Duration) -> bool {
        let mut earlier = self.recoveries.iter().filter(|it| **it < self.since);
        earlier.any(|it| age(*it, self.since) <= within)
    }

    /// Returns whether the problem has come and gone for [`RETURNING_FOR`].
    pub(crate) fn keeps_returning(&self) -> bool {
        let first = self.onsets.first().copied().unwrap_or(self.since);
        self.onsets.len() > FLAP_THRESHOLD && age(first, self.last_onset()) >= RETURNING_FOR
    }

    /// Returns how long the problem must be gone before it counts as over. `is_topic_flapping` is
    /// set if failures in its topic follow each other closely, and `damps_flapping` if
    /// `notify.flapping.enabled` is on.
    pub(in crate::monitor::problems) fn recovery_hold(
        &self,
        is_topic_flapping: bool,
        damps_flapping: bool,
    ) -> Duration {
        if damps_flapping && self.relapse_risk(is_topic_flapping).is_some() {
            LONG_REST
        } else {
            REST
        }
    }

    pub(in crate::monitor::problems) fn relapse_risk(
        &self,
        is_topic_flapping: bool,
    ) -> Option<RelapseRisk> {
        // systemd restarts a daemon that has crashed, long before the crash report arrives.
        let has_ended = matches!(
            self.cause.reason(),
            DownReason::Crashed | DownReason::Stopped(Stop::Ended)
        );
        let is_soon = |well| age(self.last_onset(), well) < AUTOMATIC_RESTART;
        let is_restarted = has_ended && self.recovered_at().is_some_and(is_soon);
        // Two failures have the same symptoms.
        let is_back = self.has_come_back(FLAP_WINDOW) && !self.detail.is_symptom();
        if is_restarted {
            Some(RelapseRisk::Restarted)
        } else if is_back || self.flap_count().is_some() {
            Some(RelapseRisk::FailedBefore)
        } else {
            is_topic_flapping.then_some(RelapseRisk::SeveralFailures)
        }
    }
}
