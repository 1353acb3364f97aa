//! Faults of petanotify's own setup that may stop alerts.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::text::name::Name;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OwnFault {
    /// The OAuth client secret for this mail server expires soon.
    Secret(Name),
    /// The second warning about that secret. As the same problem, it would cause no mail.
    SecretInLastWeek(Name),
    /// This mail server gets no password, because its key is not accepted.
    NewKey(Name),
    /// systemd cannot start the service on this node.
    Service(Name),
}

impl fmt::Display for OwnFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Secret(Name(server)) => write!(f, "{server}, client secret"),
            Self::SecretInLastWeek(Name(server)) => write!(f, "{server}, client secret, last week"),
            Self::NewKey(Name(server)) => write!(f, "{server}, new key"),
            Self::Service(Name(node)) => write!(f, "petanotify.service on {node}"),
        }
    }
}
