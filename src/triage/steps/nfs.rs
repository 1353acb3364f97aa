//! The steps for cephadm's NFS services that do not answer.

use super::list::{Context, StepList};
use crate::facts::GatewayKind;
use crate::monitor::problems::entity::Name;
use crate::triage::action::Action;
use crate::triage::services::MissingGateways;
use crate::triage::shell::{self, Command, Word};

pub(super) fn add_steps(context: Context<'_>, steps: &mut StepList) {
    let cluster = context.cluster;
    let MissingGateways {
        startable,
        hosts_off,
    } = MissingGateways::of(cluster, GatewayKind::Nfs);
    let is_blocked = |since| cluster.assessment().is_storage_blocked_at(since);
    let mut services: Vec<_> = cluster.nfs.leading_problems().collect();
    // No restart helps a server that waits for its storage.
    services.retain(|(_, it)| !it.last_failure().is_some_and(is_blocked));
    services.sort_by_key(|(_, it)| std::cmp::Reverse(it.last_failure()));
    let (mut servers, mut ingresses, mut unreachable, mut unplaced) =
        (vec![], vec![], vec![], vec![]);
    for (name, service) in &services {
        for daemon in service
            .missing
            .iter()
            .filter(|it| startable.contains(&&it.gateway))
        {
            match (daemon.address, &daemon.gateway.host) {
                (None, _) => unplaced.push((*name).clone()),
                (Some(address), _) if daemon.is_unreachable => {
                    unreachable.push((daemon.gateway.clone(), address))
                }
                (Some(_), Some(host)) => servers.push((*name, Name::from(host))),
                (Some(_), None) => ingresses.push(Command::RestartIngress(Word::new(format!(
                    "ingress.nfs.{}",
                    name.0
                )))),
            }
        }
    }
    if !servers.is_empty() {
        steps.push(
            Action::RestartNfsServers(servers.len()).running(shell::restart_nfs_servers(&servers)),
        );
    }
    if !ingresses.is_empty() {
        steps.push(Action::RestartNfsIngress.running(ingresses));
    }
    if !unreachable.is_empty() {
        steps.push(Action::CheckWayToNfs(context.own_node.into(), unreachable));
    }
    if !unplaced.is_empty() {
        steps.push(Action::FindNfsServers(unplaced).quoting(Command::CephadmLog));
    }
    if !services.is_empty() && startable.is_empty() && !hosts_off.is_empty() {
        steps.push(Action::StartGatewaysAfterBoot(Vec::from_iter(hosts_off)));
    }
}
