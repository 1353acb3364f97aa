//! Finds what the loss of any one machine, OSD or site would do.

mod search;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::services::ServiceKind;
use crate::config::{CheckName, Hosts};
use crate::crush::room::Shortage;
use crate::facts::{Counts, DiskLocation, Flag, OsdId, Part};
use crate::monitor::problems::silence::Silence;
use crate::stored::is_default;
use crate::text::name::Name;
use crate::text::sanitize_name;

/// The kinds of [`Danger::Damaged`]. Growth changes the id, so that it ends an acceptance.
const OLD_DAMAGE: &str = "old-damage";
const NEW_DAMAGE: &str = "new-damage";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Risk {
    /// The pool, disk, file system or CRUSH root. Empty if the cluster has only one such thing.
    pub subject: Name,
    pub danger: Danger,
    #[serde(default, skip_serializing_if = "is_default")]
    pub trigger: Trigger,
}

/// The machines, OSDs or sites of which one must fail.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trigger {
    /// The first of them. For a lack of room, the worst.
    pub names: Vec<Name>,
    pub count: usize,
    /// Set if they are all machines with OSDs or all sites of their type, and more than one.
    pub is_any: bool,
    /// The type of the sites, such as `rack`. `None` for machines and OSDs.
    #[serde(default, skip_serializing_if = "is_default")]
    pub site: Option<Name>,
    /// Set if the risk ends when what is down now has come back.
    #[serde(skip)]
    pub is_passing: bool,
    /// The members of the service that are down, if the risk is passing.
    #[serde(skip)]
    pub down: Vec<Name>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Danger {
    /// The clients of a pool stop, because only `left` copies or chunks are left.
    Pool {
        build: PoolBuild,
        left: usize,
    },
    Service {
        kind: ServiceKind,
        left: usize,
        all: usize,
        /// Set for an NFS service that can have only one server.
        #[serde(default, skip_serializing_if = "is_default")]
        is_keepalive_only: bool,
    },
    /// A pool takes writes when it has no copy or chunk to spare.
    /// One host has up to `shared` of them.
    NoSpareCopy {
        build: PoolBuild,
        shared: usize,
    },
    OsdRoom(Shortage),
    HostRoom(Shortage),
    /// The cluster's `noout` has been set for a day. `flags` has it, and those that were set with it.
    Noout {
        flags: Vec<Flag>,
    },
    /// `place` is, for example, `sdb on node3 (osd.4)`.
    Worn {
        percent: u32,
        place: String,
    },
    /// No disk reports its health.
    NoSmart,
    /// A disk counts damage. This is not stored, because the log of damage has it.
    #[serde(skip)]
    Damaged {
        place: String,
        counts: Counts,
        has_grown: bool,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PoolBuild {
    pub size: usize,
    pub min_size: usize,
    /// The copies or chunks that hold the whole data.
    pub needed: usize,
    pub is_erasure_coded: bool,
    /// The number of failure domains that the pool's CRUSH rule can choose from: machines, or
    /// buckets of the type `domain`.
    pub hosts: usize,
    /// `rack`, for example, if the rule puts each copy into another rack. `None` if it only keeps
    /// copies on different hosts or OSDs.
    pub domain: Option<Name>,
    /// Where its rule begins, if that chooses OSDs wherever they are.
    pub root_of_osds: Option<Name>,
    /// Set if its rule keeps copies apart, and only groups that Ceph is moving have several on one
    /// machine.
    #[serde(default, skip_serializing_if = "is_default")]
    pub shares_hosts_while_moving: bool,
}

impl Danger {
    pub(crate) fn loses_data(&self) -> bool {
        matches!(self, Danger::Pool { build, left } if *left < build.needed)
    }

    /// The first part of an id. Administrators' scripts and stored acceptances use these names.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Danger::Pool { .. } if self.loses_data() => "pool-lost",
            Danger::Pool { .. } => "pool-stops",
            Danger::Service { kind, .. } => kind.as_str(),
            Danger::NoSpareCopy { .. } => "no-spare-copy",
            Danger::OsdRoom(_) => "osd-room",
            Danger::HostRoom(_) => "host-room",
            Danger::Noout { .. } => "noout",
            Danger::Worn { .. } => "worn-ssd",
            Danger::NoSmart => "no-smart",
            Danger::Damaged {
                has_grown: false, ..
            } => OLD_DAMAGE,
            Danger::Damaged {
                has_grown: true, ..
            } => NEW_DAMAGE,
        }
    }

    /// Returns what must be known, beside the maps, to tell that the danger is gone.
    pub(crate) fn part(&self, subject: &Name) -> Option<Part> {
        match self {
            Danger::Pool { build, left } => (left + 1 < build.size).then_some(Part::Placement),
            Danger::Service { kind, .. } => Some(kind.part_of(subject)),
            Danger::OsdRoom(_) | Danger::HostRoom(_) => Some(Part::Room),
            Danger::Worn { .. } => Some(Part::Wear),
            Danger::NoSpareCopy { .. }
            | Danger::Noout { .. }
            | Danger::NoSmart
            | Danger::Damaged { .. } => None,
        }
    }

    /// Returns the check that would report the failure. Subscriptions and silences go by it.
    pub(crate) fn check(&self) -> CheckName {
        match self {
            Danger::Pool { .. } | Danger::NoSpareCopy { .. } | Danger::Noout { .. } => {
                CheckName::Osds
            }
            Danger::Service { kind, .. } => kind.check(),
            Danger::OsdRoom(_) | Danger::HostRoom(_) => CheckName::Capacity,
            Danger::Worn { .. } | Danger::NoSmart | Danger::Damaged { .. } => CheckName::Health,
        }
    }

    /// Returns whether the remedy changes the OSD map.
    pub(crate) fn is_of_osd_map(&self) -> bool {
        !matches!(self, Danger::Service { .. })
    }

    /// Lower is worse.
    fn rank(&self) -> (u8, Option<ServiceKind>) {
        match self {
            Danger::Pool { build, left } => (u8::from(*left >= build.needed), None),
            Danger::Service {
                kind: ServiceKind::Managers,
                ..
            } => (6, None),
            Danger::Service { kind, .. } => (2, Some(*kind)),
            Danger::NoSpareCopy { .. } | Danger::Noout { .. } => (3, None),
            Danger::OsdRoom(_) | Danger::HostRoom(_) => (4, None),
            Danger::Worn { .. }
            | Danger::Damaged {
                has_grown: true, ..
            } => (5, None),
            Danger::NoSmart | Danger::Damaged { .. } => (7, None),
        }
    }

    /// Of two dangers of one kind, the one with the higher number is worse.
    fn degree(&self) -> usize {
        match self {
            Danger::Pool { left, .. } | Danger::Service { left, .. } => usize::MAX - left,
            Danger::OsdRoom(it) | Danger::HostRoom(it) => it.percent as usize,
            Danger::NoSpareCopy { .. }
            | Danger::Worn { .. }
            | Danger::Noout { .. }
            | Danger::NoSmart
            | Danger::Damaged { .. } => 0,
        }
    }
}

