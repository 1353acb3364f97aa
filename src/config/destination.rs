//! Where a message goes: to a mailbox or to a webhook.

use std::fmt;

use lettre::Address;
use serde::{Deserialize, Serialize};

use super::webhook::WebhookId;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Destination {
    Mail(#[serde(with = "crate::address::stored")] Address),
    Webhook(WebhookId),
}

impl Destination {
    /// Returns the name in the state, in the log and on the screen.
    pub(crate) fn address(&self) -> &Address {
        match self {
            Destination::Mail(address) => address,
            Destination::Webhook(id) => id.address(),
        }
    }

    pub(crate) fn is_pager(&self) -> bool {
        matches!(self, Destination::Webhook(id) if id.is_pager())
    }

    pub(crate) fn is_webhook(&self) -> bool {
        matches!(self, Destination::Webhook(_))
    }
}

impl fmt::Display for Destination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.address().fmt(f)
    }
}
