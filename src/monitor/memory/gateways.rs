//! Remembers which gateways the cluster had, because Ceph forgets one a minute after it stops.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::facts::{Gateway, GatewayKind};
use crate::monitor::effect::Effect;
use crate::monitor::harm::Urgency;
use crate::monitor::problems::finding::Finding;
use crate::stored::is_default;

/// Administrators write this name into `checks.health.ignore` if they want no alerts about
/// gateways.
pub(crate) const GATEWAYS: &str = "GATEWAYS";

/// Further gateways are expected once this many passes have seen them. While one is moved to
/// another host, the old and the new daemon are both listed.
const SURPLUS_PASSES: u32 = 5;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GatewayService {
    expected: BTreeSet<Gateway>,
    running: BTreeSet<Gateway>,
    #[serde(skip_serializing_if = "is_default")]
    surplus_passes: u32,
    /// When each missing gateway was first missed. Earlier releases do not record it.
    #[serde(skip_serializing_if = "is_default")]
    missed: Vec<(Gateway, Timestamp)>,
}

impl GatewayService {
    fn observe(&mut self, running: BTreeSet<Gateway>, now: Timestamp) {
        let gone = self
            .running
            .difference(&running)
            .map(|it| (it.clone(), now));
        self.missed.extend(gone);
        let has_surplus = running.len() > self.expected.len();
        self.surplus_passes = if has_surplus {
            self.surplus_passes.saturating_add(1)
        } else {
            0
        };
        self.running = running;
        if self.expected.is_empty()
            || self.running.len() == self.expected.len()
            || self.surplus_passes >= SURPLUS_PASSES
        {
            self.expect_only_the_running();
        }
        self.missed
            .retain(|(it, _)| self.expected.contains(it) && !self.running.contains(it));
    }

    pub(crate) fn missing_since(&self, gateway: &Gateway) -> Option<Timestamp> {
        let mut missed = self.missed.iter();
        missed.find_map(|(it, since)| (it == gateway).then_some(*since))
    }

    /// Returns all stored times, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.missed.iter_mut().map(|(_, since)| since)
    }

    pub(crate) fn expect_only_the_running(&mut self) {
        self.expected.clone_from(&self.running);
        self.surplus_passes = 0;
    }

    /// Returns how many gateways run, and how many are expected.
    pub(crate) fn counts(&self) -> (usize, usize) {
        (self.running.len(), self.expected.len())
    }

    /// Returns whether clients need gateways of this kind, and none is left.
    pub(crate) fn is_lost(&self, kind: GatewayKind) -> bool {
        kind.serves_clients() && self.running.is_empty()
    }

    pub(crate) fn expected(&self) -> impl Iterator<Item = &Gateway> {
        self.expected.iter()
    }

    pub(crate) fn missing(&self) -> impl Iterator<Item = &Gateway> {
        self.expected.difference(&self.running)
    }

    pub(crate) fn finding(&self, kind: GatewayKind) -> Option<Finding> {
        let (running, expected) = self.counts();
        let urgency = match running {
            _ if running >= expected => return None,
            _ if self.is_lost(kind) => Urgency::Now,
            0 => Urgency::Today,
            _ => Urgency::No,
        };
        let summary = format!("{running} of {expected} {} daemons run", kind.as_str());
        Some(Finding {
            urgency: Some(urgency),
            ..Finding::error(summary, Effect::Daemon)
        })
    }
}

/// Updates what is `known` from the service map of this pass.
pub(crate) fn observe(
    known: &mut BTreeMap<GatewayKind, GatewayService>,
    mut running: BTreeMap<GatewayKind, BTreeSet<Gateway>>,
    now: Timestamp,
) {
    for kind in GatewayKind::ALL {
        let gateways = running.remove(&kind).unwrap_or_default();
        known.entry(kind).or_default().observe(gateways, now);
    }
    known.retain(|_, service| !service.expected.is_empty());
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Plays one pass for each list of hosts, and returns the urgency after the last one.
    fn urgency_after(passes: &[&str]) -> Option<Urgency> {
        let mut service = GatewayService::default();
        for hosts in passes {
            let gateways = hosts.split_whitespace().map(|host| Gateway {
                host: Some(host.to_owned()),
                id: None,
            });
            service.observe(gateways.collect(), Timestamp::UNIX_EPOCH);
        }
        service.finding(GatewayKind::Rgw)?.urgency
    }

    #[test]
    fn only_a_lasting_number_of_gateways_is_expected() {
        assert_eq!(urgency_after(&["a", ""]), Some(Urgency::Now));
        assert_eq!(urgency_after(&["a b", "a"]), Some(Urgency::No));
        assert_eq!(urgency_after(&["a b", "a", "a c"]), None, "b has moved");
        assert_eq!(urgency_after(&["a", "a b", "a b", "b"]), None);
        let grown = ["a", "a b", "a b", "a b", "a b", "a b", "b"];
        assert_eq!(urgency_after(&grown), Some(Urgency::No));
    }
}