impl Risk {
    /// Returns, for example, `pool-stops:scans`. It stays the same while the figures change.
    pub(crate) fn id(&self) -> String {
        // Whoever accepts the loss of a room has not accepted the same harm from one host.
        let occasion = match (&self.trigger.site, self.trigger.is_passing) {
            (None, false) => "",
            (None, true) => "-now",
            (Some(_), false) => "-site",
            (Some(_), true) => "-site-now",
        };
        let kind = self.danger.kind();
        match self.subject.0.as_str() {
            "" => format!("{kind}{occasion}"),
            subject => format!("{kind}{occasion}:{}", sanitize_name(subject)),
        }
    }

    /// Returns whether the silences cover its check, or all machines and OSDs that it is about.
    pub(crate) fn is_silenced(&self, silences: &[Silence], hosts: &Hosts) -> bool {
        if let Danger::Worn { place, .. } | Danger::Damaged { place, .. } = &self.danger {
            return is_disk_silenced(place, silences, hosts);
        }
        let (check, Trigger { names, count, .. }) = (self.danger.check(), &self.trigger);
        let is_all_named = (1..=names.len()).contains(count)
            && names
                .iter()
                .all(|it| is_named(&it.0, check, silences, hosts));
        is_all_named || silences.iter().any(|it| it.scope.covers_check(check))
    }
}

/// `place` is, for example, `sdb on node3 (osd.4)`.
pub(crate) fn is_disk_silenced(place: &str, silences: &[Silence], hosts: &Hosts) -> bool {
    let (check, mut words) = (CheckName::Health, DiskLocation::words(place));
    words.any(|it| is_named(it, check, silences, hosts))
        || silences.iter().any(|it| it.scope.covers_check(check))
}

/// Returns whether a silence names this OSD, or this machine for the `check`.
fn is_named(name: &str, check: CheckName, silences: &[Silence], hosts: &Hosts) -> bool {
    let mut scopes = silences.iter().map(|it| &it.scope);
    scopes.any(|scope| match OsdId::from_name(name) {
        Some(id) => scope.osds.iter().any(|range| range.covers(id)),
        None => {
            scope.includes_check(check)
                && (scope.names_host(name) || scope.names_host(hosts.node_of(name)))
        }
    })
}

/// Returns whether an administrator who types `word` means the risk `id`. A cluster may have
/// hundreds of disks with damage, so their kind stands for all of them.
pub(crate) fn is_meant(id: &str, word: &str) -> bool {
    let is_of_kind = || id.split_once(':').is_some_and(|(kind, _)| kind == word);
    id == word || ([OLD_DAMAGE, NEW_DAMAGE].contains(&word) && is_of_kind())
}

pub(crate) fn sort_worst_first(risks: &mut [&Risk]) {
    risks.sort_by_key(|it| (it.danger.rank(), it.danger.kind(), &it.subject));
}

/// The result of a look for risks.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Findings {
    pub risks: Vec<Risk>,
    /// What cannot be judged, or not fully, and why.
    pub unjudged: BTreeMap<Part, String>,
    pub hosts: usize,
    pub osds: usize,
    pub pools: usize,
    /// How many sites of each type the rules spread copies over.
    pub sites: BTreeMap<Name, usize>,
    /// How many daemons each service has; for iSCSI and CephFS, how many disks and file systems.
    pub services: BTreeMap<ServiceKind, usize>,
}
