//! The backstop. Whatever else holds a mail back, one leaves once clients have been blocked for
//! [`FOLLOW_UP_HOLD`] in a way that the recipient's last mail did not say: more, differently, or
//! again after a break.
//!
//! The mail rings if a harm is new, back or doubled, nobody has acknowledged that, and the recipient
//! may have stopped watching. Otherwise it is a silent update. No other rule counts an update as a
//! mail, so it postpones and replaces none.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;

use super::case::Case;
use super::compare::Comparison;
use super::deadlines::{News, SendReason, later};
use super::told::backstop::Backstop;
use super::told::{LastNotified, NotificationLog};
use crate::monitor::assessment::Reason;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::{HarmKind, Harms};
use crate::monitor::problems::problem::Problem;
use crate::monitor::{Topic, age};
use crate::stored::is_default;
use crate::timing::{FOLLOW_UP_HOLD, FOLLOW_UP_WINDOW};

impl NotificationLog {
    /// Compares what is blocked in this pass with each recipient's last mail.
    pub(super) fn record_blocked(&mut self, cluster: &Cluster, now: Timestamp) {
        let blocked: BTreeMap<_, _> = Topic::all().map(|it| (it, cluster.blocked(it))).collect();
        for (_, topic, told) in self.iter_mut() {
            let blocked = &blocked[&topic];
            if told.said.backstop.is_none() && !is_default(blocked) {
                // Only the kinds of harm in the last mail are known, so their extent counts as said.
                let mut kinds = told.said.harms.clone();
                // Each block implies that clients wait, so that kind says nothing of a later hang.
                let first_hang = cluster.hangs().map(Problem::last_onset).min();
                if first_hang.is_some_and(|it| Some(&it) > told.mails.last()) {
                    kinds.remove(&HarmKind::Waiting);
                }
                let said = blocked.iter().filter(|(it, _)| kinds.contains(it));
                told.said.backstop = Some(Backstop::new(said.collect(), now));
            }
            if let Some(backstop) = &mut told.said.backstop {
                backstop.observe(blocked, cluster, now);
            }
        }
    }
}

impl LastNotified {
    /// Returns `None` after a mail in which no client is blocked.
    pub(super) fn backstop_after_mail(
        &self,
        blocked: Harms,
        send_reason: Option<SendReason>,
        now: Timestamp,
    ) -> Option<Backstop> {
        let before = self.said.backstop.clone().unwrap_or_default();
        (!is_default(&blocked)).then(|| before.after_mail(blocked, send_reason, now))
    }

    /// Counts an update as sent, so that the wait for "blocked anew" begins with the next change.
    pub(super) fn skip_update(&mut self, blocked: Harms, now: Timestamp) {
        self.said.backstop = self.backstop_after_mail(blocked, Some(SendReason::Update), now);
    }
}

/// Returns how much longer than the first the next mail waits, after `number` of its sort.
fn backoff(number: u32) -> Duration {
    let wait = FOLLOW_UP_HOLD.saturating_mul(2_u32.saturating_pow(number));
    wait.min(FOLLOW_UP_WINDOW) - FOLLOW_UP_HOLD
}

impl Comparison<'_> {
    /// Returns news that rings if this unacknowledged harm is new, back, or twice as large.
    pub(super) fn blocked_anew(self, kind: HarmKind, reason: &Reason) -> Option<News> {
        let backstop = self.told.said.backstop.as_ref()?;
        let since = backstop.untold_since?;
        let is_major = backstop.said.get(kind).is_none_or(|said| {
            !said.has_most_of(&reason.objects) || said.is_doubled_by(&reason.objects)
        });
        (kind.stops_clients() && is_major && self.may_have_stopped_watching(since))
            .then(|| SendReason::BlockedAnew.since(later(since, backoff(backstop.rings))))
    }

    /// Returns silent news if more is blocked than the last mail said, and no mail will ring for it.
    pub(super) fn update(self) -> Option<News> {
        let backstop = self.told.said.backstop.as_ref()?;
        let since = backstop.untold_since?;
        let mut open = self.cluster.assessment().unsuppressed().harms();
        let will_ring =
            open.any(|(kind, it)| it.topic == self.topic && self.blocked_anew(kind, it).is_some());
        (!will_ring).then(|| SendReason::Update.since(later(since, backoff(backstop.updates))))
    }

    /// The reader of an alert watches for an hour, or until they see a harm end.
    fn may_have_stopped_watching(self, time: Timestamp) -> bool {
        let has_stopped = |kind: &HarmKind| {
            self.cluster
                .harm
                .table
                .get(*kind)
                .is_none_or(|it| it.ended.is_some() || it.last_onset() > self.last_mail())
        };
        let mut told = self.told.said.harms.iter();
        age(self.last_mail(), time) >= FOLLOW_UP_WINDOW
            || told.any(|it| it.stops_clients() && has_stopped(it))
    }
}

/// Returns the silent update, which only a recipient with an open alert gets.
pub(super) fn update(case: &Case<'_>) -> Option<News> {
    let Comparison { told, diff, .. } = case.comparison;
    (told.has_open_alert() && !diff.is_all_clear()).then(|| case.update())?
}

impl Case<'_> {
    pub(super) fn update(&self) -> Option<News> {
        let Comparison { cluster, topic, .. } = self.comparison;
        let mut harms = cluster.assessment().harms();
        self.comparison.update().filter(|_| {
            harms.any(|(kind, it)| it.topic == topic && kind.stops_clients() && self.wants(it))
        })
    }

    pub(crate) fn has_update(&self) -> bool {
        self.is_update_due() && self.is_for_recipient(SendReason::Update)
    }

    /// Returns whether a silent update is due, but the recipient gets none.
    pub(crate) fn misses_update(&self) -> bool {
        self.is_update_due() && !self.is_for_recipient(SendReason::Update)
    }

    fn is_update_due(&self) -> bool {
        (self.update()).is_some_and(|it| it.is_due(self.comparison.now))
    }
}
