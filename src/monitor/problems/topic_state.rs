//! The problems of one topic, and the incident that they belong to.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_with::{As, Same, Seq};

use super::detail::ProblemDetail;
use super::entity::Entity;
use super::incident::Incident;
use super::problem::{FLAP_THRESHOLD, Problem, ProblemState, RelapseRisk, Suppression, refusal};
use crate::config::Severity;
use crate::monitor::{Category, age};
use crate::stored::is_default;
use crate::timing::jump::ClockJump;
use crate::timing::{FAILURE_MEMORY, FLAP_WINDOW, REST};

#[serde_with::apply(_ => #[serde(default, skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct TopicState {
    /// `None` while all is well and all recipients know that.
    pub incident: Option<Incident>,
    /// Number of incidents so far. It distinguishes two incidents that began in the same second and
    /// therefore have the same id.
    pub incidents: u32,
    #[serde(with = "As::<Seq<(Same, Same)>>")]
    #[serde_with(skip_apply)]
    pub problems: BTreeMap<Entity, Problem>,
    /// Times at which a problem appeared beside none but old ones, oldest first. If there are three
    /// within two hours, the incident stays open for longer ([`TopicState::is_flapping`]).
    pub begun: Vec<Timestamp>,
    /// When the last recipient was notified of the end of the previous incident.
    pub ended: Option<Timestamp>,
}

pub(crate) struct CategoryObservation<'a> {
    pub problems: BTreeMap<Entity, ProblemDetail>,
    /// Returns whether something could not be checked in this pass. Its problem then stays as it
    /// was.
    pub is_unobserved: &'a dyn Fn(&Entity) -> bool,
    /// Returns whether something disappeared without having recovered, for example because a node
    /// was removed from the cluster.
    pub is_removed: &'a dyn Fn(&Entity) -> bool,
}

impl TopicState {
    /// See [`State::normalize`](crate::state::State::normalize).
    pub(crate) fn normalize(&mut self) {
        self.begun.sort();
        self.begun.dedup();
    }

    /// Updates the problems that belong to `category`. Problems that often return usually stay open
    /// for longer. Without `damps_flapping`, which is `notify.flapping.enabled`, they end
    /// as early as all others.
    pub(crate) fn observe(
        &mut self,
        category: Category,
        seen: CategoryObservation<'_>,
        damps_flapping: bool,
        revision: u64,
        now: Timestamp,
    ) {
        let is_flapping = self.is_flapping(now);
        let mut problems = seen.problems;
        for (entity, problem) in &mut self.problems {
            problem.clamp_times(now);
            if entity.category() != category
                || (!problems.contains_key(entity) && (seen.is_unobserved)(entity))
            {
                continue;
            }
            // First end the problem if it has been gone for long enough. Otherwise, a failure weeks
            // later would continue the old problem.
            let hold = problem.recovery_hold(is_flapping, damps_flapping);
            problem.resolve_if_stable(hold, revision, now);
            match problems.remove(entity) {
                Some(detail) if entity.is_event() => {
                    problem.record_recurrence(detail, revision, now)
                }
                Some(detail) => problem.record_failure(entity, detail, revision, now),
                None => problem.record_recovery((seen.is_removed)(entity), revision, now),
            }
        }
        for (entity, detail) in problems {
            self.problems.insert(entity, Problem::new(detail, now));
        }
        refusal::date_by_quotas(&mut self.problems);
    }

    /// Records that the unseen problems may have ended soon after `last_look`.
    pub(crate) fn record_gap(&mut self, is_unseen: impl Fn(&Entity) -> bool, last_look: Timestamp) {
        for (entity, problem) in &mut self.problems {
            if is_unseen(entity) && problem.is_active() {
                let seen = last_look.max(problem.last_onset());
                problem.last_seen.get_or_insert(seen);
            }
        }
    }

    /// Marks the problems of `category` that are not announced, but that the assessment counts.
    pub(crate) fn confirm(
        &mut self,
        category: Category,
        is_confirmed: impl Fn(&Entity, &Problem) -> bool,
    ) {
        for (entity, problem) in &mut self.problems {
            if entity.category() == category {
                problem.is_confirmed =
                    problem.state == ProblemState::Pending && is_confirmed(entity, problem);
            }
        }
    }

    pub(crate) fn announce(
        &mut self,
        category: Category,
        revision: u64,
        now: Timestamp,
        suppressed: impl Fn(&Entity, &Problem) -> Option<Suppression>,
    ) {
        // An incident remains until its all-clear has been sent. A problem that appears between its
        // last problem and the all-clear begins a new incident.
        let mut is_open = self.severity().is_some();
        let mut is_any_wrong = self
            .problems
            .values()
            .any(|p| matches!(p.state, ProblemState::Firing(_)) && !p.predates(now));
        for (entity, problem) in &mut self.problems {
            if entity.category() != category || problem.is_resolved() {
                continue;
            }
            problem.suppressed = suppressed(entity, problem);
            if !problem.announce(revision, now) {
                continue;
            }
            if !is_any_wrong && !problem.predates(now) {
                is_any_wrong = true;
                self.begun.retain(|then| age(*then, now) <= FLAP_WINDOW);
                self.begun.push(now);
            }
            if !is_open {
                is_open = true;
                self.incidents = self.incidents.wrapping_add(1);
                self.incident = Some(Incident::new(category.topic(), now));
            }
        }
    }

