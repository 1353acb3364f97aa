//! What is wrong with an entity, for each kind of problem.

use serde::{Deserialize, Serialize};

use super::filling::Filling;
use super::finding::{Finding, Fullness};
use super::iscsi_fault::IscsiFault;
use super::usage::{UsageLevel, UsageReading};
use crate::config::Severity;
use crate::facts::{CheckError, CheckErrorKind, DownOsd, NodeDownReason};
use crate::monitor::effect::Effect;
use crate::monitor::harm::{HarmLevel, Urgency};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProblemDetail {
    Storage(UsageReading),
    Node(NodeDownReason),
    Osd(DownOsd),
    /// A problem that Ceph, a disk (SMART) or PetaSAN reports.
    Health(Finding),
    /// OSDs or pools are too full by Ceph's own limits.
    Full(Fullness),
    Filling(Filling),
    /// A check cannot run, or Consul has no leader.
    CheckFailed(CheckError),
    /// Consul has lost the agent on a node, but OSDs on the node are up.
    Lost(NodeDownReason),
    Iscsi(IscsiFault),
}

impl ProblemDetail {
    /// Returns the severity of this problem alone. Other problems can raise it, see
    /// `Problem::severity`.
    pub(crate) fn severity(&self) -> Severity {
        let is_critical = match self {
            ProblemDetail::Storage(reading) => reading.level == UsageLevel::Critical,
            ProblemDetail::Health(finding) => finding.is_critical(),
            ProblemDetail::Full(fullness) => {
                fullness.is_read_only || (fullness.is_pressing && fullness.quota.is_some())
            }
            ProblemDetail::Filling(filling) => filling.urgency == Urgency::Now,
            // While a check cannot run, nobody notices new failures, so this is critical.
            ProblemDetail::CheckFailed(_) => true,
            ProblemDetail::Iscsi(fault) => fault.is_outage(),
            ProblemDetail::Node(_) | ProblemDetail::Osd(_) | ProblemDetail::Lost(_) => false,
        };
        if is_critical {
            Severity::Critical
        } else {
            Severity::Warning
        }
    }

    /// Returns whether a machine, a daemon or a service is down (promise 2).
    pub(crate) fn is_down(&self) -> bool {
        match self {
            ProblemDetail::Node(_) | ProblemDetail::Osd(_) | ProblemDetail::Lost(_) => true,
            ProblemDetail::Health(it) => {
                matches!(it.effect, Some(Effect::Monitors { .. } | Effect::Daemon))
            }
            ProblemDetail::Iscsi(fault) => fault.is_outage(),
            ProblemDetail::CheckFailed(_) => self.is_of_missing_manager(),
            ProblemDetail::Storage(_) | ProblemDetail::Full(_) | ProblemDetail::Filling(_) => false,
        }
    }

    pub(crate) fn is_of_missing_monitors(&self) -> bool {
        matches!(self.effect(), Some(Effect::Monitors { .. }))
    }

    /// Returns whether this problem probably follows from another failure. Recipients get no mail
    /// about it if an earlier mail reported at least as much harm.
    pub(crate) fn is_symptom(&self) -> bool {
        match self {
            ProblemDetail::Health(finding) => finding.effect.is_some_and(Effect::is_symptom),
            ProblemDetail::CheckFailed(_) => self.is_of_silent_monitors(),
            ProblemDetail::Storage(_)
            | ProblemDetail::Node(_)
            | ProblemDetail::Osd(_)
            | ProblemDetail::Full(_)
            | ProblemDetail::Filling(_)
            | ProblemDetail::Lost(_)
            | ProblemDetail::Iscsi(_) => false,
        }
    }

    /// Returns `None` unless the problem itself shows that clients are blocked.
    pub(crate) fn harm_to_clients(&self) -> Option<HarmLevel> {
        match self {
            ProblemDetail::Health(it) if it.blocks_clients() => match it.effect? {
                Effect::Daemon => Some(HarmLevel::Unreachable),
                effect => Some(effect.harm()),
            },
            ProblemDetail::Full(it) if it.is_read_only => Some(HarmLevel::ReadOnly),
            ProblemDetail::Iscsi(it) if it.is_outage() => Some(HarmLevel::Unreachable),
            _ => None,
        }
    }

    pub(crate) fn finding(&self) -> Option<&Finding> {
        match self {
            ProblemDetail::Health(finding) => Some(finding),
            _ => None,
        }
    }

    pub(crate) fn fullness(&self) -> Option<&Fullness> {
        match self {
            ProblemDetail::Full(fullness) => Some(fullness),
            _ => None,
        }
    }

    pub(crate) fn filling(&self) -> Option<&Filling> {
        match self {
            ProblemDetail::Filling(filling) => Some(filling),
            _ => None,
        }
    }

    pub(crate) fn effect(&self) -> Option<Effect> {
        self.finding()?.effect
    }

    /// Returns the first lines of `ceph health detail` about this problem.
    pub(crate) fn details(&self) -> &[String] {
        match self {
            ProblemDetail::Health(finding) => &finding.details,
            ProblemDetail::Full(fullness) => &fullness.details,
            _ => &[],
        }
    }

    /// Returns whether a pool has just reached its quota, an OSD is full where only quotas were, or a
    /// file system has failed that was only set down.
    pub(super) fn is_worse_than(&self, before: &ProblemDetail) -> bool {
        let is_reached = |it: &Fullness| it.quota.is_some_and(|it| it.used >= it.limit);
        match (self, before) {
            (ProblemDetail::Full(now), ProblemDetail::Full(then)) => {
                (is_reached(now) && !is_reached(then))
                    || (now.is_read_only && then.is_quota && !now.is_quota)
            }
            (ProblemDetail::Health(now), ProblemDetail::Health(then)) => {
                then.is_set_down && !now.is_set_down
            }
            _ => false,
        }
    }

    /// Returns whether this is a warning that can wait and that belongs to no failure.
    pub(crate) fn is_side_issue(&self) -> bool {
        self.finding().is_some_and(|it| it.is_side_issue)
    }

    /// Returns whether a check has failed because no monitor answers.
    pub(crate) fn is_of_silent_monitors(&self) -> bool {
        matches!(self, ProblemDetail::CheckFailed(why) if *why.kind() == CheckErrorKind::NoMonitor)
    }

    pub(crate) fn is_of_missing_manager(&self) -> bool {
        matches!(self, ProblemDetail::CheckFailed(why) if *why.kind() == CheckErrorKind::NoManager)
    }

    pub fn osd(&self) -> Option<&DownOsd> {
        match self {
            ProblemDetail::Osd(osd) => Some(osd),
            _ => None,
        }
    }

    /// Returns the CRUSH host of the OSD if this problem is an OSD that is down.
    pub(crate) fn host(&self) -> Option<&str> {
        self.osd()?.host.as_deref()
    }
}
