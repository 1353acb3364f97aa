//! Records and ends the acknowledgements that were made with `--for`. A further acknowledgement can
//! extend an earlier one, and never shortens it. So each problem and each harm has its own end.

use std::collections::BTreeSet;

use jiff::Timestamp;

use super::cluster::Cluster;
use super::cluster::harm::ack_limits::AckLimit;
use super::harm::Harms;
use super::problems::entity::Entity;
use super::problems::incident::Ack;
use super::{Category, Topic};
use crate::monitor::cluster::harm::HarmRecord;
use crate::text::name::Name;

/// What `petanotify ack` has named of one check.
#[derive(Clone, Copy)]
pub(crate) struct Named<'a> {
    pub category: Category,
    pub is_named: &'a dyn Fn(&Entity) -> bool,
    pub harms: &'a Harms,
}

impl Cluster {
    /// Returns the problems that last, and are acknowledged until the end of this limit.
    fn problems_under<'a>(&'a self, limit: &'a AckLimit) -> impl Iterator<Item = &'a Entity> {
        let active = self.active(limit.category);
        active
            .filter(|(entity, it)| it.is_acknowledged_by_name() && limit.has_problem(entity))
            .map(|(entity, _)| entity)
    }

    /// Returns whether the end of this limit would change anything.
    fn is_in_force(&self, limit: &AckLimit) -> bool {
        let acknowledged = self.harm.acknowledged_harms();
        let is_covered_by_it_alone = |(kind, _)| {
            (acknowledged.get(kind)).is_some_and(|it| !limit.earlier_harms.contains(kind, it))
        };
        limit.ended.is_none()
            && (self.problems_under(limit).next().is_some()
                || limit.harms.iter().any(is_covered_by_it_alone))
    }

    /// Returns when the first acknowledgement in this topic runs out.
    pub(crate) fn takeover_end(&self, topic: Topic) -> Option<Timestamp> {
        let ends = topic.categories().filter_map(|it| self.ack_end(it, &[]));
        ends.min()
    }

    /// Returns when the first acknowledgement of this check runs out, or of `only` these problems.
    pub(crate) fn ack_end(&self, category: Category, only: &[Entity]) -> Option<Timestamp> {
        let limits = self.harm.ack_limits.iter().filter(|limit| {
            limit.category == category
                && self.is_in_force(limit)
                && (only.is_empty() || self.problems_under(limit).any(|it| only.contains(it)))
        });
        limits.map(|it| it.until).min()
    }

    /// Returns whether an acknowledgement until this time would extend an earlier one.
    pub(crate) fn would_extend(&self, named: Named<'_>, until: Option<Timestamp>) -> bool {
        let mut shorter = self
            .harm
            .ack_limits
            .iter()
            .filter(|it| it.ends_before(until));
        shorter.any(|limit| {
            self.problems_under(limit).any(named.is_named) || self.takes_harms(named, limit)
        })
    }

    /// A harm keeps its end while one of the problems that were acknowledged with it does, in any check.
    /// So the acknowledgement of the disks does not extend that of the outage.
    fn takes_harms(&self, named: Named<'_>, limit: &AckLimit) -> bool {
        let of_same_command = (self.harm.ack_limits.iter())
            .filter(|it| it.topic() == limit.topic() && it.until == limit.until);
        let mut problems = of_same_command.flat_map(|it| self.problems_under(it));
        limit.shares_a_kind_with(named.harms) && problems.all(named.is_named)
    }

