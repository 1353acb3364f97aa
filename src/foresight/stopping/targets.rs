//! Finds what the names on the command line stand for: machines, OSDs and sites.

use std::collections::BTreeSet;

use super::StopObstacle;
use crate::facts::OsdId;
use crate::foresight::Layout;
use crate::foresight::machines::{Loss, MachineId};
use crate::text::name::Name;
use crate::text::{machine_name, most_similar};

#[derive(Debug, Default)]
pub(super) struct Targets {
    pub loss: Loss,
    /// The types of the named sites, such as `rack`.
    pub site_kinds: BTreeSet<Name>,
    pub unknown: Vec<StopObstacle>,
}

impl Layout<'_> {
    pub(super) fn find_targets(&self, names: &[String]) -> Targets {
        let mut targets = Targets::default();
        for name in names {
            if let Some(id) = OsdId::from_name(&name.to_ascii_lowercase()) {
                if self.survey.osd_map.osds.contains_key(&id) {
                    targets.loss.osds.insert(id);
                } else {
                    targets.unknown.push(StopObstacle::UnknownOsd(id));
                }
                continue;
            }
            // If a machine and a site share a name, either may be meant.
            let (named, mut machines) = (
                self.machines.loss_of(self.machines.meant_by(name)),
                BTreeSet::new(),
            );
            let sites = self.sites.iter();
            for site in sites.filter(|it| it.name.0.eq_ignore_ascii_case(name)) {
                machines.extend(&site.machines);
                targets.site_kinds.insert(site.kind.clone());
            }
            if machines.is_empty() && named.machines.is_empty() {
                targets.unknown.push(self.unknown_name(name));
            }
            targets.loss.machines.extend(named.machines);
            targets.loss.osds.extend(named.osds);
            targets.loss = self.widen(targets.loss, &machines);
        }
        targets
    }

    /// Adds machines to a loss, with their OSDs and with what may be parts of them.
    pub(in crate::foresight) fn widen(
        &self,
        mut loss: Loss,
        machines: &BTreeSet<MachineId>,
    ) -> Loss {
        let all = &self.machines.all;
        let namesakes = machines.iter().flat_map(|id| &all[*id].namesakes);
        let more = self
            .machines
            .loss_of(namesakes.chain(machines).copied().collect());
        loss.machines.extend(more.machines);
        loss.osds.extend(more.osds);
        loss
    }

    fn unknown_name(&self, name: &str) -> StopObstacle {
        let machines = self.machines.all.iter().map(|it| &it.name);
        let known = machines.chain(self.sites.iter().map(|it| &it.name));
        let nearest = most_similar(name, known.rev().map(|it| it.0.as_str()), machine_name);
        StopObstacle::UnknownNode {
            name: name.into(),
            nearest: nearest.map(Name::from),
        }
    }
}
