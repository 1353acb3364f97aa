//! The contents of a mail, divided into blocks. [`text`](super::text) and [`html`](super::html)
//! turn them into plain text and HTML.

use super::commands::split_final_command;

pub(crate) type Content = Vec<Block>;

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Block {
    /// Pairs of a label and an answer, such as "Data" and "all copies in this cluster are there".
    Answers(Vec<(String, String)>),
    Lines(Vec<String>),
    /// A heading without its colon, and the lines below it.
    Section(String, Vec<String>),
    /// A heading without its colon, and what to do.
    Steps(String, Vec<Step>),
    Down(DownTable),
    /// A heading without its colon, and what Ceph says.
    Quotes(String, Vec<Quote>),
    /// Only the HTML part shows it, so another block must have its figures.
    Chart(Chart),
    Footer(String),
}

impl Block {
    pub(crate) fn is_empty(&self) -> bool {
        match self {
            Block::Answers(answers) => answers.is_empty(),
            Block::Lines(lines) | Block::Section(_, lines) => lines.is_empty(),
            Block::Steps(_, steps) => steps.is_empty(),
            Block::Down(table) => table.rows.is_empty(),
            Block::Quotes(_, quotes) => quotes.is_empty(),
            Block::Chart(_) | Block::Footer(_) => false,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Quote {
    pub text: String,
    pub details: Vec<String>,
}

impl From<String> for Quote {
    fn from(text: String) -> Self {
        let details = Vec::new();
        Quote { text, details }
    }
}

/// The hosts on which something is down.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct DownTable {
    /// Without its colon.
    pub heading: String,
    /// Replaces the heading in the HTML part: `9 of 40 OSDs down, on 2 of 5 hosts`.
    pub totals: Option<String>,
    pub rows: Vec<HostRow>,
    /// Says how many hosts are left out.
    pub rest: Option<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct HostRow {
    pub name: String,
    /// One for each failure, the earliest first.
    pub lines: Vec<DownLine>,
    /// Only the HTML part shows them.
    pub cells: Option<OsdCells>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct DownLine {
    pub since: String,
    pub what: String,
}

/// The number of cells for the OSDs of a host in each state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct OsdCells {
    pub down: usize,
    /// Ceph calls them up, although their node is down.
    pub in_doubt: usize,
    pub up: usize,
    /// The text beside the cells, such as `2 of 12`.
    pub note: String,
}

/// How full a storage was and will be, in percent, at equal steps of time.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Chart {
    pub title: String,
    pub past: Vec<Option<f64>>,
    /// Today's value.
    pub percent: f64,
    /// Empty if growth is not certain.
    pub forecast: Vec<f64>,
    /// The limits for a warning, for a critical alert and for writes, each with its label.
    pub limits: [(f64, String); 3],
    pub past_label: String,
    pub future_label: String,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Step {
    pub text: String,
    /// Each gets a line of its own, so that it can be copied.
    pub commands: Vec<String>,
}

impl Step {
    pub(crate) fn with_command(text: String, command: &str) -> Self {
        let commands = vec![command.to_owned()];
        Step { text, commands }
    }

    pub(crate) fn mentions(&self, words: &str) -> bool {
        self.commands
            .iter()
            .chain([&self.text])
            .any(|it| it.contains(words))
    }
}

/// Sets a command apart that is the whole text, or that follows its last colon.
impl From<String> for Step {
    fn from(text: String) -> Self {
        match split_final_command(&text).filter(|(_, it)| it.len() <= COMMAND_COLUMNS) {
            Some((prose, command)) => Step::with_command(prose.trim_end().to_owned(), command),
            None => Step {
                text,
                commands: Vec::new(),
            },
        }
    }
}

pub(super) const TEXT_COLUMNS: usize = 72;

pub(super) const COMMAND_INDENT: &str = "       ";

/// The room for a command. It is never wrapped.
pub(crate) const COMMAND_COLUMNS: usize = TEXT_COLUMNS - COMMAND_INDENT.len();

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_command_at_the_end_is_set_apart() {
        for (text, command) in [
            ("If it is over: ceph osd unpause", Some("ceph osd unpause")),
            ("如果已结束：ceph osd unpause", Some("ceph osd unpause")),
            ("ceph health detail", Some("ceph health detail")),
            ("ceph osd df tree shows how full each OSD is.", None),
            ("Start these disks: 00001", None),
        ] {
            let commands = Step::from(text.to_owned()).commands;
            assert_eq!(commands.first().map(String::as_str), command, "{text}");
        }
    }
}
