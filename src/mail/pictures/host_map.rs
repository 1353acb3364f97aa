//! Turns the table of what is down into a map: adds a cell for each OSD of its machines.

use std::collections::BTreeMap;

use crate::config::CheckName;
use crate::i18n::Catalog;
use crate::monitor::Category;
use crate::monitor::cluster::Cluster;
use crate::monitor::situation::AffectedMachine;
use crate::text::name::Name;
use crate::tr;
use crate::wording::down::{DownTable, OsdCells};
use crate::wording::summary::headline;

/// On a machine with more OSDs, a cell stands for several of them.
const MAX_CELLS: usize = 36;

/// Adds nothing if the last check has not seen the OSDs. `machines` are those of the rows.
pub(crate) fn add_cells(
    table: &mut DownTable,
    machines: &[Option<&Name>],
    catalog: &Catalog,
    cluster: &Cluster,
) {
    let check = cluster.checks.get(&CheckName::Osds);
    let Some(check) = check.filter(|it| it.error.is_none()) else {
        return;
    };
    let affected = cluster.situation().affected_machines();
    for (row, name) in table.rows.iter_mut().zip(machines) {
        let machine = name.and_then(|it| affected.get(it));
        row.cells = machine.and_then(|it| cells(catalog, *it));
    }
    if table.rows.iter().any(|it| it.cells.is_some()) {
        table.totals = Some(totals(catalog, cluster, &affected, check.total));
    }
}

/// Returns, for example, `9 of 40 OSDs down, on 2 of 5 hosts`. If a node is down but none of its
/// OSDs is, begins with the number of nodes that are down.
fn totals(
    catalog: &Catalog,
    cluster: &Cluster,
    machines: &BTreeMap<&Name, AffectedMachine>,
    total: usize,
) -> String {
    let number = machines.values().filter(|it| it.osds_down > 0).count();
    let nodes = (number < machines.len()).then(|| headline(catalog, cluster, Category::Nodes));
    let osds = (number > 0).then(|| {
        let down = cluster.active(Category::Osds).count();
        let osds = tr!(catalog, "known-osds", down, total);
        let all = cluster.machines.topology.hosts.len().max(number);
        tr!(catalog, "map-title", osds, number, all)
    });
    let parts: Vec<String> = nodes.into_iter().chain(osds).collect();
    parts.join(&tr!(catalog, "note-separator"))
}

/// The cells are only counted, and the crosses of the OSDs that are down are drawn first. So the
/// place of a cell says nothing about the disk.
fn cells(catalog: &Catalog, machine: AffectedMachine) -> Option<OsdCells> {
    let AffectedMachine {
        osds_down: down,
        osds_up: up,
        is_node_down,
    } = machine;
    let total = Some(down + up).filter(|it| *it > 0)?;
    let note = match (is_node_down, up) {
        (false, _) => tr!(catalog, "map-osds-down", down, total),
        (true, 0) => tr!(catalog, "map-node-down"),
        (true, _) => tr!(catalog, "map-osds-in-doubt"),
    };
    let [down, others] = [down, up].map(|it| it.div_ceil(total.div_ceil(MAX_CELLS)));
    Some(OsdCells {
        down,
        // Ceph needs up to 15 minutes to miss the OSDs of a dead node.
        in_doubt: if is_node_down { others } else { 0 },
        up: if is_node_down { 0 } else { others },
        note,
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::config::Language;
    use crate::mail::SenderSettings;
    use crate::mail::alert::Alert;
    use crate::mail::render::blocks::Block;
    use crate::tests::play::Play;
    use crate::wording::down::{HostRow, MAX_ROWS};

    fn map(play: &Play) -> Option<DownTable> {
        let sender = SenderSettings {
            html: true,
            ..play.sender(Language::English)
        };
        let content = Alert::new(&play.notice(&play.due()[0]), &sender).content;
        content.into_iter().find_map(|block| match block {
            Block::Down(table) if table.totals.is_some() => Some(table),
            _ => None,
        })
    }

    fn drawn(map: &DownTable) -> Vec<String> {
        let draw = |row: &HostRow| {
            let it = row.cells.as_ref().unwrap();
            let cells = "x".repeat(it.down) + &"?".repeat(it.in_doubt) + &".".repeat(it.up);
            format!("{} {cells} {}", row.name, it.note)
        };
        map.rows.iter().map(draw).collect()
    }

    fn cluster(hosts: usize, osds: usize) -> Play {
        Play::of((1..=hosts).map(|it| format!("node{it}")), osds)
    }

    #[test]
    fn dead_host_differs_from_scattered_disks() {
        let map = map(&cluster(10, 4).down("node10 osd.1 osd.4-5").pass("02:14")).unwrap();
        assert_eq!(
            map.totals.as_deref().unwrap(),
            "7 of 40 OSDs down, on 3 of 10 hosts"
        );
        let expected = [
            "node1 x... 1 of 4",
            "node2 xx.. 2 of 4",
            "node10 xxxx node down",
        ];
        assert_eq!(drawn(&map), expected);
        assert_eq!(map.rest, None);
    }

    #[test]
    fn osds_of_a_dead_node_are_not_shown_as_up() {
        // With two hosts, Ceph misses dead OSDs only after minutes.
        let map = map(&cluster(2, 2).down("node2").up("osd.2-3").pass("02:14")).unwrap();
        assert_eq!(map.totals.as_deref().unwrap(), "1 of 2 nodes down");
        assert_eq!(drawn(&map), ["node2 ?? node down, OSDs uncertain"]);
    }

    #[test]
    fn there_is_no_map_while_ceph_does_not_answer() {
        let play = cluster(5, 4).down("osd.1").told("02:14");
        let blind = play.blind(&[CheckName::Osds], "timed out").down("node4");
        assert_eq!(map(&blind.pass("02:31")), None);
    }

    #[test]
    fn map_of_a_large_outage_stays_small_and_shows_the_new_failure() {
        let play = cluster(1000, 10).down("osd.0-2999").told("02:14");
        let map = map(&play.down("osd.9999").pass("02:24")).unwrap();
        assert_eq!(map.rows.len(), MAX_ROWS);
        assert_eq!(map.rows.last().unwrap().name, "node1000");
        assert_eq!(
            map.rest.as_deref(),
            Some("and 281 more hosts, 281 of them completely down")
        );
    }

    #[test]
    fn huge_host_shows_a_single_failed_osd() {
        let map = map(&cluster(10, 1000).down("osd.0").pass("02:14")).unwrap();
        let OsdCells { down, up, note, .. } = map.rows[0].cells.as_ref().unwrap();
        assert_eq!((*down, *up, note.as_str()), (1, 36, "1 of 1000"));
    }
}
