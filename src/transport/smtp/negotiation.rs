//! Lists what can be tried when sending mail through a server: its addresses, the names that
//! petanotify can give in EHLO, and the login mechanisms. What the server has refused is removed
//! from these lists.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rustls::pki_types::DnsName;

use super::failure::{SmtpError, SmtpFault};
use super::oauth2;
use super::secrets::{encoded_password, encoded_token};
use super::stage::Stage;
use crate::address::to_ascii;
use crate::config::{Credential, Login, Relay, Security};

/// The maximum length of a command in bytes, without CRLF (RFC 5321, section 4.5.3.1.4). If the
/// login data does not fit into the AUTH command, it is sent in a separate line (RFC 4954, section
/// 4).
const MAX_COMMAND_BYTES: usize = 510;

pub(super) struct Negotiation {
    /// The server's addresses. The first one is in use, or will be tried next.
    pub(super) addresses: Vec<SocketAddr>,
    /// The address that we stopped using, because the machine there answered but accepted no mail.
    /// `None` if there is no such address.
    left: Option<SocketAddr>,
    /// The names that we can use for ourselves in EHLO, the preferred one first.
    pub(super) names: Vec<String>,
    /// The index in `names` of the name to use in EHLO. If it is past the last name, EHLO contains
    /// our IP address instead.
    pub(super) name: usize,
    /// Set if we need neither a login nor STARTTLS for this server. Only then can we greet an old
    /// server with HELO in place of EHLO, because HELO allows neither.
    may_use_helo: bool,
    uses_helo: bool,
    has_tls: bool,
    pub(super) logins: Vec<LoginForm>,
}

#[derive(Debug, Clone)]
pub(super) struct LoginForm {
    mechanism: &'static str,
    /// The AUTH command, followed by our answers to the server's questions. We send the same
    /// answers whatever the server asks.
    pub(super) lines: Vec<String>,
    /// What we send after the server has refused a token. The server waits for this line before it
    /// ends the login. `None` for passwords.
    pub(super) end: Option<&'static str>,
    is_refused: bool,
}

impl Negotiation {
    pub(super) fn new(relay: &Relay) -> Negotiation {
        let machine = rustix::system::uname();
        Negotiation {
            addresses: Vec::new(),
            left: None,
            names: ehlo_names(relay, &machine.nodename().to_string_lossy()),
            name: 0,
            may_use_helo: relay.login.as_ref().is_none_or(Login::has_empty_password)
                && relay.security != Security::Starttls,
            uses_helo: false,
            has_tls: relay.security != Security::None,
            logins: relay.login.as_ref().map_or_else(Vec::new, login_forms),
        }
    }

    /// Returns the EHLO or HELO command. If none of our names is left to try, the command contains
    /// our IP address, `own` (RFC 5321, section 4.1.4).
    pub(super) fn ehlo_name(&self, own: Option<IpAddr>) -> String {
        let verb = if self.uses_helo { "HELO" } else { "EHLO" };
        let name = self.names.get(self.name).cloned().unwrap_or_else(|| {
            match own.map_or(Ipv4Addr::LOCALHOST.into(), |own| own.to_canonical()) {
                IpAddr::V4(own) => format!("[{own}]"),
                IpAddr::V6(own) => format!("[IPv6:{own}]"),
            }
        });
        format!("{verb} {name}\r\n")
    }

