//! Tests whether anybody would hear of the death of the node that watches the cluster.

use super::diagnostic::{Diagnostic, Subject};
use crate::clients::ceph::Answers;
use crate::monitor::codes::MON_DOWN;
use crate::monitor::standby::is_on_node;
use crate::runtime::context::Context;
use crate::text::{list_first, sanitize_name};

const STANDBY: Subject = Subject("ha", "standby");

/// The advice names at most this many hosts.
const MAX_NAMED: usize = 5;

pub(super) fn diagnose(context: &Context, answers: &Answers) -> Option<Diagnostic> {
    match (&context.settings.ha.standby_for, context.standby_for()) {
        (None, _) => advise_lone_watcher(context),
        (Some(own), None) => Some(STANDBY.failed(
            format!(
                "ha.standby_for: {} is this node, so it sends all alerts itself",
                sanitize_name(own)
            ),
            "Remove ha.standby_for here. It belongs on a second node.",
        )),
        (_, Some(primary)) => check_name(context, primary, answers),
    }
}

/// This node cannot know whether it has a standby, so a warning would stay after one was set up.
fn advise_lone_watcher(context: &Context) -> Option<Diagnostic> {
    let node = sanitize_name(&context.node_name());
    let is_alone = !context.settings.shares_state() && context.heartbeat_url().is_none();
    let found = format!("unless {node} has a standby, nobody hears of its death");
    let advice =
        format!("Set heartbeat.url_file here, or ha.standby_for = \"{node}\" on a second node.");
    is_alone.then(|| STANDBY.note(found, &advice))
}

/// Returns `None` if Ceph has not answered, which another test reports.
fn check_name(context: &Context, primary: &str, answers: &Answers) -> Option<Diagnostic> {
    let checks = &context.settings.checks;
    let tree = answers
        .osd_tree
        .as_ref()
        .map(Result::as_ref)
        .transpose()
        .ok()?;
    let health = answers
        .health
        .as_ref()
        .map(Result::as_ref)
        .transpose()
        .ok()?;
    let health = health.filter(|_| checks.health.is_some());
    let mut known: Vec<&String> = tree.iter().flat_map(|it| it.hosts.keys()).collect();
    known.extend(health.iter().flat_map(|it| &it.quorum));
    known.sort();
    known.dedup();
    let name = sanitize_name(primary);
    if known
        .iter()
        .any(|it| is_on_node(it, primary, &checks.hosts))
    {
        return Some(STANDBY.ok(format!(
            "this node sends only while {name} is down, or Ceph does not answer"
        )));
    }
    let advice = if known.is_empty() {
        "A standby needs the check osds or health.".to_owned()
    } else {
        format!(
            "Ceph knows {}.",
            list_first(known.iter().map(|it| sanitize_name(it)), MAX_NAMED)
        )
    };
    // It may be the monitor that is down.
    let is_in_doubt = health.is_some_and(|it| it.checks.contains_key(MON_DOWN));
    let grade = if is_in_doubt {
        Subject::warning
    } else {
        Subject::failed
    };
    let message = format!(
        "ha.standby_for: no CRUSH host and no monitor in the quorum is called {name}, so this node sends all alerts"
    );
    Some(grade(STANDBY, message, &advice))
}
