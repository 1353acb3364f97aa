//! Remembers which gateways the cluster had, because Ceph forgets one a minute after it stops.

mod absences;
pub(crate) mod names;
mod zones;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::facts::{Gateway, GatewayKind};
use crate::monitor::age;
use crate::monitor::harm::Urgency;
use crate::monitor::problems::finding::Finding;
use crate::monitor::problems::gateway_count::GatewayCount;
use crate::stored::is_default;
use crate::timing::{FLAP_WINDOW, REBOOT};

use self::absences::{Absences, Missed};
pub(crate) use self::zones::Zone;

/// Administrators write this name into `checks.health.ignore` if they want no alerts about
/// gateways.
pub(crate) const GATEWAYS: &str = "GATEWAYS";

/// Further gateways are expected once this many passes have seen them. While one is moved to
/// another host, the old and the new daemon are both listed.
const SURPLUS_PASSES: u32 = 5;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GatewayService {
    expected: BTreeSet<Gateway>,
    running: BTreeSet<Gateway>,
    surplus_passes: u32,
    /// When each missing gateway was first missed.
    missed: Vec<(Gateway, Timestamp)>,
    /// The first pass within [`FLAP_WINDOW`] that found no gateway left, at all or in a zone.
    first_loss: Option<Timestamp>,
    /// The next pass stops expecting these, unless they run again.
    forgotten: BTreeSet<Gateway>,
    absences: Absences,
}

impl GatewayService {
    /// Returns the hosts of the gateways that Ceph lists.
    pub(crate) fn hosts(&self) -> impl Iterator<Item = &str> {
        self.running.iter().filter_map(|it| it.host.as_deref())
    }

    fn observe(&mut self, running: BTreeSet<Gateway>, now: Timestamp) {
        let running = self.match_zones(running);
        let gone = self
            .running
            .difference(&running)
            .map(|it| (it.clone(), now));
        self.missed.extend(gone);
        self.running = running;
        self.replace_those_without_zone();
        let zones = zones::group(&self.expected, &self.running);
        // The gateway of a new zone may be a trial, too.
        let has_surplus =
            |it: &Zone<'_>| !self.expected.is_empty() && it.running.len() > it.expected;
        let passes = if zones.iter().any(has_surplus) {
            self.surplus_passes.saturating_add(1)
        } else {
            0
        };
        let expected = zones.iter().flat_map(|zone| {
            let is_settled =
                zone.lacking() == 0 && (!has_surplus(zone) || passes >= SURPLUS_PASSES);
            let source = if is_settled {
                &self.running
            } else {
                &self.expected
            };
            source.iter().filter(|it| it.zone_id() == zone.id)
        });
        self.expected = expected.cloned().collect();
        self.surplus_passes = passes % SURPLUS_PASSES;
        self.missed
            .retain(|(it, _)| self.expected.contains(it) && !self.running.contains(it));
    }

    /// Gives a known daemon the zone that it reports now, if it had none or the zone was renamed.
    /// Returns `running`, in which a daemon that reports no zone keeps its known one.
    fn match_zones(&mut self, running: BTreeSet<Gateway>) -> BTreeSet<Gateway> {
        let is_same = |one: &Gateway, other: &Gateway| {
            let zones = one.zone_id().zip(other.zone_id());
            (&one.host, &one.id) == (&other.host, &other.id) && zones.is_none_or(|(a, b)| a == b)
        };
        let as_in = |others: &BTreeSet<Gateway>, gateway: Gateway| {
            let mut same = others.iter().filter(|it| it.zone.is_some());
            same.find(|it| is_same(it, &gateway))
                .cloned()
                .unwrap_or(gateway)
        };
        let with_zone = |it: Gateway| match it.zone {
            Some(_) => it,
            None => as_in(&self.expected, it),
        };
        let completed: BTreeSet<Gateway> = running.into_iter().map(with_zone).collect();
        for known in [&mut self.expected, &mut self.running] {
            let before = std::mem::take(known).into_iter();
            *known = before.map(|it| as_in(&completed, it)).collect();
        }
        completed
    }

    /// A missing gateway whose zone is not known may have moved to any zone that has one more.
    fn replace_those_without_zone(&mut self) {
        let zones = zones::group(&self.expected, &self.running);
        let (unknown, known): (Vec<_>, Vec<_>) = zones.iter().partition(|it| it.id.is_none());
        let gone = unknown
            .iter()
            .flat_map(|it| it.missing.iter().take(it.lacking()));
        let further = known.iter().flat_map(|zone| {
            let new = zone.running.iter().filter(|it| !self.expected.contains(it));
            new.take(zone.running.len().saturating_sub(zone.expected))
        });
        let pairs = gone
            .zip(further)
            .map(|(old, new)| ((*old).clone(), (*new).clone()));
        let moved: Vec<(Gateway, Gateway)> = pairs.collect();
        for (old, new) in moved {
            self.expected.remove(&old);
            self.expected.insert(new);
        }
    }

