//! The questions that a pass asks only now and then. An errand can begin every ten minutes, runs
//! beside the other questions, and has a short time limit. No alert depends on it, so its errors are
//! only logged.

use std::thread;
use std::time::{Duration, Instant};

use crate::clients::ceph::{Session, disks, survey};
use crate::facts::{Disks, Health, Survey};
use crate::monitor::age;
use crate::monitor::checks::health::smart::SMART;
use crate::monitor::cluster::machines::smart::{SmartCursor, slots_since};
use crate::monitor::diagnosis::pg_states;
use crate::runtime::context::Context;
use crate::state::State;

/// For this long after a silence has begun, the cluster may be in the middle of a change.
const MAINTENANCE_TIME: Duration = Duration::from_hours(24);

#[derive(Debug, Clone, Copy)]
pub(super) enum Errand {
    /// Asks some disks for their health (SMART).
    Disks,
    /// Like `Disks`, but as if the next ten minutes had begun. A dry run thus knows what the next
    /// real pass will hear.
    NextDisks,
    /// Asks how the cluster is built.
    Risks,
}

#[derive(Debug)]
pub(crate) enum Found {
    /// The cursor after this pass, and the answers if Ceph could list the disks.
    Disks(SmartCursor, Option<Disks>),
    Risks(Option<Box<Survey>>),
}

/// Returns whether the disks may be asked for their health.
pub(crate) fn is_smart_wanted(context: &Context) -> bool {
    let rules = context.settings.checks.health.as_ref();
    rules.is_some_and(|rules| !rules.scope.ignore.contains(SMART))
}

impl Errand {
    /// `saved` has the results of the last pass, and `health` is of this one.
    pub(super) fn due(context: &Context, saved: &State, health: Option<&Health>) -> Vec<Errand> {
        let (cluster, now) = (&saved.cluster, context.now);
        let has_slot_begun = slots_since(cluster.last_evaluated, now) > 0;
        let is_due = |errand: &Errand| match errand {
            Errand::Disks | Errand::NextDisks => {
                is_smart_wanted(context) && (has_slot_begun || cluster.machines.smart.has_work())
            }
            Errand::Risks => {
                let mut silences = cluster
                    .work
                    .silences
                    .iter()
                    .filter(|it| !it.has_expired(now));
                let is_time = |it: &Health| {
                    is_whole(it) && saved.history.risks.is_look_due(it.osd_epoch, now)
                };
                context.settings.reports_risks
                    && has_slot_begun
                    && health.is_some_and(is_time)
                    && silences.all(|it| age(it.since, now) >= MAINTENANCE_TIME)
            }
        };
        [Errand::Disks, Errand::Risks]
            .into_iter()
            .filter(is_due)
            .collect()
    }

    pub(super) fn of_dry_run(context: &Context) -> Vec<Errand> {
        Vec::from_iter(is_smart_wanted(context).then_some(Errand::NextDisks))
    }

    fn time_limit(self) -> Duration {
        match self {
            Errand::Disks | Errand::NextDisks => disks::TIME_LIMIT,
            Errand::Risks => survey::TIME_LIMIT,
        }
    }

    fn run(self, context: &Context, session: &Session, saved: &State, time: Duration) -> Found {
        let limit = self
            .time_limit()
            .min(context.settings.ceph.timeout)
            .min(time);
        // The key may lack the necessary right, `mgr 'allow r'`.
        let note = |error: &anyhow::Error| context.log.info(format_args!("{error:#}"));
        let has_time = !limit.is_zero();
        match self {
            Errand::Disks | Errand::NextDisks => {
                let mut cursor = saved.cluster.machines.smart.clone();
                let slots = slots_since(saved.cluster.last_evaluated, context.now)
                    .max(usize::from(matches!(self, Errand::NextDisks)));
                let found =
                    has_time.then(|| disks::ask(session, &mut cursor, slots, limit, &context.log));
                let found = found.and_then(|it| it.inspect_err(note).ok());
                if found.is_none() {
                    cursor.postpone();
                }
                Found::Disks(cursor, found)
            }
            Errand::Risks => {
                let found = has_time.then(|| survey_ceph(context, session, limit));
                let found = found.and_then(|it| it.inspect_err(note).ok());
                Found::Risks(found.filter(|it| is_whole(&it.health)).map(Box::new))
            }
        }
    }
}

/// Asks Ceph how the cluster is built, and calls its NFS servers and virtual addresses.
pub(super) fn survey_ceph(
    context: &Context,
    session: &Session,
    limit: Duration,
) -> anyhow::Result<Survey> {
    let begin = Instant::now();
    let mut found = survey::ask(session, limit)?;
    super::service_probes::add_to_survey(
        context,
        session,
        &mut found,
        limit.saturating_sub(begin.elapsed()),
    );
    Ok(found)
}

/// Otherwise an outage would look like a bad layout. A cluster without any group is still being
/// built.
fn is_whole(health: &Health) -> bool {
    let mut states = health.pg_states.keys();
    !health.is_stale && states.len() > 0 && states.all(|it| pg_states::is_whole(it))
}

/// Runs the errands at the same time, for at most `time`. Leaves out one that panics.
pub(super) fn run_all(
    errands: &[Errand],
    context: &Context,
    session: &Session,
    saved: &State,
    time: Duration,
) -> Vec<Found> {
    thread::scope(|scope| {
        let start = |errand: &Errand| {
            let errand = *errand;
            scope.spawn(move || errand.run(context, session, saved, time))
        };
        let threads: Vec<_> = errands.iter().map(start).collect();
        threads
            .into_iter()
            .filter_map(|it| it.join().ok())
            .collect()
    })
}
