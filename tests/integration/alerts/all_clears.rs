//! Who hears that a problem is solved.

use jiff::SignedDuration;
use petanotify::facts::Stop;

use super::crew::{Crew, DAY, MORNING, OPS, PAGER, Recipient, SECOND, SLEEPER};
use super::site::{Site, assert_says, start_osds, stop_osd, stop_osds, take_file_system_offline};
use super::warning_story::{Story, times};
use crate::support::ceph::status_used;
use crate::support::cluster::Cluster;

impl Cluster {
    /// Runs the first pass after a recovery, and lets three minutes pass. The next pass sends the
    /// all-clear.
    #[track_caller]
    pub(crate) fn calms_down(&self) {
        assert!(self.pass(0).is_empty(), "it may fail again");
        self.advance_time(SignedDuration::from_mins(3));
    }
}

#[test]
fn recovery_mails_can_be_turned_off() {
    let mut cluster = Cluster::for_story();
    cluster.set("notify.recovery", "false");
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.ceph.capacity(status_used(61.0));
    assert_eq!(cluster.pass(0).len(), 2);
    cluster.ceph.healthy();
    cluster.calms_down();
    assert!(cluster.pass(0).is_empty());
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(
        cluster.pass(0).len(),
        1,
        "the incident before is over all the same"
    );
}

#[test]
fn partial_recovery_is_reported_once() {
    let looks = [vec!["4 7"], times(99, &["4"])].concat();
    let told = Story::of(&["ops"]).play(1, &looks);
    assert_eq!(told, ["1 ops raised +4 +7", "62 ops updated =4 -7"]);
}

#[test]
fn no_recipient_gets_an_all_clear_for_what_was_never_reported_to_them() {
    let mut story = Story::of(&["boss"]);
    assert_eq!(story.play(1, &["4!"]), ["1 boss raised +4"]);
    assert!(story.play(2, &["4! 5", "4! 5"]).is_empty());
    assert!(story.play(4, &times(200, &["4!"])).is_empty());
}

#[test]
fn recipient_without_recovery_gets_each_alert_and_no_all_clear() {
    let mut site = Site::new();
    site.cluster
        .recipient_with("desk@example.org", "recovery = false");
    assert_eq!(site.play(1, stop_osd).matches("Urgent:").count(), 2);
    let end = site.play(6, |it| {
        it.cluster
            .osds
            .values_mut()
            .for_each(|osd| osd.failure = None)
    });
    assert_eq!(end.matches("Urgent:").count(), 1);
    assert_eq!(site.play(1, stop_osd).matches("Urgent:").count(), 2);
}

#[test]
fn alert_of_a_check_that_is_turned_off_ends_without_being_called_solved() {
    let mut site = Site::new();
    site.play(3, stop_osd);
    site.cluster.set("checks.osds.enabled", "false");
    let end = site.play(70, |_| {});
    assert_says(
        &end,
        &["no longer reported", "osd.5"],
        &["up again", "removed"],
    );
}

/// A file system is offline under a silence. A dead host has rung, and is back. It is minute 100.
fn beside_a_silenced_harm(recipients: &[Recipient]) -> Crew {
    let mut crew = Crew::of(recipients);
    crew.run("silence add --check health --for 7d");
    crew.play(1..=3, take_file_system_offline);
    crew.play([4, 5, 6, 7, 18, 25, 26], stop_osds(&[6, 7], Stop::Silent));
    assert!(!crew.rung(OPS, ..).is_empty());
    crew.play([31, 32, 35, 36, 45, 100], start_osds(&[6, 7]));
    crew
}

#[test]
fn page_closes_when_its_host_is_back_beside_a_silenced_harm() {
    let crew = beside_a_silenced_harm(&[OPS, PAGER]);
    assert!(!crew.rung(PAGER, ..).is_empty());
    assert!(!crew.has_open_page());
}

#[test]
fn all_clear_beside_a_silenced_harm_does_not_call_the_block_past() {
    let crew = beside_a_silenced_harm(&[OPS]);
    let untrue = ["can read and write everything", "were blocked"];
    assert_says(&crew.text(OPS, 31..), &["up again"], &untrue);
}

#[test]
fn end_of_a_silenced_harm_is_told_once_to_those_who_were_woken() {
    let mut crew = beside_a_silenced_harm(&[OPS, SLEEPER, SECOND, PAGER]);
    // A failure in between has a thread of its own.
    crew.play([110, 111], stop_osds(&[2], Stop::Orderly));
    crew.play([112, 116, 200], start_osds(&[2]));
    crew.play([201, 203, 204, 205, 300], |world| {
        world.warnings.clear();
        world.edit = |_, _| {};
    });
    for who in [OPS, SLEEPER, SECOND] {
        assert_eq!(crew.told(who, 201..).len(), 1, "{who:?}");
        assert!(crew.rung(who, 201..).is_empty(), "{who:?}");
        let said = ["[prod] no longer urgent", "can read and write everything"];
        assert_says(&crew.text(who, 201..), &said, &[]);
    }
    assert!(crew.told(PAGER, 101..).is_empty());
    let status = crew.site.cluster.run(&["status", "--json"]).json();
    assert_eq!(status["incidents"], serde_json::json!([]));
}

#[test]
fn restart_beside_a_silenced_harm_disturbs_nobody_at_night() {
    let phone = ("ntfy", "after = \"1m\"");
    let mut crew = beside_a_silenced_harm(&[OPS, SLEEPER, SECOND, phone, PAGER]);
    crew.wait([DAY]);
    crew.play([DAY + 1, DAY + 2], stop_osds(&[2], Stop::Orderly));
    crew.play([3, 4, 7, 20, 80, 310].map(|it| DAY + it), start_osds(&[2]));
    for who in [SLEEPER, SECOND, phone, PAGER] {
        assert!(crew.told(who, DAY..DAY + MORNING).is_empty(), "{who:?}");
    }
}
