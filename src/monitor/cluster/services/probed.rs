//! Remembers which of the services that petanotify calls have answered, and judges their silence.
//!
//! Each [`ServiceProtocol`] is a kind of gateway, and each service is a zone. Unlike with other
//! gateways, Ceph's list says which are expected.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::facts::{
    CallReply, Calls, Endpoint, EndpointRole, Gateway, ListedService, Listing, ServiceProtocol,
    ServiceSpec,
};
use crate::monitor::age;
use crate::monitor::codes::details::FailedDaemon;
use crate::monitor::harm::Urgency;
use crate::monitor::problems::finding::Finding;
use crate::monitor::problems::gateway_count::GatewayCount;
use crate::stored::is_default;
use crate::text::is_same_machine;
use crate::text::name::Name;
use crate::timing::{REBOOT, REST};

/// A move takes a service away for 15 s. A removed one is silent, but listed, for up to 62 s.
const CONFIRMING_PASSES: u32 = 3;

/// Ends between the second and the third pass in which a server is silent.
const RESTART: Duration = Duration::from_secs(90);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ProbedServices {
    services: BTreeMap<Name, ProbedService>,
    /// The entries of the service map that are servers of these services.
    also_in_service_map: BTreeSet<Gateway>,
}

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ProbedService {
    pub endpoints: Vec<Endpoint>,
    /// The addresses that have ever answered, or replace one that has. Empty if the service is not watched.
    answered: BTreeSet<SocketAddr>,
    pub missing: Vec<MissingDaemon>,
    pub status: ProbeStatus,
    silent_passes: u32,
    /// Set while another outage explains the silence, which then is no problem of its own.
    is_explained: bool,
    /// Set once it has been unreachable for longer than a reboot while its hosts ran. Any reply
    /// clears it.
    is_behind_firewall: bool,
    /// Set if cephadm has last said that no keepalived of its ingress runs. Any reply clears it.
    pub lacks_keepalived: bool,
    pub spec: ServiceSpec,
}

/// Whether the addresses answer that clients use. The worst sorts last.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ProbeStatus {
    /// It has never answered.
    #[default]
    Unwatched,
    /// Some of its servers may be missing.
    Answering,
    /// It is silent, but may only be restarting, or waiting for storage or gateways.
    InDoubt,
    /// Perhaps a firewall keeps only this node out.
    Unreachable,
    Lost,
}

/// A server or an ingress that does not answer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct MissingDaemon {
    /// Its id is cephadm's name of the service, such as `nfs.homes` or `ingress.nfs.homes`.
    pub gateway: Gateway,
    /// With the gateway's host, this is how the state stores [`Self::part`].
    address: Option<SocketAddr>,
    pub is_unreachable: bool,
    /// Set if the ingress runs, but reaches no gateway.
    #[serde(default, skip_serializing_if = "is_default")]
    pub lacks_backend: bool,
    /// According to cephadm.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_host_offline: bool,
    /// The rules count from here. While the service answers, it begins anew if its host returns or is
    /// being patched.
    since: Timestamp,
    /// The first `since`, if that has begun anew. Only for mails.
    #[serde(default, skip_serializing_if = "is_default")]
    first_missed: Option<Timestamp>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MissingPart<'a> {
    Server {
        host: &'a str,
        address: SocketAddr,
    },
    Ingress {
        address: SocketAddr,
    },
    /// cephadm lists no server at all, for example after a failed move.
    NoServerListed,
}

impl<'a> From<&'a Endpoint> for MissingPart<'a> {
    fn from(endpoint: &'a Endpoint) -> Self {
        let address = endpoint.address;
        match &endpoint.role {
            EndpointRole::Server { host } => MissingPart::Server { host, address },
            EndpointRole::Ingress => MissingPart::Ingress { address },
        }
    }
}

