//! The languages of the mails.

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Language {
    #[default]
    #[serde(rename = "en")]
    English,
    #[serde(rename = "de")]
    German,
    #[serde(rename = "zh")]
    Chinese,
}

impl Language {
    pub(crate) const ALL: [Language; 3] = [Language::English, Language::German, Language::Chinese];

    /// Returns the language tag (BCP 47), which is also the value in the configuration.
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Language::English => "en",
            Language::German => "de",
            Language::Chinese => "zh",
        }
    }

    /// Returns the language tag with the script: `zh-Hans` for simplified Chinese. Mail programs
    /// need the script to choose a font (BCP 47, section 4.1).
    pub(crate) fn native_name(self) -> &'static str {
        match self {
            Language::Chinese => "zh-Hans",
            Language::English | Language::German => self.as_str(),
        }
    }
}
