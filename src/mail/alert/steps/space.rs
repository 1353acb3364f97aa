//! The steps for storage, OSDs and pools that are too full.

use super::Steps;
use crate::mail::alert::ContentBuilder;
use crate::mail::wording::causes::CauseGroup;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::ProblemDetail;
use crate::text::shell_quote;
use crate::tr;

/// An OSD that is this full refuses writes whatever the ratio is (`osd_failsafe_full_ratio`).
const FAILSAFE_PERCENT: f64 = 97.0;

impl ContentBuilder<'_> {
    pub(super) fn add_steps_for_space(&self, cause: &CauseGroup<'_>, steps: &mut Steps) {
        let catalog = &self.sender.catalog;
        let is_any =
            |is: fn(&ProblemDetail) -> bool| cause.entities.iter().any(|(_, it)| is(&it.detail));
        let is_of_quota =
            |what: &ProblemDetail| matches!(what, ProblemDetail::Full(it) if it.is_quota);
        if is_any(is_of_quota) {
            steps.push(self.step_for_quota(cause));
        }
        if cause.entities.iter().all(|(_, it)| is_of_quota(&it.detail)) {
            return;
        }
        // If Ceph refuses writes because OSDs are full, its manual recommends raising the limit for
        // a short time (section "Health checks", OSD_FULL).
        if is_any(|what| matches!(what, ProblemDetail::Full(it) if it.is_read_only && !it.is_quota))
        {
            steps.extend(self.step_to_raise_full_ratio());
        }
        // `ProblemDetail::Storage` means that the storage as a whole is too full. Otherwise, only
        // some OSDs are full, because the data is badly distributed.
        if is_any(|what| matches!(what, ProblemDetail::Storage(_))) {
            steps.push(tr!(catalog, "step-make-room"));
        } else {
            steps.push(tr!(catalog, "step-balance"));
            steps.push(tr!(catalog, "step-osd-use"));
        }
    }

    fn step_for_quota(&self, cause: &CauseGroup<'_>) -> String {
        let catalog = &self.sender.catalog;
        let pools = cause
            .entities
            .iter()
            .filter_map(|(entity, it)| match (entity, &it.detail) {
                (Entity::Quota(pool), ProblemDetail::Full(full)) => Some((pool, full.quota?)),
                _ => None,
            });
        match pools.max_by(|(_, one), (_, other)| one.percent().total_cmp(&other.percent())) {
            Some((pool, quota)) => {
                let pool = shell_quote(&pool.to_string());
                let kind = if quota.is_of_objects {
                    "max_objects"
                } else {
                    "max_bytes"
                };
                tr!(catalog, "step-raise-quota", pool, kind)
            }
            None => tr!(catalog, "step-quota"),
        }
    }

    fn step_to_raise_full_ratio(&self) -> Option<String> {
        let catalog = &self.sender.catalog;
        let Some(percent) = self.notification.cluster.diagnosis.full_percent else {
            return Some(tr!(catalog, "step-full-ratio"));
        };
        let [ratio, raised] = [percent, percent + 1.0].map(|it| (it * 100.0).round() / 1e4);
        let [ratio, raised] = [ratio, raised].map(|it| it.to_string());
        (percent + 1.0 < FAILSAFE_PERCENT)
            .then(|| tr!(catalog, "step-raise-full-ratio", ratio, raised))
    }
}
