//! Gives each fault its titles: short names for subjects and summaries, in several lengths.

use std::cmp::{Reverse, min_by_key};

use super::filling::filling_titles;
use super::findings::finding_titles;
use super::fullness::{describe_fullness, name_full_parts};
use super::phrases;
use super::selector::Selector as _;
use crate::config::CheckName;
use crate::facts::{CheckError, CheckErrorKind};
use crate::i18n::Catalog;
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::space::Space;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::iscsi_fault::IscsiFault;
use crate::monitor::problems::problem::MaintenanceStage;
use crate::notify::compare::diff::ProblemRef;
use crate::tr;
use crate::triage::groups::{CauseGroup, Kind};
use crate::triage::suspects::may_be_isolated;

/// A subject never has room for more names than this.
const MAX_NAMES: usize = 20;

/// Returns alternative titles for these problems, the most detailed first.
pub(crate) fn cause_titles(
    catalog: &Catalog,
    cluster: &Cluster,
    cause: &CauseGroup<'_>,
) -> Vec<String> {
    match cause.kind() {
        Kind::Osds => {
            let titles = osds_down_titles(catalog, cluster, cause);
            let shortest = titles.last().cloned();
            let titles = titles.into_iter().map(|it| with_cause(catalog, cause, it));
            titles.chain(shortest).collect()
        }
        Kind::Nodes => {
            let title = nodes_down_title(catalog, cluster, cause);
            let titles = with_names(catalog, title, cause).into_iter();
            titles.map(|it| with_cause(catalog, cause, it)).collect()
        }
        Kind::Space => full_titles(catalog, &cluster.space, cause),
        Kind::Growth(filling) => {
            let pool = cause.entity.filling_pool();
            pool.map_or(Vec::new(), |it| {
                filling_titles(catalog, cluster, it, filling)
            })
        }
        Kind::Finding(finding) => finding_titles(catalog, cluster, cause.entity, finding),
        Kind::NoConsulLeader => {
            let title = tr!(catalog, "no-leader-title");
            let gone = cluster.situation().consul_servers().missing.len();
            cluster
                .machines
                .leaderless
                .as_ref()
                .map(|all| {
                    let then = tr!(catalog, "servers-gone", gone, all = all.len());
                    tr!(catalog, "clauses", first = title.as_str(), then)
                })
                .into_iter()
                .chain([title.clone()])
                .collect()
        }
        Kind::NoConsulWrites(_) => {
            let title = tr!(catalog, "no-writes-title");
            let has_disks = !cluster.services.iscsi.running.is_empty();
            let then = tr!(catalog, "paths-cannot-move");
            let longer = has_disks.then(|| tr!(catalog, "clauses", first = title.as_str(), then));
            longer.into_iter().chain([title]).collect()
        }
        Kind::FailedCheck(why) => vec![failed_check_title(catalog, cause, why)],
        Kind::ConsulAgents => {
            let nodes = phrases::list_first(catalog, cause.names(), 3);
            let nodes = nodes.as_str();
            vec![
                tr!(catalog, "lost-title", nodes),
                tr!(catalog, "lost-title-short", nodes),
            ]
        }
        Kind::Iscsi(fault) => iscsi_disk_lists(catalog, cause)
            .map(|disks| match fault {
                IscsiFault::Unserved(_) => tr!(
                    catalog,
                    "iscsi-unserved-title",
                    disks,
                    number = cause.entities.len()
                ),
                IscsiFault::Forgotten => tr!(catalog, "iscsi-forgotten-title", disks),
                IscsiFault::Leaderless => tr!(catalog, "iscsi-leaderless-title", disks),
                IscsiFault::FewPaths(_) => tr!(catalog, "iscsi-few-paths-title", disks),
                IscsiFault::FencingOff => tr!(catalog, "fencing-off-title"),
            })
            .into(),
    }
}

