//! Finds dead OSDs that Ceph's map still shows as up.
//!
//! An OSD is marked down when OSDs of two other hosts report it. If too few are left to report, or
//! `nodown` is set, the map stays wrong for up to 15 minutes (`mon_osd_report_timeout`).
//!
//! An OSD counts as dead on two signs: its counter `ceph osd last-stat-seq` stands still, and it
//! does not greet on its port. The counter alone is only a suspicion. It travels through the
//! manager, so a firewall, a manager that hangs or a long `mgr_stats_period` stops it, too.
//!
//! While no counter moves at all, the counters say nothing about single OSDs. All OSDs are then
//! greeted, and the two signs are silence in two passes, with no greeting between them.
//! [`osd_ports`](super::osd_ports) knows on which hosts silence counts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::osd_ports::{OsdPorts, one_of_each_host};
use crate::facts::{CheckError, CheckErrorKind, Greetings, Health, OsdId, OsdTree, ReportCounts};
use crate::monitor::codes;
use crate::monitor::codes::Source;
use crate::monitor::diagnosis::pg_states;
use crate::stored::is_default;
use crate::text::format_duration;
use crate::timing::{MANAGER_DEAF, REPORTS_LATE};

/// Ceph lacks reporters only if at most one host is left, so one of two hosts shows that.
pub(crate) const SAMPLE_SIZE: usize = 2;

/// The count of an OSD of which a new manager has not heard yet.
const NEVER_REPORTED: u64 = 0;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OsdReports {
    counters: Vec<Counter>,
    /// The monitors' clock in the last pass. It is the same on each node, and never jumps ahead.
    quorum_age: Option<Duration>,
    /// How long all OSDs have been watched; `None` while the sample is enough.
    suspicion: Option<Duration>,
    /// How long the counter of no living OSD has moved.
    unheard_for: Duration,
    pub(crate) ports: OsdPorts,
}

/// Whom a pass greets.
pub(crate) struct GreetingPlan {
    /// The OSDs that may be dead. Those that matter most come first, as there may not be time for
    /// all.
    suspects: Vec<OsdId>,
    /// The OSDs of the hourly round, which are not under suspicion.
    round: BTreeSet<OsdId>,
    /// Set if the manager is absent, new or hears of no OSD. All OSDs are then suspects.
    lacks_counters: bool,
}

impl GreetingPlan {
    pub(crate) fn osds(&self) -> Vec<OsdId> {
        self.suspects.iter().chain(&self.round).copied().collect()
    }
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

impl Counter {
    fn new(osd: OsdId, count: u64) -> Counter {
        Counter {
            osd,
            count,
            unchanged_for: Duration::ZERO,
            is_unresponsive: false,
        }
    }

    fn stands_still(&self) -> bool {
        self.is_unresponsive || self.unchanged_for >= REPORTS_LATE
    }
}

impl OsdReports {
    /// Returns the OSDs in the order in which to ask, beginning with those under suspicion.
    pub(crate) fn order(&self, tree: &OsdTree) -> Vec<OsdId> {
        let standing: BTreeSet<OsdId> = self.osds_with(Counter::stands_still).collect();
        let mut osds = spread_over_hosts(tree.serving.iter().map(|(id, host)| (*id, host)));
        osds.sort_by_key(|id| !standing.contains(id));
        osds
    }

    pub(crate) fn is_suspicious(&self) -> bool {
        self.suspicion.is_some()
    }

    fn osds_with(&self, has: fn(&Counter) -> bool) -> impl Iterator<Item = OsdId> {
        let found = self.counters.iter().filter(move |it| has(it));
        found.map(|it| it.osd)
    }

    pub(crate) fn unresponsive(&self) -> impl Iterator<Item = OsdId> {
        self.osds_with(|it| it.is_unresponsive)
    }

    /// Returns the OSDs that must greet to count as alive. Those that are known to be dead come
    /// last, because there may not be time for all.
    pub(crate) fn suspects(&self) -> Vec<OsdId> {
        // The sample waits for the counters of the other OSDs, so that one mail names all that have
        // died.
        let are_all_watched = self.suspicion >= Some(REPORTS_LATE);
        let late = self.osds_with(|it| it.stands_still() && !it.is_unresponsive);
        late.filter(|_| are_all_watched)
            .chain(self.unresponsive())
            .collect()
    }

