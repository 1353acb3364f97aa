//! Builds a complete mail from headers, plain text and HTML.

use std::time::{Duration, SystemTime};

use anyhow::Context as _;
use jiff::Timestamp;
use lettre::Address;
use lettre::address::Envelope;
use lettre::message::header::{ContentType, HeaderName, HeaderValue};
use lettre::message::{self, Mailbox, Mailboxes, Message, MessageBuilder, MultiPart, SinglePart};

use crate::address;
use crate::text::fnv1a;

/// The encoded text of a mail. Recipients who get the same text share one copy.
#[derive(Debug, Clone)]
pub(crate) struct Body {
    plain: message::Body,
    html: Option<message::Body>,
}

impl Body {
    pub(crate) fn new(plain: String, html: Option<String>) -> Self {
        Body {
            plain: message::Body::new(plain),
            html: html.map(message::Body::new),
        }
    }
}

pub(crate) struct Headers<'a> {
    pub(crate) from: &'a Mailbox,
    pub(crate) to: &'a Address,
    pub(crate) subject: &'a str,
    pub(crate) date: Timestamp,
    /// The `Message-ID` of this mail. Like all ids here, it has angle brackets.
    pub(crate) id: &'a str,
    /// An id that all mails of this incident refer to, so that mail programs show them together. No
    /// mail has this id itself.
    pub(crate) thread: &'a str,
    /// The `Message-ID` of the incident's first mail; `None` if this is the first.
    pub(crate) first: Option<&'a str>,
    pub(crate) delay: Option<Duration>,
    pub(crate) is_urgent: bool,
}

impl Headers<'_> {
    /// Returns the complete mail. The SMTP client later doubles dots at the beginning of lines (RFC
    /// 5321, section 4.5.2).
    ///
    /// The MIME boundary between plain text and HTML is computed from the mail's id, so the mail is
    /// the same at every attempt.
    pub(crate) fn format_message(&self, body: &Body) -> anyhow::Result<Vec<u8>> {
        // Servers without the extension SMTPUTF8 accept only ASCII addresses, so convert the
        // domains to ASCII. If a domain cannot be converted, keep it, and let the server refuse it.
        let to_ascii_address =
            |address| address::to_ascii_address(address).unwrap_or_else(|| address.clone());
        let from = to_ascii_address(&self.from.email);
        let to = to_ascii_address(self.to);
        // Set the envelope here. lettre would otherwise parse the addresses in the headers, and
        // fail on one like `ops@[127.0.0.1]`.
        let envelope = Envelope::new(Some(from.clone()), vec![to.clone()])
            .with_context(|| format!("cannot address the mail to {}", self.to))?;
        // lettre does not support times before 1970.
        let date = SystemTime::try_from(self.date.max(Timestamp::UNIX_EPOCH))
            .with_context(|| format!("cannot date the mail {}", self.date))?;
        let message = Message::builder()
            .envelope(envelope)
            // lettre parses this header again, and would refuse a domain with an underscore. The
            // sender replaces the placeholder below.
            .from(Address::new_dangerous("petanotify", "localhost").into())
            .to(Mailbox::new(None, to))
            .subject(self.subject)
            .date(date)
            .message_id(Some(self.id.to_owned()))
            // Prevent automatic replies, such as vacation notices. Exchange ([MS-OXCMAIL], section
            // 2.1.3.2.20) and Sieve obey this header, but still report mails that they cannot
            // deliver.
            //
            // `Auto-Submitted` (RFC 3834, section 5) would reach more programs. But Jira Service
            // Management, Redmine and Zendesk open no ticket for mails with that header, and an
            // unwanted reply is better than a lost alert.
            //
            // The value must not begin with OOF, because Redmine's Helpdesk then opens no ticket.
            .raw_header(header("X-Auto-Response-Suppress", "DR, OOF, AutoReply"))
            .raw_header(header(
                "X-Mailer",
                concat!("petanotify ", env!("CARGO_PKG_VERSION")),
            ));
        let mut message = self.add_thread_headers(message);
        if let Some(delay) = self.delay {
            let minutes = delay.as_secs() / 60;
            let length = format!("{}h{}m", minutes / 60, minutes % 60);
            message = message.raw_header(header("X-Petanotify-Delayed", length));
        }
        if self.is_urgent {
            // Mark the mail as urgent. Thunderbird and Outlook use `X-Priority`, and RFC 2156
            // (section 5.3.4) defines `Importance`.
            message = message
                .raw_header(header("X-Priority", "1"))
                .raw_header(header("Importance", "high"));
        }
        let part = |kind: ContentType, text: &message::Body| {
            let part = SinglePart::builder().header(kind);
            part.body(text.clone())
        };
        let plain = part(ContentType::TEXT_PLAIN, &body.plain);
        let mail = match &body.html {
            None => message.singlepart(plain),
            Some(html) => message.multipart(
                MultiPart::alternative()
                    .boundary(format!("=_petanotify_{:016x}", fnv1a(self.id.as_bytes())))
                    .singlepart(plain)
                    // The HTML part must come last, because mail programs prefer the last part that
                    // they support (RFC 2046, section 5.1.4).
                    .singlepart(part(ContentType::TEXT_HTML, html)),
            ),
        };
        let mut mail = mail.with_context(|| format!("cannot compose the mail to {}", self.to))?;
        let sender = Mailboxes::from(Mailbox::new(self.from.name.clone(), from));
        mail.headers_mut().set(message::header::From::from(sender));
        Ok(mail.formatted())
    }

    /// Adds headers that keep the mails of one incident together, and separate from all others.
    ///
    /// Subjects begin with the cluster's name in brackets. Gmail ignores text in brackets
    /// (uptime-kuma#172), so it would join the mails of two clusters that have the same problem. It
    /// keeps them apart if they refer to different ids ("Threading changes in Gmail conversation
    /// view", 2019) or have a different `X-Entity-Ref-ID`.
    fn add_thread_headers(&self, message: MessageBuilder) -> MessageBuilder {
        let entity = format!("{:016x}", fnv1a(self.thread.as_bytes()));
        let message = message.raw_header(header("X-Entity-Ref-ID", entity));
        match self.first {
            None => message.references(self.thread.to_owned()),
            Some(first) => message
                .references(format!("{} {first}", self.thread))
                .in_reply_to(first.to_owned()),
        }
    }
}

