//! Derives Ceph's health checks, in Ceph's words, from the state of the cluster.

use serde_json::{Map, Value, json};

use super::groups::Group;
use super::{FailureCause, SimulatedCluster};
use crate::facts::HealthSeverity;

const OBJECTS_PER_GROUP: usize = 40_000;

/// Returns how many copies of objects are missing, and how many there should be.
pub(super) fn degraded_objects(groups: &[Group<'_>]) -> (usize, usize) {
    let missing: usize = groups.iter().map(Group::missing_copies).sum();
    let all: usize = groups.iter().map(|it| it.pool.size).sum();
    (missing * OBJECTS_PER_GROUP, all * OBJECTS_PER_GROUP)
}

fn pgs(number: usize) -> String {
    format!("{number} {}", if number == 1 { "pg" } else { "pgs" })
}

/// A warning with its code, its summary and the lines of `ceph health detail`.
type Warning = (&'static str, String, Vec<String>);

impl SimulatedCluster {
    /// Returns the answer to `ceph health detail`. `ceph status` has the same without the details.
    pub(super) fn health(&self, groups: &[Group<'_>], has_details: bool) -> Value {
        let check = |severity, summary: &str, details: &[String]| {
            let severity = match severity {
                HealthSeverity::Warning => "HEALTH_WARN",
                HealthSeverity::Error => "HEALTH_ERR",
            };
            let mut check = json!({"severity": severity, "summary": {"message": summary}});
            if has_details {
                check["detail"] = details.iter().map(|it| json!({"message": it})).collect();
            }
            check
        };
        let warnings = [
            self.monitors_down(),
            self.flags(),
            self.osds_down(),
            self.crashes(),
            inactive_groups(groups),
            degraded_groups(groups),
        ];
        let mut checks = Map::new();
        for (code, summary, details) in warnings.into_iter().flatten() {
            let warning = check(HealthSeverity::Warning, &summary, &details);
            checks.insert(code.to_owned(), warning);
        }
        for (code, it) in &self.health_checks {
            checks.insert(code.clone(), check(it.severity, &it.summary, &[]));
        }
        json!({"checks": checks})
    }

    fn monitors_down(&self) -> Option<Warning> {
        let quorum = self.quorum();
        let names = self.monitors().map(|it| it.host.as_str());
        let down = names.filter(|it| !quorum.contains(it));
        let details: Vec<String> = down
            .map(|name| format!("mon.{name} is down (out of quorum)"))
            .collect();
        let (number, all) = (details.len(), self.monitors().count());
        let summary = format!("{number}/{all} mons down, quorum {}", quorum.join(","));
        (number > 0).then_some(("MON_DOWN", summary, details))
    }

    fn flags(&self) -> Option<Warning> {
        let summary = "noout flag(s) set".to_owned();
        self.has_noout
            .then_some(("OSDMAP_FLAGS", summary, Vec::new()))
    }

    /// Ceph warns only of OSDs that are still in.
    fn osds_down(&self) -> Option<Warning> {
        let details: Vec<String> = self
            .failed_osds()
            .filter(|(_, osd, _)| self.out_since(osd).is_none())
            .map(|(id, osd, _)| {
                let host = self.host_of(osd).unwrap_or_default();
                format!("{id} (root=default,host={host}) is down")
            })
            .collect();
        let summary = format!("{} osds down", details.len());
        (!details.is_empty()).then_some(("OSD_DOWN", summary, details))
    }

    /// The report of a crash counts as archived when its OSD runs again.
    fn crashes(&self) -> Option<Warning> {
        let details: Vec<String> = self
            .failed_osds()
            .filter(|(.., failure)| failure.cause == FailureCause::DiskError)
            .map(|(id, osd, failure)| {
                let host = self.host_of(osd).unwrap_or_default();
                format!("{id} crashed on host {host} at {}", failure.at)
            })
            .collect();
        let summary = format!("{} daemons have recently crashed", details.len());
        (!details.is_empty()).then_some(("RECENT_CRASH", summary, details))
    }
}

fn describe(group: &Group<'_>, stuck: &str) -> String {
    let acting: Vec<String> = group.acting.iter().map(|it| it.0.to_string()).collect();
    let (id, state, acting) = (&group.id, group.state(), acting.join(","));
    format!("pg {id} is stuck {stuck}, current state {state}, last acting [{acting}]")
}

fn inactive_groups(groups: &[Group<'_>]) -> Option<Warning> {
    let inactive = groups.iter().filter(|it| !it.is_active());
    let details: Vec<String> = inactive.map(|it| describe(it, "inactive")).collect();
    let summary = format!("Reduced data availability: {} inactive", pgs(details.len()));
    (!details.is_empty()).then_some(("PG_AVAILABILITY", summary, details))
}

fn degraded_groups(groups: &[Group<'_>]) -> Option<Warning> {
    let degraded = groups.iter().filter(|it| it.missing_copies() > 0);
    let details: Vec<String> = degraded.map(|it| describe(it, "undersized")).collect();
    let (missing, all) = degraded_objects(groups);
    let percent = 100.0 * missing as f64 / all as f64;
    let summary = format!(
        "Degraded data redundancy: {missing}/{all} objects degraded ({percent:.3}%), {} degraded",
        pgs(details.len())
    );
    (!details.is_empty()).then_some(("PG_DEGRADED", summary, details))
}
