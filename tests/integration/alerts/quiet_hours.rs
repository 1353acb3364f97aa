//! What quiet hours hold back, and what passes them.

use petanotify::facts::Stop;

use super::crew::{Crew, MORNING, SLEEPER};
use super::site::{assert_says, stop_osds, take_file_system_offline};
use super::warning_story::{Story, times};

#[test]
fn mail_after_quiet_hours_lists_open_and_resolved_problems() {
    let mut story = Story::of(&["sleeper"]);
    story.night = 0..400;
    let looks = [vec!["4", ""], times(400, &["7"])].concat();
    assert_eq!(story.play(1, &looks), ["400 sleeper raised +7 -4"]);
}

#[test]
fn critical_escalation_is_reported_in_quiet_hours() {
    let mut story = Story::of(&["sleeper"]);
    story.night = 0..400;
    assert_eq!(story.play(1, &["4", "4!"]), ["2 sleeper raised +4"]);
}

/// That clients wait is reported at once, although the new warning itself is still within its hold.
#[test]
fn greater_harm_overrides_quiet_hours() {
    let mut story = Story::of(&["sleeper"]);
    story.hold = 3;
    story.play(1, &times(3, &["4"]));
    story.night = 4..400;
    let told = story.play(4, &times(9, &["4 7!"]));
    assert_eq!(told, ["4 sleeper updated =4"]);
}

const HELD: &str = "Your quiet hours held this mail back";

#[test]
fn urgent_mail_does_not_claim_that_quiet_hours_held_it_back() {
    let mut crew = Crew::of(&[SLEEPER]);
    crew.play([1, 2, 60], stop_osds(&[7], Stop::Ended));
    crew.play(61..=63, take_file_system_offline);
    assert_eq!(crew.rung(SLEEPER, ..).len(), 1);
    assert_says(&crew.text(SLEEPER, ..), &["URGENT", "osd.7"], &[HELD]);
}

#[test]
fn mail_of_the_morning_says_that_it_was_held_even_if_its_first_attempt_fails() {
    let mut crew = Crew::of(&[SLEEPER]);
    crew.play([1, 2, MORNING - 1], stop_osds(&[7], Stop::Ended));
    crew.site
        .cluster
        .relay
        .refuse("sleeper@example.org", "451 later");
    crew.wait([MORNING, MORNING + 1]);
    crew.site.cluster.relay.heal();
    crew.wait([MORNING + 2, MORNING + 8]);
    assert_says(&crew.text(SLEEPER, ..), &[HELD, "07:00 UTC"], &[]);
}
