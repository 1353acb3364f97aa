//! All that one alert tells its reader, as data.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::action::Step;
use super::causes::Explanation;
use super::evidence::QuotedEvidence;
use super::notes::Notes;
use super::outline::Outline;
use super::reader::{Occasion, Reader, Watcher};
use super::steps;
use crate::monitor::Topic;
use crate::monitor::cluster::Cluster;
use crate::notify::compare::diff::ProblemDiff;

pub(crate) struct Brief<'a> {
    pub outline: Outline<'a>,
    pub explanation: Explanation<'a>,
    pub steps: Vec<Step>,
    pub evidence: QuotedEvidence<'a>,
    pub notes: Notes<'a>,
}

impl<'a> Brief<'a> {
    pub(crate) fn new(outline: Outline<'a>, watcher: Watcher<'_>) -> Self {
        Brief {
            explanation: Explanation::of(&outline, watcher),
            steps: steps::plan(&outline, watcher),
            evidence: QuotedEvidence::of(&outline),
            notes: Notes::of(&outline),
            outline,
        }
    }

    /// Returns a brief about each open incident for a reader who has heard nothing yet, the more
    /// urgent one first.
    pub(crate) fn of_open_incidents(
        cluster: &'a Cluster,
        watcher: Watcher<'_>,
    ) -> impl Iterator<Item = Self> {
        let assessment = cluster.assessment();
        // Whoever has taken over blocked data still needs the step that frees it.
        let takeover = move |topic| {
            let is_open =
                topic == Topic::Outage && assessment.are_pools_blocked() && !assessment.wakes();
            cluster
                .last_ack(topic)
                .map(|record| &record.ack)
                .filter(|_| is_open)
        };
        let mut topics: Vec<Topic> = Topic::all().collect();
        topics.sort_by_key(|topic| {
            Reverse((
                takeover(*topic).is_some(),
                assessment.unsuppressed().urgency_from(*topic),
                *topic == Topic::Outage,
            ))
        });
        topics.into_iter().filter_map(move |topic| {
            let diff = ProblemDiff::all_new(cluster.topic(topic)?.announced().collect());
            let outline = Outline::new(
                cluster,
                Reader {
                    topic,
                    occasion: takeover(topic).map_or(Occasion::News, Occasion::TakenOver),
                    diff,
                    updated_ends: BTreeSet::new(),
                    unheard_topic: None,
                },
            );
            (!outline.new.is_empty()).then(|| Brief::new(outline, watcher))
        })
    }
}
