//! Writes and reads the end of a summary that names laggy metadata servers. Ceph has no health
//! check for them, and thus no details.

use crate::text::sanitize_name;

const INTRODUCTION: &str = "laggy or crashed: ";

/// Keeps the summary about as short as those of Ceph.
const MAX_NAMES: usize = 8;

/// Returns `None` if there are no names.
pub(crate) fn summary<'a>(names: impl Iterator<Item = &'a str>) -> Option<String> {
    let daemons = names.map(|it| format!("mds.{}", sanitize_name(it)));
    let daemons: Vec<String> = daemons.take(MAX_NAMES).collect();
    (!daemons.is_empty()).then(|| format!("{INTRODUCTION}{}", daemons.join(", ")))
}

/// Returns the names in a [`summary`], without `mds.`.
pub(crate) fn servers(summary: &str) -> impl Iterator<Item = &str> {
    let (_, list) = summary.split_once(INTRODUCTION).unwrap_or_default();
    list.split(", ").filter_map(|it| it.strip_prefix("mds."))
}
