//! Measures, pads and wraps text by the columns of a terminal.

use std::borrow::Cow;
use std::mem;

use unicode_width::{UnicodeWidthChar as _, UnicodeWidthStr as _};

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

#[cfg(test)]
mod tests {
    use super::*;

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
