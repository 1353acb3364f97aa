//! Reads what Ceph's figures of this pass show about clients and data.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::Timestamp;

use super::sightings;
use crate::crush::placement::Outlook;
use crate::facts::{CheckError, Evidence, Health, OsdId, OsdTree};
use crate::monitor::assessment::consequences::Consequences;
use crate::monitor::assessment::impact::{ClientAccess, DataRedundancy, Impact};
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::copies::Copies;
use crate::monitor::cluster::harm::HarmRecord;
use crate::monitor::cluster::machines::Machines;
use crate::monitor::cluster::machines::topology::is_too_much_down_to_recover;
use crate::monitor::codes::{PG_AVAILABILITY, SLOW_OPS, subjects};
use crate::monitor::diagnosis::pg_states;
use crate::monitor::diagnosis::pg_states::UNKNOWN;
use crate::monitor::diagnosis::questions::Questions;
use crate::monitor::diagnosis::repair::RepairProgress;
use crate::monitor::diagnosis::standstill::{MissingCopies, RecoveryWatch};
use crate::monitor::effect::Restriction;
use crate::monitor::harm::HarmLevel;
use crate::monitor::problems::entity::Entity;
use crate::monitor::{Category, age, codes};
use crate::timing::RECOVERY_GRACE;

impl Cluster {
    /// `ignores` returns whether administrators ignore a health check.
    pub(in crate::monitor) fn read_figures(
        &mut self,
        health: Option<&Result<Health, CheckError>>,
        tree: Option<&OsdTree>,
        ignores: impl Fn(&str) -> bool + Copy,
        now: Timestamp,
    ) {
        if tree.is_some_and(|it| self.has_outage_ended_unseen(it)) {
            self.copies.lacks_copies_since = None;
        }
        let before = (
            self.harm.impact,
            std::mem::take(&mut self.harm.consequences),
        );
        (self.harm.impact, self.harm.consequences) = match health {
            None => (None, Consequences::default()),
            Some(Err(error)) => (
                Some(Impact::from_error(error, before.0)),
                Consequences::default(),
            ),
            Some(Ok(health)) => {
                let (impact, found) = self.judge(health, tree, ignores, &before.1, now);
                (Some(impact), found)
            }
        };
        let health = health.and_then(|it| it.as_ref().ok());
        let sightings = health.map(|it| sightings::count(it, &self.harm.consequences));
        self.harm.counts = self.harm.counts.after(sightings.unwrap_or_default());
        self.harm.remember_last_seen(before.0, &before.1, health);
        match self.harm.impact {
            Some(impact) if impact.lacks_copies() => {
                _ = self.copies.lacks_copies_since.get_or_insert(now)
            }
            Some(impact) if impact.data == DataRedundancy::Unknown => {}
            _ => self.copies.lacks_copies_since = None,
        }
        if let Some(health) = health {
            self.read_quorum_and_warnings(health, ignores, now);
        }
    }

    /// After a long pause, OSDs that are out or up again have not changed just now, so Ceph's figures
    /// are current. Forgets that Ceph was waiting for them.
    pub(in crate::monitor) fn forget_awaited_osds(&mut self, health: &Health) {
        if let Some(impact) = &mut self.harm.impact {
            impact.awaited_osds = impact.awaited_osds.min(health.awaited_osds);
        }
    }

    /// Restarts [`RECOVERY_GRACE`] if a later failure explains the missing copies: the OSDs that failed
    /// first are up again, or an OSD has failed during a long pause of the timer.
    pub(in crate::monitor) fn follow_cause_of_missing_copies(
        &mut self,
        tree: &OsdTree,
        pause: Duration,
        now: Timestamp,
    ) {
        let is_held_up = self.work.maintenance.flags_blocking_recovery().count() > 0;
        let Some(since) = self.copies.lacks_copies_since.filter(|_| !is_held_up) else {
            return;
        };
        let failed_at = |id: &OsdId| {
            let problem = self.problem(&Entity::Osd(*id));
            problem
                .filter(|it| it.is_active())
                .map_or(now, |it| it.since)
        };
        let awaited = tree.down.iter().filter(|(_, osd)| !osd.out);
        let Some(first_awaited) = awaited.map(|(id, _)| failed_at(id)).min() else {
            return;
        };
        let restored = self.restored_osds();
        let causes: Vec<OsdId> = (self.active(Category::Osds))
            .filter_map(|(entity, it)| entity.osd().filter(|_| it.since <= since))
            .filter(|id| !restored.contains(id))
            .collect();
        let have_returned = !causes.is_empty() && causes.iter().all(|id| tree.up.contains(id));
        // Under hourly cron, a stuck repair must not get another hour with each further failure.
        let was_unwatched = first_awaited == now && pause > 2 * RECOVERY_GRACE;
        if have_returned || was_unwatched {
            self.copies.lacks_copies_since = Some(first_awaited);
        }
    }

