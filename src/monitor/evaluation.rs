//! Updates the list of problems from the answers of Ceph and Consul.

mod causes;
mod consul;
mod maintenance;
mod reported;
mod storage;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;

use super::capacity::{self, Shrinkage, UsageLevel, UsageReading};
use super::cluster::{CheckResult, CheckState, Cluster, DeviceClass, IscsiAccess};
use super::codes::{self, Mailed};
use super::consequences::Consequences;
use super::entity::{ContactKind, Entity, Name};
use super::forecast::UsageHistory;
use super::harm::{Harm, Urgency};
use super::health::{self, Effect, Finding, Fullness, scope, spare_monitors};
use super::impact::{ClientAccess, DataRedundancy, Impact};
use super::incident::CategoryObservation;
use super::inquiry::Inquiry;
use super::iscsi::IscsiFault;
use super::osd_cause::OsdEvidence;
use super::problem::{Problem, ProblemDetail, Suppression};
use super::repair::RepairProgress;
use super::smart::SmartSchedule;
use super::topology::OsdLiveness;
use super::{Category, age};
use crate::config::{CheckName, Checks, Hold, Notify, Severity};
use crate::facts::{
    self, CheckError, Disks, Evidence, FailedReplication, Flag, Health, Maintenance, Membership,
    OsdId, OsdTree, SpaceUsage, Usage,
};

pub(crate) use consul::describe_unreadable_nodes;

/// The answers of Ceph and Consul in one run. `None` means that a check is off, and `Err` that it
/// could not run.
#[derive(Debug, Clone, Default)]
pub struct Observations {
    pub capacity: Option<Result<Usage, CheckError>>,
    pub space: Option<Result<SpaceUsage, CheckError>>,
    pub disks: Option<Disks>,
    /// The schedule after this pass. `None` if no disk was due.
    pub smart: Option<SmartSchedule>,
    /// Failed replication jobs. The key is the job's number. `None` if Consul was not asked or did
    /// not answer.
    pub jobs: Option<BTreeMap<String, FailedReplication>>,
    pub nodes: Option<Result<Membership, CheckError>>,
    /// The error of a request that Consul's leader has not carried out in this pass.
    pub consul_stall: Option<String>,
    /// PetaSAN's iSCSI disks. `None` if Consul was not asked or did not answer. `Err` if PetaSAN
    /// stores its disks in an unknown format.
    pub iscsi: Option<Result<facts::Iscsi, CheckError>>,
    pub osds: Option<Result<OsdTree, CheckError>>,
    /// Ceph's maintenance flags and muted health checks. `None` if Ceph was not asked for its
    /// status or did not return it.
    pub maintenance: Option<Maintenance>,
    pub health: Option<Result<Health, CheckError>>,
    /// The further questions that this run has asked Ceph, and their answers.
    pub inquiry: Inquiry,
    pub evidence: Evidence,
    /// Mail servers, webhooks and recipients that accept no alerts, each with the reason. Also
    /// contains OAuth client secrets that expire soon. `None` if no recipient can be reached at
    /// all, because no mail about this would arrive.
    pub contacts: Option<BTreeMap<Name, String>>,
    /// Set if this machine started less than 10 minutes ago ([`STARTUP_GRACE`]).
    pub has_just_started: bool,
}

impl Observations {
    /// Returns why checks could not run, each reason once.
    pub(crate) fn errors(&self) -> BTreeSet<String> {
        fn error<T>(answer: &Option<Result<T, CheckError>>) -> Option<String> {
            Some(answer.as_ref()?.as_ref().err()?.clone().into())
        }
        let errors = [
            error(&self.capacity),
            error(&self.nodes),
            error(&self.osds),
            error(&self.health),
        ];
        errors.into_iter().flatten().collect()
    }
}

#[derive(Debug, Clone, Copy)]
pub struct EvaluationRules<'a> {
    pub checks: &'a Checks,
    pub notify: &'a Notify,
    /// The value of the setting `consul.nodes_prefix`. Used only in error messages.
    pub nodes_prefix: &'a str,
}

