//! What an alert can ask its reader to do. [`wording::steps`](crate::wording::steps) has the words
//! for each action.

use strum::{IntoStaticStr, VariantNames};

use super::shell::{self, Command, Line, Needs, QuotaKind};
use crate::crush::room::Shortage;
use crate::facts::{Application, DiskRole, Domain, Flag, Gateway, OsdId};
use crate::monitor::codes::CodeStep;
use crate::monitor::codes::details::Names;
use crate::text::name::Name;

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Step {
    pub action: Action,
    /// The commands that the sentence itself names, as `$command` and `$command2`.
    pub quoted: Vec<Command>,
    /// The commands that are listed below the sentence.
    pub lines: Vec<Line>,
    /// Set if the nodes must start one after the other, see [`Action::nodes_to_start`].
    pub is_staggered: bool,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Action {
    /// A step that the table of health codes prescribes.
    OfCode(CodeStep, Box<Names>),
    AskCeph,
    ReadHealthDetail,
    CheckConfiguration(Name),
    RenewClientSecret,
    ReadServiceLog(Name),
    RestoreLabels(Name),

    // Machines.
    PowerOn(Vec<Name>, Consent),
    CheckFailureDomains(Vec<Domain>),
    CheckSharedCause,
    /// These machines run, but all their OSDs are down.
    CheckRunningMachines(Vec<Name>),
    /// They still ran when their OSDs ended, but nothing on them answers now.
    CheckSilentMachines(Vec<Name>),
    CheckOwnNetwork(Name),
    CheckHostNetwork(Name),
    CheckSuspectHost(Name),
    ExitMaintenanceMode(Name, ExitCase),

    // Monitors and managers.
    StartMonitors(Vec<Name>),
    PowerOnMonitors(Vec<Name>),
    PowerOnSilencedMonitors(Vec<Name>),
    CheckMonitorHosts(Vec<Name>),
    KeepMonitorsUp {
        remaining: Vec<Name>,
        missing: Vec<Name>,
    },
    StartManagerOn(Vec<Name>),
    /// The hosts of the managers are unknown, so these monitors are the best guess.
    StartManagerBeside(Vec<Name>),
    RestartDeafManager,
    /// No counter of an OSD moves, so the OSDs may only look dead.
    RuleOutManager {
        is_missing: bool,
    },

    // OSDs and their disks.
    StartOsds {
        on: Vec<(Name, Vec<OsdId>)>,
        case: StartCase,
    },
    /// There is no certain command for these OSDs.
    StartOsdsByHand(Vec<OsdId>),
    /// The hosts in `except` are in maintenance mode.
    StartAllOsds {
        except: Vec<Name>,
    },
    StartRemainingOsds {
        except: Vec<Name>,
    },
    WatchHungOsds(Vec<OsdId>),
    RestartStuckOsd(OsdId, Name),
    StopFlappingOsds(Name),
    KeepOsdsStopped(Name),
    LookUpCrash(OsdId),
    ReplaceDestroyedOsds(Vec<OsdId>),
    CheckDisks(FaultyDisks),
    CheckSlowDisks(Vec<(OsdId, Option<Name>)>),
    CheckDiskController(Name),
    CheckUnreadableDisks(Vec<(OsdId, Option<Name>)>),
    ReplaceUnreadableDisks(Vec<OsdId>),
    /// The disk of these OSDs predicts its own failure.
    ReplaceFailingDisk(Vec<OsdId>),
    KeepDisksOfRemovedOsds {
        osds: Vec<OsdId>,
        hosts: Vec<Name>,
    },

    // Placement groups, recovery and flags.
    FindGroups,
    CheckNetworkThenManager,
    LowerMinSize(Name),
    RestoreMinSize(Name),
    MarkOut(Vec<OsdId>),
    MarkDown(Vec<OsdId>),
    ChangeRule(Name),
    UnsetNoup,
    UnsetNodown,
    UnsetRecoveryFlag(Flag),
    UnsetNooutOf(Name),
    UnsetOtherFlags,
    AddRoomForRecovery(Shortage),
    ListStuckGroups,
    CheckRecoverySettings,
    CheckOsdsBeforeUpgradeEnds,

    // Space.
    StopWriter(Name, Option<Application>),
    RaiseQuota {
        pool: Name,
        kind: QuotaKind,
        example: String,
        is_reached: bool,
    },
    /// The new ratio; `None` if the present one is unknown.
    RaiseFullRatio(Option<f64>),
    RestoreFullRatio(f64),
    CorrectLowRatio {
        percent: f64,
    },
    TurnBalancerOn,
    TurnBalancerOnIfOff,
    CheckRunningBalancer,
    Reweight(OsdId),
    CheckBalancerMode,
    MakeRoomIfBalancerFails,

    // File systems, gateways and other daemons.
    StartMetadataServers(Vec<Name>),
    StartMetadataServersAfterBoot(Vec<Name>),
    StartMetadataServersIfNone(Vec<Name>),
    RestartMetadataServer,
    OpenFileSystem(Name),
    WaitForReplay,
    CheckLaggyMetadataServer,
    CheckLateClients(Vec<Name>),
    StartGateways(Vec<Gateway>),
    StartGatewaysAfterBoot(Vec<Name>),
    ForgetGateways,
    /// cephadm deletes the key of a server on an offline host, and deploys it anew after this check.
    CheckReturnedNfsHosts(Vec<Name>),
    CheckNfsHostsAfterBoot(Vec<Name>),
    RestartNfsServers {
        count: usize,
        /// Set if the commands also restart servers that work.
        hits_others: bool,
    },
    /// Ceph 21 does not enable NFS units, so systemd forgets a dead one, and no pattern matches it.
    StartUnloadedNfsServers,
    AcknowledgeStopped(crate::facts::ServiceProtocol),
    RestartIngress,
    RestartIngressDaemons,
    CheckIngress,
    /// haproxy answers, but reaches no gateway.
    RestartGatewaysBehindIngress,
    CheckGatewaysBehindIngress,
    /// This node cannot reach these servers or virtual addresses.
    CheckWayTo(Name, Vec<(Gateway, std::net::SocketAddr)>),
    FindNfsServers(Vec<Name>),
    StartFailedDaemons(usize),

    // Consul and PetaSAN.
    StartConsul {
        on: Vec<Name>,
        case: ConsulCase,
        is_on_petasan: bool,
    },
    FindConsulServers,
    /// All servers are alive, but they elect no leader.
    CheckConsulElection,
    CheckConsulLeader,
    CheckConsulKeys,
    StartIscsiDisks(Vec<Name>),
    StartIscsiService(Vec<Name>),
    TurnFencingOn,
    RerunReplicationJob,
}

/// Whom to ask before a machine is powered on. Somebody may have their hands in it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Consent {
    /// Nothing suggests planned work.
    NotNeeded,
    /// Clients wait for the machine, so the work there must end as soon as that is safe.
    CallNow,
    /// The node is silenced, and clients do not need it.
    AskFirst,
    /// Its OSDs were stopped cleanly or are silenced, and clients do not need them.
    UnlessPlanned,
}

