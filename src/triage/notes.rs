//! Finds what an alert must mention besides its faults, or it would mislead.

use super::disks::SuspectDisk;
use super::groups::{CauseGroup, pending_problems};
use super::outline::Outline;
use super::silences::{ProblemLabel, SilencedFailure};
use crate::monitor::Topic;
use crate::monitor::assessment::statement::Data;
use crate::monitor::harm::Urgency;
use crate::notify::compare::diff::ProblemRef;

#[derive(Debug)]
pub(crate) struct Notes<'a> {
    pub silence: Option<SilencedFailure<'a>>,
    /// In a mail about space, the problem of the other incident that the answer "Data" is about.
    pub outage: Option<OtherIncident<'a>>,
    /// Set if wiping an OSD could lose data: the number of OSDs that are down.
    pub osds_to_keep: Option<usize>,
    /// Problems that no mail reports.
    pub withheld: Vec<(ProblemRef<'a>, ProblemLabel)>,
    pub suspect_disks: Vec<SuspectDisk<'a>>,
}

#[derive(Debug)]
pub(crate) enum OtherIncident<'a> {
    Damage,
    Down(CauseGroup<'a>),
}

impl<'a> Notes<'a> {
    pub(super) fn of(outline: &Outline<'a>) -> Self {
        let cluster = outline.cluster;
        let found = &cluster.assessment().consequences;
        let is_stranded = found.is_data_stranded()
            || found.may_be_stranded
            || cluster.clues.stranded.waits_for_removed_osds();
        Notes {
            silence: SilencedFailure::find(cluster),
            outage: other_incident(outline),
            osds_to_keep: is_stranded.then(|| cluster.situation().startable_osds().len()),
            withheld: withheld(outline),
            suspect_disks: suspect_disks(outline),
        }
    }
}

fn other_incident<'a>(outline: &Outline<'a>) -> Option<OtherIncident<'a>> {
    if outline.reader.topic == Topic::Outage {
        return None;
    }
    let (cluster, faults) = (outline.cluster, &outline.agenda.faults);
    if cluster.assessment().data().any(|it| *it == Data::Damaged)
        && !faults.iter().any(CauseGroup::is_of_damage)
    {
        return Some(OtherIncident::Damage);
    }
    let down = cluster.situation().nodes_and_osds_down();
    let reported: Vec<_> = down
        .filter(|(_, it)| it.is_announced() && !it.is_silenced())
        .collect();
    let mut groups = CauseGroup::group(&reported).into_iter();
    groups
        .find(|group| !faults.iter().any(|it| it.overlaps(group)))
        .map(OtherIncident::Down)
}

/// An all-clear lists all that is withheld. An alert that needs action lists the nodes and OSDs that
/// are under maintenance.
fn withheld<'a>(outline: &Outline<'a>) -> Vec<(ProblemRef<'a>, ProblemLabel)> {
    let needs_action = outline.reader.topic == Topic::Outage && outline.urgency() > Urgency::No;
    let pending = pending_problems(outline.cluster).into_iter();
    pending
        .map(|it| (it, ProblemLabel::why_withheld(it.1)))
        .filter(|((entity, _), label)| {
            // The urgent alert of the other incident reports these.
            let is_elsewhere = *label == ProblemLabel::Unreported
                && entity.topic() != outline.reader.topic
                && outline.cluster.assessment().wakes_for(entity.topic());
            (outline.is_all_clear() && !is_elsewhere)
                || (needs_action && *label != ProblemLabel::Unreported && entity.is_node_or_osd())
        })
        .collect()
}

fn suspect_disks<'a>(outline: &Outline<'a>) -> Vec<SuspectDisk<'a>> {
    // A mail without news is about the told problems, and blocked data may wait for any OSD.
    let is_about_all = outline.new.is_empty() || outline.cluster.assessment().are_pools_blocked();
    // Name each disk that a step says to replace, or the reader may pull the wrong one.
    let told = outline
        .told
        .iter()
        .filter(|(_, it)| is_about_all || it.cause.blames_disk());
    let mut problems: Vec<_> = outline.new.iter().chain(told).copied().collect();
    problems.sort_by_key(|(entity, _)| *entity);
    SuspectDisk::among(outline.cluster, &problems)
}
