//! Runs petanotify's passes and commands. Its state is private, so that no judge can look at it.

use std::collections::HashMap;
use std::time::Duration;

use jiff::SignedDuration;
use jiff::tz::TimeZone;
use petanotify::config::rota::assign_shifts;
use petanotify::config::{CheckName, Checks, Hold, Notify, Recipient};
use petanotify::monitor::problems::ack::Ack;
use petanotify::monitor::problems::silence::{Silence, SilenceScope, next_id};
use petanotify::playback::{Attempt, PlayedPass};
use petanotify::state::{self, Clock, LastPass, State};

use super::observer::{Observer, node_name};
use super::recipients::{Sharing, covers, recipients};
use super::story::{Event, Kill, Minute, Scope, Story, at};
use super::texts::{Mail, Text, render_mail, render_screen, render_verdict};
use super::world::World;
use crate::support::health_rules::warnings;

/// What the mail server has seen of a pass.
#[derive(Debug, Default)]
pub(super) struct Delivery {
    pub mails: Vec<Mail>,
    /// The recipient during whose mail the pass was killed.
    pub interrupted: Option<String>,
}

pub(super) struct Product {
    checks: Checks,
    notify: Notify,
    recipients: [Recipient; 4],
    has_covers: bool,
    /// Set if acknowledgements are taps on a message that shows the present state.
    taps: bool,
    state: State,
    observer: Observer,
    threads: HashMap<(String, String), String>,
    /// Waits for a pass that has a mail to send.
    kill: Option<Kill>,
}

impl Product {
    pub(super) fn new(story: &Story) -> Self {
        let settings = story.settings;
        let mut checks = Checks::default();
        if settings.reports_warnings {
            checks.health = checks.health.map(|it| warnings(it.hold));
        }
        if let Some(passes) = settings.hold_passes {
            let hold = Hold { passes, time: None };
            (checks.osds, checks.nodes) = (Some(hold), Some(hold));
            checks.health.as_mut().unwrap().hold = hold;
        }
        let duration = |minutes: Minute| Duration::from_secs(60 * minutes.unsigned_abs());
        Product {
            checks,
            notify: Notify {
                remind_every: settings.remind_every.map(duration),
                ..Notify::default()
            },
            recipients: recipients(story),
            has_covers: story.has_rota && Sharing::of(story) == Sharing::Covers,
            taps: story.has_rota && story.seed / 18 % 2 == 1,
            state: State {
                name: Some("prod".to_owned()),
                ..State::default()
            },
            observer: Observer::default(),
            threads: HashMap::new(),
            kill: None,
        }
    }

    /// Reads the clock, and carries out the commands among this minute's events.
    pub(super) fn advance(&mut self, world: &World, events: &[Event]) {
        let now = world.clock();
        self.state.correct_clock_jump(Clock {
            wall: at(now),
            uptime_ms: world.now * 60_000,
        });
        for event in events {
            match *event {
                Event::Acknowledge => self.acknowledge(now, None),
                Event::AcknowledgeFor(length) => self.acknowledge(now, Some(now + length)),
                Event::Silence(scope, length) => self.silence(scope, now, now + length),
                Event::EndSilence(scope) => {
                    let silences = &mut self.state.cluster.work.silences;
                    silences.retain(|it| it.scope != silence_scope(scope));
                }
                Event::Kill(kill) => self.kill = Some(kill),
                _ => {}
            }
        }
    }

    fn acknowledge(&mut self, now: Minute, until: Option<Minute>) {
        let ack = Ack {
            // Otherwise, a failure that the next pass finds would begin in the same instant.
            at: at(now) - SignedDuration::from_secs(30),
            why: Some("disks ordered".to_owned()),
            by: None,
        };
        if self.taps {
            let scope = self.state.ack_scope(&[], ack.at);
            self.state
                .acknowledge_scope(&scope, ack.at, &ack, until.map(at));
        } else {
            self.state.acknowledge_until(&[], &ack, until.map(at));
        }
    }

