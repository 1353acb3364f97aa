//! Answers Ceph's commands. The documents have the layout of Ceph 18, but lack most of the fields
//! that petanotify does not read.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::groups::Group;
use super::health::degraded_objects;
use super::{DISK_BYTES, FailureCause, Osd, SimulatedCluster};
use crate::facts::OsdId;

const FSID: &str = "f2276a32-d103-4915-8af9-f99da0184300";

fn disk_id(osd: OsdId) -> String {
    format!("SEAGATE_ST8000NM0075_ZA1B2C{:02}", osd.0)
}

impl SimulatedCluster {
    /// Returns what `ceph --format json` prints for a command such as `osd tree`; `None` if the
    /// simulator does not know the command.
    pub fn ask_ceph(&self, command: &str) -> Option<Value> {
        let words: Vec<&str> = command.split(' ').collect();
        Some(match words[..] {
            ["status"] => self.status(),
            ["df", ..] => self.space(),
            ["health", "detail"] => self.health(&self.groups(), true),
            ["osd", "tree"] => self.osd_tree(),
            ["osd", "dump"] => self.osd_map(),
            ["osd", "crush", "dump"] => self.crush_map(),
            ["osd", "metadata", id] => self.metadata(OsdId(id.parse().ok()?)),
            ["pg", "dump", "pgs_brief"] => self.group_list(),
            ["log", "last", ..] => self.cluster_log(),
            ["crash", "ls-new"] => self.crash_reports(),
            ["device", "ls"] => self.disks(),
            ["device", "query-daemon-health-metrics", osd] => {
                json!({disk_id(OsdId::from_name(osd)?): {"smart_status": {"passed": true}}})
            }
            _ => return None,
        })
    }

    /// Returns the used and the total bytes. Both are 0 if the manager does not know them.
    #[expect(clippy::cast_possible_truncation, reason = "a share of a u64")]
    fn usage(&self) -> (u64, u64) {
        let total = if self.knows_usage {
            self.total_bytes
        } else {
            0
        };
        ((total as f64 * self.used_percent / 100.0) as u64, total)
    }

    fn status(&self) -> Value {
        let groups = self.groups();
        let mut states: BTreeMap<&str, usize> = BTreeMap::new();
        for group in &groups {
            *states.entry(group.state()).or_default() += 1;
        }
        let states = states.iter();
        let states = states.map(|(state, count)| json!({"state_name": state, "count": count}));
        let osds = || self.osds.values();
        let (used, total) = self.usage();
        json!({
            "fsid": FSID,
            "health": self.health(&groups, false),
            "quorum_names": self.quorum(),
            "osdmap": {
                "num_osds": self.osds.len(),
                "num_up_osds": osds().filter(|it| it.is_up()).count(),
                "num_in_osds": osds().filter(|it| self.out_since(it).is_none()).count(),
            },
            "pgmap": {
                "pgs_by_state": states.collect::<Value>(),
                "degraded_objects": degraded_objects(&groups).0,
                "bytes_used": used,
                "bytes_total": total,
            },
            "mgrmap": {"available": self.has_manager},
        })
    }

    fn space(&self) -> Value {
        let (used, total) = self.usage();
        let class = json!({"total_bytes": total, "total_used_raw_bytes": used});
        json!({"stats_by_class": {"hdd": class}, "pools": []})
    }

    fn group_list(&self) -> Value {
        let entry =
            |it: &Group<'_>| json!({"pgid": it.id, "state": it.state(), "acting": it.acting});
        json!({"pg_ready": true, "pg_stats": self.groups().iter().map(entry).collect::<Value>()})
    }

    fn cluster_log(&self) -> Value {
        let lines = self.failed_osds().map(|(id, osd, failure)| {
            let how = match failure.cause {
                FailureCause::DiskError => "connection refused reported by osd.0",
                FailureCause::Silence => {
                    "2 reporters from different host after 24.000 >= grace 20.000"
                }
            };
            let host = self.host_of(osd).unwrap_or_default();
            let message = format!("{id} failed (root=default,host={host}) ({how})");
            json!({"stamp": failure.at, "message": message})
        });
        lines.collect()
    }

    fn crash_reports(&self) -> Value {
        self.failed_osds()
            .filter(|(.., failure)| failure.cause == FailureCause::DiskError)
            .map(|(id, _, failure)| {
                json!({
                    "entity_name": id.to_string(), "timestamp": failure.at, "io_error": true,
                    "io_error_path": format!("/var/lib/ceph/osd/ceph-{}/block", id.0),
                })
            })
            .collect()
    }

    /// The first OSD of a machine is on `sdb`, the second on `sdc`, and so on.
    fn device_name(&self, id: OsdId) -> String {
        let machine = self.osds.get(&id).and_then(|it| it.machine);
        let mut letters = self.osds_on(machine).into_iter().zip(('b'..='z').cycle());
        let letter = letters.find(|(osd, _)| *osd == id);
        format!("sd{}", letter.map_or('b', |(_, letter)| letter))
    }

    fn metadata(&self, id: OsdId) -> Value {
        let device = self.device_name(id);
        json!({
            "id": id.0, "devices": device, "device_ids": format!("{device}={}", disk_id(id)),
            "bluestore_bdev_devices": device, "bluestore_bdev_size": DISK_BYTES.to_string(),
        })
    }

    fn disks(&self) -> Value {
        let disk = |(id, osd): (&OsdId, &Osd)| {
            let place = json!({"host": self.host_of(osd)?, "dev": self.device_name(*id)});
            Some(json!({"devid": disk_id(*id), "location": [place], "daemons": [id.to_string()]}))
        };
        self.osds.iter().filter_map(disk).collect()
    }
}
