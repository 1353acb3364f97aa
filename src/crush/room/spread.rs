//! Works out where a CRUSH rule puts copies, and where it puts them when OSDs are out.
//!
//! Only the last step of a rule looks at whether an OSD is out. So a copy stays in the bucket that
//! the steps before have chosen, such as its room, even if that has no place for it.

use std::collections::{BTreeMap, HashMap};

use super::odds::{Alike, of_being_chosen, of_being_drawn};
use crate::crush::placement;
use crate::crush::placement::{LastStep, NamedOsds};
use crate::facts::{CrushMap, OsdId, OsdMap, Pool, Selection};

/// Among this many OSDs for each copy, it hardly matters that an OSD gets only one of them.
const MANY_OSDS: usize = 8;

/// The copies of alike pools in one bucket where the last step of their rule chooses.
pub(super) struct Spread {
    /// Where the rule begins, such as `default~ssd`.
    pub root: String,
    /// `None` if the bucket is the root.
    pub name: Option<String>,
    pub domains: Vec<Domain>,
    /// The place of each OSD's domain in `domains`.
    pub places: HashMap<OsdId, usize>,
    /// For each weight that domains have: the place of one of them, and their number.
    alike: Vec<(usize, usize)>,
    /// How many domains have a copy of each group.
    copies: usize,
    leaf_tries: i32,
    /// Set if the rule yields more places than the pool has copies. Then the bucket, in which a group
    /// has this many copies, takes one for which another bucket has no place.
    spare_after: Option<usize>,
}

#[derive(Default)]
pub(super) struct Domain {
    pub name: String,
    pub osds: Vec<OsdId>,
    pub weight: f64,
    /// The bytes of these pools.
    pub own: f64,
    /// The share of the groups that have a copy here.
    odds: f64,
    /// The place of its weight in `Spread::alike`.
    alike: usize,
}

/// What a domain loses.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Lost {
    pub osds: usize,
    pub weight: f64,
    pub own: f64,
}

/// The domains that lose something, by their place in `Spread::domains`.
pub(super) type Losses = BTreeMap<usize, Lost>;

/// Domains that fare alike: one that loses something, or all others of one weight. Even thousands of
/// hosts have only a few different weights.
struct Peers<'a> {
    /// One of them.
    domain: &'a Domain,
    count: usize,
    lost: Lost,
    /// The weight with which each is drawn after the loss.
    weight: f64,
}

/// What the domains of a spread receive.
pub(super) struct Arrivals {
    pub bytes: f64,
    /// The bytes for each unit of weight that is left, by the place of the domain.
    of_domains: BTreeMap<usize, f64>,
    /// The same for all other domains, in the order of `Spread::alike`.
    of_alike: Vec<f64>,
}

impl Arrivals {
    /// Returns the bytes for each unit of weight that is left in the domain at this place.
    pub(super) fn per_weight(&self, spread: &Spread, domain: usize) -> f64 {
        let of_alike = self.of_alike[spread.domains[domain].alike];
        self.of_domains.get(&domain).copied().unwrap_or(of_alike)
    }

    /// Returns an upper bound of [`Self::per_weight`] for the domains that `matter`.
    pub(super) fn most_per_weight(&self, matter: impl Fn(usize) -> bool) -> f64 {
        let domains = self.of_domains.iter().filter(|(place, _)| matter(**place));
        let all = domains.map(|(_, it)| it).chain(&self.of_alike);
        all.copied().fold(0.0, f64::max)
    }
}

