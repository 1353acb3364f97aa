//! The client for Consul. Reads the list of the cluster's nodes from Consul's key-value store, and
//! asks the local agent which of them are alive.

pub(crate) mod iscsi;
mod nodes;
pub(crate) mod replication;
mod request;
mod sharing;
#[cfg(test)]
mod tests;
mod tls;

use std::net::{IpAddr, SocketAddr};

use anyhow::anyhow;
use request::{Answer, Connection, Respondent, forbidden_error};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use sharing::{AGENT_POLICY, EVENT_POLICY, SESSION_POLICY};
use ureq::http::{Method, StatusCode};

use crate::clients::http::encode_path;
use crate::config;
use crate::facts::kv::KvEntry;
use crate::facts::{Membership, NodeDownReason, Presence};
use crate::logging::Log;
use crate::simulator::SimulatedCluster;

pub use nodes::{Members, membership};

/// The rule that our access token needs to see the cluster's nodes. Without the rule, Consul leaves
/// the nodes out of its answers.
const NODE_POLICY: &str = r#"node_prefix "" { policy = "read" }"#;

/// A client for the Consul agent on this node, for one pass. `consul.timeout` limits
/// the total time of all requests. If the agent or the servers behind it do not answer, later
/// requests to them fail at once.
#[derive(Debug)]
pub(crate) struct Agent(Connection);

/// The list of the cluster's nodes, as stored in Consul.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NodeKeys {
    pub entries: Vec<KvEntry>,
    /// Set if Consul has no leader. The entries may then be outdated, because the server that
    /// returned them may have missed the latest changes.
    pub leaderless: bool,
    /// The error, if the entries could not be read because Consul has no leader. Servers that have
    /// lost their leader still return the entries. Only servers that have had no leader since they
    /// started return an error, for example after a power failure.
    pub unread: Option<String>,
    /// The addresses of all Consul servers, if the entries could not be read because Consul has no
    /// leader. Otherwise empty.
    pub servers: Vec<IpAddr>,
}

impl Agent {
    pub(crate) fn new(settings: &config::Consul) -> anyhow::Result<Self> {
        Connection::new(settings).map(Agent)
    }

    pub(crate) fn simulated(settings: &config::Consul, cluster: SimulatedCluster) -> Self {
        Agent(Connection::simulated(settings, cluster))
    }

    /// Returns whether the agent on this node has answered all requests so far, even if the Consul
    /// servers behind it have not.
    pub(crate) fn is_reachable(&self) -> bool {
        self.0.unresponsive() != Some(Respondent::Agent)
    }

    /// Returns the error if Consul's leader has left a request undone, as it does while its disk
    /// hangs. A missing permission is no such error.
    pub(crate) fn leader_stall(&self) -> Option<String> {
        self.0.stall()
    }

    /// Returns all nodes that the agent knows, alive or not: `GET /v1/agent/members`.
    pub(crate) fn members(&self, log: &Log) -> anyhow::Result<Members> {
        let answer = self
            .0
            .get(Respondent::Agent, "/v1/agent/members", log)?
            .require_success(NODE_POLICY)?;
        let members: Members = answer.json()?;
        // The agent is itself a member, and has just answered. If the list contains no member that
        // is alive, the token lacks the permission to see the members.
        if !members.presence.values().any(|&it| it == Presence::Alive) {
            let what = "no member is alive, not even this agent, so its access control hides them";
            return Err(anyhow!(answer.hidden_by_acl_error(what, NODE_POLICY)));
        }
        Ok(members)
    }

    /// Reads the list of nodes from the keys below `prefix`. If Consul can't read these keys
    /// because it has no leader, returns `Ok` with the reason in [`NodeKeys::unread`].
    pub(crate) fn nodes(&self, prefix: &str, log: &Log) -> anyhow::Result<NodeKeys> {
        let mut keys = NodeKeys::default();
        match self.list_prefix_unfiltered(prefix, log) {
            Ok(entries) => {
                keys.entries = entries;
                keys.leaderless = self.0.is_leaderless();
            }
            Err(error) => {
                // Perhaps Consul has no leader, so ask for the leader. Consul answers this question
                // at once. In answer to other requests, it may report a missing leader only after
                // 21 s, which is too late.
                let leader: Option<String> = self.get_status("leader", log);
                if leader.is_none_or(|leader| !leader.is_empty()) {
                    return Err(error);
                }
                let servers: Option<Vec<SocketAddr>> = self.get_status("peers", log);
                keys.servers = servers.iter().flatten().map(SocketAddr::ip).collect();
                keys.leaderless = true;
                keys.unread = Some(format!("{error:#}"));
            }
        }
        Ok(keys)
    }

