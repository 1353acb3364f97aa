//! Works out whether the OSDs that are left have room for the copies of others.
//!
//! It follows the odds of CRUSH, and takes the OSDs of one class in a host as equally full, which they
//! never quite are. So it can tell that copies will not fit, but not that they will.

mod odds;
mod restored;
mod spread;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use serde::{Deserialize, Serialize};

use self::restored::Restored;
use self::spread::Spread;
use super::placement;
use super::placement::split_class;
use crate::facts::{CrushMap, FirstAnswers, OsdId, OsdMap, Pool, Space};
use crate::stored::is_default;
use crate::text::name::Name;

/// Ceph moves no copy to an OSD that is this full, unless `ceph osd set-backfillfull-ratio` has
/// changed that.
const DEFAULT_BACKFILL_FULL_PERCENT: f64 = 90.0;

/// Percentages that differ by less are equal, so that 44.9999 is 45.
const SAME_PERCENT: f64 = 0.001;

/// Where copies will not fit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shortage {
    /// Where the CRUSH rule begins, such as `default` or `default~ssd`.
    pub root: Name,
    /// Set if the cluster has other OSDs of the class of `root`, so that its usage is not theirs.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_part: bool,
    /// The host, rack or room; `None` if all OSDs below `root` together lack room.
    pub domain: Option<Name>,
    /// Set if only the OSDs of this class in the host lack room, and `root` has several classes.
    #[serde(default, skip_serializing_if = "is_default")]
    pub class: Option<Name>,
    /// How full they would be.
    pub percent: u32,
    /// The usage of the OSDs below `root` up to which the copies may fit.
    pub safe_percent: u32,
}

/// The OSDs of one class in one host.
struct Shelf {
    host: String,
    class: Option<String>,
    load: Load,
    /// In the order of the spreads, and of their domains.
    stakes: Vec<Stake>,
}

/// The weight that a shelf has in one domain of one spread.
struct Stake {
    spread: usize,
    domain: usize,
    weight: f64,
}

/// The shelves of a root, room, rack or host.
#[derive(Default)]
struct BucketLoad {
    shelves: BTreeSet<usize>,
    /// Before any loss.
    load: Load,
}

impl BucketLoad {
    fn add(&mut self, shelf: usize, load: Load) {
        if self.shelves.insert(shelf) {
            self.load = sum([self.load, load].into_iter());
        }
    }
}

#[derive(Debug, Clone, Copy, Default)]
struct Load {
    osds: usize,
    used: f64,
    total: f64,
    /// The part of `used` that has just arrived.
    arrived: f64,
}

impl Load {
    fn percent(self) -> f64 {
        100.0 * self.used / self.total
    }

    /// Less than a byte is an error of rounding.
    fn has_received(self) -> bool {
        self.osds > 0 && self.arrived >= 1.0
    }
}

/// A spread, with what the figures of the OSDs tell about it.
struct Filled {
    spread: Spread,
    /// The place of the pools in the result of [`kinds_of_pools`].
    kind: usize,
    /// The bytes of these pools on each OSD.
    own: HashMap<OsdId, f64>,
    all: BucketLoad,
    /// In the order of `spread.domains`.
    domains: Vec<BucketLoad>,
}

#[derive(Default)]
struct Root {
    all: BucketLoad,
    hosts: HashMap<String, BucketLoad>,
    is_part: bool,
}

pub(crate) struct Room {
    limit: f64,
    /// Each OSD with the place of its shelf in `shelves`.
    osds: HashMap<OsdId, (usize, Space)>,
    weights: BTreeMap<OsdId, f64>,
    shelves: Vec<Shelf>,
    /// The places in `shelves`, the fullest first.
    by_usage: Vec<usize>,
    /// The most weight that any shelf has in one spread, for each byte of its size.
    most_weight_per_byte: f64,
    spreads: Vec<Filled>,
    roots: BTreeMap<String, Root>,
}

