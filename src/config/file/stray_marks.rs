//! Removes marks that belong in no name, as in `[cluster}` or `*timeout`.
//!
//! Release 1.2 skipped them silently, so they are only a warning.

use super::document::{Document, Setting, dotted_name};
use super::{normalize_name, shorthand_of};
use crate::config::Origin;
use crate::config::keys::{OBSOLETE, REPEATED, find_key, is_section};
use crate::config::raw::RawSettings;

/// How other formats begin a comment.
const COMMENT_MARKS: [&str; 2] = [";", "//"];

pub(super) fn remove(document: &mut Document, raw: &mut RawSettings) {
    for section in &mut document.sections {
        let is_known = |name: &String| is_section(&declared_section(name));
        if let Some(name) = without_marks(&section.name).filter(is_known) {
            let origin = Origin::File { line: section.line };
            raw.warn_at(&section.name, &origin, &format!("taken for {name}"));
            section.name = name;
        }
        let declared = declared_section(&section.name);
        section
            .settings
            .retain_mut(|setting| correct(setting, &declared, raw));
    }
}

/// Returns whether the setting counts.
fn correct(setting: &mut Setting, section: &str, raw: &mut RawSettings) -> bool {
    let is_known = |name: &String| {
        let key = dotted_name(section, &normalize_name(name));
        find_key(&key).is_some() || OBSOLETE.contains(&&*key) || shorthand_of(name).is_some()
    };
    let Some(name) = without_marks(&setting.name).filter(is_known) else {
        return true;
    };
    let origin = Origin::File { line: setting.line };
    if COMMENT_MARKS.iter().any(|it| setting.name.starts_with(it)) {
        let message = "taken for a comment; write # in front of a comment";
        raw.warn_at(&setting.name, &origin, message);
        return false;
    }
    raw.warn_at(&setting.name, &origin, &format!("taken for {name}"));
    setting.name = name;
    true
}

/// Returns `None` if the name has no stray marks.
fn without_marks(name: &str) -> Option<String> {
    let is_stray = |c: char| !c.is_alphanumeric() && !"._-".contains(c);
    name.contains(is_stray).then(|| name.replace(is_stray, ""))
}

/// Returns `recipient` for `Recipients` and `recipient.ops`, too.
fn declared_section(written: &str) -> String {
    let name = normalize_name(written);
    let is_its_own = name.ends_with(".oauth2") || name.ends_with(super::HEADERS);
    let repeated = REPEATED.into_iter().find(|it| name.starts_with(it));
    repeated.filter(|_| !is_its_own).map_or(name, str::to_owned)
}
