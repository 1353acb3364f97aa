//! Works out whether Ceph can restore the copies of OSDs that are down.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::facts::{Choice, CrushMap, OsdId, OsdMap, OsdTree, Pool, Selection};
use crate::text::name::Name;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placement {
    pub outlook: Outlook,
    /// The first pool that cannot be restored. Ceph's own pools come last.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<Name>,
    /// The type of the pool's failure domain, such as `host`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub domain: Option<Name>,
    /// The first OSD, bucket or device class whose `noout` is in the way.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flagged: Option<Name>,
}

impl Placement {
    /// Names the pool `other` instead if both pools have the same rule and size, so that a mail is
    /// about one pool.
    pub(crate) fn prefer_pool(&mut self, other: &Name, map: &OsdMap) {
        let kind_of = |name: &Name| {
            let pool = map.pools.values().find(|it| it.name == name.0)?;
            Some((pool.crush_rule, pool.size))
        };
        if self
            .pool
            .as_ref()
            .is_some_and(|it| kind_of(it) == kind_of(other))
        {
            self.pool = Some(other.clone());
        }
    }
}

impl From<Outlook> for Placement {
    fn from(outlook: Outlook) -> Self {
        Placement {
            outlook,
            pool: None,
            domain: None,
            flagged: None,
        }
    }
}

/// Ceph's default for the number of copies, each on another host (`osd_pool_default_size`).
const DEFAULT_SIZE: usize = 3;

/// Judges by the hosts alone, and by the sizes of the pools if they are known.
pub(crate) fn guess(tree: &OsdTree, map: Option<&OsdMap>) -> Option<Placement> {
    let up = tree.hosts.values().filter(|host| host.up > 0).count();
    let lacks_hosts = |size: usize| up < size && size <= tree.hosts.len();
    let is_short = map.map_or(lacks_hosts(DEFAULT_SIZE), |map| {
        map.pools.values().any(|pool| lacks_hosts(pool.size))
    });
    is_short.then(|| Outlook::PerhapsNoPlace.into())
}

/// Returns `None` if the maps do not fit together, for example because a rule was just added.
pub(crate) fn outlook(map: &OsdMap, crush: &CrushMap) -> Option<Placement> {
    let maps = Maps { osds: map, crush };
    let mut seen = BTreeSet::new();
    let mut single_copy = None;
    // Readers know their own pools, and hardly those of Ceph's manager.
    let (own, of_clients): (Vec<_>, Vec<_>) = map.pools.values().partition(|it| it.is_own());
    for pool in of_clients.into_iter().chain(own) {
        if !seen.insert((pool.crush_rule, pool.size)) {
            continue;
        }
        let rule = crush.rules.get(&pool.crush_rule)?;
        let mut osds = rule.iter().flat_map(|it| maps.osds_below(it.root));
        if !osds.any(|id| map.osds.get(&id).is_some_and(|osd| !osd.is_up)) {
            continue;
        }
        let stuck = |outlook| Placement {
            outlook,
            pool: Some(pool.name.as_str().into()),
            domain: rule
                .iter()
                .flat_map(|it| &it.choices)
                .rfind(|choice| choice.kind != OSD)
                .map(|choice| choice.kind.as_str().into()),
            flagged: None,
        };
        let places = rule.iter().map(|it| maps.places(it, pool));
        if pool.size == 1 {
            let mut below = rule.iter().flat_map(|it| maps.osds_below(it.root));
            let is_hit = below.any(|id| maps.is_awaited(id));
            single_copy = single_copy.or(is_hit.then(|| stuck(Outlook::SingleCopy)));
        } else if places.sum::<usize>() < pool.size {
            return Some(stuck(Outlook::NoPlace));
        }
    }
    let noout = maps.first_noout_in_the_way().map(|name| Placement {
        flagged: Some(name),
        ..Outlook::Noout.into()
    });
    Some(single_copy.or(noout).unwrap_or(Outlook::Restores.into()))
}

/// Returns the OSDs on which a rule may place data.
pub(crate) fn osds_of_rule(map: &OsdMap, crush: &CrushMap, rule: i64) -> Option<BTreeSet<OsdId>> {
    let maps = Maps { osds: map, crush };
    let selections = crush.rules.get(&rule)?.iter();
    Some(selections.flat_map(|it| maps.osds_below(it.root)).collect())
}

