//! Reminders of problems that last.

use std::time::Duration;

use jiff::SignedDuration;

use super::warning_story::{Story, minutes_of, times};
use crate::support::cluster::Cluster;

#[test]
fn reminder_is_sent_if_configured() {
    let mut cluster = Cluster::for_story();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.pass(0).len(), 1);
    cluster.advance_time(SignedDuration::from_hours(48));
    assert!(cluster.pass(0).is_empty(), "off by default");
    cluster.set("notify.remind_every", "\"24h\"");
    let reminder = cluster.pass(0);
    assert_eq!(reminder.len(), 1);
    assert!(reminder[0].subject().contains("osd.1"));
    assert!(reminder[0].header("References").is_some());
    assert!(cluster.pass(0).is_empty());
    cluster.advance_time(SignedDuration::from_hours(47));
    assert!(cluster.pass(0).is_empty(), "the second one takes two days");
    cluster.advance_time(SignedDuration::from_hours(2));
    assert_eq!(cluster.pass(0).len(), 1);
}

#[test]
fn reminders_come_ever_more_rarely() {
    let mut story = Story::of(&["ops"]);
    story.notify.remind_every = Some(Duration::from_secs(3600));
    let told = story.play(1, &times(500, &["4"]));
    assert_eq!(minutes_of(&told), ["1", "61", "181", "421"]);
}
