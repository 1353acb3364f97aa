//! One story at several speeds: after 15 calm days at 55 %, a writer fills the pool `backup`.

use super::mail::{Mail, find_repeat, standing_alarm, time_of};
use super::watch::Watch;
use super::world::{Class, World};
use super::{DAY, HOUR, Minute, SPEEDS, TIME_TO_ACT};
use crate::tampering::{Tally, Tampering};

const BACKUP: usize = 1;

/// The average usage at which the fullest OSD reaches Ceph's limit of 95 %.
const FULL_PERCENT: f64 = 92.0;

/// The time from the stop until the administrator makes room.
const FULL_FOR: Minute = 22;

struct Story {
    world: World,
    watch: Watch,
    percent: f64,
}

impl Story {
    fn after_calm_days() -> Self {
        let mut world = World::new(12, 95.0 / FULL_PERCENT);
        world.add_pool("vms", Class::Hdd, 45.0);
        world.add_pool("backup", Class::Hdd, 10.0);
        let mut watch = Watch::new();
        // The forecast over weeks needs no more passes than these.
        while world.now < 15 * DAY {
            world.now += 4 * HOUR;
            watch.pass(&world);
        }
        assert_eq!(watch.summaries(), [""; 0]);
        Story {
            world,
            watch,
            percent: 55.0,
        }
    }

    /// Plays minutes in each of which the usage changes by `points`, and returns their mails.
    fn play(&mut self, minutes: Minute, points: f64) -> Vec<Mail> {
        let known = self.watch.mails.len();
        for _ in 0..minutes {
            self.percent += points;
            self.world.pools[BACKUP].bytes += points * self.world.point(Class::Hdd);
            self.world.now += 1;
            self.watch.pass(&self.world);
        }
        self.watch.mails[known..].to_vec()
    }

    /// Writes until the minute before the stop, or until `is_enough`.
    fn write(&mut self, speed: f64, is_enough: impl Fn(&Watch) -> bool) {
        let points = speed / HOUR as f64;
        while self.percent + points < FULL_PERCENT - 1e-6 && !is_enough(&self.watch) {
            self.play(1, points);
        }
    }

    fn ensure(&self, holds: bool, what: &str) {
        let mails = self.watch.mails.iter();
        let mails: Vec<String> = mails
            .map(|it| format!("{}: {}", time_of(it.at), it.text))
            .collect();
        assert!(holds, "expected: {what}\n\n{}", mails.join("\n\n"));
    }
}

/// Returns the bytes of the first phrase such as "3.4 TiB an hour".
fn speed_in(text: &str) -> Option<f64> {
    let words: Vec<&str> = text.split(' ').collect();
    words.windows(4).find_map(|phrase| {
        let units = ["KiB", "MiB", "GiB", "TiB"];
        let (power, _) = (1..).zip(units).find(|(_, unit)| *unit == phrase[1])?;
        let is_speed = phrase[2] == "an" && phrase[3].starts_with("hour");
        let number: f64 = phrase[0].parse().ok().filter(|_| is_speed)?;
        Some(number * 1024_f64.powi(power))
    })
}

fn fill_and_relieve(speed: f64) {
    let mut story = Story::after_calm_days();
    story.write(speed, |_| false);
    let stop = story.world.now + 1;
    story.play(1, FULL_PERCENT + 0.05 - story.percent);
    story.play(FULL_FOR - 1, 0.0);
    // On a full cluster even deleting is refused, so the administrator raises the limit first.
    story.world.full_ratio = 0.97;
    story.world.epoch += 1;
    story.play(10, -0.5);
    story.play(11, -2.9);
    story.play(2 * HOUR, 0.0);
    let summaries = story.watch.summaries().join("\n");
    println!(
        "{speed} points an hour, writes stop on {}\n{summaries}",
        time_of(stop)
    );

    let true_speed = speed * story.world.point(Class::Hdd);
    let mails = &story.watch.mails;
    if let Some(expected) = find_fault(mails, stop, true_speed) {
        story.ensure(false, expected);
    }
    assert_tampering_is_found(mails, stop, true_speed);
}

