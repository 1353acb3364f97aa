//! What can be wrong with PetaSAN's iSCSI disks.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::text::name::Name;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum IscsiFault {
    /// The disk should run, but no node serves it. Contains the nodes that served it last.
    Unserved(BTreeSet<Name>),
    /// PetaSAN forgot the disk when the cluster started. The disk stays off until an administrator
    /// starts it.
    Forgotten,
    Leaderless,
    /// These disks have lost paths, or have all paths on one node although several nodes serve
    /// iSCSI.
    FewPaths(BTreeSet<Name>),
    FencingOff,
}

impl IscsiFault {
    pub(crate) fn is_outage(&self) -> bool {
        match self {
            IscsiFault::Unserved(_) | IscsiFault::Forgotten | IscsiFault::Leaderless => true,
            IscsiFault::FewPaths(_) | IscsiFault::FencingOff => false,
        }
    }
}
