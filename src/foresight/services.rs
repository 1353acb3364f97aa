//! What the cluster needs beside OSDs. Each service has members on machines, and needs some of them.

mod cephadm;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Starting;
use super::machines::{MachineId, Machines};
use crate::config::CheckName;
use crate::facts::{Endpoint, Gateway, GatewayKind, Part, Presence, Rank, ServiceProtocol, Survey};
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::services::gateways::Zone;
use crate::monitor::effect::majority;
use crate::text::name::Name;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ServiceKind {
    Monitors,
    Consul,
    Iscsi,
    MetadataServers,
    Gateways,
    Managers,
}

impl ServiceKind {
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            ServiceKind::Monitors => "monitors",
            ServiceKind::Consul => "consul",
            ServiceKind::Iscsi => "iscsi",
            ServiceKind::MetadataServers => "metadata-servers",
            ServiceKind::Gateways => "gateways",
            ServiceKind::Managers => "managers",
        }
    }

    pub(crate) fn part(self) -> Part {
        match self {
            ServiceKind::Monitors => Part::Monitors,
            ServiceKind::Consul => Part::Consul,
            ServiceKind::Iscsi => Part::Iscsi,
            ServiceKind::MetadataServers => Part::MetadataServers,
            ServiceKind::Gateways => Part::Gateways,
            ServiceKind::Managers => Part::Managers,
        }
    }

    /// Unlike [`Self::part`], this tells cephadm's NFS and ingress from the gateways in the service map.
    pub(crate) fn part_of(self, subject: &Name) -> Part {
        match (self, GatewaySubject::parse(subject)) {
            (ServiceKind::Gateways, gateways) if gateways.is_nfs() => Part::Nfs,
            (ServiceKind::Gateways, gateways) if gateways.is_ingress() => Part::Ingress,
            _ => self.part(),
        }
    }

    pub(super) fn check(self) -> CheckName {
        match self {
            ServiceKind::Consul | ServiceKind::Iscsi => CheckName::Nodes,
            ServiceKind::Monitors
            | ServiceKind::MetadataServers
            | ServiceKind::Gateways
            | ServiceKind::Managers => CheckName::Health,
        }
    }

    /// Returns whether the members that are down are known. Otherwise, an outage looks like a
    /// service with too few members.
    pub(super) fn knows_absent_members(self) -> bool {
        match self {
            ServiceKind::Monitors | ServiceKind::Consul | ServiceKind::Gateways => true,
            ServiceKind::Iscsi | ServiceKind::MetadataServers | ServiceKind::Managers => false,
        }
    }
}

/// Which gateways a prediction is about. The ids of stored risks have it as `rgw`, `rgw/east`,
/// `nfs/homes`, `nfs-ingress/homes` or `rgw-ingress/rgw.s3`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct GatewaySubject<'a> {
    pub kind: &'a str,
    /// The zone, group, NFS service or ingress. `None` if there is only one zone; empty if it is unknown.
    pub zone: Option<&'a str>,
}

impl<'a> GatewaySubject<'a> {
    pub(crate) fn parse(subject: &'a Name) -> Self {
        let (kind, zone) = subject.0.split_once('/').unzip();
        let kind = kind.unwrap_or(&subject.0);
        GatewaySubject { kind, zone }
    }

    fn format(kind: GatewayKind, zone: Option<&str>) -> String {
        match zone {
            Some(zone) => format!("{}/{zone}", kind.as_str()),
            None => kind.as_str().to_owned(),
        }
    }

    pub(crate) fn is_nfs(self) -> bool {
        self.kind == GatewayKind::Nfs.as_str()
    }

    fn of_ingress(protocol: ServiceProtocol, service: &str) -> String {
        match protocol {
            ServiceProtocol::Nfs => format!("nfs-ingress/{service}"),
            ServiceProtocol::S3 => Self::format(GatewayKind::RgwIngress, Some(service)),
        }
    }

    pub(crate) fn is_ingress(self) -> bool {
        self.kind.ends_with("-ingress")
    }
}

#[derive(Debug)]
pub(super) struct Service {
    pub kind: ServiceKind,
    /// The file system, the iSCSI disk or a [`GatewaySubject`]. Empty for the others.
    pub subject: Name,
    pub members: Vec<Member>,
    needed: usize,
    is_keepalive_only: bool,
}

#[derive(Debug, Clone)]
pub(super) struct Member {
    pub name: Name,
    /// It stops with any of them. Empty if nobody knows where it runs.
    pub machines: BTreeSet<MachineId>,
    pub is_up: bool,
    /// Set if the service does not use it now, and does not notice when it stops.
    is_spare: bool,
    /// Members with the same rank stand in for each other, and count as one.
    rank: Option<usize>,
}

