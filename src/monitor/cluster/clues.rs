//! What an incident has shown, and Ceph's present answer may no longer show. Each clue stays until
//! a pass sees that the trouble which it explains is over.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::crush::room::Shortage;
use crate::facts::{Evidence, Health, OsdId, OsdTree};
use crate::monitor::codes::SCRUB_CODES;
use crate::monitor::diagnosis::latency::host_of;
use crate::monitor::diagnosis::margins::PoolList;
use crate::monitor::diagnosis::pg_states;
use crate::monitor::diagnosis::pg_states::{STUCK, UNKNOWN};
use crate::monitor::diagnosis::symptoms::{CommonSuspect, Symptom, common_suspect};
use crate::stored::is_default;
use crate::text::name::Name;

/// The state keeps at most this many entries of each list. No mail names more.
const MAX_ENTRIES: usize = 100;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Clues {
    pub stranded: Stranded,
    /// The monitors whose machines were silenced when all monitors stopped answering.
    pub silenced_monitors: BTreeSet<Name>,
    pub read_errors: BTreeSet<ReadError>,
    pub(crate) suspect: Option<CommonSuspect>,
    /// Set if several symptoms name OSDs, but have no OSD or host in common.
    pub(crate) are_symptoms_scattered: bool,
    /// Set once the suspect has had some OSDs down and others up. A host that loses all at once may be off.
    pub(crate) has_suspect_faltered: bool,
    pub(crate) lack_of_room: Option<LackOfRoom>,
}

/// Missing copies that will not fit. Ceph forgets how much an OSD held when it is marked out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LackOfRoom {
    pub shortage: Shortage,
    osds_up: usize,
    /// With less data than this, enough may have been deleted.
    least_bytes: Option<u64>,
}

/// Data that no OSD serves. A manager that restarts forgets the state of such placement groups, and
/// the maps forget an OSD that is purged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Stranded {
    /// The groups without a usable copy, when a pass last saw any.
    pub groups: u64,
    pub pools: PoolList,
    /// The OSDs that have left the cluster before their copies were restored, each with its machine.
    pub removed: Vec<(OsdId, Option<Name>)>,
}

/// A copy that a scrub could not read.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ReadError {
    pub osd: OsdId,
    pub host: Option<Name>,
    pub group: String,
}

impl Stranded {
    /// Adds the OSDs that are `gone` since the last pass, or forgets everything if all groups serve.
    pub(crate) fn observe(
        &mut self,
        health: Option<&Health>,
        gone: impl Iterator<Item = (OsdId, Option<Name>)>,
    ) {
        let is_idle = |it: &Health| pg_states::any(it, &[&[&STUCK[..], &UNKNOWN].concat()]);
        if health.is_some_and(|it| !it.is_stale && !is_idle(it)) {
            *self = Stranded::default();
            return;
        }
        let mut removed = BTreeMap::from_iter(std::mem::take(&mut self.removed));
        removed.extend(gone);
        self.removed = removed.into_iter().take(MAX_ENTRIES).collect();
    }

    /// Returns whether data was stranded while OSDs were removed. No start can bring those back.
    pub(crate) fn waits_for_removed_osds(&self) -> bool {
        self.groups > 0 && !self.removed.is_empty()
    }
}

impl Clues {
    /// A host stays the suspect while its OSDs are down: stopping them ends the symptoms, but mends
    /// no network.
    pub(crate) fn observe_symptoms(&mut self, symptoms: &[Symptom], tree: &OsdTree) {
        let found = common_suspect(symptoms, tree);
        let has_osds_down = |host: &Name| {
            tree.down
                .values()
                .any(|it| it.host.as_ref() == Some(&host.0))
        };
        let are_osds_up = |host: &Name| tree.hosts.get(&host.0).is_some_and(|it| it.up > 0);
        let earlier = self.suspect.take().filter(|it| {
            it.is_network_of_host()
                && self.has_suspect_faltered
                && has_osds_down(&it.host)
                && (!symptoms.is_empty() || !are_osds_up(&it.host))
        });
        self.are_symptoms_scattered = symptoms.len() > 1 && found.is_none() && earlier.is_none();
        // Ceph goes on showing the symptoms of what has died, and that has an alert of its own.
        self.suspect = found
            .filter(|it| {
                it.osd
                    .map_or(are_osds_up(&it.host), |id| tree.up.contains(&id))
            })
            .or(earlier);
        self.has_suspect_faltered = self
            .suspect
            .as_ref()
            .is_some_and(|it| self.has_suspect_faltered || has_osds_down(&it.host));
    }

    /// Keeps a shortage until the copies are restored, OSDs are added, or data is deleted.
    pub(crate) fn observe_shortage(&mut self, health: &Health, found: Option<&Shortage>) {
        if health.is_stale {
            return;
        }
        let earlier = self.lack_of_room.take().filter(|it| {
            health.awaited_osds == 0
                && pg_states::has_missing_copies(health)
                && health.osds_up <= it.osds_up
                && health.data_bytes >= it.least_bytes
        });
        let least_bytes = health.data_bytes.map(|it| it - it / 100);
        self.lack_of_room = found
            .map(|it| LackOfRoom {
                shortage: it.clone(),
                osds_up: health.osds_up,
                least_bytes,
            })
            .or(earlier);
    }

    /// Keeps read errors until the scrub errors end, because Ceph 14 and 16 keep only 50 lines of
    /// their log.
    pub(crate) fn observe_scrubs(&mut self, health: &Health, evidence: &Evidence) {
        let has_errors = SCRUB_CODES.iter().any(|it| health.checks.contains_key(*it));
        if !has_errors && !health.is_stale {
            self.read_errors.clear();
            return;
        }
        let room = MAX_ENTRIES.saturating_sub(self.read_errors.len());
        for (group, osd) in evidence.read_errors.iter().take(room) {
            let known = self.read_errors.iter().find(|it| it.osd == *osd);
            let host = evidence.crush_map.as_ref().and_then(|it| host_of(it, *osd));
            let host = known.map_or(host, |it| it.host.clone());
            let (osd, group) = (*osd, group.clone());
            self.read_errors.insert(ReadError { osd, host, group });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shortage_outlasts_the_figures_of_the_dead_osd_until_there_is_more_room() {
        let shortage = r#"{"root": "default", "percent": 120, "safe_percent": 45}"#;
        let shortage: Shortage = serde_json::from_str(shortage).unwrap();
        let health = |state: &str, osds_up, bytes| Health {
            pg_states: [(state.to_owned(), 8)].into(),
            osds_up,
            data_bytes: Some(bytes),
            ..Health::default()
        };
        let degraded = "active+undersized+degraded";
        for (later, is_kept) in [
            (health(degraded, 5, 1000), true),
            (health(degraded, 6, 1000), false),
            (health(degraded, 5, 900), false),
            (health("active+clean", 5, 1000), false),
        ] {
            let mut clues = Clues::default();
            clues.observe_shortage(&health(degraded, 5, 1000), Some(&shortage));
            clues.observe_shortage(&later, None);
            assert_eq!(clues.lack_of_room.is_some(), is_kept, "{later:?}");
        }
    }
}
