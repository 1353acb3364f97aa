//! The end of an acknowledgement that was made with `--for`.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::monitor::harm::Harms;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::incident::Ack;
use crate::monitor::{Category, Topic};
use crate::text::name::Name;

/// What one acknowledgement covers only until a certain time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct AckLimit {
    pub category: Category,
    pub ack: Ack,
    pub until: Timestamp,
    /// The keys of its problems, without those that another acknowledgement covers for longer.
    pub problems: BTreeSet<Name>,
    /// Its harms, without those that another acknowledgement covers for longer.
    pub harms: Harms,
    /// The harms that were acknowledged before, and stay so after the end.
    pub earlier_harms: Harms,
    /// The acknowledgement that this one has replaced in the incident.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub earlier_ack: Option<Ack>,
    /// The pass that has ended it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended: Option<Timestamp>,
}

impl AckLimit {
    pub(crate) fn topic(&self) -> Topic {
        self.category.topic()
    }

    pub(crate) fn has_problem(&self, entity: &Entity) -> bool {
        entity.category() == self.category && self.problems.contains(&entity.key())
    }

    /// `until` is `None` for an acknowledgement without an end.
    pub(crate) fn ends_before(&self, until: Option<Timestamp>) -> bool {
        self.ended.is_none() && until.is_none_or(|it| self.until < it)
    }

    pub(crate) fn shares_a_kind_with(&self, harms: &Harms) -> bool {
        self.harms.iter().any(|(kind, _)| harms.get(kind).is_some())
    }

    /// Returns the stored times of the past, so that they can be shifted when the clock jumps.
    pub(crate) fn past_times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        let acks = self.earlier_ack.iter_mut().chain([&mut self.ack]);
        acks.map(|it| &mut it.at).chain(&mut self.ended)
    }
}
