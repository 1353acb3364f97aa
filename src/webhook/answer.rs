//! Reads whether a service has taken a message.

use std::time::Duration;

use serde_json::Value;

/// These distinguish a web page from a confirmation in XML.
const PAGE_TAGS: [&str; 7] = [
    "<!doctype html",
    "<html",
    "<head>",
    "<body",
    "<form",
    "<meta ",
    "<script",
];

/// A web page with one of these asks for a login. Any other page may be a script's way to say yes.
const SIGN_IN_SIGNS: [&str; 3] = ["type=password", "name=password", "name=samlrequest"];

/// The same for the title of a page, which is all that a page drawn by a script shows.
const SIGN_IN_TITLES: [&str; 11] = [
    " sign in ",
    " signin ",
    " sign on ",
    " log in ",
    " login ",
    " log on ",
    " logon ",
    " authenticate ",
    " authentication ",
    " anmeld",
    "登录",
];

/// Microsoft's servers answer 200, and say this, if they cannot pass a message on.
const FAILED_DELIVERY: &str = "Webhook message delivery failed";

pub(crate) struct Answer<'a> {
    pub status: u16,
    pub text: &'a str,
    /// Null if the text is no JSON.
    pub json: Value,
}

impl<'a> Answer<'a> {
    pub(crate) fn new(status: u16, text: &'a str) -> Self {
        let json = serde_json::from_str(text).unwrap_or_default();
        Answer { status, text, json }
    }

    fn is_web_page(&self) -> bool {
        let text = self.text.to_lowercase();
        text.starts_with('<') && PAGE_TAGS.iter().any(|tag| text.contains(tag))
    }

    /// Services say what is wrong with a request. A 400 without a reason comes from a proxy in
    /// front of them, which may work again in a minute.
    fn is_bare_bad_request(&self) -> bool {
        let words = self.text.trim_start_matches("400").trim();
        self.status == 400
            && (words.is_empty() || words.eq_ignore_ascii_case("bad request") || self.is_web_page())
    }

    fn is_sign_in_page(&self) -> bool {
        let text = self.text.to_lowercase();
        let tags = text.replace(['"', '\'', ' '], "");
        let title = text
            .split_once("<title")
            .and_then(|(_, rest)| rest.split_inclusive("</").next());
        let words = title
            .unwrap_or_default()
            .replace(|c: char| !c.is_alphanumeric(), " ");
        self.is_web_page()
            && (SIGN_IN_SIGNS.iter().any(|it| tags.contains(it))
                || SIGN_IN_TITLES.iter().any(|it| words.contains(it)))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Acceptance {
    Accepted,
    /// The service may take the message after this pause.
    Later(Duration),
    /// The service would refuse the same message again.
    Refused,
    /// The status is good, but the service's own confirmation is missing. Perhaps a proxy or a
    /// login page has answered.
    Unconfirmed,
}

pub(super) const LATER: Acceptance = Acceptance::Later(Duration::ZERO);

impl Acceptance {
    pub(super) fn of_status(status: u16) -> Acceptance {
        match status {
            200..300 => Acceptance::Accepted,
            // A proxy answers 404 while the service behind it restarts.
            404 | 408 | 425 | 429 | 500.. => LATER,
            _ => Acceptance::Refused,
        }
    }

    /// Adds the pause that the body of an answer asks for.
    pub(super) fn after_seconds(self, seconds: Option<f64>) -> Acceptance {
        match (self, seconds.map(Duration::try_from_secs_f64)) {
            (Acceptance::Later(_), Some(Ok(pause))) => Acceptance::Later(pause),
            _ => self,
        }
    }
}

/// Goes by the status, unless the body has one of the usual signs of a refusal, or is a sign-in
/// page.
pub(super) fn by_status(answer: &Answer<'_>) -> Acceptance {
    let json = &answer.json;
    let is_refused = json["ok"] == false
        || json["success"] == false
        || json["errcode"].as_i64().is_some_and(|code| code != 0);
    match Acceptance::of_status(answer.status) {
        Acceptance::Refused if answer.is_bare_bad_request() => LATER,
        Acceptance::Accepted if is_refused => Acceptance::Refused,
        Acceptance::Accepted if answer.text.starts_with(FAILED_DELIVERY) => LATER,
        Acceptance::Accepted if answer.is_sign_in_page() => Acceptance::Unconfirmed,
        acceptance => acceptance,
    }
}

/// Like [`by_status`], for a service that confirms each message in the body.
pub(super) fn if_confirmed(answer: &Answer<'_>, is_confirmed: bool) -> Acceptance {
    match by_status(answer) {
        Acceptance::Accepted if !is_confirmed => Acceptance::Unconfirmed,
        acceptance => acceptance,
    }
}

/// Like [`by_status`], for a service that never answers with a web page. A login page in front of
/// it does.
pub(super) fn unless_web_page(answer: &Answer<'_>) -> Acceptance {
    if_confirmed(answer, !answer.is_web_page())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sign_in_page_is_no_delivery_but_another_page_is() {
        for (text, acceptance) in [
            (
                "<!doctype html><form><input type='password'>",
                Acceptance::Unconfirmed,
            ),
            (
                "<html><head><title>Sign in · SSO</title>",
                Acceptance::Unconfirmed,
            ),
            (
                "<html><title>Log ingested</title><a href=/login>",
                Acceptance::Accepted,
            ),
            (
                r#"{"received": "<input type=password>"}"#,
                Acceptance::Accepted,
            ),
        ] {
            assert_eq!(by_status(&Answer::new(200, text)), acceptance, "{text}");
        }
    }
}
