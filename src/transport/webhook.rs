//! Posts alerts to chats, phones and pagers.
//!
//! Anyone who knows a webhook's URL can post to it, so errors show only its beginning, such as
//! `https://hooks.slack.com/...`.

use std::time::{Duration, Instant};

use jiff::Timestamp;
use lettre::Address;
use ureq::http::request::Builder;
use ureq::http::{Request, Response, StatusCode};

use crate::clients::http::{self, HttpError, HttpErrorKind, MAX_RETRY_AFTER, retry_after};
use crate::clients::resolver::Resolver;
use crate::config::webhook::{Webhook, WebhookId};
use crate::error::ClientError;
use crate::notify::outcome::DeliveryOutcome;
use crate::notify::queue::MailKind;
use crate::transport::{Message, Transport};
use crate::webhook::{self, Acceptance, Alert, Answer};

/// The time limit for the first attempt to post a message. Each later attempt may take this much
/// longer than the one before. The limit is short, because other messages wait meanwhile, and
/// services usually answer within a second.
const FIRST_ATTEMPT_TIMEOUT: Duration = Duration::from_secs(10);

/// A longer answer to a message that was taken is not logged.
const MAX_CONFIRMATION_BYTES: usize = 120;

/// A receipt of Pushover has 30 characters.
const MAX_RECEIPT_BYTES: usize = 100;

/// After this many passes, a message no longer waits for a cancellation that fails.
const CANCELLATION_RETRIES: u32 = 2;

pub(crate) struct WebhookTransport<'a> {
    webhook: &'a Webhook,
    resolver: Resolver,
    corrected_id: Option<WebhookId>,
    receipt: Option<String>,
}

fn exchange(
    resolver: &Resolver,
    request: &webhook::Request,
    until: Instant,
) -> Result<Response<String>, HttpError> {
    let time = until.saturating_duration_since(Instant::now());
    http::send_request(resolver, head_of(request), &request.body, time)
}

fn head_of(request: &webhook::Request) -> Builder {
    let head = Request::builder().method(&request.method).uri(&request.url);
    (request.headers.iter()).fold(head, |head, (name, value)| head.header(name, value))
}

/// Sends a request that carries no alert to the service of a webhook. Returns the status and at most
/// `limit` bytes of the answer.
pub(crate) fn ask(
    resolver: &Resolver,
    webhook: &Webhook,
    request: &webhook::Request,
    limit: u64,
    time: Duration,
) -> Result<(StatusCode, String), ClientError> {
    let head = head_of(request).extension(http::AnswerLimit(limit));
    let response = http::send_request(resolver, head, &request.body, time);
    let response = response.map_err(|failure| with_redacted_url(webhook, failure.error))?;
    Ok((response.status(), response.into_body()))
}

fn with_redacted_url(webhook: &Webhook, error: ClientError) -> ClientError {
    let message = format!("{}: {}", webhook.url.redacted_url(), error.message);
    ClientError { message, ..error }
}

fn to_answer(response: &Response<String>) -> Answer<'_> {
    Answer::new(response.status().as_u16(), response.body().trim())
}

impl<'a> WebhookTransport<'a> {
    pub(crate) fn new(webhook: &'a Webhook, resolver: Resolver) -> Self {
        WebhookTransport {
            webhook,
            resolver,
            corrected_id: None,
            receipt: None,
        }
    }

    /// Sends a request, and at most one more if the refusal shows what would be accepted.
    fn post(
        &mut self,
        request: &webhook::Request,
        alert: &Alert<'_>,
        until: Instant,
    ) -> DeliveryOutcome {
        let response = match exchange(&self.resolver, request, until) {
            Ok(response) => response,
            Err(error) => return self.classify_error(error),
        };
        let outcome = self.classify_response(request, &response);
        self.receipt = (to_answer(&response).json["receipt"].as_str())
            .filter(|it| it.len() <= MAX_RECEIPT_BYTES)
            .map(str::to_owned);
        self.post_with_remedy(&response, request, alert, until)
            .unwrap_or(outcome)
    }

    fn post_once(&self, request: &webhook::Request, until: Instant) -> DeliveryOutcome {
        match exchange(&self.resolver, request, until) {
            Ok(response) => self.classify_response(request, &response),
            Err(error) => self.classify_error(error),
        }
    }

    /// Returns `None` if the answer names no remedy.
    fn post_with_remedy(
        &mut self,
        refusal: &Response<String>,
        request: &webhook::Request,
        alert: &Alert<'_>,
        until: Instant,
    ) -> Option<DeliveryOutcome> {
        let webhook = self.webhook;
        let url = webhook.target().url;
        let remedy = webhook.service.remedy(&to_answer(refusal), &url);
        let remedy = remedy.filter(|_| !refusal.status().is_success())?;
        let mut outcome = self.post_once(&remedy.apply(request, alert)?, until);
        if let Some(advice) = remedy.advice() {
            self.corrected_id = Some(webhook.id_after(remedy));
            match &mut outcome {
                DeliveryOutcome::Sent(answer) => *answer += &format!("; {advice}"),
                DeliveryOutcome::Deferred(cause)
                | DeliveryOutcome::Refused(cause)
                | DeliveryOutcome::Unconfirmed(cause)
                | DeliveryOutcome::TransportDown(cause) => cause.advice = Some(advice),
            }
        }
        Some(outcome)
    }

