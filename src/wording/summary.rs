//! Summarizes in one line what a check found, for `petanotify status`, the log and JSON.

use std::collections::BTreeMap;

use super::fullness::describe_fullness;
use super::headline::describe_headline;
use super::phrases;
use super::titles::cause_titles;
use crate::history::impact::{ClientEffect, DataEffect, PastImpact};
use crate::i18n::Catalog;
use crate::monitor::cluster::{CheckState, Cluster};
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::topic_state::TopicState;
use crate::monitor::{Category, Topic, codes};
use crate::notify::compare::diff::ProblemRef;
use crate::text::sanitize_name;
use crate::tr;
use crate::triage::groups::{CauseGroup, partition_active};
use crate::triage::headline::Headline;
use crate::triage::outline::Outline;
use crate::triage::silences::ProblemLabel;

const MAX_NAMES: usize = 10;

const MAX_CAUSES: usize = 2;
const CAUSE_CHARS: usize = 70;

/// Returns, for example, `2 of 24 OSDs down (1 silenced): osd.4/node1, osd.7/node1`.
pub fn summarize_check(catalog: &Catalog, cluster: &Cluster, category: Category) -> String {
    let what = headline(catalog, cluster, category);
    let mut wrong = cluster.active(category).peekable();
    if wrong.peek().is_none() || matches!(category, Category::Capacity | Category::Other) {
        return what;
    }
    let names = wrong.map(|(entity, problem)| match problem.detail.osd() {
        Some(osd) => format!("{entity}/{}", phrases::osd_host(catalog, osd)),
        None => name_problem(cluster, entity),
    });
    let names = phrases::list_first(catalog, names, MAX_NAMES);
    tr!(catalog, "title-names", what, names)
}

/// Returns, for example, `osd.4`, or `gateways nfs (nfs.backup, nfs.homes)`.
pub(crate) fn name_problem(cluster: &Cluster, entity: &Entity) -> String {
    let names = entity.protocol().into_iter().flat_map(|protocol| {
        let services = cluster.services.called(protocol).with_confirmed_problem();
        services.map(move |it| format!("{}{it}", protocol.prefix()))
    });
    let names: Vec<String> = names.collect();
    if names.is_empty() {
        entity.to_string()
    } else {
        format!("{entity} ({})", names.join(", "))
    }
}

/// Returns a [`summarize_check`] without the names, for example `2 of 24 OSDs down`.
pub(crate) fn headline(catalog: &Catalog, cluster: &Cluster, category: Category) -> String {
    known_headline(catalog, cluster, category).unwrap_or_else(|| tr!(catalog, "known-nothing"))
}

/// Returns `None` if the check has failed, and has no earlier result to show.
pub(crate) fn known_headline(
    catalog: &Catalog,
    cluster: &Cluster,
    category: Category,
) -> Option<String> {
    let unresolved: Vec<ProblemRef<'_>> = cluster.unresolved(category).collect();
    let outcome = cluster
        .checks
        .iter()
        .find(|(check, _)| Category::from_check(**check) == category);
    let outcome = outcome.map_or_else(Default::default, |(_, outcome)| outcome.clone());
    let is_unknown = outcome.state == CheckState::Unknown && outcome.total == 0;
    if is_unknown && unresolved.is_empty() && category != Category::Capacity {
        return None;
    }
    let down = cluster.active(category).count();
    let total = outcome.total;
    let mut what = match category {
        Category::Capacity => summarize_storage(catalog, cluster)?,
        Category::Nodes => tr!(catalog, "known-nodes", down, total),
        Category::Osds => tr!(catalog, "known-osds", down, total),
        Category::Health if down == 0 => summarize_left_out(catalog, cluster, &outcome.left_out),
        Category::Health => {
            let number = CauseGroup::group(&partition_active(&unresolved).0).len();
            let is_from_ceph = |it: &Entity| {
                it.health_code()
                    .is_some_and(|code| !codes::OWN.contains(&code))
            };
            if cluster.active(category).all(|(it, _)| is_from_ceph(it)) {
                tr!(catalog, "known-health", number)
            } else {
                tr!(catalog, "known-health-own", number)
            }
        }
        Category::Other => summarize_topic(catalog, cluster, Topic::Outage),
    };
    let mut withheld: BTreeMap<ProblemLabel, usize> = BTreeMap::new();
    for mark in unresolved
        .iter()
        .filter_map(|(_, it)| ProblemLabel::of_withheld(it))
    {
        *withheld.entry(mark).or_default() += 1;
    }
    if !withheld.is_empty() {
        let counts = withheld.into_iter().map(|(mark, number)| {
            let mark = mark.describe(catalog);
            tr!(catalog, "marked-count", number, mark)
        });
        what += &tr!(catalog, "notes", notes = phrases::list(catalog, counts));
    }
    Some(what)
}

