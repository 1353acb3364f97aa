//! When clients were blocked during an incident, for its all-clear. No rule depends on this.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::monitor::age;

/// Limits the size of the state. The oldest blocks are dropped.
const MAX_BLOCKS: usize = 50;

/// After a longer time without a pass, it is not known whether a block has lasted. A timer may run
/// only every five minutes.
const MAX_GAP: Duration = Duration::from_mins(6);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Certainty {
    Seen,
    /// No monitor answers, or no manager can tell whether pools are blocked.
    Possible,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum End {
    NotYet,
    /// After the last pass that saw the block.
    Unseen,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Block {
    certainty: Certainty,
    from: Timestamp,
    until: Timestamp,
    end: End,
}

/// The oldest comes first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Blocks(Vec<Block>);

pub(crate) struct Total {
    pub certainty: Certainty,
    pub from: Timestamp,
    pub count: usize,
    /// From the first to the last pass that saw each block, so the real length is greater.
    pub length: Duration,
}

impl Blocks {
    pub(crate) fn observe(&mut self, sighting: Option<Certainty>, now: Timestamp) {
        if let Some(open) = self.0.last_mut().filter(|it| it.end == End::NotYet) {
            if sighting == Some(open.certainty) && age(open.until, now) <= MAX_GAP {
                open.until = now;
                return;
            }
            open.end = End::Unseen;
        }
        if let Some(certainty) = sighting {
            self.0.push(Block {
                certainty,
                from: now,
                until: now,
                end: End::NotYet,
            });
            self.0.drain(..self.0.len().saturating_sub(MAX_BLOCKS));
        }
    }

    pub(crate) fn forget_ended(&mut self) {
        self.0.retain(|it| it.end == End::NotYet);
    }

    /// Sums up the blocks of each certainty that have ended since `begin`.
    pub(crate) fn totals_since(&self, begin: Timestamp) -> impl Iterator<Item = Total> {
        let ended = self
            .0
            .iter()
            .filter(move |it| it.end != End::NotYet && it.until >= begin);
        let totals = [Certainty::Seen, Certainty::Possible].map(|certainty| {
            let blocks: Vec<&Block> = ended
                .clone()
                .filter(|it| it.certainty == certainty)
                .collect();
            Some(Total {
                certainty,
                from: blocks.first()?.from,
                count: blocks.len(),
                length: blocks.iter().map(|it| age(it.from, it.until)).sum(),
            })
        });
        totals.into_iter().flatten()
    }

    /// Returns all stored times, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.0
            .iter_mut()
            .flat_map(|it| [&mut it.from, &mut it.until])
    }
}