    /// Returns what a pass would know that found these gateways, but without usable times.
    pub(crate) fn with_running(mut self, running: BTreeSet<Gateway>) -> Self {
        self.drop_forgotten(&running);
        self.observe(running, Timestamp::UNIX_EPOCH);
        self
    }

    pub(crate) fn zones(&self) -> Vec<Zone<'_>> {
        zones::group(&self.expected, &self.running)
    }

    /// Returns the zones that have no gateway left, the latest loss first. Returns none if the
    /// cluster has only one.
    pub(crate) fn lost_zones(&self) -> Vec<Zone<'_>> {
        let mut lost = self.zones();
        lost.retain(|it| it.name.is_some() && it.running.is_empty());
        lost.sort_by_key(|zone| {
            let times = zone.missing.iter().map(|it| self.missing_since(it));
            Reverse(times.max())
        });
        lost
    }

    pub(crate) fn missing_since(&self, gateway: &Gateway) -> Option<Timestamp> {
        let mut missed = self.missed.iter();
        missed.find_map(|(it, since)| (it == gateway).then_some(*since))
    }

    /// Returns all stored times, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        let missed = self.missed.iter_mut().map(|(_, since)| since);
        missed
            .chain(&mut self.first_loss)
            .chain(self.absences.times_mut())
    }

    /// Returns whether the last gateway has only just gone, and has not done so lately.
    pub(crate) fn may_be_restarting(&self, now: Timestamp) -> bool {
        self.first_loss == Some(now)
    }

    /// Returns whether the gateways that went last are on silenced hosts, and others stand in for them.
    pub(crate) fn is_latest_loss_planned(&self, is_silenced: impl Fn(&str) -> bool) -> bool {
        let latest = self.missing().map(|it| self.missing_since(it)).max();
        self.zones().iter().all(|zone| {
            let mut last =
                (zone.missing.iter()).filter(|it| Some(self.missing_since(it)) == latest);
            last.all(|it| !zone.running.is_empty() && it.host.as_deref().is_some_and(&is_silenced))
        })
    }

    /// Returns whether a gateway has stayed away that no mail has announced.
    /// `announcement` changes whenever the problem of these gateways is announced.
    pub(crate) fn follow_absences(
        &mut self,
        is_host_suppressed: impl Fn(&str) -> bool,
        announcement: u64,
        now: Timestamp,
    ) -> bool {
        let mut missed = Vec::new();
        for mut zone in self.zones() {
            // A gateway that was deployed anew has another name, and most likely the same host.
            let is_replaced = |old: &Gateway| {
                let mut running = zone.running.iter();
                running.any(|new| new.host == old.host && !self.expected.contains(*new))
            };
            let lacking = zone.lacking();
            zone.missing
                .sort_by_key(|old| (is_replaced(old), self.missing_since(old)));
            missed.extend(zone.missing.iter().take(lacking).map(|gateway| Missed {
                name: gateway.full_name(),
                since: self.missing_since(gateway),
                // The loss of a zone is mailed at once, and would be mailed again after a wait.
                hold: if zone.running.is_empty() {
                    Duration::ZERO
                } else {
                    REBOOT
                },
                is_expected_down: self.may_be_restarting(now)
                    || (!zone.running.is_empty()
                        && gateway.host.as_deref().is_some_and(&is_host_suppressed)),
            }));
        }
        self.absences.observe(&missed, announcement, now)
    }

    /// Notes that a gateway was removed on purpose. That says nothing of a failure after `time`.
    pub(crate) fn forget(&mut self, gateway: &Gateway, time: Timestamp) {
        let is_missing = self.missing().any(|it| it == gateway);
        if is_missing && self.missing_since(gateway).is_none_or(|it| it <= time) {
            self.forgotten.insert(gateway.clone());
        }
    }

    /// Returns whether a gateway is no longer expected.
    fn drop_forgotten(&mut self, running: &BTreeSet<Gateway>) -> bool {
        let gone = &std::mem::take(&mut self.forgotten) - running;
        self.expected = &self.expected - &gone;
        // Otherwise the gateway that has replaced one of them would stand in for a dead one.
        for gateway in &gone {
            let mut further = running.difference(&self.expected);
            let successor = further.find(|it| it.zone_id() == gateway.zone_id());
            self.expected.extend(successor.cloned());
        }
        !gone.is_empty()
    }

    /// Forgets the gateways on the hosts of these. A restart may have changed their ids.
    pub(crate) fn stop_expecting(&mut self, gateways: &BTreeSet<Gateway>) {
        self.expected
            .retain(|known| gateways.iter().all(|it| it.host != known.host));
    }

    /// Returns how many of the expected gateways run, and how many are expected. A further gateway
    /// in one zone does not make up for a missing one in another.
    pub(crate) fn counts(&self) -> (usize, usize) {
        let lacking: usize = self.zones().iter().map(Zone::lacking).sum();
        (self.expected.len() - lacking, self.expected.len())
    }

    /// Returns whether clients need gateways of this kind, and none is left, at all or in a zone.
    pub(crate) fn is_lost(&self, kind: GatewayKind) -> bool {
        kind.serves_clients() && (self.running.is_empty() || !self.lost_zones().is_empty())
    }

    /// Returns whether no gateway is left in the zone of cephadm's service with this id. cephadm
    /// begins the id of each gateway with it.
    pub(crate) fn has_lost_service(&self, service_id: &str) -> bool {
        let prefix = format!("{service_id}.");
        let lost = self.zones().into_iter().filter(|it| it.running.is_empty());
        let mut ids = lost.flat_map(|it| it.missing).flat_map(|it| &it.id);
        ids.any(|it| it.starts_with(&prefix))
    }

    pub(crate) fn expected(&self) -> impl Iterator<Item = &Gateway> {
        self.expected.iter()
    }

    pub(crate) fn missing(&self) -> impl Iterator<Item = &Gateway> {
        self.zones().into_iter().flat_map(|it| it.missing)
    }

    pub(crate) fn finding(&self, kind: GatewayKind) -> Option<Finding> {
        let (running, expected) = self.counts();
        let urgency = match running {
            _ if running >= expected => return None,
            _ if self.is_lost(kind) => Urgency::Now,
            0 => Urgency::Today,
            _ => Urgency::No,
        };
        let count = GatewayCount::InServiceMap {
            kind,
            running: running as u64,
            expected: expected as u64,
        };
        Some(Finding::of_gateways(count, urgency))
    }
}

