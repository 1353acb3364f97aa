//! The steps for Consul, and for the iSCSI disks that PetaSAN coordinates through it.

use std::collections::BTreeSet;

use super::list::Context;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::iscsi_fault::IscsiFault;
use crate::text::name::Name;
use crate::triage::action::{Action, ConsulCase, Step};
use crate::triage::groups::CauseGroup;
use crate::triage::shell::Command;
use crate::triage::silences::SilencedFailure;

/// Returns `None` if `on` is empty.
pub(super) fn start(context: Context<'_>, on: Vec<Name>, case: ConsulCase) -> Option<Step> {
    let is_on_petasan = context.platform.is_petasan;
    (!on.is_empty()).then(|| {
        Action::StartConsul {
            on,
            case,
            is_on_petasan,
        }
        .running([context.platform.restart_consul()])
    })
}

pub(super) fn start_agents(context: Context<'_>, fault: &CauseGroup<'_>) -> Option<Step> {
    start(context, names(fault), ConsulCase::Agents)
}

/// The servers on machines that run come first, because they are back sooner.
pub(super) fn start_servers(context: Context<'_>) -> Vec<Step> {
    let cluster = context.cluster;
    let servers = cluster.situation().consul_servers();
    if servers.members.is_empty() {
        return vec![Action::FindConsulServers.quoting(Command::ConsulMembers)];
    }
    if servers.missing.is_empty() {
        let commands = [Command::ConsulPeers, context.platform.consul_log()];
        return vec![Action::CheckConsulElection.running(commands)];
    }
    let (off, running): (Vec<_>, Vec<_>) = servers
        .missing
        .iter()
        .cloned()
        .partition(|it| cluster.situation().machine(it).seems_switched_off());
    let of_running = ConsulCase::Servers {
        has_iscsi_disks: !cluster.services.iscsi.running.is_empty(),
    };
    let of_off = ConsulCase::ServersOff {
        // Work on a machine need not be interrupted if the other servers are a majority.
        may_others_suffice: !running.is_empty() && servers.survives_loss_of(off.len()),
        is_silenced: SilencedFailure::find(cluster).is_some(),
    };
    start(context, running, of_running)
        .into_iter()
        .chain(start(context, off, of_off))
        .collect()
}

pub(super) fn serve_iscsi_disks(
    context: Context<'_>,
    fault: &CauseGroup<'_>,
    kind: &IscsiFault,
) -> Vec<Step> {
    match kind {
        IscsiFault::Leaderless => start_servers(context),
        IscsiFault::Forgotten => vec![Action::StartIscsiDisks(names(fault)).into()],
        IscsiFault::FencingOff => vec![Action::TurnFencingOn.into()],
        IscsiFault::Unserved(_) | IscsiFault::FewPaths(_) => {
            let served_last = fault
                .entities
                .iter()
                .filter_map(|(_, disk)| match &disk.detail {
                    ProblemDetail::Iscsi(IscsiFault::Unserved(nodes)) => Some(nodes),
                    _ => None,
                });
            let nodes: BTreeSet<Name> = served_last.flatten().cloned().collect();
            vec![Action::StartIscsiService(Vec::from_iter(nodes)).running([Command::StartIscsi])]
        }
    }
}

fn names(fault: &CauseGroup<'_>) -> Vec<Name> {
    fault.names().into_iter().map(Name::from).collect()
}
