//! Changes a request as the service's refusal asks.

use std::ops::Range;

use serde_json::{Map, Value};

use super::markup::without_markup;
use super::{Alert, Request};
use crate::text::truncate;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Remedy {
    /// The chat has a new number. `parameter` holds it, in the URL or in the body.
    Moved { parameter: &'static str, id: i64 },
    /// The JSON body needs the subject in `field`, with at most `chars` characters.
    NeedsTitle { field: &'static str, chars: usize },
}

impl Remedy {
    /// Returns `None` if the request has no place for the change.
    pub(crate) fn apply(self, request: &Request, alert: &Alert<'_>) -> Option<Request> {
        let mut changed = request.clone();
        match self {
            Remedy::Moved { .. } => {
                changed.url = self.correct(&request.url);
                changed.body = self.correct(&request.body);
            }
            Remedy::NeedsTitle { field, chars } => {
                let mut body: Map<String, Value> = serde_json::from_str(&request.body).ok()?;
                let title = truncate(&without_markup(alert.subject), chars);
                body.insert(field.to_owned(), title.into());
                changed.body = Value::from(body).to_string();
            }
        }
        (changed != *request).then_some(changed)
    }

    /// Returns a URL or a body as the administrator would correct it.
    pub(crate) fn correct(self, text: &str) -> String {
        let mut corrected = text.to_owned();
        if let Remedy::Moved { parameter, id } = self
            && let Some(number) = number_after(text, parameter)
        {
            corrected.replace_range(number, &id.to_string());
        }
        corrected
    }

    /// Returns what to change in the settings, so that the first request succeeds.
    pub(crate) fn advice(self) -> Option<String> {
        match self {
            Remedy::Moved { parameter, id } => Some(format!(
                "the chat has a new id: set {parameter}={id} for this webhook"
            )),
            Remedy::NeedsTitle { .. } => None,
        }
    }
}

/// Finds the number in `name=-1` or `"name": "-1"`.
fn number_after(text: &str, name: &str) -> Option<Range<usize>> {
    text.match_indices(name).find_map(|(at, _)| {
        let number = text[at + name.len()..].trim_start_matches(['"', ':', '=', ' ']);
        let mut signs = ["-", "%2D", "%2d"].into_iter();
        let digits = signs.find_map(|sign| number.strip_prefix(sign));
        let digits = digits.unwrap_or(number);
        let rest = digits.trim_start_matches(|c: char| c.is_ascii_digit());
        (rest.len() < digits.len()).then(|| text.len() - number.len()..text.len() - rest.len())
    })
}