/// Updates what is `known` from the service map of this pass. Returns the kinds of which a gateway
/// has been forgotten.
pub(crate) fn observe(
    known: &mut BTreeMap<GatewayKind, GatewayService>,
    mut running: BTreeMap<GatewayKind, BTreeSet<Gateway>>,
    now: Timestamp,
) -> BTreeSet<GatewayKind> {
    let mut forgotten = BTreeSet::new();
    for kind in GatewayKind::in_service_map() {
        let gateways = running.remove(&kind).unwrap_or_default();
        let service = known.entry(kind).or_default();
        forgotten.extend(service.drop_forgotten(&gateways).then_some(kind));
        service.observe(gateways, now);
        let recent = service.first_loss.filter(|it| age(*it, now) <= FLAP_WINDOW);
        service.first_loss = recent.or(service.is_lost(kind).then_some(now));
    }
    known.retain(|_, service| !service.expected.is_empty());
    forgotten
}

#[cfg(test)]
mod tests {
    use super::*;

    use crate::facts::GatewayZone;

    /// Reads `host`, or `host@zone`. The first letter of a zone is its id.
    fn gateway(text: &str) -> Gateway {
        let mut parts = text.split('@');
        Gateway {
            host: parts.next().map(str::to_owned),
            id: None,
            zone: parts.next().map(|name| GatewayZone {
                id: name.chars().take(1).collect(),
                name: name.to_owned(),
                realm: None,
            }),
        }
    }

    /// Plays one pass for each list of gateways, and returns the urgency after the last one.
    fn urgency_after(passes: &[&str]) -> Option<Urgency> {
        let mut service = GatewayService::default();
        for hosts in passes {
            let gateways = hosts.split_whitespace().map(gateway);
            service.observe(gateways.collect(), Timestamp::UNIX_EPOCH);
        }
        service.finding(GatewayKind::Rgw)?.urgency
    }

    #[test]
    fn no_gateway_stands_in_for_one_of_another_zone() {
        let (now, later) = (Some(Urgency::Now), Some(Urgency::No));
        for (passes, urgency) in [
            (&["a@east b@west", "a@east"][..], now),
            (&["a@east b@west", "a@east c@east"], now),
            (&["a@east b@west", "a@east b@east"], now),
            (&["a@east b@west", "a@east c"], now),
            (&["a@east b@east c@west", "a@east c@west"], later),
            (&["a@east b@west", "a@east", "a@east c@west"], None),
            (
                &["a@east b@west", "a@east b@west c@west", "a@east c@west"],
                None,
            ),
            (&["a@east b@west", "a@east b@wild"], None),
            (&["a@east b@west", "a@east b"], None),
        ] {
            assert_eq!(urgency_after(passes), urgency, "{passes:?}");
        }
    }

    #[test]
    fn state_without_zones_learns_them() {
        for (passes, urgency) in [
            (&["a b", "a@east b@west"][..], None),
            (&["a b", "a@east b@west", "a@east"], Some(Urgency::Now)),
            (&["a b c", "a@east b@west"], Some(Urgency::No)),
            (&["a b c", "a@east b@west", "a@east b@west c@north"], None),
            (
                &["a b c", "a@east", "a@east d@east", "a@east d@east e@west"],
                None,
            ),
        ] {
            assert_eq!(urgency_after(passes), urgency, "{passes:?}");
        }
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
