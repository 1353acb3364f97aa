//! Remembers how PetaSAN's mail server has proved who it is.
//!
//! PetaSAN verifies no certificates, so its server may have a self-signed one, and must still get
//! the alerts. But an attacker may pose as the server to get the password. So a server that has shown
//! a valid certificate needs one from then on, and any other needs a known key, as with SSH.
//!
//! Both are also in files beside the state. These outlast a broken state, and commands can add to
//! them without the state's lock.

mod known_keys;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use jiff::{SignedDuration, Timestamp};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub(crate) use self::known_keys::KeyDecision;
use self::known_keys::KnownKeys;
use super::migration::upgrade_keys;
use crate::config::{Fingerprint, Relay, TrustPolicy};
use crate::error::ClientError;
use crate::safe_fs;
use crate::stored::is_default;

/// The end of a certificate is announced this long before. Tools renew one 30 days before its end.
const NOTICE_TIME: SignedDuration = SignedDuration::from_hours(60 * 24);

/// What a server has shown in a handshake.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ShownKey {
    pub fingerprint: Fingerprint,
    /// When its certificate ends, if that is known.
    pub expires: Option<Timestamp>,
}

/// What became of the certificate of a server that may show any, see
/// [`TrustPolicy::Opportunistic`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Verification {
    Passed,
    /// The certificate was accepted despite this fault.
    Waived(ClientError, Option<ShownKey>),
    /// The server has got no password, because this key is not accepted.
    Withheld(ClientError, Fingerprint),
}

pub(crate) const VERIFIED_LIST: &str = "verified-servers.json";
const KEY_LIST: &str = "server-keys.json";

/// Servers are named as in `mail.example.org:587`.
#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CertificateHistory {
    /// The servers that have ever shown a valid certificate. Nothing is removed from this list.
    verified: BTreeSet<String>,
    /// The servers whose last certificate was accepted although it is invalid, with its fault.
    unverified: BTreeMap<String, String>,
    /// The servers that have got a password without a valid certificate. Nothing is removed here either.
    keys: BTreeMap<String, KnownKeys>,
    /// When the certificate ends that each of these servers has shown at the last login.
    ends: BTreeMap<String, Timestamp>,
    /// The latest of these ends that each recipient has been told of.
    announced_ends: BTreeMap<String, Timestamp>,
    /// The key for which a server got no password at the last connection.
    new_keys: BTreeMap<String, Fingerprint>,
    /// Set if the state can't be read, so that any server may be in `verified`.
    #[serde(skip)]
    is_unreadable: bool,
}

pub(crate) fn server_name(relay: &Relay) -> String {
    relay.host_and_port().to_lowercase()
}

/// A list that can't be read counts as empty, or else a self-signed server would get no alerts.
fn read_list<T: DeserializeOwned + Default>(path: &Path) -> T {
    serde_json::from_slice(&safe_fs::read(path).unwrap_or_default()).unwrap_or_default()
}

/// A failure is ignored, because it must stop no mail.
fn write_list(path: &Path, list: &impl Serialize) {
    if let Ok(text) = serde_json::to_vec_pretty(list) {
        let _ = safe_fs::replace_atomically(path, &text, None);
    }
}

/// The file has no version, so each entry is converted if it has an earlier form.
fn read_key_list(path: &Path) -> BTreeMap<String, KnownKeys> {
    let mut list = read_list(path);
    upgrade_keys(&mut list);
    serde_json::from_value(list).unwrap_or_default()
}

fn add_keys(servers: &mut BTreeMap<String, KnownKeys>, server: &str, known: &KnownKeys) {
    let own = servers.entry(server.to_owned());
    own.or_insert_with(|| known.clone()).join(known);
}

fn key_lists(relay: &Relay) -> impl Iterator<Item = PathBuf> {
    (relay.verified_lists.iter()).map(|it| it.with_file_name(KEY_LIST))
}

impl CertificateHistory {
    pub(crate) fn unreadable() -> Self {
        CertificateHistory {
            is_unreadable: true,
            ..CertificateHistory::default()
        }
    }

    pub(crate) fn is_verified(&self, relay: &Relay) -> bool {
        let server = server_name(relay);
        let mut lists = relay.verified_lists.iter();
        self.verified.contains(&server)
            || lists.any(|path| read_list::<BTreeSet<String>>(path).contains(&server))
    }

