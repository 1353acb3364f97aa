//! Faults of petanotify's own setup that the state stores as contacts. Only the name tells them from
//! a server or a recipient, also for other releases, so the text must stay as it is.

use std::fmt;

const SERVICE_ON: &str = "petanotify.service on ";
const SECRET: &str = ", client secret";
const SECRET_IN_LAST_WEEK: &str = ", client secret, last week";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum OwnFault<'a> {
    /// systemd cannot start the service.
    Service { node: &'a str },
    /// The OAuth client secret for a mail server expires soon.
    Secret { server: &'a str },
    /// The second warning about that secret. Under the name of the first, it would cause no mail.
    SecretInLastWeek { server: &'a str },
}

impl<'a> OwnFault<'a> {
    pub(crate) fn from_name(name: &'a str) -> Option<Self> {
        if let Some(node) = name.strip_prefix(SERVICE_ON) {
            Some(Self::Service { node })
        } else if let Some(server) = name.strip_suffix(SECRET) {
            Some(Self::Secret { server })
        } else {
            let server = name.strip_suffix(SECRET_IN_LAST_WEEK)?;
            Some(Self::SecretInLastWeek { server })
        }
    }
}

impl fmt::Display for OwnFault<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Service { node } => write!(f, "{SERVICE_ON}{node}"),
            Self::Secret { server } => write!(f, "{server}{SECRET}"),
            Self::SecretInLastWeek { server } => write!(f, "{server}{SECRET_IN_LAST_WEEK}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_those_of_earlier_releases() {
        let server = "mail:587";
        for (fault, name) in [
            (
                OwnFault::Service { node: "node1" },
                "petanotify.service on node1",
            ),
            (OwnFault::Secret { server }, "mail:587, client secret"),
            (
                OwnFault::SecretInLastWeek { server },
                "mail:587, client secret, last week",
            ),
        ] {
            assert_eq!(fault.to_string(), name);
            assert_eq!(OwnFault::from_name(name), Some(fault));
        }
        assert_eq!(OwnFault::from_name(server), None);
    }
}
