//! Writes the HTML part of a mail. It has a coloured title, the contents of the plain text, and
//! pictures.
//!
//! Mail programs support little HTML. So the layout consists of tables, all important styles are
//! attributes of the tags, and nothing is loaded from the web. [`markup`] escapes all texts.

mod chart;
pub(crate) mod look;
mod map;
mod markup;

use self::look::{STYLE, Tone};
use self::markup::Markup;
use super::blocks::{Block, Picture, Step};
use super::commands::{self, Part};
use crate::i18n::Catalog;

/// Gmail shows only about the first 102,000 bytes of a mail, and hides the rest behind a link.
pub(crate) const MAX_BYTES: usize = 100_000;

#[derive(Debug, Clone)]
pub(crate) struct Banner<'a> {
    pub(crate) subject: &'a str,
    pub(crate) cluster: &'a str,
    /// The subject without the name of the cluster.
    pub(crate) headline: &'a str,
    pub(crate) tone: Tone,
}

/// Returns the HTML part. If it is so large that Gmail would cut it, leaves the pictures out. If
/// that is not enough, returns `None`, and the mail has only plain text.
pub(crate) fn render_html(
    head: &Banner<'_>,
    content: &[Block],
    catalog: &Catalog,
) -> Option<String> {
    let render = |has_pictures: bool| {
        let mut out = Markup::default();
        write_head(&mut out, head, catalog);
        for block in content {
            if has_pictures || !matches!(block, Block::Picture(_)) {
                write_block(&mut out, block);
            }
        }
        out.raw("</table>\n<!--[if mso]></td></tr></table><![endif]-->\n</td></tr></table>\n</body>\n</html>\n");
        Some(out.into_lines()).filter(|html| html.len() < MAX_BYTES)
    };
    render(true).or_else(|| render(false))
}

// Write font names without quotes. `Markup::into_lines` may break this line at any space, and CSS
// allows no line break within quotes.
const FONT: &str = "-apple-system, Segoe UI, Roboto, Helvetica Neue, Noto Sans, Arial, sans-serif";
const FIXED_WIDTH: &str = "Menlo, Consolas, monospace";

fn write_head(out: &mut Markup, head: &Banner<'_>, catalog: &Catalog) {
    out.raw("<!DOCTYPE html>\n<html lang=\"")
        .raw(catalog.language().native_name())
        .raw("\">\n<head>\n<meta charset=\"utf-8\">\n\
             <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
             <meta name=\"color-scheme\" content=\"light dark\">\n\
             <meta name=\"supported-color-schemes\" content=\"light dark\">\n\
             <meta name=\"format-detection\" content=\"telephone=no, date=no, address=no, email=no, url=no\">\n<title>")
        .text(head.subject)
        .raw("</title>\n<style>\n")
        .raw(STYLE)
        .raw("</style>\n</head>\n<body class=\"pg\" style=\"margin: 0; padding: 0; background: #eef1f5; -webkit-text-size-adjust: 100%\">\n\
              <table role=\"presentation\" class=\"pg\" width=\"100%\" cellspacing=\"0\" cellpadding=\"0\" bgcolor=\"#eef1f5\">\
              <tr><td align=\"center\" style=\"padding: 16px 8px\">\n\
              <!--[if mso]><table role=\"presentation\" width=\"640\"><tr><td><![endif]-->\n\
              <table role=\"presentation\" class=\"cd\" width=\"100%\" cellspacing=\"0\" cellpadding=\"0\" bgcolor=\"#ffffff\" \
              style=\"max-width: 640px; overflow: hidden; text-align: left; overflow-wrap: anywhere; color: #1f2a37; font: 15px/22px ")
        .raw(FONT)
        .raw("\">\n<tr><td class=\"pad\" bgcolor=\"")
        .raw(head.tone.background())
        .raw("\" style=\"padding: 20px 32px 22px; color: #ffffff\">\n<div style=\"font-size: 13px; line-height: 20px\">");
    if let Some(word) = head.tone.word(catalog) {
        out.raw("<b style=\"padding: 3px 9px; border-radius: 4px; text-transform: uppercase; background: #ffffff; color: ")
            .raw(head.tone.background())
            .raw("\">")
            .text(&word)
            .raw("</b> &nbsp;");
    }
    out.raw("<b>")
        .text(head.cluster)
        .raw("</b></div>\n<h1 class=\"h\" style=\"margin: 8px 0 0; font-size: 25px; line-height: 1.25; font-weight: 700\">")
        .prose(head.headline)
        .raw("</h1>\n</td></tr>\n");
}