impl Room {
    /// An OSD that `figures` lacks counts as absent. Leaves out pools whose rule has an unknown step.
    pub(crate) fn new(
        (map, crush): (&OsdMap, &CrushMap),
        figures: &BTreeMap<OsdId, Space>,
        pool_bytes: &BTreeMap<String, u64>,
    ) -> Self {
        let is_in = |id: &OsdId| map.osds.get(id).is_some_and(|it| it.is_in);
        let usable = figures.iter().filter(|(id, it)| is_in(id) && it.total > 0);
        let space: BTreeMap<OsdId, Space> = usable.map(|(id, it)| (*id, *it)).collect();
        let weight =
            |(id, it): (&OsdId, &Space)| (*id, *crush.weights.get(id).unwrap_or(&it.total) as f64);
        let weights: BTreeMap<OsdId, f64> = space.iter().map(weight).collect();
        let limit = map.backfill_full_percent;
        let mut room = Room {
            limit: limit.unwrap_or(DEFAULT_BACKFILL_FULL_PERCENT),
            osds: HashMap::new(),
            weights: weights.clone(),
            shelves: Vec::new(),
            by_usage: Vec::new(),
            most_weight_per_byte: 0.0,
            spreads: Vec::new(),
            roots: BTreeMap::new(),
        };
        let hosts = placement::parents_of_osds(crush);
        let mut places = BTreeMap::new();
        for (kind, (pool, bytes)) in kinds_of_pools(map, crush, pool_bytes).iter().enumerate() {
            for (spread, share) in spread::of_pool((map, crush), pool, &weights) {
                for id in spread.domains.iter().flat_map(|it| &it.osds) {
                    let key = (hosts.get(id).copied(), crush.classes.get(id));
                    let shelf = *places.entry(key).or_insert_with(|| room.add_shelf(key));
                    room.add_osd(*id, shelf, space[id]);
                }
                room.add_spread(spread, kind, share * bytes);
            }
        }
        room.share_out_bytes();
        room.index_shelves();
        for (name, root) in &mut room.roots {
            root.is_part = placement::has_osds_beside(crush, name, space.keys().copied());
        }
        room
    }

    fn add_shelf(&mut self, (host, class): (Option<&str>, Option<&String>)) -> usize {
        self.shelves.push(Shelf {
            host: host.unwrap_or_default().to_owned(),
            class: class.cloned(),
            load: Load::default(),
            stakes: Vec::new(),
        });
        self.shelves.len() - 1
    }

    fn add_osd(&mut self, id: OsdId, shelf: usize, space: Space) {
        if self.osds.insert(id, (shelf, space)).is_none() {
            let load = &mut self.shelves[shelf].load;
            load.osds += 1;
            load.used += space.used as f64;
            load.total += space.total as f64;
        }
    }

    /// Gives each OSD the part of `bytes` that it should have.
    fn add_spread(&mut self, spread: Spread, kind: usize, bytes: f64) {
        let mut own = HashMap::with_capacity(spread.places.len());
        for (place, domain) in spread.domains.iter().enumerate() {
            let mut weights = BTreeMap::new();
            for id in &domain.osds {
                let (shelf, weight) = (self.osds[id].0, self.weights[id]);
                own.insert(*id, bytes * spread.density(domain) * weight);
                *weights.entry(shelf).or_default() += weight;
            }
            for (shelf, weight) in weights {
                self.shelves[shelf].stakes.push(Stake {
                    spread: self.spreads.len(),
                    domain: place,
                    weight,
                });
            }
        }
        self.spreads.push(Filled {
            kind,
            own,
            all: BucketLoad::default(),
            domains: spread
                .domains
                .iter()
                .map(|_| BucketLoad::default())
                .collect(),
            spread,
        });
    }

    /// Must follow the last spread, which may still add OSDs to a shelf.
    fn index_shelves(&mut self) {
        for (place, shelf) in self.shelves.iter().enumerate() {
            let Shelf { host, load, .. } = shelf;
            for of_spread in shelf.stakes.chunk_by(|a, b| a.spread == b.spread) {
                let filled = &mut self.spreads[of_spread[0].spread];
                let root = self.roots.entry(filled.spread.root.clone()).or_default();
                root.all.add(place, *load);
                root.hosts
                    .entry(host.clone())
                    .or_default()
                    .add(place, *load);
                filled.all.add(place, *load);
                for stake in of_spread {
                    filled.domains[stake.domain].add(place, *load);
                }
                let weight: f64 = of_spread.iter().map(|it| it.weight).sum();
                self.most_weight_per_byte = self.most_weight_per_byte.max(weight / load.total);
            }
        }
        let percent = |shelf: &usize| self.shelves[*shelf].load.percent();
        self.by_usage = (0..self.shelves.len()).collect();
        self.by_usage
            .sort_by(|a, b| percent(b).total_cmp(&percent(a)));
    }

