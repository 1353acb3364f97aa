//! Puts buttons on messages, and turns the taps on them into acknowledgements.

use std::collections::BTreeMap;
use std::thread;
use std::time::Duration;

use jiff::Timestamp;
use ring::rand::{SecureRandom as _, SystemRandom};

use crate::config::Recipient;
use crate::config::webhook::Webhook;
use crate::i18n::Catalog;
use crate::monitor::age;
use crate::monitor::problems::ack::Ack;
use crate::notify::deadlines::later;
use crate::notify::outcome::DeliveryOutcome;
use crate::notify::told::recipient_key;
use crate::runtime::context::Context;
use crate::state::State;
use crate::state::on_call::{Button, Proof, TapResult};
use crate::timing::{PASS_JITTER, TAKEOVER_TIME};
use crate::tr;
use crate::transport::{Transport, webhook};
use crate::webhook::Request;
use crate::webhook::taps::{self, ButtonText, TapSource};

/// A pass reads this much of a topic, and the next one goes on from there. That is a thousand of ntfy's
/// largest messages.
const MAX_POLL_BYTES: u64 = 4 << 20;

/// Each receipt needs a request of its own, so only those of the last emergencies are asked for.
const MAX_RECEIPTS: usize = 3;

/// A button for a message that is about to be sent.
pub(crate) enum NewButton {
    Token(String),
    /// Pushover's app has its own button.
    Receipt,
}

impl NewButton {
    /// Returns `None` if the recipient has no button.
    pub(crate) fn for_recipient(to: &Recipient) -> Option<Self> {
        let webhook = to.webhook.as_ref().filter(|_| to.has_ack_button)?;
        if webhook.service.tap_source(&webhook.target())? == TapSource::Receipt {
            return Some(NewButton::Receipt);
        }
        let mut token = [0; 16];
        SystemRandom::new().fill(&mut token).ok()?;
        Some(NewButton::Token(hex::encode(token)))
    }

    pub(crate) fn text(&self, catalog: &Catalog) -> Option<ButtonText> {
        let NewButton::Token(token) = self else {
            return None;
        };
        Some(ButtonText {
            label: tr!(catalog, "button-take-over"),
            token: token.clone(),
        })
    }

    /// Returns how a tap will show, unless the message has certainly not arrived.
    pub(crate) fn proof(
        &self,
        transport: &mut dyn Transport,
        outcome: &DeliveryOutcome,
    ) -> Option<Proof> {
        let proof = match self {
            NewButton::Token(token) => Proof::of_token(token),
            NewButton::Receipt => Proof::Receipt(transport.take_receipt()?),
        };
        matches!(
            outcome,
            DeliveryOutcome::Sent(_) | DeliveryOutcome::Unconfirmed(_)
        )
        .then_some(proof)
    }
}

/// One request for taps.
struct Poll<'a> {
    to: &'a Recipient,
    webhook: &'a Webhook,
    request: Request,
    /// Set if the request asks for this receipt, and not for a topic.
    receipt: Option<Proof>,
}

/// Carries out the taps since the last pass. Returns the best result for the key of each recipient
/// who has tapped. All services are asked at once, for at most `time`.
pub(super) fn apply_taps(
    context: &Context,
    state: &mut State,
    time: Duration,
) -> BTreeMap<String, TapResult> {
    state.on_call.expire(&state.cluster, context.now);
    let recipients = context
        .settings
        .recipients
        .iter()
        .filter(|to| to.has_ack_button);
    let polls: Vec<Poll<'_>> = recipients
        .flat_map(|to| polls_for(to, state, context.now))
        .collect();
    let mut results = BTreeMap::new();
    for (poll, answer) in polls.iter().zip(ask_all(context, &polls, time)) {
        let to = recipient_key(&poll.to.address);
        let tapped = match (answer, &poll.receipt) {
            (Ok(text), Some(proof)) => {
                Vec::from_iter(taps::is_confirmed(&text).then(|| proof.clone()))
            }
            (Ok(text), None) => read_tokens(&text, &to, state),
            (Err(cause), _) => {
                let name = poll.to.label();
                context.log.warning(format!(
                    "cannot learn whether {name} has tapped the button: {cause}"
                ));
                continue;
            }
        };
        for proof in tapped {
            if let Some(result) = tap(context, state, poll.to, &proof) {
                let best = results.entry(to.clone()).or_insert(result);
                *best = result.max(*best);
            }
        }
    }
    results
}

