//! Decides what an alert says: what has failed, why, and what to do about it. The result is typed
//! data, which [`wording`](crate::wording) turns into text. This module cannot import the catalogs,
//! so no language and no administrator's wording can change the advice.
//!
//! An [`Outline`](outline::Outline) has the faults of one [`Reader`](reader::Reader), in the order
//! in which to mend them. That is enough for a subject, the Nagios verdict and the history. A
//! [`Brief`](brief::Brief) adds causes, steps and evidence, for a mail or for `status`.
//!
//! # Layers
//! A module imports only modules that come later in this list. A test enforces that.
//!
//! 1. The results: `brief` for people, and `affected` for programs.
//! 2. Its parts: `causes`, `steps`, `evidence`, `notes`.
//! 3. What a step consists of: `action`, `shell`.
//! 4. What is to blame: `maintenance_mode`, `services`, `silences`, `suspects`, `disks`.
//! 5. Which fault leads: `headline`, `outline`, `agenda`.
//! 6. The input: `reader`, `groups`, `stages`.

pub(crate) mod action;
pub(crate) mod affected;
pub(crate) mod agenda;
pub(crate) mod brief;
pub(crate) mod causes;
pub(crate) mod disks;
pub(crate) mod evidence;
pub(crate) mod groups;
pub(crate) mod headline;
mod maintenance_mode;
pub(crate) mod notes;
pub(crate) mod outline;
pub(crate) mod reader;
pub(crate) mod services;
pub(crate) mod shell;
pub(crate) mod silences;
mod stages;
mod steps;
pub(crate) mod suspects;
#[cfg(test)]
mod tests;
