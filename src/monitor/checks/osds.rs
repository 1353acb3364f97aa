//! Finds the OSDs that are down.

mod causes;
mod maintenance;

use super::Evaluation;
use crate::crush::placement::osds_under_noout;
use crate::facts::{CheckError, Evidence, OsdTree};
use crate::monitor::Category;
use crate::monitor::cluster::CheckResult;
use crate::monitor::diagnosis::osd_evidence::OsdEvidence;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::Suppression;
use crate::monitor::problems::topic_state::CategoryObservation;

impl Evaluation<'_> {
    pub(crate) fn evaluate_osds(
        &mut self,
        tree: OsdTree,
        evidence: &Evidence,
    ) -> Result<CheckResult, CheckError> {
        let mut nodes = self.cluster.machines.topology.nodes_up.clone();
        for (entity, node) in self.cluster.active(Category::Nodes) {
            nodes.extend(entity.node().cloned());
            if node.suppressed == Some(Suppression::Early) {
                self.early_nodes.extend(entity.node().cloned());
            }
        }
        let returned = self
            .cluster
            .topic(Category::Nodes.topic())
            .into_iter()
            .flat_map(|topic_state| &topic_state.problems)
            .filter_map(|(entity, problem)| {
                Some((entity.node()?.clone(), problem.recovered_at()?))
            });
        self.returned_nodes = returned.collect();
        let hosts = &self.rules.checks.hosts;
        let topology = &mut self.cluster.machines.topology;
        self.new_osds = topology.update(&tree, nodes.iter(), hosts);
        let maps = evidence.osd_map.as_ref().zip(evidence.crush_map.as_ref());
        self.flagged_osds = maps.map(|(map, crush)| osds_under_noout(map, crush));
        let total = tree.up.len() + tree.down.len();
        let of_osds = OsdEvidence::new(evidence, &tree);
        let down = tree
            .down
            .into_iter()
            .map(|(id, osd)| (Entity::Osd(id), ProblemDetail::Osd(osd)));
        let seen = CategoryObservation {
            problems: down.collect(),
            is_unobserved: &|_| false,
            is_removed: &|entity| entity.osd().is_none_or(|id| !tree.up.contains(&id)),
        };
        self.update_problems(Category::Osds, seen);
        self.follow_maintenance();
        self.follow_replacements(evidence);
        self.learn_causes(&of_osds);
        Ok(CheckResult {
            total,
            ..CheckResult::default()
        })
    }
}
