//! Phrases in the reader's language that mails and screens share: numbers, times, lists and names.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::selector::Selector as _;
use crate::config::{CheckName, Severity};
use crate::facts::Gateway;
use crate::facts::{Domain, DownOsd, OsdId, Quota};
use crate::i18n::Catalog;
use crate::monitor::age;
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::space::Storage;
use crate::monitor::cluster::space::forecast::UsageGrowth;
use crate::monitor::problems::usage::OsdUsage;
use crate::monitor::problems::usage::{UsageLevel, UsageReading};
use crate::notify::compare::diff::ProblemRef;
use crate::text::name::Name;
use crate::text::sanitize_name;
use crate::triage::groups::osd_ids;
use crate::{text, tr};

/// A list of names or silences has at most this many entries.
pub(crate) const MAX_LISTED: usize = 10;

/// English and German words that could also be names, and would change the meaning of a sentence.
const WORDS: &str = "active all and any backup bad big both cache cold copy data dead default down \
    empty fast first free full good hot large last left live local lost main more new next none not \
    off old one only other out own primary private public remote safe same second secondary shared \
    single slow small some spare test the three two warm alle alt daten eins langsam leer neu schnell \
    voll zwei";

/// Returns a duration in its two largest units: `40 s`, `3 min`, `2 h 10 min`, `5 d 3 h`.
pub(crate) fn format_duration(catalog: &Catalog, length: Duration) -> String {
    text::format_duration_with(length, |number, unit| match unit {
        "s" => tr!(catalog, "seconds", number),
        "min" => tr!(catalog, "minutes", number),
        "h" => tr!(catalog, "hours", number),
        _ => tr!(catalog, "days", number),
    })
}

/// Returns, for example, `since 02:14 CET (3 min)`. Includes the date if that was on another day.
pub(crate) fn format_since(
    catalog: &Catalog,
    since: Timestamp,
    now: Timestamp,
    zone: &TimeZone,
) -> String {
    let age = age(since, now);
    let length = if age < Duration::from_secs(60) {
        String::new()
    } else {
        tr!(catalog, "notes", notes = format_duration(catalog, age))
    };
    let time = text::format_clock_time(since, now, zone);
    tr!(catalog, "since", time, length)
}

/// Returns, for example, `60.4`, or `60,4` in German.
fn format_decimal(catalog: &Catalog, number: &str) -> String {
    number.replace('.', &tr!(catalog, "decimal-mark"))
}

/// Returns a limit as in the configuration, for example `60 %` or `62.5 %`.
pub(crate) fn format_threshold(catalog: &Catalog, percent: f64) -> String {
    format!("{} %", format_decimal(catalog, &percent.to_string()))
}

/// Returns, for example, `1.5 TiB`, as `ceph status` prints it.
pub(crate) fn format_bytes(catalog: &Catalog, number: u64) -> String {
    format_decimal(catalog, &text::format_bytes(number))
}

/// Returns, for example, `8 TB` or `960 GB`, as on the label of a disk.
pub(crate) fn format_disk_size(catalog: &Catalog, bytes: u64) -> String {
    let (size, unit) = match bytes as f64 / 1e9 {
        gigabytes if gigabytes < 999.5 => (gigabytes.round(), "GB"),
        gigabytes => ((gigabytes / 10.0).round() / 100.0, "TB"),
    };
    format!("{} {unit}", format_decimal(catalog, &size.to_string()))
}

/// Returns half to double of this time, for example `2 to 8 h`.
pub(crate) fn format_estimate(catalog: &Catalog, likely: Duration) -> String {
    const HOUR: u64 = 3600;
    let (shortest, longest) = (likely.as_secs() / 2, likely.as_secs().saturating_mul(2));
    let (unit, step) = match shortest {
        ..HOUR => (60, 5),
        HOUR..86_400 => (HOUR, 1),
        _ => (24 * HOUR, 1),
    };
    let from = ((shortest + unit * step / 2) / (unit * step) * step).max(1);
    let number = longest.div_ceil(unit * step).max(1) * step;
    let to = match unit {
        60 => tr!(catalog, "minutes", number),
        HOUR => tr!(catalog, "hours", number),
        _ => tr!(catalog, "days", number),
    };
    tr!(catalog, "range", from, to)
}

/// Returns how full the storage is, for example `60 %`.
///
/// Rounds down to whole percent. But if the usage exceeds a limit, adds decimals until the text
/// shows that. If the limit is 60 %, a usage of 60.04 % becomes `60.04 %`.
pub(crate) fn format_percent(catalog: &Catalog, reading: &UsageReading) -> String {
    let percent = reading.percent;
    let limit = reading.limit();
    let cut = |decimals: u8| {
        let scale = 10_f64.powi(decimals.into());
        ((percent * scale).floor() / scale, usize::from(decimals))
    };
    let is_true = |(value, _): &(f64, usize)| *value > limit || percent <= limit;
    let (value, decimals) = (0..3).map(cut).find(is_true).unwrap_or(cut(3));
    format!(
        "{} %",
        format_decimal(catalog, &format!("{value:.decimals$}"))
    )
}

