//! What a mail says about itself: why it is late, and its footer.

use super::SenderSettings;
use super::notification::Notification;
use super::render::blocks::Block;
use crate::text::{format_clock_time, format_time, sanitize_name};
use crate::tr;
use crate::wording::maintenance::describe_holder;
use crate::wording::phrases;
use crate::wording::selector::Selector as _;

/// Returns the end of every mail, with the signature `last`. It mentions an error in the
/// configuration, because administrators may not read the log.
pub(super) fn footer(sender: &SenderSettings, last: String) -> impl Iterator<Item = Block> {
    let error = tr!(sender.catalog, "configuration-error");
    let error = sender.is_misconfigured.then_some(Block::Lines(vec![error]));
    let standby = sender.standby_for.as_deref().map(|primary| {
        Block::Lines(vec![tr!(
            sender.catalog,
            "sent-by-standby",
            node = sanitize_name(&sender.node),
            primary
        )])
    });
    let note = || Block::Lines(vec![tr!(sender.catalog, "sent-without-login")]);
    let command = || Block::Unwrapped(tr!(sender.catalog, "accept-new-key"));
    [
        sender.is_without_login.then(note),
        sender.is_without_login.then(command),
        standby,
        error,
        sender.link.clone().map(Block::Link),
        Some(Block::Footer(last)),
    ]
    .into_iter()
    .flatten()
}

/// Returns lines that explain why the mail is late, or is about a cluster that is gone.
pub(super) fn delay_notes(notification: &Notification<'_>, sender: &SenderSettings) -> Vec<String> {
    let catalog = &*sender.catalog;
    let now = format_clock_time(notification.now, notification.now, &sender.zone);
    let now = now.as_str();
    let mut text = Vec::new();
    text.extend(notification.missed_harm().map(|(harm, from, to)| {
        let [from, to] = [from, to].map(|it| format_clock_time(it, notification.now, &sender.zone));
        tr!(catalog, "missed-harm", harm = harm.selector(), from, to)
    }));
    if notification
        .diff
        .resolved
        .iter()
        .any(|(_, it)| it.is_abandoned)
    {
        text.push(tr!(catalog, "cluster-replaced"));
    }
    text.extend(
        notification
            .holders()
            .map(|it| describe_holder(catalog, it)),
    );
    if let Some(released) = notification.queued.awaited_morning() {
        let until = format_time(released, &sender.zone);
        text.push(tr!(catalog, "held-by-quiet-hours", until, now));
    }
    if let Some(delay) = notification
        .delay()
        .filter(|_| !notification.is_resolved_before_first_mail())
    {
        let length = phrases::format_duration(catalog, delay);
        text.push(tr!(catalog, "late", length, now));
    }
    text
}
