//! Builds HTML. [`Markup::raw`] adds petanotify's own tags unchanged, and [`Markup::text`] escapes
//! everything else.

use crate::text::is_safe_to_print;

/// The maximum length of a line. If a line is longer, lettre encodes the whole text, and the source
/// of the mail becomes unreadable.
const LINE: usize = 75;

/// HTML that contains only ASCII characters.
#[derive(Debug, Default)]
pub(super) struct Markup(String);

impl Markup {
    pub(super) fn raw(&mut self, markup: &str) -> &mut Self {
        self.0.push_str(markup);
        self
    }

    /// Adds a text from any source. Escapes all characters that have a meaning in HTML.
    pub(super) fn text(&mut self, text: &str) -> &mut Self {
        for c in text.chars() {
            match c {
                '&' => self.0.push_str("&amp;"),
                '<' => self.0.push_str("&lt;"),
                '>' => self.0.push_str("&gt;"),
                '"' => self.0.push_str("&quot;"),
                '\'' => self.0.push_str("&#39;"),
                ' '..='~' => self.0.push(c),
                _ if !is_safe_to_print(c) => self.0.push('?'),
                _ => self.0.push_str(&format!("&#{};", u32::from(c))),
            }
        }
        self
    }

    /// Like [`Markup::text`], but keeps each number on the line of its percent sign.
    pub(super) fn prose(&mut self, text: &str) -> &mut Self {
        self.text(&text.replace(" %", "\u{a0}%"))
    }

    /// Breaks lines that are longer than [`LINE`] at spaces.
    pub(super) fn into_lines(self) -> String {
        let mut html = self.0.into_bytes();
        let mut line = 0;
        let mut blank = None;
        for place in 0..html.len() {
            match html[place] {
                b'\n' => (line, blank) = (place + 1, None),
                b' ' => blank = Some(place),
                _ => {}
            }
            if place - line.min(place) >= LINE
                && let Some(at) = blank.take()
            {
                html[at] = b'\n';
                line = at + 1;
            }
        }
        // This cannot fail, because the code above only replaces spaces with line breaks, and both
        // are ASCII.
        String::from_utf8(html).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn escaped(text: &str) -> String {
        let mut markup = Markup::default();
        markup.text(text);
        markup.0
    }

    #[test]
    fn text_is_escaped() {
        for (text, html) in [
            ("node1", "node1"),
            ("<b>&\"'", "&lt;b&gt;&amp;&quot;&#39;"),
            ("a\r\n\0\u{202e}b\u{2066}", "a????b?"),
            ("größe 💾", "gr&#246;&#223;e &#128190;"),
            ("存储", "&#23384;&#20648;"),
        ] {
            assert_eq!(escaped(text), html, "{text:?}");
        }
    }

    #[test]
    fn lines_are_broken_at_blanks_and_nowhere_else() {
        let mut markup = Markup::default();
        markup.raw(&"abcd ".repeat(100)).raw(&"x".repeat(200));
        let html = markup.into_lines();
        assert!(html.lines().next_back().unwrap().len() >= 200);
        let broken: Vec<&str> = html.lines().collect();
        assert!(
            broken[..broken.len() - 1]
                .iter()
                .all(|line| line.len() < 76)
        );
        assert_eq!(
            html.replace('\n', " "),
            "abcd ".repeat(100) + &"x".repeat(200)
        );
    }
}
