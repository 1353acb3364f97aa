//! Decides what a recipient knows once a mail has arrived. The [log](crate::notify::told) stores the result.

use jiff::Timestamp;

use super::{Claims, LastNotified, NotificationLog, Report, SentMail, Wakefulness, recipient_key};
use crate::config::{Destination, Severity};
use crate::monitor::Topic;
use crate::monitor::assessment::statement::Clients;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::{HarmKind, HarmKinds, HarmLevel, Urgency};
use crate::monitor::problems::topic_state::TopicState;
use crate::notify::compare::extent::OutageExtent;
use crate::notify::compare::{Comparison, Knowledge};
use crate::notify::deadlines::SendReason;
use crate::notify::news::escalation::EscalationState;
use crate::notify::queue::{MailKind, QueuedMail};
use crate::notify::receivers::pages;

impl SentMail {
    /// Returns what `mail` reports at the cluster's current revision. `id` is its `Message-ID`.
    pub(crate) fn new(
        cluster: &Cluster,
        log: &NotificationLog,
        mail: &QueuedMail,
        id: String,
        now: Timestamp,
    ) -> Self {
        let nothing = TopicState::default();
        let topic = mail.topic();
        let topic_state = cluster.topic(topic).unwrap_or(&nothing);
        let last_notified = mail
            .address()
            .map(recipient_key)
            .and_then(|to| log.get(&to, topic))
            .cloned()
            .unwrap_or_default();
        let listed = mail.subscription.wanted_problems(topic_state);
        let problems = listed
            .iter()
            .filter_map(|(entity, _)| topic_state.problems.get(entity));
        // Use the severity of a problem that still lasts, even if one that has just ended was more
        // severe.
        let worst = problems.map(|problem| (problem.is_active(), problem.severity));
        let harm = match topic {
            Topic::Capacity => HarmLevel::None,
            Topic::Outage => cluster.assessment().harm(),
        };
        let (wanted, since) = (&mail.subscription, mail.since);
        let knowledge = Knowledge::new(cluster, topic, &last_notified, wanted, since, now);
        let found = knowledge.confirmed();
        let diff = found.diff;
        let incident = topic_state
            .incident
            .as_ref()
            .filter(|_| mail.to.as_ref().is_some_and(Destination::is_webhook));
        let events =
            incident.map(|incident| last_notified.said.open_alerts.events(mail, diff, incident));
        let harms = harms_told_after(cluster, log, mail);
        let answers = answers_of(found, log, mail);
        let is_relief = last_notified.was_urgent() && answers.wakefulness == Wakefulness::Calm;
        // A mail that only takes back "now" leaves the thread open for the all-clear.
        let (severity, mut listed) = match worst.max() {
            Some((false, _)) if is_relief => (Some(Severity::Warning), listed),
            None if mail.kind == MailKind::Updated => {
                (Some(Severity::Warning), last_notified.said.listed.clone())
            }
            worst => (worst.map(|(_, severity)| severity), listed),
        };
        let mut open_alerts = last_notified
            .said
            .open_alerts
            .after_events(events.unwrap_or_default());
        if mail.is_to_pager() {
            open_alerts.pages = pages::after_message(found, mail.send_reason);
            if pages::is_silent(mail.send_reason) {
                listed = pages::without_unpaged(found, &listed);
            }
        }
        let blocked = cluster.blocked(topic);
        let said = Report {
            revision: cluster.revision,
            severity,
            listed,
            harm,
            harms,
            alarm: last_notified.alarm_after_mail(topic, cluster.assessment()),
            answers,
            extent: OutageExtent::measure(diff.active(), &cluster.machines.topology),
            backstop: last_notified.backstop_after_mail(blocked, mail.send_reason, now),
            open_alerts,
            thread: (topic_state.incident.as_ref())
                .map(|open| last_notified.next_thread(topic_state, open)),
        };
        SentMail {
            id,
            at: now,
            said,
            digest: diff.digest(),
            is_reminder: mail.kind == MailKind::Reminder,
            is_on_call: mail.send_reason.is_some_and(SendReason::is_on_call),
            is_good_news: found.is_good_news() && !mail.may_have_lost_alert(),
            is_update: mail.is_update(),
        }
    }
}

/// Returns the harms that the recipient believes in after this mail.
///
/// They include those of earlier mails that this pass cannot see, and whose end no pass has seen. If
/// nothing is urgent, harms that stop clients are left out, so that their return rings.
fn harms_told_after(cluster: &Cluster, log: &NotificationLog, mail: &QueuedMail) -> HarmKinds {
    let assessment = cluster.assessment();
    let to = mail.address().map(recipient_key).unwrap_or_default();
    let earlier = Topic::all().filter_map(|it| Some(&log.get(&to, it)?.said.harms));
    // A block implies a hang only as long as the mails say that clients may still be blocked.
    let recalls_block = assessment.clients().any(|it| {
        matches!(
            it,
            Clients::WereBlocked(_) | Clients::InDoubt(_) | Clients::NoMonitor { .. }
        )
    });
    let unseen = earlier
        .flatten()
        .copied()
        .filter(|it| *it != HarmKind::Waiting || recalls_block)
        .filter(|it| !assessment.can_see(*it) && cluster.harm.table.is_lasting(*it))
        .filter(|it| !it.stops_clients() || assessment.urgency() == Urgency::Now);
    unseen.chain(assessment.implied_harms()).collect()
}

fn answers_of(found: Comparison<'_>, log: &NotificationLog, mail: &QueuedMail) -> Claims {
    let (cluster, before) = (found.cluster, found.told);
    let assessment = cluster.assessment();
    let to = mail.address().map(recipient_key).unwrap_or_default();
    // If the reason has a thread of its own, one mail there is enough to take "now" back.
    let is_owned_elsewhere = Topic::all().any(|other| {
        let told = log.get(&to, other);
        other != mail.topic()
            && assessment.wakes_for(other)
            && told.is_some_and(LastNotified::was_urgent)
    });
    let is_takeover = mail.send_reason == Some(SendReason::TakenOver);
    let wakes = assessment.wakes_for(mail.topic()) || (assessment.wakes() && !is_owned_elsewhere);
    // Whoever was woken for an acknowledged harm hears of its end, too (promise 4).
    let is_unrelieved = before.was_urgent()
        && !assessment.wakes()
        && (!before.is_alarm_over(assessment) || assessment.is_suppressed(mail.topic()));
    let is_calm = !(assessment.wakes() || (is_takeover && is_unrelieved));
    Claims {
        wakefulness: Wakefulness::new(wakes || is_unrelieved, is_calm),
        has_silenced_harm: found.leaves_silenced_harm(mail.kind),
        promises_repair: assessment.promises_repair(),
        // A page does not acknowledge the earlier ones, although its text names who has.
        taker: EscalationState::of(cluster, mail.topic())
            .for_reader(cluster, mail.topic(), &mail.subscription)
            .taker()
            .filter(|_| is_takeover || !mail.is_to_pager()),
    }
}
