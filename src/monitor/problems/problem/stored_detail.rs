//! Stores the detail of a problem in the field `what`. Earlier releases expect only the message of a
//! failed check there, so its kind has a field of its own, which they ignore and drop.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::ProblemDetail;
use crate::facts::{CheckError, CheckErrorKind};
use crate::stored::deserialize_or_default;

#[derive(Serialize, Deserialize)]
struct Stored<Detail> {
    what: Detail,
    #[serde(
        default,
        deserialize_with = "deserialize_or_default",
        skip_serializing_if = "Option::is_none"
    )]
    error_kind: Option<CheckErrorKind>,
}

pub(super) fn serialize<S: Serializer>(
    what: &ProblemDetail,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let error_kind = match what {
        ProblemDetail::CheckFailed(error) => Some(error.kind().clone()),
        _ => None,
    };
    Stored { what, error_kind }.serialize(serializer)
}

pub(super) fn deserialize<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<ProblemDetail, D::Error> {
    let Stored {
        mut what,
        error_kind,
    } = Stored::deserialize(deserializer)?;
    if let ProblemDetail::CheckFailed(error) = &mut what {
        *error = match error_kind {
            Some(kind) => CheckError::new(kind, error.message()),
            None => CheckError::from_legacy(error.message()),
        };
    }
    Ok(what)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use serde_json::{json, value};

    use super::*;

    #[test]
    fn only_a_message_without_a_stored_kind_is_searched() {
        let message = "Consul: 500 no monitor answers";
        let of_kind = |kind| ProblemDetail::CheckFailed(CheckError::new(kind, message));
        let stored = serialize(&of_kind(CheckErrorKind::Other), value::Serializer).unwrap();
        assert_eq!(stored["what"], json!({"unseen": message}));
        assert_eq!(
            deserialize(&stored).unwrap(),
            of_kind(CheckErrorKind::Other)
        );
        let of_earlier_release = json!({"what": stored["what"]});
        assert_eq!(
            deserialize(of_earlier_release).unwrap(),
            of_kind(CheckErrorKind::NoMonitor)
        );
    }
}
