//! Says why OSDs are down, and which disks they have.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::phrases::{format_disk_size, format_osd_ranges, hosts_of, list, list_hosts};
use super::selector::Selector as _;
use crate::facts::{Disk, DiskRole, OsdId, Stop};
use crate::i18n::Catalog;
use crate::monitor::Category;
use crate::monitor::assessment::impact::DataRedundancy;
use crate::monitor::cluster::Cluster;
use crate::monitor::problems::osd_cause::{DownReason, OsdCause, common_crash_error};
use crate::notify::compare::diff::ProblemRef;
use crate::text::name::Name;
use crate::text::{format_clock_time, one_line, sanitize_name};
use crate::tr;
use crate::triage::disks::{SuspectDisk, is_retired, was_stopped_while_out};

/// The disks of at most this many OSDs are named. More would not be read.
const MAX_DISKS: usize = 3;

const MAX_ERRORS: usize = 3;

/// Returns the host that all of these OSDs are on.
fn only_host<'a>(osds: impl IntoIterator<Item = ProblemRef<'a>>) -> Option<&'a str> {
    let mut hosts = osds.into_iter().map(|(_, it)| it.detail.host());
    let first = hosts.next()??;
    hosts.all(|it| it == Some(first)).then_some(first)
}

/// Returns, for example, `osd.24 crashed at 02:14 UTC with an I/O error on its data disk.` for one
/// group of [`by_reason`](crate::triage::disks::by_reason).
pub(crate) fn describe_reason(
    catalog: &Catalog,
    cluster: &Cluster,
    group: &[ProblemRef<'_>],
    now: Timestamp,
    zone: &TimeZone,
) -> Option<String> {
    let answers = |it: &Name| cluster.situation().machine(it).answers();
    let do_machines_run = (group.iter()).all(|(_, it)| it.machine.as_ref().is_some_and(answers));
    let host = only_host(group.iter().copied());
    // Omit the host if all OSDs that are down are on it.
    let place = host
        .filter(|_| only_host(cluster.active(Category::Osds)).is_none())
        .map(|it| tr!(catalog, "osds-place", host = sanitize_name(it)))
        .unwrap_or_default();
    let ids = format_osd_ranges(catalog, group);
    let number = group.len();
    let first = group.iter().filter_map(|(_, it)| it.cause.crashed_at).min();
    let time = first
        .map(|at| format_clock_time(at, now, zone))
        .unwrap_or_default();
    let causes = || group.iter().map(|(_, it)| &it.cause);
    let common = common_crash_error(causes());
    Some(match group.first()?.1.cause.reason() {
        DownReason::Unknown => return None,
        DownReason::Unresponsive => tr!(catalog, "osds-unresponsive", ids, number, place),
        DownReason::Stopped(_) if group.iter().all(|(_, it)| is_retired(it)) => {
            tr!(catalog, "osds-destroyed", ids, number, place)
        }
        DownReason::Stopped(_) if group.iter().all(|(_, it)| was_stopped_while_out(it)) => {
            let is_empty = cluster
                .assessment()
                .impact()
                .is_some_and(|it| it.data == DataRedundancy::Complete)
                && !cluster.assessment().consequences.may_data_move;
            tr!(
                catalog,
                "osds-out",
                ids,
                number,
                place,
                empty = is_empty.selector()
            )
        }
        DownReason::Stopped(Stop::Silent) if do_machines_run && number > 1 && host.is_none() => {
            tr!(catalog, "osds-hang-on-hosts", ids)
        }
        DownReason::Stopped(Stop::Silent) if do_machines_run => {
            tr!(catalog, "osds-hang", ids, number, place)
        }
        DownReason::Stopped(stop) => {
            let is_of_host = stop == Stop::Silent && number > 1 && host.is_some();
            let stop = if is_of_host {
                "SilentHost"
            } else {
                stop.selector()
            };
            let host = host.map(sanitize_name).unwrap_or_default();
            tr!(catalog, "osds-stopped", ids, number, stop, place, host)
        }
        DownReason::Crashed
            if common.is_some() && causes().all(|it| it.crash_error.as_deref() == common) =>
        {
            let hosts = list_hosts(catalog, &hosts_of(catalog, group), 2);
            // Each cause has the latest crash of its OSD.
            let listed = (group.iter()).filter_map(|(it, problem)| {
                cluster.warnings.crashes.first_during(it.osd()?, problem)
            });
            let since = (listed.chain(first).min()).map(|at| format_clock_time(at, now, zone));
            tr!(
                catalog,
                "osds-crashed-alike",
                number,
                place = hosts,
                time = since.unwrap_or_default()
            )
        }
        DownReason::Crashed => match causes().next().and_then(|it| it.equal_crashes) {
            Some(times) if number == 1 => {
                tr!(catalog, "osd-crashed-repeatedly", ids, place, times, time)
            }
            _ => tr!(catalog, "osds-crashed", ids, place, number, time),
        },
        DownReason::DiskError(role) => {
            let disk = describe_role(catalog, role);
            tr!(catalog, "osds-disk-error", ids, place, number, time, disk)
        }
    })
}

/// Returns, for example, `crashed`.
pub(super) fn describe_reason_briefly(catalog: &Catalog, reason: DownReason) -> Option<String> {
    let reason = match reason {
        DownReason::Unknown => return None,
        DownReason::Stopped(stop) => stop.selector(),
        DownReason::Unresponsive => Stop::Silent.selector(),
        DownReason::Crashed => "Crashed",
        DownReason::DiskError(_) => "DiskError",
    };
    Some(tr!(catalog, "down-reason", reason))
}

/// Returns a line for each error with which these OSDs have crashed.
pub(crate) fn describe_crash_errors(catalog: &Catalog, osds: &[ProblemRef<'_>]) -> Vec<String> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for (_, osd) in osds {
        if let Some(error) = &osd.cause.crash_error {
            *counts.entry(error).or_default() += osd.cause.equal_crashes.unwrap_or(1);
        }
    }
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, times)| Reverse(*times));
    let more = counts.len().saturating_sub(MAX_ERRORS);
    let lines = counts.into_iter().take(MAX_ERRORS);
    let lines = lines.map(|(error, times)| tr!(catalog, "crash-line", times, error));
    lines
        .chain((more > 0).then(|| tr!(catalog, "more-crashes", number = more)))
        .collect()
}

