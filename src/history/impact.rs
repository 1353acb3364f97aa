//! What an incident has meant for clients and data.

use serde::{Deserialize, Serialize};

use crate::monitor::Topic;
use crate::monitor::assessment::impact::{ClientAccess, DataRedundancy};
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::HarmLevel;
use crate::stored::is_default;

/// What an incident meant for clients and data.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct PastImpact {
    #[serde(skip_serializing_if = "is_default")]
    pub clients: ClientEffect,
    #[serde(skip_serializing_if = "is_default")]
    pub data: DataEffect,
}

/// From least to worst.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ClientEffect {
    #[default]
    None,
    Unknown,
    Waiting,
    ReadOnly,
    Unreachable,
}

/// From least to worst.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum DataEffect {
    #[default]
    None,
    CopiesMissing,
    Damaged,
}

impl PastImpact {
    pub(super) fn of(cluster: &Cluster, topic: Topic) -> PastImpact {
        let assessment = cluster.assessment();
        let is_blind = matches!(
            assessment.pool_access(),
            ClientAccess::Unknown | ClientAccess::NoMonitor
        );
        let clients = match assessment.harm_seen_at_clients(topic) {
            HarmLevel::Waiting => ClientEffect::Waiting,
            HarmLevel::ReadOnly => ClientEffect::ReadOnly,
            HarmLevel::Unreachable => ClientEffect::Unreachable,
            _ if is_blind && topic == Topic::Outage => ClientEffect::Unknown,
            _ => ClientEffect::None,
        };
        let Some(impact) = assessment.impact().filter(|_| topic == Topic::Outage) else {
            let data = DataEffect::None;
            return PastImpact { clients, data };
        };
        let data = match impact.data {
            DataRedundancy::Complete | DataRedundancy::Unknown => DataEffect::None,
            DataRedundancy::Damaged => DataEffect::Damaged,
            _ => DataEffect::CopiesMissing,
        };
        PastImpact { clients, data }
    }

    pub(crate) fn is_unknown(self) -> bool {
        self.clients == ClientEffect::Unknown
    }

    pub(crate) fn harms_clients(self) -> bool {
        self.clients >= ClientEffect::Waiting
    }
}
