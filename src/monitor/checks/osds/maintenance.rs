//! Notices OSDs that do not come back from a maintenance.

use crate::config::Severity;
use crate::monitor::checks::Evaluation;
use crate::monitor::problems::problem::MaintenanceStage;

/// Administrators may lift `noout` while the last OSDs are still starting.
const PASSES_TO_RETURN: u32 = 5;

impl Evaluation<'_> {
    /// Reports once that `noout` has been lifted, and an OSD that went down under it stays away.
    pub(super) fn follow_maintenance(&mut self) {
        let now = self.now;
        let cluster = &mut *self.cluster;
        let is_for_all = cluster.work.noout_since.is_some();
        let is_held = is_for_all || cluster.work.maintenance.flagged > 0;
        let flagged = &self.flagged_osds;
        let is_covered = |id| is_for_all || flagged.as_ref().is_none_or(|it| it.contains(&id));
        let revision = cluster.revision;
        for (id, problem) in cluster.osds_down_mut() {
            let Some(osd) = problem.detail.osd() else {
                continue;
            };
            problem.maintenance = match problem.maintenance {
                _ if osd.is_destroyed() => None,
                Some(MaintenanceStage::Failed) => Some(MaintenanceStage::Failed),
                // A flag that is set after a failure does not make it planned work.
                None if !is_held || problem.last_onset() != now || !is_covered(id) => None,
                None => (!osd.out).then_some(MaintenanceStage::Running),
                // An OSD that is `out` was given up during the maintenance.
                Some(_) if is_held => (!osd.out).then_some(MaintenanceStage::Running),
                // The first mail about this OSD is still to come, and will say it.
                Some(_) if !problem.is_announced() || problem.changed == revision => {
                    Some(MaintenanceStage::Failed)
                }
                Some(MaintenanceStage::Running) => Some(MaintenanceStage::Lifted(1)),
                Some(MaintenanceStage::Lifted(passes)) if passes < PASSES_TO_RETURN => {
                    Some(MaintenanceStage::Lifted(passes + 1))
                }
                Some(MaintenanceStage::Lifted(_)) => {
                    // Whoever is rung for the outage of this OSD needs no second ring.
                    if problem.severity < Severity::Critical || problem.is_acknowledged() {
                        problem.renew(revision);
                    }
                    Some(MaintenanceStage::Failed)
                }
            };
        }
    }
}
