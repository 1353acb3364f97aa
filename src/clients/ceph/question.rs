//! A question to Ceph and its reply, whichever way they travel.

use std::fmt;

use anyhow::{Context as _, anyhow};
use serde_json::{Value, json};

use crate::text::{one_line, quote, truncate};

/// Errors quote at most this many characters from a line of output, because errors may appear in a
/// mail.
const LINE_CHARS: usize = 300;
/// The longest accepted answer, in bytes. `ceph osd tree` prints about 2.5 MB for 10,000 OSDs.
const MAX_BYTES: usize = 16 << 20;
/// The same for dumps. Those of 10,000 OSDs and of 100,000 placement groups have about 14 MB.
const MAX_DUMP_BYTES: usize = 32 << 20;
/// The same for questions about one OSD or pool, of which a pass asks many. They take 2 kB.
const MAX_SINGLE_BYTES: usize = 1 << 20;

/// Its answer is a bare number, and is empty if JSON is asked for.
pub(super) const REPORT_COUNT: &str = "osd last-stat-seq";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Question {
    /// The words that name the command, such as `osd tree`.
    prefix: &'static str,
    /// The arguments in the order of the command line, each with Ceph's name for it.
    arguments: Vec<(&'static str, Value)>,
    /// An argument that the command line takes only by its name.
    option: Option<(&'static str, &'static str)>,
    is_for_manager: bool,
}

impl Question {
    pub(crate) fn to_monitors(prefix: &'static str) -> Self {
        Question {
            prefix,
            arguments: Vec::new(),
            option: None,
            is_for_manager: false,
        }
    }

    /// Such a question is never answered while no manager is active.
    pub(crate) fn to_manager(prefix: &'static str) -> Self {
        Question {
            is_for_manager: true,
            ..Question::to_monitors(prefix)
        }
    }

    pub(crate) fn with(mut self, name: &'static str, value: impl Into<Value>) -> Self {
        self.arguments.push((name, value.into()));
        self
    }

    pub(crate) fn with_option(mut self, name: &'static str, value: &'static str) -> Self {
        self.option = Some((name, value));
        self
    }

    pub(super) fn is_for_manager(&self) -> bool {
        self.is_for_manager
    }

    pub(super) fn wants_json(&self) -> bool {
        self.prefix != REPORT_COUNT
    }

    pub(super) fn max_bytes(&self) -> usize {
        match self.prefix {
            "osd dump" | "osd crush dump" | "pg dump" | "pg ls" => MAX_DUMP_BYTES,
            "osd metadata" | "osd pool get-quota" | REPORT_COUNT => MAX_SINGLE_BYTES,
            _ => MAX_BYTES,
        }
    }

    /// Returns the words that follow `ceph` on the command line.
    pub(super) fn words(&self) -> Vec<String> {
        let mut words = self.words_without_option();
        words.extend(self.option.map(|(name, value)| format!("--{name}={value}")));
        words
    }

    /// Only these words can come from the cluster.
    pub(super) fn words_without_option(&self) -> Vec<String> {
        let values = self.arguments.iter().flat_map(|(_, value)| match value {
            Value::Array(items) => items.as_slice(),
            single => std::slice::from_ref(single),
        });
        let values = values.map(|value| match value {
            Value::String(text) => text.clone(),
            other => other.to_string(),
        });
        self.prefix
            .split(' ')
            .map(str::to_owned)
            .chain(values)
            .collect()
    }

    /// Returns the command in the form that Ceph's daemons take.
    pub(super) fn to_json(&self) -> String {
        let mut command = json!({"prefix": self.prefix});
        if self.wants_json() {
            command["format"] = "json".into();
        }
        for (name, value) in &self.arguments {
            command[name] = value.clone();
        }
        if let Some((name, value)) = self.option {
            command[name] = value.into();
        }
        command.to_string()
    }
}

/// Shows the command as an administrator would type it.
impl fmt::Display for Question {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ceph {}", self.words().join(" "))
    }
}

#[derive(Debug)]
pub(crate) struct Reply {
    /// How the question was asked, such as `ceph df, through librados`.
    pub(super) asked_as: String,
    pub(super) bytes: Vec<u8>,
    /// What Ceph said beside the answer, as on standard error.
    pub(super) remarks: Vec<u8>,
}

impl Reply {
    pub(crate) fn parse<T>(
        &self,
        parser: impl FnOnce(&[u8]) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let parsed = parser(&self.bytes).map_err(|error| match last_line(&self.remarks) {
            Some(line) => anyhow!("{error:#}; its last words: {}", quote(&line)),
            None => error,
        });
        parsed.with_context(|| self.asked_as.clone())
    }
}

/// Returns more of a text than any message quotes. [`one_line`] can take eight times the memory of
/// its argument.
pub(super) fn beginning(text: &str) -> &str {
    let text = text.trim_start();
    let end = text.char_indices().nth(10_000);
    end.map_or(text, |(at, _)| &text[..at])
}

pub(super) fn last_line(text: &[u8]) -> Option<String> {
    String::from_utf8_lossy(text)
        .lines()
        .rev()
        .map(|line| one_line(beginning(line)))
        .find(|line| !line.is_empty())
        .map(|line| truncate(&line, LINE_CHARS))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn daemons_get_named_arguments_and_the_command_gets_words() {
        let question =
            Question::to_manager("device query-daemon-health-metrics").with("who", "osd.3");
        assert_eq!(
            question.to_json(),
            r#"{"format":"json","prefix":"device query-daemon-health-metrics","who":"osd.3"}"#
        );
        assert_eq!(
            question.to_string(),
            "ceph device query-daemon-health-metrics osd.3"
        );
    }
}
