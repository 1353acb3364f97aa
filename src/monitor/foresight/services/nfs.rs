//! Finds the servers on which each of cephadm's NFS services depends.

use std::collections::BTreeMap;

use super::{GatewaySubject, Member, Service, ServiceKind};
use crate::facts::{GatewayKind, NfsCalls, NfsEndpoint, NfsReply, Survey};
use crate::monitor::foresight::machines::Machines;
use crate::monitor::memory::nfs::{NfsService, NfsServices, NfsStatus};

/// What shows that a server of a service is up.
#[derive(Clone, Copy)]
enum SignOfLife {
    Answer,
    /// No server answers now, but a new firewall may keep only this node out.
    NoSignOfFailure,
    /// No server has ever answered this node.
    Listed,
}

impl SignOfLife {
    fn choose(survey: &Survey, endpoints: &[NfsEndpoint], known: Option<&NfsService>) -> Self {
        let answers = |it: &NfsEndpoint| survey.nfs.reply(it) == NfsReply::Answered;
        let can_judge = |it: &NfsService| it.has_server_answered() || it.status == NfsStatus::Lost;
        if endpoints.iter().any(|it| it.is_server() && answers(it)) {
            SignOfLife::Answer
        } else if known.is_some_and(can_judge) {
            SignOfLife::NoSignOfFailure
        } else {
            SignOfLife::Listed
        }
    }

    fn is_shown_by(self, server: &NfsEndpoint, calls: &NfsCalls) -> bool {
        match self {
            SignOfLife::Answer => calls.reply(server) == NfsReply::Answered,
            SignOfLife::NoSignOfFailure => {
                calls.reply(server) != NfsReply::Silent && !calls.is_offline(server)
            }
            SignOfLife::Listed => !calls.is_offline(server),
        }
    }
}

pub(super) fn find(survey: &Survey, known: &NfsServices, machines: &mut Machines) -> Vec<Service> {
    let mut services = Vec::new();
    for (name, endpoints) in &survey.nfs.services {
        let sign = SignOfLife::choose(survey, endpoints, known.get(&name.into()));
        let seems_up = |server: &NfsEndpoint| sign.is_shown_by(server, &survey.nfs);
        let runs = |server: &NfsEndpoint| {
            survey.nfs.reply(server) == NfsReply::Answered
                || (seems_up(server) && !survey.nfs.is_stopped(name, server))
        };
        // cephadm's report may be old, so it never leaves a service without a server to protect.
        let does_any_run = endpoints.iter().any(|it| it.is_server() && runs(it));
        // In the mode keepalive-only, servers share an address, and any one may be answering there.
        let mut by_address = BTreeMap::new();
        for server in endpoints {
            let Some(host) = server.server_host() else {
                continue;
            };
            let member = by_address
                .entry(server.address)
                .or_insert_with(|| Member::new(&format!("nfs.{name} on {host}"), None, false));
            member.machines.insert(machines.find_or_add(host));
            member.is_up |= if does_any_run {
                runs(server)
            } else {
                seems_up(server)
            };
        }
        let members: Vec<Member> = by_address.into_values().collect();
        // A service that is down or ignored needs no server, and so keeps no host from stopping.
        let is_served = members.iter().any(|it| it.is_up)
            || endpoints
                .iter()
                .any(|it| survey.nfs.reply(it) == NfsReply::Answered);
        let is_protected = is_served && !survey.is_nfs_ignored;
        let subject = GatewaySubject::format(GatewayKind::Nfs, Some(name));
        services.push(Service {
            needed: usize::from(is_protected),
            is_keepalive_only: survey.nfs.keepalive_only.contains(name),
            ..Service::new(ServiceKind::Gateways, &subject, members)
        });
    }
    services
}
