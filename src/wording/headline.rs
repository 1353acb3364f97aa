//! Words a headline in several lengths: for subjects, `status` and Nagios.

use super::filling::stop_title;
use super::findings::{describe_file_systems, describe_gateways};
use super::fullness::name_full_parts;
use super::phrases;
use super::recoveries::solved_titles;
use super::selector::Selector as _;
use super::titles::{cause_titles, iscsi_disk_lists, outage_titles};
use crate::i18n::Catalog;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::HarmLevel;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::finding::Fullness;
use crate::tr;
use crate::triage::headline::{Clause, Consequence, Headline};

/// What begins or continues a list of names, in all languages.
const LIST_PUNCTUATION: [char; 5] = [':', ',', '：', '，', '、'];

/// Returns alternatives, the most detailed first. They drop names, then details, and then only count
/// the next fault. Each begins with the lead.
pub(crate) fn describe_headline(
    catalog: &Catalog,
    cluster: &Cluster,
    headline: &Headline<'_>,
) -> Vec<String> {
    let Headline {
        lead,
        next,
        omitted,
    } = headline;
    let leads = describe_clause(catalog, cluster, lead);
    let bare = fault_titles(catalog, cluster, lead);
    let mut alternatives = Vec::new();
    if let Some(next) = next {
        // To make room for a told fault, a new lead is shortened by one step at most.
        let usable = if lead.is_news && !next.is_news {
            leads.len().min(2)
        } else {
            leads.len()
        };
        let nexts = describe_clause(catalog, cluster, next);
        let both = pair_up(catalog, &leads[..usable], &nexts);
        alternatives.extend(with_count(catalog, &both, *omitted));
        // Without the news, the subject would repeat that of the last mail.
        if next.is_news && !lead.is_news {
            alternatives.extend(both);
            alternatives.extend(pair_up(catalog, &bare, &nexts));
        }
        alternatives.extend(with_count(catalog, &leads, omitted + 1));
    }
    [alternatives, leads, bare].concat()
}

/// Returns each first title with each second one, the least shortened pairs first.
fn pair_up(catalog: &Catalog, firsts: &[String], seconds: &[String]) -> Vec<String> {
    let mut pairs = Vec::new();
    for (cuts, first) in firsts.iter().enumerate() {
        pairs.extend(
            (cuts..)
                .zip(seconds)
                .map(|(all, title)| (all, first, title)),
        );
    }
    pairs.sort_by_key(|(cuts, ..)| *cuts);
    let separator = tr!(catalog, "note-separator");
    let also = pairs
        .iter()
        .map(|&(_, first, title)| tr!(catalog, "title-also", first, title));
    let terse = pairs
        .iter()
        .map(|(_, first, title)| format!("{first}{separator}{title}"));
    also.chain(terse).collect()
}

/// Adds the `number` of problems that the titles leave out: first in words, and then briefly.
fn with_count(catalog: &Catalog, titles: &[String], number: usize) -> Vec<String> {
    if number == 0 {
        return titles.to_vec();
    }
    let long = titles
        .iter()
        .map(|title| tr!(catalog, "title-and-others", title, number));
    let short = titles
        .iter()
        .map(|title| tr!(catalog, "title-plus", title, number));
    long.chain(short).collect()
}

/// Returns the few words that say best why to get up.
pub(super) fn describe_briefly(
    catalog: &Catalog,
    cluster: &Cluster,
    clause: &Clause<'_>,
) -> Option<String> {
    match clause.consequence.filter(|it| it.harms_clients()) {
        Some(harm) => Some(describe_consequence(catalog, cluster, harm)),
        None => cause_titles(catalog, cluster, clause.faults.first()?).pop(),
    }
}

fn describe_clause(catalog: &Catalog, cluster: &Cluster, clause: &Clause<'_>) -> Vec<String> {
    let titles = fault_titles(catalog, cluster, clause);
    let Some(consequence) = clause.consequence else {
        return titles;
    };
    let mut effects = vec![describe_consequence(catalog, cluster, consequence)];
    effects.extend(abbreviate(catalog, consequence));
    if titles.is_empty() {
        return effects;
    }
    let is_result = consequence.harms_clients() && clause.is_of_nodes_or_osds();
    let mut texts = Vec::new();
    for effect in &effects {
        texts.extend(titles.iter().map(|title| {
            // A comma joins a failure and its result, but after a list it would announce one more name.
            if is_result && !title.contains(LIST_PUNCTUATION) {
                tr!(catalog, "clauses", first = title, then = effect)
            } else {
                format!("{title}{}{effect}", tr!(catalog, "note-separator"))
            }
        }));
    }
    texts.extend(titles.into_iter().filter(|_| !consequence.harms_clients()));
    texts
}

