//! Decides which reasons administrators already know of, so that these wake nobody.
//!
//! An acknowledgement is a set: the problems that it names, and the harms that these cause. A
//! silence or a mute covers only its own problems, so a node or OSD that is down keeps their harm
//! urgent.

use std::collections::{BTreeMap, BTreeSet};

use crate::monitor::assessment::statement::Answer;
use crate::monitor::assessment::{Assessment, Reason};
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::{HarmKind, Harms, Objects, Witness};
use crate::monitor::memory::acknowledged::AcknowledgedHarms;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::incident::{Ack, TopicState};
use crate::monitor::problems::problem::{Bearing, Problem};
use crate::monitor::timing::{LONG_STANDING, REST};
use crate::monitor::{Category, Topic, age, codes};

impl Cluster {
    pub(crate) fn acknowledged_harms(&self) -> Harms {
        self.acknowledged
            .as_ref()
            .map(AcknowledgedHarms::harms)
            .unwrap_or_default()
    }

    fn problems_of<'a>(
        &'a self,
        entities: &'a BTreeSet<Entity>,
    ) -> impl Iterator<Item = &'a Problem> {
        entities.iter().filter_map(|it| self.problem(it))
    }

    /// Completes an assessment with what administrators know of it.
    pub(super) fn mark_known(&self, assessment: &mut Assessment) {
        let acknowledged = self.acknowledged_harms();
        for reason in &mut assessment.reasons {
            reason.is_known = self.is_known(reason, &acknowledged);
        }

        let urgent = || assessment.reasons.iter().filter(|it| it.is_urgent());
        let is_reopened = |kind| {
            urgent().any(|it| {
                !it.is_known && it.statement.kind() == Some(kind) && it.is_among(&acknowledged)
            })
        };
        assessment.known_harms = (acknowledged.iter().filter(|(kind, _)| !is_reopened(*kind)))
            .chain(urgent().filter(|it| it.is_known).filter_map(Reason::harm))
            .collect();
        assessment.urgent_harms = urgent().filter_map(Reason::harm).collect();
        if assessment.reasons.iter().any(|it| it.is_known) {
            let mut rest = assessment.clone();
            rest.reasons.retain(|it| !it.is_known);
            assessment.unacknowledged = Some(rest.into());
        }
    }

    /// An acknowledgement of a node also answers for its OSDs.
    fn is_answered(&self, problem: &Problem) -> bool {
        let node = problem
            .machine
            .clone()
            .and_then(|it| self.problem(&Entity::Node(it)))
            .filter(|it| it.is_active());
        problem.is_known_cause
            || problem.is_acknowledged_by_name()
            || node.is_some_and(Problem::is_acknowledged_by_name)
    }

    fn is_known(&self, reason: &Reason, acknowledged: &Harms) -> bool {
        let failures = || self.problems_of(&reason.sources.failures);
        let reports = || self.problems_of(&reason.sources.reports);
        let is_each_report =
            |is_so: fn(&Problem) -> bool| reports().next().is_some() && reports().all(is_so);
        if failures().any(Problem::awaits_answer) {
            return false;
        }
        if is_each_report(|it| it.is_silenced() || it.is_muted)
            && !failures().any(Problem::is_active)
        {
            return true;
        }
        // What Ceph reports only much later, such as requests that hang, is another harm.
        let is_late = |it: &Problem| {
            it.awaits_answer()
                && it.detail.is_symptom()
                && reason
                    .since
                    .is_some_and(|since| age(since, it.since) >= LONG_STANDING)
        };
        let has_spread = self
            .acknowledged
            .as_ref()
            .is_some_and(AcknowledgedHarms::has_any_spread);
        match reason.statement.kind() {
            _ if reason.is_urgent() && reports().any(is_late) => false,
            // These do not say which objects they are about.
            Some(HarmKind::PoolsInDoubt) | None if has_spread && reason.is_urgent() => false,
            // Such a harm is one problem, which may have got worse since.
            Some(HarmKind::Problem | HarmKind::Space) if reports().any(Problem::awaits_answer) => {
                false
            }
            Some(_) => reason.is_among(acknowledged),
            None if reason.statement.repeats_last_known() => {
                let lasting = self.spells.harms.iter().filter(|it| it.ended.is_none());
                let mut kinds = lasting
                    .map(|it| it.kind)
                    .filter(|it| it.stops_clients())
                    .peekable();
                kinds.peek().is_some() && kinds.all(|it| acknowledged.get(it).is_some())
            }
            None => reports().next().is_some() && reports().all(|it| self.is_answered(it)),
        }
    }

    /// Records in each problem what the assessment says about it.
    pub(super) fn mark_bearings(&mut self) {
        let mut bearings: BTreeMap<&Entity, Bearing> = BTreeMap::new();
        for reason in &self.assessment.reasons {
            let (sources, is_urgent) = (&reason.sources, reason.is_urgent());
            let reports = || self.problems_of(&sources.reports);
            let of_reports = match reason.is_known {
                false if reports().all(Problem::is_acknowledged_by_name) => Bearing::NewHarm,
                true if reports().all(Problem::is_silenced) => Bearing::Background,
                true if reason.statement.answer() == Answer::Clients => Bearing::AcknowledgedHarm,
                _ => Bearing::Current,
            };
            let of_reports = sources
                .reports
                .iter()
                .filter(|_| is_urgent)
                .map(|it| (it, of_reports));
            let failures = sources
                .failures
                .iter()
                .filter(|_| is_urgent || !reason.is_known);
            for (entity, bearing) in of_reports.chain(failures.map(|it| (it, Bearing::Current))) {
                let highest = bearings.entry(entity).or_insert(bearing);
                *highest = bearing.max(*highest);
            }
        }
        for (entity, problem) in self.topics.values_mut().flat_map(|it| &mut it.problems) {
            let is_old = self.last_evaluated.is_some_and(|now| problem.predates(now));
            let by_age = if is_old {
                Bearing::Background
            } else {
                Bearing::Current
            };
            problem.bearing = bearings.get(entity).copied().unwrap_or(by_age);
        }
    }

    /// Returns the harms that an acknowledgement of the named problems includes: those of which it
    /// leaves no report, or no failure, unanswered. If it names the whole topic, that is all.
    pub(crate) fn harms_caused_by(
        &self,
        topic: Topic,
        is_named: impl Fn(&Entity) -> bool,
    ) -> Harms {
        let is_left = |entity: &Entity| {
            let worse = entity
                .health_code()
                .map(codes::worse_than)
                .unwrap_or_default();
            let is_implied = worse
                .iter()
                .any(|it| self.is_active(&Entity::Health((*it).into())));
            let is_open =
                |it: &Problem| it.is_active() && !it.is_acknowledged() && !it.is_silenced();
            !is_named(entity) && !is_implied && self.problem(entity).is_some_and(is_open)
        };
        let are_named =
            |all: &BTreeSet<Entity>| all.iter().any(&is_named) && !all.iter().any(is_left);
        let mut problems = self
            .topic(topic)
            .into_iter()
            .flat_map(TopicState::unresolved);
        let is_whole = problems.all(|(entity, it)| is_named(entity) || it.is_silenced());
        let reasons = self.assessment.reasons.iter().filter(|it| {
            it.topic == topic
                && (is_whole || are_named(&it.sources.reports) || are_named(&it.sources.failures))
        });
        let has_unseen = topic == Topic::Outage
            && (is_whole || reasons.clone().any(|it| it.statement.repeats_last_known()));
        let unseen = self.unseen_harms().filter(|_| has_unseen);
        reasons
            .flat_map(Reason::implied_harms)
            .chain(unseen)
            .collect()
    }

    /// Returns the harms that the last pass could not see, or that may only be pausing.
    fn unseen_harms(&self) -> impl Iterator<Item = (HarmKind, Objects)> {
        let spells = self.spells.harms.iter().filter(|it| {
            let has_rested = it
                .ended
                .zip(self.last_evaluated)
                .is_some_and(|(end, now)| age(end, now) >= REST);
            !has_rested && it.kind.witness() > Witness::None && !self.assessment.has_harm(it.kind)
        });
        spells.map(|it| (it.kind, Objects::default()))
    }

    /// Does what `petanotify ack` does with the names of these checks, for tests that play passes.
    pub fn acknowledge(&mut self, topic: Topic, categories: &[Category], ack: &Ack) {
        let harms = self.harms_caused_by(topic, |it| categories.contains(&it.category()));
        let mut reported = categories.to_vec();
        reported.retain(|it| {
            self.unresolved(*it)
                .any(|(_, problem)| problem.is_announced())
        });
        if let Some(topic_state) = self.topics.get_mut(&topic).filter(|_| !reported.is_empty()) {
            topic_state.acknowledge(&reported, |_| true, Some(ack), self.revision);
            self.acknowledge_harms(&harms, self.revision);
        }
    }

    /// `revision` is that of the state which the administrator saw.
    pub(crate) fn acknowledge_harms(&mut self, harms: &Harms, revision: u64) {
        self.acknowledged.get_or_insert_default().add(harms);
        let reasons = self
            .assessment
            .reasons
            .iter()
            .filter(|it| it.is_urgent() && it.is_among(harms));
        let causes: BTreeSet<&Entity> = reasons.flat_map(|it| &it.sources.failures).collect();
        for (entity, problem) in self.topics.values_mut().flat_map(|it| &mut it.problems) {
            problem.is_known_cause |= causes.contains(entity) && problem.changed <= revision;
        }
        self.reassess();
        // A harm that the very next pass finds must start a call of its own.
        for (topic, topic_state) in &mut self.topics {
            let is_answered = self.assessment.is_answered(*topic);
            if let Some(incident) = topic_state.incident.as_mut().filter(|_| is_answered) {
                incident.called = None;
            }
        }
    }

    pub(crate) fn unacknowledge_harms(&mut self, harms: &Harms) {
        self.acknowledged.get_or_insert_default().remove(harms);
        self.reassess();
    }

    /// Up to release 1.5, an acknowledgement had no harms, and answered those that began before it.
    pub(crate) fn inherit_acknowledgements(&mut self) {
        self.acknowledged = Some(AcknowledgedHarms::default());
        self.reassess();
        for topic in Topic::ALL {
            if let Some(ack) = self
                .topic(topic)
                .and_then(|it| it.incident.as_ref()?.last_ack())
            {
                // A revision is a time in milliseconds.
                let revision = u64::try_from(ack.at.as_millisecond()).unwrap_or(0);
                self.acknowledge_harms(&self.inherited_harms(topic, ack), revision);
            }
            let open = self.assessment.unacknowledged();
            let urgent = open
                .reasons
                .iter()
                .filter(|it| it.topic == topic && it.is_urgent());
            let since = urgent.filter_map(|it| it.since).min();
            if let Some(incident) = self
                .topics
                .get_mut(&topic)
                .and_then(|it| it.incident.as_mut())
            {
                let earliest = incident.last_ack().map_or(incident.began, |it| it.at);
                incident.called = incident.called.or(since.map(|it| it.max(earliest)));
            }
        }
    }

    fn inherited_harms(&self, topic: Topic, ack: &Ack) -> Harms {
        let is_named = |it: &Problem| it.is_acknowledged_by_name() || it.detail.is_symptom();
        let harms = self.harms_caused_by(topic, |it| self.problem(it).is_some_and(is_named));
        let was_there = |kind| self.spells.harm(kind).is_none_or(|it| it.since <= ack.at);
        // A full OSD took the acknowledgement off the refused writes, but not off each quota.
        let quotas = self
            .topic(topic)
            .into_iter()
            .flat_map(TopicState::active)
            .filter_map(|(entity, it)| {
                let (Entity::Quota(pool), quota) = (entity, it.detail.fullness()?.quota?) else {
                    return None;
                };
                (it.is_acknowledged_by_name() && quota.used >= quota.limit).then(|| {
                    (
                        HarmKind::PoolsFull,
                        Objects::new(1, [format!("pool.{pool}")]),
                    )
                })
            });
        harms
            .iter()
            .chain(quotas)
            .filter(|(kind, _)| was_there(*kind))
            .collect()
    }
}
