//! Since when the statements of the assessment have held, and when the cluster was urgent.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::blocks::Blocks;
use crate::monitor::problems::problem::FLAP_THRESHOLD;
use crate::monitor::{Topic, age};
use crate::stored::is_default;
use crate::timing::{FLAP_WINDOW, RECOVERY_MENTIONED};

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Spells {
    /// By the name of the statement. Leaves out those of a healthy cluster.
    pub statements: BTreeMap<String, Timestamp>,
    /// Since when no pass has found all copies there.
    pub incomplete_since: Option<Timestamp>,
    pub clients_back: Option<Timestamp>,
    /// When passes of the last hour waited out a pause of clients.
    pub pauses: Vec<Timestamp>,
    /// When the cluster last became urgent, at most [`FLAP_THRESHOLD`] times, oldest first.
    pub urgent_onsets: Vec<Timestamp>,
    pub urgent_ended: Option<Timestamp>,
    /// Since when the cluster has been urgent without a break, whether acknowledged or not.
    pub urgent_since: Option<Timestamp>,
    pub blocks_by_outage: Blocks,
    pub blocks_by_capacity: Blocks,
}

/// Whether something was so in the previous pass, and whether it is in this one.
pub(crate) type Change = (bool, bool);

impl Spells {
    pub(crate) fn blocks(&self, topic: Topic) -> &Blocks {
        match topic {
            Topic::Capacity => &self.blocks_by_capacity,
            Topic::Outage => &self.blocks_by_outage,
        }
    }

    pub(crate) fn blocks_mut(&mut self, topic: Topic) -> &mut Blocks {
        match topic {
            Topic::Capacity => &mut self.blocks_by_capacity,
            Topic::Outage => &mut self.blocks_by_outage,
        }
    }

    pub(crate) fn record_statements<'a>(
        &mut self,
        names: impl Iterator<Item = &'a str>,
        now: Timestamp,
    ) {
        let before = std::mem::take(&mut self.statements);
        let since = |name| before.get(name).map_or(now, |it: &Timestamp| now.min(*it));
        self.statements = names.map(|it| (it.to_owned(), since(it))).collect();
    }

    pub(crate) fn record_harm_to_clients(&mut self, change: Change, now: Timestamp) {
        self.clients_back = match change {
            (_, true) => None,
            (true, false) => Some(now),
            (false, false) => self
                .clients_back
                .filter(|it| age(*it, now) < RECOVERY_MENTIONED),
        };
    }

    /// `has_harm_begun` is `false` for an urgency that no mail reports, such as one failed check.
    pub(crate) fn record_urgency(&mut self, change: Change, has_harm_begun: bool, now: Timestamp) {
        if has_harm_begun {
            self.urgent_onsets.retain(|it| age(*it, now) <= FLAP_WINDOW);
            self.urgent_onsets.push(now);
            let surplus = self.urgent_onsets.len().saturating_sub(FLAP_THRESHOLD);
            self.urgent_onsets.drain(..surplus);
        }
        match change {
            (_, true) => self.urgent_ended = None,
            (true, false) => self.urgent_ended = Some(now),
            (false, false) => {
                if self.calm_for(now) > FLAP_WINDOW {
                    (self.urgent_onsets, self.urgent_ended) = (Vec::new(), None);
                }
            }
        }
    }

    /// `is_urgent` includes what is acknowledged. A spell that has ended counts as one onset. It has
    /// rung again whenever it outgrew an acknowledgement, but that is no sign that it will return.
    pub(crate) fn record_urgent_spell(&mut self, is_urgent: bool, now: Timestamp) {
        if is_urgent {
            self.urgent_since.get_or_insert(now);
        } else if let Some(begin) = self.urgent_since.take()
            && self.urgent_onsets.last() >= Some(&begin)
        {
            self.urgent_onsets.retain(|it| *it < begin);
            self.urgent_onsets.push(begin);
        }
    }

    /// Returns how long ago the last urgent spell ended, given that none lasts.
    pub(crate) fn calm_for(&self, now: Timestamp) -> Duration {
        self.urgent_ended.map_or(Duration::MAX, |it| age(it, now))
    }

    /// Returns whether the last urgent spell was the third within two hours.
    pub(crate) fn is_restless(&self) -> bool {
        let first = self.urgent_onsets.first().zip(self.urgent_ended);
        self.urgent_onsets.len() >= FLAP_THRESHOLD
            && first.is_some_and(|(first, ended)| age(*first, ended) <= FLAP_WINDOW)
    }

    /// Returns all stored times, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.statements
            .values_mut()
            .chain(&mut self.incomplete_since)
            .chain(&mut self.clients_back)
            .chain(&mut self.pauses)
            .chain(self.blocks_by_outage.times_mut())
            .chain(self.blocks_by_capacity.times_mut())
            .chain(&mut self.urgent_onsets)
            .chain(&mut self.urgent_ended)
            .chain(&mut self.urgent_since)
    }
}
