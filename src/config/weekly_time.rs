//! A day of the week and a time of day, at which the weekly report is due.

use std::fmt;
use std::str::FromStr;

use jiff::civil::{Time, Weekday};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan as _};

use super::hours::{find_day, parse_time};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WeeklyTime {
    pub(crate) day: Weekday,
    pub(crate) time: Time,
}

impl WeeklyTime {
    /// Returns the last time that this was, which may be `now`. A time that the change to summer
    /// time skips is an hour later.
    pub(crate) fn last(self, now: Timestamp, zone: &TimeZone) -> Option<Timestamp> {
        let today = now.to_zoned_datetime(zone.clone()).date();
        (0..=7)
            .filter_map(|back| today.checked_sub(back.days()).ok())
            .filter(|date| date.weekday() == self.day)
            .filter_map(|date| {
                date.to_datetime(self.time)
                    .to_zoned_datetime(zone.clone())
                    .ok()
            })
            .map(|zoned| zoned.timestamp())
            .find(|at| *at <= now)
    }
}

impl FromStr for WeeklyTime {
    type Err = ();

    /// Parses `mon 08:00`, and also `Monday, 8am` or `Tues 8`.
    fn from_str(text: &str) -> Result<Self, ()> {
        let text = text.trim().to_lowercase().replace(" at ", " ");
        let (day, time) = text.split_once([' ', ',']).ok_or(())?;
        let day = day.trim_end_matches('.');
        Ok(WeeklyTime {
            day: find_day(day).filter(|_| day.len() >= 3).ok_or(())?,
            time: parse_time(time).ok_or(())?,
        })
    }
}

impl fmt::Display for WeeklyTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let day = format!("{:?}", self.day).to_lowercase();
        write!(f, "{} {}", &day[..3], self.time.strftime("%H:%M"))
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn day_and_time_are_read_as_people_write_them() {
        for (text, read) in [
            ("mon 08:00", Some("mon 08:00")),
            ("Monday, 8am", Some("mon 08:00")),
            ("Tues 8", Some("tue 08:00")),
            ("sunday at 23.30", Some("sun 23:30")),
            ("mon", None),
            ("08:00", None),
            ("s 08:00", None),
            ("mon 25:00", None),
            ("mön 8", None),
        ] {
            let parsed = text.parse::<WeeklyTime>().ok().map(|it| it.to_string());
            assert_eq!(parsed.as_deref(), read, "{text}");
        }
    }

    #[test]
    fn last_time_follows_the_local_clock() {
        let zone = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        for (schedule, now, last) in [
            ("mon 08:00", "2026-11-23T07:00:00Z", "2026-11-23T07:00:00Z"),
            ("mon 08:00", "2026-11-23T06:59:59Z", "2026-11-16T07:00:00Z"),
            ("mon 08:00", "2026-10-25T12:00:00Z", "2026-10-19T06:00:00Z"),
            ("sun 02:30", "2026-03-29T12:00:00Z", "2026-03-29T01:30:00Z"),
        ] {
            let schedule: WeeklyTime = schedule.parse().unwrap();
            let found = schedule.last(now.parse().unwrap(), &zone);
            assert_eq!(found, last.parse().ok(), "{now}");
        }
    }
}
