//! The steps for storage, OSDs and pools that are too full.

use super::{Steps, shell};
use crate::config::CheckName;
use crate::facts::{Application, Quota};
use crate::mail::alert::ContentBuilder;
use crate::mail::render::blocks::Step;
use crate::mail::wording::causes::CauseGroup;
use crate::mail::wording::phrases::{format_threshold, quote_word};
use crate::monitor::Category;
use crate::monitor::codes::leading_number;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::ProblemDetail;
use crate::tr;

/// An OSD that is this full refuses writes whatever the ratio is (`osd_failsafe_full_ratio`).
const FAILSAFE_PERCENT: f64 = 97.0;

/// Even with the balancer, OSDs differ by some percent, so above this some stay over Ceph's limit of
/// 85 % for a warning.
pub(super) const MAX_BALANCED_PERCENT: f64 = 80.0;

/// Nobody means Ceph to stop at less than this.
const MIN_SENSIBLE_PERCENT: f64 = 50.0;

/// Returns a quota with about a fifth more room, as `ceph` reads it: `1200`, or `120G`.
fn higher_quota(quota: Quota) -> String {
    let reached = quota.used.max(quota.limit);
    let higher = reached.saturating_add(reached.div_ceil(5));
    let mut units = [("T", 1 << 40), ("G", 1 << 30), ("M", 1 << 20)].into_iter();
    // Two digits keep the rounding small.
    let unit = units.find(|(_, bytes)| !quota.is_of_objects && higher >= 10 * bytes);
    let (suffix, size) = unit.unwrap_or(("", 1));
    format!("{}{suffix}", higher.div_ceil(size))
}

