//! Hands the harms of a pass to the [table](crate::monitor::cluster::harm::table), and lets the
//! acknowledgements follow it.

use jiff::Timestamp;

use crate::monitor::age;
use crate::monitor::assessment::{Assessment, Reason};
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::harm::MachineChanges;
use crate::monitor::cluster::harm::table::Readings;
use crate::monitor::harm::{HarmKind, Harms, Measure, Objects};
use crate::monitor::problems::problem::Problem;
use crate::timing::REST;

impl Cluster {
    pub(super) fn follow_harms(&mut self, found: &Assessment, now: Timestamp) {
        let stated: Harms = found.reasons.iter().flat_map(Reason::snapshot).collect();
        // Beside blocked pools, a small hang has no statement. It is followed like any other harm.
        let hang = (found.has_harm(HarmKind::Pools) && self.harm.consequences.do_requests_hang)
            .then(|| self.hang());
        // The statement about a pause or a total block replaces those about pools and file systems.
        let is_total = found.has_harm(HarmKind::Paused) || found.has_harm(HarmKind::Everything);
        let readings = Readings {
            present: stated.iter().chain(hang).collect(),
            implied: found.implied_harms(),
            can_see: &|kind| found.can_see(kind) && !(is_total && kind.is_hidden_by_total_block()),
        };
        let changes = MachineChanges {
            has_new_failure: self.new_failures(now).next().is_some(),
            is_failure_reported: self.new_failures(now).any(Problem::is_reported),
            has_repair: self.has_repair(now),
        };
        self.harm
            .follow(&readings, &stated, changes, self.revision, now);
    }

    /// Returns the hang that this pass has counted.
    pub(super) fn hang(&self) -> (HarmKind, Objects) {
        let daemons = self.harm.counts.extent(&[Measure::HangingDaemons]);
        (HarmKind::Waiting, Objects::default().with(daemons))
    }

    /// Returns the nodes and OSDs that have failed in this pass, unless they are acknowledged.
    fn new_failures(&self, now: Timestamp) -> impl Iterator<Item = &Problem> {
        let down = self
            .situation()
            .nodes_and_osds_down()
            .map(|(_, problem)| problem);
        down.filter(move |problem| {
            problem.last_onset() == now && !self.counts_as_acknowledged(problem)
        })
    }

    /// Returns whether a node or OSD has just returned. One that comes and goes does not count.
    fn has_repair(&self, now: Timestamp) -> bool {
        let mut problems = self.topics.values().flat_map(|state| &state.problems);
        problems.any(|(entity, problem)| {
            entity.is_node_or_osd()
                && problem
                    .recovered_at()
                    .is_some_and(|time| age(time, now) < REST)
                && problem.onsets.len() <= 1
        })
    }
}
