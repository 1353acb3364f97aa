//! Runs petanotify in a temporary folder, with stand-ins for Ceph, Consul and the mail
//! server. When a test fails, it prints everything that happened.

use std::collections::BTreeMap;
use std::env;
use std::ffi::OsString;
use std::fmt::Write as _;
use std::fs;
use std::io::Read;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex, RwLock};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use jiff::{SignedDuration, Timestamp};
use petanotify::clients::ceph::SimulatedCeph;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Pid, PidfdFlags, pidfd_open};
use serde_json::Value;
use tempfile::TempDir;

use crate::support::ceph::Ceph;
use crate::support::consul::Consul;
use crate::support::in_process::{InProcess, is_end_to_end};
use crate::support::isolation::isolate;
use crate::support::relay::{Mail, Relay};

/// How long a run may take. A pass has 50 s for mail, and the checks have timeouts of their own.
pub(crate) const LIMIT: Duration = Duration::from_secs(75);

pub(crate) const NEEDS_BUILT_PROGRAM: &str = "this needs the built program: use Cluster::new()";

/// The user `nobody`. Tests of permissions switch to it, because root may read and write
/// everything.
const NOBODY: u32 = 65534;

/// A program cannot be executed while any process has it open for writing (ETXTBSY), and a child
/// inherits the open files of all threads. So take this for reading to start a child, and for
/// writing to write a program.
static PROGRAMS: RwLock<()> = RwLock::new(());

#[derive(Clone, Debug)]
pub(crate) struct Run {
    /// `None` when a signal ended it.
    pub(crate) code: Option<i32>,
    pub(crate) signal: Option<i32>,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Run {
    /// Asserts the exit status, and that nothing panicked.
    #[track_caller]
    pub(crate) fn exits(&self, code: i32) -> &Self {
        assert_eq!(
            self.code,
            Some(code),
            "exit status; stderr:\n{}",
            self.stderr
        );
        assert!(!self.stderr.contains("panicked"), "{}", self.stderr);
        self
    }

    /// Asserts that it succeeded and printed exactly this.
    #[track_caller]
    pub(crate) fn prints(&self, stdout: &str) -> &Self {
        similar_asserts::assert_eq!(self.exits(0).stdout, stdout);
        self
    }

    /// Asserts that one line of stderr contains all of these, in any order and case.
    #[track_caller]
    pub(crate) fn logs(&self, parts: &[&str]) -> &Self {
        assert!(
            self.line_with(parts).is_some(),
            "no line says {parts:?}; stderr:\n{}",
            self.stderr
        );
        self
    }

    #[track_caller]
    pub(crate) fn is_silent(&self) -> &Self {
        assert_eq!((self.stdout.as_str(), self.stderr.as_str()), ("", ""));
        self
    }

    pub(crate) fn line_with(&self, parts: &[&str]) -> Option<&str> {
        let has = |line: &str, part: &str| line.to_lowercase().contains(&part.to_lowercase());
        self.stderr
            .lines()
            .find(|line| parts.iter().all(|part| has(line, part)))
    }

    #[track_caller]
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.stdout)
            .unwrap_or_else(|error| panic!("no JSON: {error}\n{}\n{}", self.stdout, self.stderr))
    }
}

pub(crate) struct Running {
    child: Child,
    stdout: Option<JoinHandle<String>>,
    stderr: Option<JoinHandle<String>>,
    started: Instant,
}

impl Running {
    /// Sends SIGKILL.
    pub(crate) fn kill(mut self) -> Run {
        self.child.kill().unwrap();
        self.wait()
    }

    /// Sends SIGTERM, as systemd does.
    pub(crate) fn terminate(self) -> Run {
        let pid = Pid::from_child(&self.child);
        rustix::process::kill_process(pid, rustix::process::Signal::TERM).unwrap();
        self.wait()
    }

