//! Prints one line per scenario.

use std::fmt::Write as _;

use super::ideal::Expected;
use super::mail::Mail;
use super::story::{HOUR, MINUTE, Scenario};
use super::whole::Arrived;

/// Formats seconds as `h:mm:ss`.
pub(crate) fn time(seconds: i64) -> String {
    let hours = seconds / HOUR;
    let minutes = seconds % HOUR / MINUTE;
    format!("{hours}:{minutes:02}:{:02}", seconds % MINUTE)
}

pub(crate) struct Row {
    scenario: Scenario,
    /// The number of mails to all recipients.
    pub(crate) mails: usize,
    /// The number of mails that were expected.
    pub(crate) ideal: usize,
    /// The number of mails that PetaSAN's own service would have sent.
    pub(crate) old: usize,
    missed: usize,
    surplus: usize,
    /// The delay of the latest mail, in passes.
    pub(crate) late: i64,
    /// A line for each wrong or missing mail.
    pub(crate) complaints: Vec<String>,
}

impl Row {
    pub(crate) fn new(scenario: Scenario) -> Self {
        Row {
            scenario,
            mails: 0,
            ideal: 0,
            old: 0,
            missed: 0,
            surplus: 0,
            late: 0,
            complaints: Vec::new(),
        }
    }

    fn complain(&mut self, at: i64, what: &str) {
        let name = self.scenario.name();
        self.complaints
            .push(format!("{name}, {}: {what}", time(at)));
    }

    /// Records a mail that was not expected.
    pub(crate) fn surplus(&mut self, arrived: &Arrived, start: i64) {
        self.surplus += 1;
        let Mail { to, subject, .. } = &arrived.mail;
        self.complain(
            arrived.at - start,
            &format!("{to} should not have got: {subject}"),
        );
    }

    /// Records an expected mail that did not arrive.
    pub(crate) fn missing(&mut self, recipient: &str, missing: &Expected, start: i64) {
        self.missed += 1;
        let Expected { kind, topic, .. } = missing;
        let about = &missing.about;
        self.complain(
            missing.from - start,
            &format!(
                "{recipient} should have got: {topic} {}, {about:?}",
                kind.as_str()
            ),
        );
    }
}

pub(crate) fn table(rows: &[Row]) -> String {
    let mut text = format!(
        "{:<36} {:>6} {:>6} {:>9} {:>7} {:>8} {:>5}\n",
        "", "mails", "ideal", "old rules", "missed", "surplus", "late"
    );
    let mut line = |name: &str, figures: [usize; 5], late: i64| {
        let [mails, ideal, old, missed, surplus] = figures;
        let _ = writeln!(
            text,
            "{name:<36} {mails:>6} {ideal:>6} {old:>9} {missed:>7} {surplus:>8} {late:>5}"
        );
    };
    let mut sums = [0; 5];
    let mut latest = 0;
    for row in rows {
        let figures = [row.mails, row.ideal, row.old, row.missed, row.surplus];
        line(row.scenario.name(), figures, row.late);
        for (sum, figure) in sums.iter_mut().zip(figures) {
            *sum += figure;
        }
        latest = latest.max(row.late);
    }
    line("the month", sums, latest);
    text
}