/// Lists the health checks that are no problem of the check `health`: those without any alert, and
/// those that another check reports.
fn summarize_left_out(catalog: &Catalog, cluster: &Cluster, left_out: &[String]) -> String {
    let list = |codes: &[&String]| {
        let names = codes.iter().map(|code| sanitize_name(code));
        phrases::list_first(catalog, names, MAX_NAMES)
    };
    let (covered, unmailed): (Vec<_>, Vec<_>) =
        (left_out.iter()).partition(|code| cluster.warnings.covered.contains(*code));
    let (number, codes) = (unmailed.len(), list(&unmailed));
    let own = tr!(catalog, "known-health-fine", number, codes);
    let elsewhere = tr!(catalog, "known-health-covered", codes = list(&covered));
    match (covered.len(), number) {
        (0, _) => own,
        (_, 0) => elsewhere,
        _ => own + &tr!(catalog, "note-separator") + &elsewhere,
    }
}

/// Returns one line about all problems in this topic, written like the subject of a mail.
pub(crate) fn summarize_topic(catalog: &Catalog, cluster: &Cluster, topic: Topic) -> String {
    let announced: Vec<ProblemRef<'_>> = cluster
        .topic(topic)
        .into_iter()
        .flat_map(TopicState::announced)
        .collect();
    summarize_problems(catalog, cluster, &announced)
}

pub(crate) fn summarize_problems(
    catalog: &Catalog,
    cluster: &Cluster,
    problems: &[ProblemRef<'_>],
) -> String {
    let headline = Headline::of(&Outline::of_problems(cluster, problems));
    let first = headline.and_then(|it| describe_headline(catalog, cluster, &it).into_iter().next());
    first.unwrap_or_else(|| tr!(catalog, "all-well"))
}

/// Names the most serious faults in the order of the mail, without their effect on clients.
pub(crate) fn describe_causes(
    catalog: &Catalog,
    cluster: &Cluster,
    problems: &[ProblemRef<'_>],
) -> String {
    let mut causes = CauseGroup::group(problems);
    let omitted = causes.split_off(causes.len().min(MAX_CAUSES));
    Outline::of_problems(cluster, problems).sort(&mut causes);
    let titles = causes.iter().filter_map(|cause| {
        let mut titles = cause_titles(catalog, cluster, cause);
        let fitting = titles
            .iter()
            .position(|it| it.chars().count() <= CAUSE_CHARS);
        fitting
            .map(|place| titles.swap_remove(place))
            .or(titles.pop())
    });
    let title = titles
        .collect::<Vec<_>>()
        .join(&tr!(catalog, "note-separator"));
    match omitted.len() {
        0 => title,
        number => tr!(catalog, "title-and-others", title, number),
    }
}

/// Returns what an incident meant for clients and data; `None` if nothing.
pub(crate) fn describe_effect(catalog: &Catalog, effect: PastImpact) -> Option<String> {
    let clients = match effect.clients {
        ClientEffect::None => None,
        ClientEffect::Unknown => Some(tr!(catalog, "past-clients-unknown")),
        ClientEffect::Waiting => Some(tr!(catalog, "past-clients-waiting")),
        ClientEffect::ReadOnly => Some(tr!(catalog, "past-clients-read-only")),
        ClientEffect::Unreachable => Some(tr!(catalog, "past-clients-unreachable")),
    };
    let data = match effect.data {
        DataEffect::None => None,
        DataEffect::CopiesMissing => Some(tr!(catalog, "past-copies-missing")),
        DataEffect::Damaged => Some(tr!(catalog, "past-data-damaged")),
    };
    let parts: Vec<String> = clients.into_iter().chain(data).collect();
    (!parts.is_empty()).then(|| parts.join(&tr!(catalog, "list-separator")))
}

/// Returns, for example, `storage 61 % full (warning threshold 60 %), 55.7 TiB of 90.9 TiB`.
fn summarize_storage(catalog: &Catalog, cluster: &Cluster) -> Option<String> {
    let full = cluster
        .active(Category::Capacity)
        .find_map(|(_, problem)| match &problem.detail {
            ProblemDetail::Full(fullness) => {
                Some(describe_fullness(catalog, &Entity::Full, fullness))
            }
            _ => None,
        });
    let storages = cluster
        .space
        .storages()
        .into_iter()
        .map(|storage| phrases::describe_space(catalog, cluster, storage));
    let categories: Vec<String> = full.into_iter().chain(storages).collect();
    (!categories.is_empty()).then(|| categories.join(&tr!(catalog, "note-separator")))
}
