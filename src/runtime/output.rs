//! Prints the result of a command, as text or as JSON.

use anyhow::anyhow;
use serde::Serialize;
use serde_json::json;

use super::exit::CommandError;
use crate::console::Console;
use crate::text::escape_unsafe_json;

impl Console {
    pub(crate) fn print(&self, text: &str) -> Result<(), CommandError> {
        self.write_stdout(text).map_err(|error| {
            CommandError::Output(anyhow!("cannot write to standard output: {error}"))
        })
    }

    pub(crate) fn print_json(&self, document: &impl Serialize) -> Result<(), CommandError> {
        let text = serde_json::to_string_pretty(document).map_err(|error| {
            CommandError::Output(anyhow!("cannot write the answer as JSON: {error}"))
        })?;
        self.print(&(escape_unsafe_json(&text) + "\n"))
    }

    /// Prints an error as JSON, unless the command has printed its own document. A script that asks
    /// for JSON then always gets one document.
    pub(crate) fn print_json_error(&self, error: &str, exit_status: u8) {
        if !self.has_printed() {
            // The error is on standard error as well.
            let _ =
                self.print_json(&json!({"version": 1, "error": error, "exit_status": exit_status}));
        }
    }
}
