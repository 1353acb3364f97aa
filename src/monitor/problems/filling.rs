//! A pool grows so fast that Ceph will refuse writes within hours.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::monitor::harm::Urgency;
use crate::timing::jump::ClockJump;

/// What a pool grows towards.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Limit {
    FullOsd,
    ByteQuota,
    ObjectQuota,
}

/// Amounts are objects for [`Limit::ObjectQuota`], and otherwise bytes without their copies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Filling {
    pub limit: Limit,
    pub since: Timestamp,
    pub grown: u64,
    pub per_hour: u64,
    /// When writes stop at this speed. `None` if they have stopped.
    pub stop: Option<Timestamp>,
    pub urgency: Urgency,
}

impl Filling {
    pub(crate) fn has_stopped_writes(&self) -> bool {
        self.stop.is_none()
    }

    pub(crate) fn shift_times(&mut self, jump: ClockJump) {
        jump.shift_past([&mut self.since]);
        jump.shift_planned(&mut self.stop);
    }
}
