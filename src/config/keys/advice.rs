//! Finds the key that was meant by a misspelt or misplaced one.

use strsim::normalized_damerau_levenshtein;

use super::{KEYS, Key, find_key, heading, keys_of, without_index};
use crate::text::{best_match, is_too_long_for_typo};

/// Wrong names that people often use for a key, each with the right name.
const SYNONYMS: &[(&str, &str)] = &[
    ("adress", "address"),
    ("email", "address"),
    ("login", "username"),
    ("mail", "address"),
    ("sender", "from"),
    ("server", "host"),
    ("to", "address"),
    ("user", "username"),
];

/// Returns the right name for one of [`SYNONYMS`], and any other name as it is.
pub(in crate::config) fn synonym(name: &str) -> &str {
    let known = SYNONYMS.iter().find(|(written, _)| *written == name);
    known.map_or(name, |(_, meant)| meant)
}

/// What people call a key that holds a URL.
const URL_WORDS: [&str; 6] = ["url", "uri", "link", "runbook", "dashboard", "wiki"];

/// Returns the key for the URL that people mean in a section. The most similar name is a bad hint:
/// as `heartbeat.url`, a wiki would count as a heartbeat.
fn url_key(section: &str) -> Option<&'static str> {
    match section {
        "mail" | "cluster" | "notify" => Some("mail.link"),
        "consul" => Some("consul.address"),
        "smtp" | "smtp.relay" => Some("smtp.host"),
        "smtp.oauth2" | "smtp.relay.oauth2" => Some("smtp.oauth2.token_url"),
        _ => None,
    }
}

/// Names that are less similar than this, from 0 to 1, are not a typing mistake.
const MIN_SIMILARITY: f64 = 0.6;

/// Returns advice for a key that does not exist: the most similar key, or the keys of the section.
pub(in crate::config) fn suggest_key(name: &str) -> String {
    let name = without_index(name);
    let (section, last) = name.rsplit_once('.').unwrap_or(("", &name));
    // In TOML, a dotted key continues the heading above it.
    let misplaced = KEYS
        .iter()
        .find(|key| name.ends_with(&format!(".{}", key.name)));
    if let Some((own, _)) = misplaced.and_then(|key| key.name.rsplit_once('.')) {
        return format!(
            "it belongs in its own section: write {last} = ... below the heading {}",
            heading(own)
        );
    }
    if let Some(key) =
        url_key(section).filter(|_| last.split('_').all(|it| URL_WORDS.contains(&it)))
    {
        return format!("did you mean {key}?");
    }
    let allowed: Vec<&str> = keys_of(section).collect();
    match similar_key(&name) {
        Some(key) => format!("did you mean {key}?"),
        None if allowed.is_empty() => "petanotify.toml(5) lists all keys".to_owned(),
        None => format!("allowed here: {}", allowed.join(", ")),
    }
}

/// Returns the key that is most similar to a name without an index, if it is similar enough.
pub(in crate::config) fn similar_key(name: &str) -> Option<&'static str> {
    if is_too_long_for_typo(name) {
        return None;
    }
    let (section, last) = name.rsplit_once('.').unwrap_or(("", name));
    let similarity = |key: &&Key| {
        let own_last = key.name.rsplit('.').next().unwrap_or(key.name);
        let of_last = normalized_damerau_levenshtein(last, own_last);
        f64::midpoint(of_last, normalized_damerau_levenshtein(name, key.name))
    };
    // No setting of another section does anything for a single recipient.
    let keys =
        (KEYS.iter()).filter(|key| section != "recipient" || key.name.starts_with("recipient."));
    best_match(keys, similarity, MIN_SIMILARITY).map(|key| key.name)
}

/// Returns the key that an entry of a table is named after. In TOML, every line below the heading
/// of a table is an entry.
pub(in crate::config) fn misplaced_in(table: &str, entry: &str) -> Option<&'static str> {
    let (section, _) = table.rsplit_once('.')?;
    // A single word of another section, such as `file`, may well be the name of a pool.
    let is_elsewhere = |key: &&Key| {
        entry.contains(['_', '.']) && format!(".{}", key.name).ends_with(&format!(".{entry}"))
    };
    let key = find_key(&format!("{section}.{entry}")).or_else(|| KEYS.iter().find(is_elsewhere))?;
    Some(key.name)
}
