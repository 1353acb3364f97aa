//! The harms that administrators have acknowledged. Each stays so until it ends or shrinks.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::spells::Spells;
use crate::monitor::harm::{HarmKind, Harms, Objects};
use crate::monitor::{Topic, age};
use crate::stored::is_default;
use crate::timing::{FOLLOW_UP_HOLD, LONG_REST, PASS_JITTER, PROVISIONAL_ACK, REST};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct AcknowledgedHarms(Vec<Entry>);

#[serde_with::apply(_ => #[serde(default, skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Entry {
    #[serde_with(skip_apply)]
    kind: HarmKind,
    #[serde_with(skip_apply)]
    objects: Objects,
    easing: Option<Easing>,
    /// Set if the last pass that saw this kind of harm found it on further objects, or larger.
    has_spread: bool,
    /// When the same objects were last harmed more than was acknowledged. Counts wobble, so the
    /// acknowledgement holds again only `FOLLOW_UP_HOLD` later, or after a repair.
    outgrown: Option<Timestamp>,
    /// Since when no pass could see this kind of harm.
    unseen_since: Option<Timestamp>,
    /// Set if the harm had paused at the acknowledgement, whose author may have thought it cured.
    is_provisional: bool,
}

/// The harm has ended or shrunk, but not yet for [long enough](Entry::rest).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Easing {
    since: Timestamp,
    left: Option<Objects>,
}

impl Entry {
    /// Counts wobble, so a harm that keeps its objects and over half its extent has not shrunk yet.
    fn rest(&self, left: Option<&Objects>) -> Duration {
        match left {
            Some(it) if it.has_most_of(&self.objects) => LONG_REST,
            _ => REST,
        }
    }

    fn current_rest(&self) -> Duration {
        self.rest(self.easing.as_ref().and_then(|it| it.left.as_ref()))
    }

    /// Returns whether any object is left.
    fn end_rest(&mut self) -> bool {
        self.easing.take().is_none_or(|it| self.keep(it.left))
    }

    fn topic(&self) -> Topic {
        self.kind.topic()
    }

    /// Returns whether any object is left.
    fn keep(&mut self, left: Option<Objects>) -> bool {
        left.map(|it| self.objects = it).is_some()
    }
}

impl AcknowledgedHarms {
    pub(crate) fn harms(&self) -> Harms {
        self.0
            .iter()
            .map(|it| (it.kind, it.objects.clone()))
            .collect()
    }

    pub(crate) fn add(&mut self, harms: &Harms) {
        for (kind, objects) in harms.iter() {
            match self.0.iter_mut().find(|it| it.kind == kind) {
                Some(it) => {
                    (it.objects, it.easing, it.has_spread, it.outgrown) =
                        (it.objects.union(&objects), None, false, None)
                }
                None => self.0.push(Entry {
                    kind,
                    objects,
                    easing: None,
                    has_spread: false,
                    outgrown: None,
                    unseen_since: None,
                    is_provisional: false,
                }),
            }
        }
    }

    /// Makes the acknowledgement of these harms provisional if they have paused.
    pub(crate) fn record_pauses(&mut self, harms: &Harms, spells: &Spells) {
        for entry in self.0.iter_mut().filter(|it| harms.get(it.kind).is_some()) {
            let ended = spells.harm(entry.kind).and_then(|it| it.ended);
            entry.is_provisional = ended.is_some();
            entry.easing = ended.map(|since| Easing { since, left: None });
        }
    }

    pub(crate) fn is_provisional(&self) -> bool {
        self.0.iter().any(|it| it.is_provisional)
    }

    /// An acknowledgement in a pause ends once the harm has been back for `PROVISIONAL_ACK`.
    pub(crate) fn end_provisional(&mut self, spells: &Spells, now: Timestamp) {
        self.0.retain(|entry| {
            let spell = spells.harm(entry.kind).filter(|it| it.ended.is_none());
            !entry.is_provisional
                || spell.is_none_or(|it| age(it.last_onset(), now) + PASS_JITTER < PROVISIONAL_ACK)
        });
    }

    pub(crate) fn remove(&mut self, harms: &Harms) {
        self.0.retain_mut(|entry| {
            harms
                .get(entry.kind)
                .is_none_or(|it| entry.keep(entry.objects.difference(it)))
        });
    }

    /// Like [`Self::remove`], but keeps the part of these harms that was acknowledged `earlier`.
    pub(crate) fn roll_back(&mut self, harms: &Harms, earlier: &Harms) {
        self.0.retain_mut(|entry| {
            let Some(ended) = harms.get(entry.kind) else {
                return true;
            };
            entry.easing = None;
            entry.keep(entry.objects.rolled_back(ended, earlier.get(entry.kind)))
        });
    }

    /// Returns whether this kind of harm, or a worse one that goes with it, was acknowledged in the
    /// last pass that could see it. That pass must also have seen the effect of a `further_failure`.
    pub(crate) fn has_covered(&self, kind: HarmKind, further_failure: Option<Timestamp>) -> bool {
        let has_seen = |entry: &Entry, failure| {
            entry
                .unseen_since
                .is_some_and(|it| age(failure, it) >= REST)
        };
        let mut covering = self.0.iter().filter(|entry| {
            !entry.has_spread && further_failure.is_none_or(|it| has_seen(entry, it))
        });
        covering.any(|it| it.kind.with_implied().any(|lesser| lesser == kind))
    }

