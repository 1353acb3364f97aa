//! What can be wrong with the cluster, and what Ceph then answers.

use std::collections::BTreeSet;
use std::os::unix::process::ExitStatusExt as _;
use std::process::{ExitStatus, Output};
use std::sync::Mutex;

use jiff::Timestamp;
use petanotify::clients::ceph::SimulatedCeph;
use petanotify::facts::OsdId;
use petanotify::simulator::{FailureCause, Machine, Pool, SimulatedCluster};
use serde_json::{Value, json};

pub(super) const NODES: u32 = 7;
const TERABYTE: u64 = 1_000_000_000_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Trouble {
    Osd(i64),
    /// With its two OSDs. node1 to node3 have the monitors.
    Node(u32),
    /// OSDs on two hosts that share data.
    Blocked,
    Monitor,
    Manager,
    Hang,
    Paused,
    FileSystem(&'static str),
    Gateways,
    Iscsi(&'static str),
    ScrubErrors,
    /// The monitor's disk has so many percent left.
    MonitorDisk(u32),
    ManagerModule,
    /// In percent, as in the next two.
    Storage(u32),
    FullOsd(u32),
    Quota(&'static str, u64),
    Pool(u32),
    FailingDisk,
    /// No monitor answers.
    Quorum,
    /// So many placement groups are incomplete, although all OSDs are up.
    Stuck(u64),
    Unfound(u64),
    /// Like `Hang`, on more daemons.
    WideHang,
    /// `ceph fs set NAME down true`.
    SetDown,
}

/// The code, the summary and a line of details. `#` stands for the number of such lines.
type Check = (&'static str, &'static str, String);

impl Trouble {
    fn check(self) -> Option<Check> {
        let check = |code, summary, detail: &str| Some((code, summary, detail.to_owned()));
        match self {
            Trouble::Hang => check(
                "SLOW_OPS",
                "412 slow ops, oldest one blocked for 305 sec, osd.7 has slow ops",
                "osd.7",
            ),
            Trouble::WideHang => check(
                "SLOW_OPS",
                "412 slow ops, oldest one blocked for 305 sec, daemons [osd.7,osd.9] have slow ops.",
                "osd.7",
            ),
            Trouble::Stuck(_) => check(
                "PG_AVAILABILITY",
                "Reduced data availability: pgs incomplete",
                "pg 1.0 is incomplete",
            ),
            Trouble::Unfound(..=1) => check(
                "OBJECT_UNFOUND",
                "1/1000 objects unfound",
                "pg 1.1 has 1 unfound objects",
            ),
            Trouble::Unfound(_) => check(
                "OBJECT_UNFOUND",
                "90/1000 objects unfound",
                "pg 1.1 has 90 unfound objects",
            ),
            Trouble::Paused => check("OSDMAP_FLAGS", "pauserd,pausewr flag(s) set", "paused"),
            Trouble::FileSystem(name) => check(
                "MDS_ALL_DOWN",
                "# filesystem is offline",
                &format!("fs {name} is offline because no MDS is active for it."),
            ),
            Trouble::ScrubErrors => check("OSD_SCRUB_ERRORS", "# scrub errors", "1 scrub errors"),
            Trouble::MonitorDisk(..=5) => check(
                "MON_DISK_CRIT",
                "mon node1 is very low on available space",
                "mon.node1 has 4% avail",
            ),
            Trouble::MonitorDisk(_) => check(
                "MON_DISK_LOW",
                "mon node1 is low on available space",
                "mon.node1 has 20% avail",
            ),
            Trouble::ManagerModule => check(
                "MGR_MODULE_ERROR",
                "Module 'dashboard' has failed",
                "Module 'dashboard' has failed",
            ),
            Trouble::FullOsd(97..) => check("OSD_FULL", "# full osd(s)", "osd.9 is full"),
            Trouble::FullOsd(95..) => check("OSD_FULL", "# full osd(s)", "osd.5 is full"),
            Trouble::FullOsd(90..) => check(
                "OSD_BACKFILLFULL",
                "# backfillfull osd(s)",
                "osd.5 is backfill full",
            ),
            Trouble::FullOsd(_) => check("OSD_NEARFULL", "# nearfull osd(s)", "osd.4 is near full"),
            Trouble::Quota(pool, 100..) => check(
                "POOL_FULL",
                "# pool(s) full",
                &format!("pool '{pool}' is full (running out of quota)"),
            ),
            _ => None,
        }
    }

    /// Returns the health check that an administrator would mute to be rid of it.
    pub(super) fn code(self) -> Option<&'static str> {
        match self {
            Trouble::Osd(_) | Trouble::Node(_) => Some("OSD_DOWN"),
            Trouble::Monitor => Some("MON_DOWN"),
            _ => Some(self.check()?.0),
        }
    }

    /// Returns the options of the narrowest silence that covers it.
    pub(super) fn silence(self) -> String {
        match self {
            Trouble::Osd(id) => format!("--osd {id}"),
            Trouble::Node(number) => format!("--node node{number}"),
            Trouble::Monitor => "--node node3".to_owned(),
            _ => format!("--check {}", self.found_by()),
        }
    }

    pub(super) fn found_by(self) -> &'static str {
        match self {
            Trouble::Osd(_) | Trouble::Blocked => "osds",
            Trouble::Node(_) | Trouble::Iscsi(_) => "nodes",
            Trouble::Storage(_)
            | Trouble::FullOsd(_)
            | Trouble::Quota(..)
            | Trouble::Pool(_)
            | Trouble::Manager => "capacity",
            _ => "health",
        }
    }
}

#[derive(Debug, Clone, Default)]
pub(super) struct World {
    pub has_noout: bool,
    pub now: Timestamp,
    /// Each with its beginning.
    pub troubles: Vec<(Trouble, Timestamp)>,
    pub muted: Option<&'static str>,
    /// A question, and what Ceph gives in place of its answer.
    pub unanswered: Option<(String, Lapse)>,
    pub asked: BTreeSet<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Lapse {
    Fails,
    Prints(&'static str),
    /// The answer has its usual fields, but its lists are empty.
    ListsNothing,
}

fn empty_lists(answer: &mut Value) {
    match answer {
        Value::Array(items) => items.clear(),
        Value::Object(fields) => fields.values_mut().for_each(empty_lists),
        _ => {}
    }
}

impl World {
    pub(super) fn troubles(&self) -> impl Iterator<Item = Trouble> {
        self.troubles.iter().map(|(it, _)| *it)
    }

    fn cluster(&self) -> SimulatedCluster {
        let machine = |number| Machine {
            is_server: number <= 3,
            ..Machine::named(&format!("node{number}"))
        };
        let mut cluster = SimulatedCluster::new((1..=NODES).map(machine).collect(), 2, self.now);
        cluster.pools.push(Pool::with_three_copies("vms", 32));
        cluster.has_noout = self.has_noout;
        for (trouble, since) in &self.troubles {
            cluster.now = *since;
            let mut down = Vec::new();
            match *trouble {
                Trouble::Osd(id) => down.push(id),
                Trouble::Node(number) => down.extend([2, 1].map(|it| 2 * i64::from(number) - it)),
                Trouble::Blocked => down.extend([0, 1, 2]),
                Trouble::Monitor => cluster.machines[2].has_monitor_failed = true,
                Trouble::Manager => cluster.has_manager = false,
                Trouble::Storage(percent) => cluster.used_percent = percent.into(),
                _ => {}
            }
            for id in down {
                cluster.stop_osd(OsdId(id), FailureCause::Silence);
            }
        }
        cluster.now = self.now;
        cluster
    }

    fn add_checks(&self, health: &mut Value) {
        let checks: Vec<Check> = self.troubles().filter_map(Trouble::check).collect();
        for (code, summary, _) in &checks {
            let alike = checks.iter().filter(|it| it.0 == *code);
            let details: Vec<Value> = alike.map(|it| json!({"message": it.2})).collect();
            let message = summary.replace('#', &details.len().to_string());
            health["checks"][code] = json!({"severity": "HEALTH_WARN", "summary": {"message": message}, "detail": details});
        }
        if let Some(code) = self.muted {
            health["mutes"] = json!([{"code": code, "sticky": true}]);
            if let Some(check) = health["checks"].get_mut(code) {
                check["muted"] = json!(true);
            }
        }
    }

    fn pools(&self) -> Value {
        let pools = self.troubles().zip(10..).filter_map(|(it, id)| {
            let Trouble::Quota(name, percent) = it else {
                return None;
            };
            let stats = json!({
                "stored": TERABYTE / 100 * percent, "objects": 1000, "percent_used": 0.05,
                "max_avail": 20 * TERABYTE, "quota_bytes": TERABYTE, "quota_objects": 0,
            });
            Some(json!({"name": name, "id": id, "stats": stats}))
        });
        let percent = self.troubles().find_map(|it| match it {
            Trouble::Pool(percent) => Some(percent),
            _ => None,
        });
        let stats = json!({
            "stored": TERABYTE, "objects": 1000, "max_avail": 20 * TERABYTE,
            "percent_used": f64::from(percent.unwrap_or(5)) / 100.0,
        });
        pools
            .chain([json!({"name": "vms", "id": 1, "stats": stats})])
            .collect()
    }

    fn answer(&self, command: &str) -> Option<Value> {
        let is_failing = self.troubles().any(|it| it == Trouble::FailingDisk);
        if is_failing && command == "device ls" {
            let place = json!({"host": "node1", "dev": "sdb"});
            return Some(json!([{"devid": "DISK_1", "location": [place], "daemons": ["osd.0"]}]));
        }
        if is_failing && command.starts_with("device query-daemon-health-metrics") {
            return Some(json!({"DISK_1": {"smart_status": {"passed": false}}}));
        }
        let mut answer = self.cluster().ask_ceph(command)?;
        match command {
            "status" => {
                self.add_checks(&mut answer["health"]);
                for trouble in self.troubles() {
                    match trouble {
                        Trouble::Stuck(count) => answer["pgmap"]["pgs_by_state"]
                            .as_array_mut()?
                            .push(json!({"state_name": "incomplete", "count": count})),
                        Trouble::SetDown => {
                            answer["fsmap"] = json!({"up": 0, "max": 0, "up:standby": 2})
                        }
                        _ => {}
                    }
                }
                answer["servicemap"] = json!({"services": {}});
                if !self.troubles().any(|it| it == Trouble::Gateways) {
                    let gateway = json!({"metadata": {"hostname": "node1", "id": "s3"}});
                    answer["servicemap"]["services"]["rgw"] = json!({"daemons": {"1": gateway}});
                }
            }
            "health detail" => self.add_checks(&mut answer),
            _ if command.starts_with("df") => answer["pools"] = self.pools(),
            _ => {}
        }
        Some(answer)
    }
}

#[derive(Debug, Default)]
pub(super) struct Ceph(pub Mutex<World>);

impl SimulatedCeph for Ceph {
    fn run(&self, command: &str) -> Output {
        let mut world = self.0.lock().unwrap();
        if world.troubles().any(|it| it == Trouble::Quorum) {
            return Output {
                status: ExitStatus::from_raw(1 << 8),
                stdout: Vec::new(),
                stderr: b"timed out".to_vec(),
            };
        }
        world.asked.insert(command.to_owned());
        let lapse = world.unanswered.as_ref().filter(|(it, _)| it == command);
        let printed = match (world.answer(command), lapse.map(|(_, it)| *it)) {
            (None, _) | (_, Some(Lapse::Fails)) => {
                return world.cluster().run("an unknown command");
            }
            (_, Some(Lapse::Prints(text))) => text.to_owned(),
            (Some(mut answer), Some(Lapse::ListsNothing)) => {
                empty_lists(&mut answer);
                answer.to_string()
            }
            (Some(answer), None) => answer.to_string(),
        };
        Output {
            status: ExitStatus::default(),
            stdout: printed.into_bytes(),
            stderr: Vec::new(),
        }
    }
}
