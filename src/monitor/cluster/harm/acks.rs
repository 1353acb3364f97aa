//! The acknowledgements. Each is a record with its own author, reason and end, which covers the
//! current episodes of some problems and harms. A mail never changes one.
//!
//! An acknowledgement ends in three ways: [`Acks::withdraw`], [`Acks::expire`], and the `follow`
//! methods, which drop what has ended or become worse. A later record may also take its entries over.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::table::HarmTable;
use crate::config::Severity;
use crate::monitor::harm::{HarmKind, Harms, Objects};
use crate::monitor::problems::ack::Ack;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::{Problem, ProblemState};
use crate::monitor::{Topic, age};
use crate::stored::is_default;
use crate::timing::jump::ClockJump;
use crate::timing::{FOLLOW_UP_HOLD, PASS_JITTER, PROVISIONAL_ACK, REST};

/// The oldest comes first.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Acks(Vec<AckRecord>);

#[serde_with::apply(_ => #[serde(default, skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct AckRecord {
    #[serde_with(skip_apply)]
    pub topic: Topic,
    #[serde_with(skip_apply)]
    pub ack: Ack,
    /// The end that `ack --for` has set.
    pub until: Option<Timestamp>,
    /// The pass in which it ran out. It then covers nothing, but mails still name its author.
    pub expired: Option<Timestamp>,
    pub problems: Vec<CoveredProblem>,
    pub harms: Vec<CoveredHarm>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct CoveredProblem {
    pub entity: Entity,
    /// The value of [`Problem::episode`] at the acknowledgement.
    #[serde(default, skip_serializing_if = "is_default")]
    pub episode: u32,
    pub role: Role,
}

/// Why a record covers a problem. Of several roles, the last one is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Role {
    /// The node or OSD was down when a harm that it may cause was acknowledged.
    Cause,
    /// Its health check is muted in Ceph.
    Muted,
    /// The command has named it, and covers it up to this severity.
    Named(Severity),
}

#[serde_with::apply(_ => #[serde(default, skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct CoveredHarm {
    #[serde_with(skip_apply)]
    pub kind: HarmKind,
    /// The objects and the extent that are covered. They fall with the level of the episode.
    pub baseline: Objects,
    /// When the same objects were last harmed more than that. Counts wobble, so the record covers the
    /// harm again only [`FOLLOW_UP_HOLD`] later, or after a repair.
    pub outgrown: Option<Timestamp>,
    /// Set if the harm was absent at the acknowledgement, whose author may have thought it cured.
    pub is_provisional: bool,
}

impl Role {
    pub(crate) fn includes(self, other: Role) -> bool {
        std::mem::discriminant(&self) == std::mem::discriminant(&other) && self >= other
    }
}

impl CoveredHarm {
    fn covers(&self, kind: HarmKind, objects: &Objects) -> bool {
        self.kind == kind && self.outgrown.is_none() && self.baseline.includes(objects)
    }

    /// Returns whether this entry makes `other` needless.
    pub(crate) fn includes(&self, other: &CoveredHarm) -> bool {
        self.covers(other.kind, &other.baseline)
            && self.baseline.has_all_of(&other.baseline)
            && self.is_provisional <= other.is_provisional
    }
}

impl AckRecord {
    pub(crate) fn new(topic: Topic, ack: Ack, until: Option<Timestamp>) -> Self {
        AckRecord {
            topic,
            ack,
            until,
            expired: None,
            problems: Vec::new(),
            harms: Vec::new(),
        }
    }

    pub(crate) fn end(&self) -> Timestamp {
        self.until.unwrap_or(Timestamp::MAX)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.problems.is_empty() && self.harms.is_empty()
    }

    /// Returns whether the problem has been gone for [`REST`] since this acknowledgement.
    pub(crate) fn predates_return_of(&self, problem: &Problem) -> bool {
        problem.unbroken_since() > self.ack.at
    }
}

impl Acks {
    /// Returns the record that covers a harm of this size. Of several, returns the one that ends last.
    pub(crate) fn covering(&self, kind: HarmKind, objects: &Objects) -> Option<&AckRecord> {
        let covers =
            |record: &&AckRecord| record.harms.iter().any(|harm| harm.covers(kind, objects));
        self.0
            .iter()
            .filter(covers)
            .max_by_key(|record| record.end())
    }

