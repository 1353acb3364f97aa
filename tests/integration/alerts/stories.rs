//! Who gets which mail, in short stories: Ceph's warnings in each minute, and the mails that they
//! cause.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use petanotify::config::{CheckName, Checks, Hold, Notify, Recipient, Severity};
use petanotify::facts::{Health, HealthCheck, HealthSeverity};
use petanotify::monitor::Topic;
use petanotify::monitor::evaluation::Observations;
use petanotify::monitor::problems::incident::Ack;
use petanotify::monitor::problems::silence::{Silence, SilenceScope};
use petanotify::notify::diff::ProblemRef;
use petanotify::playback::{Attempt, PlayedPass};
use petanotify::state::{Clock, State};

use crate::support::health_rules::warnings;

/// Ceph's warnings in a minute, such as `4 7`. Clients wait because of `4!`. With `?`, Ceph does
/// not answer.
type Look = &'static str;

struct Story {
    state: State,
    recipients: Vec<Recipient>,
    notify: Notify,
    hold: u32,
    /// The minutes in which Ceph's health is silenced.
    silent: std::ops::Range<i64>,
    /// The minutes that are quiet hours.
    night: std::ops::Range<i64>,
    /// Set while the mail server works.
    server: bool,
    /// Cleared while recipients may be missing by mistake.
    is_complete: bool,
    /// After this many attempts, a mail is dropped.
    attempts: u32,
}

fn somebody(name: &str) -> Recipient {
    let address = format!("{name}@example.org").parse().unwrap();
    Recipient {
        severity: match name {
            "boss" => Severity::Critical,
            _ => Severity::Warning,
        },
        quiet_hours: (name == "sleeper").then(|| "22:00-07:00".parse().unwrap()),
        ..Recipient::with_all_checks(address)
    }
}

impl Story {
    fn of(names: &[&str]) -> Self {
        Story {
            state: State::default(),
            recipients: names.iter().map(|name| somebody(name)).collect(),
            notify: Notify::default(),
            hold: 1,
            silent: 0..0,
            night: 0..0,
            server: true,
            is_complete: true,
            attempts: u32::MAX,
        }
    }

    fn minute(&mut self, minute: i64, look: Look) -> Vec<String> {
        let begin: Timestamp = "2026-11-02T12:00:00Z".parse().unwrap();
        let now = begin + SignedDuration::from_mins(minute);
        let health = warnings(Hold {
            passes: self.hold,
            time: None,
        });
        let checks = Checks {
            health: Some(health),
            ..Checks::default()
        };
        let codes = look.split_whitespace().map(|word| {
            let check = HealthCheck {
                severity: HealthSeverity::Warning,
                summary: if word.ends_with('!') {
                    "requests are blocked for 300 sec".to_owned()
                } else {
                    "wrong".to_owned()
                },
            };
            (word.trim_end_matches('!').to_owned(), check)
        });
        let seen = match look {
            "?" => Err("timed out".to_owned()),
            _ => Ok(Health {
                checks: codes.collect(),
                ..Health::default()
            }),
        };
        let scope = SilenceScope {
            checks: [CheckName::Health].into(),
            ..SilenceScope::default()
        };
        let silence = Silence::new(&[], scope, now, now + SignedDuration::from_secs(1));
        let state = &mut self.state;
        state.correct_clock_jump(Clock {
            wall: now,
            uptime_ms: minute * 60_000,
        });
        let silent = self.silent.contains(&minute).then_some(silence);
        state.cluster.silences = silent.into_iter().collect();
        let observed = Observations {
            health: Some(seen.map_err(Into::into)),
            ..Observations::default()
        };
        let is_night = self.night.contains(&minute);
        let pass = PlayedPass {
            is_complete: self.is_complete,
            quiet_until: &|_, at| is_night.then(|| at + SignedDuration::from_mins(1)),
            ..PlayedPass::new(&checks, &self.notify, &self.recipients, now)
        };
        pass.evaluate(state, observed);
        let mut told = Vec::new();
        pass.deliver(state, |notification| {
            let (mail, news) = (notification.queued, &notification.diff);
            let to = mail.address().unwrap();
            let signs = |sign: char, list: &[ProblemRef<'_>]| -> String {
                list.iter()
                    .map(|(name, _)| format!(" {sign}{name}"))
                    .collect()
            };
            let lists = [
                signs('+', &news.new),
                signs('=', &news.unchanged),
                signs('~', &news.eased),
                signs('-', &news.resolved),
            ]
            .concat();
            if self.server {
                told.push(format!(
                    "{minute} {} {}{lists}",
                    to.user(),
                    mail.kind.as_str()
                ));
                Attempt::Accepted
            } else if mail.attempts + 1 >= self.attempts {
                Attempt::Dropped("450")
            } else {
                Attempt::Failed("450")
            }
        });
        told
    }

