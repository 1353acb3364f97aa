//! Judges one recipient's mails by the promises of the guide.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use petanotify::config::{Recipient, Severity};
use petanotify::notify::queue::MailKind;

use super::account::{Fault, ensure};
use super::answers::Answers;
use super::claims::Claim;
use super::exceptions::{BACKSTOP_WAIT, HOUR, REST, USUAL_PASSES};
use super::ledger::{Ledger, Spell, Thing};
use super::moment::{Moment, thing_of};
use super::recipients::READERS_OF_WARNINGS;
use super::recipients::is_asleep;
use super::story::Minute;
use super::texts::{Mail, OUTAGE};
use super::times::named_as_wrong;
use super::truth::{Sight, Stop, Truth};
use super::world::World;

/// Promise 1 is due in this pass, counted from the first that shows the stop.
pub(super) const URGENT_BY: Minute = 3;
const URGENT_WITHOUT_HOLD_BY: Minute = 2;

/// Promise 2 is due when so many minutes have passed.
const NAMED_WITHIN: Minute = 15;

/// What came and went counts as staying down after so many minutes.
const STAYS_DOWN: Minute = 10;

/// Promise 5: what fails again within this time of its all-clear continues the thread.
const THREAD_CONTINUES: Minute = 2 * HOUR;

/// An hour in which more changes happen may have one mail for each.
const MOST_MAILS_IN_AN_HOUR: usize = 12;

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
    /// Set if the recipient has asked for it by `repeat` or `remind_every`.
    is_requested: bool,
    is_unconfirmed: bool,
    is_update: bool,
    is_takeover: bool,
    /// Set if it says that somebody has acknowledged what is urgent.
    is_acknowledged: bool,
}

impl Letter {
    fn of(mail: &Mail, moment: Moment<'_>) -> Self {
        let world = moment.world;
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
            Thing::Node(_) | Thing::Code(_) => !moment.is_silenced(*thing),
            Thing::Osd(id) => {
                let node = world.osds[id].node;
                !moment.is_silenced(*thing) && !wrong.contains(&Thing::Node(node + 1))
            }
            _ => true,
        };
        let answers = mail.text.answers.as_ref().ok();
        Letter {
            at: world.now,
            topic: mail.topic().to_owned(),
            thread: mail.thread.clone(),
            subject: mail.subject.clone(),
            is_all_clear: mail.is_all_clear(),
            is_urgent: answers.is_some_and(Answers::is_urgent),
            claims: answers.map(|it| it.claims.clone()).unwrap_or_default(),
            causes: wrong.iter().copied().filter(is_cause).collect(),
            wrong,
            is_requested: mail.is_call
                || (mail.kind == MailKind::Reminder && moment.settings.remind_every.is_some()),
            is_unconfirmed: mail.is_unconfirmed,
            is_update: mail.is_update,
            is_takeover: mail.is_takeover,
            is_acknowledged: mail.is_takeover
                || mail.body.contains("Still urgent, but acknowledged")
                || answers.is_some_and(|it| it.is_of_other_alert),
            has_solved: mail.text.details.iter().any(|it| it == "Solved:"),
        }
    }

    fn says(&self, stop: Stop) -> bool {
        let thing = thing_of(stop);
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
            && self.is_all_clear == earlier.is_all_clear
    }
}

/// A mail may leave out of its urgency only what an administrator has acknowledged or silenced.
fn judge_discount(mail: &Mail, moment: Moment<'_>) -> Result<(), Fault> {
    let Some(answers) = mail
        .text
        .answers
        .as_ref()
        .ok()
        .filter(|it| it.is_discounted)
    else {
        return Ok(());
    };
    let is_silenced = moment.is_silenced(Thing::Requests);
    let is_right = is_silenced || moment.are_all_stops_acknowledged();
    ensure(
        is_right && !mail.is_call,
        "a mail calls known what nobody has acknowledged",
        &answers.text,
    )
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
    /// For how many minutes the passes have found nothing wrong.
    calm_for: Minute,
    has_seen_ack: bool,
    /// The first pass that had this recipient in the settings.
    joined: Option<Minute>,
    /// When an acknowledgement last ran out, and the first pass after that.
    expiry: Option<(Minute, Minute)>,
    /// Set if a pass was killed during a mail since the last one arrived.
    pub may_miss_mail: bool,
}

