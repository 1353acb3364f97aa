//! Parses the names of hosts, and URLs.

use std::net::IpAddr;

use ureq::http::Uri;

use super::{accept_if, unusable_message};
use crate::text::quote;

/// Checks that the text is a host name or an IP address. It may have a scheme and a port, as in
/// `smtps://mail.example.org:465`.
pub(in crate::config) fn parse_host(text: &str) -> Result<String, String> {
    let (name, _) = split_port(split_scheme(text).1);
    accept_if(is_host(name), text)
}

/// Splits the URL of a mail server. The scheme is empty if the text has none.
pub(in crate::config) fn split_scheme(text: &str) -> (&str, &str) {
    let (scheme, server) = text.split_once("://").unwrap_or(("", text));
    (scheme, server.trim_end_matches('/'))
}

pub(in crate::config) fn split_port(text: &str) -> (&str, Option<u16>) {
    if let Some((host, port)) = text.rsplit_once(':')
        && (!host.contains(':') || host.ends_with(']'))
        && let Ok(port) = port.parse()
    {
        return (host, Some(port));
    }
    (text, None)
}

pub(in crate::config) fn is_host(text: &str) -> bool {
    // Allow `_` at the beginning, because systemd resolves the name `_gateway` to the default
    // router.
    let is_name = text.starts_with(|c: char| c.is_alphanumeric() || c == '_')
        && text
            .chars()
            .all(|c| c.is_alphanumeric() || "-_.".contains(c));
    is_name || text.trim_matches(['[', ']']).parse::<IpAddr>().is_ok()
}

/// Checks the name to send in EHLO. It should be a host name, or an IP address in brackets (RFC
/// 5321, section 4.1.3), but any ASCII text without blanks is accepted.
pub(in crate::config) fn parse_ehlo_name(text: &str) -> Result<String, String> {
    accept_if(text.chars().all(|c| c.is_ascii_graphic()), text)
}

fn parse_http_uri(text: &str) -> Option<Uri> {
    let uri = text.parse::<Uri>().ok()?;
    let is_web = matches!(uri.scheme_str(), Some("http" | "https"));
    let has_host = uri.host().is_some_and(|host| !host.is_empty());
    (is_web && has_host).then_some(uri)
}

/// Checks that the text is an HTTP or HTTPS URL. The error message does not contain the URL,
/// because it may be a secret.
pub(in crate::config) fn parse_url(text: &str) -> Result<String, String> {
    parse_http_uri(text).ok_or("what stands there cannot be used")?;
    Ok(text.to_owned())
}

/// Checks a URL that messages show as it is, in every kind of markup.
pub(in crate::config) fn parse_link(text: &str) -> Result<String, String> {
    // The limit of Pushover's field `url`.
    const MAX_BYTES: usize = 512;
    if text.len() > MAX_BYTES {
        return Err(format!("it is longer than {MAX_BYTES} bytes"));
    }
    let is_plain = !text.contains(|c: char| c.is_whitespace() || "<>\"`".contains(c));
    accept_if(is_plain && parse_http_uri(text).is_some(), text)
}

pub(in crate::config) fn parse_node(text: &str) -> Result<String, String> {
    accept_if(is_host(text), text)
}

/// Checks the URL of the server that issues access tokens. petanotify sends secrets to this URL, so
/// it must use HTTPS, unless it is on this machine.
pub(in crate::config) fn parse_token_url(text: &str) -> Result<String, String> {
    // Messages contain this URL, so it must not contain a password.
    let url = parse_http_uri(text)
        .filter(|_| !text.contains('@'))
        .ok_or_else(|| unusable_message(text))?
        .to_string();
    if is_sent_in_clear(&url) {
        return Err(format!(
            "others could read the secret on its way to {}",
            quote(text)
        ));
    }
    Ok(url)
}

/// Returns whether a request to this URL leaves the machine without TLS.
pub(in crate::config) fn is_sent_in_clear(url: &str) -> bool {
    parse_http_uri(url).is_some_and(|uri| {
        uri.scheme_str() == Some("http") && !is_loopback(uri.host().unwrap_or_default())
    })
}

pub(crate) fn is_loopback(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host.eq_ignore_ascii_case("localhost")
        || address.is_ok_and(|address| address.to_canonical().is_loopback())
}

/// Parses the address of a Consul agent, with or without `http://`, as in `CONSUL_HTTP_ADDR`.
/// Refuses Unix sockets. Also refuses addresses with a password, because messages contain the
/// address.
pub(in crate::config) fn parse_consul_address(text: &str) -> Result<String, String> {
    let scheme = if text.contains("://") { "" } else { "http://" };
    let address = parse_http_uri(&format!("{scheme}{text}"))
        .filter(|_| !text.contains('@'))
        .ok_or_else(|| unusable_message(text))?
        .to_string();
    Ok(address.trim_end_matches('/').to_owned())
}
