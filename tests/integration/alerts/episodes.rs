//! Harms that pause, grow or cannot be seen, and the acknowledgements and pages that follow them.

use petanotify::facts::Stop;

use super::backstop::{block_groups, end_hang, hang, hang_on, lose_objects};
use super::crew::{Crew, OPS, PAGER, PHONE, Recipient, SECOND, SLEEPER};
use super::known_facts::warn;
use super::osd_ports::stop_manager;
use super::site::{World, assert_says, start_osds, stop_osds};

fn heal(world: &mut World) {
    world.edit = |_, _| {};
}

fn hang_everywhere(world: &mut World) {
    hang_on(&[0, 1, 2, 3, 4, 5, 6, 7])(world);
}

fn fill_monitor_disk(world: &mut World) {
    warn(
        world,
        "MON_DISK_LOW",
        "mon node1 is low on available space",
        [],
    );
}

#[test]
fn acknowledgement_of_one_osd_does_not_hide_the_return_of_another() {
    let mut crew = Crew::of(&[OPS]);
    crew.play([1, 2, 3], stop_osds(&[0, 1], Stop::Silent));
    crew.run("ack osd.0 --by alice --why cable");
    crew.play([7, 8, 11, 14], start_osds(&[0]));
    crew.play([15, 16, 19], stop_osds(&[0], Stop::Silent));
    crew.run("ack osd.1 --by bob");
    crew.wait([20, 26, 27, 30]);
    assert_says(&crew.text(OPS, 15..), &["osd.0"], &["cable"]);
}

#[test]
fn each_problem_keeps_its_author_and_reason() {
    let mut crew = Crew::of(&[OPS]);
    crew.play([1, 13], stop_osds(&[1], Stop::Silent));
    crew.run("ack osd.1 --by alice --why RMA");
    crew.play([100, 112], stop_osds(&[7], Stop::Silent));
    crew.run("ack last --by bob --why cable");
    let status = crew.site.cluster.run(&["status"]).stdout;
    let lines = ["only osd.1 by alice: RMA", "only osd.7 by bob: cable"];
    assert_says(&status, &lines, &[]);
    crew.play([120, 124, 200], start_osds(&[7]));
    assert_says(&crew.text(OPS, 120..), &["by alice: RMA"], &["cable"]);
}

#[test]
fn hang_rings_after_an_acknowledgement_without_a_manager() {
    let mut crew = Crew::of(&[OPS, PAGER]);
    crew.play(1..=3, block_groups::<4>);
    crew.play([4, 10], |world| world.edit = stop_manager);
    crew.run("ack last");
    crew.wait([11, 30]);
    crew.play([31, 32, 33, 43, 46], |world| {
        heal(world);
        hang_everywhere(world);
    });
    assert!(!crew.rung(OPS, 31..).is_empty());
    assert!(crew.has_open_page());
}

#[test]
fn wide_hang_rings_beside_acknowledged_unfound_objects() {
    let mut crew = Crew::of(&[OPS]);
    crew.play(1..=4, |world| {
        lose_objects(3)(world);
        hang_on(&[7])(world);
    });
    crew.run("ack last");
    crew.wait([5, 299]);
    crew.play(300..=302, hang_everywhere);
    assert_eq!(crew.rung(OPS, 5..).len(), 1);
}

#[test]
fn one_good_pass_is_no_break() {
    let mut crew = Crew::of(&[SLEEPER]);
    crew.play([1, 2, 3, 69], hang);
    crew.play([70], end_hang);
    crew.play([71, 72, 82, 112, 132], hang);
    assert_eq!(crew.told(SLEEPER, 4..), [0; 0]);
}

#[test]
fn mail_in_a_break_neither_calls_the_outage_over_nor_ends_its_acknowledgement() {
    let mut crew = Crew::of(&[OPS]);
    crew.play(1..=3, hang);
    crew.run("ack last");
    crew.wait([4, 97]);
    crew.play([98, 99], fill_monitor_disk);
    crew.play([100], end_hang);
    let untrue = ["can read and write everything", "no longer urgent"];
    assert_says(
        &crew.text(OPS, 100..),
        &["too early to call it over"],
        &untrue,
    );
    crew.play([101, 102, 103, 115, 130], hang);
    assert_eq!(crew.rung(OPS, 4..), [0; 0]);
}

