//! Who gets the mails.

use std::time::Duration;

use jiff::civil::date;
use jiff::{SignedDuration, Timestamp};
use petanotify::config::rota::Cover;
use petanotify::config::{Duty, Recipient, Severity, Turns};

use super::exceptions::HOUR;
use super::story::{DAY, Minute, Story};

pub(super) const NAMES: [&str; 4] = ["ops", "boss", "sleeper", "second"];

/// Those who come before the second person, and want more than critical alerts.
pub(super) const READERS_OF_WARNINGS: [&str; 2] = ["ops", "sleeper"];

/// The `after` of the second person, and of a backup.
pub(super) const BACKUP_AFTER: Minute = 20;

/// In every other story, the sleeper has asked for repeats. In a rota, ops has the even hours and the
/// sleeper the odd ones, and in every third story ops is the backup.
pub(super) fn recipients(story: &Story) -> [Recipient; 4] {
    let [mut ops, mut boss, mut sleeper, mut second] = NAMES
        .map(|name| Recipient::with_all_checks(format!("{name}@example.org").parse().unwrap()));
    boss.severity = Severity::Critical;
    sleeper.quiet_hours = Some("22:00-07:00".parse().unwrap());
    sleeper.repeat = (story.seed % 2 == 1).then_some(Duration::from_secs(15 * 60));
    second.after = Some(Duration::from_secs(60 * BACKUP_AFTER.unsigned_abs()));
    if story.has_rota {
        for (member, first_hour) in [(&mut ops, 0), (&mut sleeper, 1)] {
            member.name = Some(member.address.user().to_owned());
            member.duty = Some(duty(Sharing::of(story), first_hour));
        }
        ops.after = second.after.filter(|_| story.seed.is_multiple_of(3));
    }
    [ops, boss, sleeper, second]
}

/// The ways to say who has which hours. The judge does not know which one a story has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Sharing {
    Hours,
    Rota,
    /// The rota has only the sleeper's turns, and ops covers each even hour.
    Covers,
}

impl Sharing {
    pub(super) fn of(story: &Story) -> Self {
        [Sharing::Hours, Sharing::Rota, Sharing::Covers]
            [usize::try_from(story.seed / 6 % 3).unwrap()]
    }
}

fn duty(sharing: Sharing, first_hour: usize) -> Duty {
    let hours = (first_hour..24).step_by(2);
    let shifts: Vec<String> = hours.map(|it| format!("{it}:00-{}:00", it + 1)).collect();
    let turns = |length, is_own| {
        let (start, every) = (date(2026, 1, 1).into(), SignedDuration::from_hours(length));
        Duty::Turns(Turns {
            start,
            every,
            is_own,
        })
    };
    match sharing {
        Sharing::Hours => Duty::Hours(shifts.join("; ").parse().unwrap()),
        Sharing::Rota => turns(1, vec![first_hour == 0, first_hour == 1]),
        Sharing::Covers => turns(24, vec![first_hour == 1]),
    }
}

/// Returns the covers by ops in the hours around `now`.
pub(super) fn covers(now: Timestamp) -> Vec<Cover> {
    let hour = now.as_second() / 3600;
    let begin = |number| Timestamp::from_second(number * 3600).unwrap();
    let even = (hour - 2..=hour + 2).filter(|it| it % 2 == 0);
    let cover = |it| Cover {
        key: 0,
        person: "ops".to_owned(),
        from: begin(it),
        until: begin(it + 1),
        cancelled: None,
    };
    even.map(cover).collect()
}

pub(super) fn last_handover(now: Minute) -> Minute {
    now - now % HOUR
}

pub(super) fn is_on_duty(member: &Recipient, now: Minute) -> bool {
    (now / HOUR % 2 == 0) == (member.address.user() == "ops")
}

pub(super) fn is_asleep(recipient: &Recipient, now: Minute) -> bool {
    recipient.quiet_hours.is_some() && !(7 * 60..22 * 60).contains(&(now % DAY))
}
