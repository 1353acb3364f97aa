//! Where a message goes: to a mailbox or to a webhook.

use std::fmt;

use lettre::Address;
use serde::{Deserialize, Serialize};

use super::webhook::WebhookId;
use crate::address::StoredAddress;

/// Where a message goes.
///
/// The state stores both kinds as an address, as released versions do. A mailbox whose address has
/// the form of a [`WebhookId`] is therefore read back as a webhook, and only the configuration can
/// correct that.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredAddress", into = "StoredAddress")]
pub enum Destination {
    Mail(Address),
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

impl From<Address> for Destination {
    fn from(address: Address) -> Self {
        WebhookId::from_stored(&address).map_or(Destination::Mail(address), Destination::Webhook)
    }
}

impl From<StoredAddress> for Destination {
    fn from(stored: StoredAddress) -> Self {
        Destination::from(stored.0)
    }
}

impl From<Destination> for StoredAddress {
    fn from(destination: Destination) -> Self {
        StoredAddress(destination.address().clone())
    }
}

impl fmt::Display for Destination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.address().fmt(f)
    }
}
