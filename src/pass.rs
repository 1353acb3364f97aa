//! The phases of a run of `petanotify check`. Each phase takes values, and returns what the next
//! one needs.
//!
//! 1. [`observe`] asks Ceph and Consul.
//! 2. [`evaluate`] updates the problems and plans the mails.
//! 3. [`deliver`] sends the mails.
//!
//! [`routing`] determines the mail servers and recipients, and [`import`] reads those that PetaSAN
//! configures. [`time_budget`] limits each phase.

pub(crate) mod channel;
pub(crate) mod deliver;
pub(crate) mod evaluate;
pub(crate) mod identify;
pub(crate) mod import;
pub(crate) mod log_lines;
pub(crate) mod observe;
pub(crate) mod obstacles;
pub(crate) mod probe;
pub(crate) mod rejoin;
pub(crate) mod routing;
pub(crate) mod self_monitoring;
mod settle;
pub(crate) mod time_budget;
pub(crate) mod weekly_report;