/// Returns titles for all nodes and OSDs that are down, such as `node3 and osd.4 down`.
pub(super) fn outage_titles(
    catalog: &Catalog,
    cluster: &Cluster,
    groups: &[CauseGroup<'_>],
) -> Vec<String> {
    let title = |has_node_names: bool, has_osd_names: bool| {
        let names = groups.iter().map(|group| match group.entity.node() {
            Some(_) if has_node_names => {
                phrases::list(catalog, phrases::quote_words(catalog, group.names()))
            }
            Some(_) => tr!(catalog, "many-nodes", number = group.entities.len()),
            None if has_osd_names => phrases::format_osd_ranges(catalog, &group.entities),
            None => tr!(catalog, "counted-osds", number = group.entities.len()),
        });
        let names = names.reduce(|list, last| tr!(catalog, "list-and", list, last));
        tr!(
            catalog,
            "named-down-title",
            names = names.unwrap_or_default()
        )
    };
    match groups {
        [only] => {
            let mut titles = cause_titles(catalog, cluster, only);
            // A title that is only a count does not say which, so the bare names precede it.
            let number = only.entities.len();
            let count = match only.kind() {
                Kind::Nodes => tr!(catalog, "nodes-down-title", number),
                _ => tr!(catalog, "counted-osds-down-title", number),
            };
            titles.dedup();
            if !may_be_isolated(cluster) {
                titles.retain(|it| *it != count);
                // "osd.1, osd.2 down" would read like another fault than "2 OSDs down".
                let named = match only.kind() {
                    Kind::Osds if number > 1 => {
                        let names = phrases::format_osd_ranges(catalog, &only.entities);
                        tr!(catalog, "title-names", what = count.as_str(), names)
                    }
                    _ => title(true, true),
                };
                titles.extend([named, count]);
            }
            titles
        }
        _ => {
            let titles: Vec<_> = groups
                .iter()
                .map(|it| cause_titles(catalog, cluster, it))
                .collect();
            let side_by_side = [0, 1].map(|place| {
                let own = titles.iter().filter_map(|it| it.get(place).or(it.last()));
                own.cloned()
                    .collect::<Vec<_>>()
                    .join(&tr!(catalog, "note-separator"))
            });
            let joint = [title(true, true), title(true, false), title(false, false)];
            side_by_side.into_iter().chain(joint).collect()
        }
    }
}

/// Adds to the title what sets these OSDs apart from any that are down.
fn with_cause(catalog: &Catalog, cause: &CauseGroup<'_>, title: String) -> String {
    let mut osds = cause.entities.iter().chain(&cause.osds);
    // A node does not fail because one of its disks has.
    let is_of_disk = |(_, osd): &&ProblemRef<'_>| osd.cause.disk_error.is_some();
    let number = cause.entities.iter().filter(is_of_disk).count();
    if number == cause.entities.len() {
        tr!(catalog, "title-disk-error", title)
    } else if osds.any(|(_, it)| it.maintenance == Some(MaintenanceStage::Failed)) {
        tr!(catalog, "title-not-back", title)
    } else if number > 0 {
        tr!(catalog, "title-some-disk-errors", title, number)
    } else {
        title
    }
}

/// Returns the names in a long and a short form, for example `a, b, c` and `a and 2 more`.
pub(super) fn name_lists(catalog: &Catalog, cause: &CauseGroup<'_>) -> [String; 2] {
    let names = cause.names();
    let most = if names.len() > MAX_NAMES {
        1
    } else {
        MAX_NAMES
    };
    let [long, short] = [most, 1].map(|most| phrases::list_first(catalog, &names, most));
    [
        long.clone(),
        min_by_key(long, short, |it| it.chars().count()),
    ]
}

fn with_names(catalog: &Catalog, what: String, cause: &CauseGroup<'_>) -> Vec<String> {
    let [all, first] = name_lists(catalog, cause).map(|names| {
        let what = what.as_str();
        tr!(catalog, "title-names", what, names)
    });
    vec![all, first, what]
}

pub(super) fn iscsi_disk_lists(catalog: &Catalog, cause: &CauseGroup<'_>) -> [String; 2] {
    let ids = cause.names();
    [MAX_NAMES, 0].map(|most| phrases::list_iscsi_disks(catalog, &ids, most))
}

fn count_consul_nodes(cluster: &Cluster) -> usize {
    let nodes = cluster.checks.get(&CheckName::Nodes);
    nodes.map_or(0, |it| it.total)
}

fn nodes_down_title(catalog: &Catalog, cluster: &Cluster, cause: &CauseGroup<'_>) -> String {
    let (number, total) = (cause.entities.len(), count_consul_nodes(cluster));
    if number > 1 && number > total / 2 && total > 0 {
        let alone = may_be_isolated(cluster).selector();
        tr!(catalog, "majority-down-title", number, total, alone)
    } else if let Some(domains) = domains_down_title(catalog, cluster, cause) {
        tr!(catalog, "domains-down-title", domains)
    } else {
        tr!(catalog, "nodes-down-title", number)
    }
}

fn domains_down_title(
    catalog: &Catalog,
    cluster: &Cluster,
    cause: &CauseGroup<'_>,
) -> Option<String> {
    cause
        .whole_domains(cluster)
        .map(|it| phrases::list_domains(catalog, it))
}

fn osds_down_titles(catalog: &Catalog, cluster: &Cluster, cause: &CauseGroup<'_>) -> Vec<String> {
    let number = cause.entities.len();
    // Without Consul, the place whose OSDs are all down is the only hint that machines may be, so
    // a short title names it rather than the OSDs.
    let lacks_consul = count_consul_nodes(cluster) == 0;
    if let Some(domains) = domains_down_title(catalog, cluster, cause) {
        let domains = domains.as_str();
        let long = tr!(catalog, "osds-of-domains-down-title", number, domains);
        let short = lacks_consul.then(|| tr!(catalog, "osds-down-in-title", domains));
        return [long].into_iter().chain(short).collect();
    }
    let hosts = phrases::hosts_of(catalog, &cause.entities);
    if lacks_consul && cause.is_all_osds_of_a_host(cluster) {
        let place = &phrases::list_hosts(catalog, &hosts, 1);
        return vec![
            tr!(catalog, "all-osds-down-title", number, place),
            tr!(catalog, "osds-down-on-title", place),
            tr!(catalog, "counted-osds-down-title", number),
        ];
    }
    let [on_hosts, on_many] = [MAX_NAMES, 0].map(|most| {
        let place = phrases::list_hosts(catalog, &hosts, most);
        tr!(catalog, "osds-down-title", number, place)
    });
    // After the count, "osd.2 and 4 more" would read like further OSDs.
    let [names, _] = name_lists(catalog, cause);
    let named =
        (number <= MAX_NAMES).then(|| tr!(catalog, "title-names", what = on_hosts.as_str(), names));
    let shortest = match hosts.len() {
        1 => tr!(catalog, "counted-osds-down-title", number),
        _ => on_many,
    };
    named.into_iter().chain([on_hosts, shortest]).collect()
}

fn full_titles(catalog: &Catalog, space: &Space, cause: &CauseGroup<'_>) -> Vec<String> {
    let mut worst_first = cause.entities.clone();
    worst_first
        .sort_by_key(|(entity, it)| Reverse((**entity == Entity::Full, it.detail.severity())));
    // The average says little beside a full OSD.
    if cause.full_osds().is_some() {
        worst_first.truncate(1);
    }
    let titles: Vec<String> = worst_first
        .iter()
        .filter_map(|(entity, problem)| match &problem.detail {
            ProblemDetail::Full(fullness) => Some(describe_fullness(catalog, entity, fullness)),
            ProblemDetail::Storage(reading) => {
                let class = space.storage_of(entity).and_then(|(class, _)| class);
                Some(phrases::storage_title(catalog, class, reading))
            }
            _ => None,
        })
        .collect();
    // Without thresholds and consequences, a title leaves room for another fault.
    let short: Vec<String> = worst_first
        .iter()
        .filter_map(|(entity, problem)| match &problem.detail {
            ProblemDetail::Full(it) if **entity == Entity::BackfillFull => {
                Some(name_full_parts(catalog, it))
            }
            ProblemDetail::Full(it) => Some(describe_fullness(catalog, entity, it)),
            ProblemDetail::Storage(reading) => {
                let class = space.storage_of(entity).and_then(|(class, _)| class);
                let percent = phrases::format_percent(catalog, reading);
                let (storage, level) = (
                    phrases::storage_name(catalog, class),
                    tr!(catalog, "level-fine", percent),
                );
                Some(tr!(catalog, "storage-title", storage, level))
            }
            _ => None,
        })
        .collect();
    let separator = tr!(catalog, "note-separator");
    let mut alternatives = vec![titles.join(&separator), short.join(&separator)];
    if titles.len() > 1 {
        alternatives.extend(
            [titles, short]
                .into_iter()
                .filter_map(|it| it.into_iter().next()),
        );
    }
    alternatives
}

pub(super) fn failed_check_title(
    catalog: &Catalog,
    cause: &CauseGroup<'_>,
    why: &CheckError,
) -> String {
    match why.kind() {
        CheckErrorKind::NoMonitor => tr!(catalog, "no-monitor-title"),
        CheckErrorKind::NoManager => tr!(catalog, "no-manager-title"),
        CheckErrorKind::DeafManager => tr!(catalog, "deaf-manager-title"),
        CheckErrorKind::NoOsdUp => tr!(catalog, "no-osd-title"),
        CheckErrorKind::LostKeys(_) => tr!(catalog, "lost-keys-title"),
        CheckErrorKind::Other => {
            let checks = phrases::list_checks(catalog, &cause.entities);
            tr!(catalog, "unseen-title", checks)
        }
    }
}
