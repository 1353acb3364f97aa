//! Draws the map of an outage from table cells. Only the cell of an OSD that is up has no sign, so
//! the map can be read without colours.

use std::iter::repeat_n;

use super::markup::Markup;
use crate::mail::render::blocks::{HostMap, HostRow};

/// More cells than this would be too narrow on a phone, so they continue in another line.
const MAX_COLUMNS: usize = 16;
/// The width of a cell with its gap, in pixels, if the screen is wide enough.
const CELL_WIDTH: usize = 21;

const DOWN: &str = "<td bgcolor=\"#c9281c\">&#215;</td>";
const IN_DOUBT: &str = "<td bgcolor=\"#a15c07\">?</td>";
const UP: &str = "<td class=\"up\" bgcolor=\"#c4e8d1\">&nbsp;</td>";
const NO_OSD: &str = "<td></td>\n";

pub(super) fn write_map(out: &mut Markup, map: &HostMap) {
    let widest = map.rows.iter().map(|row| cells(row).len()).max();
    let widest = widest.unwrap_or(0).max(1);
    // Lines of equal length: 20 cells make two lines of 10.
    let columns = widest.div_ceil(widest.div_ceil(MAX_COLUMNS));
    out.raw("<table role=\"presentation\" cellspacing=\"0\" cellpadding=\"0\" style=\"font-size: 13px; line-height: 18px\">\n");
    for row in &map.rows {
        write_row(out, row, columns);
    }
    out.raw("</table>\n");
    if let Some(rest) = &map.rest {
        out.raw("<div class=\"mu\" style=\"padding: 3px 0 0; font-size: 13px; color: #5d6b7e\">")
            .text(rest)
            .raw("</div>\n");
    }
}

fn cells(row: &HostRow) -> Vec<&'static str> {
    let kinds = [(DOWN, row.down), (IN_DOUBT, row.in_doubt), (UP, row.up)];
    let cells = kinds.into_iter().flat_map(|(cell, n)| repeat_n(cell, n));
    cells.collect()
}

fn write_row(out: &mut Markup, row: &HostRow, columns: usize) {
    out.raw("<tr><td class=\"name\" style=\"padding: 0 8px 0 0\"><b>")
        .text(&row.name)
        .raw(&format!(
            "</b></td>\n<td width=\"{}\" style=\"padding: 1px 0\"><table role=\"presentation\" width=\"100%\" cellspacing=\"2\" cellpadding=\"0\" \
             style=\"table-layout: fixed; font-size: 13px; line-height: 19px; font-weight: 700; color: #ffffff\">\n",
            columns * CELL_WIDTH + 2
        ));
    for line in cells(row).chunks(columns) {
        out.raw("<tr align=\"center\">")
            .raw(&line.concat())
            .raw(&NO_OSD.repeat(columns - line.len()))
            .raw("</tr>\n");
    }
    out.raw("</table></td>\n<td class=\"mu\" style=\"padding: 2px 0 2px 8px; min-width: 5em; overflow-wrap: normal; color: #5d6b7e\">")
        .text(&row.note)
        .raw("</td></tr>\n");
}
