//! The names by which a message chooses its variant, such as `[Now]` in `urgent`. Administrators'
//! own messages use these names, so they must not change.

use crate::facts::{DiskRole, HealthSeverity, Stop};
use crate::monitor::effect::{Effect, Outlook, Restriction};
use crate::monitor::harm::{Harm, Urgency};
use crate::monitor::memory::impact::{ClientAccess, DataRedundancy};

pub(crate) trait Selector {
    fn selector(self) -> &'static str;
}

impl Selector for bool {
    fn selector(self) -> &'static str {
        if self { "true" } else { "false" }
    }
}

impl Selector for Urgency {
    fn selector(self) -> &'static str {
        match self {
            Urgency::No => "No",
            Urgency::Today => "Today",
            Urgency::Now => "Now",
        }
    }
}

impl Selector for Harm {
    fn selector(self) -> &'static str {
        match self {
            Harm::None => "None",
            Harm::Copies => "Copies",
            Harm::LastMonitor => "LastMonitor",
            Harm::Soon => "Soon",
            Harm::Waiting => "Waiting",
            Harm::ReadOnly => "ReadOnly",
            Harm::Unreachable => "Unreachable",
        }
    }
}

impl Selector for ClientAccess {
    fn selector(self) -> &'static str {
        match self {
            ClientAccess::Fine => "Fine",
            ClientAccess::WereFine => "WereFine",
            ClientAccess::Pausing => "Pausing",
            ClientAccess::Waiting => "Waiting",
            ClientAccess::ReadOnly => "ReadOnly",
            ClientAccess::Unreachable => "Unreachable",
            ClientAccess::NoMonitor => "NoMonitor",
            ClientAccess::Unknown => "Unknown",
        }
    }
}

impl Selector for DataRedundancy {
    fn selector(self) -> &'static str {
        match self {
            DataRedundancy::Complete => "Complete",
            DataRedundancy::Awaited => "Awaited",
            DataRedundancy::Undecided => "Undecided",
            DataRedundancy::Restoring => "Restoring",
            DataRedundancy::Missing => "Missing",
            DataRedundancy::NoRoom => "NoRoom",
            DataRedundancy::Damaged => "Damaged",
            DataRedundancy::Unknown => "Unknown",
        }
    }
}

impl Selector for Effect {
    fn selector(self) -> &'static str {
        match self {
            Effect::Unreachable => "Unreachable",
            Effect::FileSystem => "FileSystem",
            Effect::ReadOnly => "ReadOnly",
            Effect::Waiting => "Waiting",
            Effect::Damaged => "Damaged",
            Effect::Copies => "Copies",
            Effect::MonitorDisk => "MonitorDisk",
            Effect::LowMonitorDisk => "LowMonitorDisk",
            Effect::Disk => "Disk",
            Effect::SlowDisk => "SlowDisk",
            Effect::Hardware => "Hardware",
            Effect::Daemon => "Daemon",
            Effect::Replication => "Replication",
            Effect::Contact => "Contact",
            Effect::Monitors { .. } => "Monitors",
        }
    }
}

impl Selector for Restriction {
    fn selector(self) -> &'static str {
        match self {
            Restriction::Paused => "Paused",
            Restriction::WritesPaused => "WritesPaused",
            Restriction::Everything => "Everything",
            Restriction::Pools => "Pools",
            Restriction::Full => "Full",
            Restriction::FileSystemOffline => "FileSystemOffline",
            Restriction::FileSystemDegraded => "FileSystemDegraded",
            Restriction::FileSystemReadOnly => "FileSystemReadOnly",
            Restriction::SlowRequests => "SlowRequests",
            Restriction::Unverified => "Unverified",
        }
    }
}

impl Selector for Outlook {
    fn selector(self) -> &'static str {
        match self {
            Outlook::Restores => "Restores",
            Outlook::NoPlace => "NoPlace",
            Outlook::SingleCopy => "SingleCopy",
            Outlook::Noout => "Noout",
            Outlook::NeverOut => "NeverOut",
            Outlook::PerhapsNoPlace => "PerhapsNoPlace",
            Outlook::PerhapsSingleCopy => "PerhapsSingleCopy",
            Outlook::PerhapsNoout => "PerhapsNoout",
        }
    }
}

impl Selector for Stop {
    fn selector(self) -> &'static str {
        match self {
            Stop::Orderly => "Orderly",
            Stop::Ended => "Ended",
            Stop::Silent => "Silent",
        }
    }
}

impl Selector for DiskRole {
    fn selector(self) -> &'static str {
        match self {
            DiskRole::Unknown => "Unknown",
            DiskRole::Wal => "Wal",
            DiskRole::Db => "Db",
            DiskRole::Data => "Data",
        }
    }
}

impl Selector for HealthSeverity {
    fn selector(self) -> &'static str {
        match self {
            HealthSeverity::Warning => "Warning",
            HealthSeverity::Error => "Error",
        }
    }
}
