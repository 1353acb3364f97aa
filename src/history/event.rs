//! The steps in the timeline of an incident.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::impact::PastImpact;
use crate::monitor::age;
use crate::monitor::problems::ack::Ack;
use crate::monitor::problems::silence::Silence;
use crate::notify::queue::QueuedMail;
use crate::notify::queue::recipient_name;
use crate::stored::is_default;
use crate::text::{fnv1a, short_hash, truncate};

pub(super) const MAX_TEXT_CHARS: usize = 160;

/// Further recipients of a mail are only counted.
const MAX_RECIPIENTS: usize = 20;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Event {
    /// Identifies the event on all nodes, even after one of them has corrected its clock.
    pub(super) key: u64,
    pub at: Timestamp,
    pub what: EventKind,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum EventKind {
    /// The problems or their effect have changed. Without a text, no problem is left.
    Found {
        text: Option<String>,
        effect: PastImpact,
    },
    Mail {
        subject: Option<String>,
        to: Vec<String>,
        /// The number of further recipients.
        #[serde(default, skip_serializing_if = "is_default")]
        more: u32,
        outcome: MailOutcome,
        /// The name of the send reason that made the mail due.
        #[serde(default, skip_serializing_if = "is_default")]
        reason: Option<String>,
    },
    Silenced {
        covers: String,
        seconds: u64,
        why: Option<String>,
        by: Option<String>,
    },
    SilenceEnded {
        covers: String,
    },
    Acknowledged {
        /// The problems that were named. `None` for all of a check.
        #[serde(default, skip_serializing_if = "is_default")]
        covers: Option<String>,
        /// The time that was given with `--for`.
        #[serde(default, skip_serializing_if = "is_default")]
        seconds: Option<u64>,
        why: Option<String>,
        by: Option<String>,
    },
    AcknowledgementWithdrawn,
    AcknowledgementExpired {
        by: Option<String>,
    },
    Forgotten {
        gateways: String,
        by: Option<String>,
    },
    /// Ceph has another `fsid` than before.
    Reinstalled,
    Ended,
}

/// What became of a mail.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum MailOutcome {
    /// This server, webhook or command has taken it.
    Accepted(String),
    /// It stays queued after this error.
    Failed(String),
    /// Quiet hours hold it back.
    Held,
    /// It waits, because no recipient is configured.
    Unaddressed,
    /// An administrator has dropped it.
    Dropped,
    /// It was no longer needed before it could be sent.
    Withdrawn,
}

impl MailOutcome {
    pub(crate) fn failed(error: &str) -> MailOutcome {
        MailOutcome::Failed(truncate(error, MAX_TEXT_CHARS))
    }

    pub(super) fn is_accepted(&self) -> bool {
        matches!(self, MailOutcome::Accepted(_))
    }
}

impl Event {
    /// `origin` sets the event apart from others with the same content, and is the same on all
    /// nodes.
    pub(crate) fn new(origin: u64, at: Timestamp, what: EventKind) -> Event {
        let content = serde_json::to_string(&what).unwrap_or_default();
        let key = short_hash(format!("{origin}/{content}").as_bytes());
        Event { key, at, what }
    }

    pub(super) fn of_silence(silence: &Silence) -> Event {
        let what = EventKind::Silenced {
            covers: truncate(&silence.scope.to_string(), MAX_TEXT_CHARS),
            seconds: age(silence.since, silence.until).as_secs(),
            why: silence.why.clone(),
            by: silence.by.clone(),
        };
        Event {
            key: silence.key,
            at: silence.since,
            what,
        }
    }

    /// Without `ack`, the acknowledgement was withdrawn. `only` has the problems that were named.
    pub(crate) fn of_ack(
        ack: Option<&Ack>,
        only: &[String],
        until: Option<Timestamp>,
        origin: u64,
        at: Timestamp,
    ) -> Event {
        let what = ack.map_or(EventKind::AcknowledgementWithdrawn, |ack| {
            EventKind::Acknowledged {
                covers: (!only.is_empty()).then(|| truncate(&only.join(", "), MAX_TEXT_CHARS)),
                seconds: until.map(|it| age(at, it).as_secs()),
                why: ack.why.clone(),
                by: ack.by.clone(),
            }
        });
        Event::new(origin, at, what)
    }

    pub(crate) fn of_forgetting(
        names: impl Iterator<Item = String>,
        by: Option<String>,
        origin: u64,
        at: Timestamp,
    ) -> Event {
        let gateways = truncate(&names.collect::<Vec<_>>().join(", "), MAX_TEXT_CHARS);
        Event::new(origin, at, EventKind::Forgotten { gateways, by })
    }

    pub(crate) fn of_expired_ack(ack: &Ack, at: Timestamp) -> Event {
        let what = EventKind::AcknowledgementExpired { by: ack.by.clone() };
        Event::new(fnv1a(at.to_string().as_bytes()), at, what)
    }

    /// Returns when the acknowledgement in this event was to run out.
    pub(crate) fn ack_end(&self) -> Option<Timestamp> {
        let EventKind::Acknowledged { seconds, .. } = self.what else {
            return None;
        };
        self.at.checked_add(Duration::from_secs(seconds?)).ok()
    }

    pub(super) fn of_ended_silence(silence: &Silence, at: Timestamp) -> Event {
        let covers = truncate(&silence.scope.to_string(), MAX_TEXT_CHARS);
        Event::new(silence.key, at, EventKind::SilenceEnded { covers })
    }

    pub(super) fn of_mail(
        mail: &QueuedMail,
        subject: Option<&str>,
        outcome: MailOutcome,
        now: Timestamp,
    ) -> Event {
        let what = EventKind::Mail {
            subject: subject.map(str::to_owned),
            to: vec![recipient_name(mail.address())],
            more: 0,
            reason: mail.send_reason.map(|it| it.name().to_owned()),
            outcome,
        };
        let origin = fnv1a(format!("{}/{}", mail.id, mail.attempts).as_bytes());
        Event::new(origin, now, what)
    }

    /// Adds the recipients of `other` if both events are about the same mail with the same outcome.
    /// Returns whether they are.
    pub(super) fn absorb(&mut self, other: &Event) -> bool {
        let (
            EventKind::Mail {
                subject,
                to,
                more,
                outcome,
                reason,
            },
            EventKind::Mail {
                subject: its_subject,
                to: further,
                outcome: its_outcome,
                reason: its_reason,
                ..
            },
        ) = (&mut self.what, &other.what)
        else {
            return false;
        };
        if (&*subject, &*outcome, &*reason) != (its_subject, its_outcome, its_reason) {
            return false;
        }
        if to.len() < MAX_RECIPIENTS {
            to.extend(further.iter().cloned());
        } else {
            *more = more.saturating_add(1);
        }
        true
    }
}