impl MissingDaemon {
    /// `service` is cephadm's name of the service.
    fn new(service: &str, spec: &ServiceSpec, part: MissingPart<'_>, since: Timestamp) -> Self {
        let own = service.to_owned();
        let (id, host, address) = match part {
            MissingPart::Server { host, address } => (own, Some(host.to_owned()), Some(address)),
            MissingPart::Ingress { address } => {
                let id = spec.ingress.clone().unwrap_or(format!("ingress.{own}"));
                (id, None, Some(address))
            }
            MissingPart::NoServerListed => (own, None, None),
        };
        MissingDaemon {
            gateway: Gateway {
                host,
                id: Some(id),
                zone: None,
            },
            address,
            is_unreachable: false,
            lacks_backend: false,
            is_host_offline: false,
            since,
            first_missed: None,
        }
    }

    pub(crate) fn part(&self) -> MissingPart<'_> {
        match (self.address, &self.gateway.host) {
            (Some(address), Some(host)) => MissingPart::Server { host, address },
            (Some(address), None) => MissingPart::Ingress { address },
            (None, _) => MissingPart::NoServerListed,
        }
    }

    pub(crate) fn is_at(&self, endpoint: &Endpoint) -> bool {
        self.address == Some(endpoint.address)
    }

    pub(crate) fn silent_since(&self) -> Timestamp {
        self.first_missed.unwrap_or(self.since)
    }
}

/// What else a pass knows when it judges the calls.
pub(crate) struct Circumstances<'a> {
    pub protocol: ServiceProtocol,
    pub now: Timestamp,
    /// Set if mails report the missing daemons.
    pub is_announced: bool,
    /// Set if all services answer again, but too briefly for an all-clear.
    pub is_resting: bool,
    /// Returns whether another outage explains a silence of this service that began at this time.
    pub is_explained: &'a dyn Fn(&ServiceSpec, Timestamp) -> bool,
    /// Returns whether all OSDs of this host are down, and `hold_while_noout` holds them back.
    pub is_host_patched: &'a dyn Fn(&str) -> bool,
    /// cephadm never calls these offline, even if they are switched off.
    pub hosts_in_maintenance: Vec<&'a Name>,
    /// The hosts whose OSDs have all just failed. cephadm needs minutes to notice that.
    pub failed_hosts: Vec<String>,
}

