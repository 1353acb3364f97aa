//! The steps by which a pass changes the state: it evaluates the answers, plans the mails, and
//! records each attempt to send one.

use std::collections::{HashMap, HashSet};

use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::{DEFAULT_CLUSTER_NAME, State};
use crate::config::MaintenanceWindow;
use crate::history::event::MailOutcome;
use crate::mail::{MailSource, MessageIds, Notification};
use crate::monitor::checks::EvaluationRules;
use crate::monitor::evaluation::Observations;
use crate::monitor::names::missing_pools;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::topic_state::TopicState;
use crate::notify::exit::QueueExit;
use crate::notify::outcome::FailedAttempt;
use crate::notify::plan::{Plan, Planner};
use crate::notify::queue::{MailId, MailKind, Queue, QueuedMail};
use crate::notify::round::MailRules;
use crate::notify::told::LastNotified;
use crate::notify::told::{SentMail, recipient_key};
use crate::text::name::Name;

impl State {
    /// Begins the planned silences, and updates the problems with the answers of this pass.
    /// `usual_zone` is asked only if there are `windows`.
    pub(crate) fn evaluate(
        &mut self,
        observed: Observations,
        rules: EvaluationRules<'_>,
        windows: &[MaintenanceWindow],
        usual_zone: impl Fn() -> TimeZone,
        now: Timestamp,
    ) {
        self.end_expired_acks(now);
        self.cluster.work.observe_maintenance_mode(&observed, now);
        self.begin_planned_silences(windows, rules.notify.maintenance_mode, usual_zone, now);
        let space = observed.space.iter().flatten();
        self.cluster.space.missing_pools = space
            .flat_map(|it| missing_pools(&rules.checks.pools, it))
            .collect();
        self.cluster.evaluate(observed, rules, now);
    }

    pub fn plan_mails(&mut self, rules: &MailRules<'_>, now: Timestamp) -> Plan {
        self.forget_changes(now);
        self.is_changed = false;
        let before = self.queue.clone();
        let unsent = before.iter().filter(|it| !self.may_have_left(it));
        let unsent: Vec<&QueuedMail> = unsent.collect();
        let log = &mut self.notified;
        let queue = &mut self.queue;
        let plan = Planner { log, queue }.plan(&mut self.cluster, rules, now);
        if let Some(owed) = &self.only_all_clears {
            self.queue.0.retain(|mail| {
                let to = mail.address().map(recipient_key).unwrap_or_default();
                before.get(&mail.id).is_some()
                    || (mail.kind == MailKind::Cleared && owed.contains(&(to, mail.topic())))
            });
        }
        self.record_planned_mails(&before, now);
        self.count_withdrawn(&unsent);
        plan
    }

    /// Returns whether a server may have taken the mail, or whether only a merge with another node's
    /// state has brought it back into the queue.
    fn may_have_left(&self, mail: &QueuedMail) -> bool {
        let to = mail.address().map(recipient_key).unwrap_or_default();
        let told = self.notified.get(&to, mail.topic());
        let ended = self.cluster.topic(mail.topic()).and_then(|it| it.ended);
        let last = told.and_then(LastNotified::last_activity).max(ended);
        mail.unconfirmed.is_some() || last >= Some(mail.since)
    }

    /// Counts those of the `unsent` mails that no queued mail replaces.
    fn count_withdrawn(&mut self, unsent: &[&QueuedMail]) {
        let queued: HashSet<&MailId> = self.queue.iter().map(|it| &it.id).collect();
        let gone = unsent.iter().filter(|it| !queued.contains(&it.id));
        let dropped = gone.filter(|mail| {
            mail.to.is_some() && !self.queue.iter().any(|it| it.replaces_relief(mail))
        });
        self.dropped_mails = self.dropped_mails.saturating_add(dropped.count() as u64);
    }

