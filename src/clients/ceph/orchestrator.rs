//! Asks cephadm for its services, daemons and hosts.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

use anyhow::ensure;
use serde::Deserialize;
use serde_json::Value;

use super::answer::parse_json;
use super::{Question, Session, parse};
use crate::facts::{
    CephadmDaemon, DaemonKind, Endpoint, EndpointRole, ListedService, Listing, ServiceProtocol,
    ServiceSpec,
};

/// Ceph's words if the module `cephadm` is enabled, but not chosen as the orchestrator.
const NO_ORCHESTRATOR: &str = "No orchestrator configured";

/// The answer to `ceph orch ls`.
#[derive(Debug, Default)]
pub(crate) struct Specs {
    pub nfs: BTreeMap<String, ServiceSpec>,
    /// Each ingress in front of S3 gateways.
    pub s3: Listing,
}

pub(crate) fn ask_specs(session: &Session, limit: Duration) -> anyhow::Result<Specs> {
    let reply = session.ask(&Question::to_manager("orch ls"), limit);
    parse(&reply, parse_specs)
}

pub(crate) fn is_off(error: &anyhow::Error) -> bool {
    format!("{error:#}").contains(NO_ORCHESTRATOR)
}

#[derive(Deserialize)]
struct Service {
    service_type: String,
    service_name: String,
    #[serde(default)]
    unmanaged: bool,
    /// Its fields depend on the type, and cephadm prints them as the administrator wrote them.
    #[serde(default)]
    spec: Value,
}

impl Service {
    fn backend(&self) -> Option<&str> {
        let backend = self.spec["backend_service"].as_str();
        backend.filter(|_| self.service_type == "ingress")
    }

    fn short_name(&self, protocol: ServiceProtocol) -> String {
        let name = &self.service_name;
        name.strip_prefix(protocol.prefix()).unwrap_or(name).into()
    }

    fn ingress_spec(&self) -> ServiceSpec {
        let spec = &self.spec;
        let listed = spec["virtual_ips_list"].as_array().into_iter().flatten();
        let networks = listed
            .chain([&spec["virtual_ip"]])
            .filter_map(Value::as_str);
        ServiceSpec {
            is_unmanaged: false,
            ingress: Some(self.service_name.clone()),
            is_ingress_unmanaged: self.unmanaged,
            backend: self.backend().map(str::to_owned),
            virtual_ips: networks.filter_map(parse_virtual_ip).collect(),
            port: parse_port(&spec["frontend_port"]),
            has_tls: spec["ssl"] == true || !spec["ssl_cert"].is_null(),
            is_keepalive_only: spec["keepalive_only"] == true,
            is_tcp_mode: spec["use_tcp_mode_over_rgw"] == true,
        }
    }

    /// Returns the port of these S3 gateways, and whether it has TLS. The defaults are cephadm's.
    fn gateway_port(&self) -> (u16, bool) {
        let has_tls = self.spec["ssl"] == true;
        let default = if has_tls { 443 } else { 80 };
        (
            parse_port(&self.spec["rgw_frontend_port"]).unwrap_or(default),
            has_tls,
        )
    }
}

/// Reads an address such as `192.0.2.1/24`, with or without the length of its prefix.
pub(super) fn parse_virtual_ip(text: &str) -> Option<IpAddr> {
    text.split('/').next()?.parse().ok()
}

fn parse_port(port: &Value) -> Option<u16> {
    (u16::deserialize(port).ok()).or_else(|| port.as_str()?.parse().ok())
}

pub(super) fn parse_specs(printed: &[u8]) -> anyhow::Result<Specs> {
    let services: Vec<Service> = parse_json(printed)?;
    ensure!(!services.is_empty(), "it lists no service at all");
    let mut specs = Specs::default();
    for service in &services {
        if service.service_type == "nfs" {
            let name = &*service.service_name;
            let ingress = services.iter().find(|it| it.backend() == Some(name));
            let spec = ServiceSpec {
                is_unmanaged: service.unmanaged,
                ..ingress.map(Service::ingress_spec).unwrap_or_default()
            };
            (specs.nfs).insert(service.short_name(ServiceProtocol::Nfs), spec);
        } else if let Some(name) = service.backend().filter(|it| it.starts_with("rgw.")) {
            let backend = services.iter().find(|it| it.service_name == name);
            let mut spec = ServiceSpec {
                is_unmanaged: backend.is_none_or(|it| it.unmanaged),
                ..service.ingress_spec()
            };
            // Without haproxy, clients reach the gateway of the host that has the virtual address.
            if let Some(gateways) = backend.filter(|_| spec.is_keepalive_only) {
                let (port, has_tls) = gateways.gateway_port();
                (spec.port, spec.has_tls) = (Some(port), has_tls);
            }
            (specs.s3).insert(service.short_name(ServiceProtocol::S3), ingress_of_s3(spec));
        }
    }
    Ok(specs)
}

fn ingress_of_s3(spec: ServiceSpec) -> ListedService {
    let endpoints = spec.virtual_ips.iter().filter_map(|ip| {
        Some(Endpoint {
            role: EndpointRole::Ingress,
            address: (*ip, spec.port?).into(),
        })
    });
    let endpoints: Vec<Endpoint> = endpoints.collect();
    ListedService {
        is_ingress_unlisted: endpoints.is_empty(),
        is_keepalive_only: spec.is_keepalive_only,
        endpoints,
        spec,
    }
}

