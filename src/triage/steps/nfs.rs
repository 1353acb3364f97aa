//! The steps for cephadm's NFS services that do not answer.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::net::SocketAddr;

use super::list::{Context, StepList};
use crate::facts::{Gateway, GatewayKind};
use crate::monitor::cluster::Cluster;
use crate::monitor::memory::nfs::{MissingPart, NfsService, NfsServices, NfsStatus};
use crate::monitor::problems::entity::Name;
use crate::text::is_same_machine;
use crate::triage::action::{Action, Step};
use crate::triage::services::{MissingGateways, may_start_daemons_on};
use crate::triage::shell::{self, Command, Word};

/// The missing daemons, by what helps them.
#[derive(Default)]
struct Faults<'a> {
    /// The hosts that are reached, but that cephadm still calls offline.
    returned_hosts: BTreeSet<Name>,
    /// The service and the host of each server that hangs or refuses, the latest failure first.
    servers: Vec<(&'a Name, Name)>,
    ingresses: Vec<&'a Name>,
    is_ingress_in_doubt: bool,
    unreachable: Vec<(Gateway, SocketAddr)>,
    without_server: Vec<Name>,
}

impl<'a> Faults<'a> {
    fn find(cluster: &'a Cluster) -> Self {
        let startable = MissingGateways::of(cluster, GatewayKind::Nfs).startable;
        let is_blocked = |since| cluster.assessment().is_storage_blocked_at(since);
        let mut services: Vec<_> = cluster.nfs.leading_problems().collect();
        // No restart helps a server that waits for its storage.
        services.retain(|(_, it)| !it.last_failure().is_some_and(is_blocked));
        services.sort_by_key(|(_, it)| Reverse(it.last_failure()));
        let mut faults = Faults::default();
        for (name, service) in services {
            faults.add(name, service, &startable);
        }
        faults
    }

    fn add(&mut self, name: &'a Name, service: &NfsService, startable: &[&Gateway]) {
        let is_a_server_silent = service
            .missing
            .iter()
            .any(|it| matches!(it.part(), MissingPart::Server { .. }));
        for daemon in service
            .missing
            .iter()
            .filter(|it| startable.contains(&&it.gateway))
        {
            match daemon.part() {
                MissingPart::NoServerListed => self.without_server.push(name.clone()),
                MissingPart::Server { address, .. } | MissingPart::Ingress { address }
                    if daemon.is_unreachable =>
                {
                    self.unreachable.push((daemon.gateway.clone(), address));
                }
                MissingPart::Server { host, .. } => {
                    self.returned_hosts
                        .extend(daemon.is_host_offline.then(|| Name::from(host)));
                    self.servers.push((name, host.into()));
                }
                // haproxy may have passed this node's call to the silent server.
                MissingPart::Ingress { .. } if is_a_server_silent => {
                    self.is_ingress_in_doubt = true
                }
                MissingPart::Ingress { .. } => self.ingresses.push(name),
            }
        }
    }
}

