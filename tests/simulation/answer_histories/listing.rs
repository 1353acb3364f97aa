//! Reads which nodes, OSDs and made-up health checks a mail lists, and under which heading.

use std::collections::BTreeSet;

use super::ledger::Thing;
use super::texts::unfold_table;

pub(super) type Things = BTreeSet<Thing>;

/// Ends a list that is too long.
const CUT: &str = "more: petanotify status";

#[derive(Debug, Clone, Default)]
pub(super) struct Listing {
    pub new: Things,
    pub still: Things,
    /// The table marks what is new only if the last mail had a node or an OSD.
    pub unmarked: Things,
    /// The OSDs that are named as a part of their node.
    pub included: Things,
    /// What the answer "Also" calls down.
    pub also_down: Things,
    pub eased: Things,
    pub resting: Things,
    pub over: Things,
    /// What has failed earlier, and is down again while that is held or silenced.
    pub down_again: Things,
    /// Set if the mail only counts some things.
    pub is_cut: bool,
    /// Set if it only counts some of those that are solved.
    pub is_over_cut: bool,
    /// Set if something else is solved or no longer critical.
    pub has_other_good_news: bool,
}

impl Listing {
    pub(super) fn read(body: &str) -> Self {
        let mut listing = Listing {
            is_cut: body.contains(CUT) || body.contains(" more host"),
            ..Listing::default()
        };
        let also = body.lines().filter_map(|it| it.strip_prefix("Also:"));
        let down = also.filter_map(|it| it.split_once(" down"));
        listing.also_down = down.flat_map(|(names, _)| things_in(names)).collect();
        for (heading, rows) in body.split("\n\n").filter_map(|it| it.split_once(":\n")) {
            listing.is_over_cut |= heading.starts_with("Solved") && rows.contains(CUT);
            let (list, is_good) = match heading {
                "Down" => {
                    unfold_table(rows.lines())
                        .iter()
                        .for_each(|it| listing.read_row(it));
                    continue;
                }
                "Failed earlier, and down again" => {
                    listing.down_again.extend(rows.lines().flat_map(things_in));
                    continue;
                }
                "In Ceph's words" => (&mut listing.new, false),
                "Still wrong" => (&mut listing.still, false),
                "Still wrong, but no longer critical" => (&mut listing.eased, true),
                "Solved for now" => (&mut listing.resting, false),
                "Solved" => (&mut listing.over, true),
                _ => continue,
            };
            for row in rows.lines() {
                // Ceph's messages mention nodes and OSDs that are up.
                let mut named = things_in(row);
                named.retain(|it| matches!(it, Thing::Code(_)) || row.contains(" up again"));
                listing.has_other_good_news |= is_good && named.is_empty();
                list.extend(named);
            }
        }
        listing
    }

    fn read_row(&mut self, row: &str) {
        let list = match row.split(['(', ')']).nth(1) {
            Some("silenced" | "under maintenance" | "not reported yet" | "reported before") => {
                return;
            }
            Some("no longer critical") => &mut self.eased,
            Some("new") => &mut self.new,
            _ => &mut self.unmarked,
        };
        let mut named = things_in(row).into_iter();
        if row.starts_with("node") {
            list.extend(named.next());
            self.included.extend(named);
        } else {
            list.extend(named);
        }
    }

    pub(super) fn wrong(&self) -> impl Iterator<Item = Thing> {
        [&self.new, &self.still, &self.unmarked]
            .into_iter()
            .flatten()
            .copied()
    }

    pub(super) fn names(&self, thing: Thing) -> bool {
        let others = [
            &self.included,
            &self.eased,
            &self.resting,
            &self.over,
            &self.down_again,
        ];
        self.wrong().any(|it| it == thing) || others.iter().any(|it| it.contains(&thing))
    }
}

/// Returns what a text names. "osd.4 on node4" and "monitor node4" do not name the node.
pub(super) fn things_in(text: &str) -> Vec<Thing> {
    let words = text
        .split([' ', ',', ':', ';', '(', ')'])
        .filter(|it| !it.is_empty());
    let (mut things, mut is_place) = (Vec::new(), false);
    for word in words.map(|it| it.trim_end_matches('.')) {
        is_place = ["on", "monitor"].contains(&word) || (is_place && word.starts_with("node"));
        let number = |prefix| word.strip_prefix(prefix)?.parse().ok();
        if let Some(ids) = word.strip_prefix("osd.") {
            let (first, last) = ids.split_once('-').unwrap_or((ids, ids));
            things.extend((first.parse().unwrap()..=last.parse().unwrap()).map(Thing::Osd));
        }
        things.extend(number("CODE_").map(Thing::Code));
        things.extend(number("node").filter(|_| !is_place).map(Thing::Node));
    }
    things
}
