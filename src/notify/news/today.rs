//! What calls a recipient with `wake = "today"`, in addition to what calls everybody.
//!
//! Such a need often lasts for days. So a message rings only if it has news of that need, and not
//! because it is sent beside it.

use jiff::Timestamp;

use crate::config::Wake;
use crate::monitor::assessment::Reason;
use crate::monitor::assessment::impact::DataRedundancy::{Complete, Restoring};
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::{HarmKind, HarmLevel};
use crate::monitor::problems::problem::Problem;
use crate::monitor::problems::topic_state::TopicState;
use crate::monitor::{Topic, age};
use crate::notify::compare::Comparison;
use crate::notify::compare::diff::{ProblemRef, Subscription};
use crate::notify::deadlines::{News, SendReason};
use crate::timing::REST;

fn is_unacknowledged(problem: &Problem) -> bool {
    problem.is_active() && problem.is_unsuppressed() && !problem.is_acknowledged()
}

/// Returns whether the topic needs this recipient today, and nobody has acknowledged that.
pub(crate) fn is_needed(cluster: &Cluster, topic: Topic, subscription: &Subscription) -> bool {
    let calls = |reason: &Reason| {
        reason.sources.all().any(|entity| {
            cluster.problem(entity).is_some_and(|problem| {
                // An acknowledged problem may cause a harm that is not acknowledged.
                let is_open = is_unacknowledged(problem) || reason.statement.kind().is_some();
                is_open
                    && problem.is_reported()
                    && problem.pressing_since.is_some()
                    && subscription.wants(entity, problem)
            })
        })
    };
    let reasons = cluster.assessment().unsuppressed().reasons();
    subscription.wake == Wake::Today && reasons.into_iter().any(|it| it.topic == topic && calls(it))
}

/// Returns whether what needed somebody today has been gone for less than [`REST`]. Such a break does not
/// restart the escalation.
pub(crate) fn is_interrupted(cluster: &Cluster, topic: Topic, now: Timestamp) -> bool {
    let mut problems = cluster
        .topic(topic)
        .into_iter()
        .flat_map(TopicState::announced);
    problems.any(|(_, problem)| {
        problem.pressing_since.is_some()
            && problem.is_unsuppressed()
            && problem
                .recovered_at()
                .is_some_and(|end| age(end, now) < REST)
    })
}

impl Comparison<'_> {
    fn is_called_today(self, subscription: &Subscription) -> bool {
        is_needed(self.cluster, self.topic, subscription)
    }

    /// Returns news if a problem needs somebody today, but could wait at the last mail. For example,
    /// Consul may miss a node a minute after Ceph has missed its OSDs.
    pub(super) fn became_pressing(self, subscription: &Subscription) -> Option<News> {
        let is_news = |it: &ProblemRef<'_>| {
            is_unacknowledged(it.1) && it.1.pressing_since.is_some() && !self.told.was_woken_by(*it)
        };
        (self.is_called_today(subscription) && self.diff.unchanged.iter().any(is_news))
            .then(|| SendReason::Worse.since(self.now))
    }

    /// Returns news if what has woken the recipient is over, and the rest of that failure can wait.
    /// Unlike the end of the whole failure, this does not wait for missing copies.
    pub(super) fn no_longer_pressing(self, subscription: &Subscription) -> Option<News> {
        let is_over =
            self.ends_call_for_today(subscription.wake) && !self.is_called_today(subscription);
        let has_rest = || self.diff.active().next().is_some() && !self.diff.is_failure_over();
        let mut doubts = self.cluster.assessment().unsuppressed().doubts();
        let do_clients_work =
            doubts.next().is_none() && self.cluster.harm.hold.harm < HarmLevel::Waiting;
        (is_over && has_rest() && do_clients_work).then(|| SendReason::FailureOver.since(self.now))
    }

    /// Returns whether a message with this reason rings, although nobody has to act now.
    pub(crate) fn rings_for_today(
        self,
        subscription: &Subscription,
        send_reason: SendReason,
    ) -> bool {
        let is_pressing =
            |(_, it): &ProblemRef<'_>| is_unacknowledged(it) && it.pressing_since.is_some();
        let has_news = || {
            self.diff.new.iter().any(is_pressing) || self.became_pressing(subscription).is_some()
        };
        let is_release = send_reason.is_release()
            || (!send_reason.is_on_call() && self.is_relief_without_later_failure());
        self.is_called_today(subscription)
            && !is_release
            && send_reason != SendReason::Update
            && (send_reason.renews_call() || has_news())
    }

    /// Whoever was woken for an outage is not woken again for what is left of it.
    fn is_relief_without_later_failure(self) -> bool {
        // Without monitors, no mail could list what was down.
        let was_blind = self.told.said.harms.contains(&HarmKind::NoMonitor);
        let is_left_over = |(entity, problem): ProblemRef<'_>| {
            Some(problem.last_onset()) <= self.cluster.harm.spells.urgent_ended
                && (was_blind || self.told.said.listed.contains(entity))
        };
        self.is_relief() && self.diff.active().all(is_left_over)
    }

    /// Returns whether a mail would report the end of what has woken the recipient.
    pub(crate) fn ends_call_for_today(self, wake: Wake) -> bool {
        let mut resolved = self.diff.resolved.iter();
        wake == Wake::Today
            && (resolved.any(|it| self.told.was_woken_by(*it)) || self.is_repair_unstuck())
    }

    /// Returns whether the last mail said that Ceph does not restore copies, and that is over.
    /// Beside a dead OSD, no problem ends then.
    pub(crate) fn is_repair_unstuck(self) -> bool {
        let harm = self.cluster.harm.table.get(HarmKind::NotRestored);
        // OSDs that have returned get their all-clear.
        let known = self.diff.unchanged.iter();
        let mut osds = known.filter(|(it, _)| it.osd().is_some()).peekable();
        let are_osds_still_down = osds.peek().is_some() && osds.all(|(_, it)| it.is_active());
        // The harm also ends when a worse state, such as damage, hides the missing copies.
        let figures = self.cluster.assessment().figures;
        let is_repair_seen = figures.is_some_and(|it| matches!(it.data, Complete | Restoring));
        self.topic == Topic::Outage
            && are_osds_still_down
            && is_repair_seen
            && HarmKind::NotRestored.is_stated_in(&self.told.said.harms)
            && harm.is_none_or(|it| it.ended.is_some_and(|end| age(end, self.now) >= REST))
    }
}