    /// Finds nodes that only seem to be missing, because Consul hides them from our token. Moves
    /// them from `found.nodes` to `found.unreadable`, so that they are not reported as down.
    ///
    /// Asks Consul for each missing node whether the token may see it. A list of nodes does not
    /// always show that some were left out: Consul before release 1.11 never reports this, and
    /// newer releases do not report it to requests without a token.
    pub(crate) fn mark_nodes_hidden_by_acl(&self, prefix: &str, found: &mut Membership, log: &Log) {
        let missing: Vec<String> = found
            .nodes
            .iter()
            .filter(|(_, is)| **is == Presence::Down(NodeDownReason::Missing))
            .map(|(name, _)| name.clone())
            .collect();
        for name in self.names_hidden_by_acl("node", &missing, log) {
            found.nodes.remove(&name);
            let reason = format!(
                "the token may not see whether it is alive, so its policy must contain {NODE_POLICY}"
            );
            found.unreadable.insert(format!("{prefix}{name}"), reason);
        }
    }

    /// Returns those of these nodes or keys that the token may not read. Returns none if Consul
    /// does not answer the question, as when its ACLs are off.
    fn names_hidden_by_acl(&self, resource: &str, names: &[String], log: &Log) -> Vec<String> {
        #[derive(Deserialize)]
        #[serde(rename_all = "PascalCase")]
        struct AclVerdict {
            segment: String,
            allow: bool,
        }
        let ask = |some: &[String]| {
            let questions: Value = some
                .iter()
                .map(|name| json!({"Resource": resource, "Access": "read", "Segment": name}))
                .collect();
            let path = "/v1/internal/acl/authorize";
            let body = questions.to_string();
            let answer = self
                .0
                .ask(Respondent::AnyServer, &Method::POST, path, &body, log)?;
            answer.require_success("")?.list::<AclVerdict>()
        };
        // Consul answers at most 64 questions about permissions in one request.
        names
            .chunks(64)
            .flat_map(|some| ask(some).unwrap_or_default())
            .filter(|verdict| !verdict.allow)
            .map(|verdict| verdict.segment)
            .collect()
    }

    /// Returns how many servers Consul's quorum counts; `None` if the token may not ask that
    /// (`operator = "read"`). `/v1/status/peers` also lists those that have no vote yet.
    pub(crate) fn voters(&self, log: &Log) -> Option<usize> {
        let answer = self.0.get(
            Respondent::AnyServer,
            "/v1/operator/raft/configuration",
            log,
        );
        let raft: Value = answer.ok()?.require_success("").ok()?.json().ok()?;
        let servers = raft["Servers"].as_array()?.iter();
        Some(servers.filter(|it| it["Voter"] == true).count())
    }

    /// Asks Consul for its leader (if `what` is `leader`) or for all its servers (`peers`):
    /// `GET /v1/status/WHAT`. Consul can answer this even without a leader.
    fn get_status<T: DeserializeOwned>(&self, what: &str, log: &Log) -> Option<T> {
        let path = format!("/v1/status/{what}");
        let answer = self.0.get(Respondent::Agent, &path, log).ok()?;
        answer.require_success("").ok()?.json().ok()
    }

    /// Reads all keys below `folder`, with their values: `GET /v1/kv/FOLDER?recurse`.
    pub(crate) fn list_prefix(&self, folder: &str, log: &Log) -> anyhow::Result<Vec<KvEntry>> {
        let path = format!("{}?recurse", kv_path(folder));
        self.read(folder, &path, &format!("{path}&stale"), log)
    }