    /// Returns the next login that the server has not refused yet, or `None`. Logins whose
    /// mechanism is in `offered` come first.
    ///
    /// # Errors
    /// The server offers none of the mechanisms that we can use.
    pub(super) fn next_login_form(
        &mut self,
        offered: &[String],
        offers_starttls: bool,
    ) -> Result<Option<LoginForm>, SmtpError> {
        let is_offered = |form: &LoginForm| offered.iter().any(|offered| offered == form.mechanism);
        if self.logins.iter().any(is_offered) {
            self.logins.sort_by_key(|form| !is_offered(form));
            return Ok(self.logins.iter().find(|form| !form.is_refused).cloned());
        }
        let failure = |message: &str| SmtpError::new(Stage::Login, SmtpFault::Other, message);
        if offered.is_empty() {
            return Err(failure("the server offers no login (AUTH)").with_advice(
                "set no {smtp}.username if this server needs none; many offer a login only with TLS ({smtp}.security)",
            ));
        }
        let mut usable: Vec<&str> = self.logins.iter().map(|form| form.mechanism).collect();
        usable.dedup();
        let unusable = failure(&format!(
            "the server offers only {}, and {} are what can be used",
            offered.join(" "),
            usable.join(" and ")
        ));
        Err(if self.has_tls || !offers_starttls {
            unusable.with_advice(
                "let the server accept this machine without a login and set no {smtp}.username, or send through a local Postfix that can log in there",
            )
        } else {
            unusable
                .with_advice(r#"many offer them only with TLS: set {smtp}.security = "starttls""#)
        })
    }

    /// Marks a failed login as refused, and also all logins that would fail for the same reason.
    /// Refused logins are not tried again.
    pub(super) fn discard_login_form(
        &mut self,
        failed: &LoginForm,
        failure: &SmtpError,
        offered: &[String],
    ) {
        for form in &mut self.logins {
            let is_offered = offered.iter().any(|offered| offered == form.mechanism);
            form.is_refused |= match failure.cause {
                // The codes 500 to 504 mean that the server does not understand this form of the
                // login. Another form may work, even with a mechanism that the server does not
                // offer. So mark only this form.
                SmtpFault::Reply(500..=504) => form.lines == failed.lines,
                // The server refused the password or token, and may lock the account after too many
                // attempts. So try a password again only with another mechanism that the server
                // offers, and never try a token again.
                SmtpFault::Reply(421 | 505..) | SmtpFault::Lost => {
                    form.mechanism == failed.mechanism || form.end.is_some() || !is_offered
                }
                _ => true,
            };
        }
    }

    /// Decides what to do differently after a failure, for example to use another address, another
    /// name for EHLO or another login. Returns whether anything is left to try over a new
    /// connection.
    pub(super) fn discard_failed_option(&mut self, failure: &SmtpError) -> bool {
        let has_login = self.logins.iter().any(|form| !form.is_refused);
        let may_say_helo = self.may_use_helo && !self.uses_helo;
        match (failure.stage, failure.cause) {
            (Stage::Greeting | Stage::Tls, _) if self.addresses.len() > 1 => {
                self.addresses.remove(0);
            }
            // Try HELO next. Some servers do not know EHLO, and a few close the connection after an
            // unknown command (RFC 1869, section 4.7).
            (Stage::Ehlo, SmtpFault::Reply(500 | 502) | SmtpFault::Lost) if may_say_helo => {
                self.uses_helo = true;
            }
            // Try our next name for EHLO. Many servers complain about the name only in their answer
            // to RCPT, and some refuse any name in their own domain.
            _ if failure.is_about_ehlo_name() && self.name < self.names.len() => self.name += 1,
            (Stage::Ehlo, SmtpFault::Reply(500..)) if self.name + 1 < self.names.len() => {
                self.name += 1;
            }
            (Stage::Login, SmtpFault::Reply(_) | SmtpFault::Lost) if has_login => {}
            _ => return self.try_next_address(failure),
        }
        true
    }

    /// Switches to the server's next address if the machine at the current one answered but
    /// accepted no mail. Returns whether it has switched.
    ///
    /// Switches only once, because a provider that delays our mail does so on all its machines.
    /// Postfix has a similar limit (`smtp_mx_session_limit`). If the other machine fails as well,
    /// the next mail goes to the first address again.
    fn try_next_address(&mut self, failure: &SmtpError) -> bool {
        match self.left {
            None if failure.may_be_host_specific() && self.addresses.len() > 1 => {
                for form in &mut self.logins {
                    form.is_refused = false;
                }
                self.left = Some(self.addresses.remove(0));
                true
            }
            Some(first) if !self.addresses.contains(&first) => {
                self.addresses.insert(0, first);
                false
            }
            _ => false,
        }
    }
}

/// Returns our names for EHLO, the preferred one first. If the settings contain a name, returns
/// only that one. Otherwise returns the machine's name and the domain of the sender's address.
///
/// Leaves out names without a domain, such as `node1`, because many servers refuse them.
fn ehlo_names(relay: &Relay, machine: &str) -> Vec<String> {
    if let Some(name) = &relay.hello {
        return vec![name.clone()];
    }
    let machine = machine.strip_suffix('.').unwrap_or(machine).to_owned();
    let sender = to_ascii(relay.from.email.domain());
    let is_full = |name: &String| name.contains('.') && DnsName::try_from(name.as_str()).is_ok();
    let mut names: Vec<String> = [Some(machine), sender].into_iter().flatten().collect();
    names.retain(is_full);
    names.dedup();
    names
}

pub(super) fn login_forms(login: &Login) -> Vec<LoginForm> {
    let form = |mechanism, end, lines: &[&str]| LoginForm {
        mechanism,
        lines: lines.iter().map(|line| (*line).to_owned()).collect(),
        end,
        is_refused: false,
    };
    let name = &login.username;
    let mut forms = match &login.credential {
        // Use PLAIN (RFC 4616) or LOGIN. LOGIN is not a standard, but some servers support no other
        // mechanism.
        Credential::Password(password) => {
            let [both, password] = encoded_password(name, password.reveal());
            let name = STANDARD.encode(name);
            vec![
                // Some servers ask for the name and the password again, although the AUTH command
                // already contains them. So the first form sends them a second time.
                form("PLAIN", None, &[&format!("AUTH PLAIN {both}"), &both]),
                form("PLAIN", None, &["AUTH PLAIN", &both]),
                form("LOGIN", None, &["AUTH LOGIN", &name, &password]),
            ]
        }
        Credential::Token(token) => {
            let tokens = encoded_token(name, token.reveal());
            oauth2::MECHANISMS
                .into_iter()
                .zip(tokens)
                .flat_map(|((mechanism, end), answer)| {
                    let command = format!("AUTH {mechanism}");
                    [
                        form(mechanism, Some(end), &[&format!("{command} {answer}")]),
                        form(mechanism, Some(end), &[&command, &answer]),
                    ]
                })
                .collect()
        }
        Credential::OAuth2(_) => Vec::new(),
    };
    forms.retain(|it| it.lines[0].len() <= MAX_COMMAND_BYTES);
    forms
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn name_for_ehlo_is_a_full_one() {
        let mut relay = Relay::example();
        for (machine, names) in [
            ("node1.a.example", "node1.a.example example.org"),
            ("node1.a.example.", "node1.a.example example.org"),
            ("example.org", "example.org"),
            ("node1", "example.org"),
            ("", "example.org"),
            ("-node.example", "example.org"),
            ("10.0.0.1", "example.org"),
            ("a\r\nQUIT.example", "example.org"),
        ] {
            assert_eq!(
                super::ehlo_names(&relay, machine).join(" "),
                names,
                "{machine}"
            );
        }
        relay.from = "root@node1".parse().unwrap();
        assert!(ehlo_names(&relay, "node1").is_empty());
        relay.hello = Some("node1".to_owned());
        assert_eq!(ehlo_names(&relay, "a.example"), ["node1"]);
    }
}
