//! Selects the health checks of Ceph that petanotify reports. Leaves out those that administrators
//! muted or ignore, and those that petanotify's own checks report better.
//!
//! [`codes`] says what each check means. Ceph's own severity does not: a crashed module of the
//! manager is an error, but data that clients cannot reach is only a warning.

pub(crate) mod scope;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::codes::{self, Concern, Coverage, Mailed, Row, leading_number};
use super::entity::Entity;
use super::harm::{Harm, Urgency};
use super::osd_cause::OsdCause;
use super::problem::{deserialize_or_default, is_default};
use crate::config::HealthScope;
use crate::facts::{Disk, Health, HealthCheck, HealthSeverity, OsdId, Quota};

/// Administrators write this name into `checks.health.ignore` if they want no alerts about disks
/// that may fail soon.
pub(crate) const SMART: &str = "SMART";

/// Administrators write this name into `checks.health.ignore` if they want no alerts about failed
/// replication jobs.
pub(crate) const REPLICATION: &str = "REPLICATION";

/// The repetition of a warning that can wait is held back for this long, see [`scope`].
pub(super) const WARNING_PAUSE: Duration = Duration::from_secs(7 * 24 * 3600);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    #[serde(flatten)]
    pub check: HealthCheck,
    #[serde(flatten, with = "stored_effect")]
    pub effect: Option<Effect>,
    /// `None` if the code is unknown, or if an earlier release stored the finding. The effect then
    /// decides.
    #[serde(
        default,
        deserialize_with = "deserialize_or_default",
        skip_serializing_if = "is_default"
    )]
    pub urgency: Option<Urgency>,
    /// Set for a warning that can wait and that belongs to no failure. It holds no all-clear back.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_side_issue: bool,
    /// The first lines of `ceph health detail`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub details: Vec<String>,
    /// The disk that may fail soon.
    #[serde(default, skip_serializing_if = "is_default")]
    pub disk: Option<Box<Disk>>,
    /// An OSD that crashed with a disk error, and runs again.
    #[serde(default, skip_serializing_if = "is_default")]
    pub disk_error: Option<Box<(OsdId, OsdCause)>>,
}

/// What a problem means for clients and data.
///
/// If you add a variant, also add a text for it to the message `effect` in every language
/// (src/i18n). Otherwise, mails use the default text, "alerts may not arrive". The compiler does
/// not report the other places to look at: search for `Effect::` in `src/mail`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Effect {
    /// Clients wait, because they cannot reach part of the data.
    Unreachable,
    /// A file system is offline, in whole or in part.
    FileSystem,
    /// Clients can read but not write, for example because OSDs are full.
    ReadOnly,
    /// Requests of clients have been waiting for minutes.
    Waiting,
    /// Data, or the metadata of a file system, is damaged.
    Damaged,
    /// Copies are missing, and Ceph does not restore them.
    Copies,
    /// A monitor will soon stop, because its disk is almost full.
    MonitorDisk,
    /// The disk of a monitor is filling up, which usually takes weeks.
    LowMonitorDisk,
    /// A disk will probably fail soon.
    Disk,
    /// A disk is slow.
    SlowDisk,
    /// Hardware such as a power supply is broken.
    Hardware,
    /// A daemon has failed that no other check covers, or cephadm cannot reach a host. Clients may
    /// depend on the daemon, for example on a gateway.
    Daemon,
    /// A replication job failed, so the copy in another cluster is out of date.
    Replication,
    /// A mail server, webhook or recipient accepts no alerts.
    Contact,
    /// Some monitors are down. The cluster stops unless more than half of them are up.
    Monitors { down: usize, all: usize },
}

impl Effect {
    pub(crate) fn harm(self) -> Harm {
        match self {
            Effect::Unreachable | Effect::FileSystem => Harm::Unreachable,
            Effect::ReadOnly => Harm::ReadOnly,
            Effect::Waiting => Harm::Waiting,
            Effect::MonitorDisk => Harm::Soon,
            Effect::Monitors { down, all } if spare_monitors(down, all) == 0 => Harm::LastMonitor,
            Effect::Copies => Harm::Copies,
            _ => Harm::None,
        }
    }

