#![allow(clippy::unwrap_used)]

use serde_json::json;

use super::*;
use crate::clients::ceph::orchestrator::parse_specs;

const SERVICES: &[u8] =
    include_bytes!("../../../../tests/fixtures/cephadm/nfs/nfs-cluster-info.json");

fn parse_services(printed: &[u8], known: &Listing) -> anyhow::Result<Listing> {
    Ok(parse_listing(printed, known, None)?.services)
}

fn addresses(service: &ListedService) -> Vec<String> {
    let endpoints = service.endpoints.iter();
    endpoints.map(|it| it.address.to_string()).collect()
}

#[test]
fn recorded_answers_give_servers_and_virtual_addresses() {
    let services = parse_services(SERVICES, &Listing::new()).unwrap();
    let shown = |name: &str| {
        let show = |it: &Endpoint| format!("{}@{}", it.server_host().unwrap_or(""), it.address);
        services[name]
            .endpoints
            .iter()
            .map(show)
            .collect::<Vec<_>>()
            .join(" ")
    };
    assert_eq!(shown("a"), "n2@127.77.0.2:2049");
    assert_eq!(
        shown("i"),
        "n2@127.77.0.2:12060 n3@127.77.0.3:12060 @127.77.0.100:2060"
    );
    assert_eq!(shown("k"), "n3@127.77.0.101:2070");
}

#[test]
fn malformed_list_forgets_no_service() {
    let known = parse_services(SERVICES, &Listing::new()).unwrap();
    for text in ["", "[]", "null", r#"{"error": "x"}"#, r#"{"a": {}}"#] {
        assert!(parse_services(text.as_bytes(), &known).is_err(), "{text}");
    }
    let odd = br#"{"a": {"backend": [{"hostname": "n2", "ip": "n2", "port": null}]}}"#;
    assert_eq!(parse_services(odd, &known).unwrap()["a"], known["a"]);
}

#[test]
fn ingress_mode_decides_whether_there_is_a_haproxy() {
    for (mode, expected) in [
        ("keepalive-only", &["127.0.0.9:2049"][..]),
        ("haproxy-standard", &["127.0.0.2:2049", "127.0.0.9:9049"]),
    ] {
        let answer = json!({"a": {
            "backend": [{"hostname": "n2", "ip": "127.0.0.2", "port": 2049}],
            "virtual_ip": "127.0.0.9", "port": 9049, "monitor_port": 1024, "ingress_mode": mode,
        }});
        let services = parse_services(answer.to_string().as_bytes(), &Listing::new()).unwrap();
        assert_eq!(addresses(&services["a"]), expected);
    }
}

#[test]
fn ingress_that_ceph_leaves_out_comes_from_the_spec_and_outlasts_its_failure() {
    let info = json!({"a": {"backend": [{"hostname": "n2", "ip": "127.0.0.2", "port": 12049}]}});
    let info = info.to_string().into_bytes();
    for (keepalive_only, expected) in [
        (true, &["127.0.0.9:12049"][..]),
        (false, &["127.0.0.2:12049", "127.0.0.9:2049"]),
    ] {
        let services = json!([
            {"service_type": "nfs", "service_name": "nfs.a"},
            {"service_type": "ingress", "service_name": "ingress.front", "spec": {
                "backend_service": "nfs.a", "virtual_ip": "127.0.0.9/8", "frontend_port": 2049,
                "keepalive_only": keepalive_only,
            }},
        ]);
        let specs = parse_specs(services.to_string().as_bytes()).unwrap();
        let listed = parse_listing(&info, &Listing::new(), Some(&specs.nfs)).unwrap();
        assert_eq!(addresses(&listed.services["a"]), expected);
        assert_eq!(
            parse_services(&info, &listed.services).unwrap(),
            listed.services
        );
    }
}

#[test]
fn virtual_address_may_have_a_prefix_length() {
    for (virtual_ip, expected) in [
        ("192.0.2.1/24", "192.0.2.1:9049"),
        ("2001:db8::1/64", "[2001:db8::1]:9049"),
    ] {
        let answer = json!({"a": {
            "deployment_type": "active-passive", "backend": [], "virtual_ip": virtual_ip,
            "port": 9049, "monitor_port": 1024, "ingress_mode": "haproxy-standard",
        }});
        let services = parse_services(answer.to_string().as_bytes(), &Listing::new()).unwrap();
        assert_eq!(addresses(&services["a"]), [expected]);
    }
}

#[test]
fn port_of_a_standalone_service_is_not_that_of_an_ingress() {
    let info = json!({"a": {
        "deployment_type": "standalone", "virtual_ip": null, "port": 12049,
        "backend": [{"hostname": "n2", "ip": "127.0.0.2", "port": 12049}],
    }});
    let info = info.to_string().into_bytes();
    assert!(!parse_services(&info, &Listing::new()).unwrap()["a"].has_ingress());

    // Ceph does not see an ingress with a custom name.
    let spec = ServiceSpec {
        virtual_ips: vec![[127, 0, 0, 9].into()],
        port: Some(2049),
        ..ServiceSpec::default()
    };
    let specs = [("a".to_owned(), spec)].into();
    let listed = parse_listing(&info, &Listing::new(), Some(&specs)).unwrap();
    let expected = ["127.0.0.2:12049", "127.0.0.9:2049"];
    assert_eq!(addresses(&listed.services["a"]), expected);
}
