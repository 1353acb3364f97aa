//! A stand-in for the `ceph` command that gives scripted answers and records its calls.

use std::collections::{BTreeSet, HashMap};
use std::fs;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Output, Stdio};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use petanotify::clients::ceph::SimulatedCeph;
use petanotify::facts::OsdId;
use petanotify::simulator::{FailureCause, Machine, Pool, SimulatedCluster};
use serde_json::{Value, json};

use crate::support::cluster::{Cluster, LIMIT, NEEDS_BUILT_PROGRAM, chmod};

/// The queries that petanotify asks in each pass. Without a behaviour of its own, `Space` does what
/// `Status` does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Query {
    Status,
    OsdTree,
    Space,
}

impl Query {
    const fn file(self) -> &'static str {
        match self {
            Self::Status => "status",
            Self::OsdTree => "osd-tree",
            Self::Space => "df",
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Behaviour {
    /// Prints this and exits with 0.
    Answer(Vec<u8>),
    Fail {
        stdout: Vec<u8>,
        stderr: String,
        exit: i32,
    },
    /// Prints nothing and never ends. The other kinds of `Hang` do not end either.
    Hang,
    HangHalfway(Vec<u8>),
    AnswerAndHang(Vec<u8>),
    /// Prints this and fails after this delay.
    AnswerAndFail(Vec<u8>, Duration),
    /// Ignores SIGTERM.
    HangDeaf,
    /// Waits until `Ceph::release` is called, then answers.
    Wait(Vec<u8>),
    /// Waits until the other query has been asked too, then answers.
    Meet(Vec<u8>),
    /// Dies from this signal.
    Signal(i32),
    /// Prints to stdout forever.
    Endless,
    /// Prints this many bytes of garbage and exits with 0.
    Garbage(u64),
    /// Prints to stderr forever.
    EndlessComplaint,
    /// Answers and ends, but leaves a child behind that keeps stdout open.
    LeaveChild(Vec<u8>),
    /// Like `LeaveChild`, with a child in a session of its own.
    LeaveDaemon(Vec<u8>),
    HangWithChild,
}

const DISK: &str = "SAMSUNG_MZ7LH960_S45NNA0M312345";

/// Reads an answer from `tests/fixtures/ceph`, such as `18.2.7/status.healthy`. These clusters had
/// one manager and no standby.
pub(crate) fn recorded(name: &str) -> Vec<u8> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/ceph");
    let file = folder.join(format!("{name}.json"));
    let bytes = fs::read(&file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    // The answers come from several clusters, but play one.
    let answer: Value = serde_json::from_slice(&bytes).unwrap_or_default();
    match answer["fsid"].as_str() {
        Some(fsid) => String::from_utf8_lossy(&bytes)
            .replace(fsid, FSID)
            .into_bytes(),
        None => bytes,
    }
}

const FSID: &str = "f2276a32-d103-4915-8af9-f99da0184300";

/// Returns a `ceph status` with this usage. The size is about that of the recorded clusters,
/// because a cluster that shrinks is not reported at once.
pub(crate) fn status_used(percent: f64) -> Vec<u8> {
    let total = 1_080_000_000_u64;
    #[allow(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        clippy::cast_precision_loss
    )]
    let used = (total as f64 * percent / 100.0).round() as u64;
    status(used, total, true)
}

pub(crate) fn status(used: u64, total: u64, manager: bool) -> Vec<u8> {
    let mut document: Value = serde_json::from_slice(&recorded("18.2.7/status.healthy")).unwrap();
    document["pgmap"]["bytes_used"] = json!(used);
    document["pgmap"]["bytes_avail"] = json!(total - used);
    document["pgmap"]["bytes_total"] = json!(total);
    document["mgrmap"]["available"] = json!(manager);
    document.to_string().into_bytes()
}

/// Returns a `ceph osd tree` of hosts with `each` OSDs, numbered from 0, of which these are down.
pub(crate) fn tree_of(hosts: &[impl AsRef<str>], each: u32, down: &[u32]) -> Vec<u8> {
    let status = |osd| (osd, if down.contains(&osd) { "down" } else { "up" });
    let osds: Vec<Vec<(u32, &str)>> = (0..)
        .take(hosts.len())
        .map(|host| (host * each..(host + 1) * each).map(status).collect())
        .collect();
    let layout: Vec<(&str, &[(u32, &str)])> = hosts
        .iter()
        .zip(&osds)
        .map(|(host, osds)| (host.as_ref(), osds.as_slice()))
        .collect();
    tree(&layout)
}

