//! Says in our own words which OSDs and pools Ceph calls too full.

use std::collections::BTreeSet;

use super::phrases::{describe_osd_usage, format_threshold, list, quote_word, quote_words};
use crate::i18n::Catalog;
use crate::monitor::codes::{details, leading_number};
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::finding::Fullness;
use crate::monitor::problems::problem::Problem;
use crate::text::name::Name;
use crate::tr;

/// More OSDs or pools than this are only counted.
const MAX_NAMES: usize = 3;

/// How Ceph's summaries end, what they count, and how full that is.
#[rustfmt::skip]
const SUMMARIES: [(&str, Part, &str); 6] = [
    (" full osd(s)",         Part::Osds,  "full"),
    (" backfillfull osd(s)", Part::Osds,  "very"),
    (" nearfull osd(s)",     Part::Osds,  "nearly"),
    (" pool(s) full",        Part::Pools, "full"),
    (" pool(s) nearfull",    Part::Pools, "nearly"),
    (" pools full",          Part::Pools, "nearly"),
];

#[derive(Clone, Copy, PartialEq)]
enum Part {
    Osds,
    Pools,
}

impl Part {
    fn name_in(self, line: &str) -> Option<Name> {
        match self {
            Part::Osds => details::full_osd(line).map(|it| it.to_string().into()),
            Part::Pools => details::full_pool(line).map(Name::from),
        }
    }
}

/// Returns, for example, `Ceph refuses writes: osd.7 is full` or `12 OSDs are nearfull`.
pub(crate) fn describe_fullness(catalog: &Catalog, entity: &Entity, fullness: &Fullness) -> String {
    let said = name_full_parts(catalog, fullness);
    match (entity, fullness.quota) {
        _ if fullness.is_read_only => tr!(catalog, "writes-refused", said),
        (Entity::BackfillFull, _) => tr!(catalog, "backfill-full", said),
        (Entity::Quota(pool), Some(quota)) => {
            let percent = format_threshold(catalog, quota.percent().floor());
            let pool = quote_word(catalog, pool);
            tr!(catalog, "quota-title", pool, percent)
        }
        _ => said,
    }
}

/// Returns `osd.7` if Ceph names only that OSD, or else `the fullest OSD`.
pub(crate) fn name_fullest_osd(catalog: &Catalog, problem: &Problem) -> String {
    let lines = problem.detail.details().iter();
    let names: Vec<Name> = lines.filter_map(|it| Part::Osds.name_in(it)).collect();
    match &names[..] {
        [only] => only.to_string(),
        _ => tr!(catalog, "fullest-osd"),
    }
}

/// Keeps a message that is not in [`SUMMARIES`] as it is.
pub(super) fn name_full_parts(catalog: &Catalog, fullness: &Fullness) -> String {
    let phrases = fullness.ceph_messages.iter().filter_map(|message| {
        let row = SUMMARIES.iter().find(|(end, ..)| message.ends_with(end));
        let Some(((_, part, how), number)) = row.zip(leading_number(message)) else {
            return Some(message.clone());
        };
        // Ceph calls every pool full that uses a full OSD.
        if *part == Part::Pools && *how == "full" && fullness.ceph_messages.len() > 1 {
            return None;
        }
        let names = fullness.details.iter().filter_map(|it| part.name_in(it));
        let names: BTreeSet<Name> = names.collect();
        let fullest = fullness.fullest_osd.as_ref().filter(|it| {
            *part == Part::Osds
                && *how != "full"
                && (number > 1 || names.iter().all(|name| name.0 == it.osd.to_string()))
        });
        let is_named = names.len() as u64 == number && names.len() <= MAX_NAMES;
        let names = list(catalog, quote_words(catalog, &names));
        let what = match (part, is_named) {
            (Part::Osds, true) => names,
            (Part::Osds, false) => tr!(catalog, "counted-osds", number),
            (Part::Pools, true) => tr!(catalog, "named-pools", number, names),
            (Part::Pools, false) => tr!(catalog, "counted-pools", number),
        };
        Some(match fullest.map(|it| describe_osd_usage(catalog, it)) {
            Some((osd, percent)) => tr!(
                catalog,
                "osds-at-level",
                what = if number == 1 { osd } else { what },
                number,
                percent,
                how = *how
            ),
            None => tr!(catalog, "too-full", what, number, how = *how),
        })
    });
    list(catalog, phrases)
}
