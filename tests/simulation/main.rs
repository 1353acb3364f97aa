//! Seeded simulations that run petanotify's own code with a simulated clock.
//!
//! They are slow unless optimised: `cargo test --profile soak --test simulation`.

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
