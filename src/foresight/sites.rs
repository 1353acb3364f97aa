//! Finds the racks, rooms and data centres, whose machines may fail together.

use std::collections::{BTreeSet, HashMap};

use super::machines::{MachineId, Machines};
use crate::crush::placement::split_class;
use crate::facts::{CrushMap, OsdId, Survey};
use crate::text::name::Name;

/// The types of CRUSH buckets that are no sites.
const NO_SITES: [&str; 3] = ["osd", "host", "root"];

/// A CRUSH bucket above the hosts.
#[derive(Debug)]
pub(crate) struct Site {
    pub name: Name,
    /// The type of the bucket, such as `rack`.
    pub kind: Name,
    pub machines: BTreeSet<MachineId>,
    /// Set if a rule spreads copies over it and others, so that the cluster is meant to survive its
    /// loss.
    pub is_failure_domain: bool,
}

pub(super) fn find(survey: &Survey, machines: &Machines) -> Vec<Site> {
    let crush = &survey.crush_map;
    let domains = failure_domains(survey);
    let homes = machines.all.iter().enumerate();
    let homes: HashMap<OsdId, MachineId> = homes
        .flat_map(|(id, it)| it.osds.iter().map(move |osd| (*osd, id)))
        .collect();
    let roots = twin_roots(survey);
    let buckets = crush.buckets.iter().filter(|(_, it)| {
        // Administrators can rename the types, so a host is also known by its OSDs.
        let is_between = !NO_SITES.contains(&it.kind.as_str()) && it.items.iter().all(|id| *id < 0);
        split_class(&it.name).1.is_none() && (is_between || roots.contains(it.name.as_str()))
    });
    let sites = buckets.map(|(id, bucket)| {
        let hosts = buckets_below(crush, *id, "host").filter_map(|it| machines.find(it));
        let below = crush.all_below(*id).into_iter();
        Site {
            name: bucket.name.as_str().into(),
            kind: bucket.kind.as_str().into(),
            machines: hosts
                .chain(below.filter_map(|it| homes.get(&OsdId(it)).copied()))
                .collect(),
            is_failure_domain: domains.contains(bucket.name.as_str()),
        }
    });
    let mut sites: Vec<Site> = sites.collect();
    add_monitors(survey, machines, &mut sites);
    sites.retain(|it| !it.machines.is_empty());
    sites
}

/// Returns the buckets that one rule takes side by side. If their device classes differ, they are
/// kinds of disks, and no places.
fn twin_roots(survey: &Survey) -> BTreeSet<&str> {
    let crush = &survey.crush_map;
    let classes = |root: i64| -> BTreeSet<&String> {
        let below = crush.all_below(root).into_iter();
        below
            .filter_map(|id| crush.classes.get(&OsdId(id)))
            .collect()
    };
    let pairs = crush.rules.values().flat_map(|rule| rule.windows(2));
    let twins =
        pairs.filter(|it| it[0].root != it[1].root && classes(it[0].root) == classes(it[1].root));
    let buckets = twins.flatten().filter_map(|it| crush.buckets.get(&it.root));
    buckets
        .filter(|it| it.kind == "root")
        .map(|it| split_class(&it.name).0)
        .collect()
}

/// CRUSH does not know a machine without OSDs, nor the site of a monitor that only breaks ties.
fn add_monitors(survey: &Survey, machines: &Machines, sites: &mut Vec<Site>) {
    for (monitor, location) in &survey.monitor_sites {
        let places = survey.places.as_ref();
        let reported = places.and_then(|it| it.get(&format!("mon.{monitor}")));
        // In a container, only the monitor's own name may be that of the machine.
        let names = reported.into_iter().chain([monitor]);
        let found: BTreeSet<MachineId> = names.filter_map(|it| machines.find(it)).collect();
        let buckets = location.iter();
        for (kind, name) in buckets.filter(|(it, _)| !NO_SITES.contains(&it.as_str())) {
            match sites.iter_mut().find(|it| it.name.0 == *name) {
                Some(site) => site.machines.extend(&found),
                None => sites.push(Site {
                    name: name.into(),
                    kind: kind.into(),
                    machines: found.clone(),
                    is_failure_domain: false,
                }),
            }
        }
    }
}

/// Returns the names of the buckets that a rule chooses among, or takes one after the other.
fn failure_domains(survey: &Survey) -> BTreeSet<&str> {
    let crush = &survey.crush_map;
    let pools = survey.osd_map.pools.values().filter(|it| !it.is_own());
    let rules: BTreeSet<i64> = pools.map(|it| it.crush_rule).collect();
    let mut sets: Vec<BTreeSet<&str>> = Vec::new();
    for rule in rules.iter().filter_map(|it| crush.rules.get(it)) {
        let roots = rule.iter().filter_map(|it| crush.buckets.get(&it.root));
        sets.push(roots.map(|it| split_class(&it.name).0).collect());
        for selection in rule {
            let kinds = selection.choices.iter().map(|it| &it.kind);
            sets.extend(kinds.map(|kind| buckets_below(crush, selection.root, kind).collect()));
        }
    }
    sets.into_iter()
        .filter(|it| it.len() > 1)
        .flatten()
        .collect()
}

/// Includes hosts without weight, on which a monitor may run.
fn buckets_below<'a>(crush: &'a CrushMap, root: i64, kind: &str) -> impl Iterator<Item = &'a str> {
    let buckets = crush.all_below(root).into_iter();
    let buckets = buckets.filter_map(|id| crush.buckets.get(&id));
    buckets
        .filter(move |it| it.kind == kind)
        .map(|it| split_class(&it.name).0)
}
