//! Writes a line for each problem, whether it still exists or is over.

use std::collections::BTreeMap;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::causes::CauseGroup;
use super::findings::{describe_finding, describe_gateways, list_gateways, meaning};
use super::osd_causes::{
    describe_disk, describe_disks, describe_past_disk_error, describe_reasons,
};
use super::phrases;
use super::selector::Selector as _;
use super::times::{agree, group_by_time};
use super::titles::{cause_titles, failed_check_title, may_be_isolated, recovery_titles};
use crate::facts::{CheckErrorKind, Gateway, GatewayKind, Stop};
use crate::i18n::Catalog;
use crate::monitor::cluster::Cluster;
use crate::monitor::memory::gateways::GatewayService;
use crate::monitor::memory::impact::ClientAccess;
use crate::monitor::problems::entity::{Entity, Name};
use crate::monitor::problems::finding::Finding;
use crate::monitor::problems::osd_cause::Reason;
use crate::monitor::problems::problem::{
    MaintenanceStage, Problem, ProblemDetail, SAME_FAILURE_WINDOW,
};
use crate::monitor::{Topic, age};
use crate::notify::diff::ProblemRef;
use crate::text::{format_clock_time, machine_name, one_line};
use crate::tr;

/// The maximum number of lines in a section of a mail, and of names in a line.
const MAX_LISTED: usize = 10;

/// The maximum number of lines from `ceph health detail` in a mail.
const MAX_DETAILS: usize = 3;

/// Writes lines about problems, for mails and for the screen of `petanotify status`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LineWriter<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) catalog: &'a Catalog,
    pub(crate) zone: &'a TimeZone,
    pub(crate) now: Timestamp,
}