    /// `health` is `None` if Ceph has not given its status.
    pub(crate) fn plan_greetings(&self, tree: &OsdTree, health: Option<&Health>) -> GreetingPlan {
        let lacks_counters = health.is_some_and(|it| it.is_stale) || self.are_all_late();
        let (mut suspects, mut round) = (self.suspects(), BTreeSet::new());
        if lacks_counters {
            let dead: BTreeSet<OsdId> = self.unresponsive().collect();
            suspects = self.order(tree);
            // Begin with the OSDs that were silent in the last pass. End with those whose silence
            // would change nothing.
            suspects.sort_by_key(|&osd| {
                let decides_nothing = dead.contains(&osd) || !self.ports.reaches_host_of(osd, tree);
                (decides_nothing, !self.ports.is_silent(osd))
            });
        } else if health.is_some() && self.ports.is_round_due() {
            let late: BTreeSet<OsdId> = self.osds_with(Counter::stands_still).collect();
            let working = tree.serving.keys().filter(|osd| !late.contains(osd));
            round = one_of_each_host(tree, working.copied());
        }
        GreetingPlan {
            suspects,
            round,
            lacks_counters,
        }
    }

    /// Decides which suspects are dead, and which are alive. The others stay as they were.
    pub(crate) fn judge_greetings(
        &mut self,
        plan: &GreetingPlan,
        mut greetings: Greetings,
        tree: &OsdTree,
    ) {
        let ports = &mut self.ports;
        ports.record_hosts(&greetings, &plan.round, tree);
        greetings.retain(|osd, _| !plan.round.contains(osd));
        let watched = if plan.lacks_counters {
            &plan.suspects[..]
        } else {
            &[]
        };
        ports.record_silence(watched, &greetings);

        let is_dead = |osd| {
            let has_second_sign = !plan.lacks_counters || ports.stays_silent(osd);
            has_second_sign && ports.reaches_host_of(osd, tree)
        };
        greetings.retain(|osd, has_greeted| *has_greeted || is_dead(*osd));
        let counted: BTreeSet<OsdId> = self.osds_with(|_| true).collect();
        for (&osd, has_greeted) in &greetings {
            if !has_greeted && !counted.contains(&osd) {
                self.counters.push(Counter::new(osd, NEVER_REPORTED));
            }
        }
        self.record_greetings(&greetings);
    }

    /// A suspect that is not in `greetings` stays as it was.
    pub(crate) fn record_greetings(&mut self, greetings: &Greetings) {
        for counter in &mut self.counters {
            if let Some(has_greeted) = greetings.get(&counter.osd) {
                counter.is_unresponsive = !has_greeted;
            }
        }
        if self.counters.iter().all(|it| it.is_unresponsive) {
            self.unheard_for = Duration::ZERO;
        }
    }

    pub(crate) fn are_all_late(&self) -> bool {
        self.unheard_for >= REPORTS_LATE
    }

    /// Returns whether the last pass has read a counter that does not stand still.
    pub(crate) fn does_any_counter_move(&self) -> bool {
        !self.counters.iter().all(Counter::stands_still)
    }

    /// Returns an error if OSDs are alive, but none of their reports gets through the manager.
    pub(crate) fn check_manager(&self) -> Result<(), CheckError> {
        if self.unheard_for < MANAGER_DEAF {
            return Ok(());
        }
        let message = format!(
            "ceph osd last-stat-seq: the active manager hears of no OSD: no counter has moved for \
             {} or more; can the OSDs reach it (ports 6800-7568)? look with: ceph mgr dump",
            format_duration(MANAGER_DEAF)
        );
        Err(CheckError::new(CheckErrorKind::DeafManager, message))
    }

    /// Changes Ceph's health where the counters and greetings contradict it. `tree` already has the
    /// dead OSDs as down.
    pub(crate) fn correct_health(&self, health: &mut Health, tree: &OsdTree) {
        health.has_unresponsive_osds = self.unresponsive().next().is_some();
        health.has_no_osd_up |= health.has_unresponsive_osds && tree.serving.is_empty();
        if self.check_manager().is_err() {
            health.is_stale = true;
            health
                .checks
                .retain(|code, _| codes::source(code) != Source::OsdReports);
        }
    }

