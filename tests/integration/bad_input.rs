//! Bad input from outside is reported in one clear line. It causes no panic, loses no alert and
//! affects no other check.
//!
//! `cargo test --test integration -- --nocapture bad_input` prints a table of all cases.

mod ceph;
mod consul;
mod hostile;
mod settings;
mod smtp;
mod state;
