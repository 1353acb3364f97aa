//! Writes the plain text of a mail, with at most 72 columns. The text is complete, so readers do
//! not need the HTML part. Lines end with `\n`.

use super::blocks::{Block, COMMAND_INDENT, TEXT_COLUMNS};
use super::table;
use crate::i18n::Catalog;
use crate::text::{display_width, is_safe_to_print, pad, wrap};
use crate::tr;

pub(crate) fn render_text(content: &[Block], catalog: &Catalog) -> String {
    render(content, catalog, TEXT_COLUMNS)
}

/// Returns the text for readers that wrap lines themselves, such as phones.
pub(in crate::mail) fn render_flowing_text(content: &[Block], catalog: &Catalog) -> String {
    render(content, catalog, usize::MAX)
}

fn render(content: &[Block], catalog: &Catalog, columns: usize) -> String {
    let push_wrapped = |out: &mut String, first: &str, next: &str, text: &str| {
        push_lines(out, [first, next], text, columns);
    };
    let mut out = String::new();
    for block in content.iter().filter(|it| !matches!(it, Block::Chart(_))) {
        if !out.is_empty() {
            out.push('\n');
        }
        match block {
            Block::Answers(answers) => {
                let width = answers
                    .iter()
                    .map(|(label, _)| display_width(label))
                    .max()
                    .unwrap_or(0)
                    + ": ".len();
                for (label, answer) in answers {
                    let label = pad(&format!("{label}: "), width);
                    push_wrapped(&mut out, &label, &" ".repeat(width), answer);
                }
            }
            Block::Lines(lines) => {
                // If there are several lines, indent their continuations, so that readers can tell
                // the lines apart.
                let indent = if lines.len() > 1 { "  " } else { "" };
                lines
                    .iter()
                    .for_each(|it| push_wrapped(&mut out, "", indent, it));
            }
            Block::Section(heading, lines) => {
                push_wrapped(&mut out, "", "", &tr!(catalog, "heading", heading));
                lines
                    .iter()
                    .for_each(|it| push_wrapped(&mut out, "  ", "    ", it));
            }
            Block::Steps(heading, steps) => {
                push_wrapped(&mut out, "", "", &tr!(catalog, "heading", heading));
                for (step, number) in steps.iter().zip(1..) {
                    let (mut begin, next) = match steps.len() {
                        1 => ("  ".to_owned(), "    "),
                        _ => (format!("{number:>3}. "), "     "),
                    };
                    if !step.text.is_empty() {
                        push_wrapped(&mut out, &begin, next, &step.text);
                        COMMAND_INDENT.clone_into(&mut begin);
                    }
                    for command in &step.commands {
                        out.push_str(&format!("{begin}{command}\n"));
                        begin = " ".repeat(begin.len());
                    }
                }
            }
            Block::Down(down) => {
                push_wrapped(
                    &mut out,
                    "",
                    "",
                    &tr!(catalog, "heading", heading = &down.heading),
                );
                for line in table::lay_out(down, columns - "  ".len()) {
                    out.push_str(&format!("  {line}\n"));
                }
            }
            Block::Quotes(heading, quotes) => {
                push_wrapped(&mut out, "", "", &tr!(catalog, "heading", heading));
                for quote in quotes {
                    push_wrapped(&mut out, "  ", "    ", &quote.text);
                    for line in &quote.details {
                        push_wrapped(&mut out, "    - ", "      ", line);
                    }
                }
            }
            Block::Chart(_) => {}
            Block::Unwrapped(line) | Block::Link(line) => out.push_str(&format!("{line}\n")),
            // The line `-- ` (with the space) begins a signature. Mail programs show it separately
            // from the text (RFC 3676, section 4.3).
            Block::Footer(last) => out.push_str(&format!("-- \n{last}\n")),
        }
    }
    // Replace control characters, which the texts contain only if somebody edited the state. RFC
    // 5321 (section 2.3.8) forbids a bare CR.
    let printable = |c| {
        if is_safe_to_print(c) || c == '\n' {
            c
        } else {
            '?'
        }
    };
    out.chars().map(printable).collect()
}

/// Adds a text, wrapped into lines. The first line begins with `first`, and all others with `next`.
fn push_lines(out: &mut String, [first, next]: [&str; 2], text: &str, columns: usize) {
    let room = columns.saturating_sub(display_width(first).max(next.len()));
    let mut begin = first;
    for line in wrap(text, room.max(1)) {
        out.push_str(&format!("{begin}{line}\n"));
        begin = next;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Language;

    #[test]
    fn long_line_continues_with_its_indent() {
        let long = |word: &str| format!("{word} ").repeat(15);
        let content = [
            Block::Answers(vec![("Data".to_owned(), long("word"))]),
            Block::Section("First".to_owned(), vec![long("step")]),
        ];
        let text = render_text(&content, &Catalog::builtin(Language::English));
        let [word, step] = ["word ", "step "].map(|word| word.repeat(13));
        let expected = format!(
            "Data: {}\n      word word\n\nFirst:\n  {}\n    step step\n",
            word.trim_end(),
            step.trim_end()
        );
        assert_eq!(text, expected);
    }

    #[test]
    fn terminal_control_characters_are_removed() {
        let content = [Block::Footer("a\rb\u{1b}c\u{202e}".to_owned())];
        let text = render_text(&content, &Catalog::builtin(Language::English));
        assert!(
            text.chars().all(|c| is_safe_to_print(c) || c == '\n'),
            "{text:?}"
        );
    }
}
