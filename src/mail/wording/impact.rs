//! Writes the lines "Clients" and "Data". They reassure only as far as something is known.

use std::time::Duration;

use super::findings::{describe_gateways, file_system_names};
use super::phrases::{format_estimate, list, list_iscsi_disks};
use super::selector::Selector as _;
use crate::facts::{CheckErrorKind, Flag};
use crate::i18n::Catalog;
use crate::monitor::Category;
use crate::monitor::assessment::clients::IscsiAccess;
use crate::monitor::cluster::Cluster;
use crate::monitor::diagnosis::margins::{PoolList, PoolMargin};
use crate::monitor::diagnosis::placement::Placement;
use crate::monitor::effect::{Effect, Outlook, Restriction};
use crate::monitor::harm::{Harm, Urgency};
use crate::monitor::memory::impact::{ClientAccess, DataRedundancy, Impact};
use crate::monitor::problems::problem::ProblemDetail;
use crate::tr;

/// The line "Clients" names at most this many pools.
const MAX_POOLS: usize = 4;

pub(crate) fn describe_clients(catalog: &Catalog, cluster: &Cluster) -> String {
    let by_ceph = cluster.ceph_client_access();
    let services = services_out_of_reach(catalog, cluster, by_ceph);
    let is_only_of_services = by_ceph.seems_fine()
        || by_ceph == ClientAccess::Unknown
        || is_only_of_file_system(cluster, by_ceph);
    let is_needed = services.is_empty() || !is_only_of_services;
    let of_ceph = is_needed.then(|| describe_access(catalog, cluster, by_ceph));
    of_ceph
        .into_iter()
        .chain(services)
        .reduce(|first, then| tr!(catalog, "clauses", first, then))
        .unwrap_or_default()
}

/// Returns whether clients suffer only because of a file system.
pub(super) fn is_only_of_file_system(cluster: &Cluster, access: ClientAccess) -> bool {
    use Restriction::{Everything, Full, Paused, Pools, WritesPaused};
    let found = &cluster.consequences;
    let others = [Paused, WritesPaused, Everything, Pools, Full];
    matches!(access, ClientAccess::Unreachable | ClientAccess::ReadOnly)
        && found.file_system().is_some()
        && !others.into_iter().any(|it| found.has(it))
}

/// Returns a clause for each file system, kind of gateway and iSCSI disk that clients cannot use.
fn services_out_of_reach(
    catalog: &Catalog,
    cluster: &Cluster,
    access: ClientAccess,
) -> Vec<String> {
    let found = &cluster.consequences;
    let mut clauses = Vec::new();
    let is_all_said = found.has(Restriction::Paused) || found.has(Restriction::Everything);
    // Another metadata server usually takes over within seconds.
    if let Some(state) = found.file_system()
        && access != ClientAccess::Pausing
        && !is_all_said
    {
        let (number, names) = file_system_names(catalog, cluster, state);
        let what = tr!(catalog, "file-systems", number, names);
        let state = state.selector();
        clauses.push(tr!(catalog, "clients-file-system", state, what));
    }
    for (kind, service) in &cluster.gateways {
        if service.is_lost(*kind) {
            clauses.push(tr!(catalog, "clients-no-gateway", kind = kind.as_str()));
        }
    }
    if let IscsiAccess::Unreachable(disks) = cluster.iscsi_access() {
        let disks = list_iscsi_disks(catalog, &disks, 10);
        clauses.push(tr!(catalog, "clients-iscsi-unreachable", disks));
    }
    clauses
}

pub(crate) fn has_no_manager(cluster: &Cluster) -> bool {
    cluster.active(Category::Other).any(|(_, problem)| {
        matches!(&problem.detail, ProblemDetail::CheckFailed(why) if why.kind() == CheckErrorKind::NoManager)
    })
}

