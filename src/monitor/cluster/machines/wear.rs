//! Remembers the SSDs that are near the end of their rated life. Each is asked only once a day.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::facts::Disks;
use crate::text::name::Name;

const WORN_PERCENT: u32 = 90;

/// By Ceph's `devid`.
pub(crate) type WornDisks = BTreeMap<Name, WornDisk>;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WornDisk {
    pub percent: u32,
    pub place: String,
}

pub(crate) fn observe(worn: &mut WornDisks, disks: &Disks) {
    worn.retain(|id, _| disks.known.contains_key(&id.0) && !disks.wear.contains_key(&id.0));
    for (id, percent) in disks.wear.iter().filter(|(_, it)| **it >= WORN_PERCENT) {
        let place = disks.known.get(id).map(ToString::to_string);
        let (percent, place) = (*percent, place.unwrap_or_default());
        worn.insert(id.into(), WornDisk { percent, place });
    }
}
