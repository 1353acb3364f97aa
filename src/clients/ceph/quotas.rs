//! Asks how much of their quotas the pools have used.
//!
//! Ceph enforces a quota on the sizes of the objects, holes included. `ceph df` leaves the holes
//! out, so a pool with RBD images can be full at a few percent of what `ceph df` says.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use jiff::Timestamp;

use super::{Question, Session, answer, parse};
use crate::facts::Quota;
use crate::logging::Log;

/// The time limit for all pools together. It is short, because mails wait for the answers.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(5);

/// Without librados, each question takes a process.
const AT_ONCE: usize = 4;

/// Returns the quota that each pool is nearest to. Leaves out the pools for which Ceph has given no
/// count within `limit`.
pub(crate) fn ask(
    session: &Session,
    mut pools: Vec<String>,
    limit: Duration,
    log: &Log,
) -> BTreeMap<String, Quota> {
    let deadline = Instant::now() + limit;
    let first = first_pool(pools.len(), session.now());
    pools.rotate_left(first);
    let mut found = BTreeMap::new();
    for batch in pools.chunks(AT_ONCE) {
        let left = deadline.saturating_duration_since(Instant::now());
        if left <= limit / 4 {
            break;
        }
        let question =
            |pool: &String| Question::to_monitors("osd pool get-quota").with("pool", pool.as_str());
        let questions: Vec<Question> = batch.iter().map(question).collect();
        for (pool, reply) in batch.iter().zip(session.ask_all(&questions, left)) {
            match parse(&reply, answer::parse_quota) {
                Ok(quota) => found.extend(quota.map(|it| (pool.clone(), it))),
                Err(error) => log.info(format_args!("{error:#}")),
            }
        }
    }
    found
}

/// Returns where a pass begins, so that all pools get their turn if the time is not enough for
/// them. Steps of the golden ratio spread the beginnings evenly, however many pools a pass reaches.
fn first_pool(pools: usize, now: Timestamp) -> usize {
    const TURN: usize = 1 << 16;
    const STEP: usize = 40_503;
    let minute = usize::try_from(now.as_second() / 60).unwrap_or(0);
    minute % TURN * STEP % TURN * pools / TURN
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_pool_gets_its_turn_if_a_pass_reaches_a_tenth() {
        for start in (30_000_000..30_070_000).step_by(997) {
            let asked: BTreeSet<usize> = (start..start + 20)
                .map(|minute| first_pool(300, Timestamp::constant(60 * minute, 0)))
                .flat_map(|first| (first..first + 30).map(|pool| pool % 300))
                .collect();
            assert_eq!(asked.len(), 300, "{start}");
        }
    }
}
