//! Follows how pools have grown in the last minutes and hours. The [forecast](super::forecast) sees
//! only weeks.
//!
//! A pool's room follows its fullest OSD, so it covers each device class and each CRUSH rule. The
//! raw usage would not do: it also grows when Ceph restores or moves copies.

mod gauge;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use self::gauge::{Change, Gauge, Level};
use crate::facts::SpaceUsage;
use crate::monitor::age;
use crate::monitor::harm::Urgency;
use crate::monitor::problems::filling::{Filling, Limit};
use crate::stored::is_default;
use crate::text::name::Name;
use crate::timing::{LONG_GAP, RISE_STEP};

/// Only the fullest pools and quotas are followed, this many of each. A pool cannot fill anything
/// without becoming one of them. Each takes 150 to 1,100 bytes in the state.
const MAX_GAUGES: usize = 24;

/// Writes explain up to this many times their size in lost room: other pools may have more copies,
/// and the fullest OSD may get more than its share.
const MAX_AMPLIFICATION: i64 = 4;

/// An object of 256 bytes in a block of 64 KiB.
const MAX_OVERHEAD: i64 = 256;

/// RBD, CephFS and RGW cut large data into objects of this many bytes.
const LARGE_OBJECT: i64 = 4 << 20;

/// What a pass knows beside the figures of the pools.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Activity {
    pub is_data_moving: bool,
    /// See [`Health::data_bytes`](crate::facts::Health::data_bytes).
    pub data_bytes: Option<u64>,
}

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Rises {
    sampled: Option<Timestamp>,
    /// Set if a pass since the last sample has found a placement group that was not clean.
    has_data_moved: bool,
    /// Of the last sample.
    data_bytes: Option<u64>,
    pools: BTreeMap<Name, Gauge>,
    quotas: BTreeMap<Name, Gauge>,
    /// What the last pass has found, also where that is no problem.
    pub fillings: BTreeMap<Name, Filling>,
}

impl Rises {
    /// Updates [`Rises::fillings`]. `least` returns the urgency that a pool keeps if it can.
    pub(crate) fn observe(
        &mut self,
        space: &SpaceUsage,
        activity: Activity,
        least: impl Fn(&Name) -> Urgency,
        now: Timestamp,
    ) {
        let (pools, quotas) = (pool_gauges(space, now), quota_gauges(space, now));
        self.has_data_moved |= activity.is_data_moving;
        if self
            .sampled
            .is_none_or(|it| it > now || age(it, now) >= RISE_STEP)
        {
            let steps = self.pool_steps(&pools, activity);
            record(&mut self.pools, &pools, now, |name, _, _| {
                steps.get(name).copied()
            });
            record(&mut self.quotas, &quotas, now, |_, before, level| {
                let written = difference(before.used, level.used);
                Some(Change {
                    written,
                    taken: written,
                })
            });
            (self.sampled, self.has_data_moved) = (Some(now), activity.is_data_moving);
            self.data_bytes = activity.data_bytes;
        }
        let mut fillings: BTreeMap<Name, Filling> = BTreeMap::new();
        for (known, found) in [(&self.pools, &pools), (&self.quotas, &quotas)] {
            for (name, gauge) in known {
                let same = found.get(name).filter(|it| gauge.is_comparable_with(it));
                let level = same.map_or(gauge.last, |it| it.last);
                if let Some(filling) = gauge.filling(level, least(name)) {
                    let worst = fillings.entry(name.clone()).or_insert(filling);
                    if (filling.urgency, worst.stop) > (worst.urgency, filling.stop) {
                        *worst = filling;
                    }
                }
            }
        }
        self.fillings = fillings;
    }

    fn pool_steps(
        &self,
        found: &BTreeMap<Name, Gauge>,
        activity: Activity,
    ) -> BTreeMap<Name, Change> {
        let sizes = self.data_bytes.zip(activity.data_bytes);
        let in_all_pools = sizes.map_or(0, |(before, after)| difference(before, after));
        let steps = found.iter().filter_map(|(name, gauge)| {
            let known = self.pools.get(name)?;
            let (before, level) = (known.last, gauge.last);
            let written = if self.has_data_moved {
                written_while_data_moves(known, level, in_all_pools)
            } else {
                difference(before.used, level.used)
            };
            let taken = difference(level.room, before.room);
            let allocated = written.saturating_mul(overhead(before, level, self.has_data_moved));
            Some((name, allocated, Change { written, taken }))
        });
        let steps: Vec<_> = steps.collect();
        let all_writes = || steps.iter().map(|(_, it, _)| 0.max(*it));
        let most = all_writes().max();
        let sum = all_writes().fold(0, i64::saturating_add);
        let explained = steps
            .iter()
            .map(|&(name, allocated, Change { written, taken })| {
                let is_main_writer =
                    Some(allocated) == most || allocated.saturating_mul(MAX_AMPLIFICATION) >= taken;
                let taken = match (self.has_data_moved, is_main_writer) {
                    (true, _) => allocated,
                    (false, true) => sum.saturating_mul(MAX_AMPLIFICATION).min(taken),
                    (false, false) => allocated.max(0).min(taken),
                };
                (name.clone(), Change { written, taken })
            });
        explained.collect()
    }

    /// Returns whether too few samples have been taken since a gap to say that the pool has stopped
    /// growing.
    pub(crate) fn is_unsure_of(&self, pool: &Name) -> bool {
        let mut gauges = self
            .pools
            .get(pool)
            .into_iter()
            .chain(self.quotas.get(pool));
        gauges.any(Gauge::is_new)
    }

