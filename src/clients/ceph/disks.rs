//! Asks Ceph for the health of disks (SMART). Each OSD runs `smartctl` on its own host, so
//! petanotify needs neither root permissions nor a program on every node.
//!
//! Ceph can also store SMART data once a day (`ceph device get-health-metrics`). petanotify does
//! not use that data, because it takes some hundred kB for each disk, and Ceph 14.2 does not store
//! it by default.

mod damage;

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use serde_json::Value;

use super::{Error, ErrorKind, Question, Reply, Session, answer, evidence, parse};
use crate::facts::{Counts, DiskLocation, Disks, OsdId};
use crate::logging::Log;
use crate::monitor::cluster::machines::smart::SmartCursor;

/// The time limit for all questions about disks in one pass. It is short, because mails wait for
/// the answers.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(8);

/// Lists all disks, and asks those that are due for their health. `slots` is the number of slots
/// that have begun since the last pass.
///
/// # Errors
/// Ceph can't list the disks. It is not an error if a disk does not report its health, because many
/// disks do not support SMART.
pub(crate) fn ask(
    session: &Session,
    cursor: &mut SmartCursor,
    slots: usize,
    limit: Duration,
    log: &Log,
) -> anyhow::Result<Disks> {
    let deadline = Instant::now() + limit;
    let mut known = session
        .ask(&Question::to_manager("device ls"), limit)?
        .parse(answer::parse_device_list)?;
    cursor.begin_slots(slots, known.len());
    let reports = ask_due(cursor, &known, log, |questions| {
        let left = deadline.saturating_duration_since(Instant::now());
        (left > limit / 4).then(|| session.ask_all(questions, left))
    });
    let failing = reports.iter().map(|(id, it)| (id.clone(), it.is_failing));
    let failing: BTreeMap<String, bool> = failing.collect();
    let wear = reports
        .iter()
        .filter_map(|(id, it)| Some((id.clone(), it.wear?)));
    let unknown_wear = reports
        .iter()
        .filter(|(_, it)| it.is_ssd && it.wear.is_none());
    let suspects = known
        .iter_mut()
        .filter(|(id, _)| failing.get(*id) == Some(&true));
    for (id, place) in suspects {
        let left = deadline.saturating_duration_since(Instant::now());
        place.bytes = ask_size(session, id, place, left);
    }
    Ok(Disks {
        known,
        failing,
        wear: wear.collect(),
        unknown_wear: unknown_wear.map(|(id, _)| id.clone()).collect(),
        damage: (reports.into_iter().map(|(id, it)| (id, it.damage)))
            .filter(|(_, counts)| !counts.is_empty())
            .collect(),
    })
}

fn ask_size(session: &Session, id: &str, place: &DiskLocation, limit: Duration) -> Option<u64> {
    let osd = OsdId::from_name(place.osd()?).filter(|_| !limit.is_zero())?;
    let reply = session.ask(&evidence::metadata_question(osd), limit);
    let disks = parse(&reply, evidence::osds::parse_metadata).ok()?.disks;
    disks.iter().find(|it| it.id.as_deref() == Some(id))?.bytes
}

/// Asks one batch after the other until `ask_all` returns `None`, because the time is up. Returns
/// the report of each disk that answered.
fn ask_due(
    cursor: &mut SmartCursor,
    known: &BTreeMap<String, DiskLocation>,
    log: &Log,
    mut ask_all: impl FnMut(&[Question]) -> Option<Vec<Result<Reply, Error>>>,
) -> BTreeMap<String, Report> {
    let names: BTreeSet<&str> = known.keys().map(String::as_str).collect();
    let mut reports = BTreeMap::new();
    for number in 0.. {
        let batch = cursor.next_batch(&names);
        if batch.is_empty() {
            break;
        }
        let questions: Vec<Question> = batch.iter().map(|it| smart_query(&known[it])).collect();
        let Some(replies) = ask_all(&questions) else {
            cursor.interrupt(batch);
            break;
        };
        let mut late = Vec::new();
        for (disk, reply) in batch.iter().zip(&replies) {
            reports.extend(read_report(disk, reply, log).map(|it| (disk.clone(), it)));
            if matches!(reply, Err(error) if error.kind == ErrorKind::TimedOut) {
                late.push(disk.clone());
            }
        }
        if !late.is_empty() {
            // The manager may ask one disk after the other, so a late disk need not be at fault.
            // But if no disk of the first batch answers, skip them, or they would block the rest.
            if number > 0 || late.len() < batch.len() {
                cursor.interrupt(late);
            }
            break;
        }
    }
    reports
}

