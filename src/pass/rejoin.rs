//! Brings a configuration back to the regular state when a separate state is no longer needed.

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
use crate::wording::maintenance::describe_silence;

/// A state counts as a trial once its cluster has gone unchecked for this many times the period in
/// which the cluster was checked. So a real cluster keeps its state through a pause.
const TRIAL_FACTOR: u32 = 10;

/// Merges the `separate` state into the regular state of `context`, and retires the separate file.
/// Does nothing if the two states belong to two clusters that are both still checked. Returns whether
/// the states were merged.
pub(crate) fn rejoin(context: &Context, separate: &StateStore) -> bool {
    let Ok(own) = separate.read(context.clock) else {
        return false;
    };
    // Look without a lock first, so that a second cluster never waits for a pass of the first cluster.
    let Some((regular, is_current)) = locked_state::read_shared_state(context) else {
        return false;
    };
    let fsid = &own.state.identity.fsid;
    let is_same = fsid.is_some() && *fsid == regular.identity.fsid;
    if !(is_same || (is_current && may_replace(context, &own.state, &regular))) {
        return false;
    }
    merge_and_log(context, separate)
}

/// Leaves the `separate` state, because the cluster of the regular state has answered.
pub(crate) fn leave(context: &Context, separate: &StateStore) {
    let own = separate.read(context.clock);
    if own.is_ok_and(|it| it.state.identity.fsid.is_none()) {
        merge_and_log(context, separate);
    } else if let Err(error) = separate.retire() {
        context.log.warning(format_args!("{error:#}"));
    }
}

fn merge_and_log(context: &Context, separate: &StateStore) -> bool {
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

/// Returns whether the passes with the `regular` state have stopped for good, while the passes with
/// the `own` state went on. The service's configuration waits only [`STALE_AFTER`], and the service's
/// state is never replaced.
fn may_replace(context: &Context, own: &State, regular: &State) -> bool {
    let is_of_service = |file: &str| {
        let path = Path::new(file);
        file.is_empty() || (locate::is_searched(path, &context.environment) && path.exists())
    };
    let is_service = is_of_service(&context.config_file());
    let is_reserved = !is_service && regular.identity.config_file().is_some_and(is_of_service);
    // Only sharing is worth taking the state of another cluster.
    if is_reserved || !context.shares_state() {
        return false;
    }
    let Some(last) = regular.cluster.last_evaluated else {
        return is_service;
    };
    let unchecked = age(last, own.cluster.last_evaluated.unwrap_or(last));
    let checked = regular.history.since.map(|first| age(first, last));
    checked.is_some_and(|checked| unchecked > checked * TRIAL_FACTOR)
        || (is_service && unchecked > STALE_AFTER)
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
    let silences = state.cluster.work.silences.iter();
    for silence in silences.filter(|it| !it.has_expired(context.now)) {
        let text = describe_silence(&context.english, silence, &context.zone);
        context.log.warning(format_args!(
            "a silence of the regular state applies again: {text}"
        ));
    }
    merge_unshared(state, own);
    state.replica.is_ahead = context.shares_state();
    locked.save().map_err(CommandError::into_cause)?;
    separate.retire()
}
