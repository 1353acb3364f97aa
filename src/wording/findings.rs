//! Says in plain words what Ceph's health checks and missing gateways mean.

use std::collections::BTreeSet;

use super::phrases::{
    count_and_list, list_first, list_gateways, list_osds_on_hosts, list_zones, quote_word,
};
use super::selector::Selector as _;
use crate::config::CheckName;
use crate::facts::GatewayKind;
use crate::foresight::services::GatewaySubject;
use crate::i18n::Catalog;
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::machines::Machines;
use crate::monitor::cluster::services::gateways::GatewayService;
use crate::monitor::codes::{is_of_disks, subjects};
use crate::monitor::effect::{Effect, Restriction, spare_monitors};
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::finding::Finding;
use crate::text::name::Name;
use crate::text::{one_line, sanitize_name};
use crate::tr;
use crate::triage::services::{file_systems_in, file_systems_of};

/// A title names at most this many file systems, daemons or gateways.
const MAX_NAMES: usize = 3;

/// Beginnings of Ceph's summaries that the titles already say.
const PREAMBLES: [&str; 4] = [
    "Possible data damage: ",
    "Reduced data availability: ",
    "Degraded data redundancy: ",
    "Upgrade: ",
];

/// Returns what a finding means; `None` if only Ceph's severity is known.
pub(crate) fn meaning(
    catalog: &Catalog,
    cluster: &Cluster,
    entity: &Entity,
    finding: &Finding,
) -> Option<String> {
    if let Some((osd, _)) = finding.disk_error.as_deref() {
        let is_seen = (cluster.checks.get(&CheckName::Osds)).is_some_and(|it| it.error.is_none());
        let runs = (is_seen && !cluster.is_active(&Entity::Osd(*osd))).selector();
        return Some(tr!(
            catalog,
            "disk-error-title",
            osd = osd.to_string(),
            runs
        ));
    }
    if let Some(node) = entity.service_node() {
        return Some(tr!(catalog, "rescue-title", node = node.to_string()));
    }
    let row = finding.row(entity);
    let restriction = row.and_then(|row| row.restriction);
    let of_file_system = restriction.filter(|it| Restriction::OF_FILE_SYSTEMS.contains(it));
    let named = of_file_system.and_then(|state| {
        named_file_systems(
            catalog,
            &file_systems_of(&cluster.diagnosis, finding),
            state,
        )
    });
    let found = &cluster.assessment().consequences;
    let is_total = restriction == Some(Restriction::Pools)
        && (found.has(Restriction::Everything) || found.are_all_groups_idle);
    match (entity, finding.effect, row.and_then(|row| row.title)) {
        _ if named.is_some() => named,
        (Entity::Gateways(kind), ..) => Some(describe_gateways(catalog, cluster, *kind)),
        (_, Some(Effect::Monitors { down, all }), _) => {
            let spare = spare_monitors(down, all);
            let missing = cluster.situation().monitors().missing;
            let number = if missing.len() == down { down } else { 0 };
            let names = list_first(
                catalog,
                super::phrases::quote_words(catalog, missing.iter()),
                MAX_NAMES,
            );
            Some(tr!(
                catalog,
                "monitors-down",
                down,
                all,
                spare,
                number,
                names
            ))
        }
        (_, Some(Effect::Waiting), _) if row.is_some_and(|it| it.hangs_after.is_some()) => {
            Some(tr!(catalog, "health-fs-hangs"))
        }
        (_, Some(Effect::MonitorDisk), _) => {
            Some(describe_full_monitors(catalog, cluster, finding))
        }
        (.., Some(title)) => Some(catalog.message(title, &[])),
        _ if is_total => Some(tr!(catalog, "effect-everything")),
        _ if restriction == Some(Restriction::Pools) && found.may_all_groups_be_idle => {
            Some(tr!(catalog, "effect-perhaps-everything"))
        }
        (_, None | Some(Effect::SlowDisk | Effect::Hardware | Effect::Daemon), _) => None,
        (_, Some(effect), _) => Some(tr!(catalog, "effect", effect = effect.selector())),
    }
}

/// Returns, for example, `monitor node3 is down, and Ceph needs the other 2`.
pub(crate) fn describe_last_monitors(catalog: &Catalog, cluster: &Cluster) -> String {
    let monitors = cluster.situation().monitors();
    let (number, names) = count_and_list(catalog, &monitors.missing, MAX_NAMES);
    let left = monitors.remaining().count();
    tr!(catalog, "last-monitors", number, names, left)
}

