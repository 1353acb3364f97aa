//! The notification log: what the last mail to each recipient reported about each topic.

use std::collections::BTreeMap;

use jiff::Timestamp;
use lettre::Address;
use serde::{Deserialize, Serialize};

use super::compare::extent::OutageExtent;
use super::receivers::open_alerts::OpenAlerts;
use super::told::backstop::Backstop;
use crate::config::Severity;
use crate::monitor::assessment::Assessment;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::{HarmKinds, HarmLevel, Harms};
use crate::monitor::problems::problem::Problem;
use crate::monitor::{Topic, age};
use crate::stored::is_default;
use crate::timing::jump::ClockJump;
use crate::timing::{DROP_SUPPRESSION, FLAP_WINDOW};

pub mod backstop;
mod list;
mod sent;
mod thread;
pub(super) mod unconfirmed;
mod wakefulness;

pub use self::list::ProblemList;
pub(crate) use self::list::stored::StoredLists;
pub use self::thread::Thread;
pub use self::wakefulness::Wakefulness;

/// The answers of a mail that a later one must correct if they become untrue.
#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Claims {
    pub wakefulness: Wakefulness,
    /// Set if the all-clear to a woken recipient named a silenced harm, and no mail has reported
    /// the end of that harm.
    pub has_silenced_harm: bool,
    pub promises_repair: bool,
    /// Who the mail said has taken over, see [`EscalationState::taker`](super::news::escalation::EscalationState::taker).
    pub taker: Option<u64>,
}

/// What a recipient knows of harms, beyond their kinds.
#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Alarm {
    /// The harms to clients in the last mail.
    pub objects: Harms,
    /// The harms that the last urgent mail did not count, because they were suppressed. "Now" is over
    /// when only these are left.
    pub beside: Harms,
    /// The kinds that have been acknowledged since the last mail. They are news once they are not.
    pub attended: HarmKinds,
}

/// What a mail says about its topic.
#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    /// The mail knows of all changes up to this revision.
    pub revision: u64,
    pub listed: ProblemList,
    /// The severity of the worst problem. `None` if the mail reports that all is well.
    pub severity: Option<Severity>,
    /// The worst harm to clients and data.
    pub harm: HarmLevel,
    pub harms: HarmKinds,
    pub alarm: Alarm,
    pub answers: Claims,
    pub extent: OutageExtent,
    /// `None` if no pass since the mail has found clients blocked.
    pub backstop: Option<Backstop>,
    /// Empty unless the recipient is a webhook.
    pub open_alerts: OpenAlerts,
    pub thread: Option<Thread>,
}

/// What a recipient will know once this mail has arrived. This is saved before the mail is sent, in
/// case petanotify is killed while sending it.
#[serde_with::apply(_ => #[serde(default, skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SentMail {
    /// The `Message-ID` header.
    pub id: String,
    /// When the pass that sent the mail began.
    pub at: Timestamp,
    pub said: Report,
    /// A hash of everything that the mail reports, to notice changes. See
    /// [`ProblemDiff::digest`](super::compare::diff::ProblemDiff::digest).
    pub digest: u64,
    pub is_reminder: bool,
    /// Set for a repeat or a takeover, which leave the pauses between reminders as they are.
    pub is_on_call: bool,
    /// Set if the mail only reports that something is better.
    pub is_good_news: bool,
    /// Set for a silent update, which only the backstop counts as a mail.
    pub is_update: bool,
}

/// What a recipient knows about one topic from their last mail.
#[serde_with::apply(_ => #[serde(default, skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastNotified {
    /// Its extent is the largest of the recent mails.
    pub said: Report,
    /// Set if the thread was critical until a mail took back "now".
    pub was_relieved: bool,
    /// Set if no server has confirmed the last mail, and a silence keeps it from being sent again.
    pub may_be_lost: bool,
    /// Set if an administrator has dropped a queued mail to this recipient, with
    /// `petanotify queue drop`.
    pub dropped: Option<DroppedMail>,
    /// When servers accepted the last three mails about this incident. A repeat is timed by two of
    /// them, beside one that may be lost.
    pub mails: Vec<Timestamp>,
    /// The time of the last mail with bad news. `None` if that is the last mail.
    pub alerted: Option<Timestamp>,
    pub reminders: u32,
    pub number: u32,
    /// The `Message-ID` of the incident's first mail. Later mails refer to it, so that mail
    /// programs show them together.
    pub first_mail: Option<String>,
    /// The time of the last mail, if the incident is closed. The entry is then kept only for its thread.
    pub closed: Option<Timestamp>,
    /// The revision of the last silent update. 0 if there has been none since the last other mail.
    pub updated: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DroppedMail {
    pub at: Timestamp,
    /// The value of `Cluster::revision` when the mail was dropped. Changes with a higher revision
    /// are still reported.
    pub revision: u64,
}

