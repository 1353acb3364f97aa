//! Reads the times at which a silence begins and ends.

use std::ops::Range;
use std::time::Duration;

use jiff::tz::{AmbiguousOffset, TimeZone};
use jiff::{SignedDuration, Timestamp, ToSpan as _, civil};

use crate::config::hours::{DoubtfulRange, parse_time};
use crate::config::weekly_time::WeeklyTime;
use crate::timing::{MAX_PLANNING, MAX_SILENCE};

/// A script names the present minute or second, which is over when petanotify reads it.
const PRESENT: SignedDuration = SignedDuration::from_mins(1);

/// Reads the options `--from`, `--until` and `--for`.
pub(crate) fn parse_period(
    from: Option<&str>,
    until: Option<&str>,
    length: Option<Duration>,
    now: Timestamp,
    zone: &TimeZone,
) -> Result<Range<Timestamp>, String> {
    let today = zone.to_datetime(now).date();
    let start = match from {
        Some(text) => parse_from(&with_date(text, today), now, zone)?,
        None => now,
    };
    let end = match until {
        Some(text) => parse_until(&with_date(text, today), start, zone)?,
        None => (start.checked_add(length.unwrap_or_default())).map_err(|it| it.to_string())?,
    };
    Ok(start..end)
}

/// Replaces the word `today` or `tomorrow` before a time with its date.
fn with_date(text: &str, today: civil::Date) -> String {
    let dated = text.trim().split_once(' ').and_then(|(day, time)| {
        let date = match day.to_lowercase().as_str() {
            "today" => today,
            "tomorrow" => today.tomorrow().ok()?,
            _ => return None,
        };
        Some(format!("{date} {}", time.trim()))
    });
    dated.unwrap_or_else(|| text.to_owned())
}

/// Parses the beginning of a planned silence. It is an error if that is over, or more than a year
/// ahead.
fn parse_from(text: &str, now: Timestamp, zone: &TimeZone) -> Result<Timestamp, String> {
    let text = text.trim();
    if text.eq_ignore_ascii_case("now") {
        return Ok(now);
    }
    let from = parse_time_after(text, now, zone)?;
    match Duration::try_from(from.duration_since(now)) {
        Ok(wait) if wait <= MAX_PLANNING => Ok(from),
        Ok(_) => Err(format!("{text} is more than a year ahead")),
        Err(_) if now.duration_since(from) < PRESENT => Ok(now),
        Err(_) => Err(format!(
            "{text} is over already; to begin at once, write --from now"
        )),
    }
}

