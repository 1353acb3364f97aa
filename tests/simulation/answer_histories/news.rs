//! Judges whether a mail about an outage fits the one before it, and has a reason to be sent.

use petanotify::notify::queue::MailKind;

use super::account::{Fault, ensure};
use super::claims::Claim;
use super::exceptions::{BACKSTOP_WAIT, HOUR};
use super::knowledge::Knowledge;
use super::ledger::Thing;
use super::listing::things_in;
use super::moment::Moment;
use super::recipients::{is_asleep, last_handover};
use super::texts::{Mail, OUTAGE};
use super::times::named_as_wrong;
use super::truth::Sight;

pub(super) fn judge_news(
    mail: &Mail,
    known: &Knowledge<'_>,
    moment: Moment<'_>,
) -> Vec<Result<(), Fault>> {
    if mail.topic() != OUTAGE {
        return Vec::new();
    }
    let news = News {
        mail,
        known,
        moment,
    };
    let mut faults = Vec::new();
    if moment.truth.sight != Sight::NoMonitor {
        faults.extend([
            (
                news.calls_down_what_is_up(),
                "a subject calls down what is up",
            ),
            (
                news.calls_all_up_beside_one_down(),
                "a subject calls all up while one is down",
            ),
            (
                news.calls_solved_what_is_wrong(),
                "a mail calls solved what is wrong",
            ),
            (
                news.clears_too_early(),
                "an all-clear while something is wrong",
            ),
            (news.wakes_needlessly(), "a mail breaks the quiet hours"),
            (
                news.has_only_what_is_attended(),
                "a mail has only what is silenced or acknowledged",
            ),
        ]);
    }
    if !known.is_in_doubt {
        faults.extend([
            (
                news.calls_known_what_is_new(),
                "a mail calls known what is new",
            ),
            (
                news.calls_new_what_is_known(),
                "a mail calls new what is known",
            ),
            (
                news.omits_recovery(),
                "a mail leaves out what is well again",
            ),
            (news.repeats_recovery(), "a mail reports an end again"),
            (news.is_empty(), "a mail reports nothing"),
            (news.is_early_update(), "an update comes too early"),
        ]);
    }
    let verdicts = faults
        .into_iter()
        .map(|(is_so, kind)| ensure(!is_so, kind, &mail.body));
    verdicts.collect()
}

fn is_discounted(mail: &Mail) -> bool {
    mail.text.answers.as_ref().is_ok_and(|it| it.is_discounted)
}

struct News<'a> {
    mail: &'a Mail,
    known: &'a Knowledge<'a>,
    moment: Moment<'a>,
}

