//! Writes the table of the nodes and OSDs that are down, with a row for each machine.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashSet};

use super::lines::LineWriter;
use super::osd_causes::describe_reason_briefly;
use super::phrases::{self, quote_word};
use super::selector::Selector as _;
use super::times::group_by_time;
use crate::i18n::Catalog;
use crate::monitor::age;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::osd_cause::DownReason;
use crate::monitor::problems::problem::Problem;
use crate::notify::compare::diff::ProblemRef;
use crate::text::name::Name;
use crate::timing::SAME_FAILURE_WINDOW;
use crate::tr;
use crate::triage::groups::osd_ids;
use crate::triage::silences::ProblemLabel;
use crate::triage::suspects::may_be_isolated;

/// Nobody reads more rows. The totals then say enough.
pub(crate) const MAX_ROWS: usize = 20;

/// If a machine would need more lines, its failures are no longer told apart by time and reason.
const MAX_LINES: usize = 6;

/// A line names at most this many OSDs, or ranges of them.
const MAX_RANGES: usize = 24;

/// The hosts on which something is down.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct DownTable {
    /// Without its colon.
    pub heading: String,
    /// Replaces the heading in the HTML part: `9 of 40 OSDs down, on 2 of 5 hosts`.
    pub totals: Option<String>,
    pub rows: Vec<HostRow>,
    /// Says how many hosts are left out.
    pub rest: Option<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct HostRow {
    pub name: String,
    /// One for each failure, the earliest first.
    pub lines: Vec<DownLine>,
    /// Only the HTML part shows them.
    pub cells: Option<OsdCells>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct DownLine {
    pub since: String,
    pub what: String,
}

/// The number of cells for the OSDs of a host in each state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct OsdCells {
    pub down: usize,
    /// Ceph calls them up, although their node is down.
    pub in_doubt: usize,
    pub up: usize,
    /// The text beside the cells, such as `2 of 12`.
    pub note: String,
}

impl ProblemLabel {
    pub(crate) fn describe(self, catalog: &Catalog) -> String {
        tr!(catalog, "mark", mark = self.selector())
    }
}

pub(crate) type Labelled<'a> = (ProblemRef<'a>, Option<ProblemLabel>);

/// What the table says about OSDs besides their names.
pub(crate) struct OsdNotes<'a> {
    /// Another line says why these are down.
    pub explained: &'a BTreeSet<&'a Entity>,
    /// The disks that are under suspicion.
    pub disks: BTreeMap<&'a Entity, String>,
}

#[derive(Default)]
struct Row<'a> {
    node: Option<Labelled<'a>>,
    osds: Vec<Labelled<'a>>,
    has_no_osd_up: bool,
}

impl Row<'_> {
    fn is_dead(&self) -> bool {
        self.node.is_some() || self.has_no_osd_up
    }

    fn has_faulty_disk(&self) -> bool {
        self.osds.iter().any(|((_, it), _)| it.cause.blames_disk())
    }

    fn is_new(&self) -> bool {
        let mut all = self.node.iter().chain(&self.osds);
        all.any(|(_, mark)| *mark == Some(ProblemLabel::New))
    }
}

