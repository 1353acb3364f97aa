//! Ceph's answers to the second round of questions, which a pass asks only if something is wrong.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use super::{OsdId, Space};

/// An empty value means that a question was not asked or not answered.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Evidence {
    /// The lines of `ceph health detail`, by code.
    pub details: Option<BTreeMap<String, Vec<String>>>,
    pub osd_map: Option<OsdMap>,
    pub crush_map: Option<CrushMap>,
    /// What the cluster log says about each OSD since its last start.
    pub stops: BTreeMap<OsdId, LoggedStop>,
    /// The copies that a scrub could not read, by the cluster log: a placement group and an OSD.
    pub read_errors: BTreeSet<(String, OsdId)>,
    /// The crashes of OSDs that nobody has archived.
    pub crashes: Vec<Crash>,
    /// What failed in the crashes of all daemons that nobody has archived, and how often.
    pub crash_errors: BTreeMap<String, usize>,
    /// The daemons of those crashes.
    pub crashed_daemons: BTreeSet<String>,
    /// How many milliseconds each OSD has lately taken to write. Leaves out those without writes.
    pub latencies: BTreeMap<OsdId, u64>,
    pub balancer: Option<Balancer>,
    /// The host name that each daemon reports, by names such as `mds.a`.
    pub places: Option<BTreeMap<String, String>>,
    /// The ranks of all file systems.
    pub ranks: Option<Vec<super::Rank>>,
    /// The file systems that an administrator has taken out of service.
    pub closures: BTreeMap<String, super::Closure>,
    pub metadata: BTreeMap<OsdId, OsdMetadata>,
    /// Every disk, with the OSDs that use it.
    pub disks: Option<Vec<(Disk, Vec<OsdId>)>>,
    /// `None` also while a manager that has just started has no figures.
    pub groups: Option<Vec<PlacementGroup>>,
    /// How many objects each group that recovers or backfills has restored or moved, by its id.
    pub recovered: Option<BTreeMap<String, u64>>,
    /// An OSD that is down keeps its last figures until it is out.
    pub osd_space: Option<BTreeMap<OsdId, Space>>,
}

impl Evidence {
    /// Returns the crashes with a disk error, the newest first.
    pub(crate) fn disk_errors(&self) -> Vec<Crash> {
        let mut crashes = self.crashes.clone();
        crashes.retain(|crash| crash.disk_error.is_some());
        crashes.sort_by_key(|crash| std::cmp::Reverse(crash.at));
        crashes
    }
}

/// From `ceph balancer status`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Balancer {
    pub is_on: bool,
    /// Ceph 14 begins with the mode `none`, in which even a balancer that is on moves nothing.
    pub has_mode: bool,
}

/// How an OSD went down, as far as the monitors can tell.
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
pub enum Stop {
    /// It signed off. Ceph cannot tell a person from a shutdown.
    Orderly,
    /// Its process is gone, and its machine answers. On Ceph 14 a clean stop looks like this, too.
    Ended,
    /// It stopped answering: its machine, the network or a hang.
    Silent,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LoggedStop {
    pub stop: Stop,
    /// `None` on Ceph 14, whose stamps have no time zone.
    pub at: Option<Timestamp>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Crash {
    pub osd: OsdId,
    pub at: Timestamp,
    pub disk_error: Option<DiskRole>,
    /// What failed, such as `BlueFS.cc: 2352: FAILED ceph_assert(r == 0)`. Equal crashes have the
    /// same text.
    pub error: Option<String>,
}

/// What an OSD uses a disk for.
#[derive(
    Debug,
    Clone,
    Copy,
    Default,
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
pub enum DiskRole {
    #[default]
    Unknown,
    Wal,
    Db,
    Data,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Disk {
    pub role: DiskRole,
    /// `VENDOR_MODEL_SERIAL`. It cannot be split: models contain `_`, and the vendor may be
    /// missing.
    pub id: Option<String>,
    /// The kernel's name, such as `sdf`.
    pub device: Option<String>,
    /// The name in `/dev/disk/by-path`.
    pub slot: Option<String>,
    /// The size of the OSD's volume on the disk.
    pub bytes: Option<u64>,
}

/// From `ceph osd metadata`. It dates from the OSD's last start, and stays while the OSD is down.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OsdMetadata {
    pub disks: Vec<Disk>,
    pub is_in_container: bool,
    /// `None` on Ceph 14, and for OSDs that such a release has created.
    pub created_at: Option<Timestamp>,
}

/// What starts the daemons.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Deployment {
    /// The units of Ceph's packages, such as `ceph-osd@24`.
    Systemd,
    Cephadm,
}

/// From `ceph pg dump pgs_brief`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PlacementGroup {
    /// Such as `2.1f`.
    pub id: String,
    pub pool: i64,
    pub state: String,
    /// The OSDs on which the group belongs.
    pub up: Vec<OsdId>,
    /// The OSDs that serve the group, as it last reported.
    pub acting: Vec<OsdId>,
    pub primary: Option<OsdId>,
}

