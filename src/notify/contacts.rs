//! Records which servers and recipients accept messages, so that a failure is noticed before an
//! alert is lost.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use lettre::Address;
use serde::{Deserialize, Serialize};

use super::queue::{MailId, Queue, QueuedMail};
use super::told::recipient_key;
use crate::error::ClientError;
use crate::monitor::age;
use crate::monitor::problems::entity::ContactKind;
use crate::stored::is_default;
use crate::timing::{LOGIN_PAUSE, PROBE_INTERVAL};

/// The servers, webhooks, commands and recipients that petanotify sends messages to. The key is a
/// recipient's address, or a name such as `mail.example.org:587`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Contacts(BTreeMap<String, Contact>);

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Contact {
    worked: Option<Timestamp>,
    failure: Option<ContactFailure>,
    /// When a server last accepted a whole mail. For `worked`, an answer is enough.
    accepted: Option<Timestamp>,
    /// If a chat has moved: the name that its webhook has with the corrected settings.
    moved_to: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct ContactFailure {
    pub since: Timestamp,
    pub last: Timestamp,
    pub cause: ClientError,
    /// Set if a server answers, but refuses this mail for its text or its sender. A test sends no
    /// text, so it can't show that this is over.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<MailId>,
    /// Set if a test has failed for lack of a name server, and alerts go to a remembered address.
    #[serde(default, skip_serializing_if = "is_default")]
    pub has_stand_in: bool,
}

impl ContactFailure {
    /// Says what the failure means for alerts.
    pub(crate) fn consequence(&self, name: &str) -> String {
        match ContactKind::from_name(name) {
            ContactKind::Recipient => format!("no alert reaches {name}"),
            ContactKind::Channel if self.has_stand_in => {
                format!("alerts through {name} depend on a remembered address")
            }
            ContactKind::Channel => format!("no alert can leave through {name}"),
        }
    }

    /// Returns the reason for a mail about the failure.
    pub(crate) fn summary(&self) -> String {
        if self.has_stand_in {
            format!(
                "DNS fails, and the remembered address expires within a week: {}",
                self.cause
            )
        } else {
            self.cause.to_string()
        }
    }

    /// Describes the failure for administrators. The advice comes before the server's answer,
    /// because a long answer may be cut off on the screen.
    pub(crate) fn describe(&self, name: &str) -> String {
        let what = self.consequence(name);
        let ClientError {
            message: words,
            advice,
            ..
        } = &self.cause;
        let text = words.strip_prefix(&format!("{name}: ")).unwrap_or(words);
        match advice {
            Some(advice) => format!("{what}: {advice} ({text})"),
            None => format!("{what}: {text}"),
        }
    }
}

impl Contacts {
    /// Returns all stored times, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.0.values_mut().flat_map(|contact| {
            contact
                .failure
                .iter_mut()
                .flat_map(|fault| [&mut fault.since, &mut fault.last])
                .chain(&mut contact.worked)
                .chain(&mut contact.accepted)
        })
    }

    /// Returns the servers and recipients whose last attempt failed recently. Leaves out older
    /// failures, because another node may have sent mail successfully since then.
    pub(crate) fn failures(&self, now: Timestamp) -> impl Iterator<Item = (&str, &ContactFailure)> {
        self.0
            .iter()
            .filter_map(|(name, contact)| Some((name.as_str(), contact.failure.as_ref()?)))
            .filter(move |(name, fault)| {
                let longest = match ContactKind::from_name(name) {
                    ContactKind::Channel if fault.refused.is_none() => 2 * LOGIN_PAUSE,
                    // These are not tried at every check.
                    ContactKind::Channel | ContactKind::Recipient => 2 * PROBE_INTERVAL,
                };
                age(fault.last, now) <= longest
            })
    }

    /// Returns the servers, webhooks and commands whose last attempt failed recently.
    pub(crate) fn channels_down(
        &self,
        now: Timestamp,
    ) -> impl Iterator<Item = (&str, &ContactFailure)> {
        self.failures(now)
            .filter(|(name, _)| ContactKind::from_name(name) == ContactKind::Channel)
    }

    /// Returns whether all servers, webhooks and commands work. If one has failed in only one pass,
    /// it still counts as working.
    pub(crate) fn are_all_channels_up(&self, now: Timestamp) -> bool {
        self.channels_down(now)
            .all(|(_, fault)| fault.since == fault.last)
    }

    /// Returns whether a server, webhook or command has failed in more than one pass.
    pub(crate) fn is_down(&self, name: &str, now: Timestamp) -> bool {
        self.channels_down(now)
            .any(|(way, fault)| way == name && fault.since != fault.last)
    }

    pub(crate) fn has_failed(&self, name: &str) -> bool {
        self.failure(name).is_some()
    }

    /// A channel whose lookup has failed still delivers to its remembered address.
    pub(crate) fn can_deliver(&self, channel: &str) -> bool {
        self.failure(channel).is_none_or(|it| it.has_stand_in)
    }

    pub(crate) fn last_success(&self, name: &str) -> Option<Timestamp> {
        self.0.get(name)?.worked
    }

    pub(crate) fn failure(&self, name: &str) -> Option<&ContactFailure> {
        self.0.get(name)?.failure.as_ref()
    }

    /// Returns how long not to use a server, and why: it has refused the login, or has asked for a
    /// pause. Returns `None` if the server may be used now.
    pub(crate) fn requested_pause(&self, name: &str, now: Timestamp) -> Option<ClientError> {
        let ContactFailure { last, cause, .. } = self.failure(name)?;
        let pause = cause.pause.saturating_sub(age(*last, now));
        let cause = cause.clone();
        (!pause.is_zero()).then_some(ClientError { pause, ..cause })
    }

    /// Returns whether to test a server or recipient now: a new one, one that has accepted nothing
    /// for a day, or a server that failed in an earlier pass.
    pub(crate) fn needs_probe(&self, name: &str, now: Timestamp) -> bool {
        let Some(Contact {
            worked,
            failure: fault,
            ..
        }) = self.0.get(name)
        else {
            return true;
        };
        match fault {
            // Ask about a refused recipient only once a day. But if the first server has refused
            // them in this pass, ask the next server, too.
            Some(fault) if ContactKind::from_name(name) == ContactKind::Recipient => {
                fault.last == now || age(fault.last, now) >= PROBE_INTERVAL
            }
            Some(fault) => fault.last != now && self.requested_pause(name, now).is_none(),
            None => worked.is_none_or(|worked| age(worked, now) >= PROBE_INTERVAL),
        }
    }

    pub(crate) fn record_success(&mut self, name: &str, now: Timestamp) {
        let contact = self.0.entry(name.to_owned()).or_default();
        contact.worked = Some(now);
        contact.failure = None;
    }

    pub(crate) fn record_failure(&mut self, name: &str, cause: &ClientError, now: Timestamp) {
        let contact = self.0.entry(name.to_owned()).or_default();
        let before = contact.failure.as_ref();
        contact.failure = Some(ContactFailure {
            since: before.map_or(now, |before| before.since),
            last: now,
            cause: cause.clone(),
            refused: None,
            has_stand_in: false,
        });
    }

    /// Records a test that has failed at a name for which an address is remembered.
    pub(crate) fn record_failed_lookup(
        &mut self,
        channel: &str,
        cause: &ClientError,
        now: Timestamp,
    ) {
        self.record_failure(channel, cause, now);
        if let Some(failure) = self.0.get_mut(channel).and_then(|it| it.failure.as_mut()) {
            failure.has_stand_in = true;
        }
    }

    /// Records that a remembered address has accepted a mail. That neither ends a failed lookup nor
    /// puts off the daily test, because only that test reports a broken name server.
    pub(crate) fn record_acceptance_at_stand_in(
        &mut self,
        channel: &str,
        to: &Address,
        now: Timestamp,
    ) {
        self.record_success(&recipient_key(to), now);
        let contact = self.0.entry(channel.to_owned()).or_default();
        contact.accepted = Some(now);
        contact.failure.take_if(|it| !it.has_stand_in);
    }

    pub(crate) fn record_acceptance(&mut self, channel: &str, to: &Address, now: Timestamp) {
        self.record_success(channel, now);
        self.record_success(&recipient_key(to), now);
        self.0.entry(channel.to_owned()).or_default().accepted = Some(now);
    }

    /// Records that a channel answers, but does not take a mail to this recipient.
    pub(crate) fn record_refusal_of_recipient(
        &mut self,
        channel: &str,
        to: &Address,
        cause: &ClientError,
        now: Timestamp,
    ) {
        if self.refused_mail(channel).is_none() {
            self.record_success(channel, now);
        }
        self.record_failure(&recipient_key(to), cause, now);
    }

    /// Records that a server refuses a mail for its text or its sender.
    pub(crate) fn record_refusal_for_everybody(
        &mut self,
        server: &str,
        mail: &MailId,
        cause: &ClientError,
        now: Timestamp,
    ) {
        self.record_failure(server, cause, now);
        if let Some(failure) = self.0.get_mut(server).and_then(|it| it.failure.as_mut()) {
            failure.refused = Some(mail.clone());
        }
    }

    /// Returns whether a server has accepted another mail while this one was waiting.
    pub(crate) fn has_accepted_beside(&self, server: &str, mail: &QueuedMail) -> bool {
        self.0.get(server).and_then(|it| it.accepted) >= Some(mail.deliverable_since())
    }

    fn refused_mail(&self, server: &str) -> Option<&MailId> {
        self.failure(server)?.refused.as_ref()
    }

    /// Returns whether a mail still waits that a server has refused for its text or its sender.
    pub(crate) fn is_refusing(&self, server: &str, queue: &Queue) -> bool {
        self.refused_mail(server)
            .is_some_and(|id| queue.get(id).is_some())
    }

    /// Ends the failures of the servers that refused a mail which has now left in another way.
    pub(crate) fn forget_refusals(&mut self, mail: &MailId) {
        for contact in self.0.values_mut() {
            contact
                .failure
                .take_if(|it| it.refused.as_ref() == Some(mail));
        }
    }

    pub(crate) fn record_move(&mut self, old: &Address, new: &Address) {
        self.0.entry(recipient_key(old)).or_default().moved_to = Some(recipient_key(new));
    }

    /// Returns the name that a webhook had before its chat moved.
    pub(crate) fn name_before_move(&self, new: &Address) -> Option<&str> {
        let new = Some(recipient_key(new));
        let (old, _) = self.0.iter().find(|(_, it)| it.moved_to == new)?;
        Some(old)
    }

    pub(crate) fn retain(&mut self, names: &BTreeSet<String>) {
        self.0.retain(|name, _| names.contains(name));
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn minute(minute: i64) -> Timestamp {
        Timestamp::from_second(1_800_000_000 + 60 * minute).unwrap()
    }

    #[test]
    fn server_that_refuses_our_login_is_asked_every_ten_minutes_and_counts_as_down_until_then() {
        let refused = ClientError {
            pause: LOGIN_PAUSE,
            ..ClientError::from("535 no")
        };
        let mut contacts = Contacts::default();
        let mut asked = Vec::new();
        for now in 0..30 {
            assert_eq!(
                contacts.channels_down(minute(now)).count(),
                usize::from(now > 0)
            );
            if contacts.requested_pause("smtp", minute(now)).is_none() {
                asked.push(now);
                contacts.record_failure("smtp", &refused, minute(now));
            }
        }
        assert_eq!(asked, [0, 10, 20]);
        let rest = contacts.requested_pause("smtp", minute(29)).unwrap();
        assert_eq!(
            (rest.message.as_str(), rest.pause.as_secs()),
            ("535 no", 60)
        );
        assert_eq!(contacts.requested_pause("other", minute(29)), None);
        contacts.record_success("smtp", minute(30));
        assert_eq!(contacts.failure("smtp"), None);
    }

    #[test]
    fn unused_contact_is_probed_after_a_day() {
        let mut contacts = Contacts::default();
        let mut tried = Vec::new();
        for now in 0..3 * 24 * 60 {
            if contacts.needs_probe("smtp", minute(now)) {
                tried.push(now);
                contacts.record_success("smtp", minute(now));
            }
        }
        assert_eq!(tried, [0, 1440, 2880]);
    }
}
