//! Writes the section "First" of a mail: a step for everything that is broken, beginning with the
//! one that brings clients back.

mod findings;
mod osds;
mod repair;
mod shell;
mod space;
mod suspects;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::ContentBuilder;
use super::suspects::{Suspect, of_silent_monitors, of_stranded_data};
use crate::config::CheckName;
use crate::facts::{CheckError, CheckErrorKind, Deployment, Stop};
use crate::mail::render::blocks::Step;
use crate::mail::wording::causes::{CauseGroup, partition_active};
use crate::mail::wording::phrases::{self, quote_word};
use crate::mail::wording::selector::Selector as _;
use crate::mail::wording::titles::may_have_lost_network;
use crate::monitor::cluster::Cluster;
use crate::monitor::codes::RECENT_CRASH;
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::harm::{HarmKind, Urgency};
use crate::monitor::memory::impact::ClientAccess;
use crate::monitor::problems::entity::{Entity, Name};
use crate::monitor::problems::incident::TopicState;
use crate::monitor::problems::iscsi_fault::IscsiFault;
use crate::monitor::problems::osd_cause::Reason;
use crate::monitor::problems::problem::{ProblemDetail, Suppression};
use crate::monitor::{Category, Topic};
use crate::notify::diff::ProblemRef;
use crate::text::{is_same_machine, sanitize_name};
use crate::tr;

/// A mail names at most this many nodes, OSDs or disks in one step.
const MAX_NAMES: usize = 10;

/// PetaSAN starts Consul by a script, which sends its log to syslog.
const CONSUL_LOG: &str = "journalctl -n 50 -t consul";

/// What the steps against a cause achieve, in the order in which a mail lists them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Purpose {
    /// A flag or a limit blocks clients, so nothing else helps before it is changed.
    Unblock,
    Restore,
    Repair,
    CanWait,
}

#[derive(Default)]
struct Steps {
    listed: Vec<Step>,
    /// These can take days, or are safe only later, so they follow the steps for all that is broken.
    deferred: Vec<Step>,
}

impl Steps {
    fn push(&mut self, step: impl Into<Step>) {
        self.listed.push(step.into());
    }

    fn extend(&mut self, steps: impl IntoIterator<Item: Into<Step>>) {
        self.listed.extend(steps.into_iter().map(Into::into));
    }
}

/// Returns whether the daemons have the units of Ceph's packages. Rook gives its monitors
/// letters as names, and all other tools name them after their machines.
fn has_systemd_units(cluster: &Cluster) -> bool {
    let monitors = &cluster.topology.monitors;
    cluster.diagnosis.deployment != Some(Deployment::Cephadm)
        && !monitors.is_empty()
        && monitors.iter().all(|name| name.0.len() > 2)
}

