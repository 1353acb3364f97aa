//! Measures how large an outage is, so that a failure that grows is reported at once.

use std::collections::HashSet;

use serde::{Deserialize, Serialize};

use crate::monitor::cluster::machines::topology::Topology;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::Problem;
use crate::notify::deadlines::SendReason;
use crate::stored::is_default;
use crate::text::name::Name;

/// If more machines than this have an OSD down, one more changes nothing for the reader.
const FEW_MACHINES: usize = 5;

/// What is down at the same time. It counts machines instead of naming them, because a failure that
/// moves from one machine to the next, as in a rolling restart, does not grow.
#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OutageExtent {
    /// Machines that are down or have an OSD that is down. OSDs without a host count as one.
    machines: usize,
    /// Machines that Consul has lost, or whose OSDs are all down.
    whole_machines: usize,
    /// Machines that Consul has lost.
    nodes: usize,
}

impl OutageExtent {
    pub(crate) fn measure<'a>(
        problems: impl IntoIterator<Item = (&'a Entity, &'a Problem)>,
        topology: &Topology,
    ) -> Self {
        let mut machines: HashSet<Option<&Name>> = HashSet::new();
        let mut whole: HashSet<&Name> = HashSet::new();
        let mut nodes = 0;
        for (entity, problem) in problems.into_iter().filter(|(it, _)| it.is_node_or_osd()) {
            machines.insert(problem.machine.as_ref());
            if entity.node().is_some() {
                whole.extend(&problem.machine);
                nodes += 1;
            }
        }
        if !machines.is_empty() {
            let dark = topology.machines_without_osds_up();
            whole.extend(machines.iter().flatten().filter(|it| dark.contains(**it)));
        }
        OutageExtent {
            machines: machines.len(),
            whole_machines: whole.len(),
            nodes,
        }
    }

    pub(crate) fn without_nodes(mut self, number: usize) -> Self {
        self.nodes = self.nodes.saturating_sub(number);
        self
    }

    /// Returns the smallest extent that neither of the two exceeds.
    pub(crate) fn union(&self, other: &OutageExtent) -> Self {
        OutageExtent {
            machines: self.machines.max(other.machines),
            whole_machines: self.whole_machines.max(other.whole_machines),
            nodes: self.nodes.max(other.nodes),
        }
    }

    /// Returns the send reason for an outage that is larger than `reported`.
    pub(super) fn growth_since(&self, reported: &OutageExtent) -> Option<SendReason> {
        if self.whole_machines > reported.whole_machines || self.nodes > reported.nodes {
            return Some(SendReason::LargerOutage);
        }
        let send_reason = if self.machines > FEW_MACHINES {
            SendReason::FurtherProblem
        } else {
            SendReason::LargerOutage
        };
        (self.machines > reported.machines).then_some(send_reason)
    }
}
