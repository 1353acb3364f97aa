//! Draws what happens to petanotify itself: kills, refused mails, changed recipients, clock jumps.

use super::super::recipients::NAMES;
use super::{Event, Kill, Minute, Story};
use crate::support::random::Random;

impl Story {
    /// A third of the stories has each kind of mishap, about once in `rarity` passes before `end`.
    pub(super) fn add_mishaps(&mut self, end: Minute, rarity: usize, random: &mut Random) {
        let [kills, refusals, absences, jumps] = [(); 4].map(|()| random.is_one_in(3));
        let interval = self.settings.interval;
        for minute in self.passes_until(end).skip(1) {
            let name = *random.one_of(&NAMES);
            let later = end.min(minute + interval * random.within(1..=30));
            let kill = Kill {
                mail: random.below(12),
                has_sent: random.is_one_in(2),
            };
            let hours = *random.one_of(&[-800, -3, -1, 1, 5, 2000]);
            for (is_possible, begin, undo) in [
                (kills, Event::Kill(kill), None),
                (refusals, Event::Refuses(name), Some(Event::Accepts(name))),
                (absences, Event::Leaves(name), Some(Event::Joins(name))),
                (jumps, Event::ClockJumps(hours), None),
            ] {
                if is_possible && random.is_one_in(rarity) {
                    self.events.push((minute, begin));
                    self.events.extend(undo.map(|it| (later, it)));
                }
            }
        }
        self.events.sort_by_key(|(minute, _)| *minute);
    }
}
