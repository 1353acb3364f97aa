//! Simulates a month of failures and counts the mails, compared with those that a good colleague
//! would have written (`ideal`) and with the service that petanotify replaces (`old_service`). This
//! prints a table: `cargo test --profile soak --test simulation month:: -- --nocapture`.
//!
//! `PETANOTIFY_MONTH_SEED` selects another month, and 0 a random one. `answer_histories` checks
//! whether recipients who believe the mails are right.

mod ideal;
mod mail;
mod old_service;
mod product;
mod program;
mod story;
mod table;
mod whole;
mod world;
