//! Works out whether the OSDs that are left have room for the copies of others.
//!
//! It assumes that the copies spread evenly, which they never quite do. So it can tell that they
//! will not fit, but not that they will.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::AddAssign;

use serde::{Deserialize, Serialize};

use super::placement::{self, Distribution};
use super::questions::FirstAnswers;
use crate::facts::{CrushMap, OsdId, OsdMap, Selection, Space};
use crate::monitor::problems::entity::Name;

/// Ceph moves no copy to an OSD that is this full, unless `ceph osd set-backfillfull-ratio` has
/// changed that.
const DEFAULT_BACKFILL_FULL_PERCENT: f64 = 90.0;

/// Where copies will not fit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shortage {
    /// Where the CRUSH rule begins, such as `default` or `default~ssd`.
    pub root: Name,
    /// The host or other failure domain; `None` if all OSDs below `root` together lack room.
    pub domain: Option<Name>,
    /// How full they would be.
    pub percent: u32,
    /// The usage of the OSDs below `root` up to which the copies may fit.
    pub safe_percent: u32,
}

#[derive(Debug, Clone, Copy, Default)]
struct Bytes {
    used: f64,
    total: f64,
    /// The part of `used` that belongs to the pools of one [`Spread`].
    own: f64,
}

impl AddAssign for Bytes {
    fn add_assign(&mut self, other: Bytes) {
        self.used += other.used;
        self.total += other.total;
        self.own += other.own;
    }
}

/// The pools that have the same rule and size, and the OSDs that they are spread over.
#[derive(Default)]
struct Spread {
    root: String,
    /// The copies are in this many domains, with `each` in each.
    needed: usize,
    each: usize,
    /// Each OSD with the place of its domain in `domains`.
    osds: HashMap<OsdId, (usize, Bytes)>,
    domains: Vec<Domain>,
    whole: Bytes,
}

struct Domain {
    name: String,
    parts: Vec<Vec<OsdId>>,
    bytes: Bytes,
}

/// The OSDs that take over copies.
struct Target {
    before: Bytes,
    lost: Bytes,
    arriving: f64,
    /// The usage of all OSDs below the root, from 0 to 1.
    root_usage: f64,
}

pub(crate) struct Room {
    limit: f64,
    spreads: Vec<Spread>,
}

impl Room {
    /// An OSD that `space` lacks counts as absent.
    pub(crate) fn new(
        (map, crush): (&OsdMap, &CrushMap),
        space: &BTreeMap<OsdId, Space>,
        pool_bytes: &BTreeMap<String, u64>,
    ) -> Self {
        let (mut spreads, densities): (Vec<Spread>, Vec<f64>) =
            kinds_of_pools(map, crush, pool_bytes)
                .into_iter()
                .map(|(rule, size, bytes)| {
                    let spread = Spread::new((map, crush), rule, size, space);
                    let total: f64 = spread.osds.values().map(|(_, it)| it.total).sum();
                    (spread, bytes / total.max(1.0))
                })
                .unzip();
        // Ceph does not tell which pool the bytes on an OSD belong to.
        let mut sums: HashMap<OsdId, f64> = HashMap::new();
        for (spread, density) in spreads.iter().zip(&densities) {
            for id in spread.osds.keys() {
                *sums.entry(*id).or_default() += density;
            }
        }
        for (spread, density) in spreads.iter_mut().zip(densities) {
            for (id, (domain, bytes)) in &mut spread.osds {
                let copies = space[id].used.saturating_sub(space[id].overhead);
                bytes.own = copies as f64 * density / sums[id];
                spread.domains[*domain].bytes += *bytes;
                spread.whole += *bytes;
            }
        }
        let limit = map.backfill_full_percent;
        let limit = limit.unwrap_or(DEFAULT_BACKFILL_FULL_PERCENT);
        Room { limit, spreads }
    }

    /// Returns the worst shortage below each root.
    pub(crate) fn without(&self, lost: &BTreeSet<OsdId>) -> Vec<Shortage> {
        let mut targets: BTreeMap<(&str, Option<&str>), Target> = BTreeMap::new();
        for spread in &self.spreads {
            for (domain, target) in spread.targets(lost) {
                let arriving = target.arriving;
                targets
                    .entry((&spread.root, domain))
                    .and_modify(|it| it.arriving += arriving)
                    .or_insert(target);
            }
        }
        let mut found: Vec<Shortage> = (targets.iter())
            .filter_map(|((root, domain), target)| {
                let used = target.before.used - target.lost.used + target.arriving;
                let percent = 100.0 * used / (target.before.total - target.lost.total);
                (target.arriving > 0.0 && percent >= self.limit).then(|| Shortage {
                    root: (*root).into(),
                    domain: domain.map(Name::from),
                    percent: whole_percent(percent),
                    safe_percent: whole_percent(100.0 * target.root_usage * self.limit / percent),
                })
            })
            .collect();
        // If all OSDs lack room, it would mislead to name one host.
        found.sort_by_key(|it| (it.root.clone(), it.domain.is_some(), u32::MAX - it.percent));
        found.dedup_by(|a, b| a.root == b.root);
        found
    }
}

/// Rounds down, but not 44.9999.
#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
fn whole_percent(percent: f64) -> u32 {
    (percent + 0.001) as u32
}