    /// Returns the mails of these minutes, such as `2 ops updated +7 =4 ~5 -6`: 7 is new, 4 lasts,
    /// 5 is less serious, and 6 is over.
    fn play(&mut self, first: i64, looks: &[Look]) -> Vec<String> {
        (first..)
            .zip(looks)
            .flat_map(|(minute, look)| self.minute(minute, look))
            .collect()
    }

    fn acknowledge(&mut self) {
        let ack = Ack {
            at: self.state.cluster.last_evaluated.unwrap(),
            why: None,
            by: None,
        };
        self.state.acknowledge(&["health".to_owned()], &ack);
    }
}

fn times(times: usize, looks: &[Look]) -> Vec<Look> {
    looks.repeat(times)
}

#[test]
fn problem_is_mailed_to_recipients_who_do_not_know_it() {
    let few = |minutes: usize, look: Look| vec![look; minutes];
    for (name, who, looks, told) in [
        (
            "blindness changes nothing",
            "ops",
            [few(1, "4"), few(1, "?"), few(12, "4 7"), few(4, "")],
            &[
                "1 ops raised +4",
                "13 ops updated +7 =4",
                "18 ops cleared -4 -7",
            ][..],
        ),
        (
            "worse, and as bad again",
            "ops",
            [few(1, "4"), few(1, "4!"), few(1, "4"), few(1, "4!")],
            &["1 ops raised +4", "2 ops updated +4"],
        ),
        (
            "only what is critical, and its end",
            "boss",
            [few(1, "4"), few(1, "4!"), few(1, "4! 7"), few(4, "7")],
            &["2 boss raised +4", "7 boss cleared -4"],
        ),
        (
            "critical again and again",
            "boss",
            [few(1, "4!"), few(9, "4"), few(1, "4!"), few(99, "4")],
            &[
                "1 boss raised +4",
                "5 boss cleared ~4",
                "11 boss raised +4",
                "15 boss cleared ~4",
            ],
        ),
    ] {
        assert_eq!(Story::of(&[who]).play(1, &looks.concat()), told, "{name}");
    }
}

#[test]
fn partial_recovery_is_reported_once() {
    let looks = [vec!["4 7"], times(99, &["4"])].concat();
    let told = Story::of(&["ops"]).play(1, &looks);
    assert_eq!(told, ["1 ops raised +4 +7", "62 ops updated =4 -7"]);
}

#[test]
fn silence_applies_to_all_recipients_and_ends_with_a_mail() {
    let mut story = Story::of(&["ops", "boss"]);
    story.silent = 1..9;
    let looks = [vec!["4", "4 7"], times(9, &["4!"])].concat();
    let told = story.play(1, &looks);
    assert_eq!(told, ["9 ops raised +4", "9 boss raised +4"]);
}

#[test]
fn acknowledged_problem_may_flap_but_not_get_worse() {
    let mut story = Story::of(&["ops"]);
    story.notify.remind_every = Some(Duration::from_secs(300));
    story.play(1, &["4 7"]);
    story.acknowledge();
    let looks = [times(9, &["4 7"]), vec!["7", "4 7", "4! 7"]].concat();
    assert_eq!(story.play(2, &looks), ["13 ops updated +4 =7"]);
}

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
fn new_recipient_gets_the_current_status() {
    let mut story = Story::of(&["ops"]);
    story.play(1, &["4"]);
    story.recipients = vec![somebody("boss"), somebody("new")];
    assert_eq!(story.play(2, &["4", "4"]), ["2 new raised +4"]);
}

