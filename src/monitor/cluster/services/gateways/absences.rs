//! Follows each missing gateway by its name, so that a further one is news even if their number is not.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::monitor::age;
use crate::stored::is_default;
use crate::timing::FOLLOW_UP_HOLD;

/// A gateway that this pass has not found.
pub(super) struct Missed {
    pub name: String,
    /// `None` if the state does not have that time.
    pub since: Option<Timestamp>,
    /// Set if its host is silenced or acknowledged. Its hold begins when that ends.
    pub is_expected_down: bool,
    /// It may be restarting for this long.
    pub hold: Duration,
}

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Absences {
    /// The value of `Problem::changed` in the last pass. Only a change of it counts.
    announcement: u64,
    episodes: BTreeMap<String, Episode>,
}

/// It ends once the gateway has run for [`FOLLOW_UP_HOLD`], so a crash loop is one episode.
#[serde_with::apply(_ => #[serde(default, skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Episode {
    #[serde_with(skip_apply)]
    since: Timestamp,
    back_since: Option<Timestamp>,
    is_announced: bool,
}

impl Absences {
    /// Records a pass. Returns whether a gateway has outlasted its hold, and no mail has announced it.
    /// An `announcement` covers all that were missing in the pass before it is seen here.
    pub(super) fn observe(&mut self, missed: &[Missed], announcement: u64, now: Timestamp) -> bool {
        let is_announced = std::mem::replace(&mut self.announcement, announcement) != announcement;
        let mut before = std::mem::take(&mut self.episodes);
        for episode in before.values_mut() {
            episode.is_announced |= is_announced && episode.back_since.is_none();
        }
        before.retain(|_, episode| {
            episode
                .back_since
                .is_none_or(|back| age(back, now) < FOLLOW_UP_HOLD)
        });
        let mut is_news = false;
        for gateway in missed {
            // A state of format 7 has no episodes. No mail was due for a gateway that is still in its hold.
            let is_overdue = |since| since < now && age(since, now) >= gateway.hold;
            let mut episode = before.remove(&gateway.name).unwrap_or(Episode {
                since: now,
                back_since: None,
                is_announced: is_announced && gateway.since.is_none_or(is_overdue),
            });
            episode.back_since = None;
            if !episode.is_announced && gateway.is_expected_down {
                episode.since = now;
            } else if !episode.is_announced {
                is_news |= age(episode.since, now) >= gateway.hold;
            }
            self.episodes.insert(gateway.name.clone(), episode);
        }
        for (name, mut episode) in before {
            episode.back_since.get_or_insert(now);
            self.episodes.insert(name, episode);
        }
        is_news
    }

    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        let episodes = self.episodes.values_mut();
        episodes.flat_map(|episode| episode.back_since.iter_mut().chain([&mut episode.since]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Plays passes of a minute, the names of the missing gateways, and the announcement. A name in
    /// capitals is expected to be down. Returns the minutes with news.
    fn news(passes: &[(i64, &str, u64)]) -> Vec<i64> {
        let mut absences = Absences::default();
        let with_news = passes.iter().filter(|(minute, names, announcement)| {
            let now = Timestamp::from_second(60 * minute).unwrap();
            let missed = names.chars().map(|name| Missed {
                name: name.to_ascii_lowercase().to_string(),
                since: Some(now),
                is_expected_down: name.is_uppercase(),
                hold: Duration::from_mins(15),
            });
            absences.observe(&missed.collect::<Vec<_>>(), *announcement, now)
        });
        with_news.map(|(minute, ..)| *minute).collect()
    }

    #[test]
    fn gateway_that_dies_in_place_of_an_announced_one_is_news() {
        assert_eq!(
            news(&[(0, "a", 0), (16, "a", 7), (20, "b", 7), (35, "b", 7)]),
            [35]
        );
    }

    #[test]
    fn gateway_in_its_hold_is_news_after_an_upgrade() {
        let minute = |it: i64| Timestamp::from_second(60 * it).unwrap();
        let both = [("old", 0), ("new", 300)].map(|(name, since)| Missed {
            name: name.to_owned(),
            since: Some(minute(since)),
            is_expected_down: false,
            hold: Duration::from_mins(15),
        });
        for (missed, is_news) in [(&both[..1], false), (&both[..], true)] {
            let mut absences = Absences::default();
            assert!(!absences.observe(missed, 7, minute(305)));
            assert_eq!(absences.observe(missed, 7, minute(320)), is_news);
        }
    }

    #[test]
    fn crash_loop_is_one_episode_and_nightly_restarts_are_not() {
        assert_eq!(news(&[(0, "a", 0), (10, "", 0), (16, "a", 0)]), [16]);
        assert!(news(&[(0, "a", 0), (2, "", 0), (1440, "a", 0)]).is_empty());
    }

    #[test]
    fn silence_postpones_only_the_hold_of_its_own_gateway() {
        assert_eq!(
            news(&[(0, "A", 0), (60, "A", 0), (65, "a", 0), (75, "a", 0)]),
            [75]
        );
        assert_eq!(news(&[(0, "b", 0), (5, "Ab", 0), (15, "Ab", 0)]), [15]);
    }
}
