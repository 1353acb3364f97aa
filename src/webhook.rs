//! Describes the services that take alerts through webhooks: how the URL of each is recognized,
//! what is posted to it, and how its answer is read. Sends nothing.
//!
//! To add a service, write its [`Service`] and list it in [`SERVICES`].

mod answer;
mod chats;
pub(crate) mod custom;
mod escaping;
mod markup;
mod mentions;
mod programs;
mod push;
mod remedy;
mod robots;
pub(crate) mod taps;
#[cfg(test)]
mod tests;
mod url;

use std::fmt;

use jiff::Timestamp;
use serde_json::Value;
use ureq::http::Method;

use self::custom::Template;
use self::escaping::{ENCODED_HEADER, encode_header};
use self::markup::Limit;
use self::taps::{ButtonText, TapSource};

pub(crate) use self::answer::{Acceptance, Answer};
pub(crate) use self::remedy::Remedy;
pub(crate) use self::url::{Url, encode};

/// The first service that recognizes a URL gets it.
const SERVICES: [Service; 16] = [
    chats::SLACK,
    chats::TEAMS,
    programs::PAGERDUTY,
    push::NTFY,
    chats::GOOGLE_CHAT,
    chats::DISCORD,
    chats::MATTERMOST,
    push::GOTIFY,
    push::PUSHOVER,
    chats::TELEGRAM,
    chats::MATRIX,
    robots::WECOM,
    robots::DINGTALK,
    robots::FEISHU,
    programs::JSON,
    custom::CUSTOM,
];

/// The values of the setting `recipient.format`.
pub(crate) const FORMATS: [&str; SERVICES.len()] = {
    let mut words = [""; SERVICES.len()];
    let mut index = 0;
    while index < words.len() {
        words[index] = SERVICES[index].names;
        index += 1;
    }
    words
};

