//! What a mail says after it has waited for the mail server.

use super::warning_story::{Story, times};

#[test]
fn delayed_mail_is_up_to_date_when_sent() {
    for (before, now, told) in [
        ("4 7", "7", "7 ops raised +7 -4"),
        ("4", "", "7 ops cleared -4"),
    ] {
        let mut story = Story::of(&["ops"]);
        story.server = false;
        let looks = [vec!["4", before], times(4, &[now])].concat();
        assert!(story.play(1, &looks).is_empty());
        story.server = true;
        assert_eq!(story.play(7, &[now]), [told]);
    }
}

#[test]
fn all_clear_that_waited_reports_what_failed_meanwhile() {
    let mut story = Story::of(&["ops"]);
    story.play(1, &["4"]);
    story.server = false;
    story.play(2, &times(4, &[""]));
    story.server = true;
    assert_eq!(story.play(6, &["7"]), ["6 ops updated +7 -4"]);
}

#[test]
fn unreachable_recipient_is_retried_after_a_day_or_with_the_next_change() {
    for (last, next, expected) in [
        ("4", "4", "1449 ops raised +4"),
        // A second failure is reported after ten minutes.
        ("4 7", "4 7", "1459 ops updated +7 =4"),
        ("4 7", "4 7 8", "31 ops updated +7 +8 =4"),
    ] {
        let mut story = Story::of(&["ops"]);
        story.attempts = 9;
        if last != "4" {
            assert_eq!(story.play(0, &["4"]), ["0 ops raised +4"]);
        }
        story.server = false;
        story.play(1, &times(20, &[last]));
        assert!(story.state.queue.is_empty(), "given up");
        story.server = true;
        assert_eq!(story.play(21, &times(1500, &[next])), [expected]);
    }
}
