//! Remembers whether PetaSAN's mail server has shown a valid certificate.
//!
//! PetaSAN verifies no certificates, so its server may have a self-signed one, and must still get
//! the alerts. But if a server with a valid certificate shows an invalid one, an attacker may be
//! posing as the server to get the password.
//!
//! The verified servers are also listed in a file beside the state. It outlasts a broken state and
//! releases up to 1.2, which drop the history, and commands can add to it without the state's lock.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::config::{Relay, TrustPolicy};
use crate::error::ClientError;
use crate::safe_fs;

/// What became of the certificate of a server that may show any, see
/// [`TrustPolicy::Opportunistic`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Verification {
    Passed,
    /// The certificate was accepted despite this fault.
    Waived(ClientError),
}

pub(crate) const VERIFIED_LIST: &str = "verified-servers.json";

/// Servers are named as in `mail.example.org:587`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CertificateHistory {
    /// The servers that have ever shown a valid certificate. Nothing is removed from this list.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    verified: BTreeSet<String>,
    /// The servers whose last certificate was accepted although it is invalid, with its fault.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    unverified: BTreeMap<String, String>,
    /// Set if the state can't be read, so that any server may be in `verified`.
    #[serde(skip)]
    is_unreadable: bool,
}

fn key(relay: &Relay) -> String {
    relay.host_and_port().to_lowercase()
}

/// A list that can't be read counts as empty, or else a self-signed server would get no alerts.
fn read_list(path: &Path) -> BTreeSet<String> {
    serde_json::from_slice(&safe_fs::read(path).unwrap_or_default()).unwrap_or_default()
}

fn is_listed(relay: &Relay) -> bool {
    relay
        .verified_lists
        .iter()
        .any(|path| read_list(path).contains(&key(relay)))
}

/// Adds a server to the list beside the state. A failure is ignored, because it must stop no mail.
pub(crate) fn list_as_verified(relay: &Relay) {
    let Some(path) = relay.verified_lists.first() else {
        return;
    };
    let mut servers = read_list(path);
    if servers.insert(key(relay))
        && let Ok(text) = serde_json::to_vec_pretty(&servers)
    {
        let _ = safe_fs::replace_atomically(path, &text, None);
    }
}

impl CertificateHistory {
    pub(crate) fn unreadable() -> Self {
        CertificateHistory {
            is_unreadable: true,
            ..CertificateHistory::default()
        }
    }

    /// Returns the settings with which to connect to the server. A server without a login may
    /// always show any certificate, because there is no password to protect.
    pub(crate) fn apply(&self, relay: &Relay) -> Relay {
        let mut relay = relay.clone();
        if relay.trust == TrustPolicy::Opportunistic && relay.has_secret() {
            if self.verified.contains(&key(&relay)) || is_listed(&relay) {
                relay.require_certificate(TrustPolicy::VerifiedBefore);
            } else if self.is_unreadable {
                relay.require_certificate(TrustPolicy::HistoryUnreadable);
            }
        }
        relay
    }

    pub(crate) fn record(&mut self, relay: &Relay, verification: &Verification) {
        match verification {
            Verification::Passed => {
                self.unverified.remove(&key(relay));
                self.verified.insert(key(relay));
            }
            Verification::Waived(fault) => {
                self.unverified.insert(key(relay), fault.message.clone());
            }
        }
    }

    /// Makes both the history and the list beside the state name the server, if one of them does.
    pub(crate) fn reconcile(&mut self, relay: &Relay) {
        if self.verified.contains(&key(relay)) {
            list_as_verified(relay);
        } else if is_listed(relay) {
            self.verified.insert(key(relay));
        }
    }

    /// Returns whether a connection is needed to learn about the server's certificate.
    pub(crate) fn lacks(&self, relay: &Relay) -> bool {
        relay.trust == TrustPolicy::Opportunistic
            && !self.verified.contains(&key(relay))
            && !self.unverified.contains_key(&key(relay))
    }

    /// Forgets the faults of servers that are no longer used, or whose certificates the
    /// configuration now decides about.
    pub(crate) fn retain(&mut self, relays: &[Relay]) {
        let opportunistic: BTreeSet<String> = relays
            .iter()
            .filter(|relay| self.apply(relay).trust == TrustPolicy::Opportunistic)
            .map(key)
            .collect();
        self.unverified
            .retain(|server, _| opportunistic.contains(server));
    }

    /// Returns each server whose invalid certificate is accepted, with the fault.
    pub(crate) fn unverified(&self) -> impl Iterator<Item = (&String, &String)> {
        self.unverified.iter()
    }

    /// Adds the valid certificates that another node has seen.
    pub(crate) fn join(&mut self, other: &CertificateHistory) {
        self.verified.extend(other.verified.iter().cloned());
    }

    /// Takes the history from the shared state, but keeps the verified servers: nodes with
    /// petanotify 1.2 or earlier drop the history whenever they write the shared state.
    pub(crate) fn adopt(&mut self, shared: CertificateHistory) {
        self.join(&shared);
        self.unverified = shared.unverified;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Credential, Login, Secret};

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
        history.record(&petasans("a.example"), &Verification::Passed);
        assert!(history.apply(&petasans("A.example")).verify);
        assert!(!history.apply(&petasans("b.example")).verify);
    }

    #[test]
    fn unreadable_history_requires_a_valid_certificate() {
        let history = CertificateHistory::unreadable();
        assert!(history.apply(&petasans("a.example")).verify);
    }

    #[test]
    fn fault_of_a_server_that_is_no_longer_used_is_forgotten() {
        let mut history = CertificateHistory::default();
        let waived = Verification::Waived("its certificate is self-signed".into());
        history.record(&petasans("a.example"), &waived);
        history.retain(&[petasans("a.example")]);
        assert_eq!(history.unverified().count(), 1);
        history.retain(&[petasans("b.example")]);
        assert_eq!(history.unverified().count(), 0);
    }
}
