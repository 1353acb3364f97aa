//! Draws a cluster, and what happens to it in which minute.

use std::fmt;

use jiff::{SignedDuration, Timestamp};
use petanotify::facts::Flag;

use crate::support::random::Random;

/// Minutes since [`at(0)`](at).
pub(super) type Minute = i64;

/// Returns the time of a minute. Minute 0 is midnight.
pub(super) fn at(minute: Minute) -> Timestamp {
    Timestamp::constant(1_793_577_600, 0) + SignedDuration::from_mins(minute)
}

/// Returns, for example, `02:14`, or `02:14+3d` three days later.
pub(super) fn clock(minute: Minute) -> String {
    let time = at(minute).strftime("%H:%M");
    match minute / DAY {
        0 => time.to_string(),
        days => format!("{time}+{days}d"),
    }
}

pub(super) const DAY: Minute = 24 * 60;

/// Passes go on for this long after the last event, which outlasts every allowed delay.
const AFTERMATH: Minute = 80;

/// The monitors are on the first nodes, unless they have machines of their own.
pub(super) const MONITORS: usize = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Content {
    UserData,
    Empty,
    CephsOwn,
}

/// A pool that keeps each copy or chunk on another host.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Pool {
    pub name: &'static str,
    pub size: usize,
    pub min_size: usize,
    /// How many copies or chunks hold the whole data.
    pub needed: usize,
    pub content: Content,
}

impl Pool {
    pub(super) fn is_empty(self) -> bool {
        self.content == Content::Empty
    }
}

const fn pool(name: &'static str, [size, min_size, needed]: [usize; 3], content: Content) -> Pool {
    Pool {
        name,
        size,
        min_size,
        needed,
        content,
    }
}

const OWN_POOL: Pool = pool(".mgr", [3, 2, 1], Content::CephsOwn);
const EMPTY_POOL: Pool = pool("unused", [2, 2, 1], Content::Empty);
const USER_POOLS: [Pool; 5] = [
    pool("rep3", [3, 2, 1], Content::UserData),
    pool("rep2", [2, 1, 1], Content::UserData),
    pool("rep4", [4, 2, 1], Content::UserData),
    pool("ec21", [3, 2, 2], Content::UserData),
    pool("ec22", [4, 3, 2], Content::UserData),
];

/// OSDs and nodes are counted from 0. The first node is called `node1`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Event {
    OsdDies(usize),
    OsdReturns(usize),
    NodeDies(usize),
    NodeReturns(usize),
    /// Every OSD is this many percent full.
    Fill(u64),
    Set(&'static [Flag]),
    Unset(&'static [Flag]),
    ManagerDies,
    ManagerReturns,
    MonitorsStop,
    MonitorsReturn,
    TimerStops,
    TimerStarts,
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Event::OsdDies(osd) => write!(f, "osd.{osd} dies"),
            Event::OsdReturns(osd) => write!(f, "osd.{osd} returns"),
            Event::NodeDies(node) => write!(f, "node{} dies", node + 1),
            Event::NodeReturns(node) => write!(f, "node{} returns", node + 1),
            other => write!(f, "{other:?}"),
        }
    }
}

pub(super) const USUAL_PERCENT: u64 = 40;

const FLAGS: [&[Flag]; 7] = [
    &[Flag::Noout],
    &[Flag::Noout],
    &[Flag::Norecover],
    &[Flag::Nobackfill],
    &[Flag::Norebalance],
    &[Flag::Pauserd, Flag::Pausewr],
    &[Flag::Pauserd, Flag::Pausewr],
];

#[derive(Debug, Clone)]
pub(super) struct Story {
    /// Also decides where the placement groups are.
    pub seed: u64,
    pub nodes: usize,
    pub osds_per_node: usize,
    pub are_monitors_on_nodes: bool,
    pub pools: Vec<Pool>,
    pub begin: Minute,
    /// In the order of time.
    pub events: Vec<(Minute, Event)>,
}

