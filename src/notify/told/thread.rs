//! The thread of mails that a recipient sees. What fails again soon after the recipient's all-clear
//! continues their thread (promise 5), whatever incidents others have heard of meanwhile.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::{LastNotified, NotificationLog, Report};
use crate::monitor::problems::incident::Incident;
use crate::monitor::problems::topic_state::TopicState;
use crate::monitor::{Topic, age};
use crate::timing::{FAILURE_MEMORY, FLAP_WINDOW};

/// Names a thread by its first incident.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thread {
    pub incident: String,
    /// The value of [`TopicState::incidents`] during that incident.
    pub number: u32,
}

impl LastNotified {
    /// Returns the thread of the recipient's next mail about this incident.
    pub(crate) fn next_thread(&self, topic_state: &TopicState, incident: &Incident) -> Thread {
        let is_back = || {
            let mut reported = topic_state
                .problems
                .values()
                .filter(|problem| problem.is_active() || problem.changed > 0);
            reported.any(|problem| problem.has_come_back(FAILURE_MEMORY) && !problem.is_silenced())
        };
        let continues = self.has_open_alert()
            || self.last_mail().is_some_and(|last| {
                (self.closed.is_none() && last >= incident.began)
                    || (age(last, incident.began) <= FLAP_WINDOW && is_back())
            });
        let own = || Thread {
            incident: incident.id.clone(),
            number: topic_state.incidents,
        };
        self.said
            .thread
            .clone()
            .filter(|_| continues)
            .unwrap_or_else(own)
    }

    fn last_mail(&self) -> Option<Timestamp> {
        self.mails.last().copied().or(self.closed)
    }
}

impl NotificationLog {
    /// Forgets what recipients were told about a topic that has no incident. With `keeps_threads`, each
    /// keeps their thread for as long as a failure may continue it.
    pub(crate) fn close(&mut self, topic: Topic, keeps_threads: bool, now: Timestamp) {
        for (_, _, told) in self.iter_mut().filter(|(_, of, _)| *of == topic) {
            *told = LastNotified {
                closed: told
                    .last_mail()
                    .filter(|last| keeps_threads && age(*last, now) <= FLAP_WINDOW),
                said: Report {
                    thread: told.said.thread.take(),
                    ..Report::default()
                },
                ..LastNotified::default()
            };
        }
        self.retain(|_, of, told| of != topic || told.closed.is_some());
    }
}