/// Returns the OSDs with a `noout` of their own, or of their host or device class.
pub(crate) fn osds_under_noout(map: &OsdMap, crush: &CrushMap) -> BTreeSet<OsdId> {
    let maps = Maps { osds: map, crush };
    maps.osds_under_noout().map(|(id, _)| id).collect()
}

/// The OSDs of one failure domain that hold data.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct DomainOsds {
    pub up: usize,
    pub awaited: usize,
}

/// Returns the failure domains of a rule. An OSD that is down and `out` counts as awaited unless
/// `is_restored` accepts it.
pub(crate) fn domains(
    map: &OsdMap,
    crush: &CrushMap,
    rule: i64,
    is_restored: impl Fn(OsdId) -> bool,
) -> Vec<DomainOsds> {
    let count = |(_, members): (String, Vec<OsdId>)| {
        let mut found = DomainOsds::default();
        let osds = members
            .into_iter()
            .filter_map(|id| Some((id, map.osds.get(&id)?)));
        for (_, osd) in osds.filter(|(id, it)| it.is_in || (!it.is_up && !is_restored(*id))) {
            found.up += usize::from(osd.is_up);
            found.awaited += usize::from(!osd.is_up);
        }
        found
    };
    osds_by_domain(map, crush, rule)
        .into_iter()
        .map(count)
        .collect()
}

/// Returns the name and the OSDs of each failure domain of a rule.
pub(crate) fn osds_by_domain(
    map: &OsdMap,
    crush: &CrushMap,
    rule: i64,
) -> Vec<(String, Vec<OsdId>)> {
    let maps = Maps { osds: map, crush };
    let selections = crush.rules.get(&rule).into_iter().flatten();
    let domains = selections.flat_map(|it| maps.items_below(it.root, failure_domain(it)));

    domains
        .map(|id| (maps.name(id), maps.osds_below(id).collect()))
        .collect()
}

/// The name of a bucket or OSD, and the OSDs in it.
pub(crate) type NamedOsds = (String, Vec<OsdId>);

/// Where the last step from a `take` to its `emit` chooses.
pub(crate) struct LastStep {
    /// The name of the bucket that is taken, such as `default~ssd`.
    pub root: String,
    /// The name of each bucket that the steps before may choose, and its failure domains.
    pub buckets: Vec<(String, Vec<NamedOsds>)>,
    /// The steps choose this many of the `buckets`, and `each` domains in each of them.
    pub chosen: usize,
    pub each: usize,
    pub is_by_osd: bool,
}

/// Leaves out domains and buckets without an OSD that `is_usable`.
pub(crate) fn last_step(
    (map, crush): (&OsdMap, &CrushMap),
    selection: &Selection,
    pool: &Pool,
    is_usable: impl Fn(OsdId) -> bool,
) -> LastStep {
    let maps = Maps { osds: map, crush };
    let (last, before) = selection.choices.split_last().unzip();
    let (mut ids, mut chosen) = (BTreeSet::from([selection.root]), 1);
    for choice in before.unwrap_or_default() {
        let below = ids.iter().map(|id| maps.items_below(*id, &choice.kind));
        ids = below.flatten().collect();
        chosen = wanted(choice, pool).saturating_mul(chosen).min(ids.len());
    }
    let kind = failure_domain(selection);
    let with_domains = ids.into_iter().map(|bucket| {
        let domains = maps.items_below(bucket, kind).into_iter().map(|id| {
            let osds = maps.osds_below(id).filter(|osd| is_usable(*osd));
            (maps.name(id), osds.collect::<Vec<_>>())
        });
        let domains: Vec<_> = domains.filter(|(_, osds)| !osds.is_empty()).collect();
        (maps.name(bucket), domains)
    });
    let buckets: Vec<_> = with_domains.filter(|it| !it.1.is_empty()).collect();
    let most = buckets.iter().map(|it| it.1.len()).max().unwrap_or(0);
    let root = crush.buckets.get(&selection.root);
    LastStep {
        root: root.map(|it| it.name.clone()).unwrap_or_default(),
        chosen: chosen.min(buckets.len()),
        each: last.map_or(1, |it| wanted(it, pool)).min(most),
        is_by_osd: kind == OSD,
        buckets,
    }
}

