//! The steps for NFS services and virtual addresses that do not answer.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::net::SocketAddr;

use super::list::{Context, StepList};
use crate::facts::{Gateway, ServiceProtocol, ServiceSpec};
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::services::probed::{
    MissingPart, ProbeStatus, ProbedService, ProbedServices,
};
use crate::text::is_same_machine;
use crate::text::name::Name;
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
    /// The ingresses that reach no gateway.
    without_backend: Vec<&'a Name>,
    unreachable: Vec<(Gateway, SocketAddr)>,
    without_server: Vec<Name>,
}

impl<'a> Faults<'a> {
    fn find(cluster: &'a Cluster, protocol: ServiceProtocol) -> Self {
        let startable = MissingGateways::of(cluster, protocol.gateway_kind()).startable;
        let is_blocked = |since| cluster.assessment().is_storage_blocked_at(protocol, since);
        let mut services: Vec<_> = cluster
            .services
            .called(protocol)
            .leading_problems()
            .collect();
        // No restart helps a server that waits for its storage.
        services.retain(|(_, it)| !it.last_failure().is_some_and(is_blocked));
        services.sort_by_key(|(_, it)| Reverse(it.last_failure()));
        let mut faults = Faults::default();
        for (name, service) in services {
            faults.add(name, service, &startable);
        }
        faults
    }

    fn add(&mut self, name: &'a Name, service: &ProbedService, startable: &[&Gateway]) {
        if service.lacks_keepalived {
            self.ingresses.push(name);
            self.is_ingress_in_doubt = true;
            return;
        }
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
                MissingPart::Ingress { .. } if daemon.lacks_backend => {
                    self.without_backend.push(name)
                }
                MissingPart::Ingress { .. } => self.ingresses.push(name),
            }
        }
        // An ingress may have several virtual addresses.
        self.ingresses.dedup();
        self.without_backend.dedup();
    }
}

pub(super) fn add_steps(context: Context<'_>, protocol: ServiceProtocol, steps: &mut StepList) {
    let cluster = context.cluster;
    let (services, faults) = (
        cluster.services.called(protocol),
        Faults::find(cluster, protocol),
    );
    steps.extend(check(&faults.returned_hosts, Action::CheckReturnedNfsHosts));
    restart_servers(services, &faults.servers, steps);
    let specs = |names: &[&Name]| -> Vec<&ServiceSpec> {
        let found = names.iter().filter_map(|name| services.get(name));
        found.map(|it| &it.spec).collect()
    };
    let ingresses = specs(&faults.ingresses).into_iter();
    steps.extend(restart(
        ingresses.map(|it| it.ingress.as_ref().filter(|_| !it.is_ingress_unmanaged)),
        [Action::RestartIngress, Action::RestartIngressDaemons],
    ));
    let backends = specs(&faults.without_backend).into_iter();
    steps.extend(restart(
        backends.map(|it| it.backend.as_ref().filter(|_| !it.is_unmanaged)),
        [
            Action::RestartGatewaysBehindIngress,
            Action::CheckGatewaysBehindIngress,
        ],
    ));
    if !faults.unreachable.is_empty() {
        steps.push(Action::CheckWayTo(
            context.own_node.into(),
            faults.unreachable,
        ));
    }
    if faults.is_ingress_in_doubt {
        steps.push(Action::CheckIngress.quoting(Command::ListDaemons));
    }
    if !faults.without_server.is_empty() {
        steps.push(Action::FindNfsServers(faults.without_server).quoting(Command::CephadmLog));
    }
    let off = hosts_off(cluster, services);
    steps.extend(check(&off, Action::CheckNfsHostsAfterBoot));

    // A service on a host that is or was off is silent for a known reason.
    if off.is_empty() && faults.returned_hosts.is_empty() {
        let lost = services.with_status(ProbeStatus::Lost);
        let mut silent = faults
            .servers
            .iter()
            .map(|(it, _)| *it)
            .chain(faults.ingresses);
        let command = silent
            .find(|it| lost.contains(it))
            .map(|it| Command::Acknowledge(service_word(protocol, it)));
        steps.defer(command.map(|it| Action::AcknowledgeStopped(protocol).quoting(it)));
    }
}

fn restart_servers(nfs: &ProbedServices, servers: &[(&Name, Name)], steps: &mut StepList) {
    if servers.is_empty() {
        return;
    }
    let restart = Action::RestartNfsServers {
        count: servers.len(),
        hits_others: (servers.iter()).any(|(service, host)| hits_others(nfs, service, host)),
    };
    steps.push(restart.running(shell::restart_nfs_servers(servers)));
    let services: BTreeSet<&Name> = servers.iter().map(|(it, _)| *it).collect();
    let starts: Vec<Command> = services
        .into_iter()
        .filter(|name| nfs.get(name).is_some_and(|it| !it.spec.is_unmanaged))
        .map(|name| Command::StartService(service_word(ServiceProtocol::Nfs, name)))
        .collect();
    if !starts.is_empty() {
        steps.push(Action::StartUnloadedNfsServers.running(starts));
    }
}

/// Takes cephadm's names of services, with `None` for one that it has not named, or would not restart.
fn restart<'a>(
    services: impl Iterator<Item = Option<&'a String>>,
    [by_cephadm, by_hand]: [Action; 2],
) -> impl Iterator<Item = Step> {
    let services: Vec<_> = services.collect();
    let named = services.iter().flatten();
    let commands: Vec<_> = named
        .map(|it| Command::RestartService(Word::new(it)))
        .collect();
    let managed = (!commands.is_empty()).then(|| by_cephadm.running(commands));
    let others = (services.contains(&None)).then(|| by_hand.quoting(Command::ListDaemons));
    managed.into_iter().chain(others)
}

/// The mail that powers a host on may leave before NFS has an alert, and the next an hour later.
pub(super) fn check_hosts_after_boot(cluster: &Cluster, steps: &StepList) -> Option<Step> {
    let off = hosts_off(cluster, &cluster.services.nfs);
    let is_booted = steps
        .nodes_to_start()
        .flatten()
        .any(|node| off.iter().any(|it| is_same_machine(&it.0, &node.0)));
    check(&off, Action::CheckNfsHostsAfterBoot).filter(|_| is_booted)
}

/// Returns the hosts of missing servers that must boot first.
fn hosts_off(cluster: &Cluster, services: &ProbedServices) -> BTreeSet<Name> {
    let missing = services.all().flat_map(|(_, it)| &it.missing);
    let hosts = missing.filter_map(|daemon| {
        let host = Name::from(daemon.gateway.host.as_ref()?);
        let is_off = (daemon.is_unreachable && daemon.is_host_offline)
            || cluster.situation().machine(&host).seems_switched_off();
        (is_off && may_start_daemons_on(&cluster.work, &host.0)).then_some(host)
    });
    hosts.collect()
}

fn check(hosts: &BTreeSet<Name>, action: fn(Vec<Name>) -> Action) -> Option<Step> {
    let commands = hosts.iter().map(|it| Command::CheckHost(it.into()));
    (!hosts.is_empty()).then(|| action(hosts.iter().cloned().collect()).running(commands))
}

fn service_word(protocol: ServiceProtocol, name: &Name) -> Word {
    Word::new([protocol.prefix(), &name.0].concat())
}

/// Returns whether the pattern for the units of a service also matches a server that is not missing.
/// The pattern for `homes` matches the units of `homes.old`, too.
fn hits_others(nfs: &ProbedServices, service: &Name, host: &Name) -> bool {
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
