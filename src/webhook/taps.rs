//! The requests with which petanotify learns that somebody has tapped a button, and their answers.

use serde::Deserialize;
use serde_json::Value;
use ureq::http::Method;

use super::{Request, Target, Url, encode};

/// Where a service shows a tap.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TapSource {
    /// The button of ntfy posts a token to a second topic.
    Topic,
    /// Pushover notes in a receipt that an emergency was confirmed.
    Receipt,
}

/// The button of a message. Its `Debug` leaves out the token.
#[derive(Clone)]
pub(crate) struct ButtonText {
    pub label: String,
    pub token: String,
}

impl std::fmt::Debug for ButtonText {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.label)
    }
}

/// A message in the topic of the taps. Anybody may have written it.
#[derive(Deserialize)]
pub(crate) struct Posted {
    pub id: String,
    #[serde(default)]
    pub message: String,
}

fn topic(url: Url<'_>) -> &str {
    url.without_query().trim_end_matches('/')
}

/// Returns the URL of the topic without a login and without the query, which may have a key.
fn public_topic(url: Url<'_>) -> String {
    let (scheme, rest) = topic(url).split_once("://").unwrap_or_default();
    let (authority, path) = rest.split_once('/').unwrap_or_default();
    let host = authority.rsplit('@').next().unwrap_or_default();
    format!("{scheme}://{host}/{path}")
}

/// Returns the value of `X-Actions`, see "Action buttons" in ntfy's manual.
pub(super) fn ntfy_action(button: &ButtonText, url: Url<'_>) -> String {
    // These characters end a field, and an administrator's own text may have them.
    let label = button.label.replace([',', ';', '"', '\'', '='], " ");
    let (topic, token) = (public_topic(url), &button.token);
    format!(
        "http, {}, {topic}-ack, method=POST, body={token}, clear=true",
        label.trim()
    )
}

fn get(url: String) -> Request {
    Request {
        method: Method::GET,
        ..Request::post(url, String::new())
    }
}

/// Asks for the taps after the message with the id `since`, or within a time such as `90s`.
pub(crate) fn poll_topic(target: &Target<'_>, since: &str) -> Request {
    // Any other parameter of the URL would filter the messages.
    let auth = target
        .url
        .parameter("auth")
        .map(|it| format!("&auth={}", encode(&it)));
    let (topic, since) = (topic(target.url), encode(since));
    let url = format!(
        "{topic}-ack/json?poll=1&since={since}{}",
        auth.unwrap_or_default()
    );
    target
        .template
        .add_login(get(url).with_bearer(target.key), target.key)
}

/// Leaves out a line that is no message, such as one that the limit on an answer has cut.
pub(crate) fn read_topic(answer: &str) -> impl Iterator<Item = Posted> {
    answer
        .lines()
        .filter_map(|line| serde_json::from_str(line).ok())
}

/// Posts to the topic of the taps without a login, as the button does. Nothing is stored.
pub(crate) fn try_tap(target: &Target<'_>) -> Request {
    let url = format!("{}-ack", public_topic(target.url));
    Request::post(url, "petanotify config check".to_owned()).with_header("Cache", "no")
}

/// Asks whether the messages, and so their buttons, can be read without a login.
pub(crate) fn try_reading(target: &Target<'_>) -> Request {
    get(format!("{}/json?poll=1&since=1s", public_topic(target.url)))
}

pub(super) fn pushover_api<'a>(target: &Target<'a>) -> Option<&'a str> {
    let path = target.url.without_query().trim_end_matches('/');
    path.strip_suffix("/messages.json")
}

pub(super) fn pushover_token(target: &Target<'_>) -> Option<String> {
    target
        .key
        .map(str::to_owned)
        .or_else(|| target.url.parameter("token"))
}

/// See Pushover's Receipts API.
pub(crate) fn poll_receipt(target: &Target<'_>, receipt: &str) -> Option<Request> {
    let (api, token) = (pushover_api(target)?, encode(&pushover_token(target)?));
    Some(get(format!(
        "{api}/receipts/{}.json?token={token}",
        encode(receipt)
    )))
}

pub(crate) fn is_confirmed(receipt: &str) -> bool {
    serde_json::from_str(receipt).is_ok_and(|it: Value| it["acknowledged"] == 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn button_has_neither_the_login_nor_the_key_of_its_topic() {
        let button = ButtonText {
            label: "Take, over".to_owned(),
            token: "abc".to_owned(),
        };
        let url = Url("https://ann:secret@ntfy.example.org:8443/ann/?auth=secret");
        assert_eq!(
            ntfy_action(&button, url),
            "http, Take  over, https://ntfy.example.org:8443/ann-ack, method=POST, body=abc, clear=true"
        );
    }
}
