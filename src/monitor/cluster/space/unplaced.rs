//! Finds the pools whose CRUSH rule has too few OSDs. Ceph's health is wrong about both kinds: a
//! pool with data stays `active+clean` although its clients hang, and the inactive placement
//! groups of a new pool look like an outage.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::crush::placement;
use crate::facts::{
    CrushMap, Evidence, Health, HealthCheck, HealthSeverity, OsdMap, PlacementGroup, Pool,
    SpaceUsage,
};
use crate::monitor::codes;
use crate::monitor::diagnosis::pg_states;
use crate::stored::is_default;
use crate::text::name::Name;

/// The state keeps at most this many, and a summary names the first few.
const MAX_POOLS: usize = 100;
const MAX_NAMED: usize = 4;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UnplacedPools {
    /// For each pool, whether a pass has seen an object in it. After a restart, the manager shows a
    /// pool without OSDs as empty, so one that is in doubt at the very first pass counts as used.
    has_held_data: Option<BTreeMap<String, bool>>,
    /// The id behind each name. A renamed pool keeps what is known of it.
    #[serde(skip_serializing_if = "is_default")]
    ids: BTreeMap<String, i64>,
    #[serde(skip_serializing_if = "is_default")]
    pools: Vec<UnplacedPool>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UnplacedPool {
    pub name: Name,
    /// The CRUSH bucket at which the rule begins, such as `default~ssd`.
    pub root: Name,
    /// The number of copies or chunks that the rule can place, and that the pool has.
    pub places: usize,
    pub size: usize,
    has_held_data: bool,
    /// The number of its placement groups in each state.
    states: BTreeMap<String, u64>,
}

impl UnplacedPool {
    fn code(&self) -> &'static str {
        if self.has_held_data {
            codes::POOL_WITHOUT_OSDS
        } else {
            codes::NEW_POOL_WITHOUT_OSDS
        }
    }
}

/// Returns whether the first answers give a reason to look at this pool's rule.
fn is_in_doubt(pool: &str, health: &Health, space: &SpaceUsage) -> bool {
    space
        .pool_space
        .get(pool)
        .is_some_and(|it| it.room == 0 || (it.objects == 0 && pg_states::idle(health) > 0))
}

pub(crate) fn is_any_in_doubt(health: &Health, space: &SpaceUsage) -> bool {
    space
        .pool_space
        .keys()
        .any(|it| is_in_doubt(it, health, space))
}

impl UnplacedPools {
    /// Returns the pools that the health check with this code is about.
    pub(crate) fn with_code(&self, code: &str) -> Vec<&UnplacedPool> {
        self.pools.iter().filter(|it| it.code() == code).collect()
    }

    /// What was found stays until Ceph's figures or maps show otherwise.
    pub(crate) fn observe(&mut self, health: &Health, space: &SpaceUsage, evidence: &Evidence) {
        // A manager that has just started lists no pool.
        if health.is_stale || (!space.has_pools() && !health.pg_states.is_empty()) {
            return;
        }
        self.follow_ids(&space.pool_ids);
        let was_used = |name: &str| match &self.has_held_data {
            Some(known) => known.get(name) == Some(&true),
            None => is_in_doubt(name, health, space),
        };
        let pools = space
            .pool_space
            .iter()
            .map(|(name, it)| (name.clone(), it.objects > 0 || was_used(name)));
        self.has_held_data = Some(pools.collect());
        self.pools
            .retain(|it| is_in_doubt(&it.name.0, health, space));
        if let (Some(map), Some(crush), Some(groups)) =
            (&evidence.osd_map, &evidence.crush_map, &evidence.groups)
        {
            let in_doubt = map
                .pools
                .iter()
                .filter(|(_, it)| !it.is_own() && is_in_doubt(&it.name, health, space));
            let found = in_doubt.filter_map(|(id, pool)| {
                self.examine(
                    pool,
                    (map, crush),
                    groups.iter().filter(|it| it.pool == *id),
                )
            });
            self.pools = found.take(MAX_POOLS).collect();
        }
    }

    /// Gives what is known of each pool its present name, and forgets the pools that were deleted.
    fn follow_ids(&mut self, ids: &BTreeMap<String, i64>) {
        let before = std::mem::replace(&mut self.ids, ids.clone());
        let names: BTreeMap<i64, &String> = ids.iter().map(|(name, id)| (*id, name)).collect();
        let rename = |old: &String| match before.get(old) {
            Some(id) => names.get(id).map(|it| (*it).clone()),
            None => Some(old.clone()),
        };
        if let Some(known) = &mut self.has_held_data {
            *known = known
                .iter()
                .filter_map(|(old, it)| Some((rename(old)?, *it)))
                .collect();
        }
        self.pools.retain_mut(|it| {
            rename(&it.name.0)
                .map(|name| it.name = name.into())
                .is_some()
        });
    }

    fn examine<'a>(
        &self,
        pool: &Pool,
        (map, crush): (&OsdMap, &CrushMap),
        groups: impl Iterator<Item = &'a PlacementGroup>,
    ) -> Option<UnplacedPool> {
        let has_held_data = self.has_held_data.as_ref()?.get(&pool.name) != Some(&false);
        let places = placement::places_at_best(map, crush, pool)?;
        // While the rule finds any OSD, the former OSDs go on serving the data.
        let needed = if has_held_data { 1 } else { pool.min_size };
        if places >= needed || placement::unknown_step(crush, pool.crush_rule).is_some() {
            return None;
        }
        let mut states = BTreeMap::new();
        groups.for_each(|it| *states.entry(it.state.clone()).or_default() += 1);
        Some(UnplacedPool {
            name: pool.name.as_str().into(),
            root: placement::root_of(crush, pool.crush_rule)?.into(),
            places,
            size: pool.size,
            has_held_data,
            states,
        })
    }

    /// Gives these pools health checks of their own, in place of what Ceph says about them.
    pub(crate) fn correct_health(&self, health: &mut Health) {
        if self.pools.is_empty() {
            return;
        }
        for (state, number) in self.pools.iter().flat_map(|it| &it.states) {
            health
                .pg_states
                .entry(state.clone())
                .and_modify(|it| *it = it.saturating_sub(*number));
        }
        health.pg_states.retain(|_, it| *it > 0);
        if pg_states::idle(health) == 0 {
            health.checks.remove(codes::PG_AVAILABILITY);
        }
        if !pg_states::any(health, &[&pg_states::INCOMPLETE]) {
            health.checks.remove(codes::PG_DEGRADED);
        }
        for code in self
            .pools
            .iter()
            .map(UnplacedPool::code)
            .collect::<BTreeSet<_>>()
        {
            let pools = self.with_code(code);
            let names: Vec<String> = pools
                .iter()
                .take(MAX_NAMED)
                .map(|it| format!("pool '{}'", it.name))
                .collect();
            let summary = format!(
                "{} pool(s) found by petanotify, not by Ceph: {}",
                pools.len(),
                names.join(", ")
            );
            health.checks.insert(
                code.to_owned(),
                HealthCheck {
                    severity: HealthSeverity::Warning,
                    summary,
                },
            );
        }
    }

    /// Ceph shows such a pool as full, and its rule says nothing about the recovery of others.
    pub(crate) fn remove_from(&self, space: &mut SpaceUsage, evidence: &mut Evidence) {
        for UnplacedPool { name, .. } in &self.pools {
            space.pools.remove(&name.0);
            space.pool_space.remove(&name.0);
            if let Some(map) = &mut evidence.osd_map {
                map.pools.retain(|_, it| it.name != name.0);
            }
        }
    }
}
