//! One recipient: which alerts they get, and when.

use std::fmt;
use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use lettre::Address;
use serde::{Deserialize, Serialize};

use super::checks::{CheckName, Severity};
use super::destination::Destination;
use super::hours::Hours;
use super::language::Language;
use super::turns::Turns;
use super::webhook::Webhook;

/// The longest name that `ack --by` takes.
pub(crate) const PERSON_CHARS: usize = 60;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Recipient {
    pub address: Address,
    pub webhook: Option<Webhook>,
    pub checks: Vec<CheckName>,
    /// Alerts below this severity are not sent to the recipient.
    pub severity: Severity,
    /// During these hours, only critical alerts are sent. All other alerts are sent when the quiet
    /// hours end.
    pub quiet_hours: Option<Hours>,
    /// `None` means that of `[mail]`, as for the language.
    pub time_zone: Option<TimeZone>,
    pub language: Option<Language>,
    /// The pause before an urgent alert is repeated, until somebody acknowledges it.
    pub repeat: Option<Duration>,
    /// Set for a second person, who gets only what has been urgent and unacknowledged this long.
    pub after: Option<Duration>,
    /// At these times, the recipient is the first to be told, whatever `after` says.
    pub duty: Option<Duty>,
    /// What `duty` and the covers mean at the time of this pass. `None` until
    /// [`rota::assign_shifts`](super::rota::assign_shifts) sets it.
    pub shift: Option<Shift>,
    pub wake: Wake,
    /// `None` means `notify.recovery`.
    pub recovery: Option<bool>,
    /// Only for display. The state knows a recipient by the address.
    pub name: Option<String>,
    /// Set if the name is that of a chat channel, or of several addresses.
    pub is_group: bool,
    /// Set if a tap on the phone acknowledges.
    pub has_ack_button: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Duty {
    /// The setting `duty`.
    Hours(Hours),
    /// From `[rota]`.
    Turns(Turns),
}

impl Duty {
    /// Only hours can be listed twice, because the rota is read after all recipients.
    fn join(self, other: Duty) -> Duty {
        match (self, other) {
            (Duty::Hours(one), Duty::Hours(two)) => Duty::Hours(one.join(two)),
            (one, _) => one,
        }
    }
}

impl fmt::Display for Duty {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Duty::Hours(hours) => hours.fmt(f),
            Duty::Turns(_) => f.write_str("by the rota"),
        }
    }
}

/// A time for which a recipient is on duty, or off duty. It has no ends if they are always on duty.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Shift {
    pub is_on: bool,
    pub since: Option<Timestamp>,
    pub until: Option<Timestamp>,
}

/// When an alert reaches a recipient, from the earliest to the latest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Turn {
    First,
    /// Once it has been urgent and unacknowledged for this long.
    After(Duration),
    /// Only if nobody who is on duty can be reached.
    LastResort,
}

/// The lowest urgency that wakes a recipient.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Wake {
    Today,
    #[default]
    Now,
}

impl Recipient {
    pub fn with_all_checks(address: Address) -> Self {
        Recipient {
            address,
            webhook: None,
            checks: CheckName::ALL.to_vec(),
            severity: Severity::Warning,
            quiet_hours: None,
            time_zone: None,
            language: None,
            repeat: None,
            after: None,
            duty: None,
            shift: None,
            wake: Wake::Now,
            recovery: None,
            name: None,
            is_group: false,
            has_ack_button: false,
        }
    }

    /// Returns what screens show. A mailbox keeps its address, because several may share a name.
    pub(crate) fn label(&self) -> String {
        match (&self.name, &self.webhook) {
            (Some(name), Some(_)) => name.clone(),
            (Some(name), None) => format!("{name} <{}>", self.address),
            (None, _) => self.address.to_string(),
        }
    }

    /// Returns the end of the quiet hours that `now` is in. `usual_zone` is that of `[mail]`.
    pub fn quiet_until(&self, now: Timestamp, usual_zone: &TimeZone) -> Option<Timestamp> {
        let zone = self.time_zone.as_ref().unwrap_or(usual_zone);
        self.quiet_hours.as_ref()?.current_end(now, zone)
    }

