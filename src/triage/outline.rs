//! Sorts the problems for one reader: which are news, which have ended, and in which order to mend them.

use std::collections::BTreeSet;

use super::agenda::Agenda;
use super::groups::{CauseGroup, included_in, partition_active, pending_problems};
use super::reader::{Occasion, Reader};
use crate::monitor::Topic;
use crate::monitor::assessment::Assessment;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::Urgency;
use crate::notify::compare::diff::{ProblemDiff, ProblemRef};

pub(crate) struct Outline<'a> {
    pub cluster: &'a Cluster,
    pub reader: Reader<'a>,
    pub agenda: Agenda<'a>,
    /// The active problems that the reader's last mail lacks.
    pub new: Vec<ProblemRef<'a>>,
    /// The active problems that the reader knows of.
    pub told: Vec<ProblemRef<'a>>,
    /// The active problems that are no longer severe enough for this reader.
    pub eased: Vec<ProblemRef<'a>>,
    /// The problems that disappeared only minutes ago, and may return.
    pub recovering: Vec<ProblemRef<'a>>,
    /// The problems that are over.
    pub ended: Vec<ProblemRef<'a>>,
    /// The past failures of nodes and OSDs that are down again, while that is held or silenced.
    pub down_again: Vec<ProblemRef<'a>>,
}

impl<'a> Outline<'a> {
    pub(crate) fn new(cluster: &'a Cluster, reader: Reader<'a>) -> Self {
        Outline::with_agenda(cluster, Agenda::of(cluster, &reader), reader)
    }

    /// Returns the outline for a summary of only these problems, which must be sorted. Unlike a mail, it
    /// includes what is acknowledged, though not as news, and leaves the other incident to a summary
    /// of its own.
    pub(crate) fn of_problems(cluster: &'a Cluster, problems: &[ProblemRef<'a>]) -> Self {
        let mut diff = ProblemDiff::default();
        (diff.unchanged, diff.new) = problems.iter().partition(|(_, it)| it.is_acknowledged());
        let reader = Reader {
            topic: problems.first().map_or(Topic::Outage, |(it, _)| it.topic()),
            occasion: Occasion::News,
            diff,
            updated_ends: BTreeSet::new(),
            unheard_topic: None,
        };
        let agenda = Agenda::among(cluster, &reader, partition_active(problems).0);
        Outline::with_agenda(cluster, agenda, reader)
    }

    fn with_agenda(cluster: &'a Cluster, agenda: Agenda<'a>, reader: Reader<'a>) -> Self {
        let diff = &reader.diff;
        let (new, recovering_new) = partition_active(&diff.new);
        let (mut told, recovering_told) = partition_active(&diff.unchanged);
        let is_included = included_in(&diff.new);
        told.retain(|(entity, _)| !is_included(entity));
        let (eased, recovering_eased) = partition_active(&diff.eased);
        let (down_again, ended) = (diff.resolved.iter())
            .partition(|(entity, it)| !it.is_removed() && cluster.is_active(entity));
        Outline {
            cluster,
            agenda,
            reader,
            new,
            told,
            eased,
            recovering: [recovering_new, recovering_told, recovering_eased].concat(),
            ended,
            down_again,
        }
    }

    pub(crate) fn is_all_clear(&self) -> bool {
        self.reader.gets_all_clear()
    }

    pub(crate) fn is_about_open_outage(&self) -> bool {
        self.reader.topic == Topic::Outage && !self.is_all_clear()
    }

    pub(crate) fn assessment(&self) -> &'a Assessment {
        self.reader.assessment(self.cluster)
    }

    pub(crate) fn urgency(&self) -> Urgency {
        self.assessment().urgency()
    }

    /// Returns the new problems, and then the told ones.
    pub(crate) fn active(&self) -> Vec<ProblemRef<'a>> {
        [&self.new[..], &self.told].concat()
    }

    /// Returns the ends that no silent update has reported, or all of them if there is none.
    pub(crate) fn ends_for_subject(&self) -> Vec<ProblemRef<'a>> {
        let (known, news): (Vec<_>, Vec<_>) =
            (self.ended.iter()).partition(|(entity, _)| self.reader.updated_ends.contains(entity));
        if news.is_empty() { known } else { news }
    }

    /// Sorts groups into the order of the agenda. Those without steps come last.
    pub(crate) fn sort(&self, groups: &mut [CauseGroup<'_>]) {
        let faults = &self.agenda.faults;
        groups.sort_by_cached_key(|group| {
            faults
                .iter()
                .position(|it| it.overlaps(group))
                .unwrap_or(faults.len())
        });
    }

    /// Returns the OSDs that run again, without those that were replaced.
    pub(super) fn osds_back(&self) -> impl Iterator<Item = ProblemRef<'a>> {
        let replacements = &self.cluster.warnings.crashes.replacements;
        self.ended.iter().copied().filter(|(entity, problem)| {
            !problem.is_removed()
                && entity
                    .osd()
                    .is_some_and(|it| !replacements.is_of_former_osd(it, problem))
        })
    }

    /// An OSD that runs again still has the disk that made it crash.
    pub(crate) fn osds_back_after_disk_errors(&self) -> Vec<ProblemRef<'a>> {
        self.osds_back()
            .filter(|(_, it)| it.cause.disk_error.is_some())
            .collect()
    }

    /// Returns the nodes and OSDs that a subject counts, in the order of the agenda. In an urgent
    /// outage these include the silenced ones, which have their part in the harm.
    pub(super) fn nodes_and_osds_down(&self) -> Vec<CauseGroup<'a>> {
        let mut down = self.active();
        if self.urgency() == Urgency::Now && down.iter().any(|(it, _)| it.is_node_or_osd()) {
            let pending = pending_problems(self.cluster).into_iter();
            down.extend(pending.filter(|(_, it)| it.is_silenced()));
        }
        let faults = self.agenda.faults.iter();
        down.extend(faults.flat_map(|it| it.entities.iter().chain(&it.osds)));
        down.retain(|(it, _)| it.is_node_or_osd());
        down.sort_by_key(|(it, _)| *it);
        down.dedup_by_key(|(it, _)| *it);
        let mut groups = CauseGroup::group(&down);
        self.sort(&mut groups);
        groups
    }

    /// Returns the outline of the other topic, if that is a reason to get up.
    pub(crate) fn urgent_elsewhere(&self) -> Option<Self> {
        let cluster = self.cluster;
        let is_urgent =
            |topic: &Topic| *topic != self.reader.topic && cluster.assessment().wakes_for(*topic);
        let other = cluster.topic(Topic::all().find(is_urgent)?)?;
        let problems: Vec<_> = other.active().collect();
        Some(Outline::of_problems(cluster, &problems))
    }
}