/// Returns the [`meaning`], or else that Ceph reports a warning or an error.
pub(super) fn describe_finding(
    catalog: &Catalog,
    cluster: &Cluster,
    entity: &Entity,
    finding: &Finding,
) -> String {
    let effect = finding.check.severity.selector();
    meaning(catalog, cluster, entity, finding).unwrap_or_else(|| tr!(catalog, "effect", effect))
}

/// Returns alternative titles, the most detailed first. None of them is a bare code.
pub(super) fn finding_titles(
    catalog: &Catalog,
    cluster: &Cluster,
    entity: &Entity,
    finding: &Finding,
) -> Vec<String> {
    let what = describe_finding(catalog, cluster, entity, finding);
    if let Some(Effect::Monitors { down, all }) = finding.effect {
        return vec![what, tr!(catalog, "with-monitors", number = down, all)];
    }
    let with = |names: &str| tr!(catalog, "title-names", what = what.as_str(), names);
    let summary = one_line(&finding.check.summary);
    let text = PREAMBLES.iter().find_map(|it| summary.strip_prefix(it));
    let text = text.unwrap_or(&summary);
    let failed = finding.failed_daemons();
    let daemons: Vec<String> = failed.iter().map(|it| sanitize_name(it.name)).collect();
    let is_enough = finding.row(entity).is_some_and(|row| row.is_title_enough);
    let disks = name_osds_with_disks(catalog, &cluster.machines, entity, finding);
    let has_meaning = meaning(catalog, cluster, entity, finding).is_some();
    let detailed = match entity {
        _ if entity.is_named_by_summary() => return vec![summary],
        _ if entity.service_node().is_some() => return vec![what],
        // Always say who gets no alerts, even in a short subject.
        Entity::Contact(name) => return vec![with(&name.to_string())],
        Entity::Gateways(kind) => vec![with(&list_gateways(
            catalog,
            cluster.situation().missing_gateways(*kind),
        ))],
        Entity::Disk(_) | Entity::Job(_) => vec![with(text), with(&entity.to_string())],
        // The reason under "Urgent" says what may follow.
        _ if finding.effect == Some(Effect::MonitorDisk) => {
            let title = tr!(catalog, "monitor-disk-title");
            let (number, names) = count_and_list(catalog, monitors_of(finding), MAX_NAMES);
            let named =
                (number > 0).then(|| tr!(catalog, "title-names", what = title.as_str(), names));
            return named.into_iter().chain([title]).collect();
        }
        _ if !daemons.is_empty() => vec![with(&list_first(catalog, daemons, MAX_NAMES))],
        _ if !disks.is_empty() && has_meaning => disks.iter().map(|it| with(it)).collect(),
        _ if !disks.is_empty() => {
            let named = disks
                .iter()
                .map(|names| tr!(catalog, "title-names", what = text, names));
            return named.chain([text.to_owned()]).collect();
        }
        _ if is_enough || finding.disk_error.is_some() => Vec::new(),
        _ if text.is_empty() => vec![with(&entity.to_string())],
        // Only Ceph's words say what this is, so they stay even if they must be cut.
        _ if !has_meaning => return vec![with(text)],
        _ => vec![with(text)],
    };
    detailed.into_iter().chain([what.clone()]).collect()
}

/// If a health check is about the disks of one or two OSDs, names them with and without their hosts.
fn name_osds_with_disks(
    catalog: &Catalog,
    machines: &Machines,
    entity: &Entity,
    finding: &Finding,
) -> Vec<String> {
    let osds = finding.few_osds();
    if osds.is_empty()
        || !entity
            .health_code()
            .is_some_and(|it| is_of_disks(it, finding.effect))
    {
        return Vec::new();
    }
    let with_host = |osd: &_| (*osd, machines.topology.host_of_named_osd(*osd).cloned());
    let located: Vec<_> = osds.iter().map(with_host).collect();
    vec![
        list_osds_on_hosts(catalog, &located),
        list_first(catalog, &osds, MAX_NAMES),
    ]
}

fn monitors_of(finding: &Finding) -> BTreeSet<Name> {
    let lines = finding.details.iter().chain([&finding.check.summary]);
    let daemons = lines.flat_map(|line| subjects::names(line));
    daemons
        .filter_map(|daemon| daemon.strip_prefix("mon.").map(Name::from))
        .collect()
}

