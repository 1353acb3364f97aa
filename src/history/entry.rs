//! One incident in the history, or one outage that a silence has covered.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::Describe;
use super::event::{Event, EventKind, MAX_TEXT_CHARS, MailOutcome};
use super::impact::{ClientEffect, DataEffect, PastImpact};
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::{HarmLevel, Urgency};
use crate::monitor::problems::incident::Incident;
use crate::monitor::{Topic, age};
use crate::notify::compare::diff::ProblemRef;
use crate::notify::queue::QueuedMail;
use crate::stored::is_default;
use crate::text::{short_hash, truncate};

/// A longer timeline keeps its first [`KEPT_FIRST_EVENTS`] and its last events.
const MAX_EVENTS: usize = 60;
const KEPT_FIRST_EVENTS: usize = 20;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Entry {
    /// Identifies the entry on all nodes. Its id and its times may change.
    pub(super) key: u64,
    /// The id of the incident, such as `outage-20261123T021400Z`.
    pub id: String,
    pub began: Timestamp,
    pub ended: Option<Timestamp>,
    /// Set if it ended during a long time without a check: when it was last seen.
    pub last_seen: Option<Timestamp>,
    /// What was wrong at the worst moment, in the language of the mails.
    pub cause: String,
    pub worst: PastImpact,
    pub affected_seconds: u64,
    /// Set if no mail was due, because a silence covered all problems.
    pub is_silenced: bool,
    /// How many mails were accepted, to all recipients together.
    pub mails: u32,
    /// Set if the incident is older than the history, so that its first mails are not counted.
    pub lacks_mails: bool,
    /// Set if events were left out for lack of room.
    pub is_shortened: bool,
    pub events: Vec<Event>,
    pub(super) is_harming: bool,
    /// `None` once the entry is closed.
    progress: Option<Progress>,
}

/// What the next pass needs to continue an entry.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
struct Progress {
    revision: u64,
    /// A hash of the problems and their effect. If it changes, the timeline gets an event.
    digest: u64,
    /// How bad the moment was that `cause` describes.
    rank: Option<(HarmLevel, Urgency, usize)>,
    /// Since when no problem has been left.
    well_since: Option<Timestamp>,
}

/// The problems of one pass that belong to one entry.
pub(super) struct ProblemGroup<'a> {
    topic: Topic,
    /// `None` for problems that a silence covers.
    pub incident: Option<&'a Incident>,
    problems: Vec<ProblemRef<'a>>,
    effect: PastImpact,
}

impl<'a> ProblemGroup<'a> {
    /// Returns the problems that mails report, then those that a silence covers, if there are any.
    pub(super) fn all(cluster: &'a Cluster, topic: Topic) -> Vec<ProblemGroup<'a>> {
        let Some(topic_state) = cluster.topic(topic) else {
            return Vec::new();
        };
        let silenced = topic_state
            .active()
            .filter(|(_, problem)| !problem.is_announced() && problem.is_silenced());
        // A silence that is added during a failure makes no second entry of what follows from it.
        let is_of_incident = topic_state
            .announced()
            .any(|(_, it)| it.is_silenced() && !it.is_background());
        let silenced = silenced.filter(|(entity, _)| !is_of_incident || entity.is_node_or_osd());
        let open = topic_state.incident.as_ref();
        let announced = open.map(|it| (Some(it), topic_state.announced().collect()));
        let groups = announced.into_iter().chain([(None, silenced.collect())]);
        let is_any_announced = topic_state.announced().next().is_some();
        let group = |(incident, problems): (Option<&'a Incident>, Vec<ProblemRef<'a>>)| {
            let mut effect = PastImpact::of(cluster, topic);
            if problems.iter().all(|(_, it)| it.detail.is_side_issue()) {
                effect.data = DataEffect::None;
            }
            // Harm to clients is always reported, so it belongs to the incident.
            if incident.is_none() && is_any_announced && effect.harms_clients() {
                effect.clients = ClientEffect::Unknown;
            }
            ProblemGroup {
                topic,
                incident,
                problems,
                effect,
            }
        };
        let is_any = |(_, problems): &(_, Vec<_>)| !problems.is_empty();
        groups.filter(is_any).map(group).collect()
    }

    pub(super) fn continues(&self, entry: &Entry) -> bool {
        match self.incident {
            Some(incident) => !entry.is_silenced && entry.id == incident.id,
            None => entry.is_silenced,
        }
    }

    /// Returns whether one of the problems has been there since the entry began.
    pub(super) fn outlasts(&self, entry: &Entry) -> bool {
        self.problems.iter().any(|(_, it)| it.since <= entry.began)
    }

    /// Returns how long Ceph has shown the harm to clients; `None` if there is none. A harm counts
    /// only once it has lasted.
    pub(super) fn harmed_for(&self, now: Timestamp) -> Option<Duration> {
        let symptoms = self.active().into_iter().filter(|(_, it)| {
            it.detail.is_symptom()
                && it
                    .detail
                    .effect()
                    .is_none_or(|effect| effect.harm() >= HarmLevel::Waiting)
        });
        let last = symptoms.map(|(_, it)| it.last_onset()).max();
        last.filter(|_| self.effect.harms_clients())
            .map(|it| age(it, now))
    }

    fn active(&self) -> Vec<ProblemRef<'a>> {
        let problems = self.problems.iter().copied();
        problems.filter(|(_, it)| it.is_active()).collect()
    }
}

