//! Decides what to use of a section whose name is misspelt.
//!
//! A wrong guess must not hold alerts back: `[checks.mds]` is two letters away from
//! `[checks.osds]`, and `[snmp]` from `[smtp]`.

use std::time::Duration;

use serde_json::Value as Json;
use strsim::damerau_levenshtein;

use super::document::{Section, Setting};
use super::normalize_name;
use crate::config::KeyName;
use crate::config::duration;
use crate::config::keys::{SECTIONS, find_key, synonym};
use crate::config::raw::RawSettings;
use crate::text::most_similar;

/// The maximum number of typing mistakes in the name of a section.
const TYPING_MISTAKES: usize = 2;

/// Sections that replace a default which may work, such as PetaSAN's mail server. Their names may
/// have only one typing mistake.
const REPLACING: [&str; 4] = ["ceph", "consul", "mail", "smtp"];

/// Protocols whose names are one typing mistake away from `smtp`.
const OTHER_PROTOCOLS: [&str; 9] = [
    "lmtp", "mtp", "qmtp", "sctp", "sftp", "smpp", "srtp", "sstp", "stp",
];

/// The sections that a misspelt one may stand in for as a whole, if it sets one of these keys.
/// Without them, problems are not found or alerts do not leave.
const STAND_INS: [(&str, &[&str]); 7] = [
    ("ceph", &["command", "conf", "name", "keyring"]),
    ("consul", &["address", "token", "token_file"]),
    ("smtp", &["host"]),
    ("smtp.oauth2", &["token_url"]),
    ("smtp.relay", &["host"]),
    ("fallback", &["command"]),
    ("recipient", &["address", "webhook", "webhook_file"]),
];

/// Which values of a key let more alerts out than its default.
#[derive(Clone, Copy)]
enum Direction {
    Lower,
    Shorter,
    AnyOther,
}

/// The keys that count in any other misspelt section.
const MORE_ALERTS: [(&str, Direction); 12] = [
    ("checks.capacity.warn_percent", Direction::Lower),
    ("checks.capacity.critical_percent", Direction::Lower),
    ("checks.health.level", Direction::AnyOther),
    ("checks.health.report", Direction::AnyOther),
    ("checks.health.hold_passes", Direction::Lower),
    ("notify.remind_every", Direction::AnyOther),
    ("notify.blind_after", Direction::Shorter),
    ("notify.flapping.enabled", Direction::AnyOther),
    ("heartbeat.url", Direction::AnyOther),
    ("heartbeat.url_file", Direction::AnyOther),
    ("heartbeat.fail", Direction::AnyOther),
    ("metrics.textfile", Direction::AnyOther),
];

/// Returns the section of which `name` is a misspelling.
pub(super) fn intended_section(name: &str) -> Option<&'static str> {
    let known = most_similar(name, SECTIONS.iter().map(|(it, _)| *it), str::to_owned)?;
    let most = if REPLACING.contains(&known) {
        1
    } else {
        TYPING_MISTAKES
    };
    // The hyphen in [e-mail] is no mistake.
    let mistakes = damerau_levenshtein(&name.replacen("e_mail", "email", 1), known);
    (mistakes <= most && !OTHER_PROTOCOLS.contains(&name)).then_some(known)
}

/// Returns the section of [`STAND_INS`] that a misspelt one means.
pub(super) fn stand_in(name: &str, section: &Section) -> Option<&'static str> {
    // People write the mail server below [email].
    let known = intended_section(name).map(|it| if it == "mail" { "smtp" } else { it })?;
    has_main_key(section, known).then_some(known)
}

/// Returns whether a section sets one of the keys that [`STAND_INS`] lists for `meant`.
pub(super) fn has_main_key(section: &Section, meant: &str) -> bool {
    let Some((_, keys)) = STAND_INS.iter().find(|(known, _)| *known == meant) else {
        return false;
    };
    let is_main = |setting: &Setting| keys.contains(&synonym(&normalize_name(&setting.name)));
    section.settings.iter().any(is_main)
}

/// Returns whether a setting, read in `section`, lets more alerts out than the default.
pub(super) fn adds_alerts(section: &str, setting: &Setting) -> bool {
    let name = format!("{section}.{}", normalize_name(&setting.name));
    let Some((_, direction)) = MORE_ALERTS.iter().find(|(key, _)| *key == name) else {
        return false;
    };
    let key = find_key(&name).filter(|_| !setting.given.is_empty());
    let Some(value) = key.and_then(|it| it.kind.read(&setting.given).ok()) else {
        return false;
    };
    let default = RawSettings::default().get(&KeyName::unchecked(name));
    let length = |of: &Json| duration::parse(of.as_str()?, Duration::MAX).ok();
    match direction {
        Direction::Lower => value.as_f64() < default.as_f64(),
        Direction::Shorter => length(&value) < length(&default),
        Direction::AnyOther => value != default,
    }
}
