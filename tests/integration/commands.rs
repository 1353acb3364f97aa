//! The subcommands: their arguments, output and exit codes.

mod as_root;
mod cli;
mod config_check;
mod config_init;
pub(crate) mod demo;
mod during_pass;
mod help_and_completions;
mod history;
mod nagios;
mod nfs;
mod ok_to_stop;
mod queue_and_test_mail;
pub(crate) mod risks;
mod screens;
mod scripts;
mod terminal;
mod weekly_report;
