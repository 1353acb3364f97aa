//! Sorts the problems for one reader: which are news, which have ended, and in which order to mend them.

use super::agenda::Agenda;
use super::groups::{CauseGroup, is_included, partition_active, pending_problems};
use super::headline::Headline;
use super::reader::{Occasion, Reader};
use crate::monitor::Topic;
use crate::monitor::assessment::Assessment;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::Urgency;
use crate::notify::diff::{ProblemDiff, ProblemRef};

pub(crate) struct Outline<'a> {
    pub cluster: &'a Cluster,
    pub reader: Reader<'a>,
    pub agenda: Agenda<'a>,
    /// The active problems that the reader's last mail lacks.
    pub new: Vec<ProblemRef<'a>>,
    /// The active problems that the reader knows of.
    pub known: Vec<ProblemRef<'a>>,
    /// The active problems that are no longer severe enough for this reader.
    pub eased: Vec<ProblemRef<'a>>,
    /// The problems that disappeared only minutes ago, and may return.
    pub recovering: Vec<ProblemRef<'a>>,
}

impl<'a> Outline<'a> {
    pub(crate) fn new(cluster: &'a Cluster, reader: Reader<'a>) -> Self {
        Outline::with_agenda(cluster, Agenda::of(cluster, &reader), reader)
    }

    /// Returns the outline for a summary of only these problems, which must be sorted. Unlike a mail, it
    /// includes what is acknowledged, and leaves the other incident to a summary of its own.
    pub(crate) fn of_problems(cluster: &'a Cluster, problems: &[ProblemRef<'a>]) -> Self {
        let reader = Reader {
            topic: problems.first().map_or(Topic::Outage, |(it, _)| it.topic()),
            occasion: Occasion::News,
            diff: ProblemDiff::all_new(problems.to_vec()),
        };
        let agenda = Agenda::among(cluster, &reader, partition_active(problems).0);
        Outline::with_agenda(cluster, agenda, reader)
    }

    fn with_agenda(cluster: &'a Cluster, agenda: Agenda<'a>, reader: Reader<'a>) -> Self {
        let diff = &reader.diff;
        let (new, recovering_new) = partition_active(&diff.new);
        let (mut known, recovering_known) = partition_active(&diff.unchanged);
        known.retain(|(entity, _)| !is_included(entity, &diff.new));
        let (eased, recovering_eased) = partition_active(&diff.eased);
        Outline {
            cluster,
            agenda,
            reader,
            new,
            known,
            eased,
            recovering: [recovering_new, recovering_known, recovering_eased].concat(),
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

    /// Returns the new problems, and then the known ones.
    pub(crate) fn active(&self) -> Vec<ProblemRef<'a>> {
        [&self.new[..], &self.known].concat()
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

    /// Returns the headline of a summary, which is about the first fault that nobody has acknowledged.
    pub(crate) fn summary(&self) -> Option<Headline<'a>> {
        let mut groups = CauseGroup::group(&self.reader.diff.unresolved());
        self.sort(&mut groups);
        let mut open = groups.into_iter().map(|group| group.entities);
        let first = open.find(|problems| problems.iter().any(|(_, it)| !it.is_acknowledged()));
        Headline::of(
            self.cluster,
            &first.unwrap_or_default(),
            &self.reader.diff.unresolved(),
        )
    }

    /// An OSD that runs again still has the disk that made it crash.
    pub(crate) fn osds_back_after_disk_errors(&self) -> Vec<ProblemRef<'a>> {
        let resolved = self.reader.diff.resolved.iter().copied();
        resolved
            .filter(|(_, it)| it.cause.disk_error.is_some() && !it.is_removed())
            .collect()
    }

    /// Returns the problems that a subject counts. In an urgent outage these include silenced nodes
    /// and OSDs, which have their part in the harm.
    pub(crate) fn counted_problems(&self) -> Vec<ProblemRef<'a>> {
        let mut counted = self.reader.lasting_problems(self.cluster);
        if self.urgency() == Urgency::Now && counted.iter().any(|(it, _)| it.is_node_or_osd()) {
            let pending = pending_problems(self.cluster).into_iter();
            counted
                .extend(pending.filter(|(entity, it)| entity.is_node_or_osd() && it.is_silenced()));
            counted.sort_by_key(|(entity, _)| *entity);
        }
        counted
    }

    /// Returns `None` if all problems have just disappeared.
    pub(crate) fn headline(&self) -> Option<Headline<'a>> {
        Headline::of(
            self.cluster,
            &self.reader.new_problems(self.cluster),
            &self.counted_problems(),
        )
    }

    /// Leaves out a manager that has only just failed. If no standby takes over, that is the news of
    /// a later mail.
    pub(crate) fn agenda_for_subject(&self) -> Agenda<'a> {
        let mut agenda = self.agenda.clone();
        agenda
            .faults
            .retain(|it| it.problem.is_announced() || !it.problem.detail.is_of_missing_manager());
        agenda
    }

    /// Returns what makes the other topic a reason to get up, if it is one.
    pub(crate) fn urgent_elsewhere(&self) -> Option<UrgentElsewhere<'a>> {
        let cluster = self.cluster;
        let is_urgent =
            |topic: &Topic| *topic != self.reader.topic && cluster.assessment().wakes_for(*topic);
        let problems: Vec<_> = cluster
            .topic(Topic::ALL.into_iter().find(is_urgent)?)?
            .active()
            .collect();
        match CauseGroup::group(&problems)
            .into_iter()
            .find(|it| it.gives_the_urgency(cluster))
        {
            Some(fault) => Some(UrgentElsewhere::Fault(fault)),
            None => {
                Headline::of(cluster, &[], &problems).map(|it| UrgentElsewhere::Harm(Box::new(it)))
            }
        }
    }

    /// Returns whether a subject about the faults of the agenda already shows why to get up.
    pub(crate) fn shows_the_urgency(&self) -> bool {
        let (assessment, topic) = (self.assessment(), self.reader.topic);
        assessment.urgency_from(topic) == Urgency::Now
            || (topic == Topic::Outage && assessment.newest_harm_to_clients().is_some())
            || self
                .agenda
                .faults
                .iter()
                .any(|it| it.entity.topic() != topic)
    }
}

pub(crate) enum UrgentElsewhere<'a> {
    /// This fault is urgent by itself.
    Fault(CauseGroup<'a>),
    Harm(Box<Headline<'a>>),
}
