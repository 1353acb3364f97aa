//! What the backstop remembers for one recipient and topic.
//! Its [stage](crate::notify::backstop) has the rules.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::monitor::age;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::{HarmKind, HarmKinds, Harms, Objects};
use crate::notify::deadlines::SendReason;
use crate::stored::is_default;
use crate::timing::{FLAP_WINDOW, LONG_REST};

/// Compares what is blocked with a recipient's last mail, even if that was an update.
#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Backstop {
    /// What that mail said, without what has ended or shrunk since.
    pub(crate) said: Harms,
    said_at: Timestamp,
    /// Since when more has been blocked than that.
    pub(crate) untold_since: Option<Timestamp>,
    /// Since when less has been blocked than `said`, and the peak during that time.
    less: Option<(Timestamp, Harms)>,
    /// How many of its mails have rung, and how many were silent. Each doubles the wait for the next.
    pub(crate) rings: u32,
    pub(crate) updates: u32,
}

impl Backstop {
    pub(crate) fn new(said: Harms, now: Timestamp) -> Self {
        Backstop {
            said,
            said_at: now,
            ..Backstop::default()
        }
    }

    /// Returns the backstop after a further mail, which says what is `blocked`.
    pub(crate) fn after_mail(
        &self,
        blocked: Harms,
        send_reason: Option<SendReason>,
        now: Timestamp,
    ) -> Self {
        let count = |number: u32, of| number.saturating_add(u32::from(send_reason == Some(of)));
        Backstop {
            rings: count(self.rings, SendReason::BlockedAnew),
            updates: count(self.updates, SendReason::Update),
            ..Backstop::new(blocked, now)
        }
    }

    pub(crate) fn observe(&mut self, blocked: &Harms, cluster: &Cluster, now: Timestamp) {
        let assessment = cluster.assessment();
        // A pass that cannot see a harm has not seen the end of those that it implies either.
        let kinds = self.said.iter().map(|(kind, _)| kind);
        let unseen = kinds.filter(|it| !assessment.can_see(*it));
        let unseen: HarmKinds = unseen.flat_map(HarmKind::with_implied).collect();
        // One pass without a harm is no break.
        let has_just_ended = |kind| {
            let episode = cluster.harm.table.episode(kind);
            episode.is_some_and(|episode| episode.absent_since == cluster.last_evaluated)
        };
        let lasting = self.said.iter().filter_map(|(kind, said)| {
            match blocked.get(kind) {
                // Names and counts may become known after the mail.
                Some(it) if said.includes(it) => Some((kind, said.completed_by(it))),
                None if !unseen.contains(&kind) && !has_just_ended(kind) => None,
                _ => Some((kind, said)),
            }
        });
        self.said = lasting.collect();
        self.follow_shrinking(blocked, now);
        if self.said.includes(blocked) {
            self.untold_since = None;
        } else if self.untold_since.is_none() {
            self.untold_since = Some(now);
            if age(self.said_at, now) >= FLAP_WINDOW {
                (self.rings, self.updates) = (0, 0);
            }
        }
    }

    /// Counts wobble, so only the highest of a whole hour replaces what was said.
    fn follow_shrinking(&mut self, blocked: &Harms, now: Timestamp) {
        let (since, most) = self.less.take().unwrap_or((now, Harms::default()));
        if age(since, now) >= LONG_REST {
            let lower = |(kind, said): (HarmKind, Objects)| {
                let left = most.get(kind).and_then(|it| said.intersection(it));
                (kind, left.unwrap_or(said))
            };
            self.said = self.said.iter().map(lower).collect();
        } else if !blocked.has_all_of(&self.said) {
            self.less = Some((since, most.iter().chain(blocked.iter()).collect()));
        }
    }

    /// Returns all stored times, so that they can be shifted when the clock jumps.
    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        let less = self.less.iter_mut().map(|(since, _)| since);
        less.chain(&mut self.untold_since)
            .chain([&mut self.said_at])
    }
}
