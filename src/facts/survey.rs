//! How the cluster is built: what petanotify asks to tell what a failure would do.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Calls, CrushMap, Health, Iscsi, Membership, OsdId, OsdMap, PlacementGroup};

/// `None` means that a question was not asked, or that `errors` says why it has no answer.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Survey {
    pub health: Health,
    pub flags: BTreeSet<super::Flag>,
    pub osd_map: OsdMap,
    pub crush_map: CrushMap,
    /// The raw bytes of each pool.
    pub pool_bytes: BTreeMap<String, u64>,
    pub groups: Option<Vec<PlacementGroup>>,
    pub osd_space: Option<BTreeMap<OsdId, Space>>,
    /// The host name that each daemon reports, by names such as `mon.a`. It need not be that of a
    /// CRUSH host, and in a container it may be that of a pod.
    pub places: Option<BTreeMap<String, String>>,
    /// All monitors, even those that are down.
    pub monitors: Option<BTreeSet<String>>,
    /// The CRUSH buckets in which a monitor says it is, by their types. Stretch mode needs that.
    pub monitor_sites: BTreeMap<String, BTreeMap<String, String>>,
    /// Numbers that Ceph replaces when a daemon restarts: the epoch of the monitors' election, and
    /// the global ids of the other daemons except OSDs.
    pub incarnations: BTreeSet<(Part, u64)>,
    /// The active manager and its standbys.
    pub managers: Option<BTreeSet<String>>,
    /// Of all file systems.
    pub ranks: Option<Vec<Rank>>,
    pub membership: Option<Membership>,
    /// The servers that Consul's quorum counts. One that has just returned is none at first.
    pub consul_voters: Option<usize>,
    pub iscsi: Option<Iscsi>,
    pub calls: Calls,
    /// Set if the settings ignore gateways. `calls` then has only Ceph's lists.
    pub are_gateways_ignored: bool,
    /// OSDs that Ceph shows as up, but that have neither reported nor greeted. Only for `ok-to-stop`.
    pub silent_osds: Vec<OsdId>,
    /// Set if the figures may be frozen, because no OSD has reported lately. Only for `ok-to-stop`.
    pub awaits_reports: bool,
    pub errors: BTreeMap<Part, SurveyGap>,
}

/// Why a part of the cluster cannot be judged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SurveyGap {
    /// A question has failed with this message.
    Failed(String),
    /// The answer is in a format that petanotify does not know, as this message says.
    UnknownFormat(String),
    UnknownMachine {
        daemon: String,
    },
}

impl fmt::Display for SurveyGap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SurveyGap::Failed(message) | SurveyGap::UnknownFormat(message) => f.write_str(message),
            SurveyGap::UnknownMachine { daemon } => {
                write!(f, "Ceph does not tell on which machine {daemon} runs")
            }
        }
    }
}

/// What a survey examines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Part {
    /// On which OSDs the copies of the pools are.
    Placement,
    Room,
    /// On which machines the daemons run.
    Machines,
    /// In which rack, room or data centre the machines are.
    Sites,
    Monitors,
    Managers,
    MetadataServers,
    Gateways,
    /// cephadm's NFS services.
    Nfs,
    /// cephadm's ingress in front of NFS or S3.
    Ingress,
    Consul,
    Iscsi,
    Wear,
}

/// Raw bytes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Space {
    pub used: u64,
    /// The part of `used` that is neither data nor omap: BlueStore's database, or all of a separate
    /// DB volume. It is assumed to need no room on other OSDs, although objects' metadata does.
    pub overhead: u64,
    pub total: u64,
}

/// A share of a file system's metadata, which one daemon serves.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Rank {
    pub file_system: String,
    /// `None` if the rank has failed.
    pub daemon: Option<String>,
    pub is_active: bool,
    /// A standby that can take over only this rank (`standby-replay`).
    pub follower: Option<String>,
    /// The other daemons that may take it over.
    pub standbys: Vec<String>,
}

/// How an administrator has taken a file system out of service.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    strum::IntoStaticStr,
    strum::VariantNames,
)]
#[serde(rename_all = "snake_case")]
pub enum Closure {
    /// `ceph fs set NAME down true`
    Down,
    /// `ceph fs fail NAME`
    NotJoinable,
}
