//! A name from the cluster, which sorts in the order in which people count.

use std::cmp::Ordering;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::text::natural_cmp;

/// The name of a node, a host or a health check, such as `node5` or `PG_DAMAGED`. Numbers are
/// sorted by their value, so `node2` comes before `node10`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Name(pub String);

impl Ord for Name {
    fn cmp(&self, other: &Self) -> Ordering {
        natural_cmp(&self.0, &other.0)
    }
}

impl PartialOrd for Name {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&crate::text::sanitize_name(&self.0))
    }
}

impl<T: Into<String>> From<T> for Name {
    fn from(name: T) -> Self {
        Name(name.into())
    }
}
