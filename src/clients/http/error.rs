//! Why a request has failed, and the advice for it.

use std::io;
use std::time::Duration;

use ureq::Timeout;
use ureq::http::header::LOCATION;
use ureq::http::{Response, Uri};

use crate::clients::certificates::{TRUST_ADVICE, TlsFault, classify_tls_error};
use crate::config::Secret;
use crate::error::ClientError;
use crate::text::one_line;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HttpErrorKind {
    Refused,
    /// There was no connection, so the service did not receive the request.
    Unreachable,
    Tls(TlsFault),
    /// There was a connection, but the service did not answer in time.
    TimedOut,
    /// The service closed the connection without a complete answer.
    HungUp,
    Redirected,
    /// The answer is not HTTP.
    NoHttp,
    Other,
}

impl HttpErrorKind {
    /// Returns whether there was no connection, so that the request can safely be sent again.
    pub(super) fn is_unsent(self) -> bool {
        matches!(self, HttpErrorKind::Refused | HttpErrorKind::Unreachable)
    }
}

/// Why a request failed. The advice in `error` is for services on the internet. The client for
/// Consul replaces it with its own advice.
#[derive(Debug)]
pub(crate) struct HttpError {
    pub fault: HttpErrorKind,
    pub error: ClientError,
}

impl HttpError {
    pub(super) fn new(fault: HttpErrorKind, message: &str) -> HttpError {
        let advice = match fault {
            HttpErrorKind::Tls(TlsFault::UnknownAuthority | TlsFault::KeyMismatch) => {
                Some(TRUST_ADVICE)
            }
            HttpErrorKind::Tls(TlsFault::Expired | TlsFault::NotYetValid) => {
                Some("is this node's clock right?")
            }
            _ => None,
        };
        let error = ClientError {
            advice: advice.map(str::to_owned),
            ..ClientError::from(message)
        };
        HttpError { fault, error }
    }

    /// Advises the variable for a proxy if `url` was not reached without one.
    pub(super) fn with_proxy_advice(mut self, url: &Uri) -> HttpError {
        if self.fault.is_unsent() || self.fault == HttpErrorKind::TimedOut {
            let scheme = url.scheme_str().unwrap_or_default().to_uppercase();
            let advice =
                format!("this node must reach it, directly or by the proxy in {scheme}_PROXY");
            self.error.advice = Some(advice);
        }
        self
    }

    pub(crate) fn from_ureq(error: &ureq::Error, time: Duration) -> HttpError {
        use io::ErrorKind::{BrokenPipe, ConnectionRefused, ConnectionReset, UnexpectedEof};
        let tls = match error {
            ureq::Error::Rustls(error) => Some(error),
            ureq::Error::Io(error) => error.get_ref().and_then(|cause| cause.downcast_ref()),
            _ => None,
        };
        if let Some(cause) = tls {
            let (fault, words) = classify_tls_error(cause);
            return HttpError::new(HttpErrorKind::Tls(fault), &format!("TLS: {words}"));
        }
        let seconds = (time.as_secs_f64() * 10.0).round() / 10.0;
        let silence = format!("no answer within {seconds} s");
        let (fault, words): (_, &str) = match error {
            ureq::Error::Timeout(Timeout::Resolve | Timeout::Connect) => {
                (HttpErrorKind::Unreachable, &silence)
            }
            ureq::Error::Timeout(_) => (HttpErrorKind::TimedOut, &silence),
            ureq::Error::HostNotFound => (HttpErrorKind::Unreachable, "no such host"),
            ureq::Error::ConnectProxyFailed(answer) => {
                (HttpErrorKind::Unreachable, &one_line(answer))
            }
            ureq::Error::Io(error) => match error.kind() {
                ConnectionRefused => (HttpErrorKind::Refused, "connection refused"),
                BrokenPipe | ConnectionReset | UnexpectedEof => {
                    (HttpErrorKind::HungUp, "it hung up before it had answered")
                }
                _ => (HttpErrorKind::Unreachable, &error.to_string()),
            },
            ureq::Error::BodyExceedsLimit(_) => (HttpErrorKind::Other, "the answer is too long"),
            _ => (HttpErrorKind::NoHttp, "the answer is no HTTP"),
        };
        HttpError::new(fault, words)
    }

    /// Creates the error for a redirect. It advises administrators to set the new URL, but names
    /// only the server of that URL, because the rest may be secret.
    pub(super) fn redirected(answer: &Response<String>) -> HttpError {
        let to = answer.headers().get(LOCATION);
        let to = to.and_then(|to| to.to_str().ok().filter(|to| to.contains("://")));
        let to = to.map_or(String::new(), |to| {
            format!(" ({})", Secret::new(to).redacted_url())
        });
        let advice =
            format!("redirects are not followed, so set the address that this one leads to{to}");
        HttpError {
            fault: HttpErrorKind::Redirected,
            error: ClientError::new(format!("the answer is {}", answer.status()), advice),
        }
    }
}