    /// Waits until it ends. Panics after [`LIMIT`].
    pub(crate) fn wait(mut self) -> Run {
        while self.child.try_wait().unwrap().is_none() {
            if self.started.elapsed() > LIMIT {
                self.child.kill().unwrap();
                let stderr = self.stderr.take().unwrap().join().unwrap();
                panic!("petanotify did not end within {LIMIT:?}; stderr:\n{stderr}");
            }
            self.await_exit();
        }
        let status = self.child.wait().unwrap();
        Run {
            code: status.code(),
            signal: status.signal(),
            stdout: self.stdout.take().unwrap().join().unwrap(),
            stderr: self.stderr.take().unwrap().join().unwrap(),
        }
    }

    /// Waits until the child ends, but at most a second. The child must not have been reaped.
    fn await_exit(&self) {
        let second = Timespec {
            tv_sec: 1,
            tv_nsec: 0,
        };
        match pidfd_open(Pid::from_child(&self.child), PidfdFlags::empty()) {
            Ok(child) => _ = poll(&mut [PollFd::new(&child, PollFlags::IN)], Some(&second)),
            // Linux before 5.3 and some containers have no pidfd.
            Err(_) => thread::sleep(Duration::from_millis(2)),
        }
    }

    pub(crate) fn is_running(&mut self) -> bool {
        self.child.try_wait().unwrap().is_none()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

pub(crate) struct Cluster {
    folder: TempDir,
    pub(crate) ceph: Ceph,
    pub(crate) consul: Consul,
    pub(crate) relay: Relay,
    settings: BTreeMap<String, BTreeMap<String, String>>,
    further_relays: Vec<String>,
    recipients: Vec<String>,
    environment: BTreeMap<String, String>,
    flags: bool,
    nobody: bool,
    /// `None` runs the built program.
    in_process: Option<InProcess>,
    history: Mutex<String>,
}

impl Cluster {
    /// All files that a pass leaves in the state folder.
    pub(crate) const STATE_NAMES: [&str; 4] = [
        "state.json",
        "state.json.bak",
        "state.json.change.lock",
        "state.json.lock",
    ];

    /// Starts five nodes and four OSDs, all healthy, with one recipient and a mail server without
    /// TLS.
    pub(crate) fn new() -> Self {
        let consul = Consul::start();
        consul.five_nodes();
        Self::with_consul(consul)
    }

    /// Like [`Self::new`], but runs the commands in this process, which is much faster. The clock
    /// begins at a fixed time.
    pub(crate) fn for_story() -> Self {
        Self::new().into_story()
    }

    pub(crate) fn into_story(mut self) -> Self {
        if !is_end_to_end() {
            self.in_process = Some(InProcess::new(self.ceph.in_process()));
        }
        self
    }

    /// Like [`Self::for_story`], with a Ceph that computes its answers.
    pub(crate) fn with_simulated_ceph(ceph: Arc<dyn SimulatedCeph>) -> Self {
        let mut cluster = Self::new();
        cluster.in_process = Some(InProcess::new(ceph));
        cluster
    }

    /// Starts a cluster with an empty configuration: mail settings and recipients come from
    /// PetaSAN's keys in Consul.
    pub(crate) fn petasan() -> Self {
        let mut cluster = Self::new();
        cluster.settings.clear();
        cluster.recipients.clear();
        cluster.write_settings();
        let address = cluster.consul.address();
        cluster.env("CONSUL_HTTP_ADDR", &address);
        cluster
    }

    pub(crate) fn with_consul(consul: Consul) -> Self {
        let folder = tempfile::Builder::new()
            .prefix("petanotify-")
            .tempdir()
            .unwrap();
        chmod(folder.path(), 0o755);
        let ceph = {
            let _nobody_starts = PROGRAMS.write();
            Ceph::install(folder.path())
        };
        let relay = Relay::start();
        for name in ["home", "state"] {
            fs::create_dir(folder.path().join(name)).unwrap();
        }
        let mut cluster = Self {
            folder,
            ceph,
            consul,
            relay,
            settings: BTreeMap::new(),
            further_relays: Vec::new(),
            recipients: Vec::new(),
            environment: BTreeMap::new(),
            flags: true,
            nobody: false,
            in_process: None,
            history: Mutex::new(String::new()),
        };
        isolate(&mut cluster);
        cluster.set("cluster.name", "\"prod\"");
        cluster.set("ceph.timeout", "\"10s\"");
        cluster.set("ceph.settle_timeout", "\"off\"");
        cluster.set(
            "consul.address",
            &format!("\"http://{}\"", cluster.consul.address()),
        );
        cluster.set("consul.timeout", "\"10s\"");
        cluster.set("smtp.host", "\"127.0.0.1\"");
        cluster.set("smtp.port", &cluster.relay.port().to_string());
        cluster.set("smtp.security", "\"none\"");
        cluster.set("smtp.from", "\"PetaSAN <storage@example.org>\"");
        cluster.set("smtp.timeout", "\"10s\"");
        cluster.recipients(&["ops@example.org"]);
        cluster
    }

    /// Sets a key of the configuration, such as `smtp.port`, to a TOML value.
    pub(crate) fn set(&mut self, key: &str, value: &str) {
        let (section, name) = key.rsplit_once('.').unwrap();
        if ["ceph", "fallback"].contains(&section) {
            self.require_built_program();
        }
        self.settings
            .entry(section.to_owned())
            .or_default()
            .insert(name.to_owned(), value.to_owned());
        self.write_settings();
    }

    pub(crate) fn unset(&mut self, key: &str) {
        let (section, name) = key.rsplit_once('.').unwrap();
        self.settings.get_mut(section).unwrap().remove(name);
        self.write_settings();
    }

    pub(crate) fn unset_section(&mut self, section: &str) {
        self.settings.remove(section);
        self.write_settings();
    }

    /// Replaces the recipients. They get the mails of all checks.
    pub(crate) fn recipients(&mut self, addresses: &[&str]) {
        self.recipients = addresses
            .iter()
            .map(|address| format!("address = \"{address}\""))
            .collect();
        self.write_settings();
    }

    /// Replaces the recipients by `r0@example.org`, `r1@example.org` and so on, and returns them.
    pub(crate) fn many_recipients(&mut self, number: usize) -> Vec<String> {
        let addresses: Vec<String> = (0..number).map(|n| format!("r{n}@example.org")).collect();
        self.recipients(&addresses.iter().map(String::as_str).collect::<Vec<_>>());
        addresses
    }

    /// Adds a recipient for these checks only, given as a TOML list.
    pub(crate) fn recipient_for(&mut self, address: &str, checks: &str) {
        self.recipients
            .push(format!("address = \"{address}\"\nchecks = {checks}"));
        self.write_settings();
    }

    /// Adds a recipient with these further lines of TOML.
    pub(crate) fn recipient_with(&mut self, address: &str, keys: &str) {
        self.recipients
            .push(format!("address = \"{address}\"\n{keys}"));
        self.write_settings();
    }

    /// Adds a `[[recipient]]` that consists of these lines of TOML.
    pub(crate) fn recipient_from_toml(&mut self, keys: &str) {
        self.recipients.push(keys.to_owned());
        self.write_settings();
    }

    /// Adds a mail server without TLS, to try after the others. `keys` are further lines of TOML.
    pub(crate) fn add_relay(&mut self, relay: &Relay, keys: &str) {
        let port = relay.port();
        self.further_relays.push(format!(
            "host = \"127.0.0.1\"\nport = {port}\nsecurity = \"none\"\ntimeout = \"10s\"\n{keys}"
        ));
        self.write_settings();
    }

    pub(crate) fn remove_added_relays(&mut self) {
        self.further_relays.clear();
        self.write_settings();
    }

    fn write_settings(&self) {
        let mut text = String::new();
        for (section, keys) in &self.settings {
            let _ = writeln!(text, "[{section}]");
            for (key, value) in keys {
                let _ = writeln!(text, "{key} = {value}");
            }
        }
        for relay in &self.further_relays {
            let _ = writeln!(text, "[[smtp.relay]]\n{relay}");
        }
        for recipient in &self.recipients {
            let _ = writeln!(text, "[[recipient]]\n{recipient}");
        }
        self.write_config(&text);
    }

    pub(crate) fn write_config(&self, text: impl AsRef<[u8]>) {
        fs::write(self.config_file(), text).unwrap();
    }

    pub(crate) fn write_config_around(&self, before: &str, after: &str) {
        self.write_settings();
        let text = fs::read_to_string(self.config_file()).unwrap();
        self.write_config(format!("{before}{text}{after}"));
    }

    pub(crate) fn env(&mut self, name: &str, value: &str) {
        if name != "TZ" {
            self.require_built_program();
        }
        self.environment.insert(name.to_owned(), value.to_owned());
    }

    /// Runs petanotify without `--config` and `--state` from now on.
    pub(crate) fn without_flags(&mut self) {
        self.require_built_program();
        self.flags = false;
    }

    /// Runs petanotify as the user `nobody` from now on, if the tests run as root.
    pub(crate) fn as_nobody(&mut self) {
        self.require_built_program();
        self.nobody = rustix::process::geteuid().is_root();
    }

    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    pub(crate) fn file(&self, name: &str, content: &str, mode: u32) -> PathBuf {
        let path = self.folder.path().join(name);
        fs::write(&path, content).unwrap();
        chmod(&path, mode);
        path
    }

    /// Installs a program beside the stand-in for `ceph`, which is on the `PATH`.
    pub(crate) fn program(&self, name: &str, text: &str) -> PathBuf {
        let path = self.folder.path().join("bin").join(name);
        self.install(&path, text);
        path
    }

    pub(crate) fn install(&self, path: &Path, script: &str) {
        self.require_built_program();
        let _nobody_starts = PROGRAMS.write();
        fs::write(path, script).unwrap();
        chmod(path, 0o755);
    }

    pub(crate) fn config_file(&self) -> PathBuf {
        self.folder.path().join("petanotify.toml")
    }

    pub(crate) fn state_folder(&self) -> PathBuf {
        self.folder.path().join("state")
    }

    pub(crate) fn state_file(&self) -> PathBuf {
        self.state_folder().join("state.json")
    }

    /// Returns the sorted names in the state folder, and none if there is no folder.
    pub(crate) fn state_names(&self) -> Vec<String> {
        let mut names: Vec<String> = fs::read_dir(self.state_folder())
            .into_iter()
            .flatten()
            .map(|entry| entry.unwrap().file_name().into_string().unwrap())
            .collect();
        names.sort();
        names
    }

    #[track_caller]
    pub(crate) fn state(&self) -> Value {
        let text = fs::read_to_string(self.state_file()).unwrap();
        serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error} in the state:\n{text}"))
    }

    /// Asserts that no output and no file of the state contains any of these secrets.
    #[track_caller]
    pub(crate) fn assert_no_secret_leaks(&self, secrets: &[&str]) {
        let mut texts = vec![self.all_state()];
        for arguments in [
            &["-vv", "check"][..],
            &["-vv", "config", "check", "--json"],
            &["config", "show"],
            &["queue", "list", "--json"],
            &["-vv", "test-mail"],
            &["test-mail", "--json"],
        ] {
            let run = self.run(arguments);
            texts.extend([run.stdout, run.stderr]);
        }
        for text in texts {
            for secret in secrets {
                assert!(!text.contains(secret), "{secret} in {text}");
            }
        }
    }

    /// Returns the content of all files in the state folder.
    pub(crate) fn all_state(&self) -> String {
        let mut all = String::new();
        for name in self.state_names() {
            let path = self.state_folder().join(&name);
            if path.is_file() {
                let content = fs::read(&path).unwrap_or_default();
                let _ = writeln!(all, "--- {name}\n{}", String::from_utf8_lossy(&content));
            }
        }
        all
    }

    /// Returns the time that the next command sees.
    pub(crate) fn now(&self) -> Timestamp {
        self.in_process
            .as_ref()
            .map_or_else(Timestamp::now, InProcess::now)
    }

    /// Lets time pass. The built program reads the machine's clock, so its state is made older.
    pub(crate) fn advance_time(&self, time: SignedDuration) {
        if let Some(in_process) = &self.in_process {
            return in_process.advance(time);
        }
        // A story may wait before its first command. After a `run`, a missing state is an error.
        if self.history.lock().unwrap().is_empty() && !self.state_file().exists() {
            return;
        }
        self.set_clock_ahead(time);
        let passed = i64::try_from(time.as_millis()).unwrap();
        self.change_state(|value| {
            if let Some(uptime) = value.get_mut("uptime_ms") {
                *uptime = (uptime.as_i64().unwrap() - passed).into();
            }
            // A node learns the seconds between its passes. Without this, it would depend on the
            // speed of the machine whether the node takes the pause for missed passes.
            if let Some(pace) = value
                .get_mut("interval")
                .filter(|it| it.as_u64() < Some(60))
            {
                *pace = 0.into();
            }
        });
    }

    /// Makes all times in the state this much older, as if the clock had jumped ahead. The uptime
    /// stays.
    pub(crate) fn set_clock_ahead(&self, time: SignedDuration) {
        self.change_state(|value| {
            if let Value::String(text) = value {
                // A measurement of the storage is a time and two numbers.
                let (first, rest) = text.split_at(text.find(' ').unwrap_or(text.len()));
                if let Ok(then) = first.parse::<Timestamp>() {
                    *text = format!("{}{rest}", then - time);
                }
            }
        });
    }

    /// Sets how often sending each queued mail was attempted.
    pub(crate) fn set_attempts(&self, attempts: u64) {
        self.change_state(|value| {
            if let Value::Object(entry) = value
                && entry.contains_key("attempts")
            {
                entry.insert("attempts".to_owned(), attempts.into());
            }
        });
    }

    /// Calls `change` for each value in the state, for containers before their items.
    pub(crate) fn change_state(&self, change: impl Fn(&mut Value)) {
        fn walk(value: &mut Value, change: &impl Fn(&mut Value)) {
            change(value);
            match value {
                Value::Array(items) => items.iter_mut().for_each(|item| walk(item, change)),
                Value::Object(entries) => {
                    entries.values_mut().for_each(|entry| walk(entry, change))
                }
                _ => {}
            }
        }
        let mut state = self.state();
        walk(&mut state, &change);
        fs::write(self.state_file(), state.to_string()).unwrap();
    }

    /// Returns the pending mails from `queue list --json`.
    #[track_caller]
    pub(crate) fn queue(&self) -> Vec<Value> {
        let run = self.run(&["queue", "list", "--json"]);
        run.exits(0);
        let document = run.json();
        assert_eq!(document["version"], 1);
        document["messages"].as_array().expect("messages").clone()
    }

    #[track_caller]
    pub(crate) fn check(&self) -> Run {
        self.run(&["check"])
    }

    /// Runs a pass that must exit with this code, and returns its mails.
    #[track_caller]
    pub(crate) fn pass(&self, code: i32) -> Vec<Mail> {
        self.relay.take_mails();
        self.check().exits(code);
        self.relay.take_mails()
    }

    /// Runs a pass that must succeed, and returns the sorted subjects of its mails.
    #[track_caller]
    pub(crate) fn subjects(&self) -> Vec<String> {
        let mut subjects: Vec<String> = self.pass(0).iter().map(Mail::subject).collect();
        subjects.sort();
        subjects
    }

    /// Runs passes a minute apart, and returns their mails in order.
    #[track_caller]
    pub(crate) fn mails_of_minutes(&self, number: usize) -> Vec<Mail> {
        let mut all = Vec::new();
        for _ in 0..number {
            self.advance_time(SignedDuration::from_mins(1));
            self.relay.take_mails();
            let run = self.check();
            assert!(matches!(run.code, Some(0 | 1)), "{}", run.stderr);
            let mut mails = self.relay.take_mails();
            mails.sort_by_key(Mail::subject);
            all.extend(mails);
        }
        all
    }

    /// Runs passes a minute apart, and returns the subjects of their mails in order.
    #[track_caller]
    pub(crate) fn run_minutes(&self, number: usize) -> Vec<String> {
        let mails = self.mails_of_minutes(number);
        mails.iter().map(Mail::subject).collect()
    }

    /// Runs passes a minute apart that must send one mail. Returns its subject and text in one
    /// line.
    #[track_caller]
    pub(crate) fn only_mail_within(&self, minutes: usize) -> String {
        let mails = self.mails_of_minutes(minutes);
        let whole = |mail: &Mail| format!("{} {}", mail.subject(), mail.text());
        let texts: Vec<String> = mails.iter().map(whole).collect();
        assert_eq!(texts.len(), 1, "{texts:#?}");
        texts[0].split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// Runs a pass from a shell, after a command such as `umask 0`.
    #[track_caller]
    pub(crate) fn check_after(&self, preparation: &str) -> Run {
        self.run_after(preparation, &["check"])
    }

    /// Runs petanotify from a shell, after a command such as `umask 0`.
    #[track_caller]
    pub(crate) fn run_after(&self, preparation: &str, arguments: &[&str]) -> Run {
        let petanotify = self.command(arguments);
        let mut shell = Command::new("/bin/sh");
        shell
            .arg("-c")
            .arg(format!("{preparation}; exec \"$@\""))
            .arg("sh");
        shell
            .arg(petanotify.get_program())
            .args(petanotify.get_args());
        shell
            .env_clear()
            .current_dir(self.folder.path())
            .stdin(Stdio::null());
        shell.envs(
            petanotify
                .get_envs()
                .filter_map(|(name, value)| Some((name, value?))),
        );
        shell.stdout(Stdio::piped()).stderr(Stdio::piped());
        let run = Self::spawn(shell).wait();
        self.remember(&[&[preparation], arguments].concat(), &run);
        run
    }

    #[track_caller]
    pub(crate) fn run(&self, arguments: &[&str]) -> Run {
        // It examines the machine.
        if arguments.windows(2).any(|it| it == ["config", "check"]) {
            self.require_built_program();
        }
        let run = match &self.in_process {
            Some(in_process) => in_process.run(self.arguments(arguments), self.variables()),
            None => self.start(arguments).wait(),
        };
        self.remember(arguments, &run);
        run
    }

    pub(crate) fn start(&self, arguments: &[&str]) -> Running {
        let mut command = self.command(arguments);
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        Self::spawn(command)
    }

    /// Starts a command that [`Self::command`] returned.
    pub(crate) fn spawn(mut command: Command) -> Running {
        let _nobody_writes = PROGRAMS.read();
        let mut child = command
            .spawn()
            .unwrap_or_else(|error| panic!("{command:?}: {error}"));
        let stdout = child
            .stdout
            .take()
            .map_or_else(|| thread::spawn(String::new), reader);
        let stderr = child
            .stderr
            .take()
            .map_or_else(|| thread::spawn(String::new), reader);
        Running {
            child,
            stdout: Some(stdout),
            stderr: Some(stderr),
            started: Instant::now(),
        }
    }

    /// Returns a command that runs petanotify in this cluster, with an environment of its own.
    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        self.require_built_program();
        let mut command = Command::new(self.binary());
        command
            .env_clear()
            .current_dir(self.folder.path())
            .stdin(Stdio::null());
        command
            .envs(self.variables())
            .args(self.arguments(arguments));
        if self.nobody {
            command.uid(NOBODY).gid(NOBODY);
        }
        command
    }

    fn variables(&self) -> BTreeMap<String, OsString> {
        let usual = [
            ("PATH", self.ceph.bin().into()),
            // The file in this folder is no library, and hides the machine's librados.
            ("LD_LIBRARY_PATH", self.ceph.bin().into()),
            ("HOME", self.folder.path().join("home").into()),
            ("LANG", "C.UTF-8".into()),
            ("TZ", "UTC0".into()),
        ];
        let own = self
            .environment
            .iter()
            .map(|(name, value)| (name.as_str(), value.into()));
        usual
            .into_iter()
            .chain(own)
            .map(|(name, value)| (name.to_owned(), value))
            .collect()
    }

    fn arguments(&self, own: &[&str]) -> Vec<OsString> {
        let mut all = Vec::new();
        if self.flags {
            all.extend(["--config".into(), self.config_file().into()]);
            all.extend(["--state".into(), self.state_file().into()]);
        }
        all.extend(own.iter().map(OsString::from));
        all
    }

    /// Stops a story that sets up something which has no effect in-process.
    #[track_caller]
    pub(crate) fn require_built_program(&self) {
        assert!(self.in_process.is_none(), "{NEEDS_BUILT_PROGRAM}");
    }

    /// Returns `$PETANOTIFY` or what cargo built. For `nobody`, who may not be able to read that
    /// folder, it is a copy.
    fn binary(&self) -> PathBuf {
        let built = env::var_os("PETANOTIFY")
            .map_or(env!("CARGO_BIN_EXE_petanotify").into(), PathBuf::from);
        if !self.nobody {
            return built;
        }
        let copy = self.folder.path().join("bin/petanotify");
        if !copy.exists() {
            let _nobody_starts = PROGRAMS.write();
            fs::copy(built, &copy).unwrap();
        }
        copy
    }

    fn remember(&self, arguments: &[&str], run: &Run) {
        let mut history = self.history.lock().unwrap();
        let _ = writeln!(
            history,
            "$ petanotify {}\nexit {:?} signal {:?}\nstdout:\n{}stderr:\n{}",
            arguments.join(" "),
            run.code,
            run.signal,
            run.stdout,
            run.stderr
        );
    }

    fn report(&self) -> String {
        let config = fs::read(self.config_file()).unwrap_or_default();
        let mut report = format!(
            "\n===== runs\n{}\n===== configuration\n{}\n===== environment\n{:?}\n===== ceph\n{}\n===== consul\n{}\n===== relay\n{}\n===== state\n{}",
            self.history
                .lock()
                .unwrap_or_else(std::sync::PoisonError::into_inner),
            String::from_utf8_lossy(&config),
            self.environment,
            self.ceph.report(),
            self.consul.report(),
            self.relay.report(),
            self.all_state(),
        );
        for name in self.state_names() {
            let Ok(data) = fs::symlink_metadata(self.state_folder().join(&name)) else {
                continue;
            };
            let _ = writeln!(
                report,
                "{:o} {} {} {name}",
                data.mode(),
                data.uid(),
                data.len()
            );
        }
        report
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if thread::panicking() {
            println!("{}", self.report());
        }
    }
}

/// Reads an output to its end, and keeps the first 4 MiB.
fn reader(mut output: impl Read + Send + 'static) -> JoinHandle<String> {
    thread::spawn(move || {
        let mut bytes = Vec::new();
        let _ = output.by_ref().take(4 << 20).read_to_end(&mut bytes);
        let _ = std::io::copy(&mut output, &mut std::io::sink());
        String::from_utf8_lossy(&bytes).into_owned()
    })
}

/// Returns whether `text` matches `pattern`, in which `*` stands for any text.
pub(crate) fn matches_wildcard(text: &str, pattern: &str) -> bool {
    let mut parts = pattern.split('*');
    let first = parts.next().unwrap_or_default();
    let Some(mut rest) = text.strip_prefix(first) else {
        return false;
    };
    let mut last = None;
    for part in parts {
        if let Some(middle) = last.replace(part) {
            let middle: &str = middle;
            let Some(at) = rest.find(middle) else {
                return false;
            };
            rest = &rest[at + middle.len()..];
        }
    }
    last.map_or(rest.is_empty(), |end| rest.ends_with(end))
}

pub(crate) fn chmod(path: impl AsRef<Path>, mode: u32) {
    fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
}

pub(crate) fn mode(path: &Path) -> u32 {
    fs::metadata(path)
        .unwrap_or_else(|error| panic!("{}: {error}", path.display()))
        .permissions()
        .mode()
        & 0o7777
}

/// Fails a test that is marked `#[ignore = "needs root"]` if another user runs it.
#[track_caller]
pub(crate) fn require_root() {
    assert!(rustix::process::geteuid().is_root(), "this test needs root");
}

pub(crate) fn make_fifo(path: &Path) {
    let mode = rustix::fs::Mode::from_raw_mode(0o644);
    rustix::fs::mkfifoat(rustix::fs::CWD, path, mode).unwrap();
}
