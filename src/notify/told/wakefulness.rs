//! Whether a person is awake, as far as their last mail tells.

use serde::{Deserialize, Serialize};

use super::LastNotified;
use crate::config::{Severity, Wake};
use crate::monitor::assessment::Assessment;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::HarmLevel;
use crate::notify::compare::diff::ProblemRef;

/// What the last mail of a thread has said about "now".
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Wakefulness {
    /// There was no mail yet, or "now" is the matter of the other thread.
    #[default]
    Unsaid,
    /// It has woken the recipient, or said who has taken over.
    Awake,
    /// Nobody has to act now, but this thread has yet to report the end of what was urgent.
    OwedTheEnd,
    /// Nobody has to act now.
    Calm,
}

impl Wakefulness {
    pub(crate) fn new(is_urgent: bool, is_calm: bool) -> Self {
        match (is_urgent, is_calm) {
            (false, false) => Self::Unsaid,
            (true, false) => Self::Awake,
            (true, true) => Self::OwedTheEnd,
            (false, true) => Self::Calm,
        }
    }

    /// Returns whether a mail has said "now", and this thread has yet to take that back.
    pub(crate) fn is_urgent(self) -> bool {
        matches!(self, Self::Awake | Self::OwedTheEnd)
    }

    /// Returns whether the mail said that nobody has to act now.
    pub(crate) fn is_calm(self) -> bool {
        matches!(self, Self::OwedTheEnd | Self::Calm)
    }
}

impl LastNotified {
    /// Returns whether the last mail woke the recipient, or said who has taken over.
    pub(crate) fn is_awake(&self) -> bool {
        self.has_open_alert() && self.said.answers.wakefulness == Wakefulness::Awake
    }

    /// Returns whether the recipient was told to act now, and has not heard that this is over.
    pub(crate) fn was_urgent(&self) -> bool {
        self.has_open_alert() && self.said.answers.wakefulness.is_urgent()
    }

    pub(crate) fn is_alarm_over(&self, assessment: &Assessment) -> bool {
        self.was_urgent()
            && !assessment.wakes()
            && assessment.acknowledged_break.is_none()
            && assessment.has_only(&self.said.alarm.beside)
    }

    /// Returns whether the recipient was woken, and this pass has seen the reason end. An
    /// acknowledgement ends nothing (promise 3).
    pub(crate) fn is_relieved_by(&self, assessment: &Assessment) -> bool {
        self.is_alarm_over(assessment) && assessment.unsuppressed().has_seen_clients_work()
    }

    /// Returns whether an all-clear would end a critical thread.
    pub(crate) fn awaits_critical_all_clear(&self) -> bool {
        self.said.severity == Some(Severity::Critical)
            || (self.has_open_alert() && self.was_relieved)
    }

    /// Records that "now" is over, although no mail says so. A harm that returns is then news.
    pub(crate) fn skip_relief(&mut self, assessment: &Assessment) {
        let left = assessment.implied_harms();
        self.said.harms.retain(|it| left.contains(it));
        self.calm_down();
    }

    /// Records that nobody has to act now.
    pub(crate) fn calm_down(&mut self) {
        self.said.harm = self.said.harm.min(HarmLevel::LastMonitor);
        self.said.answers.wakefulness = Wakefulness::Calm;
    }

    /// Returns whether a message has woken the recipient, also for `wake = "today"`, and none has let
    /// them go back to bed.
    pub(crate) fn was_woken(&self, cluster: &Cluster, wake: Wake) -> bool {
        self.is_awake() || self.was_woken_for_today(cluster, wake)
    }

    /// Returns whether the recipient was woken for today's need, and has not heard of a takeover.
    fn was_woken_for_today(&self, cluster: &Cluster, wake: Wake) -> bool {
        let mut listed = self
            .said
            .listed
            .iter()
            .filter_map(|(it, _)| Some((it, cluster.problem(it)?)));
        wake == Wake::Today
            && self.said.answers.taker.is_none()
            && listed.any(|it| self.was_woken_by(it))
    }

    pub(crate) fn was_woken_by(&self, (entity, problem): ProblemRef<'_>) -> bool {
        self.said.listed.contains(entity)
            && problem
                .pressing_since
                .is_some_and(|it| Some(&it) <= self.mails.last())
    }
}
