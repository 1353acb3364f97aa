//! Stories about who gets a message in which minute, and whom it wakes. Minute 0 is midnight.

use std::collections::BTreeSet;
use std::ops::RangeBounds;
use std::thread;

use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};

use super::site::{Site, World};
use crate::delivery::webhook::{Service, read_with_line_breaks};
use crate::support::consul::Request;
use crate::support::relay::Mail;

/// A name and further keys. A format of webhooks as the name makes the recipient such a webhook.
pub(super) type Recipient = (&'static str, &'static str);

pub(super) const OPS: Recipient = ("ops", "");
pub(super) const REPEATING_OPS: Recipient = ("ops", "repeat = \"15m\"");
/// Has quiet hours until [`MORNING`].
pub(super) const SLEEPER: Recipient = ("sleeper", "quiet_hours = \"22:00-07:00\"");
pub(super) const SECOND: Recipient = ("second", "after = \"20m\"");
pub(super) const PHONE: Recipient = ("ntfy", "");
pub(super) const PAGER: Recipient = ("pagerduty", "severity = \"critical\"");
pub(super) const PROGRAM: Recipient = ("json", "");

pub(super) const MORNING: i64 = 7 * 60;
pub(super) const DAY: i64 = 24 * 60;

struct Message {
    minute: i64,
    to: String,
    rings: bool,
    /// The `Message-ID` of a mail.
    id: Option<String>,
    /// The subject and the text.
    text: String,
}

pub(super) struct Crew {
    pub site: Site,
    midnight: Timestamp,
    webhooks: Vec<(&'static str, Service)>,
    messages: Vec<Message>,
    open_pages: BTreeSet<String>,
}

impl Crew {
    pub(super) fn of(recipients: &[Recipient]) -> Crew {
        Crew::at(Site::new(), recipients)
    }

    /// Replaces the recipients of this site, and plays minute 0.
    pub(super) fn at(mut site: Site, recipients: &[Recipient]) -> Crew {
        site.cluster.recipients(&[]);
        let mut webhooks = Vec::new();
        for &(name, keys) in recipients {
            if [PHONE.0, PAGER.0, PROGRAM.0, "slack"].contains(&name) {
                let service = Service::start(name);
                let section = service.recipient(&site.cluster) + keys;
                site.cluster.recipient_from_toml(&section);
                webhooks.push((name, service));
            } else {
                site.cluster
                    .recipient_with(&format!("{name}@example.org"), keys);
            }
        }
        let today = site.cluster.now().to_zoned_datetime(TimeZone::UTC);
        let midnight = today.tomorrow().unwrap().start_of_day().unwrap();
        let mut crew = Crew {
            site,
            midnight: midnight.timestamp(),
            webhooks,
            messages: Vec::new(),
            open_pages: BTreeSet::new(),
        };
        crew.wait([0]);
        crew
    }

    /// Makes a change just before the first of these minutes, and runs a pass in each of them.
    pub(super) fn play(
        &mut self,
        minutes: impl IntoIterator<Item = i64>,
        change: impl FnOnce(&mut World),
    ) {
        let mut change = Some(change);
        for minute in minutes {
            let before = self.midnight + SignedDuration::from_mins(minute - 1);
            let pause = before.duration_since(self.site.cluster.now());
            assert!(pause.as_secs() >= 0, "minute {minute} is over");
            self.site.cluster.advance_time(pause);
            self.site.play(1, |world| {
                world.cluster.now = before;
                if let Some(change) = change.take() {
                    change(world);
                }
            });
            self.collect_messages(minute);
        }
    }

    /// Runs a pass in each of these minutes.
    pub(super) fn wait(&mut self, minutes: impl IntoIterator<Item = i64>) {
        self.play(minutes, |_| {});
    }

