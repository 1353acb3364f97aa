//! The requests to Consul with which the nodes of a cluster share petanotify's state.
//!
//! With these requests, a node finds out its own name and that of PetaSAN's leader, saves the state
//! unless another node has changed it, and sends events to the other nodes. Events arrive even
//! while Consul has no leader.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use serde_json::{Value, json};
use ureq::http::{Method, StatusCode};

use super::request::Respondent::{self, AnyServer, Leader};
use super::{Agent, encode_path, key_policy, kv_path, parse_entries};
use crate::facts::kv::{KvEntry, from_base64};
use crate::logging::Log;

pub(super) const AGENT_POLICY: &str = r#"agent_prefix "" { policy = "read" }"#;

pub(super) const EVENT_POLICY: &str = r#"event_prefix "petanotify" { policy = "write" }"#;

pub(super) const SESSION_POLICY: &str = r#"session_prefix "" { policy = "read" }"#;

impl Agent {
    /// Returns the name by which Consul knows this node: `GET /v1/agent/self`.
    pub(crate) fn node_name(&self, log: &Log) -> anyhow::Result<String> {
        let answer = self.0.get(Respondent::Agent, "/v1/agent/self", log)?;
        let itself: Value = answer.require_success(AGENT_POLICY)?.json()?;
        Ok(text(&itself["Config"]["NodeName"]))
    }

    /// Returns a key and its metadata: `GET /v1/kv/KEY`. If `stale` is set, any server may answer,
    /// even without a leader, but its data may be outdated.
    pub(crate) fn entry(
        &self,
        key: &str,
        stale: bool,
        log: &Log,
    ) -> anyhow::Result<Option<KvEntry>> {
        let (of, mode) = if stale {
            (AnyServer, "stale")
        } else {
            (Leader, "consistent")
        };
        let answer = self.0.get(of, &format!("{}?{mode}", kv_path(key)), log)?;
        Ok(parse_entries(answer, key)?.into_iter().next())
    }

    /// Replaces the value of a key, unless another process has changed the key since we read it:
    /// `PUT /v1/txn`. `index` is the value of [`KvEntry::modify_index`] when we read the key. If
    /// `index` is 0, creates the key, unless it exists.
    ///
    /// Returns the new index, or `None` if another process was faster. After an error, the value
    /// may have been replaced all the same.
    pub(crate) fn compare_and_set(
        &self,
        key: &str,
        value: &[u8],
        index: u64,
        log: &Log,
    ) -> anyhow::Result<Option<u64>> {
        let value = BASE64_STANDARD.encode(value);
        let steps = json!([{"KV": {"Verb": "cas", "Key": key, "Value": value, "Index": index}}]);
        let answer = self
            .0
            .ask(Leader, &Method::PUT, "/v1/txn", &steps.to_string(), log)?;
        // 409 means that the key has changed, but Consul also answers 409 if the token lacks a
        // permission.
        if answer.status() == StatusCode::CONFLICT && !answer.contains_any(&["permission denied"]) {
            return Ok(None);
        }
        let completion: Value = answer.require_success(&key_policy(key, "write"))?.json()?;
        Ok(completion["Results"][0]["KV"]["ModifyIndex"].as_u64())
    }

    /// Tests whether Consul would store a value under `key`, and changes nothing: Consul checks the
    /// token and its log before it finds that no key has this index.
    pub(crate) fn test_write(&self, key: &str, log: &Log) -> anyhow::Result<()> {
        const UNUSED_INDEX: u64 = (1 << 53) - 1;
        self.compare_and_set(key, b"", UNUSED_INDEX, log).map(drop)
    }

    /// Returns the name of the node that holds a lock, if any: `GET /v1/kv/KEY`, then
    /// `GET /v1/session/info/ID`.
    pub(crate) fn lock_holder(&self, lock: &str, log: &Log) -> anyhow::Result<Option<String>> {
        let entry = self.entry(lock, false, log)?;
        let Some(session) = entry.and_then(|entry| entry.session) else {
            return Ok(None);
        };
        let path = format!("/v1/session/info/{}", encode_path(&session));
        let answer = self.0.get(Leader, &path, log)?;
        let sessions: Vec<Value> = answer.require_success(SESSION_POLICY)?.list()?;
        Ok(sessions.first().map(|found| text(&found["Node"])))
    }

    /// Sends an event to the agents of all nodes: `PUT /v1/event/fire/NAME`. This needs only one
    /// running server, and no leader.
    pub(crate) fn fire_event(&self, name: &str, message: &str, log: &Log) -> anyhow::Result<()> {
        let path = format!("/v1/event/fire/{name}");
        let answer = self.0.ask(AnyServer, &Method::PUT, &path, message, log)?;
        answer.require_success(EVENT_POLICY)?;
        Ok(())
    }

    /// Returns the text and the id of each recent event with this name, oldest first:
    /// `GET /v1/event/list`.
    pub(crate) fn list_events(
        &self,
        name: &str,
        log: &Log,
    ) -> anyhow::Result<Vec<(String, String)>> {
        #[derive(Deserialize)]
        #[serde(rename_all = "PascalCase")]
        struct Event {
            #[serde(rename = "ID")]
            id: String,
            #[serde(deserialize_with = "from_base64")]
            payload: Vec<u8>,
        }
        let path = format!("/v1/event/list?name={name}");
        let answer = self.0.get(Respondent::Agent, &path, log)?;
        let events: Vec<Event> = answer.require_success(EVENT_POLICY)?.list()?;
        let words = |event: &Event| String::from_utf8_lossy(&event.payload).into_owned();
        let calls = events.into_iter().map(|event| (words(&event), event.id));
        Ok(calls.collect())
    }
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
