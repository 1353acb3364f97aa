//! What an alert is about: the cluster, the entry in the queue, and what the recipient knows.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::Timestamp;

use crate::config::Severity;
use crate::i18n::Catalog;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::{HarmLevel, Urgency};
use crate::monitor::problems::ack::Ack;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::incident::Incident;
use crate::monitor::problems::problem::Problem;
use crate::monitor::problems::silence::Holder;
use crate::monitor::problems::topic_state::TopicState;
use crate::monitor::{Topic, age};
use crate::notify::compare::Comparison;
use crate::notify::compare::diff::{ProblemDiff, ProblemRef};
use crate::notify::news::escalation;
use crate::notify::queue::{MailKind, QueuedMail};
use crate::notify::receivers::check_events::CheckEvent;
use crate::notify::receivers::pages;
use crate::notify::told::{LastNotified, NotificationLog, SentMail, recipient_key};
use crate::triage::brief::Brief;
use crate::triage::outline::Outline;
use crate::triage::reader::{Occasion, Reader, Watcher, assessment_for};
use crate::wording::subjects::Subject;

/// A mail mentions its delay if the delay is longer than this.
const MIN_MENTIONED_DELAY: Duration = Duration::from_mins(10);

/// Everything from which a mail is written: the state of the cluster, the mail's entry in the
/// queue, and what its recipient already knows.
#[derive(Debug, Clone, PartialEq)]
pub struct Notification<'a> {
    pub name: &'a str,
    pub cluster: &'a Cluster,
    pub(super) topic_state: &'a TopicState,
    pub(super) incident: &'a Incident,
    pub queued: &'a QueuedMail,
    pub(super) last_notified: LastNotified,
    /// Set if a mail of either topic has woken the recipient, and none has taken that back.
    pub(super) was_woken: bool,
    /// The other topic, if the recipient has no open alert about it, and so may never hear of its end.
    pub(super) unheard_topic: Option<Topic>,
    pub diff: ProblemDiff<'a>,
    pub now: Timestamp,
    /// The `Message-ID`, if it is known already. To derive it takes as long as to write the mail.
    pub(super) id: Option<String>,
}

/// The data that all mails of one pass have in common. [`Notification::new`] adds what differs: the
/// mail's entry in the queue ([`QueuedMail`]).
#[derive(Debug, Clone, Copy)]
pub struct MailSource<'a> {
    pub name: &'a str,
    pub cluster: &'a Cluster,
    pub log: &'a NotificationLog,
    pub now: Timestamp,
}

impl<'a> Notification<'a> {
    /// Collects everything from which a mail is written. Returns `None` if the state has no
    /// incident for this mail, for example because somebody edited the state file.
    pub fn new(source: MailSource<'a>, pending: &'a QueuedMail) -> Option<Self> {
        let topic_state = source.cluster.topic(pending.topic())?;
        let to = pending.address().map(recipient_key).unwrap_or_default();
        let told = source
            .log
            .get(&to, pending.topic())
            .cloned()
            .unwrap_or_default();
        Some(Notification {
            name: source.name,
            cluster: source.cluster,
            topic_state,
            incident: topic_state.incident.as_ref()?,
            queued: pending,
            diff: ProblemDiff::new(topic_state, &pending.subscription, &told, pending.since),
            last_notified: told,
            was_woken: Topic::all()
                .filter_map(|it| source.log.get(&to, it))
                .any(|it| it.was_woken(source.cluster, pending.subscription.wake)),
            unheard_topic: Topic::all().find(|topic| {
                let last = source.log.get(&to, *topic);
                *topic != pending.topic() && !last.is_some_and(LastNotified::has_open_alert)
            }),
            now: source.now,
            id: None,
        })
    }

    /// Gives the mail the id under which it was recorded as possibly sent.
    pub(crate) fn recorded_as(self, sent: Option<&SentMail>) -> Self {
        let id = sent.map(|it| it.id.clone());
        Notification { id, ..self }
    }

    pub(super) fn is_resolved_before_first_mail(&self) -> bool {
        self.queued.kind == MailKind::Cleared
            && !self.last_notified.has_open_alert()
            && !self.diff.resolved.is_empty()
    }

    /// Returns whether no earlier mail has called this problem solved. The diff keeps a solved
    /// problem after a silent update, and after a calm mail until the all-clear is sent.
    pub(super) fn is_end_unreported(&self, problem: &Problem) -> bool {
        let told = &self.last_notified;
        // Only a calm mail after an alarm names ends before the all-clear, and it must have arrived.
        let may_have_ends = (told.was_relieved || told.was_urgent())
            && !told.is_awake()
            && self.queued.unconfirmed.is_none();
        (!may_have_ends || problem.changed >= told.said.revision) && !told.has_update_about(problem)
    }

