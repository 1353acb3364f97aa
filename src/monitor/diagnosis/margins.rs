//! Works out which pools are blocked, and how many more failures the worst one survives.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::pg_states::{self, NO_USABLE_COPY, RECOVERING, STALE, STUCK, UNREPORTED};
use crate::crush::placement;
use crate::crush::placement::DomainOsds;
use crate::facts::DownOsd;
use crate::facts::{CrushMap, OsdId, OsdMap, OsdTree, PlacementGroup, Pool};
use crate::stored::is_default;
use crate::text::name::Name;

/// At most this many pools are stored by name.
const MAX_NAMED: usize = 10;

/// If blocked data waits for more OSDs than this, none is named.
const MAX_AWAITED: usize = 100;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PoolMargins {
    /// Of the pools with data of clients, the one that survives the fewest further failures. `None`
    /// if all have all their copies, or if counting could mislead.
    pub worst: Option<PoolMargin>,
    /// The pools whose clients wait.
    pub blocked: PoolList,
    /// A blocked pool that has all its data, but fewer copies than its `min_size`.
    pub below_min_size: Option<PoolMargin>,
    pub blocked_groups: u64,
    /// The number of blocked groups, if all of them are in Ceph's own pools.
    pub own_blocked_groups: u64,
    /// The pools of which no manager knows, and whose clients may wait, going by the OSDs that are
    /// down.
    pub in_doubt: PoolList,
    /// Groups of which the manager knows nothing, in pools that may have lost every copy.
    pub unreported_groups: u64,
    /// Stale groups of which no acting OSD is up. `None` if Ceph has not listed its groups.
    pub orphaned_groups: Option<u64>,
    /// The OSDs that the blocked data waits for. Empty if they are too many to be named.
    pub awaited: Vec<OsdId>,
    /// Set if the data waits for some of `awaited`, but perhaps not for all. Ceph drops an OSD that
    /// is down from the lists of its placement groups.
    pub is_awaited_vague: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PoolList {
    pub count: usize,
    /// The first of them.
    pub names: Vec<Name>,
}

impl PoolList {
    pub(crate) fn add(&mut self, pool: &Name) {
        self.count += 1;
        self.names.push(pool.clone());
        self.names.truncate(MAX_NAMED);
    }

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
    pub(crate) fn new(pool: &Pool, left: usize) -> Self {
        PoolMargin {
            pool: pool.name.as_str().into(),
            left,
            size: pool.size,
            min_size: pool.min_size,
            data_chunks: pool.data_chunks,
        }
    }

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
    /// The groups of which a manager that has just started knows nothing.
    unknown: u64,
    left: usize,
    /// Set if one of the copies that a group lists is out of date.
    may_have_less: bool,
    blocked: u64,
    /// Set if a blocked group does not list the OSDs that it lacks.
    lacks_unlisted_osds: bool,
    awaited: BTreeSet<OsdId>,
}

impl Tally {
    fn new(pool: &Pool, groups: &[&PlacementGroup], tree: &OsdTree) -> Self {
        let mut tally = Tally {
            groups: groups.len(),
            unknown: 0,
            left: pool.size,
            may_have_less: false,
            blocked: 0,
            lacks_unlisted_osds: false,
            awaited: BTreeSet::new(),
        };
        for group in groups {
            let is = |words: &[&str]| pg_states::matches(&group.state, &[words]);
            if is(&UNREPORTED) {
                tally.unknown += 1;
                continue;
            }
            // A stale group keeps its old list, and even the state `active`.
            let listed = group
                .acting
                .iter()
                .filter(|id| tree.up.contains(id))
                .count();
            // The OSDs that have taken the place of dead ones are still empty.
            let too_few = pool.data_chunks.unwrap_or(1).saturating_sub(1);
            // On Ceph 14, `incomplete` may only mean that there are fewer chunks than `min_size`.
            let is_short = pool.is_erasure_coded && listed < pool.min_size && !is(&["down"]);
            let left = if is(&NO_USABLE_COPY) && !is_short {
                listed.min(too_few)
            } else {
                listed
            };
            tally.left = tally.left.min(left);
            tally.may_have_less |= is(&RECOVERING) || (left >= pool.size && is(&["degraded"]));
            let is_dead = |id| tree.down.get(id).is_some_and(DownOsd::is_unresponsive);
            let waits_for_dead_osd =
                listed < group.acting.len() && group.acting.iter().any(is_dead);
            if left < pool.min_size || is(&STUCK) || waits_for_dead_osd {
                tally.blocked += 1;
                let down: Vec<&OsdId> = group
                    .acting
                    .iter()
                    .filter(|id| tree.down.contains_key(id))
                    .collect();
                tally.lacks_unlisted_osds |= down.is_empty() || group.acting.len() < pool.size;
                tally.awaited.extend(down);
            }
        }
        tally
    }
}

/// Returns `None` if another pool, or the same, may have less left than the figures show.
fn worst_margin<'a>(
    pools: impl Iterator<Item = &'a (&'a Pool, Tally)> + Clone,
) -> Option<PoolMargin> {
    let degraded = pools.clone().filter(|(pool, tally)| tally.left < pool.size);
    let has_figures = |pool: &Pool| !pool.is_erasure_coded || pool.data_chunks.is_some();
    let worst = (degraded.clone())
        .filter(|(pool, _)| has_figures(pool))
        .map(|(pool, tally)| PoolMargin::new(pool, tally.left))
        .min_by_key(|it| (it.spare_for_data(), it.spare_for_clients()))?;
    let is_exact =
        { degraded }.all(|(pool, _)| has_figures(pool) && !pool.is_count_unsafe) && { pools }
            .all(|(_, tally)| !tally.may_have_less);
    // A figure that reassures nobody need not be exact.
    (is_exact || worst.spare_for_data() <= Some(0)).then_some(worst)
}

