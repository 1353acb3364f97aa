//! Groups the OSDs that are down by their reason, and finds the disks that may be to blame.

use std::collections::{BTreeMap, HashMap};

use crate::facts::{Disk, DiskRole, DownOsd, Stop};
use crate::monitor::cluster::Cluster;
use crate::monitor::problems::osd_cause::{DownReason, OsdCause, common_crash_error};
use crate::monitor::problems::problem::Problem;
use crate::monitor::situation::Machine;
use crate::notify::compare::diff::ProblemRef;
use crate::text::name::Name;

/// If more OSDs than this are down, a disk is a suspect only if it has had an error.
const MAX_WITHOUT_ERROR: usize = 3;

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct SuspectDisk<'a> {
    pub osds: Vec<ProblemRef<'a>>,
    pub is_shared: bool,
    pub role: DiskRole,
    /// Has several entries if Ceph does not say which disk of the OSD has this role.
    pub disks: Vec<Disk>,
}

impl<'a> SuspectDisk<'a> {
    pub(crate) fn of(osds: Vec<ProblemRef<'a>>, cause: &OsdCause) -> Option<Self> {
        let disks: Vec<Disk> = cause.suspect_disks().into_iter().cloned().collect();
        let role =
            Some(disks.first()?.role).filter(|role| disks.iter().all(|disk| disk.role == *role));
        Some(SuspectDisk {
            osds,
            is_shared: false,
            role: role.unwrap_or_default(),
            disks,
        })
    }

    /// Returns each shared disk, each disk with an error, and the disks of a few other OSDs.
    pub(crate) fn among(cluster: &Cluster, problems: &[ProblemRef<'a>]) -> Vec<Self> {
        let osds = osds_that_failed_alone(cluster, problems);
        let shared = shared_disks(&osds)
            .into_iter()
            .map(|(disk, users)| SuspectDisk {
                osds: users,
                is_shared: true,
                role: disk.role,
                disks: vec![disk],
            });
        let common = common_crash_error(osds.iter().map(|(_, it)| &it.cause));
        let is_suspect = |(_, osd): &ProblemRef<'_>| match osd.cause.reason() {
            DownReason::DiskError(_) => true,
            DownReason::Stopped(Stop::Orderly) => false,
            _ => {
                osds.len() <= MAX_WITHOUT_ERROR
                    && osd.cause.equal_crashes.is_none()
                    && (common.is_none() || osd.cause.crash_error.as_deref() != common)
            }
        };
        let groups = by_own_disk(osds.iter().copied().filter(is_suspect)).into_iter();
        let own = groups.filter_map(|group| {
            let (_, first) = *group.first()?;
            SuspectDisk::of(group, &first.cause)
        });
        shared.chain(own).collect()
    }
}

pub(crate) fn is_on_dead_node(cluster: &Cluster, osd: &Problem) -> bool {
    cluster
        .situation()
        .machine_of(osd)
        .is_some_and(Machine::is_node_down)
}

/// Returns the OSDs among these problems whose reason is worth telling. It is no news that the OSDs
/// of a dead node have stopped answering, or that maintenance mode has stopped those of its host.
pub(crate) fn osds_with_own_reason<'a>(
    cluster: &Cluster,
    problems: &[ProblemRef<'a>],
) -> Vec<ProblemRef<'a>> {
    let mut osds = problems.to_vec();
    osds.retain(|(entity, osd)| {
        let is_planned = matches!(osd.cause.reason(), DownReason::Stopped(_))
            && !osd.needs_new_disk()
            && (osd.machine.as_ref()).is_some_and(|it| cluster.work.maintenance_mode.covers(&it.0));
        entity.osd().is_some()
            && !is_planned
            && !(osd.cause.reason() == DownReason::Stopped(Stop::Silent)
                && is_on_dead_node(cluster, osd))
    });
    osds
}

