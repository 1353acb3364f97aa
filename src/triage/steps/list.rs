//! What the rules for steps read, and the list that they add to.

use std::collections::BTreeSet;

use crate::monitor::cluster::Cluster;
use crate::text::name::Name;
use crate::triage::action::Step;
use crate::triage::outline::Outline;
use crate::triage::shell::{Line, Needs, Platform};

#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    pub outline: &'a Outline<'a>,
    pub cluster: &'a Cluster,
    pub platform: Platform,
    /// The node that runs petanotify.
    pub own_node: &'a str,
}

#[derive(Default)]
pub(super) struct StepList {
    listed: Vec<Step>,
    follow_ups: Vec<Step>,
    deferred: Vec<Step>,
}

impl StepList {
    pub(super) fn push(&mut self, step: impl Into<Step>) {
        self.listed.push(step.into());
    }

    pub(super) fn extend(&mut self, steps: impl IntoIterator<Item: Into<Step>>) {
        self.listed.extend(steps.into_iter().map(Into::into));
    }

    /// Adds steps that look for a cause. They follow all other steps of the same purpose.
    pub(super) fn follow_up(&mut self, steps: impl IntoIterator<Item = Step>) {
        self.follow_ups.extend(steps);
    }

    /// Adds steps that can take days, or are safe only later. They follow the steps for all that is
    /// broken.
    pub(super) fn defer(&mut self, steps: impl IntoIterator<Item = Step>) {
        self.deferred.extend(steps);
    }

    pub(super) fn append_follow_ups(&mut self) {
        self.listed.append(&mut self.follow_ups);
    }

    pub(super) fn append_deferred(&mut self) {
        self.listed.append(&mut self.deferred);
    }

    /// Inserts `step` before the first step that needs this part of Ceph, or else at the end.
    pub(super) fn insert_before_need_of(&mut self, part: Needs, step: Step) {
        let place = self.listed.iter().position(|it| it.needs() >= part);
        self.listed.insert(place.unwrap_or(self.listed.len()), step);
    }

    pub(super) fn remove_those_that_need(&mut self, part: Needs) {
        self.listed.retain(|it| it.needs() < part);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.listed.is_empty()
    }

    pub(super) fn already_runs(&self, lines: &[Line]) -> bool {
        !lines.is_empty() && self.listed.iter().any(|it| it.lines == lines)
    }

    /// Returns the nodes of each step that starts some.
    pub(super) fn nodes_to_start(&self) -> impl Iterator<Item = &[Name]> {
        self.listed
            .iter()
            .filter_map(|it| it.action.nodes_to_start())
    }

    /// Marks the steps that start nodes, unless they all start the same one.
    pub(super) fn stagger_starts(&mut self) {
        let nodes: BTreeSet<&Name> = self.nodes_to_start().flatten().collect();
        let are_several = nodes.len() > 1 || self.nodes_to_start().any(<[Name]>::is_empty);
        for step in &mut self.listed {
            step.is_staggered = are_several && step.action.nodes_to_start().is_some();
        }
    }

    /// Returns the steps in their order, each once. Several faults may have asked for the same step.
    pub(super) fn finish(self) -> Vec<Step> {
        let mut unique = Vec::new();
        for step in self.listed {
            if !unique.contains(&step) {
                unique.push(step);
            }
        }
        unique
    }
}