impl ContentBuilder<'_> {
    pub(super) fn add_steps_for_space(&self, cause: &CauseGroup<'_>, steps: &mut Steps) {
        let catalog = &self.sender.catalog;
        let is_any =
            |is: fn(&ProblemDetail) -> bool| cause.entities.iter().any(|(_, it)| is(&it.detail));
        let is_of_quota =
            |what: &ProblemDetail| matches!(what, ProblemDetail::Full(it) if it.is_quota);
        // A writer would soon use up whatever room the other steps make.
        let growing = self.notification.cluster.active(Category::Capacity);
        steps.extend(growing.filter_map(|(it, _)| self.step_to_stop_writer(it)));
        if is_any(is_of_quota) {
            steps.push(self.step_for_quota(cause));
        }
        if cause.entities.iter().all(|(_, it)| is_of_quota(&it.detail)) {
            return;
        }
        // Deleting data would not mend a limit that somebody has mistyped.
        let is_storage_full = is_any(|what| matches!(what, ProblemDetail::Storage(_)));
        if let Some(step) = self.step_for_low_ratio().filter(|_| !is_storage_full) {
            return steps.push(step);
        }
        // If Ceph refuses writes because OSDs are full, its manual recommends raising the limit for
        // a short time (section "Health checks", OSD_FULL).
        let mut for_limit = cause
            .full_osds()
            .into_iter()
            .flat_map(|_| self.steps_for_full_ratio());
        let raise = for_limit.next();
        let mut for_room = Steps::default();
        // `ProblemDetail::Storage` means that the storage as a whole is too full. Otherwise, only
        // some OSDs are full, because the data is badly distributed.
        if is_storage_full || self.do_all_osds_lack_room(cause) {
            for_room.push(tr!(catalog, "step-make-room"));
        } else {
            // The balancer waits while copies are missing.
            if !self.are_copies_missing() {
                for_room.push(self.step_to_balance());
                for_room.push(tr!(catalog, "step-osd-use"));
            } else {
                for_room.push(tr!(catalog, "step-backfill-full"));
            }
        }
        for_room.extend(for_limit);
        match raise {
            // Clients can then write again, so whatever else is broken is next.
            Some(step) => {
                steps.push(step);
                steps.deferred.extend(for_room.listed);
            }
            None => steps.extend(for_room.listed),
        }
    }

    /// Returns `None` unless the entity is a pool that grows fast.
    pub(super) fn step_to_stop_writer(&self, entity: &Entity) -> Option<Step> {
        let (catalog, cluster) = (&self.sender.catalog, self.notification.cluster);
        let name = entity.filling_pool()?;
        let application = (cluster.diagnosis.growing_pools.get(name)).and_then(|it| it.application);
        let word = shell::word(&name.0);
        let (kind, command) = match application {
            Some(Application::Rbd) => ("rbd", format!("rbd perf image iotop --pool {word}")),
            Some(Application::Cephfs) => ("cephfs", "getfattr -n ceph.dir.rbytes FOLDER/*".into()),
            Some(Application::Rgw) => ("rgw", "radosgw-admin bucket stats".into()),
            None => ("other", format!("ceph osd pool stats {word}")),
        };
        let pool = quote_word(catalog, name);
        let text = tr!(catalog, "step-stop-writer", pool, kind);
        Some(Step::with_command(text, &command))
    }

    pub(super) fn step_for_low_ratio(&self) -> Option<Step> {
        let (catalog, diagnosis) = (&self.sender.catalog, &self.notification.cluster.diagnosis);
        let ratios = [
            (diagnosis.full_percent, "ceph osd set-full-ratio 0.95"),
            (
                diagnosis.backfill_full_percent,
                "ceph osd set-backfillfull-ratio 0.9",
            ),
        ];
        let (percents, commands): (Vec<f64>, Vec<String>) = (ratios.into_iter())
            .filter_map(|(percent, command)| Some((percent?, command.to_owned())))
            .filter(|(percent, _)| *percent < MIN_SENSIBLE_PERCENT)
            .unzip();
        let limit = format_threshold(catalog, (percents.first()? * 10.0).round() / 10.0);
        let text = tr!(catalog, "step-low-ratio", limit);
        Some(Step { text, commands })
    }

    fn do_all_osds_lack_room(&self, cause: &CauseGroup<'_>) -> bool {
        let cluster = self.notification.cluster;
        let fullness = cause
            .entities
            .iter()
            .filter_map(|(_, it)| match &it.detail {
                ProblemDetail::Full(fullness) => Some(&fullness.ceph_messages),
                _ => None,
            });
        // "2 nearfull osd(s)"
        let of_osds = fullness.flatten().filter(|it| it.contains("osd"));
        let full: u64 = of_osds.filter_map(|it| leading_number(it)).sum();
        let all = cluster
            .checks
            .get(&CheckName::Osds)
            .map_or(0, |it| it.total as u64);
        let emptiest = cluster
            .storages()
            .iter()
            .map(|(_, it)| it.percent)
            .reduce(f64::min);
        (all > 0 && full > all / 2) || emptiest.is_some_and(|it| it > MAX_BALANCED_PERCENT)
    }

    fn step_to_balance(&self) -> Step {
        let (catalog, diagnosis) = (&self.sender.catalog, &self.notification.cluster.diagnosis);
        let mut step = Step::from(match diagnosis.is_balancer_on {
            _ if diagnosis.lacks_balancer_mode => tr!(catalog, "step-balance"),
            Some(true) => tr!(catalog, "step-balancer-is-on"),
            Some(false) => tr!(catalog, "step-balance"),
            // Ceph 14 needs a mode, but setting one blindly would replace the administrator's.
            None if diagnosis.is_nautilus => tr!(catalog, "step-balancer-unknown"),
            None => tr!(catalog, "step-balance-if-off"),
        });
        // Unlike `upmap`, this mode works with clients of any age.
        if diagnosis.lacks_balancer_mode {
            step.commands
                .insert(0, "ceph balancer mode crush-compat".to_owned());
        }
        step
    }

    fn step_for_quota(&self, cause: &CauseGroup<'_>) -> Step {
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
                let kind = if quota.is_of_objects {
                    "max_objects"
                } else {
                    "max_bytes"
                };
                let example = higher_quota(quota);
                // The name comes in last, because a colon in it would move the start of the command.
                let mut step = Step::from(if quota.percent() >= 100.0 {
                    tr!(catalog, "step-quota-reached", pool = "POOL", kind, example)
                } else {
                    tr!(catalog, "step-raise-quota", pool = "POOL", kind, example)
                });
                for text in step.commands.iter_mut().chain([&mut step.text]) {
                    *text = text.replace("POOL", &shell::word(&pool.0));
                }
                step
            }
            None => tr!(catalog, "step-quota").into(),
        }
    }

    /// Returns the step that raises the limit, and then the step that sets the limit back.
    fn steps_for_full_ratio(&self) -> Vec<String> {
        let catalog = &self.sender.catalog;
        let Some(percent) = self.notification.cluster.diagnosis.full_percent else {
            return vec![tr!(catalog, "step-full-ratio")];
        };
        if percent + 1.0 >= FAILSAFE_PERCENT {
            return Vec::new();
        }
        let [ratio, raised] =
            [percent, percent + 1.0].map(|it| ((it * 100.0).round() / 1e4).to_string());
        vec![
            tr!(catalog, "step-raise-full-ratio", raised),
            tr!(catalog, "step-restore-full-ratio", ratio),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proposed_quota_is_above_the_old_one_and_the_usage() {
        for (used, limit, is_of_objects, expected) in [
            (90 << 30, 100 << 30, false, "120G"),
            (2 << 40, 1 << 40, false, "2458G"),
            (1, 1, false, "2"),
            (0, 100_000_000, true, "120000000"),
        ] {
            let quota = Quota {
                used,
                limit,
                is_of_objects,
                is_exact: true,
            };
            assert_eq!(higher_quota(quota), expected);
        }
    }
}
