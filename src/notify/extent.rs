//! Measures how large an outage is, so that a failure that grows is reported at once.

use std::collections::{BTreeSet, HashSet};

use serde::{Deserialize, Serialize};

use crate::facts::GatewayKind;
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::harm::Harm;
use crate::monitor::memory::topology::Topology;
use crate::monitor::problems::entity::{Entity, Name};
use crate::monitor::problems::finding::Finding;
use crate::monitor::problems::problem::{Problem, ProblemDetail};
use crate::stored::{deserialize_or_default, is_default};

/// A way in which clients use the cluster. One can fail while the others work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ClientService {
    /// Block devices and objects.
    Pools,
    /// A file system, or a part of it.
    FileSystem,
    WholeFileSystem,
    Iscsi,
    Gateways(GatewayKind),
}

impl ClientService {
    /// Returns the service that this problem puts out of reach, if any.
    fn lost_by(entity: &Entity, detail: &ProblemDetail) -> Option<ClientService> {
        let is_offline = |finding: &Finding| {
            finding.row(entity).and_then(|row| row.restriction)
                == Some(Restriction::FileSystemOffline)
        };
        match detail {
            ProblemDetail::Health(finding) => match (entity, finding.effect?) {
                (Entity::Gateways(kind), _) if finding.is_critical() => {
                    Some(ClientService::Gateways(*kind))
                }
                (_, Effect::Unreachable) => Some(ClientService::Pools),
                (_, Effect::FileSystem) if is_offline(finding) => {
                    Some(ClientService::WholeFileSystem)
                }
                (_, Effect::FileSystem) => Some(ClientService::FileSystem),
                (
                    _,
                    Effect::ReadOnly
                    | Effect::Waiting
                    | Effect::Damaged
                    | Effect::Copies
                    | Effect::MonitorDisk
                    | Effect::LowMonitorDisk
                    | Effect::Disk
                    | Effect::SlowDisk
                    | Effect::Hardware
                    | Effect::Daemon
                    | Effect::Replication
                    | Effect::Contact
                    | Effect::Monitors { .. },
                ) => None,
            },
            ProblemDetail::Iscsi(fault) => fault.is_outage().then_some(ClientService::Iscsi),
            ProblemDetail::Storage(_)
            | ProblemDetail::Node(_)
            | ProblemDetail::Osd(_)
            | ProblemDetail::Full(_)
            | ProblemDetail::CheckFailed(_)
            | ProblemDetail::Lost(_) => None,
        }
    }
}

/// What is down at the same time. It counts machines instead of naming them, because a failure that
/// moves from one machine to the next, as in a rolling restart, does not grow.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Extent {
    /// Machines that are down or have an OSD that is down. OSDs without a host count as one.
    #[serde(skip_serializing_if = "is_default")]
    machines: usize,
    /// Machines that Consul has lost, or whose OSDs are all down.
    #[serde(skip_serializing_if = "is_default")]
    whole_machines: usize,
    /// Machines that Consul has lost.
    #[serde(skip_serializing_if = "is_default")]
    nodes: usize,
    /// The services that clients cannot reach.
    #[serde(
        skip_serializing_if = "is_default",
        deserialize_with = "deserialize_or_default"
    )]
    services: BTreeSet<ClientService>,
}

/// How an outage has become larger, from the least to the most urgent way.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Growth {
    /// More machines have an OSD that is down.
    Machines,
    /// More machines are down as a whole.
    WholeMachines,
    /// Another service is out of reach.
    Service,
}

impl Extent {
    /// Returns whether a problem of this kind adds to the extent.
    pub(crate) fn is_measured(entity: &Entity, detail: &ProblemDetail) -> bool {
        matches!(detail, ProblemDetail::Node(_) | ProblemDetail::Osd(_))
            || ClientService::lost_by(entity, detail).is_some()
    }

    pub(crate) fn measure<'a>(
        problems: impl IntoIterator<Item = (&'a Entity, &'a Problem)>,
        topology: &Topology,
    ) -> Self {
        let mut machines: HashSet<Option<&Name>> = HashSet::new();
        let mut whole: HashSet<&Name> = HashSet::new();
        let mut services = BTreeSet::new();
        let mut nodes = 0;
        for (entity, problem) in problems {
            match &problem.detail {
                ProblemDetail::Node(_) => {
                    machines.insert(problem.machine.as_ref());
                    whole.extend(&problem.machine);
                    nodes += 1;
                }
                ProblemDetail::Osd(_) => _ = machines.insert(problem.machine.as_ref()),
                detail => services.extend(ClientService::lost_by(entity, detail)),
            }
        }
        if services.contains(&ClientService::WholeFileSystem) {
            services.insert(ClientService::FileSystem);
        }
        if !machines.is_empty() {
            let dark = topology.machines_without_osds_up();
            whole.extend(machines.iter().flatten().filter(|it| dark.contains(**it)));
        }
        Extent {
            machines: machines.len(),
            whole_machines: whole.len(),
            nodes,
            services,
        }
    }

    /// Adds what a mail says beyond its list of problems. It calls data unreachable as soon as
    /// placement groups are inactive, minutes before Ceph's health check about them is a problem.
    pub(crate) fn with_harm(mut self, harm: Harm) -> Self {
        if harm == Harm::Unreachable && (self.services.is_empty() || self.machines > 0) {
            self.services.insert(ClientService::Pools);
        }
        self
    }

    pub(crate) fn without_nodes(mut self, number: usize) -> Self {
        self.nodes = self.nodes.saturating_sub(number);
        self
    }

    /// Returns the smallest extent that neither of the two exceeds.
    pub(crate) fn union(&self, other: &Extent) -> Self {
        Extent {
            machines: self.machines.max(other.machines),
            whole_machines: self.whole_machines.max(other.whole_machines),
            nodes: self.nodes.max(other.nodes),
            services: &self.services | &other.services,
        }
    }

    pub(crate) fn growth_since(&self, reported: &Extent) -> Option<Growth> {
        if !self.services.is_subset(&reported.services) {
            Some(Growth::Service)
        } else if self.whole_machines > reported.whole_machines || self.nodes > reported.nodes {
            Some(Growth::WholeMachines)
        } else {
            (self.machines > reported.machines).then_some(Growth::Machines)
        }
    }
}
