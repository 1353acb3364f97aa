//! The hosts in cephadm's maintenance mode (`ceph orch host maintenance enter`).

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::facts::{Health, OsdTree};
use crate::monitor::age;
use crate::monitor::codes::{HOST_IN_MAINTENANCE, OSD_FLAGS, details};
use crate::monitor::problems::silence::MAX_SILENCES;
use crate::stored::is_default;
use crate::text::name::Name;
use crate::text::{is_same_machine, sanitize_name, without_device_class};
use crate::timing::{LONG_STANDING, MAINTENANCE_EXIT_GRACE};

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
    /// Since when daemons of the host have run, although the mode lasts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    running_since: Option<Timestamp>,
    /// Set once they have run for [`LONG_STANDING`]. The mode was forgotten, and explains no failure.
    #[serde(default, skip_serializing_if = "is_default")]
    is_left_over: bool,
}

impl Period {
    fn record_daemons(&mut self, do_run: bool, now: Timestamp) {
        self.running_since = do_run.then(|| self.running_since.unwrap_or(now));
        self.is_left_over |= (self.running_since).is_some_and(|it| age(it, now) >= LONG_STANDING);
    }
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
        let mut named: Vec<Name> = lines(HOST_IN_MAINTENANCE)
            .filter_map(|it| details::host_in_maintenance(it))
            .map(|it| sanitize_name(it).into())
            .take(MAX_SILENCES)
            .collect();
        let has_flag = |host: &Name| {
            let mut flagged = lines(OSD_FLAGS).filter_map(|it| details::host_with_noout(it));
            flagged.any(|it| is_on_host(it, host))
        };
        // cephadm sets the flag before the check, and keeps the check of a host that it removes. So
        // without the flag, a host enters the mode only if it is known to have no OSD, and stays in
        // it only until an OSD is up.
        let needs_no_flag = |host: &Name| {
            if self.0.get(host).is_some_and(|it| it.exited.is_none()) {
                tree.is_none_or(|it| !has_osd_up(it, host))
            } else {
                tree.is_some_and(|it| !has_osd_up(it, host) && !has_osd_down(it, host))
            }
        };
        named.retain(|it| has_flag(it) || needs_no_flag(it));
        for (host, period) in &mut self.0 {
            // A new manager forgets the check (Ceph 18.2), but the flag stays until the exit.
            let is_stopped = has_flag(host) && tree.is_none_or(|it| has_osd_down(it, host));
            if !named.contains(host) && !is_stopped {
                period.exited.get_or_insert(now);
            }
            let has_monitor = health.quorum.iter().any(|it| is_on_host(it, host));
            if let Some(tree) = tree {
                period.record_daemons(has_monitor || has_osd_up(tree, host), now);
            }
        }
        self.0.retain(|_, it| {
            it.exited
                .is_none_or(|exit| age(exit, now) < MAINTENANCE_EXIT_GRACE)
        });
        for host in named {
            if self.0.get(&host).is_none_or(|it| it.exited.is_some()) {
                self.0.insert(
                    host,
                    Period {
                        entered: now,
                        exited: None,
                        running_since: None,
                        is_left_over: false,
                    },
                );
            }
        }
    }

    /// Returns the hosts whose daemons the maintenance mode keeps down now.
    pub(crate) fn hosts(&self) -> impl Iterator<Item = &Name> {
        let lasting = (self.0.iter()).filter(|(_, it)| it.exited.is_none() && !it.is_left_over);
        lasting.map(|(host, _)| host)
    }

    /// Takes the name of a node, a CRUSH host or a monitor.
    pub(crate) fn host_of(&self, machine: &str) -> Option<&Name> {
        self.hosts().find(|it| is_on_host(machine, it))
    }

    /// Like [`Self::host_of`], but also finds a host whose mode is left over.
    pub(crate) fn host_to_exit(&self, machine: &str) -> Option<&Name> {
        let lasting = self.0.iter().filter(|(_, it)| it.exited.is_none());
        (lasting.map(|(host, _)| host)).find(|it| is_on_host(machine, it))
    }

    pub(crate) fn covers(&self, machine: &str) -> bool {
        self.host_of(machine).is_some()
    }

    /// A host may be down for `limit` after its entry, and for some minutes after its exit.
    pub(crate) fn downtimes(&self, limit: Duration) -> impl Iterator<Item = Downtime<'_>> {
        self.0.iter().filter_map(move |(host, period)| {
            let (start, length, why) = match period.exited {
                Some(exit) => (exit, MAINTENANCE_EXIT_GRACE, "restart after maintenance"),
                None => (period.entered, limit, "maintenance mode"),
            };
            let time = start..start.checked_add(length).ok()?;
            Some(Downtime { host, time, why })
        })
    }

    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        let periods = self.0.values_mut();
        periods.flat_map(|it| {
            let later = it.exited.iter_mut().chain(&mut it.running_since);
            later.chain([&mut it.entered])
        })
    }
}

fn is_on_host(machine: &str, host: &Name) -> bool {
    is_same_machine(machine, &host.0) || is_same_machine(&without_device_class(machine), &host.0)
}

fn has_osd_up(tree: &OsdTree, host: &Name) -> bool {
    let mut buckets = tree.hosts.iter();
    buckets.any(|(name, bucket)| bucket.up > 0 && is_on_host(name, host))
}

fn has_osd_down(tree: &OsdTree, host: &Name) -> bool {
    let mut buckets = tree.down.values().filter_map(|it| it.host.as_deref());
    buckets.any(|it| is_on_host(it, host))
}
