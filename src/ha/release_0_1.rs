//! Cooperates with nodes that still run petanotify 0.1, while a cluster is upgraded node by node.
//!
//! The old nodes share their state in other keys below `petanotify/`. Only one old node sends the
//! mail. Normally, this is PetaSAN's leader, which renews the key `awake` every 15 minutes. If it
//! stops doing so, another old node takes a lock and sends the mail instead.
//!
//! While an old node sends the mail, upgraded nodes send none, and read what the old nodes share.
//! Once PetaSAN's leader is upgraded, it sends the mail. It still renews `awake`, so that no old
//! node takes over.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use flate2::read::ZlibDecoder;
use jiff::Timestamp;
use serde::Deserialize;

use crate::facts::kv::KvEntry;
use crate::monitor::age;
use crate::state::{State, parse_with};

/// How often PetaSAN's leader renews the key `awake`. If it has not done so for twice this long,
/// another node with petanotify 0.1 takes over.
const SIGN_OF_LIFE_INTERVAL: Duration = Duration::from_secs(15 * 60);

const MAX_BYTES: u64 = 64 << 20;

/// All keys below `petanotify/` in Consul, without this prefix. Nodes with petanotify 0.1 wrote
/// most of them.
#[derive(Debug, Clone, Default)]
pub struct LegacyKeys(pub Vec<KvEntry>);

#[derive(Deserialize)]
struct Head {
    written_at: Timestamp,
    saves: u64,
    checksum: u32,
    parts: usize,
    content: Option<String>,
}

impl LegacyKeys {
    /// Finds a key by its last part, such as `awake` in `lab/awake`. The first part is the name of
    /// the cluster.
    fn entry(&self, name: &str) -> Option<&KvEntry> {
        let ending = format!("/{name}");
        self.0.iter().find(|entry| entry.key.ends_with(&ending))
    }

    fn text(&self, name: &str) -> Option<String> {
        let entry = self.entry(name)?;
        Some(String::from_utf8_lossy(&entry.value).into_owned())
    }

    /// Returns the node that last renewed the key `awake`, and when.
    fn sign_of_life(&self) -> Option<(String, Timestamp)> {
        let sign = self.text("awake")?;
        let (node, at) = sign.split_once(' ')?;
        Some((node.to_owned(), at.parse().ok()?))
    }

    /// Returns when a node with petanotify 0.1 last wrote one of these keys. `members` are the
    /// upgraded nodes. They may have renewed the key `awake`, too, but that does not count.
    pub(crate) fn last_written(&self, members: &BTreeMap<String, Timestamp>) -> Option<Timestamp> {
        self.sign_of_life()
            .filter(|(node, _)| !members.contains_key(node))
            .map(|(_, at)| at)
            .max(self.head().map(|head| head.written_at))
    }

    fn head(&self) -> Option<Head> {
        serde_json::from_slice(&self.entry("memory")?.value).ok()
    }

    /// Returns the key `awake` if this node must renew it now, so that no node with petanotify 0.1
    /// takes over. Call this only on PetaSAN's leader.
    pub(crate) fn outdated_sign_of_life(&self, me: &str, now: Timestamp) -> Option<&KvEntry> {
        let is_fresh = |(node, at): (String, Timestamp)| {
            node == me && age(at, now) < SIGN_OF_LIFE_INTERVAL / 2
        };
        let entry = self.entry("awake");
        entry.filter(|_| !self.sign_of_life().is_some_and(is_fresh))
    }

    /// Returns the node with petanotify 0.1 that sends the mail, if there is one. `members` are the
    /// upgraded nodes.
    pub(crate) fn leader(
        &self,
        members: &BTreeMap<String, Timestamp>,
        petasan_leader: Option<&str>,
        now: Timestamp,
    ) -> Option<String> {
        let is_held = self
            .entry("leader")
            .is_some_and(|lock| lock.session.is_some());
        let holder = self.text("leader").filter(|_| is_held);
        // A leader that cannot send mail writes its name into the key `yield`, so that another node
        // takes over.
        let yielded = self.text("yield");
        let leader = self.sign_of_life().filter(|(node, at)| {
            let leads = petasan_leader == Some(node) && yielded.as_ref() != Some(node);
            leads && age(*at, now) < 2 * SIGN_OF_LIFE_INTERVAL
        });
        holder
            .into_iter()
            .chain(leader.map(|(node, _)| node))
            .find(|node| !members.contains_key(node))
    }

