//! Sends heartbeats to a dead man's switch: a service that raises an alarm when the heartbeats
//! stop.
//!
//! Anyone who knows the URL can send heartbeats and so suppress the alarm. Errors therefore show
//! only the beginning of the URL, such as `https://hc-ping.com/...`.

use std::time::Duration;

use serde_json::Value;
use ureq::http::{Request, Response};

use crate::clients::http;
use crate::clients::resolver::Resolver;
use crate::config::Secret;
use crate::error::ClientError;
use crate::webhook::Url;

/// Services to which petanotify reports a failure with a parameter in the URL, such as
/// `?status=down&msg=...`. Each entry contains the host, the beginning of the path, this parameter,
/// and the name of the parameter for a message. An empty host stands for any host.
///
/// For all other services, `/fail` is appended to the path, as documented by healthchecks.io and
/// Better Stack.
const SERVICES: [(&str, &str, (&str, &str), &str); 3] = [
    // Uptime Kuma. Its host can have any name, because administrators run it themselves.
    ("", "/api/push/", ("status", "down"), "msg"),
    ("cronitor.link", "/p/", ("state", "fail"), "message"),
    // `nosnch.in` belongs to the service Dead Man's Snitch.
    ("nosnch.in", "/", ("s", "1"), "m"),
];

/// Sends a heartbeat. If this pass could not do all its work (`is_complete` is
/// false), reports a failure instead, so that the service raises the alarm.
///
/// Some services answer with status 200 even if they refuse a heartbeat, so the text of the answer
/// is checked as well.
pub(crate) fn send_heartbeat(
    resolver: &Resolver,
    url: &Secret,
    is_complete: bool,
    timeout: Duration,
) -> Result<(), ClientError> {
    let address = if is_complete {
        url.reveal().to_owned()
    } else {
        failure_url(Url(url.reveal()))
    };
    let answer = get(resolver, &address, timeout)?;
    let status = answer.status();
    let refusal = refusal_in_body(answer.body());
    if status.is_success() && refusal.is_none() {
        return Ok(());
    }
    let is_unknown = matches!(status.as_u16(), 401 | 403 | 404 | 410)
        || refusal
            .as_ref()
            .is_some_and(|text| text.to_lowercase().contains("not found"));
    let message = refusal.map(|message| {
        format!(
            ": {}",
            http::quote_without_secrets(&message, &[url.reveal()])
        )
    });
    let message = format!("the answer is {status}{}", message.unwrap_or_default());
    let advice = "is the address still the one that the service names?";
    Err(if is_unknown {
        ClientError::new(message, advice)
    } else {
        message.into()
    })
}

/// Checks that the server answers, without sending a heartbeat. For healthchecks.io, also makes
/// sure that the service knows the URL.
pub(crate) fn probe(
    resolver: &Resolver,
    url: &Secret,
    timeout: Duration,
) -> Result<(), ClientError> {
    let Some(log) = log_url(url.reveal()) else {
        return http::check_reachable(resolver, url, timeout);
    };
    let answer = get(resolver, &log, timeout)?;
    let (status, page) = (answer.status(), answer.body().trim());
    let message = match (status.as_u16(), page) {
        (_, "OK (not found)" | "not found") => "the service knows no such address".to_owned(),
        // An old Healthchecks has no /log, and a busy one may take the next heartbeat.
        (404 | 408 | 429, _) => return Ok(()),
        // 400 stands for a malformed address, and 409 for a slug that several checks have.
        (400..500, _) => {
            let words = http::quote_without_secrets(page, &[url.reveal()]);
            format!("the service answers {status}: {words}")
        }
        _ => return Ok(()),
    };
    Err(ClientError::new(
        format!("{message}, so it would never raise the alarm"),
        "Give the address that it shows for the check, see heartbeat.url_file.",
    ))
}

fn get(
    resolver: &Resolver,
    address: &str,
    timeout: Duration,
) -> Result<Response<String>, ClientError> {
    // healthchecks.io can be configured to accept only POST. Uptime Kuma accepts only GET.
    let request = if is_healthchecks(address) {
        Request::post(address)
    } else {
        Request::get(address)
    };
    http::send_request(resolver, request, "", timeout).map_err(
        |http::HttpError { fault, error }| {
            let advice = match fault {
                http::HttpErrorKind::TimedOut => {
                    "if the service is that slow, raise heartbeat.timeout"
                }
                http::HttpErrorKind::NoHttp => "is this the address of a web server?",
                _ => return error,
            };
            ClientError::new(error.message, advice)
        },
    )
}

