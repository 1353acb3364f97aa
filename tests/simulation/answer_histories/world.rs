//! A cluster that behaves like Ceph: it marks OSDs out, and restores their copies if it can.
//!
//! An OSD that returns is up to date at once. tests/system tests that moment on a real Ceph.

use std::collections::{BTreeMap, BTreeSet};

use petanotify::facts::Flag;

use super::recipients::NAMES;
use super::story::{Ailment, Event, Level, MONITORS, Minute, Pool, Scope, Story, USUAL_PERCENT};
use crate::support::random::Random;

/// `mon_osd_down_out_interval`
pub(super) const OUT_AFTER: Minute = 10;

/// Ceph marks no OSD out while fewer than this many percent are in (`mon_osd_min_in_ratio`).
const MIN_IN_PERCENT: usize = 75;

pub(super) const NEARFULL_PERCENT: u64 = 85;
pub(super) const BACKFILLFULL_PERCENT: u64 = 90;
pub(super) const FULL_PERCENT: u64 = 95;

#[derive(Debug, Clone, Default)]
pub(super) struct Osd {
    pub node: usize,
    is_dead: bool,
    /// When the monitors marked it down.
    pub down_since: Option<Minute>,
    pub is_out: bool,
    /// Set if it is out even while it is up.
    is_drained: bool,
}

#[derive(Debug, Clone)]
pub(super) struct Group {
    pub pool: Pool,
    /// The OSDs that hold its copies, whether they are up or not.
    pub holders: Vec<usize>,
    /// All OSDs, in the order in which CRUSH would choose them.
    preference: Vec<usize>,
    /// How long it takes to restore its copies, and how much of that is done.
    pub effort: Minute,
    pub progress: Minute,
}

