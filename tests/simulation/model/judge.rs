//! Judges the mails of several nodes by their text, and by what the story has done in each round.

use std::collections::BTreeSet;

use petanotify::mail::render::webhook_message::WebhookMessage;
use petanotify::notify::queue::MailKind;

use super::{PEOPLE, STANDSTILL, UNREST};

/// This many rounds after a failure among the nodes, they must work like a single node.
const SETTLING: i64 = 6;

/// A single node reports a failure in the second round, and its end within two hours.
pub(super) const FAILURE_TOLD_IN: i64 = 2;
pub(super) const END_TOLD_IN: i64 = 14;

pub(super) struct Round {
    pub number: i64,
    pub wrong: BTreeSet<u8>,
    /// Set if a node could send mails.
    pub can_tell: bool,
    /// Set if a node could not know what the others sent.
    pub is_split: bool,
    /// Set if a node or Consul has failed in this round, or still did not work properly.
    pub is_disturbed: bool,
    /// How many mails may be repeated because of the failures that began in this round.
    pub excuses: usize,
}

#[derive(Debug, Clone)]
pub(super) struct Mail {
    pub round: i64,
    pub to: String,
    /// Includes what is only solved for now.
    pub wrong: BTreeSet<u8>,
    pub new: BTreeSet<u8>,
    pub resting: BTreeSet<u8>,
    pub solved: BTreeSet<u8>,
    pub is_reminder: bool,
}

impl Mail {
    pub(super) fn read(round: i64, to: String, message: &WebhookMessage) -> Self {
        let codes_under = |headings: &[&str]| {
            let blocks = message.flowing_text.split("\n\n");
            let meant = blocks.filter(|block| headings.iter().any(|it| block.starts_with(it)));
            let words = meant.flat_map(|it| it.split([' ', '\n', ',', ':', '.', '(', ')']));
            words
                .filter_map(|it| it.strip_prefix("CODE_")?.parse().ok())
                .collect()
        };
        Mail {
            round,
            to,
            wrong: codes_under(&["In Ceph's words:", "Still wrong:", "Solved for now:"]),
            new: codes_under(&["In Ceph's words:"]),
            resting: codes_under(&["Solved for now:"]),
            solved: codes_under(&["Solved:"]),
            is_reminder: message.kind == Some(MailKind::Reminder),
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Figures {
    pub mails: usize,
    pub repeats: usize,
    /// The rounds after which a recipient did not know everything, although a node could send
    /// mails.
    pub late: usize,
}

fn between(rounds: &[Round], first: i64, last: i64) -> impl Iterator<Item = &Round> {
    rounds
        .iter()
        .filter(move |it| (first..=last).contains(&it.number))
}

/// Returns whether the nodes have no excuse for a mistake in these rounds.
pub(super) fn is_steady(rounds: &[Round], first: i64, last: i64) -> bool {
    between(rounds, first - SETTLING, last).all(|it| it.can_tell && !it.is_disturbed)
}

pub(super) fn judge(rounds: &[Round], mails: &[Mail]) -> Result<Figures, String> {
    let mut figures = Figures {
        mails: mails.len(),
        ..Figures::default()
    };
    for round in rounds {
        let mut is_late = false;
        for to in PEOPLE {
            let last = mails
                .iter()
                .rfind(|it| it.to == to && it.round <= round.number);
            is_late |= judge_belief(rounds, round, last)
                .map_err(|it| format!("{}: {to} {it}", round.number))?;
        }
        figures.late += usize::from(is_late);
    }
    for (place, mail) in mails.iter().enumerate() {
        let last = mails[..place].iter().rfind(|it| it.to == mail.to);
        figures.repeats += usize::from(judge_news(rounds, mail, last)?);
    }
    let (repeats, excuses) = (figures.repeats, rounds.iter().map(|it| it.excuses).sum());
    if repeats > excuses {
        return Err(format!(
            "{repeats} mails told nothing new, and {excuses} could be excused"
        ));
    }
    Ok(figures)
}

/// Returns whether the reader of the `last` mail misses a failure that a node could have reported.
fn judge_belief(
    rounds: &[Round],
    round: &Round,
    last: Option<&Mail>,
) -> Result<bool, &'static str> {
    let now = round.number;
    let (told, believed) = last
        .map(|it| (it.round, it.wrong.clone()))
        .unwrap_or_default();
    let is_late = round.can_tell && !believed.is_superset(&round.wrong);
    let has_been = |thing, is_wrong, length| {
        now >= length
            && is_steady(rounds, told, now)
            && between(rounds, now + 1 - length, now).all(|it| it.wrong.contains(thing) == is_wrong)
    };
    let mut unknown = round.wrong.difference(&believed);
    let mut over = believed.difference(&round.wrong);
    if is_late && now == UNREST + STANDSTILL {
        Err("is not told what is wrong, and all stays as it is")
    } else if !believed.is_empty() && rounds.last().is_some_and(|it| it.number == now) {
        Err("does not know that all is well")
    } else if unknown.any(|it| has_been(it, true, FAILURE_TOLD_IN)) {
        Err("hears late of a failure, although all nodes work")
    } else if over.any(|it| has_been(it, false, END_TOLD_IN)) {
        Err("hears late of a recovery, although all nodes work")
    } else {
        Ok(is_late)
    }
}

/// Returns whether the mail tells nothing new, although its node could have known the `last` one.
fn judge_news(rounds: &[Round], mail: &Mail, last: Option<&Mail>) -> Result<bool, String> {
    let now = mail.round;
    let round = between(rounds, now, now).next().unwrap();
    let (told, believed) = last
        .map(|it| (it.round, it.wrong.clone()))
        .unwrap_or_default();
    let is_same = believed == mail.wrong && !mail.is_reminder;
    let is_unchanged = between(rounds, told, now).all(|it| it.wrong == round.wrong);
    if is_same && is_unchanged && is_steady(rounds, told, now) {
        return Err(format!("a repeat, although all nodes work: {mail:?}"));
    }
    if !mail.wrong.is_superset(&round.wrong) && is_steady(rounds, now, now) {
        return Err(format!("a mail leaves out what is wrong: {mail:?}"));
    }
    // What has come back since the last mail is news, although that mail lists it.
    let has_return = last.is_some_and(|it| !it.resting.is_subset(&mail.resting))
        || between(rounds, told, now).any(|it| {
            mail.new
                .intersection(&round.wrong)
                .any(|code| !it.wrong.contains(code))
        });
    Ok(
        is_same
            && !has_return
            && (mail.new.is_empty() || mail.solved.is_empty())
            && !round.is_split,
    )
}
