//! Finds the names in the settings that match nothing in the cluster.
//!
//! Only an answer shows that a name is missing, so a check that has failed reports none.

use std::collections::BTreeSet;

use strsim::damerau_levenshtein;

use super::checks::health::replication::REPLICATION;
use super::checks::health::smart::SMART;
use super::cluster::Cluster;
use super::cluster::services::gateways::{GATEWAYS, GatewayService};
use super::codes;
use super::problems::entity::Entity;
use super::standby::{Primary, is_on_node};
use crate::config::{CheckName, Hosts, PoolRules, Settings};
use crate::facts::SpaceUsage;
use crate::text::best_match;
use crate::text::{is_same_machine, sanitize_name, strip_device_class};

/// A code that differs by more letters from all known ones may be one of a later Ceph.
const MAX_SLIPS: usize = 2;

/// A manager that has just started lists no pools at all.
pub(crate) fn missing_pools(rules: &PoolRules, space: &SpaceUsage) -> BTreeSet<String> {
    let exists =
        |name: &String| space.pools.contains_key(name) || space.pool_ids.contains_key(name);
    let named = rules.percent_by_pool.keys();
    named
        .filter(|it| space.has_pools() && !exists(it))
        .cloned()
        .collect()
}

fn describe(key: &str, kind: &str, name: &str) -> String {
    format!("{key}: no {kind} is called {}", sanitize_name(name))
}

/// `list` is a key of `[checks.health]`.
pub(crate) fn describe_unknown_code(list: &str, code: &str) -> String {
    describe(&format!("checks.health.{list}"), "known health code", code)
}

impl Cluster {
    /// Returns a message for each name that matched nothing in the last pass.
    pub(crate) fn unknown_names(&self, settings: &Settings) -> Vec<String> {
        let checks = &settings.checks;
        let pools = checks
            .pools
            .percent_by_pool
            .keys()
            .filter(|it| {
                self.is_current(CheckName::Capacity) && self.space.missing_pools.contains(*it)
            })
            .map(|it| describe("checks.capacity.pools", "pool", it));
        let primary = settings
            .ha
            .standby_for
            .iter()
            .filter(|_| self.have_answered([CheckName::Osds, CheckName::Health]))
            .filter(|it| self.primary(it, &checks.hosts) == Primary::Unknown)
            .map(|it| describe("ha.standby_for", "known CRUSH host or monitor", it));
        let health_codes = checks
            .health
            .iter()
            .flat_map(|it| it.scope.listed_codes())
            .filter(|(_, code)| !self.has_seen_code(code) && intended_code(code).is_some())
            .map(|(list, code)| describe_unknown_code(list, code));
        pools
            .chain(primary)
            .chain(self.unknown_hosts(&checks.hosts))
            .chain(self.unknown_maintenance_nodes(settings))
            .chain(health_codes)
            .collect()
    }

    fn has_seen_code(&self, code: &String) -> bool {
        self.problem(&Entity::Health(code.into())).is_some()
            || self.checks.values().any(|it| it.left_out.contains(code))
    }

    fn unknown_hosts(&self, hosts: &Hosts) -> BTreeSet<String> {
        let in_crush = |host: &str| {
            self.machines
                .topology
                .host_names
                .iter()
                .any(|it| it.0.to_lowercase() == host.to_lowercase())
        };
        let of_crush = hosts
            .0
            .keys()
            .filter(|host| self.is_current(CheckName::Osds) && !in_crush(host))
            .map(|host| describe("checks.osds.hosts", "CRUSH host", host));
        // Only Consul lists the nodes.
        let of_consul = hosts
            .0
            .values()
            .filter(|_| self.is_current(CheckName::Nodes))
            .filter(|node| !self.machine_names().any(|it| is_same_machine(&it.0, node)))
            .map(|node| describe("checks.osds.hosts", "known node", node));
        of_crush.chain(of_consul).collect()
    }

    pub(crate) fn unknown_maintenance_nodes(&self, settings: &Settings) -> BTreeSet<String> {
        let hosts = &settings.checks.hosts;
        let known = self.node_names(hosts);
        settings
            .maintenance
            .iter()
            .flat_map(|it| &it.nodes)
            .filter(|_| {
                !known.is_empty() && self.have_answered([CheckName::Nodes, CheckName::Osds])
            })
            .filter(|node| !known.iter().any(|it| is_on_node(it, node, hosts)))
            .map(|node| describe("maintenance.nodes", "known node", node))
            .collect()
    }

    /// Returns the names that a silence can have for a node; none while the machines are unknown.
    pub(crate) fn node_names<'a>(&'a self, hosts: &'a Hosts) -> Vec<&'a str> {
        let mut known: Vec<&str> = self.machine_names().map(|name| name.0.as_str()).collect();
        if known.is_empty() {
            return known;
        }
        known.extend(known.clone().into_iter().map(strip_device_class));
        known.extend(hosts.0.keys().chain(hosts.0.values()).map(String::as_str));
        let gateways = self
            .services
            .gateways
            .values()
            .flat_map(GatewayService::expected);
        known.extend(gateways.filter_map(|it| it.host.as_deref()));
        known.extend(self.services.nfs.hosts());
        known.extend(
            self.machines
                .topology
                .daemons
                .values()
                .map(|it| it.host.0.as_str()),
        );
        known
    }

    /// Ignores checks that are off.
    fn have_answered(&self, checks: [CheckName; 2]) -> bool {
        let enabled = checks.into_iter().filter(|it| self.checks.contains_key(it));
        enabled.map(|it| self.is_current(it)).min() == Some(true)
    }
}

/// Returns the health code of which `code` is a likely typo.
pub(crate) fn intended_code(code: &str) -> Option<&'static str> {
    let known = codes::named().chain([SMART, GATEWAYS, REPLICATION]);
    let similarity = |it: &&str| -(damerau_levenshtein(code, it) as f64);
    best_match(known, similarity, -(MAX_SLIPS as f64)).filter(|it| *it != code)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_code_that_is_nearly_known_is_a_typo() {
        assert_eq!(intended_code("MON_DISK_LO"), Some("MON_DISK_LOW"));
        assert_eq!(intended_code("GATEWAY"), Some(GATEWAYS));
        for code in codes::named().chain([SMART, "OSD_ROW_DOWN", "OF_A_LATER_CEPH"]) {
            assert_eq!(intended_code(code), None, "{code}");
        }
    }
}
