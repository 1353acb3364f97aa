//! The suspect is the OSD or the host that all symptoms have in common.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Diagnosis, pg_states};
use crate::facts::{Health, OsdId, OsdTree};
use crate::monitor::codes::details::Names;
use crate::monitor::codes::{self, CodeStep, subjects};
use crate::text::name::Name;

/// From the least to the most telling.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    strum::IntoStaticStr,
    strum::VariantNames,
)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Sign {
    SlowRequests,
    Flapping,
    StuckGroup,
    SlowHeartbeat,
    SlowWrites,
}

/// At least one of these OSDs is at fault.
pub(crate) type Symptom = (Sign, BTreeSet<OsdId>);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CommonSuspect {
    pub host: Name,
    /// `None` if the symptoms have only the host in common.
    pub osd: Option<OsdId>,
    pub sign: Sign,
}

impl CommonSuspect {
    pub(crate) fn is_network_of_host(&self) -> bool {
        self.osd.is_none() && self.sign == Sign::SlowHeartbeat
    }
}

fn osds_in(text: &str) -> BTreeSet<OsdId> {
    subjects::names(text)
        .iter()
        .filter_map(|it| OsdId::from_name(it))
        .collect()
}

/// Returns the symptoms that Ceph names.
pub(crate) fn read(health: &Health, diagnosis: &Diagnosis) -> Vec<Symptom> {
    let slowest = diagnosis.slowest.iter().flatten();
    let mut symptoms: Vec<Symptom> = slowest
        .map(|it| (Sign::SlowWrites, [it.osd].into()))
        .collect();
    for (code, check) in &health.checks {
        let lines = diagnosis.details.get(code).into_iter().flatten();
        if codes::prescribes(code, CodeStep::SlowNetwork) {
            symptoms.extend(lines.map(|it| (Sign::SlowHeartbeat, osds_in(it))));
        } else if code == codes::PG_AVAILABILITY {
            // Other states show that OSDs are missing, and not that one of the listed hangs.
            let stuck =
                lines.filter(|line| pg_states::IN_TRANSITION.iter().any(|it| line.contains(it)));
            symptoms.extend(stuck.map(|it| {
                (
                    Sign::StuckGroup,
                    BTreeSet::from_iter(Names::read(std::slice::from_ref(it)).acting),
                )
            }));
        } else if code == codes::SLOW_OPS && !check.summary.contains("...") {
            symptoms.push((Sign::SlowRequests, osds_in(&check.summary)));
        }
    }
    symptoms.retain(|(_, osds)| !osds.is_empty());
    symptoms
}

pub(crate) fn common_suspect(symptoms: &[Symptom], tree: &OsdTree) -> Option<CommonSuspect> {
    let shared_by = |counted: Vec<&Symptom>| {
        let osd = only_common(&counted, Some);
        let host = only_common(&counted, |id| tree.host_of(id));
        // A bad link affects all OSDs of its host, so for a single OSD any other sign says more.
        let signs = counted.iter().map(|(it, _)| *it);
        Some(CommonSuspect {
            host: osd.map_or(host, |id| tree.host_of(id))?.into(),
            osd,
            sign: signs.max_by_key(|it| (osd.is_none() || *it != Sign::SlowHeartbeat, *it))?,
        })
    };
    // An OSD with slow requests may only be waiting for another. So these acquit nobody, and a
    // suspect that rests on them is no more than a guess.
    let certain = symptoms.iter().filter(|(it, _)| *it != Sign::SlowRequests);
    shared_by(certain.collect()).or_else(|| {
        Some(CommonSuspect {
            sign: Sign::SlowRequests,
            ..shared_by(symptoms.iter().collect())?
        })
    })
}

/// Returns the one place, such as a host, that has an OSD of each symptom.
fn only_common<T: Ord + Copy>(
    symptoms: &[&Symptom],
    place_of: impl Fn(OsdId) -> Option<T>,
) -> Option<T> {
    let places = symptoms.iter().map(|(_, osds)| {
        osds.iter()
            .filter_map(|id| place_of(*id))
            .collect::<BTreeSet<T>>()
    });
    let common = places.reduce(|all, next| &all & &next)?;
    common.first().copied().filter(|_| common.len() == 1)
}

#[cfg(test)]
mod tests {
    use super::Sign::*;
    use super::*;

    /// Each host has ten OSDs.
    fn suspect(symptoms: &[(Sign, &[i64])]) -> Option<(String, Option<i64>)> {
        let tree = OsdTree {
            serving: (0..50)
                .map(|id| (OsdId(id), Some(format!("node{}", id / 10))))
                .collect(),
            ..OsdTree::default()
        };
        let symptoms: Vec<Symptom> = symptoms
            .iter()
            .map(|(sign, ids)| (*sign, ids.iter().copied().map(OsdId).collect()))
            .collect();
        common_suspect(&symptoms, &tree).map(|it| (it.host.0, it.osd.map(|id| id.0)))
    }

    #[test]
    fn suspect_is_what_all_symptoms_share() {
        let on_node1 = |osd| Some(("node1".to_owned(), osd));
        assert_eq!(
            suspect(&[(StuckGroup, &[10, 20, 30]), (StuckGroup, &[21, 10, 40])]),
            on_node1(Some(10))
        );
        assert_eq!(
            suspect(&[
                (SlowHeartbeat, &[10, 20]),
                (SlowHeartbeat, &[30, 11]),
                (Flapping, &[12])
            ]),
            on_node1(None)
        );
        assert_eq!(
            suspect(&[(StuckGroup, &[10, 20, 30]), (SlowRequests, &[10])]),
            on_node1(Some(10))
        );
        assert_eq!(
            suspect(&[(SlowWrites, &[10]), (SlowRequests, &[20, 30])]),
            on_node1(Some(10))
        );
    }

    #[test]
    fn nobody_is_blamed_without_one_common_suspect() {
        assert_eq!(
            suspect(&[(SlowHeartbeat, &[10, 20]), (SlowHeartbeat, &[30, 40])]),
            None
        );
        assert_eq!(
            suspect(&[(SlowHeartbeat, &[10, 20]), (SlowHeartbeat, &[21, 11])]),
            None
        );
        assert_eq!(suspect(&[]), None);
    }
}
