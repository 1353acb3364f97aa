//! The further questions to Ceph, and when they are repeated.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::facts::OsdId;
use crate::monitor::age;
use crate::text::name::Name;
use crate::timing::{MAX_QUESTION_INTERVAL, MIN_QUESTION_INTERVAL};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Inquiry {
    /// A hash of what is wrong; `None` if nothing is.
    pub(crate) situation: Option<u64>,
    /// Set if the schedule asks for all questions. Crash reports are asked for more often.
    pub(crate) is_due: bool,
    /// A hash of what the maps and groups depend on; `None` if they are not asked for.
    pub(crate) figures: Option<u64>,
    /// The pools that grow unusually fast.
    pub(crate) growing_pools: BTreeSet<Name>,
    pub questions: Questions,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Questions {
    pub details: bool,
    pub osd_map: bool,
    pub crush_map: bool,
    pub groups: bool,
    /// How far the groups are that recover or backfill.
    pub recovered: bool,
    pub osd_space: bool,
    pub log: bool,
    pub crashes: bool,
    pub disks: bool,
    pub latencies: bool,
    pub balancer: bool,
    pub places: bool,
    pub ranks: bool,
    pub metadata: Vec<OsdId>,
}

impl Questions {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Questions::default()
    }
}

/// When the questions about a situation were asked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct InquirySchedule {
    pub(crate) situation: u64,
    pub first: Timestamp,
    pub last: Timestamp,
}

impl InquirySchedule {
    /// Each interval is half as long as the situation has lasted: minute 0, 1, 2, 3, 5, 8, 12, 18.
    pub(crate) fn is_due(self, now: Timestamp) -> bool {
        let interval =
            (age(self.first, self.last) / 2).clamp(MIN_QUESTION_INTERVAL, MAX_QUESTION_INTERVAL);
        age(self.last, now) >= interval
    }
}
