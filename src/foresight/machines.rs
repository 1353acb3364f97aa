//! Works out which machines the cluster has, and which OSDs each takes with it.
//!
//! CRUSH, the daemons and Consul each have their own names for a machine. CRUSH decides for OSDs,
//! because a daemon in a container may report the name of its pod.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use crate::config::Hosts;
use crate::crush::placement::split_class;
use crate::facts::{CrushMap, OsdId, Survey};
use crate::text::name::Name;
use crate::text::{MachineIndex, is_same_machine, machine_name, strip_device_class};

/// A place in [`Machines::all`].
pub(crate) type MachineId = usize;

/// What fails or is stopped.
#[derive(Debug, Clone, Default)]
pub(crate) struct Loss {
    pub machines: BTreeSet<MachineId>,
    pub osds: BTreeSet<OsdId>,
}

#[derive(Debug, Default)]
pub(crate) struct Machine {
    pub name: Name,
    pub osds: BTreeSet<OsdId>,
    /// Other machines whose OSDs report the name of this one, or that a short name cannot tell from
    /// it. They may be parts of it, or just have the same host name.
    pub namesakes: BTreeSet<MachineId>,
}

#[derive(Debug, Default)]
pub(crate) struct Machines {
    pub all: Vec<Machine>,
    ids: MachineIndex<MachineId>,
}

impl Machines {
    pub(super) fn new(survey: &Survey, hosts: &Hosts) -> Self {
        let places = survey.places.iter().flatten();
        let reported: BTreeMap<OsdId, &String> = places
            .filter_map(|(daemon, place)| Some((OsdId::from_name(daemon)?, place)))
            .filter(|(id, _)| survey.osd_map.osds.contains_key(id))
            .collect();
        let mut machines = Machines::default();
        let crush_hosts = crush_hosts(&survey.crush_map);
        let mut home: HashMap<OsdId, MachineId> = HashMap::new();
        for (host, osds) in &crush_hosts {
            let mut names = osds.iter().filter_map(|id| reported.get(id));
            let own = names.find(|it| is_part_of(&host.0, &machine_name(it)));
            let without_class = Name::from(strip_device_class(&host.0));
            let name = match (hosts.node_of(&host.0), own) {
                (node, _) if node != host.0 => node,
                (_, Some(own)) => own,
                _ if crush_hosts.contains_key(&without_class) => &host.0,
                _ => &without_class.0,
            };
            let id = machines.add(name);
            machines.ids.insert(&host.0, id);
            machines.all[id].osds.extend(osds);
            home.extend(osds.iter().map(|osd| (*osd, id)));
        }
        let mut by_place: BTreeMap<&String, Vec<OsdId>> = BTreeMap::new();
        for (osd, place) in reported {
            by_place.entry(place).or_default().push(osd);
        }
        // Once `node1` is known to be `node1.example.org`, it is not `node1.example.net`.
        for (place, osds) in &by_place {
            let is_home = |id: &MachineId| osds.iter().any(|osd| home.get(osd) == Some(id));
            if let Some(id) = machines.find(place).filter(is_home) {
                machines.ids.insert(place, id);
            }
        }
        for (place, osds) in by_place {
            let homes = osds.iter().filter_map(|osd| home.get(osd).copied());
            let homes: BTreeSet<MachineId> = homes.collect();
            match (machines.find(place), homes.first()) {
                (None, Some(only)) if homes.len() == 1 => {
                    machines.ids.insert(place, *only);
                    machines.all[*only].osds.extend(osds);
                }
                (None, Some(_)) => {
                    let id = machines.find_or_add(place);
                    machines.all[id].namesakes.extend(homes);
                }
                _ => {
                    let id = machines.find_or_add(place);
                    machines.all[id].osds.extend(osds);
                }
            }
        }
        machines
    }

    fn add(&mut self, name: &str) -> MachineId {
        self.ids.exactly(name).unwrap_or_else(|| {
            let id = self.all.len();
            self.all.push(Machine {
                name: name.into(),
                ..Machine::default()
            });
            self.ids.insert(name, id);
            id
        })
    }

    /// `node1` stands for `node1.example.org`, unless there is a `node1.example.net`, too.
    pub(crate) fn find(&self, name: &str) -> Option<MachineId> {
        self.ids.find(name)
    }

    pub(super) fn find_or_add(&mut self, name: &str) -> MachineId {
        self.find(name).unwrap_or_else(|| self.add(name))
    }

    /// Names that share only their first label stay apart, even if a machine is known by that label.
    pub(super) fn add_all<'a>(&mut self, names: impl Iterator<Item = &'a str> + Clone) {
        let all: MachineIndex<()> = names.clone().map(|it| (it, ())).collect();
        for name in names {
            if all.is_shared(&machine_name(name)) {
                self.add(name);
            } else {
                self.find_or_add(name);
            }
        }
    }

    /// What has only a short name may be any machine whose name begins with it.
    pub(super) fn link_short_names(&mut self) {
        for id in 0..self.all.len() {
            let name = &self.all[id].name.0;
            let mut others = self.ids.candidates(name);
            others.retain(|it| *it != id && is_same_machine(&self.all[*it].name.0, name));
            self.all[id].namesakes.extend(others);
        }
    }

    /// Returns the machines that an administrator may mean. A full name rules out those with another
    /// domain.
    pub(crate) fn meant_by(&self, name: &str) -> BTreeSet<MachineId> {
        let is_ruled_out = |id: &MachineId| {
            let other = &self.all[*id].name.0;
            machine_name(other) == machine_name(name) && !is_same_machine(other, name)
        };
        let Some(id) = self.find(name) else {
            return BTreeSet::new();
        };
        let namesakes = self.all[id].namesakes.iter().copied();
        namesakes
            .filter(|it| !is_ruled_out(it))
            .chain([id])
            .collect()
    }

    pub(crate) fn loss_of(&self, machines: BTreeSet<MachineId>) -> Loss {
        let osds = machines.iter().flat_map(|id| &self.all[*id].osds);
        Loss {
            osds: osds.copied().collect(),
            machines,
        }
    }
}

/// Returns whether a CRUSH host is named after a machine, as `node1-fast` and `ssd_node1` are.
fn is_part_of(host: &str, machine: &str) -> bool {
    let host = host.to_lowercase();
    let before = host.strip_suffix(machine).and_then(|it| it.chars().last());
    let after = host.strip_prefix(machine).and_then(|it| it.chars().next());
    before.into_iter().chain(after).any(|it| "-_".contains(it))
}

/// Returns the OSDs below each host that has some.
fn crush_hosts(crush: &CrushMap) -> BTreeMap<Name, BTreeSet<OsdId>> {
    let hosts = crush.buckets.iter();
    let hosts = hosts.filter(|(_, it)| it.kind == "host" && split_class(&it.name).1.is_none());
    let with_osds = hosts.map(|(id, host)| {
        let seen = crush.all_below(*id);
        let osds: BTreeSet<OsdId> = seen.range(0..).copied().map(OsdId).collect();
        (Name::from(&host.name), osds)
    });
    with_osds.filter(|(_, osds)| !osds.is_empty()).collect()
}
