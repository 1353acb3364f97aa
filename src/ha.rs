//! Lets several nodes share one state, so that only one of them sends mail.
//!
//! One key in Consul holds the state, except for data about a single machine. Each pass reads this
//! shared state first and writes it last. One node is the leader: it sends the mail for all nodes,
//! and records each mail after sending it. The leader also increases a number in every pass, to
//! show that it is alive.
//!
//! There is no session and no lock. A node can replace only the version of the state that it has
//! read. If another node was faster, this one merges the newer version and tries again.
//! petanotify-ha(7) describes the rules.

pub mod consul;
pub mod election;
pub(crate) mod merge;
pub mod replica;
