//! Brings a configuration back to the regular state when it no longer needs one of its own.

use std::path::Path;

use super::identify::end_old_cluster;
use crate::config::locate;
use crate::ha::merge::merge_unshared;
use crate::ha::replica;
use crate::monitor::age;
use crate::report::screen::STALE_AFTER;
use crate::runtime::context::Context;
use crate::runtime::exit::CommandError;
use crate::runtime::locked_state::{self, LockedState};
use crate::state::State;
use crate::state::file::{LOCK_TIMEOUT, LockError, StateStore};

/// Merges the `separate` state into the regular one of `context` and retires it, unless they are
/// about two clusters that are both still checked. Returns whether it has.
pub(crate) fn rejoin(context: &Context, separate: &StateStore) -> bool {
    let Ok(own) = separate.read(context.clock) else {
        return false;
    };
    // Look without a lock first, so that a second cluster never waits for a pass of the first.
    let regular = locked_state::read_shared_state(context);
    if !regular.is_some_and(|regular| belongs_to(context, &own.state, &regular)) {
        return false;
    }
    let (from, to) = (separate.file().display(), context.store.file().display());
    let merged = merge(context, separate);
    match &merged {
        Ok(()) => context.log.notice(format_args!(
            "{from} is merged into {to}, because no other cluster is checked with that state"
        )),
        Err(error) => context
            .log
            .warning(format_args!("cannot merge {from} into {to}: {error:#}")),
    }
    merged.is_ok()
}

fn belongs_to(context: &Context, own: &State, regular: &State) -> bool {
    if own.identity.fsid.is_some() && own.identity.fsid == regular.identity.fsid {
        return true;
    }
    // Only sharing is worth taking the state of another cluster, and never that of the service.
    let is_searched = |file: &str| {
        let file = Path::new(file);
        locate::is_searched(file, &context.environment) && file.exists()
    };
    let is_services = is_searched(&context.config_file());
    let is_reserved = regular.identity.config_file().is_some_and(is_searched) && !is_services;
    let is_free = is_services && regular.cluster.last_evaluated.is_none();
    context.shares_state() && !is_reserved && (is_free || is_abandoned(regular, own))
}

/// Returns whether the passes with the `regular` state have stopped while the `other` ones went on.
fn is_abandoned(regular: &State, other: &State) -> bool {
    match (regular.cluster.last_evaluated, other.cluster.last_evaluated) {
        (Some(last), Some(later)) if regular.identity.is_tentative() => later > last,
        (Some(last), Some(later)) => age(last, later) > STALE_AFTER,
        (None, _) | (_, None) => false,
    }
}

fn merge(context: &Context, separate: &StateStore) -> anyhow::Result<()> {
    let _lock = separate.lock(LOCK_TIMEOUT).map_err(LockError::into_cause)?;
    let own = separate.read(context.clock)?.state;
    let mut locked = LockedState::for_pass(context).map_err(CommandError::into_cause)?;
    locked.with_peers(replica::pull);
    let state = &mut locked.state;
    let fsid = own.identity.fsid.as_deref();
    if let Some((known, seen)) = state.identity.fsid.as_deref().zip(fsid)
        && known != seen
    {
        end_old_cluster(context, state, seen);
    }
    state.identity.record(fsid, &context.config_file());
    merge_unshared(state, own);
    state.replica.is_ahead = context.shares_state();
    locked.save().map_err(CommandError::into_cause)?;
    separate.retire()
}
