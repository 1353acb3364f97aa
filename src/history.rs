//! What has happened in the last 90 days: each incident with its timeline, and how many checks ran.
//!
//! The history is part of the state that nodes share. A broken state or a lost quorum may leave
//! a copy without some of it, so copies are joined and never replaced.

pub(crate) mod damage_log;
pub(crate) mod entry;
pub(crate) mod event;
pub(crate) mod impact;
pub(crate) mod mistake_log;
pub(crate) mod plans;
pub(crate) mod report_log;
mod retry;
pub(crate) mod risk_log;
pub(crate) mod tally;
#[cfg(test)]
mod tests;

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use self::damage_log::DamageLog;
use self::entry::{Entry, ProblemGroup};
use self::event::{Event, EventKind, MailOutcome};
use self::mistake_log::MistakeLog;
use self::plans::Plans;
use self::report_log::ReportLog;
use self::risk_log::RiskLog;
use self::tally::Tally;
use crate::monitor::cluster::Cluster;
use crate::monitor::problems::silence::Silence;
use crate::monitor::{Topic, age};
use crate::notify::compare::diff::ProblemRef;
use crate::notify::queue::QueuedMail;
use crate::stored::is_default;

pub(crate) const RETENTION: Duration = Duration::from_hours(90 * 24);

/// The room for all entries as JSON. Every pass reads and writes them, so they must stay small.
/// It is enough for about 400 incidents.
const MAX_BYTES: usize = 96 * 1024;

/// This many of the latest entries keep their timelines when room runs out, unless those are large.
const KEPT_TIMELINES: usize = 3;

/// If passes are further apart, nobody knows for how much of that time clients were affected.
const MAX_COUNTED_GAP: Duration = Duration::from_mins(5);

/// The time between a symptom and its confirmation counts as harm, up to this limit. An older
/// symptom probably did no harm at first.
const MAX_UNCONFIRMED_HARM: Duration = Duration::from_mins(30);

