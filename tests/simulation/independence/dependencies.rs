//! The pairs that really depend on each other. Each row must excuse at least one difference.

use super::Respect::{self, *};
use super::troubles::Trouble::*;
use super::{Care, Pair};

pub(super) struct Dependency {
    pub reason: &'static str,
    pub applies: fn(Pair) -> bool,
    pub respects: &'static [Respect],
}

/// Returns whether the silence or the mute of the old problem covers the fault too.
pub(super) fn is_taken_out(Pair { fault, old, care }: Pair) -> bool {
    match care {
        Care::Silenced => old.silence() == format!("--check {}", fault.found_by()),
        Care::Muted => matches!(
            (fault, old),
            (Quota(_, 100), Quota(..)) | (FileSystem(_), FileSystem(_))
        ),
        Care::Plain | Care::Acknowledged => false,
    }
}

pub(super) const DEPENDENCIES: &[Dependency] = &[
    Dependency {
        reason: "the administrator has silenced or muted the whole check that finds the fault",
        applies: is_taken_out,
        respects: &[Late, Wakes, SecondPerson, FirstStep, End],
    },
    Dependency {
        reason: "the old problem stops clients, and keeps waking people until it is acknowledged",
        applies: |it| {
            it.care == Care::Plain && matches!(it.old, Quota(..) | FileSystem(_) | Iscsi(_))
        },
        respects: &[Wakes, SecondPerson, FirstStep, End, Flood],
    },
    Dependency {
        reason: "the fault is a higher level of the old problem, which goes on after its repair",
        applies: |it| matches!((it.fault, it.old), (Storage(_), Storage(_))),
        respects: &[End],
    },
    Dependency {
        reason: "the storage is so full that the balancer finds no room for the data of an OSD",
        applies: |it| matches!((it.fault, it.old), (FullOsd(_), Storage(81..))),
        respects: &[FirstStep],
    },
];
