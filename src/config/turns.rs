//! The section `[rota]`: people who take turns of equal length.

use std::ops::Range;
use std::time::Duration;

use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp, civil};
use serde_json::json;

use super::raw::RawSettings;
use super::recipient::{Duty, Recipient};
use super::{Origin, duration, key};
use crate::text::{most_similar, quote};

/// A shorter turn would only be a slip of the unit.
const MIN_TURN: Duration = Duration::from_hours(1);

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
fn read_start(text: &str) -> Option<civil::DateTime> {
    let text = text.trim().replacen('T', " ", 1);
    let mut formats = ["%Y-%m-%d %H:%M", "%Y-%m-%d %H:%M:%S"].into_iter();
    formats.find_map(|format| civil::DateTime::strptime(format, &text).ok())
}

/// Gives the people of `[rota]` their duty. After any mistake in it, all of them are always alerted.
pub(super) fn assign_turns(raw: &mut RawSettings, recipients: &mut [Recipient]) {
    let people: Vec<String> = raw.value(key!("rota.people"));
    if people.is_empty() && !raw.is_configured(key!("rota.start")) && !raw.has_faulty_key("rota") {
        return;
    }
    let meant = check_people(raw, &people, recipients);
    let Some((start, every)) = read_times(raw).filter(|_| !raw.has_faulty_key("rota")) else {
        return call_everybody(&meant, recipients);
    };
    for to in recipients {
        let is_own: Vec<bool> = people.iter().map(|name| to.is_named(name)).collect();
        if is_own.contains(&true) {
            to.duty = Some(Duty::Turns(Turns {
                start,
                every,
                is_own,
            }));
        }
    }
}

fn read_times(raw: &mut RawSettings) -> Option<(civil::DateTime, SignedDuration)> {
    let start = raw.text(key!("rota.start"));
    if start.is_none() && !raw.is_faulty(key!("rota.start")) {
        let origin = raw.origin(key!("rota.people"));
        report(
            raw,
            "rota.start",
            &origin,
            "is missing; write e.g. \"2027-01-04 09:00\"",
        );
    }
    let every = duration::or_off(json!(raw.text(key!("rota.every"))?)).ok()??;
    if every < MIN_TURN {
        let origin = raw.origin(key!("rota.every"));
        report(raw, "rota.every", &origin, "must be at least \"1h\"");
    }
    Some((read_start(&start?)?, every.try_into().ok()?))
}

/// Reports the mistakes in `people`. Returns the names that are probably meant.
fn check_people(raw: &mut RawSettings, people: &[String], recipients: &[Recipient]) -> Vec<String> {
    let origin = raw.origin(key!("rota.people"));
    if people.is_empty() && !raw.is_faulty(key!("rota.people")) {
        let start = raw.origin(key!("rota.start"));
        report(
            raw,
            "rota.people",
            &start,
            "is missing; list the names of recipients",
        );
    }
    let mut meant = people.to_vec();
    for name in people {
        let named: Vec<&Recipient> = recipients.iter().filter(|to| to.is_named(name)).collect();
        let mistake = if named.is_empty() {
            let known = recipients.iter().filter_map(|to| to.name.as_deref());
            let nearest = most_similar(name, known, str::to_lowercase);
            meant.extend(nearest.map(str::to_owned));
            let hint = nearest.map(|it| format!(" (the nearest is {})", quote(it)));
            format!(
                "no recipient has the name {}{}",
                quote(name),
                hint.unwrap_or_default()
            )
        } else if named.iter().any(|to| to.duty.is_some()) {
            format!(
                "{} also has duty, but a recipient can have only one of the two",
                quote(name)
            )
        } else {
            continue;
        };
        report(raw, "rota.people", &origin, &mistake);
    }
    meant
}

fn report(raw: &mut RawSettings, key: &str, origin: &Origin, mistake: &str) {
    raw.error(
        key,
        origin,
        &format!("{mistake}; until then all people of the rota are alerted"),
    );
}

/// Without its turns, `after` would make a person the backup at all times.
fn call_everybody(people: &[String], recipients: &mut [Recipient]) {
    for to in recipients {
        let is_listed = people.iter().any(|name| to.is_named(name));
        // If the list cannot be read, anybody with a name may be on it.
        if is_listed || (people.is_empty() && to.name.is_some()) {
            (to.after, to.duty) = (None, None);
        }
    }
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
