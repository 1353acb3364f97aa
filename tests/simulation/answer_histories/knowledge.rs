//! Judges whether a recipient hears of each node, OSD and health check that fails, and of its end.

use std::collections::BTreeMap;

use petanotify::config::{Recipient, Severity};
use petanotify::notify::queue::MailKind;

use super::account::Fault;
use super::exceptions::{HOUR, NODE_WITH_OSDS};
use super::ledger::Thing;
use super::listing::Things;
use super::moment::Moment;
use super::recipients::is_asleep;
use super::story::Minute;
use super::texts::{Mail, OUTAGE};
use super::truth::Sight;

/// How many mails a recipient may get in a story. In a restless one, some things change in every
/// other pass, and nothing holds back a failure that lasts for ten minutes.
const MOST_MAILS: usize = 55;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Gap {
    Failure,
    Recovery,
}

pub(super) struct Knowledge<'a> {
    pub recipient: &'a Recipient,
    /// The last mail about an outage.
    pub last: Option<&'a Mail>,
    /// The same without updates, each of which "changes no other deadline".
    pub last_counted: Option<&'a Mail>,
    /// Set if petanotify cannot know which mail was the last to arrive.
    pub is_in_doubt: bool,
    /// Set if a pass since the last mail could not deliver.
    pub was_unreachable: bool,
    /// Set if the last all-clear or a mail since then was urgent.
    pub was_woken: bool,
    /// When a mail last said that a thing is over.
    pub ended: BTreeMap<Thing, Minute>,
    /// The health checks that the last mail may have described only by their effect.
    pub symptoms: Things,
    /// What the last mail may have counted without a name.
    counted: Things,
    /// Failures that should have been reported, even if they are over by now.
    unheard: Things,
    /// For how many minutes of passes the recipient has not known something.
    gaps: BTreeMap<(Gap, Thing), Minute>,
    mails: usize,
}

impl<'a> Knowledge<'a> {
    pub(super) fn new(recipient: &'a Recipient) -> Self {
        Knowledge {
            recipient,
            last: None,
            last_counted: None,
            is_in_doubt: false,
            was_unreachable: false,
            was_woken: false,
            ended: BTreeMap::new(),
            symptoms: Things::new(),
            counted: Things::new(),
            unheard: Things::new(),
            gaps: BTreeMap::new(),
            mails: 0,
        }
    }

    /// Returns the things whose end a later mail must report. For a recipient of critical alerts,
    /// "solved for now" may be the last word.
    pub(super) fn open(&self) -> impl Iterator<Item = Thing> {
        self.last.into_iter().flat_map(|mail| {
            let is_theirs = self.recipient.severity == Severity::Warning;
            let resting = mail.listing.resting.iter().filter(move |_| is_theirs);
            mail.listing.wrong().chain(resting.copied())
        })
    }

    /// Returns whether the recipient knows of this failure, its cause or its effect.
    pub(super) fn knows(&self, thing: Thing, moment: Moment<'_>) -> bool {
        // A node and an OSD that fail together are one failure.
        let is_same_failure = |osd| {
            let onsets = moment.last_onset(osd).zip(moment.last_onset(thing));
            onsets.is_some_and(|(one, other)| (one - other).abs() < NODE_WITH_OSDS)
        };
        let alert = self.last.iter().filter(|it| !it.is_all_clear());
        let resting = alert.flat_map(|it| &it.listing.resting).copied();
        self.symptoms.contains(&thing)
            || self.counted.contains(&thing)
            || self
                .last
                .is_some_and(|it| it.listing.also_down.contains(&thing))
            || (moment.is_symptom(thing) && self.last.is_some_and(Mail::is_urgent))
            || self.open().chain(resting).any(|it| {
                it == thing
                    || moment.node_of(thing) == Some(it)
                    || (moment.node_of(it) == Some(thing) && is_same_failure(it))
            })
    }

    pub(super) fn note_obstacle(&mut self, was_mail_interrupted: bool, moment: Moment<'_>) {
        self.was_unreachable = true;
        // petanotify must assume that the mail has arrived, and has woken its recipient.
        self.was_woken |= was_mail_interrupted && moment.is_wrong(Thing::Clients);
        self.is_in_doubt |= was_mail_interrupted;
    }

