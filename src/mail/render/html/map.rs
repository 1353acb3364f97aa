//! Draws the table of what is down as a map, with a table cell for each OSD. Only the cell of an OSD
//! that is up has no sign, so the map can be read without colours.

use std::iter::repeat_n;

use super::markup::Markup;
use super::write_list;
use crate::wording::down::{DownTable, HostRow, OsdCells};

/// More cells than this would be too wide for a phone, so they continue in another line.
const MAX_COLUMNS: usize = 12;

const DOWN: &str = "<td width=\"17\" bgcolor=\"#c9281c\">&#215;</td>";
const IN_DOUBT: &str = "<td width=\"17\" bgcolor=\"#a15c07\">?</td>";
const UP: &str = "<td width=\"17\" class=\"up\" bgcolor=\"#c4e8d1\">&nbsp;</td>";

const MUTED: &str = "class=\"mu\" style=\"font-size: 13px; color: #5d6b7e\"";

pub(super) fn write_map(out: &mut Markup, table: &DownTable, has_cells: bool) {
    write_list(out, &table.rows, |out, row, _| {
        write_row(out, row, has_cells)
    });
    if let Some(rest) = &table.rest {
        out.raw(&format!("<span {MUTED}>"))
            .text(rest)
            .raw("</span>\n");
    }
}

fn write_row(out: &mut Markup, row: &HostRow, has_cells: bool) {
    let cells = row.cells.as_ref().filter(|_| has_cells);
    out.raw("<td width=\"24%\" style=\"padding: 5px 8px 5px 0\"><b>")
        .text(&row.name)
        .raw("</b>");
    if let Some(cells) = cells {
        out.raw(&format!("<br><span {MUTED}>"))
            .text(&cells.note)
            .raw("</span>");
    }
    out.raw("</td>\n<td style=\"padding: 5px 0\">");
    if let Some(cells) = cells {
        write_cells(out, cells);
    }
    for line in &row.lines {
        out.text(&line.what)
            .raw(&format!(" <span {MUTED}>&#183; "))
            .text(&line.since)
            .raw("</span><br>\n");
    }
    out.raw("</td>");
}

fn write_cells(out: &mut Markup, osds: &OsdCells) {
    let kinds = [(DOWN, osds.down), (IN_DOUBT, osds.in_doubt), (UP, osds.up)];
    let cells: Vec<&str> = kinds
        .into_iter()
        .flat_map(|(cell, n)| repeat_n(cell, n))
        .collect();
    // Lines of equal length: 20 cells make two lines of 10.
    let number = cells.len().max(1);
    let columns = number.div_ceil(number.div_ceil(MAX_COLUMNS));
    out.raw(
        "<table role=\"presentation\" cellspacing=\"2\" cellpadding=\"0\" \
             style=\"font-size: 13px; line-height: 18px; font-weight: 700; color: #ffffff\">\n",
    );
    for line in cells.chunks(columns) {
        out.raw("<tr align=\"center\">")
            .raw(&line.concat())
            .raw("</tr>\n");
    }
    out.raw("</table>\n");
}
