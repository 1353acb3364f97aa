//! A text that must not be printed.

use std::fmt;

use serde::{Deserialize, Serialize, Serializer};
use ureq::http::Uri;

pub(crate) const SECRET_SHOWN: &str = "(secret)";

/// A password, a token or a secret URL. Debug output and JSON show `(secret)` instead.
#[derive(Clone, PartialEq, Eq, Deserialize)]
pub struct Secret(String);

impl Secret {
    pub(crate) fn new(text: impl Into<String>) -> Self {
        Secret(text.into())
    }

    /// Returns the secret in plain text. Never print or log it.
    pub(crate) fn reveal(&self) -> &str {
        &self.0
    }

    /// Returns whether it is a certificate with its key, in place of a password.
    pub(crate) fn is_pem(&self) -> bool {
        self.0.contains("-----BEGIN ")
    }

    /// Returns only the server of a secret URL, which is safe to print: `https://hc-ping.com/...`
    pub(crate) fn redacted_url(&self) -> String {
        let uri = self.0.parse::<Uri>().ok();
        let server = uri.as_ref().and_then(|uri| {
            let port = uri.port().map(|port| format!(":{port}"));
            let scheme = uri.scheme_str()?;
            let host = uri.host()?;
            Some(format!("{scheme}://{host}{}", port.unwrap_or_default()))
        });
        format!("{}/...", server.unwrap_or_default())
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(SECRET_SHOWN)
    }
}

impl Serialize for Secret {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(SECRET_SHOWN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_server_of_an_address_is_shown() {
        for (url, expected) in [
            ("https://hc-ping.com/5ec7e7-uuid", "https://hc-ping.com/..."),
            ("http://u:pa55@h:8080/x?key=pa55", "http://h:8080/..."),
            ("https://[::1]:3/a", "https://[::1]:3/..."),
            ("no address", "/..."),
        ] {
            assert_eq!(Secret::new(url).redacted_url(), expected);
        }
    }
}