    /// Returns the names of all pools, or none if there may be more than are followed.
    pub(crate) fn pool_names(&self) -> Vec<&Name> {
        let names = self.pools.keys();
        names.filter(|_| self.pools.len() < MAX_GAUGES).collect()
    }

    /// Returns the pools that a mail may soon name as growing.
    pub(crate) fn suspects(&self) -> BTreeSet<Name> {
        let gauges = self.pools.iter().chain(&self.quotas);
        let suspects = gauges.filter(|(_, it)| it.is_suspect());
        suspects.map(|(name, _)| name.clone()).collect()
    }

    /// Returns all stored times of the past, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        let gauges = self.pools.values_mut().chain(self.quotas.values_mut());
        gauges.flat_map(Gauge::times_mut).chain(&mut self.sampled)
    }
}

impl Gauge {
    fn is_comparable_with(&self, other: &Gauge) -> bool {
        (self.limit, self.is_exact) == (other.limit, other.is_exact)
    }
}

/// Returns how many times more room the new data takes than three copies of it would. BlueStore gives
/// even the smallest object 4 or 64 KiB. While data moves, only the pool's average can be trusted.
fn overhead(before: Level, level: Level, has_data_moved: bool) -> i64 {
    let (allocated, stored) = if has_data_moved || before.allocated == 0 {
        (0, 0)
    } else {
        (before.allocated, before.used)
    };
    let per_byte =
        difference(allocated, level.allocated).checked_div(difference(stored, level.used));
    per_byte.map_or(1, |it| (it / 3).clamp(1, MAX_OVERHEAD))
}

fn difference(from: u64, to: u64) -> i64 {
    let [from, to] = [from, to].map(|it| i64::try_from(it).unwrap_or(i64::MAX));
    to - from
}

/// While copies are missing or move, Ceph's bytes of a pool jump and creep as if somebody wrote
/// (measured on Ceph 16.2). Its number of objects does not, nor what was written `in_all_pools`.
#[expect(clippy::cast_possible_truncation, reason = "whole bytes are enough")]
fn written_while_data_moves(known: &Gauge, level: Level, in_all_pools: i64) -> i64 {
    let objects = difference(known.last.objects, level.objects);
    let size = level.used as f64 / level.objects.max(1) as f64;
    let as_usual = (size * objects as f64) as i64;
    let at_most = if known.is_rising() {
        in_all_pools
    } else {
        in_all_pools.min(objects.saturating_mul(LARGE_OBJECT))
    };
    let at_least = as_usual.min(in_all_pools.max(0));
    difference(known.last.used, level.used).clamp(at_least, as_usual.max(at_most).max(0))
}

/// Moves each of the `known` gauges on to the level that this pass has `found`.
fn record(
    known: &mut BTreeMap<Name, Gauge>,
    found: &BTreeMap<Name, Gauge>,
    now: Timestamp,
    step: impl Fn(&Name, Level, Level) -> Option<Change>,
) {
    // A pool that is emptied every morning must keep its earlier rises.
    let mut spare = MAX_GAUGES;
    known.retain(|name, gauge| {
        let is_kept = !found.contains_key(name) && spare > 0 && gauge.rest(now);
        spare -= usize::from(is_kept);
        is_kept || found.contains_key(name)
    });
    for (name, new) in found {
        let gauge = known.entry(name.clone()).or_insert_with(|| new.clone());
        let (before, level) = (gauge.last, new.last);
        let is_recent = before.at < level.at && age(before.at, level.at) <= LONG_GAP;
        match step(name, before, level).filter(|_| is_recent) {
            Some(change) if gauge.is_comparable_with(new) => gauge.record(level, change),
            // Pools take turns for their exact figures if there is no time to ask for all.
            Some(_) if gauge.is_exact && !new.is_exact => {}
            _ if gauge.is_comparable_with(new) => gauge.restart(level),
            _ => *gauge = new.clone(),
        }
    }
}

fn pool_gauges(space: &SpaceUsage, at: Timestamp) -> BTreeMap<Name, Gauge> {
    fullest(space.pool_space.iter().map(|(name, it)| {
        let level = Level {
            at,
            used: it.stored,
            room: it.room,
            objects: it.objects,
            allocated: space.pool_bytes.get(name).copied().unwrap_or(0),
        };
        (name, Gauge::new(Limit::FullOsd, false, level))
    }))
}

fn quota_gauges(space: &SpaceUsage, at: Timestamp) -> BTreeMap<Name, Gauge> {
    fullest(space.quotas.iter().map(|(name, it)| {
        let limit = if it.is_of_objects {
            Limit::ObjectQuota
        } else {
            Limit::ByteQuota
        };
        let level = Level {
            at,
            used: it.used,
            room: it.limit.saturating_sub(it.used),
            objects: 0,
            allocated: 0,
        };
        (name, Gauge::new(limit, it.is_exact, level))
    }))
}

fn fullest<'a>(gauges: impl Iterator<Item = (&'a String, Gauge)>) -> BTreeMap<Name, Gauge> {
    let share = |it: &Gauge| it.last.used as f64 / (it.last.room as f64 + 1.0);
    let mut gauges: Vec<_> = gauges.collect();
    gauges.sort_by(|(_, one), (_, other)| share(other).total_cmp(&share(one)));
    let first = gauges.into_iter().take(MAX_GAUGES);
    first.map(|(name, it)| (name.into(), it)).collect()
}
