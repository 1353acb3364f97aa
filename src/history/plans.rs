//! The silences that are planned: by `silence add --from`, and each one of a `[[maintenance]]` or of
//! cephadm's maintenance mode once it has begun.
//!
//! They are kept here because each node keeps its history and joins the others' to it. So a plan
//! outlasts a shared state that is broken or restored from a snapshot.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::monitor::age;
use crate::monitor::problems::silence::Silence;
use crate::timing::MAX_PLANNING;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Plans(Vec<Plan>);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Plan {
    silence: Silence,
    origin: Origin,
    stage: Stage,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Origin {
    Command,
    Maintenance,
}

impl Plan {
    /// One that has never begun may be over only by a wrong clock, which may yet be set right.
    fn is_obsolete(&self, now: Timestamp) -> bool {
        self.silence.has_expired(now)
            && (self.stage != Stage::Waiting || age(self.silence.until, now) > MAX_PLANNING)
    }
}

/// Of two copies, the later stage counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Stage {
    Waiting,
    Begun,
    /// It stays until its time is over, because another copy or the configuration would bring it back.
    Ended,
}

impl Plans {
    /// Does nothing if the silence is known, even if it has been ended.
    pub(crate) fn add(&mut self, silence: Silence, origin: Origin) {
        self.merge(Plan {
            silence,
            origin,
            stage: Stage::Waiting,
        });
    }

    /// Ends each maintenance that the configuration or the cluster no longer has.
    pub(crate) fn keep_maintenance(&mut self, keys: &[u64]) {
        let of_maintenance = self
            .0
            .iter_mut()
            .filter(|it| it.origin == Origin::Maintenance);
        for plan in of_maintenance.filter(|it| !keys.contains(&it.silence.key)) {
            plan.stage = Stage::Ended;
        }
    }

    /// Begins the silences whose time has come, and forgets those whose time is over.
    pub(crate) fn advance(&mut self, now: Timestamp) {
        self.0.retain(|it| !it.is_obsolete(now));
        for plan in self
            .0
            .iter_mut()
            .filter(|it| it.stage != Stage::Ended && !it.silence.has_expired(now))
        {
            // Another node's clock may have been ahead.
            plan.stage = if plan.silence.since <= now {
                Stage::Begun
            } else {
                Stage::Waiting
            };
        }
    }

    pub(crate) fn end(&mut self, key: u64) {
        for plan in self.0.iter_mut().filter(|it| it.silence.key == key) {
            plan.stage = Stage::Ended;
        }
    }

    pub(crate) fn waiting(&self) -> impl Iterator<Item = &Silence> {
        self.in_stage(Stage::Waiting)
    }

    pub(crate) fn begun(&self) -> impl Iterator<Item = &Silence> {
        self.in_stage(Stage::Begun)
    }

    fn in_stage(&self, stage: Stage) -> impl Iterator<Item = &Silence> {
        self.0
            .iter()
            .filter(move |it| it.stage == stage)
            .map(|it| &it.silence)
    }

    /// Adds what another copy knows, except for what was over at the last pass.
    pub(crate) fn join(&mut self, other: Plans, last_pass: Option<Timestamp>) {
        other.0.into_iter().for_each(|it| self.merge(it));
        self.0
            .retain(|it| last_pass.is_none_or(|now| !it.is_obsolete(now)));
    }

    fn merge(&mut self, plan: Plan) {
        match self
            .0
            .iter_mut()
            .find(|it| it.silence.key == plan.silence.key)
        {
            Some(known) => known.stage = known.stage.max(plan.stage),
            None => self.0.push(plan),
        }
        self.0.sort_by_key(|it| (it.silence.since, it.silence.key));
    }
}
