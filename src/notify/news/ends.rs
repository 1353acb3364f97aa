//! The good news: "no longer urgent", the end of a part, and the all-clear.

use jiff::Timestamp;

use crate::config::{Severity, Turn};
use crate::monitor::assessment::impact::DataRedundancy;
use crate::monitor::effect::Effect;
use crate::monitor::harm::{HarmLevel, Urgency};
use crate::monitor::problems::problem::Suppression;
use crate::monitor::problems::topic_state::TopicState;
use crate::monitor::{Category, Topic};
use crate::notify::case::Case;
use crate::notify::compare::Comparison;
use crate::notify::compare::diff::ProblemRef;
use crate::notify::deadlines::{News, SendReason, later};
use crate::notify::queue::MailKind;
use crate::notify::receivers::pages;
use crate::timing::{ALL_CLEAR_WAIT, LONG_REST, REST};

impl<'a> Comparison<'a> {
    pub(super) fn relief(self, damps_flapping: bool) -> Option<News> {
        self.is_relief().then(|| self.relief_news(damps_flapping))
    }

    fn relief_news(self, damps_flapping: bool) -> News {
        let spells = &self.cluster.harm.spells;
        let ended = spells.urgent_ended.unwrap_or(Timestamp::MIN);
        let clients_back = (spells.clients_back).filter(|_| self.has_silenced_harm_ended());
        let ended = clients_back.map_or(ended, |it| it.max(ended));
        let resting = self.diff.unchanged.iter().filter(|(_, it)| !it.is_active());
        let began = resting.map(|(_, it)| it.since).min();
        let is_end_near = self
            .diff
            .active()
            .all(|(_, it)| began.is_some_and(|time| it.predates(time)))
            && self.diff.eased.is_empty()
            && !self.lacks_copies();
        let rest = if damps_flapping && spells.is_restless() {
            LONG_REST
        } else if is_end_near {
            ALL_CLEAR_WAIT
        } else {
            REST
        };
        SendReason::Relief.since(later(ended, rest - REST))
    }

