//! The names by which `petanotify forget` takes gateways.

use std::collections::{BTreeMap, BTreeSet};

use super::GatewayService;
use crate::facts::{Gateway, GatewayKind};
use crate::text::{sanitize_long_name, sanitize_name};

/// What a name stands for.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum NamedGateway {
    /// One daemon may be several kinds of gateway.
    Missing(Vec<(GatewayKind, Gateway)>),
    /// It fits missing gateways on several hosts.
    Ambiguous,
    /// It runs, or another has taken its place.
    NotMissing,
    Unknown,
}

/// Takes the id or the full name, as Ceph reports it or as petanotify prints it.
fn is_called(gateway: &Gateway, word: &str) -> bool {
    let is_form_of = |name: &str| {
        word == name || word == sanitize_name(name) || word == sanitize_long_name(name)
    };
    is_form_of(gateway.name()) || is_form_of(&gateway.full_name())
}

type Services = BTreeMap<GatewayKind, GatewayService>;

fn all_missing(services: &Services) -> impl Iterator<Item = (GatewayKind, &Gateway)> {
    (services.iter()).flat_map(|(kind, service)| service.missing().map(|it| (*kind, it)))
}

pub(crate) fn find_gateway(services: &Services, word: &str) -> NamedGateway {
    let named = all_missing(services).filter(|(_, it)| is_called(it, word));
    let named: Vec<_> = named.map(|(kind, it)| (kind, it.clone())).collect();
    let hosts: BTreeSet<_> = named.iter().map(|(_, it)| &it.host).collect();
    let is_known = |service: &GatewayService| {
        (service.expected.iter().chain(&service.running)).any(|it| is_called(it, word))
    };
    match hosts.len() {
        0 if services.values().any(is_known) => NamedGateway::NotMissing,
        0 => NamedGateway::Unknown,
        1 => NamedGateway::Missing(named),
        _ => NamedGateway::Ambiguous,
    }
}

/// Returns the shortest clear name of each wanted gateway that is missing.
pub(crate) fn names_to_forget(
    services: &Services,
    is_wanted: impl Fn(GatewayKind, &Gateway) -> bool,
) -> BTreeSet<String> {
    let (mut seen, mut shared) = (BTreeSet::new(), BTreeSet::new());
    for (_, gateway) in all_missing(services) {
        if !seen.insert(gateway.name()) {
            shared.insert(gateway.name());
        }
    }
    let wanted = all_missing(services).filter(|(kind, it)| is_wanted(*kind, it));
    let name = |gateway: &Gateway| {
        if shared.contains(gateway.name()) {
            gateway.full_name()
        } else {
            gateway.name().to_owned()
        }
    };
    wanted.map(|(_, it)| name(it)).collect()
}