impl ProbedService {
    fn observe(&mut self, name: &Name, calls: &Calls, pass: &Circumstances<'_>) {
        let answers = |it: &&Endpoint| calls.reply(it) == CallReply::Answered;
        let answering: Vec<_> = self.endpoints.iter().filter(answers).collect();
        // Old addresses are forgotten only once one answers, or a failed move would end the alert.
        if !answering.is_empty() {
            self.answered
                .retain(|old| self.endpoints.iter().any(|it| it.address == *old));
            self.answered.extend(answering.iter().map(|it| it.address));
        }
        if self.answered.is_empty() {
            return;
        }
        let entrances = self.entrances();
        // Clients stay with their virtual address, so each of these must answer.
        let is_dead_front =
            |it: &&Endpoint| it.is_ingress() && self.answered.contains(&it.address) && !answers(it);
        let is_answering = entrances.iter().any(answers) && !entrances.iter().any(is_dead_front);
        let is_dead = |server: &Endpoint| {
            calls.reply(server) == CallReply::Silent
                && self
                    .missing
                    .iter()
                    .any(|it| it.is_at(server) && age(it.since, pass.now) >= RESTART)
        };
        let has_no_server = pass.protocol == ServiceProtocol::Nfs && self.servers().all(is_dead);
        let is_out_of_reach = !has_no_server
            && !is_answering
            && (entrances.iter())
                .all(|it| answers(it) || calls.reply(it) == CallReply::Unreachable);
        self.lacks_keepalived = is_out_of_reach
            && (calls.lacks_keepalived(&self.spec)).unwrap_or(self.lacks_keepalived);
        let may_be_firewall =
            is_out_of_reach && !self.lacks_keepalived && self.do_hosts_run(calls, pass);
        let has_lasted = self.status == ProbeStatus::Unreachable
            && (self.last_failure()).is_some_and(|it| age(it, pass.now) >= REBOOT);
        self.is_behind_firewall = is_out_of_reach && (self.is_behind_firewall || has_lasted);
        // What mails report stays a problem, or they would call it solved.
        let was_reported = pass.is_announced && self.is_problem();
        self.missing = self.find_missing(name, calls, is_answering, pass);
        let is_blocked =
            (self.last_failure()).is_some_and(|it| (pass.is_explained)(&self.spec, it));
        self.is_explained = is_blocked && !was_reported;
        // A lost service keeps its count through its first answers, so a relapse is lost at once.
        let may_relapse = self.status == ProbeStatus::Lost || pass.is_resting;
        if self.is_explained || (is_answering && !may_relapse) {
            self.silent_passes = 0;
        } else if !is_answering && !is_blocked {
            self.silent_passes = self.silent_passes.saturating_add(1);
        }
        self.status = match self.status {
            _ if is_answering => ProbeStatus::Answering,
            _ if self.silent_passes < CONFIRMING_PASSES => ProbeStatus::InDoubt,
            // The host is back, and no answer could come through.
            _ if may_be_firewall && self.is_behind_firewall => ProbeStatus::Unreachable,
            // Only answers that last end the urgency. `Answering` has this count only in a relapse.
            ProbeStatus::Lost | ProbeStatus::Answering => ProbeStatus::Lost,
            _ if may_be_firewall => ProbeStatus::Unreachable,
            _ => ProbeStatus::Lost,
        };
    }

    /// A firewall is blamed only while cephadm reaches all hosts, because any may have the ingress.
    /// Once it is blamed, only the loss of one of the service's own hosts changes that.
    fn do_hosts_run(&self, calls: &Calls, pass: &Circumstances<'_>) -> bool {
        let at_rest = pass.hosts_in_maintenance.iter().map(|it| &it.0);
        let mut absent = calls.offline_hosts.iter().chain(at_rest);
        if self.status == ProbeStatus::Unreachable {
            !absent.any(|host| self.hosts().any(|it| it == host))
        } else {
            let mut failed = pass.failed_hosts.iter();
            !calls.are_hosts_unknown
                && !failed.any(|host| self.may_run_on(host, calls))
                && absent.next().is_none()
        }
    }

    /// Any host may have the ingress, unless cephadm has listed its daemons.
    fn may_run_on(&self, host: &str, calls: &Calls) -> bool {
        let is_there = |other: &str| is_same_machine(other, host);
        let daemons = calls.daemons_of_ingress(&self.spec);
        self.hosts().any(is_there)
            || daemons.is_none_or(|all| all.iter().any(|daemon| is_there(&daemon.host)))
    }

    /// A server that replaces a reported one has to answer, or its move would count as a cure.
    fn relist(&mut self, service: &ListedService, is_announced: bool) {
        let listed = &service.endpoints;
        let is_gone = |old: &MissingDaemon| !listed.iter().any(|it| old.is_at(it));
        if is_announced && self.status == ProbeStatus::Answering && self.missing.iter().any(is_gone)
        {
            let is_new_server = |it: &&Endpoint| it.is_server() && !self.endpoints.contains(it);
            self.answered
                .extend(listed.iter().filter(is_new_server).map(|it| it.address));
        }
        // So must the new addresses of an ingress that has nothing else to call.
        let is_new_ingress =
            |it: &Endpoint| it.is_ingress() && !self.answered.contains(&it.address);
        if !self.answered.is_empty() && listed.iter().all(is_new_ingress) {
            self.answered.extend(listed.iter().map(|it| it.address));
        }
        self.endpoints.clone_from(listed);
        self.spec.clone_from(&service.spec);
    }

