//! Judges the times and durations in a line: each must be that of the thing which the line names.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use jiff::civil::Date;

use super::account::{Fault, ensure};
use super::exceptions::{GROUPING, NODE_WITH_OSDS, was_never_gone};
use super::ledger::{Ledger, Spell, Thing};
use super::listing::things_in;
use super::story::{DAY, Minute, at};

/// A recovery in a longer time without a check has no known time.
const LONGEST_BLIND_TIME: Minute = 60;

const FULL_OSDS: &[Thing] = &[
    Thing::Full,
    Thing::BackfillFull,
    Thing::NearlyFull,
    Thing::NearlyFullOsds,
];

/// The words by which lines name things other than nodes and OSDs. They may mean any in the list.
const NAMES: &[(&str, &[Thing])] = &[
    ("Reduced data availability", &[Thing::Availability]),
    ("pgs inactive", &[Thing::Availability]),
    ("PG_AVAILABILITY", &[Thing::Availability]),
    ("Degraded data redundancy", &[Thing::Copies]),
    ("PG_DEGRADED", &[Thing::Copies]),
    ("pauserd", &[Thing::Pause]),
    ("paused", &[Thing::Pause]),
    ("OSDMAP_FLAGS", &[Thing::Pause]),
    ("blocked data is available again", &[Thing::Availability]),
    ("no longer stuck", &[Thing::Copies]),
    ("MON_DOWN", &[Thing::OneMonitor]),
    ("all monitors of Ceph", &[Thing::OneMonitor]),
    ("monitors answer again", &[Thing::AllMonitors]),
    ("OSDs, health", &[Thing::AllMonitors]),
    (": capacity, OSDs.", &[Thing::AllMonitors]),
    (": health.", &[Thing::AllMonitors]),
    (": capacity.", &[Thing::Figures]),
    ("check capacity again", &[Thing::Figures]),
    ("active manager again", &[Thing::Figures]),
    ("manager works again", &[Thing::Figures]),
    ("MGR_DOWN", &[Thing::Figures]),
    ("storage back to", &[Thing::Storage, Thing::Usage]),
    ("refuses writes", &[Thing::Writes]),
    ("can write again", &[Thing::Writes]),
    ("slow ops", &[Thing::Requests]),
    ("SLOW_OPS", &[Thing::Requests]),
    (
        "no longer hang",
        &[
            Thing::Requests,
            Thing::Code(1),
            Thing::Code(2),
            Thing::Code(3),
            Thing::Code(4),
        ],
    ),
    ("filesystem is offline", &[Thing::FileSystem]),
    ("file system works again", &[Thing::FileSystem]),
    ("file system is no longer offline", &[Thing::FileSystem]),
    ("low on available space", &[Thing::MonitorDisk]),
    ("monitor's disk has room", &[Thing::MonitorDisk]),
    ("pool is full", &[Thing::Writes, Thing::NearlyFull]),
    ("completely full any more", &[Thing::Full, Thing::Writes]),
    ("backfillfull", &[Thing::BackfillFull]),
    ("nearfull", &[Thing::NearlyFull, Thing::NearlyFullOsds]),
    ("backfill limit", &[Thing::BackfillFull]),
    ("warning limit", &[Thing::NearlyFull, Thing::NearlyFullOsds]),
    ("at Ceph's limit", FULL_OSDS),
    ("is full", FULL_OSDS),
    ("are full", FULL_OSDS),
    (
        "have room again",
        &[
            Thing::Full,
            Thing::Writes,
            Thing::BackfillFull,
            Thing::NearlyFull,
            Thing::NearlyFullOsds,
        ],
    ),
];

fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text
        .split([' ', ',', ';', '(', ')'])
        .filter(|word| !word.is_empty());
    words.map(|word| word.trim_end_matches([':', '.']))
}

