//! The stories in which petanotify is known to break its rules. Each must have exactly this
//! finding, exactly so often, so a fix has to delete its entry. Among the default seeds, no entry
//! excuses another story. Beyond them, these kinds only have to stay rare.

use std::collections::BTreeSet;

/// The kind of finding, and each seed with the number of occurrences in its story.
pub(super) type KnownFaults = &'static [(&'static str, &'static [(u64, usize)])];

pub(super) const IN_HISTORIES: KnownFaults = &[
    // The all-clear to a recipient of critical alerts repeats "Solved" of the mail before it.
    ("a mail reports an end again", &[(9, 1), (189, 3)]),
    // A pass is killed just before it sends "no longer urgent", and the next does not send it.
    ("left with Alarm: urgency", &[(22, 104)]),
];

pub(super) const IN_RESTLESS_HISTORIES: KnownFaults = &[
    // These two are the same as above.
    ("a mail reports an end again", &[(62, 1)]),
    ("left with Alarm: urgency", &[(57, 1)]),
    // Good news to the second person says "now" because of a new harm, and no relief follows.
    ("left with Alarm: urgency", &[(98, 2)]),
    // An acknowledged OSD returns, fails again before a mail calls it solved, and gets no mail.
    (
        "promise 2: what stays down is in no mail",
        &[(7, 1), (18, 1), (96, 1)],
    ),
    // The row "stays down" applies only once, but the judge expects it each time.
    (
        "promise 2: what came and went, and now stays down, gets no mail",
        &[(68, 2), (70, 1), (88, 1), (94, 4)],
    ),
    // The first pass without a monitor sends a calm mail after an urgent one.
    ("promise 3: comfort without knowledge", &[(38, 1)]),
    // For a recipient of critical alerts, 70 minutes after the all-clear.
    (
        "promise 5: what is back begins another thread",
        &[(33, 2), (50, 2)],
    ),
    // A single pass without a monitor lies between the two mails.
    ("on call: a takeover is told twice", &[(23, 1)]),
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
