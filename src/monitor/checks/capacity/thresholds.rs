//! Compares pools with their thresholds, and ends the alerts whose threshold was raised.

use super::Evaluation;
use crate::facts::SpaceUsage;
use crate::monitor::Topic;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::finding::Threshold;
use crate::monitor::problems::problem::ProblemState;

/// A pool that has used this much of its quota needs somebody today.
pub(super) const PRESSING_QUOTA_PERCENT: f64 = 95.0;

impl Evaluation<'_> {
    /// Returns whether `percent` has reached the `limit`. Once it had, it must fall below it by
    /// `checks.capacity.clear_margin_percent`.
    pub(super) fn has_reached(&self, percent: f64, limit: f64, had_reached: bool) -> bool {
        let limits = self.rules.checks.capacity.as_ref().filter(|_| had_reached);
        percent >= limit - limits.map_or(0.0, |it| it.clear_margin_percent)
    }

    /// Returns the present threshold of a pool or its quota, of which `percent` are used.
    pub(super) fn pool_threshold(&self, entity: &Entity, percent: f64) -> Option<Threshold> {
        let pools = &self.rules.checks.pools;
        let limit = match entity {
            Entity::Pool(pool) => pools.threshold(&pool.0),
            Entity::Quota(pool) => pools.threshold(&pool.0).min(PRESSING_QUOTA_PERCENT),
            _ => return None,
        };
        let known = self
            .cluster
            .problem(entity)
            .and_then(|it| it.detail.fullness()?.threshold);
        Some(Threshold {
            percent,
            limit,
            is_raised: known.is_some_and(|it| it.limit < limit) && percent < limit,
        })
    }

    /// The margin is for a figure that wobbles, so it does not apply to a threshold that was raised.
    pub(super) fn is_over(&self, entity: &Entity, threshold: Threshold) -> bool {
        let had_reached = self.cluster.is_active(entity) && !threshold.is_raised;
        self.has_reached(threshold.percent, threshold.limit, had_reached)
    }

    /// An alert that a raised threshold has ended will not return by itself, so it needs no rest.
    pub(super) fn end_below_raised_thresholds(&mut self, space: Option<&SpaceUsage>) {
        let problems = self
            .cluster
            .topic(Topic::Capacity)
            .into_iter()
            .flat_map(|it| &it.problems);
        let ended: Vec<(Entity, ProblemDetail)> = problems
            .filter(|(_, it)| it.state == ProblemState::Recovering(self.now))
            .filter_map(|(entity, it)| {
                Some((
                    entity.clone(),
                    self.with_raised_threshold(entity, &it.detail, space)?,
                ))
            })
            .collect();
        for (entity, detail) in ended {
            let topic_state = self.cluster.topics.get_mut(&Topic::Capacity);
            if let Some(problem) = topic_state.and_then(|it| it.problems.get_mut(&entity)) {
                problem.detail = detail;
                problem.resolve(self.now, self.cluster.revision);
            }
        }
    }

    /// Returns what the all-clear says about a problem, if its threshold is higher than in `known`.
    fn with_raised_threshold(
        &self,
        entity: &Entity,
        known: &ProblemDetail,
        space: Option<&SpaceUsage>,
    ) -> Option<ProblemDetail> {
        let percent = match (entity, known) {
            (_, ProblemDetail::Storage(reading)) => {
                let (_, current) = self.cluster.space.storage_of(entity)?;
                return (current.warn_percent > reading.warn_percent).then(|| known.clone());
            }
            (Entity::Pool(pool), _) => *space?.pools.get(&pool.0)?,
            (Entity::Quota(pool), _) => {
                let quota = space?.quotas.get(&pool.0)?;
                quota.or_last_exact(known.fullness()?.quota).percent()
            }
            _ => return None,
        };
        let mut fullness = known.fullness()?.clone();
        fullness.threshold = Some(
            self.pool_threshold(entity, percent)
                .filter(|it| it.is_raised)?,
        );
        Some(ProblemDetail::Full(fullness))
    }
}