    pub(crate) fn servers(&self) -> impl Iterator<Item = &Endpoint> {
        self.endpoints.iter().filter(|it| it.is_server())
    }

    /// If none has, a firewall may let this node reach only the virtual address.
    pub(crate) fn has_server_answered(&self) -> bool {
        let ingresses = || self.endpoints.iter().filter(|it| it.is_ingress());
        self.answered
            .iter()
            .any(|address| ingresses().all(|it| it.address != *address))
    }

    /// Returns the endpoints that clients use: the virtual addresses that have answered before, or
    /// else all.
    fn entrances(&self) -> Vec<&Endpoint> {
        let is_front = |it: &&Endpoint| it.is_ingress() && self.answered.contains(&it.address);
        let fronts: Vec<&Endpoint> = self.endpoints.iter().filter(is_front).collect();
        if fronts.is_empty() {
            self.endpoints.iter().collect()
        } else {
            fronts
        }
    }

    fn find_missing(
        &self,
        name: &Name,
        calls: &Calls,
        is_answering: bool,
        pass: &Circumstances<'_>,
    ) -> Vec<MissingDaemon> {
        let (now, name) = (pass.now, &[pass.protocol.prefix(), &name.0].concat());
        let daemon = |endpoint: &Endpoint| {
            let is_unreachable = calls.reply(endpoint) == CallReply::Unreachable;
            // A server needs time to start after its host has returned, or has been patched.
            let is_patched = endpoint.server_host().is_some_and(pass.is_host_patched);
            let has_returned = |it: &MissingDaemon| {
                is_answering && !is_unreachable && (it.is_unreachable || is_patched)
            };
            let known = self.missing.iter().find(|it| it.is_at(endpoint));
            let since = known
                .filter(|it| !has_returned(it))
                .map_or(now, |it| it.since);
            MissingDaemon {
                is_unreachable,
                lacks_backend: match calls.reply(endpoint) {
                    CallReply::NoBackend => true,
                    // A host has the address, and without haproxy its gateway must answer there.
                    CallReply::Silent => {
                        endpoint.is_ingress()
                            && self.spec.is_keepalive_only
                            && pass.protocol == ServiceProtocol::S3
                    }
                    CallReply::Answered | CallReply::Unreachable => false,
                },
                is_host_offline: calls.is_offline(endpoint),
                first_missed: known
                    .map(MissingDaemon::silent_since)
                    .filter(|it| *it != since),
                ..MissingDaemon::new(name, &self.spec, endpoint.into(), since)
            }
        };
        let mut silent: Vec<&Endpoint> = self.endpoints.iter().collect();
        silent.retain(|it| {
            self.answered.contains(&it.address) && calls.reply(it) != CallReply::Answered
        });
        let servers: Vec<_> = self.servers().collect();
        let has_failed = |server: &&Endpoint| {
            silent.contains(server)
                || (calls.reply(server) == CallReply::Silent && self.has_server_answered())
        };
        // Without a server, the ingress cannot answer. After a failed move, no address is known.
        if pass.protocol == ServiceProtocol::Nfs
            && !is_answering
            && (silent.is_empty() || servers.iter().all(has_failed))
        {
            if servers.is_empty() {
                let known = self
                    .missing
                    .iter()
                    .find(|it| it.part() == MissingPart::NoServerListed);
                let since = known.map_or(now, |it| it.since);
                return vec![MissingDaemon::new(
                    name,
                    &self.spec,
                    MissingPart::NoServerListed,
                    since,
                )];
            }
            silent = servers;
        }
        silent.into_iter().map(daemon).collect()
    }

    pub(crate) fn hosts(&self) -> impl Iterator<Item = &str> {
        self.endpoints.iter().filter_map(Endpoint::server_host)
    }

    fn missing_fronts(&self) -> usize {
        let is_front =
            |daemon: &&MissingDaemon| matches!(daemon.part(), MissingPart::Ingress { .. });
        self.missing.iter().filter(is_front).count()
    }

