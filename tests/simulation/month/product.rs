//! Runs petanotify's own code as `petanotify check` does, with simulated clocks, a simulated
//! cluster and a simulated mail server.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use petanotify::Name;
use petanotify::config::{CheckName, Checks, Notify, Recipient};
use petanotify::mail::render::webhook_message::WebhookMessage;
use petanotify::monitor::evaluation::Observations;
use petanotify::monitor::problems::ack::Ack;
use petanotify::monitor::problems::silence::{Silence, SilenceScope, next_id};
use petanotify::notify::queue::recipient_name;
use petanotify::playback::{Attempt, PlayedPass};
use petanotify::state::{self, Clock, State};

use super::mail::Mail;
use super::world::{Admin, node_name};
use crate::sender::SENDER;

const CLUSTER: &str = "prod";

pub(crate) struct Product {
    state: State,
    checks: Checks,
    notify: Notify,
    recipients: Vec<Recipient>,
}

pub(crate) const RECIPIENTS: [(&str, &[CheckName]); 3] = [
    ("ops@example.org", &CheckName::ALL),
    ("disks@example.org", &[CheckName::Capacity, CheckName::Osds]),
    ("hosts@example.org", &[CheckName::Nodes]),
];

/// A recipient that [`Admin::Newcomer`] adds.
pub(crate) const NEWCOMER: &str = "new@example.org";

/// The recipient that [`Admin::QuietHours`] concerns.
pub(crate) const SLEEPER: &str = "disks@example.org";
const HOURS: &str = "22:00-07:00";

impl Product {
    pub(crate) fn new() -> Self {
        let recipients = RECIPIENTS.iter().map(|(address, checks)| Recipient {
            checks: checks.to_vec(),
            ..Recipient::with_all_checks(address.parse().unwrap())
        });
        Product {
            state: State {
                name: Some(CLUSTER.to_owned()),
                ..State::default()
            },
            checks: Checks::default(),
            notify: Notify::default(),
            recipients: recipients.collect(),
        }
    }

    /// Carries out what an administrator does just before a pass.
    pub(crate) fn admin(&mut self, admin: Admin, now: Timestamp) {
        let seconds = |time: Option<u64>| time.map(Duration::from_secs);
        match admin {
            Admin::Silence(node, length) => {
                let silences = &mut self.state.cluster.work.silences;
                silences.push(Silence {
                    is_planned: false,
                    id: next_id(silences),
                    key: 0,
                    scope: SilenceScope {
                        nodes: [Name(node_name(node))].into(),
                        ..SilenceScope::default()
                    },
                    since: now,
                    until: now + SignedDuration::from_secs(length),
                    why: None,
                    by: None,
                });
            }
            Admin::Acknowledge(part) => {
                let ack = Ack {
                    at: now,
                    why: None,
                    by: None,
                };
                self.state.acknowledge(&[part.to_string()], &ack);
            }
            Admin::RemindEvery(time) => self.notify.remind_every = seconds(time),
            Admin::HoldWhileNoOut(time) => self.checks.hold_while_noout = seconds(time),
            Admin::QuietHours(on) => {
                let sleeper = self
                    .recipients
                    .iter_mut()
                    .find(|r| r.address.to_string() == SLEEPER);
                sleeper.unwrap().quiet_hours = on.then(|| HOURS.parse().unwrap());
            }
            Admin::Newcomer(true) => {
                let address = NEWCOMER.parse().unwrap();
                self.recipients.push(Recipient::with_all_checks(address));
            }
            Admin::Newcomer(false) => self
                .recipients
                .retain(|r| r.address.to_string() != NEWCOMER),
        }
    }

    /// Runs a pass, and returns the mails that the server accepted.
    pub(crate) fn pass(
        &mut self,
        clock: Clock,
        observed: Observations,
        takes_mail: bool,
    ) -> Vec<Mail> {
        let state = &mut self.state;
        state.correct_clock_jump(clock);
        let pass = PlayedPass::new(&self.checks, &self.notify, &self.recipients, clock.wall);
        pass.evaluate(state, observed);
        let has_mails = !pass.due(state).is_empty();
        let mut taken = Vec::new();
        pass.deliver(state, |notice| {
            if !takes_mail {
                return Attempt::Failed("connection refused");
            }
            let to = recipient_name(notice.queued.address());
            taken.push(Mail::read(to, WebhookMessage::new(notice, &SENDER)));
            Attempt::Accepted
        });
        if has_mails {
            self.through_the_file();
        }
        taken
    }

    /// Saves the state and reads it again.
    fn through_the_file(&mut self) {
        let document = state::serialize(&self.state).unwrap();
        self.state = state::parse(&document).unwrap();
    }
}
