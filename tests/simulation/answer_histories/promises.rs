//! Judges one recipient's mails by the five promises of the README.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use petanotify::config::{Recipient, Severity};

use super::account::{Fault, ensure};
use super::answers::Answers;
use super::claims::Claim;
use super::exceptions::{HOUR, USUAL_PASSES};
use super::ledger::{Ledger, Thing};
use super::reader::is_asleep;
use super::story::Minute;
use super::texts::Mail;
use super::times::named_as_wrong;
use super::truth::{Sight, Stop, Truth};
use super::world::World;

/// Promise 1 is due in this pass, counted from the first that shows the stop.
const URGENT_BY: Minute = 3;

/// Promise 2 is due when so many minutes have passed.
const NAMED_WITHIN: Minute = 15;

/// Promise 5: what fails again within this time of its all-clear continues the thread.
const THREAD_CONTINUES: Minute = 2 * HOUR;

const MOST_MAILS_IN_AN_HOUR: usize = 12;

/// The topic of everything but full storage.
const OUTAGE: &str = "outage";

/// What is so in one pass.
#[derive(Clone, Copy)]
pub(super) struct Moment<'a> {
    pub world: &'a World,
    pub truth: &'a Truth,
    pub ledger: &'a Ledger,
    /// When an event has last happened, or the truth has changed.
    pub last_change: Minute,
}

/// What a recipient keeps of a mail.
#[derive(Debug)]
struct Letter {
    at: Minute,
    topic: String,
    thread: String,
    subject: String,
    is_all_clear: bool,
    is_urgent: bool,
    claims: Vec<Claim>,
    wrong: BTreeSet<Thing>,
    /// Those of `wrong` that are failures of their own, and not silenced.
    causes: BTreeSet<Thing>,
    /// Set if it has the heading "Solved".
    has_solved: bool,
    /// Set if the recipient has asked for it by `repeat`.
    is_call: bool,
}

impl Letter {
    fn of(mail: &Mail, world: &World) -> Self {
        let wrong = named_as_wrong(&mail.text.details);
        let is_cause = |thing: &Thing| match *thing {
            Thing::Availability | Thing::Copies => false,
            // A mail also names what makes it urgent, even if that has the other thread.
            Thing::Storage
            | Thing::Usage
            | Thing::NearlyFull
            | Thing::BackfillFull
            | Thing::Full
            | Thing::Writes => mail.topic() != OUTAGE,
            _ if mail.topic() != OUTAGE => false,
            // A mail about something else quotes even a gap that is too short for an alert.
            Thing::Figures => mail.subject.contains("manager"),
            Thing::Node(number) => !world.is_silenced(number - 1),
            Thing::Osd(id) => {
                let node = world.osds[id].node;
                !world.is_silenced(node) && !wrong.contains(&Thing::Node(node + 1))
            }
            _ => true,
        };
        let answers = mail.text.answers.as_ref().ok();
        Letter {
            at: world.now,
            topic: mail.topic().to_owned(),
            thread: mail.thread.clone(),
            subject: mail.subject.clone(),
            is_all_clear: mail.is_all_clear,
            is_urgent: answers.is_some_and(Answers::is_urgent),
            claims: answers.map(|it| it.claims.clone()).unwrap_or_default(),
            causes: wrong.iter().copied().filter(is_cause).collect(),
            wrong,
            is_call: mail.is_call,
            has_solved: mail.text.details.iter().any(|it| it == "Solved:"),
        }
    }

    fn says(&self, stop: Stop) -> bool {
        let thing = match stop {
            Stop::Blocked => Thing::Availability,
            Stop::Paused => Thing::Pause,
            Stop::WritesRefused => Thing::Writes,
            Stop::Hanging => Thing::Requests,
            Stop::FileSystem => Thing::FileSystem,
            Stop::NoMonitor => Thing::AllMonitors,
        };
        self.is_urgent
            && (self.wrong.contains(&thing) || self.claims.iter().any(|it| it.covers(stop)))
    }

    /// A node stands for its OSDs, and all of its OSDs stand for a node.
    fn names(&self, thing: Thing, world: &World) -> bool {
        let has = |it| self.wrong.contains(&it);
        has(thing)
            || match thing {
                Thing::Osd(id) => has(Thing::Node(world.osds[id].node + 1)),
                Thing::Node(number) => {
                    let mut osds = (0..)
                        .zip(&world.osds)
                        .filter(|(_, it)| it.node + 1 == number);
                    osds.all(|(id, _)| has(Thing::Osd(id)))
                }
                _ => false,
            }
    }

