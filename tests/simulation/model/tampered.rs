//! Tests the judge. Failures among the nodes excuse late and repeated mails, so these stories
//! have none.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use super::super::tampering::{Received, Tally, Tampering};
use super::judge::{END_TOLD_IN, FAILURE_TOLD_IN, Mail, Round, is_steady, judge};
use super::play;

const STORIES: u64 = 22;

static PLAYED: LazyLock<Vec<(Vec<Round>, Vec<Mail>)>> = LazyLock::new(|| {
    let stories = (0..STORIES).map(|seed| play(seed, false));
    stories.map(|it| (it.rounds, it.mails)).collect()
});

impl Received for Mail {
    fn arrival(&self) -> i64 {
        self.round
    }

    fn arriving_at(&self, round: i64) -> Self {
        Mail {
            round,
            ..self.clone()
        }
    }

    /// Nothing is urgent in these stories, so the calmer mail is an all-clear.
    fn calmed_down(&self) -> Option<Self> {
        (!self.new.is_empty()).then(|| Mail {
            wrong: BTreeSet::new(),
            ..self.clone()
        })
    }
}

/// Returns for how many rounds the mail may be missing, if its news is still true after them.
fn patience(rounds: &[Round], mail: &Mail, last: Option<&Mail>) -> Option<i64> {
    let believed = last.map(|it| it.wrong.clone()).unwrap_or_default();
    let stays = |thing, is_wrong, length| {
        let mut next = mail.round..=mail.round + length;
        next.all(|number| {
            rounds
                .iter()
                .any(|it| it.number == number && it.wrong.contains(thing) == is_wrong)
        })
    };
    if mail
        .wrong
        .difference(&believed)
        .any(|it| stays(it, true, FAILURE_TOLD_IN))
    {
        return Some(FAILURE_TOLD_IN);
    }
    let mut ended = believed.difference(&mail.wrong);
    ended
        .any(|it| stays(it, false, END_TOLD_IN))
        .then_some(END_TOLD_IN)
}

fn assert_found(tampering: fn(i64) -> Tampering) {
    let mut tally = Tally::default();
    for (seed, (rounds, mails)) in PLAYED.iter().enumerate() {
        judge(rounds, mails).unwrap();
        for (place, mail) in mails.iter().enumerate() {
            let last = mails[..place].iter().rfind(|it| it.to == mail.to);
            let next = mails[place + 1..].iter().find(|it| it.to == mail.to);
            if let Some(length) = patience(rounds, mail, last)
                && is_steady(rounds, last.map_or(0, |it| it.round), mail.round + length)
                && next.is_none_or(|it| it.round >= mail.round + length)
                && let Some(tampered) = tampering(length).apply(mails, place)
            {
                tally.count(
                    judge(rounds, &tampered).is_err(),
                    format!("seed {seed}: {mail:?}"),
                );
            }
        }
    }
    tally.assert_all_found(PLAYED.len() / 2);
}

#[test]
fn judge_finds_a_dropped_mail() {
    assert_found(|_| Tampering::Drop);
}

#[test]
fn judge_finds_a_delayed_mail() {
    assert_found(Tampering::Delay);
}

#[test]
fn judge_finds_a_duplicated_mail() {
    assert_found(|_| Tampering::Duplicate(0));
}

#[test]
fn judge_finds_a_calmed_mail() {
    assert_found(|_| Tampering::CalmDown);
}
