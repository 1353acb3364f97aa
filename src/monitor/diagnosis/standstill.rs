//! Notices that a recovery stands still, by following single placement groups.
//!
//! The number of missing copies alone cannot tell: clients that write and delete change it, and it
//! stays the same while copies wait behind a rebalance. A clear fall postpones a standstill for
//! some hours, because a backfill that finds its objects in place copies none. But it ends no
//! standstill that the groups have shown, because a deleted image lowers the number, too.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::pg_states::{self, UNKNOWN, has_any};
use super::repair::RepairProgress;
use crate::facts::{Evidence, Health, OsdId, PlacementGroup};
use crate::monitor::age;
use crate::stored::is_default;
use crate::timing::{MAX_LOOK_GAP, PASS_JITTER, STANDSTILL};

const LACKING: [&str; 2] = ["degraded", "undersized"];
/// Groups in these states have had their turn. Those that hang keep the state.
pub(crate) const WORKING: [&str; 2] = ["backfilling", "recovering"];
/// The states of a group that gets its copies from its log, and not by a backfill.
const FROM_LOG: [&str; 2] = pg_states::RECOVERING;

/// A change by this many objects in an hour is progress. Clients that write and delete cause
/// smaller ones while a recovery stands still.
const CLEAR_PROGRESS: u64 = 100;

/// The missing copies must also fall by a thousandth in an hour, because deletions hit more of them
/// the more there are. A slower recovery would take six weeks.
const CLEAR_FALL_DIVISOR: u64 = 1000;

/// A group may work this long without copying an object. After that, deletions explain a fall better.
const LONGEST_SCAN: Duration = Duration::from_hours(4);

/// The most groups that are watched of each kind: those that lack copies, and those that they may
/// be waiting for.
const MAX_WATCHED: usize = 100;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryWatch {
    pub asked: Timestamp,
    pub answered: Timestamp,
    /// When the recovery last made progress. It stays as it is during a standstill.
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
    /// The count from which a clear fall is measured. It does not follow a rise, or the fall after
    /// the restart of an OSD would count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub baseline: Option<MissingCopies>,
    /// By id. They are chosen anew at each look, but not during a standstill.
    pub groups: BTreeMap<String, WatchedGroup>,
}

/// The number of missing copies in one pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissingCopies {
    pub at: Timestamp,
    count: u64,
    /// The number of placement groups whose copies `count` may leave out.
    idle_groups: u64,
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
    /// When `recovered` was read, if the group was recovering from its log when it was chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counted_from_log: Option<Timestamp>,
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
    missing: MissingCopies,
    now: Timestamp,
}

/// Counts only whole hours, and at least one.
fn per_hour(objects: u64, time: Duration) -> u64 {
    objects / (time.as_secs() / STANDSTILL.as_secs()).max(1)
}

impl MissingCopies {
    /// Takes the higher count of this pass and the last, because the count dips while groups peer.
    pub(crate) fn read(health: &Health, before: Option<RepairProgress>, now: Timestamp) -> Self {
        MissingCopies {
            at: now,
            count: (health.degraded_objects).max(before.map_or(0, RepairProgress::count)),
            idle_groups: pg_states::idle(health),
        }
    }

    /// Returns 0 if the counts cannot be compared.
    fn fall_since(self, baseline: Self) -> u64 {
        if self.idle_groups > baseline.idle_groups {
            return 0;
        }
        baseline.count.saturating_sub(self.count)
    }

    fn is_clearly_below(self, baseline: Self) -> bool {
        let least = CLEAR_PROGRESS.max(baseline.count / CLEAR_FALL_DIVISOR);
        per_hour(self.fall_since(baseline), age(baseline.at, self.at)) >= least
    }

