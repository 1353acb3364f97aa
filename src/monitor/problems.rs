//! What can be wrong, how long it has been so, and which incident it belongs to.

pub mod ack;
pub mod detail;
pub mod entity;
pub mod filling;
pub(crate) mod finding;
pub(crate) mod gateway_count;
pub mod incident;
pub(crate) mod iscsi_fault;
pub(crate) mod osd_cause;
pub(crate) mod own_fault;
pub mod problem;
pub mod silence;
pub mod topic_state;
pub mod usage;
