//! Converts the states of earlier releases. No other module knows of their forms.
//!
//! | version | written by | converted by |
//! | --- | --- | --- |
//! | 4 | 0.1 | [`version_4`], to 6 |
//! | 1 | 1.0 | [`version_1`], to 6 |
//! | 6 | 1.1 to 1.12 | [`version_6`], to 7; then [`inherit`] fills in what the older ones lack |
//! | 7 | 1.13 | [`version_7`], to 8 |
//!
//! To change the format, raise `format::VERSION`, add a module that turns the JSON of the last version into
//! the new one, and call it at the end of [`upgrade`]. Record states of the new version in
//! `tests/fixtures/state`.

mod inherit;
mod json;
#[cfg(test)]
mod tests;
mod version_1;
mod version_4;
mod version_6;
mod version_7;

use std::path::Path;

use serde::Deserialize;
use serde::de::{Error as _, IgnoredAny};
use serde_json::Value;

pub(super) use self::version_7::upgrade_keys;
use super::State;

/// Returns the version of a state's format. If an administrator has deleted the number from the
/// file, assumes the last one that fits, and returns `None` for the current one.
///
/// Up to 1.12, the document in Consul is labelled as version 1, and so is the file once the package
/// has been replaced. Of the versions up to 6, only 6 has `lists`.
pub(super) fn version(document: &[u8]) -> serde_json::Result<Option<u64>> {
    #[derive(Deserialize)]
    struct Head {
        version: Option<u64>,
        lists: Option<IgnoredAny>,
        told: Option<IgnoredAny>,
    }
    let head: Head = serde_json::from_slice(document)?;
    Ok(match (head.version, head.lists, head.told) {
        (Some(..6), Some(_), _) | (None, _, Some(_)) => Some(6),
        (version, ..) => version,
    })
}

/// Converts a document of an older `version`, which is kept in these `files`. Once it is loaded, it
/// needs [`fill_in`].
pub(super) fn upgrade(version: u64, bytes: &[u8], files: &[&Path]) -> serde_json::Result<Value> {
    let document = serde_json::from_slice(bytes)?;
    let document = match version {
        4 => version_6::upgrade(version_4::upgrade(document, files)?)?,
        1 => version_6::upgrade(version_1::upgrade(document)?)?,
        6 => version_6::upgrade(document)?,
        7 => document,
        _ => {
            let reason = format!("no release has written version {version}");
            return Err(serde_json::Error::custom(reason));
        }
    };
    Ok(version_7::upgrade(document))
}

/// Completes a `state` that was loaded from the converted `document` of an older `version`.
pub(super) fn fill_in(version: u64, state: &mut State, document: &Value) {
    if version <= 6 {
        inherit::fill_in(state, document);
    }
}