    /// Returns the baseline after a look without progress. It is renewed each hour, so that the
    /// deletions of many hours do not add up to progress.
    fn renewed(self, seen: Self) -> Self {
        if age(self.at, seen.at) < STANDSTILL || seen.idle_groups > self.idle_groups {
            return self;
        }
        let count = self.count.min(seen.count);
        MissingCopies { count, ..seen }
    }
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
            baseline: None,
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
        missing: MissingCopies,
        count_fell: Timestamp,
    ) -> Self {
        let now = missing.at;
        let before = before.unwrap_or_else(|| Self::between(now, now));
        let (Some(groups), Some(recovered)) = (&evidence.groups, &evidence.recovered) else {
            return before.without_answer(missing, count_fell);
        };
        let look = Look {
            groups,
            recovered,
            missing,
            now,
        };
        let follows_gap = age(before.answered, now) > MAX_LOOK_GAP + PASS_JITTER;
        let is_comparable = !follows_gap || before.followed_gap;
        let slow_look = (follows_gap && before.followed_gap).then_some(before.answered);
        let begin = || RecoveryWatch {
            groups: look.choose(),
            followed_gap: follows_gap,
            baseline: Some(missing),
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
                .go_on_standing(look, follows_gap, slow_look)
                .unwrap_or_else(begin),
            (None, false) if is_comparable => watch.follow(look).unwrap_or_else(begin),
            (None, _) => begin(),
        }
    }

    /// A standstill that the groups have shown lasts until they show its end. Without them, any fall
    /// of the count keeps a standstill from beginning, but only a clear one ends it.
    fn without_answer(self, missing: MissingCopies, count_fell: Timestamp) -> Self {
        let now = missing.at;
        let since = self.unanswered_since.unwrap_or(now);
        let baseline = self.baseline.unwrap_or(missing);
        let judged = |moved, from| RecoveryWatch {
            baseline: Some(from),
            ..Self::between(moved, now)
        };
        let watch = match self.standstill() {
            Some(_) if !self.groups.is_empty() => self,
            Some(_) if missing.is_clearly_below(baseline) => judged(now, missing),
            Some(moved) => judged(moved, baseline.renewed(missing)),
            None if age(since, now) < STANDSTILL => self,
            None if count_fell > baseline.at => judged(count_fell, missing),
            None => judged(count_fell, baseline),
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
        let mut has_moved = false;
        for group in look.reporting() {
            let Some(old) = self.groups.get(&group.id) else {
                continue;
            };
            let new = look.note(group);
            if new.stage > old.stage || new.recovered_since(old) > 0 {
                has_moved = true;
            } else if let Some(kept) = chosen.get_mut(&group.id) {
                kept.hangs_since = kept.hangs_since.and(old.hangs_since).or(kept.hangs_since);
            }
        }
        let mut working = chosen.values().filter_map(|it| it.hangs_since);
        has_moved |= working.any(|since| age(since, look.now) < LONGEST_SCAN)
            && (self.baseline).is_some_and(|it| look.missing.is_clearly_below(it));
        if has_moved {
            self.moved = look.now;
        }
        // A further failure raises the count for good.
        let has_further_failure = chosen.iter().any(|(id, new)| {
            let is_known = |old: &WatchedGroup| old.stage == new.stage && old.up == new.up;
            new.stage == Stage::Lacking && !self.groups.get(id).is_some_and(is_known)
        });
        if has_moved || has_further_failure || self.baseline.is_none() {
            self.baseline = Some(look.missing);
        }
        self.groups = chosen;
        (!self.groups.is_empty()).then_some(self)
    }

    /// Returns `None` if the standstill is over: every stalled group has made progress, or those that
    /// are left wait in a queue that moves. `slow_look` is the last look, if the timer is slow.
    fn go_on_standing(
        mut self,
        look: Look<'_>,
        follows_gap: bool,
        slow_look: Option<Timestamp>,
    ) -> Option<Self> {
        let has_count_fallen =
            (self.baseline).is_some_and(|it| look.missing.fall_since(it) >= CLEAR_PROGRESS);
        let (mut is_any_left, mut is_any_hung, mut has_any_moved) = (false, false, false);
        for group in look.groups {
            let Some(old) = self.groups.get_mut(&group.id) else {
                continue;
            };
            if is_reporting(group) {
                let new = look.note(group);
                // Within a gap, the group may have healed and then lost another OSD.
                let has_moved = new.has_resumed_since(old, group, has_count_fallen, look.now)
                    || (follows_gap && new.up != old.up);
                has_any_moved |= has_moved;
                old.has_resumed |= has_moved;
                old.stage = old.stage.max(new.stage);
                old.renew_count(&new, has_moved, look.now);
            }
            if old.stage == Stage::Lacking && !old.has_resumed {
                is_any_left = true;
                let may_work = !is_reporting(group) || has_any(&group.state, &WORKING);
                is_any_hung |= old.hangs_since.is_some() && may_work;
            }
        }
        // Under a slow timer, two looks in a row are more than an hour apart.
        let is_recent = |it| age(it, look.now) < STANDSTILL || Some(it) == slow_look;
        let had_moved = self.stirred.is_some_and(is_recent);
        let is_queue_moving = has_any_moved && had_moved && !is_any_hung;
        self.stirred = has_any_moved.then_some(look.now).or(self.stirred);
        (is_any_left && !is_queue_moving).then_some(self)
    }
}

impl WatchedGroup {
    /// Returns 0 if the counts cannot be compared.
    fn recovered_since(&self, old: &Self) -> u64 {
        let counts = (self.recovered.zip(old.recovered)).filter(|_| self.primary == old.primary);
        counts.map_or(0, |(now, before)| now.saturating_sub(before))
    }

    /// A recovery from the log needs a clear rise, because a group restores each object that a
    /// client writes to. It also needs fewer missing copies than before the standstill, because
    /// after the restart of an OSD, a stalled group catches up from its log.
    fn has_resumed_since(
        &self,
        old: &Self,
        group: &PlacementGroup,
        has_count_fallen: bool,
        now: Timestamp,
    ) -> bool {
        let rise = self.recovered_since(old);
        let is_progress = if has_any(&group.state, &["backfilling"]) {
            rise > 0
        } else {
            has_count_fallen
                && (old.counted_from_log)
                    .is_some_and(|it| per_hour(rise, age(it, now)) >= CLEAR_PROGRESS)
        };
        self.stage > old.stage || (is_progress && self.copies >= old.copies)
    }

    /// During a standstill, a group that recovers from its log keeps its count for an hour, so that
    /// the rises of several looks add up.
    fn renew_count(&mut self, new: &Self, has_moved: bool, now: Timestamp) {
        let is_recent = |it| age(it, now) < STANDSTILL;
        let is_comparable = self.primary == new.primary
            && (self.recovered).is_some_and(|old| new.recovered.is_none_or(|it| it >= old));
        if has_moved || !is_comparable || !self.counted_from_log.is_some_and(is_recent) {
            (self.primary, self.recovered) = (new.primary, new.recovered);
            self.counted_from_log = self.counted_from_log.and(Some(now));
        }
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
            counted_from_log: has(&FROM_LOG).then_some(self.now),
            has_resumed: false,
        }
    }
}