    /// Returns news if the last mail called the use of space critical, and it is only a warning now.
    /// During an outage its mail would ring, and in a pause it would seem to end "now". So it waits
    /// until nothing has been urgent for as long as any relief may take.
    pub(super) fn fallen_level(self) -> Option<News> {
        let has_fallen = |(entity, problem): &ProblemRef<'_>| {
            self.topic == Topic::Capacity
                && problem.is_reported()
                && self.told.said.listed.severity(entity) > Some(problem.detail.severity())
        };
        let fallen = self.diff.active().filter(has_fallen);
        let since = fallen.filter_map(|(_, it)| it.eased_from).max()?;
        let calm = self.cluster.harm.spells.urgent_ended;
        let since = calm.map_or(since, |it| since.max(later(it, LONG_REST)));
        let is_any_critical = (self.diff.active()).any(|(_, it)| it.severity == Severity::Critical);
        let assessment = self.cluster.assessment();
        let can_wait = assessment.urgency_from(self.topic) == Urgency::No;
        (!is_any_critical && can_wait && !assessment.wakes())
            .then(|| SendReason::Eased.since(since))
    }

    pub(crate) fn has_level_fallen(self) -> bool {
        self.fallen_level().is_some_and(|it| it.is_due(self.now))
    }

    /// Returns whether a mail would only report that something is better.
    pub(crate) fn is_good_news(self) -> bool {
        let is_relief = self.is_relief();
        let is_better = is_relief
            || !self.diff.resolved.is_empty()
            || !self.diff.eased.is_empty()
            || self.has_level_fallen()
            || self.is_repair_unstuck();

        let mut new = self.diff.new.iter();
        // The limits that a writer has passed matter less than that it has stopped.
        let has_new_problem = new.any(|it| {
            !is_relief
                || (it.1.is_active() && self.topic == Topic::Outage && !it.1.is_acknowledged())
        });
        // Beside the end of "now", a harm that can wait is the smaller news.
        let harms = self.harms().map(|(it, _)| it).filter(|_| !is_relief);
        let mut bad_news = harms
            .chain(self.returns().map(|(it, _)| it))
            .chain(self.broken_promise());
        is_better
            && !has_new_problem
            && !bad_news.any(|it| it.is_due(self.now))
            && self.growth().is_none()
    }

    /// Returns whether the last mail said "now", and this pass has seen that to be over.
    pub(crate) fn is_relief(self) -> bool {
        self.told.is_relieved_by(self.cluster.assessment()) || self.has_silenced_harm_ended()
    }

    fn has_silenced_harm_ended(self) -> bool {
        let assessment = self.cluster.assessment();
        self.told.awaits_end_of_silenced_harm()
            && !assessment.is_suppressed(self.topic)
            && !assessment.wakes()
            && assessment.has_seen_clients_work()
    }

    /// Returns whether the recipient must still hear of the end of a silenced harm after a mail of
    /// this kind (promise 4).
    pub(crate) fn leaves_silenced_harm(self, kind: MailKind) -> bool {
        if self.told.awaits_end_of_silenced_harm() {
            return !self.has_silenced_harm_ended();
        }
        kind == MailKind::Cleared
            && self.told.was_urgent()
            && self.cluster.assessment().is_suppressed(self.topic)
            && self.is_harm_silenced()
    }

    /// Returns whether what woke the recipient lasts, although it is acknowledged.
    pub(super) fn is_alarm_suppressed(self) -> bool {
        let assessment = self.cluster.assessment();
        self.told.was_urgent()
            && assessment.is_suppressed(self.topic)
            && !self.is_harm_silenced()
            && !assessment.has_only(&self.told.said.alarm.beside)
    }

    /// A silenced harm may last for days, so the all-clear does not wait for it.
    fn is_harm_silenced(self) -> bool {
        let mut problems = self
            .cluster
            .topic(self.topic)
            .into_iter()
            .flat_map(TopicState::active);
        problems.any(|(_, it)| {
            it.is_silenced()
                && (it.detail.is_symptom() || it.detail.severity() == Severity::Critical)
        })
    }

    fn lacks_copies(self) -> bool {
        self.topic == Topic::Outage && self.cluster.lacks_copies_within_grace(self.now)
    }

    /// Returns whether the next passes will show if Ceph restores the missing copies, as after the
    /// removal of a dead OSD.
    fn is_repair_undecided(self) -> bool {
        let figures = self.cluster.assessment().figures;
        figures.is_some_and(|it| it.data == DataRedundancy::Undecided)
            || self.cluster.active(Category::Health).any(|(_, it)| {
                it.detail.effect() == Some(Effect::Copies)
                    && it.suppressed == Some(Suppression::Early)
            })
    }

    /// Returns from when a mail may say that a failure is over, whose cause ended at `well`. Returns
    /// `None` while clients suffer (promise 3).
    pub(super) fn settled(self, well: Timestamp) -> Option<Timestamp> {
        // Full storage has a thread of its own, and the subject of the all-clear names it.
        let doubts = self
            .cluster
            .assessment()
            .unsuppressed()
            .doubts()
            .filter(|it| it.topic == Topic::Outage);
        let in_doubt_since = doubts.map(|it| it.since.unwrap_or(well)).max();
        if self.topic == Topic::Capacity || self.is_harm_silenced() {
            Some(self.now)
        } else if self.cluster.harm.hold.harm >= HarmLevel::Waiting {
            None
        } else if self.lacks_copies() || self.is_repair_undecided() || in_doubt_since.is_some() {
            // After an hour, missing copies and a failed check are problems of their own.
            Some(later(
                in_doubt_since.map_or(well, |it| it.max(well)),
                LONG_REST,
            ))
        } else {
            Some(self.now)
        }
    }

    /// Returns the news that follows if what has just disappeared stays away. Only `status` needs it.
    pub(crate) fn expected_end(self, damps_flapping: bool) -> Option<News> {
        let mut resting = self
            .diff
            .unchanged
            .iter()
            .filter_map(|(_, it)| it.recovered_at());
        let first = resting.next().map(|it| resting.fold(it, Ord::min))?;
        if self.diff.active().next().is_some() {
            return Some(SendReason::PartSolved.since(first.max(self.last_mail())));
        }
        let topic_state = self.cluster.topic(self.topic)?;
        let ends = self
            .topic
            .categories()
            .filter_map(|it| topic_state.recovery_end(it, damps_flapping, self.now));
        Some(SendReason::AllClear.since(ends.max()?))
    }

    /// Returns news if `ended` has a reported problem, while others remain.
    pub(super) fn partial_end(self, ended: impl Iterator<Item = ProblemRef<'a>>) -> Option<News> {
        let do_clients_suffer = self.cluster.harm.hold.harm >= HarmLevel::Waiting;
        // A mail about harm may leave before the health check has lasted long enough to be listed.
        let reported = ended.filter(|(entity, it)| {
            let is_reported = self.told.said.listed.contains(entity)
                || (it.detail.is_symptom() && self.told.said.harm >= HarmLevel::Waiting);
            is_reported && !(do_clients_suffer && it.detail.effect() == Some(Effect::Unreachable))
        });
        let reported: Vec<ProblemRef<'_>> = reported.collect();
        let last = reported
            .iter()
            .filter_map(|(_, it)| it.recovered_at())
            .max()?;
        // What has just become better may soon be over, too.
        let is_over = self.diff.is_failure_over()
            && self
                .diff
                .active()
                .all(|(_, it)| it.eased <= self.told.said.revision);
        let over = self
            .settled(last)
            .filter(|_| is_over)
            .map(|it| SendReason::FailureOver.since(it));
        // If nothing else is wrong at the moment, the all-clear will say it.
        let is_any_left = self.diff.active().next().is_some();
        let part = (reported.iter())
            .filter(|(_, it)| is_any_left && !self.told.has_update_about(it))
            .filter_map(|(_, it)| it.recovered_at())
            .min()
            .map(|first| SendReason::PartSolved.since(first.max(self.last_mail())));
        over.into_iter().chain(part).min()
    }
}

