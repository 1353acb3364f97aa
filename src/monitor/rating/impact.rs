//! Rates what Ceph's state means for its users: can clients read and write, and are all copies of
//! the data there?

use crate::facts::{CheckError, CheckErrorKind, Health};
use crate::monitor::assessment::impact::{ClientAccess, DataRedundancy, Impact};
use crate::monitor::codes::{self, PG_AVAILABILITY, Row, Source};
use crate::monitor::diagnosis::pg_states::{
    self, BACKFILLING, INCOMPLETE, NO_ROOM, PAUSED, RECOVERING, STALE, STUCK, UNKNOWN,
    has_missing_copies, is_peering, missing_percent,
};
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::harm::HarmLevel;

impl Impact {
    /// Judges Ceph's health. `ignores` returns whether administrators ignore a health check, and
    /// `before` is the result of the previous pass.
    pub(crate) fn from_health(
        health: &Health,
        ignores: impl Fn(&str) -> bool,
        before: Option<Impact>,
    ) -> Self {
        // A mute that is older than a failure cannot have been meant for it.
        let counts_groups = health.is_wanted(PG_AVAILABILITY, &ignores)
            || (health.osds_down > 0 && !ignores(PG_AVAILABILITY));
        let rows = counting_rows(health, &ignores);
        let is_damaged = |(row, effect): &(&Row, Option<Effect>)| {
            *effect == Some(Effect::Damaged)
                || (*effect == Some(Effect::Unreachable) && row.source == Source::OsdFindings)
        };
        let data = if rows.iter().any(is_damaged) {
            DataRedundancy::Damaged
        } else {
            data_redundancy(health, before)
        };
        Impact {
            clients: client_access(health, &rows, counts_groups, before),
            data,
            missing_percent: missing_percent(health)
                .filter(|_| !matches!(data, DataRedundancy::Complete | DataRedundancy::Unknown)),
            awaited_osds: health.awaited_osds,
        }
    }

    pub(super) fn from_error(error: &CheckError, before: Option<Impact>) -> Self {
        let was_fine = before.is_some_and(|was| was.clients.seems_fine());
        let clients = match error.kind() {
            // A monitor may just have failed. The others then need some seconds to elect a leader.
            CheckErrorKind::NoMonitor if was_fine => ClientAccess::Pausing,
            CheckErrorKind::NoMonitor => ClientAccess::NoMonitor,
            CheckErrorKind::NoManager
            | CheckErrorKind::DeafManager
            | CheckErrorKind::NoOsdUp
            | CheckErrorKind::LostKeys(_)
            | CheckErrorKind::Other => ClientAccess::Unknown,
        };
        Impact {
            clients,
            ..Impact::UNKNOWN
        }
    }

    pub(super) fn harm(self) -> HarmLevel {
        match self.clients {
            ClientAccess::Waiting => HarmLevel::Waiting,
            ClientAccess::ReadOnly => HarmLevel::ReadOnly,
            ClientAccess::Unreachable | ClientAccess::NoMonitor => HarmLevel::Unreachable,
            _ => HarmLevel::None,
        }
    }
}

/// Returns the row and the effect of each known health check that is neither muted nor ignored.
pub(crate) fn counting_rows(
    health: &Health,
    ignores: impl Fn(&str) -> bool,
) -> Vec<(&'static Row, Option<Effect>)> {
    let checks = health.checks.iter();
    checks
        .filter(|(code, _)| health.is_wanted(code, &ignores))
        .filter_map(|(code, check)| codes::find(code, check).map(|it| (it, it.effect(check))))
        .collect()
}

