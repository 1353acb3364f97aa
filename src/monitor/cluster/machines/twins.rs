//! Pairs the names that Consul and CRUSH have for one machine.

use crate::text::MachineIndex;
use crate::text::name::Name;

pub(crate) struct TwinNames<'a> {
    nodes: MachineIndex<&'a Name>,
    hosts: MachineIndex<&'a Name>,
}

impl<'a> TwinNames<'a> {
    pub(crate) fn new(
        nodes: impl IntoIterator<Item = &'a Name>,
        hosts: impl IntoIterator<Item = &'a Name>,
    ) -> Self {
        let entry = |name: &'a Name| (&*name.0, name);
        TwinNames {
            nodes: nodes.into_iter().map(entry).collect(),
            hosts: hosts.into_iter().map(entry).collect(),
        }
    }

    /// Returns Consul's and CRUSH's name of the machine with the first label of `name`, if each has
    /// only one such name, and the two differ.
    pub(crate) fn of(&self, name: &str) -> Option<[&'a Name; 2]> {
        let node = self.nodes.only_with_label_of(name)?;
        let host = self.hosts.only_with_label_of(name)?;
        (node != host).then_some([node, host])
    }
}
