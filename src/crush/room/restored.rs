//! Works out how full the shelves are once the copies of some OSDs are restored.
//!
//! That is asked of each of 10,000 OSDs, and nearly every shelf receives a little. So a load is worked
//! out only on demand, and upper bounds tell which shelves and buckets need no look.

use std::collections::{BTreeMap, BTreeSet};

use super::spread::{Arrivals, Losses};
use super::{BucketLoad, Filled, Load, Room, SAME_PERCENT, Shelf, Shortage, Stake, sum};
use crate::facts::OsdId;
use crate::text::name::Name;

/// How far below the limit an upper bound must be. It is twice the margin of `Room::lacks_room`,
/// because a bound is rounded in other ways than the load.
const CLEAR_PERCENT: f64 = 2.0 * SAME_PERCENT;

pub(super) struct Restored<'a> {
    room: &'a Room,
    /// By the place of their shelf.
    lost: BTreeMap<usize, Vec<OsdId>>,
    /// By the place of the spread, which may also receive what others pass on.
    arrivals: BTreeMap<usize, Vec<Arrivals>>,
}

impl<'a> Restored<'a> {
    pub(super) fn new(room: &'a Room, osds: &BTreeSet<OsdId>) -> Self {
        let mut lost: BTreeMap<usize, Vec<OsdId>> = BTreeMap::new();
        let mut losses: BTreeMap<usize, Losses> = BTreeMap::new();
        for (id, (shelf, _)) in osds.iter().filter_map(|id| room.osds.get_key_value(id)) {
            lost.entry(*shelf).or_default().push(*id);
            let weight = room.weights[id];
            let stakes = room.shelves[*shelf].stakes.iter();
            for stake in stakes.filter(|it| room.has_stake(*id, it)) {
                let of_spread = losses.entry(stake.spread).or_default();
                let gone = of_spread.entry(stake.domain).or_default();
                gone.osds += 1;
                gone.weight += weight;
                gone.own += room.spreads[stake.spread].own[id];
            }
        }
        let mut restored = Restored {
            room,
            lost,
            arrivals: BTreeMap::new(),
        };
        for (place, gone) in &losses {
            let filled = &room.spreads[*place];
            let arrivals = filled.spread.arrivals(gone);
            let surplus = gone.values().map(|it| it.own).sum::<f64>() - arrivals.bytes;
            restored.arrivals.entry(*place).or_default().push(arrivals);
            if filled.spread.lacks_places(gone) {
                restored.pass_on(surplus, filled, &losses);
            }
        }
        restored
    }

    /// Shares out copies that have no place in `from` among the buckets that have one to spare.
    fn pass_on(&mut self, bytes: f64, from: &Filled, losses: &BTreeMap<usize, Losses>) {
        let bucket = (&from.spread.root, &from.spread.name);
        let of_kind = self.room.spreads.iter().enumerate();
        let of_kind = of_kind.filter(|(_, it)| it.kind == from.kind);
        let takers = of_kind.map(|(place, it)| (place, &it.spread));
        let takers = takers.filter(|(_, it)| it.has_spare() && (&it.root, &it.name) != bucket);
        let all: f64 = takers.clone().map(|(_, it)| it.weight()).sum();
        let nothing = Losses::new();
        for (place, spread) in takers {
            let gone = losses.get(&place).unwrap_or(&nothing);
            let arrivals = spread.spare_arrivals(gone, bytes * spread.weight() / all);
            self.arrivals.entry(place).or_default().extend(arrivals);
        }
    }

    /// Returns the worst shortage below each root.
    pub(super) fn shortages(&self) -> Vec<Shortage> {
        let mut fullest: BTreeMap<&str, (usize, Load, &Stake)> = BTreeMap::new();
        for shelf in self.shelves_in_doubt() {
            let (load, sender) = self.load(shelf);
            if let Some(sender) = sender.filter(|_| self.room.lacks_room(load)) {
                let root = &self.room.spreads[sender.spread].spread.root;
                let known = fullest.entry(root).or_insert((shelf, load, sender));
                if load.percent() > known.1.percent() + SAME_PERCENT {
                    *known = (shelf, load, sender);
                }
            }
        }
        let fullest = fullest.into_values();
        fullest
            .map(|(shelf, load, sender)| self.shortage(shelf, load, sender))
            .collect()
    }