impl Entry {
    pub(super) fn open(seen: &ProblemGroup<'_>, revision: u64, now: Timestamp) -> Entry {
        let first = seen.problems.iter().map(|(_, it)| it.since).min();
        // One pass may open two entries for each topic.
        let slot = 2 * u64::from(seen.topic == Topic::Outage) + u64::from(seen.incident.is_some());
        Entry {
            key: revision.saturating_mul(4).saturating_add(slot),
            id: Incident::new(seen.topic, now).id,
            began: first.unwrap_or(now),
            progress: Some(Progress::default()),
            ..Entry::default()
        }
    }

    pub(crate) fn topic(&self) -> Topic {
        if self.id.starts_with("capacity") {
            Topic::Capacity
        } else {
            Topic::Outage
        }
    }

    pub(crate) fn is_open(&self) -> bool {
        self.progress.is_some()
    }

    /// Returns whether `id` is that of the incident, or of one of its parts.
    pub(crate) fn has_id(&self, id: &str) -> bool {
        let (_, time) = self.id.split_once('-').unwrap_or_default();
        let mut parts = self.topic().categories();
        id == self.id || parts.any(|category| id == format!("{category}-{time}"))
    }

    pub(crate) fn length(&self, now: Timestamp) -> Duration {
        age(self.began, self.last_seen.or(self.ended).unwrap_or(now))
    }

    pub(super) fn update(
        &mut self,
        seen: &ProblemGroup<'_>,
        cluster: &Cluster,
        describe: Describe<'_>,
        now: Timestamp,
    ) {
        if let Some(incident) = seen.incident {
            self.id.clone_from(&incident.id);
        }
        self.is_silenced = seen.incident.is_none();
        let (active, effect) = (seen.active(), seen.effect);
        self.is_harming = effect.harms_clients();
        self.worst.clients = self.worst.clients.max(effect.clients);
        self.worst.data = self.worst.data.max(effect.data);
        let mut progress = self.progress.take().unwrap_or_default();
        progress.revision = cluster.revision;
        let recoveries = seen.problems.iter().filter_map(|(_, it)| it.recovered_at());
        progress.well_since = recoveries.max().filter(|_| active.is_empty());
        let last = seen.problems.iter().max_by_key(|(_, it)| it.recovered_at());
        self.last_seen = last
            .and_then(|(_, it)| it.last_seen)
            .filter(|_| active.is_empty());
        let digest = digest(&active, effect);
        if std::mem::replace(&mut progress.digest, digest) != digest {
            let text = (!active.is_empty()).then(|| truncate(&describe(&active), MAX_TEXT_CHARS));
            let assessment = cluster.assessment();
            let urgency = assessment.urgency_from(seen.topic);
            let rank = Some((assessment.harm(), urgency, active.len()));
            // An entry may begin while its problems are already over, if the history is new.
            if let Some(text) = text.clone().filter(|_| rank >= progress.rank) {
                (self.cause, progress.rank) = (text, rank);
            } else if self.cause.is_empty() {
                self.cause = truncate(&describe(&seen.problems), MAX_TEXT_CHARS);
            }
            let what = EventKind::Found { text, effect };
            let mut found = self.events.iter().rev().map(|it| &it.what);
            if found.find(|it| matches!(it, EventKind::Found { .. })) != Some(&what) {
                self.record(Event::new(cluster.revision, now, what));
            }
        }
        self.progress = Some(progress);
        for silence in &cluster.work.silences {
            self.record(Event::of_silence(silence));
        }
    }

