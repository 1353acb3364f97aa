//! Decides which reasons are suppressed: acknowledged, silenced or muted. These wake nobody.
//!
//! An [acknowledgement](crate::monitor::cluster::harm::acks) holds for a harm of the same kind that
//! has no further object, and is not and has not just been larger. A silence or a mute covers only
//! its own problems, so a node or OSD that is down keeps their harm urgent.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use crate::monitor::age;
use crate::monitor::assessment::statement::Answer;
use crate::monitor::assessment::{Assessment, Reason};
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::harm::acks::AckRecord;
use crate::monitor::effect::Effect;
use crate::monitor::harm::{HarmKind, Witness};
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::{Bearing, Problem};
use crate::timing::{LONG_STANDING, REST};

impl Cluster {
    fn problems_of<'a>(
        &'a self,
        entities: &'a BTreeSet<Entity>,
    ) -> impl Iterator<Item = &'a Problem> {
        entities.iter().filter_map(|it| self.problem(it))
    }

    /// Completes an assessment with what administrators have acknowledged, silenced or muted.
    pub(super) fn mark_suppressed(&self, assessment: &mut Assessment) {
        let acknowledged = self.harm.acks.harms();
        for reason in &mut assessment.reasons {
            reason.is_suppressed = self.is_suppressed(reason);
        }

        let urgent = || assessment.reasons.iter().filter(|it| it.is_urgent());
        let is_reopened = |kind| {
            urgent().any(|it| {
                !it.is_suppressed && it.statement.kind() == Some(kind) && it.is_among(&acknowledged)
            })
        };
        assessment.suppressed_harms = (acknowledged.iter().filter(|(kind, _)| !is_reopened(*kind)))
            .chain(
                urgent()
                    .filter(|it| it.is_suppressed)
                    .filter_map(Reason::harm),
            )
            .collect();
        assessment.urgent_harms = urgent().filter_map(Reason::harm).collect();
        assessment.acknowledged_break = self.acknowledged_break(assessment);
        if assessment.reasons.iter().any(|it| it.is_suppressed) {
            let mut rest = assessment.clone();
            rest.reasons.retain(|it| !it.is_suppressed);
            assessment.unsuppressed = Some(rest.into());
        }
    }

    fn acknowledged_break(&self, assessment: &Assessment) -> Option<Timestamp> {
        let goes_on = |topic| {
            let mut harms = assessment.harms();
            harms.any(|(kind, reason)| {
                reason.topic == topic && kind.stops_clients() && reason.is_suppressed
            })
        };
        let records = self.harm.acks.records().iter();
        let entries = records
            .filter(|record| !goes_on(record.topic))
            .flat_map(|record| &record.harms);
        let of_clients = entries.filter(|entry| entry.kind.stops_clients());
        of_clients
            .filter_map(|entry| self.harm.table.get(entry.kind)?.ended)
            .max()
    }

    /// An acknowledgement of a node also covers its OSDs.
    pub(super) fn counts_as_acknowledged(&self, problem: &Problem) -> bool {
        let node = problem
            .machine
            .clone()
            .and_then(|it| self.problem(&Entity::Node(it)))
            .filter(|it| it.is_active());
        problem.coverage.is_cause
            || problem.is_acknowledged_by_name()
            || node.is_some_and(Problem::is_acknowledged_by_name)
    }

    fn is_suppressed(&self, reason: &Reason) -> bool {
        let failures = || self.problems_of(&reason.sources.failures);
        let reports = || self.problems_of(&reason.sources.reports);
        let is_each_report =
            |is_so: fn(&Problem) -> bool| reports().next().is_some() && reports().all(is_so);
        if is_each_report(|it| it.is_silenced() || it.is_muted)
            && !failures().any(|it| it.is_active() || it.is_unsuppressed())
        {
            return true;
        }
        let has_failed_again = |failure: &Problem| {
            let record = self.own_ack(failure).filter(|_| reason.is_urgent());
            failure.is_reported() && record.is_some_and(|record| record.predates_return_of(failure))
        };
        // Without an extent to compare, a harm stays as it was until something else fails.
        let is_as_it_was = |kind| {
            let further = failures()
                .filter(|it| it.is_unsuppressed() || has_failed_again(it))
                .map(Problem::last_onset)
                .max();
            (further.is_none() || reason.is_urgent())
                && self.harm.acks.has_covered(kind, further, &self.harm.table)
        };
        // Requests for blocked data hang at once. A hang that begins much later has another cause.
        let is_late_hang = |it: &Problem| {
            it.is_unsuppressed()
                && it.detail.effect() == Some(Effect::Waiting)
                && reason
                    .since
                    .is_some_and(|since| age(since, it.since) >= LONG_STANDING)
        };
        match reason.statement.kind() {
            _ if reports().any(is_late_hang) => false,
            // Such a harm is one problem, which may have got worse since.
            Some(HarmKind::Problem | HarmKind::Space)
                if reports().any(Problem::is_unsuppressed) =>
            {
                false
            }
            Some(kind) if reason.is_urgent() && self.witness() == Witness::Manager => {
                let record = self.harm.acks.covering(kind, &reason.objects);
                record.is_some_and(|record| {
                    kind != HarmKind::PoolsFull || !self.has_later_quota(record)
                })
            }
            // The pass is blind, or the harm can wait.
            Some(kind) => is_as_it_was(kind),
            None if reason.statement.repeats_last_seen() => {
                // While the monitors answer, what they report is judged by its own statement.
                let is_stated = |kind: &HarmKind| {
                    self.witness() > Witness::None
                        && (kind.is_of_file_system() || *kind == HarmKind::PoolsFull)
                };
                let mut kinds = (self.harm.table.lasting().map(|harm| harm.kind))
                    .filter(|kind| kind.stops_clients() && !is_stated(kind))
                    .peekable();
                kinds.peek().is_some() && kinds.all(is_as_it_was)
            }
            None => {
                reports().next().is_some() && reports().all(|it| self.counts_as_acknowledged(it))
            }
        }
    }

    /// Returns whether a pool has reached its quota since this record was made. A record about a full OSD
    /// names no pools, because Ceph then calls them all full.
    fn has_later_quota(&self, record: &AckRecord) -> bool {
        self.reached_quotas().any(|(_, quota)| {
            let is_later = |since| age(record.ack.at, since) >= REST;
            quota.is_unsuppressed()
                && quota
                    .refusal()
                    .is_some_and(|refusal| is_later(refusal.since))
        })
    }

    /// Returns the acknowledgement of a suppressed reason, or `None` if it is only silenced.
    pub(crate) fn ack_of(&self, reason: &Reason) -> Option<&AckRecord> {
        if self
            .problems_of(&reason.sources.reports)
            .any(Problem::is_silenced)
        {
            return None;
        }
        let of_harm = reason
            .statement
            .kind()
            .and_then(|kind| self.harm.acks.covering(kind, &reason.objects));
        let of_sources = || {
            let records = reason
                .sources
                .all()
                .filter_map(|entity| self.own_ack(self.problem(entity)?));
            records.max_by_key(|record| record.ack.at)
        };
        of_harm
            .or_else(of_sources)
            .or_else(|| self.last_ack(reason.topic))
    }

    /// Records in each problem what the assessment says about it.
    pub(super) fn mark_bearings(&mut self) {
        let mut bearings: BTreeMap<&Entity, Bearing> = BTreeMap::new();
        for reason in &self.assessment.reasons {
            let (sources, is_urgent) = (&reason.sources, reason.is_urgent());
            let reports = || self.problems_of(&sources.reports);
            // All called services of a protocol share one problem.
            let is_called = sources.reports.iter().any(|it| it.protocol().is_some());
            let of_reports = match reason.is_suppressed {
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
                .filter(|_| is_urgent || !reason.is_suppressed);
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
