//! Makes the [records](AckRecord) of acknowledgements, and finds the record of a problem.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use super::assessment::Reason;
use super::cluster::Cluster;
use super::cluster::harm::acks::{AckRecord, CoveredHarm, CoveredProblem, Role};
use super::harm::{Harms, Urgency};
use super::problems::ack::{Ack, Coverage};
use super::problems::entity::Entity;
use super::problems::problem::Problem;
use super::problems::topic_state::TopicState;
use super::{Category, Topic};

/// What `petanotify ack` asks for in one topic.
#[derive(Clone, Copy)]
pub(crate) struct AckRequest<'a> {
    pub topic: Topic,
    pub ack: &'a Ack,
    pub until: Option<Timestamp>,
    pub is_named: &'a dyn Fn(&Entity) -> bool,
    pub harms: &'a Harms,
    /// Set if what is already acknowledged keeps its author and reason, unless the request extends it.
    pub keeps_authors: bool,
    /// The revision of the state that the administrator saw. Later changes are not acknowledged.
    pub revision: u64,
}

impl AckRequest<'_> {
    fn new_record(&self) -> AckRecord {
        AckRecord::new(self.topic, self.ack.clone(), self.until)
    }

    fn end(&self) -> Timestamp {
        self.until.unwrap_or(Timestamp::MAX)
    }

    /// Returns whether this record keeps its entries, even if the request names them.
    fn keeps(&self, record: &AckRecord) -> bool {
        let end = self.end();
        let has_same_words = (&record.ack.by, &record.ack.why) == (&self.ack.by, &self.ack.why);
        record.end() > end || (record.end() == end && (self.keeps_authors || has_same_words))
    }
}

/// An acknowledgement, and problems that it covers.
pub(crate) type AckGroup<'a> = (&'a AckRecord, Vec<(&'a Entity, &'a Problem)>);

fn find<'a>(topics: &'a BTreeMap<Topic, TopicState>, entity: &Entity) -> Option<&'a Problem> {
    topics.get(&entity.topic())?.problems.get(entity)
}

impl Cluster {
    /// Returns the records that this request would add. Returns none if it changes nothing.
    pub(crate) fn draft_acks(&self, request: AckRequest<'_>) -> Vec<AckRecord> {
        let problems = self
            .topic(request.topic)
            .into_iter()
            .flat_map(TopicState::announced);
        let named = problems
            .filter(|(entity, _)| (request.is_named)(entity))
            .filter_map(|(entity, problem)| {
                Some((entity, Role::Named(problem.announced_severity()?)))
            });
        let mut of_problems = request.new_record();
        of_problems.problems = self.problems_to_cover(request, named.collect());

        let request = self.limited_by_other_problems(request);
        let causes = self
            .reasons_in(request.harms)
            .flat_map(|reason| &reason.sources.failures);
        let mut of_harms = request.new_record();
        of_harms.problems = self.problems_to_cover(
            request,
            causes.map(|entity| (entity, Role::Cause)).collect(),
        );
        of_harms.harms = self.harms_to_cover(request);
        [of_problems, of_harms]
            .into_iter()
            .filter(|record| !record.is_empty())
            .collect()
    }

    fn reasons_in<'a>(&'a self, harms: &'a Harms) -> impl Iterator<Item = &'a Reason> {
        let reasons = self.assessment.reasons.iter();
        reasons.filter(|reason| reason.is_urgent() && reason.is_among(harms))
    }

