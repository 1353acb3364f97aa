//! What every command runs in: its settings, the locked state, its exit status, and the
//! permissions of the service.

pub(crate) mod as_service;
pub(crate) mod context;
pub(crate) mod exit;
pub(crate) mod locked_state;
pub(crate) mod output;
pub(crate) mod simulation;
pub(crate) mod start_failure;
pub(crate) mod systemctl;
