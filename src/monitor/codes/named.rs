//! The health codes whose summary, details or presence a rule reads directly. No file outside of
//! this folder spells a code.

use crate::facts::HealthCheck;

pub(crate) const CEPHADM_FAILED_DAEMON: &str = "CEPHADM_FAILED_DAEMON";
pub(crate) const FS_WITH_FAILED_MDS: &str = "FS_WITH_FAILED_MDS";
pub(crate) const HOST_IN_MAINTENANCE: &str = "HOST_IN_MAINTENANCE";
pub(crate) const MDS_ALL_DOWN: &str = "MDS_ALL_DOWN";
pub(crate) const MDS_INSUFFICIENT_STANDBY: &str = "MDS_INSUFFICIENT_STANDBY";
pub(crate) const MON_DOWN: &str = "MON_DOWN";
pub(crate) const OBJECT_UNFOUND: &str = "OBJECT_UNFOUND";
pub(crate) const OSDMAP_FLAGS: &str = "OSDMAP_FLAGS";
pub(crate) const OSD_BACKFILLFULL: &str = "OSD_BACKFILLFULL";
pub(crate) const OSD_FLAGS: &str = "OSD_FLAGS";
pub(crate) const OSD_FULL: &str = "OSD_FULL";
pub(crate) const OSD_NEARFULL: &str = "OSD_NEARFULL";
pub(crate) const PG_AVAILABILITY: &str = "PG_AVAILABILITY";
pub(crate) const PG_DAMAGED: &str = "PG_DAMAGED";
pub(crate) const PG_DEGRADED: &str = "PG_DEGRADED";
pub(crate) const POOL_FULL: &str = "POOL_FULL";
pub(crate) const POOL_NEAR_FULL: &str = "POOL_NEAR_FULL";
pub(crate) const RECENT_CRASH: &str = "RECENT_CRASH";
pub(crate) const SLOW_OPS: &str = "SLOW_OPS";

/// The health checks that report what a scrub has found.
pub(crate) const SCRUB_CODES: [&str; 2] = ["PG_DAMAGED", "OSD_SCRUB_ERRORS"];

/// The checks with which Ceph refuses writes for lack of room.
pub(crate) const FULL: [&str; 2] = ["OSD_FULL", "POOL_FULL"];

pub(crate) fn is_of_file_systems(code: &str) -> bool {
    code.starts_with("MDS_") || code.starts_with("FS_")
}

/// Ceph says "1 mds daemon damaged" for a whole rank, and "1 MDSs report damaged metadata" for less.
pub(crate) fn has_damaged_rank(code: &str, check: &HealthCheck) -> bool {
    code == "MDS_DAMAGE" && check.summary.contains("daemon")
}

pub(crate) fn is_of_full_osds(code: &str) -> bool {
    code.starts_with("OSD_") && code.ends_with("FULL")
}

/// Returns the code of a summary about full OSDs or pools, such as "2 nearfull osd(s)".
pub(crate) fn of_fullness(summary: &str) -> &'static str {
    match (summary.contains("osd"), summary.contains("nearfull")) {
        (true, true) => OSD_NEARFULL,
        (true, false) if summary.contains("backfillfull") => OSD_BACKFILLFULL,
        (true, false) => OSD_FULL,
        (false, true) => POOL_NEAR_FULL,
        (false, false) => POOL_FULL,
    }
}

pub(crate) fn is_of_flags(code: &str) -> bool {
    code.ends_with("_FLAGS")
}

/// petanotify raises these itself.
pub(crate) const OWN: [&str; 3] = [POOL_WITHOUT_OSDS, NEW_POOL_WITHOUT_OSDS, OSD_NEVER_STARTED];
pub(crate) const POOL_WITHOUT_OSDS: &str = "POOL_WITHOUT_OSDS";
pub(crate) const NEW_POOL_WITHOUT_OSDS: &str = "NEW_POOL_WITHOUT_OSDS";
pub(crate) const OSD_NEVER_STARTED: &str = "OSD_NEVER_STARTED";

/// Returns whether the check may come from a dead OSD that counts as up, or may keep one up. The
/// summary of `OSD_FLAGS` does not say which flags single OSDs have.
pub(crate) fn may_hide_dead_osds(code: &str, check: &HealthCheck) -> bool {
    matches!(code, OSD_FLAGS | SLOW_OPS | "MDS_SLOW_METADATA_IO")
        || (code == OSDMAP_FLAGS && check.summary.contains("nodown"))
}