    /// Ceph does not tell which pool the bytes on an OSD belong to.
    fn share_out_bytes(&mut self) {
        let mut expected: HashMap<OsdId, f64> = HashMap::new();
        for (id, bytes) in self.spreads.iter().flat_map(|it| &it.own) {
            *expected.entry(*id).or_default() += bytes;
        }
        for Filled { spread, own, .. } in &mut self.spreads {
            for (id, bytes) in own.iter_mut().filter(|(_, bytes)| **bytes > 0.0) {
                let (_, space) = self.osds[id];
                *bytes *= space.used.saturating_sub(space.overhead) as f64 / expected[id];
            }
            for domain in &mut spread.domains {
                domain.own = domain.osds.iter().map(|id| own[id]).sum();
            }
        }
    }

    /// Returns the worst shortage below each root.
    pub(crate) fn without(&self, lost: &BTreeSet<OsdId>) -> Vec<Shortage> {
        Restored::new(self, lost).shortages()
    }

    /// Returns whether an OSD has a part in a stake of its shelf.
    fn has_stake(&self, id: OsdId, stake: &Stake) -> bool {
        self.spreads[stake.spread].spread.places.get(&id) == Some(&stake.domain)
    }

    fn lacks_room(&self, load: Load) -> bool {
        debug_assert!(load.used.is_finite(), "{load:?}");
        load.has_received() && load.percent() + SAME_PERCENT >= self.limit
    }
}

impl Shortage {
    /// Returns the device class of the OSDs that lack room, unless they may have any.
    pub(crate) fn class(&self) -> Option<&str> {
        let own = self.class.as_ref().map(|it| it.0.as_str());
        own.or(split_class(&self.root.0).1)
    }
}

fn sum(loads: impl Iterator<Item = Load>) -> Load {
    loads.fold(Load::default(), |sum, it| Load {
        osds: sum.osds + it.osds,
        used: sum.used + it.used,
        total: sum.total + it.total,
        arrived: sum.arrived + it.arrived,
    })
}

/// Returns one of the pools whose copies are placed alike, and the bytes of all of them.
fn kinds_of_pools<'a>(
    map: &'a OsdMap,
    crush: &CrushMap,
    pool_bytes: &BTreeMap<String, u64>,
) -> Vec<(&'a Pool, f64)> {
    let build = |it: &Pool| {
        (
            it.size,
            it.is_erasure_coded,
            crush.rules.get(&it.crush_rule),
        )
    };
    let is_known = |it: &Pool| placement::unknown_step(crush, it.crush_rule).is_none();
    let mut kinds: Vec<(&Pool, f64)> = Vec::new();
    for pool in map.pools.values().filter(|it| !it.is_own() && is_known(it)) {
        // Without figures, all pools count the same.
        let bytes = pool_bytes.get(&pool.name).map_or(1, |it| (*it).max(1)) as f64;
        match kinds.iter_mut().find(|it| build(it.0) == build(pool)) {
            Some(kind) => kind.1 += bytes,
            None => kinds.push((pool, bytes)),
        }
    }
    kinds
}

/// Returns figures as if all OSDs were as large as their weights, and as full as their device class. They can
/// raise a doubt, but prove nothing.
pub(crate) fn estimate_space(
    (map, crush): (&OsdMap, &CrushMap),
    answers: FirstAnswers<'_>,
) -> BTreeMap<OsdId, Space> {
    const BYTES_PER_WEIGHT: u64 = 1_000_000;
    let estimates = map.osds.keys().filter_map(|id| {
        let of_class = answers.space.zip(crush.classes.get(id));
        let of_class = of_class.and_then(|(space, class)| space.classes.get(class).copied());
        let (used, total) = of_class.or(answers.usage.map(|it| (it.used_bytes, it.total_bytes)))?;
        let size = crush
            .weights
            .get(id)
            .unwrap_or(&1)
            .saturating_mul(BYTES_PER_WEIGHT);
        let used = (u128::from(used) * u128::from(size)).checked_div(total.into())?;
        let used = used.try_into().ok()?;
        Some((
            *id,
            Space {
                used,
                overhead: 0,
                total: size,
            },
        ))
    });
    estimates.collect()
}
