//! The figures of a problem with gateways.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::facts::GatewayKind;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GatewayCount {
    InServiceMap {
        kind: GatewayKind,
        running: u64,
        expected: u64,
    },
    /// Of the services that petanotify calls.
    Silent(GatewayKind, u64),
}

impl fmt::Display for GatewayCount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            GatewayCount::InServiceMap {
                kind,
                running,
                expected,
            } => {
                write!(f, "{running} of {expected} {} daemons run", kind.as_str())
            }
            GatewayCount::Silent(kind, number) => {
                write!(
                    f,
                    "{number} {} daemons or services stay silent",
                    kind.as_str()
                )
            }
        }
    }
}