impl Case<'_> {
    /// Returns news for a pager that got "no longer urgent" in a new page, and still needs the old page
    /// resolved. That waits while the rest of the failure needs the recipient today.
    pub(super) fn overdue_pages(&self) -> Option<News> {
        let found = self.comparison;
        let is_calm = !found.told.was_urgent() && self.escalation.call.open_since().is_none();
        (is_calm && pages::is_any_overdue(found)).then(|| found.relief_news(self.notify.flapping))
    }

    /// A problem counts as ended only after its rest, so the all-clear has no wait of its own.
    pub(super) fn all_clear(&self, relief: Option<News>) -> Option<News> {
        let Comparison {
            diff, cluster, now, ..
        } = self.comparison;
        // For a recipient of only critical alerts, "no longer critical" is the relief.
        let eased = relief
            .filter(|_| !diff.eased.is_empty())
            .map(|it| it.deadline);
        let well = self.ended().filter_map(|(_, it)| it.recovered_at()).max();
        let well = well.or(cluster.harm.spells.urgent_ended).unwrap_or(now);
        let since = eased.or_else(|| self.comparison.settled(well))?;
        let must_wait =
            self.comparison.is_alarm_suppressed() || pages::is_any_harm_left(self.comparison);
        (self.has_ended() && self.wants_all_clear() && !must_wait)
            .then(|| SendReason::AllClear.since(since))
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.ended().next().is_some()
            || !self.comparison.diff.eased.is_empty()
            || self.has_event_expired()
    }

    /// Returns "no longer urgent" for a recipient who has had the all-clear. It opens no thread
    /// unless something else is wrong.
    pub(crate) fn end_of_silenced_harm(&self) -> Option<News> {
        let relief = self.comparison.relief(self.notify.flapping);
        let relief = relief.filter(|_| self.awaits_end_of_silenced_harm())?;
        Some(if self.comparison.diff.is_all_clear() {
            SendReason::AllClear.since(relief.deadline)
        } else {
            relief
        })
    }

    /// Returns whether "now" is over, but the recipient gets no mail that says so.
    pub(crate) fn misses_relief(&self) -> bool {
        let relief = self.comparison.relief(self.notify.flapping);
        relief.is_some_and(|it| {
            it.is_due(self.comparison.now) && !self.is_for_recipient(it.send_reason)
        })
    }

    pub(crate) fn expected_end(&self) -> Option<News> {
        let end = self.comparison.expected_end(self.notify.flapping)?;
        let is_theirs = self.recipient.turn() == Turn::First || end.send_reason.is_release();
        (is_theirs && self.is_for_recipient(end.send_reason) && self.wants_all_clear())
            .then_some(end)
    }
}
