//! Facts about the cluster, as Ceph and Consul report them. [`monitor`](crate::monitor) decides
//! what is wrong.

mod check_error;
mod damage;
mod evidence;
mod gateway;
pub mod kv;
mod probes;
mod service;
mod survey;

pub use self::check_error::{CheckError, CheckErrorKind, NO_KEYS, NO_MANAGER, NO_MONITOR, NO_SIZE};
pub(crate) use self::damage::total_damage;
pub use self::damage::{Counter, Counts};
pub use self::evidence::{
    Application, Balancer, Bucket, Choice, Crash, CrushMap, Deployment, Disk, DiskRole, Evidence,
    LoggedStop, MappedOsd, OsdMap, OsdMetadata, PlacementGroup, Pool, Selection, Stop,
};
pub use self::gateway::{Gateway, GatewayKind, GatewayZone};
pub use self::probes::{
    CallReply, Calls, CephadmDaemon, DaemonKind, Endpoint, EndpointRole, ListedService, Listing,
    ServiceProtocol, ServiceSpec,
};
pub use self::service::{ServiceStart, StartFailure};
pub use self::survey::{Closure, Part, Rank, Space, Survey, SurveyGap};

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::stored::is_default;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Usage {
    /// Bytes in use, including every copy of the data (`pgmap.bytes_used`).
    pub used_bytes: u64,
    /// Size of all disks together in bytes (`pgmap.bytes_total`); 0 while no OSD reports to the
    /// manager.
    pub total_bytes: u64,
    /// Number of OSDs that are up (`osdmap.num_up_osds`); 0 if Ceph does not report it.
    pub osds_up: usize,
    /// Set if a manager is active (`mgrmap.available`). Without one, Ceph returns old figures.
    pub mgr_available: bool,
}

/// How full device classes and pools are, from `ceph df detail`. A pool can be full while the
/// cluster is not, because the pool may use only a few disks.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct SpaceUsage {
    /// Used and total raw bytes of each device class, such as `ssd` (`stats_by_class`).
    pub classes: BTreeMap<String, (u64, u64)>,
    /// How full each pool is, in percent (`percent_used`).
    pub pools: BTreeMap<String, f64>,
    /// The quota that each pool is nearest to. `percent_used` ignores quotas.
    pub quotas: BTreeMap<String, Quota>,
    /// The pools without any object.
    pub empty_pools: BTreeSet<String>,
    /// The raw bytes of each pool (`bytes_used`).
    pub pool_bytes: BTreeMap<String, u64>,
    pub pool_space: BTreeMap<String, PoolSpace>,
    /// A pool keeps its id when it is renamed, and a new pool never gets an old id.
    pub pool_ids: BTreeMap<String, i64>,
}

impl SpaceUsage {
    pub(crate) fn has_pools(&self) -> bool {
        !(self.pools.is_empty() && self.quotas.is_empty() && self.pool_space.is_empty())
    }

    /// Ceph gives a pool 0 B of 0 B while all its placement groups are unknown.
    pub(crate) fn lacks_figures_of(&self, pool: &str) -> bool {
        let space = self.pool_space.get(pool);
        space.is_some_and(|it| it.stored == 0 && it.room == 0)
    }
}

/// Bytes without their copies.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PoolSpace {
    pub stored: u64,
    /// What can be written until the pool's fullest OSD is full (`max_avail`). Ignores quotas.
    pub room: u64,
    pub objects: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quota {
    pub used: u64,
    pub limit: u64,
    /// Set if the numbers count objects instead of bytes.
    pub is_of_objects: bool,
    /// Set if `used` is the count on which Ceph enforces the quota. Otherwise it is from `ceph df`,
    /// which leaves out the holes of sparse objects.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_exact: bool,
}

impl Quota {
    pub(crate) fn percent(self) -> f64 {
        100.0 * self.used as f64 / self.limit.max(1) as f64
    }

    /// Returns the quota of which more is used; `other` if they are equal.
    pub(crate) fn nearer(self, other: Quota) -> Quota {
        if self.percent() > other.percent() {
            self
        } else {
            other
        }
    }

