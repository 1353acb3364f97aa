//! Groups problems by their cause, the most serious first. Subjects, texts, screens and webhooks
//! are all written from these groups, so that they cannot contradict each other.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use jiff::Timestamp;

use crate::config::CheckName;
use crate::facts::{CheckError, Domain, OsdId};
use crate::monitor::assessment::statement::{Clients, Data, Other, Statement};
use crate::monitor::assessment::{Assessment, Reason};
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::machines::Machines;
use crate::monitor::diagnosis::Diagnosis;
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::harm::HarmLevel;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::filling::Filling;
use crate::monitor::problems::finding::Finding;
use crate::monitor::problems::iscsi_fault::IscsiFault;
use crate::monitor::problems::own_fault::OwnFault;
use crate::monitor::problems::problem::Problem;
use crate::monitor::problems::topic_state::TopicState;
use crate::monitor::{Category, age, codes};
use crate::notify::compare::diff::ProblemRef;
use crate::text::is_same_machine;
use crate::text::name::Name;
use crate::timing::SAME_FAILURE_WINDOW;

/// Problems that a mail describes together, because they have the same cause or are of the same
/// kind.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct CauseGroup<'a> {
    /// `entity` and `problem` repeat the first entry of `entities`. All entries have problems of
    /// the same kind, so these two are enough to choose the wording of a text.
    pub(crate) entity: &'a Entity,
    pub(crate) problem: &'a Problem,
    pub(crate) entities: Vec<ProblemRef<'a>>,
    /// If `entities` are nodes, the OSDs that are down together with them; otherwise empty.
    pub(crate) osds: Vec<ProblemRef<'a>>,
}

