//! Judges whether clients can reach PetaSAN's iSCSI disks. Ceph does not know this: it stays
//! healthy even if all these disks have stopped.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::config::Hold;
use crate::facts::{Iscsi, IscsiDisk};
use crate::monitor::age;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::iscsi_fault::IscsiFault;
use crate::text::name::Name;
use crate::timing::FORGOTTEN_RETENTION;

/// If no node serves a disk, report that only after this many passes. After 15 s, PetaSAN starts to
/// move the paths of a dead node to other nodes. It needs 6 to 8 s for each path.
const TAKEOVER_PASSES: u32 = 3;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct IscsiState {
    /// Disks that should run. The value is the `CreateIndex` of the disk's key in Consul, which
    /// changes when the disk is stopped and started again.
    pub running: BTreeMap<Name, u64>,
    served: usize,
    /// Set if nodes serve more paths than in the previous pass, which means that they are still
    /// taking over the paths of another node.
    #[serde(skip)]
    is_growing: bool,
    forgotten: BTreeMap<Name, Timestamp>,
    is_fencing_on: bool,
    /// Set if Consul did not answer or is no longer asked, or if PetaSAN stores its disks in an
    /// unknown format.
    pub is_unknown: bool,
    looked: Option<Timestamp>,
}

impl IscsiState {
    /// Returns all stored times, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.forgotten.values_mut().chain(&mut self.looked)
    }

    /// Forgets the disks. If there were any, their clients no longer count as served.
    pub(crate) fn stop_watching(&mut self) {
        *self = IscsiState {
            is_unknown: self.is_unknown || !self.running.is_empty() || !self.forgotten.is_empty(),
            ..IscsiState::default()
        };
    }

    /// Returns what is wrong with the iSCSI disks. `alive` contains the nodes that Consul calls
    /// alive.
    pub(crate) fn evaluate(
        &mut self,
        seen: &Iscsi,
        alive: &BTreeSet<Name>,
        now: Timestamp,
    ) -> BTreeMap<Entity, IscsiFault> {
        let started: BTreeMap<Name, &IscsiDisk> = seen
            .disks
            .iter()
            .filter(|(_, disk)| !disk.is_stopping)
            .map(|(id, disk)| (Name::from(id), disk))
            .collect();
        self.record_forgotten(seen, &started, alive, now);
        let mut problems = BTreeMap::new();
        for (id, disk) in &started {
            if disk.serving_nodes().next().is_none() {
                let last = disk.paths.iter().filter_map(|path| path.node.as_ref());
                let fault = IscsiFault::Unserved(last.map(Name::from).collect());
                problems.insert(Entity::IscsiDisk(id.clone()), fault);
            }
        }
        for id in self.forgotten.keys() {
            problems.insert(Entity::IscsiDisk(id.clone()), IscsiFault::Forgotten);
        }
        let serving: BTreeSet<Name> = started
            .values()
            .flat_map(|disk| disk.serving_nodes())
            .map(Name::from)
            .collect();
        let few: BTreeSet<Name> = started
            .iter()
            .filter(|(_, disk)| has_few_paths(disk, serving.len()))
            .map(|(id, _)| id.clone())
            .collect();
        if !few.is_empty() {
            problems.insert(Entity::IscsiPaths, IscsiFault::FewPaths(few));
        }
        if let Some(is_on) = seen.is_fencing_on {
            self.is_fencing_on = is_on;
        }
        if !self.is_fencing_on && !started.is_empty() {
            problems.insert(Entity::Fencing, IscsiFault::FencingOff);
        }
        let served = started
            .values()
            .map(|disk| disk.serving_nodes().count())
            .sum();
        (self.is_growing, self.served) = (served > self.served, served);
        let running = started
            .into_iter()
            .map(|(id, disk)| (id, disk.created.unwrap_or_default()));
        self.running = running.collect();
        problems
    }

    /// Records disks that PetaSAN has forgotten.
    ///
    /// PetaSAN deletes all its disks from Consul if two management nodes start their iSCSI service
    /// within the same minute. So disks count as forgotten if two nodes have just started, and no
    /// disk has kept its `CreateIndex`. In all other cases, an administrator has stopped the
    /// missing disks.
    fn record_forgotten(
        &mut self,
        seen: &Iscsi,
        started: &BTreeMap<Name, &IscsiDisk>,
        alive: &BTreeSet<Name>,
        now: Timestamp,
    ) {
        let last_look = self.looked.replace(now).unwrap_or(now);
        let index = |id: &Name| seen.disks.get(&id.0).and_then(|disk| disk.created);
        let is_any_kept = self
            .running
            .iter()
            .any(|(id, created)| index(id) == Some(*created));
        let minutes = age(last_look, now).as_secs().div_ceil(60) + 1;
        let young = seen
            .uptimes
            .iter()
            .filter(|(node, uptime)| alive.contains(&Name::from(*node)) && **uptime <= minutes);
        if !is_any_kept && young.count() >= 2 {
            let gone = self
                .running
                .keys()
                .filter(|id| !seen.disks.contains_key(&id.0));
            self.forgotten.extend(gone.map(|id| (id.clone(), now)));
        }
        self.forgotten.retain(|id, since| {
            !started.contains_key(id) && age(*since, now) < FORGOTTEN_RETENTION
        });
    }

    /// Returns how long mails wait before they report a disk that no node serves. While nodes are
    /// still taking over the paths of a dead node, mails wait without a limit, because the paths of
    /// this disk may be next.
    pub(crate) fn hold(&self) -> Hold {
        let passes = if self.is_growing {
            u32::MAX
        } else {
            TAKEOVER_PASSES
        };
        Hold { passes, time: None }
    }
}