impl Story {
    pub(super) fn draw(seed: u64) -> Self {
        let mut random = Random::new(seed);
        let nodes = 3 + random.below(4);
        let mut user_pools = USER_POOLS.to_vec();
        user_pools.retain(|pool| pool.size <= nodes);
        random.shuffle(&mut user_pools);
        user_pools.truncate(1 + random.below(2));
        let mut pools = vec![OWN_POOL];
        pools.extend(random.is_one_in(3).then_some(EMPTY_POOL));
        pools.extend(user_pools);
        let mut story = Story {
            seed,
            nodes,
            osds_per_node: 1 + random.below(3),
            are_monitors_on_nodes: random.is_one_in(2),
            pools,
            // In the quiet hours, around their end, by day, and around their begin and midnight.
            begin: *random.one_of(&[60, 6 * 60, 12 * 60, 21 * 60 + 30]),
            events: Vec::new(),
        };
        let mut minute = story.begin + 2;
        for _ in 0..random.within(2..=8) {
            let longest = *random.one_of(&[2, 8, 20, 70]);
            minute += random.within(0..=longest);
            let (begin, end) = story.draw_trouble(&mut random);
            for _ in 0..*random.one_of(&[1, 1, 1, 1, 1, 1, 2, 4]) {
                let most = *random.one_of(&[3, 12, 30, 100]);
                let length = random.within(1..=most);
                story.events.push((minute, begin));
                if !random.is_one_in(8) {
                    story.events.push((minute + length, end));
                }
                if length < 8 {
                    minute += length + random.within(1..=6);
                }
            }
        }
        story.events.sort_by_key(|(when, _)| *when);
        if random.is_one_in(5) {
            story.stop_timer(&mut random);
        }
        story
    }

    /// Returns the events with which some trouble begins and ends.
    fn draw_trouble(&self, random: &mut Random) -> (Event, Event) {
        let osd = random.below(self.nodes * self.osds_per_node);
        let node = random.below(self.nodes);
        let flags = *random.one_of(&FLAGS);
        let percent = *random.one_of(&[70, 87, 91, 91, 96, 96]);
        match random.below(16) {
            0..5 => (Event::OsdDies(osd), Event::OsdReturns(osd)),
            5..8 => (Event::NodeDies(node), Event::NodeReturns(node)),
            8..10 => (Event::Fill(percent), Event::Fill(USUAL_PERCENT)),
            10..13 => (Event::Set(flags), Event::Unset(flags)),
            13..15 => (Event::ManagerDies, Event::ManagerReturns),
            _ => (Event::MonitorsStop, Event::MonitorsReturn),
        }
    }

    /// Inserts days without a pass. The next few events happen during them.
    fn stop_timer(&mut self, random: &mut Random) {
        let first = 1 + random.below(self.events.len() - 1);
        let stop = self.events[first - 1].0 + random.within(1..=10);
        let length = random.within(DAY..=4 * DAY);
        let unseen = random.below(4);
        for (place, (minute, _)) in self.events[first..].iter_mut().enumerate() {
            *minute += if place < unseen {
                length / 2
            } else {
                length + 10
            };
        }
        let timer = [
            (stop, Event::TimerStops),
            (stop + length, Event::TimerStarts),
        ];
        self.events.extend(timer);
        self.events.sort_by_key(|(minute, _)| *minute);
    }

    pub(super) fn end(&self) -> Minute {
        self.events.last().map_or(self.begin, |(last, _)| *last) + AFTERMATH
    }

    /// Leaves out all events after `end`, and every event and pool without which the story still
    /// `fails`.
    pub(super) fn shortened(mut self, end: Minute, fails: impl Fn(&Story) -> bool) -> Self {
        self.events.retain(|(minute, _)| *minute <= end);
        loop {
            let size = self.events.len() + self.pools.len();
            for place in (0..self.events.len()).rev() {
                let mut shorter = self.clone();
                let (_, event) = shorter.events.remove(place);
                // Days of passes would take long.
                let is_needed = event == Event::TimerStops && place < shorter.events.len();
                if !is_needed && fails(&shorter) {
                    self = shorter;
                }
            }
            for place in (0..self.pools.len()).rev() {
                let mut smaller = self.clone();
                smaller.pools.remove(place);
                let has_users = smaller
                    .pools
                    .iter()
                    .any(|it| it.content == Content::UserData);
                if has_users && fails(&smaller) {
                    self = smaller;
                }
            }
            if size == self.events.len() + self.pools.len() {
                return self;
            }
        }
    }
}

impl fmt::Display for Story {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} nodes with {} OSDs each",
            self.nodes, self.osds_per_node
        )?;
        if self.are_monitors_on_nodes {
            write!(f, ", monitors on node1-{MONITORS}")?;
        }
        let pools: Vec<&str> = self.pools.iter().map(|pool| pool.name).collect();
        write!(f, ", pools {}", pools.join(" "))?;
        let mut events = self.events.iter();
        events.try_for_each(|(minute, event)| write!(f, "; {} {event}", clock(*minute)))
    }
}
