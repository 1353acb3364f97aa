//! Writes a summary that names laggy metadata servers. Ceph has no health
//! check for them, and thus no details.

use crate::text::sanitize_name;

/// Keeps the summary about as short as those of Ceph.
const MAX_NAMES: usize = 8;

/// Returns a summary that begins with the number of file systems, so that a further one is news.
///
/// Omits the prefix `mds.`, which would make the names [`subjects`](super::subjects). Ceph's own
/// check names the file system instead, and that change of subject would repeat the alert.
pub(crate) fn summary<'a>(file_systems: u64, servers: impl Iterator<Item = &'a str>) -> String {
    let names: Vec<String> = servers.take(MAX_NAMES).map(sanitize_name).collect();
    let ending = if file_systems == 1 { "" } else { "s" };
    format!(
        "{file_systems} filesystem{ending} affected; MDS laggy or crashed: {}",
        names.join(", ")
    )
}