    /// Returns what is known with the `counts` of one more look.
    pub(crate) fn after(&self, counts: &ReportCounts, look: &Look<'_>) -> OsdReports {
        let ages = look.quorum_age.zip(self.quorum_age);
        let elapsed = ages.map_or(look.interval, |(age, last)| {
            age.saturating_sub(last).min(look.interval)
        });
        let known: BTreeMap<OsdId, Counter> =
            self.counters.iter().map(|it| (it.osd, *it)).collect();
        let next = |&osd: &OsdId| match (counts.get(&osd), known.get(&osd)) {
            // A missing answer clears no suspect.
            (None, last) => last.copied().filter(Counter::stands_still),
            // Only two real counts show that a dead OSD has reported. When a manager returns, the
            // monitors may still have the count from before the death.
            (Some(&count), Some(last))
                if last.is_unresponsive && [count, last.count].contains(&NEVER_REPORTED) =>
            {
                let count = count.max(last.count);
                Some(Counter { count, ..*last })
            }
            (Some(count), Some(last)) if *count == last.count => Some(Counter {
                unchanged_for: last.unchanged_for.saturating_add(elapsed),
                ..*last
            }),
            (Some(&count), _) => Some(Counter::new(osd, count)),
        };
        let counters: Vec<Counter> = look.serving.iter().filter_map(next).collect();

        let is_any_late = counters.iter().any(Counter::stands_still);
        let suspicion = (is_any_late || look.is_in_doubt).then(|| {
            self.suspicion
                .map_or(Duration::ZERO, |it| it.saturating_add(elapsed))
        });
        let answered = counters.iter().filter(|it| counts.contains_key(&it.osd));
        let compared = answered.filter_map(|it| Some((known.get(&it.osd)?.count, it.count)));
        let has_moved = |(last, count)| ![last, NEVER_REPORTED].contains(&count);
        let unheard_for = match compared.map(has_moved).max() {
            Some(true) => Duration::ZERO,
            Some(false) => self.unheard_for.saturating_add(elapsed),
            None => self.unheard_for,
        };
        OsdReports {
            quorum_age: look.quorum_age.filter(|_| !counters.is_empty()),
            counters,
            suspicion,
            unheard_for,
            ports: self.ports.after(elapsed),
        }
    }
}

/// The circumstances in which the counters were read.
pub(crate) struct Look<'a> {
    /// The OSDs to watch, which Ceph shows as up and in.
    pub serving: &'a [OsdId],
    /// The time since the last look, by this machine's clock.
    pub interval: Duration,
    pub quorum_age: Option<Duration>,
    /// Set if there is a reason to doubt Ceph's map, even if all counters move.
    pub is_in_doubt: bool,
}

