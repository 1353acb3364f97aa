//! The result of sending a message, and when to try again.

use std::time::Duration;

use crate::error::ClientError;
use crate::text::truncate;
use crate::timing::{FIRST_RETRY_PAUSE, HOURLY_RETRY, MAX_RETRY_PAUSE};

/// If several servers failed, an error message quotes at most this many characters from each
/// answer.
const MAX_MESSAGE_CHARS: usize = 200;

/// The result of sending a message through one mail server, webhook or command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum DeliveryOutcome {
    /// The server accepted the message, with this answer.
    Sent(String),
    /// The server refused the message for now. A later attempt may succeed.
    Deferred(ClientError),
    /// The server refused the message permanently, because of its content or its recipient.
    Refused(ClientError),
    /// The message was sent completely, but the server did not confirm it. It has most likely
    /// arrived.
    Unconfirmed(ClientError),
    /// The server accepts no messages at all for now.
    TransportDown(ClientError),
}

impl DeliveryOutcome {
    /// Returns the error, or `None` if the server accepted the message.
    pub(crate) fn cause(&self) -> Option<&ClientError> {
        match self {
            DeliveryOutcome::Sent(_) => None,
            DeliveryOutcome::Deferred(cause)
            | DeliveryOutcome::Refused(cause)
            | DeliveryOutcome::Unconfirmed(cause)
            | DeliveryOutcome::TransportDown(cause) => Some(cause),
        }
    }

    pub(crate) fn message(&self) -> String {
        match self {
            DeliveryOutcome::Sent(answer) => answer.clone(),
            failed => failed
                .cause()
                .map(ClientError::to_string)
                .unwrap_or_default(),
        }
    }

    /// Returns the word for this result in logs and JSON output.
    pub(crate) fn as_str(&self) -> &'static str {
        match self {
            DeliveryOutcome::Sent(_) => "accepted",
            DeliveryOutcome::Refused(_) => "refused",
            DeliveryOutcome::Deferred(_) | DeliveryOutcome::Unconfirmed(_) => "deferred",
            DeliveryOutcome::TransportDown(_) => "not sent",
        }
    }

    /// Returns the value in JSON output, which scripts rely on.
    pub(crate) fn json_name(&self) -> &'static str {
        match self {
            DeliveryOutcome::Sent(_) => "accepted",
            DeliveryOutcome::Refused(_) => "refused",
            DeliveryOutcome::Deferred(_) | DeliveryOutcome::Unconfirmed(_) => "deferred",
            DeliveryOutcome::TransportDown(_) => "not_sent",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FailedAttempt {
    pub message: String,
    /// The server or recipient whose failure `message` is. `None` if several servers were tried.
    pub contact: Option<String>,
    /// The pause before the next attempt. If it is zero, the next pass tries again.
    pub wait: Duration,
}

impl FailedAttempt {
    /// Combines the results of all servers that were tried. Returns `None` if no server was tried.
    ///
    /// The results determine the pause before the next attempt:
    ///
    /// - If the message may have arrived, the pause is 2 minutes, then 4, 8 and so on, up to a day.
    ///   If every copy arrives, the recipient gets only a few. If the message was lost, the next
    ///   copy follows soon.
    /// - If all servers refused the message permanently, or if no `tries` are left, the pause is an
    ///   hour.
    /// - In all other cases, the next pass tries again.
    ///
    /// A server may ask for a longer pause, but no pause is longer than `longest`. `last_wait` is
    /// the pause before this attempt.
    pub(crate) fn from_outcomes(
        outcomes: &[DeliveryOutcome],
        tries: u32,
        last_wait: Duration,
        longest: Duration,
    ) -> Option<Self> {
        let words = match outcomes {
            [] => return None,
            [only] => only.message(),
            several => several
                .iter()
                .map(|outcome| truncate(&outcome.message(), MAX_MESSAGE_CHARS))
                .collect::<Vec<_>>()
                .join("; then "),
        };
        let is_refused = outcomes
            .iter()
            .all(|outcome| matches!(outcome, DeliveryOutcome::Refused(_)));
        let wait = if outcomes
            .iter()
            .any(|outcome| matches!(outcome, DeliveryOutcome::Unconfirmed(_)))
        {
            (last_wait * 2).clamp(FIRST_RETRY_PAUSE, MAX_RETRY_PAUSE)
        } else if is_refused || tries == 0 {
            HOURLY_RETRY
        } else {
            Duration::ZERO
        };
        let asked = outcomes.iter().filter_map(|outcome| match outcome {
            DeliveryOutcome::Deferred(cause) | DeliveryOutcome::TransportDown(cause) => {
                Some(cause.pause)
            }
            DeliveryOutcome::Sent(_)
            | DeliveryOutcome::Refused(_)
            | DeliveryOutcome::Unconfirmed(_) => None,
        });
        let wait = wait.max(asked.min().unwrap_or_default()).min(longest);
        Some(FailedAttempt {
            message: words,
            contact: None,
            wait,
        })
    }
}
