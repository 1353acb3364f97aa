//! The client for a mail server: sends one mail at a time and returns the result.
//!
//! A [`Session`] keeps a connection open and sends SMTP commands over it (RFC 5321). Each command
//! has a time limit. lettre's own transport is not enough: it has no deadline for a whole answer,
//! no login by OAUTHBEARER, and takes no custom verifier for certificates.
//!
//! A server may refuse something that it offers, such as a login mechanism. `Negotiation` keeps
//! track of what is left to try. `failure` interprets errors and adds advice.

mod advice;
pub(crate) mod certificate;
mod failure;
#[cfg(test)]
mod loopback_tests;
mod negotiation;
mod oauth2;
mod reply;
mod secrets;
mod stage;
mod stream;
mod timeout;
mod tls;

use std::fmt::Display;
use std::time::{Duration, Instant};

use certificate::Handshake;
use failure::{SmtpError, SmtpFault, quote_without_secrets, reply_text};
use lettre::Address;
use lettre::transport::smtp::commands::{Data, Mail, Quit, Rcpt, Rset, Starttls};
use lettre::transport::smtp::extension::{MailBodyParameter, MailParameter};
use negotiation::{LoginForm, Negotiation, login_forms};
use reply::Reply;
use stream::{Deadline, Stream};
use tls::Tls;

pub(super) use self::advice::SECTION;
use self::stage::Stage;
use crate::address;
use crate::clients::resolver::Resolver;
use crate::config::{Credential, Login, OAuth2, Relay, Secret, Security, TrustPolicy};
use crate::error::ClientError;
use crate::logging::Log;
use crate::notify::outcome::DeliveryOutcome;
use crate::state::certificates::Verification;
use crate::transport::{Message, Transport};

const QUIT_TIMEOUT: Duration = Duration::from_secs(1);

/// A server may take this many times longer to confirm a whole mail than to answer a command (RFC
/// 5321, section 4.5.3.2.6, recommends 10 minutes). If we stopped waiting too early, we would send
/// a mail again that may have arrived.
pub(super) const DATA_TIMEOUT_FACTOR: u32 = 10;

struct OutgoingMail<'a> {
    /// The envelope sender. If a server accepts the mail but can't deliver it afterwards, it
    /// notifies this address.
    from: &'a Address,
    to: &'a Address,
    text: &'a [u8],
}

/// Sends all mails of one pass that go to the same mail server. Connects when the
/// first mail is sent. Dropping the session sends QUIT, and waits up to a second for the answer.
pub(crate) struct Session {
    relay: Relay,
    resolver: Resolver,
    log: Log,
    transports: Negotiation,
    /// Created only when the first connection needs TLS, because loading the system's certificates
    /// takes time.
    tls: Option<Tls>,
    connection: Option<Connection>,
    pub handshake: Option<Handshake>,
    verification: Option<Verification>,
    hang_ups: u32,
    has_refused_for_everybody: bool,
    /// Why the server is not used again in this pass. `None` as long as it can be
    /// used.
    down: Option<ClientError>,
}

impl Session {
    pub(crate) fn new(relay: Relay, resolver: Resolver, log: Log) -> Session {
        Session {
            transports: Negotiation::new(&relay),
            relay,
            resolver,
            log,
            tls: None,
            connection: None,
            handshake: None,
            verification: None,
            hang_ups: 0,
            has_refused_for_everybody: false,
            down: None,
        }
    }

