//! The steps for what Ceph, a disk or PetaSAN reports. Most come from the table of codes.

use std::collections::BTreeSet;

use super::{Steps, has_systemd_units, shell};
use crate::facts::{Deployment, Flag, Gateway, GatewayKind, OsdId};
use crate::mail::alert::ContentBuilder;
use crate::mail::alert::suspects::{Suspect, of_damage, of_slow_requests, of_stranded_data};
use crate::mail::render::blocks::Step;
use crate::mail::wording::causes::CauseGroup;
use crate::mail::wording::findings::{
    failed_daemons, file_systems_of, fill_step, list_gateways, missing_gateways,
    reporting_metadata_server,
};
use crate::mail::wording::osd_causes::describe_role;
use crate::mail::wording::phrases::quote_word;
use crate::mail::wording::titles::may_have_lost_network;
use crate::monitor::Category;
use crate::monitor::codes::{Row, laggy, leading_number, subjects};
use crate::monitor::diagnosis::margins::PoolMargin;
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::problems::entity::{Entity, Name};
use crate::monitor::problems::finding::Finding;
use crate::text::is_same_machine;
use crate::tr;

/// Steps of the table of codes, each with the one that follows it.
const NEXT_STEPS: [(&str, &str); 1] = [("step-repair", "step-repair-copy")];

/// Steps of the table of codes, each with the one that replaces it on Ceph 14.
const NAUTILUS_STEPS: [(&str, &str); 2] = [
    ("step-mds-requests", "step-mds-requests-locally"),
    ("step-manager-module", "step-manager-module-by-hand"),
];

/// Steps that cannot help while a health check says these words. No metadata server takes a rank
/// that is marked as damaged.
const FUTILE_STEPS: [(&str, &str, &str); 2] = [
    ("step-start-mds", "MDS_DAMAGE", "daemon"),
    ("step-fs-degraded", "MDS_DAMAGE", "daemon"),
];

