//! Compares the table and the acknowledgements with a model, for every short sequence of events.

use std::time::Duration;

use jiff::Timestamp;

use super::acks::{AckRecord, CoveredHarm};
use super::table::Readings;
use super::{HarmRecord, MachineChanges};
use crate::monitor::harm::{Extent, HarmKind, Harms, Measure, Objects};
use crate::monitor::problems::ack::Ack;
use crate::monitor::{Topic, age};
use crate::timing::REST;

const LENGTH: u32 = 7;

/// Two steps span [`REST`].
const STEP: Duration = Duration::from_secs(90);

#[derive(Debug, Clone, Copy)]
enum Step {
    /// A pass finds this many inactive placement groups, or cannot tell.
    Pass(Option<u64>),
    /// Somebody acknowledges the last block that was seen, for this long.
    Ack(Option<Duration>),
}

const STEPS: [Step; 6] = [
    Step::Pass(Some(4)),
    Step::Pass(Some(6)),
    Step::Pass(Some(0)),
    Step::Pass(None),
    Step::Ack(None),
    Step::Ack(Some(Duration::from_mins(2))),
];

fn blocked(groups: u64) -> Objects {
    Objects::default().with(Extent::default().and(Measure::InactiveGroups, groups))
}

fn follow(record: &mut HarmRecord, present: Harms, can_see: bool, now: Timestamp) {
    let readings = Readings {
        implied: present.iter().map(|(kind, _)| kind).collect(),
        present,
        can_see: &|_| can_see,
    };
    record.acks.expire(|_, _| false, now);
    record.follow(
        &readings,
        &readings.present,
        MachineChanges::default(),
        0,
        now,
    );
}

fn acknowledge(
    record: &mut HarmRecord,
    kind: HarmKind,
    baseline: Objects,
    at: Timestamp,
    until: Option<Timestamp>,
) {
    let ack = Ack {
        at,
        why: None,
        by: None,
    };
    let entry = CoveredHarm {
        kind,
        baseline,
        outgrown: None,
        is_provisional: false,
    };
    record.acks.add(AckRecord {
        harms: vec![entry],
        ..AckRecord::new(Topic::Outage, ack, until)
    });
}

#[derive(Clone, Default)]
struct Run {
    record: HarmRecord,
    now: Timestamp,
    /// The last block of this episode.
    last_seen: Option<u64>,
    absent_since: Option<Timestamp>,
    /// The size and the end of each acknowledgement that no larger block has followed.
    acks: Vec<(u64, Timestamp)>,
}

impl Run {
    /// Returns `false` if the acknowledgements cover more or less than the model.
    fn take(&mut self, step: Step) -> bool {
        match step {
            Step::Ack(length) => {
                if let Some(groups) = self.last_seen {
                    let until = length.map(|length| self.now + length);
                    acknowledge(
                        &mut self.record,
                        HarmKind::Pools,
                        blocked(groups),
                        self.now,
                        until,
                    );
                    self.acks.push((groups, until.unwrap_or(Timestamp::MAX)));
                }
                true
            }
            Step::Pass(reading) => self.pass(reading),
        }
    }

    fn pass(&mut self, reading: Option<u64>) -> bool {
        self.now += STEP;
        let found = reading.filter(|groups| *groups > 0);
        let present = found.map(|groups| (HarmKind::Pools, blocked(groups)));
        follow(
            &mut self.record,
            present.into_iter().collect(),
            reading.is_some(),
            self.now,
        );

        if self
            .absent_since
            .is_some_and(|since| age(since, self.now) >= REST)
        {
            (self.last_seen, self.acks) = (None, Vec::new());
        }
        match reading {
            Some(0) => _ = self.absent_since.get_or_insert(self.now),
            Some(_) => (self.last_seen, self.absent_since) = (found, None),
            None => {}
        }
        self.acks
            .retain(|(size, end)| self.now < *end && found <= Some(*size));

        let has_episode = self.record.table.episode(HarmKind::Pools).is_some();
        let is_covered = |groups| {
            self.record
                .acks
                .covering(HarmKind::Pools, &blocked(groups))
                .is_some()
        };
        has_episode == self.last_seen.is_some()
            && found.is_none_or(|groups| is_covered(groups) != self.acks.is_empty())
    }

    /// Returns the first sequence after which the model disagrees, with its last step first.
    fn find_difference(&self, length: u32) -> Option<Vec<Step>> {
        STEPS.into_iter().filter(|_| length > 0).find_map(|step| {
            let mut run = self.clone();
            let mut steps = if run.take(step) {
                run.find_difference(length - 1)?
            } else {
                Vec::new()
            };
            steps.push(step);
            Some(steps)
        })
    }
}

#[test]
fn block_is_covered_until_it_grows_or_its_episode_or_acknowledgement_ends() {
    let difference = Run::default().find_difference(LENGTH);
    assert!(difference.is_none(), "backwards: {difference:?}");
}

#[test]
fn each_pool_stays_acknowledged_until_its_own_end() {
    let pools = |names: &str| Objects::new(1, names.split_whitespace().map(str::to_owned));
    let full = |names: &str| -> Harms {
        (!names.is_empty())
            .then(|| (HarmKind::PoolsFull, pools(names)))
            .into_iter()
            .collect()
    };
    let (mut record, start) = (HarmRecord::default(), Timestamp::UNIX_EPOCH);
    follow(&mut record, full("a b"), true, start);
    acknowledge(&mut record, HarmKind::PoolsFull, pools("a b"), start, None);
    for (minute, found, expected) in [
        (0, "a b c", "a b"),
        (1, "a", "a b"),
        (3, "a b", "a b"),
        (4, "a", "a b"),
        (7, "a b", "a"),
        (8, "", "a"),
        (600, "a", ""),
    ] {
        follow(
            &mut record,
            full(found),
            true,
            start + Duration::from_mins(minute),
        );
        assert_eq!(record.acks.harms(), full(expected), "minute {minute}");
    }
}

#[test]
fn acknowledgement_from_a_clock_that_is_ahead_keeps_its_length() {
    let (mut record, start) = (HarmRecord::default(), Timestamp::UNIX_EPOCH);
    let (hour, ahead) = (Duration::from_hours(1), start + Duration::from_hours(9000));
    acknowledge(
        &mut record,
        HarmKind::Pools,
        blocked(1),
        ahead,
        Some(ahead + hour),
    );
    assert_eq!(record.acks.expire(|_, _| false, start), []);
    assert_eq!(record.acks.expire(|_, _| false, start + hour).len(), 1);
}

#[test]
fn new_failure_ends_the_acknowledgement_of_uncounted_blocked_pools() {
    for (objects, is_kept) in [(blocked(1), true), (Objects::all(), false)] {
        let (mut record, now) = (HarmRecord::default(), Timestamp::UNIX_EPOCH);
        let present = Harms::from(vec![(HarmKind::Pools, objects.clone())]);
        follow(&mut record, present.clone(), true, now);
        acknowledge(&mut record, HarmKind::Pools, objects, now, None);
        let blind = Readings {
            present: Harms::default(),
            implied: [].into(),
            can_see: &|_| false,
        };
        let changes = MachineChanges {
            has_new_failure: true,
            ..MachineChanges::default()
        };
        record.follow(&blind, &blind.present, changes, 0, now + STEP);
        assert_eq!(record.acks.harms() == present, is_kept);
    }
}
