//! Converts state files of earlier releases to the current format.
//!
//! Each earlier format has its own module. To change the format, raise [`VERSION`], copy a state
//! file of the last release to `tests/fixtures/state`, and add a module and a line to [`read`]. The
//! state that nodes share in Consul has its own version, see
//! [`SHARED_VERSION`](super::SHARED_VERSION).

mod version_1;
mod version_4;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use super::{ParseError, State, VERSION};
use crate::notify::log::StoredLog;

/// Returns the version of a state's format. If an administrator has deleted the number from the
/// file, assumes the current version.
///
/// The state that nodes share has the current format, but a lower number, so that earlier releases
/// accept it, see [`SHARED_VERSION`](super::SHARED_VERSION). Only the current format has the field
/// `lists`, so this field shows the actual version.
fn version(document: &[u8]) -> serde_json::Result<u64> {
    #[derive(Deserialize)]
    struct Head {
        version: Option<u64>,
        lists: Option<IgnoredAny>,
    }
    let head: Head = serde_json::from_slice(document)?;
    Ok(match (head.version, head.lists) {
        (None, _) | (Some(..VERSION), Some(_)) => VERSION,
        (Some(version), _) => version,
    })
}

/// Reads a state that any release has written. petanotify 0.1 listed sent mails in separate files.
/// `sent` reads these files, and is called only for a state of 0.1.
pub(super) fn read(
    document: &[u8],
    sent: impl FnOnce() -> Vec<u8>,
) -> Result<(State, StoredLog), ParseError> {
    let broken = |error: serde_json::Error| ParseError::Broken(error.to_string());
    if !document.trim_ascii_start().starts_with(b"{") {
        return Err(ParseError::Broken("it is no JSON object".to_owned()));
    }
    let version = version(document).map_err(broken)?;
    if version > VERSION {
        return Err(ParseError::Newer(version));
    }
    if version == VERSION {
        let state = serde_json::from_slice(document).map_err(broken)?;
        let notified = serde_json::from_slice(document).map_err(broken)?;
        return Ok((state, notified));
    }
    let document: Value = serde_json::from_slice(document).map_err(broken)?;
    // The numbers do not follow the order of the releases: 0.1 wrote version 4, and 1.0 wrote
    // version 1.
    let document = match version {
        4 => version_4::upgrade(document, &sent()),
        1 => version_1::upgrade(document),
        _ => {
            let reason = format!("no release has written version {version}");
            return Err(ParseError::Broken(reason));
        }
    };
    let document = document.map_err(broken)?;
    let notified = StoredLog::deserialize(&document).map_err(broken)?;
    let state = serde_json::from_value(document).map_err(broken)?;
    Ok((state, notified))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use serde_json::json;

    use super::super::{parse, parse_with};
    use super::*;
    use crate::facts::OsdId;
    use crate::monitor::problems::entity::Entity;
    use crate::monitor::{Category, Topic};
    use crate::notify::queue::MailKind;

    const OF_0_1: &[u8] = include_bytes!("../../tests/fixtures/state/0.1/lab/state.json");
    const OF_1_0: &[u8] = include_bytes!("../../tests/fixtures/state/1.0/lab/state.json");

    fn of(document: &[u8]) -> State {
        parse(document).unwrap()
    }

    fn pointers(value: &Value, at: &str, found: &mut Vec<String>) {
        found.push(at.to_owned());
        match value {
            Value::Array(items) => {
                for (place, item) in items.iter().enumerate() {
                    pointers(item, &format!("{at}/{place}"), found);
                }
            }
            Value::Object(members) => {
                for (key, member) in members {
                    let key = key.replace('~', "~0").replace('/', "~1");
                    pointers(member, &format!("{at}/{key}"), found);
                }
            }
            _ => {}
        }
    }

    #[test]
    fn value_of_the_wrong_type_is_no_reason_to_panic() {
        for document in [OF_0_1, OF_1_0] {
            let document: Value = serde_json::from_slice(document).unwrap();
            let mut places = Vec::new();
            pointers(&document, "", &mut places);
            for place in places {
                for wrong in [json!([]), json!({}), json!(5), json!("x")] {
                    let mut broken = document.clone();
                    *broken.pointer_mut(&place).unwrap() = wrong;
                    let _ = parse(broken.to_string().as_bytes());
                }
            }
        }
    }

    /// petanotify 0.1 and 1.0 have recorded the same failures in these states, see
    /// `tests/fixtures/state/README.md`. After the conversion, both states must contain the same
    /// information.
    #[test]
    fn both_releases_migrate_to_the_same_state() {
        for state in [of(OF_0_1), of(OF_1_0)] {
            let outage = state.cluster.topic(Topic::Outage).unwrap();
            let of = |osd: i64| outage.problems.get(&Entity::Osd(OsdId(osd))).unwrap();
            let known = state
                .notified
                .get("ops@example.org", Topic::Outage)
                .unwrap();
            let listed: Vec<i64> = known
                .listed
                .iter()
                .map(|(osd, _)| osd.osd().unwrap().0)
                .collect();
            assert_eq!(listed, [4], "no mail about osd.12 has left yet");
            assert!(of(4).acknowledged.is_some() && of(12).acknowledged.is_none());
            let ack = &outage.incident.as_ref().unwrap().acks[&Category::Osds];
            assert_eq!(ack.why.as_deref(), Some("disk ordered"));
            let of_storage = state
                .notified
                .get("ops@example.org", Topic::Capacity)
                .unwrap();
            assert!(of_storage.listed.contains(&Entity::Storage));
            assert_eq!(state.queue.len(), 1);
            let mail = &state.queue.0[0];
            assert_eq!(
                (mail.category, mail.kind, mail.attempts),
                (Category::Osds, MailKind::Updated, 3)
            );
            let silence = &state.cluster.silences[0];
            assert_eq!(silence.why.as_deref(), Some("more memory"));
            assert_eq!(state.name.as_deref(), Some("lab"));
        }
    }

    #[test]
    fn recipient_counts_as_notified_unless_the_first_mail_is_queued() {
        let mut document: Value = serde_json::from_slice(OF_0_1).unwrap();
        let everybody = json!(["ops@example.org", "Boss@example.org", "new@example.org"]);
        let audiences = document["memory"]["audiences"].as_object_mut().unwrap();
        for subscription in audiences.values_mut() {
            subscription["told"] = everybody.clone();
        }
        let mut first = document["queue"][0].clone();
        first["to"] = "new@example.org".into();
        first["id"] = "0123456789ab".into();
        first["alert"]["kind"] = "raised".into();
        document["queue"].as_array_mut().unwrap().push(first);
        let text = serde_json::to_vec(&document).unwrap();
        let revisions = |state: &State| {
            ["ops", "boss", "new"].map(|who| {
                let known = state
                    .notified
                    .get(&format!("{who}@example.org"), Topic::Outage);
                known.map(|known| known.revision)
            })
        };
        assert_eq!(revisions(&of(&text)), [Some(1), Some(2), None]);
        // petanotify 0.1 sent these two mails, but was killed before it removed them from the saved
        // queue.
        let sent = || b"petanotify sent 2\n0123456789ab 01234567\n45102a162689".to_vec();
        let state = parse_with(&text, sent).unwrap();
        assert_eq!(revisions(&state), [Some(2), Some(2), Some(2)]);
        assert!(state.queue.is_empty());
    }
}
