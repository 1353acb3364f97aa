//! The changes in the life of a problem: it appears, is announced, gets worse, recovers and is resolved.

use std::time::Duration;

use jiff::Timestamp;

use super::scope::{AnnouncedScope, Growth};
use super::{Problem, ProblemState};
use crate::monitor::age;
use crate::monitor::problems::ack::Coverage;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::osd_cause::OsdCause;
use crate::stored::is_default;
use crate::timing::TIMER_JITTER;
use crate::timing::{
    FAILURE_MEMORY, FALL_REST, FLAP_WINDOW, FOLLOW_UP_HOLD, REBOOT, REST, WOBBLE_REST,
};

impl Problem {
    pub(crate) fn record_onset(&mut self, now: Timestamp) {
        self.onsets.retain(|then| age(*then, now) <= FLAP_WINDOW);
        self.onsets.push(now);
        self.recoveries
            .retain(|then| age(*then, now) <= FAILURE_MEMORY);
        self.cause = OsdCause::default();
        self.maintenance = None;
        self.held_by = None;
    }

    pub(in crate::monitor::problems) fn record_failure(
        &mut self,
        entity: &Entity,
        detail: ProblemDetail,
        revision: u64,
        now: Timestamp,
    ) {
        let was_reported = self.is_resolved() && self.changed > 0;
        if was_reported && entity.is_node_or_osd() && self.earlier.is_none() {
            self.earlier = Some(Box::new(Problem {
                coverage: Coverage::default(),
                ..self.clone()
            }));
        }
        self.refusal = self.next_refusal(&detail, now);
        if !self.is_active() {
            self.record_onset(now);
            let both = self.detail.fullness().zip(detail.fullness());
            self.has_new_subject = both.is_some_and(|(old, new)| old.is_of_other_subject(new));
        }
        self.last_seen = None;
        match self.state {
            // The problem was gone only for a few minutes, so continue it instead of starting a new
            // one.
            ProblemState::Recovering(_) => {
                self.state = ProblemState::Firing(self.detail.severity())
            }
            ProblemState::Resolved(end) | ProblemState::Removed(end) => {
                let first = self.held_since.unwrap_or(self.since);
                let was_announced = self.recoveries.last() == Some(&end);
                self.held_since = (!was_announced && age(end, now) < REST).then_some(first);
                self.begin_episode();
                (self.since, self.passes, self.renewed, self.stayed) = (now, 0, 0, 0);
                self.scope = AnnouncedScope::default();
                (self.pressing_since, self.eased_from) = (None, None);
                (self.restored_at, self.has_long_appearance) = (None, false);
                // The name of what was removed may now belong to something else.
                if std::mem::take(&mut self.is_abandoned) || self.is_removed() {
                    self.machine = None;
                }
                self.state = ProblemState::Pending;
            }
            ProblemState::Pending | ProblemState::Firing(_) => {}
        }
        if self.is_announced() {
            if is_default(&self.scope) {
                self.scope = AnnouncedScope::of(entity, &self.detail);
            }
            let growth = self.scope.growth(entity, &detail, age(self.since, now));
            // A refusal outlasts a dip below the quota, so the end of that dip is no news.
            let is_old_refusal = self.refusal.is_some_and(|refusal| refusal.since < now);
            let is_worse = detail.is_worse_than(&self.detail) && !is_old_refusal;
            let growth = growth.max(is_worse.then_some(Growth::Worse));
            if let Some(growth) = growth {
                self.scope.include(entity, &detail);
                match growth {
                    Growth::Worse => self.renew(revision),
                    Growth::Spread => self.spread = revision,
                }
            }
        }
        self.passes = self.passes.saturating_add(1);
        self.detail = detail;
    }

    /// Records what the mail with this revision says about the problem: that it is solved for now, or
    /// that it has returned and stayed.
    pub(in crate::monitor::problems) fn record_mail(&mut self, revision: u64, now: Timestamp) {
        let onset = self.last_onset();
        let has_stayed = onset > self.since && age(onset, now) >= FOLLOW_UP_HOLD;
        if matches!(self.state, ProblemState::Recovering(_)) {
            self.shown_gone = revision;
        } else if self.stayed == 0 && has_stayed && self.is_reported() {
            self.stayed = revision;
        }
    }

    /// Makes this another problem than the one that may have been acknowledged.
    pub(crate) fn begin_episode(&mut self) {
        self.episode = self.episode.wrapping_add(1);
        self.coverage = Coverage::default();
    }

