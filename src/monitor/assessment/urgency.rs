//! Rates how soon an administrator must act.

use jiff::Timestamp;

use crate::config::{CheckName, Severity};
use crate::monitor::Topic;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::Urgency;
use crate::monitor::memory::impact::Impact;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::incident::TopicState;
use crate::monitor::problems::problem::ProblemDetail;
use crate::monitor::problems::usage::{UsageLevel, UsageReading};

impl Cluster {
    pub(crate) fn urgency(&self, topic: Topic) -> Urgency {
        let of_impact = self.impact.map_or(Urgency::No, Impact::urgency);
        let of_impact = of_impact.max(self.consequences.urgency());
        let announced = self
            .topic(topic)
            .into_iter()
            .flat_map(TopicState::announced);
        let is_blind = self.is_active(&Entity::Check(CheckName::Health));
        let worst = announced
            .filter(|(_, problem)| problem.is_active())
            .map(|(entity, problem)| match &problem.detail {
                // While the check `health` cannot run, nobody knows whether clients can read and
                // write. So assume the worst.
                _ if topic == Topic::Outage && is_blind => Urgency::Now,
                ProblemDetail::CheckFailed(_) => Urgency::Today,
                ProblemDetail::Health(finding) => finding.urgency(),
                ProblemDetail::Full(full) if full.is_pressing && !full.is_read_only => {
                    Urgency::Today
                }
                ProblemDetail::Storage(reading) => self.urgency_of_storage(entity, reading),
                ProblemDetail::Node(_)
                | ProblemDetail::Osd(_)
                | ProblemDetail::Full(_)
                | ProblemDetail::Lost(_)
                | ProblemDetail::Iscsi(_) => match problem.detail.severity() {
                    Severity::Critical => Urgency::Now,
                    Severity::Warning => Urgency::No,
                },
            })
            .max()
            .unwrap_or(Urgency::No);
        // The line "Clients" names a lost gateway before its own alert is due.
        let mut gateways = self.gateways.iter();
        let has_none = gateways.any(|(kind, it)| it.is_lost(*kind));
        if has_none && topic == Topic::Outage {
            return Urgency::Now;
        }
        worst.max(of_impact).max(self.recent_harm.harm.urgency())
    }

    pub(crate) fn overall_urgency(&self) -> Urgency {
        self.urgency(Topic::Outage)
            .max(self.urgency(Topic::Capacity))
    }

    /// Returns `Now` only if the storage is full, or will be within half a day. Clients do not
    /// suffer before that.
    fn urgency_of_storage(&self, entity: &Entity, reading: &UsageReading) -> Urgency {
        let storage = self.storage_of(entity);
        let growth = storage.and_then(|storage| self.growth(storage, self.last_evaluated?));
        let full_percent = self.diagnosis.full_percent();
        let is_soon = growth.is_some_and(|growth| {
            growth
                .days_until_limits(reading, full_percent)
                .into_iter()
                .any(|(limit, days)| limit == full_percent && days < 0.5)
        });
        if is_soon || reading.percent >= full_percent {
            Urgency::Now
        } else if reading.level == UsageLevel::Critical {
            Urgency::Today
        } else {
            Urgency::No
        }
    }
}

impl Cluster {
    /// Corrects "nobody has to get up" if an answer about the pools came only after the alert.
    pub(crate) fn report_late_urgency(&mut self, before: Urgency, now: Timestamp) {
        let of_impact = self.impact.map_or(Urgency::No, Impact::urgency);
        let known = before.max(of_impact).max(self.recent_harm.harm.urgency());
        // An OSD that has just failed gets its mail by the usual rules.
        if self.consequences.urgency() <= known
            || self.osds_down_mut().any(|(_, it)| it.last_onset() == now)
        {
            return;
        }
        let revision = self.revision;
        for (_, problem) in self.osds_down_mut().filter(|(_, it)| it.renewed == 0) {
            problem.renew(revision);
        }
    }
}
