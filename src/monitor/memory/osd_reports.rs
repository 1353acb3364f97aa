//! Finds dead OSDs that Ceph's map still shows as up.
//!
//! An OSD is marked down when OSDs of two other hosts report it. If too few are left to report, or
//! `nodown` is set, the map stays wrong for up to 15 minutes (`mon_osd_report_timeout`). But a
//! living OSD raises the counter `ceph osd last-stat-seq` every 5 s, even when it is idle.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::facts::{Health, OsdId, OsdTree, ReportCounts};
use crate::monitor::codes;
use crate::monitor::diagnosis::pg_states;
use crate::monitor::timing::{ALL_REPORTS_MISSED, REPORTS_LATE, REPORTS_MISSED};
use crate::stored::is_default;

/// Ceph lacks reporters only if at most one host is left, so one of two hosts shows that.
pub(crate) const SAMPLE_SIZE: usize = 2;

/// The count of an OSD of which a new manager has not heard yet.
const NEVER_REPORTED: u64 = 0;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OsdReports {
    counters: Vec<Counter>,
    /// The monitors' clock in the last pass. It is the same on each node, and never jumps ahead.
    quorum_age: Option<Duration>,
    /// How long all OSDs have been watched; `None` while the sample is enough.
    #[serde(skip_serializing_if = "is_default")]
    suspicion: Option<Duration>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Counter {
    osd: OsdId,
    count: u64,
    #[serde(default, skip_serializing_if = "is_default")]
    unchanged_for: Duration,
    #[serde(default, skip_serializing_if = "is_default")]
    is_unresponsive: bool,
}

/// Orders OSDs so that any first few are on as many hosts as possible.
pub(crate) fn spread_over_hosts<H: Ord>(osds: impl Iterator<Item = (OsdId, H)>) -> Vec<OsdId> {
    let mut seen: BTreeMap<H, usize> = BTreeMap::new();
    let turns =
        osds.map(|(id, host)| (*seen.entry(host).and_modify(|it| *it += 1).or_default(), id));
    turns
        .collect::<BTreeSet<_>>()
        .into_iter()
        .map(|(_, id)| id)
        .collect()
}

impl OsdReports {
    /// Returns the OSDs in the order in which to ask, beginning with those that were found dead.
    pub(crate) fn order(&self, tree: &OsdTree) -> Vec<OsdId> {
        let dead: BTreeSet<OsdId> = self.unresponsive().collect();
        let mut osds = spread_over_hosts(tree.serving.iter().map(|(id, host)| (*id, host)));
        osds.sort_by_key(|id| !dead.contains(id));
        osds
    }

    pub(crate) fn is_suspicious(&self) -> bool {
        self.suspicion.is_some()
    }

    pub(crate) fn unresponsive(&self) -> impl Iterator<Item = OsdId> {
        self.counters
            .iter()
            .filter(|it| it.is_unresponsive)
            .map(|it| it.osd)
    }

    /// The counters travel through the manager, so one that hangs stops all of them.
    pub(crate) fn may_manager_hang(&self) -> bool {
        !self.counters.is_empty() && self.counters.iter().all(|it| it.is_unresponsive)
    }

    /// Returns what is known with the `counts` of a pass, which began `interval` after the last.
    pub(crate) fn after(
        &self,
        counts: &ReportCounts,
        health: &Health,
        tree: &OsdTree,
        interval: Duration,
    ) -> OsdReports {
        let ages = health.quorum_age.zip(self.quorum_age);
        let elapsed = ages.map_or(interval, |(age, last)| {
            age.saturating_sub(last).min(interval)
        });
        let known: BTreeMap<OsdId, Counter> =
            self.counters.iter().map(|it| (it.osd, *it)).collect();
        let next =
            tree.serving
                .keys()
                .filter_map(|&osd| match (counts.get(&osd), known.get(&osd)) {
                    // Only a report proves that a dead OSD lives again.
                    (None, last) => last.copied().filter(|it| it.is_unresponsive),
                    (Some(&NEVER_REPORTED), Some(last)) if last.is_unresponsive => Some(*last),
                    (Some(count), Some(last)) if *count == last.count => Some(Counter {
                        unchanged_for: last.unchanged_for.saturating_add(elapsed),
                        ..*last
                    }),
                    (Some(&count), _) => Some(Counter {
                        osd,
                        count,
                        unchanged_for: Duration::ZERO,
                        is_unresponsive: false,
                    }),
                });
        let mut counters: Vec<Counter> = next.collect();

        let longest = counters
            .iter()
            .map(|it| it.unchanged_for)
            .max()
            .unwrap_or_default();
        let suspicion = (longest >= REPORTS_LATE || may_hide_dead_osds(health)).then(|| {
            self.suspicion
                .map_or(Duration::ZERO, |it| it.saturating_add(elapsed))
        });
        let has_any_risen = counters.iter().any(|it| {
            known
                .get(&it.osd)
                .is_some_and(|last| ![last.count, NEVER_REPORTED].contains(&it.count))
        });
        // The sample waits for the other OSDs, so that one mail names all that have died.
        if suspicion >= Some(REPORTS_MISSED) && (has_any_risen || longest >= ALL_REPORTS_MISSED) {
            for counter in &mut counters {
                counter.is_unresponsive |= counter.unchanged_for >= REPORTS_MISSED;
            }
        }
        OsdReports {
            quorum_age: health.quorum_age.filter(|_| !counters.is_empty()),
            counters,
            suspicion,
        }
    }
}

fn may_hide_dead_osds(health: &Health) -> bool {
    pg_states::is_peering(health)
        || health
            .checks
            .iter()
            .any(|(code, check)| codes::may_hide_dead_osds(code, check))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Plays passes `seconds` apart by the monitors' clock. Each word has a digit for the counter of
    /// each of three OSDs, or `-` for no answer. Returns the dead OSDs after each pass.
    fn play(seconds: u64, passes: &str) -> Vec<String> {
        let tree = OsdTree {
            serving: (0..3)
                .map(|id| (OsdId(id), Some(format!("node{id}"))))
                .collect(),
            ..OsdTree::default()
        };
        let mut reports = OsdReports::default();
        let pass = |(number, digits): (u64, &str)| {
            let counts = (0..)
                .zip(digits.chars())
                .filter_map(|(id, it)| Some((OsdId(id), it.to_digit(10)?.into())));
            let health = Health {
                quorum_age: Some(Duration::from_secs(number * seconds)),
                ..Health::default()
            };
            reports = reports.after(&counts.collect(), &health, &tree, Duration::from_secs(60));
            reports.unresponsive().map(|it| it.0.to_string()).collect()
        };
        (0..).zip(passes.split(' ')).map(pass).collect()
    }

    #[test]
    fn all_dead_osds_are_found_by_the_third_pass_and_stay_so_until_they_report() {
        assert_eq!(
            play(60, "11- 111 111 --- 2-- 333"),
            ["", "", "012", "012", "12", ""]
        );
        assert_eq!(play(60, "11- 211 311"), ["", "", "12"]);
    }

    #[test]
    fn failover_of_the_manager_and_quick_passes_find_nothing() {
        for (seconds, passes) in [
            (60, "11- 111 --- 11- 111 222"),
            (60, "11- 111 2-- 333"),
            (60, "11- 111 000 200 333"),
            (2, "11- 11- 11- 11- 11-"),
        ] {
            assert_eq!(play(seconds, passes).concat(), "", "{passes}");
        }
    }

    #[test]
    fn new_manager_neither_hides_nor_revives_a_dead_osd() {
        assert_eq!(play(60, "11- 20- 303 404"), ["", "", "", "1"]);
        assert_eq!(play(60, "11- 212 313 000 404"), ["", "", "1", "1", "1"]);
    }

    #[test]
    fn sample_is_on_different_hosts() {
        let order = spread_over_hosts((0..5).map(|id| (OsdId(id), id / 2)));
        assert_eq!(order, [0, 2, 4, 1, 3].map(OsdId));
    }
}