/// `empty` has the names of the pools without an object, if they are known.
pub(super) fn of_groups(
    groups: &[PlacementGroup],
    (map, crush): (&OsdMap, Option<&CrushMap>),
    tree: &OsdTree,
    empty: Option<&BTreeSet<String>>,
    restored: &BTreeSet<OsdId>,
) -> PoolMargins {
    let mut by_pool: BTreeMap<i64, Vec<&PlacementGroup>> = BTreeMap::new();
    for group in groups {
        by_pool.entry(group.pool).or_default().push(group);
    }
    let mut pools: Vec<(&Pool, Tally)> = by_pool
        .iter()
        .filter_map(|(id, of_pool)| Some((map.pools.get(id)?, of_pool)))
        .map(|(pool, of_pool)| (pool, Tally::new(pool, of_pool, tree)))
        .collect();
    // A pool of which nothing is known may be the worst, and seems empty.
    let is_all_known = pools.iter().all(|(_, tally)| tally.unknown == 0);
    let empty = empty.filter(|_| is_all_known);
    let is_idle = |pool: &Pool| pool.is_own() || empty.is_some_and(|it| it.contains(&pool.name));
    pools.sort_by_key(|(pool, tally)| (pool.is_own(), is_idle(pool), Reverse(tally.groups)));
    let used = pools.iter().filter(|(pool, _)| !is_idle(pool));
    let worst = worst_margin(used).filter(|_| is_all_known);
    let (mut in_doubt, mut unreported_groups) = (Vec::new(), 0);
    for (pool, tally) in pools.iter_mut().filter(|(_, tally)| tally.unknown > 0) {
        let left = crush.map_or(pool.size, |crush| {
            least_left(
                pool,
                &placement::domains(map, crush, pool.crush_rule, |id| restored.contains(&id)),
            )
        });
        if left < pool.min_size && !tree.down.is_empty() {
            (tally.blocked, tally.lacks_unlisted_osds) = (tally.blocked + tally.unknown, true);
            in_doubt.extend((!pool.is_own()).then_some(*pool));
            if left < pool.data_chunks.unwrap_or(1) {
                unreported_groups += tally.unknown;
            }
        }
    }
    pools.retain(|(_, tally)| tally.blocked > 0);
    let is_only_own = pools.iter().all(|(pool, _)| pool.is_own());
    let blocked_groups = pools.iter().map(|(_, tally)| tally.blocked).sum();
    let (awaited, is_awaited_vague) = awaited_osds(&pools, (map, crush), tree);
    let below_min_size = (pools.iter())
        .filter(|(pool, tally)| {
            tally.unknown == 0 && (!pool.is_erasure_coded || pool.data_chunks.is_some())
        })
        .map(|(pool, tally)| PoolMargin::new(pool, tally.left))
        .find(|it| it.spare_for_clients().is_none() && it.spare_for_data().is_some());
    PoolMargins {
        worst,
        below_min_size,
        blocked: PoolList::new(pools.iter().map(|(pool, _)| *pool)),
        blocked_groups,
        own_blocked_groups: if is_only_own { blocked_groups } else { 0 },
        in_doubt: PoolList::new(in_doubt.into_iter()),
        unreported_groups,
        orphaned_groups: Some(groups.iter().filter(|it| is_orphaned(it, tree)).count() as u64),
        awaited,
        is_awaited_vague,
    }
}

