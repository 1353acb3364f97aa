//! Writes the section "First" of a mail: at most three steps that an administrator should take
//! first.

mod osds;
mod space;

use std::collections::BTreeSet;

use super::ContentBuilder;
use crate::config::CheckName;
use crate::facts::{CheckErrorKind, Deployment, GatewayKind, Stop};
use crate::mail::render::blocks::{Block, COMMAND_COLUMNS, Step};
use crate::mail::wording::causes::{CauseGroup, partition_active};
use crate::mail::wording::findings::{failed_daemons, fill_step, missing_gateways};
use crate::mail::wording::osd_causes::describe_role;
use crate::mail::wording::phrases;
use crate::mail::wording::titles::{domains_down_title, may_have_lost_network};
use crate::monitor::Category;
use crate::monitor::cluster::Cluster;
use crate::monitor::codes::RECENT_CRASH;
use crate::monitor::diagnosis::file_system_name;
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::harm::{Harm, Urgency};
use crate::monitor::memory::impact::DataRedundancy;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::finding::Finding;
use crate::monitor::problems::iscsi_fault::IscsiFault;
use crate::monitor::problems::osd_cause::Reason;
use crate::monitor::problems::problem::ProblemDetail;
use crate::notify::diff::ProblemRef;
use crate::notify::queue::MailKind;
use crate::text::{sanitize_name, shell_quote};
use crate::tr;

/// A mail names at most this many nodes, OSDs or disks in one step.
const MAX_STEPS: usize = 10;

/// Mails suggest this command if they know no better first step.
const HEALTH_DETAIL: &str = "ceph health detail";

/// Steps of the table of codes, each with the one that follows it.
const NEXT_STEPS: [(&str, &str); 1] = [("step-repair", "step-repair-copy")];

#[derive(Default)]
struct Steps(Vec<Step>);

impl Steps {
    fn push(&mut self, step: impl Into<Step>) {
        self.0.push(step.into());
    }

