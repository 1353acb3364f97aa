//! Finds what is urgent although neither "Clients" nor "Data" may show it.

use crate::config::{CheckName, Severity};
use crate::monitor::assessment::statement::Other;
use crate::monitor::cluster::Cluster;
use crate::monitor::effect::{Effect, spare_monitors};
use crate::monitor::harm::{Harm, Urgency};
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::incident::TopicState;
use crate::monitor::problems::problem::{Problem, ProblemDetail};
use crate::monitor::problems::usage::{UsageLevel, UsageReading};
use crate::monitor::{Category, Topic};

/// Storage that will be full within this many days cannot wait for the next working day.
const FULL_SOON_DAYS: f64 = 0.5;

/// Only problems count that have lasted long enough for a mail. Before that, they may be none.
pub(super) fn statements(cluster: &Cluster) -> Vec<Other> {
    let announced = cluster.topics.values().flat_map(TopicState::announced);
    let mut lasting = announced.filter(|(_, it)| it.is_active());
    let mut found: Vec<Other> = (lasting.clone())
        .filter_map(|(entity, problem)| of_problem(cluster, entity, problem))
        .collect();
    // While the check `health` cannot run, nobody knows what a failure does to clients.
    let health = Entity::Check(CheckName::Health);
    if cluster.is_active(&health) && lasting.any(|(it, _)| it.topic() == Topic::Outage) {
        found.retain(|it| !matches!(it, Other::Problem { entity, .. } if *entity == health));
        found.push(Other::Problem {
            entity: health,
            urgency: Urgency::Now,
            harm: Harm::None,
        });
    }
    let gone = cluster.monitors_on_dead_machines().len();
    let is_last_monitor = gone > 0 && spare_monitors(gone, cluster.topology.monitors.len()) == 0;
    let is_said = cluster.active(Category::Health).any(|(_, it)| {
        it.is_announced() && it.detail.effect().map(Effect::harm) == Some(Harm::LastMonitor)
    });
    found.extend((is_last_monitor && !is_said).then_some(Other::LastMonitor));
    found
}

fn of_problem(cluster: &Cluster, entity: &Entity, problem: &Problem) -> Option<Other> {
    let harm = problem.detail.effect().map_or(Harm::None, Effect::harm);
    let urgency = match &problem.detail {
        // "Clients" says these.
        ProblemDetail::Health(_) if harm >= Harm::Waiting => return None,
        ProblemDetail::Iscsi(_) => return None,
        ProblemDetail::Health(finding) => finding.urgency(),
        ProblemDetail::CheckFailed(_) => Urgency::Today,
        ProblemDetail::Full(full) if full.is_pressing && !full.is_read_only => Urgency::Today,
        ProblemDetail::Full(_) if problem.detail.severity() == Severity::Critical => Urgency::Now,
        ProblemDetail::Storage(reading) if reading.percent >= cluster.diagnosis.full_percent() => {
            Urgency::Now
        }
        ProblemDetail::Storage(reading) if is_full_soon(cluster, entity, reading) => {
            let class = cluster.storage_of(entity).and_then(|(class, _)| class);
            return Some(Other::FullSoon(class.cloned()));
        }
        ProblemDetail::Storage(reading) if reading.level == UsageLevel::Critical => Urgency::Today,
        ProblemDetail::Storage(_)
        | ProblemDetail::Full(_)
        | ProblemDetail::Node(_)
        | ProblemDetail::Osd(_)
        | ProblemDetail::Lost(_) => Urgency::No,
    };
    (urgency > Urgency::No).then(|| Other::Problem {
        entity: entity.clone(),
        urgency,
        harm,
    })
}

fn is_full_soon(cluster: &Cluster, entity: &Entity, reading: &UsageReading) -> bool {
    let storage = cluster.storage_of(entity);
    let growth = storage.and_then(|storage| cluster.growth(storage, cluster.last_evaluated?));
    let full_percent = cluster.diagnosis.full_percent();
    growth.is_some_and(|growth| {
        let mut limits = growth.days_until_limits(reading, full_percent).into_iter();
        limits.any(|(limit, days)| limit == full_percent && days < FULL_SOON_DAYS)
    })
}
