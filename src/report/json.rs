//! The parts of the state that `--json` prints. Other programs read them, so their names are
//! written here and not derived from the model: add fields, but never change or remove any.
//!
//! The words for variants, such as `today`, are the stored ones. A test with all recorded states
//! notices if one changes.

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::crush::placement::Placement;
use crate::crush::room::Shortage;
use crate::facts::{Disk, DownOsd, Quota};
use crate::monitor::assessment::consequences::Consequences;
use crate::monitor::assessment::impact::Impact;
use crate::monitor::diagnosis::margins::{PoolList, PoolMargin, PoolMargins};
use crate::monitor::problems::ack::Ack;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::filling::Filling;
use crate::monitor::problems::finding::{Finding, Fullness, Threshold};
use crate::monitor::problems::osd_cause::OsdCause;
use crate::monitor::problems::usage::{OsdUsage, UsageReading};
use crate::state::{LastPass, Rescue};
use crate::stored::is_default;

/// Builds an object. The fields after the semicolon are left out while they are empty, 0 or false.
macro_rules! object {
    ($($name:literal: $value:expr),* ; $($optional:literal: $content:expr),+ $(,)?) => {{
        let mut object = json!({$($name: $value),*});
        $(
            let content = &$content;
            if !is_default(content) {
                object[$optional] = json!(content);
            }
        )+
        object
    }};
}

pub(crate) fn last_pass(it: &LastPass) -> Value {
    object! {
        "started": it.started, "duration_ms": it.duration_ms, "complete": it.complete;
        "obstacles": it.obstacles, "unsendable": it.unsendable,
    }
}

pub(crate) fn rescue(it: Rescue) -> Value {
    json!({"at": it.at, "failure": it.failure})
}

pub(crate) fn ack(it: &Ack, until: Option<Timestamp>) -> Value {
    object! {"at": it.at, "why": it.why, "by": it.by; "until": until}
}

pub(crate) fn usage(it: &UsageReading) -> Value {
    json!({
        "level": it.level, "percent": it.percent,
        "used_bytes": it.used_bytes, "total_bytes": it.total_bytes,
        "warn_percent": it.warn_percent, "critical_percent": it.critical_percent,
    })
}

pub(crate) fn impact(it: Impact) -> Value {
    object! {
        "clients": it.clients, "data": it.data;
        "missing_percent": it.missing_percent, "awaited_osds": it.awaited_osds,
    }
}

pub(crate) fn consequences(it: &Consequences) -> Value {
    object! {;
        "restrictions": it.restrictions,
        "do_requests_hang": it.do_requests_hang,
        "may_be_takeover": it.may_be_takeover,
        "stranded_groups": it.stranded_groups,
        "may_be_stranded": it.may_be_stranded,
        "unfound_objects": it.unfound_objects,
        "unrepaired_groups": it.unrepaired_groups,
        "moving_groups": it.moving_groups,
        "placement": it.placement.as_ref().map(placement),
        "may_lack_room": it.may_lack_room,
        "shortage": it.shortage.as_ref().map(shortage),
        "pools": unless_empty(&it.pools, pools),
        "is_only_own_pool_blocked": it.is_only_own_pool_blocked,
        "is_harm_muted": it.is_harm_muted,
        "is_harm_only_ignored": it.is_harm_only_ignored,
        "are_groups_paused": it.are_groups_paused,
        "are_all_groups_idle": it.are_all_groups_idle,
        "may_all_groups_be_idle": it.may_all_groups_be_idle,
        "may_data_move": it.may_data_move,
        "repair_seconds": it.repair_seconds,
    }
}

fn unless_empty<T: Default + PartialEq>(value: &T, show: fn(&T) -> Value) -> Option<Value> {
    (!is_default(value)).then(|| show(value))
}

fn placement(it: &Placement) -> Value {
    object! {"outlook": it.outlook; "pool": it.pool, "domain": it.domain, "flagged": it.flagged}
}

fn shortage(it: &Shortage) -> Value {
    object! {
        "root": it.root, "domain": it.domain, "percent": it.percent, "safe_percent": it.safe_percent;
        "is_part": it.is_part, "class": it.class,
    }
}