impl LineWriter<'_> {
    pub(crate) fn describe_active(&self, entities: &[ProblemRef<'_>]) -> Vec<String> {
        let causes = CauseGroup::group(entities);
        self.truncate(
            causes
                .iter()
                .flat_map(|cause| self.describe_cause(cause))
                .collect(),
        )
    }

    /// Returns what Ceph knows about the OSDs among these problems: why they are down, and their
    /// disks.
    pub(crate) fn describe_osd_causes(&self, entities: &[ProblemRef<'_>]) -> Vec<String> {
        let is_machine_down = |osd: &Problem| {
            let node = osd.machine.clone().map(Entity::Node);
            node.is_some_and(|node| self.cluster.is_active(&node))
        };
        let mut osds = entities.to_vec();
        // That the OSDs of a dead machine have stopped answering is no news.
        osds.retain(|(entity, it)| {
            entity.osd().is_some()
                && !(it.cause.reason() == Reason::Stopped(Stop::Silent) && is_machine_down(it))
        });
        let mut lines = describe_reasons(self.catalog, &osds, self.now, self.zone);
        osds.retain(|(_, it)| it.cause.disk_error.is_some() || !is_machine_down(it));
        lines.extend(describe_disks(self.catalog, &osds));
        lines
    }

    /// Returns a line about the OSDs that blocked data waits for.
    pub(crate) fn describe_awaited_osds(&self) -> Option<String> {
        let pools = &self.cluster.assessment().consequences.pools;
        let ids = phrases::format_osd_ids(self.catalog, &pools.awaited);
        let vague = pools.is_awaited_vague.selector();
        let is_blocked = self.cluster.assessment().pool_access() == ClientAccess::Unreachable;
        (is_blocked && !ids.is_empty()).then(|| tr!(self.catalog, "awaited-line", ids, vague))
    }

    /// Returns Ceph's details about these problems. Each gets its first line before any gets a
    /// second.
    pub(crate) fn details(&self, entities: &[ProblemRef<'_>]) -> Vec<String> {
        let causes = CauseGroup::group(entities);
        let problems = causes.iter().flat_map(|cause| &cause.entities);
        let details: Vec<&[String]> = problems
            .map(|(_, problem)| problem.detail.details())
            .filter(|lines| !lines.is_empty())
            .collect();
        (0..MAX_DETAILS)
            .flat_map(|line| details.iter().filter_map(move |it| it.get(line)))
            .take(MAX_DETAILS)
            .map(|line| one_line(line))
            .collect()
    }

    /// Returns a line about slow requests that Ceph shows although they have ended.
    pub(crate) fn describe_outdated_requests(&self) -> Option<String> {
        let ids = phrases::format_osd_ids(self.catalog, &self.cluster.outdated_slow_osds);
        (!ids.is_empty()).then(|| tr!(self.catalog, "outdated-slow-line", ids))
    }

    /// Returns lines about what has recovered: when that was, and how long the problem lasted.
    pub(crate) fn describe_resolved(&self, entities: &[ProblemRef<'_>]) -> Vec<String> {
        let end = |(_, it): &ProblemRef<'_>| it.recovered_at().unwrap_or(self.now);
        let mut lines = Vec::new();
        for cause in CauseGroup::group(entities) {
            // The stages of a full storage are one thing, with one title.
            let is_of_monitors =
                matches!(cause.problem.detail, ProblemDetail::CheckFailed(_)) && cause.is_symptom();
            let mut parts = if cause.entity.topic() == Topic::Capacity {
                vec![cause.entities]
            } else {
                let by_end = group_by_time(cause.entities, end).into_iter();
                by_end
                    .flat_map(|it| group_by_time(it, |(_, it)| it.since))
                    .collect()
            };
            // A check that had failed before the monitors did had another reason then.
            if is_of_monitors {
                let latest = parts.iter().flatten().map(|(_, it)| it.since).max();
                parts.retain(|part| part.iter().any(|(_, it)| Some(it.since) == latest));
            }
            let causes = parts.iter().flat_map(|it| CauseGroup::group(it));
            lines.extend(causes.map(|it| self.describe_recovery(&it)));
        }
        self.truncate(lines)
    }

    fn describe_recovery(&self, cause: &CauseGroup<'_>) -> String {
        let (catalog, now) = (self.catalog, self.now);
        let problems = || cause.entities.iter().map(|(_, problem)| problem);
        // A stage of a full storage may belong to an earlier spell.
        let latest = problems().map(|it| it.since).max();
        let of_last_spell = problems().filter(|it| it.recovered_at() >= latest);
        let from = of_last_spell.map(|it| it.since).min().unwrap_or(now);
        let until = problems().filter_map(|it| it.recovered_at()).max();
        let until = until.unwrap_or(now);
        let time = format_clock_time(until, now, self.zone);
        let span = match problems().filter_map(|it| it.last_seen).min() {
            Some(seen) => {
                let (known, from) = (age(from, seen), format_clock_time(seen, now, self.zone));
                let span = tr!(catalog, "span-unchecked", from, to = time);
                if known.is_zero() {
                    span
                } else {
                    let length = phrases::format_duration(catalog, known);
                    tr!(catalog, "span-at-least", time = span, length)
                }
            }
            None => {
                let length = phrases::format_duration(catalog, age(from, until));
                tr!(catalog, "span", time, length)
            }
        };
        let again = recovery_titles(catalog, self.cluster, cause).into_iter();
        tr!(
            catalog,
            "title-names",
            what = span,
            names = { again }.next().unwrap_or_default()
        )
    }

    /// Keeps the first [`MAX_LISTED`] lines. If there are more, adds a line that says how many are
    /// left out.
    fn truncate(&self, mut lines: Vec<String>) -> Vec<String> {
        let more = lines.len().saturating_sub(MAX_LISTED);
        lines.truncate(MAX_LISTED);
        lines.extend((more > 0).then(|| tr!(self.catalog, "more-lines", number = more)));
        lines
    }

    fn describe_since(&self, entities: &[ProblemRef<'_>]) -> String {
        let times = || entities.iter().map(|(_, problem)| problem.since);
        let [first, last] = [times().min(), times().max()].map(|it| it.unwrap_or(self.now));
        if agree(first, last) {
            return phrases::format_since(self.catalog, first, self.now, self.zone);
        }
        let [from, to] = [first, last].map(|it| format_clock_time(it, self.now, self.zone));
        tr!(self.catalog, "since-between", from, to)
    }

    fn describe_cause(&self, cause: &CauseGroup<'_>) -> Vec<String> {
        let catalog = self.catalog;
        let since = self.describe_since(&cause.entities);
        let with_since =
            |title: String| tr!(catalog, "clauses", first = title, then = since.as_str());
        match &cause.problem.detail {
            ProblemDetail::Node(_) => {
                let (osds, earlier): (Vec<_>, Vec<_>) = cause
                    .osds
                    .iter()
                    .partition(|it| has_failed_with_node(cause, it));
                let mut lines = self.describe_machines(&CauseGroup {
                    osds,
                    ..cause.clone()
                });
                lines.extend(self.describe_osds(&earlier));
                lines.extend(self.describe_failed_maintenance(&cause.osds));
                lines
            }
            ProblemDetail::Osd(_)
                if phrases::hosts_of(catalog, &cause.entities).len() <= MAX_LISTED =>
            {
                let mut lines = self.describe_osds(&cause.entities);
                lines.extend(self.describe_failed_maintenance(&cause.entities));
                lines
            }
            // Write no line for `ProblemDetail::Storage`, because another section of the mail
            // already says how full the storage is.
            ProblemDetail::Storage(_) | ProblemDetail::Full(_) => cause
                .entities
                .iter()
                .filter_map(|(entity, problem)| match &problem.detail {
                    ProblemDetail::Full(fullness) => {
                        let first = phrases::describe_fullness(catalog, entity, fullness);
                        let then = self.describe_since(&[(entity, problem)]);
                        let line = tr!(catalog, "clauses", first, then);
                        let quota = fullness
                            .quota
                            .map(|it| phrases::describe_quota(catalog, it));
                        let parts: Vec<String> = [line].into_iter().chain(quota).collect();
                        Some(parts.join(&tr!(catalog, "note-separator")))
                    }
                    _ => None,
                })
                .collect(),
            ProblemDetail::Health(finding) => match (&finding.disk_error, cause.entity) {
                (Some(crash), _) => describe_past_disk_error(catalog, crash, self.now, self.zone),
                (None, Entity::Gateways(kind)) => {
                    self.describe_missing_gateways(*kind, cause.problem)
                }
                (None, _) => vec![self.describe_finding(cause.entity, finding, since)],
            },
            ProblemDetail::CheckFailed(why) if *cause.entity == Entity::ConsulWrites => {
                let titles = cause_titles(catalog, self.cluster, cause).into_iter();
                let error = one_line(why.reason());
                titles.take(1).map(with_since).chain([error]).collect()
            }
            ProblemDetail::CheckFailed(why) if *cause.entity != Entity::ConsulLeader => {
                let checks = phrases::list_checks(catalog, &cause.entities);
                let why = match why.kind() {
                    CheckErrorKind::NoMonitor | CheckErrorKind::NoManager => {
                        failed_check_title(catalog, cause, why)
                    }
                    CheckErrorKind::Other => one_line(why.reason()),
                };
                vec![tr!(catalog, "unseen-line", checks, since, cause = why)]
            }
            ProblemDetail::Osd(_)
            | ProblemDetail::CheckFailed(_)
            | ProblemDetail::Lost(_)
            | ProblemDetail::Iscsi(_) => {
                let title = cause_titles(catalog, self.cluster, cause)
                    .into_iter()
                    .next();
                title.map(with_since).into_iter().collect()
            }
        }
    }

    fn describe_missing_gateways(&self, kind: GatewayKind, problem: &Problem) -> Vec<String> {
        let catalog = self.catalog;
        let service = self.cluster.gateways.get(&kind);
        let missed = |gateway: &&Gateway| {
            let since = service.and_then(|it| it.missing_since(gateway));
            since.unwrap_or(problem.since)
        };
        let groups = group_by_time(
            service.into_iter().flat_map(GatewayService::missing),
            missed,
        );
        let lines = groups.iter().zip(1..).map(|(group, place)| {
            let first = group.iter().map(missed).min().unwrap_or(problem.since);
            let since = phrases::format_since(catalog, first, self.now, self.zone);
            let names = list_gateways(catalog, group.iter().copied());
            if place < groups.len() {
                return tr!(catalog, "earlier-gateways-line", since, names);
            }
            let what = describe_gateways(catalog, self.cluster, kind);
            tr!(catalog, "gateways-line", what, since, names)
        });
        lines.collect()
    }

    fn describe_finding(&self, entity: &Entity, finding: &Finding, since: String) -> String {
        let catalog = self.catalog;
        let said = one_line(&finding.check.summary);
        let what = || describe_finding(catalog, self.cluster, entity, finding);
        if entity.is_event() {
            return tr!(catalog, "title-names", what = what(), names = said);
        }
        if let Some(disk) = finding.disk.as_ref().filter(|_| !said.is_empty()) {
            let disk = describe_disk(catalog, disk);
            return tr!(catalog, "failing-disk-line", disk, since, place = said);
        }
        if entity.is_client_secret() {
            return said + ".";
        }
        // Leave out effects on clients and data, because the lines "Clients" and "Data" at the top
        // of the mail describe them.
        let is_in_impact_lines = finding
            .effect
            .is_some_and(|it| it.traits().is_in_impact_lines);
        let effect =
            meaning(catalog, self.cluster, entity, finding).filter(|_| !is_in_impact_lines);
        let notes = effect.map_or(String::new(), |it| tr!(catalog, "note-separator") + &it);
        let entity = entity.to_string();
        tr!(catalog, "reported-line", thing = entity, since, said, notes)
    }

    fn describe_machines(&self, cause: &CauseGroup<'_>) -> Vec<String> {
        let catalog = self.catalog;
        let cluster = self.cluster;
        let alone = may_be_isolated(cluster).selector();
        let number = cause.entities.len();
        if number > MAX_LISTED {
            let names = phrases::list_first(catalog, cause.names(), MAX_LISTED);
            let since = self.describe_since(&cause.entities);
            let osds = cause.osds.len();
            return vec![tr!(
                catalog,
                "nodes-line",
                number,
                alone,
                since,
                names,
                osds
            )];
        }
        let monitors = cluster.monitors_on_dead_machines();
        let hosts = &cluster.topology.hosts;
        cause
            .entities
            .iter()
            .map(|node| {
                let name = node.0.key();
                let osds: Vec<ProblemRef<'_>> = cause
                    .osds
                    .iter()
                    .copied()
                    .filter(|(_, osd)| osd.machine.as_ref() == Some(&name))
                    .collect();
                let ids = phrases::format_osd_ranges(catalog, &osds);
                let with_osds = tr!(catalog, "with-osds", number = osds.len(), ids);
                let with_osds = Some(with_osds).filter(|_| !osds.is_empty());
                let monitor = monitors
                    .iter()
                    .find(|monitor| machine_name(&monitor.0) == machine_name(&name.0));
                let monitor =
                    monitor.map(|it| tr!(catalog, "with-monitor", monitor = it.to_string()));
                let with = with_osds
                    .into_iter()
                    .chain(monitor)
                    .reduce(|list, last| tr!(catalog, "list-and", list, last));
                let has_osds = hosts.values().any(|host| host.node.as_ref() == Some(&name));
                let with = match with {
                    Some(what) => tr!(catalog, "with", what),
                    None if !hosts.is_empty() && !has_osds => tr!(catalog, "without-osds"),
                    None => String::new(),
                };
                let name = name.to_string();
                let since = self.describe_since(&[*node]);
                tr!(catalog, "node-line", name, alone, since, with)
            })
            .collect()
    }

    fn describe_failed_maintenance(&self, osds: &[ProblemRef<'_>]) -> Option<String> {
        let mut not_back = osds.to_vec();
        not_back.retain(|(_, osd)| osd.maintenance == Some(MaintenanceStage::Failed));
        let ids = phrases::format_osd_ranges(self.catalog, &not_back);
        let number = not_back.len();
        (number > 0).then(|| tr!(self.catalog, "not-back-line", ids, number))
    }

    fn describe_osds(&self, osds: &[ProblemRef<'_>]) -> Vec<String> {
        let catalog = self.catalog;
        let dark = self.cluster.topology.machines_without_osds_up();
        let mut hosts: BTreeMap<Name, Vec<ProblemRef<'_>>> = BTreeMap::new();
        for osd in osds {
            let host = osd
                .1
                .detail
                .osd()
                .map(|it| phrases::osd_host(catalog, it).into());
            let of_host = hosts.entry(host.unwrap_or_default());
            of_host.or_default().push(*osd);
        }
        let by_time = hosts.iter().flat_map(|(host, down)| {
            let groups = group_by_time(down.iter().copied(), |(_, it)| it.since);
            groups.into_iter().map(move |it| (host.clone(), it))
        });
        let mut rows: Vec<(Name, Vec<ProblemRef<'_>>)> = by_time.collect();
        if rows.len() > MAX_LISTED {
            rows = hosts.into_iter().collect();
        }
        let is_last_of_host = |place: usize| {
            rows.get(place + 1)
                .is_none_or(|next| next.0 != rows[place].0)
        };
        rows.iter()
            .enumerate()
            .map(|(place, (host, down))| {
                let often = down.iter().filter_map(|(_, osd)| osd.flap_count()).max();
                let mut machines = down.iter().filter_map(|(_, osd)| osd.machine.as_ref());
                let is_dark = is_last_of_host(place) && machines.any(|it| dark.contains(it));
                let notes: String = is_dark
                    .then(|| tr!(catalog, "no-osd-up"))
                    .into_iter()
                    .chain(often.map(|times| tr!(catalog, "how-often", times)))
                    .map(|it| tr!(catalog, "note-separator") + &it)
                    .collect();
                let number = down.len();
                let ids = phrases::format_osd_ranges(catalog, down);
                let host = host.to_string();
                let since = self.describe_since(down);
                tr!(catalog, "osds-line", number, host, since, ids, notes)
            })
            .collect()
    }
}

/// Returns `false` for an OSD that had been down long before its node.
fn has_failed_with_node(nodes: &CauseGroup<'_>, (_, osd): &ProblemRef<'_>) -> bool {
    let mut nodes = nodes.entities.iter();
    let node = nodes.find(|(entity, _)| entity.node() == osd.machine.as_ref());
    node.is_none_or(|(_, node)| age(osd.since, node.since) < SAME_FAILURE_WINDOW)
}