pub(crate) fn may_hide_dead_osds(health: &Health) -> bool {
    pg_states::is_peering(health)
        || health
            .checks
            .iter()
            .any(|(code, check)| codes::may_hide_dead_osds(code, check))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::Host;

    /// Plays passes `seconds` apart by the monitors' clock. Each word has a digit for the counter of
    /// each of three OSDs, or `-` for no answer. Returns the dead OSDs after each pass, and `m` for a
    /// manager that hears of none.
    fn play_with(greets: Option<bool>, seconds: u64, passes: &str) -> Vec<String> {
        let mut reports = OsdReports::default();
        let pass = |(number, digits): (u64, &str)| {
            let counts = (0..)
                .zip(digits.chars())
                .filter_map(|(id, it)| Some((OsdId(id), it.to_digit(10)?.into())));
            let look = Look {
                serving: &[0, 1, 2].map(OsdId),
                interval: Duration::from_secs(60),
                quorum_age: Some(Duration::from_secs(number * seconds)),
                is_in_doubt: false,
            };
            reports = reports.after(&counts.collect(), &look);
            let suspects = reports.suspects().into_iter();
            reports.record_greetings(&suspects.filter_map(|id| Some((id, greets?))).collect());
            let manager = reports.check_manager().err().map(|_| "m".to_owned());
            let dead = reports.unresponsive().map(|it| it.0.to_string());
            dead.chain(manager).collect()
        };
        (0..).zip(passes.split(' ')).map(pass).collect()
    }

    fn play(seconds: u64, passes: &str) -> Vec<String> {
        play_with(Some(false), seconds, passes)
    }

    #[test]
    fn all_dead_osds_are_found_by_the_third_pass_and_stay_so_until_they_report() {
        assert_eq!(
            play(60, "11- 111 111 --- 2-- 333"),
            ["", "", "012", "012", "12", ""]
        );
        assert_eq!(play(60, "11- 211 311"), ["", "", "12"]);
        assert_eq!(play(60, &["111"; 9].join(" "))[8], "012");
    }

    #[test]
    fn failover_of_the_manager_and_quick_passes_find_nothing() {
        for passes in [
            "11- 111 --- 11- 111 222",
            "11- 111 2-- 333",
            "11- 111 000 200 333",
        ] {
            assert_eq!(play_with(Some(true), 60, passes).concat(), "", "{passes}");
        }
        assert_eq!(play(2, "11- 11- 11- 11- 11-").concat(), "");
    }

    #[test]
    fn standing_counter_alone_is_no_death() {
        for greets in [Some(true), None] {
            let found = play_with(greets, 60, "11- 211 311 411 511 611 711 811");
            assert_eq!(found.concat(), "", "{greets:?}");
        }
    }

    #[test]
    fn manager_is_deaf_after_five_minutes_and_until_a_counter_moves() {
        assert_eq!(
            play_with(Some(true), 60, "11- 111 111 111 111 111 --- 000 010"),
            ["", "", "", "", "", "m", "m", "m", ""]
        );
    }

    #[test]
    fn new_manager_neither_hides_nor_revives_a_dead_osd() {
        assert_eq!(play(60, "11- 20- 303 404"), ["", "", "", "1"]);
        assert_eq!(play(60, "11- 212 313 000 404"), ["", "", "1", "1", "1"]);
    }

    /// osd.0 and osd.1 are on host0, osd.2 and osd.3 on host1.
    fn two_hosts() -> OsdTree {
        let host = |osd: i64| format!("host{}", osd / 2);
        OsdTree {
            serving: (0..4).map(|it| (OsdId(it), Some(host(it)))).collect(),
            hosts: [0, 2].map(|it| (host(it), Host::default())).into(),
            ..OsdTree::default()
        }
    }

    /// Plays a pass a minute after the last. `answers` has `+` for each OSD that greets, `-` for a
    /// silent one, and `?` for one that cannot be tried. Returns the OSDs of the plan.
    fn greet(reports: &mut OsdReports, has_manager: bool, answers: &str) -> Vec<i64> {
        let tree = two_hosts();
        let health = Health {
            is_stale: !has_manager,
            ..Health::default()
        };
        reports.ports = reports.ports.after(Duration::from_secs(60));
        let plan = reports.plan_greetings(&tree, Some(&health));
        let tried = (0..).map(OsdId).zip(answers.chars());
        let greetings = tried
            .filter(|(osd, answer)| *answer != '?' && plan.osds().contains(osd))
            .map(|(osd, answer)| (osd, answer == '+'));
        reports.judge_greetings(&plan, greetings.collect(), &tree);
        plan.osds().iter().map(|it| it.0).collect()
    }

    fn dead(reports: &OsdReports) -> Vec<i64> {
        reports.unresponsive().map(|it| it.0).collect()
    }

    #[test]
    fn round_greets_one_osd_of_each_host_once_an_hour_and_finds_none_dead() {
        let mut reports = OsdReports::default();
        assert_eq!(reports.plan_greetings(&two_hosts(), None).osds(), []);
        assert_eq!(greet(&mut reports, true, "++++"), [1, 3]);
        let plans: Vec<_> = (0..60).map(|_| greet(&mut reports, true, "----")).collect();
        assert_eq!(plans[..59].concat(), [0; 0]);
        assert_eq!(plans[59], [1, 3]);
        assert_eq!(dead(&reports), [0; 0]);
    }

    #[test]
    fn plan_without_counters_begins_with_the_silent_osds_and_ends_with_unreached_hosts() {
        let mut reports = OsdReports::default();
        greet(&mut reports, true, "--++");
        assert_eq!(greet(&mut reports, false, "--+-"), [2, 3, 0, 1]);
        assert_eq!(greet(&mut reports, false, "--++"), [3, 2, 0, 1]);
    }

    #[test]
    fn osd_without_counters_is_dead_after_two_silences_on_a_host_that_has_greeted() {
        for (round, passes, expected) in [
            ("++++", &["+-++"][..], &[][..]),
            ("++++", &["+-++", "+-++"], &[1]),
            ("++++", &["+-++", "+?++", "+-++"], &[1]),
            ("++++", &["+-++", "++++", "+-++"], &[]),
            ("++++", &["+-++", "+-++", "+?++"], &[1]),
            ("++++", &["+-++", "+-++", "++++"], &[]),
            ("++--", &["----", "----"], &[0, 1]),
        ] {
            let mut reports = OsdReports::default();
            greet(&mut reports, true, round);
            for answers in passes {
                greet(&mut reports, false, answers);
            }
            assert_eq!(dead(&reports), expected, "{round} {passes:?}");
        }
    }

    #[test]
    fn sample_is_on_different_hosts() {
        let order = spread_over_hosts((0..5).map(|id| (OsdId(id), id / 2)));
        assert_eq!(order, [0, 2, 4, 1, 3].map(OsdId));
    }
}