impl EvaluationRules<'_> {
    fn ignores(&self, code: &str) -> bool {
        let rules = self.checks.health.as_ref();
        rules.is_some_and(|rules| rules.scope.ignore.contains(code))
    }
}

/// How long to wait for Ceph to restore missing copies. Ceph normally begins after 10 minutes. If
/// it has not begun after this time, something prevents it.
const RECOVERY_GRACE: Duration = Duration::from_secs(3600);

/// Wait this long before reporting that a new OSD is down, because a host may get a dozen new OSDs
/// at once. After the whole cluster was switched on, this applies to all nodes and OSDs.
pub(crate) const STARTUP_GRACE: Duration = Duration::from_secs(600);

/// Report missing iSCSI paths only after this time, because every restart of a node removes some
/// paths for a few minutes.
const FEW_PATHS_HOLD: Duration = Duration::from_secs(3600);

/// Report a gateway that clients can do without only after this time, because a reboot removes it
/// for some minutes.
const FEW_GATEWAYS_HOLD: Duration = Duration::from_secs(15 * 60);

/// Report that fencing is off only after this time, because administrators may switch it off for a
/// day of maintenance.
const FENCING_OFF_HOLD: Duration = Duration::from_secs(24 * 3600);

/// Report an unreachable mail server only after this time, because it may just be restarting.
const CHANNEL_DOWN_HOLD: Duration = Duration::from_secs(15 * 60);

const UNREACHABLE_RECIPIENT_HOLD: Duration = Duration::from_secs(24 * 3600);

/// If PetaSAN runs iSCSI disks, report after this time that Consul has no leader, even if
/// `notify.blind_after` is longer. Electing a new leader takes only seconds, and PetaSAN stops its
/// disks if there is none.
const LEADER_ELECTION_HOLD: Duration = Duration::from_secs(120);

impl Cluster {
    /// Updates the problems from the answers of one run. If a check could not run, its problems
    /// stay as they were.
    pub fn evaluate(
        &mut self,
        mut observed: Observations,
        rules: EvaluationRules<'_>,
        now: Timestamp,
    ) {
        self.next_revision(now);
        self.record_pass_time(observed.has_just_started, now);
        // Count the OSDs that are down but still `in`, because Ceph waits for them to return. The
        // difference between the numbers of `in` and `up` OSDs is not enough: an OSD that is up but
        // `out` would make up for one that is down but `in`.
        if let (Some(Ok(health)), Some(Ok(tree))) = (&mut observed.health, &observed.osds) {
            let awaited = tree.down.values().filter(|osd| !osd.out).count();
            health.awaited_osds = u32::try_from(awaited).unwrap_or(u32::MAX);
            health.osds_down = tree.down.len();
        }
        let osds = observed.osds.as_ref().and_then(|it| it.as_ref().ok());
        let health = observed.health.as_ref().and_then(|it| it.as_ref().ok());
        self.diagnosis
            .update(&observed.inquiry, &observed.evidence, health, osds, now);
        if let Some(schedule) = observed.smart {
            self.smart = schedule;
        }
        self.silences.retain(|silence| !silence.has_expired(now));
        let is_asked = observed.capacity.is_some() || observed.health.is_some();
        self.update_maintenance(observed.maintenance, is_asked, now);
        let had_stranded_data = self.consequences.stranded_groups > 0;
        let urgency_before = self.consequences.urgency();
        self.update_impact(observed.health.as_ref(), rules, now);
        // With the flag `nodown`, Ceph reports dead OSDs as up. Single OSDs or hosts may have flags
        // that the status does not name, so assume that these include `nodown`.
        let Maintenance { flags, flagged, .. } = &self.maintenance;
        let has_nodown = flags.contains(&Flag::Nodown) || *flagged > 0;
        let witness = match &observed.osds {
            Some(Ok(tree)) => Some(OsdLiveness::new(tree, &rules.checks.hosts, has_nodown)),
            Some(Err(_)) => None,
            None => Some(OsdLiveness::default()),
        };
        let mut evaluation = Evaluation {
            before: std::mem::take(&mut self.checks),
            cluster: self,
            rules,
            now,
            had_stranded_data,
            osd_liveness: witness,
            other_problems: BTreeMap::new(),
            early_nodes: BTreeSet::new(),
            returned_nodes: BTreeMap::new(),
            new_osds: BTreeSet::new(),
        };
        let space = observed.space.unwrap_or_else(|| Ok(SpaceUsage::default()));
        evaluation.run_check(CheckName::Capacity, observed.capacity, |it, usage| {
            it.evaluate_capacity(usage, space, health)
        });
        evaluation.run_check(CheckName::Nodes, observed.nodes, |it, seen| {
            it.evaluate_nodes(seen, observed.consul_stall)
        });
        evaluation.run_check(CheckName::Osds, observed.osds, |it, seen| {
            it.evaluate_osds(seen, &observed.evidence)
        });
        let disks = observed.disks;
        let jobs = observed.jobs;
        evaluation.run_check(CheckName::Health, observed.health, |it, seen| {
            it.evaluate_health(seen, &observed.evidence, disks, jobs)
        });
        evaluation.evaluate_other_category(observed.iscsi, observed.contacts);
        self.assess_problems(now);
        self.report_late_urgency(urgency_before, now);
    }