    pub(crate) fn record_mail(&mut self, revision: u64, now: Timestamp) {
        for problem in self.problems.values_mut() {
            problem.record_mail(revision, now);
        }
    }

    /// Returns whether failures follow each other so closely that the incident must stay open after
    /// a few good minutes.
    pub(crate) fn is_flapping(&self, now: Timestamp) -> bool {
        let last = self.begun.last();
        self.begun.len() >= FLAP_THRESHOLD
            && last.is_some_and(|last| age(*last, now) <= FLAP_WINDOW)
    }

    /// Returns when the problems that have disappeared count as over, unless they return.
    pub(crate) fn recovery_end(
        &self,
        category: Category,
        damps_flapping: bool,
        now: Timestamp,
    ) -> Option<Timestamp> {
        let problems = self.announced().filter(|(it, _)| it.category() == category);
        let ends = problems.filter_map(|(_, problem)| {
            let hold = problem.recovery_hold(self.is_flapping(now), damps_flapping);
            problem.recovered_at()?.checked_add(hold).ok()
        });
        ends.max()
    }

    /// Returns the last problem to have disappeared among those that will probably return, and why.
    pub(crate) fn relapse_risk(&self, now: Timestamp) -> Option<(&Entity, RelapseRisk)> {
        let risks = self.announced().filter_map(|(entity, problem)| {
            let risk = problem.relapse_risk(self.is_flapping(now))?;
            Some((problem.recovered_at()?, entity, risk))
        });
        let (_, entity, risk) = risks.max_by_key(|(well, ..)| *well)?;
        Some((entity, risk))
    }

    pub fn announced(&self) -> impl Iterator<Item = (&Entity, &Problem)> + Clone {
        self.problems.iter().filter(|(_, p)| p.is_announced())
    }

    /// Returns all problems that exist now, whether mails report them or not.
    pub fn active(&self) -> impl Iterator<Item = (&Entity, &Problem)> + Clone {
        self.problems.iter().filter(|(_, p)| p.is_active())
    }

    /// Returns all problems that exist now or ended only minutes ago, whether mails report them or
    /// not.
    pub(crate) fn unresolved(&self) -> impl Iterator<Item = (&Entity, &Problem)> + Clone {
        self.problems.iter().filter(|(_, p)| !p.is_resolved())
    }

    /// Returns the severity of the worst problem that mails report; `None` if there is none.
    /// Problems that have just ended count only if no other problem is left.
    pub fn severity(&self) -> Option<Severity> {
        self.announced()
            .map(|(_, p)| (p.is_active(), p.severity))
            .max()
            .map(|(_, severity)| severity)
    }

    pub fn last_change(&self) -> u64 {
        self.problems.values().map(|p| p.changed).max().unwrap_or(0)
    }

    pub(crate) fn is_active(&self, entity: &Entity) -> bool {
        self.problems.get(entity).is_some_and(Problem::is_active)
    }

    /// Removes the events that `is_over` accepts at their age, and returns whether there were any.
    /// Unlike other problems, an event such as a failed replication job never ends.
    pub(crate) fn expire_events(
        &mut self,
        now: Timestamp,
        is_over: impl Fn(&Entity, Duration) -> bool,
    ) -> bool {
        let before = self.problems.len();
        self.problems
            .retain(|entity, it| !entity.is_event() || !is_over(entity, age(it.since, now)));
        self.problems.len() < before
    }

    /// Ends the incident. `notified` is the time at which the last recipient was notified of the
    /// end.
    pub(crate) fn end_incident(&mut self, notified: Option<Timestamp>, now: Timestamp) {
        self.incident = None;
        self.ended = notified.max(self.ended);
        self.problems.retain(|_, problem| {
            (problem.changed, problem.eased) = (0, 0);
            problem.earlier = None;
            let is_recent =
                |times: &[Timestamp], limit| times.last().is_some_and(|it| age(*it, now) < limit);
            !problem.is_resolved()
                || is_recent(problem.recovered_at().as_slice(), REST)
                || is_recent(&problem.onsets, FLAP_WINDOW)
                || is_recent(&problem.recoveries, FAILURE_MEMORY)
        });
    }

    pub(crate) fn shift_times(&mut self, jump: ClockJump) {
        jump.shift_past(&mut self.begun);
        jump.shift_past(&mut self.ended);
        if let Some(incident) = &mut self.incident {
            jump.shift_past([&mut incident.began]);
            jump.shift_past(&mut incident.called);
            jump.shift_past(&mut incident.called_today);
        }
        for problem in self.problems.values_mut() {
            problem.shift_times(jump);
        }
    }
}
