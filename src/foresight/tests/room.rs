//! `tests/system/placement` holds the same arithmetic against `crushtool`.

use super::*;

const TWO_ROOMS: &[(i64, &str)] = &[(2, "room"), (2, "host")];

/// Returns what is said about room, with the remedy.
fn said(built: &Built) -> Vec<String> {
    let catalog = Catalog::builtin(Language::English);
    let risks = built.findings().risks;
    let of_room = risks.iter().filter(|it| it.danger.kind().ends_with("room"));
    let say = |it: RiskGroup<'_>| format!("{} {}", it.describe(&catalog), it.remedy(&catalog).text);
    of_room.map(RiskGroup::of_one).map(say).collect()
}

#[track_caller]
fn assert_said(built: &Built, expected: &[&str]) {
    let found = said(built);
    assert_eq!(found.len(), expected.len(), "{found:?}");
    for (sentence, part) in found.iter().zip(expected) {
        assert!(sentence.contains(part), "{sentence}");
    }
}

#[test]
fn room_to_heal_ends_where_the_neighbours_would_be_too_full() {
    for (hosts, last_safe, id) in [
        (&[2, 2, 2][..], 44, "osd-room:default"),
        (&[3, 3, 3], 59, "osd-room:default"),
        (&[4, 4, 4], 67, "osd-room:default"),
        (&[4, 4, 4, 4], 67, "host-room:default"),
        (&[4, 4, 4, 4, 4], 71, "host-room:default"),
        // A host that has lost half its OSDs keeps 72 % of its copies.
        (&[2, 2, 2, 2], 62, "osd-room:default"),
        // Without a large host, the small one must hold a third of the data.
        (&[4, 4, 4, 2], 38, "host-room:default"),
    ] {
        let at = |percent| {
            Built::new(hosts)
                .pool("vms", (3, 2), BY_HOST)
                .filled(percent)
                .ids()
        };
        assert_eq!(at(last_safe), [""; 0], "{hosts:?}");
        assert_eq!(at(last_safe + 1), [id], "{hosts:?}");
    }
    // Nothing can be restored, so nothing fills up.
    assert_eq!(
        Built::new(&[1, 1, 1])
            .pool("vms", (3, 2), BY_HOST)
            .filled(80)
            .ids(),
        [""; 0]
    );
    assert_eq!(
        Built::sound().filled(51).risk(),
        "If osd.0 fails, its copies will not fit on node1, which would be 102 % full. The same goes for 5 other OSDs. | \
         Add OSDs, first to node1, or keep the storage below 45 %."
    );
    assert_eq!(
        Built::new(&[4; 4])
            .pool("vms", (3, 2), BY_HOST)
            .filled(72)
            .risk(),
        "If node1 fails, its copies will not fit on the other OSDs, which would be 96 % full. The same goes for 3 other hosts. | \
         Add OSDs, or keep the storage below 67 %."
    );
}

#[test]
fn room_follows_a_rule_with_two_steps() {
    let at = |percent| {
        let built = Built::new(&[4; 3])
            .pool("archive", (6, 4), BY_HOST)
            .coded(3)
            .filled(percent);
        let two_on_each_host = [(3, "host"), (2, "osd")].map(|(number, kind)| Choice {
            number,
            kind: kind.to_owned(),
        });
        let built = built.with(|it| {
            it.crush_map.rules.get_mut(&BY_HOST).unwrap()[0].choices = two_on_each_host.into();
            for (group, first) in it.groups.iter_mut().flatten().zip([0, 2].repeat(6)) {
                group.acting = [0, 1, 4, 5, 8, 9].map(|id| OsdId(id + first)).into();
            }
        });
        built.ids()
    };
    assert_eq!(at(67), [""; 0]);
    assert_eq!(at(68), ["osd-room:default"]);
}

#[test]
fn only_copies_need_room_elsewhere() {
    let with_overhead = |percent: u64| {
        let built = Built::sound().filled(60).with(|it| {
            for space in it.osd_space.iter_mut().flat_map(|it| it.values_mut()) {
                space.overhead = percent << 30;
            }
        });
        built.ids()
    };
    assert_eq!(with_overhead(31), [""; 0]);
    assert_eq!(with_overhead(30), ["osd-room:default"]);
}

#[test]
fn room_is_not_judged_by_some_of_the_osds() {
    let built = Built::new(&[3; 3]).pool("vms", (3, 2), BY_HOST).filled(50);
    let built = built.with(|it| _ = it.osd_space.as_mut().unwrap().remove(&OsdId(0)));
    assert_eq!(built.ids(), [""; 0]);
    assert!(built.findings().unjudged.contains_key(&Part::Room));
}

#[test]
fn room_follows_the_pools_that_have_the_data() {
    let with_data_in = |name: &str| {
        let built = Built::sound().pool("pairs", (2, 2), BY_HOST).filled(51);
        built.with(|it| {
            it.pool_bytes.extend([
                ("vms".to_owned(), 0),
                ("pairs".to_owned(), 0),
                (name.to_owned(), 1 << 40),
            ])
        })
    };
    assert_eq!(with_data_in("pairs").ids(), ["pool-stops:pairs"]);
    assert_eq!(
        with_data_in("vms").ids(),
        ["pool-stops:pairs", "osd-room:default"]
    );
}

