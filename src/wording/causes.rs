//! Words the cause of a fault, for the answers "Cause" and "Also".

use std::collections::BTreeSet;

use super::findings::{describe_last_monitors, meaning, name_file_systems};
use super::fullness::name_fullest_osd;
use super::lines::LineWriter;
use super::maintenance::describe_silenced_failure;
use super::osd_causes::describe_suspect;
use super::phrases::{
    self, MAX_LISTED, count_and_list, format_osd_ids, format_osd_ranges, list_gateways, quote_word,
};
use super::selector::Selector as _;
use super::titles::cause_titles;
use crate::i18n::Catalog;
use crate::monitor::diagnosis::symptoms::{CommonSuspect, Sign};
use crate::monitor::effect::Restriction;
use crate::monitor::problems::entity::Entity;
use crate::monitor::situation::Quorum;
use crate::notify::compare::diff::ProblemRef;
use crate::text::{display_width, one_line};
use crate::tr;
use crate::triage::causes::{Cause, Culprit, Fault, NodesDown, OsdReason, OsdsDown};
use crate::triage::groups::CauseGroup;

/// With more or longer names, the answer only counts the nodes.
const MAX_NODES: usize = 4;
const MAX_NAME_COLUMNS: usize = 56;

/// If more OSDs are down for other reasons, the answer only counts them.
const MAX_FURTHER_OSDS: usize = 3;

/// The words for one fault.
#[derive(Default)]
pub(crate) struct CauseText<'a> {
    /// Without a full stop. `None` if nothing is known beyond the title.
    pub text: Option<String>,
    /// The OSDs whose failure `text` explains, or the health check whose meaning `text` gives.
    pub explained: BTreeSet<&'a Entity>,
    /// The lines about problems that `text` replaces.
    pub lines: Vec<String>,
    /// The part of `lines` that `text` lacks. The mail prints this part further down.
    pub remainder: Option<String>,
}

impl<T: Into<Option<String>>> From<T> for CauseText<'_> {
    fn from(text: T) -> Self {
        CauseText {
            text: text.into(),
            ..CauseText::default()
        }
    }
}

impl CauseText<'_> {
    fn of_line(line: String) -> Self {
        CauseText::from(without_full_stop(&line)).replacing(vec![line])
    }

    fn replacing(self, lines: Vec<String>) -> Self {
        CauseText { lines, ..self }
    }
}

fn without_full_stop(sentence: &str) -> String {
    sentence.trim_end_matches(['.', '。']).to_owned()
}