    /// Returns the state that nodes with petanotify 0.1 share. Returns `None` if it contains
    /// nothing newer than `looked`, the time of the last check that this node knows of.
    pub(crate) fn to_state(&self, looked: Option<Timestamp>) -> Option<State> {
        let head = self.head()?;
        let is_sent = |entry: &&KvEntry| entry.key.contains("/sent/");
        let sent: Vec<u8> = self
            .0
            .iter()
            .filter(is_sent)
            .flat_map(|entry| entry.value.clone())
            .collect();
        let is_new = Some(head.written_at) > looked;
        if !is_new && (sent.is_empty() || Some(head.written_at) < looked) {
            return None;
        }
        let packed = match head.content {
            Some(content) => BASE64_STANDARD.decode(content).ok()?,
            None => {
                let folder = format!("-parts/{}-{:08x}/", head.saves, head.checksum);
                let part = |number| {
                    let name = format!("{folder}{number}");
                    let found = self.0.iter().find(|entry| entry.key.ends_with(&name))?;
                    Some(found.value.clone())
                };
                let parts: Option<Vec<Vec<u8>>> = (0..head.parts).map(part).collect();
                parts?.concat()
            }
        };
        let mut text = Vec::new();
        let unpacker = ZlibDecoder::new(packed.as_slice());
        unpacker.take(MAX_BYTES).read_to_end(&mut text).ok()?;
        let mut memory = parse_with(&text, || sent).ok()?;
        memory.cluster.last_evaluated = Some(head.written_at);
        Some(memory)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::facts::OsdId;
    use crate::monitor::Topic;
    use crate::monitor::problems::entity::Entity;

    /// Returns the keys that petanotify 0.1 wrote into Consul in a recorded cluster. The keys
    /// `leader` and `yield` are missing. Tests add them if needed.
    fn left() -> LegacyKeys {
        let recorded = include_bytes!("../../tests/fixtures/state/89b39a7-shared/consul.json");
        let recorded: BTreeMap<String, String> = serde_json::from_slice(recorded).unwrap();
        let entries = recorded.into_iter().map(|(key, value)| KvEntry {
            key: key.trim_start_matches("petanotify/").to_owned(),
            value: BASE64_STANDARD.decode(value).unwrap(),
            ..KvEntry::default()
        });
        LegacyKeys(entries.collect())
    }

    fn entry(key: &str, value: &str, is_held: bool) -> KvEntry {
        KvEntry {
            key: key.to_owned(),
            value: value.into(),
            session: is_held.then(String::new),
            ..KvEntry::default()
        }
    }

    #[test]
    fn legacy_shared_state_is_read_once() {
        let left = left();
        let memory = left.to_state(None).unwrap();
        assert!(memory.cluster.is_active(&Entity::Osd(OsdId(4))));
        assert!(
            memory
                .notified
                .get("ops@example.org", Topic::Outage)
                .is_some()
        );
        assert_eq!(left.to_state(memory.cluster.last_evaluated), None);
    }

    #[test]
    fn legacy_leader_is_petasans_or_the_lock_holder_until_upgraded() {
        let (_, signed) = left().sign_of_life().unwrap();
        let yielded = entry("lab/yield", "node1", false);
        let held = entry("lab/leader", "node2", true);
        let free = entry("lab/leader", "node2", false);
        for (more, petasans, upgraded, minutes, sender) in [
            (None, "node1", "node3", 29, Some("node1")),
            (None, "node1", "node3", 31, None),
            (None, "node1", "node1", 0, None),
            (None, "node3", "node3", 0, None),
            (Some(yielded), "node1", "node3", 0, None),
            (Some(free), "node1", "node1", 0, None),
            (Some(held.clone()), "node1", "node1", 0, Some("node2")),
            (Some(held), "node1", "node2", 0, Some("node1")),
        ] {
            let mut left = left();
            left.0.extend(more);
            let members = [(upgraded.to_owned(), signed)].into();
            let now = signed + jiff::SignedDuration::from_mins(minutes);
            let found = left.leader(&members, Some(petasans), now);
            assert_eq!(found.as_deref(), sender, "{left:?}");
        }
    }
}
