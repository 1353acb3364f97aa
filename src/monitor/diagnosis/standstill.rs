//! Notices that a recovery stands still, by following single placement groups.
//!
//! The number of missing copies cannot tell: clients that write and delete change it, and it stays
//! the same while copies wait behind a rebalance. So it counts only after an hour without an answer
//! about the groups.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::pg_states::{UNKNOWN, has_any};
use crate::facts::{Evidence, OsdId, PlacementGroup};
use crate::monitor::age;
use crate::stored::is_default;
use crate::timing::{MAX_LOOK_GAP, PASS_JITTER, STANDSTILL};

const LACKING: [&str; 2] = ["degraded", "undersized"];
/// Groups in these states have had their turn. Those that hang keep the state.
pub(crate) const WORKING: [&str; 2] = ["backfilling", "recovering"];

/// The most groups that are watched of each kind: those that lack copies, and those that they may
/// be waiting for.
const MAX_WATCHED: usize = 100;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryWatch {
    pub asked: Timestamp,
    pub answered: Timestamp,
    /// When a watched group last made progress. It stays as it is during a standstill.
    pub moved: Timestamp,
    /// When a group last made progress that did not end the standstill.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stirred: Option<Timestamp>,
    /// Since when each look has failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unanswered_since: Option<Timestamp>,
    /// Set if the last answer followed a gap. Two gaps in a row are the pace of a slow timer.
    #[serde(default, skip_serializing_if = "is_default")]
    pub followed_gap: bool,
    /// By id. They are chosen anew at each look, but not during a standstill.
    pub groups: BTreeMap<String, WatchedGroup>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchedGroup {
    stage: Stage,
    copies: usize,
    up: Vec<OsdId>,
    primary: Option<OsdId>,
    /// `num_objects_recovered`, while the group works. Each primary has a count of its own.
    recovered: Option<u64>,
    /// Since when it works without progress.
    pub hangs_since: Option<Timestamp>,
    /// Set once it has made progress during the standstill.
    #[serde(default, skip_serializing_if = "is_default")]
    has_resumed: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Stage {
    Lacking,
    Misplaced,
    Clean,
}

/// Ceph's answers about the placement groups.
#[derive(Clone, Copy)]
struct Look<'a> {
    groups: &'a [PlacementGroup],
    recovered: &'a BTreeMap<String, u64>,
    now: Timestamp,
}

impl RecoveryWatch {
    /// Returns a watch that knows no group yet.
    fn between(moved: Timestamp, answered: Timestamp) -> Self {
        RecoveryWatch {
            asked: answered,
            answered,
            moved,
            stirred: None,
            unanswered_since: None,
            followed_gap: false,
            groups: BTreeMap::new(),
        }
    }

    pub(crate) fn is_due(&self, interval: Duration, now: Timestamp) -> bool {
        age(self.asked, now) + PASS_JITTER >= interval
    }

    /// Returns when the stalled groups last made progress, if the recovery stands still.
    pub(crate) fn standstill(&self) -> Option<Timestamp> {
        (age(self.moved, self.answered) >= STANDSTILL).then_some(self.moved)
    }

    /// Returns the watch after a pass that has asked about the groups. `count_fell` is when the number
    /// of missing copies last fell.
    pub(crate) fn next(
        before: Option<Self>,
        evidence: &Evidence,
        count_fell: Timestamp,
        now: Timestamp,
    ) -> Self {
        let before = before.unwrap_or_else(|| Self::between(now, now));
        let (Some(groups), Some(recovered)) = (&evidence.groups, &evidence.recovered) else {
            return before.without_answer(count_fell, now);
        };
        let look = Look {
            groups,
            recovered,
            now,
        };
        let follows_gap = age(before.answered, now) > MAX_LOOK_GAP + PASS_JITTER;
        let is_comparable = !follows_gap || before.followed_gap;
        let begin = || RecoveryWatch {
            groups: look.choose(),
            followed_gap: follows_gap,
            ..Self::between(now, now)
        };
        let watch = RecoveryWatch {
            asked: now,
            answered: now,
            unanswered_since: None,
            followed_gap: follows_gap,
            ..before.clone()
        };
        match (before.standstill(), before.groups.is_empty()) {
            (Some(_), true) => RecoveryWatch {
                groups: look.choose(),
                ..watch
            },
            (Some(_), false) => watch
                .go_on_standing(look, follows_gap)
                .unwrap_or_else(begin),
            (None, false) if is_comparable => watch.follow(look).unwrap_or_else(begin),
            (None, _) => begin(),
        }
    }

    /// A standstill that the groups have shown lasts until they show its end.
    fn without_answer(self, count_fell: Timestamp, now: Timestamp) -> Self {
        let since = self.unanswered_since.unwrap_or(now);
        let is_shown = self.standstill().is_some() && !self.groups.is_empty();
        let watch = if age(since, now) >= STANDSTILL && !is_shown {
            Self::between(count_fell, now)
        } else {
            self
        };
        RecoveryWatch {
            asked: now,
            unanswered_since: Some(since),
            followed_gap: false,
            ..watch
        }
    }

    /// Follows a recovery that has been running. Returns `None` if no group is left to watch.
    fn follow(mut self, look: Look<'_>) -> Option<Self> {
        let mut chosen = look.choose();
        for group in look.reporting() {
            let Some(old) = self.groups.get(&group.id) else {
                continue;
            };
            let new = look.note(group);
            if new.stage > old.stage || new.has_recovered_more_than(old) {
                self.moved = look.now;
            } else if let Some(kept) = chosen.get_mut(&group.id) {
                kept.hangs_since = kept.hangs_since.and(old.hangs_since).or(kept.hangs_since);
            }
        }
        // The progress of other groups must not hide one that has its turn, and restores nothing.
        let hangs_since = |it: &WatchedGroup| it.hangs_since.filter(|_| it.stage == Stage::Lacking);
        let onsets = chosen.values().filter_map(hangs_since);
        let overdue = onsets.filter(|it| age(*it, look.now) >= STANDSTILL).max();
        if self.standstill().is_none()
            && let Some(since) = overdue
        {
            // Those that have hung for less than an hour must make progress, too.
            chosen.retain(|_, group| hangs_since(group).is_some_and(|it| it < look.now));
            self.moved = since;
        }
        self.groups = chosen;
        (!self.groups.is_empty()).then_some(self)
    }

    /// Returns `None` if the standstill is over: every stalled group has made progress, or those that
    /// are left wait in a queue that moves.
    fn go_on_standing(mut self, look: Look<'_>, follows_gap: bool) -> Option<Self> {
        let (mut is_any_left, mut is_any_hung, mut has_any_moved) = (false, false, false);
        for group in look.groups {
            let Some(old) = self.groups.get_mut(&group.id) else {
                continue;
            };
            if is_reporting(group) {
                let new = look.note(group);
                // Within a gap, the group may have healed and then lost another OSD.
                let has_moved =
                    new.has_resumed_since(old, group) || (follows_gap && new.up != old.up);
                has_any_moved |= has_moved;
                old.has_resumed |= has_moved;
                old.stage = old.stage.max(new.stage);
                (old.primary, old.recovered) = (new.primary, new.recovered);
            }
            if old.stage == Stage::Lacking && !old.has_resumed {
                is_any_left = true;
                let may_work = !is_reporting(group) || has_any(&group.state, &WORKING);
                is_any_hung |= old.hangs_since.is_some() && may_work;
            }
        }
        let had_moved = (self.stirred).is_some_and(|it| age(it, look.now) < STANDSTILL);
        let is_queue_moving = has_any_moved && had_moved && !is_any_hung;
        self.stirred = has_any_moved.then_some(look.now).or(self.stirred);
        (is_any_left && !is_queue_moving).then_some(self)
    }
}

impl WatchedGroup {
    fn has_recovered_more_than(&self, old: &Self) -> bool {
        let counts = self.recovered.zip(old.recovered);
        self.primary == old.primary && counts.is_some_and(|(now, before)| now > before)
    }

    /// A rising count says little during a standstill: a group catches up after the restart of an
    /// OSD, and restores each object that a client writes to.
    fn has_resumed_since(&self, old: &Self, group: &PlacementGroup) -> bool {
        let is_backfilling = has_any(&group.state, &["backfilling"]) && self.copies >= old.copies;
        self.stage > old.stage || (is_backfilling && self.has_recovered_more_than(old))
    }
}

/// Groups that are `down` or `peering` lose the word `degraded`, and the state of a stale one is old.
fn is_reporting(group: &PlacementGroup) -> bool {
    has_any(&group.state, &["active"]) && !has_any(&group.state, &UNKNOWN)
}

impl<'a> Look<'a> {
    fn reporting(self) -> impl Iterator<Item = &'a PlacementGroup> {
        self.groups.iter().filter(|it| is_reporting(it))
    }

    /// Chooses the groups that lack copies, and the working groups that share an OSD with them.
    fn choose(self) -> BTreeMap<String, WatchedGroup> {
        let osds = |group: &'a PlacementGroup| group.up.iter().chain(&group.acting);
        let having = |words| self.reporting().filter(move |it| has_any(&it.state, words));
        let lacking: Vec<_> = having(&LACKING).collect();
        let shared: HashSet<&OsdId> = lacking.iter().flat_map(|it| osds(it)).collect();
        let working = having(&WORKING).filter(|it| osds(it).any(|id| shared.contains(id)));
        let chosen = (working.take(MAX_WATCHED)).chain(lacking.into_iter().take(MAX_WATCHED));
        chosen.map(|it| (it.id.clone(), self.note(it))).collect()
    }

    fn note(self, group: &PlacementGroup) -> WatchedGroup {
        let has = |words: &[&str]| has_any(&group.state, words);
        let recovered = self.recovered.get(&group.id).filter(|_| has(&WORKING));
        WatchedGroup {
            stage: match (has(&LACKING), has(&["clean"])) {
                (true, _) => Stage::Lacking,
                (false, false) => Stage::Misplaced,
                (false, true) => Stage::Clean,
            },
            copies: group.acting.len(),
            up: group.up.clone(),
            primary: group.primary,
            recovered: recovered.copied(),
            hangs_since: recovered.map(|_| self.now),
            has_resumed: false,
        }
    }
}