    /// Records in the history which mails have begun to wait, and which are no longer needed.
    fn record_planned_mails(&mut self, before: &Queue, now: Timestamp) {
        let mut earlier: HashMap<&MailId, &QueuedMail> =
            before.iter().map(|mail| (&mail.id, mail)).collect();
        for mail in &self.queue {
            let known = earlier.remove(&mail.id);
            if mail.held_until.is_some() && known.is_none_or(|it| it.held_until.is_none()) {
                self.history.record_mail(mail, None, MailOutcome::Held, now);
            } else if mail.to.is_none() && known.is_none() {
                self.history
                    .record_mail(mail, None, MailOutcome::Unaddressed, now);
            }
        }
        let gone = before.iter().filter(|it| earlier.contains_key(&it.id));
        for mail in gone.filter(|it| it.to.is_some()) {
            self.history
                .record_mail(mail, None, MailOutcome::Withdrawn, now);
        }
    }

    pub(crate) fn mail_source(&self, now: Timestamp) -> MailSource<'_> {
        MailSource {
            name: self.name.as_deref().unwrap_or(DEFAULT_CLUSTER_NAME),
            cluster: &self.cluster,
            log: &self.notified,
            now,
        }
    }

    /// `unconfirmed` is a copy of the mail that may have arrived all the same.
    pub(crate) fn record_failed_attempt(
        &mut self,
        mail: &QueuedMail,
        failed: FailedAttempt,
        unconfirmed: Option<SentMail>,
        now: Timestamp,
    ) {
        let topic_state = self.cluster.topic(mail.topic());
        let last_change = topic_state.map_or(0, TopicState::last_change);
        self.queue
            .record_failure(&mail.id, failed, unconfirmed, last_change, now);
    }

    /// Calls [`Self::record_for_sending`] with the `Message-ID` that the mail will have.
    pub(crate) fn prepare_mail(
        &mut self,
        mail: &QueuedMail,
        ids: &mut MessageIds,
        now: Timestamp,
    ) -> SentMail {
        let sent = self.record_for_sending(mail, String::new(), now);
        let id = Notification::new(self.mail_source(now), mail).map(|it| ids.of(&it).to_owned());
        SentMail {
            id: id.unwrap_or_default(),
            ..sent
        }
    }

    /// Returns what the recipient will know from this mail. The caller records it once the mail is
    /// delivered. `id` is the `Message-ID` of the mail.
    ///
    /// Call this before sending the mail. Changes during the delivery then get a higher revision,
    /// and the next mail reports them.
    pub fn record_for_sending(
        &mut self,
        mail: &QueuedMail,
        id: String,
        now: Timestamp,
    ) -> SentMail {
        let revision = self.cluster.next_revision(now);
        if let Some(topic_state) = self.cluster.topics.get_mut(&mail.topic()) {
            topic_state.record_mail(revision, now);
        }
        SentMail::new(&self.cluster, &self.notified, mail, id, now)
    }

    /// Ends the problems of servers and recipients that accept messages again. If no mail has
    /// reported such a problem yet, none will.
    pub(crate) fn resolve_working_contacts(&mut self, now: Timestamp) {
        let revision = self.cluster.revision;
        let topic_states = self.cluster.topics.values_mut();
        for (entity, problem) in topic_states.flat_map(|topic_state| &mut topic_state.problems) {
            let is_over = |name: &Name| !self.contacts.has_failed(&name.0);
            if problem.is_active() && matches!(entity, Entity::Contact(name) if is_over(name)) {
                problem.resolve(now, revision);
            }
        }
    }

    pub fn finish_mail(&mut self, id: &MailId, ending: QueueExit, now: Timestamp) {
        if matches!(ending, QueueExit::Delivered(_)) {
            // Increase the revision, so that other nodes notice the delivery when they merge this
            // state with theirs.
            self.cluster.next_revision(now);
        }
        let log = &mut self.notified;
        let queue = &mut self.queue;
        Planner { log, queue }.finish(&self.cluster, id, ending, now);
    }
}