impl LastNotified {
    /// Returns what a recipient counts as knowing if their first mail is dropped. Only what the
    /// outage does to clients and data stays news.
    pub(super) fn before_dropped_mail(assessment: &Assessment) -> Self {
        let harms = assessment.harms();
        let known = harms.filter(|(_, it)| {
            it.topic == Topic::Capacity || it.statement.harm() == HarmLevel::None
        });
        let mut told = LastNotified::default();
        told.said.harms = known.flat_map(|(kind, _)| kind.with_implied()).collect();
        told
    }

    pub(crate) fn shift_times(&mut self, jump: ClockJump) {
        jump.shift_past(&mut self.mails);
        jump.shift_past(&mut self.alerted);
        jump.shift_past(&mut self.closed);
        jump.shift_past(self.said.backstop.iter_mut().flat_map(Backstop::times_mut));
        jump.shift_past(self.dropped.as_mut().map(|dropped| &mut dropped.at));
    }

    /// Keeps the times of the last three mails, each once, and the oldest first.
    pub(crate) fn trim_mails(&mut self) {
        self.mails.sort();
        self.mails.dedup();
        self.mails.drain(..self.mails.len().saturating_sub(3));
    }

    /// Returns whether the last mail reported a problem, rather than the all-clear.
    pub(crate) fn has_open_alert(&self) -> bool {
        self.said.severity.is_some()
    }

    /// Returns whether a silent update has reported the last change of this problem.
    pub(crate) fn has_update_about(&self, problem: &Problem) -> bool {
        problem.changed < self.updated
    }

    pub(crate) fn awaits_end_of_silenced_harm(&self) -> bool {
        self.said.answers.has_silenced_harm
    }

    pub(super) fn alarm_after_mail(&self, topic: Topic, assessment: &Assessment) -> Alarm {
        let of_clients = assessment
            .harms()
            .filter(|(kind, it)| kind.stops_clients() && !is_default(&it.objects));
        let beside = if assessment.wakes() {
            assessment.suppressed_harms.clone()
        } else if self.is_alarm_over(assessment) {
            // This thread has yet to report the end of its own acknowledged harms.
            let is_own = |kind| {
                assessment
                    .harms()
                    .any(|(it, reason)| it == kind && reason.topic == topic)
            };
            self.said
                .alarm
                .beside
                .iter()
                .filter(|(kind, _)| !is_own(*kind))
                .collect()
        } else {
            self.said.alarm.beside.clone()
        };
        // The counts that this pass cannot see stay as the recipient was last told.
        let unseen = self.said.alarm.objects.iter();
        let unseen = unseen.filter(|(kind, _)| !assessment.can_see(*kind));
        Alarm {
            objects: (of_clients.filter_map(|(_, it)| it.harm()).chain(unseen)).collect(),
            beside,
            attended: assessment.suppressed_kinds(),
        }
    }

    /// Forgets the kinds of harm that this mail does not have, so that they are news again.
    pub(super) fn keep_harms(&mut self, sent: &SentMail) {
        self.said.harms.retain(|it| sent.said.harms.contains(it));
    }

    /// Returns when an administrator dropped a mail to this recipient. Returns `None` if that was
    /// more than a day ago, or never happened.
    pub(crate) fn recent_drop(&self, now: Timestamp) -> Option<&DroppedMail> {
        let dropped = self.dropped.as_ref();
        dropped.filter(|dropped| age(dropped.at, now) < DROP_SUPPRESSION)
    }

    pub(crate) fn last_activity(&self) -> Option<Timestamp> {
        let dropped = self.dropped.as_ref().map(|dropped| dropped.at);
        self.mails.last().copied().max(dropped)
    }

    /// Returns the id of the incident with which the recipient's thread began. Another incident may
    /// have begun since, while the all-clear waited.
    pub(crate) fn thread_incident(&self) -> Option<&str> {
        self.first_mail
            .as_deref()?
            .strip_prefix('<')?
            .split('.')
            .next()
    }

    /// Returns whether this is a webhook that has been left with alerts after `revision`. Only the
    /// node that sent them knows their ids until it shares its state.
    pub(crate) fn has_unshared_alerts(&self, revision: u64) -> bool {
        self.has_open_alert()
            && self.said.revision > revision
            && !is_default(&self.said.open_alerts)
    }

    /// Takes over the alerts that another node has opened for the same webhook, so that the
    /// all-clear closes them too.
    pub(crate) fn inherit_alerts(&mut self, other: &LastNotified) {
        self.said
            .open_alerts
            .inherit(other.said.open_alerts.clone());
        match other.thread_incident() {
            Some(id) if Some(id) != self.thread_incident() => {
                let pages = &mut self.said.open_alerts.inherited_pages;
                pages.insert(id.to_owned(), other.number);
            }
            _ => self.number = self.number.max(other.number),
        }
    }

    /// Returns whether the recipient knows exactly what this mail reported.
    pub(crate) fn is_result_of(&self, sent: &SentMail) -> bool {
        self.said.revision == sent.said.revision
            && self.said.listed == sent.said.listed
            && self.said.open_alerts == sent.said.open_alerts
    }

