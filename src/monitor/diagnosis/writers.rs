//! What helps to stop the writer of a pool that grows fast.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::crush::placement::osds_of_rule;
use crate::facts::{Application, Evidence, OsdId, Pool};
use crate::monitor::problems::usage::used_percent;
use crate::text::name::Name;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GrowingPool {
    pub application: Option<Application>,
    pub is_erasure_coded: bool,
    pub fullest_osd: Option<OsdId>,
    /// The device class of that OSD.
    pub class: Option<Name>,
}

/// Returns `None` if Ceph has not given its map.
pub(super) fn read(
    names: &BTreeSet<Name>,
    evidence: &Evidence,
) -> Option<BTreeMap<Name, GrowingPool>> {
    let pools = evidence.osd_map.as_ref()?.pools.values();
    let found = pools.filter_map(|pool| {
        let name = names.get(&Name::from(&pool.name))?;
        let osd = fullest_osd(pool, evidence);
        let class = osd.and_then(|id| evidence.crush_map.as_ref()?.classes.get(&id));
        let growing = GrowingPool {
            application: pool.application,
            is_erasure_coded: pool.is_erasure_coded,
            fullest_osd: osd,
            class: class.map(Name::from),
        };
        Some((name.clone(), growing))
    });
    Some(found.collect())
}

fn fullest_osd(pool: &Pool, evidence: &Evidence) -> Option<OsdId> {
    let (map, crush) = evidence.osd_map.as_ref().zip(evidence.crush_map.as_ref())?;
    let space = evidence.osd_space.as_ref()?;
    let osds = osds_of_rule(map, crush, pool.crush_rule)?.into_iter();
    osds.filter(|id| map.osds.get(id).is_some_and(|it| it.is_up && it.is_in))
        .filter_map(|id| {
            space
                .get(&id)
                .map(|it| (id, used_percent(it.used, it.total)))
        })
        .max_by(|(_, one), (_, other)| one.total_cmp(other))
        .map(|(id, _)| id)
}
