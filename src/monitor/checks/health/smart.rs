//! Finds the disks that predict their own failure.

use crate::facts::{Disk, Disks, OsdId};
use crate::monitor::effect::Effect;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::finding::Finding;
use crate::text::name::Name;

pub(super) fn failing_disks(disks: &Disks) -> impl Iterator<Item = (Entity, ProblemDetail)> {
    disks
        .failing
        .iter()
        .filter(|(_, is_failing)| **is_failing)
        .map(|(disk, _)| {
            let place = disks.known.get(disk).cloned().unwrap_or_default();
            let summary = place.to_string();
            let found = Disk {
                id: Some(disk.clone()),
                slot: place.slot,
                bytes: place.bytes,
                ..Disk::default()
            };
            let detail = ProblemDetail::Health(Finding {
                disk: Some(Box::new(found)),
                disk_osds: place
                    .daemons
                    .iter()
                    .filter_map(|it| OsdId::from_name(it))
                    .collect(),
                ..Finding::error(summary, Effect::Disk)
            });
            (Entity::Disk(disk.into()), detail)
        })
}

pub(super) fn has_no_smart_answer(disks: Option<&Disks>, disk: &Name) -> bool {
    disks.is_none_or(|disks| {
        // A manager that has just started lists no disk at all.
        let may_exist = disks.known.is_empty() || disks.known.contains_key(&disk.0);
        may_exist && !disks.failing.contains_key(&disk.0)
    })
}

/// Administrators write this name into `checks.health.ignore` if they want no alerts about disks
/// that may fail soon.
pub(crate) const SMART: &str = "SMART";
