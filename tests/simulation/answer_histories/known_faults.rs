//! The stories in which petanotify is known to break its rules. Each must have exactly this
//! finding, so a fix has to delete its entry. No entry excuses another story.

/// The kind of finding, and the seeds.
pub(super) type KnownFaults = &'static [(&'static str, &'static [u64])];

pub(super) const IN_HISTORIES: KnownFaults = &[
    // The all-clear to a recipient of critical alerts repeats "Solved" of the mail before it.
    ("a mail reports an end again", &[9, 189]),
    // A pass is killed just before it sends "no longer urgent", and the next does not send it.
    ("left with Alarm: urgency", &[22]),
];

pub(super) const IN_RESTLESS_HISTORIES: KnownFaults = &[
    // These two are the same as above.
    ("a mail reports an end again", &[62]),
    ("left with Alarm: urgency", &[57]),
    // Good news to the second person says "now" because of a new harm, and no relief follows.
    ("left with Alarm: urgency", &[98]),
    // An acknowledged OSD returns, fails again before a mail calls it solved, and gets no mail.
    ("promise 2: what stays down is in no mail", &[7, 18, 96]),
    // The row "stays down" applies only once, but the judge expects it each time.
    (
        "promise 2: what came and went, and now stays down, gets no mail",
        &[68, 70, 88, 94],
    ),
    // The first pass without a monitor sends a calm mail after an urgent one.
    ("promise 3: comfort without knowledge", &[38]),
    // For a recipient of critical alerts, 70 minutes after the all-clear.
    ("promise 5: what is back begins another thread", &[33, 50]),
    // A single pass without a monitor lies between the two mails.
    ("on call: a takeover is told twice", &[23]),
];