/// Returns `storage`, or `ssd storage` if there are several device classes.
pub(crate) fn storage_name(catalog: &Catalog, class: Option<&Name>) -> String {
    match class {
        None => tr!(catalog, "storage-of-all"),
        Some(class) => tr!(catalog, "storage-of-class", class = class.to_string()),
    }
}

/// Returns, for example, `ssd storage 61 % full (warning threshold 60 %)`.
pub(crate) fn storage_title(
    catalog: &Catalog,
    class: Option<&Name>,
    reading: &UsageReading,
) -> String {
    let storage = storage_name(catalog, class);
    let level = describe_level(catalog, reading);
    tr!(catalog, "storage-title", storage, level)
}

/// Returns, for example, `storage 61 % full (warning threshold 60 %), 55.7 TiB of 90.9 TiB; grows by 1.2 TiB a
/// week: writes stop at 95 % in about 5 weeks or sooner`.
pub(crate) fn describe_space(catalog: &Catalog, cluster: &Cluster, storage: Storage<'_>) -> String {
    let (class, reading) = storage;
    let [used, total] =
        [reading.used_bytes, reading.total_bytes].map(|it| format_bytes(catalog, it));
    let title = storage_title(catalog, class, reading);
    let used = tr!(catalog, "used-of-total", used, total);
    let mut space = tr!(catalog, "clauses", first = title, then = used);
    if let Some(fullest) = cluster
        .fullest_osd(class)
        .filter(|it| it.is_far_above(reading))
    {
        let (osd, percent) = describe_osd_usage(catalog, fullest);
        space = tr!(catalog, "with-fullest-osd", space, osd, percent);
    }
    let growth = cluster
        .last_evaluated
        .and_then(|now| cluster.space.growth(storage, now));
    match growth.and_then(|growth| describe_forecast(catalog, &growth, storage, cluster)) {
        Some(growth) => space + &tr!(catalog, "note-separator") + &growth,
        None => space,
    }
}

/// Returns why [`describe_space`] names no day on which a limit is reached; `None` if it does.
pub(crate) fn describe_missing_forecast(
    catalog: &Catalog,
    cluster: &Cluster,
    storage: Storage<'_>,
) -> Option<String> {
    let now = cluster.last_evaluated?;
    let number = cluster.space.samples_of(storage.0)?.missing_days(now);
    match cluster.space.growth(storage, now) {
        None if number > 0 => Some(tr!(catalog, "growth-too-few-days", number)),
        None => Some(tr!(catalog, "growth-uncertain")),
        Some(growth) if describe_forecast(catalog, &growth, storage, cluster).is_some() => None,
        Some(growth) => {
            let amount = growth.bytes_per_day.saturating_mul(7).unsigned_abs();
            Some(tr!(
                catalog,
                "growth-slow",
                amount = format_bytes(catalog, amount)
            ))
        }
    }
}

/// Returns, for example, `grows by 1.2 TiB a week: over 85 % in about 12 days, writes stop at 95 %
/// in about 5 weeks or sooner`.
fn describe_forecast(
    catalog: &Catalog,
    growth: &UsageGrowth,
    storage: Storage<'_>,
    cluster: &Cluster,
) -> Option<String> {
    let full_percent = cluster.diagnosis.full_percent();
    let ahead = cluster.limits_ahead(storage, *growth);
    if ahead.is_empty() {
        return None;
    }
    let amount = growth.bytes_per_day.saturating_mul(7);
    let amount = format_bytes(catalog, u64::try_from(amount).unwrap_or(0));
    let limits = ahead.into_iter().map(|(limit, distance)| {
        let (unit, length) = match distance {
            few if few < 2.0 => ("hours", 1.0 / 24.0),
            few if few < 21.0 => ("days", 1.0),
            some if some < 84.0 => ("weeks", 7.0),
            _ => ("months", 365.25 / 12.0),
        };
        let number = (distance / length).floor().max(1.0);
        let when = tr!(catalog, "in-about", number, unit);
        let is_full = limit == full_percent;
        let limit = format_threshold(catalog, limit);
        if !is_full {
            tr!(catalog, "growth-over-limit", limit, when)
        } else if cluster.diagnosis.full_percent.is_some() {
            tr!(catalog, "growth-full", limit, when)
        } else {
            tr!(catalog, "growth-full-by-default", limit, when)
        }
    });
    let limits = list(catalog, limits);
    Some(tr!(catalog, "growth", amount, limits))
}

