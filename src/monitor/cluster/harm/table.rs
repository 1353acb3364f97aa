//! The table of harms: the one place that follows each kind of harm from pass to pass.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::monitor::harm::{HarmKind, HarmKinds, Harms, Objects};
use crate::monitor::problems::problem::FLAP_THRESHOLD;
use crate::monitor::{Topic, age};
use crate::stored::is_default;
use crate::timing::{FLAP_WINDOW, FOLLOW_UP_HOLD, LONG_REST, REST};

/// What one pass has found out about one kind of harm.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reading<'a> {
    Present(&'a Objects),
    Absent,
    /// The part of Ceph that reports the harm has not answered, or a greater harm hides it.
    Unknown,
}

/// The findings of one pass.
pub(crate) struct Readings<'a> {
    pub present: Harms,
    /// The kinds in `present`, and the lesser ones that go with them.
    pub implied: HarmKinds,
    /// Returns whether the pass would have found a harm of this kind.
    pub can_see: &'a dyn Fn(HarmKind) -> bool,
}

impl Readings<'_> {
    fn of(&self, kind: HarmKind) -> Reading<'_> {
        match self.present.get(kind) {
            Some(objects) => Reading::Present(objects),
            None if (self.can_see)(kind) => Reading::Absent,
            None => Reading::Unknown,
        }
    }
}

/// The harms that last, or ended less than [`LONG_REST`] ago.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct HarmTable(Vec<Harm>);

/// One kind of harm. A kind that a greater one only implies, as a block implies a hang, has no episode.
#[serde_with::apply(_ => #[serde(default, skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Harm {
    #[serde_with(skip_apply)]
    pub kind: HarmKind,
    /// A break of less than [`REST`] does not reset this.
    #[serde_with(skip_apply)]
    pub since: Timestamp,
    /// The last [`FLAP_THRESHOLD`] returns after a brief break, oldest first.
    returns: Vec<Timestamp>,
    pub ended: Option<Timestamp>,
    /// Set if a statement has named the harm since its last onset, and no new failure has followed its
    /// end. Only then does its return count as a relapse.
    was_stated: bool,
    pub unknown_since: Option<Timestamp>,
    pub episode: Option<Episode>,
}

/// One occurrence of a harm. It ends after a break of [`REST`], or if a further failure occurs in a
/// shorter one. No acknowledgement outlasts it.
#[serde_with::apply(_ => #[serde(default, skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Episode {
    /// The revision of the pass that began it.
    pub id: u64,
    /// The objects and the extent. The level rises at once, and falls after a [hold](Self::hold).
    pub level: Objects,
    fall: Option<Fall>,
    /// The first of the passes in a row that have found the harm absent.
    pub absent_since: Option<Timestamp>,
}

/// Each pass that has found the harm since this time has found less than its level.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Fall {
    since: Timestamp,
    /// The most that these passes have found. It becomes the level after the hold.
    peak: Objects,
    last: Objects,
}

impl Episode {
    /// Returns how long the harm must stay this small to lower the level. Counts wobble, so a harm that
    /// keeps its objects and over half its extent waits longer.
    fn hold(&self, found: &Objects) -> Duration {
        if found.has_most_of(&self.level) {
            LONG_REST
        } else {
            REST
        }
    }

    fn record(&mut self, found: &Objects, now: Timestamp) {
        self.level = self.level.union(found);
        self.absent_since = None;
        let earlier = self.fall.take();
        let earlier = earlier.filter(|fall| self.hold(&fall.last) == self.hold(found));
        self.fall = (!found.has_all_of(&self.level)).then(|| Fall {
            since: earlier.as_ref().map_or(now, |fall| fall.since),
            peak: earlier.map_or_else(|| found.clone(), |fall| fall.peak.union(found)),
            last: found.clone(),
        });
    }

    /// Lowers the level if its fall has lasted, or `is_forced`. Returns whether the episode goes on.
    fn settle(&mut self, is_forced: bool, now: Timestamp) -> bool {
        match self.fall.take() {
            Some(fall) if is_forced => self.level = fall.last,
            Some(fall) if age(fall.since, now) >= self.hold(&fall.last) => self.level = fall.peak,
            fall => self.fall = fall,
        }
        self.absent_since
            .is_none_or(|since| !is_forced && age(since, now) < REST)
    }

    /// Returns the objects and the extent in the last pass that found the harm.
    pub(crate) fn last_seen(&self) -> &Objects {
        self.fall.as_ref().map_or(&self.level, |fall| &fall.last)
    }
}

impl Harm {
    fn new(kind: HarmKind, since: Timestamp) -> Self {
        Harm {
            kind,
            since,
            returns: Vec::new(),
            ended: None,
            was_stated: false,
            unknown_since: None,
            episode: None,
        }
    }

    fn resume(&mut self, now: Timestamp) {
        let Some(ended) = self.ended.take() else {
            return;
        };
        if age(ended, now) >= REST {
            self.since = now;
        }
        // After a longer break the harm has a new cause, and is reported like the first time.
        if !std::mem::take(&mut self.was_stated) || age(ended, now) >= FOLLOW_UP_HOLD {
            self.returns.clear();
        }
        self.returns.push(now);
        let surplus = self.returns.len().saturating_sub(FLAP_THRESHOLD);
        self.returns.drain(..surplus);
    }

    /// Returns since when it has lasted without any break.
    pub(crate) fn last_onset(&self) -> Timestamp {
        self.returns.last().copied().unwrap_or(self.since)
    }

