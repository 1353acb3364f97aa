//! What a node needs from the place that holds the shared state.

use std::collections::BTreeSet;

use crate::ha::election::ConsulAccess;
use crate::state::State;
use crate::state::replica::Leader;

pub trait SharedStore {
    /// Returns the name of this node in Consul; `None` if Consul does not answer.
    fn own_name(&self) -> Option<String>;

    /// Returns the shared state, or `None` if there is none yet. Also returns its index, a number
    /// that Consul changes with every write.
    ///
    /// With `stale`, any Consul server may answer, even without a quorum. The error says what this
    /// node can still do in Consul.
    fn read(&self, stale: bool) -> Result<Option<(State, u64)>, ConsulAccess>;

    /// Returns the leader that the shared state names, even if a later release has written this
    /// state. Returns `None` if the name can't be read.
    fn leader_of_later_release(&self) -> Option<Leader> {
        None
    }

    /// Replaces the shared state, and returns its new index. If the state no longer has the given
    /// `index`, another node has written it in the meantime. In this case, changes nothing and
    /// returns `None`. The error says what this node can still do in Consul.
    fn write(&self, document: &State, index: u64) -> Result<Option<u64>, ConsulAccess>;

    fn live_nodes(&self) -> BTreeSet<String>;

    /// Returns the node that leads PetaSAN's own services.
    fn petasan_leader(&self) -> Option<String>;

    /// Sends a Consul event, which shows the other nodes that this one is alive. This is needed
    /// only while this node can't write the shared state.
    fn send_presence(&self, me: &str);

    /// Returns the recent Consul events that nodes have sent with [`SharedStore::send_presence`],
    /// oldest first. Each consists of the node's name and the event's id.
    fn received_presence(&self) -> Vec<(String, String)>;
}
