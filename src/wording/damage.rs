//! Says what damage a disk has counted.

use std::cmp::Reverse;

use super::phrases::list;
use super::selector::Selector as _;
use crate::facts::{Counter, total_damage};
use crate::foresight::risks::{Danger, Risk};
use crate::history::damage_log::Growth;
use crate::i18n::Catalog;
use crate::text::{one_line, sanitize_name};
use crate::tr;

/// Of more disks with damage, a sentence names only the worst.
pub(crate) const MAX_NAMED_DISKS: usize = 3;

fn describe_count(catalog: &Catalog, counter: Counter, number: u32) -> String {
    match counter {
        Counter::SpareUsed => tr!(
            catalog,
            "damage-spare",
            left = 100_u32.saturating_sub(number)
        ),
        _ => tr!(
            catalog,
            "damage-count",
            what = name_counter(catalog, counter),
            number
        ),
    }
}

fn name_counter(catalog: &Catalog, counter: Counter) -> String {
    tr!(catalog, "damage-counter", counter = counter.as_str())
}

fn describe_disk(catalog: &Catalog, place: &str, id: &str, counts: String) -> String {
    let (place, disk) = (one_line(place), sanitize_name(id));
    tr!(catalog, "damage-disk", place, disk, counts)
}

/// Returns, for example, `sdb on node3 (osd.4), ST8000_ZA1: pending sectors from 0 to 8`.
pub(crate) fn describe_growth(catalog: &Catalog, growth: &Growth) -> String {
    let rises = growth
        .rises
        .iter()
        .map(|&(counter, from, to)| match counter {
            Counter::SpareUsed => describe_count(catalog, counter, to),
            _ => tr!(
                catalog,
                "damage-rise",
                what = name_counter(catalog, counter),
                from,
                to
            ),
        });
    describe_disk(catalog, &growth.place, &growth.disk, list(catalog, rises))
}

/// Returns one sentence, however many disks there are.
pub(super) fn describe_damaged(catalog: &Catalog, risks: &[&Risk], has_grown: bool) -> String {
    let damaged = risks.iter().filter_map(|risk| match &risk.danger {
        Danger::Damaged { place, counts, .. } => Some((&risk.subject.0, place, counts)),
        _ => None,
    });
    let mut damaged: Vec<_> = damaged.collect();
    damaged.sort_by_key(|(.., counts)| Reverse(total_damage(counts)));
    let worst = damaged.iter().take(MAX_NAMED_DISKS);
    let named = worst.map(|(id, place, counts)| {
        let each = counts
            .iter()
            .map(|(it, number)| describe_count(catalog, *it, *number));
        describe_disk(catalog, place, id, list(catalog, each))
    });
    let named = named
        .collect::<Vec<_>>()
        .join(&tr!(catalog, "note-separator"));
    let (number, more) = (damaged.len(), damaged.len().saturating_sub(MAX_NAMED_DISKS));
    tr!(
        catalog,
        "risk-damaged",
        number,
        grown = has_grown.selector(),
        named,
        more
    )
}
