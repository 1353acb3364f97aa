//! Finds the crashes of daemons that no mail has reported.

use std::time::Duration;

use jiff::Timestamp;

use crate::facts::{Evidence, Health};
use crate::monitor::checks::Evaluation;
use crate::monitor::codes::{self, Mailed, RECENT_CRASH, leading_number};
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::finding::Finding;
use crate::monitor::problems::problem::Problem;
use crate::monitor::{Category, age};
use crate::timing::REPORT_LAG;

impl Evaluation<'_> {
    /// Returns the event for crashes that no mail has reported or quoted, if it is due.
    pub(super) fn new_crashes(
        &mut self,
        health: &Health,
        evidence: &Evidence,
        is_left_out: bool,
    ) -> Option<Finding> {
        let is_wanted =
            is_left_out && health.is_wanted(RECENT_CRASH, |it| self.rules.checks.ignores(it));
        let check = health.checks.get(RECENT_CRASH).filter(|_| is_wanted);
        // The manager keeps the crash reports.
        if check.is_none() && health.is_stale {
            return None;
        }
        let row = check.and_then(|check| codes::find(RECENT_CRASH, check));
        let hold = match row.map(|row| row.mailed) {
            Some(Mailed::OnGrowth(hold)) => hold,
            _ => Duration::ZERO,
        };
        let count = check.and_then(|check| leading_number(&check.summary));
        let cluster = &mut *self.cluster;
        let topic_state = cluster.topics.get(&Category::Health.topic());
        let is_explained = |seen: Timestamp| {
            let mut problems = topic_state.into_iter().flat_map(|it| &it.problems);
            problems.any(|(_, problem)| {
                let onset = problem.last_onset();
                let is_mailed = problem.is_announced() || problem.changed > 0;
                is_mailed
                    && match (&problem.detail, problem.detail.effect()) {
                        (ProblemDetail::Osd(_), _) => age(onset, seen) < REPORT_LAG,
                        (_, effect) => {
                            effect.is_some_and(|it| it.traits().explains_crashes) && onset >= seen
                        }
                    }
            })
        };
        let is_down = |osd| {
            let problem = topic_state.and_then(|it| it.problems.get(&Entity::Osd(osd)));
            problem.is_some_and(Problem::is_active)
        };
        let crashes = &mut cluster.warnings.crashes;
        if let Some(lines) = evidence
            .details
            .as_ref()
            .and_then(|it| it.get(RECENT_CRASH))
        {
            crashes.read_details(lines);
        }
        crashes.add_unlisted(&evidence.crashed_daemons);
        if let Some(count) = count.filter(|_| !evidence.crashes.is_empty()) {
            let is_told = |osd| {
                let problem = topic_state.and_then(|it| it.problems.get(&Entity::Osd(osd)));
                problem.is_some_and(|it| it.is_active() && it.is_announced())
            };
            let of_down = evidence.crashes.iter().filter(|it| is_told(it.osd));
            crashes.pass_over_down_osds(of_down.count() as u64, count);
        }
        let disk_error = check.and_then(|_| crashes.new_disk_error(evidence, is_down, self.now));
        let is_covered = |seen| disk_error.is_some() || is_explained(seen);
        let is_due = crashes.observe(count.unwrap_or(0), hold, is_covered, self.now);
        let is_due = is_due || disk_error.is_some();
        let of_current_disk = disk_error.filter(|(osd, cause)| {
            let time = cause.crashed_at.unwrap_or(self.now);
            !crashes.replacements.is_replaced_since(*osd, time)
        });
        let finding = Finding {
            disk_error: of_current_disk.map(Box::new),
            ..Finding::from_row(check?.clone(), row?)
        };
        is_due.then_some(finding)
    }
}
