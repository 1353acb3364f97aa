#![allow(clippy::unwrap_used)]

use jiff::SignedDuration;

use super::*;

/// The maximum length of quiet hours. They last less than a day, but up to two hours more if
/// clocks are set back in that time. Most places set them back by one hour, but Troll in
/// Antarctica by two.
const LONGEST: SignedDuration = SignedDuration::from_hours(26);

fn hours(text: &str) -> Hours {
    text.parse().unwrap()
}

/// Returns the end of quiet hours in Berlin if `now` is within them. `now` and the result are
/// in UTC.
fn end(text: &str, now: &str) -> Option<String> {
    // Define the time zone here, because the machine may have no time zone database.
    let berlin = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
    let end = hours(text).current_end(now.parse().unwrap(), &berlin);
    end.map(|end| end.to_string())
}

/// Checks each line of a table. A line contains quiet hours, the current time and the expected
/// end. The end is missing if the current time is not within the quiet hours.
fn check(table: &str) {
    for case in table.lines().filter(|line| !line.trim().is_empty()) {
        let words: Vec<&str> = case.split_whitespace().collect();
        let expected = words.get(2).copied();
        assert_eq!(end(words[0], words[1]).as_deref(), expected, "{case}");
    }
}

#[test]
fn quiet_hours_begin_and_end_on_the_minute_also_over_midnight() {
    check(
        "22:00-07:00 2026-11-23T20:59:59.999Z
         22:00-07:00 2026-11-23T21:00:00Z     2026-11-24T06:00:00Z
         22:00-07:00 2026-11-23T23:00:00Z     2026-11-24T06:00:00Z
         22:00-07:00 2026-11-24T05:59:59.999Z 2026-11-24T06:00:00Z
         22:00-07:00 2026-11-24T06:00:00Z
         12:30-13:30 2026-11-24T11:29:59Z
         12:30-13:30 2026-11-24T11:30:00Z     2026-11-24T12:30:00Z
         12:30-13:30 2026-11-24T12:30:00Z
         22:00-00:00 2026-11-23T22:59:59Z     2026-11-23T23:00:00Z
         00:00-06:00 2026-11-23T22:59:59Z
         00:00-06:00 2026-11-23T23:00:00Z     2026-11-24T05:00:00Z
         00:01-00:00 2026-11-23T23:00:30Z
         00:01-00:00 2026-11-23T23:01:00Z     2026-11-24T23:00:00Z",
    );
}

/// In spring, clocks in Berlin jump from 02:00 to 03:00. Quiet hours that start or end at 02:30
/// must then do so at 03:30. In autumn, 02:30 occurs twice, and the first time must count.
#[test]
fn quiet_hours_end_once_when_daylight_saving_changes() {
    check(
        "22:00-07:00 2026-03-28T21:00:00Z 2026-03-29T05:00:00Z
         22:00-07:00 2026-03-29T05:00:00Z
         22:00-02:30 2026-03-29T01:29:59Z 2026-03-29T01:30:00Z
         22:00-02:30 2026-03-29T01:30:00Z
         02:30-05:00 2026-03-29T01:29:59Z
         02:30-05:00 2026-03-29T01:30:00Z 2026-03-29T03:00:00Z
         02:10-02:40 2026-03-29T01:10:00Z 2026-03-29T01:40:00Z
         22:00-07:00 2026-10-24T20:00:00Z 2026-10-25T06:00:00Z
         22:00-02:30 2026-10-25T00:29:59Z 2026-10-25T00:30:00Z
         22:00-02:30 2026-10-25T00:30:00Z
         22:00-02:30 2026-10-25T01:10:00Z
         02:30-05:00 2026-10-25T01:10:00Z 2026-10-25T04:00:00Z",
    );
}