/// Ends with a shorter title, if that is needed to leave room for another fault.
fn fault_titles(catalog: &Catalog, cluster: &Cluster, clause: &Clause<'_>) -> Vec<String> {
    let faults = &clause.faults;
    let fault = match faults.first() {
        None => return Vec::new(),
        Some(it) if !it.problem.is_active() => return solved_titles(catalog, cluster, it),
        Some(it) if it.entity.is_node_or_osd() => return outage_titles(catalog, cluster, faults),
        Some(it) => it,
    };
    let mut titles = cause_titles(catalog, cluster, fault);
    titles.extend(match &fault.problem.detail {
        _ if fault.refuses_writes() => Some(tr!(catalog, "effect", effect = "ReadOnly")),
        _ if fault.is_of_pools() && fault.blocks_clients() => Some(tr!(catalog, "effect-blocked")),
        ProblemDetail::Iscsi(it) if it.is_outage() => {
            let [_, disks] = iscsi_disk_lists(catalog, fault);
            Some(tr!(
                catalog,
                "iscsi-unserved-title",
                disks,
                number = fault.entities.len()
            ))
        }
        // The reader knows which pool it is.
        ProblemDetail::Filling(it) if !clause.is_news => stop_title(catalog, cluster, it),
        ProblemDetail::Full(it) if !it.is_quota => {
            let unnamed = Fullness {
                fullest_osd: None,
                ..it.clone()
            };
            Some(name_full_parts(catalog, &unnamed))
        }
        _ => None,
    });
    titles.dedup();
    titles
}

fn describe_consequence(
    catalog: &Catalog,
    cluster: &Cluster,
    consequence: Consequence<'_>,
) -> String {
    match consequence {
        Consequence::DataStranded => tr!(catalog, "effect-stranded"),
        Consequence::NoMonitor => tr!(catalog, "no-monitor-title"),
        Consequence::NoConsulLeader => tr!(catalog, "no-leader-title"),
        Consequence::MonitorsDown { down, all } => {
            tr!(catalog, "with-monitors", number = down, all)
        }
        Consequence::FileSystem(state) => describe_file_systems(catalog, cluster, state),
        Consequence::NoGateway(kind) => describe_gateways(catalog, cluster, kind),
        Consequence::IscsiUnreachable(ids) => {
            let disks = phrases::list_iscsi_disks(catalog, ids, 0);
            tr!(catalog, "iscsi-unserved-title", disks, number = ids.len())
        }
        Consequence::Paused => tr!(catalog, "health-paused"),
        Consequence::NothingReachable => tr!(catalog, "effect-everything"),
        Consequence::PerhapsNothingReachable => tr!(catalog, "effect-perhaps-everything"),
        Consequence::PerhapsBlocked => tr!(catalog, "effect-perhaps-blocked"),
        Consequence::Standstill => tr!(catalog, "effect-standstill"),
        Consequence::Other(harm) => tr!(catalog, "effect", effect = harm.selector()),
    }
}

/// Returns a shorter text than [`describe_consequence`], if there is one.
fn abbreviate(catalog: &Catalog, consequence: Consequence<'_>) -> Option<String> {
    Some(match consequence {
        Consequence::DataStranded => tr!(catalog, "effect-no-copy"),
        Consequence::NoMonitor => tr!(catalog, "effect-no-monitor"),
        Consequence::FileSystem(state) => tr!(
            catalog,
            "file-system-title",
            what = "CephFS",
            number = 1,
            state = state.selector()
        ),
        Consequence::NoGateway(kind) => match kind.protocol() {
            Some(protocol) => super::probed::describe_silence(catalog, protocol),
            None => tr!(catalog, "effect-no-gateway"),
        },
        Consequence::IscsiUnreachable(_) => tr!(catalog, "effect-no-iscsi"),
        Consequence::Standstill | Consequence::Other(HarmLevel::Copies) => {
            tr!(catalog, "effect-stuck")
        }
        Consequence::NothingReachable
        | Consequence::PerhapsNothingReachable
        | Consequence::Other(HarmLevel::Unreachable) => {
            tr!(catalog, "effect-blocked")
        }
        _ => return None,
    })
}
