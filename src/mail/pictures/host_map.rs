//! Collects the figures for the map of an outage: a row for each affected host, with its OSDs.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::config::CheckName;
use crate::i18n::Catalog;
use crate::mail::render::blocks::{HostMap, HostRow};
use crate::mail::wording::summary::headline;
use crate::monitor::Category;
use crate::monitor::cluster::Cluster;
use crate::monitor::problems::entity::{Entity, Name};
use crate::notify::diff::ProblemRef;
use crate::tr;

/// These limits keep the map of a large cluster within the screen of a phone.
const MAX_ROWS: usize = 12;
const MAX_CELLS: usize = 192;

/// On a host with more OSDs, a cell stands for several of them.
const MAX_CELLS_OF_HOST: usize = 96;

#[derive(Debug, Clone, Copy, Default)]
struct AffectedHost {
    osds_down: usize,
    osds_up: usize,
    is_node_down: bool,
    /// Set if the mail reports a failure on the host for the first time.
    is_new: bool,
}

impl AffectedHost {
    fn osds(&self) -> usize {
        self.osds_down + self.osds_up
    }

    fn is_dead(&self) -> bool {
        self.is_node_down || self.osds_up == 0
    }
}

/// Returns `None` if no host with OSDs is affected, or if the last check has not seen the OSDs.
/// `new` contains the problems that the recipient does not know yet.
pub(crate) fn host_map(
    catalog: &Catalog,
    cluster: &Cluster,
    new: &[ProblemRef<'_>],
) -> Option<HostMap> {
    let check = cluster.checks.get(&CheckName::Osds);
    let total = check.filter(|it| it.error.is_none())?.total;
    let mut hosts: Vec<(Name, AffectedHost)> = affected_hosts(cluster, new).into_iter().collect();
    if hosts.iter().all(|(_, it)| it.osds() == 0) {
        return None;
    }
    let title = title(catalog, cluster, &hosts, total);
    hosts.sort_by_key(|(_, it)| Reverse((it.is_new, it.is_dead(), it.osds_down)));
    let mut cells = 0;
    let fitting = hosts.iter().take(MAX_ROWS).take_while(|(_, it)| {
        cells += it.osds().min(MAX_CELLS_OF_HOST);
        cells <= MAX_CELLS
    });
    let left_out = hosts.split_off(fitting.count());
    hosts.sort_by(|(one, _), (other, _)| one.cmp(other));
    Some(HostMap {
        title,
        rows: hosts.iter().map(|it| row(catalog, it)).collect(),
        rest: describe_left_out(catalog, &left_out),
    })
}

/// Returns, for example, `9 of 40 OSDs down, on 2 of 5 hosts`. If a node is down but none of its
/// OSDs is, begins with the number of nodes that are down.
fn title(
    catalog: &Catalog,
    cluster: &Cluster,
    hosts: &[(Name, AffectedHost)],
    total: usize,
) -> String {
    let number = hosts.iter().filter(|(_, it)| it.osds_down > 0).count();
    let nodes = (number < hosts.len()).then(|| headline(catalog, cluster, Category::Nodes));
    let osds = (number > 0).then(|| {
        let down = cluster.active(Category::Osds).count();
        let osds = tr!(catalog, "known-osds", down, total);
        let all = cluster.topology.hosts.len().max(number);
        tr!(catalog, "map-title", osds, number, all)
    });
    let parts: Vec<String> = nodes.into_iter().chain(osds).collect();
    parts.join(&tr!(catalog, "note-separator"))
}

fn describe_left_out(catalog: &Catalog, left_out: &[(Name, AffectedHost)]) -> Option<String> {
    let hosts = tr!(catalog, "map-more-hosts", number = left_out.len());
    match left_out.iter().filter(|(_, it)| it.is_dead()).count() {
        0 => (!left_out.is_empty()).then_some(hosts),
        number => Some(tr!(catalog, "map-dead-hosts", hosts, number)),
    }
}

/// Returns the CRUSH hosts with an OSD that is down, and those of the nodes that are down. A node
/// without OSDs counts as a host of its own.
fn affected_hosts(cluster: &Cluster, new: &[ProblemRef<'_>]) -> BTreeMap<Name, AffectedHost> {
    let mut hosts: BTreeMap<Name, AffectedHost> = BTreeMap::new();
    for (_, osd) in cluster.active(Category::Osds) {
        if let Some(host) = osd.detail.host() {
            hosts.entry(host.into()).or_default().osds_down += 1;
        }
    }
    let mut hosts_of_node: BTreeMap<&Name, Vec<&Name>> = BTreeMap::new();
    for (name, host) in &cluster.topology.hosts {
        let node = host.node.as_ref().unwrap_or(name);
        hosts_of_node.entry(node).or_default().push(name);
    }
    let hosts_of = |entity: &Entity| -> Vec<Name> {
        let Some(node) = entity.node() else {
            return Vec::new();
        };
        let known = hosts_of_node.get(node);
        known.map_or(vec![node.clone()], |it| {
            it.iter().copied().cloned().collect()
        })
    };
    for (node, _) in cluster.active(Category::Nodes) {
        for host in hosts_of(node) {
            hosts.entry(host).or_default().is_node_down = true;
        }
    }
    for (entity, problem) in new {
        let of_osd = problem.detail.host().map(Name::from);
        for host in hosts_of(entity).into_iter().chain(of_osd) {
            hosts.entry(host).and_modify(|it| it.is_new = true);
        }
    }
    for (name, host) in &mut hosts {
        let known = cluster.topology.hosts.get(name);
        host.osds_up = known.map_or(0, |it| it.up as usize);
    }
    hosts
}

fn row(catalog: &Catalog, (name, host): &(Name, AffectedHost)) -> HostRow {
    let (down, total) = (host.osds_down, host.osds());
    let note = match (host.is_node_down, host.osds_up) {
        (false, _) => tr!(catalog, "map-osds-down", down, total),
        (true, 0) => tr!(catalog, "map-node-down"),
        (true, _) => tr!(catalog, "map-osds-in-doubt"),
    };
    let osds_per_cell = total.div_ceil(MAX_CELLS_OF_HOST).max(1);
    let [down_cells, others] = [down, host.osds_up].map(|it| it.div_ceil(osds_per_cell));
    HostRow {
        name: name.to_string(),
        down: down_cells,
        // Ceph needs up to 15 minutes to miss the OSDs of a dead node.
        in_doubt: if host.is_node_down { others } else { 0 },
        up: if host.is_node_down { 0 } else { others },
        note,
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::config::Language;
    use crate::mail::tests::play::Play;

    fn map(play: &Play) -> Option<HostMap> {
        let due = play.due();
        let new = play.notice(&due[0]).diff.new;
        let catalog = Catalog::builtin(Language::English);
        host_map(&catalog, &play.state.cluster, &new)
    }

    fn drawn(map: &HostMap) -> Vec<String> {
        let draw = |it: &HostRow| {
            let cells = "x".repeat(it.down) + &"?".repeat(it.in_doubt) + &".".repeat(it.up);
            format!("{} {cells} {}", it.name, it.note)
        };
        map.rows.iter().map(draw).collect()
    }

    fn cluster(hosts: usize, osds: usize) -> Play {
        Play::of((1..=hosts).map(|it| format!("node{it}")), osds)
    }

    #[test]
    fn dead_host_differs_from_scattered_disks() {
        let map = map(&cluster(10, 4).down("node10 osd.1 osd.4-5").pass("02:14")).unwrap();
        assert_eq!(map.title, "7 of 40 OSDs down, on 3 of 10 hosts");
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
        assert_eq!(map.title, "1 of 2 nodes down");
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
        let map = map(&play.down("osd.9999").pass("02:15")).unwrap();
        assert_eq!(map.rows.len(), MAX_ROWS);
        assert_eq!(map.rows.last().unwrap().name, "node1000");
        assert_eq!(
            map.rest.as_deref(),
            Some("and 289 more hosts, 289 of them completely down")
        );
    }

    #[test]
    fn huge_host_shows_a_single_failed_osd() {
        let map = map(&cluster(10, 1000).down("osd.0").pass("02:14")).unwrap();
        let HostRow { down, up, note, .. } = &map.rows[0];
        assert_eq!((*down, *up, note.as_str()), (1, 91, "1 of 1000"));
    }
}
