//! Parses what Ceph 14.2 to 20.2 knows about single OSDs: its log, crash reports and disks.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::Deserialize;
use serde_json::Value;

use crate::clients::ceph::answer::{Device, SUMMARY_CHARS, parse_json, slot_name};
use crate::clients::ceph::question::beginning;
use crate::facts::{Crash, Disk, DiskRole, LoggedStop, OsdId, OsdMetadata, Space, Stop};
use crate::monitor::codes::{RECENT_CRASH, subjects};
use crate::text::truncate;

/// What a line of the log says about the OSD with which it begins. "marked itself dead" is no stop:
/// only an OSD that still runs says it.
const STOPS: [(&str, Stop); 4] = [
    ("marked itself down", Stop::Orderly),
    ("connection refused", Stop::Ended),
    ("reporters from different", Stop::Silent),
    ("marked down after no beacon", Stop::Silent),
];

/// The prefix of each role's fields in the metadata, and the end of its path in a crash report.
const ROLES: [(DiskRole, &str, &str); 3] = [
    (DiskRole::Data, "bluestore_bdev", "block"),
    (DiskRole::Db, "bluefs_db", "block.db"),
    (DiskRole::Wal, "bluefs_wal", "block.wal"),
];

/// How the signature of a crash without a stack begins: the SHA-256 of nothing.
const NO_STACK: &str = "e3b0c44298fc1c14";

/// The id of a placement group has a pool's number, a dot and at most eight digits.
const MAX_GROUP_CHARS: usize = 30;

/// An OSD on more disks than this, such as a software RAID, gets only the first ones named.
const MAX_DISKS: usize = 4;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClusterLog {
    /// How each OSD went down since its last start.
    pub stops: BTreeMap<OsdId, LoggedStop>,
    /// The placement groups and OSDs whose copies a scrub could not read, and nobody has repaired.
    pub read_errors: BTreeSet<(String, OsdId)>,
}

/// Parses the output of `ceph log last`.
pub fn parse_log(printed: &[u8]) -> anyhow::Result<ClusterLog> {
    #[derive(Deserialize)]
    struct Line {
        #[serde(default)]
        stamp: String,
        message: String,
    }
    let lines: Vec<Line> = parse_json(printed)?;
    let mut stops: BTreeMap<OsdId, LoggedStop> = BTreeMap::new();
    let mut read_errors = BTreeSet::new();
    for line in &lines {
        let Some((name, rest)) = line.message.split_once(' ') else {
            continue;
        };
        let Some(osd) = OsdId::from_name(name) else {
            read_scrub_line(name, rest, &mut read_errors);
            continue;
        };
        if rest.ends_with(" boot") {
            stops.remove(&osd);
        } else if rest.starts_with("marked itself dead") {
            // A firewall refuses connections, too.
            if let Some(logged) = stops.get_mut(&osd).filter(|it| it.stop == Stop::Ended) {
                logged.stop = Stop::Silent;
            }
        } else if let Some((_, stop)) = STOPS.into_iter().find(|(words, _)| rest.contains(words)) {
            let at = line.stamp.parse().ok();
            stops.entry(osd).or_insert(LoggedStop { stop, at });
        }
    }
    Ok(ClusterLog { stops, read_errors })
}

