//! Draws a cluster, and what happens to it in which minute.

mod mishaps;
mod restless;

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

/// Outlasts every allowed delay.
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

/// Something that only a health check of Ceph shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Ailment {
    /// Requests have already waited for minutes when a pass first sees them.
    HangingRequests,
    PoolAtQuota,
    FileSystemOffline,
    /// A warning that can wait.
    LowMonitorDisk,
}

const AILMENTS: [Ailment; 4] = [
    Ailment::HangingRequests,
    Ailment::PoolAtQuota,
    Ailment::FileSystemOffline,
    Ailment::LowMonitorDisk,
];

pub(super) const LONGEST_SILENCE: Minute = 6 * 60;

const REMIND_EVERY: Minute = 50;

/// The numbers of made-up health checks such as `CODE_1`, for which petanotify has no rule.
pub(super) const CODES: [usize; 4] = [1, 2, 3, 4];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Level {
    Warning,
    /// The message says that requests have been blocked for minutes.
    Blocking,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Scope {
    Node(usize),
    Osd(usize),
    Health,
}

/// The next pass that has mails dies just before or after it sends one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Kill {
    /// Which mail, modulo their number.
    pub mail: usize,
    pub has_sent: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Settings {
    /// The time from one pass to the next.
    pub interval: Minute,
    /// For nodes, OSDs and health alike. `None` leaves the defaults.
    pub hold_passes: Option<u32>,
    /// `checks.health.level = "warn"`
    pub reports_warnings: bool,
    pub remind_every: Option<Minute>,
}

const DEFAULT_SETTINGS: Settings = Settings {
    interval: 1,
    hold_passes: None,
    reports_warnings: false,
    remind_every: None,
};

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
    Begins(Ailment),
    Ends(Ailment),
    /// Another metadata server takes over, in the first seconds of this minute's pass.
    Takeover,
    /// `ceph health mute PG_AVAILABILITY --sticky`
    Mute,
    Unmute,
    /// `petanotify ack`
    Acknowledge,
    /// `petanotify ack --for`, with so many minutes.
    AcknowledgeFor(Minute),
    /// `petanotify silence add`, for so many minutes.
    Silence(Scope, Minute),
    EndSilence(Scope),
    /// One of [`CODES`] appears, changes or disappears.
    Code(usize, Option<Level>),
    Kill(Kill),
    /// The mail server of this recipient answers 450.
    Refuses(&'static str),
    Accepts(&'static str),
    /// This recipient is removed from the configuration.
    Leaves(&'static str),
    Joins(&'static str),
    /// By so many hours.
    ClockJumps(i64),
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Event::OsdDies(osd) => write!(f, "osd.{osd} dies"),
            Event::OsdReturns(osd) => write!(f, "osd.{osd} returns"),
            Event::NodeDies(node) => write!(f, "node{} dies", node + 1),
            Event::NodeReturns(node) => write!(f, "node{} returns", node + 1),
            Event::Silence(Scope::Node(node), length) => {
                write!(f, "node{} is silenced for {length} min", node + 1)
            }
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
    /// So many of the last nodes have one more OSD, which is `out` and holds no data.
    pub drained_osds: usize,
    pub pools: Vec<Pool>,
    pub begin: Minute,
    /// Passes go on for this long after the last event.
    pub aftermath: Minute,
    pub settings: Settings,
    /// Set if two recipients share the duty.
    pub has_rota: bool,
    /// In the order of time.
    pub events: Vec<(Minute, Event)>,
}

impl Story {
    /// Adds mishaps to every other story. Days without a pass get none, because after them
    /// petanotify cannot tell how far the clock has jumped.
    pub(super) fn draw(seed: u64) -> Self {
        let mut story = Story::draw_overlapping(seed);
        let mut random = Random::new(seed.reverse_bits());
        let has_gap = story.events.iter().any(|(_, it)| *it == Event::TimerStops);
        if random.is_one_in(2) && !has_gap {
            story.add_mishaps(story.end() - story.aftermath, 20, &mut random);
        }
        story
    }

    /// Gives a story a rota, and acknowledgements that run out. The recipients stay as they are.
    pub(super) fn draw_with_rota(seed: u64) -> Self {
        let mut story = Story::draw(seed);
        let mut random = Random::new(seed.rotate_left(32));
        let is_left_out =
            |it: &Event| matches!(it, Event::Acknowledge | Event::Leaves(_) | Event::Joins(_));
        story.events.retain(|(_, it)| !is_left_out(it));
        let minutes: Vec<Minute> = story.events.iter().map(|(minute, _)| *minute).collect();
        for minute in minutes {
            if random.is_one_in(4) {
                let ack = Event::AcknowledgeFor(*random.one_of(&[5, 15, 40, 70]));
                story.events.push((minute + random.within(2..=12), ack));
            }
        }
        story.events.sort_by_key(|(minute, _)| *minute);
        Story {
            has_rota: true,
            ..story
        }
    }

    /// Lays further faults, and what administrators do about them, over three of four plain stories.
    pub(super) fn draw_overlapping(seed: u64) -> Self {
        let mut story = Story::draw_plain(seed);
        let mut random = Random::new(!seed);
        if random.is_one_in(4) {
            return story;
        }
        story.drained_osds = random.is_one_in(4).into();
        // Most plain stories are so restless that they have only one thread.
        if random.is_one_in(2) {
            story.events.clear();
        }
        let start = match story.events.as_slice() {
            [] => story.begin + 2,
            events => random.one_of(events).0,
        };
        match random.below(6) {
            0 => story.add_crash_loop(start, &mut random),
            1 => story.add_all_ailments(start, &mut random),
            _ => story.add_overlapping_faults(start, &mut random),
        }
        story.events.sort_by_key(|(minute, _)| *minute);
        story
    }

    /// An OSD crashes several times, and then stays down.
    fn add_crash_loop(&mut self, mut minute: Minute, random: &mut Random) {
        let osd = random.below(self.nodes * self.osds_per_node);
        for _ in 0..random.within(2..=6) {
            self.events.push((minute, Event::OsdDies(osd)));
            minute += random.within(1..=3);
            self.events.push((minute, Event::OsdReturns(osd)));
            minute += random.within(2..=12);
        }
        self.events.push((minute, Event::OsdDies(osd)));
    }

    /// One ailment after the other begins, and then they end in another order.
    fn add_all_ailments(&mut self, mut minute: Minute, random: &mut Random) {
        for event in [Event::Begins, Event::Ends] {
            let mut ailments = AILMENTS;
            random.shuffle(&mut ailments);
            for ailment in ailments {
                self.events.push((minute, event(ailment)));
                minute += random.within(1..=10);
            }
        }
    }

    /// Each fault begins soon after the mail about the one before, so the last come after several
    /// mails.
    fn add_overlapping_faults(&mut self, mut minute: Minute, random: &mut Random) {
        for _ in 0..random.within(3..=6) {
            let osd = random.below(self.nodes * self.osds_per_node);
            let ailment = *random.one_of(&AILMENTS);
            let (begin, end) = match random.below(8) {
                0..3 => (Event::Begins(ailment), Event::Ends(ailment)),
                3..6 => (Event::OsdDies(osd), Event::OsdReturns(osd)),
                6 => self.draw_trouble(random),
                _ => (Event::MonitorsStop, Event::MonitorsReturn),
            };
            let most = *random.one_of(&[8, 25, 60]);
            self.events.push((minute, begin));
            if !random.is_one_in(8) {
                self.events.push((minute + random.within(3..=most), end));
            }
            minute += random.within(2..=12);
            match random.below(10) {
                0 | 1 => self.events.push((minute - 1, Event::Acknowledge)),
                2 => {
                    let end_of_mute = minute + random.within(10..=60);
                    self.events
                        .extend([(minute, Event::Mute), (end_of_mute, Event::Unmute)]);
                }
                3 => {
                    let length = *random.one_of(&[30, 90, LONGEST_SILENCE]);
                    let silence = Event::Silence(Scope::Node(random.below(self.nodes)), length);
                    self.events.push((minute, silence));
                }
                _ => {}
            }
        }
    }

    /// Draws failures of OSDs, nodes, the manager and the monitors, flags and full storage.
    pub(super) fn draw_plain(seed: u64) -> Self {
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
            drained_osds: 0,
            aftermath: AFTERMATH,
            settings: DEFAULT_SETTINGS,
            has_rota: false,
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

    /// Returns a story without events, by day, on six nodes with three OSDs each.
    pub(super) fn uneventful() -> Self {
        Story {
            seed: 0,
            nodes: 6,
            osds_per_node: 3,
            are_monitors_on_nodes: false,
            drained_osds: 0,
            aftermath: AFTERMATH,
            settings: DEFAULT_SETTINGS,
            has_rota: false,
            pools: vec![USER_POOLS[2]],
            begin: 12 * 60,
            events: Vec::new(),
        }
    }

    pub(super) fn passes_until(&self, end: Minute) -> impl Iterator<Item = Minute> + use<> {
        (self.begin..end).step_by(self.settings.interval.try_into().unwrap())
    }

    pub(super) fn events_in(&self, minute: Minute) -> Vec<Event> {
        let due = self.events.iter().filter(|(when, _)| *when == minute);
        due.map(|(_, event)| *event).collect()
    }

    pub(super) fn end(&self) -> Minute {
        self.events.last().map_or(self.begin, |(last, _)| *last) + self.aftermath
    }

    /// Leaves out all events after `end`, and every event and pool without which the story still
    /// `fails`.
    pub(super) fn shortened(mut self, end: Minute, fails: impl Fn(&Story) -> bool) -> Self {
        self.events.retain(|(minute, _)| *minute <= end);
        // A restless story has hundreds of events, most of which can go in blocks.
        for length in [64, 16, 4] {
            for first in (0..self.events.len()).step_by(length).rev() {
                let mut shorter = self.clone();
                let block = first..self.events.len().min(first + length);
                let has_gap = shorter
                    .events
                    .drain(block)
                    .any(|(_, it)| it == Event::TimerStops);
                if !has_gap && fails(&shorter) {
                    self = shorter;
                }
            }
        }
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
        if self.drained_osds > 0 {
            write!(f, ", {} more out", self.drained_osds)?;
        }
        if self.settings != DEFAULT_SETTINGS {
            write!(f, ", {:?}", self.settings)?;
        }
        let pools: Vec<&str> = self.pools.iter().map(|pool| pool.name).collect();
        write!(f, ", pools {}", pools.join(" "))?;
        let mut events = self.events.iter();
        events.try_for_each(|(minute, event)| write!(f, "; {} {event}", clock(*minute)))
    }
}
