//! Turns planned silences into current ones.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::State;
use crate::config::MaintenanceWindow;
use crate::history::plans::Origin;
use crate::monitor::cluster::work::maintenance_mode::Downtime;
use crate::monitor::problems::silence::{Silence, SilenceScope, add_silence};
use crate::text::name::Name;
use crate::text::short_hash;

impl State {
    /// Begins what is planned for `now`. `usual_zone` is asked only if there are `windows`.
    /// A host in cephadm's maintenance mode is silenced for `mode_limit`.
    pub(super) fn begin_planned_silences(
        &mut self,
        windows: &[MaintenanceWindow],
        mode_limit: Option<Duration>,
        usual_zone: impl Fn() -> TimeZone,
        now: Timestamp,
    ) {
        let mut keys = Vec::new();
        for window in windows {
            let zone = window.time_zone.clone().unwrap_or_else(&usual_zone);
            if let Some(time) = window.hours.current(now, &zone) {
                let silence = Silence::of_window(window, time, &self.all_silences());
                keys.push(silence.key);
                self.history.plans.add(silence, Origin::Maintenance);
            }
        }
        let mode = &self.cluster.work.maintenance_mode;
        for Downtime { host, time, why } in mode_limit.into_iter().flat_map(|it| mode.downtimes(it))
        {
            let (nodes, why) = ([host.clone()].into(), Some(why.to_owned()));
            let silence = Silence::of_maintenance(nodes, why, time, &self.all_silences());
            keys.push(silence.key);
            self.history.plans.add(silence, Origin::Maintenance);
        }
        self.history.plans.keep_maintenance(&keys);
        self.history.plans.advance(now);
        self.restore_planned_silences();
    }

    /// Puts the planned silences that have begun among those of the cluster, which stores none of them.
    pub(crate) fn restore_planned_silences(&mut self) {
        let silences = &mut self.cluster.work.silences;
        silences.retain(|it| !it.is_planned);
        for silence in self.history.plans.begun() {
            add_silence(silences, silence.clone());
        }
    }

    /// Returns the current silences, and those that have not begun.
    pub(crate) fn all_silences(&self) -> Vec<Silence> {
        let mut all = self.cluster.work.silences.clone();
        for silence in self.history.plans.waiting() {
            add_silence(&mut all, silence.clone());
        }
        all
    }
}

impl Silence {
    pub(crate) fn of_window(
        window: &MaintenanceWindow,
        time: Range<Timestamp>,
        others: &[Silence],
    ) -> Self {
        let nodes = window.nodes.iter().map(Name::from).collect();
        Silence::of_maintenance(nodes, window.why.clone(), time, others)
    }

    /// The same `nodes` and `time` give the same key, in each pass and on each node.
    fn of_maintenance(
        nodes: BTreeSet<Name>,
        why: Option<String>,
        time: Range<Timestamp>,
        others: &[Silence],
    ) -> Self {
        let scope = SilenceScope {
            nodes,
            ..SilenceScope::default()
        };
        Silence {
            key: short_hash(format!("{scope} {time:?}").as_bytes()),
            why,
            is_planned: true,
            ..Silence::new(others, scope, time.start, time.end)
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use jiff::SignedDuration;

    use super::*;
    use crate::ha::merge::{adopt, shared_part};
    use crate::state::{parse, serialize};

    #[test]
    fn plan_outlasts_changes_of_leader_and_a_broken_shared_state() {
        let begin: Timestamp = "2026-11-28T02:00:00Z".parse().unwrap();
        let silence = Silence::new(
            &[],
            SilenceScope::default(),
            begin,
            begin + SignedDuration::from_hours(2),
        );
        let mut first = State::default();
        first.history.plans.add(
            Silence {
                is_planned: true,
                ..silence
            },
            Origin::Command,
        );
        let share = |state: &State| parse(&serialize(&shared_part(state)).unwrap()).unwrap();
        let mut second = State::default();
        adopt(&mut second, share(&first));
        // A broken state is read as an empty one.
        adopt(&mut second, State::default());
        second.begin_planned_silences(
            &[],
            None,
            || TimeZone::UTC,
            begin - SignedDuration::from_mins(1),
        );
        assert_eq!(second.cluster.work.silences, []);
        // A check with a wrong clock does not lose it either.
        second.begin_planned_silences(
            &[],
            None,
            || TimeZone::UTC,
            begin + SignedDuration::from_hours(24 * 14),
        );
        assert_eq!(second.cluster.work.silences, []);
        second.begin_planned_silences(&[], None, || TimeZone::UTC, begin);
        adopt(&mut first, share(&second));
        assert_eq!(first.cluster.work.silences.len(), 1);
        assert_eq!(first.cluster.work.silences, second.cluster.work.silences);
    }
}