impl Member {
    fn new(name: &str, machines: impl IntoIterator<Item = MachineId>, is_up: bool) -> Self {
        Member {
            name: name.into(),
            machines: machines.into_iter().collect(),
            is_up,
            is_spare: false,
            rank: None,
        }
    }
}

/// A service that stops.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ServiceLoss {
    pub kind: ServiceKind,
    pub subject: Name,
    pub left: usize,
    pub all: usize,
    pub is_keepalive_only: bool,
}

impl Service {
    fn new(kind: ServiceKind, subject: &str, members: Vec<Member>) -> Self {
        let is_quorum = matches!(kind, ServiceKind::Monitors | ServiceKind::Consul);
        Service {
            kind,
            subject: subject.into(),
            needed: if is_quorum {
                majority(members.len())
            } else {
                1
            },
            members,
            is_keepalive_only: false,
        }
    }

    pub(super) fn part(&self) -> Part {
        self.kind.part_of(&self.subject)
    }

    pub(super) fn is_listed_by_cephadm(&self) -> bool {
        matches!(self.part(), Part::Nfs | Part::Ingress)
    }

    /// Returns `None` if the service goes on.
    pub(super) fn without(
        &self,
        lost: &BTreeSet<MachineId>,
        starting: Starting,
    ) -> Option<ServiceLoss> {
        let counts = |it: &&Member| it.is_up || starting == Starting::Healed;
        let is_lost = |it: &Member| it.machines.iter().any(|id| lost.contains(id));
        let members = self.members.iter().filter(counts);
        let (gone, kept): (Vec<&Member>, Vec<&Member>) = members.partition(|it| is_lost(it));
        let ranks: BTreeSet<usize> = kept.iter().filter_map(|it| it.rank).collect();
        let is_hit = gone
            .iter()
            .any(|it| !it.is_spare && it.rank.is_none_or(|rank| !ranks.contains(&rank)));
        let left = ranks.len() + kept.iter().filter(|it| it.rank.is_none()).count();
        (is_hit && left < self.needed).then(|| ServiceLoss {
            kind: self.kind,
            subject: self.subject.clone(),
            left,
            all: self.members.len(),
            is_keepalive_only: self.is_keepalive_only,
        })
    }
}

/// Returns the services that the survey shows, and adds the machines on which they run.
pub(super) fn find(survey: &Survey, cluster: &Cluster, machines: &mut Machines) -> Vec<Service> {
    let nodes = survey.membership.iter().flat_map(|it| it.nodes.keys());
    let running = survey
        .health
        .gateways
        .iter()
        .flatten()
        .filter(|(kind, _)| kind.serves_clients());
    let of_gateways = running.flat_map(|(_, all)| all).flat_map(|it| &it.host);
    let endpoints = survey.calls.services().flat_map(|it| &it.endpoints);
    let of_cephadm = survey.calls.daemons.iter().flatten().map(|it| &*it.host);
    let of_probed = endpoints
        .filter_map(Endpoint::server_host)
        .chain(of_cephadm);
    let of_daemons = survey.places.iter().flat_map(BTreeMap::values);
    machines.add_all(
        nodes
            .chain(of_daemons)
            .chain(of_gateways)
            .map(String::as_str)
            .chain(of_probed),
    );
    let mut services = of_consul(survey, machines);
    services.extend(gateways(survey, cluster, machines));
    services.extend(cephadm::find_nfs(survey, &cluster.services.nfs, machines));
    services.extend(cephadm::find_ingresses(survey, machines));
    machines.link_short_names();
    // By default, a daemon has the name of its machine. A monitor in a container may report another.
    let daemon = |kind: &str, name: &str, is_up: bool| {
        let places = survey.places.as_ref();
        let reported = places.and_then(|it| it.get(&format!("{kind}.{name}")));
        let own = (kind == "mon" || reported.is_none()).then_some(name);
        let names = reported.map(String::as_str).into_iter().chain(own);
        Member::new(name, names.filter_map(|it| machines.find(it)), is_up)
    };
    if let Some(names) = &survey.monitors {
        let monitor = |name: &String| daemon("mon", name, survey.health.quorum.contains(name));
        let members = names.iter().map(monitor).collect();
        services.push(Service::new(ServiceKind::Monitors, "", members));
    }
    if let Some(names) = &survey.managers {
        let members = names.iter().map(|it| daemon("mgr", it, true)).collect();
        services.push(Service::new(ServiceKind::Managers, "", members));
    }
    if let Some(found) = &survey.ranks {
        services.extend(metadata_servers(found, &|name, up| daemon("mds", name, up)));
    }
    services.retain(|it| !it.members.is_empty());
    services
}