    /// Returns whether this describes a consequence for clients or data, and not its cause.
    pub(crate) fn is_symptom(self) -> bool {
        !matches!(self.harm(), Harm::None | Harm::LastMonitor | Harm::Soon)
    }
}

impl Finding {
    pub(crate) fn new(check: HealthCheck, effect: Option<Effect>) -> Self {
        Finding {
            check,
            effect,
            urgency: None,
            is_side_issue: false,
            details: Vec::new(),
            disk: None,
            disk_error: None,
        }
    }

    pub(super) fn error(summary: String, effect: Effect) -> Self {
        let severity = HealthSeverity::Error;
        Finding::new(HealthCheck { severity, summary }, Some(effect))
    }

    pub(super) fn from_row(check: HealthCheck, row: &Row) -> Self {
        let effect = row.effect(&check);
        Finding {
            urgency: Some(row.urgency),
            is_side_issue: row.is_side_issue(),
            ..Finding::new(check, effect)
        }
    }

    /// Returns what the table of codes says, if this is one of Ceph's health checks.
    pub(crate) fn row(&self, entity: &Entity) -> Option<&'static Row> {
        let row = codes::find(entity.health_code()?, &self.check)?;
        (row.mailed != Mailed::OnceStuck || self.effect.is_some()).then_some(row)
    }

    pub(crate) fn urgency(&self) -> Urgency {
        self.urgency.unwrap_or(match self.effect {
            Some(Effect::Damaged) => Urgency::Now,
            Some(effect) => effect.harm().urgency(),
            None => Urgency::No,
        })
    }

    pub(crate) fn is_critical(&self) -> bool {
        self.effect == Some(Effect::Damaged) || self.urgency() == Urgency::Now
    }
}

/// Stores effects so that petanotify 1.0 can read them, because nodes with different releases share
/// the state during an upgrade.
///
/// Release 1.0 knows only three effects, and rejects any other in the field `effect`. So all others
/// are stored in the field `means`, which release 1.0 ignores.
mod stored_effect {
    use serde::{Deserializer, Serializer};

    use super::{Deserialize, Effect, Serialize};

    #[derive(Serialize, Deserialize)]
    #[serde(rename_all = "snake_case")]
    enum Stored {
        Effect(Effect),
        Means(Effect),
    }

    pub(super) fn serialize<S: Serializer>(
        effect: &Option<Effect>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        use Effect::{Monitors, ReadOnly, Unreachable};
        effect
            .map(|effect| match effect {
                Unreachable | ReadOnly | Monitors { .. } => Stored::Effect(effect),
                _ => Stored::Means(effect),
            })
            .serialize(serializer)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Option<Effect>, D::Error> {
        let stored = Option::<Stored>::deserialize(deserializer)?;
        Ok(stored.map(|(Stored::Effect(effect) | Stored::Means(effect))| effect))
    }
}

pub(crate) fn spare_monitors(down: usize, all: usize) -> usize {
    all.saturating_sub(down).saturating_sub(all / 2 + 1)
}

/// OSDs and pools that are too full by Ceph's own limits. A single full OSD stops all writes to its
/// pools, even if other OSDs have room.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fullness {
    pub is_read_only: bool,
    /// Ceph's messages about these OSDs and pools, such as `1 full osd(s)`.
    #[serde(rename = "said")]
    pub ceph_messages: Vec<String>,
    /// Set if no OSD is too full, but pools have reached their quotas or come near them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_quota: bool,
    /// The quota that a single pool has come near.
    #[serde(default, skip_serializing_if = "is_default")]
    pub quota: Option<Quota>,
    /// Set if somebody should act today, although Ceph still accepts writes.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_pressing: bool,
    /// The first lines of `ceph health detail`, which name the OSDs and pools.
    #[serde(default, skip_serializing_if = "is_default")]
    pub details: Vec<String>,
}

