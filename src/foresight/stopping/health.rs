//! What Ceph's health checks mean for a stop, by the table of [`codes`].

use crate::facts::{HealthCheck, HealthSeverity};
use crate::monitor::codes;
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::harm::Urgency;
use crate::text::name::Name;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Complaint {
    pub code: Name,
    pub summary: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Meaning {
    /// An administrator has stopped the clients.
    Paused,
    /// Clients suffer already, or will soon.
    Harm,
    /// An error that the table does not explain.
    NotUnderstood,
    /// A stop does not make it worse, but nobody may call this cluster healed.
    Caution,
}

/// Returns `None` for a warning that can wait. A mute in Ceph changes nothing for clients, so it
/// does not count.
pub(super) fn meaning(code: &str, check: &HealthCheck) -> Option<Meaning> {
    let Some(row) = codes::find(code, check).filter(|it| it.step.is_some()) else {
        return (check.severity == HealthSeverity::Error).then_some(Meaning::NotUnderstood);
    };
    match (row.restriction, row.effect(check), row.urgency) {
        (Some(Restriction::Paused | Restriction::WritesPaused), ..) => Some(Meaning::Paused),
        (Some(Restriction::Unverified), ..) | (None, Some(Effect::Damaged | Effect::Daemon), _) => {
            Some(Meaning::Caution)
        }
        (Some(_), ..) | (None, _, Urgency::Now) => Some(Meaning::Harm),
        (None, _, Urgency::Today) => Some(Meaning::Caution),
        (None, _, Urgency::No) => None,
    }
}
