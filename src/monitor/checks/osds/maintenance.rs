//! Notices OSDs that do not come back from a maintenance.

use crate::monitor::Category;
use crate::monitor::checks::Evaluation;
use crate::monitor::problems::problem::MaintenanceStage;

/// Administrators may lift `noout` while the last OSDs are still starting.
const PASSES_TO_RETURN: u32 = 5;

impl Evaluation<'_> {
    /// Reports once that `noout` has been lifted, and an OSD that was down meanwhile stays away.
    pub(super) fn follow_maintenance(&mut self) {
        let cluster = &mut *self.cluster;
        let is_held = cluster.noout_since.is_some() || cluster.maintenance.flagged > 0;
        let revision = cluster.revision;
        let topic_state = cluster.topics.get_mut(&Category::Osds.topic());
        let problems = topic_state
            .into_iter()
            .flat_map(|it| it.problems.values_mut());
        for problem in problems.filter(|problem| problem.is_active()) {
            let Some(osd) = problem.detail.osd() else {
                continue;
            };
            problem.maintenance = match problem.maintenance {
                _ if osd.is_destroyed() => None,
                Some(MaintenanceStage::Failed) => Some(MaintenanceStage::Failed),
                // An OSD that is `out` failed before the maintenance, or was given up during it.
                _ if is_held => (!osd.out).then_some(MaintenanceStage::Running),
                None => None,
                // The first mail about this OSD is still to come, and will say it.
                Some(_) if !problem.is_announced() || problem.changed == revision => {
                    Some(MaintenanceStage::Failed)
                }
                Some(MaintenanceStage::Running) => Some(MaintenanceStage::Lifted(1)),
                Some(MaintenanceStage::Lifted(passes)) if passes < PASSES_TO_RETURN => {
                    Some(MaintenanceStage::Lifted(passes + 1))
                }
                Some(MaintenanceStage::Lifted(_)) => {
                    problem.renew(revision);
                    Some(MaintenanceStage::Failed)
                }
            };
        }
    }
}
