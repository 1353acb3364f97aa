//! Records when the passes saw each thing fail and recover.

use std::collections::{BTreeMap, BTreeSet};

use petanotify::facts::Flag;

use super::story::{Ailment, CODES, Level, Minute, Scope};
use super::truth::{PoolTruth, Sight, Truth};
use super::world::{NEARFULL_PERCENT, World};

/// The default of `checks.capacity.warn_percent`.
const WARN_PERCENT: u64 = 60;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Thing {
    /// With the number in its name.
    Node(usize),
    Osd(usize),
    /// A made-up health check.
    Code(usize),
    /// The same, while it says that requests are blocked.
    BlockingCode(usize),
    OneMonitor,
    AllMonitors,
    /// The manager's figures, which also lack without the monitors.
    Figures,
    Pause,
    Noout,
    /// It is fuller than the limit for a warning, by the figures or by Ceph's warnings.
    Storage,
    /// The same by the figures alone.
    Usage,
    /// OSDs are nearly full, or a pool is at its quota.
    NearlyFull,
    /// The same for OSDs alone.
    NearlyFullOsds,
    BackfillFull,
    Full,
    /// Ceph refuses writes, because it is full or a pool is at its quota.
    Writes,
    Requests,
    FileSystem,
    MonitorDisk,
    /// The placement groups of any pool.
    Availability,
    Copies,
    /// Their work is hindered, or no monitor has answered for longer than an election takes.
    Clients,
}

impl Thing {
    /// Returns whether a [`Listing`](super::listing::Listing) can have it.
    pub(super) fn is_listable(self) -> bool {
        matches!(self, Thing::Node(_) | Thing::Osd(_) | Thing::Code(_))
    }
}

/// A time in which a thing was wrong, by the passes that could see it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Spell {
    pub first_wrong: Minute,
    pub last_wrong: Minute,
    pub first_well: Option<Minute>,
    pub passes: u32,
    /// The number of the last of these passes in which it was not silenced, or 0.
    pub last_unsilenced: u32,
}

pub(super) fn silenced_until(world: &World, thing: Thing) -> Option<Minute> {
    let until = |scope| world.silenced_until.get(&scope).copied();
    match thing {
        Thing::Node(number) => until(Scope::Node(number - 1)),
        Thing::Osd(id) => until(Scope::Osd(id)).max(until(Scope::Node(world.osds[id].node))),
        _ => until(Scope::Health),
    }
}

#[derive(Debug, Default)]
pub(super) struct Ledger(BTreeMap<Thing, Vec<Spell>>);

impl Ledger {
    pub(super) fn record(&mut self, world: &World, truth: &Truth) {
        let mut seen = vec![
            (Thing::AllMonitors, truth.sight == Sight::NoMonitor),
            (Thing::Figures, truth.sight != Sight::Clear),
        ];
        let nodes = (1..).zip(&world.is_node_dead);
        seen.extend(nodes.map(|(node, is_dead)| (Thing::Node(node), *is_dead)));
        if truth.sight != Sight::NoMonitor {
            seen.extend((0..world.osds.len()).map(|id| (Thing::Osd(id), !world.is_up(id))));
            for code in CODES {
                let level = world.codes.get(&code);
                seen.push((Thing::Code(code), level.is_some()));
                seen.push((Thing::BlockingCode(code), level == Some(&Level::Blocking)));
            }
            seen.extend([
                (Thing::OneMonitor, world.dead_monitor().is_some()),
                (Thing::Pause, truth.is_paused),
                (Thing::Noout, world.flags.contains(&Flag::Noout)),
                (
                    Thing::NearlyFull,
                    world.percent >= NEARFULL_PERCENT || truth.is_at_quota,
                ),
                (Thing::NearlyFullOsds, world.percent >= NEARFULL_PERCENT),
                (Thing::BackfillFull, truth.lacks_room),
                (Thing::Full, truth.is_full),
                (Thing::Writes, truth.is_full || truth.is_at_quota),
                (Thing::FileSystem, truth.is_file_system_offline),
                (
                    Thing::MonitorDisk,
                    world.ailments.contains(&Ailment::LowMonitorDisk),
                ),
            ]);
        }
        match truth.sight {
            Sight::Clear => seen.push((Thing::Storage, world.percent > WARN_PERCENT)),
            // The last figures still count. If they were fine, Ceph's warnings alone decide.
            Sight::NoManager => {
                let last = self.spells(Thing::Usage).last();
                let was_high = last.is_some_and(|it| it.first_well.is_none());
                seen.push((
                    Thing::Storage,
                    was_high || world.percent >= NEARFULL_PERCENT,
                ));
            }
            Sight::NoMonitor => {}
        }
        if truth.sight == Sight::Clear {
            seen.extend([
                (Thing::Usage, world.percent > WARN_PERCENT),
                (
                    Thing::Availability,
                    truth.pools.iter().any(PoolTruth::is_blocked),
                ),
                (Thing::Requests, truth.is_hanging),
                (Thing::Copies, truth.fates().next().is_some()),
            ]);
        }
        seen.push((
            Thing::Clients,
            truth.are_clients_hindered() || truth.passes_without_monitor > 1,
        ));
        for (thing, is_wrong) in seen {
            let is_silenced = Some(truth.now) < silenced_until(world, thing);
            self.see(thing, is_wrong, is_silenced, truth.now);
        }
    }

