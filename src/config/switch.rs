//! Decides what `false`, `"off"` and `true` mean for a setting that is not a flag.

use super::keys::Key;
use super::value::{RawValue, ValueKind, parse_flag};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Switch {
    /// The setting gets its value `"off"`.
    Off,
    /// The setting is optional, and has no value.
    Unset,
    /// The setting is switched on, and its default says how.
    Default,
    /// The setting is switched on, but needs a value such as a name.
    Incomplete,
}

/// Returns `None` if `given` is an ordinary value, or if the setting cannot be off.
pub(super) fn read(key: &Key, given: &RawValue) -> Option<Switch> {
    let RawValue::One(text) = given else {
        return None;
    };
    let word = text.trim();
    let is_on = parse_flag(word).filter(|is_on| !is_text(key, *is_on))?;
    if has_value_off(key) {
        return Some(match (is_on, is_on_by_default(key)) {
            (false, _) => Switch::Off,
            (true, true) => Switch::Default,
            // `1` more likely lacks its unit.
            (true, false) if word == "1" => return None,
            (true, false) => Switch::Incomplete,
        });
    }
    let switch = if is_on {
        Switch::Incomplete
    } else {
        Switch::Unset
    };
    (is_optional(key) && !may_be_name(key, word)).then_some(switch)
}

pub(super) fn is_on_by_default(key: &Key) -> bool {
    match key.kind {
        ValueKind::Flag => key.default == Some("true"),
        _ => has_value_off(key) && key.default != Some("\"off\""),
    }
}

/// `ON` may be the body for a siren, and `false` is a program. The program `true` is refused, because
/// it would accept every alert and deliver none.
fn is_text(key: &Key, is_on: bool) -> bool {
    matches!(key.kind, ValueKind::Template) || (key.name.ends_with(".command") && !is_on)
}

fn has_value_off(key: &Key) -> bool {
    match key.kind {
        ValueKind::LengthOrOff(_) => true,
        ValueKind::Word(words) => words.iter().any(|it| it.split(' ').next() == Some("off")),
        _ => key.default == Some("\"off\""),
    }
}

fn is_optional(key: &Key) -> bool {
    match key.kind {
        ValueKind::Flag | ValueKind::Whole(..) => false,
        ValueKind::Table(..) => true,
        _ => key.default.is_none(),
    }
}

/// A monitor may be called `f` or `0`, a file `none`, and a cluster or a language `no`.
fn may_be_name(key: &Key, word: &str) -> bool {
    let takes_any_word =
        matches!(key.kind, ValueKind::Text | ValueKind::File) || key.name.ends_with(".language");
    word.len() == 1 || (takes_any_word && !is_switch_word(word))
}

pub(super) fn is_switch_word(word: &str) -> bool {
    ["false", "off", "true", "on"]
        .iter()
        .any(|it| word.eq_ignore_ascii_case(it))
}
