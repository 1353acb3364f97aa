//! Finds PetaSAN's replication jobs that have failed.

use std::collections::BTreeMap;

use crate::facts::FailedReplication;
use crate::monitor::checks::Evaluation;
use crate::monitor::effect::Effect;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::finding::Finding;

/// Administrators write this name into `checks.health.ignore` if they want no alerts about failed
/// replication jobs.
pub(crate) const REPLICATION: &str = "REPLICATION";

impl Evaluation<'_> {
    /// Returns the replication jobs that have failed since the previous pass.
    pub(super) fn newly_failed_jobs(
        &mut self,
        jobs: BTreeMap<String, FailedReplication>,
    ) -> BTreeMap<Entity, ProblemDetail> {
        let mut failed = BTreeMap::new();
        let before = std::mem::take(&mut self.cluster.services.failed_jobs);
        for (id, job) in jobs {
            if before.get(&id) != Some(&job.modify_index) {
                let summary = format!("{}, {}", job.name, job.source_and_target);
                let detail = ProblemDetail::Health(Finding::error(summary, Effect::Replication));
                failed.insert(Entity::Job(job.name.into()), detail);
            }
            self.cluster
                .services
                .failed_jobs
                .insert(id, job.modify_index);
        }
        failed
    }
}