    /// Runs `work`, such as sending a mail, over the existing connection or over a new one. After a
    /// failure, tries the server's other addresses, and other EHLO names and logins. If nothing
    /// works, returns the failure that says most about the cause.
    fn with_connection<T>(
        &mut self,
        deadline: Instant,
        work: impl Fn(&mut Connection) -> Result<T, SmtpError>,
    ) -> Result<T, SmtpError> {
        let mut clearest: Option<SmtpError> = None;
        loop {
            self.connection.take_if(|connection| connection.is_over);
            let kept = self.connection.as_ref();
            let has_taken_mail = kept.map(|connection| connection.has_taken_mail);
            let failure = match self.connection(deadline).and_then(&work) {
                Ok(completion) => return Ok(completion),
                Err(failure) => failure,
            };
            if !has_taken_mail.is_some_and(|taken| failure.should_reconnect(taken)) {
                let is_about_our_name = failure.is_about_ehlo_name();
                let goes_on =
                    self.transports.discard_failed_option(&failure) && Instant::now() < deadline;
                let failure = match clearest {
                    Some(clearest) if !failure.is_more_informative_than(&clearest) => clearest,
                    _ => failure,
                };
                if !goes_on {
                    // The server refused every EHLO name, so the name is not the cause. Start the
                    // next mail with the preferred name again.
                    if is_about_our_name {
                        self.transports.name = 0;
                        self.connection = None;
                    }
                    return Err(failure);
                }
                clearest = Some(failure);
            }
            // Close this connection before opening the next one, because some servers allow only
            // one at a time.
            self.connection = None;
        }
    }

    fn connection(&mut self, deadline: Instant) -> Result<&mut Connection, SmtpError> {
        if deadline <= Instant::now() {
            let message = "not tried, its time in this run is over";
            return Err(SmtpError::new(Stage::Connect, SmtpFault::Other, message));
        }
        let mut connection = match self.connection.take() {
            Some(kept) => kept,
            None => self.connect(deadline).map_err(|mut failure| {
                let host = address::to_ascii(&self.relay.host);
                failure.may_be_other_server =
                    failure.stage <= Stage::Tls && self.resolver.has_stand_in(host);
                failure
            })?,
        };
        connection.deadline = deadline;
        Ok(self.connection.insert(connection))
    }

    /// Opens a connection that is ready for mails. TLS and the login are only used if the settings
    /// of this server require them.
    fn connect(&mut self, deadline: Instant) -> Result<Connection, SmtpError> {
        let begun = Instant::now();
        let security = self.relay.security;
        refuse_plaintext_login(&self.relay)?;
        if security != Security::None && self.tls.is_none() {
            self.tls = Some(Tls::new(&self.relay)?);
        }
        let tls = self.tls.clone();
        let wait = Deadline::new(self.relay.timeout, deadline);
        let mut connection = Connection {
            stream: self.dial(wait)?,
            timeout: self.relay.timeout,
            deadline,
            extensions: Vec::new(),
            logins: Vec::new(),
            has_taken_mail: false,
            in_transaction: false,
            is_over: false,
        };
        if let (Security::Tls, Some(tls)) = (security, &tls) {
            connection.start_tls_handshake(tls)?;
            self.record_handshake(tls, &connection);
        }
        connection.send_command(Stage::Greeting, "")?;
        connection.ehlo(&self.transports)?;
        if let (Security::Starttls, Some(tls)) = (security, &tls) {
            connection.starttls()?;
            connection.start_tls_handshake(tls)?;
            self.record_handshake(tls, &connection);
            // Send EHLO again, because the server may offer other extensions over TLS (RFC 3207,
            // section 4.2).
            connection.ehlo(&self.transports)?;
        }
        if let Some(is_optional) = self.relay.login.as_ref().map(Login::has_empty_password) {
            self.fetch_token(deadline)?;
            match connection.log_in(&mut self.transports) {
                // Some servers hang up after a failed login, so this connection is of no use.
                Err(_) if is_optional => {
                    drop(connection);
                    self.relay.login = None;
                    return self.connect(deadline);
                }
                result => result?,
            }
        }
        let place = self.relay.host_and_port();
        let took_ms = begun.elapsed().as_millis();
        self.log
            .info(format_args!("smtp {place}: connected: {took_ms} ms"));
        Ok(connection)
    }