/// Returns a `ceph osd tree` of these hosts, each with the numbers and states of its OSDs.
pub(crate) fn tree(hosts: &[(&str, &[(u32, &str)])]) -> Vec<u8> {
    let mut nodes = Vec::new();
    let mut bucket = -1;
    for (host, osds) in hosts {
        bucket -= 1;
        let children: Vec<u32> = osds.iter().map(|(id, _)| *id).collect();
        nodes.push(
            json!({"id": bucket, "name": host, "type": "host", "type_id": 1, "children": children}),
        );
        for (id, status) in *osds {
            nodes.push(json!({"id": id, "name": format!("osd.{id}"), "type": "osd", "type_id": 0, "crush_weight": 1,
                "depth": 2, "exists": 1, "status": status, "reweight": 1, "primary_affinity": 1}));
        }
    }
    let buckets: Vec<i32> = (bucket..-1).collect();
    nodes.insert(
        0,
        json!({"id": -1, "name": "default", "type": "root", "type_id": 11, "children": buckets}),
    );
    json!({"nodes": nodes, "stray": []})
        .to_string()
        .into_bytes()
}

/// A script called `ceph` in the only folder of petanotify's `PATH`.
pub(crate) struct Ceph {
    folder: PathBuf,
    command: PathBuf,
    cache: Option<Arc<CachedScript>>,
}

/// Runs the script once for each question, and again only after the test has changed an answer.
#[derive(Debug)]
struct CachedScript {
    command: PathBuf,
    answers: Mutex<HashMap<String, Output>>,
}

impl SimulatedCeph for CachedScript {
    fn run(&self, question: &str) -> Output {
        let ask = || {
            let mut command = Command::new(&self.command);
            command
                .env_clear()
                .args(["--connect-timeout", "8", question, "--format", "json"]);
            command.stdout(Stdio::piped()).stderr(Stdio::piped());
            let run = Cluster::spawn(command).wait();
            let wait_status = run.code.map(|code| code << 8).or(run.signal);
            Output {
                status: ExitStatus::from_raw(wait_status.unwrap()),
                stdout: run.stdout.into(),
                stderr: run.stderr.into(),
            }
        };
        let mut answers = self.answers.lock().unwrap();
        answers
            .entry(question.to_owned())
            .or_insert_with(ask)
            .clone()
    }
}

impl Ceph {
    pub(crate) fn install(root: &Path) -> Self {
        let folder = root.join("ceph");
        let bin = root.join("bin");
        fs::create_dir_all(&folder).unwrap();
        fs::create_dir_all(&bin).unwrap();
        let ceph = Self {
            folder,
            command: bin.join("ceph"),
            cache: None,
        };
        let script = SCRIPT.replace("@FOLDER@", ceph.folder.to_str().unwrap());
        fs::write(&ceph.command, script).unwrap();
        ceph.make_executable(true);
        fs::write(bin.join("librados.so.2"), "").unwrap();
        let linger = format!(
            "while [ -d '{}' ]; do sleep 0.2; done\n",
            ceph.folder.display()
        );
        fs::write(ceph.folder.join("linger"), linger).unwrap();
        // So that calls by other users are recorded too.
        chmod(&ceph.folder, 0o777);
        ceph.healthy();
        let clock = json!({"skew": 0.0, "latency": 0.001, "health": "HEALTH_OK"});
        let clocks = json!({"time_skew_status": {"node1": clock, "node2": clock}});
        let clocks_file = ceph.folder.join("time-sync-status.answer");
        fs::write(clocks_file, clocks.to_string()).unwrap();
        ceph
    }

    /// Returns the stand-in for commands that run in the test process.
    pub(crate) fn in_process(&mut self) -> Arc<dyn SimulatedCeph> {
        let cache = Arc::new(CachedScript {
            command: self.command.clone(),
            answers: Mutex::default(),
        });
        self.cache.insert(cache).clone()
    }

