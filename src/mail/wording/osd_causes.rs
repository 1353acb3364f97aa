//! Says why OSDs are down, and which disks they have.

use std::collections::BTreeMap;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::phrases::{format_disk_size, format_osd_ranges, list};
use super::selector::Selector as _;
use crate::facts::{Disk, DiskRole, OsdId, Stop};
use crate::i18n::Catalog;
use crate::monitor::problems::osd_cause::{OsdCause, Reason};
use crate::notify::diff::ProblemRef;
use crate::text::{format_clock_time, one_line, sanitize_name};
use crate::tr;

/// The disks of at most this many OSDs are named. More would not be read.
const MAX_DISKS: usize = 3;

/// Groups OSDs by why they are down, the most telling reason first.
fn by_reason<'a>(osds: &[ProblemRef<'a>]) -> Vec<(Reason, Vec<ProblemRef<'a>>)> {
    let mut groups: BTreeMap<Reason, Vec<ProblemRef<'a>>> = BTreeMap::new();
    for osd in osds {
        groups.entry(osd.1.cause.reason()).or_default().push(*osd);
    }
    groups.into_iter().rev().collect()
}

/// Returns, for example, `osd.24 crashed at 02:14 UTC with an I/O error on its data disk.` for each
/// reason that is known.
pub(super) fn describe_reasons(
    catalog: &Catalog,
    osds: &[ProblemRef<'_>],
    now: Timestamp,
    zone: &TimeZone,
) -> Vec<String> {
    let groups = by_reason(osds).into_iter();
    let lines = groups.filter_map(|(reason, group)| {
        let ids = format_osd_ranges(catalog, &group);
        let number = group.len();
        let first = group.iter().filter_map(|(_, it)| it.cause.crashed_at).min();
        let time = first
            .map(|at| format_clock_time(at, now, zone))
            .unwrap_or_default();
        Some(match reason {
            Reason::Unknown => return None,
            Reason::Stopped(stop) => {
                tr!(catalog, "osds-stopped", ids, number, stop = stop.selector())
            }
            Reason::Crashed => tr!(catalog, "osds-crashed", ids, number, time),
            Reason::DiskError(role) => {
                let disk = describe_role(catalog, role);
                tr!(catalog, "osds-disk-error", ids, number, time, disk)
            }
        })
    });
    lines.collect()
}

/// Returns the disks that several of these OSDs share and that may have taken them down.
pub(crate) fn shared_disks<'a>(osds: &[ProblemRef<'a>]) -> Vec<(Disk, Vec<ProblemRef<'a>>)> {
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
pub(crate) fn suspect_disks<'a>(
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

/// Returns a line for each shared disk, and for the disks of a few other OSDs.
pub(super) fn describe_disks(catalog: &Catalog, osds: &[ProblemRef<'_>]) -> Vec<String> {
    let shared = shared_disks(osds).into_iter().map(|(disk, group)| {
        let ids = format_osd_ranges(catalog, &group);
        let role = describe_role(catalog, disk.role);
        let disk = describe_disk(catalog, &disk);
        tr!(catalog, "shared-disk-line", ids, role, disk)
    });
    let is_worth_a_line = |(_, osd): &ProblemRef<'_>| match osd.cause.reason() {
        Reason::DiskError(_) => true,
        Reason::Stopped(Stop::Orderly) => false,
        _ => osds.len() <= MAX_DISKS,
    };
    let groups = suspect_disks(osds.iter().copied().filter(is_worth_a_line));
    let others = groups.iter().filter_map(|group| {
        describe_suspects(
            catalog,
            format_osd_ranges(catalog, group),
            &group.first()?.1.cause,
        )
    });
    shared.chain(others).take(MAX_DISKS).collect()
}

fn describe_suspects(catalog: &Catalog, osd: String, cause: &OsdCause) -> Option<String> {
    let disks = cause.suspect_disks();
    let is_alike = disks.windows(2).all(|pair| pair[0].role == pair[1].role);
    let role = Some(disks.first()?.role).filter(|_| is_alike);
    let role = describe_role(catalog, role.unwrap_or_default());
    let disk = list(catalog, disks.iter().map(|it| describe_disk(catalog, it)));
    Some(tr!(catalog, "disk-line", osd, role, disk))
}

/// Returns lines about the disk error of an OSD that runs again.
pub(super) fn describe_past_disk_error(
    catalog: &Catalog,
    (osd, cause): &(OsdId, OsdCause),
    now: Timestamp,
    zone: &TimeZone,
) -> Vec<String> {
    let ids = &*osd.to_string();
    let time = format_clock_time(cause.crashed_at.unwrap_or(now), now, zone);
    let disk = describe_role(catalog, cause.disk_error.unwrap_or_default());
    let crash = tr!(catalog, "osds-disk-error", ids, number = 1, time, disk);
    let disks = describe_suspects(catalog, ids.to_owned(), cause);
    [crash].into_iter().chain(disks).collect()
}

pub(crate) fn describe_role(catalog: &Catalog, role: DiskRole) -> String {
    tr!(catalog, "disk-role", role = role.selector())
}

/// Returns, for example, `SEAGATE_ST8000NM0075_ZA1B2C3D (8 TB, /dev/sdf at its last start)`. The
/// serial number leads, because the kernel's name may have changed.
pub(super) fn describe_disk(catalog: &Catalog, disk: &Disk) -> String {
    let device = disk.device.as_ref().map(|name| {
        let device = format!("/dev/{}", sanitize_name(name));
        tr!(catalog, "disk-device", device)
    });
    let size = disk.bytes.map(|bytes| format_disk_size(catalog, bytes));
    let slot = disk
        .slot
        .as_ref()
        .map(|it| tr!(catalog, "disk-slot", slot = one_line(it)));
    let (name, notes) = match &disk.id {
        Some(id) => (Some(one_line(id)), [size, device, slot]),
        None => (device, [size, None, slot]),
    };
    let notes = list(catalog, notes.into_iter().flatten());
    let notes = (!notes.is_empty()).then(|| tr!(catalog, "notes", notes));
    name.into_iter().chain(notes).collect()
}