/// When to end cephadm's maintenance mode.
#[derive(Debug, Clone, Copy, PartialEq, Eq, IntoStaticStr, VariantNames)]
pub(crate) enum ExitCase {
    WhenDone,
    /// The mail is urgent, so the work there must end as soon as that is safe.
    Urgent,
    /// The command hangs until the monitors answer.
    NoMonitor,
}

/// What to keep in mind when starting OSDs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, IntoStaticStr, VariantNames)]
pub(crate) enum StartCase {
    Unknown,
    /// They were stopped cleanly, perhaps on purpose.
    Orderly,
    /// They were stopped cleanly, but clients wait for them.
    Needed,
    /// Like `Needed`, and their machine may be off.
    Off,
    /// Like `Orderly`, and their machine may be off.
    OffByPlan,
    Ended,
    /// They crash with the same error at each start.
    Looping,
    /// They have stopped answering, perhaps because of the network.
    Silent,
    /// They have stopped answering, although their machines answer.
    Hangs,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct FaultyDisks {
    pub osds: Vec<OsdId>,
    /// The number of disks. Several OSDs may share one.
    pub count: usize,
    /// The role of the first disk.
    pub role: DiskRole,
    /// Set only for a single disk.
    pub host: Option<Name>,
    pub may_hold_last_copy: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ConsulCase {
    Agents,
    /// The nodes count as down, but perhaps only their agents are.
    AgentsIfRunning,
    Servers {
        has_iscsi_disks: bool,
    },
    /// The machines of these servers must be powered on first.
    ServersOff {
        may_others_suffice: bool,
        is_silenced: bool,
    },
}

impl Action {
    /// Returns the nodes on which this starts PetaSAN's iSCSI service, by itself or through a boot.
    /// If two management nodes start it within a minute, PetaSAN deletes all its iSCSI disks from
    /// Consul. An empty list stands for nodes that are not known by name.
    pub(super) fn nodes_to_start(&self) -> Option<&[Name]> {
        match self {
            Action::PowerOn(nodes, _)
            | Action::PowerOnMonitors(nodes)
            | Action::PowerOnSilencedMonitors(nodes)
            | Action::StartIscsiService(nodes)
            | Action::StartConsul {
                on: nodes,
                case: ConsulCase::ServersOff { .. },
                ..
            } => Some(nodes),
            _ => None,
        }
    }

    /// Returns a step whose sentence names this command.
    pub(super) fn quoting(self, command: Command) -> Step {
        Step {
            quoted: vec![command],
            ..self.into()
        }
    }

    /// Returns a step that lists these commands below its sentence.
    pub(super) fn running(self, lines: impl IntoIterator<Item: Into<Line>>) -> Step {
        Step::from(self).running(lines)
    }
}

impl Step {
    /// See [`Command::with_config`].
    pub(super) fn with_config(mut self, file: Option<&str>) -> Step {
        let listed = self.lines.iter_mut().map(|line| &mut line.command);
        for command in self.quoted.iter_mut().chain(listed) {
            *command = command.clone().with_config(file);
        }
        self
    }

    pub(crate) fn of_code(step: CodeStep, names: Names) -> Step {
        Step {
            quoted: shell::of_code(step, &names),
            ..Action::OfCode(step, Box::new(names)).into()
        }
    }

    pub(super) fn running(mut self, lines: impl IntoIterator<Item: Into<Line>>) -> Step {
        self.lines.extend(lines.into_iter().map(Into::into));
        self
    }

    pub(crate) fn commands(&self) -> impl Iterator<Item = &Command> {
        let listed = self.lines.iter().map(|it| &it.command);
        self.quoted.iter().chain(listed)
    }

    /// Returns the part of Ceph without which a command of this step would hang.
    pub(super) fn needs(&self) -> Needs {
        self.commands()
            .map(Command::needs)
            .max()
            .unwrap_or(Needs::Nothing)
    }
}

impl From<Action> for Step {
    fn from(action: Action) -> Step {
        Step {
            action,
            quoted: Vec::new(),
            lines: Vec::new(),
            is_staggered: false,
        }
    }
}

impl From<CodeStep> for Step {
    fn from(step: CodeStep) -> Step {
        Step::of_code(step, Names::default())
    }
}