    /// Returns whether one virtual address is silent, and another answers.
    pub(crate) fn is_partly_served(&self) -> bool {
        (1..self.entrances().iter().filter(|it| it.is_ingress()).count())
            .contains(&self.missing_fronts())
    }

    pub(crate) fn last_failure(&self) -> Option<Timestamp> {
        self.missing.iter().map(|it| it.since).max()
    }

    /// A higher number is mailed at once, and ends an acknowledgement. So a daemon that may be
    /// restarting does not count, and a lost service counts once for each dead virtual address,
    /// whatever is tried to repair it.
    fn count_faults(&self, now: Timestamp) -> usize {
        if self.status == ProbeStatus::Lost {
            return self.missing_fronts().max(1);
        }
        let is_confirmed = |it: &&MissingDaemon| {
            (self.status == ProbeStatus::Unreachable && it.is_unreachable)
                || age(it.since, now) >= REBOOT
        };
        self.missing.iter().filter(is_confirmed).count()
    }

    fn is_problem(&self) -> bool {
        !self.missing.is_empty() && !self.is_explained
    }
}

impl ProbedServices {
    /// Returns whether a service with a problem is no longer listed.
    pub(crate) fn observe(&mut self, calls: &Calls, pass: &Circumstances<'_>) -> bool {
        let mut before = std::mem::take(&mut self.services);
        for (name, listed) in calls.listing(pass.protocol) {
            let name = Name::from(name);
            // A new address of S3 is watched once it has answered, like that of a new ingress. But
            // a change that fails must not end an alert, and another port needs no other route.
            let is_listed =
                |old: &SocketAddr| (listed.endpoints.iter()).any(|it| it.address.ip() == old.ip());
            let is_same = |known: &ProbedService| {
                pass.protocol == ServiceProtocol::Nfs
                    || known.is_problem()
                    || known.answered.iter().any(is_listed)
            };
            let mut service = match before.entry(name.clone()) {
                Entry::Occupied(known) if is_same(known.get()) => known.remove(),
                _ => ProbedService::default(),
            };
            service.relist(listed, pass.is_announced);
            service.observe(&name, calls, pass);
            self.services.insert(name, service);
        }
        before.values().any(ProbedService::is_problem)
    }

    /// Stops watching the ingresses that only lack their gateways, until they answer again.
    pub(crate) fn stop_watching_without_backend(&mut self) {
        self.services.retain(|_, service| {
            !(service.is_explained && service.missing.iter().all(|daemon| daemon.lacks_backend))
        });
    }

    /// Takes the NFS gateways of the service map, and returns those that are watched here. Only
    /// their hosts show that. Ceph lists one for another minute after it has moved away.
    pub(crate) fn find_in_service_map(
        &mut self,
        in_service_map: &BTreeSet<Gateway>,
    ) -> &BTreeSet<Gateway> {
        let is_watched = |gateway: &&Gateway| {
            let host = gateway.host.as_deref().unwrap_or_default();
            self.also_in_service_map.contains(gateway)
                || self.hosts().any(|it| is_same_machine(it, host))
        };
        self.also_in_service_map = in_service_map.iter().filter(is_watched).cloned().collect();
        &self.also_in_service_map
    }

