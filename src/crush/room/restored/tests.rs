use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{Rng as _, SeedableRng as _};

use super::*;
use crate::facts::{self, Choice, CrushMap, MappedOsd, OsdMap, Pool, Selection, Space};

const RULES: [&[(i64, &str)]; 5] = [
    &[(0, "host")],
    &[(0, "rack")],
    &[(0, "osd")],
    &[(2, "rack"), (2, "host")],
    &[(0, "host"), (2, "osd")],
];

/// Returns a cluster of uneven racks, hosts and OSDs, and the loss of each of them.
fn cluster(seed: u64) -> (Room, Vec<BTreeSet<OsdId>>) {
    let mut random = SplitMix64::seed_from_u64(seed);
    let mut below = |end: u8| u8::try_from(random.next_u32() % u32::from(end)).unwrap();
    let (mut map, mut crush) = (OsdMap::default(), CrushMap::default());
    let (racks, fill) = (i64::from(2 + below(4)), 50 + below(36));
    let (mut space, mut count) = (BTreeMap::new(), 0);
    let mut buckets = BTreeMap::from([(-1, ("root", (-1 - racks..-1).collect()))]);
    for host in -13 - i64::from(below(20))..-10 {
        let rack = buckets.entry(-2 + host % racks);
        rack.or_insert(("rack", Vec::new())).1.push(host);
        let osds = count..count + i64::from(1 + below(6));
        count = osds.end;
        buckets.insert(host, ("host", osds.collect()));
    }
    for id in (0..count).map(OsdId) {
        let size = u64::from(1 + below(2));
        map.osds.entry(id).or_insert_with(MappedOsd::default).is_in = true;
        crush.weights.insert(id, size * u64::from(8 + below(2)));
        let class = if below(8) == 0 { "ssd" } else { "hdd" };
        crush.classes.insert(id, class.to_owned());
        let used = size * (u64::from(fill + below(10)) << 33) + (u64::from(below(255)) << 25);
        let (total, overhead) = (size * (100 << 33), 0);
        space.insert(
            id,
            Space {
                used,
                overhead,
                total,
            },
        );
    }
    for (id, (kind, items)) in buckets {
        let bucket = crush
            .buckets
            .entry(id)
            .or_insert_with(facts::Bucket::default);
        (bucket.name, bucket.kind, bucket.items) = (format!("{kind}{id}"), kind.into(), items);
    }
    for id in 0..=i64::from(below(3)) {
        let choices = RULES[usize::from(below(5))].iter().map(|&(number, kind)| {
            let kind = kind.to_owned();
            Choice { number, kind }
        });
        let selection = Selection {
            root: -1,
            choices: choices.collect(),
            leaf_tries: 5 * below(2),
            unknown_step: None,
        };
        crush.rules.insert(id, vec![selection]);
        let pool = map.pools.entry(id).or_insert_with(Pool::default);
        (pool.crush_rule, pool.size) = (id, usize::from(2 + below(3)));
    }
    let items = crush.buckets.keys().copied().chain(0..count);
    let losses = items.map(|it| {
        crush
            .all_below(it)
            .range(0..)
            .map(|id| OsdId(*id))
            .collect()
    });
    let room = Room::new((&map, &crush), &space, &BTreeMap::new());
    (room, losses.collect())
}

#[test]
fn bounds_pass_over_nothing_that_lacks_room() {
    for seed in 0..100 {
        let (room, losses) = cluster(seed);
        for lost in losses {
            let restored = Restored::new(&room, &lost);
            let loads = (0..room.shelves.len()).map(|it| restored.load(it).0);
            let loads: Vec<Load> = loads.collect();
            let in_doubt = restored.shelves_in_doubt();
            for (shelf, load) in loads.iter().enumerate() {
                let is_seen = in_doubt.contains(&shelf);
                assert!(is_seen || !room.lacks_room(*load), "{seed} {lost:?}");
            }
            for bucket in room
                .spreads
                .iter()
                .flat_map(|it| it.domains.iter().chain([&it.all]))
            {
                let load = sum(bucket.shelves.iter().map(|it| loads[*it]));
                let is_seen = restored.may_fill(bucket);
                assert!(is_seen || !room.lacks_room(load), "{seed} {lost:?}");
            }
        }
    }
}