/// Returns whether clients can read and write. Placement groups that clients cannot reach count
/// only with `counts_groups`.
fn client_access(
    health: &Health,
    rows: &[(&Row, Option<Effect>)],
    counts_groups: bool,
    before: Option<Impact>,
) -> ClientAccess {
    let mut passing = None;
    let mut lasting = None;
    for (row, effect) in rows {
        let worst = if row.is_transient {
            &mut passing
        } else {
            &mut lasting
        };
        *worst = effect
            .and_then(|it| ClientAccess::from_harm(it.harm()))
            .max(*worst);
    }
    if (health.has_no_osd_up || health.has_unresponsive_osds)
        && counts_groups
        && !health.pg_states.is_empty()
    {
        return ClientAccess::Unreachable;
    }
    // If the states of placement groups are out of date, or would not show the fault, use only
    // health checks.
    let is_unverified = |(row, _): &(&Row, _)| row.restriction == Some(Restriction::Unverified);
    if health.is_stale || rows.iter().any(is_unverified) {
        return lasting.unwrap_or(ClientAccess::Unknown);
    }
    // Look at the states of placement groups, because Ceph's health check PG_AVAILABILITY follows
    // only a minute later (`mon_pg_stuck_threshold`).
    let is_stuck = counts_groups && pg_states::any(health, &[&STUCK]);
    let pauses = counts_groups && pg_states::any(health, &[&PAUSED]);
    let pauses = pauses.then_some(ClientAccess::Unreachable);
    let is_unknown = has_unknown_groups(health);
    // A group that is still stale when the figures have caught up has no OSD left to report it.
    let is_orphaned = counts_groups && health.is_current && pg_states::any(health, &[&STALE]);
    // Without an earlier pass, a failure that has not settled yet is no reason to assume the worst.
    let was_fine = before.map_or(health.is_current && is_peering(health), |was| {
        was.clients.seems_fine()
    });
    // OSDs that Ceph takes out are still down, so the groups that wait for them stay blocked.
    let was_blocked = before.is_some_and(|was| was.clients == ClientAccess::Unreachable);
    let stays_blocked = was_blocked && health.osds_down > 0;
    let is_stuck_outdated = are_pg_stats_stale_after_recovery(health, before) && !stays_blocked;
    match (lasting, passing.max(pauses)) {
        _ if is_orphaned || (is_stuck && !is_stuck_outdated) => ClientAccess::Unreachable,
        (Some(suffer), _) => suffer,
        _ if is_stuck || are_pg_stats_stale_after_failure(health, before) => ClientAccess::Pausing,
        (None, Some(_)) if was_fine => ClientAccess::Pausing,
        (None, Some(suffer)) => suffer,
        (None, None) if health.too_many_checks.is_some() => ClientAccess::Unknown,
        (None, None) if is_unknown && !was_fine => ClientAccess::Unknown,
        (None, None) if is_unknown || has_lost_more_osds(health, before) => ClientAccess::WereFine,
        (None, None) => ClientAccess::Fine,
    }
}

fn has_unknown_groups(health: &Health) -> bool {
    health.may_be_frozen || pg_states::any(health, &[&UNKNOWN])
}

/// Returns whether some OSDs were down in the previous pass, and more are down now. Perhaps Ceph's
/// figures do not show the effect yet.
fn has_lost_more_osds(health: &Health, before: Option<Impact>) -> bool {
    !health.is_current
        && before.is_some_and(|before| (1..health.awaited_osds).contains(&before.awaited_osds))
}

// When OSDs fail or return, `ceph status` shows the old states of placement groups for up to 8 s
// (measured on Ceph 16.2). The next two functions recognize such a moment.

fn are_pg_stats_stale_after_failure(health: &Health, before: Option<Impact>) -> bool {
    let were_up = before.is_some_and(|before| before.awaited_osds == 0);
    were_up && health.awaited_osds > 0 && !has_missing_copies(health) && !health.is_current
}

/// Returns whether all OSDs that Ceph was waiting for have just come back or been taken out, while
/// copies still seem to be missing.
fn are_pg_stats_stale_after_recovery(health: &Health, before: Option<Impact>) -> bool {
    let were_down = before.is_some_and(|before| before.awaited_osds > 0);
    were_down && health.awaited_osds == 0 && has_missing_copies(health)
}

fn data_redundancy(health: &Health, before: Option<Impact>) -> DataRedundancy {
    let flags = health.checks.get(codes::OSDMAP_FLAGS);
    let is_set = |flag: &str| flags.is_some_and(|flags| flags.summary.contains(flag));
    let is_restoring = !is_set("norecover")
        && (pg_states::any(health, &[&INCOMPLETE, &RECOVERING])
            || (!is_set("nobackfill") && pg_states::any(health, &[&INCOMPLETE, &BACKFILLING])));
    if health.is_stale {
        DataRedundancy::Unknown
    } else if health.has_unresponsive_osds
        || are_pg_stats_stale_after_failure(health, before)
        || are_pg_stats_stale_after_recovery(health, before)
    {
        DataRedundancy::Undecided
    } else if !has_missing_copies(health) && has_unknown_groups(health) {
        DataRedundancy::Unknown
    } else if !has_missing_copies(health) {
        DataRedundancy::Complete
    } else if pg_states::any(health, &[&INCOMPLETE, &NO_ROOM]) {
        DataRedundancy::NoRoom
    } else if is_restoring {
        DataRedundancy::Restoring
    } else if health.awaited_osds > 0
        && !["noout", "norecover", "nobackfill"].into_iter().any(is_set)
    {
        DataRedundancy::Awaited
    } else {
        // For example, the flag `noout` is set. Ceph then takes no OSD out, and never restores the
        // copies.
        DataRedundancy::Missing
    }
}