fn role_and_disks(catalog: &Catalog, suspect: &SuspectDisk<'_>) -> (String, String) {
    let disks = suspect.disks.iter().map(|it| describe_disk(catalog, it));
    (describe_role(catalog, suspect.role), list(catalog, disks))
}

pub(super) fn describe_suspect(catalog: &Catalog, suspect: &SuspectDisk<'_>) -> String {
    let ids = format_osd_ranges(catalog, &suspect.osds);
    let (role, disk) = role_and_disks(catalog, suspect);
    if suspect.is_shared {
        tr!(catalog, "shared-disk-line", ids, role, disk)
    } else {
        tr!(catalog, "disk-line", osd = ids, role, disk)
    }
}

/// Returns, for example, `data disk: SEAGATE_ST8000NM0075_ZA1B2C3D (8 TB)`.
pub(crate) fn describe_suspect_briefly(catalog: &Catalog, suspect: &SuspectDisk<'_>) -> String {
    let (what, names) = role_and_disks(catalog, suspect);
    tr!(catalog, "title-names", what, names)
}

/// Returns a sentence for each of the first disks.
pub(crate) fn describe_suspects(catalog: &Catalog, suspects: &[SuspectDisk<'_>]) -> Vec<String> {
    let number = suspects.len().saturating_sub(MAX_DISKS);
    let more = (number > 0).then(|| tr!(catalog, "more-lines", number));
    let lines = suspects
        .iter()
        .take(MAX_DISKS)
        .map(|it| describe_suspect(catalog, it));
    lines.chain(more).collect()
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
    let crash = tr!(
        catalog,
        "osds-disk-error",
        ids,
        place = "",
        number = 1,
        time,
        disk
    );
    let disks = SuspectDisk::of(Vec::new(), cause).map(|suspect| {
        let (role, names) = role_and_disks(catalog, &suspect);
        tr!(catalog, "disk-line", osd = ids, role, disk = names)
    });
    [crash].into_iter().chain(disks).collect()
}

pub(crate) fn describe_role(catalog: &Catalog, role: DiskRole) -> String {
    tr!(catalog, "disk-role", role = role.selector())
}

/// Returns, for example, `SEAGATE_ST8000NM0075_ZA1B2C3D (8 TB, last seen as /dev/sdf)`. The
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
