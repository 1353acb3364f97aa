//! Decides what a failure of the mail server means: whether to repeat this mail, whether to send
//! the other mails, and which advice to show.

use std::io::{self, ErrorKind};
use std::time::Duration;

use super::advice::{self, ACCEPT_ANY, Advice, Refusal, SECTION, WrongLoginSign, contains_any};
use super::reply::Reply;
use super::secrets::mask_secrets;
use super::stage::Stage;
use super::timeout::Timeout;
use crate::clients::certificates::{TlsFault, classify_tls_error};
use crate::clients::resolver::STAND_IN_ADVICE;
use crate::config::{Login, Relay, Security, TrustPolicy};
use crate::error::ClientError;
use crate::notify::outcome::DeliveryOutcome;
use crate::text::truncate;
use crate::timing::LOGIN_PAUSE;

const MAX_MESSAGE_CHARS: usize = 400;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SmtpFault {
    /// The server refused a command with this code. 4xx means a temporary problem, and 5xx a
    /// permanent one. If the server sends 5xx, but its text describes a temporary problem such as a
    /// full mailbox, the code here is 450.
    ///
    /// Also used if we know in advance that the server would refuse, for example because the mail
    /// is too large.
    Reply(u16),
    /// The connection failed or was closed.
    Lost,
    Silence,
    /// The answer is not an SMTP reply, or its code makes no sense at this stage.
    Garbled,
    Tls(TlsFault),
    /// Another cause, for example that the server does not offer STARTTLS. All other mails would
    /// fail for the same reason.
    Other,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SmtpError {
    pub(super) stage: Stage,
    pub(super) cause: SmtpFault,
    message: String,
    /// Advice for exactly this failure. If this is `None`, the function `hint` chooses the advice.
    advice: Option<String>,
    offers_login: bool,
    /// Set if the server was silent for its whole timeout, and not only until the run had to end.
    has_had_full_timeout: bool,
    /// Set if the address is a remembered one, and TLS has not shown whose it is now.
    pub(super) may_be_other_server: bool,
    /// The pause that the token service has asked for.
    pub(super) pause: Duration,
}

impl SmtpError {
    pub(super) fn new(stage: Stage, cause: SmtpFault, message: impl Into<String>) -> SmtpError {
        SmtpError {
            stage,
            cause,
            message: message.into(),
            advice: None,
            offers_login: false,
            has_had_full_timeout: false,
            may_be_other_server: false,
            pause: Duration::ZERO,
        }
    }

    /// In `advice`, [`SECTION`] stands for the section with the server's settings.
    pub(super) fn with_advice(self, advice: impl Into<String>) -> SmtpError {
        let advice = Some(advice.into());
        SmtpError { advice, ..self }
    }

    pub(super) fn after_reply(mut self, text: &str) -> SmtpError {
        self.message = format!("{}, after {text}", self.message);
        self
    }

    /// Creates the failure for a server that does not offer STARTTLS. `extensions` are the lines of
    /// its answer to EHLO.
    pub(super) fn no_starttls(extensions: &[String]) -> SmtpError {
        // Cisco's firewalls hide STARTTLS: they replace the line `250-STARTTLS`, for example by
        // `250-XXXXXXXA`.
        let is_hidden = extensions.iter().any(|line| line.starts_with("XXXX"));
        let advice = if is_hidden {
            "a firewall on the way hides it: switch off its inspection of SMTP (on Cisco's: no inspect esmtp)"
        } else {
            r#"set {smtp}.security = "tls" if it has a port for that (465), or "none" if the way to it is trusted"#
        };
        let message = "not offered by the server";
        SmtpError::new(Stage::Starttls, SmtpFault::Other, message).with_advice(advice)
    }

    /// Creates the failure for an answer that refuses a command. `logins` are the login mechanisms
    /// that the server offers.
    ///
    /// If the text describes a temporary problem, the failure counts as temporary, even if the code
    /// is 5xx.
    pub(super) fn from_reply(stage: Stage, answer: &Reply, logins: &[String]) -> SmtpError {
        let message = reply_text(answer);
        let is_of_size = contains_any(&message, "size |length |big |large ");
        let code = if stage > Stage::Rset && contains_any(&message, TRANSIENT) && !is_of_size {
            answer.code.min(450)
        } else {
            answer.code
        };
        SmtpError {
            offers_login: !logins.is_empty(),
            ..SmtpError::new(stage, SmtpFault::Reply(code), message)
        }
    }

    pub(super) fn from_io(stage: Stage, error: &io::Error) -> SmtpError {
        use ErrorKind::{InvalidData, TimedOut, UnexpectedEof};
        if let Some(error) = error.get_ref().and_then(|inner| inner.downcast_ref()) {
            let (fault, message) = classify_tls_error(error);
            return SmtpError::new(stage, SmtpFault::Tls(fault), message);
        }
        match error.kind() {
            UnexpectedEof => {
                SmtpError::new(stage, SmtpFault::Lost, "the server closed the connection")
            }
            TimedOut => SmtpError {
                has_had_full_timeout: matches!(Timeout::of(error), Some(Timeout::NoAnswer(_))),
                ..SmtpError::new(stage, SmtpFault::Silence, error.to_string())
            },
            InvalidData => SmtpError::new(stage, SmtpFault::Garbled, error.to_string()),
            _ => SmtpError::new(stage, SmtpFault::Lost, strip_os_error_code(error)),
        }
    }

    /// Returns whether the connection can't be used again. This applies to a lost connection, an
    /// incomprehensible answer, a TLS error, and the code 421, with which a server announces that
    /// it closes the connection (RFC 5321, section 3.8).
    pub(super) fn is_hang_up(&self) -> bool {
        use SmtpFault::{Garbled, Lost, Reply, Tls};
        matches!(self.cause, Lost | Garbled | Tls(_) | Reply(421))
    }

    /// Returns whether to repeat a mail over a new connection after it has failed over an old one.
    /// For example, the server may have closed the old connection because nothing was sent for some
    /// time.
    ///
    /// `has_taken_mail` is set if the server has accepted an earlier mail over the old connection.
    pub(super) fn should_reconnect(&self, has_taken_mail: bool) -> bool {
        match self.stage {
            Stage::Rset => self.cause != SmtpFault::Silence,
            // Some servers accept only a limited number of mails over one connection, and answer
            // the next MAIL with 4xx.
            Stage::Mail if has_taken_mail && matches!(self.cause, SmtpFault::Reply(..500)) => true,
            Stage::Mail => self.is_hang_up(),
            _ => false,
        }
    }

    /// Returns whether to try the server's next address, where another machine may accept the mail.
    /// This is so if the machine at the current address has answered, but accepts no mail for now.
    pub(super) fn may_be_host_specific(&self) -> bool {
        let is_put_off = matches!(self.cause, SmtpFault::Reply(..500));
        let is_for_now = is_put_off || self.cause == SmtpFault::Silence || self.is_hang_up();
        let has_no_mail = match self.stage {
            Stage::Login | Stage::EndOfData => is_put_off && !self.is_refused_login(),
            stage => (Stage::Ehlo..=Stage::Data).contains(&stage),
        };
        is_for_now && has_no_mail && !self.is_about_ehlo_name()
    }

    /// Returns whether the server refused the login, or may have refused it. The next login must
    /// then wait, because providers lock an account after too many refused logins.
    fn is_refused_login(&self) -> bool {
        self.stage == Stage::Login
            && match self.cause {
                SmtpFault::Reply(..500) => {
                    contains_any(&self.message, "too many|too much|attempts")
                }
                // Some servers delay their answer after a wrong password.
                SmtpFault::Silence => self.has_had_full_timeout,
                SmtpFault::Reply(_) | SmtpFault::Lost | SmtpFault::Garbled => true,
                _ => false,
            }
    }

    /// Returns whether the server objects to the name that we sent in EHLO. Many servers do so only
    /// in their answer to RCPT.
    pub(super) fn is_about_ehlo_name(&self) -> bool {
        let names = match self.stage {
            Stage::Ehlo => "helo |ehlo |name |hostname |domain |fqdn ",
            _ => "helo |ehlo ",
        };
        // Answers such as "503 Error: need EHLO and AUTH first" are about the login, not about the
        // name.
        let is_about_name =
            contains_any(&self.message, names) && !contains_any(&self.message, "auth ");
        matches!(self.cause, SmtpFault::Reply(_)) && is_about_name
    }

    /// Returns whether the cause lies with the recipient's address or mailbox, rather than with the
    /// sender or the text. The stage decides, unless the answer says otherwise: Postfix refuses a
    /// sender only at RCPT, and some servers look at the mailbox only after the text.
    pub(super) fn is_about_recipient(&self) -> bool {
        if self.stage == Stage::Rcpt {
            !contains_any(&self.message, ABOUT_SENDER)
        } else {
            contains_any(&self.message, ABOUT_MAILBOX)
        }
    }

    /// Returns whether this failure says more about the cause than `other`. After several attempts,
    /// only the failure that says most is reported.
    ///
    /// The failure at the later stage says more. At the same stage, an answer says more than no
    /// answer, and a temporary refusal more than a permanent one.
    pub(super) fn is_more_informative_than(&self, other: &SmtpError) -> bool {
        let rank = |failure: &SmtpError| {
            let is_reply = matches!(failure.cause, SmtpFault::Reply(_));
            let is_put_off = matches!(failure.cause, SmtpFault::Reply(..500));
            (failure.stage, is_reply, is_put_off)
        };
        rank(self) > rank(other)
    }

    pub(super) fn to_outcome(&self, relay: &Relay) -> DeliveryOutcome {
        let mut cause = self.to_client_error(relay);
        match self.cause {
            // Only this mail is refused, because it is too large (RFC 1870, section 6.1).
            SmtpFault::Reply(552) if self.stage == Stage::Mail => DeliveryOutcome::Refused(cause),
            // The server accepts no mail at all: it closes the connection (421), or requires a
            // login or TLS (530, RFC 4954, section 6; RFC 3207, section 4).
            SmtpFault::Reply(421 | 530) if self.stage <= Stage::Mail => {
                DeliveryOutcome::TransportDown(cause)
            }
            // After RCPT, 530 may be about this recipient only: hMailServer requires a login only
            // for recipients outside its own domains.
            SmtpFault::Reply(..500 | 530) if self.stage >= Stage::Mail => {
                DeliveryOutcome::Deferred(cause)
            }
            SmtpFault::Reply(_) if self.stage > Stage::Mail => DeliveryOutcome::Refused(cause),
            SmtpFault::Reply(_) => DeliveryOutcome::TransportDown(cause),
            _ if self.stage == Stage::EndOfData => {
                cause.message += "; it may have been accepted all the same, whatever is sent again has the same Message-ID";
                DeliveryOutcome::Unconfirmed(cause)
            }
            // The server closed the connection, perhaps only because of this mail. So the other
            // mails are still sent.
            _ if self.stage > Stage::Mail && self.is_hang_up() => DeliveryOutcome::Deferred(cause),
            _ => DeliveryOutcome::TransportDown(cause),
        }
    }

    pub(super) fn to_client_error(&self, relay: &Relay) -> ClientError {
        let SmtpError { stage, cause, .. } = self;
        let place = relay.host_and_port();
        let ClientError {
            message: words,
            advice,
            ..
        } = self.cause_and_advice(relay);
        ClientError {
            message: match cause {
                SmtpFault::Silence => format!("{place}: {words} at {stage}"),
                _ => format!("{place}: {stage}: {words}"),
            },
            advice,
            pause: if self.is_refused_login() {
                LOGIN_PAUSE.max(self.pause)
            } else {
                self.pause
            },
            ..ClientError::default()
        }
    }

    /// Like [`SmtpError::to_client_error`], but names neither the server nor the stage.
    pub(super) fn cause_and_advice(&self, relay: &Relay) -> ClientError {
        let mut message = quote_without_secrets(&self.message, relay.login.as_ref());
        if self.may_be_other_server {
            return ClientError::new(truncate(&message, MAX_MESSAGE_CHARS), STAND_IN_ADVICE);
        }
        let hint = || self.hint(&message, relay);
        let advice = self.advice.as_deref().map(Advice::Plain).or_else(hint);
        let mut words = advice.map(|it| it.describe(relay));
        let may_be_password = matches!(advice, None | Some(Advice::CheckLogin(_)));
        if self.is_refused_login()
            && may_be_password
            && let Some(oddity) = advice::password_advice(relay)
        {
            message += &format!(" ({oddity})");
        }
        if let SmtpFault::Tls(TlsFault::UnknownKey(_) | TlsFault::Copied) = self.cause {
            message += ", so the password was not sent";
        }
        if let Some(reason) = self.why_certificate_is_required(relay) {
            message += &format!(", so the password was not sent: {reason}");
            if let Some(text) = &mut words
                && !matches!(advice, Some(Advice::WithAcceptAny(_)))
            {
                *text += &format!("; to accept any certificate, set {ACCEPT_ANY}");
            }
        }
        ClientError {
            advice: words.map(|text| text.replace(SECTION, &relay.section)),
            ..ClientError::from(message)
        }
    }

    /// Explains why a certificate was refused although the settings require no valid one.
    fn why_certificate_is_required(&self, relay: &Relay) -> Option<&'static str> {
        if !matches!(self.cause, SmtpFault::Tls(fault) if fault.is_about_certificate()) {
            return None;
        }
        match relay.trust {
            TrustPolicy::VerifiedBefore => Some("this server had a valid certificate before"),
            TrustPolicy::HistoryUnreadable => Some(
                "this user can't read in the state whether the server had a valid certificate \
                 before",
            ),
            TrustPolicy::Configured | TrustPolicy::Opportunistic => None,
        }
    }

    /// Returns advice if the cause is clear. `message` is the server's answer, or the text of
    /// another error.
    fn hint(&self, message: &str, relay: &Relay) -> Option<Advice<'static>> {
        use SmtpFault::{Garbled, Lost, Silence};
        const USE_TLS: &str =
            r#"it expects TLS from the first byte there: set {smtp}.security = "tls""#;
        let starts_plain = relay.security != Security::Tls;
        let is_tls_port = relay.port == Security::Tls.default_port();
        // The bytes 21 and 22 begin a TLS alert and a TLS handshake (RFC 8446, section 5.1).
        let is_tls_record = self.message.contains(['\u{15}', '\u{16}']);
        let text = match (self.stage, self.cause) {
            (_, SmtpFault::Tls(fault)) => return advice::tls_advice(fault, relay),
            (_, SmtpFault::Reply(_)) => return self.hint_for_reply(message, relay),
            (Stage::Connect, Lost | Silence) => {
                "nothing answers there: check {smtp}.host and {smtp}.port, and the firewalls on the way"
            }
            (Stage::Greeting, Lost | Silence) if starts_plain && is_tls_port => USE_TLS,
            (Stage::Greeting | Stage::Ehlo, Garbled) if starts_plain && is_tls_record => USE_TLS,
            (Stage::Greeting, Silence) if starts_plain => {
                r#"if the server expects TLS from the first byte there, set {smtp}.security = "tls"; if it is slow, raise {smtp}.timeout"#
            }
            (Stage::Greeting | Stage::Ehlo, Garbled) => {
                "is that a mail server? check {smtp}.host and {smtp}.port"
            }
            (Stage::Tls, Lost) => return advice::tls_advice(TlsFault::NoCommonProtocol, relay),
            (Stage::Login, Lost) => return Some(Advice::CheckLogin(WrongLoginSign::HangUp)),
            (Stage::Login, Silence) => return Some(Advice::CheckLogin(WrongLoginSign::Silence)),
            (_, Silence) if self.has_had_full_timeout => {
                "does it take so long over each mail? then raise {smtp}.timeout"
            }
            _ => return None,
        };
        Some(Advice::Plain(text))
    }

    fn hint_for_reply(&self, message: &str, relay: &Relay) -> Option<Advice<'static>> {
        let refusal = Refusal {
            stage: self.stage,
            message,
            offers_login: self.offers_login,
            relay,
        };
        let set_name = "set {smtp}.hello to the name by which the server shall know this machine";
        refusal
            .advice()
            .or(self.is_about_ehlo_name().then_some(Advice::Plain(set_name)))
    }
}

