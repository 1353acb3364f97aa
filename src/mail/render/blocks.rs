//! The contents of a mail, divided into blocks. [`text`](super::text) and [`html`](super::html)
//! turn them into plain text and HTML.

use crate::triage::shell::COMMAND_COLUMNS;
use crate::wording::down::DownTable;
use crate::wording::steps::StepText;

pub(crate) type Content = Vec<Block>;

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Block {
    /// Pairs of a label and an answer, such as "Data" and "all copies in this cluster are there".
    Answers(Vec<(String, String)>),
    Lines(Vec<String>),
    /// A heading without its colon, and the lines below it.
    Section(String, Vec<String>),
    /// A heading without its colon, and what to do.
    Steps(String, Vec<StepText>),
    Down(DownTable),
    /// A heading without its colon, and what Ceph says.
    Quotes(String, Vec<Quote>),
    /// Only the HTML part shows it, so another block must have its figures.
    Chart(Chart),
    /// A line that ends with a command, and so is never wrapped.
    Unwrapped(String),
    /// A URL from the configuration. It is never wrapped.
    Link(String),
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
            Block::Chart(_) | Block::Unwrapped(_) | Block::Link(_) | Block::Footer(_) => false,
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

pub(super) const TEXT_COLUMNS: usize = 72;

pub(super) const COMMAND_INDENT: &str = "       ";

const _: () = assert!(COMMAND_INDENT.len() + COMMAND_COLUMNS == TEXT_COLUMNS);