impl News<'_> {
    /// Returns the mail with which this one is compared. Only an update follows from another.
    fn last(&self) -> Option<&Mail> {
        if self.mail.is_update {
            self.known.last
        } else {
            self.known.last_counted
        }
    }

    fn has_begun_since_last_mail(&self, thing: Thing) -> bool {
        self.moment.last_onset(thing) > self.last().map(|it| it.at)
    }

    /// Returns what is wrong, unless the last mail has this very failure.
    fn failures(&self) -> impl Iterator<Item = Thing> {
        self.mail.listing.wrong().filter(|thing| {
            let mut told = self.last().into_iter().flat_map(|it| it.listing.wrong());
            // As a warning, a former symptom is a problem of its own.
            let was_symptom =
                self.known.symptoms.contains(thing) && !self.moment.is_symptom(*thing);
            !told.any(|it| it == *thing) || was_symptom || self.has_begun_since_last_mail(*thing)
        })
    }

    /// Returns whether the answers differ from the last ones, or the harm is back: after an hour
    /// ("more of the same"), or for ten minutes ("blocked anew" and "update").
    fn has_new_answers(&self) -> bool {
        self.last().is_none_or(|last| {
            let mut harms = [Thing::Clients, Thing::Requests, Thing::AllMonitors].into_iter();
            let is_back = harms.any(|it| self.has_begun_since_last_mail(it));
            last.gist() != self.mail.gist()
                || (is_discounted(last) && !is_discounted(self.mail))
                || (last.is_takeover && self.mail.rings() && self.moment.has_failure_since_ack())
                || self.mail.has_less_data_than(last)
                || (is_back && self.mail.at - last.at >= HOUR)
                || self.moment.untold_for(last.at) >= Some(BACKSTOP_WAIT)
        })
    }

    /// Returns whether the figures in the answers show that more is blocked.
    fn has_larger_block(&self) -> bool {
        let answers = |it: &Mail| it.text.answers.as_ref().ok().map(|it| it.text.clone());
        self.mail.is_update && self.last().and_then(answers) != answers(self.mail)
    }

    /// An update needs blocked clients, and an earlier mail that is at least ten minutes old.
    fn is_early_update(&self) -> bool {
        let is_due = |last: &Mail| self.mail.at - last.at >= BACKSTOP_WAIT;
        self.mail.is_update && !(self.mail.is_urgent() && self.last().is_some_and(is_due))
    }

    /// Returns whether something has failed that no listing has.
    fn has_other_failure(&self) -> bool {
        let told = self
            .last()
            .map(|last| {
                let mut wrong = named_as_wrong(&last.text.details);
                // A mail about something else quotes even a gap that is too short for an alert.
                wrong.retain(|it| *it != Thing::Figures || last.subject.contains("manager"));
                wrong
            })
            .unwrap_or_default();
        let mut others = named_as_wrong(&self.mail.text.details)
            .into_iter()
            .filter(|it| !it.is_listable());
        others.any(|it| !told.contains(&it) || self.has_begun_since_last_mail(it))
    }

    /// Returns whether an acknowledgement has run out, or the duty has changed, since the last mail.
    fn is_called_again(&self) -> bool {
        let handover = (self.known.recipient.duty.is_some()).then(|| last_handover(self.mail.at));
        let renewed = self.moment.world.last_expiry.max(handover);
        self.mail.rings() && renewed > self.last().map(|it| it.at)
    }

    fn is_repeat_due(&self) -> bool {
        let asked = self.known.recipient.repeat.zip(self.last());
        asked.is_some_and(|(every, last)| 60 * self.mail.at.abs_diff(last.at) >= every.as_secs())
    }

    /// "Whatever is still wrong at its end is reported then."
    fn has_silence_of_harm_ended(&self) -> bool {
        let has_ended = |it: &Mail| self.moment.has_silence_ended_since(Thing::Requests, it.at);
        self.moment.is_wrong(Thing::Requests) && self.last().is_some_and(has_ended)
    }

    /// Returns whether it has a reason besides the [failures](Self::failures).
    fn has_other_reason(&self) -> bool {
        // While clients are blocked, only the body says that an OSD is overdue.
        let is_overdue = |it: &Mail| it.body.contains("not come back from the maintenance");
        let listing = &self.mail.listing;
        let has_good_news = listing.has_other_good_news
            || [&listing.eased, &listing.over, &listing.down_again]
                .iter()
                .any(|it| !it.is_empty());
        let is_newly_overdue = is_overdue(self.mail) && !self.last().is_some_and(is_overdue);
        // What made the mail due may be over when it can be delivered.
        let has_waited = self.known.was_unreachable
            || self
                .mail
                .body
                .contains("Your quiet hours held this mail back");
        self.has_new_answers()
            || self.has_larger_block()
            || self.is_called_again()
            || self.has_silence_of_harm_ended()
            || (self.mail.rings() && self.is_repeat_due())
            || self.has_other_failure()
            || has_good_news
            || is_newly_overdue
            || has_waited
    }

    fn calls_down_what_is_up(&self) -> bool {
        let parts = self.mail.subject.split("; ");
        let down = parts.filter(|it| it.contains(" down") && !it.ends_with(" up again"));
        down.flat_map(things_in).any(|it| !self.moment.is_wrong(it))
    }

    fn calls_all_up_beside_one_down(&self) -> bool {
        let says = |words| self.mail.subject.contains(words);
        let mut things = self.moment.ledger.listable();
        things.any(|it| match it {
            Thing::Osd(_) => says("all OSDs are up") && self.moment.is_wrong(it),
            Thing::Node(_) => says("all nodes are up") && self.moment.is_wrong(it),
            _ => false,
        })
    }

    fn calls_solved_what_is_wrong(&self) -> bool {
        self.mail
            .listing
            .over
            .iter()
            .any(|it| self.moment.is_wrong(*it))
    }

    fn clears_too_early(&self) -> bool {
        let (least, mut things) = (self.known.recipient.severity, self.moment.ledger.listable());
        self.mail.is_all_clear() && things.any(|it| self.moment.must_be_reported(it, least))
    }

    fn wakes_needlessly(&self) -> bool {
        let News { mail, known, .. } = self;
        let was_urgent = self.last().is_some_and(Mail::is_urgent);
        let may_wake = if mail.is_all_clear() {
            // "The all-clear of any other critical outage passes too."
            let was_critical = |it: &Mail| {
                it.subject.contains("no active manager") || it.subject.contains("hears of no OSD")
            };
            known.was_woken
                || self.last().is_some_and(was_critical)
                || self.has_begun_since_last_mail(Thing::Clients)
        } else if mail.is_update {
            known.was_woken
        } else if mail.is_urgent() {
            let mut failures = self.failures();
            self.has_new_answers()
                || failures.any(|it| !matches!(it, Thing::Code(_)) || self.moment.is_symptom(it))
                || self.has_other_failure()
                || self.is_repeat_due()
                || self.is_called_again()
                || self.has_silence_of_harm_ended()
                || (mail.is_takeover && was_urgent)
                // Promise 4: all that is still urgent has been acknowledged.
                || (is_discounted(mail) && self.last().is_some_and(Mail::rings))
        } else {
            // "Too early to call it over" takes nothing back.
            was_urgent || (self.last()).is_some_and(|it| it.claims().contains(&Claim::TooEarly))
        };
        is_asleep(known.recipient, mail.at) && !may_wake && !known.is_in_doubt
    }

    /// The first mail about an incident has what is acknowledged, too.
    fn has_only_what_is_attended(&self) -> bool {
        let News { mail, moment, .. } = self;
        let is_attended = |it| {
            moment.is_silenced(it) || (mail.kind != MailKind::Raised && moment.is_acknowledged(it))
        };
        let reminded = mail
            .listing
            .wrong()
            .filter(|_| mail.kind == MailKind::Reminder);
        self.failures().next().is_some()
            && self.failures().chain(reminded).all(is_attended)
            && !(mail.is_takeover || mail.is_call || self.has_other_reason())
    }

    fn calls_known_what_is_new(&self) -> bool {
        let listing = &self.mail.listing;
        // Marks refer to the last mail that was no update.
        let is_markable = |it| !matches!(it, Thing::Code(_));
        let counted = self.known.last_counted;
        let has_marks = self.known.open().any(is_markable)
            && counted.is_some_and(|last| {
                let resting = last.listing.resting.iter().copied();
                last.listing.wrong().chain(resting).any(is_markable)
            });
        let mut old = listing
            .unmarked
            .iter()
            .filter(|_| has_marks)
            .chain(&listing.still);
        old.any(|it| !self.known.knows(*it, self.moment))
    }

    /// Any mail may quote the health checks that show how clients suffer.
    fn calls_new_what_is_known(&self) -> bool {
        let mut new = self.mail.listing.new.iter();
        new.any(|thing| !self.moment.is_symptom(*thing) && !self.failures().any(|it| it == *thing))
    }

    fn omits_recovery(&self) -> bool {
        let (listing, moment) = (&self.mail.listing, self.moment);
        let mut well = self
            .known
            .open()
            .filter(|it| !matches!(it, Thing::Code(_)) && !moment.is_wrong(*it));
        !listing.is_cut
            && well.any(|it| {
                !listing.names(it) && !moment.node_of(it).is_some_and(|node| listing.names(node))
            })
    }

    fn repeats_recovery(&self) -> bool {
        self.mail.listing.over.iter().any(|thing| {
            self.known.ended.get(thing).copied() > self.moment.last_onset(*thing)
                && !self.known.open().any(|it| it == *thing)
        })
    }

    fn is_empty(&self) -> bool {
        self.mail.kind == MailKind::Updated
            && self.failures().next().is_none()
            && !self.has_other_reason()
    }
}
