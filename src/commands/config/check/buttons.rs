//! Tests the access rules that the button of ntfy needs.

use std::thread;

use ureq::http::StatusCode;

use super::diagnostic::{Diagnostic, Subject};
use crate::config::Recipient;
use crate::config::webhook::Webhook;
use crate::error::ClientError;
use crate::pass::time_budget::MAX_TAP_TIME;
use crate::runtime::context::Context;
use crate::transport::webhook;
use crate::webhook::taps::{self, TapSource};

const BUTTON: Subject = Subject("webhook", "button");

pub(super) fn diagnose(context: &Context) -> Vec<Diagnostic> {
    let with_topic = context.settings.recipients.iter().filter_map(|to| {
        let webhook = to.webhook.as_ref().filter(|_| to.has_ack_button)?;
        (webhook.service.tap_source(&webhook.target())? == TapSource::Topic)
            .then_some((to, webhook))
    });
    thread::scope(|scope| {
        let start = |(to, webhook)| {
            scope.spawn(move || {
                let advice = "Without that server, the button does nothing.";
                test_rules(context, to, webhook)
                    .unwrap_or_else(|error| BUTTON.failed(error, advice))
            })
        };
        let tests: Vec<_> = with_topic.map(start).collect();
        tests.into_iter().map(super::join_or_panic).collect()
    })
}

fn test_rules(
    context: &Context,
    to: &Recipient,
    webhook: &Webhook,
) -> Result<Diagnostic, ClientError> {
    let (name, target) = (to.label(), webhook.target());
    let status = |request| -> Result<StatusCode, ClientError> {
        Ok(webhook::ask(&context.resolver, webhook, &request, 0, MAX_TAP_TIME)?.0)
    };
    let tap = status(taps::try_tap(&target))?;
    if !tap.is_success() {
        return Ok(BUTTON.failed(
            format!("{name}: the phone may not write to TOPIC-ack: {tap}"),
            "On the ntfy server, with the topic's name for TOPIC:\n  ntfy access everyone TOPIC-ack write-only",
        ));
    }
    let poll = status(taps::poll_topic(&target, "1s"))?;
    if !poll.is_success() {
        return Ok(BUTTON.failed(
            format!("{name}: petanotify may not read TOPIC-ack: {poll}"),
            "On the ntfy server, with the names of the key's user and of the topic:\n  ntfy access USER TOPIC-ack read-only",
        ));
    }
    if status(taps::try_reading(&target))?.is_success() {
        return Ok(BUTTON.warning(
            format!("{name}: whoever knows the name of the topic can read it, and so can quiet an alert"),
            "Use a name that nobody can guess, or on the ntfy server:\n  ntfy access everyone TOPIC deny",
        ));
    }
    Ok(BUTTON.ok(format!(
        "{name}: the phone may write to TOPIC-ack, and petanotify may read it"
    )))
}
