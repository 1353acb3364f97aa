//! Tries to break the promise that an alert, once seen, reaches its people, and reaches them once:
//! kills, failing disks, mangled files, sick mail servers, many passes at once. Each test prints
//! what it counted: `cargo test --test faults -- --nocapture`.
//!
//! Tests that wait for a timeout of 10 s or more are here, too.

#![allow(
    clippy::unwrap_used,
    clippy::print_stdout,
    clippy::cast_possible_truncation,
    clippy::cast_precision_loss,
    clippy::cast_sign_loss
)]

mod concurrent_passes;
mod disk;
mod huge_answers;
mod kills;
mod ledger;
mod librados;
mod mangled;
mod odd_names;
mod sick_relay;
mod slow_servers;
#[allow(dead_code, reason = "the integration tests use more of it")]
#[path = "../support/mod.rs"]
mod support;
mod transports;

/// Returns a number from the environment, or `otherwise`.
fn number(variable: &str, otherwise: usize) -> usize {
    match std::env::var(variable) {
        Ok(text) => text
            .parse()
            .unwrap_or_else(|_| panic!("{variable}={text} is no number")),
        Err(_) => otherwise,
    }
}