/// Reads "2.1f shard 7 soid 2:f8…:head : candidate had a read error". With erasure coding, the line
/// begins with "2.1fs0 shard 7(2)". A repair, or a deep scrub without errors, ends the finding.
fn read_scrub_line(group: &str, rest: &str, errors: &mut BTreeSet<(String, OsdId)>) {
    let group = group.split('s').next().unwrap_or(group);
    if rest == "deep-scrub ok" || (rest.starts_with("repair ") && rest.ends_with(" fixed")) {
        errors.retain(|(it, _)| it != group);
    } else if let Some(shard) = rest.strip_prefix("shard ")
        && rest.contains("candidate had a read error")
        && let Some(Ok(id)) = shard.split([' ', '(', ':']).next().map(str::parse)
        && group.len() <= MAX_GROUP_CHARS
    {
        errors.insert((group.to_owned(), OsdId(id)));
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CrashReports {
    pub of_osds: Vec<Crash>,
    /// What failed in daemons of any kind, and how often.
    pub errors: BTreeMap<String, usize>,
    pub daemons: BTreeSet<String>,
}

/// Whoever posts a report chooses its fields and their types. One odd report must not hide the
/// others.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Report {
    entity_name: Value,
    timestamp: Value,
    assert_func: Value,
    assert_msg: Value,
    assert_file: Value,
    assert_line: Value,
    assert_condition: Value,
    stack_sig: Value,
    io_error: Value,
    io_error_path: Value,
}

fn text(field: &Value) -> &str {
    field.as_str().unwrap_or_default()
}

impl Report {
    fn disk_error(&self) -> Option<DiskRole> {
        // On Ceph 20, a failed flush has no `io_error`.
        let is_of_disk =
            self.io_error == true || text(&self.assert_func).contains("KernelDevice::flush()");
        let path = text(&self.io_error_path);
        let role = ROLES.into_iter().find(|(.., end)| path.ends_with(end));
        is_of_disk.then(|| role.map_or(DiskRole::Unknown, |(role, ..)| role))
    }

    /// Returns the words by which Ceph's tracker knows the crash. Only the signature of its stack
    /// identifies one without an assertion.
    fn error(&self) -> Option<String> {
        let file = text(&self.assert_file).rsplit('/').next().unwrap_or("");
        // The other lines of the message have the time and the thread.
        let mut lines = beginning(text(&self.assert_msg)).lines();
        let failed = lines.find_map(|line| {
            let start = line.find("FAILED ").or_else(|| line.find("ceph_abort"))?;
            Some(line[start..].to_owned())
        });
        let condition = Some(text(&self.assert_condition)).filter(|it| !it.is_empty());
        let error = match (failed.or(condition.map(str::to_owned)), file) {
            (Some(failed), "") => failed,
            (Some(failed), _) => match self.assert_line.as_u64() {
                Some(line) => format!("{file}: {line}: {failed}"),
                None => format!("{file}: {failed}"),
            },
            (None, _) => {
                let signature =
                    clean(text(&self.stack_sig)).filter(|it| !it.starts_with(NO_STACK))?;
                format!("stack_sig {signature}")
            }
        };
        clean(&error)
    }
}

/// Parses the output of `ceph crash ls-new`.
pub fn parse_crashes(printed: &[u8]) -> anyhow::Result<CrashReports> {
    let reports: Vec<Report> = parse_json(printed)?;
    let mut found = CrashReports::default();
    for report in reports {
        let disk_error = report.disk_error();
        // The assertion that notices an I/O error is no fault of Ceph.
        let error = report.error().filter(|_| disk_error.is_none());
        if let Some(error) = &error {
            *found.errors.entry(error.clone()).or_default() += 1;
        }
        let daemon = text(&report.entity_name);
        found.daemons.extend(subjects::names(daemon));
        let osd = OsdId::from_name(daemon);
        if let Some((osd, at)) = osd.zip(text(&report.timestamp).parse().ok()) {
            found.of_osds.push(Crash {
                osd,
                at,
                disk_error,
                error,
            });
        }
    }
    Ok(found)
}

/// Parses the output of `ceph osd perf`. An OSD without writes reports 0, and is left out.
pub fn parse_latencies(printed: &[u8]) -> anyhow::Result<BTreeMap<OsdId, u64>> {
    #[derive(Deserialize)]
    struct Answer {
        osdstats: Stats,
    }
    #[derive(Deserialize)]
    struct Stats {
        osd_perf_infos: Vec<Osd>,
    }
    #[derive(Deserialize)]
    struct Osd {
        id: OsdId,
        perf_stats: Figures,
    }
    #[derive(Deserialize)]
    struct Figures {
        commit_latency_ms: u64,
    }
    let Answer { osdstats } = parse_json(printed)?;
    let osds = osdstats.osd_perf_infos.into_iter();
    let latencies = osds.map(|it| (it.id, it.perf_stats.commit_latency_ms));
    Ok(latencies.filter(|(_, it)| *it > 0).collect())
}

/// Parses the output of `ceph osd df`. Leaves out OSDs of which the manager has no figures.
pub fn parse_space(printed: &[u8]) -> anyhow::Result<BTreeMap<OsdId, Space>> {
    #[derive(Deserialize)]
    struct Answer {
        nodes: Vec<Osd>,
    }
    #[derive(Deserialize)]
    struct Osd {
        id: OsdId,
        kb: u64,
        kb_used: u64,
        #[serde(default)]
        kb_used_data: u64,
        #[serde(default)]
        kb_used_omap: u64,
        #[serde(default)]
        kb_used_meta: u64,
    }
    let Answer { nodes } = parse_json(printed)?;
    let osds = nodes.into_iter().filter(|it| it.kb > 0).map(|it| {
        let copies = it.kb_used_data.saturating_add(it.kb_used_omap);
        // Only BlueStore tells what it uses the space for.
        let copies = if copies > 0 || it.kb_used_meta > 0 {
            copies
        } else {
            it.kb_used
        };
        let bytes = |kb: u64| kb.saturating_mul(1024);
        let space = Space {
            used: bytes(it.kb_used),
            overhead: bytes(it.kb_used.saturating_sub(copies)),
            total: bytes(it.kb),
        };
        (it.id, space)
    });
    Ok(osds.collect())
}

/// Reads lines such as "osd.3 crashed on host node4 at 2026-12-25T18:36:59.409852Z".
pub(super) fn crashes_in_details(
    details: &BTreeMap<String, Vec<String>>,
) -> impl Iterator<Item = Crash> {
    details
        .get(RECENT_CRASH)
        .into_iter()
        .flatten()
        .filter_map(|line| {
            let (name, rest) = line.split_once(" crashed on host ")?;
            Some(Crash {
                osd: OsdId::from_name(name)?,
                at: rest.rsplit_once(" at ")?.1.parse::<Timestamp>().ok()?,
                disk_error: None,
                error: None,
            })
        })
}

fn clean(text: &str) -> Option<String> {
    Some(truncate(beginning(text), SUMMARY_CHARS)).filter(|it| !it.is_empty())
}

/// Parses the output of `ceph osd metadata ID`.
pub fn parse_metadata(printed: &[u8]) -> anyhow::Result<OsdMetadata> {
    let metadata: Value = parse_json(printed)?;
    let field = |name: &str| metadata[name].as_str().unwrap_or_default();
    // "sdf=VENDOR_MODEL_SERIAL,nvme0n1=…"
    let lookup = |list: &str, device: &str| {
        let mut pairs = field(list).split(',').filter_map(|it| it.split_once('='));
        pairs.find_map(|(name, value)| (name == device).then_some(value))
    };
    let devices = field("devices").split(',').filter(|it| !it.is_empty());
    let disks = devices.take(MAX_DISKS).map(|device| {
        let role = ROLES.into_iter().find(|(_, prefix, _)| {
            let listed = field(&format!("{prefix}_devices"));
            // Ceph 14 has no such list, and under LVM its node names no disk.
            let is_its_node = || is_on_device(field(&format!("{prefix}_dev_node")), device);
            listed.split(',').any(|it| it == device) || (listed.is_empty() && is_its_node())
        });
        // The volume of a DB says little about the size of its disk.
        let is_whole = role.map_or(!field("devices").contains(','), |it| it.0 == DiskRole::Data);
        Disk {
            role: role.map_or(DiskRole::Unknown, |(role, ..)| role),
            id: lookup("device_ids", device).and_then(clean),
            device: clean(device),
            slot: lookup("device_paths", device).and_then(slot_name),
            bytes: field("bluestore_bdev_size")
                .parse()
                .ok()
                .filter(|_| is_whole),
        }
    });
    Ok(OsdMetadata {
        disks: disks.collect(),
        created_at: field("created_at").parse().ok(),
        is_in_container: ["container_image", "pod_name"]
            .iter()
            .any(|it| !field(it).is_empty()),
    })
}

/// Returns whether `node`, such as `/dev/sdf2` or `/dev/nvme0n1p2`, is `device` or a partition of
/// it.
fn is_on_device(node: &str, device: &str) -> bool {
    let Some(rest) = node.trim_start_matches("/dev/").strip_prefix(device) else {
        return false;
    };
    let number = if device.ends_with(|c: char| c.is_ascii_digit()) {
        rest.strip_prefix('p')
    } else {
        Some(rest)
    };
    rest.is_empty() || number.is_some_and(|it| it.parse::<u32>().is_ok())
}

/// Parses the output of `ceph device ls`, which also lists OSDs that are down.
pub fn parse_disks(printed: &[u8]) -> anyhow::Result<Vec<(Disk, Vec<OsdId>)>> {
    let devices: Vec<Device> = parse_json(printed)?;
    let disks = devices.iter().map(|device| {
        let place = device.location.first();
        let disk = Disk {
            id: clean(&device.devid),
            device: place.and_then(|it| clean(&it.dev)),
            slot: place.and_then(|it| slot_name(&it.path)),
            ..Disk::default()
        };
        let mut seen = BTreeSet::new();
        let osds = device.daemons.iter().filter_map(|it| OsdId::from_name(it));
        (disk, osds.filter(|osd| seen.insert(*osd)).collect())
    });
    Ok(disks.collect())
}