    fn classify_error(&self, HttpError { fault, error }: HttpError) -> DeliveryOutcome {
        let cause = with_redacted_url(self.webhook, error);
        match fault {
            HttpErrorKind::Redirected => DeliveryOutcome::Refused(cause),
            // The message may have arrived, so a second one could be a duplicate.
            HttpErrorKind::TimedOut | HttpErrorKind::HungUp
                if !self.webhook.service.drops_duplicates =>
            {
                DeliveryOutcome::Unconfirmed(cause)
            }
            _ => DeliveryOutcome::TransportDown(cause),
        }
    }

    fn classify_response(
        &self,
        request: &webhook::Request,
        response: &Response<String>,
    ) -> DeliveryOutcome {
        let status = response.status();
        let answer = to_answer(response);
        let Webhook {
            service, certainty, ..
        } = self.webhook;
        let acceptance = service.read(&answer, &self.webhook.target().url, *certainty);
        let mut message = status.to_string();
        // Some services confirm a message by repeating it.
        let is_echo =
            acceptance == Acceptance::Accepted && answer.text.len() > MAX_CONFIRMATION_BYTES;
        if !answer.text.is_empty() && !is_echo {
            let secrets = self.webhook.secrets();
            let secrets = secrets
                .iter()
                .map(String::as_str)
                .chain(request.button_token());
            let secrets: Vec<&str> = secrets.chain(request.encoded_headers()).collect();
            let words = http::quote_without_secrets(answer.text, &secrets);
            message += &format!(": {words}");
        }
        let error = |advice: Option<&str>| ClientError {
            advice: advice.map(str::to_owned),
            ..with_redacted_url(self.webhook, message.as_str().into())
        };
        let of_settings = "are URL, format and key still those that the service names?";
        match acceptance {
            Acceptance::Accepted => DeliveryOutcome::Sent(message),
            // A proxy has passed the message on, and has stopped waiting for the answer.
            Acceptance::Later(_)
                if status == StatusCode::GATEWAY_TIMEOUT && !service.drops_duplicates =>
            {
                DeliveryOutcome::Unconfirmed(error(None))
            }
            Acceptance::Later(pause) => DeliveryOutcome::Deferred(ClientError {
                pause: pause.max(retry_after(response)).min(MAX_RETRY_AFTER),
                ..error(
                    matches!(status, StatusCode::BAD_REQUEST | StatusCode::NOT_FOUND)
                        .then_some(of_settings),
                )
            }),
            Acceptance::Refused => DeliveryOutcome::Refused(error(Some(of_settings))),
            Acceptance::Unconfirmed => {
                let service = service.name();
                let doubt =
                    format!("{service} confirms a message in other words; is the URL right?");
                DeliveryOutcome::Unconfirmed(error(Some(&doubt)))
            }
        }
    }
}

impl Transport for WebhookTransport<'_> {
    /// Checks only that the server answers. Whether the URL is valid can't be checked without
    /// posting a message.
    fn probe(
        &mut self,
        _recipients: &[&Address],
        until: Instant,
    ) -> Result<Vec<DeliveryOutcome>, ClientError> {
        let time = until
            .saturating_duration_since(Instant::now())
            .min(FIRST_ATTEMPT_TIMEOUT);
        let reached = http::check_reachable(&self.resolver, &self.webhook.url, time);
        reached.map_err(|error| with_redacted_url(self.webhook, error))?;
        Ok(Vec::new())
    }

    fn send(&mut self, message: Message<'_>, until: Instant) -> DeliveryOutcome {
        let webhook_message = (message.webhook_message)();
        let most = FIRST_ATTEMPT_TIMEOUT * message.attempts.saturating_add(1);
        let until = until.min(Instant::now() + most);
        let service = self.webhook.service;
        let is_old = !webhook_message.is_alarm
            && matches!(
                webhook_message.kind,
                Some(MailKind::Updated | MailKind::Reminder)
            );
        if service.is_pager && is_old && !webhook_message.is_takeover && !webhook_message.ends_pages
        {
            return DeliveryOutcome::Sent("nothing new for a pager".to_owned());
        }
        let cancellation = (service.cancellation)(&webhook_message.cluster, &self.webhook.target())
            .filter(|_| webhook_message.ends_ringing);
        // It comes first, because a second cancellation does no harm, unlike a second message.
        let uncancelled = cancellation.and_then(|it| match self.post_once(&it, until) {
            DeliveryOutcome::Sent(_) => None,
            failure => Some(failure),
        });
        if let Some(
            DeliveryOutcome::Deferred(cause)
            | DeliveryOutcome::TransportDown(cause)
            | DeliveryOutcome::Unconfirmed(cause),
        ) = &uncancelled
            && message.attempts < CANCELLATION_RETRIES
        {
            return DeliveryOutcome::Deferred(cause.clone());
        }
        let mut outcome = DeliveryOutcome::Sent(String::new());
        // A signature needs the time of sending.
        let alert = webhook_message.to_alert(Timestamp::now());
        for request in service.requests(&alert, &self.webhook.target()) {
            outcome = self.post(&request, &alert, until);
            if !matches!(outcome, DeliveryOutcome::Sent(_)) {
                // The next attempt repeats all requests. Each names its alert, so the receiver can
                // recognize a duplicate.
                break;
            }
        }
        if let (DeliveryOutcome::Sent(answer), Some(failure)) = (&mut outcome, uncancelled) {
            *answer += &format!("; the emergency was not cancelled: {}", failure.message());
        }
        outcome
    }

    fn take_receipt(&mut self) -> Option<String> {
        self.receipt.take()
    }

    fn corrected_address(&self) -> Option<&Address> {
        self.corrected_id.as_ref().map(WebhookId::address)
    }
}