impl<'a> ContentBuilder<'a> {
    pub(super) fn steps(&self) -> Vec<Step> {
        let catalog = &self.sender.catalog;
        let notification = self.notification;
        let cluster = notification.cluster;
        let is_cut_off = may_have_lost_network(cluster);
        let is_silent = cluster.assessment().pool_access() == ClientAccess::NoMonitor;
        let mut steps = Steps::default();
        let mut suspects = of_silent_monitors(cluster);
        suspects.retain(|_| !self.is_all_clear());
        // Suspects before `AnyMonitor` come first. The others follow the steps for the causes.
        let mut likely_and_not = suspects.split(|it| *it == Suspect::AnyMonitor);
        steps.extend(
            likely_and_not
                .next()
                .into_iter()
                .flatten()
                .map(|it| self.step_against(it)),
        );
        if !self.is_all_clear() && cluster.is_active(&Entity::Check(CheckName::Health)) {
            steps.push(tr!(catalog, "step-ask-ceph"));
        }
        let (later, first): (Vec<_>, Vec<_>) = self
            .causes_to_mend()
            .into_iter()
            .partition(|it| self.purpose(it) == Purpose::CanWait);
        for cause in &first {
            self.add_steps(cause, &mut steps);
        }
        steps.extend(likely_and_not.flatten().map(|it| self.step_against(it)));
        steps.extend(of_stranded_data(cluster).map(|it| self.step_against(&it)));
        if !self.is_all_clear() && cluster.has_no_manager() {
            steps.push(self.step_to_start_manager());
        }
        // Without the monitors, OSDs have no step of their own. Their disks still need one.
        if is_silent
            && !first
                .iter()
                .chain(&later)
                .any(|it| it.entity.osd().is_some())
        {
            let mut osds = [&self.new[..], &self.still].concat();
            let has_step = |osd| {
                first
                    .iter()
                    .any(|it| it.osds.iter().any(|(it, _)| *it == osd))
            };
            osds.retain(|(it, problem)| {
                problem.cause.blames_disk() && !problem.is_acknowledged() && !has_step(*it)
            });
            steps.extend(self.step_for_disks(&mut osds));
        }
        steps.extend(self.step_for_disks(&mut self.osds_back_after_disk_errors()));
        self.add_steps_to_restore_copies(&mut steps);
        steps.listed.append(&mut steps.deferred);
        steps.extend(self.step_for_crash_reports());
        for cause in &later {
            self.add_steps(cause, &mut steps);
        }
        steps.listed.append(&mut steps.deferred);
        let is_pressing = notification.urgency() == Urgency::Now
            || cluster
                .assessment()
                .urgency_from(notification.queued.topic())
                > Urgency::No;
        if steps.listed.is_empty() && is_pressing {
            steps.push(tr!(catalog, "step-health-detail"));
        }
        if cluster.assessment().has_harm(HarmKind::LastMonitor)
            && !self.is_all_clear()
            && !is_cut_off
            && !is_silent
        {
            let missing = cluster.missing_monitors();
            let (number, names) =
                self.count_and_list(cluster.topology.monitors.difference(&missing));
            steps.push(match self.count_and_list(&missing) {
                (gone @ 1.., monitors) if number > 0 => {
                    let down = tr!(catalog, "named-monitors", number = gone, names = monitors);
                    tr!(catalog, "step-restart-no-other", number, names, gone, down)
                }
                _ => tr!(catalog, "step-restart-none", number, names),
            });
        }
        let mut seen = BTreeSet::new();
        steps.listed.retain(|step| {
            // If this node has lost its connection to Ceph, `ceph` commands would hang.
            let mut texts = step.commands.iter().chain([&step.text]);
            let can_run = !is_cut_off || !texts.any(|it| it.contains("ceph "));
            can_run && seen.insert(step.clone())
        });
        steps.listed
    }

