//! A model of PetaSAN's own notification service. It remembers in memory what it reported, takes a
//! failed call for a healthy cluster, has one limit for the storage without a margin, never sends
//! an all-clear, and sends one mail per alert and recipient.

use std::collections::BTreeSet;

use petanotify::facts::{Membership, OsdId, OsdTree, Presence, Usage};
use petanotify::monitor::evaluation::Observations;

use super::world::View;

const THRESHOLD_PERCENT: f64 = 60.0;

/// The service on the current leader.
#[derive(Default)]
pub(crate) struct OldService {
    over: bool,
    nodes: BTreeSet<String>,
    osds: BTreeSet<OsdId>,
    /// The number of alerts that wait for the mail server.
    queue: usize,
}

impl OldService {
    /// Loses memory and queue, as after a reboot or on a new leader.
    pub(crate) fn forget(&mut self) {
        *self = OldService::default();
    }

    /// Runs for a minute, and returns the number of alerts sent.
    pub(crate) fn pass(&mut self, view: &View, mail: bool) -> usize {
        // The service runs only on the node that holds a lock in Consul.
        if !view.leader {
            self.forget();
            return 0;
        }
        let Observations {
            capacity,
            nodes,
            osds,
            ..
        } = &view.observed;
        self.capacity(capacity.as_ref().unwrap().as_ref().ok());
        self.nodes(nodes.as_ref().unwrap().as_ref().ok());
        self.osds(osds.as_ref().unwrap().as_ref().ok());
        if mail {
            std::mem::take(&mut self.queue)
        } else {
            0
        }
    }

    fn capacity(&mut self, usage: Option<&Usage>) {
        let Some(usage) = usage else { return };
        let percent = match usage.total_bytes {
            0 => 0.0,
            total => usage.used_bytes as f64 * 100.0 / total as f64,
        };
        let over = percent > THRESHOLD_PERCENT;
        self.queue += usize::from(over && !self.over);
        self.over = over;
    }

    fn nodes(&mut self, membership: Option<&Membership>) {
        let down: BTreeSet<String> = membership
            .map(|m| m.nodes.iter())
            .into_iter()
            .flatten()
            .filter(|(_, presence)| matches!(presence, Presence::Down(_)))
            .map(|(name, _)| name.clone())
            .collect();
        self.queue += usize::from(!down.is_subset(&self.nodes));
        self.nodes = down;
    }

    fn osds(&mut self, tree: Option<&OsdTree>) {
        let down: BTreeSet<OsdId> = tree
            .map(|tree| tree.down.iter())
            .into_iter()
            .flatten()
            .filter(|(_, osd)| !osd.stray)
            .map(|(id, _)| *id)
            .collect();
        self.queue += usize::from(!down.is_subset(&self.osds));
        self.osds = down;
    }
}
