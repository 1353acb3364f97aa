//! Finds the hosts, OSDs, pools and health codes that the alert of one check is about.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashSet};

use serde::Serialize;

use super::groups::{evidence_of_harm, partition_active};
use crate::facts::OsdId;
use crate::monitor::assessment::statement::Clients;
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::machines::topology::Topology;
use crate::monitor::codes::{self, details, subjects};
use crate::monitor::harm::{HarmKind, Objects};
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::finding::{Finding, Fullness};
use crate::monitor::problems::problem::Problem;
use crate::monitor::{Category, Topic};
use crate::notify::compare::Comparison;
use crate::notify::compare::diff::{ProblemRef, Subscription};
use crate::notify::queue::MailKind;
use crate::notify::receivers::check_events::CheckEvent;
use crate::text::name::Name;
use crate::text::sanitize_long_name;
use crate::triage::groups::pending_problems;

/// The names of the fields are part of the format `json`.
#[derive(Debug, Clone, Default, Serialize)]
pub(crate) struct Affected {
    hosts: Names,
    osds: BTreeSet<OsdId>,
    pools: Names,
    codes: Names,
}

/// Sorted as programs sort strings: unlike with [`Name`], `node10` comes before `node2`.
#[derive(Debug, Clone, Default, Serialize)]
struct Names(BTreeSet<String>);

impl Names {
    fn add<'a>(&mut self, names: impl IntoIterator<Item = &'a str>) {
        let names = names.into_iter().filter(|it| !it.is_empty());
        self.0.extend(names.map(sanitize_long_name));
    }
}

impl Affected {
    pub(crate) fn of(
        event: &CheckEvent,
        found: Comparison<'_>,
        subscription: &Subscription,
    ) -> Self {
        let mut affected = Affected::default();
        if event.kind == MailKind::Cleared {
            let ended = ended_problems(event.check, found, subscription);
            affected.add_problems(event.check, &ended, found.cluster);
            affected.add_ended_harm(found);
            affected.add_forgotten_problems(event.check, found);
        } else {
            affected.add_problems(event.check, &lasting_problems(event, found), found.cluster);
            affected.add_lasting_harm(found);
        }
        affected
    }

