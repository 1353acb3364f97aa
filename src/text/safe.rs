//! Makes text from outside safe for a terminal, a log and a shell, and limits its length.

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
    // Only a NUL could make it fail.
    let quoted = shlex::Quoter::new().allow_nul(true).quote(word);
    quoted.unwrap_or_default().into_owned()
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

/// Like [`sanitize_name`], for commands and programs, to which a cut name is of no use.
pub(crate) fn sanitize_long_name(raw: &str) -> String {
    // No unit of systemd and no host in the DNS has a longer name.
    const LONG_NAME_CHARS: usize = 255;
    sanitize_and_cut(raw, LONG_NAME_CHARS)
}

/// Returns a name from outside as one word of a command.
pub(crate) fn shell_word(name: &str) -> String {
    shell_quote(&sanitize_long_name(name))
}

#[cfg(test)]
mod tests {
    use super::*;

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
            ("it's", "\"it's\""),
            ("", "''"),
            ("$(x)", "'$(x)'"),
        ] {
            assert_eq!(shell_quote(word), quoted);
        }
    }
}