/// What the problems of a [`CauseGroup`] are about.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Kind<'a> {
    Nodes,
    Osds,
    /// The storage, OSDs or pools are too full.
    Space,
    /// A pool grows fast.
    Growth(&'a Filling),
    Finding(&'a Finding),
    FailedCheck(&'a CheckError),
    NoConsulLeader,
    NoConsulWrites(&'a CheckError),
    ConsulAgents,
    Iscsi(&'a IscsiFault),
}

impl<'a> CauseGroup<'a> {
    pub(crate) fn kind(&self) -> Kind<'a> {
        match &self.problem.detail {
            ProblemDetail::Node(_) => Kind::Nodes,
            ProblemDetail::Osd(_) => Kind::Osds,
            ProblemDetail::Storage(_) | ProblemDetail::Full(_) => Kind::Space,
            ProblemDetail::Filling(filling) => Kind::Growth(filling),
            ProblemDetail::Health(finding) => Kind::Finding(finding),
            ProblemDetail::CheckFailed(error) => match self.entity {
                Entity::ConsulLeader => Kind::NoConsulLeader,
                Entity::ConsulWrites => Kind::NoConsulWrites(error),
                _ => Kind::FailedCheck(error),
            },
            ProblemDetail::Lost(_) => Kind::ConsulAgents,
            ProblemDetail::Iscsi(fault) => Kind::Iscsi(fault),
        }
    }

    /// Groups these problems, the most serious first. Leaves out problems that only follow from
    /// a failure among them, such as missing copies while OSDs are down.
    pub(crate) fn group(entities: &[ProblemRef<'a>]) -> Vec<CauseGroup<'a>> {
        let nodes: BTreeSet<(&Name, bool)> = entities
            .iter()
            .filter_map(|(entity, node)| Some((entity.node()?, node.is_removed())))
            .collect();
        let mut causes: Vec<CauseGroup<'a>> = Vec::new();
        let mut osds = Vec::new();
        let is_included = included_in(entities);
        for (entity, problem) in entities.iter().copied() {
            let machine = problem
                .machine
                .as_ref()
                .map(|name| (name, problem.is_removed()));
            if entity.osd().is_some() && machine.is_some_and(|it| nodes.contains(&it)) {
                osds.push((entity, problem));
            } else if is_included(entity) {
                continue;
            } else if let Some(same) = causes.iter_mut().find(|cause| cause.includes(problem)) {
                same.entities.push((entity, problem));
            } else {
                causes.push(CauseGroup {
                    entity,
                    problem,
                    entities: vec![(entity, problem)],
                    osds: Vec::new(),
                });
            }
        }
        if let Some(down) = causes
            .iter_mut()
            .find(|cause| cause.entity.node().is_some())
        {
            down.osds = osds;
        }
        causes.sort_by_key(|cause| Reverse(cause.rank()));
        let explained: BTreeSet<&Entity> = (causes.iter())
            .filter(|it| it.is_explained_by(&causes) && !it.has_cause_of_its_own())
            .map(|it| it.entity)
            .collect();
        causes.retain(|it| !explained.contains(it.entity));
        causes
    }

    /// Returns the one of these groups that a subject names: the first, unless that is a bystander
    /// while clients are blocked.
    pub(crate) fn leading<'g>(causes: &'g [CauseGroup<'a>]) -> Option<&'g CauseGroup<'a>> {
        let first = causes.first()?;
        let harm = causes.iter().find(|it| {
            it.blocks_clients() && !it.problem.is_removed() && !it.is_explained_by(causes)
        });
        Some(
            harm.filter(|_| first.is_bystander() || first.is_background())
                .unwrap_or(first),
        )
    }

    fn includes(&self, problem: &Problem) -> bool {
        let is_same = match (&self.problem.detail, &problem.detail) {
            (
                ProblemDetail::Storage(_) | ProblemDetail::Full(_),
                ProblemDetail::Storage(_) | ProblemDetail::Full(_),
            ) => true,
            (ProblemDetail::Health(_) | ProblemDetail::Filling(_), _) => false,
            (ProblemDetail::CheckFailed(one), ProblemDetail::CheckFailed(other)) => {
                one.reason() == other.reason()
            }
            (ProblemDetail::Iscsi(one), ProblemDetail::Iscsi(other)) => {
                discriminant(one) == discriminant(other)
            }
            (one, other) => discriminant(one) == discriminant(other),
        };
        // A problem can be over because a node is up again, or because the node was removed from
        // the cluster. Mails say which, so keep these problems apart.
        is_same && self.problem.is_removed() == problem.is_removed()
    }

    /// Returns a key for sorting, which is highest for the most serious cause. Consequences, such
    /// as missing copies, rank below failures and above mere warnings. Nodes or OSDs that were
    /// removed from the cluster rank last.
    fn rank(&self) -> impl Ord + use<> {
        let kind = match &self.problem.detail {
            ProblemDetail::Health(finding) if finding.effect == Some(Effect::Damaged) => 9,
            ProblemDetail::Iscsi(fault) if fault.is_outage() => 8,
            ProblemDetail::Node(_) => 7,
            // Once writes have stopped, or the pool has, the space matters more.
            ProblemDetail::Filling(it) if it.has_stopped_writes() || !self.problem.is_active() => 5,
            ProblemDetail::Filling(_) => 7,
            ProblemDetail::Storage(_) | ProblemDetail::Full(_) => 6,
            ProblemDetail::Health(finding) if finding.is_critical() => 6,
            ProblemDetail::Osd(_) => 5,
            // The nodes cannot be checked, because Consul has no leader or does not answer.
            ProblemDetail::CheckFailed(_) if self.entity.check() == CheckName::Nodes => 5,
            ProblemDetail::CheckFailed(_) => 4,
            ProblemDetail::Health(finding) if finding.effect.is_some() => 3,
            ProblemDetail::Lost(_) | ProblemDetail::Iscsi(_) => 2,
            ProblemDetail::Health(_) => 1,
        };
        let finding = self.problem.detail.finding();
        (
            !self.problem.is_removed(),
            self.is_failure(),
            self.is_symptom(),
            kind,
            finding.map(Finding::urgency),
            self.problem.detail.effect().map(Effect::harm),
            (self.problem.detail.filling()).map(|it| (it.urgency, Reverse(it.stop))),
        )
    }

    /// Returns whether this can be the reason why clients or data suffer.
    pub(crate) fn is_failure(&self) -> bool {
        let can_harm = |finding: &Finding| {
            finding.is_critical() || matches!(finding.effect, Some(Effect::Monitors { .. }))
        };
        let is_of_delivery = self.entity.is_contact();
        !self.is_symptom() && !is_of_delivery && self.problem.detail.finding().is_none_or(can_harm)
    }

    /// Returns whether this is about a part that no request to Ceph passes through: Consul, the
    /// paths of an iSCSI disk that is served, or a monitor while the others have a quorum.
    pub(crate) fn is_bystander(&self) -> bool {
        match &self.problem.detail {
            ProblemDetail::Lost(_) => true,
            ProblemDetail::Iscsi(fault) => !fault.is_outage(),
            ProblemDetail::CheckFailed(_) => self.entity.check() == CheckName::Nodes,
            ProblemDetail::Health(finding) => {
                finding.effect.is_some_and(|it| it.traits().is_of_monitors)
            }
            ProblemDetail::Node(_)
            | ProblemDetail::Osd(_)
            | ProblemDetail::Storage(_)
            | ProblemDetail::Full(_)
            | ProblemDetail::Filling(_) => false,
        }
    }

    /// Returns whether one of the two has the first problem of the other.
    pub(crate) fn overlaps(&self, other: &CauseGroup<'_>) -> bool {
        let has = |group: &CauseGroup<'_>, entity: &Entity| {
            group
                .entities
                .iter()
                .chain(&group.osds)
                .any(|(it, _)| *it == entity)
        };
        has(self, other.entity) || has(other, self.entity)
    }

    /// Returns a group for each key, in the order of the keys. OSDs stay with their nodes.
    pub(super) fn split_by<K: Ord>(&self, key: impl Fn(&Problem) -> K) -> Vec<Self> {
        let mut parts: BTreeMap<K, Vec<ProblemRef<'a>>> = BTreeMap::new();
        for it in &self.entities {
            parts.entry(key(it.1)).or_default().push(*it);
        }
        let groups = parts.into_values().filter_map(|entities| {
            let (entity, problem) = *entities.first()?;
            let nodes: BTreeSet<_> = entities.iter().map(|(it, _)| it.node()).collect();
            let mut osds = self.osds.clone();
            osds.retain(|(_, it)| nodes.contains(&it.machine.as_ref()));
            Some(CauseGroup {
                entity,
                problem,
                entities,
                osds,
            })
        });
        groups.collect()
    }

    pub(crate) fn is_background(&self) -> bool {
        self.entities.iter().all(|(_, it)| it.is_background())
    }

    /// Returns the reasons that count beside this fault. A suppressed harm counts only beside its
    /// own sources.
    pub(crate) fn assessment<'c>(&self, cluster: &'c Cluster) -> &'c Assessment {
        let whole = cluster.assessment();
        let is_own = |it: &&Reason| {
            it.is_suppressed
                && it.is_urgent()
                && self
                    .entities
                    .iter()
                    .any(|(entity, _)| it.has_source(entity))
        };
        if !whole.wakes() && whole.reasons().iter().any(is_own) {
            whole
        } else {
            whole.unsuppressed()
        }
    }

    pub(crate) fn is_silenced(&self) -> bool {
        self.entities.iter().all(|(_, it)| it.is_silenced())
    }

    /// Returns whether this says that no monitor answers.
    pub(crate) fn is_of_silent_monitors(&self) -> bool {
        self.problem.detail.is_of_silent_monitors()
    }

    pub(super) fn is_of_slow_requests(&self) -> bool {
        self.row().is_some_and(|it| it.is_of_slow_osds)
    }

    /// Returns whether this is about slow requests, and Ceph's figures show which OSDs are slow.
    pub(super) fn has_slow_osds(&self, diagnosis: &Diagnosis) -> bool {
        self.is_of_slow_requests() && diagnosis.has_slow_osds()
    }

    /// Returns `false` only if all monitors are known to be on other machines than these.
    pub(super) fn may_have_monitor(&self, machines: &Machines) -> bool {
        let topology = &machines.topology;
        let own: BTreeSet<&Name> = self
            .entities
            .iter()
            .filter_map(|(_, it)| it.machine.as_ref())
            .collect();
        let is_elsewhere = |monitor: &Name| {
            let is_its = |machine: &Name| is_same_machine(&machine.0, &monitor.0);
            let mut known = topology.nodes_up.iter().chain(topology.hosts.keys());
            known.any(is_its) && !own.iter().copied().any(is_its)
        };
        topology.monitors.is_empty() || !topology.monitors.iter().all(is_elsewhere)
    }

    /// Returns the racks or other failure domains that are completely down.
    /// Returns `None` if the problem also affects machines outside them.
    pub(crate) fn whole_domains<'c>(&self, cluster: &'c Cluster) -> Option<Vec<&'c Domain>> {
        let nodes: BTreeSet<&Name> = self
            .entities
            .iter()
            .filter_map(|(entity, _)| entity.node())
            .collect();
        let domains = cluster.machines.topology.domains_down(|host| {
            if nodes.is_empty() {
                host.up == 0
            } else {
                // Ceph may not have noticed yet that the OSDs of these nodes are down, or may not
                // answer.
                host.node.as_ref().is_some_and(|node| nodes.contains(node))
            }
        });
        let in_domains: BTreeSet<&Name> = domains.values().flatten().copied().collect();
        let machines: BTreeSet<&Name> = self
            .entities
            .iter()
            .filter_map(|(_, problem)| problem.machine.as_ref())
            .collect();
        let is_all = !machines.is_empty() && machines == in_domains;
        is_all.then(|| domains.into_keys().collect())
    }

    pub(crate) fn is_of_damage(&self) -> bool {
        self.problem.detail.effect() == Some(Effect::Damaged)
    }

    pub(crate) fn is_found_by_scrub(&self) -> bool {
        self.is_of_damage()
            && self
                .entity
                .health_code()
                .is_some_and(|it| codes::SCRUB_CODES.contains(&it))
    }

    pub(crate) fn gives_the_urgency(&self, cluster: &Cluster) -> bool {
        let reason = self.assessment(cluster).hidden_reason();
        self.entities.iter().any(|(entity, problem)| match reason {
            Some(Statement::Other(Other::MachinesDown(names))) => problem
                .machine
                .as_ref()
                .is_some_and(|it| names.contains(it)),
            _ => reason.and_then(Statement::entity) == Some(entity),
        })
    }

    /// Returns whether clients suffer, and this failure is not the reason. The subject, "Cause" and
    /// the order of the steps then put the harm first.
    pub(crate) fn is_beside_the_harm(&self, cluster: &Cluster) -> bool {
        let reasons = self.assessment(cluster).reasons().into_iter();
        let mut harms = reasons
            .filter_map(|it| match &it.statement {
                Statement::Clients(harm)
                    if harm.harm() >= HarmLevel::Waiting || *harm == Clients::IscsiEnding =>
                {
                    Some((harm, it.since))
                }
                _ => None,
            })
            .peekable();
        harms.peek().is_some() && !harms.any(|(harm, since)| self.may_cause(harm, since, cluster))
    }

    fn may_cause(&self, harm: &Clients, since: Option<Timestamp>, cluster: &Cluster) -> bool {
        let is_of_iscsi = matches!(harm, Clients::IscsiUnreachable(_) | Clients::IscsiEnding);
        if self.is_background() {
            return false;
        }
        if self.is_bystander() {
            // PetaSAN needs Consul for its disks, and one more monitor may have been one too many.
            return match self.problem.detail {
                ProblemDetail::Health(_) => matches!(harm, Clients::NoMonitor { .. }),
                _ => is_of_iscsi,
            };
        }
        // Ceph serves an object from a good copy, unless it finds none.
        if self.is_found_by_scrub() {
            let mut data = cluster.assessment().data();
            return data.any(|it| matches!(it, Data::Unfound(_) | Data::Unrepaired(_)));
        }
        if !self.entity.is_node_or_osd() {
            return true;
        }
        // Any service may have run on a machine, but its loss explains no older harm.
        let is_earlier_loss = |(_, failure): &ProblemRef<'_>| {
            let runs = failure
                .machine
                .as_ref()
                .is_some_and(|it| cluster.situation().machine(it).answers());
            !runs && since.is_none_or(|it| age(it, failure.since) < SAME_FAILURE_WINDOW)
        };
        // If one of its hosts runs, starting the service there is the quicker way.
        let has_ended_service = |hosts: Vec<Name>| {
            let may_be_host = |(_, failure): &&ProblemRef<'_>| {
                let is_among =
                    |machine: &Name| hosts.iter().any(|it| is_same_machine(&it.0, &machine.0));
                hosts.is_empty() || failure.machine.as_ref().is_none_or(is_among)
            };
            !hosts
                .iter()
                .any(|it| cluster.situation().machine(it).answers())
                && self
                    .entities
                    .iter()
                    .filter(may_be_host)
                    .any(is_earlier_loss)
        };
        match harm {
            Clients::Paused | Clients::WritesPaused | Clients::PoolsFull => false,
            Clients::NoMonitor { .. } => self.may_have_monitor(&cluster.machines),
            // The recovery after the loss of a machine can make a sound OSD slow.
            Clients::Waiting if cluster.diagnosis.has_slow_osds() => {
                self.entities.iter().any(is_earlier_loss)
            }
            // Without Consul's leader, no other node brings the disks back.
            _ if is_of_iscsi => {
                let servers = cluster.situation().consul_servers().missing;
                let is_needed = |node| servers.is_empty() || servers.contains(node);
                self.entities
                    .iter()
                    .filter_map(|(it, _)| it.node())
                    .any(is_needed)
            }
            // A standby on another machine may be taking over from one of these.
            Clients::FileSystem(Restriction::FileSystemDegraded) => {
                self.entities.iter().any(is_earlier_loss)
            }
            Clients::FileSystem(_) => {
                let servers = cluster.machines.topology.daemons_of("mds");
                has_ended_service(servers.map(|(_, it)| it.host.clone()).collect())
            }
            Clients::NoGateway { kind, .. } => {
                let missing = cluster.situation().missing_gateways(*kind).into_iter();
                has_ended_service(
                    missing
                        .filter_map(|it| it.host.as_deref().map(Name::from))
                        .collect(),
                )
            }
            _ => true,
        }
    }

    /// Returns whether this is a health check which says that clients are blocked.
    pub(crate) fn blocks_clients(&self) -> bool {
        self.is_quoted()
            && self
                .problem
                .detail
                .finding()
                .is_some_and(Finding::blocks_clients)
    }

    /// Returns whether this is a symptom, and one of `causes` can be its reason.
    pub(crate) fn is_explained_by(&self, causes: &[CauseGroup<'_>]) -> bool {
        let mut failures = causes.iter().filter(|it| it.is_failure());
        self.is_symptom()
            && failures
                .any(|it| !((it.is_bystander() || it.is_background()) && self.blocks_clients()))
    }

    /// Returns whether this symptom is about more than OSDs, for example about a file system or a
    /// paused cluster.
    pub(super) fn has_cause_of_its_own(&self) -> bool {
        self.restriction()
            .is_some_and(|it| it != Restriction::Pools)
            || self
                .row()
                .is_some_and(|it| it.step == Some(codes::CodeStep::CrushRule))
    }

    /// Returns whether this says that placement groups serve no client.
    pub(crate) fn is_of_pools(&self) -> bool {
        self.restriction() == Some(Restriction::Pools)
    }

    /// Returns the problem which says that OSDs are full, if it is among these.
    pub(crate) fn full_osds(&self) -> Option<ProblemRef<'a>> {
        self.entities.iter().copied().find(|(_, problem)| {
            matches!(&problem.detail, ProblemDetail::Full(it) if it.is_read_only && !it.is_quota)
        })
    }

    /// Returns whether an OSD is full, or a pool has reached its quota.
    pub(crate) fn refuses_writes(&self) -> bool {
        (self.entities.iter())
            .any(|(_, it)| matches!(&it.detail, ProblemDetail::Full(full) if full.is_read_only))
    }

    pub(crate) fn restriction(&self) -> Option<Restriction> {
        self.row()?.restriction
    }

    pub(crate) fn row(&self) -> Option<&'static codes::Row> {
        self.problem.detail.finding()?.row(self.entity)
    }

    /// Returns the names of the affected nodes, OSDs or disks. One entry of `entities` can stand
    /// for several iSCSI disks that have lost paths.
    pub(crate) fn names(&self) -> Vec<String> {
        self.entities
            .iter()
            .flat_map(|(entity, problem)| match (entity, &problem.detail) {
                (_, ProblemDetail::Iscsi(IscsiFault::FewPaths(disks))) => {
                    disks.iter().map(Name::to_string).collect()
                }
                (Entity::ConsulAgent(name) | Entity::IscsiDisk(name), _) => vec![name.to_string()],
                _ => vec![entity.to_string()],
            })
            .collect()
    }

    /// Returns whether these are several OSDs of one CRUSH host, which has no other OSD.
    pub(crate) fn is_all_osds_of_a_host(&self, cluster: &Cluster) -> bool {
        let Some(host) = self.problem.detail.host() else {
            return false;
        };
        let is_there = |(_, osd): &ProblemRef<'_>| osd.detail.host() == Some(host);
        let known = cluster.machines.topology.hosts.get(&Name::from(host));
        self.entities.len() > 1
            && self.entities.iter().all(is_there)
            && cluster.active(Category::Osds).filter(is_there).count() == self.entities.len()
            && known.is_some_and(|it| it.up == 0)
    }

    /// Returns whether the line about this cause consists of Ceph's words.
    pub(crate) fn is_quoted(&self) -> bool {
        self.entity.health_code().is_some() && !self.entity.is_event()
    }

    pub(crate) fn is_symptom(&self) -> bool {
        self.problem.detail.is_symptom()
    }
}