#[test]
fn good_news_during_an_outage_rings_neither_mailbox_nor_phone() {
    let mut crew = Crew::of(&[OPS, PHONE]);
    crew.play([1, 2, 80], stop_osds(&[7], Stop::Silent));
    crew.play([81, 82, 83, 170], hang);
    crew.play([171, 175, 240], start_osds(&[7]));
    for who in [OPS, PHONE] {
        assert_eq!(crew.told(who, 171..).len(), 1);
        assert_eq!(crew.rung(who, 171..), [0; 0]);
    }
}

#[test]
fn short_break_does_not_restart_the_escalation_for_today() {
    const FIRST: Recipient = ("ops", "wake = \"today\"");
    const LATER: Recipient = ("second", "wake = \"today\"\nafter = \"20m\"");
    let mut crew = Crew::of(&[FIRST, LATER]);
    crew.play([1, 2, 14], stop_osds(&[6, 7], Stop::Silent));
    crew.play([15], start_osds(&[6, 7]));
    crew.play([16, 17, 21, 25], stop_osds(&[6, 7], Stop::Silent));
    assert_eq!(crew.rung(LATER, ..).len(), 1);
}

#[test]
fn short_break_does_not_restart_the_hold_of_a_returning_warning() {
    let mut crew = Crew::of(&[OPS]);
    crew.play(1..=3, fill_monitor_disk);
    crew.play([10, 15], |world| world.warnings.clear());
    crew.play([60, 61, 499], fill_monitor_disk);
    crew.play([500], |world| world.warnings.clear());
    crew.play([501, 502, 779, 780], fill_monitor_disk);
    assert_eq!(crew.told(OPS, 60..), [780]);
}

#[test]
fn page_of_a_second_person_ends_beside_an_acknowledged_block() {
    const LATE_PAGER: Recipient = ("pagerduty", "after = \"20m\"");
    let mut crew = Crew::of(&[OPS, SECOND, LATE_PAGER]);
    crew.play(1..=3, block_groups::<1>);
    crew.run("ack last");
    crew.wait([4, 299]);
    crew.play([300, 301, 321, 322], block_groups::<16>);
    assert!(crew.has_open_page());
    crew.play([330, 332, 334, 345, 350, 400], block_groups::<1>);
    assert!(!crew.has_open_page());
}

#[test]
fn page_stays_open_while_its_silenced_block_lasts() {
    let mut crew = Crew::of(&[OPS, PAGER]);
    crew.run("silence add --check health --for 7d");
    crew.play([1, 2, 3, 19], |world| {
        stop_osds(&[0, 2], Stop::Silent)(world);
        block_groups::<2>(world);
    });
    crew.play([20, 21, 24, 25, 90], start_osds(&[0, 2]));
    assert!(crew.has_open_page());
    crew.play([91, 92, 95, 100], heal);
    assert!(!crew.has_open_page());
}

#[test]
fn acknowledgement_of_a_larger_block_in_its_break_is_provisional() {
    let mut crew = Crew::of(&[OPS]);
    crew.play(1..=3, block_groups::<1>);
    crew.run("ack last");
    crew.play([20, 21, 29], block_groups::<16>);
    crew.play([30], heal);
    crew.run("ack last");
    crew.play([31, 32, 36, 37], block_groups::<16>);
    assert_eq!(crew.rung(OPS, 30..), [36]);
}

#[test]
fn acknowledgement_of_a_further_osd_does_not_make_that_of_the_outage_endless() {
    let mut crew = Crew::of(&[OPS]);
    crew.play(1..=3, |world| {
        stop_osds(&[0], Stop::Silent)(world);
        block_groups::<2>(world);
    });
    crew.run("ack last --for 1h");
    crew.play([20, 21, 22], |world| {
        stop_osds(&[2], Stop::Silent)(world);
        block_groups::<8>(world);
    });
    crew.run("ack osd.2");
    crew.wait([23, 62, 64]);
    assert_eq!(crew.rung(OPS, 23..), [64]);
}
