//! Seeded simulations that run petanotify's own code with a simulated clock.
//!
//! They are slow unless optimised: `cargo test --profile soak --test simulation`. Plain `cargo
//! test` plays only their first seeds, as part of the integration tests.

#![allow(clippy::unwrap_used, clippy::print_stdout)]

mod answer_histories;
mod filling;
mod independence;
mod model;
mod month;
mod seeds;
mod sender;
#[allow(dead_code, reason = "the integration tests use more of it")]
#[path = "../support/mod.rs"]
mod support;
mod tampering;

/// How many of its seeds each simulation plays.
const PERCENT_OF_SEEDS: u64 = 100;
