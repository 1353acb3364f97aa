//! Writes the mail which says that the certificate of PetaSAN's mail server ends soon.

use jiff::Timestamp;

use super::bulletin::{Bulletin, answer_beside_task};
use super::render::blocks::Block;
use super::{MailSource, SenderSettings, footer};
use crate::i18n::Catalog;
use crate::text::{fnv1a, one_line, sanitize_name};
use crate::tr;
use crate::wording::subjects::{fit_subject, format_subject, message_id_domain};

pub(crate) fn write<'a>(
    source: &MailSource<'a>,
    server: &str,
    end: Timestamp,
    sender: &'a SenderSettings,
) -> Bulletin<'a> {
    let catalog = &*sender.catalog;
    let date = end
        .to_zoned_datetime(sender.zone.clone())
        .date()
        .to_string();
    let cause = tr!(
        catalog,
        "certificate-end-cause",
        server = one_line(server),
        date
    );
    let mut answers = vec![(tr!(catalog, "answer-cause"), cause)];
    // During an outage, the mail must not say that nobody has to get up.
    if !source.cluster.assessment().wakes() {
        let urgent = answer_beside_task(source.cluster, sender);
        answers.insert(0, (tr!(catalog, "answer-urgent"), urgent));
    }
    let mut content = vec![
        Block::Answers(answers),
        Block::Lines(vec![tr!(catalog, "certificate-end-renewal")]),
        Block::Unwrapped(tr!(catalog, "accept-new-key")),
        Block::Lines(vec![tr!(catalog, "impaired-once")]),
    ];
    let node = sanitize_name(&sender.node);
    content.extend(footer(sender, tr!(catalog, "impaired-footer", node)));
    let id = |of: &str| {
        let named = format!("{}/{server}/{end}/{of}", source.name);
        let (digest, domain) = (fnv1a(named.as_bytes()), message_id_domain(source.name));
        format!("<certificate-{digest:016x}@petanotify.{domain}>")
    };
    Bulletin {
        cluster: source.name,
        title: title(catalog, source.name),
        content,
        ids: ["mail", "thread"].map(id),
        sender,
        now: source.now,
    }
}

pub(crate) fn subject(catalog: &Catalog, cluster: &str) -> String {
    let (name, headline) = title(catalog, cluster);
    format_subject(&name, &headline)
}

fn title(catalog: &Catalog, cluster: &str) -> (String, String) {
    fit_subject(cluster, [tr!(catalog, "certificate-end-title")])
}