    fn forget_answers(&self) {
        if let Some(cache) = &self.cache {
            cache.answers.lock().unwrap().clear();
        }
    }

    /// In-process, the script has no timeout and does not see every call.
    #[track_caller]
    fn require_built_program(&self) {
        assert!(self.cache.is_none(), "{NEEDS_BUILT_PROGRAM}");
    }

    pub(crate) fn bin(&self) -> &Path {
        self.command.parent().unwrap()
    }

    pub(crate) fn command(&self) -> &Path {
        &self.command
    }

    pub(crate) fn make_executable(&self, executable: bool) {
        self.require_built_program();
        let mode = if executable { 0o755 } else { 0o644 };
        chmod(&self.command, mode);
    }

    pub(crate) fn uninstall(&self) {
        self.require_built_program();
        fs::remove_file(&self.command).unwrap();
    }

    pub(crate) fn healthy(&self) {
        self.situation("18.2.7", "healthy");
    }

    /// Gives the answers recorded from this release in this situation.
    pub(crate) fn situation(&self, release: &str, situation: &str) {
        self.set_behaviour(
            Query::Status,
            &Behaviour::Answer(recorded(&format!("{release}/status.{situation}"))),
        );
        self.set_behaviour(
            Query::OsdTree,
            &Behaviour::Answer(recorded(&format!("{release}/osd-tree.{situation}"))),
        );
        let _ = fs::remove_file(self.folder.join("df.sh"));
    }

    pub(crate) fn osds(&self, answer: Vec<u8>) {
        self.set_behaviour(Query::OsdTree, &Behaviour::Answer(answer));
    }

    pub(crate) fn capacity(&self, answer: Vec<u8>) {
        self.set_behaviour(Query::Status, &Behaviour::Answer(answer));
    }

    /// Reports these device classes (`stats_by_class`) and pools.
    pub(crate) fn space(&self, classes: Value, pools: Value) {
        let answer = json!({"stats": {}, "stats_by_class": classes, "pools": pools});
        self.set_behaviour(
            Query::Space,
            &Behaviour::Answer(answer.to_string().into_bytes()),
        );
    }

    /// Reports one disk, that of osd.1, with this output of `smartctl`.
    pub(crate) fn disk(&self, smart: Value) {
        self.forget_answers();
        let place = json!({"host": "node2", "dev": "sdb", "path": "/dev/disk/by-path/pci-0000:00:1f.2-ata-1"});
        let disks = json!([{"devid": DISK, "location": [place], "daemons": ["osd.1"]}]);
        fs::write(self.folder.join("disks.answer"), disks.to_string()).unwrap();
        let smart = json!({DISK: smart}).to_string();
        fs::write(self.folder.join("smart.answer"), smart).unwrap();
    }

    /// Answers a question of the second round, such as `osd dump`. Others are refused.
    pub(crate) fn further(&self, question: &str, answer: &Value) {
        let file = self.folder.join(format!("{question}.json"));
        fs::write(&file, answer.to_string()).unwrap();
        self.write_further(question, &format!("exec cat '{}'", file.display()));
    }

    pub(crate) fn further_script(&self, question: &str, script: &str) {
        self.require_built_program();
        self.write_further(question, script);
    }

