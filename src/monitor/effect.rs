//! What a problem can mean for clients and data.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use super::harm::HarmLevel;

/// What a problem means for clients and data.
///
/// If you add a variant, also add a text for it to the message `effect` in every language
/// (src/i18n). Otherwise, mails use the default text, "alerts may not arrive".
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, VariantNames,
)]
#[serde(rename_all = "snake_case")]
pub enum Effect {
    /// Clients wait, because they cannot reach part of the data.
    Unreachable,
    /// A file system is offline, in whole or in part.
    FileSystem,
    /// Clients can read but not write, for example because OSDs are full.
    ReadOnly,
    /// Requests of clients have been waiting for minutes.
    Waiting,
    /// Data, or the metadata of a file system, is damaged.
    Damaged,
    /// Copies are missing, and Ceph does not restore them.
    Copies,
    /// A monitor will soon stop, because its disk is almost full.
    MonitorDisk,
    /// The disk of a monitor is filling up, which usually takes weeks.
    LowMonitorDisk,
    /// A disk will probably fail soon.
    Disk,
    /// A disk is slow.
    SlowDisk,
    /// Hardware such as a power supply is broken.
    Hardware,
    /// A daemon has failed that no other check covers, or cephadm cannot reach a host. Clients may
    /// depend on the daemon, for example on a gateway.
    Daemon,
    /// A replication job failed, so the copy in another cluster is out of date.
    Replication,
    /// A mail server, webhook or recipient accepts no alerts.
    Contact,
    /// Some monitors are down. The cluster stops unless more than half of them are up.
    Monitors { down: usize, all: usize },
}

/// How the rules treat a problem with an [`Effect`].
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Traits {
    /// The lines "Clients" and "Data" describe it.
    pub is_in_impact_lines: bool,
    /// Ceph's summary begins with the number of things that have failed.
    pub is_counted: bool,
    /// Stored data is damaged, which no delay and no silence of a node may hide.
    pub is_damage: bool,
    pub is_of_monitors: bool,
    /// A daemon's crash may be the reason, and then needs no mail of its own.
    pub explains_crashes: bool,
}

impl Effect {
    pub(crate) fn traits(self) -> Traits {
        let none = Traits::default();
        let in_impact_lines = Traits {
            is_in_impact_lines: true,
            ..none
        };
        match self {
            Effect::Unreachable | Effect::ReadOnly | Effect::Waiting | Effect::Copies => {
                in_impact_lines
            }
            Effect::Damaged => Traits {
                is_damage: true,
                ..in_impact_lines
            },
            Effect::FileSystem => Traits {
                is_counted: true,
                explains_crashes: true,
                ..in_impact_lines
            },
            Effect::Monitors { .. } => Traits {
                is_of_monitors: true,
                explains_crashes: true,
                ..in_impact_lines
            },
            Effect::MonitorDisk | Effect::LowMonitorDisk => Traits {
                is_of_monitors: true,
                ..none
            },
            Effect::Daemon => Traits {
                is_counted: true,
                ..none
            },
            Effect::Disk
            | Effect::SlowDisk
            | Effect::Hardware
            | Effect::Replication
            | Effect::Contact => none,
        }
    }

    pub(crate) fn harm(self) -> HarmLevel {
        match self {
            Effect::Unreachable | Effect::FileSystem => HarmLevel::Unreachable,
            Effect::ReadOnly => HarmLevel::ReadOnly,
            Effect::Waiting => HarmLevel::Waiting,
            Effect::MonitorDisk => HarmLevel::Soon,
            Effect::Monitors { down, all } if spare_monitors(down, all) == 0 => {
                HarmLevel::LastMonitor
            }
            Effect::Copies => HarmLevel::Copies,
            Effect::Damaged
            | Effect::LowMonitorDisk
            | Effect::Disk
            | Effect::SlowDisk
            | Effect::Hardware
            | Effect::Daemon
            | Effect::Replication
            | Effect::Contact
            | Effect::Monitors { .. } => HarmLevel::None,
        }
    }

    /// Returns whether this describes a consequence for clients or data, and not its cause.
    pub(crate) fn is_symptom(self) -> bool {
        !matches!(
            self.harm(),
            HarmLevel::None | HarmLevel::LastMonitor | HarmLevel::Soon
        )
    }
}

/// Returns how many members a quorum needs.
pub(crate) fn majority(members: usize) -> usize {
    members / 2 + 1
}

pub(crate) fn spare_monitors(down: usize, all: usize) -> usize {
    all.saturating_sub(down).saturating_sub(majority(all))
}

#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    IntoStaticStr,
    VariantNames,
)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Restriction {
    /// An administrator has stopped all reads and writes.
    Paused,
    WritesPaused,
    /// No data at all is within reach.
    Everything,
    /// Some placement groups or objects are out of reach.
    Pools,
    Full,
    FileSystemOffline,
    /// A part of a file system is unavailable, or all of it while it recovers.
    FileSystemDegraded,
    FileSystemReadOnly,
    /// Requests take more than 30 s, but are not known to hang.
    SlowRequests,
    /// Clients may be unable to connect to some OSDs, which Ceph's other figures would not show.
    Unverified,
}

impl Restriction {
    /// From the worst to the least.
    pub(crate) const OF_FILE_SYSTEMS: [Restriction; 3] = [
        Restriction::FileSystemOffline,
        Restriction::FileSystemDegraded,
        Restriction::FileSystemReadOnly,
    ];
}