    /// Returns the request for the harms. They end with the first acknowledgement of their other problems,
    /// so the acknowledgement of one disk does not extend that of its outage.
    fn limited_by_other_problems<'a>(&self, request: AckRequest<'a>) -> AckRequest<'a> {
        let sources = self
            .reasons_in(request.harms)
            .flat_map(|reason| reason.sources.all());
        let others = sources
            .filter(|entity| !(request.is_named)(entity))
            .filter_map(|entity| self.problem(entity))
            .filter(|problem| problem.is_active() && problem.is_acknowledged_by_name());
        let ends = others.filter_map(|problem| self.own_ack(problem)?.until);
        match ends.min().filter(|end| *end < request.end()) {
            Some(end) => AckRequest {
                until: Some(end),
                keeps_authors: true,
                ..request
            },
            None => request,
        }
    }

    fn records_kept_by<'a>(
        &'a self,
        request: AckRequest<'a>,
    ) -> impl Iterator<Item = &'a AckRecord> {
        let records = self.harm.acks.records().iter();
        records.filter(move |record| request.keeps(record))
    }

    fn problems_to_cover<'a>(
        &'a self,
        request: AckRequest<'a>,
        mut wanted: BTreeSet<(&'a Entity, Role)>,
    ) -> Vec<CoveredProblem> {
        for record in self.records_kept_by(request) {
            for entry in &record.problems {
                // An entry from before the problem's return would soon end.
                if let Some(problem) = self.problem(&entry.entity)
                    && !record.predates_return_of(problem)
                {
                    let roles = problem.announced_severity().map(Role::Named).into_iter();
                    for role in roles
                        .chain([Role::Cause])
                        .filter(|role| entry.role.includes(*role))
                    {
                        wanted.remove(&(&entry.entity, role));
                    }
                }
            }
        }
        let entries = wanted.into_iter().filter_map(|(entity, role)| {
            let problem = self.problem(entity)?;
            (problem.changed <= request.revision).then(|| CoveredProblem {
                entity: entity.clone(),
                episode: problem.episode,
                role,
            })
        });
        entries.collect()
    }

    fn harms_to_cover(&self, request: AckRequest<'_>) -> Vec<CoveredHarm> {
        let all = || {
            self.harm
                .acks
                .records()
                .iter()
                .flat_map(|record| &record.harms)
        };
        let entries = request.harms.iter().filter_map(|(kind, baseline)| {
            let episode = self.harm.table.episode(kind)?;
            // The extension of an acknowledgement from before the break is not provisional.
            let is_provisional = episode.absent_since.is_some()
                && !all().any(|entry| {
                    entry.kind == kind
                        && !entry.is_provisional
                        && entry.baseline.has_all_of(&baseline)
                });
            let entry = CoveredHarm {
                kind,
                baseline,
                outgrown: None,
                is_provisional,
            };
            let mut earlier = self
                .records_kept_by(request)
                .flat_map(|record| &record.harms);
            (episode.id <= request.revision && !earlier.any(|known| known.includes(&entry)))
                .then_some(entry)
        });
        entries.collect()
    }

    pub(crate) fn acknowledge(&mut self, request: AckRequest<'_>) {
        for record in self.draft_acks(request) {
            self.harm.acks.add(record);
        }
        self.reassess();
        // Stop the escalation, so that a harm which the very next pass finds starts its own.
        for (topic, topic_state) in &mut self.topics {
            if let Some(incident) = &mut topic_state.incident {
                incident
                    .called
                    .take_if(|_| self.assessment.is_suppressed(*topic));
                let urgency = self.assessment.unsuppressed().urgency_from(*topic);
                incident.called_today.take_if(|_| urgency == Urgency::No);
            }
        }
    }

    pub(crate) fn withdraw_acks(&mut self, is_named: impl Fn(&Entity) -> bool, harms: &Harms) {
        self.harm.acks.withdraw(is_named, harms);
        self.reassess();
    }

    /// Records which reported problems of `category` are muted in Ceph, each with the code of its
    /// health check. A mute counts as an acknowledgement, so that pagers and phones stop.
    pub(super) fn record_mutes(
        &mut self,
        category: Category,
        muted: &BTreeMap<Entity, String>,
        now: Timestamp,
    ) {
        let topic_state = self.topics.get_mut(&category.topic());
        let problems = topic_state
            .into_iter()
            .flat_map(|state| &mut state.problems);
        for (entity, problem) in problems.filter(|(entity, _)| entity.category() == category) {
            problem.is_muted = muted.contains_key(entity);
            if let Some(code) = muted
                .get(entity)
                .filter(|_| problem.coverage.record.is_none())
            {
                let ack = Ack {
                    at: now,
                    why: Some(format!("ceph health mute {code}")),
                    by: None,
                };
                let entry = CoveredProblem {
                    entity: entity.clone(),
                    episode: problem.episode,
                    role: Role::Muted,
                };
                self.harm.acks.add(AckRecord {
                    problems: vec![entry],
                    ..AckRecord::new(category.topic(), ack, None)
                });
            }
        }
        self.mark_coverage();
    }

    /// Ends the acknowledgements that have run out. Returns those that still covered something.
    pub(crate) fn expire_acks(&mut self, now: Timestamp) -> Vec<AckRecord> {
        let is_escalating = |topic, time| {
            let incident = self
                .topics
                .get(&topic)
                .and_then(|state| state.incident.as_ref());
            incident.is_some_and(|incident| {
                [incident.called, incident.called_today].contains(&Some(time))
            })
        };
        let mut ended = self.harm.acks.expire(is_escalating, now);
        let has_ended = !ended.is_empty();
        ended.retain(|record| self.is_in_force(record));
        for record in &ended {
            // The mails of this pass stop the clock again if nobody is needed today.
            if let Some(incident) = self.incident_mut(record.topic) {
                incident.called_today.get_or_insert(now);
            }
        }
        if has_ended {
            self.reassess();
        }
        ended
    }

    fn is_in_force(&self, record: &AckRecord) -> bool {
        !record.harms.is_empty()
            || record
                .problems
                .iter()
                .any(|entry| self.is_active(&entry.entity))
    }

    /// Must run before the checks, because they may raise a severity again.
    pub(super) fn follow_acknowledged_severities(&mut self, now: Timestamp) {
        self.harm
            .acks
            .follow_severities(|entity| find(&self.topics, entity), now);
        self.mark_coverage();
    }

    pub(super) fn follow_acknowledged_problems(&mut self, now: Timestamp) {
        self.harm
            .acks
            .follow_problems(|entity| find(&self.topics, entity), now);
        self.mark_coverage();
    }

    /// Copies into each problem what the records say about it.
    pub(super) fn mark_coverage(&mut self) {
        let mut entries: Vec<_> = (self.harm.acks.records().iter().enumerate())
            .flat_map(|(place, record)| {
                record
                    .problems
                    .iter()
                    .map(move |entry| (entry, record.end(), place))
            })
            .collect();
        for problem in self
            .topics
            .values_mut()
            .flat_map(|state| state.problems.values_mut())
        {
            problem.coverage = Coverage::default();
        }
        // The last entry of a problem wins.
        entries.sort_by_key(|(entry, end, place)| (entry.role, *end, *place));
        for (entry, _, place) in entries {
            let topic_state = self.topics.get_mut(&entry.entity.topic());
            let found = topic_state.and_then(|state| state.problems.get_mut(&entry.entity));
            let is_covered = |problem: &&mut Problem| {
                problem.episode == entry.episode || entry.role == Role::Muted
            };
            if let Some(Problem { coverage, .. }) = found.filter(is_covered) {
                coverage.record = Some(place);
                match entry.role {
                    Role::Cause => coverage.is_cause = true,
                    Role::Muted => {}
                    Role::Named(severity) => coverage.severity = Some(severity),
                }
            }
        }
    }

    /// Returns the record that has an entry for this problem.
    pub(crate) fn own_ack(&self, problem: &Problem) -> Option<&AckRecord> {
        self.harm.acks.records().get(problem.coverage.record?)
    }

    /// Returns the record that covers this problem, or else the harm that the problem reports.
    pub(crate) fn ack_of_problem(&self, entity: &Entity, problem: &Problem) -> Option<&AckRecord> {
        let of_harm =
            || {
                let mut reasons = self.assessment.reasons.iter();
                self.ack_of(reasons.find(|reason| {
                    reason.is_suppressed && reason.sources.reports.contains(entity)
                })?)
            };
        let is_covered = problem.is_acknowledged() || problem.is_acknowledged_by_name();
        is_covered.then(|| self.own_ack(problem).or_else(of_harm))?
    }

    /// Groups the acknowledged ones of these problems by their command, the oldest first.
    pub(crate) fn group_by_ack<'a>(
        &'a self,
        problems: impl Iterator<Item = (&'a Entity, &'a Problem)>,
    ) -> Vec<AckGroup<'a>> {
        let mut groups: BTreeMap<_, AckGroup<'a>> = BTreeMap::new();
        for (entity, problem) in problems {
            if let Some(record) = self.ack_of_problem(entity, problem) {
                let command = (record.ack.at, &record.ack.by, &record.ack.why, record.until);
                let (_, covered) = groups.entry(command).or_insert((record, Vec::new()));
                covered.push((entity, problem));
            }
        }
        groups.into_values().collect()
    }

    /// Returns the records that cover problems of this check, or `only` these problems.
    fn acks_of_check(
        &self,
        category: Category,
        only: &[Entity],
    ) -> impl Iterator<Item = &AckRecord> {
        let only: BTreeSet<Entity> = only.iter().cloned().collect();
        self.unresolved(category)
            .filter(move |(entity, _)| only.is_empty() || only.contains(entity))
            .filter_map(|(entity, problem)| self.ack_of_problem(entity, problem))
    }

    /// Returns the latest acknowledgement of this check, or of `only` these problems.
    pub(crate) fn ack_of_check(&self, category: Category, only: &[Entity]) -> Option<&Ack> {
        let acks = self.acks_of_check(category, only).map(|record| &record.ack);
        acks.max_by_key(|ack| ack.at)
    }

    /// Returns when the first acknowledgement of this check runs out, or of `only` these problems.
    pub(crate) fn ack_end(&self, category: Category, only: &[Entity]) -> Option<Timestamp> {
        self.acks_of_check(category, only)
            .filter_map(|record| record.until)
            .min()
    }

    /// Returns the names by which `petanotify ack` knows the incidents of these topics.
    pub(crate) fn incident_ids(&self, topics: &[Topic]) -> Vec<String> {
        let incidents = topics
            .iter()
            .filter_map(|topic| self.topic(*topic)?.incident.as_ref());
        incidents.map(|incident| incident.id.clone()).collect()
    }

    pub(crate) fn last_ack(&self, topic: Topic) -> Option<&AckRecord> {
        self.harm.acks.last(topic)
    }
}
