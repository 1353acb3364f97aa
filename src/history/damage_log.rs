//! Records the damage that disks have counted, finds its growth, and who has heard of that.
//!
//! Growth is no problem of an incident. It has no end, so it could only hold an all-clear back, or
//! get one that is not true.

mod roster;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use self::roster::Roster;
use super::retry::Retry;
use crate::facts::{Counter, Counts, Disks, total_damage};
use crate::foresight::risks::{Danger, Risk, Trigger};
use crate::stored::is_default;
use crate::timing::HOURLY_RETRY;

/// After its first mail, a disk gets another when a count has doubled and risen by this much.
pub(crate) const MIN_FURTHER_GROWTH: u32 = 20;

/// Every pass reads and writes the log. About 5 % of recorded disks had damage.
const MAX_DISKS: usize = 300;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct DamageLog {
    /// The revision of the last pass that has read a disk.
    revision: u64,
    read: Roster,
    /// The disks that have had a count above 0, by Ceph's `devid`.
    #[serde(skip_serializing_if = "is_default")]
    disks: BTreeMap<String, DamagedDisk>,
    #[serde(skip_serializing_if = "is_default")]
    failed_mail: Retry,
}

/// Counts that are 0 are left out.
#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct DamagedDisk {
    /// For example, `sdb on node3 (osd.4)`.
    place: String,
    osd: String,
    counts: Counts,
    /// The counts at first sight, or at the last growth that was news. They never fall, because
    /// pending sectors come and go.
    marks: Counts,
    has_grown: bool,
    /// `None` once all recipients have heard of the last growth.
    news: Option<News>,
    /// Set while Ceph does not list the disk.
    is_absent: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct News {
    /// The marks before the growth.
    from: Counts,
    /// The keys of the recipients.
    told: BTreeSet<String>,
}

/// What a mail says about one disk.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Growth {
    pub disk: String,
    pub place: String,
    pub osd: String,
    /// Each count that has grown, from what and to what.
    pub rises: Vec<(Counter, u32, u32)>,
}

fn count_of(counts: &Counts, counter: Counter) -> u32 {
    counts.get(&counter).copied().unwrap_or(0)
}

impl DamagedDisk {
    fn update(&mut self, reading: &Counts, mut is_first_sight: impl FnMut(Counter) -> bool) {
        for (&counter, &count) in reading {
            if is_first_sight(counter) && count > 0 {
                self.marks.insert(counter, count);
                if let Some(news) = &mut self.news {
                    news.from.insert(counter, count);
                }
            }
            self.counts.insert(counter, count);
        }
        self.counts.retain(|_, count| *count > 0);
        if !self
            .counts
            .iter()
            .any(|(it, count)| self.is_news(*it, *count))
        {
            return;
        }
        let unheard = self.news.take().filter(|it| it.told.is_empty());
        self.news = Some(unheard.unwrap_or_else(|| News {
            from: self.marks.clone(),
            told: BTreeSet::new(),
        }));
        self.has_grown = true;
        for (counter, count) in &self.counts {
            let mark = self.marks.entry(*counter).or_default();
            *mark = (*count).max(*mark);
        }
    }

    fn is_news(&self, counter: Counter, count: u32) -> bool {
        let mark = count_of(&self.marks, counter);
        let needed = if self.has_grown {
            mark.max(MIN_FURTHER_GROWTH)
        } else {
            1
        };
        count.saturating_sub(mark) >= needed
    }

    /// Rises with each growth that is news.
    fn stage(&self) -> (bool, u64) {
        (self.has_grown, total_damage(&self.marks))
    }

    /// Keeps what an earlier copy knows of growth, so that nobody hears of it twice.
    fn join(&mut self, earlier: DamagedDisk) {
        if earlier.has_grown && earlier.stage() > self.stage() {
            self.marks.extend(earlier.marks);
            (self.has_grown, self.news) = (true, earlier.news);
        } else if earlier.stage() == self.stage() {
            self.news = self
                .news
                .take()
                .zip(earlier.news)
                .map(|(mut ours, theirs)| {
                    ours.told.extend(theirs.told);
                    ours
                });
        }
    }
}

