//! Records which machines the cluster has, and what runs on them.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::config::Hosts;
use crate::facts::{Domain, DownOsd, Health, HealthCheck, HealthSeverity, OsdId, OsdMap, OsdTree};
use crate::monitor::codes;
use crate::monitor::effect::Effect;
use crate::monitor::problems::silence::OsdRange;
use crate::stored::is_default;
use crate::text::MachineIndex;
use crate::text::name::Name;
use crate::text::{list_first, sanitize_name, without_device_class};

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Topology {
    pub nodes_up: BTreeSet<Name>,
    /// The CRUSH hosts. Empty while no node and no OSD is down.
    pub hosts: BTreeMap<Name, KnownHost>,
    /// The names of the CRUSH hosts, even while `hosts` is empty.
    pub host_names: BTreeSet<Name>,
    /// All monitors. The list shrinks only while none is down, because Ceph's quorum lacks
    /// monitors that are down. By default, a monitor has the name of its machine.
    pub monitors: BTreeSet<Name>,
    /// Monitors that are missing in Ceph's quorum, and since when.
    pub monitors_down: BTreeMap<Name, Timestamp>,
    /// OSDs that have been up at least once. OSDs that existed in petanotify's first pass count as
    /// well.
    pub osds: Vec<OsdRange>,
    /// Ids that were created, but that Ceph's map shows to have never been up.
    pub never_started: BTreeSet<OsdId>,
    /// The host of each monitor, manager and metadata server, by names such as `mds.a`. Ceph stops
    /// listing a manager or metadata server that has failed.
    pub daemons: BTreeMap<Name, KnownDaemon>,
    /// The metadata servers that Ceph has last listed as active, without `mds.` in their names.
    pub active_metadata_servers: BTreeSet<Name>,
    /// The number of file systems in the last pass in which none had failed.
    pub file_systems: usize,
    /// The hosts of the OSDs that the details of health checks name.
    pub named_osds: Vec<(OsdId, Name)>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct KnownDaemon {
    pub host: Name,
    /// Set if Ceph's last list lacked it.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_missing: bool,
}

/// No cluster has more monitors, managers and metadata servers.
const MAX_DAEMONS: usize = 200;

/// A summary names at most this many ids.
const MAX_NAMED: usize = 10;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct KnownHost {
    pub up: u32,
    /// The CRUSH buckets above this host, such as its rack. The nearest comes first, and the root
    /// is left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub domains: Vec<Domain>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<Name>,
}

impl Topology {
    /// Takes the ids that have never been up out of the OSDs that are down, in `tree` and in `map`.
    pub(crate) fn set_aside_never_started(&mut self, tree: &mut OsdTree, map: Option<&mut OsdMap>) {
        for (id, osd) in map.iter().flat_map(|it| &it.osds) {
            if osd.is_new {
                self.never_started.insert(*id);
            } else {
                self.never_started.remove(id);
            }
        }
        tree.set_never_started(&self.never_started);
        self.never_started = tree.never_started.keys().copied().collect();
        if let Some(map) = map {
            map.osds.retain(|_, it| !it.is_new);
        }
    }

    pub(crate) fn locate_named_osds(
        &mut self,
        details: &BTreeMap<String, Vec<String>>,
        tree: &OsdTree,
    ) {
        let osds: BTreeSet<OsdId> = details
            .values()
            .flat_map(|it| codes::subjects::osds(it))
            .collect();
        let located = osds
            .into_iter()
            .filter_map(|id| Some((id, tree.host_of(id)?.into())));
        self.named_osds = located.collect();
    }

    pub(crate) fn host_of_named_osd(&self, osd: OsdId) -> Option<&Name> {
        let mut named = self.named_osds.iter();
        named.find_map(|(id, host)| (*id == osd).then_some(host))
    }

    /// Returns the host of a daemon such as `mds.a`. By default, a monitor has the name of its host.
    pub(crate) fn host_of_daemon(&self, daemon: &str) -> Option<&Name> {
        let known = self.daemons.get(&Name::from(daemon)).map(|it| &it.host);
        known.or_else(|| {
            let monitor = Name::from(daemon.strip_prefix("mon.")?);
            self.nodes_up
                .get(&monitor)
                .or(self.host_names.get(&monitor))
        })
    }

    /// Reads the ids from the summary that [`Self::report_never_started`] writes.
    pub(crate) fn never_started_in(summary: &str) -> impl Iterator<Item = OsdId> {
        let (_, ids) = summary.split_once(": id ").unwrap_or_default();
        ids.split(", ")
            .filter_map(|it| it.split(' ').next()?.parse().ok().map(OsdId))
    }

    /// Gives the ids that have never been up a health check of their own.
    pub(crate) fn report_never_started(&self, health: &mut Health) {
        if self.never_started.is_empty() {
            return;
        }
        let ids = self.never_started.iter().map(|it| it.0.to_string());
        let summary = format!(
            "{} new OSD(s) never started, found by petanotify: id {}",
            self.never_started.len(),
            list_first(ids, MAX_NAMED)
        );
        let severity = HealthSeverity::Warning;
        health.checks.insert(
            codes::OSD_NEVER_STARTED.to_owned(),
            HealthCheck { severity, summary },
        );
    }

    /// Records the machines and OSDs of the cluster. Returns the OSDs that no pass has seen up.
    /// `nodes` contains all known nodes.
    pub(crate) fn update<'a>(
        &mut self,
        tree: &OsdTree,
        nodes: impl Iterator<Item = &'a Name>,
        hosts: &Hosts,
    ) -> BTreeSet<OsdId> {
        let machines: MachineIndex<&Name> = nodes.map(|it| (&*it.0, it)).collect();
        let of_crush: MachineIndex<&String> = tree.hosts.keys().map(|it| (&**it, it)).collect();
        // Consul and CRUSH may give one machine different domains.
        let twin = |host: &str| {
            of_crush
                .only_with_label_of(host)
                .and(machines.only_with_label_of(host))
        };
        let node_of = |host: &str| {
            let name = hosts.node_of(host);
            machines
                .find(name)
                .or_else(|| machines.find(&without_device_class(name)))
                .or_else(|| twin(name))
        };
        let seen = tree.hosts.iter().map(|(name, host)| {
            let host = KnownHost {
                up: host.up,
                domains: host.domains.clone(),
                node: node_of(name).cloned(),
            };
            (Name::from(name), host)
        });
        self.hosts = seen.collect();
        self.host_names = self.hosts.keys().cloned().collect();
        // In petanotify's first pass, all OSDs in the CRUSH tree count as known, even those that
        // are down.
        let is_first = self.osds.is_empty();
        let is_known = |(id, osd): &(&OsdId, &DownOsd)| {
            if is_first {
                !osd.stray
            } else {
                self.osds.iter().any(|range| range.covers(**id))
            }
        };
        let (known, new): (Vec<_>, Vec<_>) = tree.down.iter().partition(is_known);
        let known: BTreeSet<OsdId> = known.into_iter().map(|(id, _)| *id).collect();
        self.osds = OsdRange::from_ids(known.union(&tree.up).copied());
        new.into_iter().map(|(id, _)| *id).collect()
    }

    /// Records the answer to `ceph node ls`. Only a healthy cluster shows that a daemon is gone for
    /// good.
    pub(crate) fn update_daemons(&mut self, places: &BTreeMap<String, String>, is_healthy: bool) {
        self.daemons.retain(|_, it| {
            it.is_missing = true;
            !is_healthy
        });
        let wanted = places.iter().filter(|(name, _)| {
            ["mds.", "mgr.", "mon."]
                .iter()
                .any(|kind| name.starts_with(kind))
        });
        for (name, host) in wanted {
            let name = Name::from(sanitize_name(name));
            if self.daemons.len() < MAX_DAEMONS || self.daemons.contains_key(&name) {
                let host = sanitize_name(host).into();
                self.daemons.insert(
                    name,
                    KnownDaemon {
                        host,
                        is_missing: false,
                    },
                );
            }
        }
    }

    pub(crate) fn update_file_systems(&mut self, health: &Health) {
        let names = health.active_metadata_servers.iter().take(MAX_DAEMONS);
        self.active_metadata_servers = names.map(|it| sanitize_name(it).into()).collect();
        let has_failed = health.checks.iter().any(|(code, check)| {
            codes::find(code, check).and_then(|row| row.effect(check)) == Some(Effect::FileSystem)
        });
        if !has_failed {
            self.file_systems = health.served_file_systems;
        }
    }

    /// Returns the daemons of a `kind` such as `mds`, each with the rest of its name.
    pub(crate) fn daemons_of(&self, kind: &str) -> impl Iterator<Item = (&str, &KnownDaemon)> {
        let all = self.daemons.iter();
        all.filter_map(move |(name, it)| Some((name.0.strip_prefix(kind)?.strip_prefix('.')?, it)))
    }

    pub(crate) fn machine_of(&self, host: &str) -> Name {
        let name = Name::from(host);
        let node = self.hosts.get(&name).and_then(|known| known.node.clone());
        node.unwrap_or(name)
    }

    /// Returns the machines on which no OSD is up. One machine may have several CRUSH hosts.
    pub(crate) fn machines_without_osds_up(&self) -> HashSet<&Name> {
        let machines = self
            .hosts
            .iter()
            .map(|(name, host)| (host.node.as_ref().unwrap_or(name), host.up));
        let mut dark: HashSet<&Name> = machines
            .clone()
            .filter(|(_, up)| *up == 0)
            .map(|(machine, _)| machine)
            .collect();
        for (machine, _) in machines.filter(|(_, up)| *up > 0) {
            dark.remove(machine);
        }
        dark
    }

    pub(crate) fn update_monitors(
        &mut self,
        quorum: &BTreeSet<String>,
        is_any_down: bool,
        now: Timestamp,
    ) {
        let quorum: BTreeSet<Name> = quorum.iter().map(Name::from).collect();
        if !is_any_down {
            self.monitors.clone_from(&quorum);
        } else if !self.monitors.is_empty() {
            self.monitors.extend(quorum.iter().cloned());
        }
        let before = std::mem::take(&mut self.monitors_down);
        for monitor in self.monitors.difference(&quorum) {
            let since = before.get(monitor).copied().unwrap_or(now);
            self.monitors_down.insert(monitor.clone(), since);
        }
    }

    /// Returns racks and other failure domains that are completely down, with their machines.
    ///
    /// If a whole data centre is down, returns the data centre instead of its racks. Leaves out
    /// domains with a single machine.
    pub(crate) fn domains_down(
        &self,
        is_down: impl Fn(&KnownHost) -> bool,
    ) -> BTreeMap<&Domain, BTreeSet<&Name>> {
        let mut dark = self.domains_without_host_up(is_down);
        dark.retain(|_, machines| machines.len() > 1);
        let largest: BTreeSet<&Domain> = self
            .hosts
            .values()
            .filter_map(|host| {
                host.domains
                    .iter()
                    .rev()
                    .find(|domain| dark.contains_key(domain))
            })
            .collect();
        dark.retain(|domain, _| largest.contains(domain));
        dark
    }

    /// Returns racks and other failure domains in which all hosts are down, with their machines.
    fn domains_without_host_up(
        &self,
        is_down: impl Fn(&KnownHost) -> bool,
    ) -> BTreeMap<&Domain, BTreeSet<&Name>> {
        let mut dark: BTreeMap<&Domain, BTreeSet<&Name>> = BTreeMap::new();
        for (name, host) in &self.hosts {
            for domain in &host.domains {
                let machines = dark.entry(domain).or_default();
                machines.insert(host.node.as_ref().unwrap_or(name));
            }
        }
        for host in self.hosts.values().filter(|host| !is_down(host)) {
            for domain in &host.domains {
                dark.remove(domain);
            }
        }
        dark
    }
}

