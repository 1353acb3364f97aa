//! The colours of a mail, each with a counterpart for dark mode. The text always says the same as
//! the colour, for readers who cannot see colours.

use crate::i18n::Catalog;
use crate::tr;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tone {
    Now,
    Today,
    CanWait,
    Solved,
    /// For mails that report neither a problem nor its solution, such as test mails.
    Neutral,
}

impl Tone {
    /// Returns the background colour of the title. White letters on it have a contrast of at least
    /// 4.5 (WCAG 2.2, success criterion 1.4.3).
    pub(super) fn background(self) -> &'static str {
        match self {
            Tone::Now => "#b42318",
            Tone::Today => "#a15c07",
            Tone::CanWait => "#175cd3",
            Tone::Solved => "#067647",
            Tone::Neutral => "#475467",
        }
    }

    pub(super) fn word(self, catalog: &Catalog) -> Option<String> {
        let tone = match self {
            Tone::Now => "Now",
            Tone::Today => "Today",
            Tone::CanWait => "CanWait",
            Tone::Solved => "Solved",
            Tone::Neutral => return None,
        };
        Some(tr!(catalog, "tone", tone))
    }
}

/// Styles for dark mode and small screens. Some mail programs ignore these, so all important styles
/// are attributes of the tags instead.
pub(super) const STYLE: &str = "\
:root { color-scheme: light dark; supported-color-schemes: light dark }
.cd { border-radius: 10px }
.r + .r > td { border-top: 1px solid #e6e9ee }
@media (max-width: 520px) {
.pad { padding-left: 16px !important; padding-right: 16px !important }
.h { font-size: 21px !important }
}
@media (prefers-color-scheme: dark) {
.pg { background: #0d1117 !important }
.cd { background: #171c24 !important; color: #e6edf3 !important }
.mu { color: #9aa7b5 !important }
.box { background: #262e3a !important }
.up { background: #1f5138 !important }
.r + .r > td { border-top-color: #2b333e }
}
";
