//! Escapes the value of a placeholder for the place where it stands.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::percent_decode_str;
use serde_json::json;

use super::markup::Limit;
use super::url::encode;
use crate::text::one_line;

/// Web servers accept 8 kB in a URL or a header by default, and escaping may triple a text.
const MAX_HEAD_VALUE: usize = 2500;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Escaping {
    Json,
    Form,
    Xml,
    Html,
    Url,
    Header,
    Plain,
}

/// Parts of the names of media types. The first that fits counts, so XHTML is XML.
const MEDIA_TYPES: [(&str, Escaping); 4] = [
    ("json", Escaping::Json),
    ("urlencoded", Escaping::Form),
    ("xml", Escaping::Xml),
    ("html", Escaping::Html),
];

impl Escaping {
    pub(super) fn of_content_type(content_type: &str) -> Escaping {
        let media_type = content_type.split(';').next().unwrap_or_default();
        let media_type = media_type.to_lowercase();
        let found = MEDIA_TYPES.iter().find(|(it, _)| media_type.contains(it));
        found.map_or(Escaping::Plain, |(_, escaping)| *escaping)
    }

    /// `before` and `after` are the template on either side of the placeholder.
    pub(super) fn apply(self, before: &str, value: &str, after: &str) -> String {
        match self {
            Escaping::Json => {
                let head = json_strings(before).last().unwrap_or_default();
                let tail = json_strings(after).next().unwrap_or_default();
                let quoted = json!(within_field(head, value, tail)).to_string();
                quoted[1..quoted.len() - 1].to_owned()
            }
            Escaping::Form => within_form(before, value, after),
            Escaping::Url => within_form(before, &Limit::Bytes(MAX_HEAD_VALUE).cut(value), after),
            Escaping::Xml if is_open(before, "<![CDATA[", "]]>") => {
                let allowed: String = value.chars().map(allowed_in_xml).collect();
                allowed.replace("]]>", "]]]]><![CDATA[>")
            }
            Escaping::Xml | Escaping::Html => within_markup(before, value),
            Escaping::Header => one_line(&Limit::Bytes(MAX_HEAD_VALUE).cut(value)),
            Escaping::Plain => value.to_owned(),
        }
    }
}

/// How a header begins that is encoded as in mails (RFC 2047).
pub(super) const ENCODED_HEADER: &str = "=?UTF-8?B?";

/// Encodes the value of a header unless it is printable ASCII. Servers may refuse other bytes, and
/// do not agree on their character set (RFC 9110, section 5.5).
pub(super) fn encode_header(value: String) -> String {
    if value.chars().all(|c| matches!(c, '\t' | ' '..='~')) {
        value
    } else {
        format!("{ENCODED_HEADER}{}?=", STANDARD.encode(value))
    }
}

/// Returns whether a template has a placeholder within an element, as in `<b>{{subject}}</b>`, or
/// breaks its lines with `<br>`. Chats put links and mentions in angle brackets, too.
pub(super) fn is_markup(template: &str) -> bool {
    let template = template.to_lowercase();
    let placeholder = template.find("{{").unwrap_or(template.len());
    let mut opened = BTreeSet::new();
    tags(&template).any(|(end, tag)| match tag {
        Tag::Start("br") | Tag::Empty("br") | Tag::End("br") => true,
        Tag::Start(name) => {
            opened.insert(name);
            false
        }
        Tag::End(name) => end > placeholder && opened.contains(name),
        Tag::Empty(_) => end > placeholder,
    })
}

enum Tag<'a> {
    Start(&'a str),
    End(&'a str),
    /// For example, `<hr/>`.
    Empty(&'a str),
}

/// Returns each tag with the position of its end.
fn tags(text: &str) -> impl Iterator<Item = (usize, Tag<'_>)> {
    text.match_indices('<').filter_map(|(start, _)| {
        let (inner, _) = text[start + 1..].split_once('>')?;
        let tag = match (inner.strip_prefix('/'), inner.strip_suffix('/')) {
            (Some(rest), _) => Tag::End(tag_name(rest)?),
            (None, Some(rest)) => Tag::Empty(tag_name(rest)?),
            (None, None) => Tag::Start(tag_name(inner)?),
        };
        Some((start + 1 + inner.len(), tag))
    })
}

/// Returns `None` for what can be no name of an element, such as a URL or a mail address.
fn tag_name(inner: &str) -> Option<&str> {
    // In JSON, a backslash begins a line break.
    let name = inner
        .split(|c: char| c.is_whitespace() || c == '\\')
        .next()?;
    // A placeholder may be part of the name.
    let is_first = |c: char| c.is_alphabetic() || "_{".contains(c);
    let is_later = |c: char| c.is_alphanumeric() || "_-.:{}".contains(c);
    (name.starts_with(is_first) && name.chars().all(is_later)).then_some(name)
}

/// Splits JSON at the quotes that begin or end a string.
fn json_strings(text: &str) -> impl Iterator<Item = &str> {
    let mut is_escaped = false;
    text.split(move |c| {
        let is_quote = c == '"' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        is_quote
    })
}

fn within_form(before: &str, value: &str, after: &str) -> String {
    let sides = [before.rsplit('&').next(), after.split('&').next()];
    let sides = sides.map(|it| it.unwrap_or_default().replace('+', " "));
    let [head, tail] = (sides.each_ref()).map(|it| percent_decode_str(it).decode_utf8_lossy());
    encode(&within_field(&head, value, &tail))
}

/// A field of JSON or of a form may itself be HTML, as for Telegram and Matrix.
fn within_field(head: &str, value: &str, tail: &str) -> String {
    if is_markup(&format!("{head}{{{{}}}}{tail}")) {
        within_markup(head, value)
    } else {
        value.to_owned()
    }
}

fn within_markup(before: &str, value: &str) -> String {
    let is_in_comment = is_open(before, "<!--", "-->");
    let is_in_tag = is_open(before, "<", ">");
    let escape = |c: char| match c {
        '&' => "&amp;".to_owned(),
        '<' => "&lt;".to_owned(),
        '>' => "&gt;".to_owned(),
        '"' => "&quot;".to_owned(),
        // A comment must not contain `--`, and a blank ends an attribute that has no quotes.
        _ if c == '\'' || (c == '-' && is_in_comment) || (c.is_whitespace() && is_in_tag) => {
            format!("&#{};", u32::from(c))
        }
        _ => c.to_string(),
    };
    value.chars().map(allowed_in_xml).map(escape).collect()
}

fn is_open(text: &str, begin: &str, end: &str) -> bool {
    text.rfind(begin) > text.rfind(end)
}

/// XML has no way to write most control characters (XML 1.0, section 2.2).
fn allowed_in_xml(c: char) -> char {
    match c {
        '\t' | '\n' | '\r' => c,
        '\0'..='\u{1f}' | '\u{fffe}' | '\u{ffff}' => char::REPLACEMENT_CHARACTER,
        _ => c,
    }
}