    fn write_further(&self, question: &str, script: &str) {
        self.forget_answers();
        let folder = self.folder.join("further");
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join(format!("{question}.sh")), script).unwrap();
    }

    /// Lists three placement groups in this state. Each has restored this many objects.
    pub(crate) fn recovering_groups(&self, state: &str, restored: u64) {
        let group = |id| {
            json!({"pgid": id, "state": state, "up": [2, 3, 5], "acting": [2, 3, 5],
                "acting_primary": 2, "stat_sum": {"num_objects_recovered": restored}})
        };
        let groups = ["1.0", "1.1", "1.2"].map(group);
        let answer = json!({"pg_ready": true, "pg_stats": groups});
        self.further("pg dump", &answer);
        self.further("pg ls", &answer);
    }

    /// Gives these lines as the details of a health check.
    pub(crate) fn details(&self, code: &str, lines: &[&str]) {
        let lines: Vec<Value> = lines.iter().map(|it| json!({"message": it})).collect();
        self.further(
            "health detail",
            &json!({"checks": {code: {"detail": lines}}}),
        );
    }

    /// Gives the maps that belong to [`tree_of`], with a pool `vms` of three copies on different
    /// hosts.
    pub(crate) fn maps(&self, hosts: &[&str], each: usize, down: &[u32]) {
        let machines = hosts.iter().map(|it| Machine::named(it)).collect();
        let mut cluster = SimulatedCluster::new(machines, each, Timestamp::UNIX_EPOCH);
        cluster.pools.push(Pool::with_three_copies("vms", 32));
        for osd in down {
            cluster.stop_osd(OsdId((*osd).into()), FailureCause::Silence);
        }
        for question in ["osd crush dump", "osd dump"] {
            self.further(question, &cluster.ask_ceph(question).unwrap());
        }
    }

    /// Makes all queries fail with this exit status and message.
    pub(crate) fn fails(&self, exit: i32, stderr: &str) {
        let failure = Behaviour::Fail {
            stdout: Vec::new(),
            stderr: stderr.to_owned(),
            exit,
        };
        self.set_behaviour_for_all(&failure);
    }

    pub(crate) fn set_behaviour_for_all(&self, behaviour: &Behaviour) {
        self.set_behaviour(Query::Status, behaviour);
        self.set_behaviour(Query::OsdTree, behaviour);
    }

    pub(crate) fn set_behaviour(&self, query: Query, behaviour: &Behaviour) {
        if !matches!(
            behaviour,
            Behaviour::Answer(_) | Behaviour::Fail { .. } | Behaviour::Signal(_)
        ) {
            self.require_built_program();
        }
        self.forget_answers();
        let name = query.file();
        let other = match query {
            Query::Status => Query::OsdTree.file(),
            Query::OsdTree | Query::Space => Query::Status.file(),
        };
        let hang = "while [ -d \"$here\" ]; do sleep 0.2; done";
        let linger = "sh \"$here/linger\" &";
        let answer = "cat \"$here/$what.answer\"";
        let _ = fs::remove_file(self.folder.join("release"));
        let _ = fs::remove_file(self.folder.join(format!("{name}.asked")));
        let _ = fs::remove_file(self.folder.join(format!("{name}.waits")));
        let (text, printed) = match behaviour {
            // `exec` saves a process in nearly every call.
            Behaviour::Answer(text) => (format!("exec {answer}"), text.clone()),
            Behaviour::Fail {
                stdout,
                stderr,
                exit,
            } => {
                fs::write(self.folder.join(format!("{name}.stderr")), stderr).unwrap();
                (
                    format!("{answer}; cat \"$here/$what.stderr\" >&2; exit {exit}"),
                    stdout.clone(),
                )
            }
            Behaviour::Hang => (hang.to_owned(), Vec::new()),
            Behaviour::HangHalfway(text) => {
                (format!("{answer}; {hang}"), text[..text.len() / 2].to_vec())
            }
            Behaviour::AnswerAndHang(text) => (format!("{linger} {answer}; {hang}"), text.clone()),
            Behaviour::AnswerAndFail(text, after) => {
                let seconds = after.as_secs_f64();
                (format!("{answer}; sleep {seconds}; exit 1"), text.clone())
            }
            Behaviour::HangDeaf => (format!("trap '' TERM INT HUP; {hang}"), Vec::new()),
            Behaviour::Wait(text) => {
                let wait =
                    "while [ -d \"$here\" ] && [ ! -e \"$here/release\" ]; do sleep 0.05; done";
                (
                    format!(": >\"$here/$what.waits\"; {wait}; {answer}"),
                    text.clone(),
                )
            }
            Behaviour::Meet(text) => {
                let met = format!("[ -e \"$here/{other}.asked\" ]");
                (
                    format!("until {met} || [ ! -d \"$here\" ]; do sleep 0.02; done; {answer}"),
                    text.clone(),
                )
            }
            Behaviour::Signal(signal) => (format!("kill -{signal} $$"), Vec::new()),
            Behaviour::Endless => ("exec yes '{\"nodes\": [ {}, '".to_owned(), Vec::new()),
            Behaviour::Garbage(bytes) => (
                format!("head -c {bytes} /dev/zero | tr '\\000' x"),
                Vec::new(),
            ),
            Behaviour::EndlessComplaint => (
                "exec yes 'something is very wrong' >&2".to_owned(),
                Vec::new(),
            ),
            Behaviour::LeaveChild(text) => (format!("{linger} {answer}"), text.clone()),
            Behaviour::LeaveDaemon(text) => (format!("setsid {linger} {answer}"), text.clone()),
            Behaviour::HangWithChild => (format!("{linger} {hang}"), Vec::new()),
        };
        fs::write(self.folder.join(format!("{name}.answer")), printed).unwrap();
        self.count_osds();
        // Renamed into place, so that a running pass never reads half of it.
        let new = self.folder.join(format!("{name}.new"));
        fs::write(&new, text).unwrap();
        fs::rename(&new, self.folder.join(format!("{name}.sh"))).unwrap();
    }

    /// Makes the numbers of OSDs in the status match the tree, as in a real cluster.
    fn count_osds(&self) {
        let read = |name: &str| -> Option<Value> {
            serde_json::from_slice(&fs::read(self.folder.join(name)).ok()?).ok()
        };
        let (Some(mut status), Some(tree)) = (read("status.answer"), read("osd-tree.answer"))
        else {
            return;
        };
        let mut all = BTreeSet::new();
        let mut up = BTreeSet::new();
        let lists = [&tree["nodes"], &tree["stray"]];
        for osd in lists.into_iter().filter_map(Value::as_array).flatten() {
            if osd["type"] == "osd" && osd["exists"] != 0 {
                all.insert(osd["id"].as_i64());
                if osd["status"] == "up" {
                    up.insert(osd["id"].as_i64());
                }
            }
        }
        let all = json!(all.len());
        let up = json!(up.len());
        // Ceph 14 has one more level than later releases.
        let places = ["/osdmap/osdmap", "/osdmap"];
        let place = places.iter().find(|place| status.pointer(place).is_some());
        let Some(counts) = place.and_then(|place| status.pointer_mut(place)) else {
            return;
        };
        if counts["num_osds"].is_u64()
            && (&counts["num_osds"], &counts["num_up_osds"]) != (&all, &up)
        {
            counts["num_osds"] = all;
            counts["num_up_osds"] = up;
            let new = self.folder.join("status.counted");
            fs::write(&new, status.to_string()).unwrap();
            fs::rename(&new, self.folder.join("status.answer")).unwrap();
        }
    }

    /// Waits until a call does [`Behaviour::Wait`].
    pub(crate) fn wait_for_waiting(&self, query: Query) {
        let waits = self.folder.join(format!("{}.waits", query.file()));
        let started = Instant::now();
        while !waits.exists() {
            assert!(started.elapsed() < LIMIT, "nobody waits");
            thread::sleep(Duration::from_millis(5));
        }
    }

    /// Lets all calls that do [`Behaviour::Wait`] continue.
    pub(crate) fn release(&self) {
        fs::write(self.folder.join("release"), "").unwrap();
    }

    /// Returns the arguments of each call so far.
    pub(crate) fn calls(&self) -> Vec<String> {
        self.require_built_program();
        self.report().lines().map(ToOwned::to_owned).collect()
    }

    pub(crate) fn report(&self) -> String {
        fs::read_to_string(self.folder.join("calls")).unwrap_or_default()
    }

    /// Returns the command lines of the processes that this stand-in started and that still run.
    pub(crate) fn processes(&self) -> Vec<String> {
        let mut found = Vec::new();
        for entry in fs::read_dir("/proc").unwrap().flatten() {
            let Ok(line) = fs::read(entry.path().join("cmdline")) else {
                continue;
            };
            let line = String::from_utf8_lossy(&line).replace('\0', " ");
            if line.contains(self.folder.to_str().unwrap())
                || line.contains(self.command.to_str().unwrap())
            {
                found.push(line);
            }
        }
        found
    }
}

