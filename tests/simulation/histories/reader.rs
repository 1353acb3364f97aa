//! A recipient who reads the mails and believes them.
//!
//! [`Reader`] compares the mails with the [`World`], and knows nothing of petanotify's state. These
//! rules apply:
//!
//! - The last mail says what is wrong now.
//! - When a node is down, its OSDs are down, too.
//! - The line `Clients:` is true when the mail is written. Later, the harm may be smaller, because
//!   no mail is sent only for that. It may not be greater for longer than a pass.
//! - A warning that only explains known harm, such as requests that wait, needs no mail and no name
//!   in a mail.
//! - Each kind of harm that the last mail does not have is news (promise 1).
//! - After an all-clear, harm is news. It may come from a failure that was silenced.
//! - Harm that comes back an hour after the last mail is news.
//! - Whoever was told to act now hears when that is over, and the all-clear, even at night
//!   (promise 4).
//! - An OSD and its node that fail together are one failure. A mail about the OSD is enough.
//! - A mail lists ten lines of each kind and only counts the others. These count as known.
//! - What came and went, and now stays down, is news.
//! - A failure is over after 3 minutes, or after an hour if it comes back often.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt;

use petanotify::config::{Recipient, Severity};
use petanotify::mail::render::webhook_message::WebhookMessage;
use petanotify::mail::{Notification, SenderSettings};
use petanotify::notify::queue::MailKind;

use super::world::{Harm, Thing, World};

/// An hour, in passes.
const HOUR: i64 = 6;

type Names = BTreeSet<Thing>;

#[derive(Debug, Clone)]
pub(super) struct Mail {
    id: String,
    subject: String,
    kind: MailKind,
    harm: Harm,
    is_urgent: bool,
    is_takeover: bool,
    /// Set if the mail only counts some of the things.
    is_cut: bool,
    new: Names,
    still: Names,
    eased: Names,
    resting: Names,
    over: Names,
    /// Set if the mail says that checks work again.
    sees_again: bool,
    /// Set if an earlier pass wanted to send the mail.
    waited: bool,
    /// Set if petanotify cannot know that the mail arrived.
    in_doubt: bool,
}

impl Mail {
    pub(super) fn of(
        notice: &Notification<'_>,
        sender: &SenderSettings,
        waited: bool,
        in_doubt: bool,
    ) -> Self {
        let WebhookMessage {
            subject,
            text,
            flowing_text,
            kind,
            is_takeover,
            ..
        } = WebhookMessage::new(notice, sender);
        let mut mail = Mail {
            id: notice.message_id(),
            subject,
            kind: kind.unwrap(),
            harm: Harm::None,
            is_urgent: text.contains("yes, now"),
            is_takeover,
            is_cut: text.contains("more: petanotify status") || text.contains(" more host"),
            new: Names::new(),
            still: Names::new(),
            eased: Names::new(),
            resting: Names::new(),
            over: Names::new(),
            sees_again: false,
            waited,
            in_doubt,
        };
        mail.harm = Harm::said(&text);
        // Only the table marks what is new, and only if something in it is not.
        let diff = &notice.diff;
        let [news, known, ended] = [&diff.new, &diff.unchanged, &diff.resolved].map(|problems| {
            let texts: Vec<String> = problems
                .iter()
                .map(|(entity, _)| entity.to_string())
                .collect();
            names(&texts.join(" ")).collect::<Names>()
        });
        for block in flowing_text.split("\n\n") {
            let (heading, rows) = block.split_once('\n').unwrap_or((block, ""));
            let (list, rows) = match heading {
                "Down:" => {
                    mail.read_table(rows, [&news, &known]);
                    continue;
                }
                "In Ceph's words:" => {
                    let is_new = |it: &Thing| matches!(it, Thing::Health(_)) && news.contains(it);
                    mail.new.extend(names(rows).filter(is_new));
                    continue;
                }
                "Still wrong:" => (&mut mail.still, rows),
                "Still wrong, but no longer critical:" => (&mut mail.eased, rows),
                "Solved for now:" => (&mut mail.resting, rows),
                "Solved:" => {
                    // "Ceph's monitors answer again", "petanotify can check health again"
                    let checks = ["monitors answer", "can check"];
                    mail.sees_again = checks.iter().any(|it| rows.contains(it));
                    // Good news is said in words, without Ceph's code.
                    if rows.contains("clients no longer wait") {
                        let codes = ended.iter().filter(|it| matches!(it, Thing::Health(_)));
                        mail.over.extend(codes);
                    }
                    (&mut mail.over, rows)
                }
                _ if heading.ends_with(':') || heading.starts_with("Urgent:") => continue,
                // These answers had no room above the steps.
                _ if heading.starts_with("Also:") => continue,
                // It names what the silence covers, which may be well or known.
                _ if heading.starts_with("Silence ") => continue,
                _ => (&mut mail.new, block),
            };
            list.extend(names(rows));
        }
        // This is the last word on what no longer concerns the reader, even if it is only resting.
        for (entity, _) in &diff.eased {
            let name = entity.to_string();
            let things = names(&name).filter(|it| mail.resting.remove(it));
            mail.eased.extend(things.collect::<Vec<_>>());
        }
        mail
    }

