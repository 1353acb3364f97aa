//! What a mail reports: the current problems, compared with those that the recipient's last mail
//! listed.

use std::cell::OnceCell;
use std::collections::{BTreeSet, HashSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::extent::OutageExtent;
use crate::config::{CheckName, Recipient, Severity, Wake};
use crate::monitor::cluster::machines::topology::Topology;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::{Problem, ProblemState};
use crate::monitor::problems::topic_state::TopicState;
use crate::monitor::{Category, Topic, age};
use crate::notify::deadlines::SendReason;
use crate::notify::told::{LastNotified, ProblemList, recipient_key};
use crate::stored::is_default;
use crate::text::name::Name;
use crate::text::short_hash;
use crate::timing::SAME_FAILURE_WINDOW;

pub type ProblemRef<'a> = (&'a Entity, &'a Problem);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subscription {
    pub checks: BTreeSet<CheckName>,
    pub severity: Severity,
    #[serde(default, skip_serializing_if = "is_default")]
    pub wake: Wake,
    /// The recipient's own address. If servers refuse mails to it, only the other recipients get a
    /// mail about that.
    #[serde(skip)]
    pub reader: Name,
}

impl Default for Subscription {
    fn default() -> Self {
        Subscription {
            checks: CheckName::ALL.into(),
            severity: Severity::Warning,
            wake: Wake::Now,
            reader: Name::default(),
        }
    }
}

impl Subscription {
    pub(crate) fn for_recipient(recipient: &Recipient) -> Self {
        Subscription {
            checks: recipient.checks.iter().copied().collect(),
            severity: recipient.severity,
            wake: recipient.wake,
            reader: recipient_key(&recipient.address).into(),
        }
    }

    pub(crate) fn is_default(&self) -> bool {
        self.wake == Wake::Now
            && self.severity == Severity::Warning
            && self.checks.len() == CheckName::ALL.len()
    }

    pub(crate) fn wants(&self, entity: &Entity, problem: &Problem) -> bool {
        let is_theirs = if entity.is_contact() {
            !matches!(entity, Entity::Contact(name) if *name == self.reader)
        } else {
            self.checks.len() == CheckName::ALL.len()
                || self.checks.contains(&entity.check())
                || (entity.is_of_osds_that_never_started()
                    && self.checks.contains(&CheckName::Osds))
        };
        let wakes = self.wake == Wake::Today && problem.pressing_since.is_some();
        (problem.severity >= self.severity || wakes) && is_theirs
    }

    pub(crate) fn wanted_problems(&self, topic_state: &TopicState) -> ProblemList {
        let announced = topic_state.announced();
        announced
            .filter(|(entity, problem)| self.wants(entity, problem))
            .map(|(entity, problem)| (entity.clone(), problem.detail.severity()))
            .collect()
    }
}

/// The contents of one mail. Each list is sorted.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ProblemDiff<'a> {
    /// Current problems that the recipient does not know about.
    pub new: Vec<ProblemRef<'a>>,
    /// Current problems that the recipient already knows about.
    pub unchanged: Vec<ProblemRef<'a>>,
    /// Told problems that still last, but no longer match the recipient's settings, for example
    /// because they are less severe now.
    pub eased: Vec<ProblemRef<'a>>,
    /// Problems that have ended since the recipient's last mail.
    pub resolved: Vec<ProblemRef<'a>>,
    /// Problems that may explain why no mail is sent now, for example because they are silenced.
    /// They are collected here to avoid a second search through thousands of problems.
    pub suppressed: Vec<ProblemRef<'a>>,
    /// The result of [`ProblemDiff::digest`]. It is kept, because hashing a large alert takes
    /// milliseconds, and each mail needs the hash several times.
    digest: OnceCell<u64>,
}