/// Returns why the service refused the heartbeat, or `None` if it accepted the heartbeat. The
/// reason is in the text of the answer, because the status may be 200 even after a refusal.
///
/// healthchecks.io answers `OK (not found)` or `OK (rate limited)`, and Uptime Kuma answers
/// `{"ok":false,"msg":"..."}`.
fn refusal_in_body(page: &str) -> Option<String> {
    let answer: Value = serde_json::from_str(page).unwrap_or_default();
    if answer["ok"] == false {
        return Some(answer["msg"].as_str().unwrap_or("ok: false").to_owned());
    }
    let page = page.trim();
    page.starts_with("OK (").then(|| page.to_owned())
}

fn failure_url(url: Url<'_>) -> String {
    let uri = url.uri();
    let service = SERVICES.iter().find(|(host, folder, ..)| {
        let is_there =
            host.is_empty() || uri.host().is_some_and(|it| it.eq_ignore_ascii_case(host));
        is_there && uri.path().starts_with(folder)
    });
    let Some(&(_, _, (name, value), message)) = service else {
        return url.changed("/fail", &[]);
    };
    let mut parameters = vec![(name, Some(value))];
    // An administrator's own message stays. Uptime Kuma suggests `OK`, which would contradict the
    // failure.
    if url.parameter(message).is_none_or(|it| it == "OK") {
        parameters.push((message, Some("a pass was not complete")));
    }
    url.changed("", &parameters)
}

/// Returns the URL for a test request. healthchecks.io logs such a request, but does not count it
/// as a heartbeat.
///
/// Returns `None` for other services. Also returns `None` for URLs with `create=1`: healthchecks.io
/// creates the check for such a URL only at the first heartbeat, so an earlier test would fail.
fn log_url(url: &str) -> Option<String> {
    let creates = Url(url).parameter("create").is_some_and(|it| it == "1");
    (is_healthchecks(url) && !creates).then(|| Url(Url(url).without_query()).changed("/log", &[]))
}

fn is_healthchecks(url: &str) -> bool {
    let uri = Url(url).uri();
    // A self-hosted one has /ping/UUID, or /ping/KEY/SLUG with a key of 22 characters. An action, such
    // as /fail, may follow.
    let (_, rest) = uri.path().split_once("/ping/").unwrap_or_default();
    let (id, slug) = rest.split_once('/').unwrap_or((rest, ""));
    let is_uuid = id.len() == 36 && id.chars().all(|c| c == '-' || c.is_ascii_hexdigit());
    let is_key =
        id.len() == 22 && (id.chars()).all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    uri.host() == Some("hc-ping.com") || is_uuid || (is_key && !slug.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected URLs are from the documentation of the services.
    #[test]
    fn each_service_is_notified_of_a_failure_in_its_own_way() {
        for (url, expected) in [
            ("https://h/uuid", "https://h/uuid/fail"),
            ("https://h/uuid/", "https://h/uuid/fail"),
            ("https://h", "https://h/fail"),
            (
                "https://hc-ping.com/key/slug?create=1",
                "https://hc-ping.com/key/slug/fail?create=1",
            ),
            (
                "https://uptime.betterstack.com/api/v1/heartbeat/key",
                "https://uptime.betterstack.com/api/v1/heartbeat/key/fail",
            ),
            (
                "https://kuma/api/push/key?status=up&msg=OK&ping=",
                "https://kuma/api/push/key?ping=&status=down&msg=a%20pass%20was%20not%20complete",
            ),
            (
                "https://cronitor.link/p/key/ceph?env=production&message=node3",
                "https://cronitor.link/p/key/ceph?env=production&message=node3&state=fail",
            ),
            (
                "https://nosnch.in/c2354d53d2",
                "https://nosnch.in/c2354d53d2?s=1&m=a%20pass%20was%20not%20complete",
            ),
            ("https://h/p/key?x=1", "https://h/p/key/fail?x=1"),
        ] {
            assert_eq!(failure_url(Url(url)), expected);
        }
    }

    #[test]
    fn url_is_probed_only_if_that_is_harmless() {
        const ID: &str = "5ec7e700-0000-4000-8000-000000000000";
        for (url, is_tried) in [
            (format!("https://hc-ping.com/{ID}"), true),
            ("https://hc-ping.com/key/slug/".to_owned(), true),
            ("https://hc-ping.com/key/slug?create=1".to_owned(), false),
            (format!("https://h:8000/ping/{ID}?rid=1"), true),
            (format!("https://h/checks/ping/{ID}/"), true),
            ("https://h/ping/key".to_owned(), false),
            (
                "https://h/ping/0123456789abcdefghi-_K/ceph".to_owned(),
                true,
            ),
            ("https://h/ping/0123456789abcdefghi-_K".to_owned(), false),
            ("https://h/ping/key/ceph".to_owned(), false),
            (format!("https://h/{ID}"), false),
            (format!("https://h/api/push/{ID}"), false),
        ] {
            assert_eq!(log_url(&url).is_some(), is_tried, "{url}");
        }
        let url = format!("https://h/ping/{ID}/?rid=1");
        assert_eq!(log_url(&url), Some(format!("https://h/ping/{ID}/log")));
    }
}