impl<'a> Mailbox<'a> {
    pub(super) fn new(recipient: &'a Recipient) -> Self {
        Mailbox {
            recipient,
            letters: Vec::new(),
            stops: BTreeMap::new(),
            down: BTreeMap::new(),
            calm_for: 0,
            has_seen_ack: false,
            joined: None,
            expiry: None,
            may_miss_mail: false,
        }
    }

    /// petanotify counts its pauses from the last attempt to send a mail.
    pub(super) fn note_copy(&mut self, mail: &Mail) {
        if let Some(last) = self.letters.iter_mut().rfind(|it| it.topic == mail.topic()) {
            last.at = mail.at;
        }
    }

    /// An update "does not ring, and changes no other deadline".
    fn counted(&self) -> impl DoubleEndedIterator<Item = &Letter> {
        self.letters.iter().filter(|it| !it.is_update)
    }

    fn last_about(&self, topic: &str) -> Option<&Letter> {
        self.letters.iter().rfind(|it| it.topic == topic)
    }

    /// Judges a mail when it arrives.
    pub(super) fn receive(&mut self, mail: &Mail, moment: Moment<'_>) -> [Result<(), Fault>; 5] {
        let letter = Letter::of(mail, moment);
        let verdicts = [
            self.judge_comfort(&letter, moment.truth),
            self.judge_thread(&letter, moment),
            judge_discount(mail, moment),
            self.judge_acknowledgement(mail, moment),
            self.judge_waking(mail, &letter, moment),
        ];
        self.may_miss_mail = false;
        self.letters.push(letter);
        verdicts
    }

    /// Only what is urgent is repeated or wakes a second person, and each thread tells a takeover once.
    fn judge_waking(&self, mail: &Mail, letter: &Letter, moment: Moment<'_>) -> Result<(), Fault> {
        let world = moment.world;
        let last = self.last_about(&letter.topic);
        // An all-clear that names a silenced harm is followed by the end of that harm.
        let is_first =
            last.is_none_or(|it| it.is_all_clear && !it.is_urgent) && !self.may_miss_mail;
        // "A recipient with `after` gets only escalated alerts, alerts that reach nobody else, and
        // their end."
        let is_unreached = |name: &&str| {
            world.absent.contains(name)
                || world.refusing.contains(name)
                || moment.previous_world.refusing.contains(name)
        };
        let is_second = self.recipient.after.is_some() && self.recipient.duty.is_none();
        let stands_in = READERS_OF_WARNINGS.iter().all(is_unreached) && !mail.rings();
        let needs_urgency =
            mail.is_call || mail.is_takeover || (is_first && is_second && !stands_in);
        ensure(
            letter.is_urgent || !needs_urgency,
            "on call: woken for what can wait",
            &mail.subject,
        )?;
        let mut thread = self.letters.iter().filter(|it| it.topic == letter.topic);
        let is_told =
            thread.any(|it| it.is_takeover && !it.is_unconfirmed && Some(it.at) >= world.last_ack);
        ensure(
            !(mail.is_takeover && is_told),
            "on call: a takeover is told twice",
            &mail.subject,
        )
    }

