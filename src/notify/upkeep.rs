//! All that `notify` changes in the cluster: it expires events, runs the clocks of repeats and
//! escalation, and closes incidents.

use jiff::Timestamp;

use super::compare::diff::Subscription;
use super::news::today;
use super::queue::QueuedByRecipient;
use super::round::MailRules;
use super::told::{LastNotified, NotificationLog};
use crate::config::Recipient;
use crate::monitor::Topic;
use crate::monitor::cluster::Cluster;
use crate::monitor::problems::topic_state::TopicState;
use crate::monitor::standby::Primary;
use crate::timing::{EVENT_RETENTION, QUEUED_EVENT_RETENTION};

/// What the planning of a topic has found.
#[derive(Clone, Copy, Default)]
pub(super) struct Needs {
    pub has_mail: bool,
    /// Set if bad news waits for its deadline.
    pub has_pending_alert: bool,
    /// Set if an all-clear waits for clients and data to recover.
    pub is_unsettled: bool,
}

pub(super) fn before_mails(
    cluster: &mut Cluster,
    topic: Topic,
    log: &NotificationLog,
    queued: &QueuedByRecipient<'_>,
    primary: Option<Primary>,
    now: Timestamp,
) {
    if let Some(topic_state) = cluster.topics.get_mut(&topic) {
        expire_told_events(log, topic, topic_state, now);
    }
    let is_waiting = is_anybody_waiting(log, topic, cluster, queued);
    update_clock(cluster, topic, is_waiting, primary, now);
}

/// Returns whether the topic has no incident any more.
pub(super) fn after_mails(
    cluster: &mut Cluster,
    topic: Topic,
    log: &NotificationLog,
    needs: Needs,
    rules: &MailRules<'_>,
    now: Timestamp,
) -> bool {
    let is_told =
        rules.primary != Some(Primary::Up) && (needs.has_mail || !needs.has_pending_alert);
    update_clock_for_today(cluster, topic, rules.recipients, is_told, now);
    let is_queued = needs.has_mail || needs.is_unsettled;
    // Programs get their all-clear for an expired event in the next pass.
    let has_expired = !is_queued
        && (cluster.topics.get_mut(&topic))
            .is_some_and(|it| it.expire_events(now, |_, age| age >= EVENT_RETENTION));
    let is_awaited =
        is_queued || (has_expired && rules.recipients.iter().any(Recipient::is_program));
    close_incident_if_over(
        log,
        topic,
        cluster,
        is_awaited,
        rules.knows_everybody(),
        now,
    )
}

/// Removes old events even if a mail still waits. This must precede the planning, because a mail
/// whose last problem is gone is an all-clear.
fn expire_told_events(
    log: &NotificationLog,
    topic: Topic,
    topic_state: &mut TopicState,
    now: Timestamp,
) {
    topic_state.expire_events(now, |entity, age| {
        let mut readers = log.by_topic(topic);
        age >= QUEUED_EVENT_RETENTION && readers.any(|(_, it)| it.said.listed.contains(entity))
    });
}

/// Returns whether somebody was woken for a harm that has paused, and "no longer urgent" is not
/// due yet.
fn is_anybody_waiting(
    log: &NotificationLog,
    topic: Topic,
    cluster: &Cluster,
    queued: &QueuedByRecipient<'_>,
) -> bool {
    let assessment = cluster.assessment();
    log.by_topic(topic).any(|(to, it)| {
        let mail = queued.get(&(Some(to.to_owned()), topic));
        it.is_awake()
            && it.said.answers.taker.is_none()
            && assessment.has_only(&it.said.alarm.beside)
            && mail.is_none()
    })
}

/// Starts the clock of repeats and escalation with the first urgent message. Stops it once nobody
/// `is_waiting` for that harm to end or to be acknowledged, so a short break does not.
pub(super) fn update_clock(
    cluster: &mut Cluster,
    topic: Topic,
    is_waiting: bool,
    primary: Option<Primary>,
    now: Timestamp,
) {
    let assessment = cluster.assessment();
    let sends = primary != Some(Primary::Up);
    let starts = sends
        && (assessment.unsuppressed().reasons().iter())
            .any(|it| it.topic == topic && it.is_urgent() && cluster.is_reported(it));
    let runs = is_waiting || (sends && assessment.wakes_for(topic));
    if let Some(incident) = cluster.incident_mut(topic) {
        incident.called = incident.called.filter(|_| runs).or(starts.then_some(now));
    }
}

/// Does the same for `wake = "today"`, after the mails of this pass are planned. What can wait some
/// hours may get its mail much later than it began, so the clock starts only once `is_told` holds.
pub(super) fn update_clock_for_today(
    cluster: &mut Cluster,
    topic: Topic,
    recipients: &[Recipient],
    is_told: bool,
    now: Timestamp,
) {
    let is_needed = recipients
        .iter()
        .any(|to| today::is_needed(cluster, topic, &Subscription::for_recipient(to)));
    let runs = is_needed || today::is_interrupted(cluster, topic, now);
    if let Some(incident) = cluster.incident_mut(topic) {
        incident.called_today = incident
            .called_today
            .or((is_needed && is_told).then_some(now))
            .filter(|_| runs);
    }
}

/// Closes the incident if nothing is wrong and all recipients have got the all-clear, and returns
/// whether it did. `is_queued` is set if a recipient still needs a mail about this topic.
fn close_incident_if_over(
    log: &NotificationLog,
    topic: Topic,
    cluster: &mut Cluster,
    is_queued: bool,
    is_complete: bool,
    now: Timestamp,
) -> bool {
    let Some(topic_state) = cluster.topics.get_mut(&topic) else {
        return false;
    };
    let is_believed = |(_, last_notified): (&str, &LastNotified)| {
        let mut listed = last_notified.said.listed.iter();
        // If the list of recipients is incomplete, recipients who are missing from it may still
        // need the all-clear.
        last_notified.has_open_alert()
            && (!is_complete || listed.any(|(entity, _)| topic_state.is_active(entity)))
    };
    let is_lasting = is_queued || topic_state.severity().is_some();
    if is_lasting || log.by_topic(topic).any(is_believed) {
        return false;
    }
    let last = log
        .by_topic(topic)
        .flat_map(|(_, last_notified)| &last_notified.mails)
        .max()
        .copied();
    topic_state.end_incident(last, now);
    true
}
