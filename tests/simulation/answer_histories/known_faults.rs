//! The stories in which petanotify is known to break its rules. Each must have exactly these
//! findings, exactly so often, so a fix has to delete its entries. Among the default seeds and those
//! of `tests/soak`, no entry excuses another story. With other seeds, these kinds only have to stay
//! rare. The explanations are model-labelled.

use std::collections::BTreeSet;

/// The seed, the kind of finding, and the number of its occurrences in the story.
pub(super) type KnownFaults = &'static [(u64, &'static str, usize)];

const END_AGAIN: &str = "a mail reports an end again";

pub(super) const IN_HISTORIES: KnownFaults = &[
    // The all-clear to a recipient of critical alerts repeats "Solved" of the mail before it.
    (9, END_AGAIN, 1),
    (189, END_AGAIN, 3),
];

pub(super) const IN_RESTLESS_HISTORIES: KnownFaults = &[
    // The first pass without a monitor sends a calm mail after an urgent one.
    (38, "promise 3: comfort without knowledge", 1),
    // The all-clear to a recipient of critical alerts repeats "Solved" of the mail before it.
    (62, END_AGAIN, 1),
    // A pass is killed before a new recipient's first mail, about a harm that is acknowledged. A
    // silence follows, so the mail counts as read.
    (87, "left with Calm: urgency", 2),
    (87, "promise 1: no urgent mail says Hanging", 3),
];

pub(super) fn kinds() -> BTreeSet<&'static str> {
    let all = IN_HISTORIES.iter().chain(IN_RESTLESS_HISTORIES);
    all.map(|(_, kind, _)| *kind).collect()
}
