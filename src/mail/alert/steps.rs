//! Writes the section "First" of a mail: a step for everything that is broken, beginning with the
//! one that brings clients back.

mod findings;
mod osds;
mod repair;
mod shell;
mod space;
mod suspects;

use std::collections::BTreeSet;

use super::ContentBuilder;
use super::suspects::{Suspect, of_silent_monitors, of_stranded_data};
use crate::config::CheckName;
use crate::facts::{CheckError, CheckErrorKind, Deployment, Stop};
use crate::mail::render::blocks::Step;
use crate::mail::wording::agenda::{Item, Purpose};
use crate::mail::wording::phrases::{self, quote_word};
use crate::mail::wording::selector::Selector as _;
use crate::mail::wording::titles::may_have_lost_network;
use crate::monitor::Category;
use crate::monitor::cluster::Cluster;
use crate::monitor::codes::RECENT_CRASH;
use crate::monitor::harm::{HarmKind, Urgency};
use crate::monitor::memory::impact::ClientAccess;
use crate::monitor::problems::entity::{Entity, Name};
use crate::monitor::problems::iscsi_fault::IscsiFault;
use crate::monitor::problems::osd_cause::Reason;
use crate::monitor::problems::problem::ProblemDetail;
use crate::notify::diff::ProblemRef;
use crate::text::{is_same_machine, sanitize_name};
use crate::tr;

/// A mail names at most this many nodes, OSDs or disks in one step.
const MAX_NAMES: usize = 10;

/// PetaSAN starts Consul by a script, which sends its log to syslog.
const CONSUL_LOG: &str = "journalctl -n 50 -t consul";

/// The manager runs these commands. They hang while there is none.
const MANAGER_COMMANDS: [&str; 9] = [
    "ceph balancer",
    "ceph crash",
    "ceph device",
    "ceph fs status",
    "ceph orch",
    "ceph osd df",
    "ceph osd perf",
    "ceph pg deep-scrub",
    "ceph pg repair",
];

#[derive(Default)]
struct Steps {
    listed: Vec<Step>,
    /// These look for a cause, so they follow all other steps of the same purpose.
    follow_ups: Vec<Step>,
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

impl ContentBuilder<'_> {
    pub(super) fn steps(&self) -> Vec<Step> {
        let catalog = &self.sender.catalog;
        let notification = self.notification;
        let cluster = notification.cluster;
        let is_cut_off = may_have_lost_network(cluster);
        let is_silent = cluster.assessment().pool_access() == ClientAccess::NoMonitor;
        let mut steps = Steps::default();
        let mut suspects = of_silent_monitors(cluster);
        suspects.retain(|_| !self.is_all_clear());
        // Suspects before `AnyMonitor` come first. The others follow the steps for the monitors.
        let mut likely_and_not = suspects.split(|it| *it == Suspect::AnyMonitor);
        steps.extend(
            likely_and_not
                .next()
                .into_iter()
                .flatten()
                .map(|it| self.step_against(it)),
        );
        let items = &self.agenda.items;
        if !self.is_all_clear() && cluster.is_active(&Entity::Check(CheckName::Health)) {
            steps.push(tr!(catalog, "step-ask-ceph"));
        }
        let (first, later) =
            items.split_at(items.partition_point(|it| it.purpose < Purpose::CanWait));
        for alike in first.chunk_by(|one, other| one.purpose == other.purpose) {
            alike.iter().for_each(|it| self.add_steps(it, &mut steps));
            steps.listed.append(&mut steps.follow_ups);
            if alike[0].purpose == Purpose::RegainQuorum {
                steps.extend(
                    likely_and_not
                        .by_ref()
                        .flatten()
                        .map(|it| self.step_against(it)),
                );
            }
        }
        steps.extend(likely_and_not.flatten().map(|it| self.step_against(it)));
        steps.extend(of_stranded_data(cluster).map(|it| self.step_against(&it)));
        if !self.is_all_clear() && cluster.has_no_manager() {
            let needs_manager = |step: &Step| MANAGER_COMMANDS.iter().any(|it| step.mentions(it));
            let place = steps
                .listed
                .iter()
                .position(needs_manager)
                .unwrap_or(steps.listed.len());
            steps.listed.insert(place, self.step_to_start_manager());
        }
        // Without the monitors, OSDs have no step of their own. Their disks still need one.
        if is_silent && !items.iter().any(|it| it.cause.entity.osd().is_some()) {
            let mut osds = [&self.new[..], &self.still].concat();
            let has_step = |osd| {
                first
                    .iter()
                    .any(|it| it.cause.osds.iter().any(|(it, _)| *it == osd))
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
        for item in later {
            self.add_steps(item, &mut steps);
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
            let can_run = !is_cut_off || !step.mentions("ceph ");
            can_run && seen.insert(step.clone())
        });
        steps.listed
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
        // Work on a machine need not be interrupted if the other servers are a majority.
        let may_suffice = !running.is_empty()
            && cluster
                .leaderless
                .as_ref()
                .is_some_and(|all| off.len() * 2 < all.len());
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
                spare = may_suffice.selector(),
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

    fn add_steps(&self, item: &Item<'_>, steps: &mut Steps) {
        let (catalog, cause) = (&self.sender.catalog, &item.cause);
        match &cause.problem.detail {
            ProblemDetail::Node(_) => self.add_steps_for_nodes(cause, item.purpose, steps),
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

    pub(super) fn count_and_list(
        &self,
        names: impl IntoIterator<Item: ToString>,
    ) -> (usize, String) {
        let catalog = &self.sender.catalog;
        let names: Vec<String> = names
            .into_iter()
            .map(|it| quote_word(catalog, it))
            .collect();
        (names.len(), phrases::list_first(catalog, &names, MAX_NAMES))
    }
}
