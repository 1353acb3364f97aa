//! Since when the statements of the assessment have held, and when the cluster was urgent.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::blocks::Blocks;
use crate::monitor::harm::{HarmKind, HarmKinds};
use crate::monitor::problems::problem::FLAP_THRESHOLD;
use crate::monitor::{Topic, age};
use crate::stored::is_default;
use crate::timing::{FLAP_WINDOW, FOLLOW_UP_HOLD, LONG_REST, RECOVERY_MENTIONED, REST};

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Spells {
    /// By the name of the statement. Leaves out those of a healthy cluster.
    pub statements: BTreeMap<String, Timestamp>,
    /// The kinds of harm that last, or ended less than [`LONG_REST`] ago.
    pub harms: Vec<HarmSpell>,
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

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HarmSpell {
    pub kind: HarmKind,
    /// A break of less than [`REST`] does not count.
    pub since: Timestamp,
    /// When it last returned, oldest first: at most [`FLAP_THRESHOLD`] times, and only as far back as
    /// each break was brief.
    #[serde(default, skip_serializing_if = "is_default")]
    pub returns: Vec<Timestamp>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub ended: Option<Timestamp>,
    /// Set if it has been seen itself since its last onset, and not only as part of a greater harm.
    #[serde(default, skip_serializing_if = "is_default")]
    was_stated: bool,
}

impl HarmSpell {
    fn resume(&mut self, now: Timestamp) {
        let Some(ended) = self.ended.take() else {
            return;
        };
        if age(ended, now) >= REST {
            self.since = now;
        }
        // After a longer break it has a cause of its own, and is news like the first time.
        if !std::mem::take(&mut self.was_stated) || age(ended, now) >= FOLLOW_UP_HOLD {
            self.returns.clear();
        }
        self.returns.push(now);
        let surplus = self.returns.len().saturating_sub(FLAP_THRESHOLD);
        self.returns.drain(..surplus);
    }

    /// Returns since when it has lasted without any break.
    pub(crate) fn last_onset(&self) -> Timestamp {
        self.returns.last().copied().unwrap_or(self.since)
    }

    /// Returns the time of its last return, if it keeps returning.
    pub(crate) fn relapse(&self) -> Option<Timestamp> {
        let (first, last) = self.returns.first().zip(self.returns.last())?;
        (self.returns.len() >= FLAP_THRESHOLD && age(*first, *last) <= FLAP_WINDOW).then_some(*last)
    }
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

    /// A harm that this pass cannot see has not ended.
    pub(crate) fn record_harms(
        &mut self,
        found: &HarmKinds,
        can_see: impl Fn(HarmKind) -> bool,
        now: Timestamp,
    ) {
        self.harms
            .retain(|it| it.ended.is_none_or(|ended| age(ended, now) < LONG_REST));
        let begun = found.iter().filter(|it| self.harm(**it).is_none());
        let begun = begun.map(|kind| HarmSpell {
            kind: *kind,
            since: now,
            returns: Vec::new(),
            ended: None,
            was_stated: false,
        });
        self.harms.extend(begun.collect::<Vec<_>>());
        for spell in &mut self.harms {
            if found.contains(&spell.kind) {
                spell.resume(now);
                spell.was_stated |= spell.kind.is_stated_in(found);
            } else if can_see(spell.kind) {
                spell.ended.get_or_insert(now);
            }
        }
    }

    pub(crate) fn harm(&self, kind: HarmKind) -> Option<&HarmSpell> {
        self.harms.iter().find(|it| it.kind == kind)
    }

    pub(crate) fn has_harm(&self, kind: HarmKind) -> bool {
        self.harm(kind).is_some_and(|it| it.ended.is_none())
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
            .chain(self.harms.iter_mut().flat_map(|it| {
                [&mut it.since]
                    .into_iter()
                    .chain(&mut it.returns)
                    .chain(&mut it.ended)
            }))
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
