//! The figures of a problem with gateways. The state stores them only as the summary of its finding,
//! from which other releases read them, so the text must stay as it is.

use std::fmt;

use crate::facts::GatewayKind;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum GatewayCount {
    InServiceMap {
        kind: GatewayKind,
        running: u64,
        expected: u64,
    },
    /// Of the services that petanotify calls.
    Silent(GatewayKind, u64),
}

impl GatewayCount {
    pub(crate) fn from_summary(kind: GatewayKind, summary: &str) -> Option<GatewayCount> {
        let mut numbers = summary.split(' ').filter_map(|it| it.parse().ok());
        Some(if kind.protocol().is_some() {
            GatewayCount::Silent(kind, numbers.next()?)
        } else {
            GatewayCount::InServiceMap {
                kind,
                running: numbers.next()?,
                expected: numbers.next()?,
            }
        })
    }
}

impl fmt::Display for GatewayCount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            GatewayCount::InServiceMap {
                kind,
                running,
                expected,
            } => {
                write!(f, "{running} of {expected} {} daemons run", kind.as_str())
            }
            GatewayCount::Silent(kind, number) => {
                write!(
                    f,
                    "{number} {} daemons or services stay silent",
                    kind.as_str()
                )
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn summary_is_that_of_earlier_releases() {
        let of_rgw = GatewayCount::InServiceMap {
            kind: GatewayKind::Rgw,
            running: 1,
            expected: 3,
        };
        for (kind, count, summary) in [
            (GatewayKind::Rgw, of_rgw, "1 of 3 rgw daemons run"),
            (
                GatewayKind::Nfs,
                GatewayCount::Silent(GatewayKind::Nfs, 2),
                "2 nfs daemons or services stay silent",
            ),
        ] {
            assert_eq!(count.to_string(), summary);
            assert_eq!(GatewayCount::from_summary(kind, summary), Some(count));
        }
    }
}