impl IscsiDisk {
    fn serving_nodes(&self) -> impl Iterator<Item = &String> {
        self.paths
            .iter()
            .filter(|path| path.is_served)
            .filter_map(|path| path.node.as_ref())
    }
}

/// Returns whether a disk has lost some of its paths, but not all, or has all its paths on one node
/// although several nodes serve disks.
fn has_few_paths(disk: &IscsiDisk, gateways: usize) -> bool {
    let served = disk.serving_nodes().count();
    let nodes: BTreeSet<&String> = disk.serving_nodes().collect();
    served > 0 && (served < disk.paths.len() || (nodes.len() == 1 && served > 1 && gateways > 1))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::facts::IscsiPath;

    fn disk(created: u64, servers: &[Option<&str>]) -> IscsiDisk {
        let path = |node: &Option<&str>| IscsiPath {
            node: Some(node.unwrap_or("node1").to_owned()),
            is_served: node.is_some(),
        };
        IscsiDisk {
            created: Some(created),
            is_stopping: false,
            paths: servers.iter().map(path).collect(),
        }
    }

    fn minute(minute: i64) -> Timestamp {
        Timestamp::from_second(1_800_000_000 + 60 * minute).unwrap()
    }

    fn after_calm(disks: &[(&str, IscsiDisk)], uptimes: &[u64], minutes: i64) -> Vec<String> {
        let alive: BTreeSet<Name> = ["node1", "node2"].map(Name::from).into();
        let mut memory = IscsiState::default();
        let well = Iscsi {
            disks: [("1".to_owned(), disk(10, &[Some("node1"), Some("node2")]))].into(),
            is_fencing_on: Some(true),
            ..Iscsi::default()
        };
        assert!(memory.evaluate(&well, &alive, minute(0)).is_empty());
        let seen = Iscsi {
            disks: disks
                .iter()
                .cloned()
                .map(|(id, disk)| (id.to_owned(), disk))
                .collect(),
            uptimes: (["node1", "node2", "node9"].map(str::to_owned).into_iter())
                .zip(uptimes.iter().copied())
                .collect(),
            is_fencing_on: None,
        };
        let wrong = memory.evaluate(&seen, &alive, minute(minutes));
        wrong.keys().map(ToString::to_string).collect()
    }

    #[test]
    fn disk_that_should_run_is_served_or_reported() {
        let one = |servers: &[Option<&str>]| after_calm(&[("1", disk(10, servers))], &[], 1);
        assert_eq!(one(&[Some("node1"), Some("node2")]), [""; 0]);
        assert_eq!(one(&[None, None]), ["iSCSI disk 1"]);
        assert_eq!(one(&[Some("node1"), None]), ["iSCSI paths"]);
        let stopping = IscsiDisk {
            is_stopping: true,
            ..disk(10, &[None])
        };
        assert_eq!(after_calm(&[("1", stopping)], &[], 1), [""; 0]);
    }

    #[test]
    fn paths_on_one_node_are_reported_where_several_serve() {
        let on_one = disk(10, &[Some("node1"), Some("node1")]);
        let other = disk(20, &[Some("node2")]);
        let both = [("1", on_one.clone()), ("2", other)];
        assert_eq!(after_calm(&both, &[], 1), ["iSCSI paths"]);
        assert_eq!(after_calm(&[("1", on_one)], &[], 1), [""; 0]);
    }

    #[test]
    fn disks_are_forgotten_at_a_start_of_the_cluster_alone() {
        let forgotten = ["iSCSI disk 1"];
        assert_eq!(after_calm(&[], &[0, 1], 45), forgotten);
        // An administrator has already started another disk. The forgotten disk must still be
        // reported.
        let other = [("2", disk(1200, &[Some("node1")]))];
        assert_eq!(after_calm(&other, &[0, 1], 45), forgotten);
        // Both nodes have been running for days, so an administrator must have stopped the disks.
        assert_eq!(after_calm(&[], &[9000, 8000], 1), [""; 0]);
        assert_eq!(after_calm(&[], &[], 1), [""; 0]);
        // Two nodes have just started, but one of them is no longer alive, so it does not count.
        assert_eq!(after_calm(&[], &[9000, 1, 1], 1), [""; 0]);
    }
}