    fn repeats(&self, earlier: &Letter) -> bool {
        let claims = |it: &Letter| it.claims.iter().map(Claim::name).collect::<Vec<_>>();
        (&self.subject, &self.wrong, self.is_urgent)
            == (&earlier.subject, &earlier.wrong, earlier.is_urgent)
            && claims(self) == claims(earlier)
            && !self.has_solved
            && self.is_all_clear == earlier.is_all_clear
    }
}

/// Since when something has been so, and in how many passes.
type Run = (Minute, Minute);

/// Counts this pass for each of the `current` keys, and forgets the others.
fn count_pass<K: Ord + Copy>(runs: &mut BTreeMap<K, Run>, current: &[K], now: Minute) {
    runs.retain(|key, _| current.contains(key));
    for key in current {
        runs.entry(*key).or_insert((now, 0)).1 += 1;
    }
}

pub(super) struct Mailbox<'a> {
    recipient: &'a Recipient,
    letters: Vec<Letter>,
    stops: BTreeMap<Stop, Run>,
    down: BTreeMap<Thing, Run>,
    /// What was wrong or resting at an acknowledgement since the last all-clear.
    acknowledged: BTreeSet<Thing>,
    /// The passes in a row in which nothing was wrong.
    calm_passes: Minute,
    last_ack: Option<Minute>,
    last_takeover: Option<Minute>,
}

impl<'a> Mailbox<'a> {
    pub(super) fn new(recipient: &'a Recipient) -> Self {
        Mailbox {
            recipient,
            letters: Vec::new(),
            stops: BTreeMap::new(),
            down: BTreeMap::new(),
            acknowledged: BTreeSet::new(),
            calm_passes: 0,
            last_ack: None,
            last_takeover: None,
        }
    }

    pub(super) fn acknowledge(&mut self, ledger: &Ledger, now: Minute) {
        self.last_ack = Some(now);
        self.acknowledged.extend(ledger.wrong_since(now - HOUR));
    }

    fn last_about(&self, topic: &str) -> Option<&Letter> {
        self.letters.iter().rfind(|it| it.topic == topic)
    }

    /// Judges a mail when it arrives.
    pub(super) fn receive(&mut self, mail: &Mail, moment: Moment<'_>) -> [Result<(), Fault>; 4] {
        let letter = Letter::of(mail, moment.world);
        let verdicts = [
            self.judge_comfort(&letter, moment.truth),
            self.judge_thread(&letter, moment),
            self.judge_acknowledgement(mail, moment.truth),
            self.judge_waking(mail, &letter),
        ];
        self.last_takeover = self
            .last_takeover
            .max(mail.is_takeover.then_some(letter.at));
        if letter.is_all_clear && letter.topic == OUTAGE {
            self.acknowledged.clear();
        }
        self.letters.push(letter);
        verdicts
    }

    /// Only what is urgent is repeated or wakes a second person, and each takeover is told once.
    fn judge_waking(&self, mail: &Mail, letter: &Letter) -> Result<(), Fault> {
        let last = self.last_about(&letter.topic);
        let is_first = last.is_none_or(|it| it.is_all_clear);
        let needs_urgency =
            mail.is_call || mail.is_takeover || (is_first && self.recipient.after.is_some());
        ensure(
            letter.is_urgent || !needs_urgency,
            "on call: woken for what can wait",
            &mail.subject,
        )?;
        let is_told = self.last_takeover >= self.last_ack && self.last_takeover != Some(letter.at);
        ensure(
            !(mail.is_takeover && is_told),
            "on call: a takeover is told twice",
            &mail.subject,
        )
    }

    /// A stop that began after the last acknowledgement is repeated, and wakes the second person.
    fn judge_call(&self, now: Minute) -> Result<(), Fault> {
        let minutes = |it: Duration| Minute::try_from(it.as_secs() / 60).unwrap();
        // Other kinds may be implied by a harm that was acknowledged, and so may a quick return.
        let is_new = |since: Minute| self.last_ack.is_none_or(|it| since > it + NAMED_WITHIN);
        let mut unanswered = self.stops.iter().filter(|(stop, (since, _))| {
            is_new(*since) && (self.last_ack.is_none() || **stop == Stop::Paused)
        });
        let last = self.letters.iter().rfind(|it| it.is_urgent).map(|it| it.at);
        let is_late = |(since, passes): Run| match (self.recipient.after, self.recipient.repeat) {
            (Some(after), _) => {
                passes > minutes(after) + URGENT_BY
                    && !self.letters.last().is_some_and(|it| it.is_urgent)
            }
            (None, Some(every)) => {
                passes > minutes(every) + URGENT_BY && now - last.unwrap_or(since) > minutes(every)
            }
            (None, None) => false,
        };
        match unanswered.find(|(_, run)| is_late(**run)) {
            Some((stop, _)) => self.fault("on call: nobody is called", &format!("{stop:?}")),
            None => Ok(()),
        }
    }

