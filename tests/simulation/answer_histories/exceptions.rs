//! Everything by which an answer or a time may differ from the truth, and for how long. Each
//! exception cites its row of the table of deadlines in petanotify-alerts(7), or a promise of the
//! guide.

use super::ledger::{Ledger, Spell};
use super::reader::Untruth;
use super::story::{LONGEST_SILENCE, Minute};
use super::world::OUT_AFTER;

/// What a recipient believes may be untrue in this many passes.
pub(super) const USUAL_PASSES: Minute = 5;

pub(super) const HOUR: Minute = 60;

/// "Everything is over: after 3 minutes of rest".
pub(super) const REST: Minute = 3;

/// "Blocked anew" and "update": after 10 minutes.
pub(super) const BACKSTOP_WAIT: Minute = 10;

/// Things share a line if their times agree within 90 s.
pub(super) const GROUPING: Minute = 1;

/// A node and its OSDs that fail within 16 minutes are one failure.
pub(super) const NODE_WITH_OSDS: Minute = 16;

/// From 22:00 to 07:00.
const QUIET_HOURS: Minute = 9 * HOUR;

/// Returns whether the last of these spells began while the one before it rested, which takes an
/// hour "if it has come back before".
pub(super) fn was_never_gone(spells: &[Spell], ledger: &Ledger) -> bool {
    let [before @ .., earlier, later] = spells else {
        return false;
    };
    let solved = before.last().and_then(|it| it.first_well);
    let has_come_back = solved.is_some_and(|it| earlier.first_wrong - it <= 3 * HOUR);
    let is_restless = has_come_back || ledger.failures_in_two_hours(later.first_wrong) >= 3;
    let rest = if is_restless { HOUR } else { REST };
    earlier
        .first_well
        .is_some_and(|well| later.first_wrong - well <= rest)
}

/// Returns whether it had become urgent three times in two hours.
pub(super) fn is_urgency_restless(alarms: &[Minute]) -> bool {
    matches!(alarms, [.., first, _, last] if last - first <= 2 * HOUR)
}

/// Returns whether something has recovered within the hour, after three failures in two hours.
pub(super) fn is_cluster_restless(ledger: &Ledger, now: Minute) -> bool {
    let recent = ledger
        .last_recovery()
        .filter(|last| now - last <= HOUR + REST);
    recent.is_some_and(|last| ledger.failures_in_two_hours(last) >= 3)
}

/// An answer of a recipient's last mail that is no longer true, and the circumstances.
#[derive(Debug, Clone, Copy)]
pub(super) struct Case {
    pub untruth: Untruth,
    pub is_in_quiet_hours: bool,
    /// An OSD is down on a node that is silenced.
    pub is_osd_silenced: bool,
    /// The age of the last mail when the answer became untrue.
    pub age_of_mail: Option<Minute>,
    pub is_urgency_restless: bool,
    pub is_cluster_restless: bool,
    /// Something is still down, so no all-clear is due.
    pub is_still_wrong: bool,
}

struct Exception {
    rule: &'static str,
    applies: fn(&Case) -> bool,
    /// In how many passes the answer may be untrue.
    passes: Minute,
}

const EXCEPTIONS: &[Exception] = &[
    Exception {
        rule: "'now' is over: after an hour if it has come back before",
        applies: |case| case.untruth == Untruth::Alarm && case.is_urgency_restless,
        passes: HOUR + USUAL_PASSES,
    },
    Exception {
        rule: "a promise of the last mail has failed: 10 minutes after Ceph should have begun",
        applies: |case| case.untruth == Untruth::Promise,
        passes: OUT_AFTER + 10 + USUAL_PASSES,
    },
    Exception {
        rule: "a promise of the last mail has failed: when it has lasted 10 minutes",
        applies: |case| case.untruth == Untruth::Repair,
        passes: 10 + USUAL_PASSES,
    },
    Exception {
        rule: "any other new problem: when it has lasted 10 minutes",
        applies: |case| {
            case.untruth == Untruth::Copies && case.age_of_mail.is_some_and(|it| it < HOUR)
        },
        passes: 10 + USUAL_PASSES,
    },
    Exception {
        rule: "a part is solved: after an hour",
        applies: |case| matches!(case.untruth, Untruth::Stop | Untruth::Trouble),
        passes: HOUR + USUAL_PASSES,
    },
    Exception {
        rule: "everything is over: after an hour of rest, which may begin an hour after this part",
        applies: |case| {
            matches!(case.untruth, Untruth::Stop | Untruth::Trouble) && case.is_cluster_restless
        },
        passes: 2 * HOUR + USUAL_PASSES,
    },
    Exception {
        rule: "a part is solved: after an hour, and a repair takes up to another",
        applies: |case| case.untruth == Untruth::Trouble && case.is_still_wrong,
        passes: 2 * HOUR + USUAL_PASSES,
    },
    Exception {
        rule: "a silence holds back what harms no client until it ends",
        applies: |case| case.is_osd_silenced && case.untruth.is_of_data(),
        passes: LONGEST_SILENCE,
    },
    Exception {
        rule: "quiet hours hold back what is not urgent until they end",
        applies: |case| case.is_in_quiet_hours && !case.untruth.is_of_urgency(),
        passes: QUIET_HOURS + HOUR + USUAL_PASSES,
    },
];

/// Returns in how many passes the answer may be untrue, and why.
pub(super) fn allowance(case: &Case) -> (Minute, &'static str) {
    let usual = match case.untruth {
        Untruth::Calm => (2, "promise 1: mailed as urgent by the third check"),
        Untruth::CalmWithoutMonitor => (0, "no monitor: at once, when a second check agrees"),
        Untruth::Alarm => (
            USUAL_PASSES,
            "promise 4: whoever was woken hears when it is over",
        ),
        _ => (USUAL_PASSES, "the answers of the last mail must stay true"),
    };
    let exceptions = EXCEPTIONS.iter().filter(|it| (it.applies)(case));
    exceptions
        .map(|it| (it.passes, it.rule))
        .fold(usual, Ord::max)
}