/// Returns the problems that mails do not report yet, for example because they are silenced or too
/// recent.
pub(crate) fn pending_problems(cluster: &Cluster) -> Vec<ProblemRef<'_>> {
    cluster
        .topics
        .values()
        .flat_map(TopicState::active)
        .filter(|(entity, problem)| {
            !problem.is_announced() && !entity.is_contact() && !entity.is_check()
        })
        .collect()
}

/// Returns the health checks that show how clients suffer now, whether or not they have lasted long
/// enough for a mail of their own.
pub(crate) fn evidence_of_harm(cluster: &Cluster) -> Vec<ProblemRef<'_>> {
    if cluster.assessment().harm() < HarmLevel::Waiting {
        return Vec::new();
    }
    cluster
        .active(Category::Health)
        .filter(|(_, problem)| {
            problem.detail.effect().map(Effect::harm) >= Some(HarmLevel::Waiting)
        })
        .collect()
}

/// Returns a test of whether `entities` contains another problem that implies a given one. For
/// example, a full OSD is also nearly full.
pub(crate) fn included_in<'a>(entities: &[ProblemRef<'a>]) -> impl Fn(&Entity) -> bool + use<'a> {
    // A pool implies no other problem. Without them, the work does not grow with their square.
    let mut others = entities.to_vec();
    others.retain(|(it, _)| !matches!(it, Entity::Pool(_)));
    move |entity| is_included(entity, &others)
}