    /// Returns whether a harm of unknown size is covered. It is if this kind, or one that implies it, was
    /// covered when it was last seen. After a `further_failure`, it must have been seen for [`REST`] longer.
    pub(crate) fn has_covered(
        &self,
        kind: HarmKind,
        further_failure: Option<Timestamp>,
        table: &HarmTable,
    ) -> bool {
        let entries = self.0.iter().flat_map(|record| &record.harms);
        let mut related =
            entries.filter(|entry| entry.kind.with_implied().any(|lesser| lesser == kind));
        related.any(|entry| {
            let unknown_since = table.get(entry.kind).and_then(|harm| harm.unknown_since);
            let was_seen = |failure| unknown_since.is_some_and(|time| age(failure, time) >= REST);
            let episode = table.episode(entry.kind);
            episode.is_some_and(|episode| entry.baseline.includes(episode.last_seen()))
                && further_failure.is_none_or(was_seen)
        })
    }

    /// Returns the baselines of all records together.
    pub(crate) fn harms(&self) -> Harms {
        let entries = self.0.iter().flat_map(|record| &record.harms);
        entries
            .map(|entry| (entry.kind, entry.baseline.clone()))
            .collect()
    }

    pub(crate) fn records(&self) -> &[AckRecord] {
        &self.0
    }

    /// Returns the records of this topic that have not run out.
    pub(crate) fn of_topic(&self, topic: Topic) -> impl Iterator<Item = &AckRecord> {
        let records = self.0.iter();
        records.filter(move |record| record.topic == topic && record.expired.is_none())
    }

    pub(crate) fn last(&self, topic: Topic) -> Option<&AckRecord> {
        self.of_topic(topic).max_by_key(|record| record.ack.at)
    }

    /// Returns the record that ran out in the pass at this time.
    pub(crate) fn expired_at(&self, topic: Topic, time: Timestamp) -> Option<&AckRecord> {
        let mut records = self.0.iter();
        records.rfind(|record| record.topic == topic && record.expired == Some(time))
    }

    /// Adds a record. It takes over the entries that it includes from the records that end no later.
    pub(crate) fn add(&mut self, new: AckRecord) {
        let mut roles: BTreeMap<&Entity, Vec<Role>> = BTreeMap::new();
        for entry in &new.problems {
            roles.entry(&entry.entity).or_default().push(entry.role);
        }
        for record in self.0.iter_mut().filter(|record| record.end() <= new.end()) {
            record.problems.retain(|entry| {
                let mut taken = roles.get(&entry.entity).into_iter().flatten();
                !taken.any(|role| role.includes(entry.role))
            });
            record
                .harms
                .retain(|entry| !new.harms.iter().any(|taken| taken.includes(entry)));
        }
        self.0.push(new);
        self.drop_empty();
    }

    /// Removes these problems and harms from all records. A mute is left to Ceph.
    pub(crate) fn withdraw(&mut self, is_named: impl Fn(&Entity) -> bool, harms: &Harms) {
        for record in &mut self.0 {
            record
                .problems
                .retain(|entry| entry.role == Role::Muted || !is_named(&entry.entity));
        }
        self.lower_baselines(|entry| match harms.get(entry.kind) {
            Some(withdrawn) => entry.baseline.difference(withdrawn),
            None => Some(entry.baseline.clone()),
        });
    }

    /// Empties the records that have run out, and returns them as they were. Deletes those that ran out
    /// earlier, unless `is_escalating` holds for their topic and the time of that pass.
    pub(crate) fn expire(
        &mut self,
        is_escalating: impl Fn(Topic, Timestamp) -> bool,
        now: Timestamp,
    ) -> Vec<AckRecord> {
        self.0.retain(|record| {
            record
                .expired
                .is_none_or(|time| is_escalating(record.topic, time))
        });
        let mut ended = Vec::new();
        for record in self.0.iter_mut().filter(|record| record.expired.is_none()) {
            // A time in the future comes from a node whose clock is ahead. Count its length from now.
            let lead = age(now, record.ack.at);
            record.ack.at = record.ack.at.min(now);
            record.until = record
                .until
                .map(|end| end.saturating_sub(lead).unwrap_or(now));
            if record.end() <= now {
                let empty = AckRecord {
                    expired: Some(now),
                    ..AckRecord::new(record.topic, record.ack.clone(), record.until)
                };
                ended.push(std::mem::replace(record, empty));
            }
        }
        ended
    }

