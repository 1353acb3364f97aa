//! Sends mails to a server whose key may not get the password. Many servers need no login for
//! recipients in their own domain.

use std::time::Instant;

use lettre::Address;

use super::Session;
use crate::config::{Relay, TrustPolicy};
use crate::error::ClientError;
use crate::notify::outcome::DeliveryOutcome;
use crate::transport::{Message, Transport as _};

pub(super) struct WithoutLogin {
    /// It has no password to lose, and what it is shown is not remembered.
    session: Session,
    /// Why the password is withheld.
    cause: ClientError,
}

impl WithoutLogin {
    pub(super) fn new(failed: &Session, cause: ClientError) -> Self {
        let relay = Relay {
            login: None,
            verify: false,
            trust: TrustPolicy::Configured,
            ..failed.relay.clone()
        };
        let session = Session::new(relay, failed.resolver.clone(), failed.log.clone());
        WithoutLogin { session, cause }
    }

    /// No refusal is permanent, because the same mail may be accepted after a login.
    pub(super) fn send(&mut self, message: Message<'_>, until: Instant) -> DeliveryOutcome {
        let Some(compose) = message.mail_without_login else {
            return DeliveryOutcome::TransportDown(self.cause.clone());
        };
        let noted = Message {
            mail: &mut || compose(),
            ..message
        };
        match self.session.send(noted, until) {
            DeliveryOutcome::Deferred(answer) | DeliveryOutcome::Refused(answer) => {
                DeliveryOutcome::Deferred(self.explain(&answer))
            }
            DeliveryOutcome::TransportDown(answer) => {
                DeliveryOutcome::TransportDown(self.explain(&answer))
            }
            outcome @ (DeliveryOutcome::Sent(_) | DeliveryOutcome::Unconfirmed(_)) => outcome,
        }
    }

    /// The server works only if it accepts a recipient.
    pub(super) fn probe(
        &mut self,
        recipients: &[&Address],
        until: Instant,
    ) -> Result<Vec<DeliveryOutcome>, ClientError> {
        let answers = self.session.probe(recipients, until);
        let answers = answers.map_err(|answer| self.explain(&answer))?;
        if answers.iter().all(|it| it.cause().is_some()) {
            let first = answers.first().and_then(DeliveryOutcome::cause);
            return Err(first.map_or_else(|| self.cause.clone(), |it| self.explain(it)));
        }
        let explain = |outcome| match outcome {
            DeliveryOutcome::Refused(answer) => DeliveryOutcome::Refused(self.explain(&answer)),
            DeliveryOutcome::Deferred(answer) => DeliveryOutcome::Deferred(self.explain(&answer)),
            other => other,
        };
        Ok(answers.into_iter().map(explain).collect())
    }

    /// Keeps the advice about the key. That of the answer would be to set a password.
    fn explain(&self, answer: &ClientError) -> ClientError {
        let place = format!("{}: ", self.session.relay.host_and_port());
        let words = answer
            .message
            .strip_prefix(&place)
            .unwrap_or(&answer.message);
        ClientError {
            message: format!("{}; without a login: {words}", self.cause.message),
            ..self.cause.clone()
        }
    }
}
