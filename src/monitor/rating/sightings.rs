//! Counts how large each harm is in this pass.

use crate::facts::Health;
use crate::monitor::assessment::consequences::Consequences;
use crate::monitor::cluster::harm::counts::Sighting;
use crate::monitor::codes::{self, leading_number, subjects};
use crate::monitor::diagnosis::pg_states::{self, NO_USABLE_COPY, STUCK, UNREPORTED};
use crate::monitor::harm::Measure;

/// Leaves out what Ceph cannot tell.
pub(super) fn count(health: &Health, found: &Consequences) -> Vec<Sighting> {
    let passing = |measure, seen, certain| Sighting {
        measure,
        seen,
        certain,
    };
    let certain = |measure, seen| passing(measure, seen, seen);
    let summary = |code| health.checks.get(code).map(|it| it.summary.as_str());
    let number = |code| summary(code).map_or(Some(0), leading_number);

    let mut sightings = Vec::new();
    let failed =
        number(codes::MDS_ALL_DOWN).map(|it| it.saturating_sub(health.file_systems_set_down));
    sightings.extend(failed.map(|it| certain(Measure::FailedFileSystems, it)));
    sightings.extend(number(codes::OSD_FULL).map(|it| certain(Measure::FullOsds, it)));
    if health.is_stale {
        return sightings;
    }
    // The states do not show the groups that wait for a dead OSD which Ceph calls up.
    let waiting = if health.has_no_osd_up {
        pg_states::count(health, &[])
    } else if health.has_unresponsive_osds {
        found.pools.blocked_groups
    } else {
        0
    };
    let stuck = pg_states::count(health, &[&STUCK])
        .max(found.stranded_groups)
        .max(waiting);
    let idle = pg_states::idle(health).saturating_sub(pg_states::count(health, &[&UNREPORTED]));
    // Unlike `stranded_groups`, the states do not drop to 0 for a moment when an OSD returns.
    let lost = pg_states::count(health, &[&NO_USABLE_COPY]).max(found.stranded_groups);
    sightings.extend([
        passing(Measure::InactiveGroups, idle.max(stuck), stuck),
        passing(Measure::GroupsWithoutCopy, lost, found.stranded_groups),
        certain(Measure::UnfoundObjects, found.unfound_objects),
    ]);
    let hanging = summary(codes::SLOW_OPS).filter(|_| found.do_requests_hang);
    sightings.extend(hanging.map(|it| passing(Measure::HangingDaemons, hanging_daemons(it), 0)));
    sightings
}

/// Ceph cuts a list of more than ten daemons with dots. They may be many more, so they count double.
fn hanging_daemons(summary: &str) -> u64 {
    let named = subjects::names(summary).len() as u64;
    if summary.contains("...") {
        2 * named
    } else {
        named
    }
}