    pub(crate) fn listing(&self) -> Listing {
        let listed = |service: &ProbedService| ListedService {
            endpoints: service.endpoints.clone(),
            spec: service.spec.clone(),
            ..ListedService::default()
        };
        self.all()
            .map(|(name, it)| (name.0.clone(), listed(it)))
            .collect()
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = (&Name, &ProbedService)> {
        self.services.iter()
    }

    pub(crate) fn get(&self, name: &Name) -> Option<&ProbedService> {
        self.services.get(name)
    }

    /// Returns the services that an acknowledgement of their one problem covers. A service in doubt
    /// rings once it is lost.
    pub(crate) fn with_confirmed_problem(&self) -> impl Iterator<Item = &Name> {
        let confirmed = self
            .problems()
            .filter(|(_, it)| it.status != ProbeStatus::InDoubt);
        confirmed.map(|(name, _)| name)
    }

    /// Returns whether `homes`, `nfs.homes` or its ingress names the problem. While that only
    /// awaits its all-clear, the name of any service does.
    pub(crate) fn problem_matches_name(&self, protocol: ServiceProtocol, word: &str) -> bool {
        let mut names: Vec<&Name> = self.with_confirmed_problem().collect();
        if names.is_empty() {
            names.extend(self.services.keys());
        }
        let prefixes = ["", protocol.prefix(), "ingress.nfs."].into_iter();
        let mut rests = prefixes.filter_map(|prefix| word.strip_prefix(prefix));
        let mut ingresses = names
            .iter()
            .filter_map(|it| self.get(it)?.spec.ingress.as_ref());
        rests.any(|rest| names.iter().any(|name| name.0.eq_ignore_ascii_case(rest)))
            || ingresses.any(|it| it.eq_ignore_ascii_case(word))
    }

    /// Returns the hosts of the watched services.
    pub(crate) fn hosts(&self) -> impl Iterator<Item = &str> {
        let watched = self
            .services
            .values()
            .filter(|it| it.status != ProbeStatus::Unwatched);
        watched.flat_map(ProbedService::hosts)
    }

    /// Returns the services with this status, the latest failure first.
    pub(crate) fn with_status(&self, status: ProbeStatus) -> Vec<&Name> {
        let mut found: Vec<_> = self.all().filter(|(_, it)| it.status == status).collect();
        found.sort_by_key(|(_, it)| std::cmp::Reverse(it.last_failure()));
        found.into_iter().map(|(name, _)| name).collect()
    }

    pub(crate) fn problems(&self) -> impl Iterator<Item = (&Name, &ProbedService)> {
        self.all().filter(|(_, it)| it.is_problem())
    }

    pub(crate) fn worst_status(&self) -> Option<ProbeStatus> {
        self.problems().map(|(_, it)| it.status).max()
    }

    fn last_loss(&self) -> Option<Timestamp> {
        let lost = (self.problems()).filter(|(_, it)| it.status == ProbeStatus::Lost);
        lost.filter_map(|(_, it)| it.last_failure()).max()
    }

    /// Returns the problems that lead a mail. While a service is lost, these are only confirmed
    /// failures of whole services, and single servers that have failed later.
    pub(crate) fn leading_problems(&self) -> impl Iterator<Item = (&Name, &ProbedService)> {
        let last_loss = self.last_loss();
        self.problems().filter(move |(_, service)| {
            last_loss.is_none_or(|loss| {
                let is_later = |it: &MissingDaemon| age(loss, it.silent_since()) >= REST;
                service.status > ProbeStatus::InDoubt
                    || (service.status == ProbeStatus::Answering
                        && service.missing.iter().any(is_later))
            })
        })
    }

    pub(crate) fn missing(&self) -> impl Iterator<Item = &MissingDaemon> {
        self.problems().flat_map(|(_, it)| &it.missing)
    }

    /// Returns whether all services answer, and the hosts of all missing servers have just returned.
    pub(crate) fn is_only_starting(&self, now: Timestamp) -> bool {
        self.worst_status() == Some(ProbeStatus::Answering)
            && self.missing().all(|it| {
                !it.is_unreachable && it.first_missed.is_some() && age(it.since, now) < REBOOT
            })
    }

    /// Returns the silent daemons that are no problem of their own while another outage explains them.
    pub(crate) fn silent_behind_block(&self) -> impl Iterator<Item = &Gateway> {
        let explained = self.services.values().filter(|it| it.is_explained);
        explained.flat_map(|it| &it.missing).map(|it| &it.gateway)
    }

    /// Returns whether a daemon such as `nfs.homes.0.0.node2.abc` or `haproxy.nfs.homes.node2.abc`
    /// is already known to be missing.
    pub(crate) fn misses(&self, daemon: FailedDaemon<'_>) -> bool {
        let (kind, id) = daemon.kind_and_id();
        let (name, host) = match kind {
            "haproxy" | "keepalived" => (format!("ingress.{id}"), None),
            _ => (daemon.name.to_owned(), Some(daemon.host)),
        };
        let mut missing = self.services.values().flat_map(|it| &it.missing);
        missing.any(|MissingDaemon { gateway, .. }| {
            gateway.host.as_deref() == host
                && gateway
                    .id
                    .iter()
                    .any(|it| name.starts_with(&format!("{it}.")))
        })
    }

    /// Returns whether fresh calls refute cephadm's report, which can be minutes old. It has no
    /// address, so each server of its service and host must answer at an address of its own.
    pub(crate) fn is_cured(&self, daemon: FailedDaemon<'_>) -> bool {
        // A name may contain dots, so `homes` also fits the daemons of `homes.old`.
        let own = self
            .all()
            .filter(|(name, _)| daemon.name.starts_with(&format!("nfs.{}.", name.0)))
            .max_by_key(|(name, _)| name.0.len());
        own.is_some_and(|(_, service)| {
            let answers = |it: &Endpoint| {
                service.answered.contains(&it.address)
                    && !service.missing.iter().any(|missing| missing.is_at(it))
                    && service
                        .servers()
                        .all(|other| other == it || other.address != it.address)
            };
            service.status == ProbeStatus::Answering
                && service.hosts().any(|it| it == daemon.host)
                && (service.servers())
                    .filter(|it| it.server_host() == Some(daemon.host))
                    .all(answers)
        })
    }

    /// `pressing_since` is when mails first called for somebody because of these services.
    pub(crate) fn finding(
        &self,
        protocol: ServiceProtocol,
        is_host_silenced: impl Fn(&str) -> bool,
        pressing_since: Option<Timestamp>,
        now: Timestamp,
    ) -> Option<Finding> {
        let is_stuck = |daemon: &MissingDaemon| {
            // What is left over from an outage gets no time for a restart.
            let is_overdue = age(daemon.since, now) >= REBOOT
                || pressing_since.is_some_and(|it| daemon.since < it);
            let is_silenced = daemon
                .gateway
                .host
                .as_deref()
                .is_some_and(&is_host_silenced);
            is_overdue && !daemon.is_unreachable && !is_silenced
        };
        let urgency = match self.worst_status()? {
            ProbeStatus::Lost => Urgency::Now,
            ProbeStatus::Unreachable => Urgency::Today,
            // The clients of a silent server stay with it, even behind an ingress.
            _ if self.missing().any(is_stuck) => Urgency::Today,
            ProbeStatus::InDoubt | ProbeStatus::Answering | ProbeStatus::Unwatched => Urgency::No,
        };
        // A server that has failed together with a lost service is no news when its hold ends.
        let is_of_loss = |daemon: &MissingDaemon| {
            let since = daemon.silent_since();
            (self.last_loss()).is_some_and(|loss| age(loss, since).max(age(since, loss)) < REST)
        };
        let services = self.problems().filter(|(_, it)| {
            it.status != ProbeStatus::Answering || !it.missing.iter().all(is_of_loss)
        });
        let number: usize = services.map(|(_, it)| it.count_faults(now)).sum();
        let count = GatewayCount::Silent(protocol.gateway_kind(), number as u64);
        Some(Finding::of_gateways(count, urgency))
    }

    /// Returns all stored times, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        let missing = self.services.values_mut().flat_map(|it| &mut it.missing);
        missing.flat_map(|it| it.first_missed.iter_mut().chain([&mut it.since]))
    }
}

#[cfg(test)]
mod tests;
