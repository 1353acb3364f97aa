//! Formats text for output: names from the cluster, numbers, times and lists.

mod machines;

use std::borrow::Cow;
use std::cmp::Ordering;
use std::mem;
use std::net::IpAddr;
use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use strsim::normalized_damerau_levenshtein;
use unicode_width::{UnicodeWidthChar as _, UnicodeWidthStr as _};

pub(crate) use self::machines::{MachineIndex, is_same_machine, without_device_class};

/// The longest reason for a silence or an acknowledgement.
pub(crate) const WHY_CHARS: usize = 200;

/// Returns whether a character is safe to print in a terminal and in a log.
///
/// Control characters are not safe, and neither are characters that break a line or change the
/// direction of the text after them (Unicode Technical Report 36, section 2.5).
pub(crate) fn is_safe_to_print(c: char) -> bool {
    !c.is_control()
        && !matches!(c,
            '\u{061c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}')
}

/// Escapes all characters of a JSON document that are not [harmless](is_safe_to_print), so that the
/// document is safe to print. The JSON format itself requires this only for some of these
/// characters.
pub(crate) fn escape_unsafe_json(document: &str) -> String {
    let escaped = |c: char| match c {
        c if is_safe_to_print(c) || c == '\n' => c.to_string(),
        c => format!("\\u{:04x}", u32::from(c)),
    };
    document.chars().map(escaped).collect()
}

/// Turns a text into one line of [harmless](is_safe_to_print) characters. Otherwise, an answer from
/// a server could forge a line in the log or control the terminal.
pub(crate) fn one_line(text: &str) -> String {
    let parts: Vec<&str> = text
        .split(|c| !is_safe_to_print(c))
        .map(str::trim)
        .filter(|part| !part.is_empty())
        .collect();
    parts.join(" ")
}

/// Returns the text in one line of at most `columns` characters. A longer text is cut and ends with
/// `...`.
pub(crate) fn truncate(text: &str, columns: usize) -> String {
    let text = one_line(text);
    if text.chars().count() <= columns {
        return text;
    }
    let cut: String = text.chars().take(columns.saturating_sub(3)).collect();
    cut + "..."
}

const QUOTED_CHARS: usize = 120;

/// Puts quotes around a text for a message, and shortens a long text.
pub(crate) fn quote(text: &str) -> String {
    format!("\"{}\"", truncate(text, QUOTED_CHARS))
}

