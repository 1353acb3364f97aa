//! Finds what is urgent although neither "Clients" nor "Data" may show it.

use std::collections::{BTreeSet, HashSet};

use crate::config::{CheckName, Severity};
use crate::monitor::assessment::statement::Other;
use crate::monitor::cluster::Cluster;
use crate::monitor::effect::{Effect, spare_monitors};
use crate::monitor::harm::{HarmLevel, Urgency};
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::Problem;
use crate::monitor::problems::topic_state::TopicState;
use crate::monitor::problems::usage::UsageLevel;
use crate::monitor::situation::HostCondition;
use crate::monitor::{Category, Topic};
use crate::text::name::Name;

/// Storage that will be full within this many days cannot wait for the next working day.
const FULL_SOON_DAYS: f64 = 0.5;

/// Only problems count that have lasted. Before that, they may be none.
pub(super) fn statements(cluster: &Cluster) -> Vec<Other> {
    let active = cluster.topics.values().flat_map(TopicState::active);
    let health = Entity::Check(CheckName::Health);
    let mut found: Vec<Other> = active
        .filter(|(entity, it)| (it.has_lasted() || it.is_muted) && **entity != health)
        .filter_map(|(entity, problem)| of_problem(cluster, entity, problem))
        .collect();
    if cluster
        .problem(&health)
        .is_some_and(|it| is_blindness_urgent(cluster, it))
    {
        found.push(Other::Problem {
            entity: health,
            urgency: Urgency::Now,
            harm: HarmLevel::None,
        });
    }
    let gone = cluster.situation().monitors_on_dead_machines().len();
    let is_last_monitor =
        gone > 0 && spare_monitors(gone, cluster.machines.topology.monitors.len()) == 0;
    let is_said = (found.iter()).any(|it| {
        matches!(
            it,
            Other::Problem {
                harm: HarmLevel::LastMonitor,
                ..
            }
        )
    });
    found.extend((is_last_monitor && !is_said).then_some(Other::LastMonitor));
    found.extend(machines_down(cluster));
    found
}

/// Leaves out the machines that a silence or a hold keeps out of mails.
fn machines_down(cluster: &Cluster) -> Option<Other> {
    let situation = cluster.situation();
    let hosts = situation.hosts_of(situation.startable_osds()).into_iter();
    let lost = hosts
        .filter(|it| it.condition == HostCondition::Lost)
        .filter_map(|it| it.name);
    let down: HashSet<&Name> = lost.chain(situation.dead_machines()).collect();
    let withheld: HashSet<&Name> = cluster
        .active(Category::Nodes)
        .filter(|(_, it)| !it.is_reported())
        .filter_map(|(it, _)| it.node())
        .collect();
    let reported = situation
        .nodes_and_osds_down()
        .filter(|(_, it)| it.is_reported())
        .filter_map(|(_, it)| it.machine.as_ref());
    let names: BTreeSet<Name> = reported
        .filter(|it| down.contains(it) && !withheld.contains(it))
        .cloned()
        .collect();
    (!names.is_empty()).then_some(Other::MachinesDown(names))
}

/// While the check `health` cannot run, nobody knows what a failure does to clients. One failed
/// pass beside an old failure shows nothing.
fn is_blindness_urgent(cluster: &Cluster, check: &Problem) -> bool {
    let outage = cluster.topic(Topic::Outage).into_iter();
    let mut failures = outage
        .flat_map(TopicState::active)
        .filter(|(entity, it)| it.has_lasted() && !entity.is_contact());
    // "Clients" says that no monitor answers.
    let is_said = check.detail.is_symptom() && check.has_lasted();
    check.is_active()
        && !is_said
        && failures.any(|(_, it)| check.passes > 1 || it.last_onset() >= check.last_onset())
}

fn of_problem(cluster: &Cluster, entity: &Entity, problem: &Problem) -> Option<Other> {
    let harm = problem
        .detail
        .effect()
        .map_or(HarmLevel::None, Effect::harm);
    let urgency = match &problem.detail {
        // "Clients" leaves out what is muted.
        ProblemDetail::Health(_) if problem.is_muted => {
            return Some(Other::Problem {
                entity: entity.clone(),
                urgency: Urgency::Now,
                harm: HarmLevel::None,
            });
        }
        // "Clients" says these.
        ProblemDetail::Health(_) if harm >= HarmLevel::Waiting => return None,
        ProblemDetail::Iscsi(_) => return None,
        ProblemDetail::Health(finding) => finding.urgency(),
        ProblemDetail::CheckFailed(_) => Urgency::Today,
        ProblemDetail::Filling(filling) if filling.has_stopped_writes() => return None,
        ProblemDetail::Filling(filling) => filling.urgency,
        ProblemDetail::Full(full) if full.is_pressing && !full.is_read_only => Urgency::Today,
        ProblemDetail::Full(_) if problem.detail.severity() == Severity::Critical => Urgency::Now,
        ProblemDetail::Storage(reading) if reading.percent >= cluster.diagnosis.full_percent() => {
            Urgency::Now
        }
        ProblemDetail::Storage(_) if is_full_soon(cluster, entity) => {
            let class = cluster
                .space
                .storage_of(entity)
                .and_then(|(class, _)| class);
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

fn is_full_soon(cluster: &Cluster, entity: &Entity) -> bool {
    let storage = cluster.space.storage_of(entity);
    let growth = storage.and_then(|storage| cluster.space.growth(storage, cluster.last_evaluated?));
    let full_percent = cluster.diagnosis.full_percent();
    storage.zip(growth).is_some_and(|(storage, growth)| {
        let mut limits = cluster.limits_ahead(storage, growth).into_iter();
        limits.any(|(limit, days)| limit == full_percent && days < FULL_SOON_DAYS)
    })
}
