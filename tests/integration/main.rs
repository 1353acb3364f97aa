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
