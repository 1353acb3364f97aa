//! The turns of equal length that `[rota]` gives its people.

use std::ops::Range;

use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp, civil};

use crate::text::quote;

/// How far [`Turns::windows`] looks in each direction at least.
const HORIZON: SignedDuration = SignedDuration::from_hours(14 * 24);

/// One person's share of a rota.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Turns {
    /// A local time, so that handovers keep their time of day through summer time.
    pub start: civil::DateTime,
    pub every: SignedDuration,
    /// For each turn of a round, whether it is this person's.
    pub is_own: Vec<bool>,
}

impl Turns {
    /// Returns the person's turns from more than a round before `now` until more than a round after it.
    pub(super) fn windows(&self, now: Timestamp, zone: &TimeZone) -> Vec<Range<Timestamp>> {
        let every = self.every.as_secs().max(1);
        let current = zone.to_datetime(now).duration_since(self.start).as_secs() / every;
        let reach = (self.is_own.len() as i64).max(HORIZON.as_secs() / every) + 2;
        let handover = |turn: i64| {
            let local = self
                .start
                .checked_add(SignedDuration::from_secs(turn * every));
            zone.to_timestamp(local.ok()?).ok()
        };
        let is_own = |turn: &i64| {
            let place = usize::try_from(*turn)
                .ok()
                .and_then(|it| it.checked_rem(self.is_own.len()));
            place.is_some_and(|it| self.is_own[it])
        };
        let turns = ((current - reach).max(0)..=current.max(0) + reach).filter(is_own);
        let windows = turns.filter_map(|turn| Some(handover(turn)?..handover(turn + 1)?));
        // Summer time can skip a turn of an hour.
        windows.filter(|it| !it.is_empty()).collect()
    }
}

pub(super) fn parse_start(text: &str) -> Result<String, String> {
    let start = read_start(text).ok_or_else(|| {
        format!(
            "{} is no date with a local time, such as \"2027-01-04 09:00\"",
            quote(text)
        )
    })?;
    Ok(start.strftime("%Y-%m-%d %H:%M").to_string())
}

/// Refuses an offset from UTC, which jiff would silently ignore.
pub(super) fn read_start(text: &str) -> Option<civil::DateTime> {
    let text = text.trim().replacen('T', " ", 1);
    let mut formats = ["%Y-%m-%d %H:%M", "%Y-%m-%d %H:%M:%S"].into_iter();
    formats.find_map(|format| civil::DateTime::strptime(format, &text).ok())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn handover_keeps_its_local_time_through_summer_time() {
        let zone = TimeZone::get("Europe/Berlin").unwrap();
        let turns = Turns {
            start: read_start("2027-03-22 09:00").unwrap(),
            every: SignedDuration::from_hours(7 * 24),
            is_own: vec![true, false],
        };
        let windows = turns.windows("2027-03-25T00:00:00Z".parse().unwrap(), &zone);
        let times = [windows[0].start, windows[0].end, windows[1].start].map(|it| it.to_string());
        assert_eq!(
            times,
            [
                "2027-03-22T08:00:00Z",
                "2027-03-29T07:00:00Z",
                "2027-04-05T07:00:00Z"
            ]
        );
    }

    #[test]
    fn start_is_a_local_date_and_time() {
        for text in [
            "2027-01-04 9:00",
            "2027-01-04T09:00:00",
            " 2027-01-04 09:00 ",
        ] {
            assert_eq!(parse_start(text).unwrap(), "2027-01-04 09:00", "{text}");
        }
        for text in [
            "2027-01-04",
            "monday",
            "2027-01-04T09:00:00+02:00",
            "2027-02-30 09:00",
        ] {
            assert!(parse_start(text).is_err(), "{text}");
        }
    }
}
