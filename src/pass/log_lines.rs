//! What a pass logs about its findings and mails.

use crate::logging::Log;
use crate::mail::{Notification, Subjects};
use crate::monitor::Category;
use crate::notify::queue::{Queue, QueuedMail, recipient_name};
use crate::runtime::context::Context;
use crate::state::State;
use crate::text::{count, one_line};
use crate::wording::summary::summarize_check;

/// Returns the subject that the mail would have if it were sent now.
pub(crate) fn mail_subject(
    context: &Context,
    state: &State,
    mail: &QueuedMail,
    known: &mut Subjects,
) -> String {
    match Notification::new(context.mail_source(state), mail) {
        Some(notification) => known.of(&notification, &context.catalog).to_owned(),
        None => mail.topic().to_string(),
    }
}

/// Returns the fields that programs search the log for, such as `check=osds`. Put them at the end
/// of a log line. The text before them may contain similar words, so programs can rely only on the
/// end.
pub(crate) fn log_fields(state: &State, mail: &QueuedMail) -> String {
    let topic_state = state.cluster.topic(mail.topic());
    let incident = topic_state.and_then(|topic_state| topic_state.incident.as_ref());
    let incident = incident.map_or("", |incident| &incident.id);
    format!("check={} incident={incident}", mail.category)
}

pub(crate) fn log_findings(context: &Context, state: &State) {
    let log = &context.log;
    for message in context.unmatched_names(state) {
        log.warning(message);
    }
    for (name, outcome) in &state.cluster.checks {
        if let Some(error) = &outcome.error {
            log.error(format!("check {name}: {}", one_line(error)));
        } else if log.is_verbose() {
            let summary = summarize_check(
                &context.english,
                &state.cluster,
                Category::from_check(*name),
            );
            log.info(format!("check {name}: {summary}"));
        }
    }
}

pub(crate) fn log_undelivered(log: &Log, queue: &Queue) {
    for (cause, number) in queue.count_by_error() {
        let stay = if number == 1 { "stays" } else { "stay" };
        let mails = count(number, "mail");
        log.error(format!("{mails} {stay} queued: {cause}"));
    }
}

pub(crate) fn log_former_recipients(context: &Context, to_former: &[QueuedMail]) {
    for mail in to_former {
        let id = &mail.id;
        let to = recipient_name(mail.address());
        let check = mail.category;
        context.log.notice(format!(
            "mail {id} to {to} was not sent: that is no recipient any more; check={check}"
        ));
    }
}
