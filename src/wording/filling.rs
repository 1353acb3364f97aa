//! Says which pool grows fast, and when writes stop.

use std::time::Duration;

use jiff::tz::TimeZone;
use jiff::{RoundMode, Timestamp, TimestampRound, Unit};

use super::phrases::{format_bytes, quote_word};
use super::selector::Selector as _;
use crate::i18n::Catalog;
use crate::monitor::age;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::Urgency;
use crate::monitor::problems::filling::{Filling, Limit};
use crate::text::format_clock_time;
use crate::text::name::Name;
use crate::tr;

/// A prediction is not more exact than this many minutes.
const PRECISION: u16 = 5;

/// From this many minutes on, the time that is left is given in hours.
const MIN_HOURS: u64 = 100;

fn format_amount(catalog: &Catalog, filling: &Filling, number: u64) -> String {
    match filling.limit {
        Limit::ObjectQuota => tr!(catalog, "objects", number),
        Limit::FullOsd | Limit::ByteQuota => format_bytes(catalog, number),
    }
}

/// Returns, for example, `pool backup grows by 3.4 TiB an hour`.
pub(crate) fn describe_speed(catalog: &Catalog, pool: &Name, filling: &Filling) -> String {
    let amount = format_amount(catalog, filling, filling.per_hour);
    let pool = quote_word(catalog, pool);
    tr!(catalog, "filling-speed", pool, amount)
}

fn format_time_left(catalog: &Catalog, left: Duration) -> String {
    let (minutes, step) = (left.as_secs() / 60, u64::from(PRECISION));
    let (number, unit) = match minutes {
        MIN_HOURS.. => ((minutes + 20) / 60, "hours"),
        _ => ((minutes / step).max(1) * step, "minutes"),
    };
    tr!(catalog, "in-about", number, unit)
}

/// Returns whether the pool is at its limit by its last figures, although Ceph does not say so.
fn is_out_of_room(cluster: &Cluster, filling: &Filling) -> bool {
    filling.stop.is_some() && filling.stop <= cluster.last_evaluated
}

/// Returns, for example, `writes stop in about 2 hours`, if that is urgent.
pub(super) fn stop_title(
    catalog: &Catalog,
    cluster: &Cluster,
    filling: &Filling,
) -> Option<String> {
    let (stop, now) = filling.stop.zip(cluster.last_evaluated)?;
    let when = format_time_left(catalog, age(now, stop));
    (filling.urgency == Urgency::Now && now < stop).then(|| tr!(catalog, "filling-stop", when))
}

/// Returns alternative titles, the most detailed first. Only an urgent one speaks of the stop.
pub(super) fn filling_titles(
    catalog: &Catalog,
    cluster: &Cluster,
    name: &Name,
    filling: &Filling,
) -> Vec<String> {
    let (speed, pool) = (
        describe_speed(catalog, name, filling),
        quote_word(catalog, name),
    );
    if filling.stop.zip(cluster.last_evaluated).is_none() {
        let amount = format_amount(catalog, filling, filling.grown);
        return vec![tr!(catalog, "filling-grown", pool, amount)];
    }
    if is_out_of_room(cluster, filling) {
        return vec![tr!(catalog, "filling-no-room", pool)];
    }
    let fast = tr!(catalog, "filling-fast", pool);
    let Some(what) = stop_title(catalog, cluster, filling) else {
        return vec![speed, fast];
    };
    [speed, fast]
        .map(|names| tr!(catalog, "title-names", what = what.as_str(), names))
        .into()
}

/// Returns, for example, `Pool backup has grown by 3.5 TiB since 03:30 UTC. At this speed, osd.7 is
/// full at about 06:40 UTC, and Ceph refuses writes.`
pub(super) fn describe_filling(
    catalog: &Catalog,
    cluster: &Cluster,
    (name, filling): (&Name, &Filling),
    now: Timestamp,
    zone: &TimeZone,
) -> String {
    let amount = format_amount(catalog, filling, filling.grown);
    let since = format_clock_time(filling.since, now, zone);
    let pool = quote_word(catalog, name);
    let grown = tr!(catalog, "filling-grown-since", pool, amount, since);
    let Some(stop) = filling.stop.filter(|_| !is_out_of_room(cluster, filling)) else {
        return grown;
    };
    let down = TimestampRound::new()
        .smallest(Unit::Minute)
        .increment(PRECISION.into())
        .mode(RoundMode::Floor);
    let time = format_clock_time(stop.round(down).unwrap_or(stop).max(now), now, zone);
    let osd = (cluster.diagnosis.growing_pools.get(name)).and_then(|it| it.fullest_osd);
    let end = match (filling.limit, osd) {
        (Limit::FullOsd, Some(osd)) => tr!(catalog, "filling-osd", osd = osd.to_string(), time),
        (Limit::FullOsd, None) => tr!(catalog, "filling-any-osd", time),
        (Limit::ByteQuota | Limit::ObjectQuota, _) => tr!(catalog, "filling-quota", time),
    };
    let urgent = (filling.urgency == Urgency::Now).selector();
    tr!(catalog, "filling-line", grown, end, urgent)
}
