//! The harms that administrators have acknowledged. Each stays so until it ends.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::monitor::age;
use crate::monitor::harm::{HarmKind, Harms, Objects};
use crate::monitor::timing::REST;
use crate::stored::is_default;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct AcknowledgedHarms(Vec<Entry>);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Entry {
    kind: HarmKind,
    objects: Objects,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    easing: Option<Easing>,
    /// Set if the last pass that saw this kind of harm found it on further objects.
    #[serde(default, skip_serializing_if = "is_default")]
    has_spread: bool,
}

/// Some or all of the objects are well again, but not yet for [`REST`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Easing {
    since: Timestamp,
    left: Option<Objects>,
}

impl Entry {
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
                    (it.objects, it.easing, it.has_spread) =
                        (it.objects.union(&objects), None, false)
                }
                None => self.0.push(Entry {
                    kind,
                    objects,
                    easing: None,
                    has_spread: false,
                }),
            }
        }
    }

    pub(crate) fn remove(&mut self, harms: &Harms) {
        self.0.retain_mut(|entry| {
            harms
                .get(entry.kind)
                .is_none_or(|it| entry.keep(entry.objects.difference(it)))
        });
    }

    pub(crate) fn has_any_spread(&self) -> bool {
        self.0
            .iter()
            .any(|it| it.has_spread && it.kind.stops_clients())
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
            let rested = entry.easing.take_if(|it| age(it.since, now) >= REST);
            rested.is_none_or(|it| entry.keep(it.left))
        });
        for entry in &mut self.0 {
            if let Some(objects) = found.get(entry.kind) {
                entry.has_spread = !entry.objects.includes(objects);
            }
            match found.get(entry.kind) {
                Some(objects) if objects.includes(&entry.objects) => {
                    entry.easing = None;
                    // Names may become known after the acknowledgement.
                    if entry.objects.includes(objects) {
                        entry.objects = entry.objects.union(objects);
                    }
                }
                None if !can_see(entry.kind) => {}
                fewer => {
                    entry.easing = Some(Easing {
                        since: entry.easing.as_ref().map_or(now, |it| it.since),
                        left: fewer.and_then(|it| entry.objects.intersection(it)),
                    });
                }
            }
        }
    }

    /// Returns all stored times, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.0
            .iter_mut()
            .filter_map(|it| Some(&mut it.easing.as_mut()?.since))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn full(pools: &str) -> Harms {
        let names = pools.split_whitespace();
        names
            .map(|it| (HarmKind::PoolsFull, Objects::new(1, [it.to_owned()])))
            .collect()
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