    /// Returns when the last harm to clients ended, according to the timeline.
    pub(super) fn harm_ended(&self) -> Option<Timestamp> {
        let mut ended = None;
        for event in self.events.iter().rev() {
            match event.what {
                EventKind::Found { effect, .. } if effect.harms_clients() => return ended,
                EventKind::Found { .. } => ended = Some(event.at),
                _ => {}
            }
        }
        None
    }

    pub(super) fn close(&mut self, cluster: &Cluster, now: Timestamp) {
        let well_since = self.progress.take().and_then(|it| it.well_since);
        (self.ended, self.is_harming) = (well_since.or(Some(now)), false);
        self.record(Event::new(cluster.revision, now, EventKind::Ended));
    }

    pub(super) fn record(&mut self, event: Event) {
        let is_known =
            |it: &Event| it.key == event.key || (it.at, &it.what) == (event.at, &event.what);
        if self.events.iter().any(is_known) {
            return;
        }
        let place = self.events.partition_point(|it| it.at <= event.at);
        self.events.insert(place, event);
        if self.events.len() > MAX_EVENTS {
            self.events.remove(KEPT_FIRST_EVENTS);
            self.is_shortened = true;
        }
    }

    /// Mails of one pass with the same subject and outcome share an event.
    pub(super) fn record_mail(
        &mut self,
        mail: &QueuedMail,
        subject: Option<&str>,
        outcome: MailOutcome,
        now: Timestamp,
    ) {
        self.mails = self.mails.saturating_add(u32::from(outcome.is_accepted()));
        let event = Event::of_mail(mail, subject, outcome, now);
        let mut recent = self.events.iter_mut().rev().take_while(|it| it.at >= now);
        if !recent.any(|it| it.absorb(&event)) {
            self.record(event);
        }
    }

    pub(super) fn forget_timeline(&mut self) {
        self.is_shortened |= !self.events.is_empty();
        self.events.clear();
    }

    /// Nodes that cannot share their state each open their own entry.
    pub(super) fn is_same(&self, other: &Entry) -> bool {
        self.key == other.key
            || (&self.id, self.began, self.is_silenced)
                == (&other.id, other.began, other.is_silenced)
    }

    /// Takes the figures of the later copy, and the events of both.
    pub(super) fn join(&mut self, mut other: Entry) {
        let progress = |it: &Entry| it.progress.as_ref().map_or(u64::MAX, |it| it.revision);
        if progress(&other) >= progress(self) {
            std::mem::swap(self, &mut other);
        }
        self.mails = self.mails.max(other.mails);
        let is_forgotten = self.is_shortened && self.events.is_empty();
        for event in other.events.into_iter().filter(|_| !is_forgotten) {
            self.record(event);
        }
    }

    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        let events = self.events.iter_mut().map(|it| &mut it.at);
        let well_since = self.progress.iter_mut().flat_map(|it| &mut it.well_since);
        (events.chain(well_since))
            .chain([&mut self.began])
            .chain(&mut self.ended)
            .chain(&mut self.last_seen)
    }
}

fn digest(active: &[ProblemRef<'_>], effect: PastImpact) -> u64 {
    let mut bytes = vec![effect.clients as u8, effect.data as u8];
    for (entity, problem) in active {
        bytes.extend(entity.key().0.bytes());
        bytes.push(problem.severity as u8);
        bytes.extend(problem.renewed.to_le_bytes());
    }
    short_hash(&bytes)
}
