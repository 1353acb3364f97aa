//! Finds the answer "Data": which data is in danger, and what becomes of missing copies.

use std::time::Duration;

use crate::crush::placement::Outlook;
use crate::facts::Flag;
use crate::monitor::assessment::impact::{DataRedundancy, Impact};
use crate::monitor::assessment::statement::{Data, Repair};
use crate::monitor::cluster::Cluster;
use crate::monitor::{Category, age};
use crate::timing::OUT_OVERDUE;

pub(super) fn statements(cluster: &Cluster) -> Vec<Data> {
    let impact = cluster.harm.impact.unwrap_or(Impact::UNKNOWN);
    let found = &cluster.harm.consequences;
    let counted = |number: u64, statement: fn(u64) -> Data| (number > 0).then(|| statement(number));
    let dangers = [
        counted(found.stranded_groups, Data::Stranded),
        counted(found.unfound_objects, Data::Unfound),
        counted(found.unrepaired_groups, Data::Unrepaired),
    ];
    let mut statements: Vec<Data> = dangers.into_iter().flatten().collect();
    let worst = found.pools.worst.clone();
    let worst = worst.filter(|_| impact.data != DataRedundancy::Complete);
    let has_no_copy = worst
        .as_ref()
        .is_some_and(|it| it.spare_for_data().is_none());
    if has_no_copy {
        statements.extend(worst.map(Data::Margin));
    } else if statements.is_empty() {
        // A pool that lacks only some copies must not distract from data that has none.
        statements.extend(worst.map(Data::Margin));
        statements.push(of_copies(cluster, impact));
    }
    statements
}

fn of_copies(cluster: &Cluster, impact: Impact) -> Data {
    let found = &cluster.harm.consequences;
    let repair = match impact.data {
        DataRedundancy::Complete | DataRedundancy::Awaited | DataRedundancy::Restoring
            if found.may_be_stranded =>
        {
            Repair::Undecided
        }
        DataRedundancy::Complete => return Data::Complete,
        DataRedundancy::Damaged => return Data::Damaged,
        DataRedundancy::Unknown => return Data::Unknown,
        DataRedundancy::Undecided => Repair::Undecided,
        DataRedundancy::Awaited => awaited_repair(cluster),
        DataRedundancy::Restoring => match (found.repair_seconds, &cluster.clues.lack_of_room) {
            (_, Some(lack)) => Repair::WillNotFit(lack.shortage.clone()),
            // The estimate leaves out the copies of OSDs that are still in.
            _ if impact.awaited_osds > 0 => Repair::PartlyRunning,
            (Some(seconds), _) if !found.may_lack_room => {
                Repair::DoneIn(Duration::from_secs(seconds))
            }
            _ => Repair::Running,
        },
        DataRedundancy::NoRoom => Repair::NoRoom,
        DataRedundancy::Missing => stuck_repair(cluster, impact),
    };
    let percent = impact.missing_percent;
    Data::Missing { percent, repair }
}

/// A known obstacle says more than groups that make no progress.
fn stuck_repair(cluster: &Cluster, impact: Impact) -> Repair {
    let placement = cluster.harm.consequences.placement.clone();
    let obstacle = placement.filter(|it| it.outlook.is_certainly_stuck());
    let flags: Vec<Flag> = cluster.work.maintenance.flags_blocking_recovery().collect();
    let is_in_the_way = |flag: &Flag| *flag != Flag::Noout || impact.awaited_osds > 0;
    let is_unexplained = obstacle.is_none() && !flags.iter().any(is_in_the_way);
    match (
        cluster
            .copies
            .repair_standstill()
            .filter(|_| is_unexplained),
        &cluster.clues.lack_of_room,
    ) {
        (Some(_), Some(lack)) => Repair::WillNotFit(lack.shortage.clone()),
        (Some(since), None) => Repair::StandsStill(since),
        (None, _) => Repair::Stuck { obstacle, flags },
    }
}

/// Promises a repair only if nothing known is in its way, and until its time has passed.
fn awaited_repair(cluster: &Cluster) -> Repair {
    let found = &cluster.harm.consequences;
    let awaited = cluster
        .active(Category::Osds)
        .filter(|(_, it)| it.detail.osd().is_some_and(|osd| !osd.out));
    let first = awaited.map(|(_, it)| it.last_onset()).min();
    let waited = first.zip(cluster.last_evaluated);
    let waited = waited.map_or(Duration::ZERO, |(since, now)| age(since, now));
    match (&found.placement, &found.shortage) {
        (Some(doubt), _) if doubt.outlook != Outlook::Restores => Repair::InDoubt(doubt.clone()),
        (_, Some(shortage)) => Repair::WillNotFit(shortage.clone()),
        _ if waited >= OUT_OVERDUE => Repair::Overdue(waited),
        _ if found.may_lack_room => Repair::MayLackRoom,
        (None, _) => Repair::PlaceUnknown,
        (Some(_), _) => Repair::Awaited,
    }
}