    pub(crate) fn after_mail(&self, sent: &SentMail) -> LastNotified {
        if sent.is_update {
            return LastNotified {
                number: self.number.saturating_add(1),
                updated: sent.said.revision,
                said: Report {
                    backstop: sent.said.backstop.clone(),
                    ..self.said.clone()
                },
                ..self.clone()
            };
        }
        let last = self.mails.last();
        // One dead disk can keep an incident open for weeks, and a large outage in its past must
        // not delay the mails about the next one.
        let is_recent = last.is_some_and(|last| age(*last, sent.at) < FLAP_WINDOW);
        let extent = if is_recent && self.has_open_alert() {
            self.said.extent.union(&sent.said.extent)
        } else {
            sent.said.extent.clone()
        };
        let mut mails = self.mails.clone();
        mails.push(sent.at);
        let oldest = mails.len().saturating_sub(3);
        let first = || self.first_mail.clone().unwrap_or_else(|| sent.id.clone());
        let first_mail = sent.said.severity.is_some().then(first);
        let was_relieved = sent.said.severity == Some(Severity::Warning)
            && self.awaits_critical_all_clear()
            && (self.was_urgent() || self.was_relieved);
        LastNotified {
            said: Report {
                extent,
                ..sent.said.clone()
            },
            alerted: self
                .alerted
                .or(last.copied())
                .filter(|_| sent.is_good_news || sent.is_reminder),
            was_relieved,
            may_be_lost: false,
            dropped: None,
            mails: mails.split_off(oldest),
            reminders: if sent.is_reminder {
                self.reminders.saturating_add(u32::from(!sent.is_on_call))
            } else {
                0
            },
            // Keep counting after the all-clear. While the incident goes on for other recipients,
            // this one may get more mails about it. The number makes the `Message-ID` of each mail
            // unique. Otherwise, mailboxes would drop the later mails.
            number: self.number.saturating_add(1),
            first_mail,
            closed: None,
            updated: 0,
        }
    }
}

/// What each recipient knows about each topic. The key is the recipient's address in lower case. So
/// an address that is configured in two spellings counts as one recipient.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotificationLog(BTreeMap<String, BTreeMap<Topic, LastNotified>>);

/// Returns the address in lower case, because `Ops@example.org` and `ops@example.org` are almost
/// always the same mailbox. RFC 5321 (section 2.4) discourages mailboxes that differ only in case.
pub(crate) fn recipient_key(address: &Address) -> String {
    address.to_string().to_lowercase()
}

impl NotificationLog {
    pub fn get(&self, to: &str, topic: Topic) -> Option<&LastNotified> {
        self.0.get(to)?.get(&topic)
    }

    pub(crate) fn by_topic(&self, topic: Topic) -> impl Iterator<Item = (&str, &LastNotified)> {
        self.0
            .iter()
            .filter_map(move |(to, topics)| Some((to.as_str(), topics.get(&topic)?)))
    }

    pub(crate) fn record_suppressed(&mut self, assessment: &Assessment) {
        let kinds = assessment.suppressed_kinds();
        self.values_mut()
            .for_each(|it| it.said.alarm.attended.extend(&kinds));
    }

    /// Records that somebody has acknowledged problems of this topic. Nobody watches for the harms that
    /// have ended or cannot be seen any more, so their return rings unless it is acknowledged too.
    pub(crate) fn record_ack(&mut self, topic: Topic, cluster: &Cluster) {
        self.record_suppressed(cluster.assessment());
        for (_, _, told) in self.iter_mut().filter(|(_, of, _)| *of == topic) {
            let Report { harms, alarm, .. } = &mut told.said;
            let ended = harms
                .iter()
                .filter(|kind| kind.stops_clients() && !cluster.harm.table.is_seen(**kind));
            alarm.attended.extend(ended);
        }
    }

    pub(crate) fn rename(&mut self, old: &str, new: &str) {
        if let Some(topics) = self.0.remove(old) {
            self.0.insert(new.to_owned(), topics);
        }
    }

    pub(crate) fn set(&mut self, to: &str, topic: Topic, told: LastNotified) {
        let topics = self.0.entry(to.to_owned()).or_default();
        topics.insert(topic, told);
    }

    pub(crate) fn retain(&mut self, keep: impl Fn(&str, Topic, &LastNotified) -> bool) {
        self.0.retain(|to, topics| {
            topics.retain(|topic, told| keep(to, *topic, told));
            !topics.is_empty()
        });
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = (&str, Topic, &mut LastNotified)> {
        self.0.iter_mut().flat_map(|(to, topics)| {
            topics
                .iter_mut()
                .map(|(topic, told)| (to.as_str(), *topic, told))
        })
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &LastNotified> {
        self.0.values().flat_map(BTreeMap::values)
    }

    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut LastNotified> {
        self.0.values_mut().flat_map(BTreeMap::values_mut)
    }
}
