//! Groups the gateways of one kind by the zone that they serve, and names the zones.

use std::collections::{BTreeMap, BTreeSet};

use crate::facts::{Gateway, GatewayZone};
use crate::text::name::Name;

/// Gateways that stand in for each other.
#[derive(Debug, Default)]
pub(crate) struct Zone<'a> {
    /// `None` for the gateways whose zone is not known.
    pub id: Option<&'a str>,
    /// `None` if the zone is not known, or if the cluster has no other.
    pub name: Option<Name>,
    pub expected: usize,
    pub running: Vec<&'a Gateway>,
    /// Empty if enough run. It may have more than are lacking, because a gateway that was moved has
    /// another name.
    pub missing: Vec<&'a Gateway>,
}

impl Zone<'_> {
    pub(crate) fn lacking(&self) -> usize {
        self.expected.saturating_sub(self.running.len())
    }
}

pub(super) fn group<'a>(
    expected: &'a BTreeSet<Gateway>,
    running: &'a BTreeSet<Gateway>,
) -> Vec<Zone<'a>> {
    let mut zones: BTreeMap<Option<&str>, Zone<'a>> = BTreeMap::new();
    for gateway in expected {
        let zone = zones.entry(gateway.zone_id()).or_default();
        zone.expected += 1;
        zone.missing
            .extend((!running.contains(gateway)).then_some(gateway));
    }
    for gateway in running {
        zones
            .entry(gateway.zone_id())
            .or_default()
            .running
            .push(gateway);
    }
    // Those that run come last, so that their name for a renamed zone wins.
    let known: BTreeMap<&str, &GatewayZone> = (expected.iter().chain(running))
        .filter_map(|it| it.zone_id().zip(it.zone.as_ref()))
        .collect();
    // A missing gateway without a zone shows no further zone: it may have gone before it reported one.
    let has_stranger = running.iter().any(|it| it.zone.is_none());
    let are_several = known.len() + usize::from(has_stranger) > 1;
    let complete = |(id, mut zone): (Option<&'a str>, Zone<'a>)| {
        if zone.lacking() == 0 {
            zone.missing.clear();
        }
        let own = id.and_then(|it| known.get(it)).filter(|_| are_several);
        let name = own.map(|it| unique_name(it, &known));
        Zone { id, name, ..zone }
    };
    zones.into_iter().map(complete).collect()
}

/// Returns `east`, or `realm/east` if another zone has that name, or else `east/` and the id.
fn unique_name(zone: &GatewayZone, all: &BTreeMap<&str, &GatewayZone>) -> Name {
    let GatewayZone { id, name, realm } = zone;
    let namesakes = || all.values().filter(|it| it.name == *name && it.id != *id);
    match realm {
        _ if namesakes().next().is_none() => name.into(),
        _ if namesakes().any(|it| it.realm == *realm) => format!("{name}/{id}").into(),
        Some(realm) => format!("{realm}/{name}").into(),
        None => name.into(),
    }
}
