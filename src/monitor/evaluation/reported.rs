//! Judges what others report: Ceph's health checks and gateways, the SMART data of disks, and
//! PetaSAN's replication jobs.

use super::*;
use crate::facts::{CheckError, Disk, GatewayKind};
use crate::monitor::codes::{Concern, Coverage, Source, leading_number};
use crate::monitor::crashes::RECENT_CRASH;
use crate::monitor::diagnosis::FailedDaemon;
use crate::monitor::gateways::{self, GATEWAYS, GatewayService};
use crate::monitor::health::SMART;
use crate::text::machine_name;

const FAILED_DAEMON: &str = "CEPHADM_FAILED_DAEMON";

/// cephadm notices a failed daemon, and ceph-crash posts a report, within 10 minutes. What appears
/// much longer after an OSD has failed is about something else.
const REPORT_LAG: Duration = Duration::from_secs(30 * 60);

const MAX_UNMAILED: usize = 20;

fn failing_disks(disks: &Disks) -> impl Iterator<Item = (Entity, ProblemDetail)> {
    disks
        .failing
        .iter()
        .filter(|(_, is_failing)| **is_failing)
        .map(|(disk, _)| {
            let place = disks.known.get(disk).cloned().unwrap_or_default();
            let mut summary = place.places.join(", ");
            if !place.daemons.is_empty() {
                summary += &format!(" ({})", place.daemons.join(", "));
            }
            let found = Disk {
                id: Some(disk.clone()),
                slot: place.slot,
                bytes: place.bytes,
                ..Disk::default()
            };
            let detail = ProblemDetail::Health(Finding {
                disk: Some(Box::new(found)),
                ..Finding::error(summary, Effect::Disk)
            });
            (Entity::Disk(disk.into()), detail)
        })
}

fn has_no_smart_answer(disks: Option<&Disks>, disk: &Name) -> bool {
    disks.is_none_or(|disks| {
        disks.known.contains_key(&disk.0) && !disks.failing.contains_key(&disk.0)
    })
}

/// Returns whether an administrator has acknowledged the problem, and it is no worse now.
fn is_accepted(problem: &Problem, now: Finding) -> bool {
    let severity = ProblemDetail::Health(now).severity();
    problem.is_acknowledged() && problem.acknowledged >= Some(severity)
}

/// Returns whether Ceph may drop this health check now although the problem continues.
fn is_hidden(
    (entity, problem): (&Entity, &Problem),
    cluster: &Cluster,
    health: &Health,
    left_out: &BTreeSet<String>,
) -> bool {
    let (Some(code), Some(finding)) = (entity.health_code(), problem.detail.finding()) else {
        return false;
    };
    let row = finding.row(entity).filter(|_| problem.is_announced());
    let mut successors = row
        .iter()
        .flat_map(|it| it.worse.iter().chain(it.hidden_by));
    // A check that is left out, or that was there first, is about something else.
    let has_taken_over = |successor: &&str| {
        let known = cluster.problem(&Entity::Health((*successor).into()));
        health.checks.contains_key(*successor)
            && !left_out.contains(*successor)
            && known.is_none_or(|it| !it.is_active() || it.since >= problem.since)
    };
    let is_replaced = !health.checks.contains_key(code) && successors.any(has_taken_over);
    is_replaced || (health.is_stale && codes::source(code) != Source::Monitors)
}

