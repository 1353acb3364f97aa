//! Words what the calls to NFS services and virtual addresses have shown. An answer proves little, so
//! no text says that a service works.

use super::phrases::{list_gateways, list_zones};
use super::selector::Selector as _;
use crate::facts::{GatewayKind, ServiceProtocol};
use crate::i18n::Catalog;
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::services::Services;
use crate::monitor::cluster::services::probed::{MissingPart, ProbeStatus, ProbedService};
use crate::text::name::Name;
use crate::tr;

/// Returns, for example, `NFS services backup and homes`, or `S3 ingress rgw.s3`.
pub(super) fn name_services(
    catalog: &Catalog,
    protocol: ServiceProtocol,
    services: &[&Name],
) -> String {
    let (number, names) = (services.len(), list_zones(catalog, services));
    match protocol {
        ServiceProtocol::Nfs => tr!(catalog, "nfs-services", number, names),
        ServiceProtocol::S3 => tr!(catalog, "s3-ingresses", number, names),
    }
}

/// Returns, for example, `no answer from NFS`.
pub(super) fn describe_silence(catalog: &Catalog, protocol: ServiceProtocol) -> String {
    match protocol {
        ServiceProtocol::Nfs => tr!(catalog, "effect-no-nfs"),
        ServiceProtocol::S3 => tr!(catalog, "effect-no-s3"),
    }
}

/// Returns, for example, `NFS service homes does not answer`, or `no answer from 1 of 2 NFS servers`.
pub(super) fn describe_services(
    catalog: &Catalog,
    cluster: &Cluster,
    protocol: ServiceProtocol,
) -> String {
    let called = cluster.services.called(protocol);
    let Some(status) = called.worst_status() else {
        return describe_silence(catalog, protocol);
    };
    let problems = called.problems().filter(|(_, it)| it.status == status);
    let mut services = called.with_status(status);
    if status == ProbeStatus::Answering {
        services = problems.map(|(name, _)| name).collect();
    }
    let (what, number) = (name_services(catalog, protocol, &services), services.len());
    let servers = called
        .missing()
        .filter(|it| matches!(it.part(), MissingPart::Server { .. }));
    let is_partial = |name: &&Name| {
        called
            .get(name)
            .is_some_and(ProbedService::is_partly_served)
    };
    match (status, servers.count()) {
        (_, 0) if services.iter().all(is_partial) => tr!(catalog, "address-silent-title", what),
        (ProbeStatus::Lost | ProbeStatus::InDoubt, _) => {
            tr!(catalog, "nfs-silent-title", what, number)
        }
        (ProbeStatus::Unreachable, _) => tr!(catalog, "nfs-unreachable-title", what),
        (ProbeStatus::Answering | ProbeStatus::Unwatched, 0) => {
            tr!(catalog, "address-silent-title", what)
        }
        (ProbeStatus::Answering | ProbeStatus::Unwatched, down) => {
            let expected = called.problems().flat_map(|(_, it)| it.hosts()).count();
            let kind = GatewayKind::Nfs.as_str();
            let all = tr!(catalog, "gateways", kind, number = expected);
            tr!(catalog, "nfs-fewer-title", what = all, down, expected)
        }
    }
}

/// Returns `None` if all services answer.
pub(super) fn describe_cause(
    catalog: &Catalog,
    cluster: &Cluster,
    protocol: ServiceProtocol,
) -> Option<String> {
    let called = cluster.services.called(protocol);
    let missing = cluster
        .situation()
        .missing_gateways(protocol.gateway_kind());
    let names = list_gateways(catalog, missing);
    let leading = || called.leading_problems().map(|(_, it)| it);
    Some(match called.worst_status()? {
        ProbeStatus::Unreachable => tr!(catalog, "cause-nfs-unreachable", names),
        _ if leading().all(|it| it.lacks_keepalived) => tr!(catalog, "cause-no-keepalived", names),
        _ if leading()
            .flat_map(|it| &it.missing)
            .all(|it| it.lacks_backend) =>
        {
            tr!(catalog, "cause-no-backend", names)
        }
        _ => tr!(catalog, "cause-nfs", names),
    })
}

/// Returns `None` if the words for other gateways fit.
pub(super) fn describe_end(
    catalog: &Catalog,
    protocol: ServiceProtocol,
    is_removed: bool,
) -> Option<String> {
    match protocol {
        ServiceProtocol::Nfs => (!is_removed).then(|| tr!(catalog, "nfs-again")),
        ServiceProtocol::S3 => Some(tr!(catalog, "s3-again", removed = is_removed.selector())),
    }
}

/// Returns the protocol and a sentence for each one whose silence another outage may explain.
pub(crate) fn describe_explained_silences(
    catalog: &Catalog,
    services: &Services,
) -> Vec<(&'static str, String)> {
    let lines = services.all_probed().filter_map(|(protocol, called)| {
        let silent: Vec<_> = called.silent_behind_block().collect();
        let names = (!silent.is_empty()).then(|| list_gateways(catalog, silent))?;
        Some(match protocol {
            ServiceProtocol::Nfs => ("NFS", tr!(catalog, "nfs-behind-block", names)),
            ServiceProtocol::S3 => ("S3", tr!(catalog, "s3-behind-block", names)),
        })
    });
    lines.collect()
}
