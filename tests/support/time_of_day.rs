//! The local time that petanotify sees, for tests of quiet hours.

use crate::support::cluster::Cluster;

pub(crate) const NIGHT: i64 = 1;
pub(crate) const DAY: i64 = 12;

/// Sets the time zone so that the local time is in this hour.
pub(crate) fn set_local_hour(cluster: &mut Cluster, hour: i64) {
    let utc = cluster.now().as_second() / 3600 % 24;
    let ahead = (hour - utc).rem_euclid(24);
    cluster.env("TZ", &format!("XYZ-{ahead}"));
}
