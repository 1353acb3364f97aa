//! Parses mail addresses.

use lettre::Address;
use lettre::message::Mailbox;

use super::unquote;
use crate::address::{self, ATOM_MARKS};
use crate::text::{is_safe_to_print, quote};

/// Parses a mail address with or without a name, such as `PetaSAN <storage@example.org>`.
pub(in crate::config) fn parse_mailbox(text: &str) -> Result<Mailbox, String> {
    let named = text
        .strip_suffix('>')
        .and_then(|text| text.rsplit_once('<'));
    let Some((name, address)) = named else {
        return Ok(Mailbox::from(parse_address(text)?));
    };
    let name = Some(unquote(name.trim()).to_owned()).filter(|name| !name.is_empty());
    Ok(Mailbox::new(name, parse_address(address)?))
}

pub(in crate::config) fn parse_sender(text: &str) -> Result<String, String> {
    let Mailbox { name, email } = parse_mailbox(text)?;
    Ok(match name {
        Some(name) => format!("{name} <{email}>"),
        None => email.to_string(),
    })
}

pub(crate) fn parse_recipient(text: &str) -> Result<Address, String> {
    parse_mailbox(text).map(|mailbox| mailbox.email)
}

pub(in crate::config) fn normalize_address(text: &str) -> Result<String, String> {
    parse_recipient(text).map(|address| address.to_string())
}

pub(in crate::config) fn parse_address(text: &str) -> Result<Address, String> {
    let bare = text.trim().trim_start_matches("mailto:");
    let (user, domain) = bare.rsplit_once('@').unwrap_or_default();
    let mut address = address::from_parts(user, domain);
    // Some providers have assigned addresses such as taro..yamada@example.org. RFC 5321 allows them
    // only in quotes, so add the quotes.
    if address.is_none()
        && !user.is_empty()
        && user
            .chars()
            .all(|c| c.is_alphanumeric() || c == '.' || ATOM_MARKS.contains(c))
    {
        address = address::from_parts(&format!("\"{user}\""), domain);
    }
    // Refuse control characters, because they could not be logged. RFC 5322 allows a tab in a
    // quoted address, but nobody uses that.
    match address {
        Some(address) if bare.chars().all(is_safe_to_print) => Ok(address),
        _ => Err(format!("{} is no mail address", quote(text))),
    }
}
