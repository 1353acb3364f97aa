//! What a node knows about the other nodes that share the state.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::stored::is_default;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leader {
    pub node: String,
    /// The leader increases this number in every pass, to show that it is alive.
    pub beat: u64,
    /// Set if the leader can neither check the cluster nor send mail. Another node may then take
    /// over.
    #[serde(default)]
    pub yields: bool,
    /// Set if it yields only because no monitor has answered it, and no mail says so yet.
    #[serde(default, skip_serializing_if = "is_default")]
    pub monitor_loss: Option<MonitorLoss>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MonitorLoss {
    /// Perhaps only the leader is cut off, so its next pass does not report the loss.
    Unconfirmed,
    /// The next pass reports it. Another node reaches no monitor either, or has had the time to
    /// take over.
    Confirmed,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Replica {
    pub me: String,
    /// The version of the shared state that this node last read or wrote: the `ModifyIndex` of the
    /// key in Consul. 0 if there was no shared state.
    pub index: u64,
    /// The value of `Cluster::revision` when this node's state was last equal to the shared one.
    pub revision: u64,
    /// Set if this state contains changes that the shared one lacks.
    pub is_ahead: bool,
    /// When Consul last answered this node and had a quorum, that is, most of its servers were
    /// running.
    pub last_quorum: Option<Timestamp>,
    /// The number of seconds between the last two passes in which Consul had a quorum.
    pub interval: u64,
    /// The number of consecutive passes in which the state could not be shared.
    pub unshared_passes: u32,
    /// The number of consecutive passes in which the leader's `beat` did not change. After
    /// `MAX_STALE_BEATS` such passes, the leader counts as dead.
    pub stale_beats: u32,
    /// The leader's `beat` in the last pass.
    pub beat: u64,
    /// The number of consecutive passes in which this node, as the leader, could neither check the
    /// cluster nor send mail.
    pub failed_passes: u32,
    /// When this node last gave up the lead, because it could neither check the cluster nor send
    /// mail.
    pub yielded: Option<Timestamp>,
    /// When this node last offered the lead because of a [`MonitorLoss`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost_monitors: Option<Timestamp>,
    /// The nodes whose Consul events have arrived. A node sends such events while it can't share
    /// the state. The value contains the id of the node's last event, and the number of passes
    /// since that event arrived.
    pub heard: BTreeMap<String, (String, u32)>,
    pub is_refused: bool,
    /// Set if another node took over or reported something during this pass. This node then sends
    /// no more mail.
    #[serde(skip)]
    pub is_overtaken: bool,
    /// Set while this node is the leader. Contains the entry with which it names itself as the
    /// leader in the shared state, and the name of the previous leader.
    #[serde(skip)]
    pub claim: Option<(Leader, String)>,
}

/// If the leader's `beat` has not changed for this many passes, assume that the leader no longer
/// runs petanotify, even if its machine is up.
const MAX_STALE_BEATS: u32 = 5;

impl Replica {
    pub(crate) fn is_leader_overdue(&self) -> bool {
        self.stale_beats >= MAX_STALE_BEATS
    }
}
