//! Rates whether clients reach their data, through Ceph itself, gateways or iSCSI disks.

use crate::config::Severity;
use crate::monitor::Category;
use crate::monitor::cluster::Cluster;
use crate::monitor::memory::impact::{ClientAccess, Impact};
use crate::monitor::problems::entity::{Entity, Name};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum IscsiAccess<'a> {
    Served,
    /// Consul has no leader. Clients can still reach the disks, but PetaSAN will stop them within
    /// minutes.
    Ending,
    Unreachable(Vec<&'a Name>),
    /// Consul did not answer, or this release of PetaSAN stores its disks in an unknown format.
    Unknown,
}

impl Cluster {
    /// Returns how clients and data are affected. Also considers gateways and PetaSAN's iSCSI
    /// disks, because these can stop while Ceph is healthy.
    pub(crate) fn overall_impact(&self) -> Option<Impact> {
        let mut impact = self.impact;
        if let Some(impact) = &mut impact {
            impact.clients = self.ceph_client_access();
        }
        if matches!(self.iscsi_access(), IscsiAccess::Unreachable(_)) || self.has_lost_gateways() {
            impact.get_or_insert(Impact::UNKNOWN).clients = ClientAccess::Unreachable;
        }
        impact
    }

    /// Returns whether mails report that clients have no gateway of some kind left.
    pub(crate) fn has_lost_gateways(&self) -> bool {
        self.active(Category::Health).any(|(entity, problem)| {
            matches!(entity, Entity::Gateways(_))
                && problem.announced_severity() == Some(Severity::Critical)
        })
    }

    /// Returns whether clients can read and write, according to Ceph alone. Harm that Ceph reported
    /// only minutes ago still counts, because its health checks often disappear for a moment.
    pub(crate) fn ceph_client_access(&self) -> ClientAccess {
        let clients = self
            .impact
            .map(|impact| impact.clients)
            .unwrap_or(ClientAccess::Unknown);
        let is_known = !matches!(clients, ClientAccess::NoMonitor | ClientAccess::Unknown);
        let mut reported = self.unresolved(Category::Health);
        let is_reported = is_known && reported.any(|(_, problem)| problem.detail.is_symptom());
        let recent_harm = ClientAccess::from_harm(self.recent_harm.harm).filter(|_| is_reported);
        recent_harm.map_or(clients, |recent_harm| recent_harm.max(clients))
    }

    pub(crate) fn iscsi_access(&self) -> IscsiAccess<'_> {
        let problems = self.active(Category::Other);
        let unreachable: Vec<&Name> = problems
            .filter_map(|(entity, problem)| match entity {
                Entity::IscsiDisk(id) if problem.is_announced() => Some(id),
                _ => None,
            })
            .collect();
        if !unreachable.is_empty() {
            IscsiAccess::Unreachable(unreachable)
        } else if self.iscsi.is_unknown {
            IscsiAccess::Unknown
        } else if self.leaderless.is_some() && !self.iscsi.running.is_empty() {
            IscsiAccess::Ending
        } else {
            IscsiAccess::Served
        }
    }
}
