//! Says in plain words what Ceph's health checks and missing gateways mean.

use std::collections::BTreeSet;

use super::phrases::{list_first, quote_word};
use super::selector::Selector as _;
use crate::facts::{Gateway, GatewayKind, OsdId};
use crate::i18n::Catalog;
use crate::monitor::Category;
use crate::monitor::cluster::Cluster;
use crate::monitor::codes::{laggy, subjects};
use crate::monitor::diagnosis::{FailedDaemon, file_system_name};
use crate::monitor::effect::{Effect, Restriction, spare_monitors};
use crate::monitor::memory::gateways::GatewayService;
use crate::monitor::problems::entity::{Entity, Name};
use crate::monitor::problems::finding::Finding;
use crate::text::{one_line, sanitize_name, shell_quote};
use crate::tr;

/// A step names at most this many OSDs of a placement group.
const MAX_ACTING: usize = 12;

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
        return Some(tr!(catalog, "disk-error-title", osd = osd.to_string()));
    }
    let row = finding.row(entity);
    let restriction = row.and_then(|row| row.restriction);
    let of_file_system = restriction.filter(|it| Restriction::OF_FILE_SYSTEMS.contains(it));
    let named = of_file_system
        .and_then(|state| named_file_systems(catalog, &file_systems_of(cluster, finding), state));
    let is_total = restriction == Some(Restriction::Pools)
        && cluster
            .assessment()
            .consequences
            .has(Restriction::Everything);
    match (entity, finding.effect, row.and_then(|row| row.title)) {
        _ if named.is_some() => named,
        (Entity::Gateways(kind), ..) => Some(describe_gateways(catalog, cluster, *kind)),
        (_, Some(Effect::Monitors { down, all }), _) => {
            let spare = spare_monitors(down, all);
            let missing = cluster.missing_monitors();
            let number = if missing.len() == down { down } else { 0 };
            let names = list_first(
                catalog,
                missing.iter().map(|it| quote_word(catalog, it)),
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
        (_, Some(effect @ Effect::MonitorDisk), _) => Some(match list_monitors(catalog, finding) {
            Some((number, names)) => tr!(catalog, "monitors-may-stop", number, names),
            None => tr!(catalog, "effect", effect = effect.selector()),
        }),
        (.., Some(title)) => Some(catalog.message(title, &[])),
        _ if is_total => Some(tr!(catalog, "effect-everything")),
        (_, None | Some(Effect::SlowDisk | Effect::Hardware | Effect::Daemon), _) => None,
        (_, Some(effect), _) => Some(tr!(catalog, "effect", effect = effect.selector())),
    }
}

/// Returns, for example, `monitor node3 is down, and Ceph needs the other 2`.
pub(crate) fn describe_last_monitors(catalog: &Catalog, cluster: &Cluster) -> String {
    let missing = cluster.missing_monitors();
    let left = cluster.topology.monitors.difference(&missing).count();
    let names = list_first(
        catalog,
        missing.iter().map(|it| quote_word(catalog, it)),
        MAX_NAMES,
    );
    tr!(
        catalog,
        "last-monitors",
        number = missing.len(),
        names,
        left
    )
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
    let daemons = failed_daemons(finding);
    let is_enough = finding.row(entity).is_some_and(|row| row.is_title_enough);
    let detailed = match entity {
        _ if entity.is_client_secret() => return vec![summary],
        // Always say who gets no alerts, even in a short subject.
        Entity::Contact(name) => return vec![with(&name.to_string())],
        Entity::Gateways(kind) => vec![with(&list_gateways(
            catalog,
            missing_gateways(cluster, *kind),
        ))],
        Entity::Disk(_) | Entity::Job(_) => vec![with(text), with(&entity.to_string())],
        // The reason under "Urgent" says what may follow.
        _ if finding.effect == Some(Effect::MonitorDisk) => {
            let title = tr!(catalog, "monitor-disk-title");
            let named = list_monitors(catalog, finding)
                .map(|(_, names)| tr!(catalog, "title-names", what = title.as_str(), names));
            return named.into_iter().chain([title]).collect();
        }
        _ if !daemons.is_empty() => vec![with(&list_first(catalog, daemons, MAX_NAMES))],
        _ if is_enough || finding.disk_error.is_some() => Vec::new(),
        _ if text.is_empty() => vec![with(&entity.to_string())],
        // Only Ceph's words say what this is, so they stay even if they must be cut.
        _ if meaning(catalog, cluster, entity, finding).is_none() => return vec![with(text)],
        _ => vec![with(text)],
    };
    detailed.into_iter().chain([what.clone()]).collect()
}

/// Returns a step of the table of codes, with the names from Ceph's `details` filled in. Words in
/// capitals stand for those that are unknown.
pub(crate) fn fill_step(catalog: &Catalog, step: &str, details: &[String]) -> String {
    // "pg 2.0 is active+clean+inconsistent", "mds.a(mds.0): 5 slow requests", "host node2 (…)
    // failed"
    let name_after = |start: &str, unknown: &str| {
        let mut rests = details
            .iter()
            .filter_map(|line| line.trim_start().strip_prefix(start));
        let name = rests.find_map(|rest| rest.split([' ', '(', ':', ',']).next());
        name.map_or(unknown.to_owned(), |it| shell_quote(&sanitize_name(it)))
    };
    // "pg 2.0 is active+clean+inconsistent, acting [3,14,27]"
    let acting = details
        .iter()
        .find_map(|line| line.split_once("acting [")?.1.split_once(']'));
    let ids = acting.into_iter().flat_map(|(ids, _)| ids.split(','));
    let osds: Vec<OsdId> = ids
        .filter_map(|id| id.parse::<i32>().ok())
        .filter(|id| *id != i32::MAX)
        .map(|id| OsdId(id.into()))
        .collect();
    let server = reporting_metadata_server(details).map(|it| shell_quote(&sanitize_name(it)));
    let values = [
        ("number", osds.len().into()),
        ("osds", list_first(catalog, osds, MAX_ACTING).into()),
        ("group", name_after("pg ", "ID").into()),
        (
            "mds",
            server.unwrap_or_else(|| name_after("mds.", "NAME")).into(),
        ),
        ("monitor", name_after("mon.", "NAME").into()),
        ("osd", name_after("osd.", "N").into()),
        ("host", name_after("host ", "HOST").into()),
    ];
    catalog.message(step, &values)
}

pub(crate) fn reporting_metadata_server(details: &[String]) -> Option<&str> {
    details.iter().find_map(|line| metadata_server_of(line))
}

/// Returns `a` for a line that begins with `mds.a(mds.0)`, or on Ceph 14 with `mdsa(mds.0)`.
fn metadata_server_of(line: &str) -> Option<&str> {
    let name = line.split_once("(mds.")?.0.strip_prefix("mds")?;
    Some(name.trim_start_matches('.'))
}

/// Returns the file systems that a finding names, and those whose metadata servers it names.
pub(crate) fn file_systems_of(cluster: &Cluster, finding: &Finding) -> BTreeSet<Name> {
    let lines = || finding.details.iter().map(String::as_str);
    let served = lines()
        .filter_map(metadata_server_of)
        .chain(laggy::servers(&finding.check.summary))
        .filter_map(|it| cluster.diagnosis.file_systems.get(&Name::from(it)));
    let named = lines().filter_map(file_system_name).map(Name::from);
    named.chain(served.cloned()).collect()
}

/// Says what the metadata servers have to do with a file system that is offline or read-only.
pub(crate) fn describe_metadata_fault(
    catalog: &Catalog,
    cluster: &Cluster,
    state: Restriction,
) -> Option<String> {
    let (number, names) = file_system_names(catalog, cluster, state);
    let what = tr!(catalog, "file-systems", number, names);
    match state {
        Restriction::FileSystemOffline => Some(tr!(catalog, "cause-no-mds", what)),
        Restriction::FileSystemReadOnly => Some(tr!(catalog, "cause-read-only-mds", what)),
        _ => None,
    }
}

/// Lists the monitors that a health check names. Returns `None` if it names none.
fn list_monitors(catalog: &Catalog, finding: &Finding) -> Option<(usize, String)> {
    let lines = finding.details.iter().chain([&finding.check.summary]);
    let daemons: BTreeSet<String> = lines.flat_map(|it| subjects::names(it)).collect();
    let monitors = daemons.iter().filter_map(|it| it.strip_prefix("mon."));
    let names: Vec<String> = monitors.map(|it| quote_word(catalog, it)).collect();
    (!names.is_empty()).then(|| (names.len(), list_first(catalog, &names, MAX_NAMES)))
}

/// Returns the names of the daemons that cephadm calls failed.
pub(crate) fn failed_daemons(finding: &Finding) -> Vec<String> {
    let daemons = finding
        .details
        .iter()
        .filter_map(|it| FailedDaemon::parse(it));
    daemons.map(|it| sanitize_name(it.name)).collect()
}

/// Returns, for example, `no S3 gateway is running`, or `1 of 2 S3 gateways of zone east down`.
pub(super) fn describe_gateways(catalog: &Catalog, cluster: &Cluster, kind: GatewayKind) -> String {
    let service = cluster.gateways.get(&kind);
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
fn name_gateways(catalog: &Catalog, kind: &str, number: usize, zones: &[&Name]) -> String {
    let what = tr!(catalog, "gateways", kind, number);
    if zones.is_empty() {
        return what;
    }
    tr!(
        catalog,
        "gateways-of-zones",
        what,
        number = zones.len(),
        names = list_zones(catalog, zones)
    )
}

/// Names the subject of a prediction: `rgw`, `rgw/east`, or `rgw/` if the zone is not known.
pub(super) fn name_gateway_service(catalog: &Catalog, subject: &Name) -> String {
    match subject.0.split_once('/') {
        None => name_gateways(catalog, &subject.0, 1, &[]),
        Some((kind, "")) => {
            let what = name_gateways(catalog, kind, 1, &[]);
            tr!(catalog, "gateways-of-unknown-zone", what)
        }
        Some((kind, zone)) => name_gateways(catalog, kind, 1, &[&zone.into()]),
    }
}

pub(super) fn list_zones(catalog: &Catalog, zones: &[&Name]) -> String {
    list_first(
        catalog,
        zones.iter().map(|it| quote_word(catalog, it)),
        MAX_NAMES,
    )
}

/// While zones have no gateway, it returns only theirs.
pub(crate) fn missing_gateways(cluster: &Cluster, kind: GatewayKind) -> Vec<&Gateway> {
    let service = cluster.gateways.get(&kind);
    let lost = service.map(GatewayService::lost_zones).unwrap_or_default();
    if lost.is_empty() {
        service
            .into_iter()
            .flat_map(GatewayService::missing)
            .collect()
    } else {
        lost.into_iter().flat_map(|it| it.missing).collect()
    }
}

/// Returns, for example, `s3.a on node1 and s3.b on node2`.
pub(crate) fn list_gateways<'a>(
    catalog: &Catalog,
    gateways: impl IntoIterator<Item = &'a Gateway>,
) -> String {
    let names = gateways.into_iter().map(|Gateway { host, id, .. }| {
        match [id, host].map(|name| name.as_deref().map(sanitize_name)) {
            [Some(name), Some(host)] => {
                // Names such as "main" would read as words.
                let is_word = name.chars().all(char::is_alphabetic);
                let name = if is_word {
                    tr!(catalog, "quoted", name)
                } else {
                    name
                };
                tr!(catalog, "on-host", name, host)
            }
            [id, host] => id.or(host).unwrap_or_default(),
        }
    });
    match &names.collect::<Vec<_>>()[..] {
        [list, last] => tr!(catalog, "list-and", list, last),
        names => list_first(catalog, names, MAX_NAMES),
    }
}

/// Returns the file systems that are in this `state`: how many are known by name, and their names.
pub(super) fn file_system_names(
    catalog: &Catalog,
    cluster: &Cluster,
    state: Restriction,
) -> (usize, String) {
    let names = file_systems_in(cluster, state);
    (
        names.len(),
        list_first(
            catalog,
            names.iter().map(|it| quote_word(catalog, it)),
            MAX_NAMES,
        ),
    )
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

fn file_systems_in(cluster: &Cluster, state: Restriction) -> BTreeSet<Name> {
    cluster
        .active(Category::Health)
        .filter_map(|(entity, problem)| {
            let finding = problem.detail.finding()?;
            (finding.row(entity)?.restriction == Some(state)).then_some(finding)
        })
        .flat_map(|it| file_systems_of(cluster, it))
        .collect()
}

fn named_file_systems(
    catalog: &Catalog,
    names: &BTreeSet<Name>,
    state: Restriction,
) -> Option<String> {
    let number = names.len();
    let names = list_first(
        catalog,
        names.iter().map(|it| quote_word(catalog, it)),
        MAX_NAMES,
    );
    let what = tr!(catalog, "file-systems", number, names);
    let state = state.selector();
    (number > 0).then(|| tr!(catalog, "file-system-title", what, number, state))
}
