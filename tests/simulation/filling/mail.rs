//! What the recipient reads.

use super::{DAY, HOUR, Minute};
use crate::tampering::Received;

pub(super) fn time_of(minute: Minute) -> String {
    let (day, hour) = (minute / DAY + 1, minute % DAY / HOUR);
    format!("day {day} {hour:02}:{:02}", minute % HOUR)
}

#[derive(Debug, Clone)]
pub(super) struct Mail {
    pub at: Minute,
    pub subject: String,
    /// The subject and the body, in one line.
    pub text: String,
}

impl Mail {
    pub(super) fn says_now(&self) -> bool {
        self.text.contains("Urgent: yes")
    }

    pub(super) fn summary(&self) -> String {
        let mark = if self.says_now() { "NOW" } else { "   " };
        format!("{} {mark} {}", time_of(self.at), self.subject)
    }
}

/// Returns the first of the urgent mails that no calmer one has followed.
pub(super) fn standing_alarm(mails: &[Mail]) -> Option<&Mail> {
    mails.iter().rev().take_while(|mail| mail.says_now()).last()
}

/// Returns a mail that has the subject of the one before it, within an hour.
pub(super) fn find_repeat(mails: &[Mail]) -> Option<&Mail> {
    let is_repeat =
        |pair: &&[Mail]| pair[0].subject == pair[1].subject && pair[1].at - pair[0].at < HOUR;
    mails.windows(2).find(is_repeat).map(|pair| &pair[1])
}

impl Received for Mail {
    fn arrival(&self) -> Minute {
        self.at
    }

    fn arriving_at(&self, at: Minute) -> Self {
        Mail { at, ..self.clone() }
    }

    fn calmed_down(&self) -> Option<Self> {
        self.says_now().then(|| Mail {
            text: self
                .text
                .replace("Urgent: yes, now", "Urgent: not now, but today"),
            ..self.clone()
        })
    }
}
