//! Draws the answer of `petanotify ok-to-stop`.

use super::risks::name_part;
use std::collections::HashSet;

use crate::facts::Part;
use crate::foresight::services::ServiceKind;
use crate::foresight::stopping::health::Complaint;
use crate::foresight::stopping::{StopObstacle, StopVerdict};
use crate::i18n::Catalog;
use crate::monitor::cluster::services::gateways::GATEWAYS;
use crate::monitor::diagnosis::margins::PoolMargin;
use crate::terminal::Style;
use crate::text::name::Name;
use crate::text::{count, format_duration, list_first, one_line, sanitize_name};
use crate::wording::phrases::{format_osd_ids, quote_word};
use crate::wording::risks::describe_service;

const MAX_NAMES: usize = 8;

const MAX_REASONS: usize = 20;

const ACCEPT_NFS_PAUSE: &str = "If the NFS clients may pause, and NFS is the only reason above, stop \
    anyway. Expect an urgent alert, even if the node is silenced. To always accept the pause, add \
    \"GATEWAYS\" to checks.health.ignore; that also ends all alerts about NFS and other gateways.";

pub(crate) fn name_nodes(nodes: &[String]) -> String {
    list_first(nodes.iter().map(|it| sanitize_name(it)), MAX_NAMES)
}

pub(crate) fn render(
    verdict: &StopVerdict,
    nodes: &[String],
    style: &Style,
    catalog: &Catalog,
) -> String {
    let nodes = name_nodes(nodes);
    if verdict.is_yes() {
        let note = if verdict.stops_last_manager {
            " No manager will be left, so Ceph will not tell the state of the data meanwhile."
        } else {
            ""
        };
        let servers = &verdict.stopped_nfs_servers;
        let state = if !servers.is_empty() {
            let names = list_first(servers.iter().map(Name::to_string), MAX_NAMES);
            &format!(
                "Ceph will go on, but the clients of {names} may pause until their server is back."
            )
        } else if verdict.cautions.is_empty() {
            "the cluster has healed, and clients will go on."
        } else {
            "all copies and services that clients need will be left."
        };
        let mut text = style.wrap_beside("", &format!("ok to stop {nodes}: {state}{note}"));
        if !verdict.cautions.is_empty() {
            text += "But the cluster is not well, and clients may notice that:\n";
        }
        for caution in &verdict.cautions {
            text += &style.wrap_beside("  ", &quote(caution));
        }
        return text;
    }
    let mut text = style.bold(&format!("not ok to stop {nodes}:")) + "\n";
    let mut seen = HashSet::new();
    let mut reasons: Vec<String> = verdict
        .obstacles()
        .map(|it| describe(it, catalog))
        .collect();
    reasons.retain(|it| seen.insert(it.clone()));
    for reason in reasons.iter().take(MAX_REASONS) {
        text += &style.wrap_beside("  ", reason);
    }
    if let more @ 1.. = reasons.len().saturating_sub(MAX_REASONS) {
        text += &format!("  and {more} more, which --json lists\n");
    }
    if !verdict.lasting.is_empty() {
        text += "Waiting cannot help.";
        let is_built_so = |it: &StopObstacle| {
            matches!(
                it,
                StopObstacle::PoolStops(_) | StopObstacle::ServiceStops(_)
            )
        };
        if verdict.lasting.iter().any(is_built_so) {
            text += " For remedies: petanotify risks";
        }
        text.push('\n');
    }
    if (verdict.passing.iter()).any(|it| stops(it, Part::Nfs) || stops(it, Part::Ingress)) {
        text += "First bring back the service's other servers, or wait for them:\n";
        for caution in verdict.cautions.iter().filter(|it| it.code.0 == GATEWAYS) {
            text += &style.wrap_beside("  ", &one_line(&caution.summary));
        }
    }
    if verdict.obstacles().any(|it| stops(it, Part::Nfs)) {
        text += &style.wrap_beside("", ACCEPT_NFS_PAUSE);
    }
    text
}

fn stops(obstacle: &StopObstacle, part: Part) -> bool {
    matches!(obstacle, StopObstacle::ServiceStops(it) if it.kind.part_of(&it.subject) == part)
}

pub(crate) fn quote(complaint: &Complaint) -> String {
    format!("{} ({})", one_line(&complaint.summary), complaint.code)
}

