//! Remembers which hosts this node can reach on the ports of their OSDs.
//!
//! A firewall makes a working OSD as silent as a dead one. So a silent port counts only on a host
//! that has greeted before. To learn which hosts do, an hourly round greets one OSD of each host.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::facts::{Greetings, OsdId, OsdTree};
use crate::stored::is_default;
use crate::timing::{GREETING_ROUND, GREETING_ROUND_RETRY, PASS_JITTER, REPORTS_LATE};

/// One round is too few: just after all OSDs have died, the cluster still looks healthy.
const MISSED_ROUNDS_TO_FORGET: u8 = 2;

/// Stands for the host of the OSDs that are below none in the CRUSH map.
const NO_HOST: &str = "";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct OsdPorts {
    /// The hosts that have greeted, each with the number of rounds that it has missed since. A node
    /// that takes the lead inherits them, because a follower asks Ceph nothing. So a firewall
    /// that stops only the new leader counts as a new one.
    #[serde(skip_serializing_if = "is_default")]
    reachable_hosts: BTreeMap<String, u8>,
    next_round_in: Duration,
    /// For how long each OSD has been silent whenever it was tried. Empty while counters move.
    #[serde(skip_serializing_if = "is_default")]
    silent_for: BTreeMap<OsdId, Duration>,
}

fn host_of(tree: &OsdTree, osd: OsdId) -> &str {
    tree.host_of(osd).unwrap_or(NO_HOST)
}

pub(crate) fn one_of_each_host(
    tree: &OsdTree,
    osds: impl Iterator<Item = OsdId>,
) -> BTreeSet<OsdId> {
    let by_host: BTreeMap<&str, OsdId> = osds.map(|osd| (host_of(tree, osd), osd)).collect();
    by_host.into_values().collect()
}

impl OsdPorts {
    pub(super) fn after(&self, elapsed: Duration) -> OsdPorts {
        let mut ports = self.clone();
        ports.next_round_in = self.next_round_in.saturating_sub(elapsed);
        for time in ports.silent_for.values_mut() {
            *time = time.saturating_add(elapsed);
        }
        ports
    }

    pub(super) fn is_round_due(&self) -> bool {
        self.next_round_in <= PASS_JITTER
    }

    pub(super) fn reaches_host_of(&self, osd: OsdId, tree: &OsdTree) -> bool {
        self.reachable_hosts.contains_key(host_of(tree, osd))
    }

    pub(super) fn is_silent(&self, osd: OsdId) -> bool {
        self.silent_for.contains_key(&osd)
    }

    /// Returns whether an earlier pass has found the OSD silent, too. Passes that follow each other
    /// within seconds count as one.
    pub(super) fn stays_silent(&self, osd: OsdId) -> bool {
        self.silent_for.get(&osd) >= Some(&REPORTS_LATE)
    }

    pub(crate) fn count_silent(&self) -> usize {
        self.silent_for.len()
    }

    /// Learns which hosts can be reached. `round` is empty unless this pass has made a round.
    pub(super) fn record_hosts(
        &mut self,
        greetings: &Greetings,
        round: &BTreeSet<OsdId>,
        tree: &OsdTree,
    ) {
        if round.iter().any(|osd| greetings.contains_key(osd)) {
            self.next_round_in = GREETING_ROUND;
        } else if !round.is_empty() {
            self.next_round_in = GREETING_ROUND_RETRY;
        }
        for (osd, &has_greeted) in greetings {
            let host = host_of(tree, *osd);
            if has_greeted {
                self.reachable_hosts.insert(host.to_owned(), 0);
            } else if round.contains(osd)
                && let Some(missed) = self.reachable_hosts.get_mut(host)
            {
                *missed = missed.saturating_add(1);
            }
        }
        self.reachable_hosts.retain(|host, missed| {
            *missed < MISSED_ROUNDS_TO_FORGET && (host == NO_HOST || tree.hosts.contains_key(host))
        });
    }

    /// Records which of the `watched` OSDs are silent, and forgets the silence of all others. An
    /// OSD that could not be tried stays as it was.
    pub(super) fn record_silence(&mut self, watched: &[OsdId], greetings: &Greetings) {
        let silence = |osd: &OsdId| match (greetings.get(osd), self.silent_for.get(osd)) {
            (Some(true), _) | (None, None) => None,
            (_, earlier) => Some((*osd, earlier.copied().unwrap_or_default())),
        };
        self.silent_for = watched.iter().filter_map(silence).collect();
    }
}