    fn extend(&mut self, steps: impl IntoIterator<Item: Into<Step>>) {
        self.0.extend(steps.into_iter().map(Into::into));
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
    pub(super) fn steps_block(&self) -> Block {
        let catalog = &self.sender.catalog;
        let notification = self.notification;
        let cluster = notification.cluster;
        let is_last_monitor = cluster.assessment().harm() == Harm::LastMonitor;
        // If this node has lost its connection to Ceph, `ceph` commands would hang, so suggest
        // none.
        let is_cut_off = may_have_lost_network(cluster);
        let mut steps = Steps::default();
        if notification.queued.kind != MailKind::Cleared {
            let node = sanitize_name(&self.sender.node);
            steps.extend(is_cut_off.then(|| tr!(catalog, "step-own-network", node)));
            if cluster.is_active(&Entity::Check(CheckName::Health)) {
                steps.push(tr!(catalog, "step-ask-ceph"));
            }
            steps.extend(self.step_to_keep_osds());
            let (mut wrong, _) = partition_active(&notification.lasting_problems());
            wrong.retain(|(_, problem)| !problem.is_acknowledged());
            let causes = CauseGroup::group(&wrong);
            // A warning that can wait must not take the place of a step against the failure.
            let has_more = causes.iter().any(|it| !it.problem.detail.is_side_issue());
            let is_new = |cause: &CauseGroup<'_>| {
                notification
                    .diff
                    .new
                    .iter()
                    .any(|(it, _)| *it == cause.entity)
            };
            for cause in &causes {
                if !has_more || !cause.problem.detail.is_side_issue() || is_new(cause) {
                    self.add_steps(cause, &mut steps);
                }
            }
            steps.extend(
                cluster
                    .has_no_manager()
                    .then(|| self.step_to_start_manager()),
            );
        }
        steps.extend(self.step_for_disks(&mut self.osds_back_after_disk_errors()));
        // Ceph keeps reports for two weeks, so they may be of other failures.
        let is_explained = |(_, osd): ProblemRef<'_>| {
            matches!(
                osd.cause.reason(),
                Reason::DiskError(_) | Reason::Stopped(Stop::Orderly)
            )
        };
        let mut osds = cluster.active(Category::Osds).peekable();
        let needs_no_report = (osds.peek().is_some() && osds.all(is_explained))
            || !self.osds_back_after_disk_errors().is_empty();
        if !needs_no_report && self.explanations().any(|(code, _)| code == RECENT_CRASH) {
            steps.push(tr!(catalog, "step-crashes"));
        }
        if cluster.assessment().impact.map(|impact| impact.data) == Some(DataRedundancy::Missing) {
            let flags = cluster.maintenance.flags_blocking_recovery();
            steps.extend(flags.map(|flag| tr!(catalog, "step-unset", flag = flag.as_str())));
            let placement = cluster.assessment().consequences.placement.iter();
            let flagged = placement.filter_map(|it| it.flagged.as_ref());
            let names = flagged.map(|name| shell_quote(&name.to_string()));
            steps.extend(names.map(|name| tr!(catalog, "step-unset-own-noout", name)));
        }
        let is_pressing = notification.urgency() == Urgency::Now
            || cluster
                .assessment()
                .urgency_from(notification.queued.topic())
                > Urgency::No;
        if steps.0.is_empty() && is_pressing {
            steps.push(HEALTH_DETAIL.to_owned());
        }
        let mut seen = BTreeSet::new();
        steps.0.retain(|step| {
            let mut texts = step.commands.iter().chain([&step.text]);
            let can_run = !is_cut_off || !texts.any(|it| it.contains("ceph "));
            can_run && seen.insert(step.clone())
        });
        steps.0.truncate(3 - usize::from(is_last_monitor));
        if is_last_monitor && notification.queued.kind != MailKind::Cleared {
            steps.push(tr!(catalog, "step-restart-none"));
        }
        Block::Steps(tr!(catalog, "heading-steps"), steps.0)
    }

    fn step_to_start_manager(&self) -> Step {
        let (number, names) = self.count_and_list(&self.notification.cluster.topology.monitors);
        let has_units = has_systemd_units(self.notification.cluster);
        Step {
            text: tr!(self.sender.catalog, "step-manager", number, names),
            commands: Vec::from_iter(
                has_units.then(|| "systemctl start ceph-mgr.target".to_owned()),
            ),
        }
    }

    /// Returns the OSDs that are down and can still be started.
    fn startable_osds(&self) -> Vec<ProblemRef<'_>> {
        let osds = self.notification.cluster.active(Category::Osds);
        osds.filter(|(_, it)| it.detail.osd().is_some_and(|osd| !osd.is_destroyed()))
            .collect()
    }

    /// Warns against the step that would turn an outage into a loss of data.
    fn step_to_keep_osds(&self) -> Option<String> {
        let catalog = &self.sender.catalog;
        let notification = self.notification;
        let is_outage = notification.queued.topic() == Category::Osds.topic();
        if !is_outage
            || !notification
                .cluster
                .assessment()
                .consequences
                .is_data_stranded()
        {
            return None;
        }
        let osds = self.startable_osds();
        let ids = phrases::format_osd_ranges(catalog, &osds);
        Some(tr!(catalog, "step-keep-osds", number = osds.len(), ids))
    }

    fn add_steps(&self, cause: &CauseGroup<'_>, steps: &mut Steps) {
        let catalog = &self.sender.catalog;
        let cluster = self.notification.cluster;
        match &cause.problem.detail {
            ProblemDetail::Node(_) | ProblemDetail::Osd(_) => self.add_steps_to_start(cause, steps),
            ProblemDetail::Storage(_) | ProblemDetail::Full(_) => {
                self.add_steps_for_space(cause, steps)
            }
            // The steps that lift the flags follow.
            ProblemDetail::Health(_)
                if cause.entity.health_code() == Some("PG_DEGRADED")
                    && cluster
                        .maintenance
                        .flags_blocking_recovery()
                        .next()
                        .is_some() => {}
            ProblemDetail::Health(finding) => {
                steps.push(self.step_for_finding(cause.entity, finding));
                let first = finding.row(cause.entity).and_then(|row| row.step);
                let next = NEXT_STEPS.iter().filter(|(step, _)| Some(*step) == first);
                steps.extend(next.map(|(_, step)| fill_step(catalog, step, &finding.details)));
                let may_be_retired = matches!(cause.entity, Entity::Gateways(_));
                steps.extend(may_be_retired.then(|| tr!(catalog, "step-retire-gateways")));
            }
            ProblemDetail::CheckFailed(_) if *cause.entity == Entity::ConsulWrites => {
                steps.push(tr!(catalog, "step-consul-leader"));
            }
            ProblemDetail::CheckFailed(why) if *cause.entity != Entity::ConsulLeader => {
                let (number, names) = self.count_and_list(&cluster.topology.monitors);
                steps.push(match why.kind() {
                    CheckErrorKind::NoMonitor => {
                        tr!(catalog, "step-monitors", number, names).into()
                    }
                    CheckErrorKind::NoManager => self.step_to_start_manager(),
                    _ => "petanotify config check".to_owned().into(),
                });
            }
            ProblemDetail::CheckFailed(_) | ProblemDetail::Iscsi(IscsiFault::Leaderless) => {
                let (gone, nodes) = self.count_and_list(phrases::consul_servers_down(cluster));
                steps.push(match gone {
                    0 => tr!(catalog, "step-consul-peers"),
                    _ => tr!(catalog, "step-consul-servers", nodes),
                });
            }
            ProblemDetail::Lost(_) => {
                let (_, nodes) = self.count_and_list(cause.names());
                steps.push(tr!(catalog, "step-agent", nodes));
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

    /// Adds the steps to start nodes or OSDs again. If many failed together, the first step is to
    /// check the power supply or switch that they share.
    fn add_steps_to_start(&self, cause: &CauseGroup<'_>, steps: &mut Steps) {
        let catalog = &self.sender.catalog;
        let hosts = match &cause.problem.detail {
            ProblemDetail::Osd(_) => phrases::hosts_of(catalog, &cause.entities).len(),
            _ => cause.entities.len(),
        };
        if let Some(place) = domains_down_title(catalog, self.notification.cluster, cause) {
            steps.push(tr!(catalog, "step-shared", place));
        } else if hosts > 3 {
            steps.push(tr!(catalog, "step-shared-by-all"));
        }
        if cause.entity.osd().is_some() {
            self.add_steps_for_osds(&cause.entities, steps);
        } else {
            let (number, names) = self.count_and_list(cause.names());
            steps.push(tr!(catalog, "step-start-node", number, names));
        }
    }

    fn step_for_finding(&self, entity: &Entity, finding: &Finding) -> Step {
        let mut step = Step::from(self.advice_for_finding(entity, finding));
        step.commands
            .extend(self.command_for_finding(entity, finding));
        step
    }

    /// Returns the command that starts a monitor, gateway or metadata server, if that is certain.
    fn command_for_finding(&self, entity: &Entity, finding: &Finding) -> Option<String> {
        let cluster = self.notification.cluster;
        let has_cephadm = cluster.diagnosis.deployment == Some(Deployment::Cephadm);
        let word = |name: &str| shell_quote(&sanitize_name(name));
        let command = if let Some(Effect::Monitors { .. }) = finding.effect {
            let down = &cluster.topology.monitors_down;
            let monitor = down.keys().next().filter(|_| down.len() == 1)?;
            if has_cephadm {
                format!("ceph orch daemon start {}", word(&format!("mon.{monitor}")))
            } else if has_systemd_units(cluster) {
                format!("systemctl start {}", word(&format!("ceph-mon@{monitor}")))
            } else {
                return None;
            }
        } else if *entity == Entity::Gateways(GatewayKind::Rgw) && has_systemd_units(cluster) {
            "systemctl start ceph-radosgw.target".to_owned()
        } else if finding.row(entity)?.step == Some("step-start-mds") && has_cephadm {
            let name = finding.details.iter().find_map(|it| file_system_name(it))?;
            format!("ceph orch start {}", word(&format!("mds.{name}")))
        } else {
            return None;
        };
        Some(command).filter(|it| it.len() <= COMMAND_COLUMNS)
    }

    fn advice_for_finding(&self, entity: &Entity, finding: &Finding) -> String {
        let catalog = &self.sender.catalog;
        let cluster = self.notification.cluster;
        let monitors_down = &cluster.topology.monitors_down;
        let row = finding.row(entity);
        if let Some((osd, cause)) = finding.disk_error.as_deref() {
            let role = describe_role(catalog, cause.disk_error.unwrap_or_default());
            return tr!(
                catalog,
                "step-faulty-disk",
                number = 1,
                role,
                ids = osd.to_string()
            );
        }
        if let Some(daemon) = failed_daemons(finding).first() {
            return tr!(catalog, "step-restart-daemon", daemon = shell_quote(daemon));
        }
        match (entity, finding.effect) {
            (Entity::Disk(_), _) => tr!(catalog, "step-replace-disk"),
            (Entity::Job(_), _) => tr!(catalog, "step-petasan-jobs"),
            (Entity::Contact(_), _) => "petanotify config check".to_owned(),
            (Entity::Gateways(kind), _) => {
                let names = missing_gateways(catalog, cluster, *kind);
                tr!(catalog, "step-start-gateways", names)
            }
            (_, Some(Effect::Monitors { .. })) if !monitors_down.is_empty() => {
                let (number, monitor) = self.count_and_list(monitors_down.keys());
                let what = tr!(catalog, "with-monitor", monitor);
                tr!(catalog, "step-stopped", what, number)
            }
            _ if row.is_some_and(|it| {
                it.restriction == Some(Restriction::Pools) && it.is_transient
            }) && self.are_all_osds_up() =>
            {
                if cluster.assessment().consequences.is_data_stranded() {
                    fill_step(catalog, "step-query-groups", &finding.details)
                } else {
                    tr!(catalog, "step-manager-or-network")
                }
            }
            _ => match row.and_then(|row| row.step) {
                Some(step) => fill_step(catalog, step, &finding.details),
                None => HEALTH_DETAIL.to_owned(),
            },
        }
    }

    fn are_all_osds_up(&self) -> bool {
        let impact = self.notification.cluster.assessment().impact;
        impact.is_some_and(|it| it.awaited_osds == 0) && self.startable_osds().is_empty()
    }

    fn count_and_list(&self, names: impl IntoIterator<Item: ToString>) -> (usize, String) {
        let names: Vec<String> = names.into_iter().map(|name| name.to_string()).collect();
        let first = phrases::list_first(&self.sender.catalog, &names, MAX_STEPS);
        (names.len(), first)
    }
}
