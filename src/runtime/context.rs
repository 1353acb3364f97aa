//! What most commands need: the settings, the clock, the log and the way to Consul.

use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock, OnceLock};
use std::time::Duration;

use anyhow::anyhow;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde::Serialize;

use super::exit::CommandError;
use super::simulation::Simulation;
use crate::clients::ceph::Session;
use crate::clients::consul::Agent;
use crate::clients::resolver::Resolver;
use crate::config::environment::Environment;
use crate::config::{
    CheckName, HaMode, Language, Origin, Secret, Settings, key, locate, petasan, secret,
};
use crate::console::Console;
use crate::i18n::Catalog;
use crate::logging::Log;
use crate::mail::MailSource;
use crate::monitor::standby::{Primary, is_on_node};
use crate::state::file::{LoadedState, StateStore};
use crate::state::identity::state_file_beside;
use crate::state::{Clock, State};
use crate::terminal::Style;
use crate::transport::graph::Pace;

/// The default address of a Consul agent.
const CONSUL: (Ipv4Addr, u16) = (Ipv4Addr::LOCALHOST, 8500);

/// The time limit for connecting to the Consul agent on this machine. Without it, a firewall that
/// drops packets could delay the command for minutes.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(crate) struct Context {
    pub settings: Settings,
    pub environment: Environment,
    pub store: StateStore,
    pub state_option: bool,
    /// Set if `store` is beside the configured state file, which is that of another cluster.
    pub separation: Option<Separation>,
    /// Set for `check --dry-run`, which also works for a user who may not read the state.
    pub is_dry_run: bool,
    pub log: Log,
    pub style: Style,
    /// When the command started, without fractions of a millisecond.
    pub now: Timestamp,
    /// The same moment as `now`, together with the uptime of the machine. The uptime shows whether
    /// somebody has set the clock since the last pass.
    pub clock: Clock,
    /// The time zone for mails, `petanotify status` and the log. It is looked up only when it is
    /// needed, because that may be slow.
    pub zone: LazyLock<TimeZone, Box<dyn FnOnce() -> TimeZone + Send>>,
    /// The texts of mails in the configured language. The log uses them as well, so that it shows
    /// the subjects as they are in the mails.
    pub catalog: Arc<Catalog>,
    /// The texts in the other languages that recipients have.
    pub other_catalogs: Vec<Arc<Catalog>>,
    pub english: Catalog,
    pub agent: OnceLock<Result<Arc<Agent>, String>>,
    /// Only a pass gives it the addresses of earlier passes, so that all other commands show a
    /// broken name server.
    pub resolver: Resolver,
    pub pace: Pace,
    pub simulation: Option<Simulation>,
}

#[derive(Debug, Clone)]
pub(crate) struct Separation {
    pub regular_file: PathBuf,
    /// Set if the regular state would be shared with other nodes.
    pub would_share: bool,
    ha_mode: HaMode,
}

impl Context {
    /// Reads the clock. `catalog` has the texts of mails.
    pub(crate) fn new(
        mut settings: Settings,
        environment: Environment,
        store: StateStore,
        catalog: Catalog,
        style: Style,
        log: Log,
    ) -> Self {
        settings.is_on_petasan = Path::new(petasan::FOLDER).is_dir();
        let zone = settings.mail.time_zone.clone();
        let now = wall_clock();
        Context {
            settings,
            environment,
            store,
            state_option: false,
            separation: None,
            is_dry_run: false,
            log,
            style,
            now,
            clock: Clock {
                wall: now,
                uptime_ms: rustix::system::sysinfo().uptime.saturating_mul(1000),
            },
            zone: LazyLock::new(Box::new(|| zone.unwrap_or_else(TimeZone::system))),
            catalog: Arc::new(catalog),
            other_catalogs: Vec::new(),
            english: Catalog::builtin(Language::English),
            agent: OnceLock::new(),
            resolver: Resolver::new(now),
            pace: Pace::default(),
            simulation: None,
        }
    }

    /// Lets the next command run in `simulation`.
    pub(crate) fn simulate(&mut self, simulation: Simulation) {
        self.settings.is_on_petasan = false;
        self.now = simulation.now;
        self.clock = Clock {
            wall: self.now,
            // Both clocks advance together, so that the time does not seem to jump.
            uptime_ms: self.now.as_millisecond(),
        };
        let configured = self.settings.mail.time_zone.as_ref();
        let zone = configured.unwrap_or(&simulation.zone).clone();
        self.zone = LazyLock::new(Box::new(|| zone));
        self.store = StateStore::temporary(self.store.file().to_owned());
        if let Some(cluster) = &simulation.consul {
            let agent = Agent::simulated(&self.settings.consul, cluster.clone());
            self.agent = OnceLock::from(Ok(Arc::new(agent)));
        }
        self.simulation = Some(simulation);
    }

