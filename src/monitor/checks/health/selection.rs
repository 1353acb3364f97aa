//! Selects the health checks of Ceph that petanotify reports. Leaves out those that administrators
//! muted or ignore, and those that petanotify's own checks report better.
//!
//! [`codes`] says what each check means. Ceph's own severity does not: a crashed module of the
//! manager is an error, but data that clients cannot reach is only a warning.

use std::collections::{BTreeMap, BTreeSet};

use crate::config::HealthScope;
use crate::facts::{Health, HealthCheck, HealthSeverity};
use crate::monitor::codes::{self, Concern, Coverage, Mailed, Row, leading_number};
use crate::monitor::problems::finding::Finding;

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
    /// Health checks that began long after these problems.
    pub unrelated: BTreeSet<String>,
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
    fn select(&self, code: &str, check: HealthCheck, level: HealthSeverity) -> Option<Finding> {
        let is_severe = check.severity >= level;
        let Some(row) = codes::find(code, &check) else {
            return is_severe.then(|| Finding::new(check, None));
        };
        let is_announced = self.announced.contains(code);
        if !is_announced && self.already_report(row, &check) {
            return None;
        }
        let is_quoted = !is_announced
            && !self.unrelated.contains(code)
            && row.explains.iter().any(|it| self.concerns.contains(it));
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
        let is_wanted = health.is_wanted(code, |it| scope.ignore.contains(it));
        let finding = others.select(code, check.clone(), scope.level_of(code));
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
    use crate::monitor::effect::Effect;
    use crate::monitor::effect::spare_monitors;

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
            report: BTreeSet::new(),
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
