//! The key by which petanotify knows a mail server that has no valid certificate.

use std::cmp::Reverse;

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use crate::config::Fingerprint;

/// Tools renew a certificate about this long before it ends, often with a new key.
const RENEWAL_TIME: SignedDuration = SignedDuration::from_hours(30 * 24);

/// What a server has shown in a handshake.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct ShownKey {
    pub fingerprint: Fingerprint,
    /// When its certificate ends, if that is known.
    pub expires: Option<Timestamp>,
}

impl ShownKey {
    pub(crate) fn is_due_for_renewal(self, now: Timestamp) -> bool {
        (self.expires).is_some_and(|it| it.duration_since(now) <= RENEWAL_TIME)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KnownKey {
    key: ShownKey,
    /// An administrator has accepted this key. It replaces `key` only at its first login, so
    /// that a wrong fingerprint does not lock the known key out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    successor: Option<Fingerprint>,
    /// When the first key was remembered.
    since: Timestamp,
    changes: u32,
}

impl KnownKey {
    /// Returns the keys that may get the password, or none if any may.
    pub(crate) fn allowed(self, now: Timestamp) -> Vec<Fingerprint> {
        if self.key.is_due_for_renewal(now) {
            return Vec::new();
        }
        [self.key.fingerprint]
            .into_iter()
            .chain(self.successor)
            .collect()
    }

    pub(crate) fn after_login(known: Option<Self>, key: ShownKey, now: Timestamp) -> Self {
        match known {
            Some(known) if known.key == key => known,
            Some(known) => KnownKey {
                key,
                successor: known.successor.filter(|it| *it != key.fingerprint),
                ..known.changed()
            },
            None => KnownKey {
                key,
                successor: None,
                since: now,
                changes: 0,
            },
        }
    }

    pub(crate) fn after_acceptance(
        known: Option<Self>,
        fingerprint: Fingerprint,
        now: Timestamp,
    ) -> Self {
        let successor = Some(fingerprint);
        match known {
            Some(known) if known.key.fingerprint == fingerprint || known.successor == successor => {
                known
            }
            Some(known) => KnownKey {
                successor,
                ..known.changed()
            },
            None => {
                let expires = None;
                Self::after_login(
                    None,
                    ShownKey {
                        fingerprint,
                        expires,
                    },
                    now,
                )
                .changed()
            }
        }
    }

    fn changed(self) -> Self {
        let changes = self.changes.saturating_add(1);
        KnownKey { changes, ..self }
    }

    /// Chooses between two nodes' copies, in the same way on both. A renewal or an acceptance wins. Of
    /// two first logins the earlier one does, or a new node would let any key in.
    pub(crate) fn join(self, other: Self) -> Self {
        let rank = |it: &Self| (it.changes, Reverse(it.since), it.key, it.successor);
        std::cmp::max_by_key(self, other, rank)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn day(number: i64) -> Timestamp {
        Timestamp::UNIX_EPOCH + SignedDuration::from_hours(24 * number)
    }

    fn key(name: &str, last_day: i64) -> ShownKey {
        ShownKey {
            fingerprint: Fingerprint::of(name.as_bytes()),
            expires: Some(day(last_day)),
        }
    }

    #[test]
    fn any_key_will_do_only_in_the_last_30_days_of_the_last_certificate() {
        let known = KnownKey::after_login(None, key("a", 100), day(0));
        assert_eq!(known.allowed(day(69)), [known.key.fingerprint]);
        assert_eq!([70, 200].map(|it| known.allowed(day(it))), [[], []]);
        let renewed = KnownKey::after_login(Some(known), key("a", 400), day(60));
        assert_eq!(renewed.allowed(day(200)), [known.key.fingerprint]);
    }

    #[test]
    fn accepted_key_replaces_the_old_one_at_its_first_login() {
        let [old, new] = [key("a", 100), key("b", 100)];
        let known = KnownKey::after_login(None, old, day(0));
        let accepted = KnownKey::after_acceptance(Some(known), new.fingerprint, day(1));
        let unchanged = KnownKey::after_login(Some(accepted), old, day(2));
        assert_eq!(
            unchanged.allowed(day(2)),
            [old.fingerprint, new.fingerprint]
        );
        let replaced = KnownKey::after_login(Some(unchanged), new, day(3));
        assert_eq!(replaced.allowed(day(3)), [new.fingerprint]);
    }

    #[test]
    fn renewal_wins_over_a_first_login_and_that_over_a_later_one() {
        let first = KnownKey::after_login(None, key("a", 100), day(0));
        let later = KnownKey::after_login(None, key("b", 100), day(1));
        let renewed = KnownKey::after_login(Some(first), key("c", 500), day(80));
        for (winner, loser) in [(first, later), (renewed, first), (renewed, later)] {
            assert_eq!([winner.join(loser), loser.join(winner)], [winner; 2]);
        }
    }
}
