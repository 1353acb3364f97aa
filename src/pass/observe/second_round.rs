//! The questions that depend on the first answers, and get the time that these have left.

use std::collections::BTreeMap;
use std::thread::{self, ScopedJoinHandle};
use std::time::{Duration, Instant};

use super::consul::ask_nodes;
use super::survey::add_consul;
use super::{Mode, PassInput};
use crate::clients::ceph::{Answers, Session, evidence, quotas};
use crate::facts::FirstAnswers;
use crate::facts::{Evidence, Quota};
use crate::monitor::diagnosis::questions::Inquiry;
use crate::monitor::evaluation::{Observations, answered};
use crate::pass::errands::{self, Errand, Found};
use crate::pass::liveness::find_dead_osds;
use crate::pass::service_probes::probe_services;
use crate::pass::settle::settle;
use crate::pass::time_budget::second_round_budget;
use crate::runtime::context::Context;
use crate::state::State;

#[derive(Clone, Copy)]
pub(super) struct SecondRound<'a> {
    pub context: &'a Context,
    pub session: &'a Session,
    /// The results of the last pass.
    pub state: &'a State,
    /// When this pass began.
    pub begin: Instant,
}

impl SecondRound<'_> {
    /// Asks the further questions, and adds the results to `answers` and `seen`. The errands and
    /// the questions about quotas run beside the others.
    pub(super) fn ask(self, mode: Mode, answers: &mut Answers, seen: &mut PassInput) {
        let SecondRound {
            context,
            session,
            state,
            ..
        } = self;
        let left = self.time_left();
        let has_manager = matches!(&answers.status, Some(Ok(status)) if status.usage.mgr_available);
        thread::scope(|scope| {
            let due = match mode {
                Mode::Real => Errand::due(context, state, answered(&answers.health)),
                Mode::DryRun => Errand::of_dry_run(context),
            };
            let time = if has_manager { left } else { Duration::ZERO };
            let errands = (!due.is_empty()).then(|| {
                scope.spawn(move || errands::run_all(&due, context, session, state, time))
            });
            let pools = pools_with_quota(answers);
            let quotas = (!pools.is_empty())
                .then(|| scope.spawn(move || ask_quotas(context, session, pools, time)));
            let observed = &mut seen.observed;
            self.await_figures(answers, observed, left);
            observed.osd_reports =
                find_dead_osds(context, session, &state.cluster, answers, self.time_left());
            (observed.inquiry, observed.evidence) = self.inquire(answers);
            self.add_calls(answers, observed);
            for found in errands.and_then(|it| it.join().ok()).unwrap_or_default() {
                add_found(seen, found, context);
            }
            if let Some(Ok(exact)) = quotas.map(ScopedJoinHandle::join)
                && let Some(Ok(space)) = &mut answers.space
            {
                space.quotas.extend(exact);
            }
        });
    }

    fn time_left(self) -> Duration {
        second_round_budget(self.begin.elapsed())
    }

    /// Waits at most `left` for Ceph's figures to show a new failure.
    fn await_figures(self, answers: &mut Answers, observed: &mut Observations, left: Duration) {
        let (context, before) = (self.context, &self.state.cluster);
        let patience = context.settings.ceph.settle_timeout.unwrap_or_default();
        let patience = patience.min(left);
        // While the pass waited, Consul may have missed the node of the OSDs that are down.
        if settle(context, self.session, before, observed, answers, patience)
            && answered(&observed.nodes).is_some()
            && let Ok(nodes) = context.consul().and_then(|it| ask_nodes(&it, context))
        {
            observed.nodes = Some(Ok(nodes));
        }
    }

    /// Asks the further questions that the first `answers` raise, if the pass has time left for them.
    fn inquire(self, answers: &Answers) -> (Inquiry, Evidence) {
        let (context, before) = (self.context, &self.state.cluster);
        let first = FirstAnswers {
            health: answered(&answers.health),
            tree: answered(&answers.osd_tree),
            usage: answered(&answers.status).map(|status| status.usage),
            space: answered(&answers.space),
        };
        let settings = &context.settings;
        let inquiry = Inquiry::plan(first, &settings.checks, before, context.now);
        let limit = evidence::TIME_LIMIT
            .min(settings.ceph.timeout)
            .min(self.time_left());
        if inquiry.questions.is_empty() || limit.is_zero() {
            return (inquiry, Evidence::default());
        }
        let found = evidence::ask(self.session, &inquiry.questions, limit, &context.log);
        (inquiry, found)
    }

    fn add_calls(self, answers: &Answers, observed: &mut Observations) {
        let (context, before) = (self.context, &self.state.cluster);
        let budget = self.time_left();
        if let Some((calls, errors)) =
            probe_services(context, self.session, answers, &before.services, budget)
        {
            for (_, error) in errors {
                context.log.info(format_args!("{error:#}"));
            }
            observed.calls = Some(calls);
        }
    }
}

fn add_found(seen: &mut PassInput, found: Found, context: &Context) {
    let observed = &mut seen.observed;
    match found {
        Found::Disks(cursor, disks) => (observed.smart, observed.disks) = (Some(cursor), disks),
        Found::Risks(mut survey) => {
            if let Some(survey) = &mut survey {
                add_consul(
                    survey,
                    observed.nodes.clone(),
                    observed.iscsi.clone(),
                    context,
                );
            }
            seen.survey = Some(survey);
        }
    }
}

fn pools_with_quota(answers: &Answers) -> Vec<String> {
    let space = answers.space.iter().flatten();
    space.flat_map(|it| it.quotas.keys().cloned()).collect()
}

fn ask_quotas(
    context: &Context,
    session: &Session,
    pools: Vec<String>,
    time: Duration,
) -> BTreeMap<String, Quota> {
    let limit = quotas::TIME_LIMIT
        .min(context.settings.ceph.timeout)
        .min(time);
    quotas::ask(session, pools, limit, &context.log)
}
