//! What happened in a history, for a person to read, and what was wrong.

use std::collections::BTreeMap;

use super::record::Pass;
use super::story::{Minute, clock};
use super::texts::Mail;

#[derive(Debug, Clone)]
pub(super) struct Fault {
    /// The same for faults that probably have one cause.
    kind: String,
    /// The words that are wrong.
    quote: String,
}

impl Fault {
    pub(super) fn new(kind: &str, quote: &str) -> Self {
        Fault {
            kind: kind.to_owned(),
            quote: quote.to_owned(),
        }
    }
}

pub(super) fn ensure(is_right: bool, kind: &str, quote: &str) -> Result<(), Fault> {
    is_right
        .then_some(())
        .ok_or_else(|| Fault::new(kind, quote))
}

#[derive(Debug)]
pub(super) struct Finding {
    pub minute: Minute,
    /// How often this kind occurs in the story, over all recipients and passes.
    pub count: usize,
    /// Ends with the fault.
    pub log: Vec<String>,
}

#[derive(Debug, Default)]
pub(super) struct Account {
    log: Vec<String>,
    /// The first fault of each kind. A history goes on after a fault, so that one hides no other.
    pub findings: BTreeMap<String, Finding>,
    /// Set if the story ends so that the final checks apply to every recipient.
    pub has_settled: bool,
}

impl Account {
    fn tell(&mut self, minute: Minute, text: &str) {
        self.log.push(format!("{} {text}", clock(minute)));
    }

    pub(super) fn tell_pass(&mut self, pass: &Pass) {
        let now = pass.world.now;
        for (minute, event) in &pass.events {
            self.tell(*minute, &event.to_string());
        }
        if pass.last_change == now {
            self.tell(now, &format!("  truth: {}", pass.truth));
        }
        if let Some(to) = &pass.interrupted {
            self.tell(now, &format!("  killed during the mail to {to}"));
        }
    }

    pub(super) fn tell_mail(&mut self, mail: &Mail) {
        let answers = mail.text.answers.as_ref().map_or("", |it| &it.text);
        let summary = format!(
            "  to {}: {} ({})\n{:12}{answers}",
            mail.to, mail.subject, mail.incident, ""
        );
        self.tell(mail.at, &summary);
    }

    pub(super) fn note(
        &mut self,
        minute: Minute,
        source: &str,
        verdicts: impl IntoIterator<Item = Result<(), Fault>>,
    ) {
        for Fault { kind, quote } in verdicts.into_iter().filter_map(Result::err) {
            let finding = self.findings.entry(kind).or_insert_with_key(|key| {
                let mut log = self.log.clone();
                log.push(format!(
                    "{} WRONG in {source}: {key}: {quote}",
                    clock(minute)
                ));
                Finding {
                    minute,
                    count: 0,
                    log,
                }
            });
            finding.count += 1;
        }
    }
}