fn wanted(choice: &Choice, pool: &Pool) -> usize {
    let magnitude = usize::try_from(choice.number.unsigned_abs()).unwrap_or(usize::MAX);
    if choice.number > 0 {
        magnitude
    } else {
        pool.size.saturating_sub(magnitude)
    }
}

/// Returns the first step of a rule of which it is not known where it moves copies.
pub(crate) fn unknown_step(crush: &CrushMap, rule: i64) -> Option<&str> {
    let mut selections = crush.rules.get(&rule)?.iter();
    selections.find_map(|it| it.unknown_step.as_deref())
}

/// Returns the name of the bucket that has each OSD, which is usually its host.
pub(crate) fn parents_of_osds(crush: &CrushMap) -> BTreeMap<OsdId, &str> {
    let of_buckets = crush.buckets.values().flat_map(|bucket| {
        let osds = bucket.items.iter().filter(|id| **id >= 0);
        osds.map(|id| (OsdId(*id), split_class(&bucket.name).0))
    });
    of_buckets.collect()
}

/// Returns whether one of the `osds` has the class of the bucket called `root`, but is not below it.
pub(crate) fn has_osds_beside(
    crush: &CrushMap,
    root: &str,
    osds: impl Iterator<Item = OsdId>,
) -> bool {
    let named = crush.buckets.iter().filter(|(_, it)| it.name == root);
    let below: BTreeSet<i64> = named.flat_map(|(id, _)| crush.all_below(*id)).collect();
    let class = split_class(root).1;
    let mut beside = osds.filter(|id| !below.contains(&id.0));
    beside.any(|id| class.is_none() || crush.classes.get(&id).map(String::as_str) == class)
}

/// Returns the type of a rule's failure domain, unless that is a host or an OSD.
pub(crate) fn domain_above_hosts(crush: &CrushMap, rule: i64) -> Option<&str> {
    let kind = failure_domain(crush.rules.get(&rule)?.first()?);
    Some(kind).filter(|it| !["host", OSD].contains(it))
}

fn failure_domain(selection: &Selection) -> &str {
    selection.choices.last().map_or(OSD, |it| &it.kind)
}

/// Returns whether a rule chooses OSDs wherever they are, so that one host may get several copies.
pub(crate) fn is_by_osd(crush: &CrushMap, rule: i64) -> bool {
    let steps = crush.rules.get(&rule).map(Vec::as_slice);
    matches!(steps, Some([only]) if only.choices.len() == 1 && failure_domain(only) == OSD)
}

/// Returns whether a rule puts each copy into a bucket of its own, such as a host.
pub(crate) fn is_by_bucket(crush: &CrushMap, rule: i64) -> bool {
    let steps = crush.rules.get(&rule).map(Vec::as_slice);
    matches!(steps, Some([only]) if failure_domain(only) != OSD)
}

/// Returns the name of the bucket at which a rule begins, such as `default~ssd`.
pub(crate) fn root_of(crush: &CrushMap, rule: i64) -> Option<&str> {
    let root = crush.rules.get(&rule)?.first()?.root;
    Some(&crush.buckets.get(&root)?.name)
}

/// Splits the name of a bucket in the tree of one device class, such as `node1~ssd`.
pub(crate) fn split_class(bucket: &str) -> (&str, Option<&str>) {
    bucket
        .split_once('~')
        .map_or((bucket, None), |(name, class)| (name, Some(class)))
}

/// Returns how many copies of a pool its rule could place if all OSDs were up and in.
pub(crate) fn places_at_best(map: &OsdMap, crush: &CrushMap, pool: &Pool) -> Option<usize> {
    let mut healed = map.clone();
    for osd in healed.osds.values_mut() {
        (osd.is_up, osd.is_in) = (true, true);
    }
    let maps = Maps {
        osds: &healed,
        crush,
    };
    let selections = crush.rules.get(&pool.crush_rule)?.iter();
    Some(selections.map(|it| maps.places(it, pool)).sum())
}

