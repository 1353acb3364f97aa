//! The sections and settings of a configuration file as they are written, and the reader for valid
//! TOML.

use std::collections::BTreeSet;

use toml::Spanned;
use toml::de::{DeTable, DeValue};

use crate::config::value::{RawValue, unquote};

#[derive(Debug)]
pub(super) struct Document {
    /// The first section has no name and holds the settings above all headings. A subsection such
    /// as `smtp.relay.oauth2` follows the section that it belongs to.
    pub(super) sections: Vec<Section>,
    /// The numbers of the lines that are neither a heading, a setting nor a comment.
    pub(super) invalid_lines: Vec<usize>,
    /// The numbers of the lines that count as a heading although they do not begin with `[`.
    pub(super) broken_headings: Vec<usize>,
    /// The numbers of the lines whose value lacks quotes, and may begin or end elsewhere.
    pub(super) unclear_values: Vec<usize>,
    /// The numbers of the lines in which a second setting follows a text in quotes.
    pub(super) joined_lines: Vec<usize>,
    /// The numbers of the lines at which a table in braces begins that is not valid TOML.
    pub(super) invalid_tables: BTreeSet<usize>,
}

/// A table of TOML, whether it is written with a heading, in braces or with dotted keys.
#[derive(Debug)]
pub(super) struct Section {
    /// The full name without quotes, such as `checks.osds`.
    pub(super) name: String,
    pub(super) line: usize,
    pub(super) settings: Vec<Setting>,
}

#[derive(Debug)]
pub(super) struct Setting {
    /// The name within the section. It may contain dots.
    pub(super) name: String,
    pub(super) given: RawValue,
    /// The value with its backslashes kept, if TOML has turned one into a control character, as in
    /// `"CORP\backup"`.
    pub(super) verbatim: Option<RawValue>,
    pub(super) line: usize,
}

/// The index of the section without a name.
pub(super) const ROOT: usize = 0;

impl Document {
    pub(super) fn new() -> Self {
        let mut document = Document {
            sections: Vec::new(),
            invalid_lines: Vec::new(),
            broken_headings: Vec::new(),
            unclear_values: Vec::new(),
            joined_lines: Vec::new(),
            invalid_tables: BTreeSet::new(),
        };
        document.begin(String::new(), 1);
        document
    }

    /// Returns `None` if the text is not valid TOML.
    pub(super) fn from_toml(text: &str) -> Option<Self> {
        let root = DeTable::parse(text).ok()?;
        let mut document = Document::new();
        document.add_entries(ROOT, root.get_ref(), &Source::new(text, 1));
        Some(document)
    }

    /// Adds an empty section and returns its index.
    pub(super) fn begin(&mut self, name: String, line: usize) -> usize {
        self.sections.push(Section {
            name,
            line,
            settings: Vec::new(),
        });
        self.sections.len() - 1
    }

    /// Adds a value to a section. A table becomes a section of its own.
    pub(super) fn add(
        &mut self,
        section: usize,
        name: &str,
        line: usize,
        value: &Spanned<DeValue<'_>>,
        source: &Source<'_>,
    ) {
        match value.get_ref() {
            // `[recipient.ops]` implies a table `recipient`, which is not a recipient itself.
            DeValue::Table(table) if has_only_tables(table) => {
                for (key, inner) in in_file_order(table) {
                    let inner_name = dotted_name(name, key.get_ref());
                    self.add(section, &inner_name, source.line(key), inner, source);
                }
            }
            DeValue::Table(table) => self.add_table(section, name, line, table, source),
            DeValue::Array(entries) if entries.iter().any(is_table) => {
                for entry in entries {
                    let entry_line = source.line(entry);
                    match entry.get_ref() {
                        DeValue::Table(table) => {
                            self.add_table(section, name, entry_line, table, source);
                        }
                        _ => self.add(section, name, entry_line, entry, source),
                    }
                }
            }
            _ => {
                let given = to_raw_value(value, |entry| source.text(entry));
                let verbatim = self::to_raw_value(value, |entry| source.verbatim(entry));
                self.sections[section].settings.push(Setting {
                    name: name.to_owned(),
                    verbatim: (verbatim != given).then_some(verbatim),
                    given,
                    line,
                });
            }
        }
    }