impl ContentBuilder<'_> {
    pub(super) fn add_steps_for_finding(
        &self,
        cause: &CauseGroup<'_>,
        finding: &Finding,
        steps: &mut Steps,
    ) {
        let (catalog, entity) = (&self.sender.catalog, cause.entity);
        // The steps that let Ceph restore the copies follow.
        let can_be_restored =
            !self.flags_in_the_way().is_empty() || self.step_to_mark_out().is_some();
        let first = finding.row(entity).and_then(|row| row.step);
        let is_said = self.is_futile(first)
            || (first == Some("step-crashes") && self.are_crashes_explained(finding));
        if (finding.effect == Some(Effect::Copies) && can_be_restored) || is_said {
            return;
        }
        let cluster = self.notification.cluster;
        if cause.row().is_some_and(|it| it.is_of_slow_osds) {
            steps.extend(
                of_slow_requests(cluster)
                    .iter()
                    .map(|it| self.step_against(it)),
            );
            if cluster.diagnosis.slowest.is_some() {
                return;
            }
        }
        steps.extend(self.step_for_late_clients(cause));
        let unreadable = of_damage(cluster, finding).filter(|_| first == Some("step-repair"));
        steps.extend(unreadable.iter().map(|it| self.step_against(it)));
        if let Some(Suspect::UnreadableCopies(errors)) = &unreadable {
            // The disk still serves copies, which may be the last ones while another OSD is down.
            let osds: BTreeSet<OsdId> = errors.iter().map(|it| it.osd).collect();
            let (number, osd) = (
                osds.len(),
                osds.first().map(OsdId::to_string).unwrap_or_default(),
            );
            steps
                .deferred
                .push(tr!(catalog, "step-replace-unreadable", number, osd).into());
        }
        if unreadable.is_some_and(|it| it.explains_all(finding)) {
            return steps.push(fill_step(catalog, "step-rewrite-copy", &finding.details));
        }
        steps.extend(self.step_for_hosts_of_service(cause));
        let mut step = self.step_for_finding(cause, finding);
        step.commands
            .extend(self.commands_to_start(entity, finding).unwrap_or_default());
        steps.extend(
            step.mentions(" ID")
                .then(|| tr!(catalog, "step-find-group")),
        );
        steps.push(step);
        if matches!(
            cause.restriction(),
            Some(Restriction::Paused | Restriction::WritesPaused)
        ) {
            steps.extend(self.step_to_unset_other_flags());
        }
        let next = NEXT_STEPS.iter().filter(|(it, _)| Some(*it) == first);
        steps.extend(next.map(|(_, it)| fill_step(catalog, it, &finding.details)));
        let is_laggy = laggy::servers(&finding.check.summary).next().is_some();
        steps.extend(is_laggy.then(|| tr!(catalog, "step-laggy-mds")));
        if first == Some("step-fs-read-only") {
            steps.push(self.step_to_restart_metadata_server(finding));
        }
        if first == Some("step-fs-degraded") {
            let (number, hosts) = self.count_and_list(self.hosts_of_metadata_servers());
            let text = tr!(catalog, "step-start-mds-if-none", number, hosts);
            let commands = self
                .commands_to_start_metadata_servers(finding)
                .unwrap_or_default();
            // The step of a worse health check may already start the metadata servers.
            let is_repeated =
                !commands.is_empty() && steps.listed.iter().any(|it| it.commands == commands);
            steps.push(tr!(catalog, "step-mds-patience"));
            steps.extend((!is_repeated).then_some(Step { text, commands }));
        }
        // A gateway on a host that is off is missing for a known reason.
        let may_be_retired =
            matches!(entity, Entity::Gateways(kind) if self.startable_gateways(*kind).1.is_empty());
        steps
            .deferred
            .extend(may_be_retired.then(|| tr!(catalog, "step-retire-gateways").into()));
    }

    /// Returns whether all crashes are those of OSDs that are down, and have a step of their own.
    fn are_crashes_explained(&self, finding: &Finding) -> bool {
        let osds = self.notification.cluster.active(Category::Osds);
        let reported = osds.filter(|(_, it)| it.is_announced() && !it.is_acknowledged());
        let explained: usize = reported.filter_map(|(_, it)| it.cause.equal_crashes).sum();
        leading_number(&finding.check.summary)
            .is_some_and(|it| explained > 0 && it <= explained as u64)
    }

    /// Returns the hosts of the metadata servers that Ceph no longer lists, or else of all. Leaves
    /// out hosts that are off, unless all are.
    fn hosts_of_metadata_servers(&self) -> BTreeSet<&Name> {
        let all = || {
            self.notification
                .cluster
                .topology
                .daemons_of("mds")
                .map(|(_, it)| it)
        };
        let is_all_needed = self
            .notification
            .cluster
            .assessment()
            .consequences
            .file_system()
            .is_some()
            || !all().any(|it| it.is_missing);
        let hosts = all()
            .filter(|it| is_all_needed || it.is_missing)
            .map(|it| &it.host);
        let (off, running): (BTreeSet<_>, _) = hosts.partition(|it| self.seems_switched_off(it));
        if running.is_empty() { off } else { running }
    }

    /// Returns the missing gateways that can be started, and the hosts of the others, which are off.
    fn startable_gateways(&self, kind: GatewayKind) -> (Vec<&Gateway>, BTreeSet<Name>) {
        let host_of = |gateway: &Gateway| gateway.host.as_deref().map(Name::from);
        let (off, startable): (Vec<_>, _) = missing_gateways(self.notification.cluster, kind)
            .into_iter()
            .partition(|it| host_of(it).is_some_and(|host| self.seems_switched_off(&host)));
        (startable, off.into_iter().filter_map(host_of).collect())
    }

    fn step_to_start_gateways(&self, kind: GatewayKind) -> String {
        let catalog = &self.sender.catalog;
        let (startable, off) = self.startable_gateways(kind);
        if startable.is_empty() && !off.is_empty() {
            let (number, hosts) = self.count_and_list(off);
            return tr!(catalog, "step-start-gateways-later", number, hosts);
        }
        let (number, names) = (startable.len(), list_gateways(catalog, startable));
        tr!(catalog, "step-start-gateways", number, names)
    }

    /// If all hosts of a service that clients need are off, brings back those that have no step of
    /// their own, as when they are silenced.
    pub(in crate::mail::alert) fn step_for_hosts_of_service(
        &self,
        cause: &CauseGroup<'_>,
    ) -> Option<String> {
        let (entity, finding) = (cause.entity, cause.problem.detail.finding()?);
        let cluster = self.notification.cluster;
        let mut hosts = match entity {
            Entity::Gateways(kind) => {
                let (startable, off) = self.startable_gateways(*kind);
                startable.is_empty().then_some(off)?
            }
            _ if finding.row(entity)?.step == Some("step-start-mds") => self
                .hosts_of_metadata_servers()
                .into_iter()
                .cloned()
                .collect(),
            _ => return None,
        };
        let mended = self.agenda.items.iter().flat_map(|it| &it.cause.entities);
        let mended: BTreeSet<&Name> = mended
            .filter(|(it, _)| it.is_node_or_osd())
            .filter_map(|(_, it)| it.machine.as_ref())
            .chain(
                (cluster.clues.silenced_monitors.iter()).filter(|_| may_have_lost_network(cluster)),
            )
            .collect();
        hosts.retain(|host| {
            self.seems_switched_off(host)
                && !mended.iter().any(|it| is_same_machine(&it.0, &host.0))
        });
        let (number, names) = self.count_and_list(hosts);
        (number > 0 && finding.blocks_clients())
            .then(|| tr!(self.sender.catalog, "step-start-needed-node", number, names))
    }

    /// A metadata server stays read-only until it is restarted.
    fn step_to_restart_metadata_server(&self, finding: &Finding) -> Step {
        let (catalog, cluster) = (&self.sender.catalog, self.notification.cluster);
        let command = reporting_metadata_server(&finding.details).and_then(|name| {
            if cluster.diagnosis.deployment == Some(Deployment::Cephadm) {
                return Some(format!(
                    "ceph orch daemon restart {}",
                    shell::word(&format!("mds.{name}"))
                ));
            }
            let mut servers = cluster.topology.daemons_of("mds");
            let (_, server) = servers.find(|(id, _)| *id == name)?;
            let unit = shell::word(&format!("ceph-mds@{name}"));
            has_systemd_units(cluster)
                .then(|| format!("systemctl restart {unit}  # {}", server.host))
        });
        Step {
            text: tr!(catalog, "step-restart-mds"),
            commands: Vec::from_iter(command.filter(|it| shell::fits(it))),
        }
    }

    fn commands_to_start_metadata_servers(&self, finding: &Finding) -> Option<Vec<String>> {
        let cluster = self.notification.cluster;
        if cluster.diagnosis.deployment != Some(Deployment::Cephadm) {
            return has_systemd_units(cluster).then(|| shell::start_all("ceph-mds"));
        }
        let names = file_systems_of(cluster, finding).into_iter();
        let services = names.map(|name| shell::word(&format!("mds.{name}")));
        Some(services.map(|it| format!("ceph orch start {it}")).collect())
    }

    /// Returns the lines in which a step finds its names, the most precise first.
    fn lines_with_names(&self, step: &str, finding: &Finding) -> Vec<String> {
        let cluster = self.notification.cluster;
        let servers: Vec<&str> = cluster
            .topology
            .daemons_of("mds")
            .map(|(id, _)| id)
            .collect();
        let server = match servers[..] {
            [only] => Some(only),
            // `ceph tell` takes a star for all of them.
            _ => (step == "step-mds-requests" && !cluster.diagnosis.is_nautilus).then_some("*"),
        };
        let mut lines = finding.details.clone();
        lines.extend(subjects::names(&finding.check.summary));
        lines.extend(server.map(|it| format!("mds.{it}")));
        lines
    }

    fn is_futile(&self, step: Option<&str>) -> bool {
        let mut checks = FUTILE_STEPS.iter().filter(|(it, ..)| Some(*it) == step);
        checks.any(|(_, code, words)| {
            let problem = self
                .notification
                .cluster
                .problem(&Entity::Health((*code).into()));
            let finding = problem
                .filter(|it| it.is_active())
                .and_then(|it| it.detail.finding());
            finding.is_some_and(|it| it.check.summary.contains(words))
        })
    }

    /// Ceph's manual sets further flags with a pause. With `nodown`, clients wait for a dead OSD.
    fn step_to_unset_other_flags(&self) -> Option<Step> {
        let flags = self.notification.cluster.maintenance.flags.iter();
        let others = flags.filter(|it| ![Flag::Pauserd, Flag::Pausewr].contains(it));
        let commands: Vec<String> = others
            .map(|it| format!("ceph osd unset {}", it.as_str()))
            .collect();
        let text = tr!(self.sender.catalog, "step-unset-others");
        (!commands.is_empty()).then_some(Step { text, commands })
    }

    /// Returns the missing monitors whose machines run, or else all that are missing. A machine that
    /// is down has a step of its own, unless it is silenced or acknowledged.
    fn monitors_to_start(&self) -> BTreeSet<Name> {
        let cluster = self.notification.cluster;
        let (off, running): (BTreeSet<Name>, _) = cluster
            .missing_monitors()
            .into_iter()
            .partition(|it| self.seems_switched_off(it));
        if running.is_empty() { off } else { running }
    }

    pub(super) fn ask_to_start_monitors(&self, down: impl IntoIterator<Item: ToString>) -> String {
        let catalog = &self.sender.catalog;
        let (number, names) = self.count_and_list(down);
        let what = tr!(catalog, "named-monitors", number, names);
        tr!(catalog, "step-stopped", what, number)
    }

    /// Returns `None` if there are no monitors.
    pub(super) fn step_to_start_monitors(&self, down: &BTreeSet<Name>) -> Option<Step> {
        (!down.is_empty()).then(|| Step {
            text: self.ask_to_start_monitors(down),
            commands: self.commands_to_start_monitors(down).unwrap_or_default(),
        })
    }

    fn commands_to_start_monitors(&self, down: &BTreeSet<Name>) -> Option<Vec<String>> {
        let cluster = self.notification.cluster;
        if cluster.diagnosis.deployment == Some(Deployment::Cephadm) {
            return Some(
                down.iter()
                    .map(|it| shell::start_daemon(&format!("mon.{it}")))
                    .collect(),
            );
        }
        let on_each_host = tr!(self.sender.catalog, "on-each-host");
        (has_systemd_units(cluster) && !down.is_empty())
            .then(|| shell::start_monitors(&Vec::from_iter(down), &on_each_host))
    }

    /// Returns the commands that start the daemons that are missing, if they are certain.
    fn commands_to_start(&self, entity: &Entity, finding: &Finding) -> Option<Vec<String>> {
        let failed = failed_daemons(finding);
        if !failed.is_empty() {
            Some(failed.iter().map(|it| shell::start_daemon(it)).collect())
        } else if let Some(Effect::Monitors { .. }) = finding.effect {
            self.commands_to_start_monitors(&self.monitors_to_start())
        } else if *entity == Entity::Gateways(GatewayKind::Rgw) {
            has_systemd_units(self.notification.cluster).then(|| shell::start_all("ceph-radosgw"))
        } else if finding.row(entity)?.step == Some("step-start-mds") {
            self.commands_to_start_metadata_servers(finding)
        } else {
            None
        }
    }

    fn step_for_finding(&self, cause: &CauseGroup<'_>, finding: &Finding) -> Step {
        let catalog = &self.sender.catalog;
        let (cluster, entity) = (self.notification.cluster, cause.entity);
        let monitors_down = self.monitors_to_start();
        let row = finding.row(entity);
        if let Some((osd, crash)) = finding.disk_error.as_deref() {
            let role = describe_role(catalog, crash.disk_error.unwrap_or_default());
            return tr!(
                catalog,
                "step-faulty-disk",
                number = 1,
                role,
                ids = osd.to_string()
            )
            .into();
        }
        if let number @ 1.. = failed_daemons(finding).len() {
            return tr!(catalog, "step-start-daemons", number).into();
        }
        let step = row.and_then(|it| it.step);
        let text = match (entity, finding.effect) {
            (Entity::Disk(_), _) => {
                let names = subjects::names(&finding.check.summary);
                let osds = names.iter().filter_map(|it| OsdId::from_name(it));
                let osds: Vec<String> = osds.map(|it| it.to_string()).collect();
                tr!(
                    catalog,
                    "step-replace-disk",
                    number = osds.len(),
                    osds = osds.join(" ")
                )
            }
            _ if step == Some("step-start-mds")
                && cluster.topology.daemons_of("mds").next().is_some() =>
            {
                let machines = self.hosts_of_metadata_servers();
                let are_off = machines.iter().all(|it| self.seems_switched_off(it));
                let (number, hosts) = self.count_and_list(machines);
                if are_off {
                    tr!(catalog, "step-start-mds-later", number, hosts)
                } else {
                    tr!(catalog, "step-start-known-mds", number, hosts)
                }
            }
            (Entity::Job(_), _) => tr!(catalog, "step-petasan-jobs"),
            (Entity::Contact(_), _) => self.step_to_check_config(),
            (Entity::Gateways(kind), _) => self.step_to_start_gateways(*kind),
            (_, Some(Effect::Monitors { .. })) if !monitors_down.is_empty() => {
                if !monitors_down.iter().all(|it| self.seems_switched_off(it)) {
                    return self.ask_to_start_monitors(&monitors_down).into();
                }
                let (number, names) = self.count_and_list(&monitors_down);
                tr!(catalog, "step-missing-monitors", number, names)
            }
            _ if cause.is_of_pools()
                && row.is_some_and(|it| it.is_transient)
                && self.are_all_osds_up() =>
            {
                return self.step_for_blocked_groups(finding);
            }
            _ => row
                .and_then(|it| self.advice_of_row(it, finding))
                .unwrap_or_else(|| tr!(catalog, "step-health-detail")),
        };
        text.into()
    }

    fn step_for_late_clients(&self, cause: &CauseGroup<'_>) -> Option<String> {
        let (catalog, cluster) = (&self.sender.catalog, self.notification.cluster);
        let row = cause.row()?;
        let (number, clients) = self.count_and_list(cluster.diagnosis.late_clients());
        let is_blamed = number > 0 && row.step == Some("step-mds-requests");
        is_blamed.then(|| tr!(catalog, "step-late-clients", number, clients))
    }

    /// Returns the step of the table of codes.
    fn advice_of_row(&self, row: &Row, finding: &Finding) -> Option<String> {
        let catalog = &self.sender.catalog;
        let diagnosis = &self.notification.cluster.diagnosis;
        let step = row.step?;
        let older = NAUTILUS_STEPS
            .iter()
            .find(|(it, _)| *it == step && diagnosis.is_nautilus);
        Some(fill_step(
            catalog,
            older.map_or(step, |(_, it)| it),
            &self.lines_with_names(step, finding),
        ))
    }

    fn step_for_blocked_groups(&self, finding: &Finding) -> Step {
        let catalog = &self.sender.catalog;
        if let Some(suspect) = of_stranded_data(self.notification.cluster) {
            return self.step_against(&suspect);
        }
        if self
            .notification
            .cluster
            .assessment()
            .consequences
            .is_data_stranded()
        {
            return fill_step(catalog, "step-query-groups", &finding.details).into();
        }
        let Some(PoolMargin { pool, left, .. }) = self.pool_below_min_size() else {
            return tr!(catalog, "step-manager-or-network").into();
        };
        let command = format!("ceph osd pool set {} min_size {left}", shell::word(&pool.0));
        Step::with_command(
            tr!(catalog, "step-min-size", pool = quote_word(catalog, pool)),
            &command,
        )
    }

    /// Returns a pool that its own `min_size` blocks, because no OSD is missing.
    pub(in crate::mail::alert) fn pool_below_min_size(&self) -> Option<&PoolMargin> {
        let found = &self.notification.cluster.assessment().consequences;
        let is_only_cause = self.are_all_osds_up() && !found.is_data_stranded();
        found
            .pools
            .below_min_size
            .as_ref()
            .filter(|_| is_only_cause)
    }

    fn are_all_osds_up(&self) -> bool {
        let impact = self.notification.cluster.assessment().impact;
        impact.is_some_and(|it| it.awaited_osds == 0) && self.startable_osds().is_empty()
    }
}
