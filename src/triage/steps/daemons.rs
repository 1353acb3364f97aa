//! The steps that start monitors, managers, metadata servers and gateways.

use std::collections::BTreeSet;

use super::list::{Context, StepList};
use crate::facts::{Closure, Gateway, GatewayKind};
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::services::Services;
use crate::monitor::cluster::services::gateways::names::names_to_forget;
use crate::monitor::codes::{CodeStep, details};
use crate::monitor::problems::finding::Finding;
use crate::text::name::Name;
use crate::triage::action::{Action, Step};
use crate::triage::services::needed_metadata_servers;
use crate::triage::services::{
    MissingGateways, StartHosts, closed_file_systems, file_systems_of, may_start_daemons_on,
};
use crate::triage::shell::{Command, Instance};

/// Monitors on machines that run are preferred. A machine that is down has a step of its own, unless
/// it is silenced or acknowledged.
pub(super) fn start_monitors(
    Context {
        cluster, platform, ..
    }: Context<'_>,
) -> Step {
    let StartHosts { names, are_off } =
        StartHosts::among(cluster, cluster.situation().monitors().missing);
    let lines = platform.start_monitors(&names);
    if names.is_empty() {
        CodeStep::StartMonitor.into()
    } else if are_off {
        Action::PowerOnMonitors(names).running(lines)
    } else {
        Action::StartMonitors(names).running(lines)
    }
}

pub(super) fn keep_monitors_up(cluster: &Cluster) -> Action {
    let monitors = cluster.situation().monitors();
    Action::KeepMonitorsUp {
        remaining: monitors.remaining().cloned().collect(),
        missing: Vec::from_iter(monitors.missing),
    }
}

pub(super) fn start_manager(context: Context<'_>) -> Step {
    let topology = &context.cluster.machines.topology;
    let is_usable = |host: &Name| may_start_daemons_on(&context.cluster.work, &host.0);
    let known = || {
        topology
            .daemons_of("mgr")
            .filter(|(_, it)| is_usable(&it.host))
    };
    let hosts: BTreeSet<_> = known().map(|(_, it)| it.host.clone()).collect();
    let action = if hosts.is_empty() {
        Action::StartManagerBeside(
            topology
                .monitors
                .iter()
                .filter(|it| is_usable(it))
                .cloned()
                .collect(),
        )
    } else {
        Action::StartManagerOn(Vec::from_iter(hosts))
    };
    let managers = known().map(|(id, it)| Instance {
        id: id.to_owned(),
        host: &it.host.0,
        may_hang: true,
    });
    action.running(
        context
            .platform
            .start_managers(&managers.collect::<Vec<_>>()),
    )
}

pub(super) fn start_metadata_servers(
    Context {
        cluster, platform, ..
    }: Context<'_>,
    finding: &Finding,
) -> Step {
    let StartHosts { names, are_off } = StartHosts::of_metadata_servers(cluster);
    let step: Step = if names.is_empty() {
        CodeStep::StartMds.into()
    } else if are_off {
        Action::StartMetadataServersAfterBoot(names).into()
    } else {
        Action::StartMetadataServers(names).into()
    };
    step.running(platform.start_metadata_servers(&metadata_servers(cluster, finding)))
}

pub(super) fn add_steps_for_degraded_file_system(
    context: Context<'_>,
    finding: &Finding,
    steps: &mut StepList,
) {
    steps.extend([
        Step::from(CodeStep::FsDegraded),
        Action::WaitForReplay.into(),
    ]);
    start_metadata_servers_if_none(context, finding, steps);
}

pub(super) fn start_metadata_servers_if_none(
    Context {
        cluster, platform, ..
    }: Context<'_>,
    finding: &Finding,
    steps: &mut StepList,
) {
    let lines = platform.start_metadata_servers(&metadata_servers(cluster, finding));
    // The step of a worse health check may already start the metadata servers.
    if !steps.already_runs(&lines) {
        steps.push(
            Action::StartMetadataServersIfNone(StartHosts::of_metadata_servers(cluster).names)
                .running(lines),
        );
    }
}

