//! Asks how many reports each OSD has sent, which shows whether it is alive.

use std::time::{Duration, Instant};

use super::question::{REPORT_COUNT, last_line};
use super::{ErrorKind, Question, Session};
use crate::facts::{OsdId, ReportCounts};
use crate::logging::Log;

/// The time limit for all OSDs together. It is short, because mails wait for the answers.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(5);

/// The most OSDs to ask about. A question takes 0.6 ms through librados, and 0.3 s as a command.
const MAX_BY_LIBRARY: usize = 1024;
const MAX_BY_COMMAND: usize = 16;

/// Without librados, each question takes a process.
const AT_ONCE: usize = 4;

/// Asks about as many of the first `osds` as `limit` allows. Gives up if Ceph refuses.
pub(crate) fn ask(session: &Session, osds: &[OsdId], limit: Duration, log: &Log) -> ReportCounts {
    let deadline = Instant::now() + limit;
    let most = if session.has_library_answered() {
        MAX_BY_LIBRARY
    } else {
        MAX_BY_COMMAND
    };
    let mut counts = ReportCounts::new();
    for batch in osds.chunks(AT_ONCE).take(most / AT_ONCE) {
        let left = deadline.saturating_duration_since(Instant::now());
        if left <= limit / 4 {
            break;
        }
        let questions: Vec<_> = batch
            .iter()
            .map(|id| Question::to_monitors(REPORT_COUNT).with("id", id.0))
            .collect();
        let mut refused = 0;
        for (id, reply) in batch.iter().zip(session.ask_all(&questions, left)) {
            match reply {
                Ok(reply) => counts.extend(parse_count(&reply.bytes).map(|it| (*id, it))),
                Err(error) => {
                    refused += usize::from(error.kind == ErrorKind::Failed);
                    log.info(format_args!("{:#}", anyhow::Error::from(error)));
                }
            }
        }
        if refused == batch.len() {
            break;
        }
    }
    counts
}

fn parse_count(printed: &[u8]) -> Option<u64> {
    last_line(printed)?.parse().ok()
}