    /// If the settings do not decide about the certificate, later connections of this session are held
    /// to what this one has shown.
    fn record_handshake(&mut self, tls: &Tls, connection: &Connection) {
        self.handshake = connection.stream.tls().and_then(Handshake::from_connection);
        if self.relay.trust != TrustPolicy::Opportunistic {
            return;
        }
        let key = self.handshake.as_ref().and_then(|it| it.key);
        self.verification = Some(match tls.waived_error() {
            Some(fault) => Verification::Waived(fault.cause_and_advice(&self.relay), key),
            None => Verification::Passed,
        });
        if !self.relay.has_secret() {
            return;
        }
        if self.verification == Some(Verification::Passed) {
            self.relay.require_certificate(TrustPolicy::VerifiedBefore);
            self.tls = None;
        } else if let Some(key) = key.filter(|it| self.relay.known_keys != [it.fingerprint]) {
            self.relay.known_keys = vec![key.fingerprint];
            self.tls = None;
        }
    }

    /// Connects to the first address that answers. Later connections try this address first.
    fn dial(&mut self, wait: Deadline) -> Result<Stream, SmtpError> {
        let addresses = &mut self.transports.addresses;
        if addresses.is_empty() {
            *addresses = stream::resolve(&self.resolver, &self.relay, &wait)?;
        }
        let (stream, peer) = Stream::dial(addresses, wait)
            .map_err(|error| SmtpError::from_io(Stage::Connect, &error))?;
        addresses.retain(|address| *address != peer);
        addresses.insert(0, peer);
        Ok(stream)
    }

    /// Fetches an access token if the server requires a login with OAuth 2. Later connections use
    /// the same token.
    fn fetch_token(&mut self, deadline: Instant) -> Result<(), SmtpError> {
        if let Some(login) = &mut self.relay.login
            && let Credential::OAuth2(source) = &login.credential
        {
            let begun = Instant::now();
            let left = deadline.saturating_duration_since(begun);
            let token = oauth2::fetch_token(&self.resolver, source, left.min(self.relay.timeout))?;
            let url = &source.token_url;
            let took_ms = begun.elapsed().as_millis();
            self.log
                .info(format_args!("token from {url}: {took_ms} ms"));
            login.credential = Credential::Token(token);
            self.transports.logins = login_forms(login);
        }
        Ok(())
    }
}

impl Transport for Session {
    fn probe(
        &mut self,
        recipients: &[&Address],
        until: Instant,
    ) -> Result<Vec<DeliveryOutcome>, ClientError> {
        if recipients.is_empty() {
            let connected = self.with_connection(until, |_| Ok(()));
            connected.map_err(|failure| failure.to_client_error(&self.relay))?;
        }
        let from = &self.relay.from.email.clone();
        let mut outcomes = Vec::new();
        for to in recipients {
            let text = b"";
            let mail = OutgoingMail { from, to, text };
            let answer =
                self.with_connection(until, |connection| connection.probe_recipient(&mail));
            let outcome = match answer {
                Ok(answer) => DeliveryOutcome::Sent(reply_text(&answer)),
                Err(failure) => failure.to_outcome(&self.relay),
            };
            match outcome {
                DeliveryOutcome::TransportDown(cause) => return Err(cause),
                outcome => outcomes.push(outcome),
            }
        }
        Ok(outcomes)
    }

