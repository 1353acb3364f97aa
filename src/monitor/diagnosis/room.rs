//! Estimates whether the OSDs that are left have room for the copies of those that are down.
//!
//! It takes all OSDs as equally large and equally full, so it can raise a doubt but prove nothing.

use super::placement::{self, DomainOsds};
use super::questions::FirstAnswers;
use crate::facts::{CrushMap, OsdMap};
use crate::monitor::problems::usage::used_percent;

/// Ceph moves no copy to an OSD that is this full, unless `ceph osd set-backfillfull-ratio` has
/// changed that.
const DEFAULT_BACKFILL_FULL_PERCENT: f64 = 90.0;

pub(super) fn may_lack_room(map: &OsdMap, crush: &CrushMap, answers: FirstAnswers<'_>) -> bool {
    let limit = map
        .backfill_full_percent
        .unwrap_or(DEFAULT_BACKFILL_FULL_PERCENT);
    let awaited = map.osds.iter().filter(|(_, it)| it.is_in && !it.is_up);
    let bytes = awaited.filter_map(|(id, _)| {
        let of_class = answers.space.zip(crush.classes.get(id));
        let of_class = of_class.and_then(|(space, class)| space.classes.get(class).copied());
        of_class.or(answers.usage.map(|it| (it.used_bytes, it.total_bytes)))
    });
    let used = bytes.map(|(used, total)| used_percent(used, total));
    let used = used.fold(0.0, f64::max);
    let mut layouts: Vec<_> = map
        .pools
        .values()
        .map(|it| (it.crush_rule, it.size))
        .collect();
    layouts.sort_unstable();
    layouts.dedup();
    layouts.into_iter().any(|(rule, size)| {
        let growth = growth(&placement::domains(map, crush, rule, |_| true), size);
        growth > 1.0 && used * growth >= limit
    })
}

/// Returns by which factor the OSDs grow that take the most copies.
fn growth(domains: &[DomainOsds], size: usize) -> f64 {
    let factor = |up: usize, awaited: usize| (up + awaited) as f64 / up.max(1) as f64;
    let living = domains.iter().filter(|it| it.up > 0);
    // With a copy in every domain, the copies of an OSD can only go to its neighbours.
    if living.clone().count() <= size {
        return living
            .map(|it| factor(it.up, it.awaited))
            .fold(1.0, f64::max);
    }
    let sum = |of: fn(&DomainOsds) -> usize| domains.iter().map(of).sum();
    factor(sum(|it| it.up), sum(|it| it.awaited))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copies_stay_in_their_domain_unless_another_is_free() {
        let hosts = |each: &[(usize, usize)]| -> Vec<DomainOsds> {
            let domain = |&(up, awaited): &(usize, usize)| DomainOsds { up, awaited };
            each.iter().map(domain).collect()
        };
        assert_eq!(growth(&hosts(&[(1, 1), (2, 0), (2, 0)]), 3), 2.0);
        assert_eq!(growth(&hosts(&[(1, 1), (2, 0), (1, 0), (1, 0)]), 3), 1.2);
        assert_eq!(growth(&hosts(&[(2, 0), (2, 0), (2, 0)]), 3), 1.0);
    }
}
