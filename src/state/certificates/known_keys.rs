//! The keys by which petanotify knows a mail server that has no valid certificate.

use std::cmp::{Reverse, max_by_key};
use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::config::Fingerprint;
use crate::stored::is_default;

/// What an administrator has decided about a key. Of two decisions, the greater one holds: the
/// later one, or else the withdrawal.
#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct KeyDecision {
    /// The time in milliseconds, but above that of the last decision even if the clock is behind.
    serial: u64,
    is_withdrawn: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct FirstKey {
    fingerprint: Fingerprint,
    since: Timestamp,
    /// How often 1.13 changed the key. A stale copy has the same `since`, and must not win.
    #[serde(default, skip_serializing_if = "is_default")]
    changes: u32,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct KnownKeys {
    /// The only key that needs no acceptance.
    first: FirstKey,
    /// A withdrawal is kept for ever, or an older copy would bring the key back.
    #[serde(default, skip_serializing_if = "is_default")]
    decisions: BTreeMap<Fingerprint, KeyDecision>,
}

impl KnownKeys {
    pub(super) fn new(fingerprint: Fingerprint, since: Timestamp) -> Self {
        KnownKeys {
            first: FirstKey {
                fingerprint,
                since,
                changes: 0,
            },
            decisions: BTreeMap::new(),
        }
    }

    /// Returns the keys that may get the password. All of them may have been withdrawn.
    pub(super) fn accepted(&self) -> BTreeSet<Fingerprint> {
        let all = self.decisions.keys().chain([&self.first.fingerprint]);
        all.filter(|key| self.decisions.get(key).is_none_or(|it| !it.is_withdrawn))
            .copied()
            .collect()
    }

    pub(super) fn next_decision(
        known: Option<&Self>,
        key: Fingerprint,
        is_withdrawn: bool,
        now: Timestamp,
    ) -> KeyDecision {
        let last = known.and_then(|it| it.decisions.get(&key));
        let next = last.map_or(0, |it| it.serial).saturating_add(1);
        KeyDecision {
            serial: next.max(now.as_millisecond().try_into().unwrap_or(0)),
            is_withdrawn,
        }
    }

    /// The order of the calls does not matter, because nodes learn of decisions in any order.
    pub(super) fn decide(&mut self, key: Fingerprint, decision: KeyDecision) {
        let own = self.decisions.entry(key).or_insert(decision);
        *own = decision.max(*own);
    }

    /// Merges another copy, with the same result on both nodes. Of two first keys the earlier one
    /// wins, or a new node would let any key in.
    pub(super) fn join(&mut self, other: &Self) {
        let rank = |it: &FirstKey| (it.changes, Reverse(it.since), it.fingerprint);
        self.first = max_by_key(self.first, other.first, rank);
        for (key, decision) in &other.decisions {
            self.decide(*key, *decision);
        }
    }
}

#[cfg(test)]
mod tests {
    use jiff::SignedDuration;

    use super::*;

    fn day(number: i64) -> Timestamp {
        Timestamp::UNIX_EPOCH + SignedDuration::from_hours(24 * number)
    }

    fn key(name: &str) -> Fingerprint {
        Fingerprint::of(name.as_bytes())
    }

    fn decided(known: &KnownKeys, name: &str, is_withdrawn: bool, number: i64) -> KnownKeys {
        let decision = KnownKeys::next_decision(Some(known), key(name), is_withdrawn, day(number));
        let mut known = known.clone();
        known.decide(key(name), decision);
        known
    }

    #[track_caller]
    fn assert_joined(one: &KnownKeys, other: &KnownKeys, names: &[&str]) {
        for (own, theirs) in [(one, other), (other, one)] {
            let mut own = own.clone();
            own.join(theirs);
            assert_eq!(own.accepted(), names.iter().map(|it| key(it)).collect());
        }
    }

    #[test]
    fn keys_that_two_nodes_accept_are_added_to_the_first() {
        let known = KnownKeys::new(key("a"), day(0));
        let [one, other] = ["b", "c"].map(|it| decided(&known, it, false, 1));
        assert_joined(&one, &other, &["a", "b", "c"]);
    }

    #[test]
    fn earlier_first_key_wins() {
        let later = KnownKeys::new(key("b"), day(1));
        assert_joined(&KnownKeys::new(key("a"), day(0)), &later, &["a"]);
    }

    #[test]
    fn withdrawal_survives_older_copies_and_a_new_first_login() {
        let known = KnownKeys::new(key("a"), day(1));
        let withdrawn = decided(&known, "a", true, 5);
        for other in [
            decided(&known, "a", false, 4),
            decided(&known, "a", false, 5),
            KnownKeys::new(key("a"), day(0)),
            KnownKeys::new(key("b"), day(6)),
            known,
        ] {
            assert_joined(&withdrawn, &other, &[]);
        }
    }

    #[test]
    fn next_decision_holds_although_the_clock_is_behind() {
        let accepted = decided(&KnownKeys::new(key("a"), day(0)), "b", false, 9);
        let withdrawn = decided(&accepted, "b", true, 2);
        assert_joined(&accepted, &withdrawn, &["a"]);
        assert_joined(&decided(&withdrawn, "b", false, 1), &withdrawn, &["a", "b"]);
    }
}
