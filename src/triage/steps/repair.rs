//! The steps that let Ceph restore missing copies.

use super::list::StepList;
use super::space::{MAX_BALANCED_PERCENT, correct_low_ratio};
use crate::crush::placement::Outlook;
use crate::facts::{Flag, OsdId};
use crate::monitor::assessment::impact::DataRedundancy;
use crate::monitor::assessment::statement::{Data, Repair};
use crate::monitor::cluster::Cluster;
use crate::monitor::problems::entity::Entity;
use crate::text::name::Name;
use crate::triage::action::{Action, Step};
use crate::triage::groups::osd_ids;
use crate::triage::shell::{self, Command};
use crate::triage::silences::SilencedFailure;

pub(super) fn add_steps(cluster: &Cluster, steps: &mut StepList) {
    let assessment = cluster.assessment();
    if stands_still(cluster) {
        steps.extend([
            Action::ListStuckGroups.quoting(Command::DegradedGroups),
            Action::CheckRecoverySettings
                .running([Command::RecoverySettings, Command::RecoverySettingsOfOsd]),
        ]);
    } else if assessment
        .figures
        .is_some_and(|it| it.data == DataRedundancy::Missing)
    {
        // Whoever has silenced a machine has set `noout` on purpose, and the mail has more to do.
        let is_noout_wanted = SilencedFailure::find(cluster).is_some() && !steps.is_empty();
        let flags = flags_in_the_way(cluster).filter(|it| *it != Flag::Noout || !is_noout_wanted);
        steps.extend(
            flags.map(|flag| Action::UnsetRecoveryFlag(flag).quoting(Command::unset(flag))),
        );
        let flagged = assessment
            .consequences
            .placement
            .as_ref()
            .and_then(|it| it.flagged.as_ref())
            .filter(|it| !is_flag_of_maintenance_mode(cluster, it));
        steps.extend(flagged.map(|name| {
            Action::UnsetNooutOf(name.clone()).quoting(Command::UnsetNooutOf(name.into()))
        }));
    }
    if let Some(Repair::WillNotFit(shortage)) = recovery(cluster) {
        // New OSDs would not mend a limit that somebody has mistyped.
        let correction = correct_low_ratio(&cluster.diagnosis)
            .filter(|_| f64::from(shortage.percent) < MAX_BALANCED_PERCENT);
        steps.push(
            correction.unwrap_or_else(|| Action::AddRoomForRecovery(shortage.clone()).into()),
        );
    }
    steps.extend(mark_out(cluster));
}

/// cephadm sets `noout` on the host or on each of its OSDs, and unsets it at the exit.
fn is_flag_of_maintenance_mode(cluster: &Cluster, flagged: &Name) -> bool {
    let osd = OsdId::from_name(&flagged.0).and_then(|id| cluster.problem(&Entity::Osd(id)));
    let host = osd.and_then(|it| it.detail.host()).unwrap_or(&flagged.0);
    cluster.work.maintenance_mode.covers(host)
}

/// Returns whether [`add_steps`] has a specific step, which replaces the general one of the health check.
pub(super) fn has_own_steps(cluster: &Cluster) -> bool {
    stands_still(cluster)
        || flags_in_the_way(cluster).next().is_some()
        || mark_out(cluster).is_some()
}

fn stands_still(cluster: &Cluster) -> bool {
    matches!(recovery(cluster), Some(Repair::StandsStill(_)))
}

fn recovery(cluster: &Cluster) -> Option<&Repair> {
    cluster.assessment().data().find_map(|data| match data {
        Data::Missing { repair, .. } => Some(repair),
        _ => None,
    })
}

/// Returns the flags without which Ceph would restore copies.
fn flags_in_the_way(cluster: &Cluster) -> impl Iterator<Item = Flag> {
    let has_no_place = matches!(
        cluster.assessment().consequences.outlook(),
        Some(Outlook::NoPlace | Outlook::SingleCopy)
    );
    cluster
        .work
        .maintenance
        .flags_blocking_recovery()
        .filter(move |it| *it != Flag::Noout || !has_no_place)
}

/// Ceph leaves OSDs in if a whole rack is down (`mon_osd_down_out_subtree_limit`), if too many
/// are out (`mon_osd_min_in_ratio`), or if `mon_osd_down_out_interval` is 0.
fn mark_out(cluster: &Cluster) -> Option<Step> {
    let assessment = cluster.assessment();
    let are_left_in = match recovery(cluster)? {
        Repair::Overdue(_) => true,
        Repair::Stuck { flags, .. } => flags.is_empty(),
        _ => false,
    };
    let has_place = matches!(
        assessment.consequences.outlook(),
        Some(Outlook::Restores | Outlook::NeverOut)
    );
    if !are_left_in
        || !has_place
        || assessment.consequences.may_lack_room
        || assessment.are_pools_blocked()
    {
        return None;
    }
    let mut osds = cluster.situation().startable_osds();
    osds.retain(|(_, problem)| {
        let machine = problem.machine.as_ref();
        problem.is_announced()
            && problem.detail.osd().is_some_and(|osd| !osd.out)
            && machine.is_none_or(|it| !cluster.work.maintenance_mode.covers(&it.0))
    });
    let ids = osd_ids(&osds);
    let lines = shell::mark_out(&ids);
    (!ids.is_empty()).then(|| Action::MarkOut(ids).running(lines))
}