    /// Keeps an exact count of an earlier pass if this pass has none. The lower figure of `ceph df`
    /// does not prove that the pool has room again.
    pub(crate) fn or_last_exact(self, last: Option<Quota>) -> Quota {
        match last.filter(|it| it.is_exact && !self.is_exact) {
            Some(last) if last.is_of_objects == self.is_of_objects => {
                let limit = self.limit;
                self.nearer(Quota { limit, ..last })
            }
            Some(last) => self.nearer(last),
            None => self,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterStatus {
    /// The id that the cluster got when it was installed.
    pub fsid: Option<String>,
    pub usage: Usage,
    pub maintenance: ClusterFlags,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClusterFlags {
    pub flags: BTreeSet<Flag>,
    /// Number of OSDs, hosts and device classes that have flags of their own, for example `noout`
    /// for a single host (`health.checks.OSD_FLAGS`). `ceph status` tells only this number, not
    /// which hosts or flags.
    pub flagged: u32,
    /// Health checks that administrators have muted, from `health.mutes` in the answer to
    /// `ceph status`. Only the first 20 are kept. Ceph 14.2 has no mutes.
    pub mutes: BTreeSet<String>,
    /// Set while cephadm's upgrade is among the `progress_events`. It stays there while the upgrade
    /// is paused or has failed, and is missing for some 15 s when the manager changes (Ceph 18.2).
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_upgrading: bool,
}

impl ClusterFlags {
    pub(crate) fn flags_blocking_recovery(&self) -> impl Iterator<Item = Flag> {
        let flags = [Flag::Noout, Flag::Nobackfill, Flag::Norecover];
        flags.into_iter().filter(|flag| self.flags.contains(flag))
    }
}

/// A flag that administrators set for maintenance, with `ceph osd set`. Flags that only stop
/// scrubbing or snapshot trimming are left out.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, IntoStaticStr,
)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum Flag {
    Noout,
    Nodown,
    Noup,
    Noin,
    Norebalance,
    Nobackfill,
    Norecover,
    Pauserd,
    Pausewr,
}

impl Flag {
    pub(crate) fn as_str(self) -> &'static str {
        self.into()
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Health {
    /// All health checks that Ceph reports (`health.checks`), including muted ones. The key is a
    /// code such as `PG_DAMAGED`.
    pub checks: BTreeMap<String, HealthCheck>,
    /// If this is set, `checks` has only known codes, and the lack of a code shows nothing.
    pub too_many_checks: Option<TooManyChecks>,
    pub muted: BTreeSet<String>,
    /// The laggy metadata servers, by the code of the check in `checks` that stands for them.
    pub laggy_servers: BTreeMap<String, Vec<String>>,
    /// The number of file systems in `MDS_ALL_DOWN` that an administrator has set down.
    pub file_systems_set_down: u64,
    /// Ceph's own verdict, which leaves out muted checks.
    pub status: Option<HealthStatus>,
    pub quorum: BTreeSet<String>,
    /// The number of monitors in the monitor map, or 0 if Ceph does not give it.
    pub monitor_count: u64,
    /// The time since the monitors' last election.
    pub quorum_age: Option<Duration>,
    /// The number of placement groups in each state, such as `active+undersized`
    /// (`pgmap.pgs_by_state`).
    pub pg_states: BTreeMap<String, u64>,
    /// Set if no manager is active, or if no OSD can report to it, for example because of a
    /// firewall. `pg_states` is then out of date, and `checks` lacks the health checks about
    /// placement groups.
    pub is_stale: bool,
    /// Number of OSDs that are down but not yet marked `out`. Ceph waits for them to return before
    /// it restores their copies on other OSDs.
    pub awaited_osds: u32,
    /// Number of OSDs that are down, whether they are `in` or `out`.
    pub osds_down: usize,
    pub osds_up: usize,
    /// Set if the cluster has OSDs, and all of them are down.
    pub has_no_osd_up: bool,
    /// Set if dead OSDs still count as up in Ceph. `pg_states` does not show that clients wait for them.
    pub has_unresponsive_osds: bool,
    /// The metadata servers that are `up:active`, without `mds.` in their names.
    pub active_metadata_servers: BTreeSet<String>,
    /// The number of file systems that have a metadata server.
    pub served_file_systems: usize,
    /// The number of missing copies (`pgmap.degraded_objects`).
    pub degraded_objects: u64,
    /// The size of all objects, without their copies and with their holes (`pgmap.data_bytes`).
    pub data_bytes: Option<u64>,
    /// Set if the manager runs the module `cephadm`.
    pub has_cephadm: bool,
    /// Set if the manager runs the module `rook`.
    pub has_rook: bool,
    /// Set for Ceph 14, where `ceph tell` reaches only some commands of a daemon.
    pub is_nautilus: bool,
    /// The daemons in the `servicemap`; `None` if the answer has none.
    pub gateways: Option<BTreeMap<GatewayKind, BTreeSet<Gateway>>>,
    /// When an OSD last went down or came up, by the monitor's clock (`osdmap.osd_up_since`). Ceph
    /// 14 does not say.
    pub osds_changed: Option<Timestamp>,
    /// Likewise, when an OSD was last marked in or out (`osdmap.osd_in_since`).
    pub osds_marked: Option<Timestamp>,
    /// The version of the OSD map (`osdmap.epoch`). It grows with every change of an OSD, a pool or
    /// a flag.
    pub osd_epoch: u64,
    /// Set if the pass has found a new failure, and `pg_states` has had time to show it.
    pub is_current: bool,
    /// Set if this pass has found a newly dead host, but the figures show no further missing copies
    /// even after a wait. The active manager may have run on that host: the monitors repeat the
    /// last figures of a dead manager for 30 s (`mon_mgr_beacon_grace`). A host without data looks
    /// the same, and so does one that fails just as another returns.
    pub may_be_frozen: bool,
}

/// The number of health checks in an answer that has more than [`Self::LIMIT`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TooManyChecks(pub usize);

impl TooManyChecks {
    /// Ceph has about 200 codes. The work for a mail grows with the square of their number.
    pub(crate) const LIMIT: usize = 1000;
}

impl std::fmt::Display for TooManyChecks {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (number, limit) = (self.0, Self::LIMIT);
        write!(
            f,
            "ceph status has {number} health checks, more than the limit of {limit}"
        )
    }
}

impl Health {
    /// Returns whether administrators have neither muted this health check nor set petanotify to
    /// ignore it.
    pub(crate) fn is_wanted(&self, code: &str, is_ignored: impl Fn(&str) -> bool) -> bool {
        !self.muted.contains(code) && !is_ignored(code)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct HealthCheck {
    pub severity: HealthSeverity,
    /// Ceph's message in one line. It often contains a number that changes from run to run.
    pub summary: String,
}

#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    IntoStaticStr,
    VariantNames,
)]
#[serde(rename_all = "lowercase")]
pub enum HealthSeverity {
    /// The setting `checks.health.level` spells it "warn".
    #[serde(alias = "warn")]
    Warning,
    Error,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[strum(serialize_all = "SCREAMING_SNAKE_CASE")]
pub enum HealthStatus {
    HealthOk,
    HealthWarn,
    HealthErr,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct OsdId(pub i64);

impl OsdId {
    /// Reads a daemon's name such as `osd.24`.
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        name.strip_prefix("osd.")?.parse().ok().map(OsdId)
    }
}

impl fmt::Display for OsdId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "osd.{}", self.0)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OsdTree {
    pub up: BTreeSet<OsdId>,
    pub down: BTreeMap<OsdId, DownOsd>,
    pub hosts: BTreeMap<String, Host>,
    /// The OSDs that are up and in, each with its host.
    pub serving: BTreeMap<OsdId, Option<String>>,
    /// Ids that were created, but have never been up. They hold no data, and are not in `down`.
    pub never_started: BTreeMap<OsdId, DownOsd>,
}

/// For each OSD, a number that rises with each of its reports (`ceph osd last-stat-seq`).
pub type ReportCounts = BTreeMap<OsdId, u64>;

/// For each OSD that could be tried, whether it has sent Ceph's banner on one of its ports.
pub type Greetings = BTreeMap<OsdId, bool>;

/// The status of a dead OSD that Ceph still shows as up.
const UNRESPONSIVE: &str = "unresponsive";

impl OsdTree {
    pub(crate) fn host_of(&self, osd: OsdId) -> Option<&str> {
        self.serving
            .get(&osd)
            .or(self.down.get(&osd).map(|it| &it.host))?
            .as_deref()
    }

    /// Of all OSDs that are not up, counts just `ids` as never started.
    pub(crate) fn set_never_started(&mut self, ids: &BTreeSet<OsdId>) {
        self.down.append(&mut self.never_started);
        let found = ids.iter().filter_map(|id| self.down.remove_entry(id));
        self.never_started = found.collect();
    }

    pub(crate) fn mark_unresponsive(&mut self, osd: OsdId) {
        let Some(host) = self.serving.remove(&osd) else {
            return;
        };
        if let Some(it) = host.as_ref().and_then(|name| self.hosts.get_mut(name)) {
            it.up = it.up.saturating_sub(1);
        }
        self.up.remove(&osd);
        self.down.insert(
            osd,
            DownOsd {
                host,
                status: UNRESPONSIVE.to_owned(),
                ..DownOsd::default()
            },
        );
    }

    /// Counts the OSDs that are down but still `in`. The status alone cannot tell: there, an OSD
    /// that is up but `out` makes up for one of these.
    pub(crate) fn awaited_osds(&self) -> u32 {
        let awaited = self.down.values().filter(|osd| !osd.out).count();
        u32::try_from(awaited).unwrap_or(u32::MAX)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Host {
    pub up: u32,
    /// The CRUSH buckets above this host, such as its rack. The nearest comes first, and the root
    /// is left out.
    pub domains: Vec<Domain>,
}

/// A CRUSH bucket above the hosts, such as a rack. All hosts in it may fail together.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Domain {
    /// Type of the bucket in the CRUSH map: `rack`, `datacenter`, or a type that the administrators
    /// defined.
    #[serde(rename = "type")]
    pub kind: String,
    pub name: String,
}

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct DownOsd {
    /// The host above this OSD in the CRUSH tree. `None` if there is no host above it, or if the
    /// OSD is not in the tree.
    pub host: Option<String>,
    /// Ceph's word for the state: `down`, `destroyed`, or one that a later release adds.
    pub status: String,
    /// Set if the OSD is marked `out`, so that Ceph stores no data on it (`reweight` is 0).
    pub out: bool,
    pub stray: bool,
}

impl DownOsd {
    pub(crate) fn is_unresponsive(&self) -> bool {
        self.status == UNRESPONSIVE
    }

    /// Returns whether an administrator has given the OSD up, so that it cannot be started again.
    pub(crate) fn is_destroyed(&self) -> bool {
        self.status == "destroyed"
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Disks {
    /// Disks that OSDs use. The key is Ceph's `devid`, which contains the model and the serial
    /// number.
    pub known: BTreeMap<String, DiskLocation>,
    /// Disks that answered a SMART query in this pass. The value is `true` if the disk expects to
    /// fail soon.
    pub failing: BTreeMap<String, bool>,
    /// How much of their rated life those of them have used that tell it, in percent. It can exceed
    /// 100.
    pub wear: BTreeMap<String, u32>,
    /// Those of them that are SSDs, but have no figure of wear that can be trusted.
    pub unknown_wear: BTreeSet<String>,
    /// The counts of damage of those that have any, even if they are 0.
    pub damage: BTreeMap<String, Counts>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DiskLocation {
    /// Where the disk is, for example `sdb on node3`. A disk with several paths (multipath) has
    /// several entries.
    pub places: Vec<String>,
    /// The name of the first place in `/dev/disk/by-path`.
    pub slot: Option<String>,
    /// The size of the OSD's volume. It is asked only for a disk that may fail soon.
    pub bytes: Option<u64>,
    pub daemons: Vec<String>,
}

impl DiskLocation {
    pub(crate) fn osd(&self) -> Option<&String> {
        self.daemons.iter().find(|name| name.starts_with("osd."))
    }

    /// Returns the words of a displayed location, among them its hosts and daemons. The state stores
    /// only that text for a worn or damaged disk.
    pub(crate) fn words(displayed: &str) -> impl Iterator<Item = &str> {
        displayed
            .split([' ', '(', ')', ','])
            .filter(|it| !it.is_empty())
    }
}

/// Shows, for example, `sdb on node3 (osd.4)`.
impl fmt::Display for DiskLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.places.join(", "))?;
        if !self.daemons.is_empty() {
            write!(f, " ({})", self.daemons.join(", "))?;
        }
        Ok(())
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FailedReplication {
    /// Name and number of the job, for example `nightly (00012)`.
    pub name: String,
    /// Source node and target cluster, for example `node2 to dr-site`.
    pub source_and_target: String,
    /// Identifies this failure. If the job fails again, the number changes (`ModifyIndex` of the
    /// job's key in Consul).
    pub modify_index: u64,
}

/// The state of PetaSAN's iSCSI disks, through which clients read and write their data.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Iscsi {
    /// Disks that run or are just being stopped. The key is the disk's id, such as `00001`.
    pub disks: BTreeMap<String, IscsiDisk>,
    /// Minutes since the iSCSI service started, for each management node. Empty if the cluster has
    /// no iSCSI disks.
    pub uptimes: BTreeMap<String, u64>,
    /// Whether fencing is on: PetaSAN then powers off nodes that have lost their iSCSI paths.
    /// `None` if Consul was not asked or did not answer.
    pub is_fencing_on: Option<bool>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct IscsiDisk {
    /// `CreateIndex` of the disk's key in Consul. The number changes when the disk is stopped and
    /// started again.
    pub created: Option<u64>,
    pub is_stopping: bool,
    pub paths: Vec<IscsiPath>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct IscsiPath {
    /// The node that serves the path, or that served it last.
    pub node: Option<String>,
    pub is_served: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Membership {
    pub nodes: BTreeMap<String, Presence>,
    /// Unreadable entries in PetaSAN's list of nodes. The key is the path of the entry in Consul,
    /// which ends with the name of the node. The value is the reason.
    pub unreadable: BTreeMap<String, String>,
    /// Consul's servers, and whether each of them is alive. Set only while Consul has no leader.
    /// `nodes` may then be out of date.
    pub leaderless: Option<BTreeMap<String, Presence>>,
    /// Consul's servers, except those that have left and are no nodes of the cluster any more.
    pub servers: BTreeMap<String, Presence>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Presence {
    Alive,
    Down(NodeDownReason),
}

/// Why a node does not count as alive. Keep the variants in this order: if Consul lists several
/// members with the same name, petanotify uses the state that comes first here.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NodeDownReason {
    /// Consul lost contact with the node, because it crashed, was powered off or was cut off
    /// (member status 4).
    Failed,
    Leaving,
    /// Consul's agent on the node was shut down properly (member status 3).
    Left,
    /// PetaSAN lists the node, but Consul does not know it: it never joined, or Consul removed it
    /// 72 h after it failed.
    Missing,
}

/// The answers that every pass gets. `None` if a question was not asked or not answered.
#[derive(Debug, Clone, Copy, Default)]
pub struct FirstAnswers<'a> {
    pub health: Option<&'a Health>,
    pub tree: Option<&'a OsdTree>,
    pub usage: Option<Usage>,
    pub space: Option<&'a SpaceUsage>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn location_of_a_disk_keeps_its_stored_text() {
        let location = DiskLocation {
            places: vec!["sdb on node3".to_owned()],
            daemons: vec!["osd.4".to_owned(), "osd.5".to_owned()],
            ..DiskLocation::default()
        };
        let stored = location.to_string();
        assert_eq!(stored, "sdb on node3 (osd.4, osd.5)");
        assert!(DiskLocation::words(&stored).eq(["sdb", "on", "node3", "osd.4", "osd.5"]));
    }
}
