//! Shares the state with other nodes through Consul's key-value store.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::io::{Read as _, Write as _};
use std::sync::Arc;

use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use serde::Deserialize;

use super::election::ConsulAccess;
use super::replica::SharedStore;
use crate::clients::consul::Agent;
use crate::config::petasan::LEADER_KEY;
use crate::facts::Presence;
use crate::logging::Log;
use crate::state::replica::Leader;
use crate::state::{self, ParseError, State};

/// The key in Consul that holds the shared state: JSON, compressed with deflate. Every format
/// must keep the fields `version` and `leader`, which a node reads even if it cannot read the rest.
pub(crate) const STATE_KEY: &str = "petanotify/state";

/// The name of a Consul event. While a node can't write the shared state, it sends this event to
/// show the other nodes that it is alive.
const PRESENCE_EVENT: &str = "petanotify";

/// The size limit for the shared state after decompression. Consul stores at most 384 KiB of
/// compressed data, but damaged data of this size could expand to hundreds of megabytes.
const MAX_BYTES: u64 = 64 << 20;

pub(crate) struct ConsulStore {
    pub agent: Arc<Agent>,
    pub log: Log,
    /// Set after the first warning that the state cannot be shared, so that the warning is not
    /// repeated.
    pub has_warned: Cell<bool>,
}

impl ConsulStore {
    fn access_after_error(&self, error: anyhow::Error) -> ConsulAccess {
        if !self.has_warned.replace(true) {
            self.log.warning(format_args!(
                "nothing can be shared with other nodes: {error:#}"
            ));
        }
        if self.agent.is_reachable() {
            ConsulAccess::Gossip
        } else {
            ConsulAccess::AgentDown
        }
    }

    /// Returns the answer, or an empty value after an error. The error is only logged, because the
    /// pass can continue without the answer.
    fn or_default<T: Default>(&self, answer: anyhow::Result<T>) -> T {
        answer.unwrap_or_else(|error| {
            self.log.info(format_args!("{error:#}"));
            T::default()
        })
    }
}

fn decompress(packed: &[u8]) -> Result<Vec<u8>, ParseError> {
    let mut text = Vec::new();
    let unpacked = DeflateDecoder::new(packed)
        .take(MAX_BYTES)
        .read_to_end(&mut text);
    unpacked.map_err(|error| ParseError::Broken(error.to_string()))?;
    Ok(text)
}

/// Reads only the field `leader` from a shared state. This works even if a later release wrote the
/// state and the rest can't be read. Returns `None` if that release stores the leader in another
/// form.
fn leader_of_shared_state(document: &[u8]) -> Option<Leader> {
    #[derive(Deserialize)]
    struct Head {
        leader: Leader,
    }
    let head: Head = serde_json::from_slice(document).ok()?;
    Some(head.leader)
}

impl SharedStore for ConsulStore {
    fn own_name(&self) -> Option<String> {
        let name = self.agent.node_name(&self.log);
        name.map_err(|error| self.access_after_error(error)).ok()
    }

    fn read(&self, stale: bool) -> Result<Option<(State, u64)>, ConsulAccess> {
        let entry = self.agent.entry(STATE_KEY, stale, &self.log);
        let Some(entry) = entry.map_err(|error| self.access_after_error(error))? else {
            return Ok(None);
        };
        let index = entry.modify_index;
        match decompress(&entry.value).and_then(|text| state::parse(&text)) {
            Ok(mut document) => {
                for dropped in document.dropped.drain(..) {
                    self.log
                        .warning(format_args!("{STATE_KEY} in Consul: {dropped}"));
                }
                Ok(Some((document, index)))
            }
            Err(ParseError::Newer(version)) => {
                if !self.has_warned.replace(true) {
                    self.log.warning(format_args!(
                        "a later release shares its state in Consul (version {version}), and this one cannot read that: upgrade \
                         petanotify on this node; if no node runs the later release any more: consul kv delete {STATE_KEY}"
                    ));
                }
                Err(ConsulAccess::NewerStateFormat)
            }
            Err(ParseError::Broken(reason)) => {
                self.log.warning(format_args!(
                    "{STATE_KEY} in Consul is broken and will be replaced: {reason}"
                ));
                Ok(Some((State::default(), index)))
            }
        }
    }

    fn leader_of_later_release(&self) -> Option<Leader> {
        let entry = self.or_default(self.agent.entry(STATE_KEY, false, &self.log))?;
        leader_of_shared_state(&decompress(&entry.value).ok()?)
    }

    fn write(&self, document: &State, index: u64) -> Result<Option<u64>, ConsulAccess> {
        let mut packer = DeflateEncoder::new(Vec::new(), Compression::fast());
        let text = state::serialize(document).unwrap_or_default();
        // Ignore errors here, because writing into memory can't fail.
        let packed = packer
            .write_all(&text)
            .and_then(|()| packer.finish())
            .unwrap_or_default();
        let written = self
            .agent
            .compare_and_set(STATE_KEY, &packed, index, &self.log);
        written.map_err(|error| self.access_after_error(error))
    }

    fn live_nodes(&self) -> BTreeSet<String> {
        let members = self.or_default(self.agent.members(&self.log));
        members
            .presence
            .into_iter()
            .filter(|(_, is)| *is == Presence::Alive)
            .map(|(node, _)| node)
            .collect()
    }

    fn petasan_leader(&self) -> Option<String> {
        self.or_default(self.agent.lock_holder(LEADER_KEY, &self.log))
    }

    fn send_presence(&self, me: &str) {
        self.or_default(self.agent.fire_event(PRESENCE_EVENT, me, &self.log));
    }

    fn received_presence(&self) -> Vec<(String, String)> {
        self.or_default(self.agent.list_events(PRESENCE_EVENT, &self.log))
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn leader_is_known_from_a_document_that_cannot_be_read() {
        let later = br#"{"version": 99, "leader": {"node": "node3", "beat": 7, "since": 1}, "cluster": []}"#;
        assert_eq!(state::parse(later), Err(ParseError::Newer(99)));
        let found = leader_of_shared_state(later).unwrap();
        assert_eq!((found.node.as_str(), found.beat), ("node3", 7));
        for unknown in [
            r#"{"version": 99}"#,
            r#"{"version": 99, "leader": "node3"}"#,
        ] {
            assert_eq!(leader_of_shared_state(unknown.as_bytes()), None);
        }
    }
}