    fn record_pass_time(&mut self, has_just_started: bool, now: Timestamp) {
        let last = self.last_evaluated.replace(now);
        let is_long_ago = |then: Timestamp| age(then, now) >= STARTUP_GRACE;
        if has_just_started && last.is_some_and(is_long_ago) {
            self.switched_on = Some(now);
        } else {
            self.switched_on = self.switched_on.filter(|then| !is_long_ago(*then));
        }
    }

    fn update_impact(
        &mut self,
        health: Option<&Result<Health, CheckError>>,
        rules: EvaluationRules<'_>,
        now: Timestamp,
    ) {
        let ignores = |code: &str| rules.ignores(code);
        self.clients_were_fine |= self.impact.is_some_and(|it| it.clients.seems_fine());
        self.impact = health.map(|health| Impact::from_result(health, ignores, self.impact));
        let was_stranded = std::mem::take(&mut self.consequences).stranded_groups > 0;
        if let (Some(Ok(health)), Some(impact)) = (health, &mut self.impact) {
            self.consequences =
                Consequences::new(health, ignores, *impact, &self.diagnosis, was_stranded);
            impact.data = self.consequences.correct(impact.data);
            let is_restoring = impact.data == DataRedundancy::Restoring;
            self.repair = RepairProgress::next(self.repair, health, now).filter(|_| is_restoring);
            let remaining = self.repair.and_then(|it| it.remaining(now));
            self.consequences.repair_seconds = remaining.map(|it| it.as_secs());
        }
        self.clients_were_fine &= self
            .impact
            .is_some_and(|it| it.clients == ClientAccess::Unknown);
        match &self.impact {
            Some(impact) if impact.lacks_copies() => {
                self.lacks_copies_since.get_or_insert(now);
            }
            Some(impact) if impact.data == DataRedundancy::Unknown => {}
            _ => self.lacks_copies_since = None,
        }
        if let Some(Ok(health)) = health {
            let is_any_down = health.checks.contains_key("MON_DOWN");
            self.topology
                .update_monitors(&health.quorum, is_any_down, now);
            let explaining = health
                .checks
                .iter()
                .filter(|(code, _)| !health.muted.contains(*code) && !ignores(code))
                .filter(|(code, check)| {
                    codes::find(code, check).is_some_and(|row| !row.explains.is_empty())
                })
                .map(|(code, check)| (code.clone(), check.summary.clone()));
            self.explanatory_checks = explaining.collect();
        }
    }

