//! Everything by which an answer or a time may differ from the truth, each with the rule that
//! allows it. The rules are those of the design on who must hear of a failure, unless another
//! source is named.

use super::ledger::{Ledger, Spell};
use super::reader::Untruth;
use super::story::Minute;
use super::world::OUT_AFTER;

/// What a recipient believes may be untrue in this many passes.
const USUAL_PASSES: Minute = 5;

const HOUR: Minute = 60;

/// Rule 7.
const REST: Minute = 3;

/// Rule 7 of the assessment: things share a line if their times agree within 90 s.
pub(super) const GROUPING: Minute = 1;

/// Rule 4: a node and its OSDs that fail within 16 minutes are one failure.
pub(super) const NODE_WITH_OSDS: Minute = 16;

/// Rule 7: what fails again while it rests was never gone.
pub(super) fn was_never_gone(earlier: Spell, later: Spell, ledger: &Ledger) -> bool {
    let is_restless = ledger.failures_in_two_hours(later.first_wrong) >= 3;
    let rest = if is_restless { HOUR } else { REST };
    earlier
        .first_well
        .is_some_and(|well| later.first_wrong - well <= rest)
}

/// Returns whether the last mail is the third in two hours, and less than an hour old.
pub(super) fn has_had_three_mails(mails: &[Minute], now: Minute) -> bool {
    matches!(mails, [.., first, _, last] if now - first < 2 * HOUR && now - last < HOUR)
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
    pub wants_only_critical: bool,
    pub is_in_quiet_hours: bool,
    /// The age of the last mail when the answer became untrue.
    pub age_of_mail: Option<Minute>,
    pub has_had_three_mails: bool,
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

const ANY: Minute = Minute::MAX;

const EXCEPTIONS: &[Exception] = &[
    Exception {
        rule: "rules 7 and 8: the all-clear waits while anything rests for its hour",
        applies: |case| case.untruth == Untruth::Trouble && case.is_cluster_restless,
        passes: ANY,
    },
    Exception {
        rule: "rule 7: what failed three times in two hours rests for an hour",
        applies: |case| case.untruth == Untruth::Alarm && case.is_urgency_restless,
        passes: HOUR + USUAL_PASSES,
    },
    Exception {
        rule: "rule 3: a promise is corrected within a quarter of an hour of its time",
        applies: |case| case.untruth == Untruth::Promise,
        passes: OUT_AFTER + 15,
    },
    Exception {
        rule: "rule 3: a promise is corrected within a quarter of an hour of its time",
        applies: |case| case.untruth == Untruth::Repair,
        passes: 15,
    },
    Exception {
        rule: "rule 5: a failure must last for 10 minutes if a mail left within the hour",
        applies: |case| {
            case.untruth == Untruth::Copies && case.age_of_mail.is_some_and(|it| it < HOUR)
        },
        passes: 10 + USUAL_PASSES,
    },
    Exception {
        rule: "rule 6: after three mails in two hours there is one an hour",
        applies: |case| {
            case.has_had_three_mails && matches!(case.untruth, Untruth::Copies | Untruth::Trouble)
        },
        passes: ANY,
    },
    Exception {
        rule: "petanotify-alerts(7): good news that leaves the urgency as it is waits for the next mail",
        applies: |case| case.untruth == Untruth::Trouble && case.is_still_wrong,
        passes: ANY,
    },
    Exception {
        rule: "rules 7 and 8: other good news waits for the all-clear, at most for an hour of rest",
        applies: |case| case.untruth == Untruth::Trouble,
        passes: HOUR + USUAL_PASSES,
    },
    Exception {
        rule: "rule 8, and `severity` in petanotify.toml(5): warnings are of no concern",
        applies: |case| case.wants_only_critical && !case.untruth.is_of_urgency(),
        passes: ANY,
    },
    Exception {
        rule: "`quiet_hours` in petanotify.toml(5): what is not critical waits for their end",
        applies: |case| case.is_in_quiet_hours && !case.untruth.is_of_urgency(),
        passes: ANY,
    },
];

/// Returns in how many passes the answer may be untrue, and why.
pub(super) fn allowance(case: &Case) -> (Minute, &'static str) {
    let usual = match case.untruth {
        Untruth::Calm => (
            2,
            "rule 1 and `checks.health.hold_passes`: mailed by the third pass",
        ),
        Untruth::CalmWithoutMonitor => (0, "rule 1: mailed by the second pass"),
        _ => (
            USUAL_PASSES,
            "rule 3: the answers of the last mail must stay true",
        ),
    };
    let exceptions = EXCEPTIONS.iter().filter(|it| (it.applies)(case));
    exceptions
        .map(|it| (it.passes, it.rule))
        .fold(usual, Ord::max)
}
