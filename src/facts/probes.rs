//! The services of cephadm that petanotify calls itself: NFS, and each ingress in front of S3.
//! Neither the service map nor Ceph's health shows whether they answer.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use super::GatewayKind;
use crate::stored::is_default;

/// What the clients of a called service speak.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, IntoStaticStr, VariantNames)]
pub enum ServiceProtocol {
    Nfs,
    /// Only the ingress is called, because the service map shows the gateways behind it.
    S3,
}

impl ServiceProtocol {
    pub(crate) const ALL: [Self; 2] = [Self::Nfs, Self::S3];

    pub(crate) fn gateway_kind(self) -> GatewayKind {
        match self {
            Self::Nfs => GatewayKind::Nfs,
            Self::S3 => GatewayKind::RgwIngress,
        }
    }

    /// Begins cephadm's name of each service. A [`Listing`] has the rest.
    pub(crate) fn prefix(self) -> &'static str {
        match self {
            Self::Nfs => "nfs.",
            Self::S3 => "ingress.",
        }
    }
}

/// The services of one protocol, by names such as `homes` or `rgw.s3`.
pub type Listing = BTreeMap<String, ListedService>;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListedService {
    pub endpoints: Vec<Endpoint>,
    pub spec: ServiceSpec,
    /// Set if Ceph shows that it has an ingress, but not its address.
    pub is_ingress_unlisted: bool,
    /// Set if its server or gateway itself listens on the virtual address. An NFS service can then
    /// have only one server.
    pub is_keepalive_only: bool,
}

impl ListedService {
    pub(crate) fn has_ingress(&self) -> bool {
        self.spec.ingress.is_some()
            || self.is_ingress_unlisted
            || self.is_keepalive_only
            || self.endpoints.iter().any(Endpoint::is_ingress)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Endpoint {
    pub role: EndpointRole,
    pub address: SocketAddr,
}

/// Who listens at an endpoint.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EndpointRole {
    Server {
        host: String,
    },
    /// haproxy, on the virtual address in front of the servers.
    Ingress,
}

impl Endpoint {
    pub(crate) fn is_ingress(&self) -> bool {
        self.role == EndpointRole::Ingress
    }

    pub(crate) fn is_server(&self) -> bool {
        !self.is_ingress()
    }

    pub(crate) fn server_host(&self) -> Option<&str> {
        match &self.role {
            EndpointRole::Server { host } => Some(host),
            EndpointRole::Ingress => None,
        }
    }
}

/// How NFS's NULL call, or a request to S3, has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallReply {
    Answered,
    /// haproxy has answered or hung up by itself, because it reaches no gateway.
    NoBackend,
    /// The machine is reached, but refuses the connection, or sends no reply over it.
    Silent,
    Unreachable,
}

/// What one pass has found. A listing is the last known one if Ceph has given none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Calls {
    pub nfs: Listing,
    pub s3: Listing,
    pub replies: BTreeMap<SocketAddr, CallReply>,
    /// According to cephadm, which is asked only if an endpoint does not answer.
    pub offline_hosts: BTreeSet<String>,
    /// Set if cephadm has not said which hosts are offline.
    pub are_hosts_unknown: bool,
    /// According to cephadm, up to 11 minutes ago. A pass asks only for keepalived, and only if a
    /// service with an ingress is out of reach.
    pub daemons: Option<Vec<CephadmDaemon>>,
}

/// What `ceph orch ls` says about a service and its ingress.
#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ServiceSpec {
    /// cephadm starts no server or gateway of an unmanaged service.
    pub is_unmanaged: bool,
    /// cephadm's name of the ingress. It is `ingress.nfs.NAME` only if `ceph nfs` has created it.
    pub ingress: Option<String>,
    pub is_ingress_unmanaged: bool,
    /// cephadm's name of the service behind the ingress, such as `rgw.s3`.
    pub backend: Option<String>,
    pub virtual_ips: Vec<IpAddr>,
    /// The port on which clients reach the virtual addresses.
    pub port: Option<u16>,
    pub has_tls: bool,
    pub is_keepalive_only: bool,
    /// Set if haproxy only relays the connections to S3 (`use_tcp_mode_over_rgw`, Ceph 21).
    pub is_tcp_mode: bool,
}

/// From `ceph orch ps`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CephadmDaemon {
    pub kind: DaemonKind,
    /// cephadm's name of its service, such as `nfs.homes`.
    pub service: String,
    pub host: String,
    /// Empty if cephadm names none.
    pub ports: Vec<u16>,
    /// `None` while it starts, or if cephadm does not know.
    pub is_running: Option<bool>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum DaemonKind {
    Nfs,
    Haproxy,
    Keepalived,
}

impl Calls {
    pub(crate) fn listing(&self, protocol: ServiceProtocol) -> &Listing {
        match protocol {
            ServiceProtocol::Nfs => &self.nfs,
            ServiceProtocol::S3 => &self.s3,
        }
    }

    pub(crate) fn services(&self) -> impl Iterator<Item = &ListedService> + Clone {
        self.nfs.values().chain(self.s3.values())
    }

    pub(crate) fn is_any_missing(&self) -> bool {
        self.replies.values().any(|it| *it != CallReply::Answered)
    }

    pub(crate) fn is_offline(&self, endpoint: &Endpoint) -> bool {
        endpoint
            .server_host()
            .is_some_and(|it| self.offline_hosts.contains(it))
    }

    /// Takes the name of an NFS service.
    pub(crate) fn is_stopped(&self, service: &str, server: &Endpoint) -> bool {
        self.daemons.iter().flatten().any(|daemon| {
            daemon.is_running == Some(false)
                && daemon.service.strip_prefix(ServiceProtocol::Nfs.prefix()) == Some(service)
                && server.server_host() == Some(&daemon.host)
                && (daemon.ports.is_empty() || daemon.ports.contains(&server.address.port()))
        })
    }

    /// Returns `None` if the service has no ingress, or cephadm has not listed the daemons.
    pub(crate) fn daemons_of_ingress(&self, spec: &ServiceSpec) -> Option<Vec<&CephadmDaemon>> {
        let (ingress, all) = spec.ingress.as_ref().zip(self.daemons.as_ref())?;
        Some(all.iter().filter(|it| it.service == *ingress).collect())
    }

    /// Returns whether no keepalived of the ingress runs, so that no host has its virtual address.
    pub(crate) fn lacks_keepalived(&self, spec: &ServiceSpec) -> Option<bool> {
        let mut daemons = self.daemons_of_ingress(spec)?.into_iter();
        Some(daemons.all(|it| it.kind != DaemonKind::Keepalived || it.is_running == Some(false)))
    }

    /// A call that this machine could not make counts as unreachable.
    pub(crate) fn reply(&self, endpoint: &Endpoint) -> CallReply {
        let reply = self.replies.get(&endpoint.address);
        reply.copied().unwrap_or(CallReply::Unreachable)
    }
}