    /// Like [`Agent::list_prefix`], but returns an error if the folder seems empty only because the
    /// token may not read it. Consul does not always report that it has left keys out.
    pub(crate) fn list_prefix_unfiltered(
        &self,
        folder: &str,
        log: &Log,
    ) -> anyhow::Result<Vec<KvEntry>> {
        let entries = self.list_prefix(folder, log)?;
        let may_be_hidden = entries.is_empty() && !self.0.is_leaderless();
        if may_be_hidden
            && !self
                .names_hidden_by_acl("key", &[folder.to_owned()], log)
                .is_empty()
        {
            let message = format!("Consul: the token may not read the keys below {folder}");
            return Err(anyhow!(forbidden_error(
                message,
                &key_policy(folder, "list")
            )));
        }
        Ok(entries)
    }

    /// Returns the value of a key, or `None` if the key does not exist: `GET /v1/kv/KEY`.
    pub(crate) fn get_value(&self, key: &str, log: &Log) -> anyhow::Result<Option<Vec<u8>>> {
        let path = kv_path(key);
        let found = self.read(key, &path, &format!("{path}?stale"), log)?;
        Ok(found.into_iter().next().map(|entry| entry.value))
    }

    /// Reads keys from Consul's leader. If the leader does not answer, reads them from any other
    /// server, perhaps with outdated data. `path` and `stale` are the URL paths for these two
    /// requests.
    fn read(&self, key: &str, path: &str, stale: &str, log: &Log) -> anyhow::Result<Vec<KvEntry>> {
        let answer = match self.0.try_leader(path, log) {
            Err(_) if self.0.unresponsive() == Some(Respondent::Leader) => {
                self.0.get(Respondent::AnyServer, stale, log)
            }
            answered => answered,
        };
        parse_entries(answer?, key)
    }

    /// Deletes a key, unless another process has changed the key since we read it.
    pub(crate) fn delete(&self, key: &KvEntry, log: &Log) -> anyhow::Result<()> {
        let path = format!("{}?cas={}", kv_path(&key.key), key.modify_index);
        let answer = self
            .0
            .ask(Respondent::AnyServer, &Method::DELETE, &path, "", log)?;
        answer.require_success(&key_policy(&key.key, "write"))?;
        Ok(())
    }
}

fn parse_entries(answer: Answer, key: &str) -> anyhow::Result<Vec<KvEntry>> {
    // If a key does not exist, Consul answers 404 with an empty body. A 404 with a text comes from
    // another program, so it is an error.
    let is_absent = answer.status() == StatusCode::NOT_FOUND && answer.body_text().is_empty();
    if is_absent && !answer.is_filtered() {
        return Ok(Vec::new());
    }
    Ok(answer.require_success(&key_policy(key, "list"))?.list()?)
}

/// Returns the rules for a token that may do only what petanotify needs: see the nodes, and read
/// `keys`. If several nodes share petanotify's state, `shared` is the key with this state, which
/// the token may also write.
pub(crate) fn minimal_acl_policy(keys: &[&str], shared: Option<&str>) -> String {
    let mut rules = vec![NODE_POLICY.to_owned()];
    rules.extend(keys.iter().map(|key| key_policy(key, "list")));
    rules.dedup();
    if let Some(shared) = shared {
        rules.push(key_policy(shared, "write"));
        rules.extend([AGENT_POLICY, SESSION_POLICY, EVENT_POLICY].map(str::to_owned));
    }
    rules.join(" ")
}

/// Returns the rule that allows a token to read a key (if `access` is `list`) or to change it
/// (`write`). The access `read` would be too little if Consul requires `list` for reading a folder
/// (`acl.enable_key_list_policy`).
///
/// The rule applies to the whole top folder, such as `PetaSAN/`. On a PetaSAN cluster, this folder
/// contains everything that petanotify reads.
fn key_policy(key: &str, access: &str) -> String {
    let folder = key.split_inclusive('/').next().unwrap_or_default();
    format!("key_prefix {folder:?} {{ policy = \"{access}\" }}")
}

fn kv_path(key: &str) -> String {
    format!("/v1/kv/{}", encode_path(key))
}
