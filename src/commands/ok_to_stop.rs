//! `petanotify ok-to-stop`: tells whether nodes may be stopped now.

use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::cli;
use crate::monitor::cluster::Cluster;
use crate::monitor::foresight::Layout;
use crate::monitor::foresight::stopping::{Obstacle, Verdict};
use crate::pass::observe::survey_now;
use crate::report::stopping::{self, describe, name_nodes};
use crate::runtime::context::{Context, print, print_json};
use crate::runtime::exit::{CommandError, Completion};
use crate::runtime::locked_state;
use crate::text::format_duration;

/// The time between two looks. OSDs report the states of their groups every 5 s
/// (`mgr_stats_period`), so what was wrong at the first look shows in the second.
const PAUSE: Duration = Duration::from_secs(6);

/// A progress line that differs only in its figures is shown this often.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(30);

/// How long `silence add` waits for Ceph.
const WARNING_LIMIT: Duration = Duration::from_secs(5);

pub(crate) fn ok_to_stop(
    context: &Context,
    options: &cli::OkToStop,
) -> Result<Completion, CommandError> {
    let nodes = &options.nodes;
    let mut progress = Progress {
        context,
        begin: Instant::now(),
        last: None,
    };
    let mut before: Option<Verdict> = None;
    let verdict = loop {
        // The checks go on meanwhile, and know which gateways are missing.
        let cluster = locked_state::read_state(context)?.cluster;
        let mut found = look(context, &cluster, nodes, context.settings.ceph.timeout);
        if let Some(first) = before.filter(Verdict::is_yes) {
            found = found.confirming(&first);
            if found.is_yes() {
                break found;
            }
        }
        if !found.is_yes() {
            let has_time = options.wait.is_some_and(|it| progress.begin.elapsed() < it);
            if !has_time || !found.lasting.is_empty() {
                break found;
            }
            progress.show(&found);
        }
        before = Some(found);
        thread::sleep(PAUSE);
    };
    if options.format.json {
        let reasons = verdict.obstacles();
        let reasons = reasons
            .map(|it| json!({"kind": stopping::kind(it), "text": describe(it, &context.english)}));
        print_json(&json!({
            "version": 1, "ok": verdict.is_yes(), "nodes": nodes,
            "waiting_may_help": !verdict.is_yes() && verdict.lasting.is_empty(),
            "stops_last_manager": verdict.stops_last_manager,
            "reasons": reasons.collect::<Value>(),
        }))?;
    } else {
        print(&stopping::render(
            &verdict,
            nodes,
            &context.style,
            &context.english,
        ))?;
    }
    Ok(Completion::complete_if(verdict.is_yes()))
}

fn look(context: &Context, cluster: &Cluster, nodes: &[String], limit: Duration) -> Verdict {
    match survey_now(context, &context.ceph(), limit) {
        Ok(survey) => {
            let layout = Layout::new(&survey, cluster, &context.settings.checks.hosts);
            layout.may_stop(nodes, context.current_time())
        }
        Err(error) => Verdict::without_answer(format!("{error:#}")),
    }
}

/// Logs what stands against stopping these nodes, after one look. `silence add` has its own words for
/// a name that is unknown.
pub(crate) fn warn_before_stop(context: &Context, cluster: &Cluster, nodes: &[String]) {
    let verdict = look(
        context,
        cluster,
        nodes,
        WARNING_LIMIT.min(context.settings.ceph.timeout),
    );
    let is_news =
        |it: &&Obstacle| !verdict.is_already_down && !matches!(it, Obstacle::UnknownNode { .. });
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
    fn show(&mut self, verdict: &Verdict) {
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
