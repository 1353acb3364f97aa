//! A simulated cluster without Consul, whose answers a story can edit.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::os::unix::process::ExitStatusExt as _;
use std::process::{ExitStatus, Output};
use std::sync::{Arc, Mutex};

use jiff::{SignedDuration, Timestamp};
use petanotify::clients::ceph::SimulatedCeph;
use petanotify::facts::{CallReply, OsdId, Stop};
use petanotify::simulator::{FailureCause, Machine, Pool, SimulatedCluster};
use serde_json::{Value, json};

use crate::support::cluster::Cluster;

/// Changes the answer to a question. It is null if the simulator has none.
pub(crate) type Edit = fn(&str, &mut Value);

#[derive(Debug)]
pub(crate) struct World {
    pub cluster: SimulatedCluster,
    /// The OSDs that neither report nor greet.
    pub dead: Vec<i64>,
    /// The OSDs that greet, but whose reports do not get through the manager.
    pub unheard: Vec<i64>,
    /// The OSDs that report, but whose ports a firewall keeps from petanotify.
    pub walled_off: Vec<i64>,
    /// Set if no OSD can be tried, as when `osd dump` fails.
    pub lacks_addresses: bool,
    /// How OSDs have gone down according to Ceph's log, see [`stop_osds`].
    pub stops: BTreeMap<i64, Stop>,
    pub greetings_asked: usize,
    /// Further health checks by their codes, each with its summary and its details.
    pub warnings: BTreeMap<&'static str, (String, Vec<String>)>,
    /// The numbers of the hosts that run an S3 gateway; `None` if Ceph has no service map.
    pub s3_hosts: Option<Vec<i64>>,
    pub has_cephadm: bool,
    pub has_quorum: bool,
    pub edit: Edit,
    pub counters_read: usize,
    /// Answers to questions that the simulator does not know.
    pub answers: BTreeMap<&'static str, Value>,
    /// The ports on which NFS does not answer.
    pub call_faults: BTreeMap<u16, CallReply>,
    /// The number of questions about NFS, and of calls to it.
    pub nfs_asked: usize,
}

impl World {
    fn amend(&self, question: &str, answer: &mut Value) {
        let health = match question {
            _ if answer.is_null() => return,
            "status" => {
                if self.has_cephadm {
                    answer["mgrmap"]["modules"] = json!(["cephadm"]);
                }
                if let Some(hosts) = &self.s3_hosts {
                    answer["servicemap"] = service_map(hosts);
                }
                &mut answer["health"]
            }
            "health detail" => answer,
            _ if question.starts_with("log last") => return self.amend_log(answer),
            _ => return,
        };
        for (code, (summary, lines)) in &self.warnings {
            let detail: Vec<Value> = lines.iter().map(|it| json!({"message": it})).collect();
            health["checks"][code] = json!({"severity": "HEALTH_WARN", "summary": {"message": summary}, "detail": detail});
        }
    }

    fn amend_log(&self, log: &mut Value) {
        for line in log.as_array_mut().into_iter().flatten() {
            let message = line["message"].as_str().unwrap_or_default();
            let is_about = |id: &i64| message.starts_with(&format!("osd.{id} "));
            line["message"] = json!(match self.stops.iter().find(|(id, _)| is_about(id)) {
                Some((id, Stop::Orderly)) => format!("osd.{id} marked itself down and dead"),
                Some((_, Stop::Ended)) => {
                    let (failure, _) = message.rsplit_once(" (").unwrap();
                    format!("{failure} (connection refused reported by osd.0)")
                }
                Some((_, Stop::Silent)) | None => continue,
            });
        }
    }
}

fn service_map(s3_hosts: &[i64]) -> Value {
    let gateway = |host: &i64| {
        let metadata = json!({"id": format!("s3.node{host}"), "hostname": format!("node{host}")});
        (host.to_string(), json!({"metadata": metadata}))
    };
    json!({"services": {"rgw": {"daemons": s3_hosts.iter().map(gateway).collect::<Value>()}}})
}

#[derive(Debug)]
pub(crate) struct Ceph(pub Mutex<World>);

impl SimulatedCeph for Ceph {
    fn run(&self, question: &str) -> Output {
        let mut world = self.0.lock().unwrap();
        if !world.has_quorum {
            return Output {
                status: ExitStatus::from_raw(1 << 8),
                stdout: Vec::new(),
                stderr: b"[errno 110] RADOS timed out (error connecting to the cluster)".to_vec(),
            };
        }
        world.nfs_asked += usize::from(question.starts_with("nfs "));
        let own = world.answers.get(question).cloned();
        let mut answer = own.or(world.cluster.ask_ceph(question)).unwrap_or_default();
        if let Some(id) = question.strip_prefix("osd last-stat-seq ") {
            world.counters_read += 1;
            let id = id.parse().unwrap();
            answer = json!(if world.dead.contains(&id) || world.unheard.contains(&id) {
                1
            } else {
                world.cluster.now.as_second()
            });
        }
        world.amend(question, &mut answer);
        (world.edit)(question, &mut answer);
        if answer.is_null() {
            return world.cluster.run("an unknown command");
        }
        Output {
            status: ExitStatus::default(),
            stdout: answer.to_string().into_bytes(),
            stderr: Vec::new(),
        }
    }

    fn call(&self, address: SocketAddr) -> CallReply {
        let mut world = self.0.lock().unwrap();
        world.nfs_asked += 1;
        let fault = world.call_faults.get(&address.port());
        fault.copied().unwrap_or(CallReply::Answered)
    }

    fn greets(&self, osd: OsdId) -> Option<bool> {
        let mut world = self.0.lock().unwrap();
        world.greetings_asked += 1;
        let greets = !world.dead.contains(&osd.0) && !world.walled_off.contains(&osd.0);
        (!world.lacks_addresses).then_some(greets)
    }
}

