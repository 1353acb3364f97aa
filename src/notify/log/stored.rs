//! Stores the notification log in the state file, in the format that petanotify has used since 1.0.
//! So nodes with 1.0 and 1.1 can read it.
//!
//! In this format, each [`Category`] has a separate entry. Equal lists of problems are stored only
//! once. Otherwise, the shared state would be too large for Consul if a hundred recipients were
//! notified of 3,000 failed OSDs.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{CategoryList, LastNotified, NotificationLog, ProblemList, SentMail};
use crate::config::Severity;
use crate::monitor::Category;
use crate::monitor::problems::entity::{Entity, Name};

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct StoredLog {
    told: BTreeMap<String, BTreeMap<Category, LastNotified>>,
    /// The lists of problems in mails. Each list contains the problems that one check (`Category`)
    /// has found. The key is a hash of the list.
    lists: BTreeMap<u64, (Category, BTreeMap<Severity, Vec<Name>>)>,
    /// If a mail has problems from several checks, `lists` contains a separate list for each check.
    /// The key is a hash of the mail's whole list, and the value contains the keys of the separate
    /// lists.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    joined_lists: BTreeMap<u64, Vec<u64>>,
}

/// Stores a list as a number: its key in `lists` or `joined_lists`, or 0 if the list is empty.
pub(super) mod by_key {
    use serde::{Deserializer, Serializer};

    use super::*;

    pub(crate) fn serialize<S: Serializer>(
        list: &ProblemList,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        list.key().serialize(serializer)
    }

    /// Returns a list that has only a key. [`StoredLog::into_log`] later replaces it with the whole
    /// list.
    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<ProblemList, D::Error> {
        let key = u64::deserialize(deserializer)?;
        let entities = Vec::new();
        let list = Arc::new(CategoryList { key, entities });
        Ok(ProblemList([(Category::Capacity, list)].into()))
    }
}

impl ProblemList {
    fn key(&self) -> u64 {
        self.0.values().fold(0, |key, category| key ^ category.key)
    }
}

impl StoredLog {
    /// Converts the log to the form in the state file. `sent` contains the mails that were sent but
    /// not confirmed. Their lists of problems are stored, too.
    pub(crate) fn new<'a>(log: &NotificationLog, sent: impl Iterator<Item = &'a SentMail>) -> Self {
        let mut stored = StoredLog::default();
        for (to, topics) in &log.0 {
            let mut categories = BTreeMap::new();
            for (topic, told) in topics {
                stored.add(&told.listed);
                for (category, list) in &told.listed.0 {
                    let listed = ProblemList([(*category, Arc::clone(list))].into());
                    let told = told.clone();
                    categories.insert(*category, LastNotified { listed, ..told });
                }
                if told.listed.0.is_empty() {
                    categories.extend(
                        topic
                            .categories()
                            .next()
                            .map(|category| (category, told.clone())),
                    );
                }
            }
            stored.told.insert(to.clone(), categories);
        }
        for mail in sent {
            stored.add(&mail.listed);
            if mail.listed.0.len() > 1 {
                let keys = mail.listed.0.values().map(|list| list.key).collect();
                stored.joined_lists.insert(mail.listed.key(), keys);
            }
        }
        stored
    }

    fn add(&mut self, whole: &ProblemList) {
        for (category, list) in &whole.0 {
            self.lists.entry(list.key).or_insert_with(|| {
                let mut names: BTreeMap<Severity, Vec<Name>> = BTreeMap::new();
                for (entity, severity) in &list.entities {
                    names.entry(*severity).or_default().push(entity.key());
                }
                (*category, names)
            });
        }
    }

    /// Converts the stored form back to the log. `sent` contains the mails that were sent but not
    /// confirmed. So far, they contain only the numbers of their lists. This function adds the
    /// problems.
    pub(crate) fn into_log<'a>(
        self,
        sent: impl Iterator<Item = &'a mut SentMail>,
    ) -> NotificationLog {
        let mut lists: HashMap<u64, (Category, Arc<CategoryList>)> = HashMap::new();
        for (key, (category, stored)) in self.lists {
            let mut entities: Vec<(Entity, Severity)> = Vec::new();
            for (severity, names) in stored {
                // Skip problems that only a later release knows.
                let told = names
                    .iter()
                    .filter_map(|name| Entity::from_key(category, &name.0));
                entities.extend(told.map(|entity| (entity, severity)));
            }
            entities.sort();
            if !entities.is_empty() {
                lists.insert(key, (category, CategoryList::new(entities).into()));
            }
        }
        // If somebody has edited the state file, a list may be missing. Its problems are then
        // reported again.
        let join = |keys: &[u64]| {
            ProblemList(
                keys.iter()
                    .filter_map(|key| lists.get(key).cloned())
                    .collect(),
            )
        };
        for mail in sent {
            let key = mail.listed.key();
            let joined = self.joined_lists.get(&key);
            mail.listed = joined.map_or_else(|| join(&[key]), |keys| join(keys));
        }
        let mut log = NotificationLog::default();
        for (to, categories) in self.told {
            let topics = log.0.entry(to).or_default();
            for (category, mut told) in categories {
                told.listed = join(&[told.listed.key()]);
                let topic = category.topic();
                let whole = match topics.remove(&topic) {
                    Some(earlier) => merge_categories(earlier, told),
                    None => told,
                };
                topics.insert(topic, whole);
            }
        }
        log
    }
}

/// Combines what a recipient knows from mails about two checks. Earlier releases sent a separate
/// mail for each check.
fn merge_categories(mut one: LastNotified, other: LastNotified) -> LastNotified {
    one.listed.0.extend(other.listed.0);
    one.mails.extend(other.mails);
    one.revision = one.revision.max(other.revision);
    one.severity = one.severity.max(other.severity);
    one.harm = one.harm.max(other.harm);
    one.harms = one.harms.or(other.harms);
    one.answers = one.answers.or(other.answers);
    one.dropped = one.dropped.or(other.dropped);
    one.reminders = one.reminders.max(other.reminders);
    one.number = one.number.max(other.number);
    one.thread = one.thread.or(other.thread);
    one.extent = one.extent.union(&other.extent);
    one.open_alerts.extend(other.open_alerts);
    one
}