/// Returns, for example, `61 % full (warning threshold 60 %)`.
pub(crate) fn describe_level(catalog: &Catalog, reading: &UsageReading) -> String {
    let percent = format_percent(catalog, reading);
    let limit = format_threshold(catalog, reading.limit());
    // A warning continues until the storage is some percent below the limit. The text says so.
    let severity = match reading.level {
        UsageLevel::Ok => return tr!(catalog, "level-fine", percent),
        UsageLevel::Warn => Severity::Warning.as_str(),
        UsageLevel::Critical => Severity::Critical.as_str(),
    };
    let over = (reading.percent > reading.limit()).selector();
    tr!(catalog, "level-high", percent, over, limit, severity)
}

pub(crate) fn list(catalog: &Catalog, names: impl IntoIterator<Item: ToString>) -> String {
    let names: Vec<String> = names.into_iter().map(|name| name.to_string()).collect();
    names.join(&tr!(catalog, "list-separator"))
}

/// Returns `a, b, c`. If there are more than `most` names, returns, for example, `a, b and 7 more`.
pub(crate) fn list_first(
    catalog: &Catalog,
    names: impl IntoIterator<Item: ToString>,
    most: usize,
) -> String {
    let mut names = names.into_iter();
    let shown = list(catalog, names.by_ref().take(most));
    match names.count() {
        0 => shown,
        more => tr!(catalog, "list-and-more", list = shown, number = more),
    }
}

/// Returns, for example, `Writes to it stop at 100 GiB; it holds 90 GiB.`
pub(crate) fn describe_quota(catalog: &Catalog, quota: Quota) -> String {
    let [used, limit] = [quota.used, quota.limit].map(|number| {
        if quota.is_of_objects {
            tr!(catalog, "objects", number)
        } else {
            format_bytes(catalog, number)
        }
    });
    tr!(catalog, "quota-line", used, limit)
}

/// Returns where OSDs are, for example `on node1, node2`. If there are more than `most` hosts,
/// returns only their number: `on 12 hosts`.
pub(crate) fn list_hosts(catalog: &Catalog, hosts: &BTreeSet<Name>, most: usize) -> String {
    if hosts.len() > most {
        return tr!(catalog, "on-many-hosts", number = hosts.len());
    }
    tr!(catalog, "on-hosts", hosts = list(catalog, hosts))
}