/// From `ceph osd dump`.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct OsdMap {
    /// Set in stretch mode, in which Ceph goes on with one of its two sites.
    pub is_stretched: bool,
    /// Ceph refuses writes once one OSD is this full.
    pub full_percent: Option<f64>,
    /// Ceph moves no copy to an OSD that is this full.
    pub backfill_full_percent: Option<f64>,
    pub pools: BTreeMap<i64, Pool>,
    pub osds: BTreeMap<OsdId, MappedOsd>,
    /// CRUSH buckets and device classes on which `noout` is set.
    pub noout_groups: BTreeSet<String>,
    /// Set if the flag `nodown` is set for all OSDs, or for some.
    pub has_nodown: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Pool {
    pub name: String,
    /// The number of copies, or of chunks if the pool is erasure-coded.
    pub size: usize,
    /// With fewer copies or chunks than this, clients wait.
    pub min_size: usize,
    pub is_erasure_coded: bool,
    /// The chunks that hold the whole data (`k`), if the pool is erasure-coded.
    pub data_chunks: Option<usize>,
    /// Set if it matters which copies or chunks are left, and not only how many: a stretch pool
    /// needs both sites, and the codes `lrc` and `shec` cannot do with any `k` chunks.
    pub is_count_unsafe: bool,
    pub crush_rule: i64,
    pub application: Option<Application>,
}

/// What a pool is for.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, VariantNames,
)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Application {
    Rbd,
    Cephfs,
    Rgw,
}

impl Application {
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        match name {
            "rbd" => Some(Application::Rbd),
            "cephfs" => Some(Application::Cephfs),
            "rgw" => Some(Application::Rgw),
            _ => None,
        }
    }
}

impl Pool {
    /// Returns whether only Ceph's manager uses the pool. It has the second name before Ceph 17.
    pub(crate) fn is_own(&self) -> bool {
        [".mgr", "device_health_metrics"].contains(&self.name.as_str())
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct MappedOsd {
    pub is_up: bool,
    pub is_in: bool,
    /// What `ceph osd reweight` has set, in percent. `None` if Ceph does not say.
    pub reweight: Option<u8>,
    pub has_noout: bool,
    /// Set if the id was created, but has never been up.
    pub is_new: bool,
    /// The epochs of the map in which the OSD came up, went down, and was known to be dead.
    pub up_from: u64,
    pub down_at: u64,
    pub dead_epoch: Option<u64>,
}

/// From `ceph osd crush dump`. Buckets have negative ids; all other ids are OSDs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CrushMap {
    /// Includes Ceph's copy of the tree for each device class, such as `default~ssd`.
    pub buckets: BTreeMap<i64, Bucket>,
    pub classes: BTreeMap<OsdId, String>,
    /// The weight of each OSD that has one. 65,536 usually stands for a TiB.
    pub weights: BTreeMap<OsdId, u64>,
    pub rules: BTreeMap<i64, Vec<Selection>>,
}

impl CrushMap {
    /// Returns `root` and all buckets and OSDs below it, even those without weight.
    pub(crate) fn all_below(&self, root: i64) -> BTreeSet<i64> {
        // A damaged map may contain a cycle.
        let (mut seen, mut next) = (BTreeSet::new(), vec![root]);
        while let Some(item) = next.pop() {
            let is_new = seen.insert(item);
            if let Some(bucket) = self.buckets.get(&item).filter(|_| is_new) {
                next.extend(bucket.items.iter().chain(&bucket.weightless));
            }
        }
        seen
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Bucket {
    pub name: String,
    pub kind: String,
    /// Leaves out items without weight, because they get no data.
    pub items: Vec<i64>,
    /// The items that `items` leaves out. They have data until they are drained.
    pub weightless: Vec<i64>,
}

/// The steps of a CRUSH rule from `take` to `emit`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Selection {
    pub root: i64,
    pub choices: Vec<Choice>,
    /// How often CRUSH draws an OSD in a host or rack before it draws another host or rack. 0 means
    /// once.
    pub leaf_tries: u8,
    /// The first step whose effect is not known, such as `choosemsr`.
    pub unknown_step: Option<String>,
}

/// A step `choose` or `chooseleaf`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Choice {
    /// How many buckets to choose. 0 and less are added to the size of the pool.
    pub number: i64,
    pub kind: String,
}
