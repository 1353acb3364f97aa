//! Decides which reasons are attended: acknowledged, silenced or muted. These wake nobody.
//!
//! An acknowledgement is a [`snapshot`](super::snapshot). It holds for a harm of the same kind that
//! has no further object, and is not and has not just been larger. A silence or a mute covers only
//! its own problems, so a node or OSD that is down keeps their harm urgent.

use std::collections::{BTreeMap, BTreeSet};

use crate::monitor::age;
use crate::monitor::assessment::statement::Answer;
use crate::monitor::assessment::{Assessment, Reason};
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::harm::HarmRecord;
use crate::monitor::effect::Effect;
use crate::monitor::harm::{HarmKind, Harms, Witness};
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::incident::Ack;
use crate::monitor::problems::problem::{Bearing, Problem};
use crate::timing::LONG_STANDING;

impl Cluster {
    fn problems_of<'a>(
        &'a self,
        entities: &'a BTreeSet<Entity>,
    ) -> impl Iterator<Item = &'a Problem> {
        entities.iter().filter_map(|it| self.problem(it))
    }

    /// Completes an assessment with what administrators have attended to.
    pub(super) fn mark_attended(&self, assessment: &mut Assessment) {
        let acknowledged = self.harm.acknowledged_harms();
        for reason in &mut assessment.reasons {
            reason.is_attended = self.is_attended(reason, &acknowledged);
        }

        let urgent = || assessment.reasons.iter().filter(|it| it.is_urgent());
        let is_reopened = |kind| {
            urgent().any(|it| {
                !it.is_attended && it.statement.kind() == Some(kind) && it.is_among(&acknowledged)
            })
        };
        assessment.attended_harms = (acknowledged.iter().filter(|(kind, _)| !is_reopened(*kind)))
            .chain(
                urgent()
                    .filter(|it| it.is_attended)
                    .filter_map(Reason::harm),
            )
            .collect();
        assessment.urgent_harms = urgent().filter_map(Reason::harm).collect();
        if assessment.reasons.iter().any(|it| it.is_attended) {
            let mut rest = assessment.clone();
            rest.reasons.retain(|it| !it.is_attended);
            assessment.unattended = Some(rest.into());
        }
    }

    /// An acknowledgement of a node also covers its OSDs.
    pub(super) fn counts_as_acknowledged(&self, problem: &Problem) -> bool {
        let node = problem
            .machine
            .clone()
            .and_then(|it| self.problem(&Entity::Node(it)))
            .filter(|it| it.is_active());
        problem.is_acknowledged_cause
            || problem.is_acknowledged_by_name()
            || node.is_some_and(Problem::is_acknowledged_by_name)
    }

    fn is_attended(&self, reason: &Reason, acknowledged: &Harms) -> bool {
        let failures = || self.problems_of(&reason.sources.failures);
        let reports = || self.problems_of(&reason.sources.reports);
        let is_each_report =
            |is_so: fn(&Problem) -> bool| reports().next().is_some() && reports().all(is_so);
        if is_each_report(|it| it.is_silenced() || it.is_muted)
            && !failures().any(|it| it.is_active() || it.is_unattended())
        {
            return true;
        }
        let ack = self.ack_of(reason).filter(|_| reason.is_urgent());
        let has_failed_again = |failure: &Problem| {
            failure.is_reported() && ack.is_some_and(|it| failure.unbroken_since() > it.at)
        };
        // Without an extent to compare, a harm stays as it was until something else fails.
        let is_as_it_was = |kind| {
            let further = failures()
                .filter(|it| it.is_unattended() || has_failed_again(it))
                .map(Problem::last_onset)
                .max();
            (further.is_none() || reason.is_urgent())
                && self.harm.acknowledged.has_covered(kind, further)
        };
        // Requests for blocked data hang at once. A hang that begins much later has another cause.
        let is_late_hang = |it: &Problem| {
            it.is_unattended()
                && it.detail.effect() == Some(Effect::Waiting)
                && reason
                    .since
                    .is_some_and(|since| age(since, it.since) >= LONG_STANDING)
        };
        match reason.statement.kind() {
            _ if reports().any(is_late_hang) => false,
            // Such a harm is one problem, which may have got worse since.
            Some(HarmKind::Problem | HarmKind::Space) if reports().any(Problem::is_unattended) => {
                false
            }
            Some(kind) if reason.is_urgent() && self.witness() == Witness::Manager => {
                reason.is_among(acknowledged) && !self.harm.acknowledged.is_outgrown(kind)
            }
            // The pass is blind, or the harm can wait.
            Some(kind) => is_as_it_was(kind),
            None if reason.statement.repeats_last_seen() => {
                let lasting = self
                    .harm
                    .spells
                    .harms
                    .iter()
                    .filter(|it| it.ended.is_none());
                // While the monitors answer, a file system is judged by its own statement.
                let is_stated =
                    |kind: &HarmKind| self.witness() > Witness::None && kind.is_of_file_system();
                let mut kinds = lasting
                    .map(|it| it.kind)
                    .filter(|it| it.stops_clients() && !is_stated(it))
                    .peekable();
                kinds.peek().is_some() && kinds.all(is_as_it_was)
            }
            None => {
                reports().next().is_some() && reports().all(|it| self.counts_as_acknowledged(it))
            }
        }
    }

    /// Returns the latest acknowledgement of an attended reason, or `None` if it is only silenced.
    pub(crate) fn ack_of(&self, reason: &Reason) -> Option<&Ack> {
        let incident = self.topic(reason.topic)?.incident.as_ref()?;
        let own = reason
            .sources
            .all()
            .filter_map(|it| incident.acks.get(&it.category()));
        let is_silenced = self
            .problems_of(&reason.sources.reports)
            .any(Problem::is_silenced);
        own.max_by_key(|it| it.at)
            .or(incident.last_ack())
            .filter(|_| !is_silenced)
    }

    /// Records in each problem what the assessment says about it.
    pub(super) fn mark_bearings(&mut self) {
        let mut bearings: BTreeMap<&Entity, Bearing> = BTreeMap::new();
        for reason in &self.assessment.reasons {
            let (sources, is_urgent) = (&reason.sources, reason.is_urgent());
            let reports = || self.problems_of(&sources.reports);
            // All called services of a protocol share one problem.
            let is_called = sources.reports.iter().any(|it| it.protocol().is_some());
            let of_reports = match reason.is_attended {
                false if is_called => Bearing::NewHarm,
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
                .filter(|_| is_urgent || !reason.is_attended);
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
}

impl HarmRecord {
    pub(crate) fn acknowledged_harms(&self) -> Harms {
        self.acknowledged.harms()
    }
}
