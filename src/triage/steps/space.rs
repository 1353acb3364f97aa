//! The steps for storage, OSDs and pools that are too full.

use super::list::StepList;
use crate::config::CheckName;
use crate::facts::Quota;
use crate::monitor::Category;
use crate::monitor::assessment::statement::Data;
use crate::monitor::cluster::Cluster;
use crate::monitor::codes::details;
use crate::monitor::codes::{CodeStep, leading_number};
use crate::monitor::diagnosis::Diagnosis;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::Problem;
use crate::monitor::problems::usage::OsdUsage;
use crate::triage::action::{Action, Step};
use crate::triage::groups::CauseGroup;
use crate::triage::shell;
use crate::triage::shell::{Command, QuotaKind};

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

pub(super) fn add_steps(cluster: &Cluster, fault: &CauseGroup<'_>, steps: &mut StepList) {
    let details = || fault.entities.iter().map(|(_, it)| &it.detail);
    let is_of_quota = |detail: &ProblemDetail| detail.fullness().is_some_and(|it| it.is_quota);
    // A writer would soon use up whatever room the other steps make.
    steps.extend(
        cluster
            .active(Category::Capacity)
            .filter(|(_, it)| !(it.is_acknowledged() && it.is_background()))
            .filter_map(|(it, _)| stop_writer(&cluster.diagnosis, it)),
    );
    if details().any(is_of_quota) {
        steps.push(raise_quota(fault));
    }
    if details().all(is_of_quota) {
        return;
    }
    let is_storage_full = details().any(|it| matches!(it, ProblemDetail::Storage(_)));
    // Deleting data would not mend a limit that somebody has mistyped.
    if let Some(step) = correct_low_ratio(&cluster.diagnosis).filter(|_| !is_storage_full) {
        return steps.push(step);
    }
    let make_room = if !is_uneven(cluster, fault) || do_most_osds_lack_room(cluster, fault) {
        vec![CodeStep::MakeRoom.into()]
    } else if are_copies_missing(cluster) {
        // The balancer waits while copies are missing.
        vec![CodeStep::BackfillFull.into()]
    } else {
        // The balancer takes hours, and evens out the number of groups rather than the usage.
        let full = fault.full_osds().into_iter();
        let reweight = full.flat_map(|(_, problem)| reweight_full_osds(cluster, problem));
        let later = [
            balance(cluster),
            Action::MakeRoomIfBalancerFails.quoting(Command::OsdUsage),
        ];
        reweight.chain(later).collect()
    };
    match fault.full_osds().and_then(|_| raise_full_ratio(cluster)) {
        // Clients can then write again, so whatever else is broken is next.
        Some((raise, restore)) => {
            steps.push(raise);
            steps.defer(make_room.into_iter().chain(restore));
        }
        None => steps.extend(make_room),
    }
}

/// Returns a step for the fullest OSD, and for each other one that Ceph calls full.
fn reweight_full_osds(cluster: &Cluster, problem: &Problem) -> Vec<Step> {
    let lines = problem.detail.details().iter();
    let full: Vec<_> = lines.filter_map(|line| details::full_osd(line)).collect();
    let measured = cluster.diagnosis.fullest_osds.iter().enumerate();
    let wanted = measured.filter(|(rank, usage)| *rank == 0 || full.contains(&usage.osd));
    let steps = wanted.filter_map(|(_, usage)| {
        let command = Command::reweight(usage.osd, usage.lower_weight?);
        Some(Action::Reweight(usage.osd).quoting(command))
    });
    steps.collect()
}

/// Returns whether measured usage shows that the balancer can make room.
fn is_uneven(cluster: &Cluster, fault: &CauseGroup<'_>) -> bool {
    // Without `ceph osd df`, Ceph's warning is the only figure of an OSD.
    let has_full_osd = fault.entities.iter().any(|(entity, it)| {
        matches!(
            entity,
            Entity::NearlyFull | Entity::BackfillFull | Entity::Full
        ) && it.detail.fullness().is_some_and(|full| !full.is_quota)
    });
    // An alert about a device class concerns only its own OSDs. Any other concerns the fullest one.
    let own = fault
        .entities
        .iter()
        .find_map(|(entity, _)| cluster.space.storage_of(entity));
    let fullest = cluster.fullest_osd(own.filter(|_| !has_full_osd).and_then(|(class, _)| class));
    cluster
        .space
        .storages()
        .into_iter()
        .any(|(class, average)| {
            let is_above = |osd: &OsdUsage| {
                (class.is_none() || class == osd.class.as_ref()) && osd.is_far_above(average)
            };
            average.percent <= MAX_BALANCED_PERCENT && fullest.map_or(has_full_osd, is_above)
        })
}

/// Returns `None` unless the entity is a pool that grows fast.
pub(super) fn stop_writer(diagnosis: &Diagnosis, entity: &Entity) -> Option<Step> {
    let pool = entity.filling_pool()?;
    let growing = diagnosis
        .growing_pools
        .get(pool)
        .cloned()
        .unwrap_or_default();
    Some(
        Action::StopWriter(pool.clone(), growing.application)
            .running([shell::find_writer(pool, &growing)]),
    )
}