pub(crate) fn describe_fault<'a>(writer: LineWriter<'_>, fault: &Fault<'a>) -> CauseText<'a> {
    let (
        LineWriter {
            catalog,
            cluster,
            now,
            zone,
        },
        group,
    ) = (writer, &fault.group);
    let since = &writer.describe_since(&group.entities);
    let title = || longest_title(writer, group);
    // Such a text lacks the title, so it replaces the line only if the subject is about this fault.
    let beyond_title = |text: String| {
        let lines = fault.is_sole.then(|| writer.describe_cause(group));
        CauseText::from(text).replacing(lines.unwrap_or_default())
    };
    let of_kind = |kind: &str, names: String| {
        beyond_title(tr!(catalog, "cause-beyond-title", kind, since, names))
    };
    let of_failed_check = |text: Option<String>| CauseText {
        remainder: Some(tr!(
            catalog,
            "unseen-since",
            since,
            checks = phrases::list_checks(catalog, &group.entities)
        )),
        ..CauseText::from(text).replacing(writer.describe_cause(group))
    };
    match &fault.cause {
        Cause::Evident => CauseText::default(),
        Cause::Title => title().into(),
        Cause::NoConsulWrites => of_first_line(writer, group),
        Cause::Description => match <[String; 1]>::try_from(writer.describe_cause(group)) {
            Ok([line]) => CauseText::of_line(line),
            Err(_) => title().into(),
        },
        Cause::Meaning(finding) => match meaning(catalog, cluster, group.entity, finding) {
            Some(text) => CauseText {
                explained: [group.entity].into(),
                ..text.into()
            },
            None => title().into(),
        },
        Cause::Culprit(culprit) => describe_culprit(catalog, culprit).into(),
        Cause::LastMonitors => describe_last_monitors(catalog, cluster).into(),
        Cause::Silence(failure) => describe_silenced_failure(catalog, *failure, now, zone).into(),
        Cause::SilencedOsds => of_silenced_osds(catalog, &group.entities).into(),
        Cause::MaintenanceMode(hosts) => {
            let (number, names) = count_and_list(catalog, hosts, MAX_NODES);
            let osds = group.entities.iter().chain(&group.osds).map(|(it, _)| *it);
            CauseText {
                explained: osds.filter(|it| it.osd().is_some()).collect(),
                ..tr!(catalog, "cause-maintenance-mode", number, names).into()
            }
        }
        Cause::Nodes(nodes) => of_nodes(catalog, group, nodes).into(),
        Cause::Osds(osds) => of_osds(writer, osds),
        Cause::SlowOsds => writer
            .describe_slowest_osds()
            .map(CauseText::of_line)
            .unwrap_or_default(),
        Cause::BelowMinSize(margin) => {
            let (pool, left, least) = (
                quote_word(catalog, &margin.pool),
                margin.left,
                margin.min_size,
            );
            tr!(catalog, "cause-min-size", pool, left, least).into()
        }
        Cause::CrushRule(it) => {
            let [pool, root] = [&it.name, &it.root].map(|name| quote_word(catalog, name));
            tr!(
                catalog,
                "cause-crush-rule",
                pool,
                root,
                places = it.places,
                size = it.size
            )
            .into()
        }
        Cause::Scattered => tr!(catalog, "cause-scattered").into(),
        Cause::ClosedFileSystem(name, closure) => tr!(
            catalog,
            "cause-closed-file-system",
            name = quote_word(catalog, name),
            closure = closure.selector()
        )
        .into(),
        Cause::NoMetadataServer => {
            let what = name_file_systems(catalog, cluster, Restriction::FileSystemOffline);
            tr!(catalog, "cause-no-mds", what).into()
        }
        Cause::ReadOnlyMetadataServer => {
            let what = name_file_systems(catalog, cluster, Restriction::FileSystemReadOnly);
            tr!(catalog, "cause-read-only-mds", what).into()
        }
        Cause::Gateways(kind) => {
            if let Some(protocol) = kind.protocol() {
                return super::probed::describe_cause(catalog, cluster, protocol).into();
            }
            let missing = cluster.situation().missing_gateways(*kind);
            let (number, names) = (missing.len(), list_gateways(catalog, missing));
            let what = tr!(catalog, "gateways", kind = kind.as_str(), number);
            (number > 0)
                .then(|| tr!(catalog, "cause-gateways", what, names, number))
                .into()
        }
        Cause::FullOsds { full, writers } => of_full_osds(writer, *full, writers),
        Cause::BackfillFull => of_kind("very", name_fullest_osd(catalog, group.problem)),
        Cause::NearlyFull => of_kind("nearly", name_fullest_osd(catalog, group.problem)),
        Cause::PoolNearlyFull(pool) => of_kind("pool", quote_word(catalog, pool)),
        Cause::Quota(pool, quota) => {
            let (names, line) = (
                quote_word(catalog, pool),
                without_full_stop(&phrases::describe_quota(catalog, *quota)),
            );
            beyond_title(tr!(catalog, "cause-quota", since, names, line))
        }
        Cause::ForgottenIscsiDisks => of_kind(
            "forgotten",
            phrases::list_first(catalog, group.names(), MAX_LISTED),
        ),
        Cause::ConsulServers {
            leader,
            servers,
            needs_count,
        } => of_consul_servers(writer, leader, servers, *needs_count),
        Cause::NoMonitor(culprit) => of_failed_check(Some(describe_culprit(catalog, culprit))),
        Cause::NoManager => of_failed_check(title()),
        Cause::SilentPorts(number) => tr!(catalog, "cause-silent-ports", number = *number).into(),
        Cause::CheckError(error) => of_failed_check(title().map(|what| {
            let names = one_line(error.reason());
            without_full_stop(&tr!(catalog, "title-names", what, names))
        })),
    }
}

pub(crate) fn longest_title(writer: LineWriter<'_>, group: &CauseGroup<'_>) -> Option<String> {
    cause_titles(writer.catalog, writer.cluster, group)
        .into_iter()
        .next()
}

fn of_first_line<'a>(writer: LineWriter<'_>, group: &CauseGroup<'_>) -> CauseText<'a> {
    writer
        .describe_cause(group)
        .into_iter()
        .next()
        .map(CauseText::of_line)
        .unwrap_or_default()
}

pub(crate) fn describe_culprit(catalog: &Catalog, culprit: &Culprit<'_>) -> String {
    match culprit {
        Culprit::RemovedOsds(osds) => {
            let (number, ids) = (osds.len(), format_osd_ids(catalog, osds));
            tr!(catalog, "cause-removed-osds", number, ids)
        }
        Culprit::Monitors {
            names,
            are_silenced,
            quorum,
            shortfall,
        } => {
            let (number, names) = count_and_list(catalog, names, MAX_NODES);
            tr!(
                catalog,
                "cause-monitors",
                number,
                names,
                silenced = are_silenced.selector(),
                all = quorum.members.len(),
                needed = quorum.needed(),
                needs = shortfall.selector()
            )
        }
        Culprit::OtherMonitors { others, silenced } => {
            let (_, others) = count_and_list(catalog, others, MAX_LISTED);
            let (number, names) = count_and_list(catalog, *silenced, MAX_LISTED);
            tr!(catalog, "cause-other-monitors", others, number, names)
        }
        Culprit::MonitorsOrNetwork(node) => {
            let node = quote_word(catalog, node);
            tr!(catalog, "cause-no-monitor", node)
        }
        Culprit::ReadErrors(osds) => {
            let ids = phrases::list_osds_on_hosts(catalog, osds);
            tr!(catalog, "cause-read-errors", ids)
        }
        Culprit::Common(CommonSuspect {
            host,
            sign: Sign::SlowWrites,
            ..
        }) => tr!(catalog, "cause-slow-host", host = host.to_string()),
        Culprit::Common(CommonSuspect { host, osd, sign }) => {
            let what = osd.map_or(quote_word(catalog, host), |it| {
                phrases::list_osds_on_hosts(catalog, &[(it, Some(host.clone()))])
            });
            tr!(
                catalog,
                "cause-common-suspect",
                what,
                sign = sign.selector()
            )
        }
    }
}

