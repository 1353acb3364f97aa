//! The news of problems that are new, back or larger.

use std::cell::LazyCell;
use std::collections::HashMap;

use jiff::Timestamp;

use crate::config::Severity;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::Problem;
use crate::monitor::{Topic, age};
use crate::notify::compare::Comparison;
use crate::notify::compare::diff::ProblemRef;
use crate::notify::deadlines::{News, SendReason, later};
use crate::text::name::Name;
use crate::timing::{DAY, FOLLOW_UP_WINDOW, REST, SAME_FAILURE_WINDOW};

/// The latest failure on each machine that the recipient knows to be down as a whole.
type DeadMachines<'a> = HashMap<&'a Name, Timestamp>;

impl<'a> Comparison<'a> {
    /// Returns the news about these problems, which the last mail does not have. Without
    /// `damps_flapping`, none has to last.
    pub(crate) fn of_new_problems(
        self,
        problems: impl Iterator<Item = ProblemRef<'a>>,
        damps_flapping: bool,
    ) -> impl Iterator<Item = (News, ProblemRef<'a>)> {
        let alerted = self.last_alert();
        let dead = LazyCell::new(move || self.dead_machines());
        let calm_since = LazyCell::new(move || self.calm_since());
        problems.filter_map(move |(entity, problem)| {
            let is_renewed =
                problem.renewed > self.told.said.revision && self.told.said.listed.contains(entity);
            let mut failures = problem.machine.iter().filter_map(|it| dead.get(it));
            let is_close = |it: &Timestamp| {
                age(*it, problem.since).max(age(problem.since, *it)) < SAME_FAILURE_WINDOW
            };
            let is_after_rest = |calm| age(calm, problem.last_onset()) >= REST;
            let (told_severity, severity) = (
                self.told.said.listed.severity(entity),
                problem.detail.severity(),
            );
            let is_told = told_severity >= Some(severity) && problem.since <= self.last_mail();
            // Two kinds of problem are no news of their own: a symptom, whose harm `harms` reports,
            // and what has failed together with a machine that the recipient knows to be down.
            let is_own = !problem.detail.is_symptom() && !failures.any(is_close);
            let is_new = is_own && !is_told;
            let is_higher = is_new && !self.has_told_level(entity, problem);
            let is_worse = is_renewed || (is_higher && self.is_critical_news(entity, problem));
            let is_first = !damps_flapping
                || (entity.topic() == Topic::Outage
                    && !problem.detail.is_side_issue()
                    && calm_since.is_some_and(is_after_rest));
            // A failure has to last, but a limit of the storage stays passed.
            let further = if self.topic == Topic::Capacity {
                alerted
            } else {
                problem.last_onset()
            };
            let send_reasons = [
                is_worse.then(|| SendReason::Worse.since(self.now)),
                (is_new && is_first).then(|| SendReason::FirstFailure.since(self.now)),
                is_higher.then(|| SendReason::FirstFailure.since(later(alerted, FOLLOW_UP_WINDOW))),
                is_higher.then(|| SendReason::FurtherProblem.since(further)),
                (is_own && is_told).then(|| SendReason::MoreOfTheSame.since(alerted)),
            ];
            let news = send_reasons
                .into_iter()
                .flatten()
                .min_by_key(|it| (it.deadline.max(self.now), it.send_reason))?;
            Some((news, (entity, problem)))
        })
    }

    /// Returns a reminder a day after the last mail, if one of these problems has only reached more
    /// daemons or pools since. That ends no acknowledgement, and pages nobody.
    pub(super) fn spread(self, mut problems: impl Iterator<Item = ProblemRef<'a>>) -> Option<News> {
        let has_spread = problems.any(|(entity, it)| {
            it.spread > self.told.said.revision
                || (!self.told.said.listed.contains(entity) && self.has_told_level(entity, it))
        });
        has_spread.then(|| SendReason::Reminder.since(later(self.last_mail(), DAY)))
    }

    /// Returns whether this is one more pool at a level that the recipient knows. A pool is as full as
    /// its fullest OSD.
    fn has_told_level(self, entity: &Entity, problem: &Problem) -> bool {
        let is_alike = |(other, level): &(Entity, Severity)| match (entity, other) {
            (Entity::Pool(_), Entity::Pool(_) | Entity::NearlyFull | Entity::BackfillFull) => true,
            (Entity::Quota(_), Entity::Quota(_)) => *level == Severity::Warning,
            _ => false,
        };
        problem.detail.severity() == Severity::Warning && self.told.said.listed.iter().any(is_alike)
    }

    /// A check that cannot run harms nobody, so it adds little to a mail that was critical.
    fn is_critical_news(self, entity: &Entity, problem: &Problem) -> bool {
        problem.detail.severity() == Severity::Critical
            && !(entity.is_check() && self.told.said.severity == Some(Severity::Critical))
    }

    /// Returns when the last earlier failure disappeared. Returns `None` while a told one lasts, or
    /// failures follow each other closely.
    fn calm_since(self) -> Option<Timestamp> {
        let unreported = self.diff.new.iter().filter(|(_, it)| !it.is_active());
        let earlier = self
            .diff
            .unchanged
            .iter()
            .chain(&self.diff.resolved)
            .chain(unreported);
        let mut failures = earlier
            .filter(|(_, it)| !it.detail.is_side_issue() && !it.predates(self.now))
            .peekable();
        if failures.peek().is_some() && self.cluster.topic(self.topic)?.is_flapping(self.now) {
            return None;
        }
        failures.try_fold(Timestamp::MIN, |last, (_, it)| {
            Some(it.recovered_at()?.max(last))
        })
    }

    fn dead_machines(self) -> DeadMachines<'a> {
        // Without the OSDs that are new, these machines were down as a whole at the last mail.
        let mut dead = self.cluster.machines.topology.machines_without_osds_up();
        let new_osds = self.diff.new.iter().filter(|(it, _)| it.osd().is_some());
        for machine in new_osds.filter_map(|(_, osd)| osd.machine.as_ref()) {
            dead.remove(machine);
        }
        // The OSDs of a node that has just returned are still starting.
        let told = (self.diff.unchanged.iter())
            .filter(|(_, it)| it.recovered_at().is_none_or(|it| age(it, self.now) < REST));
        dead.extend(told.clone().filter_map(|(entity, _)| entity.node()));
        let mut machines = DeadMachines::new();
        for (_, problem) in told {
            if let Some(machine) = problem.machine.as_ref().filter(|it| dead.contains(it)) {
                let last = machines.entry(machine).or_insert(problem.since);
                *last = problem.since.max(*last);
            }
        }
        machines
    }

    /// Returns the told problems that are back, unless the last mail is still right about them.
    pub(super) fn returns(self) -> impl Iterator<Item = (News, ProblemRef<'a>)> {
        let last = self.last_mail();
        let returned = self.diff.unchanged.iter().filter(move |(_, it)| {
            let is_stay_reported = (1..=self.told.said.revision).contains(&it.stayed);
            let is_unreported = it.shown_gone >= self.told.said.revision
                || (it.detail.is_down() && !is_stay_reported);
            it.is_active() && it.last_onset() > last && !it.detail.is_symptom() && is_unreported
        });
        returned.map(|it| (SendReason::StaysDown.since(it.1.last_onset()), *it))
    }

    pub(super) fn growth(self) -> Option<News> {
        let send_reason = self
            .diff
            .growth(self.told, &self.cluster.machines.topology)?;
        Some(send_reason.since(self.last_alert()))
    }
}
