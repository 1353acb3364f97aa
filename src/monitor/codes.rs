//! What Ceph's health checks mean. All knowledge about single codes is in [`TABLE`], from which the
//! manual's list is generated. A code without a row is judged by Ceph's severity alone.

pub(crate) mod details;
pub(crate) mod laggy;
mod named;
mod step;
pub(crate) mod subjects;
mod table;
#[cfg(test)]
mod tests;

use std::time::Duration;

pub(crate) use self::named::*;
pub(crate) use self::step::CodeStep;
use self::table::TABLE;
use super::effect::{Effect, Restriction, spare_monitors};
use super::harm::Urgency;
use crate::crush::placement::Outlook;
use crate::facts::{HealthCheck, HealthSeverity};

/// What one code, or a family of codes, means.
#[derive(Debug)]
pub(crate) struct Row {
    /// A `*` stands for any text.
    codes: &'static [&'static str],
    form: Form,
    pub mailed: Mailed,
    pub urgency: Urgency,
    effect: Option<Effect>,
    pub restriction: Option<Restriction>,
    /// What the check shows about the restoring of missing copies.
    pub outlook: Option<Outlook>,
    /// Set if an OSD is too full to take copies from others.
    pub lacks_room: bool,
    /// Mails about these problems quote the check. It gets no mail of its own while one lasts.
    pub explains: &'static [Concern],
    pub covered_by: Option<Coverage>,
    /// Codes that replace this one when the problem gets worse. Mails then name only those.
    pub worse: &'static [&'static str],
    /// Codes that make Ceph drop this one although the problem continues.
    pub hidden_by: &'static [&'static str],
    pub source: Source,
    /// Set if the check appears after most failures and restarts, and disappears within seconds.
    pub is_transient: bool,
    /// Clients count as waiting once the check has lasted this long without a break. For checks
    /// whose text may not say how long requests have waited.
    pub hangs_after: Option<Duration>,
    /// Set if one slow OSD can be the cause.
    pub is_of_slow_osds: bool,
    /// Set if a spare daemon is missing, and Ceph does not say on which machine it ran.
    is_of_spare: bool,
    /// Set if something has failed, so that each return of the check is news.
    is_failure: bool,
    /// The name of the message with the title. Without one, the effect is the title.
    pub title: Option<&'static str>,
    /// Set if Ceph's summary would only repeat the title.
    pub is_title_enough: bool,
    pub step: Option<CodeStep>,
}

/// Distinguishes the meanings of one code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Form {
    Any,
    Error,
    /// The summary contains this text.
    Says(&'static str),
    /// The summary begins with a list of flags that contains this one.
    Flag(&'static str),
    /// The summary begins with at least this number.
    AtLeast(u64),
    /// The cluster stops if one more monitor fails.
    LastMonitor,
    /// Requests of clients have waited for [`BLOCKED_SECONDS`].
    Blocked,
    /// Only requests to monitors wait. These do not come from clients.
    OfMonitors,
}

/// When a check is reported, besides whenever it is as severe as `checks.health.level` or is listed
/// in `checks.health.report`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mailed {
    BySeverity,
    After(Duration),
    /// When copies have been missing for an hour, and Ceph does not restore them.
    OnceStuck,
    /// When the number in the summary has been higher than reported for this long. Such a check has
    /// no all-clear, see [`crashes`](super::cluster::warnings::crashes).
    OnGrowth(Duration),
}

/// A kind of problem that a health check may explain.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Concern {
    /// OSDs or nodes are down.
    Osds,
    Monitors,
    /// Clients wait, or cannot reach data.
    Clients,
    FileSystem,
    /// Copies are missing.
    Copies,
    Space,
}

/// The alerts of petanotify that may already report the same problem, and better.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Coverage {
    CapacityCheck,
    OsdCheck,
    /// Any OSD that is down.
    OsdsDown,
    /// As many hosts with an OSD that is down as the summary counts.
    HostsDown,
    /// The OSDs, monitors and gateways that the check names.
    DaemonsDown,
    /// The machines of all monitors that are down.
    MonitorMachines,
}

/// Where Ceph has a check from. While OSDs cannot report to a manager, a check from them may
/// disappear although the problem continues.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    Monitors,
    /// The latest reports of OSDs (PGMap.cc in Ceph's source). Without a manager it is out of date.
    OsdReports,
    /// Something that OSDs have found, and that stays true without a manager, such as damage.
    OsdFindings,
}

/// Requests that wait for at least this many seconds stop their clients. Ceph warns after 30.
const BLOCKED_SECONDS: u64 = 120;

/// Returns the first row that fits the check.
pub(crate) fn find(code: &str, check: &HealthCheck) -> Option<&'static Row> {
    let mut rows = TABLE.iter().filter(|row| row.has_code(code));
    rows.find(|row| row.form.fits(check))
}

/// Returns all codes that the table names in full.
pub(crate) fn named() -> impl Iterator<Item = &'static str> {
    let patterns = TABLE.iter().flat_map(|row| row.codes).copied();
    patterns.filter(|it| !it.contains('*'))
}

/// Returns whether a check is urgent if Ceph rates it as an error.
pub(crate) fn may_be_urgent(code: &str, summary: &str) -> bool {
    let check = HealthCheck {
        severity: HealthSeverity::Error,
        summary: summary.to_owned(),
    };
    let mut urgent = TABLE.iter().filter(|row| row.urgency == Urgency::Now);
    urgent.any(|row| row.has_code(code) && row.form.fits(&check))
}

