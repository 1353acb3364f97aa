//! The names by which `petanotify forget` takes gateways.

use std::collections::BTreeSet;

use super::GatewayService;
use crate::facts::{Gateway, GatewayKind};
use crate::monitor::cluster::Cluster;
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

impl Cluster {
    fn all_missing_gateways(&self) -> impl Iterator<Item = (GatewayKind, &Gateway)> {
        let services = self.gateways.iter();
        services.flat_map(|(kind, service)| service.missing().map(|it| (*kind, it)))
    }

    pub(crate) fn find_gateway(&self, word: &str) -> NamedGateway {
        let missing = self.all_missing_gateways();
        let named = missing.filter(|(_, it)| is_called(it, word));
        let named: Vec<_> = named.map(|(kind, it)| (kind, it.clone())).collect();
        let hosts: BTreeSet<_> = named.iter().map(|(_, it)| &it.host).collect();
        let is_known = |service: &GatewayService| {
            (service.expected.iter().chain(&service.running)).any(|it| is_called(it, word))
        };
        match hosts.len() {
            0 if self.gateways.values().any(is_known) => NamedGateway::NotMissing,
            0 => NamedGateway::Unknown,
            1 => NamedGateway::Missing(named),
            _ => NamedGateway::Ambiguous,
        }
    }

    /// Returns the shortest clear name of each missing gateway of the wanted kinds.
    pub(crate) fn names_to_forget(
        &self,
        is_wanted: impl Fn(GatewayKind) -> bool,
    ) -> BTreeSet<String> {
        let (mut seen, mut shared) = (BTreeSet::new(), BTreeSet::new());
        for (_, gateway) in self.all_missing_gateways() {
            if !seen.insert(gateway.name()) {
                shared.insert(gateway.name());
            }
        }
        let wanted = self
            .all_missing_gateways()
            .filter(|(kind, _)| is_wanted(*kind));
        let name = |gateway: &Gateway| {
            if shared.contains(gateway.name()) {
                gateway.full_name()
            } else {
                gateway.name().to_owned()
            }
        };
        wanted.map(|(_, it)| name(it)).collect()
    }
}
