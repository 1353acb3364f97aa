//! Reads, merges and writes the shared state during a pass.

mod lead;
mod store;

use std::collections::BTreeSet;

use super::election::ConsulAccess;
use super::merge::{adopt, merge, shared_part};
use crate::monitor::Topic;
use crate::state::State;

pub use self::lead::{PassResult, elect, record_pass_result};
pub(crate) use self::lead::{awaits_confirmation, elect_with_probe, was_leader};
pub use self::store::SharedStore;

/// How many times to try to write the shared state. An attempt fails if another node has written
/// the state in the meantime.
const ATTEMPTS: u32 = 8;

/// Reads the shared state and merges it into `state`. Returns what this node can do in Consul.
pub(crate) fn pull(store: &impl SharedStore, state: &mut State) -> ConsulAccess {
    match store.read(false) {
        Ok(found) => {
            merge_shared(state, found);
            ConsulAccess::Quorum
        }
        Err(ConsulAccess::NewerStateFormat) => {
            // With index 0, this node can only create the shared state, and not replace it. So it
            // can't overwrite the state of the later release.
            state.replica.index = 0;
            state.leader = store.leader_of_later_release();
            ConsulAccess::NewerStateFormat
        }
        Err(access) => {
            let last = (access == ConsulAccess::Gossip).then(|| store.read(true));
            if let Some(Ok(found)) = last
                && !state.replica.is_ahead
            {
                merge_if_newer(state, found);
            }
            access
        }
    }
}

/// Merges a shared state that was read from Consul, unless `state` already contains it.
pub(crate) fn merge_if_newer(state: &mut State, found: Option<(State, u64)>) {
    let index = found.as_ref().map(|(_, index)| *index);
    if index > Some(state.replica.index) {
        merge_shared(state, found);
    }
}

/// Returns the recipients to whom this node has reported a problem that the other nodes cannot
/// learn of, each with the topic.
pub(crate) fn unshared_alerts(state: &State) -> BTreeSet<(String, Topic)> {
    let replica = &state.replica;
    // In the first pass without a quorum, no node leads yet.
    if !replica.is_ahead || replica.unshared_passes <= 1 {
        return BTreeSet::new();
    }
    let of_topic = |topic| {
        let notified = state.notified.by_topic(topic);
        notified
            .filter(|(_, told)| told.has_open_alert() && told.said.revision > replica.revision)
            .map(move |(to, _)| (to.to_owned(), topic))
    };
    Topic::all().flat_map(of_topic).collect()
}

fn merge_shared(state: &mut State, found: Option<(State, u64)>) {
    let Some((document, index)) = found else {
        state.replica.index = 0;
        state.replica.is_ahead = true;
        return;
    };
    if state.replica.index == index {
        // No other node has written the shared state since the last pass. Keep the local state,
        // because an administrator may have edited its file.
        return;
    }
    let revision = document.cluster.revision;
    // If the shared state was broken, an empty one replaces it. The local state then contains more,
    // so merge the two instead of adopting the empty one.
    let is_empty =
        document.cluster.last_evaluated.is_none() && state.cluster.last_evaluated.is_some();
    if state.replica.is_ahead || is_empty {
        merge(state, document);
        state.replica.is_ahead = true;
    } else {
        adopt(state, document);
    }
    (state.replica.index, state.replica.revision) = (index, revision);
}

/// Writes the state to Consul, merged with what other nodes have written meanwhile. Afterwards,
/// `state.replica` shows whether the state could be written, and whether another node has taken the
/// lead.
pub fn commit(store: &impl SharedStore, state: &mut State) {
    state.replica.is_ahead = true;
    write(store, state);
}

fn write(store: &impl SharedStore, state: &mut State) {
    for _ in 0..ATTEMPTS {
        match &state.replica.claim {
            Some((leader, _)) => state.leader = Some(leader.clone()),
            None if state.replica.is_ahead => {}
            None => return,
        }
        match store.write(&shared_part(state), state.replica.index) {
            Ok(Some(index)) => {
                (state.replica.index, state.replica.is_ahead) = (index, false);
                state.replica.is_refused = false;
                state.replica.revision = state.cluster.revision;
                return;
            }
            Ok(None) => {}
            Err(_) => {
                state.replica.is_refused = true;
                return;
            }
        }
        let Ok(found) = store.read(false) else {
            // Another node has replaced the shared state, and this node can't read the new one. So
            // send no more mail in this pass. If the index is 0, [`elect`] has already found a
            // state that a later release wrote, and decided whether to send mail.
            state.replica.is_overtaken |= state.replica.index > 0;
            return;
        };
        let revision = found
            .as_ref()
            .map(|(document, _)| document.cluster.revision);
        // A new revision means that another node has found or reported something in the meantime.
        // This node then sends no more mail in this pass.
        state.replica.is_overtaken |= revision != Some(state.replica.revision);
        merge_shared(state, found);
        let leader = state.leader.as_ref().map(|leader| &leader.node);
        let is_lost = state.replica.claim.as_ref().is_some_and(|(claim, before)| {
            leader.is_some_and(|leader| *leader != claim.node && leader != before)
        });
        if is_lost {
            state.replica.claim = None;
            state.replica.is_overtaken = true;
        }
    }
}
