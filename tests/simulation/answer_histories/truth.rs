//! What is so in one pass, and how much of it Ceph can tell.

use std::fmt;

use petanotify::facts::Flag;

use super::story::{Ailment, Content, Level, Minute, Pool};
use super::world::{BACKFILLFULL_PERCENT, FULL_PERCENT, Fate, Manager, World};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Sight {
    Clear,
    /// The OSD map is known, but not the placement groups.
    NoManager,
    NoMonitor,
}

/// The kinds of what stops clients.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stop {
    Blocked,
    Paused,
    WritesRefused,
    Hanging,
    FileSystem,
    NoMonitor,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct PoolTruth {
    pub pool: Pool,
    /// The copies on OSDs that are up, of the group that has the fewest.
    pub left: usize,
    /// The groups that have too few of them to be read.
    pub stranded: usize,
    /// One for each missing copy.
    pub fates: Vec<Fate>,
}

impl PoolTruth {
    pub(super) fn is_blocked(&self) -> bool {
        self.left < self.pool.min_size
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Truth {
    pub now: Minute,
    pub sight: Sight,
    pub pools: Vec<PoolTruth>,
    pub are_all_groups_blocked: bool,
    pub is_paused: bool,
    pub is_full: bool,
    pub is_at_quota: bool,
    pub is_hanging: bool,
    pub is_file_system_offline: bool,
    /// Set while `PG_AVAILABILITY` is muted.
    pub is_muted: bool,
    pub lacks_room: bool,
    pub are_too_many_down: bool,
    pub missing_percent: u64,
    pub osds_down: Vec<usize>,
    /// The passes in a row, this one included, in which no monitor has answered.
    pub passes_without_monitor: u32,
    /// Set if this is the first pass after an OSD has failed, returned or been marked out.
    pub has_map_changed: bool,
    /// Whether the pools of users were blocked in the last pass with a clear sight.
    pub were_users_blocked: bool,
    /// Whether anything hindered clients in that pass, or in a later one that Ceph answered.
    pub were_clients_hindered: bool,
    osds_out: usize,
}

impl Truth {
    /// `before` is the truth of the last pass.
    pub(super) fn of(world: &World, before: Option<&Truth>) -> Self {
        let pools = world.pools.iter().map(|pool| {
            let groups = || world.groups.iter().filter(|group| group.pool == *pool);
            let left = || groups().map(|group| world.copies_left(group));
            let copies = groups().flat_map(|group| world.missing_copies(group));
            PoolTruth {
                pool: *pool,
                left: left().min().unwrap(),
                stranded: left()
                    .filter(|copies_left| *copies_left < pool.needed)
                    .count(),
                fates: copies.map(|copy| copy.fate).collect(),
            }
        });
        let (missing, all) = world.degraded_objects();
        let mut groups = world.groups.iter();
        let mut truth = Truth {
            now: world.now,
            sight: match world.manager {
                _ if !world.has_quorum => Sight::NoMonitor,
                Manager::Active => Sight::Clear,
                Manager::Dead | Manager::Starting => Sight::NoManager,
            },
            pools: pools.collect(),
            are_all_groups_blocked: groups.all(|it| world.copies_left(it) < it.pool.min_size),
            is_paused: world.flags.contains(&Flag::Pauserd),
            is_full: world.percent >= FULL_PERCENT,
            is_at_quota: world.ailments.contains(&Ailment::PoolAtQuota),
            is_hanging: world.hanging_osd().is_some()
                || world.codes.values().any(|it| *it == Level::Blocking),
            is_file_system_offline: world.ailments.contains(&Ailment::FileSystemOffline),
            is_muted: world.is_muted,
            lacks_room: world.percent >= BACKFILLFULL_PERCENT,
            are_too_many_down: world.are_too_many_down(),
            missing_percent: 100 * missing / all,
            osds_down: (0..world.osds.len())
                .filter(|id| !world.is_up(*id))
                .collect(),
            osds_out: world.osds.iter().filter(|osd| osd.is_out).count(),
            passes_without_monitor: 0,
            has_map_changed: false,
            were_users_blocked: false,
            were_clients_hindered: false,
        };
        let Some(before) = before else { return truth };
        truth.has_map_changed = before.sight != Sight::Clear
            || (&before.osds_down, before.osds_out) != (&truth.osds_down, truth.osds_out);
        (truth.were_users_blocked, truth.were_clients_hindered) = match truth.sight {
            Sight::Clear => (truth.are_users_blocked(), truth.are_clients_hindered()),
            Sight::NoManager => (
                before.were_users_blocked,
                before.were_clients_hindered || truth.are_clients_hindered(),
            ),
            Sight::NoMonitor => {
                truth.passes_without_monitor = before.passes_without_monitor + 1;
                (before.were_users_blocked, before.were_clients_hindered)
            }
        };
        truth
    }

    pub(super) fn pool(&self, name: &str) -> Option<&PoolTruth> {
        self.pools.iter().find(|it| it.pool.name == name)
    }

    pub(super) fn user_data(&self) -> impl Iterator<Item = &PoolTruth> {
        self.pools
            .iter()
            .filter(|it| it.pool.content == Content::UserData)
    }

    /// Returns the fates of the missing copies in all pools.
    pub(super) fn fates(&self) -> impl Iterator<Item = Fate> {
        self.pools.iter().flat_map(|it| it.fates.iter().copied())
    }

    /// An empty pool counts, because its clients cannot write.
    pub(super) fn blocked_user_pools(&self) -> impl Iterator<Item = &'static str> {
        let blocked = self
            .pools
            .iter()
            .filter(|it| it.is_blocked())
            .map(|it| it.pool);
        blocked
            .filter(|it| it.content != Content::CephsOwn)
            .map(|it| it.name)
    }

    pub(super) fn are_users_blocked(&self) -> bool {
        self.blocked_user_pools().next().is_some()
    }

    pub(super) fn are_clients_hindered(&self) -> bool {
        self.hindrances().next().is_some()
    }

    fn hindrances(&self) -> impl Iterator<Item = Stop> + use<> {
        let kinds = [
            (Stop::Blocked, self.are_users_blocked()),
            (Stop::Paused, self.is_paused),
            (Stop::WritesRefused, self.is_full || self.is_at_quota),
            (Stop::Hanging, self.is_hanging),
            (Stop::FileSystem, self.is_file_system_offline),
        ];
        kinds
            .into_iter()
            .filter_map(|(kind, is_so)| is_so.then_some(kind))
    }

    /// Returns what stops clients, as far as Ceph's answers show it.
    pub(super) fn visible_stops(&self) -> Vec<Stop> {
        let stops = self.hindrances();
        match self.sight {
            Sight::Clear => stops.collect(),
            Sight::NoManager => stops.filter(|it| *it != Stop::Hanging).collect(),
            Sight::NoMonitor => vec![Stop::NoMonitor],
        }
    }

    /// Returns whether somebody must get up, or `None` if Ceph's answers allow both.
    pub(super) fn is_urgent(&self) -> Option<bool> {
        match self.sight {
            // The first pass may have met an election.
            Sight::NoMonitor if self.passes_without_monitor == 1 => None,
            _ if !self.visible_stops().is_empty() => Some(true),
            Sight::Clear | Sight::NoMonitor => Some(false),
            // Promise 3: not knowing never lowers an urgency.
            Sight::NoManager if self.were_users_blocked && !self.osds_down.is_empty() => Some(true),
            Sight::NoManager if self.were_clients_hindered || !self.osds_down.is_empty() => None,
            Sight::NoManager => Some(false),
        }
    }
}

impl fmt::Display for Truth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:?}, down {:?}, {} out",
            self.sight, self.osds_down, self.osds_out
        )?;
        let conditions = [
            (self.is_paused, "paused"),
            (self.is_full, "full"),
            (self.is_at_quota, "at quota"),
            (self.is_hanging, "hanging"),
            (self.is_file_system_offline, "file system offline"),
            (self.is_muted, "muted"),
            (self.lacks_room, "no room"),
        ];
        for (_, word) in conditions.into_iter().filter(|(is_so, _)| *is_so) {
            write!(f, ", {word}")?;
        }
        for it in self.pools.iter().filter(|it| !it.fates.is_empty()) {
            let mut fates = it.fates.clone();
            fates.sort();
            fates.dedup();
            let blocked = if it.is_blocked() { " BLOCKED" } else { "" };
            write!(
                f,
                "; {} {}/{}{blocked} {fates:?}",
                it.pool.name, it.left, it.pool.size
            )?;
        }
        Ok(())
    }
}