/// What petanotify's own checks report. Mails leave out Ceph's health checks about the same
/// problems, except those in `announced`.
#[derive(Debug, Clone, Default)]
pub(crate) struct OtherChecks {
    /// Health checks that mails have already reported. Mails continue to report them until they are
    /// over, even if petanotify's own checks find the same problem later.
    pub announced: BTreeSet<String>,
    pub capacity: bool,
    pub osds: bool,
    /// Number of OSDs that are down, or that came back only minutes ago.
    pub osds_down: usize,
    pub hosts_down: usize,
    /// Set if other alerts name every daemon that cephadm calls failed.
    pub daemons: bool,
    /// The kinds of problems that exist now. Mails about them quote the checks that explain them.
    pub concerns: BTreeSet<Concern>,
    /// Set if every monitor that is down runs on a machine that is down as well. The alert about
    /// the machine is then enough.
    pub monitors: bool,
    /// Set if copies have been missing for an hour, and Ceph does not restore them.
    pub lack_copies: bool,
}

impl OtherChecks {
    fn already_report(&self, row: &Row, check: &HealthCheck) -> bool {
        row.covered_by.is_some_and(|coverage| match coverage {
            Coverage::CapacityCheck => self.capacity,
            Coverage::OsdCheck => self.osds,
            Coverage::OsdsDown => self.osds_down > 0,
            Coverage::HostsDown => leading_number(&check.summary)
                .is_some_and(|hosts| usize::try_from(hosts).is_ok_and(|it| it <= self.hosts_down)),
            Coverage::DaemonsDown => self.daemons,
            Coverage::MonitorMachines => self.monitors,
        })
    }

    /// Returns the finding that mails are to report, or `None` if they leave the check out.
    fn judge(&self, code: &str, check: HealthCheck, level: HealthSeverity) -> Option<Finding> {
        let is_severe = check.severity >= level;
        let Some(row) = codes::find(code, &check) else {
            return is_severe.then(|| Finding::new(check, None));
        };
        let is_announced = self.announced.contains(code);
        if !is_announced && self.already_report(row, &check) {
            return None;
        }
        let is_quoted = !is_announced && row.explains.iter().any(|it| self.concerns.contains(it));
        let counts = match row.mailed {
            Mailed::After(_) => !is_quoted,
            Mailed::OnceStuck if self.lack_copies => true,
            Mailed::OnceStuck => return is_severe.then(|| Finding::new(check, None)),
            Mailed::BySeverity | Mailed::OnGrowth(_) => false,
        };
        (counts || is_severe).then(|| Finding::from_row(check, row))
    }
}

