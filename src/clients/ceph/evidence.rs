//! Asks the questions of an [`Inquiry`](crate::monitor::diagnosis::questions::Inquiry). No alert
//! depends on the answers, so errors are only logged.

pub mod answer;
pub mod osds;
#[cfg(test)]
mod tests;

use std::thread::{self, Scope, ScopedJoinHandle};
use std::time::{Duration, Instant};

use self::osds::CrashReports;
use super::answer::parse_places;
use super::survey::{groups_question, parse_ranks_and_closures};
use super::{Question, Session, parse};
use crate::facts::{Evidence, OsdId};
use crate::logging::Log;
use crate::monitor::diagnosis::questions::Questions;
use crate::monitor::diagnosis::standstill::WORKING;

/// The time limit for all questions together. With the time to end a command that hangs, they delay
/// a mail by at most 10 s.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(7);

/// Ceph 18 and 20 keep this many lines of the cluster log, and count them before they filter by
/// level.
const LOG_LINES: u32 = 10_000;

pub(crate) fn ask(session: &Session, wanted: &Questions, limit: Duration, log: &Log) -> Evidence {
    let begin = Instant::now();
    let mut evidence = ask_at_once(session, wanted, limit, log);
    // Only the crash report has shown whose disk a mail will name.
    let left = limit.saturating_sub(begin.elapsed());
    if let Some(crash) = evidence.disk_errors().first()
        && !wanted.metadata.contains(&crash.osd)
        && !left.is_zero()
    {
        let follow_up = Questions {
            metadata: vec![crash.osd],
            ..Questions::default()
        };
        let found = ask_at_once(session, &follow_up, left, log);
        evidence.metadata.extend(found.metadata);
    }
    evidence
}

fn ask_at_once(session: &Session, wanted: &Questions, limit: Duration, log: &Log) -> Evidence {
    let health_detail = Question::to_monitors("health").with("detail", "detail");
    let cluster_log = Question::to_monitors("log last")
        .with("num", LOG_LINES)
        .with("level", "info")
        .with("channel", "cluster");

    thread::scope(|scope| {
        let asker = Asker {
            scope,
            session,
            limit,
            log,
        };
        let details = asker.start(wanted.details, health_detail, answer::parse_health_detail);
        let logged = asker.start(wanted.log, cluster_log, osds::parse_log);
        let places = asker.start(
            wanted.places,
            Question::to_monitors("node ls"),
            parse_places,
        );
        let ranks = asker.start(
            wanted.ranks,
            Question::to_monitors("fs dump"),
            parse_ranks_and_closures,
        );
        let osd_map = asker.start(
            wanted.osd_map,
            Question::to_monitors("osd dump"),
            answer::parse_osd_map,
        );
        let crush_map = asker.start(
            wanted.crush_map,
            Question::to_monitors("osd crush dump"),
            answer::parse_crush_map,
        );
        let groups = asker.start(wanted.groups, groups_question(), answer::parse_groups);
        let recovered = asker.start(
            wanted.recovered,
            Question::to_manager("pg ls").with("states", WORKING),
            answer::parse_recovered,
        );
        let osd_space = asker.start(
            wanted.osd_space,
            Question::to_manager("osd df"),
            osds::parse_space,
        );
        let crashes = asker.start(
            wanted.crashes,
            Question::to_manager("crash ls-new"),
            osds::parse_crashes,
        );
        let disks = asker.start(
            wanted.disks,
            Question::to_manager("device ls"),
            osds::parse_disks,
        );
        let latencies = asker.start(
            wanted.latencies,
            Question::to_manager("osd perf"),
            osds::parse_latencies,
        );
        let balancer = asker.start(
            wanted.balancer,
            Question::to_manager("balancer status"),
            answer::parse_balancer,
        );
        let metadata: Vec<_> = wanted
            .metadata
            .iter()
            .map(|id| {
                (
                    *id,
                    asker.start(true, metadata_question(*id), osds::parse_metadata),
                )
            })
            .collect();
        let details = details.finish();
        // The monitors name the crashed daemons even without a manager.
        let named = details.iter().flat_map(osds::crashes_in_details);
        let reports = crashes.finish().unwrap_or_else(|| CrashReports {
            of_osds: named.collect(),
            ..CrashReports::default()
        });
        let (ranks, closures) = ranks.finish().unzip();
        let logged = logged.finish().unwrap_or_default();
        Evidence {
            crashes: reports.of_osds,
            crash_errors: reports.errors,
            crashed_daemons: reports.daemons,
            latencies: latencies.finish().unwrap_or_default(),
            balancer: balancer.finish(),
            places: places.finish(),
            ranks,
            closures: closures.unwrap_or_default(),
            details,
            osd_map: osd_map.finish(),
            crush_map: crush_map.finish(),
            stops: logged.stops,
            read_errors: logged.read_errors,
            metadata: metadata
                .into_iter()
                .filter_map(|(id, pending)| Some((id, pending.finish()?)))
                .collect(),
            disks: disks.finish(),
            groups: groups.finish().flatten(),
            recovered: recovered.finish().flatten(),
            osd_space: osd_space.finish(),
        }
    })
}

pub(super) fn metadata_question(osd: OsdId) -> Question {
    Question::to_monitors("osd metadata").with("id", osd.0)
}

#[derive(Clone, Copy)]
struct Asker<'scope, 'env> {
    scope: &'scope Scope<'scope, 'env>,
    session: &'scope Session,
    limit: Duration,
    log: &'scope Log,
}

impl<'scope> Asker<'scope, '_> {
    fn start<T: Send + 'scope>(
        self,
        is_wanted: bool,
        question: Question,
        parser: fn(&[u8]) -> anyhow::Result<T>,
    ) -> Pending<'scope, T> {
        let ask = move || {
            parse(&self.session.ask(&question, self.limit), parser)
                .inspect_err(|error| self.log.info(format_args!("{error:#}")))
                .ok()
        };
        Pending(is_wanted.then(|| self.scope.spawn(ask)))
    }
}

struct Pending<'scope, T>(Option<ScopedJoinHandle<'scope, Option<T>>>);

impl<T> Pending<'_, T> {
    /// Waits for the answer. Even a panic of the parser must not keep the alert from leaving.
    fn finish(self) -> Option<T> {
        self.0?.join().ok()?
    }
}