#[test]
fn copies_stay_in_their_room() {
    let built = |hosts: &[i64], percent| {
        let built = Built::new(hosts)
            .rooms(&[hosts.len() / 2; 2])
            .rule(&[(-1, TWO_ROOMS)]);
        built.pool("vms", (4, 2), BY_HOST).filled(percent)
    };
    assert_said(&built(&[2; 4], 44), &[]);
    assert_said(
        &built(&[2; 4], 55),
        &["on node1, which would be 110 % full"],
    );
    assert_said(
        &built(&[8; 6], 68),
        &["on room1, which would be 102 % full"],
    );
}

#[test]
fn room_without_a_place_passes_a_copy_on_only_if_the_rule_has_one_to_spare() {
    let built = |size| {
        let built = Built::new(&[1; 4]).rooms(&[2, 2]).rule(&[(-1, TWO_ROOMS)]);
        built.pool("vms", (size, 2), BY_HOST).filled(72)
    };
    assert_said(&built(4), &[]);
    assert_said(&built(3), &["on the other OSDs, which would be 96 % full"]);
}

#[test]
fn each_take_has_its_own_root() {
    let two_hosts = &[(2, "host")][..];
    let built = Built::new(&[8; 6])
        .rooms(&[3, 3])
        .pool("vms", (4, 2), BY_HOST);
    let built = built.rule(&[(FIRST_ROOM, two_hosts), (FIRST_ROOM - 1, two_hosts)]);
    let of = |room| {
        format!(
            "on {room}, which would be 102 % full. The same goes for 2 other hosts. \
             Add an OSD to {room}, or keep the storage of {room} below 60 %."
        )
    };
    assert_said(&built.filled(68), &[&of("room1"), &of("room2")]);
}

#[test]
fn chunks_stay_in_their_host_if_the_rule_tries_it_again() {
    let with_tries = |tries| {
        let built = Built::new(&[3; 12])
            .pool("archive", (4, 3), BY_HOST)
            .coded(2)
            .filled(65);
        built.with(|it| it.crush_map.rules.get_mut(&BY_HOST).unwrap()[0].leaf_tries = tries)
    };
    assert_said(&with_tries(0), &[]);
    assert_said(&with_tries(5), &["on node1, which would be 97 % full"]);
}

#[test]
fn class_is_named_if_only_its_osds_in_a_host_lack_room() {
    let built = Built::new(&[4; 3]).pool("vms", (3, 2), BY_HOST).filled(50);
    let built = built.with(|it| {
        let class = |id| if id == 0 { "ssd" } else { "hdd" };
        it.crush_map.classes = (0..12)
            .map(|id| (OsdId(id), class(id).to_owned()))
            .collect();
        it.osd_space
            .as_mut()
            .unwrap()
            .get_mut(&OsdId(0))
            .unwrap()
            .used = 80 << 30;
    });
    assert_said(
        &built,
        &["on the ssd OSDs of node1, which would be 97 % full"],
    );
}

#[test]
fn rule_with_an_unknown_step_is_not_judged() {
    let built = Built::sound().filled(60).with(|it| {
        it.crush_map.rules.get_mut(&BY_HOST).unwrap()[0].unknown_step =
            Some("choosemsr".to_owned());
    });
    assert_eq!(built.ids(), [""; 0]);
    assert!(built.findings().unjudged[&Part::Room].ends_with("unknown step choosemsr"));
}

#[test]
fn room_is_judged_while_data_moves_unless_it_is_on_osds_without_figures() {
    let moving = || {
        Built::sound()
            .filled(60)
            .groups_in("active+remapped+backfilling")
    };
    assert_eq!(moving().ids(), ["osd-room:default"]);
    assert_eq!(moving().findings().unjudged, BTreeMap::new());
    let draining = moving().with(|it| it.osd_map.osds.get_mut(&OsdId(0)).unwrap().is_in = false);
    assert!(draining.findings().unjudged.contains_key(&Part::Room));
}

#[test]
fn host_that_is_being_weighted_in_takes_few_copies() {
    let built = Built::new(&[8; 7])
        .pool("vms", (3, 2), BY_HOST)
        .filled(75)
        .with(|it| {
            for (id, space) in it.osd_space.iter_mut().flatten() {
                let is_new = id.0 >= 40;
                it.crush_map
                    .weights
                    .insert(*id, if is_new { 655 } else { 65_536 });
                space.used /= if is_new { 100 } else { 1 };
            }
        });
    assert_eq!(built.ids(), ["host-room:default"]);
}

#[test]
fn errors_of_rounding_hide_no_shortage() {
    for osds in 3..=12 {
        for terabytes in [4, 8, 12, 16] {
            let built = Built::new(&[osds; 3])
                .pool("vms", (6, 4), BY_HOST)
                .rule(&[(-1, &[(3, "host"), (2, "osd")])])
                .acting(&[&[0, 1, osds, osds + 1, 2 * osds, 2 * osds + 1]]);
            let built = built.with(|it| {
                let total = terabytes * 1_024_000_000_000;
                let space = Space {
                    used: total / 100 * 86,
                    overhead: 0,
                    total,
                };
                it.osd_space
                    .iter_mut()
                    .flatten()
                    .for_each(|(_, it)| *it = space);
            });
            assert_said(&built, &["will not fit on node"]);
        }
    }
}