    /// Sends one mail. Each step may take `relay.timeout`, and the mail must be sent before
    /// `until`. Only the wait for the final answer may take longer, until `message.answer_by`.
    ///
    /// After a [`TransportDown`](DeliveryOutcome::TransportDown) or a missing answer, the server is
    /// not used again in this pass: all later calls return `TransportDown` at once.
    fn send(&mut self, message: Message<'_>, until: Instant) -> DeliveryOutcome {
        self.has_refused_for_everybody = false;
        if let Some(down) = &self.down {
            return DeliveryOutcome::TransportDown(down.clone());
        }
        let text = match (message.mail)() {
            Ok(text) => text,
            Err(error) => return DeliveryOutcome::Refused(ClientError::from(format!("{error:#}"))),
        };
        let mail = OutgoingMail {
            from: &self.relay.from.email.clone(),
            to: message.to,
            text: &text,
        };
        let answer_by = message.answer_by;
        let answer = self.with_connection(until, |server| server.send_mail(&mail, answer_by));
        let failure = match answer {
            Ok(answer) => {
                return DeliveryOutcome::Sent(quote_without_secrets(
                    &answer,
                    self.relay.login.as_ref(),
                ));
            }
            Err(failure) => failure,
        };
        self.has_refused_for_everybody = !failure.is_about_recipient();
        self.hang_ups += u32::from(failure.is_hang_up());
        // Stop using a server that does not answer, or that has closed the connection twice. The
        // next mails would probably fail in the same way, and some could arrive twice. If the
        // server has closed the connection only once, this mail may be the cause, and the next one
        // may succeed.
        let is_hopeless =
            failure.cause == SmtpFault::Silence || (failure.is_hang_up() && self.hang_ups > 1);
        let outcome = failure.to_outcome(&self.relay);
        if is_hopeless || matches!(outcome, DeliveryOutcome::TransportDown(_)) {
            self.down = Some(failure.to_client_error(&self.relay));
        }
        outcome
    }

    fn has_refused_for_everybody(&self) -> bool {
        self.has_refused_for_everybody
    }

    fn verification(&self) -> Option<&Verification> {
        self.verification.as_ref()
    }
}

/// Fetches an access token for a server that is not reached by SMTP. It fails as a login does.
pub(super) fn fetch_token(
    resolver: &Resolver,
    relay: &Relay,
    source: &OAuth2,
    time: Duration,
) -> Result<Secret, ClientError> {
    oauth2::fetch_token(resolver, source, time).map_err(|it| it.to_client_error(relay))
}

fn refuse_plaintext_login(relay: &Relay) -> Result<(), SmtpError> {
    if relay.login.is_none() || relay.security != Security::None || relay.allow_plain_login {
        return Ok(());
    }
    let message = "without TLS the login would be readable on the way, so it was not sent";
    let advice = r#"set {smtp}.security to "starttls" or "tls", or {smtp}.allow_plain_login = true if the way to it is trusted"#;
    Err(SmtpError::new(Stage::Login, SmtpFault::Other, message).with_advice(advice))
}

/// A connection to the server, over which we send SMTP commands. Dropping it sends QUIT if the
/// connection is still usable.
struct Connection {
    stream: Stream,
    timeout: Duration,
    deadline: Instant,
    extensions: Vec<String>,
    logins: Vec<String>,
    has_taken_mail: bool,
    in_transaction: bool,
    /// Set if the connection can't be used again. Either the server has closed it, or a late answer
    /// to an earlier command may still arrive.
    is_over: bool,
}

impl Connection {
    fn ehlo(&mut self, transports: &Negotiation) -> Result<(), SmtpError> {
        let answer =
            self.send_command(Stage::Ehlo, transports.ehlo_name(self.stream.local_ip()))?;
        self.extensions = answer.lines.into_iter().skip(1).collect();
        // Also accept `AUTH=PLAIN`. A few servers still send this old form instead of `AUTH PLAIN`
        // (RFC 2554).
        let logins = self
            .extensions
            .iter()
            .filter_map(|line| {
                let (keyword, logins) = line.trim().split_once([' ', '\t', '='])?;
                keyword.eq_ignore_ascii_case("AUTH").then_some(logins)
            })
            .collect::<Vec<_>>()
            .join(" ")
            .to_ascii_uppercase();
        // If this answer lists no logins, keep the earlier list, because some servers list the
        // logins only before STARTTLS.
        if !logins.is_empty() {
            self.logins = logins.split_whitespace().map(str::to_owned).collect();
        }
        Ok(())
    }

    fn starttls(&mut self) -> Result<(), SmtpError> {
        if self.extension("STARTTLS").is_none() {
            return Err(SmtpError::no_starttls(&self.extensions));
        }
        self.send_command(Stage::Starttls, Starttls)?;
        // Fail if more text follows the answer to STARTTLS. An attacker may have inserted it, and
        // we would take it for an answer that came over TLS (CVE-2011-0411).
        self.expect_silence(
            Stage::Starttls,
            "the server sent more than its answer to STARTTLS, before TLS protects what it says",
        )
    }

