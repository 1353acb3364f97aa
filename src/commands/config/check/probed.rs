//! Lists cephadm's NFS services and the ingresses of S3, and says which are not watched.

use super::diagnostic::{Diagnostic, Subject};
use crate::clients::ceph::{Answers, Session};
use crate::error::from_anyhow;
use crate::facts::{Part, ServiceProtocol};
use crate::monitor::cluster::services::probed::{
    Circumstances, MissingPart, ProbeStatus, ProbedService,
};
use crate::pass::service_probes::probe_services;
use crate::runtime::context::Context;
use crate::text::list_first;
use crate::text::name::Name;

const NFS: Subject = Subject("ceph", "nfs");
const INGRESS: Subject = Subject("ceph", "ingress");

const OPEN_PORTS: &str =
    "If its daemons run, let this node reach their ports:\n  ceph orch ps --refresh";

const MAX_ADDRESSES: usize = 4;

pub(super) fn diagnose(context: &Context, session: &Session, answers: &Answers) -> Vec<Diagnostic> {
    let loaded = context.store.read(context.clock);
    let known = loaded.map(|it| it.state.cluster).unwrap_or_default();
    let limit = context.settings.ceph.timeout;
    let Some((calls, errors)) = probe_services(context, session, answers, &known.services, limit)
    else {
        return Vec::new();
    };
    let failures = errors.iter().map(|(part, error)| match part {
        Part::Nfs => NFS.warning(from_anyhow(error), "Look by hand:\n  ceph nfs cluster info"),
        _ => INGRESS.warning(from_anyhow(error), "Look by hand:\n  ceph orch ls ingress"),
    });
    let mut found: Vec<Diagnostic> = failures.collect();
    for protocol in ServiceProtocol::ALL {
        let circumstances = Circumstances {
            failed_hosts: Vec::new(),
            protocol,
            now: context.now,
            is_announced: false,
            is_resting: false,
            is_explained: &|_, _| false,
            is_host_patched: &|_| false,
            hosts_in_maintenance: Vec::new(),
        };
        let mut services = known.services.called(protocol).clone();
        services.observe(&calls, &circumstances);
        found.extend(
            services
                .all()
                .map(|(name, it)| describe(protocol, name, it)),
        );
    }
    for (name, _) in calls.nfs.iter().filter(|(_, it)| it.is_ingress_unlisted) {
        let name = Name::from(name);
        found.push(NFS.warning(
            format!(
                "the ingress of service {name} is not watched, because Ceph lists no address for it"
            ),
            "Watch its virtual addresses with another tool.",
        ));
    }
    found
}

fn describe(protocol: ServiceProtocol, name: &Name, service: &ProbedService) -> Diagnostic {
    let (subject, what, needed) = match protocol {
        ServiceProtocol::Nfs => (NFS, "service", "server"),
        ServiceProtocol::S3 => (INGRESS, "ingress", "address"),
    };
    let listed = service.endpoints.iter().map(|it| it.address.to_string());
    let silent = service.missing.iter().filter_map(|it| match it.part() {
        MissingPart::Server { address, .. } | MissingPart::Ingress { address } => {
            Some(address.to_string())
        }
        MissingPart::NoServerListed => None,
    });
    let found = match service.status {
        ProbeStatus::Answering if service.missing.is_empty() => {
            return subject.ok(format!("{what} {name} answers, and is watched"));
        }
        ProbeStatus::Unwatched if service.endpoints.is_empty() => {
            format!("is not watched, because it has no {needed}")
        }
        ProbeStatus::Unwatched => format!(
            "is not watched, because it has never answered at {}",
            list_first(listed, MAX_ADDRESSES)
        ),
        _ if protocol == ServiceProtocol::Nfs && service.hosts().next().is_none() => {
            "has no server".to_owned()
        }
        _ => format!(
            "does not answer at {}",
            list_first(silent.collect::<Vec<_>>().into_iter(), MAX_ADDRESSES)
        ),
    };
    subject.warning(format!("{what} {name} {found}"), OPEN_PORTS)
}