    /// Records the flags from Ceph's status. If Ceph was asked but did not return its status, keeps
    /// the last known flags.
    fn update_maintenance(&mut self, seen: Option<Maintenance>, is_asked: bool, now: Timestamp) {
        if seen.is_none() && is_asked {
            return;
        }
        self.maintenance = seen.unwrap_or_default();
        let noout = self.maintenance.flags.contains(&Flag::Noout);
        self.noout_since = noout.then(|| self.noout_since.unwrap_or(now));
    }

    /// Returns whether copies have been missing for less than an hour, and Ceph does not restore
    /// them. Mails do not report this yet.
    pub(crate) fn lacks_copies_within_grace(&self, now: Timestamp) -> bool {
        self.lacks_copies_since.is_some() && !self.is_recovery_overdue(now)
    }

    fn is_recovery_overdue(&self, now: Timestamp) -> bool {
        let since = self.lacks_copies_since;
        since.is_some_and(|since| age(since, now) >= RECOVERY_GRACE)
    }

    /// If no monitor answers this node, returns whether that counts as an outage of Ceph. Perhaps
    /// only this node has lost its network for a moment, so returns `true` only if other nodes are
    /// down as well, or after `notify.blind_after`.
    fn is_monitor_outage_confirmed(&self) -> bool {
        let mut blind = self.unresolved(Category::Other);
        self.active(Category::Nodes).next().is_some()
            || blind.any(|(_, problem)| problem.is_announced() && problem.detail.is_symptom())
    }

    fn assess_harm(&mut self, now: Timestamp) -> Harm {
        let lacks_copies = self.is_recovery_overdue(now);
        if let Some(impact) = &mut self.impact
            && ((impact.data == DataRedundancy::Awaited
                && (lacks_copies || self.topology.is_too_much_down_to_recover()))
                || (impact.data == DataRedundancy::Undecided && lacks_copies))
        {
            impact.data = DataRedundancy::Missing;
        }
        let mut harm = self.impact.map_or(Harm::None, Impact::harm);
        let has_no_monitor = |it: Impact| it.clients == ClientAccess::NoMonitor;
        let is_blind = self.impact.is_some_and(has_no_monitor);
        // If the storage is full, the incident about capacity already reports that clients cannot
        // write. So do not report it a second time.
        let is_reported = harm == Harm::ReadOnly && self.is_active(&Entity::Full);
        if is_reported || (is_blind && !self.is_monitor_outage_confirmed()) {
            harm = Harm::None;
        }
        if lacks_copies {
            harm = harm.max(Harm::Copies);
        }
        harm = harm.max(match self.iscsi_access() {
            IscsiAccess::Unreachable(_) => Harm::Unreachable,
            IscsiAccess::Ending => Harm::Soon,
            IscsiAccess::Served | IscsiAccess::Unknown => Harm::None,
        });
        if self.has_lost_gateways() {
            harm = Harm::Unreachable;
        }
        let gone = self.monitors_on_dead_machines().len();
        let all = self.topology.monitors.len();
        if gone > 0 && spare_monitors(gone, all) == 0 {
            harm = harm.max(Harm::LastMonitor);
        }
        for (_, problem) in self.active(Category::Health) {
            if let ProblemDetail::Health(finding) = &problem.detail
                && problem.is_announced()
                && let Some(effect) = finding.effect
            {
                harm = harm.max(effect.harm());
            }
        }
        harm
    }

    /// Rates the current harm and the severity of each problem, and records the machine of each
    /// problem. If the harm is urgent, nodes and OSDs that are down are critical.
    fn assess_problems(&mut self, now: Timestamp) {
        let harm = self.assess_harm(now);
        self.recent_harm.update(harm, now);
        let urgency = self.recent_harm.harm.urgency();
        let is_felt = urgency.max(self.consequences.urgency()) == Urgency::Now;
        let mut is_any_down = false;
        let topic_states = self.topics.values_mut();
        for (entity, problem) in topic_states.flat_map(|topic_state| &mut topic_state.problems) {
            let is_down = matches!(entity, Entity::Node(_) | Entity::Osd(_));
            is_any_down |= is_down;
            if problem.machine.is_none() {
                let host = problem.detail.host();
                let of_host = host.map(|host| self.topology.machine_of(host));
                problem.machine = entity.node().cloned().or(of_host);
            }
            // Some recipients want only critical alerts. Keep the severity of a problem that is
            // over, so that these recipients also learn of its end.
            if problem.is_active() {
                problem.severity = if is_down && is_felt {
                    Severity::Critical
                } else {
                    problem.detail.severity()
                };
            }
        }
        // Drop the list of hosts if nothing is down. Only problems with nodes and OSDs need the
        // list, and it may have thousands of entries.
        if !is_any_down {
            self.topology.hosts.clear();
        }
    }
}