    /// The OSDs of a node that is down raise no alert of their own, and neither do symptoms such as
    /// blocked placement groups. So the alerts of other checks list them.
    fn add_problems(&mut self, check: Category, problems: &[ProblemRef<'_>], cluster: &Cluster) {
        let nodes: HashSet<&Name> = problems
            .iter()
            .filter(|(entity, _)| entity.category() == check)
            .filter_map(|(entity, _)| entity.node())
            .collect();
        for &(entity, problem) in problems {
            let is_on_node = problem
                .machine
                .as_ref()
                .is_some_and(|it| nodes.contains(it));
            if entity.category() == check || is_on_node {
                self.add_problem(entity, problem, cluster);
            } else if problem.detail.is_symptom() {
                self.add_symptom(entity, problem);
            }
        }
    }

    fn add_problem(&mut self, entity: &Entity, problem: &Problem, cluster: &Cluster) {
        self.add_entity(entity);
        self.hosts.add(problem.machine.iter().map(|it| &*it.0));
        if let Some(finding) = problem.detail.finding() {
            self.add_finding(entity, finding, cluster);
        }
        if let (Entity::Full | Entity::BackfillFull | Entity::NearlyFull, Some(fullness)) =
            (entity, problem.detail.fullness())
        {
            self.add_fullness(fullness, &cluster.machines.topology);
        }
    }

    /// Leaves out the OSDs that a symptom names, because they would seem to be down.
    fn add_symptom(&mut self, entity: &Entity, problem: &Problem) {
        self.codes.add(entity.health_code());
        let lines = problem.detail.details().iter();
        self.pools.add(lines.flat_map(|it| details::pools(it)));
    }

    fn add_entity(&mut self, entity: &Entity) {
        match entity {
            Entity::Node(node) | Entity::ConsulAgent(node) => self.hosts.add([&*node.0]),
            Entity::Contact(_) | Entity::OwnFault(_) => self
                .hosts
                .add(entity.service_node().iter().map(|it| &*it.0)),
            Entity::Osd(id) => self.osds.extend([*id]),
            Entity::Pool(pool) | Entity::Quota(pool) | Entity::Filling(pool) => {
                self.pools.add([&*pool.0]);
            }
            Entity::Health(_) | Entity::Crashes => self.codes.add(entity.health_code()),
            Entity::Storage
            | Entity::Class(_)
            | Entity::Full
            | Entity::BackfillFull
            | Entity::NearlyFull
            | Entity::Disk(_)
            | Entity::Job(_)
            | Entity::Gateways(_)
            | Entity::Check(_)
            | Entity::ConsulLeader
            | Entity::ConsulWrites
            | Entity::IscsiDisk(_)
            | Entity::IscsiPaths
            | Entity::Fencing => {}
        }
    }

    fn add_finding(&mut self, entity: &Entity, finding: &Finding, cluster: &Cluster) {
        let summary = &finding.check.summary;
        match entity {
            Entity::Gateways(kind) => {
                let missing = cluster.situation().all_missing_gateways(*kind);
                self.hosts
                    .add(missing.iter().filter_map(|(it, _)| it.host.as_deref()));
            }
            Entity::Disk(_) => {
                self.osds.extend(&finding.disk_osds);
                self.hosts.add(finding.hosts_of_disk());
            }
            _ if entity.is_of_osds_that_never_started() => {
                self.osds.extend(Topology::never_started_in(summary));
            }
            _ if entity.health_code().is_some() => {
                self.osds.extend(finding.disk_error.as_ref().map(|it| it.0));
                for line in finding.details.iter().chain([summary]) {
                    self.add_names_in(line, &cluster.machines.topology);
                }
            }
            _ => {}
        }
    }

    fn add_fullness(&mut self, fullness: &Fullness, topology: &Topology) {
        let summaries = fullness.ceph_messages.iter();
        self.codes.add(summaries.map(|it| codes::of_fullness(it)));
        for line in &fullness.details {
            self.add_names_in(line, topology);
        }
        // The topology forgets the host of an OSD once Ceph no longer warns of it.
        if let Some(fullest) = &fullness.fullest_osd
            && (self.osds.is_empty() || self.osds.contains(&fullest.osd))
        {
            self.osds.insert(fullest.osd);
            self.add_crush_host(fullest.host.as_ref(), topology);
        }
    }

    /// Reads one line of `ceph health detail`.
    fn add_names_in(&mut self, line: &String, topology: &Topology) {
        let pools = details::pools(line);
        // A pool may have any name, even `osd.3`.
        if !pools.is_empty() {
            return self.pools.add(pools);
        }
        for osd in subjects::osds(std::slice::from_ref(line)) {
            self.osds.insert(osd);
            self.add_crush_host(topology.host_of_named_osd(osd), topology);
        }
        let daemon = line.split([' ', '(']).next().unwrap_or_default();
        self.hosts
            .add(topology.host_of_daemon(daemon).map(|it| &*it.0));
        self.hosts.add(details::host(line));
    }

    fn add_crush_host(&mut self, host: Option<&Name>, topology: &Topology) {
        let machine = host.map(|it| topology.machine_of(&it.0));
        self.hosts.add(machine.iter().map(|it| &*it.0));
    }

    fn add_lasting_harm(&mut self, found: Comparison<'_>) {
        if found.topic != Topic::Outage {
            return;
        }
        for (entity, problem) in evidence_of_harm(found.cluster) {
            self.add_symptom(entity, problem);
        }
        let assessment = found.cluster.assessment();
        let blocked = assessment.clients().filter_map(|it| match it {
            Clients::Blocked(pools) | Clients::InDoubt(pools) | Clients::OwnPoolBlocked(pools) => {
                Some(pools)
            }
            Clients::ReachNothing => Some(&assessment.consequences.pools.blocked),
            _ => None,
        });
        self.pools
            .add(blocked.flat_map(|it| &it.names).map(|it| &*it.0));
    }

    /// Only the record of the recipient's last message still has the pools that were blocked.
    fn add_ended_harm(&mut self, found: Comparison<'_>) {
        let assessment = found.cluster.assessment();
        if found.topic == Topic::Outage
            && assessment.can_see(HarmKind::Pools)
            && !assessment.are_pools_blocked()
        {
            let told = found.told.said.alarm.objects.get(HarmKind::Pools);
            self.pools.add(told.into_iter().flat_map(Objects::names));
        }
    }

    /// An event, such as a crash, is deleted from the state when it expires.
    fn add_forgotten_problems(&mut self, check: Category, found: Comparison<'_>) {
        for (entity, _) in found.told.said.listed.iter() {
            if entity.category() == check && found.cluster.problem(entity).is_none() {
                self.add_entity(entity);
            }
        }
    }
}

/// Returns the problems that exist now. A late message may raise an alert whose problems have just
/// disappeared, and is then about those.
fn lasting_problems<'a>(event: &CheckEvent, found: Comparison<'a>) -> Vec<ProblemRef<'a>> {
    let diff = found.diff;
    let reported = [&diff.new[..], &diff.unchanged, &diff.eased].concat();
    let (mut active, _) = partition_active(&reported);
    let has_own = active.iter().any(|(it, _)| it.category() == event.check);
    // The subject of an urgent outage also counts what is silenced.
    if found.cluster.assessment().wakes() && active.iter().any(|(it, _)| it.is_node_or_osd()) {
        let pending = pending_problems(found.cluster).into_iter();
        active.extend(pending.filter(|(entity, it)| entity.is_node_or_osd() && it.is_silenced()));
    }
    if has_own || event.kind != MailKind::Raised {
        active
    } else {
        reported
    }
}

/// Returns the problems that have ended while the alert of `check` was open, even if an earlier
/// message has reported their end.
///
/// The beginning of that alert is not stored, and its incident may have had earlier alerts. So this
/// goes back in time as long as the problems of the check overlap.
fn ended_problems<'a>(
    check: Category,
    found: Comparison<'a>,
    subscription: &Subscription,
) -> Vec<ProblemRef<'a>> {
    let cluster = found.cluster;
    let mut ended: Vec<ProblemRef<'a>> = found.diff.all().collect();
    ended.retain(|(entity, _)| !cluster.is_active(entity));
    let own = ended.iter().filter(|(it, _)| it.category() == check);
    let Some(mut began) = own.map(|(_, it)| it.since).min() else {
        return ended;
    };
    let all = cluster.topic(found.topic).into_iter();
    let mut earlier: Vec<ProblemRef<'a>> = all
        .flat_map(|it| &it.problems)
        .filter(|(entity, it)| it.is_resolved() && it.changed > 0 && subscription.wants(entity, it))
        .collect();
    earlier.sort_by_key(|(_, it)| Reverse(it.recovered_at()));
    for (entity, problem) in earlier {
        if problem.recovered_at() < Some(began) {
            break;
        }
        if entity.category() == check {
            began = began.min(problem.since);
        }
        ended.push((entity, problem));
    }
    ended
}