/// The type of the leaves of the CRUSH tree.
const OSD: &str = "osd";

struct Maps<'a> {
    osds: &'a OsdMap,
    crush: &'a CrushMap,
}

impl Maps<'_> {
    /// Returns the topmost items of this `kind` in the tree below `root`.
    fn items_below(&self, root: i64, kind: &str) -> BTreeSet<i64> {
        let mut found = BTreeSet::new();
        // A damaged map may contain a cycle.
        let mut visited = BTreeSet::new();
        let mut next = vec![root];
        while let Some(id) = next.pop() {
            match self.crush.buckets.get(&id) {
                Some(bucket) if bucket.kind == kind => _ = found.insert(id),
                Some(bucket) if visited.insert(id) => next.extend(&bucket.items),
                None if kind == OSD && id >= 0 => _ = found.insert(id),
                _ => {}
            }
        }
        found
    }

    fn name(&self, item: i64) -> String {
        match self.crush.buckets.get(&item) {
            Some(bucket) => split_class(&bucket.name).0.to_owned(),
            None => OsdId(item).to_string(),
        }
    }

    fn osds_below(&self, root: i64) -> impl Iterator<Item = OsdId> {
        self.items_below(root, OSD).into_iter().map(OsdId)
    }

    fn is_awaited(&self, id: OsdId) -> bool {
        let osd = self.osds.osds.get(&id);
        osd.is_some_and(|osd| osd.is_in && !osd.is_up)
    }

    fn places(&self, selection: &Selection, pool: &Pool) -> usize {
        self.places_below(selection.root, &selection.choices, selection, pool)
    }

    /// Returns how many copies these steps of a rule can place below `root`, for every group.
    fn places_below(
        &self,
        root: i64,
        choices: &[Choice],
        selection: &Selection,
        pool: &Pool,
    ) -> usize {
        let Some((choice, rest)) = choices.split_first() else {
            let mut osds = self
                .osds_below(root)
                .filter_map(|id| self.osds.osds.get(&id));
            return usize::from(osds.any(|osd| osd.is_up && osd.is_in));
        };
        let items = self.items_below(root, &choice.kind).into_iter();
        let mut places: Vec<usize> = items
            .map(|item| self.places_below(item, rest, selection, pool))
            .collect();
        places.sort_unstable();
        // Only the last step passes over a bucket whose OSDs are out.
        if rest.is_empty() || selection.unknown_step.is_some() {
            places.reverse();
        }
        places.into_iter().take(wanted(choice, pool)).sum()
    }

    fn first_noout_in_the_way(&self) -> Option<Name> {
        let mut flagged = self.osds_under_noout();
        flagged.find_map(|(id, name)| self.is_awaited(id).then(|| name.into()))
    }

    /// Returns each OSD with the name of the OSD, device class or bucket whose `noout` covers it.
    fn osds_under_noout(&self) -> impl Iterator<Item = (OsdId, String)> {
        let groups = &self.osds.noout_groups;
        let own = self.osds.osds.iter().filter(|(_, osd)| osd.has_noout);
        let classes = self.crush.classes.iter();
        let by_class = classes.filter(|(_, class)| groups.contains(*class));
        let buckets = self.crush.buckets.iter();
        let by_bucket = buckets
            .filter(|(_, bucket)| groups.contains(&bucket.name))
            .flat_map(|(id, bucket)| self.osds_below(*id).map(|osd| (osd, bucket.name.clone())));
        own.map(|(id, _)| (*id, id.to_string()))
            .chain(by_class.map(|(id, class)| (*id, class.clone())))
            .chain(by_bucket)
    }
}

/// Whether Ceph will restore missing copies by itself. The variants that begin with `Perhaps` are
/// doubts, for when Ceph's maps could not be read.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, VariantNames,
)]
#[serde(rename_all = "snake_case")]
pub enum Outlook {
    /// Every pool has a place for its copies, and nothing keeps the OSDs `in`.
    Restores,
    /// Too few hosts, or other failure domains, are left for a pool.
    NoPlace,
    /// A pool with one copy may have data on an OSD that is down.
    SingleCopy,
    /// `noout` is set on an OSD that is down, or on its host or device class.
    Noout,
    /// Ceph marks no OSD `out`, because `mon_osd_down_out_interval` is 0.
    NeverOut,
    PerhapsNoPlace,
    PerhapsSingleCopy,
    PerhapsNoout,
}

