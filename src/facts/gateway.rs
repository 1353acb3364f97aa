//! Gateways and mirror daemons. Ceph's health does not change when they stop.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

use super::ServiceProtocol;

#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    IntoStaticStr,
    VariantArray,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum GatewayKind {
    Rgw,
    /// An NFS server in the service map, such as one that exports buckets.
    RgwNfs,
    /// A server or ingress of one of cephadm's NFS services, which petanotify calls itself.
    Nfs,
    /// A virtual address in front of S3 gateways, which petanotify calls itself.
    RgwIngress,
    Iscsi,
    Nvmeof,
    RbdMirror,
    CephfsMirror,
}

impl GatewayKind {
    pub(crate) fn all() -> impl Iterator<Item = GatewayKind> {
        Self::VARIANTS.iter().copied()
    }

    pub(crate) fn in_service_map() -> impl Iterator<Item = GatewayKind> {
        Self::all().filter(|kind| kind.protocol().is_none())
    }

    /// Returns `None` unless petanotify calls gateways of this kind itself.
    pub(crate) fn protocol(self) -> Option<ServiceProtocol> {
        (ServiceProtocol::ALL.into_iter()).find(|it| it.gateway_kind() == self)
    }

    /// Returns the name in the service map.
    pub(crate) fn as_str(self) -> &'static str {
        self.into()
    }

    /// Returns `None` for other services. Any program may register one, for however short a time.
    pub(crate) fn from_service(name: &str) -> Option<Self> {
        match name {
            "tcmu-runner" => Some(GatewayKind::Iscsi),
            "nfs" | "nfs-ganesha" => Some(GatewayKind::RgwNfs),
            _ => Self::in_service_map().find(|kind| kind.as_str() == name),
        }
    }

    /// Returns `false` for daemons that copy data to another cluster.
    pub(crate) fn serves_clients(self) -> bool {
        match self {
            Self::Rgw
            | Self::RgwNfs
            | Self::Nfs
            | Self::RgwIngress
            | Self::Iscsi
            | Self::Nvmeof => true,
            Self::RbdMirror | Self::CephfsMirror => false,
        }
    }
}

/// Identifies a daemon across restarts. Its key in the service map changes with each.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Gateway {
    pub host: Option<String>,
    /// `None` for iSCSI, which registers once for each image. Its hosts are counted instead.
    pub id: Option<String>,
    /// `None` if the daemon reports none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone: Option<GatewayZone>,
}

impl Gateway {
    /// Returns its id, or else its host.
    pub(crate) fn name(&self) -> &str {
        let name = self.id.as_deref().or(self.host.as_deref());
        name.unwrap_or_default()
    }

    /// Returns, for example, `s3.a on node1`. Gateways on several hosts may share an id.
    pub(crate) fn full_name(&self) -> String {
        match (&self.id, &self.host) {
            (Some(id), Some(host)) => format!("{id} on {host}"),
            _ => self.name().to_owned(),
        }
    }

    pub(crate) fn zone_id(&self) -> Option<&str> {
        self.zone.as_ref().map(|it| it.id.as_str())
    }
}

/// A zone of the object store, or a group of NVMe-oF gateways. No gateway of another can stand in.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct GatewayZone {
    /// Stays the same when the zone is renamed or joins a realm.
    pub id: String,
    pub name: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub realm: Option<String>,
}