impl Evaluation<'_> {
    fn other_checks(&self, health: &Health) -> health::OtherChecks {
        let cluster = &*self.cluster;
        let checks = self.rules.checks;
        let known = cluster.unresolved(Category::Health);
        let announced = known.filter(|(_, problem)| problem.is_announced());
        let down = || {
            cluster
                .unresolved(Category::Osds)
                .map(|(_, osd)| &osd.detail)
        };
        let hosts: BTreeSet<&str> = down().filter_map(ProblemDetail::host).collect();
        let mut monitors = cluster.topology.monitors_down.keys().peekable();
        let mut concerns = cluster.concerns();
        // Fewer problems suppress a warning than quote it. Otherwise, an OSD that has been down for
        // weeks would suppress warnings, and slow requests would suppress their own alert.
        let mut down_now = cluster
            .active(Category::Osds)
            .chain(cluster.active(Category::Nodes));
        if !down_now.any(|(_, it)| age(it.last_onset(), self.now) < REPORT_LAG) {
            concerns.remove(&Concern::Osds);
        }
        if cluster
            .impact
            .map(Impact::harm)
            .max(Some(cluster.recent_harm.harm))
            < Some(Harm::Waiting)
        {
            concerns.remove(&Concern::Clients);
        }
        if cluster.topology.monitors_down.is_empty() {
            concerns.remove(&Concern::Monitors);
        }
        health::OtherChecks {
            daemons: self.are_failed_daemons_reported(health),
            concerns,
            announced: announced.map(|(entity, _)| entity.key().0).collect(),
            capacity: checks.capacity.is_some(),
            osds: checks.osds.is_some(),
            osds_down: down().count(),
            hosts_down: hosts.len(),
            monitors: monitors.peek().is_some()
                && monitors.all(|it| cluster.is_monitor_machine_down(it)),
            lack_copies: cluster.is_recovery_overdue(self.now),
        }
    }

    /// Returns whether other alerts cover every daemon that cephadm calls failed.
    fn are_failed_daemons_reported(&self, health: &Health) -> bool {
        let cluster = &*self.cluster;
        if let Some(lines) = cluster.diagnosis.details.get(FAILED_DAEMON) {
            return lines.iter().all(|line| self.is_daemon_reported(line));
        }
        // Without their names, only count them.
        let last = self.before.get(&CheckName::Health);
        let was_covered = last.is_some_and(|it| it.left_out.iter().any(|it| it == FAILED_DAEMON));
        let osds = cluster.unresolved(Category::Osds).filter(|(_, osd)| {
            osd.detail.osd().is_some_and(|it| !it.is_destroyed())
                && (was_covered || age(osd.last_onset(), self.now) < REPORT_LAG)
        });
        let gateways = cluster.gateways.values().flat_map(GatewayService::missing);
        let reported = osds.count() + gateways.count();
        let failed = health.checks.get(FAILED_DAEMON);
        let failed = failed.and_then(|check| leading_number(&check.summary));
        failed.is_some_and(|failed| usize::try_from(failed).is_ok_and(|it| it <= reported))
    }

    /// Returns whether another alert covers the daemon in this line of `ceph health detail`.
    fn is_daemon_reported(&self, line: &str) -> bool {
        let cluster = &*self.cluster;
        FailedDaemon::parse(line).is_some_and(|daemon| {
            let (kind, id) = daemon.kind_and_id();
            let service = GatewayKind::from_service(kind).and_then(|it| cluster.gateways.get(&it));
            let is_its_node = |node: &Name| machine_name(&node.0) == machine_name(daemon.host);
            let mut nodes = cluster.active(Category::Nodes);
            service.is_some_and(|it| it.missing().next().is_some())
                || (kind == "mon" && cluster.topology.monitors_down.contains_key(&id.into()))
                || nodes.any(|(entity, _)| entity.node().is_some_and(is_its_node))
        })
    }

    /// Updates the known gateways. Returns the kinds that are no longer expected, because an
    /// administrator has acknowledged their alert.
    fn update_gateways(&mut self, health: &Health) -> BTreeSet<Entity> {
        let cluster = &mut *self.cluster;
        let mut retired = BTreeSet::new();
        let is_ignored = self.rules.ignores(GATEWAYS);
        // Without a manager, nobody updates the service map.
        if let Some(running) = health.gateways.clone().filter(|_| !health.is_stale) {
            gateways::observe(&mut cluster.gateways, running);
        }
        let topic_state = cluster.topics.get_mut(&Category::Health.topic());
        for (entity, problem) in topic_state.into_iter().flat_map(|it| &mut it.problems) {
            if let Entity::Gateways(kind) = entity
                && let Some(service) = cluster.gateways.get_mut(kind)
                && let Some(finding) = service.finding(*kind)
                && (is_ignored || is_accepted(problem, finding))
            {
                service.expect_only_the_running();
                problem.acknowledged = None;
                retired.insert(entity.clone());
            }
        }
        if is_ignored {
            cluster.gateways.clear();
        }
        retired
    }

    /// Returns the event for crashes that no mail has reported or quoted, if it is due.
    fn new_crashes(
        &mut self,
        health: &Health,
        evidence: &Evidence,
        is_left_out: bool,
    ) -> Option<Finding> {
        let is_wanted = is_left_out
            && !health.muted.contains(RECENT_CRASH)
            && !self.rules.ignores(RECENT_CRASH);
        let check = health.checks.get(RECENT_CRASH).filter(|_| is_wanted);
        // The manager keeps the crash reports.
        if check.is_none() && health.is_stale {
            return None;
        }
        let row = check.and_then(|check| codes::find(RECENT_CRASH, check));
        let hold = match row.map(|row| row.mailed) {
            Some(Mailed::OnGrowth(hold)) => hold,
            _ => Duration::ZERO,
        };
        let count = check.and_then(|check| leading_number(&check.summary));
        let cluster = &mut *self.cluster;
        let topic_state = cluster.topics.get(&Category::Health.topic());
        let is_explained = |seen: Timestamp| {
            let mut problems = topic_state.into_iter().flat_map(|it| &it.problems);
            problems.any(|(_, problem)| {
                let onset = problem.last_onset();
                let is_mailed = problem.is_announced() || problem.changed > 0;
                is_mailed
                    && match (&problem.detail, problem.detail.effect()) {
                        (ProblemDetail::Osd(_), _) => age(onset, seen) < REPORT_LAG,
                        (_, Some(Effect::FileSystem | Effect::Monitors { .. })) => onset >= seen,
                        _ => false,
                    }
            })
        };
        let is_down = |osd| {
            let problem = topic_state.and_then(|it| it.problems.get(&Entity::Osd(osd)));
            problem.is_some_and(Problem::is_active)
        };
        let crashes = &mut cluster.crashes;
        if let Some(lines) = evidence
            .details
            .as_ref()
            .and_then(|it| it.get(RECENT_CRASH))
        {
            crashes.read_details(lines);
        }
        let disk_error = check.and_then(|_| crashes.new_disk_error(evidence, is_down, self.now));
        let is_covered = |seen| disk_error.is_some() || is_explained(seen);
        let is_due = crashes.observe(count.unwrap_or(0), hold, is_covered, self.now);
        let finding = Finding {
            disk_error: disk_error.map(Box::new),
            ..Finding::from_row(check?.clone(), row?)
        };
        (is_due || finding.disk_error.is_some()).then_some(finding)
    }

    /// Returns the problem of a health check, with the details that no other alert covers.
    fn with_details(&self, entity: Entity, mut finding: Finding) -> (Entity, ProblemDetail) {
        let details = &self.cluster.diagnosis.details;
        let lines = entity.health_code().and_then(|code| details.get(code));
        let lines = lines.into_iter().flatten();
        finding.details = lines
            .filter(|line| !self.is_daemon_reported(line))
            .cloned()
            .collect();
        if self.does_hang(&entity, &finding) {
            (finding.effect, finding.urgency) = (Some(Effect::Waiting), Some(Urgency::Now));
        }
        (entity, ProblemDetail::Health(finding))
    }

    /// Returns whether slow requests have waited so long that they stop their clients.
    fn does_hang(&self, entity: &Entity, finding: &Finding) -> bool {
        let Some(limit) = finding.row(entity).and_then(|row| row.hangs_after) else {
            return false;
        };
        let known = self.cluster.problem(entity).filter(|it| !it.is_resolved());
        finding.details.iter().any(|line| codes::is_blocked(line))
            || known.is_some_and(|it| {
                it.detail.effect() == Some(Effect::Waiting)
                    || (it.is_active() && age(it.last_onset(), self.now) >= limit)
            })
    }

    /// Lets one more mail say that data which was out of reach has no usable copy at all.
    fn report_stranded_data(&mut self) {
        let cluster = &mut *self.cluster;
        let topic_state = cluster.topics.get_mut(&Category::Health.topic());
        let entity = Entity::Health("PG_AVAILABILITY".into());
        if let Some(problem) = topic_state.and_then(|it| it.problems.get_mut(&entity))
            && cluster.consequences.stranded_groups > 0
            && !self.had_stranded_data
            && problem.renewed == 0
        {
            problem.renew(cluster.revision);
        }
    }

    /// Returns the replication jobs that have failed since the previous run.
    fn newly_failed_jobs(
        &mut self,
        jobs: BTreeMap<String, FailedReplication>,
    ) -> BTreeMap<Entity, ProblemDetail> {
        let mut failed = BTreeMap::new();
        let before = std::mem::take(&mut self.cluster.failed_jobs);
        for (id, job) in jobs {
            if before.get(&id) != Some(&job.modify_index) {
                let summary = format!("{}, {}", job.name, job.source_and_target);
                let detail = ProblemDetail::Health(Finding::error(summary, Effect::Replication));
                failed.insert(Entity::Job(job.name.into()), detail);
            }
            self.cluster.failed_jobs.insert(id, job.modify_index);
        }
        failed
    }

    pub(super) fn evaluate_health(
        &mut self,
        health: Health,
        evidence: &Evidence,
        disks: Option<Disks>,
        jobs: Option<BTreeMap<String, FailedReplication>>,
    ) -> Result<CheckResult, CheckError> {
        let Some(rules) = &self.rules.checks.health else {
            return Ok(CheckResult::default());
        };
        let ignore = &rules.scope.ignore;
        self.report_stranded_data();
        let retired = self.update_gateways(&health);
        let others = self.other_checks(&health);
        let (findings, left_out) = health::select_findings(&health, &rules.scope, &others);
        let crashes = self.new_crashes(&health, evidence, left_out.contains(RECENT_CRASH));
        let gateways = self.cluster.gateways.iter();
        let mut wrong: BTreeMap<Entity, ProblemDetail> = findings
            .into_iter()
            .map(|(code, it)| (Entity::Health(Name(code)), it))
            .chain(crashes.map(|it| (Entity::Crashes, it)))
            .chain(
                gateways
                    .filter_map(|(kind, it)| Some((Entity::Gateways(*kind), it.finding(*kind)?))),
            )
            .map(|(entity, finding)| self.with_details(entity, finding))
            .collect();
        let hidden: BTreeSet<Entity> = self
            .cluster
            .topic(Category::Health.topic())
            .into_iter()
            .flat_map(|it| &it.problems)
            .filter(|(entity, problem)| match entity {
                // Gateways that are no longer expected must not count as being back.
                Entity::Gateways(_) => problem.is_removed(),
                _ => {
                    problem.is_active()
                        && is_hidden((entity, problem), self.cluster, &health, &left_out)
                }
            })
            .map(|(entity, _)| entity.clone())
            .collect();
        wrong.extend(
            jobs.map(|jobs| self.newly_failed_jobs(jobs))
                .unwrap_or_default(),
        );
        wrong.extend(disks.iter().flat_map(failing_disks));
        let seen = CategoryObservation {
            problems: wrong,
            is_unobserved: &|entity| match entity {
                Entity::Job(_) | Entity::Crashes => true,
                Entity::Disk(disk) => {
                    !ignore.contains(SMART) && has_no_smart_answer(disks.as_ref(), disk)
                }
                entity => hidden.contains(entity),
            },
            // Ceph still reports the health checks in `left_out`, but petanotify does not. They
            // count as removed, so that no mail calls them solved. There is one exception: a check
            // that mails reported, and that nobody muted or ignores. Ceph now rates it as less
            // severe, so it counts as solved.
            is_removed: &|entity| {
                let code = &entity.key().0;
                let is_unwanted = health.muted.contains(code) || ignore.contains(code);
                let is_left_out = left_out.contains(code);
                // An earlier release may have reported it.
                let is_only_quoted = codes::is_only_quoted(code);
                retired.contains(entity)
                    || (is_left_out
                        && (is_unwanted || is_only_quoted || !others.announced.contains(code)))
            },
        };
        self.update_problems(Category::Health, seen);
        let is_down = self.cluster.concerns().contains(&Concern::Osds);
        let is_covered = |code: &str| {
            let row = health.checks.get(code).and_then(|it| codes::find(code, it));
            row.is_some_and(|it| match it.covered_by {
                Some(Coverage::CapacityCheck) => others.capacity,
                Some(_) => is_down,
                None => false,
            })
        };
        let unmailed = left_out.iter().filter(|code| !is_covered(code));
        self.cluster.unmailed_warnings = unmailed
            .filter_map(|code| Some((code.clone(), health.checks.get(code)?.summary.clone())))
            .take(MAX_UNMAILED)
            .collect();
        Ok(CheckResult {
            left_out: left_out.into_iter().collect(),
            ..CheckResult::default()
        })
    }
}