    fn see(&mut self, thing: Thing, is_wrong: bool, is_silenced: bool, now: Minute) {
        let spells = self.0.entry(thing).or_default();
        match spells.last_mut().filter(|it| it.first_well.is_none()) {
            Some(open) if is_wrong => (open.last_wrong, open.passes) = (now, open.passes + 1),
            Some(open) => open.first_well = Some(now),
            None if is_wrong => spells.push(Spell {
                first_wrong: now,
                last_wrong: now,
                first_well: None,
                passes: 1,
                last_unsilenced: 0,
            }),
            None => {}
        }
        if let Some(open) = spells.last_mut().filter(|_| is_wrong && !is_silenced) {
            open.last_unsilenced = open.passes;
        }
    }

    pub(super) fn spells(&self, thing: Thing) -> &[Spell] {
        self.0.get(&thing).map_or(&[], Vec::as_slice)
    }

    /// Returns the nodes, OSDs and made-up health checks that have ever failed.
    pub(super) fn listable(&self) -> impl Iterator<Item = Thing> {
        let failed = self.0.iter().filter(|(_, spells)| !spells.is_empty());
        failed
            .map(|(thing, _)| *thing)
            .filter(|it| it.is_listable())
    }

    /// Returns whether a health check blocked requests when it was last seen. Mails then describe
    /// it without its code.
    pub(super) fn was_blocking_at_last(&self, thing: Thing) -> bool {
        let last_seen = |it| Some(self.spells(it).last()?.last_wrong);
        matches!(thing, Thing::Code(code) if last_seen(Thing::BlockingCode(code)) == last_seen(thing))
    }

    pub(super) fn is_anything_wrong(&self) -> bool {
        self.0.values().flatten().any(|it| it.first_well.is_none())
    }

    /// Returns whether the all-clear may wait for an hour: something has come back, or an outage
    /// may have begun three times.
    pub(super) fn may_anything_return(&self) -> bool {
        let spells = || self.0.values().flatten();
        let follows = |it: &Spell, earlier: &Spell| {
            earlier.first_well.is_some_and(|end| end <= it.first_wrong)
        };
        let is_between = |it: &Spell| {
            spells().any(|other| follows(it, other)) && spells().any(|other| follows(other, it))
        };
        let mut things = self.0.iter().filter(|(thing, _)| **thing != Thing::Clients);
        things.any(|(_, all)| all.len() > 1) || spells().any(is_between)
    }

    /// Returns when anything was last found to be well again.
    pub(super) fn last_recovery(&self) -> Option<Minute> {
        self.0
            .values()
            .flatten()
            .filter_map(|it| it.first_well)
            .max()
    }

    /// Returns in how many passes of the hour up to `end` anything was found to have failed or
    /// recovered. What fails for the third time only repeats itself, and is not counted again.
    pub(super) fn changes_in_hour(&self, end: Minute) -> usize {
        let is_recent = |minute: &Minute| end - minute < 60;
        let spells = self.0.values().flat_map(|all| {
            let recent = all
                .iter()
                .filter(|it| it.first_well.as_ref().is_none_or(is_recent));
            recent.take(2)
        });
        let changes = spells.flat_map(|it| [Some(it.first_wrong), it.first_well]);
        changes
            .flatten()
            .filter(is_recent)
            .collect::<BTreeSet<_>>()
            .len()
    }

    /// Returns in how many passes of the two hours up to `end` anything was found to have failed.
    pub(super) fn failures_in_two_hours(&self, end: Minute) -> usize {
        let spells = self.0.values().flatten();
        let mut minutes: Vec<Minute> = spells.map(|it| it.first_wrong).collect();
        minutes.retain(|minute| (end - 120..=end).contains(minute));
        minutes.sort_unstable();
        minutes.dedup();
        minutes.len()
    }
}