/// Returns a rule, a size and the bytes of all pools whose copies are placed alike.
fn kinds_of_pools(
    map: &OsdMap,
    crush: &CrushMap,
    pool_bytes: &BTreeMap<String, u64>,
) -> Vec<(i64, usize, f64)> {
    let steps = |rule: i64| -> Option<&Vec<Selection>> { crush.rules.get(&rule) };
    let mut kinds: Vec<(i64, usize, f64)> = Vec::new();
    for pool in map.pools.values().filter(|it| !it.is_own()) {
        // Without figures, all pools count the same.
        let bytes = pool_bytes.get(&pool.name).map_or(1, |it| (*it).max(1)) as f64;
        let mut known = kinds.iter_mut();
        match known.find(|it| it.1 == pool.size && steps(it.0) == steps(pool.crush_rule)) {
            Some(kind) => kind.2 += bytes,
            None => kinds.push((pool.crush_rule, pool.size, bytes)),
        }
    }
    kinds
}

impl Spread {
    /// Leaves the sums of bytes at zero.
    fn new(
        (map, crush): (&OsdMap, &CrushMap),
        rule: i64,
        size: usize,
        space: &BTreeMap<OsdId, Space>,
    ) -> Self {
        let Distribution {
            domains,
            needed,
            each,
        } = placement::distribution(map, crush, rule, size);
        let mut spread = Spread {
            root: placement::root_of(crush, rule)
                .unwrap_or_default()
                .to_owned(),
            needed,
            each,
            ..Spread::default()
        };
        let is_in = |id: &OsdId| map.osds.get(id).is_some_and(|it| it.is_in);
        for (name, mut parts) in domains {
            for part in &mut parts {
                part.retain(|id| {
                    is_in(id) && space.contains_key(id) && !spread.osds.contains_key(id)
                });
            }
            parts.retain(|it| !it.is_empty());
            if parts.len() < each {
                continue;
            }
            for id in parts.iter().flatten() {
                let (used, total) = (space[id].used as f64, space[id].total as f64);
                spread.osds.insert(
                    *id,
                    (
                        spread.domains.len(),
                        Bytes {
                            used,
                            total,
                            own: 0.0,
                        },
                    ),
                );
            }
            spread.domains.push(Domain {
                name,
                parts,
                bytes: Bytes::default(),
            });
        }
        spread
    }

    /// Returns where the copies of the `lost` OSDs go. `None` stands for all domains.
    fn targets(&self, lost: &BTreeSet<OsdId>) -> Vec<(Option<&str>, Target)> {
        let mut hits: BTreeMap<usize, Bytes> = BTreeMap::new();
        let mut all_lost = Bytes::default();
        for (domain, bytes) in lost.iter().filter_map(|id| self.osds.get(id)) {
            *hits.entry(*domain).or_default() += *bytes;
            all_lost += *bytes;
        }
        let lost_in = |domain: usize| hits.get(&domain).copied().unwrap_or_default();
        let is_alive = |domain: usize| {
            let parts = self.domains[domain].parts.iter();
            let mut left = parts.filter(|it| it.iter().any(|id| !lost.contains(id)));
            left.nth(self.each - 1).is_some()
        };
        let dead = hits.keys().filter(|it| !is_alive(**it)).count();
        let living = self.domains.len() - dead;
        let target = |before, gone, arriving| Target {
            before,
            lost: gone,
            arriving,
            root_usage: self.whole.used / self.whole.total,
        };
        let mut targets = Vec::new();
        let has_new_place = dead > 0 && living >= self.needed;
        if living > self.needed || has_new_place {
            targets.push((None, target(self.whole, all_lost, all_lost.own)));
        }
        // With a copy in every domain, each must hold all the data once, however small it is.
        if living <= self.needed {
            for domain in (0..self.domains.len()).filter(|it| is_alive(*it)) {
                let Domain {
                    name,
                    bytes: before,
                    ..
                } = &self.domains[domain];
                let gone = lost_in(domain);
                let wanted = if has_new_place {
                    self.whole.own / self.needed as f64
                } else {
                    before.own
                };
                let arriving = wanted - before.own + gone.own;
                targets.push((Some(name.as_str()), target(*before, gone, arriving)));
            }
        }
        targets
    }
}

/// Returns figures as if all OSDs were equally large, and as full as their device class. They can
/// raise a doubt, but prove nothing.
pub(super) fn estimate_space(
    (map, crush): (&OsdMap, &CrushMap),
    answers: FirstAnswers<'_>,
) -> BTreeMap<OsdId, Space> {
    const TOTAL: u64 = 1_000_000;
    let estimates = map.osds.keys().filter_map(|id| {
        let of_class = answers.space.zip(crush.classes.get(id));
        let of_class = of_class.and_then(|(space, class)| space.classes.get(class).copied());
        let (used, total) = of_class.or(answers.usage.map(|it| (it.used_bytes, it.total_bytes)))?;
        let used = (u128::from(used) * u128::from(TOTAL)).checked_div(total.into())?;
        let used = used.try_into().ok()?;
        Some((
            *id,
            Space {
                used,
                overhead: 0,
                total: TOTAL,
            },
        ))
    });
    estimates.collect()
}