/// Returns whether too many OSDs are down for Ceph to restore all copies.
///
/// By default, Ceph does not restore the copies of a whole rack (`mon_osd_down_out_subtree_limit`),
/// or of more than a quarter of all OSDs (`mon_osd_min_in_ratio`). It waits for these OSDs to
/// return.
pub(crate) fn is_too_much_down_to_recover(tree: &OsdTree) -> bool {
    let (living, dead): (Vec<_>, Vec<_>) = tree.hosts.values().partition(|host| host.up > 0);
    let living: BTreeSet<&Domain> = living.iter().flat_map(|host| &host.domains).collect();
    // Ignore a chassis that is down. It is smaller than a rack, so Ceph restores its copies.
    let mut domains = dead.iter().flat_map(|host| &host.domains);
    let is_rack_down = domains.any(|it| it.kind != "chassis" && !living.contains(it));
    // Ceph takes out one OSD after the other while at least three quarters are in. So it can take
    // out a quarter of them, and one more.
    let down = tree.down.values().filter(|osd| !osd.stray).count();
    is_rack_down || down > (tree.up.len() + down) / 4 + 1
}

/// If OSDs are up on at least this many machines, Ceph notices within half a minute when one
/// machine fails. Ceph needs reports from two other machines for this
/// (`mon_osd_min_down_reporters`).
const MIN_REPORTING_MACHINES: usize = 3;

