//! The problems that a mail has listed.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::config::Severity;
use crate::monitor::problems::entity::Entity;
use crate::monitor::{Category, Topic};

pub(super) mod stored;

/// The problems that a mail listed, each with its severity.
///
/// They are grouped by the check that found them, because recipients with different lists mostly
/// agree on the longest part. Equal parts are [stored] once.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProblemList(BTreeMap<Category, Arc<CategoryList>>);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
struct CategoryList {
    /// Identifies this list within one state file. It is a hash of `entities`.
    key: u64,
    /// Sorted, because [`ProblemList::contains`] uses binary search.
    #[serde(skip)]
    entities: Vec<(Entity, Severity)>,
}

impl CategoryList {
    pub(crate) fn new(entities: Vec<(Entity, Severity)>) -> Self {
        let mut hasher = DefaultHasher::new();
        entities.hash(&mut hasher);
        // Shorten the hash from 64 to 48 bits, because JSON numbers are exact only up to 53 bits.
        let key = hasher.finish() >> 16;
        CategoryList { key, entities }
    }
}

impl FromIterator<(Entity, Severity)> for ProblemList {
    /// Builds the list from problems in sorted order. [`ProblemList::contains`] relies on this
    /// order.
    fn from_iter<I: IntoIterator<Item = (Entity, Severity)>>(listed: I) -> Self {
        let mut categories: BTreeMap<Category, Vec<(Entity, Severity)>> = BTreeMap::new();
        for (entity, severity) in listed {
            let category = categories.entry(entity.category()).or_default();
            category.push((entity, severity));
        }
        let categories = categories.into_iter();
        ProblemList(
            categories
                .map(|(category, entities)| (category, CategoryList::new(entities).into()))
                .collect(),
        )
    }
}

impl ProblemList {
    /// Removes the problems of other topics.
    pub(crate) fn restrict_to(&mut self, topic: Topic) {
        self.0.retain(|category, _| category.topic() == topic);
    }

    /// Returns all problems in sorted order.
    pub fn iter(&self) -> impl Iterator<Item = &(Entity, Severity)> {
        self.0.values().flat_map(|category| &category.entities)
    }

    pub(crate) fn categories(&self) -> impl Iterator<Item = Category> {
        self.0.keys().copied()
    }

    pub(crate) fn severity(&self, entity: &Entity) -> Option<Severity> {
        let entities = &self.0.get(&entity.category())?.entities;
        let place = entities
            .binary_search_by(|(other, _)| other.cmp(entity))
            .ok()?;
        Some(entities[place].1)
    }

    pub(crate) fn contains(&self, entity: &Entity) -> bool {
        self.severity(entity).is_some()
    }
}