    /// Returns whether this harm has been larger than its acknowledgement within `FOLLOW_UP_HOLD`,
    /// with no repair since.
    pub(crate) fn is_outgrown(&self, kind: HarmKind) -> bool {
        self.0
            .iter()
            .any(|it| it.kind == kind && it.outgrown.is_some())
    }

    /// A mail says that these harms are over or much smaller, so their return needs another mail.
    pub(crate) fn record_mail(&mut self, is_in_mail: impl Fn(HarmKind) -> bool) {
        self.0
            .retain_mut(|it| !is_in_mail(it.kind) || it.current_rest() != REST || it.end_rest());
    }

    /// The rest allows for a harm that only pauses. What returns with a new failure is another outage.
    /// So are blocked pools whose acknowledgement has no counts to compare, because it was given
    /// while no pass could see them.
    pub(crate) fn record_new_failure(&mut self) {
        self.0
            .retain(|it| it.kind != HarmKind::Pools || it.objects.has_extent());
        self.0
            .retain_mut(|it| it.topic() != Topic::Outage || it.end_rest());
    }

    /// A harm that is back within its acknowledgement after a repair has not merely wobbled.
    pub(crate) fn record_repair(&mut self) {
        for entry in self.0.iter_mut().filter(|it| !it.has_spread) {
            entry.outgrown = None;
        }
    }

    /// Forgets what has ended. A harm that this pass cannot see has not.
    pub(crate) fn observe(
        &mut self,
        found: &Harms,
        can_see: impl Fn(HarmKind) -> bool,
        now: Timestamp,
    ) {
        // The rest ends first, or a harm that returns in this pass would count as acknowledged.
        self.0.retain_mut(|entry| {
            let rest = entry.current_rest();
            let rested = entry.easing.take_if(|it| age(it.since, now) >= rest);
            rested.is_none_or(|it| entry.keep(it.left))
        });
        for entry in &mut self.0 {
            entry.unseen_since = (!can_see(entry.kind)).then(|| entry.unseen_since.unwrap_or(now));
            if let Some(objects) = found.get(entry.kind) {
                entry.has_spread = !entry.objects.includes(objects);
                if entry.has_spread && !entry.objects.is_other_than(objects) {
                    entry.outgrown = Some(now);
                }
            }
            entry.outgrown.take_if(|it| age(*it, now) >= FOLLOW_UP_HOLD);
            match found.get(entry.kind) {
                Some(objects) if objects.has_all_of(&entry.objects) => {
                    entry.easing = None;
                    // Names and counts may become known after the acknowledgement.
                    if entry.objects.includes(objects) {
                        entry.objects = entry.objects.completed_by(objects);
                    }
                }
                _ if !can_see(entry.kind) => {}
                fewer => {
                    let left = fewer.and_then(|it| entry.objects.intersection(it));
                    let is_alike =
                        |it: &&Easing| entry.rest(it.left.as_ref()) == entry.rest(left.as_ref());
                    let since = entry
                        .easing
                        .as_ref()
                        .filter(is_alike)
                        .map_or(now, |it| it.since);
                    entry.easing = Some(Easing { since, left });
                }
            }
        }
    }

    /// Returns all stored times, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.0.iter_mut().flat_map(|entry| {
            entry
                .easing
                .iter_mut()
                .map(|it| &mut it.since)
                .chain(&mut entry.unseen_since)
                .chain(&mut entry.outgrown)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::monitor::harm::{Extent, Measure};

    fn full(pools: &str) -> Harms {
        let names = pools.split_whitespace();
        names
            .map(|it| (HarmKind::PoolsFull, Objects::new(1, [it.to_owned()])))
            .collect()
    }

    #[test]
    fn new_failure_ends_the_acknowledgement_of_uncounted_blocked_pools() {
        let counted = Extent::default().and(Measure::InactiveGroups, 1);
        for (extent, is_kept) in [(counted, true), (Extent::default(), false)] {
            let blocked = Harms::from(vec![(HarmKind::Pools, Objects::all().with(extent))]);
            let mut acknowledged = AcknowledgedHarms::default();
            acknowledged.add(&blocked);
            acknowledged.record_new_failure();
            assert_eq!(acknowledged.harms() == blocked, is_kept);
        }
    }

    #[test]
    fn each_pool_stays_acknowledged_until_its_own_end() {
        let mut acknowledged = AcknowledgedHarms::default();
        acknowledged.add(&full("a b"));
        for (minute, found, expected) in [
            (0, "a b c", "a b"),
            (1, "a", "a b"),
            (3, "a b", "a b"),
            (4, "a", "a b"),
            (7, "a b", "a"),
            (8, "", "a"),
            (600, "a", ""),
        ] {
            let now = Timestamp::constant(60 * minute, 0);
            acknowledged.observe(&full(found), |_| true, now);
            assert_eq!(acknowledged.harms(), full(expected), "minute {minute}");
        }
    }
}
