//! Works out which pools are blocked, and how many more failures the worst one survives.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::pg_states::{self, RECOVERING, STUCK};
use super::placement;
use crate::facts::{CrushMap, OsdId, OsdMap, OsdTree, PlacementGroup, Pool};
use crate::monitor::problems::entity::Name;
use crate::stored::is_default;

/// At most this many pools are stored by name.
const MAX_NAMED: usize = 10;

/// If blocked data waits for more OSDs than this, none is named.
const MAX_AWAITED: usize = 100;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PoolMargins {
    /// The pool that survives the fewest further failures; `None` if all have all their copies.
    #[serde(skip_serializing_if = "is_default")]
    pub worst: Option<PoolMargin>,
    /// The pools whose clients wait.
    #[serde(skip_serializing_if = "is_default")]
    pub blocked: PoolList,
    /// Without a manager: the pools whose clients may wait, going by the OSDs that are down.
    #[serde(skip_serializing_if = "is_default")]
    pub in_doubt: PoolList,
    /// The OSDs that the blocked data waits for. Empty if they are too many to be named.
    #[serde(skip_serializing_if = "is_default")]
    pub awaited: Vec<OsdId>,
    /// Set if the data waits for some of `awaited`, but perhaps not for all. Ceph drops an OSD that
    /// is down from the lists of its placement groups.
    #[serde(skip_serializing_if = "is_default")]
    pub is_awaited_vague: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PoolList {
    pub count: usize,
    /// The first of them.
    pub names: Vec<Name>,
}

impl PoolList {
    fn new<'a>(pools: impl Iterator<Item = &'a Pool>) -> Self {
        let mut names: Vec<Name> = pools.map(|it| it.name.as_str().into()).collect();
        let count = names.len();
        names.truncate(MAX_NAMED);
        PoolList { count, names }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PoolMargin {
    pub pool: Name,
    /// The copies or chunks on OSDs that are up, for the placement group that has the fewest.
    pub left: usize,
    pub size: usize,
    pub min_size: usize,
    /// The chunks that hold the whole data (`k`); `None` if the pool is replicated.
    pub data_chunks: Option<usize>,
}

impl PoolMargin {
    /// Returns how many more OSDs may fail before clients wait; `None` if they wait now.
    pub(crate) fn spare_for_clients(&self) -> Option<usize> {
        self.left.checked_sub(self.min_size)
    }

    /// Returns how many more OSDs may fail before data is only on OSDs that are down; `None` if
    /// that is so now.
    pub(crate) fn spare_for_data(&self) -> Option<usize> {
        self.left.checked_sub(self.data_chunks.unwrap_or(1))
    }
}

/// What the placement groups of one pool show.
struct Tally {
    groups: usize,
    left: usize,
    /// Set if a group lacks a copy, and one of those that it lists is out of date.
    may_have_less: bool,
    is_blocked: bool,
    /// Set if a blocked group does not list the OSDs that it lacks.
    lacks_unlisted_osds: bool,
    awaited: BTreeSet<OsdId>,
}

impl Tally {
    /// Returns `None` if a manager that has just started knows nothing of a group yet.
    fn new(pool: &Pool, groups: &[&PlacementGroup], tree: &OsdTree) -> Option<Self> {
        let mut tally = Tally {
            groups: groups.len(),
            left: pool.size,
            may_have_less: false,
            is_blocked: false,
            lacks_unlisted_osds: false,
            awaited: BTreeSet::new(),
        };
        for group in groups {
            if pg_states::matches(&group.state, &[&["unknown"]]) {
                return None;
            }
            // A stale group keeps its old list, and even the state `active`.
            let left = group
                .acting
                .iter()
                .filter(|id| tree.up.contains(id))
                .count();
            tally.left = tally.left.min(left);
            tally.may_have_less |=
                left < pool.size && pg_states::matches(&group.state, &[&RECOVERING]);
            if left < pool.min_size || pg_states::matches(&group.state, &[&STUCK]) {
                tally.is_blocked = true;
                let down: Vec<&OsdId> = group
                    .acting
                    .iter()
                    .filter(|id| tree.down.contains_key(id))
                    .collect();
                tally.lacks_unlisted_osds |= down.is_empty() || group.acting.len() < pool.size;
                tally.awaited.extend(down);
            }
        }
        Some(tally)
    }
}

/// Returns `None` if another pool, or the same, may have less left than the figures show.
fn worst_margin(pools: &[(&Pool, Tally)]) -> Option<PoolMargin> {
    let degraded = || pools.iter().filter(|(pool, tally)| tally.left < pool.size);
    let has_figures = |pool: &Pool| !pool.is_erasure_coded || pool.data_chunks.is_some();
    let worst = degraded()
        .filter(|(pool, _)| has_figures(pool))
        .map(|(pool, tally)| PoolMargin {
            pool: pool.name.as_str().into(),
            left: tally.left,
            size: pool.size,
            min_size: pool.min_size,
            data_chunks: pool.data_chunks,
        })
        .min_by_key(|it| (it.spare_for_data(), it.spare_for_clients()))?;
    let is_exact = degraded().all(|(pool, tally)| has_figures(pool) && !tally.may_have_less);
    // A figure that reassures nobody need not be exact.
    (is_exact || worst.spare_for_data() <= Some(0)).then_some(worst)
}

pub(super) fn of_groups(
    groups: &[PlacementGroup],
    map: &OsdMap,
    crush: Option<&CrushMap>,
    tree: &OsdTree,
) -> PoolMargins {
    let mut by_pool: BTreeMap<i64, Vec<&PlacementGroup>> = BTreeMap::new();
    for group in groups {
        by_pool.entry(group.pool).or_default().push(group);
    }
    let tallies: Option<Vec<(&Pool, Tally)>> = by_pool
        .iter()
        .filter_map(|(id, of_pool)| Some((map.pools.get(id)?, of_pool)))
        .map(|(pool, of_pool)| Some((pool, Tally::new(pool, of_pool, tree)?)))
        .collect();
    // The pool of which nothing is known may be the worst.
    let Some(mut pools) = tallies else {
        return PoolMargins::default();
    };
    // Ceph's own pools, such as `.mgr`, are the smallest and matter least.
    pools.sort_by_key(|(_, tally)| Reverse(tally.groups));
    let worst = worst_margin(&pools);
    pools.retain(|(_, tally)| tally.is_blocked);
    let listed: BTreeSet<OsdId> = pools
        .iter()
        .flat_map(|(_, it)| &it.awaited)
        .copied()
        .collect();
    let vague = pools.iter().filter(|(_, tally)| tally.lacks_unlisted_osds);
    let rules: BTreeSet<i64> = vague.map(|(pool, _)| pool.crush_rule).collect();
    let mut awaited = listed.clone();
    for rule in rules {
        let of_rule = crush.and_then(|crush| placement::osds_of_rule(map, crush, rule));
        let down = tree.down.iter().filter(|(_, osd)| !osd.is_destroyed());
        let ids = down.map(|(id, _)| *id);
        awaited.extend(ids.filter(|id| of_rule.as_ref().is_none_or(|it| it.contains(id))));
    }
    let is_awaited_vague = awaited.len() > listed.len().max(1);
    let awaited = Some(Vec::from_iter(awaited)).filter(|it| it.len() <= MAX_AWAITED);
    PoolMargins {
        worst,
        blocked: PoolList::new(pools.iter().map(|(pool, _)| *pool)),
        in_doubt: PoolList::default(),
        awaited: awaited.unwrap_or_default(),
        is_awaited_vague,
    }
}

/// Judges by the maps of the monitors alone. They do not show which OSDs a placement group has, so
/// this finds the pools that are blocked if one group has an OSD in each failure domain that is
/// hit.
pub(super) fn of_maps(map: &OsdMap, crush: &CrushMap) -> PoolMargins {
    let mut hits_by_rule = BTreeMap::new();
    let pools = map.pools.values().filter(|pool| {
        let hits = hits_by_rule
            .entry(pool.crush_rule)
            .or_insert_with(|| placement::domains_hit(map, crush, pool.crush_rule));
        pool.size.saturating_sub(*hits) < pool.min_size
    });
    PoolMargins {
        in_doubt: PoolList::new(pools),
        ..PoolMargins::default()
    }
}