#[derive(Debug, Default)]
pub(crate) struct OsdLiveness {
    up: MachineIndex<()>,
    /// Set if Ceph notices within half a minute when a machine fails.
    is_sure: bool,
}

impl OsdLiveness {
    /// Records on which machines OSDs are up. `has_nodown` is set if Ceph may report dead OSDs as
    /// up, because of the flag `nodown`.
    pub(crate) fn new(tree: &OsdTree, hosts: &Hosts, has_nodown: bool) -> Self {
        let mut up = HashSet::new();
        let mut machines = HashSet::new();
        for (name, _) in tree.hosts.iter().filter(|(_, host)| host.up > 0) {
            let name = hosts.node_of(name).to_lowercase();
            let short = without_device_class(&name);
            // The hosts `node3-ssd` and `node3-hdd` are normally one machine, `node3`. But if there
            // is also a host `node3`, they are different machines.
            let is_another = short != name && tree.hosts.contains_key(&short);
            machines.insert(if is_another { name.clone() } else { short });
            up.insert(name);
        }
        up.extend(machines.iter().cloned());
        OsdLiveness {
            up: up.iter().map(|it| (it.as_str(), ())).collect(),
            is_sure: machines.len() >= MIN_REPORTING_MACHINES && !has_nodown,
        }
    }

    /// Returns whether an OSD on `node` is up. Returns `None` if that is uncertain, because Ceph
    /// may report OSDs as up for minutes after their machine has failed.
    pub(crate) fn is_machine_alive(&self, node: &Name) -> Option<bool> {
        let is_up = self.up.has_name_like(&node.0);
        (self.is_sure || !is_up).then_some(is_up)
    }
}
