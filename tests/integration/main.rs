//! Runs the built petanotify against stand-ins for Ceph, Consul and the mail server.

#![allow(clippy::unwrap_used, clippy::print_stdout)]

mod alerts;
mod bad_input;
mod clients;
mod commands;
mod config;
mod delivery;
mod docs;
mod layers;
mod monitoring;
mod state;
#[path = "../support/mod.rs"]
mod support;

/// A sample of the simulations. The target `simulation` plays all seeds, and the month.
#[path = "../simulation"]
mod simulation {
    mod answer_histories;
    mod independence;
    mod model;
    mod seeds;
    mod sender;
    mod tampering;
}

/// How many of its seeds each simulation plays.
const PERCENT_OF_SEEDS: u64 = 1;