/// Returns the spreads of a pool's rule, each with the share of the pool's bytes that it should have.
/// Leaves `own` at zero.
pub(super) fn of_pool(
    maps: (&OsdMap, &CrushMap),
    pool: &Pool,
    weights: &BTreeMap<OsdId, f64>,
) -> Vec<(Spread, f64)> {
    let mut found = Vec::new();
    let mut unplaced = pool.size;
    for selection in maps.1.rules.get(&pool.crush_rule).into_iter().flatten() {
        let step = placement::last_step(maps, selection, pool, |id| weights.contains_key(&id));
        let (each, places) = (step.each.max(1), step.chosen * step.each);
        let copies = unplaced.min(places);
        unplaced -= copies;
        // A chunk has a fixed position in the result, so that no other can move up.
        let has_spare = places > copies && !pool.is_erasure_coded;
        let (full, rest) = (copies / each, copies % each);
        // The copies of a group in one bucket, and the draws that choose such a bucket.
        let shares = [
            (full > 0).then_some((each, 0..full, None)),
            (rest > 0).then_some((rest, full..full + 1, has_spare.then_some(rest))),
            (rest == 0 && has_spare).then_some((1, 0..0, Some(0))),
        ];
        for (here, draws, spare_after) in shares.into_iter().flatten() {
            let spreads = Spread::all(&step, selection, (here, spare_after), weights);
            let of_buckets: Vec<Alike> = spreads.iter().map(|it| (it.weight(), 1)).collect();
            let odds = of_being_drawn(&of_buckets, draws).into_iter();
            let bytes = odds.map(|it| it * here as f64 / pool.size as f64);
            found.extend(spreads.into_iter().zip(bytes));
        }
    }
    found
}

impl Spread {
    fn all(
        step: &LastStep,
        selection: &Selection,
        (copies, spare_after): (usize, Option<usize>),
        weights: &BTreeMap<OsdId, f64>,
    ) -> Vec<Self> {
        let domain = |(name, osds): NamedOsds| Domain {
            weight: osds.iter().map(|id| weights[id]).sum(),
            name,
            osds,
            ..Domain::default()
        };
        let of_bucket = |(name, members): &(String, Vec<NamedOsds>)| {
            let is_pooled = step.is_by_osd && members.len() > MANY_OSDS * copies;
            let (mut domains, wanted): (Vec<Domain>, _) = if is_pooled {
                let osds = members.iter().flat_map(|(_, osds)| osds).copied();
                (vec![domain((name.clone(), osds.collect()))], 1)
            } else {
                (members.iter().cloned().map(domain).collect(), copies)
            };
            let of_domains: Vec<Alike> = domains.iter().map(|it| (it.weight, 1)).collect();
            let odds = of_being_chosen(&of_domains, wanted);
            let (mut alike, mut known) = (Vec::new(), BTreeMap::new());
            for (place, it) in domains.iter_mut().enumerate() {
                it.odds = odds[place];
                it.alike = *known.entry(it.weight.to_bits()).or_insert_with(|| {
                    alike.push((place, 0));
                    alike.len() - 1
                });
                alike[it.alike].1 += 1;
            }
            let places = domains.iter().enumerate();
            let places = places.flat_map(|(place, it)| it.osds.iter().map(move |id| (*id, place)));
            Spread {
                root: step.root.clone(),
                name: (selection.choices.len() > 1).then(|| name.clone()),
                places: places.collect(),
                copies: wanted.min(domains.len()),
                domains,
                alike,
                leaf_tries: selection.leaf_tries.max(1).into(),
                spare_after,
            }
        };
        step.buckets.iter().map(of_bucket).collect()
    }

    pub(super) fn weight(&self) -> f64 {
        self.domains.iter().map(|it| it.weight).sum()
    }

    /// Returns the share of the spread's bytes that each unit of a domain's weight should have.
    pub(super) fn density(&self, domain: &Domain) -> f64 {
        domain.odds / self.copies as f64 / domain.weight
    }