    pub(crate) fn console(&self) -> &Console {
        self.log.console()
    }

    pub(crate) fn print(&self, text: &str) -> Result<(), CommandError> {
        self.console().print(text)
    }

    pub(crate) fn print_json(&self, document: &impl Serialize) -> Result<(), CommandError> {
        self.console().print_json(document)
    }

    /// `None` stands for `mail.language`.
    pub(crate) fn catalog_in(&self, language: Option<Language>) -> Arc<Catalog> {
        let mut others = self.other_catalogs.iter();
        Arc::clone(
            others
                .find(|it| Some(it.language()) == language)
                .unwrap_or(&self.catalog),
        )
    }

    /// Returns the time now. [`Context::now`] is when the command started.
    pub(crate) fn current_time(&self) -> Timestamp {
        match &self.simulation {
            Some(simulation) => simulation.now,
            None => wall_clock(),
        }
    }

    pub(crate) fn is_on_petasan(&self) -> bool {
        self.settings.is_on_petasan
    }

    pub(crate) fn node_name(&self) -> String {
        match &self.simulation {
            Some(simulation) => simulation.node.clone(),
            None => rustix::system::uname().nodename().to_string_lossy().into(),
        }
    }

    /// Returns `ha.standby_for`, unless it names this node, which would then never send.
    pub(crate) fn standby_for(&self) -> Option<&str> {
        let primary = self.settings.ha.standby_for.as_deref();
        primary.filter(|it| !is_on_node(it, &self.node_name(), &self.settings.checks.hosts))
    }

    /// Returns a message for each name in the settings that has no effect in this cluster.
    pub(crate) fn unmatched_names(&self, state: &State) -> Vec<String> {
        let mut messages = state.cluster.unknown_names(&self.settings);
        if let (Some(own), None) = (&self.settings.ha.standby_for, self.standby_for()) {
            messages.push(format!(
                "ha.standby_for: {own} is this node, so it sends all alerts itself"
            ));
        }
        messages
    }

    /// Returns `None` unless this node is a standby.
    pub(crate) fn primary(&self, state: &State) -> Option<Primary> {
        Some(
            state
                .cluster
                .primary(self.standby_for()?, &self.settings.checks.hosts),
        )
    }

    /// Returns whether this node leaves alerts, reports and the heartbeat to its primary.
    pub(crate) fn stands_by(&self, state: &State) -> bool {
        self.primary(state) == Some(Primary::Up)
    }

    /// Returns a new session. It connects to Ceph only when it is used.
    pub(crate) fn ceph(&self) -> Session {
        let simulated = self
            .simulation
            .as_ref()
            .map(|it| (Arc::clone(&it.ceph), it.now));
        Session::new(&self.settings.ceph, &self.log).answered_by(simulated)
    }

    pub(crate) fn consul(&self) -> anyhow::Result<Arc<Agent>> {
        self.consul_with_timeout(Duration::MAX)
    }

    /// Returns the client for Consul. The first call creates the client, with `longest` as its time
    /// limit if that is shorter than `consul.timeout`. Later calls ignore `longest`.
    ///
    /// All parts of a command share this client. So the time limit applies to all their requests
    /// together, and a request that failed is not repeated.
    pub(crate) fn consul_with_timeout(&self, longest: Duration) -> anyhow::Result<Arc<Agent>> {
        let new = || {
            let mut consul = self.settings.consul.clone();
            consul.timeout = consul.timeout.min(longest);
            match Agent::new(&consul) {
                Ok(agent) => Ok(Arc::new(agent)),
                Err(error) => Err(format!("{error:#}")),
            }
        };
        let agent = self.agent.get_or_init(new).clone();
        agent.map_err(|message| anyhow!(message))
    }

    /// Turns off the check of nodes and the shared state if the cluster seems to have no Consul, and
    /// the mail settings do not come from there.
    pub(crate) fn disable_consul_if_absent(&mut self) {
        let is_undecided = self.settings.origin(key!("checks.nodes.enabled")) == Origin::Default;
        if is_undecided && !self.settings.lacks_own_mail() && self.seems_without_consul() {
            self.settings.checks.nodes = None;
            self.settings.ha.mode = HaMode::Off;
        }
    }

    /// Returns whether all of this is true: no setting names Consul or turns on the check of nodes,
    /// PetaSAN is not installed, no agent accepts connections, and no earlier pass has reached one.
    pub(crate) fn seems_without_consul(&self) -> bool {
        let is_unset = |key| self.settings.origin(key) == Origin::Default;
        is_unset(key!("consul.address"))
            && (is_unset(key!("checks.nodes.enabled")) || self.settings.checks.nodes.is_none())
            && !self.is_on_petasan()
            && TcpStream::connect_timeout(&CONSUL.into(), CONNECT_TIMEOUT).is_err()
            && (self.store.read(self.clock))
                .is_ok_and(|LoadedState { state, .. }| !has_reached_consul(&state))
    }