#[test]
fn quiet_hours_always_end_within_a_day() {
    let zone = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
    for text in ["22:00-07:00", "00:01-00:00", "02:31-02:30", "23:59-00:00"] {
        for now in [Timestamp::MIN, Timestamp::UNIX_EPOCH, Timestamp::MAX] {
            let end = hours(text).current_end(now, &zone);
            assert!(end.is_none_or(|end| now < end && end.duration_since(now) < LONGEST));
        }
    }
    let end = hours("02:31-02:30").current_end("2026-10-24T00:31:00Z".parse().unwrap(), &zone);
    assert_eq!(end.unwrap().to_string(), "2026-10-25T00:30:00Z");
}

#[test]
fn quiet_hours_parse_in_common_spellings_and_round_trip() {
    for (text, written) in [
        ("22:00-07:00", "22:00-07:00"),
        ("22:00 - 7:00", "22:00-07:00"),
        ("0:00-23:59", "00:00-23:59"),
        ("22-7", "22:00-07:00"),
        ("22:00\u{2013}07.30", "22:00-07:30"),
        ("22H TO 7h30", "22:00-07:30"),
        ("10pm-12am", "22:00-00:00"),
        ("12:30 PM - 1 pm", "12:30-13:00"),
    ] {
        assert_eq!(hours(text).to_string(), written);
        assert_eq!(hours(written), hours(text));
    }
}

#[test]
fn days_parse_as_people_type_them_and_round_trip() {
    for (text, written) in [
        (
            "Mon-Fri 22:00-07:00, SAT-SUN",
            "mon-fri 22:00-07:00, sat-sun",
        ),
        (
            "weekends, weekdays 10pm to 7am",
            "sat-sun, mon-fri 22:00-07:00",
        ),
        ("22:00-07:00, Saturday, Sunday", "22:00-07:00, sat-sun"),
        ("22-7 Mo-Fr", "mon-fri 22:00-07:00"),
        ("mon, wed, fri 2-4", "mon wed fri 02:00-04:00"),
        ("on Saturdays from 2 am until 4 am", "sat 02:00-04:00"),
        ("Sat.: 00:00\u{2013}24:00", "sat"),
        ("sun all day, mon 22:00-24:00", "sun; mon 22:00-00:00"),
        ("sat night 22:00-02:00", "sat 22:00-02:00"),
        ("every night 22-7", "22:00-07:00"),
        ("22:00-07:00 and weekends", "22:00-07:00, sat-sun"),
        ("22-7 mon-fri, sat-sun", "mon-fri 22:00-07:00, sat-sun"),
        ("sat and sun 2-4", "sat-sun 02:00-04:00"),
        ("fri-mon", "mon fri-sun"),
        ("Fri 18:00 - Mon 07:00", "fri 18:00-mon 07:00"),
        ("sat 22:00-sun 02:00", "sat 22:00-02:00"),
        ("sat 00:00-sun 24:00", "sat 00:00-mon 00:00"),
        (
            "mon-fri 12-13 and 22-7",
            "mon-fri 12:00-13:00, mon-fri 22:00-07:00",
        ),
        ("mon 12-13; 22-7", "mon 12:00-13:00; 22:00-07:00"),
    ] {
        assert_eq!(hours(text).to_string(), written, "{text}");
        assert_eq!(hours(written), hours(text), "{text}");
    }
}

#[test]
fn what_is_unclear_is_refused_with_its_cause() {
    for (text, cause) in [
        ("", "cannot be read"),
        ("22:00-07:00-08:00", "cannot be read"),
        ("mon 1-2 tue 3-4", "cannot be read"),
        ("22:00", "no end for 22:00"),
        ("sat 02:00", "no end for 02:00"),
        ("13pm-7am", "\"13pm\", which is no time"),
        ("22:00-25:00", "\"25:00\", which is no time"),
        ("07:00-7:00", "begins when it ends"),
        ("sat 2-sat 2", "begins when it ends"),
        ("s 2-4", "\"s\", which is none of the days"),
        ("22-7 CET", "belongs in time_zone"),
        ("sat 2-4pm", "am or pm after both"),
        ("02:00-04:00 sat, sun", "does sun mean whole days?"),
        ("mon-sun", "the whole week"),
        ("07:00-22:00, 22:00-07:00", "the whole week"),
        ("sat-sun, 22:00-07:00", "write \"sat-sun; 22:00-07:00\""),
        ("sat, mon-fri 22-7", "does sat mean whole days?"),
        ("sat, fri 18:00-mon 07:00", "does sat mean whole days?"),
        ("mon-fri 12-13, 22-7", "or else \"mon-fri 22:00-07:00\""),
    ] {
        let error = text.parse::<Hours>().unwrap_err().to_string();
        assert!(error.contains(cause), "{text}: {error}");
    }
}