/// Returns the name for `--json`.
pub(crate) fn kind(obstacle: &StopObstacle) -> &'static str {
    match obstacle {
        StopObstacle::UnknownNode { .. } | StopObstacle::UnknownOsd(_) => "unknown-node",
        StopObstacle::Unknown(..)
        | StopObstacle::PoolUncertain(_)
        | StopObstacle::SiteUncertain { .. }
        | StopObstacle::NotUnderstood(_) => "cannot-tell",
        StopObstacle::PoolStops(_) => "pool-stops",
        StopObstacle::ServiceStops(lost) => lost.kind.as_str(),
        StopObstacle::Nodown => "nodown",
        StopObstacle::GroupsDamaged(_) => "damaged",
        StopObstacle::TooFewPlaces(_)
        | StopObstacle::OsdsDown(_)
        | StopObstacle::OsdsUnresponsive(_)
        | StopObstacle::NodesDown(_)
        | StopObstacle::MembersDown(..)
        | StopObstacle::ConsulUnsettled
        | StopObstacle::GroupsUnhealed(_)
        | StopObstacle::Unhealthy(_)
        | StopObstacle::Changed(_)
        | StopObstacle::SlowLook(_) => "not-healed",
    }
}

pub(crate) fn describe(obstacle: &StopObstacle, catalog: &Catalog) -> String {
    let list = |names: &[Name]| list_first(names.iter().map(Name::to_string), MAX_NAMES);
    let pool = |it: &PoolMargin| format!("pool {}", quote_word(catalog, &it.pool));
    let left = |it: &PoolMargin| {
        let copies = if it.data_chunks.is_some() {
            "chunks"
        } else {
            "copies"
        };
        format!("{} of {} {copies}", it.left, it.size)
    };
    match obstacle {
        StopObstacle::UnknownNode { name, nearest } => {
            let hint = nearest.as_ref().map(|it| format!("; the nearest is {it}"));
            format!("no node is called {name}{}", hint.unwrap_or_default())
        }
        StopObstacle::UnknownOsd(id) => format!("there is no {id}"),
        StopObstacle::SiteUncertain { kind, machines } => format!(
            "cannot tell: clients may depend on {}, which CRUSH has in no {kind}",
            list(machines)
        ),
        StopObstacle::Unhealthy(it) => format!("clients are affected or in danger: {}", quote(it)),
        StopObstacle::NotUnderstood(it) => {
            format!(
                "cannot tell what this error means for clients: {}",
                quote(it)
            )
        }
        StopObstacle::Unknown(None, why) => format!("cannot tell: {}", one_line(why)),
        StopObstacle::Unknown(Some(part), why) => {
            format!("cannot judge {}: {}", name_part(*part), one_line(why))
        }
        StopObstacle::PoolStops(it) => format!(
            "the clients of {} would stop: {} would be left, and min_size is {}",
            pool(it),
            left(it),
            it.min_size
        ),
        StopObstacle::PoolUncertain(it) => format!(
            "cannot judge {}: {} would be left, and for this pool it matters which",
            pool(it),
            left(it)
        ),
        StopObstacle::ServiceStops(it) => {
            describe_service(catalog, it.kind, &[&it.subject], (it.left, it.all))
        }
        StopObstacle::Nodown => {
            "the flag nodown is set, so clients would wait for OSDs that have stopped".to_owned()
        }
        StopObstacle::TooFewPlaces(it) => format!(
            "{} cannot heal: its CRUSH rule has places for {}",
            pool(it),
            left(it)
        ),
        StopObstacle::OsdsDown(ids) => format!(
            "{} down: {}",
            count(ids.len(), "OSD"),
            format_osd_ids(catalog, ids)
        ),
        StopObstacle::OsdsUnresponsive(ids) => format!(
            "no reports from {} and no other sign of life, although Ceph's map says up",
            format_osd_ids(catalog, ids)
        ),
        StopObstacle::NodesDown(names) => {
            format!("{} down: {}", count(names.len(), "node"), list(names))
        }
        StopObstacle::MembersDown(kind, names) => {
            let what = match kind {
                ServiceKind::Monitors => "monitors out of the quorum",
                ServiceKind::Consul => "Consul's servers down",
                ServiceKind::Iscsi => "iSCSI disks with a path that no node serves",
                ServiceKind::MetadataServers => "metadata servers not active",
                ServiceKind::Gateways => "gateways missing",
                ServiceKind::Managers => "managers missing",
            };
            format!("{what}: {}", list(names))
        }
        StopObstacle::ConsulUnsettled => {
            "Consul has no leader, or does not count all its servers yet".to_owned()
        }
        StopObstacle::GroupsUnhealed(number) => format!(
            "{} not active with all copies",
            count(*number, "placement group")
        ),
        StopObstacle::GroupsDamaged(number) => {
            format!("{} with a damaged copy", count(*number, "placement group"))
        }
        StopObstacle::Changed(part) => {
            let what = match part {
                Part::Placement => "an OSD has just started or stopped".to_owned(),
                Part::Monitors => "the monitors have just held an election".to_owned(),
                Part::Consul => "Consul's members have just changed".to_owned(),
                _ => format!("the {} have just changed", name_part(*part)),
            };
            format!("{what}, so the cluster is not at rest")
        }
        StopObstacle::SlowLook(took) => format!(
            "the cluster took {} to answer, so a daemon may have just failed",
            format_duration(*took)
        ),
    }
}
