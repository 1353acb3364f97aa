//! Stores equal lists of problems only once. Otherwise, the shared state would be too large for
//! Consul if a hundred recipients were notified of 3,000 failed OSDs.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::ProblemList;
use crate::config::Severity;
use crate::monitor::problems::entity::Entity;

/// The problems of each list, by the key that a [`ProblemList`] stores in its place.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct StoredLists(BTreeMap<u64, BTreeMap<Severity, Vec<Entity>>>);

impl StoredLists {
    pub(crate) fn of<'a>(lists: impl Iterator<Item = &'a ProblemList>) -> Self {
        let mut stored = BTreeMap::new();
        for list in lists.flat_map(|it| it.0.values()) {
            stored.entry(list.key).or_insert_with(|| {
                let mut entities: BTreeMap<Severity, Vec<Entity>> = BTreeMap::new();
                for (entity, severity) in &list.entities {
                    entities.entry(*severity).or_default().push(entity.clone());
                }
                entities
            });
        }
        StoredLists(stored)
    }

    /// Puts the problems into `lists` that have just been read, and have only their keys. If somebody
    /// has deleted a list from the file, its problems are reported again.
    pub(crate) fn fill<'a>(self, lists: impl Iterator<Item = &'a mut ProblemList>) {
        let restore = |(key, by_severity): (u64, BTreeMap<Severity, Vec<Entity>>)| {
            let each = by_severity.into_iter();
            let each =
                each.flat_map(|(severity, all)| all.into_iter().map(move |it| (it, severity)));
            let mut entities: Vec<_> = each.collect();
            entities.sort();
            (key, entities.into_iter().collect())
        };
        let known: HashMap<u64, ProblemList> = self.0.into_iter().map(restore).collect();
        for list in lists {
            let parts = list.0.iter().filter_map(|(category, it)| {
                Some((*category, Arc::clone(known.get(&it.key)?.0.get(category)?)))
            });
            list.0 = parts.collect();
        }
    }
}
