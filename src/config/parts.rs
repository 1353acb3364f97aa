//! The settings of the sections that have few rules of their own, such as `[ceph]` and `[metrics]`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use super::Secret;
use super::duration;
use super::hours::Hours;
use super::language::Language;

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Ceph {
    pub command: Vec<String>,
    pub conf: Option<PathBuf>,
    pub name: Option<String>,
    pub keyring: Option<PathBuf>,
    /// The file that an administrator sees. In the service, `keyring` may be systemd's copy of it.
    #[serde(skip)]
    pub original_keyring: Option<PathBuf>,
    /// `None` for another user's key, or if a new key could only be saved by overwriting others.
    #[serde(skip)]
    pub key_renewal: Option<KeyRenewal>,
    pub via: Via,
    /// The time limit for the questions that every pass asks.
    #[serde(with = "duration")]
    pub timeout: Duration,
    /// How long a pass that finds a new failure or restart waits for Ceph's figures to show it.
    #[serde(deserialize_with = "duration::or_off")]
    pub settle_timeout: Option<Duration>,
}

/// How an administrator saves a new key for `client.petanotify`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyRenewal {
    pub file: PathBuf,
    /// Set if the key may be that of another cluster than this machine's.
    pub conf: Option<PathBuf>,
}

impl Ceph {
    pub(crate) fn prefers_librados(&self) -> bool {
        match self.via {
            Via::Auto => self.command == ["ceph"],
            Via::Librados => true,
            Via::Cli => false,
        }
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Via {
    /// The library, and the command if the library fails or `ceph.command` is set.
    #[default]
    Auto,
    Librados,
    Cli,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Consul {
    /// The base URL without a trailing slash.
    pub address: String,
    #[serde(skip)]
    pub token: Option<Secret>,
    /// A PEM file with the certificate authorities to trust instead of those of the system.
    pub ca_file: Option<PathBuf>,
    /// Two PEM files: the certificate with which petanotify identifies itself to Consul, and its
    /// private key.
    #[serde(skip)]
    pub client_certificate: Option<(PathBuf, PathBuf)>,
    pub verify: bool,
    /// The time limit for all requests to Consul together in one pass.
    #[serde(with = "duration")]
    pub timeout: Duration,
    pub nodes_prefix: String,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
pub struct Ha {
    pub mode: HaMode,
    pub standby_for: Option<String>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum HaMode {
    /// Like `Consul` if petanotify uses Consul anyway, for example for the check of nodes.
    /// Otherwise like `Off`.
    #[default]
    Auto,
    /// The nodes share their state through Consul, and one node sends the mails for all.
    Consul,
    Off,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub struct Notify {
    pub recovery: bool,
    /// The time from the last mail to the first reminder of an unsolved problem. The time doubles
    /// with each further reminder. `None` turns reminders off.
    #[serde(deserialize_with = "duration::or_off")]
    pub remind_every: Option<Duration>,
    /// An alert is sent if a check could not run for this long.
    #[serde(with = "duration")]
    pub blind_after: Duration,
    /// How long a host in cephadm's maintenance mode is silenced.
    #[serde(deserialize_with = "duration::or_off")]
    pub maintenance_mode: Option<Duration>,
    #[serde(skip)]
    pub flapping: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Mail {
    pub html: bool,
    pub language: Language,
    pub link: Option<String>,
    pub template_dir: Option<PathBuf>,
    /// `None` means the time zone of the machine.
    #[serde(skip)]
    pub time_zone: Option<TimeZone>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Smtp {
    /// After this number of failed attempts, petanotify tries to send a mail only once an hour. The
    /// minimum is 1.
    pub max_attempts: u32,
}

/// The section `[fallback]`: a command such as `sendmail`, which gets a mail if no mail server has
/// accepted it.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Fallback {
    /// The program and its arguments. This list is never empty. The program reads the mail from
    /// standard input.
    pub command: Vec<String>,
    /// A mail is passed to the command if no mail server has accepted it for this long.
    #[serde(with = "duration")]
    pub after: Duration,
    /// After this time, the command is killed with all its child processes.
    #[serde(with = "duration")]
    pub timeout: Duration,
}

/// A silence that returns every week.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MaintenanceWindow {
    pub hours: Hours,
    /// `None` means that of `[mail]`.
    pub time_zone: Option<TimeZone>,
    /// Empty for all nodes.
    pub nodes: Vec<String>,
    pub why: Option<String>,
}

pub type Labels = BTreeMap<String, String>;

#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
pub struct Metrics {
    /// The metrics file for the node exporter of Prometheus. Its name must end in `.prom`. If this
    /// is `None`, no metrics are written.
    pub textfile: Option<PathBuf>,
    /// Where everybody may read the verdict for `status --nagios`. `None` stands for the runtime
    /// folder of the service.
    pub verdict_file: Option<PathBuf>,
    /// Labels for every series, by name.
    #[serde(skip)]
    pub labels: Labels,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Heartbeat {
    /// The URL that petanotify requests after each successful pass. It is a secret, because anybody
    /// who knows it could report a success and so hide a failure. `None` turns the heartbeat off.
    #[serde(skip)]
    pub url: Option<Secret>,
    pub fail: bool,
    /// The time limit for the whole request, from connecting to the last byte. The maximum is 30 s.
    #[serde(with = "duration")]
    pub timeout: Duration,
}
