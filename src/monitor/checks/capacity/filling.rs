//! Finds the pools that grow so fast that Ceph will refuse writes within hours.

use std::collections::BTreeMap;

use super::Evaluation;
use crate::config::GrowthAlert;
use crate::facts::{Health, SpaceUsage};
use crate::monitor::cluster::space::rises::Activity;
use crate::monitor::diagnosis::pg_states;
use crate::monitor::harm::Urgency;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::filling::{Filling, Limit};
use crate::monitor::{Category, age};
use crate::text::name::Name;
use crate::timing::{LAST_WARNING, STOP_FAR};

/// Returns whether Ceph says that a limit of this kind is reached. A full OSD hides a quota.
fn does_ceph_report(limit: Limit, problems: &BTreeMap<Entity, ProblemDetail>) -> bool {
    let full = problems.get(&Entity::Full);
    matches!(full, Some(ProblemDetail::Full(it)) if !it.is_quota || limit != Limit::FullOsd)
}

impl Evaluation<'_> {
    /// `others` has all other problems with space that this pass has found.
    pub(super) fn filling_pools(
        &mut self,
        space: &SpaceUsage,
        health: Option<&Health>,
        others: &BTreeMap<Entity, ProblemDetail>,
    ) -> Vec<(Entity, ProblemDetail)> {
        let known: BTreeMap<Name, Filling> = (self.cluster.active(Category::Capacity))
            .filter_map(|(entity, it)| {
                Some((entity.filling_pool()?.clone(), *it.detail.filling()?))
            })
            .collect();
        let activity = Activity {
            is_data_moving: health
                .is_none_or(|it| !it.pg_states.keys().all(|state| pg_states::is_clean(state))),
            data_bytes: health.and_then(|it| it.data_bytes),
        };
        let least = |pool: &Name| known.get(pool).map_or(Urgency::No, |it| it.urgency);
        let now = self.now;
        (self.cluster.space.rises).observe(space, activity, least, now);

        let highest = match self.rules.checks.pools.growth {
            GrowthAlert::Now => Urgency::Now,
            GrowthAlert::Today => Urgency::Today,
            GrowthAlert::Off => return Vec::new(),
        };
        // A mail about a limit must not say "can wait" while a writer heads for the next one.
        let is_limit_passed = others.keys().any(|it| !self.cluster.is_active(it));
        let mut found = self.cluster.space.rises.fillings.clone();
        for filling in found.values_mut().filter(|_| is_limit_passed) {
            if filling.stop.is_some_and(|it| age(now, it) <= STOP_FAR) {
                filling.urgency = filling.urgency.max(Urgency::Today);
            }
        }
        found.retain(|_, it| it.urgency > Urgency::No);
        // A pool that can grow no more is not well. Its writer is still the cause.
        for (pool, filling) in known {
            let last = found.get(&pool).copied().unwrap_or(filling);
            if self.is_at_its_limit(&pool, &last, space, others) {
                // The figures reach the limit before Ceph's warning, which then takes over the urgency.
                let is_confirmed =
                    filling.has_stopped_writes() || does_ceph_report(last.limit, others);
                let stop = (!is_confirmed).then_some(now);
                let urgency = last.urgency.max(filling.urgency);
                found.insert(
                    pool,
                    Filling {
                        stop,
                        urgency,
                        ..last
                    },
                );
            } else if self.cluster.space.rises.is_unsure_of(&pool) && !last.has_stopped_writes() {
                found.insert(pool, last);
            }
        }
        found
            .values_mut()
            .for_each(|it| it.urgency = it.urgency.min(highest));
        let problems = found.into_iter();
        problems
            .map(|(pool, it)| (Entity::Filling(pool), ProblemDetail::Filling(it)))
            .collect()
    }

    fn is_at_its_limit(
        &self,
        pool: &Name,
        filling: &Filling,
        space: &SpaceUsage,
        others: &BTreeMap<Entity, ProblemDetail>,
    ) -> bool {
        match filling.limit {
            Limit::FullOsd => {
                let has_no_room = space.pool_space.get(&pool.0).is_some_and(|it| it.room == 0);
                let is_any_full = does_ceph_report(Limit::FullOsd, others);
                // The full OSD may be one that this pool does not use.
                let is_due = |stop| age(self.now, stop) <= LAST_WARNING;
                has_no_room || (is_any_full && filling.stop.is_none_or(is_due))
            }
            Limit::ByteQuota | Limit::ObjectQuota => {
                let quota = space.quotas.get(&pool.0);
                quota.is_some_and(|it| it.used >= it.limit)
            }
        }
    }
}