pub(crate) fn shell_quote(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./:=@%+,".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

/// Returns the number of columns that a text takes in a terminal. Chinese and Japanese characters
/// take two columns.
pub(crate) fn display_width(message: &str) -> usize {
    message.width()
}

pub(crate) fn pad(message: &str, width: usize) -> String {
    let blanks = width.saturating_sub(display_width(message));
    format!("{message}{}", " ".repeat(blanks))
}

/// Breaks a text into lines of at most `columns` columns. A word that is longer than a line gets
/// its own line. Chinese and Japanese text may also break between characters, because it has no
/// blanks.
pub(crate) fn wrap(message: &str, columns: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut line = String::new();
    let mut words = message.split_whitespace().peekable();
    while let Some(word) = words.next() {
        // A number stays on the line of its percent sign.
        let sign = words.next_if(|it| it.starts_with('%'));
        let word = sign.map_or_else(|| Cow::from(word), |it| format!("{word} {it}").into());
        let mut blank = " ";
        for piece in break_points(&word) {
            if line.is_empty() {
                line += piece;
            } else if line.width() + blank.len() + piece.width() <= columns {
                line = line + blank + piece;
            } else {
                lines.push(mem::replace(&mut line, piece.to_owned()));
            }
            blank = "";
        }
    }
    lines.push(line);
    lines
}

fn break_points(word: &str) -> Vec<&str> {
    let mut pieces = Vec::new();
    let mut start = 0;
    let letters = word.char_indices().zip(word.chars().skip(1));
    for ((at, one), next) in letters {
        let may_end = (is_wide(one) || is_wide(next))
            && !"（《「『【〔“‘([{".contains(one)
            && !"，。、；：？！）》」』】〕”’…,.;:?!)]}%".contains(next);
        if may_end {
            let end = at + one.len_utf8();
            pieces.push(&word[start..end]);
            start = end;
        }
    }
    pieces.push(&word[start..]);
    pieces
}

/// Returns whether a character takes two columns in a terminal, as Chinese and Japanese characters
/// do.
fn is_wide(c: char) -> bool {
    c.width() == Some(2)
}

/// The maximum length of a name in a message. Host names have at most 64 characters on Linux
/// (hostname(7)).
const NAME_CHARS: usize = 64;

/// Makes a name from the cluster safe to print. Replaces all characters that are not
/// [harmless](is_safe_to_print), and cuts the name after 64 characters.
pub(crate) fn sanitize_name(raw: &str) -> String {
    sanitize_and_cut(raw, NAME_CHARS)
}

fn sanitize_and_cut(raw: &str, most_chars: usize) -> String {
    let mut clean = raw.replace(|c| !is_safe_to_print(c), "?");
    if let Some((end, _)) = clean.char_indices().nth(most_chars) {
        clean.truncate(end);
        clean.pop();
        clean.push('…');
    }
    clean
}

/// Returns a name from outside as one word of a command.
pub(crate) fn shell_word(name: &str) -> String {
    // A cut name makes its command fail. No unit of systemd has a longer one.
    const WORD_CHARS: usize = 255;
    shell_quote(&sanitize_and_cut(name, WORD_CHARS))
}

/// Returns a number and its noun: `1 OSD`, `2 OSDs` or `2 passes`.
pub(crate) fn count(number: usize, noun: &str) -> String {
    let plural = match number {
        1 => "",
        _ if noun.ends_with('s') => "es",
        _ => "s",
    };
    format!("{number} {noun}{plural}")
}

/// Formats a duration in its two largest units: `40 s`, `3 min`, `2 h 10 min`, `5 d 3 h`.
pub(crate) fn format_duration(length: Duration) -> String {
    format_duration_with(length, |number, unit| format!("{number} {unit}"))
}

/// Like [`format_duration`], but `say` formats each number and its unit, so that the text can be in
/// another language. The unit is `s`, `min`, `h` or `d`.
pub(crate) fn format_duration_with(length: Duration, say: impl Fn(u64, &str) -> String) -> String {
    let seconds = length.as_secs();
    let minutes = seconds / 60;
    let hours = seconds / 3600;
    let days = seconds / 86_400;
    let (large, small) = match seconds {
        0..60 => (say(seconds, "s"), None),
        60..3600 => (say(minutes, "min"), None),
        3600..86_400 => (say(hours, "h"), Some((minutes % 60, "min"))),
        _ => (say(days, "d"), Some((hours % 24, "h"))),
    };
    match small {
        Some((number, unit)) if number > 0 => format!("{large} {}", say(number, unit)),
        _ => large,
    }
}

/// Formats a number of milliseconds: `412 ms`, `3.2 s`, `1 min`.
pub(crate) fn format_milliseconds(number: u64) -> String {
    match number {
        0..1000 => format!("{number} ms"),
        1000..60_000 => format!("{}.{} s", number / 1000, number / 100 % 10),
        _ => format_duration(Duration::from_millis(number)),
    }
}

/// Formats a time in the given time zone: `2026-11-23 02:14 CET`.
pub(crate) fn format_time(at: Timestamp, zone: &TimeZone) -> String {
    at.to_zoned(zone.clone())
        .strftime("%Y-%m-%d %H:%M %Z")
        .to_string()
}

/// Like [`format_time`], but omits the date if it is today.
pub(crate) fn format_clock_time(at: Timestamp, now: Timestamp, zone: &TimeZone) -> String {
    let here = at.to_zoned(zone.clone());
    if here.date() == now.to_zoned(zone.clone()).date() {
        here.strftime("%H:%M %Z").to_string()
    } else {
        format_time(at, zone)
    }
}

/// Formats a number of bytes in the same units as `ceph status`: `1.5 TiB`.
pub(crate) fn format_bytes(number: u64) -> String {
    const UNITS: [&str; 7] = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
    let mut value = number as f64;
    let mut unit = 0;
    // Change the unit at 999.5, not at 1024, so that there are at most three digits: `0.98 KiB`
    // instead of `1000 B`.
    while value >= 999.5 && unit + 1 < UNITS.len() {
        value /= 1024.0;
        unit += 1;
    }
    let decimals = match value {
        _ if unit == 0 => 0,
        v if v < 9.995 => 2,
        v if v < 99.95 => 1,
        _ => 0,
    };
    format!("{value:.decimals$} {}", UNITS[unit])
}

/// Joins names to a list such as `a, b, c`. If there are more than `most` names, the list ends like
/// this: `a, b and 7 more`.
pub(crate) fn list_first(names: impl ExactSizeIterator<Item = String>, most: usize) -> String {
    let all = names.len();
    let shown: Vec<String> = names.take(most).collect();
    let shown = shown.join(", ");
    if all <= most {
        return shown;
    }
    format!("{shown} and {} more", all - most)
}

/// Compares names in the order that people expect: `node2` comes before `node10`.
pub(crate) fn natural_cmp(one: &str, other: &str) -> Ordering {
    let mut left = one.as_bytes();
    let mut right = other.as_bytes();
    loop {
        match (left, right) {
            ([a, ..], [b, ..]) if a.is_ascii_digit() && b.is_ascii_digit() => {
                let ((number, rest), (other_number, other_rest)) =
                    (split_leading_digits(left), split_leading_digits(right));
                // Compare the lengths first: of two numbers without leading zeros, the longer one
                // is higher.
                let order = (number.len(), number).cmp(&(other_number.len(), other_number));
                if order.is_ne() {
                    return order;
                }
                (left, right) = (rest, other_rest);
            }
            ([a, rest @ ..], [b, other_rest @ ..]) if a == b => {
                (left, right) = (rest, other_rest);
            }
            _ => return left.cmp(right).then_with(|| one.cmp(other)),
        }
    }
}

/// Splits a text that begins with a number. Returns the digits without leading zeros, and the rest
/// of the text.
fn split_leading_digits(text: &[u8]) -> (&[u8], &[u8]) {
    let end = text.iter().position(|byte| !byte.is_ascii_digit());
    let (digits, rest) = text.split_at(end.unwrap_or(text.len()));
    let begin = digits.iter().position(|digit| *digit != b'0');
    (&digits[begin.unwrap_or(digits.len())..], rest)
}

pub(crate) fn short_name(name: &str) -> &str {
    if name.parse::<IpAddr>().is_ok() {
        return name;
    }
    name.split_once('.').map_or(name, |(short, _)| short)
}

/// Returns a host name in lower case and without its domain. Different machines may share it, so
/// compare names with [`is_same_machine`].
pub(crate) fn machine_name(name: &str) -> String {
    short_name(name).to_lowercase()
}

/// Removes the device class from the name of a CRUSH host: `node1-ssd` becomes `node1`.
///
/// Before Ceph 12, a machine with SSDs and hard disks had to be two hosts in the CRUSH map. Many
/// clusters still have both (Ceph's manual, CRUSH Maps, Migrating from a legacy SSD rule to device
/// classes).
pub(crate) fn strip_device_class(host: &str) -> &str {
    let classes = ["-ssd", "-hdd", "-nvme"];
    let short = classes.iter().find_map(|class| host.strip_suffix(class));
    short.unwrap_or(host)
}

/// Returns the known name that is most similar to `name`, to suggest it after a typing mistake.
/// Returns `None` if `name` is known.
///
/// `plain` converts a name before it is compared, for example to lower case.
pub(crate) fn most_similar<'a>(
    name: &str,
    known: impl IntoIterator<Item = &'a str>,
    plain: impl Fn(&str) -> String,
) -> Option<&'a str> {
    let wanted = plain(name);
    let likeness = |one: &str| normalized_damerau_levenshtein(&wanted, &plain(one));
    let rated = known.into_iter().map(|one| (likeness(one), one));
    let (_, nearest) = rated.max_by(|(a, _), (b, _)| a.total_cmp(b))?;
    (plain(nearest) != wanted).then_some(nearest)
}