    /// Lowers each covered severity to that of its problem, once a lower one has lasted.
    pub(crate) fn follow_severities<'a>(
        &mut self,
        problem: impl Fn(&Entity) -> Option<&'a Problem>,
        now: Timestamp,
    ) {
        for entry in self.0.iter_mut().flat_map(|record| &mut record.problems) {
            if let Role::Named(covered) = &mut entry.role
                && let Some(problem) = problem(&entry.entity)
                && let ProblemState::Firing(severity) = problem.state
                && problem.eased_from.is_some_and(|time| time <= now)
            {
                *covered = severity.min(*covered);
            }
        }
    }

    /// Drops the problems that are solved, have begun another episode, or have been back for
    /// [`FOLLOW_UP_HOLD`] after a break. Such a return may be for good.
    pub(crate) fn follow_problems<'a>(
        &mut self,
        problem: impl Fn(&Entity) -> Option<&'a Problem>,
        now: Timestamp,
    ) {
        for record in &mut self.0 {
            let mut entries = std::mem::take(&mut record.problems);
            entries.retain(|entry| {
                problem(&entry.entity).is_some_and(|problem| {
                    let is_back = problem.is_active()
                        && record.predates_return_of(problem)
                        && age(problem.last_onset(), now) >= FOLLOW_UP_HOLD;
                    match entry.role {
                        Role::Muted => problem.is_muted,
                        _ => problem.episode == entry.episode && !problem.is_resolved() && !is_back,
                    }
                })
            });
            record.problems = entries;
        }
        self.drop_empty();
    }

    /// Lowers each baseline to the level of its episode, and drops the harms whose episode has ended.
    /// Call this after [`HarmTable::settle`], before the table can raise a level again.
    pub(crate) fn follow_levels(&mut self, table: &HarmTable) {
        self.lower_baselines(|entry| {
            let level = &table.episode(entry.kind)?.level;
            if level.has_all_of(&entry.baseline) {
                Some(entry.baseline.clone())
            } else {
                entry.baseline.intersection(level)
            }
        });
    }

    /// Drops each block that was acknowledged without counts, because no growth would exceed it.
    pub(crate) fn drop_uncounted_blocks(&mut self) {
        self.lower_baselines(|entry| {
            (entry.kind != HarmKind::Pools || entry.baseline.has_extent())
                .then(|| entry.baseline.clone())
        });
    }

    /// Compares the baselines with the harms that this pass has `found`. `is_repair` is set if a node or
    /// OSD has just returned: a count that falls then has not merely wobbled.
    pub(crate) fn follow_growth(
        &mut self,
        found: &Harms,
        table: &HarmTable,
        is_repair: bool,
        now: Timestamp,
    ) {
        for entry in self.0.iter_mut().flat_map(|record| &mut record.harms) {
            let episode = table.episode(entry.kind);
            let is_within =
                episode.is_some_and(|episode| entry.baseline.includes(episode.last_seen()));
            entry
                .outgrown
                .take_if(|time| age(*time, now) >= FOLLOW_UP_HOLD || (is_repair && is_within));
            match found.get(entry.kind) {
                // Names and counts may become known after the acknowledgement.
                Some(found) if entry.baseline.includes(found) => {
                    entry.baseline = entry.baseline.completed_by(found);
                }
                Some(found) if !entry.baseline.is_other_than(found) => entry.outgrown = Some(now),
                _ => {}
            }
        }
        let has_stayed: BTreeSet<HarmKind> = table
            .lasting()
            .filter(|harm| age(harm.last_onset(), now) + PASS_JITTER >= PROVISIONAL_ACK)
            .map(|harm| harm.kind)
            .collect();
        for record in &mut self.0 {
            record
                .harms
                .retain(|entry| !(entry.is_provisional && has_stayed.contains(&entry.kind)));
        }
        self.drop_empty();
    }

    /// Replaces each baseline. `None` drops its entry.
    fn lower_baselines(&mut self, lowered: impl Fn(&CoveredHarm) -> Option<Objects>) {
        for record in &mut self.0 {
            record
                .harms
                .retain_mut(|entry| lowered(entry).map(|left| entry.baseline = left).is_some());
        }
        self.drop_empty();
    }

    fn drop_empty(&mut self) {
        self.0
            .retain(|record| !record.is_empty() || record.expired.is_some());
    }

    pub(crate) fn shift_times(&mut self, jump: ClockJump) {
        for record in &mut self.0 {
            jump.shift_planned(&mut record.until);
            jump.shift_past([&mut record.ack.at]);
            jump.shift_past(&mut record.expired);
            jump.shift_past(
                record
                    .harms
                    .iter_mut()
                    .flat_map(|entry| &mut entry.outgrown),
            );
        }
    }
}
