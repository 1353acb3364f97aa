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
    /// In a pipe or a file, symbols such as `✓` are used only with `Always`, so that
    /// scripts get the same text everywhere.
    pub(crate) fn for_stdout(
        console: &Console,
        color: ColorChoice,
        environment: &Environment,
    ) -> Style {
        let is_terminal = console.is_stdout_a_terminal();
        Style {
            color: match color {
                ColorChoice::Auto => is_terminal && environment.text("NO_COLOR").is_none(),
                ColorChoice::Always => true,
                ColorChoice::Never => false,
            },
            unicode: is_terminal || color == ColorChoice::Always,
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
