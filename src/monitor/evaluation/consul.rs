//! Judges what Consul reports about nodes, its own leader and PetaSAN's iSCSI disks. Also reports
//! checks that cannot run.

use super::*;
use crate::facts::{Absence, CheckError, Presence};
use crate::monitor::harm::RECOVERY_HOLD;
use crate::monitor::iscsi;
use crate::text::{count, list_first, machine_name, natural_cmp, sanitize_name};

impl Evaluation<'_> {
    pub(super) fn evaluate_nodes(
        &mut self,
        membership: Membership,
        stall: Option<String>,
    ) -> Result<CheckResult, CheckError> {
        if let Some(error) = stall.filter(|_| membership.leaderless.is_none()) {
            let detail = ProblemDetail::CheckFailed(error.into());
            self.other_problems.insert(Entity::ConsulWrites, detail);
        }
        self.update_consul_leader(membership.leaderless);
        let prefix = self.rules.nodes_prefix;
        let before = self.before.get(&CheckName::Nodes);
        let known = before.map_or(0, |before| before.total);
        let mut nodes = membership.nodes;
        let mut broken = membership.unreadable;
        let mut error = broken.remove(prefix);
        if error.is_some() {
            nodes = self.nodes_from_last_pass(nodes);
        } else {
            error = describe_unreadable_nodes(&nodes, &broken, prefix, known)?;
        }
        // If the value of a key cannot be read, take the node's name from the end of the key.
        // Without the name, a node that is down would look as if it had been removed from the
        // cluster.
        let unobserved: BTreeSet<Name> = broken
            .keys()
            .filter_map(|key| key.rsplit('/').next())
            .filter(|name| !nodes.contains_key(*name))
            .map(Name::from)
            .collect();
        let total = nodes.len();
        let mut up = BTreeSet::new();
        let mut wrong = BTreeMap::new();
        for (name, presence) in nodes {
            let name = Name(name);
            match presence {
                Presence::Alive => _ = up.insert(name),
                Presence::Down(absence) if self.is_alive_without_agent(&name) => {
                    let agent = Entity::ConsulAgent(name.clone());
                    self.other_problems
                        .insert(agent, ProblemDetail::Lost(absence));
                    up.insert(name);
                }
                Presence::Down(absence) => {
                    wrong.insert(Entity::Node(name), ProblemDetail::Node(absence));
                }
            }
        }
        let seen = CategoryObservation {
            problems: wrong,
            is_unobserved: &|entity| entity.node().is_some_and(|node| unobserved.contains(node)),
            is_removed: &|entity| entity.node().is_none_or(|node| !up.contains(node)),
        };
        self.update_problems(Category::Nodes, seen);
        self.cluster.topology.nodes_up = up;
        Ok(CheckResult {
            total,
            error,
            ..CheckResult::default()
        })
    }

    /// Returns the nodes that petanotify knew in the previous run, because Consul cannot list them
    /// now. `members` shows which of them are alive.
    fn nodes_from_last_pass(
        &self,
        members: BTreeMap<String, Presence>,
    ) -> BTreeMap<String, Presence> {
        let down = self.cluster.active(Category::Nodes);
        let known: BTreeMap<String, Presence> = down
            .filter_map(|(entity, _)| entity.node())
            .chain(&self.cluster.topology.nodes_up)
            .map(|node| {
                let member = members
                    .iter()
                    .find(|(name, _)| machine_name(name) == machine_name(&node.0));
                let presence = member.map_or(Presence::Down(Absence::Missing), |(_, it)| *it);
                (node.0.clone(), presence)
            })
            .collect();
        if known.is_empty() { members } else { known }
    }

    fn update_consul_leader(&mut self, leaderless: Option<BTreeMap<String, Presence>>) {
        self.cluster.leaderless = leaderless.map(|servers| {
            servers
                .into_iter()
                .map(|(name, is)| (Name(name), is))
                .collect()
        });
        if let Some(servers) = &self.cluster.leaderless {
            let gone = servers.values().filter(|is| **is != Presence::Alive);
            let cause = format!("{} of {} servers are gone", gone.count(), servers.len());
            self.other_problems.insert(
                Entity::ConsulLeader,
                ProblemDetail::CheckFailed(cause.into()),
            );
        }
    }

    /// Returns whether a node that Consul has lost is still alive. It is alive if an OSD on it is
    /// up.
    ///
    /// If Ceph cannot tell, the node counts as alive only if at least two earlier runs found it
    /// alive. One run is not enough, because the machine may just have been dying.
    fn is_alive_without_agent(&self, node: &Name) -> bool {
        let osd_liveness = self.osd_liveness.as_ref();
        let says = osd_liveness.and_then(|osd_liveness| osd_liveness.is_machine_alive(node));
        let before = self.cluster.problem(&Entity::ConsulAgent(node.clone()));
        let did_live = before.is_some_and(|agent| agent.is_active() && agent.passes > 1);
        says.unwrap_or(did_live)
    }

    pub(super) fn evaluate_other_category(
        &mut self,
        iscsi: Option<Result<facts::Iscsi, CheckError>>,
        contacts: Option<BTreeMap<Name, String>>,
    ) {
        let sees_consul = !self
            .other_problems
            .contains_key(&Entity::Check(CheckName::Nodes))
            || self.other_problems.contains_key(&Entity::ConsulLeader);
        let sees_iscsi = sees_consul && self.evaluate_iscsi(iscsi);
        let checks: BTreeSet<CheckName> = self.cluster.checks.keys().copied().collect();
        let nodes_up = self.cluster.topology.nodes_up.clone();
        let stopped = self.stopped_disks();
        let is_leaderless = self.cluster.leaderless.is_some();
        let is_anybody_reachable = contacts.is_some();
        for (name, why) in contacts.into_iter().flatten() {
            let detail = ProblemDetail::Health(Finding::error(why, Effect::Contact));
            self.other_problems.insert(Entity::Contact(name), detail);
        }
        let seen = CategoryObservation {
            problems: std::mem::take(&mut self.other_problems),
            is_unobserved: &|entity| match entity {
                Entity::IscsiDisk(_) | Entity::IscsiPaths | Entity::Fencing => !sees_iscsi,
                Entity::Check(_) => false,
                // Without a leader, Consul accepts no writes either.
                Entity::ConsulWrites => !sees_consul || is_leaderless,
                Entity::Contact(_) => !is_anybody_reachable,
                _ => !sees_consul,
            },
            is_removed: &|entity| match entity {
                // If the whole node is down or was removed, its agent is no longer a problem of its
                // own.
                Entity::ConsulAgent(node) => !nodes_up.contains(node),
                Entity::Check(check) => !checks.contains(check),
                Entity::Contact(_) => false,
                Entity::IscsiDisk(_) if stopped.contains(entity) => true,
                _ => !checks.contains(&CheckName::Nodes),
            },
        };
        self.update_problems(Category::Other, seen);
    }

    /// Returns the disks that an administrator stopped at least [`RECOVERY_HOLD`] ago. A disk that
    /// is started again before that still has the same problem.
    fn stopped_disks(&self) -> BTreeSet<Entity> {
        let mut stopped = BTreeSet::new();
        let outage = self.cluster.topic(Category::Other.topic()).into_iter();
        for (entity, problem) in outage.flat_map(|topic_state| &topic_state.problems) {
            let is_calm = problem
                .recovered_at()
                .is_some_and(|well| age(well, self.now) >= RECOVERY_HOLD);
            if let Entity::IscsiDisk(id) = entity
                && is_calm
                && !self.cluster.iscsi.running.contains_key(id)
            {
                stopped.insert(entity.clone());
            }
        }
        stopped
    }

    /// Judges the iSCSI disks. Returns `false` if their state is unknown.
    fn evaluate_iscsi(&mut self, seen: Option<Result<facts::Iscsi, CheckError>>) -> bool {
        let cluster = &mut *self.cluster;
        let now = self.now;
        if cluster.leaderless.is_some() {
            // Without a leader, Consul's locks do not show which disks are served. But PetaSAN
            // stops all disks after some minutes, so report all of them then.
            let leader = cluster.problem(&Entity::ConsulLeader);
            let since = leader
                .filter(|leader| leader.is_active())
                .map(Problem::last_onset);
            if since.is_some_and(|since| age(since, now) >= iscsi::WITHOUT_LEADER) {
                for id in cluster.iscsi.running.keys() {
                    let fault = ProblemDetail::Iscsi(IscsiFault::Leaderless);
                    self.other_problems
                        .insert(Entity::IscsiDisk(id.clone()), fault);
                }
            }
            return false;
        }
        let Some(Ok(seen)) = seen else {
            let has_disks = !cluster.iscsi.running.is_empty();
            cluster.iscsi.is_unknown = seen.is_some() || has_disks;
            return false;
        };
        cluster.iscsi.is_unknown = false;
        let nodes_up = &cluster.topology.nodes_up;
        for (entity, fault) in cluster.iscsi.evaluate(&seen, nodes_up, now) {
            self.other_problems
                .insert(entity, ProblemDetail::Iscsi(fault));
        }
        true
    }
}

