//! Gives a cluster a history of its usage, from which petanotify computes the growth.

use jiff::SignedDuration;

use crate::support::ceph::status_used;
use crate::support::cluster::Cluster;

/// Runs two passes a day for ten days. `percent` returns the usage after a number of days.
pub(crate) fn record_ten_days_of_usage(cluster: &Cluster, percent: impl Fn(f64) -> f64) {
    for half in 0..=20 {
        if half > 0 {
            cluster.advance_time(SignedDuration::from_hours(12));
        }
        cluster
            .ceph
            .capacity(status_used(percent(f64::from(half) / 2.0)));
        cluster.check().exits(0);
    }
}
