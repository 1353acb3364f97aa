//! Turns a series of looks into an answer. Ceph notices a failure late, so one good look is no yes.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use super::{StopObstacle, StopVerdict};
use crate::crush::placement::parents_of_osds;
use crate::facts::{OsdId, Part, Survey};
use crate::foresight::Layout;
use crate::monitor::cluster::machines::osd_reports::{SAMPLE_SIZE, spread_over_hosts};
use crate::text::name::Name;
use crate::timing::{LOOK_PAUSE, MDS_ELECTION_GRACE, SLOW_LOOK, STOP_CONFIRMATION};

/// Something that runs. Two looks at a cluster at rest find the same marks.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Mark {
    /// With the epoch in which it came up.
    Osd(OsdId, u64),
    Node(Name),
    Member {
        subject: Name,
        name: Name,
        machines: Vec<Name>,
    },
    Incarnation(u64),
}

pub(super) type Marks = BTreeSet<(Part, Mark)>;

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// A no, or a yes that has lasted.
    Decided(StopVerdict),
    /// Nothing is in the way so far. That must still be true after this time.
    Unconfirmed(Duration),
}

#[derive(Debug, Default)]
pub(crate) struct Watch {
    calm: Option<Calm>,
}

/// A series of looks without an obstacle.
#[derive(Debug)]
struct Calm {
    /// A look that begins at this time or later confirms the yes.
    until: Duration,
    marks: Marks,
    fastest: Duration,
    slowest: Duration,
}

impl Watch {
    /// Adds a look. `time` is when it began and ended, on a clock that never jumps.
    pub(crate) fn add(&mut self, mut verdict: StopVerdict, time: Range<Duration>) -> Outcome {
        let before = self.calm.take();
        if !verdict.is_yes() {
            return Outcome::Decided(verdict);
        }
        let took = time.end.saturating_sub(time.start);
        let mut calm = before.unwrap_or_else(|| Calm {
            until: time.start + verdict.blind_time,
            marks: verdict.marks.clone(),
            fastest: took,
            slowest: took,
        });
        (calm.fastest, calm.slowest) = (calm.fastest.min(took), calm.slowest.max(took));
        verdict.passing = calm.disturbances(&verdict.marks);
        // The answers of a look may be as old as its begin.
        let left = calm.until.saturating_sub(time.start);
        if !verdict.is_yes() || (left.is_zero() && !verdict.awaits_reports) {
            return Outcome::Decided(verdict);
        }
        self.calm = Some(calm);
        Outcome::Unconfirmed(if left.is_zero() {
            LOOK_PAUSE
        } else {
            left.saturating_sub(took)
        })
    }
}

impl Calm {
    fn disturbances(&self, marks: &Marks) -> Vec<StopObstacle> {
        let changed = self.marks.symmetric_difference(marks);
        let parts: BTreeSet<Part> = changed.map(|(part, _)| *part).collect();
        // Relative, because a large cluster always answers slowly.
        let is_slow = self.slowest > self.fastest * 2 + SLOW_LOOK;
        let slow = is_slow.then_some(StopObstacle::SlowLook(self.slowest));
        let changes = parts.into_iter().map(StopObstacle::Changed);
        changes.chain(slow).collect()
    }
}

impl Layout<'_> {
    pub(super) fn blind_time(&self) -> Duration {
        let survey = self.survey;
        if survey.ranks.as_ref().is_none_or(Vec::is_empty) {
            return STOP_CONFIRMATION;
        }
        let grace_left = survey
            .health
            .quorum_age
            .map(|it| MDS_ELECTION_GRACE.saturating_sub(it));
        grace_left.unwrap_or_default().max(STOP_CONFIRMATION)
    }

    pub(super) fn marks(&self) -> Marks {
        let survey = self.survey;
        let mut marks = Marks::new();
        let osds = survey.osd_map.osds.iter().filter(|(_, it)| it.is_up);
        marks.extend(osds.map(|(id, it)| (Part::Placement, Mark::Osd(*id, it.up_from))));
        let nodes = survey.membership.iter().flat_map(|it| it.nodes.keys());
        marks.extend(nodes.map(|it| (Part::Consul, Mark::Node(it.into()))));
        let incarnations = survey.incarnations.iter();
        marks.extend(incarnations.map(|(part, it)| (*part, Mark::Incarnation(*it))));
        for service in &self.services {
            for member in service.members.iter().filter(|it| it.is_up) {
                let machines = member.machines.iter().map(|id| &self.machines.all[*id]);
                let mark = Mark::Member {
                    subject: service.subject.clone(),
                    name: member.name.clone(),
                    machines: machines.map(|it| it.name.clone()).collect(),
                };
                marks.insert((service.part(), mark));
            }
        }
        marks
    }
}

/// Returns the OSDs whose reports a look counts. If Ceph can miss a dead OSD, one of these is dead.
pub(crate) fn sample_of_osds(survey: &Survey) -> Vec<OsdId> {
    let is_serving = |id: &OsdId| {
        !survey.health.is_stale
            && survey
                .osd_map
                .osds
                .get(id)
                .is_some_and(|it| it.is_up && it.is_in)
    };
    let mut osds = spread_over_hosts(
        parents_of_osds(&survey.crush_map)
            .into_iter()
            .filter(|(id, _)| is_serving(id)),
    );
    osds.truncate(SAMPLE_SIZE);
    osds
}
