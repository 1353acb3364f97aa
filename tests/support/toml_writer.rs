//! Writes a tree of settings in a random one of the many forms that TOML allows for it.

use crate::support::random::Random;

#[derive(Debug, Clone)]
pub(crate) enum Node {
    Text(&'static str),
    Whole(u32),
    /// A number with one decimal place, in tenths.
    Tenths(u32),
    Flag(bool),
    Date(&'static str),
    List(Vec<&'static str>),
    Table(Table),
    Tables(Vec<Table>),
}

pub(crate) type Table = Vec<(&'static str, Node)>;

/// A file, and the line of each value by its name in `config show`, without quotes.
pub(crate) struct Written {
    pub(crate) text: String,
    pub(crate) lines: Vec<(String, usize)>,
}

pub(crate) fn write(root: &Table, random: &mut Random) -> Written {
    let newline = *random.one_of(&["\n", "\n", "\r\n"]);
    let mut writer = Writer {
        random,
        text: String::new(),
        lines: Vec::new(),
    };
    writer.section(root, &[], "");
    let Writer { text, lines, .. } = writer;
    let end = if random.is_one_in(4) {
        text.trim_end()
    } else {
        &text
    };
    Written {
        text: end.replace('\n', newline),
        lines,
    }
}

const BLANKS: [&str; 5] = ["", " ", " ", "\t", " \t "];
const COMMENTS: [&str; 6] = [
    "# ours",
    "#",
    "#\tport = 1",
    "# \"gone@example.org\"]",
    "# it's [smtp] {",
    "# \"\"\" größe \\",
];

struct Writer<'a> {
    random: &'a mut Random,
    text: String,
    lines: Vec<(String, usize)>,
}

impl Writer<'_> {
    /// Writes the body of a section. `path` is its heading, and `shown` the start of its keys in
    /// `config show`.
    fn section(&mut self, table: &Table, path: &[&str], shown: &str) {
        let mut entries = table.clone();
        self.random.shuffle(&mut entries);
        let (below, here): (Table, Table) = entries.into_iter().partition(|(_, node)| {
            matches!(node, Node::Table(_) | Node::Tables(_)) && !self.random.is_one_in(3)
        });
        for (keys, node) in self.dotted(&here) {
            self.blank();
            self.pair(&keys, &node, shown);
            self.end_line();
        }
        for (name, node) in below {
            let inner = [path, &[name]].concat();
            match node {
                Node::Tables(tables) => {
                    for (index, each) in tables.iter().enumerate() {
                        self.heading(&inner, "[[", "]]");
                        self.section(each, &inner, &format!("{shown}{name}[{index}]."));
                    }
                }
                Node::Table(each) => {
                    self.heading(&inner, "[", "]");
                    self.section(&each, &inner, &format!("{shown}{name}."));
                }
                _ => unreachable!("only tables have headings"),
            }
        }
    }

    /// Replaces some tables with dotted keys.
    fn dotted(&mut self, table: &Table) -> Vec<(Vec<&'static str>, Node)> {
        let mut pairs = Vec::new();
        for (name, node) in table {
            match node {
                Node::Table(inner) if self.random.is_one_in(2) => {
                    for (keys, value) in self.dotted(inner) {
                        pairs.push(([&[*name], keys.as_slice()].concat(), value));
                    }
                }
                _ => pairs.push((vec![*name], node.clone())),
            }
        }
        pairs
    }

    fn heading(&mut self, path: &[&str], open: &str, close: &str) {
        self.blank();
        self.text += open;
        self.blank();
        self.keys(path);
        self.text += close;
        self.end_line();
    }

    fn keys(&mut self, keys: &[&str]) {
        for (index, key) in keys.iter().enumerate() {
            if index > 0 {
                self.text.push('.');
                self.blank();
            }
            let written = match self.random.below(6) {
                0 => format!("'{key}'"),
                1 => format!("\"{}\"", self.escaped(key)),
                _ if key.contains('.') => format!("\"{key}\""),
                _ => (*key).to_owned(),
            };
            self.text += &written;
            self.blank();
        }
    }

    fn pair(&mut self, keys: &[&str], node: &Node, shown: &str) {
        let name = format!("{shown}{}", keys.join("."));
        self.lines
            .push((name.clone(), self.text.matches('\n').count() + 1));
        self.keys(keys);
        self.text.push('=');
        self.blank();
        match node {
            Node::Text(text) => self.string(text),
            Node::Whole(number) => self.whole(*number),
            Node::Tenths(tenths) => {
                let plain = format!("{}.{}", tenths / 10, tenths % 10);
                self.one_of(&[
                    format!("+{plain}0"),
                    format!("{tenths}e-1"),
                    format!("{plain}_0E0"),
                    plain,
                ]);
            }
            Node::Flag(flag) => self.text += &flag.to_string(),
            Node::Date(date) => self.one_of(&[(*date).to_owned(), format!("'{date}'")]),
            Node::List(texts) => self.array(texts, |writer, _, text| writer.string(text)),
            Node::Table(table) => self.braces(table, &format!("{name}.")),
            Node::Tables(tables) => self.array(tables, |writer, index, table| {
                writer.braces(table, &format!("{name}[{index}]."));
            }),
        }
    }

    fn braces(&mut self, table: &Table, shown: &str) {
        self.text.push('{');
        for (index, (keys, node)) in self.dotted(table).iter().enumerate() {
            if index > 0 {
                self.text.push(',');
            }
            self.gap();
            self.pair(keys, node, shown);
        }
        self.gap();
        self.text.push('}');
    }

    fn array<T>(&mut self, entries: &[T], entry: impl Fn(&mut Self, usize, &T)) {
        self.text.push('[');
        for (index, each) in entries.iter().enumerate() {
            self.gap();
            entry(self, index, each);
            self.gap();
            if index + 1 < entries.len() || self.random.is_one_in(2) {
                self.text.push(',');
            }
        }
        self.gap();
        self.text.push(']');
    }

    fn whole(&mut self, number: u32) {
        let digits: Vec<String> = number.to_string().chars().map(String::from).collect();
        self.one_of(&[
            number.to_string(),
            digits.join("_"),
            format!("+{number}"),
            format!("{number:#x}"),
            format!("{number:#o}"),
            format!("{number:#b}"),
        ]);
    }

    fn string(&mut self, text: &str) {
        let escaped = self.escaped(text);
        let mut forms = vec![
            format!("\"{escaped}\""),
            format!("\"\"\"{escaped}\"\"\""),
            format!("\"\"\"\n{escaped}\"\"\""),
            format!("\"\"\"\\\n\t {escaped}\\\n  \"\"\""),
            format!("'''{text}'''"),
            format!("'''\n{text}'''"),
        ];
        if !text.contains('\'') {
            forms.push(format!("'{text}'"));
        }
        self.one_of(&forms);
    }

    fn escaped(&mut self, text: &str) -> String {
        let escape = |c: char| match self.random.below(24) {
            0 => format!("\\u{:04x}", u32::from(c)),
            1 => format!("\\U{:08X}", u32::from(c)),
            _ if matches!(c, '"' | '\\') => format!("\\{c}"),
            _ => c.to_string(),
        };
        text.chars().map(escape).collect()
    }

    fn one_of(&mut self, forms: &[impl AsRef<str>]) {
        self.text += self.random.one_of(forms).as_ref();
    }

    fn blank(&mut self) {
        self.one_of(&BLANKS);
    }

    /// Writes what may stand between the entries of a list or of braces.
    fn gap(&mut self) {
        if self.random.is_one_in(4) {
            self.end_line();
        }
        self.blank();
    }

    fn end_line(&mut self) {
        loop {
            self.blank();
            if self.random.is_one_in(3) {
                self.one_of(&COMMENTS);
            }
            self.text.push('\n');
            if !self.random.is_one_in(5) {
                break;
            }
        }
    }
}