#[test]
fn flapping_problem_stays_open_until_it_is_stable() {
    let flaps = [times(30, &["4", ""]), times(99, &[""])].concat();
    let told = Story::of(&["ops"]).play(1, &flaps);
    assert_eq!(told, ["1 ops raised +4", "120 ops cleared -4"]);

    // This holds even if each failure is shorter than the hold.
    let mut story = Story::of(&["ops"]);
    story.hold = 6;
    assert_eq!(story.play(1, &times(30, &["4", ""])), ["5 ops raised +4"]);
}

/// This happens in an upgrade that restarts one host after the other.
#[test]
fn failures_that_follow_each_other_are_few_mails() {
    let looks = (1..=20).flat_map(|number| {
        let down: Look = number.to_string().leak();
        [vec![down; 3], vec![""; 5]].concat()
    });
    let looks = [looks.collect(), times(60, &[""])].concat();
    let told = Story::of(&["ops"]).play(1, &looks);
    // The first two failures are reported one by one, and of the others the first after each hour.
    assert_eq!(
        minutes(&told),
        ["1", "7", "9", "15", "17", "81", "145", "216"],
        "{told:?}"
    );
}

fn minutes(told: &[String]) -> Vec<&str> {
    told.iter()
        .map(|mail| mail.split(' ').next().unwrap())
        .collect()
}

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

#[test]
fn reminders_come_ever_more_rarely() {
    let mut story = Story::of(&["ops"]);
    story.notify.remind_every = Some(Duration::from_secs(3600));
    let told = story.play(1, &times(500, &["4"]));
    assert_eq!(minutes(&told), ["1", "61", "181", "421"]);
}

#[test]
fn storm_is_a_few_mails_an_hour() {
    let mut story = Story::of(&["ops"]);
    let mut wrong = String::new();
    let told: Vec<i64> = (1..300_i64)
        .filter(|minute| {
            wrong += &format!("{minute} ");
            !story.minute(*minute, wrong.clone().leak()).is_empty()
        })
        .collect();
    // Promise 2 leaves no room for fewer.
    assert!(told.windows(2).all(|it| it[1] - it[0] <= 15), "{told:?}");
    assert!(told.windows(13).all(|it| it[12] - it[0] >= 60), "{told:?}");
    assert!(told.len() < 35, "{told:?}");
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

#[test]
fn silenced_problem_that_was_resolved_neither_lasts_nor_returns() {
    let mut story = Story::of(&["ops"]);
    let told = story.play(1, &["4 9", "9"]);
    assert_eq!(told, ["1 ops raised +4 +9"]);
    assert_eq!(
        story.play(3, &times(70, &["9"])),
        ["62 ops updated =9 -4"],
        "a part is back"
    );
    story.silent = 80..90;
    let looks = [vec!["4 9"], times(4, &["4"])].concat();
    assert_eq!(story.play(80, &looks), ["84 ops cleared -9"]);
    assert!(story.play(85, &times(100, &[""])).is_empty());
}

#[test]
fn no_recipient_gets_an_all_clear_for_what_was_never_reported_to_them() {
    let mut story = Story::of(&["boss"]);
    assert_eq!(story.play(1, &["4!"]), ["1 boss raised +4"]);
    assert!(story.play(2, &["4! 5", "4! 5"]).is_empty());
    assert!(story.play(4, &times(200, &["4!"])).is_empty());
}

#[test]
fn recipient_who_was_missing_by_mistake_gets_the_all_clear_later() {
    let mut story = Story::of(&["ops", "ann"]);
    assert_eq!(story.play(1, &["4"]).len(), 2);
    let ann = story.recipients.pop();
    story.is_complete = false;
    assert_eq!(story.play(2, &times(4, &[""])), ["5 ops cleared -4"]);
    story.recipients.extend(ann);
    story.is_complete = true;
    assert_eq!(story.play(6, &["", ""]), ["6 ann cleared -4"]);
    let outage = &story.state.cluster.topics[&Topic::Outage];
    assert!(outage.incident.is_none());
}
