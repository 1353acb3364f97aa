//! Sends a request through a proxy, and tells the proxy's failures from those of the service.

use std::time::Duration;

use ureq::http::{Request, Response, StatusCode};

use super::error::{HttpError, HttpErrorKind};
use super::{QUOTED_CHARS, send_with_ureq};
use crate::clients::proxy::NamedProxy;
use crate::clients::resolver::Resolver;
use crate::text::truncate;

pub(super) fn send_through_proxy(
    resolver: &Resolver,
    named: &NamedProxy,
    request: &Request<&str>,
    time: Duration,
) -> Result<Response<String>, HttpError> {
    let unreachable =
        |words: &str| HttpError::new(HttpErrorKind::Unreachable, &format!("{named}{words}"));
    let proxy = (named.parse()).map_err(|_| unreachable(" has no valid address"))?;
    match send_with_ureq(resolver, Some(proxy), request, time) {
        Ok(page) => match refusal_of_proxy(&page) {
            Some(words) => Err(unreachable(&format!(": {words}"))),
            None => Ok(page),
        },
        Err(failure) if failure.fault.is_unsent() => {
            Err(unreachable(&format!(": {}", failure.error.message)))
        }
        failure => failure,
    }
}

/// Returns what the proxy says if the answer is its own, and the request has not reached the
/// service.
fn refusal_of_proxy(answer: &Response<String>) -> Option<String> {
    let status = answer.status();
    let of_squid = answer.headers().get("x-squid-error");
    match of_squid.and_then(|it| it.to_str().ok()?.split(' ').next()) {
        // The service may have got the request.
        Some("ERR_READ_TIMEOUT" | "ERR_READ_ERROR" | "ERR_ZERO_SIZE_OBJECT") => None,
        Some(code) => Some(format!("{status}, {}", truncate(code, QUOTED_CHARS))),
        None => (status == StatusCode::PROXY_AUTHENTICATION_REQUIRED).then(|| status.to_string()),
    }
}
