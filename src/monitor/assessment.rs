//! Rates how bad it is: the harm to clients and data, and how urgent that is. Every function that
//! rates the whole cluster is in this module. Single problems are rated by their own types.

pub(crate) mod clients;
pub(crate) mod consequences;
pub(crate) mod impact;
pub(crate) mod urgency;

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::Timestamp;

use self::clients::IscsiAccess;
use super::cluster::Cluster;
use super::codes::{self, Concern};
use super::diagnosis::repair::RepairProgress;
use super::effect::{Restriction, spare_monitors};
use super::harm::{Harm, Urgency};
use super::memory::consequences::Consequences;
use super::memory::impact::{ClientAccess, DataRedundancy, Impact};
use super::problems::entity::Entity;
use super::problems::problem::{Problem, ProblemDetail};
use super::{Category, age};
use crate::config::Severity;
use crate::facts::{CheckError, Health};

/// How long to wait for Ceph to restore missing copies. Ceph normally begins after 10 minutes. If
/// it has not begun after this time, something prevents it.
const RECOVERY_GRACE: Duration = Duration::from_secs(3600);

impl Cluster {
    pub(super) fn update_impact(
        &mut self,
        health: Option<&Result<Health, CheckError>>,
        ignores: impl Fn(&str) -> bool + Copy,
        now: Timestamp,
    ) {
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
                .filter(|(code, _)| health.is_wanted(code, ignores))
                .filter(|(code, check)| {
                    codes::find(code, check).is_some_and(|row| !row.explains.is_empty())
                })
                .map(|(code, check)| (code.clone(), check.summary.clone()));
            self.explanatory_checks = explaining.collect();
        }
    }

    /// Returns whether copies have been missing for less than an hour, and Ceph does not restore
    /// them. Mails do not report this yet.
    pub(crate) fn lacks_copies_within_grace(&self, now: Timestamp) -> bool {
        self.lacks_copies_since.is_some() && !self.is_recovery_overdue(now)
    }

    pub(super) fn is_recovery_overdue(&self, now: Timestamp) -> bool {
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
    pub(super) fn assess_problems(&mut self, now: Timestamp) {
        let harm = self.assess_harm(now);
        self.recent_harm.update(harm, now);
        let urgency = self.recent_harm.harm.urgency();
        let is_felt = urgency.max(self.consequences.urgency()) == Urgency::Now;
        let mut is_any_down = false;
        let topic_states = self.topics.values_mut();
        for (entity, problem) in topic_states.flat_map(|topic_state| &mut topic_state.problems) {
            let is_down = entity.is_node_or_osd();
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

impl Cluster {
    /// Returns the worst harm to clients and data that a mail would mention now.
    pub(crate) fn reported_harm(&self) -> Harm {
        let impact = self.impact.map_or(Harm::None, Impact::harm);
        let copies = match self.impact.map(|seen| seen.data) {
            Some(DataRedundancy::Missing | DataRedundancy::NoRoom) => Harm::Copies,
            _ => Harm::None,
        };
        self.recent_harm.harm.max(impact).max(copies)
    }

    /// Returns the kinds of problems that exist now.
    pub(crate) fn concerns(&self) -> BTreeSet<Concern> {
        let is_any = |category| self.active(category).next().is_some();
        let impact = self.impact.unwrap_or(Impact::UNKNOWN);
        let is_of_monitors = |(_, problem): (&Entity, &Problem)| {
            problem
                .detail
                .effect()
                .is_some_and(|it| it.traits().is_of_monitors)
        };
        let concerns = [
            (
                Concern::Osds,
                is_any(Category::Osds) || is_any(Category::Nodes),
            ),
            (
                Concern::Monitors,
                !self.topology.monitors_down.is_empty()
                    || impact.clients == ClientAccess::NoMonitor
                    || self.active(Category::Health).any(is_of_monitors),
            ),
            (
                Concern::Clients,
                impact.harm().max(self.recent_harm.harm) >= Harm::Waiting
                    || self.consequences.has(Restriction::SlowRequests),
            ),
            (
                Concern::FileSystem,
                self.consequences.file_system().is_some(),
            ),
            (
                Concern::Copies,
                impact.lacks_copies() || impact.data == DataRedundancy::Restoring,
            ),
            (Concern::Space, is_any(Category::Capacity)),
        ];
        let existing = concerns.into_iter().filter(|(_, exists)| *exists);
        existing.map(|(concern, _)| concern).collect()
    }
}