    /// A stop that began after the last acknowledgement is repeated, and wakes the second person.
    fn judge_call(&self, moment: Moment<'_>) -> Result<(), Fault> {
        let World { now, last_ack, .. } = *moment.world;
        let minutes = |it: Duration| Minute::try_from(it.as_secs() / 60).unwrap();
        // Other kinds may be implied by a harm that was acknowledged, and so may a quick return.
        let is_new = |since: Minute| last_ack.is_none_or(|it| since > it + NAMED_WITHIN);
        // "At the end of an acknowledgement, … repeats and escalation begin anew."
        let since_expiry = self.expiry.map_or(Minute::MAX, |(_, seen)| now - seen);
        let mut unanswered = self.stops.iter().filter(|(stop, (since, _))| {
            is_new(*since)
                && !moment.are_all_stops_acknowledged()
                && (last_ack.is_none() || matches!(stop, Stop::Paused | Stop::NoMonitor))
        });
        let last = self.counted().rfind(|it| it.is_urgent).map(|it| it.at);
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
        match unanswered.find(|(_, (since, passes))| is_late((*since, since_expiry.min(*passes)))) {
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
        ensure(!comforts || truth.visible_stops().is_empty(), kind, subject)
    }

    /// Promise 5.
    fn judge_thread(&self, letter: &Letter, moment: Moment<'_>) -> Result<(), Fault> {
        let Some(last) = self.last_about(&letter.topic) else {
            return Ok(());
        };
        let subject = &letter.subject;
        let mut thread = self.letters.iter().filter(|it| it.thread == last.thread);
        // In a long incident, a part may have been over for hours before the all-clear.
        let was_long_over = |thing: &Thing| {
            let hold = moment.settings.hold_passes.unwrap_or(1);
            let [earlier @ .., later] = moment.ledger.spells(*thing) else {
                return false;
            };
            let reported = earlier.iter().rfind(|it| it.passes >= hold);
            let end = reported.and_then(|it| it.first_well);
            end.is_some_and(|it| later.first_wrong - it > HOUR + THREAD_CONTINUES)
        };
        let has_returned = |it: &Letter| !it.causes.intersection(&letter.causes).all(was_long_over);
        let is_back = last.is_all_clear
            && letter.at - last.at < THREAD_CONTINUES
            && thread.any(|it| !it.is_all_clear && has_returned(it));
        ensure(
            !is_back
                || letter.thread == last.thread
                || self.joins_other_incident(letter, last, moment.ledger),
            "promise 5: what is back begins another thread",
            subject,
        )?;
        let is_repetition = !last.is_unconfirmed
            && moment.last_change <= last.at
            && letter.repeats(last)
            && (letter.at == last.at || !(letter.is_requested || letter.has_solved));
        ensure(
            !is_repetition,
            "promise 5: a mail repeats the last",
            subject,
        )?;
        let recent = self
            .letters
            .iter()
            .filter(|it| letter.at - it.at < HOUR && !it.is_requested);
        ensure(
            recent.count() < MOST_MAILS_IN_AN_HOUR.max(moment.ledger.changes_in_hour(letter.at)),
            "promise 5: a flood",
            subject,
        )
    }

    /// A topic has one incident at a time. Returns whether another failure has opened one after the
    /// `all_clear`, before anything came back. A recipient of critical alerts hears of it only now,
    /// or never.
    fn joins_other_incident(&self, letter: &Letter, all_clear: &Letter, ledger: &Ledger) -> bool {
        let thread = self
            .letters
            .iter()
            .filter(|it| it.thread == all_clear.thread);
        let known: BTreeSet<Thing> = thread.flat_map(|it| it.causes.iter().copied()).collect();
        let begin = |thing: &Thing| Some(ledger.spells(*thing).last()?.first_wrong);
        let returned = letter.causes.intersection(&known).filter_map(begin).min();
        let unheard = ledger.listable().filter(|_| {
            self.recipient.severity == Severity::Critical || self.recipient.after.is_some()
        });
        let others = letter.causes.iter().copied().chain(unheard);
        let mut spells = others
            .filter(|it| !known.contains(it))
            .flat_map(|it| ledger.spells(it));
        returned.is_some_and(|end| spells.any(|it| (all_clear.at..end).contains(&it.first_wrong)))
    }

    /// An acknowledgement must not seem to cover an OSD that has failed since.
    fn judge_acknowledgement(&self, mail: &Mail, moment: Moment<'_>) -> Result<(), Fault> {
        let Some(text) = &mail.acknowledged else {
            return Ok(());
        };
        let is_acknowledged = |id: &usize| moment.may_be_acknowledged(Thing::Osd(*id));
        let down = || moment.truth.osds_down.iter();
        let is_partial = down().any(|id| moment.is_acknowledged(Thing::Osd(*id)))
            && !down().all(is_acknowledged);
        // It may well cover only something else, such as full storage.
        let covered = text.split_once(", at ").map_or("", |(it, _)| it);
        let is_bare = covered
            .trim_start_matches("Acknowledged:")
            .trim()
            .is_empty();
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
        self.joined.get_or_insert(now);
        let mut visible = truth.visible_stops();
        visible.retain(|_| !moment.is_harm_silenced() && !moment.may_sleep_on(self.recipient));
        count_pass(&mut self.stops, &visible, now);
        let reportable = self.reportable(moment);
        count_pass(&mut self.down, &reportable, now);
        self.calm_for = if ledger.is_anything_wrong() {
            0
        } else {
            self.calm_for + moment.settings.interval
        };
        let known = self
            .expiry
            .filter(|(end, _)| Some(*end) == world.last_expiry);
        self.expiry = known.or(world.last_expiry.map(|end| (end, now)));
        // On duty or not, a recipient hears of the end of what they were told.
        if self.recipient.duty.is_some() {
            return Vec::from_iter(self.judge_end(moment).err());
        }
        let stops = self
            .stops
            .iter()
            .map(|(stop, run)| self.judge_stop(*stop, *run, moment));
        let down = self
            .down
            .iter()
            .map(|(thing, run)| self.judge_down(*thing, *run, moment));
        // `after` takes a recipient out of these promises.
        let in_time = (stops.chain(down).chain([self.judge_backstop(moment)]))
            .filter(|_| self.recipient.after.is_none());
        let verdicts = in_time.chain([
            self.judge_end(moment),
            self.judge_call(moment),
            self.judge_warnings(moment),
            self.judge_takeover(moment),
            self.judge_storage(moment),
        ]);
        let faults = verdicts.filter_map(Result::err).collect();
        self.has_seen_ack = world.last_ack.is_some();
        faults
    }

    /// Returns the nodes and OSDs that are seen to be down, unless an administrator has taken them
    /// out of promise 2.
    fn reportable(&self, moment: Moment<'_>) -> Vec<Thing> {
        let Moment { world, truth, .. } = moment;
        let nodes = (0..world.is_node_dead.len()).filter(|node| world.is_node_dead[*node]);
        let osds = truth
            .osds_down
            .iter()
            .filter(|_| truth.sight != Sight::NoMonitor);
        nodes
            .map(|node| Thing::Node(node + 1))
            .chain(osds.map(|id| Thing::Osd(*id)))
            .filter(|it| moment.has_outlasted_hold(*it))
            .filter(|it| !moment.is_silenced(*it) && !moment.may_be_acknowledged(*it))
            .filter(|_| self.recipient.severity == Severity::Warning)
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
    fn judge_stop(
        &self,
        stop: Stop,
        (since, passes): Run,
        moment: Moment<'_>,
    ) -> Result<(), Fault> {
        // Neither "no monitor answers" nor "too early to call it over" takes back an earlier mail.
        let counts = |it: &Letter| {
            (stop == Stop::NoMonitor || !it.claims.contains(&Claim::NoMonitor))
                && !it.claims.contains(&Claim::TooEarly)
        };
        let before = self.letters.iter().rfind(|it| it.at < since && counts(it));
        // Such a mail still names what was known, and may be the first that has arrived.
        let later = (self.counted()).filter(|it| before.is_none_or(|last| it.at > last.at));
        let mut letters = later.chain(before);
        let due = if moment.settings.hold_passes == Some(1) {
            URGENT_WITHOUT_HOLD_BY
        } else {
            URGENT_BY
        };
        if passes < due
            || letters.any(|it| it.says(stop))
            || self.has_heard_of_acknowledged(stop, moment)
            || self.resumes_acknowledged(stop, moment)
            || self.takes_turns(stop, since, moment)
        {
            return Ok(());
        }
        self.fault(
            &format!("promise 1: no urgent mail says {stop:?}"),
            &format!("seen in {passes} passes"),
        )
    }

    /// An all-clear that is still urgent has ended only the other topic.
    fn letters_of_incident(&self) -> impl Iterator<Item = &Letter> {
        let is_open = |letter: &&Letter| !letter.is_all_clear || letter.is_urgent;
        self.counted().rev().take_while(is_open)
    }

    /// "An outage that pauses for less than 3 minutes stays acknowledged." The reader has been rung for
    /// the stop, and the last mail is urgent about another part of that outage.
    fn resumes_acknowledged(&self, stop: Stop, moment: Moment<'_>) -> bool {
        moment.are_all_stops_acknowledged()
            && self.last_about(OUTAGE).is_some_and(|last| last.is_urgent)
            && self.letters_of_incident().any(|letter| letter.says(stop))
    }

    /// "An acknowledged outage is still named in mails, but does not make them urgent." That concerns a
    /// recipient who has joined later, or whose mails were refused until then.
    fn has_heard_of_acknowledged(&self, stop: Stop, moment: Moment<'_>) -> bool {
        let spell = moment.ledger.spells(thing_of(stop)).last();
        let Some((spell, ack)) = spell.zip(moment.world.last_ack) else {
            return false;
        };
        let due = spell.first_wrong + URGENT_BY * moment.settings.interval;
        // A second acknowledgement of the same outage causes no mail.
        let has_told = |it: &Letter| it.at >= ack || (it.at >= due && it.is_acknowledged);
        due <= ack
            && moment.are_all_stops_acknowledged()
            && self.letters_of_incident().any(has_told)
    }

    /// "Stays down: after 10 minutes" also holds for a harm that has returned three times in a row,
    /// the last two within 10 minutes, while the last mail is urgent about another.
    fn takes_turns(&self, stop: Stop, since: Minute, moment: Moment<'_>) -> bool {
        let Some(spells) = moment.ledger.spells(thing_of(stop)).last_chunk::<4>() else {
            return false;
        };
        let is_brief = |pair: &[Spell]| {
            (pair[0].first_well).is_some_and(|well| pair[1].first_wrong - well < BACKSTOP_WAIT)
        };
        spells[1..].windows(2).all(is_brief)
            && moment.world.now - since < BACKSTOP_WAIT + URGENT_BY * moment.settings.interval
            && self.letters.last().is_some_and(|it| it.is_urgent)
            && self.letters_of_incident().any(|it| it.says(stop))
    }

    /// Promise 6, for a stop that has begun since the last mail. The wait doubles with each mail of
    /// the backstop, and any urgent mail but the first may have been one.
    fn judge_backstop(&self, moment: Moment<'_>) -> Result<(), Fault> {
        let Some(last) = self.letters.last() else {
            return Ok(());
        };
        let incident = self.letters.iter().rev().take_while(|it| !it.is_all_clear);
        let alerts = incident.filter(|it| it.is_urgent).skip(1);
        let wait = alerts.fold(BACKSTOP_WAIT, |wait, _| HOUR.min(2 * wait));
        let due = wait + URGENT_BY * moment.settings.interval;
        // A silence, or a pass that cannot see a stop, interrupts its run.
        let has_lasted = |(since, _): &Run| moment.world.now - since >= due;
        if self.stops.values().all(has_lasted)
            && !self.stops.is_empty()
            && moment.untold_for(last.at) >= Some(due)
        {
            return self.fault(
                "promise 6: no mail says what is blocked",
                &format!("{:?}", self.stops),
            );
        }
        Ok(())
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
        let onsets = (spells.iter())
            .filter(|it| since - it.first_wrong < 2 * HOUR && Some(it.last_wrong) >= self.joined);
        let is_named = last.is_some_and(|it| it.names(thing, moment.world));
        let is_first = last.is_none() && spells.iter().all(|it| it.first_wrong == now);
        let kind = if is_asleep(self.recipient, now) {
            return Ok(());
        } else if is_first {
            "promise 2: the first failure is not mailed at once"
        } else if (passes - 1) * moment.settings.interval < NAMED_WITHIN {
            return Ok(());
        } else if !is_named {
            "promise 2: what stays down is in no mail"
        } else if onsets.count() >= 3
            && last.is_some_and(|it| it.at < spells[spells.len() - 1].first_wrong)
            && !self.has_heard_that_it_stays_down(thing, moment)
        {
            "promise 2: what came and went, and now stays down, gets no mail"
        } else {
            return Ok(());
        };
        self.fault(kind, &format!("{thing:?} is down in {passes} passes"))
    }

    /// Returns whether a mail since the last all-clear has named the thing during a return in which
    /// it stayed down. A mail at each further return would only repeat that.
    fn has_heard_that_it_stays_down(&self, thing: Thing, moment: Moment<'_>) -> bool {
        let returns = &moment.ledger.spells(thing)[1..];
        let outage = self.letters.iter().rev().filter(|it| it.topic == OUTAGE);
        outage.take_while(|it| !it.is_all_clear).any(|letter| {
            let has_stayed = |it: &Spell| {
                it.last_wrong - it.first_wrong >= STAYS_DOWN
                    && (it.first_wrong..=it.last_wrong).contains(&letter.at)
            };
            letter.names(thing, moment.world) && returns.iter().any(has_stayed)
        })
    }

    /// Promise 2 for what is neither a node nor an OSD. A warning that returns may wait for a week.
    fn judge_warnings(&self, moment: Moment<'_>) -> Result<(), Fault> {
        let Recipient {
            severity, after, ..
        } = self.recipient;
        let is_theirs = *severity == Severity::Warning && after.is_none();
        let is_due = |thing| {
            matches!(moment.ledger.spells(thing), [only] if Minute::from(only.passes) > NAMED_WITHIN)
                && moment.is_wrong(thing)
                && !moment.is_silenced(thing)
                && !moment.may_be_acknowledged(thing)
        };
        let is_told = |thing| {
            self.letters.iter().any(|it| match thing {
                Thing::Usage => it.topic != OUTAGE,
                Thing::Figures => it.wrong.contains(&thing) || it.says(Stop::NoMonitor),
                _ => it.wrong.contains(&thing),
            })
        };
        let mut things = [Thing::Usage, Thing::Figures, Thing::MonitorDisk].into_iter();
        match things.find(|it| is_due(*it) && !is_told(*it)) {
            Some(thing) if is_theirs && !is_asleep(self.recipient, moment.world.now) => self.fault(
                "promise 2: a lasting problem is in no mail",
                &format!("{thing:?}"),
            ),
            _ => Ok(()),
        }
    }

    /// Storage that is nearly full for the first time is reported, and so is its end, even while an
    /// outage goes on.
    fn judge_storage(&self, moment: Moment<'_>) -> Result<(), Fault> {
        let (now, ledger) = (moment.world.now, moment.ledger);
        let [spell] = ledger.spells(Thing::NearlyFull) else {
            return Ok(());
        };
        let has_figures = ledger
            .spells(Thing::Figures)
            .iter()
            .all(|it| it.last_wrong < spell.first_wrong);
        if !has_figures || self.recipient.after.is_some() || is_asleep(self.recipient, now) {
            return Ok(());
        }
        let last = self.last_about("capacity");
        let is_over = |thing| match ledger.spells(thing) {
            [only] => only
                .first_well
                .is_some_and(|end| now - end == REST + USUAL_PASSES),
            all => all.is_empty(),
        };
        let has_relapsed = [Thing::BackfillFull, Thing::Writes]
            .iter()
            .any(|it| ledger.spells(*it).len() > 1);
        if spell.first_well.is_none()
            && Minute::from(spell.passes) > NAMED_WITHIN
            && last.is_none_or(|it| it.at < spell.first_wrong)
        {
            self.fault("promise 2: nearly full storage is in no mail", "storage")
        } else if is_over(Thing::NearlyFull)
            && is_over(Thing::Storage)
            && !has_relapsed
            && last.is_some_and(|it| !it.is_all_clear)
        {
            self.fault("promise 4: no all-clear for the storage", "storage")
        } else {
            Ok(())
        }
    }

    /// If all were woken for what stops clients, they hear at once who has first taken over.
    fn judge_takeover(&self, moment: Moment<'_>) -> Result<(), Fault> {
        let (now, world) = (moment.world.now, moment.world);
        let is_settled = |(_, passes): &Run| *passes > URGENT_BY;
        let is_due = world.last_ack == Some(now)
            && world.absent.is_empty()
            && world.refusing.is_empty()
            && !self.stops.is_empty()
            && self.stops.values().all(is_settled)
            && moment
                .ledger
                .listable()
                .all(|it| !moment.is_wrong(it) || moment.is_acknowledged(it))
            && self
                .letters
                .last()
                .is_some_and(|it| it.is_urgent && !it.is_takeover && it.at < now);
        if is_due && !self.has_seen_ack {
            return self.fault("on call: a takeover is not told", "acknowledged");
        }
        Ok(())
    }

    /// Promise 4. [`Reader`](super::reader::Reader) judges the mail that takes back "now".
    fn judge_end(&self, moment: Moment<'_>) -> Result<(), Fault> {
        let now = moment.world.now;
        let mut threads = [OUTAGE, "capacity"]
            .into_iter()
            .filter_map(|it| self.last_about(it));
        let rest = if self.calm_for == 0 || moment.ledger.may_anything_return() {
            HOUR
        } else {
            REST
        };
        let is_due = self.calm_for > rest + USUAL_PASSES * moment.settings.interval
            && !is_asleep(self.recipient, now);
        match threads.find(|it| is_due && !it.is_all_clear) {
            Some(open) => self.fault("promise 4: no all-clear", &open.thread),
            None => Ok(()),
        }
    }
}
