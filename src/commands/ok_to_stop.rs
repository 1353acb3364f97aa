//! `petanotify ok-to-stop`: tells whether machines, OSDs or sites may be stopped now.

use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::cli;
use crate::clients::ceph::{Session, greeting, osd_reports};
use crate::facts::{Part, Survey, SurveyGap};
use crate::foresight::Layout;
use crate::foresight::stopping::watch::sample_of_osds;
use crate::foresight::stopping::watch::{Outcome, Watch};
use crate::foresight::stopping::{StopObstacle, StopVerdict};
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::machines::osd_reports::{Look, OsdReports};
use crate::pass::observe::survey_now;
use crate::report::stopping::{self, describe, name_nodes};
use crate::runtime::context::Context;
use crate::runtime::exit::{CommandError, Completion};
use crate::runtime::locked_state;
use crate::text::format_duration;
use crate::timing::LOOK_PAUSE;

/// A progress line that differs only in its figures is shown this often.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(30);

/// How long `silence add` waits for Ceph.
const WARNING_LIMIT: Duration = Duration::from_secs(5);

pub(crate) fn ok_to_stop(
    context: &Context,
    options: &cli::OkToStop,
) -> Result<Completion, CommandError> {
    let nodes = &options.nodes;
    let verdict = decide(context, options)?;
    if options.format.json {
        let reasons = verdict.obstacles();
        let reasons = reasons
            .map(|it| json!({"kind": stopping::kind(it), "text": describe(it, &context.english)}));
        let cautions = verdict.cautions.iter();
        let cautions = cautions.map(|it| json!({"code": it.code, "text": stopping::quote(it)}));
        context.print_json(&json!({
            "version": 1, "ok": verdict.is_yes(), "nodes": nodes,
            "waiting_may_help": !verdict.is_yes() && verdict.lasting.is_empty(),
            "stops_last_manager": verdict.stops_last_manager,
            "stopped_nfs_servers": verdict.stopped_nfs_servers,
            "reasons": reasons.collect::<Value>(),
            "cautions": cautions.collect::<Value>(),
        }))?;
    } else {
        context.print(&stopping::render(
            &verdict,
            nodes,
            &context.style,
            &context.english,
        ))?;
    }
    Ok(Completion::complete_if(verdict.is_yes()))
}

/// A yes that is being confirmed may come after the time of `--wait`.
fn decide(context: &Context, options: &cli::OkToStop) -> Result<StopVerdict, CommandError> {
    let begin = Instant::now();
    let mut progress = Progress {
        context,
        begin,
        last: None,
    };
    let mut watch = Watch::default();
    let mut liveness = Liveness::new(&locked_state::read_state(context)?.cluster);
    loop {
        // The checks go on meanwhile, and know which gateways are missing.
        let cluster = locked_state::read_state(context)?.cluster;
        let asked = begin.elapsed();
        let found = look(
            context,
            &cluster,
            &mut liveness,
            &options.nodes,
            context.settings.ceph.timeout,
        );
        let pause = match watch.add(found, asked..begin.elapsed()) {
            Outcome::Unconfirmed(left) => {
                progress.show_confirmation(left);
                left.min(LOOK_PAUSE)
            }
            Outcome::Decided(verdict) => {
                let has_time = options.wait.is_some_and(|it| begin.elapsed() < it);
                if verdict.is_yes() || !has_time || !verdict.lasting.is_empty() {
                    return Ok(verdict);
                }
                progress.show(&verdict);
                LOOK_PAUSE
            }
        };
        thread::sleep(pause);
    }
}

/// Follows the counters of some OSDs from look to look, beginning with what the checks know.
struct Liveness {
    reports: OsdReports,
    last_read: Instant,
}

impl Liveness {
    fn new(cluster: &Cluster) -> Self {
        Liveness {
            reports: cluster.machines.osd_reports.clone(),
            last_read: Instant::now(),
        }
    }

