//! Why an OSD is down, and which disk it is.
//!
//! Ceph 14 and 16 keep only 50 lines of their log, so the evidence may be gone within a minute.
//! What is once known therefore stays until the OSD is up again.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::facts::{Disk, DiskRole, OsdId, Stop};
use crate::stored::is_default;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OsdCause {
    pub stop: Option<Stop>,
    /// Only a report proves a crash. A missing one proves nothing.
    pub crashed_at: Option<Timestamp>,
    /// What failed in the crash, unless that was a disk.
    pub crash_error: Option<String>,
    /// How many reports of this OSD have `crash_error`, if there are several.
    pub equal_crashes: Option<usize>,
    /// The disk whose I/O error caused the crash.
    pub disk_error: Option<DiskRole>,
    /// The OSD's disks at its last start; `None` until Ceph has answered.
    pub disks: Option<Vec<Disk>>,
    /// A disk that several OSDs use. All of them are down, while others on the host are up.
    pub shared_disk: Option<Disk>,
    /// All OSDs on `shared_disk`.
    pub shared_by: Vec<OsdId>,
    /// The epoch of the OSD's last start. It shows a start that no pass has seen.
    pub up_from: Option<u64>,
    /// Set while the OSD sends no reports, although Ceph shows it as up.
    pub is_unresponsive: bool,
    /// Set if the OSD was already out in the first pass that saw it down, and still is.
    pub was_out_before: bool,
}

/// The most precise thing that is known about an OSD that is down, from the least to the most
/// telling.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum DownReason {
    Unknown,
    Stopped(Stop),
    Unresponsive,
    Crashed,
    DiskError(DiskRole),
}

impl OsdCause {
    pub(crate) fn reason(&self) -> DownReason {
        match (self.disk_error, self.crashed_at, self.stop) {
            (Some(role), ..) => DownReason::DiskError(role),
            (None, Some(_), _) => DownReason::Crashed,
            _ if self.is_unresponsive => DownReason::Unresponsive,
            (None, None, Some(stop)) => DownReason::Stopped(stop),
            (None, None, None) => DownReason::Unknown,
        }
    }

    /// Returns how the OSD went down. After a crash its process has ended, whatever Ceph has logged.
    pub(crate) fn effective_stop(&self) -> Option<Stop> {
        match self.reason() {
            DownReason::Unknown => None,
            DownReason::Stopped(stop) => Some(stop),
            DownReason::Unresponsive => Some(Stop::Silent),
            DownReason::Crashed | DownReason::DiskError(_) => Some(Stop::Ended),
        }
    }

    pub(crate) fn blames_disk(&self) -> bool {
        self.disk_error.is_some() || self.shared_disk.is_some()
    }

    /// Returns whether a crash report could still add something.
    pub(crate) fn awaits_report(&self) -> bool {
        self.stop != Some(Stop::Orderly) && self.crashed_at.is_none()
    }

    /// Returns whether the serial numbers show that the disk which had an error is among the `current` ones.
    pub(crate) fn is_faulty_disk_kept(&self, current: &[Disk]) -> bool {
        let suspects = self.suspect_disks();
        let is_kept =
            |old: &&Disk| old.id.is_some() && current.iter().any(|disk| disk.id == old.id);
        self.disk_error.is_some() && !suspects.is_empty() && suspects.iter().all(is_kept)
    }

    /// Returns whether the serial numbers show that no suspect disk is among the `current` ones.
    pub(crate) fn is_disk_gone(&self, current: &[Disk]) -> bool {
        let suspects = self.suspect_disks();
        let is_gone = |old: &&Disk| {
            old.id.is_some() && current.iter().all(|it| it.id.is_some() && it.id != old.id)
        };
        !current.is_empty() && !suspects.is_empty() && suspects.iter().all(is_gone)
    }

    /// Returns the disk to look at: the one with the error, or else the one with the data. Returns
    /// all if Ceph does not say which that is.
    pub(crate) fn suspect_disks(&self) -> Vec<&Disk> {
        let disks = || self.disks.iter().flatten();
        let role = self.disk_error.unwrap_or(DiskRole::Data);
        let found: Vec<&Disk> = disks().filter(|disk| disk.role == role).collect();
        if found.is_empty() {
            disks().collect()
        } else {
            found
        }
    }
}

/// Returns the error with which most of these OSDs have crashed, if several have. Their disks and
/// machines are then hardly to blame.
pub(crate) fn common_crash_error<'a>(
    causes: impl IntoIterator<Item = &'a OsdCause>,
) -> Option<&'a str> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for error in causes
        .into_iter()
        .filter_map(|it| it.crash_error.as_deref())
    {
        *counts.entry(error).or_default() += 1;
    }
    let (error, times) = counts.into_iter().max_by_key(|(_, times)| *times)?;
    (times > 1).then_some(error)
}
