//! The loss of a site, and of one more machine during an outage.

use super::*;

/// node1 and node2 are in room1, node3 and node4 in room2. The managers are in both.
fn two_rooms(monitors: &[&str]) -> Built {
    let built = Built::new(&[1; 4]).rooms(&[2, 2]).monitors(monitors);
    let mut built = built.rule(&[(-1, &[(2, "room"), (2, "host")])]);
    built.place("mgr.y", "node3");
    built.pool("vms", (4, 2), BY_HOST)
}

/// The third monitor has a room of its own.
fn with_tie_breaker() -> Built {
    two_rooms(&["node1", "node3", "edge"]).with(|it| {
        let location = [("room".to_owned(), "room3".to_owned())];
        it.monitor_sites.insert("c".to_owned(), location.into());
    })
}

#[test]
fn room_with_most_monitors_is_a_risk() {
    let built = two_rooms(&["node1", "node2", "node3"]);
    assert_eq!(built.ids(), ["monitors-site"]);
    assert_eq!(
        built.risk(),
        "If room room1 fails, all clients stop: 1 of 3 monitors would be left, and Ceph needs more than half. | \
         Place the monitors so that each room has fewer than half. That takes three places."
    );
    let findings = with_tie_breaker().findings();
    assert_eq!(
        (findings.risks, findings.unjudged),
        (Vec::new(), BTreeMap::new())
    );
    assert_eq!(findings.sites, [("room".into(), 2)].into());
}

#[test]
fn pool_with_too_many_copies_in_one_room_is_a_risk() {
    let built = with_tie_breaker()
        .last_pool(|it| it.size = 3)
        .acting(&[&[0, 1, 2], &[2, 3, 0]]);
    assert_eq!(built.ids(), ["pool-stops-site:vms"]);
    assert_eq!(
        built.risk(),
        "If any one room fails, the clients of pool vms stop: one room has 2 of 3 copies, and min_size is 2. | \
         Use a CRUSH rule that leaves 2 or more copies outside each room. Ceph then moves data."
    );
}

#[test]
fn site_does_not_repeat_what_one_host_does() {
    assert_eq!(two_rooms(&["node1"]).ids(), ["monitors"]);
}

#[test]
fn rooms_that_no_rule_knows_are_no_failure_domain() {
    let built = Built::new(&[1; 4])
        .rooms(&[2, 2])
        .pool("vms", (3, 2), BY_HOST);
    assert_eq!(built.ids(), [""; 0]);
}

#[test]
fn monitor_in_no_room_may_be_in_each() {
    let findings = two_rooms(&["node1", "node3", "edge"]).findings();
    assert_eq!(findings.risks, []);
    assert_eq!(
        findings.unjudged[&Part::Sites],
        "the CRUSH map has no room for edge"
    );
}

#[test]
fn stretch_pool_outlasts_a_site_only_in_stretch_mode() {
    for is_stretched in [true, false] {
        let built = with_tie_breaker().last_pool(|it| it.is_count_unsafe = true);
        let built = built.with(|it| it.osd_map.is_stretched = is_stretched);
        assert_eq!(built.findings().unjudged.is_empty(), is_stretched);
    }
}

#[test]
fn dead_monitor_counts_as_dead() {
    let built = Built::new(&[2; 4]).pool("vms", (3, 2), BY_HOST);
    let built = built.monitors(&["node1", "node2", "node3", "node4"]);
    assert_eq!(built.ids(), [""; 0]);
    let hurt = built.with(|it| _ = it.health.quorum.remove("d"));
    assert_eq!(hurt.ids(), ["monitors-now"]);
    assert_eq!(
        hurt.risk(),
        "mon.d is down now. If node1, node2 or node3 fails too, all clients stop: 2 of 4 monitors would be left, \
         and Ceph needs more than half. | Bring back mon.d, or remove from the cluster what is gone for good."
    );
}

#[test]
fn pools_with_missing_copies_share_one_sentence() {
    let built = Built::sound().pool("logs", (3, 2), BY_HOST).osd_down(0);
    assert_eq!(built.ids(), ["pool-stops-now:logs", "pool-stops-now:vms"]);
    assert_eq!(
        built.risk(),
        "Copies are missing now. If one more host fails before they are back, the clients of pools logs, vms may stop. | \
         Stop nothing until the cluster has healed."
    );
}

#[test]
fn dead_monitor_counts_for_sites_too() {
    let built = Built::new(&[1; 6])
        .rooms(&[2; 3])
        .rule(&[(-1, &[(0, "room")])]);
    let mut built = built.monitors(&["node1", "node2", "node3", "node4", "node5"]);
    built.place("mgr.y", "node3");
    let built = built
        .pool("vms", (3, 2), BY_HOST)
        .acting(&[&[0, 2, 4], &[1, 3, 5]]);
    assert_eq!(built.ids(), [""; 0]);
    let hurt = built.with(|it| _ = it.health.quorum.remove("e"));
    assert_eq!(hurt.ids(), ["monitors-site-now"]);
}

#[test]
fn sites_are_found_whatever_the_types_are_called() {
    for (old, new) in [("room", "root"), ("host", "node")] {
        let leaves = &[(2, if old == "host" { new } else { "host" })][..];
        let built = two_rooms(&["node1", "node2", "node3"])
            .rule(&[(FIRST_ROOM, leaves), (FIRST_ROOM - 1, leaves)]);
        let built = built.with(|survey| {
            let buckets = survey.crush_map.buckets.values_mut();
            buckets
                .filter(|it| it.kind == old)
                .for_each(|it| new.clone_into(&mut it.kind));
        });
        assert_eq!(built.ids(), ["monitors-site"], "{new}");
    }
}

#[test]
fn short_name_may_be_each_machine_that_begins_with_it() {
    let mut two_domains = Built::sound().gateways(&["node3.public.example.org"], 1);
    two_domains.place("osd.4", "node3.cluster.example.org");
    assert!(
        two_domains
            .answer(&["node3"])
            .contains("no S3 gateway is left")
    );
    let apart = Built::sound().monitors(&["node1.dc1.org", "node1.dc2.org", "node1.dc3.org"]);
    assert_eq!(apart.ids(), [""; 0]);
    assert!(
        apart.findings().unjudged[&Part::Machines].starts_with("node1 may be the same machine as")
    );
}
