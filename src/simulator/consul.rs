//! Answers requests to Consul's HTTP API, as on a PetaSAN cluster without iSCSI disks.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};

use super::{Machine, SimulatedCluster};
use crate::facts::{NodeDownReason, Presence};

impl SimulatedCluster {
    /// Returns the answer to a GET request for a path without its query; `None` stands for the
    /// status 404.
    pub fn ask_consul(&self, path: &str) -> Option<Value> {
        let machines = self.machines.iter();
        match path {
            "/v1/agent/members" => Some(machines.filter_map(member).collect()),
            "/v1/kv/PetaSAN/Nodes/" => Some(machines.map(node_key).collect()),
            _ => None,
        }
    }
}

fn member(machine: &Machine) -> Option<Value> {
    // The values of `serf.MemberStatus`.
    let status = match machine.presence {
        Presence::Alive => 1,
        Presence::Down(NodeDownReason::Leaving) => 2,
        Presence::Down(NodeDownReason::Left) => 3,
        Presence::Down(NodeDownReason::Failed) => 4,
        Presence::Down(NodeDownReason::Missing) => return None,
    };
    let role = if machine.is_server { "consul" } else { "node" };
    Some(json!({"Name": machine.node, "Status": status, "Tags": {"dc": "petasan", "role": role}}))
}

fn node_key(machine: &Machine) -> Value {
    let name = &machine.node;
    let value = BASE64_STANDARD.encode(json!({"name": name}).to_string());
    json!({"Key": format!("PetaSAN/Nodes/{name}"), "Value": value})
}
