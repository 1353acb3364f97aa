//! Parses the values of settings.
//!
//! People write the same value in many ways, such as `yes` for `true`, or `70 %` for `70`. Every
//! notation that has only one possible meaning is accepted.

mod mailbox;
mod network;

use std::fmt::Display;
use std::str::FromStr;
use std::time::Duration;

use serde_json::{Value as Json, json};

use super::admin_file::is_garbled;
use super::hours::{Hours, ParseError};
use super::weekly_time::WeeklyTime;
use super::{duration, zone};
use crate::text::{WHY_CHARS, is_safe_to_print, one_line, quote, truncate};

pub(crate) use self::mailbox::parse_recipient;
pub(super) use self::mailbox::{normalize_address, parse_address, parse_mailbox, parse_sender};
pub(crate) use self::network::is_loopback;
pub(super) use self::network::{
    is_host, is_sent_in_clear, parse_consul_address, parse_ehlo_name, parse_host, parse_link,
    parse_node, parse_token_url, parse_url, split_port, split_scheme,
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum RawValue {
    One(String),
    Many(Vec<String>),
    /// Nothing follows the `=`.
    Nothing,
}

impl RawValue {
    /// Returns whether this is a text that has nothing but blanks.
    pub(super) fn is_blank(&self) -> bool {
        matches!(self, RawValue::One(text) if text.trim().is_empty())
    }

    pub(super) fn is_garbled(&self) -> bool {
        match self {
            RawValue::One(text) => is_garbled(text),
            RawValue::Many(texts) => texts.iter().any(|it| is_garbled(it)),
            RawValue::Nothing => false,
        }
    }

    /// Returns whether this is a blank text, a list without entries, or nothing at all.
    pub(super) fn is_empty(&self) -> bool {
        self.is_blank()
            || *self == RawValue::Nothing
            || matches!(self, RawValue::Many(texts) if texts.is_empty())
    }
}

pub(super) const QUOTES: [char; 9] = ['"', '\'', '“', '”', '„', '‘', '’', '«', '»'];

/// Characters that often come along when people copy a value from a web page.
pub(super) const INVISIBLE: [char; 4] = ['\u{200b}', '\u{2060}', '\u{feff}', '\u{ad}'];

/// Parses a text and returns it in a standard notation, or an error message.
type Read = fn(&str) -> Result<String, String>;

#[derive(Debug)]
pub enum ValueKind {
    Text,
    /// A text that keeps its lines and blanks.
    Template,
    File,
    Flag,
    /// A whole number between these two limits. The limits themselves are allowed as well.
    Whole(i64, i64),
    Percent,
    /// The difference between two percentages.
    Points,
    /// A duration of at most this length, such as `1h`.
    Length(&'static str),
    LengthOrOff(&'static str),
    /// One of several words. Each entry lists a word and its synonyms, separated by blanks:
    /// `"warning warn"`.
    Word(&'static [&'static str]),
    /// A text that this function can parse. The second field describes valid texts in error
    /// messages.
    Parsed(Read, &'static str),
    List(&'static ValueKind),
    /// A table from names to values of this kind. The second field describes it in error messages.
    Table(&'static ValueKind, &'static str),
}

impl ValueKind {
    pub(super) fn describe_allowed(&self) -> String {
        match self {
            ValueKind::Text | ValueKind::Template | ValueKind::File => "a text".to_owned(),
            ValueKind::Flag => "true or false".to_owned(),
            ValueKind::Whole(lowest, highest) => {
                format!("a whole number from {lowest} to {highest}")
            }
            ValueKind::Percent => "a percentage such as 70".to_owned(),
            ValueKind::Points => "percentage points such as 2".to_owned(),
            ValueKind::Length(longest) => format!("a duration such as \"20s\", up to {longest}"),
            ValueKind::LengthOrOff(longest) => {
                format!("a duration such as \"5m\", up to {longest}, or \"off\"")
            }
            ValueKind::Word(words) => {
                let words: Vec<String> = words
                    .iter()
                    .filter_map(|word| word.split(' ').next())
                    .map(quote)
                    .collect();
                format!("one of {}", words.join(", "))
            }
            ValueKind::Parsed(_, what) | ValueKind::Table(_, what) => (*what).to_owned(),
            ValueKind::List(each) => {
                format!("a list, with {} in each place", each.describe_allowed())
            }
        }
    }

    /// Converts a value from the configuration file or the environment to JSON.
    ///
    /// # Errors
    /// Returns an error message, and the part of the value that can still be used, such as the
    /// valid addresses in a list. If nothing can be used, this part is null.
    pub(super) fn read(&self, given: &RawValue) -> Result<Json, (String, Json)> {
        let wrong = |what: &str| Err((what.to_owned(), Json::Null));
        let (kind, texts) = match (self, given) {
            (ValueKind::Table(kind, _), RawValue::Many(pair)) if pair.len() == 2 => {
                return match kind.read_one(&pair[1]) {
                    Ok(value) => Ok(json!({ &pair[0]: value })),
                    Err(what) => wrong(&format!("for {}, {what}", quote(&pair[0]))),
                };
            }
            (_, RawValue::Nothing) => return wrong("the value is missing"),
            (ValueKind::Template, RawValue::One(text)) => return Ok(json!(text)),
            (ValueKind::Table(..), _) => return wrong("this cannot be used"),
            (ValueKind::List(ValueKind::Text), RawValue::One(text))
                if text.contains(['"', '\'', '\\']) =>
            {
                return wrong("a text with quotes within may be cut in two ways");
            }
            (ValueKind::List(kind), RawValue::One(text)) => (kind, kind.split_list(text)),
            (ValueKind::List(kind), RawValue::Many(texts)) => (kind, texts.clone()),
            (_, RawValue::One(text)) => {
                return self.read_one(&unfold(text)).or_else(|what| wrong(&what));
            }
            (_, RawValue::Many(texts)) => match texts.as_slice() {
                [text] => return self.read_one(text).or_else(|what| wrong(&what)),
                _ => return wrong("a list cannot be used"),
            },
        };
        let mut good = Vec::new();
        let mut bad = Vec::new();
        for text in &texts {
            match kind.read_one(text) {
                Ok(value) => good.push(value),
                Err(what) => bad.push(what),
            }
        }
        if bad.is_empty() {
            return Ok(json!(good));
        }
        if let (ValueKind::Parsed(..), RawValue::One(text)) = (kind, given)
            && may_be_cut_within_address(text, &texts)
        {
            return wrong(&format!("{} is no mail address", quote(text)));
        }
        // If one word in a list such as `checks = ["osds", "nodse"]` is invalid, ignore the whole
        // list, so that the recipient gets the alerts of all checks. Otherwise, the alerts of the
        // misspelled check would be missing.
        let is_usable = !good.is_empty() && !matches!(kind, ValueKind::Word(_));
        let rest = if is_usable { json!(good) } else { Json::Null };
        Err((bad.join(", "), rest))
    }

    /// Splits a list that is written as one text, such as `a@example.org, b@example.org`. Ignores
    /// separators within quotes. A text of several lines may have a comment at the end of each.
    fn split_list(&self, text: &str) -> Vec<String> {
        let separators = match self {
            ValueKind::Text => " \t",
            ValueKind::Word(_) => " \t,;",
            _ => ",;",
        };
        let has_lines = text.trim().contains('\n');
        let mut parts: Vec<String> = Vec::new();
        for line in text.lines() {
            let mut is_quoted = false;
            let entries = if has_lines { strip_comment(line) } else { line };
            let pieces = entries.split(|c| {
                is_quoted ^= c == '"';
                separators.contains(c) && !is_quoted
            });
            for piece in pieces.map(|piece| unquote(piece.trim())) {
                // The comma in `Doe, Jane <jane@example.org>` belongs to the name.
                if piece.contains('<') && piece.contains('@') && !matches!(self, ValueKind::Text) {
                    let name_start = parts.iter().rposition(|part| part.contains('@'));
                    parts.truncate(name_start.map_or(0, |last| last + 1));
                }
                if !piece.is_empty() {
                    parts.push(unfold(piece));
                }
            }
        }
        parts
    }

    fn read_one(&self, text: &str) -> Result<Json, String> {
        let text = text.replace(INVISIBLE, "");
        let text = text.trim();
        if !text.chars().all(is_safe_to_print) {
            return Err("there is a control character in it".to_owned());
        }
        let value = match self {
            ValueKind::Flag => parse_flag(text).map(Json::from),
            ValueKind::Whole(lowest, highest) => {
                let whole = text
                    .trim_end_matches(".0")
                    .replace('_', "")
                    .parse::<i64>()
                    .ok();
                whole
                    .filter(|whole| (lowest..=highest).contains(&whole))
                    .map(Json::from)
            }
            ValueKind::Percent | ValueKind::Points => {
                let number = text.trim_end_matches(['%', ' ']).replace(',', ".");
                let percent = number.parse::<f64>().ok();
                percent
                    .filter(|percent| (0.0..=100.0).contains(percent))
                    .map(Json::from)
            }
            ValueKind::LengthOrOff(_) if parse_flag(text) == Some(false) => Some(json!("off")),
            ValueKind::Length(_) | ValueKind::LengthOrOff(_) if text.parse::<f64>().is_ok() => {
                return Err(format!(
                    "{} may mean seconds, minutes or hours",
                    quote(text)
                ));
            }
            ValueKind::Length(longest) | ValueKind::LengthOrOff(longest) => {
                let longest = duration::parse(longest, Duration::MAX)?;
                let length = duration::parse(text, longest).ok();
                length.map(|length| json!(duration::format(length)))
            }
            ValueKind::Word(words) => parse_word(words, text).map(Json::from),
            ValueKind::Parsed(read, _) => Some(json!(read(text)?)),
            ValueKind::Text
            | ValueKind::Template
            | ValueKind::File
            | ValueKind::List(_)
            | ValueKind::Table(..) => Some(json!(text)),
        };
        value.ok_or_else(|| unusable_message(text))
    }
}

/// Returns whether a separator in a list of addresses may be a mistyped dot, as in
/// `ops@example,org`. What remains of such an address may belong to a stranger.
fn may_be_cut_within_address(text: &str, parts: &[String]) -> bool {
    let is_tight = text
        .split([',', ';'])
        .skip(1)
        .any(|rest| rest.starts_with(|c: char| !c.is_whitespace()));
    let mut domains = parts
        .iter()
        .filter_map(|part| Some(part.rsplit_once('@')?.1));
    parts.len() > 1
        && parts.iter().any(|part| !part.contains('@'))
        && (is_tight || domains.any(|domain| !domain.contains('.')))
}

/// Joins the lines of a text, and replaces its tabs, with blanks.
fn unfold(text: &str) -> String {
    let parts: Vec<&str> = text
        .split(['\n', '\t'])
        .map(str::trim)
        .filter(|part| !part.is_empty())
        .collect();
    parts.join(" ")
}

/// Cuts a line at a `#` that begins a word. Within a word, it may be part of a mail address.
fn strip_comment(line: &str) -> &str {
    let before = line
        .match_indices('#')
        .map(|(at, _)| &line[..at])
        .find(|before| before.is_empty() || before.ends_with([' ', '\t', ',']));
    before.unwrap_or(line)
}

/// Removes quotes of any kind around the whole text. Keeps quotes around a part of it, as in
/// `"Ops" <ops@example.org>`.
pub(super) fn unquote(text: &str) -> &str {
    if text.starts_with(QUOTES) && text.ends_with(QUOTES) {
        text.trim_matches(QUOTES)
    } else {
        text
    }
}

fn unusable_message(text: &str) -> String {
    // Do not repeat a text with `@` in the error message. It may be a URL that contains a password.
    if text.contains('@') {
        "what stands there cannot be used".to_owned()
    } else {
        format!("{} cannot be used", quote(text))
    }
}

fn accept_if(is_usable: bool, text: &str) -> Result<String, String> {
    if is_usable {
        Ok(text.to_owned())
    } else {
        Err(unusable_message(text))
    }
}

/// Parses a boolean. Accepts all notations that people and Consul's tools use, such as `yes` and
/// `1`. Returns `None` for any other text.
pub(super) fn parse_flag(text: &str) -> Option<bool> {
    match text.to_lowercase().as_str() {
        "true" | "t" | "yes" | "on" | "1" | "enabled" => Some(true),
        "false" | "f" | "no" | "off" | "0" | "disabled" | "never" | "none" => Some(false),
        _ => None,
    }
}

/// Finds a word by itself or by a synonym. Each entry of `known` lists a word and its synonyms:
/// with the entry `"warning warn"`, the text `Warn` gives `warning`. Ignores case, blanks, hyphens
/// and underscores.
fn parse_word(known: &[&'static str], text: &str) -> Option<&'static str> {
    let text = text.to_lowercase().replace([' ', '-', '_'], "");
    let means_it = |words: &&&str| words.replace('_', "").split(' ').any(|word| word == text);
    known.iter().find(means_it)?.split(' ').next()
}

pub(super) fn parse_as<T: FromStr + Display>(text: &str) -> Result<String, String> {
    let value = text.parse::<T>().map_err(|_| unusable_message(text))?;
    Ok(value.to_string())
}

/// Returns whether a secret is all a variable that a shell or a template should have replaced:
/// `${PW}`, `$(cat pw)`, `{{ pw }}` or `$PW`.
pub(crate) fn is_placeholder(secret: &str) -> bool {
    let is_enclosed =
        |(start, end): &(&str, &str)| secret.starts_with(start) && secret.ends_with(end);
    let is_variable = |name: &str| {
        name.starts_with(|c: char| c.is_ascii_uppercase())
            && name.chars().all(|c| c.is_ascii_uppercase() || c == '_')
    };
    [("${", "}"), ("$(", ")"), ("{{", "}}")]
        .iter()
        .any(is_enclosed)
        || secret.strip_prefix('$').is_some_and(is_variable)
}

/// Parses a label for Prometheus, such as `cluster=prod`.
pub(super) fn parse_label(text: &str) -> Result<String, String> {
    const TAKEN: [&str; 6] = ["check", "class", "state", "status", "urgency", "version"];
    let (name, value) = text.split_once('=').ok_or_else(|| unusable_message(text))?;
    let (name, value) = (name.trim(), unquote(value.trim()));
    if TAKEN.contains(&name) {
        return Err(format!("petanotify uses the label {name} itself"));
    }
    // Prometheus reserves the names that begin with underscores.
    let is_name = name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    accept_if(is_name && !value.is_empty(), &format!("{name}={value}"))
}

pub(super) fn parse_time_zone(text: &str) -> Result<String, String> {
    if let Some(zone) = zone::find(text) {
        return Ok(zone.iana_name().unwrap_or_default().to_owned());
    }
    let error = unusable_message(text);
    if !zone::is_installed() {
        return Err(format!(
            "this machine has no time zones (package tzdata), so {error}"
        ));
    }
    if let Some(offset) = zone::offset_in(text) {
        return Err(match zone::with_offset(offset) {
            Some(fixed) => format!(
                "{error}: the zone of a city follows summer time, and \"{fixed}\" is always UTC{offset} (its sign is inverted)"
            ),
            None => format!("{error}: it is an offset, not the zone of a city"),
        });
    }
    Err(match zone::most_similar_zone(text) {
        Some(nearest) => format!("there is a time zone \"{nearest}\", but {error}"),
        None => error,
    })
}

/// Finds the language of a name, a language tag such as `zh-Hans`, or a locale such as
/// `de_AT.UTF-8`. Refuses traditional Chinese.
pub(super) fn parse_language(text: &str) -> Result<String, String> {
    const LANGUAGES: [&str; 3] = [
        "en english en_us en_gb en_us.utf8",
        "de german deutsch de_de de_de.utf8",
        "zh chinese zh_cn zh_cn.utf8",
    ];
    const TRADITIONAL: [&str; 3] = ["tw", "hk", "hant"];
    let lower = text.to_lowercase();
    let mut parts = lower.split(['_', '-', '.', '@', ' ']);
    let known = parts.next().and_then(|name| parse_word(&LANGUAGES, name));
    let known = known.or_else(|| parse_word(&LANGUAGES, text));
    match known {
        Some("zh") if parts.any(|part| TRADITIONAL.contains(&part)) => Err(unusable_message(text)),
        Some(language) => Ok(language.to_owned()),
        None => Err(unusable_message(text)),
    }
}

pub(super) fn parse_hours(text: &str) -> Result<String, String> {
    let hours = text.parse::<Hours>();
    hours
        .map(|it| it.to_string())
        .map_err(|cause| format!("{} {cause}", quote(text)))
}

pub(super) fn parse_quiet_hours(text: &str) -> Result<String, String> {
    let is_all_day = || {
        matches!(
            text.parse::<Hours>(),
            Err(ParseError::Empty | ParseError::WholeWeek)
        )
    };
    parse_hours(text).map_err(|message| {
        if is_all_day() {
            message + " (for quiet all day, set severity = \"critical\")"
        } else {
            message
        }
    })
}

pub(super) fn parse_reason(text: &str) -> Result<String, String> {
    Ok(truncate(&one_line(text), WHY_CHARS))
}

pub(super) fn parse_weekly_time(text: &str) -> Result<String, String> {
    if ["off", "no", "false", "never"].contains(&text.trim().to_lowercase().as_str()) {
        return Ok("off".to_owned());
    }
    let time = text.parse::<WeeklyTime>();
    time.map(|it| it.to_string())
        .map_err(|()| unusable_message(text))
}

/// Checks that the text is the complete name of a Ceph user, such as `client.admin`. Ceph refuses
/// `admin` alone.
pub(super) fn parse_ceph_name(text: &str) -> Result<String, String> {
    let parts = text.split_once('.');
    accept_if(
        parts.is_some_and(|(kind, id)| !kind.is_empty() && !id.is_empty()),
        text,
    )
}

pub(super) fn parse_health_code(text: &str) -> Result<String, String> {
    Ok(text.to_uppercase())
}

pub(super) fn parse_key_prefix(text: &str) -> Result<String, String> {
    let folder = text.trim_matches('/');
    accept_if(!folder.is_empty(), &format!("{folder}/"))
}