    /// Returns whether, while Ceph could not tell, all OSDs that were down have returned. Copies
    /// that are missing afterwards have another cause.
    fn has_outage_ended_unseen(&self, tree: &OsdTree) -> bool {
        let was_down = |id: &OsdId| self.is_active(&Entity::Osd(*id));
        self.harm
            .impact
            .is_some_and(|it| it.data == DataRedundancy::Unknown)
            && !tree.down.keys().any(was_down)
            && tree.up.iter().any(was_down)
    }

    fn judge(
        &mut self,
        health: &Health,
        tree: Option<&OsdTree>,
        ignores: impl Fn(&str) -> bool + Copy,
        before: &Consequences,
        now: Timestamp,
    ) -> (Impact, Consequences) {
        let own_groups = self.diagnosis.pools.own_blocked_groups;
        let is_only_own = !health.is_stale && (1..=own_groups).contains(&pg_states::idle(health));
        let ignores = |code: &str| ignores(code) || (is_only_own && code == PG_AVAILABILITY);
        // A block that the last pass could only suspect or remember goes on like one that it saw.
        let was_blocked =
            before.pools.in_doubt.count > 0 || self.harm.last_seen == Some(HarmLevel::Unreachable);
        let last = self.harm.impact.map(|it| match it.clients {
            ClientAccess::Unknown if was_blocked => Impact {
                clients: ClientAccess::Unreachable,
                ..it
            },
            _ => it,
        });
        let shown = Impact::from_health(health, ignores, last);
        let known = (&self.diagnosis, &self.clues.stranded);
        let mut found = Consequences::new(health, ignores, shown, known, before, now);
        if found.stranded_groups > 0 {
            self.clues.stranded.groups = found.stranded_groups;
            self.clues.stranded.pools.clone_from(&found.pools.blocked);
        }
        for pool in self.space.unplaced.with_code(codes::POOL_WITHOUT_OSDS) {
            found.pools.blocked.add(&pool.name);
        }
        found.is_only_own_pool_blocked = is_only_own;
        if shown.harm() == HarmLevel::None && !is_only_own {
            (found.is_harm_muted, found.is_harm_only_ignored) =
                hidden_harm(health, ignores, shown, last);
        }
        let data = self.redundancy(shown.data, &found, health, tree, now);
        // A pass without a reliable count shows neither progress nor the end of the repair.
        let is_count_reliable = !matches!(
            shown.data,
            DataRedundancy::Unknown | DataRedundancy::Undecided
        );
        if is_count_reliable {
            let progress = RepairProgress::next(self.copies.repair, health, now);
            // Only progress ends a standstill, and not a pass in which the groups peer.
            let is_followed =
                data == DataRedundancy::Restoring || self.copies.repair_standstill().is_some();
            self.copies.repair = progress.filter(|_| is_followed);
            self.copies
                .recovery
                .take_if(|_| self.copies.repair.is_none());
            let remaining = self.copies.repair.and_then(|it| it.remaining(now));
            found.repair_seconds = remaining.map(|it| it.as_secs());
        }
        let data = match data {
            DataRedundancy::Restoring if self.copies.repair_standstill().is_some() => {
                DataRedundancy::Missing
            }
            other => other,
        };
        (Impact { data, ..shown }, found)
    }

    /// Corrects what the states of the placement groups have `shown`.
    fn redundancy(
        &self,
        shown: DataRedundancy,
        found: &Consequences,
        health: &Health,
        tree: Option<&OsdTree>,
        now: Timestamp,
    ) -> DataRedundancy {
        let is_unreported = found.pools.in_doubt.count > 0 && !health.is_stale;
        let is_stuck = found.outlook().is_some_and(Outlook::is_certainly_stuck);
        let is_overdue = self.copies.is_recovery_overdue(now);
        // The states of placement groups show what Ceph does, but not what it will be able to do.
        // The worst state wins: one group without a copy outranks a thousand that heal.
        match shown {
            DataRedundancy::Damaged => DataRedundancy::Damaged,
            _ if found.stranded_groups > 0 => DataRedundancy::Missing,
            _ if is_unreported => DataRedundancy::Unknown,
            DataRedundancy::Awaited | DataRedundancy::Restoring if is_stuck => {
                DataRedundancy::Missing
            }
            DataRedundancy::Undecided if found.moving_groups > 0 => DataRedundancy::Undecided,
            DataRedundancy::Awaited | DataRedundancy::Undecided if is_overdue => {
                DataRedundancy::Missing
            }
            DataRedundancy::Awaited if tree.is_some_and(is_too_much_down_to_recover) => {
                DataRedundancy::Missing
            }
            other => other,
        }
    }

    fn read_quorum_and_warnings(
        &mut self,
        health: &Health,
        ignores: impl Fn(&str) -> bool + Copy,
        now: Timestamp,
    ) {
        // After an election, the quorum lacks a monitor some seconds before Ceph raises MON_DOWN.
        let expected = health
            .monitor_count
            .min(self.machines.topology.monitors.len() as u64);
        let is_any_down =
            health.checks.contains_key(codes::MON_DOWN) || (health.quorum.len() as u64) < expected;
        self.machines
            .topology
            .update_monitors(&health.quorum, is_any_down, now);
        let explaining = health
            .checks
            .iter()
            .filter(|(code, _)| health.is_wanted(code, ignores))
            .filter(|(code, check)| {
                codes::find(code, check).is_some_and(|row| !row.explains.is_empty())
            })
            .map(|(code, check)| (code.clone(), check.summary.clone()));
        self.warnings.explanatory = explaining.collect();
    }