    /// Returns the shelves that lose OSDs, and those that the steepest rise of any other would fill.
    fn shelves_in_doubt(&self) -> BTreeSet<usize> {
        let room = self.room;
        let per_weight = self.arrivals.iter().flat_map(|(place, arrivals)| {
            // A host keeps most of the copies of its OSD, which says nothing about other hosts. Shelves
            // that lose OSDs are examined anyway.
            let has_others = move |domain: usize| {
                let mut shelves = room.spreads[*place].domains[domain].shelves.iter();
                shelves.any(|it| !self.lost.contains_key(it))
            };
            arrivals
                .iter()
                .map(move |it| it.most_per_weight(has_others))
        });
        let rise = 100.0 * per_weight.sum::<f64>() * room.most_weight_per_byte;
        let safe = room.limit - CLEAR_PERCENT - rise;
        let fullest = room.by_usage.iter();
        let fullest = fullest.take_while(|it| room.shelves[**it].load.percent() >= safe);
        fullest.chain(self.lost.keys()).copied().collect()
    }

    /// Also returns the stake through which the shelf receives the most.
    fn load(&self, shelf: usize) -> (Load, Option<&'a Stake>) {
        let room = self.room;
        let lost = self.lost.get(&shelf).map_or(&[][..], Vec::as_slice);
        let mut load = room.shelves[shelf].load;
        for (_, space) in lost.iter().map(|id| room.osds[id]) {
            load.osds -= 1;
            load.used -= space.used as f64;
            load.total -= space.total as f64;
        }
        let (mut most, mut sender) = (0.0, None);
        for stake in &room.shelves[shelf].stakes {
            let spread = &room.spreads[stake.spread].spread;
            let gone = lost.iter().filter(|id| room.has_stake(**id, stake));
            let weight = stake.weight - gone.map(|id| room.weights[id]).sum::<f64>();
            for arrivals in self.arrivals.get(&stake.spread).into_iter().flatten() {
                let bytes = weight * arrivals.per_weight(spread, stake.domain);
                load.used += bytes;
                load.arrived += bytes;
                if bytes > most {
                    (most, sender) = (bytes, Some(stake));
                }
            }
        }
        (load, sender)
    }

    /// Returns whether the bucket would be full if every lost OSD were its own, and it received all
    /// their copies.
    fn may_fill(&self, bucket: &BucketLoad) -> bool {
        let arrived: f64 = self.arrivals.values().flatten().map(|it| it.bytes).sum();
        let lost = self.lost.values().flatten();
        let lost: f64 = lost.map(|id| self.room.osds[id].1.total as f64).sum();
        let limit = self.room.limit - CLEAR_PERCENT;
        100.0 * (bucket.load.used + arrived) >= limit * (bucket.load.total - lost)
    }

    /// Returns the load of a bucket that lacks room as a whole: it has several shelves, and each of
    /// them receives copies.
    fn shared_lack(&self, bucket: &BucketLoad) -> Option<Load> {
        if bucket.shelves.len() < 2 || !self.may_fill(bucket) {
            return None;
        }
        let loads = bucket.shelves.iter().map(|it| self.load(*it).0);
        let living = loads.filter(|it| it.osds > 0);
        let living = living.map(|it| it.has_received().then_some(it));
        let living: Vec<Load> = living.collect::<Option<_>>()?;
        let together = sum(living.iter().copied());
        (living.len() > 1 && self.room.lacks_room(together)).then_some(together)
    }

    /// Names the largest bucket around the shelf that lacks room. It would mislead to name one host if
    /// all do.
    fn shortage(&self, shelf: usize, own: Load, sender: &Stake) -> Shortage {
        let room = self.room;
        let filled = &room.spreads[sender.spread];
        let spread = &filled.spread;
        let (root, Shelf { host, class, .. }) = (&room.roots[&spread.root], &room.shelves[shelf]);
        let (domain, of_host) = (&spread.domains[sender.domain].name, &root.hosts[host]);
        let buckets = [
            (None, &root.all),
            (spread.name.as_ref(), &filled.all),
            (Some(domain), &filled.domains[sender.domain]),
            (Some(host), of_host),
        ];
        let mut buckets = buckets.into_iter();
        let widest = buckets.find_map(|(name, it)| Some((name, None, self.shared_lack(it)?)));
        let class = class.as_ref().filter(|_| of_host.shelves.len() > 1);
        let (name, class, load) = widest.unwrap_or((Some(host), class, own));
        Shortage {
            root: spread.root.as_str().into(),
            is_part: root.is_part,
            domain: name.map(Name::from),
            class: class.map(Name::from),
            percent: whole_percent(load.percent().round()),
            safe_percent: whole_percent(root.all.load.percent() * room.limit / own.percent()),
        }
    }
}

/// Rounds down.
#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
fn whole_percent(percent: f64) -> u32 {
    (percent + SAME_PERCENT) as u32
}

#[cfg(test)]
mod tests;
