//! Finds the OSDs that write much more slowly than others of their device class.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::facts::{CrushMap, Evidence, OsdId, OsdTree};
use crate::text::name::Name;

/// An OSD stands out if it takes this many times as long as the median of its class.
const FACTOR: u64 = 3;

/// A busy hard disk takes up to this many milliseconds without any fault.
const HARMLESS_MILLISECONDS: u64 = 50;

const MAX_NAMED: usize = 3;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlowOsd {
    pub osd: OsdId,
    pub host: Option<Name>,
    pub milliseconds: u64,
}

/// Returns the OSDs that stand out, the slowest first. Returns `None` if no OSD has a figure.
pub(super) fn slowest(evidence: &Evidence, tree: Option<&OsdTree>) -> Option<Vec<SlowOsd>> {
    let crush = evidence.crush_map.as_ref();
    let mut classes: BTreeMap<Option<&String>, Vec<(u64, OsdId)>> = BTreeMap::new();
    for (osd, milliseconds) in &evidence.latencies {
        // A dead OSD keeps its last figure.
        if !tree.is_some_and(|it| it.down.contains_key(osd)) {
            let class = crush.and_then(|it| it.classes.get(osd));
            classes
                .entry(class)
                .or_default()
                .push((*milliseconds, *osd));
        }
    }
    if classes.is_empty() {
        return None;
    }
    let mut slow = Vec::new();
    for mut figures in classes.into_values() {
        figures.sort_unstable();
        // If only one OSD has a figure, the others may be too fast for one.
        let median = match figures.len() {
            ..2 => 0,
            number => figures[(number - 1) / 2].0,
        };
        let limit = median.saturating_mul(FACTOR).max(HARMLESS_MILLISECONDS);
        slow.extend(figures.into_iter().filter(|(it, _)| *it > limit));
    }
    slow.sort_by_key(|(milliseconds, _)| Reverse(*milliseconds));
    let named = slow
        .into_iter()
        .take(MAX_NAMED)
        .map(|(milliseconds, osd)| SlowOsd {
            osd,
            host: crush.and_then(|it| host_of(it, osd)),
            milliseconds,
        });
    Some(named.collect())
}

pub(crate) fn host_of(crush: &CrushMap, osd: OsdId) -> Option<Name> {
    let mut hosts =
        (crush.buckets.values()).filter(|it| it.kind == "host" && !it.name.contains('~'));
    Some(
        hosts
            .find(|it| it.items.contains(&osd.0))?
            .name
            .as_str()
            .into(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::DownOsd;

    /// OSDs from 4 on are hard disks, and osd.9 is down.
    fn slow_ids(figures: &[(i64, u64)]) -> Option<Vec<i64>> {
        let class = |id| if id < 4 { "ssd" } else { "hdd" }.to_owned();
        let evidence = Evidence {
            latencies: figures.iter().map(|(id, it)| (OsdId(*id), *it)).collect(),
            crush_map: Some(CrushMap {
                classes: (0..10).map(|id| (OsdId(id), class(id))).collect(),
                ..CrushMap::default()
            }),
            ..Evidence::default()
        };
        let tree = OsdTree {
            down: [(OsdId(9), DownOsd::default())].into(),
            ..OsdTree::default()
        };
        Some(
            slowest(&evidence, Some(&tree))?
                .iter()
                .map(|it| it.osd.0)
                .collect(),
        )
    }

    #[test]
    fn osd_is_compared_with_the_living_ones_of_its_class() {
        let mixed = [
            (0, 2),
            (1, 3),
            (2, 70),
            (4, 90),
            (5, 80),
            (6, 110),
            (9, 900),
        ];
        assert_eq!(slow_ids(&mixed), Some(vec![2]));
        assert_eq!(
            slow_ids(&[(0, 177), (1, 2), (2, 33), (3, 300)]),
            Some(vec![3, 0])
        );
        assert_eq!(slow_ids(&[(4, 260)]), Some(vec![4]));
        assert_eq!(slow_ids(&[(4, 260), (5, 250)]), Some(vec![]));
        assert_eq!(slow_ids(&[(9, 900)]), None);
    }
}
