//! Why a check could not run.

use std::fmt;

use serde::{Deserialize, Serialize};

/// These words are in each message of a [`CheckErrorKind::NoMonitor`].
pub const NO_MONITOR: &str = "no monitor answers";

/// These words are in each message of a [`CheckErrorKind::NoManager`].
pub const NO_MANAGER: &str = "no manager is active";

/// The beginning of the message if the cluster seems to have no size.
pub const NO_SIZE: &str = "ceph status: the cluster has no size (pgmap.bytes_total is 0)";

/// The beginning of the message if Consul lists no node.
pub const NO_KEYS: &str = "Consul holds no key below";

/// The beginnings of messages that only say who was asked.
const QUESTIONS: [&str; 5] = [
    "ceph status: ",
    "ceph osd tree: ",
    "ceph df detail: ",
    "ceph df: ",
    "Consul: ",
];

#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CheckErrorKind {
    NoMonitor,
    NoManager,
    /// OSDs are up, but none reports to the active manager.
    DeafManager,
    NoOsdUp,
    /// Consul no longer lists PetaSAN's nodes below this prefix.
    LostKeys(String),
    /// Most likely a fault of petanotify's own configuration or machine.
    Other,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct CheckError {
    kind: CheckErrorKind,
    message: String,
}

impl CheckError {
    pub fn new(kind: CheckErrorKind, message: impl Into<String>) -> Self {
        CheckError {
            kind,
            message: message.into(),
        }
    }

    pub(crate) fn kind(&self) -> &CheckErrorKind {
        &self.kind
    }

    pub fn message(&self) -> &str {
        &self.message
    }

    /// Returns the message without the question: "ceph status: timed out" becomes "timed out". If
    /// several checks fail for the same reason, a mail can then report it once.
    pub(crate) fn reason(&self) -> &str {
        match self.kind {
            CheckErrorKind::NoMonitor => NO_MONITOR,
            CheckErrorKind::NoManager => NO_MANAGER,
            CheckErrorKind::DeafManager
            | CheckErrorKind::NoOsdUp
            | CheckErrorKind::LostKeys(_)
            | CheckErrorKind::Other => QUESTIONS
                .iter()
                .find_map(|question| self.message.strip_prefix(question))
                .unwrap_or(&self.message),
        }
    }
}

impl From<String> for CheckError {
    fn from(message: String) -> Self {
        CheckError::new(CheckErrorKind::Other, message)
    }
}

impl From<&str> for CheckError {
    fn from(message: &str) -> Self {
        message.to_owned().into()
    }
}

impl From<CheckError> for String {
    fn from(error: CheckError) -> Self {
        error.message
    }
}

impl fmt::Display for CheckError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reason_is_the_message_without_the_question() {
        for asked in ["ceph status", "ceph osd tree", "ceph df", "Consul"] {
            assert_eq!(
                CheckError::from(format!("{asked}: exit 1: no")).reason(),
                "exit 1: no"
            );
        }
        for whole in [
            "Consul holds no key below a/; look with: consul kv get",
            "none of the 2 entries below a/ in Consul can be read: a/b: its value is empty",
            "cannot read consul.ca_file /etc/ca.pem: No such file or directory",
        ] {
            assert_eq!(CheckError::from(whole).reason(), whole);
        }
    }
}