fn of_consul(survey: &Survey, machines: &mut Machines) -> Vec<Service> {
    let servers = survey.membership.iter().flat_map(|it| &it.servers);
    let servers = servers.map(|(name, presence)| {
        let machine = machines.find_or_add(name);
        Member::new(name, [machine], *presence == Presence::Alive)
    });
    let mut services = vec![Service::new(ServiceKind::Consul, "", servers.collect())];
    let disks = survey.iscsi.iter().flat_map(|it| &it.disks);
    for (id, disk) in disks.filter(|(_, it)| !it.is_stopping) {
        let paths = disk.paths.iter().map(|path| {
            // Any node may take over a path that is not served.
            let node = path.node.as_ref().filter(|_| path.is_served);
            Member::new(id, node.map(|it| machines.find_or_add(it)), path.is_served)
        });
        services.push(Service::new(ServiceKind::Iscsi, id, paths.collect()));
    }
    services
}

fn gateways(survey: &Survey, cluster: &Cluster, machines: &mut Machines) -> Vec<Service> {
    let of_kind = |kind: GatewayKind| {
        let running = survey.health.gateways.as_ref().and_then(|it| it.get(&kind));
        let known = cluster
            .services
            .gateways
            .get(&kind)
            .cloned()
            .unwrap_or_default();
        let found = known.with_running(running.cloned().unwrap_or_default());
        gateways_by_zone(kind, &found.zones(), machines)
    };
    let kinds = GatewayKind::in_service_map();
    kinds
        .filter(|it| it.serves_clients())
        .flat_map(of_kind)
        .collect()
}

fn gateways_by_zone(
    kind: GatewayKind,
    zones: &[Zone<'_>],
    machines: &mut Machines,
) -> Vec<Service> {
    let are_several = zones.iter().any(|it| it.name.is_some());
    let mut services: BTreeMap<String, Vec<Member>> = BTreeMap::new();
    for zone in zones {
        let zone_name = zone.name.as_ref().map(|it| it.0.as_str());
        let subject = GatewaySubject::format(kind, zone_name.or(are_several.then_some("")));
        // Missing gateways whose zone was never seen are no sign of a further
        // zone, so no machine is needed for them.
        let is_only_missed = are_several && zone.id.is_none() && zone.running.is_empty();
        let mut member = |gateway: &Gateway, is_up: bool| {
            let host = gateway.host.as_deref();
            let machine = host.map(|it| machines.find_or_add(it));
            Member::new(gateway.name(), machine.filter(|_| !is_only_missed), is_up)
        };
        let members = services.entry(subject).or_default();
        members.extend(zone.running.iter().map(|it| member(it, true)));
        let missing = zone.missing.iter().take(zone.lacking());
        members.extend(missing.map(|it| member(it, false)));
    }
    let service =
        |(subject, members): (String, _)| Service::new(ServiceKind::Gateways, &subject, members);
    services.into_iter().map(service).collect()
}

/// Each rank needs a daemon that may take it, and all ranks together need enough standbys.
fn metadata_servers(ranks: &[Rank], daemon: &dyn Fn(&str, bool) -> Member) -> Vec<Service> {
    let service = |name: &str, places: &[usize]| {
        let mut members = Vec::new();
        let mut standbys = BTreeSet::new();
        for (place, rank) in places.iter().map(|it| (*it, &ranks[*it])) {
            let holder = match &rank.daemon {
                Some(holder) => daemon(holder, rank.is_active),
                None => Member::new(&rank.file_system, None, false),
            };
            let own = rank
                .follower
                .iter()
                .map(|it| daemon(it, true))
                .chain([holder]);
            members.extend(own.map(|it| Member {
                rank: Some(place),
                is_spare: rank.file_system != name,
                ..it
            }));
            standbys.extend(&rank.standbys);
        }
        members.extend(standbys.into_iter().map(|it| Member {
            is_spare: true,
            ..daemon(it, true)
        }));
        Service {
            needed: places.len(),
            ..Service::new(ServiceKind::MetadataServers, name, members)
        }
    };
    let all: Vec<usize> = (0..ranks.len()).collect();
    let names: BTreeSet<&String> = ranks.iter().map(|it| &it.file_system).collect();
    let each = all
        .iter()
        .map(|it| service(&ranks[*it].file_system, &[*it]));
    each.chain(names.into_iter().map(|name| service(name, &all)))
        .collect()
}

#[cfg(test)]
mod tests;