    fn known_keys(&self, relay: &Relay) -> Option<KnownKeys> {
        let server = server_name(relay);
        let listed = key_lists(relay).filter_map(|path| read_key_list(&path).remove(&server));
        (listed.chain(self.keys.get(&server).cloned())).reduce(|mut all, other| {
            all.join(&other);
            all
        })
    }

    /// Returns the keys that may get the password, or `None` before the first login.
    pub(crate) fn accepted_keys(&self, relay: &Relay) -> Option<BTreeSet<Fingerprint>> {
        self.known_keys(relay).map(|it| it.accepted())
    }

    /// Returns the settings with which to connect to the server. A server without a login may
    /// always show any certificate, because there is no password to protect.
    pub(crate) fn apply(&self, relay: &Relay) -> Relay {
        let mut relay = relay.clone();
        if relay.is_trusted_by_key() {
            if self.is_verified(&relay) {
                relay.require_certificate(TrustPolicy::VerifiedBefore);
            } else if self.is_unreadable {
                relay.require_certificate(TrustPolicy::HistoryUnreadable);
            } else {
                relay.known_keys = self.accepted_keys(&relay);
            }
        }
        relay
    }

    /// Records what a connection has shown, if anything, here and in the lists beside the state.
    pub(crate) fn record(
        &mut self,
        relay: &Relay,
        verification: Option<&Verification>,
        now: Timestamp,
    ) {
        let server = server_name(relay);
        self.read_lists(relay);
        match verification {
            Some(Verification::Passed) => {
                self.unverified.remove(&server);
                self.new_keys.remove(&server);
                self.ends.remove(&server);
                self.verified.insert(server);
            }
            Some(Verification::Waived(fault, shown)) => {
                self.new_keys.remove(&server);
                self.ends.remove(&server);
                if let Some(shown) = shown.filter(|_| relay.has_secret()) {
                    let first = || KnownKeys::new(shown.fingerprint, now);
                    self.keys.entry(server.clone()).or_insert_with(first);
                    self.ends
                        .extend(shown.expires.map(|it| (server.clone(), it)));
                }
                self.unverified.insert(server, fault.message.clone());
            }
            Some(Verification::Withheld(_, key)) => {
                self.unverified.remove(&server);
                self.ends.remove(&server);
                self.new_keys.insert(server, *key);
            }
            None => {}
        }
        self.write_lists(relay);
    }

    /// Adds what the lists beside the state know of the server.
    pub(crate) fn read_lists(&mut self, relay: &Relay) {
        if self.is_verified(relay) {
            self.verified.insert(server_name(relay));
        } else if let Some(known) = self.known_keys(relay) {
            self.keys.insert(server_name(relay), known);
        }
    }

    /// Adds what is known of the server to the lists beside the state.
    pub(crate) fn write_lists(&self, relay: &Relay) {
        let server = server_name(relay);
        let Some(path) = relay.verified_lists.first() else {
            return;
        };
        if self.verified.contains(&server) {
            let mut list: BTreeSet<String> = read_list(path);
            if list.insert(server) {
                write_list(path, &list);
            }
        } else if let Some(known) = self.keys.get(&server) {
            let path = path.with_file_name(KEY_LIST);
            let before = read_key_list(&path);
            let mut list = before.clone();
            add_keys(&mut list, &server, known);
            if list != before {
                write_list(&path, &list);
            }
        }
    }

    /// Returns a decision that replaces all earlier ones about this key.
    pub(crate) fn next_decision(
        &self,
        server: &str,
        key: Fingerprint,
        is_withdrawn: bool,
        now: Timestamp,
    ) -> KeyDecision {
        KnownKeys::next_decision(self.keys.get(server), key, is_withdrawn, now)
    }

    /// Accepts or withdraws a key. From then on, no key is remembered for being the first.
    pub(crate) fn decide(
        &mut self,
        server: &str,
        key: Fingerprint,
        decision: KeyDecision,
        now: Timestamp,
    ) {
        let known = self.keys.entry(server.to_owned());
        known
            .or_insert_with(|| KnownKeys::new(key, now))
            .decide(key, decision);
    }