/// Reads the times such as `02:14 UTC` and `2026-11-02 02:14 UTC`.
fn times_in(text: &str, now: Minute) -> Vec<Minute> {
    let words: Vec<&str> = ["", ""].into_iter().chain(words(text)).collect();
    let stamps = words.windows(3).filter(|it| it[2] == "UTC");
    let times = stamps.map(|stamp| {
        let (hour, minute) = stamp[1].split_once(':').unwrap();
        let day = stamp[0]
            .parse::<Date>()
            .map_or(now.div_euclid(DAY), |date| {
                let midnight = date.in_tz("UTC").unwrap().timestamp();
                midnight.duration_since(at(0)).as_mins() / DAY
            });
        day * DAY + hour.parse::<Minute>().unwrap() * 60 + minute.parse::<Minute>().unwrap()
    });
    times.collect()
}

/// Reads a duration at the start of `text`. `2 d 3 h` may stand for up to 59 minutes more.
fn duration(text: &str) -> Option<RangeInclusive<Minute>> {
    let words: Vec<&str> = words(text).collect();
    let parts = words.as_chunks::<2>().0.iter().map_while(|pair| {
        let unit = match pair[1] {
            "s" => 0,
            "min" => 1,
            "h" => 60,
            "d" => DAY,
            _ => return None,
        };
        Some(pair[0].parse::<Minute>().ok()? * unit)
    });
    let length = parts.reduce(|sum, part| sum + part)?;
    Some(length..=length + if length < DAY { 0 } else { 59 })
}

/// Reads names such as `osd.4` and `osd.6-8`.
fn osds_in(text: &str) -> Vec<Thing> {
    let ranges = words(text).filter_map(|word| {
        let ids = word.strip_prefix("osd.")?;
        let (first, last) = ids.split_once('-').unwrap_or((ids, ids));
        Some(first.parse().ok()?..=last.parse().ok()?)
    });
    ranges.flatten().map(Thing::Osd).collect()
}

/// Returns what a line is about. Each entry has the things that one name may mean.
fn subjects(line: &str) -> Vec<Vec<Thing>> {
    if let Some((_, things)) = NAMES.iter().find(|(name, _)| line.contains(name)) {
        return vec![things.to_vec()];
    }
    let nodes = words(line).filter_map(|word| word.strip_prefix("node")?.parse().ok());
    let things: Vec<Thing> = if line.contains("CODE_") {
        things_in(line)
    } else if line.contains(" on node") {
        osds_in(line)
    } else {
        nodes.map(Thing::Node).chain(osds_in(line)).collect()
    };
    things.into_iter().map(|thing| vec![thing]).collect()
}

/// Returns what these lines say has been wrong since some time.
pub(super) fn named_as_wrong(lines: &[String]) -> BTreeSet<Thing> {
    let dated = lines.iter().filter(|line| line.contains("since "));
    let parts = dated.flat_map(|line| {
        line.split("; ")
            .filter(|it| it.contains("since "))
            .chain([&**line])
    });
    parts
        .flat_map(subjects)
        .map(|meanings| meanings[0])
        .collect()
}

pub(super) struct TimeJudge<'a> {
    pub ledger: &'a Ledger,
    pub now: Minute,
    pub clock_ahead: Minute,
    /// The time between passes. A gap in the checks is dated from the first pass that fails.
    pub interval: Minute,
    /// How many passes must see a node or an OSD down before a mail reports it.
    pub hold_passes: u32,
}

const HARMS: [Thing; 4] = [
    Thing::Clients,
    Thing::Requests,
    Thing::Writes,
    Thing::FileSystem,
];

/// How an all-clear begins to say for how long clients were blocked.
const BLOCKED: [&str; 3] = [
    "Clients were blocked ",
    "petanotify could not see whether clients were served ",
    "Writes were blocked ",
];

