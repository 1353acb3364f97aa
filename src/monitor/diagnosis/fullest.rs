//! Finds the fullest OSDs. Writes stop when one OSD is full, whatever the average is.

use std::collections::BTreeSet;

use crate::facts::{Evidence, OsdTree};
use crate::monitor::problems::usage::OsdUsage;
use crate::text::name::Name;

/// Ceph warns of an OSD from this usage on.
const MAX_PERMILLE_AFTER_MOVE: u16 = 850;

/// A smaller difference may be less than one placement group.
const MIN_GAP_PERMILLE: u16 = 100;

/// A mail has a step for at most this many full OSDs.
const MAX_FULL_OSDS: usize = 5;

/// Returns the fullest OSD of each device class, and the next few if they are nearly full too. The
/// fullest comes first.
pub(super) fn read(evidence: &Evidence, tree: &OsdTree) -> Option<Vec<OsdUsage>> {
    let usages = evidence
        .osd_space
        .as_ref()?
        .iter()
        .filter_map(|(id, space)| {
            Some(OsdUsage {
                osd: *id,
                host: tree.serving.get(id)?.as_ref().map(Name::from),
                class: evidence
                    .crush_map
                    .as_ref()
                    .and_then(|it| it.classes.get(id))
                    .map(Name::from),
                permille: (u128::from(space.used) * 1000)
                    .checked_div(space.total.into())?
                    .try_into()
                    .ok()?,
                lower_weight: None,
            })
        });
    let (mut osds, mut classes) = (usages.collect::<Vec<_>>(), BTreeSet::new());
    osds.sort_by_key(|it| std::cmp::Reverse(it.permille));
    let fullest = osds.iter().zip(0..).filter(|(osd, rank)| {
        classes.insert(&osd.class)
            || (*rank < MAX_FULL_OSDS && osd.permille >= MAX_PERMILLE_AFTER_MOVE)
    });
    let with_weight = fullest.map(|(osd, _)| OsdUsage {
        lower_weight: lower_weight(osd, &osds, evidence),
        ..osd.clone()
    });
    Some(with_weight.collect())
}

/// Returns the weight that takes an OSD halfway down to the fullest of its neighbours, if they have room
/// for that. An OSD whose weight is already lower gets none, because its data may still be moving.
fn lower_weight(osd: &OsdUsage, all: &[OsdUsage], evidence: &Evidence) -> Option<u8> {
    let is_untouched = evidence.osd_map.as_ref()?.osds.get(&osd.osd)?.reweight? == 100;
    let host = osd.host.as_ref()?;
    let beside = all
        .iter()
        .filter(|it| it.osd != osd.osd && it.host.as_ref() == Some(host) && it.class == osd.class);
    let highest = beside.clone().map(|it| it.permille).max()?;
    let target = osd.permille.midpoint(highest);
    let share = |of: &OsdUsage, permille: u16| {
        Some(evidence.osd_space.as_ref()?.get(&of.osd)?.total / 1000 * u64::from(permille))
    };
    let rooms =
        beside.filter_map(|it| share(it, MAX_PERMILLE_AFTER_MOVE.saturating_sub(it.permille)));
    let has_room = target < MAX_PERMILLE_AFTER_MOVE
        && osd.permille.saturating_sub(highest) >= MIN_GAP_PERMILLE
        && share(osd, osd.permille.saturating_sub(target))? <= rooms.fold(0, u64::saturating_add);
    let lower = (100 * u32::from(target)).checked_div(osd.permille.into())?;
    lower.try_into().ok().filter(|_| is_untouched && has_room)
}