    /// Returns the problem besides `main` that makes the mail urgent, that leaves its answers
    /// unknown, or that has the first step.
    pub(super) fn weightier_cause(&self, main: Option<&CauseGroup<'_>>) -> Option<CauseGroup<'a>> {
        let cluster = self.notification.cluster;
        let is_main = |it: &CauseGroup<'_>| {
            main.is_some_and(|main| it.entities.iter().any(|(entity, _)| *entity == main.entity))
        };
        let is_slow_osd = |it: &CauseGroup<'_>| {
            it.row().is_some_and(|row| row.is_of_slow_osds) && cluster.diagnosis.has_slow_osds()
        };
        let is_unexplained = |harm: &CauseGroup<'_>| {
            main.is_some_and(|first| match &first.problem.detail {
                // Consul and gateways stop their own clients, and nothing in Ceph.
                ProblemDetail::Iscsi(IscsiFault::Leaderless) => harm.blocks_clients(),
                _ if matches!(first.entity, Entity::ConsulLeader | Entity::Gateways(_)) => {
                    harm.blocks_clients()
                }
                _ if first.is_beside_the_harm(cluster) => true,
                // It may explain another harm, or a part of this one.
                ProblemDetail::Osd(_) => harm.is_quoted() && !self.are_pools_blocked(),
                ProblemDetail::Node(_) => harm.row().is_some_and(|it| it.is_of_slow_osds),
                ProblemDetail::Full(_) | ProblemDetail::Storage(_) => is_slow_osd(harm),
                _ => false,
            })
        };
        let is_weighty = |it: &CauseGroup<'_>| {
            let harms = self.purpose(it) == Purpose::Restore && is_unexplained(it);
            let is_of_monitors = it.entity.is_check()
                && it.is_symptom()
                && main.is_some_and(|first| first.entity.osd().is_some());
            self.purpose(it) == Purpose::Unblock
                || it.gives_the_urgency(cluster)
                || (it.is_of_damage() && main.is_some_and(|first| first.entity.is_node_or_osd()))
                || harms
                || is_of_monitors
        };
        let failed_checks = CauseGroup::group(&cluster.active(Category::Other).collect::<Vec<_>>());
        let no_manager = failed_checks.into_iter().filter(|it| {
            let detail = &it.problem.detail;
            main.is_some() && matches!(detail, ProblemDetail::CheckFailed(why) if why.kind() == CheckErrorKind::NoManager)
        });
        let weighty = self.causes_to_mend().into_iter().filter(is_weighty);
        // A symptom is no second problem, and an iSCSI disk fails because of something else.
        let stands_alone = |it: &CauseGroup<'_>| {
            let is_of_iscsi = matches!(it.problem.detail, ProblemDetail::Iscsi(_));
            (it.is_failure() && !is_of_iscsi) || is_slow_osd(it)
        };
        let first = self.causes_to_mend().into_iter().next();
        // Nodes and OSDs are one outage, which "Cause" describes as a whole.
        let is_same_outage = |it: &CauseGroup<'_>| {
            it.entity.is_node_or_osd() && main.is_some_and(|own| own.entity.is_node_or_osd())
        };
        let first = first
            .filter(|it| stands_alone(it) && main.is_some_and(stands_alone) && !is_same_outage(it));
        weighty
            .chain(no_manager)
            .chain(first)
            .find(|it| !is_main(it))
    }

    /// Returns whether both have steps, and those for `one` come first.
    pub(super) fn is_mended_before(&self, one: &CauseGroup<'_>, other: &CauseGroup<'_>) -> bool {
        let causes = self.causes_to_mend();
        let place = |cause: &CauseGroup<'_>| {
            causes.iter().position(|it| {
                it.entities
                    .iter()
                    .any(|(entity, _)| *entity == cause.entity)
            })
        };
        place(one)
            .zip(place(other))
            .is_some_and(|(first, then)| first < then)
    }

    /// Returns the causes in the order of their steps. Besides those of this mail, it has whatever
    /// keeps clients from working, even if that is silenced or has another thread.
    fn causes_to_mend(&self) -> Vec<CauseGroup<'a>> {
        let notification = self.notification;
        let (mut own, _) = partition_active(&notification.lasting_problems());
        own.retain(|(_, problem)| !problem.is_acknowledged() && !self.is_all_clear());
        let is_own: BTreeSet<&Entity> = own.iter().map(|(it, _)| *it).collect();
        let are_pools_blocked = self.are_pools_blocked();
        let is_urgent = notification.urgency() == Urgency::Now;
        let urgent_problem = notification.cluster.assessment().urgent_problem();
        let mut others: Vec<ProblemRef<'a>> = (notification.cluster.topics.values())
            .flat_map(TopicState::active)
            .filter(|(entity, _)| !is_own.contains(entity))
            .collect();
        others.retain(|(entity, problem)| {
            if entity.is_node_or_osd() {
                return are_pools_blocked;
            }
            if entity.is_check() && problem.detail.is_symptom() {
                return is_urgent && !self.is_all_clear();
            }
            // The problem that makes the mail urgent needs a step, even if it has another thread or none.
            let is_taken_care_of = problem.is_acknowledged() || problem.suppressed == Some(Suppression::Silenced);
            let is_reason = Some(*entity) == urgent_problem || self.ends_iscsi(entity);
            if is_reason && !is_taken_care_of && !self.is_all_clear() {
                return true;
            }
            let is_elsewhere = entity.topic() != notification.queued.topic();
            let mut alone = CauseGroup::group(&[(entity, problem)]).into_iter();
            // Only this problem knows which pool has reached its quota.
            let is_at_quota = matches!(&problem.detail, ProblemDetail::Full(it) if it.quota.is_some_and(|quota| quota.percent() >= 100.0));
            is_urgent
                && is_elsewhere
                && (is_at_quota || (problem.is_announced() && alone.any(|it| self.purpose(&it) <= Purpose::Restore)))
        });
        let mut wrong = [own, others].concat();
        // These monitors are among the suspects.
        let is_silent = notification.cluster.assessment().pool_access() == ClientAccess::NoMonitor;
        wrong.retain(|(_, it)| !(is_silent && it.detail.is_of_missing_monitors()));
        wrong.sort_by_key(|(entity, _)| *entity);
        let mut causes = CauseGroup::group(&wrong);
        // A failure stands for its symptoms, unless these have a better step.
        let is_any_down = causes.iter().any(|it| it.entity.is_node_or_osd());
        let has_slow_osds = notification.cluster.diagnosis.has_slow_osds();
        wrong.retain(|(_, it)| it.detail.is_symptom());
        let mut symptoms = CauseGroup::group(&wrong);
        let are_groups_blocked = symptoms.iter().any(CauseGroup::is_of_pools);
        symptoms.retain(|it| {
            !is_any_down
                || it.entity.is_check()
                || it.row().is_some_and(|row| {
                    (it.is_of_pools() && !row.is_transient)
                        || (row.is_of_slow_osds && has_slow_osds)
                })
        });
        causes.extend(symptoms);
        // Requests wait for such groups, however fast the OSDs are.
        causes.retain(|it| {
            !are_groups_blocked
                || has_slow_osds
                || it.problem.detail.effect() != Some(Effect::Waiting)
        });
        // No OSD can start without the monitors.
        if causes
            .iter()
            .any(|it| it.entity.is_check() && it.is_symptom() && it.problem.has_lasted())
        {
            causes.retain(|it| it.entity.osd().is_none());
        }
        // What failed last has the newest copies.
        let last_failure = |cause: &CauseGroup<'_>| {
            let is_waited_for =
                cause.entity.is_node_or_osd() && self.purpose(cause) == Purpose::Restore;
            let startable = cause
                .entities
                .iter()
                .filter(|(_, it)| !it.cause.blames_disk());
            startable
                .map(|(_, it)| it.last_onset())
                .max()
                .filter(|_| is_waited_for)
        };
        causes.sort_by_key(|it| {
            (
                self.purpose(it),
                Reverse(last_failure(it)),
                // Making room takes longer than starting what is down, and a repair needs the copies.
                (!is_urgent && it.entity.topic() == Topic::Capacity)
                    || (is_any_down && it.is_of_damage()),
                !it.gives_the_urgency(notification.cluster),
            )
        });
        causes
    }

    /// Returns whether PetaSAN is about to stop its disks because of this problem.
    fn ends_iscsi(&self, entity: &Entity) -> bool {
        *entity == Entity::ConsulLeader
            && self
                .notification
                .cluster
                .assessment()
                .has_harm(HarmKind::IscsiEnding)
    }

    fn purpose(&self, cause: &CauseGroup<'_>) -> Purpose {
        let is_any =
            |is: fn(&ProblemDetail) -> bool| cause.entities.iter().any(|(_, it)| is(&it.detail));
        let is_setting = matches!(
            cause.restriction(),
            Some(Restriction::Paused | Restriction::WritesPaused | Restriction::Full)
        );
        let is_full = is_any(|it| matches!(it, ProblemDetail::Full(full) if full.is_read_only));
        // Data that nobody can read comes before data that nobody can write.
        if is_setting || (is_full && !self.are_pools_blocked()) {
            return Purpose::Unblock;
        }
        let restores = match &cause.problem.detail {
            ProblemDetail::Node(_) => {
                let cluster = self.notification.cluster;
                self.notification.urgency() == Urgency::Now
                    && cluster.assessment().are_clients_served() != Some(true)
                    && !cause.is_beside_the_harm(cluster)
            }
            ProblemDetail::Osd(_) => self.are_pools_blocked(),
            ProblemDetail::Health(finding) => finding.blocks_clients(),
            ProblemDetail::Iscsi(fault) => fault.is_outage(),
            ProblemDetail::CheckFailed(_) => cause.is_symptom() || self.ends_iscsi(cause.entity),
            ProblemDetail::Storage(_) | ProblemDetail::Full(_) => is_full,
            ProblemDetail::Filling(filling) => filling.urgency == Urgency::Now,
            ProblemDetail::Lost(_) => false,
        };
        if restores {
            Purpose::Restore
        } else if cause.problem.detail.is_side_issue() {
            Purpose::CanWait
        } else {
            Purpose::Repair
        }
    }

    fn step_for_crash_reports(&self) -> Option<String> {
        // Ceph keeps reports for two weeks, so they may be of other failures.
        let is_explained = |(_, osd): ProblemRef<'_>| {
            osd.cause.crash_error.is_some()
                || matches!(
                    osd.cause.reason(),
                    Reason::DiskError(_) | Reason::Stopped(Stop::Orderly)
                )
        };
        let mut osds = self.notification.cluster.active(Category::Osds).peekable();
        let needs_no_report = (osds.peek().is_some() && osds.all(is_explained))
            || !self.osds_back_after_disk_errors().is_empty();
        let is_wanted =
            !needs_no_report && self.explanations().any(|(code, _)| code == RECENT_CRASH);
        is_wanted.then(|| tr!(self.sender.catalog, "step-crashes"))
    }

    fn step_to_start_manager(&self) -> Step {
        let cluster = self.notification.cluster;
        let catalog = &self.sender.catalog;
        let hosts: BTreeSet<_> = cluster
            .topology
            .daemons_of("mgr")
            .map(|(_, it)| &it.host)
            .collect();
        let text = if hosts.is_empty() {
            let (number, names) = self.count_and_list(&cluster.topology.monitors);
            tr!(catalog, "step-manager", number, names)
        } else {
            let (number, names) = self.count_and_list(hosts);
            tr!(catalog, "step-known-manager", number, names)
        };
        let commands = has_systemd_units(cluster).then(|| shell::start_all("ceph-mgr"));
        Step {
            text,
            commands: commands.unwrap_or_default(),
        }
    }

    fn step_to_check_config(&self) -> String {
        tr!(
            self.sender.catalog,
            "step-config-check",
            node = sanitize_name(&self.sender.node)
        )
    }

    fn step_to_start_consul(&self, first: String) -> Step {
        if !self.sender.is_on_petasan {
            return Step::with_command(first, "systemctl restart consul");
        }
        let text = tr!(self.sender.catalog, "step-consul-on-petasan", first);
        Step::with_command(text, CONSUL_LOG)
    }

    /// The servers on machines that run come first, because they are back sooner.
    fn add_steps_for_consul_servers(&self, steps: &mut Steps) {
        let (catalog, cluster) = (&self.sender.catalog, self.notification.cluster);
        let servers = phrases::consul_servers_down(cluster);
        if servers.is_empty() {
            return steps.push(tr!(catalog, "step-consul-peers"));
        }
        let (off, running): (Vec<_>, Vec<_>) = servers
            .into_iter()
            .partition(|it| self.seems_switched_off(it));
        if let (1.., nodes) = self.count_and_list(running) {
            let iscsi = (!cluster.iscsi.running.is_empty()).selector();
            steps.push(self.step_to_start_consul(tr!(
                catalog,
                "step-consul-servers",
                nodes,
                iscsi
            )));
        }
        if let (number @ 1.., nodes) = self.count_and_list(off) {
            steps.push(self.step_to_start_consul(tr!(
                catalog,
                "step-consul-machines",
                silenced = self.silence_of_failure().is_some().selector(),
                number,
                nodes
            )));
        }
    }

    /// Returns whether the node or OSDs on a machine are down, and nothing there answers.
    fn seems_switched_off(&self, machine: &Name) -> bool {
        let cluster = self.notification.cluster;
        let down = cluster
            .active(Category::Nodes)
            .chain(cluster.active(Category::Osds));
        down.filter_map(|(_, it)| it.machine.as_ref())
            .find(|it| is_same_machine(&it.0, &machine.0))
            .is_some_and(|it| !cluster.does_machine_answer(it))
    }

    fn add_steps(&self, cause: &CauseGroup<'_>, steps: &mut Steps) {
        let catalog = &self.sender.catalog;
        match &cause.problem.detail {
            ProblemDetail::Node(_) => self.add_steps_for_nodes(cause, steps),
            ProblemDetail::Osd(_) => self.add_steps_for_osds(cause, steps),
            ProblemDetail::Storage(_) | ProblemDetail::Full(_) => {
                self.add_steps_for_space(cause, steps)
            }
            ProblemDetail::Filling(_) => steps.extend(self.step_to_stop_writer(cause.entity)),
            ProblemDetail::Health(finding) => self.add_steps_for_finding(cause, finding, steps),
            ProblemDetail::CheckFailed(_) if *cause.entity == Entity::ConsulWrites => {
                steps.push(tr!(catalog, "step-consul-leader"));
            }
            ProblemDetail::CheckFailed(why) if *cause.entity != Entity::ConsulLeader => {
                steps.extend(self.step_for_failed_check(why));
            }
            ProblemDetail::CheckFailed(_) | ProblemDetail::Iscsi(IscsiFault::Leaderless) => {
                self.add_steps_for_consul_servers(steps);
            }
            ProblemDetail::Lost(_) => {
                let (_, nodes) = self.count_and_list(cause.names());
                steps.push(self.step_to_start_consul(tr!(catalog, "step-agent", nodes)));
            }
            ProblemDetail::Iscsi(IscsiFault::Forgotten) => {
                let (_, disks) = self.count_and_list(cause.names());
                steps.push(tr!(catalog, "step-start-disks", disks));
            }
            ProblemDetail::Iscsi(IscsiFault::FencingOff) => {
                steps.push(tr!(catalog, "step-fencing"))
            }
            ProblemDetail::Iscsi(_) => {
                let served_last: BTreeSet<_> = cause
                    .entities
                    .iter()
                    .filter_map(|(_, disk)| match &disk.detail {
                        ProblemDetail::Iscsi(IscsiFault::Unserved(nodes)) => Some(nodes),
                        _ => None,
                    })
                    .flatten()
                    .collect();
                let (number, nodes) = self.count_and_list(served_last);
                let text = tr!(catalog, "step-iscsi-nodes", number, nodes);
                steps.push(Step::with_command(text, "systemctl start petasan-iscsi"));
            }
        }
    }

    /// Returns the step against the fault of the cluster that keeps a check from running, or else
    /// the one that finds petanotify's own.
    fn step_for_failed_check(&self, why: &CheckError) -> Option<Step> {
        let (catalog, cluster) = (&self.sender.catalog, self.notification.cluster);
        let (text, commands) = match why.kind() {
            CheckErrorKind::NoMonitor => {
                let suspects = of_silent_monitors(cluster);
                let is_open = suspects.is_empty() || suspects.contains(&Suspect::AnyMonitor);
                return is_open.then(|| self.step_against(&Suspect::AnyMonitor));
            }
            CheckErrorKind::NoManager => return Some(self.step_to_start_manager()),
            CheckErrorKind::DeafManager => (
                tr!(catalog, "step-deaf-manager"),
                self.command_to_restart_manager().map(|it| vec![it]),
            ),
            // The check of the OSDs has the steps, unless it is off.
            CheckErrorKind::NoOsdUp => {
                let is_reported = cluster.active(Category::Osds).next().is_some();
                return (!is_reported).then(|| tr!(catalog, "step-start-osds").into());
            }
            CheckErrorKind::LostKeys => (
                tr!(catalog, "step-lost-keys"),
                why.command().map(|it| vec![sanitize_name(it)]),
            ),
            CheckErrorKind::Other => return Some(self.step_to_check_config().into()),
        };
        let mut commands = commands.unwrap_or_default();
        commands.retain(|it| shell::fits(it));
        Some(Step { text, commands })
    }

    fn command_to_restart_manager(&self) -> Option<String> {
        // On Ceph 14, the command needs the name of the manager.
        let is_nautilus = self.notification.cluster.diagnosis.is_nautilus;
        (!is_nautilus).then(|| "ceph mgr fail".to_owned())
    }

    fn count_and_list(&self, names: impl IntoIterator<Item: ToString>) -> (usize, String) {
        let catalog = &self.sender.catalog;
        let names: Vec<String> = names
            .into_iter()
            .map(|it| quote_word(catalog, it))
            .collect();
        (names.len(), phrases::list_first(catalog, &names, MAX_NAMES))
    }
}
