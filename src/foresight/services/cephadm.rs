//! Finds the daemons on which each of cephadm's NFS services and ingresses depends.

use std::collections::BTreeMap;

use super::{GatewaySubject, Member, Service, ServiceKind};
use crate::facts::{
    CallReply, Calls, DaemonKind, Endpoint, GatewayKind, ListedService, ServiceProtocol, Survey,
};
use crate::foresight::machines::Machines;
use crate::monitor::cluster::services::probed::{ProbeStatus, ProbedService, ProbedServices};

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
    fn choose(survey: &Survey, endpoints: &[Endpoint], known: Option<&ProbedService>) -> Self {
        let answers = |it: &Endpoint| survey.calls.reply(it) == CallReply::Answered;
        let can_judge =
            |it: &ProbedService| it.has_server_answered() || it.status == ProbeStatus::Lost;
        if endpoints.iter().any(|it| it.is_server() && answers(it)) {
            SignOfLife::Answer
        } else if known.is_some_and(can_judge) {
            SignOfLife::NoSignOfFailure
        } else {
            SignOfLife::Listed
        }
    }

    fn is_shown_by(self, server: &Endpoint, calls: &Calls) -> bool {
        match self {
            SignOfLife::Answer => calls.reply(server) == CallReply::Answered,
            SignOfLife::NoSignOfFailure => {
                calls.reply(server) != CallReply::Silent && !calls.is_offline(server)
            }
            SignOfLife::Listed => !calls.is_offline(server),
        }
    }
}

pub(super) fn find_nfs(
    survey: &Survey,
    known: &ProbedServices,
    machines: &mut Machines,
) -> Vec<Service> {
    let mut services = Vec::new();
    for (name, listed) in &survey.calls.nfs {
        let endpoints = &listed.endpoints;
        let sign = SignOfLife::choose(survey, endpoints, known.get(&name.into()));
        let seems_up = |server: &Endpoint| sign.is_shown_by(server, &survey.calls);
        let runs = |server: &Endpoint| {
            survey.calls.reply(server) == CallReply::Answered
                || (seems_up(server) && !survey.calls.is_stopped(name, server))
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
                .any(|it| survey.calls.reply(it) == CallReply::Answered);
        let is_protected = is_served && !survey.are_gateways_ignored;
        let subject = GatewaySubject::format(GatewayKind::Nfs, Some(name));
        services.push(Service {
            needed: usize::from(is_protected),
            is_keepalive_only: listed.is_keepalive_only,
            ..Service::new(ServiceKind::Gateways, &subject, members)
        });
    }
    services
}

pub(super) fn find_ingresses(survey: &Survey, machines: &mut Machines) -> Vec<Service> {
    let mut services = Vec::new();
    for protocol in ServiceProtocol::ALL {
        for (name, listed) in survey.calls.listing(protocol) {
            let ingress = listed.spec.ingress.as_deref().unwrap_or_default();
            let member = |(host, is_up): (&str, bool)| {
                let machine = machines.find_or_add(host);
                Member::new(&format!("{ingress} on {host}"), [machine], is_up)
            };
            let hosts = ingress_hosts(&survey.calls, listed);
            let members: Vec<Member> = hosts.into_iter().map(member).collect();
            let subject = GatewaySubject::of_ingress(protocol, name);
            services.push(Service {
                needed: usize::from(members.iter().any(|it| it.is_up)),
                ..Service::new(ServiceKind::Gateways, &subject, members)
            });
        }
    }
    services
}

/// Returns the hosts of an ingress, and whether each can serve the virtual address. That takes all its
/// daemons: keepalived has the address, and haproxy answers there.
fn ingress_hosts<'a>(calls: &'a Calls, service: &ListedService) -> BTreeMap<&'a str, bool> {
    let daemons = calls.daemons_of_ingress(&service.spec).unwrap_or_default();
    let runs = |host: &str, kind| {
        (daemons.iter()).any(|it| it.host == host && it.kind == kind && it.is_running == Some(true))
    };
    let can_serve = |host| {
        runs(host, DaemonKind::Keepalived)
            && (service.is_keepalive_only || runs(host, DaemonKind::Haproxy))
    };
    let names = daemons.iter().map(|it| it.host.as_str());
    let mut hosts: BTreeMap<_, _> = names.map(|it| (it, can_serve(it))).collect();
    // Such an ingress stops only together with its server, which is protected anyway.
    let has_server =
        |host: &&str| (service.endpoints.iter()).any(|it| it.server_host() == Some(host));
    if service.is_keepalive_only && hosts.keys().all(has_server) {
        return BTreeMap::new();
    }
    // cephadm's report may be old, so it never leaves an address that answers without a host to protect.
    let answers = |it: &Endpoint| it.is_ingress() && calls.reply(it) == CallReply::Answered;
    if service.endpoints.iter().any(answers) && !hosts.values().any(|is_up| *is_up) {
        hosts.values_mut().for_each(|is_up| *is_up = true);
    }
    hosts
}
