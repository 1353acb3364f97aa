//! Where a setting was set, and how `config show` presents it.

use serde::Serialize;

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ShownSetting {
    pub key: String,
    /// The value in the syntax of the configuration file. A secret is shown as `(secret)`. `None`
    /// means that the setting has no value.
    pub value: Option<String>,
    pub origin: Origin,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Origin {
    Default,
    File {
        /// The line number, counted from 1.
        line: usize,
    },
    Environment(String),
    Option,
    Petasan,
}
