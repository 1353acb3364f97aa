//! Converts version 7, which 1.13 wrote.

use serde_json::Value;

pub(super) fn upgrade(document: Value) -> Value {
    document
}
