//! What happened in a history, for a person to read, and what was wrong.

use std::collections::BTreeMap;

use super::story::{Minute, clock};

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
    /// Ends with the fault.
    pub log: Vec<String>,
}

#[derive(Debug, Default)]
pub(super) struct Account {
    log: Vec<String>,
    /// The first fault of each kind. A history goes on after a fault, so that one hides no other.
    pub findings: BTreeMap<String, Finding>,
}

impl Account {
    pub(super) fn tell(&mut self, minute: Minute, text: &str) {
        self.log.push(format!("{} {text}", clock(minute)));
    }

    pub(super) fn note(&mut self, minute: Minute, source: &str, verdict: Result<(), Fault>) {
        if let Err(Fault { kind, quote }) = verdict {
            self.findings.entry(kind).or_insert_with_key(|key| {
                let mut log = self.log.clone();
                log.push(format!(
                    "{} WRONG in {source}: {key}: {quote}",
                    clock(minute)
                ));
                Finding { minute, log }
            });
        }
    }
}
