//! Reads the times at which a silence begins and ends.

use std::time::Duration;

use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan as _, civil};

use crate::config::hours::parse_time;
use crate::config::weekly_time::WeeklyTime;
use crate::timing::{MAX_PLANNING, MAX_SILENCE};

/// Parses the beginning of a planned silence. It is an error if that is over, or more than a year
/// ahead.
pub(crate) fn parse_from(text: &str, now: Timestamp, zone: &TimeZone) -> Result<Timestamp, String> {
    let text = text.trim();
    if text.eq_ignore_ascii_case("now") {
        return Ok(now);
    }
    let from = parse_time_after(text, now, zone)?;
    match Duration::try_from(from.duration_since(now)) {
        Ok(wait) if wait <= MAX_PLANNING => Ok(from),
        Ok(_) => Err(format!("{text} is more than a year ahead")),
        // A script names the present minute or second.
        Err(_) if now.duration_since(from).as_secs() < 60 => Ok(now),
        Err(_) => Err(format!(
            "{text} is over already; to begin at once, write --from now"
        )),
    }
}

/// Parses the end of a silence that begins at `since`. It is an error if that is not within the 30
/// days after it.
pub(crate) fn parse_until(
    text: &str,
    since: Timestamp,
    zone: &TimeZone,
) -> Result<Timestamp, String> {
    let text = text.trim();
    let until = parse_time_after(text, since, zone)?;
    match Duration::try_from(until.duration_since(since)) {
        Ok(length) if length.is_zero() => Err(format!(
            "{text} is now the beginning, and cannot be the end"
        )),
        Ok(length) if length <= MAX_SILENCE => Ok(until),
        Ok(_) => Err(format!(
            "{text} is more than 30 days ahead of the beginning"
        )),
        Err(_) => Err(format!("{text} is over already when the silence begins")),
    }
}

/// Accepts `14:00` and `sat 14:00` (the first such time after `after`), `2026-11-24 14:00`, and times
/// with an offset as in RFC 3339. Times without an offset are in `zone`.
fn parse_time_after(text: &str, after: Timestamp, zone: &TimeZone) -> Result<Timestamp, String> {
    if let Some(message) = describe_range(text) {
        return Err(message);
    }
    let at = |date: civil::DateTime| zone.to_timestamp(date).ok();
    let today = after.to_zoned_datetime(zone.clone()).date();
    // Accept `8:30` as well as `08:30`.
    let of_day = || text.parse().or_else(|_| format!("0{text}").parse());
    let by_clock = |time: civil::Time| {
        let days = [today, today.checked_add(1.day()).ok()?];
        days.into_iter()
            .filter_map(|day| at(day.to_datetime(time)))
            .find(|next| *next > after)
    };
    let found = (text.parse::<Timestamp>().ok())
        .or_else(|| text.parse::<civil::DateTime>().ok().and_then(at))
        .or_else(|| by_clock(of_day().ok()?))
        .or_else(|| text.parse::<WeeklyTime>().ok()?.next(after, zone));
    found.ok_or_else(|| {
        format!(
            "\"{text}\" is no time; write e.g. 14:00, \"2026-11-24 14:00\" or 2026-11-24T14:00:00Z"
        )
    })
}