fn open_row(out: &mut Markup, padding: &str) {
    out.raw(&format!(
        "<tr><td class=\"pad\" style=\"padding: {padding}\">\n"
    ));
}

fn open_section(out: &mut Markup, heading: &str) {
    open_row(out, "16px 32px 0");
    out.raw("<div class=\"mu\" style=\"padding: 0 0 2px; font-size: 13px; font-weight: 700; color: #5d6b7e\">")
        .text(heading)
        .raw("</div>\n");
}

/// Writes a text, with the commands in it in a fixed-width font.
fn write_prose(out: &mut Markup, text: &str) {
    for part in commands::parts(text) {
        match part {
            Part::Prose(prose) => out.prose(prose),
            Part::Command(command) => out
                .raw("<code class=\"box\" style=\"padding: 1px 3px; border-radius: 3px; background: #eef1f5; font: 13px/20px ")
                .raw(FIXED_WIDTH)
                .raw("\">")
                .text(command)
                .raw("</code>"),
        };
    }
}

fn write_step(out: &mut Markup, step: &Step) {
    // A command that is too long for a line of the plain text is still part of the step's text.
    let (text, long) = commands::split_final_command(&step.text).unzip();
    let commands = long
        .into_iter()
        .chain(step.commands.iter().map(String::as_str));
    write_item(out, text.unwrap_or(&step.text), commands);
}

fn write_item<'a>(out: &mut Markup, text: &str, commands: impl IntoIterator<Item = &'a str>) {
    out.raw("<div class=\"r\" style=\"padding: 5px 0\">");
    write_prose(out, text);
    for command in commands {
        // One click selects the whole command.
        out.raw("<div class=\"box\" style=\"margin: 4px 0 2px; padding: 5px 10px; border-radius: 5px; background: #eef1f5; \
                 -webkit-user-select: all; user-select: all; font: 13px/20px ")
            .raw(FIXED_WIDTH)
            .raw("\">")
            .text(command)
            .raw("</div>");
    }
    out.raw("</div>\n");
}

fn write_block(out: &mut Markup, block: &Block) {
    match block {
        Block::Answers(answers) => {
            open_row(out, "16px 32px 0");
            for (label, answer) in answers {
                out.raw("<b>").text(label).raw(":</b> ");
                out.prose(answer).raw("<br>\n");
            }
        }
        Block::Lines(lines) => {
            open_row(out, "16px 32px 0");
            for line in lines {
                write_prose(out, line);
                out.raw("<br>\n");
            }
        }
        Block::Section(heading, lines) => {
            open_section(out, heading);
            for line in lines {
                write_item(out, line, []);
            }
        }
        Block::Steps(heading, steps) => {
            open_section(out, heading);
            for step in steps {
                write_step(out, step);
            }
        }
        Block::Picture(Picture::Outage(map)) => {
            open_section(out, &map.title);
            map::write_map(out, map);
        }
        Block::Picture(Picture::Storage(chart)) => {
            open_section(out, &chart.title);
            chart::write_chart(out, chart);
        }
        Block::Footer(signature) => {
            out.raw("<tr><td class=\"pad mu\" style=\"padding: 16px 32px 18px; font-size: 12px; line-height: 18px; color: #5d6b7e\">")
                .text(signature);
        }
    }
    out.raw("</td></tr>\n");
}
