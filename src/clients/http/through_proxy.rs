//! Sends a request through a proxy, and tells the proxy's failures from those of the service.

use std::time::Duration;

use ureq::http::header::SERVER;
use ureq::http::{Request, Response, StatusCode};

use super::error::{HttpError, HttpErrorKind};
use super::{QUOTED_CHARS, send_with_ureq};
use crate::clients::proxy::NamedProxy;
use crate::clients::resolver::Resolver;
use crate::text::truncate;

const SERVICE_HUNG_UP: &str = "the service hung up before it had answered";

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
        Ok(page) => match failure_of_proxy(&page) {
            Some((fault, words)) => Err(HttpError::new(fault, &format!("{named}: {words}"))),
            None => Ok(page),
        },
        Err(failure) if failure.fault.is_unsent() => {
            Err(unreachable(&format!(": {}", failure.error.message)))
        }
        failure => failure,
    }
}

/// Returns what has failed, and what the proxy says, if the answer is the proxy's own.
fn failure_of_proxy(answer: &Response<String>) -> Option<(HttpErrorKind, String)> {
    use HttpErrorKind::{HungUp, Unreachable};
    let status = answer.status();
    let header = |name: &str| answer.headers().get(name)?.to_str().ok();
    let of_squid = header("x-squid-error").and_then(|it| it.split(' ').next());
    // Tinyproxy names itself only on its own pages.
    let is_of_tinyproxy = header(SERVER.as_str()).is_some_and(|it| it.starts_with("tinyproxy"));
    match of_squid {
        // The status is 504, which callers take as a request that may have arrived.
        Some("ERR_READ_TIMEOUT") => None,
        Some(code @ ("ERR_READ_ERROR" | "ERR_ZERO_SIZE_OBJECT")) => {
            Some((HungUp, format!("{status}, {code}: {SERVICE_HUNG_UP}")))
        }
        Some(code) => Some((
            Unreachable,
            format!("{status}, {}", truncate(code, QUOTED_CHARS)),
        )),
        // The service has broken off within the headers of its answer (Tinyproxy's `reqs.c`).
        None if is_of_tinyproxy && status == StatusCode::SERVICE_UNAVAILABLE => Some((
            HungUp,
            format!("{status} from Tinyproxy: {SERVICE_HUNG_UP}"),
        )),
        None if is_of_tinyproxy && status.as_u16() >= 400 => {
            Some((Unreachable, format!("{status} from Tinyproxy")))
        }
        None => (status == StatusCode::PROXY_AUTHENTICATION_REQUIRED)
            .then(|| (Unreachable, status.to_string())),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn page_of_a_proxy_says_whether_the_request_may_have_arrived() {
        use HttpErrorKind::{HungUp, Unreachable};
        const SQUID: &str = "X-Squid-Error";
        for (status, name, value, fault) in [
            (403, SQUID, "ERR_ACCESS_DENIED 0", Some(Unreachable)),
            (502, SQUID, "ERR_ZERO_SIZE_OBJECT 0", Some(HungUp)),
            (502, SQUID, "ERR_READ_ERROR 104", Some(HungUp)),
            (504, SQUID, "ERR_READ_TIMEOUT 0", None),
            (403, "Server", "tinyproxy/1.11.1", Some(Unreachable)),
            (500, "Server", "tinyproxy", Some(Unreachable)),
            (503, "Server", "tinyproxy", Some(HungUp)),
            (403, "Via", "1.1 tinyproxy (tinyproxy/1.11.1)", None),
            (407, "Server", "other", Some(Unreachable)),
            (502, "Server", "nginx", None),
        ] {
            let page = Response::builder().status(status).header(name, value);
            let found = failure_of_proxy(&page.body(String::new()).unwrap());
            assert_eq!(found.map(|(it, _)| it), fault, "{status} {value}");
        }
    }
}