    fn read_table(&mut self, rows: &str, [news, known]: [&Names; 2]) {
        let mut host = "";
        for row in rows.lines() {
            host = row
                .split_whitespace()
                .next()
                .filter(|it| it.starts_with("node"))
                .unwrap_or(host);
            // The first brackets after the names have the mark.
            let what = row.rsplit("  ").next().unwrap();
            let mark = what.split(['(', ')']).nth(1).unwrap_or("");
            let osds = names(row).filter(|it| matches!(it, Thing::Osd(_)));
            for thing in osds.chain(names(host).filter(|_| row.contains("the whole node"))) {
                let list = match mark {
                    "silenced" | "under maintenance" | "not reported yet" => continue,
                    "no longer critical" => &mut self.eased,
                    // The OSDs of a node share its mark.
                    "new" if matches!(thing, Thing::Node(_)) || !row.contains("the whole node") => {
                        &mut self.new
                    }
                    _ if news.contains(&thing) => &mut self.new,
                    // It may be silenced, and is then news only as a part of its node.
                    _ if matches!(thing, Thing::Osd(_))
                        && row.contains("the whole node")
                        && !known.contains(&thing) =>
                    {
                        continue;
                    }
                    _ => &mut self.still,
                };
                list.insert(thing);
            }
        }
    }

    /// Returns what the mail says is wrong.
    fn lasting(&self) -> impl Iterator<Item = &Thing> {
        self.new.iter().chain(&self.still).chain(&self.resting)
    }

    /// Returns whether the mail names a thing, or its node.
    fn names(&self, thing: &Thing) -> bool {
        let others = self.eased.iter().chain(&self.over);
        let mut named = self.lasting().chain(others);
        let node = match thing {
            Thing::Osd(osd) => Thing::Node(*osd),
            other => *other,
        };
        named.any(|other| other == thing || *other == node)
    }

    /// Returns what the subject says is down.
    fn said_down(&self) -> Names {
        // "still: node down: node4; node5 up again"
        let parts = self
            .subject
            .split("; ")
            .filter(|part| !part.ends_with(" up again"));
        let subject = &parts.collect::<Vec<_>>().join(" ");
        let is_over = self.kind == MailKind::Cleared;
        let is_down = !is_over && subject.contains(" down");
        names(if is_down { subject } else { "" }).collect()
    }
}

/// Returns the things that a text names. In "osd.4 on node4", the node is only a place.
fn names(text: &str) -> impl Iterator<Item = Thing> {
    let words = text
        .split(|c: char| c.is_whitespace() || ",:;()".contains(c))
        .filter(|word| !word.is_empty());
    let mut things = Vec::new();
    let mut is_place = false;
    for word in words {
        let word = word.trim_end_matches('.');
        is_place = word == "on" || (is_place && word.starts_with("node"));
        let number = |of: &str| word.strip_prefix(of)?.parse().ok();
        if let Some(range) = word.strip_prefix("osd.") {
            let (first, last) = range.split_once('-').unwrap_or((range, range));
            let osds = first.parse().unwrap()..=last.parse().unwrap();
            things.extend(osds.map(Thing::Osd));
        }
        things.extend(number("CODE_").map(Thing::Health));
        things.extend(number("node").filter(|_| !is_place).map(Thing::Node));
    }
    things.into_iter()
}