    /// Returns the time of its last return, if it keeps returning.
    pub(crate) fn relapse(&self) -> Option<Timestamp> {
        let (first, last) = self.returns.first().zip(self.returns.last())?;
        (self.returns.len() >= FLAP_THRESHOLD && age(*first, *last) <= FLAP_WINDOW).then_some(*last)
    }
}

impl HarmTable {
    /// Ends each break and each fall that has lasted long enough. A new failure ends those of an outage
    /// at once, because a harm that returns or grows then has another cause.
    ///
    /// Call this before [`Self::observe`]. Otherwise, a harm that returns just after its hold would
    /// continue its episode.
    pub(crate) fn settle(&mut self, has_new_failure: bool, now: Timestamp) {
        for harm in &mut self.0 {
            let is_forced = has_new_failure && harm.kind.topic() == Topic::Outage;
            harm.episode
                .take_if(|episode| !episode.settle(is_forced, now));
            harm.was_stated &= !(is_forced && harm.ended.is_some());
        }
        self.0
            .retain(|harm| harm.ended.is_none_or(|end| age(end, now) < LONG_REST));
    }

    /// Records the readings of the pass with this `revision`. An unknown reading begins no break and no fall.
    pub(crate) fn observe(&mut self, readings: &Readings<'_>, revision: u64, now: Timestamp) {
        for kind in &readings.implied {
            let harm = self.entry(*kind, now);
            harm.resume(now);
            harm.was_stated |= kind.is_stated_in(&readings.implied);
        }
        for harm in &mut self.0 {
            let reading = readings.of(harm.kind);
            harm.unknown_since =
                (reading == Reading::Unknown).then(|| harm.unknown_since.unwrap_or(now));
            match reading {
                Reading::Present(objects) => {
                    let begin = || Episode {
                        id: revision,
                        ..Episode::default()
                    };
                    let episode = harm.episode.get_or_insert_with(begin);
                    episode.record(objects, now);
                }
                Reading::Absent => {
                    if let Some(episode) = &mut harm.episode {
                        episode.absent_since.get_or_insert(now);
                    }
                    if !readings.implied.contains(&harm.kind) {
                        harm.ended.get_or_insert(now);
                    }
                }
                Reading::Unknown => {}
            }
        }
    }

    /// Ends the episodes of an outage that are in a break.
    pub(crate) fn end_breaks(&mut self) {
        for harm in self
            .0
            .iter_mut()
            .filter(|harm| harm.kind.topic() == Topic::Outage)
        {
            harm.episode
                .take_if(|episode| episode.absent_since.is_some());
        }
    }

    /// Begins an episode for each of these harms that has none, as after the upgrade of a state.
    pub(crate) fn assume(&mut self, harms: &Harms, since: Timestamp) {
        for (kind, level) in harms.iter() {
            let episode = self.entry(kind, since).episode.get_or_insert_default();
            episode.level = episode.level.union(&level);
        }
    }

    fn entry(&mut self, kind: HarmKind, since: Timestamp) -> &mut Harm {
        match self.0.iter().position(|harm| harm.kind == kind) {
            Some(place) => &mut self.0[place],
            None => self.0.push_mut(Harm::new(kind, since)),
        }
    }

    pub(crate) fn get(&self, kind: HarmKind) -> Option<&Harm> {
        self.0.iter().find(|harm| harm.kind == kind)
    }

    pub(crate) fn episode(&self, kind: HarmKind) -> Option<&Episode> {
        self.get(kind)?.episode.as_ref()
    }

    /// Returns the harms whose end no pass has seen, also those that a greater one only implies.
    pub(crate) fn lasting(&self) -> impl Iterator<Item = &Harm> {
        self.0.iter().filter(|harm| harm.ended.is_none())
    }

    pub(crate) fn is_lasting(&self, kind: HarmKind) -> bool {
        self.lasting().any(|harm| harm.kind == kind)
    }

    /// Returns whether this pass has found the harm, or a greater one that implies it.
    pub(crate) fn is_seen(&self, kind: HarmKind) -> bool {
        self.lasting()
            .any(|harm| harm.kind == kind && harm.unknown_since.is_none())
    }

    /// Returns whether the last pass that could see this harm found it.
    pub(crate) fn was_present(&self, kind: HarmKind) -> bool {
        self.episode(kind)
            .is_some_and(|episode| episode.absent_since.is_none())
    }

    /// Returns the level of each harm that `is_wanted`, and has an episode.
    pub(crate) fn levels(&self, is_wanted: impl Fn(&Harm) -> bool) -> Harms {
        let wanted = self.0.iter().filter(|harm| is_wanted(harm));
        wanted
            .filter_map(|harm| Some((harm.kind, harm.episode.as_ref()?.level.clone())))
            .collect()
    }

    pub(crate) fn revisions_mut(&mut self) -> impl Iterator<Item = &mut u64> {
        let episodes = self.0.iter_mut().flat_map(|harm| &mut harm.episode);
        episodes.map(|episode| &mut episode.id)
    }

    /// Returns all stored times, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.0.iter_mut().flat_map(|harm| {
            let of_episode = harm.episode.iter_mut().flat_map(|episode| {
                let fall = episode.fall.iter_mut().map(|fall| &mut fall.since);
                fall.chain(&mut episode.absent_since)
            });
            of_episode
                .chain([&mut harm.since])
                .chain(&mut harm.returns)
                .chain(&mut harm.ended)
                .chain(&mut harm.unknown_since)
        })
    }
}
