//! The harness with which the unit tests of all modules play the core, and the tests of the core as a whole.

#![allow(clippy::unwrap_used)]

pub(crate) mod play;
mod sequences;