impl Mail {
    /// Counts the machines on which something is down, and those that are down as a whole.
    fn machines_down(&self, world: &World) -> (usize, usize) {
        let machines: BTreeSet<_> = self
            .new
            .iter()
            .chain(&self.still)
            .filter_map(|thing| match thing {
                Thing::Node(number) | Thing::Osd(number) => Some(*number),
                Thing::Health(_) => None,
            })
            .collect();
        let whole = machines
            .iter()
            .filter(|it| world.is_down(Thing::Node(**it)));
        (machines.len(), whole.count())
    }
}

impl fmt::Display for Mail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Mail {
            subject,
            kind,
            harm,
            new,
            still,
            eased,
            resting,
            over,
            ..
        } = self;
        write!(f, "{} \"{subject}\" {harm:?} +{new:?} ", kind.as_str())?;
        write!(f, "={still:?} ~{eased:?} ?{resting:?} -{over:?}")
    }
}

/// How often a thing has failed, and how often it got worse.
type Count = (usize, usize);

pub(super) struct Reader {
    name: String,
    severity: Severity,
    sleeps: bool,
    hold: i64,
    mails: usize,
    /// The `Message-ID` of each mail, and its `in_doubt`.
    mailbox: HashMap<String, bool>,
    /// What is wrong according to the last mail.
    wrong: Names,
    /// The harm to clients according to the last mail.
    harm: Harm,
    /// Set if the last mail said to act now.
    is_urgent: bool,
    /// See [`Mail::machines_down`], for the last mail.
    machines_down: (usize, usize),
    /// Set if a mail has taken back "now", and no all-clear has followed.
    was_relieved: bool,
    /// The pass of the last mail.
    last: i64,
    /// Set if petanotify does not know whether the last mail arrived.
    in_doubt: bool,
    /// The warnings that only explained known harm when the last mail was written.
    symptoms: Names,
    /// What the last mail may have counted without a name.
    counted: Names,
    /// Everything that failed before the last mail.
    before: Names,
    /// The counts when a mail last said that a thing is wrong.
    told: BTreeMap<Thing, Count>,
    /// The counts when a mail last said that a thing is over.
    ended: BTreeMap<Thing, Count>,
    /// Whether the reader misses a failure or its end, and for how many passes.
    late: BTreeMap<Thing, (bool, i64)>,
    /// How many passes the harm has been greater than the reader knows.
    late_harm: i64,
    /// Failures that should have been reported.
    unheard: Names,
    pub(super) faults: Vec<String>,
}

impl Reader {
    pub(super) fn new(recipient: &Recipient, hold: i64) -> Self {
        Reader {
            name: recipient.address.to_string(),
            severity: recipient.severity,
            sleeps: recipient.quiet_hours.is_some(),
            hold,
            mails: 0,
            mailbox: HashMap::new(),
            wrong: Names::new(),
            harm: Harm::None,
            is_urgent: false,
            machines_down: (0, 0),
            was_relieved: false,
            last: 0,
            in_doubt: false,
            symptoms: Names::new(),
            counted: Names::new(),
            before: Names::new(),
            told: BTreeMap::new(),
            ended: BTreeMap::new(),
            late: BTreeMap::new(),
            late_harm: 0,
            unheard: Names::new(),
            faults: Vec::new(),
        }
    }

    /// Forgets everything. If the recipient is added again, all is news.
    pub(super) fn forget(&mut self) {
        self.mailbox.clear();
        self.wrong.clear();
        (self.harm, self.is_urgent, self.was_relieved) = (Harm::None, false, false);
        self.symptoms.clear();
        self.counted.clear();
        self.before.clear();
        self.told.clear();
        self.ended.clear();
        self.late.clear();
        self.late_harm = 0;
        self.unheard.clear();
    }

