//! Works out whether the OSDs that are left have room for the copies of others.
//!
//! It follows the odds of CRUSH, and takes the OSDs of one class in a host as equally full, which they
//! never quite are. So it can tell that copies will not fit, but not that they will.

mod odds;
mod spread;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use serde::{Deserialize, Serialize};

use self::spread::{Lost, Spread};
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
    /// The weight that each domain has on each of its shelves.
    shelves: Vec<Vec<(usize, f64)>>,
}

/// The domain that sends the most to a shelf.
#[derive(Debug, Clone, Copy, Default)]
struct Sender {
    bytes: f64,
    spread: usize,
    domain: usize,
}

#[derive(Default)]
struct Root {
    shelves: BTreeSet<usize>,
    is_part: bool,
}

pub(crate) struct Room {
    limit: f64,
    /// Each OSD with the place of its shelf in `shelves`.
    osds: HashMap<OsdId, (usize, Space)>,
    weights: BTreeMap<OsdId, f64>,
    shelves: Vec<Shelf>,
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
        let (mut own, mut shelves) = (HashMap::new(), Vec::new());
        let root = self.roots.entry(spread.root.clone()).or_default();
        for domain in &spread.domains {
            let mut weights = BTreeMap::new();
            for id in &domain.osds {
                let (shelf, weight) = (self.osds[id].0, self.weights[id]);
                own.insert(*id, bytes * spread.density(domain) * weight);
                *weights.entry(shelf).or_default() += weight;
                root.shelves.insert(shelf);
            }
            shelves.push(Vec::from_iter(weights));
        }
        self.spreads.push(Filled {
            spread,
            kind,
            own,
            shelves,
        });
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
        let (loads, senders) = self.loads_without(lost);
        let mut fullest: BTreeMap<&str, usize> = BTreeMap::new();
        let shelves = loads.iter().enumerate();
        for (shelf, load) in shelves.filter(|(_, it)| self.lacks_room(**it)) {
            let root = &self.spreads[senders[shelf].spread].spread.root;
            let known = fullest.entry(root).or_insert(shelf);
            if load.percent() > loads[*known].percent() + SAME_PERCENT {
                *known = shelf;
            }
        }
        fullest
            .into_values()
            .map(|it| self.shortage(it, senders[it], &loads))
            .collect()
    }

    fn lacks_room(&self, load: Load) -> bool {
        debug_assert!(load.used.is_finite(), "{load:?}");
        load.has_received() && load.percent() + SAME_PERCENT >= self.limit
    }

    /// Returns how full each shelf is once the copies of the `lost` OSDs are restored.
    fn loads_without(&self, lost: &BTreeSet<OsdId>) -> (Vec<Load>, Vec<Sender>) {
        let mut loads: Vec<Load> = self.shelves.iter().map(|it| it.load).collect();
        let mut senders = vec![Sender::default(); loads.len()];
        for (shelf, space) in lost.iter().filter_map(|id| self.osds.get(id)) {
            let load = &mut loads[*shelf];
            load.osds -= 1;
            load.used -= space.used as f64;
            load.total -= space.total as f64;
        }
        for (spread, arrivals) in self.arrivals(lost) {
            let filled = &self.spreads[spread];
            let mut gone: BTreeMap<usize, BTreeMap<usize, f64>> = BTreeMap::new();
            for (id, domain) in lost
                .iter()
                .filter_map(|id| filled.spread.places.get_key_value(id))
            {
                let (shelf, _) = self.osds[id];
                *gone.entry(*domain).or_default().entry(shelf).or_default() += self.weights[id];
            }
            for (domain, arriving) in arrivals.into_iter().enumerate().filter(|it| it.1 > 0.0) {
                let gone_here = gone.get(&domain);
                let left = filled.shelves[domain].iter().map(|(shelf, weight)| {
                    (
                        *shelf,
                        weight - gone_here.and_then(|it| it.get(shelf)).unwrap_or(&0.0),
                    )
                });
                let all_left: f64 = left.clone().map(|(_, weight)| weight).sum();
                for (shelf, weight) in left {
                    let bytes = arriving * weight / all_left;
                    loads[shelf].used += bytes;
                    loads[shelf].arrived += bytes;
                    if bytes > senders[shelf].bytes {
                        senders[shelf] = Sender {
                            bytes,
                            spread,
                            domain,
                        };
                    }
                }
            }
        }
        (loads, senders)
    }

    /// Returns places in `spreads`, each with the bytes that its domains receive.
    fn arrivals(&self, lost: &BTreeSet<OsdId>) -> Vec<(usize, Vec<f64>)> {
        let mut found = Vec::new();
        for (place, filled) in self.spreads.iter().enumerate() {
            if !lost.iter().any(|id| filled.own.contains_key(id)) {
                continue;
            }
            let gone = self.lost_in(filled, lost);
            let arrivals = filled.spread.arrivals(&gone);
            let surplus = gone.iter().map(|it| it.own).sum::<f64>() - arrivals.iter().sum::<f64>();
            found.push((place, arrivals));
            if filled.spread.lacks_places(&gone) {
                found.extend(self.pass_on(surplus, filled, lost));
            }
        }
        found
    }

    /// Shares out copies that have no place in `from` among the buckets that have one to spare.
    fn pass_on(&self, bytes: f64, from: &Filled, lost: &BTreeSet<OsdId>) -> Vec<(usize, Vec<f64>)> {
        let bucket = |it: &Filled| (it.spread.root.clone(), it.spread.name.clone());
        let others = self.spreads.iter().enumerate();
        let others = others.filter(|(_, it)| it.kind == from.kind && bucket(it) != bucket(from));
        let takers = others.filter_map(|(place, it)| {
            let shares = it.spread.spare_shares(&self.lost_in(it, lost))?;
            Some((place, it.spread.weight(), shares))
        });
        let takers: Vec<_> = takers.collect();
        let all: f64 = takers.iter().map(|(_, weight, _)| weight).sum();
        let arrivals = takers.into_iter().map(|(place, weight, shares)| {
            (
                place,
                shares.iter().map(|it| it * bytes * weight / all).collect(),
            )
        });
        arrivals.collect()
    }

    fn lost_in(&self, filled: &Filled, lost: &BTreeSet<OsdId>) -> Vec<Lost> {
        let mut found = vec![Lost::default(); filled.spread.domains.len()];
        for (id, domain) in lost
            .iter()
            .filter_map(|id| filled.spread.places.get_key_value(id))
        {
            let gone = &mut found[*domain];
            gone.osds += 1;
            gone.weight += self.weights[id];
            gone.own += filled.own[id];
        }
        found
    }

    /// Names the largest bucket around the shelf that lacks room. It would mislead to name one host if
    /// all do.
    fn shortage(&self, shelf: usize, sender: Sender, loads: &[Load]) -> Shortage {
        let Filled {
            spread, shelves, ..
        } = &self.spreads[sender.spread];
        let (root, Shelf { host, class, .. }) = (&self.roots[&spread.root], &self.shelves[shelf]);
        let of_spread = shelves.iter().flatten().map(|(it, _)| it);
        let of_host = root
            .shelves
            .iter()
            .filter(|it| self.shelves[**it].host == *host);
        let domain = &spread.domains[sender.domain].name;
        let buckets: [(Option<&String>, BTreeSet<&usize>); 4] = [
            (None, root.shelves.iter().collect()),
            (spread.name.as_ref(), of_spread.collect()),
            (
                Some(domain),
                shelves[sender.domain].iter().map(|(it, _)| it).collect(),
            ),
            (Some(host), of_host.clone().collect()),
        ];
        let widest = buckets.into_iter().find_map(|(name, members)| {
            let living = members
                .iter()
                .map(|it| loads[**it])
                .filter(|it| it.osds > 0);
            let together = sum(living.clone());
            let is_shared = living.clone().count() > 1 && living.clone().all(Load::has_received);
            (is_shared && self.lacks_room(together)).then_some((name, None, together))
        });
        let class = class.as_ref().filter(|_| of_host.count() > 1);
        let (name, class, load) = widest.unwrap_or((Some(host), class, loads[shelf]));
        let usage = sum(root.shelves.iter().map(|it| self.shelves[*it].load)).percent();
        Shortage {
            root: spread.root.as_str().into(),
            is_part: root.is_part,
            domain: name.map(Name::from),
            class: class.map(Name::from),
            percent: whole_percent(load.percent().round()),
            safe_percent: whole_percent(usage * self.limit / loads[shelf].percent()),
        }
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

/// Rounds down.
#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
fn whole_percent(percent: f64) -> u32 {
    (percent + SAME_PERCENT) as u32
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
