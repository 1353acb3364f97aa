//! Finds the fullest OSDs. Writes stop when one OSD is full, whatever the average is.

use std::collections::BTreeSet;

use crate::facts::{Evidence, OsdTree};
use crate::monitor::problems::entity::Name;
use crate::monitor::problems::usage::OsdUsage;

/// Ceph warns of an OSD from this usage on.
const MAX_PERMILLE_AFTER_MOVE: u16 = 850;

/// A smaller difference may be less than one placement group.
const MIN_GAP_PERMILLE: u16 = 100;

/// Returns the fullest OSD of each device class, the fullest first.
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
    let fullest = osds.iter().filter(|it| classes.insert(&it.class));
    let with_weight = fullest.map(|osd| OsdUsage {
        lower_weight: lower_weight(osd, &osds, evidence),
        ..osd.clone()
    });
    Some(with_weight.collect())
}

/// Returns the weight that takes an OSD halfway down to the fullest of its neighbours. Even a single
/// neighbour then ends no fuller than the OSD itself.
fn lower_weight(osd: &OsdUsage, all: &[OsdUsage], evidence: &Evidence) -> Option<u8> {
    let weight = evidence.osd_map.as_ref()?.osds.get(&osd.osd)?.reweight?;
    let place = (osd.host.as_ref()?, &osd.class);
    let is_beside = |it: &&OsdUsage| {
        it.osd != osd.osd && it.host.as_ref().map(|host| (host, &it.class)) == Some(place)
    };
    let beside = all.iter().filter(is_beside).map(|it| it.permille).max()?;
    let target = osd.permille.midpoint(beside);
    let lower = (u32::from(weight) * u32::from(target)).checked_div(osd.permille.into())?;
    let has_room =
        target < MAX_PERMILLE_AFTER_MOVE && osd.permille.saturating_sub(beside) >= MIN_GAP_PERMILLE;
    lower.try_into().ok().filter(|it| has_room && *it > 0)
}
