//! Plays the decisions of a pass on a [`State`] in memory. It is for tests that play
//! thousands of passes, or stop between two steps. Other tests run the real pass with
//! [`run_simulated`](crate::app::run_simulated).
//!
//! It calls the pure steps of [`crate::pass`], in the same order. The caller plays the cluster and
//! the mail server. There are no weekly maintenance windows, and the history of incidents and the
//! record of failing servers are not kept.

use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use crate::config::{Checks, Notify, Recipient};
use crate::mail::{MessageIds, Notification};
use crate::monitor::checks::EvaluationRules;
use crate::monitor::evaluation::{Observations, answered};
use crate::monitor::settling::Settling;
use crate::notify::exit::QueueExit;
use crate::notify::outcome::FailedAttempt;
use crate::notify::queue::QueuedMail;
use crate::notify::round::MailRules;
use crate::notify::told::SentMail;
use crate::state::State;

/// The settings and the time of one pass.
#[derive(Clone, Copy)]
pub struct PlayedPass<'a> {
    pub checks: &'a Checks,
    pub notify: &'a Notify,
    pub recipients: &'a [Recipient],
    /// Cleared while recipients may be missing by mistake.
    pub is_complete: bool,
    /// Returns when the recipient's quiet hours end, or `None` outside of them.
    pub quiet_until: &'a dyn Fn(&Recipient, Timestamp) -> Option<Timestamp>,
    pub now: Timestamp,
}

/// What becomes of an attempt to send a mail.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Attempt {
    Accepted,
    /// Fails with this message. The next pass may try again.
    Failed(&'static str),
    /// Fails with this message, and an administrator then drops the mail.
    Dropped(&'static str),
    /// The pass dies before the server answers, so the mail may or may not have arrived.
    Killed,
}

impl<'a> PlayedPass<'a> {
    /// Returns a pass that knows all recipients, and takes their quiet hours as UTC.
    pub fn new(
        checks: &'a Checks,
        notify: &'a Notify,
        recipients: &'a [Recipient],
        now: Timestamp,
    ) -> Self {
        PlayedPass {
            checks,
            notify,
            recipients,
            is_complete: true,
            quiet_until: &|to, at| to.quiet_until(at, &TimeZone::UTC),
            now,
        }
    }

    /// Calls `ask` until Ceph's answers have settled, for at most `patience`, and returns the last
    /// ones. `ask` gets the time that the pass has waited.
    pub fn settle(
        &self,
        state: &State,
        patience: Duration,
        mut ask: impl FnMut(Duration) -> Observations,
    ) -> Observations {
        let mut waited = Duration::ZERO;
        let mut observed = ask(waited);
        let nodes = answered(&observed.nodes).cloned();
        let mut settling = Settling::new(
            &state.cluster,
            nodes.as_ref(),
            self.checks,
            self.now,
            patience,
        );
        while let (Some(Ok(health)), Some(Ok(tree))) = (&mut observed.health, &mut observed.osds)
            && let Some(wait) = settling.next_wait((health, tree), self.now + waited, waited)
        {
            waited += wait;
            let newer = ask(waited);
            if answered(&newer.health).is_none() || answered(&newer.osds).is_none() {
                break;
            }
            observed = newer;
        }
        observed.has_waited_out_pause = settling.has_waited_out_pause();
        observed
    }

    /// Updates the problems, and queues the mails about them.
    pub fn evaluate(&self, state: &mut State, observed: Observations) {
        let rules = EvaluationRules {
            checks: self.checks,
            notify: self.notify,
            nodes_prefix: "PetaSAN/Nodes/",
        };
        state.evaluate(observed, rules, &[], || TimeZone::UTC, self.now);
        self.plan(state);
    }

    /// Offers each mail that is due to `server`. Then plans again, which closes the incidents whose
    /// all-clear has reached all recipients.
    pub fn deliver(&self, state: &mut State, server: impl FnMut(&Notification<'_>) -> Attempt) {
        if self.send_due(state, server) {
            self.plan(state);
        }
    }
}

/// The single steps, for tests that let something happen between them.
impl PlayedPass<'_> {
    pub fn plan(&self, state: &mut State) {
        let rules = MailRules {
            notify: self.notify,
            recipients: self.recipients,
            is_complete: self.is_complete,
            primary: None,
            quiet_until: &|to| (self.quiet_until)(to, self.now),
        };
        state.plan_mails(&rules, self.now);
    }

    /// Offers each mail that is due to `server`. Returns whether the pass is still alive.
    pub fn send_due(
        &self,
        state: &mut State,
        mut server: impl FnMut(&Notification<'_>) -> Attempt,
    ) -> bool {
        self.due(state).iter().all(|mail| {
            let sent = self.prepare(state, mail);
            let notification = self.notification(state, mail);
            let attempt = server(&notification.expect("a planned mail has an incident"));
            self.finish(state, mail, sent, attempt);
            attempt != Attempt::Killed
        })
    }

    pub fn due(&self, state: &State) -> Vec<QueuedMail> {
        state.queue.due(self.now).into_iter().cloned().collect()
    }

    /// Returns `None` if the state lacks the incident of the mail.
    pub fn notification<'s>(
        &self,
        state: &'s State,
        mail: &'s QueuedMail,
    ) -> Option<Notification<'s>> {
        Notification::new(state.mail_source(self.now), mail)
    }

    /// Returns what the recipient will know from the mail. Call it before the mail is sent.
    pub fn prepare(&self, state: &mut State, mail: &QueuedMail) -> SentMail {
        state.prepare_mail(mail, &mut MessageIds::default(), self.now)
    }

    /// Records the attempt. `sent` comes from [`Self::prepare`].
    pub fn finish(&self, state: &mut State, mail: &QueuedMail, sent: SentMail, attempt: Attempt) {
        match attempt {
            Attempt::Accepted => {
                state.finish_mail(&mail.id, QueueExit::Delivered(sent.into()), self.now)
            }
            Attempt::Failed(message) => self.record_failure(state, mail, message),
            Attempt::Dropped(message) => {
                self.record_failure(state, mail, message);
                let exit = QueueExit::Dropped(state.cluster.revision);
                state.finish_mail(&mail.id, exit, self.now);
            }
            Attempt::Killed => _ = state.queue.set_unconfirmed(&mail.id, Some(sent)),
        }
    }

    pub fn record_failure(&self, state: &mut State, mail: &QueuedMail, message: &str) {
        let failed = FailedAttempt {
            message: message.to_owned(),
            contact: None,
            wait: Duration::ZERO,
        };
        state.record_failed_attempt(mail, failed, mail.unconfirmed.clone(), self.now);
    }
}
