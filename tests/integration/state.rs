//! The state: its files, upgrades, and sharing between nodes.

mod clusters;
mod file;
mod fixtures;
mod hostile_files;
mod schema;
mod selection;
pub(crate) mod sharing;
mod upgrade;