pub(crate) fn hosts_of(catalog: &Catalog, osds: &[ProblemRef<'_>]) -> BTreeSet<Name> {
    osds.iter()
        .filter_map(|(_, problem)| problem.detail.osd())
        .map(|osd| osd_host(catalog, osd).into())
        .collect()
}

/// Returns, for example, `osd.4 on node1, osd.7 on node2`.
pub(crate) fn list_osds_on_hosts(catalog: &Catalog, osds: &[(OsdId, Option<Name>)]) -> String {
    let names = osds.iter().map(|(osd, host)| match host {
        Some(host) => tr!(
            catalog,
            "on-host",
            name = osd.to_string(),
            host = host.to_string()
        ),
        None => osd.to_string(),
    });
    list_first(catalog, names, MAX_LISTED)
}

pub(crate) fn osd_host(catalog: &Catalog, osd: &DownOsd) -> String {
    match &osd.host {
        Some(host) => text::sanitize_name(host),
        None => tr!(catalog, "no-host"),
    }
}

/// Returns, for example, `osd.1, osd.4-9`. The OSDs must be sorted.
pub(crate) fn format_osd_ranges(catalog: &Catalog, osds: &[ProblemRef<'_>]) -> String {
    format_osd_ids(catalog, &osd_ids(osds))
}

/// Like [`format_osd_ranges`], for ids in ascending order.
pub(crate) fn format_osd_ids(catalog: &Catalog, ids: &[OsdId]) -> String {
    let ranges = osd_ranges(ids);
    // Nobody reads so many ranges in a sentence, so return only the number of OSDs.
    if ranges.len() > 10 {
        return format!("{} {}", ids.len(), check_name(catalog, CheckName::Osds));
    }
    list(catalog, ranges.into_iter().map(|(text, _)| text))
}

/// Names the `most` first ranges of these OSDs, in their order, and counts the other OSDs.
pub(crate) fn list_osds(catalog: &Catalog, ids: &[OsdId], most: usize) -> String {
    let mut ranges = osd_ranges(ids).into_iter();
    let shown = list(catalog, ranges.by_ref().take(most).map(|(text, _)| text));
    match ranges.map(|(_, it)| it).sum::<usize>() {
        0 => shown,
        number => tr!(catalog, "list-and-more", list = shown, number),
    }
}

/// Returns texts such as `osd.1` and `osd.4-9`, each with its number of OSDs.
fn osd_ranges(ids: &[OsdId]) -> Vec<(String, usize)> {
    let runs = ids.chunk_by(|OsdId(one), OsdId(next)| one.checked_add(1) == Some(*next));
    let mut ranges = Vec::new();
    for run in runs {
        match run {
            [first, _, .., OsdId(last)] => ranges.push((format!("{first}-{last}"), run.len())),
            few => ranges.extend(few.iter().map(|it| (it.to_string(), 1))),
        }
    }
    ranges
}

/// Puts a name in quotation marks if it would read as a word of the sentence, as in "usually on a".
pub(crate) fn quote_word(catalog: &Catalog, name: impl ToString) -> String {
    let name = name.to_string();
    if reads_as_word(&name) {
        tr!(catalog, "quoted", name)
    } else {
        name
    }
}

/// Quotes all names of a list, if [`quote_word`] would quote one of them.
pub(crate) fn quote_words(
    catalog: &Catalog,
    names: impl IntoIterator<Item = impl ToString>,
) -> Vec<String> {
    let names: Vec<String> = names.into_iter().map(|it| it.to_string()).collect();
    if !names.iter().any(|it| reads_as_word(it)) {
        return names;
    }
    let quoted = names.into_iter().map(|name| tr!(catalog, "quoted", name));
    quoted.collect()
}

fn reads_as_word(name: &str) -> bool {
    let is_short = name.len() <= 2 && name.bytes().all(|it| it.is_ascii_alphabetic());
    is_short || WORDS.split(' ').any(|it| it.eq_ignore_ascii_case(name))
}

/// Lists zones of gateways, or NFS services.
pub(super) fn list_zones(catalog: &Catalog, zones: &[&Name]) -> String {
    const MAX_ZONES: usize = 3;
    list_first(catalog, quote_words(catalog, zones), MAX_ZONES)
}

pub(crate) fn check_name(catalog: &Catalog, check: CheckName) -> String {
    tr!(catalog, "check", check = check.as_str())
}

pub(crate) fn list_checks(catalog: &Catalog, entities: &[ProblemRef<'_>]) -> String {
    list(
        catalog,
        entities
            .iter()
            .map(|(entity, _)| check_name(catalog, entity.check())),
    )
}

/// Returns, for example, `a, b or c`.
pub(super) fn list_alternatives(catalog: &Catalog, names: &[String]) -> String {
    match names.split_last() {
        Some((last, others @ [_, ..])) => {
            tr!(catalog, "list-or", list = list(catalog, others), last)
        }
        _ => names.concat(),
    }
}

/// Returns the number of these names, and a list of the `most` first ones for use in a sentence.
pub(crate) fn count_and_list(
    catalog: &Catalog,
    names: impl IntoIterator<Item: ToString>,
    most: usize,
) -> (usize, String) {
    let names = quote_words(catalog, names);
    (names.len(), list_first(catalog, &names, most))
}

/// Returns, for example, `rack r1, rack r2`.
pub(crate) fn list_domains<'a>(
    catalog: &Catalog,
    domains: impl IntoIterator<Item = &'a Domain>,
) -> String {
    let names = domains
        .into_iter()
        .map(|Domain { kind, name }| [kind, name].map(|it| text::sanitize_name(it)).join(" "));
    list_first(catalog, names, 3)
}

/// Returns, for example, `iSCSI disk 00001` or `3 iSCSI disks (00001, 00002, 00003)`. Leaves out
/// the ids if there are more than `most`.
pub(crate) fn list_iscsi_disks(catalog: &Catalog, ids: &[impl Display], most: usize) -> String {
    let number = ids.len();
    let named = match ids {
        [id] => format!(" {id}"),
        ids if number <= most => tr!(catalog, "notes", notes = list(catalog, ids)),
        _ => String::new(),
    };
    tr!(catalog, "iscsi-disks", number, named)
}

/// Returns, for example, `osd.5 on node2` and `91 %`.
pub(super) fn describe_osd_usage(catalog: &Catalog, usage: &OsdUsage) -> (String, String) {
    (
        list_osds_on_hosts(catalog, &[(usage.osd, usage.host.clone())]),
        format_threshold(catalog, usage.percent().floor()),
    )
}

/// A list of gateways names at most this many.
const MAX_GATEWAYS: usize = 3;

/// Returns, for example, `s3.a on node1 and s3.b on node2`.
pub(crate) fn list_gateways<'a>(
    catalog: &Catalog,
    gateways: impl IntoIterator<Item = &'a Gateway>,
) -> String {
    // Two NFS servers of one service on one host have the same name.
    let mut seen = BTreeSet::new();
    let distinct = gateways.into_iter().filter(|it| seen.insert(*it));
    let names = distinct.map(|Gateway { host, id, .. }| {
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
        names => list_first(catalog, names, MAX_GATEWAYS),
    }
}
