//! Decides who needs a mail. Takes the open incidents and the notification log, and returns the
//! queue of pending mails. Uses no file, process, socket or clock.
//!
//! - [`log`] records what each recipient's last mail reported.
//! - [`diff`] compares that with what is wrong now.
//! - [`extent`] measures whether the outage has grown.
//! - [`situation`] compares the answers of that mail with the assessment.
//! - [`decide`] decides whether the difference needs a mail.
//! - [`plan`] builds the [`queue`].
//!
//! The queue contains no text, because each mail is written only when it is sent.

pub(crate) mod check_events;
pub(crate) mod contacts;
pub(crate) mod decide;
pub mod diff;
pub(crate) mod extent;
pub mod log;
pub(crate) mod open_alerts;
pub mod outcome;
pub mod plan;
pub mod queue;
pub(crate) mod situation;