/// Says which monitors may stop for their full disks, or else which have stopped.
fn describe_full_monitors(catalog: &Catalog, cluster: &Cluster, finding: &Finding) -> String {
    let down = &cluster.machines.topology.monitors_down;
    let (stopped, running): (Vec<_>, Vec<_>) =
        (monitors_of(finding).into_iter()).partition(|name| down.contains_key(name));
    if let (number @ 1.., names) = count_and_list(catalog, running, MAX_NAMES) {
        tr!(catalog, "monitors-may-stop", number, names)
    } else if let (number @ 1.., names) = count_and_list(catalog, stopped, MAX_NAMES) {
        tr!(catalog, "monitors-stopped-full", number, names)
    } else {
        tr!(catalog, "effect", effect = Effect::MonitorDisk.selector())
    }
}

/// Returns, for example, `no S3 gateway is running`, or `1 of 2 S3 gateways of zone east down`.
pub(super) fn describe_gateways(catalog: &Catalog, cluster: &Cluster, kind: GatewayKind) -> String {
    if let Some(protocol) = kind.protocol() {
        return super::probed::describe_services(catalog, cluster, protocol);
    }
    let service = cluster.services.gateways.get(&kind);
    let lost = service.map(GatewayService::lost_zones).unwrap_or_default();
    let mut thinned = service.map(GatewayService::zones).unwrap_or_default();
    thinned.retain(|it| it.lacking() > 0);
    let (zones, (running, expected)) = match thinned.as_slice() {
        _ if !lost.is_empty() => (&lost[..], (0, 0)),
        [only] if only.name.is_some() => (&thinned[..], (only.running.len(), only.expected)),
        _ => (&[][..], service.map_or((0, 0), GatewayService::counts)),
    };
    let names: Vec<&Name> = zones.iter().filter_map(|it| it.name.as_ref()).collect();
    let down = expected.saturating_sub(running);
    let number = if running == 0 { 1 } else { expected };
    let what = name_gateways(catalog, kind.as_str(), number, &names);
    tr!(catalog, "gateways-title", what, running, down, expected)
}

/// Returns, for example, `S3 gateways`, or `S3 gateway of zone east`.
fn name_gateways(catalog: &Catalog, kind: &str, count: usize, zones: &[&Name]) -> String {
    let what = tr!(catalog, "gateways", kind, number = count);
    if zones.is_empty() {
        return what;
    }
    let (number, names) = (zones.len(), list_zones(catalog, zones));
    if kind == GatewayKind::Nvmeof.as_str() {
        tr!(catalog, "gateways-of-groups", what, number, names)
    } else {
        tr!(catalog, "gateways-of-zones", what, number, names)
    }
}

/// Takes a [`GatewaySubject`].
pub(super) fn name_gateway_service(catalog: &Catalog, subject: &Name) -> String {
    let gateways @ GatewaySubject { kind, zone } = GatewaySubject::parse(subject);
    match zone {
        None => name_gateways(catalog, kind, 1, &[]),
        Some("") => {
            let what = name_gateways(catalog, kind, 1, &[]);
            tr!(catalog, "gateways-of-unknown-zone", what)
        }
        Some(name) if gateways.is_ingress() => tr!(
            catalog,
            "ingress-of",
            kind,
            name = quote_word(catalog, Name::from(name))
        ),
        Some(name) if gateways.is_nfs() => tr!(
            catalog,
            "nfs-server-of",
            name = quote_word(catalog, Name::from(name))
        ),
        Some(zone) => name_gateways(catalog, kind, 1, &[&zone.into()]),
    }
}

/// Names the file systems that are in this `state`, as in `file system cephfs`.
pub(super) fn name_file_systems(
    catalog: &Catalog,
    cluster: &Cluster,
    state: Restriction,
) -> String {
    let (number, names) = count_and_list(catalog, file_systems_in(cluster, state), MAX_NAMES);
    tr!(catalog, "file-systems", number, names)
}

/// Returns, for example, `file system cephfs is offline`.
pub(super) fn describe_file_systems(
    catalog: &Catalog,
    cluster: &Cluster,
    state: Restriction,
) -> String {
    let named = named_file_systems(catalog, &file_systems_in(cluster, state), state);
    named.unwrap_or_else(|| match state {
        Restriction::FileSystemOffline => tr!(catalog, "health-fs-offline"),
        Restriction::FileSystemReadOnly => tr!(catalog, "health-fs-read-only"),
        _ => tr!(catalog, "health-fs-degraded"),
    })
}

fn named_file_systems(
    catalog: &Catalog,
    names: &BTreeSet<Name>,
    state: Restriction,
) -> Option<String> {
    let (number, names) = count_and_list(catalog, names, MAX_NAMES);
    let what = tr!(catalog, "file-systems", number, names);
    let state = state.selector();
    (number > 0).then(|| tr!(catalog, "file-system-title", what, number, state))
}
