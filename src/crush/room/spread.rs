//! Works out where a CRUSH rule puts copies, and where it puts them when OSDs are out.
//!
//! Only the last step of a rule looks at whether an OSD is out. So a copy stays in the bucket that
//! the steps before have chosen, such as its room, even if that has no place for it.

use std::collections::{BTreeMap, HashMap};

use super::odds::{of_being_chosen, of_being_drawn};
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
}

/// What a domain loses.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Lost {
    pub osds: usize,
    pub weight: f64,
    pub own: f64,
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
            let of_buckets: Vec<f64> = spreads.iter().map(Spread::weight).collect();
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
            let of_domains: Vec<f64> = domains.iter().map(|it| it.weight).collect();
            for (it, odds) in domains.iter_mut().zip(of_being_chosen(&of_domains, wanted)) {
                it.odds = odds;
            }
            let places = domains.iter().enumerate();
            let places = places.flat_map(|(place, it)| it.osds.iter().map(move |id| (*id, place)));
            Spread {
                root: step.root.clone(),
                name: (selection.choices.len() > 1).then(|| name.clone()),
                places: places.collect(),
                copies: wanted.min(domains.len()),
                domains,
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

    /// Returns the bytes that each domain receives. They are fewer than those `lost` if some copies
    /// have no place.
    pub(super) fn arrivals(&self, lost: &[Lost]) -> Vec<f64> {
        let pairs = || self.domains.iter().zip(lost);
        let weights = self.weights(lost);
        let living = weights.iter().filter(|it| **it > 0.0).count();
        if living <= self.copies && self.copies < self.domains.len() {
            // With a copy in every domain, each must hold all the data once, however small it is.
            let once = self.domains.iter().map(|it| it.own).sum::<f64>() / self.copies as f64;
            let lacking = pairs().map(|(it, gone)| (once - it.own).max(0.0) + gone.own);
            let lacking = lacking.zip(&weights);
            return lacking
                .map(|(it, weight)| it * f64::from(*weight > 0.0))
                .collect();
        }
        if self.copies == self.domains.len() {
            let own = lost.iter().zip(&weights);
            return own
                .map(|(it, weight)| it.own * f64::from(*weight > 0.0))
                .collect();
        }
        // The balancer has evened out what is there, so the odds only share out what is lost.
        let share_lost = |(it, gone): (&Domain, &Lost)| it.odds * gone.weight / it.weight;
        let bytes =
            lost.iter().map(|it| it.own).sum::<f64>() / pairs().map(share_lost).sum::<f64>();
        let odds = of_being_chosen(&weights, self.copies);
        let gains = pairs().zip(odds).map(|(pair, after)| {
            // A domain that is gone must not gain an error of rounding.
            let gain = after - pair.0.odds + share_lost(pair);
            if after > 0.0 { gain.max(0.0) } else { 0.0 }
        });
        gains.map(|it| bytes * it).collect()
    }

    pub(super) fn lacks_places(&self, lost: &[Lost]) -> bool {
        let domains = self.domains.iter().zip(lost);
        domains
            .filter(|(it, gone)| gone.osds < it.osds.len())
            .count()
            < self.copies
    }

    /// Returns the share of a further copy that each domain receives, if the bucket takes one.
    pub(super) fn spare_shares(&self, lost: &[Lost]) -> Option<Vec<f64>> {
        let present = self.spare_after?;
        Some(of_being_drawn(&self.weights(lost), present..present + 1))
    }

    /// A domain is passed over if each try in it meets an OSD that is out.
    fn weights(&self, lost: &[Lost]) -> Vec<f64> {
        let weight = |(it, gone): (&Domain, &Lost)| match gone.osds {
            0 => it.weight,
            all if all == it.osds.len() => 0.0,
            _ => it.weight * (1.0 - (gone.weight / it.weight).powi(self.leaf_tries)),
        };
        self.domains.iter().zip(lost).map(weight).collect()
    }
}