    fn start_tls_handshake(&mut self, tls: &Tls) -> Result<(), SmtpError> {
        self.restart_timer();
        self.stream.start_tls(tls).map_err(|error| {
            self.is_over = true;
            SmtpError::from_io(Stage::Tls, &error)
        })
    }

    /// Tries one login mechanism after another. If all are refused, returns the first refusal.
    fn log_in(&mut self, transports: &mut Negotiation) -> Result<(), SmtpError> {
        let mut refusal: Option<SmtpError> = None;
        let offers_starttls = self.extension("STARTTLS").is_some();
        while let Some(login) = transports.next_login_form(&self.logins, offers_starttls)? {
            let Err(failure) = self.try_login(&login) else {
                return Ok(());
            };
            match refusal {
                // The server has closed the connection instead of accepting a second login. The
                // caller tries the next login over a new connection.
                Some(refusal) if failure.is_hang_up() => return Err(refusal),
                _ => transports.discard_login_form(&login, &failure, &self.logins),
            }
            let first = refusal.unwrap_or(failure);
            if self.is_over {
                return Err(first);
            }
            refusal = Some(first);
        }
        // If `refusal` is `None`, all logins were refused over an earlier connection. Do not repeat
        // them, because that may lock the account.
        let refused = || {
            SmtpError::new(
                Stage::Login,
                SmtpFault::Other,
                "refused earlier in this run",
            )
        };
        Err(refusal.unwrap_or_else(refused))
    }

    fn try_login(&mut self, login: &LoginForm) -> Result<(), SmtpError> {
        let mut question = String::new();
        for line in &login.lines {
            let answer = self.send_command(Stage::Login, format_args!("{line}\r\n"))?;
            if !answer.is_intermediate() {
                return Ok(());
            }
            question = answer.lines.concat();
        }
        if let Some(end) = login.end {
            let refused = self.send_command(Stage::Login, format_args!("{end}\r\n"));
            refused.map_err(|failure| failure.after_reply(&oauth2::decode_challenge(&question)))?;
        }
        // The server still waits for the answer to a question about the login, and would take QUIT
        // for that answer. So do not use the connection again.
        self.is_over = true;
        let message = "the server asks for more than name and password";
        Err(SmtpError::new(Stage::Login, SmtpFault::Garbled, message))
    }

    fn send_mail(&mut self, mail: &OutgoingMail, answer_by: Instant) -> Result<String, SmtpError> {
        self.send_envelope(mail)?;
        self.send_command(Stage::Data, Data)?;
        self.expect_silence(Stage::Data, UNASKED)?;
        let text = dot_stuff(mail.text);
        self.restart_timer();
        if let Err(error) = self.stream.write_all(&text) {
            self.is_over = true;
            return Err(match self.stream.read_reply() {
                // The server stopped reading the mail, but has sent an answer that explains why.
                Ok(answer) if !answer.is_positive() => {
                    SmtpError::from_reply(Stage::EndOfData, &answer, &self.logins)
                }
                _ => SmtpError::from_io(Stage::Text, &error),
            });
        }
        let patience = Deadline::new(self.timeout * DATA_TIMEOUT_FACTOR, answer_by);
        self.stream.set_deadline(patience);
        let answer = self.read_reply(Stage::EndOfData)?;
        self.has_taken_mail = true;
        self.in_transaction = false;
        Ok(reply_text(&answer))
    }

    /// Asks whether the server would accept a mail, and cancels the transaction without sending a
    /// text.
    fn probe_recipient(&mut self, mail: &OutgoingMail) -> Result<Reply, SmtpError> {
        let answer = self.send_envelope(mail);
        // RSET cancels the transaction. If it fails, the server's answer about the recipient is
        // still valid.
        if !self.is_over {
            self.in_transaction = self.send_command(Stage::Rset, Rset).is_err();
        }
        answer
    }