    /// Returns the solved problems whose end a silent update has reported.
    pub(super) fn updated_ends(&self) -> impl Iterator<Item = &'a Entity> {
        let ends = self.diff.resolved.iter();
        let updated = ends.filter(|(_, it)| self.last_notified.has_update_about(it));
        updated.map(|(entity, _)| *entity)
    }

    /// Returns the worst harm to clients that has come and gone while this mail waited for a
    /// server, with the beginning and the end of its problems. These may have begun as warnings, or
    /// paused. Returns `None` while clients still suffer.
    pub(super) fn missed_harm(&self) -> Option<(HarmLevel, Timestamp, Timestamp)> {
        let assessment = self.cluster.assessment();
        if assessment.harm_seen_at_clients(self.queued.topic()) >= HarmLevel::Waiting {
            return None;
        }
        let last_mail = self.last_notified.mails.last();
        let missed = self.topic_state.problems.values().filter_map(|it| {
            let end = it.recovered_at().filter(|end| *end > self.queued.since)?;
            let is_missed = it.changed > 0 && last_mail < Some(&it.since);
            Some((
                it.detail.harm_to_clients().filter(|_| is_missed)?,
                it.since,
                end,
            ))
        });
        missed.reduce(|a, b| (a.0.max(b.0), a.1.min(b.1), a.2.max(b.2)))
    }

    pub(super) fn comparison(&self) -> Comparison<'_> {
        Comparison {
            cluster: self.cluster,
            topic: self.queued.topic(),
            told: &self.last_notified,
            diff: &self.diff,
            now: self.now,
        }
    }

    /// Returns the silences that kept this mail's new problems out of earlier ones.
    pub(super) fn holders(&self) -> impl Iterator<Item = &Holder> {
        let new = self
            .diff
            .new
            .iter()
            .filter(|(it, _)| !self.last_notified.said.listed.contains(it));
        let keys: BTreeSet<u64> = new.filter_map(|(_, it)| it.held_by).collect();
        let has_ended = |key: u64| self.cluster.work.silences.iter().all(|it| it.key != key);
        let holders = self.cluster.work.holders.iter();
        holders.filter(move |it| keys.contains(&it.key) && has_ended(it.key))
    }

    pub(super) fn takeover(&self) -> Option<&'a Ack> {
        self.queued.takeover(self.cluster)
    }

    fn rings_for_today(&self) -> bool {
        let QueuedMail {
            send_reason,
            subscription,
            ..
        } = self.queued;
        self.urgency() == Urgency::Today
            && send_reason.is_some_and(|it| self.comparison().rings_for_today(subscription, it))
    }

    /// Returns whether the message rings. This is the only rule, for mails and webhooks alike.
    pub(crate) fn rings(&self) -> bool {
        (self.urgency() == Urgency::Now && self.asks_for_attention() && self.takeover().is_none())
            || self.rings_for_today()
    }

    /// Returns the incidents that the reader is advised to acknowledge: all that the mail calls urgent,
    /// its own first. A mail of one topic also rings for the other.
    pub(crate) fn incidents_to_take_over(&self) -> Vec<&'a str> {
        let (own, cluster) = (self.queued.topic(), self.cluster);
        if self.queued.ack_advice.is_none() || !self.rings() {
            return Vec::new();
        }
        let is_open = |topic| escalation::is_open_for(cluster, topic, &self.queued.subscription);
        let other = Topic::all()
            .filter(|topic| *topic != own)
            .filter(|topic| cluster.assessment().wakes_for(*topic) || !is_open(own));
        let open = [own]
            .into_iter()
            .chain(other)
            .filter(|topic| is_open(*topic));
        open.filter_map(|topic| Some(cluster.topic(topic)?.incident.as_ref()?.id.as_str()))
            .collect()
    }

    /// Returns whether this is an all-clear, and only the other incident is urgent, of which the reader
    /// has no alert.
    pub(super) fn is_all_clear_beside_unheard(&self) -> bool {
        matches!(self.occasion(), Occasion::AllClear { .. })
            && self.unheard_topic.is_some()
            && !self.cluster.assessment().wakes_for(self.queued.topic())
    }

    pub(super) fn is_relief(&self) -> bool {
        self.comparison().is_relief()
    }

    /// Returns the id with which the recipient's thread began. Another incident may have begun for
    /// others, while the all-clear to this recipient waited.
    pub(super) fn incident_id(&self) -> &str {
        let thread = self.last_notified.thread_incident();
        let is_own = |id: &&str| id.starts_with(&self.queued.topic().to_string());
        thread.filter(is_own).unwrap_or(&self.incident.id)
    }

    /// Returns whether the mail reports only recoveries. Returns `false` if an alert may be lost,
    /// because this mail then repeats the problems.
    pub(crate) fn has_only_recoveries(&self) -> bool {
        !self.queued.may_have_lost_alert()
            && self.comparison().is_good_news()
            && (self.is_relief() || !self.rings_for_today())
    }

    /// A repeat rings even if its only news is a recovery.
    pub(crate) fn asks_for_attention(&self) -> bool {
        !self.queued.is_update()
            && (!self.has_only_recoveries() || escalation::is_escalation(self.cluster, self.queued))
    }

    fn occasion(&self) -> Occasion<'a> {
        match (self.queued.kind, self.takeover()) {
            // The all-clear came before, and only a silenced harm was left.
            (MailKind::Cleared, _) if self.is_relief() && !self.last_notified.has_open_alert() => {
                Occasion::Relief
            }
            (MailKind::Cleared, _) => Occasion::AllClear {
                was_reported: self.last_notified.has_open_alert(),
            },
            (_, Some(ack)) => Occasion::TakenOver(ack),
            _ if self.queued.is_update() => Occasion::Update,
            (MailKind::Updated, _)
                if self.has_only_recoveries()
                    && self.diff.is_failure_over()
                    && !(self.diff.is_all_clear() && self.is_relief())
                    && !self.cluster.assessment().wakes_for(self.queued.topic()) =>
            {
                Occasion::FailureOver
            }
            // Before a new problem, "no longer urgent" would seem to include an acknowledged harm.
            _ if self.is_relief()
                && (self.has_only_recoveries()
                    || self.cluster.assessment().urgency() < Urgency::Now) =>
            {
                Occasion::Relief
            }
            (MailKind::Raised | MailKind::Updated, _) if !self.has_only_recoveries() => {
                Occasion::News
            }
            (MailKind::Updated, _)
                if self.diff.resolved.is_empty() && self.comparison().is_repair_unstuck() =>
            {
                Occasion::RepairUnstuck
            }
            (MailKind::Updated, _) if self.comparison().has_level_fallen() => Occasion::Eased,
            _ => Occasion::Reminder,
        }
    }

    /// The key by which [`Composer`](super::Composer) reuses a text must cover all that this
    /// shows of the recipient.
    pub(super) fn outline(&self) -> Outline<'a> {
        let reader = Reader {
            topic: self.queued.topic(),
            occasion: self.occasion(),
            diff: self.diff.clone(),
            updated_ends: self.updated_ends().collect(),
            unheard_topic: self.unheard_topic,
        };
        Outline::new(self.cluster, reader)
    }

    pub(crate) fn brief(&self, watcher: Watcher<'_>) -> Brief<'a> {
        Brief::new(self.outline(), watcher)
    }

    /// Returns the severity of the current problems. If all problems are over, returns the severity
    /// that they had.
    pub(crate) fn severity(&self) -> Severity {
        let unresolved = self.diff.unresolved();
        // The severity of a page decides whether it rings, so an old problem must not raise it.
        let is_old = |it: &ProblemRef<'_>| {
            self.queued.is_to_pager()
                && it.1.is_background()
                && it.1.changed <= self.last_notified.said.revision
        };
        let counts = |it: &ProblemRef<'_>| {
            self.cluster.assessment().wakes_for(self.queued.topic())
                || !(it.1.is_acknowledged() || is_old(it))
        };
        let active = unresolved.iter().filter(|(_, it)| it.is_active());
        let worst = active
            .map(|it| (counts(it), it.1.severity))
            .max()
            .map(|(_, it)| it);
        // A receiver that takes only critical documents must see the end of its alert.
        let ends_critical =
            self.queued.kind == MailKind::Cleared && self.last_notified.was_relieved;
        worst.unwrap_or(if ends_critical {
            Severity::Critical
        } else {
            self.diff.severity()
        })
    }

    pub(crate) fn urgency(&self) -> Urgency {
        assessment_for(self.cluster, self.takeover().is_some()).urgency()
    }

    pub(super) fn pager_keys(&self) -> Vec<String> {
        pages::pager_keys(self.comparison(), self.queued, self.incident, self.name)
    }

    pub(crate) fn check_events(&self) -> Vec<CheckEvent> {
        let open = &self.last_notified.said.open_alerts;
        open.events(self.queued, &self.diff, self.incident)
    }

    /// Returns how late the mail is, or `None` if the delay is too short to be mentioned.
    pub(super) fn delay(&self) -> Option<Duration> {
        let delay = age(self.queued.deliverable_since(), self.now);
        (delay > MIN_MENTIONED_DELAY && self.queued.attempts > 0).then_some(delay)
    }

    /// Returns the subject: the cluster, the urgency, the problem and the place in at most 78 characters.
    pub fn subject(&self, catalog: &Catalog) -> String {
        Subject::new(self.name, &self.outline(), catalog).with_mark()
    }
}