fn is_included(entity: &Entity, entities: &[ProblemRef<'_>]) -> bool {
    // A pool at its quota says nothing about OSDs.
    let is_of_quota = |it: &Problem| it.detail.fullness().is_some_and(|it| it.is_quota);
    let is_itself_of_quota = || {
        entities
            .iter()
            .any(|(other, it)| *other == entity && is_of_quota(it))
    };
    let is_there = |step: Entity| {
        entities
            .iter()
            .any(|(other, it)| **other == step && (!is_of_quota(it) || is_itself_of_quota()))
    };
    match entity {
        Entity::NearlyFull => is_there(Entity::BackfillFull) || is_there(Entity::Full),
        Entity::BackfillFull => is_there(Entity::Full),
        // Ceph calls a pool full if its fullest OSD is full, so report only the OSD.
        Entity::Pool(_) => [Entity::NearlyFull, Entity::BackfillFull, Entity::Full]
            .map(is_there)
            .contains(&true),
        Entity::ConsulAgent(_) | Entity::ConsulWrites => is_there(Entity::ConsulLeader),
        Entity::Health(code) => codes::worse_than(&code.0)
            .iter()
            .any(|worse| is_there(Entity::Health((*worse).into()))),
        Entity::OwnFault(OwnFault::NewKey(server)) => is_there(Entity::Contact(server.clone())),
        Entity::OwnFault(OwnFault::Secret(server)) => {
            is_there(Entity::OwnFault(OwnFault::SecretInLastWeek(server.clone())))
        }
        Entity::Contact(_)
        | Entity::OwnFault(_)
        | Entity::Storage
        | Entity::Class(_)
        | Entity::Full
        | Entity::Quota(_)
        | Entity::Filling(_)
        | Entity::Node(_)
        | Entity::Osd(_)
        | Entity::Disk(_)
        | Entity::Job(_)
        | Entity::Gateways(_)
        | Entity::Crashes
        | Entity::Check(_)
        | Entity::ConsulLeader
        | Entity::IscsiDisk(_)
        | Entity::IscsiPaths
        | Entity::Fencing => false,
    }
}

/// Returns two lists: the problems that exist now, and those that disappeared only minutes ago and
/// may return.
pub(crate) fn partition_active<'a>(
    entities: &[ProblemRef<'a>],
) -> (Vec<ProblemRef<'a>>, Vec<ProblemRef<'a>>) {
    entities
        .iter()
        .copied()
        .partition(|(_, problem)| problem.is_active())
}

pub(crate) fn osd_ids(problems: &[ProblemRef<'_>]) -> Vec<OsdId> {
    problems
        .iter()
        .filter_map(|(entity, _)| entity.osd())
        .collect()
}
