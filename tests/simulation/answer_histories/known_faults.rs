//! The stories in which petanotify is known to break its rules, and those in which the judge errs.
//! Each must have exactly these findings, exactly so often, so a fix has to delete its entries.
//! Among the default seeds and those of `tests/run --soak`, no entry excuses another story. With other
//! seeds, these kinds only have to stay rare. The explanations are model-labelled.

use std::collections::BTreeSet;

/// The seed, the kind of finding, and the number of its occurrences in the story.
pub(super) type KnownFaults = &'static [(u64, &'static str, usize)];

const QUIET_HOURS: &str = "a mail breaks the quiet hours";
const FLOOD: &str = "promise 5: a flood";
const NOTHING: &str = "a mail reports nothing";
const OTHER_THREAD: &str = "promise 5: what is back begins another thread";
const UNREADABLE: &str = "this test cannot read the line";

/// Errors of the judge: their cure belongs in this test. The restless histories have none.
pub(super) const JUDGE_ERRORS: KnownFaults = &[];

/// Faults of petanotify.
pub(super) const IN_HISTORIES: KnownFaults = &[
    // `status` dates a `PG_BACKFILL_FULL` of two hours from the manager's return.
    (452, UNREADABLE, 27),
];

/// Faults of petanotify.
pub(super) const IN_RESTLESS_HISTORIES: KnownFaults = &[
    // An OSD that was silenced at the all-clear returns, fails again, and begins another incident.
    (33, OTHER_THREAD, 1),
    // The mail after a silent update marks what is new since the mail before that update.
    (35, "a mail calls known what is new", 1),
    (212, "a mail calls known what is new", 1),
    // A silenced OSD fails again, and an urgent mail is repeated.
    (298, "a mail has only what is silenced or acknowledged", 7),
    // Twenty minutes after the monitors return, an urgent mail is repeated in the quiet hours.
    (516, QUIET_HOURS, 1),
];

/// Faults of petanotify.
pub(super) const IN_HISTORIES_WITH_ROTA: KnownFaults = &[
    // Failures in both topics, takeovers and the ends of short acknowledgements come within an hour,
    // and each gets its mail.
    (33, FLOOD, 1),
    (89, FLOOD, 1),
    (200, FLOOD, 1),
    (311, FLOOD, 9),
    (598, FLOOD, 1),
    // A further harm shows just after the acknowledgement, and the second person hears of neither.
    (233, "on call: a takeover is not told", 1),
    // Only the urgency of an acknowledged outage has changed.
    (295, NOTHING, 2),
    // The last mail names an acknowledged harm of the other topic, whose end this reader does not get.
    (404, "left with Alarm: urgency", 55),
    // As in the histories without a rota.
    (452, UNREADABLE, 27),
];

pub(super) const JUDGE_ERRORS_WITH_ROTA: KnownFaults = &[
    // The news is that somebody has taken over.
    (387, NOTHING, 2),
];

/// The kinds that only have to stay rare with new seeds. An unreadable line could be any fault.
pub(super) fn kinds(of_series: KnownFaults) -> BTreeSet<&'static str> {
    let all = [JUDGE_ERRORS, IN_HISTORIES, IN_RESTLESS_HISTORIES, of_series]
        .into_iter()
        .flatten();
    let kinds = all.map(|(_, kind, _)| *kind);
    kinds.filter(|kind| *kind != UNREADABLE).collect()
}

#[test]
fn nothing_excuses_a_missing_urgent_mail() {
    let all = [IN_HISTORIES_WITH_ROTA, JUDGE_ERRORS_WITH_ROTA].map(kinds);
    let mut pinned = all.iter().flatten();
    assert_eq!(pinned.find(|it| it.starts_with("promise 1")), None);
}