/// What hangs here ends when the folder is removed, so no process remains after a test.
const SCRIPT: &str = r#"#!/bin/sh
here='@FOLDER@'
PATH=/usr/bin:/bin
what=other
case " $* " in
*' osd tree '*) what=osd-tree ;;
*' status '*) what=status ;;
*' df '*) what=df; [ -e "$here/df.sh" ] || what=status ;;
esac
for script in "$here"/further/*.sh; do
	question=${script##*/}
	case " $* " in
	*" ${question%.sh} "*)
		. "$script"
		exit
		;;
	esac
done
case " $* " in
*' device ls '*)
	[ -e "$here/disks.answer" ] && exec cat "$here/disks.answer"
	echo '[]'
	exit
	;;
*' device query-daemon-health-metrics '*)
	exec cat "$here/smart.answer"
	;;
esac
case " $* " in
*' health detail '* | *' dump '* | *' log last '* | *' ls-new '* | *' metadata '*) exit 22 ;;
*' node ls '* | *' quorum_status '* | *' osd df '* | *' last-stat-seq '* | *' balancer '*) exit 22 ;;
esac
printf '%s\n' "$*" >>"$here/calls"
case "$*" in
--version)
	echo 'ceph version 18.2.7 (6b0e988052ec84cf2d4a54ff9bbbc5e720b621ad) reef (stable)'
	exit
	;;
