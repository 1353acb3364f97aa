//! Finds the fullest OSDs. Writes stop when one OSD is full, whatever the average is.

use std::collections::BTreeSet;

use crate::facts::{Evidence, OsdTree};
use crate::monitor::problems::entity::Name;
use crate::monitor::problems::usage::OsdUsage;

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
            })
        });
    let (mut osds, mut classes) = (usages.collect::<Vec<_>>(), BTreeSet::new());
    osds.sort_by_key(|it| std::cmp::Reverse(it.permille));
    osds.retain(|it| classes.insert(it.class.clone()));
    Some(osds)
}