    /// Fewer bytes arrive than are `lost` if some copies have no place.
    pub(super) fn arrivals(&self, lost: &Losses) -> Arrivals {
        let peers = self.peers(lost);
        let living = peers.iter().filter(|it| it.weight > 0.0);
        let living: usize = living.map(|it| it.count).sum();
        if living <= self.copies && self.copies < self.domains.len() {
            // With a copy in every domain, each must hold all the data once, however small it is.
            let once = self.domains.iter().map(|it| it.own).sum::<f64>() / self.copies as f64;
            // Domains of one weight differ in what they have, so each counts on its own.
            let each = (0..self.domains.len()).map(|it| (it, Lost::default()));
            let each: Losses = each.chain(lost.clone()).collect();
            let singles = self.peers(&each);
            let lacking = |it: &Peers<'_>| (once - it.domain.own).max(0.0) + it.lost.own;
            return self.share_out(&each, &singles, singles.iter().map(lacking));
        }
        if self.copies == self.domains.len() {
            return self.share_out(lost, &peers, peers.iter().map(|it| it.lost.own));
        }
        // The balancer has evened out what is there, so the odds only share out what is lost.
        let share_lost = |it: &Peers<'_>| it.domain.odds * it.lost.weight / it.domain.weight;
        let bytes =
            lost.values().map(|it| it.own).sum::<f64>() / peers.iter().map(share_lost).sum::<f64>();
        let odds = of_being_chosen(&weights(&peers), self.copies);
        let gains = peers.iter().zip(odds);
        let gains = gains.map(|(it, after)| (after - it.domain.odds + share_lost(it)).max(0.0));
        self.share_out(lost, &peers, gains.map(|it| bytes * it))
    }

    pub(super) fn lacks_places(&self, lost: &Losses) -> bool {
        let is_gone = |(place, it): &(&usize, &Lost)| it.osds >= self.domains[**place].osds.len();
        self.domains.len() - lost.iter().filter(is_gone).count() < self.copies
    }

    pub(super) fn has_spare(&self) -> bool {
        self.spare_after.is_some()
    }

    /// Shares out the `bytes` of a further copy, if the bucket takes one.
    pub(super) fn spare_arrivals(&self, lost: &Losses, bytes: f64) -> Option<Arrivals> {
        let (present, peers) = (self.spare_after?, self.peers(lost));
        let shares = of_being_drawn(&weights(&peers), present..present + 1);
        Some(self.share_out(lost, &peers, shares.iter().map(|it| it * bytes)))
    }

    /// Returns an entry for each of `alike`, and then one for each of `losses`.
    fn peers(&self, losses: &Losses) -> Vec<Peers<'_>> {
        let new = |place: usize, count, lost: Lost| {
            let domain = &self.domains[place];
            // A domain is passed over if each try in it meets an OSD that is out.
            let passed_over = match lost.osds {
                0 => 0.0,
                all if all == domain.osds.len() => 1.0,
                _ => (lost.weight / domain.weight).powi(self.leaf_tries),
            };
            let weight = domain.weight * (1.0 - passed_over);
            Peers {
                domain,
                count,
                lost,
                weight,
            }
        };
        let alike = self.alike.iter();
        let mut peers: Vec<_> = alike
            .map(|(place, count)| new(*place, *count, Lost::default()))
            .collect();
        for (place, lost) in losses {
            peers[self.domains[*place].alike].count -= 1;
            peers.push(new(*place, 1, *lost));
        }
        peers
    }

    /// `peers` are those of `lost`, and `amounts` are the bytes that each of their domains should receive.
    fn share_out(
        &self,
        lost: &Losses,
        peers: &[Peers<'_>],
        amounts: impl Iterator<Item = f64>,
    ) -> Arrivals {
        let (mut all, mut per_weight) = (0.0, vec![0.0; peers.len()]);
        for (place, (it, bytes)) in peers.iter().zip(amounts).enumerate() {
            if it.count > 0 && it.weight > 0.0 && bytes > 0.0 {
                all += bytes * it.count as f64;
                per_weight[place] = bytes / (it.domain.weight - it.lost.weight);
            }
        }
        let of_domains = lost
            .keys()
            .copied()
            .zip(per_weight.drain(self.alike.len()..));
        Arrivals {
            bytes: all,
            of_domains: of_domains.collect(),
            of_alike: per_weight,
        }
    }
}

fn weights(peers: &[Peers<'_>]) -> Vec<Alike> {
    peers.iter().map(|it| (it.weight, it.count)).collect()
}
