//! Finds out what planned work has to do with an outage, and why mails leave a problem out.

use std::collections::BTreeSet;

use strum::{IntoStaticStr, VariantNames};

use crate::monitor::cluster::Cluster;
use crate::monitor::problems::problem::{MaintenanceStage, Problem};
use crate::monitor::problems::silence::Silence;
use crate::text::is_same_machine;
use crate::text::name::Name;

/// What sets a problem apart from those that the reader has already been told of.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, IntoStaticStr, VariantNames)]
pub(crate) enum ProblemLabel {
    New,
    Eased,
    Silenced,
    Maintenance,
    /// The alert about its machine has named this monitor.
    Known,
    Unreported,
}

impl ProblemLabel {
    /// Returns why no mail has reported this problem; `None` if one has.
    pub(crate) fn of_withheld(problem: &Problem) -> Option<Self> {
        (!problem.is_announced()).then(|| ProblemLabel::why_withheld(problem))
    }

    /// Returns why no mail is sent for this problem now.
    pub(crate) fn why_withheld(problem: &Problem) -> Self {
        match problem.maintenance {
            _ if problem.is_silenced() => ProblemLabel::Silenced,
            Some(MaintenanceStage::Running | MaintenanceStage::Lifted(_)) => {
                ProblemLabel::Maintenance
            }
            _ if problem.quoted_since.is_some() && problem.detail.is_of_missing_monitors() => {
                ProblemLabel::Known
            }
            _ => ProblemLabel::Unreported,
        }
    }
}

/// Returns whether somebody may be working on this node or OSD, even if it failed before that.
pub(super) fn is_under_maintenance(problem: &Problem) -> bool {
    problem.is_silenced() || ProblemLabel::of_withheld(problem) == Some(ProblemLabel::Maintenance)
}

/// A silence that names a node, an OSD or a monitor which is down.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct SilencedFailure<'a> {
    pub silence: &'a Silence,
    pub outage: Option<SilencedOutage>,
    /// Set if Ceph has no spare monitor only because these nodes are down.
    pub takes_spare_monitor: bool,
}

/// What is down on each node of a silence.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SilencedOutage {
    Nodes,
    /// All its OSDs, although the machine may run.
    Osds,
}

impl<'a> SilencedFailure<'a> {
    /// Returns the first such silence.
    pub(super) fn find(cluster: &'a Cluster) -> Option<Self> {
        let situation = cluster.situation();
        let monitors = cluster
            .machines
            .topology
            .monitors_down
            .keys()
            .chain(&cluster.clues.silenced_monitors);
        let machines: BTreeSet<&Name> = situation
            .nodes_and_osds_down()
            .filter_map(|(_, it)| it.machine.as_ref())
            .chain(monitors)
            .collect();
        let silence = cluster.work.silences.iter().find(|Silence { scope, .. }| {
            let mut osds = situation
                .nodes_and_osds_down()
                .filter_map(|(it, _)| it.osd());
            machines.iter().any(|it| scope.names_host(&it.0))
                || osds.any(|id| scope.osds.iter().any(|range| range.covers(id)))
        })?;
        let (outage, missing) = (outage_under(cluster, silence), situation.monitors().missing);
        let takes_spare_monitor = cluster.assessment().is_quorum_thin()
            && outage == Some(SilencedOutage::Nodes)
            && !missing.is_empty()
            && missing.iter().all(|it| silence.scope.names_host(&it.0));
        Some(SilencedFailure {
            silence,
            outage,
            takes_spare_monitor,
        })
    }
}

fn outage_under(cluster: &Cluster, Silence { scope, .. }: &Silence) -> Option<SilencedOutage> {
    let are_all_among = |machines: Vec<&Name>| {
        let is_among = |node: &Name| machines.iter().any(|it| is_same_machine(&it.0, &node.0));
        scope.osds.is_empty() && scope.nodes.iter().all(is_among)
    };
    if are_all_among(cluster.situation().dead_machines()) {
        return Some(SilencedOutage::Nodes);
    }
    are_all_among(Vec::from_iter(
        cluster.situation().machines_without_osds_up(),
    ))
    .then_some(SilencedOutage::Osds)
}