#[derive(Clone, Copy)]
pub(crate) struct Service {
    /// The name, followed by synonyms. The stored names of webhooks begin with it.
    names: &'static str,
    /// Whether a URL looks like one of this service. Anybody's receiver may have such a path.
    recognizes: fn(&Url<'_>) -> bool,
    /// The hosts at which such a URL is certainly this service, see [`Url::is_at`].
    hosts: &'static [&'static str],
    /// Whether `key_file` has an effect.
    pub takes_key: bool,
    /// Set if a plain URL is of no use to anybody who lacks the key.
    pub is_key_the_secret: bool,
    /// Returns what the settings lack, so that no message could arrive.
    pub lacks: fn(&Target<'_>) -> Option<&'static str>,
    /// People get one request for an alert; programs may get one for each of its parts.
    requests: fn(&Alert<'_>, &Target<'_>) -> Vec<Request>,
    /// Returns the request that stops a cluster's urgent messages from ringing, if they ring on.
    pub cancellation: fn(&str, &Target<'_>) -> Option<Request>,
    /// Returns where a tap on a message shows, if the service has that.
    taps: fn(&Target<'_>) -> Option<TapSource>,
    read: fn(&Answer<'_>) -> Acceptance,
    /// Whether an answer has a code that shows that it comes from this service.
    has_own_code: fn(&Answer<'_>) -> bool,
    /// Returns the change to a request that a refusal asks for.
    remedy: fn(&Answer<'_>) -> Option<Remedy>,
    /// Set if the service recognizes a request that it has had before.
    pub drops_duplicates: bool,
    /// Set if the service opens and closes alerts, and has no use for reminders.
    pub is_pager: bool,
    /// Set if people read the messages as they are. Others may take any message for an alert, so
    /// they get no weekly report.
    pub is_for_people: bool,
    /// Set if the service pushes to one person's devices, and not to a channel that many read.
    pub is_personal: bool,
    /// Whether `mention` has an effect.
    pub can_mention: bool,
    /// Returns what to write instead, if this value of `mention` would notify nobody.
    pub mention_lacks: fn(&str) -> Option<&'static str>,
}

/// What the descriptions of most services have in common.
const BASIC: Service = Service {
    names: "",
    recognizes: |_| false,
    hosts: &[],
    takes_key: false,
    is_key_the_secret: false,
    lacks: |_| None,
    requests: |_, _| Vec::new(),
    cancellation: |_, _| None,
    taps: |_| None,
    read: answer::by_status,
    has_own_code: |_| false,
    remedy: |_| None,
    drops_duplicates: false,
    is_pager: false,
    is_for_people: true,
    is_personal: false,
    can_mention: false,
    mention_lacks: |_| None,
};

/// How well it is known which service is behind a URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Certainty {
    /// The host or the settings name the service.
    Known,
    /// Only the path resembles that of the service.
    Guessed,
}

impl Service {
    pub(crate) const SLACK: Service = chats::SLACK;

    pub(crate) fn named(name: &str) -> Option<Service> {
        SERVICES.into_iter().find(|it| it.name() == name)
    }

    /// Returns the service of a URL. Most chats that are not known accept the format of Slack.
    pub(crate) fn of_url(url: &Url<'_>) -> Service {
        let found = SERVICES.into_iter().find(|it| (it.recognizes)(url));
        found.unwrap_or(chats::SLACK)
    }

    /// Returns whether the host of a URL belongs to this service.
    pub(crate) fn owns(&self, url: &Url<'_>) -> bool {
        self.hosts.iter().any(|host| url.is_at(host))
    }

    pub(crate) fn name(&self) -> &'static str {
        self.names.split(' ').next().unwrap_or_default()
    }

    pub(crate) fn requests(&self, alert: &Alert<'_>, target: &Target<'_>) -> Vec<Request> {
        let requests = (self.requests)(alert, target).into_iter();
        requests
            .map(|request| target.template.add_headers(request, alert, target.key))
            .collect()
    }

    pub(crate) fn rings_until_cancelled(&self, target: &Target<'_>) -> bool {
        (self.cancellation)("", target).is_some()
    }

    pub(crate) fn tap_source(&self, target: &Target<'_>) -> Option<TapSource> {
        (self.taps)(target)
    }

    /// A service answers an administrator's own body as it answers any other.
    fn answering(self, url: &Url<'_>) -> Service {
        if self == custom::CUSTOM {
            Service::of_url(url)
        } else {
            self
        }
    }

    /// A receiver that only resembles a service need not confirm a message in its words.
    pub(crate) fn read(
        &self,
        answer: &Answer<'_>,
        url: &Url<'_>,
        certainty: Certainty,
    ) -> Acceptance {
        let service = self.answering(url);
        let may_be_other = certainty == Certainty::Guessed && !(service.has_own_code)(answer);
        if may_be_other && Acceptance::of_status(answer.status) == Acceptance::Accepted {
            answer::by_status(answer)
        } else {
            (service.read)(answer)
        }
    }

    pub(crate) fn remedy(&self, answer: &Answer<'_>, url: &Url<'_>) -> Option<Remedy> {
        (self.answering(url).remedy)(answer)
    }
}

impl PartialEq for Service {
    fn eq(&self, other: &Self) -> bool {
        self.names == other.names
    }
}

impl Eq for Service {}

impl fmt::Debug for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The settings of one webhook.
#[derive(Clone, Copy)]
pub(crate) struct Target<'a> {
    pub url: Url<'a>,
    pub key: Option<&'a str>,
    pub template: &'a Template,
}

/// One message, in the terms that all services share.
#[derive(Debug, Clone)]
pub(crate) struct Alert<'a> {
    /// The same in each attempt to send this message.
    pub id: &'a str,
    pub cluster: &'a str,
    pub incident: &'a str,
    pub subject: &'a str,
    /// Lacks `URGENT:`, for services that show such a priority themselves. It keeps `Today:`, which
    /// they cannot tell from what can wait.
    pub subject_beside_priority: &'a str,
    /// The text in lines of 72 columns, for a font of fixed width.
    pub text: &'a str,
    /// The text with one line for each paragraph, for phones.
    pub flowing_text: &'a str,
    /// `raised`, `updated`, `reminder`, `cleared` or `test`.
    pub kind: &'a str,
    pub is_critical: bool,
    pub priority: Priority,
    /// Set if the priority is `Now` only because the recipient has `wake = "today"`.
    pub rings_for_today: bool,
    pub link: Option<&'a str>,
    pub button: Option<&'a ButtonText>,
    /// The keys of the alerts that the message opens or closes in a pager.
    pub pages: &'a [String],
    /// The message in petanotify's own JSON format.
    pub documents: Vec<Value>,
    pub now: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Priority {
    Now,
    Today,
    CanWait,
    TakenOver,
    Solved,
    Test,
    Report,
}

impl Priority {
    /// Only what cannot wait may wake somebody. A test rings to show that this works.
    fn rings(self) -> bool {
        matches!(self, Priority::Now | Priority::Test)
    }
}

impl Alert<'_> {
    fn severity(&self) -> &'static str {
        if self.is_critical {
            "critical"
        } else {
            "warning"
        }
    }

    /// Returns the link with a line break in front of it, or nothing.
    fn link_line(&self) -> String {
        self.link.map(|it| format!("\n{it}")).unwrap_or_default()
    }

    /// Cuts a text so that the link fits behind it.
    fn fit_with_link(&self, text: &str, limit: Limit) -> String {
        let link = self.link_line();
        limit.cut_beside(&link, text) + &link
    }

    fn mood(&self) -> Mood {
        match self.priority {
            Priority::Test | Priority::Report => Mood::Neutral,
            Priority::Solved => Mood::Good,
            _ if self.is_critical => Mood::Critical,
            _ => Mood::Warning,
        }
    }
}

/// What the colour or the icon of a message stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Mood {
    Neutral,
    Good,
    Warning,
    Critical,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Request {
    pub method: Method,
    pub url: String,
    pub headers: Vec<(String, String)>,
    pub body: String,
}

impl Request {
    fn post(url: impl ToString, body: String) -> Self {
        Request {
            method: Method::POST,
            url: url.to_string(),
            headers: Vec::new(),
            body,
        }
    }

    fn json(url: impl ToString, body: &Value) -> Self {
        Request::post(url, body.to_string()).with_header("Content-Type", "application/json")
    }

    /// Replaces a header of the same name.
    fn with_header(mut self, name: &str, value: impl Into<String>) -> Self {
        self.headers
            .retain(|(known, _)| !known.eq_ignore_ascii_case(name));
        self.headers
            .push((name.to_owned(), encode_header(value.into())));
        self
    }

    /// Returns the values of the headers that are encoded, in which no secret can be recognized.
    pub(crate) fn encoded_headers(&self) -> impl Iterator<Item = &str> {
        let values = self.headers.iter().map(|(_, value)| value.as_str());
        values.filter(|it| it.starts_with(ENCODED_HEADER))
    }

    /// ntfy repeats the button of a message in its answer.
    pub(crate) fn button_token(&self) -> Option<&str> {
        let (_, action) = self.headers.iter().find(|(name, _)| name == "X-Actions")?;
        action.split(", ").find_map(|it| it.strip_prefix("body="))
    }

    fn with_bearer(self, token: Option<&str>) -> Self {
        match token {
            Some(token) => self.with_header("Authorization", format!("Bearer {token}")),
            None => self,
        }
    }
}
