//! Asks Ceph again until its figures show the effects of a failure or restart, see
//! [`settling`](crate::monitor::settling).

use std::thread;
use std::time::{Duration, Instant};

use crate::clients::ceph::{self, Answers, Session, Wanted};
use crate::monitor::cluster::Cluster;
use crate::monitor::evaluation::{Observations, answered};
use crate::monitor::settling::Settling;
use crate::runtime::context::Context;

/// The time limit for each repeated question. If it fails, the earlier answers count.
pub(super) const POLL_TIME_LIMIT: Duration = Duration::from_secs(3);

/// Replaces `answers` by newer ones until the failure has settled, for at most `patience`. Returns
/// at once if there is no new failure and no pause after a restart. Returns whether it has waited.
pub(super) fn settle(
    context: &Context,
    session: &Session,
    before: &Cluster,
    observed: &mut Observations,
    answers: &mut Answers,
    patience: Duration,
) -> bool {
    let (checks, membership) = (&context.settings.checks, answered(&observed.nodes));
    let mut settling = Settling::new(before, membership, checks, context.now, patience);
    let begin = Instant::now();
    let mut has_waited = false;
    while let (Some(Ok(health)), Some(Ok(tree))) = (&mut answers.health, &mut answers.osd_tree) {
        let Some(wait) = settling.next_wait((health, tree), answers.received_at, begin.elapsed())
        else {
            break;
        };
        if !has_waited {
            let message =
                "something has failed or restarted: waiting for Ceph's figures to show the effects";
            context.log.info(message);
            has_waited = true;
        }
        thread::sleep(wait);
        let wanted = Wanted {
            status: true,
            osd_tree: true,
            space: false,
        };
        let newer = ceph::ask(session, wanted, POLL_TIME_LIMIT);
        if answered(&newer.health).is_none() || answered(&newer.osd_tree).is_none() {
            break;
        }
        *answers = Answers {
            space: answers.space.take(),
            ..newer
        };
    }
    observed.has_waited_out_pause = settling.has_waited_out_pause();
    has_waited
}