    /// Sends MAIL with the sender, and RCPT with the recipient. Returns the answer to RCPT.
    fn send_envelope(&mut self, mail: &OutgoingMail) -> Result<Reply, SmtpError> {
        if self.in_transaction {
            self.send_command(Stage::Rset, Rset)?;
        }
        let from = self.envelope_address(mail.from).map_err(|why| {
            SmtpError::new(Stage::Mail, SmtpFault::Other, why)
                .with_advice("choose another {smtp}.from")
        })?;
        let to = self
            .envelope_address(mail.to)
            .map_err(|why| SmtpError::new(Stage::Rcpt, SmtpFault::Reply(550), why))?;
        let parameters = self.mail_parameters(mail)?;
        // An address that is not ASCII may be sent only with SMTPUTF8 (RFC 6531, section 3.4).
        let mut needed = parameters.clone();
        needed.retain(|it| *it == MailParameter::SmtpUtfEight);
        self.in_transaction = true;
        match self.send_command(Stage::Mail, Mail::new(Some(from.clone()), parameters)) {
            // Repeat MAIL without the optional parameters, because some servers refuse one although
            // they offer it.
            Err(failure) if matches!(failure.cause, SmtpFault::Reply(501 | 504 | 555)) => {
                self.send_command(Stage::Mail, Mail::new(Some(from), needed))?;
            }
            answer => drop(answer?),
        }
        self.send_command(Stage::Rcpt, Rcpt::new(to, Vec::new()))
    }

    /// Returns the address with its domain in ASCII, or an error if the server can't accept the
    /// address.
    fn envelope_address(&self, address: &Address) -> Result<Address, String> {
        // Refuse control characters, because the server would take the text after a line end for
        // another command.
        if address.to_string().contains(char::is_control) {
            return Err(format!("{address}: control character in the address"));
        }
        if !address.user().is_ascii() && self.extension("SMTPUTF8").is_none() {
            return Err(format!(
                "{address} is not ASCII and the server offers no SMTPUTF8"
            ));
        }
        address::to_ascii_address(address).ok_or_else(|| format!("{address}: no domain name"))
    }

    /// Returns the parameters for the MAIL command: SMTPUTF8, BODY and SIZE (RFC 6531, RFC 6152,
    /// RFC 1870). Fails if the mail is larger than the server allows.
    fn mail_parameters(&self, mail: &OutgoingMail) -> Result<Vec<MailParameter>, SmtpError> {
        let mut parameters = Vec::new();
        if !(mail.from.user().is_ascii() && mail.to.user().is_ascii()) {
            parameters.push(MailParameter::SmtpUtfEight);
        }
        if !mail.text.is_ascii() && self.extension("8BITMIME").is_some() {
            parameters.push(MailParameter::Body(MailBodyParameter::EightBitMime));
        }
        if let Some(limit) = self.extension("SIZE") {
            let size = mail.text.len();
            // SIZE without a number, or with 0, means that there is no limit.
            if let Ok(limit @ 1..) = limit.trim().parse::<usize>()
                && size > limit
            {
                let message =
                    format!("the mail has {size} bytes and the server takes at most {limit}");
                return Err(SmtpError::new(Stage::Mail, SmtpFault::Reply(552), message));
            }
            parameters.push(MailParameter::Size(size));
        }
        Ok(parameters)
    }

    fn extension(&self, keyword: &str) -> Option<&str> {
        self.extensions.iter().find_map(|line| {
            let line = line.trim();
            let (first, rest) = line.split_once([' ', '\t']).unwrap_or((line, ""));
            first.eq_ignore_ascii_case(keyword).then_some(rest)
        })
    }

    fn restart_timer(&mut self) {
        self.stream
            .set_deadline(Deadline::new(self.timeout, self.deadline));
    }