struct Evaluation<'a> {
    before: BTreeMap<CheckName, CheckResult>,
    cluster: &'a mut Cluster,
    rules: EvaluationRules<'a>,
    now: Timestamp,
    /// Set if the previous run found placement groups without a usable copy.
    had_stranded_data: bool,
    /// The machines on which OSDs are up; `None` if Ceph did not answer.
    osd_liveness: Option<OsdLiveness>,
    /// Problems of [`Category::Other`] that this run has found so far, such as checks that cannot
    /// run.
    other_problems: BTreeMap<Entity, ProblemDetail>,
    /// Nodes that failed too recently to be reported.
    early_nodes: BTreeSet<Name>,
    /// Nodes that were down lately, and when they came back.
    returned_nodes: BTreeMap<Name, Timestamp>,
    /// OSDs that have never started.
    new_osds: BTreeSet<OsdId>,
}

impl Evaluation<'_> {
    fn run_check<T>(
        &mut self,
        name: CheckName,
        seen: Option<Result<T, CheckError>>,
        judge: impl FnOnce(&mut Self, T) -> Result<CheckResult, CheckError>,
    ) {
        let Some(seen) = seen.filter(|_| self.rules.checks.is_enabled(name)) else {
            return self.forget_check(name);
        };
        let before = self.before.get(&name).cloned();
        let found = seen.and_then(|seen| judge(self, seen));
        let mut outcome = found.unwrap_or_else(|cause| {
            let reason = ProblemDetail::CheckFailed(cause.clone());
            self.other_problems.insert(Entity::Check(name), reason);
            CheckResult {
                state: CheckState::Unknown,
                error: Some(cause.into()),
                ..before.clone().unwrap_or_default()
            }
        });
        let is_announced = |(_, problem): (&Entity, &Problem)| problem.is_announced();
        let is_alert = self
            .cluster
            .unresolved(Category::from_check(name))
            .any(is_announced);
        if outcome.state == CheckState::Ok && is_alert {
            outcome.state = CheckState::Alert;
        }
        let same = before.filter(|before| before.state == outcome.state);
        outcome.since = same.map_or(self.now, |same| same.since);
        self.cluster.checks.insert(name, outcome);
    }

    fn forget_check(&mut self, check: CheckName) {
        let category = Category::from_check(check);
        if let Some(topic_state) = self.cluster.topics.get_mut(&category.topic()) {
            topic_state
                .problems
                .retain(|entity, _| entity.category() != category);
        }
        match check {
            CheckName::Capacity => {
                (self.cluster.storage, self.cluster.class) = (None, None);
                self.cluster.samples = UsageHistory::default();
                self.cluster.classes.clear();
                self.cluster.fullest_pools.clear();
            }
            CheckName::Nodes => {
                self.cluster.leaderless = None;
                self.cluster.topology.nodes_up.clear();
            }
            CheckName::Health => {
                self.cluster.gateways.clear();
                self.cluster.unmailed_warnings.clear();
            }
            CheckName::Osds => self.cluster.topology.host_names.clear(),
        }
    }

    /// Updates the problems that belong to `category`, and lets mails report those that have lasted
    /// long enough.
    fn update_problems(&mut self, category: Category, seen: CategoryObservation<'_>) {
        let now = self.now;
        let revision = self.cluster.revision;
        let topic = category.topic();
        let mut topic_state = self.cluster.topics.remove(&topic).unwrap_or_default();
        let is_calm = !self.rules.notify.flapping;
        topic_state.observe(category, seen, is_calm, revision, now);
        topic_state.announce(category, revision, now, |entity, problem| {
            self.suppression(entity, problem)
        });
        let warnings = &mut self.cluster.warnings_announced;
        scope::record_announced(warnings, topic_state.active(), revision, now);
        self.cluster.topics.insert(topic, topic_state);
    }

    /// Returns the reason why mails do not report a problem yet, or `None` if they can report it.
    fn suppression(&self, entity: &Entity, problem: &Problem) -> Option<Suppression> {
        let silences = &self.cluster.silences;
        if self
            .cluster
            .is_silenced(silences, entity, problem, &self.rules.checks.hosts)
        {
            return Some(Suppression::Silenced);
        }
        if problem.is_announced() {
            return None;
        }
        let warnings = &self.cluster.warnings_announced;
        if self.rules.notify.flapping && scope::is_repetition(warnings, entity, problem) {
            return Some(Suppression::Early);
        }
        let hold = self.required_hold(entity, problem);
        let time = hold.time.unwrap_or(Duration::ZERO);
        let has_lasted = problem.passes >= hold.passes && age(problem.since, self.now) >= time;
        // Report a node or disk that fails again and again, even if each failure is short. But do
        // not report a check that only sometimes cannot run, because the runs between still notice
        // problems. A warning with a hold time of its own must also last that long.
        let flaps = entity.category() != Category::Other
            && self.hold_of_code(entity, problem).is_none()
            && problem.flap_count().is_some();
        let counts = has_lasted || flaps || entity.is_polled_rarely();
        (!counts || self.may_return_by_itself(entity, problem)).then_some(Suppression::Early)
    }

    /// Returns whether it is too early to report an OSD, because it will probably return by itself.
    /// That is so during maintenance, shortly after its node failed, and while the OSD is starting.
    fn may_return_by_itself(&self, entity: &Entity, problem: &Problem) -> bool {
        let Some(id) = entity.osd() else {
            return false;
        };
        let cluster = &self.cluster;
        let now = self.now;
        let is_new = self.new_osds.contains(&id) || cluster.switched_on.is_some();
        let noout = cluster.noout_since.zip(self.rules.checks.hold_while_noout);
        let host = problem.detail.host();
        let machine = host.map(|host| cluster.topology.machine_of(host));
        noout.is_some_and(|(since, longest)| age(since, now) < longest)
            || machine.is_some_and(|machine| {
                self.early_nodes.contains(&machine) || self.is_in_grace(&machine, problem)
            })
            || (is_new && age(problem.since, now) < STARTUP_GRACE)
    }

    /// Returns whether `checks.osds.host_grace` or `return_grace` holds back an OSD of this
    /// machine.
    fn is_in_grace(&self, machine: &Name, osd: &Problem) -> bool {
        let cluster = &self.cluster;
        let checks = self.rules.checks;
        let is_within = |grace: Option<Duration>, since| {
            grace.is_some_and(|grace| age(since, self.now) < grace)
        };
        let host = osd.detail.host().map(Name::from);
        let host = host.and_then(|host| cluster.topology.hosts.get(&host));
        let may_be_dying =
            host.is_some_and(|host| host.up == 0) && cluster.topology.nodes_up.contains(machine);
        let returned = self.returned_nodes.get(machine).copied();
        (may_be_dying && is_within(checks.host_grace, osd.since))
            || returned.is_some_and(|returned| is_within(checks.return_grace, returned))
    }

    /// Returns how long a problem must last before mails report it.
    fn required_hold(&self, entity: &Entity, problem: &Problem) -> Hold {
        let cluster = &self.cluster;
        let checks = self.rules.checks;
        let blind_after = self.rules.notify.blind_after;
        // After the whole cluster was switched on, its nodes start one after the other. So wait for
        // the slowest.
        let to_start = cluster.switched_on.map(|_| STARTUP_GRACE);
        let (time, setting) = match (entity, &problem.detail) {
            (Entity::Node(_), _) => (to_start, checks.nodes),
            (Entity::Osd(_), _) => (None, checks.osds),
            // Send a separate mail about an unreachable recipient only after a day. Other mails
            // mention the recipient after an hour.
            (Entity::Contact(name), _)
                if ContactKind::from_name(&name.0) == ContactKind::Recipient =>
            {
                (Some(UNREACHABLE_RECIPIENT_HOLD), None)
            }
            (Entity::Contact(_), _) => (Some(CHANNEL_DOWN_HOLD), None),
            (_, ProblemDetail::Health(_)) => {
                let rules = checks.health.as_ref();
                (self.hold_of_code(entity, problem), rules.map(|it| it.hold))
            }
            (Entity::IscsiPaths, _) => (Some(FEW_PATHS_HOLD), None),
            (Entity::Fencing, _) => (Some(FENCING_OFF_HOLD), None),
            (_, ProblemDetail::Iscsi(IscsiFault::Leaderless)) => (None, None),
            (_, ProblemDetail::Iscsi(_)) => (to_start, Some(cluster.iscsi.hold())),
            (Entity::ConsulLeader, _) if !cluster.iscsi.running.is_empty() => {
                (Some(blind_after.min(LEADER_ELECTION_HOLD)), None)
            }
            (_, ProblemDetail::CheckFailed(_) | ProblemDetail::Lost(_)) => {
                (Some(blind_after), None)
            }
            _ => (None, None),
        };
        let hold = setting.unwrap_or_default();
        Hold {
            time: hold.time.max(time),
            ..hold
        }
    }

    /// Returns how long this health check must last beyond `checks.health.hold`, if at all.
    fn hold_of_code(&self, entity: &Entity, problem: &Problem) -> Option<Duration> {
        let finding = problem.detail.finding()?;
        if let Entity::Gateways(_) = entity {
            return (!finding.is_critical()).then_some(FEW_GATEWAYS_HOLD);
        }
        let level = self.rules.checks.health.as_ref()?.scope.level;
        // A check that reaches `checks.health.level` needs no hold, unless it comes from cephadm,
        // whose reports may be out of date.
        let is_wanted = finding.check.severity >= level && finding.effect != Some(Effect::Daemon);
        match finding.row(entity)?.mailed {
            Mailed::After(hold) if !is_wanted && !hold.is_zero() => Some(hold),
            _ => None,
        }
    }

    fn evaluate_osds(
        &mut self,
        tree: OsdTree,
        evidence: &Evidence,
    ) -> Result<CheckResult, CheckError> {
        let mut nodes = self.cluster.topology.nodes_up.clone();
        for (entity, node) in self.cluster.active(Category::Nodes) {
            nodes.extend(entity.node().cloned());
            if node.suppressed == Some(Suppression::Early) {
                self.early_nodes.extend(entity.node().cloned());
            }
        }
        let returned = self
            .cluster
            .topic(Category::Nodes.topic())
            .into_iter()
            .flat_map(|topic_state| &topic_state.problems)
            .filter_map(|(entity, problem)| {
                Some((entity.node()?.clone(), problem.recovered_at()?))
            });
        self.returned_nodes = returned.collect();
        let hosts = &self.rules.checks.hosts;
        let topology = &mut self.cluster.topology;
        self.new_osds = topology.update(&tree, nodes.iter(), hosts);
        let total = tree.up.len() + tree.down.len();
        let evidence = OsdEvidence::new(evidence, &tree);
        let down = tree
            .down
            .into_iter()
            .map(|(id, osd)| (Entity::Osd(id), ProblemDetail::Osd(osd)));
        let seen = CategoryObservation {
            problems: down.collect(),
            is_unobserved: &|_| false,
            is_removed: &|entity| entity.osd().is_none_or(|id| !tree.up.contains(&id)),
        };
        self.update_problems(Category::Osds, seen);
        self.follow_maintenance();
        self.learn_causes(&evidence);
        Ok(CheckResult {
            total,
            ..CheckResult::default()
        })
    }
}
