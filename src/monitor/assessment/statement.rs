//! What can be said about the cluster, and how urgent each of it is. Each statement becomes one
//! clause in [`answers`](crate::wording::answers).

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::Timestamp;
use serde::Serialize;

use super::impact::{ClientAccess, DataRedundancy};
use crate::crush::placement::Placement;
use crate::crush::room::Shortage;
use crate::facts::{Flag, GatewayKind, ServiceProtocol};
use crate::monitor::Topic;
use crate::monitor::diagnosis::margins::{PoolList, PoolMargin};
use crate::monitor::effect::Restriction;
use crate::monitor::harm::{HarmKind, HarmLevel, Urgency};
use crate::monitor::problems::entity::Entity;
use crate::text::name::Name;
use crate::text::short_hash;

/// The line at the top of a mail that shows a statement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Answer {
    Clients,
    Data,
    /// "Urgent" shows it, if nothing is worse.
    Other,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Statement {
    Clients(Clients),
    Data(Data),
    Other(Other),
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Clients {
    Paused,
    WritesPaused,
    ReachNothing,
    /// The list is empty if the pools are not known.
    Blocked(PoolList),
    PoolsFull,
    Waiting,
    FileSystem(Restriction),
    /// It is confirmed once it has lasted. A restart takes a gateway away for a moment.
    NoGateway {
        kind: GatewayKind,
        /// `None` if the cluster has only one.
        zone: Option<LostZone>,
        is_confirmed: bool,
    },
    IscsiUnreachable(Vec<Name>),
    /// Consul has no leader, so PetaSAN will stop its disks.
    IscsiEnding,
    /// Until it is confirmed, perhaps only this node has lost its network for a moment.
    NoMonitor {
        is_confirmed: bool,
        /// Set if clients suffered when a monitor last answered.
        were_harmed: bool,
    },
    /// Ceph cannot tell, but enough OSDs are down to block these pools.
    InDoubt(PoolList),
    /// Ceph cannot tell, and this was so when it last could.
    WereBlocked(HarmLevel),
    DamagedData,
    NoManager,
    Unverified,
    /// `were_fine` is what the last pass that could tell has found.
    Unknown {
        were_fine: bool,
    },
    /// Ceph's figures may not show a new failure yet.
    Lagging,
    Pausing,
    /// Administrators have muted or ignore a health check that shows harm.
    Muted,
    Slow,
    FewerGateways(GatewayKind),
    /// These services are silent, but may only be restarting.
    ServicesInDoubt(ServiceProtocol, Vec<Name>),
    /// Ceph still lists this gateway, although the node is down.
    GatewayOnDeadNode(GatewayKind, Name),
    /// All OSDs of this machine are down, and an active metadata server may have failed with them.
    MetadataServerInDoubt(Name),
    FailedDaemon,
    /// No node serves these disks, but one may be taking them over.
    IscsiMoving(Vec<Name>),
    IscsiUnknown,
    OwnPoolBlocked(PoolList),
    /// Every way to the data is known to be good.
    Fine {
        again_since: Option<Timestamp>,
    },
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct LostZone {
    pub id: String,
    pub name: Name,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Data {
    /// The number of placement groups without a usable copy.
    Stranded(u64),
    /// The number of objects.
    Unfound(u64),
    /// The number of placement groups whose repair has failed.
    Unrepaired(u64),
    Damaged,
    Margin(PoolMargin),
    Missing {
        percent: Option<u32>,
        repair: Repair,
    },
    Unknown,
    Complete,
}

/// What becomes of missing copies.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Repair {
    /// The most likely time that is left.
    DoneIn(Duration),
    Running,
    /// Ceph restores nothing of an OSD that is down but not yet out.
    PartlyRunning,
    /// There are a copy, a place, room and no flag in the way.
    Awaited,
    Undecided,
    PlaceUnknown,
    InDoubt(Placement),
    MayLackRoom,
    WillNotFit(Shortage),
    /// An OSD has been down for this long, and Ceph has not marked it out.
    Overdue(Duration),
    /// Ceph shows a recovery, but the number of missing copies has not fallen since this time.
    StandsStill(Timestamp),
    NoRoom,
    Stuck {
        obstacle: Option<Placement>,
        flags: Vec<Flag>,
    },
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Other {
    /// A problem that is urgent by itself, such as the full disk of a monitor.
    Problem {
        entity: Entity,
        urgency: Urgency,
        harm: HarmLevel,
    },
    LastMonitor,
    /// This device class, or else the whole storage, will be full within half a day.
    FullSoon(Option<Name>),
    /// Ceph may cope without these machines, but virtual machines or other services may have run there.
    MachinesDown(BTreeSet<Name>),
}

/// A row of the table that rates statements. The name is part of `status --json`, so it must not
/// change.
struct Rating(&'static str, Urgency, HarmLevel);

impl Statement {
    pub(crate) fn answer(&self) -> Answer {
        match self {
            Statement::Clients(_) => Answer::Clients,
            Statement::Data(_) => Answer::Data,
            Statement::Other(_) => Answer::Other,
        }
    }

    pub(crate) fn name(&self) -> &'static str {
        self.rating().0
    }

    pub(crate) fn urgency(&self) -> Urgency {
        self.rating().1
    }

    pub(crate) fn harm(&self) -> HarmLevel {
        self.rating().2
    }

    /// Returns `None` if the statement names no harm, or none that a pass has seen.
    pub(crate) fn kind(&self) -> Option<HarmKind> {
        match self {
            Statement::Clients(clients) => clients.kind(),
            Statement::Data(data) => data.kind(),
            Statement::Other(Other::LastMonitor) => Some(HarmKind::LastMonitor),
            Statement::Other(Other::FullSoon(_)) => Some(HarmKind::Space),
            Statement::Other(Other::MachinesDown(_)) => None,
            Statement::Other(Other::Problem {
                entity,
                urgency,
                harm,
            }) => match (urgency, harm) {
                _ if *entity == Entity::Full => Some(HarmKind::PoolsFull),
                (Urgency::Now, _) if entity.topic() == Topic::Capacity => Some(HarmKind::Space),
                (Urgency::Now, _) => Some(HarmKind::Problem),
                (_, HarmLevel::LastMonitor) => Some(HarmKind::LastMonitor),
                (_, HarmLevel::Copies) => Some(HarmKind::NotRestored),
                _ => None,
            },
        }
    }

    /// Returns whether it is urgent only because of what an earlier pass saw.
    pub(crate) fn repeats_last_seen(&self) -> bool {
        matches!(
            self,
            Statement::Clients(
                Clients::WereBlocked(_)
                    | Clients::NoMonitor {
                        is_confirmed: false,
                        were_harmed: true
                    }
            )
        )
    }

    /// Returns the problem that the statement is about, if it is about a single one.
    pub(crate) fn entity(&self) -> Option<&Entity> {
        match self {
            Statement::Other(Other::Problem { entity, .. }) => Some(entity),
            _ => None,
        }
    }

    fn rating(&self) -> Rating {
        match self {
            Statement::Clients(clients) => clients.rating(),
            Statement::Data(data) => data.rating(),
            Statement::Other(Other::Problem { urgency, harm, .. }) => {
                Rating("problem", *urgency, *harm)
            }
            Statement::Other(Other::LastMonitor) => {
                Rating("last_monitor", Urgency::Today, HarmLevel::LastMonitor)
            }
            Statement::Other(Other::FullSoon(_)) => {
                Rating("full_soon", Urgency::Now, HarmLevel::None)
            }
            Statement::Other(Other::MachinesDown(_)) => {
                Rating("machines_down", Urgency::Today, HarmLevel::None)
            }
        }
    }
}

impl Clients {
    /// Returns whether starting OSDs that are down may be what these clients need.
    pub(crate) fn waits_for_osds(&self) -> bool {
        matches!(
            self,
            Clients::ReachNothing
                | Clients::Blocked(_)
                | Clients::InDoubt(_)
                | Clients::WereBlocked(HarmLevel::Unreachable)
        )
    }

    pub(crate) fn lost_zone(&self) -> Option<(GatewayKind, &Name)> {
        match self {
            Clients::NoGateway { kind, zone, .. } => Some((*kind, &zone.as_ref()?.name)),
            _ => None,
        }
    }

    pub(crate) fn is_urgent(&self) -> bool {
        self.rating().1 == Urgency::Now
    }

    pub(crate) fn harm(&self) -> HarmLevel {
        self.rating().2
    }

    /// Returns whether requests to a pool or a file system wait, and with them a gateway's.
    pub(super) fn blocks_storage(&self, protocol: ServiceProtocol) -> bool {
        match self {
            Self::FileSystem(state) => {
                protocol == ServiceProtocol::Nfs && *state != Restriction::FileSystemReadOnly
            }
            Self::Paused | Self::Waiting | Self::NoMonitor { .. } => true,
            _ => self.waits_for_osds(),
        }
    }

    /// `of_pools` counts for a statement that is only about what will happen.
    pub(super) fn access(&self, of_pools: ClientAccess) -> ClientAccess {
        match self {
            Self::IscsiEnding => of_pools,
            Self::NoMonitor { .. } => ClientAccess::NoMonitor,
            Self::NoGateway { .. } => ClientAccess::Unreachable,
            Self::Pausing | Self::IscsiMoving(_) | Self::ServicesInDoubt(..) => {
                ClientAccess::Pausing
            }
            Self::Lagging => ClientAccess::WereFine,
            Self::WereBlocked(_) => ClientAccess::Unknown,
            _ if self.are_served() == Some(true) => ClientAccess::Fine,
            _ => ClientAccess::from_harm(self.harm()).unwrap_or(ClientAccess::Unknown),
        }
    }

    /// Returns `None` if the pass has not seen whether clients are served.
    pub(super) fn are_served(&self) -> Option<bool> {
        match self {
            _ if self.is_urgent() => Some(false),
            Self::Pausing | Self::NoMonitor { .. } | Self::NoGateway { .. } => Some(false),
            Self::Fine { .. }
            | Self::Slow
            | Self::FewerGateways(_)
            | Self::GatewayOnDeadNode(..)
            | Self::MetadataServerInDoubt(_)
            | Self::FailedDaemon
            | Self::IscsiUnknown
            | Self::OwnPoolBlocked(_) => Some(true),
            _ => None,
        }
    }

    fn kind(&self) -> Option<HarmKind> {
        use Restriction::{FileSystemOffline, FileSystemReadOnly};
        Some(match self {
            Self::Paused => HarmKind::Paused,
            Self::WritesPaused => HarmKind::WritesPaused,
            Self::ReachNothing => HarmKind::Everything,
            Self::Blocked(_) => HarmKind::Pools,
            Self::InDoubt(_) => HarmKind::PoolsInDoubt,
            Self::PoolsFull => HarmKind::PoolsFull,
            Self::Waiting => HarmKind::Waiting,
            Self::FileSystem(FileSystemOffline) => HarmKind::FileSystemOffline,
            Self::FileSystem(FileSystemReadOnly) => HarmKind::FileSystemReadOnly,
            Self::FileSystem(_) => HarmKind::FileSystemDegraded,
            Self::NoGateway {
                kind,
                zone,
                is_confirmed,
            } => is_confirmed.then(|| HarmKind::Gateways {
                kind: *kind,
                zone: zone.as_ref().map(|it| short_hash(it.id.as_bytes())),
            })?,
            Self::NoMonitor { is_confirmed, .. } => is_confirmed.then_some(HarmKind::NoMonitor)?,
            Self::IscsiUnreachable(_) => HarmKind::Iscsi,
            Self::IscsiEnding => HarmKind::IscsiEnding,
            // The first repeats what an earlier pass saw, and the second has a problem of its own.
            Self::WereBlocked(_) | Self::DamagedData => return None,
            Self::NoManager
            | Self::Unverified
            | Self::Unknown { .. }
            | Self::Lagging
            | Self::Pausing
            | Self::Muted
            | Self::Slow
            | Self::FewerGateways(_)
            | Self::GatewayOnDeadNode(..)
            | Self::MetadataServerInDoubt(_)
            | Self::FailedDaemon
            | Self::ServicesInDoubt(..)
            | Self::IscsiMoving(_)
            | Self::IscsiUnknown
            | Self::OwnPoolBlocked(_)
            | Self::Fine { .. } => return None,
        })
    }

    #[rustfmt::skip]
    fn rating(&self) -> Rating {
        use HarmLevel::{None, ReadOnly, Soon, Unreachable, Waiting};
        use Restriction::FileSystemReadOnly;
        use ServiceProtocol::{Nfs, S3};
        use Urgency::{No, Now, Today};
        match self {
            Self::Paused                                 => Rating("paused", Now, Unreachable),
            Self::WritesPaused                           => Rating("writes_paused", Now, ReadOnly),
            Self::ReachNothing                           => Rating("reach_nothing", Now, Unreachable),
            Self::Blocked(_)                             => Rating("blocked", Now, Unreachable),
            Self::PoolsFull                              => Rating("pools_full", Now, ReadOnly),
            Self::Waiting                                => Rating("waiting", Now, Waiting),
            Self::FileSystem(FileSystemReadOnly)         => Rating("file_system", Now, ReadOnly),
            Self::FileSystem(_)                          => Rating("file_system", Now, Unreachable),
            Self::NoGateway { is_confirmed: true, .. }   => Rating("no_gateway", Now, Unreachable),
            Self::NoGateway { is_confirmed: false, .. }  => Rating("no_gateway", Today, None),
            Self::IscsiUnreachable(_)                    => Rating("iscsi_unreachable", Now, Unreachable),
            Self::IscsiEnding                            => Rating("iscsi_ending", Now, Soon),
            Self::NoMonitor { is_confirmed: true, .. }   => Rating("no_monitor", Now, Unreachable),
            Self::NoMonitor { were_harmed: true, .. }    => Rating("no_monitor", Now, Unreachable),
            Self::NoMonitor { .. }                       => Rating("no_monitor", Today, None),
            Self::InDoubt(_)                             => Rating("in_doubt", Now, Soon),
            Self::WereBlocked(harm)                      => Rating("were_blocked", Now, *harm),
            Self::DamagedData                            => Rating("damaged_data", Now, None),
            Self::NoManager                              => Rating("no_manager", Today, None),
            Self::Unverified                             => Rating("unverified", Today, None),
            Self::Unknown { .. }                         => Rating("clients_unknown", Today, None),
            Self::Lagging                                => Rating("lagging", No, None),
            Self::Pausing                                => Rating("pausing", No, None),
            Self::Muted                                  => Rating("muted", No, None),
            Self::Slow                                   => Rating("slow", No, None),
            Self::FewerGateways(_)                       => Rating("fewer_gateways", No, None),
            Self::GatewayOnDeadNode(..)                  => Rating("fewer_gateways", No, None),
            Self::MetadataServerInDoubt(_)               => Rating("mds_in_doubt", No, None),
            Self::ServicesInDoubt(Nfs, _)                => Rating("nfs_in_doubt", No, None),
            Self::ServicesInDoubt(S3, _)                 => Rating("s3_in_doubt", No, None),
            Self::FailedDaemon                           => Rating("failed_daemon", No, None),
            Self::IscsiMoving(_)                         => Rating("iscsi_moving", No, None),
            Self::IscsiUnknown                           => Rating("iscsi_unknown", No, None),
            Self::OwnPoolBlocked(_)                      => Rating("own_pool_blocked", Today, None),
            Self::Fine { .. }                            => Rating("fine", No, None),
        }
    }
}

impl Data {
    pub(super) fn redundancy(&self) -> DataRedundancy {
        match self {
            Self::Unrepaired(_) | Self::Damaged => DataRedundancy::Damaged,
            Self::Stranded(_) | Self::Unfound(_) | Self::Margin(_) => DataRedundancy::Missing,
            Self::Missing { repair, .. } => match repair {
                Repair::DoneIn(_) | Repair::Running | Repair::PartlyRunning => {
                    DataRedundancy::Restoring
                }
                Repair::Awaited
                | Repair::PlaceUnknown
                | Repair::InDoubt(_)
                | Repair::MayLackRoom => DataRedundancy::Awaited,
                Repair::Undecided => DataRedundancy::Undecided,
                Repair::WillNotFit(_) | Repair::NoRoom => DataRedundancy::NoRoom,
                Repair::Overdue(_) | Repair::StandsStill(_) | Repair::Stuck { .. } => {
                    DataRedundancy::Missing
                }
            },
            Self::Unknown => DataRedundancy::Unknown,
            Self::Complete => DataRedundancy::Complete,
        }
    }

    fn kind(&self) -> Option<HarmKind> {
        match self {
            Self::Stranded(_) | Self::Unfound(_) => Some(HarmKind::NoCopy),
            Self::Margin(margin) => match margin.spare_for_data() {
                None => Some(HarmKind::NoCopy),
                Some(0) => Some(HarmKind::LastCopy),
                Some(_) => None,
            },
            Self::Missing { repair, .. } => repair.is_stuck().then_some(HarmKind::NotRestored),
            // Damage has a problem of its own.
            Self::Unrepaired(_) | Self::Damaged | Self::Unknown | Self::Complete => None,
        }
    }

    #[rustfmt::skip]
    fn rating(&self) -> Rating {
        use HarmLevel::{Copies, None};
        use Urgency::{No, Today};
        let is_on_last_copy = |it: &PoolMargin| it.spare_for_data() == Some(0);
        let has_no_copy = |it: &PoolMargin| it.spare_for_data().is_none();
        match self {
            Self::Stranded(_)                                 => Rating("stranded", Today, Copies),
            Self::Unfound(_)                                  => Rating("unfound", Today, None),
            Self::Unrepaired(_)                               => Rating("unrepaired", Today, None),
            Self::Damaged                                     => Rating("damaged", Today, None),
            Self::Margin(it) if has_no_copy(it)               => Rating("no_copy", Today, None),
            Self::Margin(it) if is_on_last_copy(it)           => Rating("last_copy", Today, None),
            Self::Margin(_)                                   => Rating("margin", No, None),
            Self::Missing { repair, .. } if repair.is_stuck() => Rating("not_restored", Today, Copies),
            Self::Missing { .. }                              => Rating("missing", No, None),
            Self::Unknown                                     => Rating("data_unknown", No, None),
            Self::Complete                                    => Rating("complete", No, None),
        }
    }
}

impl Repair {
    pub(super) fn is_promised(&self) -> bool {
        match self {
            Self::DoneIn(_) | Self::Running | Self::PartlyRunning | Self::Awaited => true,
            Self::Undecided
            | Self::PlaceUnknown
            | Self::InDoubt(_)
            | Self::MayLackRoom
            | Self::WillNotFit(_)
            | Self::Overdue(_)
            | Self::StandsStill(_)
            | Self::NoRoom
            | Self::Stuck { .. } => false,
        }
    }

    fn is_stuck(&self) -> bool {
        matches!(
            self,
            Self::WillNotFit(_)
                | Self::Overdue(_)
                | Self::StandsStill(_)
                | Self::NoRoom
                | Self::Stuck { .. }
        )
    }
}