    /// Runs a command, such as `ack osd.4`, which must succeed.
    #[track_caller]
    pub(super) fn run(&self, command: &str) {
        let words: Vec<&str> = command.split(' ').collect();
        self.site.cluster.run(&words).exits(0);
    }

    /// Returns the minute of each message to this recipient.
    pub(super) fn told(&self, who: Recipient, minutes: impl RangeBounds<i64>) -> Vec<i64> {
        self.messages(who, minutes).map(|it| it.minute).collect()
    }

    /// Returns the minute of each message to this recipient that asks to ring.
    pub(super) fn rung(&self, who: Recipient, minutes: impl RangeBounds<i64>) -> Vec<i64> {
        let loud = self.messages(who, minutes).filter(|it| it.rings);
        loud.map(|it| it.minute).collect()
    }

    /// Returns the subjects and texts of the messages to this recipient, in one line.
    pub(super) fn text(&self, who: Recipient, minutes: impl RangeBounds<i64>) -> String {
        let words = self
            .messages(who, minutes)
            .flat_map(|it| it.text.split_whitespace());
        words.collect::<Vec<_>>().join(" ")
    }

    pub(super) fn lines(&self, who: Recipient, minutes: impl RangeBounds<i64>) -> Vec<&str> {
        self.messages(who, minutes)
            .flat_map(|it| it.text.lines())
            .collect()
    }

    pub(super) fn ids(&self, who: Recipient, minutes: impl RangeBounds<i64>) -> Vec<&str> {
        let messages = self.messages(who, minutes);
        messages.filter_map(|it| it.id.as_deref()).collect()
    }

    pub(super) fn has_open_page(&self) -> bool {
        !self.open_pages.is_empty()
    }

    fn messages(
        &self,
        (name, _): Recipient,
        minutes: impl RangeBounds<i64>,
    ) -> impl Iterator<Item = &Message> {
        let all = self.messages.iter();
        all.filter(move |it| it.to == name && minutes.contains(&it.minute))
    }

    fn collect_messages(&mut self, minute: i64) {
        let mails = self.site.cluster.relay.take_mails();
        self.messages
            .extend(mails.iter().map(|it| read_mail(minute, it)));
        for (format, service) in &self.webhooks {
            for request in service.take() {
                self.messages.push(if *format == PAGER.0 {
                    read_page(minute, &request, &mut self.open_pages)
                } else {
                    read_post(minute, format, &request)
                });
            }
        }
    }
}

impl Drop for Crew {
    fn drop(&mut self) {
        if thread::panicking() {
            println!("===== messages");
            for it in &self.messages {
                let sound = if it.rings { "rings" } else { "silent" };
                println!("minute {} to {}, {sound}: {}", it.minute, it.to, it.text);
            }
        }
    }
}

fn read_mail(minute: i64, mail: &Mail) -> Message {
    Message {
        minute,
        to: mail.to[0].replace("@example.org", ""),
        rings: mail.header("X-Priority").is_some_and(|it| it == "1"),
        id: Some(mail.id()),
        text: format!("{} {}", mail.subject(), mail.text()),
    }
}

fn read_post(minute: i64, format: &str, request: &Request) -> Message {
    let (subject, text) = read_with_line_breaks(format, request);
    Message {
        minute,
        to: format.to_owned(),
        rings: request
            .headers
            .get("x-priority")
            .is_some_and(|it| it == "urgent"),
        id: None,
        text: format!("{subject} {text}"),
    }
}

fn read_page(minute: i64, request: &Request, open: &mut BTreeSet<String>) -> Message {
    let event = request.json();
    let [action, key] = ["event_action", "dedup_key"].map(|it| event[it].as_str().unwrap());
    match action {
        "trigger" => _ = open.insert(key.to_owned()),
        "resolve" => _ = open.remove(key),
        _ => {}
    }
    Message {
        minute,
        to: PAGER.0.to_owned(),
        rings: action == "trigger",
        id: None,
        text: format!("{action} {key}"),
    }
}