    /// Returns the configuration file as the state records it; empty if there is none.
    pub(crate) fn config_file(&self) -> String {
        let file = self.settings.config_file.as_deref();
        let whole = file.map(|it| std::path::absolute(it).unwrap_or_else(|_| it.to_owned()));
        whole.unwrap_or_default().to_string_lossy().into_owned()
    }

    /// Returns the value of `--config` that an advised command needs to find these settings.
    pub(crate) fn config_option(&self) -> Option<String> {
        let (file, absolute) = (self.settings.config_file.as_deref()?, self.config_file());
        let is_found = |path| locate::is_searched(path, &self.environment);
        (!is_found(file) && !is_found(Path::new(&absolute))).then(|| absolute.clone())
    }

    /// Changes to the state of a second cluster. It is not shared, because the state in Consul is
    /// that of the first.
    pub(crate) fn use_state_of_other_cluster(&mut self, file: PathBuf) {
        let separation = Separation {
            regular_file: self.store.file().to_owned(),
            would_share: self.shares_state(),
            ha_mode: self.settings.ha.mode,
        };
        self.separation.get_or_insert(separation);
        self.store = store_for(&self.environment, file);
        self.settings.ha.mode = HaMode::Off;
    }

    /// Undoes [`Context::use_state_of_other_cluster`], and returns the store that it has left.
    pub(crate) fn use_regular_state(&mut self) -> Option<StateStore> {
        let separation = self.separation.take()?;
        self.settings.ha.mode = separation.ha_mode;
        let regular = store_for(&self.environment, separation.regular_file);
        Some(std::mem::replace(&mut self.store, regular))
    }

    /// Returns where to send the heartbeat. The URL that systemd passes to all commands of the unit
    /// is for the first cluster. From another one, it would hide that the first is not checked.
    pub(crate) fn heartbeat_url(&self) -> Option<&Secret> {
        let url = self.settings.heartbeat.url.as_ref();
        let origin = self.settings.origin(key!("heartbeat.url_file"));
        let is_passed = matches!(origin, Origin::Environment(name) if name == secret::CREDENTIALS);
        let is_another_fsid = self.separation.as_ref().is_some_and(|it| {
            self.store.file() != state_file_beside(&it.regular_file, &self.config_file())
        });
        url.filter(|_| !(is_another_fsid || (is_passed && self.is_further_cluster())))
    }

    /// Returns whether both the configuration and the state are others than the service's own.
    pub(crate) fn is_further_cluster(&self) -> bool {
        let environment = &self.environment;
        let config = self.settings.config_file.as_deref();
        let (state, _) = locate::state_file(environment, None);
        config.is_some_and(|it| !locate::is_searched(it, environment))
            && self.store.file() != state
            && (state.exists() || locate::config_in_use(None, environment).is_some())
    }

    pub(crate) fn import_cache_path(&self) -> PathBuf {
        self.store.file().with_file_name("petasan-import.json")
    }

    pub(crate) fn mail_source<'a>(&self, state: &'a State) -> MailSource<'a> {
        state.mail_source(self.now)
    }
}

pub(crate) fn store_for(environment: &Environment, file: PathBuf) -> StateStore {
    let second_place = locate::fallback_state_file(environment, &file);
    StateStore::new(file, second_place)
}

/// Returns the current time without fractions of a millisecond, so that people can read and edit it
/// in the state file.
pub(crate) fn wall_clock() -> Timestamp {
    let now = Timestamp::now();
    Timestamp::from_millisecond(now.as_millisecond()).unwrap_or(now)
}

/// Returns whether an earlier pass has reached Consul. Only Consul knows the nodes, so it must have
/// answered if the check of nodes has ever found one.
fn has_reached_consul(state: &State) -> bool {
    let nodes = state.cluster.checks.get(&CheckName::Nodes);
    state.replica.last_quorum.is_some() || nodes.is_some_and(|nodes| nodes.total > 0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::monitor::cluster::{self, CheckResult};

    #[test]
    fn check_of_nodes_that_always_failed_is_no_sign_of_a_consul() {
        let mut state = State::default();
        assert!(!has_reached_consul(&state));
        for (total, is_reached) in [(0, false), (5, true)] {
            let outcome = CheckResult {
                state: cluster::CheckState::Unknown,
                since: Timestamp::UNIX_EPOCH,
                total,
                left_out: Vec::new(),
                error: Some("connection refused".to_owned()),
            };
            state.cluster.checks.insert(CheckName::Nodes, outcome);
            assert_eq!(has_reached_consul(&state), is_reached, "{total}");
        }
    }
}
