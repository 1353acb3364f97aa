//! Adapts standard output to where it goes: colors, symbols and the width of a terminal.

use std::io;

use clap::ColorChoice;

use crate::config::environment::Environment;
use crate::console::Console;
use crate::text::{display_width, one_line, wrap};

const MIN_TEXT_COLUMNS: usize = 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Style {
    pub color: bool,
    pub unicode: bool,
    /// The width of the terminal in columns, or `usize::MAX` for a pipe or a file.
    pub width: usize,
}

impl Style {
    /// Returns the style for standard output. With `Auto`, there are colors only on a terminal, and
    /// only if `NO_COLOR` is not set (no-color.org).
    ///
    /// Symbols such as `✓` need a UTF-8 locale. In a pipe or a file, they are used only with
    /// `Always`, so that scripts get the same text everywhere.
    pub(crate) fn for_stdout(
        console: &Console,
        color: ColorChoice,
        environment: &Environment,
    ) -> Style {
        let is_terminal = console.is_stdout_a_terminal();
        let is_seen = is_terminal || color == ColorChoice::Always;
        // The first variable that is set determines the encoding (POSIX, Environment Variables,
        // 8.2).
        let locale = ["LC_ALL", "LC_CTYPE", "LANG"]
            .into_iter()
            .find_map(|name| environment.text(name));
        Style {
            color: match color {
                ColorChoice::Auto => is_terminal && environment.text("NO_COLOR").is_none(),
                ColorChoice::Always => true,
                ColorChoice::Never => false,
            },
            unicode: is_seen && locale.is_some_and(|locale| is_utf8(&locale)),
            width: match rustix::termios::tcgetwinsize(io::stdout()) {
                Ok(size) if is_terminal && size.ws_col > 0 => size.ws_col.into(),
                _ => usize::MAX,
            },
        }
    }

    /// Returns a label and a text beside it, in lines that end with a line break. On a terminal,
    /// they are at most as wide as it is, unless one word is wider.
    pub(crate) fn wrap_beside(&self, label: &str, text: &str) -> String {
        let indent = " ".repeat(label.chars().count());
        let room = self
            .width
            .saturating_sub(indent.len())
            .max(MIN_TEXT_COLUMNS);
        let text = one_line(text);
        // Spaces may align a text that fits.
        let lines = if display_width(&text) <= room {
            vec![text]
        } else {
            wrap(&text, room)
        };
        format!("{label}{}\n", lines.join(&format!("\n{indent}")))
    }

    pub(crate) fn bold(&self, text: &str) -> String {
        self.paint("1", text)
    }

    pub(crate) fn dim(&self, text: &str) -> String {
        self.paint("2", text)
    }

    pub(crate) fn red(&self, text: &str) -> String {
        self.paint("31", text)
    }

    pub(crate) fn green(&self, text: &str) -> String {
        self.paint("32", text)
    }

    pub(crate) fn yellow(&self, text: &str) -> String {
        self.paint("33", text)
    }

    fn paint(&self, code: &str, text: &str) -> String {
        if self.color {
            format!("\x1b[{code}m{text}\x1b[0m")
        } else {
            text.to_owned()
        }
    }
}

pub(crate) fn is_utf8(locale: &str) -> bool {
    locale.to_uppercase().replace('-', "").contains(".UTF8")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn locale_tells_whether_it_has_utf_8() {
        for (locale, utf8) in [
            ("en_US.UTF-8", true),
            ("C.utf8", true),
            ("de_DE.UTF-8@euro", true),
            ("C", false),
            ("POSIX", false),
            ("de_DE@euro", false),
            ("ja_JP.eucJP", false),
            ("", false),
        ] {
            assert_eq!(is_utf8(locale), utf8, "{locale:?}");
        }
    }
}