    /// Promise 3. The all-clear of one topic may arrive while the other is urgent, if it says so.
    fn judge_comfort(&self, letter: &Letter, truth: &Truth) -> Result<(), Fault> {
        let was_urgent = self.letters.last().is_some_and(|it| it.is_urgent);
        let comforts = !letter.is_urgent && (was_urgent || letter.is_all_clear);
        let subject = &letter.subject;
        // The monitors alone know that there is room again.
        let needs_figures =
            subject.contains("no longer urgent") || (letter.is_all_clear && letter.topic == OUTAGE);
        let is_known =
            truth.sight == Sight::Clear || (truth.sight == Sight::NoManager && !needs_figures);
        ensure(
            !comforts || is_known,
            "promise 3: comfort without knowledge",
            subject,
        )?;
        let kind = if truth.is_muted {
            "promise 3: comfort while a mute hides that clients are stopped"
        } else {
            "promise 3: comfort while clients are stopped"
        };
        ensure(!comforts || !truth.are_clients_hindered(), kind, subject)
    }

    /// Promise 5.
    fn judge_thread(&self, letter: &Letter, moment: Moment<'_>) -> Result<(), Fault> {
        let Some(last) = self.last_about(&letter.topic) else {
            return Ok(());
        };
        let subject = &letter.subject;
        let mut thread = self.letters.iter().filter(|it| it.thread == last.thread);
        let is_back = last.is_all_clear
            && letter.at - last.at < THREAD_CONTINUES
            && thread.any(|it| !it.is_all_clear && !it.causes.is_disjoint(&letter.causes));
        ensure(
            !is_back
                || letter.thread == last.thread
                || self.joins_other_incident(letter, last, moment.ledger),
            "promise 5: what is back begins another thread",
            subject,
        )?;
        let is_repetition =
            moment.last_change <= last.at && letter.repeats(last) && !letter.is_call;
        ensure(
            !is_repetition,
            "promise 5: a mail repeats the last",
            subject,
        )?;
        let recent = self
            .letters
            .iter()
            .filter(|it| letter.at - it.at < HOUR && !it.is_call);
        ensure(
            recent.count() < MOST_MAILS_IN_AN_HOUR,
            "promise 5: a flood",
            subject,
        )
    }

    /// A topic has one incident at a time. Returns whether another failure has opened one after the
    /// `all_clear`, before anything came back. A recipient of critical alerts hears of it only now.
    fn joins_other_incident(&self, letter: &Letter, all_clear: &Letter, ledger: &Ledger) -> bool {
        let thread = self
            .letters
            .iter()
            .filter(|it| it.thread == all_clear.thread);
        let known: BTreeSet<Thing> = thread.flat_map(|it| it.causes.iter().copied()).collect();
        let begin = |thing: &Thing| Some(ledger.spells(*thing).last()?.first_wrong);
        let returned = letter.causes.intersection(&known).filter_map(begin).min();
        let mut others = letter.causes.difference(&known).filter_map(begin);
        returned.is_some_and(|end| others.any(|it| (all_clear.at..end).contains(&it)))
    }

    /// An acknowledgement must not seem to cover an OSD that has failed since.
    fn judge_acknowledgement(&self, mail: &Mail, truth: &Truth) -> Result<(), Fault> {
        let Some(text) = &mail.acknowledged else {
            return Ok(());
        };
        let is_acknowledged = |id: &usize| self.acknowledged.contains(&Thing::Osd(*id));
        let down = || truth.osds_down.iter();
        let is_partial = down().any(is_acknowledged) && !down().all(is_acknowledged);
        let is_bare = !["osd.", "node"].iter().any(|it| text.contains(it));
        let quote = format!("{}: {text}", mail.subject);
        ensure(
            !(is_partial && is_bare),
            "an acknowledgement does not name what it covers",
            &quote,
        )
    }