    fn send_command(&mut self, stage: Stage, text: impl Display) -> Result<Reply, SmtpError> {
        self.expect_silence(stage, UNASKED)?;
        self.restart_timer();
        if let Err(error) = self.stream.write_all(text.to_string().as_bytes()) {
            self.is_over = true;
            return Err(SmtpError::from_io(stage, &error));
        }
        self.read_reply(stage)
    }

    /// Reads an answer, and checks that its code is possible at this stage. A code of 3xx asks for
    /// more input, so it is only possible after DATA and during the login.
    fn read_reply(&mut self, stage: Stage) -> Result<Reply, SmtpError> {
        let is_asked = stage == Stage::Data;
        let answer = match self.stream.read_reply() {
            Ok(answer) if !answer.is_positive() => {
                Err(SmtpError::from_reply(stage, &answer, &self.logins))
            }
            Ok(answer) if stage != Stage::Login && answer.is_intermediate() != is_asked => {
                let message = format!("unexpected answer: {}", reply_text(&answer));
                Err(SmtpError::new(stage, SmtpFault::Garbled, message))
            }
            Ok(answer) => Ok(answer),
            Err(error) => Err(SmtpError::from_io(stage, &error)),
        };
        self.is_over = answer
            .as_ref()
            .is_err_and(|failure| !matches!(failure.cause, SmtpFault::Reply(code) if code != 421));
        answer
    }

    /// Fails if the server has sent text that no command asked for. Otherwise we would take this
    /// text for the answer to the next command.
    fn expect_silence(&mut self, stage: Stage, otherwise: &str) -> Result<(), SmtpError> {
        let unread = self.stream.unread();
        if unread.is_empty() {
            return Ok(());
        }
        self.is_over = true;
        let message = format!("{otherwise}: {}", String::from_utf8_lossy(unread));
        Err(SmtpError::new(stage, SmtpFault::Garbled, message))
    }
}

const UNASKED: &str = "the server spoke unasked";

impl Drop for Connection {
    fn drop(&mut self) {
        if !self.is_over {
            self.stream
                .set_deadline(Deadline::new(QUIT_TIMEOUT, Instant::now() + QUIT_TIMEOUT));
            if self.stream.write_all(Quit.to_string().as_bytes()).is_ok() {
                let _ = self.stream.read_reply();
            }
        }
    }
}

/// Encodes the text of a mail for the DATA command (RFC 5321, section 4.5.2). Every line ends with
/// CRLF. A line with a single dot marks the end of the mail, so a dot at the beginning of any other
/// line is doubled.
///
/// Removes all CRs that are not part of a CRLF. Some servers would take them for line ends, and
/// could find the end of the mail too early.
fn dot_stuff(message: &[u8]) -> Vec<u8> {
    let mut data = Vec::with_capacity(message.len() + 64);
    let lines = message.strip_suffix(b"\n").unwrap_or(message);
    for line in lines.split(|byte| *byte == b'\n') {
        let mut line = line.iter().filter(|byte| **byte != b'\r').peekable();
        if line.peek() == Some(&&b'.') {
            data.push(b'.');
        }
        data.extend(line);
        data.extend_from_slice(b"\r\n");
    }
    data.extend_from_slice(b".\r\n");
    data
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_ends_with_a_single_dot_and_hides_all_others() {
        for (message, data) in [
            ("a\r\n", "a\r\n.\r\n"),
            ("a", "a\r\n.\r\n"),
            ("a\r\n\r\n", "a\r\n\r\n.\r\n"),
            (".\r\n..\r\nx.\r\n.y\r\n", "..\r\n...\r\nx.\r\n..y\r\n.\r\n"),
            // A CR or LF alone must not lead to an early end of the mail.
            ("a\n.\nb\r.\rc", "a\r\n..\r\nb.c\r\n.\r\n"),
            ("a\n\r.\r\n", "a\r\n..\r\n.\r\n"),
            ("", "\r\n.\r\n"),
        ] {
            let made = dot_stuff(message.as_bytes());
            assert_eq!(String::from_utf8_lossy(&made), data, "{message:?}");
        }
    }
}
