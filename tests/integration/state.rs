//! The state: its files, upgrades, and sharing between nodes.

mod clusters;
mod file;
mod hostile_files;
mod selection;
pub(crate) mod sharing;
mod upgrade;
