//! Derives which alerts of a webhook a message opens or closes. See [`OpenAlerts`].

use std::collections::BTreeSet;

use serde::Serialize;

use super::open_alerts::OpenAlerts;
use crate::monitor::Category;
use crate::monitor::problems::incident::Incident;
use crate::notify::compare::diff::ProblemDiff;
use crate::notify::queue::{MailKind, QueuedMail};

/// What a message means for the alert of one check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct CheckEvent {
    pub check: Category,
    pub incident: String,
    pub kind: MailKind,
}

impl OpenAlerts {
    /// Returns the events of a message, at least one. Those that open an alert come first, so that
    /// the receiver never sees all alerts closed while the outage lasts.
    pub(crate) fn events(
        &self,
        mail: &QueuedMail,
        diff: &ProblemDiff<'_>,
        incident: &Incident,
    ) -> Vec<CheckEvent> {
        let event = |check: Category, kind| CheckEvent {
            check,
            incident: self
                .checks
                .get(&check)
                .cloned()
                .unwrap_or_else(|| incident.id_of(check)),
            kind,
        };
        let clear = |check: Category| event(check, MailKind::Cleared);
        let inherited = self.inherited_checks.iter().map(|(check, id)| CheckEvent {
            check: *check,
            incident: id.clone(),
            kind: MailKind::Cleared,
        });
        if mail.kind == MailKind::Cleared {
            let mut checks: Vec<Category> = self.checks.keys().copied().collect();
            if checks.is_empty() {
                checks.push(mail.category);
            }
            return inherited.chain(checks.into_iter().map(clear)).collect();
        }
        let mut checks = diff.checks_with_new_causes();
        if checks.is_empty() {
            checks.insert(mail.category);
        }
        let opened = checks.iter().map(|check| {
            let is_open = self.checks.contains_key(check);
            event(*check, if is_open { mail.kind } else { MailKind::Raised })
        });
        let ended = self
            .ended_checks(diff)
            .filter(|check| !checks.contains(check));
        opened.chain(ended.map(clear)).collect()
    }

    /// Returns the open checks without a lasting problem. Checks that share an id end together.
    fn ended_checks(&self, diff: &ProblemDiff<'_>) -> impl Iterator<Item = Category> {
        let unresolved: BTreeSet<Category> = diff
            .new
            .iter()
            .chain(&diff.unchanged)
            .map(|(entity, _)| entity.category())
            .collect();
        let open: BTreeSet<&String> = unresolved
            .iter()
            .flat_map(|it| self.checks.get(it))
            .collect();
        self.checks
            .iter()
            .filter_map(move |(check, id)| (!open.contains(id)).then_some(*check))
    }

    /// Returns the alerts that are open once a message with these events has arrived.
    pub(crate) fn after_events(&self, events: Vec<CheckEvent>) -> Self {
        let mut open = self.clone();
        for event in events {
            if open
                .inherited_checks
                .remove(&(event.check, event.incident.clone()))
                && event.kind == MailKind::Cleared
            {
                continue;
            }
            match event.kind {
                MailKind::Cleared => open.checks.remove(&event.check),
                _ => open.checks.insert(event.check, event.incident),
            };
        }
        if open.checks.is_empty() {
            open.unnumbered_pages.clear();
            open.inherited_pages.clear();
            open.former_names.clear();
        }
        open
    }
}
