//! The particulars behind an [`Impact`](super::impact::Impact): which clients are restricted and
//! how, and which data is in danger.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::crush::placement::{Outlook, Placement};
use crate::crush::room::Shortage;
use crate::monitor::diagnosis::margins::PoolMargins;
use crate::monitor::effect::Restriction;
use crate::stored::is_default;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Consequences {
    pub restrictions: BTreeSet<Restriction>,
    pub do_requests_hang: bool,
    /// Set if a file system has only just become degraded, as it does while another metadata server
    /// takes over.
    pub may_be_takeover: bool,
    /// Placement groups without a usable copy on an OSD that is up.
    pub stranded_groups: u64,
    /// Set if groups are stale or unknown beside OSDs that are down, and Ceph has not listed the
    /// groups. Only that list shows whether they have a copy left.
    pub may_be_stranded: bool,
    /// Objects that Ceph knows of, but finds on no OSD that is up.
    pub unfound_objects: u64,
    /// Damaged placement groups that `ceph pg repair` could not mend.
    pub unrepaired_groups: u64,
    /// Placement groups whose data Ceph is moving. That can slow clients down.
    pub moving_groups: u64,
    /// `None` if no copy is missing, or if nothing is known about their restoring.
    pub placement: Option<Placement>,
    /// Set if the OSDs that are left may be too full for the missing copies.
    pub may_lack_room: bool,
    /// Set if they are.
    pub shortage: Option<Shortage>,
    pub pools: PoolMargins,
    /// Set if only a pool of Ceph itself is blocked, which no client uses.
    pub is_only_own_pool_blocked: bool,
    /// Set if clients would count as harmed but for a health check that is muted or ignored.
    pub is_harm_muted: bool,
    /// Set if that health check is in `checks.health.ignore`.
    pub is_harm_only_ignored: bool,
    /// Set if placement groups are in a state that usually passes within seconds.
    pub are_groups_paused: bool,
    /// Set if no placement group serves clients. Unlike [`Restriction::Everything`], this includes
    /// groups that are peering, and only changes words.
    pub are_all_groups_idle: bool,
    /// Also set if the manager has heard nothing of the other groups. It only changes words.
    pub may_all_groups_be_idle: bool,
    /// Set if groups are remapped, or an OSD was marked out too recently for the figures to show that.
    /// An OSD that is out may then still hold data.
    pub may_data_move: bool,
    /// The most likely time until all copies are restored. Half or double is as possible.
    pub repair_seconds: Option<u64>,
}

impl Consequences {
    pub(crate) fn has(&self, restriction: Restriction) -> bool {
        self.restrictions.contains(&restriction)
    }

    /// Returns the worst thing that is wrong with a file system.
    pub(crate) fn file_system(&self) -> Option<Restriction> {
        let mut worst_first = Restriction::OF_FILE_SYSTEMS.into_iter();
        worst_first.find(|it| self.has(*it))
    }

    /// Returns whether some data exists at most on OSDs that are down or were removed.
    pub(crate) fn is_data_stranded(&self) -> bool {
        let worst = self.pools.worst.as_ref();
        self.stranded_groups > 0
            || self.unfound_objects > 0
            || worst.is_some_and(|it| it.spare_for_data().is_none())
    }

    pub(crate) fn outlook(&self) -> Option<Outlook> {
        self.placement.as_ref().map(|it| it.outlook)
    }
}
