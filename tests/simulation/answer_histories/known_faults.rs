//! The stories in which petanotify is known to break its rules. Each must have exactly this
//! finding, exactly so often, so a fix has to delete its entry. Among the default seeds, no entry
//! excuses another story. Beyond them, these kinds only have to stay rare.

use std::collections::BTreeSet;

/// The kind of finding, and each seed with the number of occurrences in its story.
pub(super) type KnownFaults = &'static [(&'static str, &'static [(u64, usize)])];

pub(super) const IN_HISTORIES: KnownFaults = &[
    // The all-clear to a recipient of critical alerts repeats "Solved" of the mail before it.
    ("a mail reports an end again", &[(9, 1), (189, 3)]),
];

pub(super) const IN_RESTLESS_HISTORIES: KnownFaults = &[
    // This is the same as above.
    ("a mail reports an end again", &[(62, 1)]),
    // The send reason "stays down" applies only once, but the judge expects it each time.
    (
        "promise 2: what came and went, and now stays down, gets no mail",
        &[(68, 2), (70, 1), (88, 1), (94, 4)],
    ),
    // A pass is killed before a new recipient's first mail, about a harm that is acknowledged. A
    // silence follows, so the mail counts as read.
    ("left with Calm: urgency", &[(87, 2)]),
    ("promise 1: no urgent mail says Hanging", &[(87, 3)]),
    // The first pass without a monitor sends a calm mail after an urgent one.
    ("promise 3: comfort without knowledge", &[(38, 1)]),
];

pub(super) fn kinds() -> BTreeSet<&'static str> {
    let all = IN_HISTORIES.iter().chain(IN_RESTLESS_HISTORIES);
    all.map(|(kind, _)| *kind).collect()
}

/// Returns the kind, the seed and the count of each pin.
pub(super) fn pins(known: KnownFaults) -> impl Iterator<Item = (&'static str, u64, usize)> {
    known
        .iter()
        .flat_map(|(kind, stories)| stories.iter().map(|(seed, count)| (*kind, *seed, *count)))
}
