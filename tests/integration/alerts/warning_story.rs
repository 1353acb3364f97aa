//! Plays Ceph's warnings of each minute, and returns the mails that they cause.

use jiff::{SignedDuration, Timestamp};
use petanotify::config::{CheckName, Checks, Hold, Notify, Recipient, Severity};
use petanotify::facts::{Health, HealthCheck, HealthSeverity};
use petanotify::monitor::evaluation::Observations;
use petanotify::monitor::problems::ack::Ack;
use petanotify::monitor::problems::silence::{Silence, SilenceScope};
use petanotify::notify::compare::diff::ProblemRef;
use petanotify::playback::{Attempt, PlayedPass};
use petanotify::state::{Clock, State};

use crate::support::health_rules::warnings;

/// Ceph's warnings in a minute, such as `4 7`. Clients wait because of `4!`. With `?`, Ceph does
/// not answer.
pub(super) type Look = &'static str;

pub(super) struct Story {
    pub state: State,
    pub recipients: Vec<Recipient>,
    pub notify: Notify,
    pub hold: u32,
    /// The minutes in which Ceph's health is silenced.
    pub silent: std::ops::Range<i64>,
    /// The minutes that are quiet hours.
    pub night: std::ops::Range<i64>,
    /// Set while the mail server works.
    pub server: bool,
    /// Cleared while recipients may be missing by mistake.
    pub is_complete: bool,
    /// After this many attempts, a mail is dropped.
    pub attempts: u32,
}

pub(super) fn somebody(name: &str) -> Recipient {
    let address = format!("{name}@example.org").parse().unwrap();
    Recipient {
        severity: match name {
            "boss" => Severity::Critical,
            _ => Severity::Warning,
        },
        quiet_hours: (name == "sleeper").then(|| "22:00-07:00".parse().unwrap()),
        ..Recipient::with_all_checks(address)
    }
}

impl Story {
    pub(super) fn of(names: &[&str]) -> Self {
        Story {
            state: State::default(),
            recipients: names.iter().map(|name| somebody(name)).collect(),
            notify: Notify::default(),
            hold: 1,
            silent: 0..0,
            night: 0..0,
            server: true,
            is_complete: true,
            attempts: u32::MAX,
        }
    }

    pub(super) fn minute(&mut self, minute: i64, look: Look) -> Vec<String> {
        let begin: Timestamp = "2026-11-02T12:00:00Z".parse().unwrap();
        let now = begin + SignedDuration::from_mins(minute);
        let health = warnings(Hold {
            passes: self.hold,
            time: None,
        });
        let checks = Checks {
            health: Some(health),
            ..Checks::default()
        };
        let codes = look.split_whitespace().map(|word| {
            let check = HealthCheck {
                severity: HealthSeverity::Warning,
                summary: if word.ends_with('!') {
                    "requests are blocked for 300 sec".to_owned()
                } else {
                    "wrong".to_owned()
                },
            };
            (word.trim_end_matches('!').to_owned(), check)
        });
        let seen = match look {
            "?" => Err("timed out".to_owned()),
            _ => Ok(Health {
                checks: codes.collect(),
                ..Health::default()
            }),
        };
        let scope = SilenceScope {
            checks: [CheckName::Health].into(),
            ..SilenceScope::default()
        };
        let silence = Silence::new(&[], scope, now, now + SignedDuration::from_secs(1));
        let state = &mut self.state;
        state.correct_clock_jump(Clock {
            wall: now,
            uptime_ms: minute * 60_000,
        });
        let silent = self.silent.contains(&minute).then_some(silence);
        state.cluster.work.silences = silent.into_iter().collect();
        let observed = Observations {
            health: Some(seen.map_err(Into::into)),
            ..Observations::default()
        };
        let is_night = self.night.contains(&minute);
        let pass = PlayedPass {
            is_complete: self.is_complete,
            quiet_until: &|_, at| is_night.then(|| at + SignedDuration::from_mins(1)),
            ..PlayedPass::new(&checks, &self.notify, &self.recipients, now)
        };
        pass.evaluate(state, observed);
        let mut told = Vec::new();
        pass.deliver(state, |notification| {
            let (mail, news) = (notification.queued, &notification.diff);
            let to = mail.address().unwrap();
            let signs = |sign: char, list: &[ProblemRef<'_>]| -> String {
                list.iter()
                    .map(|(name, _)| format!(" {sign}{name}"))
                    .collect()
            };
            let lists = [
                signs('+', &news.new),
                signs('=', &news.unchanged),
                signs('~', &news.eased),
                signs('-', &news.resolved),
            ]
            .concat();
            if self.server {
                told.push(format!(
                    "{minute} {} {}{lists}",
                    to.user(),
                    mail.kind.as_str()
                ));
                Attempt::Accepted
            } else if mail.attempts + 1 >= self.attempts {
                Attempt::Dropped("450")
            } else {
                Attempt::Failed("450")
            }
        });
        told
    }

    /// Returns the mails of these minutes, such as `2 ops updated +7 =4 ~5 -6`: 7 is new, 4 lasts,
    /// 5 is less serious, and 6 is over.
    pub(super) fn play(&mut self, first: i64, looks: &[Look]) -> Vec<String> {
        (first..)
            .zip(looks)
            .flat_map(|(minute, look)| self.minute(minute, look))
            .collect()
    }

    pub(super) fn acknowledge(&mut self) {
        let ack = Ack {
            at: self.state.cluster.last_evaluated.unwrap(),
            why: None,
            by: None,
        };
        self.state.acknowledge(&["health".to_owned()], &ack);
    }
}

pub(super) fn times(times: usize, looks: &[Look]) -> Vec<Look> {
    looks.repeat(times)
}

pub(super) fn minutes_of(told: &[String]) -> Vec<&str> {
    told.iter()
        .map(|mail| mail.split(' ').next().unwrap())
        .collect()
}
