//! One module for each subcommand. The rules that decide what is a problem and who gets a mail are
//! in `monitor` and `notify`.

pub(crate) mod ack;
pub(crate) mod check;
pub(crate) mod completions;
pub(crate) mod config;
pub(crate) mod demo;
pub(crate) mod duty;
pub(crate) mod forget;
pub(crate) mod history;
pub(crate) mod nagios;
pub(crate) mod ok_to_stop;
pub(crate) mod queue;
pub(crate) mod report;
pub(crate) mod risks;
pub(crate) mod silence;
pub(crate) mod status;
pub(crate) mod test_mail;
pub(crate) mod trust;
pub(crate) mod wording;

use std::io::{self, Write as _};

use anyhow::anyhow;

use crate::monitor::problems::entity::Entity;
use crate::runtime::context::Context;
use crate::runtime::exit::CommandError;
use crate::state::State;
use crate::text::sanitize_name;

fn confirm(question: &str) -> Result<bool, CommandError> {
    let mut answer = String::new();
    let asked = write!(io::stderr(), "{question} [y/N] ");
    asked
        .and_then(|()| io::stdin().read_line(&mut answer))
        .map_err(|error| CommandError::Output(anyhow!("cannot ask on the terminal: {error}")))?;
    Ok(is_yes(&answer))
}

fn is_yes(answer: &str) -> bool {
    ["y", "yes"].contains(&answer.trim().to_lowercase().as_str())
}

/// Without Consul's quorum, each node that still runs may send from its own state.
fn warn_of_other_nodes(context: &Context, state: &State) {
    let is_other = |node: &&String| {
        **node != state.replica.me && !state.cluster.is_active(&Entity::Node((*node).into()))
    };
    let others: Vec<String> = state
        .members
        .keys()
        .filter(is_other)
        .map(|it| sanitize_name(it))
        .collect();
    if context.shares_state() && state.replica.is_ahead && !others.is_empty() {
        context.log.warning(format!("only this node knows of it, because it could not be written to Consul: run the same command on {}", others.join(", ")));
    }
}

/// A standby and its primary share no silences and no acknowledgements.
fn remind_of_primary(context: &Context) {
    if let Some(primary) = context.standby_for() {
        context.log.warning(format!("this applies only to this node, the standby for {primary}; if {primary} is up, run the same command there"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn confirmation_needs_an_explicit_yes() {
        for answer in ["y\n", "Y\n", "yes\n", " YES \r\n"] {
            assert!(is_yes(answer), "{answer:?}");
        }
        for answer in ["", "\n", "n\n", "no\n", "yy\n", "yes, but\n", "all\n"] {
            assert!(!is_yes(answer), "{answer:?}");
        }
    }
}