/// Restores Ceph's default for each ratio that is implausibly low.
pub(super) fn correct_low_ratio(diagnosis: &Diagnosis) -> Option<Step> {
    let ratios = [
        (diagnosis.full_percent, Command::SetFullRatio(0.95)),
        (
            diagnosis.backfill_full_percent,
            Command::SetBackfillFullRatio(0.9),
        ),
    ];
    let (percents, commands): (Vec<f64>, Vec<Command>) = ratios
        .into_iter()
        .filter_map(|(percent, command)| Some((percent?, command)))
        .filter(|(percent, _)| *percent < MIN_SENSIBLE_PERCENT)
        .unzip();
    let percent = (percents.first()? * 10.0).round() / 10.0;
    Some(Action::CorrectLowRatio { percent }.running(commands))
}

fn are_copies_missing(cluster: &Cluster) -> bool {
    cluster.assessment().data().any(|data| {
        matches!(
            data,
            Data::Stranded(_) | Data::Unfound(_) | Data::Margin(_) | Data::Missing { .. }
        )
    })
}

fn do_most_osds_lack_room(cluster: &Cluster, fault: &CauseGroup<'_>) -> bool {
    let messages = fault
        .entities
        .iter()
        .filter_map(|(_, it)| it.detail.fullness())
        .flat_map(|it| &it.ceph_messages);
    // "2 nearfull osd(s)"
    let full: u64 = messages
        .filter(|it| it.contains("osd"))
        .filter_map(|it| leading_number(it))
        .sum();
    let all = cluster
        .checks
        .get(&CheckName::Osds)
        .map_or(0, |it| it.total as u64);
    let emptiest = cluster
        .space
        .storages()
        .iter()
        .map(|(_, it)| it.percent)
        .reduce(f64::min);
    (all > 0 && full > all / 2) || emptiest.is_some_and(|it| it > MAX_BALANCED_PERCENT)
}

fn balance(Cluster { diagnosis, .. }: &Cluster) -> Step {
    let turn_on = Action::TurnBalancerOn.quoting(Command::BalancerOn);
    match diagnosis.is_balancer_on {
        // Unlike `upmap`, the mode `crush-compat` works with clients of any age.
        _ if diagnosis.lacks_balancer_mode => turn_on.running([Command::SetBalancerMode]),
        Some(false) => turn_on,
        Some(true) => Action::CheckRunningBalancer.quoting(Command::BalancerStatus),
        // Ceph 14 needs a mode, but setting one blindly would replace the administrator's.
        None if diagnosis.is_nautilus => Action::CheckBalancerMode.quoting(Command::BalancerStatus),
        None => Action::TurnBalancerOnIfOff.quoting(Command::BalancerOn),
    }
}

fn raise_quota(fault: &CauseGroup<'_>) -> Step {
    let pools = fault
        .entities
        .iter()
        .filter_map(|(entity, problem)| match entity {
            Entity::Quota(pool) => Some((pool, problem.detail.fullness()?.quota?)),
            _ => None,
        });
    let Some((pool, quota)) =
        pools.max_by(|(_, one), (_, other)| one.percent().total_cmp(&other.percent()))
    else {
        return CodeStep::Quota.into();
    };
    let kind = if quota.is_of_objects {
        QuotaKind::MaxObjects
    } else {
        QuotaKind::MaxBytes
    };
    let action = Action::RaiseQuota {
        pool: pool.clone(),
        kind,
        example: higher_quota(quota),
        is_reached: quota.percent() >= 100.0,
    };
    action.quoting(Command::SetQuota(pool.into(), kind))
}

/// Returns the step that raises the full ratio, and the step that sets it back. Ceph's manual
/// recommends this for a short time (section "Health checks", OSD_FULL).
fn raise_full_ratio(cluster: &Cluster) -> Option<(Step, Option<Step>)> {
    let Some(percent) = cluster.diagnosis.full_percent else {
        return Some((
            Action::RaiseFullRatio(None).quoting(Command::SetAnyFullRatio),
            None,
        ));
    };
    let fullest = cluster.fullest_osd(None).map_or(percent, OsdUsage::percent);
    let [ratio, raised] =
        [percent, raised_limit(percent, fullest)?].map(|it| (it * 100.0).round() / 1e4);
    let raise = Action::RaiseFullRatio(Some(raised)).quoting(Command::SetFullRatio(raised));
    let restore = Action::RestoreFullRatio(ratio).quoting(Command::SetFullRatio(ratio));
    Some((raise, Some(restore)))
}

/// Returns a limit, in percent, at which the `fullest` OSD takes writes again. Writes that are under
/// way take an OSD beyond the `limit`.
fn raised_limit(limit: f64, fullest: f64) -> Option<f64> {
    let reached = limit.max(fullest);
    let raised = (limit + 1.0).max(reached + 0.5).min(FAILSAFE_PERCENT - 0.1);
    (raised > reached + 0.1).then_some(raised)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn raised_limit_is_above_the_fullest_osd_and_below_the_failsafe() {
        let raised = [95.0, 96.2, 96.6, 96.9].map(|it| raised_limit(95.0, it));
        assert_eq!(raised, [Some(96.0), Some(96.7), Some(96.9), None]);
    }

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
