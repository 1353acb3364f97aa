//! Decides when crashes of daemons are worth a mail.
//!
//! A daemon that is restarted between two passes shows only in `RECENT_CRASH`. That check lasts for
//! two weeks, and its end means nothing. So a higher number is an event without an all-clear.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::facts::{Evidence, OsdId};
use crate::monitor::age;
use crate::monitor::codes::subjects;
use crate::monitor::diagnosis::replacements::Replacements;
use crate::monitor::problems::osd_cause::OsdCause;
use crate::monitor::problems::problem::Problem;
use crate::stored::is_default;
use crate::timing::{FLAP_WINDOW, MAX_DISK_ERROR_AGE, REPORT_LAG, WARNING_PAUSE};

/// This many further crashes of the same daemons are reported even within [`WARNING_PAUSE`].
const MANY_CRASHES: u64 = 10;

/// `ceph health detail` lists only this many crashes.
const MAX_LISTED: u64 = 30;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CrashCount {
    /// How many of Ceph's recent crashes a mail has reported or quoted.
    reported: u64,
    pub reported_at: Option<Timestamp>,
    /// Since when Ceph has counted more.
    pub unreported_since: Option<Timestamp>,
    /// The OSDs whose disk error a mail has reported, until their reports are archived.
    pub(crate) disk_errors: BTreeSet<OsdId>,
    /// The daemons that Ceph has last listed, and the number of their crashes.
    listed: (BTreeSet<String>, u64),
    /// The daemons whose crashes a mail has reported or quoted, until the pause ends.
    reported_daemons: BTreeSet<String>,
    /// Each listed crash of an OSD.
    pub(crate) of_osds: Vec<(OsdId, Timestamp)>,
    /// How many of the reported crashes are of OSDs that are down.
    of_down_osds: u64,
    pub(crate) replacements: Replacements,
}

impl CrashCount {
    /// Reads lines such as "osd.3 crashed on host node4 at 2026-12-25T18:36:59Z".
    pub(crate) fn read_details(&mut self, lines: &[String]) {
        let crashes = lines.iter().filter_map(|it| it.split_once(" at "));
        let of_osds = crashes.clone().filter_map(|(crash, time)| {
            Some((
                OsdId::from_name(crash.split(' ').next()?)?,
                time.parse().ok()?,
            ))
        });
        self.of_osds = of_osds.collect();
        let crashes = crashes.map(|(crash, _)| subjects::names(crash).join(" "));
        let daemons: Vec<String> = crashes.filter(|it| !it.is_empty()).collect();
        let number = daemons.len() as u64;
        self.listed = (daemons.into_iter().collect(), number);
    }

    /// Adds the daemons of the crash reports. A dead OSD can fill Ceph's list, and hide all others.
    pub(crate) fn add_unlisted(&mut self, daemons: &BTreeSet<String>) {
        if self.listed.1 >= MAX_LISTED {
            self.listed.0.extend(daemons.iter().cloned());
        }
    }

    /// Counts the crashes of an OSD during its problem and just before. A restart between two passes
    /// shows only in the list, and a report that is archived only in the problem.
    pub(crate) fn count_during(&self, osd: OsdId, problem: &Problem) -> usize {
        let listed = self.of_osds.iter();
        let during = listed.filter(|(id, at)| *id == osd && age(*at, problem.since) <= FLAP_WINDOW);
        let own = during.filter(|(_, at)| !self.replacements.is_replaced_since(osd, *at));
        let is_own = !self.replacements.is_of_former_osd(osd, problem);
        let known = problem.cause.equal_crashes.filter(|_| is_own);
        own.count().max(known.unwrap_or(0))
    }

    /// Returns whether crashes have happened that are not reported because of an earlier mail.
    pub(crate) fn is_held_back(&self) -> bool {
        self.reported_at.is_some() && self.unreported_since.is_some()
    }

    /// Returns whether the `count` crashes are of daemons that a mail has reported. Of those that
    /// Ceph never lists, only the number counts. An outdated list may hide another daemon.
    fn is_repetition(&self, count: u64) -> bool {
        let (daemons, number) = &self.listed;
        self.reported_at.is_some()
            && (*number == 0 || *number == count.min(MAX_LISTED))
            && daemons.is_subset(&self.reported_daemons)
            && count.saturating_sub(self.reported) < MANY_CRASHES
    }