    fn silence(&mut self, scope: Scope, now: Minute, until: Minute) {
        let silences = &mut self.state.cluster.work.silences;
        let id = next_id(silences);
        silences.push(Silence {
            id,
            key: id.into(),
            scope: silence_scope(scope),
            since: at(now),
            until: at(until),
            why: None,
            by: None,
            is_planned: false,
        });
    }

    pub(super) fn run_pass(&mut self, world: &World) -> Delivery {
        let now = at(world.clock());
        let mut present = self.recipients.to_vec();
        present.retain(|it| !world.absent.contains(it.address.user()));
        let ahead = SignedDuration::from_mins(world.clock_ahead);
        // The shifts and the night stay where the story has them, even if the clock jumps.
        let covers = if self.has_covers {
            covers(now - ahead)
        } else {
            Vec::new()
        };
        assign_shifts(&mut present, &covers, now - ahead, &TimeZone::UTC);
        for shift in present.iter_mut().filter_map(|it| it.shift.as_mut()) {
            shift.since = shift.since.map(|it| it + ahead);
        }
        let pass = PlayedPass {
            quiet_until: &|to, time| Some(to.quiet_until(time - ahead, &TimeZone::UTC)? + ahead),
            ..PlayedPass::new(&self.checks, &self.notify, &present, now)
        };
        let observed = self.observer.observe(world, &pass, &self.state);
        pass.evaluate(&mut self.state, observed);
        let due = pass.due(&self.state).len();
        let kill = self.kill.take_if(|_| due > 0);
        let mut delivery = Delivery::default();
        let mut places = 0..;
        let is_alive = pass.send_due(&mut self.state, |notification| {
            let place = places.next();
            let to = notification.queued.address().unwrap().user();
            if world.refusing.contains(to) {
                return Attempt::Failed("450 not now");
            }
            let fatal = kill.filter(|it| Some(it.mail % due) == place);
            if fatal.is_none_or(|it| it.has_sent) {
                delivery.mails.push(Mail {
                    is_unconfirmed: fatal.is_some(),
                    ..render_mail(notification, world.now, &mut self.threads)
                });
            }
            delivery.interrupted = fatal.map(|_| to.to_owned());
            fatal.map_or(Attempt::Accepted, |_| Attempt::Killed)
        });
        // A kill that has met a refused mail strikes before the pass plans again.
        if is_alive && kill.is_none() {
            pass.plan(&mut self.state);
        }
        self.state.last_pass = Some(LastPass {
            started: now,
            duration_ms: 0,
            complete: true,
            obstacles: Default::default(),
            unsendable: Default::default(),
            dropped_mails: 0,
        });
        // Screens and later passes know only what is stored. Doing this in every pass would take
        // most of the time.
        if world.now % 7 == 0 {
            let stored = state::parse(&state::serialize(&self.state).unwrap()).unwrap();
            assert_eq!(stored, self.state, "the state file keeps all");
            self.state = stored;
        }
        delivery
    }

    pub(super) fn status(&self, world: &World) -> Text {
        render_screen(&self.state, at(world.clock()))
    }

    pub(super) fn nagios(&self, world: &World) -> String {
        render_verdict(&self.state, at(world.clock()))
    }

    /// Returns the recipients that `petanotify queue` lists.
    pub(super) fn queue(&self) -> Vec<String> {
        let addresses = self.state.queue.iter().filter_map(|it| it.address());
        addresses.map(|it| it.user().to_owned()).collect()
    }
}

fn silence_scope(scope: Scope) -> SilenceScope {
    let mut named = SilenceScope::default();
    match scope {
        Scope::Node(node) => named.nodes = [node_name(node).as_str().into()].into(),
        Scope::Osd(id) => named.osds = [id.to_string().parse().unwrap()].into(),
        Scope::Health => named.checks = [CheckName::Health].into(),
    }
    named
}
