//! Tracks the alerts that a webhook has opened in another system, so that each of them is closed.
//!
//! A person reads one thread about an outage. A program that receives the format `json` sees one
//! alert for each check, as `status --json` lists them, from `raised` to `cleared`.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::monitor::Category;
use crate::stored::is_default;
use crate::text::name::Name;

/// The keys of the problems that were new in each open page, by its number. A page without any is
/// about a harm, and ends when that does.
pub(crate) type Pages = BTreeMap<u32, BTreeSet<Name>>;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OpenAlerts {
    /// The id of the incident under which each check was raised.
    pub(crate) checks: BTreeMap<Category, String>,
    /// The keys of open pages that have no number.
    pub(crate) unnumbered_pages: BTreeSet<String>,
    /// Alerts that another node has raised under other ids, while the nodes could not share the
    /// state.
    pub(crate) inherited_checks: BTreeSet<(Category, String)>,
    /// The number of pages of each incident that such a node has opened.
    pub(crate) inherited_pages: BTreeMap<String, u32>,
    /// What the cluster was called when pages were opened, if it was renamed since.
    pub(crate) former_names: BTreeSet<String>,
    /// Lacks the pages of other nodes, which end with the all-clear.
    pub(crate) pages: Pages,
}

impl OpenAlerts {
    pub(crate) fn extend(&mut self, other: OpenAlerts) {
        self.checks.extend(other.checks);
        self.unnumbered_pages.extend(other.unnumbered_pages);
        self.inherited_checks.extend(other.inherited_checks);
        self.inherited_pages.extend(other.inherited_pages);
        self.former_names.extend(other.former_names);
        self.pages.extend(other.pages);
    }

    pub(crate) fn record_former_name(&mut self, name: &str) {
        if !self.checks.is_empty() {
            self.former_names.insert(name.to_owned());
        }
    }

    /// Adds the alerts of another node. Unlike [`OpenAlerts::extend`], keeps both ids of a check.
    pub(crate) fn inherit(&mut self, mut other: OpenAlerts) {
        let checks = std::mem::take(&mut other.checks);
        other.pages.clear();
        self.extend(other);
        self.inherited_checks.extend(checks);
        self.inherited_checks
            .retain(|(check, id)| self.checks.get(check) != Some(id));
    }

    /// Returns the keys of the pages that may be open, although `pages` lacks them.
    pub(crate) fn inherited_page_keys(&self) -> impl Iterator<Item = String> {
        let unnumbered = self.unnumbered_pages.iter().cloned();
        let numbered = self.inherited_pages.iter();
        unnumbered.chain(numbered.flat_map(|(id, count)| page_keys(id, 1..=*count)))
    }
}

/// Returns the keys of these pages of an incident.
pub(crate) fn page_keys(
    incident: &str,
    numbers: impl Iterator<Item = u32>,
) -> impl Iterator<Item = String> {
    numbers.map(move |number| format!("{incident}/{number}"))
}
