//! Compares the names of machines. Consul, CRUSH, the daemons and administrators may each write
//! the name of one machine in another case, and with or without its domain.

use std::collections::{BTreeSet, HashMap};
use std::net::IpAddr;

fn short_name(name: &str) -> &str {
    if name.parse::<IpAddr>().is_ok() {
        return name;
    }
    name.split_once('.').map_or(name, |(short, _)| short)
}

/// Returns a host name in lower case and without its domain. Different machines may share it, so
/// compare names with [`is_same_machine`].
pub(crate) fn machine_name(name: &str) -> String {
    short_name(name).to_lowercase()
}

/// Removes the device class from the name of a CRUSH host: `node1-ssd` becomes `node1`.
///
/// Before Ceph 12, a machine with SSDs and hard disks had to be two hosts in the CRUSH map. Many
/// clusters still have both (Ceph's manual, CRUSH Maps, Migrating from a legacy SSD rule to device
/// classes).
pub(crate) fn strip_device_class(host: &str) -> &str {
    let classes = ["-ssd", "-hdd", "-nvme"];
    let short = classes.iter().find_map(|class| host.strip_suffix(class));
    short.unwrap_or(host)
}

fn normalize(name: &str) -> String {
    match name.parse::<IpAddr>() {
        Ok(address) => address.to_string(),
        Err(_) => name.trim_end_matches('.').to_lowercase(),
    }
}

/// Returns whether two names may mean one machine: `node1` and `node1.example.org` do,
/// `mon.dc1.example.org` and `mon.dc2.example.org` do not. This is not transitive.
pub(crate) fn is_same_machine(one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(normalize);
    let mut labels = one.split('.').zip(other.split('.'));
    // An address has no labels, and is its own first one.
    machine_name(&one) == machine_name(&other) && labels.all(|(a, b)| a == b)
}

/// Like [`strip_device_class`], but also for `node1-ssd.example.org`.
pub(crate) fn without_device_class(host: &str) -> String {
    let name = normalize(host);
    match strip_device_class(&name).split_once('.') {
        Some((label, domain)) => format!("{}.{domain}", strip_device_class(label)),
        None => strip_device_class(&name).to_owned(),
    }
}

/// Finds machines by any of their names. A machine may have several.
#[derive(Debug)]
pub(crate) struct MachineIndex<T> {
    by_first_label: HashMap<String, Vec<(String, T)>>,
}

impl<T> Default for MachineIndex<T> {
    fn default() -> Self {
        MachineIndex {
            by_first_label: HashMap::new(),
        }
    }
}

impl<T: Copy + Ord> MachineIndex<T> {
    /// A name that is known already keeps its machine.
    pub(crate) fn insert(&mut self, name: &str, machine: T) {
        if self.exactly(name).is_none() {
            let name = normalize(name);
            let names = self.by_first_label.entry(machine_name(&name)).or_default();
            names.push((name, machine));
        }
    }

    fn with_label_of(&self, name: &str) -> impl Iterator<Item = &(String, T)> {
        let label = machine_name(&normalize(name));
        self.by_first_label.get(&label).into_iter().flatten()
    }

    pub(crate) fn exactly(&self, name: &str) -> Option<T> {
        let wanted = normalize(name);
        let mut known = self.with_label_of(name);
        known.find_map(|(it, machine)| (*it == wanted).then_some(*machine))
    }

    /// Returns whether any known name may mean the same machine as `name`.
    pub(crate) fn has_name_like(&self, name: &str) -> bool {
        let mut known = self.with_label_of(name);
        known.any(|(it, _)| is_same_machine(it, name))
    }

    /// Returns the machines that `name` may mean. One that is known as both `node1` and
    /// `node1.example.org` is not `node1.example.net`.
    pub(crate) fn candidates(&self, name: &str) -> BTreeSet<T> {
        let mut found: BTreeSet<T> = self.with_label_of(name).map(|(_, it)| *it).collect();
        for (known, machine) in self.with_label_of(name) {
            if !is_same_machine(known, name) {
                found.remove(machine);
            }
        }
        found
    }

    /// Returns `None` if `name` means no machine, or several.
    pub(crate) fn find(&self, name: &str) -> Option<T> {
        self.exactly(name).or_else(|| {
            let found = self.candidates(name);
            found.first().copied().filter(|_| found.len() == 1)
        })
    }

    /// Returns the machine with the first label of `name`, unless there are several.
    pub(crate) fn only_with_label_of(&self, name: &str) -> Option<T> {
        let found: BTreeSet<T> = self.with_label_of(name).map(|(_, it)| *it).collect();
        found.first().copied().filter(|_| found.len() == 1)
    }

    /// Returns whether the names with this first label cannot all mean one machine.
    pub(crate) fn is_shared(&self, label: &str) -> bool {
        let names = || self.with_label_of(label).map(|(it, _)| it);
        let longest = names().max_by_key(|it| it.len());
        longest.is_some_and(|full| names().any(|it| !is_same_machine(it, full)))
    }
}

impl<'a, T: Copy + Ord> FromIterator<(&'a str, T)> for MachineIndex<T> {
    fn from_iter<I: IntoIterator<Item = (&'a str, T)>>(machines: I) -> Self {
        let mut index = MachineIndex::default();
        for (name, machine) in machines {
            index.insert(name, machine);
        }
        index
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_one_machine_differ_in_case_and_in_how_much_of_the_domain_they_have() {
        for (one, other, same) in [
            ("node3", "NODE3", true),
            ("node3", "node3.example.org", true),
            ("node3.example.org.", "node3.example.org", true),
            ("mon.dc1", "mon.dc1.example.org", true),
            ("mon.dc1.example.org", "mon.dc2.example.org", false),
            ("node3", "node30", false),
            ("GRÖSSE", "größe", false),
            ("KNÖTCHEN", "knötchen", true),
            ("10.0.0.1", "10.0.0.2", false),
            ("10.0.0.1", "10.0.0.1", true),
            ("10.0.0.1", "10", false),
            ("2001:db8::1", "2001:DB8:0::1", true),
        ] {
            assert_eq!(is_same_machine(one, other), same, "{one} {other}");
            assert_eq!(is_same_machine(other, one), same, "{other} {one}");
        }
    }

    #[test]
    fn short_name_finds_a_machine_only_if_it_is_unique() {
        let names = [
            ("mon.dc1.org", 1),
            ("mon.dc2.org", 2),
            ("a", 3),
            ("a.org", 3),
            ("b", 4),
        ];
        let index: MachineIndex<u8> = names.into_iter().collect();
        let found = ["mon", "MON.dc2", "mon.dc3.org", "a.net", "b.net"].map(|it| index.find(it));
        assert_eq!(found, [None, Some(2), None, None, Some(4)]);
    }
}
