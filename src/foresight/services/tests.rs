#![allow(clippy::unwrap_used)]

use super::*;
use crate::config::Hosts;
use crate::facts::{Bucket, GatewayZone, MappedOsd, OsdId};

/// Returns the services that stop with `node`, by kind and subject.
fn lost_with(survey: &Survey, node: &str) -> Vec<String> {
    let mut machines = Machines::new(survey, &Hosts::default());
    let services = find(survey, &Cluster::default(), &mut machines);
    let lost = machines.meant_by(node);
    assert!(!lost.is_empty(), "{node}");
    let losses = services
        .iter()
        .filter_map(|it| it.without(&lost, Starting::AsItIs));
    losses
        .map(|it| format!("{}:{}", it.kind.as_str(), it.subject))
        .collect()
}

fn with_gateways(mut survey: Survey, gateways: &[(&str, Option<&str>)]) -> Survey {
    let running = gateways.iter().map(|(host, zone)| Gateway {
        host: Some((*host).to_owned()),
        id: None,
        zone: zone.map(|it| GatewayZone {
            id: it.to_owned(),
            name: it.to_owned(),
            realm: None,
        }),
    });
    survey.health.gateways = Some([(GatewayKind::Rgw, running.collect())].into());
    survey
}

fn with_monitors(hosts: [&str; 3]) -> Survey {
    let names = ["a", "b", "c"].map(str::to_owned);
    let places = names
        .iter()
        .zip(hosts)
        .map(|(name, host)| (format!("mon.{name}"), host.to_owned()));
    let mut survey = Survey {
        places: Some(places.collect()),
        monitors: Some(names.clone().into()),
        ..Survey::default()
    };
    survey.health.quorum = names.into();
    survey
}

#[test]
fn each_zone_needs_a_gateway_of_its_own() {
    let (east, west) = (Some("east"), Some("west"));
    for (gateways, lost) in [
        (&[("n1", east)][..], &["gateways:rgw"][..]),
        (&[("n1", east), ("n2", east), ("n3", west)], &[]),
        (&[("n1", east), ("n2", west)], &["gateways:rgw/east"]),
        (&[("n1", east), ("n2", None)], &["gateways:rgw/east"]),
        (&[("n1", None), ("n2", east)], &["gateways:rgw/"]),
    ] {
        let survey = with_gateways(Survey::default(), gateways);
        assert_eq!(lost_with(&survey, "n1"), lost, "{gateways:?}");
    }
}

#[test]
fn machines_that_share_the_first_label_stop_one_by_one() {
    for hosts in [
        ["mon.dc1.org", "mon.dc2.org", "mon.dc3.org"],
        ["10.0.0.1", "10.0.0.2", "10.0.0.3"],
    ] {
        assert_eq!(lost_with(&with_monitors(hosts), hosts[1]), [""; 0]);
    }
    let on_one = with_monitors(["node1", "NODE1.example.org", "node2"]);
    assert_eq!(lost_with(&on_one, "node1.example.org"), ["monitors:"]);
}

#[test]
fn daemon_with_an_ambiguous_host_stops_with_each_candidate() {
    let monitors = with_monitors(["mon.dc1.org", "mon.dc2.org", "mon.dc3.org"]);
    let survey = with_gateways(monitors, &[("mon", None)]);
    assert_eq!(lost_with(&survey, "mon.dc2.org"), ["gateways:rgw"]);
}

#[test]
fn crush_host_has_the_domain_that_its_osds_report() {
    let mut survey = with_monitors(["ceph.dc1.org", "ceph.dc2.org", "ceph.dc3.org"]);
    let host = Bucket {
        name: "ceph".to_owned(),
        kind: "host".to_owned(),
        items: vec![0],
        ..Bucket::default()
    };
    survey.crush_map.buckets.insert(-2, host);
    survey.osd_map.osds.insert(OsdId(0), MappedOsd::default());
    let places = survey.places.as_mut().unwrap();
    places.insert("osd.0".to_owned(), "ceph.dc2.org".to_owned());
    assert_eq!(lost_with(&survey, "ceph.dc2.org"), [""; 0]);
    assert_eq!(lost_with(&survey, "ceph"), ["monitors:"]);
    let machines = Machines::new(&survey, &Hosts::default());
    let found = ["ceph.dc1.org", "ceph.dc2.org"].map(|it| machines.find(it));
    assert_eq!(found, [None, Some(0)]);
}
