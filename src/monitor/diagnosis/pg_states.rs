//! Reads the states of placement groups. A state such as `active+undersized+degraded` consists of
//! words. Source: Ceph's manual, Placement Group States.

use super::pg_states;
use crate::facts::Health;
use crate::monitor::codes;

pub(crate) const INCOMPLETE: [&str; 4] = ["degraded", "undersized", "down", "incomplete"];
/// Ceph restores the copies of placement groups in these states now or soon, unless a flag forbids
/// it.
pub(crate) const RECOVERING: [&str; 2] = ["recovering", "recovery_wait"];
pub(crate) const BACKFILLING: [&str; 2] = ["backfilling", "backfill_wait"];
pub(crate) const NO_ROOM: [&str; 2] = ["recovery_toofull", "backfill_toofull"];
/// Clients cannot reach placement groups in these states until an OSD returns.
pub(crate) const STUCK: [&str; 3] = ["down", "incomplete", "peered"];
/// No OSD that is up has a complete and current copy of placement groups in these states.
pub(crate) const NO_USABLE_COPY: [&str; 2] = ["down", "incomplete"];
/// Clients cannot reach placement groups in these states for a moment, for example because an OSD
/// has just died.
pub(crate) const PAUSED: [&str; 3] = ["stale", "laggy", "wait"];
pub(crate) const STALE: [&str; 1] = ["stale"];
/// The real state of placement groups with these words is unknown, because no OSD has reported it
/// to the manager for a while.
pub(crate) const UNKNOWN: [&str; 2] = ["stale", "unknown"];
/// The manager has heard nothing of these groups since it started.
pub(crate) const UNREPORTED: [&str; 1] = ["unknown"];
/// Placement groups leave these states within seconds after an OSD has failed.
pub(crate) const IN_TRANSITION: [&str; 2] = ["peering", "activating"];

/// Returns whether a state has a word from each list. For example, `active+degraded+recovering`
/// contains words from `INCOMPLETE` and `RECOVERING`.
///
/// No list matches groups that Ceph is about to merge, because they stop again and again for some
/// milliseconds.
pub(super) fn matches(state: &str, lists: &[&[&str]]) -> bool {
    !state.contains("premerge") && lists.iter().all(|words| has_any(state, words))
}

/// Returns whether a group serves its clients, and has all its copies where they belong.
pub(crate) fn is_clean(state: &str) -> bool {
    is_whole(state) && has_any(state, &["clean"])
}

/// Returns whether a group serves its clients with all its copies, even if Ceph is moving them.
pub(crate) fn is_whole(state: &str) -> bool {
    let doubts = [&INCOMPLETE[..], &RECOVERING, &PAUSED, &IN_TRANSITION];
    has_any(state, &["active"]) && !doubts.iter().any(|it| has_any(state, it))
}

pub(crate) fn has_any(state: &str, words: &[&str]) -> bool {
    state.split('+').any(|word| words.contains(&word))
}

/// Counts the placement groups whose state [`matches()`].
pub(crate) fn count(health: &Health, lists: &[&[&str]]) -> u64 {
    let states = health.pg_states.iter();
    let matching = states.filter(|(state, _)| matches(state, lists));
    matching.fold(0, |sum, (_, groups)| sum.saturating_add(*groups))
}

pub(crate) fn any(health: &Health, lists: &[&[&str]]) -> bool {
    count(health, lists) > 0
}

/// Counts the placement groups that serve no client, or may not.
pub(crate) fn idle(health: &Health) -> u64 {
    let serving = count(health, &[&["active"]]) - count(health, &[&["active"], &PAUSED]);
    count(health, &[]) - serving
}

pub(crate) fn may_all_be_idle(health: &Health) -> bool {
    any(health, &[]) && idle(health) == count(health, &[])
}

/// A group of which the manager has heard nothing may well serve its clients.
pub(crate) fn are_all_idle(health: &Health) -> bool {
    may_all_be_idle(health) && !any(health, &[&UNREPORTED])
}

pub(crate) fn is_peering(health: &Health) -> bool {
    pg_states::any(health, &[&IN_TRANSITION]) || pg_states::any(health, &[&PAUSED])
}

/// Returns whether Ceph is still working out which OSDs serve each placement group. Its health
/// check about inactive groups outlasts that by some seconds.
pub(crate) fn is_in_transition(health: &Health) -> bool {
    is_peering(health)
        || (health.checks.contains_key(codes::PG_AVAILABILITY)
            && !pg_states::any(health, &[&STUCK]))
}

pub(crate) fn has_missing_copies(health: &Health) -> bool {
    health.checks.contains_key(codes::PG_DEGRADED) || pg_states::any(health, &[&INCOMPLETE])
}

pub(crate) fn missing_percent(health: &Health) -> Option<u32> {
    // The summary is, for example, "2702/8106 objects degraded (33.333%), 61 pgs undersized".
    let (_, share) = health
        .checks
        .get(codes::PG_DEGRADED)?
        .summary
        .split_once('(')?;
    share.split(['.', '%']).next()?.parse().ok()
}