/// Returns the findings that mails are to report, and the codes of all other checks.
pub(crate) fn select_findings(
    health: &Health,
    scope: &HealthScope,
    others: &OtherChecks,
) -> (BTreeMap<String, Finding>, BTreeSet<String>) {
    let mut problems = BTreeMap::new();
    let mut left_out = BTreeSet::new();
    for (code, check) in &health.checks {
        let is_wanted = !health.muted.contains(code) && !scope.ignore.contains(code);
        let finding = others.judge(code, check.clone(), scope.level);
        match finding.filter(|_| is_wanted) {
            Some(finding) => _ = problems.insert(code.clone(), finding),
            None => _ = left_out.insert(code.clone()),
        }
    }
    (problems, left_out)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::HealthSeverity;

    fn found(
        code: &str,
        severity: HealthSeverity,
        summary: &str,
        others: OtherChecks,
    ) -> Option<Finding> {
        let summary = summary.to_owned();
        let health = Health {
            checks: [(code.to_owned(), HealthCheck { severity, summary })].into(),
            ..Health::default()
        };
        let scope = HealthScope {
            level: HealthSeverity::Error,
            ignore: BTreeSet::new(),
        };
        let (wrong, _) = select_findings(&health, &scope, &others);
        wrong.into_values().next()
    }

    #[test]
    fn warning_counts_if_it_stops_clients_or_soon_will() {
        use HealthSeverity::{Error, Warning};
        let down = |down, all| Some(Effect::Monitors { down, all });
        for (code, severity, summary, effect, critical) in [
            (
                "PG_AVAILABILITY",
                Warning,
                "12 pgs inactive",
                Some(Effect::Unreachable),
                true,
            ),
            (
                "OSDMAP_FLAGS",
                Warning,
                "pausewr flag(s) set",
                Some(Effect::ReadOnly),
                true,
            ),
            (
                "OSDMAP_FLAGS",
                Warning,
                "full,noout flag(s) set",
                Some(Effect::ReadOnly),
                true,
            ),
            (
                "POOL_FULL",
                Warning,
                "1 pool(s) full",
                Some(Effect::ReadOnly),
                true,
            ),
            (
                "MON_DOWN",
                Warning,
                "1/3 mons down, quorum a,b",
                down(1, 3),
                false,
            ),
            (
                "PG_DAMAGED",
                Error,
                "1 pg inconsistent",
                Some(Effect::Damaged),
                true,
            ),
            (
                "MGR_MODULE_ERROR",
                Error,
                "Module 'devicehealth' has failed",
                None,
                false,
            ),
            (
                "SLOW_OPS",
                Warning,
                "150 slow ops, oldest one blocked for 1235 sec, daemons [osd.0,mon.a] have slow ops.",
                Some(Effect::Waiting),
                true,
            ),
            (
                "DEVICE_HEALTH_IN_USE",
                Warning,
                "1 daemons(s) expected to fail soon and still contain data",
                Some(Effect::Disk),
                false,
            ),
            (
                "OSD_TOO_MANY_REPAIRS",
                Warning,
                "Too many repaired reads on 1 OSDs",
                Some(Effect::Disk),
                false,
            ),
            (
                "DB_DEVICE_STALLED_READ_ALERT",
                Warning,
                "1 OSD(s) experiencing stalled read in db device of BlueFS",
                Some(Effect::SlowDisk),
                false,
            ),
            (
                "CEPHADM_FAILED_DAEMON",
                Warning,
                "3 failed cephadm daemon(s)",
                Some(Effect::Daemon),
                false,
            ),
            (
                "REQUEST_STUCK",
                Error,
                "14 stuck requests are blocked > 4096 sec. Implicated osds 3",
                Some(Effect::Waiting),
                true,
            ),
        ] {
            let finding = found(code, severity, summary, OtherChecks::default());
            let found = finding.map(|finding| (finding.effect, finding.is_critical()));
            assert_eq!(found, Some((effect, critical)), "{code}: {summary}");
        }
        // These warnings are common in healthy clusters, so petanotify must not report them.
        for (code, summary) in [
            ("OSDMAP_FLAGS", "noout,noscrub flag(s) set"),
            (
                "POOL_APP_NOT_ENABLED",
                "1 pool(s) do not have an application enabled",
            ),
            (
                "BLUESTORE_SLOW_OP_ALERT",
                "1 OSD(s) experiencing slow operations in BlueStore",
            ),
            ("OSD_NEARFULL", "1 nearfull osd(s)"),
            (
                "SLOW_OPS",
                "1 slow ops, oldest one blocked for 300 sec, mon.a has slow ops",
            ),
        ] {
            assert_eq!(
                found(code, Warning, summary, OtherChecks::default()),
                None,
                "{code}"
            );
        }
    }

    #[test]
    fn monitors_may_fail_until_half_of_them_are_left() {
        for (down, all, spare) in [
            (1, 3, 0),
            (1, 5, 1),
            (2, 5, 0),
            (1, 4, 0),
            (1, 2, 0),
            (1, 7, 2),
        ] {
            assert_eq!(spare_monitors(down, all), spare, "{down} of {all}");
        }
    }
}
