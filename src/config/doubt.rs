//! Warns of a single value that is valid but probably not what the administrator meant.
//!
//! A warning changes neither the value nor the exit status.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::path::PathBuf;

use serde_json::Value as Json;
use ureq::http::Uri;
use ureq::http::uri::Authority;

use super::hours::DoubtfulRange;
use super::keys::Key;
use super::switch::is_switch_word;
use super::value::{RawValue, ValueKind, is_host, split_port, split_scheme};
use crate::text::quote;

/// The durations that may be a month or longer, so that `1M` has two meanings.
const LONG_DURATIONS: [&str; 3] = [
    "notify.remind_every",
    "notify.blind_after",
    "fallback.after",
];

/// Returns a warning about a single setting. `value` is the result of parsing `given`.
pub(super) fn likely_mistake(key: &Key, given: &RawValue, value: &Json) -> Option<String> {
    let written = match given {
        RawValue::One(text) => text.trim(),
        RawValue::Many(texts) => texts.last()?.trim(),
        RawValue::Nothing => return None,
    };
    match key.name {
        "ceph.command"
        | "fallback.command"
        | "consul.address"
        | "consul.nodes_prefix"
        | "state.file"
            if matches!(given, RawValue::One(_)) && is_switch_word(written) =>
        {
            Some(format!(
                "this cannot be switched on or off, so {} is taken as a name; remove the line for the default",
                quote(written)
            ))
        }
        "recipient.quiet_hours" | "recipient.duty" | "maintenance.hours" => match given {
            RawValue::Many(texts) => texts.iter().find_map(|it| likely_mistake_in_hours(it)),
            _ => likely_mistake_in_hours(written),
        },
        "checks.health.report" => likely_mistake_in_codes(value, "reports"),
        "checks.health.ignore" => likely_mistake_in_codes(value, "ignores"),
        "checks.capacity.pools" => {
            likely_mistake_in_limit(written, value.as_object()?.values().next()?.as_f64()?)
        }
        "metrics.textfile" => {
            let path = PathBuf::from(value.as_str()?);
            let message = "the node exporter reads only files that end in .prom";
            (path.extension() != Some("prom".as_ref())).then(|| message.to_owned())
        }
        "smtp.host" if split_port(split_scheme(written).1).1 == Some(0) => {
            Some("no server has the port 0; write one from 1 to 65535".to_owned())
        }
        "consul.address" if !is_server_address(value.as_str()?) => Some(format!(
            "{} has a query or an invalid port; write {}",
            quote(written),
            key.kind.describe_allowed()
        )),
        "ceph.name" if written.starts_with('-') => Some(format!(
            "Ceph takes {} for an option; write {}",
            quote(written),
            key.kind.describe_allowed()
        )),
        "smtp.hello" if !is_ehlo_name(value.as_str()?) => Some(format!(
            "mail servers may refuse {}; write {}",
            quote(written),
            key.kind.describe_allowed()
        )),
        name if LONG_DURATIONS.contains(&name) && written.ends_with('M') => Some(format!(
            "{} means minutes, not months; write \"30d\" for a month, or a small m for minutes",
            quote(written)
        )),
        _ if matches!(key.kind, ValueKind::Percent) => {
            likely_mistake_in_limit(written, value.as_f64()?)
        }
        _ => None,
    }
}

fn likely_mistake_in_hours(written: &str) -> Option<String> {
    Some(format!(
        "{} {}",
        quote(written),
        DoubtfulRange::find(written)?
    ))
}

fn likely_mistake_in_codes(list: &Json, verb: &str) -> Option<String> {
    let mut codes = list.as_array()?.iter().filter_map(Json::as_str);
    let invalid = codes.find(|code| !is_health_code(code))?;
    Some(format!(
        "{} is not a health code, so it {verb} nothing; write a list such as \
         [\"POOL_APP_NOT_ENABLED\", \"OSDMAP_FLAGS\"]",
        quote(invalid)
    ))
}

fn likely_mistake_in_limit(written: &str, percent: f64) -> Option<String> {
    if percent == 0.0 {
        return Some("with 0, any data in the cluster is above the limit".to_owned());
    }
    let meant = percent * 100.0;
    ((0.01..1.0).contains(&percent) && !written.ends_with('%')).then(|| {
        format!(
            "{percent} means {percent} %, not {meant:.0} %; write {meant:.0}, or \"{percent}%\""
        )
    })
}

fn is_server_address(url: &str) -> bool {
    url.parse::<Uri>().is_ok_and(|uri| {
        let has_no_port = uri.authority().map(Authority::as_str) == uri.host();
        (has_no_port || uri.port_u16().is_some()) && uri.query().is_none()
    })
}

fn is_health_code(code: &str) -> bool {
    !code.is_empty() && code.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

/// Returns whether this is a host name, or an IP address in brackets (RFC 5321, section 4.1.3).
fn is_ehlo_name(name: &str) -> bool {
    let Some(literal) = name.strip_circumfix('[', ']') else {
        return is_host(name) && name.parse::<IpAddr>().is_err();
    };
    match literal.strip_prefix("IPv6:") {
        Some(address) => address.parse::<Ipv6Addr>().is_ok(),
        None => literal.parse::<Ipv4Addr>().is_ok(),
    }
}
