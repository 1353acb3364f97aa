//! Who gets the mails.

use std::time::Duration;

use petanotify::config::{Recipient, Severity};

use super::story::{DAY, Minute};

pub(super) const NAMES: [&str; 4] = ["ops", "boss", "sleeper", "second"];

/// In every other story, the sleeper has asked for repeats.
pub(super) fn recipients(seed: u64) -> [Recipient; 4] {
    let [ops, mut boss, mut sleeper, mut second] = NAMES
        .map(|name| Recipient::with_all_checks(format!("{name}@example.org").parse().unwrap()));
    boss.severity = Severity::Critical;
    sleeper.quiet_hours = Some("22:00-07:00".parse().unwrap());
    sleeper.repeat = (seed % 2 == 1).then_some(Duration::from_secs(15 * 60));
    second.after = Some(Duration::from_secs(20 * 60));
    [ops, boss, sleeper, second]
}

pub(super) fn is_asleep(recipient: &Recipient, now: Minute) -> bool {
    recipient.quiet_hours.is_some() && !(7 * 60..22 * 60).contains(&(now % DAY))
}