    /// Records the end of an acknowledgement. Call it before the acknowledgement itself is made.
    /// `end` is `None` for one without an end, and for a withdrawal.
    pub(crate) fn limit_ack(&mut self, named: Named<'_>, end: Option<(&Ack, Timestamp)>) {
        let (category, until) = (named.category, end.map(|(_, time)| time));
        let mut limits = self.harm.ack_limits.clone();
        let is_extended = |entity: &Entity| {
            (limits.iter()).any(|it| it.ends_before(until) && it.has_problem(entity))
        };
        let problems: BTreeSet<Name> = (self.unresolved(category))
            .filter(|(entity, _)| (named.is_named)(entity))
            .filter(|(entity, it)| !it.is_acknowledged_by_name() || is_extended(entity))
            .map(|(entity, _)| entity.key())
            .collect();
        let mut earlier_harms = self.harm.acknowledged_harms();
        // The new end must also cover what has shrunk or cannot be seen, or that would never end.
        let mut harms: Vec<_> = named.harms.iter().collect();
        let incident = self
            .topic(category.topic())
            .and_then(|it| it.incident.as_ref());
        let mut earlier_ack = incident.and_then(|it| it.acks.get(&category)).cloned();
        for limit in limits.iter_mut().filter(|it| it.ended.is_none()) {
            if limit.ends_before(until) && self.takes_harms(named, limit) {
                let (taken, left): (Vec<_>, Vec<_>) =
                    (limit.harms.iter()).partition(|(kind, _)| named.harms.get(*kind).is_some());
                harms.extend(taken.iter().cloned());
                earlier_harms = earlier_harms.rolled_back(&taken.into(), &limit.earlier_harms);
                limit.harms = left.into();
            }
            if limit.category == category {
                limit.problems.retain(|it| !problems.contains(it));
                if limit.ends_before(until) && earlier_ack.as_ref() == Some(&limit.ack) {
                    earlier_ack.clone_from(&limit.earlier_ack);
                }
            }
        }
        harms.retain(|(kind, it)| !earlier_harms.contains(*kind, it));
        limits.extend(end.map(|(ack, time)| AckLimit {
            category,
            ack: ack.clone(),
            until: time,
            problems,
            harms: harms.into_iter().collect(),
            earlier_harms,
            earlier_ack,
            ended: None,
        }));
        limits.retain(|it| !it.problems.is_empty() || it.harms != Harms::default());
        self.harm.ack_limits = limits;
    }

    /// Ends the acknowledgements that have run out. Returns those that still covered something.
    pub(crate) fn end_expired_acks(&mut self, now: Timestamp) -> Vec<AckLimit> {
        let mut limits = std::mem::take(&mut self.harm.ack_limits);
        // A limit that has ended is kept while the call lasts that its end has begun.
        limits.retain(|limit| {
            let incident = self
                .topic(limit.topic())
                .and_then(|it| it.incident.as_ref());
            incident.is_some_and(|it| {
                let is_call = |time| [it.called, it.called_today].contains(&Some(time));
                it.began <= limit.ack.at && limit.ended.is_none_or(is_call)
            })
        });
        let mut ended = Vec::new();
        for limit in &mut limits {
            if limit.ended.is_none() && limit.until <= now {
                ended.extend(self.is_in_force(limit).then(|| limit.clone()));
                self.end_ack(limit, now);
                limit.ended = Some(now);
            }
        }
        self.harm.ack_limits = limits;
        ended
    }

    fn end_ack(&mut self, limit: &AckLimit, now: Timestamp) {
        let is_in_force = self.is_in_force(limit);
        if let Some(state) = self.topics.get_mut(&limit.topic()) {
            state.acknowledge(limit.category, |it| limit.has_problem(it), None, 0);
            if let Some(incident) = &mut state.incident {
                if let Some(last) = incident.acks.get_mut(&limit.category)
                    && let Some(earlier) = limit.earlier_ack.as_ref().filter(|_| *last == limit.ack)
                {
                    last.clone_from(earlier);
                }
                // The mails of this pass stop the clock again if nobody is needed today.
                incident.called_today = incident.called_today.or(is_in_force.then_some(now));
            }
        }
        let acknowledged = &mut self.harm.acknowledged;
        acknowledged.roll_back(&limit.harms, &limit.earlier_harms);
        self.reassess();
    }
}

impl HarmRecord {
    /// Returns the acknowledgement that ran out in the pass at this time.
    pub(crate) fn ack_ended_at(&self, topic: Topic, time: Timestamp) -> Option<&AckLimit> {
        (self.ack_limits.iter()).find(|it| it.topic() == topic && it.ended == Some(time))
    }
}
