//! What has reached nobody for 30 minutes goes silently to the next person.

use petanotify::facts::Stop;

use super::crew::{Crew, MORNING, OPS, PROGRAM, Recipient, SECOND, SLEEPER};
use super::site::{assert_says, start_osds, stop_osds, take_file_system_offline};

const THIRD: Recipient = ("third", "after = \"1h\"");
const CRITICAL_ON_DUTY: Recipient = ("alice", "duty = \"00:00-12:00\"\nseverity = \"critical\"");
const OFF_DUTY: Recipient = ("bob", "duty = \"12:00-24:00\"");

fn refuse(crew: &Crew, (name, _): Recipient) {
    let relay = &crew.site.cluster.relay;
    relay.refuse(&format!("{name}@example.org"), "550 5.1.1 no such user");
}

#[test]
fn undeliverable_warning_goes_to_the_next_person_only_who_also_hears_of_its_end() {
    let mut crew = Crew::of(&[OPS, PROGRAM, SECOND, THIRD]);
    refuse(&crew, OPS);
    crew.play([1, 2, 30, 31, 32, 70], stop_osds(&[4], Stop::Ended));
    assert_eq!(crew.told(SECOND, ..), [31]);
    assert_says(&crew.text(SECOND, ..), &["1 OSD down", "osd.4"], &[]);
    crew.play([80, 84, 85], start_osds(&[4]));
    assert_says(&crew.text(SECOND, 80..), &["up again"], &[]);
    assert!(crew.rung(SECOND, ..).is_empty());
    assert!(crew.told(THIRD, ..).is_empty());
}

#[test]
fn warning_goes_on_if_the_next_person_cannot_be_reached_either() {
    let mut crew = Crew::of(&[OPS, SECOND, THIRD]);
    refuse(&crew, OPS);
    refuse(&crew, SECOND);
    crew.play([1, 2, 31, 32, 60, 61], stop_osds(&[4], Stop::Ended));
    assert_eq!(crew.told(THIRD, ..), [61]);
}

#[test]
fn warning_stays_with_the_first_if_one_of_them_has_got_it_or_sleeps() {
    let other = ("other", "");
    for first in [other, SLEEPER] {
        let mut crew = Crew::of(&[OPS, first, SECOND]);
        refuse(&crew, OPS);
        let minutes = [1, 2, 40, 200, MORNING, MORNING + 40];
        crew.play(minutes, stop_osds(&[4], Stop::Ended));
        assert_eq!(crew.told(first, ..).len(), 1);
        assert!(crew.told(SECOND, ..).is_empty());
    }
}

#[test]
fn filters_and_quiet_hours_of_the_next_person_still_hold() {
    let critical = ("critical", "after = \"1m\"\nseverity = \"critical\"");
    let of_space = ("space", "after = \"1m\"\nchecks = [\"capacity\"]");
    let pager = ("pagerduty", "after = \"1m\"");
    let sleeper = ("sleeper", "after = \"20m\"\nquiet_hours = \"22:00-07:00\"");
    let mut crew = Crew::of(&[OPS, critical, of_space, pager, sleeper]);
    refuse(&crew, OPS);
    crew.play([1, 2, 31, 32, 70, MORNING], stop_osds(&[4], Stop::Ended));
    for who in [critical, of_space, pager] {
        assert!(crew.told(who, ..).is_empty());
    }
    assert_eq!(crew.told(sleeper, ..), [MORNING]);
}

#[test]
fn warning_goes_off_duty_if_the_person_on_duty_takes_only_critical_alerts() {
    let mut crew = Crew::of(&[CRITICAL_ON_DUTY, OFF_DUTY]);
    crew.play([1, 2, 30, 31, 32], stop_osds(&[4], Stop::Ended));
    assert_eq!(crew.told(OFF_DUTY, ..), [31]);
    assert!(crew.rung(OFF_DUTY, ..).is_empty());
}

#[test]
fn warning_without_a_reader_waits_while_its_mail_would_ring_for_the_other_topic() {
    let mut crew = Crew::of(&[CRITICAL_ON_DUTY, OFF_DUTY]);
    crew.play([1, 2], |world| world.cluster.used_percent = 61.0);
    crew.play([20, 21, 22, 40], take_file_system_offline);
    assert!(crew.told(OFF_DUTY, ..).is_empty());
    crew.run("ack health");
    crew.wait([41]);
    assert_says(&crew.text(OFF_DUTY, ..), &["storage 60.9 % full"], &[]);
    assert!(crew.rung(OFF_DUTY, ..).is_empty());
}

#[test]
fn acknowledged_warning_is_not_passed_on() {
    let mut crew = Crew::of(&[OPS, SECOND]);
    refuse(&crew, OPS);
    crew.play([1, 2], stop_osds(&[4], Stop::Ended));
    crew.run("ack");
    crew.wait([31, 32, 70]);
    assert!(crew.told(SECOND, ..).is_empty());
}

#[test]
fn one_refusal_under_hourly_cron_is_not_passed_on() {
    let mut crew = Crew::of(&[OPS, SECOND]);
    (crew.site.cluster.relay).refuse("ops@example.org", "451 try later");
    crew.play([60], stop_osds(&[4], Stop::Ended));
    crew.site.cluster.relay.heal();
    crew.wait([120, 180]);
    assert_eq!(crew.told(OPS, ..), [120]);
    assert!(crew.told(SECOND, ..).is_empty());
}

#[test]
fn stand_in_gets_no_update_about_an_outage_that_has_not_woken_them() {
    let first = ("ops", "severity = \"critical\"");
    let mut crew = Crew::of(&[first, SECOND]);
    crew.play([1, 2, 31, 32], stop_osds(&[4], Stop::Ended));
    crew.play([100, 101, 102], take_file_system_offline);
    crew.run("ack health");
    crew.wait([103, 115, 125, 140]);
    assert_eq!(crew.told(SECOND, ..), [31]);
}