    /// Lets recipients who know of the problem get one more mail about it.
    pub(crate) fn renew(&mut self, revision: u64) {
        if matches!(self.state, ProblemState::Firing(_)) {
            (self.changed, self.renewed) = (revision, revision);
            // The administrator acknowledged less than is known now.
            self.begin_episode();
        }
    }

    /// Records that an event, such as a failed replication job, happened again. Recipients get
    /// another mail, even if they know of the previous event.
    pub(in crate::monitor::problems) fn record_recurrence(
        &mut self,
        detail: ProblemDetail,
        revision: u64,
        now: Timestamp,
    ) {
        (self.since, self.onsets) = (now, vec![now]);
        (self.changed, self.detail) = (revision, detail);
        if self.is_resolved() {
            self.state = ProblemState::Pending;
        }
    }

    pub(crate) fn record_recovery(&mut self, is_removed: bool, revision: u64, now: Timestamp) {
        let is_removed = is_removed || self.is_abandoned;
        let since = self.recovered_at().unwrap_or(now);
        let was_announced = self.is_announced();
        self.is_confirmed = false;
        self.has_long_appearance |= self.is_active() && age(self.last_onset(), now) > REBOOT;
        if self.is_removed() != is_removed {
            let is_back = self.is_removed()
                && matches!(self.detail, ProblemDetail::Osd(_) | ProblemDetail::Node(_));
            self.restored_at = is_back.then_some(now);
        }
        if was_announced && !is_removed {
            if self.is_active() {
                self.recoveries.push(now);
            }
            self.state = ProblemState::Recovering(since);
            return;
        }
        // A health check stands for all hosts, so planned work on one after the other is no flapping.
        if self.is_silenced() && self.detail.finding().is_some() {
            self.onsets.pop();
        }
        self.suppressed = None;
        self.state = ProblemState::Resolved(since);
        if is_removed {
            self.onsets.clear();
            self.state = ProblemState::Removed(since);
            // A health code may stay in a harmless form, such as `OSDMAP_FLAGS` with only `noout`
            // after a pause. A further pause is then still a return.
            if self.detail.finding().is_none() || self.is_abandoned {
                self.recoveries.clear();
            }
        }
        if was_announced {
            self.changed = revision;
        }
    }

    /// Lets mails call a removed problem solved. As after any removal, its return is a new problem.
    pub(crate) fn count_as_solved(&mut self) {
        if let ProblemState::Removed(since) = self.state
            && !self.is_abandoned
        {
            self.state = ProblemState::Resolved(since);
        }
    }

    pub(crate) fn abandon(&mut self, revision: u64, now: Timestamp) {
        if !self.is_resolved() {
            self.is_abandoned = true;
            self.record_recovery(true, revision, now);
        }
    }

    /// Ends the problem if it has been gone for `hold`.
    pub(in crate::monitor::problems) fn resolve_if_stable(
        &mut self,
        hold: Duration,
        revision: u64,
        now: Timestamp,
    ) {
        if let ProblemState::Recovering(well) = self.state
            && age(well, now) + TIMER_JITTER >= hold
        {
            self.resolve(well, revision);
        }
    }

    pub(crate) fn resolve(&mut self, since: Timestamp, revision: u64) {
        self.state = ProblemState::Resolved(since);
        self.suppressed = None;
        self.changed = revision;
    }

    /// Lets mails report the problem with its current severity, unless it is suppressed. Returns
    /// whether the problem is new or got worse.
    ///
    /// A lower severity is always recorded. Otherwise, no mail would report that the problem gets
    /// worse again.
    pub(in crate::monitor::problems) fn announce(&mut self, revision: u64, now: Timestamp) -> bool {
        let before = match self.state {
            ProblemState::Pending => None,
            ProblemState::Firing(before) => Some(before),
            ProblemState::Recovering(_) | ProblemState::Resolved(_) | ProblemState::Removed(_) => {
                return false;
            }
        };
        let severity = self.detail.severity();
        let is_worse = Some(severity) > before && self.suppressed.is_none();
        if is_worse {
            (self.changed, self.earlier) = (revision, None);
        } else if Some(severity) < before {
            self.eased = revision;
            let rest = match self.eased_from {
                None if self.coverage.severity < before => FALL_REST,
                _ => WOBBLE_REST,
            };
            self.eased_from = now.checked_add(rest).ok();
        } else {
            return false;
        }
        self.state = ProblemState::Firing(severity);
        is_worse
    }
}