    fn fault(&mut self, what: impl fmt::Display) {
        self.faults.push(format!("{}: {what}", self.name));
    }

    /// Returns whether the reader knows of this failure or of its cause.
    fn knows(&self, thing: Thing, world: &World) -> bool {
        self.wrong.contains(&thing)
            || self.symptoms.contains(&thing)
            || self.counted.contains(&thing)
            || match thing {
                Thing::Osd(osd) => self.wrong.contains(&Thing::Node(osd)),
                Thing::Node(node) => {
                    let osd = Thing::Osd(node);
                    self.wrong.contains(&osd) && world.failed_together(thing, osd)
                }
                Thing::Health(_) => false,
            }
            || world.is_symptom(thing) && self.harm >= Harm::Waiting
    }

    /// Returns whether the failure has lasted long enough for a mail. OSDs get one more pass, to
    /// start after their node.
    fn counts(&self, thing: Thing, world: &World) -> bool {
        let grace = i64::from(matches!(thing, Thing::Osd(_)));
        let seen = world.seen.get(&thing);
        seen.is_some_and(|seen| *seen > self.hold + grace)
    }

    pub(super) fn read(&mut self, pass: i64, mail: &Mail, world: &mut World, is_night: bool) {
        if let Some(in_doubt) = self.mailbox.insert(mail.id.clone(), mail.in_doubt) {
            // Mail servers drop a second mail with the same `Message-ID`.
            if !in_doubt {
                self.fault(format_args!("{pass}: it has the id of another: {mail}"));
            }
            return;
        }
        self.mails += usize::from(!mail.in_doubt && mail.kind != MailKind::Reminder);
        for what in self.compare(mail, world) {
            self.fault(format_args!("{pass}: {what}: {mail}"));
        }
        if !world.blind && !mail.in_doubt {
            for what in self.check(mail, world, is_night) {
                self.fault(format_args!("{pass}: {what}: {mail}"));
            }
        }
        self.counted
            .extend(self.wrong.iter().chain(world.wrong.keys()));
        self.counted.retain(|_| mail.is_cut);
        self.wrong = mail.lasting().copied().collect();
        self.harm = match mail.kind {
            MailKind::Cleared => Harm::None,
            _ => mail.harm,
        };
        self.was_relieved =
            mail.kind != MailKind::Cleared && (self.was_relieved || self.is_relief(mail));
        self.is_urgent = mail.is_urgent;
        self.last = pass;
        self.machines_down = mail.machines_down(world);
        self.in_doubt = mail.in_doubt;
        let symptoms = world
            .was
            .iter()
            .filter(|(_, severity)| **severity == Severity::Critical);
        self.symptoms = symptoms.map(|(thing, _)| *thing).collect();
        self.before.extend(world.failed.keys());
        self.told
            .extend(mail.lasting().map(|thing| (*thing, world.count(*thing))));
        // "A part is solved: after an hour" counts from the last mail that had it as resting.
        self.late.retain(|thing, _| !mail.resting.contains(thing));
        // If something was solved for now, its next failure is news.
        self.told.retain(|thing, _| !mail.resting.contains(thing));
        if !mail.in_doubt {
            let over = mail.over.iter().map(|thing| (*thing, world.count(*thing)));
            self.ended.extend(over);
        }
        let unheard = std::mem::take(&mut self.unheard).into_iter();
        // This mail reported some of them. Others are silenced now, or failed again and are still
        // too new.
        let unheard = unheard.filter(|thing| {
            let is_new = world.wrong.contains_key(thing) && !self.counts(*thing, world);
            !mail.is_cut
                && !mail.names(thing)
                && world.matters(*thing)
                && !is_new
                && !self.knows(*thing, world)
        });
        self.unheard = unheard.collect();
        for thing in &mail.over {
            world.acknowledged.remove(thing);
        }
    }

    /// petanotify was killed before it sent a mail.
    pub(super) fn lose(&mut self) {
        self.in_doubt = true;
    }