/// A metadata server stays read-only until it is restarted.
pub(super) fn restart_metadata_server(context: Context<'_>, finding: &Finding) -> Step {
    let name = finding
        .details
        .iter()
        .find_map(|it| details::metadata_server(it));
    let known = context
        .cluster
        .machines
        .topology
        .daemons_of("mds")
        .find(|(id, _)| Some(*id) == name);
    let host = known.map(|(_, server)| &server.host);
    Action::RestartMetadataServer
        .running(name.and_then(|it| context.platform.restart_metadata_server(it, host)))
}

pub(super) fn add_steps_for_gateways(
    context: Context<'_>,
    kind: GatewayKind,
    steps: &mut StepList,
) {
    let MissingGateways {
        startable,
        hosts_off,
    } = MissingGateways::of(context.cluster, kind);
    // A gateway on a host that is off is missing for a known reason.
    let is_unexplained = hosts_off.is_empty() && !startable.is_empty();
    steps.defer(
        is_unexplained.then(|| forget_gateways(&context.cluster.services, kind, &startable)),
    );
    let instances: Option<Vec<_>> = startable.iter().map(|it| s3_instance(it)).collect();
    let action = if startable.is_empty() && !hosts_off.is_empty() {
        Action::StartGatewaysAfterBoot(Vec::from_iter(hosts_off))
    } else {
        Action::StartGateways(startable.into_iter().cloned().collect())
    };
    let lines = (kind == GatewayKind::Rgw).then(|| {
        context
            .platform
            .start_s3_gateways(&instances.unwrap_or_default())
    });
    steps.push(action.running(lines.unwrap_or_default()));
}

/// Each gateway has its own command, so that a dead one is not forgotten along with a removed one.
fn forget_gateways(services: &Services, kind: GatewayKind, missing: &[&Gateway]) -> Step {
    /// More gateways than this share their commands.
    const MAX_COMMANDS: usize = 5;
    let missing: BTreeSet<&Gateway> = missing.iter().copied().collect();
    let is_wanted = |of_kind, gateway: &Gateway| of_kind == kind && missing.contains(gateway);
    let names = Vec::from_iter(names_to_forget(&services.gateways, is_wanted));
    let chunks = names.chunks(names.len().div_ceil(MAX_COMMANDS).max(1));
    Action::ForgetGateways.running(chunks.map(|it| Command::Forget(it.to_vec())))
}

/// The service map has the name of the key without `client.rgw.`, or else without `client.`.
fn s3_instance(gateway: &Gateway) -> Option<Instance<'_>> {
    let (id, host) = gateway.id.as_deref().zip(gateway.host.as_deref())?;
    let prefix = if id.starts_with("radosgw.") {
        ""
    } else {
        "rgw."
    };
    Some(Instance {
        id: format!("{prefix}{id}"),
        host,
        may_hang: true,
    })
}

/// A restart would disturb a server that replays its journal, or serves another file system.
fn metadata_servers<'a>(cluster: &'a Cluster, finding: &Finding) -> Vec<Instance<'a>> {
    let hosts = StartHosts::of_metadata_servers(cluster).names;
    let servers = needed_metadata_servers(cluster).filter(|(_, it)| hosts.contains(&it.host));
    servers
        .map(|(id, it)| Instance {
            id: id.to_owned(),
            host: &it.host.0,
            may_hang: it.is_missing || finding.laggy_servers.iter().any(|laggy| laggy == id),
        })
        .collect()
}

/// Returns whether these steps are about all file systems of the finding.
pub(super) fn open_file_systems(
    cluster: &Cluster,
    finding: &Finding,
    steps: &mut StepList,
) -> bool {
    let closed = closed_file_systems(cluster, finding);
    for (name, closure) in &closed {
        let command = match closure {
            Closure::Down => Command::SetFileSystemUp,
            Closure::NotJoinable => Command::SetJoinable,
        };
        steps.push(Action::OpenFileSystem(name.clone()).quoting(command(name.into())));
    }
    !closed.is_empty() && closed.len() >= file_systems_of(&cluster.diagnosis, finding).len()
}