    pub(super) fn learn(&mut self, mail: &'a Mail, moment: Moment<'_>) {
        self.mails += usize::from(!mail.is_unconfirmed && mail.kind != MailKind::Reminder);
        if mail.topic() != OUTAGE {
            return;
        }
        let listing = &mail.listing;
        let ledger = moment.ledger;
        self.symptoms = ledger
            .listable()
            .filter(|it| ledger.was_blocking_at_last(*it))
            .collect();
        let wrong = ledger.listable().filter(|it| moment.is_wrong(*it));
        self.counted = wrong
            .chain(self.open())
            .filter(|_| listing.is_cut)
            .collect();
        self.last = Some(mail);
        if !mail.is_update {
            self.last_counted = Some(mail);
            (self.is_in_doubt, self.was_unreachable) = (false, false);
        }
        self.was_woken = mail.is_urgent() || (self.was_woken && !mail.is_all_clear());
        if !mail.is_unconfirmed {
            self.ended
                .extend(listing.over.iter().map(|it| (*it, mail.at)));
        }
        // "Partly solved: after an hour" counts from the last mail.
        self.gaps.retain(|(_, it), _| !listing.resting.contains(it));
        let mut unheard = std::mem::take(&mut self.unheard);
        unheard.retain(|it| {
            let is_held_again = moment.is_wrong(*it) && !moment.has_outlasted_hold(*it);
            let is_named =
                listing.names(*it) || moment.node_of(*it).is_some_and(|node| listing.names(node));
            let is_counted_as_solved = listing.is_over_cut && !moment.is_wrong(*it);
            !is_named
                && !is_counted_as_solved
                && !is_held_again
                && !self.knows(*it, moment)
                && !moment.may_be_acknowledged(*it)
        });
        self.unheard = unheard;
    }

    fn current_gaps(&mut self, moment: Moment<'_>) -> Vec<(Gap, Thing)> {
        let least = self.recipient.severity;
        self.unheard
            .retain(|it| !moment.is_silenced(*it) && moment.severity(*it) >= least);
        // A second person hears only that they must get up, and that this is over.
        if moment.truth.sight == Sight::NoMonitor || self.recipient.after.is_some() {
            return Vec::new();
        }
        let is_unknown =
            |it: &Thing| moment.must_be_reported(*it, least) && !self.knows(*it, moment);
        let unknown: Things = moment.ledger.listable().filter(is_unknown).collect();
        self.unheard.extend(&unknown);
        let is_awake = !is_asleep(self.recipient, moment.world.now);
        let failures = unknown.into_iter().filter(|it| {
            is_awake
                || (moment.severity(*it) == Severity::Critical
                    && !moment.may_sleep_on(self.recipient))
        });
        let recoveries = self.open().filter(|it| is_awake && !moment.is_wrong(*it));
        (failures.map(|it| (Gap::Failure, it)))
            .chain(recoveries.map(|it| (Gap::Recovery, it)))
            .collect()
    }

    /// Judges at the end of a pass.
    pub(super) fn judge(&mut self, moment: Moment<'_>) -> Vec<Fault> {
        let (to, interval) = (self.recipient.address.user(), moment.settings.interval);
        let gaps = self.current_gaps(moment);
        self.gaps.retain(|it, _| gaps.contains(it));
        let mut faults = Vec::new();
        for (gap, thing) in gaps {
            let length = self.gaps.entry((gap, thing)).or_default();
            *length += interval;
            let (patience, kind) = match gap {
                Gap::Failure => (HOUR, "a recipient does not know of a failure"),
                Gap::Recovery => (2 * HOUR, "a recipient does not know of a recovery"),
            };
            if *length > patience + 2 * interval {
                faults.push(Fault::new(kind, &format!("{to}: {thing:?}")));
            }
        }
        if self.mails > MOST_MAILS {
            faults.push(Fault::new("too many mails", to));
        }
        if moment.is_last
            && !moment.ledger.is_anything_wrong()
            && !is_asleep(self.recipient, moment.world.now)
        {
            let never = |it| Fault::new("a failure is never reported", &format!("{to}: {it:?}"));
            faults.extend(self.unheard.iter().map(never));
        }
        faults
    }
}