    fn add_table(
        &mut self,
        parent: usize,
        name: &str,
        line: usize,
        table: &DeTable<'_>,
        source: &Source<'_>,
    ) {
        let section = self.begin(dotted_name(&self.sections[parent].name, name), line);
        self.add_entries(section, table, source);
    }

    fn add_entries(&mut self, section: usize, table: &DeTable<'_>, source: &Source<'_>) {
        for (key, value) in in_file_order(table) {
            self.add(section, key.get_ref(), source.line(key), value, source);
        }
    }
}

/// Joins the name of a section, which may be empty, and a name within it.
pub(super) fn dotted_name(section: &str, name: &str) -> String {
    if section.is_empty() {
        name.to_owned()
    } else {
        format!("{section}.{name}")
    }
}

type Entry<'t, 'i> = (
    &'t Spanned<toml::de::DeString<'i>>,
    &'t Spanned<DeValue<'i>>,
);

fn in_file_order<'t, 'i>(table: &'t DeTable<'i>) -> Vec<Entry<'t, 'i>> {
    let mut entries: Vec<_> = table.iter().collect();
    entries.sort_by_key(|(key, _)| key.span().start);
    entries
}

fn is_table(value: &Spanned<DeValue<'_>>) -> bool {
    value.get_ref().is_table()
}

fn has_only_tables(table: &DeTable<'_>) -> bool {
    let is_section = |value: &Spanned<DeValue<'_>>| match value.get_ref() {
        DeValue::Array(entries) => entries.iter().any(is_table),
        _ => is_table(value),
    };
    !table.is_empty() && table.values().all(is_section)
}

fn to_raw_value(
    value: &Spanned<DeValue<'_>>,
    text: impl Fn(&Spanned<DeValue<'_>>) -> String,
) -> RawValue {
    match value.get_ref() {
        DeValue::Array(entries) => RawValue::Many(entries.iter().map(text).collect()),
        _ => RawValue::One(text(value)),
    }
}

/// A text that the `toml` crate has parsed: the whole file, or one value of it.
pub(super) struct Source<'a> {
    text: &'a str,
    first_line: usize,
    /// The byte offsets of the line breaks.
    breaks: Vec<usize>,
}

impl<'a> Source<'a> {
    pub(super) fn new(text: &'a str, first_line: usize) -> Self {
        Source {
            text,
            first_line,
            breaks: text.match_indices('\n').map(|(at, _)| at).collect(),
        }
    }

    fn line<T>(&self, item: &Spanned<T>) -> usize {
        self.first_line + self.breaks.partition_point(|at| *at < item.span().start)
    }

    fn source_text(&self, value: &Spanned<DeValue<'_>>) -> &str {
        self.text.get(value.span()).unwrap_or_default()
    }

    /// Returns a value as text, with numbers in decimal notation.
    fn text(&self, value: &Spanned<DeValue<'_>>) -> String {
        let written = self.source_text(value);
        let number = match value.get_ref() {
            // Values that are copied from web pages contain no-break spaces.
            DeValue::String(text) if written.starts_with(['"', '\'']) => {
                return text.replace('\u{a0}', " ");
            }
            DeValue::Integer(number) if number.radix() != 10 => {
                let whole = i64::from_str_radix(number.as_str(), number.radix());
                whole.ok().map(|whole| whole.to_string())
            }
            DeValue::Integer(_) | DeValue::Float(_) => {
                Some(written.replace('_', "")).filter(|digits| digits.parse::<f64>().is_ok())
            }
            _ => None,
        };
        number.unwrap_or_else(|| unquote(written).to_owned())
    }

    fn verbatim(&self, value: &Spanned<DeValue<'_>>) -> String {
        let text = self.text(value);
        let written = self.source_text(value);
        if text.contains(char::is_control) && !written.contains('\n') {
            unquote(written).to_owned()
        } else {
            text
        }
    }
}