    /// Judges at the end of a pass whether a mail is missing.
    pub(super) fn judge(&mut self, moment: Moment<'_>) -> Vec<Fault> {
        let Moment {
            world,
            truth,
            ledger,
            ..
        } = moment;
        let now = truth.now;
        count_pass(&mut self.stops, &truth.visible_stops(), now);
        let reportable = self.reportable(world, truth);
        count_pass(&mut self.down, &reportable, now);
        self.calm_passes = if ledger.is_anything_wrong() {
            0
        } else {
            self.calm_passes + 1
        };
        let stops = self
            .stops
            .iter()
            .map(|(stop, run)| self.judge_stop(*stop, *run));
        let down = self
            .down
            .iter()
            .map(|(thing, run)| self.judge_down(*thing, *run, moment));
        // `after` takes a recipient out of the first two promises.
        let in_time = stops.chain(down).filter(|_| self.recipient.after.is_none());
        let verdicts = in_time.chain([self.judge_end(now), self.judge_call(now)]);
        verdicts.filter_map(Result::err).collect()
    }

    /// Returns the nodes and OSDs that are seen to be down, unless an administrator has taken them
    /// out of promise 2.
    fn reportable(&self, world: &World, truth: &Truth) -> Vec<Thing> {
        let nodes = (0..world.is_node_dead.len()).filter(|node| world.is_node_dead[*node]);
        let osds = truth
            .osds_down
            .iter()
            .filter(|_| truth.sight != Sight::NoMonitor);
        nodes
            .map(|node| (Thing::Node(node + 1), node))
            .chain(osds.map(|id| (Thing::Osd(*id), world.osds[*id].node)))
            .filter(|(thing, node)| !world.is_silenced(*node) && !self.acknowledged.contains(thing))
            .filter(|_| self.recipient.severity == Severity::Warning)
            .map(|(thing, _)| thing)
            .collect()
    }

    fn fault(&self, kind: &str, what: &str) -> Result<(), Fault> {
        let to = self.recipient.address.user();
        let last = self.letters.last().map_or("none", |it| &it.subject);
        let mails = self.letters.len();
        Err(Fault::new(
            kind,
            &format!("{what}; {to} has {mails} mails, the last: {last}"),
        ))
    }

    /// Promise 1.
    fn judge_stop(&self, stop: Stop, (since, passes): Run) -> Result<(), Fault> {
        // That no monitor answers takes back nothing that an earlier mail has said.
        let counts =
            |it: &Letter| stop == Stop::NoMonitor || !it.claims.contains(&Claim::NoMonitor);
        let before = self.letters.iter().rfind(|it| it.at < since && counts(it));
        let mut letters = self
            .letters
            .iter()
            .filter(|it| it.at >= since)
            .chain(before);
        if passes < URGENT_BY || letters.any(|it| it.says(stop)) {
            return Ok(());
        }
        self.fault(
            &format!("promise 1: no urgent mail says {stop:?}"),
            &format!("seen in {passes} passes"),
        )
    }

    /// Promise 2.
    fn judge_down(
        &self,
        thing: Thing,
        (since, passes): Run,
        moment: Moment<'_>,
    ) -> Result<(), Fault> {
        let (now, ledger) = (moment.truth.now, moment.ledger);
        let last = self.last_about(OUTAGE);
        let spells = ledger.spells(thing);
        let onsets = spells.iter().filter(|it| since - it.first_wrong < 2 * HOUR);
        let is_named = last.is_some_and(|it| it.names(thing, moment.world));
        let is_first = last.is_none() && spells.iter().all(|it| it.first_wrong == now);
        let kind = if is_asleep(self.recipient, now) {
            return Ok(());
        } else if is_first {
            "promise 2: the first failure is not mailed at once"
        } else if passes <= NAMED_WITHIN {
            return Ok(());
        } else if !is_named {
            "promise 2: what stays down is in no mail"
        } else if onsets.count() >= 3
            && last.is_some_and(|it| it.at < spells[spells.len() - 1].first_wrong)
        {
            "promise 2: what came and went, and now stays down, gets no mail"
        } else {
            return Ok(());
        };
        self.fault(kind, &format!("{thing:?} is down in {passes} passes"))
    }

    /// Promise 4. [`Reader`](super::reader::Reader) judges the mail that takes back "now".
    fn judge_end(&self, now: Minute) -> Result<(), Fault> {
        let mut threads = [OUTAGE, "capacity"]
            .into_iter()
            .filter_map(|it| self.last_about(it));
        let is_due = self.calm_passes > HOUR + USUAL_PASSES && !is_asleep(self.recipient, now);
        match threads.find(|it| is_due && !it.is_all_clear) {
            Some(open) => self.fault("promise 4: no all-clear", &open.thread),
            None => Ok(()),
        }
    }
}