    /// Returns whether the mail calls more machines down than the last one did.
    fn is_larger(&self, mail: &Mail, world: &World) -> bool {
        let (machines, nodes) = mail.machines_down(world);
        machines > self.machines_down.0 || nodes > self.machines_down.1
    }

    /// Returns whether the mail has something that has failed again since the last one.
    fn has_return(&self, mail: &Mail, world: &World) -> bool {
        let mut known = mail.still.iter();
        known.any(|it| self.told.get(it) != Some(&world.count(*it)) && !world.is_spared(*it, false))
    }

    fn is_relief(&self, mail: &Mail) -> bool {
        self.is_urgent && !mail.is_urgent
    }

    fn is_harm_news(&self, mail: &Mail, world: &World) -> bool {
        let is_back = world.grew > self.last && world.pass - self.last >= HOUR;
        mail.harm > Harm::None && (mail.harm != self.harm || is_back)
    }

    /// Returns what in a mail contradicts the mails before.
    fn compare(&self, mail: &Mail, world: &World) -> Vec<&'static str> {
        let mut wrong = Vec::new();
        // petanotify does not know which mail was the last one.
        if self.in_doubt {
            return wrong;
        }
        let is_strange = |thing: &&Thing| !self.knows(**thing, world);
        if mail.still.iter().any(|thing| is_strange(&thing)) {
            wrong.push("it says \"still\" of what is new");
        }
        let is_left_out = |thing: &Thing| {
            let is_well = !world.is_down(*thing) && !world.blind;
            is_well && !mail.is_cut && !mail.names(thing) && !matches!(thing, Thing::Health(_))
        };
        if self.wrong.iter().any(is_left_out) {
            wrong.push("it leaves out what is well again");
        }
        let is_known = |thing: &Thing| {
            self.wrong.contains(thing) && self.told.get(thing) == Some(&world.count(*thing))
        };
        if mail.new.iter().any(is_known) {
            wrong.push("it calls new what is known");
        }
        let is_repeated = |thing: &Thing| {
            !self.wrong.contains(thing) && self.ended.get(thing) == Some(&world.count(*thing))
        };
        if mail.over.iter().any(is_repeated) {
            wrong.push("it reports the end again");
        }
        let is_theirs = |thing: &Thing| {
            self.wrong.contains(thing)
                || self.before.contains(thing)
                || world.was.get(thing) >= Some(&self.severity)
        };
        let is_empty = mail.new.is_empty()
            && !self.has_return(mail, world)
            && (self.is_urgent || !mail.is_urgent)
            && mail.eased.is_empty()
            && !mail.sees_again
            && !mail.over.iter().any(is_theirs)
            && mail.harm == self.harm
            && !self.is_harm_news(mail, world)
            && !self.is_relief(mail)
            && !self.is_larger(mail, world);
        if mail.kind == MailKind::Updated && is_empty && !mail.waited {
            wrong.push("it reports nothing");
        }
        wrong
    }

    /// Returns what in a mail is false or no reason for a mail.
    fn check(&self, mail: &Mail, world: &World, is_night: bool) -> Vec<&'static str> {
        let mut wrong = Vec::new();
        if mail.said_down().iter().any(|thing| !world.is_down(*thing)) {
            wrong.push("its subject calls down what is up");
        }
        if mail.over.iter().any(|thing| world.is_down(*thing)) {
            wrong.push("it is not back");
        }
        if mail.harm != world.harm() {
            wrong.push("clients fare otherwise");
        }
        let lasts = |thing: &&Thing| world.matters(**thing) && self.counts(**thing, world);
        let mut lasting = world.wrong.keys().filter(lasts);
        if mail.kind == MailKind::Cleared && lasting.any(|it| world.severity(*it) >= self.severity)
        {
            wrong.push("not all is well");
        }
        let is_urgent = |thing: &Thing| {
            world
                .was
                .get(thing)
                .copied()
                .max(Some(world.severity(*thing)))
                == Some(Severity::Critical)
        };
        let is_over = mail.kind == MailKind::Cleared;
        let mut urgent = mail.new.iter().chain(mail.over.iter().filter(|_| is_over));
        let is_worse = self.is_harm_news(mail, world)
            || (is_over && (self.harm > Harm::None || self.was_relieved || world.grew > self.last));
        // If the last mail may be lost, petanotify may repeat it.
        let is_awake =
            !self.sleeps || !is_night || self.in_doubt || (mail.is_takeover && self.is_urgent);
        if !is_awake && !is_worse && !self.is_relief(mail) && !urgent.any(is_urgent) {
            wrong.push("it wakes them");
        }
        let is_first = mail.kind == MailKind::Raised;
        let is_reminder = mail.kind == MailKind::Reminder;
        let named = mail.new.iter();
        let symptoms = world.wrong.keys().filter(|it| world.is_symptom(**it));
        let known = mail.still.iter().chain(symptoms);
        let mut named = named.chain(known.filter(|_| is_reminder));
        let is_spared = |it: &Thing| world.is_down(*it) && world.is_spared(*it, is_first);
        let is_better = !mail.over.is_empty() || !mail.eased.is_empty() || mail.sees_again;
        let is_bad = !is_better && !self.is_relief(mail) && !mail.new.is_empty();
        let is_news = self.is_harm_news(mail, world) || self.has_return(mail, world);
        if is_bad && !is_news && !mail.waited && !mail.is_takeover && named.all(is_spared) {
            wrong.push("they are to be spared that");
        }
        wrong
    }

    /// Checks that the reader believes the truth, or did so a short time ago.
    pub(super) fn judge(&mut self, pass: i64, world: &World, is_reached: bool, is_night: bool) {
        let is_asleep = self.sleeps && is_night;
        let things: Vec<Thing> = world.failed.keys().copied().collect();
        for thing in things {
            if world.is_silent(thing) || world.severity(thing) < self.severity {
                self.unheard.remove(&thing);
            }
            let is_wrong = world.wrong.contains_key(&thing);
            let is_due = is_wrong
                && world.severity(thing) >= self.severity
                && world.matters(thing)
                && !world.blind
                && !self.knows(thing, world);
            if is_due && self.counts(thing, world) {
                self.unheard.insert(thing);
            }
            let is_critical = world.severity(thing) == Severity::Critical;
            let is_missed = is_due && (!is_asleep || is_critical);
            let is_stale = self.wrong.contains(&thing) && !world.is_down(thing) && !is_asleep;
            let (missed, late) = self.late.entry(thing).or_default();
            if !(is_missed || is_stale) || !is_reached || world.blind {
                *late = 0;
            } else if *missed == is_missed {
                *late += 1;
            } else {
                *late = 1;
            }
            *missed = is_missed;
            let patience = HOUR + 2 + if is_missed { self.hold } else { HOUR };
            if *late > patience {
                let what = if is_missed { "wrong" } else { "well" };
                self.fault(format_args!(
                    "{pass}: they do not know that it is {what}: {thing:?}"
                ));
            }
        }
        self.judge_harm(pass, world, is_reached);
    }

    /// Checks that the reader knows of greater harm at once.
    fn judge_harm(&mut self, pass: i64, world: &World, is_reached: bool) {
        let is_any_theirs = world.wrong.keys().any(|thing| {
            world.matters(*thing)
                && self.counts(*thing, world)
                && world.severity(*thing) >= self.severity
        });
        let is_worse = world.harm() > self.harm && is_any_theirs;
        self.late_harm = if is_worse && is_reached {
            self.late_harm + 1
        } else {
            0
        };
        if self.late_harm > 1 {
            let told = self.harm;
            let is = world.harm();
            self.fault(format_args!(
                "{pass}: clients: {is:?}, they believe {told:?}"
            ));
        }
    }

    pub(super) fn end(&mut self, most: usize) {
        if !self.wrong.is_empty() || self.harm > Harm::None {
            let what = format!("never hears the end of {:?} {:?}", self.wrong, self.harm);
            self.fault(what);
        }
        if !self.unheard.is_empty() {
            self.fault(format!("never hears of {:?}", self.unheard));
        }
        if self.mails > most {
            self.fault(format!("gets too many mails: {}", self.mails));
        }
    }
}