impl<'a> ProblemDiff<'a> {
    /// Compares all problems with what the recipient knows. `needed_since` is the time when the
    /// recipient first needed this mail.
    pub fn new(
        topic_state: &'a TopicState,
        subscription: &Subscription,
        last_notified: &LastNotified,
        needed_since: Timestamp,
    ) -> Self {
        let mut diff = ProblemDiff::default();
        let mut listed = last_notified.said.listed.iter().peekable();
        for (entity, problem) in &topic_state.problems {
            let is_simply_wrong = matches!(problem.state, ProblemState::Firing(_))
                && problem.suppressed.is_none()
                && !problem.is_acknowledged()
                && last_notified.dropped.is_none();
            if !is_simply_wrong && !problem.is_resolved() {
                diff.suppressed.push((entity, problem));
            }
            while listed.next_if(|(other, _)| other < entity).is_some() {}
            let believed = listed.next_if(|(other, _)| other == entity);
            // A restart that no mail reports does not replace a failure that one has yet to report.
            let earlier = problem.earlier.as_deref().filter(|_| believed.is_none());
            let problem = earlier.unwrap_or(problem);
            match (problem.state, believed) {
                // No mail may report this problem yet, so it is neither new nor over.
                (ProblemState::Pending, _) => {}
                (ProblemState::Firing(_) | ProblemState::Recovering(_), Some((_, believed))) => {
                    if !subscription.wants(entity, problem) {
                        diff.eased.push((entity, problem));
                    } else if needs_another_report(problem, *believed, last_notified) {
                        diff.new.push((entity, problem));
                    } else {
                        diff.unchanged.push((entity, problem));
                    }
                }
                (ProblemState::Firing(_) | ProblemState::Recovering(_), None) => {
                    if subscription.wants(entity, problem) {
                        diff.new.push((entity, problem));
                    }
                }
                (ProblemState::Resolved(_) | ProblemState::Removed(_), Some(_)) => {
                    diff.resolved.push((entity, problem))
                }
                (ProblemState::Resolved(well) | ProblemState::Removed(well), None) => {
                    // The problem ended before a mail could report it. A recipient who was added
                    // after its end does not need to know about it.
                    let is_theirs = last_notified.has_open_alert() || well >= needed_since;
                    let is_unknown = problem.changed > last_notified.said.revision;
                    // If a server or recipient accepts messages again, the next mail shows that by
                    // arriving. So no mail has to report it.
                    let is_obvious = entity.is_contact();
                    if is_unknown && is_theirs && !is_obvious && subscription.wants(entity, problem)
                    {
                        diff.resolved.push((entity, problem));
                    }
                }
            }
        }
        diff
    }

    /// Returns the diff for somebody who knows of none of these `problems`, which must be sorted.
    pub(crate) fn all_new(problems: Vec<ProblemRef<'a>>) -> Self {
        ProblemDiff {
            new: problems,
            ..ProblemDiff::default()
        }
    }

    pub(crate) fn is_all_clear(&self) -> bool {
        self.new.is_empty() && self.unchanged.is_empty()
    }

    /// Returns whether a failure has ended, and all that remains predates it.
    pub(crate) fn is_failure_over(&self) -> bool {
        let began = self.resolved.iter().map(|(_, it)| it.since).max();
        let mut left = self.new.iter().chain(&self.unchanged);
        began.is_some_and(|began| {
            left.all(|(_, it)| it.predates(began) || it.detail.is_side_issue())
        })
    }

    /// Returns the highest severity of the new problems. Symptoms do not count, nor do problems
    /// that have just disappeared. If nothing is wrong any more, returns the highest severity of
    /// the problems that are over.
    pub(crate) fn severity(&self) -> Severity {
        let is_over = self.is_all_clear();
        let list = if is_over { &self.resolved } else { &self.new };
        let worst = list
            .iter()
            .filter(|(_, problem)| is_over || (problem.is_active() && !problem.detail.is_symptom()))
            .map(|(_, problem)| problem.severity)
            .max();
        worst.unwrap_or_default()
    }

    /// Returns the check that found the most severe problem in the mail. If several problems are
    /// equally severe, the first one counts.
    pub(crate) fn main_category(&self, topic: Topic) -> Category {
        let unresolved = self.unresolved();
        let entities = if self.is_all_clear() {
            &self.resolved
        } else {
            &unresolved
        };
        let worst = entities.iter().rev().max_by_key(|(_, problem)| {
            (
                problem.is_active(),
                !problem.detail.is_symptom(),
                problem.severity,
            )
        });
        worst
            .map(|(entity, _)| entity.category())
            .or(topic.categories().next())
            .unwrap_or(Category::Capacity)
    }

    /// Returns the checks that have found a new problem. Leaves out symptoms, and OSDs whose node
    /// is down.
    pub(crate) fn checks_with_new_causes(&self) -> BTreeSet<Category> {
        let nodes: HashSet<&Name> = self
            .active()
            .filter_map(|(entity, _)| entity.node())
            .collect();
        self.new
            .iter()
            .filter(|(entity, problem)| {
                let machine = problem.machine.as_ref().filter(|_| entity.osd().is_some());
                let is_with_node = machine.is_some_and(|machine| nodes.contains(machine));
                problem.is_active() && !problem.detail.is_symptom() && !is_with_node
            })
            .map(|(entity, _)| entity.category())
            .collect()
    }

