//! The damage that a disk counts long before its overall verdict (SMART) fails.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

/// The state stores these names and numbers. Each number is a bit of a byte.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, IntoStaticStr,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Counter {
    Reallocated = 0,
    Pending = 1,
    Uncorrectable = 2,
    GrownDefects = 3,
    UncorrectedErrors = 4,
    MediaErrors = 5,
    /// The used part of an NVMe disk's spare blocks, in percent. 0 while the rest is far from the
    /// disk's threshold, because healthy disks use some too.
    SpareUsed = 6,
}

impl Counter {
    pub(crate) fn as_str(self) -> &'static str {
        self.into()
    }
}

pub type Counts = BTreeMap<Counter, u32>;

/// Returns a number by which disks can be sorted, from the least damage to the most.
pub(crate) fn total_damage(counts: &Counts) -> u64 {
    counts.values().copied().map(u64::from).sum()
}
