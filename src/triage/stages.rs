//! A pool that grows fast passes many limits, which a mail need not name as further faults.

use crate::monitor::cluster::Cluster;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::filling::Limit;

type Lack<'a> = (&'a Entity, &'a ProblemDetail);

/// Returns whether the growth of a pool explains that this limit is passed. It never stands for
/// refused writes.
pub(super) fn covers(cluster: &Cluster, growth: Lack<'_>, limit: Lack<'_>) -> bool {
    let pool = growth.0.filling_pool();
    let fills_osds = growth
        .1
        .filling()
        .is_some_and(|it| it.limit == Limit::FullOsd);
    match limit {
        (Entity::Quota(name), ProblemDetail::Full(it)) => {
            pool == Some(name) && !fills_osds && it.quota.is_some_and(|it| it.used < it.limit)
        }
        (Entity::NearlyFull, ProblemDetail::Full(it)) if it.is_quota => false,
        (Entity::Class(class), _) => {
            let growing = pool.and_then(|it| cluster.diagnosis.growing_pools.get(it));
            fills_osds && growing.is_some_and(|it| it.class.as_ref() == Some(class))
        }
        // With several classes, the pool or OSD may be of another one.
        (Entity::Storage | Entity::BackfillFull | Entity::Pool(_) | Entity::NearlyFull, _) => {
            fills_osds && cluster.space.classes.is_empty()
        }
        _ => false,
    }
}