fn pools(it: &PoolMargins) -> Value {
    let list = |pools: &PoolList| json!({"count": pools.count, "names": pools.names});
    object! {;
        "worst": it.worst.as_ref().map(margin),
        "blocked": unless_empty(&it.blocked, list),
        "below_min_size": it.below_min_size.as_ref().map(margin),
        "blocked_groups": it.blocked_groups,
        "own_blocked_groups": it.own_blocked_groups,
        "in_doubt": unless_empty(&it.in_doubt, list),
        "unreported_groups": it.unreported_groups,
        "orphaned_groups": it.orphaned_groups,
        "awaited": it.awaited,
        "is_awaited_vague": it.is_awaited_vague,
    }
}

fn margin(it: &PoolMargin) -> Value {
    json!({
        "pool": it.pool, "left": it.left, "size": it.size, "min_size": it.min_size,
        "data_chunks": it.data_chunks,
    })
}

pub(crate) fn cause(it: &OsdCause) -> Value {
    object! {;
        "stop": it.stop,
        "crashed_at": it.crashed_at,
        "crash_error": it.crash_error,
        "equal_crashes": it.equal_crashes,
        "disk_error": it.disk_error,
        "disks": it.disks.as_ref().map(|all| all.iter().map(disk).collect::<Value>()),
        "shared_disk": it.shared_disk.as_ref().map(disk),
        "shared_by": it.shared_by,
        "up_from": it.up_from,
        "is_unresponsive": it.is_unresponsive,
        "was_out_before": it.was_out_before,
    }
}

fn disk(it: &Disk) -> Value {
    json!({"role": it.role, "id": it.id, "device": it.device, "slot": it.slot, "bytes": it.bytes})
}

pub(crate) fn detail(detail: &ProblemDetail) -> Value {
    match detail {
        ProblemDetail::Storage(it) => json!({"storage": usage(it)}),
        ProblemDetail::Node(it) => json!({"node": it}),
        ProblemDetail::Osd(it) => json!({"osd": osd(it)}),
        ProblemDetail::Health(it) => json!({"health": finding(it)}),
        ProblemDetail::Full(it) => json!({"full": fullness(it)}),
        ProblemDetail::Filling(it) => json!({"filling": filling(it)}),
        ProblemDetail::CheckFailed(it) => json!({"unseen": it.message()}),
        ProblemDetail::Lost(it) => json!({"lost": it}),
        ProblemDetail::Iscsi(it) => json!({"iscsi": it}),
    }
}

fn osd(it: &DownOsd) -> Value {
    object! {"status": it.status; "host": it.host, "out": it.out, "stray": it.stray}
}

fn finding(it: &Finding) -> Value {
    object! {
        "severity": it.check.severity, "summary": it.check.summary;
        "effect": it.effect,
        "urgency": it.urgency,
        "is_side_issue": it.is_side_issue,
        "is_set_down": it.is_set_down,
        "is_mute_overruled": it.is_mute_overruled,
        "details": it.details,
        "disk": it.disk.as_deref().map(disk),
        "disk_osds": it.disk_osds,
        "laggy_servers": it.laggy_servers,
        "disk_error": it.disk_error.as_deref().map(|(id, why)| json!([id, cause(why)])),
        "start_failure": it.start_failure,
    }
}

fn fullness(it: &Fullness) -> Value {
    object! {
        "is_read_only": it.is_read_only, "said": it.ceph_messages;
        "is_quota": it.is_quota,
        "quota": it.quota.map(quota),
        "is_pressing": it.is_pressing,
        "fullest_osd": it.fullest_osd.as_ref().map(osd_usage),
        "details": it.details,
        "threshold": it.threshold.map(threshold),
    }
}

fn quota(it: Quota) -> Value {
    object! {
        "used": it.used, "limit": it.limit, "is_of_objects": it.is_of_objects;
        "is_exact": it.is_exact,
    }
}

fn osd_usage(it: &OsdUsage) -> Value {
    json!({"osd": it.osd, "host": it.host, "class": it.class, "permille": it.permille})
}

fn threshold(it: Threshold) -> Value {
    object! {"percent": it.percent, "limit": it.limit; "is_raised": it.is_raised}
}

fn filling(it: &Filling) -> Value {
    json!({
        "limit": it.limit, "since": it.since, "grown": it.grown, "per_hour": it.per_hour,
        "stop": it.stop, "urgency": it.urgency,
    })
}