impl Outlook {
    pub(crate) fn is_certainly_stuck(self) -> bool {
        use Outlook::{NeverOut, NoPlace, Noout, SingleCopy};
        matches!(self, NoPlace | SingleCopy | Noout | NeverOut)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{Bucket, MappedOsd};

    /// Returns two racks with `hosts` hosts in all. Host `h0` has osd.0 and osd.1, and so on.
    fn maps(hosts: i64, size: usize, steps: &[(i64, &str)], down: &[i64]) -> (OsdMap, CrushMap) {
        let bucket = |name: &str, kind: &str, items: Vec<i64>| Bucket {
            name: name.to_owned(),
            kind: kind.to_owned(),
            items,
            weightless: Vec::new(),
        };
        let rack = |rest| {
            (0..hosts)
                .filter(move |it| it % 2 == rest)
                .map(|it| -10 - it)
        };
        let mut crush = CrushMap::default();
        crush.buckets.extend([
            (-1, bucket("default", "root", vec![-2, -3])),
            (-2, bucket("even", "rack", rack(0).collect())),
            (-3, bucket("odd", "rack", rack(1).collect())),
        ]);
        for host in 0..hosts {
            let item = bucket(&format!("h{host}"), "host", vec![2 * host, 2 * host + 1]);
            crush.buckets.insert(-10 - host, item);
        }
        let choices = steps.iter().map(|(number, kind)| Choice {
            number: *number,
            kind: (*kind).to_owned(),
        });
        let choices = choices.collect();
        crush.rules.insert(
            0,
            vec![Selection {
                root: -1,
                choices,
                ..Selection::default()
            }],
        );
        let osd = |id| MappedOsd {
            is_up: !down.contains(&id),
            is_in: true,
            ..MappedOsd::default()
        };
        let pool = Pool {
            name: "vms".to_owned(),
            size,
            ..Pool::default()
        };
        let map = OsdMap {
            pools: [(1, pool)].into(),
            osds: (0..2 * hosts).map(|id| (OsdId(id), osd(id))).collect(),
            ..OsdMap::default()
        };
        (map, crush)
    }

    #[test]
    fn copies_need_a_place_that_the_rule_allows() {
        use Outlook::{NoPlace, Restores, SingleCopy};
        let by_host = &[(0, "host")][..];
        let stretched = &[(0, "rack"), (2, "host")][..];
        for (hosts, size, steps, down, expected) in [
            (3, 3, by_host, &[0, 1][..], NoPlace),
            (3, 3, by_host, &[0], Restores),
            (4, 3, by_host, &[0, 1], Restores),
            (6, 6, by_host, &[0, 1], NoPlace),
            (3, 3, &[(0, "osd")], &[0, 1], Restores),
            (4, 4, stretched, &[0, 1], NoPlace),
            (6, 4, stretched, &[0, 1], Restores),
            (6, 2, &[(1, "rack"), (2, "host")], &[0, 1, 4, 5], NoPlace),
            (6, 2, &[(0, "rack")], &[0, 1, 4, 5, 8, 9], NoPlace),
            (4, 1, by_host, &[0], SingleCopy),
        ] {
            let (map, crush) = maps(hosts, size, steps, down);
            let outlook = outlook(&map, &crush).map(|it| it.outlook);
            assert_eq!(outlook, Some(expected), "{hosts} {size} {steps:?} {down:?}");
        }
    }

    #[test]
    fn noout_counts_only_where_an_osd_is_down() {
        for (group, expected) in [("h0", Outlook::Noout), ("h1", Outlook::Restores)] {
            let (mut map, crush) = maps(4, 3, &[(0, "host")], &[0]);
            map.noout_groups.insert(group.to_owned());
            assert_eq!(
                outlook(&map, &crush).map(|it| it.outlook),
                Some(expected),
                "{group}"
            );
        }
    }
}
