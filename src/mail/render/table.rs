//! Lays the table of what is down out as text, for mails and for `petanotify status`.

use crate::text::{display_width, pad, wrap};
use crate::wording::down::DownTable;

/// With less room than this beside the host and the time, what is down goes below them.
const MIN_LAST_COLUMN: usize = 20;

const GAP: &str = "  ";

/// Returns the lines of the table without its heading. None is wider than `columns`, unless one
/// word is.
pub(crate) fn lay_out(table: &DownTable, columns: usize) -> Vec<String> {
    let hosts = table.rows.iter().map(|row| display_width(&row.name));
    let times = table.rows.iter().flat_map(|row| &row.lines);
    let host_width = hosts.max().unwrap_or(0) + GAP.len();
    let time_width = times.map(|it| display_width(&it.since)).max().unwrap_or(0) + GAP.len();
    let room = columns.saturating_sub(host_width + time_width);
    let texts = table
        .rows
        .iter()
        .flat_map(|row| &row.lines)
        .map(|it| &it.what);
    let words = texts
        .flat_map(|it| wrap(it, 1))
        .map(|it| display_width(&it));
    let has_room = room >= words.fold(MIN_LAST_COLUMN, usize::max);
    let mut out = Vec::new();
    for row in &table.rows {
        if !has_room {
            out.push(row.name.clone());
            for text in row.lines.iter().flat_map(|it| [&it.since, &it.what]) {
                let lines = wrap(text, columns.saturating_sub(GAP.len()).max(1));
                out.extend(lines.into_iter().map(|it| GAP.to_owned() + &it));
            }
            continue;
        }
        let (mut host, mut above) = (row.name.as_str(), "");
        for line in &row.lines {
            let mut since = if line.since == above { "" } else { &line.since };
            above = &line.since;
            for what in wrap(&line.what, room) {
                out.push(pad(host, host_width) + &pad(since, time_width) + &what);
                (host, since) = ("", "");
            }
        }
    }
    out.extend(table.rest.iter().flat_map(|it| wrap(it, columns)));
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wording::down::{DownLine, HostRow};

    fn table(host: &str) -> DownTable {
        let line = |since: &str, what: &str| DownLine {
            since: since.to_owned(),
            what: what.to_owned(),
        };
        let row = HostRow {
            name: host.to_owned(),
            lines: vec![
                line("02:14", "osd.1, osd.3, osd.5, osd.7"),
                line("02:31", "osd.9"),
            ],
            cells: None,
        };
        DownTable {
            rows: vec![row],
            ..DownTable::default()
        }
    }

    #[test]
    fn only_the_last_column_wraps() {
        let expected = [
            "node1  02:14  osd.1, osd.3, osd.5,",
            "              osd.7",
            "       02:31  osd.9",
        ];
        assert_eq!(lay_out(&table("node1"), 36), expected);
    }

    #[test]
    fn long_name_gets_a_line_of_its_own() {
        let expected = [
            "node1.storage.example.org",
            "  02:14",
            "  osd.1, osd.3, osd.5, osd.7",
            "  02:31",
            "  osd.9",
        ];
        assert_eq!(lay_out(&table("node1.storage.example.org"), 36), expected);
    }
}