impl LineWriter<'_> {
    /// Returns the table of the nodes and OSDs among `listed`, and the machine of each row.
    pub(crate) fn down_table<'p>(
        &self,
        listed: &[Labelled<'p>],
        notes: &OsdNotes<'_>,
    ) -> (DownTable, Vec<Option<&'p Name>>) {
        let catalog = self.catalog;
        let dark: HashSet<&Name> = self.cluster.situation().machines_without_osds_up();
        let mut machines: BTreeMap<Option<&Name>, Row<'_>> = BTreeMap::new();
        for marked @ ((entity, problem), _) in
            listed.iter().filter(|((it, _), _)| it.is_node_or_osd())
        {
            let name = entity.node().or(problem.machine.as_ref());
            let machine = machines.entry(name).or_default();
            machine.has_no_osd_up = name.is_some_and(|it| dark.contains(it));
            match entity.node() {
                Some(_) => machine.node = Some(*marked),
                None => machine.osds.push(*marked),
            }
        }
        let mut machines = Vec::from_iter(machines);
        machines.sort_by_key(|(_, it)| {
            Reverse((
                it.has_faulty_disk(),
                it.is_new(),
                it.is_dead(),
                it.osds.len(),
            ))
        });
        let left_out = machines.split_off(machines.len().min(MAX_ROWS));
        machines.sort_by_key(|(name, _)| *name);
        let rows = machines.iter().map(|(name, machine)| HostRow {
            name: name.map_or_else(|| tr!(catalog, "no-host"), Name::to_string),
            lines: self.lines_of_machine(machine, notes),
            cells: None,
        });
        let hosts = tr!(catalog, "map-more-hosts", number = left_out.len());
        let table = DownTable {
            heading: tr!(catalog, "heading-down"),
            totals: None,
            rows: rows.collect(),
            rest: match left_out.iter().filter(|(_, it)| it.is_dead()).count() {
                0 => (!left_out.is_empty()).then_some(hosts),
                number => Some(tr!(catalog, "map-dead-hosts", hosts, number)),
            },
        };
        (table, machines.into_iter().map(|(name, _)| name).collect())
    }

    fn lines_of_machine(&self, machine: &Row<'_>, notes: &OsdNotes<'_>) -> Vec<DownLine> {
        let catalog = self.catalog;
        let mut own = machine.osds.clone();
        own.sort_by_key(|((entity, _), _)| *entity);
        let with_node: Vec<ProblemRef<'_>> = own
            .extract_if(.., |((_, osd), _)| {
                machine
                    .node
                    .is_some_and(|((_, node), _)| has_failed_with(node, osd))
            })
            .map(|(osd, _)| osd)
            .collect();
        let reason_of = |(entity, osd): ProblemRef<'_>| {
            Some(osd.cause.reason())
                .filter(|it| *it != DownReason::Unknown && !notes.explained.contains(entity))
        };
        let disk_of = |(entity, _): ProblemRef<'_>| notes.disks.get(entity);
        let mut groups = Vec::new();
        for of_time in group_by_time(own.iter().copied(), |((_, it), _)| it.unbroken_since()) {
            groups.extend(group_by(of_time, |(osd, mark)| {
                (mark, reason_of(osd).map(Reverse), disk_of(osd))
            }));
        }
        if groups.len() > MAX_LINES {
            groups = group_by(own, |(osd, mark)| (mark, None, disk_of(osd)));
        }
        let is_whole = machine.has_no_osd_up && machine.node.is_none();
        let number = groups.len();
        let of_osds = groups
            .iter()
            .zip(1..)
            .map(|(((mark, reason, disk), osds), place)| {
                let often = osds.iter().filter_map(|(_, osd)| osd.flap_count()).max();
                let remarks = [
                    reason.and_then(|it| describe_reason_briefly(catalog, it.0)),
                    disk.cloned(),
                    often.map(|times| tr!(catalog, "how-often", times)),
                    (is_whole && place == number).then(|| tr!(catalog, "no-osd-up")),
                ];
                self.line(
                    osds,
                    self.list_osds(osds),
                    remarks.into_iter().flatten(),
                    *mark,
                )
            });
        let of_node = machine.node.map(|(node, mark)| {
            self.line(&[node], self.describe_node(node.0, &with_node), None, mark)
        });
        of_osds.chain(of_node).collect()
    }

    fn line(
        &self,
        problems: &[ProblemRef<'_>],
        what: String,
        notes: impl IntoIterator<Item = String>,
        mark: Option<ProblemLabel>,
    ) -> DownLine {
        let catalog = self.catalog;

        let mark = mark.map(|it| tr!(catalog, "notes", notes = it.describe(catalog)));
        let parts: Vec<String> = [what + &mark.unwrap_or_default()]
            .into_iter()
            .chain(notes)
            .collect();
        DownLine {
            since: self.describe_since(problems),
            what: parts.join(&tr!(catalog, "note-separator")),
        }
    }

    fn list_osds(&self, osds: &[ProblemRef<'_>]) -> String {
        phrases::list_osds(self.catalog, &osd_ids(osds), MAX_RANGES)
    }

    /// Returns, for example, `the whole node, including osd.24-35 and monitor node3`.
    fn describe_node(&self, node: &Entity, osds: &[ProblemRef<'_>]) -> String {
        let (catalog, cluster) = (self.catalog, self.cluster);
        let name = node.key();
        let machine = cluster.situation().machine(&name);
        let monitor = machine
            .lost_monitor()
            .map(|it| tr!(catalog, "with-monitor", monitor = quote_word(catalog, it)));
        let with = (!osds.is_empty()).then(|| self.list_osds(osds));
        let with = with
            .into_iter()
            .chain(monitor)
            .reduce(|list, last| tr!(catalog, "list-and", list, last));
        let with = match with {
            Some(what) => tr!(catalog, "with", what),
            None if machine.is_without_osds() => tr!(catalog, "without-osds"),
            None => String::new(),
        };
        let alone = may_be_isolated(cluster).selector();
        tr!(catalog, "down-node", alone, with)
    }
}

/// Returns `false` for an OSD that had been down long before its node, or has a cause of its own.
fn has_failed_with(node: &Problem, osd: &Problem) -> bool {
    age(osd.unbroken_since(), node.unbroken_since()) < SAME_FAILURE_WINDOW
        && osd.cause.reason() < DownReason::Crashed
}

fn group_by<'a, K: Ord>(
    marked: Vec<Labelled<'a>>,
    key: impl Fn(Labelled<'a>) -> K,
) -> Vec<(K, Vec<ProblemRef<'a>>)> {
    let mut groups: BTreeMap<K, Vec<ProblemRef<'a>>> = BTreeMap::new();
    for it in marked {
        groups.entry(key(it)).or_default().push(it.0);
    }
    groups.into_iter().collect()
}
