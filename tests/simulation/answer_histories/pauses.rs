//! Which pauses of clients a pass waits out, in stories that chance would hardly draw.

use petanotify::facts::Flag;

use super::record::play;
use super::story::{Event, Minute, Scope, Story};

/// Returns the first minute in which a mail is urgent, counted from the begin of the story.
fn first_alarm(
    mut story: Story,
    events: impl IntoIterator<Item = (Minute, Event)>,
) -> Option<Minute> {
    let begin = story.begin;
    story.events = events
        .into_iter()
        .map(|(minute, event)| (begin + minute, event))
        .collect();
    story.events.sort_by_key(|(minute, _)| *minute);
    story.aftermath = 1;
    let alarm = play(&story)
        .mails
        .into_iter()
        .find(|it| it.text.answers.as_ref().unwrap().is_urgent());
    alarm.map(|mail| mail.at - begin)
}

/// Restarts one OSD after the other, each with a takeover that the pass meets.
fn restarts(number: usize, every: Minute) -> impl Iterator<Item = (Minute, Event)> {
    (0..number).zip(0..).flat_map(move |(osd, turn)| {
        let minute = 1 + turn * every;
        [
            (minute, Event::OsdDies(osd)),
            (minute, Event::Takeover),
            (minute + 1, Event::OsdReturns(osd)),
        ]
    })
}

#[test]
fn few_pauses_after_restarts_wake_nobody() {
    assert_eq!(first_alarm(Story::uneventful(), restarts(5, 1)), None);
    assert_eq!(first_alarm(Story::uneventful(), restarts(18, 15)), None);
}

#[test]
fn pauses_count_if_restarts_do_not_end() {
    assert_eq!(first_alarm(Story::uneventful(), restarts(14, 1)), Some(7));
    assert!(first_alarm(Story::uneventful(), restarts(14, 5)).is_some());
}

#[test]
fn pauses_of_a_silenced_rolling_reboot_wake_nobody() {
    let reboots = (0..6).zip(0..).flat_map(|(node, turn)| {
        let minute = 1 + 4 * turn;
        [
            (minute, Event::Silence(Scope::Node(node), 30)),
            (minute, Event::NodeDies(node)),
            (minute, Event::Takeover),
            (minute + 2, Event::NodeReturns(node)),
            (minute + 2, Event::Takeover),
        ]
    });
    assert_eq!(first_alarm(Story::uneventful(), reboots), None);
}

#[test]
fn old_outage_beside_an_osd_that_is_out_excuses_no_pause() {
    let story = Story {
        drained_osds: 1,
        ..Story::uneventful()
    };
    let outage = [(0, Event::Set(&[Flag::Noout])), (1, Event::OsdDies(4))];
    let takeovers = [10, 15, 20, 25].map(|minute| (minute, Event::Takeover));
    assert!(first_alarm(story, outage.into_iter().chain(takeovers)).is_some());
}
