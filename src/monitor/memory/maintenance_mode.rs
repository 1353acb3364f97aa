//! The hosts in cephadm's maintenance mode (`ceph orch host maintenance enter`).

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::facts::{Health, OsdTree};
use crate::monitor::age;
use crate::monitor::codes::{HOST_IN_MAINTENANCE, OSD_FLAGS, details};
use crate::monitor::problems::entity::Name;
use crate::monitor::problems::silence::MAX_SILENCES;
use crate::monitor::timing::MAINTENANCE_EXIT_GRACE;
use crate::text::{is_same_machine, sanitize_name, without_device_class};

/// The key is the name by which cephadm knows the host, which may include its domain.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct MaintenanceMode(BTreeMap<Name, Period>);

/// The passes that first saw the entry and the exit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Period {
    entered: Timestamp,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    exited: Option<Timestamp>,
}

/// A time in which the daemons of a host are expected to be down.
pub(crate) struct Downtime<'a> {
    pub host: &'a Name,
    pub time: Range<Timestamp>,
    pub why: &'static str,
}

impl MaintenanceMode {
    /// Returns whether this pass needs `ceph health detail`, because only that names the hosts.
    pub(crate) fn needs_details(&self, health: &Health) -> bool {
        health.checks.contains_key(HOST_IN_MAINTENANCE)
            || (health.checks.contains_key(OSD_FLAGS) && self.hosts().next().is_some())
    }

    /// `details` is `None` if `ceph health detail` was not asked or not answered.
    pub(crate) fn observe(
        &mut self,
        health: &Health,
        details: Option<&BTreeMap<String, Vec<String>>>,
        tree: Option<&OsdTree>,
        now: Timestamp,
    ) {
        if details.is_none() && self.needs_details(health) {
            return;
        }
        let lines = |code| details.and_then(|it| it.get(code)).into_iter().flatten();
        let named: Vec<Name> = lines(HOST_IN_MAINTENANCE)
            .filter_map(|it| details::host_in_maintenance(it))
            .map(|it| sanitize_name(it).into())
            .take(MAX_SILENCES)
            .collect();
        // A new manager forgets the health check (Ceph 18.2), but the flag stays until the exit.
        let is_still_stopped = |host: &Name| {
            let mut flagged = lines(OSD_FLAGS).filter_map(|it| details::host_with_noout(it));
            flagged.any(|it| is_on_host(it, host)) && tree.is_none_or(|it| has_no_osd_up(it, host))
        };
        self.0.retain(|host, period| match period.exited {
            Some(exit) => !named.contains(host) && age(exit, now) < MAINTENANCE_EXIT_GRACE,
            None => {
                period.exited = (!named.contains(host) && !is_still_stopped(host)).then_some(now);
                true
            }
        });
        for host in named {
            self.0.entry(host).or_insert(Period {
                entered: now,
                exited: None,
            });
        }
    }

    /// Returns the hosts that are in maintenance mode now.
    pub(crate) fn hosts(&self) -> impl Iterator<Item = &Name> {
        let lasting = self.0.iter().filter(|(_, it)| it.exited.is_none());
        lasting.map(|(host, _)| host)
    }

    /// Takes the name of a node, a CRUSH host or a monitor.
    pub(crate) fn host_of(&self, machine: &str) -> Option<&Name> {
        self.hosts().find(|it| is_on_host(machine, it))
    }

    pub(crate) fn covers(&self, machine: &str) -> bool {
        self.host_of(machine).is_some()
    }

    /// Returns the first `limit` of each maintenance, or after an exit within that limit, the time
    /// that the daemons get to start.
    pub(crate) fn downtimes(&self, limit: Duration) -> impl Iterator<Item = Downtime<'_>> {
        self.0.iter().filter_map(move |(host, period)| {
            let (start, length, why) = match period.exited {
                Some(exit) if age(period.entered, exit) <= limit => {
                    (exit, MAINTENANCE_EXIT_GRACE, "restart after maintenance")
                }
                _ => (period.entered, limit, "maintenance mode"),
            };
            let time = start..start.checked_add(length).ok()?;
            Some(Downtime { host, time, why })
        })
    }

    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        let periods = self.0.values_mut();
        periods.flat_map(|it| [&mut it.entered].into_iter().chain(&mut it.exited))
    }
}

fn is_on_host(machine: &str, host: &Name) -> bool {
    is_same_machine(machine, &host.0) || is_same_machine(&without_device_class(machine), &host.0)
}

/// Returns `false` for a host that the CRUSH map lacks.
fn has_no_osd_up(tree: &OsdTree, host: &Name) -> bool {
    let buckets = tree.hosts.iter().filter(|(it, _)| is_on_host(it, host));
    buckets.map(|(_, it)| it.up).max() == Some(0)
}