impl TimeJudge<'_> {
    /// After the clock has jumped, all times are given by the new clock.
    fn times_in(&self, text: &str) -> Vec<Minute> {
        let shown = times_in(text, self.now + self.clock_ahead).into_iter();
        shown.map(|it| it - self.clock_ahead).collect()
    }

    /// Judges a line of a mail or a screen, other than the answers.
    pub(super) fn judge_line(&self, line: &str) -> Result<(), Fault> {
        if line.contains("not come back from the maintenance") {
            return self.judge_maintenance(line);
        }
        if let Some((past, present)) = line.split_once(", down again since ") {
            return self.judge_down_again(past, present);
        }
        if line.starts_with("Clients were blocked between") {
            return self.judge_missed_harm(line);
        }
        if BLOCKED.iter().any(|it| line.starts_with(it)) {
            return self.judge_blocked_time(line);
        }
        let is_about_cluster = ![
            "quiet hours",
            "set in Ceph",
            " silenced until",
            "could not be delivered",
        ]
        .iter()
        .any(|it| line.contains(it));
        if !is_about_cluster || line.starts_with("until ") || !line.contains(" UTC") {
            return Ok(());
        }
        let subjects = subjects(line);
        ensure(!subjects.is_empty(), "this test cannot read the line", line)?;
        let is_of_node = matches!(subjects[0][0], Thing::Node(_));
        for meanings in &subjects {
            // Without monitors, the OSDs of a dead node are missed only later.
            let tolerance = match meanings[0] {
                Thing::Osd(_) if is_of_node => -NODE_WITH_OSDS..=self.now,
                osd @ Thing::Osd(_) => -GROUPING..=GROUPING.max(self.unseen_time(osd, line)),
                _ => -GROUPING..=GROUPING,
            };
            let verdicts = meanings
                .iter()
                .map(|thing| match line.split_once("since ") {
                    Some((_, since)) => self.judge_since(*thing, since, &tolerance),
                    None => self.judge_recovery(*thing, line),
                });
            if let Some(Err(kind)) = verdicts.reduce(Result::or) {
                let thing = format!("{:?}", meanings[0]);
                let sort = thing.split('(').next().unwrap();
                return Err(Fault::new(
                    &format!("{kind} ({sort})"),
                    &format!("{thing}: {line}"),
                ));
            }
        }
        Ok(())
    }

    /// The first part must have the end of an earlier failure, and the second the begin of this one.
    fn judge_down_again(&self, past: &str, since: &str) -> Result<(), Fault> {
        things_in(past).into_iter().try_for_each(|thing| {
            let (all, reportable) = (self.ledger.spells(thing), self.reportable_spells(thing));
            // A silence makes a failure unreportable, but its end may still be the one that is named.
            let mut later = (reportable.len()..all.len()).map(|number| &all[..number]);
            let named = later.find(|it| self.judge_end(it, past).is_ok());
            self.judge_end(named.unwrap_or(reportable), past)
                .and_then(|()| self.judge_since(thing, since, &(-GROUPING..=GROUPING)))
                .map_err(|kind| Fault::new(&format!("down again: {kind}"), past))
        })
    }

    /// Clients must have been harmed between the two times.
    fn judge_missed_harm(&self, line: &str) -> Result<(), Fault> {
        let said = self.times_in(line);
        let mut spells = HARMS.iter().flat_map(|it| self.ledger.spells(*it));
        let is_true = spells
            .any(|it| it.first_wrong < said[1] && it.first_well.is_none_or(|end| end > said[0]));
        ensure(is_true, "clients were blocked at another time", line)
    }

    /// Clients must have been harmed at the given time, and since then for as long as the line says.
    fn judge_blocked_time(&self, line: &str) -> Result<(), Fault> {
        // A block that only one pass has seen has no length.
        let said = match line.split_once(" for ") {
            Some((_, length)) => length.strip_prefix("at least "),
            None => Some("0 min"),
        };
        let Some(said) = said.and_then(|it| duration(it.trim_end_matches('.'))) else {
            return ensure(false, "this test cannot read the line", line);
        };
        let is_possible = line.contains("could not see");
        let things = HARMS
            .into_iter()
            .chain(is_possible.then_some(Thing::Figures));
        let spells: Vec<&Spell> = things.flat_map(|it| self.ledger.spells(it)).collect();
        let was_harmed = |minute: &Minute| {
            spells.iter().any(|it| {
                (it.first_wrong - GROUPING..it.first_well.unwrap_or(self.now) + GROUPING)
                    .contains(minute)
            })
        };
        let from = self.times_in(line)[0];
        ensure(
            was_harmed(&from),
            "clients were blocked at another time",
            line,
        )?;
        let most: Minute = (from..self.now)
            .map(|it| Minute::from(was_harmed(&it)))
            .sum();
        ensure(
            *said.start() <= most,
            "clients were not blocked for so long",
            line,
        )
    }

    /// Returns how long an OSD was down with the node in this line before a monitor could tell.
    fn unseen_time(&self, osd: Thing, line: &str) -> Minute {
        let node = words(line).find_map(|word| word.strip_prefix("node")?.parse().ok());
        let begin = |thing| Some(self.ledger.spells(thing).last()?.first_wrong);
        let mut blind = self.ledger.spells(Thing::AllMonitors).iter();
        let times = begin(osd).zip(node.map(Thing::Node).and_then(begin));
        times
            .filter(|(seen, _)| blind.any(|it| it.first_well == Some(*seen)))
            .map_or(0, |(seen, died)| seen - died)
    }

    /// Judges "again since" in the answer about clients, and "not begun after" in that about data.
    pub(super) fn judge_answers(&self, text: &str) -> Result<(), Fault> {
        if let Some((_, since)) = text.split_once("again since ") {
            let said = self.times_in(since)[0];
            let spells = self.ledger.spells(Thing::Clients);
            let end = spells.last().and_then(|it| it.first_well);
            // One pass without a monitor is no harm yet, and shows no other harm.
            let timeouts = self.ledger.spells(Thing::AllMonitors);
            let is_unseen = |harm: &Spell| {
                harm.passes == 1 && timeouts.iter().any(|it| it.first_wrong == harm.first_wrong)
            };
            let seen_end = spells
                .iter()
                .rfind(|it| !is_unseen(it))
                .and_then(|it| it.first_well);
            // Without figures, a doubt may have outlasted the harm.
            let mut blind = self.ledger.spells(Thing::Figures).iter();
            let was_blind = blind.any(|it| it.first_wrong <= said && Some(said) <= it.first_well);
            let is_own = [end, seen_end].contains(&Some(said)) || (end < Some(said) && was_blind);
            ensure(is_own, "clients work since another time", text)?;
        }
        if let Some((_, length)) = text.split_once("not begun after ") {
            let said = *duration(length).unwrap().start();
            let begins = self.begins(self.ledger.spells(Thing::Copies));
            let is_possible = begins
                .iter()
                .any(|begin| said <= self.now - begin + GROUPING);
            ensure(
                is_possible,
                "the copies have not been missing for so long",
                text,
            )?;
        }
        Ok(())
    }

    /// Returns the times that may count as the begin of the last of these spells.
    fn begins(&self, spells: &[Spell]) -> Vec<Minute> {
        let joined = (2..=spells.len()).rev();
        let joined = joined.take_while(|end| was_never_gone(&spells[..*end], self.ledger));
        let all = spells
            .last()
            .into_iter()
            .chain(joined.map(|end| &spells[end - 2]));
        all.map(|spell| spell.first_wrong).collect()
    }

    fn judge_since(
        &self,
        thing: Thing,
        since: &str,
        tolerance: &RangeInclusive<Minute>,
    ) -> Result<(), &'static str> {
        let spells = self.ledger.spells(thing);
        if spells.last().is_none_or(|it| it.first_well.is_some()) {
            return Err("said to be wrong, but it is well");
        }
        let times = self.times_in(since);
        let (first, last) = (times[0], times[usize::from(since.starts_with("between"))]);
        let said = first + tolerance.start()..=last + tolerance.end();
        if !self.begins(spells).iter().any(|begin| said.contains(begin)) {
            return Err("not its own begin");
        }
        let length = since
            .split_once("UTC (")
            .and_then(|(_, rest)| duration(rest));
        match length {
            Some(it) if first == last && !it.contains(&(self.now - first)) => {
                Err("the duration does not fit the time")
            }
            _ => Ok(()),
        }
    }

    /// Leaves out the latest spells as far as they were held or silenced to their end.
    fn reportable_spells(&self, thing: Thing) -> &[Spell] {
        let spells = self.ledger.spells(thing);
        let is_reportable = |it: &Spell| it.last_unsilenced >= self.hold_passes;
        &spells[..spells
            .iter()
            .rposition(is_reportable)
            .map_or(0, |it| it + 1)]
    }

    /// "A restart that no mail reports does not replace the failure before it."
    fn judge_recovery(&self, thing: Thing, line: &str) -> Result<(), &'static str> {
        let spells = self.ledger.spells(thing);
        let is_up = matches!(thing, Thing::Node(_) | Thing::Osd(_))
            && spells.last().is_some_and(|it| it.first_well.is_some());
        let reportable = self.reportable_spells(thing).len();
        let mut before_restarts = (reportable..spells.len()).filter(|_| is_up);
        if before_restarts.any(|number| self.judge_end(&spells[..number], line).is_ok()) {
            return Ok(());
        }
        self.judge_end(spells, line)
    }

    /// Judges a line about the end of the last of these spells.
    fn judge_end(&self, spells: &[Spell], line: &str) -> Result<(), &'static str> {
        let Some(&Spell {
            last_wrong,
            first_well: Some(end),
            ..
        }) = spells.last()
        else {
            return Err("said to be well, but it is wrong");
        };
        let times = self.times_in(line);
        let (first, last) = (times[0], times[times.len() - 1]);
        if !(first - GROUPING..=last + GROUPING).contains(&end) {
            return Err("not its own end");
        }
        if end - last_wrong > LONGEST_BLIND_TIME + self.interval
            && first > last_wrong + self.interval
        {
            return Err("time without a check counts as outage");
        }
        // What a single pass saw before a time without checks has no duration.
        let Some((_, length)) = line.split_once("after ") else {
            return (first < last)
                .then_some(())
                .ok_or("this test cannot read the line");
        };
        let length = match length.split_once(" times in ") {
            Some((how_often, span)) => {
                let number = words(how_often).last().and_then(|it| it.parse().ok());
                let number: usize = number.ok_or("this test cannot read the line")?;
                // Fewer is no fault, because a spell that was held back is not counted.
                if number > self.begins(spells).len() {
                    return Err("it has not come and gone so often");
                }
                span
            }
            None => length,
        };
        let least = length.strip_prefix("at least ");
        let said = duration(least.unwrap_or(length)).ok_or("this test cannot read the line")?;
        // Both the begin and the end may be those of a neighbour in the line.
        let (shortest, longest) = (said.start() - 2 * GROUPING, said.end() + 2 * GROUPING);
        let is_own = self.begins(spells).into_iter().any(|begin| match least {
            Some(_) => shortest < last_wrong + self.interval - begin,
            None => (shortest..=longest).contains(&(end - begin)),
        });
        is_own.then_some(()).ok_or("not its own duration")
    }

    fn judge_maintenance(&self, line: &str) -> Result<(), Fault> {
        let noout = self.ledger.spells(Thing::Noout).iter();
        let lifted = noout.rev().find_map(|it| it.first_well);
        let was_down = |osd: &Thing| {
            let last = self.ledger.spells(*osd).last();
            last.is_some_and(|it| Some(it.first_wrong) <= lifted)
        };
        ensure(
            osds_in(line).iter().all(was_down),
            "it failed after the maintenance",
            line,
        )
    }
}