/// Leaves out the OSDs whose whole machine may have failed, unless they have had a disk error.
fn osds_that_failed_alone<'a>(
    cluster: &Cluster,
    problems: &[ProblemRef<'a>],
) -> Vec<ProblemRef<'a>> {
    let without_osds_up = cluster.situation().machines_without_osds_up();
    let mut osds = osds_with_own_reason(cluster, problems);
    let mut counts: HashMap<Option<&Name>, usize> = HashMap::new();
    for (_, osd) in &osds {
        *counts.entry(osd.machine.as_ref()).or_default() += 1;
    }
    osds.retain(|(_, osd)| {
        let machine = osd.machine.as_ref();
        let are_others_up = machine.is_none_or(|it| !without_osds_up.contains(it));
        // A machine with one OSD has none up whenever that OSD ends.
        let has_ended_alone =
            osd.cause.stop == Some(Stop::Ended) && counts.get(&machine) == Some(&1);
        osd.cause.disk_error.is_some()
            || (!is_on_dead_node(cluster, osd) && (are_others_up || has_ended_alone))
    });
    osds
}

/// Returns whether an OSD was shut down cleanly, and is not expected back, as after
/// `ceph orch osd rm --replace`.
pub(crate) fn is_retired(osd: &Problem) -> bool {
    osd.cause.reason() == DownReason::Stopped(Stop::Orderly)
        && osd.detail.osd().is_some_and(DownOsd::is_destroyed)
}

/// Returns whether an OSD was marked out, and then shut down cleanly, but is not destroyed.
pub(crate) fn was_stopped_while_out(osd: &Problem) -> bool {
    osd.cause.reason() == DownReason::Stopped(Stop::Orderly)
        && osd.cause.was_out_before
        && !is_retired(osd)
}

/// Groups OSDs by why they are down, the most telling reason first. Leaves out those without one.
pub(crate) fn by_reason<'a>(osds: &[ProblemRef<'a>]) -> Vec<Vec<ProblemRef<'a>>> {
    let common = common_crash_error(osds.iter().map(|(_, it)| &it.cause));
    let mut groups: BTreeMap<_, Vec<ProblemRef<'a>>> = BTreeMap::new();
    for osd in osds
        .iter()
        .filter(|(_, it)| it.cause.reason() != DownReason::Unknown)
    {
        let cause = &osd.1.cause;
        let is_common = common.is_some() && cause.crash_error.as_deref() == common;
        groups
            .entry((
                cause.reason(),
                is_common,
                !is_retired(osd.1),
                !was_stopped_while_out(osd.1),
            ))
            .or_default()
            .push(*osd);
    }
    groups.into_values().rev().collect()
}

/// Returns the disks that several of these OSDs share and that may have taken them down.
pub(super) fn shared_disks<'a>(osds: &[ProblemRef<'a>]) -> Vec<(Disk, Vec<ProblemRef<'a>>)> {
    let mut groups: BTreeMap<&Disk, Vec<ProblemRef<'a>>> = BTreeMap::new();
    for osd in osds {
        if let Some(disk) = &osd.1.cause.shared_disk {
            groups.entry(disk).or_default().push(*osd);
        }
    }
    let with_roles = groups.into_iter().map(|(disk, group)| {
        let mut known = group
            .iter()
            .flat_map(|(_, it)| it.cause.disks.iter().flatten());
        // Only the metadata of an OSD says what it uses the disk for. Its size is that of one
        // volume.
        let role = known
            .find(|it| it.id == disk.id)
            .map_or(disk.role, |it| it.role);
        (
            Disk {
                role,
                ..disk.clone()
            },
            group,
        )
    });
    with_roles.collect()
}

/// Groups OSDs without a `shared_disk` by the disks to look at. Several may have failed on one.
pub(super) fn by_own_disk<'a>(
    osds: impl IntoIterator<Item = ProblemRef<'a>>,
) -> Vec<Vec<ProblemRef<'a>>> {
    let mut groups: Vec<Vec<ProblemRef<'a>>> = Vec::new();
    let mut places: BTreeMap<&str, usize> = BTreeMap::new();
    for osd in osds {
        let cause = &osd.1.cause;
        if cause.shared_disk.is_some() {
            continue;
        }
        // Without an error, an id proves nothing: it may be that of a RAID controller.
        let id = match cause.suspect_disks()[..] {
            [disk] if cause.disk_error.is_some() => disk.id.as_deref(),
            _ => None,
        };
        let place = id.map_or(groups.len(), |id| *places.entry(id).or_insert(groups.len()));
        match groups.get_mut(place) {
            Some(group) => group.push(osd),
            None => groups.push(vec![osd]),
        }
    }
    groups
}
