//! Decides whether those on duty relieve a recipient who is off duty.

use crate::config::{CheckName, Recipient};
use crate::monitor::cluster::Cluster;
use crate::monitor::{Category, Topic};

/// The checks whose alerts reach somebody who is on duty.
#[derive(Default)]
pub(super) struct Cover(Vec<CheckName>);

impl Cover {
    pub(super) fn add(&mut self, on_duty: &Recipient) {
        self.0.extend(&on_duty.checks);
    }

    /// Returns whether all that would alert this recipient in this topic is covered.
    pub(super) fn relieves(&self, off_duty: &Recipient, cluster: &Cluster, topic: Topic) -> bool {
        let is_of_topic = |check: &&CheckName| Category::from_check(**check).topic() == topic;
        let has_alert = |check: &CheckName| {
            let mut problems = cluster.active(Category::from_check(*check));
            problems.any(|(_, it)| it.is_unsuppressed())
        };
        let mut own = off_duty.checks.iter().filter(is_of_topic);
        self.0.iter().any(|it| is_of_topic(&it))
            && own.all(|it| self.0.contains(it) || !has_alert(it))
    }
}
