//! Writes the subject of a mail about several faults. It names the one that has the first step, and
//! then the news.

use super::{describe_consequence, with_count, with_effect};
use crate::i18n::Catalog;
use crate::monitor::cluster::Cluster;
use crate::monitor::problems::finding::Fullness;
use crate::monitor::problems::problem::ProblemDetail;
use crate::notify::diff::ProblemRef;
use crate::tr;
use crate::triage::agenda::{Agenda, Purpose};
use crate::triage::groups::{CauseGroup, partition_active};
use crate::triage::headline::Consequence;
use crate::wording::fullness::name_full_parts;
use crate::wording::phrases::{format_osd_ranges, list, quote_word};
use crate::wording::titles::cause_titles;

/// The alternative titles of one fault, the most detailed first.
struct Part {
    titles: Vec<String>,
    is_news: bool,
}

/// Returns alternative headlines, the most detailed first, or none if there is only one fault.
/// `counted` may have nodes and OSDs that are down, but get no step.
pub(super) fn headlines(
    catalog: &Catalog,
    cluster: &Cluster,
    agenda: &Agenda<'_>,
    counted: &[ProblemRef<'_>],
) -> Vec<String> {
    if agenda.faults.len() < 2 || agenda.main.is_none() {
        return Vec::new();
    }
    let parts = parts(catalog, cluster, agenda, counted);
    let Some((first, others)) = parts.split_first() else {
        return Vec::new();
    };
    let Some(second) = others.iter().find(|it| it.is_news).or(others.first()) else {
        return first.titles.clone();
    };
    let mut pairs = Vec::new();
    // What is already known must not cost the news more than its longest title.
    let usable = if first.is_news && !second.is_news {
        2
    } else {
        first.titles.len()
    };
    for (first_place, lead) in first.titles.iter().take(usable).enumerate() {
        for (place, title) in second.titles.iter().enumerate() {
            pairs.push((
                first_place + place,
                tr!(catalog, "title-also", first = lead, title),
            ));
        }
    }
    pairs.sort_by_key(|(omissions, _)| *omissions);
    let (pairs, number) = (pairs.iter().map(|(_, it)| it), others.len() - 1);
    let mut headlines: Vec<String> = pairs
        .clone()
        .map(|it| with_count(catalog, it.clone(), number))
        .collect();
    headlines.extend(
        pairs
            .filter(|_| number > 0)
            .map(|title| tr!(catalog, "title-plus", title, number)),
    );
    // Alone, a known fault would repeat the last subject. The caller has headlines about the news.
    if first.is_news {
        headlines.extend(
            first
                .titles
                .iter()
                .map(|it| with_count(catalog, it.clone(), others.len())),
        );
        headlines.extend(first.titles.iter().cloned());
    }
    headlines
}

/// Returns the titles of a fault, and for full storage a shorter one that leaves room for another.
pub(super) fn titles_of(
    catalog: &Catalog,
    cluster: &Cluster,
    fault: &CauseGroup<'_>,
) -> Vec<String> {
    let mut titles = cause_titles(catalog, cluster, fault);
    titles.dedup();
    titles.extend(match &fault.problem.detail {
        _ if fault.refuses_writes() => Some(tr!(catalog, "effect", effect = "ReadOnly")),
        ProblemDetail::Full(it) if !it.is_quota => Some(name_full_parts(
            catalog,
            &Fullness {
                fullest_osd: None,
                ..it.clone()
            },
        )),
        _ => None,
    });
    titles
}

/// Returns a part for each fault. Nodes and OSDs share one, which also has their effect.
fn parts(
    catalog: &Catalog,
    cluster: &Cluster,
    agenda: &Agenda<'_>,
    counted: &[ProblemRef<'_>],
) -> Vec<Part> {
    let (down, others): (Vec<_>, Vec<_>) = agenda
        .faults
        .iter()
        .partition(|it| it.entity.is_node_or_osd());
    let mut parts: Vec<Part> = (others.into_iter())
        .map(|it| Part {
            titles: titles_of(catalog, cluster, it),
            is_news: agenda.is_news(it),
        })
        .collect();
    parts.dedup_by(|one, other| one.titles == other.titles && !one.is_news);
    let consequence_of = |fault: &CauseGroup<'_>| {
        Consequence::of(cluster, fault, &[]).map(|it| describe_consequence(catalog, cluster, it))
    };
    let mut named_harm = None;
    let is_harmed =
        agenda.faults.iter().any(|it| {
            !it.is_background() && it.assessment(cluster).newest_harm_to_clients().is_some()
        }) || cluster
            .assessment()
            .unacknowledged()
            .newest_harm_to_clients()
            .is_some();
    if let Some(place) = agenda
        .faults
        .iter()
        .position(|it| it.entity.is_node_or_osd())
    {
        let fault = &agenda.faults[place];
        let mut titles = outage_titles(catalog, cluster, &down, counted);
        let is_news = down.iter().any(|it| agenda.is_news(it));
        let is_to_blame = !fault.is_beside_the_harm(cluster) && (place == 0 || !is_harmed);
        if let Some(effect) = consequence_of(fault).filter(|_| is_to_blame) {
            parts.retain(|it| !it.titles.contains(&effect));
            let full = titles
                .iter()
                .map(|it| with_effect(catalog, it, &effect, is_harmed));
            // That the repair is stuck may be all the news.
            let is_optional = !is_harmed
                && (cluster.assessment().repair_stuck_since().is_none()
                    || parts.iter().any(|it| it.is_news));
            titles = full
                .chain(titles.iter().filter(|_| is_optional).cloned())
                .chain((is_harmed && !is_news).then(|| effect.clone()))
                .collect();
            named_harm = Some(effect);
        }
        parts.insert(place.min(parts.len()), Part { titles, is_news });
    }
    // A harm leads even if it has no step, as when its cause is acknowledged.
    let first = agenda
        .items
        .first()
        .filter(|it| is_harmed && it.purpose > Purpose::Avert);
    if let Some(harm) = first.and_then(|it| consequence_of(&it.cause))
        && !parts
            .iter()
            .flat_map(|it| &it.titles)
            .chain(&named_harm)
            .any(|it| *it == harm)
    {
        parts.insert(
            0,
            Part {
                titles: vec![harm],
                is_news: false,
            },
        );
    }
    parts
}

/// Returns titles for all nodes and OSDs that are down, such as `node3 and osd.4 down`.
fn outage_titles<'a>(
    catalog: &Catalog,
    cluster: &Cluster,
    faults: &[&CauseGroup<'a>],
    counted: &[ProblemRef<'a>],
) -> Vec<String> {
    let (mut down, _) = partition_active(counted);
    down.retain(|(it, _)| it.is_node_or_osd());
    down.extend(
        faults
            .iter()
            .flat_map(|it| it.entities.iter().chain(&it.osds)),
    );
    down.sort_by_key(|(it, _)| *it);
    down.dedup_by_key(|(it, _)| *it);
    let mut groups = CauseGroup::group(&down);
    groups.sort_by_key(|group| faults.first().is_none_or(|it| !it.overlaps(group)));
    let title = |has_node_names: bool, has_osd_names: bool| {
        let names = groups.iter().map(|group| match group.entity.node() {
            Some(_) if has_node_names => list(
                catalog,
                group.names().iter().map(|it| quote_word(catalog, it)),
            ),
            Some(_) => tr!(catalog, "many-nodes", number = group.entities.len()),
            None if has_osd_names => format_osd_ranges(catalog, &group.entities),
            None => tr!(catalog, "counted-osds", number = group.entities.len()),
        });
        let names = names.reduce(|list, last| tr!(catalog, "list-and", list, last));
        tr!(
            catalog,
            "named-down-title",
            names = names.unwrap_or_default()
        )
    };
    match &groups[..] {
        [only] => {
            let mut titles = cause_titles(catalog, cluster, only);
            titles.dedup();
            // The last title does not say which.
            titles.insert(titles.len().saturating_sub(1).max(1), title(true, true));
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
