//! Remembers how PetaSAN's mail server has proved who it is.
//!
//! PetaSAN verifies no certificates, so its server may have a self-signed one, and must still get
//! the alerts. But an attacker may pose as the server to get the password. So a server that has shown
//! a valid certificate needs one from then on, and any other must keep its key, as with SSH.
//!
//! Both are also in files beside the state. These outlast a broken state, and commands can add to
//! them without the state's lock.

mod known_key;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use self::known_key::KnownKey;
pub(crate) use self::known_key::ShownKey;
use crate::config::{Fingerprint, Relay, TrustPolicy};
use crate::error::ClientError;
use crate::safe_fs;
use crate::stored::is_default;

/// What became of the certificate of a server that may show any, see
/// [`TrustPolicy::Opportunistic`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Verification {
    Passed,
    /// The certificate was accepted despite this fault.
    Waived(ClientError, Option<ShownKey>),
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
    keys: BTreeMap<String, KnownKey>,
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

/// Rewrites a list if `change` returns `true`. A failure is ignored, because it must stop no mail.
fn change_list<T>(path: Option<PathBuf>, change: impl FnOnce(&mut T) -> bool)
where
    T: Serialize + DeserializeOwned + Default,
{
    let Some(path) = path else { return };
    let mut list = read_list(&path);
    if change(&mut list)
        && let Ok(text) = serde_json::to_vec_pretty(&list)
    {
        let _ = safe_fs::replace_atomically(&path, &text, None);
    }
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

    fn known_key(&self, relay: &Relay) -> Option<KnownKey> {
        let server = server_name(relay);
        let listed = key_lists(relay)
            .filter_map(|path| read_list::<BTreeMap<String, KnownKey>>(&path).remove(&server));
        (listed.chain(self.keys.get(&server).copied())).reduce(KnownKey::join)
    }

    /// Returns the settings with which to connect to the server. A server without a login may
    /// always show any certificate, because there is no password to protect.
    pub(crate) fn apply(&self, relay: &Relay, now: Timestamp) -> Relay {
        let mut relay = relay.clone();
        if relay.is_trusted_by_key() {
            if self.is_verified(&relay) {
                relay.require_certificate(TrustPolicy::VerifiedBefore);
            } else if self.is_unreadable {
                relay.require_certificate(TrustPolicy::HistoryUnreadable);
            } else if let Some(known) = self.known_key(&relay) {
                relay.known_keys = known.allowed(now);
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
                self.verified.insert(server.clone());
            }
            Some(Verification::Waived(fault, shown)) => {
                self.unverified
                    .insert(server.clone(), fault.message.clone());
                if let Some(shown) = shown.filter(|_| relay.has_secret()) {
                    let known = KnownKey::after_login(self.keys.remove(&server), shown, now);
                    self.keys.insert(server.clone(), known);
                }
            }
            None => {}
        }
        if self.verified.contains(&server) {
            let path = relay.verified_lists.first().cloned();
            change_list(path, |list: &mut BTreeSet<_>| list.insert(server));
        } else if let Some(&known) = self.keys.get(&server) {
            change_list(key_lists(relay).next(), |list: &mut BTreeMap<_, _>| {
                list.insert(server, known) != Some(known)
            });
        }
    }

    /// Adds what the lists beside the state know of the server.
    pub(crate) fn read_lists(&mut self, relay: &Relay) {
        if self.is_verified(relay) {
            self.verified.insert(server_name(relay));
        } else if let Some(known) = self.known_key(relay) {
            self.keys.insert(server_name(relay), known);
        }
    }

    /// Lets the password go to this key, too.
    pub(crate) fn accept_key(&mut self, server: &str, key: Fingerprint, now: Timestamp) {
        let known = KnownKey::after_acceptance(self.keys.remove(server), key, now);
        self.keys.insert(server.to_owned(), known);
    }

    /// Returns whether a connection is needed to learn about the server's certificate.
    pub(crate) fn lacks(&self, relay: &Relay) -> bool {
        let server = server_name(relay);
        let is_known = if relay.has_secret() {
            self.keys.contains_key(&server)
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
    }

    /// Returns each server whose invalid certificate is accepted, with the fault.
    pub(crate) fn unverified(&self) -> impl Iterator<Item = (&String, &String)> {
        self.unverified.iter()
    }

    /// Adds the valid certificates and the keys that another node has seen.
    pub(crate) fn join(&mut self, other: &CertificateHistory) {
        self.verified.extend(other.verified.iter().cloned());
        for (server, theirs) in &other.keys {
            let own = self.keys.entry(server.clone()).or_insert(*theirs);
            *own = own.join(*theirs);
        }
    }

    /// Takes the history from the shared state, but keeps what protects the password.
    pub(crate) fn adopt(&mut self, shared: CertificateHistory) {
        self.join(&shared);
        self.unverified = shared.unverified;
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
        assert!(history.apply(&petasans("A.example"), NOW).verify);
        assert!(!history.apply(&petasans("b.example"), NOW).verify);
    }

    #[test]
    fn unreadable_history_requires_a_valid_certificate() {
        let history = CertificateHistory::unreadable();
        assert!(history.apply(&petasans("a.example"), NOW).verify);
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
