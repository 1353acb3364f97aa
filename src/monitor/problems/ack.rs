//! Who has acknowledged something, and what that means for one problem.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::config::Severity;

/// The time, reason and author of an acknowledgement (`petanotify ack`).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ack {
    pub at: Timestamp,
    pub why: Option<String>,
    pub by: Option<String>,
}

/// What the [acknowledgements](crate::monitor::cluster::harm::acks) say about one problem. It is
/// derived from them, and not stored.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Coverage {
    /// The severity up to which a command has acknowledged the problem by name.
    pub severity: Option<Severity>,
    /// Set if this node or OSD was down when a harm that it may cause was acknowledged.
    pub is_cause: bool,
    /// The index of the record that mails and screens show for the problem.
    pub record: Option<usize>,
}
