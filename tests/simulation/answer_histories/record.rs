//! Plays a story, and records all that judges may know: what happened, and what users saw.

use super::product::Product;
use super::story::{Event, Minute, Story};
use super::texts::{Mail, Text};
use super::truth::Truth;
use super::world::World;

/// While no pass runs, the world moves in steps of at most this length.
const UNSEEN_STEP: Minute = 60;

/// Screens are slow to draw. They are judged for this long after a change, and else this often.
const SCREEN_INTERVAL: Minute = 5;

/// For stories with fewer passes, nearly all of which see a change.
const RARE_SCREEN_INTERVAL: Minute = 180;

pub(super) struct Pass {
    /// What has happened since the last pass.
    pub events: Vec<(Minute, Event)>,
    pub world: World,
    pub truth: Truth,
    /// When an event has last happened, or the truth has changed.
    pub last_change: Minute,
    /// The recipient during whose mail the pass was killed.
    pub interrupted: Option<String>,
    pub nagios: String,
    pub status: Option<Text>,
    /// The recipients whose mails wait.
    pub queue: Vec<String>,
}

pub(super) struct Record {
    pub passes: Vec<Pass>,
    pub mails: Vec<Mail>,
}

pub(super) fn play(story: &Story) -> Record {
    let (mut product, mut world) = (Product::new(story), World::new(story));
    let (mut passes, mut mails) = (Vec::<Pass>::new(), Vec::new());
    let (mut happened, mut description, mut last_change) = (Vec::new(), String::new(), 0);
    for now in story.passes_until(story.end()) {
        let events = story.events_in(now);
        if !world.is_timer_on && now % UNSEEN_STEP != 0 && events.is_empty() {
            continue;
        }
        world.advance(now, events.iter().copied());
        product.advance(&world, &events);
        happened.extend(events.into_iter().map(|it| (now, it)));
        if !world.is_timer_on {
            continue;
        }
        let truth = Truth::of(&world, passes.last().map(|it| &it.truth));
        let before = std::mem::replace(&mut description, truth.to_string());
        if before != description || !happened.is_empty() {
            last_change = now;
        }
        let delivery = product.run_pass(&world);
        mails.extend(delivery.mails);
        let has_screen = match story.settings.interval {
            1 => now - last_change <= SCREEN_INTERVAL || now % SCREEN_INTERVAL == 0,
            _ => now % RARE_SCREEN_INTERVAL == 0,
        };
        passes.push(Pass {
            events: std::mem::take(&mut happened),
            world: world.clone(),
            truth,
            last_change,
            interrupted: delivery.interrupted,
            nagios: product.nagios(&world),
            status: has_screen.then(|| product.status(&world)),
            queue: product.queue(),
        });
    }
    Record { passes, mails }
}
