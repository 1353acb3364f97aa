//! Finds a time zone by name in the machine's database (package tzdata).

use jiff::tz::{self, TimeZone};
use strsim::jaro_winkler;

use crate::text::best_match;

/// Names that are less similar than this, from 0 to 1, are not a typing mistake.
const MIN_SIMILARITY: f64 = 0.8;

pub(super) fn find(name: &str) -> Option<TimeZone> {
    TimeZone::get(name).ok()
}

/// Returns whether the machine has a database. The zone UTC exists without one.
pub(super) fn is_installed() -> bool {
    tz::db().available().nth(1).is_some()
}

/// Returns the offset in a name such as `GMT+2`, `UTC-05:00` or `+02:00`, with its sign.
pub(super) fn offset_in(name: &str) -> Option<&str> {
    let (prefix, offset) = name.split_at(name.find(['+', '-'])?);
    let is_utc = ["", "gmt", "utc"].contains(&prefix.trim().to_lowercase().as_str());
    let digits = offset[1..].trim();
    let is_number = !digits.is_empty()
        && digits
            .chars()
            .all(|c| c.is_ascii_digit() || ":.".contains(c));
    (is_utc && is_number).then_some(offset)
}

/// Returns the zone that always has this offset. In its name, the sign is that of POSIX: `Etc/GMT-2`
/// is two hours ahead of UTC.
pub(super) fn with_offset(offset: &str) -> Option<String> {
    let whole = offset.replace(' ', "");
    let hours = whole
        .strip_suffix(":00")
        .or(whole.strip_suffix("00").filter(|it| it.len() == 3));
    let hours: i8 = hours.unwrap_or(&whole).parse().ok()?;
    Some(format!("Etc/GMT{:+}", hours.checked_neg()?)).filter(|it| find(it).is_some())
}

/// Returns the zone with the most similar name. The continent may be missing, as in `Shanghai`.
pub(super) fn most_similar_zone(name: &str) -> Option<String> {
    let city = |zone: &str| zone.rsplit('/').next().unwrap_or_default().to_lowercase();
    let similarity = |known: &String| {
        let whole = jaro_winkler(&name.to_lowercase(), &known.to_lowercase());
        whole.max(jaro_winkler(&city(name), &city(known)))
    };
    let zones = tz::db().available().map(|it| it.to_string());
    best_match(zones, similarity, MIN_SIMILARITY)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offset_leads_to_the_zone_with_the_inverted_sign() {
        for (name, fixed) in [
            ("GMT+2", Some("Etc/GMT-2")),
            ("utc -05:00", Some("Etc/GMT+5")),
            ("+0800", Some("Etc/GMT-8")),
            ("UTC+10", Some("Etc/GMT-10")),
            ("UTC+5:30", None),
            ("GMT+99", None),
        ] {
            assert_eq!(
                with_offset(offset_in(name).unwrap()).as_deref(),
                fixed,
                "{name}"
            );
        }
        assert_eq!(offset_in("America/Port-au-Prince"), None);
    }

    #[test]
    fn zones_are_found_by_name() {
        for name in ["Europe/Berlin", "europe/berlin", "Asia/Shanghai", "UTC"] {
            let zone = find(name).unwrap();
            assert!(zone.iana_name().unwrap().eq_ignore_ascii_case(name));
        }
        for name in [
            "Europe/Berln",
            "Shanghai",
            "../../../etc/passwd",
            "/etc/passwd",
            "xyz",
            "Ω",
        ] {
            assert_eq!(find(name), None, "{name}");
        }
    }
}
