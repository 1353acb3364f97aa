//! What mails say about monitors.

use petanotify::facts::OsdId;
use petanotify::simulator::FailureCause;

use super::site::{Site, assert_says};

#[test]
fn subject_counts_the_monitors_once() {
    let alert = Site::new().play(1, |it| {
        it.cluster.machines[0].has_monitor_failed = true;
        for id in [6, 7] {
            it.cluster.stop_osd(OsdId(id), FailureCause::Silence);
        }
    });
    let subject = "[prod] Today: all 2 OSDs down on node4; 1 of 3 monitors down Urgent:";
    assert!(alert.starts_with(subject), "{alert}");
}

#[test]
fn all_clear_says_that_the_monitor_is_back() {
    let site = Site::new();
    site.play(3, |it| {
        it.cluster.machines[2].has_monitor_failed = true;
        for id in [4, 5] {
            it.cluster.stop_osd(OsdId(id), FailureCause::Silence);
        }
    });
    let end = site.play(6, |it| {
        it.cluster.machines[2].has_monitor_failed = false;
        it.cluster
            .osds
            .values_mut()
            .for_each(|osd| osd.failure = None);
    });
    assert_says(&end, &["monitor node3 is back in the quorum"], &[]);
}