    /// Returns a crash with a disk error of an OSD that runs again, unless a mail has reported one.
    /// Whoever starts the OSD at once is faster than its report.
    pub(crate) fn new_disk_error(
        &mut self,
        evidence: &Evidence,
        is_down: impl Fn(OsdId) -> bool,
        now: Timestamp,
    ) -> Option<(OsdId, OsdCause)> {
        let crash = evidence.disk_errors().into_iter().find(|crash| {
            age(crash.at, now) <= MAX_DISK_ERROR_AGE
                && !is_down(crash.osd)
                && self.disk_errors.insert(crash.osd)
        })?;
        let cause = OsdCause {
            crashed_at: Some(crash.at),
            disk_error: crash.disk_error,
            disks: evidence.metadata.get(&crash.osd).map(|it| it.disks.clone()),
            ..OsdCause::default()
        };
        Some((crash.osd, cause))
    }

    /// Counts the further crashes of OSDs that mails call down as reported: systemd starts such an OSD
    /// again and again. `number` is how many crashes they have in all, and `count` is that of Ceph.
    pub(crate) fn pass_over_down_osds(&mut self, number: u64, count: u64) {
        let further = number.saturating_sub(std::mem::replace(&mut self.of_down_osds, number));
        // The first crashes go the usual way, which notes the daemons.
        if self.reported > 0 {
            self.reported = self.reported.saturating_add(further).min(count);
        }
    }

    /// Returns the first listed crash of an OSD during its problem or just before.
    pub(crate) fn first_during(&self, osd: OsdId, problem: &Problem) -> Option<Timestamp> {
        let listed = self.of_osds.iter();
        let during = listed.filter(|(id, at)| *id == osd && age(*at, problem.since) <= REPORT_LAG);
        during.map(|(_, at)| *at).min()
    }

    /// Records Ceph's `count`, and returns whether a mail is due. `is_explained` says whether
    /// crashes that were first seen at a time belong to a failure with mails of its own.
    pub(crate) fn observe(
        &mut self,
        count: u64,
        hold: Duration,
        is_explained: impl Fn(Timestamp) -> bool,
        now: Timestamp,
    ) -> bool {
        self.reported_at = self.reported_at.filter(|at| age(*at, now) < WARNING_PAUSE);
        if self.reported_at.is_none() {
            self.reported_daemons.clear();
        }
        // Crashes expire, and administrators archive them.
        if count == 0 {
            (self.listed, self.of_osds) = Default::default();
        }
        if count == 0 && self.reported > 0 {
            self.disk_errors.clear();
        }
        self.reported = self.reported.min(count);
        if count == self.reported {
            self.unreported_since = None;
            return false;
        }
        let since = *self.unreported_since.get_or_insert(now);
        let is_explained = is_explained(since);
        let is_due = age(since, now) >= hold && !self.is_repetition(count);
        if is_explained || is_due {
            self.reported_daemons.extend(self.listed.0.iter().cloned());
            (self.reported, self.reported_at) = (count, Some(now));
            self.unreported_since = None;
        }
        is_due && !is_explained
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the hours at which a mail is due. Each pass has its hour and Ceph's count. All
    /// crashes are of one daemon.
    fn mails(passes: &[(i64, u64)], is_explained: bool) -> Vec<i64> {
        let mut crashes = CrashCount::default();
        let hold = Duration::from_hours(1);
        let due = passes.iter().filter(|(hour, count)| {
            let now = Timestamp::constant(1_800_000_000 + 3600 * hour, 0);
            let line = "osd.3 crashed on host node4 at 2026-12-25T18:36:59Z".to_owned();
            crashes.read_details(&(0..*count).map(|_| line.clone()).collect::<Vec<_>>());
            crashes.observe(*count, hold, |_| is_explained, now)
        });
        due.map(|(hour, _)| *hour).collect()
    }

    #[test]
    fn more_crashes_are_reported_after_a_week_and_many_more_at_once() {
        let slowly = [(0, 3), (1, 3), (24, 5), (25, 5), (169, 5), (400, 5)];
        assert_eq!(mails(&slowly, false), [1, 169]);
        assert_eq!(mails(&[(0, 3), (1, 3), (2, 13), (3, 13)], false), [1, 3]);
        assert_eq!(mails(&slowly, true), [0; 0]);
    }

    #[test]
    fn crash_after_archiving_is_new() {
        let passes = [(0, 3), (1, 3), (2, 0), (200, 1), (201, 1)];
        assert_eq!(mails(&passes, false), [1, 201]);
    }
}