/// Returns whether groups are stale, but each has enough OSDs left to serve clients. Their new
/// primaries may take until the end of `mgr_stats_period` to report.
pub(crate) fn are_reports_awaited(groups: &[PlacementGroup], map: &OsdMap, tree: &OsdTree) -> bool {
    let mut stale = groups
        .iter()
        .filter(|it| pg_states::matches(&it.state, &[&STALE]))
        .peekable();
    stale.peek().is_some()
        && stale.all(|group| {
            let left = group
                .acting
                .iter()
                .filter(|id| tree.up.contains(id))
                .count();
            map.pools
                .get(&group.pool)
                .is_some_and(|it| left >= it.min_size)
        })
}

/// A group is stale as soon as its primary is down, so that state alone says nothing of its copies.
fn is_orphaned(group: &PlacementGroup, tree: &OsdTree) -> bool {
    pg_states::matches(&group.state, &[&STALE])
        && !pg_states::has_any(&group.state, &NO_USABLE_COPY)
        && !group.acting.iter().any(|id| tree.up.contains(id))
}

/// Returns the OSDs that these blocked pools wait for, and whether some of them may be needless.
fn awaited_osds(
    pools: &[(&Pool, Tally)],
    (map, crush): (&OsdMap, Option<&CrushMap>),
    tree: &OsdTree,
) -> (Vec<OsdId>, bool) {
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
    (awaited.unwrap_or_default(), is_awaited_vague)
}

/// Returns the copies that a group has left if it has an OSD in each failure domain that is hit. A
/// pool with fewer domains than copies lacked some before.
fn least_left(pool: &Pool, domains: &[DomainOsds]) -> usize {
    // The rule is unknown.
    if domains.is_empty() {
        return pool.size;
    }
    let hits = domains.iter().filter(|it| it.awaited > 0).count();
    let used = domains.iter().filter(|it| it.up + it.awaited > 0).count();
    pool.size.min(used).saturating_sub(hits)
}

/// Returns the map as if those OSDs were still down whose copies may be out of date: they were down
/// when another OSD failed, and that one has not come back.
fn without_outdated_osds(map: &OsdMap, restored: &BTreeSet<OsdId>) -> OsdMap {
    let missing = (map.osds.iter()).filter(|(id, it)| !it.is_up && !restored.contains(id));
    let failures: BTreeSet<u64> = missing.map(|(_, it)| it.down_at).collect();
    let mut map = map.clone();
    for osd in map.osds.values_mut() {
        let was_down = osd.down_at..osd.up_from;
        // A new OSD has never been down.
        if osd.down_at > 0 && !was_down.is_empty() {
            osd.is_up &= failures.range(was_down).next().is_none();
        }
    }
    map
}

/// Judges by the maps of the monitors alone, which do not show the OSDs of a placement group.
pub(super) fn of_maps(map: &OsdMap, crush: &CrushMap, restored: &BTreeSet<OsdId>) -> PoolMargins {
    let current = without_outdated_osds(map, restored);
    let mut by_rule = BTreeMap::new();
    let pools = map.pools.values().filter(|pool| {
        let [running, up_to_date] = by_rule.entry(pool.crush_rule).or_insert_with(|| {
            let is_restored = |id| restored.contains(&id);
            [map, &current].map(|it| placement::domains(it, crush, pool.crush_rule, is_restored))
        });
        !pool.is_own()
            && (least_left(pool, running) < pool.min_size
                || least_left(pool, up_to_date) < pool.data_chunks.unwrap_or(1))
    });
    PoolMargins {
        in_doubt: PoolList::new(pools),
        ..PoolMargins::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::MappedOsd;

    #[test]
    fn osd_that_missed_the_last_writes_is_no_copy() {
        let osd = |is_up, down_at, up_from| MappedOsd {
            is_up,
            down_at,
            up_from,
            ..MappedOsd::default()
        };
        let osds = [
            osd(false, 20, 5),
            osd(true, 10, 30),
            osd(true, 10, 15),
            osd(true, 25, 30),
            osd(true, 0, 30),
        ];
        let map = OsdMap {
            osds: (0..).map(OsdId).zip(osds).collect(),
            ..OsdMap::default()
        };
        let current = without_outdated_osds(&map, &BTreeSet::new()).osds;
        let usable: Vec<bool> = current.values().map(|it| it.is_up).collect();
        assert_eq!(usable, [false, false, true, true, true]);
    }
}