    fn add_to(
        &mut self,
        survey: &mut Survey,
        context: &Context,
        session: &Session,
        limit: Duration,
    ) {
        let sample = sample_of_osds(survey);
        let counts = osd_reports::ask(session, &sample, limit, &context.log);
        let look = Look {
            serving: &sample,
            interval: std::mem::replace(&mut self.last_read, Instant::now()).elapsed(),
            quorum_age: None,
            is_in_doubt: true,
        };
        self.reports = self.reports.after(&counts, &look);
        let mut suspects = self.reports.suspects();
        let budget = limit + greeting::TIME_LIMIT;
        let greetings = greeting::ask(session, &suspects, limit, budget, &context.log);
        self.reports.record_greetings(&greetings);
        // A yes needs a sign of life, so a suspect that could not be tried is in the way, too.
        suspects.retain(|id| greetings.get(id) != Some(&true));
        survey.silent_osds = suspects;
        survey.awaits_reports = !counts.is_empty() && self.reports.are_all_late();
        if let Err(error) = self.reports.check_manager() {
            survey
                .errors
                .insert(Part::Placement, SurveyGap::Failed(error.into()));
        }
    }
}

fn look(
    context: &Context,
    cluster: &Cluster,
    liveness: &mut Liveness,
    nodes: &[String],
    limit: Duration,
) -> StopVerdict {
    let session = context.ceph();
    match survey_now(context, &session, limit) {
        Ok(mut survey) => {
            liveness.add_to(&mut survey, context, &session, limit);
            let checks = &context.settings.checks;
            let layout = Layout::new(&survey, cluster, &checks.hosts);
            layout.may_stop(nodes, |code| checks.ignores(code), context.current_time())
        }
        Err(error) => StopVerdict::without_answer(format!("{error:#}")),
    }
}

/// Logs what stands against stopping these nodes, after one look. `silence add` has its own words for
/// a name that is unknown.
pub(crate) fn warn_before_stop(context: &Context, cluster: &Cluster, nodes: &[String]) {
    let verdict = look(
        context,
        cluster,
        &mut Liveness::new(cluster),
        nodes,
        WARNING_LIMIT.min(context.settings.ceph.timeout),
    );
    let is_news = |it: &&StopObstacle| {
        !verdict.is_already_down
            && !matches!(
                it,
                StopObstacle::UnknownNode { .. } | StopObstacle::UnknownOsd(_)
            )
    };
    for obstacle in verdict.obstacles().filter(is_news) {
        let text = describe(obstacle, &context.english);
        context
            .log
            .warning(format!("not ok to stop {}: {text}", name_nodes(nodes)));
    }
}

struct Progress<'a> {
    context: &'a Context,
    begin: Instant,
    /// When the last line was shown, and the kinds of its obstacles.
    last: Option<(Instant, Vec<&'static str>)>,
}

impl Progress<'_> {
    fn show_confirmation(&mut self, left: Duration) {
        self.last = None;
        let left = format_duration(left.max(Duration::from_secs(1)));
        self.context.log.notice(format!(
            "no obstacle so far; watching for another {left}, because Ceph notices failures late"
        ));
    }

    fn show(&mut self, verdict: &StopVerdict) {
        let kinds: Vec<&str> = verdict.obstacles().map(stopping::kind).collect();
        let is_repetition = |(at, shown): &(Instant, Vec<&str>)| {
            *shown == kinds && at.elapsed() < PROGRESS_INTERVAL
        };
        if self.last.as_ref().is_some_and(is_repetition) {
            return;
        }
        self.last = Some((Instant::now(), kinds));
        let reasons = verdict
            .obstacles()
            .map(|it| describe(it, &self.context.english));
        let reasons = reasons.take(3).collect::<Vec<_>>().join("; ");
        let waited = format_duration(self.begin.elapsed());
        self.context
            .log
            .notice(format!("waiting ({waited}): {reasons}"));
    }
}
