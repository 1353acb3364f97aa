//! The settings of one mail server.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use lettre::message::Mailbox;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};

use super::duration;
use super::fingerprint::Fingerprint;
use super::login::Login;
use super::value;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Protocol {
    #[default]
    Smtp,
    /// Microsoft Graph.
    Graph,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Security {
    #[default]
    Starttls,
    Tls,
    None,
}

impl Security {
    /// Returns the usual port: 587 with STARTTLS (RFC 6409), 465 with TLS from the first byte (RFC
    /// 8314), and 25 without encryption.
    pub(crate) fn default_port(self) -> u16 {
        match self {
            Security::Starttls => 587,
            Security::Tls => 465,
            Security::None => 25,
        }
    }
}

/// Where [`Relay::verify`] comes from, and whether it may change.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum TrustPolicy {
    #[default]
    Configured,
    /// PetaSAN's server, if the configuration says nothing about certificates. Its certificate is
    /// verified, but an invalid one will do if it has one of the [`Relay::known_keys`].
    Opportunistic,
    /// Such a server after it has shown a valid certificate.
    VerifiedBefore,
    /// Such a server if the state, which says whether it has shown one, can't be read.
    HistoryUnreadable,
}

/// A mail server from `[smtp]`, from `[[smtp.relay]]` or from PetaSAN's settings.
#[derive(Debug, Clone, Deserialize)]
pub struct Relay {
    #[serde(skip)]
    pub section: String,
    pub protocol: Protocol,
    pub host: String,
    pub port: u16,
    pub security: Security,
    #[serde(deserialize_with = "deserialize_sender")]
    pub from: Mailbox,
    #[serde(skip)]
    pub login: Option<Login>,
    pub allow_plain_login: bool,
    /// Set if `login` is `None` because PetaSAN's password would go to another host without TLS.
    #[serde(skip)]
    pub is_login_withheld: bool,
    /// A PEM file with certificate authorities to trust in addition to those of the system.
    pub ca_file: Option<PathBuf>,
    pub verify: bool,
    #[serde(skip)]
    pub trust: TrustPolicy,
    /// The files that list the servers which have shown a valid certificate. Only the first one is
    /// written. Empty if the configuration decides about the certificate.
    #[serde(skip)]
    pub verified_lists: Vec<PathBuf>,
    /// The keys to which the password may go without a valid certificate. `None` before the first
    /// login, at which any will do.
    #[serde(skip)]
    pub known_keys: Option<BTreeSet<Fingerprint>>,
    /// The time limit for each answer of the server. When the server has received a whole mail, it
    /// may take ten times as long to answer.
    #[serde(with = "duration")]
    pub timeout: Duration,
    /// The host name to send in EHLO. If this is `None`, petanotify sends the name of the machine,
    /// or else the domain of the sender.
    pub hello: Option<String>,
}

fn deserialize_sender<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Mailbox, D::Error> {
    value::parse_mailbox(&String::deserialize(deserializer)?).map_err(D::Error::custom)
}

impl Relay {
    /// Returns whether the login has a password or token, which a false server could steal.
    pub(crate) fn has_secret(&self) -> bool {
        self.login
            .as_ref()
            .is_some_and(|it| !it.has_empty_password())
    }

    /// Returns whether only the server's key protects the password.
    pub(crate) fn is_trusted_by_key(&self) -> bool {
        self.trust == TrustPolicy::Opportunistic && self.has_secret()
    }

    pub(crate) fn require_certificate(&mut self, reason: TrustPolicy) {
        self.verify = true;
        self.trust = reason;
    }

    pub(crate) fn host_and_port(&self) -> String {
        let Relay { host, port, .. } = self;
        if host.contains(':') && !host.starts_with('[') {
            format!("[{host}]:{port}")
        } else {
            format!("{host}:{port}")
        }
    }
}

#[cfg(test)]
impl Relay {
    pub(crate) fn example() -> Relay {
        Relay {
            section: "smtp".to_owned(),
            protocol: Protocol::Smtp,
            host: "mail.example.org".to_owned(),
            port: 25,
            security: Security::None,
            from: Mailbox::new(
                None,
                lettre::Address::new_dangerous("storage", "example.org"),
            ),
            login: None,
            allow_plain_login: false,
            is_login_withheld: false,
            ca_file: None,
            verify: true,
            trust: TrustPolicy::Configured,
            verified_lists: Vec::new(),
            known_keys: None,
            timeout: Duration::from_secs(30),
            hello: None,
        }
    }
}