fn polls_for<'a>(to: &'a Recipient, state: &State, now: Timestamp) -> Vec<Poll<'a>> {
    let key = recipient_key(&to.address);
    let own = state.on_call.buttons.iter().filter(|it| it.to == key);
    let awaited: Vec<&Button> = own
        .clone()
        .filter(|it| it.is_awaited(&state.cluster))
        .collect();
    let (Some(webhook), Some(oldest)) = (&to.webhook, awaited.first()) else {
        return Vec::new();
    };
    let (target, poll) = (webhook.target(), |request, receipt| Poll {
        to,
        webhook,
        request,
        receipt,
    });
    if matches!(oldest.proof, Proof::Token(_)) {
        // A length, unlike a time, does not depend on the clock of the server.
        let length = || format!("{}s", (age(oldest.sent, now) + PASS_JITTER).as_secs());
        let read = own.clone().find_map(|it| it.read_up_to.clone());
        return vec![poll(
            taps::poll_topic(&target, &read.unwrap_or_else(length)),
            None,
        )];
    }
    let receipts = awaited
        .iter()
        .rev()
        .take(MAX_RECEIPTS)
        .filter_map(|button| match &button.proof {
            Proof::Receipt(receipt) => Some(poll(
                taps::poll_receipt(&target, receipt)?,
                Some(button.proof.clone()),
            )),
            Proof::Token(_) => None,
        });
    receipts.collect()
}

fn ask_all(context: &Context, polls: &[Poll<'_>], time: Duration) -> Vec<Result<String, String>> {
    let ask = |Poll {
                   webhook, request, ..
               }: &Poll<'_>| {
        match webhook::ask(&context.resolver, webhook, request, MAX_POLL_BYTES, time) {
            Ok((status, text)) if status.is_success() => Ok(text),
            Ok((status, _)) => Err(format!(
                "{}: {status}; see petanotify config check",
                webhook.url.redacted_url()
            )),
            Err(error) => Err(error.to_string()),
        }
    };
    thread::scope(|scope| {
        let start = |poll| thread::Builder::new().spawn_scoped(scope, move || ask(poll));
        let threads: Vec<_> = polls.iter().map(start).collect();
        let answers = threads.into_iter().map(|thread| {
            let thread = thread.map_err(|error| format!("cannot start a thread: {error}"))?;
            thread
                .join()
                .unwrap_or_else(|_| Err("internal error".to_owned()))
        });
        answers.collect()
    })
}

/// Returns the proofs that the messages would be, and notes how far the topic is read.
fn read_tokens(answer: &str, to: &str, state: &mut State) -> Vec<Proof> {
    /// ntfy's ids have 12 characters.
    const MAX_ID_BYTES: usize = 64;
    let posted: Vec<_> = taps::read_topic(answer).collect();
    if let Some(last) = posted.last().filter(|it| it.id.len() <= MAX_ID_BYTES) {
        for button in state.on_call.buttons.iter_mut().filter(|it| it.to == to) {
            button.read_up_to = Some(last.id.clone());
        }
    }
    posted
        .iter()
        .map(|it| Proof::of_token(it.message.trim()))
        .collect()
}

/// Returns `None` if the recipient has no such button, as for junk, a forged token, or one of another
/// cluster that uses the same topic.
fn tap(context: &Context, state: &mut State, to: &Recipient, proof: &Proof) -> Option<TapResult> {
    let (key, now) = (recipient_key(&to.address), context.now);
    let mut buttons = state.on_call.buttons.iter_mut();
    let button = buttons.find(|it| it.proof == *proof && it.to == key)?;
    let name = to.label();
    if button.ended.is_some() {
        context
            .log
            .notice(format!("{name} has tapped a button that no longer works"));
        return Some(TapResult::Stale);
    }
    button.ended = Some(now);
    let sent = button.sent;
    let Some(scope) = button.scope.clone() else {
        context
            .log
            .notice(format!("{name} has tapped the button of a test"));
        return Some(TapResult::Rehearsed);
    };
    context.log.notice(format!(
        "{name} has tapped the button, which acknowledges the alert"
    ));
    let ack = Ack {
        at: now,
        why: None,
        by: Some(to.author_name().to_owned()),
    };
    state.acknowledge_scope(&scope, sent, &ack, Some(later(now, TAKEOVER_TIME)));
    Some(TapResult::Accepted)
}