/// Parses the end of a silence that begins at `since`. It is an error if that is not within the 30
/// days after it.
fn parse_until(text: &str, since: Timestamp, zone: &TimeZone) -> Result<Timestamp, String> {
    let text = text.trim();
    let until = parse_time_after(text, since, zone)?;
    if is_overtaken_by_summer_time(text, since, zone) {
        let begin = since.to_zoned_datetime(zone.clone());
        return Err(format!(
            "clocks are set forward on that day, so the silence begins at {}, when {text} is over; \
             write a later time, a date, or --for",
            begin.strftime("%H:%M")
        ));
    }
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

/// Accepts `14:00`, `2pm` and `sat 14:00` (the first such time after `after`), `2026-11-24 14:00`,
/// and times with an offset as in RFC 3339. Times without an offset are in `zone`.
fn parse_time_after(text: &str, after: Timestamp, zone: &TimeZone) -> Result<Timestamp, String> {
    if let Some(message) = describe_range(text) {
        return Err(message);
    }
    let by_date = |local| {
        let [first, second] = occurrences(local, zone)?;
        let is_over = after.duration_since(first) >= PRESENT;
        Some(if is_over { second } else { first })
    };
    let begin = zone.to_datetime(after);
    let by_clock = || {
        // A skipped time counts as an hour later, but not once the clock has jumped over it.
        let is_jumped_over = |local: &civil::DateTime| {
            let offset = zone.to_ambiguous_timestamp(*local).offset();
            *local < begin && matches!(offset, AmbiguousOffset::Gap { .. })
        };
        local_times(text, begin.date())
            .filter(|it| !is_jumped_over(it))
            .flat_map(|it| occurrences(it, zone).into_iter().flatten())
            .find(|it| *it > after)
    };
    let found = (text.parse::<Timestamp>().ok())
        .or_else(|| parse_date_time(text).and_then(by_date))
        .or_else(by_clock);
    found.ok_or_else(|| {
        format!(
            "\"{text}\" is no time; write e.g. 14:00, \"sat 02:00\", \"2026-11-24 14:00\" or 2026-11-24T14:00:00Z"
        )
    })
}

/// Accepts `08:30`, `8:30` and `9am`, but not `2h` or `1.5`, which may be meant as durations.
fn parse_time_of_day(text: &str) -> Option<civil::Time> {
    let text = text.trim().to_lowercase();
    if text.ends_with("am") || text.ends_with("pm") {
        return parse_time(&text);
    }
    text.parse().or_else(|_| format!("0{text}").parse()).ok()
}

fn parse_date_time(text: &str) -> Option<civil::DateTime> {
    text.parse().ok().or_else(|| {
        let (date, time) = text.split_once(' ')?;
        let date: civil::Date = date.parse().ok()?;
        Some(date.to_datetime(parse_time_of_day(time)?))
    })
}

/// Returns the days, from `today` to a week later, that a text without a date can mean, each with
/// the time.
fn local_times(text: &str, today: civil::Date) -> impl Iterator<Item = civil::DateTime> {
    let weekly = text.parse::<WeeklyTime>().ok();
    let time = weekly.map(|it| it.time).or_else(|| parse_time_of_day(text));
    (today.series(1.day()).take(8))
        .filter(move |date| weekly.is_none_or(|it| it.day == date.weekday()))
        .filter_map(move |date| Some(date.to_datetime(time?)))
}

/// Returns the first and the last time at which clocks show `local`. These differ in the hour that
/// occurs twice at the end of summer time. A time that its beginning skips is an hour later.
fn occurrences(local: civil::DateTime, zone: &TimeZone) -> Option<[Timestamp; 2]> {
    let time = zone.to_ambiguous_timestamp(local);
    Some([time.compatible().ok()?, time.later().ok()?])
}

/// When summer time begins, `--from 02:30` may be 03:30. `--until 03:00` would then be tomorrow.
fn is_overtaken_by_summer_time(text: &str, since: Timestamp, zone: &TimeZone) -> bool {
    let begin = zone.to_datetime(since);
    let Some(jump) = zone.preceding(since + SignedDuration::from_nanos(1)).next() else {
        return false;
    };
    let offset_before = zone.to_offset(jump.timestamp() - SignedDuration::from_secs(1));
    let skipped = jump.offset().duration_since(offset_before);
    let overtaken = offset_before.to_datetime(jump.timestamp())..=begin;
    since.duration_since(jump.timestamp()) < skipped
        && local_times(text, begin.date()).any(|it| overtaken.contains(&it))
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
    let is_afternoon = DoubtfulRange::find(hours).is_some();
    let end = end.wrapping_add(if is_afternoon { 12 } else { 0 }.hours());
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
            ("9am", "2026-11-24T08:00:00Z"),
            ("10:30 PM", "2026-11-23T21:30:00Z"),
            ("12am", "2026-11-23T23:00:00Z"),
            ("mon 13:00", "2026-11-30T12:00:00Z"),
            ("2026-11-25 9am", "2026-11-25T08:00:00Z"),
            ("2026-11-25 9:15", "2026-11-25T08:15:00Z"),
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
            ("30m", "is no time"),
            ("13pm", "is no time"),
            ("9-5", "--from 09:00 --until 17:00"),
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

    fn berlin() -> TimeZone {
        TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap()
    }

    /// Berlin has 02:00 at 00:00 UTC, and again at 01:00 UTC.
    #[test]
    fn time_that_occurs_twice_is_the_next_of_the_two() {
        for (now, expected) in [("00:10", "00:30"), ("00:40", "01:30"), ("01:10", "01:30")] {
            let [now, expected]: [Timestamp; 2] =
                [now, expected].map(|it| format!("2026-10-25T{it}Z").parse().unwrap());
            for text in ["02:30", "2:30am", "sun 02:30", "2026-10-25 02:30"] {
                assert_eq!(parse_until(text, now, &berlin()), Ok(expected), "{text}");
                assert_eq!(parse_from(text, now, &berlin()), Ok(expected), "{text}");
            }
        }
        for now in ["2026-10-25T00:10:30Z", "2026-10-25T01:10:30Z"] {
            let now = now.parse().unwrap();
            assert_eq!(parse_from("2026-10-25 02:10", now, &berlin()), Ok(now));
        }
    }

    /// Berlin's clocks jump from 02:00 to 03:00 at 01:00 UTC.
    #[test]
    fn skipped_time_is_an_hour_later_and_makes_no_silence_last_a_day() {
        let at = |time: &str| format!("2026-03-{time}Z").parse::<Timestamp>().unwrap();
        let from = |text, now| parse_from(text, at(now), &berlin());
        let until = |text, since| parse_until(text, at(since), &berlin());
        assert_eq!(from("02:30", "29T00:50"), Ok(at("29T01:30")));
        assert_eq!(until("02:30", "29T00:50"), Ok(at("29T01:30")));
        assert_eq!(from("02:30", "29T01:10"), Ok(at("30T00:30")));
        assert_eq!(until("04:00", "29T01:30"), Ok(at("29T02:00")));
        assert_eq!(until("01:00", "29T01:30"), Ok(at("29T23:00")));
        assert_eq!(until("03:00", "29T09:00"), Ok(at("30T01:00")));
        for (text, since) in [
            ("03:00", "29T01:00"),
            ("02:45", "29T01:30"),
            ("sun 03:30", "29T01:30"),
        ] {
            let error = until(text, since).unwrap_err();
            assert!(error.contains("clocks are set forward"), "{error}");
        }
    }
}