/// What becomes of a missing copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fate {
    Restoring,
    /// Ceph will restore it once its OSD is out.
    Awaited,
    NoSource,
    NoPlace,
    NoRoom,
    Flagged,
    /// Its OSD stays in because of [`MIN_IN_PERCENT`].
    TooManyOut,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct MissingCopy {
    pub osd: usize,
    pub substitute: Option<usize>,
    pub fate: Fate,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Manager {
    Active,
    Dead,
    /// It has no figures yet.
    Starting,
}

#[derive(Debug, Clone)]
pub(super) struct World {
    pub now: Minute,
    pub are_monitors_on_nodes: bool,
    pub is_node_dead: Vec<bool>,
    pub osds: Vec<Osd>,
    pub pools: Vec<Pool>,
    pub groups: Vec<Group>,
    pub percent: u64,
    pub flags: BTreeSet<Flag>,
    pub ailments: BTreeSet<Ailment>,
    pub last_takeover: Option<Minute>,
    /// Set while `PG_AVAILABILITY` is muted.
    pub is_muted: bool,
    pub codes: BTreeMap<usize, Level>,
    pub silenced_until: BTreeMap<Scope, Minute>,
    /// The latest acknowledgement that has not run out.
    pub last_ack: Option<Minute>,
    /// The beginning and the end of each acknowledgement with `--for` that has not run out.
    timed_acks: Vec<(Minute, Minute)>,
    /// When an acknowledgement last ran out.
    pub last_expiry: Option<Minute>,
    /// The recipients whose servers refuse mails.
    pub refusing: BTreeSet<&'static str>,
    /// The recipients that the configuration lacks.
    pub absent: BTreeSet<&'static str>,
    pub clock_ahead: Minute,
    pub manager: Manager,
    pub has_quorum: bool,
    pub is_timer_on: bool,
    /// Grows with each change of the OSD map.
    pub epoch: u64,
}

impl World {
    pub(super) fn new(story: &Story) -> Self {
        let osd = |id| Osd {
            node: id / story.osds_per_node,
            ..Osd::default()
        };
        let mut osds: Vec<Osd> = (0..story.nodes * story.osds_per_node).map(osd).collect();
        let mut groups = Vec::new();
        for pool in &story.pools {
            // The groups of a pool stay in place if a shortened story lacks another pool.
            let mut random =
                Random::new(pool.name.bytes().map(u64::from).sum::<u64>() + story.seed);
            for _ in 0..if pool.name.starts_with('.') { 1 } else { 8 } {
                let mut preference: Vec<usize> = (0..osds.len()).collect();
                random.shuffle(&mut preference);
                let mut nodes = BTreeSet::new();
                let apart = preference.iter().filter(|id| nodes.insert(osds[**id].node));
                groups.push(Group {
                    pool: *pool,
                    holders: apart.take(pool.size).copied().collect(),
                    preference,
                    effort: if pool.is_empty() {
                        0
                    } else {
                        random.within(2..=30)
                    },
                    progress: 0,
                });
            }
        }
        osds.extend(
            (story.nodes - story.drained_osds..story.nodes).map(|node| Osd {
                node,
                is_out: true,
                is_drained: true,
                ..Osd::default()
            }),
        );
        World {
            now: story.begin,
            are_monitors_on_nodes: story.are_monitors_on_nodes,
            is_node_dead: vec![false; story.nodes],
            osds,
            pools: story.pools.clone(),
            groups,
            percent: USUAL_PERCENT,
            flags: BTreeSet::new(),
            ailments: BTreeSet::new(),
            last_takeover: None,
            is_muted: false,
            codes: BTreeMap::new(),
            silenced_until: BTreeMap::new(),
            last_ack: None,
            timed_acks: Vec::new(),
            last_expiry: None,
            refusing: BTreeSet::new(),
            absent: BTreeSet::new(),
            clock_ahead: 0,
            manager: Manager::Active,
            has_quorum: true,
            is_timer_on: true,
            epoch: 1,
        }
    }

    /// Lets the time pass until `now`, when these `events` happen.
    pub(super) fn advance(&mut self, now: Minute, events: impl Iterator<Item = Event>) {
        let elapsed = now - std::mem::replace(&mut self.now, now);
        if self.manager == Manager::Starting {
            self.manager = Manager::Active;
        }
        self.restore(elapsed);
        events.for_each(|event| self.apply(event));
        self.end_acknowledgements();
        if self.has_quorum {
            self.update_map();
            self.restore(0);
        }
    }

    /// No story has acknowledgements both with and without an end.
    fn end_acknowledgements(&mut self) {
        let expired = self.timed_acks.extract_if(.., |(_, end)| *end <= self.now);
        if let Some(end) = expired.map(|(_, end)| end).max() {
            self.last_expiry = Some(end);
            self.last_ack = self.timed_acks.last().map(|(begin, _)| *begin);
        }
    }

    fn apply(&mut self, event: Event) {
        match event {
            Event::OsdDies(id) => self.osds[id].is_dead = true,
            Event::OsdReturns(id) => self.osds[id].is_dead = false,
            Event::NodeDies(node) => self.is_node_dead[node] |= self.can_spare(node),
            Event::NodeReturns(node) => self.is_node_dead[node] = false,
            Event::ManagerDies => self.manager = Manager::Dead,
            Event::ManagerReturns if self.manager == Manager::Dead => {
                self.manager = Manager::Starting;
            }
            Event::ManagerReturns => {}
            Event::MonitorsStop => self.has_quorum = false,
            Event::MonitorsReturn => self.has_quorum = true,
            Event::TimerStops => self.is_timer_on = false,
            Event::TimerStarts => self.is_timer_on = true,
            Event::Fill(percent) => self.percent = percent,
            Event::Set(flags) => self.flags.extend(flags),
            Event::Unset(flags) => self.flags.retain(|flag| !flags.contains(flag)),
            Event::Begins(ailment) => _ = self.ailments.insert(ailment),
            Event::Ends(ailment) => _ = self.ailments.remove(&ailment),
            Event::Takeover => self.last_takeover = Some(self.now),
            Event::Mute => self.is_muted = true,
            Event::Unmute => self.is_muted = false,
            Event::Acknowledge => self.last_ack = Some(self.now),
            Event::AcknowledgeFor(length) => {
                self.timed_acks.push((self.now, self.now + length));
                self.last_ack = Some(self.now);
            }
            Event::Silence(scope, length) => {
                let until = self.silenced_until.entry(scope).or_default();
                *until = (self.now + length).max(*until);
            }
            Event::EndSilence(scope) => _ = self.silenced_until.insert(scope, self.now),
            Event::Code(code, Some(level)) => _ = self.codes.insert(code, level),
            Event::Code(code, None) => _ = self.codes.remove(&code),
            Event::Refuses(name) => _ = self.refusing.insert(name),
            Event::Accepts(name) => _ = self.refusing.remove(name),
            // If no recipient is left, petanotify assumes a mistake in the configuration.
            Event::Leaves(name) if self.absent.len() + 1 < NAMES.len() => {
                _ = self.absent.insert(name)
            }
            Event::Joins(name) => _ = self.absent.remove(name),
            Event::ClockJumps(hours) => self.clock_ahead += 60 * hours,
            Event::Leaves(_) | Event::Kill(_) => {}
        }
        if matches!(event, Event::Fill(_) | Event::Set(_) | Event::Unset(_)) {
            self.epoch += 1;
        }
    }

    /// One node must be left to run petanotify. The monitors lose their quorum only by
    /// [`Event::MonitorsStop`], so that Consul, which shares their nodes, keeps its leader.
    fn can_spare(&self, node: usize) -> bool {
        let alive = self
            .is_node_dead
            .iter()
            .filter(|is_dead| !**is_dead)
            .count();
        let has_monitor = self.are_monitors_on_nodes && node < MONITORS;
        alive > 1 && !(has_monitor && self.dead_monitor().is_some())
    }

    pub(super) fn dead_monitor(&self) -> Option<usize> {
        (0..MONITORS).find(|node| self.are_monitors_on_nodes && self.is_node_dead[*node])
    }

    fn update_map(&mut self) {
        for osd in &mut self.osds {
            let is_down = osd.is_dead || self.is_node_dead[osd.node];
            if is_down != osd.down_since.is_some() {
                (osd.down_since, osd.is_out) = (is_down.then_some(self.now), osd.is_drained);
                self.epoch += 1;
            }
        }
        if self.flags.contains(&Flag::Noout) {
            return;
        }
        for id in self.next_out() {
            let osd = &mut self.osds[id];
            if osd.down_since <= Some(self.now - OUT_AFTER) {
                osd.is_out = true;
                self.epoch += 1;
            }
        }
    }

    /// Returns the OSDs that Ceph will mark out if they stay down, and no flag forbids it.
    fn next_out(&self) -> Vec<usize> {
        let all = self.osds.len();
        let is_in = |id: &usize| !self.osds[*id].is_out;
        let mut awaited: Vec<usize> = (0..all)
            .filter(is_in)
            .filter(|id| !self.is_up(*id))
            .collect();
        awaited.sort_by_key(|id| self.osds[*id].down_since);
        let still_in = (1..=(0..all).filter(is_in).count()).rev();
        let allowed = still_in.take_while(|count| 100 * count >= MIN_IN_PERCENT * all);
        awaited.truncate(allowed.count());
        awaited
    }

    /// Returns whether an OSD will stay in because of [`MIN_IN_PERCENT`].
    pub(super) fn are_too_many_down(&self) -> bool {
        let awaited = self
            .osds
            .iter()
            .filter(|osd| osd.down_since.is_some() && !osd.is_out);
        awaited.count() > self.next_out().len()
    }

    fn restore(&mut self, elapsed: Minute) {
        for place in 0..self.groups.len() {
            let mut copies = self.missing_copies(&self.groups[place]);
            copies.retain(|copy| copy.fate == Fate::Restoring);
            let group = &mut self.groups[place];
            if copies.is_empty() {
                group.progress = 0;
            } else if self.has_quorum {
                group.progress += elapsed;
            }
            if !copies.is_empty() && group.progress >= group.effort {
                group
                    .holders
                    .retain(|id| copies.iter().all(|copy| copy.osd != *id));
                group
                    .holders
                    .extend(copies.iter().filter_map(|copy| copy.substitute));
                group.progress = 0;
                self.epoch += 1;
            }
        }
    }

    pub(super) fn is_up(&self, osd: usize) -> bool {
        self.osds[osd].down_since.is_none()
    }

    /// Returns what the cluster's clocks show.
    pub(super) fn clock(&self) -> Minute {
        self.now + self.clock_ahead
    }

    /// Returns the OSD on which requests hang.
    pub(super) fn hanging_osd(&self) -> Option<usize> {
        let mut working =
            (0..self.osds.len()).filter(|id| self.is_up(*id) && !self.osds[*id].is_out);
        (working.next()).filter(|_| self.ailments.contains(&Ailment::HangingRequests))
    }

    pub(super) fn copies_left(&self, group: &Group) -> usize {
        group.holders.iter().filter(|id| self.is_up(**id)).count()
    }

    pub(super) fn missing_copies(&self, group: &Group) -> Vec<MissingCopy> {
        let mut lost: Vec<usize> = group
            .holders
            .iter()
            .copied()
            .filter(|id| !self.is_up(*id))
            .collect();
        if lost.is_empty() {
            return Vec::new();
        }
        lost.sort_by_key(|id| !self.osds[*id].is_out);
        let node_of = |id: &usize| self.osds[*id].node;
        let mut taken: Vec<usize> = group.holders.iter().map(node_of).collect();
        let has = |flag| self.flags.contains(&flag);
        let next_out = self.next_out();
        let copies = lost.into_iter().map(|osd| {
            let usable = || {
                group
                    .preference
                    .iter()
                    .copied()
                    .filter(|id| self.is_up(*id))
            };
            let neighbour = usable().find(|id| node_of(id) == node_of(&osd));
            let substitute =
                neighbour.or_else(|| usable().find(|id| !taken.contains(&node_of(id))));
            taken.extend(substitute.as_ref().map(node_of));
            let is_out = self.osds[osd].is_out;
            let has_data = !group.pool.is_empty();
            let fate = match substitute {
                _ if self.copies_left(group) < group.pool.needed => Fate::NoSource,
                None => Fate::NoPlace,
                _ if has_data && self.percent >= BACKFILLFULL_PERCENT => Fate::NoRoom,
                _ if has_data && (has(Flag::Norecover) || has(Flag::Nobackfill)) => Fate::Flagged,
                _ if is_out => Fate::Restoring,
                _ if has(Flag::Noout) => Fate::Flagged,
                _ if next_out.contains(&osd) => Fate::Awaited,
                _ => Fate::TooManyOut,
            };
            MissingCopy {
                osd,
                substitute,
                fate,
            }
        });
        copies.collect()
    }

    /// Returns how many copies of objects are missing, and how many there should be.
    pub(super) fn degraded_objects(&self) -> (u64, u64) {
        const OBJECTS_PER_GROUP: i64 = 6000;
        let groups = self.groups.iter().filter(|group| !group.pool.is_empty());
        groups.fold((0, 0), |(missing, all), group| {
            let rest = OBJECTS_PER_GROUP * (group.effort - group.progress) / group.effort;
            let copies = self.missing_copies(group).into_iter();
            let objects = copies.map(|copy| match copy.fate {
                Fate::Restoring => rest,
                _ => OBJECTS_PER_GROUP,
            });
            let whole = OBJECTS_PER_GROUP.unsigned_abs() * group.pool.size as u64;
            (missing + objects.sum::<i64>().unsigned_abs(), all + whole)
        })
    }
}