/// Four hosts with two OSDs each, and the pool vms.
pub(crate) struct Site {
    pub cluster: Cluster,
    pub ceph: Arc<Ceph>,
}

impl Site {
    pub(crate) fn new() -> Site {
        Site::with_edit(|_, _| {})
    }

    pub(crate) fn with_edit(edit: Edit) -> Site {
        Site::set_up(|it| it.edit = edit)
    }

    /// Makes a change before petanotify's first pass.
    pub(crate) fn set_up(change: impl FnOnce(&mut World)) -> Site {
        let machines = (1..=4).map(|it| Machine {
            is_server: it <= 3,
            ..Machine::named(&format!("node{it}"))
        });
        let mut simulated = SimulatedCluster::new(machines.collect(), 2, Timestamp::UNIX_EPOCH);
        simulated.pools.push(Pool::with_three_copies("vms", 32));
        let ceph = Arc::new(Ceph(Mutex::new(World {
            cluster: simulated,
            dead: Vec::new(),
            unheard: Vec::new(),
            walled_off: Vec::new(),
            lacks_addresses: false,
            stops: BTreeMap::new(),
            greetings_asked: 0,
            warnings: BTreeMap::new(),
            s3_hosts: None,
            has_cephadm: false,
            has_quorum: true,
            edit: |_, _| {},
            counters_read: 0,
            answers: BTreeMap::new(),
            call_faults: BTreeMap::new(),
            nfs_asked: 0,
        })));
        let mut cluster = Cluster::with_simulated_ceph(ceph.clone());
        cluster.set("ha.mode", "\"off\"");
        cluster.set("notify.risks", "false");
        cluster.set("checks.nodes.enabled", "false");
        let site = Site { cluster, ceph };
        assert_eq!(site.play(2, change), "");
        site
    }

    /// Makes the only recipient one whom alerts for today wake, too.
    pub(crate) fn waking_for_today(mut self) -> Site {
        self.cluster.recipients(&[]);
        self.cluster
            .recipient_with("ops@example.org", "wake = \"today\"");
        self
    }

    /// Returns the number of mails that have asked to ring.
    pub(crate) fn rings(&self) -> usize {
        let mails = self.cluster.relay.mails();
        let priorities = mails.iter().filter_map(|it| it.header("X-Priority"));
        priorities.filter(|it| it.starts_with('1')).count()
    }

    /// Makes a change, and returns the mails of the next passes in one line.
    pub(crate) fn play(&self, passes: usize, change: impl FnOnce(&mut World)) -> String {
        let known = self.cluster.relay.mails().len();
        change(&mut self.ceph.0.lock().unwrap());
        for _ in 0..passes {
            self.cluster.advance_time(SignedDuration::from_mins(1));
            self.ceph.0.lock().unwrap().cluster.now = self.cluster.now();
            self.cluster.check();
        }
        let mails = &self.cluster.relay.mails()[known..];
        let texts: Vec<String> = mails
            .iter()
            .map(|it| format!("{} {}", it.subject(), it.text()))
            .collect();
        texts
            .iter()
            .flat_map(|it| it.split_whitespace())
            .collect::<Vec<_>>()
            .join(" ")
    }
}

#[track_caller]
pub(crate) fn assert_says(mails: &str, wanted: &[&str], unwanted: &[&str]) {
    let is_right =
        wanted.iter().all(|it| mails.contains(it)) && !unwanted.iter().any(|it| mails.contains(it));
    assert!(is_right, "{mails}");
}

pub(crate) fn warn(
    question: &str,
    answer: &mut Value,
    code: &str,
    summary: &str,
    details: &[&str],
) {
    let details: Value = details.iter().map(|it| json!({"message": it})).collect();
    let check =
        json!({"severity": "HEALTH_WARN", "summary": {"message": summary}, "detail": details});
    match question {
        "status" => answer["health"]["checks"][code] = check,
        "health detail" => answer["checks"][code] = check,
        _ => {}
    }
}

pub(crate) fn add_group(question: &str, answer: &mut Value, state: &str, acting: &[i64]) {
    match question {
        "status" => answer["pgmap"]["pgs_by_state"]
            .as_array_mut()
            .unwrap()
            .push(json!({"state_name": state, "count": 1})),
        "pg dump pgs_brief" => answer["pg_stats"]
            .as_array_mut()
            .unwrap()
            .push(json!({"pgid": "1.99", "state": state, "acting": acting})),
        _ => {}
    }
}

pub(crate) fn block_groups(question: &str, answer: &mut Value, groups: usize) {
    (0..groups).for_each(|_| add_group(question, answer, "down", &[0]));
    if question == "status" {
        let states = answer["pgmap"]["pgs_by_state"].as_array_mut().unwrap();
        states.push(json!({"state_name": "down", "count": groups}));
    }
}

pub(crate) fn stop_osd(world: &mut World) {
    world.cluster.stop_osd(OsdId(5), FailureCause::Silence);
}

pub(crate) fn stop_osds(ids: &[i64], how: Stop) -> impl Fn(&mut World) {
    move |world| {
        for id in ids {
            world.cluster.stop_osd(OsdId(*id), FailureCause::Silence);
            world.stops.insert(*id, how);
        }
    }
}

pub(crate) fn start_osds(ids: &[i64]) -> impl Fn(&mut World) {
    move |world| {
        for id in ids {
            world.cluster.start_osd(OsdId(*id));
            world.stops.remove(id);
        }
    }
}

pub(crate) fn take_file_system_offline(world: &mut World) {
    let summary = "1 filesystem is offline".to_owned();
    world.warnings.insert("MDS_ALL_DOWN", (summary, Vec::new()));
}
