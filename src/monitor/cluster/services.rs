//! What serves clients beside the OSDs: gateways, NFS, ingresses, and PetaSAN's iSCSI and replication.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::services::gateways::GatewayService;
use super::services::probed::ProbedServices;
use crate::config::CheckName;
use crate::facts::{GatewayKind, ServiceProtocol};
use crate::stored::is_default;
use crate::timing::jump::ClockJump;

pub(crate) mod gateways;
pub(crate) mod iscsi;
pub(crate) mod probed;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Services {
    pub gateways: BTreeMap<GatewayKind, GatewayService>,
    pub nfs: ProbedServices,
    pub s3_ingresses: ProbedServices,
    pub iscsi: iscsi::IscsiState,
    /// Identifies the last failure of each replication job
    /// ([`FailedReplication::modify_index`](crate::facts::FailedReplication::modify_index)), so
    /// that each failure is reported only once. The key is the job's number.
    pub failed_jobs: BTreeMap<String, u64>,
}

impl Services {
    pub(crate) fn called(&self, protocol: ServiceProtocol) -> &ProbedServices {
        match protocol {
            ServiceProtocol::Nfs => &self.nfs,
            ServiceProtocol::S3 => &self.s3_ingresses,
        }
    }

    pub(crate) fn all_probed(&self) -> impl Iterator<Item = (ServiceProtocol, &ProbedServices)> {
        (ServiceProtocol::ALL.into_iter()).map(|it| (it, self.called(it)))
    }

    pub(super) fn shift_times(&mut self, jump: ClockJump) {
        jump.shift_past(
            self.gateways
                .values_mut()
                .flat_map(GatewayService::times_mut),
        );
        jump.shift_past(self.nfs.times_mut());
        jump.shift_past(self.s3_ingresses.times_mut());
        jump.shift_past(self.iscsi.times_mut());
    }

    pub(super) fn forget(&mut self, check: CheckName) {
        match check {
            CheckName::Nodes => self.iscsi.stop_watching(),
            CheckName::Health => *self = std::mem::take(self).without_ceph(),
            CheckName::Capacity | CheckName::Osds => {}
        }
    }

    /// Returns what is known from Consul.
    pub(super) fn without_ceph(self) -> Self {
        Services {
            iscsi: self.iscsi,
            failed_jobs: self.failed_jobs,
            ..Services::default()
        }
    }
}