/// Codes and words with which servers describe a temporary problem, such as a full mailbox. Some
/// providers send them with a code of 5xx, although 5xx should mean a permanent problem. Many
/// examples are from github.com/sisimai/p5-sisimai.
const TRANSIENT: &str = "5.2.2 |5.4.5 |5.7.28 |busy |daily |frequen|greylist|exceed|hour|is full |later |limit |mailbox full |minute|\
    per day |per second |quota|rate |ratelimit|seconds |slow|submissionquota|temporar|throttl|too fast |too many ";

/// Codes (RFC 3463, sections 3.2 and 3.3) and words for a recipient's address or mailbox.
const ABOUT_MAILBOX: &str = "5.1.1 |5.1.2 |5.1.3 |5.1.6 |5.2.1 |5.2.2 |4.2.1 |4.2.2 |mailbox full|\
    mailbox is full|over quota|no such user|user unknown|unknown user";

/// Codes and words for the sender's address, or for the machine that sends.
const ABOUT_SENDER: &str = "5.1.7 |5.1.8 |blacklist|blocklist|blocked using|client host|\
    helo command|sender address|sender verify|spam";

/// Returns the code and the text of a reply in one line. Each line of a reply may begin with an
/// enhanced status code such as 5.7.1 (RFC 2034), which is kept only once.
pub(super) fn reply_text(answer: &Reply) -> String {
    let first_word = answer
        .lines
        .first()
        .and_then(|line| line.split_whitespace().next());
    let status = first_word
        .filter(|word| word.contains('.') && word.chars().all(|c| c == '.' || c.is_ascii_digit()));
    let mut message = vec![answer.code.to_string()];
    for (number, line) in answer.lines.iter().enumerate() {
        let text = status
            .filter(|_| number > 0)
            .and_then(|code| line.strip_prefix(code)?.strip_prefix(' '));
        message.push(text.unwrap_or(line).trim().to_owned());
    }
    message.retain(|line| !line.is_empty());
    message.join(" ")
}

