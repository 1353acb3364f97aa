//! What a recipient reads in a mail.

use petanotify::mail::render::webhook_message::WebhookMessage;
use petanotify::monitor::Topic;
use petanotify::notify::queue::MailKind;

/// The words that mails may use instead of the name of a problem.
const WORDS: &[(&str, &[&str])] = &[
    ("capacity", &["monitors answer again", "manager"]),
    ("health", &["monitors answer again"]),
    ("osds", &["monitors answer again"]),
    ("MON_DOWN", &["all monitors of Ceph"]),
    ("PG_DAMAGED", &["damaged data"]),
    ("PG_DEGRADED", &["no longer stuck"]),
    ("MDS_SLOW_REQUEST", &["no longer slow"]),
    (
        "nearly full",
        &["nearfull", "warning limit", "have room again"],
    ),
];

#[derive(Clone)]
pub(crate) struct Mail {
    pub(crate) to: String,
    pub(crate) subject: String,
    /// The field `kind` of a webhook.
    pub(crate) kind: MailKind,
    pub(crate) topic: Topic,
    pub(crate) is_urgent: bool,
    /// The subject and the text in lower case, without the steps and the section "Still wrong".
    pub(crate) news: String,
}

impl Mail {
    pub(crate) fn read(to: String, message: WebhookMessage) -> Self {
        let is_news = |block: &&str| {
            !["First:", "Still wrong:"]
                .iter()
                .any(|it| block.starts_with(it))
        };
        let blocks: Vec<&str> = message.flowing_text.split("\n\n").filter(is_news).collect();
        let is_outage = message.incident.starts_with("outage-");
        Mail {
            to,
            kind: message.kind.unwrap(),
            topic: if is_outage {
                Topic::Outage
            } else {
                Topic::Capacity
            },
            is_urgent: message.flowing_text.contains("yes, now"),
            news: format!("{}\n{}", message.subject, blocks.join("\n")).to_lowercase(),
            subject: message.subject,
        }
    }

    pub(crate) fn names(&self, name: &str) -> bool {
        if let Some(id) = name.strip_prefix("osd.") {
            return self.osds().any(|it| Ok(it) == id.parse());
        }
        let has = |words: &str| self.news.contains(&words.to_lowercase());
        if let Some(node) = name.strip_prefix("agent of ") {
            return has(&format!("agent on {node}")) || has(&format!("Consul reaches {node}"));
        }
        let synonyms = WORDS.iter().filter(|(it, _)| *it == name);
        has(name) || synonyms.flat_map(|(_, words)| *words).any(|it| has(it))
    }

    /// Reads names such as `osd.4` and `osd.6-8`.
    fn osds(&self) -> impl Iterator<Item = u32> {
        let ranges = self.news.split("osd.").skip(1).filter_map(|rest| {
            let ids = rest
                .split(|c: char| !c.is_ascii_digit() && c != '-')
                .next()?;
            let (first, last) = ids.split_once('-').unwrap_or((ids, ids));
            Some(first.parse().ok()?..=last.parse().ok()?)
        });
        ranges.flatten()
    }
}