impl DamageLog {
    /// A count that a disk does not report in this pass stays as it was.
    pub(crate) fn observe(&mut self, seen: &Disks, revision: u64) {
        let mut is_any_new = false;
        for (id, reading) in &seen.damage {
            self.revision = revision;
            // Its own alert says more, and asks for a new disk.
            if seen.failing.get(id) == Some(&true) {
                self.forget(id);
                continue;
            }
            is_any_new |= !self.read.contains(id);
            let mut disk = self.disks.remove(id).unwrap_or_default();
            disk.update(reading, |counter| self.read.insert(id, counter));
            if !disk.marks.is_empty() {
                self.disks.insert(id.clone(), disk);
            }
        }
        for (id, disk) in &mut self.disks {
            let place = seen.known.get(id);
            disk.is_absent = place.is_none();
            if let Some(place) = place {
                disk.place = place.to_string();
                disk.osd = place.osd().cloned().unwrap_or_default();
            }
        }
        // A manager that has just started lists only some disks. So a missing disk is forgotten only
        // when another one may have replaced it.
        if is_any_new {
            self.disks.retain(|_, it| !it.is_absent);
            self.read.keep_only(seen.known.keys());
        }
        self.shrink();
    }

    /// The next reading of the disk is a first sight again.
    fn forget(&mut self, id: &str) {
        self.disks.remove(id);
        self.read.remove(id);
    }

    fn shrink(&mut self) {
        let mut disks: Vec<_> = self.disks.iter().collect();
        disks.sort_by_key(|(_, it)| (it.news.is_some(), it.stage()));
        disks.truncate(disks.len().saturating_sub(MAX_DISKS));
        let least: Vec<String> = disks.into_iter().map(|(id, _)| id.clone()).collect();
        for id in least {
            self.forget(&id);
        }
    }

    fn present(&self) -> impl Iterator<Item = (&String, &DamagedDisk)> {
        self.disks.iter().filter(|(_, it)| !it.is_absent)
    }

    /// Returns the disks that count damage now. Only `petanotify risks` lists them.
    pub(crate) fn risks(&self) -> impl Iterator<Item = Risk> {
        let damaged = self.present().filter(|(_, it)| !it.counts.is_empty());
        damaged.map(|(id, it)| Risk {
            subject: id.into(),
            danger: Danger::Damaged {
                place: it.place.clone(),
                counts: it.counts.clone(),
                has_grown: it.has_grown,
            },
            trigger: Trigger::default(),
        })
    }

    /// Returns the growth of which this recipient has not heard, the worst disk first.
    pub(crate) fn news_for(&self, to: &str) -> Vec<Growth> {
        let unheard = self.present().filter_map(|(id, disk)| {
            let news = disk.news.as_ref().filter(|it| !it.told.contains(to))?;
            Some((id, disk, news))
        });
        let mut unheard: Vec<_> = unheard.collect();
        unheard.sort_by_key(|(_, disk, _)| std::cmp::Reverse(disk.stage()));
        let growths = unheard.into_iter().map(|(id, disk, news)| {
            let marks = disk.marks.iter();
            let counts = marks.map(|(it, mark)| (*it, count_of(&news.from, *it), *mark));
            Growth {
                disk: id.clone(),
                place: disk.place.clone(),
                osd: disk.osd.clone(),
                rises: counts.filter(|(_, before, after)| before < after).collect(),
            }
        });
        growths.collect()
    }

    pub(crate) fn is_mail_due(&self, now: Timestamp) -> bool {
        self.present().any(|(_, it)| it.news.is_some())
            && self.failed_mail.is_due(HOURLY_RETRY, now)
    }

    /// `everybody` has the keys of all recipients who get such mails.
    pub(crate) fn record_delivery(&mut self, to: &str, mailed: &[Growth], everybody: &[String]) {
        for growth in mailed {
            if let Some(disk) = self.disks.get_mut(&growth.disk) {
                disk.news.take_if(|news| {
                    news.told.insert(to.to_owned());
                    everybody.iter().all(|it| news.told.contains(it))
                });
            }
        }
    }

    pub(crate) fn record_failed_mail(&mut self, now: Timestamp) {
        self.failed_mail = Retry::after_failure(now);
    }

    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.failed_mail.times_mut()
    }

    /// Adds what another copy knows. The readings come from one copy alone, because a disk that is
    /// in `read` but not in `disks` has no damage.
    pub(crate) fn join(&mut self, mut other: DamageLog) {
        if other.revision >= self.revision {
            std::mem::swap(self, &mut other);
        }
        self.failed_mail = self.failed_mail.max(other.failed_mail);
        for (id, earlier) in other.disks {
            if let Some(disk) = self.disks.get_mut(&id) {
                disk.join(earlier);
            }
        }
    }
}
