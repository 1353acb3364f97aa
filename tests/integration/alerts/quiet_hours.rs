//! What quiet hours hold back, and what passes them.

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
