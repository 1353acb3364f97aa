//! Formats counts, sizes, durations and times.

use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;

/// Returns a number and its noun: `1 OSD`, `2 OSDs` or `2 passes`.
pub(crate) fn count(number: usize, noun: &str) -> String {
    let plural = match number {
        1 => "",
        _ if noun.ends_with('s') => "es",
        _ => "s",
    };
    format!("{number} {noun}{plural}")
}

/// Formats a duration in its two largest units: `40 s`, `3 min`, `2 h 10 min`, `5 d 3 h`.
pub(crate) fn format_duration(length: Duration) -> String {
    format_duration_with(length, |number, unit| format!("{number} {unit}"))
}

/// Like [`format_duration`], but `say` formats each number and its unit, so that the text can be in
/// another language. The unit is `s`, `min`, `h` or `d`.
pub(crate) fn format_duration_with(length: Duration, say: impl Fn(u64, &str) -> String) -> String {
    let seconds = length.as_secs();
    let minutes = seconds / 60;
    let hours = seconds / 3600;
    let days = seconds / 86_400;
    let (large, small) = match seconds {
        0..60 => (say(seconds, "s"), None),
        60..3600 => (say(minutes, "min"), None),
        3600..86_400 => (say(hours, "h"), Some((minutes % 60, "min"))),
        _ => (say(days, "d"), Some((hours % 24, "h"))),
    };
    match small {
        Some((number, unit)) if number > 0 => format!("{large} {}", say(number, unit)),
        _ => large,
    }
}

/// Formats a number of milliseconds: `412 ms`, `3.2 s`, `1 min`.
pub(crate) fn format_milliseconds(number: u64) -> String {
    match number {
        0..1000 => format!("{number} ms"),
        1000..60_000 => format!("{}.{} s", number / 1000, number / 100 % 10),
        _ => format_duration(Duration::from_millis(number)),
    }
}

/// Formats a time in the given time zone: `2026-11-23 02:14 CET`.
pub(crate) fn format_time(at: Timestamp, zone: &TimeZone) -> String {
    at.to_zoned_datetime(zone.clone())
        .strftime("%Y-%m-%d %H:%M %Z")
        .to_string()
}

/// Like [`format_time`], but omits the date if it is today.
pub(crate) fn format_clock_time(at: Timestamp, now: Timestamp, zone: &TimeZone) -> String {
    let here = at.to_zoned_datetime(zone.clone());
    if here.date() == now.to_zoned_datetime(zone.clone()).date() {
        here.strftime("%H:%M %Z").to_string()
    } else {
        format_time(at, zone)
    }
}

/// Formats a number of bytes in the same units as `ceph status`: `1.5 TiB`.
pub(crate) fn format_bytes(number: u64) -> String {
    const UNITS: [&str; 7] = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
    let mut value = number as f64;
    let mut unit = 0;
    // Change the unit at 999.5, not at 1024, so that there are at most three digits: `0.98 KiB`
    // instead of `1000 B`.
    while value >= 999.5 && unit + 1 < UNITS.len() {
        value /= 1024.0;
        unit += 1;
    }
    let decimals = match value {
        _ if unit == 0 => 0,
        v if v < 9.995 => 2,
        v if v < 99.95 => 1,
        _ => 0,
    };
    format!("{value:.decimals$} {}", UNITS[unit])
}

/// Checks run once a minute, so seconds would promise too much.
pub(crate) fn whole_minutes(seconds: u64) -> Duration {
    Duration::from_secs((seconds.saturating_add(30) / 60).max(1).saturating_mul(60))
}