/// Asks for each kind by itself, because a list with all OSDs can have megabytes.
pub(crate) fn ask_daemons(
    session: &Session,
    kinds: &[DaemonKind],
    limit: Duration,
) -> anyhow::Result<Vec<CephadmDaemon>> {
    let question =
        |kind: &DaemonKind| Question::to_manager("orch ps").with_option("daemon_type", kind.into());
    let questions: Vec<Question> = kinds.iter().map(question).collect();
    let mut daemons = Vec::new();
    for (reply, kind) in session.ask_all(&questions, limit).iter().zip(kinds) {
        daemons.extend(parse(reply, |printed| parse_daemons(printed, *kind))?);
    }
    Ok(daemons)
}

fn parse_daemons(printed: &[u8], kind: DaemonKind) -> anyhow::Result<Vec<CephadmDaemon>> {
    #[derive(Deserialize)]
    struct Daemon {
        daemon_type: String,
        #[serde(default)]
        service_name: String,
        hostname: Option<String>,
        ports: Option<Vec<u16>>,
        status_desc: Option<String>,
    }
    let mut daemons: Vec<Daemon> = parse_json(printed)?;
    daemons.retain(|it| it.daemon_type == <&str>::from(kind));
    let placed = daemons.into_iter().filter_map(|daemon| {
        Some(CephadmDaemon {
            kind,
            service: daemon.service_name,
            host: daemon.hostname?,
            ports: daemon.ports.unwrap_or_default(),
            is_running: match daemon.status_desc.as_deref() {
                Some("running") => Some(true),
                Some("stopped" | "error" | "host is offline") => Some(false),
                _ => None,
            },
        })
    });
    Ok(placed.collect())
}

pub(crate) fn ask_offline_hosts(
    session: &Session,
    limit: Duration,
) -> anyhow::Result<BTreeSet<String>> {
    let reply = session.ask(&Question::to_manager("orch host ls"), limit);
    parse(&reply, parse_offline_hosts)
}

fn parse_offline_hosts(printed: &[u8]) -> anyhow::Result<BTreeSet<String>> {
    #[derive(Deserialize)]
    struct Host {
        hostname: String,
        #[serde(default)]
        status: String,
    }
    let mut hosts: Vec<Host> = parse_json(printed)?;
    hosts.retain(|it| it.status.eq_ignore_ascii_case("offline"));
    Ok(hosts.into_iter().map(|it| it.hostname).collect())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use serde_json::json;

    use super::*;

    #[test]
    fn recorded_answer_gives_the_offline_hosts() {
        let printed = include_bytes!("../../../tests/fixtures/cephadm/nfs/orch-host-ls.json");
        let offline = parse_offline_hosts(printed).unwrap();
        assert_eq!(offline, ["n3".to_owned()].into());
    }

    #[test]
    fn ingress_without_haproxy_is_called_at_the_port_of_its_gateways() {
        for (gateways, expected) in [
            (json!({"rgw_frontend_port": 7480}), (7480, false)),
            (json!({"ssl": true}), (443, true)),
            (Value::Null, (80, false)),
        ] {
            let spec = json!({"backend_service": "rgw.s3", "virtual_ip": "192.0.2.1/24", "keepalive_only": true});
            let answer = json!([
                {"service_type": "ingress", "service_name": "ingress.front", "spec": spec},
                {"service_type": "rgw", "service_name": "rgw.s3", "spec": gateways},
            ]);
            let service = &parse_specs(answer.to_string().as_bytes()).unwrap().s3["front"];
            let port = service.endpoints[0].address.port();
            assert_eq!((port, service.spec.has_tls), expected);
            assert!(service.is_keepalive_only);
        }
    }

    #[test]
    fn each_virtual_address_of_s3_is_an_endpoint() {
        for (mut spec, expected) in [
            (
                json!({"virtual_ip": "192.0.2.1/24", "frontend_port": 443}),
                "192.0.2.1:443",
            ),
            (
                json!({"virtual_ip": "2001:db8::1", "frontend_port": "80"}),
                "[2001:db8::1]:80",
            ),
            (
                json!({"virtual_ips_list": ["192.0.2.1/24", "192.0.2.2/24"], "frontend_port": 80}),
                "192.0.2.1:80 192.0.2.2:80",
            ),
            (
                json!({"virtual_ip": "s3.example.org", "frontend_port": 80}),
                "",
            ),
            (
                json!({"virtual_ip": "192.0.2.1", "frontend_port": 70_000}),
                "",
            ),
        ] {
            spec["backend_service"] = "rgw.s3".into();
            let answer =
                json!([{"service_type": "ingress", "service_name": "ingress.front", "spec": spec}]);
            let service = &parse_specs(answer.to_string().as_bytes()).unwrap().s3["front"];
            let addresses = service.endpoints.iter().map(|it| it.address.to_string());
            assert_eq!(addresses.collect::<Vec<_>>().join(" "), expected);
            assert_eq!(service.is_ingress_unlisted, expected.is_empty());
        }
    }
}