    pub(crate) fn is_off_duty(&self) -> bool {
        self.shift.is_some_and(|it| !it.is_on)
    }

    pub(crate) fn turn(&self) -> Turn {
        match self.after {
            _ if self.shift.map_or(self.duty.is_some(), |it| it.is_on) => Turn::First,
            Some(after) => Turn::After(after),
            None if self.is_off_duty() => Turn::LastResort,
            None => Turn::First,
        }
    }

    pub(crate) fn is_named(&self, name: &str) -> bool {
        let plain = |text: &str| text.trim().to_lowercase();
        self.name
            .as_deref()
            .is_some_and(|own| plain(own) == plain(name))
    }

    /// Returns the author of an acknowledgement by this recipient's button.
    pub(crate) fn author_name(&self) -> &str {
        self.personal_name().unwrap_or(self.address.as_ref())
    }

    pub(crate) fn is_author(&self, by: &str) -> bool {
        self.is_named(by) || by == self.author_name()
    }

    /// Returns the name if it is that of one person, and `ack --by` takes it.
    pub(crate) fn personal_name(&self) -> Option<&str> {
        let is_valid = |it: &&str| {
            (1..=PERSON_CHARS).contains(&it.chars().count())
                && !it.starts_with('-')
                && !it.contains(char::is_control)
        };
        let name = self.name.as_deref().filter(|_| !self.is_group);
        name.map(str::trim).filter(is_valid)
    }

    /// Returns whether a person sees the messages. A program may take any message for an alert.
    pub(crate) fn is_person(&self) -> bool {
        self.webhook
            .as_ref()
            .is_none_or(|it| it.service.is_for_people)
    }

    /// Returns whether an urgent message rings again and again until it is cancelled.
    pub(crate) fn rings_until_cancelled(&self) -> bool {
        self.webhook
            .as_ref()
            .is_some_and(|it| it.service.rings_until_cancelled(&it.target()))
    }

    /// Returns whether the recipient is a webhook that neither a person nor a pager reads.
    pub(crate) fn is_program(&self) -> bool {
        !self.is_person() && !self.is_pager()
    }

    pub(crate) fn destination(&self) -> Destination {
        match &self.webhook {
            Some(webhook) => Destination::Webhook(webhook.id()),
            None => Destination::Mail(self.address.clone()),
        }
    }

    /// Merges another entry for the same address. The recipient then gets every alert that at least
    /// one of the two entries asks for.
    pub(super) fn merge(&mut self, other: Recipient) {
        self.checks.extend(other.checks);
        self.checks.sort();
        self.checks.dedup();
        self.severity = self.severity.min(other.severity);
        self.quiet_hours
            .take_if(|it| other.quiet_hours.as_ref() != Some(it));
        self.time_zone = self.time_zone.take().or(other.time_zone);
        self.language = self.language.or(other.language);
        self.repeat = self.repeat.into_iter().chain(other.repeat).min();
        let is_always_first =
            |after: Option<Duration>, duty: &Option<Duty>| after.is_none() && duty.is_none();
        if is_always_first(self.after, &self.duty) || is_always_first(other.after, &other.duty) {
            (self.after, self.duty) = (None, None);
        } else {
            self.after = self.after.into_iter().chain(other.after).min();
            self.duty = self
                .duty
                .take()
                .into_iter()
                .chain(other.duty)
                .reduce(Duty::join);
        }
        self.wake = self.wake.min(other.wake);
        self.has_ack_button |= other.has_ack_button;
        if self.recovery == Some(false) || other.recovery == Some(true) {
            self.recovery = other.recovery;
        }
        if self.name.is_none() {
            (self.name, self.is_group) = (other.name, other.is_group);
        }
    }

    /// Returns whether the recipient is a pager, that is, uses PagerDuty. Pagers get new problems
    /// and the all-clear, but no reminders.
    pub(crate) fn is_pager(&self) -> bool {
        let webhook = self.webhook.as_ref();
        webhook.is_some_and(|webhook| webhook.service.is_pager)
    }
}
