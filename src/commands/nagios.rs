//! `petanotify status --nagios`: answers as a monitoring plugin. Whatever fails, it prints one line
//! and exits with 0 to 3.

use std::path::Path;

use anyhow::anyhow;
use jiff::Timestamp;
use rustix::fs::{StatVfsMountFlags, statvfs};

use crate::console::Console;
use crate::pass::self_monitoring::published_verdict;
use crate::report::verdict::{Level, Verdict, plugin_line};
use crate::runtime::context::Context;
use crate::runtime::exit::CommandError;
use crate::runtime::locked_state;

/// Where the service leaves its verdict for users who may not read the state.
pub(crate) const SERVICE_VERDICT: &str = "/run/petanotify/verdict.json";

pub(crate) fn verdict_from_state(context: &Context) -> anyhow::Result<Verdict> {
    let state = locked_state::read_state(context).map_err(CommandError::into_cause)?;
    locked_state::refuse_doubted_state(context, &state)?;
    let file = context.store.file().display();
    let saved = Verdict::of(&state, &context.english);
    let saved = saved.ok_or_else(|| anyhow!("no run is saved in {file}"))?;
    // A check that can save nothing leaves no trace in the state.
    Ok(match published_verdict(context) {
        Some(published) if published.is_unsaved_successor_of(&saved) => published,
        None if is_full_or_read_only(context.store.file()) => saved.with_unsaved_state(),
        _ => saved,
    })
}

/// Writes nothing to find out, because the monitoring agent may lack the right.
fn is_full_or_read_only(file: &Path) -> bool {
    statvfs(file).is_ok_and(|disk| {
        // Some file systems report no size at all.
        (disk.f_bavail == 0 && disk.f_blocks > 0) || disk.f_flag.contains(StatVfsMountFlags::RDONLY)
    })
}

/// Prints the line, and returns the exit status.
pub(crate) fn answer(console: &Console, verdict: anyhow::Result<Verdict>, now: Timestamp) -> u8 {
    let (level, line) = match verdict {
        Ok(verdict) => verdict.report(now),
        Err(error) => {
            let line = plugin_line(Level::Unknown, &format!("{error:#}"), &[]);
            (Level::Unknown, line)
        }
    };
    console.print(&line).map_or(Level::Unknown, |()| level) as u8
}
