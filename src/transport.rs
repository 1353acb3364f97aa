//! The interface of everything that can send messages: mail servers, Microsoft Graph, webhooks and
//! the sendmail command.

pub(crate) mod graph;
pub(crate) mod sendmail;
pub(crate) mod simulated;
pub(crate) mod smtp;
pub(crate) mod webhook;

use std::time::Instant;

use lettre::Address;

use crate::error::ClientError;
use crate::mail::render::webhook_message::WebhookMessage;
use crate::notify::outcome::DeliveryOutcome;
use crate::state::certificates::Verification;

/// A message to one recipient. Mail servers and the sendmail command send the text that `mail`
/// returns. Webhooks send what `webhook_message` returns.
pub(crate) struct Message<'a> {
    pub to: &'a Address,
    pub mail: &'a mut dyn FnMut() -> anyhow::Result<Vec<u8>>,
    /// The same mail with a note that the server's new key needs `petanotify trust`. `None` if a
    /// server with an unknown key must not get the mail.
    pub mail_without_login: Option<&'a dyn Fn() -> anyhow::Result<Vec<u8>>>,
    pub webhook_message: &'a dyn Fn() -> WebhookMessage,
    /// How many times we have already tried to send this message.
    pub attempts: u32,
    /// When to stop waiting for the server's answer once the whole message has been sent. If we
    /// stop too early, the message is sent again, although it may have arrived.
    pub answer_by: Instant,
}

pub(crate) trait Transport {
    /// Checks that messages can be sent, without sending one. For example, connects to a mail
    /// server, sets up TLS and logs in.
    ///
    /// If possible, also asks the server whether it would accept messages to `recipients`, and
    /// returns its answers in the same order. Otherwise returns an empty list.
    ///
    /// # Errors
    /// The server can't be reached, or accepts no messages from us.
    fn probe(
        &mut self,
        recipients: &[&Address],
        until: Instant,
    ) -> Result<Vec<DeliveryOutcome>, ClientError>;

    fn send(&mut self, message: Message<'_>, until: Instant) -> DeliveryOutcome;

    /// Returns whether the service takes no further message in this minute. That is no failure.
    fn is_at_limit(&self) -> bool {
        false
    }

    /// Returns whether the last message was refused for its text or its sender, so that another
    /// recipient would probably not get it either.
    fn has_refused_for_everybody(&self) -> bool {
        false
    }

    /// Returns Pushover's receipt for the last message, if that was an emergency.
    fn take_receipt(&mut self) -> Option<String> {
        None
    }

    /// If a chat has moved, returns the name that its webhook has with the corrected settings.
    fn corrected_address(&self) -> Option<&Address> {
        None
    }

    /// `None` before the first TLS handshake, and if the settings decide about the certificate.
    fn verification(&self) -> Option<&Verification> {
        None
    }

    /// Returns why the server gets no password, if mails are tried without a login.
    fn why_without_login(&self) -> Option<&ClientError> {
        match self.verification()? {
            Verification::Withheld(cause, _) => Some(cause),
            Verification::Passed | Verification::Waived(..) => None,
        }
    }
}
