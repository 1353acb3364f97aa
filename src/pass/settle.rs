//! Asks Ceph again until its figures show the effects of a failure or restart, see
//! [`settling`](crate::monitor::settling).

use std::thread;
use std::time::{Duration, Instant};

use crate::clients::ceph::{self, Answers, Session, Wanted};
use crate::facts::Membership;
use crate::monitor::cluster::Cluster;
use crate::monitor::settling::{NewFailure, is_paused_by_restart};
use crate::runtime::context::Context;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The time limit for each repeated question. If it fails, the earlier answers count.
pub(super) const POLL_TIME_LIMIT: Duration = Duration::from_secs(3);

/// Replaces `answers` by newer ones until the failure has settled, or until `deadline`. Returns at
/// once if there is no new failure and no pause after a restart. Returns whether it has waited.
pub(super) fn settle(
    context: &Context,
    session: &Session,
    before: &Cluster,
    membership: Option<&Membership>,
    answers: &mut Answers,
    deadline: Instant,
) -> bool {
    let checks = &context.settings.checks;
    let mut changed = Instant::now();
    let mut has_waited = false;
    while let (Some(Ok(health)), Some(Ok(tree))) = (&mut answers.health, &answers.osd_tree) {
        let failure = NewFailure::find(before, tree, membership, &checks.hosts);
        if let Some(failure) = &failure {
            health.is_current =
                failure.is_reflected_in_pg_stats(health, changed.elapsed(), answers.received_at);
        }
        let has_settled = failure.is_none_or(|it| it.has_settled(health, tree))
            && !is_paused_by_restart(before, health, |code| checks.ignores(code), context.now);
        let left = deadline.saturating_duration_since(Instant::now());
        if has_settled || left.is_zero() {
            break;
        }
        if !has_waited {
            let message =
                "something has failed or restarted: waiting for Ceph's figures to show the effects";
            context.log.info(message);
            has_waited = true;
        }
        thread::sleep(POLL_INTERVAL.min(left));
        let wanted = Wanted {
            status: true,
            osd_tree: true,
            space: false,
        };
        let newer = ceph::ask(session, wanted, POLL_TIME_LIMIT);
        let (Some(Ok(_)), Some(Ok(newer_tree))) = (&newer.health, &newer.osd_tree) else {
            break;
        };
        if !newer_tree.down.keys().eq(tree.down.keys()) {
            changed = Instant::now();
        }
        *answers = Answers {
            space: answers.space.take(),
            ..newer
        };
    }
    has_waited
}