    /// Returns whether copies have been missing for less than an hour, and Ceph does not restore
    /// them. They are no problem of their own yet.
    pub(crate) fn lacks_copies_within_grace(&self, now: Timestamp) -> bool {
        self.copies.lacks_copies_since.is_some() && !self.copies.is_recovery_overdue(now)
    }
}

/// Returns whether a muted or ignored health check hides a harm, and whether only an ignored one does.
fn hidden_harm(
    health: &Health,
    ignores: impl Fn(&str) -> bool + Copy,
    shown: Impact,
    last: Option<Impact>,
) -> (bool, bool) {
    let mut codes = health
        .checks
        .keys()
        .map(String::as_str)
        .chain([PG_AVAILABILITY]);
    let is_any_unwanted = codes.any(|code| !health.is_wanted(code, ignores));
    let is_harm_hidden = |counts_ignored: bool| {
        let unmuted = Health {
            muted: BTreeSet::new(),
            ..health.clone()
        };
        let clients =
            Impact::from_health(&unmuted, |it| !counts_ignored && ignores(it), last).clients;
        // A mere doubt shows no harm, and administrators mute it where it is unfounded.
        clients != shown.clients && clients != ClientAccess::Unknown
    };
    let is_muted = is_any_unwanted && is_harm_hidden(true);
    (is_muted, is_muted && !is_harm_hidden(false))
}

impl Machines {
    /// Takes slow requests out of `health` if all their OSDs are down. Some releases of Ceph show
    /// the last report of such an OSD until the manager is restarted, even after the OSD's removal.
    pub(in crate::monitor) fn drop_outdated_reports(
        &mut self,
        health: &mut Health,
        tree: &OsdTree,
    ) {
        let before = std::mem::take(&mut self.outdated_slow_osds);
        let Some(check) = health.checks.get(SLOW_OPS) else {
            return;
        };
        // Ceph cuts a long list of daemons with dots.
        let names = subjects::names(&check.summary);
        let is_gone = |id: &OsdId| {
            tree.down.contains_key(id) || (before.contains(id) && !tree.up.contains(id))
        };
        let gone: Option<Vec<OsdId>> = names
            .iter()
            .map(|name| OsdId::from_name(name).filter(is_gone))
            .collect();
        if let Some(gone) = gone.filter(|it| !it.is_empty() && !check.summary.contains("...")) {
            self.outdated_slow_osds = gone;
            health.checks.remove(SLOW_OPS);
        }
    }
}

impl Copies {
    /// Follows the placement groups of a recovery, if this pass has asked about them.
    pub(in crate::monitor) fn watch_recovery(
        &mut self,
        questions: &Questions,
        evidence: &Evidence,
        health: Option<&Health>,
        now: Timestamp,
    ) {
        if let Some(health) = health.filter(|_| questions.recovered) {
            let (watch, fell) = (self.recovery.take(), self.repair.map_or(now, |it| it.fell));
            let missing = MissingCopies::read(health, self.repair, now);
            self.recovery = Some(RecoveryWatch::next(watch, evidence, missing, fell));
        }
    }

    pub(in crate::monitor) fn repair_standstill(&self) -> Option<Timestamp> {
        self.recovery.as_ref()?.standstill()
    }

    pub(in crate::monitor) fn is_recovery_overdue(&self, now: Timestamp) -> bool {
        let since = self.lacks_copies_since;
        since.is_some_and(|since| age(since, now) >= RECOVERY_GRACE)
    }
}

impl HarmRecord {
    /// Keeps what was last seen of clients while Ceph cannot tell.
    fn remember_last_seen(
        &mut self,
        before: Option<Impact>,
        had: &Consequences,
        health: Option<&Health>,
    ) {
        let was = before.map(|it| it.clients);
        let access = self.impact.map(|it| it.clients);
        let is_unknown = access == Some(ClientAccess::Unknown);
        self.clients_were_fine =
            is_unknown && (self.clients_were_fine || was.is_some_and(ClientAccess::seems_fine));
        // Monitors that answer know by themselves whether any other harm has ended.
        let seen = match was {
            Some(ClientAccess::Waiting) => Some(HarmLevel::Waiting),
            Some(ClientAccess::Unreachable) if had.has(Restriction::Pools) || health.is_none() => {
                Some(HarmLevel::Unreachable)
            }
            Some(ClientAccess::ReadOnly) if health.is_none() => Some(HarmLevel::ReadOnly),
            _ => None,
        };
        let lacks_reports = health.is_none_or(|it| it.is_stale || pg_states::any(it, &[&UNKNOWN]));
        let is_blind = lacks_reports && (is_unknown || access == Some(ClientAccess::NoMonitor));
        self.last_seen = seen.or(self.last_seen).filter(|_| is_blind);
    }
}