/// Says whether clients reach the pools.
fn describe_access(catalog: &Catalog, cluster: &Cluster, access: ClientAccess) -> String {
    let has = |restriction| cluster.consequences.has(restriction);
    let pools = &cluster.consequences.pools;
    let clients = match access {
        ClientAccess::Fine => return describe_working_clients(catalog, cluster),
        ClientAccess::Unreachable if has(Restriction::Paused) => {
            return tr!(catalog, "clients-paused");
        }
        ClientAccess::Unreachable if has(Restriction::Everything) => {
            return tr!(catalog, "clients-reach-nothing");
        }
        ClientAccess::ReadOnly if has(Restriction::WritesPaused) => {
            return tr!(catalog, "clients-writes-paused");
        }
        ClientAccess::ReadOnly if !has(Restriction::Full) => {
            return tr!(catalog, "clients-were-read-only");
        }
        ClientAccess::Unknown if cluster.recent_harm.harm == Harm::Waiting => {
            ClientAccess::Waiting.selector()
        }
        ClientAccess::Unknown if pools.in_doubt.count > 0 => {
            let (number, names) = list_pools(catalog, &pools.in_doubt);
            return tr!(catalog, "clients-of-pools-in-doubt", number, names);
        }
        ClientAccess::Unknown if has_no_manager(cluster) => "NoManager",
        ClientAccess::Unknown if has(Restriction::Unverified) => {
            return tr!(catalog, "clients-unverified");
        }
        ClientAccess::Unknown if cluster.clients_were_fine => ClientAccess::WereFine.selector(),
        ClientAccess::Unreachable if pools.blocked.count > 0 => {
            let (number, names) = list_pools(catalog, &pools.blocked);
            return tr!(catalog, "clients-of-pools", number, names);
        }
        other => other.selector(),
    };
    tr!(catalog, "clients", clients)
}

/// Returns the number of these pools, and the names of the first.
fn list_pools(catalog: &Catalog, pools: &PoolList) -> (usize, String) {
    let shown = pools.names.iter().take(MAX_POOLS);
    let named = list(catalog, shown.clone());
    let names = match pools.count.saturating_sub(shown.count()) {
        0 => named,
        number => tr!(catalog, "list-and-more", list = named, number),
    };
    (pools.count, names)
}

/// Says that Ceph serves all data, and what that does not cover.
fn describe_working_clients(catalog: &Catalog, cluster: &Cluster) -> String {
    let mut gateways = cluster.gateways.iter();
    let thinned =
        gateways.find(|(kind, it)| kind.serves_clients() && it.missing().next().is_some());
    let has_failed_daemon = cluster.active(Category::Health).any(|(entity, problem)| {
        entity.health_code().is_some() && problem.detail.effect() == Some(Effect::Daemon)
    });
    let has_lost_data = cluster.active(Category::Health).any(|(_, problem)| {
        let finding = problem.detail.finding();
        finding.is_some_and(|it| it.effect == Some(Effect::Damaged) && it.urgency() == Urgency::Now)
    });
    match (cluster.iscsi_access(), thinned) {
        (IscsiAccess::Ending, _) => tr!(catalog, "clients-iscsi-ending"),
        _ if has_lost_data => tr!(catalog, "clients-damaged-data"),
        _ if cluster.consequences.has(Restriction::SlowRequests) => tr!(catalog, "clients-slow"),
        (_, Some((kind, _))) => {
            let what = describe_gateways(catalog, cluster, *kind);
            tr!(catalog, "clients-fewer-gateways", what)
        }
        _ if has_failed_daemon => tr!(catalog, "clients-failed-daemon"),
        (IscsiAccess::Unknown, _) => tr!(catalog, "clients-iscsi-unknown"),
        _ => tr!(catalog, "clients", clients = ClientAccess::Fine.selector()),
    }
}

/// Returns, for example, `16 % of the copies are missing; Ceph is restoring them`.
pub(crate) fn describe_data(catalog: &Catalog, cluster: &Cluster, impact: &Impact) -> String {
    let found = &cluster.consequences;
    let mut dangers = Vec::new();
    if found.stranded_groups > 0 {
        dangers.push(tr!(
            catalog,
            "data-stranded",
            number = found.stranded_groups
        ));
    }
    if found.unfound_objects > 0 {
        dangers.push(tr!(catalog, "data-unfound", number = found.unfound_objects));
    }
    if found.unrepaired_groups > 0 {
        dangers.push(tr!(
            catalog,
            "data-unrepaired",
            number = found.unrepaired_groups
        ));
    }
    let worst = found
        .pools
        .worst
        .as_ref()
        .filter(|_| impact.data != DataRedundancy::Complete);
    let margin = worst.map(|it| describe_margin(catalog, it));
    let parts: Vec<String> = if found.is_data_stranded() || !dangers.is_empty() {
        // A pool that lacks only some copies must not distract from data that has none.
        let is_telling = worst.is_some_and(|it| it.spare_for_data().is_none());
        dangers
            .into_iter()
            .chain(margin.filter(|_| is_telling))
            .collect()
    } else {
        margin
            .into_iter()
            .chain([describe_copies(catalog, cluster, impact)])
            .collect()
    };
    let sentences = parts.into_iter();
    sentences
        .reduce(|first, then| tr!(catalog, "sentences", first, then = capitalize(&then)))
        .unwrap_or_default()
}

