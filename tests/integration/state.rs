//! The state: its files, upgrades, and sharing between nodes.

mod clusters;
mod file;
mod hostile_files;
mod release_1_12;
mod schema;
mod selection;
pub(crate) mod sharing;
mod upgrade;
