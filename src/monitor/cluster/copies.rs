//! Since when copies of data have been missing, and how their repair goes.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::monitor::diagnosis::repair::RepairProgress;
use crate::monitor::diagnosis::standstill::RecoveryWatch;
use crate::stored::is_default;
use crate::timing::jump::ClockJump;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Copies {
    /// Since when copies of data have been missing; `None` if none is missing, or if Ceph is
    /// restoring them.
    pub lacks_copies_since: Option<Timestamp>,
    pub repair: Option<RepairProgress>,
    pub recovery: Option<RecoveryWatch>,
}

impl Copies {
    pub(super) fn shift_times(&mut self, jump: ClockJump) {
        jump.shift_past(&mut self.lacks_copies_since);
        if let Some(repair) = &mut self.repair {
            jump.shift_past([&mut repair.began, &mut repair.fell]);
        }
        if let Some(watch) = &mut self.recovery {
            jump.shift_past([&mut watch.asked, &mut watch.answered, &mut watch.moved]);
            jump.shift_past(watch.stirred.iter_mut().chain(&mut watch.unanswered_since));
            jump.shift_past(watch.baseline.iter_mut().map(|it| &mut it.at));
            for group in watch.groups.values_mut() {
                jump.shift_past(
                    group
                        .hangs_since
                        .iter_mut()
                        .chain(&mut group.counted_from_log),
                );
            }
        }
    }
}
