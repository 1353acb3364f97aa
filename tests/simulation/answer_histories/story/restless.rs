//! Draws half a day in which OSDs and health checks keep coming and going, and then all is well.
//!
//! A pass runs every ten minutes, so that such a story is short. The OSDs that fail hold no data,
//! because clients would otherwise be blocked nearly all the time.

use super::{CODES, Event, Level, Minute, REMIND_EVERY, Scope, Settings, Story, USER_POOLS};
use crate::support::random::Random;

const INTERVAL: Minute = 10;
const UNREST: Minute = 80 * INTERVAL;
const CALM: Minute = 30 * INTERVAL;

/// An OSD or a health check changes once in this many passes on average.
const PACES: [usize; 4] = [100, 30, 10, 2];

/// Any other event happens once in this many passes, in a third of the stories.
const RARITY: usize = 12;

impl Story {
    pub(in super::super) fn draw_restless(seed: u64) -> Self {
        let random = &mut Random::new(seed);
        let drained_osds = *random.one_of(&[2, 4, 4, 12]);
        let nodes = drained_osds.max(4);
        let mut story = Story {
            seed,
            nodes,
            osds_per_node: 1,
            drained_osds,
            pools: vec![USER_POOLS[0]],
            settings: Settings {
                interval: INTERVAL,
                hold_passes: Some(*random.one_of(&[1, 1, 3])),
                reports_warnings: true,
                remind_every: random.is_one_in(3).then_some(REMIND_EVERY),
            },
            // The quiet hours begin, or also end, during the unrest.
            begin: *random.one_of(&[14 * 60, 20 * 60]),
            aftermath: CALM,
            ..Story::uneventful()
        };
        for osd in nodes..nodes + drained_osds {
            let pace = *random.one_of(&PACES);
            story.alternate(pace, random, |_| {
                [Event::OsdDies(osd), Event::OsdReturns(osd)]
            });
        }
        for code in CODES {
            story.add_health_check(code, random);
        }
        if random.is_one_in(3) {
            story.alternate(RARITY, random, |_| {
                [Event::MonitorsStop, Event::MonitorsReturn]
            });
        }
        if random.is_one_in(3) {
            story.alternate(RARITY, random, |it| {
                let node = it.below(nodes);
                [Event::NodeDies(node), Event::NodeReturns(node)]
            });
        }
        story.add_administrator(random);
        story.add_mishaps(story.end_of_unrest(), RARITY, random);
        story
    }

    fn end_of_unrest(&self) -> Minute {
        self.begin + UNREST
    }

    fn draw_minutes(&self, pace: usize, random: &mut Random) -> Vec<Minute> {
        let passes = self.passes_until(self.end_of_unrest()).skip(1);
        passes.filter(|_| random.is_one_in(pace)).collect()
    }

    /// Adds one trouble after the other. `draw` returns the events that begin and end it.
    fn alternate(
        &mut self,
        pace: usize,
        random: &mut Random,
        draw: impl Fn(&mut Random) -> [Event; 2],
    ) {
        let mut minutes = self.draw_minutes(pace, random);
        minutes.push(self.end_of_unrest());
        for pair in minutes.as_chunks::<2>().0 {
            self.events.extend(pair.iter().copied().zip(draw(random)));
        }
    }

    fn add_health_check(&mut self, code: usize, random: &mut Random) {
        let [warning, blocking] = [Level::Warning, Level::Blocking].map(Some);
        let mut level = None;
        for minute in self.draw_minutes(*random.one_of(&PACES), random) {
            level = match level {
                Some(_) => *random.one_of(&[None, None, warning, warning, blocking]),
                None => *random.one_of(&[warning, warning, blocking]),
            };
            self.events.push((minute, Event::Code(code, level)));
        }
        self.events
            .push((self.end_of_unrest(), Event::Code(code, None)));
    }

    fn add_administrator(&mut self, random: &mut Random) {
        if random.is_one_in(3) {
            for minute in self.draw_minutes(RARITY, random) {
                self.events.push((minute, Event::Acknowledge));
            }
        }
        if random.is_one_in(3) {
            for minute in self.draw_minutes(RARITY, random) {
                let osd = Scope::Osd(self.nodes + random.below(self.drained_osds));
                let scope = *random.one_of(&[osd, osd, osd, Scope::Health]);
                let longest = self.end_of_unrest() - minute;
                let end = minute + longest.min(INTERVAL * random.within(1..=36));
                self.events.push((minute, Event::Silence(scope, longest)));
                self.events.push((end, Event::EndSilence(scope)));
            }
        }
    }
}