    /// Returns the servers whose last key has got no password, and is still not accepted.
    pub(crate) fn with_new_key(&self) -> impl Iterator<Item = &String> {
        let is_accepted = |server, key| {
            let known = self.keys.get(server);
            known.is_some_and(|it| it.accepted().contains(key))
        };
        (self.new_keys.iter())
            .filter(move |(server, key)| !is_accepted(*server, *key))
            .map(|(server, _)| server)
    }

    pub(crate) fn new_key(&self, relay: &Relay) -> Option<Fingerprint> {
        let key = self.new_keys.get(&server_name(relay));
        key.copied().filter(|_| self.has_new_key(relay))
    }

    pub(crate) fn has_new_key(&self, relay: &Relay) -> bool {
        let server = server_name(relay);
        relay.is_trusted_by_key() && self.with_new_key().any(|it| *it == server)
    }

    /// Returns when the server's certificate ends, if it is time to announce that.
    pub(crate) fn near_end(&self, relay: &Relay, now: Timestamp) -> Option<Timestamp> {
        let end = *self.ends.get(&server_name(relay))?;
        let is_near = now < end && end.duration_since(now) <= NOTICE_TIME;
        (is_near && relay.is_trusted_by_key()).then_some(end)
    }

    /// One mail also covers the ends that follow soon after, such as that of a second server. A
    /// certificate that is renewed every day must not cause a mail every day.
    pub(crate) fn has_announced(&self, recipient: &str, end: Timestamp) -> bool {
        let announced = self.announced_ends.get(recipient);
        announced.is_some_and(|it| end.duration_since(*it) < NOTICE_TIME)
    }

    pub(crate) fn record_announcement(&mut self, recipient: String, end: Timestamp) {
        let announced = self.announced_ends.entry(recipient).or_insert(end);
        *announced = end.max(*announced);
    }

    /// Returns whether a connection is needed to learn about the server's certificate.
    pub(crate) fn lacks(&self, relay: &Relay) -> bool {
        let server = server_name(relay);
        let is_known = if relay.has_secret() {
            // A login shows whether the key that was just accepted has mended everything.
            let is_just_accepted = self.new_keys.contains_key(&server) && !self.has_new_key(relay);
            self.keys.contains_key(&server) && !is_just_accepted
        } else {
            self.unverified.contains_key(&server)
        };
        relay.trust == TrustPolicy::Opportunistic && !is_known && !self.verified.contains(&server)
    }

    /// Forgets the faults of servers that are no longer used, or whose certificates the
    /// configuration now decides about.
    pub(crate) fn retain(&mut self, relays: &[Relay]) {
        let opportunistic: BTreeSet<String> = relays
            .iter()
            .filter(|it| it.trust == TrustPolicy::Opportunistic)
            .filter(|it| !(it.has_secret() && self.is_verified(it)))
            .map(server_name)
            .collect();
        self.unverified
            .retain(|server, _| opportunistic.contains(server));
        self.ends.retain(|server, _| opportunistic.contains(server));
        self.new_keys
            .retain(|server, _| opportunistic.contains(server));
    }

    /// Returns each server whose invalid certificate is accepted, with the fault.
    pub(crate) fn unverified(&self) -> impl Iterator<Item = (&String, &String)> {
        self.unverified.iter()
    }

    /// Adds the valid certificates, the keys and the announcements that another node knows.
    pub(crate) fn join(&mut self, other: &CertificateHistory) {
        self.verified.extend(other.verified.iter().cloned());
        for (server, theirs) in &other.keys {
            add_keys(&mut self.keys, server, theirs);
        }
        for (recipient, end) in &other.announced_ends {
            self.record_announcement(recipient.clone(), *end);
        }
    }

    /// Takes the history from the shared state, but keeps what protects the password.
    pub(crate) fn adopt(&mut self, shared: CertificateHistory) {
        self.join(&shared);
        self.unverified = shared.unverified;
        (self.ends, self.new_keys) = (shared.ends, shared.new_keys);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Credential, Login, Secret};

    const NOW: Timestamp = Timestamp::UNIX_EPOCH;

