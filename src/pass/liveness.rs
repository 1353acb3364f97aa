//! Checks that the OSDs which Ceph shows as up are alive, see
//! [`osd_reports`](crate::monitor::cluster::machines::osd_reports).

use std::time::{Duration, Instant};

use crate::clients::ceph::{self, Answers, Session, greeting};
use crate::facts::{Health, OsdId, OsdTree};
use crate::monitor::age;
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::machines::osd_reports::{
    Look, OsdReports, SAMPLE_SIZE, may_hide_dead_osds,
};
use crate::monitor::evaluation::answered;
use crate::runtime::context::Context;

/// Changes `answers` so that dead OSDs are down in them. Returns `None` if Ceph has not answered.
pub(super) fn find_dead_osds(
    context: &Context,
    session: &Session,
    before: &Cluster,
    answers: &mut Answers,
    budget: Duration,
) -> Option<OsdReports> {
    let deadline = Instant::now() + budget;
    let tree = answers.osd_tree.as_mut()?.as_mut().ok()?;
    let limit = budget
        .min(ceph::osd_reports::TIME_LIMIT)
        .min(context.settings.ceph.timeout);
    let mut reports = match &answers.health {
        Some(Ok(health)) => read_counters(context, session, before, (health, tree), limit),
        Some(Err(_)) => before.machines.osd_reports.clone(),
        // Only the status shows whether a manager forwards the reports.
        None => OsdReports::default(),
    };
    let left = deadline.saturating_duration_since(Instant::now());
    let plan = reports.plan_greetings(tree, answered(&answers.health));
    let timeout = context.settings.ceph.timeout;
    let greetings = greeting::ask(session, &plan.osds(), timeout, left, &context.log);
    reports.judge_greetings(&plan, greetings, tree);
    let health = answers.health.as_mut().and_then(|it| it.as_mut().ok());
    mark_dead_osds_down(&reports, tree, health);
    Some(reports)
}

fn mark_dead_osds_down(reports: &OsdReports, tree: &mut OsdTree, health: Option<&mut Health>) {
    for id in reports.unresponsive() {
        tree.mark_unresponsive(id);
    }
    if let Some(health) = health {
        reports.correct_health(health, tree);
    }
}

/// Asks about a sample, and about the other OSDs only on suspicion.
fn read_counters(
    context: &Context,
    session: &Session,
    before: &Cluster,
    (health, tree): (&Health, &OsdTree),
    limit: Duration,
) -> OsdReports {
    let (known, begin) = (&before.machines.osd_reports, Instant::now());
    let ask = |osds| {
        ceph::osd_reports::ask(
            session,
            osds,
            limit.saturating_sub(begin.elapsed()),
            &context.log,
        )
    };
    let serving: Vec<OsdId> = tree.serving.keys().copied().collect();
    let interval = before.last_evaluated.map(|it| age(it, context.now));
    let look = Look {
        serving: &serving,
        interval: interval.unwrap_or_default(),
        quorum_age: health.quorum_age,
        is_in_doubt: may_hide_dead_osds(health),
    };
    let order = if health.is_stale {
        Vec::new()
    } else {
        known.order(tree)
    };
    // A command is costly, and one OSD shows that all have died. Survivors soon cause suspicion.
    let size = if session.has_library_answered() {
        SAMPLE_SIZE
    } else {
        1
    };
    let (sample, others) = order.split_at(size.min(order.len()));
    let mut counts = ask(sample);
    if !counts.is_empty() && known.after(&counts, &look).is_suspicious() {
        counts.extend(ask(others));
    }
    known.after(&counts, &look)
}