/// Returns the first expectation that the mails do not meet. `true_speed` is in bytes per hour.
fn find_fault(mails: &[Mail], stop: Minute, true_speed: f64) -> Option<&'static str> {
    let within = |first, length| {
        mails
            .iter()
            .filter(move |it| (first..first + length).contains(&it.at))
    };
    let alarm = standing_alarm(&mails[..mails.partition_point(|it| it.at < stop)]);
    let Some(alarm) = alarm.filter(|mail| stop - mail.at >= TIME_TO_ACT) else {
        return Some("\"now\" 30 minutes before the stop");
    };
    let has_speed = speed_in(&alarm.text).is_some_and(|it| (it / true_speed - 1.0).abs() < 0.1);
    let tells_stop = within(stop, 2).any(|it| it.says_now() && it.text.contains("cannot write"));
    let has_step = within(stop, 2).any(|it| it.text.contains("set-full-ratio"));
    let tells_relief = within(stop + FULL_FOR, 10).any(|it| it.text.contains("can read and write"));
    let tells_end = within(stop + FULL_FOR, HOUR).any(|it| it.subject.contains("back to"));
    let expectations = [
        (
            alarm.subject.contains("pool \"backup\""),
            "it names the pool",
        ),
        (has_speed, "it gives the speed, within 10 %"),
        (tells_stop, "the stop is told at once"),
        (has_step, "its step works on a full cluster"),
        (tells_relief, "the relief is told"),
        (tells_end, "an all-clear within an hour"),
        (standing_alarm(mails).is_none(), "calm at the end"),
        (find_repeat(mails).is_none(), "no repeat"),
        // Each limit on the way has a mail of its own.
        (mails.len() <= 11, "11 mails at most"),
    ];
    let unmet = expectations.into_iter().find(|(is_met, _)| !is_met);
    unmet.map(|(_, what)| what)
}

/// Tests the judge with the alarm, and each mail from the stop on. It requires none about a limit.
fn assert_tampering_is_found(mails: &[Mail], stop: Minute, true_speed: f64) {
    let mut tally = Tally::default();
    let alarm = mails.iter().position(Mail::says_now).unwrap();
    // A later urgent mail would take the place of the alarm.
    let mails = &[
        &mails[..=alarm],
        &mails[mails.partition_point(|it| it.at < stop)..],
    ]
    .concat();
    assert_eq!(find_fault(mails, stop, true_speed), None);
    for (place, mail) in mails.iter().enumerate().skip(alarm) {
        let delay = HOUR.max(stop - TIME_TO_ACT + 1 - mail.at);
        for tampering in Tampering::all(delay) {
            if let Some(tampered) = tampering.apply(mails, place) {
                let is_found = find_fault(&tampered, stop, true_speed).is_some();
                tally.count(is_found, format!("{tampering:?}: {}", mail.summary()));
            }
        }
    }
    tally.assert_all_found(12);
}

#[test]
fn writer_at_1_point_an_hour_wakes_in_time() {
    fill_and_relieve(1.0);
}

#[test]
fn writer_at_3_points_an_hour_wakes_in_time() {
    fill_and_relieve(3.0);
}

#[test]
fn writer_at_12_points_an_hour_wakes_in_time() {
    fill_and_relieve(12.0);
}

#[test]
fn writer_at_30_points_an_hour_wakes_in_time() {
    fill_and_relieve(30.0);
}

#[test]
fn whoever_was_woken_hears_that_the_writer_has_stopped() {
    for speed in SPEEDS {
        let mut story = Story::after_calm_days();
        story.write(speed, |watch| watch.standing_alarm().is_some());
        story.ensure(story.watch.standing_alarm().is_some(), "a \"now\"");
        story.play(10, speed / HOUR as f64);
        let stopped = story.world.now;
        let calmer = story.play(HOUR, 0.0).into_iter().find(|it| !it.says_now());
        story.ensure(calmer.is_some(), "a calmer mail within an hour");
        let Mail { at, subject, .. } = calmer.unwrap();
        println!(
            "{speed} points an hour, {} min after its end: {subject}",
            at - stopped
        );
        story.ensure(
            subject.contains("no longer grows"),
            "it says that the growth is over",
        );
        let later = story.play(DAY, 0.0);
        story.ensure(!later.iter().any(Mail::says_now), "no further \"now\"");
    }
}