fn capitalize(text: &str) -> String {
    let mut chars = text.chars();
    let first = chars.next().into_iter().flat_map(char::to_uppercase);
    first.chain(chars).collect()
}

/// Returns, for example, `pool vms has 2 of 3 copies left; one more failure can stop its clients`.
fn describe_margin(catalog: &Catalog, margin: &PoolMargin) -> String {
    let pool = margin.pool.to_string();
    let (outlook, number) = match (margin.spare_for_data(), margin.spare_for_clients()) {
        (None, _) => return tr!(catalog, "margin-none", pool),
        (Some(0), _) => ("LastCopy", 0),
        (Some(spare), None) => ("Blocked", spare),
        (Some(_), Some(0)) => ("LastForClients", 0),
        (Some(_), Some(spare)) => ("Spare", spare),
    };
    let PoolMargin { left, size, .. } = *margin;
    let coded = margin.data_chunks.is_some().selector();
    tr!(catalog, "margin", pool, left, size, coded, outlook, number)
}

fn describe_copies(catalog: &Catalog, cluster: &Cluster, impact: &Impact) -> String {
    let copies = match impact.missing_percent {
        None => tr!(catalog, "copies-some"),
        Some(percent) => tr!(catalog, "copies-percent", percent),
    };
    if let Some(seconds) = cluster.consequences.repair_seconds {
        let range = format_estimate(catalog, Duration::from_secs(seconds));
        return tr!(catalog, "data-restored-in", copies, range);
    }
    let placement = cluster.consequences.placement.as_ref();
    let flags = flags_blocking_recovery(cluster);
    let answer = match (impact.data, placement) {
        (DataRedundancy::Missing, Some(known)) if known.outlook.is_certainly_stuck() => {
            describe_obstacle(catalog, known, copies)
        }
        (DataRedundancy::Awaited, Some(doubt)) if doubt.outlook != Outlook::Restores => {
            describe_obstacle(catalog, doubt, copies)
        }
        (DataRedundancy::Awaited, None) => tr!(catalog, "data-place-unknown", copies),
        // Ceph restores nothing of an OSD that is down but not yet out.
        (DataRedundancy::Restoring, _) if impact.awaited_osds > 0 => {
            tr!(catalog, "data-partly-restoring", copies)
        }
        (data, _) => tr!(catalog, "data", data = data.selector(), copies),
    };
    if impact.data != DataRedundancy::Missing || flags.is_empty() {
        return answer;
    }
    let why = tr!(catalog, "flags-set", flags = list(catalog, flags));
    answer + &tr!(catalog, "notes", notes = why)
}

/// Says that these `copies` are missing, and why Ceph will not restore them, or may not.
fn describe_obstacle(catalog: &Catalog, placement: &Placement, copies: String) -> String {
    let [pool, domain, flagged] = [&placement.pool, &placement.domain, &placement.flagged]
        .map(|name| name.as_ref().map(ToString::to_string).unwrap_or_default());
    let outlook = placement.outlook.selector();
    tr!(
        catalog,
        "data-not-restored",
        outlook,
        copies,
        pool,
        domain,
        flagged
    )
}

pub(crate) fn flags_blocking_recovery(cluster: &Cluster) -> Vec<&'static str> {
    [Flag::Noout, Flag::Nobackfill, Flag::Norecover]
        .into_iter()
        .filter(|flag| cluster.maintenance.flags.contains(flag))
        .map(Flag::as_str)
        .collect()
}

/// Returns the lines "Clients" and "Data" of a mail. They say whether clients can read and write,
/// and whether all data is there. Returns no lines if petanotify does not ask Ceph.
pub(crate) fn impact_lines(catalog: &Catalog, cluster: &Cluster) -> Vec<(String, String)> {
    let Some(impact) = cluster.overall_impact() else {
        return Vec::new();
    };
    let clients = describe_clients(catalog, cluster);
    let data = describe_data(catalog, cluster, &impact);
    vec![
        (tr!(catalog, "answer-clients"), clients),
        (tr!(catalog, "answer-data"), data),
    ]
}
