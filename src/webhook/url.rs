//! Takes the URL of a webhook apart, and adds to it.

use std::fmt;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use ureq::http::Uri;

/// Everything but the unreserved characters of RFC 3986, section 2.3.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// Escapes a value for a path, a query or a form.
pub(crate) fn encode(value: &str) -> String {
    utf8_percent_encode(value, RESERVED).to_string()
}

/// It has no `Debug`, because the URL is secret.
#[derive(Clone, Copy)]
pub(crate) struct Url<'a>(pub &'a str);

impl<'a> Url<'a> {
    pub(crate) fn without_query(self) -> &'a str {
        self.0.split('?').next().unwrap_or_default()
    }

    /// Returns each parameter by its name, and as it is written. `form_urlencoded` would read the
    /// `+` in a token as a blank.
    fn query(self) -> impl Iterator<Item = (&'a str, &'a str)> {
        let (_, query) = self.0.split_once('?').unwrap_or_default();
        let written = query.split('&').filter(|it| !it.is_empty());
        written.map(|it| (it.split('=').next().unwrap_or(it), it))
    }

    pub(crate) fn uri(self) -> Uri {
        self.without_query().parse().unwrap_or_default()
    }

    /// Returns whether the host and the path contain `mark`. The host begins with a dot.
    pub(super) fn has(self, mark: &str) -> bool {
        let uri = self.uri();
        format!(".{}{}", uri.host().unwrap_or_default(), uri.path()).contains(mark)
    }

    /// Returns whether the host is `domain` or below it. `ntfy.*` stands for that name in any
    /// domain.
    pub(super) fn is_at(self, domain: &str) -> bool {
        let uri = self.uri();
        let host = uri.host().unwrap_or_default();
        let host = format!(".{}", host.trim_end_matches('.').to_lowercase());
        match domain.strip_suffix('*') {
            Some(name) => host.contains(&format!(".{name}")),
            None => host.ends_with(&format!(".{domain}")),
        }
    }

    pub(super) fn has_login(self) -> bool {
        (self.uri().authority()).is_some_and(|it| it.as_str().contains('@'))
    }

    pub(super) fn ends_with(self, end: &str) -> bool {
        let path = self.without_query().trim_end_matches('/');
        path.to_lowercase().ends_with(end)
    }

    /// Returns the decoded value of a parameter, unless it is empty.
    pub(crate) fn parameter(self, name: &str) -> Option<String> {
        let named = self.query().filter(|(it, _)| *it == name);
        let mut values = named.filter_map(|(_, it)| Some(it.split_once('=')?.1));
        let value = values.find(|it| !it.is_empty())?;
        Some(percent_decode_str(value).decode_utf8_lossy().into_owned())
    }

    /// Returns the URL with `suffix` behind its path. Parameters are replaced, or removed by
    /// `None`.
    pub(crate) fn changed(self, suffix: &str, parameters: &[(&str, Option<&str>)]) -> String {
        let is_kept = |name: &str| parameters.iter().all(|(other, _)| *other != name);
        let kept = self.query().filter(|(name, _)| is_kept(name));
        let added = parameters
            .iter()
            .filter_map(|(name, value)| Some(format!("{name}={}", encode((*value)?))));
        let query: Vec<String> = kept
            .map(|(_, written)| written.to_owned())
            .chain(added)
            .collect();
        let path = self.without_query().trim_end_matches('/');
        let mark = if query.is_empty() { "" } else { "?" };
        format!("{path}{suffix}{mark}{}", query.join("&"))
    }
}

impl fmt::Display for Url<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }
}
