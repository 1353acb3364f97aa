//! Parses and formats durations: `20s`, `5m`, `1h 30m`, `7d`.

use std::time::Duration;

use jiff::fmt::friendly::SpanParser;
use jiff::{SignedDuration, SpanRelativeTo};
use serde::de::Error;
use serde::{Deserialize, Deserializer};

pub(super) fn deserialize<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Duration, D::Error> {
    or_off(deserializer)?.ok_or_else(|| D::Error::custom("must not be off"))
}

pub(super) fn or_off<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Duration>, D::Error> {
    match String::deserialize(deserializer)?.as_str() {
        "off" => Ok(None),
        text => parse(text, Duration::MAX)
            .map(Some)
            .map_err(D::Error::custom),
    }
}

/// Each unit with the next smaller one, which people leave out, as in `1h30`.
const NEXT_UNIT: [(char, char); 3] = [('d', 'h'), ('h', 'm'), ('m', 's')];

/// Returns the text in lower case, with a unit after its last number.
fn with_last_unit(text: &str) -> String {
    let mut text = text.trim().to_lowercase();
    let before = text.trim_end_matches(|c: char| c.is_ascii_digit());
    if before.len() < text.len()
        && let Some((_, next)) = NEXT_UNIT
            .iter()
            .find(|(unit, _)| before.trim_end().ends_with(*unit))
    {
        text.push(*next);
    }
    text
}

/// Parses a duration such as `1h 30m` or `1h30`. A number alone is an error. So are months and
/// years, because their length varies.
pub(crate) fn parse(text: &str, longest: Duration) -> Result<Duration, String> {
    if text.parse::<f64>().is_ok_and(f64::is_finite) {
        return Err(format!(
            "{text} has no unit; write e.g. \"{text}m\" or \"{text}h\""
        ));
    }
    let duration = SpanParser::new()
        .parse_span(with_last_unit(text))
        .and_then(|span| span.to_duration(SpanRelativeTo::days_are_24_hours()))
        .map_err(|_| {
            format!("\"{text}\" is no duration; write e.g. \"20s\", \"5m\", \"1h 30m\" or \"7d\"")
        })?;
    match Duration::try_from(duration) {
        Ok(duration) if !duration.is_zero() && duration <= longest => Ok(duration),
        _ => Err(format!(
            "{text} is out of range; allowed: above 0 to {}",
            format(longest)
        )),
    }
}

pub(crate) fn format(duration: Duration) -> String {
    match SignedDuration::try_from(duration) {
        Ok(duration) => format!("{duration:#}"),
        Err(_) => format!("{}s", duration.as_secs()),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    const DAY: Duration = Duration::from_hours(24);

    #[test]
    fn units_are_understood_alone_and_together() {
        for (text, seconds) in [
            ("20 seconds", 20),
            ("5M", 300),
            ("5min", 300),
            ("1h30m", 5400),
            ("1h30", 5400),
            ("2m 30", 150),
            ("0d12", 43_200),
            ("1.5h", 5400),
            ("1d", 86_400),
        ] {
            assert_eq!(parse(text, DAY), Ok(Duration::from_secs(seconds)), "{text}");
        }
        for text in ["20s", "5m", "1h 30m", "24h", "500ms"] {
            assert_eq!(format(parse(text, DAY).unwrap()), text);
        }
    }

    #[test]
    fn invalid_duration_is_an_error() {
        for (text, told) in [
            ("1441m", "1441m is out of range; allowed: above 0 to 24h"),
            ("0s", "0s is out of range"),
            ("-5m", "-5m is out of range"),
            ("20", "20 has no unit; write e.g. \"20m\" or \"20h\""),
            ("", "is no duration"),
            ("5 parsecs", "is no duration"),
            ("1mo", "is no duration"),
            ("99999999999999999999h", "is no duration"),
        ] {
            let message = parse(text, DAY).unwrap_err();
            assert!(message.contains(told), "{text}: {message}");
        }
    }
}