/// Returns the 64-bit FNV-1a hash (RFC 9923). This hash may be saved in files, because it never
/// changes. The hash of the standard library may change with each release of Rust.
pub(crate) fn fnv1a(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}

/// Returns [`fnv1a`] shortened to 48 bits, because JSON numbers are exact only up to 53 bits.
pub(crate) fn short_hash(bytes: &[u8]) -> u64 {
    fnv1a(bytes) >> 16
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_in_the_order_in_which_people_count() {
        let sorted = [
            "", "07", "7", "10", "a", "a1b2", "a1b10", "a2", "a10b9", "node", "node-1", "node01",
            "node1", "node1x", "node2", "node10", "node10.a", "node0100", "nodes", "osd.9",
            "osd.10",
        ];
        for (place, one) in sorted.iter().enumerate() {
            for (other_place, other) in sorted.iter().enumerate() {
                assert_eq!(
                    natural_cmp(one, other),
                    place.cmp(&other_place),
                    "{one} {other}"
                );
            }
        }
    }

    #[test]
    fn one_line_has_no_control_characters() {
        let cases = [
            ("plain", "plain"),
            ("two\nlines\r\n", "two lines"),
            ("  a \t b  ", "a b"),
            ("\u{1b}[31mred\u{7}", "[31mred"),
            ("\u{85}next", "next"),
            ("a\u{9b}2J\u{202e}b\u{2028}", "a 2J b"),
            ("", ""),
        ];
        for (text, line) in cases {
            assert_eq!(one_line(text), line, "{text:?}");
        }
    }

    #[test]
    fn long_text_is_truncated_with_dots() {
        assert_eq!(truncate("abcdef", 6), "abcdef");
        assert_eq!(truncate("abcdefg", 6), "abc...");
        assert_eq!(truncate("ä\nö", 3), "ä ö");
    }

    #[test]
    fn words_for_the_shell_are_quoted_where_they_must_be() {
        for (word, quoted) in [
            ("/etc/ceph/a.keyring", "/etc/ceph/a.keyring"),
            ("a b", "'a b'"),
            ("it's", r"'it'\''s'"),
            ("", "''"),
            ("$(x)", "'$(x)'"),
        ] {
            assert_eq!(shell_quote(word), quoted);
        }
    }

    #[test]
    fn words_are_wrapped_between_words_only() {
        assert_eq!(wrap("a bb ccc", 4), ["a bb", "ccc"]);
        assert_eq!(wrap("a bb ccc", 8), ["a bb ccc"]);
        assert_eq!(wrap("abcdefgh i", 4), ["abcdefgh", "i"]);
        assert_eq!(wrap("", 4), [""]);
        assert_eq!(wrap("ab 19 % c", 6), ["ab", "19 % c"]);
    }

    #[test]
    fn text_without_blanks_is_wrapped_by_width() {
        for (words, lines) in [
            ("集群存储已用", &["集群", "存储", "已用"][..]),
            // No line may begin with a comma or a full stop, or end with an opening bracket.
            ("集群，存储。", &["集", "群，", "存", "储。"]),
            ("存（a）储", &["存", "（a）", "储"]),
            ("a 集群 b", &["a 集", "群 b"]),
            ("node1集", &["node1", "集"]),
            ("узлы", &["узлы"]),
        ] {
            assert_eq!(wrap(words, 4), lines, "{words}");
        }
        assert_eq!(pad("存储", 5), "存储 ");
        assert_eq!(pad("abcdef", 5), "abcdef");
    }
}