/// Returns the message of an error without the number that Rust appends, such as "(os error 111)".
pub(super) fn strip_os_error_code(error: &io::Error) -> String {
    let message = error.to_string();
    message.split(" (os error ").take(1).collect()
}

pub(super) fn bare_host(host: &str) -> &str {
    host.trim_start_matches('[').trim_end_matches(']')
}

/// Returns the server's answer in one line, with the password or token of `login` masked.
pub(super) fn quote_without_secrets(message: &str, login: Option<&Login>) -> String {
    let masked = login.map_or_else(|| message.to_owned(), |login| mask_secrets(message, login));
    truncate(&masked, MAX_MESSAGE_CHARS)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use base64::Engine as _;
    use base64::engine::general_purpose::STANDARD;

    use super::*;
    use crate::config::{Credential, Secret};

    fn login() -> Login {
        Login {
            username: "storage".to_owned(),
            credential: Credential::Password(Secret::new("s3cret/pass")),
        }
    }

    #[test]
    fn codes_mean_what_their_stage_makes_them() {
        use Stage::*;
        // Each row contains a stage of the SMTP session and six letters, one for each cause: the
        // codes 421, 450, 530 and 550, a lost connection, and silence. The letter is the expected
        // result:
        // * `d`: the server accepts no mail for now.
        // * `l`: the server accepts no mail for now, and the next login must wait.
        // * `~`: this mail is tried again later.
        // * `r`: this mail is refused.
        // * `?`: this mail may have arrived.
        for (stage, kinds) in [
            (Connect, "dddddd"),
            (Tls, "dddddd"),
            (Greeting, "dddddd"),
            (Ehlo, "dddddd"),
            (Starttls, "dddddd"),
            (Login, "ddllll"),
            (Rset, "dddddd"),
            (Mail, "d~dddd"),
            (Rcpt, "~~~r~d"),
            (Data, "~~~r~d"),
            (EndOfData, "~~~r??"),
        ] {
            let found = [421, 450, 530, 550]
                .map(SmtpFault::Reply)
                .into_iter()
                .chain([SmtpFault::Lost, SmtpFault::Silence])
                .map(|cause| {
                    let failure = SmtpError {
                        has_had_full_timeout: cause == SmtpFault::Silence,
                        ..SmtpError::new(stage, cause, "no answer")
                    };
                    match failure.to_outcome(&Relay::example()) {
                        DeliveryOutcome::Sent(_) => 'a',
                        DeliveryOutcome::Refused(_) => 'r',
                        DeliveryOutcome::Deferred(_) => '~',
                        DeliveryOutcome::Unconfirmed(_) => '?',
                        DeliveryOutcome::TransportDown(error) if error.pause.is_zero() => 'd',
                        DeliveryOutcome::TransportDown(_) => 'l',
                    }
                });
            assert_eq!(found.collect::<String>(), kinds, "{stage:?}");
        }
    }

    fn refused(stage: Stage, said: &str) -> SmtpError {
        let (code, text) = said.split_once(' ').unwrap();
        let code = code.parse().unwrap();
        let lines = vec![text.to_owned()];
        SmtpError::from_reply(stage, &Reply { code, lines }, &["PLAIN".to_owned()])
    }

    #[test]
    fn refusal_is_advised_upon_where_its_cause_is_certain() {
        // Each line contains the stage, `+` if petanotify logs in or `-` if not, the server's
        // answer, and after `=>` the expected advice. Without a text after `=>`, no advice is
        // expected.
        let table = "
            Login + 535 no => check smtp.username and the password
            Login + 535 5.7.8 Error: authentication failed: UGFzc3dvcmQ6 => check smtp.username and the password
            Login + 535 5.7.8 Error: authentication failed: (reason unavailable) => check smtp.username and the password
            Login + 535 Incorrect authentication data => check smtp.username and the password
            Login + 535 5.7.139 Authentication unsuccessful, the user credentials were incorrect. => check smtp.username and the password
            Login + 535 5.7.139 SmtpClientAuthentication is disabled for the Tenant => to allow SMTP for this account
            Login + 550 5.7.30 Basic authentication is not supported for Client Submission. => log in with smtp.oauth2 in place of
            Login + 535 Login Fail. Please enter your authorization code to login. =>
            Login + 534 5.7.9 Application-specific password required =>
            Login + 535 5.7.0 Account locked for 30 minutes =>
            Login + 550 User has no permission =>
            Login + 454 4.7.0 later =>
            Login + 538 Encryption required => starttls
            Ehlo - 421 not under that name => set smtp.hello
            Rcpt - 504 <node1>: Helo command rejected: need a full name => set smtp.hello
            Mail - 550 Access denied - Invalid HELO name => set smtp.hello
            Mail - 550 5.7.1 Authentication required => set smtp.username
            Mail - 503 Error: need EHLO and AUTH first ! => set smtp.username
            Mail - 503 5.5.4 Send AUTH command first. => set smtp.username
            Mail - 535 5.7.3 Authentication unsuccessful => set smtp.username
            Mail + 535 5.7.3 Authentication unsuccessful => check smtp.username
            Mail + 535 5.7.139 Authentication unsuccessful, basic authentication is disabled => log in with smtp.oauth2
            Mail + 553 Sender address rejected: not owned by user => check smtp.from
            Rcpt - 553 5.7.1 <storage@example.org>: Sender address rejected: not logged in => set smtp.username
            Mail + 553 Relaying disallowed as storage@example.org => check smtp.from
            Rcpt - 550 Sender verify failed => check smtp.from
            Mail + 550 5.7.1 your IP address has a bad reputation as a sender =>
            Mail + 552 5.3.4 too big =>
            Rcpt + 454 4.7.1 <a@b.example>: Relay access denied =>
            Rcpt - 550 5.7.54 SMTP; Unable to relay recipient => for known senders only
            Login + 535 5.7.8 Username and Password not accepted. For more information, go to x => check smtp.username
            Rcpt + 550 5.1.1 no such user =>
            Rcpt + 550 5.1.1 <storage@example.org>: Recipient address rejected: User unknown =>
            Rcpt - 550 5.1.1 <michelotti@b.example>: Recipient address rejected: User unknown =>
            Rcpt + 550 5.7.1 you are blocked =>
            EndOfData + 550 5.1.8 Access denied, bad outbound sender AS(42004) => blocked this account
            EndOfData + 550 5.1.8 <storage@example.org>: Sender address rejected: Domain not found => check smtp.from
            EndOfData + 554 5.2.252 SendAsDenied; may not send => check smtp.from
            EndOfData - 550 5.7.1 This message does not meet IPv6 sending guidelines regarding PTR records and authentication => PTR record
            EndOfData - 550 5.7.25 The IP address sending this message does not have a PTR record setup => PTR record
            Rcpt - 450 4.7.1 Client host rejected: cannot find your reverse hostname, [192.0.2.1] => PTR record
            EndOfData - 550 5.7.1 This message fails our authentication checks =>
            Mail - 530 5.7.57 Client not authenticated to send mail => set smtp.username
            Mail + 553 5.1.8 Domain of sender address does not exist => check smtp.from
            EndOfData + 554 Email address is not verified: storage@example.org => check smtp.from
            EndOfData + 554 Email address is not verified: ops@example.org =>
            EndOfData + 550 SPF check failed => lets only certain servers
            EndOfData - 550 5.7.515 Access denied, sending domain x does not meet the required authentication level => lets only certain
            EndOfData + 550 5.4.5 Daily user sending limit exceeded. => again within a day
            EndOfData + 554 5.7.1 looks like spam => a filter refuses the content
            EndOfData + 550 5.7.1 Message content rejected => a filter refuses the content
            Rcpt + 550 5.7.1 listed as a source of spam =>";
        for row in table.lines().skip(1) {
            let (asked, advice) = row.split_once(" =>").unwrap();
            let [stage, who, words] = [0, 1, 2].map(|part| asked.trim().splitn(3, ' ').nth(part));
            let stages = [
                Stage::Ehlo,
                Stage::Login,
                Stage::Mail,
                Stage::Rcpt,
                Stage::EndOfData,
            ];
            let stage = stages
                .into_iter()
                .find(|known| format!("{known:?}") == stage.unwrap());
            let relay = Relay {
                section: "smtp.relay[0]".to_owned(),
                login: (who == Some("+")).then(login),
                ..Relay::example()
            };
            let error = refused(stage.unwrap(), words.unwrap()).to_client_error(&relay);
            let told = error.advice.unwrap_or_default();
            let advice = advice.trim().replace("smtp.", "smtp.relay[0].");
            assert!(told.contains(&advice), "{row}: {told}");
            assert_eq!(told.is_empty(), advice.is_empty(), "{row}: {told}");
        }
    }

    #[test]
    fn refusal_is_about_the_recipient_or_about_everybody() {
        for (stage, said, is_about_recipient) in [
            (Stage::Rcpt, "550 5.1.1 <spam@example.org>: unknown", true),
            (Stage::Rcpt, "452 4.2.2 mailbox full", true),
            (Stage::Rcpt, "554 5.7.1 Client host blocked using x", false),
            (Stage::Mail, "452 no space", false),
            (Stage::Data, "554 no", false),
            (Stage::EndOfData, "550 5.7.1 Rejected as spam", false),
            (Stage::EndOfData, "451 4.7.1 try again later", false),
            (Stage::EndOfData, "552 5.2.2 over quota", true),
        ] {
            let found = refused(stage, said).is_about_recipient();
            assert_eq!(found, is_about_recipient, "{said}");
        }
    }

    #[test]
    fn odd_characters_in_a_refused_password_are_named() {
        for (password, said, note) in [
            (
                "abcd efgh ijkl mnop",
                "535 5.7.8 not accepted",
                "contains spaces)",
            ),
            (
                "abcd\u{a0}efgh",
                "535 no",
                "contains no-break spaces or other invisible characters)",
            ),
            ("\u{feff}abcdefgh", "535 no", "invisible characters)"),
            (
                "abcdefgh\t",
                "534 5.7.9 Application-specific password required",
                "tabs",
            ),
            (
                "süß sauer",
                "535 no",
                "contains spaces, and letters outside ASCII)",
            ),
            ("s3cret/pass", "535 no", ""),
            ("abcd efgh", "454 4.7.0 later", ""),
            (
                "abcd efgh",
                "535 5.7.139 basic authentication is disabled",
                "",
            ),
        ] {
            let relay = Relay {
                login: Some(Login {
                    credential: Credential::Password(Secret::new(password)),
                    ..login()
                }),
                ..Relay::example()
            };
            let told = refused(Stage::Login, said)
                .to_client_error(&relay)
                .to_string();
            assert!(told.contains(note) && !told.contains(password), "{told}");
            assert_eq!(
                told.contains("password contains"),
                !note.is_empty(),
                "{told}"
            );
        }
    }

    #[test]
    fn broken_connection_is_advised_upon_by_its_cause() {
        use SmtpFault::{Garbled, Lost, Silence};
        let timeout = "no answer within 30s";
        for (stage, cause, words, port, advice) in [
            (
                Stage::Greeting,
                Garbled,
                "\u{15}\u{3}\u{3}",
                25,
                "it expects TLS",
            ),
            (
                Stage::Greeting,
                Garbled,
                "SSH-2.0",
                25,
                "is that a mail server?",
            ),
            (Stage::Greeting, Lost, "closed", 465, "it expects TLS"),
            (Stage::Greeting, Silence, timeout, 465, "it expects TLS"),
            (Stage::Rcpt, Silence, timeout, 25, "does it take so long"),
        ] {
            let relay = Relay {
                port,
                ..Relay::example()
            };
            let failure = SmtpError {
                has_had_full_timeout: cause == Silence,
                ..SmtpError::new(stage, cause, words)
            };
            let told = failure.to_client_error(&relay).advice;
            assert!(told.unwrap().starts_with(advice), "{stage} {words}");
        }
    }

    #[test]
    fn firewall_that_hides_starttls_is_recognized() {
        for (extension, advice) in [("XXXXXXXA", "a firewall"), ("SIZE", "set smtp.security")] {
            let failure = SmtpError::no_starttls(&[extension.to_owned()]);
            let told = failure.to_client_error(&Relay::example()).advice;
            assert!(told.unwrap().starts_with(advice));
        }
    }

    #[test]
    fn temporary_error_is_not_permanent() {
        let for_now = "550 5.7.0 too many emails per second
            554 5.7.0 Your message could not be sent. The limit was exceeded. Try again later.
            554 5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException
            550 Domain example.org has exceeded the max emails per hour (100/100 (100%)) allowed
            550-5.2.1 The user you are trying to contact is receiving mail at a rate that prevents more
            552 5.2.2 <a@b.example>: mailbox over quota
            550 a@b.example: mailbox is full
            554 Rate-limited
            550 Connection frequency limited
            550 Your account has reached its limit of messages
            550 5.7.1 [192.0.2.1] temporarily blocked
            554 Greylisted, come back in 5 minutes";
        let for_good = "550 5.1.1 no such user
            550 5.1.1 <rate.later@quota.example>: User unknown
            552 5.3.4 message size exceeds the limit
            552 5.3.4 message too big, the limit is 10 MB
            550 5.7.1 blocked, see https://quota.example/rate/later
            554 5.7.1 rated as spam";
        for (texts, is_for_now) in [(for_now, true), (for_good, false)] {
            for said in texts.lines().map(str::trim) {
                let said = said.replacen('-', " ", usize::from(said.starts_with("550-")));
                for stage in [Stage::Rcpt, Stage::EndOfData] {
                    let outcome = refused(stage, &said).to_outcome(&Relay::example());
                    let is_put_off = matches!(outcome, DeliveryOutcome::Deferred(_));
                    assert_eq!(is_put_off, is_for_now, "{outcome:?}");
                }
            }
        }
        // If the server has locked the account, the next login must wait, as after a wrong
        // password.
        let locked = refused(Stage::Login, "535 too many failed logins, try again later")
            .to_outcome(&Relay::example());
        assert!(matches!(locked, DeliveryOutcome::TransportDown(cause) if !cause.pause.is_zero()));
    }

    #[test]
    fn password_is_never_quoted() {
        let plain = STANDARD.encode("\0storage\0s3cret/pass");
        let encoded = STANDARD.encode("s3cret/pass");
        for (words, quoted) in [
            ("501 what is s3cret/pass?".to_owned(), "501 what is ***?"),
            (format!("501 AUTH PLAIN {plain}"), "501 AUTH PLAIN ***"),
            (format!("501 PLAIN {}", &plain[..20]), "501 PLAIN ***"),
            (format!("501 {encoded}?"), "501 ***?"),
            (format!("501 {}... cut", &encoded[..10]), "501 ***... cut"),
            ("501 bad\r\nline\u{1b}[2J".to_owned(), "501 bad line [2J"),
            ("550 unsuccessful".to_owned(), "550 unsuccessful"),
        ] {
            assert_eq!(quote_without_secrets(&words, Some(&login())), quoted);
        }
    }
}
