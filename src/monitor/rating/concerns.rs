//! Finds the kinds of problems that Ceph's warnings may explain.

use std::collections::BTreeSet;

use crate::monitor::Category;
use crate::monitor::assessment::impact::{ClientAccess, DataRedundancy, Impact};
use crate::monitor::cluster::Cluster;
use crate::monitor::codes::Concern;
use crate::monitor::effect::Restriction;
use crate::monitor::harm::{HarmLevel, Urgency};
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::Problem;

impl Cluster {
    /// Returns whether clients suffer, or did minutes ago, unless that is acknowledged. Their
    /// warnings outlast the harm.
    pub(in crate::monitor) fn have_clients_suffered(&self) -> bool {
        let is_suppressed = self.assessment.urgency() == Urgency::Now && !self.assessment.wakes();
        let harm = self
            .harm
            .impact
            .filter(|_| !is_suppressed)
            .map_or(HarmLevel::None, Impact::harm);
        harm.max(self.harm.hold.harm) >= HarmLevel::Waiting
    }

    pub(in crate::monitor) fn concerns(&self) -> BTreeSet<Concern> {
        let is_any = |category| self.active(category).next().is_some();
        let impact = self.harm.impact.unwrap_or(Impact::UNKNOWN);
        let is_of_monitors = |(_, problem): (&Entity, &Problem)| {
            problem
                .detail
                .effect()
                .is_some_and(|it| it.traits().is_of_monitors)
        };
        let is_waiting = |(_, problem): (&Entity, &Problem)| {
            problem
                .detail
                .effect()
                .is_some_and(|it| it.harm() >= HarmLevel::Waiting)
        };
        let concerns = [
            (
                Concern::Osds,
                is_any(Category::Osds) || is_any(Category::Nodes),
            ),
            (
                Concern::Monitors,
                !self.machines.topology.monitors_down.is_empty()
                    || impact.clients == ClientAccess::NoMonitor
                    || self.active(Category::Health).any(is_of_monitors),
            ),
            (
                Concern::Clients,
                impact.harm() >= HarmLevel::Waiting
                    || self.harm.consequences.has(Restriction::SlowRequests)
                    || self.active(Category::Health).any(is_waiting),
            ),
            (
                Concern::FileSystem,
                self.harm.consequences.file_system().is_some(),
            ),
            (
                Concern::Copies,
                impact.lacks_copies() || impact.data == DataRedundancy::Restoring,
            ),
            (Concern::Space, is_any(Category::Capacity)),
        ];
        let existing = concerns.into_iter().filter(|(_, exists)| *exists);
        existing.map(|(concern, _)| concern).collect()
    }
}
