//! Writes the silent notices to people on call.

use jiff::Timestamp;

use super::bulletin::Bulletin;
use super::render::blocks::{Block, Content};
use super::{MailSource, SenderSettings, footer};
use crate::config::Recipient;
use crate::config::rota::Cover;
use crate::monitor::Topic;
use crate::monitor::problems::topic_state::TopicState;
use crate::text::{fnv1a, format_clock_time, format_time, sanitize_name};
use crate::tr;
use crate::triage::shell::{Command, TakeOver, Word};
use crate::wording::answers::AnswerWriter;
use crate::wording::subjects::{fit_subject, message_id_domain};
use crate::wording::summary::summarize_problems;

#[derive(Clone, Copy)]
pub(crate) enum NoticeText<'a> {
    /// A tap has acknowledged all that is urgent, until this time.
    TakenOver(Timestamp),
    /// More is urgent than the message said that was tapped.
    Outgrown,
    StaleTap,
    Rehearsed,
    AckEnds(Timestamp),
    Cover(&'a Cover),
    CoverCancelled(&'a Cover),
}

/// The notice ends with the state of these `topics`, and the command that acknowledges them.
pub(crate) fn write<'a>(
    source: MailSource<'a>,
    text: NoticeText<'_>,
    topics: &[Topic],
    to: &Recipient,
    sender: &'a SenderSettings,
) -> Bulletin<'a> {
    let catalog = &*sender.catalog;
    let (title, sentence) = describe(text, source.now, sender);
    let named = format!("{}/{title}/{sentence}/{}", source.name, source.now);
    let mut content = vec![Block::Lines(vec![sentence])];
    if !topics.is_empty() {
        content.extend(describe_outage(source, topics, to, sender));
    }
    let node = sanitize_name(&sender.node);
    content.extend(footer(sender, tr!(catalog, "notice-footer", node)));
    let id = |of: &str| {
        let (digest, domain) = (
            fnv1a(format!("{named}/{of}").as_bytes()),
            message_id_domain(source.name),
        );
        format!("<notice-{digest:016x}@petanotify.{domain}>")
    };
    Bulletin {
        cluster: source.name,
        title: fit_subject(source.name, [title]),
        content,
        ids: ["mail", "thread"].map(id),
        sender,
        now: source.now,
    }
}

/// Returns the title and the first sentence.
fn describe(text: NoticeText<'_>, now: Timestamp, sender: &SenderSettings) -> (String, String) {
    let catalog = &*sender.catalog;
    let clock_time = |time| format_clock_time(time, now, &sender.zone);
    match text {
        NoticeText::TakenOver(end) => {
            let until = &clock_time(end);
            (
                tr!(catalog, "tap-accepted-title", until),
                tr!(catalog, "tap-accepted", until),
            )
        }
        NoticeText::Outgrown => (
            tr!(catalog, "tap-outgrown-title"),
            tr!(catalog, "tap-outgrown"),
        ),
        NoticeText::StaleTap => (tr!(catalog, "tap-stale-title"), tr!(catalog, "tap-stale")),
        NoticeText::Rehearsed => (
            tr!(catalog, "tap-rehearsed-title"),
            tr!(catalog, "tap-rehearsed"),
        ),
        NoticeText::AckEnds(end) => {
            let until = &clock_time(end);
            (
                tr!(catalog, "ack-ends-title", until),
                tr!(catalog, "ack-ends", until),
            )
        }
        NoticeText::Cover(cover) => {
            let who = &sanitize_name(&cover.person);
            let [from, until] = &[cover.from, cover.until].map(|it| format_time(it, &sender.zone));
            (
                tr!(catalog, "cover-title", who, until),
                tr!(catalog, "cover", who, from, until),
            )
        }
        NoticeText::CoverCancelled(cover) => {
            let who = &sanitize_name(&cover.person);
            (
                tr!(catalog, "cover-ended-title", who),
                tr!(catalog, "cover-ended", who),
            )
        }
    }
}

/// A button covers only what its message has said, so this names the faults and the harms.
fn describe_outage(
    source: MailSource<'_>,
    topics: &[Topic],
    to: &Recipient,
    sender: &SenderSettings,
) -> Content {
    let (catalog, cluster) = (&*sender.catalog, source.cluster);
    let faults =
        topics
            .iter()
            .filter_map(|topic| cluster.topic(*topic))
            .map(|state: &TopicState| {
                let problems = Vec::from_iter(state.announced().filter(|(_, it)| it.is_active()));
                (
                    tr!(catalog, "answer-cause"),
                    summarize_problems(catalog, cluster, &problems),
                )
            });
    let writer = AnswerWriter {
        unheard_topic: None,
        cluster,
        counted: cluster.assessment(),
        catalog,
        zone: &sender.zone,
    };
    let urgent = (tr!(catalog, "answer-urgent"), writer.urgent(true));
    let rows = [urgent]
        .into_iter()
        .chain(faults)
        .chain(writer.impact_lines());
    let command = Command::TakeOver(TakeOver {
        incidents: cluster.incident_ids(topics).iter().map(Word::new).collect(),
        by: to.personal_name().map(Word::new),
    });
    let command = command.with_config(sender.config_file.as_deref());
    let advice = tr!(
        catalog,
        "take-over-briefly",
        node = sanitize_name(&sender.node)
    );
    vec![
        Block::Answers(
            rows.map(|(label, answer)| (label, tr!(catalog, "answer", answer)))
                .collect(),
        ),
        Block::Unwrapped(format!("{advice} {command}")),
    ]
}