/// Names the causes of these problems in one line.
pub(crate) type Describe<'a> = &'a dyn Fn(&[ProblemRef<'_>]) -> String;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct History {
    /// The revision and the time of the last pass that was recorded.
    revision: u64,
    pub(crate) observed: Option<Timestamp>,
    /// From this time on, no incident that a check has found is missing.
    pub(crate) since: Option<Timestamp>,
    /// Oldest first.
    pub(crate) entries: Vec<Entry>,
    pub(crate) tally: Tally,
    pub(crate) report: ReportLog,
    pub(crate) risks: RiskLog,
    pub(crate) plans: Plans,
    pub(crate) damage: DamageLog,
    pub(crate) mistakes: MistakeLog,
}

impl History {
    /// Records the pass that has last evaluated `cluster`.
    pub(crate) fn observe(&mut self, cluster: &Cluster, describe: Describe<'_>) {
        let Some(now) = cluster.last_evaluated else {
            return;
        };
        let gap = self.observed.map_or(Duration::ZERO, |then| age(then, now));
        let counted = gap.min(MAX_COUNTED_GAP);
        let mut affected = Duration::ZERO;
        let harming = self
            .entries
            .iter()
            .enumerate()
            .filter(|(_, it)| it.is_harming);
        let were_harming: Vec<usize> = harming.map(|(place, _)| place).collect();
        let was_any_open = self.entries.iter().any(Entry::is_open);
        for topic in Topic::all() {
            affected = affected.max(self.observe_topic(cluster, topic, describe, now));
        }
        // As in the all-clear, only the time between two passes that have both found the harm counts.
        for place in were_harming {
            if let Some(entry) = self.entries.get_mut(place).filter(|it| it.is_harming) {
                entry.affected_seconds = entry.affected_seconds.saturating_add(counted.as_secs());
                affected = affected.max(counted);
            }
        }
        let has_failed = cluster.checks.values().any(|it| it.error.is_some());
        self.tally.record(has_failed, affected, gap, now);
        self.tally.forget_before(self.report.period_start(now));
        (self.revision, self.observed) = (cluster.revision, Some(now));
        self.since.get_or_insert(now);
        self.take_expired(now);
        if was_any_open || self.entries.iter().any(Entry::is_open) {
            self.shrink();
        }
    }

    /// Updates the entries of a topic. If this pass has confirmed a harm to clients, returns how
    /// long it had already lasted.
    fn observe_topic(
        &mut self,
        cluster: &Cluster,
        topic: Topic,
        describe: Describe<'_>,
        now: Timestamp,
    ) -> Duration {
        let mut unrecorded = Duration::ZERO;
        let groups = ProblemGroup::all(cluster, topic);
        let is_any_silenced = groups.iter().any(|it| it.incident.is_none());
        let mut continued = Vec::new();
        for seen in &groups {
            let find = |is_it: &dyn Fn(&Entry) -> bool| {
                let mut entries = self.entries.iter();
                entries.rposition(|it| it.is_open() && it.topic() == topic && is_it(it))
            };
            // Problems that outlast their silence become an incident.
            let place = find(&|it| seen.continues(it))
                .or_else(|| find(&|it| it.is_silenced && !is_any_silenced && seen.outlasts(it)));
            let place = place.unwrap_or_else(|| {
                let mut entry = Entry::open(seen, cluster.revision, now);
                entry.lacks_mails =
                    self.observed.is_none() && seen.incident.is_some_and(|it| it.began < now);
                self.entries.push(entry);
                self.entries.len() - 1
            });
            let entry = &mut self.entries[place];
            if !entry.is_harming {
                let lead = seen
                    .harmed_for(now)
                    .filter(|it| *it <= MAX_UNCONFIRMED_HARM)
                    .unwrap_or_default();
                // If the harm has paused, the time before the pause is already counted.
                let lead = entry.harm_ended().map_or(lead, |it| lead.min(age(it, now)));
                entry.affected_seconds = entry.affected_seconds.saturating_add(lead.as_secs());
                unrecorded = unrecorded.max(lead);
            }
            entry.update(seen, cluster, describe, now);
            continued.push(place);
        }
        for (place, entry) in self.entries.iter_mut().enumerate() {
            if entry.is_open() && entry.topic() == topic && !continued.contains(&place) {
                entry.close(cluster, now);
            }
        }
        unrecorded
    }

    /// Records what became of a mail. `subject` is `None` for a mail that was not written.
    pub(crate) fn record_mail(
        &mut self,
        mail: &QueuedMail,
        subject: Option<&str>,
        outcome: MailOutcome,
        now: Timestamp,
    ) {
        let mut entries = self.entries.iter_mut().rev();
        if let Some(entry) = entries.find(|it| it.topic() == mail.topic() && !it.is_silenced) {
            entry.record_mail(mail, subject, outcome, now);
        }
    }

    pub(crate) fn record_silence(&mut self, silence: &Silence) {
        for entry in self.open_entries() {
            entry.record(Event::of_silence(silence));
        }
    }

    pub(crate) fn record_end_of_silence(&mut self, silence: &Silence, at: Timestamp) {
        for entry in self.open_entries() {
            entry.record(Event::of_ended_silence(silence, at));
        }
    }

    /// Records an event in the open entries of a topic.
    pub(crate) fn record(&mut self, topic: Topic, event: &Event) {
        let is_of_incident = matches!(
            event.what,
            EventKind::Acknowledged { .. } | EventKind::AcknowledgementExpired { .. }
        );
        for entry in self.open_entries() {
            if entry.topic() == topic && !(is_of_incident && entry.is_silenced) {
                entry.record(event.clone());
            }
        }
    }

    /// Returns the entries that lasted at `from` or later, by their beginning.
    pub(crate) fn entries_since(&self, from: Timestamp) -> Vec<&Entry> {
        let mut entries: Vec<&Entry> = self.entries.iter().collect();
        entries.retain(|it| it.ended.is_none_or(|ended| ended >= from));
        entries.sort_by_key(|it| it.began);
        entries
    }

    /// Adds what another copy knows.
    pub(crate) fn join(&mut self, other: History) {
        self.report.join(other.report);
        self.risks.join(other.risks);
        self.damage.join(other.damage);
        self.mistakes.join(other.mistakes);
        self.since = self.since.into_iter().chain(other.since).min();
        let is_later = other.revision >= self.revision && other.observed.is_some();
        if is_later {
            (self.revision, self.observed) = (other.revision, other.observed);
        }
        self.plans.join(other.plans, self.observed);
        self.tally.join(other.tally, is_later);
        if let Some(now) = self.observed {
            self.tally.forget_before(self.report.period_start(now));
        }
        if self.entries.is_empty() || self.entries == other.entries {
            self.entries = other.entries;
            return;
        }
        for entry in other.entries {
            match self.entries.iter_mut().find(|it| it.is_same(&entry)) {
                Some(known) => known.join(entry),
                None => self.entries.push(entry),
            }
        }
        self.entries.sort_by_key(|it| it.key);
        if let Some(now) = self.observed {
            self.take_expired(now);
        }
        self.shrink();
    }

    fn open_entries(&mut self) -> impl Iterator<Item = &mut Entry> {
        self.entries.iter_mut().filter(|it| it.is_open())
    }

    /// Removes the entries that ended more than [`RETENTION`] ago, and returns them.
    pub(crate) fn take_expired(&mut self, now: Timestamp) -> Vec<Entry> {
        let is_old = |it: &mut Entry| it.ended.is_some_and(|ended| age(ended, now) > RETENTION);
        self.entries.extract_if(.., is_old).collect()
    }

    /// Puts back what [`History::take_expired`] has removed.
    pub(crate) fn restore(&mut self, mut entries: Vec<Entry>) {
        entries.retain(|entry| !self.entries.iter().any(|it| it.is_same(entry)));
        self.entries.splice(..0, entries);
    }

    /// Makes the entries fit into [`MAX_BYTES`]. The oldest first lose their timelines, and only
    /// then their place.
    fn shrink(&mut self) {
        let size = |entry: &Entry| serde_json::to_vec(entry).map_or(0, |it| it.len() + 1);
        let mut total: usize = self.entries.iter().map(size).sum();
        let old = self.entries.len().saturating_sub(KEPT_TIMELINES);
        for (place, entry) in self.entries.iter_mut().enumerate() {
            if entry.is_open() || (place >= old && size(entry) <= MAX_BYTES / 16) {
                continue;
            }
            if total <= MAX_BYTES {
                return;
            }
            total -= size(entry);
            entry.forget_timeline();
            total += size(entry);
        }
        while total > MAX_BYTES
            && let Some(place) = self.entries.iter().position(|it| !it.is_open())
        {
            let entry = self.entries.remove(place);
            total -= size(&entry);
            self.since = self.since.max(entry.ended);
        }
    }

    /// Returns all stored times of the past, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        (self.entries.iter_mut().flat_map(Entry::times_mut))
            .chain(self.tally.times_mut())
            .chain(self.report.times_mut())
            .chain(self.risks.times_mut())
            .chain(self.damage.times_mut())
            .chain(self.mistakes.times_mut())
            .chain(&mut self.observed)
            .chain(&mut self.since)
    }
}