/// Returns the kinds of problems that a check with this code may explain, in any of its forms.
pub(crate) fn explained_by(code: &str) -> impl Iterator<Item = Concern> {
    let rows = TABLE.iter().filter(move |row| row.has_code(code));
    rows.flat_map(|row| row.explains).copied()
}

/// Returns whether the code gets no mail of its own in any form, but may explain other problems.
pub(crate) fn is_only_quoted(code: &str) -> bool {
    TABLE
        .iter()
        .find(|row| row.has_code(code))
        .is_some_and(|row| row.form == Form::Any && row.mailed == Mailed::BySeverity)
        && explained_by(code).next().is_some()
}

pub(crate) fn prescribes(code: &str, step: CodeStep) -> bool {
    TABLE
        .iter()
        .any(|row| row.step == Some(step) && row.has_code(code))
}

pub(crate) fn is_of_unnamed_spare(code: &str) -> bool {
    TABLE
        .iter()
        .any(|row| row.has_code(code) && row.is_of_spare)
}

/// Returns whether this message says that requests have waited for [`BLOCKED_SECONDS`].
pub(crate) fn is_blocked(message: &str) -> bool {
    blocked_seconds(message) >= Some(BLOCKED_SECONDS)
}

pub(crate) fn source(code: &str) -> Source {
    let row = TABLE.iter().find(|row| row.has_code(code));
    row.map_or(Source::Monitors, |row| row.source)
}

/// Returns the codes that replace this one when the problem gets worse.
pub(crate) fn worse_than(code: &str) -> &'static [&'static str] {
    let row = TABLE.iter().find(|row| row.has_code(code));
    row.map_or(&[], |row| row.worse)
}

/// Returns the number with which a summary begins, as in "3 daemons have recently crashed".
pub(crate) fn leading_number(summary: &str) -> Option<u64> {
    let mut numbers = summary.split(|c: char| !c.is_ascii_digit());
    numbers.next()?.parse().ok()
}

impl Row {
    fn has_code(&self, code: &str) -> bool {
        self.codes.iter().any(|pattern| matches(pattern, code))
    }

    pub(crate) fn effect(&self, check: &HealthCheck) -> Option<Effect> {
        match self.effect? {
            Effect::Monitors { .. } => {
                let (down, all) = monitors_down(&check.summary)?;
                Some(Effect::Monitors { down, all })
            }
            effect => Some(effect),
        }
    }

    /// Returns whether this is a warning that can wait and that belongs to no failure.
    pub(crate) fn is_side_issue(&self) -> bool {
        self.urgency == Urgency::No && !self.is_failure
    }
}

impl Form {
    fn fits(self, check: &HealthCheck) -> bool {
        let text = check.summary.as_str();
        let is_of_monitors = || text.contains("mon.") && !text.contains("osd.");
        match self {
            Form::Any => true,
            Form::Error => check.severity == HealthSeverity::Error,
            Form::Says(words) => text.contains(words),
            // "pauserd,pausewr,noout flag(s) set"
            Form::Flag(wanted) => {
                let flags = text.split_whitespace().next().unwrap_or_default();
                flags.split(',').any(|flag| flag == wanted)
            }
            Form::AtLeast(number) => leading_number(text) >= Some(number),
            Form::LastMonitor => {
                monitors_down(text).is_some_and(|(down, all)| spare_monitors(down, all) == 0)
            }
            Form::Blocked => !is_of_monitors() && is_blocked(text),
            Form::OfMonitors => is_of_monitors(),
        }
    }
}

fn matches(pattern: &str, code: &str) -> bool {
    // Each lookup tries all patterns of the table, and the first letter rules out most of them.
    if let ([expected, ..], [first, ..]) = (pattern.as_bytes(), code.as_bytes())
        && expected != first
        && *expected != b'*'
    {
        return false;
    }
    let Some((start, rest)) = pattern.split_once('*') else {
        return pattern == code;
    };
    code.strip_prefix(start).is_some_and(|tail| {
        (0..=tail.len()).any(|skipped| tail.get(skipped..).is_some_and(|it| matches(rest, it)))
    })
}

/// Reads "1/3 mons down, quorum a,b".
fn monitors_down(summary: &str) -> Option<(usize, usize)> {
    let (down, all) = summary.split_whitespace().next()?.split_once('/')?;
    Some((down.parse().ok()?, all.parse().ok()?))
}

/// Reads "150 slow ops, oldest one blocked for 1235 sec, osd.3 has slow ops" and, before Ceph 14,
/// "30 slow requests are blocked > 32 sec".
fn blocked_seconds(summary: &str) -> Option<u64> {
    let (_, after) = summary.rsplit_once("blocked")?;
    after.split_whitespace().find_map(|word| word.parse().ok())
}

/// Returns whether a health check is about the disks of OSDs, or about BlueStore on them.
pub(crate) fn is_of_disks(code: &str, effect: Option<Effect>) -> bool {
    matches!(effect, Some(Effect::Disk | Effect::SlowDisk))
        || ["BLUESTORE_", "BLUEFS_"]
            .iter()
            .any(|it| code.starts_with(it))
}