    /// Returns all problems, including those that are over.
    pub(crate) fn all(&self) -> impl Iterator<Item = ProblemRef<'a>> {
        let lists = [&self.new, &self.unchanged, &self.eased, &self.resolved];
        lists.into_iter().flatten().copied()
    }

    /// Returns the problems that exist now, whether the recipient knows about them or not.
    pub(crate) fn active(&self) -> impl Iterator<Item = ProblemRef<'a>> {
        self.new
            .iter()
            .chain(&self.unchanged)
            .copied()
            .filter(|(_, problem)| problem.is_active())
    }

    /// Returns a send reason if more machines are down than the recipient's mails have said.
    pub(crate) fn growth(
        &self,
        last_notified: &LastNotified,
        topology: &Topology,
    ) -> Option<SendReason> {
        let last = last_notified.mails.last().copied();
        let has_returned = |problem: &Problem| Some(problem.last_onset()) > last;
        // What is silenced or acknowledged makes no outage grow. But if it has been down since the
        // last mail, it counts as it did then.
        let is_wanted = |it: &Problem| it.suppressed.is_none() && !it.is_acknowledged();
        let returned = self.unchanged.iter().filter(|(_, it)| has_returned(it));
        let has_new_failure = self
            .new
            .iter()
            .chain(returned)
            .any(|(entity, it)| is_wanted(it) && entity.is_node_or_osd());
        if !last_notified.has_open_alert() || !has_new_failure {
            return None;
        }
        let new = self.new.iter().filter(|(_, it)| is_wanted(it));
        let unresolved = self
            .unchanged
            .iter()
            .filter(|(_, it)| is_wanted(it) || !has_returned(it));
        let wrong = new.chain(unresolved).filter(|(_, it)| it.is_active());
        OutageExtent::measure(wrong.copied(), topology)
            .without_nodes(self.nodes_after_their_osds())
            .growth_since(&self.reported_extent(last_notified, topology))
    }

    /// Counts the new nodes that are the same failure as OSDs that the recipient knows about.
    fn nodes_after_their_osds(&self) -> usize {
        let nodes = self.new.iter().filter(|(entity, node)| {
            entity.node().is_some()
                && node.is_active()
                && node.suppressed.is_none()
                && !node.is_acknowledged()
        });
        let follows_osds = |(_, node): &&ProblemRef<'_>| {
            self.unchanged.iter().any(|(_, osd)| {
                osd.machine == node.machine
                    && age(osd.last_onset(), node.since) < SAME_FAILURE_WINDOW
            })
        };
        nodes.filter(follows_osds).count()
    }

    /// Returns the extent that the recipient knows about. After a mail in which everything was up
    /// again, that is what it listed as solved for now, so a relapse is no larger outage.
    fn reported_extent(&self, last_notified: &LastNotified, topology: &Topology) -> OutageExtent {
        if last_notified.said.extent != OutageExtent::default() {
            return last_notified.said.extent.clone();
        }
        OutageExtent::measure(self.unchanged.iter().copied(), topology)
    }

    pub(crate) fn digest(&self) -> u64 {
        *self.digest.get_or_init(|| self.hash())
    }

    pub(crate) fn hash(&self) -> u64 {
        let mut listed = String::new();
        for (sign, list) in [
            ('+', &self.new),
            ('=', &self.unchanged),
            ('~', &self.eased),
            ('-', &self.resolved),
        ] {
            for (entity, problem) in list {
                // The state stores this hash, so it must not depend on the names of variants.
                let announced = match problem.announced_severity() {
                    None => "None",
                    Some(Severity::Warning) => "Some(Warning)",
                    Some(Severity::Critical) => "Some(Critical)",
                };
                listed.push(sign);
                entity.write_key(&mut listed);
                listed.extend([".", announced, "/"]);
            }
        }
        short_hash(listed.as_bytes())
    }

    pub fn unresolved(&self) -> Vec<ProblemRef<'a>> {
        let mut unresolved = [&self.new[..], &self.unchanged].concat();
        unresolved.sort_by_key(|(entity, _)| *entity);
        unresolved
    }
}

/// Returns whether to report a told problem again, because it got worse, because more is known, or
/// because it began after the recipient's last mail.
fn needs_another_report(
    problem: &Problem,
    believed: Severity,
    last_notified: &LastNotified,
) -> bool {
    let severity = problem.detail.severity();
    severity > believed
        || problem.renewed > last_notified.said.revision
        || (severity > Severity::Warning && problem.eased > last_notified.said.revision)
        || Some(&problem.since) > last_notified.mails.last()
}