fn smart_query(place: &DiskLocation) -> Question {
    let osd = place.osd().cloned().unwrap_or_default();
    Question::to_manager("device query-daemon-health-metrics").with("who", osd)
}

struct Report {
    /// Set if the disk considers itself defective.
    is_failing: bool,
    is_ssd: bool,
    wear: Option<u32>,
    damage: Counts,
}

fn is_ssd(report: &Value) -> bool {
    report["rotation_rate"] == 0 || report["device"]["protocol"] == "NVMe"
}

/// Returns how much of its rated life an SSD has used, in percent. The attributes of vendors are
/// left out, because they count up on some models and down on others.
fn wear(report: &Value) -> Option<u32> {
    fn entry<'a>(list: &'a Value, field: &str, value: u64) -> Option<&'a Value> {
        list.as_array()?.iter().find(|it| it[field] == value)
    }
    // "Percentage Used Endurance Indicator" in the page "Solid State Device Statistics" (ACS-3).
    let of_sata = || {
        let page = entry(&report["ata_device_statistics"]["pages"], "number", 7)?;
        entry(&page["table"], "offset", 8)?["value"].as_u64()
    };
    let of_nvme = report["nvme_smart_health_information_log"]["percentage_used"].as_u64();
    let of_sas = report["scsi_percentage_used_endurance_indicator"].as_u64();
    of_nvme.or(of_sas).or_else(of_sata)?.try_into().ok()
}

/// Returns `None` if the disk does not report its health.
fn read_report(disk: &str, reply: &Result<Reply, Error>, log: &Log) -> Option<Report> {
    let report = parse(reply, answer::parse_json::<Value>)
        .inspect_err(|error| log.info(format_args!("SMART of {disk}: {error:#}")))
        .ok()?;
    let has_passed = report[disk]["smart_status"]["passed"].as_bool();
    if has_passed.is_none() {
        log.info(format_args!("SMART of {disk}: {}", report[disk]["error"]));
    }
    Some(Report {
        is_failing: !has_passed?,
        is_ssd: is_ssd(&report[disk]),
        wear: wear(&report[disk]),
        damage: damage::read(&report[disk]),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::logging::Priority;

    /// Plays a day of passes on 3,600 disks that need 2 s each, and returns those that never
    /// answered. The manager asks `at_once` disks at a time, and the disk `hanging` never answers.
    fn unanswered_after_a_day(at_once: usize, hanging: &str) -> Vec<String> {
        let place = |osd: String| DiskLocation {
            daemons: vec![osd],
            ..DiskLocation::default()
        };
        let known: BTreeMap<_, _> = (0..3600)
            .map(|id| format!("osd.{id}"))
            .map(|osd| (osd.clone(), place(osd)))
            .collect();
        let log = Log::new(Priority::Error, false);
        let mut cursor = SmartCursor::default();
        let mut answered = BTreeMap::new();
        for minute in 0..24 * 60 {
            cursor.begin_slots(usize::from(minute % 10 == 0), known.len());
            if !cursor.has_work() {
                continue;
            }
            // Listing the disks takes a second of the eight.
            let mut seconds_left = 7;
            answered.extend(ask_due(&mut cursor, &known, &log, |questions| {
                let limit = Some(seconds_left).filter(|left| *left > 2)?;
                let replies = questions.iter().enumerate().map(|(index, asked)| {
                    let osd = asked.words().remove(2);
                    let took = 2 * (index / at_once + 1);
                    if took > limit || osd == hanging {
                        seconds_left = 0;
                        return Err(Error::timed_out(asked, TIME_LIMIT, &[]));
                    }
                    seconds_left = seconds_left.min(limit - took);
                    let report = json!({osd: {"smart_status": {"passed": true}}});
                    Ok(Reply {
                        asked_as: String::new(),
                        bytes: report.to_string().into_bytes(),
                        remarks: Vec::new(),
                    })
                });
                Some(replies.collect())
            }));
        }
        let disks = known.into_keys();
        disks.filter(|disk| !answered.contains_key(disk)).collect()
    }

    #[test]
    fn every_disk_of_a_large_and_slow_cluster_is_asked_within_a_day() {
        for at_once in [1, 5] {
            assert_eq!(unanswered_after_a_day(at_once, ""), [""; 0], "{at_once}");
        }
    }

    #[test]
    fn disk_that_hangs_blocks_no_other() {
        assert_eq!(unanswered_after_a_day(5, "osd.10"), ["osd.10"]);
    }
}