    fn petasans(host: &str) -> Relay {
        Relay {
            host: host.to_owned(),
            verify: false,
            trust: TrustPolicy::Opportunistic,
            login: Some(Login {
                username: "storage".to_owned(),
                credential: Credential::Password(Secret::new("s3cret")),
            }),
            ..Relay::example()
        }
    }

    #[test]
    fn only_a_server_that_was_verified_needs_a_valid_certificate() {
        let mut history = CertificateHistory::default();
        history.record(&petasans("a.example"), Some(&Verification::Passed), NOW);
        assert!(history.apply(&petasans("A.example")).verify);
        assert!(!history.apply(&petasans("b.example")).verify);
    }

    fn log_in(history: &mut CertificateHistory, relay: &Relay, key: &str, last_day: i64) {
        let shown = ShownKey {
            fingerprint: Fingerprint::of(key.as_bytes()),
            expires: Some(day(last_day)),
        };
        let waived = Verification::Waived("self-signed".into(), Some(shown));
        history.record(relay, Some(&waived), NOW);
    }

    fn day(number: i64) -> Timestamp {
        NOW + SignedDuration::from_hours(24 * number)
    }

    #[test]
    fn end_of_the_certificate_in_use_is_near_in_its_last_60_days() {
        let (mut history, relay) = (CertificateHistory::default(), petasans("a.example"));
        log_in(&mut history, &relay, "a", 100);
        let is_near = [39, 40, 99, 100].map(|it| history.near_end(&relay, day(it)).is_some());
        assert_eq!(is_near, [false, true, true, false]);
        log_in(&mut history, &relay, "a", 400);
        assert_eq!(history.near_end(&relay, day(50)), None);
    }

    #[test]
    fn announcement_is_shared_and_covers_a_daily_renewal_but_no_yearly_one() {
        let (mut one, mut other) = (CertificateHistory::default(), CertificateHistory::default());
        one.record_announcement("ops".to_owned(), day(100));
        other.join(&one);
        let is_announced = [100, 101, 465].map(|it| other.has_announced("ops", day(it)));
        assert_eq!(is_announced, [true, true, false]);
        assert!(!other.has_announced("boss", day(100)));
    }

    #[test]
    #[allow(clippy::unwrap_used)]
    fn list_of_1_13_keeps_its_keys_but_not_one_that_was_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let [old, new, successor] = ["a", "b", "c"].map(|it| Fingerprint::of(it.as_bytes()));
        let list = |name: &str, known: serde_json::Value| {
            let path = folder.path().join(name);
            std::fs::create_dir(&path).unwrap();
            let text = serde_json::json!({"a.example:25": known}).to_string();
            std::fs::write(path.join(KEY_LIST), text).unwrap();
            path.join(VERIFIED_LIST)
        };
        let stale = serde_json::json!({
            "key": {"fingerprint": old, "expires": null}, "since": NOW, "changes": 0,
        });
        let current = serde_json::json!({
            "key": {"fingerprint": new, "expires": day(9)}, "successor": successor,
            "since": NOW, "changes": 2,
        });
        let mut relay = Relay {
            verified_lists: vec![list("stale", stale), list("current", current)],
            ..petasans("a.example")
        };
        let expected = Some([new, successor].into());
        assert_eq!(
            CertificateHistory::default().apply(&relay).known_keys,
            expected
        );

        // The first list is written in the new form.
        log_in(&mut CertificateHistory::default(), &relay, "c", 100);
        relay.verified_lists.pop();
        assert_eq!(
            CertificateHistory::default().apply(&relay).known_keys,
            expected
        );
    }

    #[test]
    fn unreadable_history_requires_a_valid_certificate() {
        let history = CertificateHistory::unreadable();
        assert!(history.apply(&petasans("a.example")).verify);
    }

    #[test]
    fn fault_of_a_server_that_is_no_longer_used_is_forgotten() {
        let mut history = CertificateHistory::default();
        let waived = Verification::Waived("its certificate is self-signed".into(), None);
        history.record(&petasans("a.example"), Some(&waived), NOW);
        history.retain(&[petasans("a.example")]);
        assert_eq!(history.unverified().count(), 1);
        history.retain(&[petasans("b.example")]);
        assert_eq!(history.unverified().count(), 0);
    }
}
