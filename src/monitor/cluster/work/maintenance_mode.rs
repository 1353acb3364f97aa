//! The hosts in cephadm's maintenance mode (`ceph orch host maintenance enter`).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::facts::{CheckError, Health, OsdId, OsdTree};
use crate::monitor::age;
use crate::monitor::codes::{HOST_IN_MAINTENANCE, OSD_FLAGS, details, leading_number};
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

/// Where the details of `OSD_FLAGS` show `noout`. cephadm sets it on the host, or since Ceph's pull
/// request 73029 on each OSD that it runs there.
struct Noout<'a> {
    hosts: Vec<&'a str>,
    osds: BTreeSet<OsdId>,
    /// If the list is cut, the last OSD in it. Ceph lists the OSDs first, and by their ids.
    cut_after: Option<OsdId>,
}

impl<'a> Noout<'a> {
    fn read(health: &Health, lines: &'a [String]) -> Self {
        let flagged = || lines.iter().filter_map(|it| details::flagged_osd(it));
        let hosts = lines.iter().filter_map(|it| details::host_with_noout(it));
        let counted = (health.checks.get(OSD_FLAGS)).and_then(|it| leading_number(&it.summary));
        let is_cut = lines
            .iter()
            .all(|it| !it.contains(" has flags ") || it.starts_with("osd."))
            && counted > Some(flagged().count() as u64);
        Noout {
            hosts: hosts.collect(),
            osds: flagged()
                .filter_map(|(id, has_noout)| has_noout.then_some(id))
                .collect(),
            cut_after: flagged().map(|(id, _)| id).max().filter(|_| is_cut),
        }
    }

    fn covers(&self, host: &Name, tree: Option<&OsdTree>) -> bool {
        self.hosts.iter().any(|it| is_on_host(it, host))
            || (!self.osds.is_empty() && tree.is_some_and(|it| self.covers_osds_of(host, it)))
    }

    /// A flag on only some OSDs of the host is an administrator's. An OSD that is `out` needs none,
    /// because cephadm may have removed its daemon.
    fn covers_osds_of(&self, host: &Name, tree: &OsdTree) -> bool {
        let is_here = |id: &&OsdId| tree.host_of(**id).is_some_and(|it| is_on_host(it, host));
        let has_flag =
            |id: &OsdId| self.osds.contains(id) || self.cut_after.is_some_and(|last| *id > last);
        let awaited = tree
            .down
            .iter()
            .filter(|(_, it)| !it.out && !it.is_destroyed());
        let needed = tree.serving.keys().chain(awaited.map(|(id, _)| id));
        let all = tree.serving.keys().chain(tree.down.keys());
        all.filter(is_here).any(has_flag) && needed.filter(is_here).all(has_flag)
    }
}

impl MaintenanceMode {
    /// Returns whether this pass needs `ceph health detail`, because only that names the hosts.
    pub(crate) fn needs_details(&self, health: &Health) -> bool {
        health.checks.contains_key(HOST_IN_MAINTENANCE)
            || (health.checks.contains_key(OSD_FLAGS) && self.hosts().next().is_some())
    }

    /// `details` is `None` if `ceph health detail` was not asked or not answered, and `tree` if the
    /// check `osds` is off.
    pub(crate) fn observe(
        &mut self,
        health: &Health,
        details: Option<&BTreeMap<String, Vec<String>>>,
        tree: Option<&Result<OsdTree, CheckError>>,
        now: Timestamp,
    ) {
        if details.is_none() && self.needs_details(health) {
            return;
        }
        let has_tree_failed = tree.is_some_and(Result::is_err);
        let tree = tree.and_then(|it| it.as_ref().ok());
        let lines = |code| {
            details
                .and_then(|it| it.get(code))
                .map_or(&[][..], Vec::as_slice)
        };
        let mut named: Vec<Name> = lines(HOST_IN_MAINTENANCE)
            .iter()
            .filter_map(|it| details::host_in_maintenance(it))
            .map(|it| sanitize_name(it).into())
            .take(MAX_SILENCES)
            .collect();
        let noout = Noout::read(health, lines(OSD_FLAGS));
        let has_flag = |host: &Name| noout.covers(host, tree);
        // Only the tree shows the host of a flagged OSD.
        let may_have_flag = tree.is_none() && !noout.osds.is_empty();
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
        named.retain(|it| has_flag(it) || may_have_flag || needs_no_flag(it));
        for (host, period) in &mut self.0 {
            // A new manager forgets the check (Ceph 18.2), but the flag stays until the exit.
            let is_stopped = (has_flag(host) && tree.is_none_or(|it| has_osd_down(it, host)))
                || (may_have_flag && has_tree_failed);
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
