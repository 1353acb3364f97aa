//! Why a recipient gets no mail now, for `status`, `check --dry-run` and the log.

use jiff::Timestamp;

use super::deadlines::News;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::RelapseRisk;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Wait {
    pub reason: WaitReason,
    /// The news with the earliest deadline.
    pub next: Option<News>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WaitReason {
    /// There is no problem that the recipient wants mails about.
    AllWell,
    /// The last mail, which was sent at this time, reported all problems.
    Notified(Timestamp),
    Silenced(Entity),
    Acknowledged(Entity),
    /// An administrator dropped a queued mail about this problem.
    Dropped(Entity),
    /// This problem began at this time, and has not lasted long enough to be reported.
    Early(Entity, Timestamp),
    /// This problem disappeared at this time, but may return, so no mail reports its end yet.
    Recovering(Entity, Timestamp),
    /// This problem has disappeared, but will probably return, so the all-clear waits longer.
    MayReturn(Entity, RelapseRisk),
    /// The cause is fixed, but clients or data still suffer, so the all-clear waits.
    Unsettled,
    /// The recipient has `after`, and nothing has been urgent and unacknowledged for that long.
    SecondPerson,
    OffDuty,
    /// Everything is well again, but the recipient wants no all-clear.
    NoRecovery,
    /// The recipient wants only critical alerts, and this problem is a warning.
    NotCritical(Entity),
    /// The check that has found this problem is not among the recipient's.
    OtherCheck(Entity),
    /// This node is a standby, and its primary is up.
    Standby,
}
