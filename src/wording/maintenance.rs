//! Describes what administrators have set for their work: Ceph's flags, and silences.

use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::phrases;
use super::phrases::MAX_LISTED;
use crate::config::CheckName;
use crate::facts::Flag;
use crate::i18n::Catalog;
use crate::monitor::cluster::work::Work;
use crate::monitor::problems::silence::{Holder, OsdRange, Silence, SilenceScope};
use crate::text::name::Name;
use crate::text::{format_clock_time, format_time, one_line, sanitize_name};
use crate::tr;
use crate::triage::silences::{SilencedFailure, SilencedOutage};

pub(crate) fn describe_maintenance(catalog: &Catalog, work: &Work, zone: &TimeZone) -> Vec<String> {
    let seen = &work.maintenance;
    let mut lines = Vec::new();
    let flags: Vec<String> = seen
        .flags
        .iter()
        .map(|flag| match work.noout_since {
            Some(since) if *flag == Flag::Noout => {
                let since = tr!(
                    catalog,
                    "since",
                    time = format_time(since, zone),
                    length = ""
                );
                format!("{} {since}", flag.as_str())
            }
            _ => flag.as_str().to_owned(),
        })
        .collect();
    if !flags.is_empty() {
        let flags = phrases::list(catalog, flags);
        lines.push(tr!(catalog, "flags-set", flags));
    }
    if seen.flagged > 0 {
        lines.push(tr!(catalog, "flags-of-their-own", number = seen.flagged));
    }
    if !seen.mutes.is_empty() {
        let names = seen.mutes.iter().map(|code| sanitize_name(code));
        let names = phrases::list_first(catalog, names, MAX_LISTED);
        lines.push(tr!(catalog, "muted-health", names));
    }
    lines
}

/// Returns, for example, `until 2026-11-23 14:00 UTC: osd.4 (disk swap)`.
pub(crate) fn describe_silence(catalog: &Catalog, silence: &Silence, zone: &TimeZone) -> String {
    let until = format_time(silence.until, zone);
    let what = describe_scope(catalog, &silence.scope, silence.is_planned);
    let why = describe_reason(catalog, silence.why.as_deref());
    tr!(catalog, "silenced-until", time = until, what, why)
}

/// Returns, for example, `alerts about node3 are silenced until 14:00 UTC (disk swap)`.
pub(crate) fn describe_silenced_failure(
    catalog: &Catalog,
    failure: SilencedFailure<'_>,
    now: Timestamp,
    zone: &TimeZone,
) -> String {
    let silence = failure.silence;
    let nodes = phrases::quote_words(catalog, &silence.scope.nodes).into_iter();
    let names = nodes.chain(silence.scope.osds.iter().map(OsdRange::to_string));
    let what = phrases::list_first(catalog, names, MAX_LISTED);
    let time = format_clock_time(silence.until, now, zone);
    let why = silence
        .why
        .as_deref()
        .map(|it| tr!(catalog, "silence-comment", why = one_line(it)));
    let why = describe_reason(catalog, why.as_deref());
    let number = silence.scope.nodes.len();
    let note = match failure.outage {
        Some(SilencedOutage::Nodes) => tr!(catalog, "silenced-and-down", what, number, time, why),
        Some(SilencedOutage::Osds) => tr!(catalog, "silenced-without-osds", what, time, why),
        None => tr!(catalog, "silenced-briefly", what, time, why),
    };
    if failure.takes_spare_monitor {
        tr!(catalog, "silenced-spare-monitor", note)
    } else {
        note
    }
}

/// Returns, for example, `Silence 2 held this back: osd.4 (disk swap)`.
pub(crate) fn describe_holder(catalog: &Catalog, holder: &Holder) -> String {
    let what = describe_scope(catalog, &holder.scope, holder.is_planned);
    let why = describe_reason(catalog, holder.why.as_deref());
    tr!(
        catalog,
        "held-by-silence",
        id = holder.id.to_string(),
        what,
        why
    )
}

fn describe_reason(catalog: &Catalog, why: Option<&str>) -> String {
    why.map_or(String::new(), |it| {
        tr!(catalog, "notes", notes = one_line(it))
    })
}

fn describe_scope(catalog: &Catalog, scope: &SilenceScope, is_planned: bool) -> String {
    if is_planned && scope.is_everything() {
        return tr!(catalog, "silenced-all-nodes");
    }
    let node = |node: &Name| {
        let node = node.to_string();
        match (
            scope.includes_check(CheckName::Nodes),
            scope.includes_check(CheckName::Osds),
        ) {
            (true, true) => tr!(catalog, "silenced-node-and-osds", node),
            (false, true) => tr!(catalog, "silenced-osds-of-node", node),
            _ => node,
        }
    };
    let mut about: Vec<String> = scope.nodes.iter().map(node).collect();
    about.extend(scope.osds.iter().map(OsdRange::to_string));
    let pools = phrases::quote_words(catalog, &scope.pools).into_iter();
    about.extend(pools.map(|pool| tr!(catalog, "silenced-pool", pool)));
    if about.is_empty() {
        let checks = scope.checks.iter();
        about.extend(checks.map(|check| phrases::check_name(catalog, *check)));
    }
    if about.is_empty() {
        about.push(tr!(catalog, "silenced-everything"));
    }
    about.join(&tr!(catalog, "note-separator"))
}