/// Returns an error message if the text looks like a range of hours.
///
/// `2027-01-16 02:00-04:00` is ambiguous: a person means from 2 to 4 o'clock, but in RFC 3339 it is
/// 2 o'clock at the offset -04:00. The message shows how to write either. A time with a `T` or with
/// seconds comes from a program, and is not taken for a range.
fn describe_range(text: &str) -> Option<String> {
    let dated = text
        .split_once(' ')
        .filter(|(date, _)| date.parse::<civil::Date>().is_ok());
    let (date, hours) = dated.map_or((None, text), |(date, hours)| (Some(date), hours));
    let (first, second) = hours.split_once('-')?;
    let is_midnight = matches!(second.trim(), "24" | "24:00");
    let end = parse_time(second).or(is_midnight.then_some(civil::Time::midnight()))?;
    let [from, until] = [parse_time(first)?, end].map(|it| it.strftime("%H:%M"));
    Some(match date {
        Some(date) => format!(
            "\"{text}\" may be a range of hours, or a time with an offset from UTC. For the range, write \
             --from '{date} {from}' --until {until}. For the offset, write {date}T{from}-{until}"
        ),
        None => format!("\"{text}\" is a range of hours; write --from {from} --until {until}"),
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn end_time_parses_in_common_spellings() {
        let now: Timestamp = "2026-11-23T12:00:00Z".parse().unwrap();
        let berlin = TimeZone::fixed(jiff::tz::offset(1));
        for (text, expected) in [
            ("14:00", "2026-11-23T13:00:00Z"),
            ("13:00:01", "2026-11-23T12:00:01Z"),
            // It is 13:00 now, so the silence ends at 13:00 tomorrow.
            ("13:00", "2026-11-24T12:00:00Z"),
            ("8:30", "2026-11-24T07:30:00Z"),
            (" 2026-11-24 14:00 ", "2026-11-24T13:00:00Z"),
            ("2026-11-24T14:00", "2026-11-24T13:00:00Z"),
            ("2026-11-24T14:00:00Z", "2026-11-24T14:00:00Z"),
            ("2026-11-24 14:00+05:00", "2026-11-24T09:00:00Z"),
            ("2026-12-23 13:00", "2026-12-23T12:00:00Z"),
        ] {
            let until = parse_until(text, now, &berlin).map(|until| until.to_string());
            assert_eq!(until, Ok(expected.to_owned()), "{text}");
        }
        for (text, reason) in [
            ("", "is no time"),
            ("2h", "is no time"),
            ("25:00", "is no time"),
            ("2026-11-23 12:59", "is over already"),
            ("2026-11-23T12:00:00Z", "is now"),
            ("2026-12-23 13:01", "more than 30 days"),
        ] {
            let told = parse_until(text, now, &berlin).unwrap_err();
            assert!(told.contains(reason), "{text}: {told}");
        }
    }

    #[test]
    fn range_of_hours_is_no_offset() {
        let now = "2027-01-12T10:00:00Z".parse().unwrap();
        let until = |text| parse_until(text, now, &TimeZone::UTC).map(|it| it.to_string());
        for text in [
            "2027-01-16 02:00-04:00",
            "2027-01-16 2:00 - 4:00",
            "2027-01-16 02-04",
        ] {
            let error = until(text).unwrap_err();
            assert!(
                error.contains("--from '2027-01-16 02:00' --until 04:00"),
                "{error}"
            );
            assert!(error.ends_with("2027-01-16T02:00-04:00"), "{error}");
        }
        assert!(
            until("2027-01-16 22:00-24:00")
                .unwrap_err()
                .contains("--until 00:00")
        );
        assert!(
            until("02:00-04:00")
                .unwrap_err()
                .ends_with("--from 02:00 --until 04:00")
        );
        for text in [
            "2027-01-16T02:00-04:00",
            "2027-01-16 02:00:00-04:00",
            "2027-01-16 02:00-0400",
            "2027-01-16 07:00+01:00",
        ] {
            assert_eq!(until(text).unwrap(), "2027-01-16T06:00:00Z", "{text}");
        }
    }

    #[test]
    fn beginning_is_within_the_next_year() {
        let now = "2027-01-12T10:00:30Z".parse().unwrap();
        let from = |text| parse_from(text, now, &TimeZone::UTC).map(|it| it.to_string());
        assert_eq!(from("Sat 2:00").unwrap(), "2027-01-16T02:00:00Z");
        assert_eq!(from("tue 09:00").unwrap(), "2027-01-19T09:00:00Z");
        assert_eq!(from("2027-01-12 10:00").unwrap(), "2027-01-12T10:00:30Z");
        assert!(
            from("2027-01-12 09:00")
                .unwrap_err()
                .contains("over already")
        );
        assert!(
            from("2028-02-01 09:00")
                .unwrap_err()
                .contains("more than a year")
        );
    }
}