fn of_silenced_osds(catalog: &Catalog, osds: &[ProblemRef<'_>]) -> String {
    let name = format_osd_ranges(catalog, osds);
    let host = phrases::list_first(catalog, phrases::hosts_of(catalog, osds), MAX_NODES);
    let ids = tr!(catalog, "on-host", name, host);
    tr!(catalog, "cause-silenced-osds", ids, number = osds.len())
}

fn of_nodes(catalog: &Catalog, group: &CauseGroup<'_>, nodes: &NodesDown<'_>) -> String {
    let (number, listed) = count_and_list(catalog, group.names(), MAX_NODES);
    let names = match &nodes.domains {
        Some(domains) => tr!(
            catalog,
            "all-nodes-of",
            domains = phrases::list_domains(catalog, domains.iter().copied())
        ),
        None if number > MAX_NODES || display_width(&listed) > MAX_NAME_COLUMNS => {
            tr!(catalog, "many-nodes", number)
        }
        None => listed,
    };
    tr!(
        catalog,
        "cause-nodes",
        names,
        number,
        alone = nodes.may_be_isolated.selector(),
        osds = group.osds.len(),
        monitors = nodes.monitors,
        orderly = nodes.was_shutdown_clean.selector()
    )
}

fn of_osds<'a>(
    writer: LineWriter<'_>,
    OsdsDown {
        osds,
        reason,
        others,
    }: &OsdsDown<'a>,
) -> CauseText<'a> {
    let catalog = writer.catalog;
    let line = match reason {
        OsdReason::SharedDisk(disk) => Some(describe_suspect(catalog, disk)),
        OsdReason::Recorded => writer.describe_reason(osds),
        OsdReason::Unknown => None,
    };
    let cause = match line {
        Some(line) => CauseText {
            explained: osds.iter().map(|(it, _)| *it).collect(),
            ..CauseText::of_line(line)
        },
        None => {
            let (number, ids) = (osds.len(), format_osd_ranges(catalog, osds));
            CauseText::of_line(tr!(catalog, "cause-unknown", ids, number))
        }
    };
    let then = match others.len() {
        0 => return cause,
        number @ ..=MAX_FURTHER_OSDS => tr!(
            catalog,
            "cause-also-down",
            ids = format_osd_ids(catalog, others),
            number
        ),
        number => tr!(catalog, "cause-further-osds", number),
    };
    CauseText {
        text: cause
            .text
            .map(|first| tr!(catalog, "sentences", first, then)),
        ..cause
    }
}

/// The subject names the OSDs, so the answer says what "full" means, and which pool has grown.
fn of_full_osds<'a>(
    writer: LineWriter<'_>,
    full: ProblemRef<'_>,
    writers: &[ProblemRef<'_>],
) -> CauseText<'a> {
    let (catalog, diagnosis) = (writer.catalog, &writer.cluster.diagnosis);
    let (osd, since) = (
        name_fullest_osd(catalog, full.1),
        writer.describe_since(&[full]),
    );
    let limit =
        phrases::format_threshold(catalog, (diagnosis.full_percent() * 10.0).round() / 10.0);
    let known = diagnosis.full_percent.is_some().selector();
    let mut text = tr!(catalog, "cause-full-osds", osd, since, limit, known);
    let mut lines = writer.describe_active(&[full]);
    if let Some(growth) = writer.describe_active(writers).into_iter().next() {
        let then = without_full_stop(&growth);
        text = tr!(catalog, "sentences", first = text, then);
        lines.push(growth);
    }
    CauseText::from(text).replacing(lines)
}

fn of_consul_servers<'a>(
    writer: LineWriter<'_>,
    leader: &CauseGroup<'_>,
    servers: &Quorum,
    needs_count: bool,
) -> CauseText<'a> {
    let catalog = writer.catalog;
    if servers.missing.is_empty() {
        return of_first_line(writer, leader);
    }
    let (nodes, since) = (
        phrases::list_first(catalog, &servers.missing, MAX_NODES),
        writer.describe_since(&leader.entities),
    );
    let mut text = tr!(catalog, "cause-consul-servers", nodes, since);
    if needs_count {
        let (gone, all) = (servers.missing.len(), servers.members.len());
        let then = tr!(catalog, "servers-gone", gone, all);
        text = tr!(catalog, "sentences", first = text, then);
    }
    CauseText::from(text).replacing(writer.describe_cause(leader))
}
