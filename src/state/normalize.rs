//! Restores the rules that hold in every state. A damaged or edited file, a merge, or a correction
//! of the clock can break them.

use super::State;
use crate::monitor::problems::topic_state::TopicState;
use crate::notify::told::recipient_key;

impl State {
    /// Makes the state sound, so that saving and loading leave it as it is. A second call changes
    /// nothing.
    ///
    /// It runs after loading, after correcting the clock, after adopting or merging a shared state,
    /// and before saving.
    pub fn normalize(&mut self) {
        self.cluster
            .topics
            .values_mut()
            .for_each(TopicState::normalize);
        for mail in &mut self.queue.0 {
            mail.subscription.reader = mail.address().map(recipient_key).unwrap_or_default().into();
            // Otherwise, its recipient would count as told of what the mail is not about.
            let topic = mail.topic();
            if let Some(sent) = &mut mail.unconfirmed {
                sent.said.listed.restrict_to(topic);
            }
        }
        for last_notified in self.notified.values_mut() {
            last_notified.trim_mails();
        }
        self.clamp_revisions();
        self.restore_planned_silences();
    }

    /// Lowers all saved revisions that are higher than the cluster's current one. A recipient gets
    /// no mail about changes up to the revision that is saved for them. If a damaged or edited file
    /// contained a very high one, they would get no more mail.
    fn clamp_revisions(&mut self) {
        let latest = self.cluster.revision;
        let clamp = |revision: &mut u64| *revision = latest.min(*revision);
        self.cluster.harm.table.revisions_mut().for_each(clamp);
        let topics = self.cluster.topics.values_mut();
        for problem in topics.flat_map(|topic_state| topic_state.problems.values_mut()) {
            clamp(&mut problem.changed);
            clamp(&mut problem.eased);
            clamp(&mut problem.renewed);
            clamp(&mut problem.spread);
            clamp(&mut problem.stayed);
            clamp(&mut problem.shown_gone);
        }
        for last_notified in self.notified.values_mut() {
            clamp(&mut last_notified.said.revision);
            clamp(&mut last_notified.updated);
            if let Some(dropped) = &mut last_notified.dropped {
                clamp(&mut dropped.revision);
            }
        }
        let mails = self.queue.0.iter_mut();
        for sent in mails.filter_map(|mail| mail.unconfirmed.as_mut()) {
            clamp(&mut sent.said.revision);
        }
    }
}

#[cfg(test)]
mod tests;