*' time-sync-status '*)
	exec cat "$here/time-sync-status.answer"
	;;
esac
: >"$here/$what.asked"
if [ "$what" = other ]; then
	echo "ceph stand-in: unknown command: $*" >&2
	exit 22
fi
. "$here/$what.sh"
"#;

/// Returns a `ceph status` with these health checks: code, severity, summary, and whether it is
/// muted.
pub(crate) fn status_with(checks: &[(&str, &str, &str, bool)]) -> Vec<u8> {
    let mut document: Value = serde_json::from_slice(&recorded("18.2.7/status.healthy")).unwrap();
    let checks = checks.iter().map(|(code, severity, summary, muted)| {
        let check = json!({
            "severity": severity,
            "summary": {"message": summary, "count": 1},
            "muted": muted,
        });
        ((*code).to_owned(), check)
    });
    document["health"]["checks"] = Value::Object(checks.collect());
    document.to_string().into_bytes()
}

/// Builds a `ceph status` from that of a healthy cluster.
pub(crate) struct Status(Value);

impl Status {
    pub(crate) fn healthy() -> Self {
        let document = serde_json::from_slice(&status_with(&[])).unwrap();
        Status(document).groups(&[("active+clean", 32)])
    }

    /// Begins with the answer of Ceph 18 in this situation instead.
    pub(crate) fn recorded(situation: &str) -> Self {
        let answer = recorded(&format!("18.2.7/status.{situation}"));
        Status(serde_json::from_slice(&answer).unwrap())
    }

    pub(crate) fn used(mut self, percent: f64) -> Self {
        let sizes: Value = serde_json::from_slice(&status_used(percent)).unwrap();
        for field in ["bytes_used", "bytes_avail", "bytes_total"] {
            self.0["pgmap"][field] = sizes["pgmap"][field].clone();
        }
        self
    }

    pub(crate) fn with(mut self, field: &str, value: Value) -> Self {
        self.0[field] = value;
        self
    }

    /// Sets the number of placement groups in each state.
    pub(crate) fn groups(mut self, states: &[(&str, u32)]) -> Self {
        let entry = |(state, count): &(&str, u32)| json!({"state_name": state, "count": count});
        self.0["pgmap"]["pgs_by_state"] = states.iter().map(entry).collect();
        self
    }

    pub(crate) fn missing_objects(mut self, number: u64) -> Self {
        self.0["pgmap"]["degraded_objects"] = json!(number);
        self
    }

    pub(crate) fn warning(self, code: &str, summary: &str) -> Self {
        self.check(code, "HEALTH_WARN", summary)
    }

    pub(crate) fn error(self, code: &str, summary: &str) -> Self {
        self.check(code, "HEALTH_ERR", summary)
    }

    fn check(mut self, code: &str, severity: &str, summary: &str) -> Self {
        self.0["health"]["checks"][code] =
            json!({"severity": severity, "summary": {"message": summary}});
        self
    }
}

impl From<Status> for Vec<u8> {
    fn from(status: Status) -> Self {
        status.0.to_string().into_bytes()
    }
}
