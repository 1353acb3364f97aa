//! Runs petanotify's passes on a [`World`], through its real parsers, and reads the mails.

use jiff::{SignedDuration, Timestamp};
use petanotify::clients::ceph::answer::{
    parse_df, parse_health, parse_osd_tree, parse_quota, parse_status,
};
use petanotify::clients::ceph::evidence::answer::{
    parse_crush_map, parse_groups, parse_health_detail, parse_osd_map,
};
use petanotify::clients::ceph::evidence::osds::parse_space;
use petanotify::config::{Checks, Notify, Recipient};
use petanotify::facts::FirstAnswers;
use petanotify::facts::{Balancer, Evidence, OsdTree};
use petanotify::mail::render::webhook_message::WebhookMessage;
use petanotify::monitor::diagnosis::questions::{Inquiry, Questions};
use petanotify::monitor::evaluation::Observations;
use petanotify::playback::{Attempt, PlayedPass};
use petanotify::state::{self, Clock, State};
use serde_json::Value;

use super::mail::{Mail, standing_alarm};
use super::world::World;
use super::{DAY, Minute};
use crate::sender::SENDER;

const BEGIN: Timestamp = Timestamp::constant(1_793_491_200, 0);

/// Saving and reading the state in every pass would take most of the time.
const SAVING_INTERVAL: Minute = 97;

fn printed(answer: &Value) -> Vec<u8> {
    answer.to_string().into_bytes()
}

/// petanotify with its default settings, and the mailbox of its only recipient.
pub(super) struct Watch {
    state: State,
    checks: Checks,
    notify: Notify,
    recipients: [Recipient; 1],
    /// The parsed tree, and the epoch of the OSD map for which it holds.
    tree: (u64, OsdTree),
    pub mails: Vec<Mail>,
}

impl Watch {
    pub(super) fn new() -> Self {
        let address = "ops@example.org".parse().unwrap();
        Watch {
            state: State {
                name: Some("prod".to_owned()),
                ..State::default()
            },
            checks: Checks::default(),
            notify: Notify::default(),
            recipients: [Recipient::with_all_checks(address)],
            tree: (0, OsdTree::default()),
            mails: Vec::new(),
        }
    }

    /// Returns a petanotify that goes on from the saved state, with an empty mailbox.
    pub(super) fn successor(&self) -> Self {
        Watch {
            state: self.saved_state(),
            ..Watch::new()
        }
    }

    fn saved_state(&self) -> State {
        state::parse(&state::serialize(&self.state).unwrap()).unwrap()
    }

    pub(super) fn standing_alarm(&self) -> Option<&Mail> {
        standing_alarm(&self.mails)
    }

    pub(super) fn summaries(&self) -> Vec<String> {
        self.mails.iter().map(Mail::summary).collect()
    }

    pub(super) fn pass(&mut self, world: &World) {
        let now = BEGIN + SignedDuration::from_mins(world.now);
        self.state.correct_clock_jump(Clock {
            wall: now,
            uptime_ms: (DAY + world.now) * 60_000,
        });
        let observed = self.observe(world, now);
        let pass = PlayedPass::new(&self.checks, &self.notify, &self.recipients, now);
        pass.evaluate(&mut self.state, observed);
        pass.deliver(&mut self.state, |notification| {
            let message = WebhookMessage::new(notification, &SENDER);
            let body: Vec<&str> = message.flowing_text.split_whitespace().collect();
            self.mails.push(Mail {
                at: world.now,
                text: format!("{} {}", message.subject, body.join(" ")),
                subject: message.subject,
            });
            Attempt::Accepted
        });
        if world.now % SAVING_INTERVAL == 0 {
            self.state = self.saved_state();
        }
    }

    fn observe(&mut self, world: &World, now: Timestamp) -> Observations {
        if self.tree.0 != world.epoch {
            let parsed = parse_osd_tree(&printed(&world.osd_tree())).unwrap();
            self.tree = (world.epoch, parsed);
        }
        let answer = printed(&world.status());
        let status = parse_status(&answer).unwrap();
        let health = parse_health(&answer).unwrap();
        let mut space = parse_df(&printed(&world.df())).unwrap();
        let answers = FirstAnswers {
            health: Some(&health),
            tree: Some(&self.tree.1),
            usage: Some(status.usage),
            space: Some(&space),
        };
        let inquiry = Inquiry::plan(answers, &self.checks, &self.state.cluster, now);
        for pool in world.pools.iter().filter(|pool| pool.quota.is_some()) {
            let quota = parse_quota(&printed(&world.quota(pool))).unwrap();
            space.quotas.insert(pool.name.to_owned(), quota.unwrap());
        }
        Observations {
            capacity: Some(Ok(status.usage)),
            space: Some(Ok(space)),
            osds: Some(Ok(self.tree.1.clone())),
            maintenance: Some(status.maintenance),
            health: Some(Ok(health)),
            evidence: evidence(world, &inquiry.questions),
            inquiry,
            ..Observations::default()
        }
    }
}

fn evidence(world: &World, asked: &Questions) -> Evidence {
    let ask =
        |is_asked: bool, answer: fn(&World) -> Value| is_asked.then(|| printed(&answer(world)));
    Evidence {
        details: ask(asked.details, World::health).map(|it| parse_health_detail(&it).unwrap()),
        osd_map: ask(asked.osd_map, World::osd_map).map(|it| parse_osd_map(&it).unwrap()),
        crush_map: ask(asked.crush_map, World::crush_map).map(|it| parse_crush_map(&it).unwrap()),
        groups: ask(asked.groups, World::groups).and_then(|it| parse_groups(&it).unwrap()),
        osd_space: ask(asked.osd_space, World::osd_df).map(|it| parse_space(&it).unwrap()),
        balancer: asked.balancer.then_some(Balancer {
            is_on: true,
            has_mode: true,
        }),
        ..Evidence::default()
    }
}