/// 27 November 2026 is a Friday.
#[test]
fn weekend_lasts_from_friday_night_to_monday_morning() {
    let text = "mon-fri 22:00-07:00, sat-sun";
    assert_eq!(end(text, "2026-11-27T20:59:00Z"), None);
    for now in [
        "2026-11-27T21:00:00Z",
        "2026-11-28T12:00:00Z",
        "2026-11-30T02:00:00Z",
    ] {
        assert_eq!(end(text, now).unwrap(), "2026-11-30T06:00:00Z");
    }
    assert_eq!(end("mon-fri 22:00-07:00", "2026-11-30T02:00:00Z"), None);
    assert_eq!(
        hours(text).in_words(),
        "Monday to Friday from 22:00 to 07:00 the next day; Saturday and Sunday all day; Monday from 00:00 to 07:00"
    );
}

/// Santiago changes its clocks at midnight, Lord Howe Island by half an hour.
#[test]
fn each_week_of_a_year_has_its_window_once() {
    let zones = [
        "CET-1CEST,M3.5.0,M10.5.0/3",
        "<-04>4<-03>,M9.1.6/24,M4.1.6/24",
        "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0",
    ];
    let mut seed = 68_u64;
    let mut draw = |below: u64| {
        seed = crate::text::fnv1a(&seed.to_le_bytes());
        i32::try_from((seed >> 20) % below).unwrap()
    };
    for zone in zones.map(|it| TimeZone::posix(it).unwrap()) {
        for _ in 0..60 {
            // Around the changes of the clocks, in the night to Sunday.
            let (from, length) = (22 * 60 + 15 * draw(28), 15 + 15 * draw(12));
            let day = if from < DAY { "sat" } else { "sun" };
            let text = format!("{day} {}-{}", clock(from), clock(from + length));
            let (weekly, mut now) = (hours(&text), "2026-01-01T00:00:00Z".parse().unwrap());
            for week in 0..52 {
                let window = weekly.next(now, &zone).unwrap();
                let (wait, lasts) = (
                    window.start.duration_since(now),
                    window.end.duration_since(window.start),
                );
                assert!(
                    week == 0 || (wait.as_mins() - i64::from(WEEK)).abs() <= 60,
                    "{text} {now}"
                );
                assert!(
                    lasts.is_positive() && (lasts.as_mins() - i64::from(length)).abs() <= 60,
                    "{text} {now}"
                );
                assert_eq!(
                    weekly.current_end(window.start, &zone),
                    Some(window.end),
                    "{text} {now}"
                );
                assert_eq!(weekly.current_end(window.end, &zone), None, "{text} {now}");
                now = window.start;
            }
        }
    }
}

#[test]
fn range_in_the_12_hour_clock_is_doubtful() {
    for text in [
        "9-5",
        "Mon-Fri 9:00 to 5:30",
        "9am-5",
        "noon-1",
        "sat 2-4; sun 09-5",
    ] {
        assert!(DoubtfulRange::find(text).is_some(), "{text}");
    }
    for text in [
        "22-7",
        "sat 2-4",
        "9-17",
        "9am-5pm",
        "10pm-7",
        "9am-5am",
        "09:00-05:00",
        "12:00-10:00",
        "9-0",
        "fri 9-mon 5",
    ] {
        hours(text);
        assert_eq!(DoubtfulRange::find(text), None, "{text}");
    }
}