/// Returns a header whose value is written unchanged, so the value must be ASCII.
fn header(name: &'static str, value: impl Into<String>) -> HeaderValue {
    HeaderValue::new(HeaderName::new_from_ascii_str(name), value.into())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn headers<'a>(from: &'a Mailbox, to: &'a Address) -> Headers<'a> {
        Headers {
            from,
            to,
            subject: "",
            date: Timestamp::UNIX_EPOCH,
            id: "<osds-0@example.org>",
            thread: "<osds-0.thread@example.org>",
            first: None,
            delay: None,
            is_urgent: false,
        }
    }

    #[test]
    fn addresses_are_those_of_the_envelope() {
        for (from, to, expected) in [
            (
                "Lager <storage@münchen.example>",
                "ops@例え.テスト",
                [
                    "From: Lager <storage@xn--mnchen-3ya.example>",
                    "To: ops@xn--r8jz45g.xn--zckzah",
                ],
            ),
            (
                "storage@example.org",
                "jürgen@münchen.example",
                [
                    "From: storage@example.org",
                    "To: jürgen@xn--mnchen-3ya.example",
                ],
            ),
        ] {
            let from = from.parse().unwrap();
            let to = to.parse().unwrap();
            let body = Body::new(String::new(), None);
            let mail = headers(&from, &to).format_message(&body).unwrap();
            let mail = String::from_utf8(mail).unwrap();
            for line in expected {
                assert!(mail.lines().any(|other| other == line), "{mail}");
            }
        }
    }

    #[test]
    fn boundary_is_the_same_at_every_attempt_and_nowhere_in_the_parts() {
        for text in [
            "",
            "\n--=_petanotify_\n",
            "=_petanotify__ and =_petanotify_",
        ] {
            let from = "a@example.org".parse().unwrap();
            let to = "b@example.org".parse().unwrap();
            let raw = || {
                headers(&from, &to)
                    .format_message(&Body::new(text.to_owned(), Some(text.to_owned())))
                    .unwrap()
            };
            let mail = raw();
            assert_eq!(mail, raw());
            let parsed = mailparse::parse_mail(&mail).unwrap();
            let parts: Vec<String> = parsed
                .subparts
                .iter()
                .map(|part| part.get_body().unwrap().replace("\r\n", "\n"))
                .collect();
            assert_eq!(parts.len(), 2, "{text:?}");
            assert!(
                parts.iter().all(|part| part.trim_end() == text.trim_end()),
                "{parts:?}"
            );
        }
    }
}