pub(super) fn add_steps(context: Context<'_>, steps: &mut StepList) {
    let (nfs, faults) = (&context.cluster.nfs, Faults::find(context.cluster));
    steps.extend(check(&faults.returned_hosts, Action::CheckReturnedNfsHosts));
    if !faults.servers.is_empty() {
        let restart = Action::RestartNfsServers {
            count: faults.servers.len(),
            hits_others: faults
                .servers
                .iter()
                .any(|(service, host)| hits_others(nfs, service, host)),
        };
        steps.push(restart.running(shell::restart_nfs_servers(&faults.servers)));
        let services: BTreeSet<&Name> = faults.servers.iter().map(|(it, _)| *it).collect();
        let starts: Vec<Command> = services
            .into_iter()
            .filter(|name| nfs.get(name).is_some_and(|it| !it.spec.is_unmanaged))
            .map(|name| Command::StartService(service_word(name)))
            .collect();
        if !starts.is_empty() {
            steps.push(Action::StartUnloadedNfsServers.running(starts));
        }
    }
    let restarts: Vec<Command> = (faults.ingresses.iter())
        .filter_map(|name| restart_ingress(nfs.get(name)?))
        .collect();
    let is_any_left = restarts.len() < faults.ingresses.len();
    if !restarts.is_empty() {
        steps.push(Action::RestartNfsIngress.running(restarts));
    }
    if is_any_left {
        steps.push(Action::RestartNfsIngressDaemons.quoting(Command::ListDaemons));
    }
    if !faults.unreachable.is_empty() {
        steps.push(Action::CheckWayToNfs(
            context.own_node.into(),
            faults.unreachable,
        ));
    }
    if faults.is_ingress_in_doubt {
        steps.push(Action::CheckNfsIngress.quoting(Command::ListDaemons));
    }
    if !faults.without_server.is_empty() {
        steps.push(Action::FindNfsServers(faults.without_server).quoting(Command::CephadmLog));
    }
    let off = hosts_off(context.cluster);
    steps.extend(check(&off, Action::CheckNfsHostsAfterBoot));

    // A service on a host that is or was off is silent for a known reason.
    if off.is_empty() && faults.returned_hosts.is_empty() {
        let lost = nfs.with_status(NfsStatus::Lost);
        let mut silent = faults
            .servers
            .iter()
            .map(|(it, _)| *it)
            .chain(faults.ingresses);
        let command = silent
            .find(|it| lost.contains(it))
            .map(|it| Command::Acknowledge(service_word(it)));
        steps.defer(command.map(|it| Action::AcknowledgeStoppedNfs.quoting(it)));
    }
}

/// The mail that powers a host on may leave before NFS has an alert, and the next an hour later.
pub(super) fn check_hosts_after_boot(cluster: &Cluster, steps: &StepList) -> Option<Step> {
    let off = hosts_off(cluster);
    let is_booted = steps
        .nodes_to_start()
        .flatten()
        .any(|node| off.iter().any(|it| is_same_machine(&it.0, &node.0)));
    check(&off, Action::CheckNfsHostsAfterBoot).filter(|_| is_booted)
}

/// Returns the hosts of missing servers that must boot first.
fn hosts_off(cluster: &Cluster) -> BTreeSet<Name> {
    let missing = cluster.nfs.all().flat_map(|(_, it)| &it.missing);
    let hosts = missing.filter_map(|daemon| {
        let host = Name::from(daemon.gateway.host.as_ref()?);
        let is_off = (daemon.is_unreachable && daemon.is_host_offline)
            || cluster.situation().machine(&host).seems_switched_off();
        (is_off && may_start_daemons_on(cluster, &host.0)).then_some(host)
    });
    hosts.collect()
}

fn check(hosts: &BTreeSet<Name>, action: fn(Vec<Name>) -> Action) -> Option<Step> {
    let commands = hosts.iter().map(|it| Command::CheckHost(it.into()));
    (!hosts.is_empty()).then(|| action(hosts.iter().cloned().collect()).running(commands))
}

/// Returns `None` if cephadm has not named the ingress, or would not restart it.
fn restart_ingress(service: &NfsService) -> Option<Command> {
    let spec = &service.spec;
    let name = spec
        .ingress
        .clone()
        .filter(|_| !spec.is_ingress_unmanaged)?;
    Some(Command::RestartIngress(Word::new(name)))
}

fn service_word(name: &Name) -> Word {
    Word::new(format!("nfs.{}", name.0))
}

/// Returns whether the pattern for the units of a service also matches a server that is not missing.
/// The pattern for `homes` matches the units of `homes.old`, too.
fn hits_others(nfs: &NfsServices, service: &Name, host: &Name) -> bool {
    let prefix = format!("{}.", service.0);
    let mut matching = nfs
        .all()
        .filter(|(name, _)| *name == service || name.0.starts_with(&prefix));
    matching.any(|(_, other)| {
        let mut on_host = other
            .servers()
            .filter(|it| it.server_host() == Some(&host.0));
        on_host.any(|server| other.missing.iter().all(|it| !it.is_at(server)))
    })
}