/// Returns a message that names the unreadable entries in the list of nodes, or `None` if all can
/// be read. Returns an error if no entry can be read, or if the list is empty. `known` is the
/// number of nodes in the previous run.
pub(crate) fn describe_unreadable_nodes(
    nodes: &BTreeMap<String, Presence>,
    broken: &BTreeMap<String, String>,
    prefix: &str,
    known: usize,
) -> Result<Option<String>, String> {
    let mut entries: Vec<_> = broken.iter().collect();
    entries.sort_by(|(one, _), (other, _)| natural_cmp(one, other));
    let entries = entries
        .iter()
        .map(|(key, why)| format!("{}: {why}", sanitize_name(key)));
    let entries = list_first(entries, 5);
    match (nodes.len(), broken.len()) {
        (0, 0) if known > 0 => Err(format!(
            "Consul holds no key below {prefix} any more, where {known} nodes were listed before; \
             has it lost its data, or do its ACLs hide the keys from the token? look with: consul kv get -recurse {prefix}"
        )),
        (0, 0) => Err(format!(
            "Consul holds no key below {prefix}: no node is known; is this a PetaSAN cluster? \
             else set consul.nodes_prefix, or checks.nodes.enabled = false"
        )),
        (0, many) => Err(format!(
            "none of the {many} entries below {prefix} in Consul can be read: {entries}"
        )),
        (_, 0) => Ok(None),
        (_, many) => Ok(Some(format!(
            "{} not watched, because Consul's entry cannot be read: {entries}",
            count(many, "node")
        ))),
    }
}
