//! Compares the mails that arrived with what had to be reported, to find what was lost or repeated.

use std::collections::{BTreeMap, BTreeSet};

use mailparse::MailHeaderMap;

use crate::support::relay::Mail;

/// An incident and a recipient.
type Thread = (String, String);

pub(crate) struct Note {
    /// The id in the `Message-ID`. The last line keeps the one with which the thread began, if the
    /// next incident begins before the all-clear has left.
    pub(crate) incident: String,
    pub(crate) to: String,
    id: String,
    pub(crate) subject: String,
    text: String,
}

impl Note {
    pub(crate) fn of(mail: &Mail) -> Self {
        let parsed = mail.parsed();
        let header = |name: &str| parsed.headers.get_first_value(name).unwrap();
        let text = mail.text();
        let id = header("Message-ID");
        let (incident, _) = id.trim_start_matches('<').split_once('.').unwrap();
        let [to] = mail.to.as_slice() else {
            panic!("one recipient each, not {:?}", mail.to);
        };
        Self {
            incident: incident.to_owned(),
            to: to.clone(),
            id,
            subject: header("Subject"),
            text,
        }
    }

    /// Returns whether this mail is an all-clear.
    pub(crate) fn is_end(&self) -> bool {
        let ends = ["all OSDs are up again", "was down", "were down"];
        ends.iter().any(|words| self.subject.contains(words))
    }
}

#[derive(Default)]
pub(crate) struct Ledger {
    /// The text of all mails of each thread.
    arrived: BTreeMap<Thread, String>,
    /// The recipients whose last mail reported a problem.
    worried: BTreeSet<String>,
    /// How often each recipient got each `Message-ID`.
    ids: BTreeMap<(String, String), usize>,
    /// What each recipient must learn about each incident.
    owed: BTreeMap<String, BTreeSet<String>>,
}

impl Ledger {
    pub(crate) fn receive(&mut self, note: Note) {
        if note.is_end() {
            self.worried.remove(&note.to);
        } else {
            self.worried.insert(note.to.clone());
        }
        let copy = (note.to.clone(), note.id);
        *self.ids.entry(copy).or_default() += 1;
        let texts = self.arrived.entry((note.incident, note.to));
        texts.or_default().push_str(&note.text);
    }

    /// Records that each recipient must learn about these things in this incident.
    pub(crate) fn owe(&mut self, incident: &str, things: impl IntoIterator<Item = String>) {
        let owed = self.owed.entry(incident.to_owned()).or_default();
        owed.extend(things);
    }

    /// Returns what was never reported: failures, and all-clears to recipients whose last mail
    /// reported a problem.
    pub(crate) fn lost(&self, recipients: &[String]) -> Vec<String> {
        let mut lost: Vec<String> = self
            .worried
            .iter()
            .map(|to| format!("the end to {to}"))
            .collect();
        for (incident, things) in &self.owed {
            for to in recipients {
                // If an incident was not reported before the next began, one mail reports both. Ids
                // sort by time.
                let from = self.arrived.range((incident.clone(), String::new())..);
                let texts: Vec<&String> = from
                    .filter(|(thread, _)| thread.1 == *to)
                    .map(|(_, text)| text)
                    .collect();
                let is_told = |thing: &&String| texts.iter().any(|text| text.contains(*thing));
                let untold = things.iter().filter(|thing| !is_told(thing));
                lost.extend(untold.map(|thing| format!("{thing} of {incident} to {to}")));
            }
        }
        lost
    }

    /// Returns the number of mails that were sent again.
    pub(crate) fn repeats(&self) -> usize {
        self.ids.values().map(|times| times - 1).sum()
    }

    /// Returns the number of different mails.
    pub(crate) fn distinct(&self) -> usize {
        self.ids.len()
    }
}
