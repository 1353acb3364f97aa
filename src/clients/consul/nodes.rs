//! Finds out which of the cluster's nodes are alive. Looks up each node of the cluster in the list
//! of machines that the Consul agent knows (its members).

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value;

use super::NodeKeys;
use crate::facts::{Membership, NodeDownReason, Presence};
use crate::text::is_same_machine;

/// All members that the Consul agent knows, as returned by `GET /v1/agent/members`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(from = "Option<Vec<Member>>")]
pub struct Members {
    pub datacenter: Option<String>,
    /// The state of each member, by name. If several members have the same name and one of them is
    /// alive, the state is `Alive`.
    pub presence: BTreeMap<String, Presence>,
    pub servers: BTreeSet<String>,
    pub addresses: BTreeSet<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Member {
    name: String,
    #[serde(default)]
    addr: String,
    tags: Option<BTreeMap<String, String>>,
    status: i64,
}

impl Members {
    fn presence_of(&self, name: &str) -> Presence {
        if let Some(presence) = self.presence.get(name) {
            return *presence;
        }
        let presence = self
            .presence
            .iter()
            .filter(|(other, _)| is_same_machine(other, name))
            .map(|(_, presence)| *presence)
            .min();
        presence.unwrap_or(Presence::Down(NodeDownReason::Missing))
    }
}

impl From<Option<Vec<Member>>> for Members {
    fn from(list: Option<Vec<Member>>) -> Self {
        let mut members = Members::default();
        for member in list.unwrap_or_default() {
            let mut tags = member.tags.unwrap_or_default();
            if members.datacenter.is_none() {
                members.datacenter = tags.remove("dc").filter(|dc| !dc.is_empty());
            }
            if tags.get("role").is_some_and(|role| role == "consul") {
                members.servers.insert(member.name.clone());
            }
            members.addresses.insert(member.addr);
            // These numbers are the values of `serf.MemberStatus`. Consul uses the library serf
            // (github.com/hashicorp/serf) to watch its members.
            let presence = match member.status {
                1 => Presence::Alive,
                2 => Presence::Down(NodeDownReason::Leaving),
                3 => Presence::Down(NodeDownReason::Left),
                4 => Presence::Down(NodeDownReason::Failed),
                _ => Presence::Down(NodeDownReason::Missing),
            };
            let known = members.presence.entry(member.name).or_insert(presence);
            *known = presence.min(*known);
        }
        members
    }
}

/// Determines which of the cluster's nodes are alive.
///
/// `keys` is the list of nodes in Consul. Each key directly below `prefix` is a node, and the field
/// `name` of its value is the node's name.
///
/// If Consul can't read the list because it has no leader, all members count as nodes, and `prefix`
/// is reported as unreadable.
pub fn membership(prefix: &str, keys: &NodeKeys, members: &Members) -> Membership {
    let mut membership = Membership::default();
    if keys.leaderless {
        let servers = members
            .servers
            .iter()
            .map(|name| (name.clone(), members.presence_of(name)));
        // After a power failure, the agent may not have found the other Consul servers yet. It does
        // not know their names then, so report them by their addresses.
        let others = keys
            .servers
            .iter()
            .map(ToString::to_string)
            .filter(|address| !members.addresses.contains(address))
            .map(|address| (address, Presence::Down(NodeDownReason::Missing)));
        membership.leaderless = Some(servers.chain(others).collect());
    }
    if let Some(reason) = &keys.unread {
        membership.nodes.clone_from(&members.presence);
        membership
            .unreadable
            .insert(prefix.to_owned(), reason.clone());
    }
    for entry in &keys.entries {
        let rest = entry.key.strip_prefix(prefix).unwrap_or_default();
        if rest.is_empty() || rest.contains('/') {
            continue;
        }
        match node_name(&entry.value) {
            Ok(name) => {
                let presence = members.presence_of(&name);
                membership.nodes.insert(name, presence);
            }
            Err(reason) => {
                membership.unreadable.insert(entry.key.clone(), reason);
            }
        }
    }
    let is_node = |name: &str| membership.nodes.keys().any(|it| is_same_machine(it, name));
    let servers = members.servers.iter();
    membership.servers = servers
        .map(|name| (name.clone(), members.presence_of(name)))
        .filter(|(name, presence)| {
            *presence != Presence::Down(NodeDownReason::Left) || is_node(name)
        })
        .collect();
    membership
}

/// Returns the name in the value of a node's key, or why there is none.
fn node_name(value: &[u8]) -> Result<String, String> {
    if value.is_empty() {
        return Err("its value is empty or no valid base64".to_owned());
    }
    let node: Value =
        serde_json::from_slice(value).map_err(|error| format!("its value is no JSON: {error}"))?;
    match node.get("name") {
        None => Err("its value has no name".to_owned()),
        Some(Value::String(name)) if name.is_empty() => Err("its name is empty".to_owned()),
        Some(Value::String(name)) => Ok(name.clone()),
        Some(_) => Err("its name is no text".to_owned()),
    }
}
