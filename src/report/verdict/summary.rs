//! The words of a verdict. Its file stores them as one text.

use std::fmt;

use serde::{Deserialize, Serialize};

const ALL_IS_WELL: &str = "all is well";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub(super) enum Summary {
    /// `prefix` names the cluster, or is empty.
    AllIsWell {
        prefix: String,
    },
    Findings(String),
}

impl Summary {
    pub(super) fn and(self, finding: &str) -> Summary {
        Summary::Findings(match self {
            Summary::AllIsWell { prefix } => prefix + finding,
            Summary::Findings(others) => format!("{others}; {finding}"),
        })
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Summary::AllIsWell { prefix } => write!(f, "{prefix}{ALL_IS_WELL}"),
            Summary::Findings(text) => f.write_str(text),
        }
    }
}

impl From<Summary> for String {
    fn from(summary: Summary) -> Self {
        summary.to_string()
    }
}

impl From<String> for Summary {
    fn from(stored: String) -> Self {
        match stored.strip_suffix(ALL_IS_WELL).map(str::to_owned) {
            Some(prefix) => Summary::AllIsWell { prefix },
            None => Summary::Findings(stored),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_text_keeps_its_words_and_its_kind() {
        for (stored, amended) in [
            ("all is well", "not saved"),
            ("prod: all is well", "prod: not saved"),
            ("prod: osd.1 down", "prod: osd.1 down; not saved"),
        ] {
            let summary = Summary::from(stored.to_owned());
            assert_eq!(summary.to_string(), stored);
            assert_eq!(summary.and("not saved").to_string(), amended);
        }
    }
}
